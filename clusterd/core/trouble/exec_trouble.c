/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the signs of life of a guest on this node with its record, and reports what is due. */
#include <string.h>

#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/executor_private.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/trouble/ladder.h"
#include "messages/message.h"
#include "wire/utf8.h"

#define PULSE(x) WIRE__GUEST_PULSE__KIND__##x
#define SAYS(x) WIRE__GUEST_REPORT__WHAT__##x
#define TROUBLE(x) WIRE__TROUBLE__STATE__##x

enum { SAY_AGAIN_MS = 1000 };
/* A guest must not fill the log: of reports that it can cause, so many at once, then one in … */
enum { BUDGET_REPORTS = 10, BUDGET_EACH_MS = 60000 };
/* With the name of a node it has to fit into Trouble.capture. */
enum { CAPTURE_TEXT_MAX = 190 };

void exec_trouble_news(struct core *core, const Wire__Vm *vm, const Wire__GuestPulse *news)
{
	struct local_pulse *pulse;

	if (!vm)
		return;
	reconcile_queue_hear_vm(&core->queue, vm->id);
	pulse = &executor_vm(core->executor, vm->id)->pulse;
	if (pulse->kind != news->kind || pulse->fired != news->fired)
		pulse->kind_ms = core->now_ms;
	pulse->kind = news->kind;
	pulse->silent_ms = news->silent_ms;
	pulse->fired = news->fired;
	pulse->acted = news->acted;
	pulse->heard_ms = core->now_ms;
}

/* ------------------------------------------------------------------ signs */

static bool guest_runs(const struct local_vm *local)
{
	return local->state == WIRE__DOMAIN_NEWS__STATE__RUNNING && !local->job;
}

static bool is_paused_by_watchdog(const struct local_vm *local)
{
	return local->state == WIRE__DOMAIN_NEWS__STATE__PAUSED && !local->job && local->reason &&
	       strcmp(local->reason, "watchdog") == 0;
}

/* A silence from before its last pause says nothing. */
static bool guest_is_silent(const struct local_vm *local)
{
	return guest_runs(local) && local->pulse.kind == PULSE(SILENT) &&
	       local->pulse.heard_ms >= local->state_ms;
}

static bool has_fired_anew(const struct vm_context *context)
{
	uint64_t fired = context->local->pulse.fired;

	return fired && fired != ladder_trouble(context->vm)->fired;
}

/* Each rung needs a sign of now: the record alone may be from before a migration or a reboot. */
static bool still_hangs(const struct vm_context *context)
{
	const struct local_vm *local = context->local;

	if (is_paused_by_watchdog(local))
		return true;
	if (context->vm->trouble->by_watchdog)
		return guest_runs(local) && local->pulse.fired && !local->pulse.acted;
	return guest_is_silent(local);
}

static bool is_well_for_long(const struct vm_context *context)
{
	const Wire__Trouble *trouble = ladder_trouble(context->vm);
	const struct local_vm *local = context->local;
	const struct local_pulse *pulse = &local->pulse;
	uint64_t since_ms = local->state_ms > pulse->kind_ms ? local->state_ms : pulse->kind_ms;

	/* A guest with a watchdog need not have a guest agent. */
	if (!trouble->hangs || !guest_runs(local) ||
	    (trouble->by_watchdog ? pulse->kind == PULSE(SILENT) : pulse->kind != PULSE(ANSWERS)))
		return false;
	if (context->core->now_ms >= since_ms + LADDER_FORGET_MS)
		return true;
	update_wake(context->update, since_ms + LADDER_FORGET_MS);
	return false;
}

static Wire__GuestReport__What due_while_hung(const struct vm_context *context)
{
	const struct local_vm *local = context->local;

	if (guest_runs(local) && local->pulse.kind == PULSE(ANSWERS))
		return SAYS(ANSWERS);
	if (still_hangs(context) && ladder_next(context->vm, NULL) != RUNG_NONE)
		return SAYS(CLIMB);
	if (!guest_runs(local))
		return SAYS(NONE);
	if (context->vm->trouble->by_watchdog ? !still_hangs(context)
					      : local->pulse.kind == PULSE(CLOSED))
		return SAYS(CLOSED);
	return is_well_for_long(context) ? SAYS(WELL_FOR_LONG) : SAYS(NONE);
}

