/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which fence devices there are: what a new one must be, and what goes with one that is removed. */
#include <string.h>

#include "base/cleanup.h"
#include "base/text.h"
#include "clusterd/core/state/apply_context.h"
#include "messages/fence.h"
#include "messages/surroundings.h"
#include "wire/limits.h"

enum {
	FENCES_MAX = 256,
	TIMEOUT_MAX_S = 600,
	DEVICE_MAX = 32 * 1024,		/* the rest of a record has room, too */
};

/* Does the parameter say how a device is spoken to, and not which one it is? */
static bool says_how(const char *key)
{
	static const char *const names[] = { "login",  "username", "lanplus", "cipher", "auth",
					     "method", "privlvl",  "verbose", "delay" };
	static const char *const ends[] = { "_timeout", "_delay", "_wait" };
	size_t len = strlen(key);

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (strcmp(key, names[i]) == 0)
			return true;
	for (size_t i = 0; i < ARRAY_SIZE(ends); i++)
		if (len > strlen(ends[i]) && strcmp(key + len - strlen(ends[i]), ends[i]) == 0)
			return true;
	return false;
}

static bool has_param(const Wire__Fence *fence, const Wire__Param *param)
{
	for (size_t i = 0; i < fence->n_params; i++)
		if (strcmp(fence->params[i]->key, param->key) == 0)
			return strcmp(fence->params[i]->value, param->value) == 0;
	return false;
}

/* Are all that say which device a is those of b? The number of them is in ret_n. */
static bool is_told_by(const Wire__Fence *a, const Wire__Fence *b, size_t *ret_n)
{
	*ret_n = 0;
	for (size_t i = 0; i < a->n_params; i++) {
		if (says_how(a->params[i]->key))
			continue;
		if (!has_param(b, a->params[i]))
			return false;
		++*ret_n;
	}
	return true;
}

/* The same device for sure; that two look different proves nothing: an address has many names. */
static bool is_same_device(const Wire__Fence *a, const Wire__Fence *b)
{
	size_t n, m;

	return a == b || (strcmp(a->agent, b->agent) == 0 && is_told_by(a, b, &n) &&
			  is_told_by(b, a, &m) && n > 0);
}

/* The node that another device, or the same, fences by the plug of this target; 0: none. */
static uint32_t other_of_plug(const Wire__Fence *device, const Wire__Fence *fence,
			      const Wire__FenceTarget *target)
{
	for (size_t i = 0; i < device->n_targets; i++)
		if (device->targets[i]->node != target->node &&
		    strcmp(device->targets[i]->plug, target->plug) == 0 &&
		    is_same_device(device, fence))
			return device->targets[i]->node;
	return 0;
}

static bool plug_ok(struct apply *apply, const Wire__Fence *fence, const Wire__Fence *device,
		    const Wire__FenceTarget *target)
{
	uint32_t other = other_of_plug(device, fence, target);

	if (!other)
		return true;
	if (device == fence)
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_FENCE_SAME_PLUG, fence->name,
			     node_name(apply->state, target->node), node_name(apply->state, other));
	else
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_FENCE_SAME_DEVICE,
			     fence->name, node_name(apply->state, target->node), device->name,
			     node_name(apply->state, other));
	return false;
}

/*
 * A plug is of one node: what another one's says would be taken for the proof of its death. old:
 * what the device was until now, which does not count.
 */
static bool plugs_ok(struct apply *apply, const Wire__Fence *fence, const Wire__Fence *old)
{
	for (size_t t = 0; t < fence->n_targets; t++) {
		if (!plug_ok(apply, fence, fence, fence->targets[t]))
			return false;
		for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_FENCE); i++) {
			const Wire__Fence *device =
				state_at(apply->state, WIRE__TABLE__TABLE_FENCE, i);

			if (device != old && !plug_ok(apply, fence, device, fence->targets[t]))
				return false;
		}
	}
	return true;
}

