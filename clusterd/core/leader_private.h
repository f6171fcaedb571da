/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_LEADER_PRIVATE_H
#define CLUSTERD_CORE_LEADER_PRIVATE_H

/* Internals that the files of the leader share: what it remembers, and how it proposes. */

#include "base/idmap.h"
#include "clusterd/core/core_private.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/vm/start_queue.h"
#include "placement/cluster.h"

/* What events of the balancer are about. */
enum balance_topic {
	BALANCE_TOPIC_PRESSURE,
	BALANCE_TOPIC_ORDER,
	BALANCE_TOPIC_STUCK_NODE,
	BALANCE_TOPIC_STUCK_VM,
	BALANCE_TOPIC_STORAGE,
	BALANCE_TOPICS
};

/* A node as the leader remembers it, on its own clock. */
struct watched_node {
	Wire__Node__State state;
	uint64_t state_ms;		/* of the record: when it came into it */
	bool in_ring, ready;
	uint64_t since_ms;		/* these four are as they are */
	bool was_out;			/* of the ring, in this state */
	bool was_back;			/* there, since it was lost, and did not speak */
	unsigned attempts;		/* fence calls for this incarnation */
	bool only_asked;		/* its device is: its power may not be cut yet */
	uint64_t incarnation, retry_ms;
	uint64_t asked_for;		/* log entry of what its device was last asked for */
	uint64_t proven, proven_ms;	/* of OFF: by which entry, and when that was seen to come */
	uint64_t too_old;		/* the proof that is too old for a start; 0 = none */
	uint64_t proposed_ms;
	uint64_t drained_ms;		/* that its drain is over was proposed last */
	uint64_t half_dead_ms;		/* since when it should be powered off for that; 0: not */
	uint64_t locks_ms;		/* the same for the locks that it keeps (stranded.h) */
	uint64_t handing_op, handing_ms;	/* since when that drain waits for its vote to go */
	uint64_t turn, turn_ms;		/* the entry of its step of maintenance, and since when */
	uint64_t told_ms[BALANCE_TOPICS];	/* of the last such event; 0: there was none */
};

struct watched_vm {
	uint64_t generation;
	Wire__Vm__Phase phase;
	uint32_t tries;
	uint64_t since_ms, proposed_ms;
	uint64_t look;			/* the one that is waited for */
	uint64_t look_ms;		/* since when; 0 = none is */
	uint64_t proof_ms;		/* the same of newer proofs that nodes are off */
	uint64_t no_place_ms;		/* why it has no place was proposed last */
	uint64_t check_op, check_ms;	/* that waits for a check (vm/way_on.h), and since when */
	uint32_t kept;			/* node with room for it while it waits for another VM */
	uint32_t freed;			/* node on which VMs give way to it */
};

struct watched_volume {
	uint64_t digest, proposed_ms;	/* of the step that was proposed last, and when */
	uint64_t lost_ms[65];		/* by node: since when it has lost it; 0 = it has not */
};

