/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the clusters of a disk that damage in its images may have changed. */
#ifndef BACKUP_DAMAGE_H
#define BACKUP_DAMAGE_H

#include "backup/chain.h"

/*
 * Reads all images of a chain from backup_chain_read_rest(), which has at least one. *ret is a set
 * of clusters (image.h) for the size of the disk. An image without block sums is damaged as a
 * whole. -EBADMSG: nothing of an encrypted disk can be read.
 */
int backup_damage_find(const struct backup_chain *chain, const char *target,
		       const struct backup_progress *progress, uint8_t **ret, struct buf *why);

/*
 * Checks all of an encrypted disk but the guest's data, and notes damage as sums.h does. The tables
 * decide where an increment writes, so their damage would spread to it and to the vault.
 */
int backup_damage_check_tables(const struct backup_point *point, const char *target,
			       const struct backup_progress *progress, struct buf *why);

#endif
