/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/balance.h"

#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "placement/move_order.h"

/* A move is looked for from the hottest nodes to the coolest ones; from all to all if none pays. */
enum { HOT = 4, COOL = 8, HIGH = 800 };
/*
 * A move pays if it takes away so many thousandths of an average node's cost, of either kind; and
 * of a full node's, which is what half of a difference of 5 % is worth: where all are nearly idle,
 * one that is a little more so is no reason to move anything.
 */
enum { PAYS = 6, PAYS_OF_FULL = 1 };

static const int counted[] = { PLAN_MEMORY, PLAN_CPU, PLAN_NET };

/* Lexicographic: no evenness is worth an overload. */
struct cost {
	int64_t over, even;
};

struct scales {
	int64_t share[PLAN_NODES][ARRAY_SIZE(counted)];	/* of all that there is; 2^16 is all */
	int64_t high;					/* 2^20 is full */
	struct cost now[PLAN_NODES];			/* of each node as it is */
	struct cost pays;				/* what a move must take away, at least */
};

static void learn_scales(const struct assignment *assignment, unsigned high, struct scales *ret)
{
	*ret = (struct scales){ .high = ((int64_t)high << 20) / 1000 };
	for (size_t c = 0; c < ARRAY_SIZE(counted); c++) {
		int64_t total = 0;

		for (size_t n = 0; n < PLAN_NODES; n++)
			if (assignment->node[n].scale[counted[c]])
				total += assignment->node[n].has[counted[c]];
		for (size_t n = 0; n < PLAN_NODES && total; n++)
			if (assignment->node[n].scale[counted[c]])
				ret->share[n][c] =
					(assignment->node[n].has[counted[c]] << 16) / total;
	}
}

/* The cost of node i with that added (sign 1), removed (-1), or as it is (0). */
static struct cost cost_of(const struct assignment *assignment, const struct scales *scales,
			   uint32_t i, const int64_t *takes, int sign)
{
	const struct assignment_node *node = &assignment->node[i];
	const int64_t *used_here = assignment->use.used[i];
	struct cost cost = { 0, 0 };

	for (size_t c = 0; c < ARRAY_SIZE(counted); c++) {
		int r = counted[c];
		int64_t full = assignment_part(node, r, used_here[r] + sign * takes[r]);
		int64_t over = full > scales->high ? full - scales->high : 0;

		cost.even += (full * full >> 8) * scales->share[i][c] >> 16;
		cost.over += (over * over >> 8) * scales->share[i][c] >> 16;
	}
	return cost;
}

static struct cost cost_add(struct cost a, struct cost b, int sign)
{
	return (struct cost){ a.over + sign * b.over, a.even + sign * b.even };
}

static bool cost_is_less(struct cost a, struct cost b)
{
	return a.over != b.over ? a.over < b.over : a.even < b.even;
}

/* A gain, without what is too little to count. */
static struct cost gain_rounded(const struct scales *scales, struct cost gain)
{
	if (gain.over < 0 && gain.over > -scales->pays.over)
		gain.over = 0;
	return gain;
}

static struct cost learn_costs(const struct assignment *assignment, struct scales *scales)
{
	static const int64_t nothing[PLAN_RESOURCES] = { 0 };
	struct cost cost = { 0, 0 };

	for (uint64_t left = assignment->nodes; left; left &= left - 1) {
		uint32_t i = plan_lowest(left) - 1;

		scales->now[i] = cost_of(assignment, scales, i, nothing, 0);
		cost = cost_add(cost, scales->now[i], 1);
	}
	return cost;
}

/* ---- one move after the other ---- */

struct shift {
	uint32_t vm, to;		/* to: 0 = there is none */
	struct cost gain;		/* negative */
};

