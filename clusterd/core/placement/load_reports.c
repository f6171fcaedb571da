/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/placement/load_reports.h"

#include <stdlib.h>

#include "base/mem.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/settings.h"
#include "clusterd/core/trouble/guest_facts.h"
#include "wire/message.h"

enum { REPORTS = 5 };			/* in a window */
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
	return loads_window_ms(state) / REPORTS;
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

void loads_seed(struct loads *loads, uint64_t vm, uint32_t mean, uint64_t variance)
{
	load_seed(&vm_load_ensure(loads, vm)->load, mean, variance);
}

static void hear_guest(struct loads *loads, const Wire__Vm *vm, uint32_t window_ms,
		       const Wire__GuestLoad *told, uint64_t now_ms)
{
	struct load_report report = { told->cpu, told->peak, told->wait };
	struct vm_load *load = vm_load_ensure(loads, told->vm);

	load_add(&load->load, &report, window_ms, now_ms);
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

void loads_hear(struct loads *loads, const struct state *state, uint32_t node,
		const Wire__Load *told, uint64_t now_ms)
{
	struct load_report report = { told->cpu, told->peak, told->cpu_wait };
	struct node_load *load = &loads->nodes[node];
	uint32_t window_ms = loads_window_ms(state);
	Wire__Load own = *told;

	own.n_guests = 0;
	load_add(&load->load, &report, window_ms, now_ms);
	wire_free(load->told);
	load->told = wire_dup(&own.base);
	load->others = told->cpu;
	for (size_t i = 0; i < told->n_guests; i++) {
		const Wire__Vm *vm = state_vm(state, told->guests[i]->vm);
		uint32_t cpu = told->guests[i]->cpu;

		load->others -= cpu < load->others ? cpu : load->others;
		if (vm && vm->owner == node)
			hear_guest(loads, vm, window_ms, told->guests[i], now_ms);
	}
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

uint64_t loads_touched_mib(const struct vm_load *load, const Wire__Vm *vm)
{
	const Wire__Essence *essence = vm_in_force(vm);
	uint64_t most = essence ? essence->memory_mib : 0;
	uint64_t resident = load ? load->told->resident_mib : 0;

	/* Huge pages are no part of what the kernel counts as a process's memory. */
	return resident && resident < most && !essence->page_mib ? resident : most;
}
