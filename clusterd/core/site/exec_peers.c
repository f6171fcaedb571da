/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node listens to other clusters, and greets its peers (exec_site.h). */
#include "clusterd/core/executor_private.h"

#include <string.h>

#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/keys/rekey.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/volume/volume.h"
#include "messages/site.h"
#include "migrate/phase.h"
#include "wire/limits.h"
#include "wire/message.h"

#define ORDER(x) WIRE__PEER_ORDER__STEP__##x

enum {
	REPEAT_MS = 1000,
	GREET_EVERY_MS = 10000,
	GREET_MS = 60000,		/* for all addresses of a peer */
	GREET_FAILURES = 2,		/* in a row, before a peer counts as silent */
	LISTEN_DAYS = 20,		/* an ask must have a deadline */
	LISTEN_AGAIN_MS = 5000,
};

/* ------------------------------------------------------------------ calls */

Wire__AgentRequest *peer_call_begin(struct core *core, struct peer_call *call,
				    Wire__PeerOrder__Step step, uint32_t deadline_ms,
				    struct update *update)
{
	struct ask *ask = core_ask(core, AGENT_PEER, deadline_ms, update);

	ask->request = wire_new(&wire__agent_request__descriptor);
	ask->request->deadline_ms = deadline_ms;
	ask->request->body_case = WIRE__AGENT_REQUEST__BODY_PEER;
	ask->request->peer = wire_new(&wire__peer_order__descriptor);
	ask->request->peer->step = step;
	ask->request->peer->rules = backup_store_rules(core->state);
	ask->request->peer->job = ask->id;
	ask->request->peer->stall_s =
		(uint32_t)state_setting_number(core->state, SET_BACKUP_STALL_S);
	call->ask = ask->id;
	return ask->request;
}

void peer_call_end(struct peer_call *call, struct update *update)
{
	if (call->ask)
		update_cancel(update, call->ask);
	wire_free(call->reply);
	*call = (struct peer_call){ 0 };
}

char *peer_call_failure(const struct peer_call *call)
{
	return message_cut(call->reply && *call->reply->text ? call->reply->text
							     : MSG_PEER_AGENT_LATE,
			   WIRE_TEXT_MAX - 400);
}

void peer_order_add(Wire__PeerOrder *order, const Wire__Peer *peer, const char *store)
{
	order->peers = mem_resize(order->peers, order->n_peers + 1, sizeof(peer));
	order->peers[order->n_peers++] = wire_dup(&peer->base);
	order->stores = mem_resize(order->stores, order->n_stores + 1, sizeof(store));
	order->stores[order->n_stores++] = mem_strdup(store);
}

static bool peer_call_hear(struct peer_call *call, uint64_t ask, const Wire__AgentReply *reply)
{
	if (!call->ask || call->ask != ask)
		return false;
	*call = (struct peer_call){ .is_over = true,
				    .reply = reply ? wire_dup(&reply->base) : NULL };
	return true;
}

bool exec_peers_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply)
{
	struct site_tasks *tasks = &core->executor->site;
	bool is_ours = peer_call_hear(&tasks->listener, ask, reply);

	if (is_ours)
		tasks->listener_next_ms = core->now_ms + LISTEN_AGAIN_MS;
	for (size_t i = 0; i < SITE_PEERS_MAX; i++) {
		struct peer_greeting *greeting = &tasks->greetings[i];

		if (!peer_call_hear(&greeting->call, ask, reply))
			continue;
		is_ours = true;
		greeting->next_ms = core->now_ms + GREET_EVERY_MS;
		greeting->failures = reply && reply->code == WIRE__AGENT_REPLY__CODE__OK
					     ? 0
					     : greeting->failures + 1;
	}
	for (size_t i = 0; i < SITE_SENDS_MAX; i++)
		is_ours |= peer_call_hear(&tasks->sends[i].call, ask, reply);
	if (is_ours)
		reconcile_queue_hear(&core->queue, TOPIC_PEERS);
	return is_ours;
}

void exec_peers_progress(struct core *core, const Wire__Progress *progress)
{
	for (size_t i = 0; i < SITE_SENDS_MAX; i++) {
		struct point_send *send = &core->executor->site.sends[i];

		if (!send->call.ask || send->call.ask != progress->job)
			continue;
		reconcile_queue_hear(&core->queue, TOPIC_PEERS);
		send->done = progress->done;
		send->total = progress->total;
	}
}

