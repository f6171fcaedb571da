/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which VMs the planner lets give way. */
#include <string.h>

#include "placement/failover_check.h"
#include "placement/place.h"
#include "tests/unit/planner_text.h"
#include "tests/unit/unit.h"

/* Node 1 dies, or is to be empty. waiting: the letters of the VMs whose steps wait. */
struct scene {
	const char *name;
	const char *nodes, *vms, *rules;
	const char *plan, *waiting;
};

static void check_scenes(const struct scene *scenes, size_t n, bool move)
{
	static struct planner_random made;

	for (const struct scene *scene = scenes; scene < scenes + n; scene++) {
		uint32_t vms[PLANNER_RANDOM_VMS];
		struct placement_place restart = { .vms = vms, .move = move, .yields = true };
		char waiting[PLANNER_RANDOM_VMS + 1] = "";
		struct assignment *assignment;
		struct plan plan = { 0 };

		planner_text(&made, scene->nodes, scene->vms, scene->rules);
		assignment = assignment_new(&made.cluster);
		assignment->nodes &= ~plan_bit(1);
		restart.vms_n = planner_random_on(&made, plan_bit(1), vms);
		placement_place_plan(assignment, &restart, &plan);
		CU_ASSERT(planner_text_is(&plan, scene->plan, scene->name));
		for (size_t i = 0; i < plan.steps_n; i++)
			if (plan.steps[i].waits)
				waiting[strlen(waiting)] = (char)('a' + plan.steps[i].vm);
		CU_ASSERT_STRING_EQUAL(waiting, scene->waiting ?: "");
		plan_free(&plan);
		assignment_free(assignment);
	}
}

static void test_restarts(void)
{
	static const struct scene scenes[] = {
		{ "free room comes first", "100 100 50", "50@1^1 90@2y", .plan = "a>3" },
		{ "one gives way", "100 100", "50@1^1 90@2y", .plan = "b2> a>2", "a" },
		{ "not without yielding", "100 100", "50@1^1 90@2", .plan = "!a" },
		{ "not to its own priority", "100 100", "50@1 90@2y", .plan = "!a" },
		{ "not in vain", "100 100", "80@1^1 30@2y 60@2", .plan = "!a" },
		{ "one large instead of two small", "100 100", "50@1^1 25@2y 25@2y 50@2y",
		  .plan = "d2> a>2", "a" },
		{ "the smallest that is enough", "100 100", "30@1^1 60@2y 30@2y 10@2y",
		  .plan = "c2> a>2", "a" },
		{ "the less important one", "100 100", "30@1^2 30@2^1y 70@2y", .plan = "c2> a>2",
		  "a" },
		{ "one for two", "100 100 100", "30@1^1 30@1^1 30@2y 70@2 60@3y 40@3",
		  .plan = "e3> a>3 b>3", "ab" },
		{ "one that fits beside it does not wait", "100 100", "40@1^2 40@1^1 60@2y",
		  .plan = "c2> a>2 b>2", "b" },
		{ "a small one leaves its seat to a large one", "100 60 30",
		  "60@1^1 30@1^1 30@2y 30@3y", .plan = "c2> d3> a>2 b>3", "ab" },
		{ "one that is leaving is enough", "100 100", "50@1^1 50@2yl 50@2y", .plan = "a>2",
		  "a" },
		{ "a rival that is leaving", "100 100", "10@1^1 10@2yl", "ab/", .plan = "a>2",
		  "a" },
		{ "a rule stays", "100 100", "50@1^1 90@2y", "ab/", .plan = "!a" },
		{ "one that yields comes last", "100 50", "50@1y 40@1", .plan = "b>2 !a" },
		{ "a meek one pushes none", "100 100", "50@1^1m 90@2y", .plan = "!a" },
	};

	check_scenes(scenes, ARRAY_SIZE(scenes), false);
}

static void test_drains(void)
{
	static const struct scene scenes[] = {
		{ "it moves if it can", "100 100 40", "70@1^1 40@2y", .plan = "b2>3 a1>2", "a" },
		{ "or is set aside", "100 100", "70@1^1 40@2y", .plan = "b2> a1>2", "a" },
		{ "also from the drained node", "100 100", "70@1^1 30@1y 30@2",
		  .plan = "b1> a1>2" },
		{ "which others are not", "100 100", "70@1 40@2", .plan = "!a" },
	};

	check_scenes(scenes, ARRAY_SIZE(scenes), true);
}

static void test_full_nodes_are_covered(void)
{
	static struct planner_random made;
	struct assignment *assignment;
	struct failover_check cover;

	planner_text(&made, "100 100", "50@1^1 50@1y 50@2^1 50@2y", NULL);
	assignment = assignment_new(&made.cluster);
	failover_check_run(assignment, 3, 1, &cover);
	CU_ASSERT(cover.cases == 2 && cover.cases_open == 0 && cover.proven);
	for (uint32_t v = 0; v < made.cluster.vms_n; v++)
		CU_ASSERT_EQUAL(assignment->on[v], made.vms[v].on);
	assignment_free(assignment);

	made.vms[3].yields = false;
	assignment = assignment_new(&made.cluster);
	failover_check_run(assignment, 3, 1, &cover);
	CU_ASSERT_EQUAL(cover.cases_open, 2);
	assignment_free(assignment);
}

UNIT_MAIN("placement/yield", { "restarts", test_restarts }, { "drains", test_drains },
	  { "full nodes are covered", test_full_nodes_are_covered })
