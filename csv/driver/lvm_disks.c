/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/lvm_disks.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "csv/driver/block.h"
#include "csv/driver/lun_partition.h"
#include "csv/lun_layout.h"
#include "messages/volume.h"
#include "process/clock.h"

enum {
	ZERO_STEP = 16 << 20, /* emptied at a time, without interruption */
	TURN_MS = 15000,      /* then the progress is noted, and other disks have a turn */
};
static const char emptied[] = "emptied."; /* a mark: that many MiB are emptied */

const struct volume_disk *lvm_find_disk(const struct volume_spec *spec, uint64_t id)
{
	for (size_t i = 0; i < spec->disks_n; i++)
		if (spec->disks[i].id == id)
			return &spec->disks[i];
	return NULL;
}

/* Writes zeros from *at on for one turn, and moves *at to where it ended. */
static int write_zeros(int fd, uint64_t size, uint64_t *at)
{
	uint64_t end_ms = clock_ms() + TURN_MS;

	while (*at < size && clock_ms() < end_ms) {
		uint64_t range[2] = { *at, size - *at < ZERO_STEP ? size - *at : ZERO_STEP };

		if (ioctl(fd, BLKZEROOUT, range) < 0)
			return -errno;
		*at += range[1];
	}
	return 0;
}

static int note_emptied(const struct lvm_group *group, struct lvm_group_disk *disk, uint64_t mib,
			char *why)
{
	char mark[GROUP_MARK_SIZE];
	int r;

	snprintf(mark, sizeof(mark), "%s%" PRIu64, emptied, mib);
	r = lvm_group_mark(group, disk, mark, why);
	if (r == 0)
		memcpy(disk->mark, mark, sizeof(mark));
	return r;
}

/* Continues where the last turn ended. -EAGAIN: the turn is over. */
static int empty_from(const struct volume_spec *spec, const struct lvm_group *group,
		      struct lvm_group_disk *disk, const char *name, int fd, uint64_t size,
		      char *why)
{
	uint64_t at = 0;
	int r;

	if (*disk->mark)
		text_parse_uint(disk->mark + strlen(emptied), 0, UINT64_MAX >> 20, &at);
	at <<= 20;
	r = write_zeros(fd, size, &at);
	if (r < 0 || at >= size)
		return r;
	r = block_prove(spec, why);
	if (r == 0)
		r = note_emptied(group, disk, at >> 20, why);
	if (r < 0)
		return r;
	snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_EMPTYING, name,
		 (unsigned)((at >> 20) * 100 / (size >> 20)));
	return -EAGAIN;
}

/* A new guest must not read the data of an earlier one. */
static int empty_disk(const struct volume_spec *spec, const struct lvm_group *group,
		      struct lvm_group_disk *disk, const char *name, char *why)
{
	char file[DEVICE_FILE_SIZE];
	uint64_t size = 0;
	int fd, r = lvm_group_activate(group, &disk->id, 1, why);

	if (r < 0)
		return r;
	lvm_group_disk_file(group->name, disk->id, file);
	fd = open(file, O_RDWR | O_CLOEXEC);
	r = fd < 0 || ioctl(fd, BLKGETSIZE64, &size) < 0
		    ? -errno
		    : empty_from(spec, group, disk, name, fd, size, why);
	if (fd >= 0)
		close(fd);
	if (r < 0 && !*why)
		snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_NOT_EMPTIED, file, strerror(-r));
	return r;
}

static bool is_half_made(const char *mark)
{
	return !*mark || (strncmp(mark, emptied, strlen(emptied)) == 0 && !strchr(mark, '/'));
}

int lvm_compare(const struct volume_disk *known, const struct lvm_group_disk *is)
{
	uint64_t extents = (known->size_mib + GROUP_EXTENT_MIB - 1) / GROUP_EXTENT_MIB;

	if (known->stretched && is->size_mib > known->size_mib &&
	    strcmp(is->mark, known->name) == 0)
		return 1;
	if (is->size_mib != extents * GROUP_EXTENT_MIB)
		return -EEXIST;
	if (strcmp(is->mark, known->name) == 0)
		return 1;
	return is_half_made(is->mark) ? 0 : -EEXIST;
}

/* The disk gets its name once it is complete. A disk of a lost log may be in the way. */
static int make_disk(const struct volume_spec *spec, const struct lvm_group *group,
		     const struct volume_disk *wanted, const struct lvm_group_disk *is, char *why)
{
	struct lvm_group_disk disk = { .id = wanted->id };
	int r = is ? lvm_compare(wanted, is) : 0;

	if (r == 1)
		return 0;
	if (r < 0) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_DISK_EXISTS, is->id, group->name, is->mark,
			 wanted->name);
		return r;
	}
	if (is)
		disk = *is;
	else
		r = lvm_group_add(group, wanted->id, wanted->size_mib, why);
	if (r == 0)
		r = empty_disk(spec, group, &disk, wanted->name, why);
	if (r == 0)
		r = block_prove(spec, why);
	return r < 0 ? r : lvm_group_mark(group, &disk, wanted->name, why);
}

