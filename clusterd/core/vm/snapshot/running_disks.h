/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VM_SNAPSHOT_RUNNING_DISKS_H
#define CLUSTERD_CORE_VM_SNAPSHOT_RUNNING_DISKS_H

/*
 * The disks of a guest that runs with other hardware than its definition has, as after an edit that
 * waits for the next start.
 *
 * A snapshot has layers only for the images that both write: the next start follows the definition,
 * and must find each top image there. A layer has the target of the definition. The guest may have
 * the image under another one.
 */

#include "clusterd/core/state/state.h"

/* Whether a snapshot covers this disk of the definition. */
bool running_disks_cover(const Wire__Vm *vm, const Wire__Disk *disk);

/* The next disk that the guest writes and no snapshot covers; NULL: no more. *at begins with 0. */
const Wire__Disk *running_disks_next_left(const Wire__Vm *vm, size_t *at);

/* A copy of the snapshot with the targets of that guest (NULL: its own), for wire_free(). */
Wire__VmSnapshot *running_disks_translate(const Wire__VmSnapshot *snapshot,
					  const Wire__Essence *live);

/* Whether that guest has neither the layer's images, nor another disk in their place. */
bool running_disks_lack(const Wire__Essence *live, const Wire__SnapshotLayer *layer);
/* The target of a disk with snapshots that this guest lacks so; NULL: none, or live is NULL. */
const char *running_disks_ejected(const Wire__Vm *vm, const Wire__Essence *live);
/* The same for the guest that the VM has now; a VM that is off has none. */
const char *running_disks_absent(const Wire__Vm *vm);

/* The definition has got other images for the snapshot's disks, and Vm.live gets them, too. */
void running_disks_follow(Wire__Vm *vm, const Wire__VmSnapshot *snapshot);

#endif
