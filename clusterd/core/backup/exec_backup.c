/* SPDX-License-Identifier: GPL-2.0-or-later */
/* This node's work on stores for the jobs that name it, an agent for each step (backup.h). */
#include "clusterd/core/executor_private.h"

#include <inttypes.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/site/site.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/drain.h"
#include "clusterd/core/vm/snapshot/running_disks.h"
#include "clusterd/core/volume/volume.h"
#include "domain/clone.h"
#include "messages/backup.h"
#include "messages/retention.h"
#include "wire/deadline.h"
#include "wire/limits.h"
#include "wire/message.h"

#define STEP(x) WIRE__BACKUP_STEP__WHAT__##x

enum {
	REPEAT_MS = 1000,
	PROGRESS_MS = 10000,		/* each report is an entry of the log */
};

void exec_backup_free(struct executor *executor)
{
	for (enum backup_lane lane = 0; lane < BACKUP_LANES; lane++)
		wire_free(executor->backups[lane].reply);
}

/* ------------------------------------------------------------------ orders */

static void add_param(Wire__BackupOrder *order, const char *key, const char *value)
{
	Wire__Param *param = wire_new(&wire__param__descriptor);

	wire_set(&param->key, key);
	wire_set(&param->value, value);
	order->settings = mem_resize(order->settings, order->n_settings + 1, sizeof(param));
	order->settings[order->n_settings++] = param;
}

static void add_setting(Wire__BackupOrder *order, const char *key, const char *value)
{
	if (value && *value && strlen(value) <= WIRE_STRING_MAX)
		add_param(order, key, value);
}

/* The peer is in the key, because every version of a restore skips a setting without a value. */
static void add_replicas(const struct state *state, Wire__BackupOrder *order, const Wire__Vm *vm)
{
	for (size_t i = 0; vm->site && i < vm->site->n_replicas; i++) {
		_cleanup_(freep) char *key =
			mem_printf("replica:%s", site_peer_name(state, vm->site->replicas[i]));

		add_param(order, key, "");
	}
}

/*
 * The mark for backup_point_is_partial() is a setting, because a peer of any version stores those.
 * The job's remark counts, too: the guest may have stopped since the snapshot.
 */
static void add_partial_mark(Wire__BackupOrder *order, const Wire__Vm *vm)
{
	size_t at = 0;

	if (running_disks_next_left(vm, &at) || running_disks_absent(vm) ||
	    message_is(backup_job(vm)->text, MSG_BACKUP_DISK_LEFT))
		add_param(order, "partial", "");
}

static void add_number(Wire__BackupOrder *order, const char *key, uint32_t count, const char *unit)
{
	_cleanup_(freep) char *value = count ? mem_printf("%" PRIu32 "%s", count, unit) : NULL;

	add_setting(order, key, value);
}

static void add_nodes(const struct state *state, Wire__BackupOrder *order, const char *key,
		      const uint32_t *nodes, size_t n)
{
	_cleanup_(buf_free) struct buf names = { 0 };

	for (size_t i = 0; i < n; i++)
		buf_printf(&names, "%s%s", i ? "," : "", node_name(state, nodes[i]));
	add_setting(order, key, buf_str(&names));
}

static void add_after(const struct state *state, Wire__BackupOrder *order, const Wire__Vm *vm)
{
	_cleanup_(buf_free) struct buf names = { 0 };

	for (size_t i = 0; i < vm->n_after; i++)
		if (state_vm(state, vm->after[i]))
			buf_printf(&names, "%s%s", names.len ? "," : "",
				   state_vm(state, vm->after[i])->name);
	add_setting(order, "after", buf_str(&names));
}

