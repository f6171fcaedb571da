/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The hardware of a guest that runs here is to change. The agent takes what is so already for done,
 * so it is asked again whenever it is not known how that went.
 */
#include "clusterd/core/executor_private.h"

/* The record then has a disk that the guest may have got: report the running definition at once. */
static void report_failed(struct vm_context *turn, const char *text)
{
	turn->duty->live_reported = 0;
	exec_report_action(turn, WIRE__VM_REPORT__WHAT__ACTION_FAILED, text, NULL);
}

/* A device may still come or go; memory and vCPUs are put back by then. */
static bool is_unknown(const struct vm_context *turn, const struct exec_done *done)
{
	return done->code == WIRE__AGENT_REPLY__CODE__TIMEOUT &&
	       turn->vm->change->how->kind != WIRE__DOM_CHANGE__KIND__SIZE;
}

void exec_change(struct vm_context *turn)
{
	const struct exec_done *done = exec_done(turn, ASK_CHANGE);

	if (exec_busy(turn, SLOT_CHANGE))
		return;
	if (!done || done->op != turn->vm->action_op)
		exec_ask_change(turn);
	else if (is_unknown(turn, done) && !exec_too_soon(turn, ASK_CHANGE))
		exec_ask_change(turn);
	else if (is_unknown(turn, done))
		return;
	else if (done->code == WIRE__AGENT_REPLY__CODE__OK)
		exec_report_action(turn, WIRE__VM_REPORT__WHAT__ACTION_DONE, done->text,
				   turn->vm->change->essence);
	else
		report_failed(turn, done->text);
}
