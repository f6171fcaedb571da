/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/maintain/maintenance.h"

#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterd/core/job/job.h"
#include "clusterd/core/overlap/work.h"
#include "clusterd/core/state/record.h"
#include "messages/maintain.h"

const Wire__Maintenance *maintenance_of(const struct state *state)
{
	const Wire__Setting *record =
		state_get(state, WIRE__TABLE__TABLE_SETTING, MAINTENANCE_RECORD);

	return record ? record->maintenance : NULL;
}

bool maintenance_is_over(const Wire__Maintenance *run)
{
	return !run || run->state == MAINTENANCE(DONE) || run->state == MAINTENANCE(CANCELLED);
}

const char *maintenance_versions(const struct state *state, uint64_t part)
{
	const Wire__Setting *record =
		state_get(state, WIRE__TABLE__TABLE_SETTING, MAINTENANCE_VERSIONS + part);

	return record && part < MAINTENANCE_VERSIONS_MAX ? record->versions : NULL;
}

Wire__Turn *maintenance_turn(const Wire__Maintenance *run, uint32_t node)
{
	for (size_t i = 0; run && i < run->n_turns; i++)
		if (run->turns[i]->node == node)
			return run->turns[i];
	return NULL;
}

size_t maintenance_count(const Wire__Maintenance *run, Wire__Turn__Step first,
			 Wire__Turn__Step last)
{
	size_t n = 0;

	for (size_t i = 0; i < run->n_turns; i++)
		n += run->turns[i]->step >= first && run->turns[i]->step <= last;
	return n;
}

static bool is_under_way(const Wire__Turn *turn)
{
	return turn && turn->step >= TURN(PREPARING) && turn->step <= TURN(RETURNING);
}

bool maintenance_has_work(const Wire__Maintenance *run, uint32_t node)
{
	const Wire__Turn *turn = maintenance_turn(run, node);

	if (maintenance_is_over(run) || !is_under_way(turn) || *turn->reason)
		return false;
	/* After another node's failure, only the way back into service goes on. */
	return run->state != MAINTENANCE(STOPPED) || turn->step >= TURN(CHECKING);
}

bool maintenance_needs_empty(const Wire__Maintenance *run, uint32_t node)
{
	const Wire__Turn *turn = maintenance_turn(run, node);

	return maintenance_has_work(run, node) &&
	       (turn->step == TURN(PATCHING) || turn->step == TURN(REBOOTING));
}

bool maintenance_can_spare(const struct state *state, const Wire__Maintenance *run, uint32_t node)
{
	const Wire__Cluster *cluster = state_cluster(state);
	size_t left = 0;

	for (size_t i = 0; i < cluster->n_voters; i++) {
		uint32_t id = cluster->voters[i];
		const Wire__Node *voter = state_node(state, id);

		left += id != node && voter && voter->state == WIRE__NODE__STATE__UP &&
			!voter->rehearsal && !is_under_way(maintenance_turn(run, id));
	}
	/* One or two voters have no majority to spare, and could never be patched. */
	return 2 * left > cluster->n_voters || left + 1 >= cluster->n_voters;
}

const Wire__Turn *maintenance_next(const struct state *state, const Wire__Maintenance *run)
{
	size_t busy = maintenance_count(run, TURN(PREPARING), TURN(RETURNING));
	size_t allowed = maintenance_count(run, TURN(DONE), TURN(DONE)) ? run->parallel : 1;

	if (run->state != MAINTENANCE(RUNNING) || busy >= allowed)
		return NULL;
	for (size_t i = 0; i < run->n_turns; i++)
		if (run->turns[i]->step == TURN(WAITING) &&
		    (!busy || maintenance_can_spare(state, run, run->turns[i]->node)))
			return run->turns[i];
	return NULL;
}

const char *maintenance_step_word(Wire__Turn__Step step)
{
	static const char *const words[] = { "waiting", "preparing", "draining", "patching",
					     "rebooting", "checking", "returning", "done",
					     "skipped" };

	return (size_t)step < ARRAY_SIZE(words) ? words[step] : "";
}

const char *maintenance_step_text(const struct state *state, Wire__Turn__Step step)
{
	const Wire__Maintenance *run = maintenance_of(state);

	return run && run->power_off && step == TURN(REBOOTING) ? "powering off"
								: maintenance_step_word(step);
}

char *maintenance_say_stopped(const struct state *state, const Wire__Turn *turn)
{
	return mem_printf(MSG_MAINTAIN_STOPPED, node_name(state, turn->node),
			  maintenance_step_text(state, turn->step), turn->reason);
}

/* The node also waits before its drain, so that it does not stand empty for hours. */
const Wire__Operation *maintenance_awaited_job(const struct state *state, const Wire__Turn *turn)
{
	const Wire__Node *node = state_node(state, turn->node);
	bool waits = turn->step == TURN(PREPARING) || turn->step == TURN(PATCHING) ||
		     (turn->step == TURN(REBOOTING) && node &&
		      strcmp(turn->boot, node->kernel_boot_id) == 0);

	if (!waits || *turn->reason ||
	    !cluster_work_against(state, 0, CLUSTER_ASK_PATCH_STEP, ~(uint32_t)CLUSTER_JOB))
		return NULL;
	return job_on_node(state, turn->node);
}
