/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Remembers which disk a guest had when it ran here last, by a name like /dev/sdb, which
 * may be another one's after a boot (migrate/libvirt/stable_name.h).
 */
#ifndef AGENTS_VM_DISK_IDENTITY_H
#define AGENTS_VM_DISK_IDENTITY_H

#include <stdbool.h>
#include <stddef.h>

#include "wire/schema.pb-c.h"

#define DISK_MEMORY_DIR CLUSTERD_STATE_DIR "/disks"

/*
 * Before a start or restore. 0: the disks that it writes are those that it had here and on its last
 * node, or were not seen before, and are noted in dir. -ESTALE with a sentence: one of them may be
 * another one. root: "" or a directory with its devices.
 */
int disk_identity_check(const char *dir, const char *root, const Wire__AgentRequest *request,
			Wire__Disk *const *disks, size_t n, char *ret_why, size_t why_size);

/*
 * Notes the disks of a guest that has them open: the kernel gives their names to no others then.
 * False: one of them could not be identified or noted.
 */
bool disk_identity_note(const char *dir, const char *root, const char *uuid,
			Wire__Disk *const *disks, size_t n);

/* Drops the notes of a guest whose arrival is refused for its disks. */
void disk_identity_forget(const char *dir, const char *uuid);

/* Did a guest have another disk by that name when it ran here last? */
bool disk_identity_doubts(const char *dir, const char *root, const char *disk);

#endif
