/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Applies the nodes' reports about a VM to its record. Each kind has a handler. */
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/balance/arbiter.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/survive/apply_timing.h"
#include "clusterd/core/trouble/guest_state.h"
#include "clusterd/core/vm/carry/carry.h"
#include "clusterd/core/vm/disk_move/disk_move.h"
#include "clusterd/core/vm/disk_pause.h"
#include "clusterd/core/vm/forgotten.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/vm/overdue_stop.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/volume/volume.h"
#include "clusterd/core/vm/migration_methods.h"
#include "messages/backup.h"
#include "messages/guest.h"
#include "messages/stuck.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "wire/limits.h"
#include "wire/vm_action.h"

#define PHASE(x) WIRE__VM__PHASE__##x

/* Failed starts, the last of them on another node: from then on there are pauses between. */
enum { TRIES_BEFORE_TOLD = 2 };

/* A report in its place: which node, about which copy of the record. */
struct report {
	const Wire__VmReport *r;
	const Wire__Node *node;
	uint32_t id; /* of the node */
	Wire__Vm *vm;
	bool owner, from, to;
};

/* From here on the disks are as this node leaves them. */
static void note_node(struct apply *apply, const struct report *report)
{
	report->vm->last_node = report->id;
	if (apply_has(apply, FEATURE_RAN_ON))
		report->vm->ran_on = report->id;
}

/* A move that ended elsewhere than it was to, on the way back, did not succeed. */
static void op_end_running(struct apply *apply, Wire__Vm *vm, uint32_t node, const char *why)
{
	const Wire__Operation *op = vm->op ? state_operation(apply->state, vm->op) : NULL;
	_cleanup_(freep) char *text = NULL;
	char course[WIRE_TEXT_MAX];

	if (!op || op->kind != WIRE__OPERATION__KIND__QUICK || op->to == node) {
		apply_vm_format_progress(apply, vm, course, sizeof(course));
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__DONE, course);
		return;
	}
	text = mem_printf(MSG_VM_RUNS_ELSEWHERE, node_name(apply->state, node),
			  node_name(apply->state, op->to), why);
	apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED, text);
}

static void now_running(struct apply *apply, const struct report *report)
{
	_cleanup_(freep) char *detail = mem_strdup(report->vm->detail);
	Wire__Vm *vm = report->vm;
	bool was_stopping = vm->overdue && vm->wanted != WIRE__VM__WANTED__PAUSED;

	apply_op_mark(apply, vm->op, MSG_VM_MARK_RUNNING, report->id, apply->command->time_ms);
	apply_timing_runs(apply, vm);
	if (vm->phase == PHASE(STARTING)) {
		vm->hurried = false;
		apply_vm_order_begin(apply, vm);
	}
	vm->from = vm->to = 0;
	vm->seen = WIRE__VM__SEEN__ACTIVE;
	vm->cancel = false;
	note_node(apply, report);
	vm->vouched = 0;
	vm->failed_nodes = 0;
	record_text(&vm->seen_reason, "");
	record_text(&vm->detail, "");
	apply_image_unused(apply, vm);
	/* A start and a restore have deleted them. */
	if (vm->phase != PHASE(RESUMING))
		apply_snapshots_tidied(apply, vm);
	apply_vm_move_to(apply, vm, VM_PHASE_RUN);
	if (vm->parked) {
		vm->seen = WIRE__VM__SEEN__SUSPENDED;
		record_text(&vm->seen_reason, "user");
		return;
	}
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_VM_RUNS_ON,
		       node_name(apply->state, report->id));
	apply_partner_arrived(apply, vm);
	apply_incident_ready(apply, vm->id, false);
	apply_incident_runs(apply, vm->id, report->id, vm->ready[0]);
	if (vm->wanted == WIRE__VM__WANTED__RUNNING)
		op_end_running(apply, vm, report->id, detail);
	/* In RUN its end would count as a shutdown from inside, after which it stays off. */
	if (was_stopping)
		apply_vm_move_to(apply, vm, VM_PHASE_STOPPING);
}

/* The owner has looked and has it: that is where it is. */
static void found_at_owner(const struct report *report)
{
	if (report->r->look == report->vm->look)
		location_check_begin(report->vm, 0);
}

