/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * This node's work in each phase of a VM in which it has a part. Each handler compares the record
 * with what the agent sees and does the next thing that is missing.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/executor_private.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/trouble/guest_state.h"
#include "clusterd/core/vm/disk_move/disk_move.h"
#include "clusterd/core/vm/disk_pause.h"
#include "clusterd/core/vm/forgotten.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/volume/volume.h"
#include "domain/hardware.h"
#include "messages/stuck.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "wire/limits.h"
#include "wire/vm_action.h"

#define STATE(x) WIRE__DOMAIN_NEWS__STATE__##x
#define SAYS(x) WIRE__VM_REPORT__WHAT__##x
#define CAUSE(x) WIRE__VM_REPORT__CAUSE__##x

/* A destination whose source has handed over is given so long to turn out complete. */
enum { COMPLETE_GRACE_MS = 10000 };
/* After that, a copy that exists is looked at so many times, a second apart, and then ended. */
enum { COMPLETE_LOOKS = 60 };
/* A move without a result is given so long to end, or its destination to report the copy. */
enum { RESULT_GRACE_MS = 30000, RESULT_LOOK_MS = 1000 };
/* An image that cannot be read after its guest is gone is asked for again for so long. */
enum { IMAGE_GRACE_MS = 30000 };
/* A source may report its handover so long after its guest is gone. */
enum { WORD_GRACE_MS = 2000 };
/* A move that fails within the first second is tried again, twice. */
enum { MOVES_MAX = 3, MOVE_BEGINS_MS = 1000, MOVE_PAUSE_MS = 500 };
/* For the leases of a VM that is to start: their holder may have to be cut off first. */
enum { LEASE_MS = 90000 };
/* Between two tries to let a guest go on that a disk has stopped. */
enum { RETRY_MIN_MS = 2000, RETRY_MAX_MS = 30000 };
/* A merge pauses its guest for a moment; one that lasts so long is reported like any other. */
enum { MERGE_PAUSE_MS = 60000 };

static bool domain_is(const struct vm_context *context, Wire__DomainNews__State state)
{
	return context->local->state == state;
}

static bool is_absent(const struct vm_context *context)
{
	return domain_is(context, STATE(ABSENT));
}

static bool has_reason(const struct vm_context *context, const char *reason)
{
	return context->local->reason && strcmp(context->local->reason, reason) == 0;
}

/* Below that level only a resume leads to a reset. */
static bool stays_crashed(const struct vm_context *context)
{
	return has_reason(context, GUEST_CRASHED) &&
	       feature_level(context->core->state) >= FEATURE_GUEST_STATES;
}

/* The end of a move may be the guest's own doing. An overdue guest was asked to shut down. */
static Wire__VmReport__Cause shutdown_or(const struct vm_context *context,
					 Wire__VmReport__Cause other)
{
	return context->local->cause == CAUSE(GUEST_SHUTDOWN) && !context->vm->overdue
		       ? CAUSE(GUEST_SHUTDOWN)
		       : other;
}

static bool is_self(const struct vm_context *context, uint32_t node)
{
	return context->core->node == node;
}

static const char *result_text(const struct vm_context *context, const struct exec_done *done)
{
	if (done && done->text && *done->text)
		return done->text;
	return context->local->text ? context->local->text : "";
}

/* Paused by a move of ours that ended, not by the guest, an I/O error or a person. */
static bool paused_by_move(const struct vm_context *context)
{
	static const char *const reasons[] = { "migration", "postmigrate", "save", "restored",
					       "api-error" };
	const char *reason = context->local->reason;

	if (!domain_is(context, STATE(PAUSED)) && !domain_is(context, STATE(COMPLETE)))
		return false;
	for (size_t i = 0; reason && i < sizeof(reasons) / sizeof(reasons[0]); i++)
		if (strcmp(reasons[i], reason) == 0)
			return true;
	return false;
}

/* A copy that has no part in the phase: away with it, and say so. */
static void no_part(struct vm_context *context)
{
	if (is_absent(context)) {
		if (!exec_busy(context, SLOT_MAIN))
			exec_report_absent(context, CAUSE(KILLED), MSG_VM_REMOVED_COPY);
		return;
	}
	exec_ask_once(context, SLOT_SIDE, ASK_KILL);
}

/* ------------------------------------------------------------------ start, run, stop */

static Wire__VmReport__Cause start_cause(const struct exec_done *done)
{
	if (done->code == WIRE__AGENT_REPLY__CODE__CHAIN_CHANGED)
		return CAUSE(CHAIN_CHANGED);
	if (done->code == WIRE__AGENT_REPLY__CODE__UNFIT)
		return CAUSE(UNFIT);
	return done->code == WIRE__AGENT_REPLY__CODE__REFUSED ? CAUSE(REFUSED)
							       : CAUSE(START_FAILED);
}

/* Has the agent answered a look that the cluster still waits for? */
static bool looked_for(const struct vm_context *context)
{
	return location_check_due(context->vm, context->core->node) &&
	       context->local->looked == context->vm->look;
}

/* The right to start it is from before the look began: it may run anywhere. */
static void give_back(struct vm_context *context)
{
	if (looked_for(context))
		exec_report_absent(context, CAUSE(START_FAILED), MSG_VM_UNCHECKED);
}

