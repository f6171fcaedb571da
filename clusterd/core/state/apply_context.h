/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_STATE_APPLY_CONTEXT_H
#define CLUSTERD_CORE_STATE_APPLY_CONTEXT_H

/*
 * The context of one command being applied, for the files apply*.c alone: verdict, events,
 * operations, and what these files ask of each other. Records are changed by apply_edit.h.
 *
 * Functions that set something, or say whether something may be, return false with a refusal. A
 * record that is passed and not const is an open copy, which the caller commits.
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/core/state/apply_edit.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/state.h"

enum { STOP_TIMEOUT_MAX_S = 86400 };	/* of a VM */

struct apply {
	struct state *state;
	struct update *update;
	const Wire__Command *command;
	uint64_t index, epoch;		/* of the entry */
	uint64_t clock_ms;		/* cluster_clock.h */
	Wire__Verdict__Code code;
	char text[4096];		/* a message (messages/message.h) */
	char warning[1536];		/* the same, of a command that is carried out */
	uint64_t op, id;		/* of the verdict */
	char broken[512];		/* the invariant that would not hold; "" = none */
	void **edits;			/* copies of records (apply_edit.h) */
	size_t edits_n;
};

typedef void apply_fn(struct apply *apply);

/* The handlers of commands, each in the file of its noun; the table is in apply.c. */
apply_fn apply_genesis, apply_node_report, apply_node_verdict, apply_node_freeze, apply_node_set;
apply_fn apply_vm_add, apply_vm_edit, apply_vm_remove, apply_vm_set, apply_vm_want, apply_vm_move,
	apply_vm_cancel, apply_vm_accept, apply_vm_live, apply_vm_needs, apply_vm_change;
apply_fn apply_vm_step, apply_vm_report;
apply_fn apply_carry_report;
apply_fn apply_network_set, apply_switch_set, apply_switch_step;
apply_fn apply_proof_set;
apply_fn apply_backup_ask, apply_backup_step, apply_backup_encrypt, apply_backup_policy_set;
apply_fn apply_peer_set, apply_peer_heard, apply_replica_ask, apply_replica_step;
apply_fn apply_key_set, apply_grant_set, apply_channel_set, apply_channel_report, apply_notice;
/* ../outside/apply_grant.c: a later key of that name must not inherit the grants. */
void apply_grants_drop_key(struct apply *apply, const char *name);
apply_fn apply_acknowledgement_set;
apply_fn apply_rekey_begin, apply_rekey_report, apply_certificate_report;
apply_fn apply_objections, apply_disk_failure, apply_device_check;
apply_fn apply_maintain_ask, apply_maintain_step;
apply_fn apply_snapshot_ask, apply_snapshot_step, apply_disk_move_ask, apply_disk_move_step;
apply_fn apply_fence_add, apply_fence_remove, apply_fence_test, apply_fence_begin,
	apply_fence_result, apply_went_alone, apply_witness_set;
apply_fn apply_self_fence_set, apply_self_fence_silent;
apply_fn apply_volume_add, apply_volume_remove, apply_volume_set, apply_volume_step;
apply_fn apply_volume_report, apply_setting_set, apply_note;
apply_fn apply_leftover_report;
apply_fn apply_feature_raise;
apply_fn apply_voters_set, apply_node_add, apply_node_remove, apply_node_dead;
apply_fn apply_node_drain, apply_drain_end, apply_node_resume;
apply_fn apply_cluster_stop, apply_cluster_start, apply_cluster_disarm, apply_cluster_arm;
apply_fn apply_incident_answer, apply_inquiry_report;
apply_fn apply_node_pulse, apply_quarantine_end, apply_node_down;
apply_fn apply_node_rehearse, apply_rehearsal_step;
apply_fn apply_validation_keep, apply_measure_report, apply_soak_step;
apply_fn apply_ring_report, apply_ring_force, apply_ring_begin, apply_node_readdress;
apply_fn apply_force;

/* ------------------------------------------------------------------ apply.c */

