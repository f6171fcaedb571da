/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The owner's reports of its work on a snapshot. */
#include <string.h>

#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/backup/apply_backup.h"
#include "clusterd/core/vm/disk_move/disk_move.h"
#include "clusterd/core/vm/snapshot/apply_private.h"
#include "clusterd/core/vm/snapshot/running_disks.h"
#include "domain/hardware.h"
#include "messages/retention.h"
#include "messages/snapshot.h"
#include "messages/vm.h"
#include "wire/message.h"

#define STEP(x) WIRE__SNAPSHOT_STEP__WHAT__##x

/* Each returns false if the report does not fit the record, and has changed nothing then. */

static bool has_definition(const Wire__Vm *vm, const Wire__SnapshotStep *step)
{
	return step->essence && step->xml[0] &&
	       step->digest == digest_bytes(vm->xml, strlen(vm->xml));
}

/* The chain that ran last says nothing about other disks that the next start gets. */
static void take_images(Wire__Vm *vm, const Wire__VmSnapshot *snapshot,
			const Wire__SnapshotStep *step)
{
	_cleanup_(freep) char *chain = mem_strdup(vm->chain_last);

	apply_snapshots_define(vm, step->xml, step->essence);
	running_disks_follow(vm, snapshot);
	if (vm->pending_restart && vm->live && !domain_images_equal(vm->essence, vm->live))
		record_text(&vm->chain_last, chain);
}

static bool step_made(Wire__Vm *vm, Wire__VmSnapshot *snapshot, const Wire__SnapshotStep *step)
{
	if (snapshot->state != SNAPSHOT_STATE(MAKING) || !has_definition(vm, step) ||
	    !snapshots_is_in(snapshot, step->essence))
		return false;
	take_images(vm, snapshot, step);
	snapshot->state = SNAPSHOT_STATE(SWITCHING);
	return true;
}

static bool step_taken(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot,
		       const Wire__SnapshotStep *step)
{
	if (snapshot->state != SNAPSHOT_STATE(SWITCHING))
		return false;
	snapshot->state = SNAPSHOT_STATE(READY);
	snapshot->frozen = step->frozen;
	snapshot->at_ms = apply->command->time_ms;
	record_text(&snapshot->text, step->text);
	if (!step->memory)
		apply_snapshots_drop_memory(apply, snapshot);
	if (!snapshot->backup)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_SNAPSHOT_TAKEN,
			       snapshot->name);
	return true;
}

static bool step_not_taken(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot,
			   const Wire__SnapshotStep *step)
{
	if (snapshot->state == SNAPSHOT_STATE(SWITCHING) && has_definition(vm, step))
		take_images(vm, snapshot, step);
	else if (snapshot->state != SNAPSHOT_STATE(MAKING))
		return false;
	if (step->other_backup && apply_backup_put_off(apply, vm, snapshot)) {
		apply_snapshots_note_failure(apply, vm, step->text);
		apply_snapshots_drop(apply, vm, snapshot, true);
	} else {
		apply_snapshots_not_taken(apply, vm, snapshot, step->text);
	}
	return true;
}

static bool step_checked(struct apply *apply, Wire__VmSnapshot *snapshot)
{
	if (!snapshot->checks)
		return false;
	snapshot->checks = false;
	snapshot->partly_merged = true;
	record_text(&snapshot->text, "");
	apply_snapshots_drop_memory(apply, snapshot);
	return true;
}

static bool step_merged(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot,
			const Wire__SnapshotStep *step)
{
	Wire__SnapshotLayer *layer = snapshots_layer(snapshot, step->target);
	const Wire__Disk *disk = snapshots_disk(step->essence, step->target);

	if (snapshot->state != SNAPSHOT_STATE(MERGING) || !layer || !has_definition(vm, step) ||
	    snapshots_disk_has(disk, layer->top) || !snapshots_disk_has(disk, layer->below))
		return false;
	/* Another tool, or a start, may be ahead of the check. */
	step_checked(apply, snapshot);
	take_images(vm, snapshot, step);
	apply_snapshots_drop_layer(vm, snapshot, layer);
	if (snapshot->n_layers)
		return true;
	if (!snapshot->backup)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_SNAPSHOT_REMOVED,
			       snapshot->name);
	apply_snapshots_drop(apply, vm, snapshot, false);
	return true;
}