/* The VM runs or is paused as requested; a migration that waits for its turn goes on waiting. */
static void end_asked(struct apply *apply, Wire__Vm *vm)
{
	if (!vm->queued && vm->action != WIRE__VM__ACTION__SNAPSHOT)
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__DONE, "");
}

static bool on_running(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;

	if (!report->owner)
		return false;
	found_at_owner(report);
	if (vm->phase == PHASE(STARTING) || vm->phase == PHASE(RESUMING) ||
	    vm->phase == PHASE(CONSUMED)) {
		now_running(apply, report);
		return true;
	}
	if (vm->phase != PHASE(RUN))
		return false;
	if (vm->seen == WIRE__VM__SEEN__SUSPENDED && disk_pause_by_disk(vm->seen_reason)) {
		record_text(&vm->detail, "");
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_VM_RUNS_AGAIN,
			       node_name(apply->state, report->id));
	} else if (guest_state_is_own(vm) && apply_has(apply, FEATURE_GUEST_STATES)) {
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_VM_RUNS_AGAIN,
			       node_name(apply->state, report->id));
	}
	vm->seen = WIRE__VM__SEEN__ACTIVE;
	record_text(&vm->seen_reason, "");
	if (vm->wanted == WIRE__VM__WANTED__RUNNING && vm->action == WIRE__VM__ACTION__NO_ACTION) {
		vm->unpause = false;
		end_asked(apply, vm);
	}
	return true;
}

/* The pause was not requested, and its remedy is known. */
static void note_disk_pause(struct apply *apply, const struct report *report)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	Wire__Vm *vm = report->vm;

	disk_pause_explain(apply->state, vm, report->r->pause_reason, report->r->text, &why);
	record_textf(&vm->detail, "%s", buf_str(&why));
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__ERROR, vm, MSG_VM_STANDS_STILL,
		       node_name(apply->state, report->id), buf_str(&why));
}

static bool on_paused(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;

	if (!report->owner || vm->phase != PHASE(RUN))
		return false;
	found_at_owner(report);
	vm->seen = WIRE__VM__SEEN__SUSPENDED;
	record_text(&vm->seen_reason, report->r->pause_reason);
	if (apply_guest_state_note(apply, vm))
		return true;
	/* The pause is a merge's, and ends with that however long it lasts. */
	if (vm->action == WIRE__VM__ACTION__SNAPSHOT && vm->wanted == WIRE__VM__WANTED__RUNNING &&
	    !disk_pause_by_disk(report->r->pause_reason))
		vm->unpause = true;
	if (vm->wanted == WIRE__VM__WANTED__PAUSED)
		end_asked(apply, vm);
	else if (disk_pause_by_disk(report->r->pause_reason))
		note_disk_pause(apply, report);
	else
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_PAUSED_ON,
			       node_name(apply->state, report->id), report->r->pause_reason);
	return true;
}

static const char *report_text(const Wire__VmReport *r)
{
	return r->text[0] ? r->text : MSG_VM_CAUSE_UNKNOWN;
}

/* The VM runs, or was resumed at the end of a move and may have run: no other copy is left. */
static bool has_run(Wire__Vm__Phase phase)
{
	return phase == PHASE(RUN) || phase == PHASE(RESUMING) || phase == PHASE(CONSUMED);
}

/* The guest ended while it was to run: by itself, or by a failure. */
static void handle_guest_end(struct apply *apply, Wire__Vm *vm, const struct report *report)
{
	const Wire__VmReport *r = report->r;

	if (r->cause == WIRE__VM_REPORT__CAUSE__GUEST_SHUTDOWN && !vm->restart_on_shutdown) {
		vm->wanted = WIRE__VM__WANTED__STOPPED;
		record_text(&vm->detail, MSG_VM_GUEST_SHUT_DOWN);
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_VM_SHUT_DOWN_INSIDE);
		return;
	}
	if (r->cause != WIRE__VM_REPORT__CAUSE__GUEST_SHUTDOWN)
		vm->tries++;
	record_textf(&vm->detail, MSG_VM_ENDED_ON, node_name(apply->state, report->id),
		     report_text(r));
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_ENDED_ON,
		       node_name(apply->state, report->id), report_text(r));
}

