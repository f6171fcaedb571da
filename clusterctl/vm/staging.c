/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/staging.h"

#include "base/argv.h"
#include "base/mem.h"
#include "file/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* QEMU's user must find its way to its disks, and others need not see what there is. */
enum { SEARCH_ONLY = 0711, OWNER_ONLY = 0700, TRIES = 8 };

struct incoming {
	char *work;  /* VOLUME/.clusterd/import/XXXXXX */
	char *files; /* the directory in it */
	char *place; /* VOLUME/NAME */
	char *volume;
	int lock;
	bool joins, made_place, lasts;
	struct argv joined; /* paths of files that came to their place so */
};

static int __attribute__((format(printf, 3, 4)))
staging_fail(struct buf *why, int error, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	buf_vprintf(why, format, args);
	va_end(args);
	return -error;
}

/* ---- what others left ---- */

static void remove_files(const char *directory, const char *but)
{
	DIR *list = opendir(directory);
	struct dirent *entry;

	while (list && (entry = readdir(list)) != NULL)
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
		    strcmp(entry->d_name, but) != 0)
			unlinkat(dirfd(list), entry->d_name, 0);
	if (list)
		closedir(list);
	rmdir(directory);
}

/* The lock goes last: it identifies the rest. */
static void remove_work(const char *work)
{
	_cleanup_(freep) char *files = mem_printf("%s/files", work);
	_cleanup_(freep) char *lock = mem_printf("%s/lock", work);

	remove_files(files, "");
	remove_files(work, "lock");
	unlink(lock);
	rmdir(work);
}

/* Locks a directory; -1 if another process holds the lock, or it is gone by now. */
static int take_lock(const char *work, int flags)
{
	_cleanup_(freep) char *path = mem_printf("%s/lock", work);
	int fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | flags, 0600);
	struct stat st;

	if (fd < 0)
		return -1;
	if (flock(fd, LOCK_EX | LOCK_NB) == 0 && fstat(fd, &st) == 0 && st.st_nlink == 1)
		return fd;
	close(fd);
	return -1;
}

/*
 * A process that was killed before it had its lock, or while removing it, leaves an empty folder.
 */
static void staging_remove_stale(const char *imports)
{
	DIR *list = opendir(imports);
	struct dirent *entry;

	while (list && (entry = readdir(list)) != NULL) {
		_cleanup_(freep) char *work = mem_printf("%s/%s", imports, entry->d_name);
		int lock;

		if (entry->d_name[0] == '.')
			continue;
		lock = take_lock(work, 0);
		if (lock >= 0) {
			remove_work(work);
			close(lock);
		} else {
			rmdir(work);
		}
	}
	if (list)
		closedir(list);
}

/* ---- one's own ---- */

static int make_directory(const char *path)
{
	return mkdir(path, OWNER_ONLY) < 0 && errno != EEXIST ? -errno : 0;
}

/* Another process may remove a directory that has no lock yet: then a new one is made. */
static int make_work(struct incoming *incoming, const char *imports)
{
	for (int i = 0; i < TRIES; i++) {
		char *work = mem_printf("%s/XXXXXX", imports);

		free(incoming->work);
		incoming->work = work;
		if (!mkdtemp(work))
			return -errno;
		incoming->lock = take_lock(work, O_CREAT | O_EXCL);
		if (incoming->lock >= 0)
			break;
		rmdir(work);
	}
	if (incoming->lock < 0)
		return -ENOLCK;
	incoming->files = mem_printf("%s/files", incoming->work);
	return mkdir(incoming->files, OWNER_ONLY) < 0 ? -errno : 0;
}

void staging_sweep(const char *volume)
{
	_cleanup_(freep) char *imports = mem_printf("%s/.clusterd/import", volume);

	staging_remove_stale(imports);
}

