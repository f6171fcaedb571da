/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/snapshot/copy_image.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/vm/snapshot/layer_file.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"

/* In percent of the volume: so much must be left by the copy, and is left when it is given up. */
enum { SPARE_PERCENT = 5, LAST_PERCENT = 1 };
enum { SEARCH_ONLY = 0711 };
enum {
	USUAL_CLUSTER_BITS = 16, CLUSTER_BITS_MAX = 21,
	TABLE_BYTES = 8, /* for each cluster */
};

static int refuse_path(const char *path, int r, char *ret_why, size_t size)
{
	snprintf(ret_why, size, "%.300s: %s", path, strerror(-r));
	return r;
}

/* QEMU copies only between images of one size, and a logical volume has whole extents. */
static int check_device_size(const char *path, uint64_t bytes, char *ret_why, size_t size)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	off_t length = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
	int r = length < 0 ? -errno : 0;

	if (fd >= 0)
		close(fd);
	if (r < 0)
		return refuse_path(path, r, ret_why, size);
	if ((uint64_t)length == bytes)
		return 0;
	snprintf(ret_why, size, "it has %" PRIu64 " bytes, and %.300s has %" PRIu64, bytes, path,
		 (uint64_t)length);
	return -EINVAL;
}

/* A device has all its bytes. */
static uint64_t image_used(const char *path, uint64_t bytes)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode) ? (uint64_t)st.st_blocks * 512 : bytes;
}

/* The header of a qcow2 image, as far as a copy would lose or miscount something. */
struct source_header {
	uint32_t snapshots, cluster_bits;
	bool has_data_file;
};

static int read_source_header(const Wire__Disk *disk, struct source_header *ret)
{
	enum { VERSION_AT = 7, CLUSTER_BITS_AT = 23, SNAPSHOTS_AT = 60, FEATURES_AT = 79 };
	enum { DATA_FILE = 1 << 2 };
	uint8_t header[FEATURES_AT + 1] = { 0 };
	int fd, r = 0;

	if (strcmp(disk->format, "qcow2") == 0) {
		fd = open(disk->source, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
		if (fd < 0)
			return -errno;
		r = pread(fd, header, sizeof(header), 0) < 0 ? -errno : 0;
		close(fd);
	}
	memcpy(&ret->snapshots, header + SNAPSHOTS_AT, sizeof(ret->snapshots));
	ret->snapshots = be32toh(ret->snapshots);
	ret->cluster_bits = header[CLUSTER_BITS_AT];
	ret->has_data_file = header[VERSION_AT] >= 3 && (header[FEATURES_AT] & DATA_FILE);
	return r;
}

/* A huge disk keeps its large clusters, which make its tables small. 0: the copy has none. */
static uint32_t copy_cluster_bytes(const Wire__DiskMove *move, const struct source_header *header)
{
	uint32_t bits = header->cluster_bits;

	if (strcmp(move->format, "qcow2") != 0)
		return 0;
	return 1U << (bits > USUAL_CLUSTER_BITS && bits <= CLUSTER_BITS_MAX ? bits
									    : USUAL_CLUSTER_BITS);
}

static uint64_t copy_bytes_needed(const Wire__DiskMove *move, const Wire__Disk *disk,
				  const struct source_header *header, uint64_t bytes, bool discards)
{
	uint64_t used = image_used(disk->source, bytes);

	/* The data of these may lie in other files. */
	if (header->has_data_file || strcmp(disk->format, "vmdk") == 0)
		return bytes;
	if (!discards && strcmp(move->format, "raw") == 0)
		return bytes;
	for (size_t i = 0; i < disk->n_chain; i++)
		used += image_used(disk->chain[i], bytes);
	return used < bytes ? used : bytes;
}

/* A link could lead off the volume, where no start would accept the image. */
static int make_vm_directory(const char *directory)
{
	_cleanup_(freep) char *above = mem_printf("%s/..", directory);
	struct stat st;

	if (mkdir(directory, SEARCH_ONLY) == 0)
		return chmod(directory, SEARCH_ONLY) < 0 ? -errno : layer_file_sync(above);
	if (errno != EEXIST || lstat(directory, &st) < 0)
		return -errno;
	return S_ISDIR(st.st_mode) ? 0 : -ENOTDIR;
}

int copy_image_prepare(const Wire__DiskMove *move, const Wire__Disk *disk, uint64_t bytes,
		       bool discards, char *ret_why, size_t size)
{
	const char *slash = strrchr(move->to, '/');
	_cleanup_(freep) char *directory =
		mem_strndup(move->to, slash ? (size_t)(slash - move->to) : 0);
	char need[TEXT_QUANTITY_SIZE], left[TEXT_QUANTITY_SIZE];
	struct source_header header = { 0 };
	struct layer_room room;
	uint32_t cluster_bytes;
	uint64_t needed;
	int r = read_source_header(disk, &header);

	if (r < 0)
		return refuse_path(disk->source, r, ret_why, size);
	if (header.snapshots) {
		snprintf(ret_why, size,
			 "other tools have kept %" PRIu32 " snapshots inside the image, which a "
			 "copy would lose: stop the VM, and delete them with qemu-img snapshot",
			 header.snapshots);
		return -ENOTEMPTY;
	}
	if (move->to_device)
		return check_device_size(move->to, bytes, ret_why, size);
	r = make_vm_directory(directory);
	if (r == 0)
		r = layer_file_room(directory, &room);
	if (r < 0)
		return refuse_path(directory, r, ret_why, size);
	needed = copy_bytes_needed(move, disk, &header, bytes, discards);
	cluster_bytes = copy_cluster_bytes(move, &header);
	/* QEMU marks each cluster of the copy as zero, so even an empty disk gets all tables. */
	if (cluster_bytes)
		needed += bytes / cluster_bytes * TABLE_BYTES;
	if (room.free + image_used(move->to, 0) < needed + room.total / 100 * SPARE_PERCENT) {
		snprintf(ret_why, size,
			 "the copy needs %s, and its volume has %s left, of which %d %% must stay "
			 "free: make room first", text_format_bytes(need, needed),
			 text_format_bytes(left, room.free), SPARE_PERCENT);
		return -ENOSPC;
	}
	/* QEMU's copy would make holes in a raw image again; clusterctl reserves it afterwards. */
	return layer_file_make_empty(move->to, move->format, bytes, cluster_bytes,
				     !discards && strcmp(move->format, "raw") != 0 &&
					     image_used(move->from, bytes) >= bytes,
				     move->from, ret_why, size);
}

bool copy_image_fills_volume(const Wire__DiskMove *move, char *ret_why, size_t size)
{
	struct layer_room room;

	if (move->to_device || layer_file_room(move->to, &room) < 0 ||
	    room.free >= room.total / 100 * LAST_PERCENT)
		return false;
	snprintf(ret_why, size, "the volume of the copy has less than %d %% left: make room first",
		 LAST_PERCENT);
	return true;
}
