/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/balance/pressure.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/settings.h"
#include "clusterd/core/vm/migration_network.h"
#include "messages/cluster.h"
#include "placement/offload.h"

/* The speed of a link that no migration has used yet, and the pause that one usually ends with. */
enum { SPEED_MIB_S = 100, PAUSE_MS = 300 };

struct pressure {
	const struct balance_view *view;
	struct node_usage layout;
	struct offload_vm *vms;
	struct offload offload;
	uint64_t known;			/* nodes whose load is */
	struct assignment *assignment;	/* NULL until it is needed */
	bool is_felt;
	unsigned wait;			/* thousandths that a VM may have to wait */
};

static unsigned setting_permille(const struct state *state, enum setting_id percent)
{
	return (unsigned)state_setting_number(state, percent) * 10;
}

/* Over the slowest link that it may go by. */
static uint32_t move_ms(const struct state *state, const Wire__Vm *vm, const struct vm_load *load)
{
	uint64_t slowest = 0, ms;

	for (uint32_t to = 1; to <= PLAN_NODES; to++) {
		uint64_t speed = network_speed(state, vm->owner, to);

		slowest = speed && (!slowest || speed < slowest) ? speed : slowest;
	}
	slowest = slowest >> 20 ? slowest >> 20 : SPEED_MIB_S;
	ms = loads_touched_mib(load, vm) * 1000 / slowest;
	return ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
}

static void pressure_add_vm(struct pressure *pressure, size_t i)
{
	const struct state *state = pressure->view->state;
	const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
	const struct vm_load *load = loads_vm(pressure->view->loads, state, vm->id,
					      pressure->view->now_ms);
	struct offload_vm *ret = &pressure->vms[i];
	struct load_report lately;

	ret->leaves = vm_phase_moving((enum vm_phase)vm->phase) ? vm->from : 0;
	/* The load of a VM without a report counts as its node's own. */
	pressure->layout.vms[i].takes[PLAN_CPU] = 0;
	if (!load)
		return;
	lately = load_lately(&load->load);
	pressure->layout.vms[i].takes[PLAN_CPU] = lately.cpu;
	ret->peak = lately.peak;
	ret->wait = lately.wait;
	ret->waits = offload_waits(&load->load, pressure->wait);
	if (ret->waits)
		pressure->offload.pressed |= plan_bit(vm->owner);
	ret->may = ret->waits || (pressure->offload.hot & plan_bit(vm->owner));
	if (!ret->may)
		return;
	ret->move_ms = move_ms(state, vm, load);
	ret->pause_ms = PAUSE_MS;
	node_usage_check_devices(&pressure->layout, state, vm);
}

static void pressure_add_node(struct pressure *pressure, size_t i)
{
	struct plan_node *node = &pressure->layout.nodes[i];
	const struct balance_view *view = pressure->view;
	const struct node_load *load = loads_node(view->loads, view->state, node->node,
						  view->now_ms);

	if (!load)
		return;
	node->has[PLAN_CPU] = load->told->cpus * INT64_C(1000);
	node->uses[PLAN_CPU] = load->others;
	pressure->known |= plan_bit(node->node);
}

/* False: there is none. */
static bool find_hot(struct pressure *pressure)
{
	const struct balance_view *view = pressure->view;
	const struct vm_load *vm;

	for (uint32_t id = 1; id <= PLAN_NODES; id++) {
		const struct node_load *load = loads_node(view->loads, view->state, id,
							  view->now_ms);

		if (load && offload_is_hot(&load->load, load->told->cpus * INT64_C(1000),
					   pressure->offload.high))
			pressure->offload.hot |= plan_bit(id);
	}
	if (pressure->offload.hot)
		return true;
	idmap_each(&view->loads->vms, i, vm)
		if (offload_waits(&vm->load, pressure->wait))
			return true;
	return false;
}

/* ---- what comes of it ---- */

static void say_why(const struct pressure *pressure, const struct plan_step *step, char *why,
		    size_t size)
{
	const char *from = node_name(pressure->view->state, step->from);
	char window[TEXT_QUANTITY_SIZE];
	uint64_t ms = loads_window_ms(pressure->view->state) * UINT64_C(3);

	text_format_ms(window, ms);
	if (step->reason == PLAN_WAITS)
		snprintf(why, size, MSG_BALANCE_WAITED, from, pressure->vms[step->vm].wait / 10,
			 window);
	else
		snprintf(why, size, MSG_BALANCE_BUSY, from, step->load_before / 10, window,
			 step->load_after / 10);
}

