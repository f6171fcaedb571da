/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/fencing/disarm_warning.h"

#include "base/buf.h"
#include "base/cleanup.h"
#include "clusterd/core/fencing/proof.h"
#include "clusterd/core/fencing/self_fence.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/volume.h"
#include "messages/fence.h"
#include "wire/limits.h"

enum { NAMED_MAX = 8 };

struct node_names {
	struct buf text;
	size_t n;
};

static void node_names_free(struct node_names *names)
{
	buf_free(&names->text);
}

static void node_names_add(struct node_names *names, const Wire__Node *node)
{
	if (names->n <= NAMED_MAX)
		buf_printf(&names->text, "%s%s", names->n ? ", " : "",
			   names->n < NAMED_MAX ? node->name : "…");
	names->n++;
}

/* Whether the node has a VM that could fail over, and that no reservations of LUNs would free. */
static bool needs_proof(const struct state *state, const Wire__Node *node)
{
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
	_cleanup_(node_names_free) struct node_names bare = { 0 }, equipped = { 0 };
	const struct node_names *named;

	if ((!arms && command->body_case != WIRE__COMMAND__BODY_CLUSTER_DISARM) ||
	    !state_cluster(state) || state_cluster(state)->n_voters < 3 ||
	    !state_setting_number(state, SET_FENCE_SELF))
		return;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		if ((arms ? is_lost_without_lease(node) : loses_lease(state, node)) &&
		    needs_proof(state, node))
			node_names_add(node_device(state, node->id) ? &equipped : &bare, node);
	}
	named = bare.n ? &bare : &equipped;
	size = size < WIRE_TEXT_MAX ? size : WIRE_TEXT_MAX;
	if (named->n && arms)
		record_linef(ret_why, size,
			     bare.n ? MSG_FENCE_ARM_FREES_NONE : MSG_FENCE_ARM_NEEDS_DEVICE,
			     buf_str(&named->text), named->n == 1 ? buf_str(&named->text) : "NODE");
	else if (named->n)
		record_linef(ret_why, size,
			     bare.n ? MSG_FENCE_DISARM_ENDS_LEASES : MSG_FENCE_DISARM_NEEDS_DEVICE,
			     buf_str(&named->text));
}
