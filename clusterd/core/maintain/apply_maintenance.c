/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The orders of administrators, and the steps of nodes (maintenance.h). */
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/maintain/maintenance.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/apply_context.h"
#include "messages/maintain.h"
#include "messages/shutdown.h"

#define REFUSED(code, ...) (apply_refuse(apply, WIRE__VERDICT__CODE__##code, __VA_ARGS__), false)
#define EVENT(...) apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "cluster", __VA_ARGS__)

static void forget_versions(struct apply *apply)
{
	for (uint64_t part = 0; maintenance_versions(apply->state, part); part++)
		state_del(apply->state, WIRE__TABLE__TABLE_SETTING, MAINTENANCE_VERSIONS + part,
			  apply->update);
}

/* NULL with a refusal. */
static Wire__Setting *edit_run(struct apply *apply)
{
	if (!maintenance_is_over(maintenance_of(apply->state)))
		return apply_edit(apply, WIRE__TABLE__TABLE_SETTING, MAINTENANCE_RECORD);
	apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_MAINTAIN_NONE);
	return NULL;
}

static void commit_run(struct apply *apply, Wire__Setting *record)
{
	Wire__Maintenance *run = record->maintenance;

	if (!maintenance_is_over(run) && !maintenance_count(run, TURN(WAITING), TURN(RETURNING))) {
		run->state = MAINTENANCE(DONE);
		EVENT(MSG_MAINTAIN_DONE);
	}
	if (maintenance_is_over(run))
		forget_versions(apply);
	apply_commit(apply, record);
}

/* The one place where a step changes. */
static void turn_move(struct apply *apply, Wire__Turn *turn, Wire__Turn__Step step)
{
	turn->step = step;
	turn->entry = apply->index;
	turn->since_ms = apply->command->time_ms;
	turn->tries = 0;
	record_text(&turn->reason, "");
	apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, turn->node, MSG_MAINTAIN_STEP,
			 maintenance_step_text(apply->state, step));
}

static void turn_fail(struct apply *apply, Wire__Maintenance *run, Wire__Turn *turn,
		      const char *why)
{
	_cleanup_(freep) char *text = NULL;

	run->state = MAINTENANCE(STOPPED);
	record_text(&turn->reason, why);
	text = maintenance_say_stopped(apply->state, turn);
	apply_event(apply, WIRE__EVENT__SEVERITY__ERROR, 0, "cluster", "%s", text);
}

/* ------------------------------------------------------------------ administrators */

/* The try of the last step asks again, but no node should be drained in vain. */
static bool shutdown_is_valid(struct apply *apply, const Wire__Maintenance *order)
{
	const Wire__Node *node;

	if (order->n_turns != 1 || order->packages || *order->run || *order->before ||
	    *order->after || order->reboot || order->soak_s || order->parallel > 1 ||
	    order->not_before_ms)
		return REFUSED(INVALID, MSG_SHUTDOWN_INVALID);
	if (!apply_node_stays(apply, order->turns[0]->node))
		return REFUSED(INVALID, MSG_MAINTAIN_NODES_INVALID);
	node = state_node(apply->state, order->turns[0]->node);
	if (node->state != WIRE__NODE__STATE__UP)
		return REFUSED(WRONG_STATE, MSG_SHUTDOWN_NOT_UP, node->name);
	if (cluster_work_against(apply->state, 0, CLUSTER_ASK_PATCH_STEP, CLUSTER_JOB))
		return REFUSED(WRONG_STATE, MSG_SHUTDOWN_HALTED);
	return maintenance_can_spare(apply->state, NULL, (uint32_t)node->id) ||
	       REFUSED(WRONG_STATE, MSG_SHUTDOWN_NO_QUORUM, node->name);
}

