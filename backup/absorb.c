/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/absorb.h"

#include <endian.h>
#include <errno.h>
#include <nettle/sha2.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "backup/blocks.h"
#include "backup/copy.h"
#include "backup/map.h"
#include "backup/qcow2.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"

enum { SPARE_BLOCKS = 4 }; /* for refcounts, sums and records */

struct absorbing {
	struct backup_point *point; /* whose image is written */
	struct backup_disk *disk;
	const char *path;
	uint64_t size;	 /* of the heir's image */
	uint8_t *hidden; /* the clusters that the images above give */
	uint8_t *filled; /* those of them that have data in any of these */
	const struct backup_progress *progress;
};

static void absorbing_free(struct absorbing *work)
{
	free(work->hidden);
	free(work->filled);
}

static int absorbing_begin(const struct backup_chain *chain, size_t n, const char *target,
			   struct absorbing *work)
{
	const struct backup_point *heir = chain->points[0];

	work->point = chain->points[n - 1];
	work->disk = backup_point_disk(work->point, target);
	work->path = chain->images[n - 1];
	work->size = backup_point_image_size(heir, backup_point_disk(heir, target));
	if (work->size > BACKUP_DISK_MAX)
		return -EBADMSG;
	work->hidden = backup_clusters_new(work->size);
	work->filled = backup_clusters_new(work->size);
	for (size_t i = 0; i < n - 1; i++) {
		_cleanup_(backup_map_freep) struct backup_map *map = NULL;
		int r = backup_map_open(chain->images[i], &map);

		if (r < 0 || map->clusters > backup_clusters_in(work->size))
			return r ?: -EBADMSG;
		for (uint64_t at = 0, block; backup_map_next(map, &at, &block); at++) {
			backup_clusters_put(work->hidden, at);
			if (block != BACKUP_BLOCK_ZEROS)
				backup_clusters_put(work->filled, at);
			backup_progress_step(work->progress, 0);
		}
		if (map->error)
			return map->error;
	}
	return 0;
}

/* ---------------------------------------------------------------- the clusters that are kept */

/* How walk_kept() learns the sum of a block, and whom it tells. Each part may be NULL. */
struct kept_walk {
	struct backup_blocks *from; /* NULL: the image is read */
	struct backup_blocks *to;
	uint8_t *seen; /* a set for the recorded length of the file */
};

static int visit_block(const struct backup_map *map, struct kept_walk walk, uint64_t block,
		       uint8_t *data, uint64_t *ret_sum)
{
	int r = walk.from ? backup_blocks_get(walk.from, block, ret_sum)
			  : backup_block_read(map->fd, block, data);

	if (!walk.from)
		*ret_sum = backup_block_sum(data);
	if (walk.seen)
		backup_clusters_put(walk.seen, block);
	return r == 0 && walk.to ? backup_blocks_set(walk.to, block, *ret_sum) : r;
}

/* Digests the number, the block and the sum of each cluster that is not hidden. */
static int walk_kept(const struct absorbing *work, struct kept_walk walk,
		     char ret[BACKUP_SHA256_SIZE])
{
	uint64_t length = backup_point_image(work->point, work->disk->target)->sum.length;
	_cleanup_(freep) uint8_t *data = mem_array(BACKUP_CLUSTER, 1);
	_cleanup_(backup_map_freep) struct backup_map *map = NULL;
	int r = backup_map_open(work->path, &map);
	struct sha256_ctx hash;

	if (r < 0 || map->clusters > backup_clusters_in(work->size))
		return r ?: -EBADMSG;
	sha256_init(&hash);
	for (uint64_t at = 0; r == 0 && at < map->clusters; at++) {
		uint64_t block, sum = 0;

		if (backup_map_table(map, at) == BACKUP_BLOCK_NONE)
			at |= BACKUP_TABLE_CLUSTERS - 1;
		/* After a power failure, a hidden cluster may have a block beyond the end. */
		if (at >= map->clusters || backup_clusters_has(work->hidden, at) ||
		    (block = backup_map_block(map, at)) == BACKUP_BLOCK_NONE)
			continue;
		if (block >= backup_clusters_in(length))
			return map->error ?: -EBADMSG;
		if (block != BACKUP_BLOCK_ZEROS)
			r = visit_block(map, walk, block, data, &sum);
		sha256_update(&hash, 3 * sizeof(uint64_t),
			      (const uint8_t *)(uint64_t[]){ htole64(at), htole64(block),
							     htole64(sum) });
		backup_progress_step(work->progress, walk.from ? 0 : BACKUP_CLUSTER);
	}
	backup_sha256_finish(&hash, ret);
	return r;
}

