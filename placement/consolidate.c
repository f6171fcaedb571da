/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/consolidate.h"

#include <stdlib.h>

#include "base/mem.h"
#include "placement/offload.h"
#include "placement/place.h"

struct job {
	const struct consolidate *consolidate;
	struct assignment *real;			/* the caller's */
	uint64_t all, *was;			/* its nodes, and by VM where it was */
	struct plan_node nodes[PLAN_NODES];	/* as if they had no more than low */
	struct plan_cluster cluster;
	struct assignment *assignment;          /* of that: where is tried what is to be empty */
	uint8_t order[PLAN_NODES];		/* in which they are emptied, as n-1 of node n */
	uint32_t *vms;				/* of one of them */
	struct plan steps;			/* a VM can be met several times */
};

/* ---- the cluster as it is tried out ---- */

static void set_limits(struct job *job)
{
	unsigned low = job->consolidate->low ? job->consolidate->low : OFFLOAD_LOW;

	job->cluster = *job->real->of;
	for (size_t i = 0; i < job->cluster.nodes_n; i++) {
		job->nodes[i] = job->cluster.nodes[i];
		for (int r = PLAN_HARD; r < PLAN_RESOURCES; r++)
			job->nodes[i].has[r] = job->nodes[i].has[r] * low / 1000;
	}
	job->cluster.nodes = job->nodes;
}

static void put_all(struct assignment *assignment, const uint64_t *on, uint64_t nodes)
{
	for (uint32_t v = 0; v < assignment->of->vms_n; v++)
		if (assignment->on[v] != on[v])
			assignment_set(assignment, v, on[v]);
	assignment->nodes = nodes;
}

/* The capacity that a node takes with it when it is switched off, and the cost of emptying it. */
static int64_t node_price(const struct job *job, uint8_t node)
{
	return job->real->node[node].has[PLAN_MEMORY] + job->real->use.used[node][PLAN_MEMORY];
}

static void set_order(struct job *job)
{
	for (uint8_t n = 0; n < PLAN_NODES; n++) {
		size_t i = n;

		for (; i > 0 && node_price(job, job->order[i - 1]) > node_price(job, n); i--)
			job->order[i] = job->order[i - 1];
		job->order[i] = n;
	}
}

/* ---- emptying ---- */

/* Memory and rules always hold; what is measured has to be looked at. */
static bool is_calm(const struct job *job, const struct plan *plan)
{
	for (size_t i = 0; i < plan->steps_n; i++) {
		uint32_t to = plan->steps[i].to - 1;

		for (int r = PLAN_HARD; r < PLAN_RESOURCES; r++)
			if (job->assignment->node[to].has[r] > 0 &&
			    job->assignment->use.used[to][r] > job->assignment->node[to].has[r])
				return false;
	}
	return true;
}

/* All of its VMs go, or none. */
static bool node_empty(struct job *job, uint64_t node)
{
	struct placement_place restart = { .vms = job->vms, .move = true };
	struct plan plan = { 0 };
	bool good;

	for (uint32_t v = 0; v < job->cluster.vms_n; v++)
		if (job->assignment->on[v] & node)
			job->vms[restart.vms_n++] = v;
	job->assignment->nodes &= ~node;
	placement_place_plan(job->assignment, &restart, &plan);
	good = !plan.unplaced_n && is_calm(job, &plan);
	for (size_t i = 0; i < plan.steps_n; i++)
		if (good)
			plan_add_step(&job->steps, &plan.steps[i]);
		else
			assignment_set(job->assignment, plan.steps[i].vm, node);
	if (!good)
		job->assignment->nodes |= node;
	plan_free(&plan);
	return good;
}

/* Up to so many nodes, of which enough are left to lose some; returns how many. */
static unsigned empty_some(struct job *job, unsigned most)
{
	unsigned all = (unsigned)__builtin_popcountll(job->all), n = 0;
	unsigned spare = all > job->consolidate->losses ? all - job->consolidate->losses - 1 : 0;

	most = most < spare ? most : spare;
	put_all(job->assignment, job->was, job->all);
	job->steps.steps_n = 0;
	for (size_t i = 0; i < PLAN_NODES && n < most; i++) {
		uint64_t node = plan_bit(job->order[i] + 1u);

		n += (node & job->all) && node_empty(job, node);
	}
	return n;
}

/* ---- how many ---- */

/* A VM that so many losses could not leave without a permitted node must keep that margin. */
static bool has_choice(const struct job *job, uint32_t vm)
{
	uint64_t starts = job->cluster.vms[vm].starts, on = job->assignment->on[vm];
	unsigned losses = job->consolidate->losses;

	return !on ||
	       failover_count_units(job->real, (starts & job->assignment->nodes) | on) > losses ||
	       failover_count_units(job->real, (starts & job->all) | job->was[vm]) <= losses;
}

/* Asked of the real nodes, as they would be asked then. */
static bool is_covered(struct job *job, struct failover_check *ret)
{
	*ret = (struct failover_check){ 0 };
	for (uint32_t v = 0; v < job->cluster.vms_n; v++)
		if (!has_choice(job, v))
			return false;
	put_all(job->real, job->assignment->on, job->assignment->nodes);
	failover_check_run(job->real, job->real->nodes, job->consolidate->losses, ret);
	return !ret->cases_open;
}

/* If so many can be missed, so can fewer: half of what is left to know is told by each look. */
static void empty_most(struct job *job, struct failover_check *ret_cover)
{
	unsigned good = 0, bad = empty_some(job, PLAN_NODES);

	if (is_covered(job, ret_cover))
		return;
	while (good + 1 < bad) {
		unsigned n = good + (bad - good) / 2;

		empty_some(job, n);
		if (is_covered(job, ret_cover))
			good = n;
		else
			bad = n;
	}
	empty_some(job, good);
	is_covered(job, ret_cover);
}

/* A VM that was moved several times goes to its last place at once: no VM leaves that node. */
static void consolidate_write_plan(struct job *job, struct plan *plan)
{
	for (size_t i = 0; i < job->steps.steps_n; i++) {
		uint32_t vm = job->steps.steps[i].vm;
		struct plan_step step = { .vm = vm, .to = plan_lowest(job->real->on[vm]),
					  .kind = PLAN_MOVE, .reason = PLAN_EMPTIES };

		if (job->was[vm] == job->real->on[vm])
			continue;
		step.from = plan_lowest(job->was[vm]);
		job->was[vm] = job->real->on[vm];
		plan_add_step(plan, &step);
	}
}

uint64_t consolidate_plan(struct assignment *assignment, const struct consolidate *consolidate,
			  struct plan *plan, struct failover_check *ret_cover)
{
	struct job job = { .consolidate = consolidate,
			   .real = assignment,
			   .all = assignment->nodes };
	uint64_t before = assignment->evaluations;

	set_limits(&job);
	set_order(&job);
	job.assignment = assignment_new(&job.cluster);
	job.was = mem_dup(assignment->on, job.cluster.vms_n * sizeof(*job.was));
	job.vms = mem_new_array(uint32_t, job.cluster.vms_n);
	empty_most(&job, ret_cover);
	consolidate_write_plan(&job, plan);
	plan->evaluations += assignment->evaluations - before + job.assignment->evaluations;
	assignment_free(job.assignment);
	plan_free(&job.steps);
	free(job.was);
	free(job.vms);
	return job.all & ~assignment->nodes;
}
