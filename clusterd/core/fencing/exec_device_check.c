/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Asks each fence device for the power state every fence.check_s, so that a dead one does not count
 * as protection until it is needed. An answer proves nothing, and a missing one fails no test: a
 * break in the management network must not cost a vote. Only a device that calls a running node off
 * is tested, because its word could start a VM twice.
 */
#include "clusterd/core/executor_private.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/fencing/proof.h"
#include "clusterd/core/leader_private.h"
#include "clusterd/core/state/feature.h"

enum {
	MISSES_MAX = 3,
	/* The agent of a dead BMC needs 20 s to give up, and three of those take too long. */
	PATIENCE_MS = 8000,
	/* Between two calls that may be missed, and between two proposals. */
	REPEAT_MS = 1000,
	/* Corosync has given a silent node up by then, unless its token timeout was raised. */
	YIELD_MS = 30000,
};

struct device_check {
	uint64_t due_ms;	/* of its next regular call */
	uint64_t again_ms;	/* of the call that follows a missed one; 0: none does */
	unsigned misses;	/* in a row, up to MISSES_MAX */
	bool is_slow;		/* its last answer took longer than PATIENCE_MS */
	bool says_off;		/* in its last answer */
	bool is_compared;	/* the result of its last call, with its record */
	size_t outlet;		/* of its last call, in Fence.targets */
	uint32_t node;		/* at that outlet */
};

static bool is_checkable(const struct core *core, const Wire__FenceTarget *target)
{
	const Wire__Node *node = state_node(core->state, target->node);

	return node && !node->rehearsal && core_in_ring(core, target->node) && !target->wrong_ms &&
	       !target->unswitched_ms;
}

bool exec_can_call(const struct core *core, const Wire__Fence *fence, uint32_t id)
{
	const Wire__Node *node = leader_acts(core, id) ? state_node(core->state, id) : NULL;

	return node && !(fence->secret.len && node->facts && node->facts->no_key);
}

/*
 * The next node that can call the device, so that each has about the same number of devices; 0:
 * none. A witness comes last, because it may stand at another site.
 */
static uint32_t caller_for(const struct core *core, const Wire__Fence *fence, uint32_t node,
			   uint32_t except)
{
	uint32_t witness = 0;

	for (uint32_t next = node % 64 + 1; next != node; next = next % 64 + 1) {
		if (next == except || !exec_can_call(core, fence, next))
			continue;
		if (!state_node(core->state, next)->witness)
			return next;
		witness = next;
	}
	return witness;
}

/* A PDU may take only one session, so one node asks it, for one outlet at a time. */
static bool is_checked_here(const struct core *core, const Wire__Fence *fence)
{
	for (size_t i = 0; fence && i < fence->n_targets; i++)
		if (is_checkable(core, fence->targets[i]))
			return caller_for(core, fence, fence->targets[i]->node, 0) == core->node;
	return false;
}

/* The outlets take turns. One whose test has failed says little of the device, and comes last. */
static void choose_outlet(const struct core *core, const Wire__Fence *fence,
			  struct device_check *check)
{
	size_t last = check->outlet;
	bool has_any = false;

	for (size_t i = 1; i <= fence->n_targets; i++) {
		size_t at = (last + i) % fence->n_targets;
		const Wire__FenceTarget *target = fence->targets[at];

		if (!is_checkable(core, target) || (has_any && target->failed_ms))
			continue;
		has_any = true;
		check->outlet = at;
		check->node = target->node;
		if (!target->failed_ms)
			return;
	}
}

/* A call that switches anything goes before all checks, and a test before those of its device. */
static bool is_called(const struct state *state, const Wire__Fence *fence)
{
	for (size_t i = 0; i < state_running_count(state); i++) {
		const Wire__Operation *op = state_running_at(state, i);
		const Wire__Fence *called = state_get(state, WIRE__TABLE__TABLE_FENCE, op->device);

		if (called && (op->kind != WIRE__OPERATION__KIND__FENCE_TEST ||
			       strcmp(fence_address(called), fence_address(fence)) == 0))
			return true;
	}
	return false;
}

