/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the planner's moves that relieve an overloaded node. */
#include "placement/offload.h"
#include "tests/unit/planner_text.h"
#include "tests/unit/unit.h"

#include <string.h>

static struct planner_random made;
static struct offload_vm vms[PLANNER_RANDOM_VMS];
static unsigned asked;

static uint64_t nodes_of(void *userdata, uint32_t vm)
{
	asked++;
	return made.vms[vm].moves;
}

static void begin(struct offload *offload)
{
	offload->assignment = assignment_new(&made.cluster);
	offload->vms = vms;
	for (size_t n = 0; n < made.cluster.nodes_n; n++)
		offload->nodes[made.nodes[n].node - 1].cpu = made.nodes[n].has[PLAN_CPU];
	for (uint32_t v = 0; v < made.cluster.vms_n; v++) {
		int64_t cpu = made.vms[v].takes[PLAN_CPU];
		uint64_t on = made.vms[v].on;

		vms[v] = (struct offload_vm){ .node = on ? plan_lowest(on) : 0,
					      .stays = on & (on - 1),
					      .load = { { cpu, 0 }, cpu, 0, cpu },
					      .move_ms = 1000,
					      .pause_ms = 100 };
	}
	offload_begin(offload);
}

static bool step(struct offload *offload, const struct offload_need *need, struct plan *plan)
{
	struct offload_move move;

	if (offload_find(offload, need, &(struct movable){ nodes_of }, &move) != OFFLOAD_FOUND)
		return false;
	offload_moved(offload, move.vm, move.to);
	plan_add_step(plan, &(struct plan_step){ move.vm, need->node, move.to, PLAN_MOVE });
	CU_ASSERT(offload->nodes[move.to - 1].load.forecast.mean * 1000 <=
		  offload->nodes[move.to - 1].cpu * offload->low);
	return true;
}

static void end(struct offload *offload, struct plan *plan)
{
	plan_free(plan);
	offload_done(offload);
	assignment_free(offload->assignment);
}

/* The sizes are tenths of a processor; of memory there is plenty. Node 1 is relieved. */
static const struct {
	const char *name, *nodes, *vms, *rules, *plan;
	uint64_t pressed;
	uint32_t move_ms;
} cases[] = {
	{ "an overload", "100 100", "45@1 50@1", .plan = "a1>2" },
	{ "the smallest that does", "100 100", "55@1 10@1 26@1", .plan = "c1>2" },
	{ "not far below high", "100 100", "50@1 22@1", .plan = "" },
	{ "several if needed", "100 100 100", "12@1 12@1 12@1 60@1=1", .plan = "a1>2 b1>3" },
	{ "not to a busy node", "100 100", "45@1 50@1 30@2", .plan = "" },
	{ "the calmest", "100 100 100", "45@1 50@1 10@2", .plan = "a1>3" },
	{ "in parts of what it has", "100 100 300", "45@1 50@1 10@3", .plan = "a1>3" },
	{ "not one larger than any node", "100 60", "80@1 10@1", .plan = "b1>2" },
	{ "not to where they wait", "100 100", "45@1 50@1", .plan = "", .pressed = 2 },
	{ "not who may not", "100 100", "45@1=1 50@1", .plan = "b1>2" },
	{ "rules hold", "100 100 100", "45@1 50@1=1 5@2 9@3", "ac/", .plan = "a1>3" },
	{ "also of who goes with others", "100 100", "45@1 50@1", "ab+", .plan = "" },
	{ "it has to pay", "100 100", "45@1 50@1", .plan = "", .move_ms = 3500 * 1000 },
};

static void test_moves(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct offload offload = { .pressed = cases[i].pressed, OFFLOAD_HIGH, OFFLOAD_LOW };
		struct offload_need need = { OFFLOAD_RISK, 1, OFFLOAD_NO_VM };
		struct plan plan = { 0 };

		planner_text(&made, cases[i].nodes, cases[i].vms, cases[i].rules);
		for (size_t n = 0; n < made.cluster.nodes_n; n++)
			made.nodes[n].has[PLAN_CPU] = made.nodes[n].has[PLAN_MEMORY] * 100;
		for (uint32_t v = 0; v < made.cluster.vms_n; v++) {
			made.vms[v].takes[PLAN_CPU] = made.vms[v].takes[PLAN_MEMORY] * 100;
			made.vms[v].takes[PLAN_MEMORY] = 1;
		}
		begin(&offload);
		vms[0].move_ms = vms[1].move_ms += cases[i].move_ms;
		asked = 0;
		while (step(&offload, &need, &plan))
			CU_ASSERT(asked <= 2 * plan.steps_n);
		CU_ASSERT(planner_text_is(&plan, cases[i].plan, cases[i].name));
		end(&offload, &plan);
	}
}

/* Each move is legal, whatever the cluster and the need are. */
static void test_any(void)
{
	static const struct planner_random_form form = { 8, 40, 4, true, 70 };
	size_t steps = 0, at = 0;

	for (uint64_t seed = 1; seed <= 1000; seed++) {
		struct offload offload = { .high = 500, .low = 400 };
		uint64_t on[PLANNER_RANDOM_VMS];
		struct plan plan = { 0 };

		planner_random_make(&made, seed, &form);
		offload.pressed = planner_random_node(&made);
		begin(&offload);
		memcpy(on, offload.assignment->on, made.cluster.vms_n * sizeof(*on));
		for (uint32_t v = 0; v < made.cluster.vms_n; v++) {
			struct offload_need need = { planner_random_chance(&made, OFFLOAD_RISK + 1),
						     vms[v].node, v, 300, 100 };

			if (need.node && offload.nodes[need.node - 1].cpu)
				steps += step(&offload, &need, &plan);
		}
		CU_ASSERT_PTR_NULL(
			planner_random_walk(&made.cluster, ~offload.pressed, &plan, on, &at));
		end(&offload, &plan);
	}
	CU_ASSERT(steps > 300);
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

UNIT_MAIN("placement/offload", { "moves", test_moves }, { "any", test_any },
	  { "rest", test_rest }, { "to and fro", test_to_and_fro })
