/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/migration_methods.h"

#include <stdlib.h>

#include "clusterd/core/balance/arbiter.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/carry/carry.h"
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

/* A fallback that the VM has chosen comes first, and no migration by choice is worth a slowdown. */
uint32_t migration_methods_slowdown(const struct state *state, const Wire__Vm *vm)
{
	if (feature_level(state) < FEATURE_SLOWDOWN ||
	    ((vm->postcopy_if_needed || vm->quick_if_needed) && !carry_under_way(vm)) ||
	    arbiter_is_optional(arbiter_cause(state, vm)))
		return 0;
	if (*vm->max_slowdown)
		return (uint32_t)strtoul(vm->max_slowdown, NULL, 10);
	return (uint32_t)state_setting_number(state, SET_MIGRATION_MAX_SLOWDOWN_PERCENT);
}

bool migration_methods_is_unwatched(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Node *source = state_node(state, vm->from);

	/* The settings may have changed since the migration began, so they do not count. */
	return source && !vm->by_postcopy && feature_level(state) >= FEATURE_SLOWDOWN &&
	       (source->state == WIRE__NODE__STATE__DAEMON_DOWN ||
		source->state == WIRE__NODE__STATE__LEFT);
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
	migrate->max_slowdown = migration_methods_slowdown(state, vm);
	migrate->max_slowdown_ms = 1000 * (uint32_t)(
		vm->max_slowdown_s ?: state_setting_number(state, SET_MIGRATION_MAX_SLOWDOWN_S));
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
