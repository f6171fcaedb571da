/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One node goes on alone (force.h): the records describe some earlier time, and the present is
 * unknown. Each kind of record is left as what this one log can vouch for.
 *
 * Why no VM runs twice for it. Before, a VM could be only where Vm.maybe said, and that was true as
 * long as no node could add to it without this log. Now others can have: so maybe, which says which
 * nodes may hold a VM *and that all others do not*, would claim what is not known, and it is
 * emptied. No node is let off by that. In its place the VM is looked for as one that was not the
 * cluster's (clusterd/core/vm/location_check.h), and it is started only when each node on record
 * that has libvirt, those of the old maybe among them, has said since by commit, from its present
 * daemon, that it is not there, or has been proven off after that. These are the two proofs by
 * which a node leaves maybe, asked of more nodes, and later. A right that was given before does not
 * count any more, by its generation, nor does any word of a daemon from before, by its boot id; a
 * kernel that boots anew proves nothing about VMs, as its predecessor is unknown. The one other way
 * is an administrator's vm accept. The records cannot know a node that was added after this log
 * ended: clusterd(8) says what to do about those.
 *
 * A VM that is found is taken over as it is, and never shut down for being unwanted by records that
 * may be days old. For a VM that may be out there, no power is cut: devices are asked, not told.
 *
 * Saved memory is void, as the VM may have run since. Its file stays: others may need it.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/digest.h"
#include "base/mem.h"
#include "clusterd/core/backup/apply_backup.h"
#include "clusterd/core/cluster/force_jump.h"
#include "clusterd/core/keys/rekey.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/cluster_clock.h"
#include "clusterd/core/vm/disk_pause.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "messages/cluster.h"

#define PHASE(x) WIRE__VM__PHASE__##x

/*
 * More than the longest window of the budget of fencing; and than the disks that any cluster makes.
 * The balancer's pause, holds and probations leap with the clock, or they would end early.
 */
enum { CLOCK_LEAP_MS = 2 * 86400 * 1000, DISKS_LEAP = 1 << 24, EARLIER_MAX = 8 };

/* ------------------------------------------------------------------ nodes */

static void void_facts(Wire__Node *node, const char *why)
{
	if (!node->facts)
		return;
	node->facts->agent_ok = node->facts->no_libvirt = false;
	record_text(&node->facts->agent_reason, why);
}

/*
 * Neither its kernel nor its daemon are known: the next ones it reports with are the first. It is
 * never OFF: that was proven of a time that is over.
 */
static void void_node(struct apply *apply, const Wire__Node *record)
{
	const Wire__Force *force = apply->command->force;
	Wire__Node *node = apply_edit_node(apply, record->id);
	bool self = node->id == force->node;

	node->last_up_ms = node->state == WIRE__NODE__STATE__UP ? force->last_ms
								: node->last_up_ms;
	node->state = self ? WIRE__NODE__STATE__DAEMON_DOWN : WIRE__NODE__STATE__LOST;
	node->since_ms = apply->command->time_ms;
	node->incarnation += FORCE_JUMP;
	record_text(&node->kernel_boot_id, "");
	node->boot_id = 0;
	node->disk_id = self ? force->disk_id : 0;
	node->freeze_ms = node->proven = 0;
	node->shut_down = false;
	record_texts(&node->n_new_links, &node->new_links, NULL, 0);
	node->pulse = 0;
	if (node->crashes)
		node->well_ms += CLOCK_LEAP_MS;
	node->told_agent = false;
	/* The node may not have held that lease to the end: its silence proves nothing. */
	record_message((ProtobufCMessage **)&node->self_fence, NULL);
	record_message((ProtobufCMessage **)&node->rehearsal, NULL);
	record_text(&node->reason, self ? MSG_NODE_FORCED_NOT_STARTED : MSG_NODE_FORCED_NOT_SEEN);
	record_text(&node->held_back, "");
	record_text(&node->left_out, "");
	if (!node->replaced)
		record_text(&node->leaving, "");
	void_facts(node, MSG_NODE_FORCED_NO_FACTS);
	apply_commit(apply, node);
}

/* ------------------------------------------------------------------ VMs */

/* The VM's memory was in a file, or on the way into one or out of it. */
static bool was_saved(const Wire__Vm *vm)
{
	return vm->phase == PHASE(SAVING) || vm->phase == PHASE(SAVED) ||
	       vm->phase == PHASE(RESTORING);
}

/*
 * Given up, it is looked for and taken over where it runs, but not started: without its memory only
 * an administrator may want that.
 */
static bool vm_stays_failed(const Wire__Vm *vm)
{
	return vm->phase == PHASE(FAILED) ||
	       (was_saved(vm) && vm->wanted != WIRE__VM__WANTED__STOPPED &&
		!vm->cold_start_on_lost_save);
}

static void void_image(struct apply *apply, Wire__Vm *vm, bool given_up)
{
	if (!vm->image[0])
		return;
	if (given_up)
		record_textf(&vm->detail, MSG_CLUSTER_FORCED_MEMORY_VOID, vm->name);
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_CLUSTER_FORCED_MEMORY_FILE,
		       vm->image);
	record_text(&vm->image, "");
}