static bool fence_ok(struct apply *apply, const Wire__Fence *fence, const Wire__Fence *old)
{
	if (!text_valid_name(fence->name, WIRE_NAME_MAX)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_FENCE_BAD_NAME, fence->name);
		return false;
	}
	if (!old && state_fence_named(apply->state, fence->name)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__EXISTS, MSG_FENCE_EXISTS, fence->name,
			     fence->name);
		return false;
	}
	if (strncmp(fence->agent, "fence_", 6) != 0 || !text_valid_name(fence->agent, 63)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_FENCE_BAD_AGENT,
			     fence->agent);
		return false;
	}
	if (fence->n_targets == 0) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_FENCE_NO_NODE, fence->name);
		return false;
	}
	if (fence->timeout_s > TIMEOUT_MAX_S) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_FENCE_TIMEOUT_LIMIT,
			     TIMEOUT_MAX_S, fence->timeout_s);
		return false;
	}
	for (size_t i = 0; i < fence->n_targets; i++)
		if (!apply_node_stays(apply, fence->targets[i]->node)) {
			apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_FENCE_NO_SUCH_NODE,
				     fence->targets[i]->node);
			return false;
		}
	if (!plugs_ok(apply, fence, old))
		return false;
	if (protobuf_c_message_get_packed_size(&fence->base) > DEVICE_MAX) {
		apply_refuse(apply, WIRE__VERDICT__CODE__LIMIT, MSG_FENCE_TOO_LARGE, fence->name,
			     DEVICE_MAX / 1024);
		return false;
	}
	if (!old && state_count(apply->state, WIRE__TABLE__TABLE_FENCE) >= FENCES_MAX) {
		apply_refuse(apply, WIRE__VERDICT__CODE__LIMIT, MSG_FENCE_LIMIT, FENCES_MAX);
		return false;
	}
	return true;
}

static void forget_test(Wire__Fence *fence)
{
	fence->tested_ms = 0;
	fence->test_node = fence->silent_to = 0;
	record_text(&fence->test_result, "");
}

static void forget_answers(Wire__FenceTarget *target)
{
	target->n_told = 0;
	target->told_asked = false;
	target->wrong_ms = 0;
	target->tested_ms = target->failed_ms = 0;
	target->switched_ms = target->unswitched_ms = 0;
	target->off_took_ms = 0;
}

/*
 * Ends the calls of a device that is removed: it may switch another machine. node 0: of all nodes.
 */
static void calls_over(struct apply *apply, uint64_t device, uint32_t node, const char *why)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(apply->state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->device == device && op->outcome == WIRE__OPERATION__OUTCOME__RUNNING &&
		    (!node || op->node == node))
			apply_op_end(apply, op->id, WIRE__OPERATION__OUTCOME__CANCELLED, "%s", why);
	}
}

/* Refuses while a power test needs the device, which has to switch its node on again. */
static bool is_tried_out(struct apply *apply, const Wire__Fence *fence)
{
	for (size_t i = 0; i < state_running_count(apply->state); i++) {
		const Wire__Operation *op = state_running_at(apply->state, i);

		if (op->kind != WIRE__OPERATION__KIND__SWITCH_TEST || op->device != fence->id)
			continue;
		apply_refuse(apply, WIRE__VERDICT__CODE__BUSY, MSG_FENCE_IN_TEST,
			     node_name(apply->state, op->node), fence->name,
			     (unsigned long long)op->id);
		return true;
	}
	return false;
}

/*
 * A plug that has not changed may still be another machine's: a new password does not alter that.
 */
static void keep_doubt(Wire__Fence *fence, const Wire__Fence *old)
{
	for (size_t i = 0; i < fence->n_targets; i++)
		for (size_t o = 0; o < old->n_targets; o++) {
			Wire__FenceTarget *target = fence->targets[i], *was = old->targets[o];

			if (target->node != was->node || strcmp(target->plug, was->plug) != 0 ||
			    !(was->wrong_ms == FENCE_INHERITED || is_same_device(fence, old)))
				continue;
			target->wrong_ms = was->wrong_ms;
			target->unswitched_ms = was->unswitched_ms;
		}
}

/*
 * A device that failed its test stays failed until a test is good, which is an event then. The old
 * result says nothing about the changed device.
 */
static void keep_failures(Wire__Fence *fence, const Wire__Fence *old)
{
	for (size_t i = 0; i < fence->n_targets; i++)
		for (size_t o = 0; o < old->n_targets; o++) {
			if (fence->targets[i]->node != old->targets[o]->node ||
			    !old->targets[o]->failed_ms)
				continue;
			fence->targets[i]->failed_ms = old->targets[o]->failed_ms;
			record_text(&fence->test_result, MSG_FENCE_CHANGED_SINCE);
		}
}

/* The device that the command changes; false: not any more. */
static bool find_replaced(struct apply *apply, const Wire__FenceAdd *add,
			  const Wire__Fence **ret_old)
{
	const Wire__Fence *old = state_get(apply->state, WIRE__TABLE__TABLE_FENCE, add->replaces);

	*ret_old = old;
	if (old && strcmp(old->name, add->fence->name) == 0)
		return !is_tried_out(apply, old);
	apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_FENCE_STALE, add->fence->name);
	return false;
}

