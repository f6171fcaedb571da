/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the planner's moves that relieve an overloaded node. */
#include "placement/offload.h"
#include "tests/unit/planner_text.h"
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Drawn in percent of processors that all nodes have; of memory there is plenty. */
enum { PERCENT = 100 };

struct scenery {
	const char *name, *nodes, *vms, *rules;
	const char *peaks;		/* of a, b, …, if not their average */
	const char *stay, *wait, *leave;	/* VMs that may not move; that wait; that leave 1 */
	uint64_t hot, pressed, left;	/* left: of all VMs */
	int64_t others[3];		/* what nodes do beside */
	uint32_t move_ms;		/* 0: 1000 */
	unsigned moves;			/* 0: 9 */
	const char *plan;
};

static bool is_in(const char *names, uint32_t vm)
{
	return names && strchr(names, 'a' + (int)vm);
}

static void set_up(const struct scenery *scenery, struct planner_random *made,
		   struct offload_vm *with)
{
	const char *peaks = scenery->peaks;

	planner_text(made, scenery->nodes, scenery->vms, scenery->rules);
	for (size_t n = 0; n < made->cluster.nodes_n; n++)
		made->nodes[n].has[PLAN_CPU] = made->nodes[n].has[PLAN_MEMORY] * PERCENT;
	for (uint32_t v = 0; v < made->cluster.vms_n; v++) {
		int64_t *takes = made->vms[v].takes;

		takes[PLAN_CPU] = takes[PLAN_MEMORY] * PERCENT;
		takes[PLAN_MEMORY] = 1;
		with[v] = (struct offload_vm){ .peak = takes[PLAN_CPU],
					       .left = scenery->left,
					       .may = !is_in(scenery->stay, v),
					       .waits = is_in(scenery->wait, v),
					       .leaves = is_in(scenery->leave, v),
					       .move_ms = scenery->move_ms,
					       .pause_ms = 100 };
		with[v].move_ms += scenery->move_ms ? 0 : 1000;
		with[v].wait = with[v].waits ? 200 : 0;
		if (peaks && *peaks) {
			char *end;

			with[v].peak = strtoll(peaks, &end, 10) * PERCENT;
			peaks = end;
		}
	}
}

static void test_moves(void)
{
	static const struct scenery cases[] = {
		{ "a spike is nothing", "100 100", "45@1 50@1", .plan = "" },
		{ "one that lasts is", "100 100", "45@1 50@1", .hot = 1, .plan = "a1>2" },
		{ "the smallest that does", "100 100", "55@1 10@1 26@1", .hot = 1, .plan = "c1>2" },
		{ "not below high", "100 100", "50@1 29@1", .hot = 1, .plan = "" },
		{ "until it is below high", "100 100 100", "20@1 20@1 20@1 20@1 15@1", .hot = 1,
		  .plan = "a1>2" },
		{ "several if one does not do", "100 100 100", "12@1 12@1 12@1 12@1 12@1 30@1=1",
		  .hot = 1, .plan = "a1>2" },
		{ "the hottest first", "100 100 100 100", "40@1 45@1 48@2 50@2", .hot = 3,
		  .plan = "c2>3 a1>4" },
		{ "so many", "100 100 100 100", "40@1 45@1 48@2 50@2", .hot = 3, .moves = 1,
		  .plan = "c2>3" },
		{ "not if all are hot", "100 100", "45@1 50@1 45@2 45@2", .hot = 3, .plan = "" },
		{ "nor to one that is busy", "100 100", "45@1 50@1 30@2", .hot = 1, .plan = "" },
		{ "the calmest", "100 100 100", "45@1 50@1 10@2", .hot = 1, .plan = "a1>3" },
		{ "in parts of what it has", "100 100 300", "45@1 50@1 10@3", .hot = 1,
		  .plan = "a1>3" },
		{ "by its peak", "100 100", "45@1 50@1", .peaks = "71 70", .hot = 1,
		  .plan = "b1>2" },
		{ "and by those before", "100 100", "45@1 50@1 10@12", .peaks = "45 50 30",
		  .hot = 1, .plan = "" },
		{ "not one larger than any node", "100 60", "80@1 10@1", .hot = 1, .plan = "b1>2" },
		{ "not to where they wait", "100 100", "45@1 50@1", .hot = 1, .pressed = 2,
		  .plan = "" },
		{ "not who may not", "100 100", "45@1 50@1", .hot = 1, .stay = "a",
		  .plan = "b1>2" },
		{ "not back", "100 100 100", "45@1 50@1 10@3", .hot = 1, .left = 2,
		  .plan = "a1>3" },
		{ "who leaves counts no more", "100 100 100", "45@1 50@12", .hot = 1, .leave = "b",
		  .plan = "" },
		{ "rules hold", "100 100 100", "45@1 50@1 5@2", "ac/", .hot = 1, .plan = "a1>3" },
		{ "also of who goes with others", "100 100", "45@1 50@1", "ab+", .hot = 1,
		  .plan = "" },
		{ "whatever makes it busy", "100 100", "25@1 20@1", .others = { 45 }, .hot = 1,
		  .plan = "b1>2" },
		{ "there, too", "100 100", "45@1 50@1", .others = { 0, 30 }, .hot = 1, .plan = "" },
		{ "it has to pay", "100 100", "45@1 50@1", .hot = 1, .move_ms = 3500 * 1000,
		  .plan = "" },
		{ "who waits goes itself", "100 100", "20@1 30@1", .wait = "a", .plan = "a1>2" },
		{ "one at a time", "100 100 100", "20@1 30@1 20@2", .wait = "abc",
		  .plan = "b1>3 c2>1" },
		{ "as long as one leaves, too", "100 100 100", "20@1 30@12", .wait = "a",
		  .leave = "b", .plan = "" },
	};
	static struct planner_random made;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct offload_vm with[PLANNER_RANDOM_VMS];
		struct offload relief = { .vms = with,
					  .hot = cases[i].hot,
					  .pressed = cases[i].pressed,
					  .moves = cases[i].moves ? cases[i].moves : 9 };
		struct plan plan = { 0 };
		struct assignment *assignment;

		set_up(&cases[i], &made, with);
		for (size_t n = 0; n < ARRAY_SIZE(cases[i].others); n++)
			made.nodes[n].uses[PLAN_CPU] = cases[i].others[n] * PERCENT;
		assignment = assignment_new(&made.cluster);
		offload_plan(assignment, &relief, &plan);
		CU_ASSERT(planner_text_is(&plan, cases[i].plan, cases[i].name));
		plan_free(&plan);
		assignment_free(assignment);
	}
}

