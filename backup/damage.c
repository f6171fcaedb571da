/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/damage.h"

#include <string.h>
#include <sys/param.h>

#include <errno.h>
#include <string.h>

#include "backup/blocks.h"
#include "backup/keys.h"
#include "backup/map.h"
#include "backup/sums.h"
#include "base/mem.h"

/* The damaged blocks of a file. Those from the end on count as damaged. */
struct bad_blocks {
	uint8_t *set; /* NULL: none before the end is */
	uint64_t end;
};

/* Both are sets of that many clusters. */
struct findings {
	uint8_t *damaged;
	uint8_t *given; /* by an image further up, so that lower ones do not matter */
	uint64_t clusters;
};

static void findings_free(struct findings *findings)
{
	free(findings->damaged);
	free(findings->given);
}

static struct findings findings_for(uint64_t size)
{
	return (struct findings){ backup_clusters_new(size), backup_clusters_new(size),
				  backup_clusters_in(size) };
}

static bool is_bad(struct bad_blocks bad, uint64_t block)
{
	return block >= bad.end || (bad.set && backup_clusters_has(bad.set, block));
}

static void blame_all_the_rest(struct findings *findings)
{
	for (uint64_t i = 0; i * 8 < findings->clusters; i++)
		findings->damaged[i] |= (uint8_t)~findings->given[i];
}

/* A damaged table says nothing true about any cluster below it. */
static void blame_clusters(struct backup_map *map, struct bad_blocks bad, struct findings *findings)
{
	bool has_root = !is_bad(bad, 0);

	for (uint64_t i = 0; i < map->l1_blocks; i++)
		has_root &= !is_bad(bad, map->l1_block + i);
	if (!has_root)
		blame_all_the_rest(findings);
	for (uint64_t at = 0; has_root && at < findings->clusters; at++) {
		uint64_t table = backup_map_table(map, at), block;

		if (table == BACKUP_BLOCK_NONE) {
			at |= BACKUP_TABLE_CLUSTERS - 1;
			continue;
		}
		block = is_bad(bad, table) ? BACKUP_BLOCK_BAD : backup_map_block(map, at);
		if (block == BACKUP_BLOCK_NONE || backup_clusters_has(findings->given, at))
			continue;
		backup_clusters_put(findings->given, at);
		if (block != BACKUP_BLOCK_ZEROS && is_bad(bad, block))
			backup_clusters_put(findings->damaged, at);
	}
}

static int find_bad_blocks(const struct backup_point *point, const char *target, const char *path,
			   const struct backup_progress *progress, struct bad_blocks *ret,
			   struct buf *why)
{
	const struct backup_file *file = backup_point_image(point, target);
	_cleanup_(backup_blocks_freep) struct backup_blocks *blocks = NULL;
	size_t before = why->len;
	int r;

	if (!point->has_block_sums || backup_point_disk(point, target)->heir ||
	    backup_blocks_open(path, &file->sum, progress, &blocks) < 0) {
		r = backup_sums_check_file(point, file->name, progress, why);
		ret->end = r == 0 ? BACKUP_BLOCK_BAD : 0;
		if (r == -EBADMSG)
			buf_truncate(why, before);
		return r == -EBADMSG ? 0 : r;
	}
	*ret = (struct bad_blocks){ backup_clusters_new(file->sum.length),
				    backup_clusters_in(file->sum.length) };
	for (uint64_t block = 0; block < ret->end; block++) {
		r = backup_blocks_check(blocks, block);
		if (r == -EBADMSG)
			backup_clusters_put(ret->set, block);
		else if (r < 0)
			return backup_fail_at(why, r, path);
		backup_progress_step(progress, BACKUP_CLUSTER);
	}
	return 0;
}

static int survey_chain(const struct backup_chain *chain, const char *target,
			const struct backup_progress *progress, struct findings *findings,
			struct buf *why)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < chain->n; i++) {
		_cleanup_(backup_map_freep) struct backup_map *map = NULL;
		const char *path = chain->images[i];
		struct bad_blocks bad = { 0 };

		r = find_bad_blocks(chain->points[i], target, path, progress, &bad, why);
		if (r == 0 && backup_map_open(path, &map) == 0)
			blame_clusters(map, bad, findings);
		else
			blame_all_the_rest(findings);
		free(bad.set);
		if (strcmp(backup_point_disk(chain->points[i], target)->parent,
			   i + 1 < chain->n ? chain->points[i + 1]->name : "") != 0)
			blame_all_the_rest(findings);
	}
	return r;
}

/* Most of that area is unused, so only QEMU can tell whether the damage has hit the key. */
static int check_key_slot(const struct backup_chain *chain, const struct backup_map *map,
			  const struct findings *outer, struct buf *why)
{
	uint64_t end = MIN(map->luks_block + map->luks_blocks, outer->clusters);
	_cleanup_(backup_image_freep) struct backup_image *inner = NULL;
	_cleanup_(buf_free) struct buf failure = { 0 };

	if (backup_clusters_next(outer->damaged, map->luks_block, end) >= end ||
	    !backup_keys_open(chain->points[0]) || backup_chain_open(chain, &inner, &failure) == 0)
		return 0;
	return backup_fail(why, -EBADMSG,
			   "%s cannot be decrypted, although the passphrase is right: its LUKS key "
			   "slot is damaged or lost, and has no usable copy. Restore from a vault, "
			   "or from a copy of the backup store", chain->images[0]);
}

