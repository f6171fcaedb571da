/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A disk's move in the record: the request, its owner's reports, and its end with the VM's. */
#include <string.h>

#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/vm/disk_move/disk_move.h"
#include "clusterd/core/vm/snapshot/apply_private.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "clusterd/core/volume/volume.h"
#include "messages/backup.h"
#include "messages/disk_move.h"
#include "messages/snapshot.h"
#include "messages/vm.h"
#include "messages/volume.h"
#include "wire/limits.h"
#include "wire/message.h"

#define PHASE(x) WIRE__VM__PHASE__##x
#define STEP(x) WIRE__DISK_MOVE_STEP__WHAT__##x
#define REFUSED(code, ...) (apply_refuse(apply, WIRE__VERDICT__CODE__##code, __VA_ARGS__), false)

/* ------------------------------------------------------------------ the request */

static bool old_image_may_go(struct apply *apply, const Wire__Vm *vm, const Wire__DiskMove *move)
{
	const Wire__Disk *disk = snapshots_disk(vm->essence, move->target);
	const Wire__Vm *other = apply_snapshots_other_user(apply, vm, move->from);
	_cleanup_(freep) char *why = other ? mem_printf(MSG_DISK_MOVE_SHARED, other->name) : NULL;

	if (!disk || strcmp(disk->source, move->from) != 0)
		return REFUSED(INVALID, MSG_SNAPSHOT_MISMATCH, vm->name);
	if (snapshots_on_disk(vm, move->target))
		return REFUSED(WRONG_STATE, MSG_DISK_MOVE_HAS_SNAPSHOTS, move->target, vm->name,
			       vm->name);
	return !other || REFUSED(WRONG_STATE, MSG_DISK_MOVE_UNFIT, move->target, vm->name, why);
}

static bool is_reached_anywhere(struct apply *apply, const Wire__DiskMove *move)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);

		if (node->state == WIRE__NODE__STATE__UP &&
		    disk_move_is_reached(apply->state, move, (uint32_t)node->id))
			return true;
	}
	return false;
}

static bool new_image_is_free(struct apply *apply, const Wire__Vm *vm, const Wire__DiskMoveAsk *ask)
{
	const Wire__DiskMove *move = ask->move;
	const Wire__Volume *lvm = lvm_disks_volume_at(apply->state, move->to);
	const Wire__VolumeDisk *device = lvm ? lvm_disks_at(lvm, move->to) : NULL;
	const Wire__Vm *user = lvm_disks_user(apply->state, move->to);
	bool runs = vm->phase == PHASE(RUN);

	if (move->to_device != (lvm != NULL))
		return REFUSED(INVALID, MSG_SNAPSHOT_MISMATCH, vm->name);
	if (runs ? !disk_move_is_reached(apply->state, move, vm->owner)
		 : !is_reached_anywhere(apply, move))
		return REFUSED(NOT_READY, MSG_DISK_MOVE_NO_VOLUME, move->to,
			       runs ? node_name(apply->state, vm->owner) : MSG_DISK_MOVE_ANY_NODE);
	if (user)
		return REFUSED(EXISTS, MSG_DISK_MOVE_TAKEN, move->to, user->name);
	if (lvm && !ask->check && (!device || device->state != WIRE__VOLUME_DISK__STATE__THERE))
		return REFUSED(NO_SUCH, MSG_VOLUME_LVM_NO_DISK, move->to, lvm->name, lvm->name);
	return true;
}

static bool may_move_disk(struct apply *apply, const Wire__Vm *vm, const Wire__DiskMoveAsk *ask)
{
	if (!ask->move)
		return REFUSED(INVALID, MSG_SNAPSHOT_MISMATCH, vm->name);
	if (!apply_snapshots_may_ask(apply, vm, VM_ASK_DISK_MOVE, ask->digest) ||
	    !apply_snapshots_take_work(apply, vm, VM_ASK_DISK_MOVE, 0) ||
	    !old_image_may_go(apply, vm, ask->move) || !new_image_is_free(apply, vm, ask))
		return false;
	/* The new path comes into the definition and its essence, too. */
	return apply_snapshots_have_room(
		       apply, vm, 3 * protobuf_c_message_get_packed_size(&ask->move->base)) ||
	       REFUSED(LIMIT, MSG_DISK_MOVE_UNFIT, ask->move->target, vm->name,
		       MSG_DISK_MOVE_RECORD_FULL);
}

void apply_disk_move_ask(struct apply *apply)
{
	const Wire__DiskMoveAsk *ask = apply->command->disk_move_ask;
	Wire__Vm *vm = apply_edit_vm_named(apply, ask->name);
	Wire__DiskMove *move;

	if (!vm || !may_move_disk(apply, vm, ask) || ask->check)
		return;
	move = vm->disk_move = record_copy(&ask->move->base);
	move->id = apply->index;
	move->state = DISK_MOVE_STATE(COPYING);
	move->begun = move->stalled = false;
	apply_snapshots_begin_request(apply, vm, WIRE__OPERATION__KIND__DISK_MOVE);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_DISK_MOVE_ASKED, move->target,
		       move->to, apply->command->who);
	apply->id = vm->id;
	apply_commit(apply, vm);
}

