/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_FENCING_DISARM_WARNING_H
#define CLUSTERD_CORE_FENCING_DISARM_WARNING_H

/*
 * The warnings of disarm and arm. Disarming ends the leases (self_fence.h), and a node that is lost
 * without one cannot get one afterwards. So arming frees no VM whose only proof was self-fencing.
 */

#include "clusterd/core/state/state.h"

/* Writes the warning if the command is one of the two, and a VM depends on a lease or device. */
void disarm_warn(const struct state *state, const Wire__Command *command, char *ret_why,
		 size_t size);

#endif
