/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * dir: a directory that the administrator declares to be the same on every node. The cluster mounts
 * nothing, and cannot cut off a node.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "csv/driver/directory_status.h"
#include "csv/driver/driver.h"
#include "csv/driver/drivers.h"
#include "csv/storage/mounts.h"
#include "messages/volume.h"

/* The administrator's mount may lack options that guests need. */
static void dir_advise(const struct volume_spec *spec, char *why)
{
	_cleanup_(freep) char *path = realpath(spec->path, NULL);
	_cleanup_(mount_entry_free) struct mount_entry entry = { 0 };
	const char *advice = path && mounts_find_around(path, &entry) == 0
				     ? mount_nfs_advice(&entry)
				     : NULL;

	if (advice)
		snprintf(why, VOLUME_WHY_SIZE, MSG_MOUNT_ADVICE, spec->path, advice);
}

static int dir_look(const struct volume_spec *spec, struct volume_status *ret, char *why)
{
	int r = directory_look(spec, spec->mount, ret, why);

	/* mount() reports a missing directory. */
	if (r == -ENOENT || r == -ENOTDIR)
		return 0;
	if (r < 0)
		return r;
	ret->attached = ret->formatted = ret->mounted = true;
	ret->key = spec->key;
	if (!why[0])
		dir_advise(spec, why);
	return 0;
}

static int dir_mount(const struct volume_spec *spec, char *why)
{
	struct stat st;

	if (stat(spec->path, &st) == 0 && S_ISDIR(st.st_mode))
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, MSG_DIR_MISSING, spec->path);
	return -ENOENT;
}

static int dir_unmount(const struct volume_spec *spec, bool force, char *why)
{
	char who[MOUNTS_USER_SIZE];

	(void)force;
	if (!mounts_find_user(spec->path, who))
		return 0;
	snprintf(why, VOLUME_WHY_SIZE, MSG_MOUNT_IN_USE, spec->path, who);
	return -EBUSY;
}

const struct volume_driver driver_dir = {
	.kind = &volume_kinds[VOLUME_KIND_DIR],
	.look = dir_look,
	.mount = dir_mount,
	.unmount = dir_unmount,
};
