/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/placement/load_reports.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/settings.h"
#include "clusterd/core/trouble/guest_facts.h"
#include "wire/message.h"
#include "wire/strain.h"

enum { JITTER_MIB = 128 };

static void vm_load_free(void *value)
{
	struct vm_load *load = value;

	if (load)
		wire_free(load->told);
	free(load);
}

void loads_free(struct loads *loads)
{
	for (size_t i = 0; i < ARRAY_SIZE(loads->nodes); i++)
		wire_free(loads->nodes[i].told);
	idmap_free(&loads->vms, vm_load_free);
	guest_facts_free(loads);
	*loads = (struct loads){ 0 };
}

uint32_t loads_window_ms(const struct state *state)
{
	return (uint32_t)state_setting_number(state, SET_BALANCE_WINDOW_S) * 1000;
}

uint32_t loads_report_ms(const struct state *state)
{
	return loads_window_ms(state) / LOAD_REPORTS;
}

uint32_t loads_severe_ms(const struct state *state)
{
	/* Three readings, of which one may be heard early. */
	enum { SEVERE_MS = 3 * STRAIN_READING_MS - 2000 };
	uint32_t ms = LOAD_WINDOWS * loads_window_ms(state);

	return ms < SEVERE_MS ? ms : SEVERE_MS;
}

static bool is_new_strain(const struct state *state, uint64_t lasted_ms)
{
	return lasted_ms >= loads_severe_ms(state) && lasted_ms <= loads_window_ms(state);
}

uint32_t loads_balance_ms(const struct loads *loads, const struct state *state, uint64_t now_ms)
{
	enum { URGENT_MS = STRAIN_READING_MS / 2 };
	uint32_t usual_ms = loads_report_ms(state);

	for (uint32_t id = 1; id < ARRAY_SIZE(loads->nodes) && usual_ms > URGENT_MS; id++) {
		const struct node_load *load = loads_node(loads, state, id, now_ms);

		if (load && (is_new_strain(state, load->cpu_strain_ms) ||
			     is_new_strain(state, load->memory_strain_ms)))
			return URGENT_MS;
	}
	return usual_ms;
}

static struct vm_load *vm_load_ensure(struct loads *loads, uint64_t vm)
{
	struct vm_load *load = idmap_get(&loads->vms, vm);

	if (!load) {
		load = mem_new(struct vm_load);
		load->told = wire_new(&wire__guest_load__descriptor);
		idmap_put(&loads->vms, vm, load);
	}
	return load;
}

/* The forecast is slow to believe a rise, but a node that is busy now is a poor place for a VM. */
static void update_expected(struct vm_load *load)
{
	struct forecast forecast = load_forecast(&load->load);
	uint32_t lately = load_average(&load->load, LOAD_CPU, LOAD_WINDOWS);

	load->expected = forecast.mean > lately ? (uint32_t)forecast.mean : lately;
	load->deviation = (uint32_t)forecast_deviation(forecast.variance);
}

void loads_seed(struct loads *loads, uint64_t vm, uint32_t mean, uint64_t variance)
{
	struct vm_load *load = vm_load_ensure(loads, vm);

	forecast_seed(&load->load.model, mean, variance);
	update_expected(load);
}

/* What holds for all guests of one report. */
struct hearing {
	uint64_t now_ms;
	uint32_t window_ms;
	bool is_continued;		/* the node's report before is known */
	bool is_saturated;
};

static void hear_guest(struct loads *loads, const Wire__Vm *vm, const struct hearing *hearing,
		       const Wire__GuestLoad *told)
{
	struct load_report report = { { told->cpu, told->wait, told->memory_wait, told->io_wait } };
	struct vm_load *load = vm_load_ensure(loads, told->vm);
	bool is_new = !load_is_known(&load->load, hearing->window_ms, hearing->now_ms);

	if (hearing->is_saturated)
		report.of[LOAD_CPU] = loads_demand(told, vm);
	load_add(&load->load, &report, hearing->window_ms, hearing->now_ms);
	load->load.is_booting |= is_new && hearing->is_continued;
	if (load->node && load->node != vm->owner) {
		loads->nodes[load->node].left_ms = hearing->now_ms;
		loads->nodes[load->node].departures |= 1;
		load_forget_waits(&load->load);
	}
	load->node = vm->owner;
	update_expected(load);
	if (told->resident_mib > load->resident_mib ||
	    load->resident_mib - told->resident_mib > JITTER_MIB)
		load->resident_mib = told->resident_mib;
	load->of_mib = vm_in_force(vm) ? vm_in_force(vm)->memory_mib : 0;
	wire_free(load->told);
	load->told = wire_dup(&told->base);
}

/* Forgets VMs that were removed. */
static void forget_removed_loads(struct loads *loads, const struct state *state)
{
	uint64_t id;

	if (idmap_count(&loads->vms) <= state_count(state, WIRE__TABLE__TABLE_VM))
		return;
	for (size_t i = idmap_count(&loads->vms); i-- > 0;) {
		idmap_at(&loads->vms, i, &id);
		if (!state_vm(state, id))
			vm_load_free(idmap_remove(&loads->vms, id));
	}
}