static void cancel_call(struct device_checks *checks, struct update *update)
{
	if (checks->ask)
		update_cancel(update, checks->ask);
	checks->ask = 0;
}

static void note_answer(struct core *core, Wire__AgentReply__Code code)
{
	struct device_checks *checks = &core->executor->device_checks;
	struct device_check *check = idmap_get(&checks->devices, checks->device);

	check->says_off = code == WIRE__AGENT_REPLY__CODE__OFF;
	check->is_compared = false;
	if (check->says_off || code == WIRE__AGENT_REPLY__CODE__ON) {
		check->is_slow = core->now_ms >= checks->asked_ms + PATIENCE_MS;
		check->misses = 0;
	} else if (check->misses < MISSES_MAX && ++check->misses < MISSES_MAX) {
		check->again_ms = core->now_ms + REPEAT_MS;
	}
}

bool exec_device_check_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply)
{
	struct device_checks *checks = &core->executor->device_checks;

	if (!ask || ask != checks->ask)
		return false;
	checks->ask = 0;
	note_answer(core, reply ? reply->code : WIRE__AGENT_REPLY__CODE__FAILED);
	reconcile_queue_hear(&core->queue, TOPIC_HERE);
	return true;
}

/* A wrong "off" counts whichever node hears it, so this node repeats the question if it may. */
static void propose_test(struct core *core, const Wire__Fence *fence, uint32_t node,
			 struct update *update)
{
	Wire__FenceTest test = WIRE__FENCE_TEST__INIT;

	test.name = fence->name;
	test.node = node;
	if (node == core->node)
		test.executor = caller_for(core, fence, node, node);
	core_propose_body(core, &test.base, update);
}

/* Proposes once what the last call has found, if that is news. True: it must wait a moment. */
static bool report(struct core *core, const Wire__Fence *fence, struct device_check *check,
		   struct update *update)
{
	struct device_checks *checks = &core->executor->device_checks;
	Wire__DeviceCheck found = WIRE__DEVICE_CHECK__INIT;
	bool is_news = fence->silent_to ? !check->misses : check->misses == MISSES_MAX;

	if (check->is_compared)
		return false;
	if ((is_news || check->says_off) &&
	    core_said_lately(core, &checks->said_ms, &checks->said_epoch, REPEAT_MS, update))
		return true;
	check->is_compared = true;
	found.device = fence->id;
	found.silent = check->misses != 0;
	if (is_news)
		core_propose_body(core, &found.base, update);
	if (check->says_off && core_in_ring(core, check->node))
		propose_test(core, fence, check->node, update);
	return false;
}

/* first_ms: after so long a device that is new here gets its first call. */
static void check_device(struct core *core, const Wire__Fence *fence, uint64_t first_ms,
			 uint64_t every_ms, struct update *update)
{
	struct device_checks *checks = &core->executor->device_checks;
	struct device_check *check = idmap_get(&checks->devices, fence->id);
	uint64_t due_ms;

	if (!is_checked_here(core, fence))
		return;
	if (!check) {
		check = mem_new(struct device_check);
		check->due_ms = core->now_ms + first_ms;
		check->is_compared = true;
		idmap_put(&checks->devices, fence->id, check);
	}
	if (is_called(core->state, fence) || report(core, fence, check, update) || checks->ask)
		return;
	due_ms = check->again_ms ?: check->due_ms;
	if (due_ms < checks->yield_until_ms)
		due_ms = checks->yield_until_ms;
	if (core->now_ms < due_ms) {
		update_wake(update, due_ms);
		return;
	}
	/* A call that comes late keeps its place in the period. */
	if (core->now_ms >= check->due_ms)
		check->due_ms += ((core->now_ms - check->due_ms) / every_ms + 1) * every_ms;
	check->again_ms = 0;
	checks->asked_ms = core->now_ms;
	checks->device = fence->id;
	choose_outlet(core, fence, check);
	checks->ask =
		core_ask_fence(core, fence, check->node, WIRE__FENCE_CALL__ACTION__STATUS, update);
}

