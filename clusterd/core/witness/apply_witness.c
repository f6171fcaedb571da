/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Commands that change the record of the disk witness (disk_witness.h). */
#include "base/cleanup.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/witness/disk_witness.h"
#include "messages/fence.h"
#include "messages/witness.h"
#include "wire/message.h"

bool apply_witness_may_be(struct apply *apply, const Wire__Volume *volume)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	const Wire__Volume *chosen = witness_chosen(apply->state);

	if ((chosen && chosen->id == volume->id) || witness_is_fit(apply->state, volume, &why))
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, "%s", buf_str(&why));
	return false;
}

void apply_witness_choose(struct apply *apply, uint64_t volume, bool is_wanted)
{
	const Wire__Volume *chosen = witness_chosen(apply->state);
	Wire__Cluster *cluster;

	if (is_wanted == (chosen && chosen->id == volume))
		return;
	cluster = apply_edit_cluster(apply);
	if (!cluster->disk_witness)
		cluster->disk_witness = wire_new(&wire__disk_witness__descriptor);
	cluster->disk_witness->chosen = is_wanted ? volume : 0;
	apply_commit(apply, cluster);
}

bool apply_witness_can_spare(struct apply *apply, const Wire__Volume *volume)
{
	const Wire__Volume *chosen = witness_chosen(apply->state);
	const Wire__Volume *in_force = witness_in_force(apply->state);

	if (chosen && chosen->id == volume->id)
		apply_refuse(apply, WIRE__VERDICT__CODE__BUSY, MSG_WITNESS_IS_CHOSEN, volume->name,
			     volume->name);
	else if (in_force && in_force->id == volume->id)
		apply_refuse(apply, WIRE__VERDICT__CODE__BUSY, MSG_WITNESS_STILL_IN_FORCE,
			     volume->name);
	else
		return true;
	return false;
}

/* The proposer has seen that both voters take part in the epoch that it names. */
void apply_witness_set(struct apply *apply)
{
	const Wire__WitnessSet *set = apply->command->witness_set;
	const Wire__Volume *was = witness_in_force(apply->state);
	const Wire__Volume *chosen = witness_chosen(apply->state);
	Wire__Cluster *cluster = apply_edit_cluster(apply);

	if (!cluster->disk_witness || set->epoch != apply->epoch || cluster->n_voters != 2 ||
	    set->voters_index != cluster->voters_index ||
	    (set->volume && (!chosen || set->volume != chosen->id || (was && was != chosen)))) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_WITNESS_STALE);
		return;
	}
	cluster->disk_witness->volume = set->volume;
	cluster->disk_witness->voters_index = set->voters_index;
	cluster->disk_witness->epoch = set->epoch;
	cluster->disk_witness->holder = 0;
	apply_commit(apply, cluster);
	if (set->volume && !was)
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_WITNESS_IN_FORCE,
			    chosen->name);
	else if (!set->volume && was && was == chosen)
		apply_event(apply, WIRE__EVENT__SEVERITY__WARNING, 0, "cluster",
			    MSG_WITNESS_SUSPENDED, was->name);
	else if (!set->volume && was)
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_WITNESS_ENDED,
			    was->name);
}

void apply_witness_won(struct apply *apply, const Wire__Node *loser)
{
	const Wire__WentAlone *went = apply->command->went_alone;
	const Wire__Volume *volume = witness_in_force(apply->state);
	Wire__Cluster *cluster = apply_edit_cluster(apply);

	if (!volume || volume->id != went->witness ||
	    cluster->disk_witness->holder == apply->command->node) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_WITNESS_STALE);
		return;
	}
	cluster->disk_witness->holder = apply->command->node;
	apply_commit(apply, cluster);
	apply_event_node(apply,
			 loser->state == WIRE__NODE__STATE__LEFT ? WIRE__EVENT__SEVERITY__INFO
								 : WIRE__EVENT__SEVERITY__WARNING,
			 apply->command->node, MSG_WITNESS_WON, loser->name, volume->name);
	if (loser->state == WIRE__NODE__STATE__UP)
		apply_incident_begin(apply, loser, MSG_FENCE_LEFT_RING, went->missing_ms);
}
