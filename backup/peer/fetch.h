/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gets backups back from a vault that allows it. -EREMOTE: the vault has refused. */
#ifndef BACKUP_PEER_FETCH_H
#define BACKUP_PEER_FETCH_H

#include "backup/peer/connect.h"
#include "backup/point.h"

/*
 * Lists the points of the VMs that have had that name or uuid; NULL: of all. Each VM's are in the
 * order of their arrival, as objects with a valid `vm`, `uuid` and `point`.
 */
int peer_fetch_list(const struct peer_identity *identity, const struct peer_place *place,
		    const char *vm, json_t **ret, struct buf *why);

/* For the time in which the vault removes a point of the VM. NULL: it is awaited in silence. */
struct peer_fetch_wait {
	uint64_t end_ms; /* of clock_ms(), after which a fetch gives -EBUSY; 0: none */
	void (*begins)(void);
};

/*
 * Gets the outline of a point: its record, and all its files but the images, which go to that
 * empty directory. The directory becomes the path of *ret.
 */
int peer_fetch_outline(const struct peer_identity *identity, const struct peer_place *place,
		       const char *uuid, const char *name, const char *directory,
		       const struct peer_fetch_wait *wait, struct backup_point **ret,
		       struct buf *why);

/*
 * Makes it a point without a parent in that directory of a VM, which nobody else uses meanwhile. An
 * encrypted point stays so. After a cut line, the next call goes on where this one has ended.
 */
int peer_fetch_point(const struct peer_identity *identity, const struct peer_place *place,
		     const char *uuid, const char *name, const char *vm_path,
		     const struct peer_fetch_wait *wait, const struct backup_progress *progress,
		     struct buf *why);

#endif
