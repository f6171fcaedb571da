/* SPDX-License-Identifier: GPL-2.0-or-later */
/* After the faults: everything is mended, and the cluster comes together and to rest. */
#include "messages/cluster.h"
#include "tests/sim/world_private.h"

#include <inttypes.h>
#include <string.h>

#include "clusterd/core/cluster/choose_voters.h"
#include "clusterd/core/core_private.h"
#include "clusterd/core/log/view_change.h"
#include "clusterd/core/state/record.h"

enum {
	GATHER_S = 120,		/* until all are ready again, and alike */
	RESTORE_S = 3600,	/* until every guest is where it is to be */
	REST_S = 300,		/* then nothing more may happen for so long */
	BALANCE_S = 9000,	/* longer than a VM keeps away from a node that it has left */
};

static void mend(struct world *world)
{
	world->storm_n = 0;
	world->lose = 0;
	world_split(world, 0, 0);
	net_changed(world, 1000000);
	for (uint32_t id = 1; id <= world->nodes; id++) {
		struct machine *machine = &world->machines[id];

		machine->ghost = false;
		machine->lag_until_us = machine->slow_us = 0;
		if (machine_frozen(machine)) {
			machine->frozen_us = machine->suspended_us = world->now_us;
			world_thaw(machine);
		}
		machine->lun.away_us = 0;
		machine->ringless_us = 0;
		bmc_set(world->bmc, id, BMC_WORKS, 0);
		bmc_miswire(world->bmc, id, id, 0);
		machine->turn_draw = machine->spoil_draw = 0;
		host_refuse(machine->host, 0, 0);
		host_agent_hang(machine->host, 0);
		if (!machine->spare)
			machine_power_on(machine, 1000);
		/* A daemon that is to come in an hour comes now. */
		if (machine->power && !machine->core)
			world_due(world, DUE_DAEMON, id, 1000000, machine->daemon_life, 0);
	}
}

/* At any depth. */
static bool has_message(const char *text, const char *message)
{
	for (; (text = strstr(text, MESSAGE_BEGIN)); text++)
		if (message_is(text, message))
			return true;
	return false;
}

/* A node whose version is too old stays out and reports that; then it gets another one. */
static void renew_version(struct machine *machine)
{
	struct core_standing standing;

	if (!machine_is_too_old(machine) || machine->version != machine->runs)
		return;
	if (machine->core) {
		core_standing(machine->core, &standing);
		if (!standing.why_not || !has_message(standing.why_not, MSG_QUORUM_LEVEL_OLD))
			return;
	}
	machine_install(machine, machine->world->config.next, 1000);
}

/* A node whose record came while everything was mended, or that has the store of another. */
static void tend_nodes(struct world *world, const struct state *state)
{
	for (uint32_t id = 1; id <= world->nodes; id++) {
		struct machine *machine = &world->machines[id];
		const Wire__Node *node = state_node(state, id);

		if (!node)
			continue;
		/* As the page says, and the others where its Corosync is in their way. */
		if (node->replaced) {
			if (world->config.ring)
				ring_leave(machine);
			machine_power_off(machine);
			continue;
		}
		if (state_node_gone(state, id, machine->disk->id))
			machine_replace_disk(machine);
		machine->spare = false;
		if (!machine->power)
			machine_power_on(machine, 1000);
		renew_version(machine);
	}
}

/* All nodes, that is; what other machines do is of no interest. */
static bool together(struct world *world)
{
	const struct state *state = invariants_state(world->invariants);
	struct core_standing first = { 0 }, other;

	tend_nodes(world, state);
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		const struct machine *machine = &world->machines[node->id];

		/* An installed version runs from the next start on, and may be too old. */
		if (!machine->core || !machine->agent || machine_is_too_old(machine) ||
		    machine->version != machine->runs)
			return false;
		core_standing(machine->core, &other);
		if (i == 0)
			first = other;
		if (!other.open || other.epoch != first.epoch || other.index != first.index ||
		    !other.agent_ok || other.disputed || other.outside)
			return false;
	}
	return true;
}

/*
 * A bit has flipped in one state, while other nodes had theirs from a snapshot and were not
 * compared since, or had a new disk without a vote. These do not count, and no majority of the rest
 * has the right state. Only a person can decide then.
 */
static bool nobody_can_tell(const struct world *world)
{
	struct voters voters;
	size_t right = 0;
	bool turned = false;

	state_voters(invariants_state(world->invariants), &voters);
	for (size_t i = 0; i < voters.n; i++) {
		const struct machine *machine = &world->machines[voters.nodes[i]];

		turned |= machine->turned;
		right += machine->core && !machine->turned && !machine->core->digests.copied &&
			 (!voters.disks[i] || voters.disks[i] == machine->disk->id);
	}
	return turned && right < voters_majority(&voters);
}

static void say_who_is_missing(struct world *world)
{
	const struct state *state = invariants_state(world->invariants);

	for (uint32_t id = 1; id <= world->nodes; id++) {
		const struct machine *machine = &world->machines[id];
		struct core_standing standing;

		if (!state_node(state, id))
			continue;
		if (!machine->core || !machine->agent) {
			world_fail(world, "never together again: n%u has no daemon or no agent",
				   id);
			return;
		}
		core_standing(machine->core, &standing);
		if (!standing.open || standing.disputed || !standing.agent_ok || standing.outside)
			world_fail(world, "never together again: n%u: %s", id,
				   standing.why_not ? standing.why_not
				   : standing.disputed ? standing.disputed
				   : standing.outside ? standing.outside : "no agent");
	}
	world_fail(world, "never together again: the nodes differ");
}

