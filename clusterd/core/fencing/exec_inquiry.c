/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's part in inquiries (inquiry.h): its own last words, and the event logs of others. */
#include "clusterd/core/executor_private.h"

#include <string.h>

#include "clusterd/core/fencing/inquiry.h"
#include "messages/cause.h"
#include "wire/message.h"

enum {
	WORDS_MS = 30000,
	/* ipmitool walks through the whole log to reach its end. */
	BMC_MS = 90000,
	/* A BMC logs some events late, and a node that is switched on again goes first. */
	BMC_AFTER_MS = 10000,
	/* Corosync has given a silent node up by then, unless its token timeout was raised. */
	YIELD_MS = 30000,
	MISSES_MAX = 3,
	AGAIN_MS = 10000,
	REPEAT_MS = 5000,
};

void exec_inquiry_free(struct executor *executor)
{
	wire_free(executor->last_words.found);
	wire_free(executor->bmc_log.found);
}

static void cancel_ask(struct inquiry_task *task, struct update *update)
{
	if (task->ask)
		update_cancel(update, task->ask);
	task->ask = 0;
}

/* Turns to that incident, which is not asked about before due_ms; NULL: to none. */
static void turn_to(struct inquiry_task *task, const Wire__Incident *incident, uint64_t due_ms,
		    struct update *update)
{
	uint64_t id = incident ? incident->id : 0;

	if (task->incident == id)
		return;
	cancel_ask(task, update);
	wire_free(task->found);
	*task = (struct inquiry_task){ .incident = id,
				       .due_ms = due_ms > task->due_ms ? due_ms : task->due_ms };
}

static Wire__Inquiry *inquiry_of(const Wire__Incident *incident)
{
	Wire__Inquiry *inquiry = wire_new(&wire__inquiry__descriptor);

	wire_set(&inquiry->boot, incident->boot);
	inquiry->booted_ms = incident->booted_ms;
	inquiry->lost_ms = inquiry->failed_ms = incident->lost_ms;
	if (incident->notice_ms < incident->lost_ms)
		inquiry->failed_ms -= incident->notice_ms;
	return inquiry;
}

static Wire__Excerpt *unread(void)
{
	Wire__Excerpt *excerpt = wire_new(&wire__excerpt__descriptor);

	wire_set(&excerpt->why, "the agent that reads it gave no answer");
	return excerpt;
}

/* Proposes what was found. True: there is nothing yet, and it is time to ask. */
static bool is_to_ask(struct core *core, struct inquiry_task *task, struct update *update)
{
	if (task->found) {
		task->found->incident = task->incident;
		if (!core_said_lately(core, &task->said_ms, &task->said_epoch, REPEAT_MS, update))
			core_propose_body(core, &task->found->base, update);
		return false;
	}
	if (!task->ask && core->now_ms < task->due_ms)
		update_wake(update, task->due_ms);
	return !task->ask && core->now_ms >= task->due_ms;
}

/* ------------------------------------------------------------------ last words */

static const Wire__Incident *incident_without_words(const struct core *core)
{
	for (size_t i = state_count(core->state, WIRE__TABLE__TABLE_INCIDENT); i-- > 0;) {
		const Wire__Incident *incident =
			state_at(core->state, WIRE__TABLE__TABLE_INCIDENT, i);

		if (incident->node == core->node && inquiry_awaits_words(core->state, incident) &&
		    strcmp(incident->boot, core_self(core)->kernel_boot_id) != 0)
			return incident;
	}
	return NULL;
}

static void run_words(struct core *core, struct update *update)
{
	struct inquiry_task *task = &core->executor->last_words;
	const Wire__Incident *incident = incident_without_words(core);
	struct ask *ask;

	turn_to(task, incident, 0, update);
	if (incident && !task->found && task->misses >= MISSES_MAX) {
		task->found = wire_new(&wire__inquiry_report__descriptor);
		task->found->last_words = wire_new(&wire__last_words__descriptor);
		task->found->last_words->pstore = unread();
		task->found->last_words->journal = unread();
	}
	/* The daemon runs one probe at a time. */
	if (!incident || !is_to_ask(core, task, update) || core->executor->measure.ask)
		return;
	ask = core_ask(core, AGENT_PROBE, WORDS_MS, update);
	ask->request = wire_new(&wire__agent_request__descriptor);
	ask->request->deadline_ms = WORDS_MS;
	ask->request->body_case = WIRE__AGENT_REQUEST__BODY_INQUIRY;
	ask->request->inquiry = inquiry_of(incident);
	task->ask = ask->id;
}

