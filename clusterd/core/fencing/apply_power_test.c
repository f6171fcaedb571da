/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Power tests of a node: their conditions, and their results. */
#include "clusterd/core/fencing/power_test.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/text.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/fencing/disarm.h"
#include "clusterd/core/fencing/isolation.h"
#include "clusterd/core/fencing/proof.h"
#include "clusterd/core/fencing/self_fence.h"
#include "clusterd/core/maintain/maintenance.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/vm/location_check.h"
#include "clusterd/core/volume/resize.h"
#include "clusterd/core/witness/disk_witness.h"
#include "messages/cluster.h"
#include "messages/fence.h"
#include "messages/maintain.h"
#include "messages/soak.h"
#include "messages/witness.h"
#include "wire/limits.h"
#include "wire/message.h"
#include "wire/soak.h"

/* The size of a message that quotes a device. */
enum { SAID_MAX = 2 * WIRE_TEXT_MAX };

bool power_test_is_asked(const struct state *state, const Wire__Operation *op)
{
	const Wire__Node *node = state_node(state, op->node);

	return op->kind == WIRE__OPERATION__KIND__SWITCH_TEST &&
	       op->outcome == WIRE__OPERATION__OUTCOME__RUNNING && node && node->rehearsal &&
	       node->rehearsal->op == op->id && !node->rehearsal->told_ms;
}

const Wire__Node *power_test_in_doubt(const struct state *state)
{
	for (size_t i = 0; i < state_running_count(state); i++) {
		const Wire__Operation *op = state_running_at(state, i);
		const Wire__Node *node = state_node(state, op->node);

		if (op->kind == WIRE__OPERATION__KIND__SWITCH_TEST && node && node->rehearsal &&
		    !node->rehearsal->gone && node->incarnation == op->incarnation)
			return node;
	}
	return NULL;
}

bool power_test_may_hit_vm(const struct state *state, uint32_t node)
{
	const Wire__Soak *soak = state_cluster(state)->soak;

	if (!soak || !record_has_node(soak->cut, soak->n_cut, node))
		return node_may_hold_managed(state, node);
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (!vm->unmanaged && !soak_owns(soak->uuid, vm->uuid) &&
		    (vm_holds(vm, node) ||
		     (location_check_doubted(state, 0, vm) & vm_phase_bit(node))))
			return true;
	}
	return false;
}

static void power_test_store_node(struct apply *apply, Wire__Node *node)
{
	state_put(apply->state, WIRE__TABLE__TABLE_NODE, node->id, &node->base, apply->update);
	record_free(node);
}

/* ------------------------------------------------------------------ whether it may begin */

/* Only a volume's owner does such work, and would leave it half done. */
static bool is_at_work(const Wire__Volume *volume)
{
	for (size_t i = 0; i < volume->n_disks; i++)
		if (volume->disks[i]->state != WIRE__VOLUME_DISK__STATE__THERE)
			return true;
	return volume->state == WIRE__VOLUME__STATE__PENDING ||
	       volume->state == WIRE__VOLUME__STATE__MAINTENANCE || resize_is_wanted(volume);
}

static bool works_on_none(struct apply *apply, const Wire__Node *node)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(apply->state, WIRE__TABLE__TABLE_VOLUME, i);

		if (volume->owner != node->id || !is_at_work(volume))
			continue;
		apply_refuse(apply, WIRE__VERDICT__CODE__BUSY, MSG_POWER_TEST_OWNS_VOLUME,
			     node->name, volume->name, volume->name);
		return false;
	}
	return true;
}

/* A node without VMs may still copy the disks of those that run elsewhere. */
static bool backs_up_none(struct apply *apply, const Wire__Node *node)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);
		const Wire__BackupJob *job = backup_job(vm);

		if (!backup_is_at_work(job) || job->node != node->id)
			continue;
		apply_refuse(apply, WIRE__VERDICT__CODE__BUSY, MSG_SOAK_BACKUP_RUNS, node->name,
			     vm->name);
		return false;
	}
	return true;
}

