/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests migrations by post-copy: only if allowed, never back to the source, and never endless. */
#include <string.h>

#include "messages/vm.h"
#include "tests/trace/world.h"
#include "tests/trace/world_private.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"

#define LIVE WIRE__VM_MOVE__HOW__LIVE

static struct world *with_busy_vm(void)
{
	struct world *world = world_new(3);

	world_add_vm(world, "web1", 512);
	world_settle(world, 2000);
	world_raise_level(world, 2);
	world_fail_moves(world, "hopeless: it changes its memory too fast");
	CU_ASSERT(said_has(world_set(world, "web1", "postcopy_if_needed", "yes"),
			   SAID(MSG_VM_POSTCOPY_ALLOWED)));
	world_story(world);
	return world;
}

/* The post-copy from n1 to n2 has just been committed. */
static struct world *committed(void)
{
	struct world *world = with_busy_vm();

	world_move(world, "web1", 2, LIVE);
	for (int i = 0; i < 10000 && !world_vm(world, "web1")->by_postcopy; i++)
		if (!world_step(world))
			world_tick(world);
	CU_ASSERT(world_vm(world, "web1")->by_postcopy);
	world_story(world);
	return world;
}

static struct world *switched(void)
{
	struct world *world = committed();

	world_copy_slowly(world, true);
	CU_ASSERT(world_until(world, "n1: web1 switches to n2"));
	world_story(world);
	return world;
}

static void expect_end(struct world *world, bool is_lost)
{
	const char *story;

	world_copy_slowly(world, false);
	world_settle(world, 200000);
	story = world_story(world);
	CU_ASSERT_EQUAL(strstr(story, "web1 starts") != NULL, is_lost);
	CU_ASSERT_PTR_NULL(strstr(story, "n1: web1 runs"));
	CU_ASSERT(world_has(world, "web1", is_lost ? world_runs(world, "web1") : 2));
	CU_ASSERT_EQUAL(world_events(world, 3, MSG_VM_POSTCOPY_LOST) > 0, is_lost);
	CU_ASSERT_FALSE(world_vm(world, "web1")->by_postcopy);
	world_free(world);
}

static void test_only_if_needed_and_allowed(void)
{
	struct world *world = with_busy_vm();

	world_fail_moves(world, NULL);
	world_move(world, "web1", 2, LIVE);
	world_settle(world, 10000);
	world_fail_moves(world, "hopeless");
	world_set(world, "web1", "postcopy_if_needed", "no");
	world_move(world, "web1", 3, LIVE);
	world_settle(world, 10000);
	CU_ASSERT(world_has(world, "web1", 2));
	CU_ASSERT_PTR_NULL(strstr(world_story(world), "switches"));
	world_free(world);
}

static void test_never_left(void)
{
	for (unsigned quick = 0; quick < 2; quick++) {
		struct world *world = committed();

		world_fail_moves(world, "no route");
		if (quick)
			world_stop_agent(world, 1);
		world_set(world, "web1", "quick_if_needed", quick ? "yes" : "no");
		if (quick)
			world_start_agent(world, 1);
		world_settle(world, 30000);
		CU_ASSERT(world_has(world, "web1", 1 + quick));
		CU_ASSERT_PTR_NULL(strstr(world_story(world), "starts"));
		world_free(world);
	}
}

static void test_daemon_or_agent_dies(void)
{
	for (unsigned steps = 0; steps < 40; steps++)
		for (unsigned victim = 0; victim < 4; victim++) {
			struct world *world = switched();
			unsigned node = 1 + victim % 2;

			world_copy_slowly(world, false);
			for (unsigned i = 0; i < steps; i++)
				world_step(world);
			if (victim < 2) {
				world_kill_agent(world, node);
			} else {
				world_kill_daemon(world, node);
				world_start_daemon(world, node);
			}
			expect_end(world, false);
		}
}

/* Unlike any other migration, it is not given up, because the guest runs there already. */
static void test_destination_stays_away(void)
{
	struct world *world = switched();

	world_stop_daemon(world, 2);
	world_settle(world, 30000);
	TRACE_EXPECT(world, "n2: daemon ends: left cleanly\n");
	world_start_daemon(world, 2);
	world_copy_slowly(world, false);
	expect_end(world, false);
}

static void test_qemu_or_node_dies(void)
{
	for (unsigned node = 1; node <= 2; node++) {
		struct world *world = switched();

		world_copy_ends(world, "web1", node, WIRE__VM_REPORT__CAUSE__CRASHED);
		expect_end(world, true);
		world = switched();
		world_kill_node(world, node);
		expect_end(world, true);
	}
}

