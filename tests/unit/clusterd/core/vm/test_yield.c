/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests VMs that give way, in a whole cluster. A node has room for two VMs of LARGE_MIB. */
#include <stdlib.h>

#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/feature.h"
#include "messages/vm.h"
#include "messages/yield.h"
#include "tests/trace/world.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"

enum { LARGE_MIB = 1700 };

#define SET(vm, key, value) (world_set(world, vm, key, value), expect_accepted(world))

static void expect_accepted(struct world *world)
{
	CU_ASSERT_EQUAL(world_verdict(world)->code, WIRE__VERDICT__CODE__OK);
}

static void add_on(struct world *world, const char *vm, unsigned node, unsigned memory_mib,
		   bool yields)
{
	world_add_vm(world, vm, memory_mib);
	world_settle(world, 1000);
	if (world_runs(world, vm) != node)
		world_move(world, vm, node, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 1000);
	CU_ASSERT_EQUAL_FATAL(world_runs(world, vm), node);
	if (!yields)
		return;
	SET(vm, "priority", "low");
	SET(vm, "yield", "yes");
}

/* All three nodes are full: db and test1 on n1, web and test2 on n2, and two others on n3. */
static struct world *full_cluster(void)
{
	struct world *world = world_new(3);

	world_raise_level(world, feature_table.max);
	add_on(world, "db", 1, LARGE_MIB, false);
	add_on(world, "web", 2, LARGE_MIB, false);
	add_on(world, "mail", 3, LARGE_MIB, false);
	add_on(world, "test1", 1, LARGE_MIB, true);
	add_on(world, "test2", 2, LARGE_MIB, true);
	add_on(world, "files", 3, LARGE_MIB, false);
	world_settle(world, 20000);
	return world;
}

static void drain(struct world *world, const char *node, bool is_resumed)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeDrain begin = WIRE__NODE_DRAIN__INIT;
	Wire__NodeResume resume = WIRE__NODE_RESUME__INIT;

	begin.name = resume.name = (char *)node;
	resume.failback = true;
	command.body_case =
		is_resumed ? WIRE__COMMAND__BODY_NODE_RESUME : WIRE__COMMAND__BODY_NODE_DRAIN;
	if (is_resumed)
		command.node_resume = &resume;
	else
		command.node_drain = &begin;
	world_ask(world, 2, &command);
	expect_accepted(world);
	world_settle(world, 60000);
}

static bool is_saved(struct world *world, const char *vm)
{
	return world_vm(world, vm)->phase == WIRE__VM__PHASE__SAVED && world_vm(world, vm)->yielded;
}

static void test_level(void)
{
	struct world *world = world_new(3);

	world_raise_level(world, FEATURE_THIRD);
	world_add_vm(world, "test1", 64);
	world_set(world, "test1", "yield", "yes");
	CU_ASSERT_NOT_EQUAL(world_verdict(world)->code, WIRE__VERDICT__CODE__OK);
	world_raise_level(world, FEATURE_YIELD);
	SET("test1", "yield", "yes");
	CU_ASSERT(message_is(world_verdict(world)->text, MSG_YIELD_NOT_LOW));
	world_free(world);
}

static void test_failover(void)
{
	struct world *world = full_cluster();

	world_kill_node(world, 1);
	world_settle(world, 700000);
	CU_ASSERT_EQUAL(world_runs(world, "db"), 2);
	CU_ASSERT(!world_runs(world, "test1") && !world_runs(world, "test2"));
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_YIELD_STOPS, "vm=db", "node=n2"), 1);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_YIELD_FORCED), 0);

	world_start_node(world, 1);
	world_settle(world, 60000);
	CU_ASSERT(world_runs(world, "test1") == 1 && world_runs(world, "test2") == 1);
	CU_ASSERT_PTR_NULL(world_vm(world, "test2")->yielded);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_YIELD_STOPS), 1);
	world_free(world);
}

