/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/migration_methods.h"

#include <stdlib.h>

#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/migration_network.h"
#include "migrate/copy_method.h"

static uint32_t mbit_for_multifd(const struct state *state, uint32_t id)
{
	const Wire__Node *node = state_node(state, id);

	if (!node || !node->facts ||
	    strtoull(node->facts->qemu_version, NULL, 10) < COPY_METHOD_MULTIFD_QEMU)
		return 0;
	return network_mbit(state, id);
}

static uint64_t xbzrle_cache_mib(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Node *source = state_node(state, vm->owner);
	const Wire__Essence *essence = vm_in_force(vm);

	/* Its try may be in vain, and holds up all other VMs. A deadline has surer ways out. */
	if (!essence || (source && source->drain && source->drain->until_ms))
		return 0;
	return essence->memory_mib * state_setting_number(state, SET_MIGRATION_XBZRLE_PERCENT) /
	       100;
}

void migration_methods_allow(const struct state *state, const Wire__Vm *vm, uint32_t to,
			     Wire__DomMigrate *migrate)
{
	uint32_t here = mbit_for_multifd(state, vm->owner), there = mbit_for_multifd(state, to);

	/* Below their feature level nobody could switch them off. */
	if (feature_level(state) < FEATURE_COPY_METHODS)
		return;
	migrate->channels = (uint32_t)state_setting_number(state, SET_MIGRATION_CHANNELS);
	/* A try in vain would cost a whole copy of the disks. */
	if (!migrate->carry) {
		migrate->link_mbit = here < there ? here : there;
		migrate->cache_mib = xbzrle_cache_mib(state, vm);
	}
	migrate->may_postcopy = vm->postcopy_if_needed && !migrate->carry;
	migrate->postcopy = vm->by_postcopy;
}

/*
 * Pages that change meanwhile are written and read twice. A deadline has no time for that, and a
 * guest that is too busy for a live migration may gain nothing.
 */
bool migration_methods_save_live(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Node *source = state_node(state, vm->owner);

	return !vm->quick_if_needed && !(source && source->drain && source->drain->until_ms);
}
