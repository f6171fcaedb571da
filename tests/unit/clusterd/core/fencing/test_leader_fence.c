/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests fencing by the leader: which node is powered off, what proves a death, and refusals. */
#include <stdio.h>
#include <string.h>

#include "clusterd/core/state/feature.h"
#include "messages/cluster.h"
#include "messages/fence.h"
#include "messages/vm.h"
#include "tests/trace/world.h"
#include "tests/unit/said.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"

/* Why a node is not fenced is said once, whichever leader said it, and whatever got lost. */
static void test_held_back(void)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceRemove remove = WIRE__FENCE_REMOVE__INIT;

	remove.name = (char *)"bmc-n5";
	command.body_case = WIRE__COMMAND__BODY_FENCE_REMOVE;
	command.fence_remove = &remove;
	for (unsigned steps = 0; steps < 80; steps += 2) {
		struct world *world = world_new(5);

		for (unsigned i = 0; i < 5; i++)
			world_add_vm(world, (const char *[]){ "a", "b", "c", "d", "e" }[i], 512);
		world_settle(world, 5000);
		world_ask(world, 2, &command);
		world_kill_node(world, 5);
		for (unsigned i = 0; i < steps; i++)
			if (!world_step(world))
				world_settle(world, 100);
		world_kill_daemon(world, 1);
		world_settle(world, 2000);
		world_start_daemon(world, 1);
		world_settle(world, 100000);
		CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_HELD_NO_DEVICE), 1);
		CU_ASSERT_PTR_NOT_NULL(strstr(
			state_node(core_state(world_core(world, 1)), 5)->held_back, "no fence"));
		world_start_node(world, 5);
		world_settle(world, 5000);
		CU_ASSERT_STRING_EQUAL(state_node(core_state(world_core(world, 1)), 5)->held_back,
				       "");
		world_free(world);
	}
}

static void set(struct world *world, const char *name, const char *value)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__SettingSet body = WIRE__SETTING_SET__INIT;

	body.name = (char *)name;
	body.value = (char *)value;
	command.body_case = WIRE__COMMAND__BODY_SETTING_SET;
	command.setting_set = &body;
	world_ask(world, 1, &command);
}

/* Beyond the budget no node is powered off; the reason is shown, and a higher budget resumes it. */
static void test_budget(void)
{
	struct world *world = world_new(3);
	const Wire__Node *node;

	for (unsigned i = 0; i < 3; i++)
		world_add_vm(world, (const char *[]){ "a", "b", "c" }[i], 512);
	world_settle(world, 5000);
	set(world, "fence.budget", "0");
	world_story(world);
	world_split(world, 1 << 2);
	world_settle(world, 20000);
	TRACE_EXPECT(world, "");
	node = state_node(core_state(world_core(world, 1)), 3);
	CU_ASSERT_EQUAL(node->state, WIRE__NODE__STATE__LOST);
	CU_ASSERT_PTR_NOT_NULL(strstr(node->held_back, "not powered off: fence.budget is 0, so "
						       "its device is only asked"));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_BUDGET_ZERO), 1);
	world_settle(world, 300000);
	world_story(world);
	/* However long the pauses between the questions are by now. */
	set(world, "fence.budget", "1");
	world_settle(world, 3000);
	TRACE_EXPECT(world, "power of n3 off, by n2\nn1: c starts\n");
	node = state_node(core_state(world_core(world, 1)), 3);
	CU_ASSERT_EQUAL(node->state, WIRE__NODE__STATE__OFF);
	CU_ASSERT_STRING_EQUAL(node->held_back, "");
	world_free(world);
}

/* The VM runs on that node, and what led there is told. */
static void have_on(struct world *world, const char *vm, unsigned node)
{
	world_add_vm(world, vm, 512);
	world_settle(world, 5000);
	if (world_runs(world, vm) != node)
		world_move(world, vm, node, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 5000);
	CU_ASSERT(world_has(world, vm, node));
	world_story(world);
}

/* The first order to cut a node's power; NULL: there was none. */
static const Wire__Operation *power_off_of(struct world *world, uint32_t node)
{
	const struct state *state = core_state(world_core(world, 1));

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->kind == WIRE__OPERATION__KIND__FENCE && op->node == node &&
		    !op->status_only)
			return op;
	}
	return NULL;
}

