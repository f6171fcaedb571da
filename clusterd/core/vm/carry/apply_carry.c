/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The carries in a VM's record (carry.h): their beginning, the nodes' reports, and their end. */
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/vm/carry/carry.h"
#include "clusterd/core/vm/host_resources.h"
#include "domain/hardware.h"
#include "messages/carry.h"
#include "messages/vm.h"
#include "wire/limits.h"
#include "wire/message.h"

#define PHASE(x) WIRE__VM__PHASE__##x
#define STEP(x) WIRE__CARRY__STEP__##x
#define WORK(x) WIRE__DOM_CARRY__WORK__##x

static void carry_remove(Wire__Vm *vm, size_t at)
{
	record_free(vm->carries[at]);
	vm->n_carries--;
	memmove(&vm->carries[at], &vm->carries[at + 1],
		(vm->n_carries - at) * sizeof(*vm->carries));
}

/* ------------------------------------------------------------------ it begins */

/* Each of the two nodes finishes its earlier carries first. */
static bool earlier_carries_allow(struct apply *apply, const Wire__Vm *vm, uint32_t to)
{
	size_t over = vm->n_carries - (carry_under_way(vm) != NULL);

	for (size_t i = 0; i < over; i++) {
		const Wire__Carry *carry = vm->carries[i];
		Wire__DomCarry__Work work;
		uint32_t next = carry_next(carry, &work);

		if (!carry->text[0] || (next != vm->owner && carry_stale_node(carry) != to))
			continue;
		apply_refuse(apply, WIRE__VERDICT__CODE__NOT_READY, MSG_CARRY_NOT_TIDIED,
			     node_name(apply->state, next), carry->text);
		return false;
	}
	if (over < CARRIES_MAX)
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__NOT_READY, MSG_CARRY_LIMIT, vm->name, CARRIES_MAX,
		     vm->name);
	return false;
}

bool apply_carry_allowed(struct apply *apply, const Wire__Vm *vm, uint32_t to)
{
	if (vm->phase == PHASE(OFF) || vm->phase == PHASE(FAILED))
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_CARRY_NOT_RUNNING,
			     vm->name, vm->name);
	else if (vm->n_snapshots)
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_CARRY_HAS_SNAPSHOTS,
			     vm->name, vm->name);
	else if (!vm->essence || (vm->live && !domain_images_equal(vm->essence, vm->live)))
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_CARRY_OTHER_DISKS,
			     vm->name, vm->name);
	else
		return earlier_carries_allow(apply, vm, to);
	return false;
}

void apply_carry_begin(struct apply *apply, Wire__Vm *vm, uint32_t to, uint64_t plan)
{
	Wire__Carry *carry = wire_new(&wire__carry__descriptor);

	/* Only that of a plan can still be under way. */
	if (carry_under_way(vm))
		carry_remove(vm, vm->n_carries - 1);
	carry->id = apply->index;
	carry->from = vm->owner;
	carry->to = to;
	carry->plan = plan;
	vm->carries = mem_resize(vm->carries, vm->n_carries + 1, sizeof(*vm->carries));
	vm->carries[vm->n_carries++] = carry;
}

/* ------------------------------------------------------------------ the nodes' reports */

/* The destination makes files as root: only those that the definition names. */
static bool are_own_disks(const struct apply *apply, const Wire__Vm *vm,
			  const Wire__CarryReport *report)
{
	for (size_t i = 0; i < report->n_disks; i++)
		if (!vm->essence ||
		    !host_resource_is_written(vm->essence, report->disks[i]->file) ||
		    host_resource_is_on_volume(apply->state, report->disks[i]->file))
			return false;
	return true;
}

/* Each carry may get a text later. */
static bool record_has_room(const Wire__Vm *vm, const Wire__CarryReport *report)
{
	return protobuf_c_message_get_packed_size(&vm->base) +
		       protobuf_c_message_get_packed_size(&report->base) +
		       (vm->n_carries + 1) * WIRE_TEXT_MAX <= WIRE_RECORD_MAX;
}

static void take_measures(struct apply *apply, Wire__Vm *vm, Wire__Carry *carry,
			  const Wire__CarryReport *report)
{
	if (!are_own_disks(apply, vm, report)) {
		record_textf(&carry->text, MSG_CARRY_OTHER_DISKS, vm->name, vm->name);
	} else if (!record_has_room(vm, report)) {
		record_textf(&carry->text, MSG_CARRY_RECORD_FULL, vm->name);
	} else if (!report->n_disks) {
		/* The migration goes on as one without disks. */
		carry_remove(vm, vm->n_carries - 1);
	} else {
		carry->disks = mem_new_array(Wire__CarriedDisk *, report->n_disks);
		for (size_t i = 0; i < report->n_disks; i++)
			carry->disks[carry->n_disks++] = record_copy(&report->disks[i]->base);
		carry->step = STEP(MAKE);
	}
}

static void begin_copy(struct apply *apply, const Wire__Vm *vm, Wire__Carry *carry)
{
	char size[TEXT_QUANTITY_SIZE];
	uint64_t bytes = 0;

	carry->step = STEP(COPY);
	for (size_t i = 0; i < carry->n_disks; i++)
		bytes += carry->disks[i]->size;
	if (!carry->plan)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_CARRY_BEGINS,
			       carry->n_disks, text_format_bytes(size, bytes),
			       node_name(apply->state, carry->from),
			       node_name(apply->state, carry->to));
}

