/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes an image of a store that shows the same as another image, and holds as little as it can. */
#ifndef BACKUP_COPY_H
#define BACKUP_COPY_H

#include "backup/image.h"
#include "backup/point.h"

struct backup_copy {
	struct backup_image *source;
	const char *path;    /* of the new image */
	const char *backing; /* its backing file, whose chain was checked; "" = none */
	/* The clusters that may differ from the backing file; NULL: all are compared with it. */
	const uint8_t *changed;
	uint64_t rate; /* bytes a second that are read from the source; 0 = no limit */
	/* It counts what is read from the source. */
	const struct backup_progress *progress;
	unsigned int duty_percent; /* the share of its time in which it works; 0 = all */
	bool has_block_sums;	   /* the image is for a point of format 2 */
	const struct backup_encryption *encryption; /* NULL: the source is stored as it is */
};

/*
 * The rest after a step that took so long. Busy storage makes steps slow, and so gets longer rests;
 * but a store that has hung is not waited for a second time.
 */
uint64_t backup_copy_rest_us(unsigned int duty_percent, uint64_t worked_us);
/* Takes that rest for the work since *awake_us, a time of clock_us(), which it renews. */
void backup_copy_rest(unsigned int duty_percent, uint64_t *awake_us);
/* The bytes that a copy will read from the source. */
int backup_copy_measure(const struct backup_copy *copy, uint64_t *ret_bytes, struct buf *why);
/* The new image is durable afterwards. It is left behind on failure. */
int backup_copy_run(const struct backup_copy *copy, struct backup_sum *ret_sum, struct buf *why);

/*
 * Writes the changed clusters, and no others, into the image that is at the path already. `backing`
 * does not count. The blocks that hold them get their sums.
 */
struct backup_blocks;
int backup_copy_onto(const struct backup_copy *copy, struct backup_blocks *blocks, struct buf *why);

#endif
