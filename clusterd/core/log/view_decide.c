/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "clusterd/core/log/view_change.h"

/*
 * Decisions that follow from the HELLOs of a round, and from nothing else: every member has seen
 * the same ones, so every member decides the same.
 */

static bool pending_fit(const Wire__Hello *body)
{
	uint64_t below = body->applied;
	struct voters voters;

	if (body->n_pending > 2)
		return false;
	for (size_t i = 0; i < body->n_pending; i++) {
		const Wire__Voters *pending = body->pending[i];

		if (pending->index <= below || pending->index > body->last_index ||
		    !voters_fill(&voters, pending->index, pending->nodes, pending->n_nodes,
				 pending->disks, pending->n_disks) || !voters_known(&voters))
			return false;
		below = pending->index;
	}
	return true;
}

static bool voters_fit(const Wire__Hello *body)
{
	struct voters voters;

	return voters_fill(&voters, body->voters_index, body->voters, body->n_voters,
			   body->voter_disks, body->n_voter_disks) &&
	       body->voters_index <= body->applied && pending_fit(body);
}

bool view_change_hello_fits(const Wire__Hello *body)
{
	if (body->proto_min == 0 || body->proto_min > body->proto_max ||
	    body->proto_max > UINT16_MAX)
		return false;
	if (body->promised > ROUND_NUMBER_MAX || body->last_epoch > ROUND_NUMBER_MAX ||
	    body->last_index > ROUND_NUMBER_MAX)
		return false;
	if (body->other_off > REPLICA_NODE_MAX)
		return false;
	if ((body->last_index == 0) != (body->last_epoch == 0) || body->disk_id == 0)
		return false;
	/* The log reaches from the state, or from below it, to the last entry. */
	if (body->first_index == 0 || body->first_index - 1 > body->applied ||
	    body->applied > body->last_index)
		return false;
	/* A node that has applied nothing knows of no level. */
	if (body->feature_level != 0 && body->applied == 0)
		return false;
	return voters_fit(body);
}

void view_change_learn_voters(struct view_change *round, uint32_t node, const Wire__Hello *body)
{
	struct hello *hello = &round->hello[node - 1];

	for (size_t i = 0; i < body->n_pending; i++)
		voters_fill(&hello->pending[hello->pending_n++], body->pending[i]->index,
			    body->pending[i]->nodes, body->pending[i]->n_nodes,
			    body->pending[i]->disks, body->pending[i]->n_disks);
	if (body->n_voters == 0)
		return;
	if (round->voters_by && (body->applied < round->voters_applied ||
				 (body->applied == round->voters_applied &&
				  node > round->voters_by)))
		return;
	voters_fill(&round->voters, body->voters_index, body->voters, body->n_voters,
		    body->voter_disks, body->n_voter_disks);
	round->voters_applied = body->applied;
	round->voters_by = node;
}

/*
 * Voters of these nodes, with the disk they became voters with. One that lost its disk has
 * forgotten what it acknowledged: it only learns until a change of voters names its new one.
 *
 * In a young cluster no disk is known yet. Whether an empty one is new or was lost cannot be
 * told then, so it counts only while all voters are here: whatever any disk still holds is
 * heard of.
 */
static uint64_t counted_of(const struct view_change *round, const struct voters *voters,
			   uint64_t able)
{
	bool all = (voters_nodes(voters) & ~able) == 0;
	uint64_t nodes = 0;

	for (size_t i = 0; i < voters->n; i++) {
		uint64_t bit = node_bit(voters->nodes[i]);
		const struct hello *hello = &round->hello[voters->nodes[i] - 1];

		if ((able & bit) &&
		    (voters->disks[i] ? voters->disks[i] == hello->disk_id : all))
			nodes |= bit;
	}
	return nodes;
}

/* ---------------------------------------------------------------- versions */

bool view_change_has_released(const struct view_change *round)
{
	for (uint64_t left = round->nodes; left; left &= left - 1)
		if (!round->hello[nodes_lowest(left) - 1].last_digest)
			return true;
	return false;
}

/* The cluster's feature level: the highest that any member has applied. It never falls. */
static uint32_t level_of(const struct view_change *round)
{
	uint32_t level = 0;

	for (uint64_t left = round->heard; left; left &= left - 1)
		if (round->hello[nodes_lowest(left) - 1].feature_level > level)
			level = round->hello[nodes_lowest(left) - 1].feature_level;
	return level;
}

