/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests two nodes with a disk witness, whose fence devices do not answer. */
#include "clusterd/core/witness/disk_witness.h"
#include "messages/fence.h"
#include "messages/witness.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"
#include "tests/unit/volume_fixture.h"

static struct core_standing standing_of(struct world *world, unsigned node)
{
	struct core_standing standing;

	core_standing(world_core(world, node), &standing);
	return standing;
}

#define waits_with(world, node, ...)                                                               \
	(!standing_of(world, node).open &&                                                         \
	 said_has(standing_of(world, node).why_not, SAID(__VA_ARGS__)))

static bool is_in_force(struct world *world)
{
	return witness_in_force(core_state(world_core(world, 1)));
}

static struct world *with_volume(unsigned nodes)
{
	struct world *world = volume_fixture_fill(world_new(nodes), "gfs2");

	world_raise_level(world, 3);
	return world;
}

/* The VM "a" is on the LUN, and runs on that node. */
static struct world *begin(unsigned node)
{
	struct world *world = with_volume(2);

	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "witness", "yes"), "");
	world_add_vm_on(world, "a", WORLD_LUN "a.raw", NULL);
	volume_fixture_put(world, "a", node);
	CU_ASSERT(is_in_force(world));
	world_fence_fails(world, "no answer");
	return world;
}

static void test_pulled_cord(void)
{
	for (unsigned dead = 1; dead <= 2; dead++) {
		struct world *world = begin(dead);

		world_add_vm(world, "elsewhere", 512);
		volume_fixture_put(world, "elsewhere", dead);
		world_kill_node(world, dead);
		world_settle(world, 3000);
		CU_ASSERT_EQUAL(world_runs(world, "a"), 3 - dead);
		world_settle(world, 120000);
		CU_ASSERT_EQUAL(world_runs(world, "elsewhere"), 0);
		CU_ASSERT_EQUAL(world_events(world, 3 - dead, MSG_WITNESS_WON), 1);
		/* The old claim expires when the nodes meet, so the loser can win next time. */
		world_start_node(world, dead);
		world_settle(world, 30000);
		world_kill_node(world, 3 - dead);
		world_settle(world, 3000);
		CU_ASSERT_EQUAL(world_runs(world, "a"), dead);
		world_free(world);
	}
}

static void expect_winner_of_split(struct world *world, unsigned winner)
{
	world_pulse(world, 3);
	world_fence_fails(world, NULL);
	world_split(world, 1);
	world_settle(world, 40000);
	CU_ASSERT(world_core(world, winner) && standing_of(world, winner).open);
	CU_ASSERT(!world_core(world, 3 - winner) ||
		  waits_with(world, 3 - winner, MSG_WITNESS_BEATEN));
	world_free(world);
}

static void test_more_guests_win(void)
{
	expect_winner_of_split(begin(1), 1);
	expect_winner_of_split(begin(2), 2);
}

static void test_uplink_wins(void)
{
	struct world *world = begin(1);

	world_set_bridge(world, 1, 1500);
	world_set_bridge(world, 2, 1500);
	CU_ASSERT_STRING_EQUAL(world_add_vm_on_bridge(world, "web"), "");
	volume_fixture_put(world, "web", 1);
	world_lose_uplink(world, 1);
	expect_winner_of_split(world, 2);
}

static bool confirm_n1_dead(struct world *world)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeDead dead = WIRE__NODE_DEAD__INIT;

	dead.name = (char *)"n1";
	command.body_case = WIRE__COMMAND__BODY_NODE_DEAD;
	command.node_dead = &dead;
	return said_has(world_ask(world, 2, &command), SAID(MSG_FENCE_CONFIRMED));
}

static void test_word_ends_the_wait(void)
{
	struct world *world = begin(1);

	world_kill_node(world, 1);
	world_kill_node(world, 2);
	world_start_node(world, 2);
	world_settle(world, 5000);
	CU_ASSERT(confirm_n1_dead(world));
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_WITNESS_WON), 1);
	world_free(world);
}

