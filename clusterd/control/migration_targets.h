/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_MIGRATION_TARGETS_H
#define CLUSTERD_CONTROL_MIGRATION_TARGETS_H

/*
 * Where VMs can go, and what processors have to do with that: the tables view_reach and view_cpu of
 * doc/operator.md. Pure functions of the state, as all views are.
 */

#include "clusterd/control/view/view.h"

/* A node's processor, what VMs with cpu=cluster get of it, and what not. */
json_t *migration_targets_cpu(const struct view_source *source, const void *node);

#endif
