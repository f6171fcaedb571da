/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_EXECUTOR_PRIVATE_H
#define CLUSTERD_CORE_EXECUTOR_PRIVATE_H

/*
 * One VM as this node's executor sees it: what the agent says of it, what was asked of the
 * agent and how that ended, what was reported. For executor.c and the files exec_*.c alone.
 */

#include "clusterd/core/backup/backup.h"
#include "clusterd/core/core_private.h"
#include "clusterd/core/site/exec_site.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/readiness.h"

enum exec_request {
	ASK_NOTHING,
	ASK_START,
	ASK_STOP,
	ASK_KILL,
	ASK_PAUSE,
	ASK_RESUME,
	ASK_ACTION,
	ASK_MIGRATE,
	ASK_CANCEL,
	ASK_HAND_OVER,
	ASK_CARRY,
	ASK_SAVE,
	ASK_RESTORE,
	ASK_READY,
	ASK_CAPTURE,
	ASK_CHANGE,
	ASK_RETRY,
	ASK_SNAPSHOT,
	ASK_CHECK,
	ASK_DROP_ARRIVAL,
};

/*
 * Asks at a time: the long one, one that may overtake it (cancel, kill, hand-over), one that only
 * looks whether the guest is ready, a change of its hardware or snapshots, which may take long, the
 * capture of one that hangs, work on the files of disks that migrate, and the check whether it
 * could run again.
 */
enum { SLOT_MAIN, SLOT_SIDE, SLOT_PROBE, SLOT_CHANGE, SLOT_CAPTURE, SLOT_CARRY, SLOT_CHECK, SLOTS };

struct exec_slot {
	uint64_t id;			/* 0 = free */
	enum exec_request kind;
	uint64_t generation;
	uint64_t op;			/* of an action: which one */
};

/* How the last ask of the main or side slot ended. */
struct exec_done {
	enum exec_request kind;
	uint64_t generation, op;
	Wire__AgentReply__Code code;
	char *text, *chain;
	bool has_news;			/* the agent has looked at the domain */
	bool frozen, memory;		/* of a snapshot that is taken */
	uint64_t at_ms;
};

/* The signs of life of a guest here (clusterd/core/trouble/exec_trouble.c). */
struct local_pulse {
	Wire__GuestPulse__Kind kind;
	uint64_t silent_ms, fired;
	bool acted;
	uint64_t heard_ms, kind_ms;	/* the last news; the last change of kind or fired */
	uint64_t said_ms, said_epoch;	/* of the last report … */
	uint64_t said_digest;		/* … and what it said */
	uint64_t budget_ms;		/* reports that a guest can cause at will are paid until */
	uint64_t capture_for;		/* the hang and rung of the last ask for a capture */
};

/* The freeze and the clock of a guest here (clusterd/core/trouble/exec_upkeep.c). */
struct local_upkeep {
	bool is_known;			/* this agent has told of this life of the guest */
	Wire__Vm__Freeze freeze;
	Wire__Vm__Freeze noted;		/* by the last event, where no record keeps it */
	uint64_t again_ms;		/* no report of it before */
	bool has_crashed;		/* libvirt has reset it, and that is yet to be told */
	char *clock_failure;		/* that is yet to be told; NULL: none */
};

/* Disks that migrate from or to here (clusterd/core/vm/carry/exec_carry.c). */
struct local_carry {
	uint64_t id, since_ms;		/* the carry whose preparation is awaited, and since when */
	uint64_t said_ms;		/* of the report of the last answer; 0 = none yet */
	Wire__Carry *measured;		/* in that answer, or NULL */
};

/* A post-copy from or to here (clusterd/core/vm/exec_postcopy.c). */
struct local_postcopy {
	uint64_t generation;		/* that the rest is about */
	uint64_t done, moved_ms;	/* bytes, and when they last changed */
	uint64_t looked_ms;
	bool has_run;			/* at the destination */
};

/* Whether the destination of a migration from here can still take the VM (exec_destination.c). */
struct local_destination {
	uint64_t generation;		/* that the rest is about */
	uint64_t looked_ms;
	uint64_t unfit_ms;		/* since when it cannot; 0: it can */
	char *given_up;			/* why the migration is to end; NULL: it goes on */
};

