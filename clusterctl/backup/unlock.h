/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gets the keys of encrypted restore points (backup/keys.h) for this run of clusterctl. */
#ifndef CLUSTERCTL_BACKUP_UNLOCK_H
#define CLUSTERCTL_BACKUP_UNLOCK_H

#include "backup/keys.h"
#include "clusterctl/client/session.h"

/* Takes those that the cluster has. Without a daemon, or for a user but root, it has none. */
void unlock_by_cluster(struct ctl *ctl);

/* The same if the point needs a key. If the cluster lacks it, the passphrase is asked for. */
bool unlock_point(struct ctl *ctl, const struct backup_point *point, struct ctl_error *ret_error);

/* Warns if the cluster will not encrypt the backups of a VM as that restored point is. */
void unlock_warn_of_next_backups(struct ctl *ctl, const struct backup_point *point);

/* Whether all nodes know the store's format 2. *ret_keys: `backup_keys` of the status, or NULL. */
bool store_has_format_2(struct ctl *ctl, json_t **ret_keys, struct ctl_error *ret_error);

#endif
