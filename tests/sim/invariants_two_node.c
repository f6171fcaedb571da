/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Invariants for two voters of which one goes on alone. They use the true boots and epochs, not the
 * node's notes.
 */
#include "tests/sim/invariants_private.h"

#include <inttypes.h>

#include "clusterd/core/core_private.h"
#include "clusterd/core/log/view_change.h"
#include "clusterd/core/witness/disk_witness.h"

static bool is_ready(const struct machine *machine)
{
	return machine->core && machine->core->replica->round.open &&
	       machine->core->replica->round.phase == PHASE_READY;
}

/* Its log has every committed entry. */
static bool has_all(const struct invariants *invariants, const struct machine *machine)
{
	const struct rlog *log = &machine->core->replica->log;

	return rlog_last(log) >= invariants->n &&
	       (rlog_first(log) > invariants->n ||
		rlog_epoch(log, invariants->n) == invariants->entries[invariants->n - 1].epoch);
}

/* Has it seen both, or been alone, in this boot; or was the last epoch to be its own alone? */
static bool may_go_alone(const struct invariants *invariants, const struct machine *machine,
			 const struct voters *voters)
{
	return (invariants->together[machine->id] == machine->boots &&
		invariants->together_voters[machine->id] == voters->index) ||
	       (invariants->to_be_alone[machine->id] &&
		invariants->to_be_alone[machine->id] >= invariants->last_epoch);
}

/* No node acts any more on the content of a lost disk. */
static bool has_its_disk(const struct invariants *invariants, const struct voters *voters,
			 uint32_t node)
{
	for (size_t i = 0; i < voters->n; i++)
		if (voters->nodes[i] == node)
			return voters->disks[i] == invariants->world->machines[node].disk->id;
	return false;
}

static void note(struct invariants *invariants, const struct machine *machine)
{
	const struct view_change *round = &machine->core->replica->round;
	const struct voter_sets *electorate = &round->electorate;
	uint64_t voters = voters_nodes(&electorate->voters[0]);

	if (two_node_in(round) && (electorate->counted[0] & node_bit(machine->id))) {
		invariants->alone[machine->id] = round->epoch;
		invariants->together[machine->id] = machine->boots;
		invariants->together_voters[machine->id] = electorate->voters[0].index;
	} else if (!two_node_in(round) && electorate->n == 1 && electorate->voters[0].n == 2 &&
		   (voters & node_bit(machine->id)) && (round->ready & voters) == voters) {
		invariants->together[machine->id] = machine->boots;
		invariants->met[machine->id] =
			invariants->world
				->machines[voters_other(&electorate->voters[0], machine->id)]
				.boots;
		invariants->together_voters[machine->id] = electorate->voters[0].index;
	}
}

/* The loser of the disk witness may not know yet that the epoch of both is over. */
static bool lags_behind_witness(const struct invariants *invariants, uint32_t node, uint64_t epoch)
{
	const struct view_change *round = &invariants->world->machines[node].core->replica->round;

	return witness_in_force(invariants->state) && !two_node_in(round) && round->epoch < epoch;
}

void invariants_check_alone(struct invariants *invariants, const struct machine *machine)
{
	const struct replica *replica = machine->core->replica;
	const struct view_change *round = &replica->round;
	struct voters pending[2];
	uint32_t other;

	invariants->boots[machine->id] = machine->boots;
	invariants->boot_note[machine->id] = replica->config.machine_boot;
	/* With a change of voters under way the new ones may know more, and are needed as well. */
	if (two_node_may_go_alone(replica) && !reconfigure_pending(replica, pending) &&
	    !has_all(invariants, machine))
		world_fail(invariants->world,
			   "n%u may go on alone by what it has noted, and lacks "
			   "entry %zu",
			   machine->id, invariants->n);
	if (two_node_in(round) && (round->electorate.counted[0] & node_bit(machine->id)) &&
	    replica->promised == round->epoch)
		invariants->to_be_alone[machine->id] = round->epoch;
	if (!is_ready(machine))
		return;
	other = voters_other(&round->electorate.voters[0], machine->id);
	if (other && two_node_in(round) && (round->electorate.counted[0] & node_bit(machine->id)) &&
	    invariants->alone[machine->id] != round->epoch) {
		invariants->world->counts.alone++;
		if (!has_all(invariants, machine))
			world_fail(invariants->world, "n%u goes on alone without entry %zu",
				   machine->id, invariants->n);
		if (!has_its_disk(invariants, &round->electorate.voters[0], other)) {
			note(invariants, machine);
			return;
		}
		if (!witness_in_force(invariants->state) &&
		    invariants->world->machines[other].power &&
		    invariants->world->machines[other].boots == invariants->met[machine->id])
			world_fail(invariants->world,
				   "n%u goes on alone, and n%u was not off since it "
				   "was together with it",
				   machine->id, other);
		if (is_ready(&invariants->world->machines[other]) &&
		    !lags_behind_witness(invariants, other, round->epoch))
			world_fail(invariants->world,
				   "n%u goes on alone, and n%u is in an open epoch", machine->id,
				   other);
	}
	note(invariants, machine);
}

void invariants_check_shot(struct invariants *invariants, const struct machine *machine,
			   const struct ask *ask)
{
	struct world *world = invariants->world;
	const Wire__Node *target =
		state_node_named(invariants->state, ask->request->fence->node_name);
	const struct replica *replica = machine->core->replica;
	struct voters voters;

	machine->core->replica->config.ops->voters(machine->core, &voters);
	if (!target || voters_other(&voters, machine->id) != target->id)
		world_fail(world,
			   "n%u asks a power device in no epoch, and not as one of two "
			   "voters",
			   machine->id);
	else if ((replica->ring | replica->members) & node_bit((uint32_t)target->id))
		world_fail(world, "n%u asks for the power of n%" PRIu64 ", which it sees",
			   machine->id, target->id);
	else if (!may_go_alone(invariants, machine, &voters))
		world_fail(world, "n%u asks for the power of n%" PRIu64 " and may not go on alone",
			   machine->id, target->id);
}
