/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The leader begins backups that are due, gives them nodes, and has their snapshots merged. */
#include "clusterd/core/leader_private.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/backup/schedule.h"
#include "clusterd/core/placement/needed_files.h"
#include "clusterd/core/site/site.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/disk_pause.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "messages/backup.h"
#include "messages/cluster.h"
#include "messages/message.h"
#include "messages/way_on.h"
#include "migrate/phase.h"
#include "wire/limits.h"
#include "wire/message.h"

#define STEP(x) WIRE__BACKUP_STEP__WHAT__##x

enum {
	REPEAT_MS = 1000,
	NODE_PATIENCE_MS = 120000,	/* for any node to reach store and disks, as after a boot */
	SLOW_PATIENCE_MS = 60000,	/* for the node of a job to reach them again */
	VM_PATIENCE_MS = 600000,	/* for the VM to get its snapshot */
	MERGE_AGAIN_MS = 3600000,	/* after a merge was refused, or has stalled */
	HELD_MIN_MS = 5000, HELD_MAX_MS = 600000,	/* between tries beside another backup */
};

struct backup_proposal {
	uint64_t digest, at_ms;
};

struct watched_backup {
	struct backup_proposal job, merge;	/* the last ones; both may be on their way */
	uint64_t held_job, held_ms;		/* the VM has held this job up since then */
	uint64_t unreached_ms;			/* since when no node fits its job; 0: one does */
	uint64_t blocked_job, blocked_ms;	/* the VM's node has held it up since then */
	uint64_t slow_ms;			/* since when its node lacks a volume; or 0 */
};

/* The places of one lane that jobs take up, with those that the leader is about to begin. */
struct backup_places {
	struct core *core;
	struct update *update;
	uint64_t nodes;
	struct idmap stores;		/* by volume: uint64_t, its jobs */
};

/* ------------------------------------------------------------------ the VMs that matter */

void leader_note_backup(struct core *core, uint64_t id)
{
	const Wire__Vm *vm = state_vm(core->state, id);
	struct leader *leader = core->leader;

	if (vm && site_has_interval(vm))
		idmap_put(&leader->replicated, id, leader);
	else
		idmap_remove(&leader->replicated, id);
	if (vm && *backup_schedule(vm))
		idmap_put(&leader->scheduled, id, leader);
	else
		idmap_remove(&leader->scheduled, id);
	if (!vm || !(backup_job(vm) || backup_spent_snapshot(vm) ||
		     backup_due_ms(vm, core->wall_ms, core->utc_offset_s) ||
		     site_point_is_due(core->state, vm, core->wall_ms)))
		free(idmap_remove(&leader->backups, id));
	else if (!idmap_get(&leader->backups, id))
		idmap_put(&leader->backups, id, mem_new(struct watched_backup));
}

/* Downwards, for a VM that was removed leaves the map. */
static void note_backups_of(struct core *core, const struct idmap *vms)
{
	for (size_t i = idmap_count(vms); i-- > 0;) {
		uint64_t id;

		idmap_at(vms, i, &id);
		leader_note_backup(core, id);
	}
}

static void follow_schedules(struct core *core, struct update *update)
{
	struct leader *leader = core->leader;

	if (leader->backup_minute != core->wall_ms / MINUTE_MS)
		note_backups_of(core, &leader->scheduled);
	leader->backup_minute = core->wall_ms / MINUTE_MS;
	if (idmap_count(&leader->scheduled))
		update_wake(update, core->now_ms + MINUTE_MS - core->wall_ms % MINUTE_MS);
	if (leader->replica_tick != core->wall_ms / SITE_TICK_MS ||
	    (core->queue.reconcilers[RECONCILER_LEADER].heard & TOPIC_TABLE(CLUSTER)))
		note_backups_of(core, &leader->replicated);
	leader->replica_tick = core->wall_ms / SITE_TICK_MS;
	if (idmap_count(&leader->replicated))
		update_wake(update, core->now_ms + SITE_TICK_MS - core->wall_ms % SITE_TICK_MS);
}