static void test_destination_dies_before_the_switch(void)
{
	for (unsigned crashes = 0; crashes < 2; crashes++) {
		struct world *world = committed();

		/* The proof of the death comes before the source's word. */
		world_stop_agent(world, 1);
		world_kill_node(world, 2);
		world_settle(world, 60000);
		CU_ASSERT_EQUAL(world_vm(world, "web1")->n_maybe, 1);
		CU_ASSERT_EQUAL(world_vm(world, "web1")->phase, WIRE__VM__PHASE__COPYING);
		if (crashes)
			world_copy_ends(world, "web1", 1, WIRE__VM_REPORT__CAUSE__CRASHED);
		world_start_agent(world, 1);
		world_settle(world, 60000);
		CU_ASSERT_EQUAL(strstr(world_story(world), "web1 starts") != NULL, crashes);
		CU_ASSERT(world_has(world, "web1", crashes ? world_runs(world, "web1") : 1));
		world_free(world);
	}
}

static void test_source_dies_after_the_last_page(void)
{
	struct world *world = committed();

	while (world_vm(world, "web1")->phase != WIRE__VM__PHASE__GO && world_step(world))
		;
	world_kill_node(world, 1);
	expect_end(world, false);
}

static void test_stall(void)
{
	for (unsigned is_long = 0; is_long < 2; is_long++) {
		struct world *world = switched();
		uint64_t until_ms = world_now(world) + (is_long ? 250000 : 230000);

		while (world_now(world) < until_ms)
			if (!world_step(world))
				world_tick(world);
		expect_end(world, is_long);
	}
}

/* It has booted, and has not heard yet that it was fenced: the source may still be calling. */
static void test_destination_has_booted(void)
{
	struct world *world = switched();
	char uuid[40], why[300];
	const Wire__Vm *stored;

	world_uuid("web1", uuid);
	world_settle(world, 3000);
	CU_ASSERT_EQUAL(core_may_run(world_core(world, 2), uuid, RIGHT_INCOMING, why, sizeof(why)),
			1);
	world_kill_node(world, 2);
	world_start_node(world, 2);
	stored = state_vm_named(core_state(world_core(world, 2)), "web1");
	CU_ASSERT(stored->by_postcopy && stored->phase == WIRE__VM__PHASE__COPYING);
	CU_ASSERT_EQUAL(core_may_run(world_core(world, 2), uuid, RIGHT_INCOMING, why, sizeof(why)),
			0);
	world_free(world);
}

/* No progress is reported for longer than the limit, but only because the agent stands still. */
static void test_source_agent_stalls(void)
{
	for (unsigned i = 0; i < 4; i++) {
		struct world *world = switched();
		bool is_flowing = i % 2;

		world_set_cluster(world, "migration.postcopy_stall_s", "10");
		world_settle(world, i / 2 * 7000);
		host_stall_agent(world->machines[1].host, true);
		world_settle(world, 20000);
		host_stall_agent(world->machines[1].host, false);
		world_settle(world, is_flowing ? 2000 : 10000);
		expect_end(world, !is_flowing);
	}
}

static void test_last_page_unseen(void)
{
	for (unsigned knows_copy = 0; knows_copy < 2; knows_copy++) {
		struct world *world = knows_copy ? switched() : committed();

		world_silence_agent(world, 2, true);
		world_copy_slowly(world, false);
		world_settle(world, 3000);
		world_copy_ends(world, "web1", 1, WIRE__VM_REPORT__CAUSE__HANDED_OVER);
		world_settle(world, 3000);
		CU_ASSERT_EQUAL(world_vm(world, "web1")->owner, 0);
		expect_end(world, false);
	}
}

UNIT_MAIN("clusterd/core/vm/postcopy",
	  { "only if needed and allowed", test_only_if_needed_and_allowed },
	  { "never left", test_never_left }, { "daemon or agent dies", test_daemon_or_agent_dies },
	  { "the destination's daemon stays away", test_destination_stays_away },
	  { "qemu or node dies", test_qemu_or_node_dies },
	  { "destination dies before the switch", test_destination_dies_before_the_switch },
	  { "source dies after the last page", test_source_dies_after_the_last_page },
	  { "destination has booted", test_destination_has_booted },
	  { "last page unseen", test_last_page_unseen },
	  { "the source's agent stalls", test_source_agent_stalls },
	  { "stall", test_stall })
