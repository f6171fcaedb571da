/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process/spare_space.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/text.h"

enum { SPARE_PERCENT = 5 };
enum {
	USUAL_CLUSTER_BITS = 16, CLUSTER_BITS_MAX = 21,
	TABLE_BYTES = 8, /* for each cluster */
};

uint64_t spare_space_used(const char *path, uint64_t otherwise)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode) ? (uint64_t)st.st_blocks * 512
							   : otherwise;
}

/* The header of a qcow2 image, as far as a copy would lose or miscount something. */
struct source_header {
	uint32_t snapshots, cluster_bits;
	bool has_data_file;
};

static int read_source_header(const struct image_copy *copy, struct source_header *ret)
{
	enum { VERSION_AT = 7, CLUSTER_BITS_AT = 23, SNAPSHOTS_AT = 60, FEATURES_AT = 79 };
	enum { DATA_FILE = 1 << 2 };
	uint8_t header[FEATURES_AT + 1] = { 0 };
	int fd, r = 0;

	if (strcmp(copy->format, "qcow2") == 0) {
		fd = open(copy->source, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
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
static uint32_t copy_cluster_bytes(const struct image_copy *copy,
				   const struct source_header *header)
{
	uint32_t bits = header->cluster_bits;

	if (strcmp(copy->to_format, "qcow2") != 0)
		return 0;
	return 1U << (bits > USUAL_CLUSTER_BITS && bits <= CLUSTER_BITS_MAX ? bits
									    : USUAL_CLUSTER_BITS);
}

static uint64_t copy_data_bytes(const struct image_copy *copy, const struct source_header *header)
{
	uint64_t used = spare_space_used(copy->source, copy->bytes);

	/* The data of these may lie in other files. */
	if (header->has_data_file || strcmp(copy->format, "vmdk") == 0)
		return copy->bytes;
	if (!copy->discards && strcmp(copy->to_format, "raw") == 0)
		return copy->bytes;
	for (size_t i = 0; i < copy->n_chain; i++)
		used += spare_space_used(copy->chain[i], copy->bytes);
	return used < copy->bytes ? used : copy->bytes;
}

int spare_space_measure_copy(const struct image_copy *copy, struct copy_space *ret)
{
	struct source_header header = { 0 };
	int r = read_source_header(copy, &header);

	if (r < 0)
		return r;
	*ret = (struct copy_space){ copy_data_bytes(copy, &header),
				    copy_cluster_bytes(copy, &header), header.snapshots };
	/* QEMU marks each cluster of the copy as zero, so even an empty disk gets all tables. */
	if (ret->cluster_bytes)
		ret->needed += copy->bytes / ret->cluster_bytes * TABLE_BYTES;
	return 0;
}

struct volume_space {
	uint64_t free, spare;
};

static int measure_volume(const char *path, struct volume_space *ret, struct buf *why)
{
	struct statvfs fs;

	if (statvfs(path, &fs) < 0) {
		int r = -errno;

		buf_printf(why, "%.300s: %s", path, strerror(-r));
		return r;
	}
	ret->free = (uint64_t)fs.f_bavail * fs.f_frsize;
	ret->spare = (uint64_t)(fs.f_blocks - fs.f_bfree + fs.f_bavail) * fs.f_frsize / 100 *
		     SPARE_PERCENT;
	return 0;
}

int spare_space_check_copy(const char *directory, const char *replaced,
			   const struct copy_space *space, struct buf *why)
{
	char needed[TEXT_QUANTITY_SIZE], left[TEXT_QUANTITY_SIZE];
	struct volume_space volume = { 0 };
	int r = measure_volume(directory, &volume, why);

	if (r < 0 || volume.free + spare_space_used(replaced, 0) >= space->needed + volume.spare)
		return r;
	buf_printf(why, "the copy needs %s, but its volume has %s left and must keep %d %% of its "
		   "size free: free up space first", text_format_bytes(needed, space->needed),
		   text_format_bytes(left, volume.free), SPARE_PERCENT);
	return -ENOSPC;
}

int spare_space_check_snapshot(const char *path, uint64_t bytes, struct buf *why)
{
	char left[TEXT_QUANTITY_SIZE];
	struct volume_space volume = { 0 };
	int r = measure_volume(path, &volume, why);

	if (r < 0 || volume.free > bytes + volume.spare)
		return r;
	buf_printf(why, "the volume of %.300s has %s left, and would be more than %d %% full: free "
		   "some space first", path, text_format_bytes(left, volume.free),
		   100 - SPARE_PERCENT);
	return -ENOSPC;
}
