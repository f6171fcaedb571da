/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_SNAPSHOT_APPLY_PRIVATE_H
#define CLUSTERD_CORE_VM_SNAPSHOT_APPLY_PRIVATE_H

/* The checks and changes that the files apply_*.c of snapshots, moving disks and backups share. */

#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/vm/snapshot/snapshots.h"

/* This refuses by the first half of the request's row, and by the definition that was seen. */
bool apply_snapshots_may_ask(struct apply *apply, const Wire__Vm *vm, enum vm_ask ask,
			     uint64_t digest);
/* This refuses by the whole row, and a VM that is neither running nor stopped. */
bool apply_snapshots_take_work(struct apply *apply, const Wire__Vm *vm, enum vm_ask ask,
			       uint32_t ignored);
/* Whether the VM's record can grow by so many bytes. */
bool apply_snapshots_have_room(struct apply *apply, const Wire__Vm *vm, size_t more);
/* Another VM that has the image, or is built on it; NULL: none. */
const Wire__Vm *apply_snapshots_other_user(struct apply *apply, const Wire__Vm *vm,
					   const char *image);
/* After apply_snapshots_may_ask(): the request to take a snapshot, and that to remove one. */
bool apply_snapshots_take(struct apply *apply, Wire__Vm *vm, const Wire__VmSnapshot *given);
bool apply_snapshots_remove(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot);
/* Begins the operation, and parks a VM that is off. */
void apply_snapshots_begin_request(struct apply *apply, Wire__Vm *vm, Wire__Operation__Kind kind);

/* ../disk_move/apply_disk_move.c: cancels a move whose parked VM has not started yet. */
void apply_disk_move_withdraw(struct apply *apply, Wire__Vm *vm);
/* The move ends with the QEMU that it began in. */
void apply_disk_move_settle(struct apply *apply, Wire__Vm *vm);

/* The record has this definition, with these images below its disks. */
void apply_snapshots_define(Wire__Vm *vm, const char *xml, const Wire__Essence *essence);
/* A file is to be deleted; "": none. */
void apply_snapshots_discard(Wire__Vm *vm, const char *path);
void apply_snapshots_drop_memory(struct apply *apply, Wire__VmSnapshot *snapshot);
/* Takes the snapshot off the record and frees it; with_tops: no disk has its top images. */
void apply_snapshots_drop(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot,
			  bool with_tops);
/* The layer's top is merged: the next snapshot rests on its below now. Frees the layer. */
void apply_snapshots_drop_layer(Wire__Vm *vm, Wire__VmSnapshot *snapshot,
				Wire__SnapshotLayer *layer);
/* The owner is to check the merge of an administrator's snapshot before it begins or goes on. */
void apply_snapshots_check_first(struct apply *apply, Wire__VmSnapshot *snapshot);
/* It is to be merged, and nothing has been written for that yet. NULL: no. */
bool apply_snapshots_untouched(const Wire__VmSnapshot *snapshot);
/* Makes it ready again, and says why. */
void apply_snapshots_not_merged(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot,
				const char *why);
/* An event, and the operation fails with the same words when all is tidied up. */
void apply_snapshots_not_taken(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot,
			       const char *why);
void apply_snapshots_note_failure(struct apply *apply, const Wire__Vm *vm, const char *text);
/* The action is over. */
void apply_snapshots_finish(struct apply *apply, Wire__Vm *vm);

#endif
