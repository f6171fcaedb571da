/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests where a VM is rehearsed, what is kept of that, and when the test guest gives way. */
#include "clusterd/core/backup/test_boot.h"

#include <string.h>

#include "clusterd/core/job/job.h"
#include "clusterd/core/survive/outage.h"
#include "messages/cluster.h"
#include "messages/test_boot.h"
#include "messages/vm.h"
#include "tests/unit/clusterd/core/backup/store_world.h"

enum { ALL_NODES = 7, BOOT_MS = 48000 };

static const struct state *state_of(struct world *world)
{
	return core_state(world_core(world, 1));
}

/* The VM runs on n2, and would restart on n3. */
static struct world *world_with_rehearsals(void)
{
	struct world *world = world_with_store();

	world_raise_level(world, FEATURE_TEST_BOOTS);
	world_test_fences(world);
	CU_ASSERT_STRING_EQUAL(world_set(world, VM, "prefer", "n2,n3"), "");
	world_settle(world, 1000);
	return world;
}

static const char *order(struct world *world, const char *vm, const char *point, const char *key)
{
	return command(world, "test_boot_ask", json_pack("{s:s,s:s,s:s,s:s}", "name", vm, "point",
							 point, "node", "n3", "key", key));
}

static const char *report(struct world *world, const char *result, int boot_ms)
{
	return command(world, "test_boot_report",
		       json_pack("{s:s,s:{s:s,s:s,s:s,s:i}}", "uuid", world_vm(world, VM)->uuid,
				 "boot", "result", result, "text", "seen", "point", "p1", "boot_ms",
				 boot_ms));
}

static struct test_boot_place place_of(struct world *world)
{
	struct test_boot_place place;

	test_boot_place(state_of(world), NULL, ALL_NODES, world_vm(world, VM), &place);
	return place;
}

static void test_place(void)
{
	struct world *world = world_with_rehearsals();
	struct test_boot_place place = place_of(world);
	Wire__NodeFacts *facts;
	uint64_t memory_mib;

	CU_ASSERT(place.node == 3 && place.failover_node == 3 && !place.why[0]);
	CU_ASSERT_STRING_EQUAL(world_set(world, VM, "prefer", "n2,n1"), "");
	CU_ASSERT_EQUAL(place_of(world).node, 1);

	/* The node has room for the VM, but not for the spare memory of a test guest. */
	facts = state_node(state_of(world), 1)->facts;
	memory_mib = facts->memory_mib;
	facts->memory_mib = world_vm(world, VM)->essence->memory_mib + 500;
	place = place_of(world);
	facts->memory_mib = memory_mib;
	CU_ASSERT(place.node == 3 && place.failover_node == 1);
	REFUSED(place.why, MSG_TEST_BOOT_LACKS_MEMORY);

	want(world, WIRE__VM__WANTED__STOPPED);
	place = place_of(world);
	CU_ASSERT(place.node && !place.failover_node);
	REFUSED(place.why, MSG_TEST_BOOT_NO_PLAN);
	world_free(world);
}

static void test_order(void)
{
	struct world *world = world_with_store();

	REFUSED(order(world, VM, "p1", "k1"), MSG_REQUEST_NEEDS_LEVEL);
	REFUSED(report(world, "passed", BOOT_MS), MSG_REQUEST_NEEDS_LEVEL);
	world_raise_level(world, FEATURE_TEST_BOOTS);
	REFUSED(order(world, "other", "p1", "k1"), MSG_VM_NO_SUCH);
	REFUSED(order(world, VM, "../p1", "k1"), MSG_TEST_BOOT_INVALID);
	REFUSED(order(world, VM, "p1", ""), MSG_TEST_BOOT_INVALID);
	CU_ASSERT_PTR_NULL(test_boot_order(state_of(world), 3));
	CU_ASSERT_STRING_EQUAL(order(world, VM, "p1", "k1"), "");
	CU_ASSERT_PTR_NULL(test_boot_order(state_of(world), 1));
	CU_ASSERT_PTR_NOT_NULL_FATAL(test_boot_order(state_of(world), 3));
	CU_ASSERT_STRING_EQUAL(test_boot_order(state_of(world), 3)->job->order->point, "p1");
	REFUSED(order(world, VM, "p1", "k2"), MSG_TEST_BOOT_NODE_BUSY);

	/* An order ends with its node, so nothing boots when that returns. */
	world_kill_node(world, 3);
	pass_minutes(world, 2);
	CU_ASSERT_PTR_NULL(test_boot_order(state_of(world), 3));
	CU_ASSERT_EQUAL(job_with_key(state_of(world), "k1")->outcome, OUTCOME(UNKNOWN));
	REFUSED(order(world, VM, "p1", "k2"), MSG_TEST_BOOT_NODE_DOWN);
	world_free(world);
}

