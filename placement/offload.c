/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/offload.h"

#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"

static int64_t smaller_of(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

static int64_t larger_of(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

/* ---- how busy nodes are ---- */

static struct offload_load load_with(struct offload_load sum, const struct offload_vm *vm, int sign)
{
	sum.forecast.mean += sign * vm->load.forecast.mean;
	sum.forecast.variance += sign * vm->load.forecast.variance;
	sum.now += sign * vm->load.now;
	sum.booting += sign * vm->load.booting;
	sum.wanted += sign * vm->load.wanted;
	return sum;
}

static void count_on_node(struct offload *offload, const struct offload_vm *vm, int sign)
{
	if (vm->node)
		offload->nodes[vm->node - 1].load =
			load_with(offload->nodes[vm->node - 1].load, vm, sign);
}

void offload_begin(struct offload *offload)
{
	node_vms_find(offload->assignment, &offload->node_vms);
	for (size_t v = 0; v < offload->assignment->of->vms_n; v++)
		count_on_node(offload, &offload->vms[v], +1);
}

void offload_done(struct offload *offload)
{
	node_vms_free(&offload->node_vms);
}

void offload_moved(struct offload *offload, uint32_t vm, uint32_t to)
{
	struct offload_vm *moved = &offload->vms[vm];

	count_on_node(offload, moved, -1);
	moved->node = to;
	moved->stays = true;
	count_on_node(offload, moved, +1);
	offload->nodes[to - 1].free_mib -= moved->resident_mib;
	assignment_set(offload->assignment, vm, plan_bit(to));
}

static int64_t cpu_part(const struct offload_node *node, int64_t thousandths)
{
	return larger_of(node->cpu * thousandths / 1000, 1);
}

int64_t offload_chance(const struct offload *offload, uint32_t node, uint32_t without)
{
	const struct offload_node *of = &offload->nodes[node - 1];
	struct offload_load load = without == OFFLOAD_NO_VM
					   ? of->load
					   : load_with(of->load, &offload->vms[without], -1);

	return forecast_chance(load.forecast, cpu_part(of, offload->high));
}

/* The chance of overload. It keeps rising with the excess, so that the worst nodes get help. */
static int64_t risk_of(const struct offload *offload, const struct offload_node *node,
		       struct forecast load)
{
	enum { EXCESS_WEIGHT = 3 };
	int64_t limit = cpu_part(node, offload->high);

	return forecast_chance(load, limit) +
	       larger_of(load.mean - limit, 0) * EXCESS_WEIGHT * FORECAST_CERTAIN / limit;
}

uint64_t offload_calm(const struct offload *offload, uint32_t vm, uint64_t among)
{
	const struct offload_vm *guest = &offload->vms[vm];
	uint64_t calm = 0;

	for (among &= ~offload->pressed; among; among &= among - 1) {
		const struct offload_node *node = &offload->nodes[plan_lowest(among) - 1];
		int64_t mean = node->load.forecast.mean + guest->load.forecast.mean;

		if (node->cpu && mean * 1000 <= node->cpu * offload->low &&
		    (node->load.now + guest->load.now) * 1000 <= node->cpu * offload->high &&
		    node->free_mib >= guest->resident_mib)
			calm |= among & -among;
	}
	return calm;
}

/*
 * The load with which a VM competes, if the others on the node want so much. Its wait is taken to
 * be in proportion to that. On a node that is half idle, a vCPU finds a free CPU.
 */
static int64_t crowd_of(const struct offload *offload, const struct offload_node *node,
			const struct offload_vm *vm, int64_t others)
{
	int64_t harmless = cpu_part(node, smaller_of(offload->low, 500));

	return larger_of(smaller_of(others, others + vm->load.wanted - harmless), 0);
}

bool offload_is_crowded(const struct offload *offload, uint32_t vm)
{
	enum { NOISE = 100 };
	const struct offload_vm *guest = &offload->vms[vm];
	const struct offload_node *node = &offload->nodes[guest->node - 1];
	int64_t others = node->load.wanted - guest->load.wanted;

	return crowd_of(offload, node, guest, others) > 0 &&
	       others >= larger_of((guest->load.wanted - guest->load.now) / 4, NOISE);
}

/* ---- what a move is worth, and what it costs: both in the unit of a chance ---- */

/*
 * A migration keeps a processor busy on either side, and slows the VM down by a tenth; each
 * moment of its pause counts as a hundred.
 */
enum { WORK = 2000, SLOWER = 10, STILL = 100 };
/* A smaller gain is within the error of the forecast, which is larger in its first windows. */
enum { RISK_WORTH = FORECAST_CERTAIN / 1000 * 40, YOUNG_WORTH = FORECAST_CERTAIN / 10 };

/* The part of its node's CPU time in the next hour which the move takes. */
static int64_t cost_of(const struct offload_node *from, const struct offload_vm *vm)
{
	int64_t does = vm->load.now, still_ms = smaller_of(vm->pause_ms, vm->move_ms);
	int64_t work = vm->move_ms * (WORK + does / SLOWER) + still_ms * (1000 + does) * STILL;

	return work / from->cpu * FORECAST_CERTAIN / OFFLOAD_LASTS_MS;
}

struct search {
	struct offload *offload;
	const struct offload_need *need;
	const struct offload_node *from;
	int64_t risks[PLAN_NODES];
};

static bool is_about_waits(const struct offload_need *need)
{
	return need->kind == OFFLOAD_MEMORY || need->kind == OFFLOAD_WAIT;
}

/* What remains of the need's wait when the VM has left. */
static int64_t wait_without(const struct search *search, uint32_t vm)
{
	/* The least that a node is taken to lack, whatever it reports as free. */
	enum { LACKS_MIB = 128 };
	const struct offload_vm *vms = search->offload->vms;
	const struct offload_need *need = search->need;
	const struct offload_node *from = search->from;
	int64_t before, after, others;

	if (vm == need->vm || !is_about_waits(need))
		return 0;
	if (need->kind == OFFLOAD_MEMORY) {
		before = larger_of(from->reserve_mib - from->free_mib, LACKS_MIB);
		after = larger_of(before - vms[vm].resident_mib, 0);
	} else {
		others = from->load.wanted - vms[need->vm].load.wanted;
		before = crowd_of(search->offload, from, &vms[need->vm], others);
		after = crowd_of(search->offload, from, &vms[need->vm],
				 others - vms[vm].load.wanted);
	}
	return before ? need->wait * after / before : need->wait;
}

/* All moves that end the wait are worth the same, so the cheapest of them wins. */
static int64_t worth_for_wait(const struct search *search, uint32_t vm)
{
	const struct offload_need *need = search->need;
	int64_t after = wait_without(search, vm);

	if (after <= need->limit)
		return INT64_C(8) * FORECAST_CERTAIN;
	if (need->wait - after < need->wait / 20)
		return 0;
	return (need->wait - after) * 4 * FORECAST_CERTAIN / need->wait;
}

/* Under severe overload, the present load counts most, and a quick move beats a slow one. */
static int64_t worth_at_once(const struct search *search, const struct offload_vm *vm)
{
	enum { WEIGHT = 8, HALVED_MS = 60000 };
	const struct offload_node *from = search->from;
	int64_t excess =
		from->load.now - from->load.booting - cpu_part(from, search->offload->high);

	/* Many such moves would use up the hourly budget, and the node would still be saturated. */
	if (vm->load.now * 50 < smaller_of(excess, from->cpu / 5))
		return 0;
	return smaller_of(vm->load.now, excess) * WEIGHT * FORECAST_CERTAIN / from->cpu *
	       HALVED_MS / (HALVED_MS + smaller_of(vm->move_ms, 3 * (int64_t)HALVED_MS));
}

/* What the VM's departure brings, less its cost. */
static int64_t worth_of(const struct search *search, uint32_t v)
{
	const struct offload_vm *vm = &search->offload->vms[v];
	const struct offload_node *from = search->from;
	enum offload_kind kind = search->need->kind;
	int64_t gain;

	if (vm->stays || vm->move_ms >= OFFLOAD_LASTS_MS)
		return 0;
	if (is_about_waits(search->need))
		return worth_for_wait(search, v) - cost_of(from, vm);
	gain = search->risks[search->need->node - 1] -
	       risk_of(search->offload, from, load_with(from->load, vm, -1).forecast);
	if (kind == OFFLOAD_SEVERE)
		gain += worth_at_once(search, vm);
	if (kind == OFFLOAD_RISK && from->windows)
		gain -= YOUNG_WORTH / from->windows;
	/* On a large node, no single VM may bring much. That must not keep it overloaded. */
	return gain - gain / 1000 * (vm->move_ms / (OFFLOAD_LASTS_MS / 1000)) - cost_of(from, vm) -
	       (kind == OFFLOAD_RISK ? RISK_WORTH : RISK_WORTH / 8);
}

/* ---- the best move ---- */

struct candidate {
	uint32_t vm, to;
	uint64_t open;			/* the nodes that could take it */
	int64_t worth, gain;		/* before and after the harm to the destination */
	enum { UNRATED, RATED, PERMITTED } step;	/* each can only lower the gain */
};

static uint64_t nodes_with_room(const struct search *search, uint32_t vm)
{
	struct offload *offload = search->offload;
	const int64_t *takes = offload->assignment->of->vms[vm].takes;
	uint64_t open = offload_calm(offload, vm, ~plan_bit(search->need->node));

	for (uint64_t left = is_about_waits(search->need) ? open : 0; left; left &= left - 1) {
		const struct offload_node *node = &offload->nodes[plan_lowest(left) - 1];

		/* What it was denied here, be it swapped memory or CPU time, it will take there. */
		if (search->need->kind == OFFLOAD_MEMORY
			    ? node->free_mib - takes[PLAN_MEMORY] < node->reserve_mib
			    : node->load.now + offload->vms[vm].load.wanted >
				      cpu_part(node, offload->low))
			open &= ~(left & -left);
	}
	return assignment_fitting(offload->assignment, takes, open);
}

/* Chooses the node whose risk rises least, and of equal ones the idlest. */
static void choose_destination(const struct search *search, struct candidate *candidate)
{
	const struct offload_vm *vm = &search->offload->vms[candidate->vm];
	int64_t least = INT64_MAX;

	candidate->gain = 0;
	for (uint64_t open = candidate->open; open; open &= open - 1) {
		uint32_t to = plan_lowest(open);
		const struct offload_node *node = &search->offload->nodes[to - 1];
		struct offload_load then = load_with(node->load, vm, +1);
		int64_t harm = risk_of(search->offload, node, then.forecast) -
			       search->risks[to - 1] + then.now * 1000 / node->cpu;

		if (harm >= least)
			continue;
		least = harm;
		candidate->to = to;
		candidate->gain = candidate->worth - (is_about_waits(search->need) ? 0 : harm);
	}
}

static uint64_t nodes_permitted(const struct assignment *assignment, const struct movable *movable,
				uint32_t vm, uint64_t open)
{
	uint64_t on = assignment->on[vm];

	open = assignment_ruled(assignment, vm, open);
	if (open)
		open &= movable_nodes(movable, vm);
	return assignment_liked(assignment, vm, open | on) & ~on;
}

static struct candidate *most_promising(struct candidate *candidates, size_t n)
{
	struct candidate *best = NULL;

	for (size_t i = 0; i < n; i++)
		if (candidates[i].gain > (best ? best->gain : 0))
			best = &candidates[i];
	return best;
}

enum offload_outcome offload_find(struct offload *offload, const struct offload_need *need,
				  const struct movable *movable, struct offload_move *ret)
{
	struct search search = { offload, need, &offload->nodes[need->node - 1], { 0 } };
	size_t first = offload->node_vms.first[need->node - 1];
	size_t n = offload->node_vms.first[need->node] - first;
	_cleanup_(freep) struct candidate *candidates = mem_new_array(struct candidate, n);
	enum offload_outcome outcome = OFFLOAD_NO_USE;
	struct candidate *best;

	for (size_t i = 0; i < PLAN_NODES; i++)
		if (offload->nodes[i].cpu)
			search.risks[i] = risk_of(offload, &offload->nodes[i],
						  offload->nodes[i].load.forecast);
	for (size_t i = 0; i < n; i++) {
		candidates[i].vm = offload->node_vms.vms[first + i];
		candidates[i].gain = candidates[i].worth = worth_of(&search, candidates[i].vm);
	}
	while ((best = most_promising(candidates, n)) && best->step != PERMITTED) {
		if (best->step++ == UNRATED) {
			best->open = nodes_with_room(&search, best->vm);
			outcome = outcome == OFFLOAD_NO_USE ? OFFLOAD_NO_ROOM : outcome;
		} else {
			best->open =
				nodes_permitted(offload->assignment, movable, best->vm, best->open);
			outcome = OFFLOAD_NOT_MOVABLE;
		}
		choose_destination(&search, best);
	}
	if (!best)
		return outcome;
	*ret = (struct offload_move){ best->vm, best->to,
				      (uint32_t)wait_without(&search, best->vm) };
	return OFFLOAD_FOUND;
}

/* ---- what came before ---- */

/* Hours; and how many times that it does not go back, and that it is remembered. */
enum { HOUR_MS = 3600 * 1000, REST_MOST = 24, NOT_BACK = 2, REMEMBERED = 4 };

/* For how long it stays after the last time. */
static uint64_t rest_ms(const struct offload_past *past)
{
	uint64_t hours = 1;

	for (uint32_t i = 1; i < past->times && hours < REST_MOST; i++)
		hours *= 2;
	return HOUR_MS * (hours < REST_MOST ? hours : REST_MOST);
}

/* The rest of that many such times; a clock that was set back starts them again. */
static uint64_t left_ms(const struct offload_past *past, unsigned rests, uint64_t now_ms)
{
	uint64_t passed = now_ms > past->moved_ms ? now_ms - past->moved_ms : 0;
	uint64_t lasts = past->times ? rests * rest_ms(past) : 0;

	return passed < lasts ? lasts - passed : 0;
}

uint64_t offload_rests_ms(const struct offload_past *past, uint64_t now_ms)
{
	return left_ms(past, 1, now_ms);
}

uint64_t offload_left(const struct offload_past *past, uint64_t now_ms)
{
	return left_ms(past, NOT_BACK, now_ms) ? past->left : 0;
}

void offload_note(struct offload_past *past, uint32_t from, uint64_t now_ms)
{
	if (!left_ms(past, REMEMBERED, now_ms))
		*past = (struct offload_past){ 0 };
	past->moved_ms = now_ms;
	past->times++;
	past->left |= plan_bit(from);
}
