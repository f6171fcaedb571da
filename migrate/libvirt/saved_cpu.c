/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/saved_cpu.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"

enum { KNOWN_VERSION = 2, TEXTS_MAX = 16 << 20 };

/* As in libvirt's qemu_saveimage.h, in the byte order of the node. */
struct saved_header {
	char magic[16];
	uint32_t version;
	uint32_t texts_size;
	uint32_t was_running;
	uint32_t format;
	uint32_t cookie_at; /* within the texts, which follow the header */
	uint32_t unused[14];
};

static int write_durably(int fd, const void *data, size_t size, size_t at)
{
	ssize_t n = pwrite(fd, data, size, (off_t)at);

	if (n >= 0 && (size_t)n < size)
		return -EIO;
	return n < 0 || fdatasync(fd) < 0 ? -errno : 0;
}

/* Before the present cookie if the new one fits there, so that changes never use up the room. */
static int replace_cookie(const char *path, const struct saved_header *header, const char *texts,
			  const char *cookie)
{
	_cleanup_(closep) int fd = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
	size_t size = strlen(cookie) + 1;
	uint32_t at = (uint32_t)strlen(texts) + 1;

	if (fd < 0)
		return -errno;
	if (at + size > header->cookie_at)
		at = header->cookie_at + (uint32_t)strlen(texts + header->cookie_at) + 1;
	if (at + size > header->texts_size)
		return -ENOSPC;
	return write_durably(fd, cookie, size, sizeof(*header) + at)
		       ?: write_durably(fd, &at, sizeof(at),
					offsetof(struct saved_header, cookie_at));
}

int saved_cpu_fit(const char *path, struct topology_target target)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	_cleanup_(freep) char *texts = NULL, *cookie = NULL;
	struct saved_header header;
	ssize_t n = fd < 0 ? -1 : pread(fd, &header, sizeof(header), 0);

	if (n < 0)
		return -errno;
	if ((size_t)n < sizeof(header) || header.version != KNOWN_VERSION ||
	    header.texts_size > TEXTS_MAX || header.cookie_at >= header.texts_size)
		return -EBADMSG;
	texts = mem_new_array(char, header.texts_size + 1);
	n = pread(fd, texts, header.texts_size, sizeof(header));
	if (n < 0)
		return -errno;
	texts[n] = '\0';
	if (n < header.texts_size || strlen(texts) >= header.cookie_at)
		return -EBADMSG;
	cookie = topology_features_fit_cookie(texts, texts + header.cookie_at, target);
	return cookie ? replace_cookie(path, &header, texts, cookie) : 0;
}
