/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/vm/image_complete.h"

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"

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

/* The files below it have not been looked at yet, and may name a server: qemu-img opens none. */
static void add_words_alone(const struct image *image, struct argv *words)
{
	_cleanup_(freep) char *text = NULL, *word = NULL;
	json_t *spec = NULL;

	if (image->backing && image->spelled)
		spec = json_loads(image->spelled + strlen("json:"), 0, NULL);
	else if (image->backing)
		spec = json_pack("{s:s,s:{s:s,s:s}}", "driver", image->format, "file", "driver",
				 "file", "filename", image->path);
	if (!spec) {
		image_add_words(image, words);
		return;
	}
	json_object_set_new(spec, "backing", json_null());
	text = json_dumps(spec, JSON_COMPACT);
	json_decref(spec);
	word = mem_printf("json:%s", text);
	argv_add(words, word);
}

struct extents {
	struct buf rest; /* of a line that has not ended yet */
	uint64_t end;    /* of the data that lie furthest into the file */
};

/* qemu-img map writes one extent a line. Compressed data have no offset. */
static void extents_take(void *context, const char *text)
{
	struct extents *extents = context;
	const char *line, *stop;

	buf_append_str(&extents->rest, text);
	for (line = buf_str(&extents->rest); (stop = strchr(line, '\n')); line = stop + 1) {
		const char *begin = line + (*line == '[');
		json_t *one =
			json_loadb(begin, (size_t)(stop - begin), JSON_DISABLE_EOF_CHECK, NULL);
		uint64_t end = (uint64_t)field_number(one, "offset") +
			       (uint64_t)field_number(one, "length");

		if (field_true(one, "data") && json_object_get(one, "offset") && end > extents->end)
			extents->end = end;
		json_decref(one);
	}
	buf_consume(&extents->rest, (size_t)(line - buf_str(&extents->rest)));
}

/* qemu-img check does not take qcow, and lets up to a cluster of a qcow2 be missing. */
static int run_image_map(const struct image *image, uint64_t size, bool *ret_lacks, struct buf *why)
{
	struct extents extents = { 0 };
	_cleanup_(subprocess_free) struct subprocess tool = { .limits = image_limits(image->size),
							      .directory = image->directory,
							      .heard = extents_take,
							      .context = &extents };
	int r;

	argv_add_all(&tool.words, "qemu-img", "map", "--output=json", NULL);
	add_words_alone(image, &tool.words);
	r = subprocess_run(&tool);
	buf_free(&extents.rest);
	if (r == -EINTR) {
		buf_append_str(why, "interrupted");
		return r;
	}
	/* A qcow2 may have its data in a file of their own. */
	*ret_lacks = extents.end > (image->parts_n ? size_of(image->parts[0]) : size);
	return 0;
}

/*
 * qemu-img checks the other formats. An image that was not closed cleanly may have other faults,
 * which do no harm here; so it is incomplete only if it also ends beyond its file.
 */
static int run_image_check(const struct image *image, uint64_t size, bool *ret_lacks,
			   struct buf *why)
{
	_cleanup_(subprocess_free) struct subprocess tool = { .limits = image_limits(image->size),
							      .directory = image->directory };
	bool ends_beyond;
	json_t *told;
	int r;

	argv_add_all(&tool.words, "qemu-img", "check", "--output=json", NULL);
	add_words_alone(image, &tool.words);
	r = subprocess_run(&tool);
	if (r == -EINTR) {
		buf_append_str(why, "interrupted");
		return r;
	}
	told = json_loadb((const char *)tool.out.data, tool.out.len, 0, NULL);
	/* In a qcow2, clusters that lie wholly beyond the file do not count for its end. */
	ends_beyond = (uint64_t)field_number(told, "image-end-offset") > size ||
		      strstr(buf_str(&tool.err), "exceeding the end of the file");
	*ret_lacks = r == -ECHILD &&
		     (strcmp(image->format, "vmdk") == 0
			      ? tool.status == 1
			      : field_number(told, "corruptions") > 0 && ends_beyond);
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
	if (!lacks && r == 0 && strncmp(image->format, "qcow", strlen("qcow")) == 0)
		r = run_image_map(image, size, &lacks, why);
	if (r == 0 && lacks) {
		buf_append_str(why, "the image is incomplete, possibly from an interrupted copy: "
			       "copy it again");
		r = -EINVAL;
	}
	return r;
}
