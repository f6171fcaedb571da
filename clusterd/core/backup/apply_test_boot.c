/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The order for a test boot, and its result (test_boot.h). */
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/backup/apply_backup.h"
#include "clusterd/core/backup/test_boot.h"
#include "clusterd/core/job/job.h"
#include "messages/cluster.h"
#include "messages/test_boot.h"
#include "messages/vm.h"
#include "wire/limits.h"

#define CODE(name) WIRE__VERDICT__CODE__##name
#define RESULT(name) WIRE__TEST_BOOT__RESULT__##name

enum { POINT_MAX = 128, TOOK_MAX_MS = 86400000 };

static void add_order(struct apply *apply, const Wire__Node *node, Wire__TestBootAsk *ask)
{
	Wire__Job job = WIRE__JOB__INIT;
	Wire__Operation *op;

	apply->op = apply_op_begin(apply, WIRE__OPERATION__KIND__VERIFY, NULL, (uint32_t)node->id,
				   0, apply->command->who);
	op = apply_edit_operation(apply, apply->op);
	job.key = ask->key;
	job.order = ask;
	record_message((ProtobufCMessage **)&op->job, &job.base);
	record_text(&op->vm_name, ask->name);
	apply_commit(apply, op);
}

void apply_test_boot_ask(struct apply *apply)
{
	Wire__TestBootAsk *ask = apply->command->test_boot_ask;
	const Wire__Node *node = state_node_named(apply->state, ask->node);
	const Wire__Operation *other =
		node ? test_boot_order(apply->state, (uint32_t)node->id) : NULL;

	if (!text_valid_name(ask->key, WIRE_NAME_MAX) || job_with_key(apply->state, ask->key) ||
	    !text_valid_name(ask->point, POINT_MAX))
		apply_refuse(apply, CODE(INVALID), MSG_TEST_BOOT_INVALID);
	else if (!state_vm_named(apply->state, ask->name))
		apply_refuse(apply, CODE(NO_SUCH), MSG_VM_NO_SUCH, ask->name);
	else if (!node)
		apply_refuse(apply, CODE(NO_SUCH), MSG_NODE_NO_SUCH, ask->node);
	else if (node->state != WIRE__NODE__STATE__UP)
		apply_refuse(apply, CODE(WRONG_STATE), MSG_TEST_BOOT_NODE_DOWN, node->name);
	else if (other)
		apply_refuse(apply, CODE(WRONG_STATE), MSG_TEST_BOOT_NODE_BUSY, node->name,
			     other->vm_name, other->id);
	else
		add_order(apply, node, ask);
}

static bool is_plausible(const Wire__TestBoot *boot)
{
	return boot && *boot->text && text_valid_name(boot->point, POINT_MAX) &&
	       (unsigned)boot->result <= RESULT(FAILED) && boot->start_ms <= TOOK_MAX_MS &&
	       boot->boot_ms <= TOOK_MAX_MS && (boot->result != RESULT(FAILED) || !boot->boot_ms);
}

static void tell_result(struct apply *apply, const Wire__Vm *vm)
{
	const Wire__TestBoot *boot = vm->test_boot;
	const char *node = node_name(apply->state, boot->node);

	if (boot->result == RESULT(FAILED))
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_TEST_BOOT_FAILED,
			       node, boot->text);
	else if (boot->result == RESULT(PASSED))
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_TEST_BOOT_PASSED, node,
			       boot->text);
	else
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_TEST_BOOT_UNKNOWN, node,
			       boot->text);
}

/* The report names the VM by its UUID, because the VM may have been renamed during the boot. */
void apply_test_boot_report(struct apply *apply)
{
	const Wire__TestBootReport *report = apply->command->test_boot_report;
	const Wire__Vm *found = state_vm_named(apply->state, report->uuid);
	_cleanup_(freep) char *text = NULL;
	Wire__Vm *vm;

	if (!is_plausible(report->boot)) {
		apply_refuse(apply, CODE(INVALID), MSG_TEST_BOOT_INVALID);
		return;
	}
	if (!found) {
		apply_refuse(apply, CODE(NO_SUCH), MSG_VM_NO_SUCH, report->uuid);
		return;
	}
	/* The marks of messages are taken out of a client's words, which could else forge one. */
	text = mem_strndup(report->boot->text, wire_text_fit(report->boot->text, WIRE_STRING_MAX));
	message_clean(text);
	vm = apply_edit_vm(apply, found->id);
	record_message((ProtobufCMessage **)&vm->test_boot, &report->boot->base);
	record_text(&vm->test_boot->text, text);
	vm->test_boot->node = apply->command->node;
	vm->test_boot->at_ms = apply->command->time_ms;
	tell_result(apply, vm);
	apply_commit(apply, vm);
}
