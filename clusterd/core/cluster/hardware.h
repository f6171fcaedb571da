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

enum { HARDWARE_PARTS = 4 };
extern const char *const hardware_parts[HARDWARE_PARTS];

/* "good", "bad" or "not-watched"; NULL: the node has not said, as below feature level 4. */
const char *hardware_state(const Wire__Node *node, const char *part, const char **ret_reason);

#endif
