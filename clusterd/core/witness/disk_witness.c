/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/witness/disk_witness.h"

#include "base/cleanup.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/volume.h"
#include "messages/witness.h"

const Wire__Volume *witness_chosen(const struct state *state)
{
	const Wire__Cluster *cluster = state_cluster(state);

	if (!cluster || !cluster->disk_witness)
		return NULL;
	return state_get(state, WIRE__TABLE__TABLE_VOLUME, cluster->disk_witness->chosen);
}

const Wire__Volume *witness_in_force(const struct state *state)
{
	const Wire__Cluster *cluster = state_cluster(state);

	if (!cluster || !cluster->disk_witness ||
	    cluster->disk_witness->voters_index != cluster->voters_index)
		return NULL;
	return state_get(state, WIRE__TABLE__TABLE_VOLUME, cluster->disk_witness->volume);
}

uint64_t witness_electors(const struct state *state)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (node_may_vote(node))
			nodes |= vm_phase_bit((uint32_t)node->id);
	}
	return nodes;
}

bool witness_is_reached(const struct state *state, const Wire__Volume *volume, uint32_t node,
			struct buf *why)
{
	const Wire__VolumeMember *member = volume_member(volume, node);
	const Wire__Node *record = state_node(state, node);
	bool is_up = record && record->state == WIRE__NODE__STATE__UP;

	if (is_up && volume_is_for(volume, record) && member &&
	    volume->want == WIRE__VOLUME__WANT__WANT_ONLINE && !volume_is_untaken(state, volume) &&
	    member->right == WIRE__VOLUME_MEMBER__RIGHT__ADMITTED && !member->let_go &&
	    member->access == WIRE__VOLUME_MEMBER__ACCESS__DIRECT)
		return true;
	if (!why)
		return false;
	if (!is_up)
		buf_append_str(why, MSG_WITNESS_NODE_DOWN);
	else if (!volume_is_for(volume, record))
		buf_append_str(why, MSG_WITNESS_NODE_EXCLUDED);
	else if (member && member->reason[0])
		buf_append_str(why, member->reason);
	else
		buf_printf(why, MSG_WITNESS_NOT_ONLINE, volume->name);
	return false;
}

bool witness_is_fit(const struct state *state, const Wire__Volume *volume, struct buf *why)
{
	uint64_t nodes = witness_electors(state);

	if (!volume->wwid[0]) {
		buf_printf(why, MSG_WITNESS_NO_LUN, volume->name);
		return false;
	}
	if (__builtin_popcountll(nodes) != 2) {
		buf_printf(why, MSG_WITNESS_NOT_TWO, (size_t)__builtin_popcountll(nodes));
		return false;
	}
	for (; nodes; nodes &= nodes - 1) {
		uint32_t node = (uint32_t)__builtin_ctzll(nodes) + 1;
		_cleanup_(buf_free) struct buf cause = { 0 };

		if (witness_is_reached(state, volume, node, &cause))
			continue;
		buf_printf(why, MSG_WITNESS_NOT_ON_NODE, volume->name, node_name(state, node),
			   buf_str(&cause));
		return false;
	}
	return true;
}

const Wire__Volume *witness_candidate(const struct state *state)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	if (witness_chosen(state) || __builtin_popcountll(witness_electors(state)) != 2)
		return NULL;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		if (witness_is_fit(state, volume, &why))
			return volume;
	}
	return NULL;
}
