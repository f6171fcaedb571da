/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/copy.h"

#include <errno.h>
#include <libnbd.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "backup/blocks.h"
#include "backup/encrypted.h"
#include "backup/map.h"
#include "backup/sums.h"
#include "base/mem.h"
#include "process/clock.h"

enum {
	RUN_MAX = 32,		 /* clusters that are read at once */
	WRITES_MAX = 8,		 /* that the store works on while the next run is read */
	FLUSH_BYTES = 256 << 20, /* so that the last flush does not look like a store that hangs */
	NAP_MS = 200,
	/* A copy that rests also takes smaller steps: a guest's flush may have to wait for one. */
	GENTLE_RUN_MAX = 8,
	GENTLE_FLUSH_BYTES = 4 << 20,
};

enum deed { SKIP, ZERO, COPY };

struct pass {
	const struct backup_copy *copy;
	struct backup_image *target;
	uint8_t *source_data, *backing_data; /* sets of clusters */
	uint8_t *now, *before;		     /* the content of a run */
	uint8_t *ahead;			     /* and of the next one */
	int64_t ahead_cookie;		     /* of its read; 0: none was begun */
	uint64_t due_us, unflushed;
	uint64_t awake_us; /* it has worked since then */
	bool is_in_place;
	FILE *written; /* a struct written for each whole cluster; NULL: nobody needs these */
};

/* A cluster is summed while it is in memory. QEMU chooses its block, which is looked up later. */
struct written {
	uint64_t cluster, sum;
};

static int await_read(struct nbd_handle *nbd, int64_t cookie)
{
	int r = cookie < 0 ? -1 : 0;

	while (r == 0 && (r = nbd_aio_command_completed(nbd, (uint64_t)cookie)) == 0)
		r = nbd_poll(nbd, -1) < 0 ? -1 : 0;
	return r;
}

static void pass_free(struct pass *pass)
{
	/* The source outlives the pass, and would write to a buffer that is gone. */
	if (pass->ahead_cookie)
		await_read(pass->copy->source->nbd, pass->ahead_cookie);
	free(pass->ahead);
	backup_image_free(pass->target);
	free(pass->source_data);
	free(pass->backing_data);
	free(pass->now);
	free(pass->before);
	if (pass->written)
		fclose(pass->written);
}

static struct pass pass_of(const struct backup_copy *copy)
{
	return (struct pass){ .copy = copy,
			      .source_data = backup_clusters_new(copy->source->size),
			      .backing_data = backup_clusters_new(copy->source->size),
			      .now = mem_array(RUN_MAX, BACKUP_CLUSTER),
			      .ahead = mem_array(RUN_MAX, BACKUP_CLUSTER),
			      .before = mem_array(RUN_MAX, BACKUP_CLUSTER),
			      .awake_us = clock_us() };
}

/* The disk may end within a cluster. */
static size_t bytes_of(const struct backup_copy *copy, uint64_t first, uint64_t n)
{
	uint64_t left = copy->source->size - first * BACKUP_CLUSTER;

	return n * BACKUP_CLUSTER < left ? n * BACKUP_CLUSTER : left;
}

static bool is_read(const struct backup_copy *copy, const uint8_t *data, uint64_t index)
{
	return backup_clusters_has(data, index) &&
	       (!copy->changed || backup_clusters_has(copy->changed, index));
}

int backup_copy_measure(const struct backup_copy *copy, uint64_t *ret_bytes, struct buf *why)
{
	_cleanup_(freep) uint8_t *data = backup_clusters_new(copy->source->size);
	int r = backup_image_mark(copy->source, BACKUP_EXTENTS_DATA, data, copy->progress, why);
	uint64_t all = backup_clusters_in(copy->source->size), bytes = 0;

	if (r < 0)
		return r;
	for (uint64_t i = 0; (i = backup_clusters_next(data, i, all)) < all; i++)
		if (is_read(copy, data, i))
			bytes += bytes_of(copy, i, 1);
	*ret_bytes = bytes;
	return 0;
}