/* Defaults are left out; restore_settings_cleared() of clusterctl must know them. */
static void add_settings(const struct state *state, Wire__BackupOrder *order, const Wire__Vm *vm)
{
	static const char *const priorities[] = { NULL, "high", "low" };
	const Wire__Volume *store = backup_store(state, vm);

	add_setting(order, "priority", (size_t)vm->priority < ARRAY_SIZE(priorities)
					       ? priorities[vm->priority] : NULL);
	add_setting(order, "drain",
		    vm->drain && (size_t)vm->drain < DRAIN_WORDS ? drain_words[vm->drain] : NULL);
	add_setting(order, "template", vm->is_template ? "yes" : NULL);
	add_setting(order, "ha", vm->no_ha ? "no" : NULL);
	add_setting(order, "yield", vm->yields ? "yes" : NULL);
	add_setting(order, "balance", vm->no_balance ? "no" : NULL);
	add_setting(order, "protect_network", vm->no_protect_network ? "no" : NULL);
	add_setting(order, "os", vm->is_windows ? "windows" : NULL);
	add_setting(order, "on_guest_shutdown", vm->restart_on_shutdown ? "restart" : NULL);
	add_setting(order, "cold_start_on_lost_save", vm->cold_start_on_lost_save ? "yes" : NULL);
	add_setting(order, "quick_if_needed", vm->quick_if_needed ? "yes" : NULL);
	add_setting(order, "postcopy_if_needed", vm->postcopy_if_needed ? "yes" : NULL);
	add_setting(order, "on_hang", vm->on_hang);
	add_number(order, "hang_timeout", vm->hang_timeout_s, "s");
	add_number(order, "stop_timeout", vm->stop_timeout_s, "s");
	add_number(order, "max_blackout", vm->max_blackout_ms, "ms");
	add_number(order, "max_move", vm->max_move_s, "s");
	add_setting(order, "max_slowdown", vm->max_slowdown);
	add_number(order, "max_slowdown_time", vm->max_slowdown_s, "s");
	add_number(order, "back", vm->back_s, "s");
	add_number(order, "max_cpu_wait", vm->max_cpu_wait, "%");
	add_number(order, "max_memory_wait", vm->max_memory_wait, "%");
	add_nodes(state, order, "owners", vm->possible_owners, vm->n_possible_owners);
	add_nodes(state, order, "prefer", vm->preferred_owners, vm->n_preferred_owners);
	add_after(state, order, vm);
	add_setting(order, "cpu", vm->cpu);
	add_setting(order, "apart", vm->apart);
	add_setting(order, "spread", vm->spread);
	add_setting(order, "together", vm->together);
	add_setting(order, "near", vm->near);
	add_setting(order, "ready", vm->ready);
	add_setting(order, "tags", vm->tags);
	add_setting(order, "notes", vm->notes);
	/* The cluster that restores the VM may lack its policy. */
	add_setting(order, "backup_to", store && backup_store_id(vm) ? store->name : NULL);
	add_setting(order, "backup", backup_schedule(vm));
	add_setting(order, "backup_keep", backup_keep(vm));
	if (*backup_keep(vm) && !*vm->backup->keep)
		add_param(order, "keep_by_policy", "");
	add_setting(order, "backup_skip", vm->backup->skip);
}

static bool expects_last_point(const Wire__Vm *vm)
{
	const Wire__VmBackup *backup = vm->backup;

	return backup->last &&
	       (!backup->last->store || backup->last->store == backup->job->store) &&
	       !message_is(backup->spoilt, MSG_BACKUP_ALL_REMOVED) &&
	       !message_is(backup->spoilt, MSG_BACKUP_LAST_REMOVED);
}

/* A node that lacks the seed's volume could hang there, so the agent only warns then. */
static void add_seed(const struct state *state, const Wire__Vm *vm, Wire__BackupOrder *order)
{
	for (size_t i = 0; i < vm->essence->n_disks; i++) {
		const Wire__Disk *disk = vm->essence->disks[i];
		const Wire__Volume *volume = volume_of_path(state, disk->source);

		if (!domain_disk_is_seed(disk))
			continue;
		if (volume && volume_is_reached(state, volume, backup_job(vm)->node))
			wire_set(&order->seed, disk->source);
		return;
	}
}

static void order_copy(const struct state *state, const Wire__Vm *vm, Wire__BackupOrder *order)
{
	order->step = WIRE__BACKUP_ORDER__STEP__COPY;
	order->snapshot = wire_dup(&backup_frozen(vm)->base);
	order->last = vm->backup->last ? wire_dup(&vm->backup->last->base) : NULL;
	order->expects_last = expects_last_point(vm);
	if (backup_job(vm)->resting)
		wire_set(&order->xml, vm->xml);
	order->disks = mem_new_array(Wire__Disk *, vm->essence->n_disks);
	for (size_t i = 0; i < vm->essence->n_disks; i++)
		order->disks[order->n_disks++] = wire_dup(&vm->essence->disks[i]->base);
	add_settings(state, order, vm);
	add_replicas(state, order, vm);
	add_partial_mark(order, vm);
	add_seed(state, vm, order);
	order->rules = backup_store_rules(state);
	order->full = backup_job(vm)->full;
	order->rate = state_setting_number(state, SET_BACKUP_BANDWIDTH_MIB_S) << 20;
	order->duty_percent = (uint32_t)state_setting_number(state, SET_BACKUP_DUTY_PERCENT);
}

