/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests whether all VMs still fit after nodes have failed. */
#include "placement/failover_check.h"
#include "placement/place.h"
#include "tests/unit/planner_text.h"
#include "tests/unit/unit.h"

#include <stdio.h>

static void test_cases(void)
{
	static const struct {
		const char *name, *nodes, *vms, *rules;
		unsigned losses;
		size_t cases, open;
		uint64_t nodes_lost;		/* of the first open case … */
		uint32_t vm;			/* … the VM without a place … */
		size_t vms_n;			/* … and how many */
	} cases[] = {
		{ "room for all", "60 60 60", "30@1 30@2 30@3", NULL, 1, 3, 0, 0, 0, 0 },
		{ "not for the large one", "60 60 60", "20@1 50@2 20@3", NULL, 1, 3, 1, 2, 1, 1 },
		{ "not for two nodes", "60 60 60", "30@1 30@2 30@3", NULL, 2, 3, 3, 3, 1, 1 },
		{ "nobody dies", "60 60", "60@1 60@2", NULL, 0, 0, 0, 0, 0, 0 },
		{ "more than there are", "60 60", "60@1 60@2", NULL, 3, 0, 0, 0, 0, 0 },
		{ "all at once", "60 60", "10@1 10@2", NULL, 2, 1, 1, 3, 0, 2 },
		{ "one that is pinned", "60 60", "10@1=1 10@2", NULL, 1, 2, 0, 0, 0, 0 },
		{ "without the one that it is with", "60 60", "10@1=1 10@1", "ab+", 1, 2, 0, 0, 0,
		  0 },
		{ "two that keep apart", "60 60", "10@1 10@2", "ab/", 1, 2, 2, 1, 0, 1 },
		{ "one that is promised a place", "60 60", "50@12 10@1", NULL, 1, 2, 0, 0, 0, 0 },
		{ "which is where it dies, too", "60 60 9", "50@12", NULL, 2, 3, 1, 3, 0, 1 },
	};
	static struct planner_random made;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct failover_check cover;
		struct assignment *assignment;
		bool same;

		planner_text(&made, cases[i].nodes, cases[i].vms, cases[i].rules);
		assignment = assignment_new(&made.cluster);
		failover_check_run(assignment, UINT64_MAX, cases[i].losses, &cover);
		same = cover.proven && cover.cases == cases[i].cases &&
		       cover.cases_open == cases[i].open && cover.nodes == cases[i].nodes_lost &&
		       cover.vm == cases[i].vm && cover.vms_n == cases[i].vms_n;
		if (!same)
			printf("%s: %zu of %zu, %lx %u %zu\n", cases[i].name, cover.cases_open,
			       cover.cases, (unsigned long)cover.nodes, cover.vm, cover.vms_n);
		CU_ASSERT(same);
		assignment_free(assignment);
	}
}

/* A node that takes no VMs any more can die all the same, and one that is dead cannot. */
static void test_nodes(void)
{
	static struct planner_random made;
	struct assignment *assignment;
	struct failover_check cover;

	planner_text(&made, "60 60 60", "50@1 50@2 5@3", NULL);
	assignment = assignment_new(&made.cluster);
	assignment->nodes &= ~plan_bit(1);
	failover_check_run(assignment, plan_bit(1) | plan_bit(3), 1, &cover);
	CU_ASSERT_EQUAL(cover.cases, 2);
	CU_ASSERT_EQUAL(cover.cases_open, 0);
	failover_check_run(assignment, plan_bit(2), 1, &cover);
	CU_ASSERT_EQUAL(cover.cases, 1);
	CU_ASSERT_EQUAL(cover.cases_open, 0);
	assignment->nodes &= ~plan_bit(3);
	failover_check_run(assignment, plan_bit(1) | plan_bit(3), 1, &cover);
	CU_ASSERT_EQUAL(cover.cases_open, 1);
	CU_ASSERT_EQUAL(cover.nodes, plan_bit(1));
	assignment_free(assignment);
}

/* Any number of losses among 20 nodes gets an answer within a few thousand cases. */
static void test_many_losses(void)
{
	static struct plan_node nodes[20];
	static const struct plan_cluster cluster = { .nodes = nodes, .nodes_n = ARRAY_SIZE(nodes) };
	struct assignment *assignment;

	for (uint32_t i = 0; i < ARRAY_SIZE(nodes); i++)
		nodes[i] = (struct plan_node){ .node = i + 1, .has = { 100 } };
	assignment = assignment_new(&cluster);
	for (unsigned losses = 1; losses <= ARRAY_SIZE(nodes); losses++) {
		bool few = losses <= 3 || losses >= 17;		/* 20 over 3 is 1140, over 4 4845 */
		struct failover_check cover;

		failover_check_run(assignment, UINT64_MAX, losses, &cover);
		CU_ASSERT(cover.cases >= 1 && cover.cases <= 4096);
		CU_ASSERT_EQUAL(cover.proven, few);
	}
	assignment_free(assignment);
}

