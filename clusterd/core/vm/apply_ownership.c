/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The right to run a VM: what the leader's steps, a node's death and its report that a VM is not
 * there do to owner, maybe and phase. maybe grows here by commit before a node may act, and shrinks
 * only by that node's own report, by proof of death of that incarnation, or when it is cut off from
 * all of the VM's disks.
 */
#include <stdio.h>

#include "clusterd/core/cluster/halt_deadline.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/affinity.h"
#include "clusterd/core/vm/carry/carry.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/vm/yield.h"
#include "messages/carry.h"
#include "messages/vm.h"
#include "messages/yield.h"

#define PHASE(x) WIRE__VM__PHASE__##x

/* ------------------------------------------------------------------ a node is out of it */

/* Opens the operation under which the VM comes back, so that its time is on record. */
static void begin_restart(struct apply *apply, Wire__Vm *vm, const char *why)
{
	apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED, why);
	if (vm->wanted == WIRE__VM__WANTED__STOPPED || vm->unmanaged)
		return;
	vm->op = apply_op_begin(apply, WIRE__OPERATION__KIND__RESTART, vm, vm->last_node, 0, why);
}

/*
 * The source of a live move is gone and has not said that the guest stood still there since it was
 * copied: what is at the destination may be older than the disks.
 */
static void memory_lost(struct apply *apply, Wire__Vm *vm, enum vm_phase before, enum vm_end end,
			const char *why)
{
	const char *from = node_name(apply->state, vm->from), *to = node_name(apply->state, vm->to);

	/* A right that the destination had is taken back. */
	vm->generation++;
	record_message((ProtobufCMessage **)&vm->queued, NULL);
	if (end == VM_END_SHUT_DOWN)
		return;
	record_textf(&vm->detail, MSG_VM_ENDED_MIGRATING, from, to, why);
	if (before == VM_PHASE_GO)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__ERROR, vm, MSG_VM_COPY_GIVEN_UP,
			       vm->detail, to);
	else
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__ERROR, vm, "%s", vm->detail);
}

static void handle_vm_stopped(struct apply *apply, Wire__Vm *vm, enum vm_phase before, bool death,
			      const char *why)
{
	if (before == VM_PHASE_STOPPING)
		apply_snapshots_end_operation(apply, vm);
	apply_image_unused(apply, vm);
	vm->seen = WIRE__VM__SEEN__NOTHING;
	vm->freeze = WIRE__VM__FREEZE__THAWED;
	/* No start follows that would replace the two nodes of its migration. */
	if (vm->wanted == WIRE__VM__WANTED__STOPPED && apply_has(apply, FEATURE_GUEST_STATES))
		vm->from = vm->to = 0;
	if (vm->overdue)
		record_text(&vm->detail, "");
	vm->force = vm->cancel = vm->overdue = false;
	apply_trouble_new_boot(vm);
	/* A start that failed is still the same one to those that wait for it. */
	if (before != VM_PHASE_STARTING)
		apply_vm_order_reset(vm);
	/* A copy is in its way, perhaps for long: those that start after it wait only so long. */
	if (vm->n_maybe)
		apply_vm_order_try(apply, vm);
	if (vm->action == WIRE__VM__ACTION__CHANGE)
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED, MSG_VM_ENDED_CHANGING);
	/* A reset that was asked of the run before must not strike the next one. */
	vm->action = WIRE__VM__ACTION__NO_ACTION;
	if (vm->wanted == WIRE__VM__WANTED__STOPPED &&
	    (before == VM_PHASE_STOPPING || before == VM_PHASE_RUN ||
	     before == VM_PHASE_STARTING)) {
		apply_vm_op_end(apply, vm,
				vm->queued ? WIRE__OPERATION__OUTCOME__FAILED
					   : WIRE__OPERATION__OUTCOME__DONE, why);
		return;
	}
	if (state_cluster(apply->state)->halt) {
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__CANCELLED, why);
		return;
	}
	/* A start that was asked for meanwhile begins only now. */
	if (before == VM_PHASE_STOPPING && vm->op)
		return;
	/* The VM ran: its earlier failed starts no longer count. */
	if (death && before == VM_PHASE_RUN)
		vm->tries = vm->tried_nodes = 0;
	if (death || before != VM_PHASE_STARTING)
		begin_restart(apply, vm,
			      before == VM_PHASE_ABORTING && vm->detail[0] ? vm->detail : why);
}