static struct span forecast_boot(struct world *world)
{
	struct fate fate = { world_vm(world, VM), 2, 3 };

	outage_forecast(state_of(world), &(struct failure){ FAILURE_NODE, 1 << 1 }, &fate, 1);
	CU_ASSERT_EQUAL(fate.to, 3);
	return fate.outage.parts[OUTAGE_BOOT];
}

static void test_estimate(void)
{
	struct world *world = world_with_rehearsals();

	CU_ASSERT_STRING_EQUAL(report(world, "passed", BOOT_MS), "");
	CU_ASSERT_EQUAL(forecast_boot(world).ms, 0);
	CU_ASSERT_STRING_EQUAL(world_set(world, VM, "ready", "tcp:192.0.2.7:80"), "");
	CU_ASSERT(forecast_boot(world).is_partial);
	world_set(world, VM, "ready", "agent");
	CU_ASSERT_STRING_EQUAL(world_vm(world, VM)->ready, "agent");
	CU_ASSERT(forecast_boot(world).ms == BOOT_MS && !forecast_boot(world).is_partial);

	REFUSED(report(world, "failed", BOOT_MS), MSG_TEST_BOOT_INVALID);
	CU_ASSERT_STRING_EQUAL(report(world, "failed", 0), "");
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_TEST_BOOT_FAILED), 1);
	CU_ASSERT(forecast_boot(world).is_partial);

	/* A real boot replaces the estimate, also that of a later rehearsal. */
	want(world, WIRE__VM__WANTED__STOPPED);
	want(world, WIRE__VM__WANTED__RUNNING);
	world_settle(world, 10000);
	CU_ASSERT_STRING_EQUAL(report(world, "passed", BOOT_MS), "");
	CU_ASSERT_PTR_NULL(test_boot_estimate(world_vm(world, VM)));
	CU_ASSERT(forecast_boot(world).ms < BOOT_MS && !forecast_boot(world).is_partial);
	world_free(world);
}

static const char *obstacle(struct world *world)
{
	static char room[WIRE_TEXT_MAX];

	return test_boot_obstacle(state_of(world), 3, world_wall_ms(world), room, sizeof(room))
		       ?: "";
}

static void test_obstacles(void)
{
	struct world *world = world_with_rehearsals();

	CU_ASSERT_STRING_EQUAL(obstacle(world), "");
	world_copy_slowly(world, true);
	CU_ASSERT_STRING_EQUAL(command(world, "node_drain", json_pack("{s:s}", "name", "n2")), "");
	REFUSED(obstacle(world), MSG_TEST_BOOT_FOR_DRAIN);
	world_free(world);

	/* The test guest has to go before the VM has a new node. */
	world = world_with_rehearsals();
	world_fence_fails(world, "no answer");
	world_kill_node(world, 2);
	world_settle(world, 20000);
	CU_ASSERT_EQUAL(world_vm(world, VM)->owner, 2);
	REFUSED(obstacle(world), MSG_TEST_BOOT_FOR_FAILOVER);
	pass_minutes(world, 3);
	CU_ASSERT_STRING_EQUAL(obstacle(world), "");
	world_fence_fails(world, NULL);
	pass_minutes(world, 10);
	CU_ASSERT(world_has(world, VM, 3));
	CU_ASSERT_STRING_EQUAL(obstacle(world), "");
	world_free(world);
}

UNIT_MAIN("clusterd/core/backup/test_boot", { "place", test_place }, { "order", test_order },
	  { "estimate", test_estimate }, { "obstacles", test_obstacles })
