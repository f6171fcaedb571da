/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The leader proposes the next step of each VM: where and when it is started, restored or stopped.
 */
#include "clusterd/core/leader_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/site/site.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/record_messages.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "clusterd/core/vm/yield.h"
#include "messages/cluster.h"
#include "messages/vm.h"
#include "messages/yield.h"

/* Placing many takes long, and each frame that is delivered would make it happen again. */
enum { PLACE_FEW = 16, PLACE_PAUSE_MS = 200, NO_PLACE_AGAIN_MS = 60000 };
enum { UNTRIED_NODE_WAIT_MS = 300000 };

static struct watched_vm *watch_vm(struct core *core, const Wire__Vm *vm)
{
	struct watched_vm *watched = idmap_get(&core->leader->vms, vm->id);

	if (!watched) {
		watched = mem_new(struct watched_vm);
		idmap_put(&core->leader->vms, vm->id, watched);
	}
	if (!watched->since_ms || watched->generation != vm->generation ||
	    watched->phase != vm->phase || watched->tries != vm->tries) {
		*watched = (struct watched_vm){
			.generation = vm->generation,
			.phase = vm->phase,
			.tries = vm->tries,
			.since_ms = core->now_ms,
		};
	}
	return watched;
}

uint64_t leader_vm_since_ms(struct core *core, const Wire__Vm *vm)
{
	return watch_vm(core, vm)->since_ms;
}

bool leader_vm_proposed_lately(struct core *core, const Wire__Vm *vm, struct update *update)
{
	return leader_proposed_lately(core, &watch_vm(core, vm)->proposed_ms, update);
}

void leader_propose_step(struct core *core, const Wire__Vm *vm, Wire__VmStep *step,
			 struct update *update)
{
	Wire__Command command = WIRE__COMMAND__INIT;

	if (leader_vm_proposed_lately(core, vm, update))
		return;
	step->vm = vm->id;
	step->generation = vm->generation;
	step->phase = vm->phase;
	command.body_case = WIRE__COMMAND__BODY_VM_STEP;
	command.vm_step = step;
	core_propose(core, &command, update);
}

void leader_step(struct core *core, const Wire__Vm *vm, Wire__Vm__Phase next, uint32_t node,
		 const char *detail, bool settled, struct update *update)
{
	Wire__VmStep step = WIRE__VM_STEP__INIT;

	step.next = next;
	step.node = node;
	step.detail = (char *)detail;
	step.settled = settled;
	leader_propose_step(core, vm, &step, update);
}

uint64_t leader_restart_pause_ms(uint32_t tries)
{
	static const uint64_t pauses[] = { 0, 0, 10000, 60000 };

	return pauses[tries < 3 ? tries : 3];
}

/* Is that reason already the VM's detail on record? */
static bool detail_is_recorded(const struct core *core, const Wire__Vm *vm, const char *why)
{
	return record_keeps(vm->detail, why, feature_level(core->state));
}

/* Is a node's report missing, by this view? After a while, says which nodes the VM waits for. */
static bool waits_for_look(struct core *core, const Wire__Vm *vm, struct membership_view membership,
			   uint64_t *since_ms, struct update *update)
{
	struct watched_vm *watched = watch_vm(core, vm);
	char why[900];

	if (watched->look != vm->look)
		watched->look_ms = watched->proof_ms = 0;
	watched->look = vm->look;
	if (!location_check_missing_now(core->state, membership, vm)) {
		*since_ms = 0;
		return false;
	}
	if (!*since_ms)
		*since_ms = core->now_ms;
	if (!leader_lasted(core, *since_ms, LOOK_PATIENCE_MS, update))
		return true;
	location_check_why(core->state, membership, vm, why, sizeof(why));
	if (!detail_is_recorded(core, vm, why))
		leader_step(core, vm, vm->phase, 0, why, false, update);
	return true;
}

/* Has every node looked for it that could have it? */
static bool looked_for(struct core *core, const Wire__Vm *vm, struct update *update)
{
	struct membership_view membership = { 0 };

	if (vm->look || vm->vouched)
		membership = leader_view(core);
	return !waits_for_look(core, vm, membership, &watch_vm(core, vm)->look_ms, update);
}

