/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/apply.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/spelling.h"
#include "clusterd/core/audit/changes.h"
#include "clusterd/core/audit/vm_history.h"
#include "clusterd/core/backup/apply_backup.h"
#include "clusterd/core/balance/apply_balance.h"
#include "clusterd/core/balance/arbiter.h"
#include "clusterd/core/job/apply_job.h"
#include "clusterd/core/keys/rekey.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/cluster_clock.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record_messages.h"
#include "clusterd/core/vm/host_resources.h"
#include "messages/cluster.h"
#include "messages/vm.h"
#include "wire/command.h"
#include "wire/limits.h"
#include "wire/message.h"

/* Records of the past that are kept. Every member forgets the same at the same index. */
enum { EVENTS_MAX = 5000, OPERATIONS_MAX = 1000, REQUESTS_MAX = 4096, MARKS_MAX = 32 };
enum { BUDGET_WINDOW_MAX_MS = 86400 * 1000 };	/* of the setting fence.budget_window_s */

static apply_fn *const handlers[] = {
	[WIRE__COMMAND__BODY_GENESIS] = apply_genesis,
	[WIRE__COMMAND__BODY_NODE_REPORT] = apply_node_report,
	[WIRE__COMMAND__BODY_NODE_VERDICT] = apply_node_verdict,
	[WIRE__COMMAND__BODY_NODE_FREEZE] = apply_node_freeze,
	[WIRE__COMMAND__BODY_NODE_SET] = apply_node_set,
	[WIRE__COMMAND__BODY_NODE_DEAD] = apply_node_dead,
	[WIRE__COMMAND__BODY_NODE_PULSE] = apply_node_pulse,
	[WIRE__COMMAND__BODY_NODE_REHEARSE] = apply_node_rehearse,
	[WIRE__COMMAND__BODY_REHEARSAL_STEP] = apply_rehearsal_step,
	[WIRE__COMMAND__BODY_QUARANTINE_END] = apply_quarantine_end,
	[WIRE__COMMAND__BODY_NODE_DOWN] = apply_node_down,
	[WIRE__COMMAND__BODY_VALIDATION_KEEP] = apply_validation_keep,
	[WIRE__COMMAND__BODY_SOAK_STEP] = apply_soak_step,
	[WIRE__COMMAND__BODY_JOB_STATE] = apply_job_state,
	[WIRE__COMMAND__BODY_JOB_CANCEL] = apply_job_cancel,
	[WIRE__COMMAND__BODY_JOB_LOST] = apply_job_lost,
	[WIRE__COMMAND__BODY_BALANCE_PAUSE] = apply_balance_pause,
	[WIRE__COMMAND__BODY_BALANCE_STEP] = apply_balance_step,
	[WIRE__COMMAND__BODY_MEASURE_REPORT] = apply_measure_report,
	[WIRE__COMMAND__BODY_NODE_DRAIN] = apply_node_drain,
	[WIRE__COMMAND__BODY_DRAIN_END] = apply_drain_end,
	[WIRE__COMMAND__BODY_NODE_RESUME] = apply_node_resume,
	[WIRE__COMMAND__BODY_CLUSTER_STOP] = apply_cluster_stop,
	[WIRE__COMMAND__BODY_CLUSTER_START] = apply_cluster_start,
	[WIRE__COMMAND__BODY_CLUSTER_DISARM] = apply_cluster_disarm,
	[WIRE__COMMAND__BODY_CLUSTER_ARM] = apply_cluster_arm,
	[WIRE__COMMAND__BODY_INCIDENT_ANSWER] = apply_incident_answer,
	[WIRE__COMMAND__BODY_VM_ADD] = apply_vm_add,
	[WIRE__COMMAND__BODY_VM_EDIT] = apply_vm_edit,
	[WIRE__COMMAND__BODY_VM_REMOVE] = apply_vm_remove,
	[WIRE__COMMAND__BODY_VM_SET] = apply_vm_set,
	[WIRE__COMMAND__BODY_VM_WANT] = apply_vm_want,
	[WIRE__COMMAND__BODY_VM_MOVE] = apply_vm_move,
	[WIRE__COMMAND__BODY_CARRY_REPORT] = apply_carry_report,
	[WIRE__COMMAND__BODY_VM_CANCEL] = apply_vm_cancel,
	[WIRE__COMMAND__BODY_VM_ACCEPT] = apply_vm_accept,
	[WIRE__COMMAND__BODY_VM_LIVE] = apply_vm_live,
	[WIRE__COMMAND__BODY_VM_NEEDS] = apply_vm_needs,
	[WIRE__COMMAND__BODY_GUEST_REPORT] = apply_guest_report,
	[WIRE__COMMAND__BODY_VM_CHANGE] = apply_vm_change,
	[WIRE__COMMAND__BODY_SNAPSHOT_ASK] = apply_snapshot_ask,
	[WIRE__COMMAND__BODY_SNAPSHOT_STEP] = apply_snapshot_step,
	[WIRE__COMMAND__BODY_DISK_MOVE_ASK] = apply_disk_move_ask,
	[WIRE__COMMAND__BODY_DISK_MOVE_STEP] = apply_disk_move_step,
	[WIRE__COMMAND__BODY_BACKUP_ASK] = apply_backup_ask,
	[WIRE__COMMAND__BODY_BACKUP_STEP] = apply_backup_step,
	[WIRE__COMMAND__BODY_TEST_BOOT_ASK] = apply_test_boot_ask,
	[WIRE__COMMAND__BODY_TEST_BOOT_REPORT] = apply_test_boot_report,
	[WIRE__COMMAND__BODY_PEER_SET] = apply_peer_set,
	[WIRE__COMMAND__BODY_PEER_HEARD] = apply_peer_heard,
	[WIRE__COMMAND__BODY_REPLICA_ASK] = apply_replica_ask,
	[WIRE__COMMAND__BODY_REPLICA_STEP] = apply_replica_step,
	[WIRE__COMMAND__BODY_KEY_SET] = apply_key_set,
	[WIRE__COMMAND__BODY_GRANT_SET] = apply_grant_set,
	[WIRE__COMMAND__BODY_CHANNEL_SET] = apply_channel_set,
	[WIRE__COMMAND__BODY_CHANNEL_REPORT] = apply_channel_report,
	[WIRE__COMMAND__BODY_MAINTAIN_ASK] = apply_maintain_ask,
	[WIRE__COMMAND__BODY_MAINTAIN_STEP] = apply_maintain_step,
	[WIRE__COMMAND__BODY_NOTICE] = apply_notice,
	[WIRE__COMMAND__BODY_ACKNOWLEDGEMENT_SET] = apply_acknowledgement_set,
	[WIRE__COMMAND__BODY_VM_STEP] = apply_vm_step,
	[WIRE__COMMAND__BODY_VM_REPORT] = apply_vm_report,
	[WIRE__COMMAND__BODY_FENCE_ADD] = apply_fence_add,
	[WIRE__COMMAND__BODY_FENCE_REMOVE] = apply_fence_remove,
	[WIRE__COMMAND__BODY_FENCE_TEST] = apply_fence_test,
	[WIRE__COMMAND__BODY_FENCE_BEGIN] = apply_fence_begin,
	[WIRE__COMMAND__BODY_FENCE_RESULT] = apply_fence_result,
	[WIRE__COMMAND__BODY_VOLUME_ADD] = apply_volume_add,
	[WIRE__COMMAND__BODY_VOLUME_REMOVE] = apply_volume_remove,
	[WIRE__COMMAND__BODY_VOLUME_SET] = apply_volume_set,
	[WIRE__COMMAND__BODY_VOLUME_STEP] = apply_volume_step,
	[WIRE__COMMAND__BODY_VOLUME_REPORT] = apply_volume_report,
	[WIRE__COMMAND__BODY_LEFTOVER_REPORT] = apply_leftover_report,
	[WIRE__COMMAND__BODY_SETTING_SET] = apply_setting_set,
	[WIRE__COMMAND__BODY_NOTE] = apply_note,
	[WIRE__COMMAND__BODY_FEATURE_RAISE] = apply_feature_raise,
	[WIRE__COMMAND__BODY_VOTERS_SET] = apply_voters_set,
	[WIRE__COMMAND__BODY_WENT_ALONE] = apply_went_alone,
	[WIRE__COMMAND__BODY_WITNESS_SET] = apply_witness_set,
	[WIRE__COMMAND__BODY_BACKUP_ENCRYPT] = apply_backup_encrypt,
	[WIRE__COMMAND__BODY_BACKUP_POLICY_SET] = apply_backup_policy_set,
	[WIRE__COMMAND__BODY_NETWORK_SET] = apply_network_set,
	[WIRE__COMMAND__BODY_SWITCH_SET] = apply_switch_set,
	[WIRE__COMMAND__BODY_SWITCH_STEP] = apply_switch_step,
	[WIRE__COMMAND__BODY_REKEY_BEGIN] = apply_rekey_begin,
	[WIRE__COMMAND__BODY_REKEY_REPORT] = apply_rekey_report,
	[WIRE__COMMAND__BODY_CERTIFICATE_REPORT] = apply_certificate_report,
	[WIRE__COMMAND__BODY_NODE_STRANDED] = apply_node_stranded,
	[WIRE__COMMAND__BODY_OBJECTIONS] = apply_objections,
	[WIRE__COMMAND__BODY_DISK_FAILURE] = apply_disk_failure,
	[WIRE__COMMAND__BODY_DEVICE_CHECK] = apply_device_check,
	[WIRE__COMMAND__BODY_INQUIRY_REPORT] = apply_inquiry_report,
	[WIRE__COMMAND__BODY_PROOF_SET] = apply_proof_set,
	[WIRE__COMMAND__BODY_SELF_FENCE_SET] = apply_self_fence_set,
	[WIRE__COMMAND__BODY_SELF_FENCE_SILENT] = apply_self_fence_silent,
	[WIRE__COMMAND__BODY_NODE_ADD] = apply_node_add,
	[WIRE__COMMAND__BODY_NODE_REMOVE] = apply_node_remove,
	[WIRE__COMMAND__BODY_RING_REPORT] = apply_ring_report,
	[WIRE__COMMAND__BODY_RING_FORCE] = apply_ring_force,
	[WIRE__COMMAND__BODY_RING_BEGIN] = apply_ring_begin,
	[WIRE__COMMAND__BODY_NODE_READDRESS] = apply_node_readdress,
	[WIRE__COMMAND__BODY_FORCE] = apply_force,
};

