/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The model of a LUN with reservations, and of each node's volume agent. A race for the disk
 * witness runs the real rule, and anything may happen between a look and its step.
 */
#include "tests/sim/world_private.h"

#include "base/cleanup.h"
#include "csv/faults.h"
#include "csv/reservation_key.h"
#include "wire/message.h"

#define ACCESS(x) WIRE__VOLUME_MEMBER__ACCESS__##x

enum { PERIOD_US = 2000000, PULSE_US = 5000000, RACE_FAILS_PERMILLE = 20 };

static bool is_reached(const struct machine *machine)
{
	return machine->world->now_us >= machine->lun.away_us;
}

static bool has_key_here(const struct machine *machine)
{
	return machine->lun.key && machine->lun.key_life == machine->power_life;
}

static bool may_write(const struct machine *machine)
{
	return has_key_here(machine) || !machine->world->lun_is_reserved;
}

static bool is_marked(const struct machine *machine, uint64_t key)
{
	return key == machine->lun.mark || reservation_key_is_older(key, machine->lun.mark);
}

static void register_key(struct machine *machine, uint64_t key)
{
	machine->lun.key = key;
	machine->lun.key_life = machine->power_life;
}

static void send_news(struct machine *machine, const Wire__VolumeNews *volume)
{
	Wire__AgentNews *news = wire_new(&wire__agent_news__descriptor);
	struct input input = { .kind = EVENT_AGENT_NEWS, .body = &news->base };

	news->body_case = WIRE__AGENT_NEWS__BODY_VOLUME;
	news->volume = wire_dup(&volume->base);
	world_input(machine, &input);
}

/* ---------------------------------------------------------------- orders */

static void cut_off(struct world *world, uint64_t key)
{
	struct machine *victim = &world->machines[reservation_key_node(key)];

	if (!is_marked(victim, key))
		victim->lun.mark = key;
	if (is_marked(victim, victim->lun.key))
		victim->lun.key = 0;
}

/* As the real agent does, it registers once for each order, and never by itself. */
static void follow_order(struct machine *machine, Wire__VolumeNews *news)
{
	const Wire__VolumeOrder *order = machine->lun.order;

	if (machine->lun.followed != order->number && !is_marked(machine, order->key))
		register_key(machine, order->key);
	machine->lun.followed = order->number;
	if (!may_write(machine) || is_marked(machine, order->key)) {
		news->access = ACCESS(FENCED);
		news->faults = VOLUME_FENCED;
		return;
	}
	machine->lun.beat_us = machine->world->now_us;
	news->access = order->mount ? ACCESS(DIRECT) : ACCESS(ATTACHED);
	news->key = machine->lun.key;
	news->owned = order->own && has_key_here(machine);
	machine->world->lun_is_reserved |= news->owned;
	news->cut = order->cut;
	while (news->owned && news->n_cut < order->n_cut)
		cut_off(machine->world, order->cut[news->n_cut++]);
}

void lun_look_due(struct machine *machine, uint64_t life, uint64_t turn)
{
	const Wire__VolumeOrder *order = machine->lun.order;
	Wire__VolumeNews news = WIRE__VOLUME_NEWS__INIT;
	struct world *world = machine->world;

	if (!machine->core || life != machine->daemon_life || turn != machine->lun.turn)
		return;
	world_due(world, DUE_LUN, machine->id, PERIOD_US, life, turn);
	if (world->now_us < machine->suspended_us)
		return;
	news.volume = order->volume->id;
	news.order = order->number;
	news.epoch = order->volume->epoch;
	news.settled = true;
	if (!is_reached(machine)) {
		news.access = ACCESS(NO_ACCESS);
		news.faults = VOLUME_NO_PATH;
	} else if (order->key) {
		follow_order(machine, &news);
	} else {
		machine->lun.key = 0;
		news.access = order->attach ? ACCESS(ATTACHED) : ACCESS(DETACHED);
	}
	for (uint32_t id = 1; is_reached(machine) && id <= world->nodes; id++)
		if (world->machines[id].lun.beat_us + PULSE_US > world->now_us)
			news.beating |= UINT64_C(1) << (id - 1);
	if (machine->lun.told && wire_equal(&machine->lun.told->base, &news.base))
		return;
	wire_free(machine->lun.told);
	machine->lun.told = wire_dup(&news.base);
	send_news(machine, &news);
}

