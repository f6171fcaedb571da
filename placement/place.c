/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/place.h"

#include <limits.h>
#include <stdlib.h>

#include "base/mem.h"
#include "placement/node_vms.h"
#include "placement/pack.h"
#include "placement/preempt.h"
#include "placement/vm_group.h"
#include "placement/yield.h"

/* For room, by moving VMs or by stopping them. */
struct search {
	const struct vm_group *failed;	/* the last one that there was no way for */
	uint64_t evaluations;		/* so far */
};

struct job {
	struct assignment *assignment;
	const struct placement_place *restart;
	struct vm_groups units;
	struct node_vms node_vms;		/* that run, where they may be touched */
	struct plan room;		/* steps of theirs */
	struct search moves, stops;
	uint64_t effort;
	struct plan *plan;
};

static bool seat_well(struct assignment *assignment, struct vm_group *unit)
{
	enum plan_reason reason;
	uint32_t node = vm_group_choose(assignment, unit, &reason);

	if (node)
		vm_group_sit(assignment, unit, node, reason);
	return node;
}

/* Units of one priority: from..to of them. */
static void seat_class(struct job *job, size_t from, size_t to)
{
	struct pack pack = {
		.assignment = job->assignment,
		.units = job->units.all,
		.from = from,
		.to = to,
		.makes_room = job->restart->room != RESTART_TOUCHES_NONE,
		.effort = job->effort,
	};
	bool all = true;

	for (size_t i = from; i < to; i++)
		all &= seat_well(job->assignment, &job->units.all[i]);
	if (!all)
		pack_units(&pack);
	job->plan->gave_up |= pack.gave_up;
}

static size_t count_seated(const struct job *job, size_t from, size_t to)
{
	size_t n = 0;

	for (size_t i = from; i < to; i++)
		n += job->units.all[i].node ? job->units.all[i].vms_n : 0;
	return n;
}

/* The class is seated anew, and keeps that only if more of its VMs have a place then. */
static void seat_again(struct job *job, size_t from, size_t to)
{
	struct vm_group *all = job->units.all, *before = mem_dup(all, to * sizeof(*all));
	size_t seated = count_seated(job, from, to);

	for (size_t i = from; i < to; i++)
		vm_group_rise(job->assignment, &all[i]);
	seat_class(job, from, to);
	if (count_seated(job, from, to) <= seated) {
		for (size_t i = 0; i < to; i++)
			vm_group_rise(job->assignment, &all[i]);
		for (size_t i = 0; i < to; i++)
			if (before[i].node)
				vm_group_sit(job->assignment, &all[i], before[i].node,
					     before[i].reason);
	}
	free(before);
}

/* The seats that were found without their room may be in the way of a large unit. */
static void seat_by_yielding(struct job *job, size_t from, size_t to)
{
	struct vm_group *all = job->units.all;
	struct yield_search search;
	bool are_seated = true;

	for (size_t i = from; i < to; i++)
		are_seated &= all[i].node != 0;
	if (are_seated || assignment_is_meek(job->assignment, all[from].vms[0]) ||
	    !yield_begin(&search, job->assignment, all[from].priority))
		return;
	are_seated = true;
	for (size_t i = from; i < to; i++)
		if (!all[i].node && !seat_well(job->assignment, &all[i]))
			are_seated &= yield_seat(&search, &all[i]);
	if (!are_seated) {
		yield_lend_all(&search);
		seat_again(job, from, to);
	}
	yield_end(&search, all, to, &job->room);
}

/* A node can be emptied of a unit that yields, although no other node takes it. */
static bool set_aside(struct job *job, const struct vm_group *unit)
{
	for (size_t v = 0; v < unit->vms_n; v++) {
		const struct plan_vm *vm = &job->assignment->of->vms[unit->vms[v]];

		if (!job->restart->yields || !job->units.move || !vm->yields ||
		    vm->is_stopped_anyway || !job->units.was[&unit->vms[v] - job->units.vms])
			return false;
	}
	for (size_t v = 0; v < unit->vms_n; v++) {
		uint64_t *was = &job->units.was[&unit->vms[v] - job->units.vms];

		plan_add_step(job->plan, &(struct plan_step){ .vm = unit->vms[v],
							      .from = plan_lowest(*was),
							      .kind = PLAN_STOP,
							      .reason = PLAN_GIVES_WAY,
							      .for_vm = unit->vms[v] });
		*was = 0;
	}
	return true;
}

