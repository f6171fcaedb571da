/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/snapshot/revert_place.h"

#include <stdio.h>

#include "clusterd/core/placement/judge.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "messages/way_on.h"
#include "migrate/phase.h"

/* NULL: the node can run it. The memory that the VM has now is free by then. */
static const char *revert_obstacle(const struct state *state, const struct loads *loads,
				   uint64_t ready, const Wire__Vm *reverted, const Wire__Node *node,
				   char *room, size_t size)
{
	const Wire__Vm *vm = state_vm(state, reverted->id);
	uint64_t freed_mib = node->id == vm->owner ? vm_in_force(vm)->memory_mib : 0;
	const char *why = place_taken_over(state, vm, room, size);
	Wire__Essence more = *reverted->essence;
	Wire__Vm grown = *reverted;

	if (!why)
		why = place_blocked(state, ready, reverted, node, room, size);
	if (!why)
		why = place_rival(state, reverted, (uint32_t)node->id, room, size);
	/* Memory is restored on the VM's last node, wherever its partners are. */
	if (!why && (reverted->phase == WIRE__VM__PHASE__OFF ||
		     node->id != (vm->owner ?: vm->last_node)))
		why = judge_partner_missing(state, reverted, (uint32_t)node->id, room, size);
	if (why || more.memory_mib <= freed_mib)
		return why;
	more.memory_mib -= freed_mib;
	more.memory_now_mib = 0;
	grown.essence = &more;
	return place_has_room(state, loads, &grown, node, room, size) ? NULL : room;
}

/* The sentence names one node for all: the VM's own, or else the first that is no witness. */
static bool revert_find_place(const struct state *state, const struct loads *loads, uint64_t ready,
			      const Wire__SnapshotAsk *ask, char *ret_why, size_t size)
{
	const Wire__Vm *vm = state_vm_named(state, ask->name);
	const Wire__VmSnapshot *snapshot =
		vm && ask->snapshot ? snapshots_named(vm, ask->snapshot->name) : NULL;
	bool has_place = false, is_named = false, restores;
	Wire__Vm reverted;

	/* Apply has the sentences for a VM that moves, and for a cluster that is stopped. */
	if (ask->what != WIRE__SNAPSHOT_ASK__WHAT__REVERT || !ask->check || !snapshot ||
	    !ask->essence || vm_phase_moving((enum vm_phase)vm->phase) ||
	    state_cluster(state)->halt)
		return true;
	restores = *snapshot->image && ask->start && !ask->cold;
	reverted = *vm;
	reverted.xml = ask->xml;
	reverted.essence = ask->essence;
	reverted.live = NULL;
	reverted.needs = restores ? snapshot->needs : NULL;
	reverted.phase = restores ? WIRE__VM__PHASE__SAVED : WIRE__VM__PHASE__OFF;
	reverted.owner = 0;
	reverted.n_maybe = 0;
	reverted.unfit_nodes = 0;
	for (size_t i = 0; !has_place && i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		char room[CPU_WHY_SIZE];
		const char *why =
			revert_obstacle(state, loads, ready, &reverted, node, room, sizeof(room));

		has_place = !why;
		if (!why || (is_named && node->id != vm->owner))
			continue;
		is_named = !node->witness;
		snprintf(ret_why, size,
			 !ask->start			     ? MSG_SNAPSHOT_REVERT_STAYS_OFF
			 : vm->phase == WIRE__VM__PHASE__RUN ? MSG_SNAPSHOT_REVERT_NO_PLACE
							     : MSG_SNAPSHOT_REVERT_NO_START,
			 vm->name, node->name, why);
	}
	if (has_place)
		ret_why[0] = '\0';
	return has_place;
}

bool revert_has_place(const struct state *state, const struct loads *loads, uint64_t ready,
		      const Wire__SnapshotAsk *ask, char *ret_why, size_t size)
{
	return !ask->start || revert_find_place(state, loads, ready, ask, ret_why, size);
}

void revert_warn_of_place(const struct state *state, const struct loads *loads, uint64_t ready,
			  const Wire__SnapshotAsk *ask, char *ret_why, size_t size)
{
	if (!ask->start)
		revert_find_place(state, loads, ready, ask, ret_why, size);
}
