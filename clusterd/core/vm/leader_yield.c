/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The leader makes VMs give way, and decides when they may return (yield.h). */
#include "clusterd/core/leader_private.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/maintain/maintenance.h"
#include "clusterd/core/overlap/work.h"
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

	if (vm_work_against(core->state, vm, VM_ASK_HALT, WORK_STOPPING | WORK_IMAGE_JOB))
		return;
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

void leader_yield_insist(struct core *core, const Wire__Vm *vm, uint64_t since_ms,
			 struct update *update)
{
	Wire__Yielded cause = WIRE__YIELDED__INIT;
	Wire__VmStep step = WIRE__VM_STEP__INIT;

	if (!leader_lasted(core, since_ms, YIELD_GRACE_S * 1000 + (vm->force ? KILL_MS : 0),
			   update))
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

char *leader_yield_hold(struct core *core, const Wire__Vm *vm, uint64_t since_ms,
			struct update *update)
{
	const Wire__Vm *other = state_vm(core->state, vm->yielded->vm);

	if (vm->yielded->node && has_planned_work(core))
		return mem_printf(MSG_YIELD_AWAITS_WORK, node_name(core->state, vm->yielded->node));
	if (other && is_unsettled(other) && !leader_lasted(core, since_ms, AWAIT_MS, update))
		return mem_printf(MSG_YIELD_AWAITS_VM, other->name);
	return NULL;
}
