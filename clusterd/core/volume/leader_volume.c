/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Proposes the next steps of volumes that the cluster mounts (csv/rights.h). */
#include "clusterd/core/leader_private.h"

#include <stdlib.h>

#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/survive/forecast.h"
#include "clusterd/core/volume/stranded.h"
#include "clusterd/core/volume/volume.h"
#include "csv/faults.h"
#include "messages/volume.h"
#include "wire/message.h"

struct watched_volume *leader_watched_volume(struct core *core, uint64_t id)
{
	struct watched_volume *watched = idmap_get(&core->leader->volumes, id);

	if (!watched) {
		watched = mem_new(struct watched_volume);
		idmap_put(&core->leader->volumes, id, watched);
	}
	return watched;
}

static Wire__VolumeStep__What what_of(enum volume_step step)
{
	switch (step) {
	case VOLUME_STEP_ADMIT:
		return WIRE__VOLUME_STEP__WHAT__ADMIT;
	case VOLUME_STEP_CUT:
		return WIRE__VOLUME_STEP__WHAT__CUT;
	case VOLUME_STEP_GONE:
		return WIRE__VOLUME_STEP__WHAT__GONE;
	case VOLUME_STEP_OWNER:
		return WIRE__VOLUME_STEP__WHAT__OWNER;
	case VOLUME_STEP_STATE:
		return WIRE__VOLUME_STEP__WHAT__STATE;
	default:
		return WIRE__VOLUME_STEP__WHAT__NONE;
	}
}

static const char *volume_step_reason(const struct core *core, const Wire__Volume *volume,
				      const struct volume_decision *decision)
{
	const Wire__Node *owner = volume->owner ? state_node(core->state, volume->owner) : NULL;
	const Wire__Node *node = state_node(core->state, decision->node);
	const Wire__VolumeMember *member = volume_member(volume, decision->node);

	if (decision->step == VOLUME_STEP_OWNER && owner)
		return MSG_VOLUME_OWNER_GONE;
	if (decision->step == VOLUME_STEP_CUT && node && node->state == WIRE__NODE__STATE__UP)
		return member && member->access == WIRE__VOLUME_MEMBER__ACCESS__FENCED
			       ? MSG_VOLUME_REFUSES_ONE
			       : MSG_VOLUME_LOST_BY_NODE;
	return "";
}

static uint64_t digest_of(const Wire__VolumeStep *step)
{
	uint64_t digest = digest_add_u64(digest_start(), (uint64_t)step->what);

	digest = digest_add_u64(digest, step->node);
	digest = digest_add_u64(digest, step->admission);
	digest = digest_add_u64(digest, step->epoch);
	return digest_finish(digest_add_u64(digest, (uint64_t)step->state));
}

static void volume_propose_step(struct core *core, const Wire__Volume *volume,
				const struct volume_decision *decision, struct update *update)
{
	const Wire__VolumeMember *member = volume_member(volume, decision->node);
	struct watched_volume *watched = leader_watched_volume(core, volume->id);
	Wire__VolumeStep step = WIRE__VOLUME_STEP__INIT;
	uint64_t digest;

	step.volume = volume->id;
	step.epoch = volume->epoch;
	step.what = what_of(decision->step);
	step.node = decision->node;
	step.admission = member ? member->admission : 0;
	step.state = (Wire__Volume__State)decision->state;
	step.reason = (char *)volume_step_reason(core, volume, decision);
	if (decision->step == VOLUME_STEP_CUT && watched->lost_ms[decision->node])
		step.missing_ms = core->now_ms - watched->lost_ms[decision->node];
	digest = digest_of(&step);
	/* Only a repetition of the same step waits. */
	if (watched->digest != digest)
		watched->proposed_ms = 0;
	if (leader_proposed_lately(core, &watched->proposed_ms, update))
		return;
	watched->digest = digest;
	if (step.missing_ms)
		step.forecast = forecast_incident(core, state_node(core->state, step.node), volume);
	core_propose_body(core, &step.base, update);
	wire_free(step.forecast);
}

