/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_PLACE_H
#define PLACEMENT_PLACE_H

/*
 * Finds places for VMs that have none: after the loss of nodes, at their first start, or because
 * their node is to be empty. Higher priorities go first; of each priority as many as possible find
 * a place.
 *
 * Running VMs stay where they are, unless that costs a VM its place and `room` permits more. Each
 * VM goes to the node that is least full with it. They are packed only if otherwise not all of a
 * priority find a place.
 *
 * VMs that yield come after the others of their priority. With `move`, those that give way or find
 * no place themselves move if they can, and otherwise get a step PLAN_STOP.
 */

#include "placement/assignment.h"
#include "placement/plan.h"

enum placement_room {
	RESTART_TOUCHES_NONE,		/* no VM that runs is touched */
	RESTART_MOVES,			/* others may be moved to make room … */
	RESTART_STOPS,			/* … and ones of lower priority stopped */
};

struct placement_place {
	const uint32_t *vms;		/* in any order; they are nowhere now, unless they … */
	size_t vms_n;
	bool move;			/* … run, and are to go away: those nodes take no VM */
	enum placement_room room;
	bool yields;			/* VMs with plan_vm.yields may give way */
	uint64_t effort;		/* evaluations for each way of packing; 0: the usual */
};

/* Some milliseconds; and so many times that, in all, to make room by moving or by stopping VMs. */
enum { RESTART_EFFORT = 500 * 1000, RESTART_FOR_ROOM = 20 };

/* Adds to the plan; the board has them where the plan puts them. */
void placement_place_plan(struct assignment *assignment, const struct placement_place *restart,
			  struct plan *plan);

#endif
