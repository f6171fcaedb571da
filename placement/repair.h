/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_REPAIR_H
#define PLACEMENT_REPAIR_H

/*
 * Repairs bring a cluster back to order, one migration at a time. Each function returns whether it
 * has found a move, and leaves the assignment as it was.
 *
 * A repair never harms what ranks above it, and strictly improves its own subject, so a series of
 * repairs ends. The ranks are: mandatory rules, optional rules, failover capacity, preferred nodes,
 * and a node's share. The caller checks failover capacity, with repair_keeps_headroom().
 */

#include "placement/failover_check.h"
#include "placement/movable.h"

struct repair {
	struct assignment *assignment;
	const struct movable *movable;
	uint64_t targets;		/* nodes that may get VMs */
};

struct repair_move {
	uint32_t vm, from, to;
};

/* Whether the VMs of rule r that are on this node break it. */
bool repair_is_broken(const struct assignment *assignment, uint32_t r, uint32_t node);
/* Counts the rules that the VM breaks, plus one if it is not on its first preferred node. */
uint32_t repair_count_broken(const struct assignment *assignment, uint32_t vm);

/* Finds a move for a mandatory or else an optional rule. ret_rule is the position of that rule. */
bool repair_rule(const struct repair *repair, bool must, struct repair_move *ret,
		 uint32_t *ret_rule);
/* Finds another node for a VM that must not stay where it is. */
bool repair_leave(const struct repair *repair, uint32_t vm, struct repair_move *ret);
bool repair_preference(const struct repair *repair, struct repair_move *ret);

/* The thousandths of the memory of these nodes, huge pages included, that VMs have. */
uint32_t repair_memory_part(const struct assignment *assignment, uint64_t nodes);
/* Finds a VM of `sources` for a node that is clearly emptier than they are. */
bool repair_share(const struct repair *repair, uint32_t node, uint64_t sources,
		  struct repair_move *ret);

/*
 * For both of these, failover_check_look() has filled in the sets. The first one returns whether
 * each set that was covered then is covered by the assignment as it is now.
 */
bool repair_keeps_headroom(struct assignment *assignment, const struct failover_set *sets,
			   size_t n);
/*
 * Finds the first of some moves after which one more set is covered. ret_set is that set. The
 * search is greedy, and ends after REPAIR_MOVES_MAX moves or a number of evaluations.
 */
enum { REPAIR_MOVES_MAX = 32 };
bool repair_headroom(const struct repair *repair, const struct failover_set *sets, size_t n,
		     struct repair_move *ret, const struct failover_set **ret_set);

/* For the files of this module: the nodes with room for the VM that harm none of its rules. */
uint64_t repair_harmless(const struct repair *repair, uint32_t vm, uint64_t among, bool only_musts);

#endif