static int staging_make_dirs(struct incoming *incoming)
{
	_cleanup_(freep) char *ours = mem_printf("%s/.clusterd", incoming->volume);
	_cleanup_(freep) char *imports = mem_printf("%s/import", ours);
	int r = make_directory(ours);

	if (r == 0)
		r = make_directory(imports);
	if (r < 0)
		return r;
	staging_remove_stale(imports);
	return make_work(incoming, imports);
}

static int staging_create(const char *volume, const char *name, bool joins, struct incoming **ret,
			  struct buf *why)
{
	struct incoming *incoming = mem_new(struct incoming);
	struct stat st;
	int r;

	incoming->lock = -1;
	incoming->joins = joins;
	incoming->volume = mem_strdup(volume);
	incoming->place = mem_printf("%s/%s", volume, name);
	if (!joins && lstat(incoming->place, &st) == 0)
		r = staging_fail(why, EEXIST, STAGING_PLACE_TAKEN, incoming->place);
	else if ((r = staging_make_dirs(incoming)) < 0)
		staging_fail(why, -r, "cannot write to %s: %s", volume, strerror(-r));
	if (r < 0)
		staging_close(incoming);
	else
		*ret = incoming;
	return r;
}

int staging_open(const char *volume, const char *name, struct incoming **ret, struct buf *why)
{
	return staging_create(volume, name, false, ret, why);
}

int staging_join(const char *volume, const char *name, struct incoming **ret, struct buf *why)
{
	return staging_create(volume, name, true, ret, why);
}

char *staging_lasting_path(const char *volume, const char *name)
{
	return mem_printf("%s/.clusterd/warm/%s", volume, name);
}

int staging_resume(const char *volume, const char *name, struct incoming **ret, struct buf *why)
{
	_cleanup_(staging_closep) struct incoming *incoming = mem_new(struct incoming);
	_cleanup_(freep) char *ours = mem_printf("%s/.clusterd", volume);
	_cleanup_(freep) char *all = mem_printf("%s/warm", ours);
	int r;

	*incoming = (struct incoming){ .work = staging_lasting_path(volume, name),
				       .place = mem_printf("%s/%s", volume, name),
				       .volume = mem_strdup(volume),
				       .lock = -1,
				       .lasts = true };
	incoming->files = mem_printf("%s/files", incoming->work);
	if ((r = make_directory(ours)) == 0 && (r = make_directory(all)) == 0 &&
	    (r = make_directory(incoming->work)) == 0) {
		incoming->lock = take_lock(incoming->work, O_CREAT);
		if (incoming->lock < 0)
			return staging_fail(why, EBUSY,
					    "cannot lock %s: if another import of %s is running, "
					    "wait for it to finish",
					    incoming->work, name);
		r = make_directory(incoming->files);
	}
	if (r < 0)
		return staging_fail(why, -r, "cannot write to %s: %s", volume,
				    strerror(-r));
	*ret = steal_ptr(incoming);
	return 0;
}

void staging_aim(struct incoming *incoming, const char *name)
{
	free(incoming->place);
	incoming->place = mem_printf("%s/%s", incoming->volume, name);
}

void staging_discard(struct incoming *incoming)
{
	incoming->lasts = false;
	staging_close(incoming);
}

char *staging_path(const struct incoming *incoming, const char *file)
{
	return mem_printf("%s/%s", incoming->files, file);
}

char *staging_place(const struct incoming *incoming, const char *file)
{
	return mem_printf("%s/%s", incoming->place, file);
}

int staging_free_bytes(const struct incoming *incoming, uint64_t *ret)
{
	struct statvfs st;

	if (statvfs(incoming->files, &st) < 0)
		return -errno;
	*ret = (uint64_t)st.f_bavail * st.f_frsize;
	return 0;
}

/* ---- landing ---- */

static int staging_sync_path(const char *path)
{
	return file_sync_with(path, O_NOFOLLOW);
}

