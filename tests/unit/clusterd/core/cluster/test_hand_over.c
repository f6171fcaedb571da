/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how a drained voter hands its vote over, also if nodes fail meanwhile. */
#include "clusterd/core/fencing/self_fence.h"
#include "clusterd/core/log/voters.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "messages/cluster.h"
#include "messages/quorum.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"

static uint64_t voters_at(struct world *world, unsigned node)
{
	struct voters voters;

	state_voters(core_state(world_core(world, node)), &voters);
	return voters_nodes(&voters);
}

static bool is_open(struct world *world, unsigned node)
{
	struct core_standing standing;

	core_standing(world_core(world, node), &standing);
	return standing.open;
}

static void drain(struct world *world, const char *name)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeDrain body = WIRE__NODE_DRAIN__INIT;

	body.name = (char *)name;
	command.body_case = WIRE__COMMAND__BODY_NODE_DRAIN;
	command.node_drain = &body;
	CU_ASSERT_STRING_EQUAL(world_ask(world, 2, &command), "");
}

static void test_survives_another_failure(void)
{
	struct world *world = world_new(4);

	drain(world, "n1");
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(voters_at(world, 2), 0xe);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VOTERS_REPLACED, "node=n4", "old=n1", "why",
				     MSG_VOTERS_OLD_DRAINED),
			1);
	world_kill_node(world, 1);
	world_kill_node(world, 3);
	world_settle(world, 10000);
	CU_ASSERT_TRUE(is_open(world, 2));
	world_free(world);
}

/* The leases move to the new voters, and no guest is killed on the way. */
static void test_leases_follow(void)
{
	struct world *world = world_new(4);
	const Wire__Node *node;
	uint64_t generation;

	world_add_vm(world, "a", 512);
	world_set_cluster(world, "fence.self", "yes");
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 1);
	generation = world_vm(world, "a")->generation;
	drain(world, "n3");
	world_stop_daemon(world, 3);
	world_settle(world, 100);
	world_kill_node(world, 3);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 1);
	CU_ASSERT_EQUAL(world_vm(world, "a")->generation, generation);
	node = state_node(core_state(world_core(world, 1)), 1);
	CU_ASSERT_TRUE(self_fence_is_armed(node) && node->self_fence->voters == 0xb);
	world_free(world);
}

/* The drained node, its heir and another voter are shut down at any step of the hand-over. */
static void test_shutdowns_kill_no_guest(void)
{
	bool is_over = false;

	for (unsigned steps = 0; !is_over; steps += 2) {
		struct world *world = world_new(4);

		world_raise_level(world, FEATURE_LEAVE_ENDS_LEASES);
		world_add_vm(world, "a", 512);
		world_set_cluster(world, "fence.self", "yes");
		world_settle(world, 5000);
		drain(world, "n3");
		for (unsigned i = 0; i < steps && !is_over; i++)
			is_over = !world_step(world);
		for (unsigned n = 4; n >= 2; n--)
			world_stop_daemon(world, n);
		world_settle(world, 100);
		for (unsigned n = 2; n <= 4; n++)
			world_kill_node(world, n);
		world_settle(world, 20000);
		CU_ASSERT_EQUAL(world_runs(world, "a"), 1);
		world_free(world);
	}
}

static void test_not_in_a_stopped_cluster(void)
{
	struct world *world = world_new(4);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__ClusterStop stop = WIRE__CLUSTER_STOP__INIT;

	command.body_case = WIRE__COMMAND__BODY_CLUSTER_STOP;
	command.cluster_stop = &stop;
	world_ask(world, 1, &command);
	world_settle(world, 5000);
	drain(world, "n3");
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(voters_at(world, 1), 0x7);
	world_free(world);
}

/*
 * The nodes of the set lose their power so many steps after the drain of n1, the leader. Returns
 * whether the hand-over was over by then.
 */
static bool crash_after(unsigned steps, unsigned nodes)
{
	struct world *world = world_new(4);
	bool is_over = false;

	drain(world, "n1");
	for (unsigned i = 0; i < steps && !is_over; i++)
		is_over = !world_step(world);
	if (is_over)
		CU_ASSERT_EQUAL(voters_at(world, 4), 0xe);
	for (unsigned n = 1; n <= 4; n++)
		if (nodes & vm_phase_bit(n))
			world_kill_node(world, n);
	world_settle(world, 5000);
	/* Any three nodes are a majority of the old voters and of the new ones. */
	for (unsigned n = 1; n <= 4 && nodes != 0xf; n++)
		CU_ASSERT_TRUE((nodes & vm_phase_bit(n)) || is_open(world, n));
	for (unsigned n = 1; n <= 4; n++)
		if (nodes & vm_phase_bit(n))
			world_start_node(world, n);
	world_settle(world, 10000);
	for (unsigned n = 1; n <= 4; n++) {
		CU_ASSERT_TRUE(is_open(world, n));
		CU_ASSERT_EQUAL(voters_at(world, n), 0xe);
	}
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VOTERS_OLD_DRAINED), 1);
	world_free(world);
	return is_over;
}

static void test_every_crash_point(void)
{
	/* The drained leader, a voter that stays, the heir, and all. */
	static const unsigned victims[] = { 0x1, 0x2, 0x8, 0xf };

	for (size_t i = 0; i < ARRAY_SIZE(victims); i++) {
		unsigned steps = 0;

		while (!crash_after(steps, victims[i]))
			steps++;
		CU_ASSERT_TRUE(steps > 5);
	}
}

static void test_drain_waits(void)
{
	struct world *world = world_new(5);

	world_set_cluster(world, "cluster.voters", "3");
	world_settle(world, 10000);
	drain(world, "n1");
	drain(world, "n3");
	while (state_node(core_state(world_core(world, 2)), 3)->drain)
		world_tick(world);
	CU_ASSERT_EQUAL(voters_at(world, 2), 0x1a);
	world_free(world);
}

/* A node with placement=no may be there only to break the tie between two rooms. */
static void test_spread_to_drained_node(void)
{
	static const char *const domains[] = { "a", "a", "b", "c" };
	struct world *world = world_new(4);

	world_set_node(world, "n4", "placement", "no");
	for (unsigned i = 0; i < ARRAY_SIZE(domains); i++)
		world_set_node(world, (const char[]){ 'n', (char)('1' + i), '\0' },
			       "domain", domains[i]);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(voters_at(world, 3) & 0xc, 0xc);
	CU_ASSERT_EQUAL(world_events(world, 3, MSG_VOTERS_REPLACED), 0);
	world_free(world);
}

static void test_stuck_lease(void)
{
	struct world *world = world_new(5);

	world_set_cluster(world, "cluster.voters", "3");
	world_set_cluster(world, "fence.self", "yes");
	world_settle(world, 20000);
	world_kill_daemon(world, 5);
	world_settle(world, 10000);
	drain(world, "n3");
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(voters_at(world, 2), 0x7);
	world_start_daemon(world, 5);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(voters_at(world, 2), 0xb);
	world_free(world);
}

UNIT_MAIN("clusterd/core/cluster/hand_over",
	  { "another failure is survived", test_survives_another_failure },
	  { "leases follow", test_leases_follow },
	  { "shutdowns kill no guest", test_shutdowns_kill_no_guest },
	  { "not in a stopped cluster", test_not_in_a_stopped_cluster },
	  { "every crash point", test_every_crash_point },
	  { "a drain waits for it", test_drain_waits },
	  { "spreading takes a drained node", test_spread_to_drained_node },
	  { "not while a lease is stuck", test_stuck_lease })
