/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that the plan and the report of a soak say what it does not test. */
#include "clusterctl/soak/record.h"

#include <string.h>

#include "base/mem.h"
#include "clusterctl/soak/plan.h"
#include "tests/unit/fake_daemon.h"
#include "tests/unit/unit.h"

#define PASSED(pairs)                                                                              \
	.line = "validate guests status",                                                          \
	.script = { { "{\"do\":\"status\"}",                                                       \
		      { OK("{\"soak\":{\"state\":\"passed\",\"cleaned\":true,\"pairs\":" pairs     \
			   ",\"figures\":{\"moves\":" pairs ",\"pairs\":" pairs "}}}") } } }

static void test_report(void)
{
	static const struct scene scenes[] = {
		{ PASSED("0"), .out = "passed without moves, after" },
		{ PASSED("0"), .out = "NOT TESTED: only one node", .not_out = "pairs" },
		{ PASSED("6"), .out = "6, over 6 of 6 pairs", .not_out = "without moves" },
		{ PASSED("6"), .out = "--iso guest are never checked" },
	};

	fake_daemon_play_all(scenes, ARRAY_SIZE(scenes));
}

#define WRITTEN(writes)                                                                            \
	.line = "validate guests status", .out = "running",                                        \
	.script = { { "{\"do\":\"status\"}",                                                       \
		      { OK("{\"soak\":{\"state\":\"running\",\"at_ms\":99999999999999,"            \
			   "\"figures\":{\"writes\":" writes "}}}") } } }

static void test_no_writes(void)
{
	fake_daemon_play(&(struct scene){ WRITTEN("0"), .err = "try --emulated" });
	fake_daemon_play(&(struct scene){ WRITTEN("1"), .not_err = "--emulated" });
}

static bool plan_says(const struct soak_plan *plan, const char *words)
{
	json_auto_t *described = soak_plan_describe(plan);
	const json_t *line;
	size_t i;

	json_array_foreach(json_object_get(described, "text"), i, line)
		if (strstr(json_string_value(line), words))
			return true;
	return false;
}

static void test_plan(void)
{
	_cleanup_(soak_plan_free) struct soak_plan plan = {
		.nodes = json_pack("[{s:s}]", "name", "n1"), .cuts = json_array()
	};

	CU_ASSERT(plan_says(&plan, "migration is NOT TESTED") && !plan_says(&plan,
									 "The guests migrate"));
	json_array_append_new(plan.nodes, json_pack("{s:s}", "name", "n2"));
	CU_ASSERT(plan_says(&plan, "all 2 pairs") && !plan_says(&plan, "NOT TESTED"));
	plan.iso = mem_strdup("live.iso");
	CU_ASSERT(plan_says(&plan, "live.iso; its writes and pauses are not checked"));
	CU_ASSERT_FALSE(plan_says(&plan, "maintenance"));
	plan.has_maintenance = true;
	CU_ASSERT(plan_says(&plan, "Warning: a maintenance run has not finished"));
}

UNIT_MAIN("clusterctl/soak/record", { "report", test_report }, { "plan", test_plan },
	  { "no writes", test_no_writes })
