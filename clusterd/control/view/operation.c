/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The operator's view of an operation, and of a migration's progress. */
#include "clusterd/control/view/view.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/balance/relief.h"
#include "clusterd/core/job/job.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/migration_queue.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "messages/message.h"
#include "messages/surroundings.h"
#include "messages/vm.h"
#include "migrate/slowdown_stall.h"

static bool view_operation_fences(const Wire__Operation *operation)
{
	return operation->kind == WIRE__OPERATION__KIND__FENCE ||
	       operation->kind == WIRE__OPERATION__KIND__FENCE_TEST ||
	       operation->kind == WIRE__OPERATION__KIND__SWITCH_TEST ||
	       operation->kind == WIRE__OPERATION__KIND__RESET_TEST ||
	       operation->kind == WIRE__OPERATION__KIND__POWER_ON;
}

static const Wire__Vm *view_operation_vm(const struct view *view)
{
	const Wire__Operation *operation = view->record;

	return operation->vm ? state_vm(view->source->state, operation->vm) : NULL;
}

static json_t *view_operation_vm_name(const struct view *view)
{
	const Wire__Vm *vm = view_operation_vm(view);

	return view_text(vm ? vm->name : "");
}

static json_t *view_operation_device(const struct view *view)
{
	const Wire__Operation *operation = view->record;
	const Wire__Fence *device =
		state_get(view->source->state, WIRE__TABLE__TABLE_FENCE, operation->device);

	return view_text(device ? device->name : "");
}

/* The record of a VM goes before its operations do. */
static json_t *view_operation_subject(const struct view *view)
{
	const Wire__Operation *operation = view->record;

	if (view_operation_fences(operation))
		return view_text(derived_name(view->source->state, operation->node));
	if (operation->job)
		return view_text(operation->vm_name);
	if (operation->vm && !view_operation_vm(view))
		return json_sprintf("%s (removed)", operation->vm_name);
	return view_operation_vm_name(view);
}

/* The node that a start was last tried on. */
static uint32_t view_operation_placed(const Wire__Operation *operation)
{
	for (size_t i = operation->n_marks; i-- > 0;)
		if (message_is(operation->marks[i]->what, MSG_VM_MARK_PLACED))
			return operation->marks[i]->node;
	return 0;
}

static json_t *view_operation_on(const struct view *view)
{
	const Wire__Operation *operation = view->record;
	uint32_t node = operation->node;

	if (view_operation_fences(operation))
		node = operation->to;
	else if (operation->kind == WIRE__OPERATION__KIND__START ||
		 operation->kind == WIRE__OPERATION__KIND__RESTART)
		node = view_operation_placed(operation);
	return view_text(derived_name(view->source->state, node));
}

/* Returns NULL, or what a backup or the work on a VM's disks lacks. */
static const char *view_operation_obstacle(const struct view *view, char *room, size_t size)
{
	const Wire__Operation *operation = view->record;
	const Wire__Vm *vm = view_operation_vm(view);

	if (!vm || !view->source->standing.open ||
	    operation->outcome != WIRE__OPERATION__OUTCOME__RUNNING)
		return NULL;
	if (backup_job(vm) && backup_job(vm)->op == operation->id)
		return backup_obstacle(view->source->state, vm, room, size);
	if (vm->op == operation->id && vm->action == WIRE__VM__ACTION__SNAPSHOT)
		return snapshots_obstacle(view->source->state, vm, room, size);
	return NULL;
}

static json_t *view_operation_text(const struct view *view)
{
	const Wire__Operation *operation = view->record;
	const Wire__Vm *vm = view_operation_vm(view);
	char why[JUDGE_WHY_SIZE];

	if (view_operation_obstacle(view, why, sizeof(why))) {
		_cleanup_(freep) char *text = mem_printf(MSG_STUCK_WAITS, why);

		return view_text(text);
	}
	if (vm && vm->op == operation->id) {
		if (vm->queued)
			queue_say(view->source->state, vm, why, sizeof(why));
		if (vm->queued || derived_vm_waits(view->source, vm, why, sizeof(why)))
			return view_text(why);
	}
	return view_text(operation->text);
}

static const struct view_field mark_fields[] = {
	{ "what", TEXT, "what happened" },
	{ "at_ms", NUMBER, "when" },
	{ "node", NUMBER, "the id of the node where it happened; 0: none" },
	{ 0 },
};
static const struct view_table mark_table = { "Step", &wire__mark__descriptor, mark_fields };

static json_t *view_progress_stall(const struct view *view)
{
	uint32_t percent = ((const Wire__Progress *)view->record)->slowed_percent;

	return json_integer((json_int_t)slowdown_stall_ms(percent));
}

static const struct view_field progress_fields[] = {
	{ "name", TEXT, "the VM; only in the answer to `progress`", view_added },
	{ "total", NUMBER, "memory to copy, in bytes; or data of a disk that is moved or merged" },
	{ "done", NUMBER, "bytes copied so far" },
	{ "rate", NUMBER, "the transfer rate, in bytes per second" },
	{ "pass", NUMBER, "the number of passes over the memory, which the guest keeps changing" },
	{ "eta_ms", NUMBER, "the estimated time remaining; 0: unknown" },
	{ "paused_ms", NUMBER, "when the guest was paused for the switchover; 0: it is running" },
	{ "foreseen_ms", NUMBER, "how long the copy was expected to take; 0: unknown" },
	{ "foreseen_pause_ms", NUMBER, "how long the pause was expected to be" },
	{ "held_ms", NUMBER, "how long it has waited for other migrations" },
	{ "slowed_percent", NUMBER, "the most by which the guest was slowed down; 0: it was not" },
	{ "slowed_ms", NUMBER, "for how long it has been slow" },
	{ "stall_ms", NUMBER, "how long its CPUs stall at a time for that",
	  view_progress_stall },
	{ "of_disks", BOOLEAN,
	  "the figures refer to local disks; the memory is copied afterwards" },
	{ 0 },
};
static json_t *view_progress_domain(const struct view *view)
{
	return json_null();
}

