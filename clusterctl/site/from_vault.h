/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The option --vault of vm backup list and restore. A restore first fetches the restore point into
 * a hidden directory, and is then a restore with --from.
 */
#ifndef CLUSTERCTL_SITE_FROM_VAULT_H
#define CLUSTERCTL_SITE_FROM_VAULT_H

#include "clusterctl/client/session.h"

/* Both return the exit. */
int from_vault_list(struct ctl *ctl, const struct cli_call *call);
int from_vault_restore(struct ctl *ctl, const struct cli_call *call,
		       int (*restore)(struct ctl *ctl, const struct cli_call *call));

#endif
