/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A model of clusterd-beat and clusterd-watchdog of each machine, around the real lease
 * (fence/lease.h). They outlive its daemon, and end with its power. Their heartbeats may be lost,
 * or come late. In half of the worlds there is a volume that carries heartbeats, too, when there is
 * no majority. In half of them, too, what a killed guest has written may arrive until its machine
 * is reset. Such a guest counts as running until then.
 */
#include "tests/sim/world_private.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/log/view_change.h"
#include "wire/message.h"

enum {
	RING_MS = 2600, /* net_broken() takes no longer */
	WATCHDOG_MS = 5000,
	LATE_US = 5000000,
	LOST_PERMILLE = 30,
	LATE_PERMILLE = 50,
	MUTE_PERMILLE = 10, /* the volume does not answer */
	STEADY_US = 15000000,
	KNOWN_US = 4000000, /* after it is lost, a majority is known to be */
};

/* A heartbeat on its way to another node. */
struct flight {
	struct heartbeat said;
	uint32_t to;
};

/* ---------------------------------------------------------------- its daemon */

void beat_order(struct machine *machine, const Wire__BeatsOrder *order)
{
	struct world *world = machine->world;
	bool was_on = machine->ordered && machine->ordered->on;
	bool was_fed = !machine->ordered || !machine->ordered->starve;

	wire_free(machine->ordered);
	machine->ordered = wire_dup(&order->base);
	if (order->starve && was_fed)
		world_due(world, DUE_WATCHDOG, machine->id, WATCHDOG_MS * 1000, machine->power_life,
			  0);
	if (!order->on || was_on)
		return;
	if (!machine->beats.node)
		lease_init(&machine->beats, machine->id, machine_boot_ms(machine));
	world_due(world, DUE_BEAT, machine->id, 1 + rng_below(&world->beats_rng, 500000),
		  machine->power_life, ++machine->beats_turn);
}

static size_t list_silent(const struct lease_state *beats, Wire__BeatsSuspect *room,
			  Wire__BeatsSuspect **ret_list)
{
	size_t n = 0;

	for (uint32_t i = 0; i < BEATS_NODES; i++) {
		if (!beats->silent[i])
			continue;
		wire__beats_suspect__init(&room[n]);
		room[n].node = i + 1;
		room[n].session = beats->silent[i];
		ret_list[n] = &room[n];
		n++;
	}
	return n;
}

/* Sends each daemon the news that it does not have yet. */
static void tell(struct machine *machine)
{
	const struct lease_state *beats = &machine->beats;
	Wire__BeatsSuspect silent[BEATS_NODES], *list[BEATS_NODES];
	Wire__BeatsState state = WIRE__BEATS_STATE__INIT;
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	struct input input = { .kind = EVENT_AGENT_NEWS };
	_cleanup_(buf_free) struct buf packed = { 0 };

	state.session = beats->session;
	state.over = beats->phase == BEATS_OVER;
	state.doomed = machine->doomed;
	state.present = lease_present(beats, machine_boot_ms(machine));
	if (beats->phase == BEATS_HELD || state.over) {
		state.lease_ms = (uint32_t)beats->lease_ms;
		state.watchdog_ms = WATCHDOG_MS;
	}
	state.silent = list;
	state.n_silent = list_silent(beats, silent, list);
	wire_pack(&state.base, &packed);
	if (!machine->core ||
	    (machine->beats_life == machine->daemon_life && packed.len == machine->beats_told.len &&
	     memcmp(packed.data, machine->beats_told.data, packed.len) == 0))
		return;
	buf_reset(&machine->beats_told);
	buf_append(&machine->beats_told, packed.data, packed.len);
	machine->beats_life = machine->daemon_life;
	news.body_case = WIRE__AGENT_NEWS__BODY_BEATS;
	news.beats = &state;
	input.body = wire_dup(&news.base);
	world_input(machine, &input);
}

/* ---------------------------------------------------------------- the others */

/* Without a token no node can send. */
static bool hears(const struct world *world, const struct machine *from, uint32_t to)
{
	const struct machine *machine = &world->machines[to];

	return net_reaches(world, from->id, to) && !from->stalled && machine->ordered &&
	       machine->ordered->on && world->now_us >= from->ringless_us &&
	       world->now_us >= machine->ringless_us;
}

