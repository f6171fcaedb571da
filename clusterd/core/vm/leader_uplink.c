/* SPDX-License-Identifier: GPL-2.0-or-later */
/* VMs leave a node whose bridge has lost its uplink, for one that has it (uplink.h). */
#include "clusterd/core/leader_private.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/uplink.h"
#include "messages/vm.h"

enum {
	LOOK_AGAIN_MS = 5000,
	/* A migration that cannot succeed slows its guest each time. */
	AFTER_FAILURE_MS = 300000,
};

struct outage {
	bool lasts, is_reported;
	uint64_t changed_ms;
};

static uint64_t outage_key(uint64_t node, const char *bridge)
{
	return digest_finish(digest_add(digest_add_u64(digest_start(), node), bridge,
					strlen(bridge)));
}

static void note_reported(struct leader *leader, const Wire__Node *node)
{
	for (size_t i = 0; node->facts && i < node->facts->n_unlinked_bridges; i++) {
		uint64_t key = outage_key(node->id, node->facts->unlinked_bridges[i]);
		struct outage *outage = idmap_get(&leader->outages, key);

		if (!outage)
			idmap_put(&leader->outages, key, outage = mem_new(struct outage));
		outage->is_reported = true;
	}
}

/* Returns whether one lasts. */
static bool watch_outages(struct core *core)
{
	struct outage *outage;
	bool any = false;

	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++)
		note_reported(core->leader, state_at(core->state, WIRE__TABLE__TABLE_NODE, i));
	idmap_each (&core->leader->outages, i, outage) {
		if (outage->lasts != outage->is_reported)
			outage->changed_ms = core->now_ms;
		any |= outage->lasts = outage->is_reported;
		outage->is_reported = false;
	}
	return any;
}

/* The uplink has been up, or down, for the time of grace. */
static bool is_steady(const struct core *core, uint64_t node, const char *bridge)
{
	const struct outage *outage = idmap_get(&core->leader->outages, outage_key(node, bridge));
	uint64_t grace_ms = state_setting_number(core->state, SET_NETWORK_GRACE_S) * 1000;

	return !outage || core->now_ms >= outage->changed_ms + grace_ms;
}

static bool may_go_live(const Wire__Vm *vm)
{
	return vm->phase == WIRE__VM__PHASE__RUN && vm->wanted == WIRE__VM__WANTED__RUNNING &&
	       vm->n_maybe == 1 && !vm->op && !vm->unmanaged &&
	       vm->action == WIRE__VM__ACTION__NO_ACTION && vm->drain == WIRE__VM__DRAIN__LIVE;
}

/*
 * Nodes with the uplink, except those to which a migration has just failed or was cancelled. A
 * switch that comes back gives the nodes their links one by one, so a new link does not count yet.
 */
static uint64_t better_nodes(const struct core *core, const Wire__Vm *vm)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);
		const char *bridge = uplink_gained_by_move(core->state, vm, node);

		if (bridge && is_steady(core, vm->owner, bridge) &&
		    is_steady(core, node->id, bridge))
			nodes |= vm_phase_bit((uint32_t)node->id);
	}
	for (size_t i = state_count(core->state, WIRE__TABLE__TABLE_OPERATION); nodes && i-- > 0;) {
		const Wire__Operation *op = state_at(core->state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->vm == vm->id && op->to && op->outcome != WIRE__OPERATION__OUTCOME__DONE &&
		    op->ended_ms + AFTER_FAILURE_MS > core->wall_ms)
			nodes &= ~vm_phase_bit(op->to);
	}
	return nodes;
}

static void propose_escape(struct core *core, const Wire__Vm *vm, const Wire__Node *from,
			   uint32_t to, struct update *update)
{
	_cleanup_(freep) char *who =
		mem_printf(MSG_VM_BY_UPLINK, uplink_lost(vm, from), from->name);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmMove move = WIRE__VM_MOVE__INIT;

	move.name = vm->name;
	move.cause = MOVE_CAUSE(UPLINK);
	move.to = to;
	move.how = WIRE__VM_MOVE__HOW__LIVE;
	command.who = who;
	command.body_case = WIRE__COMMAND__BODY_VM_MOVE;
	command.vm_move = &move;
	core_propose(core, &command, update);
}

static void send_away(struct core *core, const Wire__Node *node, struct update *update)
{
	size_t all = state_count(core->state, WIRE__TABLE__TABLE_VM), n = 0;
	_cleanup_(freep) struct evicted_vm *vms = mem_new_array(struct evicted_vm, all);
	_cleanup_(freep) struct placement_request *places = NULL;

	for (size_t i = 0; i < all; i++) {
		const Wire__Vm *vm = state_at(core->state, WIRE__TABLE__TABLE_VM, i);
		bool leaves = vm->owner == node->id && uplink_lost(vm, node) && may_go_live(vm);
		uint64_t to = leaves ? better_nodes(core, vm) : 0;

		if (to && (to & place_movable(core->state, core->standing.ready_nodes, vm)))
			vms[n++] = (struct evicted_vm){ vm, WIRE__VM__DRAIN__LIVE, ~to };
	}
	if (!n)
		return;
	places = mem_new_array(struct placement_request, n);
	place_evacuees(core->state, &core->loads, core->standing.ready_nodes, vms, n, places);
	for (size_t i = 0; i < n; i++)
		if (places[i].node)
			propose_escape(core, state_vm(core->state, places[i].vm), node,
				       places[i].node, update);
}

void leader_uplinks(struct core *core, struct update *update)
{
	if (!watch_outages(core) ||
	    !leader_lasted(core, core->leader->outages_ms, LOOK_AGAIN_MS, update))
		return;
	core->leader->outages_ms = core->now_ms;
	update_wake(update, core->now_ms + LOOK_AGAIN_MS);
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);

		if (node->facts && node->facts->n_unlinked_bridges &&
		    leader_acts(core, (uint32_t)node->id))
			send_away(core, node, update);
	}
}