static void test_stale_node_stays_out(void)
{
	struct world *world = begin(1);

	world_pulse(world, 3);
	world_split(world, 1);
	world_settle(world, 30000);
	world_kill_node(world, 1);
	world_pulse(world, 0);
	world_fence_fails(world, NULL);
	CU_ASSERT_FALSE(confirm_n1_dead(world));
	world_settle(world, 400000);
	CU_ASSERT(waits_with(world, 2, MSG_WITNESS_BEATEN));
	/* The winner needs no array to go on again. */
	world_lose_volume(world, 1, true);
	world_start_node(world, 1);
	world_settle(world, 5000);
	CU_ASSERT(standing_of(world, 1).open);
	world_free(world);
}

static void test_one_returns_from_blackout(void)
{
	struct world *world = begin(1);

	world_kill_node(world, 1);
	world_kill_node(world, 2);
	world_start_node(world, 2);
	world_settle(world, 5000);
	CU_ASSERT(waits_with(world, 2, MSG_WITNESS_BOOTING));
	world_settle(world, 400000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 2);
	world_free(world);
}

static void test_lost_array_costs_nothing(void)
{
	struct world *world = begin(1);

	for (int is_lost = 1; is_lost <= 3; is_lost++) {
		world_lose_volume(world, 1, is_lost % 2);
		world_lose_volume(world, 2, is_lost % 2);
		world_settle(world, 10000);
		CU_ASSERT_EQUAL(is_in_force(world), !(is_lost % 2));
	}
	world_fence_fails(world, NULL);
	world_kill_node(world, 1);
	world_settle(world, 30000);
	CU_ASSERT(standing_of(world, 2).open);
	world_free(world);
}

static void test_switch_returns(void)
{
	struct world *world = begin(2);

	world_split(world, 1);
	world_lose_volume(world, 1, true);
	world_lose_volume(world, 2, true);
	world_settle(world, 40000);
	CU_ASSERT(waits_with(world, 1, MSG_WITNESS_UNREACHED));
	world_lose_volume(world, 1, false);
	world_lose_volume(world, 2, false);
	world_settle(world, 6000);
	world_split(world, 0);
	world_settle(world, 40000);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_WITNESS_WON), 0);
	CU_ASSERT(world_has(world, "a", 2));
	world_free(world);
}

static void test_new_store(void)
{
	struct world *world = begin(1);

	world_kill_node(world, 1);
	world_kill_node(world, 2);
	world_new_disk(world, 2);
	world_start_node(world, 1);
	world_start_node(world, 2);
	world_settle(world, 30000);
	CU_ASSERT(standing_of(world, 2).open && !standing_of(world, 2).alone);
	CU_ASSERT(is_in_force(world));
	world_free(world);
}

#define is_refused(world, key, value, ...)                                                         \
	said_has(volume_fixture_set(world, 1, key, value), SAID(__VA_ARGS__))

static void test_refusals(void)
{
	struct world *world = with_volume(3);

	CU_ASSERT(is_refused(world, "witness", "yes", MSG_WITNESS_NOT_TWO));
	world_free(world);
	world = with_volume(2);
	world_lose_volume(world, 2, true);
	world_settle(world, 5000);
	CU_ASSERT(is_refused(world, "witness", "yes", MSG_WITNESS_NOT_ON_NODE, "node=n2"));
	CU_ASSERT_PTR_NULL(witness_chosen(core_state(world_core(world, 1))));
	world_free(world);
	world = begin(1);
	CU_ASSERT(is_refused(world, "want", "offline", MSG_WITNESS_IS_CHOSEN));
	world_kill_node(world, 2);
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "witness", "no"), "");
	world_settle(world, 5000);
	CU_ASSERT(is_refused(world, "want", "offline", MSG_WITNESS_STILL_IN_FORCE));
	world_start_node(world, 2);
	world_settle(world, 5000);
	CU_ASSERT_FALSE(is_in_force(world));
	world_free(world);
}

UNIT_MAIN("clusterd/core/witness/contest",
	  { "pulled-cord", test_pulled_cord },
	  { "more-guests-win", test_more_guests_win },
	  { "uplink-wins", test_uplink_wins },
	  { "word-ends-the-wait", test_word_ends_the_wait },
	  { "stale-node-stays-out", test_stale_node_stays_out },
	  { "one-returns-from-blackout", test_one_returns_from_blackout },
	  { "lost-array-costs-nothing", test_lost_array_costs_nothing },
	  { "switch-returns", test_switch_returns },
	  { "new-store", test_new_store },
	  { "refusals", test_refusals })
