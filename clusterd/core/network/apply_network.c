/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Networks are added, changed and removed. A client moves their cards afterwards (cards.h). */
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/network/cards.h"
#include "clusterd/core/network/network.h"
#include "clusterd/core/state/apply_context.h"
#include "domain/device/vlans.h"
#include "messages/network.h"
#include "messages/switch.h"
#include "wire/limits.h"
#include "wire/message.h"

#define REFUSED(code, ...) (apply_refuse(apply, WIRE__VERDICT__CODE__##code, __VA_ARGS__), false)

static bool network_change(struct apply *apply, Wire__Network *network, const Wire__Param *change)
{
	const char *value = change->value;
	uint64_t vlan = 0;

	if (strcmp(change->key, "switch") == 0) {
		const Wire__Switch *switch_ = switch_named(apply->state, value);

		if (!switch_)
			return REFUSED(NO_SUCH, MSG_SWITCH_NO_SUCH, value);
		network->switch_id = switch_->id;
	} else if (strcmp(change->key, "vlan") == 0) {
		if (strcmp(value, "none") != 0 && text_parse_uint(value, 1, VLAN_MAX, &vlan) < 0)
			return REFUSED(INVALID, MSG_NETWORK_VLAN_INVALID, VLAN_MAX, value);
		network->vlan = (uint32_t)vlan;
	} else if (strcmp(change->key, "proof") == 0) {
		if (strcmp(value, "yes") != 0 && strcmp(value, "no") != 0)
			return REFUSED(INVALID, MSG_NETWORK_PROOF_INVALID, value);
		network->no_proof = strcmp(value, "no") == 0;
	} else {
		return REFUSED(INVALID, MSG_NETWORK_KEY, change->key);
	}
	return true;
}

/* A guest whose card is behind would run inside the network that got its VLAN. */
static bool place_is_vacated(struct apply *apply, const Wire__Network *network)
{
	const Wire__Network *former = network_behind_at(apply->state, network);
	_cleanup_(buf_free) struct buf vms = { 0 };

	if (!former)
		return true;
	network_say_users(apply->state, former, NETWORK_USED_BEHIND, &vms);
	return REFUSED(BUSY, MSG_NETWORK_PLACE_HELD, network->name, buf_str(&vms), former->name,
		       former->name);
}

static bool network_has_place(struct apply *apply, const Wire__Network *network)
{
	const Wire__Switch *switch_ = switch_with_id(apply->state, network->switch_id);
	const Wire__Network *other =
		network_with_vlan(apply->state, network->switch_id, network->vlan);
	_cleanup_(freep) char *vlan = mem_printf("%u", network->vlan);

	if (!switch_)
		return REFUSED(INVALID, state_cluster(apply->state)->n_switches
						? MSG_NETWORK_WHICH_SWITCH
						: MSG_NETWORK_NO_SWITCH);
	if (other && strcmp(other->name, network->name) == 0)
		return true;
	if (other && network->vlan)
		return REFUSED(EXISTS, MSG_NETWORK_VLAN_TAKEN, other->name, vlan);
	if (other)
		return REFUSED(EXISTS, MSG_NETWORK_UNTAGGED_TAKEN, other->name, switch_->name);
	if (network->vlan && bridge_kind(apply->state, switch_->bridge) == BRIDGE_OF_OVS)
		return REFUSED(INVALID, MSG_NETWORK_OVS_VLAN, vlan, switch_->bridge);
	return place_is_vacated(apply, network);
}

/* The new network stands at `at`, and has the only switch until the command names one. */
static bool networks_insert(struct apply *apply, Wire__Cluster *cluster, size_t at)
{
	const char *name = apply->command->network_set->name;
	Wire__Network *network;

	if (!text_valid_name(name, NETWORK_NAME_MAX))
		return REFUSED(INVALID, MSG_NETWORK_NAME_INVALID, name, NETWORK_NAME_MAX);
	if (cluster->n_networks >= WIRE_NETWORKS_MAX)
		return REFUSED(LIMIT, MSG_NETWORK_LIMIT, WIRE_NETWORKS_MAX);
	network = wire_new(&wire__network__descriptor);
	record_text(&network->name, name);
	network->switch_id = cluster->n_switches == 1 ? cluster->switches[0]->id : 0;
	cluster->networks = mem_resize(cluster->networks, cluster->n_networks + 1, sizeof(void *));
	for (size_t i = cluster->n_networks++; i > at; i--)
		cluster->networks[i] = cluster->networks[i - 1];
	cluster->networks[at] = network;
	return true;
}

static void networks_remove(struct apply *apply, Wire__Cluster *cluster, size_t at)
{
	const char *name = apply->command->network_set->name;
	_cleanup_(buf_free) struct buf users = { 0 };

	if (network_say_users(apply->state, network_named(apply->state, name), NETWORK_USED,
			      &users))
		return apply_refuse(apply, WIRE__VERDICT__CODE__BUSY, MSG_NETWORK_IN_USE, name,
				    buf_str(&users));
	record_free(cluster->networks[at]);
	for (cluster->n_networks--; at < cluster->n_networks; at++)
		cluster->networks[at] = cluster->networks[at + 1];
	apply_commit(apply, cluster);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_NETWORK_REMOVED,
		    apply->command->who, name);
}

