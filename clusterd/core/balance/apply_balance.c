/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/balance/apply_balance.h"

#include <stdio.h>

#include "base/text.h"
#include "clusterd/core/balance/comeback.h"
#include "clusterd/core/balance/relief.h"
#include "clusterd/core/maintain/maintenance.h"
#include "clusterd/core/state/cluster_clock.h"
#include "clusterd/core/state/feature.h"
#include "messages/arbiter.h"
#include "messages/vm.h"

/* ---- the brake ---- */

/* All nodes count from the clock on record: one with less uptime would wait for longer. */
static Wire__Cluster *edit_cluster_now(struct apply *apply)
{
	Wire__Cluster *cluster =
		apply_edit(apply, WIRE__TABLE__TABLE_CLUSTER, state_cluster(apply->state)->id);

	cluster->clock_ms = apply->clock_ms;
	return cluster;
}

void apply_unrest_follow(struct apply *apply)
{
	Wire__Unrest unrest = WIRE__UNREST__INIT;
	Wire__Unrest__Kind lasted;
	const Wire__Unrest *known;
	Wire__Cluster *cluster;

	if (!apply_has(apply, FEATURE_ARBITER) || apply->code != WIRE__VERDICT__CODE__OK)
		return;
	known = state_cluster(apply->state)->unrest;
	lasted = known && !known->ended_ms ? known->kind : WIRE__UNREST__KIND__NONE;
	unrest.kind = arbiter_unrest(apply->state);
	if (unrest.kind == lasted)
		return;
	if (!unrest.kind) {
		unrest.kind = lasted;
		unrest.ended_ms = apply->clock_ms + 1;
	}
	cluster = apply_edit(apply, WIRE__TABLE__TABLE_CLUSTER, state_cluster(apply->state)->id);
	record_message((ProtobufCMessage **)&cluster->unrest, &unrest.base);
	apply_commit(apply, cluster);
}

void apply_unrest_prolong(struct apply *apply)
{
	const Wire__Unrest *known = state_cluster(apply->state)->unrest;
	Wire__Cluster *cluster;

	/* Hundreds of restarts should not write the cluster's record hundreds of times. */
	if (!known || !known->ended_ms || apply->clock_ms < known->ended_ms + ELAPSED_STEP_MS)
		return;
	cluster = apply_edit_cluster(apply);
	cluster->unrest->kind = WIRE__UNREST__KIND__INCIDENT;
	cluster->unrest->ended_ms = apply->clock_ms + 1;
	apply_commit(apply, cluster);
}

static void balance_resume(struct apply *apply)
{
	char room[ARBITER_WHY_SIZE];
	bool was_paused = arbiter_pause_left_ms(apply->state, apply->clock_ms);
	const char *brake;

	if (was_paused) {
		Wire__Cluster *cluster = edit_cluster_now(apply);

		record_message((ProtobufCMessage **)&cluster->balance_pause, NULL);
		apply_commit(apply, cluster);
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster",
			    MSG_ARBITER_RESUMED_BY, apply->command->who);
	}
	brake = balance_mode(apply->state) == BALANCE_OFF
			? MSG_ARBITER_OFF
			: arbiter_brake(apply->state, apply->clock_ms, room);
	snprintf(apply->text, sizeof(apply->text),
		 was_paused ? MSG_ARBITER_RESUMED : MSG_ARBITER_NOT_PAUSED, brake ? brake : "");
}

void apply_balance_pause(struct apply *apply)
{
	const Wire__BalancePause *asked = apply->command->balance_pause;
	Wire__Disarm pause = WIRE__DISARM__INIT;
	char length[TEXT_QUANTITY_SIZE];
	Wire__Cluster *cluster;

	if (asked->resume) {
		balance_resume(apply);
		return;
	}
	if (!asked->for_s || asked->for_s > ARBITER_PAUSE_MAX_S) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_ARBITER_PAUSE_LIMIT);
		return;
	}
	pause.until_ms = apply->clock_ms + asked->for_s * UINT64_C(1000);
	pause.since_ms = apply->command->time_ms;
	pause.for_s = asked->for_s;
	pause.who = apply->command->who;
	pause.reason = asked->reason;
	cluster = edit_cluster_now(apply);
	record_message((ProtobufCMessage **)&cluster->balance_pause, &pause.base);
	apply_commit(apply, cluster);
	text_format_ms(length, asked->for_s * UINT64_C(1000));
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", MSG_ARBITER_PAUSED_BY, length,
		    pause.who, pause.reason);
	snprintf(apply->text, sizeof(apply->text), MSG_ARBITER_PAUSED, length);
}

/* ---- a migration begins ---- */

static const char *optional_move_blocked(const struct apply *apply, const Wire__Vm *vm,
					 const Wire__VmMove *move, char room[ARBITER_WHY_SIZE])
{
	const Wire__Node *to = state_node(apply->state, move->to);
	const char *why = arbiter_brake(apply->state, apply->clock_ms, room);

	if (!why)
		why = arbiter_vm_stays(apply->state, apply->clock_ms, vm, room);
	if (!why && to)
		why = comeback_distrust(apply->state, apply->clock_ms, to, room);
	if (why)
		return why;
	if (!to || to->drained || move->generation != vm->generation || move->drain ||
	    move->with_disks || move->how != WIRE__VM_MOVE__HOW__LIVE ||
	    balance_why_not_automatic(apply->state) ||
	    !arbiter_budget(apply->state, apply->clock_ms, move->cause) ||
	    (arbiter_busy_nodes(apply->state) & (vm_phase_bit(vm->owner) | vm_phase_bit(move->to))))
		return MSG_VM_STALE;
	return NULL;
}

