/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the planner's explanation of where a VM can start. */
#include "placement/explain.h"
#include "placement/place.h"
#include "tests/unit/planner_text.h"
#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>

/* Verdicts as letters. */
static const char letters[JUDGE_VERDICTS] = {
	[JUDGE_RULED_OUT] = 'r', [JUDGE_OUT_OF_IT] = 'o',   [JUDGE_APART] = 'a',
	[JUDGE_TOGETHER] = 't',	 [JUDGE_FULL] = 'f',	    [JUDGE_BREAKS_RULE] = 'b',
	[JUDGE_FULLER] = '-',	 [JUDGE_LESS_PREFERRED] = 'p', [JUDGE_CHOSEN] = '!',
};

/* The verdict on each node if VM a is to start. */
static void test_verdicts(void)
{
	static const struct {
		const char *name, *nodes, *vms, *rules, *verdicts;
	} cases[] = {
		{ "the least full one", "50 90 80", "10", NULL, "-!-" },
		{ "the preferred one", "50 90 80", "10*3", NULL, "pp!" },
		{ "one that it may be on", "50 90 80", "10=13", NULL, "-r!" },
		{ "one with room", "50 90 80", "60 50@2", NULL, "ff!" },
		{ "none has room", "50 50 50", "60", NULL, "fff" },
		{ "where it is already", "50 90 80", "60@2 50@3", NULL, "f!f" },
		{ "not beside b", "50 90 80", "10 1@2", "ab/", "-a!" },
		{ "only beside b", "50 90 80", "10 1@1", "ab+", "!tt" },
		{ "rather not beside b", "50 90 80", "10 1@2", "ab/?", "-b!" },
		{ "rather beside b", "50 90 80", "10 1@1", "ab+?", "!bb" },
		{ "everywhere beside one", "50 90 80", "10 1@1 1@2 1@3", "abcd/?", "-!-" },
		{ "apart matters more", "50 90 80", "10 1@1 1@1 1@3", "ab/? ac+?", "b!-" },
	};
	static struct planner_random made;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct explain_node judged[PLANNER_RANDOM_NODES];
		char verdicts[PLANNER_RANDOM_NODES + 1] = "";
		struct assignment *assignment;

		planner_text(&made, cases[i].nodes, cases[i].vms, cases[i].rules);
		assignment = assignment_new(&made.cluster);
		placement_explain_vm(assignment, 0, false, judged);
		for (size_t n = 0; n < made.cluster.nodes_n; n++)
			verdicts[n] = letters[judged[n].verdict];
		if (strcmp(verdicts, cases[i].verdicts) != 0)
			printf("%s: \"%s\"\n", cases[i].name, verdicts);
		CU_ASSERT_STRING_EQUAL(verdicts, cases[i].verdicts);
		CU_ASSERT_EQUAL(assignment->on[0], made.vms[0].on);
		assignment_free(assignment);
	}
}

static void test_details(void)
{
	static struct planner_random made;
	struct explain_node judged[PLANNER_RANDOM_NODES];
	struct assignment *assignment;

	planner_text(&made, "50 90 80 100", "40 1@1 60@2", "bc/ ab/");
	assignment = assignment_new(&made.cluster);
	assignment->nodes &= ~plan_bit(4);
	CU_ASSERT_EQUAL(placement_explain_vm(assignment, 0, false, judged), 3);
	CU_ASSERT_EQUAL(judged[0].verdict, JUDGE_APART);
	CU_ASSERT_EQUAL(judged[0].rule, 1);
	CU_ASSERT_EQUAL(judged[0].other, 1);
	CU_ASSERT_EQUAL(judged[1].verdict, JUDGE_FULL);
	CU_ASSERT_EQUAL(judged[1].resource, PLAN_MEMORY);
	CU_ASSERT_EQUAL(judged[1].left, 30);
	CU_ASSERT_EQUAL(judged[1].takes, 40);
	CU_ASSERT_EQUAL(judged[2].verdict, JUDGE_CHOSEN);
	CU_ASSERT(judged[2].fullness >= 499 && judged[2].fullness <= 500);
	CU_ASSERT_EQUAL(judged[3].verdict, JUDGE_OUT_OF_IT);
	assignment_free(assignment);
}

/*
 * A node is open, by its verdict, if and only if the VM could be started there. Others that broke a
 * rule before do not permit it to break that, too.
 */
static void check_node(const struct planner_random *made, const struct assignment *assignment,
		       uint32_t vm, const struct explain_node *judged)
{
	struct plan_step step = { .vm = vm, .to = judged->node, .kind = PLAN_START };
	struct plan plan = { .steps = &step, .steps_n = 1 };
	uint64_t on[PLANNER_RANDOM_VMS];
	size_t at;
	bool is_legal;

	memcpy(on, assignment->on, made->cluster.vms_n * sizeof(*on));
	on[vm] = 0;
	is_legal = !planner_random_walk(&made->cluster, assignment->nodes, &plan, on, &at);
	CU_ASSERT(is_legal == (judged->verdict >= JUDGE_BREAKS_RULE) ||
		  judged->verdict == JUDGE_APART);
}

/* It says of a VM what the plan for it does. */
static void test_as_planned(void)
{
	static struct planner_random made;

	for (uint64_t seed = 1; seed <= 4000; seed++) {
		const struct planner_random_form form = {
			.nodes = 6, .vms = 30, .rules = PLANNER_RANDOM_RULES, .full = 90
		};
		const uint32_t vm = 3;
		const struct placement_place restart = { .vms = &vm, .vms_n = 1 };
		struct explain_node judged[PLANNER_RANDOM_NODES];
		struct plan plan = { 0 };
		struct assignment *assignment;
		uint32_t node;

		planner_random_make(&made, seed, &form);
		assignment = assignment_new(&made.cluster);
		assignment->nodes &= ~made.vms[5].on;
		node = placement_explain_vm(assignment, vm, false, judged);
		for (size_t i = 0; i < made.cluster.nodes_n; i++) {
			check_node(&made, assignment, vm, &judged[i]);
			CU_ASSERT_EQUAL(judged[i].verdict == JUDGE_CHOSEN, judged[i].node == node);
		}
		placement_place_plan(assignment, &restart, &plan);
		CU_ASSERT_EQUAL(plan.steps_n ? plan.steps[0].to : 0, node);
		plan_free(&plan);
		assignment_free(assignment);
	}
}

UNIT_MAIN("placement/explain", { "verdicts", test_verdicts }, { "details", test_details },
	  { "as_planned", test_as_planned })
