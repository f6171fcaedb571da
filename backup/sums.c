/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/sums.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/chain.h"
#include "backup/store.h"
#include "base/mem.h"
#include "process/clock.h"

enum { PART = 1 << 20, CHECK_MS = 7 * 24 * 3600 * 1000 };

void backup_sha256_text(const uint8_t *digest, char ret[BACKUP_SHA256_SIZE])
{
	for (size_t i = 0; i < BACKUP_SHA256_SIZE / 2; i++)
		snprintf(ret + 2 * i, 3, "%02x", digest[i]);
}

void backup_sha256(const void *data, size_t len, char ret[BACKUP_SHA256_SIZE])
{
	uint8_t digest[BACKUP_SHA256_SIZE / 2];

	/* Keys are compared by this, so it must never give the same for all. */
	if (gnutls_hash_fast(GNUTLS_DIG_SHA256, data, len, digest) < 0)
		abort();
	backup_sha256_text(digest, ret);
}

int backup_sum_file(const char *path, const struct backup_progress *progress,
		    struct backup_sum *ret)
{
	_cleanup_(backup_closep) int fd = backup_file_open(path);
	_cleanup_(freep) uint8_t *part = mem_resize(NULL, PART, 1);
	uint8_t digest[BACKUP_SHA256_SIZE / 2];
	struct backup_sum sum = { 0 };
	gnutls_hash_hd_t hash;
	ssize_t n;
	int r;

	if (fd < 0)
		return fd;
	if (gnutls_hash_init(&hash, GNUTLS_DIG_SHA256) < 0)
		return -ENOTSUP;
	/* The store is asked, not this node's memory, which the file shall not fill either. */
	posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	while ((n = read(fd, part, PART)) > 0) {
		gnutls_hash(hash, part, (size_t)n);
		posix_fadvise(fd, (off_t)sum.length, n, POSIX_FADV_DONTNEED);
		sum.length += (uint64_t)n;
		backup_progress_step(progress, (uint64_t)n);
	}
	r = n < 0 ? -errno : 0;
	gnutls_hash_deinit(hash, digest);
	if (r < 0)
		return r;
	backup_sha256_text(digest, sum.sha256);
	*ret = sum;
	return 0;
}

static void note_result(const struct backup_point *point, const char *name, bool is_damaged)
{
	_cleanup_(backup_point_freep) struct backup_point *now = NULL;
	_cleanup_(buf_free) struct buf why = { 0 };
	struct backup_file *file;

	if (backup_point_open(point->path, &now, &why) < 0)
		return;
	file = backup_point_file(now, name);
	if (!file)
		return;
	file->checked_ms = clock_wall_ms();
	file->is_damaged = is_damaged;
	backup_point_save(now, &why);
}

int backup_sums_check_file(const struct backup_point *point, const char *name,
			   const struct backup_progress *progress, struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", point->path, name);
	const struct backup_file *file = backup_point_file(point, name);
	struct backup_sum sum = { 0 };
	int r = file ? backup_sum_file(path, progress, &sum) : -ENOENT;
	bool is_good;

	/* A bad sector reads as EIO, and so does rot that the file system has found. */
	if (r < 0 && r != -ENOENT && r != -EBADMSG && r != -EIO)
		return backup_fail_at(why, r, path);
	is_good = r == 0 && sum.length == file->sum.length &&
		  strcmp(sum.sha256, file->sum.sha256) == 0;
	note_result(point, name, !is_good);
	if (is_good)
		return 0;
	return backup_fail(why, -EBADMSG, "%s of %s is %s", name, point->name,
			   r == -ENOENT ? "missing" : "damaged");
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

int backup_sums_check_due(const struct backup_point *point, const struct backup_progress *progress,
			  struct buf *why)
{
	uint64_t now_ms = clock_wall_ms();
	int r = 0;

	for (size_t i = 0; r == 0 && i < point->n_disks; i++) {
		_cleanup_(backup_chain_free) struct backup_chain chain = { 0 };
		const char *target = point->disks[i].target;

		r = backup_chain_read(point, target, &chain, why);
		for (size_t k = 0; r == 0 && k < chain.n; k++) {
			const struct backup_file *file =
				backup_point_image(chain.points[k], target);

			if (file->is_damaged || file->checked_ms + CHECK_MS < now_ms ||
			    file->checked_ms > now_ms + CHECK_MS)
				r = backup_sums_check_file(chain.points[k], file->name, progress,
							   why);
		}
	}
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
				buf_printf(why, ", and %s needs it", point->name);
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
	_cleanup_(freep) char *vm_path = backup_path_above(point->path);
	_cleanup_(buf_free) struct buf others = { 0 };

	if (backup_catalogue_read(vm_path, &catalogue, &others) < 0)
		return;
	for (size_t i = catalogue.n; i-- > 0;) {
		int r = survey_point(survey, catalogue.points[i], &others);

		if (r == 0)
			buf_printf(why, "; the newest good point is %s", catalogue.points[i]->name);
		if (r != -EBADMSG && r != -EPROTONOSUPPORT)
			return;
	}
	buf_append_str(why, "; this store has no good point of the VM");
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