static bool soak_may_cut(struct apply *apply, const char *uuid, const Wire__Node *node)
{
	const Wire__Soak *soak = state_cluster(apply->state)->soak;

	if (soak && soak->state == WIRE__SOAK__STATE__RUNNING && strcmp(soak->uuid, uuid) == 0 &&
	    record_has_node(soak->cut, soak->n_cut, (uint32_t)node->id))
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_SOAK_NOT_NAMED, node->name);
	return false;
}

static bool is_empty(struct apply *apply, const Wire__Node *node)
{
	const char *soak = apply->command->node_rehearse->soak;
	char why[SAID_MAX];

	if (node->state != WIRE__NODE__STATE__UP) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_POWER_TEST_NOT_UP,
			     node->name);
		return false;
	}
	if (*soak && !soak_may_cut(apply, soak, node))
		return false;
	if (!*soak && !node->witness && !node->drained) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_POWER_TEST_TAKES_VMS,
			     node->name, node->name);
		return false;
	}
	if (*soak ? apply_node_only_soaks(apply, node, MSG_POWER_TEST_CANNOT, why, sizeof(why))
		  : apply_node_idle(apply, node, MSG_POWER_TEST_CANNOT, why, sizeof(why)))
		return works_on_none(apply, node) && (!*soak || backs_up_none(apply, node));
	apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, "%s", why);
	return false;
}

static bool other_node_allows_test(struct apply *apply, const Wire__Node *other)
{
	if (other->state == WIRE__NODE__STATE__UP)
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_POWER_TEST_OTHER_DOWN,
		     other->name);
	return false;
}

static bool both_could_win_witness(struct apply *apply)
{
	const Wire__Volume *witness = witness_in_force(apply->state);
	_cleanup_(buf_free) struct buf why = { 0 };

	for (size_t i = 0; witness && i < state_cluster(apply->state)->n_voters; i++) {
		uint32_t voter = state_cluster(apply->state)->voters[i];

		if (witness_is_reached(apply->state, witness, voter, &why))
			continue;
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_WITNESS_ONE_SIDED,
			     node_name(apply->state, voter), witness->name, buf_str(&why));
		return false;
	}
	return true;
}

/* The quorum outlasts the test, whichever node goes off, unless that is the only voter. */
static bool others_are_well(struct apply *apply, const Wire__Node *node)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++)
		if (!other_node_allows_test(apply,
					    state_at(apply->state, WIRE__TABLE__TABLE_NODE, i)))
			return false;
	if (state_cluster(apply->state)->n_voters > 1 ||
	    !state_voter(apply->state, (uint32_t)node->id))
		return both_could_win_witness(apply);
	apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_POWER_TEST_ONLY_VOTER,
		     node->name);
	return false;
}

/* A soak cuts unattended for days, in which VMs may come and a device may be replaced. */
static bool soak_risks_vms(const struct apply *apply, const Wire__FenceTarget *target)
{
	const char *soak = apply->command->node_rehearse->soak;

	if (!*soak || target->switched_ms)
		return false;
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);

		if (!soak_owns(soak, vm->uuid))
			return true;
	}
	return false;
}

/* A device that was never tested, or is another machine's, is not told to cut any power. */
static const Wire__Fence *find_device(struct apply *apply, const Wire__Node *node,
				      const char *name)
{
	const Wire__Fence *fence = state_fence_named(apply->state, name);
	const Wire__FenceTarget *target = NULL;

	for (size_t i = 0; fence && i < fence->n_targets; i++)
		if (fence->targets[i]->node == node->id)
			target = fence->targets[i];
	if (!target)
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_POWER_TEST_NO_DEVICE,
			     node->name, name);
	else if (target->wrong_ms && target->unswitched_ms)
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_POWER_TEST_WRONG_DEVICE,
			     name, node->name, name);
	else if (target->wrong_ms || (!target->tested_ms && !target->unswitched_ms))
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_POWER_TEST_UNTESTED, name,
			     node->name, name, node->name);
	else if (soak_risks_vms(apply, target))
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_SOAK_UNSWITCHED, name,
			     node->name, node->name);
	else
		return fence;
	return NULL;
}

