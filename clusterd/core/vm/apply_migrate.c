/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Migrations: what is asked for begins at once, or waits for its turn (migration_queue.h). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/balance/apply_balance.h"
#include "clusterd/core/balance/arbiter.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/trouble/guest_state.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "clusterd/core/vm/drain.h"
#include "clusterd/core/vm/migration_network.h"
#include "clusterd/core/vm/migration_queue.h"
#include "clusterd/core/vm/overdue_stop.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/volume/stale_image.h"
#include "messages/carry.h"
#include "messages/vm.h"
#include "migrate/slowdown_stall.h"
#include "wire/limits.h"
#include "wire/message.h"

/* ------------------------------------------------------------------ what is against it */

/*
 * The volume is chosen by the proposer, which may have been too early for it; an agent writes there
 * as root, so it is never taken from anywhere else. The file gets a name that no file ever had:
 * what was left of another one may still be on its way to be removed. NULL, or for the caller to
 * free.
 */
char *apply_image_name(const struct apply *apply, const Wire__Vm *vm, const char *given)
{
	_cleanup_(freep) char *name = mem_printf("%s.%llu.sav", vm->uuid,
						 (unsigned long long)apply->index);
	const Wire__Volume *volume = stale_image_volume(apply->state, given, NULL);
	char *image = volume ? stale_image_path(volume, name) : NULL;

	if (image && !strchr(name, '/') && strlen(image) < WIRE_TEXT_MAX - 4)
		return image;
	free(image);
	return NULL;
}

static bool image_ok(struct apply *apply, const Wire__Vm *vm, const char *given)
{
	_cleanup_(freep) char *image = apply_image_name(apply, vm, given);

	if (image)
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__NOT_READY, MSG_VM_NO_ROOM_TO_SAVE, vm->name);
	return false;
}

static bool nodes_ok(struct apply *apply, const Wire__Vm *vm, uint32_t id)
{
	const Wire__Node *to = state_node(apply->state, id);

	if (!to || to->state != WIRE__NODE__STATE__UP || to->witness || to->rehearsal) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NOT_READY, MSG_VM_NODE_CANNOT_TAKE,
			     node_name(apply->state, id), vm->name,
			     !to             ? MSG_VM_TO_UNKNOWN
			     : to->witness   ? MSG_VM_TO_WITNESS
			     : to->rehearsal ? MSG_VM_TO_POWER_TEST
					     : MSG_VM_TO_DOWN);
		return false;
	}
	if (id == vm->owner) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VM_RUNS_THERE, vm->name,
			     to->name);
		return false;
	}
	/* A second copy is gone soon, so whatever else is wrong is named before it. */
	return apply_vm_allows(apply, vm, VM_ASK_MIGRATE, WORK_SECOND_COPY);
}

/* The proposer has checked too, but things may have changed since. */
static bool can_go_on(struct apply *apply, const Wire__Vm *vm, const Wire__Node *to,
		      Wire__VmMove__How how)
{
	char room[CPU_WHY_SIZE];
	const char *why = cpu_move_blocked(apply->state, vm, to, room, sizeof(room));

	if (why) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_CAPACITY, MSG_VM_NODE_UNFIT, to->name,
			     vm->name, why);
		return false;
	}
	why = how != WIRE__VM_MOVE__HOW__LIVE
		      ? NULL
		      : network_blocked(apply->state, vm->owner, (uint32_t)to->id, room,
					sizeof(room));
	if (why)
		apply_refuse(apply, WIRE__VERDICT__CODE__NOT_READY, MSG_VM_NOT_LIVE, vm->name, why);
	return !why;
}

