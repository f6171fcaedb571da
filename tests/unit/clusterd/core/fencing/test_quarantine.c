/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the quarantine of nodes that are cut off from the others repeatedly. */
#include <string.h>

#include "clusterd/core/fencing/quarantine.h"
#include "clusterd/core/state/feature.h"
#include "messages/fence.h"
#include "messages/half_dead.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

enum { MINUTE_MS = 60 * 1000, HOUR_MS = 60 * MINUTE_MS };

static const Wire__Node *node_of(struct world *world, unsigned node)
{
	return state_node(core_state(world_core(world, 1)), node);
}

static void pass(struct world *world, uint64_t ms)
{
	uint64_t until_ms = world_now(world) + ms;

	while (world_now(world) < until_ms)
		world_tick(world);
}

/* No device can cut its power, so it runs on. */
static struct world *begin(void)
{
	struct world *world = world_new(3);

	world_fence_fails(world, "no route to host");
	world_settle(world, 5000);
	return world;
}

/* It is cut off for a minute, and back for another one. */
static void flap(struct world *world, unsigned node, unsigned times)
{
	while (times--) {
		world_split(world, 1u << (node - 1));
		pass(world, MINUTE_MS);
		CU_ASSERT_EQUAL(node_of(world, node)->state, WIRE__NODE__STATE__LOST);
		world_split(world, 0);
		pass(world, MINUTE_MS);
		CU_ASSERT_EQUAL(node_of(world, node)->state, WIRE__NODE__STATE__UP);
	}
}

static const char *ask_node(struct world *world, const char *name, bool resume)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeResume resumed = WIRE__NODE_RESUME__INIT;
	Wire__NodeDrain drain = WIRE__NODE_DRAIN__INIT;

	resumed.name = drain.name = (char *)name;
	if (resume) {
		command.body_case = WIRE__COMMAND__BODY_NODE_RESUME;
		command.node_resume = &resumed;
	} else {
		command.body_case = WIRE__COMMAND__BODY_NODE_DRAIN;
		command.node_drain = &drain;
	}
	return world_ask(world, 1, &command);
}

/* The third time within an hour; it keeps its VMs, and gets no new ones. */
static void test_third_time(void)
{
	struct world *world = begin();
	const char *why;

	world_add_vm(world, "a", 512);
	world_add_vm(world, "b", 512);
	world_settle(world, 10000);
	if (world_runs(world, "a") != 3)
		world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE);
	if (world_runs(world, "b") == 3)
		world_move(world, "b", 1, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	flap(world, 3, 2);
	CU_ASSERT_PTR_NULL(node_of(world, 3)->quarantine);
	flap(world, 3, 1);
	CU_ASSERT_PTR_NOT_NULL(node_of(world, 3)->quarantine);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_QUARANTINE_BEGUN, "node=n3"), 1);
	CU_ASSERT(world_has(world, "a", 3));
	why = world_move(world, "b", 3, WIRE__VM_MOVE__HOW__LIVE);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "in quarantine"));
	/* It is over by itself. */
	pass(world, QUARANTINE_MS - 5 * MINUTE_MS);
	CU_ASSERT_PTR_NOT_NULL(node_of(world, 3)->quarantine);
	pass(world, 10 * MINUTE_MS);
	CU_ASSERT_PTR_NULL(node_of(world, 3)->quarantine);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_QUARANTINE_OVER), 1);
	world_free(world);
}

/* Better there than not at all. */
static void test_no_other_place(void)
{
	struct world *world = begin();

	world_add_vm(world, "a", 512);
	world_add_vm(world, "b", 512);
	world_settle(world, 10000);
	flap(world, 3, 3);
	CU_ASSERT_PTR_NOT_NULL(node_of(world, 3)->quarantine);
	if (world_runs(world, "a") != 3) {
		world_want(world, "a", WIRE__VM__WANTED__STOPPED);
		world_settle(world, 10000);
		CU_ASSERT_STRING_EQUAL(world_set(world, "a", "owners", "n3"), "");
		world_want(world, "a", WIRE__VM__WANTED__RUNNING);
	}
	world_settle(world, 10000);
	CU_ASSERT(world_has(world, "a", 3));
	/* It has others. */
	world_guest_dies(world, "b", WIRE__VM_REPORT__CAUSE__CRASHED);
	world_settle(world, 60000);
	CU_ASSERT(world_runs(world, "b") == 1 || world_runs(world, "b") == 2);
	ask_node(world, "n1", false);
	ask_node(world, "n2", false);
	world_add_vm(world, "c", 512);
	world_settle(world, 10000);
	CU_ASSERT(world_has(world, "c", 3));
	world_free(world);
}

/* Old failures do not count. */
static void test_seldom(void)
{
	struct world *world = begin();

	for (int i = 0; i < 4; i++) {
		flap(world, 3, 1);
		pass(world, 35 * MINUTE_MS);
	}
	CU_ASSERT_PTR_NULL(node_of(world, 3)->quarantine);
	world_free(world);
}

static void test_not_wanted(void)
{
	struct world *world = begin();

	world_set_cluster(world, "node.isolations", "0");
	flap(world, 3, 4);
	CU_ASSERT_PTR_NULL(node_of(world, 3)->quarantine);
	world_free(world);
}

