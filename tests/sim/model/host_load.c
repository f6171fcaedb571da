/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The load that a host's agent reports in a world with a balancer. */
#include "tests/sim/model/host_private.h"

#include "placement/load.h"

/* A load lasts long enough to be relieved, and then turns up elsewhere. */
enum { SEASON_REPORTS = 8 * LOAD_REPORTS, CPUS = 4, FULL = 1000 * CPUS };

/* All hosts draw the same for a guest, so its load moves with it. */
static uint32_t draw_for_season(const struct host *host, uint64_t subject, uint32_t n)
{
	uint64_t season = world_now_ms(host->world) / host->load_ms / SEASON_REPORTS;
	struct rng rng = { host->world->config.seed ^ season << 40 ^ subject << 20 };

	return rng_below(&rng, n);
}

static void tell_load(struct host *host)
{
	Wire__GuestLoad guests[WORLD_VMS], *list[WORLD_VMS];
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__Load load = WIRE__LOAD__INIT;
	uint32_t trouble = draw_for_season(host, host->node, 12);
	uint32_t demand = trouble < 3 ? 2500 : 100;

	for (size_t i = 0; i < host->guests_n; i++) {
		Wire__GuestLoad *guest = &guests[load.n_guests];

		if (!host->guests[i].vm || host->guests[i].state != STATE(RUNNING))
			continue;
		wire__guest_load__init(guest);
		guest->vm = host->guests[i].vm;
		guest->cpu = draw_for_season(host, WORLD_NODES + guest->vm, 3) ? 50 : 800;
		demand += guest->cpu;
		list[load.n_guests++] = guest;
	}
	for (size_t i = 0; i < load.n_guests && demand > FULL; i++) {
		guests[i].wait = guests[i].cpu * (demand - FULL) / demand;
		guests[i].cpu -= guests[i].wait;
	}
	load.guests = list;
	load.cpus = CPUS;
	load.cpu = load.peak = demand < FULL ? demand : FULL;
	load.memory_wait = trouble == 3 ? 500 : 0;
	load.free_mib = load.memory_wait ? 16 : 6000;
	news.body_case = WIRE__AGENT_NEWS__BODY_LOAD;
	news.load = &load;
	host_tell(host, &news);
}

void host_report_load_every(struct host *host, uint32_t ms)
{
	host->load_ms = ms;
	host->load_life = host->machine->agent_life;
	world_due(host->world, DUE_LOAD, host->node, ms * UINT64_C(1000), 0, ++host->load_turn);
}

void host_load_due(struct host *host, uint64_t turn)
{
	if (turn != host->load_turn || !host->machine->agent ||
	    host->load_life != host->machine->agent_life)
		return;
	host_report_load_every(host, host->load_ms);
	if (!host_is_stuck(host) && !host_is_hung(host))
		tell_load(host);
}
