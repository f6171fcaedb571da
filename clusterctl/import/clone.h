/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A clone is an import (clusterctl/import/import.h) of a VM of the cluster itself.
 *
 * A stopped source is not locked, so nothing is left to unlock if clusterctl dies. Instead the
 * cluster is told how the source was before its disks were read, and refuses the clone if it has
 * started since. It is asked three times: before the copy, before the files get their place, and
 * when it adds the clone.
 *
 * A running source is copied from a snapshot (source_snapshot.h).
 */
#ifndef CLUSTERCTL_IMPORT_CLONE_H
#define CLUSTERCTL_IMPORT_CLONE_H

#include "base/cleanup.h"
#include "clusterctl/client/session.h"

struct clone;

/* A draft describes the future clone. Its members live as long as the clone does. */
struct clone_draft {
	const json_t *source;		/* the record of the source */
	const char *xml;
	json_t *keys;			/* more keys for vm-add */
	json_t *sizes;			/* the bytes of each new disk, by its path */
};

/* Checks a call of vm clone, and makes nothing. gets_seed: the caller adds a cloud-init seed. */
bool clone_open(struct ctl *ctl, const struct cli_call *call, bool gets_seed, struct clone **ret,
		struct ctl_error *ret_error);
void clone_free(struct clone *clone);
DEFINE_CLEANUP(struct clone *, clone_free);

/* Makes the files and adds the VM. Returns the exit. */
int clone_make(struct clone *clone);

/* A caller that adds the VM itself uses these instead. With --plan, nothing is copied. */
struct clone_draft clone_draft(const struct clone *clone);
bool clone_copy(struct clone *clone, struct ctl_error *ret_error);
/* Removes the temporary snapshot, and the files if the exit shows that the VM was refused. */
void clone_settle(struct clone *clone, bool added, int exit);

#endif
