/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A guest is on its way to another node, and something happens just then. By chance alone hardly
 * anything ever would: a move is over in a second, and some of its phases in a millisecond.
 */
#include "tests/sim/world_private.h"

#include "base/cleanup.h"
#include "clusterd/core/log/view_change.h"

#define PHASE(x) WIRE__VM__PHASE__##x

enum { LATE_BITS = 21 }; /* up to two seconds, each size as likely as any other */

void world_strike(struct world *world, const Wire__Vm *vm, uint64_t draw)
{
	world->strike = (struct strike){ vm->id, draw };
	admin_send_away(world, vm, draw & 1);
}

void world_vm_is_balanced(struct world *world, const Wire__Vm *vm)
{
	world->counts.balanced += !world->healed;
	if (world_permille(world, 250))
		world->strike = (struct strike){ vm->id, rng_next(&world->rng) << 1 };
	if (world_permille(world, 500))
		world_due(world, DUE_MEDDLE, 0, world_some(world, 0, 1 << LATE_BITS), 0, vm->id);
}

void world_vm_passes(struct world *world, const Wire__Vm *vm)
{
	static const Wire__Vm__Phase live[] = { PHASE(COPYING), PHASE(GO), PHASE(RESUMING) };
	static const Wire__Vm__Phase quick[] = { PHASE(SAVING), PHASE(SAVED), PHASE(RESTORING),
						 PHASE(CONSUMED) };
	struct rng rng = { world->strike.draw };
	size_t i = (size_t)rng_next(&rng);
	uint32_t node;

	/* Its first try is given up, as a rule. */
	if (vm->postcopy_if_needed && !vm->by_postcopy && vm->phase == PHASE(COPYING))
		return;
	if (vm->id != world->strike.vm ||
	    vm->phase != (world->strike.draw & 1 ? quick[i % ARRAY_SIZE(quick)]
						 : live[i % ARRAY_SIZE(live)]))
		return;
	node = rng_below(&rng, 2) && vm->from ? vm->from : vm->to ? vm->to : vm->owner;
	if (node)
		world_due(world, DUE_STRIKE, node,
			  rng_next(&rng) >> (63 - rng_below(&rng, LATE_BITS)), vm->id,
			  rng_next(&rng));
	world->strike.vm = 0;
}

void world_strike_due(struct machine *machine, uint64_t id, uint64_t draw)
{
	static const enum fault_kind kinds[] = {
		FAULT_GUEST,   FAULT_GUEST,   FAULT_POWER,  FAULT_POWER,   FAULT_KILL,  FAULT_AGENT,
		FAULT_RESTART, FAULT_LIBVIRT, FAULT_FREEZE, FAULT_SUSPEND, FAULT_SPLIT,
	};
	struct world *world = machine->world;
	const Wire__Vm *vm = state_vm(invariants_state(world->invariants), id);
	struct rng rng = { draw };
	struct fault fault = { .kind = kinds[rng_below(&rng, ARRAY_SIZE(kinds))],
			       .node = machine->id,
			       .a = rng_below(&rng, 10000) };

	if (world->healed)
		return;
	if (fault.kind == FAULT_GUEST) {
		if (vm)
			host_guest_ends(machine->host, vm->uuid, false);
		return;
	}
	if (fault.kind == FAULT_SPLIT)
		fault.a = node_bit(machine->id);
	world_do(world, &fault);
}
