/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that the cluster finds a failed fence device by itself, and trusts none without cause. */
#include "clusterd/control/protection.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "messages/surroundings.h"
#include "tests/trace/world_private.h"
#include "tests/unit/unit.h"
#include "tests/unit/volume_fixture.h"

enum { NODES = 3, MINUTE_MS = 60000 };

static struct world *begin(uint32_t level)
{
	struct world *world = world_new(NODES);

	world_raise_level(world, level);
	world_test_fences(world);
	world_settle(world, 0);
	return world;
}

static void pass(struct world *world, uint64_t ms)
{
	for (uint64_t end_ms = world_now(world) + ms; world_now(world) < end_ms;) {
		world_settle(world, 0);
		world_pass_time(world, world_now(world) + 1000);
	}
	world_settle(world, 0);
}

static const struct state *state_of(struct world *world)
{
	return core_state(world_core(world, 1));
}

static const Wire__FenceTarget *target_of(struct world *world, unsigned node)
{
	for (size_t i = 0; i < state_count(state_of(world), WIRE__TABLE__TABLE_FENCE); i++) {
		const Wire__Fence *fence = state_at(state_of(world), WIRE__TABLE__TABLE_FENCE, i);

		for (size_t t = 0; t < fence->n_targets; t++)
			if (fence->targets[t]->node == node)
				return fence->targets[t];
	}
	return NULL;
}

static unsigned count_failed(struct world *world)
{
	unsigned n = 0;

	for (unsigned node = 1; node <= NODES; node++)
		n += target_of(world, node)->failed_ms != 0;
	return n;
}

static unsigned count_unprotected(struct world *world)
{
	unsigned n = 0;

	for (unsigned node = 1; node <= NODES; node++)
		n += !node_answering_device(state_of(world), node);
	return n;
}

static size_t count_operations(struct world *world)
{
	return state_count(state_of(world), WIRE__TABLE__TABLE_OPERATION);
}

static unsigned last_tester(struct world *world, unsigned node)
{
	for (size_t i = count_operations(world); i-- > 0;) {
		const Wire__Operation *op =
			state_at(state_of(world), WIRE__TABLE__TABLE_OPERATION, i);

		if (op->kind == WIRE__OPERATION__KIND__FENCE_TEST && op->node == node)
			return op->to;
	}
	return 0;
}

/* One device with an outlet for each node takes the place of their BMCs. */
static struct world *begin_with_pdu(void)
{
	static const char *const bmcs[NODES] = { "bmc-n1", "bmc-n2", "bmc-n3" };
	struct world *world = begin(FEATURE_HALF_DEAD);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceRemove remove = WIRE__FENCE_REMOVE__INIT;
	Wire__FenceAdd add = WIRE__FENCE_ADD__INIT;
	Wire__Fence fence = WIRE__FENCE__INIT;
	Wire__FenceTarget outlets[NODES], *targets[NODES];

	command.body_case = WIRE__COMMAND__BODY_FENCE_REMOVE;
	command.fence_remove = &remove;
	for (unsigned i = 0; i < NODES; i++) {
		remove.name = (char *)bmcs[i];
		world_ask(world, 1, &command);
		wire__fence_target__init(&outlets[i]);
		outlets[i].node = i + 1;
		outlets[i].plug = (char *)bmcs[i];
		targets[i] = &outlets[i];
	}
	fence.name = (char *)"pdu";
	fence.agent = (char *)"fence_test";
	fence.targets = targets;
	fence.n_targets = NODES;
	add.fence = &fence;
	command.body_case = WIRE__COMMAND__BODY_FENCE_ADD;
	command.fence_add = &add;
	world_ask(world, 1, &command);
	CU_ASSERT_PTR_NOT_NULL_FATAL(target_of(world, NODES));
	return world;
}

static void test_death_and_repair(void)
{
	struct world *world = begin(FEATURE_HALF_DEAD);
	size_t before = count_operations(world);
	char why[JUDGE_WHY_SIZE];
	uint64_t index;

	pass(world, MINUTE_MS);
	index = state_index(state_of(world));
	pass(world, 5 * MINUTE_MS);
	CU_ASSERT_EQUAL(state_index(state_of(world)), index);
	world_fence_fails(world, "no route to host");
	pass(world, MINUTE_MS);
	CU_ASSERT_EQUAL(count_unprotected(world), NODES);
	protect_node(state_of(world), 2, why, sizeof(why));
	CU_ASSERT(message_is(why, MSG_PROTECT_SILENT));
	pass(world, 5 * MINUTE_MS);
	index = state_index(state_of(world));
	pass(world, 5 * MINUTE_MS);
	CU_ASSERT_EQUAL(state_index(state_of(world)), index);
	CU_ASSERT_EQUAL(count_failed(world), 0);
	world_fence_fails(world, NULL);
	pass(world, MINUTE_MS);
	CU_ASSERT_EQUAL(count_unprotected(world), 0);
	CU_ASSERT_EQUAL(count_operations(world), before);
	world_free(world);
}

/* Each break is too short for a third call. */
static void test_two_misses_are_forgiven(void)
{
	struct world *world = begin(FEATURE_HALF_DEAD);

	for (unsigned i = 0; i < 60; i++) {
		world_fence_fails(world, "timed out");
		pass(world, 1000);
		CU_ASSERT_EQUAL(count_unprotected(world), 0);
		world_fence_fails(world, NULL);
		pass(world, 6000);
	}
	world_free(world);
}

