/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/yield.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

static const int64_t nothing[PLAN_RESOURCES];

static const int64_t *takes_at(const struct yield_search *search, size_t at)
{
	return search->assignment->of->vms[search->vms[at]].takes;
}

static void add_amounts(int64_t *sum, const int64_t *takes, int sign)
{
	for (int r = 0; r < PLAN_HARD; r++)
		sum[r] += sign * takes[r];
}

/* ---------------------------------------------------------------- lending */

/* The node of a VM that may give way to that priority; 0: it may not, or it is on two nodes. */
static uint32_t lender_node(const struct assignment *assignment, uint32_t vm, int priority)
{
	uint64_t on = assignment->on[vm];

	return (on & assignment->nodes) && !(on & (on - 1)) &&
			       assignment_priority(assignment, vm) < priority
		       ? plan_lowest(on)
		       : 0;
}

bool yield_begin(struct yield_search *search, struct assignment *assignment, int priority)
{
	size_t next[PLAN_NODES + 1] = { 0 };

	for (size_t i = 0; i < assignment->yielders_n; i++)
		next[lender_node(assignment, assignment->yielders[i], priority)]++;
	assignment->evaluations += assignment->yielders_n;
	if (next[0] == assignment->yielders_n)
		return false;
	*search = (struct yield_search){ assignment };
	for (uint32_t node = 1; node <= PLAN_NODES; node++) {
		search->first[node] = search->first[node - 1] + next[node];
		next[node] = search->first[node - 1];
	}
	search->vms = mem_new_array(uint32_t, search->first[PLAN_NODES]);
	search->is_lent = mem_new_array(bool, search->first[PLAN_NODES]);
	for (size_t i = 0; i < assignment->yielders_n; i++) {
		uint32_t node = lender_node(assignment, assignment->yielders[i], priority);

		if (node)
			search->vms[next[node]++] = assignment->yielders[i];
	}
	return true;
}

static void lend_room(struct yield_search *search, uint32_t node, const int64_t *amount)
{
	add_amounts(search->lent[node - 1], amount, +1);
	assignment_lend(search->assignment, node, amount, +1);
}

/* How many more VMs of the node must lend their room, which is their sum; SIZE_MAX: all in vain. */
static size_t count_lenders(struct yield_search *search, uint32_t node, const int64_t *takes,
			    bool marks, int64_t *sum)
{
	size_t n = 0;
	int r = assignment_lacks(search->assignment, node, takes, sum);

	for (size_t at = search->first[node - 1]; r < PLAN_HARD && at < search->first[node]; at++) {
		search->assignment->evaluations++;
		if (search->is_lent[at] || !takes_at(search, at)[r])
			continue;
		search->is_lent[at] = marks;
		add_amounts(sum, takes_at(search, at), +1);
		r = assignment_lacks(search->assignment, node, takes, sum);
		n++;
	}
	return r == PLAN_HARD ? n : SIZE_MAX;
}

bool yield_seat(struct yield_search *search, struct vm_group *unit)
{
	struct assignment *assignment = search->assignment;
	uint64_t open = unit->may & assignment->nodes;
	int64_t most_left = 0, amount[PLAN_RESOURCES] = { 0 };
	size_t fewest = SIZE_MAX;
	uint32_t best = 0;

	for (size_t i = 0; i < unit->vms_n; i++)
		open = assignment_ruled(assignment, unit->vms[i], open);
	for (; open; open &= open - 1) {
		uint32_t node = plan_lowest(open);
		int64_t sum[PLAN_RESOURCES] = { 0 };
		size_t n = count_lenders(search, node, unit->takes, false, sum);
		/* What is left over may spare the next unit a lender. */
		int64_t left = assignment->node[node - 1].has[unit->mostly] -
			       assignment->use.used[node - 1][unit->mostly] + sum[unit->mostly];

		if (n == SIZE_MAX || n > fewest || (n == fewest && left <= most_left))
			continue;
		best = node;
		fewest = n;
		most_left = left;
	}
	if (!best)
		return false;
	count_lenders(search, best, unit->takes, true, amount);
	lend_room(search, best, amount);
	vm_group_sit(assignment, unit, best, PLAN_IS_SNUG);
	return true;
}

void yield_lend_all(struct yield_search *search)
{
	for (uint32_t node = 1; node <= PLAN_NODES; node++) {
		int64_t amount[PLAN_RESOURCES] = { 0 };

		for (size_t at = search->first[node - 1]; at < search->first[node]; at++) {
			add_amounts(amount, takes_at(search, at), !search->is_lent[at]);
			search->is_lent[at] = true;
		}
		lend_room(search, node, amount);
	}
}

/* ---------------------------------------------------------------- who gives way */

