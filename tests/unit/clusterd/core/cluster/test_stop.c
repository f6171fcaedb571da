/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests stopping and restarting the whole cluster, and stopping a node without losing its VMs. */
#include <string.h>

#include "clusterd/core/state/feature.h"
#include "messages/cluster.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static const char *ask(struct world *world, Wire__Command *command)
{
	const char *answer = world_ask(world, 2, command);

	/* The world has put its own there. */
	command->who = (char *)protobuf_c_empty_string;
	wire_free(command);
	return answer;
}

static const char *stop_within(struct world *world, bool save, uint32_t for_s)
{
	Wire__Command *command = wire_new(&wire__command__descriptor);

	command->body_case = WIRE__COMMAND__BODY_CLUSTER_STOP;
	command->cluster_stop = wire_new(&wire__cluster_stop__descriptor);
	command->cluster_stop->save = save;
	command->cluster_stop->for_s = for_s;
	return ask(world, command);
}

static const char *stop(struct world *world, bool save)
{
	return stop_within(world, save, 0);
}

static const char *start(struct world *world)
{
	Wire__Command *command = wire_new(&wire__command__descriptor);

	command->body_case = WIRE__COMMAND__BODY_CLUSTER_START;
	command->cluster_start = wire_new(&wire__cluster_start__descriptor);
	return ask(world, command);
}

static const Wire__Halt *halt(struct world *world)
{
	return state_cluster(core_state(world_core(world, 2)))->halt;
}

/* web starts after db; idle is not wanted. */
static struct world *world_with_three(void)
{
	static const char *const names[] = { "db", "web", "idle" };
	struct world *world = world_new(3);

	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		world_add_vm(world, names[i], 512);
		world_settle(world, 3000);
		CU_ASSERT_NOT_EQUAL(world_runs(world, names[i]), 0);
	}
	CU_ASSERT_STRING_EQUAL(world_set(world, "web", "after", "db"), "");
	world_want(world, "idle", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 3000);
	return world;
}

static void test_stopped(void)
{
	struct world *world = world_with_three();

	CU_ASSERT_STRING_EQUAL(stop(world, false), "");
	while (world_runs(world, "web"))
		world_tick(world);
	/* Those first after which no other starts. */
	CU_ASSERT_NOT_EQUAL(world_runs(world, "db"), 0);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, "db") + world_runs(world, "web"), 0);
	CU_ASSERT(halt(world)->over);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_CLUSTER_VMS_OFF), 1);
	/* A node that is switched off now is not fenced. */
	world_story(world);
	world_kill_node(world, 3);
	world_settle(world, 120000);
	CU_ASSERT_PTR_NULL(strstr(world_story(world), "fence"));
	CU_ASSERT_EQUAL(world_runs(world, "db"), 0);
	CU_ASSERT_STRING_EQUAL(start(world), "");
	world_settle(world, 60000);
	CU_ASSERT(world_runs(world, "db") && world_runs(world, "web"));
	CU_ASSERT_EQUAL(world_runs(world, "idle"), 0);
	CU_ASSERT_PTR_NULL(halt(world));
	CU_ASSERT_PTR_NOT_NULL(strstr(start(world), "is not stopped"));
	world_free(world);
}

/* All lose their power, come back, and run what they ran. */
static void cold_start(bool save)
{
	struct world *world = world_with_three();

	stop(world, save);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, "db") + world_runs(world, "web"), 0);
	CU_ASSERT_EQUAL(world_images(world) > 0, save);
	for (unsigned n = 1; n <= 3; n++)
		world_kill_node(world, n);
	world_settle(world, 60000);
	for (unsigned n = 1; n <= 3; n++)
		world_start_node(world, n);
	world_settle(world, 300000);
	CU_ASSERT(world_runs(world, "db") && world_runs(world, "web"));
	CU_ASSERT_EQUAL(world_runs(world, "idle"), 0);
	CU_ASSERT_PTR_NULL(halt(world));
	world_free(world);
}

static void test_cold_start(void)
{
	cold_start(false);
}

static void test_saved(void)
{
	cold_start(true);
}

