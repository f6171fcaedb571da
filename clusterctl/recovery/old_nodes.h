/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The nodes of an archive: whose place a bare server takes, and whether one of them still runs. */
#ifndef CLUSTERCTL_RECOVERY_OLD_NODES_H
#define CLUSTERCTL_RECOVERY_OLD_NODES_H

#include "clusterctl/client/session.h"

/*
 * The node of that name. If that is NULL, the one with the host's name, or else the first that ran
 * VMs. Borrowed; NULL with an error.
 */
const json_t *old_nodes_choose(const json_t *nodes, const char *name, const char *host,
			       struct ctl_error *ret_error);

/*
 * The first node that takes a connection at that TCP port, borrowed, and at which address, for the
 * caller to free. NULL: none does within some seconds, which proves nothing. This machine's `own`
 * addresses are not tried.
 */
const json_t *old_nodes_find_alive(const json_t *nodes, const json_t *own, unsigned port,
				   char **ret_address);

#endif
