/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/balance/balance.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/settings.h"
#include "clusterd/core/trouble/guest_state.h"
#include "clusterd/core/vm/migration_network.h"
#include "messages/cluster.h"
#include "placement/offload.h"

/* The speed of a link that no migration has used yet, and the pause that one usually ends with. */
enum { SPEED_MIB_S = 100, PAUSE_MS = 300 };
enum { HOUR_MS = 3600 * 1000 };
/* To look where a VM can go takes microseconds for each node, and the daemon waits for that. */
enum { JUDGED_MOST = 500 };

enum balance_mode balance_mode(const struct state *state)
{
	const char *word = state_setting(state, SET_BALANCE_MODE);

	return strcmp(word, "automatic") == 0 ? BALANCE_AUTOMATIC
	       : strcmp(word, "off") == 0     ? BALANCE_OFF
					      : BALANCE_RECOMMEND;
}

/* ---- what came before ---- */

static struct offload_past past_of(const Wire__Vm *vm)
{
	return vm->relieved ? (struct offload_past){ vm->relieved->moved_ms, vm->relieved->times,
						     vm->relieved->left }
			    : (struct offload_past){ 0 };
}

void balance_note(Wire__Vm *vm, uint32_t from, uint64_t clock_ms)
{
	struct offload_past past = past_of(vm);
	Wire__Relieved relieved = WIRE__RELIEVED__INIT;

	offload_note(&past, from, clock_ms);
	relieved.moved_ms = past.moved_ms;
	relieved.times = past.times;
	relieved.left = past.left;
	record_message((ProtobufCMessage **)&vm->relieved, &relieved.base);
}

/* How many more may be moved in this hour. */
static unsigned moves_left_this_hour(const struct balance_view *view)
{
	uint64_t left = state_setting_number(view->state, SET_BALANCE_MOVES_PER_HOUR);

	for (size_t i = 0; i < state_count(view->state, WIRE__TABLE__TABLE_VM) && left; i++) {
		const Wire__Vm *vm = state_at(view->state, WIRE__TABLE__TABLE_VM, i);

		left -= vm->relieved && view->clock_ms < vm->relieved->moved_ms + HOUR_MS;
	}
	return (unsigned)left;
}

/* ---- what there is ---- */

struct context {
	const struct balance_view *view;
	struct node_usage layout;
	struct offload_vm *vms;
	struct offload offload;
	uint64_t known;			/* nodes whose load is */
	unsigned judged;		/* VMs of which it was looked where they could go */
	unsigned wait;			/* thousandths that a VM may have to wait */
};

static unsigned setting_permille(const struct state *state, enum setting_id percent)
{
	return (unsigned)state_setting_number(state, percent) * 10;
}

static bool vm_is_resting(const struct balance_view *view, const Wire__Vm *vm)
{
	struct offload_past past = past_of(vm);

	return offload_rests_ms(&past, view->clock_ms) != 0;
}

