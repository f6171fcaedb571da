/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/qcow2.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/file.h"
#include "backup/point.h"
#include "base/mem.h"
#include "file/file.h"

/* Offsets and values of QEMU's docs/interop/qcow2. */
enum {
	AT_VERSION = 4, AT_BACKING = 8, AT_BACKING_LEN = 16, AT_SIZE = 24,
	AT_ENCRYPTION = 32, AT_INCOMPATIBLE = 72, AT_HEADER_LEN = 100,
	HEADER_V2 = 72, HEADER_V3 = 104, HEAD_MAX = 65536,
	EXTENSION_DATA_FILE = 0x44415441,
};
#define EXTENSION_BACKING_FORMAT 0xe2792acaU

static uint64_t number_at(const uint8_t *data, size_t at, size_t bytes)
{
	uint64_t number = 0;

	while (bytes--)
		number = number << 8 | data[at++];
	return number;
}

static bool take_text(char *to, size_t size, const uint8_t *from, uint64_t len)
{
	if (len >= size || memchr(from, 0, len))
		return false;
	memcpy(to, from, len);
	to[len] = '\0';
	return true;
}

static bool read_extensions(const uint8_t *data, uint64_t at, uint64_t end,
			    struct backup_qcow2 *header)
{
	while (at + 8 <= end) {
		uint64_t type = number_at(data, at, 4), len = number_at(data, at + 4, 4);

		at += 8;
		if (type == 0)
			return true;
		if (len > end - at)
			return false;
		if (type == EXTENSION_DATA_FILE)
			header->is_plain = false;
		if (type == EXTENSION_BACKING_FORMAT &&
		    !take_text(header->backing_format, sizeof(header->backing_format), data + at,
			       len))
			return false;
		at += (len + 7) / 8 * 8;
	}
	return at == end;
}

int backup_qcow2_read(const char *path, struct backup_qcow2 *ret)
{
	_cleanup_(closep) int fd = file_open_regular(path);
	_cleanup_(freep) uint8_t *data = mem_array(HEAD_MAX, 1);
	struct backup_qcow2 header = { 0 };
	uint64_t version, at, len;
	struct stat st;
	ssize_t n;

	if (fd < 0)
		return fd;
	n = read(fd, data, HEAD_MAX);
	if (n < 0 || fstat(fd, &st) < 0)
		return -errno;
	version = number_at(data, AT_VERSION, 4);
	if (n < HEADER_V3 || memcmp(data, "QFI\xfb", 4) != 0 || version < 2 || version > 3)
		return -EBADMSG;
	header.length = (uint64_t)st.st_size;
	header.size = number_at(data, AT_SIZE, 8);
	header.is_plain = version == 3 && !number_at(data, AT_ENCRYPTION, 4) &&
			  !number_at(data, AT_INCOMPATIBLE, 8);
	at = number_at(data, AT_BACKING, 8);
	len = at ? number_at(data, AT_BACKING_LEN, 4) : 0;
	if (at > (uint64_t)n || len > (uint64_t)n - at ||
	    !take_text(header.backing, sizeof(header.backing), data + at, len) ||
	    !read_extensions(data, version == 2 ? HEADER_V2 : number_at(data, AT_HEADER_LEN, 4),
			     at ?: (uint64_t)n, &header))
		return -EBADMSG;
	*ret = header;
	return 0;
}

char *backup_qcow2_backing(const char *parent, const char *target)
{
	return *parent ? mem_printf("../%s/%s" BACKUP_IMAGE_ENDING, parent, target)
		       : mem_strdup("");
}