struct leader {
	bool watching;			/* it has led since the step before this one, at least */
	uint64_t epoch;
	struct watched_node nodes[65];
	struct idmap vms;
	struct idmap waiting;		/* by VM id: of those that are to start, or be looked for */
	struct idmap queued;		/* and of those whose migration waits for its turn */
	struct idmap evacuees;		/* by VM id: sent away from a node that is drained */
	struct idmap yielders;		/* by VM id: struct place_yield_tries */
	struct idmap volumes;		/* by volume id: struct watched_volume */
	struct idmap scheduled;		/* by VM id: of those with a schedule of backups */
	struct idmap backups;		/* by VM id: struct watched_backup, of those with work */
	uint64_t backup_minute;		/* of the wall clock, when schedules were looked at last */
	struct idmap replicated;	/* by VM id: of those whose replicas have an interval */
	uint64_t replica_tick;		/* when those were looked at last */
	struct idmap outages;		/* of uplinks, by a digest of node and bridge */
	uint64_t outages_ms;		/* their VMs were looked at last */
	uint64_t follow_ms;		/* VMs were last found to follow others; 0 = none are */
	bool starting;			/* in this run VMs were given places, or are about to be */
	int64_t promised[65][PLAN_RESOURCES]; /* by node, what this run has given to VMs */
	int outrun_priority; /* of a saved VM whose room this run has given to another one */
	uint64_t claimant;		/* less important VMs that yield leave it the room */
	uint32_t claiming_drain;	/* all VMs that yield leave the room to this node's VMs */
	uint64_t placed_ms;		/* VMs were given their places last */
	bool place_again;		/* something has changed since */
	uint64_t place_wake_ms;		/* if not, this is when they are to be placed again */
	size_t no_room_n;		/* so many were to start then, and none had a place; or 0 */
	uint64_t no_room_memory;	/* node_usage_memory_digest() at that time */
	uint64_t voters_ms;		/* other voters were proposed last */
	uint64_t witness_ms;		/* and a change of the disk witness */
	uint64_t leaving_ms;		/* and the removal of a leaving node */
	uint64_t balanced_ms;		/* it was looked whether nodes are too busy */
	uint64_t reliefs_ms;		/* optional migrations were looked at last … */
	bool reliefs_are_known;		/* … and none was under way, or still to be measured */
	uint64_t halted_ms;		/* that all VMs are off was proposed last */
	uint64_t tests_ms;		/* a fence test without an executor was ended last */
	uint64_t armed_ms;		/* that the cluster is armed again was proposed last */
	uint64_t ring_ms;		/* and that corosync.conf is in force */
	uint64_t maintained_ms;		/* and a step of maintenance */
	uint64_t switch_ms;		/* and one of a switch's change */
	uint64_t switch_turn, switch_turn_ms;	/* a digest of its turn, and since when */
	uint64_t witness_lost_ms;	/* since when the disk witness is of no use; 0 = it is */
	uint64_t stranded_ms;		/* VMs were last sent away from a stranded node */
};

/*
 * A node that can look has answered by then; after that its device is asked, and the wait is
 * reported.
 */
enum { LOOK_PATIENCE_MS = 5000 };

/* leader_private.c: was it proposed a moment ago? Else takes note that it is now. */
bool leader_proposed_lately(struct core *core, uint64_t *proposed_ms, struct update *update);
/* Has it been like this for so long? Arms a wake-up for when it will have been. */
bool leader_lasted(struct core *core, uint64_t since_ms, uint64_t wait_ms, struct update *update);
/*
 * Does a node do what the log asks of it? Not if its daemon is away, nor if that is none of the
 * cluster's, for the node was removed or came with the store of one that was.
 */
bool leader_acts(const struct core *core, uint32_t node);
/*
 * The nodes as this leader sees them. The second takes proofs of some age for none, and arms a
 * wake-up for when the next one comes to that age.
 */
struct membership_view leader_view(const struct core *core);
struct membership_view leader_strict_view(const struct core *core, struct update *update);
/*
 * The state of a node is to become this one; `held_back`: why no more is done, or "". If it is in
 * that state, `left_out` is why its daemon takes no part though it runs, or "".
 */
void leader_verdict(struct core *core, const Wire__Node *node, struct watched_node *watched,
		    Wire__Node__State state, const char *reason, const char *held_back,
		    const char *left_out, struct update *update);

/*
 * clusterd/core/cluster/leader_node.c: what membership says of a node that does not speak for
 * itself.
 */
void leader_watch_node(struct core *core, const Wire__Node *node);
void leader_node(struct core *core, const Wire__Node *node, struct watched_node *watched,
		 struct update *update);
/* Ends the node's quarantine when it is time (clusterd/core/fencing/quarantine.h). */
void leader_quarantine(struct core *core, const Wire__Node *node, struct watched_node *watched,
		       struct update *update);

/*
 * clusterd/core/fencing/leader_retry.c: the next attempt at its power. Device and executor change
 * each time, since either may be why it failed, and in the end each node has tried each device. No
 * device: there is none, or only `wrong`, which switches another machine; or no node is here to ask
 * it.
 */
enum { FENCE_DEVICES_MAX = 64 };
struct fence_attempt {
	const Wire__Fence *device, *wrong;
	uint32_t executor;
};
struct fence_attempt leader_attempt(const struct core *core, const Wire__Node *node,
				    const struct watched_node *watched);