static void send_late(struct world *world, const struct heartbeat *said, uint32_t to)
{
	struct flight *flight = mem_new(struct flight);
	uint64_t number = ++world->beats_sent;

	*flight = (struct flight){ *said, to };
	idmap_put(&world->beats, number, flight);
	world_due(world, DUE_HEAR, to, 1 + rng_below(&world->beats_rng, LATE_US), 0, number);
}

void beat_hear_due(struct machine *machine, uint64_t number)
{
	struct flight *flight = idmap_remove(&machine->world->beats, number);

	if (machine->power && machine->ordered)
		lease_hear(&machine->beats, &flight->said, machine_boot_ms(machine));
	free(flight);
}

static void say(struct machine *machine)
{
	struct world *world = machine->world;
	struct heartbeat said;

	lease_say(&machine->beats, machine_boot_ms(machine), &said);
	for (uint32_t id = 1; id <= world->nodes; id++) {
		uint32_t chance = rng_below(&world->beats_rng, 1000);

		if (!hears(world, machine, id) || chance < LOST_PERMILLE)
			continue;
		if (chance < LOST_PERMILLE + LATE_PERMILLE)
			send_late(world, &said, id);
		else
			lease_hear(&world->machines[id].beats, &said,
				   machine_boot_ms(&world->machines[id]));
	}
}

/* ---------------------------------------------------------------- by a volume */

static bool has_volume(const struct world *world)
{
	return world->config.seed & 1;
}

/* The previous ring stays in view while another one forms. */
static void see_ring(struct machine *machine)
{
	const struct world *world = machine->world;
	uint64_t members = 0;

	lease_set_electorate(&machine->beats, machine->ordered->electorate);
	if (machine->stalled)
		return;
	for (uint32_t id = 1; id <= world->nodes; id++)
		if (hears(world, &world->machines[id], machine->id))
			members |= node_bit(id);
	lease_set_ring(&machine->beats, members);
}

static void use_volume(struct machine *machine)
{
	struct world *world = machine->world;
	uint64_t now_ms = machine_boot_ms(machine);
	struct heartbeat word;

	if (!has_volume(world) || !lease_write(&machine->beats, now_ms, &word))
		return;
	if (rng_below(&world->beats_rng, 1000) < MUTE_PERMILLE) {
		world->mute_us = world->now_us;
		return;
	}
	machine->word = word;
	for (uint32_t id = 1; id <= world->nodes; id++)
		if (world->machines[id].word.node)
			lease_read(&machine->beats, &world->machines[id].word, now_ms);
}

/* ---------------------------------------------------------------- for nothing */

/* One that still stands still has not noted that yet. */
static bool is_steady(const struct machine *machine)
{
	uint64_t now_us = machine->world->now_us;

	return machine->power && machine->ordered && machine->ordered->on &&
	       now_us > machine->steady_us + STEADY_US &&
	       now_us <= machine->beats_us + 2000 * BEATS_EVERY_MS;
}

static void note_turn(struct machine *machine)
{
	struct world *world = machine->world;
	uint64_t electorate = machine->ordered->electorate, here = 0;

	if (world->now_us > machine->beats_us + 2000 * BEATS_EVERY_MS)
		machine->steady_us = world->now_us;
	machine->beats_us = world->now_us;
	for (uint32_t id = 1; id <= world->nodes; id++)
		if (net_reaches(world, machine->id, id))
			here |= node_bit(id);
	if (nodes_count(here & electorate) > nodes_count(electorate) / 2)
		world->joined_us = world->now_us;
}

/*
 * No node could have started its guests, as there was no majority. Then it is to end them only if
 * so many voters stood still, or the volume did, that it could not know.
 */
static void judge_end(const struct machine *machine)
{
	struct world *world = machine->world;
	const struct lease_state *beats = &machine->beats;
	uint64_t well = 0;

	if (!world->has_failed)
		world_fail(world, "n%u ends its guests, and others have only left", machine->id);
	for (uint32_t id = 1; id <= world->nodes; id++)
		if (is_steady(&world->machines[id]) &&
		    world->machines[id].beats.silent[machine->id - 1] < beats->session)
			well |= node_bit(id);
	if (has_volume(world) && is_steady(machine) &&
	    nodes_count(well & beats->voters) > nodes_count(beats->voters) / 2 &&
	    world->now_us > world->joined_us + KNOWN_US &&
	    world->now_us > world->mute_us + STEADY_US)
		world_fail(world, "n%u ends its guests, and nobody could start them", machine->id);
}