static void test_needed_vm_stays(void)
{
	static const char *const needs[][3] = { { "web", "after", "test2" },
						{ "web", "together", "t" },
						{ "db", "after", "test2" } };

	for (size_t i = 0; i < ARRAY_SIZE(needs); i++) {
		struct world *world = full_cluster();

		SET("test2", "together", "t");
		SET("db", "yield", "yes");
		SET(needs[i][0], needs[i][1], needs[i][2]);
		world_kill_node(world, 1);
		world_settle(world, 120000);
		CU_ASSERT(!world_runs(world, "db") && world_runs(world, "test2") == 2);

		SET(needs[i][0], needs[i][1], "");
		world_settle(world, 60000);
		CU_ASSERT(world_runs(world, "db") == 2 && !world_runs(world, "test2"));
		world_free(world);
	}
}

static void test_slow_guest_is_powered_off(void)
{
	struct world *world = full_cluster();
	const Wire__Incident *incident;
	uint64_t since_ms;

	SET("test2", "os", "windows");
	world_fail_stops(world, "");
	world_kill_node(world, 1);
	while (world_vm(world, "test2")->phase != WIRE__VM__PHASE__STOPPING)
		world_tick(world);
	since_ms = world_now(world);
	while (!world_runs(world, "db") && world_now(world) < since_ms + 100000)
		world_tick(world);
	CU_ASSERT(world_now(world) >= since_ms + 30000 && world_now(world) < since_ms + 33000);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_YIELD_FORCED), 1);
	incident = incident_of(core_state(world_core(world, 2)), 1);
	CU_ASSERT_EQUAL_FATAL(incident->n_yielders, 1);
	CU_ASSERT_STRING_EQUAL(incident->yielders[0]->name, "test2");
	CU_ASSERT(incident->yielders[0]->forced && incident->yielders[0]->off_ms >= 30000);
	world_free(world);
}

/* Each pause between the tries of db would have let test2 back in. */
static void test_failing_start(void)
{
	struct world *world = full_cluster();

	world_fail_only(world, "db");
	world_fail_starts(world, 2, "it fails");
	world_kill_node(world, 1);
	world_settle(world, 200000);
	CU_ASSERT(world_vm(world, "db")->tries > 1);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_YIELD_STOPS), 1);
	world_free(world);
}

static void test_start_by_hand(void)
{
	struct world *world = full_cluster();

	world_add_vm(world, "new", LARGE_MIB);
	world_settle(world, 60000);
	CU_ASSERT(world_runs(world, "new"));
	CU_ASSERT(!world_runs(world, "test1") != !world_runs(world, "test2"));
	world_want(world, "new", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 60000);
	CU_ASSERT(world_runs(world, "test1") && world_runs(world, "test2"));
	world_free(world);
}

static void test_drain_saves(void)
{
	struct world *world = full_cluster();

	drain(world, "n1", false);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_DRAINED), 1);
	CU_ASSERT_EQUAL(world_runs(world, "db"), 2);
	CU_ASSERT(is_saved(world, "test1") && is_saved(world, "test2"));
	CU_ASSERT(world_last_save(world, 2)->save->checks);

	drain(world, "n1", true);
	CU_ASSERT(world_runs(world, "db") == 1 && world_runs(world, "test1") == 1);
	CU_ASSERT_EQUAL(world_runs(world, "test2"), 2);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_YIELD_SAVED), 2);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_YIELD_STOPS), 0);
	world_free(world);
}

static void test_drain_migrates(void)
{
	struct world *world = world_new(3);

	world_raise_level(world, feature_table.max);
	add_on(world, "db", 1, 3000, false);
	add_on(world, "test2", 2, LARGE_MIB, true);
	add_on(world, "mail", 3, LARGE_MIB, false);
	drain(world, "n1", false);
	CU_ASSERT(world_runs(world, "db") == 2 && world_runs(world, "test2") == 3);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_YIELD_SAVED), 0);
	world_free(world);
}

