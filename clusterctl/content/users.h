/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the VMs that use each file. A file is known by its inode, so that links and other spellings
 * of its path count, too. A VM also uses the images that its own are built on.
 */
#ifndef CLUSTERCTL_CONTENT_USERS_H
#define CLUSTERCTL_CONTENT_USERS_H

#include "base/argv.h"
#include "clusterctl/client/session.h"

struct content_users {
	const json_t *volumes;
	json_t *vms, *jobs, *status;
	json_t *names;		/* for each file, an array of the names of its users */
};

/* The caller sets volumes, and frees the rest in any case. */
bool content_users_find(struct content_users *users, struct ctl *ctl, struct ctl_error *ret_error);
void content_users_free(struct content_users *users);

/* Returns a new array of names. A running job uses the directory of its VM, or all disks. */
json_t *content_users_of(const struct content_users *users, const char *path);

/* Appends the paths of the backing file and the data file that a qcow2 image names. */
void content_parts_of(const char *path, struct argv *parts);

#endif