/* All devices of the node, but those that switch another machine; ret_wrong: one of these. */
size_t leader_devices(const struct state *state, uint32_t node,
		      const Wire__Fence *ret_devices[FENCE_DEVICES_MAX],
		      const Wire__Fence **ret_wrong);
/* The pause after so many power-offs that failed. */
uint64_t leader_pause_ms(unsigned attempts);
/* Proposes it, and says when the next may follow; false: it was proposed a moment ago. */
bool leader_begin_attempt(struct core *core, const Wire__Node *node, struct watched_node *watched,
			  const struct fence_attempt *attempt, bool status_only,
			  struct update *update);
/* Has a node switched on again that is off; false: that was proposed a moment ago. */
bool leader_switch_on(struct core *core, const Wire__Node *node, struct watched_node *watched,
		      const struct fence_attempt *attempt, struct update *update);
/* The log entry of the last device that was added for the node, if that is after `since`. */
uint64_t leader_newest_device(const struct core *core, uint32_t node, uint64_t since);
/* The n-th of a table, and its last from then on. */
uint64_t leader_delay_ms(const uint64_t *delays, size_t n, unsigned attempts);

/*
 * clusterd/core/fencing/leader_fence.c: it may only be cut off, and nothing is done to it yet
 * (clusterd/core/fencing/isolation.h).
 */
bool leader_is_spared(struct core *core, const Wire__Node *node, struct update *update);
/* It may only have the other key of a rekey: its device is asked, and no more than that. */
bool leader_awaits_key(struct core *core, const Wire__Node *node, struct update *update);
/* Proof of its death, if it is lost with VMs or a look waits for it. */
void leader_fence(struct core *core, const Wire__Node *node, struct watched_node *watched,
		  struct update *update);
/* clusterd/core/fencing/leader_power_on.c: on again, once its power was cut. */
void leader_power_on(struct core *core, const Wire__Node *node, struct watched_node *watched,
		     struct update *update);
/*
 * clusterd/core/fencing/leader_power_test.c: a node whose death is tried out
 * (clusterd/core/fencing/power_test.h), until it is up again.
 */
void leader_power_test(struct core *core, const Wire__Node *node, struct watched_node *watched,
		       struct update *update);
/* Fence tests, and nodes that were to be switched on or off, whose executors are gone. */
void leader_tests(struct core *core, struct update *update);

/*
 * clusterd/core/fencing/leader_disarm.c: the cluster is armed again when it is time
 * (clusterd/core/fencing/disarm.h).
 */
void leader_disarm(struct core *core, struct update *update);

/* clusterd/core/cluster/leader_corosync_conf.c: the last version of corosync.conf is in force. */
void leader_ring(struct core *core, struct update *update);

/* clusterd/core/cluster/leader_voters.c: other voters, when there should be. */
void leader_voters(struct core *core, struct update *update);
void leader_witness(struct core *core, struct update *update);
void leader_stranded(struct core *core, struct update *update);
/* Begins the wait for lost volumes anew, because this node has not led all the time. */
void leader_stranded_forget(struct core *core);
/* fencing/leader_half_dead.c. The time that a node has been so counts only while one leads. */
void leader_half_dead(struct core *core, struct update *update);
void leader_half_dead_forget(struct core *core);
struct watched_volume *leader_watched_volume(struct core *core, uint64_t id);
/*
 * Migrates VMs away from a node, live or not at all. targets returns the nodes to which a VM is to
 * go, or 0 if it stays; else it appends to who on whose behalf.
 */
typedef uint64_t leader_targets_fn(const struct core *core, const Wire__Vm *vm, struct buf *who);
void leader_send_away(struct core *core, const Wire__Node *node, leader_targets_fn *targets,
		      Wire__VmMove__Cause cause, struct update *update);
/*
 * Removes nodes that are to be removed and do not vote. An administrator's command only says that a
 * node is leaving: a change of voters that names it may be on its way. One leader's commands stay
 * in their order.
 */
void leader_leaving(struct core *core, struct update *update);

/*
 * clusterd/core/vm/leader_vm.c: starts, restores, stops; of those VMs for which something may be to
 * be done.
 */
