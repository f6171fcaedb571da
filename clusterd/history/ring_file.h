/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_HISTORY_RING_FILE_H
#define CLUSTERD_HISTORY_RING_FILE_H

/*
 * A ring file holds one tier of the load history. All functions but ring_file_new() may block.
 *
 * The file is a sequence of blocks with 64 columns, one for each series (a node or a VM):
 *
 *	key   key   key   ...		u64, little endian; 0: the column is free
 *	cell  cell  cell  ...		row 0
 *	cell  cell  cell  ...		step s is in row s % steps
 *
 * A step therefore dirties one or two pages for 64 series. A cell is a point and a CRC-32C of key,
 * step and point. A cell that is damaged, torn, from an earlier lap, or from the column's previous
 * series fails that check and reads as unknown. So the file needs no sync, expiry or repair, and a
 * clock that jumps destroys only the rows that are written while it is wrong.
 */

#include <stdbool.h>
#include <stddef.h>

#include "clusterd/history/point.h"

/* A file grows only if its file system, which also has the store, keeps this much free space. */
enum { RING_FILE_SPARE_MIB = 1024 };

struct history_sample {
	uint64_t key;			/* of the series; never 0 */
	bool is_known;			/* false: the series exists, but has no load now */
	uint32_t values[HISTORY_KINDS];
};

struct ring_file;

struct ring_file *ring_file_new(const char *dir, const struct history_tier *tier);
/* Writes the unfinished step first. */
void ring_file_free(struct ring_file *file);

/*
 * Adds samples to the step of wall_ms. They must name all series that exist: new series take the
 * columns of the others. A step is written when it ends, and at every full hour.
 */
void ring_file_add(struct ring_file *file, const struct history_sample *samples, size_t n,
		   uint64_t wall_ms);
/* Reads n steps, from first on. */
void ring_file_read(struct ring_file *file, uint64_t key, uint64_t first, size_t n,
		    struct history_point *ret_points);
/* Stores those points of another node that have more samples than the file's own. */
void ring_file_fill(struct ring_file *file, uint64_t key, uint64_t first, size_t n,
		    const struct history_point *points);

/* Why load is being lost at present, as -errno; 0: none is. */
int ring_file_error(const struct ring_file *file);

#endif