/* ------------------------------------------------------------------ places */

static void place_take(struct backup_places *places, uint64_t store, uint32_t node)
{
	if (!idmap_get(&places->stores, store))
		idmap_put(&places->stores, store, mem_new(uint64_t));
	++*(uint64_t *)idmap_get(&places->stores, store);
	places->nodes |= vm_phase_bit(node);
}

static bool store_is_full(const struct backup_places *places, const Wire__Volume *store)
{
	const uint64_t *jobs = store ? idmap_get(&places->stores, store->id) : NULL;

	return jobs && *jobs >= state_setting_number(places->core->state, SET_BACKUP_PARALLEL);
}

static bool node_can_work(const struct core *core, const Wire__Vm *vm, const Wire__Volume *store,
			  uint32_t node)
{
	return node && leader_acts(core, node) && backup_node_fits(core->state, vm, store, node);
}

/*
 * A backing file on no volume may be missing on other nodes, or hold other data there. If the VM's
 * node cannot read it, those may do on which the VM would start.
 */
static uint64_t nodes_to_read(const struct core *core, const Wire__Vm *vm,
			      const Wire__Volume *store)
{
	const Wire__BackupJob *job = backup_job(vm);
	uint32_t home = needed_files_home(core->state, vm);

	if (!home || (job && job->state > BACKUP_STATE(COPYING)))
		return UINT64_MAX;
	return node_can_work(core, vm, store, home)
		       ? vm_phase_bit(home)
		       : ~needed_files_barred(core->state, vm, UINT64_MAX);
}

/*
 * The VM's own node may have its images in its cache, and holds their locks on GFS2. One that is
 * drained will soon be gone. 0: none is free; ret_any says whether any would do.
 */
static uint32_t choose_node(const struct backup_places *places, const Wire__Vm *vm,
			    const Wire__Volume *store, bool *ret_any)
{
	const struct state *state = places->core->state;
	const uint64_t all = nodes_to_read(places->core, vm, store);
	/* If no node has the store mounted, one of them tries, and its failure says why. */
	const uint64_t readers = (all & backup_mounted_nodes(state, vm, store)) ?: all;
	uint32_t best = 0;
	int best_rank = 0;

	*ret_any = false;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		int rank = node->drain ? 1 : node->id == vm->owner ? 3 : 2;

		if (!(readers & vm_phase_bit((uint32_t)node->id)) ||
		    !node_can_work(places->core, vm, store, (uint32_t)node->id))
			continue;
		*ret_any = true;
		if (rank > best_rank && !(places->nodes & vm_phase_bit((uint32_t)node->id))) {
			best = (uint32_t)node->id;
			best_rank = rank;
		}
	}
	return best;
}

/* ------------------------------------------------------------------ proposals */

/* False: the same was proposed less than repeat_ms ago. */
static bool may_propose(const struct backup_places *places, const Wire__Vm *vm, uint64_t what,
			uint64_t repeat_ms)
{
	struct core *core = places->core;
	struct watched_backup *watched = idmap_get(&core->leader->backups, vm->id);
	struct backup_proposal *last = what == STEP(MERGE) ? &watched->merge : &watched->job;
	uint64_t digest = digest_add_u64(digest_start(), core->standing.epoch);
	const Wire__BackupJob *job = backup_job(vm);

	/* The end of a job is no reason to try its merge again. */
	if (what == STEP(MERGE))
		digest = digest_add_u64(digest, backup_spent_snapshot(vm)->id);
	if (job && (what != STEP(MERGE) || job->state == BACKUP_STATE(WAITING)))
		digest = digest_add_u64(digest, job->id);
	digest = digest_finish(digest_add_u64(digest, what));
	if (last->digest == digest && !leader_lasted(core, last->at_ms, repeat_ms, places->update))
		return false;
	*last = (struct backup_proposal){ digest, core->now_ms };
	return true;
}

