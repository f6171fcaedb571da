/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The replicas of a VM, and its changes of sides (site.h). */
#include "clusterd/core/site/apply_site.h"

#include <string.h>

#include "base/mem.h"
#include "clusterd/core/backup/apply_backup.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/site/site.h"
#include "clusterd/core/state/feature.h"
#include "messages/backup.h"
#include "messages/keys.h"
#include "messages/site.h"
#include "messages/vm.h"
#include "wire/limits.h"
#include "wire/message.h"

#define ASK(x) WIRE__REPLICA_ASK__WHAT__##x
#define PHASE(x) WIRE__VM__PHASE__##x
#define REFUSED(code, ...) (apply_refuse(apply, WIRE__VERDICT__CODE__##code, __VA_ARGS__), false)
#define SITE_EVENT(severity, ...)                                                                  \
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__##severity, vm, __VA_ARGS__)

enum { REPLICA_BYTES = 2048 };	/* of a record, at most */

static const char *other_site(struct apply *apply, const Wire__Vm *vm)
{
	return site_peer_name(apply->state, site_cluster_replica(apply->state, vm));
}

static void raise_term(Wire__VmSite *site, uint64_t above)
{
	site->term = (above > site->term ? above : site->term) + 1;
}

static bool has_no_guest(const Wire__Vm *vm)
{
	return vm->parked ||
	       (!vm->n_maybe && (vm->phase == PHASE(OFF) || vm->phase == PHASE(FAILED)));
}

static void site_move_to(struct apply *apply, Wire__Vm *vm, Wire__VmSite__State state)
{
	vm->site->state = state;
	vm->site->yielded = false;
	record_text(&vm->site->handed, "");
	if (state == SITE_STATE(AWAY))
		apply_backup_drop(apply, vm, MSG_BACKUP_CANCELLED);
}

/* ------------------------------------------------------------------ replicas */

static size_t vms_at_two_sites(const struct state *state)
{
	size_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		n += vm->site && (vm->site->term || site_cluster_replica(state, vm));
	}
	return n;
}

static bool replica_is_valid(struct apply *apply, const Wire__Vm *vm, const Wire__Peer *peer,
			     const Wire__ReplicaAsk *ask)
{
	const Wire__Replica *other = peer->vault ? NULL : site_cluster_replica(apply->state, vm);

	if (ask->every_s &&
	    (ask->every_s < REPLICA_EVERY_MIN_S || ask->every_s > REPLICA_EVERY_MAX_S))
		return REFUSED(INVALID, MSG_REPLICA_EVERY_INVALID);
	if (ask->keep > REPLICA_KEEP_MAX)
		return REFUSED(INVALID, MSG_REPLICA_KEEP_INVALID, REPLICA_KEEP_MAX);
	if (!site_replica(vm, peer->id) &&
	    protobuf_c_message_get_packed_size(&vm->base) + (SITE_PEERS_MAX + 1) * REPLICA_BYTES >
		    WIRE_RECORD_MAX)
		return REFUSED(LIMIT, MSG_REPLICA_RECORD_FULL, vm->name);
	if (other && other->peer != peer->id)
		return REFUSED(INVALID, MSG_REPLICA_ONE_CLUSTER, vm->name, other_site(apply, vm));
	if (!peer->vault && !other && !(vm->site && vm->site->term) &&
	    vms_at_two_sites(apply->state) >= WIRE_SITE_VMS_MAX)
		return REFUSED(LIMIT, MSG_REPLICA_TOO_MANY, WIRE_SITE_VMS_MAX);
	return true;
}

static Wire__Replica *replica_put(struct apply *apply, Wire__Vm *vm, const Wire__Peer *peer,
				  const Wire__ReplicaAsk *ask)
{
	Wire__Replica *replica = site_replica(vm, peer->id);
	Wire__VmSite *site;

	if (!vm->site)
		vm->site = wire_new(&wire__vm_site__descriptor);
	site = vm->site;
	if (!replica) {
		replica = wire_new(&wire__replica__descriptor);
		site->replicas = mem_resize(site->replicas, site->n_replicas + 1, sizeof(replica));
		site->replicas[site->n_replicas++] = replica;
		replica->peer = peer->id;
	}
	if (!replica->since_ms || replica->every_s != ask->every_s)
		replica->since_ms = apply->command->time_ms;
	replica->every_s = ask->every_s;
	replica->keep = ask->keep ? ask->keep : REPLICA_KEEP_DEFAULT;
	record_text(&replica->volume, ask->volume);
	record_text(&replica->bridges, ask->bridges);
	apply_backup_record(vm);
	return replica;
}