/* Whether a guest here could run again (clusterd/core/vm/exec_way_on.c). */
struct local_way_on {
	uint64_t answer_ms, epoch;	/* of the last check that was broadcast */
	uint64_t refused;		/* the hang and rung of the last restart that was refused */
	Wire__Essence *emptied;		/* only its drives that run empty; NULL: none does */
	uint64_t emptied_generation;	/* for which that was reported */
	uint64_t void_chain;		/* see exec_before_command(); 0 = none */
};

struct local_vm {
	uint64_t vm;
	uint64_t moves_generation, moved_ms;	/* of the last ask for a move, and when */
	unsigned moves;				/* asks for that generation */
	uint64_t alone_generation, alone_ms;	/* it comes in and its source is gone: since when */
	unsigned alone_looks;			/* since then, at a copy that was not complete */
	uint64_t fails_generation, fails_ms;	/* when its move fails without a result */
	uint64_t watched_generation, watched_ms; /* it comes in: the last look at its source */
	unsigned unwatched_looks;		/* in a row, at which that had no daemon */
	uint64_t spared_generation;		/* its copy was found complete despite Vm.drop */
	uint64_t kept_generation;		/* its source has refused the hand-over */
	uint64_t unread_generation, unread_ms;	/* when its image first could not be read */
	bool was_running;		/* by the last news that knew its state */
	bool known;			/* since the agent's last inventory */
	uint64_t watch;			/* the last Watch that named it; 0 = none of this agent */
	uint64_t watch_look;		/* the VM's look at that time */
	uint64_t looked;		/* look that the agent has answered since; 0 = none */
	Wire__DomainNews__State state;
	Wire__VmReport__Cause cause;
	char *reason, *text;
	bool job;
	/* What an arrival has opened by a name like /dev/sdb, compared with its source's disks. */
	enum { DISKS_UNTOLD, DISKS_SAME, DISKS_OTHER } opened;
	uint64_t state_ms;		/* when state changed last */
	Wire__Essence *live;
	char *live_xml;
	char *agreed_xml;			/* live_xml when the record last agreed */
	uint64_t agreed_generation;
	uint64_t sorted_generation;		/* in which it has corrected the record's state */
	uint64_t live_reported, live_epoch;	/* digest that was sent last, in which epoch */
	uint64_t live_ms;			/* and when */
	Wire__Needs *needs;			/* NULL: not known */
	Wire__GuestPorts *ports;		/* of live_xml; NULL: it has none */
	uint64_t needs_epoch, needs_ms;		/* when it was sent last */
	uint64_t lease_generation, lease_ms;	/* of its wait for leases, and since when */
	uint64_t stop_generation, stop_ms;	/* of a stop that waits, and since when */
	uint64_t ready_digest;			/* digest of the Vm.ready by which it was asked */
	struct local_pulse pulse;
	struct local_upkeep upkeep;
	struct local_carry carry;
	struct local_postcopy postcopy;
	struct local_destination destination;
	struct local_way_on way_on;
	uint64_t snapshot_tag, snapshot_epoch, snapshot_ms;	/* the step reported last */

	struct exec_slot slots[SLOTS];
	struct exec_done done[SLOTS];
	uint64_t quiet_ms[SLOTS];		/* an ask had no answer: no other until then */

	Wire__VmReport__What report;	/* last one proposed */
	uint64_t report_generation, report_epoch, report_ms;
	uint64_t dropped;		/* generation whose right was given up; 0 = none */
};

/* A fence call of this node, until the cluster has its result. */
struct fence_task {
	uint64_t op, ask;		/* ask 0: nothing was asked */
	uint32_t node;			/* whose power it is about */
	bool over;
	uint64_t over_ms;		/* since when */
	uint64_t over_epoch;		/* in this one a power test renews its "off"; 0: in none */
	uint64_t renewal;		/* the ask for that; 0: none is open */
	Wire__AgentReply *reply;	/* once over; NULL: no answer */
	const char *instead;		/* why nothing was asked, or NULL */
	uint64_t said_ms, said_epoch;
	uint64_t ring;			/* its nodes when the device was asked */
	uint64_t members;		/* of the last open epoch */
	uint64_t restless;		/* a member whose daemon may come and go meanwhile */
	uint64_t closed_ms;		/* since when this node may not act; 0: it may */
	uint64_t probe_ms, probe_epoch;	/* an entry that goes around before "off" is believed, … */
	uint64_t probed_epoch;		/* … and has done so; 0 = not yet */
};

