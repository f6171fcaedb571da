/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/vm_group.h"

#include <assert.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

/* qsort() hands nothing on: the order goes in with what it orders. */
struct turn {
	uint64_t turn;
	int64_t size;			/* this and priority: among those that must be together */
	int priority;
	uint32_t vm;
	uint64_t was;
};

static int by_turn(const void *a, const void *b)
{
	const struct turn *x = a, *y = b;

	if (x->turn != y->turn)
		return x->turn < y->turn ? -1 : 1;
	if (x->priority != y->priority)
		return x->priority > y->priority ? -1 : 1;
	if (x->size != y->size)
		return x->size < y->size ? -1 : 1;
	return x->vm < y->vm ? -1 : x->vm > y->vm;
}

static struct turn turn_of(const struct assignment *assignment, uint32_t vm, uint64_t was)
{
	const struct plan_vm *of = &assignment->of->vms[vm];
	struct turn turn = { assignment->turn[vm], 0, of->priority, vm, was };

	if (!assignment_has_rules(assignment, vm))
		return turn;
	turn.size = assignment_size(assignment, of->takes, NULL);
	/* The others can do without one that can be nowhere. */
	if (!assignment_ruled(assignment, vm, of->starts & assignment->nodes))
		turn.priority = INT_MIN;
	return turn;
}

/* Takes them off the board, and puts them in order. */
static void sort_out(struct assignment *assignment, const uint32_t *vms, size_t n,
		     struct vm_groups *ret)
{
	struct turn *turns = mem_new_array(struct turn, n);

	for (size_t i = 0; i < n; i++)
		ret->was[i] = assignment->on[vms[i]];
	assignment_lift(assignment, vms, n);
	for (size_t i = 0; i < n; i++)
		turns[i] = turn_of(assignment, vms[i], ret->was[i]);
	if (n)
		qsort(turns, n, sizeof(*turns), by_turn);
	for (size_t i = 0; i < n; i++) {
		ret->vms[i] = turns[i].vm;
		ret->was[i] = turns[i].was;
	}
	free(turns);
}

/* Nodes that the VM may go to, whatever is on them. While it moves it can go nowhere else. */
static uint64_t nodes_for(const struct assignment *assignment, const struct vm_groups *units,
			  const uint32_t *vm)
{
	uint64_t was = units->was[vm - units->vms];

	if (!units->move)
		return assignment->of->vms[*vm].starts;
	return was & (was - 1) ? 0 : assignment->of->vms[*vm].moves;
}

static void sum_up(const struct assignment *assignment, const struct vm_groups *units,
		   struct vm_group *unit)
{
	memset(unit->takes, 0, sizeof(unit->takes));
	unit->may = UINT64_MAX;
	for (size_t i = 0; i < unit->vms_n; i++) {
		unit->may &= nodes_for(assignment, units, &unit->vms[i]);
		for (int r = 0; r < PLAN_RESOURCES; r++)
			unit->takes[r] += assignment->of->vms[unit->vms[i]].takes[r];
	}
	unit->priority = assignment_priority(assignment, unit->vms[0]);
	unit->size = assignment_size(assignment, unit->takes, &unit->mostly);
}

void vm_groups_make(struct assignment *assignment, const uint32_t *vms, size_t n, bool move,
		    struct vm_groups *ret)
{
	ret->move = move;
	ret->vms = mem_new_array(uint32_t, n);
	ret->was = mem_new_array(uint64_t, n);
	ret->all = mem_new_array(struct vm_group, n);
	ret->n = 0;
	sort_out(assignment, vms, n, ret);
	for (size_t i = 0; i < n;) {
		struct vm_group *unit = &ret->all[ret->n++];
		uint32_t bundle = assignment->bundle[ret->vms[i]];

		unit->vms = &ret->vms[i];
		for (; i < n && assignment->bundle[ret->vms[i]] == bundle; i++)
			unit->vms_n++;
		sum_up(assignment, ret, unit);
	}
}

void vm_groups_free(struct vm_groups *units)
{
	free(units->all);
	free(units->vms);
	free(units->was);
	*units = (struct vm_groups){ 0 };
}

/* By masks and rules; some of them may be full. */
static uint64_t permitted_nodes(struct assignment *assignment, const struct vm_group *unit,
				uint64_t among)
{
	uint64_t open = unit->may & assignment->nodes & among;

	for (size_t i = 0; i < unit->vms_n && open; i++)
		open = assignment_ruled(assignment, unit->vms[i], open);
	return open;
}

uint64_t vm_group_open(struct assignment *assignment, const struct vm_group *unit, uint64_t among)
{
	return assignment_fitting(assignment, unit->takes,
				  permitted_nodes(assignment, unit, among));
}

/* The first preferred one of these, by the most important VM that prefers any; 0: there is none. */
static uint32_t preferred_node(const struct assignment *assignment, const struct vm_group *unit,
			       uint64_t open)
{
	for (size_t i = 0; i < unit->vms_n; i++) {
		const uint32_t *nodes = assignment->of->vms[unit->vms[i]].preferred;

		for (size_t p = 0; p < PLAN_PREFERRED && nodes[p]; p++)
			if (open & plan_bit(nodes[p]))
				return nodes[p];
	}
	return 0;
}

static uint32_t choose_among(struct assignment *assignment, const struct vm_group *unit,
			     uint64_t open, enum plan_reason *ret_reason)
{
	uint32_t node;

	*ret_reason = PLAN_IS_ROOMIEST;
	if (!assignment->of->vms[unit->vms[0]].preferred[0] &&
	    !assignment_has_rules(assignment, unit->vms[0]))
		return assignment_emptiest(assignment, unit->takes, open);
	open = assignment_fitting(assignment, unit->takes, open);
	for (size_t i = 0; i < unit->vms_n; i++)
		open = assignment_liked(assignment, unit->vms[i], open);
	node = preferred_node(assignment, unit, open);
	if (node)
		*ret_reason = PLAN_IS_PREFERRED;
	return node ? node : assignment_emptiest(assignment, unit->takes, open);
}

uint32_t vm_group_choose(struct assignment *assignment, const struct vm_group *unit,
			 enum plan_reason *ret_reason)
{
	uint64_t open = permitted_nodes(assignment, unit, UINT64_MAX);
	uint32_t node = choose_among(assignment, unit, open, ret_reason), healthy;
	enum plan_reason reason;

	if (!(plan_bit(node) & assignment->of->degraded))
		return node;
	healthy = choose_among(assignment, unit, open & ~assignment->of->degraded, &reason);
	if (healthy)
		*ret_reason = reason == PLAN_IS_PREFERRED ? reason : PLAN_IS_HEALTHY;
	return healthy ? healthy : node;
}

void vm_group_sit(struct assignment *assignment, struct vm_group *unit, uint32_t node,
		  enum plan_reason reason)
{
	assert(!unit->node);
	unit->node = node;
	unit->reason = reason;
	for (size_t i = 0; i < unit->vms_n; i++)
		assignment_set(assignment, unit->vms[i], plan_bit(node));
}

void vm_group_rise(struct assignment *assignment, struct vm_group *unit)
{
	unit->node = 0;
	assignment_lift(assignment, unit->vms, unit->vms_n);
}

void vm_group_cut(struct assignment *assignment, const struct vm_groups *units,
		  struct vm_group *unit, size_t n)
{
	assert(n && !unit->node);
	unit->vms_n = n;
	sum_up(assignment, units, unit);
}
