/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The leader migrates VMs live from a node that has lost an uplink or a volume. */
#include "clusterd/core/leader_private.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/record.h"

/* A migration that cannot succeed slows its guest each time. */
enum { AFTER_FAILURE_MS = 300000 };

static bool may_go_live(const struct state *state, const Wire__Vm *vm)
{
	return vm->phase == WIRE__VM__PHASE__RUN && vm_may_escape(vm) &&
	       !vm_work_against(state, vm, VM_ASK_ESCAPE, 0);
}

/* These nodes, except those to which a migration has just failed or was cancelled. */
static uint64_t untried_nodes(const struct core *core, const Wire__Vm *vm, uint64_t nodes)
{
	for (size_t i = state_count(core->state, WIRE__TABLE__TABLE_OPERATION); nodes && i-- > 0;) {
		const Wire__Operation *op = state_at(core->state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->vm == vm->id && op->to && op->outcome != WIRE__OPERATION__OUTCOME__DONE &&
		    op->ended_ms + AFTER_FAILURE_MS > core->wall_ms)
			nodes &= ~vm_phase_bit(op->to);
	}
	return nodes;
}

static void propose_escape(struct core *core, const struct placement_request *place,
			   leader_targets_fn *targets, Wire__VmMove__Cause cause,
			   struct update *update)
{
	const Wire__Vm *vm = state_vm(core->state, place->vm);
	_cleanup_(buf_free) struct buf who = { 0 };
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmMove move = WIRE__VM_MOVE__INIT;

	targets(core, vm, &who);
	move.name = vm->name;
	move.cause = cause;
	move.to = place->node;
	move.how = WIRE__VM_MOVE__HOW__LIVE;
	command.who = (char *)buf_str(&who);
	command.body_case = WIRE__COMMAND__BODY_VM_MOVE;
	command.vm_move = &move;
	core_propose(core, &command, update);
}

void leader_send_away(struct core *core, const Wire__Node *node, leader_targets_fn *targets,
		      Wire__VmMove__Cause cause, struct update *update)
{
	size_t all = state_count(core->state, WIRE__TABLE__TABLE_VM), n = 0;
	_cleanup_(freep) struct evicted_vm *vms = mem_new_array(struct evicted_vm, all);
	_cleanup_(freep) struct placement_request *places = NULL;

	for (size_t i = 0; i < all; i++) {
		const Wire__Vm *vm = state_at(core->state, WIRE__TABLE__TABLE_VM, i);
		_cleanup_(buf_free) struct buf who = { 0 };
		bool leaves = vm->owner == node->id && may_go_live(core->state, vm);
		uint64_t to = leaves ? untried_nodes(core, vm, targets(core, vm, &who)) : 0;

		if (to && (to & place_movable(core->state, core->standing.ready_nodes, vm)))
			vms[n++] = (struct evicted_vm){ vm, WIRE__VM__DRAIN__LIVE, ~to };
	}
	if (!n)
		return;
	places = mem_new_array(struct placement_request, n);
	place_evacuees(core->state, &core->loads, core->standing.ready_nodes, vms, n, places, NULL);
	for (size_t i = 0; i < n; i++)
		if (places[i].node)
			propose_escape(core, &places[i], targets, cause, update);
}
