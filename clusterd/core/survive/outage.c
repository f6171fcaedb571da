/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/survive/outage.h"

#include <stdlib.h>

#include "base/cleanup.h"
#include "base/idmap.h"
#include "base/mem.h"
#include "clusterd/core/backup/test_boot.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/state/settings.h"
#include "clusterd/core/vm/readiness.h"
#include "clusterd/core/vm/start_queue.h"
#include "clusterd/core/vm/yield.h"
#include "clusterd/core/volume/stranded.h"
#include "clusterd/core/volume/volume.h"

struct span outage_total(const struct outage_times *outage)
{
	struct span total = { 0 };

	for (size_t i = 0; i < OUTAGE_PARTS; i++) {
		total.ms += outage->parts[i].ms;
		total.is_partial |= outage->parts[i].is_partial;
	}
	return total;
}

struct span outage_stated(const struct outage_times *outage)
{
	struct span total = outage_total(outage);

	if (total.is_partial && outage->least_ms < total.ms)
		total.ms = outage->least_ms;
	return total;
}

/* ---------------------------------------------------------------- a VM by itself */

/* The sample that has so many others below it. */
static struct span sample_at_rank(const uint32_t *samples, size_t n, size_t rank)
{
	for (size_t i = 0; i < n; i++) {
		size_t below = 0;

		for (size_t k = 0; k < n; k++)
			below += samples[k] < samples[i] || (samples[k] == samples[i] && k < i);
		if (below == rank)
			return (struct span){ samples[i] };
	}
	return (struct span){ .is_partial = true };
}

bool outage_has_nfs_locks(const struct state *state, const Wire__Vm *vm)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		if (!volume->wwid[0] && stranded_hits(volume, vm))
			return true;
	}
	return false;
}

/* The fastest start counts, because the wait for other starts is a part of its own. */
static void learn_own_times(struct fate *fate)
{
	static const Wire__StartTimes none = WIRE__START_TIMES__INIT;
	const Wire__StartTimes *times = fate->vm->start_times ? fate->vm->start_times : &none;
	struct span *parts = fate->outage.parts;
	struct ready ready = { READY_STARTED };
	const Wire__TestBoot *rehearsed = test_boot_estimate(fate->vm);

	ready_parse(fate->vm->ready, &ready);
	parts[OUTAGE_START] = sample_at_rank(times->start_ms, times->n_start_ms, 0);
	if (rehearsed) {
		parts[OUTAGE_BOOT] = (struct span){ rehearsed->boot_ms };
		fate->outage.is_boot_estimated = true;
		if (parts[OUTAGE_START].is_partial && rehearsed->start_ms)
			parts[OUTAGE_START] = (struct span){ rehearsed->start_ms };
	} else if (ready.kind == READY_DELAY) {
		parts[OUTAGE_BOOT].ms = ready.delay_ms;
		fate->outage.least_ms += ready.delay_ms;
	} else if (ready.kind != READY_STARTED) {
		parts[OUTAGE_BOOT] =
			sample_at_rank(times->boot_ms, times->n_boot_ms, times->n_boot_ms / 2);
	}
}

/* ---------------------------------------------------------------- the order */

struct turn {
	struct fate *fate;
	size_t depth;		/* the length of its chain of after= among these VMs */
	int rank;		/* its priority, or that of a VM which waits for it */
	bool is_awaited;
};

struct timetable {
	const struct state *state;
	struct fate *fates;
	size_t n;
	struct idmap node_lanes, volume_lanes;	/* by id: when each place for a start is free */
	struct span wave, all_run;	/* when the higher priorities run, and all VMs so far */
};

static int compare_id_with_fate(const void *id, const void *fate)
{
	uint64_t a = *(const uint64_t *)id, b = ((const struct fate *)fate)->vm->id;

	return a < b ? -1 : a > b;
}

const struct fate *outage_fate_of(const struct fate *fates, size_t n, uint64_t vm)
{
	return bsearch(&vm, fates, n, sizeof(*fates), compare_id_with_fate);
}

