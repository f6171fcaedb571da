/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The leader makes VMs give way, and decides when they may return (yield.h). */
#include "clusterd/core/leader_private.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/maintain/maintenance.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/yield.h"
#include "clusterd/core/volume/stale_image.h"
#include "messages/yield.h"

enum {
	KILL_MS = 60000,	/* for a node to end a guest; then other VMs give way */
	AWAIT_MS = 600000,	/* for the VM that got the room; it outlasts all restart pauses */
};

void leader_yield_stop(struct core *core, const Wire__Vm *vm, uint64_t for_vm,
		       struct update *update)
{
	Wire__Yielded cause = WIRE__YIELDED__INIT;
	Wire__VmStep step = WIRE__VM_STEP__INIT;

	cause.vm = for_vm;
	step.next = WIRE__VM__PHASE__STOPPING;
	step.yields = &cause;
	leader_propose_step(core, vm, &step, update);
}

void leader_yield_save(struct core *core, const Wire__Vm *vm, uint32_t drained,
		       struct update *update)
{
	Wire__Yielded cause = WIRE__YIELDED__INIT;
	Wire__VmStep step = WIRE__VM_STEP__INIT;
	char why[400];
	_cleanup_(freep) char *image = stale_image_place(core->state, vm, why, sizeof(why));

	if (!image)
		return;
	cause.node = drained;
	step.next = WIRE__VM__PHASE__SAVING;
	step.image = image;
	step.yields = &cause;
	leader_propose_step(core, vm, &step, update);
}

void leader_yield_insist(struct core *core, const Wire__Vm *vm, struct update *update)
{
	Wire__Yielded cause = WIRE__YIELDED__INIT;
	Wire__VmStep step = WIRE__VM_STEP__INIT;

	if (!leader_lasted(core, leader_vm_since_ms(core, vm),
			   YIELD_GRACE_S * 1000 + (vm->force ? KILL_MS : 0), update))
		return;
	cause.is_stuck = vm->force;
	step.next = vm->phase;
	step.force = true;
	step.yields = &cause;
	leader_propose_step(core, vm, &step, update);
}

/* A failback needs its room back, and the next turn of a maintenance would need it again. */
static bool has_planned_work(const struct core *core)
{
	const Wire__Maintenance *run = maintenance_of(core->state);

	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++)
		if (((const Wire__Node *)state_at(core->state, WIRE__TABLE__TABLE_NODE, i))->drain)
			return true;
	return (run && run->state == MAINTENANCE(RUNNING)) || idmap_count(&core->leader->queued);
}

/* A VM whose starts fail may come back to the node that it has just left. */
static bool is_unsettled(const Wire__Vm *vm)
{
	return (vm->phase == WIRE__VM__PHASE__OFF || vm->phase == WIRE__VM__PHASE__STARTING) &&
	       vm->wanted != WIRE__VM__WANTED__STOPPED && !vm->unmanaged;
}

/* The VM to which this one has given way, as long as that may still need the room; or NULL. */
static const Wire__Vm *awaited_by(struct core *core, const Wire__Vm *vm, struct update *update)
{
	const Wire__Vm *other = vm->yielded ? state_vm(core->state, vm->yielded->vm) : NULL;

	if (!other || !is_unsettled(other))
		return NULL;
	if (leader_lasted(core, leader_vm_since_ms(core, vm), AWAIT_MS, update) &&
	    leader_lasted(core, leader_vm_since_ms(core, other), AWAIT_MS, update))
		return NULL;
	return other;
}

/* A saved VM holds no room, and nothing would give way to it once its room is taken. */
static bool awaits_restore(struct core *core, const Wire__Vm *vm, struct update *update)
{
	char why[900];

	if (vm->yielded || vm->unmanaged)
		return false;
	if (vm->phase != WIRE__VM__PHASE__SAVED)
		return vm->phase == WIRE__VM__PHASE__SAVING;
	return !leader_lasted(core, leader_vm_since_ms(core, vm), AWAIT_MS, update) ||
	       place_one(core->state, &core->loads, core->standing.ready_nodes, vm, vm->tried_nodes,
			 why, sizeof(why));
}

/* The VM that is about to need room, by what this one says; or NULL. */
static const Wire__Vm *claimant_by(struct core *core, const Wire__Vm *vm, struct update *update)
{
	const Wire__Vm *other = awaited_by(core, vm, update);

	if (other && other->tries && other->phase == WIRE__VM__PHASE__OFF)
		return other;
	return awaits_restore(core, vm, update) ? vm : NULL;
}

static bool has_waiting_yielder(const struct core *core)
{
	for (size_t i = 0; i < idmap_count(&core->leader->waiting); i++) {
		const Wire__Vm *vm;
		uint64_t id;

		idmap_at(&core->leader->waiting, i, &id);
		vm = state_vm(core->state, id);
		if (vm && vm->yields)
			return true;
	}
	return false;
}

void leader_yield_find_claims(struct core *core, struct update *update)
{
	size_t n = has_waiting_yielder(core) ? state_count(core->state, WIRE__TABLE__TABLE_VM) : 0;
	const Wire__Vm *found = NULL;
	uint32_t drained = 0;

	for (size_t i = 0; i < n; i++) {
		const Wire__Vm *vm = state_at(core->state, WIRE__TABLE__TABLE_VM, i);
		const Wire__Vm *other = claimant_by(core, vm, update);

		if (other && (!found || node_usage_priority(other) > node_usage_priority(found)))
			found = other;
		if (vm->yielded && vm->yielded->node)
			drained = vm->yielded->node;
	}
	core->leader->claimant = found ? found->id : 0;
	core->leader->claiming_drain = drained && has_planned_work(core) ? drained : 0;
}

char *leader_yield_hold(struct core *core, const Wire__Vm *vm, struct update *update)
{
	const Wire__Vm *other = awaited_by(core, vm, update);
	const Wire__Vm *claimant = state_vm(core->state, core->leader->claimant);
	uint32_t drained = core->leader->claiming_drain;

	/* A VM that is in a quick migration, or was saved with the cluster, had its room before. */
	if (!vm->yields || (vm->phase == WIRE__VM__PHASE__SAVED && !vm->yielded))
		return NULL;
	if (drained && vm->yielded && vm->yielded->node)
		return mem_printf(MSG_YIELD_AWAITS_WORK, node_name(core->state, vm->yielded->node));
	if (other)
		return mem_printf(MSG_YIELD_AWAITS_VM, other->name);
	if (claimant && node_usage_priority(vm) < node_usage_priority(claimant))
		return mem_printf(MSG_YIELD_AWAITS_RETRY, claimant->name);
	return drained ? mem_printf(MSG_YIELD_AWAITS_DRAIN, node_name(core->state, drained)) : NULL;
}
