/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The hardware of a guest that runs here is to change. The agent takes what is so already for done,
 * so it is asked again whenever it is not known how that went.
 */
#include "clusterd/core/executor_private.h"

/* The record then has a disk that the guest may have got: report the running definition at once. */
static void report_failed(struct vm_context *context, const char *text)
{
	context->local->live_reported = 0;
	exec_report_action(context, WIRE__VM_REPORT__WHAT__ACTION_FAILED, text, NULL);
}

/* A device may still come or go; memory and vCPUs are put back by then. */
static bool is_unknown(const struct vm_context *context, const struct exec_done *done)
{
	return done->code == WIRE__AGENT_REPLY__CODE__TIMEOUT &&
	       context->vm->change->how->kind != WIRE__DOM_CHANGE__KIND__SIZE;
}

void exec_change(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_CHANGE);

	if (exec_busy(context, SLOT_CHANGE))
		return;
	/* The count comes before the result, because the next command may follow that at once. */
	exec_tell_ports(context);
	if (!done || done->op != context->vm->action_op)
		exec_ask_change(context);
	else if (is_unknown(context, done) && !exec_too_soon(context, ASK_CHANGE))
		exec_ask_change(context);
	else if (is_unknown(context, done))
		return;
	else if (done->code == WIRE__AGENT_REPLY__CODE__OK)
		exec_report_action(context, WIRE__VM_REPORT__WHAT__ACTION_DONE, done->text,
				   context->vm->change->essence);
	else
		report_failed(context, done->text);
}
