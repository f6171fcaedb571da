/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The free space that a new snapshot or the copy of a disk must leave on its volume. The vm agent
 * and the plans of clusterctl both ask here, so that they agree. The functions block for as long
 * as the volume does.
 */
#ifndef PROCESS_SPARE_SPACE_H
#define PROCESS_SPARE_SPACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"

struct image_copy {
	const char *source, *format, *to_format;
	const char *const *chain; /* the backing files of the source */
	size_t n_chain;
	uint64_t bytes; /* as the guest sees the disk */
	bool discards;	/* the guest may give space back, so none is reserved */
};

struct copy_space {
	uint64_t needed;
	uint32_t cluster_bytes; /* of the copy; 0: it is no qcow2 image */
	uint32_t snapshots;	/* inside the source, which the copy would lose */
};

/* The bytes that a file takes; `otherwise` for a device, or a file that is missing. */
uint64_t spare_space_used(const char *path, uint64_t otherwise);
int spare_space_measure_copy(const struct image_copy *copy, struct copy_space *ret);

/*
 * -ENOSPC: it does not fit; any other error: that is not known. Both append a sentence. `replaced`
 * is a file whose space the copy gets, or "".
 */
int spare_space_check_copy(const char *directory, const char *replaced,
			   const struct copy_space *space, struct buf *why);
/* The same for a snapshot that puts so many bytes on the volume of that path. */
int spare_space_check_snapshot(const char *path, uint64_t bytes, struct buf *why);

#endif