/*
 * One that waits for the budget is told how much of it is used and when the next is free, and
 * is powered off then, neither before nor after the pause of the questions to its device.
 */
static void test_budget_frees(void)
{
	struct world *world = world_new(5);
	const Wire__Operation *first, *second;
	uint64_t end_ms, day_s;
	char next[100];

	set(world, "fence.budget", "1");
	have_on(world, "a", 4);
	have_on(world, "b", 5);
	world_kill_node(world, 4);
	world_settle(world, 20000);
	first = power_off_of(world, 4);
	CU_ASSERT_PTR_NOT_NULL_FATAL(first);
	end_ms = first->clock_ms + 600000;
	day_s = (first->begun_ms + 600000) / 1000 % 86400;
	snprintf(next, sizeof(next), "1 of 1 power-offs that fence.budget allows in 600 s are used "
		 "(the next one is free at %02u:%02u:%02u UTC)", (unsigned)(day_s / 3600),
		 (unsigned)(day_s / 60 % 60), (unsigned)(day_s % 60));
	world_split(world, 1 << 4);
	world_settle(world, 500000);
	CU_ASSERT_EQUAL(state_node(core_state(world_core(world, 1)), 5)->state,
			WIRE__NODE__STATE__LOST);
	CU_ASSERT_PTR_NOT_NULL(strstr(state_node(core_state(world_core(world, 1)), 5)->held_back,
				      next));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_BUDGET_USED), 1);
	world_settle(world, 120000);
	second = power_off_of(world, 5);
	CU_ASSERT_PTR_NOT_NULL_FATAL(second);
	CU_ASSERT(second->clock_ms >= end_ms && second->clock_ms < end_ms + 2000);
	world_free(world);
}

/* A test of a device ends, even if the node that was to carry it out is gone for good. */
static void test_fence_test(void)
{
	struct world *world = world_new(3);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceTest test = WIRE__FENCE_TEST__INIT;
	const struct state *state;
	const Wire__Operation *op;

	test.name = (char *)"bmc-n1";
	command.body_case = WIRE__COMMAND__BODY_FENCE_TEST;
	command.fence_test = &test;
	world_ask(world, 3, &command);
	world_kill_daemon(world, 3);
	world_settle(world, 20000);
	state = core_state(world_core(world, 1));
	op = state_at(state, WIRE__TABLE__TABLE_OPERATION,
		      state_count(state, WIRE__TABLE__TABLE_OPERATION) - 1);
	CU_ASSERT_EQUAL(op->kind, WIRE__OPERATION__KIND__FENCE_TEST);
	CU_ASSERT_EQUAL(op->outcome, WIRE__OPERATION__OUTCOME__FAILED);
	world_free(world);
}

/* One that fails and is repeated anyway says nothing of the device yet. */
static void test_fence_test_first(void)
{
	struct world *world = world_new(3);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceTest test = WIRE__FENCE_TEST__INIT;

	test.name = (char *)"bmc-n1";
	test.executor = 2;
	test.first = true;
	command.body_case = WIRE__COMMAND__BODY_FENCE_TEST;
	command.fence_test = &test;
	world_ask(world, 2, &command);
	world_settle(world, 5000);
	world_fence_fails(world, "busy");
	for (size_t failures = 0; failures < 2; failures++) {
		const struct state *state = core_state(world_core(world, 2));
		const Wire__Operation *op;

		world_ask(world, 2, &command);
		world_settle(world, 30000);
		op = state_at(state, WIRE__TABLE__TABLE_OPERATION,
			      state_count(state, WIRE__TABLE__TABLE_OPERATION) - 1);
		CU_ASSERT_EQUAL(op->outcome, WIRE__OPERATION__OUTCOME__FAILED);
		CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_TEST_BAD, "node=n1"), failures);
		CU_ASSERT_EQUAL(state_fence_named(state, "bmc-n1")->tested_ms == 0, failures);
		test.first = false;
	}
	world_free(world);
}

