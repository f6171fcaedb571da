/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The block sums of an image of format 2: a file beside it with the XXH3 of each BACKUP_CLUSTER
 * bytes. The record has the SHA-256 of that file. So an image can change without being read again,
 * and damage can be located. A lost file of sums is made again from an image that is intact.
 *
 * The functions take the path of the image, and return 0 or -errno.
 */
#ifndef BACKUP_BLOCKS_H
#define BACKUP_BLOCKS_H

#include "backup/file.h"
#include "backup/point.h"

#define BACKUP_BLOCKS_ENDING ".sums"

/* The last block of a file is filled up with zeros. */
int backup_block_read(int fd, uint64_t block, void *to);
uint64_t backup_block_sum(const void *data);

/* An image and its sums. Only one page of them is in memory, however large the image is. */
struct backup_blocks;

/* Opens for reading. -ESTALE: the file of sums is missing, or is not that of the record. */
int backup_blocks_open(const char *image, const struct backup_sum *recorded,
		       const struct backup_progress *progress, struct backup_blocks **ret);
/* Opens for writing whatever file is there, or a new one. */
int backup_blocks_edit(const char *image, struct backup_blocks **ret);
void backup_blocks_free(struct backup_blocks *blocks);
DEFINE_CLEANUP(struct backup_blocks *, backup_blocks_free);

int backup_blocks_get(struct backup_blocks *blocks, uint64_t block, uint64_t *ret_sum);
/* Reads a block of the image. -EBADMSG: it differs from its sum, or has a bad sector. */
int backup_blocks_check(struct backup_blocks *blocks, uint64_t block);

/* Sets a sum, which backup_blocks_finish() then takes on trust. */
int backup_blocks_set(struct backup_blocks *blocks, uint64_t block, uint64_t sum);
/* Reads and sums all other blocks. The file is durable then. */
int backup_blocks_finish(struct backup_blocks *blocks, const struct backup_progress *progress,
			 struct backup_sum *ret);

/*
 * Reads the whole image, and puts its sums beside it if the store takes them. They replace those
 * that are there only if they are the recorded ones; NULL: the image is new.
 */
int backup_blocks_renew(const char *image, const struct backup_sum *recorded,
			const struct backup_progress *progress, struct backup_sum *ret);

/* Lets the sums follow an image that was renamed, or deleted if `to` is NULL. */
void backup_blocks_follow(const char *from, const char *to);

#endif
