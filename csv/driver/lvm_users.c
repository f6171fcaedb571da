/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "csv/driver/lvm_users.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "csv/driver/device_users.h"
#include "csv/driver/lvm_disks.h"
#include "csv/driver/lvm_group.h"
#include "messages/volume.h"

/* context: the name of a disk, or the common beginning of several, with a dash at its end. */
static bool mapping_has_name(dev_t number, const void *context)
{
	const char *name = context;
	char path[80], text[DEVICE_FILE_SIZE] = "";
	size_t n = strlen(name);
	FILE *file;

	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u/dm/name", major(number), minor(number));
	file = fopen(path, "re");
	if (!file)
		return false;
	if (!fgets(text, sizeof(text), file))
		*text = '\0';
	fclose(file);
	text[strcspn(text, "\n")] = '\0';
	return strncmp(text, name, n) == 0 && (name[n - 1] == '-' || !text[n]);
}

bool lvm_is_used_by(const struct volume_spec *spec, pid_t pid)
{
	char group[GROUP_NAME_SIZE], all[GROUP_NAME_SIZE + 1];

	lvm_group_name(spec->id, group);
	snprintf(all, sizeof(all), "%s-", group);
	return device_users_has(pid, mapping_has_name, all);
}

pid_t lvm_find_user(const struct volume_spec *spec, uint64_t disk)
{
	char group[GROUP_NAME_SIZE], file[DEVICE_FILE_SIZE];

	lvm_group_name(spec->id, group);
	lvm_group_disk_file(group, disk, file);
	return device_users_find(mapping_has_name, strrchr(file, '/') + 1);
}

/* ---------------------------------------------------------------- strays */

/* Searches the directory of one VM. */
static bool find_link_below(const char *path, const char *file, char ret[GROUP_MARK_SIZE])
{
	DIR *dir = opendir(path);
	const struct dirent *entry;
	bool found = false;

	while (dir && !found && (entry = readdir(dir))) {
		char is[DEVICE_FILE_SIZE];
		ssize_t n = readlinkat(dirfd(dir), entry->d_name, is, sizeof(is));

		found = n == (ssize_t)strlen(file) && memcmp(is, file, (size_t)n) == 0;
		if (found)
			snprintf(ret, GROUP_MARK_SIZE, "%.79s/%.79s", strrchr(path, '/') + 1,
				 entry->d_name);
	}
	if (dir)
		closedir(dir);
	return found;
}

/* The former name of the disk: its link is still there. */
static bool find_link(const struct volume_spec *spec, const char *file, char ret[GROUP_MARK_SIZE])
{
	DIR *dir = opendir(spec->path);
	const struct dirent *entry;
	bool found = false;

	while (dir && !found && (entry = readdir(dir))) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", spec->path, entry->d_name);

		found = entry->d_name[0] != '.' && find_link_below(path, file, ret);
	}
	if (dir)
		closedir(dir);
	return found;
}

bool lvm_find_stray(const struct volume_spec *spec, char *why)
{
	_cleanup_(freep) struct lvm_group_active *active = NULL;
	char group[GROUP_NAME_SIZE], file[DEVICE_FILE_SIZE], name[GROUP_MARK_SIZE];
	size_t n;

	lvm_group_name(spec->id, group);
	lvm_group_find_active("", group, &active, &n);
	for (size_t i = 0; i < n; i++) {
		uint64_t id = active[i].id;
		pid_t user = lvm_find_disk(spec, id) ? 0 : lvm_find_user(spec, id);

		if (!user)
			continue;
		lvm_group_disk_file(group, id, file);
		if (find_link(spec, file, name))
			snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_STRAY, (int)user, id, spec->name,
				 name, active[i].size_mib, id);
		else
			snprintf(why, VOLUME_WHY_SIZE, MSG_LVM_STRAY_NAMELESS, (int)user, id,
				 group);
		return true;
	}
	return false;
}