void apply_refuse(struct apply *apply, Wire__Verdict__Code code, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(apply->text, sizeof(apply->text), format, args);
	va_end(args);
	apply->code = code;
}

void apply_refuse_within(struct apply *apply, const char *why, size_t max)
{
	uint32_t level = feature_level(apply->state);
	_cleanup_(freep) char *kept = record_keep_text(why, level);

	/* Within a character, too: verdict_of() makes of that what the first release made of it. */
	if (level < FEATURE_MESSAGES && strlen(kept) > max)
		kept[max] = '\0';
	apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, "%s", kept);
}

void apply_refuse_word(struct apply *apply, const char *key, const char *value,
		       const char *const *words, size_t words_n)
{
	const char *near = spelling_word(value, words, words_n);
	_cleanup_(buf_free) struct buf all = { 0 };

	spelling_list(words, words_n, &all);
	if (near)
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_CLUSTER_WORD_NEAR, key,
			     buf_str(&all), value, near);
	else
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_CLUSTER_WORD_UNKNOWN, key,
			     buf_str(&all), value);
}

/* Ids of events and operations count on from the newest one kept. */
static uint64_t next_id(const struct state *state, uint32_t table)
{
	size_t count = state_count(state, table);
	uint64_t id = 0;

	if (count)
		id = state_id_at(state, table, count - 1);
	return id + 1;
}

