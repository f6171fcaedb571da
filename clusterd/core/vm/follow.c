/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/follow.h"

#include "clusterd/core/balance/arbiter.h"
#include "clusterd/core/vm/affinity.h"
#include "messages/vm.h"

static bool is_move(const Wire__Operation *op)
{
	return op->kind == WIRE__OPERATION__KIND__LIVE || op->kind == WIRE__OPERATION__KIND__QUICK;
}

const Wire__Vm *follow_leader(const struct state *state, const Wire__Operation *op,
			      uint64_t wall_ms, uint64_t within_ms)
{
	const Wire__Vm *vm;

	/* The balancer moves a member only to unite a split group, and sends the others itself. */
	if (!is_move(op) || op->outcome != WIRE__OPERATION__OUTCOME__DONE ||
	    op->ended_ms + within_ms <= wall_ms || arbiter_is_optional(op->cause))
		return NULL;
	vm = state_vm(state, op->vm);
	/* A drain moves each VM itself, in the way that is set for it. */
	return vm && *vm->together && vm->owner == op->to && vm->phase == WIRE__VM__PHASE__RUN &&
			       !vm->queued && !message_is(op->reason, MSG_VM_BY_DRAIN)
		       ? vm
		       : NULL;
}

bool follow_is_due(const struct state *state, const Wire__Operation *op, const Wire__Vm *vm)
{
	char word[AFFINITY_WORD_MAX + 1];

	if (vm->owner != op->node || vm->owner == op->to || !*vm->together ||
	    vm->phase != WIRE__VM__PHASE__RUN || vm->unmanaged ||
	    vm->wanted == WIRE__VM__WANTED__STOPPED ||
	    !affinity_binds(state, vm, state_vm(state, op->vm), word))
		return false;
	for (size_t i = state_count(state, WIRE__TABLE__TABLE_OPERATION); i-- > 0;) {
		const Wire__Operation *later = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (later->id <= op->id)
			break;
		if (later->vm == vm->id && is_move(later))
			return false;
	}
	return true;
}
