/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/fencing/network_disks.h"

#include <string.h>

#include "clusterd/core/fencing/self_fence.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"

static bool writes_by_socket(const Wire__Essence *essence)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++) {
		const char *kind = essence->disks[i]->kind;

		if (!essence->disks[i]->readonly &&
		    (strcmp(kind, "network") == 0 || strcmp(kind, "volume") == 0 ||
		     strcmp(kind, "vhostuser") == 0))
			return true;
	}
	return false;
}

static bool has_network_disk(const Wire__Vm *vm)
{
	return !vm->unmanaged && (writes_by_socket(vm->essence) || writes_by_socket(vm->live));
}

bool network_disks_are_on(const struct state *state, uint32_t node)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm_holds(vm, node) && has_network_disk(vm))
			return true;
	}
	return false;
}

bool network_disks_outlive_lease(const Wire__Vm *vm, const Wire__Node *node)
{
	return self_fence_has_lease(node) && feature_known_by(node) < FEATURE_THIRD &&
	       has_network_disk(vm);
}
