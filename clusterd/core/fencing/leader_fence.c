/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The leader decides whether and when a lost node is fenced, and records why not yet. It also looks
 * after the tests of fence devices. leader_retry.c chooses device and executor.
 */
#include "clusterd/core/leader_private.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/fencing/isolation.h"
#include "clusterd/core/fencing/power_test.h"
#include "clusterd/core/fencing/proof.h"
#include "clusterd/core/fencing/wrong_node.h"
#include "clusterd/core/state/cluster_clock.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/record_messages.h"
#include "clusterd/core/volume/stranded.h"
#include "messages/fence.h"
#include "messages/keys.h"
#include "messages/survive.h"
#include "wire/limits.h"
#include "wire/utf8.h"

/* A node has that many graces, however often it leaves the ring again before it has spoken. */
enum { GRACES_MAX = 3 };

/*
 * A node that is away for AWAY_MS may be gone for good. One that boots may test its memory first.
 */
enum { AWAY_MS = 5 * 60 * 1000, BOOTS_MS = 30 * 60 * 1000 };

/* A link that flaps takes it away once more: that is the same incident, and another grace. */
static uint64_t spared_again_ms(const struct core *core, const Wire__Node *node)
{
	const struct watched_node *watched = &core->leader->nodes[node->id];
	uint64_t grace_ms = isolation_grace_ms(core->state, node), clock_ms = core_clock_ms(core);
	uint64_t until_ms = watched->since_ms + grace_ms, most_ms;

	if (!watched->was_back || !grace_ms || core->now_ms >= until_ms)
		return 0;
	most_ms = incident_of(core->state, (uint32_t)node->id)->clock_ms + GRACES_MAX * grace_ms;
	if (clock_ms >= most_ms)
		return 0;
	return until_ms - core->now_ms < most_ms - clock_ms ? until_ms - core->now_ms
							    : most_ms - clock_ms;
}

bool leader_is_spared(struct core *core, const Wire__Node *node, struct update *update)
{
	uint64_t left_ms = isolation_left_ms(core->state, node, core_clock_ms(core));

	if (!left_ms)
		left_ms = spared_again_ms(core, node);
	if (left_ms)
		update_wake(update, core->now_ms + left_ms);
	return left_ms != 0;
}

bool leader_awaits_key(struct core *core, const Wire__Node *node, struct update *update)
{
	uint64_t from_ms =
		core->leader->nodes[node->id].since_ms + isolation_grace_ms(core->state, node);

	return incident_answer(core->state, (uint32_t)node->id) !=
		       WIRE__INCIDENT__ANSWER__APPROVED &&
	       !leader_lasted(core, core_key_search_until_ms(core, (uint32_t)node->id, from_ms), 0,
			      update);
}

static bool being_fenced(const struct core *core, uint32_t node, const Wire__Operation **ret_op)
{
	for (size_t i = 0; i < state_running_count(core->state); i++) {
		const Wire__Operation *op = state_running_at(core->state, i);

		if (op->kind == WIRE__OPERATION__KIND__FENCE && op->node == node) {
			*ret_op = op;
			return true;
		}
	}
	return false;
}

/* The text is compared as the record keeps it, so that it is proposed only once. */
static void note_held_back(struct core *core, const Wire__Node *node, struct watched_node *watched,
			   const char *why, struct update *update)
{
	_cleanup_(freep) char *kept = record_keep_text(why, feature_level(core->state));

	kept[wire_text_fit(kept, WIRE_STRING_MAX)] = '\0';
	wire_text_line(kept);
	if (strcmp(node->held_back, kept) != 0)
		leader_verdict(core, node, watched, node->state, node->reason, kept, node->left_out,
			       update);
}

/* A fence call whose executor is gone has no result; another node repeats it. */
static void end_orphaned_call(struct core *core, const Wire__Operation *op,
			      struct watched_node *watched, struct update *update)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceResult result = WIRE__FENCE_RESULT__INIT;

	if (leader_acts(core, op->to) ||
	    leader_proposed_lately(core, &watched->proposed_ms, update))
		return;
	result.op = op->id;
	result.text = (char *)MSG_FENCE_EXECUTOR_GONE;
	result.unasked = true;
	command.body_case = WIRE__COMMAND__BODY_FENCE_RESULT;
	command.fence_result = &result;
	core_propose(core, &command, update);
}

/*
 * Does a VM wait for this node, and for no node that is here? Returns the last log entry that has
 * to do with it: a look that began or that another node made; 0 if none waits.
 */
