/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The mark of a check says how far a file of a point has been read, so that the next turn goes on
 * from there. It is only a saving: without it, the check begins again.
 */
#ifndef BACKUP_SUM_MARK_H
#define BACKUP_SUM_MARK_H

#include <nettle/sha2.h>

#include "backup/point.h"

/* The sum of a file's first bytes. */
struct backup_summing {
	struct sha256_ctx hash;
	uint64_t length;
};

/* Gives the file's beginning if the mark is missing, damaged, or of another content or check. */
void backup_sum_mark_read(const struct backup_point *point, const struct backup_file *file,
			  struct backup_summing *ret);
/* The length is a multiple of SHA256_BLOCK_SIZE. */
void backup_sum_mark_write(const struct backup_point *point, const struct backup_file *file,
			   const struct backup_summing *summing);
void backup_sum_mark_remove(const struct backup_point *point, const struct backup_file *file);

#endif
