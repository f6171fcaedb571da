/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Restores failover capacity: free memory is gathered on one node until a stranded VM fits. */
#include "placement/repair.h"

#include "base/cleanup.h"
#include "base/mem.h"

/* A pass over all VMs counts as one evaluation for each. */
enum { EFFORT = 1000 * 1000, NODES_TRIED = 4 };

struct search {
	const struct repair *repair;
	uint64_t enough;		/* of assignment->evaluations */
	uint64_t emptied;		/* nodes that were given room, and get no VMs */
	struct repair_move moves[REPAIR_MOVES_MAX];
	size_t moves_n;
};

bool repair_keeps_headroom(struct assignment *assignment, const struct failover_set *sets, size_t n)
{
	_cleanup_(freep) struct failover_set *covered = mem_new_array(struct failover_set, n);
	size_t covered_n = 0;

	for (size_t i = 0; i < n; i++)
		if (!sets[i].unplaced)
			covered[covered_n++] = sets[i];
	covered_n = failover_check_look(assignment, covered, covered_n, EFFORT);
	for (size_t i = 0; i < covered_n; i++)
		if (covered[i].unplaced)
			return false;
	return true;
}

/* No move helps if the survivors are too small for all VMs that could be restarted. */
static bool survivors_suffice(struct assignment *assignment, uint64_t dead, uint64_t survivors)
{
	int64_t left[PLAN_HARD] = { 0 };

	assignment->evaluations += assignment->of->vms_n;
	for (uint32_t v = 0; v < assignment->of->vms_n; v++)
		if ((assignment->on[v] & dead) && (assignment->of->vms[v].starts & ~dead))
			for (int r = 0; r < PLAN_HARD; r++)
				left[r] -= assignment->of->vms[v].takes[r];
	for (int r = 0; r < PLAN_HARD; r++) {
		for (uint64_t nodes = survivors; nodes; nodes &= nodes - 1)
			left[r] += assignment->node[plan_lowest(nodes) - 1].has[r] -
				   assignment->use.used[plan_lowest(nodes) - 1][r];
		if (left[r] < 0)
			return false;
	}
	return true;
}

static void search_undo(struct search *search, size_t kept)
{
	while (search->moves_n > kept) {
		const struct repair_move *move = &search->moves[--search->moves_n];

		assignment_set(search->repair->assignment, move->vm, plan_bit(move->from));
	}
}

static bool must_be_apart(const struct assignment *assignment, uint32_t a, uint32_t b)
{
	for (uint32_t s = assignment->ties_of[a]; s < assignment->ties_of[a + 1]; s++) {
		const struct plan_rule *rule = &assignment->of->rules[assignment->ties[s]];

		for (uint32_t t = assignment->ties_of[b]; t < assignment->ties_of[b + 1]; t++)
			if (assignment->ties[s] == assignment->ties[t] && rule->must && rule->apart)
				return true;
	}
	return false;
}

/* A rival leaves first; then the smallest VM that frees enough; then the largest one. */
static int64_t eviction_rank(const struct assignment *assignment, uint32_t vm, uint32_t node,
			     uint32_t stranded)
{
	static const int64_t nothing[PLAN_RESOURCES];
	const int64_t *needs = assignment->of->vms[stranded].takes;
	const int64_t *frees = assignment->of->vms[vm].takes;
	int lacking = assignment_lacks(assignment, node, needs, nothing);

	if (must_be_apart(assignment, vm, stranded))
		return 0;
	if (assignment_lacks(assignment, node, needs, frees) == PLAN_HARD)
		return frees[PLAN_MEMORY];
	return frees[lacking] ? 2 * PLAN_ANY - frees[lacking] : INT64_MAX;
}

static bool evict_one(struct search *search, uint32_t node, const struct failover_set *set)
{
	struct assignment *assignment = search->repair->assignment;
	struct repair_move best = { 0 };
	int64_t least = INT64_MAX;

	if (search->moves_n == REPAIR_MOVES_MAX || assignment->evaluations >= search->enough)
		return false;
	assignment->evaluations += 2 * assignment->of->vms_n;
	for (uint32_t v = 0; v < assignment->of->vms_n; v++) {
		int64_t rank = assignment->on[v] == plan_bit(node)
				       ? eviction_rank(assignment, v, node, set->vm)
				       : INT64_MAX;
		uint64_t to = rank < least ? repair_harmless(search->repair, v,
							     ~search->emptied & ~set->nodes, false)
					   : 0;

		if (to)
			to &= movable_nodes(search->repair->movable, v);
		if (!to)
			continue;
		least = rank;
		best = (struct repair_move){
			v, node, assignment_emptiest(assignment, assignment->of->vms[v].takes, to)
		};
	}
	if (!best.to)
		return false;
	assignment_set(assignment, best.vm, plan_bit(best.to));
	search->moves[search->moves_n++] = best;
	return true;
}

/* Moves VMs off the node until the set has fewer VMs without a place, or takes them all back. */
static bool make_room_on(struct search *search, uint32_t node, struct failover_set *set)
{
	size_t kept = search->moves_n;

	while (evict_one(search, node, set)) {
		struct failover_set now = *set;

		failover_check_look(search->repair->assignment, &now, 1, 1);
		if (now.unplaced < set->unplaced) {
			search->emptied |= plan_bit(node);
			*set = now;
			return true;
		}
	}
	search_undo(search, kept);
	return false;
}

/* The node with the most free memory goes first, so the next search continues what this began. */
static uint32_t roomiest_node(const struct assignment *assignment, uint64_t among)
{
	int64_t most = INT64_MIN;
	uint32_t best = 0;

	for (; among; among &= among - 1) {
		uint32_t node = plan_lowest(among);
		int64_t left = assignment->node[node - 1].has[PLAN_MEMORY] -
			       assignment->use.used[node - 1][PLAN_MEMORY];

		best = left > most ? node : best;
		most = left > most ? left : most;
	}
	return best;
}

static bool place_one_more(struct search *search, struct failover_set *set)
{
	const struct assignment *assignment = search->repair->assignment;
	uint64_t nodes = assignment->of->vms[set->vm].starts & assignment->nodes & ~set->nodes;

	for (unsigned i = 0; i < NODES_TRIED && nodes; i++) {
		uint32_t node = roomiest_node(assignment, nodes);

		if (make_room_on(search, node, set))
			return true;
		nodes &= ~plan_bit(node);
	}
	return false;
}

bool repair_headroom(const struct repair *repair, const struct failover_set *sets, size_t n,
		     struct repair_move *ret, const struct failover_set **ret_set)
{
	struct assignment *assignment = repair->assignment;
	uint64_t enough = assignment->evaluations + EFFORT;

	for (size_t i = 0; i < n && assignment->evaluations < enough; i++) {
		struct search search = { .repair = repair, .enough = enough };
		struct failover_set set = sets[i];
		bool is_found;

		if (!set.unplaced ||
		    !survivors_suffice(assignment, set.nodes, assignment->nodes & ~set.nodes))
			continue;
		while (set.unplaced && place_one_more(&search, &set))
			continue;
		is_found = !set.unplaced && repair_keeps_headroom(assignment, sets, n);
		search_undo(&search, 0);
		if (is_found) {
			*ret = search.moves[0];
			*ret_set = &sets[i];
			return true;
		}
	}
	return false;
}
