/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/blocks.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <nettle/sha2.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "backup/bypass.h"
#include "backup/image.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "file/file.h"

enum { PAGE_SUMS = 512, FORGET_BLOCKS = 64 };

struct backup_blocks {
	int image_fd, fd;
	uint64_t page, sums[PAGE_SUMS]; /* little-endian */
	bool is_dirty;
	uint8_t *trusted; /* a set of blocks, as image.h has them */
	uint64_t trusted_end;
	uint8_t data[BACKUP_CLUSTER];
};

static int read_padded(int fd, uint64_t offset, void *to, size_t len)
{
	size_t done = 0;
	ssize_t n = 1;

	/* A read stops short before a bad sector, which only the next one reports. */
	while (done < len &&
	       (n = pread(fd, (uint8_t *)to + done, len - done, (off_t)(offset + done))) > 0)
		done += (size_t)n;
	memset((uint8_t *)to + done, 0, len - done);
	return n < 0 ? -errno : 0;
}

int backup_block_read(int fd, uint64_t block, void *to)
{
	if (backup_bypass_read(fd, block, to))
		return 0;
	/* An image must not fill this node's memory. */
	if (block && block % FORGET_BLOCKS == 0)
		posix_fadvise(fd, (off_t)((block - FORGET_BLOCKS) * BACKUP_CLUSTER),
			      FORGET_BLOCKS * BACKUP_CLUSTER, POSIX_FADV_DONTNEED);
	return read_padded(fd, block * BACKUP_CLUSTER, to, BACKUP_CLUSTER);
}

uint64_t backup_block_sum(const void *data)
{
	return XXH3_64bits(data, BACKUP_CLUSTER);
}

void backup_blocks_free(struct backup_blocks *blocks)
{
	if (!blocks)
		return;
	closep(&blocks->image_fd);
	closep(&blocks->fd);
	free(blocks->trusted);
	free(blocks);
}

/* image_fd is the error if the image cannot be opened. */
static struct backup_blocks *blocks_new(const char *image)
{
	struct backup_blocks *blocks = mem_new(struct backup_blocks);

	blocks->fd = -1;
	blocks->page = UINT64_MAX;
	blocks->image_fd = file_open_regular(image);
	/* The store is asked, not this node's memory. */
	if (blocks->image_fd >= 0)
		posix_fadvise(blocks->image_fd, 0, 0, POSIX_FADV_DONTNEED);
	return blocks;
}

/* ---------------------------------------------------------------- pages */

static int write_page(struct backup_blocks *blocks)
{
	ssize_t n;

	if (!blocks->is_dirty)
		return 0;
	n = pwrite(blocks->fd, blocks->sums, sizeof(blocks->sums),
		   (off_t)(blocks->page * sizeof(blocks->sums)));
	blocks->is_dirty = n != sizeof(blocks->sums);
	return n < 0 ? -errno : blocks->is_dirty ? -ENOSPC : 0;
}

int backup_blocks_get(struct backup_blocks *blocks, uint64_t block, uint64_t *ret_sum)
{
	uint64_t page = block / PAGE_SUMS;

	if (page != blocks->page) {
		int r = write_page(blocks);

		if (r < 0)
			return r;
		r = read_padded(blocks->fd, page * sizeof(blocks->sums), blocks->sums,
				sizeof(blocks->sums));
		blocks->page = r < 0 ? UINT64_MAX : page;
		if (r < 0)
			return r;
	}
	*ret_sum = le64toh(blocks->sums[block % PAGE_SUMS]);
	return 0;
}

int backup_blocks_set(struct backup_blocks *blocks, uint64_t block, uint64_t sum)
{
	uint64_t before = 0;
	int r = backup_blocks_get(blocks, block, &before);

	if (r < 0)
		return r;
	blocks->sums[block % PAGE_SUMS] = htole64(sum);
	blocks->is_dirty |= sum != before;
	if (block >= blocks->trusted_end) {
		size_t had = blocks->trusted_end / 8, bytes = block / 4 + 1;

		blocks->trusted = mem_resize(blocks->trusted, bytes, 1);
		memset(blocks->trusted + had, 0, bytes - had);
		blocks->trusted_end = bytes * 8;
	}
	backup_clusters_put(blocks->trusted, block);
	return 0;
}

static int digest_sums(struct backup_blocks *blocks, uint64_t length,
		       const struct backup_progress *progress, struct backup_sum *ret)
{
	uint64_t n = backup_clusters_in(length), first;
	struct sha256_ctx hash;

	sha256_init(&hash);
	for (uint64_t block = 0; block < n; block += PAGE_SUMS) {
		int r = backup_blocks_get(blocks, block, &first);

		if (r < 0)
			return r;
		sha256_update(&hash, MIN(n - block, PAGE_SUMS) * sizeof(first),
			      (const uint8_t *)blocks->sums);
		backup_progress_step(progress, 0);
	}
	ret->length = length;
	backup_sha256_finish(&hash, ret->sha256);
	return 0;
}

/* ---------------------------------------------------------------- checking */