/* All nodes that may run the VM have failed: from now on each of them is tried once more. */
static uint64_t next_round(struct apply *apply, const Wire__Vm *vm)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);
		uint32_t id = (uint32_t)node->id;

		if (node->state == WIRE__NODE__STATE__UP && !node->witness && !node->drained &&
		    vm_allows_node(vm, id) && !(vm->tried_nodes & vm_phase_bit(id)))
			return vm->tried_nodes;
	}
	return 0;
}

static void start_failed(struct apply *apply, Wire__Vm *vm, const struct report *report)
{
	const Wire__VmReport *r = report->r;
	bool unfit = r->cause == WIRE__VM_REPORT__CAUSE__UNFIT;

	/* An unfit node is not asked again, so such tries need no limit. */
	vm->tries += !unfit;
	vm->tried_nodes |= vm_phase_bit(report->id);
	/* A saved one is given up when all have failed. */
	if (!vm->image[0]) {
		vm->tried_nodes = next_round(apply, vm);
		apply_start_failed(apply, vm, report->id, unfit, report_text(r));
	}
	record_textf(&vm->detail, MSG_VM_AT_NODE, node_name(apply->state, report->id),
		     report_text(r));
	if (r->cause == WIRE__VM_REPORT__CAUSE__CHAIN_CHANGED)
		record_textf(&vm->detail, MSG_VM_DISKS_CHANGED, node_name(apply->state, report->id),
			     r->text, vm->name);
	record_text(&vm->chain_seen, r->chain);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__ERROR, vm, MSG_VM_NOT_STARTED,
		       node_name(apply->state, report->id), report_text(r));
}

/* No other node would fare better: leave it to the administrator. */
static void fail_without_retry(struct apply *apply, Wire__Vm *vm)
{
	if (vm->phase != PHASE(OFF))
		return;
	apply_starts_forget(vm);
	apply_vm_move_to(apply, vm, VM_PHASE_FAILED);
	apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED, vm->detail);
}

/* A node that has no right to it has looked, and it is not there. */
static bool note_absent_on_node(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;

	if (!vm->look || report->r->look != vm->look || (vm->looked & vm_phase_bit(report->id)))
		return false;
	vm->looked |= vm_phase_bit(report->id);
	vm->looked_at = apply->index;
	return true;
}

/* The guest runs at the source, but in a post-copy at the destination. */
static bool shut_down_moving(const struct apply *apply, const struct report *report)
{
	const Wire__Vm *vm = report->vm;

	return report->r->cause == WIRE__VM_REPORT__CAUSE__GUEST_SHUTDOWN &&
	       apply_has(apply, FEATURE_GUEST_STATES) &&
	       vm_phase_moving((enum vm_phase)vm->phase) && !has_run(vm->phase) &&
	       (report->from || (report->to && vm->by_postcopy));
}

static void end_move_by_shutdown(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;
	_cleanup_(freep) char *why =
		mem_printf(MSG_VM_SHUT_DOWN_MIGRATING, node_name(apply->state, vm->from),
			   node_name(apply->state, vm->to));

	handle_guest_end(apply, vm, report);
	/* A save for a stop of the cluster has no destination. */
	record_text(&vm->detail, vm->to ? why : MSG_VM_GUEST_SHUT_DOWN);
	apply_vm_gone(apply, vm, report->id, VM_END_SHUT_DOWN,
		      vm->to ? why : MSG_VM_GUEST_SHUT_DOWN);
}

static void tell_end_while_saving(struct apply *apply, const struct report *report)
{
	const char *node = node_name(apply->state, report->id), *why = report_text(report->r);
	const Wire__Vm *vm = report->vm;

	if (!vm->to && apply_has(apply, FEATURE_SAVED_REFUSALS))
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__ERROR, vm, MSG_VM_ENDED_SAVING, node,
			       why);
	else
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__ERROR, vm, MSG_VM_ENDED_MIGRATING,
			       node, node_name(apply->state, vm->to), why);
}

