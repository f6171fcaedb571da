/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_VIEW_BACKUP_H
#define CLUSTERD_CONTROL_VIEW_BACKUP_H

/* The operator's view of a VM's backups. */

#include "clusterd/control/view/view.h"

extern const struct view_table view_backup_table, view_backup_policy, view_point_table;

/* Appends a sentence if the VM's backup is overdue, and one if the last has failed. */
void view_backup_warn(const struct view_source *source, const Wire__Vm *vm, json_t *list);
/* Appends its name and the reason if it is overdue. */
void view_backup_list_overdue(const struct view_source *source, const Wire__Vm *vm, json_t *list);

/* view/cluster_backup.c: the part of the status about the cluster's own backup. */
extern const struct view_table view_backup_keys;
extern const struct view_table view_cluster_backup_table;
json_t *view_cluster_backup(const struct view *view);

/*
 * A warning for the caller to free if the command gives a schedule to a VM that cannot be backed up
 * as it is; else NULL.
 */
char *view_backup_warning_of(const struct state *state, const Wire__Command *command);

#endif
