/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * large: one cluster with many nodes and VMs goes through a fixed series of failures.
 *
 *	large [--nodes 64] [--vms 8000] [--seed 1] [--self]
 *
 * It prints a line of JSON for each stage (README.md). Exit status 1: an invariant was broken, a
 * stage did not reach its goal, or it started other VMs than it had to.
 */
#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/core_private.h"
#include "messages/cluster.h"
#include "tests/sim/model/admin_private.h"

enum { RACKS = 8, NEW_VMS = 16, FLAPS = 3, LIMIT_S = 1800, VMS_MAX = 8000 };

static void pass_s(struct world *world, uint64_t seconds)
{
	world_until(world, world->now_us + seconds * 1000000);
}

/* ---------------------------------------------------------------- goals */

static bool nodes_are_settled(struct world *world)
{
	for (uint32_t id = 1; id <= world->nodes; id++) {
		const Wire__Node *node = state_node(invariants_state(world->invariants), id);
		const struct machine *machine = &world->machines[id];
		const struct core *core = machine->core;

		if (machine->power != (node->state == WIRE__NODE__STATE__UP))
			return false;
		if (machine->power && (!core || !core->standing.open || !core->standing.ready ||
				       node->boot_id != core->boot_id))
			return false;
	}
	return !world->admin->musts;
}

/* may_wait: a VM may have no place, if its record says why. */
static bool vms_are_settled(struct world *world, bool may_wait)
{
	const struct state *state = invariants_state(world->invariants);

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (may_wait && !vm->owner && message_is(vm->detail, MSG_PLACE_NONE))
			continue;
		if (vm->phase != WIRE__VM__PHASE__RUN ||
		    !host_runs(world->machines[vm->owner].host, vm->uuid))
			return false;
	}
	return true;
}

static void settle(struct world *world, bool may_wait)
{
	for (unsigned second = 0; second < LIMIT_S && !world_wrong(world); second++) {
		pass_s(world, 1);
		if (nodes_are_settled(world) && vms_are_settled(world, may_wait))
			return;
	}
	world_fail(world, "%s are not settled after %d s",
		   nodes_are_settled(world) ? "VMs" : "nodes", LIMIT_S);
}

/* On node 0: those without one. */
static uint64_t count_vms(const struct world *world, uint32_t node)
{
	const struct state *state = invariants_state(world->invariants);
	uint64_t n = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++)
		n += ((const Wire__Vm *)state_at(state, WIRE__TABLE__TABLE_VM, i))->owner == node;
	return n;
}

/* ---------------------------------------------------------------- stages */

static uint64_t join_all(struct world *world)
{
	pass_s(world, 30);
	admin_furnish(world);
	admin_command(world, 0, admin_set("fence.after", "off"), true);
	pass_s(world, 30);
	if (!nodes_are_settled(world))
		world_fail(world, "not all nodes have joined");
	return 0;
}

static uint64_t start_all(struct world *world)
{
	admin_command(world, 0, admin_start_cluster(), true);
	settle(world, false);
	return world->config.vms;
}

static uint64_t add_vms(struct world *world)
{
	for (uint32_t number = 1; number <= NEW_VMS; number++)
		admin_command(world, 0, admin_add_vm(number), true);
	settle(world, false);
	return NEW_VMS;
}

static uint64_t lose_nodes(struct world *world, uint32_t first, uint32_t n, bool may_wait)
{
	uint64_t vms = 0;

	for (uint32_t id = first; id < first + n; id++) {
		vms += count_vms(world, id);
		machine_power_off(&world->machines[id]);
	}
	settle(world, may_wait);
	return vms - count_vms(world, 0);
}

static uint64_t lose_one(struct world *world)
{
	return lose_nodes(world, world->voters + 1, 1, false);
}

static uint64_t lose_leader(struct world *world)
{
	return lose_nodes(world, world->machines[world->nodes].core->standing.leader, 1, false);
}

static uint64_t lose_rack(struct world *world)
{
	uint32_t size = world->nodes / RACKS;

	return lose_nodes(world, world->nodes - size, size, false);
}

static uint64_t lose_room(struct world *world)
{
	uint32_t size = world->nodes / RACKS;
	uint64_t starts = lose_nodes(world, world->nodes - 3 * size, 2 * size, true);

	if (!count_vms(world, 0))
		world_fail(world, "all VMs have a place, so this stage shows nothing");
	return starts;
}

static uint64_t return_all(struct world *world)
{
	uint64_t waiting = count_vms(world, 0);

	for (uint32_t id = 1; id <= world->nodes; id++)
		if (!world->machines[id].power)
			machine_power_on(&world->machines[id], 1);
	settle(world, false);
	return waiting;
}