/* The end of a VM that stays off would count as the success of whatever was under way. */
static void fail_by_shutdown(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;
	const Wire__VmSnapshot *snapshot = snapshots_unfinished(vm);

	/* A snapshot that has come so far is taken by the end (apply_settle.c). */
	if (report->r->cause == WIRE__VM_REPORT__CAUSE__GUEST_SHUTDOWN &&
	    apply_has(apply, FEATURE_GUEST_STATES) && vm->wanted != WIRE__VM__WANTED__STOPPED &&
	    !(snapshot && snapshot->state == SNAPSHOT_STATE(SWITCHING)) &&
	    (vm->action != WIRE__VM__ACTION__SNAPSHOT || snapshot || disk_move_is_due(vm)))
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED,
				MSG_VM_SHUT_DOWN_MEANWHILE);
}

static bool on_absent(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;
	Wire__Vm__Phase before = vm->phase;
	bool owner = report->owner;
	bool handed_over = report->from && report->r->cause == WIRE__VM_REPORT__CAUSE__HANDED_OVER;
	const char *why = report->r->text[0] ? report->r->text : MSG_VM_ENDED;

	if (!vm_holds(vm, report->id))
		return note_absent_on_node(apply, report);
	if (shut_down_moving(apply, report)) {
		end_move_by_shutdown(apply, report);
		return true;
	}
	if (owner && before == PHASE(RUN))
		fail_by_shutdown(apply, report);
	if (owner && has_run(before))
		handle_guest_end(apply, vm, report);
	if (report->from && before == PHASE(SAVING))
		tell_end_while_saving(apply, report);
	if (owner && (before == PHASE(STARTING) || before == PHASE(RESTORING)))
		start_failed(apply, vm, report);
	if (handed_over && report->r->course)
		apply_vm_progress(apply, vm, report->r->course);
	apply_vm_gone(apply, vm, report->id, handed_over ? VM_END_HANDED_OVER : VM_END_TOLD, why);
	if (vm->phase == PHASE(OFF) && vm->tries >= TRIES_BEFORE_TOLD)
		apply_vm_tell_waiting(apply, vm);
	if (before == PHASE(STARTING) &&
	    (report->r->cause == WIRE__VM_REPORT__CAUSE__CHAIN_CHANGED ||
	     report->r->cause == WIRE__VM_REPORT__CAUSE__REFUSED))
		fail_without_retry(apply, vm);
	return true;
}

/* A copy that some move left behind, in the words of migrate/libvirt/domain_state.h. */
static bool is_remains(const char *pause_reason)
{
	static const char *const reasons[] = { "user", "ioerror", "nospace", "watchdog",
					       "shutdown", "snapshot", "crashed", "dump" };

	for (size_t i = 0; i < ARRAY_SIZE(reasons); i++)
		if (strcmp(reasons[i], pause_reason) == 0)
			return false;
	return pause_reason[0] != '\0';
}

/* Is it the guest itself, so that it is taken over as it is? */
static bool is_found(const Wire__Vm *vm, const struct report *report)
{
	if (vm->n_maybe)
		return false;
	/* Taken over even if it is wanted stopped: then it is shut down, not killed. */
	if (vm->look)
		return (vm->phase == PHASE(OFF) || vm->phase == PHASE(FAILED)) &&
		       !is_remains(report->r->pause_reason);
	return vm->phase == PHASE(OFF) && !report->r->pause_reason[0];
}

/* A copy turned up where none may be: no other node may start the VM until it is gone. */
static bool on_present(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;
	Wire__Carry *left = carry_left_on(vm, report->id);
	bool found = is_found(vm, report);

	/*
	 * While it was unmanaged it may have been moved: the holder has yet to report. A copy that
	 * can write no more is harmless: its node ends it.
	 */
	if (vm_holds(vm, report->id) || (vm->look && vm->n_maybe) ||
	    volume_cuts_off(apply->state, vm, report->id))
		return false;
	/* Other tools have started the guest from the old copy, which may hold writes now. */
	if (left && left->step == WIRE__CARRY__STEP__MOVED)
		left->keeps_both = true;
	if (apply_vm_two_places(apply, vm, report->node))
		return true;
	if (!found) {
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__ERROR, vm, MSG_VM_FOREIGN_COPY,
			       node_name(apply->state, report->id));
		return true;
	}
	if (vm->phase == PHASE(FAILED)) {
		apply_image_unused(apply, vm);
		apply_vm_move_to(apply, vm, VM_PHASE_OFF);
	}
	apply_force_found(apply, vm);
	location_check_begin(vm, 0);
	vm->generation++;
	vm->owner = report->id;
	note_node(apply, report);
	vm->vouched = 0;
	vm->seen = report->r->pause_reason[0] ? WIRE__VM__SEEN__SUSPENDED
					      : WIRE__VM__SEEN__ACTIVE;
	record_text(&vm->seen_reason, report->r->pause_reason);
	record_text(&vm->detail, "");
	apply_vm_order_begin(apply, vm);
	apply_vm_move_to(apply, vm, VM_PHASE_RUN);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_FOUND_ON,
		       node_name(apply->state, report->id));
	apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__DONE, MSG_VM_FOUND);
	return true;
}

