/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the planner at all its limits at once: nothing overflows, nothing takes forever. */
#include "placement/balance.h"
#include "placement/explain.h"
#include "placement/failover_check.h"
#include "placement/place.h"
#include "tests/unit/unit.h"

static struct plan_node nodes[PLAN_NODES];
static struct plan_vm vms[PLAN_VMS];
static uint32_t all[PLAN_VMS];
static struct plan_rule rules[2];

/* has and takes: of every resource. */
static struct plan_cluster make(int64_t has, int64_t takes)
{
	for (uint32_t i = 0; i < PLAN_NODES; i++)
		nodes[i].node = i + 1;
	for (uint32_t v = 0; v < PLAN_VMS; v++) {
		all[v] = v;
		vms[v] = (struct plan_vm){
			.vm = v + 1,
			.priority = v % 2 ? 1000 : -1000,
			.on = plan_bit(v / 4 % PLAN_NODES + 1),
			.starts = UINT64_MAX,
			.moves = UINT64_MAX,
		};
		for (int r = 0; r < PLAN_RESOURCES; r++)
			vms[v].takes[r] = takes;
	}
	for (int r = 0; r < PLAN_RESOURCES; r++)
		for (uint32_t i = 0; i < PLAN_NODES; i++)
			nodes[i].has[r] = has;
	rules[0] = (struct plan_rule){ .rule = 1, .must = true, .vms = all, .vms_n = PLAN_VMS };
	rules[1] = (struct plan_rule){ .rule = 2, .apart = true, .vms = all, .vms_n = PLAN_VMS };
	return (struct plan_cluster){ nodes, PLAN_NODES, vms, PLAN_VMS, rules, 0 };
}

/* All of them restart; returns how many do. */
static size_t start_all(struct assignment *assignment)
{
	const struct placement_place restart = { .vms = all, .vms_n = PLAN_VMS };
	struct plan plan = { 0 };
	size_t n;

	assignment_lift(assignment, all, PLAN_VMS);
	placement_place_plan(assignment, &restart, &plan);
	n = plan.steps_n;
	CU_ASSERT_EQUAL(plan.steps_n + plan.unplaced_n, PLAN_VMS);
	/* Important ones first. */
	for (size_t i = 0; i < n && i < PLAN_VMS / 2; i++)
		if (vms[plan.steps[i].vm].priority != 1000)
			n = 0;
	plan_free(&plan);
	return n;
}

static void test_largest(void)
{
	static const struct { int64_t has, takes; size_t starts; } cases[] = {
		{ PLAN_ANY, PLAN_ANY, PLAN_NODES },
		{ PLAN_ANY - 1, PLAN_ANY, 0 },
		{ PLAN_ANY - 1, PLAN_ANY / 1024, 1023 * PLAN_NODES },
		{ 1, PLAN_ANY, 0 },
		{ 1, 1, PLAN_NODES },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct plan_cluster cluster = make(cases[i].has, cases[i].takes);
		struct assignment *assignment = assignment_new(&cluster);
		struct explain_node judged[PLAN_NODES];
		struct plan plan = { 0 };
		int64_t cost, bound;

		balance_cost(assignment, &cost, &bound);
		CU_ASSERT(cost >= 0 && bound >= 0);
		balance_plan(assignment, &(struct balance){ .moves = 2 }, &plan);
		CU_ASSERT_EQUAL(plan.steps_n, 0);
		placement_explain_vm(assignment, 0, false, judged);
		CU_ASSERT(judged[0].fullness <= 4000);
		CU_ASSERT_EQUAL(start_all(assignment), cases[i].starts);
		plan_free(&plan);
		assignment_free(assignment);
	}
}

/* A rule that was meant for a few VMs, and that all are in. */
static void test_rules(void)
{
	struct plan_cluster cluster = make(1000, 1);
	struct assignment *assignment;
	struct failover_check cover;

	cluster.rules_n = 1;
	assignment = assignment_new(&cluster);
	CU_ASSERT_EQUAL(start_all(assignment), 1000);
	assignment_free(assignment);
	cluster = make(PLAN_ANY, PLAN_ANY);
	cluster.rules_n = 1;
	assignment = assignment_new(&cluster);
	CU_ASSERT_EQUAL(start_all(assignment), 1);
	assignment_free(assignment);
	cluster = make(1000, 1);
	cluster.rules = &rules[1];
	cluster.rules_n = 1;
	assignment = assignment_new(&cluster);
	failover_check_run(assignment, UINT64_MAX, 1, &cover);
	CU_ASSERT_EQUAL(cover.cases_open, PLAN_NODES);
	assignment_free(assignment);
}

UNIT_MAIN("placement/limits", { "largest", test_largest }, { "rules", test_rules })