static bool order_is_valid(struct apply *apply, const Wire__Maintenance *order)
{
	unsigned max = (unsigned)state_setting_number(apply->state, SET_PLACEMENT_LOSSES) ?: 1;

	if (!apply_cluster_allows(apply, CLUSTER_ASK_PATCH))
		return false;
	if (order && order->power_off)
		return shutdown_is_valid(apply, order);
	if (!order || (order->packages && *order->run) ||
	    (!order->packages && !*order->run && order->reboot != WIRE__MAINTENANCE__REBOOT__YES))
		return REFUSED(INVALID, MSG_MAINTAIN_NO_WORK);
	if (max > MAINTENANCE_PARALLEL_MAX)
		max = MAINTENANCE_PARALLEL_MAX;
	if (order->parallel > max)
		return REFUSED(INVALID, MSG_MAINTAIN_TOO_MANY, max);
	for (size_t i = 0; i < order->n_turns; i++)
		if (!apply_node_stays(apply, order->turns[i]->node) ||
		    maintenance_turn(order, order->turns[i]->node) != order->turns[i])
			return REFUSED(INVALID, MSG_MAINTAIN_NODES_INVALID);
	return order->n_turns || REFUSED(INVALID, MSG_MAINTAIN_NODES_INVALID);
}

static void start_run(struct apply *apply, Wire__Maintenance run)
{
	_cleanup_(freep) Wire__Turn *turns = mem_new_array(Wire__Turn, run.n_turns);
	_cleanup_(freep) Wire__Turn **list = mem_new_array(Wire__Turn *, run.n_turns);
	Wire__Setting record = WIRE__SETTING__INIT;

	for (size_t i = 0; i < run.n_turns; i++) {
		turns[i] = (Wire__Turn)WIRE__TURN__INIT;
		turns[i].node = run.turns[i]->node;
		turns[i].entry = apply->index;
		list[i] = &turns[i];
	}
	run.turns = list;
	run.state = MAINTENANCE(RUNNING);
	run.parallel = run.parallel ?: 1;
	run.who = apply->command->who;
	run.begun_ms = apply->command->time_ms;
	record.id = MAINTENANCE_RECORD;
	record.maintenance = &run;
	apply_put(apply, &record);
	if (run.power_off)
		apply_event_node(apply, WIRE__EVENT__SEVERITY__INFO, turns[0].node,
				 MSG_SHUTDOWN_ORDERED, run.who);
	else
		EVENT(MSG_MAINTAIN_ORDERED, run.who);
}

static void warn_of_drained(struct apply *apply, const Wire__Turn *turn)
{
	const Wire__Node *node = state_node(apply->state, turn->node);

	if (node && node->drained && turn->step >= TURN(DRAINING) && turn->step < TURN(DONE))
		apply_event_node(apply, WIRE__EVENT__SEVERITY__WARNING, turn->node,
				 maintenance_of(apply->state)->power_off
					 ? MSG_SHUTDOWN_STAYS_DRAINED
					 : MSG_MAINTAIN_STAYS_DRAINED,
				 node->name);
}

static bool resume_run(struct apply *apply, Wire__Maintenance *run, const Wire__MaintainAsk *ask)
{
	if (ask->skip && run->state != MAINTENANCE(STOPPED))
		return REFUSED(WRONG_STATE, MSG_MAINTAIN_NOT_STOPPED);
	EVENT(MSG_MAINTAIN_RESUMED, apply->command->who);
	run->state = MAINTENANCE(RUNNING);
	if (ask->now || run->not_before_ms <= apply->command->time_ms)
		run->not_before_ms = 0;
	for (size_t i = 0; i < run->n_turns; i++) {
		Wire__Turn *turn = run->turns[i];

		if (*turn->reason && ask->skip)
			warn_of_drained(apply, turn);
		if (*turn->reason)
			turn_move(apply, turn, ask->skip ? TURN(SKIPPED) : turn->step);
	}
	return true;
}

/* The drain of a shutdown stops the VMs that cannot leave, which a node that stays on must not. */
static void end_drain_of_shutdown(struct apply *apply, uint32_t id)
{
	Wire__Node *node = apply_edit_node(apply, id);

	if (!node || !node->until_boot)
		return;
	node->until_boot = false;
	apply_drain_over(apply, node, WIRE__OPERATION__OUTCOME__CANCELLED, MSG_SHUTDOWN_CANCELLED);
	apply_commit(apply, node);
	apply_drain_undo(apply, id, false);
}