/*
 * Right before it is started: are the nodes that are off for it, off now? There was no room,
 * or something else to wait for, since that was proven: then their devices are asked once more.
 */
static bool off_proofs_are_fresh(struct core *core, const Wire__Vm *vm, struct update *update)
{
	struct membership_view membership = { 0 };
	uint64_t missing;

	if (vm->look || vm->vouched)
		membership = leader_strict_view(core, update);
	missing = location_check_missing_now(core->state, membership, vm);
	for (uint32_t id = 1; id <= 64; id++) {
		struct watched_node *node = &core->leader->nodes[id];

		if (missing & vm_phase_bit(id))
			node->too_old = node->proven;
	}
	return !waits_for_look(core, vm, membership, &watch_vm(core, vm)->proof_ms, update);
}

/* False: that nodes are off has to be proven once more before. */
static bool propose_on(struct core *core, const Wire__Vm *vm, Wire__Vm__Phase next, uint32_t node,
		       const char *detail, struct update *update)
{
	int64_t takes[PLAN_RESOURCES];

	if (!off_proofs_are_fresh(core, vm, update))
		return false;
	leader_step(core, vm, next, node, detail, false, update);
	node_usage_takes(core->state, &core->loads, vm, takes);
	for (int r = 0; r < PLAN_RESOURCES; r++)
		core->leader->promised[node][r] += takes[r];
	return true;
}

/*
 * Saved VMs are placed one by one. One that has lost its room is placed anew after the commit, and
 * those of a lower priority wait for that.
 */
static void propose_restore(struct core *core, const Wire__Vm *vm, uint32_t node,
			    const char *detail, struct update *update)
{
	const int64_t *promised = core->leader->promised[node];

	if (node_usage_priority(vm) < core->leader->outrun_priority)
		return;
	if (!promised[PLAN_MEMORY] ||
	    place_has_room_beside(core->state, &core->loads, vm, state_node(core->state, node),
				  promised))
		propose_on(core, vm, WIRE__VM__PHASE__RESTORING, node, detail, update);
	else
		core->leader->outrun_priority = node_usage_priority(vm);
}

/* The VM no longer waits for nodes; its next wait begins with the full time. */
static void forget_look(struct core *core, const Wire__Vm *vm)
{
	struct watched_vm *watched = vm->look ? idmap_get(&core->leader->vms, vm->id) : NULL;

	if (watched)
		watched->look_ms = watched->proof_ms = 0;
}

static bool is_restored(const Wire__Vm *vm)
{
	return vm->phase == WIRE__VM__PHASE__SAVED && !vm->unmanaged;
}

/*
 * Often enough, and on every node that could have it; unless it did start, and then ended. Only the
 * nodes of its partners can have a member of a group.
 */
static bool tries_are_used_up(const struct core *core, const Wire__Vm *vm)
{
	uint64_t partners;

	if (vm->tries < state_setting_number(core->state, SET_RESTART_TRIES_TOTAL))
		return false;
	partners = affinity_partner_nodes(core->state, vm);
	return !vm->failed_nodes || !place_may_come(core->state, core->standing.ready_nodes, vm,
						    vm->failed_nodes | (partners ? ~partners : 0));
}

/*
 * The group's try is not over while a partner is being started. If that fails too, all can go to
 * another node; until then it would hold this VM to the node that has just failed.
 */
static bool awaits_partner(const struct state *state, const Wire__Vm *vm)
{
	char word[AFFINITY_WORD_MAX + 1];

	if (!*vm->together || !vm->tried_nodes)
		return false;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *other = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (other->phase == WIRE__VM__PHASE__STARTING &&
		    (vm->tried_nodes & vm_phase_bit(other->owner)) &&
		    affinity_binds(state, vm, other, word))
			return true;
	}
	return false;
}

static bool is_held_by_site(struct core *core, const Wire__Vm *vm)
{
	return vm->site && site_holds(core->state, vm, leader_view(core).said);
}

