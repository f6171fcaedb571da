/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/snapshot/copy_image.h"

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
#include "file/file.h"
#include "process/spare_space.h"

/* In percent of the volume: so much is left when the copy is given up. */
enum { LAST_PERCENT = 1 };
enum { SEARCH_ONLY = 0711 };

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
	snprintf(ret_why, size,
		 "the disk has %" PRIu64 " bytes, but %.300s has %" PRIu64, bytes, path,
		 (uint64_t)length);
	return -EINVAL;
}

/* A link could lead off the volume, where no start would accept the image. */
static int make_vm_directory(const char *directory)
{
	_cleanup_(freep) char *above = mem_printf("%s/..", directory);
	struct stat st;

	if (mkdir(directory, SEARCH_ONLY) == 0)
		return chmod(directory, SEARCH_ONLY) < 0 ? -errno : file_sync(above);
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
	const struct image_copy copy = {
		.source = disk->source, .format = disk->format, .to_format = move->format,
		.chain = (const char *const *)disk->chain, .n_chain = disk->n_chain,
		.bytes = bytes, .discards = discards,
	};
	_cleanup_(buf_free) struct buf why = { 0 };
	struct copy_space space = { 0 };
	int r = spare_space_measure_copy(&copy, &space);

	if (r < 0)
		return refuse_path(disk->source, r, ret_why, size);
	if (space.snapshots) {
		snprintf(ret_why, size,
			 "the image has %" PRIu32 " internal snapshots from other tools, which a "
			 "copy would lose: stop the VM, and delete them with qemu-img snapshot",
			 space.snapshots);
		return -ENOTEMPTY;
	}
	if (move->to_device)
		return check_device_size(move->to, bytes, ret_why, size);
	r = make_vm_directory(directory);
	if (r < 0)
		return refuse_path(directory, r, ret_why, size);
	r = spare_space_check_copy(directory, move->to, &space, &why);
	if (r < 0) {
		snprintf(ret_why, size, "%s", buf_str(&why));
		return r;
	}
	/* QEMU's copy would make holes in a raw image again; clusterctl reserves it afterwards. */
	return layer_file_make_empty(move->to, move->format, bytes, space.cluster_bytes,
				     !discards && strcmp(move->format, "raw") != 0 &&
					     spare_space_used(move->from, bytes) >= bytes,
				     move->from, ret_why, size);
}

bool copy_image_fills_volume(const Wire__DiskMove *move, char *ret_why, size_t size)
{
	struct layer_room room;

	if (move->to_device || layer_file_room(move->to, &room) < 0 ||
	    room.free >= room.total / 100 * LAST_PERCENT)
		return false;
	snprintf(ret_why, size,
		 "the destination volume has less than %d %% free: free up space first",
		 LAST_PERCENT);
	return true;
}
