/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_FENCING_HALF_DEAD_H
#define CLUSTERD_CORE_FENCING_HALF_DEAD_H

/*
 * A node is half dead if it is in the ring, but its daemon or its libvirt does not answer. Nothing
 * looks after its VMs then. With fence.half_dead_s, the leader gives the order of ordered_off.h
 * when all conditions below have held for that long. The guests usually still run, so the
 * conditions are stricter than for an administrator.
 */

#include "base/buf.h"
#include "clusterd/core/state/state.h"

struct loads;

/* Whether the administrator wants such a node powered off, and this is one that holds VMs. */
bool half_dead_is_watched(const struct state *state, const Wire__Node *node);
/*
 * Whether the records allow the power-off of a watched node. If not, appends the reason to why.
 * ring: the nodes that are present.
 */
bool half_dead_may_fence(const struct state *state, uint64_t ring, uint64_t clock_ms,
			 const Wire__Node *node, struct buf *why);
/* The same, and each of its VMs would have a place elsewhere. Apply may not ask this. */
bool half_dead_should_fence(const struct state *state, const struct loads *loads, uint64_t ring,
			    uint64_t clock_ms, const Wire__Node *node, struct buf *why);
/* Whether the node is watched and may be fenced, as the last check before its device is called. */
bool half_dead_is_ripe(const struct state *state, uint64_t ring, uint64_t clock_ms,
		       const Wire__Node *node);

#endif
