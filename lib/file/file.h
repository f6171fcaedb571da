/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Files that are read with a limit, and written so that they survive a power failure. All functions
 * block. The caller opens the file, because flags, mode and owner depend on where it is.
 */
#ifndef FILE_FILE_H
#define FILE_FILE_H

#include <stddef.h>
#include <sys/types.h>
#include <unistd.h>

#include "base/buf.h"

/* Closes a descriptor, unless it is negative; for _cleanup_. */
static inline void closep(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

/* All before the last slash, or "/" or ".", for the caller to free. */
char *file_path_above(const char *path);

/* A descriptor for reading, or -errno; -EBADMSG: it is a link, or no regular file. */
int file_open_regular(const char *path);
/*
 * Appends the rest of the file. -EFBIG: that is more than max bytes, and out has its beginning. Not
 * for keys: copies stay in memory.
 */
int file_read(int fd, size_t max, struct buf *out);

int file_write_all(int fd, const void *data, size_t len);
/* The same, and syncs the content. The name of a new file needs file_sync_above(), too. */
int file_write_synced(int fd, const void *data, size_t len);
/*
 * Replaces path atomically and durably. fd is the empty file named draft, in the same file system;
 * it stays open. No draft is left after a failure.
 */
int file_replace(int fd, const char *draft, const char *path, const void *data, size_t len);
/* Renames, and syncs the directory of the new name. */
int file_rename(const char *from, const char *to);

/* Syncs a file or a directory. Follows links, and does not wait for the writer of a FIFO. */
int file_sync(const char *path);
/* The same with the caller's flags for open(), such as O_NOFOLLOW or O_DIRECTORY. */
int file_sync_with(const char *path, int flags);
/* Syncs the directory that holds path. */
int file_sync_above(const char *path);

enum file_mode_rule { FILE_MODE_MASKED, FILE_MODE_EXACT }; /* whether the umask applies */
/*
 * Durably makes those of the last levels of path that are missing. The limit keeps a caller from
 * making the mount point of an absent volume: that is -ENOENT.
 */
int file_make_directories(const char *path, unsigned levels, mode_t mode, enum file_mode_rule rule);

#endif
