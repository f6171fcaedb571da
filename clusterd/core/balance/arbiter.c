/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/balance/arbiter.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "clusterd/core/maintain/maintenance.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/trouble/guest_state.h"
#include "clusterd/core/vm/migration_network.h"
#include "clusterd/core/vm/migration_queue.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "messages/arbiter.h"
#include "placement/offload.h"

#define UNREST(kind) WIRE__UNREST__KIND__##kind

enum { MINUTE_MS = 60 * 1000, HOUR_MS = 60 * MINUTE_MS };
enum { BACKUP_WAITS_MS = 3 * MINUTE_MS, FAILURES_MAX = 3, FAILURES_MS = 6 * HOUR_MS };

Wire__VmMove__Cause arbiter_cause(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Operation *op = vm->op ? state_operation(state, vm->op) : NULL;

	return op ? op->cause : MOVE_CAUSE(UNSTATED);
}

bool arbiter_has_vm(const struct state *state, const Wire__Vm *vm)
{
	return arbiter_is_optional(arbiter_cause(state, vm)) &&
	       vm_phase_moving((enum vm_phase)vm->phase);
}

const char *arbiter_format_left(char *room, uint64_t ms)
{
	uint64_t unit = ms > MINUTE_MS ? MINUTE_MS : 1000;

	return text_format_ms(room, (ms + unit - 1) / unit * unit);
}

/* ---- the brake ---- */

Wire__Unrest__Kind arbiter_unrest(const struct state *state)
{
	/* With the clock at 0, fencing counts as suspended until its end is on record. */
	switch (cluster_work_against(state, 0, CLUSTER_ASK_BALANCE, 0)) {
	case 0:
		return UNREST(NONE);
	case CLUSTER_HALT:
		return UNREST(STOP);
	case CLUSTER_INCIDENT:
		return UNREST(INCIDENT);
	case CLUSTER_DRAIN:
		return UNREST(DRAIN);
	case CLUSTER_DISARM:
		return UNREST(DISARMED);
	default:
		return UNREST(PATCHING);
	}
}

uint64_t arbiter_pause_left_ms(const struct state *state, uint64_t clock_ms)
{
	const Wire__Disarm *pause = state_cluster(state)->balance_pause;

	return pause && pause->until_ms > clock_ms ? pause->until_ms - clock_ms : 0;
}

static const char *unrest_words(Wire__Unrest__Kind kind, bool lasts)
{
	switch (kind) {
	case UNREST(INCIDENT):
		return lasts ? MSG_ARBITER_IN_INCIDENT : MSG_ARBITER_AFTER_INCIDENT;
	case UNREST(DRAIN):
		return lasts ? MSG_ARBITER_IN_DRAIN : MSG_ARBITER_AFTER_DRAIN;
	case UNREST(PATCHING):
		return lasts ? MSG_ARBITER_IN_PATCHING : MSG_ARBITER_AFTER_PATCHING;
	case UNREST(STOP):
		return lasts ? MSG_ARBITER_IN_STOP : MSG_ARBITER_AFTER_STOP;
	default:
		return lasts ? MSG_ARBITER_IN_DISARM : MSG_ARBITER_AFTER_DISARM;
	}
}

uint64_t arbiter_left_ms(const struct state *state, enum setting_id seconds, uint64_t since_ms,
			 uint64_t clock_ms)
{
	uint64_t lasts_ms = state_setting_number(state, seconds) * 1000;
	uint64_t passed_ms = clock_ms > since_ms ? clock_ms - since_ms : 0;

	return passed_ms < lasts_ms ? lasts_ms - passed_ms : 0;
}

const char *arbiter_brake(const struct state *state, uint64_t clock_ms, char room[ARBITER_WHY_SIZE])
{
	const Wire__Cluster *cluster = state_cluster(state);
	uint64_t left_ms = arbiter_pause_left_ms(state, clock_ms);
	Wire__Unrest__Kind kind = arbiter_unrest(state);
	char left[TEXT_QUANTITY_SIZE];

	if (left_ms) {
		snprintf(room, ARBITER_WHY_SIZE, MSG_ARBITER_IN_PAUSE,
			 arbiter_format_left(left, left_ms));
		return room;
	}
	if (kind)
		return unrest_words(kind, true);
	if (cluster->unrest)
		left_ms = arbiter_left_ms(state, SET_BALANCE_QUIET_S, cluster->unrest->ended_ms,
					  clock_ms + 1);
	if (!left_ms)
		return NULL;
	snprintf(room, ARBITER_WHY_SIZE, MSG_ARBITER_QUIET,
		 unrest_words(cluster->unrest->kind, false), arbiter_format_left(left, left_ms));
	return room;
}

