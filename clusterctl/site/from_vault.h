/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The option --vault of vm backup list and restore. A restore is one with --from a hidden
 * directory, into which the restore point is fetched once all checks have passed.
 */
#ifndef CLUSTERCTL_SITE_FROM_VAULT_H
#define CLUSTERCTL_SITE_FROM_VAULT_H

#include "clusterctl/backup/restore.h"
#include "clusterctl/client/session.h"

/* Both return the exit. */
int from_vault_list(struct ctl *ctl, const struct cli_call *call);
int from_vault_restore(struct ctl *ctl, const struct cli_call *call,
		       int (*restore)(struct ctl *ctl, const struct cli_call *call,
				      struct restore_remote *remote));

#endif
