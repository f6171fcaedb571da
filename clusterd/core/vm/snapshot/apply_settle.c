/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The effects of a VM's life on its snapshots: their work begins, ends, or is cut short. */
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/backup/apply_backup.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/disk_move/disk_move.h"
#include "clusterd/core/vm/pending_disks.h"
#include "clusterd/core/vm/snapshot/apply_private.h"
#include "clusterd/core/vm/snapshot/running_disks.h"
#include "domain/hardware.h"
#include "messages/disk_move.h"
#include "messages/retention.h"
#include "messages/snapshot.h"
#include "wire/message.h"

#define PHASE(x) WIRE__VM__PHASE__##x
#define KIND(x) WIRE__OPERATION__KIND__##x
#define OUTCOME(x) WIRE__OPERATION__OUTCOME__##x

/* ------------------------------------------------------------------ the record */

void apply_snapshots_define(Wire__Vm *vm, const char *xml, const Wire__Essence *essence)
{
	char chain[DOMAIN_CHAIN_DIGEST_SIZE];

	wire_set(&vm->xml, xml);
	record_message((ProtobufCMessage **)&vm->essence, &essence->base);
	domain_chain_digest(essence->disks, essence->n_disks, chain);
	record_text(&vm->chain_last, chain);
	record_text(&vm->chain_accepted, "");
	record_text(&vm->chain_seen, "");
}

void apply_snapshots_discard(Wire__Vm *vm, const char *path)
{
	if (!*path)
		return;
	vm->unused = mem_resize(vm->unused, vm->n_unused + 1, sizeof(char *));
	vm->unused[vm->n_unused++] = mem_strdup(path);
}

void apply_snapshots_tidied(struct apply *apply, Wire__Vm *vm)
{
	size_t kept = 0;

	for (size_t i = 0; i < vm->n_unused; i++) {
		if (!snapshots_may_delete(apply->state, vm, vm->unused[i]))
			vm->unused[kept++] = vm->unused[i];
		else if (vm->unused[i] != protobuf_c_empty_string)
			free(vm->unused[i]);
	}
	vm->n_unused = kept;
}

static bool has_files_to_delete(const struct apply *apply, const Wire__Vm *vm)
{
	for (size_t i = 0; i < vm->n_unused; i++)
		if (snapshots_may_delete(apply->state, vm, vm->unused[i]))
			return true;
	return false;
}

void apply_snapshots_drop_memory(struct apply *apply, Wire__VmSnapshot *snapshot)
{
	apply_image_stale(apply, snapshot->image);
	record_text(&snapshot->image, "");
	record_message((ProtobufCMessage **)&snapshot->needs, NULL);
}

void apply_snapshots_drop(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot,
			  bool with_tops)
{
	size_t kept = 0;

	for (size_t i = 0; with_tops && i < snapshot->n_layers; i++)
		apply_snapshots_discard(vm, snapshot->layers[i]->top);
	apply_snapshots_discard(vm, snapshot->definition);
	apply_snapshots_discard(vm, snapshot->variables);
	apply_snapshots_drop_memory(apply, snapshot);
	for (size_t i = 0; i < vm->n_snapshots; i++)
		if (vm->snapshots[i] != snapshot)
			vm->snapshots[kept++] = vm->snapshots[i];
	vm->n_snapshots = kept;
	record_free(snapshot);
}

void apply_snapshots_drop_layer(Wire__Vm *vm, Wire__VmSnapshot *snapshot,
				Wire__SnapshotLayer *layer)
{
	size_t kept = 0;

	for (size_t i = 0; i < vm->n_snapshots; i++) {
		Wire__SnapshotLayer *next = snapshots_layer(vm->snapshots[i], layer->target);

		if (next && next != layer && strcmp(next->below, layer->top) == 0) {
			wire_set(&next->below, layer->below);
			wire_set(&next->format, layer->format);
			next->device = layer->device;
		}
	}
	apply_snapshots_discard(vm, layer->top);
	for (size_t i = 0; i < snapshot->n_layers; i++)
		if (snapshot->layers[i] != layer)
			snapshot->layers[kept++] = snapshot->layers[i];
	snapshot->n_layers = kept;
	record_free(layer);
}