static bool on_ready(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;

	if (!report->to || vm->phase != PHASE(COPYING) || !vm_holds(vm, vm->to))
		return false;
	vm->generation++;
	vm->owner = vm->to;
	apply_op_marks(apply, vm->op, report->r->marks, report->r->n_marks);
	apply_op_mark(apply, vm->op, MSG_VM_MARK_READY, report->id, apply->command->time_ms);
	apply_vm_move_to(apply, vm, vm_holds(vm, vm->from) ? VM_PHASE_GO : VM_PHASE_RESUMING);
	return true;
}

/* A cancelled migration needs no other cause. */
static void move_ended(struct apply *apply, const Wire__Vm *vm, const char *how, const char *why)
{
	const char *from = node_name(apply->state, vm->from), *to = node_name(apply->state, vm->to);

	if (!vm->to && apply_has(apply, FEATURE_SAVED_REFUSALS))
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_NOT_SAVED, from,
			       vm->cancel ? MSG_VM_CANCELLED : why);
	else if (vm->cancel)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm,
			       MSG_VM_MIGRATION_CANCELLED, how, from, to, from);
	else
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_MIGRATION_FAILED,
			       how, from, to, from, why);
}

/* If its limits do not allow a live migration, the VM is saved and restored, if that is set. */
static bool goes_on_by_file(struct apply *apply, Wire__Vm *vm, const Wire__VmReport *r)
{
	Wire__Vm__Queued queued = WIRE__VM__QUEUED__INIT;

	if (r->cause != WIRE__VM_REPORT__CAUSE__HOPELESS || !vm->quick_if_needed || vm->cancel ||
	    vm->wanted != WIRE__VM__WANTED__RUNNING || !apply_op_running(apply, vm->op) ||
	    !state_count(apply->state, WIRE__TABLE__TABLE_VOLUME) || carry_under_way(vm) ||
	    arbiter_is_optional(arbiter_cause(apply->state, vm)))
		return false;
	queued.to = vm->to;
	queued.how = WIRE__VM_MOVE__HOW__QUICK;
	record_message((ProtobufCMessage **)&vm->queued, &queued.base);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_LIVE_GIVEN_UP,
		       node_name(apply->state, vm->from), node_name(apply->state, vm->to), r->text);
	return true;
}

/* QEMU must know of post-copy from the start, so it is a migration of its own. */
static bool goes_on_by_postcopy(struct apply *apply, Wire__Vm *vm, const Wire__VmReport *r)
{
	Wire__Vm__Queued queued = WIRE__VM__QUEUED__INIT;

	if (!vm->postcopy_if_needed || vm->by_postcopy || vm->cancel || carry_under_way(vm) ||
	    r->cause != WIRE__VM_REPORT__CAUSE__HOPELESS || !apply_op_running(apply, vm->op) ||
	    vm->wanted != WIRE__VM__WANTED__RUNNING ||
	    arbiter_is_optional(arbiter_cause(apply->state, vm)))
		return false;
	queued.to = vm->to;
	queued.postcopy = true;
	queued.how = WIRE__VM_MOVE__HOW__LIVE;
	record_message((ProtobufCMessage **)&vm->queued, &queued.base);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_POSTCOPY_NEXT,
		       node_name(apply->state, vm->from), node_name(apply->state, vm->to), r->text);
	return true;
}

