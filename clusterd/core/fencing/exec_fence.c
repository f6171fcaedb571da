/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The fence calls that this node is to make. */
#include "clusterd/core/executor_private.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/fencing/isolation.h"
#include "clusterd/core/fencing/half_dead.h"
#include "clusterd/core/fencing/ordered_off.h"
#include "clusterd/core/fencing/power_test.h"
#include "clusterd/core/fencing/wrong_node.h"
#include "clusterd/core/volume/stranded.h"
#include "messages/fence.h"
#include "messages/half_dead.h"
#include "messages/survive.h"
#include "wire/message.h"

enum {
	REPEAT_MS = 1000,
	/* A heartbeat that has stopped is missed within that time. < CORE_FENCE_ANSWER_MS */
	DOUBT_MS = 8000,
	RENEW_MS = CORE_FENCE_ANSWER_MS - 2000,
	SAME_NODES_MS = 1000,	/* a round among the same nodes takes 10 to 100 ms */
};

void exec_fence_free(void *value)
{
	struct fence_task *fence = value;

	wire_free(fence->reply);
	free(fence);
}

/* Agents answer in their own words. Those that the core goes by become messages. */
static void restore_agent_message(char **text)
{
	static const char *const messages[] = { MSG_FENCE_OFF, MSG_FENCE_ON,
						MSG_FENCE_MARK_OFF_ASKED, MSG_FENCE_LATE };
	_cleanup_(buf_free) struct buf found = { 0 };

	for (size_t i = 0; i < ARRAY_SIZE(messages); i++)
		if (message_restore(*text, messages[i], &found)) {
			wire_set(text, buf_str(&found));
			return;
		}
}

Wire__AgentReply *exec_fence_answer(const Wire__AgentReply *reply)
{
	Wire__AgentReply *answer = reply ? wire_dup(&reply->base) : NULL;

	if (!answer)
		return NULL;
	restore_agent_message(&answer->text);
	for (size_t i = 0; i < answer->n_marks; i++)
		restore_agent_message(&answer->marks[i]->what);
	return answer;
}

static const char *plug_of(const Wire__Fence *fence, uint32_t node)
{
	for (size_t i = 0; i < fence->n_targets; i++)
		if (fence->targets[i]->node == node)
			return fence->targets[i]->plug;
	return "";
}

uint64_t core_ask_fence(struct core *core, const Wire__Fence *fence, uint32_t node,
			Wire__FenceCall__Action action, struct update *update)
{
	uint32_t timeout_s = fence->timeout_s ? fence->timeout_s
		: (uint32_t)state_setting_number(core->state, SET_FENCE_TIMEOUT_S);
	struct ask *ask = core_ask(core, AGENT_FENCE, timeout_s * 2000 + 5000, update);
	Wire__AgentRequest *request = wire_new(&wire__agent_request__descriptor);
	Wire__FenceCall *call = wire_new(&wire__fence_call__descriptor);

	call->action = action;
	wire_set(&call->agent, fence->agent);
	wire_set(&call->plug, plug_of(fence, node));
	wire_set(&call->node_name, node_name(core->state, node));
	call->timeout_ms = timeout_s * 1000;
	call->params = mem_new_array(Wire__Param *, fence->n_params);
	for (size_t i = 0; i < fence->n_params; i++)
		call->params[call->n_params++] = wire_dup(&fence->params[i]->base);
	request->deadline_ms = ask->deadline_ms;
	request->body_case = WIRE__AGENT_REQUEST__BODY_FENCE;
	request->fence = call;
	ask->request = request;
	ask->sealed = &fence->secret;
	ask->sealed_name = fence->name;
	return ask->id;
}

static bool is_off_reply(const Wire__AgentReply *reply)
{
	return reply && reply->code == WIRE__AGENT_REPLY__CODE__OFF;
}

static bool says_dead(const struct fence_task *task, const Wire__Operation *op)
{
	return op->kind == WIRE__OPERATION__KIND__FENCE && is_off_reply(task->reply);
}

/*
 * The device reports the node off, and others saw it write a moment ago: one of the two will
 * change.
 */
static bool off_report_is_in_doubt(const struct core *core, const struct fence_task *task,
				   const Wire__Operation *op)
{
	const Wire__Node *node = state_node(core->state, op->node);

	return says_dead(task, op) && node && node_is_beating(core->state, node);
}

