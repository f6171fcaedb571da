/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that a start failing on one node is no verdict on the VM: other nodes are tried, and so is
 * one that has changed.
 */
#include "clusterd/core/state/feature.h"
#include "messages/cluster.h"
#include "messages/vm.h"
#include "messages/volume.h"
#include "tests/trace/world.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"

/* Six in the first 190 s, and then one every five minutes while a node has not been tried. */
enum { TRIES_IN_AN_HOUR = 6 + 11 };

static struct world *new_world(uint32_t level)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FeatureRaise raise = WIRE__FEATURE_RAISE__INIT;
	struct world *world = world_new(3);

	world_add_vm(world, "a", 512);
	world_settle(world, 2000);
	raise.level = level;
	command.body_case = WIRE__COMMAND__BODY_FEATURE_RAISE;
	command.feature_raise = &raise;
	world_ask(world, 1, &command);
	CU_ASSERT_EQUAL(feature_level(core_state(world_core(world, 1))), level);
	world_story(world);
	return world;
}

/* Its node dies, and the next one cannot run it: that holds at every level. */
static void test_next_node(void)
{
	for (uint32_t level = FEATURE_FIRST; level <= FEATURE_SECOND; level++) {
		struct world *world = new_world(level);

		world_fail_starts(world, 2, "unfit: no SPICE");
		world_kill_node(world, 1);
		world_settle(world, 10000);
		CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_NOT_STARTED, "node=n2",
					     "why=unfit: no SPICE"),
				1);
		CU_ASSERT_EQUAL(world_runs(world, "a"), 3);
		world_free(world);
	}
}

/* libvirt lists all that is missing, in several lines: that is more than a record takes. */
static void test_long_reason(void)
{
	struct world *world = new_world(FEATURE_SECOND);
	char why[600];

	memset(why, 'x', sizeof(why) - 1);
	why[sizeof(why) - 1] = '\0';
	memcpy(why, "unfit: no\nSPICE ", 16);
	world_fail_starts(world, 2, why);
	world_kill_node(world, 1);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 3);
	CU_ASSERT_PTR_NOT_NULL(strstr(world_vm(world, "a")->unfit_text, "no SPICE xxx"));
	world_free(world);
}

/*
 * No other node can run it, and each was asked once. It is not given up, however long that takes:
 * the one that can is back.
 */
static void test_node_is_back(void)
{
	struct world *world = new_world(FEATURE_SECOND);

	world_fail_starts(world, 2, "unfit: no SPICE");
	world_fail_starts(world, 3, "unfit: no TPM");
	world_kill_node(world, 1);
	world_settle(world, 3600000);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_NOT_STARTED, "node=n2"), 1);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_NOT_STARTED, "node=n3"), 1);
	CU_ASSERT(world_waits_for(world, "a", MSG_PLACE_NEXT_NODE, "node=n2", "why",
				  MSG_PLACE_UNFIT));
	CU_ASSERT(world_waits_for(world, "a", MSG_PLACE_NEXT_NODE, "node=n3", "why",
				  MSG_PLACE_UNFIT_WHY, "why=unfit: no TPM"));
	world_start_node(world, 1);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 1);
	world_free(world);
}

/* The node that could not run it has been mended, which took a boot. */
static void test_node_has_changed(void)
{
	struct world *world = new_world(FEATURE_SECOND);

	world_want(world, "a", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 2000);
	for (unsigned node = 1; node <= 3; node++)
		world_fail_starts(world, node, "unfit: no SPICE");
	world_want(world, "a", WIRE__VM__WANTED__RUNNING);
	world_settle(world, 600000);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_NOT_STARTED), 3);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 0);
	world_fail_starts(world, 2, NULL);
	world_settle(world, 600000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 0);
	world_kill_node(world, 2);
	world_settle(world, 10000);
	world_start_node(world, 2);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 2);
	world_free(world);
}

/* An administrator asks all of them again. */
static void test_asked_for_again(void)
{
	struct world *world = new_world(FEATURE_SECOND);

	world_want(world, "a", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 2000);
	for (unsigned node = 1; node <= 3; node++)
		world_fail_starts(world, node, "unfit: no SPICE");
	world_want(world, "a", WIRE__VM__WANTED__RUNNING);
	world_settle(world, 60000);
	world_fail_starts(world, 3, NULL);
	world_want(world, "a", WIRE__VM__WANTED__RUNNING);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 3);
	world_free(world);
}

/*
 * Starts that fail for any other reason come to an end, but not before every node was asked; and
 * what was given up is tried again when a node has changed.
 */
static void test_not_given_up(void)
{
	struct world *world = new_world(FEATURE_SECOND);

	world_fail_starts(world, 2, "no such file");
	world_fail_starts(world, 3, "no such file");
	world_kill_node(world, 1);
	world_settle(world, 3600000);
	CU_ASSERT_EQUAL(world_vm(world, "a")->phase, WIRE__VM__PHASE__OFF);
	CU_ASSERT_EQUAL(world_vm(world, "a")->tries, TRIES_IN_AN_HOUR);
	CU_ASSERT(world_waits_for(world, "a", MSG_PLACE_NEXT_NODE, "node=n2", "why",
				  MSG_PLACE_TRIED));
	world_fail_starts(world, 1, "no such file");
	world_start_node(world, 1);
	world_settle(world, 3600000);
	CU_ASSERT_EQUAL(world_vm(world, "a")->phase, WIRE__VM__PHASE__FAILED);
	world_fail_starts(world, 3, NULL);
	world_kill_node(world, 3);
	world_settle(world, 10000);
	world_start_node(world, 3);
	world_settle(world, 100000);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_TRIED_AGAIN, "node=n3", "why",
				     MSG_VM_NODE_CHANGED),
			1);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 3);
	world_free(world);
}

