/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/state/apply_edit.h"

#include <stdlib.h>

#include "base/mem.h"
#include "clusterd/core/state/apply_context.h"
#include "messages/vm.h"
#include "wire/limits.h"

void *apply_edit(struct apply *apply, uint32_t table, uint64_t id)
{
	void *copy = state_open(apply->state, table, id);

	if (!copy)
		return NULL;
	apply->edits = mem_resize(apply->edits, apply->edits_n + 1, sizeof(*apply->edits));
	apply->edits[apply->edits_n++] = copy;
	return copy;
}

Wire__Vm *apply_edit_vm(struct apply *apply, uint64_t id)
{
	Wire__Vm *vm = apply_edit(apply, WIRE__TABLE__TABLE_VM, id);

	if (!vm)
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_VM_NO_SUCH_ID, id);
	return vm;
}

Wire__Vm *apply_edit_vm_named(struct apply *apply, const char *name)
{
	const Wire__Vm *vm = state_vm_named(apply->state, name);

	if (vm)
		return apply_edit_vm(apply, vm->id);
	apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_VM_NO_SUCH, name);
	return NULL;
}

void apply_put(struct apply *apply, const void *record)
{
	const ProtobufCMessage *message = record;

	state_put(apply->state, state_table_of(message), state_id_of(message), message,
		  apply->update);
}

/* False: it breaks the invariant of its phase. */
static bool vm_settle(struct apply *apply, Wire__Vm *vm)
{
	struct vm_phase_state op;

	vm_to_op(vm, &op);
	if (vm_phase_broken(&op)) {
		apply_broken(apply, vm, vm_phase_broken(&op));
		return false;
	}
	if (vm->queued && vm->phase != WIRE__VM__PHASE__RUN &&
	    vm->phase != WIRE__VM__PHASE__ABORTING)
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED,
				MSG_VM_STOPPED_IN_QUEUE);
	if (vm->phase < WIRE__VM__PHASE__COPYING || vm->phase > WIRE__VM__PHASE__RESUMING)
		vm->by_postcopy = false;
	if (vm->phase != WIRE__VM__PHASE__COPYING)
		vm->drop = WIRE__VM__DROP__NO_DROP;
	apply_carries_settle(apply, vm);
	apply_snapshots_settle(apply, vm);
	apply_backup_settle(apply, vm);
	apply_site_settle(apply, vm);
	apply_failback_settle(apply, vm);
	apply_former_settle(apply, vm);
	apply_yield_settle(apply, vm);
	if (vm->change && vm->action != WIRE__VM__ACTION__CHANGE)
		apply_vm_change_drop(vm);
	/*
	 * A snapshot must be able to carry it; the owner can report the running definition again.
	 */
	if (protobuf_c_message_get_packed_size(&vm->base) > WIRE_RECORD_MAX ||
	    state_bytes(apply->state, WIRE__TABLE__TABLE_VM) > STATE_LIVE_BYTES)
		record_message((ProtobufCMessage **)&vm->live, NULL);
	return true;
}

/* Beside all networks, a snapshot could not carry the longest findings of a validation. */
static void cluster_settle(Wire__Cluster *cluster)
{
	size_t i = cluster->n_switches && cluster->validation ? cluster->validation->n_results : 0;

	while (i > 0 && protobuf_c_message_get_packed_size(&cluster->base) > WIRE_RECORD_MAX)
		record_text(&cluster->validation->results[--i]->detail, "");
}

void apply_commit(struct apply *apply, void *record)
{
	uint32_t table = state_table_of(record);

	if (table == WIRE__TABLE__TABLE_VM && !vm_settle(apply, record))
		return;
	if (table == WIRE__TABLE__TABLE_VOLUME)
		apply_volume_settle(apply, record);
	if (table == WIRE__TABLE__TABLE_CLUSTER)
		cluster_settle(record);
	apply_put(apply, record);
}

void apply_edits_free(struct apply *apply)
{
	while (apply->edits_n)
		record_free(apply->edits[--apply->edits_n]);
	free(apply->edits);
}