static Wire__GuestReport__What due_report(const struct vm_context *context)
{
	Wire__Trouble__State state = ladder_trouble(context->vm)->state;
	const struct local_vm *local = context->local;
	const struct local_pulse *pulse = &local->pulse;

	if (has_fired_anew(context) && pulse->acted)
		return SAYS(FIRED_AND_ACTED);
	if (state == TROUBLE(WELL) && pulse->kind == PULSE(CLOSED) && !has_fired_anew(context))
		return SAYS(CLOSED);
	if (!ladder_is_free(context->core->state, context->vm))
		return SAYS(NONE);
	if (state == TROUBLE(HUNG))
		return due_while_hung(context);
	/* A pause goes on record first: the advice in the event of the hang depends on it. */
	if (is_paused_by_watchdog(local) ? context->vm->seen == WIRE__VM__SEEN__SUSPENDED
					 : has_fired_anew(context) && guest_runs(local))
		return SAYS(FIRED);
	if (has_fired_anew(context))
		return SAYS(NONE);
	if (state == TROUBLE(UNWATCHED) && pulse->kind == PULSE(ANSWERS) && guest_runs(local))
		return SAYS(ANSWERS);
	if (state == TROUBLE(WELL) && guest_is_silent(local) &&
	    pulse->silent_ms >= ladder_timeout_s(context->vm) * UINT64_C(1000))
		return SAYS(SILENT);
	return is_well_for_long(context) ? SAYS(WELL_FOR_LONG) : SAYS(NONE);
}

/* ------------------------------------------------------------------ reports */

static bool pay_for_report(struct vm_context *context, Wire__GuestReport__What what)
{
	struct local_pulse *pulse = &context->local->pulse;
	uint64_t now_ms = context->core->now_ms, ahead_ms = (BUDGET_REPORTS - 1) * BUDGET_EACH_MS;

	if (what != SAYS(ANSWERS) && what != SAYS(FIRED) && what != SAYS(FIRED_AND_ACTED))
		return true;
	if (pulse->budget_ms > now_ms + ahead_ms) {
		update_wake(context->update, pulse->budget_ms - ahead_ms);
		return false;
	}
	pulse->budget_ms = (pulse->budget_ms > now_ms ? pulse->budget_ms : now_ms) + BUDGET_EACH_MS;
	return true;
}

static void report_guest(struct vm_context *context, Wire__GuestReport__What what, const char *text)
{
	struct local_pulse *pulse = &context->local->pulse;
	struct core *core = context->core;
	Wire__GuestReport report = WIRE__GUEST_REPORT__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;
	uint32_t climbed = ladder_trouble(context->vm)->climbed;
	uint64_t said[] = { what, climbed, context->vm->generation };
	uint64_t digest = digest_bytes(said, sizeof(said));
	bool is_repeat = pulse->said_digest == digest;

	if (is_repeat && pulse->said_epoch == core->standing.epoch &&
	    core->now_ms < pulse->said_ms + SAY_AGAIN_MS) {
		update_wake(context->update, pulse->said_ms + SAY_AGAIN_MS);
		return;
	}
	if ((!is_repeat || what == SAYS(FIRED_AND_ACTED)) && !pay_for_report(context, what))
		return;
	pulse->said_digest = digest;
	pulse->said_epoch = core->standing.epoch;
	pulse->said_ms = core->now_ms;
	report.vm = context->vm->id;
	report.generation = context->vm->generation;
	report.what = what;
	report.climbed = climbed;
	report.fired = pulse->fired;
	report.text = (char *)text;
	command.body_case = WIRE__COMMAND__BODY_GUEST_REPORT;
	command.guest_report = &report;
	core_propose(core, &command, context->update);
	update_wake(context->update, core->now_ms + SAY_AGAIN_MS);
}

/* Names the hang and the rung. */
static uint64_t capture_key(const Wire__Vm *vm)
{
	const Wire__Trouble *trouble = ladder_trouble(vm);
	uint64_t key[] = { trouble->found_ms, trouble->climbed, vm->generation };

	return digest_bytes(key, sizeof(key));
}

/* A capture is tried once: the guest's cure waits for it. */
static void report_capture(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_CAPTURE);
	_cleanup_(freep) char *text =
		message_cut(done && *done->text ? done->text : "its outcome is unknown",
			    CAPTURE_TEXT_MAX);

	wire_text_line(text);
	report_guest(context, SAYS(CLIMB), text);
}

bool exec_trouble(struct vm_context *context)
{
	const Wire__Vm *vm = context->vm;
	struct local_vm *local = context->local;
	Wire__GuestReport__What what;

	if (local->state == WIRE__DOMAIN_NEWS__STATE__ABSENT ||
	    feature_level(context->core->state) < FEATURE_TROUBLE)
		return false;
	if (local->slots[SLOT_CAPTURE].id &&
	    local->slots[SLOT_CAPTURE].generation == vm->generation)
		return true;
	if (!ladder_is_watched(vm))
		return false;
	if (ladder_trouble(vm)->state == TROUBLE(HUNG) &&
	    ladder_is_free(context->core->state, vm) &&
	    local->pulse.capture_for == capture_key(vm)) {
		report_capture(context);
		return false;
	}
	what = due_report(context);
	if (what == SAYS(CLIMB) && ladder_next(vm, NULL) == RUNG_CAPTURE) {
		local->pulse.capture_for = capture_key(vm);
		exec_ask_capture(context);
		return true;
	}
	if (what == SAYS(CLIMB) && ladder_next(vm, NULL) == RUNG_RESTART &&
	    !exec_may_restart(context, capture_key(vm)))
		return false;
	if (what != SAYS(NONE))
		report_guest(context, what, "");
	return false;
}