/* All nodes have released the disk. A different disk with that number stays. */
static int remove_disk(const struct volume_spec *spec, const struct lvm_group *group,
		       const struct volume_disk *unwanted, const struct lvm_group_disk *is,
		       char *why)
{
	bool is_it = is && lvm_compare(unwanted, is) >= 0;
	int r = is_it ? block_prove(spec, why) : 0;

	return is_it && r == 0 ? lvm_group_remove(group, unwanted->id, why) : r;
}

static int resize_group(const struct volume_spec *spec, const struct lun_device *device,
			const struct lvm_group *group, char *why)
{
	_cleanup_(lun_closep) struct lun *lun = NULL;
	uint64_t mib = 0, end = lun_partition_end(device, spec->name);
	int r = block_open(spec, &lun, why);

	if (r == 0)
		r = lvm_group_read(lun, group->name, &mib, NULL);
	/* Beside the disks there are our area, LVM's own, and an incomplete extent. */
	if (r < 0 || (end >> 20) < mib + (AREA_SIZE >> 20) + 1 + GROUP_EXTENT_MIB)
		return r;
	r = block_prove(spec, why);
	return r < 0 ? r : lvm_group_resize(group, why);
}

static const struct lvm_group_disk *disk_find_by_id(const struct lvm_group_disk *disks, size_t n,
						    uint64_t id)
{
	for (size_t i = 0; i < n; i++)
		if (disks[i].id == id)
			return &disks[i];
	return NULL;
}

static bool is_active_here(const struct lvm_group *group, uint64_t disk)
{
	_cleanup_(freep) struct lvm_group_active *active = NULL;
	size_t n;

	lvm_group_find_active("", group->name, &active, &n);
	for (size_t i = 0; i < n; i++)
		if (active[i].id == disk)
			return true;
	return false;
}

/*
 * The part is emptied as a disk of its own, so no guest can read old data there, or write while it
 * is emptied. A part that a crash has removed too early is made again.
 */
static int extend_disk(const struct volume_spec *spec, const struct lvm_group *group,
		       const struct volume_disk *part, const struct lvm_group_disk *disks, size_t n,
		       char *why)
{
	const struct volume_disk *whole = lvm_find_disk(spec, part->extends);
	const struct lvm_group_disk *is = disk_find_by_id(disks, n, part->extends);
	int r;

	if (!whole || whole->going || !is || lvm_compare(whole, is) < 0) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_NOT_EXTENDED,
			 whole ? whole->name : part->name);
		return -EEXIST;
	}
	if (is->size_mib >= part->total_mib)
		return 0;
	r = make_disk(spec, group, part, disk_find_by_id(disks, n, part->id), why);
	if (r == 0 && is_active_here(group, part->id))
		r = lvm_group_deactivate(group->name, part->id, why);
	if (r == 0)
		r = block_prove(spec, why);
	return r < 0 ? r : lvm_group_join(group, whole->id, part->id, part->total_mib, why);
}

int lvm_make(const struct volume_spec *spec, const struct lvm_group *group, uint64_t disk,
	     char *why)
{
	_cleanup_(freep) struct lvm_group_disk *disks = NULL;
	const struct volume_disk *wanted = lvm_find_disk(spec, disk);
	size_t n = 0;
	int r;

	/* A disk that was complete is never made again, empty. */
	if (!wanted || wanted->made || wanted->going) {
		snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_DISK_UNWANTED, disk, spec->name);
		return -ENOENT;
	}
	r = lvm_group_list(group, &disks, &n, why);
	if (r == 0 && wanted->extends)
		return extend_disk(spec, group, wanted, disks, n, why);
	return r < 0 ? r : make_disk(spec, group, wanted, disk_find_by_id(disks, n, disk), why);
}

int lvm_settle(const struct volume_spec *spec, const struct lun_device *device,
	       const struct lvm_group *group, char *why)
{
	_cleanup_(freep) struct lvm_group_disk *disks = NULL;
	size_t n = 0;
	int r = resize_group(spec, device, group, why);

	if (r == 0)
		r = lvm_group_list(group, &disks, &n, why);
	for (size_t i = 0; r == 0 && i < spec->disks_n; i++)
		if (spec->disks[i].going && !spec->spares_disks)
			r = remove_disk(spec, group, &spec->disks[i],
					disk_find_by_id(disks, n, spec->disks[i].id), why);
	return r;
}
