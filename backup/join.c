/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/join.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "backup/absorb.h"
#include "backup/blocks.h"
#include "backup/copy.h"
#include "backup/headers.h"
#include "backup/map.h"
#include "backup/qcow2.h"
#include "backup/remove.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "file/file.h"

struct join {
	struct backup_chain chain;
	size_t n;
	const char *target;
	const struct backup_progress *progress;
};

static void join_free(struct join *join)
{
	backup_chain_free(&join->chain);
}

/* A store that has no room for the mark is in need of this removal all the more. */
void backup_mark_going(const struct backup_point *point)
{
	_cleanup_(freep) char *mark = mem_printf("%s/" BACKUP_REMOVING, point->path);
	int fd = open(mark, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	closep(&fd);
	file_sync(point->path);
}

/* No image may change without it. Its name is the warning, so its text may find no room. */
static int warn_readers(const struct backup_point *point, struct buf *why)
{
	static const char text[] =
		"Do not extract the disks of this restore point. Its removal has begun, so they\n"
		"may show a mixture of its own and newer data. Do not delete it by hand either:\n"
		"later restore points are intact, and may need its files.\n";
	_cleanup_(freep) char *path = mem_printf("%s/" BACKUP_WARNING, point->path);
	_cleanup_(closep) int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int r = fd < 0 && errno != EEXIST ? -errno : 0;

	if (fd >= 0)
		file_write_all(fd, text, strlen(text));
	r = r ?: file_sync(point->path);
	return r < 0 ? backup_fail_at(why, r, path) : 0;
}

void backup_unmark_going(const struct backup_point *point)
{
	_cleanup_(freep) char *mark = mem_printf("%s/" BACKUP_REMOVING, point->path);
	_cleanup_(freep) char *warning = mem_printf("%s/" BACKUP_WARNING, point->path);

	unlink(warning);
	unlink(mark);
}

bool backup_is_going(const struct backup_point *point)
{
	_cleanup_(freep) char *mark = mem_printf("%s/" BACKUP_REMOVING, point->path);
	_cleanup_(freep) char *warning = mem_printf("%s/" BACKUP_WARNING, point->path);

	for (size_t i = 0; i < point->n_disks; i++)
		if (point->disks[i].heir)
			return true;
	return access(mark, F_OK) == 0 || access(warning, F_OK) == 0;
}

static const struct backup_disk *lowest_disk(const struct join *join)
{
	return backup_point_disk(join->chain.points[join->n - 1], join->target);
}

/*
 * The record names both images while one replaces the other; point.c sees which one is there.
 * reused: the file that the image has been so far, whose weekly check goes on; NULL: it is new.
 */
static int switch_image(const struct join *join, const char *joined, const struct backup_sum *sum,
			const struct backup_file *reused, struct buf *why)
{
	const char *point_path = join->chain.points[0]->path, *image = join->chain.images[0];
	_cleanup_(backup_point_freep) struct backup_point *before = NULL, *after = NULL;
	int r = backup_point_read(point_path, &before, why);
	struct backup_disk *disk;

	if (r < 0)
		return r;
	disk = backup_point_disk(before, join->target);
	if (!disk)
		return backup_fail(why, -ESTALE, "%s has changed in the meantime", point_path);
	free(disk->next_parent);
	disk->next_parent = mem_strdup(lowest_disk(join)->parent);
	disk->next_sum = *sum;
	if (reused) {
		backup_point_image(before, join->target)->checked_ms = reused->checked_ms;
		backup_point_image(before, join->target)->checked_blocks = reused->checked_blocks;
		backup_point_image(before, join->target)->is_damaged = reused->is_damaged;
	}
	r = backup_point_save(before, why);
	if (r < 0)
		return r;
	r = file_rename(joined, image);
	if (r < 0)
		return backup_fail_at(why, r, image);
	backup_blocks_follow(joined, image);
	r = backup_point_read(point_path, &after, why);
	r = r ?: backup_point_save(after, why);
	if (r == 0)
		backup_headers_save(after, join->progress);
	return r;
}

static int explain(const struct join *join, int error, const struct buf *failure, struct buf *why)
{
	if (error != -ENOSPC)
		return backup_fail(why, error, "%s", buf_str(failure));
	return backup_fail(why, error,
			   "the backup store is too full to merge %s" BACKUP_IMAGE_ENDING " of "
			   "backups %s and %s: free up space there", join->target,
			   join->chain.points[join->n - 1]->name, join->chain.points[0]->name);
}

/* ---------------------------------------------------------------- into a new image */

static int write_joined(const struct join *join, const char *path, struct backup_sum *ret_sum,
			struct buf *why)
{
	_cleanup_(freep) char *backing =
		backup_qcow2_backing(lowest_disk(join)->parent, join->target);
	_cleanup_(backup_image_freep) struct backup_image *source = NULL;
	_cleanup_(freep) uint8_t *changed = NULL;
	bool has_block_sums = join->chain.points[0]->has_block_sums;
	int r = backup_chain_open_stored(&join->chain, &source, why);

	if (r < 0)
		return r;
	changed = backup_clusters_new(source->size);
	r = backup_image_mark_top(source, join->n, changed, join->progress, why);
	return r ?: backup_copy_run(&(struct backup_copy){ source, path, backing, changed, 0,
							   join->progress, 0, has_block_sums },
				    ret_sum, why);
}

static int join_by_copy(const struct join *join, struct buf *why)
{
	_cleanup_(freep) char *joined = backup_path_scratch(join->chain.images[0]);
	_cleanup_(buf_free) struct buf failure = { 0 };
	struct backup_sum sum;
	int r = 0, copied = write_joined(join, joined, &sum, &failure);

	if (copied < 0)
		unlink(joined);
	/* The sums are checked last, so that no damage until then gets a fresh one. */
	if (copied != -ENOSPC)
		r = backup_sums_check_top(&join->chain, join->n, join->progress, why);
	if (r == 0)
		r = copied < 0 ? explain(join, copied, &failure, why)
			       : switch_image(join, joined, &sum, NULL, why);
	if (r < 0) {
		unlink(joined);
		backup_blocks_follow(joined, NULL);
	}
	return r;
}

/* ---------------------------------------------------------------- into the lowest image */

static size_t count_children(const struct backup_catalogue *catalogue, const char *name,
			     const char *target)
{
	size_t n = 0;

	for (size_t i = 0; i < catalogue->n; i++) {
		const struct backup_disk *disk = backup_point_disk(catalogue->points[i], target);
		_cleanup_(buf_free) struct buf why = { 0 };

		n += catalogue->points[i]->flaw
			     ? backup_refuse_if_needed(catalogue->points[i], name, &why) < 0
			     : disk && strcmp(disk->parent, name) == 0;
	}
	return n;
}

/* Another point may see the image through a branch, and a copy of the store by a hard link. */
static bool may_reuse(const struct backup_catalogue *catalogue, const struct join *join)
{
	struct backup_point *const *points = join->chain.points;
	struct stat st;

	for (size_t i = 1; i < join->n; i++)
		if (count_children(catalogue, points[i]->name, join->target) != 1)
			return false;
	return points[0]->has_block_sums && points[join->n - 1]->has_block_sums &&
	       lstat(join->chain.images[join->n - 1], &st) == 0 && st.st_nlink == 1;
}

/* A file never shrinks in place, so one that the guest has mostly cleared is copied. */
static bool is_worth_a_copy(const struct join *join)
{
	enum { SMALL_BLOCKS = 64 };
	_cleanup_(backup_map_freep) struct backup_map *map = NULL;
	uint64_t used = 0, bytes = 0;
	struct statvfs room;

	if (backup_map_open(join->chain.images[join->n - 1], &map) < 0)
		return false;
	for (uint64_t at = 0, block; backup_map_next(map, &at, &block); at++) {
		used += block != BACKUP_BLOCK_ZEROS;
		backup_progress_step(join->progress, 0);
	}
	used += map->clusters / BACKUP_TABLE_CLUSTERS + SMALL_BLOCKS;
	for (size_t i = 0; i < join->n - 1; i++)
		bytes += backup_point_image(join->chain.points[i], join->target)->sum.length;
	return map->blocks > 4 * used && statvfs(join->chain.images[0], &room) == 0 &&
	       (uint64_t)room.f_bavail * room.f_frsize > 2 * (bytes + used * BACKUP_CLUSTER);
}

static int prepare_in_place(const struct join *join, uint64_t *room_bytes, struct buf *why)
{
	_cleanup_(buf_free) struct buf failure = { 0 };
	int r = backup_absorb_prepare(&join->chain, join->n, join->target, join->progress,
				      room_bytes, &failure);

	return r < 0 ? explain(join, r, &failure, why) : 0;
}

static int join_in_place(const struct join *join, struct buf *why)
{
	const struct backup_chain *chain = &join->chain;
	int r = prepare_in_place(join, &(uint64_t){ 0 }, why);
	_cleanup_(buf_free) struct buf failure = { 0 };
	struct backup_sum sum = { 0 };

	if (r < 0)
		return r;
	for (size_t i = 1; r == 0 && i < join->n; i++) {
		backup_mark_going(chain->points[i]);
		r = warn_readers(chain->points[i], &failure);
	}
	r = r ?: backup_absorb(chain, join->n, join->target, join->progress, &sum, &failure);
	if (r < 0)
		return explain(join, r, &failure, why);
	return switch_image(join, chain->images[join->n - 1], &sum,
			    backup_point_image(chain->points[join->n - 1], join->target), why);
}

int backup_join_finish(const struct backup_point *point, const struct backup_progress *progress,
		       struct buf *why)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < point->n_disks; i++) {
		const struct backup_disk *disk = &point->disks[i];
		_cleanup_(join_free) struct join join = { .target = disk->target, progress };

		if (!disk->heir)
			continue;
		r = backup_absorb_find(point, disk, &join.chain, &join.n, why);
		r = r == -ENOENT ? 0 : r ?: join_in_place(&join, why);
	}
	return r;
}

