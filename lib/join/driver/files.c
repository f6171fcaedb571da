/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "join/driver/files.h"

#include "base/cleanup.h"
#include "base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static void closep(int *fd)
{
	if (*fd >= 0)
		close(*fd);
}

/* ---- folders ---- */

/* libvirt's users have to get through them; keys are guarded by their own modes. */
static int make_folders(const char *path)
{
	_cleanup_(freep) char *folder = mem_strdup(path);
	mode_t before = umask(022);
	int error = 0;

	for (char *at = strchr(folder + 1, '/'); at && !error; at = strchr(at + 1, '/')) {
		*at = '\0';
		if (mkdir(folder, 0755) < 0 && errno != EEXIST)
			error = -errno;
		*at = '/';
	}
	umask(before);
	return error;
}

static int sync_folder(const char *path)
{
	_cleanup_(freep) char *folder = mem_strndup(path, (size_t)(strrchr(path, '/') - path) + 1);
	_cleanup_(closep) int fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return fd < 0 || fsync(fd) < 0 ? -errno : 0;
}

/* ---- files ---- */

static int file_fill(int fd, const uint8_t *data, size_t len, mode_t mode, uid_t owner)
{
	if (fchmod(fd, mode) < 0 || (owner != (uid_t)-1 && fchown(fd, owner, (gid_t)-1) < 0))
		return -errno;
	while (len > 0) {
		ssize_t n = write(fd, data, len);

		if (n < 0 && errno != EINTR)
			return -errno;
		if (n > 0) {
			data += n;
			len -= (size_t)n;
		}
	}
	return fsync(fd) < 0 ? -errno : 0;
}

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
	error = file_fill(fd, data, len, mode, owner);
	if (!error && rename(part, path) < 0)
		error = -errno;
	if (error)
		unlink(part);
	return error ? error : sync_folder(path);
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
	return sync_folder(path);
}