bool apply_fence_is_addable(struct apply *apply, const Wire__FenceAdd *add)
{
	const Wire__Fence *old = NULL;

	return add->fence && (!add->replaces || find_replaced(apply, add, &old)) &&
	       fence_ok(apply, add->fence, old);
}

static void drop_replaced(struct apply *apply, const Wire__Fence *old)
{
	calls_over(apply, old->id, 0, MSG_FENCE_WAS_CHANGED);
	state_del(apply->state, WIRE__TABLE__TABLE_FENCE, old->id, apply->update);
}

/* A device that is changed gets a new id: what it was asked before tells nothing of the new one. */
void apply_fence_add(struct apply *apply)
{
	const Wire__FenceAdd *add = apply->command->fence_add;
	const Wire__Fence *old = state_get(apply->state, WIRE__TABLE__TABLE_FENCE, add->replaces);
	Wire__Fence *fence;

	if (!apply_fence_is_addable(apply, add))
		return;
	fence = record_copy(&add->fence->base);
	fence->id = apply->id = apply->index;
	forget_test(fence);
	for (size_t i = 0; i < fence->n_targets; i++)
		forget_answers(fence->targets[i]);
	if (old) {
		keep_doubt(fence, old);
		keep_failures(fence, old);
		drop_replaced(apply, old);
	}
	state_put(apply->state, WIRE__TABLE__TABLE_FENCE, fence->id, &fence->base, apply->update);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "fencing",
		    add->replaces ? MSG_FENCE_CHANGED : MSG_FENCE_ADDED, fence->name, fence->agent,
		    apply->command->who);
	record_free(fence);
}

void apply_fence_remove(struct apply *apply)
{
	const char *name = apply->command->fence_remove->name;
	const Wire__Fence *fence = state_fence_named(apply->state, name);

	if (!fence) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_FENCE_NO_SUCH, name);
		return;
	}
	if (is_tried_out(apply, fence))
		return;
	apply_event(apply, WIRE__EVENT__SEVERITY__WARNING, 0, "fencing", MSG_FENCE_REMOVED_BY, name,
		    apply->command->who);
	calls_over(apply, fence->id, 0, MSG_FENCE_WAS_REMOVED);
	state_del(apply->state, WIRE__TABLE__TABLE_FENCE, fence->id, apply->update);
}

/* False: the device was not for it. */
static bool hand_on(Wire__Fence *fence, uint32_t from, uint32_t to)
{
	bool was = false;

	for (size_t i = 0; i < fence->n_targets; i++) {
		if (fence->targets[i]->node != from)
			continue;
		fence->targets[i]->node = to;
		forget_answers(fence->targets[i]);
		/*
		 * The device would report the old machine off for ever, while guests run on the new
		 * one.
		 */
		fence->targets[i]->wrong_ms = FENCE_INHERITED;
		was = true;
	}
	if (was && fence->test_node == from)
		forget_test(fence);
	return was;
}

void apply_fences_inherit(struct apply *apply, uint32_t from, uint32_t to)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_FENCE); i++) {
		const Wire__Fence *record = state_at(apply->state, WIRE__TABLE__TABLE_FENCE, i);
		Wire__Fence *fence = record_copy(&record->base);

		if (hand_on(fence, from, to)) {
			calls_over(apply, fence->id, from, MSG_FENCE_NODE_REPLACED);
			state_put(apply->state, WIRE__TABLE__TABLE_FENCE, fence->id, &fence->base,
				  apply->update);
		}
		record_free(fence);
	}
}

void apply_device_check(struct apply *apply)
{
	const Wire__DeviceCheck *check = apply->command->device_check;
	const Wire__Fence *record =
		state_get(apply->state, WIRE__TABLE__TABLE_FENCE, check->device);
	const char *node = node_name(apply->state, apply->command->node);
	Wire__Fence *fence;

	if (!record || check->silent == (record->silent_to != 0))
		return;
	fence = record_copy(&record->base);
	fence->silent_to = check->silent ? apply->command->node : 0;
	if (check->silent)
		apply_event(apply, WIRE__EVENT__SEVERITY__ERROR, 0, "fencing", MSG_FENCE_SILENT,
			    fence->name, node, fence->name);
	else
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "fencing", MSG_FENCE_ANSWERS,
			    fence->name, node);
	state_put(apply->state, WIRE__TABLE__TABLE_FENCE, fence->id, &fence->base, apply->update);
	record_free(fence);
}