/* ---------------------------------------------------------------- either way */

/* An absorbing image is true only below the very images that it is taking in. */
static int refuse_if_absorbing(const struct join *join, struct buf *why)
{
	struct backup_point *const *points = join->chain.points;

	for (size_t i = 1; i < join->chain.n; i++) {
		const char *heir = backup_point_disk(points[i], join->target)->heir;

		for (size_t k = 0; heir && k < join->n; k++)
			if (strcmp(points[k]->name, heir) == 0)
				return backup_fail(why, -EINPROGRESS,
						   "the removal of %s has not finished",
						   points[i]->name);
	}
	return 0;
}

/* Nothing is left to join if the chain is shorter than n afterwards. */
static int join_begin(const struct backup_point *child, struct join *join, struct buf *why)
{
	int r = backup_chain_read(child, join->target, &join->chain, why);

	if (r < 0 || join->chain.n < join->n)
		return r;
	r = refuse_if_absorbing(join, why);
	/* Known damage is not copied each night in vain; the file may have been mended, though. */
	for (size_t i = 0; r == 0 && i < join->n; i++) {
		const struct backup_point *point = join->chain.points[i];
		struct backup_file *file = backup_point_image(point, join->target);

		if (file->is_damaged)
			r = backup_sums_check_file(point, file->name, join->progress, why);
		file->is_damaged = false;
	}
	return r;
}

