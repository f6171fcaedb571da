/* SPDX-License-Identifier: GPL-2.0-or-later */
/* VMs leave a node whose bridge has lost its uplink, for one that has it (uplink.h). */
#include "clusterd/core/leader_private.h"

#include <string.h>

#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/uplink.h"
#include "messages/vm.h"

enum { LOOK_AGAIN_MS = 5000 };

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

/*
 * Nodes with the uplink. A switch that comes back gives the nodes their links one by one, so a new
 * link does not count yet.
 */
static uint64_t better_nodes(const struct core *core, const Wire__Vm *vm, struct buf *who)
{
	const Wire__Node *from = state_node(core->state, vm->owner);
	uint64_t nodes = 0;

	if (!uplink_lost(vm, from))
		return 0;
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);
		const char *bridge = uplink_gained_by_move(core->state, vm, node);

		if (bridge && is_steady(core, vm->owner, bridge) &&
		    is_steady(core, node->id, bridge))
			nodes |= vm_phase_bit((uint32_t)node->id);
	}
	buf_printf(who, MSG_VM_BY_UPLINK, uplink_lost(vm, from), from->name);
	return nodes;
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
			leader_send_away(core, node, better_nodes, MOVE_CAUSE(UPLINK), update);
	}
}