/* Holes need no bitmap, which knows nothing of a disk that has shrunk and grown again. */
static enum deed deed_unread(const struct pass *pass, uint64_t index)
{
	if (is_read(pass->copy, pass->source_data, index))
		return COPY;
	if (pass->is_in_place && !backup_clusters_has(pass->copy->changed, index))
		return SKIP;
	return !backup_clusters_has(pass->source_data, index) &&
			       backup_clusters_has(pass->backing_data, index)
		       ? ZERO
		       : SKIP;
}

static enum deed deed_read(const struct pass *pass, uint64_t first, uint64_t i)
{
	const uint8_t *now = pass->now + i * BACKUP_CLUSTER;
	size_t len = bytes_of(pass->copy, first + i, 1);
	bool had_data = backup_clusters_has(pass->backing_data, first + i);

	if (!now[0] && memcmp(now, now + 1, len - 1) == 0)
		return had_data ? ZERO : SKIP;
	if (had_data && !pass->copy->changed &&
	    memcmp(now, pass->before + i * BACKUP_CLUSTER, len) == 0)
		return SKIP;
	return COPY;
}

static bool is_gentle(const struct backup_copy *copy)
{
	return copy->duty_percent > 0 && copy->duty_percent < 100;
}

uint64_t backup_copy_rest_us(unsigned int duty_percent, uint64_t worked_us)
{
	uint64_t rest_us;

	if (duty_percent == 0 || duty_percent >= 100)
		return 0;
	rest_us = worked_us * (100 - duty_percent) / duty_percent;
	return rest_us < NAP_MS * 1000 ? rest_us : NAP_MS * 1000;
}

void backup_copy_rest(unsigned int duty_percent, uint64_t *awake_us)
{
	uint64_t rest_us = backup_copy_rest_us(duty_percent, clock_us() - *awake_us);

	if (rest_us)
		clock_sleep_us(rest_us);
	*awake_us = clock_us();
}

/* Waits until all data is sent, so that its buffer is free, and at most n writes are open. */
static int await_writes(struct nbd_handle *nbd, int n)
{
	int64_t cookie;

	while (nbd_aio_get_direction(nbd) & LIBNBD_AIO_DIRECTION_WRITE || !nbd_aio_is_ready(nbd) ||
	       nbd_aio_in_flight(nbd) > n)
		if (nbd_poll(nbd, -1) < 0)
			return -1;
	while ((cookie = nbd_aio_peek_command_completed(nbd)) > 0)
		if (nbd_aio_command_completed(nbd, (uint64_t)cookie) < 0)
			return -1;
	return 0;
}

static int write_run(struct pass *pass, uint64_t first, const uint8_t *data, size_t len)
{
	struct nbd_handle *nbd = pass->target->nbd;

	/* After an error here, the sums are read from the image. */
	for (uint64_t i = 0; pass->written && i < len / BACKUP_CLUSTER; i++)
		fwrite(&(struct written){ first + i, backup_block_sum(data + i * BACKUP_CLUSTER) },
		       sizeof(struct written), 1, pass->written);
	pass->unflushed += len;
	if (nbd_aio_pwrite(nbd, data, len, first * BACKUP_CLUSTER, NBD_NULL_COMPLETION, 0) < 0)
		return -1;
	return await_writes(nbd, is_gentle(pass->copy) ? 0 : WRITES_MAX);
}

static int put_run(struct pass *pass, enum deed deed, uint64_t first, uint64_t n,
		   const uint8_t *data, struct buf *why)
{
	size_t len = bytes_of(pass->copy, first, n);
	struct nbd_handle *nbd = pass->target->nbd;
	int r;

	if (deed == SKIP)
		return 0;
	r = deed == ZERO ? nbd_zero(nbd, len, first * BACKUP_CLUSTER, 0)
			 : write_run(pass, first, data, len);
	if (r == 0 &&
	    pass->unflushed >= (is_gentle(pass->copy) ? GENTLE_FLUSH_BYTES : FLUSH_BYTES)) {
		pass->unflushed = 0;
		r = nbd_flush(nbd, 0);
	}
	backup_progress_step(pass->copy->progress, 0);
	return r < 0 ? backup_image_fail(pass->target, why) : 0;
}