static uint64_t holds_up_since(const struct core *core, uint32_t node)
{
	const struct idmap *waiting = &core->leader->waiting;
	uint64_t since = 0;

	for (size_t i = 0; i < idmap_count(waiting); i++) {
		const Wire__Vm *vm;
		uint64_t missing, last, id;

		idmap_at(waiting, i, &id);
		vm = state_vm(core->state, id);
		last = vm->look > vm->looked_at ? vm->look : vm->looked_at;
		if (!location_check_awaited(vm) || last <= since)
			continue;
		missing = location_check_missing_now(core->state, leader_view(core), vm);
		if ((missing & vm_phase_bit(node)) && !(missing & core->standing.ring))
			since = last;
	}
	return since;
}

/* Could another node vote in the place of this one, if it were proven dead? */
static bool holds_up_vote(const struct core *core, const Wire__Node *node)
{
	return node->state == WIRE__NODE__STATE__LOST &&
	       state_voter(core->state, (uint32_t)node->id) &&
	       state_count(core->state, WIRE__TABLE__TABLE_NODE) >
		       state_cluster(core->state)->n_voters;
}

/*
 * Another machine may soon take its place, which wants a proof that it is off
 * (clusterd/core/cluster/apply_replace.c): an administrator should not have to confirm what its
 * device knows.
 */
static bool may_be_replaced(struct core *core, const Wire__Node *node,
			    const struct watched_node *watched, struct update *update)
{
	if (node->state == WIRE__NODE__STATE__LOST)
		return leader_lasted(core, watched->since_ms, AWAY_MS, update);
	return incident_may_be_on(core->state, node) && !node->rehearsal &&
	       leader_lasted(core, watched->since_ms, BOOTS_MS, update);
}

/*
 * A node that is not here cannot look. If it is off, nothing runs there: its device is asked, and
 * no more than that, for that a new VM could run there is no reason to cut its power; and neither
 * is a vote that another node could have. It is asked at once for each new reason, such as a device
 * that was added, and seldom after that, as waiting costs nothing.
 */
static void ask_whether_off(struct core *core, const Wire__Node *node, struct watched_node *watched,
			    struct update *update)
{
	static const uint64_t delays[] = { 0,	  2000,	  5000,	  10000, 30000,
					   60000, 120000, 300000, 600000 };
	uint64_t since = holds_up_since(core, (uint32_t)node->id);
	struct fence_attempt attempt;

	/* A proof that has grown old since it was asked for is a reason, too. */
	if (watched->too_old > since)
		since = watched->too_old;
	/* A node that was emptied and powered off is powered on only after this proof. */
	if (!since && (holds_up_vote(core, node) || may_be_replaced(core, node, watched, update) ||
		       (node->state == WIRE__NODE__STATE__LOST && stranded_was_ordered_off(node))))
		since = 1;
	if (!since || !node_may_be_fenced(node, true))
		return;
	since = leader_newest_device(core, (uint32_t)node->id, since);
	if (watched->asked_for != since) {
		watched->asked_for = since;
		watched->attempts = watched->retry_ms = 0;
	}
	attempt = leader_attempt(core, node, watched);
	/* The node may just be on its way back. */
	if (attempt.device &&
	    (node->state == WIRE__NODE__STATE__OFF ||
	     leader_lasted(core, watched->since_ms, LOOK_PATIENCE_MS, update)) &&
	    leader_lasted(core, watched->retry_ms, 0, update) &&
	    leader_begin_attempt(core, node, watched, &attempt, true, update))
		watched->retry_ms = core->now_ms +
				    leader_delay_ms(delays, ARRAY_SIZE(delays), watched->attempts);
}

static void note_no_device(struct core *core, const Wire__Node *node, struct watched_node *watched,
			   const Wire__Fence *wrong, struct update *update)
{
	char why[400];

	if (wrong && fence_is_inherited(wrong, (uint32_t)node->id))
		snprintf(why, sizeof(why), MSG_FENCE_HELD_INHERITED, wrong->name);
	else if (wrong)
		snprintf(why, sizeof(why), MSG_FENCE_HELD_WRONG, wrong->name);
	else
		snprintf(why, sizeof(why), MSG_FENCE_HELD_NO_DEVICE);
	note_held_back(core, node, watched, why, update);
}

/* Says how an administrator can answer, if the node has an open incident. */
static void say_answer(const struct core *core, const Wire__Node *node, bool now,
		       struct buf *answer)
{
	const Wire__Incident *incident = incident_of(core->state, (uint32_t)node->id);

	if (incident && incident->end == WIRE__INCIDENT__END__OPEN)
		buf_printf(answer, now ? MSG_FENCE_APPROVE_NOW : MSG_FENCE_APPROVE_ANYWAY,
			   (unsigned long long)incident->id);
}

