/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks whether a guest on this node is ready, by Vm.ready. */
#include <string.h>

#include "base/digest.h"
#include "clusterd/core/executor_private.h"

/* The next try comes after a tenth of the time that it has run for, within these. */
enum { AGAIN_MIN_MS = 1000, AGAIN_MAX_MS = 30000 };

static uint64_t again_ms(const struct local_vm *local, const struct exec_done *done)
{
	uint64_t pause_ms = (done->at_ms - local->state_ms) / 10;

	if (pause_ms < AGAIN_MIN_MS)
		pause_ms = AGAIN_MIN_MS;
	return done->at_ms + (pause_ms < AGAIN_MAX_MS ? pause_ms : AGAIN_MAX_MS);
}

/*
 * Has the guest answered since it was asked in the way that is set now? If not, it is asked again
 * in a while.
 */
static bool has_answered(struct vm_context *context, const struct ready *ready)
{
	uint64_t digest = digest_bytes(context->vm->ready, strlen(context->vm->ready));
	const struct exec_done *done = exec_done(context, ASK_READY);
	struct local_vm *local = context->local;

	if (exec_busy(context, SLOT_PROBE))
		return false;
	if (!done || local->ready_digest != digest) {
		local->ready_digest = digest;
		exec_ask_ready(context, ready);
		return false;
	}
	if (done->code == WIRE__AGENT_REPLY__CODE__OK)
		return true;
	if (context->core->now_ms >= again_ms(local, done))
		exec_ask_ready(context, ready);
	else
		update_wake(context->update, again_ms(local, done));
	return false;
}

static bool has_run(struct vm_context *context, uint64_t for_ms)
{
	uint64_t until_ms = context->local->state_ms + for_ms;

	if (context->core->now_ms >= until_ms)
		return true;
	update_wake(context->update, until_ms);
	return false;
}

void exec_tell_ready(struct vm_context *context)
{
	struct ready ready;

	if (context->vm->is_ready || context->local->state != WIRE__DOMAIN_NEWS__STATE__RUNNING ||
	    !ready_parse(context->vm->ready, &ready) || ready.kind == READY_STARTED)
		return;
	if (ready.kind == READY_DELAY ? has_run(context, ready.delay_ms)
				      : has_answered(context, &ready))
		exec_report_ready(context);
}
