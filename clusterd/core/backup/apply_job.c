/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The job that backs a VM up, from the request to its end (backup.h). */
#include "clusterd/core/backup/apply_backup.h"

#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/site/apply_site.h"
#include "clusterd/core/site/site.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/snapshot/apply_private.h"
#include "clusterd/core/vm/snapshot/running_disks.h"
#include "messages/backup.h"
#include "messages/cluster.h"
#include "messages/snapshot.h"
#include "messages/vm.h"
#include "wire/message.h"

#define OUTCOME(x) WIRE__OPERATION__OUTCOME__##x
#define STEP(x) WIRE__BACKUP_STEP__WHAT__##x
#define REFUSED(code, ...) (apply_refuse(apply, WIRE__VERDICT__CODE__##code, __VA_ARGS__), false)

static void job_move_to(struct apply *apply, Wire__BackupJob *job, Wire__BackupJob__State state)
{
	job->state = state;
	job->since_ms = apply->command->time_ms;
}

/* By the new id, no report, draft or file name of the first attempt counts for the next. */
static void job_begin_again(struct apply *apply, Wire__Vm *vm)
{
	Wire__BackupJob *job = backup_job(vm);

	apply_site_rest(apply, vm, false);
	job->id = apply->index;
	job->node = job->turns = 0;
	job->done = job->total = 0;
	record_message((ProtobufCMessage **)&job->resting, NULL);
	job_move_to(apply, job, BACKUP_STATE(WAITING));
}

/* ------------------------------------------------------------------ the end */

static void note_failure(struct apply *apply, Wire__Vm *vm, const char *text)
{
	Wire__VmBackup *backup = apply_backup_record(vm);

	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, "%s", text);
	if (backup->job->for_replica) {
		apply_site_note_point(apply, vm, text);
		return;
	}
	backup->failures++;
	backup->failed_ms = apply->command->time_ms;
	/* The clock was set back, and the VM would not be overdue until it has caught up. */
	if ((backup->good_ms ?: backup->since_ms) > backup->failed_ms)
		backup->good_ms = backup->failed_ms;
	record_text(&backup->text, text);
}

static void job_conclude(struct apply *apply, Wire__BackupJob *job,
			 Wire__Operation__Outcome outcome, const char *text)
{
	job->outcome = outcome;
	record_text(&job->text, text);
	job_move_to(apply, job, BACKUP_STATE(MERGING));
}

static void job_fail(struct apply *apply, Wire__Vm *vm, const char *why)
{
	Wire__BackupJob *job = backup_job(vm);
	bool has_point = job->state == BACKUP_STATE(AFTER);
	_cleanup_(freep) char *text = has_point
		? mem_printf(MSG_BACKUP_AFTER_FAILED, job->draft->point, why)
		: mem_printf(MSG_BACKUP_JOB_FAILED, why);

	note_failure(apply, vm, text);
	/* Another point would not mend the program. */
	if (has_point)
		vm->backup->failures = 0;
	else
		apply_site_rest(apply, vm, false);
	job_conclude(apply, job, OUTCOME(FAILED), text);
}

static void job_end(struct apply *apply, Wire__Vm *vm)
{
	Wire__BackupJob *job = backup_job(vm);

	if (apply_op_running(apply, job->op))
		apply_op_end(apply, job->op, job->outcome, "%s", job->text);
	record_message((ProtobufCMessage **)&vm->backup->job, NULL);
}

void apply_backup_drop(struct apply *apply, Wire__Vm *vm, const char *why)
{
	Wire__BackupJob *job = backup_job(vm);

	if (!job)
		return;
	if (job->state != BACKUP_STATE(MERGING)) {
		job_conclude(apply, job, OUTCOME(CANCELLED), why);
		apply_site_rest(apply, vm, false);
	}
	job_end(apply, vm);
}

/* ------------------------------------------------------------------ requests */

static bool some_node_fits(struct apply *apply, const Wire__Vm *vm, const Wire__Volume *store)
{
	return backup_some_node_fits(apply->state, vm, store) ||
	       REFUSED(NOT_READY, MSG_BACKUP_NO_NODE, store->name, store->name);
}

