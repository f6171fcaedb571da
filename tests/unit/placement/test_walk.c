/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the invariants of every plan by carrying it out stepwise in thousands of small clusters. */
#include "placement/balance.h"
#include "placement/move_order.h"
#include "placement/place.h"
#include "tests/unit/planner_random.h"
#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>

enum { CLUSTERS = 2000 };

struct trial {
	struct planner_random made;
	struct assignment *assignment;
	struct plan plan;
	uint64_t on[PLANNER_RANDOM_VMS];  /* where they are before the plan, and then after it */
	uint32_t vms[PLANNER_RANDOM_VMS]; /* of the nodes that are lost or drained */
	size_t vms_n;
};

static void begin(struct trial *trial, uint64_t seed)
{
	const struct planner_random_form form = {
		.nodes = 6,
		.vms = PLANNER_RANDOM_VMS,
		.rules = seed % 4,
		.together = true,
		.full = 70 + (uint32_t)seed % 3 * 15,
	};

	planner_random_make(&trial->made, seed, &form);
	trial->assignment = assignment_new(&trial->made.cluster);
	trial->plan = (struct plan){ 0 };
	for (size_t v = 0; v < trial->made.cluster.vms_n; v++)
		trial->on[v] = trial->made.vms[v].on;
}

/* One node, or two of them. */
static void take_nodes(struct trial *trial)
{
	uint64_t nodes = planner_random_node(&trial->made);

	if (planner_random_chance(&trial->made, 3) == 0)
		nodes |= planner_random_node(&trial->made);
	trial->assignment->nodes &= ~nodes;
	trial->vms_n = planner_random_on(&trial->made, nodes, trial->vms);
}

/* Every step is legal, and all VMs end where the board has them. */
static void end(struct trial *trial, uint64_t seed)
{
	const struct plan_cluster *cluster = &trial->made.cluster;
	size_t step = 0;
	const char *fault = planner_random_walk(cluster, trial->assignment->nodes, &trial->plan,
						trial->on, &step);

	if (!fault &&
	    memcmp(trial->on, trial->assignment->on, cluster->vms_n * sizeof(*trial->on)) != 0)
		fault = "the board has something else";
	if (fault)
		printf("seed %lu, step %zu: %s\n", (unsigned long)seed, step, fault);
	CU_ASSERT_PTR_NULL(fault);
	plan_free(&trial->plan);
	assignment_free(trial->assignment);
}

static void test_restart(void)
{
	static struct trial trial;

	for (uint64_t seed = 1; seed <= CLUSTERS; seed++) {
		struct placement_place restart = { .vms = trial.vms, .room = seed % 3 };

		begin(&trial, seed);
		take_nodes(&trial);
		restart.vms_n = trial.vms_n;
		for (size_t i = 0; i < trial.vms_n; i++)
			trial.on[trial.vms[i]] = 0;
		placement_place_plan(trial.assignment, &restart, &trial.plan);
		for (size_t i = 0; i < trial.plan.steps_n && seed % 3 == RESTART_TOUCHES_NONE; i++)
			CU_ASSERT_EQUAL(trial.plan.steps[i].kind, PLAN_START);
		end(&trial, seed);
	}
}

/* Drains nodes that take no VMs any more, and moves single VMs off nodes that do. */
static void test_drain(void)
{
	static struct trial trial;

	for (uint64_t seed = 1; seed <= CLUSTERS; seed++) {
		struct placement_place restart = { .vms = trial.vms,
						   .move = true,
						   .room = seed % 3 };
		uint64_t nodes;

		begin(&trial, seed);
		nodes = trial.assignment->nodes;
		take_nodes(&trial);
		if (seed % 2)
			trial.assignment->nodes = nodes;
		restart.vms_n = trial.vms_n;
		placement_place_plan(trial.assignment, &restart, &trial.plan);
		end(&trial, seed);
	}
}