/* False: refused with a sentence. */
static bool may_move(struct apply *apply, const Wire__Vm *vm, uint32_t id, Wire__VmMove__How how,
		     const char *image)
{
	const Wire__Node *to = state_node(apply->state, id);

	if (vm->phase != WIRE__VM__PHASE__RUN) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VM_MIGRATE_NOT_RUNNING,
			     vm->name);
		return false;
	}
	if (!apply_vm_allows_first(apply, vm, VM_ASK_MIGRATE, 0) || !nodes_ok(apply, vm, id))
		return false;
	if (vm->no_ha || !vm_allows_node(vm, id)) {
		apply_refuse(apply, WIRE__VERDICT__CODE__DENIED,
			     vm->no_ha ? MSG_VM_MIGRATE_NO_HA : MSG_VM_MIGRATE_NOT_OWNER, vm->name,
			     to->name);
		return false;
	}
	if (!can_go_on(apply, vm, to, how) || !apply_vm_allows(apply, vm, VM_ASK_MIGRATE, 0))
		return false;
	return how == WIRE__VM_MOVE__HOW__LIVE || image_ok(apply, vm, image);
}

/* ------------------------------------------------------------------ it begins */

/* The migration was requested as a live one. */
static void becomes_quick(struct apply *apply, uint64_t id)
{
	Wire__Operation *op = state_open(apply->state, WIRE__TABLE__TABLE_OPERATION, id);

	op->kind = WIRE__OPERATION__KIND__QUICK;
	state_put(apply->state, WIRE__TABLE__TABLE_OPERATION, id, &op->base, apply->update);
	record_free(op);
}

/* The VM's operation is under way, and the VM may move. */
static void migration_begin(struct apply *apply, Wire__Vm *vm, uint32_t id, Wire__VmMove__How how,
			    const char *given)
{
	const Wire__Node *to = state_node(apply->state, id);
	bool live = how == WIRE__VM_MOVE__HOW__LIVE;
	_cleanup_(freep) char *image = live ? NULL : apply_image_name(apply, vm, given);

	if (!live && state_operation(apply->state, vm->op)->kind == WIRE__OPERATION__KIND__LIVE)
		becomes_quick(apply, vm->op);
	vm->from = vm->owner;
	vm->to = id;
	vm->cancel = false;
	vm->generation++;
	vm->tried_nodes = 0;
	if (live) {
		vm_hold(vm, id, to->incarnation);
		apply_vm_move_to(apply, vm, VM_PHASE_COPYING);
	} else {
		apply_image_unused(apply, vm);
		record_text(&vm->image, image);
		apply_vm_move_to(apply, vm, VM_PHASE_SAVING);
	}
	apply_event_vm(apply, WIRE__EVENT__SEVERITY__INFO, vm,
		       live ? MSG_VM_MIGRATES_LIVE : MSG_VM_MIGRATES_QUICK,
		       node_name(apply->state, vm->from), node_name(apply->state, vm->to),
		       state_operation(apply->state, vm->op)->reason);
}

const char *apply_vm_begin_save(struct apply *apply, Wire__Vm *vm, const char *given,
				const char *cause)
{
	uint32_t against = vm_work_against(apply->state, vm, VM_ASK_SAVE, 0);
	bool stops = vm->phase == WIRE__VM__PHASE__STOPPING;
	_cleanup_(freep) char *image = NULL;

	/* Work on images, or a second copy, may have turned up since the save was proposed. */
	if (against)
		return against & WORK_SECOND_COPY ? MSG_VM_SAVE_SECOND_COPY : MSG_VM_STALE;
	image = apply_image_name(apply, vm, given);
	if (!image)
		return MSG_VM_SAVE_NO_ROOM;
	if (stops) {
		_cleanup_(freep) char *why =
			mem_printf(MSG_VM_SAVED_FOR_SHUTDOWN, node_name(apply->state, vm->owner));

		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, "%s", why);
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__CANCELLED, why);
		record_text(&vm->detail, "");
		vm->overdue = true;
	}
	apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__CANCELLED, cause);
	/* A reset that was asked of the run before must not strike when it goes on. */
	vm->action = WIRE__VM__ACTION__NO_ACTION;
	vm->from = vm->owner;
	vm->to = 0;
	vm->cancel = false;
	vm->generation++;
	vm->tried_nodes = 0;
	apply_image_unused(apply, vm);
	record_text(&vm->image, image);
	apply_vm_move_to(apply, vm, VM_PHASE_SAVING);
	return NULL;
}

