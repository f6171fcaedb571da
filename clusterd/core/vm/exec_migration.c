/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's work in each phase of a live or quick migration (migrate/README.md). */
#include <stdio.h>

#include "base/mem.h"
#include "clusterd/core/vm/exec_phase.h"
#include "clusterd/core/vm/migration_methods.h"
#include "messages/stuck.h"
#include "messages/surroundings.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "wire/limits.h"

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

/* The end of a move may be the guest's own doing. An overdue guest was asked to shut down. */
static Wire__VmReport__Cause shutdown_or(const struct vm_context *context,
					 Wire__VmReport__Cause other)
{
	return context->local->cause == CAUSE(GUEST_SHUTDOWN) && !context->vm->overdue
		       ? CAUSE(GUEST_SHUTDOWN)
		       : other;
}

/* At the source, after exec_destination_check(): the copy or the save is to be cancelled. */
static bool is_called_off(const struct vm_context *context)
{
	return context->vm->cancel || context->local->destination.given_up;
}

/* The agent knows only that it was told to cancel, and not why. */
static const char *given_up_or(const struct vm_context *context, const char *other)
{
	return context->local->destination.given_up ?: other;
}

/* ------------------------------------------------------------------ live migration */

/*
 * Did the move fail before it began? The destination's libvirtd may be busy with the end of
 * an earlier copy, or just be starting: that passes. Arms a wake-up for the next try.
 */
