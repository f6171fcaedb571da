/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The leader waits for an owner's check before it has a guest saved or stopped (way_on.h). */
#include <stdio.h>

#include "clusterd/core/leader_private.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/way_on.h"
#include "messages/way_on.h"
#include "wire/message.h"

/* Longer than the agent has for a check. */
enum { RESULT_MS = 45000 };

uint64_t way_on_operation(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Halt *halt = state_cluster(state)->halt;
	const Wire__Node *owner = state_node(state, vm->owner);

	if (vm->phase != WIRE__VM__PHASE__RUN || vm->wanted == WIRE__VM__WANTED__STOPPED)
		return 0;
	if (halt)
		return halt->save && !halt->for_s && !halt->over ? halt->op : 0;
	if (!owner || !owner->drain || owner->drain->shutdown || vm->drain != WIRE__VM__DRAIN__STOP)
		return 0;
	return owner->drain->op;
}

void way_on_hear(struct core *core, uint32_t sender, const Wire__Progress *result)
{
	const Wire__Vm *vm = state_vm(core->state, result->domain->vm);
	size_t vms = state_count(core->state, WIRE__TABLE__TABLE_VM);
	struct idmap *checks = &core->checks;

	if (!vm || vm->owner != sender)
		return;
	wire_free(idmap_put(checks, vm->id, wire_dup(&result->base)));
	reconcile_queue_hear(&core->queue, TOPIC_ENDING);
	for (size_t i = idmap_count(checks); idmap_count(checks) > vms && i-- > 0;) {
		uint64_t id;

		idmap_at(checks, i, &id);
		if (!state_vm(core->state, id))
			wire_free(idmap_remove(checks, id));
	}
}

static bool way_on_is_overdue(struct core *core, const Wire__Vm *vm, uint64_t op,
			      struct update *update)
{
	struct watched_vm *watched = idmap_get(&core->leader->vms, vm->id);

	/* The time begins when this leader has seen the VM. */
	if (!watched) {
		update_wake(update, core->now_ms + RESULT_MS);
		return false;
	}
	if (watched->check_op != op) {
		watched->check_op = op;
		watched->check_ms = core->now_ms;
	}
	return leader_lasted(core, watched->check_ms, RESULT_MS, update);
}

enum way_on leader_way_on(struct core *core, const Wire__Vm *vm, char *ret_why, size_t size,
			  struct update *update)
{
	const Wire__Progress *result = idmap_get(&core->checks, vm->id);
	const Wire__Node *owner = state_node(core->state, vm->owner);
	uint64_t op = way_on_operation(core->state, vm);

	/* An older version makes no check. */
	if (!op || !owner || feature_known_by(owner) < FEATURE_THIRD)
		return WAY_ON_CLEAR;
	if (result && result->checked_for == op && result->domain->generation == vm->generation) {
		snprintf(ret_why, size, MSG_VM_KEEPS_RUNNING, vm->name, result->obstacle);
		return *result->obstacle ? WAY_ON_BLOCKED : WAY_ON_CLEAR;
	}
	snprintf(ret_why, size, MSG_VM_WAY_ON_UNKNOWN, vm->name, owner->name);
	return way_on_is_overdue(core, vm, op, update) ? WAY_ON_UNKNOWN : WAY_ON_AWAITED;
}
