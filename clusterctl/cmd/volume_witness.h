/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_CMD_VOLUME_WITNESS_H
#define CLUSTERCTL_CMD_VOLUME_WITNESS_H

/* The disk witness in clusterctl volume add and volume set. */

#include "clusterctl/client/session.h"

/* Waits until the volume is in force as the disk witness, or no longer is. */
bool volume_witness_await(struct ctl *ctl, const char *name, bool is_wanted,
			  struct ctl_error *ret_error);

/*
 * Offers a volume that was just added as the disk witness, if the cluster recommends it. Returns
 * whether the user has accepted. Without a terminal it only prints the command.
 */
bool volume_witness_offer(struct ctl *ctl, const char *name);

#endif