/* ------------------------------------------------------------------ events */

static void trim_events(struct apply *apply)
{
	while (state_count(apply->state, WIRE__TABLE__TABLE_EVENT) > EVENTS_MAX) {
		const Wire__Event *oldest = state_at(apply->state, WIRE__TABLE__TABLE_EVENT, 0);

		apply_history_keep(apply, oldest);
		state_del(apply->state, WIRE__TABLE__TABLE_EVENT, oldest->id, apply->update);
	}
}

/* vm: 0 if only the subject tells whether the event is about a VM. */
__attribute__((format(printf, 6, 0)))
static void put_event(struct apply *apply, Wire__Event__Severity severity, uint64_t op,
		      uint64_t vm, const char *subject, const char *format, va_list args)
{
	Wire__Event event = WIRE__EVENT__INIT;
	_cleanup_(freep) char *said = mem_vprintf(format, args);
	char *text = record_keep_text(said, feature_level(apply->state));

	text[wire_text_fit(text, WIRE_TEXT_MAX)] = '\0';
	wire_text_repair(text);
	event.id = next_id(apply->state, WIRE__TABLE__TABLE_EVENT);
	event.time_ms = apply->command->time_ms;
	event.severity = severity;
	event.subject = (char *)subject;
	event.text = text;
	event.op = op;
	if (apply_has(apply, FEATURE_AUDIT)) {
		event.vm = vm ?: vm_history_owner(apply->state, &event);
		event.who = (char *)audit_user(apply->command);
	}
	apply_put(apply, &event);
	trim_events(apply);
	free(text);
}

