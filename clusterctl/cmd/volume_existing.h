/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of volume add --existing beyond those of volume add. */
#ifndef CLUSTERCTL_CMD_VOLUME_EXISTING_H
#define CLUSTERCTL_CMD_VOLUME_EXISTING_H

#include "clusterctl/client/session.h"

/*
 * Whether an earlier run of the command has added the volume, which is then only waited for. field:
 * of its record, "wwid", "source" or "target"; where: its value.
 */
bool volume_existing_is_added(struct ctl *ctl, const char *name, const char *driver,
			      const char *field, const char *where);

/* Ends the command, with the VMs on the volume. Takes the verdict; returns the exit status. */
int volume_existing_finish(struct ctl *ctl, const char *name, json_t *verdict, const char *done);

#endif
