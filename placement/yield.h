/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_YIELD_H
#define PLACEMENT_YIELD_H

/*
 * Room from VMs that yield (plan_vm.yields), for the units of one class that have found none.
 *
 * While the units look for their nodes, the room of such VMs is only lent: the VMs stay on the
 * board, so their rules hold. Then each node that has become too full loses as few as possible.
 * For use inside placement/.
 */

#include "placement/vm_group.h"

struct yield_search {
	struct assignment *assignment;
	uint32_t *vms;			/* that may give way: by node, the largest first */
	size_t first[PLAN_NODES + 1];	/* of node n at n - 1; at n of the next one */
	bool *is_lent;			/* by position in vms */
	int64_t lent[PLAN_NODES][PLAN_RESOURCES];
};

/* Finds the VMs below that priority. False: there is none, and the search needs no end. */
bool yield_begin(struct yield_search *search, struct assignment *assignment, int priority);
/* Seats the unit where the fewest further VMs have to lend their room. False: there is no way. */
bool yield_seat(struct yield_search *search, struct vm_group *unit);
/* All of them lend their room. */
void yield_lend_all(struct yield_search *search);
/* Takes VMs off the nodes that lack room for these units, and adds a step for each. */
void yield_end(struct yield_search *search, struct vm_group *units, size_t n, struct plan *steps);

/* Turns such steps into moves, as far as other nodes have room now. */
void yield_move_instead(struct assignment *assignment, struct plan *steps);
/* Sets plan_step.waits for the steps from `first` on. The board is as they leave it. */
void yield_note_waits(const struct assignment *assignment, struct plan *plan, size_t first);

#endif