static bool replica_add(struct apply *apply, Wire__Vm *vm, const Wire__Peer *peer,
			const Wire__ReplicaAsk *ask)
{
	if (!backup_store(apply->state, vm))
		return REFUSED(NOT_READY, MSG_BACKUP_NO_STORE, vm->name);
	if (!peer->vault && vm->backup && *vm->backup->skip)
		return REFUSED(INVALID, MSG_KEYS_SKIP_REPLICA, vm->name);
	if (!apply_site_allows_start(apply, vm) || !replica_is_valid(apply, vm, peer, ask))
		return false;
	replica_put(apply, vm, peer, ask);
	SITE_EVENT(INFO, MSG_REPLICA_ADDED, peer->name, apply->command->who);
	return true;
}

/* The record of the replica is all that would warn of a VM that runs twice. */
static bool peer_may_have(const struct state *state, const Wire__Vm *vm,
			  const Wire__Replica *replica)
{
	const Wire__Peer *peer = site_peer(state_cluster(state), replica->peer);

	return !peer->vault && (replica_is_claimed(replica) || *vm->site->handed ||
				(replica->sent && !peer->asker));
}

static bool replica_remove(struct apply *apply, Wire__Vm *vm, Wire__Replica *replica, bool force)
{
	const char *peer = site_peer_name(apply->state, replica);
	Wire__VmSite *site = vm->site;
	size_t kept = 0;

	if (replica == site_cluster_replica(apply->state, vm) && site->state == SITE_STATE(LEAVING))
		return apply_site_allows_start(apply, vm);
	if (!force && peer_may_have(apply->state, vm, replica))
		return REFUSED(WRONG_STATE, MSG_REPLICA_CLAIMED, peer, vm->name);
	SITE_EVENT(INFO, MSG_REPLICA_REMOVED, peer, apply->command->who);
	for (size_t i = 0; i < site->n_replicas; i++)
		if (site->replicas[i] != replica)
			site->replicas[kept++] = site->replicas[i];
	site->n_replicas = kept;
	record_free(replica);
	if (!kept && !site->term && site->state == SITE_STATE(HERE))
		record_message((ProtobufCMessage **)&vm->site, NULL);
	return true;
}

static bool replica_pause(struct apply *apply, Wire__Vm *vm, Wire__Replica *replica, bool paused)
{
	if (replica->paused == paused)
		return true;
	replica->paused = paused;
	replica->since_ms = apply->command->time_ms;
	replica->failures = 0;
	replica->done = replica->total = 0;
	record_text(&replica->text, "");
	SITE_EVENT(INFO, paused ? MSG_REPLICA_PAUSED : MSG_REPLICA_RESUMED,
		   site_peer_name(apply->state, replica), apply->command->who);
	return true;
}

/* ------------------------------------------------------------------ changes of sides */

static bool site_leave(struct apply *apply, Wire__Vm *vm, const Wire__Replica *replica)
{
	if (vm->site->state != SITE_STATE(HERE))
		return vm->site->state == SITE_STATE(LEAVING) || apply_site_allows_start(apply, vm);
	if (replica_is_claimed(replica))
		return REFUSED(WRONG_STATE, MSG_SITE_BOTH, vm->name, other_site(apply, vm),
			       vm->name, vm->name);
	if (replica->paused)
		return REFUSED(WRONG_STATE, MSG_REPLICA_IS_PAUSED, other_site(apply, vm), vm->name,
			       vm->name);
	/* A guest that was parked for a backup is still there for a moment. */
	if (vm->unmanaged || !(has_no_guest(vm) || vm->site->rested) ||
	    (!vm->parked && vm->wanted != WIRE__VM__WANTED__STOPPED))
		return REFUSED(WRONG_STATE, MSG_SITE_NOT_OFF, vm->name, vm->name);
	site_move_to(apply, vm, SITE_STATE(LEAVING));
	apply_site_rest(apply, vm, false);
	return true;
}

