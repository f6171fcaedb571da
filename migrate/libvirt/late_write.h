/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Does a QEMU process that is gone still write?
 *
 * A process waits for its writes before it goes, but not for those that it has handed to io_uring:
 * while a path hangs it is gone, and what it wrote lands on the disk once that is back. By then the
 * guest may run elsewhere. Such a write keeps its file open, and so the locks that QEMU has on each
 * image that it writes (docs/devel of QEMU, image locking): as long as a lock is left that no
 * process has, something is under way. A write to a network disk is left in a socket in the same
 * way (network_disk.h), and counts here, too.
 */
#ifndef MIGRATE_LIBVIRT_LATE_WRITE_H
#define MIGRATE_LIBVIRT_LATE_WRITE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Notes what the process writes, for after its end. Each call takes the place of the last one. */
void late_write_note(const char *uuid, pid_t pid);

/*
 * The process is gone: is a write of the guest's left, as far as its images were noted? uuid NULL:
 * of any guest's.
 */
bool late_write_is_left(const char *uuid);

/* The locks are left because the process still frees its memory, which is no fault. */
bool late_write_waits_for_memory(const char *uuid);

/* The text that says why something is left; static. */
const char *late_write_text(const char *uuid);

/* Waits until none is; -ETIMEDOUT. */
int late_write_wait(const char *uuid, uint64_t timeout_ms);

/* Lines of /proc/locks, or of a file of /proc/PID/fdinfo, that are about writing that inode. */
enum { LATE_WRITE_INODE_SIZE = 40 };
size_t late_write_count(const char *lines, const char *inode);
/* The inode of the next such line, whichever it is, "fe:00:1234"; false: there is none. */
bool late_write_next(const char **lines, char ret_inode[LATE_WRITE_INODE_SIZE]);

#endif