/* The path of a volume may be a link. */
static int sync_volume(const struct incoming *incoming)
{
	_cleanup_(freep) char *inside = mem_printf("%s/.", incoming->volume);

	return staging_sync_path(inside);
}

static int sync_files(const char *directory)
{
	DIR *list = opendir(directory);
	struct dirent *entry;
	int r = list ? 0 : -errno;

	while (r == 0 && (entry = readdir(list)) != NULL) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", directory, entry->d_name);

		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			r = staging_sync_path(path);
	}
	if (list)
		closedir(list);
	return r < 0 ? r : staging_sync_path(directory);
}

/* Unlike a rename, a link replaces nothing. */
static int staging_link_file(struct incoming *incoming, const char *file, struct buf *why)
{
	_cleanup_(freep) char *from = staging_path(incoming, file);
	_cleanup_(freep) char *to = staging_place(incoming, file);

	if (link(from, to) < 0)
		return staging_fail(why, errno, "%s%s%s", to,
				    errno == EEXIST ? " already exists" : ": ",
				    errno == EEXIST ? "" : strerror(errno));
	argv_add(&incoming->joined, to);
	return 0;
}

static int join_all(struct incoming *incoming, struct buf *why)
{
	DIR *list = opendir(incoming->files);
	struct dirent *entry;
	int r = list ? 0 : staging_fail(why, errno, "%s: %s", incoming->files, strerror(errno));

	if (r == 0 && mkdir(incoming->place, OWNER_ONLY) == 0)
		incoming->made_place = true;
	else if (r == 0 && errno != EEXIST)
		r = staging_fail(why, errno, "%s: %s", incoming->place, strerror(errno));
	/* Independent of the umask. */
	if (incoming->made_place && chmod(incoming->place, SEARCH_ONLY) < 0)
		r = staging_fail(why, errno, "%s: %s", incoming->place, strerror(errno));
	while (r == 0 && (entry = readdir(list)) != NULL)
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			r = staging_link_file(incoming, entry->d_name, why);
	if (list)
		closedir(list);
	if (r == 0 && ((r = staging_sync_path(incoming->place)) < 0 ||
		       (r = sync_volume(incoming)) < 0))
		staging_fail(why, -r, "%s may not have been flushed to disk: %s", incoming->place,
			     strerror(-r));
	if (r < 0)
		staging_undo(incoming);
	return r;
}

void staging_undo(struct incoming *incoming)
{
	for (size_t i = 0; i < incoming->joined.count; i++)
		unlink(incoming->joined.items[i]);
	argv_free(&incoming->joined);
	if (incoming->made_place)
		rmdir(incoming->place);
	incoming->made_place = false;
}

int staging_land(struct incoming *incoming, struct buf *why)
{
	int r = sync_files(incoming->files);

	if (r == 0 && incoming->joins)
		return join_all(incoming, why);
	if (r == 0 && chmod(incoming->files, SEARCH_ONLY) < 0)
		r = -errno;
	if (r < 0)
		return staging_fail(why, -r, "cannot flush %s to disk: %s",
				    incoming->files, strerror(-r));
	/* A directory takes the place of another one only if that is empty. */
	if (rename(incoming->files, incoming->place) < 0)
		return staging_fail(why, errno, "cannot rename %s to %s: %s", incoming->files,
				    incoming->place, strerror(errno));
	incoming->lasts = false;
	r = sync_volume(incoming);
	if (r < 0)
		return staging_fail(why, -r,
				    "%s may not have been flushed to disk: %s", incoming->place,
				    strerror(-r));
	return 0;
}

void staging_close(struct incoming *incoming)
{
	if (!incoming)
		return;
	if (incoming->lock >= 0) {
		if (!incoming->lasts)
			remove_work(incoming->work);
		close(incoming->lock);
	}
	argv_free(&incoming->joined);
	free(incoming->work);
	free(incoming->files);
	free(incoming->place);
	free(incoming->volume);
	free(incoming);
}
