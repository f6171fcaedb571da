/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An old point, or one from a peer, may have a retention that would expire the VM's other points.
 * These functions widen backup_keep in the changes of restore_settings_choose(), and say so.
 */
#ifndef CLUSTERCTL_BACKUP_RESTORE_RETENTION_H
#define CLUSTERCTL_BACKUP_RESTORE_RETENTION_H

#include "clusterctl/backup/restore.h"

void restore_retention_widen(const struct restore *restore, json_t *changes);

/* has_record: the VM returns to the record that it left here. */
void restore_retention_take_over(const struct restore *restore, bool has_record, json_t *changes);

#endif
