/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MIGRATE_LIBVIRT_KNOWN_PROCESSES_H
#define MIGRATE_LIBVIRT_KNOWN_PROCESSES_H

/*
 * Known processes are those that a search for a guest need not read again: a thread of the kernel,
 * or the QEMU of another guest, stays that until it ends. A large node has thousands.
 *
 * A process is told from a later one with the same pid by the inode of its entry in /proc, which
 * the kernel makes anew for each (proc_pid_make_inode() of fs/proc/base.c). Any thread may call.
 */

#include <dirent.h>
#include <stdbool.h>
#include <stddef.h>

/* entry: as read before the process was looked at. len is 0 for a thread of the kernel. */
void known_process_note(const struct dirent *entry, const char *uuid, size_t len);
/* False where that is not known, or was forgotten. */
bool known_process_is_other(const struct dirent *entry, const char *uuid);

#endif