/* The fence devices that this node asks from time to time, one after the other. */
struct device_checks {
	struct idmap devices;		/* by device: struct device_check */
	uint64_t ask;			/* 0: no call is under way */
	uint64_t device, asked_ms;	/* of the last call */
	uint64_t every_ms;		/* the period by which they are due; 0: none */
	uint64_t yield_until_ms;	/* no call begins before that */
	uint64_t said_ms, said_epoch;	/* of the last finding that was proposed */
};

/* One question of an inquiry (clusterd/core/fencing/inquiry.h), from its ask to its record. */
struct inquiry_task {
	uint64_t incident;		/* 0: nothing is due */
	uint64_t ask, due_ms;		/* ask 0: none is under way, and the next begins then */
	unsigned misses;		/* asks that brought nothing */
	bool is_second;			/* the BMC was asked before, in vain */
	Wire__InquiryReport *found;	/* NULL: nothing yet */
	uint64_t said_ms, said_epoch;
};

/* The stale images that this node removes from a volume, one file after the other. */
struct stale_image_task {
	uint64_t volume, ask;		/* ask 0: nothing is under way */
	Wire__Leftover *about;		/* what was asked for, as it stood then; NULL: nothing */
	Wire__AgentReply *reply;	/* once it is over; NULL: no answer */
	uint64_t over_ms;		/* when the last one was over; 0 = never */
	uint64_t said_ms, said_epoch;
};

/* A volume that the cluster mounts: the last order to its agent here, and the agent's news. */
struct volume_task {
	Wire__VolumeOrder *order;	/* the last one; NULL: none yet */
	Wire__VolumeNews *news;		/* the same */
	uint64_t free_mib;		/* as it was reported last */
	uint64_t size_mib;		/* as it was on record last */
	uint64_t said_ms, said_epoch;
	bool had_key;			/* it was registered under this order */
	uint64_t renewed_ms;		/* the order was given again last */
	uint32_t spent;			/* the admission of which it was told that it is let go */
};

/*
 * corosync.conf here, as this node's agent found it (clusterd/core/cluster/exec_corosync_conf.c).
 */
struct ring_task {
	uint64_t ask;			/* 0: nothing is under way */
	uint64_t version;		/* that was asked for last */
	Wire__RingSeen *seen;		/* the last answer; NULL: none yet */
	uint64_t seen_version;		/* that it is about */
	uint64_t looked_ms, reloaded_ms;
	unsigned reloads;		/* in a row, that did not reach all nodes yet */
	bool left;			/* this node was removed, and the agent told to leave */
	uint64_t said_ms, said_epoch;
};

/* This node, compared with its baseline (clusterd/core/cluster/exec_baseline.c). */
struct baseline_task {
	uint64_t ask;			/* 0: nothing is under way */
	uint64_t looked_ms;		/* 0: never */
	Wire__MeasureReport *found;	/* by the last look; NULL: that failed, or there was none */
	bool sure;			/* the look before has found the same */
	uint64_t said_ms, said_epoch;
};

/* One step of a backup that this node works on (clusterd/core/backup/exec_backup.c). */
struct backup_task {
	uint64_t vm, job;		/* 0: there is none */
	Wire__BackupJob__State state;
	uint32_t turn;
	uint64_t ask;			/* 0: it is over */
	Wire__AgentReply *reply;	/* once it is over; NULL: no answer */
	uint64_t done, total;
	uint64_t said_ms, said_epoch, noted_epoch;
};

/* An ask without an answer is not repeated before that. */
enum { UNANSWERED_MS = 1000 };

/*
 * In which order VMs are named when one Watch cannot name all of them. VMs that this node holds
 * come first: unnamed, they would be taken to be gone. RANK_AGAIN was asked for and not reported.
 */
enum { RANK_HELD, RANK_LOOK, RANK_AGAIN, RANK_REST, RANKS };

