/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/tally.h"

#include <stdlib.h>

#include "base/mem.h"
#include "clusterd/control/view/view.h"
#include "clusterd/core/fencing/incident.h"
#include "wire/json.h"

enum { WORD_SIZE = 40 };

static const uint32_t failover_limits_ms[TALLY_LIMITS] = { 5000,  10000,  20000,  30000,
							   60000, 120000, 300000, 600000 };
static const uint32_t pause_limits_ms[TALLY_LIMITS] = { 30, 100, 300, 1000, 3000, 10000, 30000 };

struct ends {
	uint64_t ended, failed;
};

static void *get_or_add(struct idmap *map, uint64_t id, size_t size)
{
	if (!idmap_get(map, id))
		idmap_put(map, id, mem_array(1, size));
	return idmap_get(map, id);
}

static void count_time(struct tally_times *times, const uint32_t *limits_ms, uint64_t ms)
{
	for (size_t i = 0; i < TALLY_LIMITS; i++)
		times->counts[i] += ms <= limits_ms[i];
	times->count++;
	times->sum_ms += ms;
}

static void count_end(struct tally *tally, const Wire__Operation *op)
{
	struct ends *ends = get_or_add(&tally->kinds, (uint64_t)op->kind, sizeof(*ends));

	if (op->ended_ms < tally->since_ms)
		return;
	ends->ended++;
	ends->failed += op->outcome == WIRE__OPERATION__OUTCOME__FAILED;
	if (op->outcome == WIRE__OPERATION__OUTCOME__DONE && op->course && op->course->paused_ms &&
	    op->ended_ms >= op->course->paused_ms)
		count_time(&tally->pause, pause_limits_ms, op->ended_ms - op->course->paused_ms);
}

static void count_operations(struct tally *tally, const struct state *state)
{
	const uint32_t table = WIRE__TABLE__TABLE_OPERATION;

	for (size_t i = state_lower(state, table, tally->last_operation + 1);
	     i < state_count(state, table); i++) {
		tally->last_operation = state_id_at(state, table, i);
		idmap_put(&tally->running, tally->last_operation, tally);
	}
	for (size_t i = idmap_count(&tally->running); i-- > 0;) {
		const Wire__Operation *op;
		uint64_t id;

		idmap_at(&tally->running, i, &id);
		op = state_operation(state, id);
		if (op && op->outcome == WIRE__OPERATION__OUTCOME__RUNNING)
			continue;
		if (op)
			count_end(tally, op);
		idmap_remove(&tally->running, id);
	}
}

/* VMs come up in the order of the cluster's clock, so the latest time tells the new ones. */
static void count_failovers(struct tally *tally, const Wire__Incident *incident)
{
	uint64_t *latest_ms = get_or_add(&tally->incidents, incident->id, sizeof(*latest_ms));
	uint64_t counted_ms = *latest_ms;

	for (size_t i = 0; i < incident->n_vms; i++) {
		uint64_t up_ms = incident->vms[i]->up_ms;

		if (up_ms > counted_ms && incident->lost_ms + up_ms >= tally->since_ms)
			count_time(&tally->failover, failover_limits_ms, up_ms);
		if (up_ms > *latest_ms)
			*latest_ms = up_ms;
	}
}

void tally_count(struct tally *tally, const struct view_source *source)
{
	const struct state *state = source->state;

	count_operations(tally, state);
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_INCIDENT); i++)
		count_failovers(tally, state_at(state, WIRE__TABLE__TABLE_INCIDENT, i));
	for (size_t i = idmap_count(&tally->incidents); i-- > 0;) {
		uint64_t id;

		idmap_at(&tally->incidents, i, &id);
		if (!state_get(state, WIRE__TABLE__TABLE_INCIDENT, id))
			free(idmap_remove(&tally->incidents, id));
	}
}

static json_t *show_times(const struct tally_times *times, const uint32_t *limits_ms)
{
	json_t *limits = json_array(), *counts = json_array();

	for (size_t i = 0; i < TALLY_LIMITS && limits_ms[i]; i++) {
		json_array_append_new(limits, view_number(limits_ms[i]));
		json_array_append_new(counts, view_number(times->counts[i]));
	}
	return json_pack("{s:o,s:o,s:o,s:o}", "limits_ms", limits, "counts", counts, "count",
			 view_number(times->count), "sum_ms", view_number(times->sum_ms));
}

static json_t *show_operations(const struct tally *tally, const struct state *state)
{
	const ProtobufCEnumDescriptor *kinds = &wire__operation__kind__descriptor;
	json_t *all = json_object();
	char word[WORD_SIZE];

	for (size_t k = 1; k < kinds->n_values; k++) {
		int kind = kinds->values[k].value;
		const struct ends *ends = idmap_get(&tally->kinds, (uint64_t)kind);
		json_t *one = json_object();
		uint64_t running = 0;

		for (size_t i = 0; i < state_running_count(state); i++)
			running += (int)state_running_at(state, i)->kind == kind;
		view_set_number(one, "running", running);
		view_set_number(one, "ended", ends ? ends->ended : 0);
		view_set_number(one, "failed", ends ? ends->failed : 0);
		json_object_set_new(all, wire_enum_word(kinds, kind, word, sizeof(word)), one);
	}
	return all;
}

static json_t *show_incidents(const struct state *state)
{
	const ProtobufCEnumDescriptor *kinds = &wire__incident__kind__descriptor;
	json_t *all = json_object();
	char word[WORD_SIZE];

	for (size_t k = 0; k < kinds->n_values; k++) {
		int kind = kinds->values[k].value;
		uint64_t open = 0;

		for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_INCIDENT); i++) {
			const Wire__Incident *one = state_at(state, WIRE__TABLE__TABLE_INCIDENT, i);

			open += (int)one->kind == kind && !incident_is_over(state, one);
		}
		view_set_number(all, wire_enum_word(kinds, kind, word, sizeof(word)), open);
	}
	return all;
}

json_t *tally_show(const struct tally *tally, const struct state *state)
{
	return json_pack("{s:o,s:o,s:o,s:o,s:o}", "since_ms", view_number(tally->since_ms),
			 "operations", show_operations(tally, state),
			 "incidents_open", show_incidents(state),
			 "failover", show_times(&tally->failover, failover_limits_ms),
			 "pause", show_times(&tally->pause, pause_limits_ms));
}

void tally_free(struct tally *tally)
{
	idmap_free(&tally->running, NULL);
	idmap_free(&tally->kinds, free);
	idmap_free(&tally->incidents, free);
}
