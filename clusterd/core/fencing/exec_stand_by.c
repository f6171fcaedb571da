/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The node that would make the fence call for a silent node gets ready for it, while Corosync still
 * waits. Nothing is switched, recorded or proven here.
 */
#include "clusterd/core/executor_private.h"

#include "clusterd/core/leader_private.h"

/* The leader gives each first attempt to the lowest node that acts (leader_retry.c). */
static bool would_call_first(const struct core *core, uint64_t silent)
{
	uint64_t ring = core->standing.ring;

	/* Then it is this node that is cut off. */
	if (__builtin_popcountll(ring & silent) * 2 > __builtin_popcountll(ring))
		return false;
	for (uint32_t node = 1; node < core->node; node++)
		if (!(silent & vm_phase_bit(node)) && leader_acts(core, node))
			return false;
	return leader_acts(core, core->node);
}

/* Some devices take one session at a time, and a call that is needed goes first. */
static bool is_calling(const struct core *core)
{
	return idmap_count(&core->executor->fences) > 0;
}

/*
 * Two voters stand by for each other even if one has no guests. The voter with the guests would
 * otherwise spend its lead (fence.delay_s) on the start of its agent, while the other is ready.
 */
static bool is_urgent(const struct core *core, uint32_t node)
{
	struct voters voters;

	state_voters(core->state, &voters);
	return node_may_hold_managed(core->state, node) ||
	       voters_other(&voters, core->node) == node;
}

void exec_stand_by(struct core *core, uint64_t silent, struct update *update)
{
	if (silent & core->standing.ring)
		exec_inquiry_yield(core, update);
	if (!core->standing.open || !would_call_first(core, silent) || is_calling(core) ||
	    core_disarmed_ms(core))
		return;
	if (silent & core->standing.ring)
		exec_device_checks_yield(core, update);
	for (uint32_t node = 1; node <= 64; node++) {
		const Wire__Fence *devices[FENCE_DEVICES_MAX], *wrong;

		if ((silent & core->standing.ring & vm_phase_bit(node)) && node != core->node &&
		    is_urgent(core, node) && leader_devices(core->state, node, devices, &wrong))
			core_ask_fence(core, devices[0], node, WIRE__FENCE_CALL__ACTION__STAND_BY,
				       update);
	}
}