static int compare_kept(const struct absorbing *work, struct kept_walk walk)
{
	char sha256[BACKUP_SHA256_SIZE];

	return walk_kept(work, walk, sha256)
		       ?: strcmp(sha256, work->disk->kept_sha256) == 0 ? 0 : -EBADMSG;
}

int backup_absorb_find(const struct backup_point *point, const struct backup_disk *disk,
		       struct backup_chain *ret, size_t *ret_n, struct buf *why)
{
	_cleanup_(freep) char *vm_path = file_path_above(point->path);
	_cleanup_(freep) char *path = mem_printf("%s/%s", vm_path, disk->heir);
	int r;

	if (!backup_is_directory(path))
		return -ENOENT;
	r = backup_chain_read(&(struct backup_point){ .path = path, .name = disk->heir },
			      disk->target, ret, why);
	for (size_t i = 1; i < ret->n; i++)
		if (strcmp(ret->points[i]->name, point->name) == 0) {
			*ret_n = i + 1;
			return 0;
		}
	return r ?: -ENOENT;
}

int backup_absorb_check(const struct backup_point *point, const struct backup_disk *disk,
			const struct backup_progress *progress)
{
	_cleanup_(absorbing_free) struct absorbing work = { .progress = progress };
	_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	size_t n = 0;
	int r = backup_absorb_find(point, disk, &chain, &n, &why);

	r = r ?: absorbing_begin(&chain, n, disk->target, &work);
	return r ?: compare_kept(&work, (struct kept_walk){ 0 });
}

/* ---------------------------------------------------------------- before the first write */

static int check_room(const struct absorbing *work, uint64_t *bytes)
{
	uint64_t end = backup_clusters_in(work->size), needed = SPARE_BLOCKS, table = UINT64_MAX;
	_cleanup_(backup_map_freep) struct backup_map *map = NULL;
	int r = backup_map_open(work->path, &map);
	struct statvfs room;

	if (r < 0 || statvfs(work->path, &room) < 0 || !room.f_blocks)
		return r;
	for (uint64_t at = 0; (at = backup_clusters_next(work->filled, at, end)) < end; at++) {
		uint64_t block = backup_map_block(map, at);

		needed += block == BACKUP_BLOCK_NONE || block == BACKUP_BLOCK_ZEROS;
		needed += backup_map_table(map, at) == BACKUP_BLOCK_NONE &&
			  table != at / BACKUP_TABLE_CLUSTERS;
		table = at / BACKUP_TABLE_CLUSTERS;
	}
	*bytes += needed * BACKUP_CLUSTER;
	return *bytes / room.f_frsize >= (geteuid() ? room.f_bavail : room.f_bfree) ? -ENOSPC : 0;
}

/*
 * Each block that gets a new sum is checked first. That includes hidden data: QEMU copies the rest
 * of a cluster up when a part of it is written, so damage there may be in the heir, too.
 */
