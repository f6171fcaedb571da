/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "conf/state_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "wire/message.h"

enum { PATH_SIZE = 300, NOTE_MAX = 4 * 1024 * 1024 };

static int state_file_write_text(const char *path, const struct buf *text)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
	ssize_t n;
	int r;

	if (fd < 0)
		return -errno;
	n = write(fd, text->data, text->len);
	r = n < 0 ? -errno : (size_t)n < text->len ? -ENOSPC : 0;
	close(fd);
	return r;
}

/* A file in memory: it need not survive the machine, and a name changes its file at once. */
int state_file_write(const char *dir, const char *name, const ProtobufCMessage *message)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	char path[PATH_SIZE], next[PATH_SIZE + 8];
	int r;

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	snprintf(next, sizeof(next), "%s.next", path);
	wire_pack(message, &text);
	r = state_file_write_text(next, &text);
	if (r == 0 && rename(next, path) < 0)
		r = -errno;
	if (r < 0)
		unlink(next);
	return r;
}

void *state_file_read(const char *dir, const char *name, const ProtobufCMessageDescriptor *type)
{
	_cleanup_(freep) char *text = NULL;
	ProtobufCMessage *message;
	struct stat file;
	char path[PATH_SIZE];
	size_t len = 0;
	ssize_t n;
	int fd;

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	if (fd < 0)
		return NULL;
	if (fstat(fd, &file) < 0 || file.st_size > NOTE_MAX) {
		close(fd);
		return NULL;
	}
	text = mem_array(1, (size_t)file.st_size + 1);
	while ((n = read(fd, text + len, (size_t)file.st_size - len)) > 0)
		len += (size_t)n;
	close(fd);
	if (n < 0 || len != (size_t)file.st_size || wire_unpack(type, text, len, &message) < 0)
		return NULL;
	return message;
}
