/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/state/verify.h"

#include "clusterd/core/state/record.h"
#include "clusterd/core/state/settings.h"

enum { NODE_MAX = 64 };

static const char *ids_inconsistency(const struct state *state)
{
	return state_misfiled(state) ? "a record stands under another id" : NULL;
}

static const char *cluster_inconsistency(const struct state *state)
{
	const Wire__Cluster *cluster = state_cluster(state);
	uint32_t last = 0;

	if (state_count(state, WIRE__TABLE__TABLE_CLUSTER) != (cluster ? 1 : 0))
		return "there is another cluster";
	for (size_t i = 0; cluster && i < cluster->n_voters; i++) {
		if (cluster->voters[i] <= last || cluster->voters[i] > NODE_MAX)
			return "voters that cannot be";
		last = cluster->voters[i];
	}
	return NULL;
}

static const char *nodes_inconsistency(const struct state *state)
{
	size_t n = state_count(state, WIRE__TABLE__TABLE_NODE);
	const Wire__Node *last = n ? state_at(state, WIRE__TABLE__TABLE_NODE, n - 1) : NULL;

	/* In the order of ids: the last one is the highest. */
	return last && last->id > NODE_MAX ? "a node that cannot be" : NULL;
}

static const char *vms_inconsistency(const struct state *state)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		struct vm_phase_state op;

		vm_to_op(vm, &op);
		if (!vm->essence)
			return "a VM without what matters of its definition";
		if (vm_phase_broken(&op))
			return "a VM in a phase that its holders contradict";
		if ((vm->action == WIRE__VM__ACTION__CHANGE) != (vm->change != NULL) ||
		    (vm->change && (!vm->change->essence || !vm->change->how)))
			return "a change of a VM that is not whole";
		for (size_t s = 0; s < vm->n_snapshots; s++)
			if (!vm->snapshots[s]->n_layers)
				return "a snapshot of no disk";
		if (vm->queued && (vm->queued->to == 0 || vm->queued->to > NODE_MAX))
			return "a migration to a node that cannot be";
	}
	return NULL;
}

static const char *fences_inconsistency(const struct state *state)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_FENCE); i++) {
		const Wire__Fence *fence = state_at(state, WIRE__TABLE__TABLE_FENCE, i);

		if (fence->n_targets == 0)
			return "a fence device for no node";
		for (size_t t = 0; t < fence->n_targets; t++)
			if (fence->targets[t]->node == 0 || fence->targets[t]->node > NODE_MAX)
				return "a fence device for a node that cannot be";
	}
	return NULL;
}

/* A newer version may have set what this one does not know. */
static const char *settings_inconsistency(const struct state *state)
{
	size_t n = state_lower(state, WIRE__TABLE__TABLE_SETTING, STATE_HISTORIES);

	for (size_t i = 0; i < n; i++) {
		const Wire__Setting *record = state_at(state, WIRE__TABLE__TABLE_SETTING, i);
		char why[200];

		if (record->id <= settings_n &&
		    setting_check(&settings[record->id - 1], record->value, why, sizeof(why)) < 0)
			return "a setting with a value that it cannot have";
	}
	return NULL;
}

static const char *requests_inconsistency(const struct state *state)
{
	return state_request_count(state) == state_count(state, WIRE__TABLE__TABLE_REQUEST)
		? NULL : "two requests were the same entry";
}

const char *state_inconsistency(const struct state *state)
{
	const char *(*const of[])(const struct state *state) = {
		ids_inconsistency,      cluster_inconsistency, nodes_inconsistency,
		vms_inconsistency,      fences_inconsistency,  settings_inconsistency,
		requests_inconsistency,
	};
	const char *wrong = NULL;

	for (size_t i = 0; !wrong && i < sizeof(of) / sizeof(of[0]); i++)
		wrong = of[i](state);
	return wrong;
}
