/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/backup/backup.h"

#include <stdio.h>

#include "base/retention.h"
#include "base/text.h"
#include "clusterd/core/backup/schedule.h"
#include "clusterd/core/cluster/bare.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/site/site.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/vm/snapshot/new_files.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/volume/volume.h"
#include "domain/hardware.h"
#include "messages/backup.h"
#include "messages/surroundings.h"
#include "wire/message.h"

#define PHASE(x) WIRE__VM__PHASE__##x

/* More than summer time, or the clock of another leader, shifts a moment by. */
enum { SHIFT_MS = 3 * 60 * MINUTE_MS };

enum backup_lane backup_lane(const Wire__BackupJob *job)
{
	return job->for_replica ? LANE_REPLICA : LANE_BACKUP;
}

Wire__BackupJob *backup_job(const Wire__Vm *vm)
{
	return vm->backup ? vm->backup->job : NULL;
}

const Wire__Volume *backup_store_by_id(const struct state *state, uint64_t id)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		if (volume->for_backups && (!id || volume->id == id))
			return volume;
	}
	return NULL;
}

const Wire__BackupPolicy *backup_policy(const Wire__Vm *vm)
{
	return vm->backup ? vm->backup->policy : NULL;
}

const char *backup_schedule(const Wire__Vm *vm)
{
	if (vm->backup && *vm->backup->schedule)
		return vm->backup->schedule;
	return backup_policy(vm) ? backup_policy(vm)->schedule : "";
}

const char *backup_keep(const Wire__Vm *vm)
{
	if (vm->backup && *vm->backup->keep)
		return vm->backup->keep;
	if (vm->backup && *vm->backup->held_keep)
		return vm->backup->held_keep;
	return backup_policy(vm) ? backup_policy(vm)->keep : "";
}

uint64_t backup_store_id(const Wire__Vm *vm)
{
	if (vm->backup && (vm->backup->store || vm->backup->held_store))
		return vm->backup->store ?: vm->backup->held_store;
	return backup_policy(vm) ? backup_policy(vm)->store : 0;
}

const Wire__Volume *backup_store(const struct state *state, const Wire__Vm *vm)
{
	return backup_store_by_id(state, backup_store_id(vm));
}

Wire__StoreRules *backup_store_rules(const struct state *state)
{
	Wire__StoreRules rules = WIRE__STORE_RULES__INIT;

	rules.keys = state_cluster(state)->backup_keys;
	return feature_level(state) >= FEATURE_STORE_2 ? wire_dup(&rules.base) : NULL;
}

bool backup_skips(const Wire__Vm *vm, const Wire__Disk *disk)
{
	return vm->backup && text_list_has(vm->backup->skip, disk->target);
}

bool backup_may_have_points(const Wire__Vm *vm)
{
	return vm->backup && (vm->backup->last || (vm->site && vm->site->term));
}

const char *backup_retention(const struct state *state, const Wire__Vm *vm)
{
	if (*backup_keep(vm))
		return backup_keep(vm);
	return feature_level(state) >= FEATURE_KEEP_LAST ? RETENTION_DEFAULT_LEVEL_3
							 : RETENTION_DEFAULT;
}

const Wire__Volume *backup_job_store(const struct state *state, const Wire__BackupJob *job)
{
	return state_get(state, WIRE__TABLE__TABLE_VOLUME, job->store);
}

Wire__VmSnapshot *backup_snapshot(const Wire__Vm *vm)
{
	const Wire__BackupJob *job = backup_job(vm);

	for (size_t i = 0; job && i < vm->n_snapshots; i++)
		if (vm->snapshots[i]->backup == job->id)
			return vm->snapshots[i];
	return NULL;
}

const Wire__VmSnapshot *backup_frozen(const Wire__Vm *vm)
{
	return backup_job(vm) && backup_job(vm)->resting ? backup_job(vm)->resting
							 : backup_snapshot(vm);
}

Wire__VmSnapshot *backup_spent_snapshot(const Wire__Vm *vm)
{
	Wire__VmSnapshot *unfinished = snapshots_unfinished(vm);

	if (backup_reads(vm))
		return NULL;
	if (unfinished && unfinished->backup)
		return unfinished;
	for (size_t i = vm->n_snapshots; i-- > 0;)
		if (vm->snapshots[i]->backup)
			return vm->snapshots[i];
	return NULL;
}

