/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The model of a machine: power, daemons, agents, clocks, disks. */
#include "tests/sim/world_private.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/cleanup.h"
#include "clusterd/core/core_private.h"
#include "clusterd/core/log/view_change.h"
#include "clusterd/core/state/feature.h"

enum {
	WALL_2026 = 1767225600,		/* s */
	BOOT_MS = 5000,			/* a machine takes so long, at least */
	REFUSED_MS = 5000,		/* and after one that could not begin */
	RESTART_MS = 100,		/* so does systemd, after a daemon ended */
	REST_US = 1000000,		/* the store uses a pause that is longer */
};

void machine_init(struct world *world, uint32_t id)
{
	struct machine *machine = &world->machines[id];

	machine->world = world;
	machine->id = id;
	machine->rate = 1000000;
	machine->disk = disk_new(world_new_id(world));
	machine->backend = world->config.backend->create(id, world->config.seed);
	machine->version = machine->runs = &version_this;
	machine->host = host_new(world, id);
}

static void empty_inbox(struct machine *machine)
{
	for (size_t i = 0; i < machine->inbox_n; i++)
		input_free(&machine->inbox[i]);
	machine->inbox_n = 0;
}

void machine_free(struct machine *machine)
{
	lun_free(machine);
	machine->runs->build->core_free(machine->core);
	empty_inbox(machine);
	free(machine->inbox);
	machine->backend->kind->free(machine->backend);
	disk_free(machine->disk);
	disk_free(machine->other);
	disk_free(machine->copy);
	ring_free(machine);
	host_free(machine->host);
}

/* ---------------------------------------------------------------- clocks */

uint64_t machine_boot_ms(const struct machine *machine)
{
	uint64_t up_us = machine->world->now_us - machine->booted_us;

	return machine->clock_ms + up_us * machine->rate / 1000000 / 1000;
}

void machine_set_rate(struct machine *machine, uint32_t rate)
{
	machine->clock_ms = machine_boot_ms(machine);
	machine->booted_us = machine->world->now_us;
	machine->rate = rate;
}

uint64_t machine_wall_ms(const struct machine *machine)
{
	return (uint64_t)((int64_t)(UINT64_C(1000) * WALL_2026 + machine->world->now_us / 1000) +
			  machine->wall_ms);
}

uint64_t machine_true_ms(uint64_t wall_ms)
{
	return (wall_ms - UINT64_C(1000) * WALL_2026) % WALL_JUMP_MS;
}

uint64_t machine_us_until(const struct machine *machine, uint64_t boot_ms)
{
	uint64_t up_us = machine->world->now_us - machine->booted_us, then_us;

	if (machine_boot_ms(machine) >= boot_ms)
		return 0;
	then_us = ((boot_ms - machine->clock_ms) * 1000 * 1000000 + machine->rate - 1) /
		  machine->rate;
	return then_us > up_us ? then_us - up_us : 1;
}

bool machine_frozen(const struct machine *machine)
{
	uint64_t now_us = machine->world->now_us;

	return now_us < machine->frozen_us || now_us < machine->suspended_us;
}

/* ---------------------------------------------------------------- daemons */

/* The other one was it. */
static void take_other(struct machine *machine)
{
	disk_free(machine->disk);
	machine->disk = steal_ptr(machine->other);
	machine->lost = machine->other_lost;
}

static enum storage_backend_found open_disk(struct machine *machine)
{
	struct storage_backend *backend = machine->backend;
	enum storage_backend_found found =
		backend->kind->open(backend, machine->disk, machine->other, machine->flipped);

	if (found == STORAGE_BACKEND_WRONG)
		world_fail(machine->world, "n%u: %s", machine->id, backend->why);
	if (found == STORAGE_BACKEND_OTHER)
		take_other(machine);
	if (found == STORAGE_BACKEND_DAMAGED)
		world_tell(machine->world, "n%u: the store is damaged, and set aside", machine->id);
	if (found != STORAGE_BACKEND_FAILED) {
		disk_free(steal_ptr(machine->other));
		machine->flipped = false;
	}
	return found;
}