/* ---- the budget, and the nodes' links ---- */

unsigned arbiter_budget(const struct state *state, uint64_t clock_ms, Wire__VmMove__Cause cause)
{
	unsigned all = (unsigned)state_setting_number(state, SET_BALANCE_MOVES_PER_HOUR), used = 0;
	unsigned most = cause > MOVE_CAUSE(LOAD) ? all - all / 4 : all;

	for (size_t i = state_count(state, WIRE__TABLE__TABLE_OPERATION); used < all / 2 && i--;) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		used += op->cause && op->cause != MOVE_CAUSE(ADMINISTRATOR) &&
			!arbiter_is_optional(op->cause) && clock_ms < op->clock_ms + HOUR_MS;
	}
	/* A VM rests for at least an hour, and its record outlasts its operation. */
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		used += vm->relieved && clock_ms < vm->relieved->moved_ms + HOUR_MS;
	}
	return used < most ? most - used : 0;
}

uint64_t arbiter_busy_nodes(const struct state *state)
{
	struct queue_load load;
	uint64_t nodes;

	queue_load(state, &load);
	nodes = load.to_leave | load.to_come | load.restarting;
	for (uint32_t id = 1; id <= PLAN_NODES; id++)
		if (load.out[id] || load.in[id])
			nodes |= plan_bit(id);
	return nodes;
}

/* A drain would only begin the same copy again, unless other VMs or a deadline wait for it. */
static bool serves_drain(const struct state *state, const Wire__Vm *vm)
{
	const Wire__Node *source = state_node(state, vm->from);

	return source && source->drain && !source->drain->until_ms && !state_cluster(state)->halt;
}

const char *arbiter_gives_way(const struct state *state, uint64_t clock_ms, const Wire__Vm *vm,
			      bool is_needed, char room[ARBITER_WHY_SIZE])
{
	const Wire__Node *to = state_node(state, vm->to);
	struct queue_load load;

	if (vm->phase != WIRE__VM__PHASE__COPYING || vm->cancel || !arbiter_has_vm(state, vm))
		return NULL;
	queue_load(state, &load);
	if (is_needed || (load.to_leave & plan_bit(vm->from)) || (load.to_come & plan_bit(vm->to)))
		return MSG_ARBITER_OUTRANKED;
	if (vm->no_balance || !vm_allows_node(vm, vm->to) || (to && to->drained && !to->drain) ||
	    strcmp(state_setting(state, SET_BALANCE_MODE), "automatic") != 0)
		return MSG_ARBITER_UNWANTED;
	/* A backup fails after ten minutes of waiting. Most migrations are over much sooner. */
	if (vm->backup && vm->backup->job &&
	    clock_ms > state_operation(state, vm->op)->clock_ms + BACKUP_WAITS_MS)
		return MSG_ARBITER_BACKUP_WAITS;
	return serves_drain(state, vm) ? NULL : arbiter_brake(state, clock_ms, room);
}

uint64_t arbiter_failing_nodes(const struct state *state, uint64_t clock_ms, uint64_t *ret_flapping)
{
	unsigned failures[PLAN_NODES + 1] = { 0 };
	uint64_t nodes = 0;

	*ret_flapping = 0;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (!op->cause || !plan_bit(op->to) || clock_ms > op->clock_ms + FAILURES_MS)
			continue;
		if (op->cause == MOVE_CAUSE(UPLINK) &&
		    arbiter_left_ms(state, SET_BALANCE_PROBATION_S, op->clock_ms, clock_ms))
			*ret_flapping |= plan_bit(op->node);
		if (op->outcome == WIRE__OPERATION__OUTCOME__DONE)
			failures[op->to] = 0;
		failures[op->to] += op->outcome == WIRE__OPERATION__OUTCOME__FAILED &&
				    arbiter_is_optional(op->cause);
		/* A firewall stops every VM alike, whoever has asked for the migration. */
		if (network_was_unreached(state, op))
			failures[op->to] = FAILURES_MAX;
	}
	for (uint32_t id = 1; id <= PLAN_NODES; id++)
		nodes |= failures[id] >= FAILURES_MAX ? plan_bit(id) : 0;
	return nodes;
}

