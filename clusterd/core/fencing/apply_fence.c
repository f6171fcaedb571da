/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fencing by devices, and their tests. */
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/fencing/disarm.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/fencing/isolation.h"
#include "clusterd/core/fencing/power_test.h"
#include "clusterd/core/fencing/proof.h"
#include "clusterd/core/log/voters.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/cluster_clock.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record_messages.h"
#include "clusterd/core/survive/apply_timing.h"
#include "clusterd/core/volume/stranded.h"
#include "messages/fence.h"
#include "messages/survive.h"

enum {
	TOLD_MAX = 4,			/* reasons of a device that are remembered */
	WHY_SIZE = 500,
};

static Wire__FenceTarget *find_fence_target(const Wire__Fence *fence, uint32_t node)
{
	for (size_t i = 0; i < fence->n_targets; i++)
		if (fence->targets[i]->node == node)
			return fence->targets[i];
	return NULL;
}

/* The life of a node that is up; 0: it is not, or a power test may have just switched it off. */
static uint64_t up_incarnation(struct apply *apply, uint32_t id)
{
	const Wire__Node *node = state_node(apply->state, id);

	return node && node->state == WIRE__NODE__STATE__UP && !node->rehearsal ? node->incarnation
										 : 0;
}

/*
 * The node's life that a test can tell something about; 0: none. "On" alone does not show that the
 * device of a replaced machine is the node's: the old machine may be on as well.
 */
static uint64_t tested_life(struct apply *apply, const Wire__Fence *fence, uint32_t node)
{
	bool is_vouched = apply->command->fence_test->seen || !fence_is_inherited(fence, node);

	return is_vouched ? up_incarnation(apply, node) : 0;
}

/* A test asks a device for its state, and changes nothing in the world. */
void apply_fence_test(struct apply *apply)
{
	const Wire__FenceTest *test = apply->command->fence_test;
	const Wire__Fence *fence = state_fence_named(apply->state, test->name);
	uint32_t node = test->node;
	uint32_t executor = test->executor ? test->executor : apply->command->node;
	Wire__Operation *op;

	if (test->trial)
		return apply_fence_trial(apply);
	if (test->on)
		return apply_node_power_on(apply);
	if (test->off)
		return apply_ordered_off(apply);
	if (!fence) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_FENCE_NO_SUCH, test->name);
		return;
	}
	if (node == 0)
		node = fence->targets[0]->node;
	if (!find_fence_target(fence, node)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_FENCE_NOT_FOR_NODE,
			     fence->name, node_name(apply->state, node));
		return;
	}
	if (executor == node) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_FENCE_TEST_BY_ITSELF,
			     node_name(apply->state, node));
		return;
	}
	apply->id = fence->id;
	apply->op = apply_op_begin(apply, WIRE__OPERATION__KIND__FENCE_TEST, NULL, node, executor,
				   apply->command->who);
	op = record_copy(&state_operation(apply->state, apply->op)->base);
	op->device = fence->id;
	op->status_only = true;
	op->first = test->first;
	op->incarnation = tested_life(apply, fence, node);
	state_put(apply->state, WIRE__TABLE__TABLE_OPERATION, op->id, &op->base, apply->update);
	record_free(op);
}

static bool is_being_fenced(struct apply *apply, uint32_t node)
{
	for (size_t i = 0; i < state_running_count(apply->state); i++) {
		const Wire__Operation *op = state_running_at(apply->state, i);

		if (op->kind == WIRE__OPERATION__KIND__FENCE && op->node == node)
			return true;
	}
	return false;
}

/*
 * Apply checks this because a leader may ask for several at once, before any of them has begun, and
 * may not know an administrator's answer yet.
 */
static const char *reason_not_to_cut(struct apply *apply, uint32_t node)
{
	struct fence_budget budget = fence_budget(apply->state, apply->clock_ms);

	if (isolation_left_ms(apply->state, state_node(apply->state, node), apply->clock_ms))
		return MSG_FENCE_HAS_GRACE;
	switch (incident_answer(apply->state, node)) {
	case WIRE__INCIDENT__ANSWER__APPROVED:
		return NULL;
	case WIRE__INCIDENT__ANSWER__DENIED:
		return MSG_FENCE_DENIED;
	default:
		if (power_test_in_doubt(apply->state))
			return MSG_FENCE_MAY_BE_TEST;
		return fence_budget_left(&budget) ? NULL : MSG_FENCE_BUDGET_SPENT;
	}
}

