/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_BALANCE_H
#define PLACEMENT_BALANCE_H

/*
 * Makes nodes equally full. First it relieves overloaded nodes, then it evens all of them as far as
 * that pays. It minimises a sum over nodes and resources: capacity times the square of the part in
 * use. With that weight a large node carries more than a small one, but is not as full.
 */

#include "placement/assignment.h"
#include "placement/plan.h"

struct balance {
	unsigned high;			/* thousandths: above this a node is overloaded; 0: 800 */
	unsigned moves;			/* of at most so many VMs; 0: any */
};

/* Adds to the plan; the board has what comes of it. */
void balance_plan(struct assignment *assignment, const struct balance *balance, struct plan *plan);

/* How uneven the board is, and what no plan could be below: as if VMs could be cut into pieces. */
void balance_cost(const struct assignment *assignment, int64_t *ret_cost, int64_t *ret_bound);

#endif
