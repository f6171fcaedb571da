/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The power-off that an administrator orders (ordered_off.h). */
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/fencing/disarm.h"
#include "clusterd/core/fencing/half_dead.h"
#include "clusterd/core/fencing/ordered_off.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/cluster_clock.h"
#include "clusterd/core/state/record.h"
#include "messages/fence.h"
#include "messages/half_dead.h"

/* So long after an order, the loss of another node may be the work of its device. */
enum { SUSPECT_MS = 120000 };

static bool may_be_in_ring(const Wire__Node *node)
{
	return node->state == WIRE__NODE__STATE__UP || node->state == WIRE__NODE__STATE__LEFT ||
	       node->state == WIRE__NODE__STATE__DAEMON_DOWN;
}

/* The node that the proposer has chosen, if it has the device's key. 0: no node can. */
static uint32_t choose_caller(const struct apply *apply, const Wire__Fence *fence, uint32_t target)
{
	uint32_t chosen = 0;

	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);

		if (node->id != target && node->state == WIRE__NODE__STATE__UP &&
		    !(fence->secret.len && node->facts && node->facts->no_key) &&
		    (!chosen || node->id == apply->command->fence_test->executor))
			chosen = (uint32_t)node->id;
	}
	return chosen;
}

/* The check of the quorum counts a node that is about to go as present. */
static const Wire__Node *node_about_to_go(const struct apply *apply)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);

		if (may_be_in_ring(node) && apply_is_being_switched(apply, node))
			return node;
	}
	return NULL;
}

static bool may_order(struct apply *apply, const Wire__Node *node, const Wire__Fence *fence)
{
	const Wire__Node *going = node_about_to_go(apply);

	if (!may_be_in_ring(node))
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_ORDERED_NOT_THERE,
			     node->name);
	else if (node->incarnation != apply->command->fence_test->incarnation)
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_ORDERED_BOOTED, node->name);
	else if (apply->command->fence_test->half_dead &&
		 !half_dead_is_ripe(apply->state, nodes_up(apply->state), apply->clock_ms, node))
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_ORDERED_STALE);
	else if (going)
		apply_refuse(apply, WIRE__VERDICT__CODE__BUSY, MSG_ORDERED_BUSY, going->name);
	else if (ordered_off_costs_quorum(apply->state, (uint32_t)node->id, nodes_up(apply->state)))
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_ORDERED_QUORUM,
			     node->name);
	else if (!apply_cluster_allows(apply, CLUSTER_ASK_FENCE))
		return false;
	else if (!fence)
		apply_refuse(apply, WIRE__VERDICT__CODE__NOT_READY, MSG_ORDERED_NO_DEVICE,
			     node->name, node->name);
	else if (!choose_caller(apply, fence, (uint32_t)node->id))
		apply_refuse(apply, WIRE__VERDICT__CODE__NOT_READY, MSG_ORDERED_NO_EXECUTOR,
			     node->name);
	else
		return true;
	return false;
}

static void tell_order(struct apply *apply, uint32_t id, const Wire__Fence *fence)
{
	uint64_t waited_ms = state_setting_number(apply->state, SET_FENCE_HALF_DEAD_S) * 1000;
	char time[TEXT_QUANTITY_SIZE];

	if (apply->command->fence_test->half_dead)
		apply_event_node(apply, WIRE__EVENT__SEVERITY__ERROR, id, MSG_HALF_BEGUN,
				 fence->name, text_format_ms(time, waited_ms));
	else
		apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, id, MSG_ORDERED_BEGUN,
				 fence->name, apply->command->who);
}

void apply_ordered_off(struct apply *apply)
{
	uint32_t id = apply->command->fence_test->node;
	const Wire__Fence *fence = apply_power_device(apply);
	Wire__Node *node = apply_edit_node(apply, id);
	Wire__Operation *op;

	if (!node) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_FENCE_NO_SUCH_NODE, id);
		return;
	}
	if (!may_order(apply, node, fence))
		return;
	op = apply_fence_op(apply, WIRE__OPERATION__KIND__FENCE, id,
			    choose_caller(apply, fence, id), fence->id, false, apply->command->who);
	op->ordered = true;
	op->half_dead = apply->command->fence_test->half_dead;
	apply->op = op->id;
	apply_put(apply, op);
	record_free(op);
	tell_order(apply, id, fence);
	/* The time that a stopped daemon has to return would delay the failover. */
	if (node->state == WIRE__NODE__STATE__LEFT) {
		node->freeze_ms = 1;
		apply_commit(apply, node);
	}
	cluster_clock_begin(apply->state, apply->clock_ms, apply->index, apply->update);
}

/* The executor answers only while the node is in the ring, and after the token has gone around. */
void apply_ordered_off_answered(struct apply *apply, const Wire__Operation *op)
{
	const Wire__FenceResult *result = apply->command->fence_result;
	const char *why = result->off ? MSG_ORDERED_RUNS_ON : result->text;

	if (result->off)
		apply_fence_elsewhere(apply, op, why);
	else if (!result->unasked)
		apply_device_fails(apply, op, why);
	apply_op_end(apply, op->id, WIRE__OPERATION__OUTCOME__FAILED, "%s", why);
	apply_event_node(apply, WIRE__EVENT__SEVERITY__ERROR, op->node, MSG_ORDERED_NOT_OFF, why);
}

char *apply_ordered_off_reason(const struct apply *apply, const Wire__Node *node)
{
	for (size_t i = 0; i < state_running_count(apply->state); i++) {
		const Wire__Operation *op = state_running_at(apply->state, i);

		if (op->ordered && op->node == node->id)
			return op->half_dead ? mem_strdup(MSG_HALF_WAS_POWERED_OFF)
					     : mem_printf(MSG_ORDERED_WAS_POWERED_OFF, op->reason);
	}
	return NULL;
}

void apply_ordered_off_gone(struct apply *apply, const Wire__Node *node)
{
	for (size_t i = state_running_count(apply->state); i-- > 0;) {
		const Wire__Operation *op = state_running_at(apply->state, i);

		if (op->ordered && op->node == node->id)
			apply_op_end(apply, op->id, WIRE__OPERATION__OUTCOME__DONE,
				     MSG_ORDERED_DONE, node->name);
	}
}

bool apply_ordered_off_runs(const struct apply *apply, const Wire__Node *node)
{
	for (size_t i = 0; i < state_running_count(apply->state); i++) {
		const Wire__Operation *op = state_running_at(apply->state, i);

		if (op->ordered && op->node == node->id)
			return true;
	}
	return false;
}

/* The order may have failed already, because that loss has cut off its call or its executor. */
void apply_ordered_off_other_lost(struct apply *apply, const Wire__Node *lost)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(apply->state, WIRE__TABLE__TABLE_OPERATION, i);
		const Wire__Node *target = op->ordered ? state_node(apply->state, op->node) : NULL;

		if (target && target->id != lost->id && may_be_in_ring(target) &&
		    target->incarnation == op->incarnation &&
		    apply->clock_ms < op->clock_ms + SUSPECT_MS)
			apply_fence_elsewhere(apply, op, MSG_ORDERED_OTHER_WENT);
	}
}