const char *apply_vm_save(struct apply *apply, Wire__Vm *vm, const char *given)
{
	const Wire__Halt *halt = state_cluster(apply->state)->halt;

	if (vm->phase == WIRE__VM__PHASE__STOPPING
		    ? !overdue_stop_needs_save(apply->state, vm, apply->command->time_ms)
		    : !halt || !halt->save)
		return MSG_VM_SAVE_UNWANTED;
	return apply_vm_begin_save(apply, vm, given, MSG_VM_CLUSTER_STOPPED);
}

static void wait_for_turn(Wire__Vm *vm, const Wire__VmMove *move)
{
	Wire__Vm__Queued queued = WIRE__VM__QUEUED__INIT;

	queued.to = move->to;
	queued.how = move->how;
	queued.drain = move->drain;
	queued.with_disks = move->with_disks;
	record_message((ProtobufCMessage **)&vm->queued, &queued.base);
}

static bool is_its_turn(struct apply *apply, const Wire__Vm *vm, uint64_t follows)
{
	const Wire__Vm *last = follows ? state_vm(apply->state, follows) : NULL;
	struct queue_load load;

	queue_load(apply->state, &load);
	return queue_is_free(apply->state, &load, vm->owner, vm->queued->to) ||
	       (last && queue_may_follow(apply->state, &load, vm->owner, vm->queued->to, last));
}

const char *apply_vm_turn(struct apply *apply, Wire__Vm *vm, const Wire__VmStep *step)
{
	const Wire__Vm__Queued *queued = state_vm(apply->state, vm->id)->queued;
	const char *against = step->detail;

	/* Another one may have been asked for since this was found. */
	if (!queued || queued->to != step->node || vm->op != step->op)
		return MSG_VM_NO_SUCH_TURN;
	/* No running operation asks for this migration. */
	if (!apply_op_running(apply, vm->op)) {
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED, "");
		return NULL;
	}
	if (!against[0] && !is_its_turn(apply, vm, step->follows))
		return MSG_VM_NOT_ITS_TURN;
	if (against[0])
		apply_refuse(apply, WIRE__VERDICT__CODE__NOT_READY, "%s", against);
	if (against[0] || !may_move(apply, vm, queued->to, queued->how, step->image) ||
	    (queued->with_disks && !apply_carry_allowed(apply, vm, queued->to))) {
		apply_event_vm(apply, WIRE__EVENT__SEVERITY__WARNING, vm, MSG_VM_TURN_FAILED,
			       node_name(apply->state, queued->to), apply->text);
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__FAILED, apply->text);
		/* The step itself has succeeded. */
		apply->code = WIRE__VERDICT__CODE__OK;
		apply->text[0] = '\0';
		return NULL;
	}
	record_message((ProtobufCMessage **)&vm->queued, NULL);
	apply_op_mark(apply, vm->op, MSG_VM_MARK_TURN, vm->owner, apply->command->time_ms);
	vm->by_postcopy = queued->postcopy && vm->postcopy_if_needed;
	migration_begin(apply, vm, queued->to, queued->how, step->image);
	if (queued->with_disks)
		apply_carry_begin(apply, vm, queued->to, 0);
	return NULL;
}

/* ------------------------------------------------------------------ how it went */

static void learn_speed(struct apply *apply, uint32_t from, uint32_t to, uint64_t bytes_s)
{
	Wire__Node *node = state_open(apply->state, WIRE__TABLE__TABLE_NODE, from);
	size_t i = 0;

	if (!node)
		return;
	while (i < node->n_links && node->links[i]->node != to)
		i++;
	if (i == node->n_links) {
		node->links = mem_resize(node->links, i + 1, sizeof(*node->links));
		node->links[node->n_links++] = wire_new(&wire__link_speed__descriptor);
		node->links[i]->node = to;
		node->links[i]->bytes_s = bytes_s;
	}
	/* A moving average: one migration that was slow for another reason does not decide. */
	node->links[i]->bytes_s = node->links[i]->bytes_s / 4 * 3 + bytes_s / 4;
	state_put(apply->state, WIRE__TABLE__TABLE_NODE, node->id, &node->base, apply->update);
	record_free(node);
}

