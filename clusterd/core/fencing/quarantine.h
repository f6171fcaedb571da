/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_FENCING_QUARANTINE_H
#define CLUSTERD_CORE_FENCING_QUARANTINE_H

/*
 * A node that is cut off again and again, and runs on each time, has a cable, a card or a switch
 * that is about to fail. The third time within an hour (node.isolations) it is put into quarantine:
 * it is a member as before, and keeps the VMs that it has, but is given none that can be elsewhere
 * for two hours, or until an administrator says that it is well (node resume). A VM for which no
 * other node has room starts there: better so than not at all.
 *
 * The same happens to a node whose daemon, VM agent or libvirt keeps failing (node.crashes): it
 * looks well between two failures, and would get VMs then.
 *
 * A drain has nothing to do with it: the end of one leaves the other as it is. No node is put into
 * quarantine if half of the nodes that run VMs would be: then the nodes are not at fault.
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"

enum {
	QUARANTINE_WITHIN_MS = 3600 * 1000,
	QUARANTINE_MS = 2 * 3600 * 1000,
	QUARANTINE_CRASH_GAP_MS = 300 * 1000,
};

/* Is the node given VMs, by the administrator's will and its own past? */
bool node_takes_vms(const Wire__Node *node);

/* The rest of its quarantine, when the cluster's clock is clock_ms; 0: it is in none. */
uint64_t quarantine_left_ms(const Wire__Node *node, uint64_t clock_ms);

#endif
