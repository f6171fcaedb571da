/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An epoch opens with a majority. A healthy node with a slower disk must not count as down then. */
#include "messages/cluster.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"

enum { SLOW = 3, OTHER = 5, SETTLE_MS = 30000, BRIEF_MS = 100, LONG_MS = 8000 };

static struct core_standing standing_of(struct world *world)
{
	struct core_standing standing;

	core_standing(world_core(world, 1), &standing);
	return standing;
}

static struct world *world_with_vm_on(unsigned node)
{
	struct world *world = world_new(5);

	CU_ASSERT_STRING_EQUAL(world_add_vm(world, "web", 512), "");
	world_settle(world, SETTLE_MS);
	if (world_runs(world, "web") != node)
		world_move(world, "web", node, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, SETTLE_MS);
	CU_ASSERT(world_has(world, "web", node));
	return world;
}

/* Stops at the moment at which the next epoch is open, without the slow node. */
static void open_epoch_by(struct world *world, void (*change)(struct world *, unsigned))
{
	uint64_t epoch = standing_of(world).epoch, end_ms = world_now(world) + SETTLE_MS;

	change(world, OTHER);
	while (!standing_of(world).open || standing_of(world).epoch == epoch) {
		CU_ASSERT_FATAL(world_now(world) < end_ms);
		world_tick(world);
	}
	CU_ASSERT_FALSE(standing_of(world).ready & (1U << (SLOW - 1)));
}

static void migrate_in_new_epoch(unsigned from, unsigned to)
{
	struct world *world = world_with_vm_on(from);

	world_slow_disk(world, SLOW, BRIEF_MS);
	open_epoch_by(world, world_kill_daemon);
	CU_ASSERT_STRING_EQUAL(world_move(world, "web", to, WIRE__VM_MOVE__HOW__LIVE), "");
	world_settle(world, SETTLE_MS);
	CU_ASSERT(world_has(world, "web", to));
	world_free(world);
}

static void test_request(void)
{
	migrate_in_new_epoch(1, SLOW);
	migrate_in_new_epoch(SLOW, 1);
}

static void test_failover(void)
{
	struct world *world = world_with_vm_on(OTHER);

	CU_ASSERT_STRING_EQUAL(world_set(world, "web", "prefer", "n5,n3"), "");
	world_slow_disk(world, SLOW, BRIEF_MS);
	open_epoch_by(world, world_kill_node);
	world_settle(world, SETTLE_MS);
	CU_ASSERT(world_has(world, "web", SLOW));
	world_free(world);
}

static void test_saved_vm(void)
{
	struct world *world = world_with_vm_on(1);

	CU_ASSERT_STRING_EQUAL(world_move(world, "web", SLOW, WIRE__VM_MOVE__HOW__QUICK), "");
	world_slow_disk(world, SLOW, BRIEF_MS);
	open_epoch_by(world, world_kill_daemon);
	world_settle(world, SETTLE_MS);
	CU_ASSERT(world_has(world, "web", SLOW));
	world_free(world);
}

static void heal_network(struct world *world, unsigned node)
{
	(void)node;
	world_split(world, 0);
}

static void test_closed_meanwhile(void)
{
	struct world *world = world_with_vm_on(1);

	world_slow_disk(world, SLOW, BRIEF_MS);
	open_epoch_by(world, world_kill_daemon);
	world_scatter(world);
	world_settle(world, 2000);
	open_epoch_by(world, heal_network);
	CU_ASSERT_STRING_EQUAL(world_move(world, "web", SLOW, WIRE__VM_MOVE__HOW__LIVE), "");
	world_free(world);
}

static uint64_t ms_until_refusal(struct world *world)
{
	uint64_t begun_ms = world_now(world);

	CU_ASSERT(said_has(world_move(world, "web", SLOW, WIRE__VM_MOVE__HOW__LIVE),
			   SAID(MSG_PLACE_NOT_UP)));
	return world_now(world) - begun_ms;
}

static void test_limit(void)
{
	struct world *world = world_with_vm_on(1);

	world_slow_disk(world, SLOW, LONG_MS);
	open_epoch_by(world, world_kill_daemon);
	CU_ASSERT_EQUAL(ms_until_refusal(world), 1000);
	open_epoch_by(world, world_start_daemon);
	CU_ASSERT_EQUAL(ms_until_refusal(world), 0);

	world_slow_disk(world, SLOW, BRIEF_MS);
	world_settle(world, SETTLE_MS);
	open_epoch_by(world, world_kill_daemon);
	CU_ASSERT_STRING_EQUAL(world_move(world, "web", SLOW, WIRE__VM_MOVE__HOW__LIVE), "");
	world_free(world);
}

UNIT_MAIN("clusterd/core/late_nodes", { "request", test_request }, { "failover", test_failover },
	  { "saved VM", test_saved_vm }, { "closed meanwhile", test_closed_meanwhile },
	  { "limit", test_limit })