struct executor {
	struct idmap vms;		/* by VM id: struct duty */
	bool agent_up;
	bool inventory;			/* it reported all that this node held */
	uint64_t watch;			/* ask id of the last Watch */
	uint64_t watch_again_ms;	/* it had no answer: not before then */
	uint64_t watch_digest;		/* of what that Watch is about */
	uint64_t watch_files;		/* and of its files */
	uint64_t watch_ms;		/* when it was asked */
	bool watch_told;		/* all that it names was reported */
	bool watch_over;		/* it was answered */
	Wire__NodeFacts *facts;
	Wire__RingTiming ring_timing;	/* from the token watcher; notice_ms 0: none yet */
	bool whole;			/* facts name the volumes, since the agent came up */
	uint64_t report_ms;		/* last NodeReport */
	uint64_t no_facts_ms;		/* since when no agent has reported facts; 0: one has */
	uint64_t first_ms;		/* when the first one could be made */
	unsigned starting;		/* start asks under way */
	bool crowded;			/* so many that another one had to wait */
	uint64_t stops;			/* digest of the cluster stop and of this node's drain */
	struct idmap ranks;		/* by VM id: struct watch_rank */
	size_t rank_n[RANKS + 1];	/* how many VMs have it */
	uint64_t watched;		/* of the cluster's VMs and what they name: a digest */
	uint64_t files;			/* the same of the files that this node checks … */
	uint64_t files_basis;		/* … and needed_files_basis() for that */
	uint64_t denied_ms, denied_epoch; /* when this node last said that it is not off */
	struct idmap fences;		/* by operation: struct fence_duty */
	struct device_checks device_checks;
	struct inquiry_task last_words, bmc_log;
	struct idmap leftovers;		/* by volume: struct leftover_duty */
	struct idmap volumes;		/* by volume: struct volume_duty */
	uint64_t grown_ms;		/* when one of them was seen to have grown; 0 = never */
	Wire__BeatsState *beats;	/* clusterd-beat's last report; NULL: not yet */
	struct buf beats_order;		/* the last order, packed */
	uint64_t beats_over_ms;		/* when it reported the last lost lease; 0: never */
	uint64_t beats_session;		/* the session that this order names; 0: none */
	uint64_t beats_watched;		/* `watched` when it was made */
	uint64_t beats_ms, beats_epoch;	/* of the last proposal about that */
	uint64_t beats_lost;		/* the last session that has ended its guests; 0 = none */
	uint64_t pulse_ms, pulse_epoch;	/* and of others' heartbeats on volumes */
	struct ring_task ring;
	struct baseline_task measure;
	struct backup_task backups[BACKUP_LANES];
	struct site_tasks site;
};

/* One run over one VM. */
struct vm_context {
	struct core *core;
	struct update *update;
	const Wire__Vm *vm;
	struct local_vm *local;
};

/* The VM as it is known here; a new entry if it was not. */
struct local_vm *executor_vm(struct executor *executor, uint64_t vm);
void exec_free(void *local);

/* clusterd/core/cluster/exec_report.c: the report about this node, when something in it is new. */
void exec_report_self(struct core *core, struct update *update);

/*
 * clusterd/core/vm/exec_inventory.c: tells a new agent which domains are ours; again when these or
 * the volumes change, and as long as there is one to look for that it has not reported.
 */
void exec_run_watch(struct core *core, struct update *update);
/* The last Watch has no answer, or a bad one: what it named was not reported. */
void exec_forget_watch(struct core *core);
/* Is the report of a look to go with the others of its Watch? Arms a wake-up. */
bool exec_look_waits_for_rest(struct vm_context *context);
void exec_watch_free(struct executor *executor);

/*
 * clusterd/core/fencing/exec_fence.c: the fence calls that the committed operations give to this
 * node.
 */
void exec_run_fences(struct core *core, struct update *update);
/*
 * Ends those that are under way: a node that may not act must not fence. Unfinished calls are asked
 * for again by exec_run_fences().
 */
void exec_end_fences(struct core *core, struct update *update);
/* A command was applied, from an entry of that epoch. */
void exec_hear_probe(struct core *core, const Wire__Command *command, uint64_t epoch);
void exec_fence_free(void *value);
/* A copy of an agent's reply, for callers that test its text; NULL for NULL. */
Wire__AgentReply *exec_fence_answer(const Wire__AgentReply *reply);
void exec_fence_renewed(const struct core *core, struct fence_task *task,
			const Wire__AgentReply *reply);