static void propose_step(const struct backup_places *places, const Wire__Vm *vm,
			 Wire__BackupStep__What what, uint32_t node, const char *text)
{
	Wire__BackupStep step = WIRE__BACKUP_STEP__INIT;

	step.vm = vm->id;
	step.job = backup_job(vm) ? backup_job(vm)->id : 0;
	step.what = what;
	step.node = node;
	step.text = (char *)text;
	core_propose_body(places->core, &step.base, places->update);
}

static void propose_take(const struct backup_places *places, const Wire__Vm *vm, uint32_t node)
{
	_cleanup_(wire_freep) Wire__VmSnapshot *snapshot = wire_new(&wire__vm_snapshot__descriptor);
	const Wire__BackupJob *job = backup_job(vm);
	_cleanup_(freep) char *name = mem_printf("backup-%" PRIu64, job->id), *why = NULL;
	Wire__BackupStep step = WIRE__BACKUP_STEP__INIT;
	struct core *core = places->core;

	why = backup_plan(core->state, vm, digest_finish(digest_add_u64(core->random, job->id)),
			  snapshot);
	if (why) {
		why[wire_text_fit(why, WIRE_TEXT_MAX - 200)] = '\0';
		propose_step(places, vm, STEP(FAILED), job->node, why);
		return;
	}
	wire_set(&snapshot->name, name);
	step.vm = vm->id;
	step.job = job->id;
	step.what = STEP(TAKE);
	step.node = node;
	step.digest = snapshots_digest(vm);
	step.snapshot = snapshot;
	core_propose_body(core, &step.base, places->update);
}

/* A merge into a device needs no room, and frees the volume that has stopped the guest. */
static uint64_t merge_again_ms(const Wire__Vm *vm, const Wire__VmSnapshot *spent)
{
	for (size_t i = 0; i < spent->n_layers; i++)
		if (spent->layers[i]->device && disk_pause_for_room(vm->seen_reason))
			return MINUTE_MS;
	return MERGE_AGAIN_MS;
}

/* True: the snapshot of an earlier job is being merged first. */
static bool tend_spent_snapshot(const struct backup_places *places, const Wire__Vm *vm)
{
	const Wire__VmSnapshot *spent = backup_spent_snapshot(vm);
	const Wire__BackupJob *job = backup_job(vm);
	struct watched_backup *watched = idmap_get(&places->core->leader->backups, vm->id);
	bool waits = job && job->state == BACKUP_STATE(WAITING), is_new;

	/* A merge that was put off did not fail, and need not wait an hour. */
	if (snapshots_must_yield(places->core->state, vm))
		watched->merge.digest = 0;
	/* It would be refused, and then not begin by itself when the VM is restored. */
	if (!job && vm->phase == WIRE__VM__PHASE__SAVED && !vm->unmanaged)
		return false;
	if (!spent || backup_vm_is_busy(places->core->state, vm) || (waits && job->turns))
		return false;
	is_new = spent->state == SNAPSHOT_STATE(READY) && !spent->stalled;
	if (may_propose(places, vm, STEP(MERGE),
			is_new || waits ? REPEAT_MS : merge_again_ms(vm, spent)))
		propose_step(places, vm, STEP(MERGE), 0, "");
	return true;
}

/* 0: the job waits, or is given up. */
static uint32_t find_node(const struct backup_places *places, const Wire__Vm *vm)
{
	struct core *core = places->core;
	struct watched_backup *watched = idmap_get(&core->leader->backups, vm->id);
	const Wire__BackupJob *job = backup_job(vm);
	const Wire__Volume *store = backup_job_store(core->state, job);
	_cleanup_(freep) char *why = NULL;
	bool any;
	uint32_t node = choose_node(places, vm, store, &any);
	/* Only a node that copies watches the room for the merge, so a snapshot cannot queue. */
	bool may_wait = node || (any && !(backup_reads(vm) && backup_snapshot(vm)));

	if (may_wait || !watched->unreached_ms)
		watched->unreached_ms = may_wait ? 0 : core->now_ms;
	if (may_wait ||
	    !leader_lasted(core, watched->unreached_ms, NODE_PATIENCE_MS, places->update) ||
	    !may_propose(places, vm, STEP(FAILED), REPEAT_MS))
		return node;
	why = mem_printf(MSG_BACKUP_NO_NODE, store ? store->name : "", store ? store->name : "");
	propose_step(places, vm, STEP(FAILED), job->node, any ? MSG_BACKUP_NODES_BUSY : why);
	return 0;
}

