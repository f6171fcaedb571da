/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * This node's work in each phase of a VM in which it has a part. Each handler compares the record
 * with what the agent sees and does the next thing that is missing.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "clusterd/core/executor_private.h"
#include "clusterd/core/vm/disk_pause.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/volume/volume.h"
#include "domain/hardware.h"
#include "messages/vm.h"
#include "wire/limits.h"
#include "wire/vm_action.h"

#define STATE(x) WIRE__DOMAIN_NEWS__STATE__##x
#define SAYS(x) WIRE__VM_REPORT__WHAT__##x
#define CAUSE(x) WIRE__VM_REPORT__CAUSE__##x

/* A destination whose source has handed over is given so long to turn out complete. */
enum { COMPLETE_GRACE_MS = 10000 };
/* A source may report its handover so long after its guest is gone. */
enum { WORD_GRACE_MS = 2000 };
/* A move that fails within the first second is tried again, twice. */
enum { MOVES_MAX = 3, MOVE_BEGINS_MS = 1000, MOVE_PAUSE_MS = 500 };
/* For the leases of a VM that is to start: their holder may have to be cut off first. */
enum { LEASE_MS = 90000 };
/* Between two tries to let a guest go on that a disk has stopped. */
enum { RETRY_MIN_MS = 2000, RETRY_MAX_MS = 30000 };

static bool domain_is(const struct vm_context *turn, Wire__DomainNews__State state)
{
	return turn->duty->state == state;
}

static bool is_absent(const struct vm_context *turn)
{
	return domain_is(turn, STATE(ABSENT));
}

static bool is_self(const struct vm_context *turn, uint32_t node)
{
	return turn->core->node == node;
}

static const char *result_text(const struct vm_context *turn, const struct exec_done *done)
{
	if (done && done->text && *done->text)
		return done->text;
	return turn->duty->text ? turn->duty->text : "";
}

/* Paused by a move of ours that ended, not by the guest, an I/O error or a person. */
static bool paused_by_move(const struct vm_context *turn)
{
	static const char *const reasons[] = { "migration", "postmigrate", "save", "restored",
					       "postcopy", "api-error" };
	const char *reason = turn->duty->reason;

	if (!domain_is(turn, STATE(PAUSED)) && !domain_is(turn, STATE(COMPLETE)))
		return false;
	for (size_t i = 0; reason && i < sizeof(reasons) / sizeof(reasons[0]); i++)
		if (strcmp(reasons[i], reason) == 0)
			return true;
	return false;
}

static void ask_once(struct vm_context *turn, unsigned slot, enum exec_request kind)
{
	if (!exec_busy(turn, slot) && !exec_too_soon(turn, kind))
		exec_ask_simple(turn, slot, kind);
}

