/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/power_loss.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/fencing/proof.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/settings.h"
#include "clusterd/core/volume/volume.h"
#include "clusterd/core/witness/disk_witness.h"
#include "messages/fence.h"
#include "messages/witness.h"

/* Agents whose device is a part of the machine that it switches. */
static const char *const built_in[] = {
	"fence_amt",	 "fence_amt_ws",  "fence_drac",	     "fence_drac5",	"fence_idrac",
	"fence_ilo",	 "fence_ilo2",	  "fence_ilo3",	     "fence_ilo3_ssh",	"fence_ilo4",
	"fence_ilo4_ssh", "fence_ilo5",	  "fence_ilo5_ssh",  "fence_ilo_mp",	"fence_ilo_ssh",
	"fence_imm",	 "fence_ipmilan", "fence_ipmilanplus", "fence_redfish", "fence_rsa",
	"fence_rsb",
};

static bool is_built_in(const Wire__Fence *fence)
{
	for (size_t i = 0; i < ARRAY_SIZE(built_in); i++)
		if (strcmp(built_in[i], fence->agent) == 0)
			return true;
	return false;
}

/* The device that would be silent, if no other one is left that proves something; else NULL. */
static const Wire__Fence *only_built_in(const struct state *state, uint32_t node)
{
	const Wire__Fence *found = NULL;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_FENCE); i++) {
		const Wire__Fence *fence = state_at(state, WIRE__TABLE__TABLE_FENCE, i);

		if (!fence_is_tested(fence, node))
			continue;
		if (!is_built_in(fence))
			return NULL;
		found = found ? found : fence;
	}
	return found;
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
	_cleanup_(freep) char *advice = NULL;

	ret_why[0] = '\0';
	if (!fence || proof_needs_no_device(source->state, owner) ||
	    (proof_can_cut_off(source->state) && volume_could_cut_off(source->state, vm)))
		return true;
	advice = what_to_do(source->state, volume_could_cut_off(source->state, vm));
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