/* The destination of a post-copy died before the switch: no copy is left to be destroyed. */
static void stays_without_abort(struct apply *apply, Wire__Vm *vm, const char *why)
{
	move_ended(apply, vm, "live", why);
	apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED, why);
	record_text(&vm->detail, "");
	vm->cancel = false;
	vm->vouched = 0;
	vm->generation++;
	vm->from = vm->to = 0;
	apply_vm_move_to(apply, vm, VM_PHASE_RUN);
}

/* Such a node may take days to report that its copy is gone, and the result is known already. */
static bool destination_is_silent(const struct apply *apply, const Wire__Vm *vm)
{
	const Wire__Node *to = state_node(apply->state, vm->to);

	return to && (to->state != WIRE__NODE__STATE__UP || !to->facts || !to->facts->agent_ok);
}

static bool on_move_failed(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;

	if (!report->from || vm->phase != PHASE(COPYING))
		return false;
	if (!vm_holds(vm, vm->to)) {
		stays_without_abort(apply, vm, report->r->text);
		return true;
	}
	if (!goes_on_by_postcopy(apply, vm, report->r) && !goes_on_by_file(apply, vm, report->r))
		move_ended(apply, vm, "live", report->r->text);
	record_text(&vm->detail, vm->cancel ? MSG_VM_NOT_MIGRATED : report->r->text);
	if (apply_has(apply, FEATURE_MOVE_FAILS_ALONE) && !vm->queued &&
	    destination_is_silent(apply, vm))
		apply_vm_op_end(apply, vm,
				vm->cancel ? WIRE__OPERATION__OUTCOME__CANCELLED
					   : WIRE__OPERATION__OUTCOME__FAILED,
				vm->detail);
	apply_vm_move_to(apply, vm, VM_PHASE_ABORTING);
	return true;
}

static bool on_drop_wanted(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;

	if (vm->phase != PHASE(COPYING) || vm->by_postcopy || vm->drop)
		return false;
	if (!report->owner &&
	    !(report->to && vm->owner && migration_methods_is_unwatched(apply->state, vm)))
		return false;
	vm->drop = WIRE__VM__DROP__DROP_WANTED;
	vm->since_ms = apply->command->time_ms;
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm,
		       report->owner ? MSG_STUCK_DROP_WANTED : MSG_STUCK_UNWATCHED,
		       node_name(apply->state, vm->from), node_name(apply->state, vm->to));
	return true;
}

static bool on_dropped(struct apply *apply, const struct report *report)
{
	(void)apply;
	if (!report->to || report->vm->drop != WIRE__VM__DROP__DROP_WANTED)
		return false;
	report->vm->drop = WIRE__VM__DROP__DROPPED;
	return true;
}

static bool on_go_refused(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;

	if (!report->from || vm->phase != PHASE(GO))
		return false;
	vm->generation++;
	vm->owner = vm->from;
	record_text(&vm->detail, report->r->text);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_KEPT,
		       node_name(apply->state, vm->from), report->r->text);
	apply_vm_move_to(apply, vm, VM_PHASE_ABORTING);
	return true;
}

static bool on_saved(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;

	if (!report->from || vm->phase != PHASE(SAVING))
		return false;
	/* The owner had it: that is where it was. */
	location_check_begin(vm, 0);
	vm_release(vm, report->id);
	vm->owner = 0;
	vm->last_node = report->id;
	/* A pending edit of the disks may have erased that. */
	if (apply_has(apply, FEATURE_SAVED_DISKS))
		vm->ran_on = report->id;
	vm->cancel = false;
	vm->seen = WIRE__VM__SEEN__NOTHING;
	/* The VM's turn to be restored is yet to come; then it is as ready as it was. */
	vm->begun_ms = 0;
	apply_op_marks(apply, vm->op, report->r->marks, report->r->n_marks);
	if (report->r->course && apply_has(apply, FEATURE_QUICK_PAUSE))
		apply_op_mark(apply, vm->op, MSG_VM_MARK_HALTED, report->id,
			      report->r->course->paused_ms);
	apply_op_mark(apply, vm->op, MSG_VM_MARK_SAVED, report->id, apply->command->time_ms);
	apply_vm_move_to(apply, vm, VM_PHASE_SAVED);
	return true;
}

