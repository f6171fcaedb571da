/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/balance/pressure_private.h"

#include <stdlib.h>

#include "base/mem.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/migration_network.h"

/* The pause that a migration usually ends with. */
enum { PAUSE_MS = 300 };
/* A node is short of memory if less than this part of it is free, within these bounds. */
enum { RESERVE_PART = 16, RESERVE_LEAST_MIB = 256, RESERVE_MOST_MIB = 8192 };

/* ---- the planner's input ---- */

static int64_t within(uint64_t value, int64_t least, int64_t most)
{
	return value < (uint64_t)least ? least : value > (uint64_t)most ? most : (int64_t)value;
}

static uint64_t fastest_link_mib_s(const struct pressure *pressure, uint32_t from)
{
	uint64_t fastest = 0;

	for (uint32_t to = 1; to <= PLAN_NODES; to++) {
		uint64_t mib_s;

		if (to == from || !pressure->nodes[to - 1])
			continue;
		mib_s = network_estimate_mib_s(pressure->view->state, from, to);
		fastest = mib_s > fastest ? mib_s : fastest;
	}
	/* If it is alone, what it lacks is a destination, and not speed. */
	return fastest ?: UINT64_MAX;
}

/* is_hot: its node has been overloaded for so long that the slow forecast is no excuse. */
static struct offload_load planned_load(const struct load *load, bool is_hot)
{
	struct offload_load ret = { .forecast = load_forecast(load),
				    .now = load->last.of[LOAD_CPU] };
	int64_t least = load_least(load, LOAD_CPU);

	ret.wanted = ret.now;
	if (load->is_booting)
		ret.booting = ret.now;
	else if (!load->model.windows)
		ret.forecast.mean = ret.now;
	else if (is_hot && least > ret.forecast.mean)
		ret.forecast.mean = least;
	return ret;
}

static bool is_node_hot(const struct pressure *pressure, uint32_t node)
{
	return pressure->nodes[node - 1] && pressure_hot_windows(pressure, node) == LOAD_WINDOWS;
}

static void pressure_add_node(struct pressure *pressure, const struct plan_node *node)
{
	const struct node_load *load = pressure->nodes[node->node - 1];
	const struct balance_view *view = pressure->view;

	if (!load)
		return;
	pressure->offload.nodes[node->node - 1] = (struct offload_node){
		.cpu = within(load->told->cpus * UINT64_C(1000), 0, FORECAST_CPU_MOST),
		.load = planned_load(&load->own, is_node_hot(pressure, node->node)),
		.windows = load->past_n,
		.free_mib = within(load->told->free_mib, 0, PLAN_ANY),
		.reserve_mib = within((uint64_t)node->has[PLAN_MEMORY] / RESERVE_PART,
				      RESERVE_LEAST_MIB, RESERVE_MOST_MIB),
	};
	if (load->left_ms && view->now_ms < load->left_ms + loads_window_ms(view->state))
		pressure->unsettled |= plan_bit(node->node);
}

/* The node on which the VM will run when its migration has ended; 0: it runs nowhere. */
static uint32_t node_ahead(const Wire__Vm *vm, uint64_t on)
{
	if (vm->queued && plan_bit(vm->queued->to))
		return vm->queued->to;
	if (vm_phase_moving((enum vm_phase)vm->phase) && (on & ~plan_bit(vm->from)))
		return plan_lowest(on & ~plan_bit(vm->from));
	return on & plan_bit(vm->owner) ? vm->owner : 0;
}

static void pressure_add_vm(struct pressure *pressure, size_t i, const uint64_t *mib_s)
{
	const Wire__Vm *vm = pressure_vm(pressure, i);
	const struct vm_load *load = pressure_vm_load(pressure, vm);
	struct offload_vm *ret = &pressure->offload.vms[i];
	struct plan_vm *planned = &pressure->layout.vms[i];

	*ret = (struct offload_vm){ .node = node_ahead(vm, planned->on), .stays = true };
	if (!ret->node)
		return;
	planned->on |= plan_bit(ret->node);
	if (!load) {
		/* It has just started or arrived, and will probably do what it did before. */
		ret->load.now = ret->load.booting = planned->takes[PLAN_CPU];
		load = loads_last_of_vm(pressure->view->loads, vm->id);
		if (load && load->node != ret->node && pressure->nodes[ret->node - 1])
			pressure->unsettled |= plan_bit(load->node);
		return;
	}
	ret->load = planned_load(&load->load, is_node_hot(pressure, load->node));
	ret->load.wanted = loads_demand(load->told, vm);
	ret->resident_mib = within(load->told->resident_mib, 0, PLAN_ANY);
	if (load->node != ret->node) {
		pressure->unsettled |= plan_bit(load->node);
		pressure->offload.nodes[ret->node - 1].free_mib -= ret->resident_mib;
	} else if (mib_s[ret->node - 1]) {
		ret->stays = load->load.is_booting || planned->on != plan_bit(ret->node);
		ret->move_ms = (uint32_t)within(
			loads_touched_mib(load, vm) * 1000 / mib_s[ret->node - 1], 0, UINT32_MAX);
		ret->pause_ms = PAUSE_MS;
		node_usage_check_devices(&pressure->layout, pressure->view->state, vm);
	}
}

static struct offload *pressure_offload(struct pressure *pressure)
{
	const struct plan_cluster *cluster = &pressure->layout.cluster;
	const struct balance_view *view = pressure->view;
	struct offload *offload = &pressure->offload;
	uint64_t mib_s[PLAN_NODES] = { 0 };	/* 0: no VM has a reason to leave the node */

