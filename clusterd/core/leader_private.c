/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/leader_private.h"

#include "clusterd/core/state/record.h"
#include "clusterd/core/survive/forecast.h"
#include "wire/message.h"

enum { REPEAT_MS = 1000 };
/* A machine can be switched on a moment after its device said that it is off. */
enum { PROOF_MS = 10000 };

bool leader_proposed_lately(struct core *core, uint64_t *proposed_ms, struct update *update)
{
	if (*proposed_ms && core->now_ms < *proposed_ms + REPEAT_MS) {
		update_wake(update, *proposed_ms + REPEAT_MS);
		return true;
	}
	*proposed_ms = core->now_ms;
	return false;
}

bool leader_lasted(struct core *core, uint64_t since_ms, uint64_t wait_ms, struct update *update)
{
	if (core->now_ms >= since_ms + wait_ms)
		return true;
	update_wake(update, since_ms + wait_ms);
	return false;
}

bool leader_acts(const struct core *core, uint32_t node)
{
	const Wire__Node *record = state_node(core->state, node);

	return core_is_ready(core, node) && record && record->state == WIRE__NODE__STATE__UP;
}

struct membership_view leader_view(const struct core *core)
{
	struct membership_view membership = { .ready = core->standing.ready_nodes,
					      .ring = core->standing.ring |
						      core->standing.members };

	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);

		if (replica_boot_id(core->replica, (uint32_t)node->id) == node->boot_id)
			membership.said |= membership.ready & vm_phase_bit((uint32_t)node->id);
	}
	return membership;
}

struct membership_view leader_strict_view(const struct core *core, struct update *update)
{
	struct membership_view membership = leader_view(core);

	for (uint32_t id = 1; id <= 64; id++) {
		const struct watched_node *watched = &core->leader->nodes[id];

		if (!watched->proven_ms || core->now_ms >= watched->proven_ms + PROOF_MS)
			membership.too_old |= vm_phase_bit(id);
		else
			update_wake(update, watched->proven_ms + PROOF_MS);
	}
	return membership;
}

void leader_verdict(struct core *core, const Wire__Node *node, struct watched_node *watched,
		    Wire__Node__State state, const char *reason, const char *held_back,
		    const char *left_out, struct update *update)
{
	Wire__NodeVerdict verdict = WIRE__NODE_VERDICT__INIT;

	if (leader_proposed_lately(core, &watched->proposed_ms, update))
		return;
	verdict.node = (uint32_t)node->id;
	verdict.incarnation = node->incarnation;
	verdict.state = state;
	verdict.reason = (char *)reason;
	verdict.held_back = (char *)held_back;
	verdict.left_out = (char *)left_out;
	if (state == WIRE__NODE__STATE__LOST)
		verdict.forecast = forecast_incident(core, node, NULL);
	core_propose_body(core, &verdict.base, update);
	wire_free(verdict.forecast);
}
