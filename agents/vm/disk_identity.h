/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Remembers which disk a guest had here when it was started last, by a name like /dev/sdb, which
 * may be another one's after a boot (migrate/libvirt/stable_name.h).
 */
#ifndef AGENTS_VM_DISK_IDENTITY_H
#define AGENTS_VM_DISK_IDENTITY_H

#include <stdbool.h>
#include <stddef.h>

#include "wire/schema.pb-c.h"

#define DISK_MEMORY_DIR CLUSTERD_STATE_DIR "/disks"

/*
 * 0: the disks that it writes are the same, or were not seen before, and are noted in dir. -ESTALE
 * with a sentence: one of them is another one. root: "" or a directory with its devices.
 */
int disk_identity_check(const char *dir, const char *root, const char *uuid,
			Wire__Disk *const *disks, size_t n, char *ret_why, size_t why_size);

/* Did a guest have another disk by that name when it was started here last? */
bool disk_identity_doubts(const char *dir, const char *root, const char *disk);

#endif
