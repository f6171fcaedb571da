/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks whether a guest on this node is ready, by Vm.ready. */
#include <string.h>

#include "base/digest.h"
#include "clusterd/core/executor_private.h"

/* The next try comes after a tenth of the time that it has run for, within these. */
enum { AGAIN_MIN_MS = 1000, AGAIN_MAX_MS = 30000 };

static uint64_t again_ms(const struct local_vm *duty, const struct exec_done *done)
{
	uint64_t pause_ms = (done->at_ms - duty->state_ms) / 10;

	if (pause_ms < AGAIN_MIN_MS)
		pause_ms = AGAIN_MIN_MS;
	return done->at_ms + (pause_ms < AGAIN_MAX_MS ? pause_ms : AGAIN_MAX_MS);
}

/*
 * Has the guest answered since it was asked in the way that is set now? If not, it is asked again
 * in a while.
 */
static bool has_answered(struct vm_context *turn, const struct ready *ready)
{
	uint64_t way = digest_bytes(turn->vm->ready, strlen(turn->vm->ready));
	const struct exec_done *done = exec_done(turn, ASK_READY);
	struct local_vm *duty = turn->duty;

	if (exec_busy(turn, SLOT_PROBE))
		return false;
	if (!done || duty->ready_way != way) {
		duty->ready_way = way;
		exec_ask_ready(turn, ready);
		return false;
	}
	if (done->code == WIRE__AGENT_REPLY__CODE__OK)
		return true;
	if (turn->core->now_ms >= again_ms(duty, done))
		exec_ask_ready(turn, ready);
	else
		update_wake(turn->update, again_ms(duty, done));
	return false;
}

static bool has_run(struct vm_context *turn, uint64_t for_ms)
{
	uint64_t until_ms = turn->duty->state_ms + for_ms;

	if (turn->core->now_ms >= until_ms)
		return true;
	update_wake(turn->update, until_ms);
	return false;
}

void exec_tell_ready(struct vm_context *turn)
{
	struct ready ready;

	if (turn->vm->is_ready || turn->duty->state != WIRE__DOMAIN_NEWS__STATE__RUNNING ||
	    !ready_parse(turn->vm->ready, &ready) || ready.kind == READY_STARTED)
		return;
	if (ready.kind == READY_DELAY ? has_run(turn, ready.delay_ms) : has_answered(turn, &ready))
		exec_report_ready(turn);
}
