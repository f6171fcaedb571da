/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes incidents: how a node was lost or not well, and an administrator's answer. */
#include "clusterd/core/fencing/incident.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/balance/apply_balance.h"
#include "clusterd/core/fencing/disarm.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/cluster_clock.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record_messages.h"
#include "clusterd/core/survive/apply_timing.h"
#include "clusterd/core/volume/stranded.h"
#include "clusterd/core/volume/volume.h"
#include "messages/fence.h"
#include "messages/survive.h"
#include "wire/limits.h"
#include "wire/message.h"
#include "wire/utf8.h"

enum { TEXT_KEPT = 298, TELLS_WITHIN_MS = 60000 };

static size_t list_max(const char *field)
{
	return wire_list_max(&wire__incident__descriptor, field);
}

static void close_incident(struct apply *apply, Wire__Incident *incident)
{
	state_put(apply->state, WIRE__TABLE__TABLE_INCIDENT, incident->id, &incident->base,
		  apply->update);
	record_free(incident);
}

static uint64_t incident_age_ms(const struct apply *apply, const Wire__Incident *incident)
{
	return apply->clock_ms > incident->clock_ms ? apply->clock_ms - incident->clock_ms : 1;
}

/* A sentence of an agent may be long, and there may be many. */
static void keep_text(const struct apply *apply, char **field, const char *text)
{
	_cleanup_(freep) char *kept = record_keep_text(text, feature_level(apply->state));

	/* A message is short, and none any more if it is cut. */
	if (!message_any(kept, strlen(kept)))
		kept[wire_text_fit(kept, TEXT_KEPT)] = '\0';
	wire_text_line(kept);
	record_text(field, kept);
}

/* ------------------------------------------------------------------ it begins */

static bool is_lesser(const Wire__Incident *incident)
{
	return incident->kind != WIRE__INCIDENT__KIND__LOST;
}

static void incident_add_vm(Wire__Incident *incident, const Wire__Vm *vm)
{
	Wire__IncidentVm *row;

	if (incident->n_vms == list_max("vms")) {
		incident->vms_more++;
		return;
	}
	row = wire_new(&wire__incident_vm__descriptor);
	row->vm = vm->id;
	wire_set(&row->name, vm->name);
	incident->vms = mem_resize(incident->vms, incident->n_vms + 1, sizeof(*incident->vms));
	incident->vms[incident->n_vms++] = row;
}

/*
 * The oldest one that is over; there are never as many open ones as nodes and more, or as nodes'
 * ways to volumes. Lesser ones and others are counted apart.
 */
static void forget_oldest_incident(struct apply *apply, bool lesser)
{
	size_t all = state_count(apply->state, WIRE__TABLE__TABLE_INCIDENT), n = 0;

	for (size_t i = 0; i < all; i++)
		n += is_lesser(state_at(apply->state, WIRE__TABLE__TABLE_INCIDENT, i)) == lesser;
	for (size_t i = 0; n > INCIDENTS_MAX && i < all; i++) {
		const Wire__Incident *incident =
			state_at(apply->state, WIRE__TABLE__TABLE_INCIDENT, i);

		/* With twice as many, even those whose VMs do not run yet are dropped. */
		if (is_lesser(incident) != lesser || incident->end == WIRE__INCIDENT__END__OPEN ||
		    (n <= 2 * INCIDENTS_MAX && !incident_is_over(apply->state, incident)))
			continue;
		state_del(apply->state, WIRE__TABLE__TABLE_INCIDENT, incident->id, apply->update);
		return;
	}
}

static uint64_t next_id(const struct state *state)
{
	size_t n = state_count(state, WIRE__TABLE__TABLE_INCIDENT);
	uint64_t id = 0;

	if (n)
		id = state_id_at(state, WIRE__TABLE__TABLE_INCIDENT, n - 1);
	return id + 1;
}

/*
 * missing_ms: for how long it has been so. With a volume, only VMs that have a disk there are
 * listed.
 */
