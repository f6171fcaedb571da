/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/follow.h"

#include "clusterd/core/balance/arbiter.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/affinity.h"
#include "messages/judge.h"
#include "messages/vm.h"

/* The moves of a group are asked for within this time, by one node. */
enum { AT_ONCE_MS = 5000 };

static bool is_move(const Wire__Operation *op)
{
	return op->kind == WIRE__OPERATION__KIND__LIVE || op->kind == WIRE__OPERATION__KIND__QUICK;
}

/* A drain moves each VM itself, in the way that is set for it, unless its node is resumed. */
static bool is_left_to_drain(const struct state *state, const Wire__Operation *op)
{
	const Wire__Node *source = state_node(state, op->node);

	return message_is(op->reason, MSG_VM_BY_DRAIN) && (!source || source->drained);
}

/* Whether the VM has been sent somewhere after that operation. The end of a drain undoes that. */
static bool was_sent_since(const struct state *state, const Wire__Operation *op, uint64_t vm)
{
	for (size_t i = state_count(state, WIRE__TABLE__TABLE_OPERATION); i-- > 0;) {
		const Wire__Operation *later = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (later->id <= op->id)
			break;
		if (later->vm == vm && is_move(later) &&
		    !message_is(later->text, MSG_VM_NODE_RESUMED))
			return true;
	}
	return false;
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
	return vm && *vm->together && vm->owner == op->to && vm->phase == WIRE__VM__PHASE__RUN &&
			       !vm->queued && !is_left_to_drain(state, op)
		       ? vm
		       : NULL;
}

bool follow_is_due(const struct state *state, const Wire__Operation *op, const Wire__Vm *vm)
{
	char word[AFFINITY_WORD_MAX + 1];

	return vm->owner == op->node && vm->owner != op->to && *vm->together &&
	       vm->phase == WIRE__VM__PHASE__RUN && !vm->unmanaged &&
	       vm->wanted != WIRE__VM__WANTED__STOPPED &&
	       affinity_binds(state, vm, state_vm(state, op->vm), word) &&
	       !was_sent_since(state, op, vm->id);
}

const Wire__Vm *follow_stayer(const struct state *state, const Wire__Operation *op)
{
	const Wire__Vm *vm;

	if (!is_move(op) || op->outcome == WIRE__OPERATION__OUTCOME__DONE ||
	    arbiter_is_optional(op->cause))
		return NULL;
	vm = state_vm(state, op->vm);
	if (!vm || !*vm->together || vm->owner != op->node || vm->queued ||
	    vm->wanted == WIRE__VM__WANTED__STOPPED)
		return NULL;
	/* The next migration would begin while the destination drops its copy. */
	if (op->outcome == WIRE__OPERATION__OUTCOME__RUNNING)
		return vm->cancel || vm->phase == WIRE__VM__PHASE__ABORTING ? vm : NULL;
	return was_sent_since(state, op, vm->id) ? NULL : vm;
}

static bool were_under_way_together(const Wire__Operation *failed, const Wire__Operation *own)
{
	return failed->id > own->id || failed->outcome == WIRE__OPERATION__OUTCOME__RUNNING ||
	       (failed->ended_ms > own->begun_ms && own->begun_ms < failed->begun_ms + AT_ONCE_MS);
}

static bool can_be_called_off(const Wire__Vm *vm)
{
	if (vm->queued)
		return vm->phase == WIRE__VM__PHASE__RUN;
	return (vm->phase == WIRE__VM__PHASE__COPYING || vm->phase == WIRE__VM__PHASE__SAVING) &&
	       !vm->cancel && !vm->by_postcopy;
}

static bool has_partner_there(const struct state *state, const Wire__Vm *vm, uint32_t node)
{
	char word[AFFINITY_WORD_MAX + 1];

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *other = state_at(state, WIRE__TABLE__TABLE_VM, i);
		bool is_there = other->owner == node ||
				(other->phase == WIRE__VM__PHASE__SAVED && other->to == node);

		if (is_there && affinity_binds(state, vm, other, word))
			return true;
	}
	return false;
}

bool follow_stays_too(const struct state *state, const Wire__Operation *failed,
		      const Wire__Operation *own, char *ret_why, size_t size)
{
	const Wire__Vm *stayer = state_vm(state, failed->vm), *vm = state_vm(state, own->vm);
	const char *why = *failed->text ? failed->text : stayer->detail;
	char word[AFFINITY_WORD_MAX + 1];

	if (!is_move(own) || own->node != failed->node || own->to != failed->to || !vm ||
	    !can_be_called_off(vm) || !were_under_way_together(failed, own) ||
	    !affinity_binds(state, vm, stayer, word) || has_partner_there(state, vm, own->to))
		return false;
	record_linef(ret_why, size, MSG_JUDGE_STAYS_WITH, stayer->name, word,
		     stayer->cancel || !*why ? MSG_VM_CANCELLED : why);
	return true;
}