/* The source ends a carry that is under way when it sees the text; other work is tried again. */
static void note_failure(struct apply *apply, const Wire__Vm *vm, Wire__Carry *carry,
			 const char *node, const char *why)
{
	if (!carry_is_over(carry)) {
		record_textf(&carry->text, MSG_CARRY_AT_NODE, node, why);
		return;
	}
	if (!carry->text[0])
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_CARRY_NOT_TIDIED,
			       node, why);
	record_text(&carry->text, why);
}

static void take_report(struct apply *apply, Wire__Vm *vm, Wire__Carry *carry,
			const Wire__CarryReport *report)
{
	const char *node = node_name(apply->state, apply->command->node);

	if (!report->ok) {
		note_failure(apply, vm, carry, node, report->text);
		return;
	}
	record_text(&carry->text, "");
	switch (report->work) {
	case WORK(MEASURE):
		take_measures(apply, vm, carry, report);
		break;
	case WORK(MAKE):
		begin_copy(apply, vm, carry);
		break;
	case WORK(CONFIRM):
		carry->confirmed = true;
		break;
	default:
		carry->dropped = true;
		if (report->text[0])
			apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_CARRY_TIDIED,
				       node, report->text);
		break;
	}
}

void apply_carry_report(struct apply *apply)
{
	const Wire__CarryReport *report = apply->command->carry_report;
	const Wire__Node *node = state_node(apply->state, apply->command->node);
	Wire__Vm *vm = apply_vm_open(apply, report->vm);
	Wire__Carry *carry = NULL;
	Wire__DomCarry__Work work;

	if (!vm)
		return;
	for (size_t i = 0; i < vm->n_carries; i++)
		if (vm->carries[i]->id == report->carry)
			carry = vm->carries[i];
	if (!carry || !node || node->boot_id != apply->command->boot_id ||
	    carry_next(carry, &work) != node->id || work != report->work) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VM_STALE);
		record_free(vm);
		return;
	}
	take_report(apply, vm, carry, report);
	apply_vm_close(apply, vm);
}

/* ------------------------------------------------------------------ it ends */

static bool carry_goes_on(const Wire__Vm *vm, const Wire__Carry *carry)
{
	if (carry->plan)
		return vm->phase == PHASE(RUN) && vm->action == WIRE__VM__ACTION__PLAN &&
		       vm->action_op == carry->plan;
	return vm->phase == PHASE(COPYING) || vm->phase == PHASE(GO) ||
	       vm->phase == PHASE(ABORTING);
}

/*
 * Up to RESUMING the destination's guest has not run, and the source's disks have every write. From
 * then on it may have run, whether or not its node lives to report that.
 */
static void carry_end(struct apply *apply, Wire__Vm *vm, Wire__Carry *carry)
{
	if (carry->plan || carry->step == STEP(MEASURE)) {
		carry_remove(vm, vm->n_carries - 1);
		return;
	}
	carry->step = vm->phase == PHASE(RESUMING) && carry->step == STEP(COPY) ? STEP(MOVED)
										: STEP(STAYED);
	record_text(&carry->text, "");
	vm->ran_on = carry_good_node(carry);
	if (carry->step == STEP(MOVED))
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_CARRY_MOVED,
			       node_name(apply->state, carry->to),
			       node_name(apply->state, carry->from));
}

/* A node that was removed does no more work. */
static bool carry_is_done(const Wire__Carry *carry)
{
	bool has_stale = !carry->dropped && carry_stale_node(carry);

	return !has_stale && (carry->confirmed || !carry_good_node(carry));
}

void apply_carries_settle(struct apply *apply, Wire__Vm *vm)
{
	Wire__Carry *carry = carry_under_way(vm);

	if (carry && !carry_goes_on(vm, carry))
		carry_end(apply, vm, carry);
	for (size_t i = vm->n_carries; i-- > 0;) {
		carry = vm->carries[i];
		if (!carry_is_over(carry))
			continue;
		/* Other tools have started the guest from the stale copy, or may have. */
		if (vm->unmanaged || (vm->ran_on && vm->ran_on == carry_stale_node(carry)))
			carry->keeps_both = true;
		if (carry_is_done(carry))
			carry_remove(vm, i);
	}
}

void apply_carries_void(Wire__Vm *vm)
{
	for (size_t i = 0; i < vm->n_carries; i++)
		vm->carries[i]->keeps_both = true;
}

void apply_carries_forget(struct apply *apply, const Wire__Vm *vm)
{
	for (size_t i = 0; i < vm->n_carries; i++) {
		const Wire__Carry *carry = vm->carries[i];

		if (carry_is_over(carry) && carry_stale_node(carry) && carry->n_disks)
			apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm,
				       MSG_CARRY_LEFT_BEHIND,
				       node_name(apply->state, carry_stale_node(carry)),
				       carry->disks[0]->file);
	}
}

void apply_carries_node_removed(struct apply *apply, uint32_t node)
{
	for (size_t v = 0; v < state_count(apply->state, WIRE__TABLE__TABLE_VM); v++) {
		const Wire__Vm *record = state_at(apply->state, WIRE__TABLE__TABLE_VM, v);
		Wire__Vm *vm = record->n_carries ? apply_edit_vm(apply, record->id) : NULL;

		for (size_t i = 0; vm && i < vm->n_carries; i++) {
			/* The stale copy is the last one now: it stays, and so does its guard. */
			if (vm->ran_on == node && carry_good_node(vm->carries[i]) == node)
				vm->carries[i]->confirmed = false;
			if (vm->carries[i]->from == node)
				vm->carries[i]->from = 0;
			if (vm->carries[i]->to == node)
				vm->carries[i]->to = 0;
		}
		if (vm)
			apply_commit(apply, vm);
	}
}