/* Is this attempt like the last one, of which there is an event? */
static bool is_repeat(const Wire__FenceTarget *target, bool status_only)
{
	return target->n_told > 0 && target->told_asked == status_only;
}

/* Nothing holds back the node's fencing any more. */
static void not_held_back(struct apply *apply, const Wire__Node *record)
{
	Wire__Node *node;

	if (!record->held_back[0])
		return;
	node = record_copy(&record->base);
	record_text(&node->held_back, "");
	state_put(apply->state, WIRE__TABLE__TABLE_NODE, node->id, &node->base, apply->update);
	record_free(node);
}

/* A node that a power test has switched off is switched on again in any case. */
static bool was_tried_out(const Wire__Node *node, const Wire__FenceBegin *begin)
{
	return node->rehearsal && begin->on;
}

Wire__Operation *apply_fence_op(struct apply *apply, Wire__Operation__Kind kind, uint32_t node,
				uint32_t executor, uint64_t device, bool status_only,
				const char *reason)
{
	uint64_t id = apply_op_begin(apply, kind, NULL, node, executor, reason);
	Wire__Operation *op = record_copy(&state_operation(apply->state, id)->base);

	op->device = device;
	op->incarnation = state_node(apply->state, node)->incarnation;
	op->status_only = status_only;
	op->clock_ms = apply->clock_ms;
	op->index = apply->index;
	state_put(apply->state, WIRE__TABLE__TABLE_OPERATION, id, &op->base, apply->update);
	return op;
}

static bool is_to_be_fenced(struct apply *apply, const Wire__Node *node,
			    const Wire__FenceBegin *begin)
{
	if (begin->stranded)
		return !begin->status_only && !begin->on &&
		       stranded_is_ripe(apply->state, nodes_up(apply->state), node) &&
		       !node->stranded->op;
	return was_tried_out(node, begin) ||
	       node_may_be_fenced(node, begin->status_only || begin->on);
}

void apply_fence_begin(struct apply *apply)
{
	const Wire__FenceBegin *begin = apply->command->fence_begin;
	const Wire__Node *node = state_node(apply->state, begin->node);
	const Wire__Fence *fence = state_get(apply->state, WIRE__TABLE__TABLE_FENCE, begin->device);
	const Wire__FenceTarget *target = fence ? find_fence_target(fence, begin->node) : NULL;
	const char *why = NULL;
	Wire__Operation *op;

	if (!node || !target || target->wrong_ms || begin->executor == begin->node ||
	    !state_node(apply->state, begin->executor) || !is_to_be_fenced(apply, node, begin) ||
	    node->incarnation != begin->incarnation || is_being_fenced(apply, begin->node)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_FENCE_NOT_NEEDED);
		return;
	}
	if (disarm_left_ms(apply->state, apply->clock_ms) && !was_tried_out(node, begin))
		why = MSG_FENCE_IS_DISARMED;
	else if (!begin->status_only && !begin->on)
		why = reason_not_to_cut(apply, begin->node);
	if (why) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, "%s", why);
		return;
	}
	if (begin->on) {
		apply_power_on(apply, fence);
		return;
	}
	op = apply_fence_op(apply, WIRE__OPERATION__KIND__FENCE, begin->node, begin->executor,
			    begin->device, begin->status_only, node->reason);
	apply->op = op->id;
	record_free(op);
	if (node->state != WIRE__NODE__STATE__OFF && !is_repeat(target, begin->status_only) &&
	    !(begin->status_only && node_is_isolated(apply->state, node)))
		apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, begin->node,
				 begin->status_only ? MSG_FENCE_ASKED : MSG_FENCE_BEGUN,
				 fence->name, node_name(apply->state, begin->executor));
	if (begin->status_only)
		return;
	cluster_clock_begin(apply->state, apply->clock_ms, apply->index, apply->update);
	/* Comes last: it replaces this record. */
	not_held_back(apply, node);
	if (begin->stranded)
		apply_stranded_ordered(apply, begin->node, apply->op);
}