void apply_event(struct apply *apply, Wire__Event__Severity severity, uint64_t op,
		 const char *subject, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	put_event(apply, severity, op, 0, subject, format, args);
	va_end(args);
}

void apply_event_vm(struct apply *apply, Wire__Event__Severity severity, const Wire__Vm *vm,
		    const char *format, ...)
{
	char subject[WIRE_NAME_MAX + 8];
	va_list args;

	snprintf(subject, sizeof(subject), "vm %s", vm->name);
	va_start(args, format);
	put_event(apply, severity, vm->op, vm->id, subject, format, args);
	va_end(args);
}

void apply_event_node(struct apply *apply, Wire__Event__Severity severity, uint32_t node,
		      const char *format, ...)
{
	char subject[WIRE_NAME_MAX + 8];
	va_list args;

	snprintf(subject, sizeof(subject), "node %s", node_name(apply->state, node));
	va_start(args, format);
	put_event(apply, severity, 0, 0, subject, format, args);
	va_end(args);
}

/* ------------------------------------------------------------------ operations */

/* A power-off that the budget of fencing still counts: other operations may be many. */
static bool counted_fence(const struct apply *apply, const Wire__Operation *op)
{
	return op->kind == WIRE__OPERATION__KIND__FENCE && !op->status_only &&
	       op->outcome == WIRE__OPERATION__OUTCOME__DONE &&
	       op->clock_ms + BUDGET_WINDOW_MAX_MS > apply->clock_ms;
}

/* It says by which device a node is off, and may be older than all the starts that follow. */
static bool is_last_proof(struct apply *apply, const Wire__Operation *op)
{
	const Wire__Node *node = state_node(apply->state, op->node);

	return apply_has(apply, FEATURE_KEPT_OUTCOMES) &&
	       op->kind == WIRE__OPERATION__KIND__FENCE && node && node->proven == op->index;
}

