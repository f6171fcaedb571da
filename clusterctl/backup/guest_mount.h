/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Guest mount: the files on a backup's disks, read-only in a directory of this node.
 *
 * guestmount reads them in a small VM, so this node's kernel never parses a guest's file system.
 * A child of clusterctl stays as long as the mount, and with it the locks that the caller had.
 */
#ifndef CLUSTERCTL_BACKUP_GUEST_MOUNT_H
#define CLUSTERCTL_BACKUP_GUEST_MOUNT_H

#include <stddef.h>
#include <sys/types.h>

#include "backup/point.h"
#include "base/buf.h"

struct guest_mount {
	const struct backup_point *point; /* its chains are checked */
	const char *directory;  /* absolute, without symbolic links */
	const char *filesystem; /* /dev/sda1; NULL: the guest's system, else its only one */
	bool is_held;		/* for guest_mount_hold() */
};

/* All give -errno with a sentence. */
int guest_mount_check_directory(const char *typed, char **ret_directory, struct buf *why);
int guest_mount_begin(const struct guest_mount *mount, struct buf *why);
/*
 * Takes such a mount out of its directory, and returns a descriptor of its top. The mount and its
 * keeper end when that is closed, so no death of the caller leaves them behind.
 */
int guest_mount_hold(const char *directory, pid_t *ret_keeper, struct buf *why);
/* Returns when the locks are free again. It refuses what guest_mount_begin() has not mounted. */
int guest_mount_end(const char *typed, struct buf *why);

#endif