const Wire__Vm *backup_store_user(const struct state *state, const Wire__Volume *store)
{
	for (size_t i = 0; store->for_backups && i < state_count(state, WIRE__TABLE__TABLE_VM);
	     i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);
		const Wire__BackupJob *job = backup_job(vm);
		bool has_plans = *backup_schedule(vm) || (vm->site && vm->site->n_replicas);

		if ((job && job->store == store->id) ||
		    (has_plans && backup_store(state, vm) == store))
			return vm;
	}
	return NULL;
}

uint64_t backup_bitmap(const Wire__BackupPoint *point)
{
	return !point ? 0 : point->bitmap ? point->bitmap : point->job;
}

bool backup_vm_rests(const struct state *state, const Wire__Vm *vm)
{
	return (vm->phase == PHASE(OFF) || vm->phase == PHASE(FAILED) ||
		vm->phase == PHASE(SAVED)) &&
	       !vm->n_maybe && !vm->unmanaged && !vm->reverted && !snapshots_unfinished(vm) &&
	       (vm->is_template || !location_check_missing(state, vm));
}

char *backup_plan(const struct state *state, const Wire__Vm *vm, uint64_t random,
		  Wire__VmSnapshot *snapshot)
{
	return backup_vm_rests(state, vm) ? new_files_list_images(state, vm, snapshot)
					  : new_files_plan(state, vm, true, random, snapshot);
}

bool backup_reads(const Wire__Vm *vm)
{
	const Wire__BackupJob *job = backup_job(vm);

	return job && (job->state == BACKUP_STATE(SNAPSHOT) || job->state == BACKUP_STATE(COPYING));
}

bool backup_is_at_work(const Wire__BackupJob *job)
{
	return job && job->state != BACKUP_STATE(WAITING) && job->state != BACKUP_STATE(MERGING);
}

bool backup_writes(const Wire__BackupJob *job)
{
	return backup_is_at_work(job) && job->state != BACKUP_STATE(AFTER);
}

bool backup_vm_is_busy(const struct state *state, const Wire__Vm *vm)
{
	/* A job does not wait for an unmanaged VM: it fails, and says why. */
	uint32_t ignored = vm->unmanaged ? ~(uint32_t)(WORK_HALT | WORK_IMAGES) : WORK_BACKUPS;
	bool is_off = vm->phase == PHASE(OFF) && !vm->unmanaged;

	return vm_work_against(state, vm, VM_ASK_BACKUP, ignored) ||
	       (is_off && (vm->wanted != WIRE__VM__WANTED__STOPPED || vm->n_maybe));
}

static bool node_reaches_image(const struct state *state, const char *path, uint32_t node)
{
	const Wire__Volume *volume = volume_of_path(state, path);

	return !volume || volume_is_reached(state, volume, node);
}

bool backup_node_fits(const struct state *state, const Wire__Vm *vm, const Wire__Volume *store,
		      uint32_t node)
{
	const Wire__Node *record = state_node(state, node);
	const Wire__BackupJob *job = backup_job(vm);
	bool reads = !job || job->state <= BACKUP_STATE(COPYING);

	if (!record || record->state != WIRE__NODE__STATE__UP || !store ||
	    !volume_is_reached(state, store, node))
		return false;
	for (size_t i = 0; reads && i < vm->essence->n_disks; i++) {
		const Wire__Disk *disk = vm->essence->disks[i];

		if (backup_skips(vm, disk))
			continue;
		if (domain_disk_is_written(disk) && !node_reaches_image(state, disk->source, node))
			return false;
		for (size_t k = 0; domain_disk_is_written(disk) && k < disk->n_chain; k++)
			if (!node_reaches_image(state, disk->chain[k], node))
				return false;
	}
	for (size_t i = 0; reads && i < vm->essence->n_state; i++)
		if (!node_reaches_image(state, vm->essence->state[i], node))
			return false;
	return true;
}

/* ------------------------------------------------------------------ what a job lacks */

/* The snapshot's files lie beside the images, and a node writes none where it lacks the volume. */
static const Wire__Volume *volume_lacked_by_owner(const struct state *state, const Wire__Vm *vm)
{
	for (size_t i = 0; vm->owner && vm->n_maybe && i < vm->essence->n_disks; i++) {
		const Wire__Disk *disk = vm->essence->disks[i];

		if (domain_disk_is_written(disk) && !backup_skips(vm, disk) &&
		    !node_reaches_image(state, disk->source, vm->owner))
			return volume_of_path(state, disk->source);
	}
	return NULL;
}