void machine_daemon_due(struct machine *machine, uint64_t life)
{
	struct world *world = machine->world;
	struct core_config config;
	enum storage_backend_found found;
	int r;

	if (!machine->power || machine->core || life != machine->daemon_life)
		return;
	found = open_disk(machine);
	if (found == STORAGE_BACKEND_FAILED) {
		world_tell(world, "n%u: daemon cannot open its store", machine->id);
		world_due(world, DUE_DAEMON, machine->id, RESTART_MS * 1000, life, 0);
	}
	if (found == STORAGE_BACKEND_FAILED || found == STORAGE_BACKEND_WRONG)
		return;
	config = (struct core_config){
		.node = machine->id,
		.boot_id = world_new_id(world),
		.disk_id = machine->disk->id,
		.kernel_boot_id = machine->boot_id,
		.random = rng_next(&world->rng),
		.eager = world->config.eager,
		.version = machine->version->build->name,
	};
	machine->runs = machine->version;
	machine->core = machine->runs->build->core_new(&config);
	if (world->log_keep)
		machine->core->replica->log.keep = world->log_keep;
	machine->daemon_life++;
	machine->deadline_ms = machine->tick_us = machine->told_ring = 0;
	machine->read_ring = 0;
	machine->leaving = false;
	r = storage_backend_load(machine->disk, machine->runs->build, machine->core);
	if (r == -EPROTO && machine_is_too_old(machine)) {
		world_tell(world, "n%u: its store is of a newer version", machine->id);
		machine->runs->build->core_free(steal_ptr(machine->core));
		world_due(world, DUE_DAEMON, machine->id, REFUSED_MS * 1000,
			  machine->daemon_life, 0);
		return;
	}
	if (r < 0)
		world_fail(world, "n%u: what its disk holds does not fit together", machine->id);
	if (world->wrong[0])
		return;
	world_tell(world, "n%u: daemon begins", machine->id);
	invariants_daemon_started(world->invariants, machine);
	cpg_model_start(world->cpg, machine->id);
	net_changed(world, world_some(world, 5000, 300000));
	world_due(world, DUE_AGENT, machine->id, world_some(world, 50000, 500000),
		  machine->daemon_life, 0);
}

/* So many batches are on disk then, and no others. */
static void end_disk(struct machine *machine, size_t durable, enum storage_backend_end how)
{
	struct storage_backend *backend = machine->backend;

	if (durable > machine->disk->queued)
		durable = machine->disk->queued;
	if (!backend->kind->end(backend, machine->disk, durable, how))
		world_fail(machine->world, "n%u: %s", machine->id, backend->why);
	disk_sync(machine->disk, durable);
	invariants_disk_changed(machine->world->invariants, machine);
	disk_crash(machine->disk);
	machine->syncing = 0;
}

static void daemon_ends(struct machine *machine, size_t durable, enum storage_backend_end how,
			uint64_t again_ms)
{
	struct world *world = machine->world;

	machine_kill_agent(machine, 0);
	bmc_daemon_gone(world->bmc, machine->id);
	admin_daemon_gone(world, machine->id);
	cpg_model_crash(world->cpg, machine->id);
	end_disk(machine, durable, how);
	empty_inbox(machine);
	machine->runs->build->core_free(steal_ptr(machine->core));
	machine->daemon_life++;
	machine->tick_us = machine->deadline_ms = 0;
	machine->frozen_us = 0;
	net_changed(world, world_some(world, 2500, 60000));
	if (again_ms)
		world_due(world, DUE_DAEMON, machine->id, again_ms * 1000, machine->daemon_life,
			  0);
}

