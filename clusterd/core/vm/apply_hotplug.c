/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Changes of a VM's hardware. If the VM is off, or gets the change at its next start, only the
 * definition changes. If it runs, the change is stored beside its definition and its owner carries
 * it out; the definition changes when the owner reports success. After any interruption the
 * definition stays as it was.
 *
 * A change of several devices cannot be undone in a guest, so it goes the other way round: the
 * definition changes at once, and the guest catches up step by step. After any interruption the
 * rest is an edit that waits for the next start.
 */
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/trouble/guest_state.h"
#include "clusterd/core/vm/pending_disks.h"
#include "domain/hardware.h"
#include "domain/tuning.h"
#include "messages/spec.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "wire/limits.h"
#include "wire/vm_action.h"

/* Both definitions are in the record for a while, and the rest of it has room, too. */
enum { BOTH_MAX = WIRE_RECORD_MAX - 4096 };

/* This bit keeps the action_op of a step from being the id of any operation. */
#define CATCH_UP_STEP (UINT64_C(1) << 52)

/* Each step of a catch-up has an action_op of its own, which tells their reports apart. */
uint64_t apply_vm_change_operation(const Wire__Vm *vm)
{
	return vm->change && vm->change->at_once ? vm->op : vm->action_op;
}

/* The VM must still be running, or off, as the proposer saw it. */
static bool is_as_seen(struct apply *apply, const Wire__Vm *vm, const Wire__VmChange *change)
{
	if (change->waits || apply_vm_is_off(vm) == !change->how)
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VM_JUST_CHANGED, vm->name);
	return false;
}

/* A running VM can be changed only if its owner can act and no other operation is under way. */
static bool can_begin(struct apply *apply, const Wire__Vm *vm)
{
	if (!apply_vm_allows_first(apply, vm, VM_ASK_HOTPLUG, 0) ||
	    apply_guest_state_refuses(apply, vm))
		return false;
	if (vm->phase != WIRE__VM__PHASE__RUN || vm->wanted != WIRE__VM__WANTED__RUNNING ||
	    vm->seen == WIRE__VM__SEEN__SUSPENDED) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE,
			     apply->command->also ? MSG_SPEC_NOT_LIVE : MSG_VM_HARDWARE_STATE,
			     vm->name);
		return false;
	}
	return apply_vm_allows(apply, vm, VM_ASK_HOTPLUG, 0);
}

static bool hotplug_has_room(struct apply *apply, const Wire__Vm *vm, const Wire__VmChange *change)
{
	size_t size = protobuf_c_message_get_packed_size(&change->base);

	if (protobuf_c_message_get_packed_size(&vm->base) + size <= BOTH_MAX &&
	    state_bytes(apply->state, WIRE__TABLE__TABLE_VM) + size <= STATE_LIVE_BYTES)
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__LIMIT, MSG_VM_HARDWARE_TOO_LARGE, vm->name);
	return false;
}

static void hotplug_begin(struct apply *apply, Wire__Vm *vm, const Wire__VmChange *change)
{
	apply_vm_op_new(apply, vm, WIRE__OPERATION__KIND__CHANGE, 0);
	record_message((ProtobufCMessage **)&vm->change, &change->base);
	vm->action = WIRE__VM__ACTION__CHANGE;
	vm->action_op = vm->op;
}

static void at_once(struct apply *apply, Wire__Vm *vm, const Wire__VmChange *change)
{
	apply_vm_redefine(apply, vm, change->xml, change->essence);
	if (vm->pending_restart && apply_vm_is_off(vm))
		snprintf(apply->text, sizeof(apply->text), MSG_VM_CHANGED_AT_COLD_START, vm->name,
			 vm->name);
	else
		snprintf(apply->text, sizeof(apply->text), MSG_VM_HARDWARE_CHANGED, vm->name,
			 change->text);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_VM_HARDWARE_CHANGED_BY,
		       change->text, apply->command->who);
}

void apply_vm_change(struct apply *apply)
{
	const Wire__VmChange *change = apply->command->vm_change;
	Wire__Vm *vm = apply_vm_open_named(apply, change->name);

	if (!vm)
		return;
	if (!apply_vm_redefinable(apply, vm, change->digest, change->xml, change->essence) ||
	    !is_as_seen(apply, vm, change) ||
	    (change->how && (!can_begin(apply, vm) || !hotplug_has_room(apply, vm, change)))) {
		record_free(vm);
		return;
	}
	apply->id = vm->id;
	if (!change->how || change->at_once)
		at_once(apply, vm, change);
	if (change->how)
		hotplug_begin(apply, vm, change);
	apply_vm_close(apply, vm);
}

static bool has_disk(const Wire__Essence *essence, const Wire__Disk *disk)
{
	for (size_t i = 0; i < essence->n_disks; i++)
		if (strcmp(essence->disks[i]->source, disk->source) == 0)
			return true;
	return false;
}

/* The essence shows which devices a guest has, but not their limits, links or its balloon. */
static bool step_is_unseen(const Wire__DomChange *how)
{
	return how->kind != WIRE__DOM_CHANGE__KIND__DISK &&
	       how->kind != WIRE__DOM_CHANGE__KIND__NIC;
}

