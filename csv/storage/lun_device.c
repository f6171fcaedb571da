/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/storage/lun_device.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/wwid.h"
#include "messages/message.h"
#include "process/run.h"

enum { SECTOR = 512, MAP_MS = 10000 };

/* ---------------------------------------------------------------- sysfs */

int lun_device_read(const char *root, const char *name, const char *attribute, char *ret,
		    size_t size)
{
	_cleanup_(freep) char *path = mem_printf("%s/sys/block/%s/%s", root, name, attribute);
	char text[VOLUME_WWID_SIZE * 2];
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n;

	if (fd < 0)
		return -errno;
	n = read(fd, text, sizeof(text) - 1);
	close(fd);
	if (n < 0)
		return -errno;
	while (n > 0 && isspace((unsigned char)text[n - 1]))
		n--;
	text[n] = '\0';
	/* Some attributes come from the disk itself. */
	message_clean(text);
	return text_copy(ret, size, text);
}

static uint64_t device_read_number(const char *root, const char *name, const char *attribute)
{
	char text[32] = "";
	uint64_t n = 0;

	if (lun_device_read(root, name, attribute, text, sizeof(text)) < 0 ||
	    text_parse_uint(text, 0, UINT64_MAX, &n) < 0)
		return 0;
	return n;
}

static int entry_is_visible(const struct dirent *entry)
{
	return entry->d_name[0] != '.';
}

/* The names in a directory, in order; n of them, each and the array for the caller to free. */
/* Returns how many there are, or -errno. With none the list may be NULL. */
static struct dirent **names_in(const char *path, int *ret_n)
{
	struct dirent **names = NULL;
	int n = scandir(path, &names, entry_is_visible, versionsort);

	*ret_n = n < 0 ? -errno : n;
	return names;
}

static void free_names(struct dirent **names, int n)
{
	for (int i = 0; i < n; i++)
		free(names[i]);
	free(names);
}

/* ---------------------------------------------------------------- WWIDs */

/* Merges several blanks in a name (t10.ATA disk…), so that people can type it. */
static void blanks_squeeze(char *text)
{
	char *to = text;

	for (const char *from = text; *from; from++)
		if (*from != ' ' || from[1] != ' ')
			*to++ = *from;
	*to = '\0';
}

static int read_wwid(const char *root, const char *name, char ret[VOLUME_WWID_SIZE])
{
	int r = lun_device_read(root, name, "device/wwid", ret, VOLUME_WWID_SIZE);

	if (r < 0)
		r = lun_device_read(root, name, "wwid", ret, VOLUME_WWID_SIZE);
	if (r < 0)
		return r;
	blanks_squeeze(ret);
	return *ret ? 0 : -ENOENT;
}

/* ---------------------------------------------------------------- its users */

/* The mount point of the device with that number (8:16); "" if there is none. */
static void find_mount(const char *root, const char *number, char *ret, size_t size)
{
	_cleanup_(freep) char *path = mem_printf("%s/proc/self/mountinfo", root);
	_cleanup_(freep) char *line = NULL;
	FILE *file = fopen(path, "re");
	char at[32], where[160];
	size_t cap = 0;

	while (file && getline(&line, &cap, file) > 0) {
		if (sscanf(line, "%*s %*s %31s %*s %159s", at, where) == 2 &&
		    strcmp(at, number) == 0) {
			snprintf(ret, size, "mounted at %s", where);
			break;
		}
	}
	if (file)
		fclose(file);
}

/* A device used as swap has no holder. name: sdb, sdb/sdb1 or dm-4. */
static void find_swap(const char *root, const char *name, char *ret, size_t size)
{
	_cleanup_(freep) char *path = mem_printf("%s/proc/swaps", root);
	const char *slash = strrchr(name, '/');
	FILE *file = fopen(path, "re");
	char line[400], disk[DEVICE_NAME_SIZE];

	while (file && fgets(line, sizeof(line), file))
		if (sscanf(line, "/dev/%31s", disk) == 1 &&
		    strcmp(disk, slash ? slash + 1 : name) == 0)
			snprintf(ret, size, "swap");
	if (file)
		fclose(file);
}

static bool is_partition(const char *root, const char *map)
{
	char uuid[VOLUME_WWID_SIZE];

	return lun_device_read(root, map, "dm/uuid", uuid, sizeof(uuid)) == 0 &&
	       strncmp(uuid, "part", 4) == 0 && strstr(uuid, "-mpath-");
}