static void note_half(struct core *core, const Wire__Node *node, struct watched_node *watched,
		      struct update *update)
{
	_cleanup_(buf_free) struct buf why = { 0 }, answer = { 0 };

	say_answer(core, node, false, &answer);
	buf_printf(&why, MSG_FENCE_HELD_HALF, buf_str(&answer));
	note_held_back(core, node, watched, buf_str(&why), update);
}

static void note_denied(struct core *core, const Wire__Node *node, struct watched_node *watched,
			struct update *update)
{
	const Wire__Incident *incident = incident_of(core->state, (uint32_t)node->id);
	char why[300];

	snprintf(why, sizeof(why), MSG_FENCE_HELD_DENIED, incident->who);
	note_held_back(core, node, watched, why, update);
}

static void note_disarmed(struct core *core, const Wire__Node *node, struct watched_node *watched,
			  struct update *update)
{
	char why[300];

	snprintf(why, sizeof(why), MSG_FENCE_HELD_DISARMED,
		 state_cluster(core->state)->disarm->who);
	note_held_back(core, node, watched, why, update);
}

static void note_rekey(struct core *core, const Wire__Node *node, struct watched_node *watched,
		       struct update *update)
{
	_cleanup_(buf_free) struct buf why = { 0 }, answer = { 0 };

	say_answer(core, node, true, &answer);
	buf_printf(&why, MSG_KEYS_FENCE_HELD, buf_str(&answer));
	note_held_back(core, node, watched, buf_str(&why), update);
}

/* The node's own device may be that of the node in a power test. */
static void note_tried(struct core *core, const Wire__Node *node, struct watched_node *watched,
		       const Wire__Node *tried, struct update *update)
{
	_cleanup_(buf_free) struct buf why = { 0 }, answer = { 0 };

	say_answer(core, node, false, &answer);
	buf_printf(&why, MSG_FENCE_HELD_TEST, tried->name, buf_str(&answer));
	note_held_back(core, node, watched, buf_str(&why), update);
}

/* The node that was hit is on again, or will be: its power would be cut once more. */
static void note_misfire(struct core *core, const Wire__Node *node, struct watched_node *watched,
			 const Wire__Node *hit, const Wire__Fence *fence, struct update *update)
{
	_cleanup_(buf_free) struct buf why = { 0 };

	buf_printf(&why, MSG_FENCE_HELD_MISFIRE, fence->name, hit->name, node->name);
	note_held_back(core, node, watched, buf_str(&why), update);
}

/* The same text for as long as nothing else is counted: each new one becomes an event. */
static void note_budget(struct core *core, const Wire__Node *node, struct watched_node *watched,
			const struct fence_budget *budget, struct update *update)
{
	_cleanup_(buf_free) struct buf why = { 0 }, answer = { 0 };
	char used[FENCE_BUDGET_SIZE];

	fence_budget_say(budget, used, sizeof(used));
	say_answer(core, node, true, &answer);
	buf_printf(&why, MSG_FENCE_HELD_BUDGET, used, buf_str(&answer));
	note_held_back(core, node, watched, buf_str(&why), update);
}

/*
 * Is the node's power to be cut, or its device only to be asked, because it may be off? Beyond the
 * budget that is until there is room again. Apply has the last word about the budget.
 */
static bool may_power_off(struct core *core, const Wire__Node *node, struct watched_node *watched,
			  const Wire__Fence *fence, struct update *update)
{
	Wire__Incident__Answer answer = incident_answer(core->state, (uint32_t)node->id);
	const Wire__Node *tried = power_test_in_doubt(core->state);
	const Wire__Node *hit = wrong_node_on_record(core->state, node, fence);
	struct fence_budget budget =
		fence_budget(core->state, cluster_clock_now(&core->elapsed, core->now_ms));

	if (answer == WIRE__INCIDENT__ANSWER__APPROVED)
		return true;
	if (answer == WIRE__INCIDENT__ANSWER__DENIED) {
		note_denied(core, node, watched, update);
		return false;
	}
	if (tried) {
		note_tried(core, node, watched, tried, update);
		return false;
	}
	if (hit) {
		note_misfire(core, node, watched, hit, fence, update);
		return false;
	}
	if (half_is_lost(core->state, core->standing.ring)) {
		note_half(core, node, watched, update);
		return false;
	}
	if (leader_awaits_key(core, node, update)) {
		note_rekey(core, node, watched, update);
		return false;
	}
	if (fence_budget_left(&budget))
		return true;
	/* Fewer power-offs are counted then: there is room, or the text is another one. */
	if (budget.changes_ms)
		update_wake(update, cluster_clock_until(&core->elapsed, budget.changes_ms));
	note_budget(core, node, watched, &budget, update);
	return false;
}