/* ------------------------------------------------------------------ the operation */

/* NULL: the VM's operation is about something else, or it has none. */
static const Wire__Operation *own_operation(struct apply *apply, const Wire__Vm *vm)
{
	const Wire__Operation *op =
		apply_op_running(apply, vm->op) ? state_operation(apply->state, vm->op) : NULL;

	if (op && (op->kind == KIND(SNAPSHOT) || op->kind == KIND(MERGE) ||
		   op->kind == KIND(REVERT) || op->kind == KIND(DISK_MOVE)))
		return op;
	return NULL;
}

/* The operation runs on until the VM is free for the next request. */
void apply_snapshots_note_failure(struct apply *apply, const Wire__Vm *vm, const char *text)
{
	const Wire__Operation *running = own_operation(apply, vm);
	Wire__Operation *op = running ? record_copy(&running->base) : NULL;

	if (!op)
		return;
	record_text(&op->text, text);
	apply_put(apply, op);
	record_free(op);
}

void apply_snapshots_not_taken(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot,
			       const char *why)
{
	_cleanup_(freep) char *text = mem_printf(MSG_SNAPSHOT_NOT_TAKEN, snapshot->name, why);

	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, "%s", text);
	apply_snapshots_note_failure(apply, vm, text);
	apply_backup_not_taken(apply, vm, snapshot, why);
	apply_snapshots_drop(apply, vm, snapshot, true);
}

/* A merge that an older version has begun is not marked, and may have written anything. */
void apply_snapshots_check_first(struct apply *apply, Wire__VmSnapshot *snapshot)
{
	if (!apply_has(apply, FEATURE_MERGE_CHECK) || snapshot->backup)
		return;
	snapshot->partly_merged |= snapshot->state == SNAPSHOT_STATE(MERGING) && !snapshot->checks;
	snapshot->checks = true;
}

bool apply_snapshots_untouched(const Wire__VmSnapshot *snapshot)
{
	return snapshot && snapshot->checks && !snapshot->partly_merged;
}

void apply_snapshots_not_merged(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot,
				const char *why)
{
	_cleanup_(freep) char *text =
		mem_printf(snapshot->partly_merged ? MSG_SNAPSHOT_MERGE_LEFT
						   : MSG_SNAPSHOT_MERGE_REFUSED,
			   snapshot->name, why);

	snapshot->state = SNAPSHOT_STATE(READY);
	snapshot->checks = false;
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, "%s", text);
	apply_snapshots_note_failure(apply, vm, text);
}

void apply_snapshots_end_operation(struct apply *apply, Wire__Vm *vm)
{
	const Wire__Operation *op = own_operation(apply, vm);
	_cleanup_(freep) char *failure = op ? mem_strdup(op->text) : NULL;

	if (!op)
		return;
	if (message_is(failure, MSG_SNAPSHOT_CANCELLED) ||
	    message_is(failure, MSG_SNAPSHOT_KEPT) || message_is(failure, MSG_DISK_MOVE_CANCELLED))
		apply_vm_op_end(apply, vm, OUTCOME(CANCELLED), failure);
	else if (*failure)
		apply_vm_op_end(apply, vm, OUTCOME(FAILED), failure);
	else if (op->kind == KIND(SNAPSHOT) && vm->n_snapshots)
		apply_vm_op_end(apply, vm, OUTCOME(DONE), vm->snapshots[vm->n_snapshots - 1]->text);
	else
		apply_vm_op_end(apply, vm, OUTCOME(DONE), "");
}

static void unpark(Wire__Vm *vm)
{
	vm->parked = vm->hurried = false;
	vm->wanted = WIRE__VM__WANTED__STOPPED;
}

void apply_snapshots_finish(struct apply *apply, Wire__Vm *vm)
{
	if (vm->action == WIRE__VM__ACTION__SNAPSHOT)
		vm->action = WIRE__VM__ACTION__NO_ACTION;
	vm->cancel = false;
	if (!vm->parked) {
		apply_snapshots_end_operation(apply, vm);
		return;
	}
	/* The operation ends when the VM is off again. */
	unpark(vm);
	vm->force = true;
	apply_vm_move_to(apply, vm, VM_PHASE_STOPPING);
}

