/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_CLUSTER_BARE_H
#define CLUSTERD_CORE_CLUSTER_BARE_H

/*
 * Fits the records of a forced cluster (force.h) to a bare server, when all servers and volumes are
 * lost. An administrator has vouched that no old server runs.
 *
 *   this node    has new addresses, and is alone in a corosync.conf that clusterd writes. Its fence
 *                devices were for another machine
 *   other nodes  are vacant places without an address: servers take them by join --replace, or
 *                they are removed. No VM is looked for there
 *   VMs          are wanted stopped and unmanaged, so that nothing touches their paths, where the
 *                old cluster may be alive after all. They have no snapshots and no work left to do.
 *                Those that were to run have the tag was-running
 *
 * This is no command of the log. It happens before the first write of the new store, whose records
 * all later nodes get as a whole.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"

struct bare_server {
	const char *address;
	char *const *links;
	size_t links_n;
	uint32_t token_ms;
};

/* force: the command that was applied last. */
void bare_fit(struct state *state, const Wire__Command *force, const struct bare_server *server);

bool bare_node_is_vacant(const Wire__Node *node);
/* The VM has waited for its disks since then. That ends when it is managed again. */
bool bare_vm_waits(const Wire__Vm *vm);

#endif
