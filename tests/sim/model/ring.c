/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * corosync.conf of each machine, and which nodes its Corosync knows. Invariant: nodes in one ring
 * all know each other; otherwise the real Corosync never settles.
 */
#include "tests/sim/world_private.h"

#include <inttypes.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/log/view_change.h"
#include "wire/message.h"

enum { FAILS_PERMILLE = 50 }; /* of attempts to write the file */

static void take(Wire__RingOrder **to, const Wire__RingOrder *from)
{
	Wire__RingOrder *copy = from ? wire_dup(&from->base) : NULL;

	wire_free(*to);
	*to = copy;
}

static uint64_t nodes_of(const Wire__RingOrder *ring)
{
	uint64_t nodes = 0;

	for (size_t i = 0; ring && i < ring->n_nodes; i++)
		nodes |= node_bit(ring->nodes[i]->id);
	return nodes;
}

static const Wire__Ring *on_record(const struct world *world)
{
	const struct state *state = invariants_state(world->invariants);
	const Wire__Cluster *cluster = state ? state_cluster(state) : NULL;

	return cluster ? cluster->ring : NULL;
}

/* Before the first version it has what the administrators gave it. */
static uint64_t known_to(const struct machine *machine)
{
	return machine->ring_runs ? nodes_of(machine->ring_runs)
				  : (UINT64_C(1) << machine->world->founders) - 1;
}

/*
 * Those that have power and hear each other, whatever the ring on record is. One that was removed
 * is its administrators' affair: they end Corosync there, and it does not begin again.
 */
static uint64_t heard_by(const struct world *world, uint32_t id)
{
	const struct state *state = invariants_state(world->invariants);
	uint64_t heard = 0;

	for (uint32_t other = 1; state && other <= world->nodes; other++)
		if (world->machines[other].power && state_node(state, other) &&
		    (known_to(&world->machines[id]) & node_bit(other)) &&
		    (known_to(&world->machines[other]) & node_bit(id)))
			heard |= node_bit(other);
	return heard;
}

/* All nodes that one node hears know each other. */
static void check(struct world *world)
{
	for (uint32_t id = 1; world->config.ring && id <= world->nodes; id++) {
		uint64_t heard = world->machines[id].power ? heard_by(world, id) : 0;

		for (uint64_t left = heard; left; left &= left - 1) {
			uint32_t other = nodes_lowest(left);
			uint64_t stranger = heard & ~known_to(&world->machines[other]);

			if (stranger)
				world_fail(world, "n%u is in the ring with n%u, and does not know "
					   "it", other, nodes_lowest(stranger));
		}
	}
}

void ring_leave(struct machine *machine)
{
	machine->spare = true;
	machine_power_off(machine);
	take(&machine->ring_file, NULL);
	take(&machine->ring_runs, NULL);
}

/* An administrator gives a new node the file of one that runs. */
static void copy_file(struct machine *machine)
{
	struct world *world = machine->world;

	for (uint32_t id = 1; id <= world->nodes; id++) {
		const struct machine *other = &world->machines[id];

		if (other->power && other->ring_runs &&
		    (nodes_of(other->ring_file) & node_bit(machine->id)) &&
		    (on_record(world)->members & node_bit(id))) {
			take(&machine->ring_file, other->ring_file);
			return;
		}
	}
}

bool ring_begins(struct machine *machine)
{
	struct world *world = machine->world;
	const Wire__Ring *ring = on_record(world);

	if (!ring)
		return true;
	if (!(ring->members & node_bit(machine->id)) ||
	    !state_node(invariants_state(world->invariants), machine->id))
		return false;
	if (!machine->ring_file ||
	    !(nodes_of(machine->ring_file) & node_bit(machine->id)))
		copy_file(machine);
	take(&machine->ring_runs, machine->ring_file);
	world_tell(world, "n%u begins with corosync.conf %" PRIu64, machine->id,
		   machine->ring_runs ? machine->ring_runs->version : 0);
	machine->power = true;
	check(world);
	return true;
}

void ring_ask(struct machine *machine, const struct ask *ask)
{
	take(&machine->ring_asked, ask->request->ring);
	machine->ring_ask = ask->id;
	world_due(machine->world, DUE_RING, machine->id,
		  world_some(machine->world, 1000, 200000), machine->daemon_life, ask->id);
}

/* Each node in the ring reads its own file. */
static void reload(struct machine *machine, const Wire__RingOrder *order)
{
	struct world *world = machine->world;
	const struct state *state = core_state(machine->core);

	world_tell(world, "n%u has corosync.conf reloaded: %" PRIu64, machine->id, order->version);
	for (uint32_t id = 1; id <= world->nodes; id++) {
		struct machine *other = &world->machines[id];
		const Wire__Node *node = state_node(state, id);

		if (!net_reaches(world, machine->id, id))
			continue;
		if (node && node->state == WIRE__NODE__STATE__UP &&
		    (state_cluster(state)->ring->members & node_bit(id)) &&
		    (!other->ring_file || other->ring_file->version < order->version))
			world_fail(world, "n%u has corosync.conf reloaded, and n%u lacks it",
				   machine->id, id);
		take(&other->ring_runs, other->ring_file);
	}
	check(world);
}

void ring_due(struct machine *machine, uint64_t life, uint64_t ask)
{
	_cleanup_(wire_freep) Wire__RingOrder *order = NULL;
	struct input input = { .kind = EVENT_AGENT_REPLY, .number = ask };
	Wire__AgentReply *reply;

	/* The next daemon counts from the beginning. */
	if (!machine->power || !machine->core || life != machine->daemon_life ||
	    ask != machine->ring_ask)
		return;
	order = steal_ptr(machine->ring_asked);
	reply = wire_new(&wire__agent_reply__descriptor);
	reply->ring = wire_new(&wire__ring_seen__descriptor);
	if (order->install && world_permille(machine->world, FAILS_PERMILLE))
		wire_set(&reply->ring->why, "its disk is full");
	else if (order->install)
		take(&machine->ring_file, order);
	if (order->reload && machine->ring_file && machine->ring_file->version == order->version)
		reload(machine, order);
	reply->ring->disk = machine->ring_file ? machine->ring_file->version : 0;
	reply->ring->same = machine->ring_runs && machine->ring_runs->version == order->version;
	input.body = &reply->base;
	world_input(machine, &input);
}

bool ring_is_in_force(struct world *world)
{
	const Wire__Ring *ring = on_record(world);

	if (!ring)
		return true;
	/* A removal may have ended after its administrator stopped checking. */
	for (uint32_t id = 1; id <= world->nodes; id++)
		if (world->machines[id].power &&
		    !state_node(invariants_state(world->invariants), id))
			ring_leave(&world->machines[id]);
	if (ring->in_force != ring->version)
		return false;
	for (uint32_t id = 1; id <= world->nodes; id++)
		if ((ring->members & node_bit(id)) && world->machines[id].power &&
		    (!world->machines[id].ring_runs ||
		     world->machines[id].ring_runs->version != ring->version))
			return false;
	return true;
}

void ring_free(struct machine *machine)
{
	wire_free(machine->ring_file);
	wire_free(machine->ring_runs);
	wire_free(machine->ring_asked);
}
