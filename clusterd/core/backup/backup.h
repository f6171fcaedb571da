/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_BACKUP_BACKUP_H
#define CLUSTERD_CORE_BACKUP_BACKUP_H

/*
 * The backups of a VM. A job takes a snapshot, has one node copy the frozen images to a store, and
 * has the snapshot merged.
 *
 *	WAITING -> SNAPSHOT -> COPYING -> KEEPING -> AFTER -> MERGING -> (over)
 *	   +----------+-----------+----------+--------------------^
 *
 * WAITING   for a free node and store, and for the VM to end what it does
 * SNAPSHOT  the VM's owner takes it
 * COPYING   the job's node writes a draft
 * KEEPING   that node makes a point of the draft, and removes old points. The merge may begin
 * AFTER     that node runs the administrator's program, if there is one
 * MERGING   the outcome is known, and is told when the VM is free for the next request
 *
 * A VM at rest (stopped, saved or a template) needs no snapshot, and its images are only read. Its
 * job goes from WAITING to COPYING, and back under a new id if the VM starts or is edited.
 *
 * - A guest never waits for a store: its QEMU does not know of one. The VM may move, stop or lose
 *   its node while the job goes on.
 * - A point is true. Only a committed report makes a draft a point, and it is refused unless the
 *   snapshot has stood untouched since it was taken. So a node that was cut off, and reads on while
 *   the images are merged, leaves only a draft.
 * - No job outlives its conditions. The leader gives the work of a node that fails to another one,
 *   and ends a job that the VM's own node holds up (backup_obstacle()).
 * - No snapshot stays behind: the leader has each merged that no job needs.
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/core/state/state.h"

#define BACKUP_STATE(x) WIRE__BACKUP_JOB__STATE__##x

/* A job that fails is repeated after this time, but not more often than so in a row. */
enum { BACKUP_RETRY_MINUTES = 30, BACKUP_TRIES = 3 };
/* A job waits so long for a backup by another tool. */
enum { BACKUP_HELD_HOURS = 6 };
/* So many nodes may fail while they work for one job. */
enum { BACKUP_TURNS_MAX = 5 };

/*
 * A node works on one job of each lane, and a store has places for each. So the points of replicas
 * do not wait for backups that take hours, and do not crowd them out either.
 */
enum backup_lane { LANE_BACKUP, LANE_REPLICA, BACKUP_LANES };
enum backup_lane backup_lane(const Wire__BackupJob *job);

/* These return NULL if there is none. */
Wire__BackupJob *backup_job(const Wire__Vm *vm);
/* 0: the first one. */
const Wire__Volume *backup_store_by_id(const struct state *state, uint64_t id);
/* A point with an older key than these needs its passphrase. */
enum { BACKUP_KEYS_MAX = 16 };
/* How agents are to write points, for wire_free(); NULL: as the released versions do. */
Wire__StoreRules *backup_store_rules(const struct state *state);

/* Whether backup_skip leaves that disk out. */
bool backup_skips(const Wire__Vm *vm, const Wire__Disk *disk);

enum { BACKUP_POLICIES_MAX = 64 };
/* The policy that the VM follows; NULL: none. */
const Wire__BackupPolicy *backup_policy(const Wire__Vm *vm);
/* These return the VM's own setting, else that of its former or present policy, else "" or 0. */
const char *backup_schedule(const Wire__Vm *vm);
const char *backup_keep(const Wire__Vm *vm);
uint64_t backup_store_id(const Wire__Vm *vm);
/* A takeover forgets the last point, although the store still has the earlier ones. */
bool backup_may_have_points(const Wire__Vm *vm);
/* As backup_keep(), or the default. */
const char *backup_retention(const struct state *state, const Wire__Vm *vm);
/* Where the VM's next job writes. */
const Wire__Volume *backup_store(const struct state *state, const Wire__Vm *vm);
const Wire__Volume *backup_job_store(const struct state *state, const Wire__BackupJob *job);
/* The snapshot of the VM's job. */
Wire__VmSnapshot *backup_snapshot(const Wire__Vm *vm);
/* What the job copies: that snapshot, or the images of a VM at rest. */
const Wire__VmSnapshot *backup_frozen(const Wire__Vm *vm);
/* A snapshot that was taken for a job and is to be merged; one that is unfinished comes first. */
Wire__VmSnapshot *backup_spent_snapshot(const Wire__Vm *vm);
/* A VM whose job, schedule or replica needs the store. */
const Wire__Vm *backup_store_user(const struct state *state, const Wire__Volume *store);

/* The job whose bitmap has what was written since that point (NULL: none); 0: none has. */
uint64_t backup_bitmap(const Wire__BackupPoint *point);
/* No guest has the VM's images, and they are as the record says. */
bool backup_vm_rests(const struct state *state, const Wire__Vm *vm);
/* The snapshot that a job is to take, or the images of a VM at rest; as new_files_plan(). */
char *backup_plan(const struct state *state, const Wire__Vm *vm, uint64_t random,
		  Wire__VmSnapshot *snapshot);
/* The job needs its snapshot, and all images below that, as they are. */
bool backup_reads(const Wire__Vm *vm);
/* The job takes up its node; the second: also a place in its store. */
bool backup_is_at_work(const Wire__BackupJob *job);
bool backup_writes(const Wire__BackupJob *job);
/* The VM is in a passing state, in which it takes no work on snapshots. */
bool backup_vm_is_busy(const struct state *state, const Wire__Vm *vm);
/* The node is up, and reaches the store and, until they are copied, the VM's disks. */
bool backup_node_fits(const struct state *state, const Wire__Vm *vm, const Wire__Volume *store,
		      uint32_t node);
bool backup_some_node_fits(const struct state *state, const Wire__Vm *vm,
			   const Wire__Volume *store);
/* The nodes that fit, and have not reported an empty directory in the place of the store. */
uint64_t backup_mounted_nodes(const struct state *state, const Wire__Vm *vm,
			      const Wire__Volume *store);

/*
 * These return NULL, or a clause in room that says what the present step of the VM's job lacks, and
 * what helps. The first asks only about the VM's own node, which no other node can stand in for.
 */
const char *backup_owner_obstacle(const struct state *state, const Wire__Vm *vm, char *room,
				  size_t size);
const char *backup_obstacle(const struct state *state, const Wire__Vm *vm, char *room, size_t size);
/* The obstacle that is known before there is a job. */
const char *backup_owner_lacks_volume(const struct state *state, const Wire__Vm *vm, char *room,
				      size_t size);

/* The moment of its schedule for which the VM needs a job; 0: none. It changes only by minutes. */
uint64_t backup_due_ms(const Wire__Vm *vm, uint64_t wall_ms, int32_t utc_offset_s);
/* For how long it has had no good point, if that is more than twice its interval; else 0. */
uint64_t backup_overdue_ms(const Wire__Vm *vm, uint64_t wall_ms);

#endif