/*
 * On LUNs its leases come first: they hold even where the log is wrong. The previous owner may need
 * a moment to drop its own.
 */
static bool has_leases(struct vm_context *context)
{
	struct local_vm *local = context->local;
	char why[300];
	int r = exec_check_leases(context->core, context->vm, why, sizeof(why));

	if (r == 0)
		return true;
	if (local->lease_generation != context->vm->generation) {
		local->lease_generation = context->vm->generation;
		local->lease_ms = context->core->now_ms;
	}
	if (context->core->now_ms < local->lease_ms + LEASE_MS)
		update_wake(context->update, local->lease_ms + LEASE_MS);
	else
		exec_report_absent(context, r == -EBUSY ? CAUSE(REFUSED) : CAUSE(START_FAILED),
				   why);
	return false;
}

/*
 * The previous owner was declared off by an administrator and is back, perhaps only since the
 * leader's decision.
 */
static bool may_run_elsewhere(struct vm_context *context)
{
	const struct replica_standing *standing = &context->core->standing;
	uint64_t doubted = location_check_doubted(context->core->state,
						  standing->ring | standing->members, context->vm);
	char why[300];

	if (!doubted)
		return false;
	location_check_say_doubted(context->core->state, doubted, why, sizeof(why));
	exec_report_absent(context, CAUSE(START_FAILED), why);
	return true;
}

static bool is_parked_here(const struct vm_context *context, const struct exec_done *start)
{
	return context->vm->parked && domain_is(context, STATE(PAUSED)) && start &&
	       start->code == WIRE__AGENT_REPLY__CODE__OK;
}

static void phase_starting(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_START);
	struct executor *executor = context->core->executor;

	if (done && done->code == WIRE__AGENT_REPLY__CODE__MERGED) {
		if (exec_report_found_merge(context, done))
			return;
		done = NULL;
	}
	if (domain_is(context, STATE(RUNNING)) || is_parked_here(context, done)) {
		exec_report(context, SAYS(RUNNING), CAUSE(UNKNOWN), "");
		/* One write to each node's disk then takes all that is to be said of the start. */
		if (context->vm->action == WIRE__VM__ACTION__NO_ACTION &&
		    !snapshots_are_busy(context->vm))
			exec_tell_live(context);
		return;
	}
	if (exec_busy(context, SLOT_MAIN))
		return;
	if (context->vm->look && is_absent(context)) {
		give_back(context);
		return;
	}
	if (done && is_absent(context)) {
		/* Started, and gone again before it was reported: that is a death, too. */
		if (done->code == WIRE__AGENT_REPLY__CODE__OK)
			exec_report_absent(context, context->local->cause,
					   result_text(context, NULL));
		else
			exec_report_absent(context, start_cause(done), result_text(context, done));
		return;
	}
	if (!is_absent(context)) {
		/* Half made by an agent that died: begin again from nothing. */
		exec_ask_once(context, SLOT_SIDE, ASK_KILL);
		return;
	}
	if (may_run_elsewhere(context) || !has_leases(context))
		return;
	if (executor->starting >=
	    state_setting_number(context->core->state, SET_VM_STARTS_PER_NODE)) {
		executor->crowded = true;
		return;
	}
	executor->starting++;
	exec_ask_start(context);
}

/*
 * The VM was set managed=no before its start was reported. Without the report it would be taken for
 * half made when it is managed again, however long it has run, and be killed if it is paused then.
 */
static void tell_started(struct vm_context *context)
{
	if (context->vm->phase == WIRE__VM__PHASE__STARTING &&
	    is_self(context, context->vm->owner) && domain_is(context, STATE(RUNNING)))
		exec_report(context, SAYS(RUNNING), CAUSE(UNKNOWN), "");
}

static void do_action(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_ACTION);
	bool ok = done && done->code == WIRE__AGENT_REPLY__CODE__OK;

	if (context->vm->action == WIRE__VM__ACTION__NO_ACTION || context->vm->change ||
	    exec_busy(context, SLOT_SIDE) || !exec_carry_is_ready(context))
		return;
	if (!done || done->op != context->vm->action_op) {
		exec_ask_simple(context, SLOT_SIDE, ASK_ACTION);
		return;
	}
	exec_report_action(context, ok ? SAYS(ACTION_DONE) : SAYS(ACTION_FAILED), done->text,
			   ok && vm_action_changes_disks(context->vm->action) ? context->local->live
									      : NULL);
}

static void run_running(struct vm_context *context)
{
	const Wire__Vm *vm = context->vm;

	if (vm->wanted == WIRE__VM__WANTED__PAUSED) {
		exec_ask_once(context, SLOT_MAIN, ASK_PAUSE);
		return;
	}
	if (vm->seen != WIRE__VM__SEEN__ACTIVE || vm->unpause || looked_for(context) ||
	    forgotten_is_on_record(vm))
		exec_report(context, SAYS(RUNNING), CAUSE(UNKNOWN), "");
	/* Only the repeats of the last report are held back, so the action's report waits. */
	if (!guest_state_is_own(vm))
		do_action(context);
}

