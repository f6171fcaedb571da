/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_VOLUME_STRANDED_H
#define CLUSTERD_CORE_VOLUME_STRANDED_H

/*
 * A node is stranded if it alone has lost an NFS or directory volume. Such storage cannot cut a
 * node off, so only a power-off frees its VMs. That happens only with Volume.fence_on_loss:
 *
 *	lost ---STRANDED_MS---> Node.stranded ---its other VMs have left---> powered off
 *
 * Each step needs all conditions of stranded_may_fence(). The power-off itself proves nothing: the
 * node then leaves the ring, and is fenced like any lost node. The record stays until the node has
 * the volume back, so that no second node is powered off, and this one not twice.
 *
 * A LUN cuts a node off instead, but that does not take the locks of GFS2 from it. If its kernel
 * neither unmounts nor withdraws, the other nodes wait for those locks until it leaves the ring. So
 * a node that reports VOLUME_KEEPS_LOCKS is stranded, too: after STRANDED_LOCKS_MS, and without a
 * setting. That record stays until the node has no locks, as after its boot.
 */

#include "base/buf.h"
#include "clusterd/core/state/state.h"

struct loads;

enum {
	STRANDED_MS = 180000,
	STRANDED_ON_LUN_MS = 30000,	/* a LUN cuts such a node off instead (csv/rights.h) */
	STRANDED_LOCKS_MS = 30000,	/* an unmount may have waited for another node */
};

/*
 * Whether the node is up, and reports that it has lost this NFS or directory volume, or that it
 * keeps the locks of this LUN.
 */
bool stranded_has_lost(const Wire__Volume *volume, const Wire__Node *node);
/* Whether such a loss of this volume leads to a power-off. */
bool stranded_is_fenced_for(const struct state *state, const Wire__Volume *volume);
/* Whether the VM runs from a disk on the volume. A guest lives on without its CD image. */
bool stranded_hits(const Wire__Volume *volume, const Wire__Vm *vm);
/* The number of such VMs on the node. */
size_t stranded_count_vms(const struct state *state, const Wire__Volume *volume, uint32_t node);

/*
 * Whether the node may be powered off if it has lost the volume. If not, appends the reason to why.
 * ring: the nodes that are present.
 */
bool stranded_may_fence(const struct state *state, uint64_t ring, const Wire__Volume *volume,
			const Wire__Node *node, struct buf *why);
/* The same for a power-off that is yet to be ordered, which must also be armed and in budget. */
bool stranded_may_begin(const struct state *state, uint64_t ring, uint64_t clock_ms,
			const Wire__Volume *volume, const Wire__Node *node, struct buf *why);
/* Whether a VM that the loss hits could restart on another node, or locks would be freed. */
bool stranded_would_help(const struct state *state, const struct loads *loads, uint64_t ring,
			 const Wire__Volume *volume, uint32_t node);
/* Whether the VM still works on that node, and so must leave before the power-off. */
bool stranded_must_leave(const struct state *state, const Wire__Volume *volume, uint32_t id,
			 const Wire__Vm *vm);
/* The first such VM on the node; NULL: none. */
const Wire__Vm *stranded_bystander(const struct state *state, const Wire__Volume *volume,
				   uint32_t node);
/* Whether the stranded node's power may be cut at this moment. */
bool stranded_is_ripe(const struct state *state, uint64_t ring, const Wire__Node *node);

/* Whether the node is about to be powered off, and so takes no VMs. */
bool stranded_is_leaving(const Wire__Node *node);
/* Whether its power-off was ordered, and it has not booted since. */
bool stranded_was_ordered_off(const Wire__Node *node);
/* Whether a node is being emptied for its locks. Starts may hang until it is off. */
bool stranded_holds_up_starts(const struct state *state);
/* Whether this operation is the power-off of a stranded node. */
bool stranded_owns(const struct state *state, const Wire__Operation *op);

#endif
