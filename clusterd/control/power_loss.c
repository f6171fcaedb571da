/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/power_loss.h"

#include <stdio.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/fencing/proof.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/settings.h"
#include "clusterd/core/survive/failure.h"
#include "clusterd/core/vm/affinity.h"
#include "clusterd/core/volume/volume.h"
#include "clusterd/core/witness/disk_witness.h"
#include "messages/fence.h"
#include "messages/witness.h"

/* The device that would be silent, if no other one is left that proves something; else NULL. */
static const Wire__Fence *only_built_in(const struct state *state, uint32_t node)
{
	const struct failure failure = { FAILURE_POWER, vm_phase_bit(node) };

	return failure_device(state, &failure, node) ? NULL : node_answering_device(state, node);
}

/* The caller frees the advice. is_for_luns: a proof that covers only VMs on LUNs would help. */
static char *what_to_do(const struct state *state, bool is_for_luns)
{
	const Wire__Volume *volume = is_for_luns ? witness_candidate(state) : NULL;

	if (volume)
		return mem_printf(MSG_WITNESS_USE_IT, volume->name, volume->name);
	if (state_cluster(state)->n_voters >= 3 && !state_setting_number(state, SET_FENCE_SELF))
		return mem_strdup(MSG_POWER_LOSS_SELF_FENCE);
	return mem_strdup(MSG_POWER_LOSS_ADD_SWITCH);
}

bool power_loss_is_covered(const struct view_source *source, const Wire__Vm *vm, char *ret_why,
			   size_t size)
{
	const Wire__Node *owner = vm->owner ? state_node(source->state, vm->owner) : NULL;
	const Wire__Fence *fence = owner ? only_built_in(source->state, vm->owner) : NULL;
	const struct failure failure = { FAILURE_POWER, owner ? vm_phase_bit(vm->owner) : 0 };
	_cleanup_(freep) char *advice = NULL;
	char word[AFFINITY_WORD_MAX + 1];
	const Wire__Vm *left = vm;

	ret_why[0] = '\0';
	if (fence && failure_has_proof(source->state, &failure, vm, vm->owner))
		left = failure_partner_left(source->state, &failure, vm, word);
	if (!fence || !left)
		return true;
	advice = what_to_do(source->state, volume_could_cut_off(source->state, left));
	snprintf(ret_why, size, MSG_POWER_LOSS_VM, owner->name, fence->name, advice);
	return false;
}

void power_loss_advise(const struct view_source *source, char *ret_why, size_t size)
{
	const struct state *state = source->state;
	_cleanup_(freep) char *advice = NULL;

	ret_why[0] = '\0';
	for (size_t i = 0; state_cluster(state) && i < state_count(state, WIRE__TABLE__TABLE_NODE);
	     i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if (node->witness || proof_needs_no_device(state, node) ||
		    !only_built_in(state, (uint32_t)node->id))
			continue;
		advice = what_to_do(state, true);
		snprintf(ret_why, size, MSG_POWER_LOSS_CLUSTER, advice);
		return;
	}
}