static void try_vm(struct assignment *assignment, const struct scales *scales, uint32_t vm,
		   uint64_t to, struct shift *best)
{
	const struct plan_vm *of = &assignment->of->vms[vm];
	uint64_t on = assignment->on[vm];
	uint32_t from = plan_lowest(on) - 1;
	struct cost freed =
		cost_add(cost_of(assignment, scales, from, of->takes, -1), scales->now[from], -1);

	/* The move gains at most what it frees. */
	if (!cost_is_less(gain_rounded(scales, freed), best->gain))
		return;
	to &= of->moves & ~on;
	if (assignment_has_rules(assignment, vm)) {
		to = assignment_fitting(assignment, of->takes,
					assignment_ruled(assignment, vm, to));
		to = assignment_liked(assignment, vm, to | on) & ~on;
	}
	for (; to; to &= to - 1) {
		uint32_t i = plan_lowest(to) - 1;
		struct cost gain =
			cost_add(cost_of(assignment, scales, i, of->takes, 1), scales->now[i], -1);

		gain = gain_rounded(scales, cost_add(gain, freed, 1));
		if (cost_is_less(gain, best->gain) &&
		    assignment_fitting(assignment, of->takes, plan_bit(i + 1)))
			*best = (struct shift){ vm, i + 1, gain };
	}
}

static struct shift best_shift(struct assignment *assignment, const struct scales *scales,
			       uint64_t from, uint64_t to)
{
	struct shift best = { 0, 0, { 0, -scales->pays.even } };

	for (uint32_t v = 0; v < assignment->of->vms_n; v++) {
		uint64_t on = assignment->on[v];

		if ((on & from) && !(on & (on - 1)))
			try_vm(assignment, scales, v, to, &best);
	}
	return best;
}

/* n nodes in their order by fullness, beginning with the first one. */
static uint64_t nodes_by_fullness(const struct assignment *assignment, size_t n, int first,
				  int step)
{
	uint64_t found = 0;

	for (int i = first; i >= 0 && i < PLAN_NODES && n; i += step) {
		uint64_t node = plan_bit(assignment->use.order[i] + 1u) & assignment->nodes;

		found |= node;
		n -= node != 0;
	}
	return found;
}

static bool shift_one(struct assignment *assignment, struct scales *scales)
{
	struct cost all = learn_costs(assignment, scales);
	int64_t nodes = __builtin_popcountll(assignment->nodes), parts = 1000 * (nodes ? nodes : 1);
	int64_t least = (INT64_C(1) << 32) / parts * PAYS_OF_FULL;
	struct shift shift;

	scales->pays = (struct cost){ all.over / parts * PAYS + 1, all.even / parts * PAYS + 1 };
	if (scales->pays.even < least)
		scales->pays.even = least;
	shift = best_shift(assignment, scales,
			   nodes_by_fullness(assignment, HOT, PLAN_NODES - 1, -1),
			   nodes_by_fullness(assignment, COOL, 0, 1));
	if (!shift.to)
		shift = best_shift(assignment, scales, assignment->nodes, assignment->nodes);
	if (shift.to)
		assignment_set(assignment, shift.vm, plan_bit(shift.to));
	return shift.to;
}

void balance_plan(struct assignment *assignment, const struct balance *balance, struct plan *plan)
{
	uint64_t before = assignment->evaluations;
	size_t most = balance->moves ? balance->moves : assignment->of->vms_n;
	uint64_t *was = mem_dup(assignment->on, assignment->of->vms_n * sizeof(*was));
	struct scales scales;

	learn_scales(assignment, balance->high ? balance->high : HIGH, &scales);
	for (size_t i = 0; i < most && shift_one(assignment, &scales); i++)
		;
	move_order_moves(assignment, was, plan);
	free(was);
	plan->evaluations += assignment->evaluations - before;
}

void balance_cost(const struct assignment *assignment, int64_t *ret_cost, int64_t *ret_bound)
{
	struct scales scales;

	learn_scales(assignment, HIGH, &scales);
	*ret_cost = learn_costs(assignment, &scales).even;
	*ret_bound = 0;
	for (size_t c = 0; c < ARRAY_SIZE(counted); c++) {
		struct assignment_node all = { 0 };
		int64_t used = 0, full;

		for (size_t n = 0; n < PLAN_NODES; n++)
			if (assignment->node[n].scale[counted[c]]) {
				all.has[0] += assignment->node[n].has[counted[c]];
				used += assignment->use.used[n][counted[c]];
			}
		all.scale[0] = assignment_scale(all.has[0]);
		full = assignment_part(&all, 0, used);
		*ret_bound += full * full >> 8;
	}
}