static bool ask_begin(struct apply *apply, Wire__Vm *vm, const Wire__BackupAsk *ask)
{
	const Wire__Volume *store = backup_store(apply->state, vm);
	Wire__BackupJob *job;

	if (!apply_vm_allows_first(apply, vm, VM_ASK_BACKUP, 0))
		return false;
	if (!store)
		return REFUSED(NOT_READY, MSG_BACKUP_NO_STORE, vm->name);
	if (site_state(vm) == SITE_STATE(AWAY))
		return apply_site_allows_start(apply, vm);
	/* By its schedule it gets a job anyway, whose failure people are told of. */
	if (!ask->due_ms &&
	    (!apply_vm_allows(apply, vm, VM_ASK_BACKUP, 0) || !some_node_fits(apply, vm, store)))
		return false;
	job = apply_backup_record(vm)->job = wire_new(&wire__backup_job__descriptor);
	if (ask->due_ms && !ask->for_replica && ask->due_ms != vm->backup->served_ms) {
		vm->backup->served_ms = ask->due_ms;
		vm->backup->failures = 0;
	}
	job->id = apply->index;
	job->store = store->id;
	job->freeze = !ask->no_freeze;
	job->full = ask->full;
	job->for_replica = ask->for_replica;
	if (!ask->due_ms || !ask->for_replica)
		job->op = apply->op =
			apply_op_begin(apply, WIRE__OPERATION__KIND__BACKUP, vm, vm->owner, 0,
				       ask->due_ms ? MSG_BACKUP_BY_SCHEDULE : apply->command->who);
	job_move_to(apply, job, BACKUP_STATE(WAITING));
	return true;
}

static bool ask_cancel(struct apply *apply, Wire__Vm *vm)
{
	Wire__BackupJob *job = backup_job(vm);

	if (!job)
		return REFUSED(WRONG_STATE, MSG_BACKUP_NONE_UNDER_WAY, vm->name);
	apply->op = job->op;
	if (job->state == BACKUP_STATE(MERGING)) {
		job_end(apply, vm);
		return true;
	}
	if (!job->for_replica)
		vm->backup->failures = 0;
	apply_site_rest(apply, vm, false);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_BACKUP_CANCELLED_BY,
		       apply->command->who);
	job_conclude(apply, job, OUTCOME(CANCELLED), MSG_BACKUP_CANCELLED);
	return true;
}

static bool take_backup_ask(struct apply *apply, Wire__Vm *vm, const Wire__BackupAsk *ask)
{
	if (!*ask->spoilt)
		return ask->cancel ? ask_cancel(apply, vm) : ask_begin(apply, vm, ask);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, "%s", ask->spoilt);
	record_text(&apply_backup_record(vm)->spoilt, ask->spoilt);
	return true;
}

void apply_backup_ask(struct apply *apply)
{
	const Wire__BackupAsk *ask = apply->command->backup_ask;
	Wire__Vm *vm = apply_edit_vm_named(apply, ask->name);

	if (!vm || !take_backup_ask(apply, vm, ask))
		return;
	apply->id = vm->id;
	apply_commit(apply, vm);
}

/* ------------------------------------------------------------------ steps of the leader */

/* Each of the steps returns false if it does not fit the record, and has changed nothing then. */

/* Two proposals may be on their way at once. */
static bool has_place(struct apply *apply, const Wire__Vm *vm, uint32_t node)
{
	const Wire__BackupJob *job = backup_job(vm);
	uint64_t on_store = 0;

	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__BackupJob *other =
			backup_job(state_at(apply->state, WIRE__TABLE__TABLE_VM, i));

		if (!backup_is_at_work(other) || other->id == job->id ||
		    backup_lane(other) != backup_lane(job))
			continue;
		if (other->node == node)
			return false;
		on_store += other->store == job->store && backup_writes(other);
	}
	return backup_node_fits(apply->state, vm, backup_job_store(apply->state, job), node) &&
	       (backup_is_at_work(job) ||
		on_store < state_setting_number(apply->state, SET_BACKUP_PARALLEL));
}

/* The refusal of a request that apply has made itself, for free(); the command is not refused. */
static char *take_refusal(struct apply *apply)
{
	char *text = mem_strdup(apply->text);

	apply->code = WIRE__VERDICT__CODE__OK;
	*apply->text = '\0';
	return text;
}

/* A step that was done may have found damage, or left something out. The job keeps the last one. */
static void note_remark(struct apply *apply, Wire__Vm *vm, const char *text)
{
	if (!*text)
		return;
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_BACKUP_REMARK, text);
	record_text(&backup_job(vm)->text, text);
}

static void note_left_disks(struct apply *apply, Wire__Vm *vm)
{
	const Wire__Disk *disk;

	record_text(&backup_job(vm)->text, "");
	for (size_t at = 0; (disk = running_disks_next_left(vm, &at));) {
		_cleanup_(freep) char *text =
			mem_printf(MSG_BACKUP_DISK_LEFT, disk->target, disk->source);

		note_remark(apply, vm, text);
	}
}

