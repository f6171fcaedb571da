/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/preempt.h"

#include <limits.h>
#include <stdlib.h>

#include "base/mem.h"

/* A try to make room on one node. */
struct way {
	struct assignment *board;
	const struct node_vms *tenants;
	const struct vm_group *unit;
	uint32_t node;
	int stops;			/* ones below this priority stop; INT_MIN: they move */
	struct plan *plan;
	size_t first;			/* of its steps in there */
};

/* As assignment_lacks(); with that much less on it. */
static int node_lacks(const struct way *way, const int64_t *less)
{
	return assignment_lacks(way->board, way->node, way->unit->takes, less);
}

static int lacks_now(const struct way *way)
{
	static const int64_t nothing[PLAN_RESOURCES];

	return node_lacks(way, nothing);
}

/* Where a VM that runs could go on and would be least full; 0: nowhere. */
static uint32_t refuge_node(const struct way *way, uint32_t vm)
{
	const struct plan_vm *of = &way->board->of->vms[vm];
	uint64_t open = of->moves & ~plan_bit(way->node);

	if (assignment_has_rules(way->board, vm)) {
		open = assignment_fitting(way->board, of->takes,
					  assignment_ruled(way->board, vm, open));
		open = assignment_liked(way->board, vm, open);
	}
	return assignment_emptiest(way->board, of->takes, open);
}

/* Is it better to send this one than that one, when the node lacks r? */
static bool victim_is_better(const struct way *way, uint32_t vm, uint32_t than, int r)
{
	const int64_t *takes = way->board->of->vms[vm].takes;
	const int64_t *others = way->board->of->vms[than].takes;
	int priority = assignment_priority(way->board, vm),
	    other = assignment_priority(way->board, than);
	bool suffices = node_lacks(way, takes) == PLAN_HARD;

	if (way->stops != INT_MIN && priority != other)
		return priority < other;
	if (suffices != (node_lacks(way, others) == PLAN_HARD))
		return suffices;
	/* The smallest that is enough; if none is, the largest. */
	return suffices ? takes[r] < others[r] : takes[r] > others[r];
}

/* It still is there, does not have to be with the unit, and may give way. */
static bool may_go(const struct way *way, uint32_t vm, int r)
{
	const struct assignment *board = way->board;

	if (board->on[vm] != plan_bit(way->node) || !board->of->vms[vm].takes[r] ||
	    board->bundle[vm] == board->bundle[way->unit->vms[0]])
		return false;
	return way->stops == INT_MIN ? refuge_node(way, vm) != 0
				     : assignment_priority(board, vm) < way->stops;
}

static bool victim_send_away(struct way *way, int r)
{
	const struct node_vms *tenants = way->tenants;
	struct plan_step step = { .vm = UINT32_MAX, .from = way->node, .kind = PLAN_STOP,
				  .reason = PLAN_MAKES_ROOM, .for_vm = way->unit->vms[0] };

	for (size_t i = tenants->first[way->node - 1]; i < tenants->first[way->node]; i++) {
		uint32_t vm = tenants->vms[i];

		way->board->evaluations++;
		if ((step.vm == UINT32_MAX || victim_is_better(way, vm, step.vm, r)) &&
		    may_go(way, vm, r))
			step.vm = vm;
	}
	if (step.vm == UINT32_MAX)
		return false;
	if (way->stops == INT_MIN) {
		step.kind = PLAN_MOVE;
		step.to = refuge_node(way, step.vm);
	}
	assignment_set(way->board, step.vm, plan_bit(step.to));
	plan_add_step(way->plan, &step);
	return true;
}

static void take_back(struct way *way, size_t i)
{
	struct plan *plan = way->plan;

	assignment_set(way->board, plan->steps[i].vm, plan_bit(way->node));
	for (plan->steps_n--; i < plan->steps_n; i++)
		plan->steps[i] = plan->steps[i + 1];
}

/* Ones that went before a larger one did may be able to stay after all. */
static void victims_spare(struct way *way)
{
	for (size_t i = way->first; i < way->plan->steps_n;) {
		struct plan_step step = way->plan->steps[i];

		assignment_set(way->board, step.vm, plan_bit(way->node));
		if (lacks_now(way) == PLAN_HARD) {
			take_back(way, i);
		} else {
			assignment_set(way->board, step.vm, plan_bit(step.to));
			i++;
		}
	}
}

static void preempt_undo(struct way *way)
{
	while (way->plan->steps_n > way->first)
		take_back(way, way->plan->steps_n - 1);
}

static bool clear_node(struct way *way)
{
	int r;

	while ((r = lacks_now(way)) != PLAN_HARD)
		if (!victim_send_away(way, r)) {
			preempt_undo(way);
			return false;
		}
	victims_spare(way);
	return true;
}

struct price {
	int priority;			/* the highest that is stopped */
	int64_t mib;
};

static struct price preempt_price(const struct way *way)
{
	struct price price = { INT_MIN, 0 };

	for (size_t i = way->first; i < way->plan->steps_n; i++) {
		uint32_t vm = way->plan->steps[i].vm;
		int priority = assignment_priority(way->board, vm);

		if (way->stops != INT_MIN && priority > price.priority)
			price.priority = priority;
		for (int r = PLAN_MEMORY; r <= PLAN_PAGES_1G; r++)
			price.mib += way->board->of->vms[vm].takes[r];
	}
	return price;
}

static bool price_is_lower(struct price a, struct price b)
{
	return a.priority != b.priority ? a.priority < b.priority : a.mib < b.mib;
}

uint32_t preempt_make(struct assignment *board, const struct node_vms *tenants,
		      const struct vm_group *unit, int stops, struct plan *plan)
{
	struct way way = { board, tenants, unit, 0, stops, plan, plan->steps_n };
	struct price least = { INT_MAX, 0 };
	uint64_t open = unit->may & board->nodes;
	uint32_t best = 0;

	for (size_t i = 0; i < unit->vms_n; i++)
		open = assignment_ruled(board, unit->vms[i], open);
	for (; open; open &= open - 1) {
		way.node = plan_lowest(open);
		if (!clear_node(&way))
			continue;
		if (price_is_lower(preempt_price(&way), least)) {
			least = preempt_price(&way);
			best = way.node;
		}
		preempt_undo(&way);
	}
	way.node = best;
	if (best)
		clear_node(&way);
	return best;
}