/* Does what harms no point. Returns 1 if a join in place is left to do. room_bytes may be NULL. */
static int copy_or_prepare(const struct backup_catalogue *catalogue,
			   const struct backup_join_order *order, uint64_t *room_bytes,
			   const struct backup_progress *progress, struct buf *why)
{
	_cleanup_(join_free) struct join join = { .n = order->n, order->target, progress };
	int r = join_begin(order->child, &join, why);

	if (r < 0 || join.chain.n < join.n)
		return r;
	if (!catalogue || !may_reuse(catalogue, &join) || is_worth_a_copy(&join))
		return join_by_copy(&join, why);
	return (room_bytes ? prepare_in_place(&join, room_bytes, why) : 0) ?: 1;
}

int backup_join_going(const struct backup_catalogue *catalogue,
		      const struct backup_join_order *orders, size_t n,
		      const struct backup_progress *progress, struct buf *why)
{
	_cleanup_(freep) bool *is_left = mem_new_array(bool, n);
	uint64_t room_bytes = 0;
	int r = 0;

	for (size_t i = 0; r >= 0 && i < n; i++) {
		r = copy_or_prepare(catalogue, &orders[i], n > 1 ? &room_bytes : NULL, progress,
				    why);
		is_left[i] = r > 0;
	}
	for (size_t i = 0; r >= 0 && i < n; i++) {
		_cleanup_(join_free) struct join join = { .n = orders[i].n, orders[i].target,
							  progress };

		if (is_left[i] && (r = join_begin(orders[i].child, &join, why)) == 0 &&
		    join.chain.n >= join.n)
			r = join_in_place(&join, why);
	}
	return r;
}

int backup_join(const struct backup_point *child, const char *target, size_t n,
		const struct backup_progress *progress, struct buf *why)
{
	return copy_or_prepare(NULL, &(struct backup_join_order){ child, target, n }, NULL,
			       progress, why);
}
