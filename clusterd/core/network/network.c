/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/network/network.h"

#include <string.h>

#include "base/digest.h"

const char *const switch_bond_words[SWITCH_BONDS] = { "active-backup", "lacp" };

const Wire__Switch *switch_with_id(const struct state *state, uint64_t id)
{
	const Wire__Cluster *cluster = state_cluster(state);

	for (size_t i = 0; cluster && i < cluster->n_switches; i++)
		if (cluster->switches[i]->id == id)
			return cluster->switches[i];
	return NULL;
}

const Wire__Switch *switch_named(const struct state *state, const char *name)
{
	const Wire__Cluster *cluster = state_cluster(state);

	for (size_t i = 0; cluster && i < cluster->n_switches; i++)
		if (strcmp(cluster->switches[i]->name, name) == 0)
			return cluster->switches[i];
	return NULL;
}

const Wire__Switch *switch_of_bridge(const struct state *state, const char *bridge)
{
	const Wire__Cluster *cluster = state_cluster(state);

	for (size_t i = 0; cluster && i < cluster->n_switches; i++)
		if (strcmp(cluster->switches[i]->bridge, bridge) == 0)
			return cluster->switches[i];
	return NULL;
}

const Wire__Switch *switch_of_card(const struct state *state, const Wire__Nic *nic)
{
	return strcmp(nic->kind, "bridge") == 0 ? switch_of_bridge(state, nic->source) : NULL;
}

const Wire__Network *network_named(const struct state *state, const char *name)
{
	const Wire__Cluster *cluster = state_cluster(state);

	/* apply_network_set() keeps the networks sorted by name. */
	for (size_t low = 0, high = cluster ? cluster->n_networks : 0; low < high;) {
		size_t middle = low + (high - low) / 2;
		int order = strcmp(name, cluster->networks[middle]->name);

		if (order == 0)
			return cluster->networks[middle];
		if (order < 0)
			high = middle;
		else
			low = middle + 1;
	}
	return NULL;
}

const Wire__Network *network_with_vlan(const struct state *state, uint64_t switch_id,
				       uint32_t vlan)
{
	const Wire__Cluster *cluster = state_cluster(state);

	for (size_t i = 0; cluster && i < cluster->n_networks; i++)
		if (cluster->networks[i]->vlan == vlan &&
		    cluster->networks[i]->switch_id == switch_id)
			return cluster->networks[i];
	return NULL;
}

const Wire__Network *network_of_card(const struct state *state, const Wire__Nic *nic)
{
	const Wire__Switch *switch_ = switch_of_card(state, nic);

	return switch_ && !nic->own_tag ? network_with_vlan(state, switch_->id, nic->vlan) : NULL;
}

/* ---------------------------------------------------------------- on one node */

bool switch_bridge_is_in(const Wire__Switch *switch_, char *const *bridges, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(bridges[i], switch_->bridge) == 0)
			return true;
	return false;
}

const Wire__NodeSwitch *switch_on_node(const Wire__Node *node, uint64_t switch_id)
{
	for (size_t i = 0; i < node->n_switches; i++)
		if (node->switches[i]->switch_id == switch_id)
			return node->switches[i];
	return NULL;
}

const Wire__SwitchState *switch_state(const Wire__Node *node, uint64_t switch_id)
{
	for (size_t i = 0; node->facts && i < node->facts->n_switches; i++)
		if (node->facts->switches[i]->switch_id == switch_id)
			return node->facts->switches[i];
	return NULL;
}

const Wire__SwitchProof *switch_proof(const Wire__Node *node, uint64_t switch_id)
{
	for (size_t i = 0; i < node->n_proofs; i++)
		if (node->proofs[i]->switch_id == switch_id)
			return node->proofs[i];
	return NULL;
}

Wire__SwitchBuild switch_build_wanted(const Wire__Switch *switch_, const Wire__Node *node)
{
	const Wire__NodeSwitch *own = switch_on_node(node, switch_->id);
	Wire__SwitchBuild build = *switch_->build;

	if (own && own->n_uplinks) {
		build.uplinks = own->uplinks;
		build.n_uplinks = own->n_uplinks;
	}
	return build;
}

Wire__SwitchBuild switch_build_now(const Wire__Switch *switch_, const Wire__Node *node)
{
	const Wire__NodeSwitch *own = switch_on_node(node, switch_->id);

	return own && own->former && switch_->turn != node->id ? *own->former
							       : switch_build_wanted(switch_, node);
}

uint64_t switch_build_stamp(const Wire__SwitchBuild *build)
{
	uint64_t digest = digest_add_u64(digest_start(), build->mtu);

	/* One card is no bond of any kind. */
	digest = digest_add_u64(digest, build->n_uplinks > 1 ? build->bond : 0);
	for (size_t i = 0; i < build->n_uplinks; i++)
		digest = digest_add(digest, build->uplinks[i], strlen(build->uplinks[i]) + 1);
	return digest_finish(digest) | 1;
}

uint64_t switch_stamp(const Wire__Switch *switch_, const Wire__Node *node)
{
	Wire__SwitchBuild build;

	if (!switch_->build)
		return 0;
	build = switch_build_now(switch_, node);
	return switch_build_stamp(&build);
}