void apply_maintenance_cancel(struct apply *apply)
{
	Wire__Setting *record;

	if (maintenance_is_over(maintenance_of(apply->state)))
		return;
	record = edit_run(apply);
	record->maintenance->state = MAINTENANCE(CANCELLED);
	EVENT(MSG_MAINTAIN_CANCELLED, apply->command->who);
	for (size_t i = 0; i < record->maintenance->n_turns; i++) {
		const Wire__Turn *turn = record->maintenance->turns[i];

		warn_of_drained(apply, turn);
		if (record->maintenance->power_off && turn->step >= TURN(DRAINING))
			end_drain_of_shutdown(apply, turn->node);
	}
	commit_run(apply, record);
}

void apply_maintenance_booted(struct apply *apply, uint32_t node)
{
	const Wire__Maintenance *run = maintenance_of(apply->state);

	if (!maintenance_is_over(run) && run->power_off && maintenance_turn(run, node))
		apply_maintenance_cancel(apply);
}

void apply_maintain_ask(struct apply *apply)
{
	const Wire__MaintainAsk *ask = apply->command->maintain_ask;
	Wire__Setting *record;

	if (ask->what == WIRE__MAINTAIN_ASK__WHAT__START) {
		if (order_is_valid(apply, ask->order))
			start_run(apply, *ask->order);
	} else if (!(record = edit_run(apply))) {
		return;
	} else if (ask->what == WIRE__MAINTAIN_ASK__WHAT__CANCEL) {
		apply_maintenance_cancel(apply);
	} else if (ask->what == WIRE__MAINTAIN_ASK__WHAT__RESUME) {
		if (resume_run(apply, record->maintenance, ask))
			commit_run(apply, record);
	} else if (record->maintenance->state == MAINTENANCE(RUNNING)) {
		record->maintenance->state = MAINTENANCE(PAUSED);
		EVENT(MSG_MAINTAIN_PAUSED, apply->command->who);
		commit_run(apply, record);
	}
}

/* ------------------------------------------------------------------ steps */

static bool is_empty(const struct state *state, const Wire__Node *node)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (vm_holds(vm, (uint32_t)node->id) && vm->drain != WIRE__VM__DRAIN__LEAVE)
			return false;
	}
	return node->drained || node->witness;
}

/* Returns why the step must not be tried, or NULL. */
static char *find_obstacle(const struct state *state, const Wire__Maintenance *run,
			   const Wire__Turn *turn, const Wire__Node *node)
{
	bool reboots = turn->step == TURN(REBOOTING) && !strcmp(turn->boot, node->kernel_boot_id);

	if (turn->tries >= MAINTENANCE_TRIES_MAX)
		return mem_printf(MSG_MAINTAIN_INTERRUPTED, turn->tries);
	if (turn->step != TURN(PATCHING) && !reboots)
		return NULL;
	/* The node has waited for its jobs before it tries the step. */
	if (cluster_work_against(state, 0, CLUSTER_ASK_PATCH_STEP, CLUSTER_JOB))
		return mem_strdup(MSG_MAINTAIN_HALTED);
	if (!is_empty(state, node))
		return mem_printf(MSG_MAINTAIN_NOT_EMPTY, node->name);
	if (!maintenance_can_spare(state, run, turn->node))
		return mem_strdup(MSG_MAINTAIN_NO_QUORUM);
	return NULL;
}

static bool gives_versions(const Wire__Maintenance *run, const Wire__Turn *turn)
{
	return turn->step == TURN(PATCHING) && !maintenance_count(run, TURN(DONE), TURN(DONE));
}

static bool take_try(struct apply *apply, Wire__Maintenance *run, Wire__Turn *turn)
{
	const Wire__Node *node = state_node(apply->state, turn->node);
	_cleanup_(freep) char *why = NULL;

	if (!node || !maintenance_has_work(run, turn->node))
		return false;
	why = find_obstacle(apply->state, run, turn, node);
	if (why)
		turn_fail(apply, run, turn, why);
	if (gives_versions(run, turn))
		forget_versions(apply);
	turn->tries++;
	return true;
}