/* Into four parts, of which none has most voters. */
static uint64_t flap_switch(struct world *world)
{
	for (unsigned flap = 0; flap < FLAPS; flap++) {
		world_split(world, UINT64_C(0x5555555555555555), UINT64_C(0x3333333333333333));
		pass_s(world, 4);
		world_split(world, 0, 0);
		settle(world, false);
	}
	return 0;
}

static uint64_t lose_all(struct world *world)
{
	for (uint32_t id = 1; id <= world->nodes; id++)
		machine_power_off(&world->machines[id]);
	return_all(world);
	return world->config.vms + NEW_VMS;
}

static uint64_t rest(struct world *world)
{
	uint64_t commits = world->counts.commits;

	pass_s(world, 300);
	if (world->counts.commits > commits + 40 + 4 * world->nodes)
		world_fail(world, "the cluster does not come to rest");
	return 0;
}

static const struct stage {
	const char *name;
	uint64_t (*run)(struct world *world);	/* returns how many VMs had to start */
} stages[] = {
	{ "join", join_all },
	{ "start", start_all },
	{ "add", add_vms },
	{ "node", lose_one },
	{ "leader", lose_leader },
	{ "rack", lose_rack },
	{ "no_room", lose_room },
	{ "rest", rest },
	{ "return", return_all },
	{ "switch", flap_switch },
	{ "blackout", lose_all },
};

static void run_stage(struct world *world, const struct stage *stage)
{
	struct world_counts before = world->counts;
	uint64_t begun_ms = world_now_ms(world), wanted, starts;

	world->leader_cost = world->member_cost = (struct step_cost){ 0 };
	wanted = stage->run(world);
	starts = world->counts.starts - before.starts;
	if (starts != wanted)
		world_fail(world, "%" PRIu64 " VMs started, not %" PRIu64, starts, wanted);
	invariants_all(world->invariants);
	printf("{\"stage\":\"%s\",\"simulated_s\":%" PRIu64 ",\"starts\":%" PRIu64
	       ",\"unplaced\":%" PRIu64 ",\"commits\":%" PRIu64 ",\"events\":%" PRIu64
	       ",\"leader_ms\":%" PRIu64 ",\"leader_step_ms\":%" PRIu64 ",\"member_ms\":%" PRIu64
	       ",\"member_step_ms\":%" PRIu64 "}\n",
	       stage->name, (world_now_ms(world) - begun_ms) / 1000, starts, count_vms(world, 0),
	       world->counts.commits - before.commits, world->counts.events - before.events,
	       world->leader_cost.total_ns / 1000000, world->leader_cost.longest_ns / 1000000,
	       world->member_cost.total_ns / 1000000, world->member_cost.longest_ns / 1000000);
	fflush(stdout);
}

static bool parse(int argc, char **argv, struct world_config *config)
{
	static const struct option names[] = {
		{ "nodes", required_argument, NULL, 'n' },
		{ "vms", required_argument, NULL, 'v' },
		{ "seed", required_argument, NULL, 's' },
		{ "self", no_argument, NULL, 'l' },
		{ 0 },
	};
	uint64_t nodes = WORLD_NODES, vms = VMS_MAX;
	int c, r = 0;

	while (r == 0 && (c = getopt_long(argc, argv, "", names, NULL)) != -1) {
		if (c == 'n')
			r = text_parse_uint(optarg, 24, WORLD_NODES, &nodes);
		else if (c == 'v')
			r = text_parse_uint(optarg, 400, VMS_MAX, &vms);
		else if (c == 's')
			r = text_parse_uint(optarg, 0, UINT64_MAX / 2, &config->seed);
		else if (c == 'l')
			config->self = true;
		else
			return false;
	}
	config->nodes = (uint32_t)nodes;
	config->vms = (uint32_t)vms;
	return r == 0 && optind == argc;
}

int main(int argc, char **argv)
{
	struct world_config config = { .seed = 1, .backend = &storage_backend_model };
	struct world *world;
	bool wrong;

	if (!parse(argc, argv, &config)) {
		fputs("usage: large [--nodes 24..64] [--vms 400..8000] [--seed N] [--self]\n",
		      stderr);
		return 2;
	}
	world = world_new(&config);
	/* Nothing fails by chance, so the number of starts is known. */
	world->healed = true;
	for (size_t i = 0; i < ARRAY_SIZE(stages) && !world_wrong(world); i++)
		run_stage(world, &stages[i]);
	wrong = world_wrong(world);
	if (wrong)
		fprintf(stderr, "large: %s\n", world_wrong(world));
	world_free(world);
	return wrong;
}
