/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The leader orders the power-off of a node that stays half dead (half_dead.h). */
#include "clusterd/core/leader_private.h"

#include "base/cleanup.h"
#include "clusterd/core/fencing/half_dead.h"
#include "clusterd/core/state/record.h"

enum { LOOK_AGAIN_MS = 5000 };

static bool should_fence(struct core *core, const Wire__Node *node, struct update *update)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	if (!half_dead_is_watched(core->state, node))
		return false;
	/* The budget returns with time alone. */
	update_wake(update, (core->now_ms / LOOK_AGAIN_MS + 1) * LOOK_AGAIN_MS);
	return half_dead_should_fence(core->state, &core->loads, core->standing.ring,
				      core_clock_ms(core), node, &why);
}

static void propose_power_off(struct core *core, const Wire__Node *node, struct update *update)
{
	Wire__FenceTest order = WIRE__FENCE_TEST__INIT;

	/* Without a name, a device that was never tested might be chosen. */
	order.name = node_proving_device(core->state, (uint32_t)node->id)->name;
	order.node = (uint32_t)node->id;
	order.incarnation = node->incarnation;
	order.off = order.half_dead = true;
	core_propose_body(core, &order.base, update);
}

void leader_half_dead(struct core *core, struct update *update)
{
	uint64_t wait_ms = state_setting_number(core->state, SET_FENCE_HALF_DEAD_S) * 1000;

	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);
		uint64_t *since_ms = &core->leader->nodes[node->id].half_dead_ms;

		if (!should_fence(core, node, update))
			*since_ms = 0;
		else if (!*since_ms)
			*since_ms = core->now_ms;
		if (!*since_ms || !leader_lasted(core, *since_ms, wait_ms, update))
			continue;
		/* An order that has come to nothing is repeated after the same time. */
		*since_ms = core->now_ms;
		propose_power_off(core, node, update);
	}
}

void leader_half_dead_forget(struct core *core)
{
	for (size_t i = 0; i < ARRAY_SIZE(core->leader->nodes); i++)
		core->leader->nodes[i].half_dead_ms = 0;
}