/* True: the job is given up, for it would block other requests and backups without end. */
static bool give_up_on_vm(const struct backup_places *places, const Wire__Vm *vm)
{
	struct core *core = places->core;
	struct watched_backup *watched = idmap_get(&core->leader->backups, vm->id);
	const Wire__BackupJob *job = backup_job(vm);
	bool is_held = job->state == BACKUP_STATE(SNAPSHOT) ||
		       (job->state == BACKUP_STATE(WAITING) && backup_vm_is_busy(core->state, vm));
	_cleanup_(freep) char *why = NULL;

	if (!is_held || watched->held_job != job->id)
		watched->held_ms = core->now_ms;
	watched->held_job = is_held ? job->id : 0;
	if (is_held && vm_is_to_start(vm) && message_is(vm->detail, MSG_PLACE_NONE) &&
	    leader_lasted(core, watched->held_ms, NODE_PATIENCE_MS, places->update))
		why = mem_printf(MSG_BACKUP_VM_HAS_NO_NODE, vm->name, vm->name, vm->detail);
	else if (is_held && leader_lasted(core, watched->held_ms, VM_PATIENCE_MS, places->update))
		why = mem_printf(MSG_BACKUP_VM_HOLDS, VM_PATIENCE_MS / MINUTE_MS, vm->name);
	else
		return false;
	why[wire_text_fit(why, WIRE_TEXT_MAX - 200)] = '\0';
	if (may_propose(places, vm, STEP(FAILED), REPEAT_MS))
		propose_step(places, vm, STEP(FAILED), job->node, why);
	return true;
}

/* A job that has its outcome ends with that by a cancel. Its snapshot is merged later. */
static void propose_end(const struct backup_places *places, const Wire__Vm *vm)
{
	Wire__BackupAsk ask = WIRE__BACKUP_ASK__INIT;

	ask.name = vm->name;
	ask.cancel = true;
	core_propose_body(places->core, &ask.base, places->update);
}

/* True: the job is ended, because the VM's own node has long been unable to do its part. */
static bool give_up_on_owner(const struct backup_places *places, const Wire__Vm *vm)
{
	struct core *core = places->core;
	struct watched_backup *watched = idmap_get(&core->leader->backups, vm->id);
	const Wire__BackupJob *job = backup_job(vm);
	char room[WIRE_TEXT_MAX / 2];
	const char *why = backup_owner_obstacle(core->state, vm, room, sizeof(room));

	if (!why || watched->blocked_job != job->id)
		watched->blocked_ms = core->now_ms;
	watched->blocked_job = why ? job->id : 0;
	if (!why || !leader_lasted(core, watched->blocked_ms, NODE_PATIENCE_MS, places->update))
		return false;
	/* A cancel names no job, so a repetition that comes late would hit the next one. */
	if (!may_propose(places, vm, STEP(FAILED), NODE_PATIENCE_MS))
		return true;
	if (job->state == BACKUP_STATE(MERGING))
		propose_end(places, vm);
	else
		propose_step(places, vm, STEP(FAILED), job->node, why);
	return true;
}