/* clusterd/core/fencing/exec_inquiry.c: finds out why a node died. */
void exec_run_inquiry(struct core *core, struct update *update);
void exec_end_inquiry(struct core *core, struct update *update);
void exec_inquiry_free(struct executor *executor);
/* A node has gone silent, and its fence device may be needed. */
void exec_inquiry_yield(struct core *core, struct update *update);
/* False: that ask is not an inquiry's. */
bool exec_inquiry_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply);

/* clusterd/core/fencing/exec_device_check.c: finds a fence device that has stopped working. */
void exec_run_device_checks(struct core *core, struct update *update);
void exec_end_device_checks(struct core *core, struct update *update);
/* Whether that node takes part, and has the key to the device's secret. */
bool exec_can_call(const struct core *core, const Wire__Fence *fence, uint32_t id);
/* This node stands by for a fencing, and a check would use up the agent that waits for it. */
void exec_device_checks_yield(struct core *core, struct update *update);
/* False: the ask was none of these. */
bool exec_device_check_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply);

/* clusterd/core/fencing/exec_stand_by.c: these nodes are about to leave the ring. */
void exec_stand_by(struct core *core, uint64_t silent, struct update *update);

/*
 * exec_stale_image.c: removes what no VM needs any more from the volumes, as far as it is this
 * node's turn.
 */
void exec_run_stale_images(struct core *core, struct update *update);
/* The agent's answer, NULL for none; false if it is to another question. */
bool exec_stale_image_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply);
/* The agent is gone: what it was asked for may have happened or not. */
void exec_forget_stale_images(struct executor *executor);
void exec_stale_image_free(void *value);

/* clusterd/core/volume/exec_volume.c: how volumes are to be on this node, and how they are. */
void exec_run_volumes(struct core *core, struct update *update);
void exec_volume_news(struct core *core, const Wire__VolumeNews *news);
/* Has the volume's agent race for the disk witness with that key. It needs no open epoch. */
void exec_order_race(struct core *core, const Wire__Volume *volume, uint64_t key,
		     const Wire__WitnessRace *race, struct update *update);
/*
 * Has this node the VM's lease on each LUN on which that has a disk? Without them it must not be
 * started. Else what is missing: -EAGAIN: they are being taken, -EBUSY: another node has one.
 */
int exec_check_leases(const struct core *core, const Wire__Vm *vm, char *ret_why, size_t size);
/*
 * For a daemon that is about to leave: has leases dropped of VMs that are gone from this node, and
 * returns whether there may still be some. They would keep these VMs from starting elsewhere until
 * it runs here again.
 */
bool exec_keeps_leases(struct core *core, struct update *update);
/*
 * clusterd/core/fencing/exec_heartbeat.c: reports nodes that left the ring and still write to a
 * volume.
 */
void exec_tell_heartbeats(struct core *core, struct update *update);
/* Does this node see its heartbeat move on a volume, also while no epoch is open? */
bool exec_sees_heartbeat(const struct core *core, uint32_t node);
/* Names the volumes that guests can use here now, replacing the earlier list. */
void exec_volumes_there(const struct core *core, Wire__NodeFacts *facts);
void exec_volume_free(void *value);

/*
 * clusterd/core/vm/exec_running_definition.c: reports a guest's running definition, if that is
 * news.
 */
void exec_tell_live(struct vm_context *context);
/* Counts the free ports in a new live_xml. */
void exec_learn_ports(struct local_vm *local);
/* Reports that count alone, as exec_tell_live() does among other things. */
void exec_tell_ports(struct vm_context *context);
/* Can the definition with which a guest runs take the place of this one? */
bool exec_may_adopt(const struct local_vm *local, const Wire__Essence *essence);
/* A guest's live definition, with the edits of the stored one that the guest cannot know. */
struct exec_adopted {
	char *xml;
	Wire__Essence *essence;
};
void exec_adopt(const struct vm_context *context, const char *stored, const Wire__Essence *essence,
		struct exec_adopted *ret);
void exec_adopted_free(struct exec_adopted *adopted);

/*
 * clusterd/core/vm/exec_hotplug.c: changes the hardware of a guest that runs here, and reports the
 * result.
 */
void exec_change(struct vm_context *context);