static void test_failed_save_ends_the_drain(void)
{
	struct world *world = full_cluster();

	world_fail_saves(world, "the volume is full");
	drain(world, "n1", false);
	world_settle(world, 200000);
	CU_ASSERT_PTR_NULL(state_node(core_state(world_core(world, 2)), 1)->drain);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_DRAINED), 0);
	CU_ASSERT(world_runs(world, "db") == 1 && world_runs(world, "test1") == 1);
	CU_ASSERT(world_runs(world, "test2") == 2 && !world_vm(world, "test2")->yielded);
	world_free(world);
}

static unsigned count_on(struct world *world, unsigned node)
{
	static const char *const all[] = { "db", "web", "mail", "test1", "test2", "files", "new" };
	unsigned n = 0;

	for (size_t i = 0; i < ARRAY_SIZE(all); i++)
		n += world_vm(world, all[i]) && world_runs(world, all[i]) == node;
	return n;
}

/* The node has room for only one of the two saved VMs. */
static void test_saved_return_one_by_one(void)
{
	struct world *world = full_cluster();

	drain(world, "n1", false);
	world_add_vm(world, "new", LARGE_MIB);
	SET("db", "owners", "n2");
	world_settle(world, 10000);
	drain(world, "n1", true);
	CU_ASSERT(world_runs(world, "new") == 1 && count_on(world, 1) == 2);
	CU_ASSERT(is_saved(world, "test1") != is_saved(world, "test2"));
	world_free(world);
}

static bool is_saving(struct world *world, const char *vm)
{
	return world_vm(world, vm)->phase == WIRE__VM__PHASE__SAVING;
}

/* The save of a quick migration begins, and hangs. */
static void begin_saving(struct world *world, const char *vm, unsigned from, unsigned to)
{
	world_hang_libvirt(world, from, true);
	world_move(world, vm, to, WIRE__VM_MOVE__HOW__QUICK);
	expect_accepted(world);
	while (!is_saving(world, vm) && world_step(world))
		continue;
	CU_ASSERT_FATAL(is_saving(world, vm));
}

static void test_quick_migration_keeps_its_room(void)
{
	struct world *world = full_cluster();

	world_want(world, "files", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 10000);
	SET("files", "priority", "low");
	SET("files", "yield", "yes");
	SET("files", "prefer", "n3");
	begin_saving(world, "db", 1, 3);
	world_want(world, "files", WIRE__VM__WANTED__RUNNING);
	while (world_step(world))
		continue;
	CU_ASSERT(is_saving(world, "db") && !world_runs(world, "files"));
	world_hang_libvirt(world, 1, false);
	world_settle(world, 20000);
	CU_ASSERT(world_runs(world, "db") == 3 && world_runs(world, "files") == 1);
	world_free(world);
}

/* How many VMs would give way to a start of db. */
static size_t count_victims(struct world *world)
{
	const struct state *state = core_state(world_core(world, 1));
	const Wire__Vm *db = state_vm_named(state, "db");
	struct place_yielding yielding = { 0 };
	struct placement_request place;

	place_vms(state, NULL, 7, &db, 1, NULL, NULL, NULL, &place, &yielding);
	free(yielding.vms);
	return yielding.n;
}

static void test_busy_vm_is_passed_over(void)
{
	struct world *world = full_cluster();

	world_want(world, "db", WIRE__VM__WANTED__STOPPED);
	world_want(world, "test2", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 10000);
	SET("db", "owners", "n2");
	SET("test2", "owners", "n2");
	world_want(world, "test2", WIRE__VM__WANTED__RUNNING);
	while (state_vm_named(core_state(world_core(world, 1)), "test2")->owner == 0)
		world_tick(world);
	CU_ASSERT_EQUAL(world_vm(world, "test2")->phase, WIRE__VM__PHASE__STARTING);
	CU_ASSERT_EQUAL(count_victims(world), 0);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(count_victims(world), 1);
	world_free(world);
}

