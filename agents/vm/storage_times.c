/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/storage_times.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "csv/storage/mounts.h"
#include "migrate/libvirt/qemu_process.h"

enum { SECTOR_BYTES = 512 };
/* Even a healthy hard disk answers sooner, on average. */
enum { SLOW_REQUEST_MS = 20 };

DEFINE_CLEANUP(DIR *, closedir);
DEFINE_CLEANUP(FILE *, fclose);

struct device_times {
	uint64_t requests, bytes, ms;
	uint64_t new_requests, new_bytes, new_ms; /* since the reading before */
};

struct mount_point {
	dev_t device;
	char path[];
};

/* ---------------------------------------------------------------- the node */

static FILE *open_proc(const char *root, const char *name)
{
	_cleanup_(freep) char *path = mem_printf("%s/proc/%s", root, name);

	return fopen(path, "re");
}

static void read_mount_points(struct storage_times *times, const char *root)
{
	_cleanup_(fclosep) FILE *file = open_proc(root, "self/mountinfo");
	_cleanup_(freep) char *line = NULL;
	struct mount_entry entry;
	size_t size = 0;

	while (file && getline(&line, &size, file) > 0) {
		struct mount_point *mount;
		unsigned high, low;
		size_t len;

		if (!mount_entry_parse(line, &entry) ||
		    sscanf(entry.device, "%u:%u", &high, &low) != 2)
			continue;
		len = strlen(entry.path);
		mount = mem_array(1, sizeof(*mount) + len + 1);
		mount->device = makedev(high, low);
		memcpy(mount->path, entry.path, len + 1);
		idmap_put(&times->mounts, idmap_count(&times->mounts) + 1, mount);
	}
}

/* Returns 0 if no mount holds the path. A mount hides earlier ones at the same place. */
static dev_t device_of_path(const struct storage_times *times, const char *path)
{
	const struct mount_point *mount;
	size_t longest = 0;
	dev_t device = 0;

	idmap_each(&times->mounts, i, mount) {
		size_t len = strlen(mount->path);

		if (len >= longest && strncmp(path, mount->path, len) == 0 &&
		    (len == 1 || path[len] == '/' || !path[len])) {
			longest = len;
			device = mount->device;
		}
	}
	return device;
}

static void note_device(struct storage_times *times, const struct storage_times *before,
			dev_t number, struct device_times now)
{
	const struct device_times *last = idmap_get(&before->devices, number);
	struct device_times *device = mem_new(struct device_times);

	*device = now;
	/* The times of a block device wrap at 32 bits, and its number may be used again. */
	if (last && now.requests >= last->requests && now.bytes >= last->bytes &&
	    now.ms >= last->ms) {
		device->new_requests = now.requests - last->requests;
		device->new_bytes = now.bytes - last->bytes;
		device->new_ms = now.ms - last->ms;
	}
	free(idmap_put(&times->devices, number, device));
}

static void read_block_devices(struct storage_times *times, const struct storage_times *before,
			       const char *root)
{
	_cleanup_(fclosep) FILE *file = open_proc(root, "diskstats");
	_cleanup_(freep) char *line = NULL;
	uint64_t reads, in, in_ms, writes, out, out_ms;
	unsigned high, low;
	size_t size = 0;

	while (file && getline(&line, &size, file) > 0)
		if (sscanf(line,
			   "%u %u %*s %" SCNu64 " %*s %" SCNu64 " %" SCNu64 " %" SCNu64
			   " %*s %" SCNu64 " %" SCNu64,
			   &high, &low, &reads, &in, &in_ms, &writes, &out, &out_ms) == 8)
			note_device(times, before, makedev(high, low),
				    (struct device_times){ .requests = reads + writes,
							   .bytes = (in + out) * SECTOR_BYTES,
							   .ms = in_ms + out_ms });
}

