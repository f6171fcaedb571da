/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The move of a disk of a guest that is here. As for snapshots, the agent is asked again until its
 * answer is evidence. Only the agent pauses and resumes the guest meanwhile.
 */
#include <string.h>

#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/executor_private.h"
#include "clusterd/core/trouble/guest_state.h"
#include "clusterd/core/vm/disk_move/disk_move.h"
#include "clusterd/core/vm/disk_pause.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "domain/hardware.h"
#include "messages/disk_move.h"
#include "wire/limits.h"
#include "wire/message.h"

#define CODE(x) WIRE__AGENT_REPLY__CODE__##x
#define ORDER(x) WIRE__DOM_SNAPSHOT__STEP__##x
#define STEP(x) WIRE__DISK_MOVE_STEP__WHAT__##x

static uint64_t move_tag(const Wire__DiskMove *move)
{
	return digest_finish(digest_add_u64(digest_add_u64(digest_start(), move->id), move->state));
}

/* For free(); NULL: the copy may go on. */
static char *why_copy_ends(const struct vm_context *context)
{
	const struct state *state = context->core->state;
	const Wire__Essence *live = context->local->live;
	const Wire__Vm *vm = context->vm;

	if (vm->cancel)
		return mem_strdup(MSG_DISK_MOVE_CANCELLED);
	if (vm->action != WIRE__VM__ACTION__SNAPSHOT)
		return mem_strdup(MSG_DISK_MOVE_VM_ENDED);
	if (snapshots_must_yield(state, vm))
		return mem_strdup(MSG_DISK_MOVE_YIELDS);
	if (context->local->reason && strcmp(context->local->reason, "watchdog") == 0)
		return mem_strdup(MSG_DISK_MOVE_GUEST_HANGS);
	if (!disk_move_is_reached(state, vm->disk_move, vm->owner))
		return mem_printf(MSG_DISK_MOVE_NO_VOLUME, vm->disk_move->to,
				  node_name(state, vm->owner));
	/* The record must learn soon of a snapshot that others take, and cannot during a move. */
	return live && !domain_images_equal(live, vm->essence)
		       ? mem_strdup(MSG_DISK_MOVE_OTHER_TOOLS)
		       : NULL;
}

static void report_move(struct vm_context *context, Wire__DiskMoveStep__What what,
			const struct exec_done *done)
{
	const Wire__Vm *vm = context->vm;
	_cleanup_(freep) char *text = NULL, *xml = NULL;
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	Wire__DiskMoveStep step = WIRE__DISK_MOVE_STEP__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;

	if (exec_snapshot_reported_lately(context, done->op))
		return;
	step.vm = vm->id;
	step.generation = vm->generation;
	step.move = vm->disk_move->id;
	step.what = what;
	step.lost_track = done->code == CODE(HOPELESS);
	text = done->code == CODE(CANCELLED) ? why_copy_ends(context) : NULL;
	step.text = text = text ? text : message_cut(done->text, WIRE_TEXT_MAX / 2);
	if (what == STEP(MOVED) && disk_move_define(vm, vm->disk_move, &xml, &essence)) {
		step.digest = digest_bytes(vm->xml, strlen(vm->xml));
		step.xml = xml;
		step.essence = essence;
	}
	command.body_case = WIRE__COMMAND__BODY_DISK_MOVE_STEP;
	command.disk_move_step = &step;
	core_propose(context->core, &command, context->update);
}

/*
 * False: the answer is no evidence. After the move the running definition is taken over, so the
 * agent must have told the new one.
 */
static bool report_move_answer(struct vm_context *context, const struct exec_done *done)
{
	const Wire__DiskMove *move = context->vm->disk_move;
	const Wire__Disk *live = snapshots_disk(context->local->live, move->target);

	if (move->state == DISK_MOVE_STATE(MOVED)) {
		if (done->code != CODE(HOPELESS) &&
		    (done->code != CODE(OK) || !snapshots_disk_has(live, move->to)))
			return false;
		report_move(context, STEP(RESUMED), done);
	} else if (done->code == CODE(OK)) {
		report_move(context, STEP(MOVED), done);
	} else if (done->code == CODE(REFUSED) || done->code == CODE(CANCELLED) ||
		   done->code == CODE(HOPELESS)) {
		report_move(context, STEP(NOT_MOVED), done);
	} else {
		return false;
	}
	return true;
}

/* A guest that is to shut down must run for that. Without a stop, the force is an old one's. */
static bool guest_is_to_run(const Wire__Vm *vm)
{
	bool stops = vm->wanted == WIRE__VM__WANTED__STOPPED ||
		     vm->phase == WIRE__VM__PHASE__STOPPING;

	return vm->wanted != WIRE__VM__WANTED__PAUSED && !(stops && vm->force) &&
	       (vm->seen == WIRE__VM__SEEN__ACTIVE || vm->unpause ||
		disk_pause_by_disk(vm->seen_reason) || guest_state_may_end(vm));
}

static void ask_move(struct vm_context *context)
{
	const Wire__DiskMove *move = context->vm->disk_move;
	_cleanup_(freep) char *ends = why_copy_ends(context);
	Wire__DomSnapshot *order = exec_snapshot_order(context, move_tag(move), 0);

	order->step = move->state == DISK_MOVE_STATE(MOVED) ? ORDER(RESUME)
		      : ends				    ? ORDER(END_COPY)
							    : ORDER(COPY);
	order->move = wire_dup(&move->base);
	order->runs = guest_is_to_run(context->vm);
}

void exec_disk_move(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_SNAPSHOT);

	if (exec_busy(context, SLOT_CHANGE))
		return;
	if (!done || done->op != move_tag(context->vm->disk_move) ||
	    done->code == CODE(STILL_RUNS) ||
	    (!report_move_answer(context, done) && !exec_too_soon(context, ASK_SNAPSHOT)))
		ask_move(context);
}
