/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/network/rollout.h"

#include "clusterd/core/network/network.h"

bool rollout_is_pending(const Wire__Switch *switch_, const Wire__Node *node)
{
	const Wire__NodeSwitch *own = switch_on_node(node, switch_->id);

	return own && own->former && !node->witness;
}

bool rollout_is_unfinished(const struct state *state, const Wire__Switch *switch_)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++)
		if (rollout_is_pending(switch_, state_at(state, WIRE__TABLE__TABLE_NODE, i)))
			return true;
	return false;
}

bool rollout_goes_on(const struct state *state, const Wire__Switch *switch_)
{
	for (size_t i = 0; !*switch_->stopped && i < state_count(state, WIRE__TABLE__TABLE_NODE);
	     i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (node->state == WIRE__NODE__STATE__UP && rollout_is_pending(switch_, node))
			return true;
	}
	return switch_->turn;
}

const Wire__Switch *rollout_in_turn(const struct state *state)
{
	const Wire__Cluster *cluster = state_cluster(state);

	for (size_t i = 0; i < cluster->n_switches; i++)
		if (cluster->switches[i]->turn)
			return cluster->switches[i];
	return NULL;
}

bool rollout_has_link(const Wire__Switch *switch_, const Wire__Node *node)
{
	return node->facts && switch_bridge_is_in(switch_, node->facts->linked_bridges,
						  node->facts->n_linked_bridges);
}