/* Passes depths down the chains of after=, and ranks up. Returns whether any has changed. */
static bool relax_turns(const struct fate *fates, size_t n, struct turn *turns)
{
	bool has_changed = false;

	for (size_t t = 0; t < n; t++)
		for (size_t i = 0; i < fates[t].vm->n_after; i++) {
			const struct fate *fate = outage_fate_of(fates, n, fates[t].vm->after[i]);
			struct turn *first = fate ? &turns[fate - fates] : NULL, *turn = &turns[t];

			if (!first)
				continue;
			has_changed |= turn->depth <= first->depth || first->rank < turn->rank;
			turn->depth = turn->depth > first->depth ? turn->depth : first->depth + 1;
			first->rank = first->rank > turn->rank ? first->rank : turn->rank;
			first->is_awaited = true;
		}
	return has_changed;
}

/* One turn for each fate, not yet bound to it. The caller frees them. */
static struct turn *rank_turns(const struct fate *fates, size_t n)
{
	struct turn *turns = mem_new_array(struct turn, n);

	for (size_t i = 0; i < n; i++)
		turns[i].rank = node_usage_priority(fates[i].vm);
	for (size_t pass = 0; pass < n && relax_turns(fates, n, turns); pass++)
		continue;
	return turns;
}

int *outage_ranks(const struct fate *fates, size_t n)
{
	_cleanup_(freep) struct turn *turns = rank_turns(fates, n);
	int *ranks = mem_new_array(int, n);

	for (size_t i = 0; i < n; i++)
		ranks[i] = turns[i].rank;
	return ranks;
}

static int compare_turns(const void *x, const void *y)
{
	const struct turn *a = x, *b = y;

	if (a->depth != b->depth)
		return a->depth < b->depth ? -1 : 1;
	if (a->rank != b->rank)
		return b->rank - a->rank;
	if (a->is_awaited != b->is_awaited)
		return b->is_awaited - a->is_awaited;
	return a->fate < b->fate ? -1 : a->fate > b->fate;
}

/* ---------------------------------------------------------------- the turns */

static void wait_for_span(struct span *time, struct span other)
{
	time->ms = other.ms > time->ms ? other.ms : time->ms;
	time->is_partial |= other.is_partial;
}

static struct span *earliest_lane(struct idmap *all, uint64_t id, size_t n)
{
	struct span *lanes = idmap_get(all, id), *earliest;

	if (!lanes)
		idmap_put(all, id, lanes = mem_new_array(struct span, n));
	earliest = lanes;
	for (size_t i = 1; i < n && earliest->ms; i++)
		if (lanes[i].ms < earliest->ms)
			earliest = &lanes[i];
	return earliest;
}

static struct span *lane_of_node(struct timetable *table, uint32_t id)
{
	const Wire__NodeFacts *facts = state_node(table->state, id)->facts;
	size_t n = state_setting_number(table->state, SET_VM_STARTS_PER_NODE);

	return earliest_lane(&table->node_lanes, id,
			     facts && facts->cpus && facts->cpus < n ? facts->cpus : n);
}

/* A start takes a lane of its node, and one of each of its volumes that lacks room for all. */
static struct span **lanes_of_start(struct timetable *table, const struct fate *fate, size_t *ret_n)
{
	size_t volumes = state_count(table->state, WIRE__TABLE__TABLE_VOLUME), n = 0;
	size_t room = state_setting_number(table->state, SET_VOLUME_STARTS);
	struct span **lanes = mem_new_array(struct span *, 1 + volumes);

	lanes[n++] = lane_of_node(table, fate->to);
	for (size_t i = 0; room < table->n && i < volumes; i++) {
		const Wire__Volume *volume = state_at(table->state, WIRE__TABLE__TABLE_VOLUME, i);

		if (start_queue_counts_on(fate->vm, volume))
			lanes[n++] = earliest_lane(&table->volume_lanes, volume->id, room);
	}
	*ret_n = n;
	return lanes;
}

