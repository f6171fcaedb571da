/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * All VMs are stopped, those first after which no other one starts
 * (clusterd/core/vm/start_order.h).
 */
#include "clusterd/core/leader_private.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/cluster/halt_deadline.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/overdue_stop.h"
#include "clusterd/core/vm/start_order.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/vm/way_on.h"
#include "clusterd/core/volume/stale_image.h"
#include "messages/cluster.h"
#include "messages/way_on.h"
#include "wire/limits.h"

/* A node whose daemon starts anew is back by then. */
enum { AWAY_MS = 30000 };
enum { RANKS = 3 };

struct halting {
	const Wire__Halt *halt;
	enum halt_stage stage;
	size_t busy, stays_n;
	const Wire__Vm *stays;		/* the first that cannot be stopped … */
	uint32_t away;			/* … for it is, or may be, on this node */
	char blocked[2 * WIRE_TEXT_MAX];	/* why the first one is left running; or "" */
};

/* Memory for which there is no volume is given up. */
static void halt_stop_vm(struct core *core, const struct halting *halting, const Wire__Vm *vm,
			 struct update *update)
{
	_cleanup_(freep) char *image = NULL;
	Wire__VmStep step = WIRE__VM_STEP__INIT;
	char why[200];

	if (halting->halt->save && halting->stage != HALT_FORCE &&
	    !vm_work_against(core->state, vm, VM_ASK_SAVE, 0))
		image = stale_image_place(core->state, vm, why, sizeof(why));
	step.next = image ? WIRE__VM__PHASE__SAVING : WIRE__VM__PHASE__STOPPING;
	step.image = image ? image : (char *)"";
	leader_propose_step(core, vm, &step, update);
}

/* Without a volume for its memory, the VM goes on shutting down. */
void leader_save_overdue(struct core *core, const Wire__Vm *vm, struct update *update)
{
	_cleanup_(freep) char *image = NULL;
	Wire__VmStep step = WIRE__VM_STEP__INIT;
	char why[200];

	if (overdue_stop_needs_save(core->state, vm, core->wall_ms))
		image = stale_image_place(core->state, vm, why, sizeof(why));
	if (!image)
		return;
	step.next = WIRE__VM__PHASE__SAVING;
	step.image = image;
	leader_propose_step(core, vm, &step, update);
}

/* A node that may have it and has been away for long; 0: none. */
static uint32_t holder_away(struct core *core, const Wire__Vm *vm, struct update *update)
{
	for (size_t i = 0; i < vm->n_maybe; i++) {
		uint32_t id = vm->maybe[i]->node;

		if (!leader_acts(core, id) &&
		    leader_lasted(core, core->leader->nodes[id].since_ms, AWAY_MS, update))
			return id;
	}
	return 0;
}

static void halt_force_vm(struct core *core, const Wire__Vm *vm, struct update *update)
{
	Wire__VmStep step = WIRE__VM_STEP__INIT;

	step.next = vm->phase;
	step.force = true;
	if (vm->phase == WIRE__VM__PHASE__STOPPING && !vm->force)
		leader_propose_step(core, vm, &step, update);
}

static void halt_vm(struct core *core, struct halting *halting, const Wire__Vm *vm,
		    struct update *update)
{
	bool runs = vm->phase == WIRE__VM__PHASE__RUN, acts = leader_acts(core, vm->owner);
	uint32_t away = holder_away(core, vm, update);
	bool is_due = runs && acts && !vm_work_against(core->state, vm, VM_ASK_HALT, 0);
	char why[WIRE_TEXT_MAX];
	enum way_on way = is_due ? leader_way_on(core, vm, why, sizeof(why), update) : WAY_ON_CLEAR;

	if (way == WAY_ON_BLOCKED || way == WAY_ON_UNKNOWN) {
		if (!halting->blocked[0])
			snprintf(halting->blocked, sizeof(halting->blocked),
				 MSG_VM_NOT_SAVED_FOR_STOP, why);
		return;
	}
	if (!away || (acts && (runs || vm->phase == WIRE__VM__PHASE__STOPPING))) {
		halting->busy++;
	} else if (halting->stays_n++ == 0) {
		halting->stays = vm;
		halting->away = away;
	}
	if (way == WAY_ON_AWAITED)
		return;
	if (is_due)
		halt_stop_vm(core, halting, vm, update);
	else if (acts && halting->stage == HALT_FORCE)
		halt_force_vm(core, vm, update);
	else if (acts)
		leader_save_overdue(core, vm, update);
}

static unsigned rank_of(const struct halting *halting, const Wire__Vm *vm)
{
	if (!halting->halt->for_s || halting->stage >= HALT_ALL)
		return 0;
	if (vm->priority == WIRE__VM__PRIORITY__HIGH)
		return RANKS - 1;
	return vm->priority == WIRE__VM__PRIORITY__MEDIUM && halting->stage < HALT_MEDIUM;
}

static void halt_level(struct core *core, struct halting *halting, const struct order_stop *stops,
		       size_t n, struct update *update)
{
	for (unsigned rank = 0; rank < RANKS && !halting->busy; rank++)
		for (size_t i = 0; i < n; i++) {
			const Wire__Vm *vm = state_vm(core->state, stops[i].vm);

			if (vm->n_maybe && rank_of(halting, vm) == rank)
				halt_vm(core, halting, vm, update);
		}
}

static void halt_propose_end(struct core *core, const struct halting *halting,
			     struct update *update)
{
	const Wire__Vm *vm = halting->stays;
	Wire__DrainEnd body = WIRE__DRAIN_END__INIT;
	char text[sizeof(halting->blocked)];

	if (leader_proposed_lately(core, &core->leader->halted_ms, update))
		return;
	if (vm)
		snprintf(text, sizeof(text), MSG_CLUSTER_VMS_STAY, halting->stays_n,
			 halting->stays_n == 1 ? "" : "s", node_name(core->state, halting->away),
			 vm->name);
	else if (halting->blocked[0])
		snprintf(text, sizeof(text), "%s", halting->blocked);
	else
		snprintf(text, sizeof(text), MSG_CLUSTER_VMS_OFF);
	body.op = halting->halt->op;
	body.empty = !vm && !halting->blocked[0];
	body.text = text;
	core_propose_body(core, &body.base, update);
}

void leader_stop(struct core *core, struct update *update)
{
	struct halting halting = { .halt = state_cluster(core->state)->halt };
	struct order_stop *stops;
	uint64_t next_ms;
	size_t n;

	if (!halting.halt || halting.halt->over)
		return;
	halting.stage = halt_stage(halting.halt, core->wall_ms, &next_ms);
	if (next_ms)
		update_wake(update, core->now_ms + (next_ms - core->wall_ms));
	n = order_to_stop(core->state, &stops);
	/* The others have their turn when these are off. */
	for (size_t first = 0, end = 0; first < n && !halting.busy; first = end) {
		while (end < n &&
		       (halting.stage >= HALT_ALL || stops[end].level == stops[first].level))
			end++;
		halt_level(core, &halting, stops + first, end - first, update);
	}
	/* Something of one that is off can be left, too. */
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(core->state, WIRE__TABLE__TABLE_VM, i);

		if (vm->n_maybe && !vm->unmanaged && vm->phase == WIRE__VM__PHASE__OFF)
			halt_vm(core, &halting, vm, update);
	}
	if (!halting.busy)
		halt_propose_end(core, &halting, update);
	free(stops);
}