/* Power is back, or known to be off: what the devices say the next time is news again. */
void apply_fences_forget(struct apply *apply, uint32_t node)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_FENCE); i++) {
		const Wire__Fence *record = state_at(apply->state, WIRE__TABLE__TABLE_FENCE, i);
		const Wire__FenceTarget *target = find_fence_target(record, node);
		Wire__Fence *fence;

		if (!target || target->n_told == 0)
			continue;
		fence = record_copy(&record->base);
		find_fence_target(fence, node)->n_told = 0;
		state_put(apply->state, WIRE__TABLE__TABLE_FENCE, fence->id, &fence->base,
			  apply->update);
		record_free(fence);
	}
}

/*
 * Remembers why the device gave no proof; false: that has been reported, and nothing has changed.
 */
static bool record_fence_failure(struct apply *apply, const Wire__Operation *op, const char *text)
{
	const Wire__Fence *record = state_get(apply->state, WIRE__TABLE__TABLE_FENCE, op->device);
	_cleanup_(freep) char *kept = record_keep_text(text, feature_level(apply->state));
	uint64_t digest = digest_bytes(kept, strlen(kept));
	Wire__FenceTarget *target = record ? find_fence_target(record, op->node) : NULL;
	bool news = true;
	Wire__Fence *fence;

	for (size_t i = 0; target && i < target->n_told; i++)
		news &= target->told[i] != digest;
	if (!target || (!news && target->told_asked == op->status_only))
		return news;
	fence = record_copy(&record->base);
	target = find_fence_target(fence, op->node);
	target->told_asked = op->status_only;
	if (news && target->n_told == TOLD_MAX)
		memmove(target->told, target->told + 1, --target->n_told * sizeof(digest));
	if (news) {
		target->told = mem_resize(target->told, target->n_told + 1, sizeof(digest));
		target->told[target->n_told++] = digest;
	}
	state_put(apply->state, WIRE__TABLE__TABLE_FENCE, fence->id, &fence->base, apply->update);
	record_free(fence);
	return news;
}

/*
 * Attempts that ended the same way would push all else out of the list of operations. Never
 * one that did cut power: the budget of fencing counts it.
 */
static void forget_likes(struct apply *apply, const Wire__Operation *op,
			 Wire__Operation__Outcome outcome, const char *text)
{
	for (size_t i = state_count(apply->state, WIRE__TABLE__TABLE_OPERATION); i-- > 0;) {
		const Wire__Operation *like =
			state_at(apply->state, WIRE__TABLE__TABLE_OPERATION, i);

		if (like->id < op->id && like->kind == WIRE__OPERATION__KIND__FENCE &&
		    like->node == op->node && like->device == op->device &&
		    like->outcome == outcome &&
		    (like->status_only || outcome == WIRE__OPERATION__OUTCOME__FAILED) &&
		    record_keeps(like->text, text, feature_level(apply->state)))
			state_del(apply->state, WIRE__TABLE__TABLE_OPERATION, like->id,
				  apply->update);
	}
}

static void note_test(struct apply *apply, Wire__Fence *fence, uint32_t node, bool good,
		      const char *text)
{
	Wire__FenceTarget *target = find_fence_target(fence, node);

	fence->tested_ms = target->tested_ms = good ? apply->command->time_ms : 0;
	target->failed_ms = good ? 0 : apply->command->time_ms;
	if (good)
		fence->silent_to = 0;
	fence->test_node = node;
	record_text(&fence->test_result, text);
}

/* A device that could not cut the power is not trusted until it has been tested again. */
void apply_device_fails(struct apply *apply, const Wire__Operation *op, const char *text)
{
	const Wire__Fence *record = state_get(apply->state, WIRE__TABLE__TABLE_FENCE, op->device);
	const Wire__FenceTarget *target = record ? find_fence_target(record, op->node) : NULL;
	Wire__Fence *fence;

	if (!target || (target->failed_ms && !target->switched_ms))
		return;
	fence = record_copy(&record->base);
	note_test(apply, fence, op->node, false, text);
	/* The device may have had no power itself: that is no finding of a test either. */
	find_fence_target(fence, op->node)->switched_ms = 0;
	state_put(apply->state, WIRE__TABLE__TABLE_FENCE, fence->id, &fence->base, apply->update);
	record_free(fence);
}

bool apply_fence_was_told(const Wire__FenceResult *result)
{
	for (size_t i = 0; i < result->n_marks; i++)
		if (message_is(result->marks[i]->what, MSG_FENCE_MARK_OFF_ASKED))
			return true;
	return false;
}

