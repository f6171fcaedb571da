/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_NODE_FAULTS_H
#define CLUSTERD_CONTROL_NODE_FAULTS_H

/* Problems of nodes that are up, for the status: lists of { name, reason }. */

#include "clusterd/control/view/view.h"

/* The nodes whose hardware is failing. */
json_t *node_faults_of_hardware(const struct view *view);
/* The volumes that a node has lost while its VMs need them or it keeps their locks, at most 20. */
json_t *node_faults_of_volumes(const struct view *view);

/* The warning that the quorum needs a node that is to be drained, or NULL. Free it. */
char *node_faults_of_drain(const struct state *state, const Wire__Node *node);
/* The same for a command, if it drains a node. */
char *node_faults_warning_of(const struct state *state, const Wire__Command *command);

#endif