/* Busy storage counts as gone for some seconds, and another node would copy from the beginning. */
static bool node_may_be_slow(const struct backup_places *places, struct watched_backup *watched,
			     uint32_t node)
{
	struct core *core = places->core;
	const Wire__Node *record = state_node(core->state, node);

	if (!record || record->state != WIRE__NODE__STATE__UP || !leader_acts(core, node))
		return false;
	if (!watched->slow_ms)
		watched->slow_ms = core->now_ms;
	return !leader_lasted(core, watched->slow_ms, SLOW_PATIENCE_MS, places->update);
}

static void tend_working_job(struct backup_places *places, const Wire__Vm *vm)
{
	struct watched_backup *watched = idmap_get(&places->core->leader->backups, vm->id);
	const Wire__BackupJob *job = backup_job(vm);
	uint32_t node;

	if (node_can_work(places->core, vm, backup_job_store(places->core->state, job),
			  job->node)) {
		watched->unreached_ms = watched->slow_ms = 0;
		return;
	}
	node = node_may_be_slow(places, watched, job->node) ? 0 : find_node(places, vm);
	if (!node)
		return;
	places->nodes |= vm_phase_bit(node);
	if (may_propose(places, vm, STEP(NAME), REPEAT_MS))
		propose_step(places, vm, STEP(NAME), node, "");
}

/* libvirt tells nobody when a backup by another tool is over, so the job tries ever less often. */
static bool job_is_held(const struct backup_places *places, const Wire__BackupJob *job)
{
	uint64_t wall_ms = places->core->wall_ms, pause_ms;

	if (!job->held_ms || job->since_ms < job->held_ms || wall_ms + HELD_MAX_MS < job->since_ms)
		return false;
	pause_ms = HELD_MIN_MS + (job->since_ms - job->held_ms) / 2;
	pause_ms = pause_ms < HELD_MAX_MS ? pause_ms : HELD_MAX_MS;
	if (wall_ms >= job->since_ms + pause_ms)
		return false;
	update_wake(places->update, places->core->now_ms + job->since_ms + pause_ms - wall_ms);
	return true;
}

static void tend_waiting_job(struct backup_places *places, const Wire__Vm *vm)
{
	const struct state *state = places->core->state;
	const Wire__BackupJob *job = backup_job(vm);
	char room[WIRE_TEXT_MAX / 2];
	uint32_t node;

	if (backup_vm_is_busy(state, vm) || store_is_full(places, backup_job_store(state, job)) ||
	    job_is_held(places, job) || backup_owner_obstacle(state, vm, room, sizeof(room)))
		return;
	node = find_node(places, vm);
	if (!node)
		return;
	place_take(places, job->store, node);
	if (may_propose(places, vm, STEP(TAKE), REPEAT_MS))
		propose_take(places, vm, node);
}

/*
 * A job begins only when it has a place, so thousands of VMs may have the same schedule. False: the
 * lane has none.
 */
static bool begin_due_job(struct backup_places *lanes, enum backup_lane lane, const Wire__Vm *vm,
			  uint64_t due_ms)
{
	struct backup_places *places = &lanes[lane];
	struct core *core = places->core;
	const Wire__Volume *store = backup_store(core->state, vm);
	Wire__BackupAsk ask = WIRE__BACKUP_ASK__INIT;
	uint32_t node;
	bool any;

	if (!store || store_is_full(places, store) || backup_vm_is_busy(core->state, vm))
		return false;
	node = choose_node(places, vm, store, &any);
	if (any && !node)
		return false;
	if (node)
		place_take(places, store->id, node);
	ask.name = vm->name;
	ask.due_ms = due_ms;
	/* A freeze every few minutes would cost the guest more than it is worth. */
	ask.for_replica = ask.no_freeze = lane == LANE_REPLICA;
	if (may_propose(places, vm, due_ms, REPEAT_MS))
		core_propose_body(core, &ask.base, places->update);
	return true;
}

/* ------------------------------------------------------------------ a run */

static const Wire__Vm *watched_backup_at(const struct core *core, size_t i)
{
	uint64_t id;

	idmap_at(&core->leader->backups, i, &id);
	return state_vm(core->state, id);
}