/* A node's answer from its own device says nothing about the node that is to fence it. */
static void test_fence_test_from_another(void)
{
	struct world *world = world_new(2);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceTest test = WIRE__FENCE_TEST__INIT;
	const struct state *state = core_state(world_core(world, 1));
	const Wire__Operation *op;

	test.name = (char *)"bmc-n1";
	command.body_case = WIRE__COMMAND__BODY_FENCE_TEST;
	command.fence_test = &test;
	CU_ASSERT_STRING_EQUAL(world_ask(world, 1, &command), "");
	op = state_at(state, WIRE__TABLE__TABLE_OPERATION,
		      state_count(state, WIRE__TABLE__TABLE_OPERATION) - 1);
	CU_ASSERT_EQUAL(op->kind, WIRE__OPERATION__KIND__FENCE_TEST);
	CU_ASSERT_EQUAL(op->to, 2);
	world_settle(world, 1000);
	world_kill_node(world, 2);
	world_settle(world, 60000);
	CU_ASSERT_PTR_NOT_NULL(strstr(world_ask(world, 1, &command), "no other one is here"));
	world_free(world);
}

/* Whether each node reaches it is known only if that one asks which was named. */
static void test_fence_test_from_named(void)
{
	struct world *world = world_new(3);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceTest test = WIRE__FENCE_TEST__INIT;
	const struct state *state = core_state(world_core(world, 2));

	test.name = (char *)"bmc-n1";
	command.body_case = WIRE__COMMAND__BODY_FENCE_TEST;
	command.fence_test = &test;
	for (test.executor = 2; test.executor <= 3; test.executor++) {
		const Wire__Operation *op;

		CU_ASSERT_STRING_EQUAL(world_ask(world, 2, &command), "");
		op = state_at(state, WIRE__TABLE__TABLE_OPERATION,
			      state_count(state, WIRE__TABLE__TABLE_OPERATION) - 1);
		CU_ASSERT_EQUAL(op->to, test.executor);
		world_settle(world, 1000);
	}
	world_free(world);
}

/* A call that is under way; NULL if there is none. */
static const Wire__Operation *call_under_way(struct world *world)
{
	const struct state *state = core_state(world_core(world, 1));

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (op->kind == WIRE__OPERATION__KIND__FENCE &&
		    op->outcome == WIRE__OPERATION__OUTCOME__RUNNING)
			return op;
	}
	return NULL;
}

static void add_pdu(struct world *world, uint32_t node)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceAdd add = WIRE__FENCE_ADD__INIT;
	Wire__Fence fence = WIRE__FENCE__INIT;
	Wire__FenceTarget target = WIRE__FENCE_TARGET__INIT, *targets = &target;

	target.node = node;
	target.plug = (char *)"7";
	fence.name = (char *)"pdu";
	fence.agent = (char *)"fence_pdu";
	fence.targets = &targets;
	fence.n_targets = 1;
	add.fence = &fence;
	command.body_case = WIRE__COMMAND__BODY_FENCE_ADD;
	command.fence_add = &add;
	CU_ASSERT_STRING_EQUAL(world_ask(world, 1, &command), "");
}

/* The BMC may be reachable from one node alone, and the PDU from the other: each is to try each. */
static void test_each_device_from_each_node(void)
{
	struct world *world = world_new(3);
	unsigned pairs = 0;

	add_pdu(world, 3);
	have_on(world, "a", 3);
	world_fence_fails(world, "no route to host");
	world_kill_node(world, 3);
	for (uint64_t end_ms = world_now(world) + 600 * 1000; world_now(world) < end_ms;) {
		const Wire__Operation *op = call_under_way(world);
		const Wire__Fence *pdu = state_fence_named(core_state(world_core(world, 1)), "pdu");

		if (op)
			pairs |= 1u << (op->to - 1 + (op->device == pdu->id ? 2 : 0));
		world_tick(world);
	}
	CU_ASSERT_EQUAL(pairs, 0xf);
	world_free(world);
}

/*
 * n1 was to fence n3 and went down before it did; n3 booted by itself and was up again. Much later
 * clusterd and Corosync are stopped on n3, guests run on there, and n1 is repaired: the order that
 * it finds in the log is about an incarnation of n3 that is long over.
 */
