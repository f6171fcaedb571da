/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Calls of fence devices that prove nothing: the test of an unsaved device, and a power-on. */
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/fencing/disarm.h"
#include "clusterd/core/fencing/wrong_node.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/record.h"
#include "messages/device_call.h"
#include "messages/fence.h"

static const Wire__FenceTarget *call_target(const Wire__Fence *fence, uint32_t node)
{
	for (size_t i = 0; i < fence->n_targets; i++)
		if (fence->targets[i]->node == node)
			return fence->targets[i];
	return NULL;
}

/* Returns a copy of the new operation, which the caller completes and commits. */
static Wire__Operation *call_begin(struct apply *apply, Wire__Operation__Kind kind)
{
	const Wire__FenceTest *test = apply->command->fence_test;
	const Wire__Node *node = state_node(apply->state, test->node);
	Wire__Operation *op;

	apply->op = apply_op_begin(apply, kind, NULL, test->node,
				   test->executor ?: apply->command->node, apply->command->who);
	op = apply_edit_operation(apply, apply->op);
	op->incarnation = node->incarnation;
	return op;
}

void apply_fence_trial(struct apply *apply)
{
	const Wire__FenceTest *test = apply->command->fence_test;
	const Wire__Fence *fence = test->trial->fence;
	Wire__Operation *op;

	if (!apply_fence_is_addable(apply, test->trial))
		return;
	if (!call_target(fence, test->node)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_FENCE_NOT_FOR_NODE,
			     fence->name, node_name(apply->state, test->node));
		return;
	}
	op = call_begin(apply, WIRE__OPERATION__KIND__FENCE_TEST);
	op->status_only = true;
	record_message((ProtobufCMessage **)&op->trial, &fence->base);
	apply_commit(apply, op);
}

void apply_fence_trial_result(struct apply *apply, const Wire__Operation *op)
{
	const Wire__Node *node = state_node(apply->state, op->node);

	if (apply->command->fence_result->off && node && node->state == WIRE__NODE__STATE__UP)
		apply_op_end(apply, op->id, WIRE__OPERATION__OUTCOME__FAILED,
			     MSG_DEVICE_CALL_TRIAL_SAYS_OFF, node->name);
}

/* A device that may control another machine is never used, and one that works comes first. */
const Wire__Fence *apply_power_device(const struct apply *apply)
{
	const Wire__FenceTest *test = apply->command->fence_test;
	const struct state *state = apply->state;
	const Wire__Fence *failing = NULL;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_FENCE); i++) {
		const Wire__Fence *fence = state_at(state, WIRE__TABLE__TABLE_FENCE, i);
		const Wire__FenceTarget *target = call_target(fence, test->node);

		if (!target || target->wrong_ms ||
		    (*test->name && strcmp(test->name, fence->name) != 0))
			continue;
		if (!target->failed_ms)
			return fence;
		failing = failing ?: fence;
	}
	return failing;
}

bool apply_is_being_switched(const struct apply *apply, const Wire__Node *node)
{
	const struct state *state = apply->state;

	for (size_t i = 0; i < state_running_count(state); i++) {
		const Wire__Operation *op = state_running_at(state, i);

		if (op->node == node->id &&
		    (op->kind == WIRE__OPERATION__KIND__POWER_ON ||
		     (op->kind == WIRE__OPERATION__KIND__FENCE && !op->status_only)))
			return true;
	}
	return node->rehearsal;
}

static bool may_power_on(struct apply *apply, const Wire__Node *node)
{
	if (node->state == WIRE__NODE__STATE__UP || node->state == WIRE__NODE__STATE__DAEMON_DOWN)
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_DEVICE_CALL_IS_ON,
			     node->name);
	else if (node->state == WIRE__NODE__STATE__LOST &&
		 (node_may_hold_managed(apply->state, (uint32_t)node->id) ||
		  wrong_node_is_victim(apply->state, node)))
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_DEVICE_CALL_NOT_PROVEN,
			     node->name);
	else if (!apply_cluster_allows(apply, CLUSTER_ASK_POWER_ON))
		return false;
	else if (apply_is_being_switched(apply, node))
		apply_refuse(apply, WIRE__VERDICT__CODE__BUSY, MSG_DEVICE_CALL_BUSY, node->name);
	else
		return true;
	return false;
}

void apply_node_power_on(struct apply *apply)
{
	const Wire__FenceTest *test = apply->command->fence_test;
	const Wire__Fence *fence = apply_power_device(apply);
	const Wire__Node *node = state_node(apply->state, test->node);
	Wire__Operation *op;

	if (!node || node->gone) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_FENCE_NO_SUCH_NODE,
			     test->node);
		return;
	}
	if (!may_power_on(apply, node))
		return;
	if (!fence) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NOT_READY, MSG_DEVICE_CALL_NO_DEVICE,
			     node->name);
		return;
	}
	if (node->state == WIRE__NODE__STATE__OFF)
		apply_incident_switch_on(apply, node, MSG_DEVICE_CALL_IS_OFF);
	op = call_begin(apply, WIRE__OPERATION__KIND__POWER_ON);
	op->device = fence->id;
	apply_commit(apply, op);
	apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, test->node, MSG_DEVICE_CALL_POWER_ON,
			 fence->name, apply->command->who);
}
