/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/overdue_stop.h"

#include "clusterd/core/cluster/halt_deadline.h"
#include "clusterd/core/vm/drain.h"
#include "messages/vm.h"

static bool is_patient(const Wire__Vm *vm)
{
	return vm->is_windows && vm->phase == WIRE__VM__PHASE__STOPPING && !vm->force &&
	       !vm->unmanaged;
}

bool overdue_stop_needs_save(const struct state *state, const Wire__Vm *vm, uint64_t wall_ms)
{
	const Wire__Node *owner = is_patient(vm) ? state_node(state, vm->owner) : NULL;
	uint64_t next_ms;

	if (!owner || vm->n_maybe != 1)
		return false;
	if (halt_stage(state_cluster(state)->halt, wall_ms, &next_ms) == HALT_SAVE_WINDOWS)
		return true;
	if (owner->drain && owner->drain->shutdown)
		return vm->overdue || drain_stage(owner, wall_ms, &next_ms) == DRAIN_QUICK;
	return vm->overdue && state_cluster(state)->halt;
}

bool apply_overdue_stop_note(struct apply *apply, Wire__Vm *vm, const char *why)
{
	if (!is_patient(vm) || vm->overdue)
		return false;
	vm->overdue = true;
	record_textf(&vm->detail, MSG_VM_STOP_OVERDUE, *why ? why : MSG_VM_MAY_BE_UPDATING,
		     vm->name, vm->name);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, "%s", vm->detail);
	return true;
}

void apply_overdue_stop_withdraw(struct apply *apply, Wire__Vm *vm)
{
	apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__CANCELLED, MSG_VM_OPERATION_REPLACED);
	/* The owner counts the time of a stop by the generation. */
	vm->generation++;
	record_text(&vm->detail, "");
	apply_vm_move_to(apply, vm, VM_PHASE_RUN);
}