static int check_changing_blocks(struct absorbing *work)
{
	const struct backup_sum *sum = &backup_point_image(work->point, work->disk->target)->sum;
	_cleanup_(freep) uint8_t *kept = backup_clusters_new(sum->length);
	_cleanup_(backup_blocks_freep) struct backup_blocks *blocks = NULL;
	int r = backup_blocks_open(work->path, sum, work->progress, &blocks);
	struct backup_sum read = { 0 };

	if (r == -ESTALE) {
		r = backup_blocks_renew(work->path, sum, work->progress, &read);
		if (r == 0 && !backup_sum_equal(&read, sum))
			return -EBADMSG;
		if (r == 0 && backup_blocks_open(work->path, sum, work->progress, &blocks) < 0)
			return -ENOSPC;
	}
	r = r ?: walk_kept(work, (struct kept_walk){ .from = blocks, .seen = kept },
			   work->disk->kept_sha256);
	for (uint64_t block = 0; r == 0 && block < backup_clusters_in(sum->length); block++)
		if (!backup_clusters_has(kept, block)) {
			r = backup_blocks_check(blocks, block);
			backup_progress_step(work->progress, 0);
		}
	return r;
}

/* ---------------------------------------------------------------- the whole */

/* The check notes the damage in the record, so that nothing more is built on it. */
static int explain(const struct absorbing *work, int error, struct buf *why)
{
	const char *name = strrchr(work->path, '/') + 1;

	if (error != -EBADMSG && error != -EIO)
		return backup_fail_at(why, error, work->path);
	return backup_sums_check_file(work->point, name, work->progress, why)
		       ?: backup_fail(why, -EIO, "the tables of %s cannot be read", work->path);
}

static int write_hidden(const struct absorbing *work, const struct backup_chain *chain,
			struct backup_blocks *blocks, struct buf *why)
{
	_cleanup_(backup_image_freep) struct backup_image *source = NULL;
	struct backup_qcow2 header;
	int r = backup_qcow2_read(work->path, &header);

	if (r < 0)
		return backup_fail_at(why, r, work->path);
	if (header.size < work->size)
		r = backup_image_grow(work->path, work->path, NULL, work->size, why);
	r = r ?: backup_chain_open_stored(chain, &source, why);
	if (r == 0 && source->size != work->size)
		return backup_fail(why, -ESTALE, "the size of %s has changed", chain->images[0]);
	return r ?: backup_copy_onto(&(struct backup_copy){ source, work->path, "", work->hidden, 0,
							    work->progress },
				     blocks, why);
}

/* The kept clusters keep their old sums, so damage in them is still found later. */
static int carry_sums_over(const struct absorbing *work, struct backup_blocks *blocks)
{
	int r = compare_kept(work, (struct kept_walk){ .from = blocks, .to = blocks });

	/* The file of sums may have been lost since an interrupted run. */
	return r == -EBADMSG ? compare_kept(work, (struct kept_walk){ .to = blocks }) : r;
}

int backup_absorb_prepare(const struct backup_chain *chain, size_t n, const char *target,
			  const struct backup_progress *progress, uint64_t *room_bytes,
			  struct buf *why)
{
	_cleanup_(absorbing_free) struct absorbing work = { .progress = progress };
	int r = backup_sums_check_top(chain, n - 1, progress, why);

	if (r < 0)
		return r;
	r = absorbing_begin(chain, n, target, &work);
	if (r == 0 && !work.disk->heir)
		r = check_room(&work, room_bytes) ?: check_changing_blocks(&work);
	return r < 0 ? explain(&work, r, why) : 0;
}

int backup_absorb(const struct backup_chain *chain, size_t n, const char *target,
		  const struct backup_progress *progress, struct backup_sum *ret_sum,
		  struct buf *why)
{
	_cleanup_(absorbing_free) struct absorbing work = { .progress = progress };
	_cleanup_(backup_blocks_freep) struct backup_blocks *blocks = NULL;
	int r = absorbing_begin(chain, n, target, &work);

	r = r ?: backup_blocks_edit(work.path, &blocks);
	if (r < 0)
		return explain(&work, r, why);
	if (!work.disk->heir) {
		work.disk->heir = mem_strdup(chain->points[0]->name);
		r = backup_point_save(work.point, why);
	}
	r = r ?: write_hidden(&work, chain, blocks, why);
	if (r < 0)
		return r;
	r = carry_sums_over(&work, blocks) ?: backup_blocks_finish(blocks, progress, ret_sum);
	return r < 0 ? explain(&work, r, why) : 0;
}
