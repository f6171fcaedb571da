/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An administrator's requests about snapshots, and the requests that snapshots stand against. */
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/site/apply_site.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/host_resources.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/vm/snapshot/apply_private.h"
#include "clusterd/core/vm/snapshot/running_disks.h"
#include "clusterd/core/vm/snapshot/running_hardware.h"
#include "clusterd/core/volume/volume.h"
#include "messages/backup.h"
#include "messages/retention.h"
#include "messages/snapshot.h"
#include "messages/vm.h"
#include "wire/limits.h"
#include "wire/message.h"

#define PHASE(x) WIRE__VM__PHASE__##x
#define KIND(x) WIRE__OPERATION__KIND__##x
#define REFUSED(code, ...) (apply_refuse(apply, WIRE__VERDICT__CODE__##code, __VA_ARGS__), false)

/* The rest of the record has room, too. */
enum { RECORD_RESERVE = 6 * 1024 };

/* ------------------------------------------------------------------ the state of the VM */

static bool is_stopped(const Wire__Vm *vm)
{
	return apply_vm_is_off(vm) && vm->wanted == WIRE__VM__WANTED__STOPPED && !vm->n_maybe;
}

bool apply_snapshots_take_work(struct apply *apply, const Wire__Vm *vm, enum vm_ask ask,
			       uint32_t ignored)
{
	if (!apply_vm_allows(apply, vm, ask, ignored))
		return false;
	if (vm->phase == PHASE(RUN))
		return true;
	if (!is_stopped(vm))
		return REFUSED(WRONG_STATE, MSG_SNAPSHOT_STATE, vm->name);
	return !vm->image[0] || REFUSED(WRONG_STATE, MSG_SNAPSHOT_HAS_MEMORY, vm->name, vm->name);
}

static bool guest_has_disks(struct apply *apply, const Wire__Vm *vm)
{
	const char *target = running_disks_ejected(vm, vm->live);

	return !target || vm->phase != PHASE(RUN) || !apply_has(apply, FEATURE_EJECTED_DISKS) ||
	       REFUSED(WRONG_STATE, MSG_SNAPSHOT_DISK_ABSENT, target, vm->name, vm->name, vm->name);
}

/* The VM is off, and starts as soon as it has a place. */
static void want_start(struct apply *apply, Wire__Vm *vm, bool parked)
{
	vm->wanted = parked ? WIRE__VM__WANTED__PAUSED : WIRE__VM__WANTED__RUNNING;
	vm->parked = vm->hurried = parked;
	vm->tries = 0;
	vm->tried_nodes = 0;
	if (vm->look)
		location_check_begin(vm, apply->index);
	if (vm->phase == PHASE(FAILED))
		apply_vm_move_to(apply, vm, VM_PHASE_OFF);
	apply_starts_forget(vm);
	apply_vm_order_reset(vm);
	record_text(&vm->detail, "");
}

void apply_snapshots_begin_request(struct apply *apply, Wire__Vm *vm, Wire__Operation__Kind kind)
{
	apply_vm_op_new(apply, vm, kind, 0);
	if (apply_vm_is_off(vm))
		want_start(apply, vm, true);
}

/* ------------------------------------------------------------------ images of others */

static bool essence_has_image(const Wire__Essence *essence, const char *image)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++)
		if (snapshots_disk_has(essence->disks[i], image))
			return true;
	return false;
}

const Wire__Vm *apply_snapshots_other_user(struct apply *apply, const Wire__Vm *vm,
					   const char *image)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *other = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);

		if (other->id != vm->id &&
		    (essence_has_image(other->essence, image) ||
		     essence_has_image(other->live, image) ||
		     (other->change && essence_has_image(other->change->essence, image))))
			return other;
	}
	return NULL;
}