static Wire__Incident *incident_create(struct apply *apply, Wire__Incident__Kind kind,
				       const Wire__Node *node, const Wire__Volume *volume,
				       uint64_t missing_ms)
{
	Wire__Incident *incident = wire_new(&wire__incident__descriptor);

	incident->kind = kind;
	incident->volume = volume ? volume->id : 0;
	incident->id = next_id(apply->state);
	incident->node = (uint32_t)node->id;
	wire_set(&incident->name, node->name);
	incident->incarnation = node->incarnation;
	if (missing_ms > apply->clock_ms || missing_ms > apply->command->time_ms)
		missing_ms = 0;
	incident->lost_ms = apply->command->time_ms - missing_ms;
	incident->clock_ms = apply->clock_ms - missing_ms;
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(apply->state, WIRE__TABLE__TABLE_VM, i);

		if (!vm->unmanaged && vm_holds(vm, (uint32_t)node->id) &&
		    (!volume || volume_has_disk_of(volume, vm)))
			incident_add_vm(incident, vm);
	}
	apply_timing_keep_forecast(apply, incident);
	return incident;
}

static void incident_store_new(struct apply *apply, Wire__Incident *incident)
{
	bool lesser = is_lesser(incident);

	close_incident(apply, incident);
	forget_oldest_incident(apply, lesser);
	/* On record, for else each daemon would measure by a clock that is late by another time. */
	cluster_clock_begin(apply->state, apply->clock_ms, state_cluster(apply->state)->clock_entry,
			    apply->update);
}

/* When a node that was powered off for it lost its volume, by the cluster's clock; else 0. */
static uint64_t stranded_since_ms(const struct apply *apply, const Wire__Node *node)
{
	const Wire__Incident *loss = NULL;

	if (node->stranded && node->stranded->op)
		loss = incident_open(apply->state, (uint32_t)node->id,
				     WIRE__INCIDENT__KIND__STORAGE_LOST, node->stranded->volume);
	return loss ? loss->clock_ms : 0;
}

/* The record still has the node's state before it was lost. */
static void begin_inquiry(const struct apply *apply, Wire__Incident *incident, bool was_ordered)
{
	const Wire__Node *node = state_node(apply->state, incident->node);

	if (!apply_has(apply, FEATURE_INQUIRY))
		return;
	wire_set(&incident->boot, node->kernel_boot_id);
	incident->booted_ms = node->booted_ms ?: node->since_ms;
	incident->ordered = was_ordered || stranded_was_ordered_off(node);
}

/* is_away: the node did not fail now, but stays away after a test or was found off by a call. */
static void begin_loss(struct apply *apply, const Wire__Node *node, const char *reason,
		       uint64_t missing_ms, bool is_away)
{
	uint64_t stranded_ms = stranded_since_ms(apply, node);
	_cleanup_(freep) char *order = apply_ordered_off_reason(apply, node);
	Wire__Incident *incident;

	apply_ordered_off_gone(apply, node);
	apply_ordered_off_other_lost(apply, node);
	/*
	 * A power test wants the node to be away (power_test.h). Or it was seen in the ring for a
	 * moment, and did not speak: that is still the same incident.
	 */
	if (node->rehearsal ||
	    incident_open(apply->state, (uint32_t)node->id, WIRE__INCIDENT__KIND__LOST, 0))
		return;
	apply_stranded_gone(apply, node);
	apply_incident_end(apply, (uint32_t)node->id, WIRE__INCIDENT__END__WENT_ON, reason);
	incident = incident_create(apply, WIRE__INCIDENT__KIND__LOST, node, NULL, missing_ms);
	if (stranded_ms && stranded_ms < incident->clock_ms)
		incident->notice_ms += incident->clock_ms - stranded_ms;
	record_text(&incident->reason, order ?: reason);
	/* The record still has the node's state before it was lost. */
	incident->excused = disarm_left_ms(apply->state, apply->clock_ms) != 0 ||
			    node->shut_down ||
			    state_node(apply->state, (uint32_t)node->id)->state ==
				    WIRE__NODE__STATE__LEFT;
	if (!is_away)
		begin_inquiry(apply, incident, order || stranded_ms);
	incident_store_new(apply, incident);
}

