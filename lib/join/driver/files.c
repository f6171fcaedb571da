/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "join/driver/files.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- folders ---- */

/* libvirt's users have to get through them; keys are guarded by their own modes. */
static int make_folders(const char *path)
{
	_cleanup_(freep) char *folder = file_path_above(path);
	mode_t before = umask(022);
	int error = file_make_directories(folder, UINT_MAX, 0755, FILE_MODE_MASKED);

	umask(before);
	return error;
}

/* ---- files ---- */

int files_write(const char *path, const void *data, size_t len, mode_t mode, uid_t owner)
{
	/* No other program uses such a name: a file that has it is from an interrupted run. */
	_cleanup_(freep) char *part = mem_printf("%s.clusterctl-new", path);
	_cleanup_(closep) int fd = -1;
	int error = make_folders(path);

	if (error)
		return error;
	if (unlink(part) < 0 && errno != ENOENT)
		return -errno;
	fd = open(part, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0)
		return -errno;
	if (fchmod(fd, mode) < 0 || (owner != (uid_t)-1 && fchown(fd, owner, (gid_t)-1) < 0)) {
		error = -errno;
		unlink(part);
		return error;
	}
	return file_replace(fd, part, path, data, len);
}

int files_read(const char *path, struct buf *ret)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	struct buf all = { 0 };
	int error = fd < 0 ? -errno : 0;

	/* All the room at once: what is read may be a key. */
	buf_reserve(&all, FILES_SIZE_MAX + 1);
	while (!error) {
		ssize_t n = read(fd, all.data + all.len, FILES_SIZE_MAX + 1 - all.len);

		if (n == 0)
			break;
		if (n > 0)
			all.len += (size_t)n;
		else if (errno != EINTR)
			error = -errno;
		if (all.len > FILES_SIZE_MAX)
			error = -EFBIG;
	}
	if (error) {
		explicit_bzero(all.data, all.len);
		buf_free(&all);
		return error;
	}
	all.data[all.len] = '\0';
	*ret = all;
	return 0;
}

bool files_exists(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0;
}

int files_remove(const char *path)
{
	if (unlink(path) < 0)
		return errno == ENOENT ? 0 : -errno;
	return file_sync_above(path);
}