static void kill_daemon(struct machine *machine, enum storage_backend_end how, uint64_t again_ms)
{
	world_tell(machine->world, "n%u: daemon killed", machine->id);
	/* One transaction after the other; the one under way may just have made it. */
	daemon_ends(machine, rng_below(&machine->world->rng, (uint32_t)machine->syncing + 1), how,
		    again_ms);
}

void machine_kill_daemon(struct machine *machine, uint64_t again_ms)
{
	if (machine->core)
		kill_daemon(machine, STORAGE_BACKEND_KILLED, again_ms);
}

void machine_daemon_left(struct machine *machine, enum leave leave, const char *why)
{
	struct world *world = machine->world;
	uint64_t off_ms = machine->freed_ms;
	bool back = !machine->leaving;

	world_tell(world, "n%u: daemon ends: %s", machine->id, why);
	if (leave == LEAVE_CLEAN)
		daemon_ends(machine, SIZE_MAX, STORAGE_BACKEND_CLOSED, machine->freed_ms);
	else
		daemon_ends(machine, SIZE_MAX, STORAGE_BACKEND_CLOSED,
			    back ? RESTART_MS : machine->freed_ms);
	machine->leaving = false;
	if (machine->shuts_down) {
		machine->shuts_down = false;
		machine_power_off(machine);
		machine_power_on(machine, off_ms);
	}
	if (leave != LEAVE_DAMAGED)
		return;
	machine->lost = true;
	disk_free(machine->disk);
	machine->disk = disk_new(world_new_id(world));
	if (!machine->backend->kind->set_aside(machine->backend))
		world_fail(world, "n%u: %s", machine->id, machine->backend->why);
	invariants_disk_changed(world->invariants, machine);
}

/* ---------------------------------------------------------------- versions */

void machine_install(struct machine *machine, const struct version *version, uint64_t for_ms)
{
	struct input input = { .kind = EVENT_LEAVE };

	if (machine->version != version)
		world_tell(machine->world, "n%u: %s is installed", machine->id,
			   version->build->name);
	machine->version = version;
	if (!machine->core || machine->runs == version)
		return;
	machine->leaving = true;
	machine->freed_ms = for_ms + 1;
	world_input(machine, &input);
}

bool machine_is_too_old(const struct machine *machine)
{
	const struct state *state = invariants_state(machine->world->invariants);

	return state && feature_level(state) > machine->runs->level;
}

/* ---------------------------------------------------------------- power */

void machine_power_off(struct machine *machine)
{
	struct world *world = machine->world;

	if (!machine->power)
		return;
	if (machine->core)
		kill_daemon(machine, STORAGE_BACKEND_DARK, 0);
	else
		end_disk(machine, 0, STORAGE_BACKEND_DARK);
	machine->power = false;
	invariants_power_off(world->invariants, machine->id);
	machine->power_life++;
	machine->frozen_us = machine->suspended_us = machine->ringless_us = 0;
	host_power_off(machine->host);
	beat_power_off(machine);
	for (uint32_t id = 1; id <= world->nodes; id++)
		host_link_changed(world->machines[id].host);
	world->counts.crashes++;
	world_tell(world, "n%u has no power", machine->id);
	net_broken(machine);
}

void machine_power_on(struct machine *machine, uint64_t in_ms)
{
	if (!machine->power)
		world_due(machine->world, DUE_POWER, machine->id, in_ms * 1000,
			  machine->power_life, 0);
}

void machine_power_due(struct machine *machine, uint64_t life)
{
	struct world *world = machine->world;

	if (machine->power || life != machine->power_life)
		return;
	if (!ring_begins(machine)) {
		world_due(world, DUE_POWER, machine->id, RESTART_MS * 1000, life, 0);
		return;
	}
	machine->power = true;
	machine->power_life++;
	machine->booted_us = machine->on_us = world->now_us;
	machine->clock_ms = 1;
	snprintf(machine->boot_id, sizeof(machine->boot_id), "boot-%u-%u", machine->id,
		 ++machine->boots);
	world_tell(world, "n%u has power", machine->id);
	net_changed(world, world_some(world, 1000000, 3000000));
	world_due(world, DUE_DAEMON, machine->id, world_some(world, BOOT_MS, 4 * BOOT_MS) * 1000,
		  machine->daemon_life, 0);
}

