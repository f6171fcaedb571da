/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "image/merge_space.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "image/qcow2.h"

enum {
	SPARE_PERCENT = 5, /* of the volume, for what the guests write meanwhile */
	TABLE_BYTES = 10,  /* for each cluster: its entry in an L2 table, and its refcount */
	CLUSTER_BITS_MIN = 9, CLUSTER_BITS_MAX = 21,
	L1_ENTRIES_MAX = 4 << 20, /* QEMU's limit */
	EXTENTS_AT_ONCE = 512,
	MAGIC_OF_ZFS = 0x2fc12fc1,
};

#define QCOW2_OFFSET UINT64_C(0x00fffffffffffe00)
#define QCOW2_COMPRESSED (UINT64_C(1) << 62)

static bool read_qcow2_head(const char *path, struct qcow2_header *ret)
{
	return qcow2_read_path(path, QCOW2_NEED_FEATURES, ret) && ret->size <= INT64_MAX &&
	       ret->cluster_bits >= CLUSTER_BITS_MIN && ret->cluster_bits <= CLUSTER_BITS_MAX;
}

/* What below takes when all of the disk is written. The disk may have grown since the snapshot. */
static uint64_t size_when_full(const struct merge_images *images, uint64_t length)
{
	struct qcow2_header head;
	uint64_t size = read_qcow2_head(images->top, &head) ? head.size : 0;

	if (strcmp(images->format, "raw") == 0)
		return size > length ? size : length;
	/* The clusters of an internal snapshot are not overwritten. */
	if (!read_qcow2_head(images->below, &head) || head.snapshots)
		return UINT64_MAX;
	if (size < head.size)
		size = head.size;
	return size + (size >> head.cluster_bits) * TABLE_BYTES;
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

	if (stat(images->top, &top) < 0 || stat(on_volume, &st) < 0 || statvfs(on_volume, &fs) < 0)
		return -errno;
	*ret = (struct merge_space){
		.volume = st.st_dev,
		.free = (uint64_t)fs.f_bavail * fs.f_frsize,
		.total = (uint64_t)(fs.f_blocks - fs.f_bfree + fs.f_bavail) * fs.f_frsize,
		.top_used = bytes_used(&top),
		.full = images->is_device ? 0 : size_when_full(images, (uint64_t)st.st_size),
	};
	return 0;
}

/* True also if a table cannot be read. */
static bool has_compressed_clusters(int fd, const struct qcow2_header *head)
{
	size_t n = head->l1_size, cluster = (size_t)1 << head->cluster_bits;
	bool is_extended = head->incompatible & QCOW2_EXTENDED_L2;
	_cleanup_(freep) uint64_t *l1 = NULL, *l2 = mem_array(1, cluster);

	if (n > L1_ENTRIES_MAX)
		return true;
	l1 = mem_new_array(uint64_t, n + 1);
	if (pread(fd, l1, n * sizeof(*l1), (off_t)head->l1_at) !=
	    (ssize_t)(n * sizeof(*l1)))
		return true;
	for (size_t i = 0; i < n; i++) {
		off_t table = (off_t)(be64toh(l1[i]) & QCOW2_OFFSET);

		if (table && pread(fd, l2, cluster, table) != (ssize_t)cluster)
			return true;
		for (size_t k = 0; table && k < cluster / sizeof(*l2); k += is_extended ? 2 : 1)
			if (be64toh(l2[k]) & QCOW2_COMPRESSED)
				return true;
	}
	return false;
}

/* A file system that does not tell, as NFS, is taken to share nothing. ZFS overwrites nothing. */
static uint64_t bytes_not_in_place(int fd)
{
	_cleanup_(freep) struct fiemap *map =
		mem_array(1, sizeof(*map) + EXTENTS_AT_ONCE * sizeof(map->fm_extents[0]));
	uint64_t bytes = 0, at = 0;
	struct statfs fs;

	if (fstatfs(fd, &fs) < 0 || fs.f_type == MAGIC_OF_ZFS)
		return UINT64_MAX;
	for (;;) {
		*map = (struct fiemap){ .fm_start = at, .fm_length = FIEMAP_MAX_OFFSET - at,
					.fm_extent_count = EXTENTS_AT_ONCE };
		if (ioctl(fd, FS_IOC_FIEMAP, map) < 0)
			return errno == EOPNOTSUPP || errno == ENOTTY ? 0 : UINT64_MAX;
		for (size_t i = 0; i < map->fm_mapped_extents; i++) {
			const struct fiemap_extent *extent = &map->fm_extents[i];

			if (extent->fe_flags & (FIEMAP_EXTENT_SHARED | FIEMAP_EXTENT_ENCODED))
				bytes += extent->fe_length;
			if (extent->fe_flags & FIEMAP_EXTENT_LAST)
				return bytes;
			at = extent->fe_logical + extent->fe_length;
		}
		if (map->fm_mapped_extents < EXTENTS_AT_ONCE)
			return bytes;
	}
}

uint64_t merge_space_reusable(const struct merge_images *images)
{
	int fd = images->is_device ? -1 : open(images->below, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	uint64_t lost = UINT64_MAX;
	struct qcow2_header head;
	struct stat st = { 0 };

	if (fd < 0)
		return 0;
	if (fstat(fd, &st) == 0 &&
	    (strcmp(images->format, "raw") == 0 ||
	     (read_qcow2_head(images->below, &head) && !has_compressed_clusters(fd, &head))))
		lost = bytes_not_in_place(fd);
	close(fd);
	return bytes_used(&st) > lost ? bytes_used(&st) - lost : 0;
}

uint64_t merge_space_growth(const struct merge_space *space, uint64_t merged, uint64_t reusable)
{
	uint64_t limit = space->full > reusable ? space->full - reusable : 0;

	return merged < limit ? merged : limit;
}

uint64_t merge_space_needed(uint64_t grows, uint64_t total)
{
	uint64_t spare = total / 100 * SPARE_PERCENT;

	return grows + (grows < spare ? grows : spare);
}

/* Without images, none of their space counts as reusable. */
static uint64_t needed_on(const struct merge_space *one, const struct merge_space *spaces, size_t n,
			  const struct merge_images *images)
{
	uint64_t grows = 0;

	for (size_t i = 0; i < n; i++)
		if (spaces[i].volume == one->volume)
			grows += merge_space_growth(&spaces[i], spaces[i].top_used,
						    images ? merge_space_reusable(&images[i]) : 0);
	return merge_space_needed(grows, one->total);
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
		uint64_t needed = needed_on(space, spaces, n, NULL);
		uint64_t gained = frees && st.st_dev == space->volume ? bytes_used(&st) : 0;

		if (space->free + gained < needed)
			needed = needed_on(space, spaces, n, images);
		if (space->free + gained >= needed)
			continue;
		buf_printf(why, "the merge needs %s on the volume of %.300s, which has %s left: "
			   "free some space first", text_format_bytes(need, needed),
			   images[i].below, text_format_bytes(left, space->free));
		return -ENOSPC;
	}
	return 0;
}