/* With that on record, VMs of a lower priority no longer wait for this one. */
static void say_held(struct core *core, const Wire__Vm *vm, const char *why, struct update *update)
{
	if (!detail_is_recorded(core, vm, why) || !vm->begun_ms)
		leader_step(core, vm, vm->phase, 0, why, false, update);
}

static bool is_held_by_yielding(struct core *core, const Wire__Vm *vm, struct update *update)
{
	_cleanup_(freep) char *why = leader_yield_hold(core, vm, update);

	if (why)
		say_held(core, vm, why, update);
	return why;
}

static bool wants_start(struct core *core, const Wire__Vm *vm, struct update *update)
{
	struct watched_vm *watched;

	if (is_restored(vm) || state_cluster(core->state)->halt)
		return false;
	if (!vm_is_to_start(vm)) {
		forget_look(core, vm);
		return false;
	}
	watched = watch_vm(core, vm);
	if (!looked_for(core, vm, update) || is_held_by_site(core, vm) ||
	    awaits_partner(core->state, vm) || is_held_by_yielding(core, vm, update))
		return false;
	if (tries_are_used_up(core, vm)) {
		leader_step(core, vm, WIRE__VM__PHASE__FAILED, 0,
			    vm->detail[0] ? vm->detail : MSG_VM_TOO_MANY_FAILURES, false, update);
		return false;
	}
	/* Such a VM has had its pause, which a new leader would begin again. */
	return vm_awaits_untried_node(vm) ||
	       leader_lasted(core, watched->since_ms, leader_restart_pause_ms(vm->tries), update);
}

/* In place first, while that may help; away from where it would not start. */
static uint32_t stay_on(const struct core *core, const Wire__Vm *vm)
{
	const Wire__Node *last = vm->last_node ? state_node(core->state, vm->last_node) : NULL;

	if (!last || last->state != WIRE__NODE__STATE__UP ||
	    (vm->tried_nodes & vm_phase_bit(vm->last_node)) || vm->tries == 0 ||
	    vm->tries > state_setting_number(core->state, SET_RESTART_TRIES_HERE))
		return 0;
	return vm->last_node;
}

/* The first member of a group to start chooses the node for those that still have to wait. */
static uint64_t tried_by_partners(const struct core *core, const Wire__Vm *vm)
{
	const struct idmap *waiting = &core->leader->waiting;
	char word[AFFINITY_WORD_MAX + 1];
	uint64_t nodes = 0;

	for (size_t i = 0; *vm->together && vm->tries && i < idmap_count(waiting); i++) {
		const Wire__Vm *other;
		uint64_t failed, id;

		idmap_at(waiting, i, &id);
		other = state_vm(core->state, id);
		if (!other || !vm_is_to_start(other))
			continue;
		failed = other->tried_nodes | other->unfit_nodes;
		if ((failed & ~nodes) && affinity_binds(core->state, vm, other, word))
			nodes |= failed;
	}
	return nodes;
}

static uint64_t nodes_to_avoid(const struct core *core, const Wire__Vm *vm)
{
	uint64_t nodes = vm->tried_nodes | tried_by_partners(core, vm);

	if (vm->tries > state_setting_number(core->state, SET_RESTART_TRIES_HERE))
		nodes |= vm_phase_bit(vm->last_node);
	return nodes;
}

/*
 * Have that many been placed just now? Those proposals are on their way. Placing them once more
 * when nothing has changed comes to the same, and counts as nothing.
 */
static bool placed_lately(struct core *core, size_t n, struct update *update)
{
	struct leader *leader = core->leader;

	leader->place_again |= core->queue.reconcilers[RECONCILER_LEADER].due;
	if (n > PLACE_FEW && leader->placed_ms &&
	    core->now_ms < leader->placed_ms + PLACE_PAUSE_MS) {
		if (leader->place_again)
			update_wake(update, leader->placed_ms + PLACE_PAUSE_MS);
		else if (leader->place_wake_ms)
			update_wake(update, leader->place_wake_ms);
		return true;
	}
	if (leader->place_again)
		leader->placed_ms = core->now_ms;
	leader->place_again = false;
	return false;
}

