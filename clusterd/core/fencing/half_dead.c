/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/fencing/half_dead.h"

#include "base/cleanup.h"
#include "clusterd/core/fencing/disarm.h"
#include "clusterd/core/fencing/ordered_off.h"
#include "clusterd/core/placement/load_reports.h"
#include "clusterd/core/placement/lost_files.h"
#include "clusterd/core/placement/outlook.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/affinity.h"
#include "messages/half_dead.h"
#include "messages/survive.h"
#include "wire/limits.h"

static bool has_no_libvirt(const Wire__Node *node)
{
	return node->state == WIRE__NODE__STATE__UP && !node->witness && node->facts &&
	       !node->facts->agent_ok;
}

/* A daemon that is left out for its version runs, and an upgrade mends that. */
bool half_dead_is_watched(const struct state *state, const Wire__Node *node)
{
	bool has_no_daemon = node->state == WIRE__NODE__STATE__DAEMON_DOWN && !node->left_out[0];

	return (has_no_daemon || has_no_libvirt(node)) &&
	       state_setting_number(state, SET_FENCE_HALF_DEAD_S) &&
	       node_may_hold_managed(state, (uint32_t)node->id);
}

/* One bad update may have hit several nodes, and a power-off would not mend that. */
static const Wire__Node *other_in_trouble(const struct state *state, uint64_t ring,
					  const Wire__Node *node)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *other = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		bool is_missing = other->state != WIRE__NODE__STATE__UP ||
				  !(ring & vm_phase_bit((uint32_t)other->id));

		if (other->id != node->id &&
		    (other->state == WIRE__NODE__STATE__DAEMON_DOWN || has_no_libvirt(other) ||
		     (is_missing && node_may_hold_managed(state, (uint32_t)other->id))))
			return other;
	}
	return NULL;
}

bool half_dead_may_fence(const struct state *state, uint64_t ring, uint64_t clock_ms,
			 const Wire__Node *node, struct buf *why)
{
	const Wire__Node *other = other_in_trouble(state, ring, node);
	struct fence_budget budget = fence_budget(state, clock_ms);

	if (state_cluster(state)->halt)
		buf_append_str(why, MSG_HALF_HELD_STOPPED);
	else if (node->drained)
		buf_append_str(why, MSG_HALF_HELD_DRAINED);
	else if (other)
		buf_printf(why, MSG_HALF_HELD_OTHER, other->name);
	else if (ordered_off_costs_quorum(state, (uint32_t)node->id, nodes_up(state) & ring))
		buf_append_str(why, MSG_STRANDED_NO_QUORUM);
	else if (!node_proving_device(state, (uint32_t)node->id))
		buf_append_str(why, MSG_STRANDED_NO_DEVICE);
	else if (disarm_left_ms(state, clock_ms) || !fence_budget_left(&budget))
		buf_append_str(why, MSG_STRANDED_HELD);
	else
		return true;
	return false;
}

bool half_dead_is_ripe(const struct state *state, uint64_t ring, uint64_t clock_ms,
		       const Wire__Node *node)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	return node && half_dead_is_watched(state, node) &&
	       half_dead_may_fence(state, ring, clock_ms, node, &why);
}

/* The node reports no load any more, so its last word on a linked disk counts. */
static bool restarts_elsewhere(const struct state *state, const struct loads *loads,
			       const Wire__Vm *vm, const struct fate *fates, size_t n)
{
	char why[WIRE_TEXT_MAX];

	if (lost_files_elsewhere(state, loads_last_of_vm(loads, vm->id), vm, why, sizeof(why)) ||
	    affinity_has_rival_partner(state, vm, why, sizeof(why)))
		return false;
	if (vm->no_ha || vm->unmanaged)
		return false;
	for (size_t i = 0; i < n; i++)
		if (fates[i].vm == vm)
			return fates[i].to;
	/*
	 * A migration that cannot end any more has kept a place for it on its destination. A
	 * post-copy goes on without the daemon, and needs both nodes.
	 */
	return projected_counts(vm) &&
	       (vm->queued || (vm->phase == WIRE__VM__PHASE__COPYING && !vm->by_postcopy));
}

static const Wire__Vm *vm_without_place(const struct state *state, const struct loads *loads,
					uint64_t ring, uint32_t node)
{
	const struct failure death = { FAILURE_NODE, vm_phase_bit(node) };
	_cleanup_(freep) struct fate *fates = NULL;
	struct projected_usage projected;
	size_t n;

	projected_make(state, loads, ring, &projected);
	n = outlook_find_hit(state, &projected, &death, &fates);
	outlook_place(state, &projected, &death, fates, n, NULL, NULL);
	projected_free(&projected);
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm_holds(vm, node) && !restarts_elsewhere(state, loads, vm, fates, n))
			return vm;
	}
	return NULL;
}

bool half_dead_should_fence(const struct state *state, const struct loads *loads, uint64_t ring,
			    uint64_t clock_ms, const Wire__Node *node, struct buf *why)
{
	const Wire__Vm *vm;

	if (!half_dead_may_fence(state, ring, clock_ms, node, why))
		return false;
	vm = vm_without_place(state, loads, ring, (uint32_t)node->id);
	if (vm)
		buf_printf(why,
			   vm_phase_moving((enum vm_phase)vm->phase) ? MSG_HALF_HELD_MOVING
								     : MSG_HALF_HELD_VM,
			   vm->name);
	return !vm;
}