/* Does nothing speak against moving it now? */
static bool may_move(const struct balance_view *view, const Wire__Vm *vm)
{
	return vm->phase == WIRE__VM__PHASE__RUN && vm->n_maybe == 1 && !vm->queued &&
	       vm->wanted != WIRE__VM__WANTED__STOPPED && !vm->unmanaged && !vm->no_ha &&
	       !vm->no_balance && vm->action == WIRE__VM__ACTION__NO_ACTION &&
	       !guest_state_is_own(vm) && !vm_is_resting(view, vm);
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

static void context_add_vm(struct context *context, size_t i)
{
	const struct state *state = context->view->state;
	const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
	const struct vm_load *load = loads_vm(context->view->loads, state, vm->id,
					      context->view->now_ms);
	struct offload_vm *ret = &context->vms[i];
	struct offload_past past = past_of(vm);
	struct load_report lately;

	ret->leaves = vm_phase_moving((enum vm_phase)vm->phase) ? vm->from : 0;
	/* The load of a VM without a report counts as its node's own. */
	context->layout.vms[i].takes[PLAN_CPU] = 0;
	if (!load)
		return;
	lately = load_lately(&load->load);
	context->layout.vms[i].takes[PLAN_CPU] = lately.cpu;
	ret->peak = lately.peak;
	ret->wait = lately.wait;
	ret->waits = offload_waits(&load->load, context->wait);
	if (ret->waits)
		context->offload.pressed |= plan_bit(vm->owner);
	ret->may = (ret->waits || (context->offload.hot & plan_bit(vm->owner))) &&
		   context->judged < JUDGED_MOST && may_move(context->view, vm);
	if (!ret->may)
		return;
	ret->move_ms = move_ms(state, vm, load);
	ret->pause_ms = PAUSE_MS;
	ret->left = offload_left(&past, context->view->clock_ms);
	context->layout.vms[i].moves =
		place_movable(state, context->view->ready & ~context->offload.hot, vm);
	context->judged++;
}

static void context_add_node(struct context *context, size_t i)
{
	struct plan_node *node = &context->layout.nodes[i];
	const struct balance_view *view = context->view;
	const struct node_load *load = loads_node(view->loads, view->state, node->node,
						  view->now_ms);

	if (!load)
		return;
	node->has[PLAN_CPU] = load->told->cpus * INT64_C(1000);
	node->uses[PLAN_CPU] = load->others;
	context->known |= plan_bit(node->node);
}

/* False: there is none. */
static bool find_hot(struct context *context)
{
	const struct balance_view *view = context->view;
	const struct vm_load *vm;

	for (uint32_t id = 1; id <= PLAN_NODES; id++) {
		const struct node_load *load = loads_node(view->loads, view->state, id,
							  view->now_ms);

		if (load && offload_is_hot(&load->load, load->told->cpus * INT64_C(1000),
					   context->offload.high))
			context->offload.hot |= plan_bit(id);
	}
	if (context->offload.hot)
		return true;
	idmap_each(&view->loads->vms, i, vm)
		if (offload_waits(&vm->load, context->wait))
			return true;
	return false;
}

/* ---- what comes of it ---- */

static void say_why(const struct context *context, const struct plan_step *step, char *why,
		    size_t size)
{
	const char *from = node_name(context->view->state, step->from);
	char window[TEXT_QUANTITY_SIZE];
	uint64_t ms = loads_window_ms(context->view->state) * UINT64_C(3);

	text_format_ms(window, ms);
	if (step->reason == PLAN_WAITS)
		snprintf(why, size, MSG_BALANCE_WAITED, from, context->vms[step->vm].wait / 10,
			 window);
	else
		snprintf(why, size, MSG_BALANCE_BUSY, from, step->load_before / 10, window,
			 step->load_after / 10);
}

static size_t plan_moves(struct context *context, struct balance_move *ret, size_t max)
{
	struct assignment *assignment = assignment_new(&context->layout.cluster);
	struct plan plan = { 0 };
	size_t n;

	assignment->nodes &= context->known;
	offload_plan(assignment, &context->offload, &plan);
	n = plan.steps_n < max ? plan.steps_n : max;
	for (size_t i = 0; i < n; i++) {
		const struct plan_step *step = &plan.steps[i];

		ret[i] = (struct balance_move){ .vm = context->layout.vms[step->vm].vm,
						.from = step->from, .to = step->to };
		say_why(context, step, ret[i].why, sizeof(ret[i].why));
	}
	plan_free(&plan);
	assignment_free(assignment);
	return n;
}

size_t balance_moves(const struct balance_view *view, struct balance_move *ret, size_t max)
{
	struct context context = {
		.view = view,
		.offload = { .high = setting_permille(view->state, SET_BALANCE_HIGH_PERCENT),
			     .low = setting_permille(view->state, SET_BALANCE_LOW_PERCENT),
			     .moves = moves_left_this_hour(view) },
		.wait = setting_permille(view->state, SET_BALANCE_WAIT_PERCENT),
	};
	size_t n;

	if (!context.offload.moves || !find_hot(&context))
		return 0;
	node_usage_make(view->state, view->loads, NULL, &context.layout);
	context.vms = mem_new_array(struct offload_vm, context.layout.cluster.vms_n);
	context.offload.vms = context.vms;
	for (size_t i = 0; i < context.layout.cluster.vms_n; i++)
		context_add_vm(&context, i);
	for (size_t i = 0; i < context.layout.cluster.nodes_n; i++)
		context_add_node(&context, i);
	n = plan_moves(&context, ret, max);
	free(context.vms);
	node_usage_done(&context.layout);
	return n;
}
