/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/peer/steps.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "api/program.h"
#include "backup/keys.h"
#include "backup/peer/ask.h"
#include "backup/peer/listen.h"
#include "backup/peer/send.h"
#include "backup/store.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"
#include "wire/limits.h"

enum { GREET_MS = 20000 };

struct step {
	const Wire__AgentRequest *request;
	const Wire__PeerOrder *order;
	struct peer_board *board;
	struct peer_identity identity;
	struct peer_place place;
	struct backup_encryption encryption; /* of the points that this site receives */
	struct buf why;
};

static void leave_reply(struct peer_board *board, const Wire__AgentReply *reply)
{
	board->reply_len = wire__agent_reply__pack(reply, board->reply);
	board->has_reply = true;
}

void peer_board_fail(struct peer_board *board, Wire__AgentReply__Code code, const char *text)
{
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;
	_cleanup_(freep) char *line = mem_strdup(text);

	line[wire_text_fit(line, WIRE_TEXT_MAX)] = '\0';
	wire_text_line(line);
	reply.code = code;
	reply.text = line;
	leave_reply(board, &reply);
}

static bool read_site_vm(json_t *json, Wire__SiteVm *vm)
{
	static const char *const words[] = { [WIRE__SITE_VM__THERE__AWAY] = "away",
					     [WIRE__SITE_VM__THERE__OFF] = "off",
					     [WIRE__SITE_VM__THERE__RUNS] = "runs" };
	const char *uuid, *there;
	json_int_t term;

	wire__site_vm__init(vm);
	if (json_unpack(json, "{ss ss sI}", "uuid", &uuid, "there", &there, "term", &term) < 0 ||
	    !backup_valid_uuid(uuid) || term < 0)
		return false;
	vm->uuid = (char *)uuid;
	vm->term = (uint64_t)term;
	for (size_t i = 0; i < ARRAY_SIZE(words); i++)
		if (words[i] && strcmp(there, words[i]) == 0)
			vm->there = (Wire__SiteVm__There)i;
	return vm->there != WIRE__SITE_VM__THERE__NONE;
}

/* A list that is understood only in part would say that the peer lacks the other VMs. */
static int greet(struct step *step)
{
	_cleanup_(json_decrefp) json_t *question = json_pack("{ss}", "ask", "vms"), *answer = NULL;
	_cleanup_(freep) Wire__SiteVm *vms = mem_new_array(Wire__SiteVm, WIRE_SITE_VMS_MAX);
	_cleanup_(freep) Wire__SiteVm **list = mem_new_array(Wire__SiteVm *, WIRE_SITE_VMS_MAX);
	int r = peer_ask_any(&step->identity, &step->place, question, GREET_MS, &answer,
			     &step->why);
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;
	json_t *all = json_object_get(answer, "vms");

	if (r < 0)
		return r;
	if (!json_is_array(all) || json_array_size(all) > WIRE_SITE_VMS_MAX)
		return backup_fail(&step->why, -EPROTO,
				   "the peer's VM list is missing or has more than %d VMs",
				   WIRE_SITE_VMS_MAX);
	for (size_t i = 0; i < json_array_size(all); i++)
		if (!read_site_vm(json_array_get(all, i), list[reply.n_vms++] = &vms[i]))
			return backup_fail(&step->why, -EPROTO, "the peer's VM list is not valid");
	reply.vms = list;
	leave_reply(step->board, &reply);
	return 0;
}

static void on_moved(void *context, uint64_t done, uint64_t total)
{
	struct peer_board *board = context;

	board->done = done;
	board->total = total;
	board->steps++;
}

static void tell_sent(struct step *step, const struct peer_sent *result)
{
	const struct backup_point *point = result->point;
	_cleanup_(freep) char *skipped = backup_names_text(&result->skipped);
	_cleanup_(freep) char *vm_path = file_path_above(point->path);
	_cleanup_(freep) char *name = mem_printf("%s/%s", strrchr(vm_path, '/') + 1, point->name);
	Wire__AgentReply reply = WIRE__AGENT_REPLY__INIT;
	Wire__BackupPoint sent = WIRE__BACKUP_POINT__INIT;

	sent.point = name;
	sent.job = point->job;
	sent.at_ms = point->at_ms;
	sent.kind = (Wire__BackupPoint__Kind)point->kind;
	sent.read_bytes = step->board->total;
	sent.stored_bytes = result->bytes;
	sent.frozen = point->frozen;
	reply.point = &sent;
	reply.has_newer = result->has_newer;
	reply.skipped = skipped;
	leave_reply(step->board, &reply);
}