/* ------------------------------------------------------------------ wrong node hit */

void exec_hear_probe(struct core *core, const Wire__Command *command, uint64_t epoch)
{
	struct fence_task *task;

	if (!command || command->body_case != WIRE__COMMAND__BODY_NOOP ||
	    command->request || command->node != core->node ||
	    command->boot_id != core->boot_id)
		return;
	idmap_each (&core->executor->fences, i, task)
		if (command->asked == task->op && epoch == task->probe_epoch) {
			task->probed_epoch = epoch;
			reconcile_queue_hear(&core->queue, TOPIC_HERE);
		}
}

/*
 * Corosync's token stops at a node that has no power. So a message sent once an entry of ours has
 * come around arrives only where all nodes now in the ring were there after the device had acted;
 * and if it has hit one of them, the epoch ends before that.
 */
static bool has_gone_around(struct core *core, struct fence_task *task, struct update *update)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__Noop noop = WIRE__NOOP__INIT;

	if (task->probed_epoch == core->standing.epoch)
		return true;
	if (task->probe_epoch != core->standing.epoch ||
	    core->now_ms >= task->probe_ms + REPEAT_MS) {
		task->probe_epoch = core->standing.epoch;
		task->probe_ms = core->now_ms;
		command.asked = task->op;
		command.body_case = WIRE__COMMAND__BODY_NOOP;
		command.noop = &noop;
		core_propose(core, &command, update);
	}
	update_wake(update, task->probe_ms + REPEAT_MS);
	return false;
}

/* A node that has just left the ring will be on record as lost in a moment. */
static bool is_all_told(const struct core *core, const Wire__Operation *op)
{
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);

		if (node->id != op->node && !core_in_ring(core, (uint32_t)node->id) &&
		    (core->seen_ring & vm_phase_bit((uint32_t)node->id)) &&
		    (node->state == WIRE__NODE__STATE__UP ||
		     node->state == WIRE__NODE__STATE__DAEMON_DOWN))
			return false;
	}
	return true;
}

/*
 * A test that finds a running node off ends all trust in the device. So a node that has just lost
 * its power must be on record as lost before that answer is.
 */
static bool awaits_verdict(struct core *core, struct fence_task *task, const Wire__Operation *op,
			   struct update *update)
{
	const Wire__Node *node = state_node(core->state, op->node);

	return op->kind == WIRE__OPERATION__KIND__FENCE_TEST && is_off_reply(task->reply) && node &&
	       node->state == WIRE__NODE__STATE__UP &&
	       (!has_gone_around(core, task, update) || !core_in_ring(core, op->node));
}

/* Why the device's "off" proves nothing: it may be that of another node. False: it does. */
static bool is_misfire(const struct core *core, const struct fence_task *task,
		       const Wire__Operation *op, struct buf *why)
{
	const Wire__Node *node = state_node(core->state, op->node), *hit = NULL;
	const Wire__Fence *fence = state_get(core->state, WIRE__TABLE__TABLE_FENCE, op->device);

	if (says_dead(task, op) && node && fence)
		hit = wrong_node_hit(core->state, node, fence, core->standing.ring & task->ring);
	if (hit)
		wrong_node_say(hit, fence,
			       !op->status_only && !message_is(task->reply->text, MSG_FENCE_OFF),
			       why);
	return hit != NULL;
}

/* ------------------------------------------------------------------ the result */

/*
 * A slow array shows late that a heartbeat has stopped, so only the second such answer counts
 * against the device. The incident has the last answer of each device.
 */
static bool was_in_doubt(const struct core *core, const Wire__Operation *op)
{
	const Wire__Incident *incident = incident_of(core->state, op->node);
	const Wire__Fence *fence = state_get(core->state, WIRE__TABLE__TABLE_FENCE, op->device);

	for (size_t i = 0; fence && incident && i < incident->n_tries; i++) {
		const Wire__IncidentTry *last = incident->tries[i];

		if (strcmp(last->device, fence->name) == 0 &&
		    (message_is(last->text, MSG_FENCE_IN_DOUBT) ||
		     message_is(last->text, MSG_FENCE_BEATS_ON)))
			return true;
	}
	return false;
}

