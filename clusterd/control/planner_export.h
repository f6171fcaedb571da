/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_PLANNER_EXPORT_H
#define CLUSTERD_CONTROL_PLANNER_EXPORT_H

/*
 * Nodes and VMs as a snapshot has them (doc/planning.md), from which clusterctl plans without
 * asking again. Pure functions of the state, as all views are.
 */

#include "clusterd/control/view/view.h"

json_t *planner_export_of_node(const struct view_source *source, const void *node);
/* With the reason for each node that takes VMs, but not this one. */
json_t *planner_export_of_vm(const struct view_source *source, const void *vm);

#endif
