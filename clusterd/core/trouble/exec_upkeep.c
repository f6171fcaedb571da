/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reports what the agent says of a guest's freeze and clock (agents/vm/trouble/upkeep.h). */
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/executor_private.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/trouble/guest_state.h"
#include "messages/guest.h"
#include "wire/utf8.h"

#define FREEZE(x) WIRE__VM__FREEZE__##x
#define SAYS(x) WIRE__VM_REPORT__WHAT__##x
#define SEVERITY(x) WIRE__EVENT__SEVERITY__##x

enum { REPORT_AGAIN_MS = 1000 };

static void propose_note(struct core *core, const Wire__Vm *vm, Wire__Event__Severity severity,
			 char *text, struct update *update)
{
	_cleanup_(freep) char *subject = mem_printf("vm %s", vm->name);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__Note note = WIRE__NOTE__INIT;

	note.severity = severity;
	note.subject = subject;
	note.text = text;
	command.body_case = WIRE__COMMAND__BODY_NOTE;
	command.note = &note;
	core_propose(core, &command, update);
}

void exec_upkeep_news(struct core *core, const Wire__Vm *vm, const Wire__GuestUpkeep *news)
{
	struct local_upkeep *upkeep;

	if (!vm)
		return;
	reconcile_queue_hear_vm(&core->queue, vm->id);
	upkeep = &executor_vm(core->executor, vm->id)->upkeep;
	upkeep->is_known = true;
	upkeep->freeze = news->freeze;
	if (!news->is_behind)
		return;
	free(upkeep->clock_failure);
	upkeep->clock_failure = mem_strdup(news->text);
}

static void tell_clock(struct vm_context *context)
{
	_cleanup_(freep) char *why = steal_ptr(context->local->upkeep.clock_failure), *text = NULL;

	if (!why)
		return;
	wire_text_line(why);
	text = *why ? mem_printf(MSG_VM_CLOCK_NOT_SET, why) : mem_printf(MSG_VM_CLOCK_NO_AGENT);
	propose_note(context->core, context->vm, *why ? SEVERITY(WARNING) : SEVERITY(INFO), text,
		     context->update);
}

static void tell_crash(struct vm_context *context)
{
	_cleanup_(freep) char *text = NULL;

	if (!context->local->upkeep.has_crashed)
		return;
	context->local->upkeep.has_crashed = false;
	text = mem_printf(MSG_VM_CRASHED_AND_RESET,
			  node_name(context->core->state, context->core->node));
	propose_note(context->core, context->vm, SEVERITY(WARNING), text, context->update);
}

/* No record can keep it yet. */
static void tell_freeze_by_event(struct vm_context *context)
{
	struct local_upkeep *upkeep = &context->local->upkeep;
	_cleanup_(freep) char *text = NULL;

	if (upkeep->noted == upkeep->freeze)
		return;
	upkeep->noted = upkeep->freeze;
	text = guest_state_say_freeze(upkeep->freeze, context->vm->name,
				      node_name(context->core->state, context->core->node));
	propose_note(context->core, context->vm,
		     upkeep->freeze == FREEZE(THAWED) ? SEVERITY(INFO) : SEVERITY(WARNING), text,
		     context->update);
}

/* It goes beside the reports of the phase, and so holds back its own repeats. */
static void report_freeze(struct vm_context *context)
{
	struct local_upkeep *upkeep = &context->local->upkeep;
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmReport report = WIRE__VM_REPORT__INIT;
	struct core *core = context->core;

	if (core->now_ms >= upkeep->again_ms) {
		upkeep->again_ms = core->now_ms + REPORT_AGAIN_MS;
		report.vm = context->vm->id;
		report.generation = context->vm->generation;
		report.what = upkeep->freeze == FREEZE(THAW_OWED) ? SAYS(THAW_OWED)
			      : upkeep->freeze == FREEZE(FROZEN)  ? SAYS(FROZEN)
								  : SAYS(THAWED);
		command.body_case = WIRE__COMMAND__BODY_VM_REPORT;
		command.vm_report = &report;
		core_propose(core, &command, context->update);
	}
	update_wake(context->update, upkeep->again_ms);
}

void exec_upkeep(struct vm_context *context)
{
	const struct local_upkeep *upkeep = &context->local->upkeep;

	tell_clock(context);
	tell_crash(context);
	if (!upkeep->is_known)
		return;
	if (feature_level(context->core->state) < FEATURE_GUEST_STATES)
		tell_freeze_by_event(context);
	else if (upkeep->freeze != context->vm->freeze)
		report_freeze(context);
}