static uint64_t who_know(const struct view_change *round, uint32_t level)
{
	uint64_t nodes = 0;

	for (uint64_t left = round->heard; left; left &= left - 1)
		if (round->hello[nodes_lowest(left) - 1].feature_max >= level)
			nodes |= node_bit(nodes_lowest(left));
	return nodes;
}

static uint64_t who_speak(const struct view_change *round, uint64_t nodes, uint16_t protocol)
{
	uint64_t speakers = 0;

	for (uint64_t left = nodes; left; left &= left - 1) {
		const struct hello *hello = &round->hello[nodes_lowest(left) - 1];

		if (hello->proto_min <= protocol && protocol <= hello->proto_max)
			speakers |= node_bit(nodes_lowest(left));
	}
	return speakers;
}

/* Most voters; then most nodes; then the higher protocol. */
static bool is_better(const struct view_change *round, const struct compatible_members *a,
		      const struct compatible_members *b)
{
	size_t votes_a = nodes_count(counted_of(round, &round->voters, a->nodes));
	size_t votes_b = nodes_count(counted_of(round, &round->voters, b->nodes));

	if (votes_a != votes_b)
		return votes_a > votes_b;
	if (nodes_count(a->nodes) != nodes_count(b->nodes))
		return nodes_count(a->nodes) > nodes_count(b->nodes);
	return a->protocol > b->protocol;
}

/* The best protocol is some member's highest: above it there would be fewer, below it no more. */
struct compatible_members view_change_able(const struct view_change *round)
{
	struct compatible_members best = { .level = level_of(round) };
	uint64_t known = who_know(round, best.level);

	for (uint64_t left = known; left; left &= left - 1) {
		struct compatible_members able = {
			.level = best.level,
			.protocol = round->hello[nodes_lowest(left) - 1].proto_max,
		};

		able.nodes = who_speak(round, known, able.protocol);
		if (!best.nodes || is_better(round, &able, &best))
			best = able;
	}
	return best;
}

/* ---------------------------------------------------------------- quorum, source, epoch */

/* The nodes that can take part: by CLOSE that is settled. */
static uint64_t able_nodes(const struct view_change *round)
{
	return round->able.nodes ? round->able.nodes : view_change_able(round).nodes;
}

uint64_t view_change_counted(const struct view_change *round, const struct voters *voters)
{
	return counted_of(round, voters, able_nodes(round));
}

static void electorate_add(struct voter_sets *electorate, const struct view_change *round,
			   const struct voters *voters)
{
	if (electorate->n == 2) {
		electorate->voters[0] = electorate->voters[1];
		electorate->counted[0] = electorate->counted[1];
		electorate->needed[0] = electorate->needed[1];
		electorate->n = 1;
	}
	electorate->voters[electorate->n] = *voters;
	electorate->needed[electorate->n] = voters_majority(voters);
	electorate->counted[electorate->n++] = view_change_counted(round, voters);
}

/* The voter is here itself, and not with the disk that it became a voter with. */
static bool lost_its_disk(const struct view_change *round, const struct voters *voters,
			  uint32_t node)
{
	for (size_t i = 0; i < voters->n; i++)
		if (voters->nodes[i] == node)
			return (round->heard & node_bit(node)) &&
			       round->hello[node - 1].disk_id != voters->disks[i];
	return false;
}

/*
 * One of just two voters is here with its disk, and has reported that it may go on without the
 * other's (replica.h): that disk is not in use, since its node is off, or here with another disk.
 * If it was heard in this round with the old one all the same, it lives. This concerns only these
 * two: the new voters of a change that is under way still need their own majority.
 */
static bool voter_may_go_alone(const struct view_change *round, const struct voter_sets *electorate)
{
	const struct voters *voters = &electorate->voters[0];
	uint32_t one = nodes_lowest(electorate->counted[0]), other;
	const struct hello *hello;

	if (nodes_count(electorate->counted[0]) != 1 || !voters_known(voters))
		return false;
	other = voters_other(voters, one);
	hello = &round->hello[one - 1];
	if (!other || !hello->entitled || hello->voters_index != voters->index)
		return false;
	return round->heard & node_bit(other) ? lost_its_disk(round, voters, other)
					      : hello->other_off == other;
}

/*
 * An entry that any node has applied is committed. A change in the source's log that no node has
 * applied may be committed or not: the old voters must agree that nothing else was, and the new
 * ones will have to go on with it. Changes in other logs say nothing: if they were committed, they
 * are in the source's as well.
 */
void view_change_electorate(const struct view_change *round, uint32_t source,
			    struct voter_sets *ret)
{
	const struct hello *hello = source ? &round->hello[source - 1] : NULL;

