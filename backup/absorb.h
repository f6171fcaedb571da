/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The image of a point that is being removed absorbs the images above it, up to that of the point
 * that stays, its heir. Only their clusters are written, so the cost follows what had changed.
 * These clusters are hidden from the heir and all later points, which therefore stay true at every
 * moment. README.md has the steps.
 */
#ifndef BACKUP_ABSORB_H
#define BACKUP_ABSORB_H

#include "backup/chain.h"

/*
 * Checks the sums and the room for backup_absorb(), and changes no image. *room_bytes is what other
 * images will need, and grows by what this one will. Errors: -EBADMSG, -ENOSPC.
 */
int backup_absorb_prepare(const struct backup_chain *chain, size_t n, const char *target,
			  const struct backup_progress *progress, uint64_t *room_bytes,
			  struct buf *why);
/*
 * Writes the first n - 1 images of the heir's chain into the next one, or goes on with that. The
 * caller has the exclusive lock, has prepared this very chain, and gives the result to the heir.
 */
int backup_absorb(const struct backup_chain *chain, size_t n, const char *target,
		  const struct backup_progress *progress, struct backup_sum *ret_sum,
		  struct buf *why);

/* The chain of a disk's heir, and the n for it. -ENOENT: the heir is gone, or has the image. */
int backup_absorb_find(const struct backup_point *point, const struct backup_disk *disk,
		       struct backup_chain *ret, size_t *ret_n, struct buf *why);

/* Reads what the heir needs of an absorbing image. -EBADMSG: that is damaged. */
int backup_absorb_check(const struct backup_point *point, const struct backup_disk *disk,
			const struct backup_progress *progress);

#endif
