/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compares the files of points with their sums. The result for each file is noted in its point, if
 * the store allows that, so that no new backup is built on a damaged one. The caller has the lock.
 */
#ifndef BACKUP_SUMS_H
#define BACKUP_SUMS_H

#include "backup/chain.h"
#include "backup/file.h"
#include "backup/point.h"

/* The SHA-256 of data as text, and the text of the 32 bytes of such a sum. */
void backup_sha256(const void *data, size_t len, char ret[BACKUP_SHA256_SIZE]);
void backup_sha256_text(const uint8_t *digest, char ret[BACKUP_SHA256_SIZE]);

struct sha256_ctx;
void backup_sha256_finish(struct sha256_ctx *hash, char ret[BACKUP_SHA256_SIZE]);

int backup_sum_file(const char *path, const struct backup_progress *progress,
		    struct backup_sum *ret);

/* One of a point's own files. -EBADMSG: it is damaged or missing; other errors leave that open. */
int backup_sums_check_file(const struct backup_point *point, const char *name,
			   const struct backup_progress *progress, struct buf *why);

/* Notes damage that was seen otherwise. The next check that passes takes the note back. */
void backup_sums_note_damage(const struct backup_point *point, const char *name);

/* Checks the first n images of a chain. */
int backup_sums_check_top(const struct backup_chain *chain, size_t n,
			  const struct backup_progress *progress, struct buf *why);
/*
 * The same for the images that a point needs, and that were damaged or not checked for a week. It
 * reads for one turn, and the next call goes on. ret_unchecked: the sequence of the oldest point
 * whose image still waits; 0: none does.
 */
int backup_sums_check_due(const struct backup_point *point, const struct backup_progress *progress,
			  uint64_t *ret_unchecked, struct buf *why);

/*
 * The chains and files of a point, and all images that it needs. -EBADMSG: the sentence names the
 * damaged file and the newest good point, whose files have been read for that, too.
 */
int backup_sums_check(const struct backup_point *point, const struct backup_progress *progress,
		      struct buf *why);
/* The bytes that this reads if all is well; 0 if a chain is broken. */
uint64_t backup_sums_bytes(const struct backup_point *point);

#endif