static void after_gone(struct apply *apply, Wire__Vm *vm, enum vm_phase_gone gone,
		       enum vm_phase before, enum vm_end end, const char *why)
{
	switch (gone) {
	case VM_PHASE_GONE_NOTHING:
	case VM_PHASE_GONE_WAIT:
		return;
	case VM_PHASE_GONE_STOPPED:
		handle_vm_stopped(apply, vm, before, end == VM_END_DEATH, why);
		return;
	case VM_PHASE_GONE_GIVE_UP:
		memory_lost(apply, vm, before, end, why);
		return;
	case VM_PHASE_GONE_GO_ON:
		apply_op_mark(apply, vm->op, MSG_VM_MARK_SOURCE_GONE, vm->from,
			      apply->command->time_ms);
		return;
	case VM_PHASE_GONE_BACK:
		/* A new right: what the source said before does not count for it. */
		vm->generation++;
		/* A migration that is to go on by way of a file has not ended. */
		if (!vm->queued)
			apply_vm_op_end(apply, vm,
					vm->cancel ? WIRE__OPERATION__OUTCOME__CANCELLED
						   : WIRE__OPERATION__OUTCOME__FAILED,
					vm->detail[0] ? vm->detail : why);
		record_text(&vm->detail, "");
		vm->cancel = false;
		vm->from = vm->to = 0;
		return;
	case VM_PHASE_GONE_IMAGE:
		vm->generation++;
		vm->tries++;
		return;
	}
}

/* The source has handed the VM over and is gone, and the copy ended before it was resumed. */
static void lost_on_arrival(struct apply *apply, Wire__Vm *vm, uint32_t node, const char *why)
{
	record_textf(&vm->detail, MSG_VM_ENDED_ARRIVING, node_name(apply->state, node),
		     node_name(apply->state, vm->from), why);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__ERROR, vm, "%s", vm->detail);
}

static void lost_in_postcopy(struct apply *apply, Wire__Vm *vm, const char *why)
{
	record_textf(&vm->detail, MSG_VM_POSTCOPY_LOST, node_name(apply->state, vm->from),
		     node_name(apply->state, vm->to), why);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__ERROR, vm, "%s", vm->detail);
}

void apply_vm_gone(struct apply *apply, Wire__Vm *vm, uint32_t node, enum vm_end end,
		   const char *why)
{
	enum vm_phase before = (enum vm_phase)vm->phase;
	bool arrived = before == VM_PHASE_COPYING && !vm->owner;
	enum vm_phase_gone gone;
	struct vm_phase_state op;

	/* A failed restore leaves the way back to where it was saved. */
	if (vm->owner == node && before != VM_PHASE_RESTORING)
		vm->last_node = node;
	vm_to_op(vm, &op);
	if (vm_phase_broken(&op)) {
		apply_broken(apply, vm, vm_phase_broken(&op));
		return;
	}
	gone = vm_phase_node_gone(&op, node, end == VM_END_HANDED_OVER);
	vm_from_op(vm, &op);
	if (op.phase != before)
		vm->since_ms = apply->command->time_ms;
	if (end == VM_END_SHUT_DOWN)
		; /* Its memory is no loss. */
	else if (vm->by_postcopy && before == VM_PHASE_COPYING && gone == VM_PHASE_GONE_STOPPED)
		lost_in_postcopy(apply, vm, why);
	else if (arrived && gone == VM_PHASE_GONE_STOPPED && end != VM_END_DEATH)
		lost_on_arrival(apply, vm, node, why);
	after_gone(apply, vm, gone, before, end, why);
	if (end == VM_END_DEATH && gone == VM_PHASE_GONE_STOPPED)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_WAS_ON,
			       node_name(apply->state, node), why);
}