/* It takes as much of everything as the other one, and may go nowhere else. */
static bool is_no_easier(const struct vm_group *unit, const struct vm_group *other)
{
	bool no_easier = !(unit->may & ~other->may);

	for (int r = 0; r < PLAN_HARD; r++)
		no_easier &= unit->takes[r] >= other->takes[r];
	return no_easier;
}

static uint32_t find_room(struct job *job, const struct vm_group *unit, int stops,
			  struct search *search)
{
	uint64_t before = job->assignment->evaluations;
	uint32_t node;

	/* There only is less room since. */
	if (search->failed && is_no_easier(unit, search->failed))
		return 0;
	if (search->evaluations > RESTART_FOR_ROOM * job->effort) {
		job->plan->gave_up = true;
		return 0;
	}
	node = preempt_make(job->assignment, &job->node_vms, unit, stops, &job->room);
	search->evaluations += job->assignment->evaluations - before;
	/* With rules it may have been them. */
	if (!node && !assignment_has_rules(job->assignment, unit->vms[0]))
		search->failed = unit;
	return node;
}

static void unit_make_room(struct job *job, struct vm_group *unit)
{
	uint32_t node = 0;

	if (job->restart->room != RESTART_TOUCHES_NONE)
		node = find_room(job, unit, INT_MIN, &job->moves);
	if (!node && job->restart->room == RESTART_STOPS)
		node = find_room(job, unit, unit->priority, &job->stops);
	if (node)
		vm_group_sit(job->assignment, unit, node, PLAN_IS_SNUG);
}

/*
 * VMs that must be together start as far as one node has room for them. Running ones are not torn
 * apart for that.
 */
static void seat_a_part(struct job *job, struct vm_group *unit)
{
	size_t all = unit->vms_n, some = 0, more = all;		/* some fit, more do not */

	while (some + 1 < more && !job->units.move) {
		size_t n = some + (more - some) / 2;

		vm_group_cut(job->assignment, &job->units, unit, n);
		if (vm_group_open(job->assignment, unit, UINT64_MAX))
			some = n;
		else
			more = n;
	}
	if (some) {
		vm_group_cut(job->assignment, &job->units, unit, some);
		seat_well(job->assignment, unit);
	}
	for (size_t i = some; i < all; i++)
		plan_add_unplaced(job->plan, unit->vms[i]);
}

/* Once all units that can have a place have one, packed ones look for a better one. */
static void units_improve_seats(struct job *job)
{
	for (size_t i = 0; i < job->units.n; i++) {
		struct vm_group *unit = &job->units.all[i];

		if (!unit->node || unit->reason != PLAN_IS_SNUG)
			continue;
		vm_group_rise(job->assignment, unit);
		seat_well(job->assignment, unit);
	}
}

/* Units that wait for room to be made, or ones that do not. */
static void place_write_plan(struct job *job, uint64_t touched, bool waits)
{
	for (size_t i = 0; i < job->units.n; i++) {
		const struct vm_group *unit = &job->units.all[i];
		/* A rule may let it start only when another VM has gone. */
		bool wait = touched && ((plan_bit(unit->node) & touched) ||
					assignment_has_rules(job->assignment, unit->vms[0]));

		for (size_t v = 0; v < unit->vms_n && unit->node && wait == waits; v++) {
			uint64_t was = job->units.was[&unit->vms[v] - job->units.vms];
			struct plan_step step = {
				.vm = unit->vms[v],
				.from = job->units.move && was ? plan_lowest(was) : 0,
				.to = unit->node,
				.kind = job->units.move ? PLAN_MOVE : PLAN_START,
				.reason = unit->reason,
			};

			plan_add_step(job->plan, &step);
		}
	}
}

/* Making room can take minutes. A VM that goes elsewhere does not wait for that. */
static void tell_all(struct job *job)
{
	uint64_t touched = 0;

	for (size_t i = 0; i < job->room.steps_n; i++)
		touched |= plan_bit(job->room.steps[i].from) | plan_bit(job->room.steps[i].to);
	place_write_plan(job, touched, false);
	for (size_t i = 0; i < job->room.steps_n; i++)
		plan_add_step(job->plan, &job->room.steps[i]);
	place_write_plan(job, touched, true);
}