static bool take_versions(struct apply *apply, Wire__Maintenance *run, Wire__Turn *turn)
{
	Wire__Setting record = WIRE__SETTING__INIT;
	uint64_t part = 0;

	if (!gives_versions(run, turn))
		return false;
	while (maintenance_versions(apply->state, part))
		part++;
	record.id = MAINTENANCE_VERSIONS + part;
	record.versions = apply->command->maintain_step->versions;
	if (part < MAINTENANCE_VERSIONS_MAX)
		apply_put(apply, &record);
	else
		turn_fail(apply, run, turn, MSG_MAINTAIN_TOO_MANY_PACKAGES);
	return true;
}

static bool may_follow(struct apply *apply, const Wire__Maintenance *run, const Wire__Turn *turn,
		       Wire__Turn__Step next)
{
	if (!state_node(apply->state, turn->node))
		return next == TURN(SKIPPED);
	if (turn->step == TURN(WAITING))
		return next == TURN(PREPARING) && maintenance_next(apply->state, run) == turn &&
		       apply->command->time_ms >= run->not_before_ms;
	if (run->power_off && turn->step >= TURN(DRAINING))
		return turn->tries &&
		       next == (turn->step == TURN(DRAINING) ? TURN(REBOOTING) : TURN(DONE));
	return turn->tries && (next == turn->step + 1 ||
			       (turn->step == TURN(PATCHING) && next == TURN(CHECKING)));
}

static bool take_next(struct apply *apply, Wire__Maintenance *run, Wire__Turn *turn)
{
	const Wire__Node *node = state_node(apply->state, turn->node);
	Wire__Turn__Step next = apply->command->maintain_step->next;

	if (!may_follow(apply, run, turn, next))
		return false;
	if (next == TURN(PREPARING))
		run->not_before_ms = 0;
	if (next == TURN(DRAINING))
		turn->was_drained = node->drained;
	if (next == TURN(REBOOTING))
		record_text(&turn->boot, node->kernel_boot_id);
	if (next == TURN(DONE) && run->soak_s && !maintenance_count(run, next, next))
		run->not_before_ms = apply->command->time_ms + run->soak_s * UINT64_C(1000);
	turn_move(apply, turn, next);
	return true;
}

static bool take_step(struct apply *apply, Wire__Maintenance *run, const Wire__MaintainStep *step)
{
	Wire__Turn *turn = maintenance_turn(run, step->node);

	if (!turn || turn->entry != step->entry || turn->step >= TURN(DONE) || *turn->reason)
		return false;
	turn->entry = apply->id = apply->index;
	if (step->what == WIRE__MAINTAIN_STEP__WHAT__TRY)
		return take_try(apply, run, turn);
	if (step->what == WIRE__MAINTAIN_STEP__WHAT__NEXT)
		return take_next(apply, run, turn);
	if (step->what == WIRE__MAINTAIN_STEP__WHAT__VERSIONS)
		return take_versions(apply, run, turn);
	if (*step->reason)
		turn_fail(apply, run, turn, step->reason);
	return *step->reason;
}

void apply_maintain_step(struct apply *apply)
{
	Wire__Setting *record = edit_run(apply);

	if (record && take_step(apply, record->maintenance, apply->command->maintain_step))
		commit_run(apply, record);
	else if (record)
		apply_refuse(apply, WIRE__VERDICT__CODE__STALE, MSG_MAINTAIN_STALE);
}

bool apply_maintenance_leaves(struct apply *apply, uint32_t node)
{
	const Wire__Maintenance *run = maintenance_of(apply->state);
	const Wire__Turn *turn = maintenance_turn(run, node);
	Wire__Setting *record;

	if (!maintenance_has_work(run, node) || !run->power_off || turn->step != TURN(REBOOTING) ||
	    !turn->tries)
		return false;
	record = edit_run(apply);
	turn_move(apply, maintenance_turn(record->maintenance, node), TURN(DONE));
	commit_run(apply, record);
	return true;
}
