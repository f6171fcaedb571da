/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/pack.h"

#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"

/* How many may be pushed for one unit, each by the one before. */
enum { PUSHES = 2 };

static int64_t left_over(const struct assignment *assignment, const struct vm_group *unit,
			 uint32_t n)
{
	return assignment->node[n - 1].has[unit->mostly] -
	       assignment->use.used[n - 1][unit->mostly] - unit->takes[unit->mostly];
}

/* Where it leaves least; 0 if it fits nowhere. */
static uint32_t tightest_node(struct assignment *assignment, const struct vm_group *unit)
{
	uint32_t best = 0;

	for (uint64_t open = vm_group_open(assignment, unit, UINT64_MAX); open; open &= open - 1) {
		uint32_t node = plan_lowest(open);

		if (!best || left_over(assignment, unit, node) < left_over(assignment, unit, best))
			best = node;
	}
	return best;
}

static bool unit_seat(struct pack *pack, struct vm_group *unit, int pushes);

/* Puts the unit where another one sits, if that one then finds a place. */
static bool unit_displace(struct pack *pack, struct vm_group *unit, struct vm_group *other,
			  int pushes)
{
	struct assignment *assignment = pack->assignment;
	uint32_t node = other->node;
	enum plan_reason reason = other->reason;

	vm_group_rise(assignment, other);
	if (vm_group_open(assignment, unit, plan_bit(node))) {
		vm_group_sit(assignment, unit, node, PLAN_IS_SNUG);
		unit->busy = true;
		if (unit_seat(pack, other, pushes - 1)) {
			unit->busy = false;
			return true;
		}
		unit->busy = false;
		vm_group_rise(assignment, unit);
	}
	vm_group_sit(assignment, other, node, reason);
	return false;
}

static bool unit_seat(struct pack *pack, struct vm_group *unit, int pushes)
{
	uint32_t node = tightest_node(pack->assignment, unit);

	if (node) {
		vm_group_sit(pack->assignment, unit, node, PLAN_IS_SNUG);
		return true;
	}
	for (size_t i = 0; i < pack->to && pushes; i++) {
		struct vm_group *other = &pack->units[i];

		if (pack->assignment->evaluations++ > pack->limit) {
			pack->gave_up = true;
			return false;
		}
		if (!other->node || other->busy || !(unit->may & plan_bit(other->node)))
			continue;
		if (assignment_lacks(pack->assignment, other->node, unit->takes, other->takes) !=
		    PLAN_HARD)
			continue;
		if (unit_displace(pack, unit, other, pushes))
			return true;
	}
	return false;
}

/* ---- which ones, if not all ---- */

/* The seats of all units, to come back to. */
struct seats {
	uint32_t *node;
	enum plan_reason *reason;
	size_t vms;			/* that sit, of those that are to */
	int64_t size;			/* of these, in all */
	bool all;			/* all wanted units sit … */
	bool lost;			/* … or not even those that had a seat */
};

static void pack_remember_seats(const struct pack *pack, struct seats *seats)
{
	seats->vms = 0;
	seats->size = 0;
	seats->all = true;
	seats->lost = false;
	for (size_t i = 0; i < pack->to; i++) {
		const struct vm_group *unit = &pack->units[i];
		bool missing = pack->wanted[i] && !unit->node;

		seats->node[i] = unit->node;
		seats->reason[i] = unit->reason;
		if (i >= pack->from && unit->node) {
			seats->vms += unit->vms_n;
			seats->size += unit->size;
		}
		seats->all &= !missing;
		seats->lost |= missing && i < pack->from;
	}
}

/* More of them; if as many, smaller ones, which leave more to those that come after. */
static bool packing_is_better(const struct seats *a, const struct seats *b)
{
	return a->vms != b->vms ? a->vms > b->vms : a->size < b->size;
}

static struct seats seats_make(size_t n)
{
	return (struct seats){ .node = mem_new_array(uint32_t, n),
			       .reason = mem_new_array(enum plan_reason, n) };
}

static void seats_free(struct seats *seats)
{
	free(seats->node);
	free(seats->reason);
}

static void rise_from(struct pack *pack, size_t first)
{
	for (size_t i = first; i < pack->to; i++)
		if (pack->units[i].node)
			vm_group_rise(pack->assignment, &pack->units[i]);
}

static void return_to(struct pack *pack, const struct seats *seats)
{
	rise_from(pack, 0);
	for (size_t i = 0; i < pack->to; i++)
		if (seats->node[i])
			vm_group_sit(pack->assignment, &pack->units[i], seats->node[i],
				     seats->reason[i]);
}