/* After it has stood still for as long again; one that only went on for a moment waits longest. */
static uint64_t retry_at_ms(const struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_RETRY);
	uint64_t since_ms = context->local->state_ms, grown_ms = context->core->executor->grown_ms,
		 pause_ms;

	if (!done)
		return since_ms + RETRY_MIN_MS;
	if (done->at_ms < grown_ms)
		return grown_ms;
	pause_ms = done->at_ms > since_ms ? done->at_ms - since_ms : RETRY_MAX_MS;
	if (pause_ms < RETRY_MIN_MS)
		pause_ms = RETRY_MIN_MS;
	return done->at_ms + (pause_ms < RETRY_MAX_MS ? pause_ms : RETRY_MAX_MS);
}

/*
 * Only a write can show whether the storage is back or has room: so the guest is resumed, and
 * repeats the write that failed.
 */
static void retry_paused_write(struct vm_context *context)
{
	uint64_t at_ms = retry_at_ms(context);

	if (exec_busy(context, SLOT_MAIN))
		return;
	if (context->core->now_ms < at_ms)
		update_wake(context->update, at_ms);
	else
		exec_ask_simple(context, SLOT_MAIN, ASK_RETRY);
}

static void run_paused(struct vm_context *context)
{
	const Wire__Vm *vm = context->vm;
	const char *reason = context->local->reason ? context->local->reason : "";

	/*
	 * A guest that comes back after this node reported it gone is not the one that it had a
	 * right to.
	 */
	if (context->local->dropped != vm->generation && vm->wanted == WIRE__VM__WANTED__RUNNING &&
	    !has_reason(context, GUEST_UNRESPONSIVE) &&
	    (vm->unpause || paused_by_move(context)) && !stays_crashed(context)) {
		exec_ask_once(context, SLOT_MAIN, ASK_RESUME);
		return;
	}
	if (vm->seen != WIRE__VM__SEEN__SUSPENDED || strcmp(vm->seen_reason, reason) != 0 ||
	    looked_for(context))
		exec_report(context, SAYS(PAUSED), CAUSE(UNKNOWN),
			    disk_pause_by_disk(reason) ? context->local->text : "");
	else if (disk_pause_by_disk(reason) && vm->wanted == WIRE__VM__WANTED__RUNNING &&
		 context->local->dropped != vm->generation && !vm->change)
		retry_paused_write(context);
	else if (guest_state_is_own(vm))
		do_action(context); /* No resume comes that it could wait for. */
}

/* Only the agent may let the guest go on meanwhile: it knows which images that would write. */
static void run_snapshot(struct vm_context *context)
{
	const struct local_vm *local = context->local;

	if (domain_is(context, STATE(PAUSED)) &&
	    (context->vm->seen == WIRE__VM__SEEN__ACTIVE ||
	     guest_state_is(context->vm, GUEST_UNRESPONSIVE)) &&
	    (disk_pause_by_disk(local->reason) || stays_crashed(context) ||
	     (strcmp(local->reason, "user") == 0 &&
	      context->core->now_ms >= local->state_ms + MERGE_PAUSE_MS)))
		exec_report(context, SAYS(PAUSED), CAUSE(UNKNOWN),
			    disk_pause_by_disk(local->reason) ? local->text : "");
	else if (domain_is(context, STATE(RUNNING)) && !has_reason(context, GUEST_ASLEEP) &&
		 !has_reason(context, GUEST_UNRESPONSIVE) &&
		 ((context->vm->disk_move && disk_pause_by_disk(context->vm->seen_reason)) ||
		  guest_state_may_end(context->vm)))
		exec_report(context, SAYS(RUNNING), CAUSE(UNKNOWN), "");
	exec_snapshot(context);
	exec_tell_ready(context);
}

static bool has_image_work(const Wire__Vm *vm)
{
	return vm->action == WIRE__VM__ACTION__SNAPSHOT || disk_move_is_due(vm);
}

static void phase_run(struct vm_context *context)
{
	if (!is_self(context, context->vm->owner)) {
		no_part(context);
		return;
	}
	exec_upkeep(context);
	if (exec_trouble(context))
		return;
	if (has_image_work(context->vm) && !is_absent(context)) {
		run_snapshot(context);
		return;
	}
	switch (context->local->state) {
	case STATE(RUNNING):
		/* A guest that is to be paused must not wake by itself. */
		if ((has_reason(context, GUEST_ASLEEP) &&
		     context->vm->wanted != WIRE__VM__WANTED__PAUSED) ||
		    has_reason(context, GUEST_UNRESPONSIVE))
			run_paused(context);
		else
			run_running(context);
		break;
	case STATE(PAUSED):
	case STATE(COMPLETE):
		run_paused(context);
		break;
	case STATE(ABSENT):
		exec_report_absent(context, context->local->cause, result_text(context, NULL));
		return;
	default:
		break;
	}
	/* While it changes, it is neither what it was nor what it will be. */
	if (context->vm->change)
		exec_change(context);
	else if (!vm_action_changes_disks(context->vm->action) &&
		 !snapshots_are_switching(context->vm))
		exec_tell_live(context);
	exec_tell_ready(context);
	exec_tell_way_on(context);
}