void leader_vms(struct core *core, struct update *update);
/* leader_proposed_lately() for the VM as it is now. */
bool leader_vm_proposed_lately(struct core *core, const Wire__Vm *vm, struct update *update);
/* Proposes the step of the VM as it is now, unless one was proposed just now. */
void leader_propose_step(struct core *core, const Wire__Vm *vm, Wire__VmStep *step,
			 struct update *update);
/* Since when this leader has seen the VM in its phase, and at its try. */
uint64_t leader_vm_since_ms(struct core *core, const Wire__Vm *vm);
/* clusterd/core/cluster/leader_stop.c: has a Windows saved whose node cannot wait for its stop. */
void leader_save_overdue(struct core *core, const Wire__Vm *vm, struct update *update);
/* The VM is to go on to that phase, on that node; detail: why, or what is against it. */
void leader_step(struct core *core, const Wire__Vm *vm, Wire__Vm__Phase next, uint32_t node,
		 const char *detail, bool settled, struct update *update);

/* clusterd/core/vm/leader_start_queue.c: whose turn it is to start, until start_queue_forget(). */
void leader_learn_turns(struct core *core, struct start_queue *ret, struct update *update);
/* A VM waits for its turn: arms a wake-up for when time alone brings it. */
void leader_wait_for_turns(struct core *core, const struct start_queue *turns,
			   struct update *update);

/* clusterd/core/vm/leader_drain.c: VMs leave nodes that are to be empty. */
void leader_drains(struct core *core, struct update *update);
/* The node for which a drain has stopped the VM; 0: none has. */
uint32_t leader_drain_target(const struct core *core, const Wire__Vm *vm);
void leader_evacuees_forget(struct leader *leader);

/* clusterd/core/vm/leader_yield.c: the VM is to give way to a start, or to that node's drain. */
void leader_yield_stop(struct core *core, const Wire__Vm *vm, uint64_t for_vm,
		       struct update *update);
void leader_yield_save(struct core *core, const Wire__Vm *vm, uint32_t drained,
		       struct update *update);
/* Powers off a VM that is shutting down for that, when its time is over. */
void leader_yield_insist(struct core *core, const Wire__Vm *vm, struct update *update);
/* Sets the leader's claimant and claiming_drain. */
void leader_yield_find_claims(struct core *core, struct update *update);
/* Why a VM that yields may not be started or restored yet, for free(); or NULL. */
char *leader_yield_hold(struct core *core, const Wire__Vm *vm, struct update *update);

/* clusterd/core/cluster/leader_stop.c: all VMs are stopped. */
void leader_stop(struct core *core, struct update *update);

/* clusterd/core/balance/leader_balance.c: optional migrations. */
void leader_balance(struct core *core, struct update *update);

/* clusterd/core/vm/leader_uplink.c: VMs leave bridges that have lost their uplink. */
void leader_uplinks(struct core *core, struct update *update);
/* leader_follow.c */
void leader_follow(struct core *core, struct update *update);

/* clusterd/core/network/leader_rollout.c: a switch changes on one node after the other. */
void leader_rollout(struct core *core, struct update *update);

/* clusterd/core/job/leader_job.c */
void leader_jobs(struct core *core, struct update *update);

/* clusterd/core/maintain/leader_maintenance.c: whose turn it is to be patched. */
void leader_maintenance(struct core *core, struct update *update);

/* clusterd/core/backup/leader_backup.c: the jobs of VMs that were noted since they changed. */
void leader_backups(struct core *core, struct update *update);
void leader_note_backup(struct core *core, uint64_t vm);
/* For a run in which all VMs that exist are noted. */
void leader_forget_removed_backups(struct core *core);

/* clusterd/core/volume/leader_volume.c: write rights and owners of volumes. */
void leader_volumes(struct core *core, struct update *update);

/*
 * clusterd/core/vm/leader_migrate.c: migrations whose turn it is
 * (clusterd/core/vm/migration_queue.h). Restarts go first.
 */
void leader_moves(struct core *core, struct update *update);
/* Begins the VM's queued migration, or lets it fail if anything is against it. */
void leader_propose_turn(struct core *core, const Wire__Vm *vm, uint64_t follows,
			 const char *against, struct update *update);

#endif
