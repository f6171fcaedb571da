/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_CLUSTER_HARDWARE_H
#define CLUSTERD_CORE_CLUSTER_HARDWARE_H

/*
 * A node is degraded while it reports failing hardware that an administrator has not chosen to
 * ignore. It then takes VMs last. No VM leaves by itself, because a sensor may be wrong.
 */

#include "base/buf.h"
#include "clusterd/core/state/state.h"

/* Whether the node is degraded. Appends the faults to text, unless that is NULL. */
bool node_is_degraded(const Wire__Node *node, struct buf *text);

#endif
