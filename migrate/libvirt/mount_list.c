/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/mount_list.h"

#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/volume_path.h"

enum { LINE_SIZE = 16 * 1024 };

static bool is_at_or_below(const char *path, const char *directory)
{
	size_t n = strlen(directory);

	return strcmp(directory, "/") == 0 ||
	       (strncmp(path, directory, n) == 0 && (path[n] == '/' || path[n] == '\0'));
}

/* The uppermost mount that a path is on: where, and what. False: there is none. */
static bool mount_find_uppermost(const char *list, const char *path, char **ret_directory,
				 char **ret_source)
{
	_cleanup_(freep) char *line = mem_array(1, LINE_SIZE);
	FILE *file = setmntent(list, "re");
	struct mntent entry;

	*ret_directory = *ret_source = NULL;
	while (file && getmntent_r(file, &entry, line, LINE_SIZE)) {
		if (!is_at_or_below(path, entry.mnt_dir) ||
		    (*ret_directory && strlen(entry.mnt_dir) < strlen(*ret_directory)))
			continue;
		free(*ret_directory);
		free(*ret_source);
		*ret_directory = mem_strdup(entry.mnt_dir);
		*ret_source = mem_strdup(entry.mnt_fsname);
	}
	if (file)
		endmntent(file);
	return *ret_directory;
}

char *mount_list_real(const char *list, const char *path)
{
	_cleanup_(freep) char *directory = NULL, *source = NULL;

	if (mount_find_uppermost(list, path, &directory, &source) && strcmp(directory, path) == 0)
		return mem_strdup(path);
	return realpath(path, NULL);
}

char *mount_list_source(const char *list, const char *path)
{
	_cleanup_(freep) char *directory = NULL;
	char *source;

	mount_find_uppermost(list, path, &directory, &source);
	return source;
}

bool mount_list_is_on(const char *real, const char *const *volumes, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		_cleanup_(freep) char *volume = mount_list_real(MOUNTED_LIST, volumes[i]);
		const char *one = volume;

		if (volume && domain_path_on_volume(real, &one, 1, NULL))
			return true;
	}
	return false;
}
