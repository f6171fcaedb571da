/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Volume mount: the commands for volumes that the cluster mounts. */
#ifndef CLUSTERCTL_CMD_VOLUME_MOUNT_H
#define CLUSTERCTL_CMD_VOLUME_MOUNT_H

#include "clusterctl/cli/parse.h"
#include "clusterctl/client/session.h"

/* Adds one, and waits until it is online; returns the exit. from: the export, or the LUN's WWID. */
int volume_add_mounted(struct ctl *ctl, const struct cli_call *call, const char *driver,
		       const char *from);

/* Ends a command about a volume that had --plan. Takes the verdict; returns the exit status. */
int volume_finish_plan(struct ctl *ctl, json_t *verdict, const char *name);

#endif
