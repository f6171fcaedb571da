/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/device_users.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "csv/driver/multipath.h"
#include "messages/volume.h"
#include "process/clock.h"

enum { OPENER_NAME_SIZE = 32 };

/* Only files in /dev are examined: a file on a dead server would not answer. */
static bool is_disk(int dir, const char *fd, dev_t *ret)
{
	static const char dev[] = "/dev/";
	char target[sizeof(dev)];
	struct stat st;

	if (readlinkat(dir, fd, target, sizeof(target)) < (ssize_t)strlen(dev) ||
	    memcmp(target, dev, strlen(dev)) != 0 || fstatat(dir, fd, &st, 0) < 0 ||
	    !S_ISBLK(st.st_mode))
		return false;
	*ret = st.st_rdev;
	return true;
}

/* Whether the descriptor is read-only, by /proc. Unknown: it may write. */
static bool only_reads(const char *root, pid_t pid, const char *fd)
{
	_cleanup_(freep) char *path = mem_printf("%s/proc/%d/fdinfo/%s", root, (int)pid, fd);
	FILE *file = fopen(path, "re");
	unsigned flags = O_RDWR;
	char line[80];

	while (file && fgets(line, sizeof(line), file))
		if (sscanf(line, "flags: %o", &flags) == 1)
			break;
	if (file)
		fclose(file);
	return (flags & (O_ACCMODE | O_PATH)) == O_RDONLY;
}

static bool process_has_disk(const char *root, pid_t pid, device_users_match means,
			     const void *context, bool to_write)
{
	_cleanup_(freep) char *path = mem_printf("%s/proc/%d/fd", root, (int)pid);
	DIR *dir = opendir(path);
	const struct dirent *entry;
	bool found = false;
	dev_t disk = 0;

	while (dir && !found && (entry = readdir(dir)))
		found = is_disk(dirfd(dir), entry->d_name, &disk) && means(disk, context) &&
			!(to_write && only_reads(root, pid, entry->d_name));
	if (dir)
		closedir(dir);
	return found;
}

bool device_users_has(pid_t pid, device_users_match means, const void *context)
{
	return process_has_disk("", pid, means, context, false);
}

static void process_read_name(const char *root, pid_t pid, char ret[OPENER_NAME_SIZE])
{
	_cleanup_(freep) char *path = mem_printf("%s/proc/%d/comm", root, (int)pid);
	FILE *file = fopen(path, "re");

	if (!file || !fgets(ret, OPENER_NAME_SIZE, file))
		*ret = '\0';
	if (file)
		fclose(file);
	ret[strcspn(ret, "\n")] = '\0';
	message_clean(ret);
}

static bool looks_at_all(const char *name)
{
	static const char *const heads[] = { "multipath", "(udev-worker)", "systemd-udevd",
					     "clusterd" };

	for (size_t i = 0; i < ARRAY_SIZE(heads); i++)
		if (strncmp(name, heads[i], strlen(heads[i])) == 0)
			return true;
	return false;
}

/*
 * ret_name: the process's name. If given, programs that scan all disks, clusterd's own and readers
 * are ignored. NULL: all processes count.
 */
static pid_t find_process(const char *root, device_users_match means, const void *context,
			  char *ret_name)
{
	_cleanup_(freep) char *path = mem_printf("%s/proc", root);
	DIR *proc = opendir(path);
	const struct dirent *entry;
	pid_t found = 0;

	while (proc && !found && (entry = readdir(proc))) {
		pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);

		if (!isdigit((unsigned char)entry->d_name[0]) || pid == getpid() ||
		    !process_has_disk(root, pid, means, context, ret_name != NULL))
			continue;
		if (ret_name)
			process_read_name(root, pid, ret_name);
		found = ret_name && looks_at_all(ret_name) ? 0 : pid;
	}
	if (proc)
		closedir(proc);
	return found;
}

pid_t device_users_find(device_users_match means, const void *context)
{
	return find_process("", means, context, NULL);
}

/* ---------------------------------------------------------------- of a LUN */

enum { NUMBER_SIZE = 32 };

struct disks {
	const char *root, *map;
	char numbers[DEVICE_PATHS_MAX][NUMBER_SIZE];
	size_t n;
};

static bool is_path_of(const struct disks *disks, const char *number)
{
	for (size_t i = 0; i < disks->n; i++)
		if (strcmp(disks->numbers[i], number) == 0)
			return true;
	return false;
}

/* Whether the disk is one of the LUN's paths, a partition, or a device on its multipath map. */
static bool is_disk_of(dev_t disk, const void *context)
{
	const struct disks *disks = context;
	char number[NUMBER_SIZE], above[NUMBER_SIZE + 40], whole[NUMBER_SIZE];
	char map[DEVICE_NAME_SIZE];

	snprintf(number, sizeof(number), "%u:%u", major(disk), minor(disk));
	if (is_path_of(disks, number))
		return true;
	if (*disks->map && multipath_find_below(disks->root, number, map) &&
	    strcmp(map, disks->map) == 0)
		return true;
	/* A partition's directory is in that of its disk. */
	snprintf(above, sizeof(above), "../dev/block/%s/..", number);
	return lun_device_read(disks->root, above, "dev", whole, sizeof(whole)) == 0 &&
	       is_path_of(disks, whole);
}

int device_users_check(const char *root, const struct lun_device *device, char *why)
{
	enum { OPENED_TURNS = 20, OPENED_TURN_MS = 100 };
	struct disks disks = { .root = root, .map = device->map };
	char name[OPENER_NAME_SIZE] = "";
	pid_t pid;

	for (size_t i = 0; i < device->paths_n; i++)
		if (lun_device_read(root, device->paths[i].name, "dev", disks.numbers[disks.n],
				    NUMBER_SIZE) == 0)
			disks.n++;
	/* Programs that look at a new disk close it soon. */
	for (int i = 0; (pid = find_process(root, is_disk_of, &disks, name)); i++) {
		if (i == OPENED_TURNS)
			break;
		clock_sleep(OPENED_TURN_MS);
	}
	if (!pid)
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, MSG_LUN_OPEN, device->wwid, (int)pid, name);
	return -EBUSY;
}