bool apply_vm_two_places(struct apply *apply, Wire__Vm *vm, const Wire__Node *node)
{
	const char *from = node_name(apply->state, vm->from), *to = node_name(apply->state, vm->to);
	struct vm_phase_state op;

	vm_to_op(vm, &op);
	vm_hold(vm, (uint32_t)node->id, node->incarnation);
	if (vm->phase == PHASE(OFF))
		apply_vm_order_try(apply, vm);
	if (!vm_phase_node_found(&op, (uint32_t)node->id))
		return false;
	vm_from_op(vm, &op);
	vm->since_ms = apply->command->time_ms;
	/* A right that the destination had is taken back. */
	vm->generation++;
	vm->from = vm->to = 0;
	record_textf(&vm->detail, MSG_VM_TWO_COPIES, from, to);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__ERROR, vm, "%s", vm->detail);
	handle_vm_stopped(apply, vm, VM_PHASE_ABORTING, false, vm->detail);
	return true;
}

/*
 * Only an administrator said that the node is off, perhaps wrongly: note that until the VM runs
 * elsewhere.
 */
static void note_vouched(const struct apply *apply, Wire__Vm *vm, uint32_t node)
{
	const Wire__Node *record = state_node(apply->state, node);

	if (record && record->state == WIRE__NODE__STATE__OFF && record->vouched &&
	    vm->phase != PHASE(RUN) && !vm->unmanaged)
		vm->vouched |= vm_phase_bit(node);
}

void apply_node_gone(struct apply *apply, uint32_t node, apply_frees_fn *frees, const char *why)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *record = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		char text[512];
		Wire__Vm *vm;

		if (!vm_holds(record, node) || (frees && !frees(apply->state, record, node)))
			continue;
		vm = state_open(apply->state, WIRE__TABLE__TABLE_VM, record->id);
		snprintf(text, sizeof(text), MSG_VM_NODE_WHY, node_name(apply->state, node), why);
		apply_vm_gone(apply, vm, node, VM_END_DEATH, text);
		note_vouched(apply, vm, node);
		apply_vm_close(apply, vm);
	}
	apply_incident_freed(apply, node);
}

void apply_vouched_speaks(struct apply *apply, uint32_t node, bool lives_on)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *record = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		Wire__Vm *vm;

		if (!(record->vouched & vm_phase_bit(node)))
			continue;
		vm = state_open(apply->state, WIRE__TABLE__TABLE_VM, record->id);
		if (lives_on)
			location_check_begin(vm, apply->index);
		else
			vm->vouched &= ~vm_phase_bit(node);
		apply_vm_close(apply, vm);
	}
}

void apply_looks_forget(struct apply *apply, uint32_t node)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *record = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		Wire__Vm *vm;

		if (!(record->looked & vm_phase_bit(node)))
			continue;
		vm = state_open(apply->state, WIRE__TABLE__TABLE_VM, record->id);
		vm->looked &= ~vm_phase_bit(node);
		apply_vm_close(apply, vm);
	}
}

/* ------------------------------------------------------------------ the leader's steps */

/* Also a node that became a witness since it was chosen. */
static const char *not_fit(const Wire__Node *node)
{
	if (!node || node->state != WIRE__NODE__STATE__UP)
		return MSG_VM_STEP_NODE_DOWN;
	if (node->rehearsal)
		return MSG_VM_STEP_POWER_TEST;
	return node->witness ? MSG_VM_STEP_WITNESS : NULL;
}

/* The leader has not seen the proposals that were still on their way when it chose the node. */
static bool meets_starting_rival(const struct apply *apply, const Wire__Vm *vm, uint32_t node)
{
	char word[AFFINITY_DEVICE_MAX + 1];
	const char *device;
	const Wire__Vm *rival = affinity_port_taken(apply->state, vm, node, word);

	rival = rival ?: affinity_device_taken(apply->state, vm, node, &device);
	rival = rival ?: affinity_against(apply->state, vm, node, word);
	return rival && (rival->phase == PHASE(STARTING) || rival->phase == PHASE(RESTORING));
}

