/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_CONSOLIDATE_H
#define PLACEMENT_CONSOLIDATE_H

/*
 * Consolidation: as few nodes as possible hold all VMs, so that the others can be switched off.
 * The given number of the remaining nodes may still fail, and none is made busier than `low`.
 *
 * Small nodes are emptied first, and among equals the emptiest. The answer is checked, but there
 * may be a better one.
 */

#include "placement/assignment.h"
#include "placement/failover_check.h"
#include "placement/plan.h"

struct consolidate {
	unsigned losses;		/* how many nodes may die at once */
	unsigned low;			/* thousandths of processors and network; 0: 700 */
};

/*
 * Adds moves to the plan: one node after the other gets empty. The board has what comes of them,
 * and board->nodes are the ones that stay. Returns those that are empty then. The cover is that of
 * the nodes that stay; if it is open no node is emptied, for then there are too few already.
 */
uint64_t consolidate_plan(struct assignment *assignment, const struct consolidate *consolidate,
			  struct plan *plan, struct failover_check *ret_cover);

#endif