/* name: sdb, or sdb/sdb1. above: a device that may use it; "" = none. */
static void find_use(const char *root, const char *name, const char *above, struct lun_device *ret)
{
	_cleanup_(freep) char *holders = mem_printf("%s/sys/block/%s/holders", root, name);
	char number[32] = "", what[DEVICE_USE_SIZE - 16];
	struct dirent **names;
	int n;

	if (lun_device_read(root, name, "dev", number, sizeof(number)) == 0)
		find_mount(root, number, ret->use, sizeof(ret->use));
	if (!*ret->use)
		find_swap(root, name, ret->use, sizeof(ret->use));
	names = names_in(holders, &n);
	for (int i = 0; i < n && !*ret->use; i++) {
		const char *holder = names[i]->d_name;

		if (strcmp(holder, above) == 0)
			continue;
		if (lun_device_read(root, holder, "dm/name", what, sizeof(what)) < 0)
			snprintf(what, sizeof(what), "%.100s", holder);
		find_use(root, holder, "", ret);
		/* Partitions made by kpartx are like those of the kernel. */
		if (!*ret->use && !is_partition(root, holder)) {
			snprintf(ret->use, sizeof(ret->use), "part of %s", what);
			snprintf(ret->holder, sizeof(ret->holder), "%s", what);
		}
	}
	free_names(names, n);
}

/* The use of the disk, or of one of its partitions. */
static void find_any_use(const char *root, const char *name, const char *above,
			 struct lun_device *ret)
{
	_cleanup_(freep) char *path = mem_printf("%s/sys/block/%s", root, name);
	struct dirent **names;
	int n;

	find_use(root, name, above, ret);
	names = names_in(path, &n);
	for (int i = 0; i < n && !*ret->use; i++) {
		if (strncmp(names[i]->d_name, name, strlen(name)) == 0) {
			_cleanup_(freep) char *part = mem_printf("%s/%s", name, names[i]->d_name);

			find_use(root, part, "", ret);
		}
	}
	free_names(names, n);
}

/* ---------------------------------------------------------------- LUNs */

static void find_map(const char *root, const char *name, char ret[DEVICE_NAME_SIZE])
{
	_cleanup_(freep) char *path = mem_printf("%s/sys/block/%s/holders", root, name);
	struct dirent **names;
	char uuid[VOLUME_WWID_SIZE];
	int n;

	names = names_in(path, &n);
	for (int i = 0; i < n; i++) {
		if (lun_device_read(root, names[i]->d_name, "dm/uuid", uuid, sizeof(uuid)) == 0 &&
		    strncmp(uuid, "mpath-", 6) == 0 &&
		    text_copy(ret, DEVICE_NAME_SIZE, names[i]->d_name) == 0)
			break;
	}
	free_names(names, n);
}

static void add_path(const char *root, const char *name, struct lun_device *device)
{
	struct lun_device_path *path = &device->paths[device->paths_n];

	if (device->paths_n == DEVICE_PATHS_MAX || strlen(name) >= sizeof(path->name)) {
		device->more++;
		return;
	}
	*path = (struct lun_device_path){ .up = false };
	text_copy(path->name, sizeof(path->name), name);
	if (lun_device_read(root, name, "device/state", path->state, sizeof(path->state)) < 0)
		snprintf(path->state, sizeof(path->state), "unknown");
	/* NVMe calls a running path "live". */
	path->up = strcmp(path->state, "running") == 0 || strcmp(path->state, "live") == 0;
	device->paths_up += path->up;
	device->paths_n++;
	if (!*device->map)
		find_map(root, name, device->map);
	device->read_only |= device_read_number(root, name, "ro") != 0;
	/* A path that has not been read again may report an older size. */
	if (device->paths_n == 1 || device_read_number(root, name, "size") * SECTOR < device->size)
		device->size = device_read_number(root, name, "size") * SECTOR;
}

static void device_complete(const char *root, struct lun_device *device)
{
	for (size_t i = 0; i < device->paths_n && !*device->use; i++)
		find_any_use(root, device->paths[i].name, device->map, device);
	if (!*device->map)
		return;
	device->size = device_read_number(root, device->map, "size") * SECTOR;
	if (!*device->use)
		find_use(root, device->map, "", device);
}

