/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/fencing/disarm_warning.h"

#include "base/buf.h"
#include "base/cleanup.h"
#include "clusterd/core/fencing/proof.h"
#include "clusterd/core/fencing/self_fence.h"
#include "clusterd/core/leader_private.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/volume.h"
#include "messages/fence.h"
#include "wire/limits.h"

enum { NAMED_MAX = 8 };

/* Whether the node has a VM that neither a fence device nor the reservations of LUNs would free. */
static bool needs_lease(const struct state *state, const Wire__Node *node)
{
	const Wire__Fence *devices[FENCE_DEVICES_MAX], *wrong;

	if (leader_devices(state, (uint32_t)node->id, devices, &wrong))
		return false;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm_holds(vm, (uint32_t)node->id) && !vm->unmanaged && !vm->no_ha &&
		    !(proof_can_cut_off(state) && volume_could_cut_off(state, vm)))
			return true;
	}
	return false;
}

/* A node that is lost already keeps its lease on record. A second disarm finds no leases. */
static bool loses_lease(const struct state *state, const Wire__Node *node)
{
	return node->state == WIRE__NODE__STATE__UP &&
	       (self_fence_is_armed(node) || state_cluster(state)->disarm);
}

static bool is_lost_without_lease(const Wire__Node *node)
{
	return node->state == WIRE__NODE__STATE__LOST && !self_fence_is_armed(node);
}

void disarm_warn(const struct state *state, const Wire__Command *command, char *ret_why,
		 size_t size)
{
	bool arms = command->body_case == WIRE__COMMAND__BODY_CLUSTER_ARM;
	_cleanup_(buf_free) struct buf names = { 0 };
	size_t n = 0;

	if ((!arms && command->body_case != WIRE__COMMAND__BODY_CLUSTER_DISARM) ||
	    !state_cluster(state) || state_cluster(state)->n_voters < 3 ||
	    !state_setting_number(state, SET_FENCE_SELF))
		return;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE) && n <= NAMED_MAX; i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (!(arms ? is_lost_without_lease(node) : loses_lease(state, node)) ||
		    !needs_lease(state, node))
			continue;
		buf_printf(&names, "%s%s", n ? ", " : "", n < NAMED_MAX ? node->name : "…");
		n++;
	}
	size = size < WIRE_TEXT_MAX ? size : WIRE_TEXT_MAX;
	if (n && arms)
		record_linef(ret_why, size, MSG_FENCE_ARM_FREES_NONE, buf_str(&names),
			     n == 1 ? buf_str(&names) : "NODE");
	else if (n)
		record_linef(ret_why, size, MSG_FENCE_DISARM_ENDS_LEASES, buf_str(&names));
}
