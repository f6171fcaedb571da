/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A guest that hangs: the settings, and what its owner's reports do to the record (ladder.h). */
#include <string.h>

#include "base/cleanup.h"
#include "base/text.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/trouble/ladder.h"
#include "messages/vm.h"

#define TROUBLE(x) WIRE__TROUBLE__STATE__##x
#define SEVERITY(x) WIRE__EVENT__SEVERITY__##x

static Wire__Trouble *edit_trouble(Wire__Vm *vm)
{
	if (!vm->trouble)
		record_message((ProtobufCMessage **)&vm->trouble, &ladder_trouble(vm)->base);
	return vm->trouble;
}

/* A guest that still hangs is found again. */
static void forget_hangs(Wire__Trouble *trouble)
{
	if (trouble->state == TROUBLE(HUNG))
		trouble->state = trouble->by_watchdog ? TROUBLE(UNWATCHED) : TROUBLE(WELL);
	trouble->hangs = trouble->climbed = 0;
}

void apply_trouble_new_boot(Wire__Vm *vm)
{
	if (vm->trouble)
		vm->trouble->state = TROUBLE(UNWATCHED);
}

/* ------------------------------------------------------------------ settings */

bool apply_vm_set_on_hang(struct apply *apply, Wire__Vm *vm, const char *value)
{
	struct ladder ladder;

	if (!ladder_parse(value, &ladder)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_LADDER_INVALID,
			     LADDER_RUNGS_MAX, value);
		return false;
	}
	record_text(&vm->on_hang, value);
	if (vm->trouble)
		forget_hangs(vm->trouble);
	if (!ladder.n)
		apply_trouble_new_boot(vm);
	return true;
}

bool apply_vm_set_hang_timeout(struct apply *apply, Wire__Vm *vm, const char *value)
{
	uint64_t ms;

	if (text_parse_duration(value, &ms) < 0 || ms % 1000 || ms / 1000 > HANG_TIMEOUT_MAX_S ||
	    (ms && ms / 1000 < HANG_TIMEOUT_MIN_S)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VM_HANG_TIMEOUT_INVALID,
			     value);
		return false;
	}
	vm->hang_timeout_s = (uint32_t)(ms / 1000);
	return true;
}

/* ------------------------------------------------------------------ rungs */

static void begin_cure(struct apply *apply, Wire__Vm *vm, Wire__Operation__Kind kind)
{
	vm->op = apply_op_begin(apply, kind, vm, vm->owner, 0, MSG_VM_HANG_REASON);
}

/* The guest hangs on record until the reset is done: after one that fails comes the next rung. */
static void rung_reset(struct apply *apply, Wire__Vm *vm)
{
	begin_cure(apply, vm, WIRE__OPERATION__KIND__RESET);
	vm->action = WIRE__VM__ACTION__RESET;
	vm->action_op = vm->op;
	/* Its watchdog may have paused it. */
	vm->unpause = true;
	apply_event_vm(apply, SEVERITY(WARNING), vm, MSG_VM_HANG_RESET);
}

static void rung_restart(struct apply *apply, Wire__Vm *vm)
{
	begin_cure(apply, vm, WIRE__OPERATION__KIND__RESTART);
	vm->force = true;
	vm->tried_nodes |= vm_phase_bit(vm->owner);
	apply_event_vm(apply, SEVERITY(WARNING), vm, MSG_VM_HANG_RESTART,
		       node_name(apply->state, vm->owner));
	apply_vm_order_begin(apply, vm);
	apply_vm_move_to(apply, vm, VM_PHASE_STOPPING);
}

static void rung_captured(struct apply *apply, Wire__Vm *vm, const char *text)
{
	record_textf(&vm->trouble->capture, "%s: %s", node_name(apply->state, vm->owner), text);
	apply_event_vm(apply, SEVERITY(INFO), vm, MSG_VM_HANG_CAPTURED, vm->trouble->capture);
}