void exec_peers_free(struct site_tasks *tasks)
{
	wire_free(tasks->listener.reply);
	for (size_t i = 0; i < SITE_PEERS_MAX; i++)
		wire_free(tasks->greetings[i].call.reply);
	for (size_t i = 0; i < SITE_SENDS_MAX; i++)
		wire_free(tasks->sends[i].call.reply);
	idmap_free(&tasks->pending, free);
}

static bool time_has_come(const struct core *core, uint64_t at_ms, struct update *update)
{
	if (core->now_ms < at_ms)
		update_wake(update, at_ms);
	return core->now_ms >= at_ms;
}

static uint64_t digest_add_text(uint64_t digest, const char *text)
{
	return digest_add(digest, text, strlen(text) + 1);
}

/* ------------------------------------------------------------------ listening */

static const char *store_here(const struct core *core, const Wire__Peer *peer)
{
	const Wire__Volume *store = site_peer_store(core->state, peer);

	return store && volume_is_reached(core->state, store, core->node) ? store->target : "";
}

/* 0: no port is to be open. */
static uint64_t listener_digest(const struct core *core)
{
	const Wire__Cluster *cluster = state_cluster(core->state);
	const Wire__Rekey *rekey = rekey_of(core->state);
	const Wire__BackupKeys *keys = cluster->backup_keys;
	uint64_t digest = digest_add_u64(digest_start(), feature_level(core->state));
	bool any = false;

	/* The listener reads the cluster's identity when it starts. */
	if (rekey && rekey->step > REKEY_STEP(USE))
		digest = digest_add_u64(digest, rekey->id);
	if (keys && keys->encrypts && keys->n_keys)
		digest = digest_add_text(digest, keys->keys[keys->n_keys - 1]);
	for (size_t i = 0; !core_self(core)->witness && i < cluster->n_peers; i++) {
		if (cluster->peers[i]->vault)
			continue;
		any = true;
		digest = digest_add_u64(digest, cluster->peers[i]->id);
		digest = digest_add_u64(digest, cluster->peers[i]->room_bytes);
		digest = digest_add_text(digest, cluster->peers[i]->new_key);
		digest = digest_add_text(digest, store_here(core, cluster->peers[i]));
	}
	return any ? digest_add_u64(digest, state_setting_number(core->state, SET_PEER_PORT)) | 1
		   : 0;
}

static void run_listener(struct core *core, struct update *update)
{
	const Wire__Cluster *cluster = state_cluster(core->state);
	struct site_tasks *tasks = &core->executor->site;
	uint64_t digest = listener_digest(core);
	Wire__PeerOrder *order;

	/* The next one waits until the port is free. */
	if (tasks->listener.ask && digest != tasks->listener_digest)
		tasks->listener_next_ms = core->now_ms + REPEAT_MS;
	if (tasks->listener.is_over || digest != tasks->listener_digest)
		peer_call_end(&tasks->listener, update);
	tasks->listener_digest = digest;
	if (!digest || tasks->listener.ask || !time_has_come(core, tasks->listener_next_ms, update))
		return;
	order = peer_call_begin(core, &tasks->listener, ORDER(LISTEN), LISTEN_DAYS * 86400u * 1000,
				update)->peer;
	order->port = (uint32_t)state_setting_number(core->state, SET_PEER_PORT);
	for (size_t i = 0; i < cluster->n_peers; i++)
		if (!cluster->peers[i]->vault)
			peer_order_add(order, cluster->peers[i],
				       store_here(core, cluster->peers[i]));
}

/* ------------------------------------------------------------------ greeting */

static uint64_t uuid_key(const char *uuid)
{
	return digest_bytes(uuid, strlen(uuid));
}

/* False: there is more news than one command holds. words has room for WIRE_LIST_MAX. */
static bool gather_news(const struct state *state, const Wire__AgentReply *reply,
			Wire__PeerHeard *heard, Wire__SiteVm *words)
{
	size_t count = state_count(state, WIRE__TABLE__TABLE_VM), at;
	struct idmap said = { 0 };

	for (size_t i = 0; i < reply->n_vms; i++)
		idmap_put(&said, uuid_key(reply->vms[i]->uuid), reply->vms[i]);
	for (at = 0; at < count && heard->n_vms < WIRE_LIST_MAX; at++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, at);
		const Wire__Replica *replica = site_replica(vm, heard->peer);
		const Wire__SiteVm *word = replica ? idmap_get(&said, uuid_key(vm->uuid)) : NULL;
		Wire__SiteVm *next = &words[heard->n_vms];

		*next = word ? *word : (Wire__SiteVm)WIRE__SITE_VM__INIT;
		next->uuid = vm->uuid;
		if (replica && replica_is_news(replica, next))
			heard->vms[heard->n_vms++] = next;
	}
	idmap_free(&said, NULL);
	return at == count;
}

