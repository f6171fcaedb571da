/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/disk_identity.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/hardware.h"
#include "domain/volume_path.h"
#include "migrate/libvirt/stable_name.h"

/*
 * A note is a link that leads nowhere, "/dev/sdb=/dev/disk/by-id/wwn-0x6001": it is there whole or
 * not at all. Where none can be kept the guest starts as it did before.
 */
static void disk_note_write(const char *dir, const char *path, const char *disk,
			    const char *lasting)
{
	_cleanup_(freep) char *note = mem_printf("%s=%s", disk, lasting);

	mkdir(dir, 0700);
	unlink(path);
	if (symlink(note, path) < 0)
		fprintf(stderr, "disk name=%s unnoted: %m\n", disk);
}

/*
 * The disk that the name last led to, for free(); NULL: unknown, or the note is about another name.
 */
static char *disk_note_read(const char *path, const char *disk)
{
	char note[PATH_MAX];
	ssize_t n = readlink(path, note, sizeof(note));
	size_t len = strlen(disk);

	return n > (ssize_t)len && strncmp(note, disk, len) == 0 && note[len] == '='
		       ? mem_strndup(note + len + 1, (size_t)n - len - 1)
		       : NULL;
}

static int disk_identity_verify(const char *dir, const char *root, const char *uuid,
				const Wire__Disk *disk, char *ret_why, size_t why_size)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s-%s", dir, uuid, disk->target);
	_cleanup_(freep) char *lasting = stable_name_name(root, disk->source);
	_cleanup_(freep) char *before = disk_note_read(path, disk->source);

	if (lasting && before && !stable_name_is(root, before, disk->source)) {
		snprintf(ret_why, why_size,
			 "disk %s (%.200s) is another one than when it ran here last, which was "
			 "%.200s: write that name into its definition (clusterctl vm edit), or, if "
			 "it is to have the new one, %.200s", disk->target, disk->source, before,
			 lasting);
		return -ESTALE;
	}
	if (lasting && !before)
		disk_note_write(dir, path, disk->source, lasting);
	/* The disk has a stable name by now. */
	if (!lasting && !domain_path_is_passing(disk->source))
		unlink(path);
	return 0;
}

int disk_identity_check(const char *dir, const char *root, const char *uuid,
			Wire__Disk *const *disks, size_t n, char *ret_why, size_t why_size)
{
	int r = 0;

	for (size_t i = 0; i < n && r == 0; i++)
		if (domain_disk_is_written(disks[i]))
			r = disk_identity_verify(dir, root, uuid, disks[i], ret_why, why_size);
	return r;
}

bool disk_identity_doubts(const char *dir, const char *root, const char *disk)
{
	struct dirent *entry;
	DIR *notes = opendir(dir);
	bool doubts = false;

	while (notes && !doubts && (entry = readdir(notes))) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", dir, entry->d_name);
		_cleanup_(freep) char *before = disk_note_read(path, disk);

		doubts = before && !stable_name_is(root, before, disk);
	}
	if (notes)
		closedir(notes);
	return doubts;
}
