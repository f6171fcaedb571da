/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/site/site.h"

#include <string.h>

#include "base/digest.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/backup/schedule.h"
#include "clusterd/core/cluster/bare.h"
#include "messages/site.h"
#include "migrate/phase.h"

enum {
	RESTED_MS = 60 * MINUTE_MS, /* the interval of a VM that is off: its disks hardly change */
	STUCK_MS = 60 * MINUTE_MS,  /* a point that cannot be sent holds up the next so long */
	UNSENT_MS = 48 * 60 * MINUTE_MS, /* a replica without an interval is late then */
};

/* ------------------------------------------------------------------ records */

Wire__Peer *site_peer(const Wire__Cluster *cluster, uint64_t id)
{
	for (size_t i = 0; cluster && i < cluster->n_peers; i++)
		if (cluster->peers[i]->id == id)
			return cluster->peers[i];
	return NULL;
}

Wire__Peer *site_peer_named(const Wire__Cluster *cluster, const char *name)
{
	for (size_t i = 0; cluster && i < cluster->n_peers; i++)
		if (strcmp(cluster->peers[i]->name, name) == 0)
			return cluster->peers[i];
	return NULL;
}

const Wire__Volume *site_peer_store(const struct state *state, const Wire__Peer *peer)
{
	return peer->vault ? NULL : backup_store_by_id(state, peer->store);
}

Wire__Replica *site_replica(const Wire__Vm *vm, uint64_t peer)
{
	for (size_t i = 0; vm && vm->site && i < vm->site->n_replicas; i++)
		if (vm->site->replicas[i]->peer == peer)
			return vm->site->replicas[i];
	return NULL;
}

Wire__Replica *site_cluster_replica(const struct state *state, const Wire__Vm *vm)
{
	for (size_t i = 0; vm->site && i < vm->site->n_replicas; i++) {
		const Wire__Peer *peer =
			site_peer(state_cluster(state), vm->site->replicas[i]->peer);

		if (peer && !peer->vault)
			return vm->site->replicas[i];
	}
	return NULL;
}

const char *site_peer_name(const struct state *state, const Wire__Replica *replica)
{
	const Wire__Peer *peer = replica ? site_peer(state_cluster(state), replica->peer) : NULL;

	return peer ? peer->name : MSG_SITE_THE_OTHER;
}

Wire__VmSite__State site_state(const Wire__Vm *vm)
{
	return vm->site ? vm->site->state : SITE_STATE(HERE);
}

/* A VM that has left this site has had a point or a term here. */
bool site_is_arriving(const Wire__Vm *vm)
{
	return site_state(vm) == SITE_STATE(AWAY) && !vm->site->term && !vm->site->n_replicas &&
	       !(vm->backup && vm->backup->last);
}

Wire__SiteVm__There site_word(const Wire__Vm *vm)
{
	if (site_state(vm) == SITE_STATE(AWAY))
		return SITE_THERE(AWAY);
	if (vm->parked || (vm->site && vm->site->rested) ||
	    (vm->phase == WIRE__VM__PHASE__FAILED && !vm->n_maybe))
		return SITE_THERE(OFF);
	/* One that is about to start counts, for nothing keeps it from that. */
	return vm->n_maybe || vm->wanted != WIRE__VM__WANTED__STOPPED ? SITE_THERE(RUNS)
								      : SITE_THERE(OFF);
}

/* ------------------------------------------------------------------ replicas */

bool replica_is_claimed(const Wire__Replica *replica)
{
	return replica && replica->there != SITE_THERE(NONE) && replica->there != SITE_THERE(AWAY);
}

bool replica_outranks(const Wire__Vm *vm, const Wire__Replica *replica)
{
	return replica && replica->there != SITE_THERE(NONE) &&
	       replica->there_term > vm->site->term;
}

bool replica_is_news(const Wire__Replica *replica, const Wire__SiteVm *word)
{
	bool claims = word->there == SITE_THERE(OFF) || word->there == SITE_THERE(RUNS);

	/* A site that has given the VM up takes it again only with a higher term. */
	if (claims && replica->there == SITE_THERE(AWAY) && word->term <= replica->there_term)
		return false;
	return word->there != replica->there ||
	       (word->term < SITE_TERM_MAX ? word->term : SITE_TERM_MAX) != replica->there_term;
}

uint64_t replica_mark(const Wire__Vm *vm)
{
	const Wire__BackupPoint *last = vm->backup ? vm->backup->last : NULL;

	return last ? digest_bytes(last->point, strlen(last->point)) | 1 : 0;
}

static bool replica_works(const Wire__Vm *vm, const Wire__Replica *replica)
{
	return !replica->paused && !replica_is_claimed(replica) && !replica_outranks(vm, replica) &&
	       site_state(vm) != SITE_STATE(AWAY);
}

bool replica_takes_each_backup(const struct state *state, const Wire__Replica *replica)
{
	const Wire__Peer *peer = site_peer(state_cluster(state), replica->peer);

	return !replica->every_s || (peer && peer->vault);
}

bool replica_is_pending(const Wire__Vm *vm, const Wire__Replica *replica)
{
	return replica_works(vm, replica) && replica_mark(vm) &&
	       replica_mark(vm) != replica->served;
}

