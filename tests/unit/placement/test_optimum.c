/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Are as many VMs restarted as could be? In small clusters every way there is can be tried. */
#include "placement/place.h"
#include "tests/unit/planner_random.h"
#include "tests/unit/unit.h"

#include <stdio.h>

enum { CLUSTERS = 4000, LOST = 7 };

/* Worth of a VM by its priority: one is worth more than all that are less important. */
static const uint64_t worth[] = { 1, LOST + 1, (LOST + 1) * (LOST + 1) };

struct search {
	const struct planner_random *made;
	struct assignment *assignment;		/* to count on */
	uint32_t vms[PLANNER_RANDOM_VMS];
	size_t vms_n;
	uint64_t best;
};

static bool may_be(const struct search *search, uint32_t vm, uint32_t node)
{
	static const int64_t nothing[PLAN_RESOURCES];
	const struct plan_cluster *cluster = &search->made->cluster;

	for (size_t r = 0; r < cluster->rules_n; r++) {
		const struct plan_rule *rule = &cluster->rules[r];
		bool member = false, there = false;

		for (size_t i = 0; i < rule->vms_n; i++) {
			member |= rule->vms[i] == vm;
			there |= search->assignment->on[rule->vms[i]] & plan_bit(node);
		}
		if (rule->must && member && there)
			return false;
	}
	return assignment_lacks(search->assignment, node, cluster->vms[vm].takes, nothing) ==
	       PLAN_HARD;
}

/* Each VM from the i-th on goes anywhere, or nowhere. rest: what these are worth. */
static void try_all(struct search *search, size_t i, uint64_t sum, uint64_t rest)
{
	uint32_t vm = search->vms[i];

	if (sum > search->best)
		search->best = sum;
	if (i == search->vms_n || sum + rest <= search->best)
		return;
	rest -= worth[search->made->vms[vm].priority];
	for (uint64_t left = search->made->vms[vm].starts & search->assignment->nodes; left;
	     left &= left - 1) {
		if (!may_be(search, vm, plan_lowest(left)))
			continue;
		assignment_set(search->assignment, vm, left & -left);
		try_all(search, i + 1, sum + worth[search->made->vms[vm].priority], rest);
		assignment_set(search->assignment, vm, 0);
	}
	try_all(search, i + 1, sum, rest);
}

static uint64_t optimum(struct search *search, uint64_t all)
{
	assignment_reset(search->assignment);
	assignment_lift(search->assignment, search->vms, search->vms_n);
	search->best = 0;
	try_all(search, 0, 0, all);
	return search->best;
}

static uint64_t planned(struct search *search)
{
	const struct placement_place restart = { .vms = search->vms, .vms_n = search->vms_n };
	struct plan plan = { 0 };
	uint64_t sum = 0;

	placement_place_plan(search->assignment, &restart, &plan);
	for (size_t i = 0; i < plan.steps_n; i++)
		sum += worth[search->made->vms[plan.steps[i].vm].priority];
	plan_free(&plan);
	return sum;
}

/* Clusters in which not all find a place, and those in which the plan is not the best. */
struct tally {
	unsigned tight, worse, worse_first;
};

static void count_one(struct search *search, struct tally *tally)
{
	uint64_t all = 0, is, best, unit = 1;

	for (size_t i = 0; i < search->vms_n; i++) {
		uint64_t one = worth[search->made->vms[search->vms[i]].priority];

		all += one;
		unit = one > unit ? one : unit;
	}
	is = planned(search);
	best = optimum(search, all);
	CU_ASSERT(is <= best);
	tally->tight += best < all;
	tally->worse += is < best;
	tally->worse_first += is / unit < best / unit;
}

static struct tally count(uint32_t rules, bool memory_only)
{
	const struct planner_random_form form = {
		.nodes = 5, .vms = 20, .rules = rules, .full = 95
	};
	static struct planner_random made;
	struct tally tally = { 0 };

	for (uint64_t seed = 1; seed <= CLUSTERS; seed++) {
		struct search search = { .made = &made };
		uint64_t dead;

		planner_random_make(&made, seed, &form);
		for (size_t v = 0; v < made.cluster.vms_n && memory_only; v++)
			for (int r = PLAN_MEMORY + 1; r < PLAN_RESOURCES; r++)
				made.vms[v].takes[r] = 0;
		dead = planner_random_node(&made);
		search.vms_n = planner_random_on(&made, dead, search.vms);
		if (search.vms_n > LOST)
			continue;
		search.assignment = assignment_new(&made.cluster);
		search.assignment->nodes &= ~dead;
		count_one(&search, &tally);
		assignment_free(search.assignment);
	}
	printf("%u of %u that are tight are worse, %u for the first priority\n", tally.worse,
	       tally.tight, tally.worse_first);
	return tally;
}

/* In a hundred times as many clusters, one of 1500 that are tight is worse. */
static void test_memory(void)
{
	struct tally tally = count(0, true);

	CU_ASSERT(tally.tight > 100);
	CU_ASSERT_EQUAL(tally.worse, 0);
}

/*
 * With several resources there are seats of the same number that leave more of one and less of
 * another, and a later VM may need either.
 */
static void test_resources(void)
{
	struct tally tally = count(0, false);

	CU_ASSERT(tally.tight > 100);
	CU_ASSERT_EQUAL(tally.worse_first, 0);
	CU_ASSERT(tally.worse * 100 <= tally.tight);
}

static void test_apart(void)
{
	struct tally tally = count(PLANNER_RANDOM_RULES, false);

	CU_ASSERT(tally.tight > 100);
	CU_ASSERT_EQUAL(tally.worse_first, 0);
	CU_ASSERT(tally.worse * 100 <= tally.tight);
}

UNIT_MAIN("placement/optimum", { "memory", test_memory }, { "resources", test_resources },
	  { "apart", test_apart })
