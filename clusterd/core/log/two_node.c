/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/log/view_change.h"

/*
 * One of two voters goes on without the other: which one may, and what is on disk about it. The
 * rule stands in replica.h, and is checked in tests/models/two_node.pml. Whether a round goes on by
 * it follows from its HELLOs (view_decide.c); the core finds out that the other is off
 * (clusterd/core/fencing/two_node_fence.c).
 */

/* The other of the two present voters; 0: this node is none of two, or not with its disk. */
static uint32_t other_voter(const struct replica *replica, struct voters *ret_voters)
{
	const struct replica_config *config = &replica->config;

	config->ops->voters(config->above, ret_voters);
	for (size_t i = 0; i < ret_voters->n; i++)
		if (ret_voters->nodes[i] == config->node &&
		    ret_voters->disks[i] != config->disk_id)
			return 0;
	return voters_known(ret_voters) ? voters_other(ret_voters, config->node) : 0;
}

/* This node was in an open epoch, with the other or alone, since its machine was switched on. */
static bool is_together(const struct replica *replica, const struct voters *voters)
{
	return replica->config.machine_boot && replica->together == replica->config.machine_boot &&
	       replica->together_voters == voters->index;
}

/*
 * This node's last promise was to be alone, so the other cannot have been in an open epoch since.
 * Its log need not have an entry of that epoch: it had all when it promised, and power may fail
 * between the two.
 */
static bool is_holder(const struct replica *replica, const struct voters *voters)
{
	return replica->alone && replica->alone_voters == voters->index &&
	       replica->alone == replica->promised;
}

bool two_node_entitled(const struct replica *replica)
{
	struct voters voters;

	/* A log that excludes another's is one of two, and no node can tell which is right. */
	if (replica->against)
		return false;
	/* Most nodes have noted neither, and need not look further. */
	if (!replica->together && !replica->alone)
		return false;
	return other_voter(replica, &voters) &&
	       (is_together(replica, &voters) || is_holder(replica, &voters));
}

bool replica_is_holder(const struct replica *replica)
{
	struct voters voters;

	return other_voter(replica, &voters) && is_holder(replica, &voters);
}

bool two_node_may_go_alone(const struct replica *replica)
{
	const struct replica_config *config = &replica->config;
	bool by_power = two_node_entitled(replica);
	struct voters voters;

	if (!config->ops->may_go_alone || replica->against || !other_voter(replica, &voters))
		return by_power;
	return config->ops->may_go_alone(config->above, by_power);
}

bool two_node_in(const struct view_change *round)
{
	const struct voter_sets *electorate = &round->electorate;

	return electorate->n > 0 && electorate->needed[0] < voters_majority(&electorate->voters[0]);
}

static void put_together(struct replica *replica, uint64_t boot, uint64_t voters,
			 struct update *update)
{
	struct persist *persist = update_persist(update, PERSIST_TOGETHER);

	replica->together = persist->value = boot;
	replica->together_voters = persist->index = voters;
}

/*
 * This node has everything, and the other can go on alone only after this machine was switched off.
 */
void two_node_promised(struct replica *replica, struct update *update)
{
	const struct view_change *round = &replica->round;
	const struct voters *voters = &round->electorate.voters[0];
	struct persist *persist;

	if (!two_node_in(round) || !(round->electorate.counted[0] & node_bit(replica->config.node)))
		return;
	replica->alone = round->epoch;
	replica->alone_voters = voters->index;
	persist = update_persist(update, PERSIST_ALONE);
	persist->value = replica->alone;
	persist->index = replica->alone_voters;
	if (replica->config.machine_boot && !is_together(replica, voters))
		put_together(replica, replica->config.machine_boot, voters->index, update);
}

/*
 * READY is not enough: as long as the epoch is not open, the other need not have promised it, and
 * may have gone on without this node before.
 */
void two_node_note_together(struct replica *replica, struct update *update)
{
	const struct view_change *round = &replica->round;
	const struct voters *voters = &round->electorate.voters[0];
	uint64_t both = round->electorate.counted[0] & round->ready;

	if (!round->open || round->electorate.n != 1 || two_node_in(round) ||
	    !voters_other(voters, replica->config.node) || nodes_count(both) != 2 ||
	    !replica->config.machine_boot || is_together(replica, voters))
		return;
	put_together(replica, replica->config.machine_boot, voters->index, update);
}

void two_node_forget(struct replica *replica, struct update *update)
{
	if (replica->together)
		put_together(replica, 0, 0, update);
}

/* The other voter, if only the lack of its vote keeps the epoch closed; else 0. */
static uint32_t lacking_voter(const struct replica *replica)
{
	const struct view_change *round = &replica->round;
	struct voter_sets electorate;

	if (round->phase != PHASE_WAIT)
		return 0;
	view_change_electorate_so_far(round, &electorate);
	if (electorate.counted[0] != node_bit(replica->config.node) ||
	    electorate.voters[0].index != round->hello[replica->config.node - 1].voters_index)
		return 0;
	/* A change is under way: if its new voters are missing, too, nothing is gained by that. */
	for (size_t i = 1; i < electorate.n; i++)
		if (nodes_count(electorate.counted[i]) < electorate.needed[i])
			return 0;
	return voters_other(&electorate.voters[0], replica->config.node);
}

uint32_t two_node_awaited(const struct replica *replica)
{
	uint32_t other = lacking_voter(replica);

	return other && !(replica->round.heard & node_bit(other)) ? other : 0;
}

uint32_t two_node_emptied(const struct replica *replica)
{
	uint32_t other = lacking_voter(replica);

	return other && (replica->round.able.nodes & node_bit(other)) ? other : 0;
}

void two_node_start_again(struct replica *replica, struct update *update)
{
	const struct hello *said = &replica->round.hello[replica->config.node - 1];
	bool has_news = replica->other_off && replica->other_off == two_node_awaited(replica) &&
			said->other_off != replica->other_off;

	has_news |= !said->entitled && two_node_emptied(replica);
	if (has_news && !replica->round.starting && two_node_may_go_alone(replica))
		view_change_start(replica, update);
}

void replica_other_is_off(struct replica *replica, uint32_t other, struct update *update)
{
	if (replica->gone || (other && (replica->members & node_bit(other))))
		other = 0;
	replica->other_off = other;
	two_node_start_again(replica, update);
}
