/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/move_order.h"

#include <stdlib.h>

#include "base/mem.h"

struct move {
	uint32_t vm, from, to;
	bool aside;			/* it has stepped aside once */
};

/* Has the node room, and do rules permit it? */
static bool can_go(struct assignment *assignment, uint32_t vm, uint32_t to)
{
	uint64_t node = assignment_ruled(assignment, vm, plan_bit(to));

	return assignment_fitting(assignment, assignment->of->vms[vm].takes, node);
}

static void move_add_step(struct assignment *assignment, struct move *move, uint32_t to,
			  enum plan_reason reason, struct plan *plan)
{
	struct plan_step step = { .vm = move->vm, .from = move->from, .to = to,
				  .kind = PLAN_MOVE, .reason = reason };

	assignment_set(assignment, move->vm, plan_bit(to));
	plan_add_step(plan, &step);
	move->from = to;
}

static bool go_all_that_can(struct assignment *assignment, struct move *moves, size_t *n,
			    struct plan *plan)
{
	size_t left = 0;
	bool any = false;

	for (size_t i = 0; i < *n; i++)
		if (can_go(assignment, moves[i].vm, moves[i].to)) {
			move_add_step(assignment, &moves[i], moves[i].to, PLAN_EVENS, plan);
			any = true;
		} else {
			moves[left++] = moves[i];
		}
	*n = left;
	return any;
}

/* The smallest one that can, and is where another wants to go. */
static bool step_aside(struct assignment *assignment, struct move *moves, size_t n,
		       struct plan *plan)
{
	const struct plan_vm *vms = assignment->of->vms;
	struct move *best = NULL;
	uint32_t best_to = 0;
	uint64_t wanted = 0;

	for (size_t i = 0; i < n; i++)
		wanted |= plan_bit(moves[i].to);
	for (size_t i = 0; i < n; i++) {
		const struct plan_vm *vm = &vms[moves[i].vm];
		uint64_t open = vm->moves & ~plan_bit(moves[i].from);

		if (moves[i].aside || !(wanted & plan_bit(moves[i].from)) ||
		    (best && vm->takes[PLAN_MEMORY] >= vms[best->vm].takes[PLAN_MEMORY]))
			continue;
		open = assignment_fitting(assignment, vm->takes,
					  assignment_ruled(assignment, moves[i].vm, open));
		if (!open)
			continue;
		best = &moves[i];
		best_to = plan_lowest(open);
	}
	if (!best)
		return false;
	best->aside = true;
	move_add_step(assignment, best, best_to, PLAN_CLEARS_WAY, plan);
	return true;
}

void move_order_moves(struct assignment *assignment, const uint64_t *was, struct plan *plan)
{
	struct move *moves = mem_new_array(struct move, assignment->of->vms_n);
	size_t n = 0;

	for (uint32_t v = 0; v < assignment->of->vms_n; v++) {
		uint64_t on = assignment->on[v];

		if (was[v] == on)
			continue;
		moves[n++] = (struct move){ v, plan_lowest(was[v]), plan_lowest(on), false };
		assignment_set(assignment, v, was[v]);
	}
	while (n > 0)
		if (!go_all_that_can(assignment, moves, &n, plan) &&
		    !step_aside(assignment, moves, n, plan))
			break;
	free(moves);
}
