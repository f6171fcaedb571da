/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/qcow2.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/bypass.h"
#include "backup/image.h"
#include "backup/point.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "file/file.h"
#include "image/qcow2.h"

enum { HEAD_MAX = BACKUP_CLUSTER };

static bool take_text(char *to, size_t size, const uint8_t *from, uint64_t len)
{
	if (!from || len >= size || memchr(from, 0, len))
		return false;
	memcpy(to, from, len);
	to[len] = '\0';
	return true;
}

static bool read_extensions(const uint8_t *data, uint64_t at, uint64_t end,
			    struct backup_qcow2 *header)
{
	struct qcow2_walk walk = { data, at, end };
	struct qcow2_extension extension;

	while (qcow2_walk_next(&walk, &extension)) {
		if (extension.type == QCOW2_EXTENSION_DATA_FILE)
			header->is_plain = false;
		if (extension.type == QCOW2_EXTENSION_BACKING_FORMAT &&
		    !take_text(header->backing_format, sizeof(header->backing_format),
			       qcow2_bytes(data, end, extension.at, extension.len), extension.len))
			return false;
	}
	return walk.found_end || walk.at == end;
}

int backup_qcow2_read(const char *path, struct backup_qcow2 *ret)
{
	_cleanup_(closep) int fd = file_open_regular(path);
	_cleanup_(freep) uint8_t *data = mem_array(HEAD_MAX, 1);
	struct backup_qcow2 header = { 0 };
	struct qcow2_header head;
	uint64_t len;
	struct stat st;
	ssize_t n;

	if (fd < 0)
		return fd;
	n = backup_bypass_read(fd, 0, data) ? HEAD_MAX : read(fd, data, HEAD_MAX);
	if (n < 0 || fstat(fd, &st) < 0)
		return -errno;
	if (!qcow2_parse(data, (size_t)n, QCOW2_NEED_ALL, &head) || head.version < 2 ||
	    head.version > 3)
		return -EBADMSG;
	header.length = (uint64_t)st.st_size;
	header.size = head.size;
	header.is_plain = head.version == 3 && !head.encryption && !head.incompatible;
	len = head.backing_at ? head.backing_len : 0;
	if (!take_text(header.backing, sizeof(header.backing),
		       qcow2_bytes(data, (size_t)n, head.backing_at, len), len) ||
	    !read_extensions(data, head.extensions_at, head.backing_at ?: (uint64_t)n, &header))
		return -EBADMSG;
	*ret = header;
	return 0;
}

char *backup_qcow2_backing(const char *parent, const char *target)
{
	return *parent ? mem_printf("../%s/%s" BACKUP_IMAGE_ENDING, parent, target)
		       : mem_strdup("");
}