void apply_incident_begin(struct apply *apply, const Wire__Node *node, const char *reason,
			  uint64_t missing_ms)
{
	begin_loss(apply, node, reason, missing_ms, false);
}

void apply_node_down(struct apply *apply)
{
	const Wire__NodeDown *down = apply->command->node_down;
	const Wire__Node *node = state_node(apply->state, down->node);
	Wire__Incident *incident;

	if (!node || node->incarnation != down->incarnation ||
	    !incident_of_down_is_due(apply->state, node)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_FENCE_NODE_MOVED_ON);
		return;
	}
	incident = incident_create(apply, WIRE__INCIDENT__KIND__DAEMON_DOWN, node, NULL,
				   down->down_ms);
	keep_text(apply, &incident->reason, node->reason);
	incident_store_new(apply, incident);
}

void apply_incident_storage(struct apply *apply, const Wire__Node *node, const Wire__Volume *volume,
			    uint64_t missing_ms)
{
	Wire__Incident *incident;

	if (incident_open(apply->state, (uint32_t)node->id, WIRE__INCIDENT__KIND__STORAGE_LOST,
			  volume->id))
		return;
	incident = incident_create(apply, WIRE__INCIDENT__KIND__STORAGE_LOST, node, volume,
				   missing_ms);
	incident->cut_ms = volume->wwid[0] ? incident_age_ms(apply, incident) : 0;
	record_textf(&incident->reason, MSG_INCIDENT_NO_VOLUME, volume->name);
	incident_store_new(apply, incident);
}

/* ------------------------------------------------------------------ it goes on */

static Wire__IncidentTry *try_like(Wire__Incident *incident, const char *device, bool asked)
{
	Wire__IncidentTry *row;

	for (size_t i = 0; i < incident->n_tries; i++)
		if (incident->tries[i]->asked == asked &&
		    strcmp(incident->tries[i]->device, device) == 0)
			return incident->tries[i];
	if (incident->n_tries == list_max("tries"))
		return NULL;
	row = wire_new(&wire__incident_try__descriptor);
	wire_set(&row->device, device);
	row->asked = asked;
	incident->tries = mem_resize(incident->tries, incident->n_tries + 1,
				     sizeof(*incident->tries));
	incident->tries[incident->n_tries++] = row;
	return row;
}

void apply_incident_tried(struct apply *apply, const Wire__Operation *op, bool off,
			  const char *text)
{
	const Wire__Incident *record = incident_of(apply->state, op->node);
	const Wire__Fence *fence = state_get(apply->state, WIRE__TABLE__TABLE_FENCE, op->device);
	Wire__Incident *incident;
	Wire__IncidentTry *row;

	if (!record || record->end != WIRE__INCIDENT__END__OPEN)
		return;
	incident = record_copy(&record->base);
	row = try_like(incident, fence ? fence->name : "", op->status_only);
	if (row) {
		row->last_ms = incident_age_ms(apply, incident);
		if (!row->times++)
			row->first_ms = op->clock_ms > incident->clock_ms
						? op->clock_ms - incident->clock_ms
						: 1;
		row->off = off;
		keep_text(apply, &row->text, text);
	}
	close_incident(apply, incident);
}

static void note_freed(struct apply *apply, const Wire__Incident *record)
{
	Wire__Incident *incident = record_copy(&record->base);
	bool news = false;

	for (size_t i = 0; i < incident->n_vms; i++) {
		Wire__IncidentVm *row = incident->vms[i];
		const Wire__Vm *vm = state_vm(apply->state, row->vm);

		if (row->free_ms || !vm || vm_holds(vm, incident->node))
			continue;
		row->free_ms = incident_age_ms(apply, incident);
		news = true;
	}
	if (news)
		close_incident(apply, incident);
	else
		record_free(incident);
}