static void void_vm(struct apply *apply, const Wire__Vm *record)
{
	Wire__Vm *vm = apply_edit_vm(apply, record->id);
	bool given_up = vm_stays_failed(vm);

	apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED, MSG_CLUSTER_FORCED_OUTCOME);
	if (vm->phase != PHASE(FAILED))
		record_text(&vm->detail, "");
	void_image(apply, vm, given_up);
	apply_carries_void(vm);
	apply_backup_drop(apply, vm, MSG_CLUSTER_FORCED_OUTCOME);
	apply_snapshots_void(apply, vm);
	if (vm->owner && !was_saved(vm))
		vm->last_node = vm->owner;
	vm->owner = vm->from = vm->to = 0;
	while (vm->n_maybe)
		vm_release(vm, vm->maybe[0]->node);
	vm->generation += FORCE_JUMP;
	vm->phase = given_up ? PHASE(FAILED) : PHASE(OFF);
	vm->since_ms = apply->command->time_ms;
	vm->force = vm->cancel = vm->unpause = vm->overdue = false;
	vm->action = WIRE__VM__ACTION__NO_ACTION;
	vm->action_op = 0;
	vm->tries = 0;
	vm->tried_nodes = 0;
	if (vm->held_on)
		vm->held_ms += CLOCK_LEAP_MS;
	apply_starts_forget(vm);
	apply_vm_order_reset(vm);
	vm->seen = WIRE__VM__SEEN__NOTHING;
	record_text(&vm->seen_reason, "");
	vm->freeze = WIRE__VM__FREEZE__THAWED;
	location_check_begin(vm, apply->index);
	apply_commit(apply, vm);
}

void apply_force_found(struct apply *apply, Wire__Vm *vm)
{
	const Wire__Forced *forced = state_cluster(apply->state)->forced;
	const char *reason = apply->command->vm_report->pause_reason;
	bool paused = reason[0] && !disk_pause_by_disk(reason);
	Wire__Vm__Wanted wanted = paused ? WIRE__VM__WANTED__PAUSED : WIRE__VM__WANTED__RUNNING;

	/* A request made since then takes precedence. */
	if (!forced || vm->look != forced->index || vm->is_template)
		return;
	if (vm->wanted == wanted || (paused && vm->wanted != WIRE__VM__WANTED__STOPPED))
		return;
	vm->wanted = wanted;
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_CLUSTER_FORCED_VM_FOUND,
		       paused ? "paused" : "running");
}

/* ------------------------------------------------------------------ the rest */

/* Operations of VMs have ended with these. A job may still run, and otherwise falls silent. */
static void void_operations(struct apply *apply)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(apply->state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->outcome == WIRE__OPERATION__OUTCOME__RUNNING && !op->job)
			apply_op_end(apply, op->id, WIRE__OPERATION__OUTCOME__FAILED,
				     MSG_CLUSTER_FORCED_OUTCOME);
	}
}

/* A device that is known to switch another machine stays known for it. */
static void void_fence(struct apply *apply, const Wire__Fence *record)
{
	Wire__Fence *fence = apply_edit_fence(apply, record->id);

	fence->tested_ms = 0;
	fence->silent_to = 0;
	fence->test_node = 0;
	record_text(&fence->test_result, "");
	for (size_t i = 0; i < fence->n_targets; i++) {
		Wire__FenceTarget *target = fence->targets[i];

		target->n_told = 0;
		target->told_asked = false;
		target->tested_ms = target->failed_ms = 0;
		target->switched_ms = 0;
		if (!target->wrong_ms)
			target->unswitched_ms = 0;
	}
	apply_commit(apply, fence);
}

/*
 * Other disks may have been made after this log ended, and wishes have come true: no new one gets
 * the number of one of them. Nor if a backup is restored twice: so the uuid counts.
 */
static void leap_disks(struct apply *apply, Wire__Volume *volume)
{
	const char *uuid = apply->command->force->cluster;
	uint32_t leap = DISKS_LEAP + (uint32_t)(digest_bytes(uuid, strlen(uuid)) % DISKS_LEAP);

	volume->grow += leap;
	volume->grown += leap;
	volume->last_disk += leap;
}

/*
 * No record named these files when the log ended: they stay leftovers, but are looked for anew. A
 * volume that was to be made may have been made since, and be full by now: so none is made.
 */
static void void_volume(struct apply *apply, const Wire__Volume *record)
{
	Wire__Volume *volume = apply_edit_volume(apply, record->id);

	for (size_t i = 0; i < volume->n_leftovers; i++)
		volume->leftovers[i]->absent = volume->leftovers[i]->failed = 0;
	volume->state = WIRE__VOLUME__STATE__OFFLINE;
	volume->format = WIRE__VOLUME__FORMAT__NO_FORMAT;
	record_text(&volume->refusal, "");
	if (lvm_disks_are_all(volume))
		leap_disks(apply, volume);
	apply_put(apply, volume);
}