/* VMs, for each the nodes that it had better not and had better go to. */
struct starts {
	const Wire__Vm **vms;
	uint64_t *avoided;
	uint32_t *stays;
	size_t n;
};

/*
 * Lower priorities have no claim to room yet. A VM that waits for another has one, and keeps the
 * same node: loads vary with each report, and VMs without room would get another reason each time.
 * False: no VM can start now.
 */
static bool keep_those_due(struct core *core, struct start_queue *turns, struct starts *starts)
{
	size_t kept = 0;
	bool any = false;

	for (size_t i = 0; i < starts->n; i++) {
		const Wire__Vm *vm = starts->vms[i];
		bool waits = order_awaited(turns->state, vm, turns->view, &turns->until_ms);

		if (start_queue_later(turns, vm)) {
			core->leader->starting |= !waits; /* soon */
			continue;
		}
		any |= !waits;
		starts->vms[kept] = vm;
		starts->avoided[kept] = starts->avoided[i];
		starts->stays[kept++] = waits && !starts->stays[i] ? watch_vm(core, vm)->kept
								   : starts->stays[i];
	}
	starts->n = kept;
	return any;
}

/*
 * The reason names the free memory of nodes, so any start or stop changes it for all that wait.
 * Where they are many, it is renewed only now and then.
 */
static void say_no_place(struct core *core, const Wire__Vm *vm, const char *why,
			 struct update *update)
{
	struct watched_vm *watched = watch_vm(core, vm);

	if (vm->begun_ms && watched->no_place_ms && message_is(vm->detail, MSG_PLACE_NONE) &&
	    idmap_count(&core->leader->waiting) > PLACE_FEW &&
	    !leader_lasted(core, watched->no_place_ms, NO_PLACE_AGAIN_MS, update))
		return;
	/* Also recorded for the VMs that wait until this one has been tried. */
	if (detail_is_recorded(core, vm, why) && vm->begun_ms)
		return;
	leader_step(core, vm, WIRE__VM__PHASE__OFF, 0, why, false, update);
	watched->no_place_ms = watched->proposed_ms;
}

static void await_room(struct core *core, const Wire__Vm *vm, uint32_t node, struct update *update)
{
	_cleanup_(freep) char *why = mem_printf(MSG_YIELD_AWAITED, node_name(core->state, node));

	watch_vm(core, vm)->freed = node;
	say_held(core, vm, why, update);
}

/* True: it is to start there, now or as soon as other starts are over. */
static bool start_placed(struct core *core, struct start_queue *turns,
			 const struct placement_request *place, struct update *update)
{
	const Wire__Vm *vm = state_vm(core->state, place->vm);

	if (order_awaited(core->state, vm, turns->view, NULL)) {
		watch_vm(core, vm)->kept = place->node;
		return false;
	}
	if (!place->node) {
		say_no_place(core, vm, place->why, update);
		return false;
	}
	if (place->waits) {
		await_room(core, vm, place->node, update);
		return true;
	}
	if (start_queue_full(turns, vm, place->node))
		return true;
	start_queue_take(turns, vm, place->node);
	return propose_on(core, vm, WIRE__VM__PHASE__STARTING, place->node, "", update);
}

/* wanted: so many VMs are to start, of which n were due. */
static void note_no_room(struct core *core, const struct placement_request *places, size_t n,
			 size_t wanted)
{
	bool none = n > PLACE_FEW && n == wanted;

	for (size_t i = 0; none && i < n; i++)
		none = !places[i].node;
	core->leader->no_room_n = none ? n : 0;
	if (none)
		core->leader->no_room_memory = node_usage_memory_digest(core->state, &core->loads);
}

/* The load of processors only chooses among nodes with room, so most reports help no VM. */
static bool still_no_room(struct core *core, size_t n)
{
	const struct leader *leader = core->leader;

	return n && n == leader->no_room_n && !leader->place_again &&
	       !(core->queue.reconcilers[RECONCILER_LEADER].heard & ~TOPIC_LOADS) &&
	       (!leader->place_wake_ms || core->now_ms < leader->place_wake_ms) &&
	       leader->no_room_memory == node_usage_memory_digest(core->state, &core->loads);
}

