/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/placement/usage.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/balance/balance.h"
#include "clusterd/core/cluster/hardware.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/host_resources.h"
#include "clusterd/core/vm/yield.h"

/* An agent may report any number: it is clamped, so that sums do not overflow. */
static int64_t clamp_amount(uint64_t told)
{
	return told < PLAN_ANY ? (int64_t)told : PLAN_ANY - 1;
}

/* The settings for it, looked up once for all nodes and VMs. */
struct terms {
	int64_t overhead_mib, overhead_percent; /* what QEMU needs beside a guest's memory */
	int64_t vcpu_ratio;
};

static struct terms usage_terms(const struct state *state)
{
	return (struct terms){
		.overhead_mib = (int64_t)state_setting_number(state, SET_PLACEMENT_OVERHEAD_MIB),
		.overhead_percent =
			(int64_t)state_setting_number(state, SET_PLACEMENT_OVERHEAD_PERCENT),
		.vcpu_ratio = (int64_t)state_setting_number(state, SET_PLACEMENT_VCPU_RATIO),
	};
}

static void node_capacity(const Wire__Node *node, struct terms terms, int64_t *ret)
{
	static const Wire__NodeFacts nothing = WIRE__NODE_FACTS__INIT;
	const Wire__NodeFacts *facts = node->facts ? node->facts : &nothing;

	memset(ret, 0, PLAN_RESOURCES * sizeof(*ret));
	ret[PLAN_MEMORY] = clamp_amount(facts->memory_mib);
	ret[PLAN_PAGES_2M] = clamp_amount(facts->pages_2m_mib);
	ret[PLAN_PAGES_1G] = clamp_amount(facts->pages_1g_mib);
	ret[PLAN_VCPUS] = terms.vcpu_ratio
				  ? clamp_amount(facts->cpus * (uint64_t)terms.vcpu_ratio)
				  : PLAN_ANY;
}

void node_usage_has(const struct state *state, const Wire__Node *node, int64_t ret[PLAN_RESOURCES])
{
	node_capacity(node, usage_terms(state), ret);
}

