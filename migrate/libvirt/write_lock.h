/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells whether QEMU may write to the disks of a guest, by the kernel alone.
 *
 * QEMU locks a byte of each image for what it may do with it, and gives the one for writing up when
 * a migration has taken all of the guest's memory away. Resuming the guest after that ("cont")
 * takes it again first, and a pause keeps it. So a QEMU that had it before a move, and has it no
 * more, has not run since its memory was complete at the destination; or, after the defect that
 * block_inactive.h names, has at least written nothing.
 *
 * Source: raw_apply_lock_bytes() of block/file-posix.c and migration_completion(), QEMU 7.2.
 */
#ifndef MIGRATE_LIBVIRT_WRITE_LOCK_H
#define MIGRATE_LIBVIRT_WRITE_LOCK_H

#include <stdbool.h>
#include <sys/types.h>

/*
 * 1: it has one at least; 0: it has none, as also without any disk in a file or device of which
 * QEMU knows locks; -errno: that cannot be told.
 */
int write_lock_is_held(pid_t pid);

/* Is this line of /proc/PID/fdinfo/FD such a lock? For tests. */
bool write_lock_is_line(const char *line);

#endif
