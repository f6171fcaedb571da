/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When a node or a VM counts as overloaded, and whether its node is to blame. */
#include "clusterd/core/balance/pressure_private.h"

#include <stdlib.h>

#include "base/mem.h"
#include "clusterd/core/state/settings.h"
#include "wire/strain.h"

/* A node is at risk only if it was above `low` in LOAD_WINDOWS of so many. A spike is in two. */
enum { RECENT_WINDOWS = 12 };
/* On a node that is prone to spikes, saturation has to outlast them, unless it is extreme. */
enum { SPIKE_WINDOWS = 2, EXTREME_DEMAND = 1500 };
/* A busy disk is no fault. So this is the limit for a VM that has none of its own. */
enum { IO_WAIT_LIMIT = 500 };
/* One move relieves all VMs of a node, so only those that suffer most are looked after. */
enum { SUFFERERS_MOST = 4 };

static uint32_t setting_permille(const struct pressure *pressure, enum setting_id percent)
{
	return (uint32_t)state_setting_number(pressure->view->state, percent) * 10;
}

static uint32_t wait_limit(const struct pressure *pressure, const Wire__Vm *vm,
			   enum load_figure figure)
{
	uint32_t cpu = vm->max_cpu_wait * 10, memory = vm->max_memory_wait * 10;

	if (figure == LOAD_CPU_WAIT)
		return cpu ? cpu : setting_permille(pressure, SET_BALANCE_WAIT_PERCENT);
	if (figure == LOAD_MEMORY_WAIT)
		return memory ? memory
			      : setting_permille(pressure, SET_BALANCE_MEMORY_WAIT_PERCENT);
	cpu = cpu && cpu < IO_WAIT_LIMIT ? cpu : IO_WAIT_LIMIT;
	return memory && memory < cpu ? memory : cpu;
}

static struct sign *add_sign(struct pressure *pressure, enum load_figure figure,
			     struct offload_need need)
{
	uint64_t lasted_ms = (uint64_t)LOAD_WINDOWS * loads_window_ms(pressure->view->state);

	if (pressure->signs_n == pressure->signs_room) {
		pressure->signs_room = 2 * pressure->signs_room + PLAN_NODES;
		pressure->signs = mem_resize(pressure->signs, pressure->signs_room,
					     sizeof(*pressure->signs));
	}
	pressure->signs[pressure->signs_n] =
		(struct sign){ .need = need, .figure = figure, .lasted_ms = lasted_ms };
	return &pressure->signs[pressure->signs_n++];
}

/* ---- nodes ---- */

unsigned pressure_hot_windows(const struct pressure *pressure, uint32_t node)
{
	const struct node_load *load = pressure->nodes[node - 1];
	unsigned n = 0;

	while (n < load->load.full_n && load->past[n] > pressure->offload.high)
		n++;
	return n;
}

static bool is_often_above(const struct node_load *load, unsigned limit)
{
	unsigned n = 0;

	for (unsigned i = 0; i < RECENT_WINDOWS; i++)
		n += load->past[i] > limit;
	return load->load.full_n && load->past[0] > limit &&
	       (n >= LOAD_WINDOWS || n == load->past_n);
}

static bool fell_below(const struct node_load *load, unsigned window, unsigned level)
{
	return load->past[window] >= level && load->past[window - 1] < level;
}

/*
 * Has saturation ended by itself lately, or have several overloads come and gone? The first alone
 * would rarely be seen, because saturation is relieved before it can end.
 */
static bool is_prone_to_spikes(const struct node_load *load, unsigned high)
{
	unsigned ended = 0;

	for (unsigned i = 1; i < load->past_n; i++) {
		bool was_relieved = load->departures >> i & 3;

		ended += fell_below(load, i, high + 1);
		if (ended > 1 || (fell_below(load, i, STRAIN_CPU) && !was_relieved))
			return true;
	}
	return false;
}