static bool asker_is_up(const struct core *core, const Wire__Peer *peer)
{
	const Wire__Node *asker = state_node(core->state, peer->asker);

	return asker && asker->state == WIRE__NODE__STATE__UP;
}

static void report_answer(struct core *core, const Wire__Peer *peer, struct peer_call *call,
			  struct update *update)
{
	Wire__SiteVm words[WIRE_LIST_MAX], *list[WIRE_LIST_MAX];
	Wire__PeerHeard heard = WIRE__PEER_HEARD__INIT;

	heard.peer = peer->id;
	heard.vms = list;
	heard.settles = peer->vault || gather_news(core->state, call->reply, &heard, words);
	if (!heard.n_vms && asker_is_up(core, peer) && site_peer_is_settled(core->state, peer))
		peer_call_end(call, update);
	else if (!core_said_lately(core, &call->said_ms, &call->said_epoch, REPEAT_MS, update))
		core_propose_body(core, &heard.base, update);
}

static void report_silence(struct core *core, const Wire__Peer *peer,
			   struct peer_greeting *greeting, struct update *update)
{
	uint64_t patience_ms = state_setting_number(core->state, SET_REPLICA_ASK_S) * 1000;
	_cleanup_(freep) char *why = peer_call_failure(&greeting->call);
	/* Each node may have a reason of its own, and the record is to stand still. */
	bool speaks = !(core->standing.ready_nodes & (vm_phase_bit(core->node) - 1));
	Wire__PeerHeard heard = WIRE__PEER_HEARD__INIT;
	struct peer_call *call = &greeting->call;

	heard.peer = peer->id;
	heard.text = why;
	heard.settles = greeting->unsettled_ms &&
			time_has_come(core, greeting->unsettled_ms + patience_ms, update);
	if (peer->asker && greeting->failures < GREET_FAILURES)
		return;
	if (*peer->text && !heard.settles &&
	    (!speaks || call->said_ms || strcmp(peer->text, why) == 0))
		return;
	if (!core_said_lately(core, &call->said_ms, &call->said_epoch, REPEAT_MS, update))
		core_propose_body(core, &heard.base, update);
}

static uint64_t route_digest(const Wire__Peer *peer)
{
	uint64_t digest = digest_add_u64(digest_start(), peer->port);

	for (size_t i = 0; i < peer->n_addresses; i++)
		digest = digest_add_text(digest, peer->addresses[i]);
	return digest_add_text(digest, peer->new_key);
}

/* All nodes greet a peer until one of them is its asker. */
static void run_greeting(struct core *core, const Wire__Peer *peer, struct peer_greeting *greeting,
			 struct update *update)
{
	struct peer_call *call = &greeting->call;

	if (greeting->peer != (peer ? peer->id : 0) ||
	    (peer && greeting->digest != route_digest(peer))) {
		peer_call_end(call, update);
		*greeting = (struct peer_greeting){ .peer = peer ? peer->id : 0,
						    .digest = peer ? route_digest(peer) : 0 };
	}
	if (!peer)
		return;
	if (site_peer_is_settled(core->state, peer))
		greeting->unsettled_ms = 0;
	else if (!greeting->unsettled_ms)
		greeting->unsettled_ms = core->now_ms;
	/* The failure would else be reported as news when that asker is gone. */
	if (greeting->failures && asker_is_up(core, peer) && peer->asker != core->node) {
		peer_call_end(call, update);
		greeting->failures = 0;
	}
	if (call->is_over && greeting->failures)
		report_silence(core, peer, greeting, update);
	else if (call->is_over)
		report_answer(core, peer, call, update);
	if (call->ask || (asker_is_up(core, peer) && peer->asker != core->node) ||
	    !time_has_come(core, greeting->next_ms, update))
		return;
	peer_call_end(call, update);
	peer_order_add(peer_call_begin(core, call, ORDER(GREET), GREET_MS, update)->peer, peer, "");
}

void exec_run_peers(struct core *core, struct update *update)
{
	const Wire__Cluster *cluster = state_cluster(core->state);

	if (!reconcile_queue_begin(core, RECONCILER_PEERS, update))
		return;
	run_listener(core, update);
	for (size_t i = 0; i < SITE_PEERS_MAX; i++)
		run_greeting(core, i < cluster->n_peers ? cluster->peers[i] : NULL,
			     &core->executor->site.greetings[i], update);
	exec_run_sends(core, update);
	reconcile_queue_end(core, RECONCILER_PEERS, update);
}
