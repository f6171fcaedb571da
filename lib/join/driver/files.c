/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "join/driver/files.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pwd.h>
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

/* No other program uses such a name: a file that has it is from an interrupted run. */
static char *part_of(const char *path)
{
	return mem_printf("%s.clusterctl-new", path);
}

static int write_part(const struct files_new *file)
{
	_cleanup_(freep) char *part = part_of(file->path);
	_cleanup_(closep) int fd = -1;
	int error = make_folders(file->path);

	if (error)
		return error;
	if (unlink(part) < 0 && errno != ENOENT)
		return -errno;
	fd = open(part, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (fd < 0 || fchmod(fd, file->mode) < 0 ||
	    (file->owner != (uid_t)-1 && fchown(fd, file->owner, (gid_t)-1) < 0))
		return -errno;
	return file_write_synced(fd, file->data, file->len);
}

int files_write_together(const struct files_new *files, size_t n)
{
	int error = 0;

	for (size_t i = 0; !error && i < n; i++)
		error = write_part(&files[i]);
	for (size_t i = 0; i < n; i++) {
		_cleanup_(freep) char *part = part_of(files[i].path);

		if (!error && rename(part, files[i].path) < 0)
			error = -errno;
		if (error)
			unlink(part);
	}
	for (size_t i = 0; !error && i < n; i++)
		error = file_sync_above(files[i].path);
	return error;
}

int files_write(const char *path, const void *data, size_t len, mode_t mode, uid_t owner)
{
	return files_write_together(&(struct files_new){ path, data, len, mode, owner }, 1);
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

uid_t files_owner_of_qemu(void)
{
	static const char *const names[] = { "libvirt-qemu", "qemu" };

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		const struct passwd *user = getpwnam(names[i]);

		if (user)
			return user->pw_uid;
	}
	return (uid_t)-1;
}