/* The agent says how it went off, in a reply that may come after the news that it has. */
static void gone_off(struct vm_context *context)
{
	const struct exec_done *kill = exec_done(context, ASK_KILL),
			       *stop = exec_done(context, ASK_STOP);
	const struct exec_done *done = kill ? kill : stop;

	if (done && done->code == WIRE__AGENT_REPLY__CODE__STILL_RUNS)
		done = NULL;
	if (!done && exec_busy(context, SLOT_MAIN))
		return;
	exec_report_absent(context, CAUSE(KILLED),
			   done && *done->text ? done->text : MSG_VM_STOPPED);
}

static uint64_t stop_due_ms(struct vm_context *context)
{
	struct local_vm *local = context->local;

	if (local->stop_generation != context->vm->generation) {
		local->stop_generation = context->vm->generation;
		local->stop_ms = context->core->now_ms;
	}
	return local->stop_ms + exec_stop_timeout_ms(context);
}

/* A guest that cannot hear the request is reported at once (clusterd/core/vm/overdue_stop.h). */
static void tell_overdue(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_STOP);
	const char *deaf = done && done->code == WIRE__AGENT_REPLY__CODE__STILL_RUNS && done->text
				   ? done->text
				   : "";
	uint64_t due_ms = stop_due_ms(context);

	if (*deaf || context->core->now_ms >= due_ms)
		exec_report(context, SAYS(OVERDUE), CAUSE(UNKNOWN), deaf);
	else
		update_wake(context->update, due_ms);
}

/*
 * A guest that is paused or frozen for a moment would not shut down. A volume that hangs can hold a
 * move for ever, so the stop waits only so long; it resumes no guest, and so loses no write.
 */
static bool stop_waits_for_images(struct vm_context *context)
{
	if (!disk_move_is_due(context->vm))
		return context->local->slots[SLOT_CHANGE].kind == ASK_SNAPSHOT;
	exec_disk_move(context);
	if (context->core->now_ms >= stop_due_ms(context))
		return false;
	update_wake(context->update, stop_due_ms(context));
	return true;
}

/* A QEMU that is killed does not store what its guest has written since the last backup. */
static bool ends_with_bitmaps(const struct vm_context *context)
{
	const Wire__Operation *op = state_operation(context->core->state, context->vm->op);

	return context->vm->backup && op &&
	       (op->kind == WIRE__OPERATION__KIND__SNAPSHOT ||
		op->kind == WIRE__OPERATION__KIND__MERGE);
}

static void phase_stopping(struct vm_context *context)
{
	if (!is_self(context, context->vm->owner)) {
		no_part(context);
		return;
	}
	if (is_absent(context)) {
		gone_off(context);
		return;
	}
	if (exec_stop_is_patient(context) && !context->vm->force && !context->vm->overdue)
		tell_overdue(context);
	if (context->vm->force && !ends_with_bitmaps(context))
		exec_ask_once(context, SLOT_SIDE, ASK_KILL);
	else if (!stop_waits_for_images(context) && !exec_busy(context, SLOT_MAIN) &&
		 !exec_too_soon(context, ASK_STOP))
		exec_ask_stop(context);
}

/* ------------------------------------------------------------------ live migration */

/*
 * Did the move fail before it began? The destination's libvirtd may be busy with the end of
 * an earlier copy, or just be starting: that passes. Arms a wake-up for the next try.
 */
static bool move_again(struct vm_context *context, const struct exec_done *done)
{
	const struct local_vm *local = context->local;

	if (done->code != WIRE__AGENT_REPLY__CODE__FAILED || context->vm->cancel ||
	    context->vm->drop || !domain_is(context, STATE(RUNNING)) || local->moves >= MOVES_MAX ||
	    done->at_ms >= local->moved_ms + MOVE_BEGINS_MS)
		return false;
	if (context->core->now_ms >= done->at_ms + MOVE_PAUSE_MS)
		exec_ask_migrate(context);
	else
		update_wake(context->update, done->at_ms + MOVE_PAUSE_MS);
	return true;
}

/*
 * The guest is gone from its source. The agent learns whether it has run there since it was copied
 * from the hand-over, from libvirt's event, or from the end of the move, whichever comes first.
 */
static bool word_may_come(struct vm_context *context)
{
	uint64_t until = context->local->state_ms + WORD_GRACE_MS;

	if (context->local->cause == CAUSE(HANDED_OVER))
		return false;
	if (exec_busy(context, SLOT_SIDE))
		return true;
	if (!exec_busy(context, SLOT_MAIN) || context->core->now_ms >= until)
		return false;
	update_wake(context->update, until);
	return true;
}

static void source_gone(struct vm_context *context, const struct exec_done *done)
{
	bool handed_over = context->local->cause == CAUSE(HANDED_OVER);

	if (!word_may_come(context))
		exec_report_absent(context, context->local->cause,
				   handed_over ? MSG_VM_HANDED_OVER : result_text(context, done));
}

