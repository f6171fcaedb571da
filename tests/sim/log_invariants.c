/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/sim/log_invariants.h"

#include <inttypes.h>

#include "base/mem.h"
#include "clusterd/core/log/view_change.h"

static bool disk_has(const struct disk *disk, uint64_t index, uint64_t epoch)
{
	return disk->applied >= index || disk_epoch(disk, index) == epoch;
}

static bool disk_newer(const struct disk *a, const struct disk *b)
{
	uint64_t last_a = disk_last(a), last_b = disk_last(b);
	uint64_t epoch_a = disk_last_epoch(a), epoch_b = disk_last_epoch(b);

	return epoch_a > epoch_b || (epoch_a == epoch_b && last_a > last_b);
}

/* Whichever majority of these voters comes back: has the newest log among their disks the entry? */
static void check_majorities(struct replica_cluster *cluster, const struct voters *voters,
			     uint64_t index)
{
	for (uint64_t back = 1; back < UINT64_C(1) << voters->n; back++) {
		const struct disk *newest = NULL;

		if (nodes_count(back) != voters_majority(voters))
			continue;
		for (uint64_t left = back; left; left &= left - 1) {
			uint32_t node = voters->nodes[nodes_lowest(left) - 1];
			const struct disk *disk = replica_cluster_node(cluster, node)->disk;

			if (!newest || disk_newer(disk, newest))
				newest = disk;
		}
		if (!disk_has(newest, index, cluster->invariants[index - 1].epoch)) {
			replica_cluster_fail(cluster,
					     "entry %" PRIu64 " would be lost to voters %" PRIx64
					     " of %" PRIx64,
					     index, back, voters_nodes(voters));
			return;
		}
	}
}

/*
 * If the mains failed now: the voters would have to hold the last entry that was ever committed,
 * and with it all others; and their predecessors, that they are no longer voters.
 */
static void check_disks(struct replica_cluster *cluster)
{
	if (cluster->disks_may_vanish || cluster->truth_n < 2)
		return;
	check_majorities(cluster, &cluster->voters, cluster->truth_n);
	if (cluster->voters_before.n > 0)
		check_majorities(cluster, &cluster->voters_before, cluster->voters.index);
}

void log_invariants_learn(struct replica_cluster *cluster, struct replica_cluster_truth invariants)
{
	if (cluster->truth_n == cluster->truth_cap) {
		cluster->truth_cap = cluster->truth_cap ? cluster->truth_cap * 2 : 64;
		cluster->invariants = mem_resize(cluster->invariants, cluster->truth_cap,
						 sizeof(*cluster->invariants));
	}
	cluster->invariants[cluster->truth_n++] = invariants;
	cluster->counts.committed++;
	check_disks(cluster);
}

/* Only a disk from which something was removed can make a difference. */
void log_invariants_synced(struct replica_cluster_node *node)
{
	if (node->disk->removed)
		check_disks(node->cluster);
	node->disk->removed = false;
}

void log_invariants_applied(void *context, const struct toy *toy, uint64_t index, uint64_t epoch,
			    uint64_t digest)
{
	struct replica_cluster_node *node = context;
	struct replica_cluster *cluster = node->cluster;
	const struct replica_cluster_truth *invariants;

	if (index == cluster->truth_n + 1) {
		if (toy->voters.index == index) {
			cluster->voters_before = cluster->voters;
			cluster->counts.changes++;
		}
		cluster->voters = toy->voters;
		log_invariants_learn(cluster,
				     (struct replica_cluster_truth){ epoch, digest, toy->digest });
	}
	if (index > cluster->truth_n) {
		replica_cluster_fail(cluster, "n%u applied %" PRIu64 " before anybody applied %zu",
				     node->id, index, cluster->truth_n + 1);
		return;
	}
	invariants = &cluster->invariants[index - 1];
	if (invariants->epoch != epoch || invariants->digest != digest)
		replica_cluster_fail(cluster, "n%u: committed entry %" PRIu64 " is another one",
				     node->id, index);
}

static void check_state(struct replica_cluster *cluster, struct replica_cluster_node *node)
{
	uint64_t index = node->toy->index;

	if (index > cluster->truth_n)
		replica_cluster_fail(cluster, "n%u has a state nobody has reached", node->id);
	else if (index > 0 && cluster->invariants[index - 1].state != node->toy->digest)
		replica_cluster_fail(cluster, "n%u: another state at %" PRIu64, node->id, index);
}

/* A node that is ready in an epoch has all entries committed before it. */
static void check_log(struct replica_cluster *cluster, struct replica_cluster_node *node,
		      uint64_t epoch)
{
	const struct rlog *log = &node->replica->log;

	for (uint64_t index = rlog_first(log); index <= cluster->truth_n; index++) {
		const struct replica_cluster_truth *invariants = &cluster->invariants[index - 1];
		const struct rlog_entry *entry = rlog_at(log, index);

		if (invariants->epoch >= epoch)
			return;
		if (!entry || entry->epoch != invariants->epoch ||
		    toy_digest(&entry->command) != invariants->digest) {
			replica_cluster_fail(cluster, "n%u: epoch %" PRIu64 " %s entry %" PRIu64,
					     node->id, epoch, entry ? "has another" : "lacks",
					     index);
			return;
		}
	}
}

static void check_epoch(struct replica_cluster *cluster, struct replica_cluster_node *node)
{
	const struct view_change *round = &node->replica->round;
	struct frame_round *opener;

	if (!round->open)
		return;
	opener = idmap_get(&cluster->epochs, round->epoch);
	if (!opener) {
		opener = mem_dup(&round->id, sizeof(round->id));
		idmap_put(&cluster->epochs, round->epoch, opener);
		cluster->counts.opened++;
	}
	if (!view_change_same(opener, &round->id))
		replica_cluster_fail(cluster, "epoch %" PRIu64 " was opened twice", round->epoch);
	if (round->phase != PHASE_READY)
		return;
	/* It may know from others of entries that it has not applied yet. */
	if (node->toy->voters.index > round->electorate.voters[0].index ||
	    (node->toy->voters.index < round->electorate.voters[0].index &&
	     node->replica->committed >= round->electorate.voters[0].index))
		replica_cluster_fail(
			cluster, "n%u: entry %" PRIu64 " chose the voters, not %" PRIu64, node->id,
			node->toy->voters.index, round->electorate.voters[0].index);
	if (node->checked_epoch == round->epoch)
		return;
	node->checked_epoch = round->epoch;
	check_log(cluster, node, round->epoch);
}

void log_invariants_check(struct replica_cluster *cluster, struct replica_cluster_node *node)
{
	check_state(cluster, node);
	check_epoch(cluster, node);
	if (node->disk->wrong)
		replica_cluster_fail(cluster, "n%u: the disk was asked for %s", node->id,
				     node->disk->wrong);
}
