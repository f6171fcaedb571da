/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/ova.h"

#include "base/cleanup.h"
#include "base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

/*
 * POSIX.1-1988 (ustar); GNU and POSIX.1-2001 (pax) have added long names and large files. Before
 * that an entry was known by its checksum alone.
 */
enum {
	BLOCK = 512,
	NAME = 0,
	NAME_SIZE = 100,
	SIZE = 124,
	SIZE_SIZE = 12,
	SUM = 148,
	SUM_SIZE = 8,
	TYPE = 156,
	MAGIC = 257,
	FILES_MAX = 1000,
	EXTRA_MAX = 64 * 1024,
};

struct reader {
	int fd;
	uint64_t at, end;
	/* An entry's data about the next one. */
	char *name;
	uint64_t size;
};

void ova_free(struct ova *ova)
{
	for (size_t i = 0; i < ova->files_n; i++)
		free(ova->files[i].name);
	free(ova->files);
	*ova = (struct ova){ 0 };
}

/* Octal digits, or a binary number with the first bit set. */
static uint64_t tar_read_size(const uint8_t *field)
{
	uint64_t size = 0;

	if (field[0] & 0x80) {
		for (size_t i = 4; i < SIZE_SIZE; i++)
			size = size << 8 | field[i];
		return size;
	}
	for (size_t i = 0; i < SIZE_SIZE && field[i]; i++)
		if (field[i] >= '0' && field[i] <= '7')
			size = size << 3 | (uint64_t)(field[i] - '0');
	return size;
}

/* Records "LENGTH KEY=VALUE\n". */
static void read_pax(struct reader *reader, const char *text)
{
	const char *path = strstr(text, " path="), *size = strstr(text, " size=");

	if (path) {
		free(reader->name);
		reader->name = mem_strndup(path + 6, strcspn(path + 6, "\n"));
	}
	if (size)
		reader->size = strtoull(size + 6, NULL, 10);
}

static void read_extra(struct reader *reader, uint8_t type, uint64_t size)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	ssize_t n;

	if (size > EXTRA_MAX)
		return;
	n = pread(reader->fd, buf_reserve(&text, size), size, (off_t)(reader->at + BLOCK));
	if (n <= 0)
		return;
	text.len = (size_t)n;
	text.data[text.len] = 0;
	if (type == 'x') {
		read_pax(reader, buf_str(&text));
	} else {
		free(reader->name);
		reader->name = mem_strdup(buf_str(&text));
	}
}

/* The sum of its bytes stands in it, as if there were blanks in that place. */
static bool has_checksum(const uint8_t *header)
{
	uint64_t sum = 0, told = 0;
	size_t i = 0;

	for (size_t at = 0; at < BLOCK; at++)
		sum += at >= SUM && at < SUM + SUM_SIZE ? ' ' : header[at];
	while (i < SUM_SIZE && header[SUM + i] == ' ')
		i++;
	for (; i < SUM_SIZE && header[SUM + i] >= '0' && header[SUM + i] <= '7'; i++)
		told = told << 3 | (uint64_t)(header[SUM + i] - '0');
	return told == sum;
}

bool ova_is_header(const uint8_t *bytes, size_t size)
{
	return (size >= MAGIC + 5 && memcmp(bytes + MAGIC, "ustar", 5) == 0) ||
	       (size >= BLOCK && bytes[0] && has_checksum(bytes));
}

static void ova_add_file(struct ova *ova, struct reader *reader, const uint8_t *header,
			 uint64_t size)
{
	char *name = reader->name ? steal_ptr(reader->name)
				  : mem_strndup((const char *)header + NAME, NAME_SIZE);

	ova->files = mem_resize(ova->files, ova->files_n + 1, sizeof(*ova->files));
	ova->files[ova->files_n++] = (struct ova_file){ name, reader->at + BLOCK, size };
}

