/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/delta.h"

#include <errno.h>
#include <libnbd.h>
#include <string.h>
#include <sys/param.h>

#include "backup/chain.h"
#include "backup/damage.h"
#include "backup/image.h"
#include "backup/map.h"
#include "backup/sums.h"
#include "base/mem.h"

enum { BLOCK = 4096, RUN_MAX = BACKUP_EXTENT_MAX / BACKUP_CLUSTER };

struct backup_delta {
	struct backup_image *now, *before; /* before may be NULL */
	uint8_t *clusters;		   /* that may differ */
};

/* The disks can differ only where an image has data that is not in both chains. */
struct fork {
	struct backup_chain now, before;
	size_t n_now, n_before; /* the images above those that they share */
};

static void fork_free(struct fork *fork)
{
	backup_chain_free(&fork->now);
	backup_chain_free(&fork->before);
}

static int fork_read(const struct backup_point *point, const struct backup_point *base,
		     const char *target, struct fork *fork, struct buf *why)
{
	int r = backup_chain_read(point, target, &fork->now, why);

	if (r == 0 && base && backup_point_disk(base, target))
		r = backup_chain_read(base, target, &fork->before, why);
	fork->n_now = fork->now.n;
	fork->n_before = fork->before.n;
	while (fork->n_now && fork->n_before &&
	       strcmp(fork->now.images[fork->n_now - 1],
		      fork->before.images[fork->n_before - 1]) == 0) {
		fork->n_now--;
		fork->n_before--;
	}
	return r;
}

int backup_delta_check(const struct backup_point *point, const struct backup_point *base,
		       const char *target, const struct backup_progress *progress, struct buf *why)
{
	_cleanup_(fork_free) struct fork fork = { 0 };
	int r = fork_read(point, base, target, &fork, why);

	/* Shared images give the data where only the base has changed. */
	if (r == 0)
		r = backup_sums_check_top(&fork.now, fork.n_before ? fork.now.n : fork.n_now,
					  progress, why);
	return r < 0 ? r : backup_sums_check_top(&fork.before, fork.n_before, progress, why);
}

void backup_delta_free(struct backup_delta *delta)
{
	if (!delta)
		return;
	backup_image_free(delta->now);
	backup_image_free(delta->before);
	free(delta->clusters);
	free(delta);
}

typedef int chain_opener(const struct backup_chain *chain, struct backup_image **ret,
			 struct buf *why);

static int open_both(const struct fork *fork, chain_opener *open_chain, struct backup_delta *delta,
		     struct buf *why)
{
	int r = open_chain(&fork->now, &delta->now, why);

	if (r == 0 && fork->before.n)
		r = open_chain(&fork->before, &delta->before, why);
	if (r == 0)
		delta->clusters = backup_clusters_new(
			MAX(delta->now->size, delta->before ? delta->before->size : 0));
	return r;
}

static int open_stored(const struct fork *fork, const struct backup_progress *progress,
		       struct backup_delta *delta, struct buf *why)
{
	int r = open_both(fork, backup_chain_open_stored, delta, why);

	if (r == 0)
		r = backup_image_mark_top(delta->now, fork->n_now, delta->clusters, progress, why);
	if (r == 0 && fork->n_before)
		r = backup_image_mark_top(delta->before, fork->n_before, delta->clusters, progress,
					  why);
	return r;
}

/* Both points have versions of one inner image. A cluster differs only if its block does. */
static int mark_by_inner_maps(const struct fork *fork, const struct backup_progress *progress,
			      struct backup_delta *delta, struct buf *why)
{
	_cleanup_(backup_delta_freep) struct backup_delta *stored = mem_new(struct backup_delta);
	_cleanup_(backup_map_freep) struct backup_map *now = NULL, *before = NULL;
	int r = open_stored(fork, progress, stored, why);

	if (r < 0)
		return r;
	r = backup_map_open_within(stored->now, &now)
		    ?: backup_map_open_within(stored->before, &before);
	for (uint64_t at = 0; r == 0 && at < backup_clusters_in(delta->now->size); at++) {
		uint64_t block = backup_map_block(now, at);

		if (block != backup_map_block(before, at) ||
		    (block && block < now->blocks && backup_clusters_has(stored->clusters, block)))
			backup_clusters_put(delta->clusters, at);
		if (at % BACKUP_TABLE_CLUSTERS == 0)
			backup_progress_step(progress, 0);
		if (backup_map_table(now, at) == BACKUP_BLOCK_NONE &&
		    backup_map_table(before, at) == BACKUP_BLOCK_NONE)
			at |= BACKUP_TABLE_CLUSTERS - 1;
		r = now->error ?: before->error;
	}
	return r < 0 ? backup_fail(why, r, "the tables of the encrypted image in %s cannot be read",
				   fork->now.images[0])
		     : 0;
}

static int open_decrypted(const struct fork *fork, const char *target,
			  const struct backup_progress *progress, struct backup_delta *delta,
			  struct buf *why)
{
	int r = backup_damage_check_tables(fork->now.points[0], target, progress, why);

	if (r == 0 && fork->before.n)
		r = backup_damage_check_tables(fork->before.points[0], target, progress, why);
	r = r ?: open_both(fork, backup_chain_open, delta, why);
	if (r < 0)
		return r;
	if (delta->now->size != backup_point_disk(fork->now.points[0], target)->size)
		return backup_fail(why, -EBADMSG, "the encrypted image in %s has a wrong size",
				   fork->now.images[0]);
	if (fork->n_now < fork->now.n)
		return mark_by_inner_maps(fork, progress, delta, why);
	r = backup_image_mark(delta->now, BACKUP_EXTENTS_DATA, delta->clusters, progress, why);
	if (r == 0 && delta->before)
		r = backup_image_mark(delta->before, BACKUP_EXTENTS_DATA, delta->clusters, progress,
				      why);
	return r;
}

