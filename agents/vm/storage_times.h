/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How long the node's block devices and NFS mounts took for their requests, and which share of
 * that a process has caused. Nothing here touches the storage, which may hang.
 *
 * QEMU knows the exact times, but a question to its monitor can hang with the storage
 * (trouble/unresponsive.h).
 */
#ifndef AGENTS_VM_STORAGE_TIMES_H
#define AGENTS_VM_STORAGE_TIMES_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/idmap.h"

/* All 0: nothing was read yet. */
struct storage_times {
	struct idmap devices; /* by device number */
	struct idmap mounts;  /* by position in the mount table */
};

/* root is where /proc is, "" outside of tests. */
void storage_times_read(struct storage_times *times, const char *root);
void storage_times_free(struct storage_times *times);

/*
 * Returns the time that so many bytes took between the last two readings, on the storage that the
 * process has open with O_DIRECT. Requests that overlap add up, so a device counts only while its
 * requests are slow. ret_is_fast: some device has completed requests, and none was slow.
 */
uint64_t storage_times_share_us(const struct storage_times *times, const char *root, pid_t pid,
				uint64_t bytes, bool *ret_is_fast);

#endif
