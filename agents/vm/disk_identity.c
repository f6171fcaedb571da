/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/disk_identity.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/vm/snapshot/layer_file.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/wwid.h"
#include "domain/hardware.h"
#include "domain/volume_path.h"
#include "file/file.h"
#include "migrate/libvirt/stable_name.h"

/*
 * A note is a link that leads nowhere, "/dev/sdb=/dev/disk/by-id/wwn-0x6001": it is there whole or
 * not at all. It is needed most after a loss of power, so it is synced. Where none can be kept the
 * guest starts as it did before.
 */
static bool disk_note_write(const char *dir, const char *path, const char *disk,
			    const char *lasting)
{
	_cleanup_(freep) char *note = mem_printf("%s=%s", disk, lasting);
	_cleanup_(freep) char *parent = mem_printf("%s/..", dir);
	_cleanup_(freep) char *draft = mem_printf("%s/.%s", dir, strrchr(path, '/') + 1);

	mkdir(dir, 0700);
	unlink(draft);
	if (symlink(note, draft) == 0 && rename(draft, path) == 0 && file_sync(dir) == 0 &&
	    file_sync(parent) == 0)
		return true;
	fprintf(stderr, "disk name=%s unnoted: %m\n", disk);
	return false;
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

/*
 * A disk that had this name by one of the notes, and has it no longer, for free(); NULL: none. The
 * notes of all targets count, because an edit may have changed those. uuid "" takes every guest's.
 */
static char *disk_displaced(const char *dir, const char *root, const char *uuid, const char *disk)
{
	struct dirent *entry;
	DIR *notes = opendir(dir);
	char *displaced = NULL;

	while (notes && !displaced && (entry = readdir(notes))) {
		_cleanup_(freep) char *path = mem_printf("%s/%s", dir, entry->d_name);
		_cleanup_(freep) char *before = disk_note_read(path, disk);

		if (before && strncmp(entry->d_name, uuid, strlen(uuid)) == 0 &&
		    !stable_name_is(root, before, disk))
			displaced = steal_ptr(before);
	}
	if (notes)
		closedir(notes);
	return displaced;
}

static int disk_identity_verify(const char *dir, const char *root, const char *uuid,
				const Wire__Disk *disk, char *ret_why, size_t why_size)
{
	_cleanup_(freep) char *lasting = stable_name_name(root, disk->source);
	_cleanup_(freep) char *before = disk_displaced(dir, root, uuid, disk->source);

	if (!before)
		return 0;
	if (lasting)
		snprintf(ret_why, why_size,
			 "disk %s (%.200s) is a different device than when the VM last ran here: "
			 "in the definition (clusterctl vm edit), specify %.200s for the old "
			 "device, or %.200s for the new one", disk->target, disk->source, before,
			 lasting);
	else
		snprintf(ret_why, why_size,
			 "disk %s (%.200s) was %.200s when the VM last ran here, and is now "
			 "missing or cannot be identified: connect that disk, and use the latter "
			 "name in the VM's definition (clusterctl vm edit)",
			 disk->target, disk->source, before);
	return -ESTALE;
}

bool disk_identity_note(const char *dir, const char *root, const char *uuid,
			Wire__Disk *const *disks, size_t n)
{
	bool are_noted = true;

	for (size_t i = 0; i < n; i++) {
		const Wire__Disk *disk = disks[i];
		_cleanup_(freep) char *path = NULL, *lasting = NULL, *before = NULL;

		if (!domain_disk_is_written(disk))
			continue;
		path = mem_printf("%s/%s-%s", dir, uuid, disk->target);
		lasting = stable_name_name(root, disk->source);
		before = disk_note_read(path, disk->source);
		/* The disk has a stable name by now. */
		if (!domain_path_is_passing(disk->source))
			unlink(path);
		else if (!before || !stable_name_is(root, before, disk->source))
			are_noted &= lasting && disk_note_write(dir, path, disk->source, lasting);
	}
	return are_noted;
}

/* name is "/dev/sdb=/dev/disk/by-id/wwn-0x6001", or ends at the sign if its node is in doubt. */
static int disk_identity_compare(const char *root, const char *name, char *ret_why, size_t why_size)
{
	size_t len = strcspn(name, "=");
	const char *there = name + len + (name[len] == '=');
	_cleanup_(freep) char *source = mem_strndup(name, len);
	_cleanup_(freep) char *here = stable_name_name(root, source);

	if (here && wwid_same_path(there, here))
		return 0;
	snprintf(ret_why, why_size,
		 "%.200s may be a different disk here than on the VM's previous node: use %.200s "
		 "in the definition (clusterctl vm edit)", source,
		 *there ? there : "the disk's name in /dev/disk/by-id");
	return -ESTALE;
}

int disk_identity_check(const char *dir, const char *root, const Wire__AgentRequest *request,
			Wire__Disk *const *disks, size_t n, char *ret_why, size_t why_size)
{
	const char *uuid = request->domain->uuid;

	for (size_t i = 0; i < request->n_disk_names; i++)
		if (disk_identity_compare(root, request->disk_names[i], ret_why, why_size) < 0)
			return -ESTALE;
	for (size_t i = 0; i < n; i++)
		if (domain_disk_needs_identity(disks[i]) &&
		    disk_identity_verify(dir, root, uuid, disks[i], ret_why, why_size) < 0)
			return -ESTALE;
	disk_identity_note(dir, root, uuid, disks, n);
	return 0;
}

void disk_identity_forget(const char *dir, const char *uuid)
{
	struct dirent *entry;
	DIR *notes = opendir(dir);

	fprintf(stderr, "agent kind=vm arrival-refused uuid=%s reason=\"other disk\"\n", uuid);
	while (notes && (entry = readdir(notes)))
		if (strncmp(entry->d_name, uuid, strlen(uuid)) == 0)
			unlinkat(dirfd(notes), entry->d_name, 0);
	if (notes)
		closedir(notes);
}

bool disk_identity_doubts(const char *dir, const char *root, const char *disk)
{
	_cleanup_(freep) char *displaced = disk_displaced(dir, root, "", disk);

	return displaced;
}
