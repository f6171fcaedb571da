/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_DISK_USERS_H
#define CLUSTERD_CONTROL_DISK_USERS_H

/*
 * Disk users: has another VM a disk already that a definition is to get, by whatever name?
 *
 * Apply compares names, which mean the same on all nodes. Only a node can see that /dev/sdb is
 * /dev/disk/by-id/wwn-0x6001, or that a link leads to an image, and looking may block: so a process
 * of its own does it (migrate/libvirt/same_disk.h) before the command is handed in. A disk that
 * this node does not see is known by its name alone.
 */

#include <stdbool.h>

#include "clusterd/core/state/state.h"
#include "clusterd/runtime.h"

struct disk_users;

enum {
	DISK_USERS_MS = 5000,		/* for the process; then the answer is unknown */
	DISK_USERS_LOOKS_MAX = 8,	/* at once, with those that hang in the kernel */
};

/*
 * A disk that has a passing name (domain/volume_path.h) here, and what it is called on all nodes;
 * or one in a pool of libvirt, and its path here.
 */
struct disk_name {
	const char *passing;
	char *lasting;
};

/* Borrowed for the call. */
struct disk_users_answer {
	const char *refusal;	/* a sentence that names the other VM; NULL: there is none */
	const char *doubt;	/* why that is not known; NULL: it is */
	const struct disk_name *names;
	size_t names_n;
};
typedef void disk_users_fn(void *context, const struct disk_users_answer *answer);

/* dir: where agents are. All borrowed. */
struct disk_users *disk_users_new(const struct runtime *runtime, const char *dir,
				  const char *libvirt_uri);
/* No callback runs any more. NULL is fine. */
void disk_users_free(struct disk_users *users);

/*
 * False: the command gives no VM a disk that another one could have, and done is not called. Else
 * it is called once, never from within. node: this one.
 */
bool disk_users_ask(struct disk_users *users, const struct state *state, uint32_t node,
		    const Wire__Command *command, disk_users_fn *done, void *context);
/* Callbacks with that context do not run any more. */
void disk_users_forget(struct disk_users *users, const void *context);

#endif