/*
 * A VM is not given up while a node that it has not tried may come. That node may stay away for
 * days, as after a failover, whereas a stale lock on the other nodes ends by itself.
 */
static bool *find_overdue(struct core *core, const struct starts *starts, struct update *update)
{
	bool *overdue = mem_new_array(bool, starts->n);

	for (size_t i = 0; i < starts->n; i++)
		overdue[i] = starts->vms[i]->failed_nodes &&
			     leader_lasted(core, watch_vm(core, starts->vms[i])->since_ms,
					   UNTRIED_NODE_WAIT_MS, update);
	return overdue;
}

static void place_starts(struct core *core, struct starts *starts, struct update *update)
{
	struct placement_request *places = mem_new_array(struct placement_request, starts->n);
	uint64_t before_ms = update_wakes_apart(update);
	struct start_queue turns = { 0 };
	size_t wanted = starts->n;

	if (starts->n)
		leader_learn_turns(core, &turns, update);
	if (starts->n && keep_those_due(core, &turns, starts)) {
		_cleanup_(freep) bool *overdue = find_overdue(core, starts, update);
		struct place_yielding yielding = { 0 };

		place_vms(core->state, &core->loads, core->standing.ready_nodes, starts->vms,
			  starts->n, starts->avoided, starts->stays, overdue, places, &yielding);
		for (size_t i = 0; i < yielding.n; i++)
			leader_yield_stop(core, state_vm(core->state, yielding.vms[i].vm),
					  yielding.vms[i].for_vm, update);
		free(yielding.vms);
	} else {
		starts->n = 0;
	}
	/* VMs that others wait for go first. */
	for (size_t i = 0; i < 2 * starts->n; i++) {
		const struct placement_request *place = &places[i % starts->n];

		if (start_queue_named(&turns, state_vm(core->state, place->vm)) == (i < starts->n))
			core->leader->starting |= start_placed(core, &turns, place, update);
	}
	note_no_room(core, places, starts->n, wanted);
	leader_wait_for_turns(core, &turns, update);
	core->leader->place_wake_ms = update_wakes_together(update, before_ms);
	start_queue_forget(&turns);
	free(places);
}

/* Proofs that still keep a VM from its start are found again. */
static void forget_old_proofs(struct core *core)
{
	for (uint32_t id = 1; id <= 64; id++)
		core->leader->nodes[id].too_old = 0;
}

static void place_if_due(struct core *core, struct starts *starts, struct update *update)
{
	struct leader *leader = core->leader;
	bool in_vain = still_no_room(core, starts->n);

	leader->starting = !in_vain && starts->n && placed_lately(core, starts->n, update);
	/* An eager core tries all the same, so tests see if that makes a difference. */
	if (in_vain && !core->eager) {
		if (leader->place_wake_ms)
			update_wake(update, leader->place_wake_ms);
	} else if (!leader->starting) {
		forget_old_proofs(core);
		place_starts(core, starts, update);
	}
}

static void start_vms(struct core *core, const uint64_t *ids, size_t count, struct update *update)
{
	struct starts starts = {
		.vms = mem_new_array(const Wire__Vm *, count),
		.avoided = mem_new_array(uint64_t, count),
		.stays = mem_new_array(uint32_t, count),
	};

	for (size_t i = 0; i < count; i++) {
		const Wire__Vm *vm = state_vm(core->state, ids[i]);

		if (!vm || !wants_start(core, vm, update))
			continue;
		starts.vms[starts.n] = vm;
		starts.avoided[starts.n] = nodes_to_avoid(core, vm);
		starts.stays[starts.n++] = watch_vm(core, vm)->freed
						   ?: leader_drain_target(core, vm)
						   ?: stay_on(core, vm);
	}
	if (!core_awaits_members(core))
		place_if_due(core, &starts, update);
	free(starts.vms);
	free(starts.avoided);
	free(starts.stays);
}

/* An absent node may restore it. An older version gives it up all the same. */
static bool waits_for_restore(const struct core *core, const Wire__Vm *vm)
{
	return feature_level(core->state) >= FEATURE_UNFIT_NODES &&
	       place_may_come(core->state, core->standing.ready_nodes, vm, vm->tried_nodes);
}