void apply_refuse(struct apply *apply, Wire__Verdict__Code code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* INVALID. At feature level 1 the reason is cut to max bytes, as the first release does. */
void apply_refuse_within(struct apply *apply, const char *why, size_t max);
/* INVALID: key must be one of a few words (base/spelling.h). */
void apply_refuse_word(struct apply *apply, const char *key, const char *value,
		       const char *const *words, size_t words_n);

void apply_event(struct apply *apply, Wire__Event__Severity severity, uint64_t op,
		 const char *subject, const char *format, ...)
	__attribute__((format(printf, 5, 6)));
void apply_event_vm(struct apply *apply, Wire__Event__Severity severity, const Wire__Vm *vm,
		    const char *format, ...) __attribute__((format(printf, 4, 5)));
void apply_event_node(struct apply *apply, Wire__Event__Severity severity, uint32_t node,
		      const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Operations. Begin returns the id; vm is NULL if the operation is about none. */
uint64_t apply_op_begin(struct apply *apply, Wire__Operation__Kind kind, const Wire__Vm *vm,
			uint32_t node, uint32_t to, const char *reason);
void apply_op_mark(struct apply *apply, uint64_t op, const char *what, uint32_t node,
		   uint64_t at_ms);
void apply_op_marks(struct apply *apply, uint64_t op, Wire__Mark **marks, size_t marks_n);
void apply_op_end(struct apply *apply, uint64_t op, Wire__Operation__Outcome outcome,
		  const char *format, ...) __attribute__((format(printf, 4, 5)));
bool apply_op_running(struct apply *apply, uint64_t op);

/* apply_edit_vm() and apply_commit() for callers that free the copy themselves. */
Wire__Vm *apply_vm_open(struct apply *apply, uint64_t vm);
Wire__Vm *apply_vm_open_named(struct apply *apply, const char *name);
void apply_vm_close(struct apply *apply, Wire__Vm *vm);

/* apply_wanted_state.c: an event names the client who has asked for that, if one has. */
void apply_vm_tell_who(struct apply *apply, const Wire__Vm *vm, const char *what);

/* The VM would break an invariant: all that the command does is undone, and it is refused. */
void apply_broken(struct apply *apply, const Wire__Vm *vm, const char *why);
/*
 * Moves the VM to another phase (migrate/phase.h); owner, from, to and maybe are set before. A move
 * that the machine does not allow is a broken invariant.
 */
void apply_vm_move_to(struct apply *apply, Wire__Vm *vm, enum vm_phase next);
/*
 * A forced stop that found the VM off leaves its force on record. A start ends it, and so does a
 * stop by the cluster, because the VM may have been started at a lower feature level.
 */
void apply_vm_drop_old_force(struct apply *apply, Wire__Vm *vm);
/* Begins an operation, which replaces any that is under way or waits. */
void apply_vm_op_new(struct apply *apply, Wire__Vm *vm, Wire__Operation__Kind kind, uint32_t to);
/* Ends the VM's operation, if one is under way. */
void apply_vm_op_end(struct apply *apply, Wire__Vm *vm, Wire__Operation__Outcome outcome,
		     const char *text);

/* ------------------------------------------------------------------ cluster/ */

/* apply_feature.c: is the cluster at this feature's level? Apply may differ by nothing else. */
bool apply_has(const struct apply *apply, uint32_t feature);

/* ../maintain/apply_maintenance.c: nothing if none is under way. */
void apply_maintenance_cancel(struct apply *apply);
/* The node has booted. A shutdown that was ordered before must not power it off again. */
void apply_maintenance_booted(struct apply *apply, uint32_t node);
/* The node's daemon leaves. True: that was the end of its shutdown. */
bool apply_maintenance_leaves(struct apply *apply, uint32_t node);

/* apply_validation.c: the node is removed, and its baseline with it. */
void apply_baseline_forget(struct apply *apply, uint32_t node);

/* apply_stop.c: all VMs of a stopped cluster are off, or some cannot be (leader_stop.c). */
void apply_stop_end(struct apply *apply, const Wire__DrainEnd *end);
/* A node has booted, which may end the stop. */
void apply_stop_booted(struct apply *apply, uint32_t node);
/* Is the VM to be off although it is wanted, because of a cluster stop or a drain? */
bool apply_vm_is_halted(const struct state *state, const Wire__Vm *vm);

/*
 * apply_membership.c: no VM is on the node, may be on it or is bound to it. Else false, with the
 * reason as "NAME WHAT: …" and what to do; the command is not refused.
 */
bool apply_node_unbound(struct apply *apply, const Wire__Node *node, const char *what,
			char *ret_why, size_t size);
/* The same, but VMs may stay bound to the node. */
bool apply_node_vacant(struct apply *apply, const Wire__Node *node, const char *what,
		       char *ret_why, size_t size);
/* The same, except for VMs that are not looked for: the node stays in the cluster. */
bool apply_node_idle(struct apply *apply, const Wire__Node *node, const char *what, char *ret_why,
		     size_t size);
/* The same, apart from the guests of the last soak. */
bool apply_node_only_soaks(struct apply *apply, const Wire__Node *node, const char *what,
			   char *ret_why, size_t size);
/* Is there such a node, and may records name it because it was not replaced? Refuses nothing. */
bool apply_node_stays(struct apply *apply, uint32_t id);
/* Removes the nodes that were to be removed and do not vote any more. */
void apply_leaving_finish(struct apply *apply);

/* apply_replace.c: the node that a NodeAdd replaces; NULL: none, or this is another command. */
const Wire__Node *apply_replaced(struct apply *apply);
/* Can the node be replaced? */
bool apply_replace_fits(struct apply *apply, const Wire__Node *old);
/* Refuses if the node was replaced: nothing brings it back. */
bool apply_may_return(struct apply *apply, const Wire__Node *node);
/* The replaced node gives its name and addresses away, and is to be removed. */
void apply_replace_retire(struct apply *apply, const Wire__Node *old);
/* VMs, fence devices and volumes that name the old node name the new one. */
void apply_replace_inherit(struct apply *apply, uint32_t from, uint32_t to);
/* ../network/apply_switch.c: a node that joins during a change of a switch waits for its turn. */
void apply_switches_join(struct apply *apply, uint32_t id);
/* The new node has the uplinks of the old one. */
void apply_switches_inherit(struct apply *apply, uint32_t from, uint32_t to);

/* apply_node.c: refuses what is no host name or IP address, and what another node than id has. */
bool apply_address_ok(struct apply *apply, uint32_t id, const char *value);

/* apply_voters.c: a voter takes part for the first time, with this disk. Nothing for others. */
void apply_voter_joins(struct apply *apply, uint32_t node, uint64_t disk);

/* apply_force.c: the node has joined the forced cluster, or was removed from it. */
void apply_force_heard(struct apply *apply, uint32_t node);
/* A VM was found after the cluster was forced; what is wanted of it follows from what it does. */
void apply_force_found(struct apply *apply, Wire__Vm *vm);

/*
 * apply_corosync_conf.c: after each command, a new version of corosync.conf if what the nodes are
 * to have in it has changed (corosync_conf.h). Nothing for a cluster without.
 */
void apply_ring_follow(struct apply *apply);
/*
 * Sets the node's addresses for Corosync, by link. Corosync changes no address that it works with:
 * a link of a node comes or goes, and only when the last change is in force.
 */
bool apply_ring_set_links(struct apply *apply, Wire__Node *node, char *const *links, size_t n);
/* "yes": the node is gone for good, and nothing waits for it. */
bool apply_ring_set_gone(struct apply *apply, Wire__Node *node, const char *value);
/* Can the nodes' corosync.conf take another node, or lose this one, at this time? */
bool apply_ring_may_add(struct apply *apply);
bool apply_ring_may_remove(struct apply *apply, const Wire__Node *node);
/* Has corosync.conf lost the node already? Then it cannot stay. Refuses nothing. */
bool apply_ring_forgets(struct apply *apply, const Wire__Node *node);
/* Could the node have these addresses for Corosync? Is the last version of the file in force? */
bool apply_ring_links_fit(struct apply *apply, const Wire__Node *node, char *const *links,
			  size_t n);
bool apply_ring_is_in_force(struct apply *apply);

/* apply_readdress.c: a version is in force, and the nodes that it lacks get their new addresses. */
void apply_readdress_finish(struct apply *apply);
/* The node is up again at its old addresses, and keeps them. The caller commits it. */
void apply_readdress_cancel(struct apply *apply, Wire__Node *node);

/* ------------------------------------------------------------------ fencing/ */

/*
 * apply_fence.c: an operation about the node's power begins, of which the caller gets a copy;
 * device 0: without one.
 */
Wire__Operation *apply_fence_op(struct apply *apply, Wire__Operation__Kind kind, uint32_t node,
				uint32_t executor, uint64_t device, bool status_only,
				const char *reason);
/*
 * The node is off, and so is all it ran, as that operation has found out. For apply_proof() alone
 * (clusterd/core/fencing/proof.h).
 */
void apply_node_off(struct apply *apply, const Wire__Node *node, const Wire__Operation *op,
		    const char *how);
/* Fencing of the node ends: it was heard of again, or for another reason. */
void apply_fencing_over(struct apply *apply, uint32_t node);
void apply_fencing_end(struct apply *apply, uint32_t node, const char *why);
/* The power is back or known to be off: what devices say the next time is news. */
void apply_fences_forget(struct apply *apply, uint32_t node);
/* The device was to cut the node's power, by that operation, and has done so or not. */
void apply_fence_switched(struct apply *apply, const Wire__Operation *op, bool good,
			  const char *text);
/* The device has cut another machine's power. */
void apply_fence_elsewhere(struct apply *apply, const Wire__Operation *op, const char *text);
/* Was the device told to cut the power, by its own account? */
bool apply_fence_was_told(const Wire__FenceResult *result);
/* The node was proven off and is here with the kernel it had. */
void apply_fence_lied(struct apply *apply, const Wire__Node *node);

/*
 * apply_device.c: the devices of a replaced node are for the new one. Their reports count after a
 * test while that is up, for they may still switch the old machine.
 */
void apply_fences_inherit(struct apply *apply, uint32_t from, uint32_t to);

/* apply_self_fence.c: a voter has booted, and what it had said of others' silence is void. */
void apply_self_fence_forget(struct apply *apply, uint32_t voter);
/* A node has left cleanly: ends the sessions of those members that depended on its vote. */
void apply_self_fence_leave(struct apply *apply, uint64_t members);

/* apply_isolation.c: the record says that a lost node is isolated, or no more: an event. */
void apply_isolation_note(struct apply *apply, const Wire__Node *node);

/* apply_quarantine.c: the node is back, and its incident has ended; or it is trusted again. */
void apply_quarantine_judge(struct apply *apply, Wire__Node *node);
/* The same for a node whose daemon, VM agent or libvirt has just failed. */
void apply_quarantine_count_crash(struct apply *apply, Wire__Node *node);
void apply_quarantine_over(struct apply *apply, Wire__Node *node);

/* apply_power_test.c, for power_test.h: the device has answered. */
void apply_power_test_told(struct apply *apply, const Wire__Operation *op);
/* The node that asks devices has booted, and does not know their answers. */
void apply_power_test_unheard(struct apply *apply, uint32_t executor);
/* An attempt to switch the tested node on again is over. */
void apply_power_test_on(struct apply *apply, uint32_t node, bool ok);
/* The tested node has left the ring. */
void apply_power_test_gone(struct apply *apply, Wire__Node *node);
/* A node is back, and has booted or ran on. Nothing if it is not being tested. */
void apply_power_test_back(struct apply *apply, Wire__Node *node, bool has_booted);
/* The test is cancelled, if there is one. */
void apply_power_test_end(struct apply *apply, uint32_t node, const char *why);

/*
 * apply_incident.c: a node is lost, which begins an incident (incident.h). The functions that
 * follow add to it, and do nothing if there is none.
 */
void apply_incident_begin(struct apply *apply, const Wire__Node *node, const char *reason,
			  uint64_t missing_ms);
/* A device was asked for the node's power, or an administrator has said that it is off. */
void apply_incident_tried(struct apply *apply, const Wire__Operation *op, bool off,
			  const char *text);
/* VMs do not run there any more, by their records; the second: one, as the node says. */
void apply_incident_freed(struct apply *apply, uint32_t node);
/* A proof that is no power-off has freed VMs of the node. The incident keeps the last one. */
void apply_incident_proof(struct apply *apply, uint32_t node, const char *proof);
void apply_incident_vm_ended(struct apply *apply, uint64_t vm, uint32_t node);
/* One of these VMs runs again. */
void apply_incident_runs(struct apply *apply, uint64_t vm, uint32_t node, bool boots);
/* The boot that followed is over. is_timed: it has ended just now, with a ready guest. */
void apply_incident_ready(struct apply *apply, uint64_t vm, bool is_timed);
/* Such a VM was not to run: if it is started again, the incident has no part in that. */
void apply_incident_stopped(struct apply *apply, uint64_t vm);
/* The VM begins to give way to another one; later it is told to power off, or is off. */
void apply_incident_yields(struct apply *apply, const Wire__Vm *vm, uint64_t for_vm);
void apply_incident_yielded(struct apply *apply, const Wire__Vm *vm, bool is_off);
/* The node's heartbeat moves on that volume; "": on none any more. */
void apply_incident_pulse(struct apply *apply, uint32_t node, const char *volume);
/* The outage that an administrator's answer was about is over, and the answer void. */
void apply_incident_clear_answer(struct apply *apply, uint32_t node);
/* The node is not lost any more. */
void apply_incident_end(struct apply *apply, uint32_t node, Wire__Incident__End end,
			const char *text);
/* A power test ends with the node away, which becomes an incident; on: it was switched on since. */
void apply_incident_away(struct apply *apply, const Wire__Node *node, const char *text, bool on);
/* The proof that the node is off no longer holds. text is for a node without an incident. */
void apply_incident_switch_on(struct apply *apply, const Wire__Node *node, const char *text);
/* A node that is up is cut off from a volume, which it has not reached for so long. */
void apply_incident_storage(struct apply *apply, const Wire__Node *node, const Wire__Volume *volume,
			    uint64_t missing_ms);
/* The volume has changed, or is about to be removed. */
void apply_incident_volume(struct apply *apply, const Wire__Volume *volume, bool removed);
/* A new cluster is forced: how open incidents go on is unknown. */
void apply_incidents_void(struct apply *apply);
/* The node is to be switched on again by that device; refused if it is not off, or was lately. */
void apply_power_on(struct apply *apply, const Wire__Fence *fence);
void apply_powered_on(struct apply *apply, const Wire__Operation *op, bool ok);

/* ------------------------------------------------------------------ vm/ */

/* apply_drain.c: ends the drain of a node that takes VMs again, or is gone. */
void apply_drain_over(struct apply *apply, Wire__Node *node, Wire__Operation__Outcome outcome,
		      const char *text);
/* VMs that were to leave the node stay; failback: those that have left return. Counts these. */
unsigned apply_drain_undo(struct apply *apply, uint32_t node, bool failback);
/* Goes on with the merges that a drain or a cluster stop has put off; node 0: on all nodes. */
void apply_merges_resume(struct apply *apply, uint32_t node);
/* Sends a VM back that a failback has found on its way, once it has arrived. */
void apply_failback_settle(struct apply *apply, Wire__Vm *vm);
/* Ends Vm.yielded when the VM has a place again, or needs none. */
void apply_yield_settle(struct apply *apply, Wire__Vm *vm);

/* apply_former.c: an administrator is about to replace the VM's definition with that one. */
void apply_former_keep(struct apply *apply, Wire__Vm *vm, const char *xml);
/* The present definition is the one that runs, or has run. */
void apply_former_drop(Wire__Vm *vm);
/* All else in the record, and in the state, goes before the former definition. */
void apply_former_settle(const struct apply *apply, Wire__Vm *vm);

/* carry/apply_carry.c: may the VM take its local disks to that node? Else refuses. */
bool apply_carry_allowed(struct apply *apply, const Wire__Vm *vm, uint32_t to);
/* plan: the operation that only asks how it would go, or 0. */
void apply_carry_begin(struct apply *apply, Wire__Vm *vm, uint32_t to, uint64_t plan);
/* The effects of any change of a VM; apply_commit() calls it. */
void apply_carries_settle(struct apply *apply, Wire__Vm *vm);
/* A new cluster is forced. The old one may have gone on with either copy. */
void apply_carries_void(Wire__Vm *vm);
/* The VM is being removed. */
void apply_carries_forget(struct apply *apply, const Wire__Vm *vm);
void apply_carries_node_removed(struct apply *apply, uint32_t node);

/* ../backup/apply_job.c: the effects of any change of a VM; apply_commit() calls it. */
void apply_backup_settle(struct apply *apply, Wire__Vm *vm);
/* ../backup/apply_cluster_backup.c: takes an internal setting of the cluster's own backup. */
void apply_cluster_backup_set(struct apply *apply, const Wire__Setting *record);
/* ../site/apply_replica.c: the same. */
void apply_site_settle(struct apply *apply, Wire__Vm *vm);

/* snapshot/apply_settle.c: the effects of any change of a VM; apply_commit() calls it. */
void apply_snapshots_settle(struct apply *apply, Wire__Vm *vm);
/* Ends the VM's operation if that is about a snapshot, as its steps have gone. */
void apply_snapshots_end_operation(struct apply *apply, Wire__Vm *vm);
/* A parked VM does not start, as its detail says: it stays off. */
void apply_snapshots_give_up(struct apply *apply, Wire__Vm *vm);
/* The owner has deleted the unused files that it reaches. */
void apply_snapshots_tidied(struct apply *apply, Wire__Vm *vm);
/*
 * The guest runs with these images: snapshots that are not among them are lost. If it only lacks a
 * disk, they stay, and that disk waits for the next start (Vm.pending_restart).
 */
void apply_snapshots_follow(struct apply *apply, Wire__Vm *vm, const Wire__Essence *live);
/* A new cluster is forced. The old one may have gone on to write the tops of a new snapshot. */
void apply_snapshots_void(struct apply *apply, Wire__Vm *vm);
/* The VM is being removed. */
void apply_snapshots_forget(struct apply *apply, Wire__Vm *vm);
/* snapshot/apply_ask.c: do the VM's snapshots outlast this hardware, or a new name? */
bool apply_snapshots_allow(struct apply *apply, const Wire__Vm *vm, const Wire__Essence *essence);
bool apply_snapshots_allow_rename(struct apply *apply, const Wire__Vm *vm);
/* Cancels a merge; false: there is none. Refuses nothing. */
bool apply_snapshots_cancel(struct apply *apply, Wire__Vm *vm);

/* apply_hotplug.c: the operation that is changing the VM's hardware. */
uint64_t apply_vm_change_operation(const Wire__Vm *vm);
/* The owner reports how the change went. */
void apply_vm_changed(struct apply *apply, Wire__Vm *vm, const Wire__VmReport *report);
/* The change is not asked for any more; what became of it in the guest is unknown. */
void apply_vm_change_drop(Wire__Vm *vm);

/* Applies the body of a command, and then its `also`. After a refusal the caller must undo both. */
void apply_vm_also(struct apply *apply, apply_fn *body);

/* Whether the cluster would take this fence device; refuses if not. */
bool apply_fence_is_addable(struct apply *apply, const Wire__FenceAdd *add);
/* These are the two forms of fence_test in apply_device_call.c, and the end of the first. */
apply_fn apply_fence_trial, apply_node_power_on;
void apply_fence_trial_result(struct apply *apply, const Wire__Operation *op);
void apply_device_fails(struct apply *apply, const Wire__Operation *op, const char *text);
/* The device with which a call should switch the node; NULL: none is usable. */
const Wire__Fence *apply_power_device(const struct apply *apply);
bool apply_is_being_switched(const struct apply *apply, const Wire__Node *node);

/* apply_ordered_off.c: the third form of fence_test, its device's answer, and its end. */
apply_fn apply_ordered_off;
void apply_ordered_off_answered(struct apply *apply, const Wire__Operation *op);
/* Why the node is gone, if that was ordered; else NULL. Free it. */
char *apply_ordered_off_reason(const struct apply *apply, const Wire__Node *node);
void apply_ordered_off_gone(struct apply *apply, const Wire__Node *node);
bool apply_ordered_off_runs(const struct apply *apply, const Wire__Node *node);
/* Another node than the target of a recent order is lost: that device is trusted no more. */
void apply_ordered_off_other_lost(struct apply *apply, const Wire__Node *lost);

/*
 * apply_definition.c: may the VM have this definition, made from the one with that digest (0: from
 * any)?
 */
bool apply_vm_redefinable(struct apply *apply, const Wire__Vm *vm, uint64_t digest,
			  const char *xml, const Wire__Essence *essence);
/* The VM has another definition from its next start on. */
void apply_vm_redefine(struct apply *apply, Wire__Vm *vm, const char *xml,
		       const Wire__Essence *essence);
/* The record gets this definition, whatever runs. */
void apply_vm_take_definition(Wire__Vm *vm, const char *xml, const Wire__Essence *essence);
/* The owner reports the definition with which the VM runs. */
void apply_vm_runs_as(struct apply *apply, Wire__Vm *vm, const Wire__VmLive *live);
/* identity_change_tags(), with a refusal. */
struct buf;
bool apply_vm_tags(struct apply *apply, const char *before, const char *change, struct buf *out);
bool apply_vm_is_off(const Wire__Vm *vm);
/* Gives up its saved memory, if it has any: it is to boot from its definition. */
void apply_vm_drop_memory(struct apply *apply, Wire__Vm *vm);
/* As apply_vm_open(), for a report of its owner under the present right; NULL: refused. */
Wire__Vm *apply_vm_open_owned(struct apply *apply, uint64_t id, uint64_t generation);

/*
 * apply_migrate.c: the migration's turn has come (migration_queue.h), or step->detail says what is
 * against it and ends it. NULL, or why this is no time for it (static).
 */
const char *apply_vm_turn(struct apply *apply, Wire__Vm *vm, const Wire__VmStep *step);
/* A new name for a file of memory on the volume of `given`, for free(); NULL: it is on none. */
char *apply_image_name(const struct apply *apply, const Wire__Vm *vm, const char *given);
/* A drain sends the VM there when its turn comes; false: it cannot go. Refuses nothing. */
bool apply_vm_send(struct apply *apply, Wire__Vm *vm, uint32_t to);
/* The VM's memory is saved where it runs. cause ends its operation. NULL, or why not. */
const char *apply_vm_begin_save(struct apply *apply, Wire__Vm *vm, const char *image,
				const char *cause);
/* The same, if a stop of the cluster or of its node calls for it. */
const char *apply_vm_save(struct apply *apply, Wire__Vm *vm, const char *image);
/* The measured speed of migrations to and from a node is void; 0: of all nodes. */
void apply_links_forget(struct apply *apply, uint32_t node);
/* Keeps how a live migration went; the second says it, beside the forecast. */
void apply_vm_progress(struct apply *apply, const Wire__Vm *vm, const Wire__Progress *progress);
void apply_vm_format_progress(const struct apply *apply, const Wire__Vm *vm, char *ret_text,
			      size_t size);

/* trouble/apply_trouble.c: guests that hang (trouble/ladder.h). */
void apply_guest_report(struct apply *apply);
bool apply_vm_set_on_hang(struct apply *apply, Wire__Vm *vm, const char *value);
bool apply_vm_set_hang_timeout(struct apply *apply, Wire__Vm *vm, const char *value);
/* The guest has ended or was reset: its next boot has yet to answer. The rungs stay used. */
void apply_trouble_new_boot(Wire__Vm *vm);

/* apply_start_order.c: the settings "after" and "ready" (start_order.h). */
bool apply_vm_set_after(struct apply *apply, Wire__Vm *vm, const char *value);
bool apply_vm_set_ready(struct apply *apply, Wire__Vm *vm, const char *value);
/* Can a new VM have these? */
bool apply_vm_order_ok(struct apply *apply, const Wire__Vm *vm);
/* The value as a record keeps it: "" in place of "started". */
const char *apply_ready_word(const char *value);
/* A VM was removed: no other one starts after it any more. The verdict names those. */
void apply_vm_order_forget(struct apply *apply, const Wire__Vm *removed);
/* May the VM start? NULL, or why not yet (static). Events name VMs that it does not wait for. */
const char *apply_vm_order_start(struct apply *apply, Wire__Vm *vm);
/*
 * The VM's turn to start has come, whatever is in its way; it runs; it has ended, or begins anew.
 */
void apply_vm_order_try(const struct apply *apply, Wire__Vm *vm);
void apply_vm_order_begin(const struct apply *apply, Wire__Vm *vm);
void apply_vm_order_reset(Wire__Vm *vm);

/* apply_unfit_nodes.c: a start has failed; unfit: the node cannot run the VM as it is defined. */
void apply_start_failed(struct apply *apply, Wire__Vm *vm, uint32_t node, bool unfit,
			const char *why);
/* All nodes may be tried again. */
void apply_starts_forget(Wire__Vm *vm);
/* The node is removed: another one, also one with its id, may start what it could not. */
void apply_starts_removed(struct apply *apply, Wire__Vm *vm, uint32_t node);
/* The node may be able to start what it could not. */
void apply_node_changed(struct apply *apply, uint32_t node);
/* The VM runs on a node now, on which partners (together=) that were given up may start. */
void apply_partner_arrived(struct apply *apply, const Wire__Vm *partner);
/* Do two reports differ in what the node has or can do? before may be NULL. */
bool apply_facts_differ(const Wire__NodeFacts *before, const Wire__NodeFacts *now);

/* apply_ownership.c: how it is known that a node does not hold a VM any more (migrate/phase.h). */
enum vm_end {
	VM_END_TOLD,		/* the node says so */
	VM_END_HANDED_OVER,	/* and that the guest stood still since it was copied */
	VM_END_SHUT_DOWN,	/* or that the guest shut itself down during a migration */
	VM_END_DEATH,		/* the node died, the VM did nothing wrong */
};
/* The node is proven not to hold the VM any more, for a reason in words. */
void apply_vm_gone(struct apply *apply, Wire__Vm *vm, uint32_t node, enum vm_end end,
		   const char *why);
/* The same for the VMs that the node may hold, if frees() names them; NULL: for all of these. */
typedef bool apply_frees_fn(const struct state *state, const Wire__Vm *vm, uint32_t node);
void apply_node_gone(struct apply *apply, uint32_t node, apply_frees_fn *frees, const char *why);
/*
 * The node holds the VM, and by the record it did not. True if no node may run the VM any more for
 * that (migrate/phase.h), which is reported.
 */
bool apply_vm_two_places(struct apply *apply, Wire__Vm *vm, const Wire__Node *node);
/*
 * An administrator had said that the node was off, and its daemon reports. If the node has lived
 * on, the VMs that it had and that run nowhere yet may be there: they are looked for.
 */
void apply_vouched_speaks(struct apply *apply, uint32_t node, bool lives_on);
/* No daemon stands behind what the node said of VMs that it looked for. */
void apply_looks_forget(struct apply *apply, uint32_t node);
/* A start that has to wait ends as an operation, with the reason. The VM stays wanted. */
void apply_vm_tell_waiting(struct apply *apply, Wire__Vm *vm);

/* ------------------------------------------------------------------ volume/ */

/* apply_volume.c: what follows from any change of a volume; apply_commit() calls it. */
void apply_volume_settle(struct apply *apply, Wire__Volume *volume);
/* The node owns the volume from this command on, in a new epoch. */
void apply_volume_give(struct apply *apply, Wire__Volume *volume, uint32_t node, const char *why);
/* The severity of the event that a node is cut off: after a clean shutdown that is usual. */
Wire__Event__Severity apply_volume_severity(const struct apply *apply,
					    const Wire__VolumeMember *member);
/* The node has no right to volumes any more; another one with its id never has its keys. */
void apply_volumes_forget(struct apply *apply, uint32_t node);
/* The node has booted: nothing is mounted there before it says so. */
void apply_volumes_boot(struct apply *apply, uint32_t node);
/* The node is removed: no volume is for it, nor for another one that gets its id. */
void apply_volumes_leave(struct apply *apply, uint32_t node);
/* The node's place is taken: volumes that were for it are for the other one. */
void apply_volumes_inherit(struct apply *apply, uint32_t from, uint32_t to);
/* The node was declared off, which counted as a new incarnation, but is still running. */
void apply_volumes_live_on(struct apply *apply, const Wire__Node *node);

/* apply_stale_image.c: the record forgets its file of saved memory, which is stale then. */
void apply_image_unused(struct apply *apply, Wire__Vm *vm);
/* Such a file, which the caller takes off the record; "": none. */
void apply_image_stale(struct apply *apply, const char *image);
/* The volume is being removed: events name its stale images, which no node will remove. */
void apply_stale_images_forget(struct apply *apply, const Wire__Volume *volume);

/* apply_resize.c: "size=lun" is asked for (resize.h). */
bool apply_resize_want(struct apply *apply, Wire__Volume *volume, const char *value);
/* Can the volume be resized? It must be online. */
bool apply_resize_is_possible(struct apply *apply, const Wire__Volume *volume);
/* One more wish, also while the last one is open; the second asks without that condition. */
bool apply_resize_wish(struct apply *apply, Wire__Volume *volume);
void apply_resize_ask(Wire__Volume *volume);
/* A node reports the size of the LUN; the owner reports that of the volume. */
void apply_resize_hear(struct apply *apply, Wire__Volume *volume, Wire__VolumeMember *member,
		       const Wire__VolumeReport *report);
void apply_resize_note(struct apply *apply, Wire__Volume *volume, const Wire__VolumeReport *report);
/* Part of apply_volume_settle(). */
void apply_resize_settle(Wire__Volume *volume);

/*
 * apply_lvm_disks.c: "disk=VM/FILE:MIB", "adopt=VM/FILE:MIB:NUMBER" and "drop=VM/FILE" of a volume
 * without files (lvm_disks.h).
 */
bool apply_disks_add(struct apply *apply, Wire__Volume *volume, const char *value);
bool apply_disks_adopt(struct apply *apply, Wire__Volume *volume, const char *value);
bool apply_disks_drop(struct apply *apply, Wire__Volume *volume, const char *value);
/* The owner has made some. */
void apply_disks_note(struct apply *apply, Wire__Volume *volume, const Wire__VolumeReport *report);
/* The last wish has come true. False: no disk came or went. Refuses nothing. */
bool apply_disks_settle(struct apply *apply, Wire__Volume *volume);
/* A new disk in the record, which the owner is to make; NULL: refused. */
Wire__VolumeDisk *apply_disks_want(struct apply *apply, Wire__Volume *volume, const char *name,
				   uint64_t mib);

/* apply_lvm_found.c: takes in the disks that an existing volume came with. */
void apply_disks_take_found(struct apply *apply, Wire__Volume *volume,
			    const Wire__VolumeReport *report);

/* apply_lvm_extend.c: "extend=web1/vda.raw:40960" is asked for (lvm_disks.h). */
bool apply_disks_extend(struct apply *apply, Wire__Volume *volume, const char *value);
/* Parts that were made become the ends of their disks. */
void apply_disks_join(struct apply *apply, Wire__Volume *volume);

/* apply_mark.c: refuses a mark that is malformed, or for a volume that takes none. */
bool apply_mark_is_ok(struct apply *apply, const Wire__Volume *volume, const char *mark);
/* Gives a directory the mark that an administrator's command has written there. */
bool apply_mark_set(struct apply *apply, Wire__Volume *volume, const char *value);
/* Gives volumes the marks that a node reports as proven. */
void apply_marks_hear(struct apply *apply, const Wire__NodeFacts *facts);

/* apply_portals.c: "portals=ADDRESS:PORT,…" is asked for. */
bool apply_portals_want(struct apply *apply, Wire__Volume *volume, const char *value);
void apply_portals_hear(struct apply *apply, Wire__Volume *volume,
			const Wire__VolumeReport *report);
/* The portals change once all nodes that are up have passed. */
void apply_portals_settle(struct apply *apply, Wire__Volume *volume);

apply_fn apply_node_stranded;
bool apply_stranded_set_policy(struct apply *apply, Wire__Volume *volume, const char *value);
/* Notes the operation that powers a stranded node off; 0: that failed before any order. */
void apply_stranded_answered(struct apply *apply, uint32_t id);
void apply_stranded_ordered(struct apply *apply, uint32_t node, uint64_t op);
/* The node has left the ring, so its power-off as a stranded node has done its part. */
void apply_stranded_gone(struct apply *apply, const Wire__Node *node);
/* Ends the incident of a node that is stranded no more. */
void apply_incident_storage_end(struct apply *apply, uint32_t node, uint64_t volume);

/* Writes an event for each hardware fault that these new facts add or end. */
void apply_hardware_note(struct apply *apply, const Wire__Node *node, const Wire__NodeFacts *facts);
bool apply_hardware_ignore(struct apply *apply, Wire__Node *node, const char *parts);

/* Whether the volume may become the disk witness; refuses if not. */
bool apply_witness_may_be(struct apply *apply, const Wire__Volume *volume);
void apply_witness_choose(struct apply *apply, uint64_t volume, bool is_wanted);
/* Whether the disk witness lets the volume go offline; refuses if not. */
bool apply_witness_can_spare(struct apply *apply, const Wire__Volume *volume);
/* Records a WentAlone that names the disk witness. */
void apply_witness_won(struct apply *apply, const Wire__Node *loser);

#endif