static uint64_t later(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static uint64_t replica_interval_ms(const Wire__Vm *vm, const Wire__Replica *replica)
{
	return later((uint64_t)replica->every_s * 1000, vm->site->rested ? RESTED_MS : 0);
}

uint64_t replica_late_ms(const Wire__Vm *vm, const Wire__Replica *replica, uint64_t wall_ms)
{
	uint64_t good_ms = replica->sent ? replica->sent->at_ms : replica->since_ms, due_ms;

	/* A first copy may take days. */
	if (!replica_works(vm, replica) || (!replica->sent && replica->total))
		return 0;
	if (replica->every_s)
		due_ms = later(good_ms, later(replica->since_ms, vm->site->woke_ms)) +
			 2 * replica_interval_ms(vm, replica);
	else if (replica_is_pending(vm, replica) && wall_ms > vm->backup->last->at_ms + STUCK_MS)
		due_ms = later(replica->sent_ms, replica->since_ms) + UNSENT_MS;
	else
		return 0;
	return wall_ms > due_ms ? wall_ms - good_ms : 0;
}

/* ------------------------------------------------------------------ new points */

bool site_has_interval(const Wire__Vm *vm)
{
	for (size_t i = 0; vm->site && i < vm->site->n_replicas; i++)
		if (vm->site->replicas[i]->every_s)
			return true;
	return false;
}

/* A mark in the future is from before the clock was set back, and holds nothing up. */
static bool has_lasted(uint64_t since_ms, uint64_t ms, uint64_t now_ms)
{
	return now_ms >= since_ms + ms || since_ms > now_ms + MINUTE_MS;
}

/* The next point begins so early that it arrives before the last one is too old. */
static bool replica_needs_point(const Wire__Vm *vm, const Wire__Replica *replica, uint64_t now_ms)
{
	const Wire__BackupPoint *last = vm->backup ? vm->backup->last : NULL, *sent = replica->sent;
	uint64_t every_ms = replica_interval_ms(vm, replica), lead_ms;

	if (replica_is_pending(vm, replica))
		return replica->failures && has_lasted(last->at_ms, STUCK_MS, now_ms);
	/* The store had none to send, if there is a last one. */
	if (!sent)
		return !last || has_lasted(last->at_ms, MINUTE_MS, now_ms);
	/* The VM has just come from the peer, and is about to start. */
	if (!last)
		return has_lasted(replica->since_ms, REPLICA_EVERY_MIN_S * 1000 / 2, now_ms);
	lead_ms = 2 * (later(replica->sent_ms, sent->at_ms) - sent->at_ms) + 2 * SITE_TICK_MS;
	if (lead_ms > every_ms / 2)
		lead_ms = every_ms / 2;
	return has_lasted(last->at_ms, every_ms - lead_ms, now_ms);
}

bool site_point_is_due(const struct state *state, const Wire__Vm *vm, uint64_t wall_ms)
{
	uint64_t now_ms = wall_ms - wall_ms % SITE_TICK_MS;
	uint64_t pause = vm->site ? vm->site->failures : 0;

	if (!vm->site || site_state(vm) != SITE_STATE(HERE) || backup_job(vm) || bare_vm_waits(vm))
		return false;
	pause = pause * pause < BACKUP_RETRY_MINUTES ? pause * pause : BACKUP_RETRY_MINUTES;
	if (pause && !has_lasted(vm->site->failed_ms, pause * MINUTE_MS, now_ms))
		return false;
	for (size_t i = 0; i < vm->site->n_replicas; i++) {
		const Wire__Replica *replica = vm->site->replicas[i];
		const Wire__Peer *peer = site_peer(state_cluster(state), replica->peer);

		if (replica->every_s && peer && peer->asker && replica_works(vm, replica) &&
		    replica_needs_point(vm, replica, now_ms))
			return true;
	}
	return false;
}

/* ------------------------------------------------------------------ after a boot */

/* The nodes that are up, and have booted since the peer was heard; or have not. */
static uint64_t nodes_booted(const struct state *state, const Wire__Peer *peer, bool booted)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		bool was_up = node->id <= peer->n_incarnations &&
			      peer->incarnations[node->id - 1] == node->incarnation + 1;

		if (node->state == WIRE__NODE__STATE__UP && was_up != booted)
			nodes |= vm_phase_bit((uint32_t)node->id);
	}
	return nodes;
}

bool site_peer_is_settled(const struct state *state, const Wire__Peer *peer)
{
	return peer->vault || !nodes_booted(state, peer, true);
}

bool site_peer_is_awaited(const struct state *state, const Wire__Peer *peer, uint64_t nodes)
{
	const Wire__Cluster *cluster = state_cluster(state);
	uint64_t stayed = nodes_booted(state, peer, false) & nodes;
	size_t votes = 0;

	if (peer->vault || !state_setting_number(state, SET_REPLICA_ASK_S))
		return false;
	for (size_t i = 0; i < cluster->n_voters; i++)
		votes += (stayed & vm_phase_bit(cluster->voters[i])) != 0;
	/* Without a boot, the survivor of two nodes has lost no quorum. */
	return !stayed || (2 * votes <= cluster->n_voters && !site_peer_is_settled(state, peer));
}

bool site_holds(const struct state *state, const Wire__Vm *vm, uint64_t said)
{
	const Wire__Replica *replica = site_cluster_replica(state, vm);

	if (!vm->site || vm->parked)
		return false;
	return site_state(vm) != SITE_STATE(HERE) ||
	       (replica &&
		site_peer_is_awaited(state, site_peer(state_cluster(state), replica->peer), said));
}
