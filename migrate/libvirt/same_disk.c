/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/libvirt/same_disk.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/wwid.h"
#include "migrate/libvirt/local_disk.h"
#include "migrate/libvirt/qemu_process.h"

enum { SIGNS_MAX = 64, DEPTH_MAX = 8, LINE_SIZE = 200 };

/* Each sign is of one disk alone: a path, a file's number, a device's, the name of a LUN. */
struct same {
	struct sign {
		char *text;
		bool is_below;		/* of a device below it, or of its whole disk */
	} signs[SIGNS_MAX];
	size_t n;
};

/* Takes text. */
static void identity_add(struct same *same, char *text, bool is_below)
{
	if (same->n < SIGNS_MAX)
		same->signs[same->n++] = (struct sign){ text, is_below };
	else
		free(text);
}

/* ---------------------------------------------------------------- names */

/* "//" and "/./" mean nothing. */
static char *path_normalize(const char *path)
{
	char *text = mem_strdup(path), *to = text;

	while (*path) {
		while (path[0] == '/' && (path[1] == '/' ||
					  (path[1] == '.' && (path[2] == '/' || !path[2]))))
			path += path[1] == '/' ? 1 : 2;
		if (*path)
			*to++ = *path++;
	}
	*to = '\0';
	return text;
}

static void identity_add_names(struct same *same, const char *path)
{
	static const char by_id[] = "/dev/disk/by-id/";
	char *text = path_normalize(path);

	if (strncmp(text, by_id, strlen(by_id)) == 0)
		identity_add(same, mem_strdup(text + strlen(by_id)), false);
	identity_add(same, text, false);
}

/* ---------------------------------------------------------------- devices */

static char *line_of(const char *directory, const char *name)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", directory, name);
	char line[LINE_SIZE];

	line[qemu_process_read_file(path, line, sizeof(line) - 1)] = '\0';
	return mem_strndup(line, strcspn(line, "\n"));
}

/* Others than these are made up by the disk, and may be those of its neighbour as well. */
static bool is_unique(const char *wwid)
{
	return strncmp(wwid, "naa.", 4) == 0 || strncmp(wwid, "eui.", 4) == 0 ||
	       strncmp(wwid, "uuid.", 5) == 0;
}

static void add_wwid(struct same *same, const char *disk, const char *partition, bool is_below)
{
	_cleanup_(freep) char *scsi = line_of(disk, "device/wwid");
	_cleanup_(freep) char *nvme = line_of(disk, "wwid");
	const char *wwid = *scsi ? scsi : nvme;

	if (is_unique(wwid))
		identity_add(same,
			     *partition ? mem_printf("%s-part%s", wwid, partition)
					: mem_strdup(wwid),
			     is_below);
}

static void identity_add_file(struct same *same, const struct stat *st, bool is_below)
{
	identity_add(same, mem_printf("file %ju %ju", (uintmax_t)st->st_dev, (uintmax_t)st->st_ino),
		     is_below);
}

/* Adds the backing file of a loop device. */
static void add_backing(struct same *same, const char *directory)
{
	_cleanup_(freep) char *file = line_of(directory, "loop/backing_file");
	struct stat st;

	if (*file && stat(file, &st) == 0 && S_ISREG(st.st_mode))
		identity_add_file(same, &st, true);
}

static void identity_add_device(struct same *same, const char *root, const char *device,
				unsigned depth);

static void add_parts(struct same *same, const char *root, const char *directory, unsigned depth)
{
	_cleanup_(freep) char *parts = mem_printf("%s/slaves", directory);
	struct dirent *entry;
	DIR *dir = opendir(parts);

	while (dir && (entry = readdir(dir))) {
		_cleanup_(freep) char *name = mem_printf("%s/dev", entry->d_name);
		_cleanup_(freep) char *device = entry->d_name[0] == '.' ? NULL
									: line_of(parts, name);

		if (device && *device)
			identity_add_device(same, root, device, depth + 1);
	}
	if (dir)
		closedir(dir);
}

/* Named "8:16", as /sys has it. */
static void identity_add_device(struct same *same, const char *root, const char *device,
				unsigned depth)
{
	_cleanup_(freep) char *link = mem_printf("%s/sys/dev/block/%s", root, device);
	_cleanup_(freep) char *directory = realpath(link, NULL);
	_cleanup_(freep) char *partition = directory ? line_of(directory, "partition")
						     : mem_strdup("");
	_cleanup_(freep) char *disk = NULL;

	identity_add(same, mem_strdup(device), depth > 0);
	if (!directory || depth > DEPTH_MAX)
		return;
	if (*partition) {
		*strrchr(directory, '/') = '\0';
		disk = line_of(directory, "dev");
		identity_add(same, steal_ptr(disk), true);
		add_wwid(same, directory, "", true);
	}
	add_wwid(same, directory, partition, depth > 0);
	add_backing(same, directory);
	add_parts(same, root, directory, depth);
}

/* ---------------------------------------------------------------- both */

struct same *same_disk_look(const char *root, virConnectPtr conn, const char *name)
{
	struct same *same = mem_new(struct same);
	_cleanup_(freep) char *device = NULL;
	bool unknown;
	_cleanup_(freep) char *path = local_disk_path(conn, name, &unknown);
	struct stat st;

	identity_add_names(same, path ? path : name);
	if (!path || stat(path, &st) < 0)
		return same;
	if (S_ISREG(st.st_mode))
		identity_add_file(same, &st, false);
	if (!S_ISBLK(st.st_mode))
		return same;
	device = mem_printf("%u:%u", major(st.st_rdev), minor(st.st_rdev));
	identity_add_device(same, root, device, 0);
	return same;
}

void same_disk_free(struct same *same)
{
	for (size_t i = 0; same && i < same->n; i++)
		free(same->signs[i].text);
	free(same);
}

/* A device that lies below both may be divided between them. */
bool same_disk_is(const struct same *a, const struct same *b)
{
	for (size_t i = 0; i < a->n; i++)
		for (size_t k = 0; k < b->n; k++)
			if (!(a->signs[i].is_below && b->signs[k].is_below) &&
			    wwid_same(a->signs[i].text, b->signs[k].text))
				return true;
	return false;
}
