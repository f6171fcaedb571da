/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/lun_partition.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/blkpg.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/text.h"
#include "csv/lun_layout.h"
#include "process/run.h"

enum { SECTOR = 512, DMSETUP_MS = 20000 };

/* ---------------------------------------------------------------- partition */

static uint64_t partition_number(const char *disk, const char *attribute)
{
	char path[DEVICE_NAME_SIZE * 2], text[32];
	uint64_t n = 0;

	snprintf(path, sizeof(path), "%s1/%s", disk, attribute);
	if (lun_device_read("", disk, path, text, sizeof(text)) < 0 ||
	    text_parse_uint(text, 0, UINT64_MAX / SECTOR, &n) < 0)
		return 0;
	return n * SECTOR;
}

/* Read-only: after a write, udev would look at the disk. */
static int open_disk(const struct lun_device *device, const char *disk)
{
	char file[DEVICE_FILE_SIZE];
	int fd;

	snprintf(file, sizeof(file), "/dev/%s", disk);
	fd = open(file, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	/* The kernel may have given the name to another disk. */
	if (lun_device_has("", device, disk))
		return fd;
	close(fd);
	return -ENODEV;
}

static int tell_kernel(const struct lun_device *device, const char *disk, int what, uint64_t length)
{
	struct blkpg_partition part = { .start = AREA_SIZE, .length = (long long)length, .pno = 1 };
	struct blkpg_ioctl_arg arg = { .op = what, .datalen = sizeof(part), .data = &part };
	int fd = open_disk(device, disk), r;

	if (fd < 0)
		return fd;
	r = ioctl(fd, BLKPG, &arg) < 0 ? -errno : 0;
	close(fd);
	return r;
}

/* A shared lock: udev still examines the content of the disk, but reads no table. */
static int lock_disk(const struct lun_device *device, const char *disk)
{
	int fd = open_disk(device, disk), r;

	if (fd < 0)
		return fd;
	do
		r = flock(fd, LOCK_SH);
	while (r < 0 && errno == EINTR);
	if (r == 0)
		return fd;
	r = -errno;
	close(fd);
	return r;
}

static int make_partition(const struct lun_device *device, const char *disk, uint64_t length)
{
	uint64_t now = partition_number(disk, "size");

	if (!now)
		return tell_kernel(device, disk, BLKPG_ADD_PARTITION, length);
	/* A partition of another system, from before the disk was ours. */
	if (partition_number(disk, "start") != AREA_SIZE) {
		int r = tell_kernel(device, disk, BLKPG_DEL_PARTITION, 0);

		return r < 0 ? r : tell_kernel(device, disk, BLKPG_ADD_PARTITION, length);
	}
	/* Never smaller: a mounted file system would lose its end. */
	return now < length ? tell_kernel(device, disk, BLKPG_RESIZE_PARTITION, length) : 0;
}

/* ---------------------------------------------------------------- map */

static int dmsetup_run(const char *verb, const char *name, const char *table)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct run run = { .argv = &argv };
	int r;

	argv_add_all(&argv, "/usr/sbin/dmsetup", verb, name, NULL);
	/* Otherwise the file system is frozen first, GFS2 on all nodes. */
	if (strcmp(verb, "resume") == 0)
		argv_add_all(&argv, "--noflush", "--nolockfs", NULL);
	r = run_program(&run, table, table ? strlen(table) : 0, DMSETUP_MS, &result);
	if (r < 0)
		return r;
	return result.exited && result.status == 0 ? 0 : -EBUSY;
}

/*
 * The map with that name above the device: dm-4. Read from sysfs, as its name in /dev/mapper may
 * come later.
 */
static bool find_map(const char *below, const char *name, char ret[DEVICE_NAME_SIZE])
{
	char path[DEVICE_FILE_SIZE], found[DEVICE_FILE_SIZE];
	const struct dirent *entry;
	bool there = false;
	DIR *dir;

	snprintf(path, sizeof(path), "/sys/block/%s/holders", below);
	dir = opendir(path);
	while (dir && !there && (entry = readdir(dir)))
		there = lun_device_read("", entry->d_name, "dm/name", found, sizeof(found)) == 0 &&
			strcmp(found, name) == 0 &&
			text_copy(ret, DEVICE_NAME_SIZE, entry->d_name) == 0;
	if (dir)
		closedir(dir);
	return there;
}