/* clusterd/core/vm/exec_way_on.c: the check that a drain or a cluster stop waits for. */
void exec_tell_way_on(struct vm_context *context);
/* Makes all VMs due when a drain of this node or a cluster stop has begun or ended. */
void exec_hear_stops(struct core *core);
/* Whether a guest that hangs could start again; false also until that is known. key: the hang. */
bool exec_may_restart(struct vm_context *context, uint64_t key);
/* Warns of drives that run empty because their images were missing. */
void exec_tell_emptied(struct vm_context *context);
void exec_learn_emptied(struct local_vm *local, const Wire__DomainNews *news);

/* clusterd/core/vm/carry/exec_carry.c: the work that a carry waits for, in any phase. */
void exec_carry(struct vm_context *context);
/* Source: can the migration or its plan go on? Reports a preparation that has failed. */
bool exec_carry_is_ready(struct vm_context *context);

/* clusterd/core/vm/snapshot/exec_snapshot.c: the action SNAPSHOT of a guest that is here. */
void exec_snapshot(struct vm_context *context);
/* A new request to the agent, to be filled in; tag tells its answer from those of other steps. */
Wire__DomSnapshot *exec_snapshot_order(struct vm_context *context, uint64_t tag, uint32_t more_ms);
/* False: that step is to be reported now, and counts as reported from here on. */
bool exec_snapshot_reported_lately(struct vm_context *context, uint64_t tag);
/* clusterd/core/vm/disk_move/exec_disk_move.c: while disk_move_is_due(). */
void exec_disk_move(struct vm_context *context);
/* For a start or a restore; NULL: there is nothing to do. */
Wire__SnapshotFiles *exec_snapshot_files(const struct state *state, const Wire__Vm *vm);
/* A start was answered with MERGED; false: the record knows that by now. */
bool exec_report_found_merge(struct vm_context *context, const struct exec_done *done);

/*
 * clusterd/core/vm/exec_readiness.c: finds out whether a guest that runs here is ready, and reports
 * it.
 */
void exec_tell_ready(struct vm_context *context);

/*
 * clusterd/core/trouble/exec_trouble.c: reports a guest here that hangs, and climbs its ladder.
 * True: it is being captured, which pauses it.
 */
bool exec_trouble(struct vm_context *context);
void exec_trouble_news(struct core *core, const Wire__Vm *vm, const Wire__GuestPulse *pulse);
/* clusterd/core/trouble/exec_upkeep.c: reports the freeze and the clock of a guest that is here. */
void exec_upkeep(struct vm_context *context);
void exec_upkeep_news(struct core *core, const Wire__Vm *vm, const Wire__GuestUpkeep *news);

/*
 * clusterd/core/fencing/exec_self_fence.c: this node's lease, and others' silence
 * (clusterd/core/fencing/self_fence.h).
 */
void exec_run_self_fence(struct core *core, struct update *update);
/* The fate of this node's VMs while there is no majority, as a sentence; NULL: nothing happens. */
const char *exec_lease_in_words(const struct core *core);
/* Tells clusterd-beat what to do, if that is news; also for a daemon that leaves. */
void exec_order_self_fence(struct core *core, struct update *update);
/* This node was removed: clusterd-beat is to do nothing any more. */
void exec_retire_self_fence(struct core *core, struct update *update);
/* Tells clusterd-beat that the session has ended, also without a quorum. */
void exec_drop_ended_session(struct core *core, struct update *update);
void exec_self_fence_news(struct core *core, const Wire__BeatsState *state);
/* Names self-fencing as the cause if the guest has died when the lease was lost. */
void exec_self_fence_explain(const struct core *core, struct local_vm *local);
/* volume/exec_volume.c: the same for a guest that dies while the node is cut off from its disk. */
void exec_volume_explain(const struct core *core, const Wire__Vm *vm, struct local_vm *local);
/*
 * This machine is about to be reset, since what its guests wrote may still be on its way to a disk.
 * Until then they must not be reported gone.
 */
bool exec_awaits_reset(const struct core *core);
void exec_self_fence_free(struct executor *executor);

/*
 * clusterd/core/cluster/exec_corosync_conf.c: this node's corosync.conf; the agent's answer, false
 * if to another question.
 */
void exec_run_ring(struct core *core, struct update *update);
/* The same of a node that was removed: it is to have none, and no Corosync. */
void exec_leave_ring(struct core *core, struct update *update);
bool exec_ring_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply);
void exec_ring_free(struct executor *executor);

