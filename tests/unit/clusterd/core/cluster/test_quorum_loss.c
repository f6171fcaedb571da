/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the event of a lost quorum: there is one for each loss, and it names the cause. */
#include "clusterd/core/state/feature.h"
#include "messages/quorum.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"

static size_t count_losses(struct world *world)
{
	world_settle(world, 30000);
	return world_events(world, 3, MSG_QUORUM_WAS_LOST);
}

static void test_switch_fails(void)
{
	for (uint32_t level = FEATURE_FIRST; level <= FEATURE_FOURTH; level += 3) {
		struct world *world = world_new(4);

		world_raise_level(world, level);
		for (size_t times = 1; times <= 2; times++) {
			world_scatter(world);
			world_settle(world, 40000);
			world_split(world, 0);
			CU_ASSERT_EQUAL(count_losses(world), times);
		}
		CU_ASSERT_EQUAL(world_events(world, 3, MSG_QUORUM_WAS_LOST, "duration=40 s",
					     "causes", MSG_QUORUM_CAUSE_CUT_OFF,
					     "nodes=n2 and n3", "self=n1"),
				2);
		world_free(world);
	}
}

/* The node that was cut off leads when it is back, but the others have had a quorum. */
static void test_minority_is_no_loss(void)
{
	struct world *world = world_new(3);

	world_split(world, 1 << 0);
	world_settle(world, 40000);
	world_split(world, 0);
	CU_ASSERT_EQUAL(count_losses(world), 0);
	world_kill_node(world, 2);
	world_settle(world, 40000);
	world_start_node(world, 2);
	CU_ASSERT_EQUAL(count_losses(world), 0);
	world_free(world);
}

/* Only n3 has seen the loss, and it does not lead afterwards. */
static void test_causes(void)
{
	struct world *world = world_new(3);

	world_raise_level(world, FEATURE_FOURTH);
	world_stop_daemon(world, 1);
	world_settle(world, 5000);
	world_kill_node(world, 2);
	world_settle(world, 20000);
	world_start_daemon(world, 1);
	CU_ASSERT_EQUAL(count_losses(world), 1);
	CU_ASSERT_EQUAL(world_events(world, 3, MSG_QUORUM_CAUSE_STOPPED, "nodes=n1",
				     MSG_QUORUM_CAUSE_GONE, "nodes=n2", "self=n3"),
			1);
	world_kill_daemon(world, 1);
	world_settle(world, 20000);
	world_start_daemon(world, 1);
	CU_ASSERT_EQUAL(count_losses(world), 2);
	CU_ASSERT_EQUAL(world_events(world, 3, MSG_QUORUM_CAUSE_NO_DAEMON, "nodes=n1"), 1);
	world_free(world);
}

/* The ports of a switch come back one by one, and that of the leader comes last. */
static void test_ports_return_in_turn(void)
{
	struct world *world = world_new(3);

	world_scatter(world);
	world_settle(world, 40000);
	world_split(world, 1 << 0);
	world_settle(world, 5000);
	world_split(world, 0);
	CU_ASSERT_EQUAL(count_losses(world), 1);
	CU_ASSERT_EQUAL(world_events(world, 3, MSG_QUORUM_WAS_LOST, "duration=40 s"), 1);
	world_free(world);
}

/* The node whose turn is first dies at any step after the quorum is back. */
static void test_first_reporter_dies(void)
{
	bool is_over = false;

	for (unsigned steps = 0; !is_over; steps += 3) {
		struct world *world = world_new(3);

		world_scatter(world);
		world_settle(world, 10000);
		world_split(world, 0);
		for (unsigned i = 0; i < steps && !is_over; i++)
			is_over = !world_step(world);
		world_kill_node(world, 1);
		CU_ASSERT_EQUAL(count_losses(world), 1);
		world_free(world);
	}
}

UNIT_MAIN("clusterd/core/cluster/quorum_loss", { "the switch fails", test_switch_fails },
	  { "a minority is no loss", test_minority_is_no_loss }, { "causes", test_causes },
	  { "ports return in turn", test_ports_return_in_turn },
	  { "the first reporter dies", test_first_reporter_dies })