/* Was the device told to cut the power, as far as is known? */
static bool was_ordered(const Wire__Operation *op, const Wire__FenceResult *result)
{
	return apply_fence_was_told(result) || (!op->status_only && !result->unasked);
}

static void no_proof(struct apply *apply, const Wire__Operation *op,
		     const Wire__FenceResult *result)
{
	Wire__Operation tried = *op;
	const char *text = result->text;

	tried.status_only = !was_ordered(op, result);
	apply_incident_tried(apply, &tried, false, text);
	if (!op->status_only && !result->unasked)
		apply_device_fails(apply, op, text);
	/* The node's heartbeat says the same. */
	if (message_is(text, MSG_FENCE_ON) &&
	    node_is_isolated(apply->state, state_node(apply->state, op->node))) {
		forget_likes(apply, op, WIRE__OPERATION__OUTCOME__FAILED, text);
		return;
	}
	if (message_is(text, MSG_FENCE_ON))
		text = MSG_FENCE_SAYS_ON;
	if (stranded_owns(apply->state, op))
		apply_event_node(apply, WIRE__EVENT__SEVERITY__ERROR, op->node,
				 MSG_STRANDED_NOT_OFF, text);
	else if (record_fence_failure(apply, op, text))
		apply_event_node(apply, WIRE__EVENT__SEVERITY__ERROR, op->node, MSG_FENCE_NO_PROOF,
				 node_name(apply->state, op->to), text);
	else
		forget_likes(apply, op, WIRE__OPERATION__OUTCOME__FAILED, text);
}

/* Power is off: this incarnation of the node is dead, and so is all it ran. */
static void proof_of_death(struct apply *apply, const Wire__Node *record,
			   const Wire__Operation *op, const char *text)
{
	/* The bare "off" of a device that was only asked would say nothing here. */
	const char *how = message_is(text, MSG_FENCE_OFF) ? MSG_FENCE_BY_DEVICE : text;
	uint32_t id = (uint32_t)record->id;
	Wire__Node *node = record_copy(&record->base);

	apply_ordered_off_gone(apply, node);
	node->state = WIRE__NODE__STATE__OFF;
	node->since_ms = apply->command->time_ms;
	node->incarnation++;
	node->boot_id = 0;
	node->proven = op->index;
	node->vouched = !op->device;
	node->pulse = 0;
	record_text(&node->held_back, "");
	record_text(&node->reason, how);
	state_put(apply->state, WIRE__TABLE__TABLE_NODE, id, &node->base, apply->update);
	record_free(node);
	apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, id, MSG_FENCE_PROVEN_OFF, how);
	apply_incident_tried(apply, op, true, how);
	apply_fences_forget(apply, id);
	apply_looks_forget(apply, id);
	apply_node_gone(apply, id, NULL, MSG_FENCE_NODE_DIED);
	apply_incident_end(apply, id, WIRE__INCIDENT__END__OFF, how);
}

/* The node was off before: that is no event, but VMs need not wait for its inventory. */
static void renew_off_proof(struct apply *apply, const Wire__Node *record,
			    const Wire__Operation *op, const char *text)
{
	Wire__Node *node = record_copy(&record->base);

	node->proven = op->index;
	node->vouched &= !op->device;
	state_put(apply->state, WIRE__TABLE__TABLE_NODE, node->id, &node->base, apply->update);
	record_free(node);
	apply_fences_forget(apply, op->node);
	forget_likes(apply, op, WIRE__OPERATION__OUTCOME__DONE, text);
}

/* Tests that end like the one before are no news; `before` is the device as that left it. */
static void tell_test(struct apply *apply, const Wire__Operation *op, const Wire__Fence *before,
		      bool good, const char *text)
{
	const Wire__FenceTarget *target = find_fence_target(before, op->node);
	const char *node = node_name(apply->state, op->node);

	if (good && target->failed_ms)
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, op->id, "fencing",
			    MSG_FENCE_TEST_GOOD, before->name, node, text);
	else if (!good && (!target->failed_ms || before->test_node != op->node ||
			   !record_keeps(before->test_result, text, feature_level(apply->state))))
		apply_event(apply, WIRE__EVENT__SEVERITY__ERROR, op->id, "fencing",
			    MSG_FENCE_TEST_BAD, before->name, node, node_name(apply->state, op->to),
			    text);
}

