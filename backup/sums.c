/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/sums.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/absorb.h"
#include "backup/blocks.h"
#include "backup/bypass.h"
#include "backup/chain.h"
#include "backup/store.h"
#include "backup/sum_mark.h"
#include "base/mem.h"
#include "file/file.h"
#include "process/clock.h"

enum { PART = 1 << 20, CHECK_MS = 7 * 24 * 3600 * 1000 };
/* A turn takes an hour for each day since the point before, but reads some bytes in any case. */
enum { TURN_SHARE = 24, TURN_MAX_MS = 3600 * 1000, TURN_MIN_BYTES = 64 << 20 };

struct turn {
	uint64_t end_ms, bytes;
};

/* NULL: there is no limit. */
static bool turn_is_over(const struct turn *turn)
{
	return turn && turn->bytes >= TURN_MIN_BYTES && clock_ms() >= turn->end_ms;
}

void backup_sha256_text(const uint8_t *digest, char ret[BACKUP_SHA256_SIZE])
{
	for (size_t i = 0; i < BACKUP_SHA256_SIZE / 2; i++)
		snprintf(ret + 2 * i, 3, "%02x", digest[i]);
}

void backup_sha256_finish(struct sha256_ctx *hash, char ret[BACKUP_SHA256_SIZE])
{
	uint8_t digest[SHA256_DIGEST_SIZE];

	sha256_digest(hash, sizeof(digest), digest);
	backup_sha256_text(digest, ret);
}

void backup_sha256(const void *data, size_t len, char ret[BACKUP_SHA256_SIZE])
{
	uint8_t digest[BACKUP_SHA256_SIZE / 2];

	/* Keys are compared by this, so it must never give the same for all. */
	if (gnutls_hash_fast(GNUTLS_DIG_SHA256, data, len, digest) < 0)
		abort();
	backup_sha256_text(digest, ret);
}

/* Reads on from where the sum is. -EINPROGRESS: the turn is over. */
static int sum_rest(const char *path, struct backup_summing *summing, struct turn *turn,
		    const struct backup_progress *progress, struct backup_sum *ret)
{
	_cleanup_(closep) int fd = file_open_regular(path);
	_cleanup_(freep) uint8_t *part = mem_resize(NULL, PART, 1);
	ssize_t n;

	if (fd < 0)
		return fd;
	if (lseek(fd, (off_t)summing->length, SEEK_SET) < 0)
		return -errno;
	/* The store is asked, not this node's memory, which the file shall not fill either. */
	posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	while ((n = read(fd, part, PART)) > 0) {
		if (turn_is_over(turn) && summing->length % SHA256_BLOCK_SIZE == 0)
			return -EINPROGRESS;
		sha256_update(&summing->hash, (size_t)n, part);
		posix_fadvise(fd, (off_t)summing->length, n, POSIX_FADV_DONTNEED);
		summing->length += (uint64_t)n;
		if (turn)
			turn->bytes += (uint64_t)n;
		backup_progress_step(progress, (uint64_t)n);
	}
	if (n < 0)
		return -errno;
	backup_sha256_finish(&summing->hash, ret->sha256);
	ret->length = summing->length;
	return 0;
}

int backup_sum_file(const char *path, const struct backup_progress *progress,
		    struct backup_sum *ret)
{
	struct backup_summing summing = { .length = 0 };

	sha256_init(&summing.hash);
	return sum_rest(path, &summing, NULL, progress, ret);
}

static int sum_in_turns(const struct backup_point *point, const struct backup_file *file,
			struct turn *turn, const struct backup_progress *progress,
			struct backup_sum *ret)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", point->path, file->name);
	struct backup_summing summing;
	int r;

	backup_sum_mark_read(point, file, &summing);
	r = sum_rest(path, &summing, turn, progress, ret);
	if (r == -EINPROGRESS)
		backup_sum_mark_write(point, file, &summing);
	else if (r == 0)
		backup_sum_mark_remove(point, file);
	return r;
}

/* checked_blocks: how far an unfinished check has come; 0: the check has ended. */
static void note_result(const struct backup_point *point, const char *name, bool is_damaged,
			uint64_t checked_blocks)
{
	_cleanup_(backup_point_freep) struct backup_point *now = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	struct backup_file *file;

	if (backup_point_open(point->path, &now, &why) < 0)
		return;
	file = backup_point_file(now, name);
	if (!file)
		return;
	file->checked_blocks = checked_blocks;
	if (!checked_blocks) {
		file->checked_ms = clock_wall_ms();
		file->is_damaged = is_damaged;
	}
	backup_point_save(now, &why);
}

void backup_sums_note_damage(const struct backup_point *point, const char *name)
{
	note_result(point, name, true, 0);
}

