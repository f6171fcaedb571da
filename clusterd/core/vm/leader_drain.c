/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The leader empties the nodes that are being drained: it chooses a target and a method for each
 * VM, and tries again after a failure. The VMs of a together= group share their tries and timer.
 */
#include "clusterd/core/leader_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/cluster/choose_voters.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/drain.h"
#include "clusterd/core/vm/way_on.h"
#include "clusterd/core/volume/stale_image.h"
#include "messages/judge.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "wire/limits.h"

enum {
	TRIES = 3,			/* in each stage, and one for each node that can take it */
	AGAIN_MS = 10000,		/* after a try */
	LOOK_MS = 2000,			/* after no place was found */
	STUCK_MS = 10000,		/* a node whose clusterd starts anew is back by then */
	DOWN_MS = 75000,		/* for a VM that has left; outlasts a restart pause */
	QUEUED_MS = 600000,		/* the same if it only waits for its turn to start */
};

/* A VM that is to go, on this leader's clock. */
struct evacuee {
	uint64_t op;			/* of the drain */
	enum drain_stage stage;
	unsigned tries;			/* in it */
	uint64_t tried;			/* nodes to which it did not come */
	uint64_t barred;		/* nodes that another member of its group cannot go to */
	bool held;			/* another member is busy, so the group cannot be placed */
	bool awaited;			/* its owner's check is, or its stop */
	uint32_t planned;		/* its target, while no migration on record names that */
	uint64_t next_ms;		/* neither sent nor looked for a place before */
	uint64_t until_ms, until_wall_ms; /* it has left, and is waited for so long */
	uint64_t stuck_ms;		/* there is no place for it since; 0 = there was one … */
	char *why;			/* … and why */
};

struct drain {
	const Wire__Node *node;
	enum drain_stage stage;
	size_t there, busy;		/* VMs to go, and those of them that need a while */
	struct evicted_vm *vms;		/* to be given a target now */
	size_t vms_n;
	bool partner_awaited;		/* one of them with together= waits for its check */
	char stays[WIRE_TEXT_MAX]; /* what keeps the first one of the rest */
	size_t stays_n;
	const Wire__Vm *left;		/* the first one that is set to stay, and how many are */
	size_t left_n;
	size_t arriving;		/* VMs that have left, and are about to run elsewhere */
	const Wire__Vm *down;		/* the first one that has left, and does not run */
	const struct state *state;
};

static void evacuee_free(void *value)
{
	struct evacuee *evacuee = value;

	free(evacuee->why);
	free(evacuee);
}

static struct evacuee *evacuee_of(struct core *core, const struct drain *drain, uint64_t vm)
{
	struct evacuee *evacuee = idmap_get(&core->leader->evacuees, vm);
	uint64_t op = drain->node->drain->op;

	if (!evacuee) {
		evacuee = mem_new(struct evacuee);
		idmap_put(&core->leader->evacuees, vm, evacuee);
	}
	if (evacuee->op != op || evacuee->stage != drain->stage) {
		uint64_t next_ms = evacuee->op == op ? evacuee->next_ms : 0;

		free(evacuee->why);
		*evacuee = (struct evacuee){ .op = op, .stage = drain->stage, .next_ms = next_ms };
	}
	return evacuee;
}

static void say_stays(struct drain *drain, const char *why)
{
	if (drain->stays_n++ == 0) {
		snprintf(drain->stays, sizeof(drain->stays), "%s", why);
		record_line(drain->stays, sizeof(drain->stays));
	}
}

/*
 * The VM cannot leave. If the node is about to be switched off it is stopped, and runs again where
 * there is room, or when the node is back.
 */
static void drain_cannot_move(struct core *core, struct drain *drain, const Wire__Vm *vm,
			      const char *why, struct update *update)
{
	if (!drain_stops(vm, drain->node->drain->shutdown)) {
		say_stays(drain, why);
		return;
	}
	drain->busy++;
	leader_step(core, vm, WIRE__VM__PHASE__STOPPING, 0, "", false, update);
}

/* ---- which ones ---- */

