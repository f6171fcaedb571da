/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_FENCING_ORDERED_OFF_H
#define CLUSTERD_CORE_FENCING_ORDERED_OFF_H

/*
 * An administrator orders the power-off of a node that is still in the ring, or the leader does by
 * half_dead.h. That power-off proves nothing, because the device may control another machine: the
 * node leaves the ring, and is then fenced like any lost node. The operation is done when the node
 * is lost.
 */

#include <stdbool.h>

#include "clusterd/core/state/state.h"

/* Would too few of the present voters be left? One of two goes on by the proof of the device. */
bool ordered_off_costs_quorum(const struct state *state, uint32_t node, uint64_t present);
/* Has the cluster changed so since the order that the device must not be called, or not again? */
bool ordered_off_is_stale(const struct state *state, const Wire__Operation *op, uint64_t ring);

#endif
