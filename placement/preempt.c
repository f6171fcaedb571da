/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/preempt.h"

#include <limits.h>
#include <stdlib.h>

#include "base/mem.h"

/* A try to make room on one node. */
struct attempt {
	struct assignment *assignment;
	const struct node_vms *node_vms;
	const struct vm_group *unit;
	uint32_t node;
	int stops;			/* ones below this priority stop; INT_MIN: they move */
	struct plan *plan;
	size_t first;			/* of its steps in there */
};

/* As assignment_lacks(); with that much less on it. */
static int node_lacks(const struct attempt *attempt, const int64_t *less)
{
	return assignment_lacks(attempt->assignment, attempt->node, attempt->unit->takes, less);
}

static int lacks_now(const struct attempt *attempt)
{
	static const int64_t nothing[PLAN_RESOURCES];

	return node_lacks(attempt, nothing);
}

/* Where a VM that runs could go on and would be least full; 0: nowhere. */
static uint32_t fallback_node(const struct attempt *attempt, uint32_t vm)
{
	const struct plan_vm *of = &attempt->assignment->of->vms[vm];
	uint64_t open = of->moves & ~plan_bit(attempt->node);
	uint64_t healthy = ~attempt->assignment->of->degraded;

	if (assignment_has_rules(attempt->assignment, vm)) {
		open = assignment_fitting(attempt->assignment, of->takes,
					  assignment_ruled(attempt->assignment, vm, open));
		open = assignment_liked(attempt->assignment, vm, open);
	}
	if (~healthy && assignment_fitting(attempt->assignment, of->takes, open & healthy))
		open &= healthy;
	return assignment_emptiest(attempt->assignment, of->takes, open);
}

/* Is it better to send this one than that one, when the node lacks r? */
static bool victim_is_better(const struct attempt *attempt, uint32_t vm, uint32_t than, int r)
{
	const int64_t *takes = attempt->assignment->of->vms[vm].takes;
	const int64_t *others = attempt->assignment->of->vms[than].takes;
	int priority = assignment_priority(attempt->assignment, vm),
	    other = assignment_priority(attempt->assignment, than);
	bool suffices = node_lacks(attempt, takes) == PLAN_HARD;

	if (attempt->stops != INT_MIN && priority != other)
		return priority < other;
	if (suffices != (node_lacks(attempt, others) == PLAN_HARD))
		return suffices;
	/* The smallest that is enough; if none is, the largest. */
	return suffices ? takes[r] < others[r] : takes[r] > others[r];
}

/* It still is there, does not have to be with the unit, and may give way. */
static bool may_go(const struct attempt *attempt, uint32_t vm, int r)
{
	const struct assignment *assignment = attempt->assignment;

	if (assignment->on[vm] != plan_bit(attempt->node) || !assignment->of->vms[vm].takes[r] ||
	    assignment->bundle[vm] == assignment->bundle[attempt->unit->vms[0]])
		return false;
	return attempt->stops == INT_MIN ? fallback_node(attempt, vm) != 0
					 : assignment_priority(assignment, vm) < attempt->stops;
}

static bool victim_send_away(struct attempt *attempt, int r)
{
	const struct node_vms *node_vms = attempt->node_vms;
	struct plan_step step = { .vm = UINT32_MAX, .from = attempt->node, .kind = PLAN_STOP,
				  .reason = PLAN_MAKES_ROOM, .for_vm = attempt->unit->vms[0] };

	for (size_t i = node_vms->first[attempt->node - 1]; i < node_vms->first[attempt->node];
	     i++) {
		uint32_t vm = node_vms->vms[i];

		attempt->assignment->evaluations++;
		if ((step.vm == UINT32_MAX || victim_is_better(attempt, vm, step.vm, r)) &&
		    may_go(attempt, vm, r))
			step.vm = vm;
	}
	if (step.vm == UINT32_MAX)
		return false;
	if (attempt->stops == INT_MIN) {
		step.kind = PLAN_MOVE;
		step.to = fallback_node(attempt, step.vm);
	}
	assignment_set(attempt->assignment, step.vm, plan_bit(step.to));
	plan_add_step(attempt->plan, &step);
	return true;
}

static void take_back(struct attempt *attempt, size_t i)
{
	struct plan *plan = attempt->plan;

	assignment_set(attempt->assignment, plan->steps[i].vm, plan_bit(attempt->node));
	for (plan->steps_n--; i < plan->steps_n; i++)
		plan->steps[i] = plan->steps[i + 1];
}

/* Ones that went before a larger one did may be able to stay after all. */
static void victims_spare(struct attempt *attempt)
{
	for (size_t i = attempt->first; i < attempt->plan->steps_n;) {
		struct plan_step step = attempt->plan->steps[i];

		assignment_set(attempt->assignment, step.vm, plan_bit(attempt->node));
		if (lacks_now(attempt) == PLAN_HARD) {
			take_back(attempt, i);
		} else {
			assignment_set(attempt->assignment, step.vm, plan_bit(step.to));
			i++;
		}
	}
}

static void preempt_undo(struct attempt *attempt)
{
	while (attempt->plan->steps_n > attempt->first)
		take_back(attempt, attempt->plan->steps_n - 1);
}

static bool clear_node(struct attempt *attempt)
{
	int r;

	while ((r = lacks_now(attempt)) != PLAN_HARD)
		if (!victim_send_away(attempt, r)) {
			preempt_undo(attempt);
			return false;
		}
	victims_spare(attempt);
	return true;
}

struct price {
	int priority;			/* the highest that is stopped */
	int64_t mib;
};

static struct price preempt_price(const struct attempt *attempt)
{
	struct price price = { INT_MIN, 0 };

	for (size_t i = attempt->first; i < attempt->plan->steps_n; i++) {
		uint32_t vm = attempt->plan->steps[i].vm;
		int priority = assignment_priority(attempt->assignment, vm);

		if (attempt->stops != INT_MIN && priority > price.priority)
			price.priority = priority;
		for (int r = PLAN_MEMORY; r <= PLAN_PAGES_1G; r++)
			price.mib += attempt->assignment->of->vms[vm].takes[r];
	}
	return price;
}

static bool price_is_lower(struct price a, struct price b)
{
	return a.priority != b.priority ? a.priority < b.priority : a.mib < b.mib;
}

uint32_t preempt_make(struct assignment *assignment, const struct node_vms *node_vms,
		      const struct vm_group *unit, int stops, struct plan *plan)
{
	struct attempt attempt = { assignment, node_vms, unit, 0, stops, plan, plan->steps_n };
	struct price least = { INT_MAX, 0 };
	uint64_t open = unit->may & assignment->nodes;
	uint32_t best = 0;

	for (size_t i = 0; i < unit->vms_n; i++)
		open = assignment_ruled(assignment, unit->vms[i], open);
	for (; open; open &= open - 1) {
		attempt.node = plan_lowest(open);
		if (!clear_node(&attempt))
			continue;
		if (price_is_lower(preempt_price(&attempt), least)) {
			least = preempt_price(&attempt);
			best = attempt.node;
		}
		preempt_undo(&attempt);
	}
	attempt.node = best;
	if (best)
		clear_node(&attempt);
	return best;
}
