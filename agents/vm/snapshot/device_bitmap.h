/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The bitmaps (bitmaps.h) of block devices, which have no room for one. They live in QEMU's memory.
 *
 * A job's bitmap begins before its snapshot freezes the device, and never later; the merge marks
 * it like any other write. It ends with the process. So one that is there is complete. A failure
 * here only leaves none, and the next backup compares.
 */
#ifndef AGENTS_VM_SNAPSHOT_DEVICE_BITMAP_H
#define AGENTS_VM_SNAPSHOT_DEVICE_BITMAP_H

#include <libvirt/libvirt.h>
#include <stdint.h>

#include "wire/schema.pb-c.h"

/* Only while the guest is still on its devices: begins the bitmaps of the snapshot's job. */
void device_bitmaps_begin(virDomainPtr domain, const Wire__VmSnapshot *snapshot);
/* Only when it has left them: puts those of an earlier job into their files of changes. */
void device_bitmaps_store(virDomainPtr domain, const Wire__VmSnapshot *snapshot, uint64_t job);

#endif