static bool climb(struct apply *apply, Wire__Vm *vm, const Wire__GuestReport *report)
{
	enum rung rung = ladder_next(vm, &vm->trouble->climbed);

	if (vm->trouble->state != TROUBLE(HUNG) || rung == RUNG_NONE ||
	    !ladder_is_free(apply->state, vm))
		return false;
	/* The ladder may have been set anew since: a report of a capture resets no guest. */
	if ((rung == RUNG_CAPTURE) != (report->text[0] != '\0'))
		return false;
	if (rung == RUNG_CAPTURE)
		rung_captured(apply, vm, report->text);
	else if (rung == RUNG_RESET)
		rung_reset(apply, vm);
	else
		rung_restart(apply, vm);
	return true;
}

/* ------------------------------------------------------------------ reports */

static bool note_hang(struct apply *apply, Wire__Vm *vm, bool by_watchdog)
{
	_cleanup_(buf_free) struct buf next = { 0 };
	Wire__Trouble *trouble = vm->trouble;

	if (!ladder_is_free(apply->state, vm) || trouble->state == TROUBLE(HUNG) ||
	    (!by_watchdog && trouble->state != TROUBLE(WELL)))
		return false;
	trouble->state = TROUBLE(HUNG);
	trouble->by_watchdog = by_watchdog;
	trouble->found_ms = apply->command->time_ms;
	trouble->hangs++;
	ladder_say_next(vm, vm->seen == WIRE__VM__SEEN__SUSPENDED, &next);
	apply_event_vm(apply, SEVERITY(ERROR), vm, MSG_VM_HANGS, node_name(apply->state, vm->owner),
		       ladder_sign(vm), buf_str(&next));
	return true;
}

static bool take_guest_report(struct apply *apply, Wire__Vm *vm, const Wire__GuestReport *report)
{
	Wire__Trouble *trouble = edit_trouble(vm);
	bool fired_anew = report->fired && report->fired != trouble->fired;

	if (fired_anew)
		trouble->fired = report->fired;
	switch (report->what) {
	case WIRE__GUEST_REPORT__WHAT__ANSWERS:
		if (trouble->state == TROUBLE(HUNG))
			apply_event_vm(apply, SEVERITY(INFO), vm, MSG_VM_HANG_OVER);
		trouble->state = TROUBLE(WELL);
		return true;
	case WIRE__GUEST_REPORT__WHAT__CLOSED:
		apply_trouble_new_boot(vm);
		return true;
	case WIRE__GUEST_REPORT__WHAT__SILENT:
		return note_hang(apply, vm, false);
	case WIRE__GUEST_REPORT__WHAT__FIRED:
		return note_hang(apply, vm, true);
	case WIRE__GUEST_REPORT__WHAT__FIRED_AND_ACTED:
		if (fired_anew)
			apply_event_vm(apply, SEVERITY(ERROR), vm, MSG_VM_WATCHDOG_ACTED,
				       node_name(apply->state, vm->owner));
		return fired_anew;
	case WIRE__GUEST_REPORT__WHAT__CLIMB:
		return climb(apply, vm, report);
	case WIRE__GUEST_REPORT__WHAT__WELL_FOR_LONG:
		if (trouble->climbed)
			apply_event_vm(apply, SEVERITY(INFO), vm, MSG_VM_HANG_FORGOTTEN);
		forget_hangs(trouble);
		return true;
	default:
		return false;
	}
}

/* From the present daemon of its owner, about this run of the VM and this rung? */
static bool guest_report_is_current(const struct apply *apply, const Wire__Vm *vm)
{
	const Wire__GuestReport *report = apply->command->guest_report;
	const Wire__Node *node = state_node(apply->state, apply->command->node);

	return node && node->boot_id == apply->command->boot_id &&
	       node->state == WIRE__NODE__STATE__UP && vm->owner == node->id &&
	       vm->generation == report->generation && vm->phase == WIRE__VM__PHASE__RUN &&
	       ladder_is_watched(vm) && ladder_trouble(vm)->climbed == report->climbed;
}

void apply_guest_report(struct apply *apply)
{
	const Wire__GuestReport *report = apply->command->guest_report;
	Wire__Vm *vm = apply_vm_open(apply, report->vm);

	if (!vm)
		return;
	if (!guest_report_is_current(apply, vm) || !take_guest_report(apply, vm, report)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VM_STALE);
		record_free(vm);
		return;
	}
	apply_vm_close(apply, vm);
}