/* How many have no place if the node dies, by the plan that would be made then. */
static size_t left_over(const struct planner_random *made, uint64_t dead)
{
	struct assignment *assignment = assignment_new(&made->cluster);
	uint32_t vms[PLANNER_RANDOM_VMS];
	struct placement_place restart = { .vms = vms,
					   .vms_n = planner_random_on(made, dead, vms) };
	struct plan plan = { 0 };
	size_t n;

	assignment->nodes &= ~dead;
	placement_place_plan(assignment, &restart, &plan);
	n = plan.unplaced_n;
	/* Pinned ones do not count. */
	for (size_t i = 0; i < plan.unplaced_n; i++)
		n -= !(made->vms[plan.unplaced[i]].starts & assignment->nodes);
	plan_free(&plan);
	assignment_free(assignment);
	return n;
}

static void test_as_restarted(void)
{
	static struct planner_random made;

	for (uint64_t seed = 1; seed <= 2000; seed++) {
		const struct planner_random_form form = {
			.nodes = 6,
			.vms = PLANNER_RANDOM_VMS,
			.rules = 2,
			.together = true,
			.full = 60 + (uint32_t)seed % 4 * 10,
		};
		struct assignment *assignment;
		struct failover_check cover;

		planner_random_make(&made, seed, &form);
		assignment = assignment_new(&made.cluster);
		for (size_t i = 0; i < made.cluster.nodes_n; i++) {
			uint64_t dead = plan_bit(made.nodes[i].node);

			failover_check_run(assignment, dead, 1, &cover);
			CU_ASSERT(cover.proven);
			CU_ASSERT_EQUAL(cover.vms_n, left_over(&made, dead));
		}
		for (size_t v = 0; v < made.cluster.vms_n; v++)
			CU_ASSERT_EQUAL(assignment->on[v], made.vms[v].on);
		assignment_free(assignment);
	}
}

/* The same set by set: those with the wanted node first, each once, and none twice. */
static void test_sets(void)
{
	static struct planner_random made;

	for (uint64_t seed = 1; seed <= 300; seed++) {
		const struct planner_random_form form = { .nodes = 6,
							  .vms = PLANNER_RANDOM_VMS,
							  .full = 90 };
		struct failover_set sets[20];
		struct assignment *assignment;
		struct failover_check cover;
		size_t n, open = 0;
		uint32_t first;
		bool all;

		planner_random_make(&made, seed, &form);
		assignment = assignment_new(&made.cluster);
		first = made.nodes[seed % made.cluster.nodes_n].node;
		n = failover_check_sets(assignment, UINT64_MAX, 2, first, sets, ARRAY_SIZE(sets),
					&all);
		CU_ASSERT(all && failover_check_look(assignment, sets, n, UINT32_MAX) == n);
		for (size_t i = 0; i < n; i++) {
			CU_ASSERT_EQUAL(__builtin_popcountll(sets[i].nodes), 2);
			CU_ASSERT_EQUAL(i + 1 < made.cluster.nodes_n,
					(sets[i].nodes & plan_bit(first)) != 0);
			for (size_t k = 0; k < i; k++)
				CU_ASSERT_NOT_EQUAL(sets[i].nodes, sets[k].nodes);
			CU_ASSERT(sets[i].unplaced <= sets[i].lost);
			open += sets[i].unplaced > 0;
		}
		failover_check_run(assignment, UINT64_MAX, 2, &cover);
		CU_ASSERT_EQUAL(cover.cases, n);
		CU_ASSERT_EQUAL(cover.cases_open, open);
		assignment_free(assignment);
	}
}

/* It ends when it is told to: by the number of sets, or by the effort. */
static void test_sets_end(void)
{
	static struct planner_random made;
	struct failover_set sets[3];
	struct assignment *assignment;
	bool all;

	planner_text(&made, "60 60 60", "30@1 30@2 30@3", NULL);
	assignment = assignment_new(&made.cluster);
	CU_ASSERT_EQUAL(failover_check_sets(assignment, UINT64_MAX, 1, 0, sets, 2, &all), 2);
	CU_ASSERT_FALSE(all);
	CU_ASSERT_EQUAL(failover_check_sets(assignment, UINT64_MAX, 1, 0, sets, 3, &all), 3);
	CU_ASSERT(all);
	CU_ASSERT_EQUAL(failover_check_look(assignment, sets, 3, 1), 1);
	CU_ASSERT_EQUAL(failover_check_sets(assignment, UINT64_MAX, 4, 0, sets, 3, &all), 0);
	CU_ASSERT(all);
	assignment_free(assignment);
}

UNIT_MAIN("placement/failover_check", { "cases", test_cases }, { "nodes", test_nodes },
	  { "sets", test_sets }, { "sets_end", test_sets_end },
	  { "many_losses", test_many_losses }, { "as_restarted", test_as_restarted })