static bool site_hand(struct apply *apply, Wire__Vm *vm, const Wire__Replica *replica,
		      const char *point)
{
	Wire__VmSite *site = vm->site;

	if (site->state == SITE_STATE(AWAY) && *point && strcmp(site->handed, point) == 0)
		return true;
	if (site->state != SITE_STATE(LEAVING) || !site->rested || backup_writes(backup_job(vm)) ||
	    !replica->sent || !vm->backup->last || strcmp(replica->sent->point, point) != 0 ||
	    strcmp(vm->backup->last->point, point) != 0)
		return REFUSED(WRONG_STATE, MSG_SITE_NOT_SENT, other_site(apply, vm), vm->name,
			       vm->name);
	site_move_to(apply, vm, SITE_STATE(AWAY));
	record_text(&site->handed, point);
	SITE_EVENT(INFO, MSG_SITE_HANDED, other_site(apply, vm), apply->command->who);
	return true;
}

static bool site_stay(struct apply *apply, Wire__Vm *vm, Wire__Replica *replica, bool force)
{
	Wire__VmSite *site = vm->site;

	if (site_state(vm) == SITE_STATE(HERE))
		return true;
	if (site_is_arriving(vm))
		return apply_site_allows_start(apply, vm);
	if (!force && (!replica || replica_is_claimed(replica)))
		return REFUSED(WRONG_STATE, MSG_REPLICA_CLAIMED, other_site(apply, vm), vm->name);
	/* The peer may take it yet, with the next term. */
	if (site->state == SITE_STATE(AWAY)) {
		site->term++;
		raise_term(site, replica ? replica->there_term : 0);
	}
	if (site->state == SITE_STATE(AWAY) && replica && !replica_is_claimed(replica))
		replica->there = SITE_THERE(UNKNOWN);
	site_move_to(apply, vm, SITE_STATE(HERE));
	SITE_EVENT(INFO, MSG_SITE_STAYS, apply->command->who);
	return true;
}

static bool site_take(struct apply *apply, Wire__Vm *vm, const Wire__Peer *peer,
		      const Wire__ReplicaAsk *ask)
{
	Wire__Replica *replica = site_replica(vm, peer->id);
	uint64_t term = vm->site ? vm->site->term : 0;

	if (replica && site_state(vm) == SITE_STATE(HERE) && term > ask->term)
		return true;
	/* A request that was long on its way may find that the VM has been here, and is gone. */
	if (peer->vault || !ask->point || ask->term >= SITE_TERM_MAX || !has_no_guest(vm) ||
	    (replica && site_state(vm) != SITE_STATE(AWAY)) || (ask->handed && ask->term < term))
		return REFUSED(WRONG_STATE, MSG_SITE_NOT_TAKEN, vm->name, peer->name);
	if (!replica_is_valid(apply, vm, peer, ask))
		return false;
	replica = replica_put(apply, vm, peer, ask);
	site_move_to(apply, vm, SITE_STATE(HERE));
	raise_term(vm->site, ask->term > replica->there_term ? ask->term : replica->there_term);
	apply_site_rest(apply, vm, false);
	/* Its disks are new, and the last point is of other ones. */
	record_message((ProtobufCMessage **)&vm->backup->last, NULL);
	vm->backup->since_ms = apply->command->time_ms;
	record_text(&vm->backup->skip, "");
	vm->backup->good_ms = 0;
	record_message((ProtobufCMessage **)&replica->sent, &ask->point->base);
	replica->sent->job = replica->served = replica->failures = 0;
	replica->sent_ms = replica->sent->at_ms;
	replica->since_ms = apply->command->time_ms;
	replica->paused = !ask->handed;
	replica->there = ask->handed ? SITE_THERE(AWAY) : SITE_THERE(UNKNOWN);
	replica->there_term = ask->term;
	record_text(&replica->text, "");
	if (ask->handed)
		SITE_EVENT(INFO, MSG_SITE_TAKEN, peer->name);
	else
		SITE_EVENT(WARNING, MSG_SITE_FAILED_OVER, peer->name, ask->point->point,
			   apply->command->who);
	return true;
}