/* The node that a drain has saved the VM on is still at its work, and takes it back; 0: not so. */
static uint32_t drained_source(const struct core *core, const Wire__Vm *vm)
{
	const Wire__Node *record = state_node(core->state, vm->last_node);
	char room[CPU_WHY_SIZE];
	Wire__Node node;

	if (!record || !record->drain || record->drain->shutdown ||
	    (vm->tried_nodes & vm_phase_bit(vm->last_node)))
		return 0;
	node = *record;
	node.drained = false;
	if (place_blocked(core->state, core->standing.ready_nodes, vm, &node, room, sizeof(room)) ||
	    !place_has_room(core->state, &core->loads, vm, &node, room, sizeof(room)))
		return 0;
	return vm->last_node;
}

/* After a long wait for an untried node, the others get another try; 0: none does now. */
static uint32_t node_for_late_restore(struct core *core, const Wire__Vm *vm, struct update *update)
{
	char why[900];

	if (!vm->tried_nodes || vm->cold_start_on_lost_save || !waits_for_restore(core, vm) ||
	    !leader_lasted(core, watch_vm(core, vm)->since_ms, UNTRIED_NODE_WAIT_MS, update))
		return 0;
	return place_one(core->state, &core->loads, core->standing.ready_nodes, vm, 0, why,
			 sizeof(why));
}

/* A saved VM goes where it was sent, else back, else anywhere that has not failed. */
static void restore_vm(struct core *core, const Wire__Vm *vm, struct update *update)
{
	const uint32_t first[] = { vm->to, vm->last_node };
	uint64_t ready = core->standing.ready_nodes;
	/* Why it does not go where it was sent, if no node has tried. */
	char why[900], not_there[900] = "";
	uint32_t node;

	if (vm->n_maybe || state_cluster(core->state)->halt || !looked_for(core, vm, update) ||
	    is_held_by_site(core, vm) || core_awaits_members(core) ||
	    is_held_by_yielding(core, vm, update))
		return;
	/* A VM that waits for its turn to start has the first claim. */
	if (vm->yielded && core->leader->starting)
		return;
	for (size_t i = 0; i < 2; i++) {
		if (!first[i] || (vm->tried_nodes & vm_phase_bit(first[i])))
			continue;
		if (place_fits(core->state, &core->loads, ready, vm, first[i], why, sizeof(why))) {
			propose_restore(core, vm, first[i], not_there, update);
			return;
		}
		if (i == 0)
			snprintf(not_there, sizeof(not_there), "%s", why);
	}
	node = place_one(core->state, &core->loads, ready, vm, vm->tried_nodes, why, sizeof(why));
	if (!node)
		node = drained_source(core, vm);
	if (!node)
		node = node_for_late_restore(core, vm, update);
	if (node)
		propose_restore(core, vm, node, not_there, update);
	else if (vm->tried_nodes && (vm->cold_start_on_lost_save || !waits_for_restore(core, vm)))
		leader_step(core, vm,
			    vm->cold_start_on_lost_save ? WIRE__VM__PHASE__OFF
							: WIRE__VM__PHASE__FAILED,
			    0, vm->detail[0] ? vm->detail : why, false, update);
	else if (!detail_is_recorded(core, vm, why) || !vm->begun_ms)
		leader_step(core, vm, WIRE__VM__PHASE__SAVED, 0, why, false, update);
}

static void reconcile_vm(struct core *core, const Wire__Vm *vm, struct update *update)
{
	struct watched_vm *watched;

	if (is_restored(vm))
		restore_vm(core, vm, update);
	if (yield_is_stopping(vm))
		leader_yield_insist(core, vm, update);
	if (vm->unmanaged || vm->phase != WIRE__VM__PHASE__RUN)
		return;
	watched = watch_vm(core, vm);
	if (vm->wanted == WIRE__VM__WANTED__STOPPED && core_is_ready(core, vm->owner))
		leader_step(core, vm, WIRE__VM__PHASE__STOPPING, 0, "", false, update);
	else if ((vm->tries || vm->tried_nodes) &&
		 leader_lasted(core, watched->since_ms,
			       state_setting_number(core->state, SET_RESTART_SETTLE_S) * 1000,
			       update))
		leader_step(core, vm, vm->phase, 0, "", true, update);
}

