/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the planner's placement of VMs after a failure or for a drain. */
#include "placement/place.h"
#include "tests/unit/planner_text.h"
#include "tests/unit/unit.h"

/* Node 1 dies, or is to be empty. */
struct scene {
	const char *name;
	const char *nodes, *vms, *rules;
	enum placement_room room;
	const char *plan;
};

static void scenario(const struct scene *scenes, size_t n, bool move)
{
	static struct planner_random made;

	for (size_t i = 0; i < n; i++) {
		const struct scene *scene = &scenes[i];
		uint32_t vms[PLANNER_RANDOM_VMS];
		struct placement_place restart = { .vms = vms, .move = move, .room = scene->room };
		struct plan plan = { 0 };
		struct assignment *assignment;

		planner_text(&made, scene->nodes, scene->vms, scene->rules);
		assignment = assignment_new(&made.cluster);
		assignment->nodes &= ~plan_bit(1);
		restart.vms_n = planner_random_on(&made, plan_bit(1), vms);
		placement_place_plan(assignment, &restart, &plan);
		CU_ASSERT(planner_text_is(&plan, scene->plan, scene->name));
		plan_free(&plan);
		assignment_free(assignment);
	}
}

static void test_places(void)
{
	static const struct scene scenes[] = {
		{ "nobody is lost", "100 100", "10@2 10", .plan = "" },
		{ "the least full one", "100 50 80", "10@1 10@1 10@1", .plan = "a>3 b>2 c>3" },
		{ "of equals the first", "100 50 50", "10@1", .plan = "a>2" },
		{ "important ones first", "100 30", "30@1 30@1^1", .plan = "b>2 !a" },
		{ "then the large ones", "100 30", "10@1 30@1", .plan = "a>2 !b" },
		{ "the preferred one", "100 90 50", "10@1*3", .plan = "a>3" },
		{ "which has no room", "100 90 50", "60@1*3", .plan = "a>2" },
		{ "which may not have it", "100 90 50", "60@1=2*3", .plan = "a>2" },
		{ "one that may be elsewhere is not lost", "100 90 90", "60@12", .plan = "" },
	};

	scenario(scenes, ARRAY_SIZE(scenes), false);
}

static void test_packs(void)
{
	static const struct scene scenes[] = {
		{ "all fit in one way only", "100 30 20", "15@1 15@1 20@1", .plan = "c>3 a>2 b>2" },
		{ "one is pushed for another", "100 40 200", "30@1 20@1=2 150@3",
		  .plan = "a>3 b>2" },
		{ "one is pushed by one that is pushed", "100 40 40 40 40 40 40",
		  "40@1=34 40@1=23 40@1=2 40@1=5 40@1=56 40@1=67",
		  .plan = "a>4 b>3 c>2 d>5 e>6 f>7" },
		{ "important ones make way for others", "100 40 30", "20@1^1 40@1 10@1",
		  .plan = "a>3 b>2 c>3" },
		{ "many small ones instead of a large one", "100 30", "30@1 15@1 15@1",
		  .plan = "b>2 c>2 !a" },
		{ "who need not crowd does not", "100 30 25 90", "15@1=23 15@1=23 20@1=23 5@1*4",
		  .plan = "c>3 a>2 b>2 d>4" },
		{ "nobody crowds because of a hopeless one", "100 50 50", "99@1 10@1 10@1",
		  .plan = "b>2 c>3 !a" },
	};

	scenario(scenes, ARRAY_SIZE(scenes), false);
}

static void test_together(void)
{
	static const struct scene scenes[] = {
		{ "on one node", "100 100 100", "10@1 10@1", "ab+", .plan = "a>2 b>2" },
		{ "where one runs", "100 100 90", "10@1 10@3", "ab+", .plan = "a>3" },
		{ "which is full", "100 100 15", "10@1 10@3", "ab+", .plan = "!a" },
		{ "one that moves is with the other where that is", "100 90 90",
		  "10@1 10@3 10@23", "abc+", .plan = "a>3" },
		{ "over a third", "100 100 90", "10@1 10 10@3", "ab+ bc+", .plan = "a>2" },
		{ "as important as the first of them", "100 50 50", "30@1^2 30@1^1 20@1^0", "ac+",
		  .plan = "a>2 c>2 b>3" },
		{ "as many as have room", "100 20 20", "20@1 10@1 10@1", "abc+",
		  .plan = "b>2 c>2 !a" },
		{ "without one that can be nowhere", "100 30", "10@1=1 20@1", "ab+",
		  .plan = "b>2 !a" },
		{ "by the preference of any", "100 90 50", "10@1 10@1*3", "ab+",
		  .plan = "a>3 b>3" },
		{ "rather together", "100 100 90", "10@1 10@3", "ab+?", .plan = "a>3" },
		{ "but not at the cost of a place", "100 100 15", "10@1 10@3", "ab+?",
		  .plan = "a>2" },
	};

	scenario(scenes, ARRAY_SIZE(scenes), false);
}

