/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The free space that a merge of a snapshot's images needs. The vm agent, the backup agent and
 * clusterctl all ask here, so that they agree. The functions block for as long as the volume does.
 */
#ifndef IMAGE_MERGE_SPACE_H
#define IMAGE_MERGE_SPACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/buf.h"

/* The qcow2 image top is merged into below. */
struct merge_images {
	const char *top, *below;
	const char *format; /* of below */
	bool is_device;	    /* below is a block device, which cannot grow */
};

/* In bytes. */
struct merge_space {
	dev_t volume; /* of below, or of top if below is a device */
	uint64_t free, total;
	uint64_t top_used;
	uint64_t full; /* below, when all of the disk is written; UINT64_MAX: no limit is known */
};

int merge_space_measure(const struct merge_images *images, struct merge_space *ret);
/*
 * The space of below that a merge overwrites in place. Compressed clusters and blocks that other
 * files share do not count. This reads all tables of the image, so ask only if space is short.
 */
uint64_t merge_space_reusable(const struct merge_images *images);
/* How much below may grow when so many bytes are merged into it. */
uint64_t merge_space_growth(const struct merge_space *space, uint64_t merged, uint64_t reusable);
/* The free space that a volume needs for images that grow by so much. */
uint64_t merge_space_needed(uint64_t grows, uint64_t total);

/*
 * Whether all of them can be merged before any top is deleted. `freed` is a file that is deleted
 * first, or "". -ENOSPC: they cannot; any other error: it is not known. Both append a sentence.
 */
int merge_space_check(const struct merge_images *images, size_t n, const char *freed,
		      struct buf *why);

#endif