/* The failed operations of the VM in this drain, the newest first. *at begins as SIZE_MAX. */
static const Wire__Operation *next_failure(const struct drain *drain, const Wire__Vm *vm,
					   size_t *at)
{
	size_t n = state_count(drain->state, WIRE__TABLE__TABLE_OPERATION);

	for (*at = *at < n ? *at : n; *at > 0;) {
		const Wire__Operation *op =
			state_at(drain->state, WIRE__TABLE__TABLE_OPERATION, --*at);

		if (op->id <= drain->node->drain->op)
			break;
		if (op->vm == vm->id && op->outcome == WIRE__OPERATION__OUTCOME__FAILED)
			return op;
	}
	return NULL;
}

/* Whether a move of the VM itself has failed, and not only one of a partner. */
static bool has_failed_itself(const struct drain *drain, const Wire__Vm *vm)
{
	const Wire__Operation *op;

	for (size_t at = SIZE_MAX; (op = next_failure(drain, vm, &at));)
		if (!message_is(op->text, MSG_JUDGE_STAYS_WITH))
			return true;
	return false;
}

/*
 * When its time is up, one that should go live goes by way of a file. A paused one does so from the
 * start, unless that has failed.
 */
static Wire__Vm__Drain drain_method(const struct drain *drain, const Wire__Vm *vm)
{
	Wire__Vm__Drain first = drain_first_method(drain->state, vm);

	if (vm->drain == WIRE__VM__DRAIN__LIVE && drain->stage == DRAIN_QUICK)
		return WIRE__VM__DRAIN__QUICK;
	return first != vm->drain && has_failed_itself(drain, vm) ? vm->drain : first;
}

/* The nodes on which a try of this drain has shown that the VM cannot be restored there. */
static uint64_t nodes_without_restore(const struct drain *drain, const Wire__Vm *vm)
{
	const Wire__Operation *op;
	uint64_t nodes = 0;

	for (size_t at = SIZE_MAX; (op = next_failure(drain, vm, &at));)
		if (op->to && (message_is(op->text, MSG_VM_NO_RESTORE_EITHER) ||
			       message_is(op->text, MSG_VM_RUNS_ELSEWHERE)))
			nodes |= vm_phase_bit(op->to);
	return nodes;
}

/*
 * The VM runs on the node and has no other operation, except a queued live migration once time is
 * up.
 */
static bool is_settled(const struct state *state, const struct drain *drain, const Wire__Vm *vm)
{
	bool is_late = drain->stage == DRAIN_QUICK && vm->queued &&
		       vm->queued->how == WIRE__VM_MOVE__HOW__LIVE;

	return vm->owner == drain->node->id && vm->phase == WIRE__VM__PHASE__RUN &&
	       !vm_work_against(state, vm, VM_ASK_DRAIN, is_late ? WORK_QUEUED : 0);
}

/*
 * The VM has had no place for too long to wait any more. While there is time left, room may
 * come; but not for one that is bound to its node, and no VM holds up a machine that goes off.
 */
static bool is_stuck(const struct core *core, const struct drain *drain, const Wire__Vm *vm,
		     const struct evacuee *evacuee)
{
	const Wire__Drain *record = drain->node->drain;

	if (record->until_ms && drain->stage != DRAIN_QUICK && !record->shutdown && !vm->no_ha)
		return false;
	return evacuee->why && core->now_ms >= evacuee->stuck_ms + STUCK_MS;
}

static uint64_t open_nodes(const struct core *core, const struct drain *drain, const Wire__Vm *vm)
{
	return place_open_nodes(core->state, core->standing.ready_nodes,
				&(struct evicted_vm){ vm, drain_method(drain, vm) });
}

static bool has_untried_node(const struct core *core, const struct drain *drain, const Wire__Vm *vm,
			     const struct evacuee *evacuee)
{
	return open_nodes(core, drain, vm) & ~evacuee->barred & ~evacuee->tried;
}

/* Often enough; but a node that was not tried may take what others refuse. */
static bool may_try(const struct core *core, const struct drain *drain, const Wire__Vm *vm,
		    const struct evacuee *evacuee)
{
	uint64_t ready = core->standing.ready_nodes;
	uint64_t unfit = drain_method(drain, vm) == WIRE__VM__DRAIN__QUICK
				 ? nodes_without_restore(drain, vm)
				 : 0;

	if (unfit && !(place_movable(core->state, ready, vm) & ~unfit & ~vm_phase_bit(vm->owner)))
		return false;
	if (evacuee->tries < TRIES)
		return true;
	return drain_method(drain, vm) == WIRE__VM__DRAIN__LIVE &&
	       has_untried_node(core, drain, vm, evacuee);
}

