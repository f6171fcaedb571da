/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The wait of volume set portals=… for the trial by all nodes. */
#ifndef CLUSTERCTL_CMD_VOLUME_PORTALS_H
#define CLUSTERCTL_CMD_VOLUME_PORTALS_H

#include "clusterctl/client/session.h"

/* Waits until the volume has these portals, "A,B", or keeps its own. False with an error. */
bool volume_portals_await(struct ctl *ctl, const char *name, const char *portals,
			  struct ctl_error *ret_error);

#endif
