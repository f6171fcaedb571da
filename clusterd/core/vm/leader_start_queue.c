/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The turns of VMs that are to start: what this leader adds to start_queue.h. */
#include "clusterd/core/leader_private.h"

#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/start_queue.h"

/*
 * Nodes whose VMs run as the records have it. When power comes back everywhere, the first node here
 * must not take those of all others for running; but one that stays away is waited for no longer
 * than a VM that does not get ready.
 */
static uint64_t heard_nodes(struct core *core, struct update *update)
{
	uint64_t patience_ms =
		state_setting_number(core->state, SET_RESTART_READY_TIMEOUT_S) * 1000;
	uint64_t heard = leader_view(core).said;

	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);
		uint64_t since_ms = core->leader->nodes[node->id].since_ms;

		if (!(heard & vm_phase_bit((uint32_t)node->id)) &&
		    leader_lasted(core, since_ms, patience_ms, update))
			heard |= vm_phase_bit((uint32_t)node->id);
	}
	return heard;
}

void leader_learn_turns(struct core *core, struct start_queue *ret, struct update *update)
{
	struct start_order_view view = {
		.clock_ms = cluster_clock_at(core->state,
					     cluster_clock_now(&core->elapsed, core->now_ms),
					     core->elapsed.entry),
		.heard = heard_nodes(core, update),
	};

	start_queue_learn(core->state, view, ret);
}

void leader_wait_for_turns(struct core *core, const struct start_queue *turns,
			   struct update *update)
{
	if (turns->until_ms)
		update_wake(update, cluster_clock_until(&core->elapsed, turns->until_ms));
}