static const char *step_start(struct apply *apply, Wire__Vm *vm, const Wire__VmStep *step)
{
	const Wire__Node *node = state_node(apply->state, step->node);
	const char *why;

	if (not_fit(node))
		return not_fit(node);
	if (vm->n_maybe || vm->wanted == WIRE__VM__WANTED__STOPPED)
		return MSG_VM_STEP_HELD_OR_UNWANTED;
	if (location_check_missing(apply->state, vm))
		return MSG_VM_STEP_UNCHECKED;
	if (carry_stale_nodes(vm, vm->essence) & vm_phase_bit(step->node))
		return MSG_CARRY_STALE_THERE;
	if (apply_has(apply, FEATURE_STARTING_RIVALS) &&
	    meets_starting_rival(apply, vm, step->node))
		return MSG_VM_STALE;
	why = apply_vm_order_start(apply, vm);
	if (why)
		return why;
	location_check_begin(vm, 0);
	vm->generation++;
	vm->owner = vm->to = step->node;
	vm->from = 0;
	vm->last_node = step->node;
	vm->pending_restart = vm->behind = false;
	vm->unpause = false;
	vm->freeze = WIRE__VM__FREEZE__THAWED;
	apply_trouble_new_boot(vm);
	record_message((ProtobufCMessage **)&vm->live, NULL);
	record_text(&vm->changed_outside, "");
	/* Memory that was saved before this start would be older than the disks from now on. */
	apply_image_unused(apply, vm);
	vm_hold(vm, step->node, node->incarnation);
	if (!apply_op_running(apply, vm->op))
		vm->op = apply_op_begin(apply, WIRE__OPERATION__KIND__RESTART, vm, step->node, 0,
					vm->detail);
	apply_op_mark(apply, vm->op, MSG_VM_MARK_PLACED, step->node, apply->command->time_ms);
	apply_vm_move_to(apply, vm, VM_PHASE_STARTING);
	return NULL;
}

static const char *step_restore(struct apply *apply, Wire__Vm *vm, const Wire__VmStep *step)
{
	const Wire__Node *node = state_node(apply->state, step->node);
	char room[CPU_WHY_SIZE];

	if (not_fit(node))
		return not_fit(node);
	if (cpu_move_blocked(apply->state, vm, node, room, sizeof(room)))
		return MSG_VM_STEP_OTHER_CPU;
	if (vm->n_maybe)
		return MSG_VM_STEP_HELD;
	if (location_check_missing(apply->state, vm))
		return MSG_VM_STEP_UNCHECKED;
	location_check_begin(vm, 0);
	vm->generation++;
	vm->owner = vm->to = step->node;
	vm->from = 0;
	vm_hold(vm, step->node, node->incarnation);
	apply_vm_order_try(apply, vm);
	apply_op_mark(apply, vm->op, MSG_VM_MARK_RESTORE, step->node, apply->command->time_ms);
	apply_vm_move_to(apply, vm, VM_PHASE_RESTORING);
	return NULL;
}

static const char *step_failed(struct apply *apply, Wire__Vm *vm, const Wire__VmStep *step)
{
	/* The stop of a VM that is off changes neither its phase nor its generation. */
	if (vm->phase == PHASE(OFF) && vm->wanted == WIRE__VM__WANTED__STOPPED &&
	    apply_has(apply, FEATURE_STOP_WINS))
		return MSG_VM_STALE;
	apply_vm_move_to(apply, vm, VM_PHASE_FAILED);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__ERROR, vm, MSG_VM_GIVEN_UP, step->detail);
	apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED, step->detail);
	return NULL;
}

static const char *step_cold(struct apply *apply, Wire__Vm *vm, const Wire__VmStep *step)
{
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__ERROR, vm, MSG_VM_COLD_START, step->detail);
	if (apply_has(apply, FEATURE_COLD_TRIES))
		vm->tries = 0;
	apply_vm_drop_memory(apply, vm);
	apply_vm_order_reset(vm);
	apply_vm_move_to(apply, vm, VM_PHASE_OFF);
	return NULL;
}

static const char *step_stop(struct apply *apply, Wire__Vm *vm)
{
	const Wire__Node *owner = state_node(apply->state, vm->owner);

	if (vm->wanted != WIRE__VM__WANTED__STOPPED && !apply_vm_is_halted(apply->state, vm))
		return MSG_VM_STEP_WANTED;
	/* A change of hardware may have begun since the step was proposed, and ends only in RUN. */
	if (vm->wanted != WIRE__VM__WANTED__STOPPED &&
	    apply_has(apply, FEATURE_SAVE_AWAITS_CHANGE) &&
	    vm_work_against(apply->state, vm, VM_ASK_HALT, 0) & WORK_HOTPLUG)
		return MSG_VM_STALE;
	/* A migration that waits for its turn has none any more. */
	if (vm->queued)
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__CANCELLED,
				MSG_VM_STOPPED_BEFORE_TURN);
	if (vm->wanted != WIRE__VM__WANTED__STOPPED && owner && owner->drain)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_VM_SHUT_DOWN_FOR_DRAIN,
			       owner->name);
	apply_vm_drop_old_force(apply, vm);
	apply_vm_order_begin(apply, vm);
	apply_vm_move_to(apply, vm, VM_PHASE_STOPPING);
	return NULL;
}

