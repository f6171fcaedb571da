/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The captures of a node: a directory for each, named TIME-VM, with a screenshot and a core. A core
 * has all secrets of its guest, so only root may look. They lie on the node's own disk and on no
 * volume, and their number and size are bounded.
 */
#ifndef AGENTS_VM_TROUBLE_CAPTURE_FILES_H
#define AGENTS_VM_TROUBLE_CAPTURE_FILES_H

#include <stdbool.h>
#include <stdint.h>

#define CAPTURE_ROOT "/var/lib/libvirt/clusterd-captures"

enum {
	CAPTURES_OF_VM = 2,
	CAPTURES_OF_NODE = 8,
	CAPTURE_CORE_MAX_MIB = 32 * 1024,
	/* After a core so much of the file system is still free, whichever is more. */
	CAPTURE_RESERVE_MIB = 2048,
	CAPTURE_RESERVE_PERCENT = 10,
};

/*
 * Removes the oldest captures until there is a place for one more, and makes its directory. The
 * caller frees the path. -EPERM: root is not this user's alone; or another -errno.
 */
int capture_directory_make(const char *root, const char *vm, uint64_t wall_ms, char **ret_path);

/* NULL, or why a core of so much memory is not written to a file system with these sizes. */
const char *capture_core_refused(uint64_t memory_mib, uint64_t free_mib, uint64_t size_mib);

#endif