/* A VM that cannot be saved is shut down; an absent one is named, and not awaited for ever. */
static void test_cannot(void)
{
	struct world *world = world_with_three();

	world_fail_saves(world, "no space");
	stop(world, true);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, "db") + world_runs(world, "web"), 0);
	CU_ASSERT(halt(world)->over);
	start(world);
	world_fail_saves(world, NULL);
	world_settle(world, 60000);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "web"), 0);
	world_kill_daemon(world, world_runs(world, "db") == 2 ? 3 : world_runs(world, "db"));
	stop(world, false);
	world_settle(world, 120000);
	CU_ASSERT(halt(world)->over);
	world_free(world);
}

/* The leader changes in the middle. */
static void test_leader(void)
{
	struct world *world = world_with_three();

	stop(world, false);
	world_kill_daemon(world, 1);
	world_settle(world, 3000);
	world_start_daemon(world, 1);
	world_settle(world, 90000);
	CU_ASSERT_EQUAL(world_runs(world, "db") + world_runs(world, "web"), 0);
	CU_ASSERT(halt(world)->over);
	world_free(world);
}

static const char *shut_down(struct world *world, unsigned node)
{
	Wire__Command *command = wire_new(&wire__command__descriptor);
	char name[] = "n0";

	name[1] = (char)('0' + node);
	command->body_case = WIRE__COMMAND__BODY_NODE_DRAIN;
	command->node_drain = wire_new(&wire__node_drain__descriptor);
	wire_set(&command->node_drain->name, name);
	command->node_drain->shutdown = true;
	return ask(world, command);
}

/* VMs leave a node that is switched off if they can; those bound to it stop, and come back. */
static void test_node(void)
{
	struct world *world = world_with_three();
	unsigned node = world_runs(world, "web");

	CU_ASSERT_STRING_EQUAL(world_set(world, "web", "ha", "no"), "");
	CU_ASSERT_STRING_EQUAL(shut_down(world, node), "");
	world_settle(world, 90000);
	CU_ASSERT_EQUAL(world_runs(world, "web"), 0);
	CU_ASSERT_PTR_NULL(state_node(core_state(world_core(world, 2)), node)->drain);
	world_kill_node(world, node);
	world_settle(world, 60000);
	world_start_node(world, node);
	world_settle(world, 120000);
	CU_ASSERT_EQUAL(world_runs(world, "web"), node);
	CU_ASSERT_FALSE(state_node(core_state(world_core(world, 2)), node)->drained);
	world_free(world);
}

static struct world *world_with_priorities(void)
{
	static const char *const names[] = { "high", "low", "medium" };
	struct world *world = world_new(3);

	world_raise_level(world, 2);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		world_add_vm(world, names[i], 512);
		world_set(world, names[i], "priority", names[i]);
	}
	world_settle(world, 3000);
	return world;
}

static void test_least_important_first(void)
{
	struct world *world = world_with_priorities();

	stop_within(world, false, 180);
	while (world_runs(world, "low"))
		world_tick(world);
	CU_ASSERT_EQUAL(world_vm(world, "medium")->phase, WIRE__VM__PHASE__RUN);
	while (world_runs(world, "medium"))
		world_tick(world);
	CU_ASSERT_EQUAL(world_vm(world, "high")->phase, WIRE__VM__PHASE__RUN);
	world_settle(world, 3000);
	CU_ASSERT(halt(world)->over);
	world_free(world);
}

static void test_slow_vm_holds_none_up(void)
{
	struct world *world = world_with_priorities();
	uint64_t begun_ms = world_now(world);

	world_hang_libvirt(world, world_runs(world, "low"), true);
	stop_within(world, false, 18);
	while (world_vm(world, "medium")->phase == WIRE__VM__PHASE__RUN)
		world_tick(world);
	CU_ASSERT_EQUAL((world_now(world) - begun_ms) / 1000, 3);
	stop_within(world, false, 600);
	while (world_vm(world, "high")->phase == WIRE__VM__PHASE__RUN)
		world_tick(world);
	CU_ASSERT_EQUAL((world_now(world) - begun_ms) / 1000, 6);
	world_settle(world, 20000);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_FORCED_BY_DEADLINE), 1);
	world_free(world);
}