static const char *step_force(struct apply *apply, Wire__Vm *vm)
{
	const Wire__Halt *halt = state_cluster(apply->state)->halt;
	uint64_t next_ms;

	if (vm->phase != PHASE(STOPPING) || vm->force ||
	    halt_stage(halt, apply->command->time_ms, &next_ms) != HALT_FORCE)
		return MSG_VM_STALE;
	vm->force = true;
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_FORCED_BY_DEADLINE);
	return NULL;
}

void apply_vm_tell_waiting(struct apply *apply, Wire__Vm *vm)
{
	const Wire__Operation *op = vm->op ? state_operation(apply->state, vm->op) : NULL;

	if (vm->parked && vm->phase == PHASE(OFF) && vm->detail[0])
		apply_snapshots_give_up(apply, vm);
	else if (op && vm->detail[0] &&
		 (op->kind == WIRE__OPERATION__KIND__START ||
		  op->kind == WIRE__OPERATION__KIND__REVERT))
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED, vm->detail);
}

static const char *take_leader_step(struct apply *apply, Wire__Vm *vm, const Wire__VmStep *s)
{
	if (s->yields)
		return apply_yield_step(apply, vm, s);
	if (s->force)
		return step_force(apply, vm);
	if (s->settled) {
		vm->tries = 0;
		vm->tried_nodes = 0;
		return NULL;
	}
	if ((s->detail[0] && s->phase != PHASE(RUN)) || s->next == s->phase)
		record_text(&vm->detail, s->detail);
	if (s->next == s->phase) {
		if (s->phase == PHASE(OFF) || s->phase == PHASE(SAVED))
			apply_vm_order_try(apply, vm);
		/* That wait is short, and a start that was asked for goes on after it. */
		if (!message_is(s->detail, MSG_YIELD_AWAITED))
			apply_vm_tell_waiting(apply, vm);
		return NULL;
	}
	if ((s->next == PHASE(STARTING) || s->next == PHASE(RESTORING)) &&
	    state_cluster(apply->state)->halt)
		return MSG_VM_CLUSTER_STOPPED;
	if (s->phase == PHASE(OFF) && s->next == PHASE(STARTING))
		return step_start(apply, vm, s);
	if (s->phase == PHASE(SAVED) && s->next == PHASE(RESTORING))
		return step_restore(apply, vm, s);
	if ((s->phase == PHASE(OFF) || s->phase == PHASE(SAVED)) && s->next == PHASE(FAILED))
		return step_failed(apply, vm, s);
	if (s->phase == PHASE(SAVED) && s->next == PHASE(OFF))
		return step_cold(apply, vm, s);
	if (s->phase == PHASE(RUN) && s->next == PHASE(COPYING))
		return apply_vm_turn(apply, vm, s);
	if (s->phase == PHASE(RUN) && s->next == PHASE(STOPPING))
		return step_stop(apply, vm);
	if ((s->phase == PHASE(RUN) || (s->phase == PHASE(STOPPING) && vm->is_windows)) &&
	    s->next == PHASE(SAVING))
		return apply_vm_save(apply, vm, s->image);
	return MSG_VM_STEP_UNKNOWN;
}

void apply_vm_step(struct apply *apply)
{
	const Wire__VmStep *s = apply->command->vm_step;
	Wire__Vm *vm = apply_vm_open(apply, s->vm);
	const char *why;

	if (!vm)
		return;
	if (vm->generation != s->generation || vm->phase != s->phase || vm->unmanaged) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VM_STALE);
		record_free(vm);
		return;
	}
	why = take_leader_step(apply, vm, s);
	if (why) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, "%s", why);
		record_free(vm);
		return;
	}
	apply_vm_close(apply, vm);
}
