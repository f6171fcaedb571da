/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of a power test (power_test.h). Any leader switches the node on again. */
#include "clusterd/core/leader_private.h"

#include "clusterd/core/fencing/isolation.h"
#include "clusterd/core/fencing/power_test.h"

enum {
	STAYS_MS = 60000,		/* a node still here so long after the order is on */
	REST_MS = 15000,		/* as in leader_power_on.c */
	AGAIN_MS = 30000,
};

/* Arms a wake-up for when the cluster's clock will be that. */
static bool has_come(const struct core *core, uint64_t clock_ms, struct update *update)
{
	uint64_t now_ms = core_clock_ms(core);

	if (now_ms < clock_ms)
		update_wake(update, core->now_ms + clock_ms - now_ms);
	return now_ms >= clock_ms;
}

static void power_test_propose_step(struct core *core, const Wire__Node *node,
				    struct watched_node *watched, bool gone, struct update *update)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__RehearsalStep step = WIRE__REHEARSAL_STEP__INIT;

	if (leader_proposed_lately(core, &watched->proposed_ms, update))
		return;
	step.node = (uint32_t)node->id;
	step.op = node->rehearsal->op;
	step.gone = gone;
	command.body_case = WIRE__COMMAND__BODY_REHEARSAL_STEP;
	command.rehearsal_step = &step;
	core_propose(core, &command, update);
}

static bool is_being_switched_on(const struct core *core, const Wire__Node *node)
{
	for (size_t i = 0; i < state_running_count(core->state); i++) {
		const Wire__Operation *op = state_running_at(core->state, i);

		if (op->kind == WIRE__OPERATION__KIND__POWER_ON && op->node == node->id)
			return true;
	}
	return false;
}

/* First by the device that has switched it off, then by each in turn. */
static void switch_on(struct core *core, const Wire__Node *node, struct watched_node *watched,
		      const Wire__Operation *op, struct update *update)
{
	struct fence_attempt attempt;

	if (is_being_switched_on(core, node) || !leader_lasted(core, watched->retry_ms, 0, update))
		return;
	watched->attempts = node->rehearsal->ons;
	attempt = leader_attempt(core, node, watched);
	if (op && op->device && (!node->rehearsal->ons || node->state == WIRE__NODE__STATE__UP))
		attempt.device = state_get(core->state, WIRE__TABLE__TABLE_FENCE, op->device);
	if (attempt.device && attempt.executor &&
	    leader_switch_on(core, node, watched, &attempt, update))
		watched->retry_ms = core->now_ms + AGAIN_MS;
}

/* All were there when it began. */
static bool other_is_missing(const struct core *core, const Wire__Node *node)
{
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *other = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);

		if (other != node && other->state == WIRE__NODE__STATE__LOST)
			return true;
	}
	return false;
}

/*
 * The node runs on. Its device may have switched another machine off, whatever it reports: that has
 * to be on again, and at once if it is a node. The test waits for it, as no node is fenced
 * meanwhile.
 */
static void power_test_node_stays_up(struct core *core, const Wire__Node *node,
				     struct watched_node *watched, const Wire__Operation *op,
				     struct update *update)
{
	const Wire__Rehearsal *rehearsal = node->rehearsal;
	bool is_missing = other_is_missing(core, node);

	if (node->state != WIRE__NODE__STATE__UP ||
	    (!has_come(core, rehearsal->told_ms + STAYS_MS, update) && !is_missing))
		return;
	if (op && op->device && (!rehearsal->ons || (is_missing && !rehearsal->on_ms)))
		switch_on(core, node, watched, op, update);
	else if (!is_missing)
		power_test_propose_step(core, node, watched, false, update);
}

void leader_power_test(struct core *core, const Wire__Node *node, struct watched_node *watched,
		       struct update *update)
{
	const Wire__Rehearsal *rehearsal = node->rehearsal;
	const Wire__Operation *op;
	uint64_t rest_ms;

	/* The device answers first, or its executor is known to be gone (leader_tests). */
	if (!rehearsal || !rehearsal->told_ms)
		return;
	if (has_come(core, rehearsal->until_ms, update)) {
		power_test_propose_step(core, node, watched, false, update);
		return;
	}
	op = state_operation(core->state, rehearsal->op);
	rest_ms = op && op->device ? REST_MS : RESETS_MS;
	if (watched->in_ring)
		power_test_node_stays_up(core, node, watched, op, update);
	else if (node->state == WIRE__NODE__STATE__LOST && rehearsal->off &&
		 !node_is_beating(core->state, node))
		power_test_propose_step(core, node, watched, true, update);
	else if ((node->state == WIRE__NODE__STATE__LOST ||
		  node->state == WIRE__NODE__STATE__OFF) &&
		 (!rehearsal->on_ms || has_come(core, rehearsal->on_ms + RESETS_MS, update)) &&
		 !state_cluster(core->state)->halt &&
		 leader_lasted(core, watched->since_ms, rest_ms, update))
		switch_on(core, node, watched, op, update);
}