/*
 * A device that gave a proof works, whatever its last test was like; but not one that has only
 * reported "off" if it could not switch before.
 */
static void device_works(struct apply *apply, const Wire__Operation *op, const char *text)
{
	const Wire__Fence *record = state_get(apply->state, WIRE__TABLE__TABLE_FENCE, op->device);
	const Wire__FenceTarget *target = record ? find_fence_target(record, op->node) : NULL;
	Wire__Fence *fence;

	if (!target || (op->status_only && (target->tested_ms || target->unswitched_ms)))
		return;
	fence = record_copy(&record->base);
	fence->silent_to = 0;
	if (!target->tested_ms) {
		tell_test(apply, op, record, true, text);
		note_test(apply, fence, op->node, true, text);
	}
	if (!op->status_only) {
		find_fence_target(fence, op->node)->switched_ms = apply->command->time_ms;
		find_fence_target(fence, op->node)->unswitched_ms = 0;
	}
	state_put(apply->state, WIRE__TABLE__TABLE_FENCE, fence->id, &fence->base, apply->update);
	record_free(fence);
}

void apply_fence_switched(struct apply *apply, const Wire__Operation *op, bool good,
			  const char *text)
{
	const Wire__Fence *record = state_get(apply->state, WIRE__TABLE__TABLE_FENCE, op->device);
	Wire__Fence *fence;

	if (good) {
		device_works(apply, op, text);
		return;
	}
	if (!record || !find_fence_target(record, op->node))
		return;
	fence = record_copy(&record->base);
	tell_test(apply, op, record, false, text);
	note_test(apply, fence, op->node, false, text);
	find_fence_target(fence, op->node)->switched_ms = 0;
	find_fence_target(fence, op->node)->unswitched_ms = apply->command->time_ms;
	state_put(apply->state, WIRE__TABLE__TABLE_FENCE, fence->id, &fence->base, apply->update);
	record_free(fence);
}

void apply_node_off(struct apply *apply, const Wire__Node *node, const Wire__Operation *op,
		    const char *how)
{
	device_works(apply, op, how);
	if (node->state == WIRE__NODE__STATE__OFF)
		renew_off_proof(apply, node, op, how);
	else
		proof_of_death(apply, node, op, how);
}

/* When the test began, and ever since. */
static bool was_up(struct apply *apply, const Wire__Operation *op)
{
	return op->incarnation && op->incarnation == up_incarnation(apply, op->node);
}

/* A device that reports a node off while that is up switches another machine. */
static uint64_t wrong_since(struct apply *apply, const Wire__Operation *op,
			    const Wire__FenceResult *result, const Wire__FenceTarget *target)
{
	/* The machine that it has switched off is on again: its "on" is no news (FenceTarget). */
	if (!result->ok || !was_up(apply, op) || (target->wrong_ms && target->unswitched_ms))
		return target->wrong_ms;
	if (result->off && target->wrong_ms == FENCE_INHERITED)
		return FENCE_INHERITED;
	return result->off ? apply->clock_ms + FENCE_INHERITED + 1 : 0;
}

/* is_seen: that it is wrong has just been seen. */
static void say_wrong(struct apply *apply, const Wire__Fence *fence,
		      const Wire__FenceTarget *target, bool is_seen, char *ret_why, size_t size)
{
	const char *node = node_name(apply->state, target->node);

	if (target->wrong_ms == FENCE_INHERITED && is_seen)
		snprintf(ret_why, size, MSG_FENCE_INHERITED_WRONG, node, fence->name);
	else if (target->wrong_ms == FENCE_INHERITED)
		snprintf(ret_why, size, MSG_FENCE_IS_INHERITED, node, fence->name, node, node);
	else if (!target->wrong_ms)
		snprintf(ret_why, size, MSG_FENCE_SWITCHES_NOTHING, node, node);
	else if (target->unswitched_ms)
		snprintf(ret_why, size, MSG_FENCE_SWITCHES_OTHER, node, fence->name);
	else
		snprintf(ret_why, size, MSG_FENCE_WRONG_MACHINE, node);
}