/* The second of two nodes votes only while it has a tested device. */
static void test_silence_costs_no_vote(void)
{
	struct world *world = world_new(2);

	world_raise_level(world, FEATURE_HALF_DEAD);
	world_test_fences(world);
	world_add_vm(world, "web", 512);
	volume_fixture_put(world, "web", 2);
	world_fence_fails(world, "no route to host");
	pass(world, 30 * MINUTE_MS);
	CU_ASSERT_PTR_NULL(node_answering_device(state_of(world), 2));
	CU_ASSERT_PTR_NOT_NULL(node_proving_device(state_of(world), 2));
	CU_ASSERT_EQUAL(state_cluster(state_of(world))->n_voters, 2);
	world_fence_fails(world, NULL);
	world_kill_node(world, 2);
	pass(world, MINUTE_MS);
	CU_ASSERT_EQUAL(world_runs(world, "web"), 1);
	world_free(world);
}

static void test_repair_outlasts_a_restart(void)
{
	struct world *world = begin(FEATURE_HALF_DEAD);

	world_fence_fails(world, "no route to host");
	pass(world, MINUTE_MS);
	world_stop_daemon(world, 2);
	pass(world, 1000);
	world_fence_fails(world, NULL);
	world_start_daemon(world, 2);
	pass(world, MINUTE_MS);
	CU_ASSERT_EQUAL(count_unprotected(world), 0);
	world_free(world);
}

/* The address of a dead BMC is given to that of another server. */
static void test_returns_as_wrong_machine(void)
{
	struct world *world = begin(FEATURE_HALF_DEAD);

	world_fence_fails(world, "no route to host");
	pass(world, MINUTE_MS);
	world_miswire(world, 2, true);
	world_fence_fails(world, NULL);
	pass(world, MINUTE_MS);
	CU_ASSERT(target_of(world, 2)->wrong_ms);
	CU_ASSERT_EQUAL(last_tester(world, 2), 3);
	world_free(world);
}

/* Any outlet may be the wrong one. */
static void test_outlets_take_turns(void)
{
	for (unsigned wrong = 1; wrong <= NODES; wrong++) {
		struct world *world = begin_with_pdu();

		world_miswire(world, wrong, true);
		pass(world, 2 * MINUTE_MS);
		CU_ASSERT(target_of(world, wrong)->wrong_ms);
		CU_ASSERT_EQUAL(count_failed(world), 1);
		world_free(world);
	}
}

static void test_off(void)
{
	struct world *world = begin(FEATURE_HALF_DEAD - 1);

	world_fence_fails(world, "no route to host");
	pass(world, 2 * MINUTE_MS);
	CU_ASSERT_EQUAL(count_unprotected(world), 0);
	world_raise_level(world, FEATURE_HALF_DEAD);
	world_set_cluster(world, "fence.check_s", "0");
	pass(world, 2 * MINUTE_MS);
	CU_ASSERT_EQUAL(count_unprotected(world), 0);
	world_free(world);
}

static void test_wrong_machine(void)
{
	struct world *world = begin(FEATURE_HALF_DEAD);

	world_miswire(world, 2, true);
	pass(world, MINUTE_MS);
	CU_ASSERT(target_of(world, 2)->wrong_ms);
	CU_ASSERT_EQUAL(count_failed(world), 1);
	world_free(world);
}

/* The device may tell the state, and lack the right to switch. */
static void fail_to_power_off(uint64_t after_ms)
{
	struct world *world = begin(FEATURE_HALF_DEAD);

	world_add_vm(world, "web", 512);
	volume_fixture_put(world, "web", 2);
	world_fence_fails(world, "insufficient privilege");
	pass(world, after_ms);
	world_kill_node(world, 2);
	pass(world, 20000);
	world_start_node(world, 2);
	pass(world, 2 * MINUTE_MS);
	world_fence_fails(world, NULL);
	pass(world, 5 * MINUTE_MS);
	CU_ASSERT_EQUAL(count_failed(world), 1);
	CU_ASSERT(target_of(world, 2)->failed_ms);
	world_free(world);
}

static void test_failed_power_off_stays(void)
{
	fail_to_power_off(0);
	fail_to_power_off(MINUTE_MS);
}

/* The leader, n1, learns of the new epoch later than n2, which has the device's answer. */
static void lose_node_during_test(unsigned steps_before_lag)
{
	struct world *world = begin(FEATURE_HALF_DEAD);
	Wire__FenceTest test = WIRE__FENCE_TEST__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;

	test.name = (char *)"bmc-n3";
	command.body_case = WIRE__COMMAND__BODY_FENCE_TEST;
	command.fence_test = &test;
	/* The device says "off" before Corosync misses the node. */
	world_miswire(world, 3, true);
	world_ask(world, 2, &command);
	while (!world->fences_n && world_step(world))
		continue;
	CU_ASSERT(world->fences_n);
	while (world->fences_n && world_step(world))
		continue;
	world_kill_node(world, 3);
	world_miswire(world, 3, false);
	for (unsigned step = 0; step < steps_before_lag; step++)
		world_step(world);
	world_lag(world, 1, 300);
	pass(world, MINUTE_MS);
	CU_ASSERT_FALSE(target_of(world, 3)->wrong_ms);
	world_free(world);
}

static void test_node_dies_during_test(void)
{
	for (unsigned steps = 0; steps < 30; steps++)
		lose_node_during_test(steps);
}

UNIT_MAIN("clusterd/core/fencing/device_check", { "death and repair", test_death_and_repair },
	  { "a repair outlasts a restart", test_repair_outlasts_a_restart },
	  { "two misses are forgiven", test_two_misses_are_forgiven },
	  { "silence costs no vote", test_silence_costs_no_vote },
	  { "it returns as a wrong machine", test_returns_as_wrong_machine },
	  { "outlets take turns", test_outlets_take_turns },
	  { "below level 4, or turned off", test_off }, { "a wrong machine", test_wrong_machine },
	  { "a failed power-off stays", test_failed_power_off_stays },
	  { "the node dies during a test", test_node_dies_during_test })