static void tend_jobs(struct backup_places *lanes, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const Wire__BackupJob *job = backup_job(watched_backup_at(lanes->core, i));

		if (backup_is_at_work(job))
			place_take(&lanes[backup_lane(job)], backup_writes(job) ? job->store : 0,
				   job->node);
	}
	for (size_t i = 0; i < n; i++) {
		const Wire__Vm *vm = watched_backup_at(lanes->core, i);
		const Wire__BackupJob *job = backup_job(vm);

		if (job && !give_up_on_owner(lanes, vm) && !give_up_on_vm(lanes, vm) &&
		    backup_is_at_work(job))
			tend_working_job(&lanes[backup_lane(job)], vm);
	}
	for (size_t i = 0; i < n; i++) {
		const Wire__Vm *vm = watched_backup_at(lanes->core, i);
		const Wire__BackupJob *job = backup_job(vm);

		if (!tend_spent_snapshot(lanes, vm) && job && job->state == BACKUP_STATE(WAITING))
			tend_waiting_job(&lanes[backup_lane(job)], vm);
	}
}

struct due_vm {
	const Wire__Vm *vm;
	uint64_t due_ms;	/* by its schedule; 0: it is not */
	uint64_t point_ms;	/* its last point of the kind that is due */
};

static int backup_urgency(const Wire__Vm *vm)
{
	return (vm->priority == WIRE__VM__PRIORITY__HIGH) -
	       (vm->priority == WIRE__VM__PRIORITY__LOW);
}

/* The oldest point goes first, so that each VM gets its turn when places are short. */
static int compare_due_vms(const void *first, const void *second)
{
	const struct due_vm *a = first, *b = second;

	if (backup_urgency(a->vm) != backup_urgency(b->vm))
		return backup_urgency(b->vm) - backup_urgency(a->vm);
	if (a->point_ms != b->point_ms)
		return a->point_ms < b->point_ms ? -1 : 1;
	return (a->vm->id > b->vm->id) - (a->vm->id < b->vm->id);
}

static void begin_due_jobs(struct backup_places *lanes, size_t watched_n)
{
	_cleanup_(freep) struct due_vm *all = mem_new_array(struct due_vm, watched_n);
	const struct core *core = lanes->core;
	size_t n = 0;

	for (size_t i = 0; i < watched_n; i++) {
		const Wire__Vm *vm = watched_backup_at(core, i);
		struct due_vm due = { vm, backup_due_ms(vm, core->wall_ms, core->utc_offset_s), 0 };

		if (vm->backup && vm->backup->last)
			due.point_ms = due.due_ms ? vm->backup->good_ms : vm->backup->last->at_ms;
		if (!backup_job(vm))
			all[n++] = due;
	}
	qsort(all, n, sizeof(*all), compare_due_vms);
	for (const struct due_vm *due = all; due < all + n; due++)
		if (!(due->due_ms && begin_due_job(lanes, LANE_BACKUP, due->vm, due->due_ms)) &&
		    site_point_is_due(core->state, due->vm, core->wall_ms))
			begin_due_job(lanes, LANE_REPLICA, due->vm,
				      core->wall_ms - core->wall_ms % SITE_TICK_MS);
}

void leader_backups(struct core *core, struct update *update)
{
	struct backup_places lanes[BACKUP_LANES] = { { core, update }, { core, update } };
	size_t n;

	follow_schedules(core, update);
	n = idmap_count(&core->leader->backups);
	if (!n)
		return;
	tend_jobs(lanes, n);
	begin_due_jobs(lanes, n);
	for (enum backup_lane lane = 0; lane < BACKUP_LANES; lane++)
		idmap_free(&lanes[lane].stores, free);
}

void leader_forget_removed_backups(struct core *core)
{
	note_backups_of(core, &core->leader->backups);
	note_backups_of(core, &core->leader->scheduled);
	note_backups_of(core, &core->leader->replicated);
}
