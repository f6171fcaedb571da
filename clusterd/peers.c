/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/peers.h"

#include <string.h>

#include "base/mem.h"
#include "clusterd/core/vm/migration_network.h"
#include "csv/volume.h"
#include "validate/ports.h"
#include "wire/message.h"

static void add_address(Wire__SurveyPeer *peer, const char *address)
{
	peer->addresses = mem_resize(peer->addresses, peer->n_addresses + 1, sizeof(char *));
	peer->addresses[peer->n_addresses++] = mem_strdup(address);
}

static void add_port(Wire__SurveyPeer *peer, const char *address, uint16_t port, enum port_id id)
{
	Wire__SurveyPort *one = wire_new(&wire__survey_port__descriptor);

	wire_set(&one->address, address);
	wire_set(&one->use, ports[id].use);
	one->port = port;
	peer->ports = mem_resize(peer->ports, peer->n_ports + 1, sizeof(*peer->ports));
	peer->ports[peer->n_ports++] = one;
}

static bool has_locks(const struct state *state)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);
		const struct volume_kind *kind = volume_kind(volume->driver);

		if (kind && kind->has_locks)
			return true;
	}
	return false;
}

static void add_ports(const struct state *state, const Wire__Node *node, Wire__SurveyPeer *peer)
{
	const char *connect_uri = state_setting(state, SET_MIGRATION_CONNECT_URI);
	const char *data_uri = state_setting(state, SET_MIGRATION_DATA_URI);
	const char *memory = network_address(state, (uint32_t)node->id);

	if (port_of_uri(connect_uri))
		add_port(peer, node->address, port_of_uri(connect_uri), PORT_LIBVIRT);
	if (memory && strncmp(data_uri, "tcp:", 4) == 0)
		add_port(peer, memory, port_of_uri(data_uri), PORT_MEMORY);
	/* DLM goes by the first link of Corosync. */
	if (has_locks(state))
		add_port(peer, node->n_ring_links ? node->ring_links[0] : node->address,
			 ports[PORT_LOCKS].first, PORT_LOCKS);
}

static Wire__SurveyPeer *make_peer(const struct state *state, const Wire__Node *node,
				   bool runs_vms)
{
	Wire__SurveyPeer *peer = wire_new(&wire__survey_peer__descriptor);

	wire_set(&peer->name, node->name);
	add_address(peer, node->address);
	for (size_t i = 0; i < node->n_ring_links; i++)
		add_address(peer, node->ring_links[i]);
	for (size_t i = 0; node->facts && i < node->facts->n_addresses; i++)
		add_address(peer, node->facts->addresses[i]->address);
	if (runs_vms && !node->witness)
		add_ports(state, node, peer);
	return peer;
}

/* In a ring of those that run VMs each sends to one, and one sends to it. */
static void choose_next(const struct state *state, uint32_t self, Wire__Survey *survey)
{
	Wire__SurveyPeer *first = NULL, *next = NULL;

	for (size_t i = 0; i < survey->n_peers; i++) {
		Wire__SurveyPeer *peer = survey->peers[i];

		if (!peer->n_ports)
			continue;
		first = first ? first : peer;
		if (!next && state_node_named(state, peer->name)->id > self)
			next = peer;
	}
	next = next ? next : first;
	if (next)
		next->is_next = true;
}

void peers_add(const struct state *state, uint64_t members, uint32_t self, Wire__Survey *survey)
{
	const Wire__Node *own = state_node(state, self);
	size_t n = state_count(state, WIRE__TABLE__TABLE_NODE);

	for (size_t i = 0; own && i < n; i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (node == own || !(members >> (node->id - 1) & 1))
			continue;
		survey->peers = mem_resize(survey->peers, survey->n_peers + 1,
					   sizeof(*survey->peers));
		survey->peers[survey->n_peers++] = make_peer(state, node, !own->witness);
	}
	choose_next(state, self, survey);
}