static void stall_snapshot(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot,
			   const char *why)
{
	step_checked(apply, snapshot);
	snapshot->stalled = true;
	record_text(&snapshot->text, why);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_SNAPSHOT_STALLED,
		       snapshot->name, why);
	apply_snapshots_note_failure(apply, vm, why);
}

static bool step_put_off(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot)
{
	if (snapshot->state != SNAPSHOT_STATE(MERGING))
		return false;
	if (vm->cancel && apply_snapshots_untouched(snapshot)) {
		apply_snapshots_not_merged(apply, vm, snapshot, MSG_SNAPSHOT_KEPT);
		apply_snapshots_note_failure(apply, vm, MSG_SNAPSHOT_KEPT);
		return true;
	}
	if (vm->cancel) {
		stall_snapshot(apply, vm, snapshot, MSG_SNAPSHOT_CANCELLED);
		return true;
	}
	apply_snapshots_note_failure(apply, vm, MSG_SNAPSHOT_PUT_OFF);
	apply_snapshots_finish(apply, vm);
	return true;
}

/* Files become unused only by steps about a snapshot or a move, and none of these is due. */
static bool step_tidied(struct apply *apply, Wire__Vm *vm, const Wire__SnapshotStep *step)
{
	const Wire__VmSnapshot *snapshot = snapshots_unfinished(vm);

	if (step->snapshot != vm->action_op || (snapshot && !snapshot->stalled) ||
	    disk_move_is_due(vm))
		return false;
	if (step->text[0])
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_SNAPSHOT_FILES_STAY,
			       step->text);
	apply_snapshots_tidied(apply, vm);
	return true;
}

static bool take_snapshot_step(struct apply *apply, Wire__Vm *vm, const Wire__SnapshotStep *step)
{
	Wire__VmSnapshot *snapshot = snapshots_with_id(vm, step->snapshot);
	bool at_start = vm->phase == WIRE__VM__PHASE__STARTING && step->what == STEP(MERGED);

	if (vm->action != WIRE__VM__ACTION__SNAPSHOT && !at_start)
		return false;
	if (step->what == STEP(TIDIED))
		return step_tidied(apply, vm, step);
	if (!snapshot || snapshot->stalled || snapshot->state == SNAPSHOT_STATE(READY))
		return false;
	switch (step->what) {
	case STEP(MADE):
		return step_made(vm, snapshot, step);
	case STEP(TAKEN):
		return step_taken(apply, vm, snapshot, step);
	case STEP(NOT_TAKEN):
		return step_not_taken(apply, vm, snapshot, step);
	case STEP(CHECKED):
		return step_checked(apply, snapshot);
	case STEP(REFUSED):
		if (!snapshot->checks)
			return false;
		apply_snapshots_not_merged(apply, vm, snapshot, step->text);
		return true;
	case STEP(MERGED):
		return step_merged(apply, vm, snapshot, step);
	case STEP(STALLED):
		stall_snapshot(apply, vm, snapshot,
			       step->text[0] ? step->text : MSG_VM_CAUSE_UNKNOWN);
		return true;
	case STEP(PUT_OFF):
		return step_put_off(apply, vm, snapshot);
	default:
		return false;
	}
}

void apply_snapshot_step(struct apply *apply)
{
	const Wire__SnapshotStep *step = apply->command->snapshot_step;
	Wire__Vm *vm = apply_vm_open_owned(apply, step->vm, step->generation);

	if (!vm)
		return;
	if (take_snapshot_step(apply, vm, step)) {
		apply_vm_close(apply, vm);
		return;
	}
	apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VM_STALE);
	record_free(vm);
}