static bool image_is_own(struct apply *apply, const Wire__Vm *vm, const char *image)
{
	const Wire__Vm *other = apply_snapshots_other_user(apply, vm, image);

	return !other ||
	       REFUSED(WRONG_STATE, MSG_SNAPSHOT_IMAGE_SHARED, vm->name, image, other->name);
}

/* A merge writes to below, and deletes top; a revert only deletes. */
static bool layers_are_own(struct apply *apply, const Wire__Vm *vm,
			   const Wire__VmSnapshot *snapshot, bool merges)
{
	for (size_t i = 0; i < snapshot->n_layers; i++)
		if (!image_is_own(apply, vm, snapshot->layers[i]->top) ||
		    (merges && !image_is_own(apply, vm, snapshot->layers[i]->below)))
			return false;
	return true;
}

/* ------------------------------------------------------------------ take */

/* The proposer has named a new image for each disk that the guest writes. */
static bool covers_all_disks(const Wire__VmSnapshot *snapshot, const Wire__Vm *vm)
{
	const Wire__Essence *essence = vm->essence;
	size_t written = 0;

	for (size_t i = 0; i < essence->n_disks; i++) {
		const Wire__Disk *disk = essence->disks[i];
		const Wire__SnapshotLayer *layer = snapshots_layer(snapshot, disk->target);

		if (!running_disks_cover(vm, disk) || (snapshot->backup && backup_skips(vm, disk)))
			continue;
		if (!layer || strcmp(layer->below, disk->source) != 0 || layer->top[0] != '/' ||
		    essence_has_image(essence, layer->top) ||
		    layer->device != (strcmp(disk->kind, "block") == 0))
			return false;
		written++;
	}
	return written && written == snapshot->n_layers;
}

/* The volume that the proposer has chosen may have been taken offline or removed since. */
static bool overlays_have_volumes(struct apply *apply, const Wire__Vm *vm,
				  const Wire__VmSnapshot *snapshot)
{
	for (size_t i = 0; i < snapshot->n_layers; i++) {
		const Wire__SnapshotLayer *layer = snapshot->layers[i];

		if (layer->device &&
		    !snapshots_may_lie_on(volume_of_path(apply->state, layer->top)))
			return REFUSED(NOT_READY, MSG_SNAPSHOT_NO_OVERLAY, layer->target, vm->name);
	}
	return true;
}

bool apply_snapshots_have_room(struct apply *apply, const Wire__Vm *vm, size_t more)
{
	return protobuf_c_message_get_packed_size(&vm->base) + more <=
		       WIRE_RECORD_MAX - RECORD_RESERVE &&
	       state_bytes(apply->state, WIRE__TABLE__TABLE_VM) + more <= STATE_VMS_BYTES;
}

/* The paths come into the definition and its chains, too. */
static bool record_has_room(struct apply *apply, const Wire__Vm *vm,
			    const Wire__VmSnapshot *snapshot)
{
	size_t more = (vm->live ? 3 : 2) * protobuf_c_message_get_packed_size(&snapshot->base) +
		      (vm->needs ? protobuf_c_message_get_packed_size(&vm->needs->base) : 0);

	/* Many disks fill the record long before SNAPSHOTS_MAX, and backups must go on then. */
	if (!snapshot->backup && apply_has(apply, FEATURE_SPARE_SNAPSHOT))
		more *= 2;
	return apply_snapshots_have_room(apply, vm, more) ||
	       REFUSED(LIMIT, MSG_SNAPSHOT_RECORD_FULL, vm->name);
}

static bool guest_runs(const Wire__Vm *vm)
{
	return vm->phase == PHASE(RUN) && vm->wanted == WIRE__VM__WANTED__RUNNING &&
	       vm->seen == WIRE__VM__SEEN__ACTIVE;
}

