/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/cluster/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "backup/file.h"
#include "backup/keep.h"
#include "backup/store.h"
#include "base/mem.h"
#include "base/text.h"
#include "file/file.h"

#define PREFIX "cluster-"
#define DATE "%Y-%m-%dT%H%M%S"
#define DRAFT ".draft"

/* What the name of an archive says: it stays known when the file is damaged. */
struct moment {
	uint64_t local_s, index;
};

static bool moment_of(const char *path, struct moment *ret)
{
	const char *name = strrchr(path, '/') + 1, *rest;
	struct tm local = { 0 };
	char *end;

	rest = text_valid_name(name, BACKUP_NAME_MAX) ? strptime(name, DATE "-", &local) : NULL;
	if (!rest || *rest < '0' || *rest > '9' || timegm(&local) < 0)
		return false;
	*ret = (struct moment){ (uint64_t)timegm(&local), strtoull(rest, &end, 10) };
	return strcmp(end, CLUSTER_FOLDER_ENDING) == 0;
}

static int compare_archives(const void *one, const void *other)
{
	const char *left = *(char *const *)one, *right = *(char *const *)other;
	struct moment a = { 0 }, b = { 0 };

	moment_of(left, &a);
	moment_of(right, &b);
	return a.index != b.index ? a.index < b.index ? -1 : 1 : strcmp(left, right);
}

int cluster_folder_list(const char *folder, struct argv *paths, struct buf *why)
{
	_cleanup_(argv_free) struct argv names = { 0 };
	const size_t before = paths->count;
	int r = backup_directory_list(folder, &names);

	if (r < 0)
		return backup_fail_at(why, r, folder);
	for (size_t i = 0; i < names.count; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", folder, names.items[i]);
		struct moment moment;

		if (moment_of(path, &moment))
			argv_add(paths, path);
	}
	if (paths->count > before)
		qsort(paths->items + before, paths->count - before, sizeof(*paths->items),
		      compare_archives);
	return 0;
}

int cluster_folder_check_name(const struct archive *archive, struct buf *why)
{
	struct moment moment;

	if (!strchr(archive->path, '/') || !moment_of(archive->path, &moment) ||
	    moment.index == archive->head.index)
		return 0;
	return backup_fail(why, -EBADMSG,
			   "the backup in %s does not match its file name", archive->path);
}

/* A VM may be called cluster-something, too, and has no archives. */
int cluster_folders_list(const char *store, struct argv *paths, struct buf *why)
{
	_cleanup_(backup_vms_free) struct backup_vms all = { 0 };
	int r = backup_store_list(store, &all, why);

	for (size_t i = 0; r == 0 && i < all.n; i++) {
		_cleanup_(argv_free) struct argv archives = { 0 };

		if (strncmp(all.items[i].name, PREFIX, strlen(PREFIX)) == 0)
			r = cluster_folder_list(all.items[i].path, &archives, why);
		if (archives.count)
			argv_add(paths, all.items[i].path);
	}
	return r;
}

char *cluster_folder_name(const char *folder)
{
	const char *name = strrchr(folder, '/') + 1 + strlen(PREFIX);

	return mem_strndup(name, strlen(name) - BACKUP_UUID_LEN - 1);
}

int cluster_folder_make(const char *store, const char *name, const char *uuid, char **ret,
			struct buf *why)
{
	_cleanup_(freep) char *path = mem_printf("%s/" PREFIX "%s-%s", store, name, uuid);
	int r;

	if (mkdir(path, 0700) < 0 && errno != EEXIST)
		return backup_fail_at(why, -errno, path);
	r = backup_is_directory(path) ? file_sync(store) : -ENOTDIR;
	if (r < 0)
		return backup_fail_at(why, r, path);
	*ret = steal_ptr(path);
	return 0;
}

/* ---- adding ---- */

static void remove_drafts(const char *folder)
{
	_cleanup_(argv_free) struct argv names = { 0 };

	backup_directory_list(folder, &names);
	for (size_t i = 0; i < names.count; i++) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", folder, names.items[i]);

		if (strncmp(names.items[i], DRAFT, strlen(DRAFT)) == 0)
			unlink(path);
	}
}