static void test_apart(void)
{
	static const struct scene scenes[] = {
		{ "each elsewhere", "100 90 50", "10@1 10@1 10@1", "abc/", .plan = "a>3 b>2 !c" },
		{ "not where one runs", "100 90 50", "10@1 10@2", "ab/", .plan = "a>3" },
		{ "nor where one may be", "100 90 50 40", "10@1 10@23", "ab/", .plan = "a>4" },
		{ "rather apart", "100 90 50", "10@1 10@1 10@1", "abc/?", .plan = "a>2 b>3 c>2" },
		{ "also where room is scarce", "100 100 30", "70@1 20@1 20@1 40@1", "bc/?",
		  .plan = "d>2 b>3 c>2 !a" },
	};

	scenario(scenes, ARRAY_SIZE(scenes), false);
}

static void test_makes_room(void)
{
	static const struct scene scenes[] = {
		{ "not unasked", "100 60 60", "50@1 30@2 30@3", .plan = "!a" },
		{ "by a move", "100 60 60", "50@1 30@2 30@3", NULL, RESTART_MOVES, "b2>3 a>2" },
		{ "of the smallest that does", "100 60 60", "30@1 30@2 20@2 40@3", NULL,
		  RESTART_MOVES, "c2>3 a>2" },
		{ "never of one that has to stay with it", "100 60 60", "40@1 30@2 10@3", "ab+",
		  RESTART_STOPS, "!a" },
		{ "rather not against a rule", "100 60 60 60", "50@1 20@2 30@3 40@4 9@3", "be/?",
		  RESTART_MOVES, "b2>4 a>2" },
		{ "not to join one of several that it must be with", "100 60 60",
		  "10@1=2^5 30@2 10@3=3 45@1 10@3=3", "abc+", RESTART_MOVES, "a>2 !d" },
		{ "for one when a rule was in the way of another", "100 60 60",
		  "50@1 50@1 30@2 30@3", "ac/ ad/", RESTART_MOVES, "c2>3 b>2 !a" },
		{ "by a stop", "100 60", "50@1^1 30@2", NULL, RESTART_STOPS, "b2> a>2" },
		{ "but not of an equal", "100 60", "50@1 30@2", NULL, RESTART_STOPS, "!a" },
		{ "nor of one that an equal needs", "100 60", "50@1^1 30@2 5@2^1", "bc+",
		  RESTART_STOPS, "!a" },
		{ "rather of two unimportant ones", "100 60 60", "50@1^3 30@2^2 30@3^1 20@3^1",
		  NULL, RESTART_STOPS, "c3> d3> a>3" },
		{ "of no more than it takes", "100 60", "50@1^3 10@2 45@2^1", NULL, RESTART_STOPS,
		  "c2> a>2" },
		{ "who had to be with one that stops waits", "100 60 25", "10@1 40@1^9 30@2",
		  "ac+", RESTART_STOPS, "c2> b>2 a>3" },
		{ "others do not wait for it", "100 60 60 60", "50@1^1 55@1 20@2 30@3 2@4", NULL,
		  RESTART_MOVES, "a>4 c2>3 b>2" },
	};

	scenario(scenes, ARRAY_SIZE(scenes), false);
}

static void test_drains(void)
{
	static const struct scene scenes[] = {
		{ "each to the least full one", "100 90 50", "10@1 10@1 10@2",
		  .plan = "a1>3 b1>2" },
		{ "who has no place stays", "100 30 20", "40@1 10@1", .plan = "b1>2 !a" },
		{ "together or not at all", "100 30 20", "20@1 20@1", "ab+", .plan = "!a !b" },
		{ "together", "100 30 40", "20@1 10@1^1 20@1", "ac+", .plan = "b1>2 a1>3 c1>3" },
		{ "for one that others make room for", "100 60 60", "50@1 30@2 30@3", NULL,
		  RESTART_MOVES, "b2>3 a1>2" },
	};

	scenario(scenes, ARRAY_SIZE(scenes), true);
}

/* A plan would be void with the next report if a little load decided between equal nodes. */
static void test_little_load(void)
{
	static const int64_t takes[PLAN_RESOURCES] = { 10 };
	struct plan_node nodes[] = {
		{ 1, .has = { 100, [PLAN_CPU] = 8000 } }, { 2, .has = { 100, [PLAN_CPU] = 8000 } },
	};
	const struct plan_cluster cluster = { nodes, ARRAY_SIZE(nodes) };

	for (int64_t load = 300; load <= 1200; load += 300) {
		struct assignment *assignment;

		nodes[0].uses[PLAN_CPU] = load;
		assignment = assignment_new(&cluster);
		CU_ASSERT_EQUAL(assignment_emptiest(assignment, takes, 3), load < 1000 ? 1 : 2);
		assignment_free(assignment);
	}
}

UNIT_MAIN("placement/place", { "places", test_places }, { "packs", test_packs },
	  { "together", test_together }, { "apart", test_apart },
	  { "makes_room", test_makes_room }, { "drains", test_drains },
	  { "little_load", test_little_load })
