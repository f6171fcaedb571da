/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What differs between a disk of a point and the same disk of another point, the base, however
 * their chains are related. Written over the base's content, the extents give the point's.
 */
#ifndef BACKUP_DELTA_H
#define BACKUP_DELTA_H

#include "backup/file.h"
#include "backup/point.h"

enum { BACKUP_EXTENT_MAX = 1 << 20 }; /* bytes */

/* Offset and length are multiples of 512. */
struct backup_extent {
	uint64_t offset, length;
	const uint8_t *data; /* NULL: zeros */
};

struct backup_delta;

/*
 * A base that is NULL, lacks the disk, or ends earlier counts as zeros there. Both points are in
 * one directory, whose lock the caller has. Without the lock, a later read is true or fails.
 */
int backup_delta_open(const struct backup_point *point, const struct backup_point *base,
		      const char *target, const struct backup_progress *progress,
		      struct backup_delta **ret, struct buf *why);
/* The same for what the images store, which needs no key (encrypted.h). */
int backup_delta_open_stored(const struct backup_point *point, const struct backup_point *base,
			     const char *target, const struct backup_progress *progress,
			     struct backup_delta **ret, struct buf *why);
void backup_delta_free(struct backup_delta *delta);
DEFINE_CLEANUP(struct backup_delta *, backup_delta_free);

/* The bytes that a read from that offset on looks at, and tells its progress of. */
uint64_t backup_delta_bytes(const struct backup_delta *delta, uint64_t from);

/* Gives take() each extent from that offset on, in ascending order. Its error ends the read. */
typedef int backup_delta_take(void *context, const struct backup_extent *extent, struct buf *why);
int backup_delta_read(struct backup_delta *delta, uint64_t from, backup_delta_take *take,
		      void *context, const struct backup_progress *progress, struct buf *why);

/*
 * Compares the images that the extents depend on with their sums, which a read does not. The
 * caller has the lock. -EBADMSG: one is damaged.
 */
int backup_delta_check(const struct backup_point *point, const struct backup_point *base,
		       const char *target, const struct backup_progress *progress, struct buf *why);

#endif