static bool on_save_failed(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;
	bool was_stopping = vm->overdue;

	if (!report->from || vm->phase != PHASE(SAVING))
		return false;
	apply_image_unused(apply, vm);
	move_ended(apply, vm, "quick", report->r->text);
	apply_vm_op_end(apply, vm,
			vm->cancel ? WIRE__OPERATION__OUTCOME__CANCELLED
				   : WIRE__OPERATION__OUTCOME__FAILED,
			vm->cancel ? MSG_VM_NOT_MIGRATED : report->r->text);
	/* It was paused to be saved, and perhaps no daemon was there to resume it. */
	vm->unpause = vm->wanted == WIRE__VM__WANTED__RUNNING &&
		      (vm->seen == WIRE__VM__SEEN__ACTIVE ||
		       (guest_state_is(vm, GUEST_ASLEEP) &&
			apply_has(apply, FEATURE_GUEST_STATES)));
	vm->cancel = false;
	vm->generation++;
	vm->from = vm->to = 0;
	apply_vm_move_to(apply, vm, VM_PHASE_RUN);
	/* The VM was to be saved for a halt, or while it shut down: it stops without its memory. */
	if (state_cluster(apply->state)->halt && !was_stopping)
		apply_vm_drop_old_force(apply, vm);
	if (state_cluster(apply->state)->halt || was_stopping)
		apply_vm_move_to(apply, vm, VM_PHASE_STOPPING);
	return true;
}

static bool on_restored(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;

	if (!report->owner || vm->phase != PHASE(RESTORING))
		return false;
	apply_op_mark(apply, vm->op, MSG_VM_MARK_RESTORED, report->id, apply->command->time_ms);
	apply_vm_move_to(apply, vm, VM_PHASE_CONSUMED);
	return true;
}

static bool on_action(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;
	bool done = report->r->what == WIRE__VM_REPORT__WHAT__ACTION_DONE;
	const struct vm_action *action = vm_action_ordered(vm->action);

	if (!report->owner || vm->phase != PHASE(RUN))
		return false;
	if (vm->action_op != report->r->op || vm->action == WIRE__VM__ACTION__NO_ACTION)
		return false;
	if (vm->action == WIRE__VM__ACTION__CHANGE) {
		apply_vm_changed(apply, vm, report->r);
		return true;
	}
	if (done && report->r->live && vm_action_changes_disks(vm->action))
		apply_vm_runs_as(apply, vm, report->r->live);
	if (done && vm->action == WIRE__VM__ACTION__RESET)
		apply_trouble_new_boot(vm);
	if (!action || !action->restarts)
		; /* The operation tells how it went. */
	else if (done)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_VM_RESTARTED_INSIDE);
	else
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_VM_NOT_RESTARTED,
			       report_text(report->r));
	vm->action = WIRE__VM__ACTION__NO_ACTION;
	apply_vm_op_end(apply, vm,
			done ? WIRE__OPERATION__OUTCOME__DONE : WIRE__OPERATION__OUTCOME__FAILED,
			report->r->text);
	return true;
}

/* Others may start after it from now on. */
static bool on_ready_now(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;

	if (!report->owner || vm->phase != PHASE(RUN) || vm->is_ready ||
	    strcmp(report->r->ready, vm->ready) != 0)
		return false;
	vm->is_ready = true;
	apply_timing_ready(apply, vm);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_VM_READY, vm->ready);
	return true;
}

static bool on_overdue(struct apply *apply, const struct report *report)
{
	return report->owner && apply_overdue_stop_note(apply, report->vm, report->r->text);
}

static bool on_forgotten(struct apply *apply, const struct report *report)
{
	Wire__Vm *vm = report->vm;

	if (!report->owner || vm->phase != PHASE(RUN) || forgotten_is_on_record(vm))
		return false;
	record_text(&vm->seen_reason, FORGOTTEN_REASON);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__ERROR, vm, MSG_VM_FORGOTTEN,
		       node_name(apply->state, report->id), vm->name, vm->name);
	return true;
}