/* The reason that an administrator is given. */
static void test_why(void)
{
	static const struct scenery hot = { "", "100 100", "45@1 50@1", .hot = 1 };
	static const struct scenery waits = { "", "100 100", "30@1 20@1", .wait = "a" };
	struct offload_vm with[PLANNER_RANDOM_VMS];
	struct offload relief = { .vms = with, .hot = 1, .moves = 1 };
	static struct planner_random made;
	struct plan plan = { 0 };
	struct assignment *assignment;

	set_up(&hot, &made, with);
	assignment = assignment_new(&made.cluster);
	offload_plan(assignment, &relief, &plan);
	assignment_free(assignment);
	set_up(&waits, &made, with);
	assignment = assignment_new(&made.cluster);
	relief.hot = 0;
	offload_plan(assignment, &relief, &plan);
	assignment_free(assignment);
	CU_ASSERT_EQUAL_FATAL(plan.steps_n, 2);
	CU_ASSERT_EQUAL(plan.steps[0].reason, PLAN_RELIEVES);
	CU_ASSERT(plan.steps[0].load_before == 950 && plan.steps[0].load_after == 500);
	CU_ASSERT_EQUAL(plan.steps[1].reason, PLAN_WAITS);
	CU_ASSERT(plan.steps[1].load_before == 500 && plan.steps[1].load_after == 200);
	plan_free(&plan);
}

/* ---- whatever the cluster is ---- */

static void make_up(struct planner_random *made, struct offload_vm *with, struct offload *relief)
{
	for (uint32_t v = 0; v < made->cluster.vms_n; v++) {
		int64_t does = made->vms[v].takes[PLAN_CPU];

		with[v] = (struct offload_vm){ .peak = does + planner_random_chance(made, 1000),
					       .may = planner_random_chance(made, 8),
					       .waits = !planner_random_chance(made, 8),
					       .left = planner_random_node(made) &
						       planner_random_node(made),
					       .move_ms = planner_random_chance(made, 100 * 1000) };
		with[v].wait = with[v].waits ? 100 + planner_random_chance(made, 900) : 0;
	}
	*relief =
		(struct offload){ .vms = with,
				  .hot = planner_random_node(made) | planner_random_node(made),
				  .pressed = planner_random_node(made) & planner_random_node(made),
				  .high = 500,
				  .low = 400,
				  .moves = planner_random_chance(made, 8) };
}

/* No node is above low because of a VM that came, whatever its load. */
static bool is_calm(const struct assignment *assignment, const struct offload *relief,
		    const struct plan_step *step)
{
	int64_t used = assignment->use.used[step->to - 1][PLAN_CPU];

	used += relief->vms[step->vm].peak - assignment->of->vms[step->vm].takes[PLAN_CPU];
	return used * 1000 <= assignment->node[step->to - 1].has[PLAN_CPU] * relief->low;
}