static bool move_again(struct vm_context *context, const struct exec_done *done)
{
	const struct local_vm *local = context->local;
	bool has_failed = done->code == WIRE__AGENT_REPLY__CODE__FAILED ||
			  done->code == WIRE__AGENT_REPLY__CODE__UNREACHED;

	if (!has_failed || is_called_off(context) || context->vm->drop ||
	    !domain_is(context, STATE(RUNNING)) || local->moves >= MOVES_MAX ||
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
	if (!done || done->code != WIRE__AGENT_REPLY__CODE__BACKUP_ENDED || is_called_off(context))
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

/* By this message drains and the balancer know that another destination is better. */
static void report_unreached(struct vm_context *context, const struct exec_done *done)
{
	const struct state *state = context->core->state;
	_cleanup_(freep) char *why = message_cut(result_text(context, done), WIRE_TEXT_MAX / 2);
	_cleanup_(freep) char *text =
		mem_printf(MSG_STUCK_UNREACHED, node_name(state, context->vm->to),
			   node_name(state, context->vm->from), why);

	exec_report(context, SAYS(MOVE_FAILED), CAUSE(UNKNOWN), given_up_or(context, text));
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

	exec_destination_check(context);
	if (is_called_off(context) && exec_busy(context, SLOT_MAIN))
		exec_ask_once(context, SLOT_SIDE, ASK_CANCEL);
	if (exec_busy(context, SLOT_MAIN))
		return;
	if (exec_is_absent(context)) {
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
	if (done && done->code == WIRE__AGENT_REPLY__CODE__UNREACHED) {
		report_unreached(context, done);
		return;
	}
	/* libvirt's job outlives the agent's call, and can still succeed. */
	if ((done || is_called_off(context) || context->vm->drop) &&
	    !(may_have_job(context, done) && waits_for_result(context, RESULT_GRACE_MS))) {
		exec_report(context, SAYS(MOVE_FAILED),
			    done && done->code == WIRE__AGENT_REPLY__CODE__HOPELESS
				    ? CAUSE(HOPELESS)
				    : CAUSE(UNKNOWN),
			    given_up_or(context, move_failure_text(context, done)));
		return;
	}
	if (may_have_job(context, done))
		exec_ask_once(context, SLOT_SIDE, ASK_CANCEL);
	else if (exec_carry_is_ready(context) && !context->local->destination.unfit_ms)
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

	if (exec_is_absent(context) && (is_hopeless || code == WIRE__AGENT_REPLY__CODE__ABSENT)) {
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
	if (local->spared_generation == context->vm->generation && !exec_is_absent(context))
		return false;
	if (done && done->code == WIRE__AGENT_REPLY__CODE__OK)
		exec_report(context, SAYS(DROPPED), CAUSE(UNKNOWN), "");
	else
		exec_ask_once(context, SLOT_SIDE, ASK_DROP_ARRIVAL);
	return true;
}

/* A daemon that systemd starts again is back sooner, and ends the copy itself. */
enum { UNWATCHED_LOOKS = 15, UNWATCHED_LOOK_MS = 1000 };

/* libvirt goes on without the source's daemon, and only the end of the copy ends a slowdown. */
static void end_unwatched_copy(struct vm_context *context)
{
	struct local_vm *local = context->local;
	uint64_t now_ms = context->core->now_ms;

	if (context->vm->drop || feature_level(context->core->state) < FEATURE_SLOWDOWN)
		return;
	if (local->watched_generation != context->vm->generation) {
		local->watched_generation = context->vm->generation;
		local->watched_ms = now_ms;
		local->unwatched_looks = 0;
	}
	if (now_ms >= local->watched_ms + UNWATCHED_LOOK_MS) {
		bool is_unwatched =
			migration_methods_is_unwatched(context->core->state, context->vm);

		local->watched_ms = now_ms;
		local->unwatched_looks = is_unwatched ? local->unwatched_looks + 1 : 0;
	}
	if (local->unwatched_looks >= UNWATCHED_LOOKS)
		exec_report(context, SAYS(DROP_WANTED), CAUSE(UNKNOWN), "");
	update_wake(context->update, local->watched_ms + UNWATCHED_LOOK_MS);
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
	if (context->vm->owner != 0) {
		end_unwatched_copy(context);
		return;
	}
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
	    !(exec_is_absent(context) && local->cause == CAUSE(INCOMING_LOST)))
		update_wake(context->update, local->alone_ms + COMPLETE_GRACE_MS);
	else
		doubt_last_copy(context);
}

void exec_phase_copying(struct vm_context *context)
{
	if (is_self(context, context->vm->from))
		copying_source(context);
	else if (is_self(context, context->vm->to))
		copying_destination(context);
	else
		exec_remove_copy(context);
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

void exec_phase_go(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_HAND_OVER);

	if (is_self(context, context->vm->to)) {
		if (exec_is_absent(context))
			exec_report_absent(context, CAUSE(INCOMING_LOST),
					   result_text(context, NULL));
		return;
	}
	if (!is_self(context, context->vm->from)) {
		exec_remove_copy(context);
		return;
	}
	if (exec_is_absent(context)) {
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
	if (exec_is_absent(context))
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
		exec_phase_go(context);
	else if (vm->phase == WIRE__VM__PHASE__COPYING && is_self(context, vm->owner))
		copying_without_libvirt(context);
}

void exec_phase_resuming(struct vm_context *context)
{
	if (!is_self(context, context->vm->owner)) {
		exec_remove_copy(context);
		return;
	}
	if (domain_is(context, STATE(RUNNING)))
		exec_report(context, SAYS(RUNNING), CAUSE(UNKNOWN), "");
	else if (exec_is_absent(context))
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

void exec_phase_aborting(struct vm_context *context)
{
	if (!is_self(context, context->vm->from)) {
		exec_remove_copy(context);
		return;
	}
	if (exec_is_absent(context))
		exec_report_absent(context, context->local->cause, result_text(context, NULL));
	else if (context->local->job)
		exec_ask_once(context, SLOT_SIDE, ASK_CANCEL);
	else if (exec_is_paused_by_move(context) &&
		 context->vm->wanted == WIRE__VM__WANTED__RUNNING)
		exec_ask_once(context, SLOT_MAIN, ASK_RESUME);
}

/* ------------------------------------------------------------------ quick migration */

static void save_over(struct vm_context *context, const struct exec_done *done)
{
	if (done->code == WIRE__AGENT_REPLY__CODE__OK)
		exec_report(context, SAYS(SAVED), CAUSE(UNKNOWN), "");
	else if (exec_is_absent(context))
		exec_report_absent(context, shutdown_or(context, CAUSE(CRASHED)),
				   result_text(context, done));
	else
		exec_report(context, SAYS(SAVE_FAILED), CAUSE(UNKNOWN),
			    given_up_or(context, result_text(context, done)));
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

	if (is_unread && exec_is_absent(context) && local->cause != CAUSE(GUEST_SHUTDOWN)) {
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
	if (!exec_is_absent(context) && (!asked || context->local->job))
		exec_ask_once(context, SLOT_SIDE, ASK_CANCEL);
	else if (domain_is(context, STATE(RUNNING)) || domain_is(context, STATE(PAUSED)))
		exec_report(context, SAYS(SAVE_FAILED), CAUSE(UNKNOWN),
			    given_up_or(context, done->text && *done->text ? done->text
									   : MSG_VM_SAVE_TIMEOUT));
	else if (exec_is_absent(context) && !exec_too_soon(context, ASK_SAVE))
		exec_ask_save(context);
}

void exec_phase_saving(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_SAVE);

	if (!is_self(context, context->vm->from)) {
		exec_remove_copy(context);
		return;
	}
	exec_destination_check(context);
	if (exec_busy(context, SLOT_MAIN)) {
		if (is_called_off(context))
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

void exec_phase_restoring(struct vm_context *context)
{
	const struct exec_done *done = exec_done(context, ASK_RESTORE);

	if (!is_self(context, context->vm->owner)) {
		exec_remove_copy(context);
		return;
	}
	if (exec_busy(context, SLOT_MAIN))
		return;
	if (!done && !exec_has_leases(context))
		return;
	if (!done)
		exec_ask_restore(context);
	else if (done->code == WIRE__AGENT_REPLY__CODE__OK && !exec_is_absent(context))
		exec_report(context, SAYS(RESTORED), CAUSE(UNKNOWN), "");
	else if (exec_is_absent(context))
		exec_report_absent(context, CAUSE(START_FAILED), result_text(context, done));
	else
		exec_ask_once(context, SLOT_SIDE, ASK_KILL);
}
