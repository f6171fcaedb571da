/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/trouble/guest_state.h"

#include "base/mem.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "messages/guest.h"

char *guest_state_say_freeze(Wire__Vm__Freeze freeze, const char *vm, const char *node)
{
	if (freeze == WIRE__VM__FREEZE__THAW_OWED)
		return mem_printf(MSG_VM_THAW_OWED, vm);
	if (freeze == WIRE__VM__FREEZE__FROZEN)
		return mem_printf(MSG_VM_FROZEN, vm, node);
	return mem_printf(MSG_VM_THAWED);
}

bool apply_guest_state_note(struct apply *apply, Wire__Vm *vm)
{
	const char *node = node_name(apply->state, vm->owner);
	const Wire__Operation *op = state_operation(apply->state, vm->op);
	_cleanup_(freep) char *text = NULL;

	if (!apply_has(apply, FEATURE_GUEST_STATES) || !guest_state_is_own(vm))
		return false;
	if (guest_state_is(vm, GUEST_ASLEEP)) {
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_ASLEEP_ON, node,
			       vm->name);
		return true;
	}
	text = guest_state_is(vm, GUEST_CRASHED)
		       ? mem_printf(MSG_VM_CRASHED_ON, node, vm->name)
		       : mem_printf(MSG_VM_UNRESPONSIVE_ON, node, vm->name);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__ERROR, vm, "%s", text);
	vm->unpause = false;
	if (op && (op->kind == WIRE__OPERATION__KIND__RESUME ||
		   op->kind == WIRE__OPERATION__KIND__PAUSE))
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED, text);
	return true;
}

bool apply_guest_state_refuses(struct apply *apply, const Wire__Vm *vm)
{
	if (!apply_has(apply, FEATURE_GUEST_STATES) || vm->phase != WIRE__VM__PHASE__RUN ||
	    !guest_state_is_own(vm))
		return false;
	apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE,
		     guest_state_is(vm, GUEST_ASLEEP)	 ? MSG_VM_IS_ASLEEP
		     : guest_state_is(vm, GUEST_CRASHED) ? MSG_VM_HAS_CRASHED
							 : MSG_VM_IS_UNRESPONSIVE,
		     vm->name, vm->name);
	return true;
}

bool apply_guest_state_takes(const struct apply *apply, const Wire__Vm *vm,
			     Wire__Vm__Action action)
{
	return apply_has(apply, FEATURE_GUEST_STATES) &&
	       (guest_state_is(vm, GUEST_ASLEEP) ||
		(guest_state_is(vm, GUEST_CRASHED) && action == WIRE__VM__ACTION__RESET));
}
