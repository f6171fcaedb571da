/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the planner's moves that empty nodes. */
#include "placement/consolidate.h"
#include "tests/unit/planner_text.h"
#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>

static void test_nodes(void)
{
	static const struct {
		const char *name, *nodes, *vms, *rules;
		unsigned losses;
		int cpu;		/* percent of a node's that go with each of memory */
		uint64_t empty;
		const char *plan;
	} cases[] = {
		{ "one may die, so two stay", "100 100 100", "20@1 30@2 10@3", NULL, 1, 0, 4,
		  "c3>1" },
		{ "two may, so all stay", "100 100 100", "20@1 30@2 10@3", NULL, 2, 0, 0, "" },
		{ "what is empty already", "100 100 100", "20@1 30@2", NULL, 1, 0, 4, "" },
		{ "who has no VMs has no need of nodes", "100 100 100", NULL, NULL, 1, 0, 1, "" },
		{ "small ones first", "100 60 100 100", "20@1 30@2 10@3 20@4", NULL, 1, 0, 6,
		  "b2>1 c3>4" },
		{ "room for who has to start", "100 100 100", "40@1 40@2 30@3", NULL, 1, 0, 0, "" },
		{ "not covered now", "100 100 100", "90@1 90@2 10@3", NULL, 1, 0, 0, "" },
		{ "who may not move stays", "100 100 100", "20@1 30@2 10@3=3", NULL, 1, 0, 1,
		  "a1>3" },
		{ "another node may run it", "100 100 100", "20@1=12 30@2=12 10@3=23", NULL, 1, 0,
		  0, "" },
		{ "who keeps apart needs a third", "100 100 100", "20@1 30@2 10@3", "ac/", 1, 0, 0,
		  "" },
		{ "who goes together", "100 100 100", "20@1 30@2 5@3 6@3", "cd+", 1, 0, 4,
		  "c3>1 d3>1" },
		{ "not above low", "100 100 100", "20@1 30@2 10@3", NULL, 1, 3, 0, "" },
		{ "but up to it", "100 100 100", "20@1 30@2 10@3", NULL, 1, 2, 4, "c3>1" },
	};
	static struct planner_random made;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct consolidate consolidate = { .losses = cases[i].losses };
		struct plan plan = { 0 };
		struct assignment *assignment;
		struct failover_check cover;
		uint64_t empty;

		planner_text(&made, cases[i].nodes, cases[i].vms, cases[i].rules);
		for (size_t n = 0; n < made.cluster.nodes_n; n++)
			made.nodes[n].has[PLAN_CPU] = cases[i].cpu ? 100 : 0;
		for (size_t v = 0; v < made.cluster.vms_n; v++)
			made.vms[v].takes[PLAN_CPU] = made.vms[v].takes[PLAN_MEMORY] * cases[i].cpu;
		assignment = assignment_new(&made.cluster);
		empty = consolidate_plan(assignment, &consolidate, &plan, &cover);
		CU_ASSERT(planner_text_is(&plan, cases[i].plan, cases[i].name));
		if (empty != cases[i].empty)
			printf("%s: %d are empty\n", cases[i].name, (int)empty);
		CU_ASSERT_EQUAL(empty, cases[i].empty);
		plan_free(&plan);
		assignment_free(assignment);
	}
}

/* Every step is legal, emptied nodes have no VMs, and any one remaining node may die. */
static void test_any(void)
{
	static const struct planner_random_form form = { 8, 40, 3, true, 45 };
	static struct planner_random made;
	size_t emptied = 0;

	for (uint64_t seed = 1; seed <= 1000; seed++) {
		struct consolidate consolidate = { .losses = 1 + seed % 2,
						   .low = seed % 3 ? 2000 : 0 };
		struct plan plan = { 0 };
		struct failover_check cover, again;
		struct assignment *assignment;
		uint64_t on[PLANNER_RANDOM_VMS], nodes, empty;
		const char *fault;
		size_t at = 0;

		planner_random_make(&made, seed, &form);
		assignment = assignment_new(&made.cluster);
		nodes = assignment->nodes;
		memcpy(on, assignment->on, made.cluster.vms_n * sizeof(*on));
		empty = consolidate_plan(assignment, &consolidate, &plan, &cover);
		CU_ASSERT_EQUAL(nodes & ~empty, assignment->nodes);
		fault = planner_random_walk(&made.cluster, assignment->nodes, &plan, on, &at);
		if (!fault && memcmp(on, assignment->on, made.cluster.vms_n * sizeof(*on)) != 0)
			fault = "the board has something else";
		for (size_t v = 0; v < made.cluster.vms_n; v++)
			CU_ASSERT(!(on[v] & empty));
		failover_check_run(assignment, assignment->nodes, consolidate.losses, &again);
		if (!fault && empty && again.cases_open)
			fault = "it is not covered";
		if (fault)
			printf("seed %d, step %zu: %s\n", (int)seed, at, fault);
		CU_ASSERT_PTR_NULL(fault);
		CU_ASSERT(!empty || !cover.cases_open);
		emptied += (size_t)__builtin_popcountll(empty);
		plan_free(&plan);
		assignment_free(assignment);
	}
	CU_ASSERT(emptied > 400);
}

UNIT_MAIN("placement/consolidate", { "nodes", test_nodes }, { "any", test_any })