static bool has_watchdog(struct apply *apply, const Wire__Node *node)
{
	if (self_fence_has_lease(node))
		return true;
	if (node->self_fence && node->self_fence->why[0])
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE,
			     MSG_POWER_TEST_NO_WATCHDOG_FOR, node->name, node->self_fence->why);
	else
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_POWER_TEST_NO_WATCHDOG,
			     node->name);
	return false;
}

/* ------------------------------------------------------------------ it begins */

/* Counts one more when another node has booted, or was proven off. */
static uint64_t lives_of_others(const struct state *state, uint64_t node)
{
	uint64_t lives = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *other = state_at(state, WIRE__TABLE__TABLE_NODE, i);

		lives += other->id == node ? 0 : other->incarnation;
	}
	return lives;
}

static void power_test_begin(struct apply *apply, const Wire__Node *record,
			     const Wire__Fence *fence)
{
	Wire__Rehearsal rehearsal = WIRE__REHEARSAL__INIT;
	Wire__Node *node = record_copy(&record->base);
	Wire__Operation *op;

	apply->id = node->id;
	op = apply_fence_op(apply,
			    fence ? WIRE__OPERATION__KIND__SWITCH_TEST
				  : WIRE__OPERATION__KIND__RESET_TEST,
			    (uint32_t)node->id, apply->command->node, fence ? fence->id : 0, false,
			    apply->command->who);
	apply->op = op->id;
	record_free(op);
	rehearsal.op = apply->op;
	rehearsal.until_ms = apply->clock_ms + REHEARSAL_MS;
	rehearsal.told_ms = fence ? 0 : apply->clock_ms + 1;
	rehearsal.lives = lives_of_others(apply->state, node->id);
	rehearsal.text = (char *)(fence ? MSG_POWER_TEST_UNHEARD : "");
	record_message((ProtobufCMessage **)&node->rehearsal, &rehearsal.base);
	apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, (uint32_t)node->id,
			 fence ? MSG_POWER_TEST_BEGUN : MSG_POWER_TEST_RESET_BEGUN,
			 fence ? fence->name : MSG_POWER_TEST_WATCHDOG, apply->command->who);
	power_test_store_node(apply, node);
}

void apply_node_rehearse(struct apply *apply)
{
	const Wire__NodeRehearse *asked = apply->command->node_rehearse;
	const Wire__Node *node = state_node_named(apply->state, asked->name);
	/* No watchdog is starved below a soak's guests: it would be recorded as broken. */
	bool by_device = asked->device[0] || asked->soak[0];
	const Wire__Fence *fence = NULL;

	if (!node)
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH,
			     MSG_NODE_NO_SUCH, asked->name);
	else if (node->id == apply->command->node)
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_POWER_TEST_OWN_NODE,
			     node->name);
	else if (apply_cluster_allows_first(apply, CLUSTER_ASK_POWER_TEST) &&
		 is_empty(apply, node) && apply_cluster_allows(apply, CLUSTER_ASK_POWER_TEST) &&
		 others_are_well(apply, node) &&
		 (by_device ? (fence = find_device(apply, node, asked->device)) != NULL
			    : has_watchdog(apply, node)))
		power_test_begin(apply, node, fence);
}

/* ------------------------------------------------------------------ it goes on */

void apply_power_test_told(struct apply *apply, const Wire__Operation *op)
{
	const Wire__FenceResult *result = apply->command->fence_result;
	Wire__Node *node;

	if (!power_test_is_asked(apply->state, op)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_POWER_TEST_ANSWERED);
		return;
	}
	node = state_open(apply->state, WIRE__TABLE__TABLE_NODE, op->node);
	node->rehearsal->told_ms = apply->clock_ms + 1;
	node->rehearsal->off = result->off;
	node->rehearsal->ordered = apply_fence_was_told(result);
	record_text(&node->rehearsal->text, result->text);
	power_test_store_node(apply, node);
	/* Comes last: it replaces this record. */
	apply_op_marks(apply, op->id, result->marks, result->n_marks);
}