static struct assignment *pressure_assignment(struct pressure *pressure)
{
	if (pressure->assignment)
		return pressure->assignment;
	node_usage_make(pressure->view->state, pressure->view->loads, NULL, &pressure->layout);
	pressure->vms = mem_new_array(struct offload_vm, pressure->layout.cluster.vms_n);
	pressure->offload.vms = pressure->vms;
	for (size_t i = 0; i < pressure->layout.cluster.vms_n; i++)
		pressure_add_vm(pressure, i);
	for (size_t i = 0; i < pressure->layout.cluster.nodes_n; i++)
		pressure_add_node(pressure, i);
	pressure->assignment = assignment_new(&pressure->layout.cluster);
	pressure->assignment->nodes &= pressure->known;
	return pressure->assignment;
}

struct pressure *pressure_new(const struct balance_view *view)
{
	struct pressure *pressure = mem_new(struct pressure);

	pressure->view = view;
	pressure->offload.high = setting_permille(view->state, SET_BALANCE_HIGH_PERCENT);
	pressure->offload.low = setting_permille(view->state, SET_BALANCE_LOW_PERCENT);
	pressure->offload.moves = 1;
	pressure->wait = setting_permille(view->state, SET_BALANCE_WAIT_PERCENT);
	pressure->is_felt = find_hot(pressure);
	return pressure;
}

void pressure_free(struct pressure *pressure)
{
	if (pressure->assignment) {
		assignment_free(pressure->assignment);
		node_usage_done(&pressure->layout);
	}
	free(pressure->vms);
	free(pressure);
}

bool pressure_next(struct pressure *pressure, const struct movable *movable,
		   struct balance_move *ret)
{
	struct assignment *assignment;
	struct plan plan = { 0 };
	struct plan_step *step;

	if (!pressure->is_felt)
		return false;
	assignment = pressure_assignment(pressure);
	for (uint32_t v = 0; v < pressure->layout.cluster.vms_n; v++)
		if (pressure->vms[v].may)
			pressure->layout.vms[v].moves = movable_nodes(movable, v);
	offload_plan(assignment, &pressure->offload, &plan);
	if (!plan.steps_n)
		return false;
	step = plan.steps;
	assignment_set(assignment, step->vm, plan_bit(step->from));
	*ret = (struct balance_move){ .vm = pressure->layout.vms[step->vm].vm, .from = step->from,
				      .to = step->to, .relief = WIRE__RELIEF__INIT };
	ret->cause = step->reason == PLAN_WAITS ? WIRE__VM_MOVE__CAUSE__WAIT
						: WIRE__VM_MOVE__CAUSE__LOAD;
	ret->relief.measure = WIRE__RELIEF__MEASURE__CPU;
	ret->relief.before = step->load_before;
	ret->relief.expected = step->load_after;
	say_why(pressure, step, ret->why, sizeof(ret->why));
	plan_free(&plan);
	return true;
}

void pressure_moved(struct pressure *pressure, uint32_t vm, uint32_t to)
{
	struct assignment *assignment = pressure_assignment(pressure);

	pressure->vms[vm].leaves = plan_lowest(assignment->on[vm]);
	assignment_set(assignment, vm, assignment->on[vm] | plan_bit(to));
}

uint64_t pressure_calm(struct pressure *pressure, uint32_t vm, uint64_t among)
{
	const struct assignment *assignment = pressure_assignment(pressure);

	among &= pressure->known & ~pressure->offload.hot & ~pressure->offload.pressed;
	for (uint32_t n = 0; n < PLAN_NODES; n++)
		if ((assignment->use.used[n][PLAN_CPU] + pressure->vms[vm].peak) * 1000 >
		    assignment->node[n].has[PLAN_CPU] * pressure->offload.low)
			among &= ~plan_bit(n + 1);
	return among;
}

size_t pressure_unrelieved(struct pressure *pressure, const struct movable *movable,
			   struct balance_finding *ret, size_t max)
{
	struct balance_move move;
	size_t n = 0;

	if (pressure_next(pressure, movable, &move))
		return 0;
	for (uint64_t hot = pressure->offload.hot; hot && n < max; hot &= hot - 1, n++) {
		ret[n] = (struct balance_finding){ .node = plan_lowest(hot) };
		snprintf(ret[n].text, sizeof(ret[n].text), "%s is overloaded",
			 node_name(pressure->view->state, ret[n].node));
	}
	return n;
}

bool pressure_measure(const struct balance_view *view, const Wire__Relief *relief, uint32_t from,
		      uint32_t *ret_value)
{
	const struct node_load *load = loads_node(view->loads, view->state, from, view->now_ms);

	if (!load || !load->told->cpus || relief->measure != WIRE__RELIEF__MEASURE__CPU)
		return false;
	*ret_value = load->told->cpu / load->told->cpus;
	return true;
}
