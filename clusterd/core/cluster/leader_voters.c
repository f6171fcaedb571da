/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The leader proposes changes of the voters, and removes the nodes that are leaving. */
#include "clusterd/core/leader_private.h"

#include "clusterd/core/cluster/choose_voters.h"
#include "clusterd/core/cluster/corosync_conf.h"
#include "clusterd/core/digest_vote.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/volume.h"

static struct voter_candidates gather_voter_candidates(struct core *core, struct update *update)
{
	uint64_t patience_ms = state_setting_number(core->state, SET_VOTERS_REPLACE_S) * 1000;
	struct voter_candidates view = {
		.ready = leader_view(core).said & digest_vote_sound(core),
		.alone = core->standing.alone,
	};

	for (uint32_t id = 1; id <= 64; id++)
		if (view.ready & vm_phase_bit(id))
			view.disks[id] = replica_disk_id(core->replica, id);
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);
		uint32_t id = (uint32_t)node->id;

		if (node->state == WIRE__NODE__STATE__OFF && state_voter(core->state, id) &&
		    leader_lasted(core, core->leader->nodes[id].since_ms, patience_ms, update))
			view.dead |= vm_phase_bit(id);
	}
	return view;
}

void leader_leaving(struct core *core, struct update *update)
{
	Wire__NodeRemove remove = WIRE__NODE_REMOVE__INIT;
	bool begun = false;

	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);

		if (!node->leaving[0] || state_voter(core->state, (uint32_t)node->id) ||
		    volume_held_by(core->state, node) || ring_removal_waits_for(core->state, node))
			continue;
		if (!begun && leader_proposed_lately(core, &core->leader->leaving_ms, update))
			return;
		begun = true;
		remove.name = node->name;
		core_propose_body(core, &remove.base, update);
	}
}

void leader_voters(struct core *core, struct update *update)
{
	struct voter_candidates view = gather_voter_candidates(core, update);
	Wire__VotersSet set = WIRE__VOTERS_SET__INIT;
	struct voters next;
	char why[400];

	if (!choose_voters_next(core->state, &view, &next, why, sizeof(why)) ||
	    leader_proposed_lately(core, &core->leader->voters_ms, update))
		return;
	set.after = next.index;
	set.n_voters = set.n_disks = next.n;
	set.voters = next.nodes;
	set.disks = next.disks;
	set.reason = why;
	core_propose_body(core, &set.base, update);
}