/* The oldest finished one goes; those under way stay, however old. */
static void forget_operation(struct apply *apply)
{
	size_t count = state_count(apply->state, WIRE__TABLE__TABLE_OPERATION);

	if (count <= OPERATIONS_MAX)
		return;
	/* A rack's death begins a thousand starts. Outcomes that clients wait for stay. */
	if (apply_has(apply, FEATURE_KEPT_OUTCOMES) &&
	    count - state_running_count(apply->state) <= OPERATIONS_MAX / 2)
		return;
	for (size_t i = 0; i < count; i++) {
		const Wire__Operation *op =
			state_at(apply->state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->outcome == WIRE__OPERATION__OUTCOME__RUNNING || counted_fence(apply, op) ||
		    is_last_proof(apply, op))
			continue;
		state_del(apply->state, WIRE__TABLE__TABLE_OPERATION, op->id, apply->update);
		return;
	}
}

uint64_t apply_op_begin(struct apply *apply, Wire__Operation__Kind kind, const Wire__Vm *vm,
			uint32_t node, uint32_t to, const char *reason)
{
	Wire__Operation op = WIRE__OPERATION__INIT;

	op.id = next_id(apply->state, WIRE__TABLE__TABLE_OPERATION);
	op.kind = kind;
	if (vm) {
		op.vm = vm->id;
		op.vm_name = vm->name;
	}
	op.node = node;
	op.to = to;
	op.reason = (char *)reason;
	op.begun_ms = apply->command->time_ms;
	apply_put(apply, &op);
	forget_operation(apply);
	return op.id;
}

bool apply_op_running(struct apply *apply, uint64_t op)
{
	const Wire__Operation *record = op ? state_operation(apply->state, op) : NULL;

	return record && record->outcome == WIRE__OPERATION__OUTCOME__RUNNING;
}

static void op_add_mark(Wire__Operation *op, const char *what, uint32_t node, uint64_t at_ms)
{
	Wire__Mark *mark;

	if (op->n_marks >= MARKS_MAX)
		return;
	mark = mem_new(Wire__Mark);
	wire__mark__init(mark);
	record_text(&mark->what, what);
	mark->node = node;
	mark->at_ms = at_ms;
	op->marks = mem_resize(op->marks, op->n_marks + 1, sizeof(*op->marks));
	op->marks[op->n_marks++] = mark;
}

void apply_op_mark(struct apply *apply, uint64_t id, const char *what, uint32_t node,
		   uint64_t at_ms)
{
	Wire__Operation *op = apply_edit_operation(apply, id);

	if (!op)
		return;
	op_add_mark(op, what, node, at_ms);
	apply_commit(apply, op);
}

void apply_op_marks(struct apply *apply, uint64_t id, Wire__Mark **marks, size_t marks_n)
{
	Wire__Operation *op = marks_n ? apply_edit_operation(apply, id) : NULL;

	if (!op)
		return;
	for (size_t i = 0; i < marks_n; i++)
		op_add_mark(op, marks[i]->what, marks[i]->node, marks[i]->at_ms);
	apply_commit(apply, op);
}

void apply_op_end(struct apply *apply, uint64_t id, Wire__Operation__Outcome outcome,
		  const char *format, ...)
{
	Wire__Operation *op = apply_edit_operation(apply, id);
	va_list args;
	char *text;

	if (!op)
		return;
	va_start(args, format);
	text = mem_vprintf(format, args);
	va_end(args);
	op->outcome = outcome;
	op->ended_ms = apply->command->time_ms;
	/* A device that was not saved must not leave its secret on record. */
	record_message((ProtobufCMessage **)&op->trial, NULL);
	record_text(&op->text, text);
	free(text);
	apply_commit(apply, op);
}

/* ------------------------------------------------------------------ VMs */

Wire__Vm *apply_vm_open(struct apply *apply, uint64_t id)
{
	Wire__Vm *vm = state_open(apply->state, WIRE__TABLE__TABLE_VM, id);

	if (vm)
		return vm;
	apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_VM_NO_SUCH_ID, id);
	return NULL;
}