/* Only OFF proves anything; ON is a good answer to a mere question. */
static void tell_fence(struct core *core, struct fence_task *task, const Wire__Operation *op,
		       struct update *update)
{
	const Wire__AgentReply *reply = task->reply;
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceResult result = WIRE__FENCE_RESULT__INIT;
	_cleanup_(buf_free) struct buf misfire = { 0 };
	bool in_doubt = off_report_is_in_doubt(core, task, op);
	bool is_other;

	if (says_dead(task, op) &&
	    (!has_gone_around(core, task, update) || !is_all_told(core, op)))
		return;
	if (awaits_verdict(core, task, op, update))
		return;
	is_other = is_misfire(core, task, op, &misfire);
	if (in_doubt && core->now_ms < task->over_ms + DOUBT_MS) {
		update_wake(update, task->over_ms + DOUBT_MS);
		return;
	}
	if (task->said_epoch == core->standing.epoch &&
	    core->now_ms < task->said_ms + REPEAT_MS) {
		update_wake(update, task->said_ms + REPEAT_MS);
		return;
	}
	task->said_epoch = core->standing.epoch;
	task->said_ms = core->now_ms;
	result.op = op->id;
	result.off = reply && reply->code == WIRE__AGENT_REPLY__CODE__OFF;
	result.off &= !in_doubt && !is_other;
	result.ok = result.off || (reply && reply->code == WIRE__AGENT_REPLY__CODE__ON &&
				   op->kind != WIRE__OPERATION__KIND__FENCE);
	result.unasked = task->instead != NULL || is_other ||
			 (in_doubt && !was_in_doubt(core, op));
	result.text = (char *)(task->instead                ? task->instead
			       : is_other                   ? buf_str(&misfire)
			       : in_doubt && result.unasked ? MSG_FENCE_IN_DOUBT
			       : in_doubt                   ? MSG_FENCE_BEATS_ON
			       : reply                      ? reply->text
							    : MSG_FENCE_NO_ANSWER);
	result.marks = reply ? reply->marks : NULL;
	result.n_marks = reply ? reply->n_marks : 0;
	command.body_case = WIRE__COMMAND__BODY_FENCE_RESULT;
	command.fence_result = &result;
	core_propose(core, &command, update);
}

/*
 * Are the conditions of the request still met? If the request is old, the device may have been told
 * already, and what it has hit may just be up again.
 */