/* Time that was lost elsewhere is not made up for by a burst. */
static void keep_rate(struct pass *pass, size_t len)
{
	uint64_t now_us = clock_us();

	if (!pass->copy->rate)
		return;
	if (pass->due_us < now_us)
		pass->due_us = now_us;
	for (; now_us < pass->due_us; now_us = clock_us()) {
		uint64_t left_ms = (pass->due_us - now_us + 999) / 1000;

		clock_sleep(left_ms < NAP_MS ? left_ms : NAP_MS);
		backup_progress_step(pass->copy->progress, 0);
		pass->awake_us = clock_us();
	}
	pass->due_us += len * UINT64_C(1000000) / pass->copy->rate;
}

/*
 * Fills pass->now. Unless the copy is to be slow, it also begins to read the next run, if that has
 * the full length and follows at once; copy_all() then asks for exactly that one.
 */
static int read_run(struct pass *pass, uint64_t first, uint64_t n)
{
	const struct backup_copy *copy = pass->copy;
	struct nbd_handle *nbd = copy->source->nbd;
	int64_t cookie = pass->ahead_cookie;
	uint8_t *spare = pass->now;
	uint64_t next = first + n;
	bool goes_on = !is_gentle(copy) && !copy->rate &&
		       next + RUN_MAX <= backup_clusters_in(copy->source->size);

	pass->now = pass->ahead;
	pass->ahead = spare;
	if (!cookie)
		cookie = nbd_aio_pread(nbd, pass->now, bytes_of(copy, first, n),
				       first * BACKUP_CLUSTER, NBD_NULL_COMPLETION, 0);
	for (uint64_t i = 0; goes_on && i < RUN_MAX; i++)
		goes_on = deed_unread(pass, next + i) == COPY;
	pass->ahead_cookie = 0;
	if (goes_on)
		pass->ahead_cookie = nbd_aio_pread(nbd, spare, bytes_of(copy, next, RUN_MAX),
						   next * BACKUP_CLUSTER, NBD_NULL_COMPLETION, 0);
	return await_read(nbd, cookie);
}

static int copy_run(struct pass *pass, uint64_t first, uint64_t n, struct buf *why)
{
	const struct backup_copy *copy = pass->copy;
	size_t len = bytes_of(copy, first, n);
	enum deed deeds[RUN_MAX];
	int r = 0;

	keep_rate(pass, len);
	if (read_run(pass, first, n) < 0)
		return backup_image_fail(copy->source, why);
	/* The target shows its backing file wherever it has not been written yet. */
	if (!copy->changed && *copy->backing &&
	    nbd_pread(pass->target->nbd, pass->before, len, first * BACKUP_CLUSTER, 0) < 0)
		return backup_image_fail(pass->target, why);
	for (uint64_t i = 0; i < n; i++)
		deeds[i] = deed_read(pass, first, i);
	for (uint64_t i = 0, end; r == 0 && i < n; i = end) {
		for (end = i + 1; end < n && deeds[end] == deeds[i]; end++)
			;
		r = put_run(pass, deeds[i], first + i, end - i, pass->now + i * BACKUP_CLUSTER,
			    why);
	}
	backup_progress_step(copy->progress, len);
	backup_copy_rest(copy->duty_percent, &pass->awake_us);
	return r;
}