/* ---------------------------------------------------------------- the race */

static void race_later(struct machine *machine)
{
	struct world *world = machine->world;

	world_due(world, DUE_RACE, machine->id,
		  world_some(world, 100, world_permille(world, 100) ? 8000000 : 20000),
		  machine->daemon_life, machine->lun.race_number);
}

static bool do_race_step(struct machine *machine)
{
	struct lun_port *port = &machine->lun;

	if (port->race.step == WITNESS_REGISTER) {
		register_key(machine, port->race_key);
	} else if (port->race.step == WITNESS_TAKE && has_key_here(machine)) {
		machine->world->lun_is_reserved = true;
		machine->world->machines[port->race.rival].lun.key = 0;
	} else if (port->race.step == WITNESS_CLAIM && may_write(machine)) {
		port->claim = port->race.claim;
	} else {
		return false;
	}
	return true;
}

static bool look_in_race(struct machine *machine)
{
	struct lun_port *port = &machine->lun;
	const struct witness_sight sight = {
		.rival_claim = machine->world->machines[port->race.rival].lun.claim,
		.is_marked = is_marked(machine, port->race_key),
		.may_write = has_key_here(machine),
		.is_listed = port->key != 0,
		.is_reserved = machine->world->lun_is_reserved,
	};

	return witness_race_next(&port->race, &sight) != WITNESS_END;
}

void lun_race_due(struct machine *machine, uint64_t life, uint64_t number)
{
	Wire__VolumeNews news = WIRE__VOLUME_NEWS__INIT;
	Wire__WitnessRace race = WIRE__WITNESS_RACE__INIT;
	struct lun_port *port = &machine->lun;

	if (!machine->core || life != machine->daemon_life || number != port->race_number)
		return;
	port->has_looked = !port->has_looked;
	if (is_reached(machine) && !world_permille(machine->world, RACE_FAILS_PERMILLE) &&
	    (port->has_looked ? look_in_race(machine) : do_race_step(machine))) {
		race_later(machine);
		return;
	}
	world_tell(machine->world, "n%u ends its race of mode %d with result %d", machine->id,
		   port->race.mode, port->race.result);
	machine->world->counts.wins += port->race.result == WITNESS_WON;
	race.number = number;
	race.result = (Wire__WitnessRace__Result)port->race.result;
	news.race = &race;
	send_news(machine, &news);
}

void lun_ask(struct machine *machine, const Wire__VolumeOrder *order)
{
	const Wire__WitnessRace *race = order->race;
	struct lun_port *port = &machine->lun;

	if (race) {
		port->race = (struct witness_race){ (enum witness_mode)race->mode, race->rival,
						    race->claim, race->since };
		port->race_number = race->number;
		port->race_key = order->key;
		port->has_looked = false;
		if (race->number)
			race_later(machine);
		return;
	}
	lun_free(machine);
	port->order = wire_dup(&order->base);
	port->followed = 0;
	port->turn++;
	if (order->volume->driver[0])
		world_due(machine->world, DUE_LUN, machine->id,
			  world_some(machine->world, 1000, 300000), machine->daemon_life,
			  port->turn);
}

void lun_fault(struct world *world, struct machine *machine, uint64_t for_ms, uint64_t how)
{
	for (uint32_t id = 1; id <= world->nodes; id++) {
		if (how == LUN_FORGETS)
			world->machines[id].lun.key = 0;
		if (how != LUN_LOST_BY_NODE || id == machine->id)
			world->machines[id].lun.away_us = world->now_us + for_ms * 1000;
	}
	world->lun_is_reserved &= how != LUN_FORGETS;
}

void lun_free(struct machine *machine)
{
	wire_free(steal_ptr(machine->lun.order));
	wire_free(steal_ptr(machine->lun.told));
}
