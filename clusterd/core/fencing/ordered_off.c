/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/fencing/ordered_off.h"

#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/state/record.h"

bool ordered_off_costs_quorum(const struct state *state, uint32_t node, uint64_t present)
{
	const Wire__Cluster *cluster = state_cluster(state);
	size_t left = 0;

	for (size_t i = 0; i < cluster->n_voters; i++)
		left += cluster->voters[i] != node &&
			(present & vm_phase_bit(cluster->voters[i])) &&
			!node_disk_hangs(state, cluster->voters[i]);
	if (cluster->n_voters == 2 && state_voter(state, node))
		return left == 0;
	return state_voter(state, node) && left <= cluster->n_voters / 2;
}

/* A node that has gone since the order may be the one that the device has really switched off. */
static bool has_gone_since(const struct state *state, const Wire__Node *node,
			   const Wire__Operation *op, uint64_t ring)
{
	const Wire__Incident *incident = incident_of(state, (uint32_t)node->id);

	if (ring & vm_phase_bit((uint32_t)node->id))
		return false;
	return node->state == WIRE__NODE__STATE__UP ||
	       node->state == WIRE__NODE__STATE__DAEMON_DOWN ||
	       (incident && incident->clock_ms > op->clock_ms);
}

bool ordered_off_is_stale(const struct state *state, const Wire__Operation *op, uint64_t ring)
{
	const Wire__Node *target = state_node(state, op->node);

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (node != target && has_gone_since(state, node, op, ring))
			return true;
	}
	return !target || target->incarnation != op->incarnation ||
	       ordered_off_costs_quorum(state, op->node, nodes_up(state) & ring);
}
