/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ends the jobs whose process or node has gone (job.h). */
#include "clusterd/core/leader_private.h"

#include "clusterd/core/job/job.h"

static void watch_job(struct core *core, const Wire__Operation *op, struct update *update)
{
	struct job_report *report = job_report_of(&core->jobs, core->state, op->id);
	const Wire__Node *node = state_node(core->state, op->node);
	Wire__JobLost lost = WIRE__JOB_LOST__INIT;

	/* No report can arrive between two epochs, so that time is no silence. */
	if (report->epoch != core->standing.epoch) {
		report->epoch = core->standing.epoch;
		report->heard_ms = core->now_ms;
	}
	lost.operation = op->id;
	lost.node_off = node && node->state == WIRE__NODE__STATE__OFF &&
			!core_in_ring(core, op->node);
	if ((lost.node_off ||
	     leader_lasted(core, report->heard_ms, JOB_SILENCE_S * UINT64_C(1000), update)) &&
	    !leader_proposed_lately(core, &report->proposed_ms, update))
		core_propose_body(core, &lost.base, update);
}

void leader_jobs(struct core *core, struct update *update)
{
	for (size_t i = 0; i < state_running_count(core->state); i++)
		if (job_is_running(state_running_at(core->state, i)))
			watch_job(core, state_running_at(core->state, i), update);
}