void apply_power_test_unheard(struct apply *apply, uint32_t executor)
{
	for (size_t i = 0; i < state_running_count(apply->state); i++) {
		const Wire__Operation *op = state_running_at(apply->state, i);
		Wire__Node *node;

		if (op->to != executor || !power_test_is_asked(apply->state, op))
			continue;
		node = state_open(apply->state, WIRE__TABLE__TABLE_NODE, op->node);
		node->rehearsal->told_ms = apply->clock_ms + 1;
		power_test_store_node(apply, node);
	}
}

/* Corosync misses a node later the more of them there are (doc/self-fencing.md). */
static uint64_t missed_within_ms(const struct state *state)
{
	return 10000 + 1500 * state_count(state, WIRE__TABLE__TABLE_NODE);
}

/* A device that reported the node off long before it went knows nothing about it. */
void apply_power_test_gone(struct apply *apply, Wire__Node *node)
{
	Wire__Rehearsal *rehearsal = node->rehearsal;

	rehearsal->gone = true;
	if (!rehearsal->off ||
	    apply->clock_ms < rehearsal->told_ms + missed_within_ms(apply->state))
		return;
	rehearsal->off = false;
	record_text(&rehearsal->text, MSG_POWER_TEST_SAID_EARLY);
}

void apply_power_test_on(struct apply *apply, uint32_t id, bool ok)
{
	Wire__Node *node = state_open(apply->state, WIRE__TABLE__TABLE_NODE, id);

	node->rehearsal->ons++;
	node->rehearsal->on_ms = ok ? apply->clock_ms + 1 : 0;
	if (!ok && node->state != WIRE__NODE__STATE__UP)
		apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, id,
				 MSG_POWER_TEST_ON_REPEATED, apply->command->fence_result->text);
	power_test_store_node(apply, node);
}

/* ------------------------------------------------------------------ it is over */

/* The caller puts the record back. */
static void power_test_finish(struct apply *apply, Wire__Node *node, bool good, const char *text)
{
	if (apply_op_running(apply, node->rehearsal->op))
		apply_op_end(apply, node->rehearsal->op,
			     good ? WIRE__OPERATION__OUTCOME__DONE
				  : WIRE__OPERATION__OUTCOME__FAILED, "%s", text);
	apply_event_node(apply,
			 good ? WIRE__EVENT__SEVERITY__INFO : WIRE__EVENT__SEVERITY__ERROR,
			 (uint32_t)node->id, "%s", text);
	record_message((ProtobufCMessage **)&node->rehearsal, NULL);
}

static const char *device_name(const struct apply *apply, const Wire__Operation *op)
{
	const Wire__Fence *fence =
		op ? state_get(apply->state, WIRE__TABLE__TABLE_FENCE, op->device) : NULL;

	return fence ? fence->name : MSG_POWER_TEST_WATCHDOG;
}

/* How long the test took, by a wall clock, for people. */
static const char *power_test_duration(const struct apply *apply, const Wire__Operation *op,
				       char ret[TEXT_QUANTITY_SIZE])
{
	uint64_t now_ms = apply->command->time_ms;

	return text_format_ms(ret, op && now_ms > op->begun_ms ? now_ms - op->begun_ms : 0);
}

void apply_power_test_end(struct apply *apply, uint32_t id, const char *why)
{
	const Wire__Node *record = state_node(apply->state, id);
	Wire__Node *node;

	if (!record || !record->rehearsal)
		return;
	node = record_copy(&record->base);
	if (apply_op_running(apply, node->rehearsal->op))
		apply_op_end(apply, node->rehearsal->op, WIRE__OPERATION__OUTCOME__CANCELLED,
			     "%s", why);
	record_message((ProtobufCMessage **)&node->rehearsal, NULL);
	power_test_store_node(apply, node);
}