/* True: the agent has only made way for the move or save, and is to be asked again. */
static bool tell_backup_ended(struct vm_context *context, const struct exec_done *done)
{
	if (!done || done->code != WIRE__AGENT_REPLY__CODE__BACKUP_ENDED || context->vm->cancel)
		return false;
	if (feature_level(context->core->state) >= FEATURE_BACKUPS)
		exec_report(context, SAYS(BACKUP_ENDED), CAUSE(UNKNOWN), "");
	return true;
}

/* By this message a drain knows that a quick migration would not help. */
static void report_unfit_move(struct vm_context *context, const struct exec_done *done)
{
	_cleanup_(freep) char *why = message_cut(result_text(context, done), WIRE_TEXT_MAX - 100);
	_cleanup_(freep) char *text = mem_printf(MSG_VM_NO_RESTORE_EITHER, why);

	exec_report(context, SAYS(MOVE_FAILED), CAUSE(UNKNOWN), text);
}

/* libvirt gets time to end its job, and the destination to report a complete copy. */
static bool is_in_grace(struct vm_context *context, uint64_t grace_ms)
{
	const struct core *core = context->core;
	const Wire__Node *to = state_node(core->state, context->vm->to);
	struct local_vm *local = context->local;

	if (local->fails_generation != context->vm->generation) {
		local->fails_generation = context->vm->generation;
		local->fails_ms = core->now_ms + grace_ms;
	}
	if (!core_is_ready(core, context->vm->to) || !to || !to->facts || !to->facts->agent_ok)
		local->fails_ms = core->now_ms + RESULT_GRACE_MS;
	if (core->now_ms >= local->fails_ms)
		return false;
	update_wake(context->update, core->now_ms + RESULT_LOOK_MS);
	return true;
}

/*
 * A failure has the destination end its copy, and libvirt ends the source of a copy that is
 * complete. So without libvirt's result, none is reported until the copy can no longer complete.
 */
static bool waits_for_result(struct vm_context *context, uint64_t grace_ms)
{
	if (context->vm->drop)
		return context->vm->drop != WIRE__VM__DROP__DROPPED;
	if (is_in_grace(context, grace_ms))
		return true;
	if (feature_level(context->core->state) < FEATURE_DROP_FIRST)
		return false;
	exec_report(context, SAYS(DROP_WANTED), CAUSE(UNKNOWN), "");
	return true;
}

/* No news tells that a job has begun, so only a look after the call shows that none is left. */
static bool may_have_job(const struct vm_context *context, const struct exec_done *done)
{
	const struct exec_done *look = exec_done(context, ASK_CANCEL);

	return context->local->job ||
	       (done && !done->has_news && !(look && look->has_news && look->at_ms >= done->at_ms));
}

static const char *move_failure_text(const struct vm_context *context, const struct exec_done *done)
{
	if (done)
		return result_text(context, done);
	return context->vm->cancel ? MSG_VM_CANCELLED : MSG_STUCK_NO_RESULT;
}

static void copying_source(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_MIGRATE);

	if (context->vm->cancel && exec_busy(context, SLOT_MAIN))
		exec_ask_once(context, SLOT_SIDE, ASK_CANCEL);
	if (exec_busy(context, SLOT_MAIN))
		return;
	if (is_absent(context)) {
		source_gone(context, done);
		return;
	}
	if (done && done->code == WIRE__AGENT_REPLY__CODE__OK)
		return;
	if (done && move_again(context, done))
		return;
	if (tell_backup_ended(context, done)) {
		exec_ask_migrate(context);
		return;
	}
	if (done && done->code == WIRE__AGENT_REPLY__CODE__UNFIT) {
		report_unfit_move(context, done);
		return;
	}
	/* libvirt's job outlives the agent's call, and can still succeed. */
	if ((done || context->vm->cancel || context->vm->drop) &&
	    !(may_have_job(context, done) && waits_for_result(context, RESULT_GRACE_MS))) {
		exec_report(context, SAYS(MOVE_FAILED),
			    done && done->code == WIRE__AGENT_REPLY__CODE__HOPELESS
				    ? CAUSE(HOPELESS)
				    : CAUSE(UNKNOWN),
			    move_failure_text(context, done));
		return;
	}
	if (may_have_job(context, done))
		exec_ask_once(context, SLOT_SIDE, ASK_CANCEL);
	else if (exec_carry_is_ready(context))
		exec_ask_migrate(context);
}

/*
 * A libvirtd that has restarted no longer tells that the paused guest has arrived, and the agent
 * may not have seen it come. After the source's hand-over it can be nothing but the copy, to
 * which libvirt gives this reason only when it is complete.
 */
static bool copy_is_complete(const struct vm_context *context)
{
	return domain_is(context, STATE(COMPLETE)) ||
	       (!context->vm->owner && domain_is(context, STATE(PAUSED)) &&
		has_reason(context, "user") && !context->local->job);
}

/*
 * The guest's memory is nowhere else, and the last news may be old. A cancel does nothing to a copy
 * that arrives, but makes the agent look, and its answer tells whether the copy exists.
 */
