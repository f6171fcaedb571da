/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "image/overlay.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "image/parts.h"
#include "image/qcow2.h"

enum { NAME_SIZE = QCOW2_NAME_MAX + 1 };

/* The name of the image below, as a qcow2 image has it; false: it is none, or there is none. */
static bool read_backing(int fd, char ret[NAME_SIZE])
{
	struct qcow2_header header;

	return qcow2_read(fd, QCOW2_NEED_BACKING, &header) && header.backing_len &&
	       qcow2_read_backing(fd, &header, ret) == header.backing_len;
}

bool overlay_names(const char *image, const char *below)
{
	int fd = open(image, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	char name[NAME_SIZE];
	bool names = fd >= 0 && read_backing(fd, name) && strcmp(name, below) == 0;

	if (fd >= 0)
		close(fd);
	return names;
}

static bool leads_to(const char *overlay, const char *name, const struct stat *image)
{
	_cleanup_(argv_free) struct argv paths = { 0 };
	struct stat st;

	image_name_paths(overlay, name, &paths);
	for (size_t i = 0; i < paths.count; i++)
		if (stat(paths.items[i], &st) == 0 && st.st_dev == image->st_dev &&
		    st.st_ino == image->st_ino)
			return true;
	return false;
}

static bool is_younger(const struct stat *a, const struct stat *b)
{
	return a->st_mtim.tv_sec != b->st_mtim.tv_sec ? a->st_mtim.tv_sec > b->st_mtim.tv_sec
						      : a->st_mtim.tv_nsec > b->st_mtim.tv_nsec;
}

static bool is_overlay(const char *path, const struct stat *image)
{
	char below[NAME_SIZE];
	struct stat st;
	bool found;
	int fd;

	if (stat(path, &st) < 0 || !S_ISREG(st.st_mode) || !is_younger(&st, image))
		return false;
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return false;
	found = read_backing(fd, below) && leads_to(path, below, image);
	close(fd);
	return found;
}

static char *find_beside(const char *image)
{
	const char *slash = strrchr(image, '/');
	_cleanup_(freep) char *directory =
		slash ? mem_strndup(image, (size_t)(slash - image)) : mem_strdup(".");
	struct dirent *entry;
	char *found = NULL;
	struct stat st;
	DIR *dir;

	if (stat(image, &st) < 0 || !S_ISREG(st.st_mode))
		return NULL;
	dir = opendir(directory[0] ? directory : "/");
	while (dir && !found && (entry = readdir(dir))) {
		char *path = mem_printf("%s/%s", directory, entry->d_name);

		if (entry->d_name[0] != '.' && is_overlay(path, &st))
			found = path;
		else
			free(path);
	}
	if (dir)
		closedir(dir);
	return found;
}

char *overlay_find(const char *image)
{
	char *found = find_beside(image);
	_cleanup_(freep) char *real = found ? NULL : realpath(image, NULL);

	return real && strcmp(real, image) != 0 ? find_beside(real) : found;
}

bool overlay_is_outdated(const char *overlay, const char *below)
{
	struct stat upper, lower;

	return stat(overlay, &upper) == 0 && stat(below, &lower) == 0 && is_younger(&lower, &upper);
}
