/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_PLAN_H
#define PLACEMENT_PLAN_H

/*
 * A plan: steps in order. No step overfills a node or breaks a rule that was kept before, so a plan
 * can be stopped after any step. There is one exception: VMs that must be together move one after
 * the other, and are apart on the way.
 */

#include "placement/cluster.h"

enum plan_kind {
	PLAN_START,			/* it is nowhere, and starts on `to` */
	PLAN_MOVE,			/* it runs on `from`, and goes on on `to` */
	PLAN_STOP,			/* on `from`, for one that is more important */
};

enum plan_reason {
	PLAN_IS_PREFERRED,		/* the first of its preferred owners that has room */
	PLAN_IS_ROOMIEST,		/* the node that is least full with it */
	PLAN_IS_SNUG,			/* where it leaves least over: room is scarce */
	PLAN_MAKES_ROOM,		/* for another VM */
	PLAN_EVENS,			/* makes nodes more equal */
	PLAN_CLEARS_WAY,		/* a step aside, so that others can pass */
	PLAN_EMPTIES,			/* its node is to be switched off */
	PLAN_IS_HEALTHY,		/* the least full of the nodes that are not degraded */
	PLAN_GIVES_WAY,			/* it yields: to for_vm, or has no place itself */
	PLAN_IS_FREED,			/* VMs that yield give way there */
	PLAN_REASONS
};

struct plan_step {
	uint32_t vm;
	uint32_t from, to;		/* nodes, 0: none */
	enum plan_kind kind;
	enum plan_reason reason;
	uint32_t for_vm;		/* of PLAN_MAKES_ROOM and PLAN_GIVES_WAY */
	bool waits;			/* until VMs that give way have left */
};

struct plan {
	struct plan_step *steps;
	size_t steps_n, steps_room;
	uint32_t *unplaced;		/* VMs that have no place, in their order */
	size_t unplaced_n, unplaced_room;
	uint64_t evaluations;		/* of a VM for a node, that it took */
	bool gave_up;			/* the search for more places ended at its limit */
};

void plan_add_step(struct plan *plan, const struct plan_step *step);
void plan_add_unplaced(struct plan *plan, uint32_t vm);
/* Covers what the plan does, not how it was found. The same on every node. */
uint64_t plan_digest(const struct plan *plan, const struct plan_cluster *cluster);
/* To an empty one. */
void plan_free(struct plan *plan);

/* "preferred", "roomiest", … */
const char *plan_reason_text(enum plan_reason reason);
const char *plan_kind_text(enum plan_kind kind);

#endif
