/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_PLACEMENT_CANDIDATES_H
#define CLUSTERD_CORE_PLACEMENT_CANDIDATES_H

/*
 * Candidates: the nodes on which each VM could start, by all that place_start_blocked() looks at,
 * for all VMs at once. To ask that of 8000 VMs and 64 nodes one by one would stall the daemon.
 * Only place_taken_over() is left out.
 */

#include "clusterd/core/state/state.h"

/*
 * By the position of the VMs in the state's table, for which there must be room: bit n-1 = node n.
 * Returns the nodes that take VMs at all.
 */
uint64_t candidates_find(const struct state *state, uint64_t ready, uint64_t *ret_nodes);

#endif
