/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_SNAPSHOT_SNAPSHOTS_H
#define CLUSTERD_CORE_VM_SNAPSHOT_SNAPSHOTS_H

/*
 * The snapshots of a VM. Each has a layer for each disk that the guest writes: the image of that
 * moment, and a qcow2 image on top of it, which takes the writes from then on.
 *
 *	MAKING ---> SWITCHING ---> READY ---> MERGING ---> (removed)
 *	   +-------------+-----> (not taken)
 *
 * MAKING     the owner makes the top images, empty
 * SWITCHING  the definition names them; the owner puts the guest on them
 * MERGING    the owner merges top into below, one disk after the other. For an administrator's
 *            snapshot it first checks that it can, and the snapshot is READY again if not. Only
 *            after the record says `partly_merged` is anything written, and a revert is refused
 *
 * A start from the record finds every write that the guest has flushed, whenever a node dies:
 * - An empty image shows what is below it, so the record names it before the guest uses it.
 * - The guest stands still while it changes from top to below, until top bears a mark. A start that
 *   finds the mark has the record corrected first.
 * - A file is deleted only after the record has dropped it, and its name is never used again.
 *
 * Only the snapshot of a backup covers a block device. Its top image lies on a volume with files,
 * and the VM depends on both volumes meanwhile (volume_has_layer_of()).
 *
 * Only QEMU writes to images, so all that keeps two nodes off a VM's disks holds for this work,
 * too. A VM that is off is parked for it: started with its processors stopped, and then ended.
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"

/* Random reads take a fifth longer through 8 layers, half as long again through 16. */
enum { SNAPSHOTS_MAX = 16, SNAPSHOTS_OLD_DAYS = 3 };

#define SNAPSHOT_STATE(x) WIRE__VM_SNAPSHOT__STATE__##x

/* All three: NULL if there is none. At most one of a VM is not READY. */
Wire__VmSnapshot *snapshots_named(const Wire__Vm *vm, const char *name);
Wire__VmSnapshot *snapshots_with_id(const Wire__Vm *vm, uint64_t id);
Wire__VmSnapshot *snapshots_unfinished(const Wire__Vm *vm);
Wire__SnapshotLayer *snapshots_layer(const Wire__VmSnapshot *snapshot, const char *target);
Wire__Disk *snapshots_disk(const Wire__Essence *essence, const char *target);
int snapshots_on_disk(const Wire__Vm *vm, const char *target);
/* The disk is a block device, which a snapshot has put a file on. */
bool snapshots_cover_device(const Wire__Vm *vm, const char *target);
/* Whether the file on top of a device may lie on that volume; NULL: no. */
bool snapshots_may_lie_on(const Wire__Volume *volume);

/* The digest of the definition by which a proposer has made a request. */
uint64_t snapshots_digest(const Wire__Vm *vm);

/* Nothing else may change the VM, move it, or let it run. */
bool snapshots_are_busy(const Wire__Vm *vm);
/* The record and libvirt may name different images, and the record is right. */
bool snapshots_are_switching(const Wire__Vm *vm);
/* The VM is to leave its node, which may be NULL, because that is being drained. */
bool snapshots_yield_to_drain(const Wire__Node *owner, const Wire__Vm *vm);
/* The VM is to leave its node, or to stop with the cluster: a merge must not hold that up. */
bool snapshots_must_yield(const struct state *state, const Wire__Vm *vm);
/*
 * Returns NULL, or a clause in room that says why the VM's node can take no step of a snapshot, a
 * merge or a disk move now, and what helps.
 */
const char *snapshots_obstacle(const struct state *state, const Wire__Vm *vm, char *room,
			       size_t size);

/*
 * Whether the owner is to delete that unused file now. One on a volume that it lacks stays on
 * record: the attempt could hang, and with it a VM whose own disks are well.
 */
bool snapshots_may_delete(const struct state *state, const Wire__Vm *vm, const char *path);

/* Whether the disk is that image, or is built on it. */
bool snapshots_disk_has(const Wire__Disk *disk, const char *image);
/* Whether the layer's top lies right on its below, in the disk of that essence; and all of them. */
bool snapshots_layer_is_in(const Wire__SnapshotLayer *layer, const Wire__Essence *essence);
bool snapshots_is_in(const Wire__VmSnapshot *snapshot, const Wire__Essence *essence);

/* These change the images of a disk: another on top; the layer's top out; all above its below. */
void snapshots_disk_push(Wire__Disk *disk, const char *top);
void snapshots_disk_merge(Wire__Disk *disk, const Wire__SnapshotLayer *layer);
void snapshots_disk_cut(Wire__Disk *disk, const Wire__SnapshotLayer *layer);

/*
 * The definition with the images that essence has for the snapshot's disks, for the caller to
 * free; essence gets its digest. NULL: it lacks one of these disks, or is none.
 */
char *snapshots_define(const char *xml, const Wire__VmSnapshot *snapshot, Wire__Essence *essence);

#endif