const char *backup_owner_lacks_volume(const struct state *state, const Wire__Vm *vm, char *room,
				      size_t size)
{
	const Wire__Volume *volume = volume_lacked_by_owner(state, vm);

	if (!volume)
		return NULL;
	snprintf(room, size, MSG_STUCK_OWNER_NO_VOLUME, volume->name, node_name(state, vm->owner),
		 volume->name);
	return room;
}

const char *backup_owner_obstacle(const struct state *state, const Wire__Vm *vm, char *room,
				  size_t size)
{
	const Wire__BackupJob *job = backup_job(vm);

	if (!job || (backup_is_at_work(job) && job->state != BACKUP_STATE(SNAPSHOT)))
		return NULL;
	if (snapshots_obstacle(state, vm, room, size))
		return room;
	return backup_owner_lacks_volume(state, vm, room, size);
}

bool backup_some_node_fits(const struct state *state, const Wire__Vm *vm, const Wire__Volume *store)
{
	for (uint32_t node = 1; node <= 64; node++)
		if (backup_node_fits(state, vm, store, node))
			return true;
	return false;
}

uint64_t backup_mounted_nodes(const struct state *state, const Wire__Vm *vm,
			      const Wire__Volume *store)
{
	uint64_t nodes = 0;

	for (uint32_t node = 1; node <= 64; node++)
		if (backup_node_fits(state, vm, store, node) &&
		    !volume_is_unmarked_on(store, state_node(state, node)->facts))
			nodes |= vm_phase_bit(node);
	return nodes;
}

const char *backup_obstacle(const struct state *state, const Wire__Vm *vm, char *room, size_t size)
{
	const Wire__BackupJob *job = backup_job(vm);
	const Wire__Volume *store = job ? backup_job_store(state, job) : NULL;

	if (backup_owner_obstacle(state, vm, room, size))
		return room;
	if (!store || job->state == BACKUP_STATE(MERGING))
		return NULL;
	if (!backup_some_node_fits(state, vm, store))
		snprintf(room, size, MSG_BACKUP_NO_NODE, store->name, store->name);
	else if (backup_is_at_work(job) && !backup_node_fits(state, vm, store, job->node))
		snprintf(room, size, MSG_STUCK_BACKUP_NODE, node_name(state, job->node));
	else
		return NULL;
	return room;
}

/* ------------------------------------------------------------------ the schedule */

/* A time far ahead is from before the clock was set back, and must not hold backups up. */
static bool is_past(uint64_t moment_ms, uint64_t mark_ms, uint64_t now_ms)
{
	return moment_ms > mark_ms || mark_ms > now_ms + SHIFT_MS;
}

uint64_t backup_due_ms(const Wire__Vm *vm, uint64_t wall_ms, int32_t utc_offset_s)
{
	const Wire__VmBackup *backup = vm->backup;
	uint64_t now_ms = wall_ms - wall_ms % MINUTE_MS, last_ms, shift_ms;
	struct schedule schedule;

	if (!backup || backup->job || bare_vm_waits(vm) || site_state(vm) == SITE_STATE(AWAY) ||
	    schedule_parse(backup_schedule(vm), &schedule) < 0)
		return 0;
	last_ms = schedule_last_ms(&schedule, now_ms, utc_offset_s);
	/* At the end of summer time, a time of the day comes twice. */
	shift_ms = schedule.every_minutes || last_ms < SHIFT_MS ? 0 : SHIFT_MS;
	if (is_past(last_ms, backup->since_ms, now_ms) &&
	    is_past(last_ms - shift_ms, backup->served_ms, now_ms))
		return last_ms;
	if (backup->failures && backup->failures < BACKUP_TRIES &&
	    now_ms >= backup->failed_ms + BACKUP_RETRY_MINUTES * MINUTE_MS)
		return backup->served_ms;
	return 0;
}

uint64_t backup_overdue_ms(const Wire__Vm *vm, uint64_t wall_ms)
{
	const Wire__VmBackup *backup = vm->backup;
	struct schedule schedule;
	uint64_t good_ms;

	if (!backup || site_state(vm) == SITE_STATE(AWAY) ||
	    schedule_parse(backup_schedule(vm), &schedule) < 0)
		return 0;
	good_ms = backup->good_ms ? backup->good_ms : backup->since_ms;
	if (wall_ms <= good_ms + 2 * schedule_gap_ms(&schedule) ||
	    (wall_ms <= backup->since_ms + schedule_gap_ms(&schedule) && !*backup->text))
		return 0;
	return wall_ms - good_ms;
}
