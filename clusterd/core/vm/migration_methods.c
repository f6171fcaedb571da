/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/migration_methods.h"

#include <stdlib.h>

#include "clusterd/core/balance/arbiter.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/carry/carry.h"
#include "clusterd/core/vm/migration_network.h"
#include "migrate/copy_method.h"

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
	struct copy_means means = network_means(state, vm->owner, to);

	migrate->expected_speed = network_forecast(state, vm->owner, to);
	/* Below their feature level nobody could switch them off. */
	if (feature_level(state) < FEATURE_COPY_METHODS)
		return;
	migrate->channels = means.channels;
	migrate->channel_mbit = means.channel_mbit;
	/* A try in vain would cost a whole copy of the disks. */
	if (!migrate->carry) {
		migrate->link_mbit = means.link_mbit;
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
