/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_NODE_FAULTS_H
#define CLUSTERD_CONTROL_NODE_FAULTS_H

/* Problems of nodes that are up, for the status: lists of { name, reason }. */

#include "clusterd/control/view/view.h"

/* The nodes whose hardware is failing. */
json_t *node_faults_of_hardware(const struct view *view);
/* The NFS and directory volumes that a node has lost while its VMs need them, at most 20. */
json_t *node_faults_of_volumes(const struct view *view);

/* The warning for a command that drains a node which the quorum needs, or NULL. */
char *node_faults_warning_of(const struct state *state, const Wire__Command *command);

#endif