void apply_snapshots_give_up(struct apply *apply, Wire__Vm *vm)
{
	const Wire__Operation *op = own_operation(apply, vm);
	_cleanup_(freep) char *later = mem_printf(MSG_SNAPSHOT_REVERTED_LATER, vm->detail);

	apply_backup_not_taken(apply, vm, snapshots_unfinished(vm), vm->detail);
	if (op && op->kind == KIND(REVERT))
		apply_vm_op_end(apply, vm, OUTCOME(DONE), later);
	else
		apply_vm_op_end(apply, vm, OUTCOME(FAILED), vm->detail);
	unpark(vm);
	record_text(&vm->detail, "");
}

/* ------------------------------------------------------------------ after each change */

static void settle_ended_vm(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot)
{
	if (snapshot->state == SNAPSHOT_STATE(MAKING) && !vm->parked) {
		apply_snapshots_not_taken(apply, vm, snapshot, MSG_SNAPSHOT_ENDED_BEFORE);
	} else if (snapshot->state == SNAPSHOT_STATE(SWITCHING)) {
		/* The guest changes all its disks at once, so they show one moment either way. */
		snapshot->state = SNAPSHOT_STATE(READY);
		snapshot->frozen = snapshot->stalled = false;
		record_text(&snapshot->text, vm->parked ? "" : MSG_SNAPSHOT_TAKEN_AT_END);
		apply_snapshots_drop_memory(apply, snapshot);
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_SNAPSHOT_TAKEN,
			       snapshot->name);
	} else if (apply_snapshots_untouched(snapshot) && !vm->parked &&
		   (vm->wanted == WIRE__VM__WANTED__STOPPED || vm->phase == PHASE(FAILED))) {
		apply_snapshots_not_merged(apply, vm, snapshot, MSG_SNAPSHOT_ENDED_BEFORE);
	}
}

static bool may_begin_work(struct apply *apply, const Wire__Vm *vm,
			   const Wire__VmSnapshot *snapshot)
{
	bool merges = snapshot && snapshot->state == SNAPSHOT_STATE(MERGING);
	/* Only a merge can be put off for a drain or a stop of the cluster. */
	uint32_t ignored = (merges ? 0 : WORK_HALT | WORK_DRAIN) |
			   (vm->parked || own_operation(apply, vm) ? WORK_OPERATION : 0);

	return !vm_work_against(apply->state, vm, VM_ASK_IMAGE_JOB, ignored);
}

static void begin_work(struct apply *apply, Wire__Vm *vm, const Wire__VmSnapshot *snapshot)
{
	bool takes = snapshot && snapshot->state != SNAPSHOT_STATE(MERGING);

	if (!own_operation(apply, vm)) {
		apply_vm_op_end(apply, vm, OUTCOME(DONE), "");
		vm->op = apply_op_begin(apply, takes ? KIND(SNAPSHOT) : KIND(MERGE), vm, vm->owner,
					0, MSG_SNAPSHOT_BY_CLUSTER);
	}
	vm->action = WIRE__VM__ACTION__SNAPSHOT;
	vm->action_op = vm->op;
}

static void settle_running_vm(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot)
{
	const Wire__VmSnapshot *due = snapshot && !snapshot->stalled ? snapshot : NULL;
	bool has_work = due || disk_move_is_due(vm) || has_files_to_delete(apply, vm);

	vm->reverted = 0;
	if (snapshot && snapshot->state == SNAPSHOT_STATE(MERGING))
		snapshot->generation = vm->generation;
	if (has_work && may_begin_work(apply, vm, due)) {
		begin_work(apply, vm, due);
	} else if (vm->action == WIRE__VM__ACTION__SNAPSHOT ? !has_work : vm->parked) {
		if (due)
			apply_snapshots_note_failure(apply, vm, MSG_SNAPSHOT_PUT_OFF);
		apply_snapshots_finish(apply, vm);
	}
}

