/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the planner's moves that even out the nodes. */
#include "placement/balance.h"
#include "placement/move_order.h"
#include "tests/unit/planner_text.h"
#include "tests/unit/unit.h"

#include <stdio.h>

static void test_moves(void)
{
	static const struct {
		const char *name, *nodes, *vms, *rules;
		struct balance balance;
		const char *plan;
	} cases[] = {
		{ "even is even", "100 100", "40@1 40@2", NULL, { 0 }, "" },
		{ "one move does", "100 100", "40@1 20@1 20@1", NULL, { 0 }, "a1>2" },
		{ "a larger node has more", "100 300", "20@1 20@1 20@1 20@1", NULL, { 0 },
		  "a1>2 b1>2 c1>2" },
		{ "so many", "100 300", "20@1 20@1 20@1 20@1", NULL, { .moves = 1 }, "a1>2" },
		{ "one that hardly helps", "1000 1000", "500@1 2@1 500@2", NULL, { 0 }, "" },
		{ "nor where all are nearly idle", "1000 1000", "20@1 15@1 5@2", NULL, { 0 }, "" },
		{ "nor where all are overloaded", "1000 1000", "900@1=1 2@1 895@2=2", NULL, { 0 },
		  "" },
		{ "not where it may not be", "100 100 100", "40@1=13 40@1=13", NULL, { 0 },
		  "a1>3" },
		{ "not while it moves", "100 100", "40@12 40@1=1", NULL, { 0 }, "" },
		{ "not from whom it must be with", "100 100", "40@1 40@1", "ab+", { 0 }, "" },
		{ "nor rather is with", "100 100", "40@1 40@1", "ab+?", { 0 }, "" },
		{ "not to one it keeps apart from", "100 100 50", "40@1 40@1 5@2", "ac/ bc/",
		  { 0 }, "a1>3" },
		{ "apart if that can be", "100 100 100", "30@1 30@1 30@2", "ab/?", { 0 }, "a1>3" },
		/* To move c would make them more even. */
		{ "first nobody is overloaded", "100 100 100", "80@1=1 5@1 30@2 30@2", NULL,
		  { .moves = 1 }, "b1>3" },
	};
	static struct planner_random made;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct plan plan = { 0 };
		struct assignment *assignment;

		planner_text(&made, cases[i].nodes, cases[i].vms, cases[i].rules);
		assignment = assignment_new(&made.cluster);
		balance_plan(assignment, &cases[i].balance, &plan);
		CU_ASSERT(planner_text_is(&plan, cases[i].plan, cases[i].name));
		plan_free(&plan);
		assignment_free(assignment);
	}
}

static void test_cost(void)
{
	static struct planner_random made;
	struct assignment *assignment;
	int64_t cost, bound;

	planner_text(&made, "100 100", "40@1 40@2", NULL);
	assignment = assignment_new(&made.cluster);
	balance_cost(assignment, &cost, &bound);
	CU_ASSERT(cost > 0 && cost - bound <= bound / 1000 && bound - cost <= bound / 1000);
	assignment_set(assignment, 1, plan_bit(1));
	balance_cost(assignment, &cost, &bound);
	/* 80 and 0 instead of 40 and 40: twice the sum of the squares. */
	CU_ASSERT(cost - 2 * bound <= bound / 1000 && 2 * bound - cost <= bound / 1000);
	assignment_free(assignment);
}

/* From where they are to where they should be: the nodes of a, b, … as digits. */
static void test_order(void)
{
	static const struct {
		const char *name, *nodes, *vms, *rules, *wanted, *plan;
	} cases[] = {
		{ "who frees room goes first", "60 60 60", "50@1 50@2", NULL, "23", "b2>3 a1>2" },
		{ "in a circle one steps aside", "60 60 60", "50@1 40@2", NULL, "21",
		  "b2>3 a1>2 b3>1" },
		{ "if it can", "60 60 30", "50@1 40@2", NULL, "21", "" },
		{ "whoever does not need that goes", "60 60 30 60", "50@1 40@2 10@3", NULL, "214",
		  "c3>4 b2>4 a1>2 b4>1" },
		{ "nobody steps aside for nothing", "60 60 60 60", "50@1 40@2 20@3", NULL, "211",
		  "b2>3 a1>2 b3>1 c3>1" },
		{ "who keeps apart waits, too", "90 90 90", "10@1 10@2", "ab/", "23", "b2>3 a1>2" },
	};
	static struct planner_random made;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		uint64_t was[PLANNER_RANDOM_VMS];
		struct plan plan = { 0 };
		struct assignment *assignment;

		planner_text(&made, cases[i].nodes, cases[i].vms, cases[i].rules);
		assignment = assignment_new(&made.cluster);
		for (uint32_t v = 0; v < made.cluster.vms_n; v++) {
			was[v] = assignment->on[v];
			assignment_set(assignment, v,
				       plan_bit((uint32_t)(cases[i].wanted[v] - '0')));
		}
		move_order_moves(assignment, was, &plan);
		CU_ASSERT(planner_text_is(&plan, cases[i].plan, cases[i].name));
		plan_free(&plan);
		assignment_free(assignment);
	}
}

UNIT_MAIN("placement/balance", { "moves", test_moves }, { "cost", test_cost },
	  { "order", test_order })