static bool site_protect(struct apply *apply, Wire__Vm *vm, Wire__Replica *replica)
{
	if (!apply_site_allows_start(apply, vm))
		return false;
	if (replica_outranks(vm, replica) ||
	    (replica_is_claimed(replica) && replica->there_term == vm->site->term)) {
		raise_term(vm->site, replica->there_term);
		SITE_EVENT(INFO, MSG_SITE_STAYS, apply->command->who);
	}
	return replica_pause(apply, vm, replica, false);
}

/* ------------------------------------------------------------------ requests */

static Wire__Replica *replica_meant(struct apply *apply, const Wire__Vm *vm, const Wire__Peer *peer,
				    Wire__ReplicaAsk__What what)
{
	size_t n = vm->site ? vm->site->n_replicas : 0;

	if (what >= ASK(LEAVE))
		return site_cluster_replica(apply->state, vm);
	return peer ? site_replica(vm, peer->id) : n == 1 ? vm->site->replicas[0] : NULL;
}

static bool carry_out_replica_ask(struct apply *apply, Wire__Vm *vm, const Wire__ReplicaAsk *ask)
{
	const Wire__Peer *peer = site_peer_named(state_cluster(apply->state), ask->peer);
	Wire__Replica *replica = replica_meant(apply, vm, peer, ask->what);

	if (!peer && (*ask->peer || ask->what == ASK(ADD) || ask->what == ASK(TAKE)))
		return REFUSED(NO_SUCH, MSG_PEER_NO_SUCH, ask->peer);
	if (ask->what == ASK(ADD))
		return replica_add(apply, vm, peer, ask);
	if (ask->what == ASK(TAKE))
		return site_take(apply, vm, peer, ask);
	if (ask->what == ASK(STAY) && vm->site)
		return site_stay(apply, vm, replica, ask->force);
	if (!replica && !peer && ask->what < ASK(LEAVE) && vm->site && vm->site->n_replicas)
		return REFUSED(INVALID, MSG_REPLICA_WHICH, vm->name);
	if (!replica)
		return REFUSED(NO_SUCH, MSG_REPLICA_NONE, vm->name,
			       peer ? peer->name : MSG_SITE_ANOTHER_CLUSTER, vm->name);
	if (ask->what == ASK(REMOVE))
		return replica_remove(apply, vm, replica, ask->force);
	if (ask->what == ASK(LEAVE))
		return site_leave(apply, vm, replica);
	if (ask->what == ASK(HAND))
		return site_hand(apply, vm, replica, ask->point ? ask->point->point : "");
	if (ask->what == ASK(PROTECT))
		return site_protect(apply, vm, replica);
	return replica_pause(apply, vm, replica, ask->what == ASK(PAUSE));
}

void apply_replica_ask(struct apply *apply)
{
	const Wire__ReplicaAsk *ask = apply->command->replica_ask;
	Wire__Vm *vm = apply_edit_vm_named(apply, ask->name);

	if (!vm || !carry_out_replica_ask(apply, vm, ask))
		return;
	apply->id = vm->id;
	apply_commit(apply, vm);
}

/* ------------------------------------------------------------------ reports of the sender */

static void step_sent(struct apply *apply, Wire__Vm *vm, Wire__Replica *replica,
		      const Wire__ReplicaStep *step)
{
	if (step->point && (!replica->sent || replica->failures >= REPLICA_FAILURES_TOLD))
		SITE_EVENT(INFO, MSG_REPLICA_ARRIVED, site_peer_name(apply->state, replica),
			   step->point->point);
	if (*step->text && apply_has(apply, FEATURE_POINTS_NAMED))
		SITE_EVENT(WARNING, "%s", step->text);
	replica->served = step->mark;
	replica->failures = 0;
	record_text(&replica->text, "");
	if (!step->point)
		return;
	record_message((ProtobufCMessage **)&replica->sent, &step->point->base);
	replica->sent_ms = apply->command->time_ms;
}