	*ret = (struct voter_sets){ 0 };
	if (round->voters_by)
		electorate_add(ret, round, &round->voters);
	/* The first change of all is in a log, and the voters before it are unknown here. */
	else if (!hello || hello->pending_n < 2)
		return;
	for (size_t i = 0; hello && i < hello->pending_n; i++)
		if (!round->voters_by || hello->pending[i].index > round->voters.index)
			electorate_add(ret, round, &hello->pending[i]);
	if (voter_may_go_alone(round, ret))
		ret->needed[0] = 1;
}

bool electorate_has(const struct voter_sets *electorate, uint64_t nodes)
{
	for (size_t i = 0; i < electorate->n; i++)
		if (nodes_count(nodes & electorate->counted[i]) < electorate->needed[i])
			return false;
	return electorate->n > 0;
}

/*
 * The newest log: last epoch, then last index. Among equals the one that goes back farthest: a
 * lagging member goes on from a state of its own then, and needs no copy of another one
 * (clusterd/core/digest_vote.h).
 */
static bool is_better_source(const struct hello *a, const struct hello *b)
{
	if (a->last_epoch != b->last_epoch)
		return a->last_epoch > b->last_epoch;
	if (a->last_index != b->last_index)
		return a->last_index > b->last_index;
	return a->first_index < b->first_index;
}

/* The lowest of equals. */
static uint32_t choose_source(const struct view_change *round, uint64_t candidates)
{
	uint32_t best = 0;

	for (uint64_t left = candidates; left; left &= left - 1) {
		uint32_t node = nodes_lowest(left);

		if (!best || is_better_source(&round->hello[node - 1], &round->hello[best - 1]))
			best = node;
	}
	return best;
}

/* Above every epoch that any member has promised or seen. */
static uint64_t next_epoch(const struct view_change *round)
{
	uint64_t epoch = 0;

	for (uint64_t left = round->heard; left; left &= left - 1) {
		const struct hello *hello = &round->hello[nodes_lowest(left) - 1];

		if (hello->promised > epoch)
			epoch = hello->promised;
		if (hello->last_epoch > epoch)
			epoch = hello->last_epoch;
	}
	return epoch + 1;
}

/* Does a majority hold what this node's log excludes? They found out when it was the source. */
static bool log_is_outvoted(const struct view_change *round, const struct voter_sets *electorate,
			    uint32_t node)
{
	uint64_t against = 0;

	for (uint64_t left = round->heard; left; left &= left - 1)
		if (round->hello[nodes_lowest(left) - 1].against & node_bit(node))
			against |= node_bit(nodes_lowest(left));
	return electorate_has(electorate, against);
}

void view_change_electorate_so_far(const struct view_change *round, struct voter_sets *ret)
{
	view_change_electorate(round, choose_source(round, able_nodes(round)), ret);
}

bool view_change_quorate(const struct view_change *round)
{
	struct voter_sets electorate;

	view_change_electorate_so_far(round, &electorate);
	return electorate_has(&electorate, able_nodes(round));
}

/*
 * The newest log has all that was ever committed, if no disk was turned back. Where one was,
 * members that hold what a majority excludes must not keep all others from going on. If that is all
 * of them, no log is better than the newest one.
 */
static uint32_t decide_source(const struct view_change *round)
{
	uint64_t candidates = round->able.nodes;
	struct voter_sets electorate;

	view_change_electorate_so_far(round, &electorate);
	for (uint64_t left = round->able.nodes; left; left &= left - 1)
		if (log_is_outvoted(round, &electorate, nodes_lowest(left)))
			candidates &= ~node_bit(nodes_lowest(left));
	return choose_source(round, candidates ? candidates : round->able.nodes);
}

bool view_change_ends_differently(const struct view_change *round, uint64_t digest)
{
	uint64_t source = round->hello[round->source - 1].last_digest;

	return digest > HELLO_NO_ENTRY && source > HELLO_NO_ENTRY && digest != source;
}

bool view_change_decide(struct view_change *round)
{
	uint32_t source_node = view_change_quorate(round) ? decide_source(round) : 0;
	const struct hello *source = source_node ? &round->hello[source_node - 1] : NULL;
	struct voter_sets electorate;

	view_change_electorate(round, source_node, &electorate);
	if (!source || !electorate_has(&electorate, round->able.nodes))
		return false;
	round->electorate = electorate;
	round->nodes = round->able.nodes;
	round->source = source_node;
	round->base = source->last_index;
	round->base_epoch = source->last_epoch;
	round->epoch = next_epoch(round);
	return true;
}