/* ---- ways to go about it ---- */

/* The others stay where they are. The units are in descending order of size. */
static void seat_descending(struct pack *pack)
{
	for (size_t i = pack->from; i < pack->to; i++)
		if (pack->wanted[i])
			unit_seat(pack, &pack->units[i], PUSHES);
}

static void seat_ascending(struct pack *pack)
{
	for (size_t i = pack->to; i-- > pack->from;)
		if (pack->wanted[i] && !pack->units[i].node)
			unit_seat(pack, &pack->units[i], PUSHES);
}

/* Seats all anew, the largest first: the units that had a seat, and the others from `first`. */
static bool seat_anew(struct pack *pack, size_t first)
{
	bool all = true;

	rise_from(pack, 0);
	for (size_t i = 0; i < pack->to && all; i++) {
		size_t u = pack->by_size[i];

		if (pack->wanted[u] && (u < pack->from || u >= first))
			all = unit_seat(pack, &pack->units[u], PUSHES);
	}
	return all;
}

/* As many of the smallest as all find a place together, and then whichever else does. */
static void seat_together(struct pack *pack)
{
	size_t none = pack->from, all = pack->to;	/* from `all` on they all fit */

	if (seat_anew(pack, pack->from))
		return;
	while (none + 1 < all) {
		size_t middle = none + (all - none) / 2;

		if (seat_anew(pack, middle))
			all = middle;
		else
			none = middle;
	}
	if (seat_anew(pack, all))
		seat_ascending(pack);
}

struct by_size {
	int64_t size;
	size_t unit;
};

static int larger_first(const void *a, const void *b)
{
	const struct by_size *x = a, *y = b;

	if (x->size != y->size)
		return x->size > y->size ? -1 : 1;
	return x->unit < y->unit ? -1 : x->unit > y->unit;
}

static void learn_sizes(struct pack *pack)
{
	struct by_size *sizes = mem_new_array(struct by_size, pack->to);

	pack->by_size = mem_new_array(size_t, pack->to);
	for (size_t i = 0; i < pack->to; i++)
		sizes[i] = (struct by_size){ pack->units[i].size, i };
	qsort(sizes, pack->to, sizeof(*sizes), larger_first);
	for (size_t i = 0; i < pack->to; i++)
		pack->by_size[i] = sizes[i].unit;
	free(sizes);
}

/* Some VM is pinned to a node that is dead, or too large: no reason to pack all the others. */
static void learn_wanted(struct pack *pack, struct seats *sitting)
{
	pack->wanted = mem_new_array(bool, pack->to);
	pack_remember_seats(pack, sitting);
	rise_from(pack, 0);
	for (size_t i = 0; i < pack->to; i++) {
		const struct vm_group *unit = &pack->units[i];

		if (i < pack->from)
			pack->wanted[i] = sitting->node[i];
		else if (pack->makes_room)
			pack->wanted[i] = unit->may & pack->assignment->nodes;
		else
			pack->wanted[i] = vm_group_open(pack->assignment, unit, UINT64_MAX);
	}
	return_to(pack, sitting);
	pack_remember_seats(pack, sitting);
}

/* In one way after the other, until all sit. */
static void find_seats(struct pack *pack, struct seats *best)
{
	static void (*const strategies[])(struct pack *) = {
		seat_descending, seat_together, seat_ascending,
	};
	struct seats start = seats_make(pack->to), now = seats_make(pack->to);

	rise_from(pack, pack->from);
	pack_remember_seats(pack, &start);
	pack_remember_seats(pack, best);
	for (size_t strategy = 0; strategy < ARRAY_SIZE(strategies) && !best->all; strategy++) {
		return_to(pack, &start);
		pack->limit = pack->assignment->evaluations + pack->effort;
		strategies[strategy](pack);
		pack_remember_seats(pack, &now);
		if (!now.lost && packing_is_better(&now, best))
			pack_remember_seats(pack, best);
	}
	return_to(pack, best);
	pack->gave_up &= !best->all;
	seats_free(&start);
	seats_free(&now);
}

void pack_units(struct pack *pack)
{
	struct seats best = seats_make(pack->to);

	learn_sizes(pack);
	learn_wanted(pack, &best);
	if (!best.all)
		find_seats(pack, &best);
	free(pack->by_size);
	free(pack->wanted);
	seats_free(&best);
}