static int copy_all(struct pass *pass, struct buf *why)
{
	const struct backup_copy *copy = pass->copy;
	uint64_t all = backup_clusters_in(copy->source->size);
	uint64_t most = is_gentle(copy) ? GENTLE_RUN_MAX : RUN_MAX;
	int r = backup_image_mark(copy->source, BACKUP_EXTENTS_DATA, pass->source_data,
				  copy->progress, why);

	if (r == 0 && (pass->is_in_place || *copy->backing))
		r = backup_image_mark(pass->target, BACKUP_EXTENTS_DATA, pass->backing_data,
				      copy->progress, why);
	if (copy->rate && copy->rate / 8 < most * BACKUP_CLUSTER)
		most = backup_clusters_in(copy->rate / 8 + 1);
	for (uint64_t i = 0, end, in_source = 0, in_backing = 0; r == 0; i = end) {
		enum deed deed;

		in_source = backup_clusters_next(pass->source_data, MAX(i, in_source), all);
		in_backing = backup_clusters_next(pass->backing_data, MAX(i, in_backing), all);
		i = MIN(in_source, in_backing);
		if (i == all)
			break;
		deed = deed_unread(pass, i);
		for (end = i + 1; end < all && end - i < most && deed_unread(pass, end) == deed;)
			end++;
		r = deed == COPY ? copy_run(pass, i, end - i, why)
				 : put_run(pass, deed, i, end - i, NULL, why);
	}
	if (r == 0 && await_writes(pass->target->nbd, 0) < 0)
		return backup_image_fail(pass->target, why);
	return r ?: backup_image_finish(pass->target, why);
}

static void on_summed(void *context, uint64_t bytes)
{
	struct pass *pass = context;

	backup_progress_step(pass->copy->progress, 0);
	backup_copy_rest(pass->copy->duty_percent, &pass->awake_us);
}

/* The sums of a huge disk would not fit into memory. */
static FILE *open_nameless(const char *beside)
{
	_cleanup_(freep) char *path = backup_path_scratch(beside);
	FILE *file = fopen(path, "w+xe");

	unlink(path);
	return file;
}

static int place_sums(struct pass *pass, struct backup_blocks *blocks)
{
	_cleanup_(backup_map_freep) struct backup_map *map = NULL;
	struct written one;
	int r;

	if (!pass->written || fseek(pass->written, 0, SEEK_SET) < 0 || ferror(pass->written))
		return 0;
	r = backup_map_open(pass->copy->path, &map);
	while (r == 0 && fread(&one, sizeof(one), 1, pass->written) == 1) {
		uint64_t block = backup_map_block(map, one.cluster);

		r = block && block < map->blocks ? backup_blocks_set(blocks, block, one.sum) : -EIO;
		backup_progress_step(pass->copy->progress, 0);
	}
	return r;
}

static int sum_image(struct pass *pass, struct backup_sum *ret)
{
	_cleanup_(backup_blocks_freep) struct backup_blocks *blocks = NULL;
	const struct backup_progress resting = { on_summed, pass };
	int r;

	if (!pass->copy->has_block_sums)
		return backup_sum_file(pass->copy->path, &resting, ret);
	r = backup_blocks_edit(pass->copy->path, &blocks) ?: place_sums(pass, blocks);
	return r ?: backup_blocks_finish(blocks, &resting, ret);
}

int backup_copy_run(const struct backup_copy *copy, struct backup_sum *ret_sum, struct buf *why)
{
	_cleanup_(pass_free) struct pass pass = pass_of(copy);
	uint64_t size = copy->source->size;
	int r = copy->encryption
			? backup_encrypted_create(copy->path, copy->backing, size, copy->encryption,
						  &pass.target, why)
			: backup_image_create(copy->path, copy->backing, size, &pass.target, why);

	if (r < 0)
		return r;
	if (copy->has_block_sums && !copy->encryption)
		pass.written = open_nameless(copy->path);
	r = copy_all(&pass, why);
	if (r < 0)
		return r;
	r = sum_image(&pass, ret_sum);
	return r < 0 ? backup_fail_at(why, r, copy->path) : 0;
}

int backup_copy_onto(const struct backup_copy *copy, struct backup_blocks *blocks, struct buf *why)
{
	_cleanup_(pass_free) struct pass pass = pass_of(copy);
	int r = backup_image_edit(copy->path, copy->path, NULL, &pass.target, why);

	if (r < 0)
		return r;
	if (pass.target->size != copy->source->size)
		return backup_fail(why, -EBADMSG, "the size of %s has changed", copy->path);
	pass.is_in_place = true;
	pass.written = open_nameless(copy->path);
	r = copy_all(&pass, why);
	if (r < 0)
		return r;
	r = place_sums(&pass, blocks);
	return r < 0 ? backup_fail_at(why, r, copy->path) : 0;
}