/* The VM was tried often enough. */
static void drain_give_up_vm(struct core *core, struct drain *drain, const Wire__Vm *vm,
			     struct update *update)
{
	unsigned tries = evacuee_of(core, drain, vm->id)->tries;
	size_t at = SIZE_MAX;
	const Wire__Operation *last = next_failure(drain, vm, &at);
	const char *how = last ? last->text : "";
	char why[2 * WIRE_TEXT_MAX], no_place[400] = "";

	/* The count begins again with each stage, and this one may have had no try. */
	if (!tries && last)
		for (tries = 1; next_failure(drain, vm, &at);)
			tries++;

	/* Without a place for its memory not one of them has begun. */
	if (drain_method(drain, vm) == WIRE__VM__DRAIN__QUICK)
		free(stale_image_place(core->state, vm, no_place, sizeof(no_place)));
	if (*no_place)
		how = no_place;
	snprintf(why, sizeof(why), *how ? MSG_VM_TRIED_IN_VAIN_WHY : MSG_VM_TRIED_IN_VAIN, vm->name,
		 tries, how);
	drain_cannot_move(core, drain, vm, why, update);
}

/*
 * A VM that is to be stopped, and started elsewhere, waits for its owner's check. It gets its
 * target with the others all the same, as it does in the plan of clusterctl.
 */
static void drain_queue_vm(struct core *core, struct drain *drain, const Wire__Vm *vm,
			   struct evacuee *evacuee, struct update *update)
{
	struct evicted_vm evicted = { vm, drain_method(drain, vm), 0, evacuee->planned };
	char why[WIRE_TEXT_MAX];
	enum way_on way = leader_way_on(core, vm, why, sizeof(why), update);

	if (evacuee->tried && has_untried_node(core, drain, vm, evacuee))
		evicted.avoided = evacuee->tried;
	if (evicted.method == WIRE__VM__DRAIN__QUICK)
		evicted.avoided = nodes_without_restore(drain, vm) ?: evicted.avoided;
	evacuee->awaited = way == WAY_ON_AWAITED;
	drain->partner_awaited |= evacuee->awaited && *vm->together;
	if (way == WAY_ON_CLEAR || evacuee->awaited)
		drain->vms[drain->vms_n++] = evicted;
	else
		say_stays(drain, why);
}

/* A shutdown stops a VM with drain=leave at once. The plan of clusterctl has a target for it. */
static void keep_place_for(struct drain *drain, const Wire__Vm *vm, struct evacuee *evacuee)
{
	evacuee->awaited = true;
	drain->vms[drain->vms_n++] =
		(struct evicted_vm){ vm, WIRE__VM__DRAIN__STOP, 0, evacuee->planned };
}

static void drain_check_vm(struct core *core, struct drain *drain, const Wire__Vm *vm,
			   struct update *update)
{
	struct evacuee *evacuee = evacuee_of(core, drain, vm->id);
	const char *obstacle = drain_obstacle(vm, drain_method(drain, vm));
	char why[WIRE_TEXT_MAX];

	if (vm->unmanaged) {
		snprintf(why, sizeof(why), MSG_VM_IS_UNMANAGED, vm->name);
		drain_cannot_move(core, drain, vm, why, update);
	} else if (!is_settled(core->state, drain, vm)) {
		drain->busy++;
		leader_save_overdue(core, vm, update);
	} else if (vm->drain == WIRE__VM__DRAIN__LEAVE) {
		drain_cannot_move(core, drain, vm, "", update);
		keep_place_for(drain, vm, evacuee);
	} else if (obstacle) {
		record_linef(why, sizeof(why), MSG_JUDGE_CANNOT_LEAVE, vm->name, obstacle);
		drain_cannot_move(core, drain, vm, why, update);
	} else if (evacuee->held) {
		drain->busy++;
	} else if (core->now_ms < evacuee->next_ms) {
		update_wake(update, evacuee->next_ms);
		if (is_stuck(core, drain, vm, evacuee))
			drain_cannot_move(core, drain, vm, evacuee->why, update);
		else
			drain->busy++;
	} else if (may_try(core, drain, vm, evacuee)) {
		drain_queue_vm(core, drain, vm, evacuee, update);
	} else if (drain->stage == DRAIN_QUICK || !drain->node->drain->until_ms) {
		drain_give_up_vm(core, drain, vm, update);
	} else {
		drain->busy++;		/* until the next stage */
	}
}