/* Drops those to the node, 0 being all; false: there are none. */
static bool drop_links(Wire__Node *node, uint32_t to)
{
	size_t n = 0;

	for (size_t i = 0; i < node->n_links; i++)
		if (to && node->links[i]->node != to)
			node->links[n++] = node->links[i];
		else
			record_free(node->links[i]);
	if (n == node->n_links)
		return false;
	node->n_links = n;
	return true;
}

void apply_links_forget(struct apply *apply, uint32_t id)
{
	for (size_t i = 0; i < state_count(apply->state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *record = state_at(apply->state, WIRE__TABLE__TABLE_NODE, i);
		Wire__Node *node;

		if (!record->n_links)
			continue;
		node = record_copy(&record->base);
		if (drop_links(node, record->id == id ? 0 : id))
			state_put(apply->state, WIRE__TABLE__TABLE_NODE, node->id, &node->base,
				  apply->update);
		record_free(node);
	}
}

void apply_vm_progress(struct apply *apply, const Wire__Vm *vm, const Wire__Progress *progress)
{
	Wire__Operation *op;

	if (!apply_op_running(apply, vm->op))
		return;
	op = state_open(apply->state, WIRE__TABLE__TABLE_OPERATION, vm->op);
	record_message((ProtobufCMessage **)&op->course, &progress->base);
	state_put(apply->state, WIRE__TABLE__TABLE_OPERATION, op->id, &op->base, apply->update);
	record_free(op);
	/* A throttled migration says little about the link. */
	if (progress->rate && !state_setting_number(apply->state, SET_MIGRATION_BANDWIDTH_MIB_S))
		learn_speed(apply, vm->from, vm->to, progress->rate);
}

/* The time of the operation's first mark with that message, or otherwise_ms. */
static uint64_t marked_ms(const Wire__Operation *op, const char *message, uint64_t otherwise_ms)
{
	for (size_t i = 0; i < op->n_marks; i++)
		if (message_is(op->marks[i]->what, message))
			return op->marks[i]->at_ms;
	return otherwise_ms;
}

/* The migration's turn may have come long after the request. */
static uint64_t begun_ms(const Wire__Operation *op)
{
	return marked_ms(op, MSG_VM_MARK_TURN, op->begun_ms);
}

/* " (foreseen: 2.1 s)", or nothing. */
static void say_foreseen(uint64_t ms, char *ret_text, size_t size)
{
	char text[TEXT_QUANTITY_SIZE];

	ret_text[0] = '\0';
	if (ms)
		snprintf(ret_text, size, MSG_VM_FORESEEN, text_format_ms(text, ms));
}

static void add_slowdown(const Wire__Progress *course, char *text, size_t size)
{
	_cleanup_(freep) char *copied = mem_strdup(text);
	char time[TEXT_QUANTITY_SIZE], stall[TEXT_QUANTITY_SIZE];

	snprintf(text, size, MSG_VM_WAS_SLOWED, copied, course->slowed_percent,
		 text_format_ms(time, course->slowed_ms),
		 text_format_ms(stall, slowdown_stall_ms(course->slowed_percent)));
}

/*
 * The times come from the clocks of both nodes: where they contradict each other, nothing is said.
 */
void apply_vm_format_progress(const struct apply *apply, const Wire__Vm *vm, char *ret_text,
			      size_t size)
{
	const Wire__Operation *op = vm->op ? state_operation(apply->state, vm->op) : NULL;
	char copy[TEXT_QUANTITY_SIZE], pause[TEXT_QUANTITY_SIZE], speed[TEXT_QUANTITY_SIZE];
	char copy_foreseen[96], pause_foreseen[96], rate[96] = "", how[256];
	uint64_t now_ms = apply->command->time_ms, paused_ms, copied_ms;

	ret_text[0] = '\0';
	if (vm->by_postcopy)
		snprintf(ret_text, size, MSG_VM_POSTCOPY_DONE);
	paused_ms = op ? marked_ms(op, MSG_VM_MARK_HALTED, 0) : 0;
	if (paused_ms && paused_ms >= begun_ms(op) && paused_ms < now_ms &&
	    op->kind == WIRE__OPERATION__KIND__QUICK && vm->wanted == WIRE__VM__WANTED__RUNNING)
		snprintf(ret_text, size, MSG_VM_WAS_HALTED,
			 text_format_ms(pause, now_ms - paused_ms));
	if (!op || !op->course || vm->by_postcopy)
		return;
	paused_ms = op->course->paused_ms;
	if (paused_ms < begun_ms(op) || now_ms < paused_ms)
		return;
	copied_ms = paused_ms - begun_ms(op);
	if (op->course->held_ms < copied_ms)
		copied_ms -= op->course->held_ms;
	say_foreseen(op->course->foreseen_ms, copy_foreseen, sizeof(copy_foreseen));
	say_foreseen(op->course->foreseen_pause_ms, pause_foreseen, sizeof(pause_foreseen));
	if (op->course->rate)
		snprintf(rate, sizeof(rate), MSG_VM_AT_RATE,
			 text_format_bytes(speed, op->course->rate));
	snprintf(how, sizeof(how), MSG_VM_BY_METHOD, rate, op->course->method);
	snprintf(ret_text, size, MSG_VM_COPIED, text_format_ms(copy, copied_ms), copy_foreseen,
		 op->course->method[0] ? how : rate,
		 text_format_ms(pause, now_ms - paused_ms), pause_foreseen);
	if (op->course->slowed_percent)
		add_slowdown(op->course, ret_text, size);
}

/* ------------------------------------------------------------------ how it would go */

static bool may_plan(struct apply *apply, const Wire__Vm *vm)
{
	if (!apply_vm_allows(apply, vm, VM_ASK_ESTIMATE, 0) || apply_guest_state_refuses(apply, vm))
		return false;
	if (vm->wanted == WIRE__VM__WANTED__RUNNING && vm->seen != WIRE__VM__SEEN__SUSPENDED)
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VM_ESTIMATE_STATE, vm->name);
	return false;
}

