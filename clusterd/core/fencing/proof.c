/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/fencing/proof.h"

#include <string.h>

#include "clusterd/core/fencing/self_fence.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/volume/volume.h"
#include "clusterd/core/witness/disk_witness.h"
#include "messages/cluster.h"
#include "messages/quorum.h"
#include "messages/vm.h"

/* ------------------------------------------------------------------ sources */

/* One outage takes all devices with the same address. */
const char *fence_address(const Wire__Fence *fence)
{
	for (size_t i = 0; i < fence->n_params; i++)
		if (strcmp(fence->params[i]->key, "ip") == 0 ||
		    strcmp(fence->params[i]->key, "ipaddr") == 0)
			return fence->params[i]->value;
	return fence->name;
}

static bool next_device(const struct state *state, const Wire__Node *node,
			struct proof_source *source)
{
	while (source->next < state_count(state, WIRE__TABLE__TABLE_FENCE)) {
		const Wire__Fence *fence =
			state_at(state, WIRE__TABLE__TABLE_FENCE, source->next++);

		source->name = fence->name;
		source->shared = fence_address(fence);
		if (fence_is_tested(fence, (uint32_t)node->id))
			return true;
	}
	return false;
}

static bool next_lease(const struct state *state, const Wire__Node *node,
		       struct proof_source *source)
{
	(void)state;
	source->name = "";
	source->shared = "self";
	return source->next++ == 0 && self_fence_is_armed(node);
}

bool proof_can_cut_off(const struct state *state)
{
	const Wire__Cluster *cluster = state_cluster(state);

	return cluster && (cluster->n_voters >= 3 || witness_in_force(state));
}

static bool next_volume(const struct state *state, const Wire__Node *node,
			struct proof_source *source)
{
	(void)node;
	while (proof_can_cut_off(state) &&
	       source->next < state_count(state, WIRE__TABLE__TABLE_VOLUME)) {
		const Wire__Volume *volume =
			state_at(state, WIRE__TABLE__TABLE_VOLUME, source->next++);

		source->name = volume->name;
		source->shared = "array";
		if (volume->wwid[0] && volume->state == WIRE__VOLUME__STATE__ONLINE)
			return true;
	}
	return false;
}

/* ------------------------------------------------------------------ kinds */

static bool is_managed(const struct state *state, const Wire__Vm *vm, uint32_t node)
{
	(void)state;
	(void)node;
	return !vm->unmanaged;
}

static const struct {
	const char *why;	/* the VMs run there no more; NULL: the node is off */
	apply_frees_fn *frees;	/* these VMs; NULL: all */
	/* The next source from source->next on; NULL: no reliable one. */
	bool (*next)(const struct state *state, const Wire__Node *node,
		     struct proof_source *source);
	const char *label;
	const char *in_incident;	/* NULL: the end of the incident says it */
} kinds[PROOF_KINDS] = {
	[PROOF_DEVICE] = { .next = next_device, .label = "" },
	[PROOF_WORD] = { NULL },
	[PROOF_LEASE] = { MSG_VM_CUT_OFF_ENDED, is_managed, next_lease, "its own watchdog",
			  MSG_INCIDENT_PROOF_LEASE },
	[PROOF_VOLUMES] = { MSG_VM_CUT_OFF, volume_cuts_off, next_volume,
			    "reservations of volume ", MSG_INCIDENT_PROOF_VOLUMES },
	[PROOF_BOOT] = { MSG_NODE_RESTARTED },
};

bool proof_next(const struct state *state, const Wire__Node *node, struct proof_source *source)
{
	for (; source->kind < PROOF_KINDS; source->kind++, source->next = 0) {
		source->label = kinds[source->kind].label;
		source->of_disks = kinds[source->kind].frees == volume_cuts_off;
		if (kinds[source->kind].next && kinds[source->kind].next(state, node, source))
			return true;
	}
	return false;
}

bool proof_needs_no_device(const struct state *state, const Wire__Node *node)
{
	struct proof_source source = { .kind = PROOF_DEVICE + 1 };

	while (proof_next(state, node, &source))
		if (!source.of_disks)
			return true;
	return false;
}

/* ------------------------------------------------------------------ apply */

/* On record like the call of a device, without one. It counts for no budget. */
static Wire__Operation *note_word(struct apply *apply, const struct proof *proof)
{
	Wire__Operation *op =
		apply_fence_op(apply, WIRE__OPERATION__KIND__FENCE, proof->node,
			       apply->command->node, 0, true, apply->command->who);

	apply_op_end(apply, op->id, WIRE__OPERATION__OUTCOME__DONE, "%s", proof->how);
	return op;
}

static bool frees_any(const struct state *state, const struct proof *proof)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm_holds(vm, proof->node) && kinds[proof->kind].frees(state, vm, proof->node))
			return true;
	}
	return false;
}

void apply_proof(struct apply *apply, const struct proof *proof)
{
	Wire__Operation *word = NULL;

	if (kinds[proof->kind].in_incident && frees_any(apply->state, proof))
		apply_incident_proof(apply, proof->node, kinds[proof->kind].in_incident);
	if (kinds[proof->kind].why) {
		apply_node_gone(apply, proof->node, kinds[proof->kind].frees,
				kinds[proof->kind].why);
		return;
	}
	if (!proof->op)
		word = note_word(apply, proof);
	apply_node_off(apply, state_node(apply->state, proof->node), word ? word : proof->op,
		       proof->how);
	record_free(word);
}