/* ---- groups ---- */

static bool is_on_same_node(const Wire__Vm *vm, const Wire__Vm *other)
{
	return vm_holds(other, vm->owner);
}

/* The planner places a group only as a whole, so all members must be due at the same moment. */
static void share_tries(struct core *core, const struct drain *drain, const Wire__Vm *const *group,
			size_t n)
{
	struct evacuee all = { 0 };

	for (size_t i = 0; i < n; i++) {
		const struct evacuee *one = evacuee_of(core, drain, group[i]->id);

		all.tries = one->tries > all.tries ? one->tries : all.tries;
		all.next_ms = one->next_ms > all.next_ms ? one->next_ms : all.next_ms;
		all.tried |= one->tried;
		all.held |= !group[i]->unmanaged && !drain_leaves(drain->node, group[i]) &&
			    !is_settled(core->state, drain, group[i]);
	}
	/* A machine that is about to go off must shut down what cannot leave, whoever is busy. */
	all.held &= !drain->node->drain->shutdown || drain->stage != DRAIN_QUICK;
	for (size_t i = 0; all.tried && !all.held && core->now_ms >= all.next_ms && i < n; i++)
		all.barred |= ~open_nodes(core, drain, group[i]);
	for (size_t i = 0; i < n; i++) {
		struct evacuee *one = evacuee_of(core, drain, group[i]->id);

		one->tries = all.tries;
		one->next_ms = all.next_ms;
		one->tried = all.tried;
		one->held = all.held;
		one->barred = all.barred;
	}
}

static void unite_groups(struct core *core, const struct drain *drain)
{
	struct idmap united = { 0 };

	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(core->state, WIRE__TABLE__TABLE_VM, i);
		struct evacuee *evacuee = idmap_get(&core->leader->evacuees, vm->id);
		const Wire__Vm **group;
		size_t n;

		if (vm->owner != drain->node->id || idmap_get(&united, vm->id))
			continue;
		/* Its partners may have left, or the rule may be gone. */
		if (evacuee) {
			evacuee->held = false;
			evacuee->barred = 0;
		}
		if (!*vm->together || drain_leaves(drain->node, vm))
			continue;
		group = affinity_group(core->state, vm, is_on_same_node, &n);
		share_tries(core, drain, group, n);
		while (n)
			idmap_put(&united, group[--n]->id, &united);
		free(group);
	}
	idmap_free(&united, NULL);
}

/* ---- where to ---- */

static void propose_move(struct core *core, const struct drain *drain, const Wire__Vm *vm,
			 uint32_t to, struct update *update)
{
	_cleanup_(freep) char *image = NULL;
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmMove move = WIRE__VM_MOVE__INIT;
	char who[WIRE_NAME_MAX + 64], why[400];

	if (drain_method(drain, vm) == WIRE__VM__DRAIN__QUICK) {
		image = stale_image_place(core->state, vm, why, sizeof(why));
		move.how = WIRE__VM_MOVE__HOW__QUICK;
		move.image = image ? image : (char *)"";
	}
	snprintf(who, sizeof(who), MSG_VM_BY_DRAIN, drain->node->name);
	move.name = vm->name;
	move.to = to;
	move.drain = true;
	command.who = who;
	command.body_case = WIRE__COMMAND__BODY_VM_MOVE;
	command.vm_move = &move;
	core_propose(core, &command, update);
}

static void drain_evict_vm(struct core *core, const struct drain *drain, const Wire__Vm *vm,
			   uint32_t to, struct update *update)
{
	struct evacuee *evacuee = evacuee_of(core, drain, vm->id);

	evacuee->tries++;
	evacuee->planned = vm->drain == WIRE__VM__DRAIN__STOP ? to : 0;
	evacuee->tried |= vm_phase_bit(to);
	evacuee->stuck_ms = 0;
	free(steal_ptr(evacuee->why));
	evacuee->next_ms = core->now_ms + AGAIN_MS;
	update_wake(update, evacuee->next_ms);
	/* Once stopped, the VM is started elsewhere, since this node takes none. */
	if (drain_method(drain, vm) == WIRE__VM__DRAIN__STOP)
		leader_step(core, vm, WIRE__VM__PHASE__STOPPING, 0, "", false, update);
	else
		propose_move(core, drain, vm, to, update);
}