static void doubt_last_copy(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_CANCEL);
	Wire__AgentReply__Code code = done ? done->code : WIRE__AGENT_REPLY__CODE__TIMEOUT;
	bool is_hopeless = context->local->alone_looks >= COMPLETE_LOOKS;

	if (is_absent(context) && (is_hopeless || code == WIRE__AGENT_REPLY__CODE__ABSENT)) {
		exec_report_absent(context, CAUSE(INCOMING_LOST), MSG_VM_COPY_GONE);
	} else if (is_hopeless) {
		exec_ask_once(context, SLOT_SIDE, ASK_KILL);
	} else if (!exec_busy(context, SLOT_SIDE) && !exec_too_soon(context, ASK_CANCEL)) {
		context->local->alone_looks += code != WIRE__AGENT_REPLY__CODE__TIMEOUT;
		exec_ask_simple(context, SLOT_SIDE, ASK_CANCEL);
	}
}

/*
 * Returns false once the agent has spared the copy. Even a copy that is known to be complete needs
 * that answer, because an earlier agent may have left its process stopped.
 */
static bool drops_arrival(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_DROP_ARRIVAL);
	struct local_vm *local = context->local;

	if (done && done->code == WIRE__AGENT_REPLY__CODE__STILL_RUNS)
		local->spared_generation = context->vm->generation;
	if (local->spared_generation == context->vm->generation && !is_absent(context))
		return false;
	if (done && done->code == WIRE__AGENT_REPLY__CODE__OK)
		exec_report(context, SAYS(DROPPED), CAUSE(UNKNOWN), "");
	else
		exec_ask_once(context, SLOT_SIDE, ASK_DROP_ARRIVAL);
	return true;
}

static void copying_destination(struct vm_context *context)
{
	struct local_vm *local = context->local;

	if (local->opened == DISKS_OTHER) {
		exec_ask_once(context, SLOT_SIDE, ASK_KILL);
		return;
	}
	if (context->vm->drop == WIRE__VM__DROP__DROP_WANTED && drops_arrival(context))
		return;
	if (copy_is_complete(context) &&
	    (local->opened == DISKS_SAME ||
	     !domain_needs_disk_identity(context->vm->live ?: context->vm->essence))) {
		exec_report(context, SAYS(READY), CAUSE(UNKNOWN), "");
		return;
	}
	if (context->vm->owner != 0)
		return;
	/* The only copy was resumed by hand. */
	if (domain_is(context, STATE(RUNNING)) && !local->job) {
		exec_report(context, SAYS(READY), CAUSE(UNKNOWN), "");
		return;
	}
	if (local->alone_generation != context->vm->generation) {
		local->alone_generation = context->vm->generation;
		local->alone_ms = context->core->now_ms;
		local->alone_looks = 0;
	}
	/* The source hands over only a complete copy, which the agent is about to report. */
	if (context->core->now_ms < local->alone_ms + COMPLETE_GRACE_MS &&
	    !(is_absent(context) && local->cause == CAUSE(INCOMING_LOST)))
		update_wake(context->update, local->alone_ms + COMPLETE_GRACE_MS);
	else
		doubt_last_copy(context);
}

static void phase_copying(struct vm_context *context)
{
	if (is_self(context, context->vm->from))
		copying_source(context);
	else if (is_self(context, context->vm->to))
		copying_destination(context);
	else
		no_part(context);
}

/* A refusal costs the copy, so it waits while libvirt or the agent may yet end the source. */
static bool keeps_source(const struct vm_context *context, const struct exec_done *done)
{
	if (!done || done->code != WIRE__AGENT_REPLY__CODE__RAN_ON || !done->has_news ||
	    exec_busy(context, SLOT_SIDE) || domain_is(context, STATE(UNKNOWN)) ||
	    domain_is(context, STATE(SHUTTING)))
		return false;
	return domain_is(context, STATE(RUNNING)) || !context->local->job;
}

static void phase_go(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_HAND_OVER);

	if (is_self(context, context->vm->to)) {
		if (is_absent(context))
			exec_report_absent(context, CAUSE(INCOMING_LOST),
					   result_text(context, NULL));
		return;
	}
	if (!is_self(context, context->vm->from)) {
		no_part(context);
		return;
	}
	if (is_absent(context)) {
		source_gone(context, done);
		return;
	}
	/* A refusal that is on its way must not be followed by another hand-over. */
	if (keeps_source(context, done))
		context->local->kept_generation = context->vm->generation;
	if (context->local->kept_generation == context->vm->generation)
		exec_report(context, SAYS(GO_REFUSED), CAUSE(UNKNOWN), result_text(context, done));
	else if (!exec_busy(context, SLOT_SIDE) && !exec_too_soon(context, ASK_HAND_OVER))
		exec_ask_hand_over(context);
}

/*
 * A libvirtd that is stopped or restarted first ends what it has begun, for up to half a minute,
 * and so the move. The agent knows when that is over, and whether the source has handed over. One
 * that hangs would let the guest stand still at the end of the copy, for as long as it hangs: so
 * the destination is to drop that before it is complete, as it may be once the guest is paused.
 */
static void copying_without_libvirt(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_MIGRATE);

	if (exec_busy(context, SLOT_MAIN))
		return;
	if (is_absent(context))
		source_gone(context, done);
	else if ((!done || done->code != WIRE__AGENT_REPLY__CODE__OK) &&
		 !waits_for_result(context, context->local->was_running ? 0 : RESULT_GRACE_MS))
		exec_report(context, SAYS(MOVE_FAILED), CAUSE(UNKNOWN),
			    context->core->executor->facts->agent_reason);
}