static void test_no_needless_power_off(void)
{
	for (int is_unset = 0; is_unset < 2; is_unset++) {
		struct world *world = full_cluster();

		SET("test2", "os", "windows");
		world_fail_stops(world, "");
		world_kill_node(world, 1);
		while (world_vm(world, "test2")->phase != WIRE__VM__PHASE__STOPPING)
			world_tick(world);
		if (is_unset)
			SET("test2", "yield", "no");
		else
			world_want(world, "db", WIRE__VM__WANTED__STOPPED);
		world_settle(world, 60000);
		CU_ASSERT_EQUAL(world_events(world, 2, MSG_YIELD_FORCED), 0);
		world_free(world);
	}
}

static void ask(struct world *world, Wire__Command *command)
{
	world_ask(world, 2, command);
	expect_accepted(world);
}

static void test_late_failback(void)
{
	struct world *world = full_cluster();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeResume resume = WIRE__NODE_RESUME__INIT;

	drain(world, "n1", false);
	resume.name = (char *)"n1";
	command.body_case = WIRE__COMMAND__BODY_NODE_RESUME;
	command.node_resume = &resume;
	ask(world, &command);
	world_settle(world, 60000);
	CU_ASSERT(world_runs(world, "test1") == 1 && world_runs(world, "test2") == 1);
	resume.failback = true;
	ask(world, &command);
	CU_ASSERT(message_is(world_verdict(world)->text, MSG_YIELD_BLOCKS_FAILBACK));
	world_free(world);
}

/* All are saved at once, and one of their nodes takes no VM afterwards. */
static void restart_without(struct world *world, const char *node)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__ClusterStop stop = WIRE__CLUSTER_STOP__INIT;
	Wire__ClusterStart start = WIRE__CLUSTER_START__INIT;

	stop.save = true;
	command.body_case = WIRE__COMMAND__BODY_CLUSTER_STOP;
	command.cluster_stop = &stop;
	ask(world, &command);
	world_settle(world, 60000);
	drain(world, node, false);
	command.body_case = WIRE__COMMAND__BODY_CLUSTER_START;
	command.cluster_start = &start;
	ask(world, &command);
	world_settle(world, 60000);
}

static void test_restores_share_no_room(void)
{
	struct world *world = full_cluster();

	restart_without(world, "n1");
	CU_ASSERT(count_on(world, 2) == 2 && count_on(world, 3) == 2);
	world_free(world);
}

/* Both VMs of n3 choose the same node at first, and files is younger than those that yield. */
static void test_important_are_restored_first(void)
{
	struct world *world = full_cluster();

	restart_without(world, "n3");
	CU_ASSERT(world_runs(world, "db") && world_runs(world, "web"));
	CU_ASSERT(world_runs(world, "mail") && world_runs(world, "files"));
	CU_ASSERT(!world_runs(world, "test1") && !world_runs(world, "test2"));
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/yield", { "the level", test_level }, { "a failover", test_failover },
	  { "a VM that is needed stays", test_needed_vm_stays },
	  { "a slow guest is powered off", test_slow_guest_is_powered_off },
	  { "a start that fails", test_failing_start }, { "a start by hand", test_start_by_hand },
	  { "a drain saves", test_drain_saves }, { "a drain migrates", test_drain_migrates },
	  { "a failed save ends the drain", test_failed_save_ends_the_drain },
	  { "saved VMs return one by one", test_saved_return_one_by_one },
	  { "a quick migration keeps its room", test_quick_migration_keeps_its_room },
	  { "a busy VM is passed over", test_busy_vm_is_passed_over },
	  { "no needless power-off", test_no_needless_power_off },
	  { "a late failback", test_late_failback },
	  { "restores share no room", test_restores_share_no_room },
	  { "important VMs are restored first", test_important_are_restored_first })