/* The place may be on a node that is about to come back. */
static void wait_for_place(struct core *core, struct drain *drain,
			   const struct placement_request *place, struct update *update)
{
	const Wire__Vm *vm = state_vm(core->state, place->vm);
	struct evacuee *evacuee = evacuee_of(core, drain, place->vm);

	if (!evacuee->stuck_ms)
		evacuee->stuck_ms = core->now_ms;
	free(evacuee->why);
	evacuee->why = mem_strdup(place->why);
	evacuee->next_ms = core->now_ms + LOOK_MS;
	update_wake(update, evacuee->next_ms);
	if (is_stuck(core, drain, vm, evacuee))
		drain_cannot_move(core, drain, vm, place->why, update);
	else
		drain->busy++;
}

static void ask_to_yield(struct core *core, const struct drain *drain,
			 const struct place_yield *yield, struct update *update)
{
	const Wire__Vm *vm = state_vm(core->state, yield->vm);
	struct place_yield_tries *tries = idmap_get(&core->leader->yielders, vm->id);

	if (!tries) {
		tries = mem_new(struct place_yield_tries);
		idmap_put(&core->leader->yielders, vm->id, tries);
	}
	if (tries->n && !leader_lasted(core, tries->last_ms, AGAIN_MS, update))
		return;
	tries->n++;
	tries->last_ms = core->now_ms;
	update_wake(update, core->now_ms + AGAIN_MS);
	if (yield->to)
		propose_move(core, drain, vm, yield->to, update);
	else
		leader_yield_save(core, vm, (uint32_t)drain->node->id, update);
}

static void send_all(struct core *core, struct drain *drain, struct update *update)
{
	struct placement_request *places = mem_new_array(struct placement_request, drain->vms_n);
	struct place_yielding yielding = { &core->leader->yielders };
	size_t n = 0;

	if (drain->vms_n)
		n = place_evacuees(core->state, &core->loads, core->standing.ready_nodes,
				   drain->vms, drain->vms_n, places, &yielding);
	drain->busy += drain->vms_n - n;
	for (size_t i = 0; i < yielding.n; i++)
		ask_to_yield(core, drain, &yielding.vms[i], update);
	free(yielding.vms);
	for (size_t i = 0; i < n; i++) {
		const Wire__Vm *vm = state_vm(core->state, places[i].vm);
		struct evacuee *evacuee = evacuee_of(core, drain, vm->id);

		if (!places[i].node) {
			wait_for_place(core, drain, &places[i], update);
			continue;
		}
		drain->busy++;
		if (!places[i].waits && !evacuee->awaited &&
		    !(drain->partner_awaited && *vm->together))
			drain_evict_vm(core, drain, vm, places[i].node, update);
		else if (!evacuee->planned)
			evacuee->planned = places[i].node;
	}
	free(places);
}

uint32_t leader_drain_target(const struct core *core, const Wire__Vm *vm)
{
	const struct evacuee *evacuee = idmap_get(&core->leader->evacuees, vm->id);
	const Wire__Node *from = evacuee ? state_node(core->state, vm->last_node) : NULL;

	return from && from->drain && from->drain->op == evacuee->op ? evacuee->planned : 0;
}

/* ---- the end ---- */

/* A node that goes off, or has died, waits for nobody; nor does one in a stopped cluster. */
static bool drain_has_sent(const struct core *core, const struct drain *drain, const Wire__Vm *vm)
{
	const struct evacuee *evacuee = idmap_get(&core->leader->evacuees, vm->id);
	const Wire__Node *node = drain->node;
	const Wire__Operation *op = state_operation(core->state, node->drain->op);

	if (node->drain->shutdown || node->state != WIRE__NODE__STATE__UP ||
	    state_cluster(core->state)->halt || vm->unmanaged || vm->parked || vm->yielded ||
	    vm->wanted == WIRE__VM__WANTED__STOPPED)
		return false;
	/* A new leader has only the record. */
	return (evacuee && evacuee->op == node->drain->op) ||
	       (op && vm->away_from == node->id && vm->since_ms >= op->begun_ms);
}

