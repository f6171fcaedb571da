/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/image_complete.h"

#include "base/cleanup.h"
#include "clusterctl/client/json_field.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static uint64_t size_of(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
}

/* VMDK: its data lie in other files as they are. */
static bool lacks_parts(const struct image *image)
{
	uint64_t size = 0;

	for (size_t i = 0; i < image->parts_n; i++)
		size += size_of(image->parts[i]);
	return size < image->parts_size;
}

/* VDI, which qemu-img does not check: blocks of one size, behind each other. */
static bool lacks_blocks(const struct image *image, uint64_t size)
{
	enum { DATA = 0x158, BLOCK = 0x178, BLOCKS = 0x184, HEADER = 512 };
	int fd = open(image->path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
	uint8_t header[HEADER];
	bool is_read = fd >= 0 && pread(fd, header, HEADER, 0) == HEADER;
	uint32_t data, block, blocks;

	if (fd >= 0)
		close(fd);
	if (!is_read)
		return false;
	memcpy(&data, header + DATA, sizeof(data));
	memcpy(&block, header + BLOCK, sizeof(block));
	memcpy(&blocks, header + BLOCKS, sizeof(blocks));
	return size < le32toh(data) + (uint64_t)le32toh(block) * le32toh(blocks);
}

/*
 * Parallels: a table behind the header says where each cluster begins, in sectors or in clusters.
 * qemu-img 10 takes those behind the end of the file for empty.
 */
static bool lacks_clusters(const struct image *image, uint64_t size)
{
	enum { TRACKS = 28, ENTRIES = 32, TABLE = 64, SECTOR = 512, PAGE = 1024 };
	int fd = open(image->path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
	bool lacks = false, is_read;
	uint32_t tracks, left, page[PAGE];
	uint8_t header[TABLE];
	off_t at = TABLE;

	is_read = fd >= 0 && pread(fd, header, TABLE, 0) == TABLE;
	if (is_read) {
		memcpy(&tracks, header + TRACKS, sizeof(tracks));
		memcpy(&left, header + ENTRIES, sizeof(left));
		tracks = memcmp(header, "WithouFreSpacExt", 16) == 0 ? le32toh(tracks) : 1;
		left = le32toh(left);
	}
	while (is_read && !lacks && left > 0) {
		uint32_t n = left < PAGE ? left : PAGE;
		ssize_t bytes = (ssize_t)(n * sizeof(*page));

		lacks = pread(fd, page, (size_t)bytes, at) != bytes;
		for (uint32_t i = 0; !lacks && i < n; i++)
			lacks = page[i] && (uint64_t)le32toh(page[i]) * tracks >= size / SECTOR;
		at += bytes;
		left -= n;
	}
	if (fd >= 0)
		close(fd);
	return lacks;
}

/*
 * qemu-img checks the other formats. An image that was not closed cleanly may have other faults,
 * which do no harm here; so it is incomplete only if it also ends beyond its file.
 */
static int run_image_check(const struct image *image, uint64_t size, bool *ret_lacks,
			   struct buf *why)
{
	_cleanup_(subprocess_free) struct subprocess tool = { .limits = image_limits,
							      .directory = image->directory };
	json_t *told;
	int r;

	argv_add_all(&tool.words, "qemu-img", "check", "--output=json", NULL);
	image_add_words(image, &tool.words);
	r = subprocess_run(&tool);
	if (r == -EINTR) {
		buf_append_str(why, "interrupted");
		return r;
	}
	told = json_loadb((const char *)tool.out.data, tool.out.len, 0, NULL);
	*ret_lacks = r == -ECHILD &&
		     (strcmp(image->format, "vmdk") == 0
			      ? tool.status == 1
			      : field_number(told, "corruptions") > 0 &&
					(uint64_t)field_number(told, "image-end-offset") > size);
	json_decref(told);
	return 0;
}

int image_complete_check(const struct image *image, uint64_t within, struct buf *why)
{
	static const char *const counting[] = { "qcow2", "vmdk", "parallels" };
	uint64_t size = within ? within : size_of(image->path);
	bool lacks = lacks_parts(image);
	int r = 0;

	if (!lacks && !within && strcmp(image->format, "vdi") == 0)
		lacks = lacks_blocks(image, size);
	if (!lacks && !within && strcmp(image->format, "parallels") == 0)
		lacks = lacks_clusters(image, size);
	for (size_t i = 0; !lacks && r == 0 && i < ARRAY_SIZE(counting); i++)
		if (strcmp(image->format, counting[i]) == 0)
			r = run_image_check(image, size, &lacks, why);
	if (r == 0 && lacks) {
		buf_append_str(why, "a part of it is missing, as after a copy that was "
				    "interrupted: bring it again");
		r = -EINVAL;
	}
	return r;
}