static void hear_strain(struct node_load *load, const struct hearing *hearing,
			const Wire__Load *told)
{
	uint64_t lasted_ms = hearing->is_continued ? hearing->now_ms - load->load.last_ms : 0;

	if (hearing->is_saturated && hearing->is_continued)
		load->cpu_strain_ms += lasted_ms;
	/* An agent ends its report with the first reading that shows strain. */
	else if (lasted_ms > STRAIN_READING_MS && strain_of_cpu(told->peak, told->cpus))
		load->cpu_strain_ms = STRAIN_READING_MS;
	else
		load->cpu_strain_ms = 0;
	if (told->memory_wait >= STRAIN_MEMORY_WAIT && hearing->is_continued) {
		load->memory_strain_ms += lasted_ms;
		load->memory_waited_us +=
			lasted_ms * (told->memory_wait < 1000 ? told->memory_wait : 1000);
	} else {
		load->memory_strain_ms = load->memory_waited_us = 0;
	}
}

static void hear_node(struct node_load *load, const struct hearing *hearing, const Wire__Load *told)
{
	struct load_report report = { { told->cpu, told->cpu_wait, told->memory_wait,
					told->io_wait } };
	Wire__Load alone = *told;
	uint32_t usage;

	alone.n_guests = 0;
	wire_free(load->told);
	load->told = wire_dup(&alone.base);
	hear_strain(load, hearing, told);
	if (load->load.window_ms != hearing->window_ms) {
		memset(load->past, 0, sizeof(load->past));
		load->past_n = 0;
	}
	if (!load_add(&load->load, &report, hearing->window_ms, hearing->now_ms))
		return;
	usage = told->cpus ? load_average(&load->load, LOAD_CPU, 1) / told->cpus : 0;
	memmove(load->past + 1, load->past, sizeof(load->past) - sizeof(*load->past));
	load->past[0] = (uint16_t)(usage < 1000 ? usage : 1000);
	load->departures <<= 1;
	load->past_n += load->past_n < LOADS_PAST_WINDOWS;
}

void loads_hear(struct loads *loads, const struct state *state, uint32_t node,
		const Wire__Load *told, uint64_t now_ms)
{
	struct hearing hearing = { .now_ms = now_ms,
				   .window_ms = loads_window_ms(state),
				   .is_continued = loads_node(loads, state, node, now_ms) != NULL,
				   .is_saturated = strain_of_cpu(told->cpu, told->cpus) };
	struct load_report own = { { told->cpu } };

	hear_node(&loads->nodes[node], &hearing, told);
	for (size_t i = 0; i < told->n_guests; i++) {
		const Wire__Vm *vm = state_vm(state, told->guests[i]->vm);
		uint32_t cpu = told->guests[i]->cpu;

		own.of[LOAD_CPU] -= cpu < own.of[LOAD_CPU] ? cpu : own.of[LOAD_CPU];
		if (vm && vm->owner == node)
			hear_guest(loads, vm, &hearing, told->guests[i]);
	}
	load_add(&loads->nodes[node].own, &own, hearing.window_ms, now_ms);
	forget_removed_loads(loads, state);
}

const struct node_load *loads_node(const struct loads *loads, const struct state *state,
				   uint32_t node, uint64_t now_ms)
{
	const struct node_load *load = &loads->nodes[node];

	return load->told && load_is_known(&load->load, loads_window_ms(state), now_ms) ? load
											: NULL;
}

const struct vm_load *loads_vm(const struct loads *loads, const struct state *state, uint64_t vm,
			       uint64_t now_ms)
{
	const struct vm_load *load = idmap_get(&loads->vms, vm);

	return load && load_is_known(&load->load, loads_window_ms(state), now_ms) ? load : NULL;
}

const struct node_load *loads_last_of_node(const struct loads *loads, uint32_t node)
{
	return loads && loads->nodes[node].told ? &loads->nodes[node] : NULL;
}

const struct vm_load *loads_last_of_vm(const struct loads *loads, uint64_t vm)
{
	return loads ? idmap_get(&loads->vms, vm) : NULL;
}

uint32_t loads_demand(const Wire__GuestLoad *told, const Wire__Vm *vm)
{
	const Wire__Essence *essence = vm_in_force(vm);
	uint32_t vcpus = essence ? essence->vcpus_now ?: essence->vcpus : 1;

	return load_unhindered(told->cpu, told->wait, vcpus);
}

uint64_t loads_touched_mib(const struct vm_load *load, const Wire__Vm *vm)
{
	const Wire__Essence *essence = vm_in_force(vm);
	uint64_t most = essence ? essence->memory_mib : 0;
	uint64_t resident = load ? load->told->resident_mib : 0;

	/* Huge pages are no part of what the kernel counts as a process's memory. */
	return resident && resident < most && !essence->page_mib ? resident : most;
}
