/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Simulated administrators give the balancer work, hold it back, and get in its way. */
#include <stdio.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/sim/model/admin_private.h"
#include "wire/message.h"

void admin_furnish_balancer(struct world *world)
{
	static const struct {
		const char *name, *values[3];
	} choices[] = {
		{ "balance.window_s", { "15", "30", "60" } },
		{ "balance.quiet_s", { "0", "0", "60" } },
		{ "balance.hold_s", { "0", "120", "86400" } },
		{ "balance.probation_s", { "0", "0", "30" } },
		{ "balance.moves_per_hour", { "4", "20", "1000" } },
	};

	for (size_t i = 0; i < ARRAY_SIZE(choices); i++)
		admin_insist(world, choices[i].name, choices[i].values[rng_below(&world->rng, 3)]);
	admin_insist(world, "balance.mode", "automatic");
}

static Wire__Command *some_pause(struct rng *rng)
{
	Wire__BalancePause *pause = wire_new(&wire__balance_pause__descriptor);

	pause->resume = rng_below(rng, 2);
	pause->for_s = pause->resume ? 0 : 1 + rng_below(rng, 120);
	return COMMAND(BALANCE_PAUSE, pause);
}

Wire__Command *admin_some_balancing(struct world *world, struct rng *rng)
{
	/* NULL stands for a node. */
	static const char *const pairs[][2] = {
		{ "prefer", NULL }, { "prefer", NULL }, { "prefer", NULL }, { "owners", NULL },
		{ "apart", "d" }, { "spread", "e" }, { "near", "f" }, { "balance", "yes" },
		{ "balance", "no" }, { "postcopy_if_needed", "yes" }, { "max_cpu_wait", "2%" },
	};
	uint32_t i = rng_below(rng, ARRAY_SIZE(pairs) + 4);
	Wire__NodeResume *resume;
	char vm[16], node[16];

	snprintf(vm, sizeof(vm), "vm%u", 1 + rng_below(rng, world->admin->vms));
	snprintf(node, sizeof(node), "n%u", 1 + rng_below(rng, world->nodes));
	if (i < ARRAY_SIZE(pairs))
		return admin_set_vm(vm, pairs[i][0], pairs[i][1] ?: node);
	if (i == ARRAY_SIZE(pairs))
		return some_pause(rng);
	/* Else a stop, or two crashes of each node, would end all balancing for this seed. */
	if (state_cluster(invariants_state(world->invariants))->halt)
		return admin_start_cluster();
	resume = wire_new(&wire__node_resume__descriptor);
	wire_set(&resume->name, node);
	return COMMAND(NODE_RESUME, resume);
}

void admin_meddle_due(struct world *world, uint64_t id)
{
	const Wire__Vm *vm = state_vm(invariants_state(world->invariants), id);

	if (vm && !world->healed)
		admin_command(world, 0,
			      rng_below(&world->rng, 8) ? admin_some_claim(&world->rng, vm)
							: some_pause(&world->rng),
			      false);
}