/* ------------------------------------------------------------------ the BMC */

static uint32_t first_caller(const struct core *core, const Wire__Fence *fence)
{
	for (uint32_t node = 1; node <= 64; node++)
		if (exec_can_call(core, fence, node))
			return node;
	return 0;
}

/* A BMC takes few sessions, so its log waits while any device is called, or may be soon. */
static bool fencing_goes_first(const struct core *core, const Wire__Incident *incident)
{
	const Wire__Node *node = state_node(core->state, incident->node);

	for (size_t i = 0; i < state_running_count(core->state); i++)
		if (((const Wire__Operation *)state_running_at(core->state, i))->device)
			return true;
	return node->state != WIRE__NODE__STATE__OFF && !core_in_ring(core, incident->node);
}

static const Wire__Incident *incident_without_log(const struct core *core,
						  const Wire__Fence **ret_fence)
{
	for (size_t i = state_count(core->state, WIRE__TABLE__TABLE_INCIDENT); i-- > 0;) {
		const Wire__Incident *incident =
			state_at(core->state, WIRE__TABLE__TABLE_INCIDENT, i);
		const Wire__Fence *fence = inquiry_due_bmc(core->state, incident);

		if (fence && first_caller(core, fence) == core->node &&
		    !fencing_goes_first(core, incident)) {
			*ret_fence = fence;
			return incident;
		}
	}
	return NULL;
}

static void ask_bmc(struct core *core, const Wire__Incident *incident, const Wire__Fence *fence,
		    struct update *update)
{
	struct ask *ask;

	core->executor->bmc_log.ask = core_ask_fence(core, fence, incident->node,
						     WIRE__FENCE_CALL__ACTION__EVENT_LOG, update);
	ask = &update->asks[update->asks_n - 1];
	ask->request->fence->inquiry = inquiry_of(incident);
	ask->request->fence->timeout_ms = BMC_MS;
	ask->request->deadline_ms = ask->deadline_ms = BMC_MS + 5000;
}

static void run_bmc(struct core *core, struct update *update)
{
	struct inquiry_task *task = &core->executor->bmc_log;
	const Wire__Fence *fence = NULL;
	const Wire__Incident *incident = incident_without_log(core, &fence);

	/* The second question is one of its own, even if it is due at once. */
	if (incident && task->is_second != (incident->bmc_log != NULL))
		turn_to(task, NULL, 0, update);
	turn_to(task, incident, core->now_ms + BMC_AFTER_MS, update);
	if (!incident)
		return;
	task->is_second = incident->bmc_log != NULL;
	if (!task->found && task->misses) {
		task->found = wire_new(&wire__inquiry_report__descriptor);
		task->found->bmc_log = wire_new(&wire__bmc_log__descriptor);
		task->found->bmc_log->entries = unread();
	}
	if (task->found)
		wire_set(&task->found->bmc_log->device, fence->name);
	if (is_to_ask(core, task, update))
		ask_bmc(core, incident, fence, update);
}

void exec_inquiry_yield(struct core *core, struct update *update)
{
	cancel_ask(&core->executor->bmc_log, update);
	core->executor->bmc_log.due_ms = core->now_ms + YIELD_MS;
	reconcile_queue_hear(&core->queue, TOPIC_HERE);
}

/* ------------------------------------------------------------------ both */

bool exec_inquiry_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply)
{
	struct executor *executor = core->executor;
	bool is_log = ask == executor->bmc_log.ask;
	struct inquiry_task *task = is_log ? &executor->bmc_log : &executor->last_words;
	const Wire__InquiryReport *found = reply ? reply->found : NULL;

	if (!ask || ask != task->ask)
		return false;
	reconcile_queue_hear(&core->queue, TOPIC_HERE);
	task->ask = 0;
	task->due_ms = core->now_ms + AGAIN_MS;
	if (found && (is_log ? found->bmc_log != NULL : found->last_words != NULL))
		task->found = wire_dup(&found->base);
	else
		task->misses++;
	return true;
}

void exec_run_inquiry(struct core *core, struct update *update)
{
	if (!reconcile_queue_begin(core, RECONCILER_INQUIRY, update))
		return;
	run_words(core, update);
	run_bmc(core, update);
	reconcile_queue_end(core, RECONCILER_INQUIRY, update);
}

void exec_end_inquiry(struct core *core, struct update *update)
{
	reconcile_queue_rest(core, RECONCILER_INQUIRY);
	turn_to(&core->executor->bmc_log, NULL, 0, update);
}