bool apply_arbiter_allows(struct apply *apply, const Wire__Vm *vm, const Wire__VmMove *move)
{
	char room[ARBITER_WHY_SIZE];
	const char *why = arbiter_is_optional(move->cause)
				  ? optional_move_blocked(apply, vm, move, room)
				  : NULL;

	if (why)
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, "%s", why);
	return !why;
}

static Wire__VmMove__Cause cause_of(const struct apply *apply, const Wire__VmMove *move)
{
	const Wire__Maintenance *run = maintenance_of(apply->state);

	if (move->cause)
		return move->cause;
	if (move->drain)
		return MOVE_CAUSE(DRAIN);
	/* A patched node fetches its VMs with the requests that an administrator would send. */
	if (apply->command->node == move->to && maintenance_has_work(run, move->to))
		return MOVE_CAUSE(FAILBACK);
	return apply->command->request ? MOVE_CAUSE(ADMINISTRATOR) : MOVE_CAUSE(UNSTATED);
}

void apply_arbiter_note(struct apply *apply, Wire__Vm *vm, const Wire__VmMove *move)
{
	Wire__Operation *op;

	if (move->balance || arbiter_is_optional(move->cause))
		arbiter_note_move(vm, apply->clock_ms);
	if (!apply_has(apply, FEATURE_ARBITER))
		return;
	op = apply_edit_operation(apply, vm->op);
	op->cause = cause_of(apply, move);
	op->clock_ms = apply->clock_ms;
	if (move->relief && arbiter_is_optional(op->cause))
		record_message((ProtobufCMessage **)&op->relief, &move->relief->base);
	apply_commit(apply, op);
	if (op->cause == MOVE_CAUSE(ADMINISTRATOR))
		apply_comeback_end(apply, vm->owner);
}

void apply_arbiter_hold(const struct apply *apply, Wire__Vm *vm, uint32_t node)
{
	vm->held_on = node;
	vm->held_ms = apply->clock_ms;
}

void apply_arbiter_suppose(struct apply *apply)
{
	const Wire__Vm *record = arbiter_claimed_vm(apply->state, apply->command);
	Wire__Vm *vm;

	if (!record || !arbiter_has_vm(apply->state, record) ||
	    apply->command->body_case == WIRE__COMMAND__BODY_VM_MOVE)
		return;
	vm = apply_edit_vm(apply, record->id);
	vm_release(vm, vm->owner == vm->to ? vm->from : vm->to);
	vm->phase = WIRE__VM__PHASE__RUN;
	vm->op = vm->from = vm->to = 0;
	apply_put(apply, vm);
}

/* ---- what the leader finds out afterwards ---- */

static bool give_way(struct apply *apply, const Wire__Operation *op)
{
	const Wire__Vm *record = state_vm(apply->state, op->vm);
	char room[ARBITER_WHY_SIZE];
	const char *why = record && record->op == op->id
				  ? arbiter_gives_way(apply->state, apply->clock_ms, record,
						      apply->command->balance_step->node, room)
				  : NULL;
	Wire__Vm *vm;

	if (!why)
		return false;
	vm = apply_edit_vm(apply, record->id);
	vm->cancel = true;
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm, MSG_ARBITER_GIVES_WAY,
		       node_name(apply->state, vm->to), why);
	apply_commit(apply, vm);
	return true;
}

static bool keep_relief(struct apply *apply, const Wire__Operation *record)
{
	const Wire__BalanceStep *step = apply->command->balance_step;
	char subject[ARBITER_WHY_SIZE], text[ARBITER_WHY_SIZE];
	Wire__Operation *op;

	if (!relief_is_awaited(record) || record->outcome == WIRE__OPERATION__OUTCOME__RUNNING)
		return false;
	op = apply_edit_operation(apply, record->id);
	op->relief->state = step->what == WIRE__BALANCE_STEP__WHAT__MEASURED
				    ? WIRE__RELIEF__STATE__MEASURED
				    : WIRE__RELIEF__STATE__UNKNOWN;
	op->relief->measured = step->measured;
	apply_commit(apply, op);
	if (op->outcome != WIRE__OPERATION__OUTCOME__DONE)
		return true;
	snprintf(subject, sizeof(subject), "vm %s", op->vm_name);
	relief_say(apply->state, op, text, sizeof(text));
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, op->id, subject, MSG_ARBITER_RESULT,
		    node_name(apply->state, op->to), text);
	return true;
}

void apply_balance_step(struct apply *apply)
{
	const Wire__BalanceStep *step = apply->command->balance_step;
	const Wire__Operation *op = state_operation(apply->state, step->op);
	bool cancels = step->what == WIRE__BALANCE_STEP__WHAT__GIVE_WAY;

	if (step->what == WIRE__BALANCE_STEP__WHAT__HAS_SHARE)
		apply_comeback_end(apply, step->node);
	else if (!op || !(cancels ? give_way : keep_relief)(apply, op))
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_VM_STALE);
}