static void keeps_running_after(const char *check)
{
	struct world *world = world_with_three();
	unsigned node = world_runs(world, "web");

	world_raise_level(world, FEATURE_STOP_DEADLINE);
	world_fail_checks(world, node, check);
	stop(world, true);
	world_settle(world, 60000);
	CU_ASSERT(world_has(world, "web", node) && halt(world)->over);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_NOT_SAVED_FOR_STOP), 1);
	stop_within(world, true, 300);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_vm(world, "web")->phase, WIRE__VM__PHASE__SAVED);
	world_free(world);
}

/* A guest that may not be restorable keeps running, unless the power is about to fail. */
static void test_no_way_on(void)
{
	keeps_running_after("unfit: its disk was deleted");
	keeps_running_after("libvirt hung");
}

/* A client would wait for an operation until the cluster is started. */
static void test_added(void)
{
	struct world *world = world_with_three();

	world_raise_level(world, FEATURE_HALT_ADDS_AT_ONCE);
	stop(world, false);
	world_settle(world, 60000);
	CU_ASSERT(said_has(world_add_vm(world, "new", 512), SAID(MSG_VM_ADDED_WHILE_STOPPED)));
	CU_ASSERT_EQUAL(world_verdict(world)->op, 0);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, "new"), 0);
	start(world);
	world_settle(world, 60000);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "new"), 0);
	world_free(world);
}

static void test_save_has_no_destination(void)
{
	struct world *world = world_with_three();
	unsigned node = world_runs(world, "web");

	world_raise_level(world, FEATURE_SAVED_REFUSALS);
	stop(world, true);
	while (world_vm(world, "web")->phase == WIRE__VM__PHASE__RUN)
		world_tick(world);
	CU_ASSERT(said_has(world_move(world, "web", node % 3 + 1, WIRE__VM_MOVE__HOW__LIVE),
			   SAID(MSG_VM_IS_BEING_SAVED)));
	world_copy_ends(world, "web", node, WIRE__VM_REPORT__CAUSE__CRASHED);
	world_fail_saves(world, "no space");
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_ENDED_SAVING), 1);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_NOT_SAVED), 1);
	world_free(world);
}

/* web waits for db, which is not ready yet when the cluster is stopped. */
static void test_waiting_start_ends(void)
{
	for (uint32_t level = FEATURE_HALT_ENDS_START - 1; level <= FEATURE_HALT_ENDS_START;
	     level++) {
		struct world *world = world_with_three();

		world_raise_level(world, level);
		world_want(world, "web", WIRE__VM__WANTED__STOPPED);
		world_want(world, "db", WIRE__VM__WANTED__STOPPED);
		world_settle(world, 5000);
		world_set(world, "db", "ready", "delay:1m");
		world_want(world, "db", WIRE__VM__WANTED__RUNNING);
		world_want(world, "web", WIRE__VM__WANTED__RUNNING);
		CU_ASSERT_STRING_EQUAL(stop(world, false), "");
		world_settle(world, 30000);
		CU_ASSERT_FATAL(halt(world) && halt(world)->over);
		CU_ASSERT_EQUAL(!world_vm(world, "web")->op, level == FEATURE_HALT_ENDS_START);
		start(world);
		world_settle(world, 120000);
		CU_ASSERT(world_runs(world, "web") && world_runs(world, "db"));
		world_free(world);
	}
}

UNIT_MAIN("clusterd/core/cluster/stop", { "stopped", test_stopped },
	  { "cold_start", test_cold_start }, { "saved", test_saved }, { "cannot", test_cannot },
	  { "leader", test_leader }, { "node", test_node },
	  { "least important first", test_least_important_first },
	  { "slow VM holds none up", test_slow_vm_holds_none_up },
	  { "no_way_on", test_no_way_on }, { "added", test_added },
	  { "a save has no destination", test_save_has_no_destination },
	  { "a waiting start ends", test_waiting_start_ends })
