/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Asks each fence device for the power state every fence.check_s, so that a dead one does not count
 * as protection until it is needed. An answer proves nothing and is not recorded. If it differs
 * from the device's record, an ordinary test follows, and only that one changes the record.
 */
#include "clusterd/core/executor_private.h"

#include <stdlib.h>

#include "base/mem.h"
#include "clusterd/core/leader_private.h"
#include "clusterd/core/state/feature.h"

enum {
	/* The agent of a dead BMC needs 20 s to give up, and so does the test that follows. */
	PATIENCE_MS = 8000,
	REPEAT_MS = 1000,
};

/* The bits are those of nodes. */
struct device_check {
	uint64_t asked_ms;
	bool is_slow;		/* its last call took longer than PATIENCE_MS */
	bool has_failed;	/* at its last call */
	uint64_t suspected;	/* a good answer may end their failed tests */
	uint64_t untested;	/* their records have not been compared with the last answer */
};

static bool is_checkable(const struct core *core, const Wire__FenceTarget *target)
{
	const Wire__Node *node = state_node(core->state, target->node);

	return node && !node->rehearsal && core_in_ring(core, target->node) && !target->wrong_ms &&
	       !target->unswitched_ms;
}

/* The next node that acts, so that each node has about the same number of devices; 0: none. */
static uint32_t caller_for(const struct core *core, uint32_t node)
{
	for (uint32_t next = node % 64 + 1; next != node; next = next % 64 + 1)
		if (leader_acts(core, next))
			return next;
	return 0;
}

/* A PDU may take only one session, so it is asked for one outlet. NULL: not by this node. */
static const Wire__FenceTarget *target_checked_here(const struct core *core,
						    const Wire__Fence *fence)
{
	for (size_t i = 0; fence && i < fence->n_targets; i++)
		if (is_checkable(core, fence->targets[i]))
			return caller_for(core, fence->targets[i]->node) == core->node
				       ? fence->targets[i]
				       : NULL;
	return NULL;
}

