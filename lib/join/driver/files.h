/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Files that make a machine a node. Each is complete or absent, also after a loss of power. */
#ifndef JOIN_DRIVER_FILES_H
#define JOIN_DRIVER_FILES_H

#include "base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

enum { FILES_SIZE_MAX = 64 * 1024 };

/*
 * Writes it in place of the one that is there, with folders that are missing. owner: (uid_t)-1 for
 * ours. 0 or -errno.
 */
int files_write(const char *path, const void *data, size_t len, mode_t mode, uid_t owner);

/* The same for files that belong together: nothing slow lies between their replacements. */
struct files_new {
	const char *path;
	const void *data;
	size_t len;
	mode_t mode;
	uid_t owner;
};
int files_write_together(const struct files_new *files, size_t n);

/* The user that guests run as; (uid_t)-1: there is none. */
uid_t files_owner_of_qemu(void);

/* All of it. -EFBIG beyond FILES_SIZE_MAX, else -errno; -ENOENT: there is none. */
int files_read(const char *path, struct buf *ret);

bool files_exists(const char *path);

/* 0 also where there was none. */
int files_remove(const char *path);

#endif
