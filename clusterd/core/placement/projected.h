/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_PLACEMENT_PROJECTED_H
#define CLUSTERD_CORE_PLACEMENT_PROJECTED_H

/*
 * The projected usage of the cluster, on the planner's board, once all is done that is under way or
 * waits: VMs that are to run have started where there is room, and those that move are there.
 */

#include "base/buf.h"
#include "clusterd/core/placement/usage.h"
#include "placement/assignment.h"

struct projected_usage {
	struct node_usage layout;
	struct assignment *assignment;
	uint64_t alive;			/* nodes that may die: bit n-1 = node n */
	uint64_t taking;		/* … and those of them that take VMs */
	/* Two lists of struct assignment_leaver: */
	struct buf pushed_out;		/* for the VMs that are to start now */
	struct buf would_yield;		/* for those of the last outlook_place() */
};

/* The outlook must stay where it is in memory. The state may change meanwhile. */
void projected_make(const struct state *state, const struct loads *loads, uint64_t ready,
		    struct projected_usage *ret);
void projected_free(struct projected_usage *projected);

/* Appends the first names of one of those lists. */
void projected_name_leavers(const struct state *state, const struct projected_usage *projected,
			    const struct buf *leavers, struct buf *out);

/* The VM runs, or is to run, and the cluster sees to that. */
bool projected_counts(const Wire__Vm *vm);

#endif