/*
 * A power-off that is allowed begins at once, however long the pauses between questions have
 * become.
 */
static void power_off(struct core *core, const Wire__Node *node, struct watched_node *watched,
		      const struct fence_attempt *attempt, struct update *update)
{
	bool allowed;

	/* The node is on. A question to its device would only be in the way of the order. */
	if (leader_is_spared(core, node, update))
		return;
	allowed = may_power_off(core, node, watched, attempt->device, update);
	if (allowed && watched->only_asked)
		watched->attempts = watched->retry_ms = 0;
	watched->only_asked = !allowed;
	if (leader_lasted(core, watched->retry_ms, 0, update))
		leader_begin_attempt(core, node, watched, attempt, !allowed, update);
}

/*
 * VMs may wait for the node's death: its own, or those of a node in whose place it was switched
 * off.
 */
static bool holds_up_vms(const struct core *core, const Wire__Node *node)
{
	/* A soak's guests wait for the proof of its test: fence.budget is for the other VMs. */
	if (node->rehearsal && !power_test_may_hit_vm(core->state, (uint32_t)node->id))
		return wrong_node_is_victim(core->state, node);
	return wrong_node_is_victim(core->state, node) ||
	       node_may_hold_managed(core->state, (uint32_t)node->id);
}

void leader_fence(struct core *core, const Wire__Node *node, struct watched_node *watched,
		  struct update *update)
{
	const Wire__Halt *halt = state_cluster(core->state)->halt;
	const Wire__Operation *op;
	struct fence_attempt attempt;
	bool may_run_vms;

	if (being_fenced(core, (uint32_t)node->id, &op)) {
		end_orphaned_call(core, op, watched, update);
		return;
	}
	/* Once all VMs are off, the nodes are switched off, too. */
	if (watched->in_ring || (halt && halt->over))
		return;
	may_run_vms = node->state == WIRE__NODE__STATE__LOST && holds_up_vms(core, node);
	if (core_is_disarmed(core, update)) {
		if (may_run_vms)
			note_disarmed(core, node, watched, update);
		return;
	}
	/* Nothing of the cluster's can be running there: no reason to cut its power. */
	if (!may_run_vms) {
		ask_whether_off(core, node, watched, update);
		return;
	}
	attempt = leader_attempt(core, node, watched);
	if (!attempt.device && proof_needs_no_device(core->state, node))
		return;
	if (!attempt.device)
		note_no_device(core, node, watched, attempt.wrong, update);
	else
		power_off(core, node, watched, &attempt, update);
}

static bool awaits_executor(const struct core *core, const Wire__Operation *op)
{
	return op->kind == WIRE__OPERATION__KIND__FENCE_TEST || stranded_owns(core->state, op) ||
	       op->ordered || op->kind == WIRE__OPERATION__KIND__POWER_ON ||
	       power_test_is_asked(core->state, op);
}

static const char *executor_gone_reason(const Wire__Operation *op)
{
	switch (op->kind) {
	case WIRE__OPERATION__KIND__FENCE_TEST:
		return MSG_FENCE_TEST_EXECUTOR_GONE;
	case WIRE__OPERATION__KIND__SWITCH_TEST:
		return MSG_POWER_TEST_UNHEARD;
	case WIRE__OPERATION__KIND__FENCE:
		return MSG_STRANDED_UNHEARD;
	default:
		return MSG_FENCE_ON_EXECUTOR_GONE;
	}
}

/*
 * A test whose executor is gone has no result either, and can be asked for again. An executor that
 * is ready is not gone, even if its record does not say yet that it is up, as in a new cluster.
 */
void leader_tests(struct core *core, struct update *update)
{
	for (size_t i = 0; i < state_running_count(core->state); i++) {
		const Wire__Operation *op = state_running_at(core->state, i);
		Wire__Command command = WIRE__COMMAND__INIT;
		Wire__FenceResult result = WIRE__FENCE_RESULT__INIT;

		if (!awaits_executor(core, op) ||
		    (core_is_ready(core, op->to) && state_node(core->state, op->to)))
			continue;
		if (leader_proposed_lately(core, &core->leader->tests_ms, update))
			return;
		result.op = op->id;
		result.unasked = true;
		result.text = (char *)executor_gone_reason(op);
		command.body_case = WIRE__COMMAND__BODY_FENCE_RESULT;
		command.fence_result = &result;
		core_propose(core, &command, update);
	}
}
