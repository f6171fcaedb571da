/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_SNAPSHOT_APPLY_PRIVATE_H
#define CLUSTERD_CORE_VM_SNAPSHOT_APPLY_PRIVATE_H

/* The changes of a VM's snapshots that the files apply_*.c of this folder share. */

#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/vm/snapshot/snapshots.h"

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
/* An event, and the operation fails with the same words when all is tidied up. */
void apply_snapshots_not_taken(struct apply *apply, Wire__Vm *vm, Wire__VmSnapshot *snapshot,
			       const char *why);
void apply_snapshots_note_failure(struct apply *apply, const Wire__Vm *vm, const char *text);
/* The action is over. */
void apply_snapshots_finish(struct apply *apply, Wire__Vm *vm);

#endif
