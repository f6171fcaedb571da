/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/warm/progress.h"

#include "base/cleanup.h"
#include "base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

json_t *warm_progress_read(const char *directory)
{
	_cleanup_(freep) char *path = mem_printf("%s/progress", directory);
	json_t *progress = json_load_file(path, 0, NULL);

	if (json_is_object(json_object_get(progress, "since")))
		return progress;
	json_decref(progress);
	return json_pack("{s:{}}", "since");
}

int warm_progress_write(const char *directory, const json_t *progress)
{
	int at = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC), fd, r = 0;

	if (at < 0)
		return -errno;
	fd = openat(at, "progress.new", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW,
		    0600);
	if (fd < 0 || json_dumpfd(progress, fd, JSON_INDENT(2)) < 0 || fsync(fd) < 0 ||
	    renameat(at, "progress.new", at, "progress") < 0 || fsync(at) < 0)
		r = errno ? -errno : -EIO;
	if (fd >= 0)
		close(fd);
	close(at);
	return r;
}