/* A VM that does not come back is waited for until it counts as late. */
static struct span time_after_others(const struct timetable *table, const Wire__Vm *vm,
				     uint64_t free_ms)
{
	uint64_t late_ms = state_setting_number(table->state, SET_RESTART_READY_TIMEOUT_S) * 1000;
	struct span time = { free_ms };

	for (size_t i = 0; i < vm->n_after; i++) {
		const struct fate *first = outage_fate_of(table->fates, table->n, vm->after[i]);

		if (first)
			wait_for_span(&time, first->to ? outage_total(&first->outage)
						       : (struct span){ free_ms + late_ms, true });
	}
	return time;
}

static void schedule_start(struct timetable *table, const struct turn *turn)
{
	struct span *parts = turn->fate->outage.parts;
	uint64_t free_ms = parts[OUTAGE_NOTICE].ms + parts[OUTAGE_PROOF].ms;
	struct span due = time_after_others(table, turn->fate->vm, free_ms), time = { due.ms };
	uint64_t yield_ms = turn->fate->awaits_room ? YIELD_GRACE_S * UINT64_C(1000) : 0;
	size_t n_lanes;
	_cleanup_(freep) struct span **lanes = lanes_of_start(table, turn->fate, &n_lanes);

	if (!turn->depth)
		wait_for_span(&time, table->wave);
	time.ms += yield_ms;
	for (size_t i = 0; i < n_lanes; i++)
		wait_for_span(&time, *lanes[i]);
	parts[OUTAGE_AFTER] = (struct span){ due.ms - free_ms, due.is_partial };
	parts[OUTAGE_YIELD] = (struct span){ yield_ms };
	parts[OUTAGE_TURN] = (struct span){ time.ms - due.ms - yield_ms, time.is_partial };
	learn_own_times(turn->fate);
	parts[OUTAGE_START].is_partial |= outage_has_nfs_locks(table->state, turn->fate->vm);
	time.ms += parts[OUTAGE_START].ms;
	time.is_partial |= parts[OUTAGE_START].is_partial;
	for (size_t i = 0; i < n_lanes; i++)
		*lanes[i] = time;
	/* Lower priorities do not wait for a VM that waits for room. */
	if (!yield_ms)
		wait_for_span(&table->all_run, time);
}

static void schedule_starts(const struct state *state, struct fate *fates, size_t n)
{
	_cleanup_(freep) struct turn *turns = rank_turns(fates, n);
	struct timetable table = { state, fates, n };

	for (size_t i = 0; i < n; i++)
		turns[i].fate = &fates[i];
	qsort(turns, n, sizeof(*turns), compare_turns);
	for (size_t i = 0; i < n; i++) {
		if (i && turns[i].rank != turns[i - 1].rank)
			table.wave = table.all_run;
		if (turns[i].fate->to)
			schedule_start(&table, &turns[i]);
	}
	idmap_free(&table.node_lanes, free);
	idmap_free(&table.volume_lanes, free);
}

static uint64_t least_ms(const struct state *state, const struct failure *failure,
			 const struct failure_times *times, const Wire__Vm *vm)
{
	if (failure_may_be_evaded(state, failure, vm))
		return 0;
	return times->least_ms != times->least_on_luns_ms && volume_could_cut_off(state, vm)
		       ? times->least_on_luns_ms
		       : times->least_ms;
}

void outage_forecast(const struct state *state, const struct failure *failure, struct fate *fates,
		     size_t n)
{
	struct failure_times times[PLAN_NODES + 1];
	uint64_t timed = 0;

	for (struct fate *fate = fates; fate < fates + n; fate++) {
		struct span *parts = fate->outage.parts;

		fate->outage = (struct outage_times){ 0 };
		if (!fate->to)
			continue;
		if (!(timed & plan_bit(fate->from)))
			times[fate->from] = failure_times_of(state, failure, fate->from);
		timed |= plan_bit(fate->from);
		parts[OUTAGE_NOTICE] = times[fate->from].notice;
		parts[OUTAGE_START].is_partial = true;
		fate->outage.least_ms = least_ms(state, failure, &times[fate->from], fate->vm);
		if (!failure_frees(state, &times[fate->from], fate->vm, &parts[OUTAGE_PROOF]))
			fate->to = 0;
	}
	if (n && failure->kind != FAILURE_UPLINK)
		schedule_starts(state, fates, n);
}