static int read_back(const char *path, struct buf *why)
{
	_cleanup_(archive_free) struct archive archive = { 0 };
	_cleanup_(closep) int fd = file_open_regular(path);

	if (fd >= 0)
		posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	return archive_check(path, &archive, why);
}

int cluster_folder_add(const char *folder, const struct archive_head *head, const struct buf *bytes,
		       char **ret_path, struct buf *why)
{
	_cleanup_(freep) char *stem = mem_printf("%s/" DRAFT, folder), *path = NULL;
	_cleanup_(freep) char *draft = backup_path_unique(stem);
	const time_t at_s = (time_t)(head->at_ms / 1000);
	struct tm local = { 0 };
	struct stat st;
	char date[64];
	int r;

	localtime_r(&at_s, &local);
	strftime(date, sizeof(date), DATE, &local);
	path = mem_printf("%s/%s-%" PRIu64 CLUSTER_FOLDER_ENDING, folder, date, head->index);
	if (lstat(path, &st) == 0)
		return backup_fail_at(why, -EEXIST, path);
	remove_drafts(folder);
	r = backup_file_write(draft, bytes->data, bytes->len);
	r = r < 0 ? backup_fail_at(why, r, folder) : read_back(draft, why);
	if (r == 0 && (r = file_rename(draft, path)) < 0)
		backup_fail_at(why, r, path);
	if (r < 0)
		unlink(draft);
	else
		*ret_path = steal_ptr(path);
	return r;
}

/* ---- retention ---- */

static bool is_good(const char *path)
{
	_cleanup_(archive_free) struct archive archive = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };

	return archive_check(path, &archive, &why) == 0 &&
	       cluster_folder_check_name(&archive, &why) == 0;
}

struct listed {
	const char *path;
	struct moment moment;
	bool is_good, is_kept;
};

static int compare_dates(const void *one, const void *other)
{
	const struct moment *a = &((const struct listed *)one)->moment;
	const struct moment *b = &((const struct listed *)other)->moment;

	if (a->local_s != b->local_s)
		return a->local_s < b->local_s ? -1 : 1;
	return (a->index > b->index) - (a->index < b->index);
}

static void keep_in_order(const struct retention *retention, struct listed *files, size_t n)
{
	_cleanup_(freep) struct backup_candidate *candidates =
		mem_new_array(struct backup_candidate, n);

	for (size_t i = 0; i < n; i++) {
		candidates[i].local_s = files[i].moment.local_s;
		candidates[i].is_good = files[i].is_good;
	}
	backup_keep_choose(retention, candidates, n);
	for (size_t i = 0; i < n; i++)
		files[i].is_kept |= candidates[i].is_kept;
}

/*
 * Both orders keep their files. Two nodes whose clocks are days apart make backups in turn, and in
 * the order of the log each of those begins a new day and week, which would use up the retention.
 */
int cluster_folder_thin(const char *folder, const struct retention *retention, const char *spared,
			struct buf *why)
{
	_cleanup_(freep) struct listed *files = NULL;
	_cleanup_(argv_free) struct argv paths = { 0 };
	int r = cluster_folder_list(folder, &paths, why);

	if (r < 0 || !paths.count)
		return r;
	files = mem_new_array(struct listed, paths.count);
	for (size_t i = 0; i < paths.count; i++) {
		files[i] = (struct listed){ paths.items[i], .is_good = is_good(paths.items[i]) };
		moment_of(paths.items[i], &files[i].moment);
	}
	keep_in_order(retention, files, paths.count);
	qsort(files, paths.count, sizeof(*files), compare_dates);
	keep_in_order(retention, files, paths.count);
	for (const struct listed *file = files; file < files + paths.count; file++)
		if (!file->is_kept && strcmp(file->path, spared) != 0 && unlink(file->path) < 0 &&
		    errno != ENOENT && r == 0)
			r = backup_fail_at(why, -errno, file->path);
	return r;
}
