/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/migration_network.h"

#include <stdio.h>

#include "base/cleanup.h"
#include "base/text.h"
#include "clusterd/core/state/record.h"
#include "messages/vm.h"

/* The node's address for migrations; NULL: it has reported none. */
static const Wire__NetAddress *reported_address(const struct state *state, const Wire__Node *node)
{
	const char *network = state_setting(state, SET_MIGRATION_NETWORK);

	for (size_t i = 0; node && node->facts && i < node->facts->n_addresses; i++) {
		const Wire__NetAddress *address = node->facts->addresses[i];

		if (*network ? text_in_network(address->address, network)
			     : text_same_address(address->address, node->address))
			return address;
	}
	return NULL;
}

const char *network_address(const struct state *state, uint32_t id)
{
	const Wire__Node *node = state_node(state, id);
	const Wire__NetAddress *address = reported_address(state, node);

	if (!node || (!address && *state_setting(state, SET_MIGRATION_NETWORK)))
		return NULL;
	return address ? address->address : node->address;
}

uint32_t network_mbit(const struct state *state, uint32_t id)
{
	const Wire__NetAddress *address = reported_address(state, state_node(state, id));

	return address ? address->mbit : 0;
}

bool network_is_fast(const struct state *state, uint32_t id)
{
	const Wire__NetAddress *address = reported_address(state, state_node(state, id));

	return address && address->fast;
}

uint64_t network_speed(const struct state *state, uint32_t from, uint32_t to)
{
	const Wire__Node *node = state_node(state, from);

	for (size_t i = 0; node && i < node->n_links; i++)
		if (node->links[i]->node == to)
			return node->links[i]->bytes_s;
	return 0;
}

uint64_t network_forecast(const struct state *state, uint32_t from, uint32_t to)
{
	uint64_t limit = state_setting_number(state, SET_MIGRATION_BANDWIDTH_MIB_S) << 20;
	uint64_t speed = network_speed(state, from, to);

	return limit && (!speed || limit < speed) ? limit : speed;
}

/* A limit protects only if it leaves a tenth of the interface, as far as its speed is known. */
static bool is_limited(const struct state *state, uint32_t node)
{
	uint64_t bits_s = state_setting_number(state, SET_MIGRATION_BANDWIDTH_MIB_S) << 23;
	uint64_t mbit = network_mbit(state, node);

	return bits_s && (!mbit || bits_s <= mbit * 900 * 1000);
}

bool network_can_starve_corosync(const struct state *state)
{
	const char *network = state_setting(state, SET_MIGRATION_NETWORK);
	bool is_shared = false, has_two_links = true;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		const char *link = node->n_ring_links ? node->ring_links[0] : node->address;

		if (node->replaced)
			continue;
		/* Corosync uses a second link only once every node has one. */
		has_two_links &= node->n_ring_links > 1;
		is_shared |= !node->witness && !is_limited(state, (uint32_t)node->id) &&
			     (!*network || text_in_network(link, network));
	}
	return is_shared && !has_two_links;
}

const char *network_blocked(const struct state *state, uint32_t from, uint32_t to, char *room,
			    size_t size)
{
	const uint32_t ends[] = { from, to };

	for (size_t i = 0; i < ARRAY_SIZE(ends); i++) {
		if (network_address(state, ends[i]))
			continue;
		snprintf(room, size, MSG_VM_NO_ADDRESS, node_name(state, ends[i]),
			 state_setting(state, SET_MIGRATION_NETWORK));
		return room;
	}
	return NULL;
}