void apply_incident_freed(struct apply *apply, uint32_t node)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_INCIDENT); i++) {
		const Wire__Incident *record =
			state_at(apply->state, WIRE__TABLE__TABLE_INCIDENT, i);

		if (record->node == node && record->end == WIRE__INCIDENT__END__OPEN)
			note_freed(apply, record);
	}
}

void apply_incident_proof(struct apply *apply, uint32_t node, const char *proof)
{
	const Wire__Incident *record =
		incident_open(apply->state, node, WIRE__INCIDENT__KIND__LOST, 0);
	Wire__Incident *incident;

	if (!record || !apply_has(apply, FEATURE_INCIDENT_PROOF))
		return;
	incident = record_copy(&record->base);
	keep_text(apply, &incident->proof, proof);
	incident->proof_ms = incident_age_ms(apply, incident);
	close_incident(apply, incident);
}

/* Is the incident open, or so young that what its node finds on its return belongs to it? */
static bool is_told_of(const struct apply *apply, const Wire__Incident *incident)
{
	return incident->end == WIRE__INCIDENT__END__OPEN ||
	       (incident->end == WIRE__INCIDENT__END__RETURNED &&
		incident->clock_ms + incident->end_ms + TELLS_WITHIN_MS > apply->clock_ms);
}

void apply_incident_vm_ended(struct apply *apply, uint64_t vm, uint32_t node)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_INCIDENT); i++) {
		const Wire__Incident *record =
			state_at(apply->state, WIRE__TABLE__TABLE_INCIDENT, i);

		for (size_t j = 0; record->node == node && is_told_of(apply, record) &&
				   j < record->n_vms; j++)
			if (record->vms[j]->vm == vm && !record->vms[j]->free_ms) {
				note_freed(apply, record);
				break;
			}
	}
}

void apply_incident_pulse(struct apply *apply, uint32_t node, const char *volume)
{
	const Wire__Incident *record = incident_of(apply->state, node);
	Wire__Incident *incident;

	if (!record || record->end != WIRE__INCIDENT__END__OPEN)
		return;
	incident = record_copy(&record->base);
	if (*volume)
		record_text(&incident->pulse, volume);
	incident->pulse_ms = *volume ? 0 : incident_age_ms(apply, incident);
	close_incident(apply, incident);
}

/* The VM's row, if the incident waits for the VM. Most starts belong to no incident. */
static Wire__IncidentVm *row_of(const Wire__Incident *incident, uint64_t vm)
{
	for (size_t i = 0; i < incident->n_vms; i++)
		if (incident->vms[i]->vm == vm && incident->vms[i]->free_ms &&
		    !incident->vms[i]->up_ms && !incident->vms[i]->stopped)
			return incident->vms[i];
	return NULL;
}

void apply_incident_runs(struct apply *apply, uint64_t vm, uint32_t node, bool boots)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_INCIDENT); i++) {
		const Wire__Incident *record =
			state_at(apply->state, WIRE__TABLE__TABLE_INCIDENT, i);
		Wire__Incident *incident;
		Wire__IncidentVm *row;

		if (record->end == WIRE__INCIDENT__END__FORCED || !row_of(record, vm))
			continue;
		incident = record_copy(&record->base);
		row = row_of(incident, vm);
		row->node = node;
		row->up_ms = incident_age_ms(apply, incident);
		if (apply_has(apply, FEATURE_OUTAGES)) {
			row->boots = boots;
			row->ready_ms = boots ? 0 : row->up_ms;
		}
		close_incident(apply, incident);
		apply_unrest_prolong(apply);
	}
}