static void test_result(struct apply *apply, const Wire__Operation *op,
			const Wire__FenceResult *result)
{
	const Wire__Fence *record = state_get(apply->state, WIRE__TABLE__TABLE_FENCE, op->device);
	const char *text = result->text;
	Wire__FenceTarget *target;
	Wire__Fence *fence;
	char why[WHY_SIZE];

	if (!record || !find_fence_target(record, op->node) || (op->first && !result->ok))
		return;
	fence = record_copy(&record->base);
	target = find_fence_target(fence, op->node);
	target->wrong_ms = wrong_since(apply, op, result, target);
	if (result->ok && (target->wrong_ms || target->unswitched_ms)) {
		say_wrong(apply, fence, target, result->off && was_up(apply, op), why, sizeof(why));
		text = why;
	}
	note_test(apply, fence, op->node,
		  result->ok && !target->wrong_ms && !target->unswitched_ms, text);
	tell_test(apply, op, record, fence->tested_ms, fence->test_result);
	apply_op_end(apply, op->id,
		     fence->tested_ms ? WIRE__OPERATION__OUTCOME__DONE
				      : WIRE__OPERATION__OUTCOME__FAILED,
		     "%s", fence->test_result);
	state_put(apply->state, WIRE__TABLE__TABLE_FENCE, fence->id, &fence->base, apply->update);
	record_free(fence);
}

/* The device was neither taken away since it was asked nor found to be another machine's. */
static bool is_believed(struct apply *apply, const Wire__Operation *op)
{
	const Wire__Fence *fence = state_get(apply->state, WIRE__TABLE__TABLE_FENCE, op->device);
	const Wire__FenceTarget *target = fence ? find_fence_target(fence, op->node) : NULL;

	return target && !target->wrong_ms;
}

/* The call of a device by which a node was found off last; NULL: no longer known. */
static const Wire__Operation *proof_of(struct apply *apply, const Wire__Node *node)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(apply->state, WIRE__TABLE__TABLE_OPERATION, i);

		if ((op->kind == WIRE__OPERATION__KIND__FENCE ||
		     op->kind == WIRE__OPERATION__KIND__SWITCH_TEST) &&
		    op->index == node->proven)
			return op;
	}
	return NULL;
}

void apply_fence_elsewhere(struct apply *apply, const Wire__Operation *op, const char *text)
{
	const Wire__Fence *record = state_get(apply->state, WIRE__TABLE__TABLE_FENCE, op->device);
	Wire__Fence *fence;

	if (!record || !find_fence_target(record, op->node))
		return;
	fence = record_copy(&record->base);
	find_fence_target(fence, op->node)->wrong_ms = apply->clock_ms + FENCE_INHERITED + 1;
	find_fence_target(fence, op->node)->switched_ms = 0;
	find_fence_target(fence, op->node)->unswitched_ms = apply->command->time_ms;
	note_test(apply, fence, op->node, false, text);
	state_put(apply->state, WIRE__TABLE__TABLE_FENCE, fence->id, &fence->base, apply->update);
	record_free(fence);
}

/* The node was proven off, but speaks with the kernel that it had: another machine was off. */
void apply_fence_lied(struct apply *apply, const Wire__Node *node)
{
	const Wire__Operation *op = proof_of(apply, node);
	const Wire__Fence *record;

	apply_volumes_live_on(apply, node);
	if (op && !op->device) {
		apply_event_node(apply, WIRE__EVENT__SEVERITY__ERROR, (uint32_t)node->id,
				 MSG_FENCE_CONFIRMED_WRONG, op->text);
		return;
	}
	record = op ? state_get(apply->state, WIRE__TABLE__TABLE_FENCE, op->device) : NULL;
	apply_event_node(apply, WIRE__EVENT__SEVERITY__ERROR, (uint32_t)node->id, MSG_FENCE_LIED,
			 record ? record->name : MSG_FENCE_ITS_DEVICE);
	if (record)
		apply_fence_elsewhere(apply, op, MSG_FENCE_RAN_ON);
}

static void cancel_fencing(struct apply *apply, uint32_t node, bool also_ordered, const char *why)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(apply->state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->kind == WIRE__OPERATION__KIND__FENCE && op->node == node &&
		    op->outcome == WIRE__OPERATION__OUTCOME__RUNNING &&
		    (also_ordered || !op->ordered))
			apply_op_end(apply, op->id, WIRE__OPERATION__OUTCOME__CANCELLED, "%s", why);
	}
}

void apply_fencing_end(struct apply *apply, uint32_t node, const char *why)
{
	cancel_fencing(apply, node, true, why);
}