/* The record says how far the check has come, because that must outlast the nightly merges. */
static int compare_blocks(const struct backup_point *point, const struct backup_file *file,
			  const char *path, struct turn *turn,
			  const struct backup_progress *progress)
{
	_cleanup_(backup_blocks_freep) struct backup_blocks *blocks = NULL;
	uint64_t length = file->sum.length, n = backup_clusters_in(length);
	uint64_t block = turn && file->checked_blocks < n ? file->checked_blocks : 0;
	int r = backup_blocks_open(path, &file->sum, progress, &blocks);
	struct backup_sum sum = { 0 };
	struct stat st;

	if (r == -ESTALE)
		return backup_blocks_renew(path, &file->sum, progress, &sum)
			       ?: backup_sum_equal(&sum, &file->sum) ? 0 : -EBADMSG;
	if (r == 0 && stat(path, &st) == 0 && (uint64_t)st.st_size != length)
		return -EBADMSG;
	for (; r == 0 && block < n; block++) {
		if (block && turn_is_over(turn)) {
			note_result(point, file->name, false, block);
			return -EINPROGRESS;
		}
		r = backup_blocks_check(blocks, block);
		if (turn)
			turn->bytes += BACKUP_CLUSTER;
		backup_progress_step(progress,
				     MIN(length - block * BACKUP_CLUSTER, BACKUP_CLUSTER));
	}
	return r;
}

static int compare_file(const struct backup_point *point, const struct backup_file *file,
			const char *path, struct turn *turn, const struct backup_progress *progress)
{
	const struct backup_disk *disk = backup_point_disk_of(point, file);
	struct backup_sum sum = { 0 };
	int r;

	if (disk && disk->heir)
		return backup_absorb_check(point, disk, progress);
	if (disk && point->has_block_sums)
		return compare_blocks(point, file, path, turn, progress);
	r = turn ? sum_in_turns(point, file, turn, progress, &sum)
		 : backup_sum_file(path, progress, &sum);
	return r ?: backup_sum_equal(&sum, &file->sum) ? 0 : -EBADMSG;
}

/* Without a turn it reads the whole file. -EINPROGRESS: the turn is over. */
static int check_file(const struct backup_point *point, const char *name, struct turn *turn,
		      const struct backup_progress *progress, struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", point->path, name);
	const struct backup_file *file = backup_point_file(point, name);
	int r = file ? compare_file(point, file, path, turn, progress) : -ENOENT;

	if (r == -EINPROGRESS)
		return r;
	/* A bad sector reads as EIO, and so does rot that the file system has found. */
	if (r < 0 && r != -ENOENT && r != -EBADMSG && r != -EIO)
		return backup_fail_at(why, r, path);
	note_result(point, name, r < 0 || backup_bypass_exists(path), 0);
	if (r == 0)
		return 0;
	return backup_fail(why, -EBADMSG, "%s of %s is %s", name, point->name,
			   r == -ENOENT ? "missing" : "damaged");
}

int backup_sums_check_file(const struct backup_point *point, const char *name,
			   const struct backup_progress *progress, struct buf *why)
{
	return check_file(point, name, NULL, progress, why);
}

int backup_sums_check_top(const struct backup_chain *chain, size_t n,
			  const struct backup_progress *progress, struct buf *why)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++)
		r = backup_sums_check_file(chain->points[i], strrchr(chain->images[i], '/') + 1,
					   progress, why);
	return r;
}

/* The images below a point that have to be read. */
struct due_list {
	struct backup_chain *chains;
	size_t chains_n;
	struct due_image {
		const struct backup_point *point;
		const struct backup_file *file;
		uint64_t checked_ms; /* 0: it is damaged, or its time is wrong */
	} *images;
	size_t n;
	uint64_t before_ms; /* the time of the newest point below */
};

static void due_list_free(struct due_list *list)
{
	for (size_t i = 0; i < list->chains_n; i++)
		backup_chain_free(&list->chains[i]);
	free(list->chains);
	free(list->images);
}

/* The image that has waited longest comes first, so that each gets its turn. */
static void due_list_add(struct due_list *list, const struct backup_point *point,
			 const struct backup_file *file, uint64_t now_ms)
{
	bool is_doubted = file->is_damaged || file->checked_ms > now_ms + CHECK_MS;
	const struct due_image image = { point, file, is_doubted ? 0 : file->checked_ms };
	size_t at = list->n;

	if (!is_doubted && file->checked_ms + CHECK_MS >= now_ms)
		return;
	list->images = mem_resize(list->images, ++list->n, sizeof(image));
	for (; at && list->images[at - 1].checked_ms > image.checked_ms; at--)
		list->images[at] = list->images[at - 1];
	list->images[at] = image;
}

