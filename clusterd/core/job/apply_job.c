/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/job/apply_job.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/job/job.h"
#include "messages/job.h"
#include "wire/json.h"
#include "wire/limits.h"

#define OUTCOME(name) WIRE__OPERATION__OUTCOME__##name
#define SEVERITY(name) WIRE__EVENT__SEVERITY__##name

/* The event about the outcome that the job has now. */
static void tell_outcome(struct apply *apply, uint64_t id, const char *why)
{
	const Wire__Operation *op = state_operation(apply->state, id);
	const Wire__Node *node = state_node(apply->state, op->node);
	const char *where = node ? node->name : "a removed node";
	bool is_of_file = op->kind == WIRE__OPERATION__KIND__UPLOAD ||
			  op->kind == WIRE__OPERATION__KIND__FETCH;
	_cleanup_(freep) char *subject =
		text_valid_name(op->vm_name, WIRE_NAME_MAX)
			? mem_printf("%s %s", is_of_file ? "image" : "vm", op->vm_name)
			: mem_strdup("cluster");
	bool may_leave_off = op->kind == WIRE__OPERATION__KIND__REPLICA_SWITCH;
	char kind[WIRE_NAME_MAX] = "";

	wire_enum_word(&wire__operation__kind__descriptor, (int)op->kind, kind, sizeof(kind));
	if (op->outcome == OUTCOME(RUNNING))
		apply_event(apply, SEVERITY(INFO), id, subject, MSG_JOB_BACK, kind, where);
	else if (op->outcome == OUTCOME(DONE))
		apply_event(apply, SEVERITY(INFO), id, subject, MSG_JOB_DONE, kind, where);
	else if (op->outcome == OUTCOME(FAILED))
		apply_event(apply, SEVERITY(ERROR), id, subject, MSG_JOB_FAILED, kind, where, why);
	else if (op->outcome == OUTCOME(CANCELLED))
		apply_event(apply, may_leave_off ? SEVERITY(WARNING) : SEVERITY(INFO), id, subject,
			    MSG_JOB_CANCELLED, kind, where, why);
	else
		apply_event(apply, SEVERITY(WARNING), id, subject, MSG_JOB_UNKNOWN, kind, where,
			    why);
}

static void set_outcome(struct apply *apply, uint64_t id, Wire__Operation__Outcome outcome,
			bool is_lost, const char *why)
{
	Wire__Operation *op = apply_edit_operation(apply, id);

	op->outcome = outcome;
	op->job->lost = is_lost;
	op->ended_ms = outcome == OUTCOME(RUNNING) ? 0 : apply->command->time_ms;
	record_text(&op->text, why);
	apply_commit(apply, op);
	tell_outcome(apply, id, why);
}

static size_t count_running(const struct state *state)
{
	size_t n = 0;

	for (size_t i = 0; i < state_running_count(state); i++)
		n += job_is_running(state_running_at(state, i));
	return n;
}

static uint64_t add_job(struct apply *apply, const Wire__JobState *given)
{
	uint64_t id = apply_op_begin(apply, given->kind, NULL, apply->command->node, 0,
				     apply->command->who);
	Wire__Operation *op = apply_edit_operation(apply, id);
	Wire__Job job = WIRE__JOB__INIT;

	job.key = given->key;
	record_message((ProtobufCMessage **)&op->job, &job.base);
	record_text(&op->vm_name, given->subject);
	apply_commit(apply, op);
	return id;
}

/* A command repeats its state until it sees it recorded, so a repeat changes nothing. */
void apply_job_state(struct apply *apply)
{
	const Wire__JobState *given = apply->command->job_state;
	const Wire__Operation *op = job_with_key(apply->state, given->key);
	bool has_ended = given->outcome != OUTCOME(RUNNING), was_lost = op && op->job->lost;

	if (!*given->key || !*given->subject || given->kind < WIRE__OPERATION__KIND__IMPORT ||
	    given->kind > WIRE__OPERATION__KIND__FETCH) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_JOB_INVALID);
	} else if (op && !job_is_running(op) && !was_lost) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_JOB_ENDED, op->id);
	} else if (!op && !has_ended && count_running(apply->state) >= JOBS_MAX) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_JOB_TOO_MANY, JOBS_MAX);
	} else {
		apply->op = op ? op->id : add_job(apply, given);
		if (has_ended || was_lost)
			set_outcome(apply, apply->op, given->outcome, false, given->text);
	}
}

static bool check_running(struct apply *apply, uint64_t id)
{
	if (job_is_running(state_operation(apply->state, id)))
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_JOB_ENDED, id);
	return false;
}

/* Only the command knows whether it can still stop, so the job runs until it reports its end. */
void apply_job_cancel(struct apply *apply)
{
	uint64_t id = apply->command->job_cancel->operation;
	Wire__Operation *op;

	if (!check_running(apply, id))
		return;
	op = apply_edit_operation(apply, id);
	record_text(&op->job->cancelled_by, apply->command->who);
	record_textf(&op->text, MSG_JOB_CANCEL_ASKED, apply->command->who);
	apply_commit(apply, op);
	apply->op = id;
}

void apply_job_lost(struct apply *apply)
{
	const Wire__JobLost *lost = apply->command->job_lost;
	_cleanup_(freep) char *silent = mem_printf(MSG_JOB_SILENT, JOB_SILENCE_S);

	if (check_running(apply, lost->operation))
		set_outcome(apply, lost->operation, OUTCOME(UNKNOWN), true,
			    lost->node_off ? MSG_JOB_NODE_OFF : silent);
}
