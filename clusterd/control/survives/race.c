/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/survives/race.h"

#include <assert.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/affinity.h"
#include "clusterd/core/volume/volume.h"

/* An order is a set of these. In the usual one, none of them happens. */
enum {
	CUT_IS_SLOW = 1,	/* the cut from a LUN does not come before the power-off */
	DRAIN_IS_FAST = 2,	/* a drain first sends off the VMs that have no target yet */
	QUEUE_IS_SLOW = 4,	/* queued migrations have not taken their room yet */
	FIRST_ENDS_FIRST = 8,	/* a node that has lost a LUN reports its VMs one by one, … */
	LAST_ENDS_FIRST = 16,	/* … in any order */
	MOVE_IS_SLOW = 32,	/* a running migration has room on two nodes for a while */
	MIGRANT_IS_LATE = 64,	/* one without its source restarts when its copy is gone, … */
	MIGRANT_IS_FIRST = 128,	/* … or takes the room of that copy before any other VM */
	WAITER_IS_LATE = 256,	/* a drain takes the room of a VM that waits for its after= */
	COPY_STAYS = 512,	/* a migrating VM that cannot restart keeps its destination */
};

/* From so many VMs on, only each part of an order alone is tried, and all of them together. */
enum { MANY_VMS = 500 };

/* The higher lead is placed first. */
enum { LEAD_WAITER = -1, LEAD_NONE, LEAD_CUT, LEAD_BYSTANDER, LEAD_MIGRANT, LEAD_DRAIN };

struct race {
	const struct state *state;
	struct projected_usage *projected;
	const struct failure *failure;
	struct fate *fates;
	const bool *stays;
	size_t n;
	uint64_t draining;	/* nodes that outlive the failure */
	unsigned open;		/* the parts of an order that could make a difference */
};

/* Whether the VM starts only with or after the other one. */
static bool is_tied_to(const struct race *race, const Wire__Vm *vm, const Wire__Vm *other)
{
	char word[AFFINITY_WORD_MAX + 1];

	for (size_t i = 0; i < vm->n_after; i++)
		if (vm->after[i] == other->id)
			return true;
	/* A partner on a node that is left gives the VM a place to go to at once. */
	return *vm->together && *other->together && affinity_binds(race->state, vm, other, word) &&
	       !(affinity_partner_nodes(race->state, vm) & ~race->failure->nodes);
}

static void lead_by_cuts(struct race *race, struct fate *fates)
{
	uint64_t early = 0, late = 0;
	bool has_changed = true;

	for (size_t i = 0; i < race->n; i++)
		if (failure_can_cut_off(race->state, fates[i].from) &&
		    volume_could_cut_off(race->state, fates[i].vm))
			fates[i].lead = LEAD_CUT;
	while (has_changed) {
		has_changed = false;
		for (size_t i = 0; i < race->n; i++) {
			const Wire__Vm *vm = fates[i].vm;

			for (size_t k = 0;
			     fates[i].lead && (vm->n_after || *vm->together) && k < race->n; k++)
				if (!fates[k].lead && is_tied_to(race, vm, fates[k].vm)) {
					fates[i].lead = LEAD_NONE;
					has_changed = true;
				}
		}
	}
	for (size_t i = 0; i < race->n; i++)
		if (!race->stays[i])
			*(fates[i].lead ? &early : &late) |= plan_bit(fates[i].from);
	/* A lease ends long after any cut. */
	for (; early && late; late &= late - 1)
		if (failure_device(race->state, race->failure, plan_lowest(late)))
			race->open |= CUT_IS_SLOW;
}

