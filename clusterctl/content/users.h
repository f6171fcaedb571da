/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the VMs that use each file. A file is known by its inode, so that links and other spellings
 * of its path count, too. A VM also uses the images that its own are built on. If a header on that
 * way cannot be read or understood, the VM may use any file: that is a doubt.
 */
#ifndef CLUSTERCTL_CONTENT_USERS_H
#define CLUSTERCTL_CONTENT_USERS_H

#include "base/argv.h"
#include "clusterctl/client/session.h"

struct content_users {
	const json_t *volumes;
	const char *leaving;	/* a VM that is being removed, and raises no doubt; or NULL */
	json_t *vms, *jobs, *status;
	json_t *here;		/* for the name of each volume, whether this node can read it */
	json_t *names;		/* for each file, an array of the names of its users */
	json_t *writers;	/* the same for the images that guests write to */
	json_t *doubts;		/* an array of clauses, such as "the file X of Y is ..." */
	bool is_cut;		/* the daemon has left out a part of a record, which is a doubt */
};

/* The caller sets volumes and leaving, and frees the rest in any case. */
bool content_users_find(struct content_users *users, struct ctl *ctl, struct ctl_error *ret_error);
void content_users_free(struct content_users *users);

/* Whether this node can read the files of the volume, which is not known to hang. */
bool content_users_reach(const struct content_users *users, const json_t *volume);

/* Whether two paths lead to one file. */
bool content_users_same(const struct content_users *users, const char *a, const char *b);

/* Whether the record or the chain of a VM that stays has the file. */
bool content_users_know(const struct content_users *users, const char *path);

/* Returns a new array of names. A running job uses the directory of its VM, or all disks. */
json_t *content_users_of(const struct content_users *users, const char *path);

/* The name of a VM whose guest writes to the file; NULL: there is none. */
const char *content_users_writer(const struct content_users *users, const char *path);

/* Why a file without users may yet be needed, as a clause for free(); NULL: it is not needed. */
char *content_users_doubt(const struct content_users *users, const char *path);

/* Appends the paths of the files that a qcow2 image names. False: it cannot be read. */
bool content_parts_of(const char *path, struct argv *parts);

#endif