/* A start of clusterd is no reason to judge it. */
static void test_restarted(void)
{
	struct world *world = begin();

	world_set_cluster(world, "node.isolations", "0");
	flap(world, 3, 3);
	world_set_cluster(world, "node.isolations", "3");
	world_stop_daemon(world, 3);
	pass(world, 5000);
	world_start_daemon(world, 3);
	pass(world, MINUTE_MS);
	CU_ASSERT_EQUAL(node_of(world, 3)->state, WIRE__NODE__STATE__UP);
	CU_ASSERT_PTR_NULL(node_of(world, 3)->quarantine);
	flap(world, 3, 1);
	CU_ASSERT_PTR_NOT_NULL(node_of(world, 3)->quarantine);
	world_free(world);
}

/* Its clusterd was stopped, for longer than it had said: that was no cable. */
static void test_stopped(void)
{
	struct world *world = begin();

	world_set_cluster(world, "node.freeze_s", "30");
	for (int i = 0; i < 3; i++) {
		world_stop_daemon(world, 3);
		pass(world, 5000);
		world_split(world, 1 << 2);
		pass(world, MINUTE_MS);
		CU_ASSERT_EQUAL(node_of(world, 3)->state, WIRE__NODE__STATE__LOST);
		world_split(world, 0);
		world_start_daemon(world, 3);
		pass(world, MINUTE_MS);
		CU_ASSERT_EQUAL(node_of(world, 3)->state, WIRE__NODE__STATE__UP);
	}
	CU_ASSERT_PTR_NULL(node_of(world, 3)->quarantine);
	world_free(world);
}

/* An administrator resumes it: earlier failures no longer count. */
static void test_resumed(void)
{
	struct world *world = begin();

	flap(world, 3, 3);
	CU_ASSERT_PTR_NOT_NULL(node_of(world, 3)->quarantine);
	ask_node(world, "n3", true);
	CU_ASSERT_PTR_NULL(node_of(world, 3)->quarantine);
	flap(world, 3, 2);
	CU_ASSERT_PTR_NULL(node_of(world, 3)->quarantine);
	flap(world, 3, 1);
	CU_ASSERT_PTR_NOT_NULL(node_of(world, 3)->quarantine);
	world_free(world);
}

/* It is drained for another reason, and stays so. */
static void test_drained(void)
{
	struct world *world = begin();

	flap(world, 3, 3);
	ask_node(world, "n3", false);
	world_settle(world, 10000);
	CU_ASSERT(node_of(world, 3)->drained);
	CU_ASSERT_PTR_NOT_NULL(node_of(world, 3)->quarantine);
	pass(world, QUARANTINE_MS + MINUTE_MS);
	CU_ASSERT_PTR_NULL(node_of(world, 3)->quarantine);
	CU_ASSERT(node_of(world, 3)->drained);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_QUARANTINE_OVER_DRAINED), 1);
	world_free(world);
}

/* With one more there would be one node left for all VMs. */
static void test_not_half(void)
{
	struct world *world = begin();

	flap(world, 3, 3);
	flap(world, 2, 3);
	CU_ASSERT_PTR_NOT_NULL(node_of(world, 3)->quarantine);
	CU_ASSERT_PTR_NULL(node_of(world, 2)->quarantine);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_QUARANTINE_NO_ROOM), 1);
	world_free(world);
}

/* An administrator works on the network. */
static void test_disarmed(void)
{
	struct world *world = begin();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__ClusterDisarm disarm = WIRE__CLUSTER_DISARM__INIT;

	disarm.for_s = 1800;
	command.body_case = WIRE__COMMAND__BODY_CLUSTER_DISARM;
	command.cluster_disarm = &disarm;
	world_ask(world, 1, &command);
	flap(world, 3, 4);
	CU_ASSERT_PTR_NULL(node_of(world, 3)->quarantine);
	world_free(world);
}

static void crash(struct world *world, unsigned times, uint64_t gap_ms)
{
	for (unsigned i = 0; i < times; i++) {
		if (i % 2)
			world_kill_daemon(world, 3);
		else
			world_stop_agent(world, 3);
		world_settle(world, 2000);
		if (i % 2)
			world_start_daemon(world, 3);
		else
			world_start_agent(world, 3);
		world_settle(world, gap_ms);
	}
}

static void test_crashes(void)
{
	struct world *world = begin();

	world_raise_level(world, FEATURE_HALF_DEAD);
	crash(world, 12, QUARANTINE_CRASH_GAP_MS + MINUTE_MS);
	crash(world, 9, MINUTE_MS);
	CU_ASSERT_PTR_NULL(node_of(world, 3)->quarantine);
	crash(world, 1, MINUTE_MS);
	CU_ASSERT(node_of(world, 3)->quarantine && node_of(world, 3)->quarantine->crashes);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_HALF_CRASHES_BEGUN, "times=10"), 1);
	ask_node(world, "n3", true);
	crash(world, 9, MINUTE_MS);
	CU_ASSERT_PTR_NULL(node_of(world, 3)->quarantine);
	world_free(world);
}

UNIT_MAIN("clusterd/core/fencing/quarantine", { "the third time", test_third_time },
	  { "no other place", test_no_other_place },
	  { "seldom", test_seldom }, { "not wanted", test_not_wanted },
	  { "resumed", test_resumed }, { "restarted", test_restarted },
	  { "stopped", test_stopped },
	  { "drained", test_drained }, { "not half", test_not_half },
	  { "disarmed", test_disarmed }, { "crashes", test_crashes })
