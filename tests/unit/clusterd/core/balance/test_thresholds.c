/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which thresholds of the balancer can be set, for the cluster and for one VM. */
#include "clusterd/core/state/feature.h"
#include "messages/load.h"
#include "messages/vm.h"
#include "tests/trace/world.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"

#define ACCEPTED(answer) CU_ASSERT_STRING_EQUAL(answer, "")

static const char *set_high(struct world *world, const char *value)
{
	return world_set_cluster(world, "balance.high_percent", value);
}

static const char *set_low(struct world *world, const char *value)
{
	return world_set_cluster(world, "balance.low_percent", value);
}

static void test_limits_of_vm(void)
{
	static const char *const invalid[] = { "0", "0%", "101%", "2.5%", "-5%", "%", "5%%", "5ms",
					       "4294967301%", "none" };
	struct world *world = world_new(3);

	world_add_vm(world, "db1", 512);
	world_raise_level(world, FEATURE_WAIT_LIMITS - 1);
	CU_ASSERT(said_has(world_set(world, "db1", "max_cpu_wait", "5%"),
			   SAID(MSG_VM_NO_SUCH_SETTING)));
	world_raise_level(world, FEATURE_WAIT_LIMITS);
	ACCEPTED(world_set(world, "db1", "balance", "no"));
	ACCEPTED(world_set(world, "db1", "max_cpu_wait", "5%"));
	ACCEPTED(world_set(world, "db1", "max_memory_wait", "100"));
	for (size_t i = 0; i < ARRAY_SIZE(invalid); i++)
		CU_ASSERT(said_has(world_set(world, "db1", "max_cpu_wait", invalid[i]),
				   SAID(MSG_LOAD_LIMIT_INVALID, "key=max_cpu_wait")));
	CU_ASSERT_EQUAL(world_vm(world, "db1")->max_cpu_wait, 5);
	ACCEPTED(world_set(world, "db1", "max_cpu_wait", "default"));
	CU_ASSERT_EQUAL(world_vm(world, "db1")->max_cpu_wait, 0);
	CU_ASSERT_EQUAL(world_vm(world, "db1")->max_memory_wait, 100);
	ACCEPTED(world_set(world, "db1", "max_memory_wait", ""));
	CU_ASSERT_EQUAL(world_vm(world, "db1")->max_memory_wait, 0);
	world_free(world);
}

static void test_contradictions(void)
{
	struct world *world = world_new(3);

	world_raise_level(world, FEATURE_WAIT_LIMITS);
	CU_ASSERT(said_has(set_low(world, "81"), SAID(MSG_LOAD_LOW_ABOVE_HIGH, "high=80")));
	CU_ASSERT(said_has(set_high(world, "69"), SAID(MSG_LOAD_HIGH_BELOW_LOW, "low=70")));
	ACCEPTED(set_low(world, "80"));
	ACCEPTED(set_low(world, "50"));
	ACCEPTED(set_high(world, "50"));
	world_free(world);
}

static void test_older_contradiction(void)
{
	struct world *world = world_new(3);

	world_raise_level(world, FEATURE_WAIT_LIMITS - 1);
	ACCEPTED(set_high(world, "40"));
	world_raise_level(world, FEATURE_WAIT_LIMITS);
	ACCEPTED(set_high(world, "40"));
	ACCEPTED(set_high(world, "45"));
	ACCEPTED(set_low(world, "60"));
	ACCEPTED(world_set_cluster(world, "balance.wait_percent", "20"));
	CU_ASSERT(said_has(set_low(world, "61"), SAID(MSG_LOAD_LOW_ABOVE_HIGH)));
	CU_ASSERT(said_has(set_high(world, "44"), SAID(MSG_LOAD_HIGH_BELOW_LOW)));
	world_free(world);
}

UNIT_MAIN("clusterd/core/balance/thresholds", { "limits_of_vm", test_limits_of_vm },
	  { "contradictions", test_contradictions },
	  { "older_contradiction", test_older_contradiction })
