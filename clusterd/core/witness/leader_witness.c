/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The leader puts the disk witness into force, renews it in each epoch, and suspends it. */
#include "clusterd/core/leader_private.h"

#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/volume.h"
#include "clusterd/core/witness/disk_witness.h"

enum {
	FAILED_MS = 3000,	/* for a node that reports an error of the LUN */
	MOUNTING_MS = 60000,	/* for a node that is still on its way to the volume */
};

struct witness_reach {
	unsigned reached, failed, fenceable;	/* numbers of voters */
};

static struct witness_reach count_reach(const struct state *state, const Wire__Volume *volume)
{
	const Wire__Cluster *cluster = state_cluster(state);
	struct witness_reach reach = { 0 };

	for (size_t i = 0; i < cluster->n_voters; i++) {
		const Wire__VolumeMember *member = volume_member(volume, cluster->voters[i]);

		reach.reached += witness_is_reached(state, volume, cluster->voters[i], NULL);
		reach.fenceable += node_proving_device(state, cluster->voters[i]) != NULL;
		reach.failed += member &&
				(member->access == WIRE__VOLUME_MEMBER__ACCESS__PAUSED ||
				 member->access == WIRE__VOLUME_MEMBER__ACCESS__FENCED ||
				 member->access == WIRE__VOLUME_MEMBER__ACCESS__NO_ACCESS);
	}
	return reach;
}

/* The witness stays as long as it lets as many nodes go on as the fence devices would. */
static bool is_worth_keeping(struct core *core, const Wire__Volume *volume, struct update *update)
{
	struct witness_reach reach = count_reach(core->state, volume);
	uint64_t *since_ms = &core->leader->witness_lost_ms;

	if (reach.reached >= reach.fenceable) {
		*since_ms = 0;
		return true;
	}
	if (!*since_ms)
		*since_ms = core->now_ms;
	return !leader_lasted(core, *since_ms, reach.failed ? FAILED_MS : MOUNTING_MS, update);
}

void leader_witness(struct core *core, struct update *update)
{
	const Wire__Cluster *cluster = state_cluster(core->state);
	const Wire__Volume *is = witness_in_force(core->state);
	const Wire__Volume *wanted = witness_chosen(core->state);
	Wire__WitnessSet set = WIRE__WITNESS_SET__INIT;

	if (!is)
		core->leader->witness_lost_ms = 0;
	/* Only entries of this epoch show that the records name its voters. */
	if (cluster->n_voters != 2 || core->standing.alone ||
	    state_epoch(core->state) != core->standing.epoch ||
	    !core_is_ready(core, cluster->voters[0]) || !core_is_ready(core, cluster->voters[1]))
		return;
	if (is ? is != wanted || !is_worth_keeping(core, is, update)
	       : wanted && count_reach(core->state, wanted).reached < 2)
		wanted = NULL;
	if ((is == wanted && (!is || cluster->disk_witness->epoch == core->standing.epoch)) ||
	    leader_proposed_lately(core, &core->leader->witness_ms, update))
		return;
	set.volume = wanted ? wanted->id : 0;
	set.voters_index = cluster->voters_index;
	set.epoch = core->standing.epoch;
	core_propose_body(core, &set.base, update);
}
