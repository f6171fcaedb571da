/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/mtu.h"

#include <string.h>

#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/uplink.h"
#include "domain/tuning.h"

uint32_t mtu_of_bridge(const Wire__Nic *nic, const Wire__Node *node)
{
	const Wire__NodeFacts *facts = node ? node->facts : NULL;

	if (!facts || strcmp(nic->kind, "bridge") != 0)
		return 0;
	for (size_t i = 0; i < facts->n_bridges && i < facts->n_bridge_mtus; i++)
		if (strcmp(facts->bridges[i], nic->source) == 0)
			return facts->bridge_mtus[i];
	return 0;
}

static bool mtu_exceeds(const Wire__Nic *nic, const Wire__Node *node)
{
	uint32_t limit = nic->mtu ? mtu_of_bridge(nic, node) : 0;

	return limit && nic->mtu > limit;
}

bool mtu_is_new(const Wire__Essence *before, const Wire__Nic *nic)
{
	const Wire__Nic *was = tuning_card(before, nic->mac);

	return nic->mtu && (!was || was->mtu != nic->mtu || strcmp(was->source, nic->source) != 0);
}

const Wire__Nic *mtu_newly_too_large(const Wire__Essence *before, const Wire__Essence *after,
				     const Wire__Node *node)
{
	for (size_t i = 0; after && i < after->n_nics; i++)
		if (mtu_exceeds(after->nics[i], node) && mtu_is_new(before, after->nics[i]))
			return after->nics[i];
	return NULL;
}

const Wire__Nic *mtu_too_large(const Wire__Essence *essence, const Wire__Node *node)
{
	return mtu_newly_too_large(NULL, essence, node);
}

uint64_t mtu_small_nodes(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Essence *essence = vm_before_edit(vm) ?: vm->essence;
	bool has_mtu = false;
	uint64_t nodes = 0;

	for (size_t i = 0; essence && i < essence->n_nics; i++)
		has_mtu |= essence->nics[i]->mtu != 0;
	for (size_t i = 0; has_mtu && i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (mtu_too_large(essence, node))
			nodes |= vm_phase_bit((uint32_t)node->id);
	}
	return nodes;
}

const Wire__Nic *mtu_lost_by_move(const struct state *state, const Wire__Vm *vm,
				  const Wire__Node *to)
{
	const Wire__Essence *runs = vm_in_force(vm);
	const Wire__Node *owner = mtu_too_large(runs, to) ? state_node(state, vm->owner) : NULL;

	/* By staying, the VM would be shut down with its node, or have no network at all. */
	if (!owner || (owner->drain && owner->drain->shutdown) ||
	    uplink_gained_by_move(state, vm, to))
		return NULL;
	for (size_t i = 0; i < runs->n_nics; i++) {
		const Wire__Nic *nic = runs->nics[i];

		if (mtu_exceeds(nic, to) &&
		    mtu_of_bridge(nic, to) < (mtu_of_bridge(nic, owner) ?: nic->mtu))
			return nic;
	}
	return NULL;
}
