/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/warm/progress.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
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
	_cleanup_(freep) char *path = mem_printf("%s/progress", directory);
	_cleanup_(freep) char *draft = mem_printf("%s.new", path);
	_cleanup_(freep) char *text = json_dumps(progress, JSON_INDENT(2));
	_cleanup_(closep) int fd = -1;

	if (!text)
		return -EIO;
	fd = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
	return fd < 0 ? -errno : file_replace(fd, draft, path, text, strlen(text));
}