void apply_incident_ready(struct apply *apply, uint64_t vm, bool is_timed)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_INCIDENT); i++) {
		const Wire__Incident *record =
			state_at(apply->state, WIRE__TABLE__TABLE_INCIDENT, i);
		Wire__Incident *incident;
		size_t at = 0;

		while (at < record->n_vms && !(record->vms[at]->vm == vm && record->vms[at]->boots))
			at++;
		if (at == record->n_vms)
			continue;
		incident = record_copy(&record->base);
		incident->vms[at]->boots = false;
		incident->vms[at]->ready_ms = is_timed ? incident_age_ms(apply, incident) : 0;
		close_incident(apply, incident);
	}
}

static void add_yielder(struct apply *apply, Wire__Incident *incident, const Wire__Vm *vm,
			uint64_t for_vm)
{
	Wire__IncidentYielder *row;

	if (incident->n_yielders == list_max("yielders")) {
		incident->yielders_more++;
		return;
	}
	row = wire_new(&wire__incident_yielder__descriptor);
	row->vm = vm->id;
	wire_set(&row->name, vm->name);
	row->for_vm = for_vm;
	row->begun_ms = incident_age_ms(apply, incident);
	incident->yielders = mem_resize(incident->yielders, incident->n_yielders + 1,
					sizeof(*incident->yielders));
	incident->yielders[incident->n_yielders++] = row;
}

void apply_incident_yields(struct apply *apply, const Wire__Vm *vm, uint64_t for_vm)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_INCIDENT); i++) {
		const Wire__Incident *record =
			state_at(apply->state, WIRE__TABLE__TABLE_INCIDENT, i);
		Wire__Incident *incident;

		if (record->end == WIRE__INCIDENT__END__FORCED || !row_of(record, for_vm))
			continue;
		incident = record_copy(&record->base);
		add_yielder(apply, incident, vm, for_vm);
		close_incident(apply, incident);
	}
}

void apply_incident_yielded(struct apply *apply, const Wire__Vm *vm, bool is_off)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_INCIDENT); i++) {
		const Wire__Incident *record =
			state_at(apply->state, WIRE__TABLE__TABLE_INCIDENT, i);
		Wire__Incident *incident;
		size_t at = record->n_yielders;

		while (at && record->yielders[at - 1]->vm != vm->id)
			at--;
		if (!at-- || record->yielders[at]->off_ms || !row_of(record, vm->yielded->vm))
			continue;
		incident = record_copy(&record->base);
		if (is_off)
			incident->yielders[at]->off_ms = incident_age_ms(apply, incident);
		else
			incident->yielders[at]->forced = true;
		close_incident(apply, incident);
	}
}

void apply_incident_stopped(struct apply *apply, uint64_t vm)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_INCIDENT); i++) {
		const Wire__Incident *record =
			state_at(apply->state, WIRE__TABLE__TABLE_INCIDENT, i);
		Wire__Incident *incident;

		if (!row_of(record, vm))
			continue;
		incident = record_copy(&record->base);
		row_of(incident, vm)->stopped = true;
		close_incident(apply, incident);
	}
}

/* ------------------------------------------------------------------ on again */

static void note_on(struct apply *apply, uint32_t node)
{
	Wire__Incident *incident = record_copy(&incident_of(apply->state, node)->base);

	incident->on_ms = incident_age_ms(apply, incident);
	close_incident(apply, incident);
}

void apply_incident_away(struct apply *apply, const Wire__Node *node, const char *text, bool on)
{
	begin_loss(apply, node, text, 0, true);
	if (node->state != WIRE__NODE__STATE__OFF)
		return;
	apply_incident_end(apply, (uint32_t)node->id, WIRE__INCIDENT__END__OFF, text);
	if (on)
		note_on(apply, (uint32_t)node->id);
}

void apply_incident_switch_on(struct apply *apply, const Wire__Node *node, const char *text)
{
	/* The last incident of a node that was shut down is about something else. */
	if (incident_of(apply->state, (uint32_t)node->id) && !node->shut_down)
		note_on(apply, (uint32_t)node->id);
	else
		apply_incident_away(apply, node, text, true);
}