static bool take_resting(struct apply *apply, Wire__Vm *vm, const Wire__VmSnapshot *images)
{
	Wire__BackupJob *job = backup_job(vm);

	if (!apply_snapshots_have_room(apply, vm,
				       protobuf_c_message_get_packed_size(&images->base)))
		return REFUSED(LIMIT, MSG_SNAPSHOT_RECORD_FULL, vm->name);
	job->resting = record_copy(&images->base);
	job->resting->id = apply->index;
	job->resting->at_ms = apply->command->time_ms;
	job->resting->generation = vm->generation;
	job->resting->frozen = false;
	job->digest = snapshots_digest(vm);
	return true;
}

static bool step_take(struct apply *apply, Wire__Vm *vm, const Wire__BackupStep *step)
{
	Wire__BackupJob *job = backup_job(vm);
	_cleanup_(wire_freep) Wire__VmSnapshot *snapshot = NULL;
	bool rests = backup_vm_rests(apply->state, vm);
	_cleanup_(freep) char *why = NULL;

	if (job->state != BACKUP_STATE(WAITING) || !step->snapshot ||
	    rests != !*step->snapshot->definition ||
	    backup_vm_is_busy(apply->state, vm) || !has_place(apply, vm, step->node) ||
	    step->digest != snapshots_digest(vm))
		return false;
	snapshot = wire_dup(&step->snapshot->base);
	snapshot->backup = job->id;
	snapshot->frozen = job->freeze;
	if (rests ? take_resting(apply, vm, snapshot)
		  : apply_snapshots_may_ask(apply, vm, VM_ASK_SNAPSHOT, step->digest) &&
			    apply_snapshots_take(apply, vm, snapshot)) {
		job->node = step->node;
		job->turns = 1;
		apply_site_rest(apply, vm, vm->parked || vm->phase != WIRE__VM__PHASE__RUN);
		note_left_disks(apply, vm);
		job_move_to(apply, job, rests ? BACKUP_STATE(COPYING) : BACKUP_STATE(SNAPSHOT));
		return true;
	}
	why = take_refusal(apply);
	job_fail(apply, vm, why);
	return true;
}

static bool step_name(struct apply *apply, Wire__Vm *vm, const Wire__BackupStep *step)
{
	Wire__BackupJob *job = backup_job(vm);

	if (!backup_is_at_work(job) || job->node == step->node || !has_place(apply, vm, step->node))
		return false;
	if (job->turns++ >= BACKUP_TURNS_MAX) {
		job_fail(apply, vm, MSG_BACKUP_NODES_FAIL);
		return true;
	}
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_BACKUP_OTHER_NODE,
		       node_name(apply->state, step->node), node_name(apply->state, job->node));
	job->node = step->node;
	job->done = job->total = 0;
	return true;
}

static bool step_merge(struct apply *apply, Wire__Vm *vm)
{
	Wire__VmSnapshot *spent = backup_spent_snapshot(vm);
	Wire__BackupJob *job = backup_job(vm);
	_cleanup_(freep) char *why = NULL;

	if (!spent || backup_vm_is_busy(apply->state, vm))
		return false;
	/* A job that waits tries once to get an earlier one's snapshot out of its way. */
	if (job && job->state == BACKUP_STATE(WAITING))
		job->turns++;
	if (apply_snapshots_may_ask(apply, vm, VM_ASK_MERGE, snapshots_digest(vm)) &&
	    apply_snapshots_remove(apply, vm, spent))
		return true;
	why = take_refusal(apply);
	if (!spent->stalled)
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_BACKUP_SNAPSHOT_STAYS,
			       spent->name, why);
	spent->stalled = true;
	record_text(&spent->text, why);
	return true;
}

/* ------------------------------------------------------------------ reports of the job's node */

static void job_succeed(struct apply *apply, Wire__BackupJob *job)
{
	_cleanup_(freep) char *text = mem_strdup(job->text);

	job_conclude(apply, job, OUTCOME(DONE), text);
}

/* The answer has limited room, so the names come after all else. */
static void note_removed(struct apply *apply, Wire__Vm *vm, const char *removed)
{
	Wire__BackupJob *job = backup_job(vm);
	_cleanup_(freep) char *before = NULL;

	if (!*removed)
		return;
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, "%s", removed);
	before = mem_strdup(job->text);
	record_textf(&job->text, "%s; %s", before, removed);
}