/* A device that was not told to act, as far as is known, has not failed. */
static void is_no_proof(struct apply *apply, const Wire__Rehearsal *rehearsal,
			const Wire__Operation *op, const char *why)
{
	if (op && rehearsal->ordered)
		apply_fence_switched(apply, op, false, why);
}

static void power_test_judge_switch(struct apply *apply, Wire__Node *node,
				    const Wire__Operation *op)
{
	const Wire__Rehearsal *rehearsal = node->rehearsal;
	bool good = rehearsal->off && !rehearsal->left;
	char text[SAID_MAX], time[TEXT_QUANTITY_SIZE];

	if (good) {
		apply_fence_switched(apply, op, true, rehearsal->text);
		snprintf(text, sizeof(text), MSG_POWER_TEST_GOOD, device_name(apply, op),
			 power_test_duration(apply, op, time));
	} else if (rehearsal->left) {
		is_no_proof(apply, rehearsal, op, MSG_POWER_TEST_NODE_SHUT_DOWN);
		snprintf(text, sizeof(text), MSG_POWER_TEST_CLEAN, device_name(apply, op));
	} else {
		is_no_proof(apply, rehearsal, op, rehearsal->text);
		snprintf(text, sizeof(text), MSG_POWER_TEST_UNCONFIRMED, device_name(apply, op),
			 rehearsal->text);
	}
	power_test_finish(apply, node, good, text);
}

/*
 * Decides whether the watchdog reset the node: a person can boot a machine, too, and so can its
 * fence device.
 */
static void was_reset(struct apply *apply, Wire__Node *node, const Wire__Operation *op)
{
	const Wire__Rehearsal *rehearsal = node->rehearsal;
	bool late = apply->clock_ms >= rehearsal->told_ms + RESETS_MS;
	bool alone = !rehearsal->ons && !rehearsal->left && !late;
	char text[SAID_MAX], time[TEXT_QUANTITY_SIZE];

	if (alone) {
		node->reset_ms = apply->command->time_ms;
		node->unreset_ms = 0;
	}
	if (alone)
		snprintf(text, sizeof(text), MSG_POWER_TEST_RESET,
			 power_test_duration(apply, op, time));
	else
		snprintf(text, sizeof(text), MSG_POWER_TEST_NO_RESET,
			 rehearsal->left  ? MSG_POWER_TEST_SHUT_DOWN
			 : rehearsal->ons ? MSG_POWER_TEST_SWITCHED_ON
					  : MSG_POWER_TEST_BOOTED,
			 power_test_duration(apply, op, time));
	power_test_finish(apply, node, alone, text);
}

void apply_power_test_back(struct apply *apply, Wire__Node *node, bool has_booted)
{
	const Wire__Operation *op;

	if (!node->rehearsal)
		return;
	op = state_operation(apply->state, node->rehearsal->op);
	if (!has_booted)
		power_test_finish(apply, node, false, MSG_POWER_TEST_RAN_ON);
	else if (op && op->kind == WIRE__OPERATION__KIND__RESET_TEST)
		was_reset(apply, node, op);
	else if (op)
		power_test_judge_switch(apply, node, op);
	else
		record_message((ProtobufCMessage **)&node->rehearsal, NULL);
}

/* All were up when it began: has another node gone off since? */
static bool other_went(const struct apply *apply, const Wire__Node *node)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *other = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);

		if (other->id != node->id && other->state != WIRE__NODE__STATE__UP &&
		    other->state != WIRE__NODE__STATE__DAEMON_DOWN)
			return true;
	}
	return lives_of_others(apply->state, node->id) != node->rehearsal->lives;
}

