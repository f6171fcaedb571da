/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/fencing/wrong_node.h"

#include <string.h>

#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/state/record.h"
#include "messages/fence.h"
#include "migrate/phase.h"

void wrong_node_say(const Wire__Node *hit, const Wire__Fence *fence, bool has_cut, struct buf *text)
{
	buf_printf(text, has_cut ? MSG_FENCE_CUT_OTHER : MSG_FENCE_OFF_OTHER, hit->name,
		   fence->name);
}

/* The row of the orders that the device was given to switch that node off; NULL: none is known. */
static const Wire__IncidentTry *orders_of(const Wire__Incident *incident, const Wire__Fence *fence)
{
	for (size_t i = 0; i < incident->n_tries; i++)
		if (!incident->tries[i]->asked &&
		    strcmp(incident->tries[i]->device, fence->name) == 0)
			return incident->tries[i];
	return NULL;
}

/*
 * Was it lost after the device had been told to switch that node off? The incident has no row of an
 * order with an unknown outcome, and operations are forgotten.
 */
static bool went_after_order(const struct state *state, const Wire__Node *node,
			     const Wire__Fence *fence, const Wire__Incident *lost)
{
	const Wire__Incident *incident = incident_of(state, (uint32_t)node->id);
	const Wire__IncidentTry *row = orders_of(incident, fence);

	/* Incidents are counted in the order in which they begin. */
	if (lost->id < incident->id)
		return false;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->kind == WIRE__OPERATION__KIND__FENCE && op->node == node->id &&
		    op->device == fence->id && op->incarnation == node->incarnation &&
		    !op->status_only && op->clock_ms <= lost->clock_ms)
			return true;
	}
	return row && incident->clock_ms + row->first_ms <= lost->clock_ms;
}

/* Was the node on until its own device cut its power? */
static bool was_switched_off(const Wire__Incident *incident)
{
	for (size_t i = 0; i < incident->n_tries; i++)
		if (incident->tries[i]->off && !incident->tries[i]->asked)
			return true;
	return false;
}

/* Did the device cut power by an order, and not only find a machine off later? */
static bool has_cut(const Wire__Incident *incident, const Wire__Fence *fence)
{
	const Wire__IncidentTry *row = orders_of(incident, fence);

	return row && message_is(row->text, MSG_FENCE_CUT_OTHER);
}

static bool may_be_hit(const struct state *state, const Wire__Node *node, const Wire__Fence *fence,
		       const Wire__Node *other)
{
	const Wire__Incident *lost = incident_of(state, (uint32_t)other->id);

	if (!lost || lost->end == WIRE__INCIDENT__END__RETURNED ||
	    !went_after_order(state, node, fence, lost))
		return false;
	return has_cut(incident_of(state, (uint32_t)node->id), fence)
		       ? !was_switched_off(lost)
		       : other->state == WIRE__NODE__STATE__LOST;
}

const Wire__Node *wrong_node_hit(const struct state *state, const Wire__Node *node,
				 const Wire__Fence *fence, uint64_t on)
{
	const Wire__Incident *incident = incident_of(state, (uint32_t)node->id);
	size_t n = state_count(state, WIRE__TABLE__TABLE_NODE);

	if (!incident || incident->end != WIRE__INCIDENT__END__OPEN)
		return NULL;
	for (size_t i = 0; i < n; i++) {
		const Wire__Node *other = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (other != node && !(on & vm_phase_bit((uint32_t)other->id)) &&
		    may_be_hit(state, node, fence, other))
			return other;
	}
	return NULL;
}

const Wire__Node *wrong_node_on_record(const struct state *state, const Wire__Node *node,
				       const Wire__Fence *fence)
{
	const Wire__Incident *incident = incident_of(state, (uint32_t)node->id);

	return incident && has_cut(incident, fence) ? wrong_node_hit(state, node, fence, 0) : NULL;
}

static bool is_hit_of(const struct state *state, const Wire__Node *node, const Wire__Node *other)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_FENCE); i++) {
		const Wire__Fence *fence = state_at(state, WIRE__TABLE__TABLE_FENCE, i);

		if (wrong_node_on_record(state, node, fence) &&
		    may_be_hit(state, node, fence, other))
			return true;
	}
	return false;
}

bool wrong_node_is_victim(const struct state *state, const Wire__Node *node)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *other = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (other != node && other->state == WIRE__NODE__STATE__LOST &&
		    node_may_hold_managed(state, (uint32_t)other->id) &&
		    is_hit_of(state, other, node))
			return true;
	}
	return false;
}