/* ---------------------------------------------------------------- agents */

void machine_agent_due(struct machine *machine, uint64_t life)
{
	struct input input = { .kind = EVENT_AGENT_UP };

	if (!machine->core || machine->agent || life != machine->daemon_life)
		return;
	machine->agent = true;
	machine->agent_life++;
	world_tell(machine->world, "n%u: agent begins", machine->id);
	world_input(machine, &input);
	host_agent_up(machine->host);
}

void machine_kill_agent(struct machine *machine, uint64_t again_ms)
{
	struct input input = { .kind = EVENT_AGENT_DOWN };

	if (!machine->agent)
		return;
	machine->agent = false;
	machine->agent_life++;
	host_agent_down(machine->host);
	if (!again_ms)
		return;
	world_tell(machine->world, "n%u: agent killed", machine->id);
	world_due(machine->world, DUE_AGENT, machine->id, again_ms * 1000, machine->daemon_life, 0);
	world_input(machine, &input);
}

/* ---------------------------------------------------------------- disks */

static void sync_next(struct machine *machine)
{
	struct world *world = machine->world;
	uint64_t in_us = world_some(world, machine->sync_us / 2, machine->sync_us * 2);

	if (machine->syncing || machine->disk->queued == 0)
		return;
	if (world->now_us < machine->slow_us)
		in_us = machine->slow_ms * UINT64_C(1000);
	else if (world_permille(world, 2))
		in_us *= 100;
	machine->syncing = machine->disk->queued;
	machine->rested = world->now_us > machine->synced_us + REST_US;
	world_due(world, DUE_SYNC, machine->id, in_us, machine->daemon_life, 0);
}

void machine_found(struct machine *machine, struct update *update)
{
	struct storage_backend *backend = machine->backend;
	struct disk *disk = machine->disk;

	if (!backend->kind->found(backend, disk->id, update->persists, update->persists_n))
		world_fail(machine->world, "n%u: %s", machine->id, backend->why);
	update->persist_seq = 1;
	disk_submit(disk, update);
	disk_sync(disk, SIZE_MAX);
	disk->removed = false;
}

void machine_persist(struct machine *machine, struct update *update)
{
	disk_submit(machine->disk, update);
	sync_next(machine);
}

/*
 * The failed batch may or may not be on disk, but only as a whole. The daemon ends, and systemd
 * starts it again; or power is gone.
 */
static void disk_failed(struct machine *machine, enum storage_backend_fault fault)
{
	machine->other = disk_copy_with(machine->disk, machine->syncing);
	machine->other_lost = machine->lost;
	machine->syncing = 0;
	world_tell(machine->world, "n%u: the store has failed", machine->id);
	if (fault == STORAGE_BACKEND_POWER) {
		machine_power_off(machine);
		machine_power_on(machine, machine->fault_ms);
	} else
		daemon_ends(machine, 0, STORAGE_BACKEND_CLOSED, RESTART_MS);
}

/* False: the daemon has ended. */
static bool write_disk(struct machine *machine)
{
	struct storage_backend *backend = machine->backend;
	enum storage_backend_fault fault = backend->fault;
	enum storage_backend_found found =
		backend->kind->write(backend, machine->disk, machine->syncing, machine->rested);

	if (found == STORAGE_BACKEND_WRONG)
		world_fail(machine->world, "n%u: %s", machine->id, backend->why);
	if (found == STORAGE_BACKEND_AS_IT_IS)
		return true;
	backend->fault = STORAGE_BACKEND_WELL;
	if (found == STORAGE_BACKEND_FAILED)
		disk_failed(machine, fault);
	return false;
}

