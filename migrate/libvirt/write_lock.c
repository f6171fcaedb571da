/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/write_lock.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"

/* RAW_LOCK_PERM_BASE, and in it the bit BLK_PERM_WRITE. */
enum { WRITE_BYTE = 100 + 1 };

enum { PATH_SIZE = 64 };

DEFINE_CLEANUP(DIR *, closedir);
DEFINE_CLEANUP(FILE *, fclose);

bool write_lock_is_line(const char *line)
{
	unsigned long long first, last;

	return sscanf(line, "lock: %*d: OFDLCK %*s %*s %*d %*s %llu %llu", &first, &last) == 2 &&
	       first <= WRITE_BYTE && last >= WRITE_BYTE;
}

/* A file that was closed meanwhile has no lock; any other unreadable one may have one. */
static int has_lock(const char *path)
{
	_cleanup_(fclosep) FILE *info = fopen(path, "re");
	_cleanup_(freep) char *line = NULL;
	bool found = false;
	size_t size = 0;

	if (!info)
		return errno == ENOENT ? 0 : -errno;
	while (!found && getline(&line, &size, info) >= 0)
		found = write_lock_is_line(line);
	return !found && ferror(info) ? -EIO : found;
}

int write_lock_is_held(pid_t pid)
{
	char path[PATH_SIZE];
	_cleanup_(closedirp) DIR *fds = NULL;
	struct dirent *entry;
	int r = 0;

	snprintf(path, sizeof(path), "/proc/%d/fdinfo", (int)pid);
	fds = opendir(path);
	if (!fds)
		return -errno;
	while (r == 0 && (errno = 0, entry = readdir(fds))) {
		snprintf(path, sizeof(path), "/proc/%d/fdinfo/%.12s", (int)pid, entry->d_name);
		if (entry->d_name[0] != '.')
			r = has_lock(path);
	}
	return r ? r : -errno;
}
