/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterd-beat on each node: the lease is the real one, and all clocks are the world's. */
#include "tests/trace/world_private.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/cleanup.h"
#include "wire/message.h"

enum { RING_MS = 2475, WATCHDOG_MS = 5000, GUESTS_MAX = 256 };

void world_beats_order(struct world *world, unsigned node, const Wire__BeatsOrder *order)
{
	struct machine *machine = &world->machines[node];
	bool was_fed = !machine->ordered || !machine->ordered->starve;
	char line[80];

	snprintf(line, sizeof(line), "n%u: its watchdog is not fed", node);
	if (order->starve && was_fed)
		world_tell(world, line);
	wire_free(machine->ordered);
	machine->ordered = wire_dup(&order->base);
	if (order->on && !machine->beats.node)
		lease_init(&machine->beats, node, world->now_ms);
	if (order->on && !world->beats_ms)
		world->beats_ms = world->now_ms + BEATS_EVERY_MS;
}

void world_beats_off(struct world *world, unsigned node)
{
	struct machine *machine = &world->machines[node];

	wire_free(steal_ptr(machine->ordered));
	buf_free(&machine->beats_told);
	machine->beats = (struct lease_state){ 0 };
}

void world_write_late(struct world *world, unsigned node)
{
	world->machines[node].writes_late = true;
}

/* It is to be reset, which is the story's part. */
static bool is_doomed(const struct machine *machine)
{
	return machine->writes_late && machine->beats.phase == BEATS_OVER;
}

static void keep_session(struct machine *machine)
{
	const Wire__BeatsOrder *order = machine->ordered;

	if (order->session == machine->beats.session || is_doomed(machine))
		return;
	lease_drop(&machine->beats);
	host_fail(machine->host, HOST_START, NULL);
	if (order->session)
		lease_begin(&machine->beats, order->session, order->voters,
			    lease_length_ms(RING_MS));
}

static bool is_named(const Wire__BeatsOrder *order, const char *uuid)
{
	for (size_t i = 0; i < order->n_guests; i++)
		if (strcasecmp(order->guests[i], uuid) == 0)
			return true;
	return false;
}

static void end_guests(struct world *world, unsigned node)
{
	struct machine *machine = &world->machines[node];
	uint64_t vms[GUESTS_MAX];
	size_t n = host_running(machine->host, vms, GUESTS_MAX);
	char line[80];

	host_fail(machine->host, HOST_START, "this node was cut off");
	for (size_t i = 0; i < n; i++) {
		if (!is_named(machine->ordered, host_uuid(machine->host, vms[i])))
			continue;
		snprintf(line, sizeof(line), "n%u ends a guest, as it is cut off", node);
		world_tell(world, line);
		host_guest_ends(machine->host, vms[i], WIRE__VM_REPORT__CAUSE__CRASHED);
	}
}

static void tell_state(struct world *world, unsigned node)
{
	struct machine *machine = &world->machines[node];
	const struct lease_state *beats = &machine->beats;
	Wire__BeatsSuspect silent[WORLD_NODES], *list[WORLD_NODES];
	Wire__BeatsState state = WIRE__BEATS_STATE__INIT;
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	struct buf packed = { 0 };

	state.session = beats->session;
	state.over = beats->phase == BEATS_OVER;
	state.doomed = is_doomed(machine);
	state.knows_network_disks = !machine->has_old_beat;
	state.present = lease_present(beats, world->now_ms);
	if (beats->phase == BEATS_HELD || state.over) {
		state.lease_ms = (uint32_t)beats->lease_ms;
		state.watchdog_ms = WATCHDOG_MS;
	}
	state.silent = list;
	for (uint32_t i = 0; i < WORLD_NODES; i++)
		if (beats->silent[i]) {
			silent[i] = (Wire__BeatsSuspect)WIRE__BEATS_SUSPECT__INIT;
			silent[i].node = i + 1;
			silent[i].session = beats->silent[i];
			list[state.n_silent++] = &silent[i];
		}
	wire_pack(&state.base, &packed);
	if (machine->core &&
	    (packed.len != machine->beats_told.len || !packed.len ||
	     memcmp(packed.data, machine->beats_told.data, packed.len) != 0)) {
		buf_free(&machine->beats_told);
		machine->beats_told = packed;
		news.body_case = WIRE__AGENT_NEWS__BODY_BEATS;
		news.beats = &state;
		world_news(world, node, &news);
		return;
	}
	buf_free(&packed);
}

static bool reach(const struct world *world, unsigned from, unsigned to)
{
	const struct machine *a = &world->machines[from], *b = &world->machines[to];

	return a->power && b->power && a->side == b->side && b->ordered && b->ordered->on;
}

static void beat(struct world *world, unsigned node)
{
	struct machine *machine = &world->machines[node];
	struct heartbeat said;

	keep_session(machine);
	lease_pass(&machine->beats, world->now_ms);
	if (machine->beats.phase == BEATS_OVER)
		end_guests(world, node);
	lease_say(&machine->beats, world->now_ms, &said);
	for (unsigned n = 1; n <= world->nodes; n++)
		if (reach(world, node, n))
			lease_hear(&world->machines[n].beats, &said, world->now_ms);
	for (size_t i = 0; i < machine->ordered->n_suspects; i++) {
		const Wire__BeatsSuspect *suspect = machine->ordered->suspects[i];

		lease_is_silent(&machine->beats, suspect->node, suspect->session,
				suspect->silent_ms, world->now_ms);
	}
	tell_state(world, node);
}

void world_beat(struct world *world)
{
	bool on = false;

	if (!world->beats_ms || world->now_ms < world->beats_ms)
		return;
	for (unsigned n = 1; n <= world->nodes; n++)
		if (world->machines[n].power && world->machines[n].ordered &&
		    world->machines[n].ordered->on) {
			on = true;
			beat(world, n);
		}
	world->beats_ms = on ? world->now_ms + BEATS_EVERY_MS : 0;
}