void apply_replica_step(struct apply *apply)
{
	const Wire__ReplicaStep *step = apply->command->replica_step;
	Wire__Vm *vm = apply_edit_vm(apply, step->vm);
	Wire__Replica *replica = site_replica(vm, step->peer);

	if (!vm)
		return;
	if (!replica || !replica_is_pending(vm, replica) || replica->failures != step->failures ||
	    replica->served == step->mark) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VM_STALE);
		return;
	}
	replica->done = step->done;
	replica->total = step->total;
	if (step->what == WIRE__REPLICA_STEP__WHAT__SENT) {
		step_sent(apply, vm, replica, step);
	} else if (step->what == WIRE__REPLICA_STEP__WHAT__FAILED) {
		record_text(&replica->text, step->text);
		if (++replica->failures == REPLICA_FAILURES_TOLD)
			SITE_EVENT(WARNING, MSG_REPLICA_FAILS, vm->name,
				   site_peer_name(apply->state, replica), step->text);
	}
	apply_commit(apply, vm);
}

/* ------------------------------------------------------------------ other commands */

bool apply_site_allows_start(struct apply *apply, const Wire__Vm *vm)
{
	if (site_is_arriving(vm))
		return REFUSED(WRONG_STATE, MSG_SITE_ARRIVING, vm->name, vm->name);
	if (site_state(vm) == SITE_STATE(LEAVING))
		return REFUSED(WRONG_STATE, MSG_SITE_IS_LEAVING, vm->name, other_site(apply, vm),
			       vm->name, vm->name);
	return site_state(vm) == SITE_STATE(HERE) ||
	       REFUSED(WRONG_STATE, MSG_SITE_IS_AWAY, vm->name, other_site(apply, vm), vm->name);
}

void apply_site_note_point(struct apply *apply, Wire__Vm *vm, const char *failure)
{
	if (!vm->site)
		return;
	vm->site->failures = *failure ? vm->site->failures + 1 : 0;
	vm->site->failed_ms = *failure ? apply->command->time_ms : 0;
	record_text(&vm->site->text, failure);
}

void apply_site_rest(struct apply *apply, Wire__Vm *vm, bool rested)
{
	if (vm->site && vm->site->rested && !rested)
		vm->site->woke_ms = apply->command->time_ms;
	if (vm->site)
		vm->site->rested = rested;
}

/* A VM is saved for a moment in a quick migration, too. */
static bool stands_still(const Wire__Vm *vm)
{
	return !vm->unmanaged &&
	       (has_no_guest(vm) || (vm->phase == PHASE(SAVED) && !vm->to && !vm->n_maybe));
}

static bool must_yield(const Wire__Vm *vm, const Wire__Replica *replica)
{
	return replica_outranks(vm, replica) && stands_still(vm);
}

void apply_site_hear(struct apply *apply, Wire__Vm *vm, Wire__Replica *replica,
		     const Wire__SiteVm *word)
{
	bool was_known = replica_is_claimed(replica) && replica->there != SITE_THERE(UNKNOWN);

	replica->there = word->there;
	replica->there_term = word->term < SITE_TERM_MAX ? word->term : SITE_TERM_MAX;
	if (!replica_is_claimed(replica))
		return;
	if (vm->site->state == SITE_STATE(AWAY) && replica->there_term > vm->site->term)
		record_text(&vm->site->handed, "");
	else if (vm->site->state != SITE_STATE(AWAY) && !was_known && !must_yield(vm, replica))
		SITE_EVENT(ERROR, MSG_SITE_BOTH, vm->name, other_site(apply, vm), vm->name,
			   vm->name);
}

void apply_site_settle(struct apply *apply, Wire__Vm *vm)
{
	if (!vm->site)
		return;
	if (vm->site->state != SITE_STATE(AWAY) &&
	    must_yield(vm, site_cluster_replica(apply->state, vm))) {
		site_move_to(apply, vm, SITE_STATE(AWAY));
		vm->site->yielded = true;
		SITE_EVENT(WARNING, MSG_SITE_YIELDED, other_site(apply, vm));
	}
	if (vm->parked || (vm->wanted == WIRE__VM__WANTED__STOPPED && !vm->unmanaged))
		return;
	apply_site_rest(apply, vm, false);
	if (vm->site->state != SITE_STATE(HERE) && stands_still(vm)) {
		_cleanup_(freep) char *why =
			mem_printf(MSG_SITE_IS_AWAY, vm->name, other_site(apply, vm), vm->name);

		vm->wanted = WIRE__VM__WANTED__STOPPED;
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__CANCELLED, why);
		record_text(&vm->detail, "");
	}
}
