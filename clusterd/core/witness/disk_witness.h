/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_WITNESS_DISK_WITNESS_H
#define CLUSTERD_CORE_WITNESS_DISK_WITNESS_H

/*
 * The disk witness is a volume on a LUN that decides which of two voters goes on alone. This module
 * answers questions about its record (DiskWitness).
 *
 * An administrator chooses the volume. The leader puts it into force while both nodes can write to
 * it, and suspends it when they cannot (leader_witness.c). Only both voters together change that,
 * so they always have a proof in common: the LUN while the witness is in force, else a power-off.
 *
 * Winning the LUN (contest.h) only opens an epoch. The other node is then lost like one of three,
 * and its VMs need their own proof (clusterd/core/fencing/proof.h).
 */

#include "base/buf.h"
#include "clusterd/core/state/state.h"

/* The volume that an administrator has chosen; NULL: none. */
const Wire__Volume *witness_chosen(const struct state *state);
/* The volume that is in force for the present voters; NULL: none. */
const Wire__Volume *witness_in_force(const struct state *state);

/* The nodes that may vote: bit n-1 = node n. */
uint64_t witness_electors(const struct state *state);
/* Whether the node could win that volume now. If not, appends the reason to why, unless NULL. */
bool witness_is_reached(const struct state *state, const Wire__Volume *volume, uint32_t node,
			struct buf *why);
/* Whether the volume could become the witness now. If not, appends the reason to why. */
bool witness_is_fit(const struct state *state, const Wire__Volume *volume, struct buf *why);
/* A volume that could become the witness of a cluster which has chosen none; else NULL. */
const Wire__Volume *witness_candidate(const struct state *state);

#endif