static int send_next_point(struct step *step)
{
	_cleanup_(peer_sent_free) struct peer_sent sent = { 0 };
	const Wire__DomainRef *domain = step->request->domain;
	const Wire__PeerOrder *order = step->order;
	struct backup_replica replica = { .term = order->term };
	const char *slash;
	int r;

	if (!domain || !backup_valid_uuid(domain->uuid) || !order->replica ||
	    order->n_stores != 1 || order->stores[0][0] != '/' ||
	    text_copy(replica.volume, sizeof(replica.volume), order->replica->volume) < 0 ||
	    text_copy(replica.bridges, sizeof(replica.bridges), order->replica->bridges) < 0)
		return backup_fail(&step->why, -EINVAL,
				   "the request lacks a VM, backup store or replica");
	replica.every_s = order->replica->every_s;
	replica.keep = order->replica->keep;
	slash = order->replica->sent ? strrchr(order->replica->sent->point, '/') : NULL;
	r = peer_send_point(
		&(struct peer_send){ &step->identity, &step->place, order->stores[0], domain->uuid,
				     &replica, order->rate,
				     (order->stall_s ?: PEER_STALL_DEFAULT_S) * UINT64_C(1000),
				     on_moved, step->board, order->each_backup,
				     slash ? slash + 1 : NULL, order->replica->since_ms,
				     order->cluster, order->peers[0]->vault },
		&sent, &step->why);
	if (r == 0)
		tell_sent(step, &sent);
	return r;
}

static int serve_peers(struct step *step)
{
	const Wire__PeerOrder *order = step->order;
	_cleanup_(freep) struct peer_partner *partners =
		mem_new_array(struct peer_partner, order->n_peers);
	_cleanup_(freep) char *handler = api_clusterctl_path();
	struct peer_site site = { &step->identity, partners, 0, handler,
				  .has_block_sums = order->rules, .encryption = step->encryption };
	_cleanup_(closep) int fd = -1;
	int r = 0;

	if (!order->port || order->port > UINT16_MAX)
		return backup_fail(&step->why, -EINVAL, "the request lacks a port");
	/* A vault asks nothing, so its key opens nothing here. */
	for (size_t i = 0; r == 0 && i < order->n_peers; i++) {
		const Wire__Peer *peer = order->peers[i];
		struct peer_partner *partner = &partners[site.n_partners];

		if (peer->vault)
			continue;
		site.n_partners++;
		*partner = (struct peer_partner){ peer->name, peer->key,
						  i < order->n_stores ? order->stores[i] : "",
						  .new_key = peer->new_key };
		if (peer->room_bytes && *partner->store)
			r = peer_room_new(partner->store, peer->name, peer->key, peer->room_bytes,
					  &partner->room, &step->why);
	}
	if (r == 0)
		r = peer_listen_open(NULL, (uint16_t)order->port, &fd, &step->why);
	return r < 0 ? r : peer_listen(&site, fd, &step->why);
}

static int run_step(struct step *step)
{
	const Wire__PeerOrder *order = step->order;
	const Wire__Peer *peer = order->n_peers == 1 ? order->peers[0] : NULL;

	if (order->step == WIRE__PEER_ORDER__STEP__LISTEN)
		return serve_peers(step);
	if (!peer || !peer->port || peer->port > UINT16_MAX)
		return backup_fail(&step->why, -EINVAL, "the request lacks a peer");
	step->place = (struct peer_place){ (const char *const *)peer->addresses, peer->n_addresses,
					   (uint16_t)peer->port, peer->key, peer->new_key };
	if (order->step == WIRE__PEER_ORDER__STEP__GREET)
		return greet(step);
	if (order->step == WIRE__PEER_ORDER__STEP__SEND)
		return send_next_point(step);
	return backup_fail(&step->why, -EINVAL, "the request has an unknown step");
}

void peer_step_run(const Wire__AgentRequest *request, const char *key_file,
		   struct peer_board *board)
{
	struct step step = { request, request->peer, board };
	int r = peer_identity_load(key_file, &step.identity, &step.why);
	const Wire__BackupKeys *keys = step.order->rules ? step.order->rules->keys : NULL;
	bool encrypts =
		keys && keys->encrypts && step.order->step == WIRE__PEER_ORDER__STEP__LISTEN;

	if (r == 0 && keys)
		r = backup_keys_add_wrapped(keys->keys, keys->n_keys, key_file,
					    encrypts ? &step.encryption : NULL, &step.why);
	if (r == 0)
		r = run_step(&step);
	if (r < 0)
		peer_board_fail(board,
				r == -ENODATA ? WIRE__AGENT_REPLY__CODE__ABSENT
					      : WIRE__AGENT_REPLY__CODE__FAILED,
				buf_str(&step.why));
	peer_identity_wipe(&step.identity);
	buf_free(&step.why);
}