static void add_backlogs(const struct state *state, const Wire__Vm *vm, Wire__BackupOrder *order)
{
	size_t n = vm->site ? vm->site->n_replicas : 0;

	order->backlogs = mem_new_array(Wire__BackupBacklog *, n);
	for (size_t i = 0; i < n; i++) {
		const Wire__Replica *replica = vm->site->replicas[i];
		Wire__BackupBacklog *backlog;

		if (!replica_takes_each_backup(state, replica))
			continue;
		backlog = wire_new(&wire__backup_backlog__descriptor);
		wire_set(&backlog->peer, site_peer_name(state, replica));
		backlog->after_ms = replica->sent ? replica->sent->at_ms : replica->since_ms;
		order->backlogs[order->n_backlogs++] = backlog;
	}
}

/* The next point for a peer is sent as its difference to the last one there. */
static void order_keep(const struct state *state, const Wire__Vm *vm, Wire__BackupOrder *order)
{
	size_t n = vm->site ? vm->site->n_replicas : 0;

	order->step = WIRE__BACKUP_ORDER__STEP__KEEP;
	wire_set(&order->keep, backup_retention(state, vm));
	order->vm_id = *vm->backup->keep ? 0 : vm->id;
	order->born_ms = state_cluster(state)->born_ms;
	order->pinned = mem_new_array(char *, n);
	for (size_t i = 0; i < n; i++)
		if (vm->site->replicas[i]->sent)
			order->pinned[order->n_pinned++] =
				mem_strdup(vm->site->replicas[i]->sent->point);
}

static Wire__BackupOrder *make_order(const struct state *state, const Wire__Vm *vm)
{
	Wire__BackupOrder *order = wire_new(&wire__backup_order__descriptor);
	const Wire__BackupJob *job = backup_job(vm);
	const Wire__Operation *op = job->op ? state_operation(state, job->op) : NULL;
	_cleanup_(freep) char *program = mem_printf("%s/backup.d/%s", CLUSTERD_CONF_DIR,
						    state_setting(state, SET_BACKUP_AFTER));

	order->job = job->id;
	order->frequent = job->for_replica;
	order->by_hand = op && !message_is(op->reason, MSG_BACKUP_BY_SCHEDULE);
	order->stall_s = (uint32_t)state_setting_number(state, SET_BACKUP_STALL_S);
	order->point = job->draft ? wire_dup(&job->draft->base) : NULL;
	wire_set(&order->cluster, state_cluster(state)->uuid);
	wire_set(&order->path, backup_job_store(state, job)->target);
	if (job->state == BACKUP_STATE(COPYING)) {
		order_copy(state, vm, order);
	} else if (job->state == BACKUP_STATE(KEEPING)) {
		order_keep(state, vm, order);
		add_backlogs(state, vm, order);
	} else {
		order->step = WIRE__BACKUP_ORDER__STEP__AFTER;
		wire_set(&order->program, program);
	}
	return order;
}

static void ask_backup_agent(struct core *core, const Wire__Vm *vm, struct update *update)
{
	const Wire__BackupJob *job = backup_job(vm);
	struct ask *ask = core_ask(core, AGENT_BACKUP, DEADLINE_NONE, update);
	Wire__AgentRequest *request = ask->request = wire_new(&wire__agent_request__descriptor);

	request->deadline_ms = DEADLINE_NONE;
	request->domain = wire_new(&wire__domain_ref__descriptor);
	request->domain->vm = vm->id;
	wire_set(&request->domain->uuid, vm->uuid);
	wire_set(&request->domain->name, vm->name);
	request->body_case = WIRE__AGENT_REQUEST__BODY_BACKUP;
	request->backup = make_order(core->state, vm);
	core->executor->backups[backup_lane(job)] = (struct backup_task){
		.vm = vm->id, .job = job->id, .state = job->state, .turn = job->turns,
		.ask = ask->id,
	};
}

/* ------------------------------------------------------------------ answers */

bool exec_backup_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply)
{
	for (enum backup_lane lane = 0; lane < BACKUP_LANES; lane++) {
		struct backup_task *task = &core->executor->backups[lane];

		if (!task->ask || task->ask != ask)
			continue;
		reconcile_queue_hear(&core->queue, TOPIC_BACKUP);
		task->ask = task->said_epoch = 0;
		task->reply = reply ? wire_dup(&reply->base) : NULL;
		return true;
	}
	return false;
}

void exec_backup_progress(struct core *core, const Wire__Progress *progress)
{
	for (enum backup_lane lane = 0; lane < BACKUP_LANES; lane++) {
		struct backup_task *task = &core->executor->backups[lane];

		if (!task->ask || progress->job != task->job)
			continue;
		reconcile_queue_hear(&core->queue, TOPIC_BACKUP);
		task->done = progress->done;
		task->total = progress->total;
	}
}

