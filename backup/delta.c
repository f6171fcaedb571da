/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/delta.h"

#include <libnbd.h>
#include <string.h>

#include "backup/chain.h"
#include "backup/image.h"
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

int backup_delta_open(const struct backup_point *point, const struct backup_point *base,
		      const char *target, const struct backup_progress *progress,
		      struct backup_delta **ret, struct buf *why)
{
	_cleanup_(backup_delta_freep) struct backup_delta *delta = mem_new(struct backup_delta);
	_cleanup_(fork_free) struct fork fork = { 0 };
	int r = fork_read(point, base, target, &fork, why);
	uint64_t size;

	if (r == 0)
		r = backup_chain_open(&fork.now, &delta->now, why);
	if (r == 0 && fork.before.n)
		r = backup_chain_open(&fork.before, &delta->before, why);
	if (r < 0)
		return r;
	size = delta->now->size;
	if (delta->before && delta->before->size > size)
		size = delta->before->size;
	delta->clusters = backup_clusters_new(size);
	r = backup_image_mark_top(delta->now, fork.n_now, delta->clusters, progress, why);
	if (r == 0 && fork.n_before)
		r = backup_image_mark_top(delta->before, fork.n_before, delta->clusters, progress,
					  why);
	if (r == 0)
		*ret = steal_ptr(delta);
	return r;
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