void exec_run_without_libvirt(struct vm_context *context)
{
	const Wire__Vm *vm = context->vm;

	if (vm->unmanaged || vm->by_postcopy || !is_self(context, vm->from))
		return;
	if (vm->phase == WIRE__VM__PHASE__GO)
		phase_go(context);
	else if (vm->phase == WIRE__VM__PHASE__COPYING && is_self(context, vm->owner))
		copying_without_libvirt(context);
}

static void phase_resuming(struct vm_context *context)
{
	if (!is_self(context, context->vm->owner)) {
		no_part(context);
		return;
	}
	if (domain_is(context, STATE(RUNNING)))
		exec_report(context, SAYS(RUNNING), CAUSE(UNKNOWN), "");
	else if (is_absent(context))
		exec_report_absent(context, shutdown_or(context, CAUSE(INCOMING_LOST)),
				   result_text(context, NULL));
	else if (!domain_is(context, STATE(COMPLETE)) && !domain_is(context, STATE(PAUSED)) &&
		 !domain_is(context, STATE(INCOMING)))
		return;
	else if (context->vm->wanted == WIRE__VM__WANTED__PAUSED || stays_crashed(context))
		/* The guest is here and is to stay paused: it does not run even for a moment. */
		exec_report(context, SAYS(RUNNING), CAUSE(UNKNOWN), "");
	else
		exec_ask_once(context, SLOT_MAIN, ASK_RESUME);
}

static void phase_aborting(struct vm_context *context)
{
	if (!is_self(context, context->vm->from)) {
		no_part(context);
		return;
	}
	if (is_absent(context))
		exec_report_absent(context, context->local->cause, result_text(context, NULL));
	else if (context->local->job)
		exec_ask_once(context, SLOT_SIDE, ASK_CANCEL);
	else if (paused_by_move(context) && context->vm->wanted == WIRE__VM__WANTED__RUNNING)
		exec_ask_once(context, SLOT_MAIN, ASK_RESUME);
}

/* ------------------------------------------------------------------ quick migration */

static void save_over(struct vm_context *context, const struct exec_done *done)
{
	if (done->code == WIRE__AGENT_REPLY__CODE__OK)
		exec_report(context, SAYS(SAVED), CAUSE(UNKNOWN), "");
	else if (is_absent(context))
		exec_report_absent(context, shutdown_or(context, CAUSE(CRASHED)),
				   result_text(context, done));
	else
		exec_report(context, SAYS(SAVE_FAILED), CAUSE(UNKNOWN), result_text(context, done));
}

/*
 * No result by its deadline is no end, nor is a connection to libvirt that was lost, or an image
 * that the agent could not look at.
 */
static bool may_save_on(struct vm_context *context, const struct exec_done *done)
{
	bool is_unread = done->code == WIRE__AGENT_REPLY__CODE__FAILED ||
			 done->code == WIRE__AGENT_REPLY__CODE__REFUSED;
	struct local_vm *local = context->local;

	if (is_unread && is_absent(context) && local->cause != CAUSE(GUEST_SHUTDOWN)) {
		if (local->unread_generation != context->vm->generation) {
			local->unread_generation = context->vm->generation;
			local->unread_ms = done->at_ms;
		}
		if (done->at_ms < local->unread_ms + IMAGE_GRACE_MS ||
		    done->at_ms < local->state_ms + IMAGE_GRACE_MS)
			return true;
	}
	return done->code == WIRE__AGENT_REPLY__CODE__TIMEOUT ||
	       (done->code != WIRE__AGENT_REPLY__CODE__OK && context->local->job);
}

/*
 * The phase may only end when nothing writes the file any more, and a guest that is gone may have
 * been saved whole. So a running save is cancelled, and a save that is done is found by asking
 * again.
 */
static void end_save(struct vm_context *context, const struct exec_done *done)
{
	const struct exec_done *cancel = exec_done(context, ASK_CANCEL);
	bool asked = cancel && cancel->code == WIRE__AGENT_REPLY__CODE__OK &&
		     cancel->at_ms >= done->at_ms;

	if (exec_busy(context, SLOT_SIDE))
		return;
	if (!is_absent(context) && (!asked || context->local->job))
		exec_ask_once(context, SLOT_SIDE, ASK_CANCEL);
	else if (domain_is(context, STATE(RUNNING)) || domain_is(context, STATE(PAUSED)))
		exec_report(context, SAYS(SAVE_FAILED), CAUSE(UNKNOWN),
			    done->text && *done->text ? done->text : MSG_VM_SAVE_TIMEOUT);
	else if (is_absent(context) && !exec_too_soon(context, ASK_SAVE))
		exec_ask_save(context);
}