void apply_snapshots_settle(struct apply *apply, Wire__Vm *vm)
{
	Wire__VmSnapshot *snapshot = snapshots_unfinished(vm);

	/* A start that is under way must not let the guest run, even if it is to stop. */
	if (vm->parked && vm->wanted != WIRE__VM__WANTED__PAUSED && vm->phase != PHASE(STARTING))
		vm->parked = false;
	if (vm->parked && (vm->phase == PHASE(FAILED) || vm->unmanaged))
		unpark(vm);
	if (vm->action == WIRE__VM__ACTION__SNAPSHOT && vm->phase != PHASE(RUN))
		vm->action = WIRE__VM__ACTION__NO_ACTION;
	apply_disk_move_settle(apply, vm);
	if (vm->phase == PHASE(RUN)) {
		settle_running_vm(apply, vm, snapshot);
	} else if (snapshot && apply_vm_is_off(vm)) {
		settle_ended_vm(apply, vm, snapshot);
	} else if (snapshot && vm->phase == PHASE(STARTING) && !snapshot->checks) {
		if (snapshot->stalled && snapshot->state == SNAPSHOT_STATE(MERGING))
			apply_snapshots_check_first(apply, snapshot);
		snapshot->stalled = false;
		record_text(&snapshot->text, "");
	}
}

/* ------------------------------------------------------------------ other changes of disks */

/*
 * A guest can eject a disk by itself, or follow a request to do so long after that has timed out.
 * No image has changed then. The definition keeps the disk, as if an edit had added it.
 */
static void keep_ejected_disk(struct apply *apply, Wire__Vm *vm, const Wire__Essence *live)
{
	const Wire__Essence *before = vm->live ? vm->live : vm->essence;
	const char *target = running_disks_ejected(vm, live);

	if (!target || !pending_disks_kept_images(before, live))
		return;
	if (!running_disks_ejected(vm, before))
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_SNAPSHOT_DISK_EJECTED,
			       target);
	if (domain_images_equal(vm->essence, before))
		record_text(&vm->chain_last, "");
	vm->pending_restart = true;
	record_message((ProtobufCMessage **)&vm->live, &live->base);
}

static bool layers_are_intact(const Wire__VmSnapshot *running, const Wire__Essence *live,
			      bool may_lack)
{
	for (size_t i = 0; i < running->n_layers; i++)
		if (!snapshots_layer_is_in(running->layers[i], live) &&
		    !(may_lack && running_disks_lack(live, running->layers[i])))
			return false;
	return true;
}

void apply_snapshots_follow(struct apply *apply, Wire__Vm *vm, const Wire__Essence *live)
{
	bool keeps_disks = apply_has(apply, FEATURE_EJECTED_DISKS);

	if (keeps_disks)
		keep_ejected_disk(apply, vm, live);
	for (size_t i = vm->n_snapshots; i-- > 0;) {
		_cleanup_(wire_freep) Wire__VmSnapshot *running = running_disks_translate(
			vm->snapshots[i], vm->pending_restart ? live : NULL);

		if (layers_are_intact(running, live, keeps_disks && vm->pending_restart))
			continue;
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__ERROR, vm, MSG_SNAPSHOT_LOST,
			       vm->snapshots[i]->name);
		apply_snapshots_drop(apply, vm, vm->snapshots[i], false);
	}
}

void apply_snapshots_void(struct apply *apply, Wire__Vm *vm)
{
	Wire__VmSnapshot *snapshot = snapshots_unfinished(vm);

	if (vm->parked)
		unpark(vm);
	if (vm->disk_move)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_DISK_MOVE_VOID,
			       vm->disk_move->target, vm->disk_move->from, vm->disk_move->to);
	record_message((ProtobufCMessage **)&vm->disk_move, NULL);
	if (snapshot && snapshot->state == SNAPSHOT_STATE(MAKING))
		apply_snapshots_drop(apply, vm, snapshot, false);
}

void apply_snapshots_forget(struct apply *apply, Wire__Vm *vm)
{
	for (size_t i = 0; i < vm->n_snapshots; i++)
		apply_snapshots_drop_memory(apply, vm->snapshots[i]);
}