void apply_vm_change_drop(Wire__Vm *vm)
{
	const Wire__Essence *soon = vm->change->essence;
	Wire__Essence *live = record_copy(vm->live ? &vm->live->base : &vm->essence->base);
	size_t before = live->n_disks;

	vm->behind |= vm->change->at_once && step_is_unseen(vm->change->how);
	for (size_t i = 0; i < vm->change->n_later; i++)
		vm->behind |= step_is_unseen(vm->change->later[i]);
	/* The guest may have its new disk, which no other VM may get then. */
	for (size_t i = 0; vm->n_maybe && i < soon->n_disks; i++) {
		if (has_disk(live, soon->disks[i]))
			continue;
		live->disks = mem_resize(live->disks, live->n_disks + 1, sizeof(*live->disks));
		live->disks[live->n_disks++] = record_copy(&soon->disks[i]->base);
	}
	/*
	 * By this digest the owner sees that it must report the running definition
	 * (exec_running_definition.c).
	 */
	live->digest = 0;
	if (live->n_disks > before)
		record_message((ProtobufCMessage **)&vm->live, &live->base);
	record_free(live);
	record_message((ProtobufCMessage **)&vm->change, NULL);
}

/* False: the definition keeps the edit. */
static bool adopt_running(struct apply *apply, Wire__Vm *vm, const Wire__VmLive *live)
{
	if (!live || !live->live || !live->adopt)
		return false;
	vm->pending_restart = false;
	apply_vm_runs_as(apply, vm, live);
	vm->pending_restart = vm->live != NULL;
	if (!vm->pending_restart)
		apply_former_drop(vm);
	/* The edit may have removed the disks for which the record kept this node. */
	vm->ran_on = vm->owner;
	return !vm->pending_restart;
}

/* A step that fails does not keep the guest from the others. False: that was the last step. */
static bool catch_up_further(struct apply *apply, Wire__Vm *vm, const char *failure)
{
	Wire__VmChange *change = vm->change;

	vm->behind |= failure && step_is_unseen(change->how);
	if (failure && !*change->failure)
		record_text(&change->failure, failure);
	if (!change->n_later)
		return false;
	record_free(change->how);
	change->how = change->later[0];
	memmove(change->later, change->later + 1, --change->n_later * sizeof(*change->later));
	vm->action_op = CATCH_UP_STEP | apply->index;
	return true;
}

static void fail_catch_up(struct apply *apply, Wire__Vm *vm)
{
	_cleanup_(freep) char *text =
		mem_printf(MSG_SPEC_NOT_CAUGHT_UP, vm->change->failure, vm->name);

	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, "%s", text);
	apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED, text);
}

void apply_vm_changed(struct apply *apply, Wire__Vm *vm, const Wire__VmReport *report)
{
	const Wire__VmChange *change = vm->change;
	const Wire__Operation *op = state_operation(apply->state, vm->action_op);
	const Wire__Essence *live = report->live ? report->live->live : NULL;
	const char *why = report->text[0] ? report->text : MSG_VM_CAUSE_UNKNOWN;
	/* The edit that waits has voided the chain of the last run, and it stays void. */
	bool has_no_chain = apply_has(apply, FEATURE_PENDING_EDITS) && !vm->chain_last[0] &&
			    vm->live && live && pending_disks_kept_images(vm->live, live);
	bool discards = apply_has(apply, FEATURE_PENDING_EDITS) && change &&
			vm_action_discards_edit(change->how);
	bool is_done = report->what == WIRE__VM_REPORT__WHAT__ACTION_DONE;
	_cleanup_(freep) char *text = NULL;

	if (change->at_once && catch_up_further(apply, vm, is_done ? NULL : why))
		return;
	vm->action = WIRE__VM__ACTION__NO_ACTION;
	if (change->at_once && !is_done)
		return fail_catch_up(apply, vm);
	if (is_done && discards && !adopt_running(apply, vm, report->live)) {
		is_done = false;
		why = MSG_VM_DISCARD_FAILED;
	}
	if (!is_done) {
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm,
			       MSG_VM_HARDWARE_NOT_CHANGED, why);
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED, why);
		return;
	}
	if (!discards)
		apply_vm_take_definition(vm, change->xml, change->essence);
	if (!change->at_once)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_VM_HARDWARE_CHANGED_BY,
			       change->text, op ? op->reason : "");
	text = mem_printf(MSG_VM_HARDWARE_CHANGED, vm->name, change->text);
	/* The VM may have waited for a restart to get what it now runs with. */
	if (live && live->digest == vm->essence->digest && tuning_equal(live, vm->essence))
		vm->pending_restart = false;
	if (report->live && !discards)
		apply_vm_runs_as(apply, vm, report->live);
	/* The guest has caught up with its definition, unless an earlier edit waits unseen. */
	if (change->at_once && !*change->failure && !vm->pending_restart &&
	    change->digest == digest_bytes(vm->former_xml, strlen(vm->former_xml)))
		apply_former_drop(vm);
	if (has_no_chain && vm->pending_restart && !domain_images_equal(vm->essence, live))
		record_text(&vm->chain_last, "");
	if (*change->failure)
		fail_catch_up(apply, vm);
	else
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__DONE, text);
	record_message((ProtobufCMessage **)&vm->change, NULL);
}
