/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/uplink.h"

#include <string.h>

#include "clusterd/core/state/record.h"

static bool is_among(char *const *bridges, size_t n, const Wire__Nic *nic)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(bridges[i], nic->source) == 0)
			return strcmp(nic->kind, "bridge") == 0;
	return false;
}

/* A bridge that has no uplink on bad, and has one on good if that is given. */
static const char *find_bridge(const Wire__Vm *vm, const Wire__Node *bad, const Wire__Node *good)
{
	const Wire__Essence *essence = vm_in_force(vm);

	if (vm->no_protect_network || !essence || !bad || !bad->facts || (good && !good->facts))
		return NULL;
	for (size_t i = 0; i < essence->n_nics; i++) {
		const Wire__Nic *nic = essence->nics[i];

		if (is_among(bad->facts->unlinked_bridges, bad->facts->n_unlinked_bridges, nic) &&
		    (!good ||
		     is_among(good->facts->linked_bridges, good->facts->n_linked_bridges, nic)))
			return nic->source;
	}
	return NULL;
}

const char *uplink_lost(const Wire__Vm *vm, const Wire__Node *node)
{
	return find_bridge(vm, node, NULL);
}

uint64_t uplink_lost_nodes(const struct state *state, const Wire__Vm *vm)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (uplink_lost(vm, node))
			nodes |= vm_phase_bit((uint32_t)node->id);
	}
	return nodes;
}

const char *uplink_lost_by_move(const struct state *state, const Wire__Vm *vm, const Wire__Node *to)
{
	const Wire__Node *owner = vm->owner && uplink_lost(vm, to) ? state_node(state, vm->owner)
								   : NULL;

	/* A node that goes down would shut the VM down instead. */
	if (!owner || (owner->drain && owner->drain->shutdown))
		return NULL;
	return find_bridge(vm, to, owner);
}

const char *uplink_gained_by_move(const struct state *state, const Wire__Vm *vm,
				  const Wire__Node *to)
{
	return find_bridge(vm, state_node(state, vm->owner), to);
}
