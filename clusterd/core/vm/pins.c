/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/pins.h"

#include "clusterd/core/state/record.h"
#include "domain/pinned_cpus.h"

static bool pins_exist(const Wire__Vm *vm)
{
	return vm_in_force(vm) && vm_in_force(vm)->n_pinned_cpus;
}

static uint64_t pins_collide_on(const Wire__Vm *vm, const Wire__Vm *other)
{
	if (other->id == vm->id || other->parked || !pins_exist(other) ||
	    !pinned_cpus_overlap(vm_in_force(vm), vm_in_force(other)))
		return 0;
	return vm_holders(other) | (other->queued ? vm_phase_bit(other->queued->to) : 0);
}

const Wire__Vm *pins_rival(const struct state *state, const Wire__Vm *vm, uint32_t node)
{
	size_t n = pins_exist(vm) ? state_count(state, WIRE__TABLE__TABLE_VM) : 0;

	for (size_t i = 0; i < n; i++) {
		const Wire__Vm *other = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (pins_collide_on(vm, other) & vm_phase_bit(node))
			return other;
	}
	return NULL;
}

uint64_t pins_rival_nodes(const struct state *state, const Wire__Vm *vm)
{
	size_t n = pins_exist(vm) ? state_count(state, WIRE__TABLE__TABLE_VM) : 0;
	uint64_t nodes = 0;

	for (size_t i = 0; i < n; i++)
		nodes |= pins_collide_on(vm, state_at(state, WIRE__TABLE__TABLE_VM, i));
	return nodes;
}