/* A line of a request has: count, transmissions, timeouts, bytes out and in, and three times. */
static void add_nfs_requests(const char *line, struct device_times *sum)
{
	uint64_t requests, out, in, ms;
	char kind[16];

	if (sscanf(line, "%15s %" SCNu64 " %*s %*s %" SCNu64 " %" SCNu64 " %*s %*s %" SCNu64, kind,
		   &requests, &out, &in, &ms) != 5)
		return;
	if (strcmp(kind, "READ:") == 0 || strcmp(kind, "READ_PLUS:") == 0 ||
	    strcmp(kind, "WRITE:") == 0 || strcmp(kind, "COMMIT:") == 0) {
		sum->requests += requests;
		sum->bytes += out + in;
		sum->ms += ms;
	}
}

static void read_nfs_mounts(struct storage_times *times, const struct storage_times *before,
			    const char *root)
{
	_cleanup_(fclosep) FILE *file = open_proc(root, "self/mountstats");
	_cleanup_(freep) char *line = NULL;
	struct device_times sum = { 0 };
	char path[PATH_MAX];
	dev_t device = 0;
	size_t size = 0;

	while (file && getline(&line, &size, file) > 0) {
		if (sscanf(line, "device %*s mounted on %4095s", path) != 1) {
			add_nfs_requests(line, &sum);
			continue;
		}
		if (device)
			note_device(times, before, device, sum);
		sum = (struct device_times){ 0 };
		mountinfo_unescape(path);
		device = strstr(line, " with fstype nfs") ? device_of_path(times, path) : 0;
	}
	if (device)
		note_device(times, before, device, sum);
}

void storage_times_read(struct storage_times *times, const char *root)
{
	struct storage_times before = *times;

	*times = (struct storage_times){ 0 };
	read_mount_points(times, root);
	read_block_devices(times, &before, root);
	read_nfs_mounts(times, &before, root);
	storage_times_free(&before);
}

void storage_times_free(struct storage_times *times)
{
	idmap_free(&times->devices, free);
	idmap_free(&times->mounts, free);
}

/* ---------------------------------------------------------------- a process */

static bool is_direct(const char *descriptors, const char *fd)
{
	_cleanup_(freep) char *path = mem_printf("%sinfo/%s", descriptors, fd);
	char text[64];
	unsigned flags;

	text[qemu_process_read_file(path, text, sizeof(text) - 1)] = '\0';
	return sscanf(text, "pos: %*s flags: %o", &flags) == 1 && (flags & O_DIRECT);
}

/* Only a device node is asked: stat() of a file would wait for its server or its cluster lock. */
static dev_t device_of_descriptor(const struct storage_times *times, const char *descriptors,
				  DIR *list, const char *fd)
{
	char path[PATH_MAX];
	ssize_t len = readlinkat(dirfd(list), fd, path, sizeof(path) - 1);
	struct stat node;

	if (len <= 0 || path[0] != '/' || !is_direct(descriptors, fd))
		return 0;
	path[len] = '\0';
	if (strncmp(path, "/dev/", strlen("/dev/")) != 0)
		return device_of_path(times, path);
	return fstatat(dirfd(list), fd, &node, 0) == 0 && S_ISBLK(node.st_mode) ? node.st_rdev : 0;
}

uint64_t storage_times_share_us(const struct storage_times *times, const char *root, pid_t pid,
				uint64_t bytes, bool *ret_is_fast)
{
	_cleanup_(freep) char *descriptors = mem_printf("%s/proc/%d/fd", root, (int)pid);
	_cleanup_(closedirp) DIR *list = bytes ? opendir(descriptors) : NULL;
	uint64_t all_bytes = 0, all_us = 0;
	struct idmap counted = { 0 };
	const struct dirent *entry;

	while (list && (entry = readdir(list))) {
		dev_t number = device_of_descriptor(times, descriptors, list, entry->d_name);
		struct device_times *device = idmap_get(&times->devices, number);

		if (!device || idmap_put(&counted, number, device))
			continue;
		all_bytes += device->new_bytes;
		if (device->new_ms >= device->new_requests * SLOW_REQUEST_MS)
			all_us += device->new_ms * 1000;
	}
	idmap_free(&counted, NULL);
	*ret_is_fast = all_bytes && !all_us;
	return bytes >= all_bytes ? all_us
				  : (uint64_t)((double)all_us * (double)bytes / (double)all_bytes);
}
