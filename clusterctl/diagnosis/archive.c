/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/diagnosis/archive.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "process/clock.h"
#include "process/gzip.h"

/* POSIX.1-1988 (ustar). Numbers are octal. */
struct tar_header {
	char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], sum[8], type, link[100];
	char magic[6], version[2], user[32], group[32], major[8], minor[8], folder[155], rest[12];
};
enum { BLOCK = 512 };
static_assert(sizeof(struct tar_header) == BLOCK, "a header is one block");

struct archive {
	char *path, *folder;
	int fd, error;
	uint64_t bytes;
};

int archive_create(const char *path, const char *folder, struct archive **ret)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0)
		return -errno;
	*ret = mem_new(struct archive);
	**ret = (struct archive){ .path = mem_strdup(path), .folder = mem_strdup(folder),
				  .fd = fd };
	return 0;
}

static void write_packed(struct archive *archive, const void *data, size_t len)
{
	_cleanup_(buf_free) struct buf packed = { 0 };

	gzip_pack(data, len, &packed);
	for (size_t at = 0; at < packed.len && !archive->error;) {
		ssize_t n = write(archive->fd, packed.data + at, packed.len - at);

		if (n >= 0)
			at += (size_t)n;
		else if (errno != EINTR)
			archive->error = -errno;
	}
	archive->bytes += packed.len;
}

static void put_octal(char *field, size_t size, uint64_t number)
{
	field[--size] = '\0';
	for (; size-- > 0; number >>= 3)
		field[size] = (char)('0' + (number & 7));
}

void archive_add(struct archive *archive, const char *name, const void *data, size_t len)
{
	static const uint8_t zeros[BLOCK];
	struct tar_header header = { .mode = "0000600", .uid = "0000000", .gid = "0000000",
				     .type = '0', .magic = "ustar", .version = { '0', '0' } };
	_cleanup_(buf_free) struct buf entry = { 0 };
	uint64_t sum = 0;

	if (text_copy(header.name, sizeof(header.name), name) < 0 ||
	    text_copy(header.folder, sizeof(header.folder), archive->folder) < 0) {
		archive->error = -ENAMETOOLONG;
		return;
	}
	put_octal(header.size, sizeof(header.size), len);
	put_octal(header.mtime, sizeof(header.mtime), clock_wall_ms() / 1000);
	memset(header.sum, ' ', sizeof(header.sum));
	for (size_t i = 0; i < BLOCK; i++)
		sum += ((const uint8_t *)&header)[i];
	put_octal(header.sum, sizeof(header.sum) - 1, sum);
	buf_append(&entry, &header, BLOCK);
	buf_append(&entry, data, len);
	buf_append(&entry, zeros, (BLOCK - len % BLOCK) % BLOCK);
	write_packed(archive, entry.data, entry.len);
}

static int archive_close(struct archive *archive)
{
	int r = archive->error;

	if (close(archive->fd) < 0 && r == 0)
		r = -errno;
	if (r < 0)
		unlink(archive->path);
	free(archive->path);
	free(archive->folder);
	free(archive);
	return r;
}

int archive_finish(struct archive *archive, uint64_t *ret_bytes)
{
	static const uint8_t end[2 * BLOCK];
	uint64_t bytes;
	int r;

	write_packed(archive, end, sizeof(end));
	bytes = archive->bytes;
	r = archive_close(archive);
	if (r == 0)
		*ret_bytes = bytes;
	return r;
}

void archive_discard(struct archive *archive)
{
	archive->error = -ECANCELED;
	archive_close(archive);
}