/* The node is there. An administrator's order was given knowing that, so only that one holds. */
void apply_fencing_over(struct apply *apply, uint32_t node)
{
	cancel_fencing(apply, node, false, MSG_FENCE_CAME_BACK);
}

void apply_fence_result(struct apply *apply)
{
	const Wire__FenceResult *result = apply->command->fence_result;
	const Wire__Operation *record = state_operation(apply->state, result->op);
	const Wire__Node *node;
	Wire__Operation *op;

	if (!record || record->outcome != WIRE__OPERATION__OUTCOME__RUNNING) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_FENCE_OVER);
		return;
	}
	if (result->off)
		apply_timing_power_off(apply, record->device, record->node, result->marks,
				       result->n_marks);
	if (record->kind == WIRE__OPERATION__KIND__SWITCH_TEST) {
		apply_power_test_told(apply, record);
		return;
	}
	op = record_copy(&record->base);
	apply_op_marks(apply, op->id, result->marks, result->n_marks);
	apply_op_end(apply, op->id,
		     result->ok ? WIRE__OPERATION__OUTCOME__DONE : WIRE__OPERATION__OUTCOME__FAILED,
		     "%s", result->text);
	node = state_node(apply->state, op->node);
	if (op->trial)
		apply_fence_trial_result(apply, op);
	else if (op->ordered)
		apply_ordered_off_answered(apply, op);
	else if (op->kind == WIRE__OPERATION__KIND__FENCE_TEST)
		test_result(apply, op, result);
	else if (op->kind == WIRE__OPERATION__KIND__POWER_ON)
		apply_powered_on(apply, op, result->ok && !result->off);
	else if (!result->off)
		no_proof(apply, op, result);
	else if (is_believed(apply, op) && node && node_may_be_fenced(node, op->status_only) &&
		 node->incarnation == op->incarnation) {
		/* The node was off already. */
		op->status_only |= message_is(result->text, MSG_FENCE_OFF);
		apply_proof(apply, &(struct proof){ PROOF_DEVICE, op->node, result->text, op });
	}
	if (stranded_owns(apply->state, op))
		apply_stranded_answered(apply, op->node);
	record_free(op);
}

/*
 * One of two voters has opened the epoch alone: it cut the other's power, or found it off, without
 * an operation, for there was no epoch to begin one in. It is on record as one all the same, and
 * the budget counts it.
 */
void apply_went_alone(struct apply *apply)
{
	const Wire__WentAlone *went = apply->command->went_alone;
	const Wire__Node *node = state_node(apply->state, went->node);
	const Wire__Fence *fence = state_get(apply->state, WIRE__TABLE__TABLE_FENCE, went->device);
	const char *name = node_name(apply->state, went->node);
	struct voters voters;
	Wire__Operation *op;

	state_voters(apply->state, &voters);
	if (!node || voters_other(&voters, apply->command->node) != went->node ||
	    node->incarnation != went->incarnation ||
	    !state_node(apply->state, apply->command->node)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_FENCE_NODE_STALE, name);
		return;
	}
	if (went->witness) {
		apply_witness_won(apply, node);
		return;
	}
	op = apply_fence_op(apply, WIRE__OPERATION__KIND__FENCE, went->node, apply->command->node,
			    went->device, went->status_only, MSG_FENCE_LEFT_RING);
	apply->op = op->id;
	apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, apply->command->node,
			 went->status_only ? MSG_FENCE_ALONE_OFF : MSG_FENCE_ALONE_FENCED, name,
			 fence	       ? fence->name
			 : went->device ? MSG_FENCE_REMOVED_DEVICE
					: MSG_FENCE_ADMINISTRATOR);
	apply_op_marks(apply, op->id, went->marks, went->n_marks);
	apply_timing_power_off(apply, went->device, went->node, went->marks, went->n_marks);
	apply_op_end(apply, op->id, WIRE__OPERATION__OUTCOME__DONE, "%s", went->text);
	if (node->state == WIRE__NODE__STATE__UP)
		apply_incident_begin(apply, node, MSG_FENCE_LEFT_RING, went->missing_ms);
	if (went->off && (!went->device || is_believed(apply, op)))
		apply_proof(apply, &(struct proof){ went->device ? PROOF_DEVICE : PROOF_WORD,
						    went->node, went->text, op });
	record_free(op);
	if (!went->status_only)
		cluster_clock_begin(apply->state, apply->clock_ms, apply->index, apply->update);
}