/* Nothing of the VM changes by it. */
static void migration_begin_plan(struct apply *apply, Wire__Vm *vm, uint32_t to)
{
	apply_vm_op_new(apply, vm, WIRE__OPERATION__KIND__PLAN, to);
	vm->action = WIRE__VM__ACTION__PLAN;
	vm->action_op = vm->op;
}

/* ------------------------------------------------------------------ what administrators ask */

/* Through several drains it remains the first one's, as long as that node takes no VMs. */
static bool stays_away(const struct apply *apply, const Wire__Vm *vm)
{
	const Wire__Node *home = state_node(apply->state, vm->away_from);

	return vm->away_from &&
	       (!apply_has(apply, FEATURE_WAY_BACK) || (home && home->drained));
}

static bool may_take_disks(struct apply *apply, const Wire__Vm *vm, const Wire__VmMove *move)
{
	if (move->how == WIRE__VM_MOVE__HOW__LIVE && !move->drain && !move->balance)
		return apply_carry_allowed(apply, vm, move->to);
	apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_CARRY_NOT_LIVE);
	return false;
}

void apply_vm_move(struct apply *apply)
{
	const Wire__VmMove *move = apply->command->vm_move;
	Wire__Vm *vm = apply_vm_open_named(apply, move->name);
	struct queue_load load;

	if (!vm)
		return;
	if (!apply_arbiter_allows(apply, vm, move) ||
	    !apply_vm_allows_first(apply, vm, VM_ASK_MIGRATE, 0) ||
	    (move->with_disks && !may_take_disks(apply, vm, move)) ||
	    !may_move(apply, vm, move->to, move->how, move->image) ||
	    (move->plan && !may_plan(apply, vm))) {
		record_free(vm);
		return;
	}
	apply->id = vm->id;
	/* The balancer does not take a VM out of the failback that an administrator counts on. */
	if (arbiter_is_optional(move->cause))
		vm->away_from = vm->away_from == move->to ? 0 : vm->away_from;
	else if (!move->plan && !(move->drain && stays_away(apply, vm)))
		vm->away_from = move->drain ? vm->owner : 0;
	if (move->plan) {
		migration_begin_plan(apply, vm, move->to);
		if (move->with_disks)
			apply_carry_begin(apply, vm, move->to, vm->op);
		apply_vm_close(apply, vm);
		return;
	}
	apply_vm_op_new(apply, vm,
			move->how == WIRE__VM_MOVE__HOW__LIVE ? WIRE__OPERATION__KIND__LIVE
							      : WIRE__OPERATION__KIND__QUICK,
			move->to);
	apply_arbiter_note(apply, vm, move);
	queue_load(apply->state, &load);
	/* The proposer has checked that the VM fits; for a drain that is checked at its turn. */
	if (!move->drain && queue_is_free(apply->state, &load, vm->owner, move->to) &&
	    !(load.to_leave & vm_phase_bit(vm->owner)) &&
	    !(load.to_come & vm_phase_bit(move->to))) {
		migration_begin(apply, vm, move->to, move->how, move->image);
		if (move->with_disks)
			apply_carry_begin(apply, vm, move->to, 0);
	} else {
		wait_for_turn(vm, move);
		queue_say(apply->state, vm, apply->text, sizeof(apply->text));
	}
	apply_vm_close(apply, vm);
}