/* The damaged clusters of the store's images are damaged blocks of the inner image. */
static int survey_inner(const struct backup_chain *chain, const struct findings *outer,
			struct findings *inner, struct buf *why)
{
	_cleanup_(backup_image_freep) struct backup_image *stored = NULL;
	_cleanup_(backup_map_freep) struct backup_map *map = NULL;
	int r = backup_chain_open_stored(chain, &stored, why);

	if (r < 0)
		return r;
	if (backup_map_open_within(stored, &map) < 0)
		return backup_fail(why, -EBADMSG, "the encrypted image in %s has lost its header",
				   chain->images[0]);
	blame_clusters(map, (struct bad_blocks){ outer->damaged, outer->clusters }, inner);
	return check_key_slot(chain, map, outer, why);
}

int backup_damage_find(const struct backup_chain *chain, const char *target,
		       const struct backup_progress *progress, uint8_t **ret, struct buf *why)
{
	const struct backup_point *point = chain->points[0];
	const struct backup_disk *disk = backup_point_disk(point, target);
	_cleanup_(findings_free) struct findings outer = { 0 }, inner = { 0 };
	int r;

	if (backup_point_image_size(point, disk) > BACKUP_DISK_MAX)
		return backup_fail(why, -EBADMSG, "%s has an impossible size", chain->images[0]);
	outer = findings_for(backup_point_image_size(point, disk));
	r = survey_chain(chain, target, progress, &outer, why);
	if (r == 0 && backup_point_is_encrypted(point)) {
		inner = findings_for(disk->size);
		r = survey_inner(chain, &outer, &inner, why);
	}
	if (r == 0)
		*ret = inner.damaged ? steal_ptr(inner.damaged) : steal_ptr(outer.damaged);
	return r;
}

/* ---------------------------------------------------------------- before an increment */

/* Marks nothing if the inner image does not open, so that all of it is checked then. */
static void mark_inner_data(const struct backup_chain *chain, struct findings *outer,
			    const struct backup_progress *progress)
{
	_cleanup_(backup_image_freep) struct backup_image *stored = NULL;
	_cleanup_(backup_map_freep) struct backup_map *map = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };

	if (backup_chain_open_stored(chain, &stored, &why) < 0 ||
	    backup_map_open_within(stored, &map) < 0)
		return;
	for (uint64_t at = 0, block; backup_map_next(map, &at, &block); at++) {
		if (block != BACKUP_BLOCK_ZEROS && block < outer->clusters)
			backup_clusters_put(outer->given, block);
		backup_progress_step(progress, 0);
	}
}

/* Checks the image's own tables, and those of its clusters that are not given yet. */
static int check_rest(const struct backup_chain *chain, size_t index, const char *target,
		      struct findings *findings, const struct backup_progress *progress)
{
	const struct backup_sum *sum = &backup_point_image(chain->points[index], target)->sum;
	_cleanup_(backup_blocks_freep) struct backup_blocks *blocks = NULL;
	_cleanup_(backup_map_freep) struct backup_map *map = NULL;
	int r = backup_blocks_open(chain->images[index], sum, progress, &blocks)
			?: backup_map_open(chain->images[index], &map);

	for (uint64_t i = 0; r == 0 && i <= map->l1_blocks; i++)
		r = backup_blocks_check(blocks, i ? map->l1_block + i - 1 : 0);
	for (uint64_t at = 0; r == 0 && at < map->clusters; at += BACKUP_TABLE_CLUSTERS) {
		if (backup_map_table(map, at) != BACKUP_BLOCK_NONE)
			r = backup_blocks_check(blocks, backup_map_table(map, at));
		backup_progress_step(progress, 0);
	}
	for (uint64_t at = 0, block;
	     r == 0 && backup_map_next(map, &at, &block) && at < findings->clusters; at++) {
		if (block != BACKUP_BLOCK_ZEROS && !backup_clusters_has(findings->given, at))
			r = backup_blocks_check(blocks, block);
		backup_clusters_put(findings->given, at);
		backup_progress_step(progress, 0);
	}
	return r ?: map->error;
}

int backup_damage_check_tables(const struct backup_point *point, const char *target,
			       const struct backup_progress *progress, struct buf *why)
{
	_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
	_cleanup_(findings_free) struct findings outer = { 0 };
	int r = backup_point_is_encrypted(point) ? backup_chain_read(point, target, &chain, why)
						 : 0;

	if (!chain.n)
		return r;
	outer = findings_for(MIN(backup_point_image_size(point, backup_point_disk(point, target)),
				 BACKUP_DISK_MAX));
	mark_inner_data(&chain, &outer, progress);
	for (size_t i = 0; r == 0 && i < chain.n; i++)
		if (check_rest(&chain, i, target, &outer, progress) < 0)
			r = backup_sums_check_file(chain.points[i],
						   strrchr(chain.images[i], '/') + 1, progress,
						   why);
	return r;
}
