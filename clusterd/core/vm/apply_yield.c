/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A VM gives way (yield.h). leader_yield.c proposes these steps. */
#include <stdio.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/vm/yield.h"
#include "messages/vm.h"
#include "messages/yield.h"

#define PHASE(x) WIRE__VM__PHASE__##x

/* A setting may have changed since the leader made its plan. */
static bool may_yield_now(const struct state *state, const Wire__Vm *vm)
{
	_cleanup_(freep) bool *yields = yield_find(state, NULL);

	return yields && yields[state_lower(state, WIRE__TABLE__TABLE_VM, vm->id)] &&
	       !vm->yielded && !state_cluster(state)->halt;
}

static const char *stop_for_vm(struct apply *apply, Wire__Vm *vm, const Wire__Yielded *cause)
{
	const Wire__Vm *other = state_vm(apply->state, cause->vm);

	if (!other || !vm_is_to_start(other) || !yield_can_stop(apply->state, vm))
		return MSG_VM_STALE;
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_YIELD_STOPS, other->name,
		       node_name(apply->state, vm->owner));
	apply_incident_yields(apply, vm, other->id);
	if (vm->phase == PHASE(STOPPING))
		return NULL;
	apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__CANCELLED, MSG_YIELD_CANCELS);
	vm->action = WIRE__VM__ACTION__NO_ACTION;
	apply_vm_drop_old_force(apply, vm);
	apply_vm_order_begin(apply, vm);
	apply_vm_move_to(apply, vm, VM_PHASE_STOPPING);
	return NULL;
}

static const char *save_for_drain(struct apply *apply, Wire__Vm *vm, const Wire__VmStep *step)
{
	const Wire__Node *node = state_node(apply->state, step->yields->node);
	const char *why;

	if (!node || !node->drain || vm->phase != PHASE(RUN) ||
	    vm_work_against(apply->state, vm, VM_ASK_DRAIN, 0))
		return MSG_VM_STALE;
	why = apply_vm_begin_save(apply, vm, step->image, MSG_YIELD_CANCELS);
	if (!why)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_YIELD_SAVED, node->name);
	return why;
}

/* The guest has had its time, and then its node has had some to end it. */
static const char *insist(struct apply *apply, Wire__Vm *vm, bool is_stuck)
{
	const Wire__Vm *other;

	if (!yield_is_stopping(vm) || vm->force != is_stuck)
		return MSG_VM_STALE;
	other = state_vm(apply->state, vm->yielded->vm);
	if (!is_stuck && (!other || other->wanted == WIRE__VM__WANTED__STOPPED)) {
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_YIELD_NEEDLESS);
		record_message((ProtobufCMessage **)&vm->yielded, NULL);
		return NULL;
	}
	vm->force = true;
	vm->yielded->is_stuck = is_stuck;
	apply_incident_yielded(apply, vm, false);
	if (is_stuck)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_YIELD_STUCK);
	else
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_YIELD_FORCED,
			       YIELD_GRACE_S);
	return NULL;
}

const char *apply_yield_step(struct apply *apply, Wire__Vm *vm, const Wire__VmStep *step)
{
	const char *why;

	if (step->force)
		return insist(apply, vm, step->yields->is_stuck);
	if (!may_yield_now(apply->state, vm) ||
	    (vm->phase != PHASE(RUN) && vm->phase != PHASE(STOPPING)))
		return MSG_VM_STALE;
	why = step->next == PHASE(SAVING) ? save_for_drain(apply, vm, step)
					  : stop_for_vm(apply, vm, step->yields);
	if (!why)
		record_message((ProtobufCMessage **)&vm->yielded, &step->yields->base);
	return why;
}

void apply_yield_settle(struct apply *apply, Wire__Vm *vm)
{
	bool is_leaving = vm->phase == PHASE(SAVING) ||
			  (vm->phase == PHASE(STOPPING) && (vm->yields || vm->force));
	bool is_out = (vm->phase == PHASE(OFF) || vm->phase == PHASE(SAVED)) &&
		      vm->wanted != WIRE__VM__WANTED__STOPPED;

	if (vm->yielded && vm->phase == PHASE(OFF))
		apply_incident_yielded(apply, vm, true);
	if (vm->yielded && (vm->unmanaged || (!is_leaving && !(is_out && vm->yields))))
		record_message((ProtobufCMessage **)&vm->yielded, NULL);
}

void apply_yield_advise(struct apply *apply, const Wire__Vm *vm)
{
	if (!vm->yields || state_vm(apply->state, vm->id)->yields || *apply->text)
		return;
	if (vm->priority != WIRE__VM__PRIORITY__LOW)
		snprintf(apply->text, sizeof(apply->text), MSG_YIELD_NOT_LOW, vm->name, vm->name);
	else if (vm->is_windows)
		snprintf(apply->text, sizeof(apply->text), MSG_YIELD_WINDOWS, vm->name,
			 YIELD_GRACE_S);
}

void apply_yield_advise_failback(struct apply *apply, const Wire__Node *node)
{
	size_t n = state_count(apply->state, WIRE__TABLE__TABLE_VM);
	const Wire__Vm *yielder = NULL;
	char room[256];

	for (size_t i = 0; i < n; i++) {
		const Wire__Vm *vm = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);

		if (vm->yields && vm->owner == node->id && vm->n_maybe)
			yielder = vm;
	}
	for (size_t i = 0; yielder && i < n; i++) {
		const Wire__Vm *vm = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);

		if (!vm->queued || vm->queued->to != node->id ||
		    place_has_room(apply->state, NULL, vm, node, room, sizeof(room)))
			continue;
		snprintf(apply->text, sizeof(apply->text), MSG_YIELD_BLOCKS_FAILBACK, node->name,
			 vm->name, yielder->name);
		return;
	}
}