Wire__Vm *apply_vm_open_named(struct apply *apply, const char *name)
{
	const Wire__Vm *vm = state_vm_named(apply->state, name);

	if (vm)
		return state_open(apply->state, WIRE__TABLE__TABLE_VM, vm->id);
	apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_VM_NO_SUCH, name);
	return NULL;
}

void apply_broken(struct apply *apply, const Wire__Vm *vm, const char *why)
{
	bool known = (unsigned)vm->phase < VM_PHASES;

	if (apply->broken[0])
		return;
	snprintf(apply->broken, sizeof(apply->broken), MSG_CLUSTER_BROKEN_VM, vm->name,
		 known ? vm_phases[vm->phase].name : "unknown", why);
}

void apply_vm_close(struct apply *apply, Wire__Vm *vm)
{
	apply_commit(apply, vm);
	record_free(vm);
}

/* The former definition is the last one that ran, so a VM that has never run has none. */
static void end_start(const struct apply *apply, Wire__Vm *vm, bool runs)
{
	bool has_never_run = !runs && !vm->booted_ms && !host_resource_has_run(vm);

	if (apply_has(apply, FEATURE_UPTIME) &&
	    !(has_never_run && apply_has(apply, FEATURE_TRIALS)))
		vm->booted_ms = apply->command->time_ms;
	if (has_never_run || (runs && !vm->pending_restart && !vm->parked))
		apply_former_drop(vm);
}

void apply_vm_move_to(struct apply *apply, Wire__Vm *vm, enum vm_phase next)
{
	const char *why;
	struct vm_phase_state op;

	vm_to_op(vm, &op);
	why = vm_phase_try(&op, next);
	if (why) {
		apply_broken(apply, vm, why);
		return;
	}
	if (vm->phase == WIRE__VM__PHASE__STARTING)
		end_start(apply, vm, next == VM_PHASE_RUN);
	vm_from_op(vm, &op);
	vm->since_ms = apply->command->time_ms;
	if (!vm_phase_moving(next))
		vm->overdue = false;
}

void apply_vm_op_end(struct apply *apply, Wire__Vm *vm, Wire__Operation__Outcome outcome,
		     const char *text)
{
	if (outcome == WIRE__OPERATION__OUTCOME__DONE &&
	    arbiter_cause(apply->state, vm) == MOVE_CAUSE(ADMINISTRATOR))
		apply_arbiter_hold(apply, vm, state_operation(apply->state, vm->op)->to);
	if (apply_op_running(apply, vm->op))
		apply_op_end(apply, vm->op, outcome, "%s", text);
	vm->op = 0;
	record_message((ProtobufCMessage **)&vm->queued, NULL);
}

void apply_vm_op_new(struct apply *apply, Wire__Vm *vm, Wire__Operation__Kind kind, uint32_t to)
{
	apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__CANCELLED,
			MSG_VM_OPERATION_REPLACED);
	vm->action = WIRE__VM__ACTION__NO_ACTION;
	vm->op = apply->op = apply_op_begin(apply, kind, vm, vm->owner, to, apply->command->who);
}

/* ------------------------------------------------------------------ entries */

static const Wire__Request *answered_request(struct state *state, uint64_t request)
{
	return request ? state_get(state, WIRE__TABLE__TABLE_REQUEST, request) : NULL;
}

static void forget_request(struct apply *apply)
{
	if (state_count(apply->state, WIRE__TABLE__TABLE_REQUEST) > REQUESTS_MAX)
		state_del(apply->state, WIRE__TABLE__TABLE_REQUEST,
			  state_request_oldest(apply->state)->id, apply->update);
}

static void remember_verdict(struct apply *apply, Wire__Verdict *verdict)
{
	Wire__Request request = WIRE__REQUEST__INIT;

	request.id = apply->command->request;
	request.index = apply->index;
	request.verdict = verdict;
	request.asked = apply->command->asked;
	apply_put(apply, &request);
	forget_request(apply);
}

