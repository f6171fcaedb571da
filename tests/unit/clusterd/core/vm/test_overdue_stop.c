/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the mark of a Windows at both feature levels, and its stop. */
#include "clusterd/core/vm/overdue_stop.h"

#include "clusterd/core/state/feature.h"
#include "messages/vm.h"
#include "tests/trace/world.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static void test_mark(void)
{
	struct world *world = world_new(3);

	world_add_vm(world, "dc", 512);
	world_set(world, "dc", "os", "windows");
	CU_ASSERT(said_has(world_verdict(world)->text, SAID(MSG_VM_NO_SUCH_SETTING)));
	CU_ASSERT_FALSE(world_vm(world, "dc")->is_windows);
	world_raise_level(world, FEATURE_WINDOWS);
	CU_ASSERT_STRING_EQUAL(world_set(world, "dc", "os", "windows"), "");
	CU_ASSERT_TRUE(world_vm(world, "dc")->is_windows);
	CU_ASSERT_STRING_EQUAL(world_set(world, "dc", "os", "other"), "");
	CU_ASSERT_FALSE(world_vm(world, "dc")->is_windows);
	world_free(world);
}

static void pass(struct world *world, uint64_t ms)
{
	uint64_t until = world_now(world) + ms;

	while (world_now(world) < until)
		world_tick(world);
}

/* dc is being stopped, and is not overdue yet. */
static struct world *stopping_windows(void)
{
	struct world *world = world_new(3);

	world_raise_level(world, FEATURE_WINDOWS);
	world_add_vm(world, "dc", 512);
	world_set(world, "dc", "os", "windows");
	world_set(world, "dc", "stop_timeout", "20s");
	world_settle(world, 2000);
	world_fail_stops(world, "");
	world_want(world, "dc", WIRE__VM__WANTED__STOPPED);
	pass(world, 2000);
	CU_ASSERT_EQUAL(world_vm(world, "dc")->phase, WIRE__VM__PHASE__STOPPING);
	return world;
}

/* The agent has its order by then: it would power off a VM whose record promises otherwise. */
static void test_mark_during_stop(void)
{
	struct world *world = stopping_windows();

	CU_ASSERT_STRING_EQUAL(world_set(world, "dc", "os", "windows"), "");
	world_set(world, "dc", "os", "other");
	CU_ASSERT(said_has(world_verdict(world)->text, SAID(MSG_VM_OS_WHILE_STOPPING)));
	pass(world, 60000);
	CU_ASSERT_TRUE(world_vm(world, "dc")->overdue);
	world_free(world);
}

static void ask_shutdown(struct world *world, unsigned node)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeDrain drain = WIRE__NODE_DRAIN__INIT;
	char name[] = { 'n', (char)('0' + node), '\0' };

	drain.name = name;
	drain.shutdown = true;
	command.body_case = WIRE__COMMAND__BODY_NODE_DRAIN;
	command.node_drain = &drain;
	world_ask(world, 2, &command);
}

/* In RUN the end of its shutdown would count as one from inside, and it would stay off. */
static void test_failed_save(void)
{
	struct world *world = stopping_windows();

	world_want(world, "dc", WIRE__VM__WANTED__RUNNING);
	pass(world, 30000);
	CU_ASSERT_TRUE(world_vm(world, "dc")->overdue);
	world_fail_saves(world, "no room");
	ask_shutdown(world, world_runs(world, "dc"));
	pass(world, 5000);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_SAVED_FOR_SHUTDOWN), 1);
	CU_ASSERT_EQUAL(world_vm(world, "dc")->phase, WIRE__VM__PHASE__STOPPING);
	world_guest_dies(world, "dc", WIRE__VM_REPORT__CAUSE__GUEST_SHUTDOWN);
	pass(world, 5000);
	CU_ASSERT_EQUAL(world_vm(world, "dc")->wanted, WIRE__VM__WANTED__RUNNING);
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/overdue_stop", { "mark", test_mark },
	  { "mark during a stop", test_mark_during_stop }, { "failed save", test_failed_save })