void apply_power_on(struct apply *apply, const Wire__Fence *fence)
{
	const Wire__FenceBegin *begin = apply->command->fence_begin;
	const Wire__Node *node = state_node(apply->state, begin->node);
	Wire__Operation *op;

	if (!node->rehearsal &&
	    (node->state != WIRE__NODE__STATE__OFF ||
	     !incident_may_switch_on(apply->state, begin->node, apply->clock_ms))) {
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_INCIDENT_POWER_ON_STALE);
		return;
	}
	if (!node->rehearsal)
		note_on(apply, begin->node);
	apply->op = apply_op_begin(apply, WIRE__OPERATION__KIND__POWER_ON, NULL, begin->node,
				   begin->executor, MSG_INCIDENT_POWER_CUT);
	op = record_copy(&state_operation(apply->state, apply->op)->base);
	op->device = fence->id;
	op->incarnation = begin->incarnation;
	state_put(apply->state, WIRE__TABLE__TABLE_OPERATION, op->id, &op->base, apply->update);
	record_free(op);
	apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, begin->node, MSG_INCIDENT_POWER_ON,
			 fence->name, node_name(apply->state, begin->executor));
}

void apply_powered_on(struct apply *apply, const Wire__Operation *op, bool ok)
{
	const Wire__Node *node = state_node(apply->state, op->node);

	/* An earlier power test may have asked for it. */
	if (node && node->rehearsal && op->id > node->rehearsal->op)
		apply_power_test_on(apply, op->node, ok);
	else if (!ok && !(node && node->rehearsal))
		apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, op->node,
				 MSG_INCIDENT_STAYS_OFF, apply->command->fence_result->text);
}

/* ------------------------------------------------------------------ it ends */

static void end_one(struct apply *apply, const Wire__Incident *record, Wire__Incident__End end,
		    const char *text)
{
	Wire__Incident *incident = record_copy(&record->base);

	incident->end = end;
	incident->end_ms = incident_age_ms(apply, incident);
	incident->excused |= disarm_left_ms(apply->state, apply->clock_ms) != 0;
	keep_text(apply, &incident->text, text);
	close_incident(apply, incident);
}

void apply_incident_end(struct apply *apply, uint32_t node, Wire__Incident__End end,
			const char *text)
{
	bool speaks = end == WIRE__INCIDENT__END__RETURNED || end == WIRE__INCIDENT__END__BOOTED;

	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_INCIDENT); i++) {
		const Wire__Incident *record =
			state_at(apply->state, WIRE__TABLE__TABLE_INCIDENT, i);

		/* A node that speaks may still not reach a volume. */
		if (record->node == node && record->end == WIRE__INCIDENT__END__OPEN &&
		    !(record->kind == WIRE__INCIDENT__KIND__STORAGE_LOST && speaks))
			end_one(apply, record, end, text);
	}
}

static bool is_reached(const Wire__Volume *volume, uint32_t node)
{
	const Wire__VolumeMember *member = volume_member(volume, node);

	return member && member->access == WIRE__VOLUME_MEMBER__ACCESS__DIRECT;
}

void apply_incident_volume(struct apply *apply, const Wire__Volume *volume, bool removed)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_INCIDENT); i++) {
		const Wire__Incident *record =
			state_at(apply->state, WIRE__TABLE__TABLE_INCIDENT, i);

		if (record->volume != volume->id || record->end != WIRE__INCIDENT__END__OPEN)
			continue;
		if (removed || volume->want != WIRE__VOLUME__WANT__WANT_ONLINE)
			end_one(apply, record, WIRE__INCIDENT__END__REMOVED,
				removed ? MSG_INCIDENT_VOLUME_REMOVED
					: MSG_INCIDENT_VOLUME_OFFLINE);
		else if (is_reached(volume, record->node))
			end_one(apply, record, WIRE__INCIDENT__END__RETURNED, "");
	}
}

