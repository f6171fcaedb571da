/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that a daemon which hangs is noticed, and that no other one is suspected. */
#include "clusterd/core/signs_of_life.h"
#include "clusterd/core/state/record.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"

enum { NODES = 3, ALL = 07, HANG_MS = 120000 };

/* senders: bit n-1 = node n. */
static void pass(struct world *world, uint64_t ms, unsigned senders)
{
	for (uint64_t end_ms = world_now(world) + ms; world_now(world) < end_ms;) {
		uint64_t next_ms = world_now(world) + SIGN_OF_LIFE_MS;

		for (unsigned node = 1; node <= NODES; node++)
			if (senders & vm_phase_bit(node))
				world_sign_of_life(world, node);
		while (world_now(world) < next_ms)
			world_settle(world, 100);
	}
}

static Wire__Node__State state_of(struct world *world, unsigned via, unsigned node)
{
	return state_node(core_state(world_core(world, via)), node)->state;
}

static uint64_t epoch_of(struct world *world)
{
	struct core_standing standing;

	core_standing(world_core(world, 1), &standing);
	return standing.epoch;
}

/* In the first turn it is the leader that hangs. */
static void test_hang_is_noticed(void)
{
	for (unsigned node = 1; node <= 2; node++) {
		struct world *world = world_new(NODES);
		unsigned others = ALL & ~(unsigned)vm_phase_bit(node);

		pass(world, SIGN_OF_LIFE_MS, ALL);
		world_lag(world, node, HANG_MS);
		pass(world, 20000, others);
		CU_ASSERT_EQUAL(state_of(world, 3, node), WIRE__NODE__STATE__UP);
		pass(world, 25000, others);
		CU_ASSERT_EQUAL(state_of(world, 3, node), WIRE__NODE__STATE__DAEMON_DOWN);
		pass(world, HANG_MS - 45000, others);
		pass(world, 30000, ALL);
		for (unsigned other = 1; other <= NODES; other++)
			CU_ASSERT_EQUAL(state_of(world, 3, other), WIRE__NODE__STATE__UP);
		world_free(world);
	}
}

static void test_older_version_is_not_missed(void)
{
	struct world *world = world_new(NODES);
	uint64_t epoch;

	pass(world, SIGN_OF_LIFE_MS, ALL);
	world_kill_daemon(world, 3);
	world_start_daemon(world, 3);
	pass(world, 10000, 03);
	epoch = epoch_of(world);
	pass(world, HANG_MS, 03);
	CU_ASSERT_EQUAL(epoch_of(world), epoch);
	world_free(world);
}

static void test_no_round_without_cause(void)
{
	struct world *world = world_new(NODES);
	uint64_t epoch;

	pass(world, 30000, ALL);
	epoch = epoch_of(world);
	pass(world, HANG_MS, ALL);
	CU_ASSERT_EQUAL(epoch_of(world), epoch);
	world_free(world);
}

static bool is_stalled(struct world *world, unsigned node)
{
	struct core_standing standing;

	core_standing(world_core(world, node), &standing);
	return standing.stalled;
}

static void test_stall_is_reported(void)
{
	struct world *world = world_new(NODES);

	world_lag(world, 2, 60000);
	pass(world, 20000, ALL);
	CU_ASSERT(!is_stalled(world, 2));
	pass(world, 10000, ALL);
	CU_ASSERT(is_stalled(world, 2) && !is_stalled(world, 1));
	pass(world, 40000, ALL);
	CU_ASSERT(!is_stalled(world, 2));
	world_free(world);
}

UNIT_MAIN("clusterd/core/signs_of_life", { "a hang is noticed", test_hang_is_noticed },
	  { "an older version is not missed", test_older_version_is_not_missed },
	  { "no round without a cause", test_no_round_without_cause },
	  { "a stall of Corosync is reported", test_stall_is_reported })