/* False at the end, and where the archive is truncated. */
static bool read_entry(struct reader *reader, struct ova *ova)
{
	uint8_t header[BLOCK];
	uint64_t size;

	if (pread(reader->fd, header, BLOCK, (off_t)reader->at) != BLOCK || !header[0] ||
	    !ova_is_header(header, BLOCK))
		return false;
	size = tar_read_size(header + SIZE);
	if (size > reader->end - reader->at)
		return false;
	if (header[TYPE] == 'x' || header[TYPE] == 'L') {
		read_extra(reader, header[TYPE], size);
	} else {
		if (reader->size)
			size = reader->size;
		if (size > reader->end - reader->at)
			return false;
		if (header[TYPE] == '0' || !header[TYPE])
			ova_add_file(ova, reader, header, size);
		free(steal_ptr(reader->name));
		reader->size = 0;
	}
	reader->at += BLOCK + (size + BLOCK - 1) / BLOCK * BLOCK;
	return reader->at < reader->end;
}

int ova_read(const char *path, struct ova *ret, struct buf *why)
{
	struct reader reader = { .fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY) };
	struct ova ova = { 0 };
	struct stat st;
	uint8_t next = 1;

	if (reader.fd < 0 || fstat(reader.fd, &st) < 0) {
		buf_append_str(why, strerror(errno));
		if (reader.fd >= 0)
			close(reader.fd);
		return -EINVAL;
	}
	reader.end = (uint64_t)st.st_size;
	while (ova.files_n <= FILES_MAX && read_entry(&reader, &ova))
		;
	/* An archive ends with blocks of zeros, or without them. */
	if (ova.files_n > FILES_MAX)
		buf_printf(why, "the archive has more than %d files, which is the limit: unpack it "
			   "with tar, and import its .ovf file", FILES_MAX);
	else if (reader.at < reader.end && pread(reader.fd, &next, 1, (off_t)reader.at) == 1 &&
		 next)
		buf_append_str(why, "the archive is damaged or truncated: copy it from the source "
			       "again");
	if (why->len)
		ova_free(&ova);
	free(reader.name);
	close(reader.fd);
	*ret = ova;
	return why->len ? -EINVAL : 0;
}

static const char *last_part(const char *name)
{
	const char *slash = strrchr(name, '/');

	return slash ? slash + 1 : name;
}

const struct ova_file *ova_find(const struct ova *ova, const char *name)
{
	for (size_t i = 0; i < ova->files_n; i++)
		if (strcmp(last_part(ova->files[i].name), last_part(name)) == 0)
			return &ova->files[i];
	return NULL;
}

static bool has_suffix(const char *text, const char *with)
{
	size_t n = strlen(text), m = strlen(with);

	return n >= m && strcasecmp(text + n - m, with) == 0;
}

const struct ova_file *ova_find_end(const struct ova *ova, const char *end)
{
	/* macOS adds a file ._NAME for each, with what only macOS knows of it. */
	for (size_t i = 0; i < ova->files_n; i++)
		if (has_suffix(ova->files[i].name, end) &&
		    strncmp(last_part(ova->files[i].name), "._", 2) != 0)
			return &ova->files[i];
	return NULL;
}

int ova_text(const char *path, const struct ova *ova, const char *end, size_t max, struct buf *ret,
	     struct buf *why)
{
	const struct ova_file *file = ova_find_end(ova, end);
	int fd = file && file->size <= max ? open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY) : -1;

	if (fd >= 0) {
		ssize_t n =
			pread(fd, buf_reserve(ret, file->size), file->size, (off_t)file->offset);

		close(fd);
		if (n == (ssize_t)file->size) {
			ret->len += (size_t)n;
			ret->data[ret->len] = 0;
			return 0;
		}
	}
	if (file && file->size > max) {
		buf_printf(why, "its file %.100s is too large: the limit is %zu KiB", file->name,
			   max / 1024);
		return -EINVAL;
	}
	buf_printf(why,
		   "the archive contains no VM description (%s): unpack it with tar, and import "
		   "its disks",
		   end);
	return -EINVAL;
}