static int make_map(const char *below, const char *name, uint64_t length,
		    char ret[DEVICE_NAME_SIZE])
{
	bool there = find_map(below, name, ret);
	char table[100], number[32], size[32] = "";
	uint64_t now = 0;
	int r = lun_device_read("", below, "dev", number, sizeof(number));

	if (there && lun_device_read("", ret, "size", size, sizeof(size)) == 0)
		text_parse_uint(size, 0, UINT64_MAX / SECTOR, &now);
	if (r < 0 || now * SECTOR >= length)
		return r;
	snprintf(table, sizeof(table), "0 %llu linear %s %d\n", (unsigned long long)length / SECTOR,
		 number, AREA_SIZE / SECTOR);
	r = dmsetup_run(there ? "load" : "create", name, table);
	if (r == 0 && there)
		r = dmsetup_run("resume", name, NULL);
	return r < 0 || find_map(below, name, ret) ? r : -ENODEV;
}

/* ---------------------------------------------------------------- either */

static void name_map(const char *name, char ret[DEVICE_FILE_SIZE])
{
	snprintf(ret, DEVICE_FILE_SIZE, "clusterd-%.100s", name);
}

/* 0: the LUN is too small. */
static uint64_t length_on(const struct lun_device *device)
{
	uint64_t length = device->size / AREA_BLOCK * AREA_BLOCK;

	return length > 2 * (uint64_t)AREA_SIZE ? length - AREA_SIZE : 0;
}

int lun_partition_make(const struct lun_device *device, const char *name, struct lun_partition *ret)
{
	const char *top = lun_device_top(device);
	char map[DEVICE_FILE_SIZE], made[DEVICE_NAME_SIZE];
	uint64_t length = length_on(device);
	int r;

	if (!length)
		return -EFBIG;
	if (*device->map) {
		name_map(name, map);
		r = make_map(top, map, length, made);
		if (r == 0)
			snprintf(ret->file, sizeof(ret->file), "/dev/%s", made);
		return r;
	}
	ret->lock = lock_disk(device, top);
	if (ret->lock < 0)
		return ret->lock;
	snprintf(ret->file, sizeof(ret->file), "/dev/%s1", top);
	return make_partition(device, top, length);
}

void lun_partition_leave(struct lun_partition *partition)
{
	if (partition->lock >= 0)
		close(partition->lock);
	partition->lock = -1;
}

static bool is_parted(const char *disk)
{
	return partition_number(disk, "size") && partition_number(disk, "start") == AREA_SIZE;
}

int lun_partition_follow(const struct lun_device *device, const char *name)
{
	char map[DEVICE_FILE_SIZE], made[DEVICE_NAME_SIZE];
	uint64_t length = length_on(device);
	int worst = 0;

	name_map(name, map);
	if (*device->map && find_map(device->map, map, made))
		worst = make_map(device->map, map, length, made);
	for (size_t i = 0; i < device->paths_n; i++) {
		const char *disk = device->paths[i].name;
		int r = is_parted(disk) ? make_partition(device, disk, length) : 0;

		if (r < 0)
			worst = r;
	}
	return worst;
}

uint64_t lun_partition_end(const struct lun_device *device, const char *name)
{
	char map[DEVICE_FILE_SIZE], made[DEVICE_NAME_SIZE], size[32] = "";
	uint64_t smallest = UINT64_MAX, n;

	name_map(name, map);
	if (*device->map && find_map(device->map, map, made) &&
	    lun_device_read("", made, "size", size, sizeof(size)) == 0 &&
	    text_parse_uint(size, 0, UINT64_MAX / SECTOR, &n) == 0)
		smallest = n * SECTOR;
	for (size_t i = 0; i < device->paths_n; i++) {
		const char *disk = device->paths[i].name;

		n = is_parted(disk) ? partition_number(disk, "size") : smallest;
		if (n < smallest)
			smallest = n;
	}
	return smallest == UINT64_MAX ? 0 : smallest + AREA_SIZE;
}

int lun_partition_remove(const struct lun_device *device, const char *name)
{
	char map[DEVICE_FILE_SIZE], made[DEVICE_NAME_SIZE];
	int worst = 0;

	name_map(name, map);
	if (*device->map && find_map(device->map, map, made))
		worst = dmsetup_run("remove", map, NULL);
	for (size_t i = 0; i < device->paths_n; i++) {
		const char *disk = device->paths[i].name;
		int r = is_parted(disk) ? tell_kernel(device, disk, BLKPG_DEL_PARTITION, 0) : 0;

		if (r < 0)
			worst = r;
	}
	return worst;
}