/* Removed ones; asked for only when there must be some. */
static void unwatch_removed_vms(struct core *core)
{
	struct idmap *vms = &core->leader->vms;

	if (idmap_count(vms) <= state_count(core->state, WIRE__TABLE__TABLE_VM))
		return;
	for (size_t i = idmap_count(vms); i-- > 0;) {
		uint64_t id;

		idmap_at(vms, i, &id);
		if (!state_vm(core->state, id))
			free(idmap_remove(vms, id));
	}
}

/*
 * Notes the VMs that wait for room or a location check, for which every change matters, and those
 * whose migration waits for its turn.
 */
static void note_waiting(struct core *core, uint64_t id)
{
	struct idmap *waiting = &core->leader->waiting, *queued = &core->leader->queued;
	const Wire__Vm *vm = state_vm(core->state, id);

	if (vm && (vm_is_to_start(vm) || is_restored(vm) || location_check_awaited(vm)))
		idmap_put(waiting, id, waiting);
	else
		idmap_remove(waiting, id);
	if (vm && vm->queued)
		idmap_put(queued, id, queued);
	else
		idmap_remove(queued, id);
}

/* The VMs that are due, and with them all that wait. */
static uint64_t *take_vms(struct core *core, size_t *ret_n)
{
	const struct idmap *waiting = &core->leader->waiting;
	size_t due_n, w = 0, n = 0;
	bool all;
	uint64_t *due = reconcile_queue_take_vms(core, RECONCILER_LEADER, &due_n, &all), *ids;

	if (all) {
		idmap_free(&core->leader->waiting, NULL);
		idmap_free(&core->leader->queued, NULL);
		leader_forget_removed_backups(core);
	}
	for (size_t i = 0; i < due_n; i++) {
		note_waiting(core, due[i]);
		leader_note_backup(core, due[i]);
	}
	ids = mem_new_array(uint64_t, due_n + idmap_count(waiting));
	for (size_t d = 0; d < due_n || w < idmap_count(waiting); n++) {
		uint64_t id = UINT64_MAX;

		if (w < idmap_count(waiting))
			idmap_at(waiting, w, &id);
		if (d < due_n && due[d] <= id) {
			w += due[d] == id;
			id = due[d++];
		} else {
			w++;
		}
		ids[n] = id;
	}
	free(due);
	*ret_n = n;
	return ids;
}

static void give_turn(struct core *core, uint64_t id, const Wire__Vm *vm, struct update *update)
{
	struct vm_turn turn = reconcile_queue_begin_vm(core, id, update);

	if (vm)
		reconcile_vm(core, vm, update);
	reconcile_queue_end_vm(core, RECONCILER_LEADER, &turn, update);
}

/* No VM gives way to a restore, so the important ones must get the room first. */
static void restore_by_priority(struct core *core, const uint64_t *ids, size_t n,
				struct update *update)
{
	core->leader->outrun_priority = 0;
	for (int priority = NODE_USAGE_PRIORITY_MAX; priority >= 0; priority--)
		for (size_t i = 0; i < n; i++) {
			const Wire__Vm *vm = state_vm(core->state, ids[i]);

			if (node_usage_priority(vm) == priority)
				give_turn(core, ids[i], vm, update);
		}
}

void leader_vms(struct core *core, struct update *update)
{
	size_t n, saved_n = 0;
	uint64_t *ids = take_vms(core, &n);

	unwatch_removed_vms(core);
	memset(core->leader->promised, 0, sizeof(core->leader->promised));
	leader_yield_find_claims(core, update);
	start_vms(core, ids, n, update);
	for (size_t i = 0; i < n; i++) {
		const Wire__Vm *vm = state_vm(core->state, ids[i]);

		if (vm && is_restored(vm))
			ids[saved_n++] = ids[i];
		else
			give_turn(core, ids[i], vm, update);
	}
	restore_by_priority(core, ids, saved_n, update);
	free(ids);
}