/*
 * Also a file system that has given up there, whose guests wait for what never comes. And a node
 * that may write by the log, but not by the LUN, as after a volume was taken over: it gets another
 * key when it has let go what it had.
 */
static bool has_lost(const Wire__Volume *volume, const struct volume_node *node)
{
	const Wire__VolumeMember *member = volume_member(volume, node->id);

	/* A path that is only late may be slow; when its time is over, it is lost. */
	uint32_t faults = VOLUME_NO_PATH | VOLUME_WITHDRAWN |
			  (node->access == VOLUME_NO_ACCESS ? VOLUME_LATE : 0);

	if (!node->here || node->right != VOLUME_ADMITTED || !member)
		return false;
	return node->access == VOLUME_IS_FENCED ||
	       ((member->faults & faults) &&
		(node->access == VOLUME_PAUSED || node->access == VOLUME_NO_ACCESS));
}

static bool is_reached(const struct volume_node *nodes, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (nodes[i].here && nodes[i].access == VOLUME_DIRECT)
			return true;
	return false;
}

/* Paths come back, and a controller that takes over needs a moment; then it is the node's fault. */
static void find_stranded(struct core *core, const Wire__Volume *volume, struct volume_node *nodes,
			  size_t n, struct update *update)
{
	struct watched_volume *watched = leader_watched_volume(core, volume->id);
	bool reached = is_reached(nodes, n);

	for (size_t i = 0; i < n; i++) {
		uint64_t *since_ms = &watched->lost_ms[nodes[i].id];

		if (!reached || !has_lost(volume, &nodes[i]))
			*since_ms = 0;
		else if (!*since_ms)
			*since_ms = core->now_ms;
		nodes[i].stranded = *since_ms && core->now_ms >= *since_ms + STRANDED_ON_LUN_MS;
		if (*since_ms && !nodes[i].stranded)
			update_wake(update, *since_ms + STRANDED_ON_LUN_MS);
	}
}

/* No node that the network may hide is cut off. A node that left in order is gone on purpose. */
static void spare_lost_nodes(const struct core *core, struct volume_node *nodes, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		nodes[i].lost &= state_node(core->state, nodes[i].id)->state !=
				 WIRE__NODE__STATE__LOST;
		nodes[i].stranded = false;
	}
}

static bool awaits_key(struct core *core, const Wire__Node *node, struct update *update)
{
	return node->state == WIRE__NODE__STATE__LOST && leader_awaits_key(core, node, update);
}

/*
 * Nor is a node that may only be isolated or have another key, during its grace; nor one that is
 * back in the ring, and will report or become daemon-down.
 */
static void spare_isolated(struct core *core, struct volume_node *nodes, size_t n,
			   struct update *update)
{
	for (size_t i = 0; i < n; i++)
		if (nodes[i].lost &&
		    (core_in_ring(core, nodes[i].id) ||
		     leader_is_spared(core, state_node(core->state, nodes[i].id), update) ||
		     awaits_key(core, state_node(core->state, nodes[i].id), update)))
			nodes[i].lost = false;
}

void leader_volumes(struct core *core, struct update *update)
{
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(core->state, WIRE__TABLE__TABLE_VOLUME, i);
		struct volume_node nodes[VOLUME_NODES_MAX];
		struct volume_decision decision;
		struct volume_rights_view view;

		if (!volume_is_mounted(volume))
			continue;
		volume_view_fill(core->state, volume, core->standing.ready_nodes,
				 core->standing.ring, nodes, &view);
		if (view.cuts)
			find_stranded(core, volume, nodes, view.nodes_n, update);
		if (core_is_disarmed(core, update))
			spare_lost_nodes(core, nodes, view.nodes_n);
		spare_isolated(core, nodes, view.nodes_n, update);
		decision = volume_decide(&view);
		if (decision.step != VOLUME_STEP_NOTHING)
			volume_propose_step(core, volume, &decision, update);
	}
}