static void test_order_of_an_earlier_life(void)
{
	struct world *world = world_new(3);

	have_on(world, "a", 3);
	world_kill_node(world, 3);
	while (!call_under_way(world))
		world_tick(world);
	CU_ASSERT_EQUAL(call_under_way(world)->to, 1);
	world_kill_node(world, 1);
	world_start_node(world, 3);
	world_settle(world, 3600 * 1000);
	CU_ASSERT_EQUAL(state_node(core_state(world_core(world, 2)), 3)->state,
			WIRE__NODE__STATE__UP);
	if (world_runs(world, "a") != 3)
		world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 20000);
	CU_ASSERT(world_has(world, "a", 3));
	world_stop_daemon(world, 3);
	world_settle(world, 2000);
	world_split(world, 1 << 2);
	world_story(world);
	world_start_node(world, 1);
	world_settle(world, 20000);
	TRACE_EXPECT(world, "");
	CU_ASSERT_EQUAL(world_runs(world, "a"), 3);
	world_free(world);
}

static void test_device(struct world *world, const char *name)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceTest test = WIRE__FENCE_TEST__INIT;

	test.name = (char *)name;
	command.body_case = WIRE__COMMAND__BODY_FENCE_TEST;
	command.fence_test = &test;
	world_ask(world, 1, &command);
	world_settle(world, 1000);
}

/* A device that reports off while the node is up switches another machine: it proves nothing. */
static void test_another_machine(void)
{
	struct world *world = world_new(3);
	const struct state *state = core_state(world_core(world, 1));

	have_on(world, "a", 3);
	world_miswire(world, 3, true);
	test_device(world, "bmc-n3");
	CU_ASSERT_EQUAL(state_fence_named(state, "bmc-n3")->tested_ms, 0);
	CU_ASSERT_STRING_EQUAL(state_fence_named(state, "bmc-n3")->test_result,
			       "it called n3 off while that was up: it switches another machine");
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_TEST_BAD, "device=bmc-n3", "node=n3"), 1);
	world_settle(world, 120000);
	world_split(world, 1 << 2);
	world_settle(world, 300000);
	TRACE_EXPECT(world, "");
	CU_ASSERT_PTR_NOT_NULL(
		strstr(state_node(state, 3)->held_back, "its device bmc-n3 switches another"));
	/* It is back, and the plug is put right. */
	world_split(world, 0);
	world_settle(world, 20000);
	world_miswire(world, 3, false);
	test_device(world, "bmc-n3");
	CU_ASSERT_NOT_EQUAL(state_fence_named(state, "bmc-n3")->tested_ms, 0);
	world_story(world);
	world_split(world, 1 << 2);
	world_settle(world, 20000);
	CU_ASSERT_PTR_NOT_NULL(strstr(world_story(world), "power of n3 off"));
	world_free(world);
}

/* n1 is cut off with a guest; n2 was told to power it off, and its device has not acted yet. */
static uint64_t begin_to_fence(struct world *world)
{
	const struct state *state = core_state(world_core(world, 2));
	const Wire__Operation *op = NULL;
	size_t n;

	world_add_vm(world, "a", 512);
	world_settle(world, 2000);
	CU_ASSERT_EQUAL_FATAL(world_runs(world, "a"), 1);
	world_split(world, 1);
	world_story(world);
	while (!op || op->kind != WIRE__OPERATION__KIND__FENCE) {
		if (!world_step(world))
			world_settle(world, 1);
		n = state_count(state, WIRE__TABLE__TABLE_OPERATION);
		op = n ? state_at(state, WIRE__TABLE__TABLE_OPERATION, n - 1) : NULL;
	}
	CU_ASSERT_EQUAL_FATAL(op->outcome, WIRE__OPERATION__OUTCOME__RUNNING);
	CU_ASSERT_EQUAL_FATAL(op->to, 2);
	TRACE_EXPECT(world, "");
	return op->id;
}

/* A node that loses its majority powers off no other node: the others decide now. */
static void test_fence_cut_off(void)
{
	struct world *world = world_new(3);

	begin_to_fence(world);
	world_split(world, 1 << 1);
	TRACE_EXPECT(world, "n2 gives up fencing n1\n");
	world_settle(world, 2000);
	world_split(world, 0);
	world_settle(world, 20000);
	TRACE_EXPECT(world, "");
	CU_ASSERT_TRUE(world_has(world, "a", 1));
	world_free(world);
}

/* A new ring of the same nodes, as after a lost token, does not interrupt a power-off. */
static void test_fence_again(void)
{
	struct world *world = world_new(3);

	begin_to_fence(world);
	world_split(world, 1);
	world_settle(world, 20000);
	TRACE_EXPECT(world, "power of n1 off, by n2\nn2: a starts\n");
	world_free(world);
}