static void read_cpu(struct pressure *pressure, uint32_t node, const struct node_load *load)
{
	struct offload_need need = { .kind = OFFLOAD_SEVERE, .node = node, .vm = OFFLOAD_NO_VM };
	unsigned high = pressure->offload.high, low = pressure->offload.low;
	uint32_t usage = load->told->cpu / load->told->cpus;

	/* No usage exceeds 100 %, so that threshold turns these signs off. */
	if (high >= 1000 || usage <= low)
		return;
	if (usage > high && load->cpu_strain_ms >= loads_severe_ms(pressure->view->state))
		add_sign(pressure, LOAD_CPU, need)->lasted_ms = load->cpu_strain_ms;
	need.kind = OFFLOAD_HOT;
	if (usage > high && pressure_hot_windows(pressure, node) == LOAD_WINDOWS)
		add_sign(pressure, LOAD_CPU, need);
	need.kind = OFFLOAD_RISK;
	if (is_often_above(load, low))
		add_sign(pressure, LOAD_CPU, need);
}

static void read_memory(struct pressure *pressure, uint32_t node, const struct node_load *load)
{
	struct offload_need need = { OFFLOAD_MEMORY, node, OFFLOAD_NO_VM,
				     load->load.last.of[LOAD_MEMORY_WAIT],
				     setting_permille(pressure, SET_BALANCE_MEMORY_WAIT_PERCENT) };

	if (need.wait <= need.limit)
		return;
	pressure->offload.pressed |= plan_bit(node);
	if (load_least(&load->load, LOAD_MEMORY_WAIT) > need.limit) {
		need.wait = load_average(&load->load, LOAD_MEMORY_WAIT, LOAD_WINDOWS);
		add_sign(pressure, LOAD_MEMORY_WAIT, need);
	} else if (load->memory_strain_ms >= loads_severe_ms(pressure->view->state)) {
		need.wait = (uint32_t)(load->memory_waited_us / load->memory_strain_ms);
		if (need.wait > need.limit)
			add_sign(pressure, LOAD_MEMORY_WAIT, need)->lasted_ms =
				load->memory_strain_ms;
	}
}

/* ---- VMs ---- */

static void read_wait(struct pressure *pressure, const struct vm_load *load,
		      enum load_figure figure)
{
	const struct state *state = pressure->view->state;
	const Wire__Vm *vm = state_vm(state, load->told->vm);
	struct offload_need need = { .node = load->node };

	if (!vm || vm->phase != WIRE__VM__PHASE__RUN || vm->owner != load->node ||
	    !pressure->nodes[load->node - 1] ||
	    !load_is_known(&load->load, loads_window_ms(state), pressure->view->now_ms))
		return;
	need.limit = wait_limit(pressure, vm, figure);
	if (load_least(&load->load, figure) <= need.limit)
		return;
	need.kind = figure == LOAD_MEMORY_WAIT ? OFFLOAD_MEMORY : OFFLOAD_WAIT;
	need.vm = (uint32_t)state_lower(state, WIRE__TABLE__TABLE_VM, vm->id);
	need.wait = load_average(&load->load, figure, LOAD_WINDOWS);
	add_sign(pressure, figure, need);
}

void pressure_read_signs(struct pressure *pressure)
{
	enum { LOWEST_LIMIT = 10 };
	const struct balance_view *view = pressure->view;
	const struct vm_load *vm;

	pressure->offload.high = setting_permille(pressure, SET_BALANCE_HIGH_PERCENT);
	pressure->offload.low = setting_permille(pressure, SET_BALANCE_LOW_PERCENT);
	/* An earlier release has accepted any pair. */
	if (pressure->offload.low > pressure->offload.high)
		pressure->offload.low = pressure->offload.high;
	for (uint32_t id = 1; id <= PLAN_NODES; id++) {
		const struct node_load *load = loads_node(view->loads, view->state, id,
							  view->now_ms);

		if (!load || !load->told->cpus || !state_node(view->state, id))
			continue;
		pressure->nodes[id - 1] = load;
		read_cpu(pressure, id, load);
		read_memory(pressure, id, load);
	}
	idmap_each(&view->loads->vms, i, vm)
		for (enum load_figure f = LOAD_CPU_WAIT; f < LOAD_FIGURES; f++)
			if (vm->load.last.of[f] > LOWEST_LIMIT)
				read_wait(pressure, vm, f);
}

/* ---- who is to blame ---- */

/* Has another VM of the node a comparable wait? Then no limit of a single VM explains it. */
static bool is_wait_shared(const struct pressure *pressure, const struct sign *sign)
{
	const struct node_vms *of = &pressure->offload.node_vms;
	unsigned waiting = 0;

	for (size_t t = of->first[sign->need.node - 1];
	     t < of->first[sign->need.node] && waiting < 2; t++) {
		const struct vm_load *load =
			pressure_vm_load(pressure, pressure_vm(pressure, of->vms[t]));

		waiting += of->vms[t] == sign->need.vm ||
			   (load && load->load.last.of[sign->figure] > sign->need.wait / 4);
	}
	return waiting >= 2;
}