int lun_device_list(const char *root, struct lun_device **ret, size_t *ret_n)
{
	_cleanup_(freep) char *path = mem_printf("%s/sys/block", root);
	struct lun_device *devices = NULL;
	struct dirent **names;
	size_t devices_n = 0;
	int n;

	names = names_in(path, &n);
	if (n < 0)
		return n;
	for (int i = 0; i < n; i++) {
		char wwid[VOLUME_WWID_SIZE];
		size_t at = 0;

		if (read_wwid(root, names[i]->d_name, wwid) < 0)
			continue;
		while (at < devices_n && strcmp(devices[at].wwid, wwid) != 0)
			at++;
		if (at == devices_n) {
			devices = mem_resize(devices, ++devices_n, sizeof(*devices));
			devices[at] = (struct lun_device){ .paths_n = 0 };
			memcpy(devices[at].wwid, wwid, sizeof(wwid));
		}
		add_path(root, names[i]->d_name, &devices[at]);
	}
	free_names(names, n);
	for (size_t i = 0; i < devices_n; i++)
		device_complete(root, &devices[i]);
	*ret = devices;
	*ret_n = devices_n;
	return 0;
}

int lun_device_find(const char *root, const char *wwid, struct lun_device *ret)
{
	_cleanup_(freep) struct lun_device *devices = NULL;
	size_t n = 0;
	int r = lun_device_list(root, &devices, &n);

	for (size_t i = 0; r == 0 && i < n; i++) {
		if (!wwid_same(devices[i].wwid, wwid))
			continue;
		*ret = devices[i];
		return 0;
	}
	return r < 0 ? r : -ENOENT;
}

static bool is_path(const char *root, const struct lun_device *device, const char *name)
{
	char wwid[VOLUME_WWID_SIZE];

	return read_wwid(root, name, wwid) == 0 && strcmp(wwid, device->wwid) == 0;
}

bool lun_device_has(const char *root, const struct lun_device *device, const char *name)
{
	if (strcmp(name, device->map) != 0)
		return is_path(root, device, name);
	for (size_t i = 0; i < device->paths_n; i++) {
		char map[DEVICE_NAME_SIZE] = "";

		find_map(root, device->paths[i].name, map);
		if (strcmp(map, name) == 0 && is_path(root, device, device->paths[i].name))
			return true;
	}
	return false;
}

const char *lun_device_top(const struct lun_device *device)
{
	if (*device->map)
		return device->map;
	for (size_t i = 0; i < device->paths_n; i++)
		if (device->paths[i].up)
			return device->paths[i].name;
	return device->paths[0].name;
}

/* ---------------------------------------------------------------- another size */

static int write_line(const char *path, const char *text)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC), r = 0;

	if (fd < 0 || write(fd, text, strlen(text)) < 0)
		r = -errno;
	if (fd >= 0)
		close(fd);
	return r;
}

void lun_device_search(const char *root)
{
	_cleanup_(freep) char *hosts = mem_printf("%s/sys/class/scsi_host", root);
	DIR *dir = opendir(hosts);
	struct dirent *entry;

	while (dir && (entry = readdir(dir))) {
		_cleanup_(freep) char *path = mem_printf("%s/%s/scan", hosts, entry->d_name);

		/*
		 * The line means all channels, targets and LUNs. An adapter that cannot scan finds
		 * nothing.
		 */
		if (entry->d_name[0] != '.')
			write_line(path, "- - -");
	}
	if (dir)
		closedir(dir);
}

static int resize_map(const char *root, const char *map)
{
	_cleanup_(run_result_free) struct run_result result = { 0 };
	_cleanup_(argv_free) struct argv argv = { 0 };
	struct run run = { .argv = &argv };
	char name[DEVICE_STATE_SIZE * 4];
	int r = lun_device_read(root, map, "dm/name", name, sizeof(name));

	if (r < 0)
		return r;
	argv_add_all(&argv, "/usr/sbin/multipathd", "resize", "map", name, NULL);
	r = run_program(&run, NULL, 0, MAP_MS, &result);
	if (r < 0)
		return r;
	return result.exited && result.status == 0 ? 0 : -EIO;
}

int lun_device_rescan(const char *root, const struct lun_device *device)
{
	int worst = 0;

	for (size_t i = 0; i < device->paths_n; i++) {
		_cleanup_(freep) char *path =
			mem_printf("%s/sys/block/%s/device/rescan", root, device->paths[i].name);
		int r = write_line(path, "1");

		if (r < 0)
			worst = r;
	}
	return worst == 0 && *device->map ? resize_map(root, device->map) : worst;
}