static int open_delta(const struct backup_point *point, const struct backup_point *base,
		      const char *target, bool decrypts, const struct backup_progress *progress,
		      struct backup_delta **ret, struct buf *why)
{
	_cleanup_(backup_delta_freep) struct backup_delta *delta = mem_new(struct backup_delta);
	_cleanup_(fork_free) struct fork fork = { 0 };
	int r = fork_read(point, base, target, &fork, why);

	if (r == 0)
		r = decrypts ? open_decrypted(&fork, target, progress, delta, why)
			     : open_stored(&fork, progress, delta, why);
	if (r == 0)
		*ret = steal_ptr(delta);
	return r;
}

int backup_delta_open(const struct backup_point *point, const struct backup_point *base,
		      const char *target, const struct backup_progress *progress,
		      struct backup_delta **ret, struct buf *why)
{
	bool decrypts =
		backup_point_is_encrypted(point) || (base && backup_point_is_encrypted(base));

	return open_delta(point, base, target, decrypts, progress, ret, why);
}

int backup_delta_open_stored(const struct backup_point *point, const struct backup_point *base,
			     const char *target, const struct backup_progress *progress,
			     struct backup_delta **ret, struct buf *why)
{
	return open_delta(point, base, target, false, progress, ret, why);
}

/* The next clusters that may differ, from *at on; returns their bytes, or 0 at the end. */
static size_t next_run(const struct backup_delta *delta, uint64_t *at)
{
	uint64_t size = delta->now->size;
	uint64_t end = backup_clusters_next(delta->clusters, *at / BACKUP_CLUSTER,
					    (size + BACKUP_CLUSTER - 1) / BACKUP_CLUSTER);

	if (*at < end * BACKUP_CLUSTER)
		*at = end * BACKUP_CLUSTER;
	for (size_t n = 0; n < RUN_MAX && end * BACKUP_CLUSTER < size &&
			   backup_clusters_has(delta->clusters, end); n++)
		end++;
	end = end * BACKUP_CLUSTER < size ? end * BACKUP_CLUSTER : size;
	return end > *at ? end - *at : 0;
}

uint64_t backup_delta_bytes(const struct backup_delta *delta, uint64_t from)
{
	uint64_t bytes = 0;

	for (size_t len; (len = next_run(delta, &from)); from += len)
		bytes += len;
	return bytes;
}

static int read_padded(struct backup_image *image, uint64_t at, size_t len, uint8_t *to,
		       struct buf *why)
{
	uint64_t left = image && at < image->size ? image->size - at : 0;
	size_t part = left < len ? left : len;

	memset(to + part, 0, len - part);
	if (part && nbd_pread(image->nbd, to, part, at, 0) < 0)
		return backup_image_fail(image, why);
	return 0;
}

/* The part of one cluster from its first block that differs to its last; length 0: none does. */
static struct backup_extent differing(uint64_t at, const uint8_t *now, const uint8_t *before,
				      size_t len)
{
	size_t first = len, end = 0;

	for (size_t i = 0; i < len; i += BLOCK) {
		size_t n = len - i < BLOCK ? len - i : BLOCK;

		if (memcmp(now + i, before + i, n) == 0)
			continue;
		first = first < i ? first : i;
		end = i + n;
	}
	if (!end)
		return (struct backup_extent){ 0 };
	if (!now[0] && memcmp(now, now + 1, len - 1) == 0)
		return (struct backup_extent){ at, len, NULL };
	return (struct backup_extent){ at + first, end - first, now + first };
}

static int give_run(uint64_t at, const uint8_t *now, const uint8_t *before, size_t len,
		    backup_delta_take *take, void *context, struct buf *why)
{
	struct backup_extent open = { 0 };
	int r = 0;

	for (size_t i = 0, n; r == 0 && i < len; i += n) {
		struct backup_extent next;

		n = BACKUP_CLUSTER - (at + i) % BACKUP_CLUSTER;
		n = n < len - i ? n : len - i;
		next = differing(at + i, now + i, before + i, n);
		if (open.length && open.offset + open.length == next.offset &&
		    !open.data == !next.data) {
			open.length += next.length;
			continue;
		}
		if (open.length)
			r = take(context, &open, why);
		open = next;
	}
	return r == 0 && open.length ? take(context, &open, why) : r;
}

int backup_delta_read(struct backup_delta *delta, uint64_t from, backup_delta_take *take,
		      void *context, const struct backup_progress *progress, struct buf *why)
{
	_cleanup_(freep) uint8_t *now = mem_array(BACKUP_EXTENT_MAX, 1);
	_cleanup_(freep) uint8_t *before = mem_array(BACKUP_EXTENT_MAX, 1);
	int r = 0;

	for (size_t len; r == 0 && (len = next_run(delta, &from)); from += len) {
		r = read_padded(delta->now, from, len, now, why);
		if (r == 0)
			r = read_padded(delta->before, from, len, before, why);
		if (r == 0)
			r = give_run(from, now, before, len, take, context, why);
		backup_progress_step(progress, len);
	}
	return r;
}