static void phase_saving(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_SAVE);

	if (!is_self(context, context->vm->from)) {
		no_part(context);
		return;
	}
	if (exec_busy(context, SLOT_MAIN)) {
		if (context->vm->cancel)
			exec_ask_once(context, SLOT_SIDE, ASK_CANCEL);
		return;
	}
	if (tell_backup_ended(context, done))
		exec_ask_save(context);
	else if (done && may_save_on(context, done))
		end_save(context, done);
	else if (done)
		save_over(context, done);
	else if (context->local->job)
		exec_ask_once(context, SLOT_SIDE, ASK_CANCEL);
	else
		exec_ask_save(context);
}

static void phase_restoring(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_RESTORE);

	if (!is_self(context, context->vm->owner)) {
		no_part(context);
		return;
	}
	if (exec_busy(context, SLOT_MAIN))
		return;
	if (!done && !has_leases(context))
		return;
	if (!done)
		exec_ask_restore(context);
	else if (done->code == WIRE__AGENT_REPLY__CODE__OK && !is_absent(context))
		exec_report(context, SAYS(RESTORED), CAUSE(UNKNOWN), "");
	else if (is_absent(context))
		exec_report_absent(context, CAUSE(START_FAILED), result_text(context, done));
	else
		exec_ask_once(context, SLOT_SIDE, ASK_KILL);
}

/* ------------------------------------------------------------------ */

static void (*const handlers[])(struct vm_context *context) = {
	[WIRE__VM__PHASE__OFF] = no_part,
	[WIRE__VM__PHASE__STARTING] = phase_starting,
	[WIRE__VM__PHASE__RUN] = phase_run,
	[WIRE__VM__PHASE__STOPPING] = phase_stopping,
	[WIRE__VM__PHASE__COPYING] = phase_copying,
	[WIRE__VM__PHASE__GO] = phase_go,
	[WIRE__VM__PHASE__RESUMING] = phase_resuming,
	[WIRE__VM__PHASE__ABORTING] = phase_aborting,
	[WIRE__VM__PHASE__SAVING] = phase_saving,
	[WIRE__VM__PHASE__SAVED] = no_part,
	[WIRE__VM__PHASE__RESTORING] = phase_restoring,
	[WIRE__VM__PHASE__CONSUMED] = phase_resuming,
	[WIRE__VM__PHASE__FAILED] = no_part,
};

static void tell_forgotten(struct vm_context *context)
{
	const struct local_vm *local = context->local;
	const Wire__Vm *vm = context->vm;

	if (vm->phase != WIRE__VM__PHASE__RUN || vm->unmanaged || !is_self(context, vm->owner) ||
	    !local->reason || strcmp(local->reason, FORGOTTEN_REASON) != 0 ||
	    forgotten_is_on_record(vm) || feature_level(context->core->state) < FEATURE_FORGOTTEN)
		return;
	if (context->core->now_ms >= local->state_ms + FORGOTTEN_AFTER_MS)
		exec_report(context, SAYS(FORGOTTEN), CAUSE(UNKNOWN), "");
	else
		update_wake(context->update, local->state_ms + FORGOTTEN_AFTER_MS);
}

/*
 * Where libvirt has lost a domain whose process runs on, nothing else can be done with it; but to
 * end it takes no libvirt.
 */
static void run_unknown(struct vm_context *context)
{
	const Wire__Vm *vm = context->vm;

	tell_forgotten(context);
	if (vm->phase == WIRE__VM__PHASE__STOPPING && !vm->unmanaged && is_self(context, vm->owner))
		phase_stopping(context);
	/* The stop of a stuck migration leaves a copy at the destination. */
	else if (vm->phase == WIRE__VM__PHASE__OFF && !vm->unmanaged &&
		 vm_holds(vm, context->core->node) && has_reason(context, FORGOTTEN_REASON))
		no_part(context);
	/* libvirt can forget a guest that a merge has paused; the agent then says so. */
	else if (vm->phase == WIRE__VM__PHASE__RUN && has_image_work(vm) &&
		 is_self(context, vm->owner))
		exec_snapshot(context);
}

void exec_run(struct vm_context *context)
{
	const Wire__Vm *vm = context->vm;
	bool here = !is_absent(context) && !domain_is(context, STATE(UNKNOWN));

	if (domain_is(context, STATE(UNKNOWN))) {
		run_unknown(context);
		return;
	}
	if (vm->unmanaged) {
		tell_started(context);
		return;
	}
	if (!vm_holds(vm, context->core->node)) {
		/*
		 * A guest that was cut off from its disks is useless. An unmanaged VM may have been
		 * moved: its holder reports that.
		 */
		if (here && volume_cuts_off(context->core->state, vm, context->core->node))
			exec_ask_once(context, SLOT_SIDE, ASK_KILL);
		else if (here && !(vm->look && vm->n_maybe))
			exec_report(context, SAYS(PRESENT), CAUSE(UNKNOWN), "");
		else if (!here && looked_for(context) && !exec_look_waits_for_rest(context))
			exec_report(context, SAYS(ABSENT), CAUSE(UNKNOWN), MSG_VM_NOT_HERE);
		return;
	}
	if ((unsigned)vm->phase >= sizeof(handlers) / sizeof(handlers[0]))
		return;
	if (vm->phase == WIRE__VM__PHASE__STARTING && !is_self(context, vm->owner))
		no_part(context);
	else if (!exec_postcopy(context))
		handlers[vm->phase](context);
}