static bool on_freeze(struct apply *apply, const struct report *report)
{
	Wire__VmReport__What what = report->r->what;
	Wire__Vm *vm = report->vm;
	Wire__Vm__Freeze freeze = what == WIRE__VM_REPORT__WHAT__THAWED ? WIRE__VM__FREEZE__THAWED
				  : what == WIRE__VM_REPORT__WHAT__FROZEN
					  ? WIRE__VM__FREEZE__FROZEN
					  : WIRE__VM__FREEZE__THAW_OWED;
	_cleanup_(freep) char *text = NULL;

	if (!report->owner || vm->phase != PHASE(RUN) || vm->freeze == freeze)
		return false;
	vm->freeze = freeze;
	text = guest_state_say_freeze(freeze, vm->name, node_name(apply->state, report->id));
	apply_event_vm(apply, freeze ? WIRE__EVENT__SEVERITY__WARNING : WIRE__EVENT__SEVERITY__INFO,
		       vm, "%s", text);
	return true;
}

static bool on_backup_ended(struct apply *apply, const struct report *report)
{
	if (report->from)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, report->vm,
			       MSG_BACKUP_OTHER_ENDED, node_name(apply->state, report->id));
	return report->from;
}

typedef bool report_fn(struct apply *apply, const struct report *report);

static report_fn *const reports[] = {
	[WIRE__VM_REPORT__WHAT__RUNNING] = on_running,
	[WIRE__VM_REPORT__WHAT__PAUSED] = on_paused,
	[WIRE__VM_REPORT__WHAT__ABSENT] = on_absent,
	[WIRE__VM_REPORT__WHAT__PRESENT] = on_present,
	[WIRE__VM_REPORT__WHAT__READY] = on_ready,
	[WIRE__VM_REPORT__WHAT__MOVE_FAILED] = on_move_failed,
	[WIRE__VM_REPORT__WHAT__DROP_WANTED] = on_drop_wanted,
	[WIRE__VM_REPORT__WHAT__DROPPED] = on_dropped,
	[WIRE__VM_REPORT__WHAT__GO_REFUSED] = on_go_refused,
	[WIRE__VM_REPORT__WHAT__OVERDUE] = on_overdue,
	[WIRE__VM_REPORT__WHAT__FORGOTTEN] = on_forgotten,
	[WIRE__VM_REPORT__WHAT__THAWED] = on_freeze,
	[WIRE__VM_REPORT__WHAT__THAW_OWED] = on_freeze,
	[WIRE__VM_REPORT__WHAT__FROZEN] = on_freeze,
	[WIRE__VM_REPORT__WHAT__BACKUP_ENDED] = on_backup_ended,
	[WIRE__VM_REPORT__WHAT__SAVED] = on_saved,
	[WIRE__VM_REPORT__WHAT__SAVE_FAILED] = on_save_failed,
	[WIRE__VM_REPORT__WHAT__RESTORED] = on_restored,
	[WIRE__VM_REPORT__WHAT__ACTION_DONE] = on_action,
	[WIRE__VM_REPORT__WHAT__ACTION_FAILED] = on_action,
	[WIRE__VM_REPORT__WHAT__READY_NOW] = on_ready_now,
};

/* From the node's present daemon, and about the right it holds now? */
static bool report_is_current(struct apply *apply, const struct report *report)
{
	const Wire__VmReport *r = report->r;

	if (!report->node || report->node->boot_id != apply->command->boot_id ||
	    report->node->state != WIRE__NODE__STATE__UP)
		return false;
	return r->what == WIRE__VM_REPORT__WHAT__PRESENT || r->generation == report->vm->generation;
}

void apply_vm_report(struct apply *apply)
{
	const Wire__VmReport *r = apply->command->vm_report;
	uint32_t id = apply->command->node;
	Wire__Vm *vm = apply_vm_open(apply, r->vm);
	struct report report = { .r = r, .id = id, .vm = vm };
	unsigned what = (unsigned)r->what;

	if (!vm)
		return;
	report.node = state_node(apply->state, id);
	report.owner = vm->owner == id;
	report.from = vm->from == id;
	report.to = vm->to == id;
	if (!report_is_current(apply, &report) || what >= sizeof(reports) / sizeof(reports[0]) ||
	    !reports[what] || !reports[what](apply, &report)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VM_STALE);
		record_free(vm);
		return;
	}
	apply_vm_close(apply, vm);
	if (what == WIRE__VM_REPORT__WHAT__ABSENT &&
	    r->cause != WIRE__VM_REPORT__CAUSE__HANDED_OVER)
		apply_incident_vm_ended(apply, r->vm, id);
}