/*
 * Nothing of it may be above the cluster's level, which some version here knows and another one
 * does not. A cluster begins at a level of its own.
 */
static bool is_of_level(struct apply *apply)
{
	const Wire__Command *command = apply->command;
	uint32_t level = feature_level(apply->state);

	if (level == 0 && command->body_case == WIRE__COMMAND__BODY_GENESIS &&
	    command->genesis->cluster)
		level = command->genesis->cluster->feature_level;
	if (level == 0)
		level = FEATURE_FIRST;
	if (feature_needed(&command->base) <= level)
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_CLUSTER_LEVEL_TOO_LOW, level);
	return false;
}

static void dispatch_command(struct apply *apply)
{
	unsigned body = (unsigned)apply->command->body_case;

	if (body == WIRE__COMMAND__BODY_NOOP || body == WIRE__COMMAND__BODY_CHECK)
		return;
	/* The replicas already count by a change of voters, whatever its feature level. */
	if (body != WIRE__COMMAND__BODY_VOTERS_SET && !is_of_level(apply))
		return;
	if (body >= sizeof(handlers) / sizeof(handlers[0]) || !handlers[body]) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_CLUSTER_COMMAND_UNKNOWN);
		return;
	}
	if (body != WIRE__COMMAND__BODY_GENESIS && !state_cluster(apply->state)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NOT_READY, MSG_CLUSTER_NONE);
		return;
	}
	if (apply->command->also)
		apply_vm_also(apply, handlers[body]);
	else
		handlers[body](apply);
	/* Each thing that can be cancelled has its own handler, and none names the user. */
	if (body == WIRE__COMMAND__BODY_VM_CANCEL && apply->code == WIRE__VERDICT__CODE__OK)
		apply_vm_tell_who(apply,
				  state_vm_named(apply->state, apply->command->vm_cancel->name),
				  "cancel");
	apply_ring_follow(apply);
	apply_unrest_follow(apply);
	apply_rekey_follow(apply);
}

/* The event is recorded once for as long as nothing else happens, however often it is tried. */
static void tell_broken(struct apply *apply)
{
	size_t count = state_count(apply->state, WIRE__TABLE__TABLE_EVENT);
	const Wire__Event *last =
		count ? state_at(apply->state, WIRE__TABLE__TABLE_EVENT, count - 1) : NULL;
	char text[sizeof(apply->text)];

	snprintf(text, sizeof(text), MSG_CLUSTER_COMMAND_BROKEN,
		 node_name(apply->state, apply->command->node), wire_command_name(apply->command),
		 apply->broken);
	if (!last || !message_same(last->text, text))
		apply_event(apply, WIRE__EVENT__SEVERITY__ERROR, 0, "cluster", "%s", text);
	apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, "%s", text);
}

static void note_beyond(struct apply *apply)
{
	const char *table, *field;

	if (!apply->broken[0] && state_beyond(apply->state, &table, &field))
		snprintf(apply->broken, sizeof(apply->broken), MSG_CLUSTER_BROKEN_RECORD, table,
			 field);
}

/* All of it, or nothing. */
static void carry_out_whole(struct apply *apply)
{
	size_t persists_n = apply->update->persists_n;
	uint64_t first_event = next_id(apply->state, WIRE__TABLE__TABLE_EVENT);
	bool undoes;

	state_begin(apply->state);
	dispatch_command(apply);
	if (apply->code == WIRE__VERDICT__CODE__OK && !apply->broken[0])
		apply_audit(apply, first_event);
	note_beyond(apply);
	undoes = apply->broken[0] ||
		 (apply->command->also && apply->code != WIRE__VERDICT__CODE__OK);
	state_end(apply->state, undoes);
	if (!undoes)
		return;
	update_persist_cut(apply->update, persists_n);
	apply->op = apply->id = 0;
	if (apply->broken[0])
		tell_broken(apply);
}

