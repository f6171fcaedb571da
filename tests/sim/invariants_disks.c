/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Invariants of the disks: what they must hold if everything else were lost. */
#include "tests/sim/invariants_private.h"

#include <inttypes.h>

#include "clusterd/core/cluster/choose_voters.h"
#include "clusterd/core/log/view_change.h"

static const struct disk *disk_of(const struct invariants *invariants, uint32_t node)
{
	return invariants->world->machines[node].disk;
}

/* Those of them that have the disk they became voters with. */
static uint64_t with_their_disks(const struct invariants *invariants, const struct voters *voters)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < voters->n; i++)
		if (!voters->disks[i] ||
		    voters->disks[i] == disk_of(invariants, voters->nodes[i])->id)
			nodes |= node_bit(voters->nodes[i]);
	return nodes;
}

uint64_t invariants_countable(const struct invariants *invariants)
{
	struct voters voters;

	state_voters(invariants->state, &voters);
	return with_their_disks(invariants, &voters);
}

static bool newer(const struct disk *a, const struct disk *b)
{
	uint64_t epoch_a = disk_last_epoch(a), epoch_b = disk_last_epoch(b);

	return epoch_a > epoch_b || (epoch_a == epoch_b && disk_last(a) > disk_last(b));
}

/* Just these are back: do they know that entry, and that this epoch was open? */
static bool enough(const struct invariants *invariants, uint64_t back, uint64_t index,
		   uint64_t epoch)
{
	const struct disk *newest = NULL;
	uint64_t promised = 0;

	for (uint64_t left = back; left; left &= left - 1) {
		const struct disk *disk = disk_of(invariants, nodes_lowest(left));

		if (!newest || newer(disk, newest))
			newest = disk;
		if (disk->promised > promised)
			promised = disk->promised;
	}
	return promised >= epoch &&
	       (newest->applied >= index ||
		disk_epoch(newest, index) == invariants->entries[index - 1].epoch);
}

static size_t lost_voters(const struct invariants *invariants)
{
	const Wire__Cluster *cluster = state_cluster(invariants->state);
	size_t n = 0;

	for (size_t i = 0; i < cluster->n_voters; i++)
		n += invariants->world->machines[cluster->voters[i]].lost;
	return n;
}

/* The next larger number with as many bits (Hacker's Delight, 2-1). */
static uint64_t next_subset(uint64_t set)
{
	uint64_t low = set & -set, high = set + low;

	return high | (((set ^ high) >> 2) / low);
}

/* Bit i of `choice` stands for the i-th node of the set. */
static uint64_t choose(uint64_t set, uint64_t choice)
{
	uint64_t chosen = 0;

	for (; set; set &= set - 1, choice >>= 1)
		if (choice & 1)
			chosen |= set & -set;
	return chosen;
}

/* Those whose disk is not known yet: they count only while all voters are here (view_decide.c). */
static uint64_t with_any_disk(const struct voters *voters)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < voters->n; i++)
		if (!voters->disks[i])
			nodes |= node_bit(voters->nodes[i]);
	return nodes;
}

/* Whichever majority of them comes back. */
static bool all_majorities(const struct invariants *invariants, const struct voters *voters,
			   uint64_t index, uint64_t epoch)
{
	uint64_t all = with_their_disks(invariants, voters), there = all & ~with_any_disk(voters);
	size_t n = nodes_count(there), majority = voters_majority(voters);

	if (there != all && nodes_count(all) >= majority &&
	    !enough(invariants, voters_nodes(voters), index, epoch))
		return false;
	if (n < majority)
		return true;
	for (uint64_t choice = (UINT64_C(1) << majority) - 1; choice < UINT64_C(1) << n;
	     choice = next_subset(choice))
		if (!enough(invariants, choose(there, choice), index, epoch))
			return false;
	return true;
}

/* The one of two voters that is left with its disk; 0: none. */
static uint32_t one_of_two(const struct invariants *invariants)
{
	struct voters voters;
	uint64_t there;

	state_voters(invariants->state, &voters);
	there = with_their_disks(invariants, &voters);
	return voters.n == 2 && nodes_count(there) == 1 ? nodes_lowest(there) : 0;
}

/*
 * The remaining voter goes on without the other's disk if it has all entries and a note that shows
 * it: it was alone last, or it was alone or with the other since it got power.
 */
static bool one_suffices(const struct invariants *invariants)
{
	uint32_t one = one_of_two(invariants);
	const struct machine *machine = &invariants->world->machines[one];
	const struct disk *disk;
	struct voters voters;

	if (!one)
		return false;
	state_voters(invariants->state, &voters);
	disk = machine->disk;
	return enough(invariants, node_bit(one), invariants->n, invariants->last_epoch) &&
	       ((machine->power && invariants->boots[one] == machine->boots &&
		 disk->together == invariants->boot_note[one] &&
		 disk->together_voters == voters.index) ||
		(disk->alone && disk->alone == disk->promised &&
		 disk->alone_voters == voters.index));
}

