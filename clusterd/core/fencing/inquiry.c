/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/fencing/inquiry.h"

#include <string.h>

#include "fence/ipmi_agent.h"

/* The id of a node that was removed may be another machine's now. */
static const Wire__Node *node_of(const struct state *state, const Wire__Incident *incident)
{
	const Wire__Node *node = state_node(state, incident->node);

	return incident->boot[0] && node && strcmp(node->name, incident->name) == 0 ? node : NULL;
}

static bool has_died(const Wire__Incident *incident)
{
	return incident->end == WIRE__INCIDENT__END__OFF ||
	       incident->end == WIRE__INCIDENT__END__BOOTED;
}

bool inquiry_awaits_words(const struct state *state, const Wire__Incident *incident)
{
	return !incident->last_words && node_of(state, incident) &&
	       (has_died(incident) || incident->end == WIRE__INCIDENT__END__OPEN);
}

static bool is_bmc_of(const Wire__Fence *fence, uint32_t node)
{
	for (size_t i = 0; i < fence->n_targets; i++)
		if (fence->targets[i]->node == node && !fence->targets[i]->wrong_ms)
			return ipmi_agent_is(fence->agent);
	return false;
}

const Wire__Fence *inquiry_due_bmc(const struct state *state, const Wire__Incident *incident)
{
	const Wire__Node *node = node_of(state, incident);
	const Wire__BmcLog *log = incident->bmc_log;

	if (!node || !has_died(incident) ||
	    (log && !(log->again && node->state == WIRE__NODE__STATE__UP)))
		return NULL;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_FENCE); i++) {
		const Wire__Fence *fence = state_at(state, WIRE__TABLE__TABLE_FENCE, i);

		if (is_bmc_of(fence, incident->node))
			return fence;
	}
	return NULL;
}