int backup_blocks_open(const char *image, const struct backup_sum *recorded,
		       const struct backup_progress *progress, struct backup_blocks **ret)
{
	_cleanup_(backup_blocks_freep) struct backup_blocks *blocks = blocks_new(image);
	_cleanup_(freep) char *path = mem_printf("%s" BACKUP_BLOCKS_ENDING, image);
	struct backup_sum sum;
	struct stat st;

	if (blocks->image_fd < 0)
		return blocks->image_fd;
	blocks->fd = file_open_regular(path);
	if (blocks->fd < 0 || fstat(blocks->fd, &st) < 0 ||
	    (uint64_t)st.st_size != backup_clusters_in(recorded->length) * sizeof(uint64_t) ||
	    digest_sums(blocks, recorded->length, progress, &sum) < 0 ||
	    !backup_sum_equal(&sum, recorded))
		return -ESTALE;
	*ret = steal_ptr(blocks);
	return 0;
}

int backup_blocks_check(struct backup_blocks *blocks, uint64_t block)
{
	uint64_t sum = 0;
	int r = backup_blocks_get(blocks, block, &sum);

	if (r == 0)
		r = backup_block_read(blocks->image_fd, block, blocks->data);
	return r == -EIO || (r == 0 && backup_block_sum(blocks->data) != sum) ? -EBADMSG : r;
}

/* ---------------------------------------------------------------- writing */

int backup_blocks_edit(const char *image, struct backup_blocks **ret)
{
	_cleanup_(backup_blocks_freep) struct backup_blocks *blocks = blocks_new(image);
	_cleanup_(freep) char *path = mem_printf("%s" BACKUP_BLOCKS_ENDING, image);
	struct stat st;

	if (blocks->image_fd < 0)
		return blocks->image_fd;
	if (lstat(path, &st) == 0 && (!S_ISREG(st.st_mode) || st.st_nlink > 1) && unlink(path) < 0)
		return -EBADMSG;
	blocks->fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_NOCTTY | O_CLOEXEC, 0600);
	if (blocks->fd < 0)
		return -errno ?: -EIO;
	*ret = steal_ptr(blocks);
	return 0;
}

int backup_blocks_finish(struct backup_blocks *blocks, const struct backup_progress *progress,
			 struct backup_sum *ret)
{
	struct stat st;
	uint64_t n;
	int r = 0;

	if (fstat(blocks->image_fd, &st) < 0)
		return -errno;
	n = backup_clusters_in((uint64_t)st.st_size);
	for (uint64_t block = 0; r == 0 && block < n; block++) {
		if (block < blocks->trusted_end && backup_clusters_has(blocks->trusted, block))
			continue;
		r = backup_block_read(blocks->image_fd, block, blocks->data)
			    ?: backup_blocks_set(blocks, block, backup_block_sum(blocks->data));
		backup_progress_step(progress, 0);
	}
	r = r ?: write_page(blocks);
	if (r == 0 &&
	    (ftruncate(blocks->fd, (off_t)(n * sizeof(uint64_t))) < 0 || fsync(blocks->fd) < 0))
		return -errno;
	return r ?: digest_sums(blocks, (uint64_t)st.st_size, progress, ret);
}

/* It closes blocks->fd if that takes no more. */
static int sum_whole_image(struct backup_blocks *blocks, const struct backup_progress *progress,
			   struct backup_sum *ret)
{
	struct sha256_ctx hash;
	struct stat st;

	if (fstat(blocks->image_fd, &st) < 0)
		return -errno;
	ret->length = (uint64_t)st.st_size;
	sha256_init(&hash);
	for (uint64_t block = 0, n = backup_clusters_in(ret->length); block < n; block++) {
		size_t bytes = (block % PAGE_SUMS + 1) * sizeof(uint64_t);
		int r = backup_block_read(blocks->image_fd, block, blocks->data);

		if (r < 0)
			return r;
		blocks->sums[block % PAGE_SUMS] = htole64(backup_block_sum(blocks->data));
		backup_progress_step(progress,
				     MIN(ret->length - block * BACKUP_CLUSTER, BACKUP_CLUSTER));
		if (bytes < sizeof(blocks->sums) && block + 1 < n)
			continue;
		sha256_update(&hash, bytes, (const uint8_t *)blocks->sums);
		if (blocks->fd >= 0 && file_write_all(blocks->fd, blocks->sums, bytes) < 0)
			closep(&blocks->fd);
	}
	backup_sha256_finish(&hash, ret->sha256);
	return 0;
}

int backup_blocks_renew(const char *image, const struct backup_sum *recorded,
			const struct backup_progress *progress, struct backup_sum *ret)
{
	_cleanup_(backup_blocks_freep) struct backup_blocks *blocks = blocks_new(image);
	_cleanup_(freep) char *path = mem_printf("%s" BACKUP_BLOCKS_ENDING, image);
	_cleanup_(freep) char *fresh = backup_path_scratch(image);
	int r;

	if (blocks->image_fd < 0)
		return blocks->image_fd;
	blocks->fd = open(fresh, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	r = sum_whole_image(blocks, progress, ret);
	if (r == 0 && blocks->fd >= 0 && (!recorded || backup_sum_equal(ret, recorded)) &&
	    fsync(blocks->fd) == 0)
		file_rename(fresh, path);
	unlink(fresh);
	return r;
}

void backup_blocks_follow(const char *from, const char *to)
{
	_cleanup_(freep) char *old = mem_printf("%s" BACKUP_BLOCKS_ENDING, from);
	_cleanup_(freep) char *new = to ? mem_printf("%s" BACKUP_BLOCKS_ENDING, to) : NULL;

	if (!new || file_rename(old, new) < 0)
		unlink(old);
}