static bool may_take(struct apply *apply, const Wire__Vm *vm, const Wire__VmSnapshot *given)
{
	size_t has_spare = given->backup && apply_has(apply, FEATURE_SPARE_SNAPSHOT);

	if (!text_valid_name(given->name, WIRE_NAME_MAX))
		return REFUSED(INVALID, MSG_SNAPSHOT_NAME_INVALID, WIRE_NAME_MAX, given->name);
	if (snapshots_named(vm, given->name))
		return REFUSED(EXISTS, MSG_SNAPSHOT_EXISTS, vm->name, given->name);
	if (vm->n_snapshots >= SNAPSHOTS_MAX + has_spare)
		return REFUSED(LIMIT, MSG_SNAPSHOT_LIMIT, vm->name, SNAPSHOTS_MAX);
	/* A revert would bring back hardware that the guest has never had. */
	if (!apply_snapshots_take_work(apply, vm, VM_ASK_SNAPSHOT, 0) ||
	    (!given->backup && !running_hardware_allows(apply, vm, given)))
		return false;
	if (*given->image && !guest_runs(vm))
		return REFUSED(WRONG_STATE, MSG_SNAPSHOT_MEMORY_NOT_RUNNING, vm->name);
	if (!covers_all_disks(given, vm))
		return REFUSED(INVALID, MSG_SNAPSHOT_MISMATCH, vm->name);
	return overlays_have_volumes(apply, vm, given) && record_has_room(apply, vm, given);
}

bool apply_snapshots_take(struct apply *apply, Wire__Vm *vm, const Wire__VmSnapshot *given)
{
	_cleanup_(freep) char *image = apply_image_name(apply, vm, given->image);
	Wire__VmSnapshot *snapshot;

	if (!may_take(apply, vm, given))
		return false;
	if (*given->image && !image)
		return REFUSED(NOT_READY, MSG_VM_NO_ROOM_TO_SAVE, vm->name);
	snapshot = record_copy(&given->base);
	snapshot->id = apply->index;
	snapshot->state = SNAPSHOT_STATE(MAKING);
	snapshot->at_ms = apply->command->time_ms;
	/* A guest that was frozen with its memory would be frozen after each revert. */
	snapshot->frozen &= !image && guest_runs(vm);
	wire_set(&snapshot->who, apply->command->who);
	wire_set(&snapshot->image, image ? image : "");
	record_message((ProtobufCMessage **)&snapshot->needs,
		       image && vm->needs ? &vm->needs->base : NULL);
	vm->snapshots = mem_resize(vm->snapshots, vm->n_snapshots + 1, sizeof(*vm->snapshots));
	vm->snapshots[vm->n_snapshots++] = snapshot;
	apply_snapshots_begin_request(apply, vm, KIND(SNAPSHOT));
	if (!snapshot->backup)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_SNAPSHOT_ASKED_TAKE,
			       snapshot->name, apply->command->who);
	return true;
}

/* ------------------------------------------------------------------ remove */

/*
 * libvirt only logs it if a merge cannot take a bitmap down. The images above would keep a part of
 * it that looks whole; so the next backup removes it, and compares.
 */
static void distrust_bitmap(Wire__Vm *vm, uint64_t job)
{
	Wire__BackupPoint *last = vm->backup ? vm->backup->last : NULL;
	Wire__BackupPoint *draft = backup_job(vm) ? backup_job(vm)->draft : NULL;

	if (last && backup_bitmap(last) == job)
		last->job = last->bitmap = 0;
	if (draft && backup_bitmap(draft) == job)
		draft->job = draft->bitmap = 0;
}