/* It is converted once: two clocks differ by a millisecond from one reading to the next. */
static uint64_t on_own_clock(const struct core *core, struct evacuee *evacuee, uint64_t wall_ms)
{
	if (evacuee->until_wall_ms != wall_ms) {
		evacuee->until_wall_ms = wall_ms;
		evacuee->until_ms =
			core->now_ms + (wall_ms > core->wall_ms ? wall_ms - core->wall_ms : 0);
	}
	return evacuee->until_ms;
}

/* The drain is over only when the VMs that it has sent away run again, or do not. */
static void drain_follow_vm(struct core *core, struct drain *drain, const Wire__Vm *vm,
			    struct update *update)
{
	uint64_t until_ms;

	switch (vm->phase) {
	case WIRE__VM__PHASE__STARTING:
	case WIRE__VM__PHASE__RESUMING:
	case WIRE__VM__PHASE__RESTORING:
	case WIRE__VM__PHASE__CONSUMED:
	case WIRE__VM__PHASE__OFF:
	case WIRE__VM__PHASE__SAVED:
	case WIRE__VM__PHASE__FAILED:
		break;
	default:
		return;
	}
	until_ms = on_own_clock(core, evacuee_of(core, drain, vm->id),
				vm->since_ms + (vm->detail[0] ? DOWN_MS : QUEUED_MS));
	if (vm->owner && leader_acts(core, vm->owner)) {
		drain->arriving++;
	} else if (vm->phase != WIRE__VM__PHASE__FAILED && core->now_ms < until_ms) {
		update_wake(update, until_ms);
		drain->arriving++;
	} else if (!drain->down) {
		drain->down = vm;
	}
}

static bool operation_has_cold_start(const Wire__Operation *op)
{
	for (size_t i = 0; i < op->n_marks; i++)
		if (message_is(op->marks[i]->what, MSG_VM_MARK_PLACED))
			return true;
	return false;
}

/* The operation that has restarted a VM whose migration lost its memory; NULL: there is none. */
static const Wire__Operation *drain_find_restart(const struct core *core, const struct drain *drain)
{
	for (size_t i = state_count(core->state, WIRE__TABLE__TABLE_OPERATION); i-- > 0;) {
		const Wire__Operation *op = state_at(core->state, WIRE__TABLE__TABLE_OPERATION, i);
		const Wire__Vm *vm = state_vm(core->state, op->vm);
		const Wire__Operation *before;
		size_t at = i;

		if (op->id <= drain->node->drain->op)
			break;
		if (!vm || !operation_has_cold_start(op) || !drain_has_sent(core, drain, vm))
			continue;
		if (op->kind == WIRE__OPERATION__KIND__QUICK)
			return op;
		before = next_failure(drain, vm, &at);
		if (op->kind == WIRE__OPERATION__KIND__RESTART && before &&
		    before->ended_ms == op->begun_ms && before->node == drain->node->id &&
		    (before->kind == WIRE__OPERATION__KIND__LIVE ||
		     before->kind == WIRE__OPERATION__KIND__QUICK))
			return op;
	}
	return NULL;
}

/* A shutdown follows the end of its drain at once, and its warning has counted on the heir. */
static bool awaits_hand_over(struct core *core, const Wire__Node *node, struct update *update)
{
	enum { HAND_OVER_MS = 10000 };
	struct watched_node *watched = &core->leader->nodes[node->id];
	uint32_t id = (uint32_t)node->id;

	if (!state_voter(core->state, id) ||
	    (choose_voters_after_drain(core->state, id) & vm_phase_bit(id)))
		return false;
	if (watched->handing_op != node->drain->op) {
		watched->handing_op = node->drain->op;
		watched->handing_ms = core->now_ms;
	}
	return !leader_lasted(core, watched->handing_ms, HAND_OVER_MS, update);
}