/* A copy that has no part in the phase: away with it, and say so. */
static void no_part(struct vm_context *turn)
{
	if (is_absent(turn)) {
		if (!exec_busy(turn, SLOT_MAIN))
			exec_report_absent(turn, CAUSE(KILLED), MSG_VM_REMOVED_COPY);
		return;
	}
	ask_once(turn, SLOT_SIDE, ASK_KILL);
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
static bool looked_for(const struct vm_context *turn)
{
	return location_check_due(turn->vm, turn->core->node) &&
	       turn->duty->looked == turn->vm->look;
}

/* The right to start it is from before the look began: it may run anywhere. */
static void give_back(struct vm_context *turn)
{
	if (looked_for(turn))
		exec_report_absent(turn, CAUSE(START_FAILED), MSG_VM_UNCHECKED);
}

/*
 * On LUNs its leases come first: they hold even where the log is wrong. The previous owner may need
 * a moment to drop its own.
 */
static bool has_leases(struct vm_context *turn)
{
	struct local_vm *duty = turn->duty;
	char why[300];
	int r = exec_check_leases(turn->core, turn->vm, why, sizeof(why));

	if (r == 0)
		return true;
	if (duty->lease_generation != turn->vm->generation) {
		duty->lease_generation = turn->vm->generation;
		duty->lease_ms = turn->core->now_ms;
	}
	if (turn->core->now_ms < duty->lease_ms + LEASE_MS)
		update_wake(turn->update, duty->lease_ms + LEASE_MS);
	else
		exec_report_absent(turn, r == -EBUSY ? CAUSE(REFUSED) : CAUSE(START_FAILED), why);
	return false;
}

/*
 * The previous owner was declared off by an administrator and is back, perhaps only since the
 * leader's decision.
 */
static bool may_run_elsewhere(struct vm_context *turn)
{
	const struct replica_standing *standing = &turn->core->standing;
	uint64_t doubted = location_check_doubted(turn->core->state,
						  standing->ring | standing->members, turn->vm);
	char why[300];

	if (!doubted)
		return false;
	location_check_say_doubted(turn->core->state, doubted, why, sizeof(why));
	exec_report_absent(turn, CAUSE(START_FAILED), why);
	return true;
}

static void phase_starting(struct vm_context *turn)
{
	const struct exec_done *done = exec_done(turn, ASK_START);
	struct executor *executor = turn->core->executor;

	if (domain_is(turn, STATE(RUNNING))) {
		exec_report(turn, SAYS(RUNNING), CAUSE(UNKNOWN), "");
		return;
	}
	if (exec_busy(turn, SLOT_MAIN))
		return;
	if (turn->vm->look && is_absent(turn)) {
		give_back(turn);
		return;
	}
	if (done && is_absent(turn)) {
		/* Started, and gone again before it was reported: that is a death, too. */
		if (done->code == WIRE__AGENT_REPLY__CODE__OK)
			exec_report_absent(turn, turn->duty->cause, result_text(turn, NULL));
		else
			exec_report_absent(turn, start_cause(done), result_text(turn, done));
		return;
	}
	if (!is_absent(turn)) {
		/* Half made by an agent that died: begin again from nothing. */
		ask_once(turn, SLOT_SIDE, ASK_KILL);
		return;
	}
	if (may_run_elsewhere(turn) || !has_leases(turn))
		return;
	if (executor->starting >= state_setting_number(turn->core->state, SET_VM_STARTS_PER_NODE)) {
		executor->crowded = true;
		return;
	}
	executor->starting++;
	exec_ask_start(turn);
}

/*
 * The VM was set managed=no before its start was reported. Without the report it would be taken for
 * half made when it is managed again, however long it has run, and be killed if it is paused then.
 */
static void tell_started(struct vm_context *turn)
{
	if (turn->vm->phase == WIRE__VM__PHASE__STARTING && is_self(turn, turn->vm->owner) &&
	    domain_is(turn, STATE(RUNNING)))
		exec_report(turn, SAYS(RUNNING), CAUSE(UNKNOWN), "");
}

static void do_action(struct vm_context *turn)
{
	const struct exec_done *done = exec_done(turn, ASK_ACTION);
	bool ok = done && done->code == WIRE__AGENT_REPLY__CODE__OK;

	if (turn->vm->action == WIRE__VM__ACTION__NO_ACTION || turn->vm->change ||
	    exec_busy(turn, SLOT_SIDE))
		return;
	if (!done || done->op != turn->vm->action_op) {
		exec_ask_simple(turn, SLOT_SIDE, ASK_ACTION);
		return;
	}
	exec_report_action(turn, ok ? SAYS(ACTION_DONE) : SAYS(ACTION_FAILED), done->text,
			   ok && vm_action_changes_disks(turn->vm->action) ? turn->duty->live
									   : NULL);
}

static void run_running(struct vm_context *turn)
{
	const Wire__Vm *vm = turn->vm;

	if (vm->wanted == WIRE__VM__WANTED__PAUSED) {
		ask_once(turn, SLOT_MAIN, ASK_PAUSE);
		return;
	}
	if (vm->seen != WIRE__VM__SEEN__ACTIVE || vm->unpause || looked_for(turn))
		exec_report(turn, SAYS(RUNNING), CAUSE(UNKNOWN), "");
	do_action(turn);
}

/* After it has stood still for as long again; one that only went on for a moment waits longest. */
static uint64_t retry_at_ms(const struct vm_context *turn)
{
	const struct exec_done *done = exec_done(turn, ASK_RETRY);
	uint64_t since_ms = turn->duty->state_ms, grown_ms = turn->core->executor->grown_ms,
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
static void retry_paused_write(struct vm_context *turn)
{
	uint64_t at_ms = retry_at_ms(turn);

	if (exec_busy(turn, SLOT_MAIN))
		return;
	if (turn->core->now_ms < at_ms)
		update_wake(turn->update, at_ms);
	else
		exec_ask_simple(turn, SLOT_MAIN, ASK_RETRY);
}

static void run_paused(struct vm_context *turn)
{
	const Wire__Vm *vm = turn->vm;
	const char *reason = turn->duty->reason ? turn->duty->reason : "";

	/*
	 * A guest that comes back after this node reported it gone is not the one that it had a
	 * right to.
	 */
	if (turn->duty->dropped != vm->generation && vm->wanted == WIRE__VM__WANTED__RUNNING &&
	    (vm->unpause || paused_by_move(turn))) {
		ask_once(turn, SLOT_MAIN, ASK_RESUME);
		return;
	}
	if (vm->seen != WIRE__VM__SEEN__SUSPENDED || strcmp(vm->seen_reason, reason) != 0 ||
	    looked_for(turn))
		exec_report(turn, SAYS(PAUSED), CAUSE(UNKNOWN),
			    disk_pause_by_disk(reason) ? turn->duty->text : "");
	else if (disk_pause_by_disk(reason) && vm->wanted == WIRE__VM__WANTED__RUNNING &&
		 turn->duty->dropped != vm->generation && !vm->change)
		retry_paused_write(turn);
}

static void phase_run(struct vm_context *turn)
{
	if (!is_self(turn, turn->vm->owner)) {
		no_part(turn);
		return;
	}
	switch (turn->duty->state) {
	case STATE(RUNNING):
		run_running(turn);
		break;
	case STATE(PAUSED):
	case STATE(COMPLETE):
		run_paused(turn);
		break;
	case STATE(ABSENT):
		exec_report_absent(turn, turn->duty->cause, result_text(turn, NULL));
		return;
	default:
		break;
	}
	/* While it changes, it is neither what it was nor what it will be. */
	if (turn->vm->change)
		exec_change(turn);
	else if (!vm_action_changes_disks(turn->vm->action))
		exec_tell_live(turn);
	exec_tell_ready(turn);
}

/* The agent says how it went off, in a reply that may come after the news that it has. */
static void gone_off(struct vm_context *turn)
{
	const struct exec_done *kill = exec_done(turn, ASK_KILL), *stop = exec_done(turn, ASK_STOP);
	const struct exec_done *done = kill ? kill : stop;

	if (!done && exec_busy(turn, SLOT_MAIN))
		return;
	exec_report_absent(turn, CAUSE(KILLED), done && *done->text ? done->text : MSG_VM_STOPPED);
}

static void phase_stopping(struct vm_context *turn)
{
	if (!is_self(turn, turn->vm->owner)) {
		no_part(turn);
		return;
	}
	if (is_absent(turn)) {
		gone_off(turn);
		return;
	}
	if (turn->vm->force)
		ask_once(turn, SLOT_SIDE, ASK_KILL);
	else if (!exec_busy(turn, SLOT_MAIN) && !exec_too_soon(turn, ASK_STOP))
		exec_ask_stop(turn);
}

/* ------------------------------------------------------------------ live migration */

/*
 * Did the move fail before it began? The destination's libvirtd may be busy with the end of
 * an earlier copy, or just be starting: that passes. Arms a wake-up for the next try.
 */
static bool move_again(struct vm_context *turn, const struct exec_done *done)
{
	const struct local_vm *duty = turn->duty;

	if (done->code != WIRE__AGENT_REPLY__CODE__FAILED || turn->vm->cancel ||
	    !domain_is(turn, STATE(RUNNING)) || duty->moves >= MOVES_MAX ||
	    done->at_ms >= duty->moved_ms + MOVE_BEGINS_MS)
		return false;
	if (turn->core->now_ms >= done->at_ms + MOVE_PAUSE_MS)
		exec_ask_migrate(turn);
	else
		update_wake(turn->update, done->at_ms + MOVE_PAUSE_MS);
	return true;
}

/*
 * The guest is gone from its source. The agent learns whether it has run there since it was copied
 * from the hand-over, from libvirt's event, or from the end of the move, whichever comes first.
 */
static bool word_may_come(struct vm_context *turn)
{
	uint64_t until = turn->duty->state_ms + WORD_GRACE_MS;

	if (turn->duty->cause == CAUSE(HANDED_OVER))
		return false;
	if (exec_busy(turn, SLOT_SIDE))
		return true;
	if (!exec_busy(turn, SLOT_MAIN) || turn->core->now_ms >= until)
		return false;
	update_wake(turn->update, until);
	return true;
}

static void source_gone(struct vm_context *turn, const struct exec_done *done)
{
	bool handed_over = turn->duty->cause == CAUSE(HANDED_OVER);

	if (!word_may_come(turn))
		exec_report_absent(turn, turn->duty->cause,
				   handed_over ? MSG_VM_HANDED_OVER : result_text(turn, done));
}

static void copying_source(struct vm_context *turn)
{
	const struct exec_done *done = exec_done(turn, ASK_MIGRATE);

	if (turn->vm->cancel && exec_busy(turn, SLOT_MAIN))
		ask_once(turn, SLOT_SIDE, ASK_CANCEL);
	if (exec_busy(turn, SLOT_MAIN))
		return;
	if (is_absent(turn)) {
		source_gone(turn, done);
		return;
	}
	if (done && done->code == WIRE__AGENT_REPLY__CODE__OK)
		return;
	if (done && move_again(turn, done))
		return;
	if (done || turn->vm->cancel) {
		exec_report(turn, SAYS(MOVE_FAILED),
			    done && done->code == WIRE__AGENT_REPLY__CODE__HOPELESS
				    ? CAUSE(HOPELESS)
				    : CAUSE(UNKNOWN),
			    done ? result_text(turn, done) : MSG_VM_CANCELLED);
		return;
	}
	if (turn->duty->job)
		ask_once(turn, SLOT_SIDE, ASK_CANCEL);
	else
		exec_ask_migrate(turn);
}

static void copying_destination(struct vm_context *turn)
{
	struct local_vm *duty = turn->duty;

	if (domain_is(turn, STATE(COMPLETE))) {
		exec_report(turn, SAYS(READY), CAUSE(UNKNOWN), "");
		return;
	}
	if (turn->vm->owner != 0)
		return;
	if (duty->alone_generation != turn->vm->generation) {
		duty->alone_generation = turn->vm->generation;
		duty->alone_ms = turn->core->now_ms;
	}
	/*
	 * The source hands over only a complete copy. By the end of the grace the agent has
	 * reported one, or there will be none.
	 */
	if (turn->core->now_ms < duty->alone_ms + COMPLETE_GRACE_MS &&
	    !(is_absent(turn) && duty->cause == CAUSE(INCOMING_LOST)))
		update_wake(turn->update, duty->alone_ms + COMPLETE_GRACE_MS);
	else if (is_absent(turn))
		exec_report_absent(turn, CAUSE(INCOMING_LOST), MSG_VM_COPY_GONE);
	else
		ask_once(turn, SLOT_SIDE, ASK_KILL);
}

static void phase_copying(struct vm_context *turn)
{
	if (is_self(turn, turn->vm->from))
		copying_source(turn);
	else if (is_self(turn, turn->vm->to))
		copying_destination(turn);
	else
		no_part(turn);
}

static void phase_go(struct vm_context *turn)
{
	const struct exec_done *done = exec_done(turn, ASK_HAND_OVER);

	if (is_self(turn, turn->vm->to)) {
		if (is_absent(turn))
			exec_report_absent(turn, CAUSE(INCOMING_LOST), result_text(turn, NULL));
		return;
	}
	if (!is_self(turn, turn->vm->from)) {
		no_part(turn);
		return;
	}
	if (is_absent(turn)) {
		source_gone(turn, done);
		return;
	}
	if (done && done->code == WIRE__AGENT_REPLY__CODE__RAN_ON)
		exec_report(turn, SAYS(GO_REFUSED), CAUSE(UNKNOWN), result_text(turn, done));
	else if (!exec_busy(turn, SLOT_SIDE) && !exec_too_soon(turn, ASK_HAND_OVER))
		exec_ask_hand_over(turn);
}

/*
 * A libvirtd that is stopped or restarted first ends what it has begun, for up to half a minute,
 * and so the move. The agent knows when that is over, and whether the source has handed over. One
 * that hangs would let the guest stand still at the end of the copy, for as long as it hangs: so
 * the destination is to drop that before it is complete.
 */
static void copying_deaf(struct vm_context *turn)
{
	const struct exec_done *done = exec_done(turn, ASK_MIGRATE);

	if (exec_busy(turn, SLOT_MAIN))
		return;
	if (is_absent(turn))
		source_gone(turn, done);
	else if (!done || done->code != WIRE__AGENT_REPLY__CODE__OK)
		exec_report(turn, SAYS(MOVE_FAILED), CAUSE(UNKNOWN),
			    turn->core->executor->facts->agent_reason);
}

void exec_run_deaf(struct vm_context *turn)
{
	const Wire__Vm *vm = turn->vm;

	if (vm->unmanaged || !is_self(turn, vm->from))
		return;
	if (vm->phase == WIRE__VM__PHASE__GO)
		phase_go(turn);
	else if (vm->phase == WIRE__VM__PHASE__COPYING && is_self(turn, vm->owner))
		copying_deaf(turn);
}

static void phase_resuming(struct vm_context *turn)
{
	if (!is_self(turn, turn->vm->owner)) {
		no_part(turn);
		return;
	}
	if (domain_is(turn, STATE(RUNNING)))
		exec_report(turn, SAYS(RUNNING), CAUSE(UNKNOWN), "");
	else if (is_absent(turn))
		exec_report_absent(turn, CAUSE(INCOMING_LOST), result_text(turn, NULL));
	else if (!domain_is(turn, STATE(COMPLETE)) && !domain_is(turn, STATE(PAUSED)) &&
		 !domain_is(turn, STATE(INCOMING)))
		return;
	else if (turn->vm->wanted == WIRE__VM__WANTED__PAUSED)
		/* The guest is here and is to stay paused: it does not run even for a moment. */
		exec_report(turn, SAYS(RUNNING), CAUSE(UNKNOWN), "");
	else
		ask_once(turn, SLOT_MAIN, ASK_RESUME);
}

static void phase_aborting(struct vm_context *turn)
{
	if (!is_self(turn, turn->vm->from)) {
		no_part(turn);
		return;
	}
	if (is_absent(turn))
		exec_report_absent(turn, turn->duty->cause, result_text(turn, NULL));
	else if (turn->duty->job)
		ask_once(turn, SLOT_SIDE, ASK_CANCEL);
	else if (paused_by_move(turn) && turn->vm->wanted == WIRE__VM__WANTED__RUNNING)
		ask_once(turn, SLOT_MAIN, ASK_RESUME);
}

/* ------------------------------------------------------------------ quick migration */

static void save_over(struct vm_context *turn, const struct exec_done *done)
{
	if (done->code == WIRE__AGENT_REPLY__CODE__OK)
		exec_report(turn, SAYS(SAVED), CAUSE(UNKNOWN), "");
	else if (is_absent(turn))
		exec_report_absent(turn, CAUSE(CRASHED), result_text(turn, done));
	else
		exec_report(turn, SAYS(SAVE_FAILED), CAUSE(UNKNOWN), result_text(turn, done));
}

/* No result by its deadline is no end, nor is a connection to libvirt that was lost. */
static bool may_save_on(const struct vm_context *turn, const struct exec_done *done)
{
	return done->code == WIRE__AGENT_REPLY__CODE__TIMEOUT ||
	       (done->code != WIRE__AGENT_REPLY__CODE__OK && turn->duty->job);
}

/*
 * The phase may only end when nothing writes the file any more, and a guest that is gone may have
 * been saved whole. So a running save is cancelled, and a save that is done is found by asking
 * again.
 */
static void end_save(struct vm_context *turn, const struct exec_done *done)
{
	const struct exec_done *cancel = exec_done(turn, ASK_CANCEL);
	bool asked = cancel && cancel->code == WIRE__AGENT_REPLY__CODE__OK &&
		     cancel->at_ms >= done->at_ms;

	if (exec_busy(turn, SLOT_SIDE))
		return;
	if (!is_absent(turn) && (!asked || turn->duty->job))
		ask_once(turn, SLOT_SIDE, ASK_CANCEL);
	else if (domain_is(turn, STATE(RUNNING)) || domain_is(turn, STATE(PAUSED)))
		exec_report(turn, SAYS(SAVE_FAILED), CAUSE(UNKNOWN),
			    done->text && *done->text ? done->text : MSG_VM_SAVE_TIMEOUT);
	else if (is_absent(turn) && !exec_too_soon(turn, ASK_SAVE))
		exec_ask_save(turn);
}

static void phase_saving(struct vm_context *turn)
{
	const struct exec_done *done = exec_done(turn, ASK_SAVE);

	if (!is_self(turn, turn->vm->from)) {
		no_part(turn);
		return;
	}
	if (exec_busy(turn, SLOT_MAIN)) {
		if (turn->vm->cancel)
			ask_once(turn, SLOT_SIDE, ASK_CANCEL);
		return;
	}
	if (done && may_save_on(turn, done))
		end_save(turn, done);
	else if (done)
		save_over(turn, done);
	else if (turn->duty->job)
		ask_once(turn, SLOT_SIDE, ASK_CANCEL);
	else
		exec_ask_save(turn);
}

static void phase_restoring(struct vm_context *turn)
{
	const struct exec_done *done = exec_done(turn, ASK_RESTORE);

	if (!is_self(turn, turn->vm->owner)) {
		no_part(turn);
		return;
	}
	if (exec_busy(turn, SLOT_MAIN))
		return;
	if (!done && !has_leases(turn))
		return;
	if (!done)
		exec_ask_restore(turn);
	else if (done->code == WIRE__AGENT_REPLY__CODE__OK && !is_absent(turn))
		exec_report(turn, SAYS(RESTORED), CAUSE(UNKNOWN), "");
	else if (is_absent(turn))
		exec_report_absent(turn, CAUSE(START_FAILED), result_text(turn, done));
	else
		ask_once(turn, SLOT_SIDE, ASK_KILL);
}

/* ------------------------------------------------------------------ */

static void (*const handlers[])(struct vm_context *turn) = {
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

/*
 * Where libvirt has lost a domain whose process runs on, nothing else can be done with it; but to
 * end it takes no libvirt.
 */
static void run_unknown(struct vm_context *turn)
{
	const Wire__Vm *vm = turn->vm;

	if (vm->phase == WIRE__VM__PHASE__STOPPING && !vm->unmanaged && is_self(turn, vm->owner))
		phase_stopping(turn);
}

void exec_run(struct vm_context *turn)
{
	const Wire__Vm *vm = turn->vm;
	bool here = !is_absent(turn) && !domain_is(turn, STATE(UNKNOWN));

	if (domain_is(turn, STATE(UNKNOWN))) {
		run_unknown(turn);
		return;
	}
	if (vm->unmanaged) {
		tell_started(turn);
		return;
	}
	if (!vm_holds(vm, turn->core->node)) {
		/*
		 * A guest that was cut off from its disks is useless. An unmanaged VM may have been
		 * moved: its holder reports that.
		 */
		if (here && volume_walls(turn->core->state, vm, turn->core->node))
			ask_once(turn, SLOT_SIDE, ASK_KILL);
		else if (here && !(vm->look && vm->n_maybe))
			exec_report(turn, SAYS(PRESENT), CAUSE(UNKNOWN), "");
		else if (!here && looked_for(turn))
			exec_report(turn, SAYS(ABSENT), CAUSE(UNKNOWN), MSG_VM_NOT_HERE);
		return;
	}
	if ((unsigned)vm->phase >= sizeof(handlers) / sizeof(handlers[0]))
		return;
	if (vm->phase == WIRE__VM__PHASE__STARTING && !is_self(turn, vm->owner))
		no_part(turn);
	else
		handlers[vm->phase](turn);
}