void apply_incident_storage_end(struct apply *apply, uint32_t node, uint64_t id)
{
	const Wire__Volume *volume = state_get(apply->state, WIRE__TABLE__TABLE_VOLUME, id);
	const Wire__Incident *record =
		incident_open(apply->state, node, WIRE__INCIDENT__KIND__STORAGE_LOST, id);

	if (record && volume && volume_is_reached(apply->state, volume, node))
		end_one(apply, record, WIRE__INCIDENT__END__RETURNED, "");
	else if (record)
		end_one(apply, record, WIRE__INCIDENT__END__REMOVED, MSG_STRANDED_CALLED_OFF);
}

void apply_incidents_void(struct apply *apply)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_INCIDENT); i++) {
		const Wire__Incident *record =
			state_at(apply->state, WIRE__TABLE__TABLE_INCIDENT, i);
		Wire__Incident *incident;

		if (incident_is_over(apply->state, record))
			continue;
		incident = record_copy(&record->base);
		incident->end = WIRE__INCIDENT__END__FORCED;
		record_text(&incident->text, MSG_INCIDENT_FORCED);
		close_incident(apply, incident);
	}
}

/* ------------------------------------------------------------------ an answer */

static bool may_be_answered(struct apply *apply, const Wire__Incident *incident, bool approve)
{
	const Wire__Node *node = state_node(apply->state, incident->node);

	if (incident->kind != WIRE__INCIDENT__KIND__LOST) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_INCIDENT_NOT_LOST,
			     incident->name);
		return false;
	}
	if (incident->end != WIRE__INCIDENT__END__OPEN || !node ||
	    node->state != WIRE__NODE__STATE__LOST) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_INCIDENT_LOST_NO_MORE,
			     incident->name);
		return false;
	}
	if (approve && !node_device(apply->state, node->id)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_INCIDENT_NO_DEVICE,
			     node->name, node->name);
		return false;
	}
	if (approve && !node_may_hold_managed(apply->state, (uint32_t)node->id)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_INCIDENT_NO_VMS,
			     node->name);
		return false;
	}
	return true;
}

void apply_incident_clear_answer(struct apply *apply, uint32_t node)
{
	const Wire__Incident *record = incident_of(apply->state, node);
	Wire__Incident *incident;

	if (incident_answer(apply->state, node) == WIRE__INCIDENT__ANSWER__NO_ANSWER)
		return;
	incident = record_copy(&record->base);
	incident->answer = WIRE__INCIDENT__ANSWER__NO_ANSWER;
	record_text(&incident->who, "");
	close_incident(apply, incident);
}

void apply_incident_answer(struct apply *apply)
{
	const Wire__IncidentAnswer *given = apply->command->incident_answer;
	const Wire__Incident *record =
		state_get(apply->state, WIRE__TABLE__TABLE_INCIDENT, given->incident);
	Wire__Incident *incident;

	if (!record) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_INCIDENT_NO_SUCH,
			     (unsigned long long)given->incident);
		return;
	}
	if (!may_be_answered(apply, record, given->approve))
		return;
	apply->id = record->id;
	incident = record_copy(&record->base);
	incident->answer = given->approve ? WIRE__INCIDENT__ANSWER__APPROVED
					  : WIRE__INCIDENT__ANSWER__DENIED;
	record_text(&incident->who, apply->command->who);
	apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, incident->node,
			 given->approve ? MSG_INCIDENT_APPROVED_BY : MSG_INCIDENT_DENIED_BY,
			 apply->command->who);
	snprintf(apply->text, sizeof(apply->text),
		 !given->approve                                 ? MSG_INCIDENT_DENIED
		 : disarm_left_ms(apply->state, apply->clock_ms) ? MSG_INCIDENT_APPROVED_LATER
								 : MSG_INCIDENT_APPROVED,
		 incident->name);
	close_incident(apply, incident);
}
