/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The leader starts the queued migrations whose turn has come (migration_queue.h). */
#include "clusterd/core/leader_private.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/carry/carry.h"
#include "clusterd/core/vm/migration_network.h"
#include "clusterd/core/vm/migration_queue.h"
#include "clusterd/core/volume/stale_image.h"
#include "messages/surroundings.h"
#include "messages/vm.h"
#include "wire/limits.h"

/* A destination whose daemon starts anew is back in a moment. */
enum { BACK_MS = 30000 };

void leader_propose_turn(struct core *core, const Wire__Vm *vm, uint64_t follows,
			 const char *against, struct update *update)
{
	_cleanup_(freep) char *image = NULL;
	Wire__VmStep step = WIRE__VM_STEP__INIT;
	char why[400];

	step.next = WIRE__VM__PHASE__COPYING;
	step.node = vm->queued->to;
	step.op = vm->op;
	step.follows = follows;
	step.detail = (char *)against;
	if (vm->queued->how == WIRE__VM_MOVE__HOW__QUICK && !*against) {
		image = stale_image_place(core->state, vm, why, sizeof(why));
		*(image ? &step.image : &step.detail) = image ? image : why;
	}
	leader_propose_step(core, vm, &step, update);
}

/* Trouble at the source decides about more than the migration. */
static bool can_begin(struct core *core, const Wire__Vm *vm, struct update *update)
{
	uint32_t id = vm->queued->to;
	const Wire__Node *to = state_node(core->state, id);
	char why[400];

	if (to && leader_acts(core, id))
		return leader_acts(core, vm->owner) && vm->n_maybe == 1;
	if (to && to->state != WIRE__NODE__STATE__OFF && to->state != WIRE__NODE__STATE__LOST &&
	    !leader_lasted(core, core->leader->nodes[id].since_ms, BACK_MS, update))
		return false;
	snprintf(why, sizeof(why), MSG_VM_NODE_NOT_UP, node_name(core->state, id));
	leader_propose_turn(core, vm, 0, why, update);
	return false;
}

/* A drain chooses all destinations at once, before it learns that one cannot be reached. */
static bool has_better_destination(const struct core *core, const Wire__Vm *vm)
{
	const Wire__Node *from = state_node(core->state, vm->owner);
	const struct evicted_vm evicted = { vm, WIRE__VM__DRAIN__LIVE };
	uint64_t unreached, others;
	char why[WIRE_TEXT_MAX];

	if (!vm->queued->drain || vm->queued->how != WIRE__VM_MOVE__HOW__LIVE || !from ||
	    !from->drain)
		return false;
	unreached = network_unreached_nodes(core->state, from->drain->op);
	if (!(unreached & vm_phase_bit(vm->queued->to)))
		return false;
	others = place_open_nodes(core->state, core->standing.ready_nodes, &evicted) & ~unreached;
	for (; others; others &= others - 1)
		if (place_fits(core->state, &core->loads, core->standing.ready_nodes, vm,
			       (uint32_t)__builtin_ctzll(others) + 1, why, sizeof(why)))
			return true;
	return false;
}

/* The VMs whose copies are about to end, by the last reports. */
static size_t find_ending(struct core *core, const Wire__Vm **ret)
{
	size_t n = 0;

	for (size_t i = 0; i < idmap_count(&core->progress); i++) {
		uint64_t id;

		idmap_at(&core->progress, i, &id);
		if (core_is_ending(core, id))
			ret[n++] = state_vm(core->state, id);
	}
	return n;
}

void leader_moves(struct core *core, struct update *update)
{
	const struct idmap *queued = &core->leader->queued;
	const Wire__Vm **vms, **ending;
	struct queue_turn *turns;
	size_t n = 0, turns_n;

	if (!idmap_count(queued) || core->leader->starting)
		return;
	vms = mem_new_array(const Wire__Vm *, idmap_count(queued));
	for (size_t i = 0; i < idmap_count(queued); i++) {
		const Wire__Vm *vm;
		uint64_t id;

		idmap_at(queued, i, &id);
		vm = state_vm(core->state, id);
		if (vm && vm->queued && vm->phase == WIRE__VM__PHASE__RUN &&
		    can_begin(core, vm, update))
			vms[n++] = vm;
	}
	ending = mem_new_array(const Wire__Vm *, idmap_count(&core->progress));
	turns = mem_new_array(struct queue_turn, n);
	turns_n = queue_turns(core->state, vms, n, ending, find_ending(core, ending), core->wall_ms,
			      turns);
	for (size_t i = 0; i < turns_n; i++) {
		const Wire__Vm *vm = turns[i].vm;
		_cleanup_(carry_view_free) struct carry_view view = { 0 };
		char why[1200] = "";

		place_fits(core->state, &core->loads, core->standing.ready_nodes,
			   vm->queued->with_disks ? carry_view_make(core->state, vm, &view) : vm,
			   vm->queued->to, why, sizeof(why));
		if (!*why && has_better_destination(core, vm))
			snprintf(why, sizeof(why), MSG_STUCK_AVOIDS_UNREACHED,
				 node_name(core->state, vm->queued->to));
		leader_propose_turn(core, vm, turns[i].follows, why, update);
	}
	free(turns);
	free(ending);
	free(vms);
}