/* ---------------------------------------------------------------- the lease */

static void keep_session(struct machine *machine)
{
	const Wire__BeatsOrder *order = machine->ordered;
	struct lease_state *beats = &machine->beats;

	if (order->session == beats->session || machine->doomed)
		return;
	lease_drop(beats);
	if (order->session)
		lease_begin(beats, order->session, order->voters, lease_length_ms(RING_MS));
}

static bool writes_late(const struct machine *machine)
{
	const Wire__BeatsOrder *order = machine->ordered;

	for (size_t i = 0; (machine->world->config.seed & 2) && i < order->n_guests; i++)
		if (host_runs(machine->host, order->guests[i]))
			return true;
	return false;
}

/* The reset comes as late as the proof allows (lease_silent_ms()). */
static void end_guests(struct machine *machine)
{
	const Wire__BeatsOrder *order = machine->ordered;
	struct world *world = machine->world;

	if (machine->doomed)
		return;
	machine->doomed = writes_late(machine);
	if (!machine->doomed) {
		world->counts.ends +=
			host_end_guests(machine->host, order->guests, order->n_guests);
		return;
	}
	world->counts.ends++;
	world_tell(world, "n%u is cut off, and its guests write until it is reset", machine->id);
	world_due(world, DUE_WATCHDOG, machine->id, 2 * WATCHDOG_MS * 1000, machine->power_life, 0);
}

void beat_due(struct machine *machine, uint64_t life, uint64_t turn)
{
	const Wire__BeatsOrder *order = machine->ordered;
	struct lease_state *beats = &machine->beats;
	uint64_t now_ms = machine_boot_ms(machine);
	bool was_held = beats->phase == BEATS_HELD;

	if (!machine->power || life != machine->power_life || turn != machine->beats_turn ||
	    !order->on)
		return;
	note_turn(machine);
	keep_session(machine);
	see_ring(machine);
	lease_pass(beats, now_ms);
	if (was_held && beats->phase == BEATS_OVER)
		judge_end(machine);
	if (beats->phase == BEATS_OVER)
		end_guests(machine);
	say(machine);
	use_volume(machine);
	for (size_t i = 0; i < order->n_suspects; i++)
		lease_is_silent(beats, order->suspects[i]->node, order->suspects[i]->session,
				order->suspects[i]->silent_ms, now_ms);
	world_due(machine->world, DUE_BEAT, machine->id,
		  machine_us_until(machine, now_ms + BEATS_EVERY_MS), life, turn);
	/* The last thing: its daemon may give another order by that, or end. */
	tell(machine);
}

/* ---------------------------------------------------------------- the machine */

void beat_power_off(struct machine *machine)
{
	wire_free(steal_ptr(machine->ordered));
	buf_reset(&machine->beats_told);
	machine->beats = (struct lease_state){ 0 };
	machine->beats_life = machine->beats_us = 0;
	machine->doomed = false;
}

/* The watchdog is not fed meanwhile. */
void beat_suspended(struct machine *machine)
{
	if (machine->beats.phase != BEATS_NONE)
		world_due(machine->world, DUE_WATCHDOG, machine->id, WATCHDOG_MS * 1000,
			  machine->power_life, 0);
}

void beat_watchdog_due(struct machine *machine, uint64_t life)
{
	bool is_fed = (!machine->ordered || !machine->ordered->starve) && !machine->doomed;

	if (!machine->power || life != machine->power_life ||
	    (machine->world->now_us >= machine->suspended_us && is_fed))
		return;
	world_tell(machine->world, "n%u is reset by its watchdog", machine->id);
	machine_power_off(machine);
	machine_power_on(machine, 1);
}

void beat_free(struct world *world)
{
	idmap_free(&world->beats, free);
	for (uint32_t id = 1; id <= world->nodes; id++) {
		wire_free(world->machines[id].ordered);
		buf_free(&world->machines[id].beats_told);
	}
}
