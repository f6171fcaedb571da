/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's work for the carries of a VM (carry.h). */
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/executor_private.h"
#include "clusterd/core/vm/carry/carry.h"
#include "messages/carry.h"
#include "wire/limits.h"
#include "wire/message.h"

#define WORK(x) WIRE__DOM_CARRY__WORK__##x

enum {
	WORK_MS = 600000,	/* a file of some TiB is deleted slowly */
	PREPARE_MS = 120000,	/* for both nodes, until the copy can begin */
	SAY_AGAIN_MS = 1000,
	TRY_AGAIN_MS = 10000,
};

/* Tells the answers to the works of all carries apart. */
static uint64_t work_tag(const Wire__Carry *carry, Wire__DomCarry__Work work)
{
	return (carry->id * 4 + work) * 2 + carry->keeps_both;
}

static void ask_for_work(struct vm_context *context, const Wire__Carry *carry,
			 Wire__DomCarry__Work work)
{
	Wire__AgentRequest *request = exec_new_ask(context, SLOT_CARRY, ASK_CARRY, WORK_MS);
	Wire__DomCarry *ask = wire_new(&wire__dom_carry__descriptor);

	context->local->slots[SLOT_CARRY].op = work_tag(carry, work);
	context->local->done[SLOT_CARRY].kind = ASK_NOTHING;
	context->local->carry.said_ms = 0;
	ask->work = work;
	ask->carry = wire_dup(&carry->base);
	ask->is_source = carry->from == context->core->node;
	exec_shared_paths(context->core->state, &ask->shared_paths, &ask->n_shared_paths);
	request->body_case = WIRE__AGENT_REQUEST__BODY_CARRY;
	request->carry = ask;
}

static void report_work(struct vm_context *context, const Wire__Carry *carry,
			Wire__DomCarry__Work work, const struct exec_done *done)
{
	struct local_carry *local = &context->local->carry;
	Wire__CarryReport report = WIRE__CARRY_REPORT__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;
	uint64_t now_ms = context->core->now_ms;

	if (local->said_ms && now_ms < local->said_ms + SAY_AGAIN_MS) {
		update_wake(context->update, local->said_ms + SAY_AGAIN_MS);
		return;
	}
	local->said_ms = now_ms;
	update_wake(context->update, now_ms + SAY_AGAIN_MS);
	report.vm = context->vm->id;
	report.carry = carry->id;
	report.work = work;
	report.ok = done->code == WIRE__AGENT_REPLY__CODE__OK;
	report.text = done->text;
	if (work == WORK(MEASURE) && local->measured) {
		report.disks = local->measured->disks;
		report.n_disks = local->measured->n_disks;
	}
	command.body_case = WIRE__COMMAND__BODY_CARRY_REPORT;
	command.carry_report = &report;
	core_propose(context->core, &command, context->update);
}

void exec_carry(struct vm_context *context)
{
	const Wire__Carry *carry = carry_waiting_for(context->vm, context->core->node);
	const struct exec_done *done = &context->local->done[SLOT_CARRY];
	Wire__DomCarry__Work work;
	bool answered;

	if (!carry || exec_busy(context, SLOT_CARRY))
		return;
	carry_next(carry, &work);
	if (work == WORK(DROP) && !carry->keeps_both &&
	    context->local->state != WIRE__DOMAIN_NEWS__STATE__ABSENT)
		return;
	answered = done->kind == ASK_CARRY && done->op == work_tag(carry, work);
	if (answered && (done->code == WIRE__AGENT_REPLY__CODE__OK || !carry->text[0]))
		report_work(context, carry, work, done);
	else if (answered && context->core->now_ms < done->at_ms + TRY_AGAIN_MS)
		update_wake(context->update, done->at_ms + TRY_AGAIN_MS);
	else
		ask_for_work(context, carry, work);
}

bool exec_carry_is_ready(struct vm_context *context)
{
	const Wire__Carry *carry = carry_under_way(context->vm);
	struct local_carry *local = &context->local->carry;
	_cleanup_(freep) char *late = NULL;
	Wire__DomCarry__Work work;
	const char *why;

	if (!carry || carry->step == WIRE__CARRY__STEP__COPY)
		return true;
	if (local->id != carry->id) {
		local->id = carry->id;
		local->since_ms = context->core->now_ms;
	}
	if (!carry->text[0] && context->core->now_ms < local->since_ms + PREPARE_MS) {
		update_wake(context->update, local->since_ms + PREPARE_MS);
		return false;
	}
	late = mem_printf(MSG_CARRY_NO_ANSWER,
			  node_name(context->core->state, carry_next(carry, &work)));
	why = carry->text[0] ? carry->text : late;
	if (carry->plan)
		exec_report_action(context, WIRE__VM_REPORT__WHAT__ACTION_FAILED, why, NULL);
	else
		exec_report(context, WIRE__VM_REPORT__WHAT__MOVE_FAILED,
			    WIRE__VM_REPORT__CAUSE__UNKNOWN, why);
	return false;
}