static void hardware_name_cards(const struct state *state, Wire__Essence *hardware,
				const Wire__Network *network)
{
	for (size_t i = 0; hardware && i < hardware->n_nics; i++)
		if (card_network(state, hardware->nics[i]) == network)
			record_text(&hardware->nics[i]->net, network->name);
}

/* A card that is older than its network has no name, and would be lost when the network moves. */
static void vms_name_cards(struct apply *apply, const Wire__Network *network)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *stored = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		Wire__Vm *vm;

		if (network_use_by(apply->state, network, stored) == NETWORK_UNUSED)
			continue;
		vm = state_open(apply->state, WIRE__TABLE__TABLE_VM, stored->id);
		hardware_name_cards(apply->state, vm->essence, network);
		hardware_name_cards(apply->state, vm->live, network);
		hardware_name_cards(apply->state, vm->change ? vm->change->essence : NULL, network);
		apply_vm_close(apply, vm);
	}
}

/* The nodes whose bridge can carry the network, or else those whose bridge cannot. */
static uint64_t nodes_with_bridge(const struct state *state, const Wire__Network *network,
				  bool is_fit)
{
	const Wire__Switch *switch_ = switch_with_id(state, network->switch_id);
	uint64_t nodes = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		const Wire__NodeFacts *facts = node->facts;

		if (facts && switch_bridge_is_in(switch_, facts->bridges, facts->n_bridges) &&
		    is_fit == (!network->vlan || switch_bridge_is_in(switch_, facts->vlan_bridges,
								     facts->n_vlan_bridges)))
			nodes |= vm_phase_bit((uint32_t)node->id);
	}
	return nodes;
}

/* VMs that have a node now must not lose all of them by the move of their cards. */
static bool bridges_are_fit(struct apply *apply, const Wire__Network *network,
			    const Wire__Network *old)
{
	const char *bridge = switch_with_id(apply->state, network->switch_id)->bridge;
	uint64_t unfit = nodes_with_bridge(apply->state, network, false);
	_cleanup_(buf_free) struct buf nodes = { 0 }, vms = { 0 };

	if (!unfit)
		return true;
	nodes_say(apply->state, unfit, &nodes);
	if (old && !nodes_with_bridge(apply->state, network, true) &&
	    nodes_with_bridge(apply->state, old, true) &&
	    network_say_users(apply->state, old, NETWORK_USED, &vms))
		return REFUSED(WRONG_STATE, MSG_NETWORK_WOULD_STRAND, buf_str(&vms), bridge);
	record_linef(apply->warning, sizeof(apply->warning), MSG_NETWORK_NO_FILTERING, bridge,
		     buf_str(&nodes));
	return true;
}

static void warn_of_unbuilt(struct apply *apply, const Wire__Switch *switch_)
{
	_cleanup_(buf_free) struct buf names = { 0 };
	uint64_t nodes = 0;

	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);
		const Wire__SwitchState *built = switch_state(node, switch_->id);

		if (built && *built->problem)
			nodes |= vm_phase_bit((uint32_t)node->id);
	}
	nodes_say(apply->state, nodes, &names);
	if (nodes)
		record_linef(apply->warning, sizeof(apply->warning), MSG_NETWORK_SWITCH_UNBUILT,
			     switch_->name, buf_str(&names), switch_->name);
}

static void networks_put(struct apply *apply, Wire__Cluster *cluster, Wire__Network *network)
{
	const Wire__NetworkSet *set = apply->command->network_set;
	const Wire__Network *old = network_named(apply->state, set->name);
	const char *switch_name;

	for (size_t i = 0; i < set->n_changes; i++)
		if (!network_change(apply, network, set->changes[i]))
			return;
	if (!network_has_place(apply, network) || !bridges_are_fit(apply, network, old))
		return;
	warn_of_unbuilt(apply, switch_with_id(apply->state, network->switch_id));
	switch_name = switch_with_id(apply->state, network->switch_id)->name;
	if (network->vlan)
		snprintf(apply->text, sizeof(apply->text), MSG_NETWORK_IS_TAGGED, set->name,
			 network->vlan, switch_name);
	else
		snprintf(apply->text, sizeof(apply->text), MSG_NETWORK_IS_UNTAGGED, set->name,
			 switch_name);
	if (old && wire_equal(&old->base, &network->base))
		return;
	if (old && (old->vlan != network->vlan || old->switch_id != network->switch_id))
		vms_name_cards(apply, old);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster",
		    old ? MSG_NETWORK_CHANGED : MSG_NETWORK_ADDED, apply->command->who, apply->text,
		    network->no_proof ? "no" : "yes");
	apply_commit(apply, cluster);
}

void apply_network_set(struct apply *apply)
{
	const Wire__NetworkSet *set = apply->command->network_set;
	bool adds = set->what == WIRE__NETWORK_SET__WHAT__ADD;
	bool exists = network_named(apply->state, set->name);
	Wire__Cluster *cluster = apply_edit_cluster(apply);
	size_t at = 0;

	while (at < cluster->n_networks && strcmp(cluster->networks[at]->name, set->name) < 0)
		at++;
	if (adds && exists)
		apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS, MSG_NETWORK_EXISTS, set->name);
	else if (!adds && !exists)
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_NETWORK_NO_SUCH, set->name);
	else if (set->what == WIRE__NETWORK_SET__WHAT__REMOVE)
		networks_remove(apply, cluster, at);
	else if (!adds || networks_insert(apply, cluster, at))
		networks_put(apply, cluster, cluster->networks[at]);
}