bool apply_snapshots_remove(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot)
{
	bool is_read = backup_reads(vm) && snapshot->id <= backup_frozen(vm)->id;
	uint32_t ignored = (is_read ? 0 : WORK_BACKUP_READS) |
			   (snapshots_unfinished(vm) == snapshot ? WORK_MERGE : 0);

	if (!apply_snapshots_take_work(apply, vm, VM_ASK_MERGE, ignored) ||
	    !layers_are_own(apply, vm, snapshot, true))
		return false;
	if (snapshot != vm->snapshots[vm->n_snapshots - 1])
		distrust_bitmap(vm, snapshot->backup);
	apply_snapshots_check_first(apply, snapshot);
	if (!snapshot->checks || snapshot->stalled)
		record_text(&snapshot->text, "");
	if (!snapshot->checks)
		apply_snapshots_drop_memory(apply, snapshot);
	snapshot->state = SNAPSHOT_STATE(MERGING);
	snapshot->stalled = false;
	apply_snapshots_begin_request(apply, vm, KIND(MERGE));
	if (!snapshot->backup)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_SNAPSHOT_ASKED_REMOVE,
			       snapshot->name, apply->command->who);
	return true;
}

/* The way out where the images are not as on record, and no start succeeds before an edit. */
static bool ask_forget(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot)
{
	/* A guest that runs may be on other images than its definition names. */
	bool is_unsure = !apply_vm_is_off(vm) && snapshot->state != SNAPSHOT_STATE(READY);

	if (!apply_vm_allows(apply, vm, VM_ASK_FORGET, is_unsure ? 0 : WORK_MERGE))
		return false;
	/* Without the snapshot, its memory would be restored on the images below the disks. */
	if (vm->reverted == snapshot->id && vm->image[0] && apply_has(apply, FEATURE_SAVED_DISKS))
		return REFUSED(WRONG_STATE, MSG_SNAPSHOT_HAS_MEMORY, vm->name, vm->name);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_SNAPSHOT_FORGOTTEN,
		       snapshot->name, apply->command->who);
	if (vm->reverted == snapshot->id)
		vm->reverted = 0;
	apply_snapshots_drop(apply, vm, snapshot, false);
	return true;
}

/* ------------------------------------------------------------------ revert */

/* The request has new images right above those of the snapshot, and keeps the older snapshots. */
static bool revert_fits(const Wire__Vm *vm, const Wire__VmSnapshot *snapshot,
			const Wire__SnapshotAsk *ask)
{
	if (!ask->essence || ask->snapshot->id != snapshot->id ||
	    ask->snapshot->n_layers != snapshot->n_layers ||
	    !snapshots_is_in(ask->snapshot, ask->essence))
		return false;
	for (size_t i = 0; i < snapshot->n_layers; i++) {
		const Wire__SnapshotLayer *old = snapshot->layers[i],
					  *new = ask->snapshot->layers[i];

		if (strcmp(old->target, new->target) != 0 || strcmp(old->below, new->below) != 0 ||
		    essence_has_image(vm->essence, new->top))
			return false;
	}
	for (size_t i = 0; vm->snapshots[i] != snapshot; i++)
		if (!snapshots_is_in(vm->snapshots[i], ask->essence))
			return false;
	return true;
}

static bool may_revert(struct apply *apply, const Wire__Vm *vm, const Wire__VmSnapshot *snapshot,
		       const Wire__SnapshotAsk *ask)
{
	const Wire__VmSnapshot *unfinished = snapshots_unfinished(vm);
	/* A check comes before the VM is stopped, and the revert discards a newer merge. */
	uint32_t ignored = (ask->check ? ~(uint32_t)WORK_MERGE : 0) |
			   (unfinished && unfinished->id > snapshot->id ? WORK_MERGE : 0);
	Wire__Vm bare = *vm;

	if (!apply_vm_allows(apply, vm, VM_ASK_REVERT, ignored))
		return false;
	if (snapshot->partly_merged)
		return REFUSED(WRONG_STATE, MSG_SNAPSHOT_PARTLY_MERGED, vm->name, snapshot->name);
	if (!is_stopped(vm) && !ask->check)
		return REFUSED(WRONG_STATE, MSG_SNAPSHOT_REVERT_RUNS, vm->name, vm->name);
	if (location_check_missing(apply->state, vm))
		return REFUSED(NOT_READY, MSG_SNAPSHOT_REVERT_UNCHECKED, vm->name, vm->name);
	if (!revert_fits(vm, snapshot, ask))
		return REFUSED(INVALID, MSG_SNAPSHOT_MISMATCH, vm->name);
	for (size_t i = 0; i < vm->n_snapshots; i++)
		if (vm->snapshots[i]->id >= snapshot->id &&
		    !layers_are_own(apply, vm, vm->snapshots[i], false))
			return false;
	bare.n_snapshots = 0;
	return apply_vm_redefinable(apply, &bare, ask->digest, ask->xml, ask->essence);
}