/*
 * clusterd/core/cluster/exec_baseline.c: whether this node is as it was validated; the reply as
 * above.
 */
void exec_run_baseline(struct core *core, struct update *update);
bool exec_baseline_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply);
void exec_baseline_free(struct executor *executor);

/* clusterd/core/backup/exec_backup.c: the job that names this node; the reply as above. */
void exec_run_backup(struct core *core, struct update *update);
bool exec_backup_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply);
void exec_backup_progress(struct core *core, const Wire__Progress *progress);
void exec_backup_free(struct executor *executor);
/*
 * Below FEATURE_POINTS_NAMED, a report makes no event about points that are removed or skipped.
 * This proposes one then, once in each epoch.
 */
void exec_note_points(struct core *core, uint64_t vm, Wire__Event__Severity severity,
		      const char *text, uint64_t *noted_epoch, struct update *update);

/* The handler of the VM's phase, for a node that has a part in it. */
void exec_run(struct vm_context *context);
/* While libvirt does not answer here: what can be done all the same for a guest that leaves. */
void exec_run_without_libvirt(struct vm_context *context);
/* clusterd/core/vm/exec_postcopy.c. False: the VM is in no post-copy from or to this node. */
bool exec_postcopy(struct vm_context *context);

/*
 * Asks (clusterd/core/vm/exec_requests.c). Busy: one is under way, or had no answer just now. Arms
 * a wake-up.
 */
bool exec_busy(const struct vm_context *context, unsigned slot);
/* The caller gives it a body. */
Wire__AgentRequest *exec_new_ask(struct vm_context *context, unsigned slot, enum exec_request kind,
				 uint32_t deadline_ms);
/* The longest downtime of a live migration; longer if the source has to be empty soon. */
uint32_t exec_longest_pause_ms(const struct core *core, const Wire__Vm *vm);
/* The paths of volumes that are declared shared, or that the cluster mounts. */
void exec_shared_paths(const struct state *state, char ***ret, size_t *ret_n);
/* What a start of the VM here asks of the agent. */
Wire__DomStart *exec_start_order(const struct vm_context *context);
void exec_ask_start(struct vm_context *context);
/*
 * A command is about to be applied. If the record shows that the chain of the last run says nothing
 * about the next start (pending_disks.h), this node remembers that: the command may drop the
 * evidence.
 */
void exec_before_command(struct core *core, const Wire__Command *command);
/* The time to save or restore the VM's memory. */
uint32_t exec_save_timeout_ms(const struct vm_context *context);
/* The VM's time to shut down. */
uint32_t exec_stop_timeout_ms(const struct vm_context *context);
/* A Windows may be installing updates, unless it has crashed. */
bool exec_stop_is_patient(const struct vm_context *context);
void exec_ask_stop(struct vm_context *context);
void exec_ask_simple(struct vm_context *context, unsigned slot, enum exec_request kind);
/* Sends a simple request, unless its slot is busy or it was answered a moment ago. */
void exec_ask_once(struct vm_context *context, unsigned slot, enum exec_request kind);
void exec_ask_migrate(struct vm_context *context);
void exec_ask_hand_over(struct vm_context *context);
void exec_ask_save(struct vm_context *context);
void exec_ask_restore(struct vm_context *context);
void exec_ask_ready(struct vm_context *context, const struct ready *ready);
void exec_ask_capture(struct vm_context *context);
void exec_ask_change(struct vm_context *context);
/* How an ask of this kind and the VM's present generation ended; NULL if it did not yet. */
const struct exec_done *exec_done(const struct vm_context *context, enum exec_request kind);
/* Did the request fail so recently that it should not be repeated yet? Arms a wake-up. */
bool exec_too_soon(struct vm_context *context, enum exec_request kind);

/* Reports. The same one is not proposed twice within a second in one epoch. */
void exec_report(struct vm_context *context, Wire__VmReport__What what, Wire__VmReport__Cause cause,
		 const char *text);
/* expected: what the VM is to run as, if that was to change; the report says as what it does. */
void exec_report_action(struct vm_context *context, Wire__VmReport__What what, const char *text,
			const Wire__Essence *expected);
void exec_report_ready(struct vm_context *context);
/* ABSENT; gives up the right to run this generation first. */
void exec_report_absent(struct vm_context *context, Wire__VmReport__Cause cause, const char *text);

#endif
