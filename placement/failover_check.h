/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_FAILOVER_CHECK_H
#define PLACEMENT_FAILOVER_CHECK_H

/*
 * Would every VM find a place if any given number of nodes failed at once? It makes the real plan
 * for every set of nodes; there are no slots or percentages. VMs that yield need no place.
 *
 * "Yes" is a proof. "No" is what the planner found; it first searches harder, but only in a few
 * cases, because that takes long. If there are too many sets, it tries the nodes that hold most. If
 * that takes long, too, it stops after the first sets without a solution.
 */

#include "placement/assignment.h"

/* The nodes that count as one loss with this one (plan_cluster.fails_by_domain). */
uint64_t failover_unit(const struct assignment *assignment, uint32_t node);
/* The number of losses that would take all of these nodes. */
unsigned failover_count_units(const struct assignment *assignment, uint64_t nodes);

struct failover_check {
	size_t cases, cases_open;	/* sets of nodes looked at, and those of them not covered */
	bool proven;			/* those are all there are, and no search was given up */
	uint64_t nodes;			/* the first open case: if these die … */
	uint32_t vm;			/* … this VM has no place, nor have … */
	size_t vms_n;			/* … so many in all */
};

/* alive: nodes that may die. VMs that only the node may take that they are on do not count. */
void failover_check_run(struct assignment *assignment, uint64_t alive, unsigned losses,
			struct failover_check *ret);

/*
 * The same set by set, for a caller that compares two boards and cannot wait for all: a set of
 * nodes, and what their death at once would leave.
 */
struct failover_set {
	uint64_t nodes;
	size_t lost;			/* VMs that were on no others, and that others may run; … */
	size_t unplaced;		/* … so many of them have no place … */
	uint32_t vm;			/* … of which this is the first */
	bool gave_up;			/* the search for it was */
};

/*
 * The sets that there are, at most max of them: first those with that node (0: none), then those
 * of the fullest ones. Returns how many; all: there are no more.
 */
size_t failover_check_sets(const struct assignment *assignment, uint64_t alive, unsigned losses,
			   uint32_t first, struct failover_set *ret, size_t max, bool *ret_all);
/* Fills in the rest of each in turn, until it took so many evaluations. Returns of how many. */
size_t failover_check_look(struct assignment *assignment, struct failover_set *sets, size_t n,
			   uint64_t effort);

#endif