/* wanted: an amount of 1 of each resource that the units on the node take. */
static int lacks_without(const struct yield_search *search, uint32_t node, const int64_t *wanted,
			 const int64_t *takes)
{
	int64_t less[PLAN_RESOURCES] = { 0 };

	add_amounts(less, wanted, +1);
	add_amounts(less, takes, +1);
	return assignment_lacks(search->assignment, node, wanted, less);
}

/* The least important and smallest VM that is enough; if none is, the largest. */
static size_t choose_victim(const struct yield_search *search, uint32_t node,
			    const int64_t *wanted, int r)
{
	const struct assignment *assignment = search->assignment;
	size_t largest = SIZE_MAX, enough = SIZE_MAX;

	for (size_t at = search->first[node - 1]; at < search->first[node]; at++) {
		const int64_t *takes = takes_at(search, at);

		if (!assignment->on[search->vms[at]] || !takes[r])
			continue;
		if (largest == SIZE_MAX || takes[r] > takes_at(search, largest)[r])
			largest = at;
		if (lacks_without(search, node, wanted, takes) == PLAN_HARD &&
		    (enough == SIZE_MAX ||
		     assignment_priority(assignment, search->vms[at]) <=
			     assignment_priority(assignment, search->vms[enough])))
			enough = at;
	}
	return enough != SIZE_MAX ? enough : largest;
}

/* The last of the units on the node would not have had room, so it is named as the cause. */
static void make_way(struct yield_search *search, uint32_t node, struct vm_group *units, size_t n,
		     struct plan *steps)
{
	struct plan_step step = { .from = node, .kind = PLAN_STOP, .reason = PLAN_GIVES_WAY };
	int64_t wanted[PLAN_RESOURCES] = { 0 };
	size_t before = steps->steps_n, at;
	int r;

	for (size_t i = 0; i < n; i++) {
		if (units[i].node != node)
			continue;
		step.for_vm = units[i].vms[0];
		for (r = 0; r < PLAN_HARD; r++)
			wanted[r] |= units[i].takes[r] > 0;
	}
	while ((r = lacks_without(search, node, wanted, nothing)) < PLAN_HARD &&
	       (at = choose_victim(search, node, wanted, r)) != SIZE_MAX) {
		step.vm = search->vms[at];
		assignment_push_out(search->assignment, step.vm, step.for_vm);
		plan_add_step(steps, &step);
	}
	for (size_t i = 0; i < n && steps->steps_n > before; i++)
		if (units[i].node == node)
			units[i].reason = PLAN_IS_FREED;
}

void yield_end(struct yield_search *search, struct vm_group *units, size_t n, struct plan *steps)
{
	for (uint32_t node = 1; node <= PLAN_NODES; node++) {
		if (memcmp(search->lent[node - 1], nothing, sizeof(nothing)) == 0)
			continue;
		assignment_lend(search->assignment, node, search->lent[node - 1], -1);
		make_way(search, node, units, n, steps);
	}
	free(search->vms);
	free(search->is_lent);
}

/* ---------------------------------------------------------------- the steps */

void yield_move_instead(struct assignment *assignment, struct plan *steps)
{
	for (size_t i = 0; i < steps->steps_n; i++) {
		struct plan_step *step = &steps->steps[i];
		const struct plan_vm *vm = &assignment->of->vms[step->vm];
		uint64_t open = vm->moves & ~assignment->use.leaving_nodes;

		if (step->reason != PLAN_GIVES_WAY)
			continue;
		step->to = assignment_emptiest(assignment, vm->takes,
					       assignment_ruled(assignment, step->vm, open));
		if (!step->to)
			continue;
		step->kind = PLAN_MOVE;
		assignment_set(assignment, step->vm, plan_bit(step->to));
	}
}

static bool is_arrival(const struct plan_step *step)
{
	return step->to && step->reason != PLAN_GIVES_WAY;
}

void yield_note_waits(const struct assignment *assignment, struct plan *plan, size_t first)
{
	const struct assignment_use *use = &assignment->use;
	int64_t absent[PLAN_NODES][PLAN_RESOURCES] = { 0 };	/* what the board has too much */

	for (size_t n = 0; n < PLAN_NODES; n++)
		add_amounts(absent[n], use->leaving[n], -1);
	for (const struct plan_step *step = plan->steps + first;
	     step < plan->steps + plan->steps_n; step++)
		if (is_arrival(step))
			add_amounts(absent[step->to - 1], assignment->of->vms[step->vm].takes, +1);
	for (struct plan_step *step = plan->steps + first; step < plan->steps + plan->steps_n;
	     step++) {
		const int64_t *takes = assignment->of->vms[step->vm].takes;

		if (!is_arrival(step))
			continue;
		step->waits = assignment_meets_leaver(assignment, step->vm);
		if (use->leaving_nodes & plan_bit(step->to))
			step->waits |= step->kind == PLAN_MOVE ||
				       assignment_lacks(assignment, step->to, takes,
							absent[step->to - 1]) < PLAN_HARD;
		add_amounts(absent[step->to - 1], takes, -!step->waits);
	}
}
