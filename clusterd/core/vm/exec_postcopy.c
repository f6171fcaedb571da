/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * This node's work in a migration by post-copy (migrate/README.md). Nothing here resumes a guest:
 * libvirt does that at the destination, and from then on the source's copy is older than the disks.
 */
#include <string.h>

#include "clusterd/core/executor_private.h"
#include "clusterd/core/vm/disk_pause.h"
#include "messages/vm.h"

#define STATE(x) WIRE__DOMAIN_NEWS__STATE__##x
#define CODE(x) WIRE__AGENT_REPLY__CODE__##x
#define CAUSE(x) WIRE__VM_REPORT__CAUSE__##x

enum {
	LOOK_MS = 1000,
	BLIND_MS = 5000, /* without a look for so long, nobody has tried to mend the stream */
	LAST_PAGES_MS = 10000, /* they may still be on their way when the source is gone */
	PROGRESS_MS = 5000,    /* for an agent that answers again to report the progress */
	LAST_LOOK_MS = 120000, /* long enough for a silent agent to be replaced */
};

static void end_copy(struct vm_context *context)
{
	exec_ask_once(context, SLOT_SIDE, ASK_KILL);
}

/* In a post-copy, a cancel only makes the agent look at the guest (DomCancel.only_look). */
static void ask_for_look(struct vm_context *context)
{
	exec_ask_once(context, SLOT_SIDE, ASK_CANCEL);
}

/* Counts only time in which this node could act. */
static bool has_waited(struct vm_context *context, uint64_t done, uint64_t limit_ms)
{
	struct local_postcopy *postcopy = &context->local->postcopy;
	uint64_t now_ms = context->core->now_ms;

	if (now_ms >= postcopy->looked_ms + LOOK_MS) {
		if (done != postcopy->done || now_ms > postcopy->looked_ms + BLIND_MS)
			postcopy->moved_ms = now_ms;
		postcopy->done = done;
		postcopy->looked_ms = now_ms;
	}
	update_wake(context->update, postcopy->looked_ms + LOOK_MS);
	return postcopy->looked_ms >= postcopy->moved_ms + limit_ms;
}

static uint64_t stall_limit_ms(const struct vm_context *context)
{
	return state_setting_number(context->core->state, SET_MIGRATION_POSTCOPY_STALL_S) * 1000;
}

static bool is_split(const struct local_vm *local)
{
	return local->reason && strncmp(local->reason, "postcopy", strlen("postcopy")) == 0;
}

/* It may be the agent that stalls. The daemon replaces one only if it owes an answer. */
static bool doubts_agent(const struct vm_context *context)
{
	const struct exec_done *look = exec_done(context, ASK_CANCEL);
	uint64_t due_ms = context->local->postcopy.moved_ms + stall_limit_ms(context);

	return context->local->state != STATE(RUNNING) && context->core->now_ms >= due_ms &&
	       (!look || look->at_ms < due_ms);
}

/* The limit is kept here, because any call of the agent may hang with the guest. */
static bool has_stalled(struct vm_context *context)
{
	const Wire__Progress *progress = core_progress(context->core, context->vm->id);
	const struct exec_done *look = exec_done(context, ASK_CANCEL);
	uint64_t sent = progress ? progress->done : 0, limit_ms = stall_limit_ms(context);

	if (context->local->state == STATE(RUNNING) || !has_waited(context, sent, limit_ms))
		return false;
	if (has_waited(context, sent, limit_ms + LAST_LOOK_MS))
		return true;
	return look && !doubts_agent(context) && context->core->now_ms >= look->at_ms + PROGRESS_MS;
}

/* News that the guest runs here may be old. Only the agent's answer shows that it never left. */
static void postcopy_source(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_MIGRATE);
	bool is_alone = !vm_holds(context->vm, context->vm->to);

	if (context->local->state == STATE(ABSENT))
		exec_report_absent(context, context->local->cause,
				   is_alone ? MSG_VM_POSTCOPY_BROKE : MSG_VM_HANDED_OVER);
	else if (done && done->code == CODE(RAN_ON))
		exec_report(context, WIRE__VM_REPORT__WHAT__MOVE_FAILED, CAUSE(HOPELESS),
			    done->text);
	else if (context->vm->phase == WIRE__VM__PHASE__GO ||
		 (is_alone && is_split(context->local)) ||
		 (done && done->code == CODE(HOPELESS)) || has_stalled(context))
		end_copy(context);
	else if (!exec_busy(context, SLOT_MAIN) && !exec_too_soon(context, ASK_MIGRATE))
		exec_ask_migrate(context);
	else if (doubts_agent(context))
		ask_for_look(context);
}

/* A copy that never ran is no proof that the source stood still. */
static bool has_run_and_is_whole(const struct local_vm *local)
{
	const char *reason = local->reason ? local->reason : "";

	if (local->job || is_split(local))
		return false;
	return local->state == STATE(RUNNING) ||
	       (local->state == STATE(PAUSED) &&
		(local->postcopy.has_run || disk_pause_by_disk(reason)));
}

/*
 * The guest runs here while its memory arrives, and may shut itself down. Until it has run, the
 * cause may be that of an earlier stay on this node.
 */
static void report_copy_gone(struct vm_context *context, const char *text)
{
	if (context->local->postcopy.has_run && context->local->cause == CAUSE(GUEST_SHUTDOWN))
		exec_report_absent(context, CAUSE(GUEST_SHUTDOWN), context->local->text);
	else
		exec_report_absent(context, CAUSE(INCOMING_LOST), text);
}

/*
 * The source is gone, but the last news of the copy may be old. A look may hang with the guest, so
 * a copy is ended after a limit. But only an answer proves that there is none.
 */
static bool stays_broken(struct vm_context *context)
{
	const struct exec_done *look = exec_done(context, ASK_CANCEL);

	if (!has_waited(context, 0, LAST_PAGES_MS))
		return false;
	if ((look && look->has_news) || exec_done(context, ASK_KILL))
		return true;
	if (context->local->state != STATE(ABSENT) && has_waited(context, 0, LAST_LOOK_MS))
		return true;
	ask_for_look(context);
	return false;
}

static void postcopy_destination(struct vm_context *context)
{
	struct local_vm *local = context->local;
	bool is_absent = local->state == STATE(ABSENT);

	local->postcopy.has_run |= local->state == STATE(RUNNING);
	if (context->vm->phase == WIRE__VM__PHASE__GO) {
		if (is_absent)
			report_copy_gone(context, MSG_VM_COPY_GONE);
	} else if (local->opened == DISKS_OTHER) {
		end_copy(context);
	} else if (has_run_and_is_whole(local)) {
		exec_report(context, WIRE__VM_REPORT__WHAT__READY, CAUSE(UNKNOWN), "");
	} else if (!context->vm->owner &&
		   ((is_absent && local->postcopy.has_run) || stays_broken(context))) {
		/* Only now can the source not make another copy here. */
		if (is_absent)
			report_copy_gone(context, MSG_VM_POSTCOPY_BROKE);
		else
			end_copy(context);
	}
}

bool exec_postcopy(struct vm_context *context)
{
	const Wire__Vm *vm = context->vm;
	uint32_t self = context->core->node;

	if (!vm->by_postcopy || vm->phase == WIRE__VM__PHASE__RESUMING ||
	    (self != vm->from && self != vm->to))
		return false;
	if (context->local->postcopy.generation != vm->generation)
		context->local->postcopy = (struct local_postcopy){
			.generation = vm->generation,
			.moved_ms = context->core->now_ms,
		};
	if (self == vm->from)
		postcopy_source(context);
	else
		postcopy_destination(context);
	return true;
}