	if (offload->assignment)
		return offload;
	for (size_t i = 0; i < pressure->signs_n; i++) {
		uint32_t node = pressure->signs[i].need.node;

		if (!mib_s[node - 1])
			mib_s[node - 1] = fastest_link_mib_s(pressure, node);
	}
	node_usage_make(view->state, view->loads, NULL, &pressure->layout);
	offload->vms = mem_new_array(struct offload_vm, cluster->vms_n);
	for (size_t i = 0; i < cluster->nodes_n; i++)
		pressure_add_node(pressure, &cluster->nodes[i]);
	for (size_t i = 0; i < cluster->vms_n; i++)
		pressure_add_vm(pressure, i, mib_s);
	offload->assignment = assignment_new(cluster);
	offload_begin(offload);
	pressure_weigh_signs(pressure);
	return offload;
}

struct pressure *pressure_new(const struct balance_view *view)
{
	struct pressure *pressure = mem_new(struct pressure);

	pressure->view = view;
	pressure_read_signs(pressure);
	if (pressure->signs_n)
		pressure_offload(pressure);
	return pressure;
}

void pressure_free(struct pressure *pressure)
{
	if (pressure->offload.assignment) {
		offload_done(&pressure->offload);
		assignment_free(pressure->offload.assignment);
		node_usage_done(&pressure->layout);
	}
	free(pressure->offload.vms);
	free(pressure->signs);
	free(pressure);
}

/* ---- answers ---- */

bool pressure_next(struct pressure *pressure, const struct movable *movable,
		   struct balance_move *ret)
{
	struct offload_move move;

	for (size_t i = 0; i < pressure->signs_n; i++) {
		struct sign *sign = &pressure->signs[i];

		if (sign->is_futile || sign->is_exhausted || !pressure_sign_holds(pressure, sign))
			continue;
		if (offload_find(&pressure->offload, &sign->need, movable, &move) ==
		    OFFLOAD_FOUND) {
			pressure_describe_move(pressure, sign, &move, ret);
			return true;
		}
		/* Later moves of this round take room away more often than they make any. */
		sign->is_exhausted = true;
	}
	return false;
}

void pressure_moved(struct pressure *pressure, uint32_t vm, uint32_t to)
{
	struct offload *offload = pressure_offload(pressure);

	pressure->unsettled |= plan_bit(offload->vms[vm].node);
	offload_moved(offload, vm, to);
}

uint64_t pressure_calm(struct pressure *pressure, uint32_t vm, uint64_t among)
{
	return offload_calm(pressure_offload(pressure), vm, among);
}

size_t pressure_unrelieved(struct pressure *pressure, const struct movable *movable,
			   struct balance_finding *ret, size_t max)
{
	uint64_t covered = pressure->unsettled;	/* nodes whose CPU load needs no more words */
	uint64_t named[LOAD_FIGURES] = { 0 };	/* nodes whose worst VM stands for the others */
	struct offload_move move;
	size_t n = 0;

	for (size_t i = 0; i < pressure->signs_n && n < max; i++) {
		const struct sign *sign = &pressure->signs[i];
		uint64_t busy = sign->figure == LOAD_CPU ? plan_bit(sign->need.node) : 0;
		enum offload_outcome outcome = OFFLOAD_NO_USE;

		if (sign->need.kind == OFFLOAD_RISK || sign->figure == LOAD_IO_WAIT ||
		    (covered & busy) || !pressure_sign_holds(pressure, sign))
			continue;
		covered |= busy;
		if (sign->is_futile && sign->need.vm != OFFLOAD_NO_VM) {
			if (named[sign->figure] & plan_bit(sign->need.node))
				continue;
			named[sign->figure] |= plan_bit(sign->need.node);
		}
		if (!sign->is_futile)
			outcome = offload_find(&pressure->offload, &sign->need, movable, &move);
		if (outcome != OFFLOAD_FOUND)
			pressure_describe_finding(pressure, sign, outcome, &ret[n++]);
	}
	return n;
}

size_t pressure_slow_disks(const struct pressure *pressure, struct balance_finding *ret, size_t max)
{
	uint64_t covered = 0;
	size_t n = 0;

	for (size_t i = 0; i < pressure->signs_n && n < max; i++) {
		const struct sign *sign = &pressure->signs[i];

		if (sign->figure != LOAD_IO_WAIT || (covered & plan_bit(sign->need.node)))
			continue;
		covered |= plan_bit(sign->need.node);
		pressure_describe_finding(pressure, sign, OFFLOAD_NO_USE, &ret[n++]);
	}
	return n;
}

bool pressure_measure(const struct balance_view *view, const Wire__Relief *relief, uint32_t from,
		      uint32_t *ret_value)
{
	const struct node_load *node =
		plan_bit(from) ? loads_node(view->loads, view->state, from, view->now_ms) : NULL;
	const struct vm_load *vm = loads_vm(view->loads, view->state, relief->vm, view->now_ms);
	const struct load *waits = vm ? &vm->load : node && !relief->vm ? &node->load : NULL;
	uint32_t window_ms = loads_window_ms(view->state);

	if (relief->measure == WIRE__RELIEF__MEASURE__CPU && node && node->told->cpus)
		*ret_value = load_present(&node->load, LOAD_CPU, window_ms) / node->told->cpus;
	else if (relief->measure == WIRE__RELIEF__MEASURE__CPU_WAIT && waits)
		*ret_value = load_present(waits, LOAD_CPU_WAIT, window_ms);
	else if (relief->measure == WIRE__RELIEF__MEASURE__MEMORY_WAIT && waits)
		*ret_value = load_present(waits, LOAD_MEMORY_WAIT, window_ms);
	else
		return false;
	return true;
}
