/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node looks whether it is still as it was when it was validated (baseline.h). */
#include "clusterd/core/executor_private.h"

#include "clusterd/core/cluster/baseline.h"
#include "wire/message.h"

enum {
	ASK_MS = 10000,		/* an agent has so long */
	AGAIN_MS = 60000,	/* until the second look at what is new, or after one that failed */
	LATER_MS = 3600000,
	REPEAT_MS = 5000,
};

void exec_baseline_free(struct executor *executor)
{
	wire_free(executor->measure.found);
}

static const Wire__Measure *measure_of(const struct core *core)
{
	return state_get(core->state, WIRE__TABLE__TABLE_MEASURE, core->node);
}

/* This node was validated, and has yet to say how it was. */
static bool is_due(const struct core *core, const Wire__Measure *measure)
{
	return measure->next_ms && measure->boot_id == core->boot_id;
}

/* While libvirt is away, or just begins, what it has would seem to be gone. */
static bool knows_itself(const struct core *core)
{
	const struct executor *executor = core->executor;
	const Wire__Node *self = core_self(core);

	if (!executor->agent_up || !executor->facts || !self)
		return false;
	return executor->facts->agent_ok ? executor->whole
					 : self->witness || executor->facts->no_libvirt;
}

/* ------------------------------------------------------------------ looking */

bool exec_baseline_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply)
{
	struct baseline_task *task = &core->executor->measure;
	const Wire__Measure *measure = measure_of(core);
	Wire__MeasureReport *found = NULL;

	if (!task->ask || task->ask != ask)
		return false;
	reconcile_queue_hear(&core->queue, TOPIC_HERE);
	task->ask = 0;
	task->looked_ms = core->now_ms;
	if (reply && reply->seen && measure && knows_itself(core))
		found = measure_report(measure, core->executor->facts, reply->seen,
				       is_due(core, measure));
	task->sure = found && task->found && wire_equal(&found->base, &task->found->base);
	wire_free(task->found);
	task->found = found;
	return true;
}

static void baseline_ask_probe(struct core *core, struct update *update)
{
	struct ask *ask = core_ask(core, AGENT_PROBE, ASK_MS, update);

	ask->request = wire_new(&wire__agent_request__descriptor);
	ask->request->deadline_ms = ASK_MS;
	ask->request->body_case = WIRE__AGENT_REQUEST__BODY_SURVEY;
	ask->request->survey = wire_new(&wire__survey__descriptor);
	ask->request->survey->subject = WIRE__SURVEY__SUBJECT__SETUP;
	core->executor->measure.ask = ask->id;
}

/* Are the findings about the present baseline, and complete? */
static bool is_current(const struct core *core, const Wire__Measure *measure)
{
	const Wire__MeasureReport *found = core->executor->measure.found;

	return found && found->at_ms == measure->at_ms &&
	       found->next_ms == (is_due(core, measure) ? measure->next_ms : 0);
}

static bool baseline_is_recorded(const struct core *core, const Wire__Measure *measure)
{
	return !is_due(core, measure) &&
	       baseline_has_changes(measure, core->executor->measure.found);
}

/*
 * A bridge that is made anew is away for a moment, and a program that is slow reports nothing: a
 * finding counts when it is seen twice.
 */
static uint64_t baseline_pause_ms(const struct core *core, const Wire__Measure *measure)
{
	const struct baseline_task *task = &core->executor->measure;

	if (!task->found)
		return task->looked_ms ? AGAIN_MS : 0;
	if (is_current(core, measure))
		return task->sure || baseline_is_recorded(core, measure) ? LATER_MS : AGAIN_MS;
	/* The last report became the baseline. */
	return !is_due(core, measure) && task->found->next_ms == measure->at_ms ? LATER_MS : 0;
}

static void baseline_poll(struct core *core, const Wire__Measure *measure, struct update *update)
{
	uint64_t due_ms = core->executor->measure.looked_ms + baseline_pause_ms(core, measure);

	/* The daemon runs one probe at a time. */
	if (!knows_itself(core) || core->executor->last_words.ask)
		return;
	if (core->now_ms >= due_ms)
		baseline_ask_probe(core, update);
	else
		update_wake(update, due_ms);
}

/* ------------------------------------------------------------------ telling */

static bool baseline_needs_report(const struct core *core, const Wire__Measure *measure)
{
	return core->executor->measure.sure && is_current(core, measure) &&
	       !baseline_is_recorded(core, measure);
}

static void baseline_report_send(struct core *core, struct update *update)
{
	struct baseline_task *task = &core->executor->measure;

	if (core_said_lately(core, &task->said_ms, &task->said_epoch, REPEAT_MS, update))
		return;
	core_propose_body(core, &task->found->base, update);
}

void exec_run_baseline(struct core *core, struct update *update)
{
	const Wire__Measure *measure = measure_of(core);

	if (!reconcile_queue_begin(core, RECONCILER_MEASURE, update))
		return;
	if (measure && !core->executor->measure.ask && (measure->at_ms || is_due(core, measure))) {
		if (baseline_needs_report(core, measure))
			baseline_report_send(core, update);
		else
			baseline_poll(core, measure, update);
	}
	reconcile_queue_end(core, RECONCILER_MEASURE, update);
}
