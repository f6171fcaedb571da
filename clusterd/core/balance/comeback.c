/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/balance/comeback.h"

#include <stdio.h>

#include "base/text.h"
#include "clusterd/core/cluster/hardware.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/maintain/maintenance.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "messages/arbiter.h"
#include "messages/survive.h"

static const uint64_t forgotten_ms = UINT64_C(30) * 86400 * 1000;

const char *comeback_distrust(const struct state *state, uint64_t clock_ms, const Wire__Node *node,
			      char room[ARBITER_WHY_SIZE])
{
	uint64_t left_ms = arbiter_left_ms(state, SET_BALANCE_PROBATION_S, node->well_ms, clock_ms);
	char left[TEXT_QUANTITY_SIZE];

	if (node_is_degraded(node, NULL))
		snprintf(room, ARBITER_WHY_SIZE, MSG_HARDWARE_NO_TARGET, node->name);
	else if (node->crashes > 1)
		snprintf(room, ARBITER_WHY_SIZE, MSG_ARBITER_CRASHED_AGAIN, node->name,
			 node->crashes, node->name);
	else if (node->crashes && left_ms)
		snprintf(room, ARBITER_WHY_SIZE, MSG_ARBITER_PROBATION, node->name,
			 arbiter_format_left(left, left_ms), node->name);
	else
		return NULL;
	return room;
}

/* The nodes of a new cluster get their VMs by placement, or by the administrator's choice. */
static bool others_run_vms(const struct state *state, const Wire__Node *node)
{
	for (size_t i = 0; !node->witness && i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm->owner && vm->owner != node->id)
			return true;
	}
	return false;
}

/* Whether the others have lost the node since its last report, and nobody meant that to happen. */
static bool has_failed(const struct state *state, const Wire__Node *node)
{
	const Wire__Incident *last = incident_of(state, (uint32_t)node->id);

	if (!last || last->excused || node->drained || node->rehearsal || node->witness ||
	    !*node->kernel_boot_id || state_cluster(state)->halt)
		return false;
	return last->end == WIRE__INCIDENT__END__OPEN ||
	       (last->end == WIRE__INCIDENT__END__OFF && !node->boot_id &&
		last->incarnation + 1 >= node->incarnation);
}

void apply_comeback_report(struct apply *apply, Wire__Node *node, bool same_kernel)
{
	char why[ARBITER_WHY_SIZE];
	bool failed;

	if (!apply_has(apply, FEATURE_ARBITER))
		return;
	failed = has_failed(apply->state, node);
	if (!same_kernel || (failed && !node_may_hold_managed(apply->state, (uint32_t)node->id)))
		node->wants_share = others_run_vms(apply->state, node);
	if (!failed)
		return;
	if (node->crashes == 1 && apply->clock_ms > node->well_ms + forgotten_ms)
		node->crashes = 0;
	node->well_ms = apply->clock_ms;
	/* A node that was only cut off has not crashed, unless that has cost it its VMs. */
	if (same_kernel && (node_may_hold_managed(apply->state, (uint32_t)node->id) ||
			    !incident_of(apply->state, (uint32_t)node->id)->n_vms))
		return;
	if (++node->crashes > 1)
		apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, (uint32_t)node->id, "%s",
				 comeback_distrust(apply->state, apply->clock_ms, node, why));
}

void apply_comeback_resume(struct apply *apply, Wire__Node *node)
{
	if (!apply_has(apply, FEATURE_ARBITER))
		return;
	/* Patching is no verdict on the hardware. */
	if (maintenance_has_work(maintenance_of(apply->state), (uint32_t)node->id))
		return;
	node->crashes = 0;
	node->wants_share = others_run_vms(apply->state, node);
}

void apply_comeback_end(struct apply *apply, uint32_t id)
{
	const Wire__Node *record = state_node(apply->state, id);
	Wire__Node *node = record && record->wants_share ? apply_edit_node(apply, id) : NULL;

	if (!node)
		return;
	node->wants_share = false;
	apply_commit(apply, node);
}