/* The restore links the snapshot's file to this name, and uses up only the link. */
static void revert_memory(struct apply *apply, Wire__Vm *vm, const Wire__VmSnapshot *snapshot)
{
	_cleanup_(freep) char *image = apply_image_name(apply, vm, snapshot->image);

	if (!image)
		return;
	apply_vm_move_to(apply, vm, VM_PHASE_FAILED);
	record_text(&vm->image, image);
	apply_vm_move_to(apply, vm, VM_PHASE_SAVED);
	record_message((ProtobufCMessage **)&vm->needs,
		       snapshot->needs ? &snapshot->needs->base : NULL);
}

static bool ask_revert(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot,
		       const Wire__SnapshotAsk *ask)
{
	int dropped = 0;

	if ((ask->start && !apply_site_allows_start(apply, vm)) ||
	    !may_revert(apply, vm, snapshot, ask) || ask->check)
		return false;
	for (; vm->snapshots[vm->n_snapshots - 1] != snapshot; dropped++)
		apply_snapshots_drop(apply, vm, vm->snapshots[vm->n_snapshots - 1], true);
	for (size_t i = 0; i < snapshot->n_layers; i++) {
		apply_snapshots_discard(vm, snapshot->layers[i]->top);
		wire_set(&snapshot->layers[i]->top, ask->snapshot->layers[i]->top);
	}
	apply_snapshots_define(vm, ask->xml, ask->essence);
	record_message((ProtobufCMessage **)&vm->live, NULL);
	vm->pending_restart = false;
	apply_former_drop(vm);
	vm->reverted = snapshot->id;
	apply_image_unused(apply, vm);
	apply_vm_op_new(apply, vm, KIND(REVERT), 0);
	want_start(apply, vm, !ask->start);
	if (ask->start && !ask->cold)
		revert_memory(apply, vm, snapshot);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_SNAPSHOT_REVERTED,
		       snapshot->name, apply->command->who, dropped);
	return true;
}

/* ------------------------------------------------------------------ any of them */

bool apply_snapshots_may_ask(struct apply *apply, const Wire__Vm *vm, enum vm_ask ask,
			     uint64_t digest)
{
	if (vm->is_template)
		return REFUSED(WRONG_STATE, MSG_SNAPSHOT_TEMPLATE, vm->name, vm->name);
	if (!apply_vm_allows_first(apply, vm, ask, 0))
		return false;
	return digest == snapshots_digest(vm) ||
	       REFUSED(STALE, MSG_VM_DEFINITION_STALE, vm->name);
}

static enum vm_ask snapshot_ask_of(const Wire__SnapshotAsk *ask)
{
	switch (ask->what) {
	case WIRE__SNAPSHOT_ASK__WHAT__TAKE:
		return VM_ASK_SNAPSHOT;
	case WIRE__SNAPSHOT_ASK__WHAT__REMOVE:
		return VM_ASK_MERGE;
	case WIRE__SNAPSHOT_ASK__WHAT__FORGET:
		return VM_ASK_FORGET;
	default:
		return VM_ASK_REVERT;
	}
}