void machine_sync_due(struct machine *machine, uint64_t life)
{
	struct input input = { .kind = EVENT_PERSISTED };

	if (!machine->core || life != machine->daemon_life || !machine->syncing)
		return;
	if (!write_disk(machine))
		return;
	machine->synced_us = machine->world->now_us;
	input.number = disk_sync(machine->disk, machine->syncing);
	machine->syncing = 0;
	if (machine->disk->wrong)
		world_fail(machine->world, "n%u: the disk was asked for %s", machine->id,
			   machine->disk->wrong);
	invariants_disk_changed(machine->world->invariants, machine);
	/* The next transaction takes what has come in the meantime. */
	sync_next(machine);
	world_input(machine, &input);
}

static void forget_other(struct machine *machine)
{
	disk_free(steal_ptr(machine->other));
	machine->flipped = false;
}

bool machine_wipe(struct machine *machine)
{
	struct world *world = machine->world;
	struct disk *old = machine->disk;
	bool was_lost = machine->lost;

	assert(!machine->core);
	machine->disk = disk_new(world_new_id(world));
	machine->lost = true;
	if (!invariants_survives(world->invariants) || !invariants_may_lose(world->invariants)) {
		disk_free(machine->disk);
		machine->disk = old;
		machine->lost = was_lost;
		return false;
	}
	disk_free(old);
	forget_other(machine);
	machine->backend->kind->wipe(machine->backend);
	world_tell(world, "n%u gets an empty disk", machine->id);
	return true;
}

void machine_replace_disk(struct machine *machine)
{
	machine_power_off(machine);
	disk_free(machine->disk);
	machine->disk = disk_new(world_new_id(machine->world));
	machine->lost = false;
	forget_other(machine);
	machine->backend->kind->wipe(machine->backend);
	world_tell(machine->world, "n%u gets a new disk", machine->id);
}

bool machine_turn_back(struct machine *machine)
{
	struct world *world = machine->world;
	struct disk *old = machine->disk;
	bool was_lost = machine->lost;

	assert(!machine->core);
	/* One of two voters decides alone, by its disk: with an old disk no invariant holds. */
	if (world->founders == 2)
		return false;
	if (!machine->copy || !invariants_is_settled(world->invariants, old) ||
	    !invariants_knows_voters(world->invariants, machine->copy))
		return false;
	machine->disk = machine->copy;
	machine->lost = true;
	if (!invariants_survives(world->invariants) || !invariants_may_lose(world->invariants)) {
		machine->disk = old;
		machine->lost = was_lost;
		return false;
	}
	machine->copy = NULL;
	disk_free(old);
	forget_other(machine);
	machine->backend->kind->turn_back(machine->backend);
	world_tell(world, "n%u gets an old copy of its disk", machine->id);
	return true;
}

bool machine_flip(struct machine *machine)
{
	struct world *world = machine->world;
	struct disk *old = machine->disk;

	assert(!machine->core);
	if (machine->other)
		return false;
	/* It may be noticed, and then nothing is left; or not, because it says nothing. */
	machine->disk = disk_new(world_new_id(world));
	machine->other_lost = machine->lost;
	machine->lost = true;
	if (!invariants_survives(world->invariants) || !invariants_may_lose(world->invariants) ||
	    !machine->backend->kind->flip(machine->backend, machine->fault_draw)) {
		disk_free(machine->disk);
		machine->disk = old;
		machine->lost = machine->other_lost;
		return false;
	}
	machine->other = old;
	machine->flipped = true;
	world_tell(world, "n%u: a bit of its disk has turned", machine->id);
	return true;
}

void machine_copy_disk(struct machine *machine)
{
	/* Which of the two would it be a copy of? */
	if (machine->other || machine->turned)
		return;
	disk_free(machine->copy);
	machine->copy = disk_copy(machine->disk);
	machine->backend->kind->copy(machine->backend);
}

bool machine_disks_known(const struct world *world)
{
	struct voters voters;

	state_voters(invariants_state(world->invariants), &voters);
	return voters_known(&voters);
}