/* As many as there should be, and none that is not wanted; a node may have been added since. */
static bool voters_follow(struct world *world)
{
	const struct state *state = invariants_state(world->invariants);
	struct voters voters;
	size_t able = 0;

	if (!together(world))
		return false;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		able += !node->no_vote;
	}
	state_voters(state, &voters);
	for (size_t i = 0; i < voters.n && able; i++) {
		const Wire__Node *node = state_node(state, voters.nodes[i]);

		if (!node || node->no_vote ||
		    voters.disks[i] != world->machines[voters.nodes[i]].disk->id)
			return false;
	}
	return !able || voters.n == choose_voters_wanted(state);
}

/* No drained node votes while another could. A failure domain or a device may forbid that. */
static bool votes_are_handed_over(struct world *world)
{
	const struct state *state = invariants_state(world->invariants);
	bool drained_votes = false, other_could = false;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (state_voter(state, (uint32_t)node->id))
			drained_votes |= node->drained && !node->witness;
		else
			other_could |= node->state == WIRE__NODE__STATE__UP && !node->drained &&
				       node_may_vote(node) && !node->failure_domain[0] &&
				       !node->quarantine && !node->rehearsal &&
				       (state_cluster(state)->n_voters > 1 ||
					!node_proving_device(state, (uint32_t)node->id));
	}
	return !drained_votes || !other_could || state_cluster(state)->halt;
}

static void say_what_is_missing(struct world *world)
{
	const struct state *state = invariants_state(world->invariants);

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		world_tell(world, "%s: phase %d, wanted %d, owner n%u, seen %d, %s", vm->name,
			   vm->phase, vm->wanted, vm->owner, vm->seen, vm->detail);
		if (vm->phase != WIRE__VM__PHASE__RUN && vm->wanted != WIRE__VM__WANTED__STOPPED)
			world_fail(world, "%s is not up again: phase %d, owner n%u, %s", vm->name,
				   vm->phase, vm->owner, vm->detail);
	}
	world_fail(world, "not everything is as it is wanted");
}

static bool reached(struct world *world, bool (*goal)(struct world *world), uint64_t seconds)
{
	uint64_t end_us = world->now_us + seconds * 1000000;

	while (!world->wrong[0] && world->now_us < end_us) {
		world_until(world, world->now_us + 500000);
		if (world->hopeless || (!world->wrong[0] && goal(world)))
			return true;
	}
	return false;
}

/* Copies of the state are compared when there is something new in them. */
static void compare_once_more(struct world *world)
{
	for (uint32_t id = 1; id <= world->nodes; id++)
		if (world->machines[id].turned) {
			admin_touch(world);
			return;
		}
}

static void check_turned(struct world *world)
{
	const struct state *state = invariants_state(world->invariants);

	for (uint32_t id = 1; id <= world->nodes && !world->hopeless; id++)
		if (world->machines[id].turned && state_node(state, id))
			world_fail(world, "n%u: its state is not that of the others, and nobody "
				   "has found that", id);
}

static void check_rest(struct world *world, uint64_t allowed)
{
	uint64_t commits = world->counts.commits;

	world_until(world, world->now_us + REST_S * UINT64_C(1000000));
	if (world->counts.commits > commits + allowed)
		world_fail(world, "the cluster does not come to rest: %" PRIu64 " commands in %d s",
			   world->counts.commits - commits, REST_S);
}

/* Faults are over within the hour that a VM rests. Long windows make further hours cheap. */
static bool balance_for_hours(struct world *world)
{
	admin_insist(world, "balance.window_s", "600");
	world_until(world, world->now_us + BALANCE_S * UINT64_C(1000000));
	admin_insist(world, "balance.mode", "recommend");
	return reached(world, admin_restore, RESTORE_S);
}

void world_heal(struct world *world)
{
	if (world->wrong[0] || world->hopeless)
		return;
	world_tell(world, "everything is mended");
	world->healed = true;
	mend(world);
	if (!reached(world, together, GATHER_S)) {
		/* Nodes that wait for a person do not fill the logs meanwhile (digest_vote.c). */
		if (nobody_can_tell(world))
			check_rest(world, 0);
		else
			say_who_is_missing(world);
		return;
	}
	admin_give_up(world);
	if (!votes_are_handed_over(world) && !reached(world, votes_are_handed_over, GATHER_S)) {
		world_fail(world, "a drained voter keeps its vote");
		return;
	}
	if (!reached(world, admin_restore, RESTORE_S) ||
	    (world->config.balance && !world->hopeless && !balance_for_hours(world))) {
		say_what_is_missing(world);
		return;
	}
	if (!reached(world, voters_follow, GATHER_S)) {
		world_fail(world, "those who vote are not those who should");
		return;
	}
	if (!reached(world, ring_is_in_force, GATHER_S)) {
		world_fail(world, "the last corosync.conf does not come in force");
		return;
	}
	compare_once_more(world);
	/* A CHECK a minute or so; a report of facts; nothing else. */
	check_rest(world, 40 + 4 * world->nodes);
	invariants_all(world->invariants);
	invariants_check_strays(world->invariants);
	check_turned(world);
	if (!world->wrong[0] && !reached(world, together, GATHER_S))
		say_who_is_missing(world);
}
