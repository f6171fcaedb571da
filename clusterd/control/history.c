/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/history.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/control/vm_brief.h"

enum { DAY_MS = 86400000, NODE_STEP_MS = 60000, VM_STEP_MS = 300000 };
enum { CPU, WAIT, DISK, NETWORK, KINDS };
enum { DIGIT_BITS = 11, SHIFT_MAX = 30 };

struct series {
	uint64_t first, last;		/* steps, counted from the clock's beginning */
	uint64_t sums[KINDS], samples;	/* of the last one */
	uint16_t ring[][KINDS];		/* averages, by pack(); 0: unknown */
};

/* Three digits are enough for a graph. */
static uint16_t pack(uint64_t value)
{
	unsigned shift = 0;

	while (shift < SHIFT_MAX && value >> shift >> DIGIT_BITS)
		shift++;
	return (uint16_t)((shift + 1) << DIGIT_BITS | (value >> shift) % (1 << DIGIT_BITS));
}

static json_t *unpack(uint16_t packed)
{
	json_int_t digits = packed % (1 << DIGIT_BITS);

	return packed ? json_integer(digits << ((packed >> DIGIT_BITS) - 1)) : json_null();
}

static void add_sample(struct idmap *all, uint64_t id, uint64_t step_ms, uint64_t now_ms,
		       const uint64_t values[KINDS])
{
	uint64_t n = DAY_MS / step_ms, step = now_ms / step_ms;
	struct series *series = idmap_get(all, id);

	if (!series) {
		series = mem_array(1, sizeof(*series) + n * sizeof(*series->ring));
		series->first = series->last = step;
		idmap_put(all, id, series);
	}
	for (; series->last < step; series->samples = 0) {
		memset(series->ring[++series->last % n], 0, sizeof(*series->ring));
		memset(series->sums, 0, sizeof(series->sums));
	}
	series->samples++;
	for (size_t kind = 0; kind < KINDS; kind++) {
		series->sums[kind] += values[kind];
		series->ring[step % n][kind] = pack(series->sums[kind] / series->samples);
	}
}

static void drop_removed(struct idmap *all, const struct state *state, uint32_t table)
{
	for (size_t i = idmap_count(all); i-- > 0;) {
		uint64_t id;

		idmap_at(all, i, &id);
		if (!state_get(state, table, id))
			free(idmap_remove(all, id));
	}
}

void history_sample(struct history *history, const struct view_source *source, uint64_t now_ms)
{
	for (size_t i = 0; i < state_count(source->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(source->state, WIRE__TABLE__TABLE_NODE, i);
		const struct node_load *load = derived_node_load(source, node);
		const Wire__Load *is = load ? load->told : NULL;

		if (is && is->cpus)
			add_sample(&history->nodes, node->id, NODE_STEP_MS, now_ms,
				   (uint64_t[]){ is->cpu / is->cpus, is->cpu_wait, 0,
						 is->received_kib_s + is->sent_kib_s });
	}
	for (size_t i = 0; i < state_count(source->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(source->state, WIRE__TABLE__TABLE_VM, i);
		const struct vm_load *load = derived_vm_load(source, vm);
		const Wire__GuestLoad *is = load ? load->told : NULL;

		if (is && vm_brief_vcpus(vm))
			add_sample(&history->vms, vm->id, VM_STEP_MS, now_ms,
				   (uint64_t[]){ is->cpu / vm_brief_vcpus(vm), is->wait,
						 is->read_kib_s + is->written_kib_s,
						 is->received_kib_s + is->sent_kib_s });
	}
	drop_removed(&history->nodes, source->state, WIRE__TABLE__TABLE_NODE);
	drop_removed(&history->vms, source->state, WIRE__TABLE__TABLE_VM);
}

json_t *history_show(const struct history *history, bool of_node, uint64_t id, uint64_t now_ms,
		     uint64_t wall_ms)
{
	static const char *const names[KINDS] = { "cpu", "wait", "disk_kib_s", "network_kib_s" };
	const struct series *series = idmap_get(of_node ? &history->nodes : &history->vms, id);
	uint64_t step_ms = of_node ? NODE_STEP_MS : VM_STEP_MS;
	uint64_t n = DAY_MS / step_ms, end = now_ms / step_ms + 1;
	uint64_t first = !series ? end : series->first + n < end ? end - n : series->first;
	json_t *json = json_object();

	view_set_number(json, "step_ms", step_ms);
	view_set_number(json, "end_ms", wall_ms);
	for (size_t kind = 0; kind < KINDS; kind++) {
		json_t *values = json_array();

		for (uint64_t at = first; at < end && !(of_node && kind == DISK); at++)
			json_array_append_new(values, at <= series->last
							      ? unpack(series->ring[at % n][kind])
							      : json_null());
		json_object_set_new(json, names[kind], values);
	}
	return json;
}

void history_free(struct history *history)
{
	idmap_free(&history->nodes, free);
	idmap_free(&history->vms, free);
}
