/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "file/volume_mark.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"

static char *mark_path(const char *volume, const char *mark)
{
	return mem_printf("%s/" VOLUME_MARK_PREFIX "%s", volume, mark);
}

int volume_mark_find(const char *volume, const char *mark)
{
	/* NFS remembers for a minute that a name was missing, unless the directory is opened. */
	_cleanup_(closep) int dir = open(volume, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	_cleanup_(freep) char *path = mark_path(volume, mark);
	struct stat st;

	return lstat(path, &st) < 0 ? -errno : 0;
}

static int create_empty(const char *path)
{
	_cleanup_(closep) int fd =
		open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0644);

	if (fd < 0 || fsync(fd) < 0)
		return -errno;
	return file_sync_above(path);
}

int volume_mark_create(const char *volume, char ret_mark[VOLUME_MARK_SIZE])
{
	_cleanup_(freep) char *path = NULL;
	char mark[VOLUME_MARK_SIZE];
	uint64_t number;
	int r;

	if (getrandom(&number, sizeof(number), 0) < 0)
		return -errno;
	snprintf(mark, sizeof(mark), "%016" PRIx64, number);
	path = mark_path(volume, mark);
	r = create_empty(path);
	if (r < 0)
		unlink(path);
	else
		memcpy(ret_mark, mark, sizeof(mark));
	return r;
}

void volume_mark_remove(const char *volume, const char *mark)
{
	_cleanup_(freep) char *path = mark_path(volume, mark);

	unlink(path);
}

/* Counts the files whose names begin with the prefix, and removes them if that is asked. */
static uint32_t count_proofs(const char *volume, const char *prefix, bool removes)
{
	DIR *dir = opendir(volume);
	const struct dirent *entry;
	uint32_t n = 0;

	if (!dir)
		return 0;
	while ((entry = readdir(dir))) {
		if (strncmp(entry->d_name, prefix, strlen(prefix)) != 0)
			continue;
		n++;
		if (removes)
			unlinkat(dirfd(dir), entry->d_name, 0);
	}
	closedir(dir);
	return n;
}

bool volume_mark_prove(const char *volume, const char *proof, uint32_t node, uint32_t nodes,
		       char ret_mark[VOLUME_MARK_SIZE])
{
	_cleanup_(freep) char *prefix = mem_printf(VOLUME_MARK_PREFIX "%s.node-", proof);
	_cleanup_(freep) char *own = mem_printf("%s/%s%" PRIu32, volume, prefix, node);

	if ((access(own, F_OK) < 0 && create_empty(own) < 0) ||
	    count_proofs(volume, prefix, false) < nodes || volume_mark_create(volume, ret_mark) < 0)
		return false;
	count_proofs(volume, prefix, true);
	return true;
}

bool volume_mark_store_is_unmounted(const char *store)
{
	_cleanup_(freep) char *mark = mem_printf("%s/" BACKUP_STORE_MARK, store);
	_cleanup_(freep) char *above = mem_printf("%s/..", store);
	struct stat own, outer;

	return stat(store, &own) == 0 && stat(above, &outer) == 0 && own.st_dev == outer.st_dev &&
	       access(mark, F_OK) < 0 && errno == ENOENT;
}