static int64_t larger_amount(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

enum plan_resource node_usage_memory_of(const Wire__Essence *essence)
{
	return essence->page_mib == 0	 ? PLAN_MEMORY
	       : essence->page_mib == 2 ? PLAN_PAGES_2M
					 : PLAN_PAGES_1G;
}

/* The guest alone. */
static void add_guest(const Wire__Essence *essence, int64_t *takes)
{
	enum plan_resource memory = node_usage_memory_of(essence);

	takes[memory] = larger_amount(takes[memory], clamp_amount(essence->memory_mib));
	takes[PLAN_VCPUS] = larger_amount(takes[PLAN_VCPUS], essence->vcpus);
}

static int64_t cpu_of(const struct vm_load *load)
{
	return load ? load->expected : 0;
}

int64_t node_usage_deviation(const struct loads *loads, const Wire__Vm *vm)
{
	const struct vm_load *load = loads_last_of_vm(loads, vm->id);

	return load ? load->deviation : 0;
}

int64_t node_usage_cpu(const struct loads *loads, const Wire__Vm *vm)
{
	return cpu_of(loads_last_of_vm(loads, vm->id));
}

/*
 * Ordinary memory that a QEMU has beyond that is in use, whatever was reckoned. In steps, so that
 * VMs which wait for room do not get another reason with each report. The next QEMU of the VM
 * begins anew; and one that is given less than the last one is not held against that until it is
 * reported.
 */
enum { BEYOND_STEP_MIB = 128 };

static int64_t excess_resident_mib(const struct vm_load *load, const Wire__Vm *vm, int64_t reckoned)
{
	const Wire__Essence *essence = vm_in_force(vm);
	bool known = load && vm->n_maybe && essence && load->of_mib == essence->memory_mib;
	int64_t resident = known ? clamp_amount(load->resident_mib) : 0;

	return resident <= reckoned ? 0
				    : (resident - reckoned + BEYOND_STEP_MIB - 1) /
					      BEYOND_STEP_MIB * BEYOND_STEP_MIB;
}

/*
 * After an edit its process still has what it was started with, also on another node: that is what
 * it takes as long as it runs or is saved, and what the edit gives it only from its next start on.
 * foreseen: room for both. All that it may have counts, whatever its balloon holds of it: the guest
 * can take that back at any time. Memory that is being added may be there already.
 */
static void vm_demand(const Wire__Vm *vm, struct terms terms, const struct vm_load *load,
		      bool foreseen, int64_t *ret)
{
	bool starts = vm->phase == WIRE__VM__PHASE__OFF && vm->n_maybe == 0;
	const Wire__Essence *runs = starts ? NULL : vm->live;
	int64_t memory;

	memset(ret, 0, PLAN_RESOURCES * sizeof(*ret));
	if (runs)
		add_guest(runs, ret);
	if (vm->essence && (!runs || foreseen))
		add_guest(vm->essence, ret);
	if (vm->change)
		add_guest(vm->change->essence, ret);
	memory = larger_amount(ret[PLAN_MEMORY],
			       larger_amount(ret[PLAN_PAGES_2M], ret[PLAN_PAGES_1G]));
	/* QEMU's own needs are ordinary memory, whatever the guest's is. */
	ret[PLAN_MEMORY] += terms.overhead_mib + memory / 100 * terms.overhead_percent;
	ret[PLAN_MEMORY] = clamp_amount(
		(uint64_t)(ret[PLAN_MEMORY] + excess_resident_mib(load, vm, ret[PLAN_MEMORY])));
	ret[PLAN_CPU] = cpu_of(load);
	ret[PLAN_CPU_VARIANCE] = load ? (int64_t)load->deviation * load->deviation : 0;
}

void node_usage_takes(const struct state *state, const struct loads *loads, const Wire__Vm *vm,
		      int64_t ret[PLAN_RESOURCES])
{
	vm_demand(vm, usage_terms(state), loads_last_of_vm(loads, vm->id), false, ret);
}

void node_usage_takes_next(const struct state *state, const struct loads *loads, const Wire__Vm *vm,
			   int64_t ret[PLAN_RESOURCES])
{
	vm_demand(vm, usage_terms(state), loads_last_of_vm(loads, vm->id), true, ret);
}

int64_t node_usage_others(const struct loads *loads, const Wire__Node *node)
{
	const struct node_load *load = loads_last_of_node(loads, (uint32_t)node->id);

	return load ? load_average(&load->own, LOAD_CPU, LOAD_WINDOWS) : 0;
}

/*
 * Room is kept for migrations that wait for their turn: earlier requests go first. A VM that has to
 * start goes before all of them.
 */
static bool is_kept(const Wire__Vm *waiting, const Wire__Vm *judged)
{
	return waiting->queued && waiting != judged && judged &&
	       judged->phase == WIRE__VM__PHASE__RUN &&
	       (!judged->queued || waiting->op < judged->op);
}

uint64_t node_usage_on(const Wire__Vm *vm, const Wire__Vm *judged)
{
	uint64_t on = is_kept(vm, judged) ? plan_bit(vm->queued->to) : 0;

	for (size_t i = 0; i < vm->n_maybe; i++)
		on |= plan_bit(vm->maybe[i]->node);
	return on;
}

void node_usage_left(const struct state *state, const struct loads *loads, const Wire__Node *node,
		     const Wire__Vm *judged, int64_t ret[PLAN_RESOURCES])
{
	struct terms by = usage_terms(state);
	int64_t of_vm[PLAN_RESOURCES];

	node_capacity(node, by, ret);
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (!(node_usage_on(vm, judged) & plan_bit((uint32_t)node->id)))
			continue;
		vm_demand(vm, by, loads_last_of_vm(loads, vm->id), false, of_vm);
		for (int r = 0; r < PLAN_RESOURCES; r++)
			ret[r] -= of_vm[r];
	}
}

uint64_t node_usage_memory_digest(const struct state *state, const struct loads *loads)
{
	struct terms by = usage_terms(state);
	uint64_t digest = digest_start();
	int64_t takes[PLAN_RESOURCES];

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		vm_demand(vm, by, loads_last_of_vm(loads, vm->id), false, takes);
		digest = digest_add_u64(digest, (uint64_t)takes[PLAN_MEMORY]);
	}
	return digest_finish(digest);
}

int node_usage_priority(const Wire__Vm *vm)
{
	return vm->priority == WIRE__VM__PRIORITY__HIGH	 ? NODE_USAGE_PRIORITY_MAX
	       : vm->priority == WIRE__VM__PRIORITY__LOW ? 0
							 : 1;
}

/*
 * Processors are full when the node is too busy (balance.high_percent): then it takes only VMs for
 * which no other node has the memory. With balance.mode=off they count for nothing.
 */
static int64_t cpu_for_vms(const struct state *state, const Wire__Node *node)
{
	int64_t high = (int64_t)state_setting_number(state, SET_BALANCE_HIGH_PERCENT) * 10;

	return node->facts && balance_mode(state) != BALANCE_OFF ? node->facts->cpus * high : 0;
}