void exec_note_points(struct core *core, uint64_t vm, Wire__Event__Severity severity,
		      const char *text, uint64_t *noted_epoch, struct update *update)
{
	_cleanup_(freep) char *subject = mem_printf("vm %s", state_vm(core->state, vm)->name);
	Wire__Note note = WIRE__NOTE__INIT;

	if (feature_level(core->state) >= FEATURE_POINTS_NAMED ||
	    *noted_epoch == core->standing.epoch)
		return;
	*noted_epoch = core->standing.epoch;
	note.severity = severity;
	note.subject = subject;
	note.text = (char *)text;
	core_propose_body(core, &note.base, update);
}

static char *removal_text(const struct state *state, const Wire__Vm *vm, const char *points)
{
	return mem_printf(MSG_BACKUP_POINTS_REMOVED, backup_retention(state, vm), points);
}

static void report_backup(struct core *core, const Wire__BackupJob *job, struct update *update)
{
	struct backup_task *task = &core->executor->backups[backup_lane(job)];
	const Wire__AgentReply *reply = task->reply;
	Wire__BackupStep step = WIRE__BACKUP_STEP__INIT;
	_cleanup_(freep) char *text = NULL, *removed = NULL;

	if ((task->ask && (job->state != BACKUP_STATE(COPYING) || task->done == job->done)) ||
	    core_said_lately(core, &task->said_ms, &task->said_epoch,
			     task->ask ? PROGRESS_MS : REPEAT_MS, update))
		return;
	if (task->ask)
		step.what = STEP(PROGRESS);
	else if (!reply || reply->code != WIRE__AGENT_REPLY__CODE__OK ||
		 (!reply->point && job->state != BACKUP_STATE(AFTER)))
		step.what = STEP(FAILED);
	else
		step.what = job->state == BACKUP_STATE(COPYING)   ? STEP(COPIED)
			    : job->state == BACKUP_STATE(KEEPING) ? STEP(KEPT)
								  : STEP(ENDED);
	step.vm = task->vm;
	step.job = job->id;
	step.node = core->node;
	step.done = task->done;
	step.total = task->total;
	step.point = reply ? reply->point : NULL;
	step.damaged = reply && reply->damaged;
	step.text = text = message_cut(reply ? reply->text : task->ask ? "" : MSG_BACKUP_AGENT_LATE,
				       WIRE_TEXT_MAX - 400);
	if (reply && *reply->removed) {
		step.removed = removed =
			removal_text(core->state, state_vm(core->state, task->vm), reply->removed);
		exec_note_points(core, task->vm, WIRE__EVENT__SEVERITY__INFO, removed,
				 &task->noted_epoch, update);
	}
	core_propose_body(core, &step.base, update);
}

/* ------------------------------------------------------------------ a run */

static bool has_job_here(const struct core *core, const Wire__Vm *vm, enum backup_lane lane)
{
	const Wire__BackupJob *job = vm ? backup_job(vm) : NULL;

	return backup_is_at_work(job) && job->node == core->node && backup_lane(job) == lane &&
	       job->state != BACKUP_STATE(SNAPSHOT);
}

/* The lane's job is that of before, or one of the n VMs that have changed. */
static void run_lane(struct core *core, enum backup_lane lane, const uint64_t *changed, size_t n,
		     struct update *update)
{
	struct backup_task *task = &core->executor->backups[lane];
	const Wire__Vm *vm = state_vm(core->state, task->vm);
	const Wire__BackupJob *job;

	for (size_t i = 0; i < n && !has_job_here(core, vm, lane); i++)
		vm = state_vm(core->state, changed[i]);
	job = has_job_here(core, vm, lane) ? backup_job(vm) : NULL;
	if (job && job->id == task->job && job->state == task->state && job->turns == task->turn) {
		report_backup(core, job, update);
		return;
	}
	if (task->ask)
		update_cancel(update, task->ask);
	wire_free(task->reply);
	*task = (struct backup_task){ 0 };
	if (job)
		ask_backup_agent(core, vm, update);
}

void exec_run_backup(struct core *core, struct update *update)
{
	_cleanup_(freep) uint64_t *changed = NULL;
	size_t n;
	bool all;

	if (!reconcile_queue_begin(core, RECONCILER_BACKUP, update))
		return;
	changed = reconcile_queue_take_vms(core, RECONCILER_BACKUP, &n, &all);
	for (enum backup_lane lane = 0; lane < BACKUP_LANES; lane++)
		run_lane(core, lane, changed, n, update);
	reconcile_queue_end(core, RECONCILER_BACKUP, update);
}
