/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names the restore points that backup_keep will remove after a backup by hand. */
#ifndef CLUSTERCTL_BACKUP_FORECAST_H
#define CLUSTERCTL_BACKUP_FORECAST_H

#include "clusterctl/client/session.h"

/* The backup has begun, or is planned. Nothing is said if this machine cannot read the store. */
void forecast_removals(struct ctl *ctl, const char *name);

#endif