static void test_balance(void)
{
	static struct trial trial;

	for (uint64_t seed = 1; seed <= CLUSTERS; seed++) {
		/* So high that no node is overloaded: then all is about evenness. */
		struct balance balance = { .high = seed % 2 ? 4000 : 0,
					   .moves = (unsigned)seed % 7 };
		int64_t before, after, bound;

		begin(&trial, seed);
		if (seed % 3 == 0)
			take_nodes(&trial);
		balance_cost(trial.assignment, &before, &bound);
		balance_plan(trial.assignment, &balance, &trial.plan);
		balance_cost(trial.assignment, &after, &bound);
		CU_ASSERT(!balance.high || after <= before);
		end(&trial, seed);
	}
}

/* To wherever they could be: that is harder than what balancing asks for. */
static void test_order(void)
{
	static struct trial trial;

	for (uint64_t seed = 1; seed <= CLUSTERS; seed++) {
		begin(&trial, seed);
		for (int i = 0; i < 100; i++) {
			uint32_t v = planner_random_chance(&trial.made,
							   (uint32_t)trial.made.cluster.vms_n);
			const struct plan_vm *vm = &trial.made.vms[v];
			uint64_t on = trial.assignment->on[v],
				 to = planner_random_node(&trial.made) & ~on;

			to &= vm->moves;
			to = assignment_fitting(trial.assignment, vm->takes,
						assignment_ruled(trial.assignment, v, to));
			if (on && !(on & (on - 1)) && to)
				assignment_set(trial.assignment, v, to);
		}
		move_order_moves(trial.assignment, trial.on, &trial.plan);
		end(&trial, seed);
	}
}

/* One question after the other to the same board: what was planned before has happened. */
static void test_one_after_the_other(void)
{
	static struct trial trial;

	for (uint64_t seed = 1; seed <= CLUSTERS; seed++) {
		struct placement_place restart = { .vms = trial.vms, .room = seed % 3 };
		struct balance balance = { 0 };
		uint64_t leaves;

		begin(&trial, seed);
		take_nodes(&trial);
		restart.vms_n = trial.vms_n;
		for (size_t i = 0; i < trial.vms_n; i++)
			trial.on[trial.vms[i]] = 0;
		placement_place_plan(trial.assignment, &restart, &trial.plan);
		balance_plan(trial.assignment, &balance, &trial.plan);
		leaves = planner_random_node(&trial.made);
		restart.move = true;
		restart.vms_n = 0;
		for (uint32_t v = 0; v < trial.made.cluster.vms_n; v++)
			if (trial.assignment->on[v] == leaves)
				trial.vms[restart.vms_n++] = v;
		placement_place_plan(trial.assignment, &restart, &trial.plan);
		end(&trial, seed);
	}
}

/* The order of the VMs in the input does not matter: all nodes find the same plan. */
static void test_any_order(void)
{
	static struct trial trial;

	for (uint64_t seed = 1; seed <= CLUSTERS; seed++) {
		struct placement_place restart = { .vms = trial.vms,
						   .room = seed % 3,
						   .move = seed % 2 };
		struct plan again = { 0 };

		begin(&trial, seed);
		take_nodes(&trial);
		restart.vms_n = trial.vms_n;
		placement_place_plan(trial.assignment, &restart, &trial.plan);
		for (uint32_t i = 0; i < trial.vms_n; i++) {
			uint32_t j = planner_random_chance(&trial.made, i + 1), vm = trial.vms[i];

			trial.vms[i] = trial.vms[j];
			trial.vms[j] = vm;
		}
		assignment_reset(trial.assignment);
		placement_place_plan(trial.assignment, &restart, &again);
		CU_ASSERT_EQUAL(plan_digest(&trial.plan, &trial.made.cluster),
				plan_digest(&again, &trial.made.cluster));
		plan_free(&again);
		plan_free(&trial.plan);
		assignment_free(trial.assignment);
	}
}

UNIT_MAIN("placement/walk", { "restart", test_restart }, { "drain", test_drain },
	  { "balance", test_balance }, { "order", test_order },
	  { "one_after_the_other", test_one_after_the_other }, { "any_order", test_any_order })