static const struct view_field progress_internal[] = {
	{ "domain", OBJECT, "always `null`", view_progress_domain },
	{ 0 },
};
const struct view_table view_progress = { "Progress", &wire__progress__descriptor, progress_fields,
					  progress_internal };

static const struct job_report *view_job_report(const struct view *view)
{
	static const struct job_report none;
	const struct idmap *reports = view->source->job_reports;
	const Wire__Operation *op = view->whole->record;
	const struct job_report *report = reports ? idmap_get(reports, op->id) : NULL;

	return report && job_is_running(op) ? report : &none;
}

static json_t *view_job_step(const struct view *view)
{
	return view_text(view_job_report(view)->step);
}

static json_t *view_job_done(const struct view *view)
{
	return view_number(view_job_report(view)->done);
}

static json_t *view_job_total(const struct view *view)
{
	return view_number(view_job_report(view)->total);
}

static const struct view_field job_fields[] = {
	{ "step", TEXT, "what the command is doing; `\"\"` once it has ended", view_job_step },
	{ "total", NUMBER, "the bytes of that step; 0: unknown", view_job_total },
	{ "done", NUMBER, "how many of them are done", view_job_done },
	{ "cancelled_by", TEXT, "who has asked to cancel it; `\"\"`: nobody" },
	{ "lost", BOOLEAN, "it has stopped reporting; its outcome changes if it reports again" },
	{ 0 },
};
static const struct view_table job_table = { "Job", &wire__job__descriptor, job_fields };

static json_t *view_relief_text(const struct view *view)
{
	char text[ARBITER_WHY_SIZE];

	relief_say(view->source->state, view->whole->record, text, sizeof(text));
	return view_text(text);
}

static const struct view_field relief_fields[] = {
	{ "measure", WORD,
	  "the figure that is to fall: a count for `broken` and `unprotected`, else thousandths" },
	{ "vm", NUMBER, "the id of the VM whose wait is measured; 0: none" },
	{ "before", NUMBER, "its value before the migration" },
	{ "expected", NUMBER, "the value that was expected" },
	{ "state", WORD, "whether it has been measured since" },
	{ "measured", NUMBER, "if so, its value afterwards" },
	{ "text", TEXT, "all of this in words", view_relief_text },
	{ 0 },
};
static const struct view_table relief_table = { "Relief", &wire__relief__descriptor,
						relief_fields };

static const struct view_field operation_fields[] = {
	{ "id", NUMBER, "its number" },
	{ "kind", WORD, "the kind of operation" },
	{ "outcome", WORD, "its result; `running`: not finished yet" },
	{ "text", TEXT,
	  "a description of its result, or of what it is waiting for", view_operation_text },
	{ "reason", TEXT, "who or what asked for it" },
	{ "subject", TEXT, "the VM that it is about; for fencing, the node",
	  view_operation_subject },
	{ "on_name", TEXT,
	  "the node that carries it out; for a migration, the one that the VM leaves",
	  view_operation_on },
	{ "begun_ms", NUMBER, "when it started" },
	{ "ended_ms", NUMBER, "when it finished; 0: not yet" },
	{ "vm", NUMBER, "the id of the VM; 0: none" },
	{ "vm_name", TEXT, "its name; `\"\"` once it is removed", view_operation_vm_name },
	{ "node", NUMBER,
	  "the id of the node: for fencing its target, else the first one involved" },
	{ "node_name", NODE_NAME, "its name", .from = "node" },
	{ "to", NUMBER, "the id of the other node: for fencing the one that calls the device" },
	{ "to_name", NODE_NAME, "its name", .from = "to" },
	{ "device", NUMBER, "the id of the fence device; 0: none" },
	{ "device_name", TEXT, "its name", view_operation_device },
	{ "status_only", BOOLEAN, "the device is only asked whether the node is off" },
	{ "marks", OBJECTS, "its steps", .of = &mark_table },
	{ "course", OBJECT, "for a live migration that has ended, how it went; else `null`",
	  .of = &view_progress },
	{ "job", OBJECT, "for a long command of clusterctl, its progress; else `null`",
	  .of = &job_table },
	{ "cause", WORD, "for a migration, why it happens" },
	{ "relief", OBJECT, "for an optional migration, what it is to improve; else `null`",
	  .of = &relief_table },
	{ 0 },
};
static const struct view_field operation_internal[] = {
	{ "incarnation", NUMBER, "the `incarnation` of the node that is being fenced" },
	{ "clock_ms", NUMBER, "when the fencing or the migration started, by the cluster's clock" },
	{ "index", NUMBER, "the log entry that started the fencing" },
	{ "first", BOOLEAN, "this device test is repeated if it fails" },
	{ 0 },
};
const struct view_table view_operation = { "Operation", &wire__operation__descriptor,
					   operation_fields, operation_internal };