/* The lock outlasts the restores on both nodes that are there. */
static void test_restored_later(void)
{
	struct world *world = new_world(FEATURE_SECOND);

	world_kill_node(world, 3);
	world_settle(world, 10000);
	for (unsigned node = 1; node <= 2; node++)
		world_fail_restores(world, node, "its disk is locked");
	world_move(world, "a", 2, WIRE__VM_MOVE__HOW__QUICK);
	world_settle(world, 60000);
	for (unsigned node = 1; node <= 2; node++)
		world_fail_restores(world, node, NULL);
	world_settle(world, 200000);
	CU_ASSERT_EQUAL(world_vm(world, "a")->phase, WIRE__VM__PHASE__SAVED);
	world_settle(world, 60000);
	CU_ASSERT(world_runs(world, "a"));
	world_free(world);
}

static void set_placement(struct world *world, const char *node, const char *value)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeSet set = WIRE__NODE_SET__INIT;
	Wire__Param change = WIRE__PARAM__INIT, *changes = &change;

	change.key = (char *)"placement";
	change.value = (char *)value;
	set.name = (char *)node;
	set.changes = &changes;
	set.n_changes = 1;
	command.body_case = WIRE__COMMAND__BODY_NODE_SET;
	command.node_set = &set;
	world_ask(world, 1, &command);
}

/* Only n3 takes VMs, and has failed so often that others would have to try. */
static struct world *begin_waiting(void)
{
	struct world *world = new_world(FEATURE_SECOND);

	world_want(world, "a", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 2000);
	set_placement(world, "n1", "no");
	set_placement(world, "n2", "no");
	world_fail_starts(world, 3, "no such file");
	world_want(world, "a", WIRE__VM__WANTED__RUNNING);
	world_settle(world, 3600000);
	CU_ASSERT_EQUAL(world_vm(world, "a")->phase, WIRE__VM__PHASE__OFF);
	CU_ASSERT_EQUAL(world_vm(world, "a")->tries, TRIES_IN_AN_HOUR);
	CU_ASSERT_EQUAL(world_vm(world, "a")->failed_nodes, 4);
	return world;
}

/* The only one that has failed is mended; or is removed, and another one takes VMs. */
static void test_only_one_failed(void)
{
	struct world *world = begin_waiting();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceRemove fence = WIRE__FENCE_REMOVE__INIT;
	Wire__NodeRemove remove = WIRE__NODE_REMOVE__INIT;

	world_fail_starts(world, 3, NULL);
	world_kill_node(world, 3);
	world_settle(world, 10000);
	world_start_node(world, 3);
	world_settle(world, 100000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 3);
	world_free(world);
	world = begin_waiting();
	set_placement(world, "n3", "no");
	fence.name = (char *)"bmc-n3";
	command.body_case = WIRE__COMMAND__BODY_FENCE_REMOVE;
	command.fence_remove = &fence;
	world_ask(world, 1, &command);
	remove.name = (char *)"n3";
	command.body_case = WIRE__COMMAND__BODY_NODE_REMOVE;
	command.node_remove = &remove;
	world_ask(world, 1, &command);
	world_settle(world, 100000);
	CU_ASSERT_PTR_NULL(state_node(core_state(world_core(world, 1)), 3));
	CU_ASSERT_EQUAL(world_vm(world, "a")->phase, WIRE__VM__PHASE__OFF);
	set_placement(world, "n2", "yes");
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 2);
	world_free(world);
}

/* A restarted libvirt counts as the same: a VM whose start ends it is not tried for ever. */
static void test_libvirt_restarts(void)
{
	struct world *world = new_world(FEATURE_SECOND);

	world_want(world, "a", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 2000);
	for (unsigned node = 1; node <= 3; node++)
		world_fail_starts(world, node, "libvirtd is gone");
	world_want(world, "a", WIRE__VM__WANTED__RUNNING);
	world_settle(world, 3600000);
	CU_ASSERT_EQUAL(world_vm(world, "a")->phase, WIRE__VM__PHASE__FAILED);
	for (unsigned node = 1; node <= 3; node++) {
		world_close_libvirt(world, node, true);
		world_settle(world, 10000);
		CU_ASSERT(!state_node(core_state(world_core(world, 1)), node)->facts->agent_ok);
		world_close_libvirt(world, node, false);
		world_settle(world, 10000);
		CU_ASSERT(state_node(core_state(world_core(world, 1)), node)->facts->agent_ok);
	}
	CU_ASSERT_EQUAL(world_events_any(world, 1, MSG_VM_TRIED_AGAIN, MSG_NODE_UNFENCED_FAILED,
					 MSG_VOLUME_IMAGE_NOT_REMOVED),
			0);
	CU_ASSERT_EQUAL(world_vm(world, "a")->phase, WIRE__VM__PHASE__FAILED);
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/unfit_nodes", { "only_one_failed", test_only_one_failed },
	  { "libvirt_restarts", test_libvirt_restarts }, { "next_node", test_next_node },
	  { "long_reason", test_long_reason }, { "node_is_back", test_node_is_back },
	  { "node_has_changed", test_node_has_changed },
	  { "asked_for_again", test_asked_for_again }, { "not_given_up", test_not_given_up },
	  { "restored_later", test_restored_later })