/* The lead of a VM that the failure does not hit; -1: it does not compete. */
static int lead_of_other(struct race *race, unsigned order, uint32_t at, struct buf *held)
{
	const Wire__Vm *vm = state_at(race->state, WIRE__TABLE__TABLE_VM, at);
	const struct failure *failure = race->failure;
	uint64_t on = race->projected->assignment->on[at];

	if (!race->projected->layout.vms[at].starts)
		return -1;
	if (!on)
		return LEAD_NONE;
	if (on & failure->nodes)
		return failure->kind == FAILURE_PATH && !failure->volume->wwid[0] ? LEAD_BYSTANDER
										  : -1;
	if (on & race->draining && vm->drain != WIRE__VM__DRAIN__LEAVE) {
		/* The drain sends other VMs off while this one's migration is still failing. */
		unsigned delay = vm_phase_moving((enum vm_phase)vm->phase) ? MOVE_IS_SLOW : 0;

		race->open |= DRAIN_IS_FAST | delay;
		return order & DRAIN_IS_FAST && !(order & delay) ? LEAD_DRAIN : -1;
	}
	if (vm->queued && !(plan_bit(vm->owner) & (on | failure->nodes))) {
		race->open |= QUEUE_IS_SLOW;
		if (order & QUEUE_IS_SLOW)
			outlook_hold(race->projected, at, plan_bit(vm->owner), held);
	}
	return -1;
}

/* The parts of an order that concern a migrating VM, which keeps room on *ret_on; else 0. */
static unsigned delay_of(const struct race *race, const Wire__Vm *vm, uint64_t *ret_on)
{
	const struct fate *fate = outage_fate_of(race->fates, race->n, vm->id);

	if (!vm_phase_moving((enum vm_phase)vm->phase) || !vm->to)
		return 0;
	*ret_on = (vm_phase_bit(vm->from) | plan_bit(vm->to)) & ~race->failure->nodes;
	if (fate && *ret_on)
		return race->stays[fate - race->fates] ? COPY_STAYS
						       : MIGRANT_IS_LATE | MIGRANT_IS_FIRST;
	return *ret_on & (*ret_on - 1) ? MOVE_IS_SLOW : 0;
}

static int lead_of_hit(struct race *race, unsigned order, size_t hit)
{
	const Wire__Vm *vm = race->fates[hit].vm;
	/* A VM that was to arrive at the failed node is sent elsewhere by its drain. */
	bool is_drained = vm->queued && vm_phase_bit(vm->owner) & race->draining;

	race->open |= is_drained ? DRAIN_IS_FAST : 0;
	race->open |= vm->n_after && race->draining ? WAITER_IS_LATE : 0;
	if (order & (FIRST_ENDS_FIRST | LAST_ENDS_FIRST))
		return (int)(order & FIRST_ENDS_FIRST ? race->n - hit : hit);
	if (order & DRAIN_IS_FAST && is_drained)
		return LEAD_DRAIN;
	if (order & MIGRANT_IS_FIRST & delay_of(race, vm, &(uint64_t){ 0 }))
		return LEAD_MIGRANT;
	if (order & WAITER_IS_LATE && vm->n_after)
		return LEAD_WAITER;
	return order & CUT_IS_SLOW ? LEAD_NONE : race->fates[hit].lead;
}

/* Places the VMs that find room beside the migrations. They are held there from now on. */
static void place_beside_moves(struct race *race, unsigned order, struct fate *all, size_t n,
			       bool *stays, struct buf *held)
{
	struct projected_usage *projected = race->projected;
	_cleanup_(freep) bool *waits = mem_dup(stays, n * sizeof(*stays));
	struct buf moving = { 0 };

	for (uint32_t at = 0; at < projected->assignment->of->vms_n; at++) {
		const Wire__Vm *vm = state_at(race->state, WIRE__TABLE__TABLE_VM, at);
		const struct fate *fate = outage_fate_of(all, n, vm->id);
		uint64_t on = 0;

		if (!(delay_of(race, vm, &on) & order & (MOVE_IS_SLOW | MIGRANT_IS_LATE)))
			continue;
		outlook_hold(projected, at, on, &moving);
		if (fate)
			waits[fate - all] = true;
	}
	outlook_place(race->state, projected, race->failure, all, n, waits, NULL);
	outlook_let_go(projected, &moving);
	for (size_t i = 0; i < n; i++) {
		if (waits[i] || !all[i].to)
			continue;
		outlook_hold(projected, node_usage_at(&projected->layout, all[i].vm->id),
			     plan_bit(all[i].to), held);
		stays[i] = true;
	}
}