/* ------------------------------------------------------------------ the end */

/* Outside of volumes, the node that tidies up may have another file by that name. */
static void drop_disk_move(struct apply *apply, Wire__Vm *vm)
{
	const Wire__DiskMove *move = vm->disk_move;
	const char *left = move->state == DISK_MOVE_STATE(MOVED) ? move->from : move->to;

	if (volume_of_path(apply->state, left) && !lvm_disks_volume_at(apply->state, left))
		apply_snapshots_discard(vm, left);
	else
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_DISK_MOVE_IMAGE_STAYS,
			       left);
	record_message((ProtobufCMessage **)&vm->disk_move, NULL);
}

static void tell_not_moved(struct apply *apply, const Wire__Vm *vm, const char *why)
{
	const Wire__DiskMove *move = vm->disk_move;
	bool is_cancelled = message_is(why, MSG_DISK_MOVE_CANCELLED);
	_cleanup_(freep) char *text =
		mem_printf(MSG_DISK_MOVE_FAILED, move->target, move->from, why);

	apply_event_vm(apply, is_cancelled ? WIRE__EVENT__SEVERITY__INFO
					   : WIRE__EVENT__SEVERITY__WARNING, vm, "%s", text);
	apply_snapshots_note_failure(apply, vm, is_cancelled ? why : text);
}

void apply_disk_move_withdraw(struct apply *apply, Wire__Vm *vm)
{
	tell_not_moved(apply, vm, MSG_DISK_MOVE_CANCELLED);
	drop_disk_move(apply, vm);
}

void apply_disk_move_settle(struct apply *apply, Wire__Vm *vm)
{
	Wire__DiskMove *move = vm->disk_move;

	if (!move || (vm->phase == PHASE(STOPPING) && move->begun))
		return;
	if (vm->phase == PHASE(RUN)) {
		move->begun = true;
	} else if (move->begun || !vm->parked) {
		if (move->state == DISK_MOVE_STATE(COPYING) && !move->stalled)
			tell_not_moved(apply, vm, MSG_DISK_MOVE_VM_ENDED);
		drop_disk_move(apply, vm);
	}
}

/* ------------------------------------------------------------------ the owner's reports */

static bool take_moved(struct apply *apply, Wire__Vm *vm, const Wire__DiskMoveStep *step)
{
	Wire__DiskMove *move = vm->disk_move;
	const Wire__Disk *disk = snapshots_disk(step->essence, move->target);

	if (!disk || strcmp(disk->source, move->to) != 0 || !step->xml[0] ||
	    step->digest != digest_bytes(vm->xml, strlen(vm->xml)))
		return false;
	apply_snapshots_define(vm, step->xml, step->essence);
	/* A node that lacked the old image may run it now. */
	apply_starts_forget(vm);
	move->state = DISK_MOVE_STATE(MOVED);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_DISK_MOVE_DONE, move->target,
		       move->to);
	return true;
}

/* The move stays on record, so that libvirt's definition is not taken over. */
static void stall_disk_move(struct apply *apply, Wire__Vm *vm)
{
	_cleanup_(freep) char *text = mem_printf(MSG_DISK_MOVE_STALLED, vm->disk_move->target,
						 vm->name, vm->name, vm->name);

	vm->disk_move->stalled = true;
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, "%s", text);
	/* The end of a parked VM mends it at once. */
	if (!vm->parked || vm->disk_move->state == DISK_MOVE_STATE(COPYING))
		apply_snapshots_note_failure(apply, vm, text);
}

/* False: the report does not fit the record, and nothing has changed. */
static bool take_disk_move_step(struct apply *apply, Wire__Vm *vm, const Wire__DiskMoveStep *step)
{
	if (!disk_move_is_due(vm) || !vm->disk_move->begun || vm->disk_move->id != step->move ||
	    (vm->disk_move->state == DISK_MOVE_STATE(MOVED)) != (step->what == STEP(RESUMED)))
		return false;
	if (step->what == STEP(MOVED))
		return take_moved(apply, vm, step);
	if (step->lost_track) {
		stall_disk_move(apply, vm);
		return true;
	}
	if (step->what != STEP(RESUMED))
		tell_not_moved(apply, vm, step->text[0] ? step->text : MSG_VM_CAUSE_UNKNOWN);
	drop_disk_move(apply, vm);
	return true;
}

void apply_disk_move_step(struct apply *apply)
{
	const Wire__DiskMoveStep *step = apply->command->disk_move_step;
	Wire__Vm *vm = apply_vm_open_owned(apply, step->vm, step->generation);

	if (!vm)
		return;
	if (take_disk_move_step(apply, vm, step)) {
		apply_vm_close(apply, vm);
		return;
	}
	apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VM_STALE);
	record_free(vm);
}