static bool is_node_to_blame(const struct pressure *pressure, const struct sign *sign)
{
	const struct offload *offload = &pressure->offload;
	const struct offload_node *node = &offload->nodes[sign->need.node - 1];

	switch (sign->figure) {
	case LOAD_CPU_WAIT:
		return offload_is_crowded(offload, sign->need.vm) &&
		       (node->load.now * 1000 > node->cpu * OFFLOAD_LOW ||
			node->load.now * 1000 > node->cpu * offload->low ||
			is_wait_shared(pressure, sign));
	case LOAD_MEMORY_WAIT:
		return node->free_mib < node->reserve_mib || is_wait_shared(pressure, sign);
	default:
		return sign->figure == LOAD_CPU;
	}
}

static int compare_signs(const void *first, const void *second)
{
	const struct sign *a = first, *b = second;

	if (a->need.kind != b->need.kind)
		return a->need.kind < b->need.kind ? -1 : 1;
	if (a->urgency != b->urgency)
		return a->urgency > b->urgency ? -1 : 1;
	if (a->need.node != b->need.node)
		return a->need.node < b->need.node ? -1 : 1;
	if (a->need.vm != b->need.vm)
		return a->need.vm < b->need.vm ? -1 : 1;
	return (int)a->figure - (int)b->figure;
}

static int64_t urgency_of(const struct pressure *pressure, const struct offload_need *need)
{
	const struct offload_node *node = &pressure->offload.nodes[need->node - 1];

	/* A node's own wait goes before those of its VMs. */
	if (need->limit)
		return need->wait * 1000 / need->limit +
		       (need->vm == OFFLOAD_NO_VM ? INT32_MAX : 0);
	return node->load.now * 1000 / node->cpu +
	       (need->kind == OFFLOAD_RISK
			? offload_chance(&pressure->offload, need->node, OFFLOAD_NO_VM)
			: 0);
}

void pressure_weigh_signs(struct pressure *pressure)
{
	unsigned sufferers[PLAN_NODES][LOAD_FIGURES] = { { 0 } };
	size_t kept = 0;

	if (!pressure->signs_n)
		return;
	for (size_t i = 0; i < pressure->signs_n; i++)
		pressure->signs[i].urgency = urgency_of(pressure, &pressure->signs[i].need);
	qsort(pressure->signs, pressure->signs_n, sizeof(*pressure->signs), compare_signs);
	for (size_t i = 0; i < pressure->signs_n; i++) {
		struct sign *sign = &pressure->signs[i];
		unsigned *count = &sufferers[sign->need.node - 1][sign->figure];

		if (*count == SUFFERERS_MOST ||
		    (sign->need.vm != OFFLOAD_NO_VM && !pressure->offload.vms[sign->need.vm].node))
			continue;
		sign->is_futile = !is_node_to_blame(pressure, sign);
		if (!sign->is_futile && sign->figure != LOAD_CPU) {
			pressure->offload.pressed |= plan_bit(sign->need.node);
			++*count;
		}
		pressure->signs[kept++] = *sign;
	}
	pressure->signs_n = kept;
}

bool pressure_sign_holds(const struct pressure *pressure, const struct sign *sign)
{
	const struct offload *offload = &pressure->offload;
	const struct offload_node *node = &offload->nodes[sign->need.node - 1];
	int64_t demand = (node->load.now - node->load.booting) * 1000 / node->cpu;
	uint64_t window_ms = loads_window_ms(pressure->view->state);

	switch (sign->need.kind) {
	case OFFLOAD_SEVERE:
		if (sign->lasted_ms <= SPIKE_WINDOWS * window_ms &&
		    is_prone_to_spikes(pressure->nodes[sign->need.node - 1], offload->high))
			return demand >= EXTREME_DEMAND;
		return demand >= STRAIN_CPU;
	case OFFLOAD_HOT:
		return demand > offload->high &&
		       node->load.forecast.mean * 1000 > node->cpu * offload->high;
	case OFFLOAD_RISK:
		return demand > offload->low;
	default:
		/* Waits are hard to predict, so the effect of one move is measured first. */
		return !(pressure->unsettled & plan_bit(sign->need.node));
	}
}
