/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/view/site.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/control/view/backup.h"
#include "clusterd/core/backup/schedule.h"
#include "clusterd/core/site/site.h"
#include "messages/site.h"

/* ------------------------------------------------------------------ problems */

/* These return NULL if all is well. */

static char *side_problem(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Replica *replica = site_cluster_replica(state, vm);
	const char *peer = site_peer_name(state, replica), *name = vm->name;

	if (site_is_arriving(vm))
		return mem_printf(MSG_SITE_ARRIVING, name, name);
	if (*vm->site->handed)
		return mem_printf(MSG_SITE_NOWHERE, name, peer, name, name);
	if (site_state(vm) == SITE_STATE(AWAY))
		return replica && !replica_is_claimed(replica)
			       ? mem_printf(MSG_SITE_NOBODYS, name, peer, name)
			       : NULL;
	if (replica && replica->there == SITE_THERE(UNKNOWN))
		return mem_printf(MSG_SITE_UNCONFIRMED, peer, name);
	if (replica_is_claimed(replica))
		return mem_printf(MSG_SITE_BOTH, name, peer, name, name);
	if (replica_outranks(vm, replica))
		return mem_printf(MSG_SITE_OUTDATED, peer, name, name);
	if (site_state(vm) == SITE_STATE(LEAVING))
		return mem_printf(MSG_SITE_IS_LEAVING, name, peer, name, name);
	return NULL;
}

static char *replica_problem(const struct view_source *source, const Wire__Vm *vm,
			     const Wire__Replica *replica)
{
	const char *peer = site_peer_name(source->state, replica);
	uint64_t late_ms = replica_late_ms(vm, replica, source->wall_ms);
	char time[TEXT_QUANTITY_SIZE];

	if (site_state(vm) == SITE_STATE(AWAY) || replica_is_claimed(replica))
		return NULL;
	if (replica->paused)
		return mem_printf(replica->there == SITE_THERE(AWAY) ? MSG_SITE_UNPROTECTED
								     : MSG_REPLICA_IS_PAUSED,
				  peer, vm->name, vm->name);
	if (replica->failures >= REPLICA_FAILURES_TOLD || (replica->failures && late_ms))
		return mem_printf(MSG_REPLICA_FAILS, vm->name, peer, replica->text);
	if (vm->site->failures && replica->every_s)
		return mem_printf(MSG_REPLICA_NO_POINT, vm->name, vm->site->text);
	return late_ms ? mem_printf(MSG_REPLICA_LATE, peer, vm->name,
				    text_format_ms(time, late_ms - late_ms % MINUTE_MS), vm->name)
		       : NULL;
}

static char *site_problem(const struct view_source *source, const Wire__Vm *vm)
{
	char *text = vm->site ? side_problem(source->state, vm) : NULL;

	for (size_t i = 0; !text && vm->site && i < vm->site->n_replicas; i++)
		text = replica_problem(source, vm, vm->site->replicas[i]);
	return text;
}

void view_site_warn(const struct view_source *source, const Wire__Vm *vm, json_t *list)
{
	_cleanup_(freep) char *text = site_problem(source, vm);

	if (text)
		json_array_append_new(list, view_text(text));
}

static void list_problem(json_t *list, const char *name, const char *text)
{
	if (text)
		json_array_append_new(list, json_pack("{s:s,s:s}", "name", name, "reason", text));
}

void view_site_list_peers(const struct view_source *source, json_t *list)
{
	const Wire__Cluster *cluster = state_cluster(source->state);

	for (size_t i = 0; cluster && i < cluster->n_peers; i++) {
		const Wire__Peer *peer = cluster->peers[i];
		_cleanup_(freep) char *text =
			mem_printf(peer->vault ? MSG_PEER_SILENT : MSG_PEER_MAY_RUN_VMS, peer->name,
				   peer->text);

		list_problem(list, peer->name, *peer->text ? text : NULL);
	}
}

void view_site_list_vm(const struct view_source *source, const Wire__Vm *vm, json_t *list)
{
	_cleanup_(freep) char *text = site_problem(source, vm);

	list_problem(list, vm->name, text);
}

/* ------------------------------------------------------------------ peers */

static json_t *view_peer_store(const struct view *view)
{
	const Wire__Volume *store = site_peer_store(view->source->state, view->record);

	return view_text(store ? store->name : "");
}

static json_t *view_peer_reached(const struct view *view)
{
	const Wire__Peer *peer = view->record;

	return json_boolean(peer->asker);
}

static const struct view_field peer_fields[] = {
	{ "name", TEXT, "its name at this site" },
	{ "addresses", TEXTS, "the addresses of its nodes" },
	{ "port", NUMBER, "the port on which they listen" },
	{ "key", TEXT, "the SHA-256 of the public key with which it was added" },
	{ "new_key", TEXT, "the same of the key that has replaced it; `\"\"`: none has" },
	{ "vault", BOOLEAN, "it is a vault, not a cluster" },
	{ "store", TEXT,
	  "the volume that stores its restore points; `\"\"`: none", view_peer_store },
	{ "room_bytes", NUMBER, "the space that its restore points may use there; 0: no limit" },
	{ "reached", BOOLEAN, "the peer is reachable", view_peer_reached },
	{ "problem", TEXT,
	  "why it is unreachable; `\"\"`: it is reachable, or was not contacted yet",
	  .from = "text" },
	{ "since_ms", NUMBER, "when it entered that state" },
	{ 0 },
};
const struct view_table view_peer = { "Peer", &wire__peer__descriptor, peer_fields };