static bool carry_out_ask(struct apply *apply, Wire__Vm *vm, const Wire__SnapshotAsk *ask)
{
	Wire__VmSnapshot *snapshot;

	if (!ask->snapshot)
		return REFUSED(INVALID, MSG_SNAPSHOT_MISMATCH, vm->name);
	if (!apply_snapshots_may_ask(apply, vm, snapshot_ask_of(ask), ask->digest))
		return false;
	/* A newer snapshot without that disk would allow no revert beside an older one with it. */
	if (ask->what == WIRE__SNAPSHOT_ASK__WHAT__TAKE)
		return guest_has_disks(apply, vm) && apply_snapshots_take(apply, vm, ask->snapshot);
	snapshot = snapshots_named(vm, ask->snapshot->name);
	if (!snapshot)
		return REFUSED(NO_SUCH, MSG_SNAPSHOT_NO_SUCH, vm->name, ask->snapshot->name,
			       vm->name);
	if (ask->what == WIRE__SNAPSHOT_ASK__WHAT__REMOVE)
		return guest_has_disks(apply, vm) && apply_snapshots_remove(apply, vm, snapshot);
	if (ask->what == WIRE__SNAPSHOT_ASK__WHAT__FORGET)
		return ask_forget(apply, vm, snapshot);
	return ask_revert(apply, vm, snapshot, ask);
}

void apply_snapshot_ask(struct apply *apply)
{
	const Wire__SnapshotAsk *ask = apply->command->snapshot_ask;
	Wire__Vm *vm = apply_edit_vm_named(apply, ask->name);

	if (!vm || !carry_out_ask(apply, vm, ask))
		return;
	apply->id = vm->id;
	apply_commit(apply, vm);
}

/* ------------------------------------------------------------------ other requests */

static bool layer_is_kept(struct apply *apply, const Wire__Vm *vm, const Wire__VmSnapshot *snapshot,
			  const Wire__SnapshotLayer *layer, const Wire__Essence *essence)
{
	const Wire__Disk *now = snapshots_disk(vm->essence, layer->target);
	const Wire__Disk *then = snapshots_disk(essence, layer->target);

	if (!now || !then || strcmp(now->source, then->source) != 0 ||
	    strcmp(now->format, then->format) != 0 || !domain_disk_is_written(then) ||
	    then->shareable)
		return REFUSED(WRONG_STATE, MSG_SNAPSHOT_DISK_KEPT, layer->target, vm->name,
			       snapshots_on_disk(vm, layer->target));
	return !host_resource_is_written(essence, layer->below) ||
	       REFUSED(INVALID, MSG_SNAPSHOT_IMAGE_KEPT, layer->below, snapshot->name, vm->name);
}

bool apply_snapshots_allow(struct apply *apply, const Wire__Vm *vm, const Wire__Essence *essence)
{
	for (size_t i = 0; i < vm->n_snapshots; i++)
		for (size_t l = 0; l < vm->snapshots[i]->n_layers; l++)
			if (!layer_is_kept(apply, vm, vm->snapshots[i], vm->snapshots[i]->layers[l],
					   essence))
				return false;
	return true;
}

bool apply_snapshots_allow_rename(struct apply *apply, const Wire__Vm *vm)
{
	for (size_t i = 0; i < vm->n_snapshots; i++)
		if (*vm->snapshots[i]->image)
			return REFUSED(WRONG_STATE, MSG_SNAPSHOT_RENAME_MEMORY, vm->name,
				       vm->snapshots[i]->name);
	return true;
}

bool apply_snapshots_cancel(struct apply *apply, Wire__Vm *vm)
{
	const Wire__VmSnapshot *snapshot = snapshots_unfinished(vm);

	if (vm->disk_move && !vm->disk_move->begun)
		apply_disk_move_withdraw(apply, vm);
	else if (vm->action == WIRE__VM__ACTION__SNAPSHOT &&
		 (vm->disk_move || (snapshot && snapshot->state == SNAPSHOT_STATE(MERGING))))
		vm->cancel = true;
	else
		return false;
	apply->id = vm->id;
	apply->op = vm->op;
	return true;
}