/* The call that decides gets the agent's full time, so a slow device is never called silent. */
static void watch_call(struct core *core, struct update *update)
{
	struct device_checks *checks = &core->executor->device_checks;
	const struct device_check *check = idmap_get(&checks->devices, checks->device);

	if (!checks->ask)
		return;
	if (is_called(core->state,
		      state_get(core->state, WIRE__TABLE__TABLE_FENCE, checks->device))) {
		cancel_call(checks, update);
	} else if (check->is_slow || check->misses + 1 >= MISSES_MAX) {
		return;
	} else if (core->now_ms >= checks->asked_ms + PATIENCE_MS) {
		cancel_call(checks, update);
		note_answer(core, WIRE__AGENT_REPLY__CODE__FAILED);
	} else {
		update_wake(update, checks->asked_ms + PATIENCE_MS);
	}
}

static void forget_devices(struct core *core, bool all, struct update *update)
{
	struct device_checks *checks = &core->executor->device_checks;
	uint64_t id;

	for (size_t i = idmap_count(&checks->devices); i-- > 0;) {
		idmap_at(&checks->devices, i, &id);
		if (!all &&
		    is_checked_here(core, state_get(core->state, WIRE__TABLE__TABLE_FENCE, id)))
			continue;
		if (id == checks->device)
			cancel_call(checks, update);
		free(idmap_remove(&checks->devices, id));
	}
}

/*
 * The devices take turns, so that a slow one keeps no other unchecked. Their calls are spread over
 * the period, because several records may name one device.
 */
static void check_devices(struct core *core, uint64_t every_ms, struct update *update)
{
	const struct device_checks *checks = &core->executor->device_checks;
	size_t n = state_count(core->state, WIRE__TABLE__TABLE_FENCE), first = 0;

	for (size_t i = 0; i < n; i++) {
		const Wire__Fence *fence = state_at(core->state, WIRE__TABLE__TABLE_FENCE, i);

		if (fence->id == checks->device)
			first = i + 1;
	}
	for (size_t i = 0; i < n; i++) {
		size_t at = (first + i) % n;

		check_device(core, state_at(core->state, WIRE__TABLE__TABLE_FENCE, at),
			     every_ms * (at + 1) / n, every_ms, update);
	}
}

void exec_run_device_checks(struct core *core, struct update *update)
{
	struct device_checks *checks = &core->executor->device_checks;
	uint64_t every_ms;

	if (!reconcile_queue_begin(core, RECONCILER_DEVICE_CHECKS, update))
		return;
	every_ms = state_setting_number(core->state, SET_FENCE_CHECK_S) * 1000;
	if (feature_level(core->state) < FEATURE_HALF_DEAD || core_is_disarmed(core, update))
		every_ms = 0;
	forget_devices(core, every_ms != checks->every_ms, update);
	checks->every_ms = every_ms;
	watch_call(core, update);
	if (every_ms)
		check_devices(core, every_ms, update);
	reconcile_queue_end(core, RECONCILER_DEVICE_CHECKS, update);
}

void exec_end_device_checks(struct core *core, struct update *update)
{
	struct device_checks *checks = &core->executor->device_checks;
	struct device_check *check;

	reconcile_queue_rest(core, RECONCILER_DEVICE_CHECKS);
	cancel_call(checks, update);
	/* The answer may have been that of a node which has just lost its power. */
	idmap_each (&checks->devices, i, check)
		check->is_compared = true;
}

void exec_device_checks_yield(struct core *core, struct update *update)
{
	cancel_call(&core->executor->device_checks, update);
	core->executor->device_checks.yield_until_ms = core->now_ms + YIELD_MS;
	reconcile_queue_hear(&core->queue, TOPIC_HERE);
}
