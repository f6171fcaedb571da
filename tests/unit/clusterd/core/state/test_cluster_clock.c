/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how a mostly idle cluster measures elapsed time. */
#include "clusterd/core/state/cluster_clock.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"

enum { HOUR_MS = 3600 * 1000, MOMENT_MS = 5000 };

static uint64_t on_record(struct world *world, unsigned node)
{
	return state_cluster(core_state(world_core(world, node)))->clock_ms;
}

static void restart(struct world *world, unsigned node)
{
	world_kill_daemon(world, node);
	world_settle(world, 100);
	world_start_daemon(world, node);
	world_settle(world, MOMENT_MS);
}

/* The daemons are restarted one after the other, from that one on: what has passed is known. */
static void test_quiet(void)
{
	for (unsigned nodes = 2; nodes <= 3; nodes++)
		for (unsigned first = 1; first <= nodes; first++) {
			struct world *world = world_new(nodes);
			uint64_t before_ms;

			world_settle(world, MOMENT_MS);
			before_ms = on_record(world, 1);
			for (unsigned i = 0; i < nodes; i++) {
				world_settle(world, HOUR_MS);
				restart(world, 1 + (first + i) % nodes);
			}
			for (unsigned node = 1; node <= nodes; node++)
				CU_ASSERT(on_record(world, node) >= before_ms + nodes * HOUR_MS);
			world_free(world);
		}
}

/* No node counts by a value that is wrong in one copy of the state. */
static void test_wrong_record(void)
{
	struct world *world = world_new(3);

	world_settle(world, MOMENT_MS);
	world_split(world, 1 << 1);
	world_settle(world, MOMENT_MS);
	world_spoil_clock(world, 2);
	world_split(world, 0);
	CU_ASSERT_TRUE(world_until(world, "n2: daemon ends"));
	world_settle(world, MOMENT_MS);
	CU_ASSERT(on_record(world, 1) < HOUR_MS);
	world_free(world);
}

UNIT_MAIN("clusterd/core/state/cluster_clock", { "quiet", test_quiet },
	  { "wrong_record", test_wrong_record })