/*
 * An answer that could not be reported for an hour says nothing about now: n1 is asked for again.
 */
static void test_old_answer(void)
{
	struct world *world = world_new(3);

	begin_to_fence(world);
	while (!strstr(world_story(world), "power of n1 off"))
		CU_ASSERT_FATAL(world_step(world));
	world_scatter(world);
	world_settle(world, 3600 * 1000);
	world_story(world);
	world_start_node(world, 1);
	world_kill_daemon(world, 1);
	world_split(world, 1);
	world_settle(world, 20000);
	TRACE_EXPECT(world, "power of n1 off, by n2\nn2: a starts\n");
	world_free(world);
}

/* An operation that another node ended is over for its executor, too, within an epoch. */
static void test_fence_is_over(void)
{
	struct world *world = world_new(3);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceResult result = WIRE__FENCE_RESULT__INIT;
	const char *end;

	result.op = begin_to_fence(world);
	result.text = (char *)"buried";
	command.body_case = WIRE__COMMAND__BODY_FENCE_RESULT;
	command.fence_result = &result;
	world_ask(world, 3, &command);
	end = world_story(world);
	CU_ASSERT_EQUAL(strncmp(end, "n2 gives up fencing n1\n", 23), 0);
	world_settle(world, 20000);
	CU_ASSERT_TRUE(world_has(world, "a", 2));
	world_free(world);
}

/* Nor does one act that is leaving. */
static void test_fence_leaves(void)
{
	struct world *world = world_new(3);
	const char *story;

	begin_to_fence(world);
	world_stop_daemon(world, 2);
	story = world_story(world);
	CU_ASSERT_EQUAL(strncmp(story, "n2 gives up fencing n1\n", 23), 0);
	CU_ASSERT_PTR_NULL(strstr(story, "power of"));
	world_free(world);
}

/* An unmanaged guest would not be started elsewhere: its node keeps its power. */
static void test_unmanaged_is_left_alone(void)
{
	struct world *world = world_new(3);

	have_on(world, "a", 3);
	world_set(world, "a", "managed", "no");
	world_settle(world, 2000);
	world_split(world, 1 << 2);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 3);
	world_free(world);
}

/* Finds the first event with this text; 0: there is none. */
static uint64_t first_event(struct world *world, const char *const *any)
{
	const struct state *state = core_state(world_core(world, 1));

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_EVENT); i++) {
		const Wire__Event *event = state_at(state, WIRE__TABLE__TABLE_EVENT, i);

		if (said_has_any(event->text, any))
			return event->id;
	}
	return 0;
}

/* It is set managed=no while the order to cut its node's power is on its way. */
static void test_unmanaged_meanwhile(void)
{
	unsigned crossed = 0;

	for (unsigned steps = 0; steps < 120; steps++) {
		struct world *world = world_new(3);
		uint64_t fenced, unmanaged;

		have_on(world, "a", 3);
		world_split(world, 1 << 2);
		for (unsigned i = 0; i < steps; i++)
			if (!world_step(world))
				world_tick(world);
		world_set(world, "a", "managed", "no");
		world_settle(world, 60000);
		fenced = first_event(world,
				     SAID(MSG_FENCE_BEGUN, MSG_FENCE_SPARED,
					  MSG_NODE_BEING_FENCED));
		unmanaged = first_event(world,
					SAID(MSG_VM_SETTING_CHANGED, "key=managed", "value=no"));
		CU_ASSERT_NOT_EQUAL(unmanaged, 0);
		if (fenced && unmanaged < fenced) {
			crossed++;
			CU_ASSERT_EQUAL(world_runs(world, "a"), 3);
		}
		world_free(world);
	}
	CU_ASSERT(crossed > 0);
}

/* Half of the nodes are dead: none is powered off, but their devices say that they are off. */
static void test_half_is_off(void)
{
	struct world *world = world_new(4);

	have_on(world, "a", 3);
	world_kill_node(world, 3);
	world_kill_node(world, 4);
	world_settle(world, 3600 * 1000);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "a"), 0);
	CU_ASSERT_EQUAL(world_events_any(world, 1, MSG_FENCE_BEGUN, MSG_FENCE_SPARED,
					 MSG_NODE_BEING_FENCED),
			0);
	world_free(world);
}