/* ---- one VM ---- */

static const char *claimed_vm_name(const Wire__Command *command)
{
	switch (command->body_case) {
	case WIRE__COMMAND__BODY_VM_WANT:
		return command->vm_want->name;
	case WIRE__COMMAND__BODY_VM_MOVE:
		return command->vm_move->name;
	case WIRE__COMMAND__BODY_VM_EDIT:
		return command->vm_edit->name;
	case WIRE__COMMAND__BODY_VM_CHANGE:
		return command->vm_change->name;
	case WIRE__COMMAND__BODY_VM_REMOVE:
		return command->vm_remove->name;
	case WIRE__COMMAND__BODY_SNAPSHOT_ASK:
		return command->snapshot_ask->name;
	case WIRE__COMMAND__BODY_DISK_MOVE_ASK:
		return command->disk_move_ask->name;
	default:
		return command->also && command->also->want ? command->also->want->name : NULL;
	}
}

const Wire__Vm *arbiter_claimed_vm(const struct state *state, const Wire__Command *command)
{
	const char *name = claimed_vm_name(command);

	return name ? state_vm_named(state, name) : NULL;
}

static struct offload_past past_of(const Wire__Vm *vm)
{
	return vm->relieved ? (struct offload_past){ vm->relieved->moved_ms, vm->relieved->times,
						     vm->relieved->left }
			    : (struct offload_past){ 0 };
}

uint64_t arbiter_nodes_left(const Wire__Vm *vm, uint64_t clock_ms)
{
	struct offload_past past = past_of(vm);

	return offload_left(&past, clock_ms);
}

void arbiter_note_move(Wire__Vm *vm, uint64_t clock_ms)
{
	struct offload_past past = past_of(vm);
	Wire__Relieved relieved = WIRE__RELIEVED__INIT;

	offload_note(&past, vm->owner, clock_ms);
	relieved.moved_ms = past.moved_ms;
	relieved.times = past.times;
	relieved.left = past.left;
	record_message((ProtobufCMessage **)&vm->relieved, &relieved.base);
}

static const char *vm_is_unavailable(const struct state *state, const Wire__Vm *vm)
{
	if (vm->no_balance)
		return MSG_ARBITER_VM_NO_BALANCE;
	if (vm->unmanaged || vm->no_ha)
		return vm->unmanaged ? MSG_ARBITER_VM_UNMANAGED : MSG_ARBITER_VM_NO_HA;
	if (vm->drain != WIRE__VM__DRAIN__LIVE)
		return MSG_ARBITER_VM_NOT_LIVE;
	/* A VM that is to stop has its own reason below. */
	if (vm->phase != WIRE__VM__PHASE__RUN ||
	    vm_work_against(state, vm, VM_ASK_BALANCE, WORK_STOP_DUE))
		return MSG_ARBITER_VM_BUSY;
	if (vm->wanted != WIRE__VM__WANTED__RUNNING || vm->seen == WIRE__VM__SEEN__SUSPENDED ||
	    guest_state_is_own(vm) || vm->freeze ||
	    (vm->trouble && vm->trouble->state == WIRE__TROUBLE__STATE__HUNG))
		return MSG_ARBITER_VM_NOT_RUNNING;
	return NULL;
}

const char *arbiter_vm_stays(const struct state *state, uint64_t clock_ms, const Wire__Vm *vm,
			     char *room)
{
	struct offload_past past = past_of(vm);
	uint64_t rests_ms = offload_rests_ms(&past, clock_ms), held_ms = 0;
	const char *why = vm_is_unavailable(state, vm);
	char left[TEXT_QUANTITY_SIZE];

	if (vm->held_on == vm->owner)
		held_ms = arbiter_left_ms(state, SET_BALANCE_HOLD_S, vm->held_ms, clock_ms);
	if (why || (!held_ms && !rests_ms))
		return why;
	if (!room)
		return "";
	if (held_ms > rests_ms)
		snprintf(room, ARBITER_WHY_SIZE, MSG_ARBITER_VM_HELD,
			 arbiter_format_left(left, held_ms), vm->name);
	else
		snprintf(room, ARBITER_WHY_SIZE, MSG_ARBITER_VM_RESTS,
			 arbiter_format_left(left, rests_ms));
	return room;
}