static void test_any(void)
{
	static const struct planner_random_form form = { 8, 40, 4, true, 70 };
	static struct planner_random made;
	size_t steps = 0;

	for (uint64_t seed = 1; seed <= 3000; seed++) {
		uint64_t on[PLANNER_RANDOM_VMS], digest;
		struct offload_vm with[PLANNER_RANDOM_VMS];
		struct offload relief;
		struct plan plan = { 0 }, again = { 0 };
		struct assignment *assignment;
		const char *fault;
		size_t at = 0;

		planner_random_make(&made, seed, &form);
		make_up(&made, with, &relief);
		assignment = assignment_new(&made.cluster);
		memcpy(on, assignment->on, made.cluster.vms_n * sizeof(*on));
		offload_plan(assignment, &relief, &plan);
		for (size_t i = 0; i < plan.steps_n; i++)
			CU_ASSERT(is_calm(assignment, &relief, &plan.steps[i]));
		CU_ASSERT(plan.steps_n <= relief.moves);
		fault = planner_random_walk(&made.cluster, ~(relief.hot | relief.pressed), &plan,
					    on, &at);
		if (fault)
			printf("seed %d, step %zu: %s\n", (int)seed, at, fault);
		CU_ASSERT_PTR_NULL(fault);
		digest = plan_digest(&plan, &made.cluster);
		assignment_reset(assignment);
		offload_plan(assignment, &relief, &again);
		CU_ASSERT_EQUAL(plan_digest(&again, &made.cluster), digest);
		steps += plan.steps_n;
		plan_free(&plan);
		plan_free(&again);
		assignment_free(assignment);
	}
	CU_ASSERT(steps > 1000);
}

/* ---- for how long ---- */

enum { HOUR = 3600 * 1000 };

static void test_rest(void)
{
	struct offload_past past = { 0 };
	uint64_t now = 5;

	CU_ASSERT(offload_rests_ms(&past, now) == 0 && offload_left(&past, now) == 0);
	offload_note(&past, 3, now);
	CU_ASSERT(offload_rests_ms(&past, now) == HOUR && offload_left(&past, now) == 4);
	CU_ASSERT(offload_rests_ms(&past, 0) == HOUR);
	now += HOUR;
	CU_ASSERT(offload_rests_ms(&past, now) == 0 && offload_left(&past, now) == 4);
	offload_note(&past, 1, now);
	CU_ASSERT(offload_rests_ms(&past, now) == 2 * HOUR && offload_left(&past, now) == 5);
	now += 4 * HOUR;
	CU_ASSERT(offload_rests_ms(&past, now) == 0 && offload_left(&past, now) == 0);
	now += 4 * HOUR;
	offload_note(&past, 2, now);
	CU_ASSERT(offload_rests_ms(&past, now) == HOUR && offload_left(&past, now) == 2);
	for (int i = 0; i < 100; i++)
		offload_note(&past, 2, now);
	CU_ASSERT_EQUAL(offload_rests_ms(&past, now), 24 * HOUR);
}

/* Two nodes, and one VM too many for either: it goes to and fro more and more seldom. */
static void test_to_and_fro(void)
{
	struct offload_past past = { 0 };
	uint32_t node = 1, moves = 0;

	for (uint64_t now = 1; now < UINT64_C(30) * 24 * HOUR; now += HOUR / 12) {
		uint32_t other = 3 - node;

		if (offload_rests_ms(&past, now) || (offload_left(&past, now) & plan_bit(other)))
			continue;
		offload_note(&past, node, now);
		node = other;
		moves++;
	}
	/* After 2, 4, 8, 16 and 32 hours, and then every other day. */
	CU_ASSERT_EQUAL(moves, 6 + (30 * 24 - 62) / 48);
}

static void test_is(void)
{
	struct load load = { .full_n = LOAD_WINDOWS };

	for (int i = 0; i < LOAD_WINDOWS; i++)
		load.full[i] = (struct load_report){ 12801, 16000, 101 };
	CU_ASSERT(offload_is_hot(&load, 16000, 0) && !offload_is_hot(&load, 16000, 850));
	CU_ASSERT(!offload_is_hot(&load, 0, 0));
	CU_ASSERT(offload_waits(&load, 0) && !offload_waits(&load, 101));
	load.full[1].cpu = 12800;
	load.full[1].wait = 100;
	CU_ASSERT(!offload_is_hot(&load, 16000, 0) && !offload_waits(&load, 0));
}

UNIT_MAIN("placement/offload", { "moves", test_moves }, { "why", test_why }, { "any", test_any },
	  { "rest", test_rest }, { "to and fro", test_to_and_fro }, { "is", test_is })
