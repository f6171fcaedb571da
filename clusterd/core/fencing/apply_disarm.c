/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Applies the commands that disarm fencing for a time, and that arm it again. */
#include "clusterd/core/fencing/disarm.h"

#include <stdio.h>

#include "base/text.h"
#include "clusterd/core/state/apply_context.h"
#include "messages/fence.h"

uint64_t disarm_left_ms(const struct state *state, uint64_t clock_ms)
{
	const Wire__Cluster *cluster = state_cluster(state);
	const Wire__Disarm *disarm = cluster ? cluster->disarm : NULL;

	return disarm && disarm->until_ms > clock_ms ? disarm->until_ms - clock_ms : 0;
}

static void close_cluster(struct apply *apply, Wire__Cluster *cluster)
{
	state_put(apply->state, WIRE__TABLE__TABLE_CLUSTER, cluster->id, &cluster->base,
		  apply->update);
	record_free(cluster);
}

/* Calls that are under way are ended, too: their effect is no longer wanted. */
static void end_fencing(struct apply *apply)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);

		apply_fencing_end(apply, (uint32_t)node->id, MSG_FENCE_WAS_DISARMED);
	}
}

void apply_cluster_disarm(struct apply *apply)
{
	const Wire__ClusterDisarm *given = apply->command->cluster_disarm;
	Wire__Disarm disarm = WIRE__DISARM__INIT;
	char length[TEXT_QUANTITY_SIZE];
	Wire__Cluster *cluster;
	struct voters voters;

	if (given->for_s == 0 || given->for_s > DISARM_MAX_S) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_FENCE_DISARM_LIMIT,
			     given->for_s);
		return;
	}
	cluster = record_copy(&state_cluster(apply->state)->base);
	disarm.until_ms = apply->clock_ms + (uint64_t)given->for_s * 1000;
	disarm.since_ms = apply->command->time_ms;
	disarm.for_s = given->for_s;
	disarm.who = apply->command->who;
	disarm.reason = given->reason;
	record_message((ProtobufCMessage **)&cluster->disarm, &disarm.base);
	/* All nodes count from here: one with less uptime would take it to be longer. */
	cluster->clock_ms = apply->clock_ms;
	close_cluster(apply, cluster);
	end_fencing(apply);
	text_format_ms(length, (uint64_t)given->for_s * 1000);
	if (*disarm.reason)
		apply_event(apply, WIRE__EVENT__SEVERITY__WARNING, 0, "cluster",
			    MSG_FENCE_DISARMED_FOR, length, disarm.who, disarm.reason);
	else
		apply_event(apply, WIRE__EVENT__SEVERITY__WARNING, 0, "cluster",
			    MSG_FENCE_DISARMED, length, disarm.who);
	state_voters(apply->state, &voters);
	snprintf(apply->text, sizeof(apply->text), MSG_FENCE_DISARM_OK, length,
		 voters_other(&voters, apply->command->node) ? MSG_FENCE_DISARM_OF_TWO : "");
}

/* An administrator may end it at any time, the leader only when it is over. */
void apply_cluster_arm(struct apply *apply)
{
	bool asked = apply->command->request != 0;
	Wire__Cluster *cluster;

	if (!state_cluster(apply->state)->disarm) {
		snprintf(apply->text, sizeof(apply->text), MSG_FENCE_IS_ARMED);
		return;
	}
	if (!asked && disarm_left_ms(apply->state, apply->clock_ms)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_FENCE_DISARMED_AGAIN);
		return;
	}
	cluster = record_copy(&state_cluster(apply->state)->base);
	record_message((ProtobufCMessage **)&cluster->disarm, NULL);
	close_cluster(apply, cluster);
	if (asked)
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_FENCE_ARMED_BY,
			    apply->command->who);
	else
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster",
			    MSG_FENCE_ARMED_IN_TIME);
}
