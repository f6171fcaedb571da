/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/write_probe.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"

#define PROBE_PREFIX "written-"

bool write_probe_passes(const char *path, uint32_t node)
{
	_cleanup_(freep) char *folder = mem_printf("%s/.clusterd", path);
	_cleanup_(freep) char *name = mem_printf(PROBE_PREFIX "%u", node);
	bool is_written, is_shared = false;
	const struct dirent *entry;
	DIR *dir;
	int fd;

	if (mkdir(folder, 0700) < 0 && errno != EEXIST)
		return false;
	fd = open(folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return false;
	dir = fdopendir(fd);
	if (!dir) {
		close(fd);
		return false;
	}
	fd = openat(fd, name, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
	is_written = fd >= 0 && file_write_synced(fd, "\n", 1) == 0;
	if (fd >= 0 && close(fd) < 0)
		is_written = false;
	while (!is_shared && (entry = readdir(dir)))
		is_shared = strncmp(entry->d_name, PROBE_PREFIX, strlen(PROBE_PREFIX)) == 0 &&
			    strcmp(entry->d_name, name) != 0;
	closedir(dir);
	return is_written && is_shared;
}