static void step_kept(struct apply *apply, Wire__Vm *vm, const Wire__BackupStep *step)
{
	Wire__BackupJob *job = backup_job(vm);
	const Wire__Volume *store = backup_job_store(apply->state, job);
	_cleanup_(freep) char *done = NULL;
	char size[TEXT_QUANTITY_SIZE];

	record_text(&job->draft->point, step->point->point);
	if (apply_has(apply, FEATURE_POINTS_NAMED))
		job->draft->store = job->store;
	record_message((ProtobufCMessage **)&vm->backup->last, &job->draft->base);
	apply_site_note_point(apply, vm, "");
	done = mem_printf(job->draft->frozen ? MSG_BACKUP_DONE : MSG_BACKUP_DONE_UNFROZEN,
			  store ? store->target : "", job->draft->point,
			  text_format_bytes(size, job->draft->stored_bytes));
	if (!job->for_replica || !*backup_schedule(vm))
		record_text(&vm->backup->spoilt, "");
	/* Such a point is not frozen and gets no program, so it must hide no other failure. */
	if (job->for_replica) {
		note_remark(apply, vm, step->text);
		job_conclude(apply, job, OUTCOME(DONE), done);
		note_removed(apply, vm, step->removed);
		return;
	}
	vm->backup->failures = 0;
	vm->backup->good_ms = job->draft->at_ms;
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, "%s", done);
	note_remark(apply, vm, step->text);
	record_text(&vm->backup->text, "");
	if (*job->text)
		record_textf(&vm->backup->text, MSG_BACKUP_REMARK, job->text);
	record_textf(&job->text, "%s%s%s", done, *job->text ? "; " : "", vm->backup->text);
	note_removed(apply, vm, step->removed);
	if (*state_setting(apply->state, SET_BACKUP_AFTER))
		job_move_to(apply, job, BACKUP_STATE(AFTER));
	else
		job_succeed(apply, job);
}

static bool take_report(struct apply *apply, Wire__Vm *vm, const Wire__BackupStep *step)
{
	Wire__BackupJob *job = backup_job(vm);

	if (step->what == STEP(PROGRESS) && job->state == BACKUP_STATE(COPYING)) {
		job->done = step->done;
		job->total = step->total;
	} else if (step->what == STEP(COPIED) && job->state == BACKUP_STATE(COPYING) &&
		   step->point) {
		record_message((ProtobufCMessage **)&job->draft, &step->point->base);
		/* Only a snapshot begins a bitmap. An earlier one notes more than is needed. */
		job->draft->bitmap = job->resting ? backup_bitmap(vm->backup->last) : 0;
		note_remark(apply, vm, step->text);
		job_move_to(apply, job, BACKUP_STATE(KEEPING));
	} else if (step->what == STEP(KEPT) && job->state == BACKUP_STATE(KEEPING) && step->point) {
		step_kept(apply, vm, step);
	} else if (step->what == STEP(ENDED) && job->state == BACKUP_STATE(AFTER)) {
		job_succeed(apply, job);
	} else {
		return false;
	}
	return true;
}

static bool take_backup_step(struct apply *apply, Wire__Vm *vm, const Wire__BackupStep *step)
{
	const Wire__BackupJob *job = backup_job(vm);

	if (step->what == STEP(MERGE))
		return step_merge(apply, vm);
	if (!job || job->id != step->job || job->state == BACKUP_STATE(MERGING))
		return false;
	if (step->what == STEP(TAKE))
		return step_take(apply, vm, step);
	if (step->what == STEP(NAME))
		return step_name(apply, vm, step);
	/* The leader names the node that it has given up on. */
	if (job->node != (step->what == STEP(FAILED) ? step->node : apply->command->node))
		return false;
	if (step->what != STEP(FAILED))
		return take_report(apply, vm, step);
	/* A snapshot that is not taken in time is not merged soon either. */
	if (job->state == BACKUP_STATE(SNAPSHOT))
		backup_job(vm)->node = 0;
	if (step->damaged)
		record_text(&vm->backup->spoilt, MSG_BACKUP_DAMAGED);
	job_fail(apply, vm, step->text);
	return true;
}

void apply_backup_step(struct apply *apply)
{
	const Wire__BackupStep *step = apply->command->backup_step;
	Wire__Vm *vm = apply_edit_vm(apply, step->vm);

	if (vm && take_backup_step(apply, vm, step))
		apply_commit(apply, vm);
	else if (vm)
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VM_STALE);
}

/* ------------------------------------------------------------------ after each change */

void apply_backup_not_taken(struct apply *apply, Wire__Vm *vm, const Wire__VmSnapshot *snapshot,
			    const char *why)
{
	if (backup_reads(vm) && backup_frozen(vm) == snapshot)
		job_fail(apply, vm, why);
}