bool apply_vm_send(struct apply *apply, Wire__Vm *vm, uint32_t to)
{
	bool quick = vm->drain == WIRE__VM__DRAIN__QUICK ||
		     (apply_has(apply, FEATURE_PAUSED_QUICK) &&
		      drain_is_quick_for_pause(apply->state, vm));
	Wire__VmMove move = WIRE__VM_MOVE__INIT;
	Wire__Verdict__Code code = apply->code;
	_cleanup_(freep) char *image = NULL;
	char why[200];

	move.to = to;
	move.cause = MOVE_CAUSE(FAILBACK);
	move.how = quick ? WIRE__VM_MOVE__HOW__QUICK : WIRE__VM_MOVE__HOW__LIVE;
	image = quick ? stale_image_place(apply->state, vm, why, sizeof(why)) : NULL;
	if (vm_work_against(apply->state, vm, VM_ASK_FAILBACK, 0) ||
	    !may_move(apply, vm, to, move.how, image ? image : "")) {
		apply->code = code;
		apply->text[0] = '\0';
		return false;
	}
	apply_vm_op_new(apply, vm,
			quick ? WIRE__OPERATION__KIND__QUICK : WIRE__OPERATION__KIND__LIVE, to);
	apply_arbiter_note(apply, vm, &move);
	wait_for_turn(vm, &move);
	apply->op = 0;
	return true;
}

/*
 * Only the source knows whether it has begun: the client does not wait for a source that is not up.
 */
static void call_off(struct apply *apply, Wire__Vm *vm)
{
	const Wire__Node *source = state_node(apply->state, vm->from);

	vm->cancel = true;
	if (arbiter_has_vm(apply->state, vm))
		apply_arbiter_hold(apply, vm, vm->from);
	if (source && source->state == WIRE__NODE__STATE__UP)
		apply->op = vm->op;
	else
		snprintf(apply->text, sizeof(apply->text), MSG_VM_CANCEL_NOTED, vm->name,
			 node_name(apply->state, vm->from));
}

void apply_vm_cancel(struct apply *apply)
{
	Wire__Vm *vm = apply_vm_open_named(apply, apply->command->vm_cancel->name);

	if (!vm)
		return;
	if (apply_snapshots_cancel(apply, vm)) {
		apply_vm_close(apply, vm);
		return;
	}
	if (vm->by_postcopy) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VM_POSTCOPY_NO_CANCEL,
			     vm->name, node_name(apply->state, vm->to));
		record_free(vm);
		return;
	}
	if (vm->phase != WIRE__VM__PHASE__COPYING && vm->phase != WIRE__VM__PHASE__SAVING &&
	    !vm->queued) {
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_VM_CANCEL_NOTHING,
			     vm->name);
		record_free(vm);
		return;
	}
	apply->id = vm->id;
	if (vm->queued) {
		apply->op = vm->op;
		apply_vm_op_end(apply, vm, WIRE__OPERATION__OUTCOME__CANCELLED,
				MSG_VM_NOT_MIGRATED);
	} else {
		call_off(apply, vm);
	}
	apply_vm_close(apply, vm);
}