/* Plans one order. causes: NULL, or one for each fate, as ret_to has. */
static void run_order(struct race *race, unsigned order, struct outlook_cause *causes,
		      uint32_t *ret_to)
{
	const struct assignment *assignment = race->projected->assignment;
	_cleanup_(buf_free) struct buf list = { 0 }, stays = { 0 };
	_cleanup_(freep) size_t *places = mem_new_array(size_t, race->n);
	_cleanup_(freep) struct outlook_cause *found = NULL;
	struct buf held = { 0 };
	size_t n = 0, hit = 0;
	struct fate *all;

	for (uint32_t at = 0; at < assignment->of->vms_n; at++) {
		bool is_hit = hit < race->n &&
			      race->fates[hit].vm->id == race->projected->layout.vms[at].vm;
		int lead = is_hit ? LEAD_NONE : lead_of_other(race, order, at, &held);
		struct fate fate;
		uint64_t on = 0;

		if (lead < 0)
			continue;
		fate = (struct fate){ state_at(race->state, WIRE__TABLE__TABLE_VM, at) };
		fate.lead = is_hit ? lead_of_hit(race, order, hit) : lead;
		fate.migrates = fate.lead == LEAD_BYSTANDER && !is_hit;
		if (delay_of(race, fate.vm, &on) & order & COPY_STAYS)
			outlook_hold(race->projected, at, on, &held);
		buf_append(&list, &fate, sizeof(fate));
		buf_append(&stays, &(bool){ is_hit && race->stays[hit] }, sizeof(bool));
		if (is_hit)
			places[hit++] = n;
		n++;
	}
	all = (void *)list.data;
	assert(all && hit == race->n);
	found = causes ? mem_new_array(struct outlook_cause, n) : NULL;
	if (order & (MOVE_IS_SLOW | MIGRANT_IS_LATE))
		place_beside_moves(race, order, all, n, (void *)stays.data, &held);
	outlook_place(race->state, race->projected, race->failure, all, n, (void *)stays.data,
		      found);
	outlook_let_go(race->projected, &held);
	for (size_t i = 0; i < race->n; i++) {
		ret_to[i] = all[places[i]].to;
		race->fates[i].awaits_room |= all[places[i]].awaits_room;
		if (causes) {
			causes[i] = found[places[i]];
			found[places[i]].nodes = NULL;
		}
	}
	for (size_t i = 0; found && i < n; i++)
		outlook_cause_free(&found[i]);
}

void race_place(const struct state *state, struct projected_usage *projected,
		const struct failure *failure, struct fate *fates, size_t n, const bool *stays,
		struct outlook_cause *causes, bool *ret_uncertain)
{
	struct race race = { state, projected, failure, fates, stays, n };
	_cleanup_(freep) uint32_t *usual = mem_new_array(uint32_t, n);
	_cleanup_(freep) uint32_t *other = mem_new_array(uint32_t, n);
	struct buf would_yield;
	size_t staying = 0;

	while (staying < n && stays[staying])
		staying++;
	if (staying == n)
		return;
	for (uint64_t left = projected->alive & ~failure->nodes; left; left &= left - 1)
		if (state_node(state, plan_lowest(left))->drain)
			race.draining |= left & -left;
	for (size_t at = 0; at < state_count(state, WIRE__TABLE__TABLE_VM); at++)
		race.open |= delay_of(&race, state_at(state, WIRE__TABLE__TABLE_VM, at),
				      &(uint64_t){ 0 });
	if (failure->kind <= FAILURE_LINK)
		lead_by_cuts(&race, fates);
	run_order(&race, 0, causes, usual);
	would_yield = projected->would_yield;
	projected->would_yield = (struct buf){ 0 };
	/* A plan for each single VM is costly, so it is made only where a VM lacks a place. */
	for (size_t i = 0; failure->kind == FAILURE_PATH && failure->volume->wwid[0] && i < n; i++)
		if (!usual[i] && !stays[i])
			race.open |= FIRST_ENDS_FIRST | LAST_ENDS_FIRST;
	for (unsigned order = race.open; order; order = (order - 1) & race.open) {
		if (projected->assignment->of->vms_n >= MANY_VMS && order != race.open &&
		    order & (order - 1))
			continue;
		run_order(&race, order, NULL, other);
		for (size_t i = 0; i < n; i++)
			ret_uncertain[i] |= !stays[i] && !usual[i] != !other[i];
	}
	buf_free(&projected->would_yield);
	projected->would_yield = would_yield;
	for (size_t i = 0; i < n; i++)
		fates[i].to = ret_uncertain[i] ? 0 : usual[i];
}
