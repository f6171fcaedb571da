/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/cleanup.h"
#include "base/mem.h"

char *file_path_above(const char *path)
{
	const char *slash = strrchr(path, '/');

	if (!slash)
		return mem_strdup(".");
	return mem_strndup(path, slash == path ? 1 : (size_t)(slash - path));
}

int file_open_regular(const char *path)
{
	struct stat st;
	int fd;

	/* Some devices act when they are opened. */
	if (lstat(path, &st) == 0 && !S_ISREG(st.st_mode))
		return -EBADMSG;
	fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return errno == ELOOP ? -EBADMSG : -errno;
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode))
		return fd;
	close(fd);
	return -EBADMSG;
}

int file_read(int fd, size_t max, struct buf *out)
{
	size_t before = out->len;
	char part[16384];
	ssize_t n;

	while ((n = read(fd, part, sizeof(part))) > 0) {
		buf_append(out, part, (size_t)n);
		if (out->len - before > max)
			return -EFBIG;
	}
	return n < 0 ? -errno : 0;
}

int file_write_all(int fd, const void *data, size_t len)
{
	for (size_t done = 0; done < len;) {
		ssize_t n = write(fd, (const char *)data + done, len - done);

		if (n > 0)
			done += (size_t)n;
		else if (n == 0)
			return -ENOSPC;
		else if (errno != EINTR)
			return -errno;
	}
	return 0;
}

int file_write_synced(int fd, const void *data, size_t len)
{
	int r = file_write_all(fd, data, len);

	/* To the user, a limit on the size of files is a lack of room, too. */
	if (r == -EFBIG)
		return -ENOSPC;
	return r == 0 && fsync(fd) < 0 ? -errno : r;
}

int file_replace(int fd, const char *draft, const char *path, const void *data, size_t len)
{
	int r = file_write_synced(fd, data, len);

	if (r == 0 && rename(draft, path) < 0)
		r = -errno;
	if (r < 0)
		unlink(draft);
	return r < 0 ? r : file_sync_above(path);
}

int file_rename(const char *from, const char *to)
{
	return rename(from, to) < 0 ? -errno : file_sync_above(to);
}

int file_sync(const char *path)
{
	return file_sync_with(path, O_NONBLOCK);
}

int file_sync_with(const char *path, int flags)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_CLOEXEC | flags);

	return fd < 0 || fsync(fd) < 0 ? -errno : 0;
}

int file_sync_above(const char *path)
{
	_cleanup_(freep) char *above = file_path_above(path);

	return file_sync_with(above, O_DIRECTORY);
}

int file_make_directories(const char *path, unsigned levels, mode_t mode, enum file_mode_rule rule)
{
	_cleanup_(freep) char *above = file_path_above(path);
	int r = 0;

	if (levels > 1 && strcmp(above, path) != 0)
		r = file_make_directories(above, levels - 1, mode, rule);
	if (r < 0)
		return r;
	if (mkdir(path, mode) < 0)
		return errno == EEXIST ? 0 : -errno;
	return rule == FILE_MODE_EXACT && chmod(path, mode) < 0 ? -errno : file_sync_above(path);
}