/* ------------------------------------------------------------------ this site's word on a VM */

static json_t *view_word_there(const struct view *view)
{
	Wire__SiteVm__There word = site_word(view->record);

	return view_text(word == SITE_THERE(AWAY)  ? "away"
			 : word == SITE_THERE(OFF) ? "off"
						   : "runs");
}

static json_t *view_word_term(const struct view *view)
{
	const Wire__Vm *vm = view->record;

	return view_number(vm->site ? vm->site->term : 0);
}

static json_t *view_word_peer(const struct view *view)
{
	const Wire__Replica *replica = site_cluster_replica(view->source->state, view->record);

	return view_text(replica ? site_peer_name(view->source->state, replica) : "");
}

static const struct view_field word_fields[] = {
	{ "name", TEXT, "its name" },
	{ "uuid", TEXT, "the uuid by which other sites know it" },
	{ "there", TEXT, "`away`: this site has released the VM; else `off` or `runs`",
	  view_word_there },
	{ "term", NUMBER, "increases each time the VM changes sites", view_word_term },
	{ "peer", TEXT, "the other cluster that has its replica; `\"\"`: none", view_word_peer },
	VIEW_AS_OF,
	{ 0 },
};
const struct view_table view_site_vm = { "VM for a peer", &wire__vm__descriptor, word_fields };

/* ------------------------------------------------------------------ replicas */

static json_t *view_replica_peer(const struct view *view)
{
	return view_text(site_peer_name(view->source->state, view->record));
}

static json_t *view_replica_vault(const struct view *view)
{
	const Wire__Replica *replica = view->record;
	const Wire__Peer *peer = site_peer(state_cluster(view->source->state), replica->peer);

	return json_boolean(peer && peer->vault);
}

static json_t *view_replica_pending(const struct view *view)
{
	return json_boolean(replica_is_pending(view->whole->whole->record, view->record));
}

static json_t *view_replica_late(const struct view *view)
{
	return json_boolean(
		replica_late_ms(view->whole->whole->record, view->record, view->source->wall_ms));
}

static const struct view_field replica_fields[] = {
	{ "peer", TEXT, "the peer that receives the VM's restore points", view_replica_peer },
	{ "vault", BOOLEAN, "the peer is a vault", view_replica_vault },
	{ "every_s", NUMBER,
	  "the maximum age of the peer's newest restore point; 0: each backup is sent" },
	{ "keep", NUMBER, "how many restore points a peer cluster keeps" },
	{ "volume", TEXT, "the peer's volume for the VM's disks; `\"\"`: the peer chooses" },
	{ "bridges", TEXT, "comma-separated bridge mappings, `HERE=THERE`" },
	{ "paused", BOOLEAN, "replication is paused" },
	{ "pending", BOOLEAN,
	  "the latest restore point has not been sent yet", view_replica_pending },
	{ "sent", OBJECT,
	  "the peer's newest restore point; `null`: none", .of = &view_point_table },
	{ "sent_ms", NUMBER, "when that restore point arrived" },
	{ "late", BOOLEAN,
	  "that restore point is older than twice the interval", view_replica_late },
	{ "failures", NUMBER, "the number of consecutive failed attempts" },
	{ "problem", TEXT, "why the last attempt failed; `\"\"`: it did not fail", .from = "text" },
	{ "done", NUMBER, "bytes sent so far in a long transfer" },
	{ "total", NUMBER, "total bytes of that transfer; 0: no transfer" },
	{ "there", WORD, "the VM's state as reported by the other cluster" },
	{ "there_term", NUMBER, "the VM's `term` in the other cluster" },
	{ 0 },
};
static const struct view_table replica_table = { "Replica", &wire__replica__descriptor,
						 replica_fields };

static json_t *view_site_problem(const struct view *view)
{
	_cleanup_(freep) char *text = site_problem(view->source, view->whole->record);

	return view_text(text ? text : "");
}

static const struct view_field site_fields[] = {
	{ "state", WORD, "whether the VM belongs to this site" },
	{ "term", NUMBER, "increases each time the VM changes sites" },
	{ "handed", TEXT,
	  "during a switch, the restore point from which the other site has yet to start the VM" },
	{ "yielded", BOOLEAN,
	  "the VM is away after a failover, and its last changes exist only at this site" },
	{ "problem", TEXT, "what is wrong; `\"\"`: nothing", view_site_problem },
	{ "replicas", OBJECTS, "where its restore points are sent", .of = &replica_table },
	{ 0 },
};
const struct view_table view_site_table = { "Sites of a VM", &wire__vm_site__descriptor,
					    site_fields };
