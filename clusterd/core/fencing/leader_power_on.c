/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node whose power the cluster has cut is switched on again, once, through the device that did
 * it. Nothing waits for that, as it proves nothing. The node is left off if that was done within
 * the last hour, since the cause of its failure is still there then; and if people may be working
 * on it: it was off already, or takes no VMs.
 */
#include "clusterd/core/leader_private.h"

#include <string.h>

#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/state/cluster_clock.h"

/* Longer than a device's report of "off" stays valid (clusterd/core/vm/location_check.h). */
enum { REST_MS = 15000 };

/* Was the device told to cut its power? Perhaps it did, and its answer was lost. */
static bool was_ordered(const Wire__Incident *incident, const char *device)
{
	for (size_t i = 0; i < incident->n_tries; i++)
		if (!incident->tries[i]->asked && strcmp(incident->tries[i]->device, device) == 0)
			return true;
	return false;
}

/* The device that proved its death by cutting its power; NULL: none did. */
static const Wire__Fence *device_of(const struct core *core, const Wire__Incident *incident)
{
	const Wire__Stranded *stranded = state_node(core->state, incident->node)->stranded;
	bool was_stranded =
		stranded && stranded->op && stranded->incarnation == incident->incarnation;

	for (size_t i = 0; i < incident->n_tries; i++)
		if (incident->tries[i]->off &&
		    (was_stranded || was_ordered(incident, incident->tries[i]->device)))
			return state_fence_named(core->state, incident->tries[i]->device);
	return NULL;
}

static bool is_to_be_on(struct core *core, const Wire__Node *node, struct update *update)
{
	return node->state == WIRE__NODE__STATE__OFF && !node->leaving[0] && !node->drained &&
	       !node->gone && strcmp(state_setting(core->state, SET_FENCE_AFTER), "on") == 0 &&
	       !state_cluster(core->state)->halt && !core_is_disarmed(core, update) &&
	       incident_may_switch_on(core->state, (uint32_t)node->id,
				      cluster_clock_now(&core->elapsed, core->now_ms));
}

void leader_power_on(struct core *core, const Wire__Node *node, struct watched_node *watched,
		     struct update *update)
{
	const Wire__Incident *incident = incident_of(core->state, (uint32_t)node->id);
	struct fence_attempt attempt;

	if (watched->in_ring || !incident || !is_to_be_on(core, node, update) ||
	    !device_of(core, incident) || !leader_lasted(core, watched->since_ms, REST_MS, update))
		return;
	attempt = leader_attempt(core, node, watched);
	attempt.device = device_of(core, incident);
	if (attempt.executor)
		leader_switch_on(core, node, watched, &attempt, update);
}
