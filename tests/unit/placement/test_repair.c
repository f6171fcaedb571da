/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the moves that bring rules, preferences, shares and failover capacity back to order. */
#include "placement/repair.h"
#include "tests/unit/planner_text.h"
#include "tests/unit/unit.h"

enum { SETS_MAX = 8, MOVES_MAX = 200 };
enum { RULES = 1, HEADROOM = 2, PREFERENCES = 4, SHARE = 8, ALL = 15 };

static uint64_t by_mask(void *userdata, uint32_t vm)
{
	return ((const struct plan_cluster *)userdata)->vms[vm].moves;
}

/* The last node wants its share. Returns the kind of the move, or 0. */
static int find_move(const struct repair *repair, int kinds, const struct failover_set *sets,
		     size_t n, struct repair_move *ret)
{
	const struct plan_cluster *cluster = repair->assignment->of;
	const struct failover_set *set;
	uint32_t rule;

	if ((kinds & RULES) && repair_rule(repair, true, ret, &rule))
		return RULES;
	if ((kinds & HEADROOM) && repair_headroom(repair, sets, n, ret, &set))
		return HEADROOM;
	if ((kinds & PREFERENCES) &&
	    (repair_rule(repair, false, ret, &rule) || repair_preference(repair, ret)))
		return PREFERENCES;
	return (kinds & SHARE) && repair_share(repair, cluster->nodes[cluster->nodes_n - 1].node,
					       repair->targets, ret)
		       ? SHARE
		       : 0;
}

static void repair_all(struct plan_cluster *cluster, int kinds, struct plan *plan)
{
	struct assignment *assignment = assignment_new(cluster);
	const struct movable movable = { by_mask, cluster };
	const struct repair repair = { assignment, &movable, assignment->nodes };
	struct failover_set sets[SETS_MAX];
	struct repair_move move;
	bool all;

	while (plan->steps_n < MOVES_MAX) {
		size_t n = failover_check_sets(assignment, UINT64_MAX, 1, 0, sets, SETS_MAX, &all);
		int kind;

		failover_check_look(assignment, sets, n, UINT32_MAX);
		kind = find_move(&repair, kinds, sets, n, &move);
		if (!kind)
			break;
		CU_ASSERT_EQUAL(assignment->on[move.vm], plan_bit(move.from));
		CU_ASSERT(assignment_fitting(assignment, cluster->vms[move.vm].takes,
					     plan_bit(move.to) & cluster->vms[move.vm].moves));
		assignment_set(assignment, move.vm, plan_bit(move.to));
		if (kind != RULES && !repair_keeps_headroom(assignment, sets, n))
			break;
		plan_add_step(plan, &(struct plan_step){ move.vm, move.from, move.to, PLAN_MOVE });
	}
	assignment_free(assignment);
}

static void test_moves(void)
{
	static const struct {
		const char *name, *nodes, *vms, *rules;
		int kinds;
		const char *plan;
	} cases[] = {
		{ "the smaller one leaves", "100 100", "40@1 20@1", "ab/", RULES, "b1>2" },
		{ "unless it prefers its node", "100 100", "40@1 20@1*1", "ab/", RULES, "a1>2" },
		{ "no rule is broken for another", "100 100", "9@1 9@1 9@2", "abc/", RULES, "" },
		{ "the smaller part joins", "100 100", "9@1 9@1 10@2", "abc+", RULES, "c2>1" },
		{ "a pair joins one that is bound", "100 100", "9@1 9@1 10@2=2", "abc+", RULES,
		  "a1>2 b1>2" },
		{ "a group stays if not all fit", "100 40", "9@1 9@1 30@2=2", "abc+", RULES, "" },
		{ "a spread as even as it can be", "100 100", "9@1 9@1 9@1 9@1", "abcd/?",
		  PREFERENCES, "a1>2 b1>2" },
		{ "back to the preferred node", "100 100", "9@1*2", NULL, PREFERENCES, "a1>2" },
		{ "not against a rule", "100 100", "9@1*2 9@2", "ab/?", PREFERENCES, "" },
		{ "nor against headroom", "100 100 100", "70@1 40@2*3 40@2", NULL, PREFERENCES,
		  "" },
		{ "a share from the fullest", "100 100 100", "9@1 9@1 9@1 9@1 9@2 9@2", NULL, SHARE,
		  "a1>3 b1>3" },
		{ "an only VM stays", "100 100 100", "30@1 30@2", NULL, SHARE, "" },
		{ "two part on unequal nodes", "100 98", "30@1 30@1", NULL, SHARE, "a1>2" },
		{ "not from a preferred node", "100 100", "30@1*1 30@1*1", NULL, SHARE, "" },
		{ "free memory is gathered", "100 100 100", "80@1 30@2 40@3", NULL, HEADROOM,
		  "b2>3" },
		{ "by several moves", "100 100 100", "90@1 15@2 15@2 40@3", NULL, HEADROOM,
		  "b2>3 c2>3" },
		{ "not where memory is short", "100 100 100", "90@1 30@2 30@2 60@3", NULL, HEADROOM,
		  "" },
		{ "a rival leaves the only spare node", "100 100 100", "9@1=12 9@2", "ab/",
		  HEADROOM, "b2>3" },
	};
	static struct planner_random made;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct plan plan = { 0 };

		planner_text(&made, cases[i].nodes, cases[i].vms, cases[i].rules);
		repair_all(&made.cluster, cases[i].kinds, &plan);
		CU_ASSERT(planner_text_is(&plan, cases[i].plan, cases[i].name));
		plan_free(&plan);
	}
}

/* No VM rests here, so two repairs that undid each other would never end. */
static void test_repairs_end(void)
{
	static struct planner_random made;
	size_t moves = 0;

	for (uint64_t seed = 1; seed <= 1000; seed++) {
		const struct planner_random_form form = { 6, 24, 4, true, 30 + seed % 50 };
		struct plan plan = { 0 };

		planner_random_make(&made, seed, &form);
		repair_all(&made.cluster, ALL, &plan);
		CU_ASSERT(plan.steps_n < MOVES_MAX);
		moves += plan.steps_n;
		plan_free(&plan);
	}
	CU_ASSERT(moves > 500);
}

UNIT_MAIN("placement/repair", { "moves", test_moves }, { "repairs end", test_repairs_end })