static int due_list_read(const struct backup_point *point, struct due_list *list, struct buf *why)
{
	uint64_t now_ms = clock_wall_ms();

	list->chains = mem_new_array(struct backup_chain, point->n_disks);
	for (size_t i = 0; i < point->n_disks; i++) {
		struct backup_chain *chain = &list->chains[list->chains_n++];
		const char *target = point->disks[i].target;
		int r = backup_chain_read(point, target, chain, why);

		if (r < 0)
			return r;
		if (chain->n > 1 && chain->points[1]->at_ms > list->before_ms)
			list->before_ms = chain->points[1]->at_ms;
		for (size_t k = 0; k < chain->n; k++)
			due_list_add(list, chain->points[k],
				     backup_point_image(chain->points[k], target), now_ms);
	}
	return 0;
}

int backup_sums_check_due(const struct backup_point *point, const struct backup_progress *progress,
			  uint64_t *ret_unchecked, struct buf *why)
{
	_cleanup_(due_list_free) struct due_list list = { 0 };
	int r = due_list_read(point, &list, why);
	uint64_t turn_ms =
		point->at_ms > list.before_ms ? (point->at_ms - list.before_ms) / TURN_SHARE : 0;
	struct turn turn = { clock_ms() + (turn_ms < TURN_MAX_MS ? turn_ms : TURN_MAX_MS), 0 };
	uint64_t unchecked = 0;

	for (size_t i = 0; r == 0 && i < list.n; i++) {
		const struct due_image *image = &list.images[i];
		/* Known damage must be reported, or seen to be gone, before anything is removed. */
		struct turn *limit = image->file->is_damaged ? NULL : &turn;

		r = turn_is_over(limit)
			    ? -EINPROGRESS
			    : check_file(image->point, image->file->name, limit, progress, why);
		if (r != -EINPROGRESS)
			continue;
		if (!unchecked || image->point->sequence < unchecked)
			unchecked = image->point->sequence;
		r = 0;
	}
	if (r == 0)
		*ret_unchecked = unchecked;
	return r;
}

/* Points share images, and each file is read once. */
struct survey {
	struct argv good, damaged;
	const struct backup_progress *progress;
};

static bool is_among(const struct argv *paths, const char *path)
{
	for (size_t i = 0; i < paths->count; i++)
		if (strcmp(paths->items[i], path) == 0)
			return true;
	return false;
}

static int survey_file(struct survey *survey, const struct backup_point *point, const char *name,
		       struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", point->name, name);
	int r;

	if (is_among(&survey->good, path))
		return 0;
	if (is_among(&survey->damaged, path))
		return -EBADMSG;
	r = backup_sums_check_file(point, name, survey->progress, why);
	if (r == 0 || r == -EBADMSG)
		argv_add(r == 0 ? &survey->good : &survey->damaged, path);
	return r;
}

static int survey_point(struct survey *survey, const struct backup_point *point, struct buf *why)
{
	int r = backup_chain_check(point, why);

	for (size_t i = 0; r == 0 && i < point->n_disks; i++) {
		_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
		const char *target = point->disks[i].target;

		r = backup_chain_read(point, target, &chain, why);
		for (size_t k = chain.n; r == 0 && k-- > 1;) {
			r = survey_file(survey, chain.points[k],
					backup_point_image(point, target)->name, why);
			if (r < 0)
				buf_printf(why, ", and %s depends on it", point->name);
		}
	}
	for (size_t i = 0; r == 0 && i < point->n_files; i++)
		r = survey_file(survey, point, point->files[i].name, why);
	return r;
}

static void name_newest_good(struct survey *survey, const struct backup_point *point,
			     struct buf *why)
{
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	_cleanup_(freep) char *vm_path = file_path_above(point->path);
	_cleanup_(buf_free) struct buf others = { 0 };

	if (backup_catalogue_read(vm_path, &catalogue, &others) < 0)
		return;
	for (size_t i = catalogue.n; i-- > 0;) {
		int r = survey_point(survey, catalogue.points[i], &others);

		if (r == 0)
			buf_printf(why,
				   "; the newest intact restore point is %s",
				   catalogue.points[i]->name);
		if (r != -EBADMSG && r != -EPROTONOSUPPORT)
			return;
	}
	buf_append_str(why, "; this backup store has no intact restore point of the VM");
}

int backup_sums_check(const struct backup_point *point, const struct backup_progress *progress,
		      struct buf *why)
{
	struct survey survey = { .progress = progress };
	int r = survey_point(&survey, point, why);

	if (r == -EBADMSG)
		name_newest_good(&survey, point, why);
	argv_free(&survey.good);
	argv_free(&survey.damaged);
	return r;
}

uint64_t backup_sums_bytes(const struct backup_point *point)
{
	uint64_t bytes = backup_point_bytes(point);

	for (size_t i = 0; i < point->n_disks; i++) {
		_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
		_cleanup_(buf_free) struct buf why = { 0 };
		const char *target = point->disks[i].target;

		if (backup_chain_read(point, target, &chain, &why) < 0)
			return 0;
		for (size_t k = 1; k < chain.n; k++)
			bytes += backup_point_image(chain.points[k], target)->sum.length;
	}
	return bytes;
}