static void drain_propose_end(struct core *core, const struct drain *drain, struct update *update)
{
	struct watched_node *watched = &core->leader->nodes[drain->node->id];
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__DrainEnd body = WIRE__DRAIN_END__INIT;
	const Wire__Operation *restart;
	char text[2 * WIRE_TEXT_MAX];

	if (awaits_hand_over(core, drain->node, update) ||
	    leader_proposed_lately(core, &watched->drained_ms, update))
		return;
	restart = drain->there ? NULL : drain_find_restart(core, drain);
	if (drain->down)
		snprintf(text, sizeof(text), MSG_VM_DRAIN_LEFT_DOWN, drain->down->name,
			 drain->node->name,
			 drain->down->detail[0] ? drain->down->detail : MSG_VM_NOT_STARTED_YET);
	else if (restart)
		snprintf(text, sizeof(text), MSG_VM_DRAIN_RESTARTED, drain->node->name,
			 restart->vm_name,
			 restart->kind == WIRE__OPERATION__KIND__RESTART ? restart->reason
									 : MSG_VM_NO_NODE_RESTORED);
	else if (drain->there == 0 && drain->left_n == 1)
		snprintf(text, sizeof(text), MSG_VM_DRAINED_BUT_ONE, drain->node->name,
			 drain->left->name);
	else if (drain->there == 0 && drain->left_n)
		snprintf(text, sizeof(text), MSG_VM_DRAINED_BUT, drain->node->name,
			 drain->left->name, drain->left_n - 1);
	else if (drain->there == 0)
		snprintf(text, sizeof(text), MSG_VM_DRAINED, drain->node->name);
	else
		snprintf(text, sizeof(text),
			 drain->stays_n == 1 ? MSG_VM_DRAIN_STUCK_ONE : MSG_VM_DRAIN_STUCK,
			 drain->stays_n, drain->node->name, drain->stays);
	record_line(text, sizeof(text));
	body.node = (uint32_t)drain->node->id;
	body.op = drain->node->drain->op;
	body.empty = drain->there == 0 && !drain->down && !restart;
	body.text = text;
	command.body_case = WIRE__COMMAND__BODY_DRAIN_END;
	command.drain_end = &body;
	core_propose(core, &command, update);
}

/* Arms a wake-up for the next one, on the clock by which we are woken. */
static enum drain_stage stage_of(const struct core *core, const Wire__Node *node,
				 struct update *update)
{
	uint64_t next_ms;
	enum drain_stage stage = drain_stage(node, core->wall_ms, &next_ms);

	if (next_ms)
		update_wake(update, core->now_ms + (next_ms - core->wall_ms));
	return stage;
}

static void reconcile_drain(struct core *core, const Wire__Node *node, struct update *update)
{
	size_t all = state_count(core->state, WIRE__TABLE__TABLE_VM);
	/* From one that is away nothing goes; if it died, its VMs are soon elsewhere. */
	bool acts = leader_acts(core, (uint32_t)node->id);
	struct drain drain = {
		.node = node,
		.state = core->state,
		.stage = stage_of(core, node, update),
		.vms = mem_new_array(struct evicted_vm, all),
	};

	if (acts)
		unite_groups(core, &drain);
	for (size_t i = 0; i < all; i++) {
		const Wire__Vm *vm = state_at(core->state, WIRE__TABLE__TABLE_VM, i);

		if (!vm_holds(vm, (uint32_t)node->id)) {
			if (vm->phase != WIRE__VM__PHASE__RUN && drain_has_sent(core, &drain, vm))
				drain_follow_vm(core, &drain, vm, update);
			continue;
		}
		if (drain_leaves(node, vm)) {
			drain.left = drain.left ? drain.left : vm;
			drain.left_n++;
			continue;
		}
		drain.there++;
		if (acts)
			drain_check_vm(core, &drain, vm, update);
	}
	if (acts)
		send_all(core, &drain, update);
	if (!drain.arriving && (drain.there == 0 || (acts && drain.busy == 0)))
		drain_propose_end(core, &drain, update);
	free(drain.vms);
}

void leader_drains(struct core *core, struct update *update)
{
	bool any = false;

	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);

		any |= node->drain != NULL;
		if (node->drain)
			reconcile_drain(core, node, update);
	}
	if (!any)
		leader_evacuees_forget(core->leader);
}

void leader_evacuees_forget(struct leader *leader)
{
	idmap_free(&leader->evacuees, evacuee_free);
	idmap_free(&leader->yielders, free);
}