bool apply_backup_put_off(struct apply *apply, Wire__Vm *vm, const Wire__VmSnapshot *snapshot)
{
	Wire__BackupJob *job = backup_job(vm);
	_cleanup_(freep) char *why = NULL;

	if (!backup_reads(vm) || backup_frozen(vm) != snapshot)
		return false;
	if (!job->held_ms) {
		job->held_ms = apply->command->time_ms;
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_BACKUP_OTHER_AWAITED);
	}
	if (apply->command->time_ms < job->held_ms + BACKUP_HELD_HOURS * UINT64_C(3600000)) {
		job_begin_again(apply, vm);
		return true;
	}
	why = mem_printf(MSG_BACKUP_OTHER_ENDLESS, BACKUP_HELD_HOURS, vm->name);
	job_fail(apply, vm, why);
	return true;
}

/* A merge of an older snapshot would write to images that the job reads. */
static bool images_are_frozen(const Wire__Vm *vm, const Wire__VmSnapshot *snapshot)
{
	const Wire__VmSnapshot *unfinished = snapshots_unfinished(vm);

	return snapshot && (!unfinished || unfinished->id > snapshot->id);
}

/* A merge that a drain or a stop of the cluster has put off goes on by itself, without the job. */
static bool merge_is_awaited(struct apply *apply, const Wire__Vm *vm,
			     const Wire__VmSnapshot *snapshot)
{
	if ((snapshot && snapshot->stalled) ||
	    (apply_has(apply, FEATURE_HALT_ENDS_BACKUP) && state_cluster(apply->state)->halt))
		return false;
	/* Its merge follows the start, for which there is no node. */
	if (apply_has(apply, FEATURE_DOWN_ENDS_BACKUP) && vm_is_to_start(vm) && !vm->parked &&
	    message_is(vm->detail, MSG_PLACE_NONE))
		return false;
	return snapshots_are_busy(vm) ? !vm->disk_move
				      : snapshot && snapshot->state == SNAPSHOT_STATE(READY);
}

/* A stopped VM that was started for the job's snapshot is not off again yet. */
static bool stop_is_awaited(struct apply *apply, const Wire__Vm *vm)
{
	const Wire__Operation *op =
		apply_op_running(apply, vm->op) ? state_operation(apply->state, vm->op) : NULL;

	return apply_has(apply, FEATURE_BACKUP_ENDS_OFF) && op &&
	       vm->phase == WIRE__VM__PHASE__STOPPING &&
	       (op->kind == WIRE__OPERATION__KIND__SNAPSHOT ||
		op->kind == WIRE__OPERATION__KIND__MERGE);
}

/* Each start raises the generation before a QEMU opens an image. */
static void settle_resting(struct apply *apply, Wire__Vm *vm)
{
	Wire__BackupJob *job = backup_job(vm);

	if (vm->generation == job->resting->generation && !vm->n_maybe && !vm->unmanaged &&
	    job->digest == snapshots_digest(vm))
		return;
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_BACKUP_BEGINS_AGAIN);
	job->held_ms = 0;
	job_begin_again(apply, vm);
}

void apply_backup_settle(struct apply *apply, Wire__Vm *vm)
{
	const Wire__VmSnapshot *snapshot = backup_snapshot(vm);
	Wire__BackupJob *job = backup_job(vm);

	if (!job)
		return;
	if (job->state == BACKUP_STATE(COPYING) && job->resting)
		settle_resting(apply, vm);
	else if (job->state == BACKUP_STATE(SNAPSHOT) && snapshot && snapshot->stalled)
		job_fail(apply, vm, snapshot->text);
	else if (job->state == BACKUP_STATE(SNAPSHOT) && images_are_frozen(vm, snapshot))
		job_move_to(apply, job, BACKUP_STATE(COPYING));
	else if (backup_reads(vm) && (!snapshot || (job->state == BACKUP_STATE(COPYING) &&
						    !images_are_frozen(vm, snapshot))))
		job_fail(apply, vm, MSG_BACKUP_SNAPSHOT_GONE);
	if (job->state == BACKUP_STATE(MERGING) &&
	    (!job->node || !(merge_is_awaited(apply, vm, snapshot) || stop_is_awaited(apply, vm))))
		job_end(apply, vm);
}

void apply_backups_halted(struct apply *apply)
{
	if (!apply_has(apply, FEATURE_HALT_ENDS_BACKUP) || !state_cluster(apply->state)->halt)
		return;
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);

		if (backup_job(vm) && backup_job(vm)->state == BACKUP_STATE(MERGING))
			apply_commit(apply, apply_edit_vm(apply, vm->id));
	}
}