/* VMs without a new place stay where they are. */
static void unplaced_stay(struct job *job)
{
	for (size_t i = 0; i < job->units.n; i++) {
		const struct vm_group *unit = &job->units.all[i];

		for (size_t v = 0; v < unit->vms_n && !unit->node; v++)
			assignment_set(job->assignment, unit->vms[v],
				       job->units.was[&unit->vms[v] - job->units.vms]);
	}
}

static void seat_all(struct job *job)
{
	struct vm_group *all = job->units.all;

	for (size_t from = 0, to; from < job->units.n; from = to) {
		for (to = from + 1; to < job->units.n; to++)
			if (assignment_class(job->assignment, all[to].vms[0]) !=
			    assignment_class(job->assignment, all[from].vms[0]))
				break;
		seat_class(job, from, to);
		if (job->restart->yields)
			seat_by_yielding(job, from, to);
		for (size_t i = from; i < to; i++)
			if (!all[i].node)
				unit_make_room(job, &all[i]);
		for (size_t i = from; i < to; i++)
			if (!all[i].node && !set_aside(job, &all[i]))
				seat_a_part(job, &all[i]);
	}
}

static void place_at_once(struct assignment *assignment, const struct placement_place *restart,
			  struct plan *plan)
{
	uint64_t before = assignment->evaluations, nodes = assignment->nodes;
	size_t first = plan->steps_n;
	struct job job = {
		.assignment = assignment,
		.restart = restart,
		.effort = restart->effort ? restart->effort : RESTART_EFFORT,
		.plan = plan,
	};

	vm_groups_make(assignment, restart->vms, restart->vms_n, restart->move, &job.units);
	/* Where one of them leaves there is no room before it has left. */
	for (size_t i = 0; i < restart->vms_n && restart->move; i++)
		assignment->nodes &= ~job.units.was[i];
	if (restart->room != RESTART_TOUCHES_NONE)
		node_vms_find(assignment, &job.node_vms);
	seat_all(&job);
	units_improve_seats(&job);
	if (restart->move)
		yield_move_instead(assignment, &job.room);
	tell_all(&job);
	if (assignment->leavers_n)
		yield_note_waits(assignment, plan, first);
	if (restart->move)
		unplaced_stay(&job);
	assignment->nodes = nodes;
	plan->evaluations += assignment->evaluations - before;
	plan_free(&job.room);
	node_vms_free(&job.node_vms);
	vm_groups_free(&job.units);
}

/* How many of these VMs could keep running, and would get no place. */
static size_t guests_without_place(const struct assignment *assignment,
				   const struct placement_place *restart)
{
	struct assignment *trial = assignment_new(assignment->of);
	struct plan plan = { 0 };
	size_t n = 0;

	for (uint32_t v = 0; v < assignment->of->vms_n; v++)
		assignment_set(trial, v, assignment->on[v]);
	trial->nodes = assignment->nodes;
	place_at_once(trial, restart, &plan);
	for (size_t i = 0; i < plan.unplaced_n; i++)
		n += !assignment->of->vms[plan.unplaced[i]].is_stopped_anyway;
	plan_free(&plan);
	assignment_free(trial);
	return n;
}

/* Writes the chosen VMs to ret_vms, which has room for all. */
static struct placement_place part_of(const struct assignment *assignment,
				      const struct placement_place *restart, bool is_stopped_anyway,
				      uint32_t *ret_vms)
{
	struct placement_place part = *restart;

	part.vms = ret_vms;
	part.vms_n = 0;
	for (size_t i = 0; i < restart->vms_n; i++)
		if (assignment->of->vms[restart->vms[i]].is_stopped_anyway == is_stopped_anyway)
			ret_vms[part.vms_n++] = restart->vms[i];
	return part;
}

void placement_place_plan(struct assignment *assignment, const struct placement_place *restart,
			  struct plan *plan)
{
	uint32_t *vms = mem_new_array(uint32_t, restart->vms_n);
	struct placement_place part = part_of(assignment, restart, false, vms);

	/* Two passes part VMs that must be together, and pack worse, so they need a gain. */
	if (part.vms_n == restart->vms_n ||
	    guests_without_place(assignment, restart) <= guests_without_place(assignment, &part)) {
		place_at_once(assignment, restart, plan);
	} else {
		place_at_once(assignment, &part, plan);
		part = part_of(assignment, restart, true, vms);
		place_at_once(assignment, &part, plan);
	}
	free(vms);
}
