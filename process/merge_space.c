/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process/merge_space.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"

enum {
	SPARE_PERCENT = 5, /* of the volume, for what the guests write meanwhile */
	TABLE_BYTES = 10,  /* for each cluster: its entry in an L2 table, and its refcount */
	CLUSTER_BITS_MIN = 9, CLUSTER_BITS_MAX = 21,
};

/* The beginning of an image, as QEMU's docs/interop/qcow2 has it; numbers are big-endian. */
struct qcow2_head {
	char magic[4];
	uint32_t version;
	uint64_t backing_offset;
	uint32_t backing_size, cluster_bits;
	uint64_t size;
	uint32_t encryption, l1_size;
	uint64_t l1_offset, refcount_offset;
	uint32_t refcount_clusters, snapshots;
};

static bool read_qcow2_head(const char *path, struct qcow2_head *ret)
{
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	bool ok = fd >= 0 && read(fd, ret, sizeof(*ret)) == sizeof(*ret);

	if (fd >= 0)
		close(fd);
	return ok && memcmp(ret->magic, "QFI\xfb", sizeof(ret->magic)) == 0 &&
	       be32toh(ret->cluster_bits) >= CLUSTER_BITS_MIN &&
	       be32toh(ret->cluster_bits) <= CLUSTER_BITS_MAX && be64toh(ret->size) <= INT64_MAX;
}

/* What below takes when all of the disk is written. The disk may have grown since the snapshot. */
static uint64_t size_when_full(const struct merge_images *images, uint64_t length)
{
	struct qcow2_head head;
	uint64_t size = read_qcow2_head(images->top, &head) ? be64toh(head.size) : 0;

	if (strcmp(images->format, "raw") == 0)
		return size > length ? size : length;
	/* The clusters of an internal snapshot are not overwritten. */
	if (!read_qcow2_head(images->below, &head) || head.snapshots)
		return UINT64_MAX;
	if (size < be64toh(head.size))
		size = be64toh(head.size);
	return size + (size >> be32toh(head.cluster_bits)) * TABLE_BYTES;
}

static uint64_t bytes_used(const struct stat *st)
{
	return (uint64_t)st->st_blocks * 512;
}

int merge_space_measure(const struct merge_images *images, struct merge_space *ret)
{
	const char *on_volume = images->is_device ? images->top : images->below;
	struct stat top, st;
	struct statvfs fs;
	uint64_t full;

	if (stat(images->top, &top) < 0 || stat(on_volume, &st) < 0 || statvfs(on_volume, &fs) < 0)
		return -errno;
	full = images->is_device ? 0 : size_when_full(images, (uint64_t)st.st_size);
	*ret = (struct merge_space){
		.volume = st.st_dev,
		.free = (uint64_t)fs.f_bavail * fs.f_frsize,
		.total = (uint64_t)(fs.f_blocks - fs.f_bfree + fs.f_bavail) * fs.f_frsize,
		.top_used = bytes_used(&top),
		.unallocated = full == UINT64_MAX      ? full
			       : full > bytes_used(&st) ? full - bytes_used(&st)
							: 0,
	};
	return 0;
}

uint64_t merge_space_needed(uint64_t grows, uint64_t total)
{
	uint64_t spare = total / 100 * SPARE_PERCENT;

	return grows + (grows < spare ? grows : spare);
}

static uint64_t growth_on(const struct merge_space *spaces, size_t n, dev_t volume)
{
	uint64_t grows = 0;

	for (const struct merge_space *space = spaces; space < spaces + n; space++)
		if (space->volume == volume)
			grows += space->top_used < space->unallocated ? space->top_used
								      : space->unallocated;
	return grows;
}

int merge_space_check(const struct merge_images *images, size_t n, const char *freed,
		      struct buf *why)
{
	_cleanup_(freep) struct merge_space *spaces = mem_new_array(struct merge_space, n);
	char need[TEXT_QUANTITY_SIZE], left[TEXT_QUANTITY_SIZE];
	struct stat st;
	bool frees = stat(freed, &st) == 0;

	for (size_t i = 0; i < n; i++) {
		int r = merge_space_measure(&images[i], &spaces[i]);

		if (r < 0) {
			buf_printf(why, "%.400s: %s", images[i].top, strerror(-r));
			return r;
		}
	}
	for (size_t i = 0; i < n; i++) {
		const struct merge_space *space = &spaces[i];
		uint64_t needed =
			merge_space_needed(growth_on(spaces, n, space->volume), space->total);
		uint64_t gained = frees && st.st_dev == space->volume ? bytes_used(&st) : 0;

		if (space->free + gained >= needed)
			continue;
		buf_printf(why, "the merge needs %s on the volume of %.300s, which has %s left: "
			   "free some space first", text_format_bytes(need, needed),
			   images[i].below, text_format_bytes(left, space->free));
		return -ENOSPC;
	}
	return 0;
}