static uint64_t other_nodes(struct apply *apply)
{
	uint64_t nodes = 0;

	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);

		nodes |= vm_phase_bit((uint32_t)node->id);
	}
	return nodes & ~vm_phase_bit(apply->command->force->node);
}

/* Nodes of any of them may still come back: what this one was forced from, and those before. */
static size_t list_earlier(const Wire__Forced *forced, char *ret_earlier[EARLIER_MAX])
{
	size_t n = 0, skip;

	if (!forced)
		return 0;
	skip = forced->n_earlier == EARLIER_MAX;
	for (size_t i = skip; i < forced->n_earlier; i++)
		ret_earlier[n++] = forced->earlier[i];
	ret_earlier[n++] = forced->before;
	return n;
}

/* The budget of fencing begins anew: the clock goes on where no power-off of before counts. */
static void begin_cluster(struct apply *apply)
{
	const Wire__Force *force = apply->command->force;
	Wire__Cluster *cluster = apply_edit_cluster(apply);
	Wire__Forced forced = WIRE__FORCED__INIT;
	char *earlier[EARLIER_MAX];

	forced.index = apply->index;
	forced.last = state_index(apply->state);
	forced.last_ms = force->last_ms;
	forced.time_ms = apply->command->time_ms;
	forced.who = apply->command->who;
	forced.before = force->before;
	forced.earlier = earlier;
	forced.n_earlier = list_earlier(cluster->forced, earlier);
	forced.restore = force->restore;
	forced.node = force->node;
	forced.unheard = other_nodes(apply);
	record_message((ProtobufCMessage **)&cluster->forced, &forced.base);
	record_text(&cluster->uuid, force->cluster);
	cluster->voters_index = apply->index;
	record_nodes(&cluster->n_voters, &cluster->voters, &force->node, 1);
	free(cluster->voter_disks);
	cluster->voter_disks = mem_dup(&force->disk_id, sizeof(force->disk_id));
	cluster->n_voter_disks = 1;
	record_message((ProtobufCMessage **)&cluster->disarm, NULL);
	cluster->clock_ms += CLOCK_LEAP_MS;
	if (cluster->balance_pause)
		cluster->balance_pause->until_ms += CLOCK_LEAP_MS;
	cluster->clock_entry = apply->index;
	apply_commit(apply, cluster);
}

static void announce_force(struct apply *apply)
{
	const Wire__Force *force = apply->command->force;

	apply_event(apply, WIRE__EVENT__SEVERITY__ERROR, 0, "cluster", MSG_CLUSTER_FORCED,
		    node_name(apply->state, force->node), apply->command->who,
		    force->restore ? MSG_CLUSTER_FORCED_FROM_BACKUP : "", state_index(apply->state),
		    force->cluster, force->before);
}

/*
 * A log has no gaps. So no leader appended this entry: it was written into a store that was not in
 * use.
 */
static bool index_leaps(const struct apply *apply)
{
	return apply->index >= state_index(apply->state) + FORCE_JUMP;
}

static bool force_is_valid(const struct apply *apply)
{
	const Wire__Force *force = apply->command->force;
	const Wire__Cluster *cluster = state_cluster(apply->state);

	return index_leaps(apply) && force->disk_id && force->cluster[0] &&
	       state_node(apply->state, force->node) &&
	       strcmp(force->before, cluster->uuid) == 0 &&
	       strcmp(force->cluster, cluster->uuid) != 0;
}

void apply_force(struct apply *apply)
{
	if (!force_is_valid(apply)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_CLUSTER_FORCE_IN_LOG);
		return;
	}
	begin_cluster(apply);
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++)
		void_vm(apply, state_at(apply->state, WIRE__TABLE__TABLE_VM, i));
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++)
		void_node(apply, state_at(apply->state, WIRE__TABLE__TABLE_NODE, i));
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_FENCE); i++)
		void_fence(apply, state_at(apply->state, WIRE__TABLE__TABLE_FENCE, i));
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VOLUME); i++)
		void_volume(apply, state_at(apply->state, WIRE__TABLE__TABLE_VOLUME, i));
	/* Rights to them were by keys of the cluster before. */
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);

		apply_volumes_forget(apply, (uint32_t)node->id);
	}
	void_operations(apply);
	apply_incidents_void(apply);
	apply_maintenance_cancel(apply);
	/* The nodes' files are not those of the time of a backup. */
	if (state_cluster(apply->state)->forced->restore && rekey_of(apply->state))
		state_del(apply->state, WIRE__TABLE__TABLE_SETTING, REKEY_RECORD, apply->update);
	announce_force(apply);
}

void apply_force_heard(struct apply *apply, uint32_t node)
{
	const Wire__Cluster *record = state_cluster(apply->state);
	Wire__Cluster *cluster;

	if (!record->forced || !(record->forced->unheard & vm_phase_bit(node)))
		return;
	cluster = apply_edit_cluster(apply);
	cluster->forced->unheard &= ~vm_phase_bit(node);
	if (!cluster->forced->unheard)
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster",
			    MSG_CLUSTER_FORCED_COMPLETE);
	apply_commit(apply, cluster);
}