/* The node has been up all the time. */
static void ran_on(struct apply *apply, Wire__Node *node, const Wire__Operation *op)
{
	const Wire__Rehearsal *rehearsal = node->rehearsal;
	char text[SAID_MAX];

	if (op && op->kind == WIRE__OPERATION__KIND__RESET_TEST) {
		node->reset_ms = 0;
		node->unreset_ms = apply->command->time_ms;
		snprintf(text, sizeof(text), MSG_POWER_TEST_NEVER_RESET);
	} else if (rehearsal->off) {
		snprintf(text, sizeof(text),
			 MSG_POWER_TEST_OTHER_MACHINE, device_name(apply, op),
			 rehearsal->on_ms ? MSG_POWER_TEST_ON_AGAIN : MSG_POWER_TEST_OFF_NOW);
		apply_fence_elsewhere(apply, op, MSG_POWER_TEST_HIT_OTHER);
	} else if (op && other_went(apply, node)) {
		snprintf(text, sizeof(text), MSG_POWER_TEST_OTHER_WENT, device_name(apply, op));
		apply_fence_elsewhere(apply, op, MSG_POWER_TEST_MAY_HAVE_HIT);
	} else {
		is_no_proof(apply, rehearsal, op, rehearsal->text);
		snprintf(text, sizeof(text), MSG_POWER_TEST_NOT_OFF, device_name(apply, op),
			 rehearsal->text, rehearsal->ordered ? "" : MSG_POWER_TEST_AGAIN);
	}
	power_test_finish(apply, node, false, text);
}

static const char *away_text(const Wire__Node *node)
{
	const Wire__Rehearsal *rehearsal = node->rehearsal;

	if (node->state == WIRE__NODE__STATE__DAEMON_DOWN)
		return MSG_POWER_TEST_DAEMON_DOWN;
	if (rehearsal->on_ms)
		return MSG_POWER_TEST_NOT_BACK;
	if (node->state != WIRE__NODE__STATE__OFF && !rehearsal->off)
		return MSG_POWER_TEST_UNKNOWN;
	return rehearsal->ons ? MSG_POWER_TEST_STAYS_OFF : MSG_POWER_TEST_STILL_OFF;
}

static void stays_away(struct apply *apply, Wire__Node *node)
{
	bool on = node->rehearsal->on_ms != 0;
	const char *text = away_text(node);

	power_test_finish(apply, node, false, text);
	if (node->state != WIRE__NODE__STATE__DAEMON_DOWN)
		apply_incident_away(apply, node, text, on);
}

/* The node has left the ring, and its device reports it off: that proves as much as in earnest. */
static void power_test_prove_off(struct apply *apply, const Wire__Node *node)
{
	const Wire__Rehearsal *rehearsal = node->rehearsal;
	const Wire__Operation *record = state_operation(apply->state, rehearsal->op);
	_cleanup_(wire_freep) Wire__Operation *op = record ? record_copy(&record->base) : NULL;
	char how[WIRE_TEXT_MAX];

	if (!op || !rehearsal->off || node->state != WIRE__NODE__STATE__LOST ||
	    node->incarnation != op->incarnation || node_is_beating(apply->state, node)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_FENCE_NODE_MOVED_ON);
		return;
	}
	snprintf(how, sizeof(how), "%s", rehearsal->text);
	/* A node that was shut down in order was not powered off by the device. */
	op->status_only = rehearsal->left;
	apply_proof(apply, &(struct proof){ PROOF_DEVICE, (uint32_t)node->id, how, op });
}

void apply_rehearsal_step(struct apply *apply)
{
	const Wire__RehearsalStep *step = apply->command->rehearsal_step;
	const Wire__Node *record = state_node(apply->state, step->node);
	const Wire__Operation *op;
	Wire__Node *node;

	if (!record || !record->rehearsal || record->rehearsal->op != step->op) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_POWER_TEST_OVER);
		return;
	}
	if (step->gone) {
		power_test_prove_off(apply, record);
		return;
	}
	node = record_copy(&record->base);
	op = state_operation(apply->state, step->op);
	if (node->state == WIRE__NODE__STATE__UP)
		ran_on(apply, node, op);
	else
		stays_away(apply, node);
	power_test_store_node(apply, node);
}
