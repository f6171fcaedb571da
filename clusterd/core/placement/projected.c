/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/placement/projected.h"

#include <stdlib.h>

#include "base/mem.h"
#include "clusterd/core/placement/candidates.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/mtu.h"
#include "clusterd/core/vm/objections.h"
#include "clusterd/core/vm/uplink.h"
#include "messages/fence.h"
#include "placement/place.h"

/* For VMs that are yet to start: after a cold start these are many, and no plan is made here. */
enum { START_EFFORT = 20 * 1000 };

/* Nodes with VMs to lose; one whose daemon is away runs its VMs. */
static uint64_t nodes_running_vms(const struct state *state)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (!node->witness && (node->state == WIRE__NODE__STATE__UP ||
				       node->state == WIRE__NODE__STATE__DAEMON_DOWN ||
				       node->state == WIRE__NODE__STATE__LEFT))
			nodes |= vm_phase_bit((uint32_t)node->id);
	}
	return nodes;
}

bool projected_counts(const Wire__Vm *vm)
{
	return !vm->unmanaged && vm->wanted != WIRE__VM__WANTED__STOPPED &&
	       vm->phase != WIRE__VM__PHASE__FAILED;
}

static uint64_t goes_to(const Wire__Vm *vm)
{
	if (vm->unmanaged)
		return vm_holders(vm);
	if (!projected_counts(vm) || (vm->yielded && !vm->yielded->is_stuck))
		return 0;
	if (vm->queued)
		return vm_phase_bit(vm->queued->to);
	switch (vm->phase) {
	case WIRE__VM__PHASE__COPYING:
	case WIRE__VM__PHASE__GO:
	case WIRE__VM__PHASE__RESUMING:
	case WIRE__VM__PHASE__SAVING:
		return vm_phase_bit(vm->to);
	default:
		return vm_phase_bit(vm->owner);
	}
}

/* VMs that are nowhere, or on nodes that are gone, start. */
static void start_rest(struct projected_usage *projected, const struct state *state)
{
	uint32_t *vms = mem_new_array(uint32_t, projected->layout.cluster.vms_n);
	struct placement_place restart = { .vms = vms, .effort = START_EFFORT, .yields = true };
	struct plan plan = { 0 };

	for (uint32_t v = 0; v < projected->layout.cluster.vms_n; v++)
		if (!projected->assignment->on[v] &&
		    projected_counts(state_at(state, WIRE__TABLE__TABLE_VM, v)))
			vms[restart.vms_n++] = v;
	if (restart.vms_n)
		placement_place_plan(projected->assignment, &restart, &plan);
	buf_append(&projected->pushed_out, projected->assignment->leavers,
		   projected->assignment->leavers_n * sizeof(struct assignment_leaver));
	assignment_forget_leavers(projected->assignment);
	plan_free(&plan);
	free(vms);
}

/* As in place_vms(), a VM takes a node with too small an MTU only if it fits nowhere else. */
static void start_by_mtu(struct projected_usage *projected, const struct state *state)
{
	size_t n = projected->layout.cluster.vms_n;
	uint64_t *small = mem_new_array(uint64_t, n), any = 0;
	struct plan_vm *vms = projected->layout.vms;

	for (size_t v = 0; v < n; v++) {
		if (vms[v].on || !vms[v].starts)
			continue;
		small[v] = vms[v].starts &
			   mtu_small_nodes(state, state_at(state, WIRE__TABLE__TABLE_VM, v));
		vms[v].starts &= ~small[v];
		any |= small[v];
	}
	if (any)
		start_rest(projected, state);
	for (size_t v = 0; v < n; v++)
		vms[v].starts |= small[v];
	free(small);
}

/*
 * All are where they will be. If a node dies its VMs start anew, with what they were given since:
 * that is to be had.
 */
static void project_restarts(struct projected_usage *projected, const struct state *state,
			     const struct loads *loads)
{
	for (size_t v = 0; v < projected->layout.cluster.vms_n; v++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, v);

		projected->layout.vms[v].on = projected->assignment->on[v];
		node_usage_takes_next(state, loads, vm, projected->layout.vms[v].takes);
		/* One that has given way has its own priority again once it runs. */
		if (projected->assignment->on[v]) {
			projected->layout.vms[v].priority = node_usage_priority(vm);
			projected->layout.vms[v].is_meek = false;
		}
	}
	assignment_free(projected->assignment);
	projected->assignment = assignment_new(&projected->layout.cluster);
}

static bool any_waits_for_restart(const struct state *state)
{
	for (size_t v = 0; v < state_count(state, WIRE__TABLE__TABLE_VM); v++)
		if (((const Wire__Vm *)state_at(state, WIRE__TABLE__TABLE_VM, v))->live)
			return true;
	return false;
}

void projected_make(const struct state *state, const struct loads *loads, uint64_t ready,
		    struct projected_usage *ret)
{
	size_t n = state_count(state, WIRE__TABLE__TABLE_VM);
	uint64_t *candidates = mem_new_array(uint64_t, n);
	bool has_objections = objections_exist(state);
	uint64_t faulty = uplink_nodes_with_faults(state);

	node_usage_make(state, loads, NULL, &ret->layout);
	ret->pushed_out = ret->would_yield = (struct buf){ 0 };
	ret->alive = nodes_running_vms(state);
	ret->taking = candidates_find(state, ready, candidates);
	for (size_t v = 0; v < n; v++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, v);
		uint64_t broken = faulty ? uplink_broken_nodes(state, vm, faulty) : 0;

		/* No forecast counts on a node that objects, unless a start has no other. */
		if (has_objections && (candidates[v] & ~objections_nodes(state, vm)))
			candidates[v] &= ~objections_nodes(state, vm);
		/* The same holds for a node on which one of its networks is broken. */
		if (broken && (candidates[v] & ~broken & ~goes_to(vm)))
			candidates[v] &= ~broken;
		ret->layout.vms[v].on = goes_to(vm) & ret->alive;
		ret->layout.vms[v].starts = projected_counts(vm) ? candidates[v] : 0;
		if (ret->layout.vms[v].starts)
			node_usage_check_devices(&ret->layout, state, vm);
	}
	ret->assignment = assignment_new(&ret->layout.cluster);
	start_by_mtu(ret, state);
	start_rest(ret, state);
	if (ret->layout.has_yielders || any_waits_for_restart(state))
		project_restarts(ret, state, loads);
	free(candidates);
}

void projected_free(struct projected_usage *projected)
{
	assignment_free(projected->assignment);
	node_usage_done(&projected->layout);
	buf_free(&projected->pushed_out);
	buf_free(&projected->would_yield);
}

void projected_name_leavers(const struct state *state, const struct projected_usage *projected,
			    const struct buf *leavers, struct buf *out)
{
	enum { NAMED_MAX = 10 };
	const struct assignment_leaver *all = (const void *)leavers->data;
	size_t n = leavers->len / sizeof(*all);

	for (size_t i = 0; i < n && i < NAMED_MAX; i++)
		buf_printf(out, "%s%s", i ? ", " : "",
			   state_vm(state, projected->layout.vms[all[i].vm].vm)->name);
	if (n > NAMED_MAX)
		buf_printf(out, MSG_FENCE_AND_MORE, n - NAMED_MAX);
}