/* Two records may name one device, so a call that switches anything goes before all checks. */
static bool is_called(const struct state *state, uint64_t device)
{
	for (size_t i = 0; i < state_running_count(state); i++) {
		const Wire__Operation *op = state_running_at(state, i);

		if (op->device == device ||
		    (op->device && op->kind != WIRE__OPERATION__KIND__FENCE_TEST))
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

static void note_answer(struct core *core, bool is_good)
{
	struct device_checks *checks = &core->executor->device_checks;
	struct device_check *check = idmap_get(&checks->devices, checks->device);
	uint64_t bit = vm_phase_bit(checks->node);

	check->is_slow = core->now_ms >= check->asked_ms + PATIENCE_MS;
	check->has_failed = !is_good;
	/* The other outlets are tested once for each change, because one may fail for good. */
	check->untested = is_good ? check->suspected : ~check->suspected | bit;
	check->suspected = is_good ? check->suspected & bit : UINT64_MAX;
}

bool exec_device_check_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply)
{
	struct device_checks *checks = &core->executor->device_checks;

	if (!ask || ask != checks->ask)
		return false;
	checks->ask = 0;
	note_answer(core, reply && reply->code == WIRE__AGENT_REPLY__CODE__ON);
	reconcile_queue_hear(&core->queue, TOPIC_HERE);
	return true;
}

/* True: a test is proposed, or will be in a moment. */
static bool propose_test(struct core *core, const Wire__Fence *fence, struct device_check *check,
			 struct update *update)
{
	struct device_checks *checks = &core->executor->device_checks;

	for (size_t i = 0; check->untested && i < fence->n_targets; i++) {
		const Wire__FenceTarget *target = fence->targets[i];
		Wire__FenceTest test = WIRE__FENCE_TEST__INIT;
		uint64_t bit = vm_phase_bit(target->node);

		/* A later failure, such as that of a power-off, is not for a check to end. */
		if (!check->has_failed && !target->failed_ms)
			check->suspected &= ~bit;
		if (!(check->untested & bit) || !is_checkable(core, target) ||
		    check->has_failed == (target->failed_ms != 0))
			continue;
		if (core_said_lately(core, &checks->said_ms, &checks->said_epoch, REPEAT_MS,
				     update))
			return true;
		check->untested &= ~bit;
		test.name = fence->name;
		test.node = target->node;
		test.executor = caller_for(core, target->node);
		core_propose_body(core, &test.base, update);
		return true;
	}
	check->untested = 0;
	return false;
}

static void check_device(struct core *core, const Wire__Fence *fence, uint64_t every_ms,
			 struct update *update)
{
	struct device_checks *checks = &core->executor->device_checks;
	struct device_check *check = idmap_get(&checks->devices, fence->id);
	const Wire__FenceTarget *target = target_checked_here(core, fence);

	if (!target)
		return;
	if (!check) {
		check = mem_new(struct device_check);
		check->asked_ms = core->now_ms;
		idmap_put(&checks->devices, fence->id, check);
	}
	if (is_called(core->state, fence->id) || propose_test(core, fence, check, update) ||
	    checks->ask)
		return;
	if (core->now_ms < check->asked_ms + every_ms) {
		update_wake(update, check->asked_ms + every_ms);
		return;
	}
	check->asked_ms = core->now_ms;
	checks->device = fence->id;
	checks->node = target->node;
	checks->ask =
		core_ask_fence(core, fence, target->node, WIRE__FENCE_CALL__ACTION__STATUS, update);
}

static void watch_call(struct core *core, struct update *update)
{
	struct device_checks *checks = &core->executor->device_checks;
	const struct device_check *check = idmap_get(&checks->devices, checks->device);

	if (!checks->ask)
		return;
	if (is_called(core->state, checks->device)) {
		cancel_call(checks, update);
	} else if (!check->is_slow && core->now_ms >= check->asked_ms + PATIENCE_MS) {
		cancel_call(checks, update);
		note_answer(core, false);
	} else if (!check->is_slow) {
		update_wake(update, check->asked_ms + PATIENCE_MS);
	}
}

static void forget_devices(struct core *core, bool all, struct update *update)
{
	struct device_checks *checks = &core->executor->device_checks;
	uint64_t id;

	for (size_t i = idmap_count(&checks->devices); i-- > 0;) {
		idmap_at(&checks->devices, i, &id);
		if (!all &&
		    target_checked_here(core, state_get(core->state, WIRE__TABLE__TABLE_FENCE, id)))
			continue;
		if (id == checks->device)
			cancel_call(checks, update);
		free(idmap_remove(&checks->devices, id));
	}
}

/* The devices take turns, so that a slow one keeps no other unchecked. */
static void check_devices(struct core *core, uint64_t every_ms, struct update *update)
{
	const struct device_checks *checks = &core->executor->device_checks;
	size_t n = state_count(core->state, WIRE__TABLE__TABLE_FENCE), first = 0;

	for (size_t i = 0; i < n; i++) {
		const Wire__Fence *fence = state_at(core->state, WIRE__TABLE__TABLE_FENCE, i);

		if (fence->id == checks->device)
			first = i + 1;
	}
	for (size_t i = 0; i < n; i++)
		check_device(core, state_at(core->state, WIRE__TABLE__TABLE_FENCE, (first + i) % n),
			     every_ms, update);
}

void exec_run_device_checks(struct core *core, struct update *update)
{
	uint64_t every_ms;

	if (!reconcile_queue_begin(core, RECONCILER_DEVICE_CHECKS, update))
		return;
	every_ms = state_setting_number(core->state, SET_FENCE_CHECK_S) * 1000;
	if (feature_level(core->state) < FEATURE_HALF_DEAD || core_is_disarmed(core, update))
		every_ms = 0;
	forget_devices(core, !every_ms, update);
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
		check->untested = 0;
}
