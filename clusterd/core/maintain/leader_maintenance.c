/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Begins the turns of a maintenance, and fails those that take too long (maintenance.h). */
#include "clusterd/core/leader_private.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/job/job.h"
#include "clusterd/core/maintain/maintenance.h"
#include "messages/maintain.h"

/* A run that was meant for the night must not begin at noon, not even after a long job. */
enum { MISSED_MS = 3600 * 1000 };

/* With a reason, the turn fails. */
static void propose_turn(struct core *core, const Wire__Turn *turn, Wire__Turn__Step next,
			 const char *reason, struct update *update)
{
	Wire__MaintainStep step = WIRE__MAINTAIN_STEP__INIT;

	if (leader_proposed_lately(core, &core->leader->maintained_ms, update))
		return;
	step.what = *reason ? WIRE__MAINTAIN_STEP__WHAT__FAIL : WIRE__MAINTAIN_STEP__WHAT__NEXT;
	step.node = turn->node;
	step.entry = turn->entry;
	step.next = next;
	step.reason = (char *)reason;
	core_propose_body(core, &step.base, update);
}

static bool has_migration(const struct state *state, uint32_t node)
{
	for (size_t i = 0; i < state_running_count(state); i++) {
		const Wire__Operation *op = state_running_at(state, i);

		if ((op->kind == WIRE__OPERATION__KIND__LIVE ||
		     op->kind == WIRE__OPERATION__KIND__QUICK) &&
		    (op->node == node || op->to == node))
			return true;
	}
	return false;
}

static void watch_turn(struct core *core, const Wire__Maintenance *run, const Wire__Turn *turn,
		       struct update *update)
{
	uint64_t limit_ms = state_setting_number(core->state, SET_MAINTAIN_STEP_S) * 1000;
	uint64_t entry = maintenance_has_work(run, turn->node) ? turn->entry : 0;
	struct watched_node *watched = &core->leader->nodes[turn->node];
	bool acts = leader_acts(core, turn->node);
	_cleanup_(freep) char *why = NULL;
	char time[TEXT_QUANTITY_SIZE];

	/* Migrations have limits of their own, and a job takes as long as its disks need. */
	if (entry && acts &&
	    (has_migration(core->state, turn->node) || maintenance_awaited_job(core->state, turn)))
		entry = 0;
	if (watched->turn != entry) {
		watched->turn = entry;
		watched->turn_ms = core->now_ms;
	}
	if (!entry || !leader_lasted(core, watched->turn_ms, limit_ms, update))
		return;
	why = mem_printf(acts ? MSG_MAINTAIN_TOO_LONG : MSG_MAINTAIN_AWAY,
			 text_format_ms(time, limit_ms));
	propose_turn(core, turn, turn->step, why, update);
}

void leader_maintenance(struct core *core, struct update *update)
{
	const Wire__Maintenance *run = maintenance_of(core->state);
	const Wire__Turn *next;

	if (maintenance_is_over(run))
		return;
	for (size_t i = 0; i < run->n_turns; i++) {
		const Wire__Turn *turn = run->turns[i];

		if (state_node(core->state, turn->node))
			watch_turn(core, run, turn, update);
		else if (turn->step < TURN(DONE) && !*turn->reason)
			propose_turn(core, turn, TURN(SKIPPED), "", update);
	}
	next = maintenance_next(core->state, run);
	if (!next)
		return;
	if (core->wall_ms < run->not_before_ms)
		update_wake(update, core->now_ms + (run->not_before_ms - core->wall_ms));
	else if (run->not_before_ms && core->wall_ms > run->not_before_ms + MISSED_MS)
		propose_turn(core, next, next->step, MSG_MAINTAIN_MISSED, update);
	else if (run->not_before_ms && !maintenance_count(run, TURN(DONE), TURN(DONE)) &&
		 job_on_node(core->state, next->node))
		update_wake(update,
			    core->now_ms + (run->not_before_ms + MISSED_MS + 1 - core->wall_ms));
	else
		propose_turn(core, next, TURN(PREPARING), "", update);
}