static char *verdict_text(const struct apply *apply, const char *given)
{
	char *text = record_keep_text(given, feature_level(apply->state));

	text[wire_text_fit(text, WIRE_TEXT_MAX)] = '\0';
	wire_text_repair(text);
	return text;
}

static Wire__Verdict *verdict_of(const struct apply *apply)
{
	Wire__Verdict verdict = WIRE__VERDICT__INIT;
	_cleanup_(freep) char *text = verdict_text(apply, apply->text), *warning = NULL;

	verdict.code = apply->code;
	verdict.text = text;
	if (apply->code == WIRE__VERDICT__CODE__OK && *apply->warning)
		verdict.warning = warning = verdict_text(apply, apply->warning);
	verdict.op = apply->op;
	verdict.id = apply->id;
	return record_copy(&verdict.base);
}

Wire__Verdict *apply_try(struct state *state, const Wire__Command *command)
{
	struct update update;
	_cleanup_(apply_edits_free) struct apply apply = {
		.state = state,
		.update = &update,
		.command = command,
		.index = state_index(state) + 1,
		.code = WIRE__VERDICT__CODE__OK,
		.clock_ms = cluster_clock_at(state, command->clock_ms, command->clock_entry),
	};

	update_init(&update);
	state_begin(state);
	apply_arbiter_suppose(&apply);
	dispatch_command(&apply);
	note_beyond(&apply);
	if (apply.broken[0])
		apply_refuse(&apply, WIRE__VERDICT__CODE__INVALID, MSG_CLUSTER_WOULD_LEAVE,
			     apply.broken);
	update_reset(&update);
	return verdict_of(&apply);
}

void apply_entry(struct state *state, const Wire__Entry *entry, struct update *update,
		 Wire__Verdict **ret_verdict, uint64_t *ret_request)
{
	_cleanup_(wire_room_free) struct wire_room room = { 0 };
	const Wire__Command *command = wire_read(&room, &wire__command__descriptor,
						 entry->command.data, entry->command.len);

	apply_command(state, command, entry->index, entry->epoch, update, ret_verdict, ret_request);
}

static bool is_barrier(const Wire__Command *command)
{
	return command->request && command->body_case == WIRE__COMMAND__BODY_NOOP;
}

void apply_command(struct state *state, const Wire__Command *command, uint64_t index,
		   uint64_t epoch, struct update *update, Wire__Verdict **ret_verdict,
		   uint64_t *ret_request)
{
	_cleanup_(apply_edits_free) struct apply apply = {
		.state = state,
		.update = update,
		.command = command,
		.index = index,
		.epoch = epoch,
		.code = WIRE__VERDICT__CODE__OK,
	};
	const Wire__Request *before = command ? answered_request(state, command->request) : NULL;

	*ret_request = command ? command->request : 0;
	if (before && before->asked != command->asked) {
		apply_refuse(&apply, WIRE__VERDICT__CODE__INVALID, MSG_CLUSTER_REQUEST_REUSED);
		*ret_verdict = verdict_of(&apply);
	} else if (before && before->verdict) {
		*ret_verdict = record_copy(&before->verdict->base);
	} else if (!command || wire_check(&command->base, NULL) < 0) {
		apply_refuse(&apply, WIRE__VERDICT__CODE__INVALID, MSG_CLUSTER_COMMAND_UNREADABLE);
		*ret_verdict = verdict_of(&apply);
	} else {
		apply.clock_ms = cluster_clock_at(state, command->clock_ms, command->clock_entry);
		/* A client's NOOP changes nothing at all, however often it is proposed. */
		if (!is_barrier(command))
			cluster_clock_keep(state, apply.clock_ms, update);
		carry_out_whole(&apply);
		*ret_verdict = verdict_of(&apply);
		if (command->request && !is_barrier(command))
			remember_verdict(&apply, *ret_verdict);
	}
	state_set_position(state, index, epoch);
	{
		struct persist *applied = update_persist(update, PERSIST_APPLIED);

		applied->value = applied->index = index;
		applied->epoch = epoch;
	}
}