/* Where in the story this is, from its beginning; the end of it if it is not there. */
static size_t when(const char *story, const char *what)
{
	const char *at = strstr(story, what);

	return at ? (size_t)(at - story) : strlen(story);
}

/*
 * The devices of n4 and n5 are swapped, and n4 is cut off and runs on. Its device switches n5 off,
 * and says off: that is no proof before n4 is off as well, by the device of n5.
 */
static void test_swapped(void)
{
	struct world *world = world_new(5);
	const char *story;

	have_on(world, "a", 4);
	world_plug(world, 4, 5);
	world_plug(world, 5, 4);
	world_split(world, 1 << 3);
	world_settle(world, 60000);
	story = world_story(world);
	CU_ASSERT(when(story, "power of n5 off") < when(story, "power of n4 off"));
	CU_ASSERT(when(story, "power of n4 off") < when(story, "a starts"));
	CU_ASSERT(when(story, "a starts") < strlen(story));
	world_free(world);
}

static void raise_level(struct world *world)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FeatureRaise raise = WIRE__FEATURE_RAISE__INIT;

	raise.level = FEATURE_SECOND;
	command.body_case = WIRE__COMMAND__BODY_FEATURE_RAISE;
	command.feature_raise = &raise;
	world_ask(world, 2, &command);
	CU_ASSERT_EQUAL(world_verdict(world)->code, WIRE__VERDICT__CODE__OK);
}

/*
 * The device of n4 is that of n5, too. Both say off, and n4 runs on. n5 is switched off once,
 * however often it is switched on again.
 */
static void check_same_machine(bool with_messages)
{
	struct world *world = world_new(5);
	const struct state *state = core_state(world_core(world, 1));

	if (with_messages)
		raise_level(world);
	have_on(world, "a", 4);
	world_plug(world, 4, 5);
	world_split(world, 1 << 3);
	world_settle(world, 600000);
	CU_ASSERT_PTR_NOT_NULL(strstr(world_story(world), "power of n5 off"));
	CU_ASSERT_EQUAL(state_node(state, 4)->state, WIRE__NODE__STATE__LOST);
	CU_ASSERT(said_is(state_node(state, 4)->held_back, MSG_FENCE_HELD_MISFIRE,
			  with_messages ? "device=bmc-n4 hit=n5 node=n4" : NULL));
	world_start_node(world, 5);
	world_settle(world, 600000);
	CU_ASSERT_EQUAL(state_node(state, 5)->state, WIRE__NODE__STATE__UP);
	CU_ASSERT_PTR_NULL(strstr(world_story(world), "power of"));
	world_split(world, 0);
	world_settle(world, 20000);
	CU_ASSERT(world_has(world, "a", 4));
	world_free(world);
}

static void test_same_machine(void)
{
	check_same_machine(false);
	check_same_machine(true);
}

/* n5 is cut off itself when n4 is switched off: once it is off as well, nothing is in doubt. */
static void test_both_are_lost(void)
{
	struct world *world = world_new(5);

	have_on(world, "a", 4);
	world_split(world, 1 << 3);
	CU_ASSERT_FATAL(world_until(world, "power of n4 off"));
	world_split(world, 1 << 3 | 1 << 4);
	world_settle(world, 30000);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "a"), 0);
	world_free(world);
}

UNIT_MAIN("clusterd/core/fencing/leader_fence", { "swapped", test_swapped },
	  { "same_machine", test_same_machine }, { "both_are_lost", test_both_are_lost },
	  { "unmanaged_is_left_alone", test_unmanaged_is_left_alone },
	  { "unmanaged_meanwhile", test_unmanaged_meanwhile }, { "half_is_off", test_half_is_off },
	  { "fence_test", test_fence_test }, { "fence test, first", test_fence_test_first },
	  { "fence_test_from_another", test_fence_test_from_another },
	  { "fence_test_from_named", test_fence_test_from_named }, { "held_back", test_held_back },
	  { "budget", test_budget }, { "budget_frees", test_budget_frees },
	  { "each_device_from_each_node", test_each_device_from_each_node },
	  { "order_of_an_earlier_life", test_order_of_an_earlier_life },
	  { "another_machine", test_another_machine }, { "cut_off", test_fence_cut_off },
	  { "again", test_fence_again }, { "old_answer", test_old_answer },
	  { "is_over", test_fence_is_over }, { "leaves", test_fence_leaves })