static const char *reason_not_to_try(const struct core *core, const Wire__Operation *op)
{
	if (core_clock_ms(core) >= op->clock_ms + CORE_FENCE_ANSWER_MS)
		return MSG_FENCE_NOT_HEARD;
	if (power_test_may_hit_vm(core->state, op->node))
		return MSG_FENCE_VM_THERE;
	for (size_t i = 0; i < state_count(core->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(core->state, WIRE__TABLE__TABLE_NODE, i);

		if (node->id != op->node &&
		    (node->state == WIRE__NODE__STATE__LOST ||
		     (node->state == WIRE__NODE__STATE__UP &&
		      !core_in_ring(core, (uint32_t)node->id))))
			return MSG_FENCE_OTHER_WENT;
	}
	return NULL;
}

static const Wire__Fence *device_to_ask(const struct core *core, const Wire__Operation *op)
{
	if (op->trial)
		return op->trial;
	return state_get(core->state, WIRE__TABLE__TABLE_FENCE, op->device);
}

/* Why the device is not to be asked, NULL if it is. Looked at once more, right before that. */
static const char *reason_not_to(const struct core *core, const Wire__Operation *op)
{
	const Wire__Node *node = state_node(core->state, op->node);

	if (!device_to_ask(core, op))
		return MSG_FENCE_DEVICE_GONE;
	if (op->kind == WIRE__OPERATION__KIND__SWITCH_TEST)
		return reason_not_to_try(core, op);
	if (op->kind != WIRE__OPERATION__KIND__FENCE)
		return NULL;
	if (op->half_dead &&
	    !half_dead_is_ripe(core->state, core->standing.ring, core_clock_ms(core), node))
		return MSG_ORDERED_STALE;
	if (op->ordered)
		return core_clock_ms(core) >= op->clock_ms + CORE_FENCE_ANSWER_MS ||
				       ordered_off_is_stale(core->state, op, core->standing.ring)
			       ? MSG_ORDERED_STALE
			       : NULL;
	if (stranded_owns(core->state, op))
		return core_clock_ms(core) < op->clock_ms + CORE_FENCE_ANSWER_MS &&
				       stranded_is_ripe(core->state, core->standing.ring, node)
			       ? NULL
			       : MSG_STRANDED_STALE;
	if (core_in_ring(core, op->node))
		return MSG_FENCE_CAME_BACK;
	if (!node || node->incarnation != op->incarnation ||
	    !node_may_be_fenced(node, op->status_only))
		return MSG_FENCE_NODE_OTHER;
	if (!op->status_only && !node_may_hold_managed(core->state, op->node) &&
	    !wrong_node_is_victim(core->state, node))
		return MSG_FENCE_NO_MANAGED;
	if (!op->status_only && half_is_lost(core->state, core->standing.ring) &&
	    incident_answer(core->state, op->node) != WIRE__INCIDENT__ANSWER__APPROVED)
		return MSG_FENCE_HALF_LOST;
	return NULL;
}

static Wire__FenceCall__Action action_of(const Wire__Operation *op)
{
	if (op->kind == WIRE__OPERATION__KIND__POWER_ON)
		return WIRE__FENCE_CALL__ACTION__ON;
	return op->status_only ? WIRE__FENCE_CALL__ACTION__STATUS
			       : WIRE__FENCE_CALL__ACTION__OFF_VERIFIED;
}

static void begin_fence(struct core *core, struct fence_task *task, const Wire__Operation *op,
			struct update *update)
{
	task->instead = reason_not_to(core, op);
	if (task->instead) {
		task->over = true;
		task->over_ms = core->now_ms;
	} else
		task->ask = core_ask_fence(core, device_to_ask(core, op), op->node, action_of(op),
					   update);
}

/* The device is told nothing more, as its work is not wanted any longer. */
static void drop_fence(struct core *core, struct fence_task *task, struct update *update)
{
	if (task->ask && !task->over)
		update_cancel(update, task->ask);
	if (task->renewal)
		update_cancel(update, task->renewal);
	exec_fence_free(idmap_remove(&core->executor->fences, task->op));
}

/*
 * The node is in the ring again, so its death is not needed any more. The device may still do what
 * it was told already.
 */
static void fence_spare_node(struct core *core, struct fence_task *task, struct update *update)
{
	update_cancel(update, task->ask);
	task->over = true;
	task->over_ms = core->now_ms;
	task->instead = MSG_FENCE_SPARED;
}

/*
 * A power test stops the ring until Corosync gives the node up, which with many nodes takes longer
 * than an answer holds. So the device is asked meanwhile whether the node is still off.
 */
static void renew_test_answer(struct core *core, struct fence_task *task,
			      const Wire__Operation *op, struct update *update)
{
	const Wire__Fence *fence = state_get(core->state, WIRE__TABLE__TABLE_FENCE, op->device);

	if (op->kind != WIRE__OPERATION__KIND__SWITCH_TEST || !fence || task->renewal ||
	    !is_off_reply(task->reply) || task->over_epoch != core->standing.epoch)
		return;
	if (core->now_ms < task->over_ms + RENEW_MS)
		update_wake(update, task->over_ms + RENEW_MS);
	else
		task->renewal = core_ask_fence(core, fence, op->node,
					       WIRE__FENCE_CALL__ACTION__STATUS, update);
}

void exec_fence_renewed(const struct core *core, struct fence_task *task,
			const Wire__AgentReply *reply)
{
	task->renewal = 0;
	if (is_off_reply(reply))
		task->over_ms = core->now_ms;
	else
		task->over_epoch = 0;
	if (reply && reply->code == WIRE__AGENT_REPLY__CODE__ON) {
		wire_free(steal_ptr(task->reply));
		task->instead = MSG_FENCE_ON;
	}
}

static void run_fence(struct core *core, const Wire__Operation *op, struct update *update)
{
	struct fence_task *task = idmap_get(&core->executor->fences, op->id);
	bool is_of_member = op->ordered || stranded_owns(core->state, op);

	/* The verdict that the node is lost will end the operation. */
	if (is_of_member && !core_in_ring(core, op->node))
		return;
	if (task)
		renew_test_answer(core, task, op, update);
	if (task && task->renewal && core->now_ms >= task->over_ms + CORE_FENCE_ANSWER_MS)
		return;
	/* No epoch was open for long, and the machine may be on again: its device is asked anew. */
	if (task && task->over && core->now_ms >= task->over_ms + CORE_FENCE_ANSWER_MS) {
		drop_fence(core, task, update);
		task = NULL;
	}
	if (!task) {
		task = mem_new(struct fence_task);
		task->op = op->id;
		task->node = op->node;
		task->ring = core->standing.ring;
		task->restless = op->ordered ? vm_phase_bit(op->node) : 0;
		idmap_put(&core->executor->fences, op->id, task);
		begin_fence(core, task, op, update);
	}
	task->members = core->standing.members;
	task->closed_ms = 0;
	if (!task->over && op->kind == WIRE__OPERATION__KIND__FENCE && !op->status_only &&
	    !is_of_member && core_in_ring(core, op->node))
		fence_spare_node(core, task, update);
	if (task->over) {
		update_wake(update, task->over_ms + CORE_FENCE_ANSWER_MS);
		tell_fence(core, task, op, update);
	}
}

static bool to_be_made(const struct core *core, const Wire__Operation *op)
{
	return op->outcome == WIRE__OPERATION__OUTCOME__RUNNING && op->to == core->node &&
	       (op->kind == WIRE__OPERATION__KIND__FENCE ||
		op->kind == WIRE__OPERATION__KIND__FENCE_TEST ||
		op->kind == WIRE__OPERATION__KIND__POWER_ON ||
		/*
		 * An executor that has just booted may be the one that the device has switched off.
		 */
		(core_self(core) && power_test_is_asked(core->state, op)));
}

/*
 * Another node may have found the node off meanwhile, and it may have booted and run guests again:
 * an order to cut its power that is still under way would strike it then.
 */
static void forget_fences(struct core *core, struct update *update)
{
	const struct idmap *fences = &core->executor->fences;

	for (size_t i = idmap_count(fences); i-- > 0;) {
		struct fence_task *task = idmap_at(fences, i, NULL);
		const Wire__Operation *op = state_operation(core->state, task->op);

		if (!op || op->node != task->node || !to_be_made(core, op))
			drop_fence(core, task, update);
	}
}

/*
 * Each lost token starts a round, also among the same nodes. If each of them ended the call, a slow
 * device would never finish on a bad network.
 */
static bool fence_outlasts_round(const struct core *core, struct fence_task *task,
				 struct update *update)
{
	if (core->leave_ms || update->leave != LEAVE_NO ||
	    ((core->standing.members ^ task->members) & ~task->restless) ||
	    core->standing.ring != task->ring)
		return false;
	if (!task->closed_ms)
		task->closed_ms = core->now_ms;
	if (core->now_ms >= task->closed_ms + SAME_NODES_MS)
		return false;
	update_wake(update, task->closed_ms + SAME_NODES_MS);
	return true;
}

void exec_end_fences(struct core *core, struct update *update)
{
	const struct idmap *fences = &core->executor->fences;

	reconcile_queue_rest(core, RECONCILER_FENCES);
	for (size_t i = idmap_count(fences); i-- > 0;) {
		struct fence_task *task = idmap_at(fences, i, NULL);

		/* One of two nodes now calls the device, which may take only one session. */
		if (task->renewal && state_cluster(core->state)->n_voters == 2) {
			update_cancel(update, task->renewal);
			task->renewal = 0;
		}
		/* An answer that has just come may still be reported when the next epoch opens. */
		if (!task->over && !fence_outlasts_round(core, task, update))
			drop_fence(core, task, update);
	}
}

/* A stranded node that reads of its own power-off is the proof that its device is wrong. */
static void deny_being_off(struct core *core, struct update *update)
{
	Wire__NodeStranded body = WIRE__NODE_STRANDED__INIT;
	const Wire__Node *self = core_self(core);

	if (!self || !stranded_is_leaving(self) || !self->stranded->reported_off ||
	    core_said_lately(core, &core->executor->denied_ms, &core->executor->denied_epoch,
			     RENEW_MS, update))
		return;
	body.node = core->node;
	body.runs_on = true;
	core_propose_body(core, &body.base, update);
}

void exec_run_fences(struct core *core, struct update *update)
{
	if (!reconcile_queue_begin(core, RECONCILER_FENCES, update))
		return;
	deny_being_off(core, update);
	forget_fences(core, update);
	for (size_t i = 0; i < state_running_count(core->state); i++) {
		const Wire__Operation *op = state_running_at(core->state, i);

		if (to_be_made(core, op))
			run_fence(core, op, update);
	}
	reconcile_queue_end(core, RECONCILER_FENCES, update);
}