void invariants_may_be_hopeless(struct invariants *invariants)
{
	if (one_of_two(invariants) && !one_suffices(invariants))
		invariants->world->hopeless = true;
}

bool invariants_survives(struct invariants *invariants)
{
	const Wire__Cluster *cluster = state_cluster(invariants->state);
	struct voters voters;

	if (one_of_two(invariants))
		return one_suffices(invariants);
	state_voters(invariants->state, &voters);
	if (!cluster || nodes_count(invariants_countable(invariants)) < voters_majority(&voters) ||
	    lost_voters(invariants) > voters.n - voters_majority(&voters))
		return false;
	return all_majorities(invariants, &voters, invariants->n, invariants->last_epoch) &&
	       /* Those before must know that they are none any more. */
	       (invariants->voters_before.n == 0 ||
		all_majorities(invariants, &invariants->voters_before, voters.index, 0));
}

/* A change of voters that is not committed: could it ever be, with the disks that are there? */
static bool could_agree(const struct invariants *invariants, const struct buf *command)
{
	struct voters voters;
	uint64_t base, there;

	if (!voters_read(command->data, command->len, &voters, &base))
		return true;
	there = with_their_disks(invariants, &voters);
	for (uint64_t left = there; left; left &= left - 1)
		if (invariants->world->machines[nodes_lowest(left)].lost)
			there &= ~(left & -left);
	return nodes_count(there) >= voters_majority(&voters);
}

static bool pending_could_agree(const struct invariants *invariants, const struct disk *disk)
{
	const struct disk_entry *entry;

	idmap_each (&disk->log, i, entry)
		if (entry->index > invariants->n && !could_agree(invariants, &entry->command))
			return false;
	for (size_t i = 0; i < disk->queued; i++)
		for (size_t k = 0; k < disk->queue[i].n; k++) {
			const struct persist *persist = &disk->queue[i].persists[k];

			if (persist->kind == PERSIST_APPEND && persist->index > invariants->n &&
			    !could_agree(invariants, &persist->data))
				return false;
		}
	return true;
}

/*
 * A starting node knows the voters' disks from its records, which are written a little after the
 * log. If the power fails everywhere before that, a new disk does not count. So every majority that
 * may come back needs a node that knows.
 */
static bool disks_are_known(const struct invariants *invariants)
{
	size_t left = 0, behind = 0, majority;
	struct voters voters;

	state_voters(invariants->state, &voters);
	majority = voters_majority(&voters);
	for (size_t i = 0; i < voters.n; i++) {
		if (invariants->world->machines[voters.nodes[i]].lost)
			continue;
		left++;
		behind += disk_of(invariants, voters.nodes[i])->applied < invariants->disks_index;
	}
	return behind < (left < majority ? left : majority);
}

bool invariants_may_lose(const struct invariants *invariants)
{
	const struct world *world = invariants->world;
	size_t lost = 0, least = choose_voters_wanted(invariants->state);
	struct voters voters;

	state_voters(invariants->state, &voters);
	if (voters.n < least)
		least = voters.n;
	for (uint32_t id = 1; id <= world->nodes; id++) {
		lost += world->machines[id].lost;
		if (!pending_could_agree(invariants, world->machines[id].disk))
			return false;
	}
	if (!disks_are_known(invariants))
		return false;
	return lost <= (least - 1) / 2 || (lost == 1 && one_suffices(invariants));
}

bool invariants_is_settled(const struct invariants *invariants, const struct disk *disk)
{
	return disk_last(disk) <= invariants->n && disk->promised <= invariants->last_epoch;
}

bool invariants_knows_voters(const struct invariants *invariants, const struct disk *disk)
{
	struct voters voters;

	state_voters(invariants->state, &voters);
	return !voters.index || disk->applied >= voters.index ||
	       disk_epoch(disk, voters.index) == invariants->entries[voters.index - 1].epoch;
}

bool invariants_voters_stand(const struct invariants *invariants)
{
	struct voters voters;
	size_t n = 0;

	state_voters(invariants->state, &voters);
	for (size_t i = 0; i < voters.n; i++)
		n += disk_of(invariants, voters.nodes[i])->applied >= voters.index;
	return n >= voters_majority(&voters);
}

void invariants_check_disks(struct invariants *invariants)
{
	if (invariants->n > 1 && !invariants->world->hopeless && !invariants_survives(invariants))
		world_fail(invariants->world,
			   "a majority of voters could come back without entry %zu, "
			   "or without knowing of epoch %" PRIu64,
			   invariants->n, invariants->last_epoch);
}

void invariants_disk_changed(struct invariants *invariants, const struct machine *machine)
{
	/* More on a disk is never wrong. */
	if (machine->disk->removed)
		invariants_check_disks(invariants);
	machine->disk->removed = false;
}