uint64_t node_usage_domain(const struct state *state, uint32_t id)
{
	const Wire__Node *node = state_node(state, id);
	uint64_t nodes = plan_bit(id);

	if (!node || !node->failure_domain[0])
		return nodes;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *other = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (strcmp(other->failure_domain, node->failure_domain) == 0)
			nodes |= plan_bit((uint32_t)other->id);
	}
	return nodes;
}

static void layout_add_node(struct node_usage *layout, const struct state *state,
			    const struct loads *loads, const Wire__Node *node, struct terms terms)
{
	struct plan_node *ret = &layout->nodes[layout->cluster.nodes_n++];

	*ret = (struct plan_node){ .node = (uint32_t)node->id };
	node_capacity(node, terms, ret->has);
	if (node_is_degraded(node, NULL))
		layout->cluster.degraded |= plan_bit(ret->node);
	if (!loads)
		return;
	ret->has[PLAN_CPU] = cpu_for_vms(state, node);
	ret->uses[PLAN_CPU] = node_usage_others(loads, node);
}

static void learn_rules(struct node_usage *layout, const struct state *state, bool devices)
{
	bool by_domain = strcmp(state_setting(state, SET_PLACEMENT_FAILURE_UNIT), "domain") == 0;

	layout->cluster.fails_by_domain = by_domain;
	affinity_learn(state, devices, &layout->rules);
	layout->checks_devices = devices;
	layout->cluster.rules = layout->rules.rules;
	layout->cluster.rules_n = layout->rules.rules_n;
	/* To compare the names of all nodes takes time, which most clusters can save. */
	for (size_t r = 0; r < layout->rules.rules_n && !by_domain; r++)
		by_domain = layout->rules.rules[r].by_domain;
	for (size_t i = 0; by_domain && i < layout->cluster.nodes_n; i++)
		layout->nodes[i].domain =
			plan_lowest(node_usage_domain(state, layout->nodes[i].node));
}

void node_usage_check_devices(struct node_usage *layout, const struct state *state,
			      const Wire__Vm *vm)
{
	const Wire__Essence *essence = vm_in_force(vm);
	struct fixed_ports ports;

	if (layout->checks_devices || !essence)
		return;
	affinity_ports(vm, &ports);
	if (!ports.n && !host_resource_tie(essence))
		return;
	affinity_forget(&layout->rules);
	learn_rules(layout, state, true);
}

/* A VM that has given way returns behind all others, so that no forecast depends on its return. */
static void learn_yielding(struct node_usage *layout, const struct state *state)
{
	_cleanup_(freep) bool *yields = yield_find(state, &layout->rules);

	for (size_t i = 0; yields && i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		layout->vms[i].yields = yields[i];
		layout->vms[i].is_meek = yield_is_meek(vm);
		layout->vms[i].priority = vm->yielded ? -1 : layout->vms[i].priority;
	}
	layout->has_yielders = yields;
}

void node_usage_make(const struct state *state, const struct loads *loads, const Wire__Vm *judged,
		     struct node_usage *ret)
{
	size_t vms_n = state_count(state, WIRE__TABLE__TABLE_VM);
	struct terms by = usage_terms(state);

	*ret = (struct node_usage){ .vms = mem_new_array(struct plan_vm, vms_n) };
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++)
		layout_add_node(ret, state, loads, state_at(state, WIRE__TABLE__TABLE_NODE, i), by);
	for (size_t i = 0; i < vms_n; i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		struct plan_vm *to = &ret->vms[i];

		to->vm = vm->id;
		to->priority = node_usage_priority(vm);
		to->on = node_usage_on(vm, judged);
		vm_demand(vm, by, loads_last_of_vm(loads, vm->id), false, to->takes);
		for (size_t p = 0; p < vm->n_preferred_owners && p < PLAN_PREFERRED; p++)
			to->preferred[p] = vm->preferred_owners[p];
	}
	learn_rules(ret, state, false);
	learn_yielding(ret, state);
	ret->cluster.nodes = ret->nodes;
	ret->cluster.vms = ret->vms;
	ret->cluster.vms_n = vms_n;
}

void node_usage_done(struct node_usage *layout)
{
	free(layout->vms);
	affinity_forget(&layout->rules);
	*layout = (struct node_usage){ 0 };
}

uint32_t node_usage_at(const struct node_usage *layout, uint64_t vm)
{
	size_t low = 0, high = layout->cluster.vms_n;

	while (low + 1 < high) {
		size_t middle = low + (high - low) / 2;

		if (layout->vms[middle].vm <= vm)
			low = middle;
		else
			high = middle;
	}
	assert(low < high && layout->vms[low].vm == vm);
	return (uint32_t)low;
}
