/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests power tests, which show that a node's fence device or watchdog works. */
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/executor_private.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/fencing/power_test.h"
#include "clusterd/core/fencing/self_fence.h"
#include "clusterd/core/state/record.h"
#include "messages/cluster.h"
#include "messages/fence.h"
#include "messages/soak.h"
#include "tests/trace/world.h"
#include "tests/trace/world_private.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"

static const Wire__Node *node_of(struct world *world, uint32_t node)
{
	return state_node(core_state(world_core(world, 1)), node);
}

static const Wire__FenceTarget *target_of(struct world *world, const char *device)
{
	return state_fence_named(core_state(world_core(world, 1)), device)->targets[0];
}

static const char *set_node(struct world *world, const char *name, const char *key,
			    const char *value)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeSet set = WIRE__NODE_SET__INIT;
	Wire__Param change = WIRE__PARAM__INIT, *changes = &change;

	change.key = (char *)key;
	change.value = (char *)value;
	set.name = (char *)name;
	set.changes = &changes;
	set.n_changes = 1;
	command.body_case = WIRE__COMMAND__BODY_NODE_SET;
	command.node_set = &set;
	return world_ask(world, 1, &command);
}

static void test_device(struct world *world, const char *name)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceTest test = WIRE__FENCE_TEST__INIT;

	test.name = (char *)name;
	test.executor = strcmp(name, "bmc-n1") == 0 ? 2 : 1;
	command.body_case = WIRE__COMMAND__BODY_FENCE_TEST;
	command.fence_test = &test;
	world_ask(world, 1, &command);
	world_settle(world, 1000);
}

/* device "": its watchdog. */
static const char *rehearse(struct world *world, unsigned by, const char *name, const char *device)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeRehearse asked = WIRE__NODE_REHEARSE__INIT;

	asked.name = (char *)name;
	asked.device = (char *)device;
	command.body_case = WIRE__COMMAND__BODY_NODE_REHEARSE;
	command.node_rehearse = &asked;
	return world_ask(world, by, &command);
}

static bool ended(struct world *world, uint64_t op, Wire__Operation__Outcome outcome,
		  const char *text)
{
	const Wire__Operation *record = state_operation(core_state(world_core(world, 1)), op);

	if (record->outcome == outcome && strstr(record->text, text))
		return true;
	fprintf(stderr, "outcome %d: %s\n", record->outcome, record->text);
	return false;
}

#define DONE WIRE__OPERATION__OUTCOME__DONE
#define FAILED WIRE__OPERATION__OUTCOME__FAILED

/* The last node takes no VMs, its device answers, and all switch on what they have switched off. */
static struct world *begin(unsigned nodes)
{
	struct world *world = world_new(nodes);
	char last[8], device[16];

	snprintf(last, sizeof(last), "n%u", nodes);
	snprintf(device, sizeof(device), "bmc-n%u", nodes);
	world_let_switch_on(world);
	CU_ASSERT_STRING_EQUAL(set_node(world, last, "placement", "no"), "");
	world_add_vm(world, "a", 512);
	world_settle(world, 5000);
	test_device(world, device);
	world_story(world);
	return world;
}

static size_t incidents(struct world *world)
{
	return state_count(core_state(world_core(world, 1)), WIRE__TABLE__TABLE_INCIDENT);
}

/* Off, seen to be gone, on and up; and it was never counted as lost. */
static void test_switched(void)
{
	for (unsigned nodes = 2; nodes <= 4; nodes++) {
		struct world *world = begin(nodes);
		char name[8], device[16], cut[100];
		uint64_t op;

		snprintf(name, sizeof(name), "n%u", nodes);
		snprintf(device, sizeof(device), "bmc-n%u", nodes);
		CU_ASSERT_STRING_EQUAL(rehearse(world, 1, name, device), "");
		op = world_verdict(world)->op;
		CU_ASSERT(world_until(world, "on, by"));
		snprintf(cut, sizeof(cut), "power of %s off, by n1\n", name);
		CU_ASSERT_EQUAL(strncmp(world_story(world), cut, strlen(cut)), 0);
		world_settle(world, 60000);
		CU_ASSERT(ended(world, op, DONE, "was switched off by bmc-n"));
		CU_ASSERT_EQUAL(node_of(world, nodes)->state, WIRE__NODE__STATE__UP);
		CU_ASSERT(node_of(world, nodes)->drained);
		CU_ASSERT_PTR_NULL(node_of(world, nodes)->rehearsal);
		CU_ASSERT_NOT_EQUAL(target_of(world, device)->switched_ms, 0);
		CU_ASSERT_EQUAL(incidents(world), 0);
		CU_ASSERT_EQUAL(world_runs(world, "a"), 1);
		TRACE_EXPECT(world, "");
		world_free(world);
	}
}

static void takes_leave(struct world *world, unsigned node)
{
	world_stop_daemon(world, node);
	for (unsigned i = 0; i < 200 && node_of(world, node)->state == WIRE__NODE__STATE__UP; i++)
		world_tick(world);
	CU_ASSERT_EQUAL(node_of(world, node)->state, WIRE__NODE__STATE__LEFT);
}

/* Nothing is begun where something could be lost. */
static void test_refused(void)
{
	struct world *world = begin(3);

	CU_ASSERT_PTR_NOT_NULL(strstr(rehearse(world, 1, "n9", "bmc-n3"), "no node 'n9'"));
	CU_ASSERT_PTR_NOT_NULL(strstr(rehearse(world, 3, "n3", "bmc-n3"), "ask on another one"));
	CU_ASSERT_PTR_NOT_NULL(strstr(rehearse(world, 1, "n3", "bmc-n1"), "no fence device"));
	CU_ASSERT_PTR_NOT_NULL(strstr(rehearse(world, 1, "n3", ""), "no armed watchdog"));
	CU_ASSERT_PTR_NOT_NULL(strstr(rehearse(world, 1, "n2", "bmc-n2"), "clusterctl node drain"));
	set_node(world, "n2", "placement", "no");
	CU_ASSERT_PTR_NOT_NULL(strstr(rehearse(world, 1, "n2", "bmc-n2"), "fence test bmc-n2 n2"));
	set_node(world, "n1", "placement", "no");
	CU_ASSERT_PTR_NOT_NULL(strstr(rehearse(world, 2, "n1", "bmc-n1"), "VM a is there"));
	world_kill_daemon(world, 2);
	world_settle(world, 30000);
	CU_ASSERT_PTR_NOT_NULL(strstr(rehearse(world, 1, "n3", "bmc-n3"), "n2 is not up"));
	world_start_daemon(world, 2);
	world_settle(world, 5000);
	takes_leave(world, 2);
	CU_ASSERT_PTR_NOT_NULL(strstr(rehearse(world, 1, "n3", "bmc-n3"), "n2 is not up"));
	world_settle(world, 5000);
	world_start_daemon(world, 2);
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", "bmc-n3"), "");
	test_device(world, "bmc-n2");
	CU_ASSERT_PTR_NOT_NULL(strstr(rehearse(world, 1, "n2", "bmc-n2"), "one node at a time"));
	world_free(world);
}

static const char *add_stopped(struct world *world, const char *name)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__VmAdd add = WIRE__VM_ADD__INIT;
	Wire__Vm vm = WIRE__VM__INIT;

	essence.memory_mib = 512;
	essence.vcpus = 1;
	essence.virt_type = (char *)"qemu";
	vm.name = (char *)name;
	vm.uuid = (char *)"12345678-1234-4234-8234-123456789012";
	vm.xml = (char *)"<domain/>";
	vm.essence = &essence;
	vm.wanted = WIRE__VM__WANTED__STOPPED;
	add.vm = &vm;
	command.body_case = WIRE__COMMAND__BODY_VM_ADD;
	command.vm_add = &add;
	return world_ask(world, 1, &command);
}

/*
 * A VM that is not managed binds no node that is only switched off for a while, wherever it runs;
 * nor does one that was never to run, which is not searched for.
 */
static void test_unbound(void)
{
	struct world *world = begin(3);

	CU_ASSERT_STRING_EQUAL(world_set(world, "a", "managed", "no"), "");
	CU_ASSERT_STRING_EQUAL(add_stopped(world, "b"), "");
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", "bmc-n3"), "");
	world_free(world);
}

/* The node that was to power it off or on dies at any moment: it is on in the end. */
static void test_executor_dies(void)
{
	for (unsigned steps = 0; steps < 120; steps += 3) {
		struct world *world = begin(4);
		uint64_t op;

		CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n4", "bmc-n4"), "");
		op = world_verdict(world)->op;
		for (unsigned i = 0; i < steps; i++)
			world_tick(world);
		world_kill_daemon(world, 1);
		world_settle(world, 5000);
		world_start_daemon(world, 1);
		world_settle(world, 180000);
		CU_ASSERT(world_has_power(world, 4));
		CU_ASSERT_EQUAL(node_of(world, 4)->state, WIRE__NODE__STATE__UP);
		CU_ASSERT_PTR_NULL(node_of(world, 4)->rehearsal);
		CU_ASSERT_NOT_EQUAL(state_operation(core_state(world_core(world, 1)), op)->outcome,
				    WIRE__OPERATION__OUTCOME__RUNNING);
		CU_ASSERT_EQUAL(incidents(world), 0);
		/* This says nothing about the device. */
		CU_ASSERT_EQUAL(target_of(world, "bmc-n4")->failed_ms, 0);
		CU_ASSERT_EQUAL(target_of(world, "bmc-n4")->unswitched_ms, 0);
		world_free(world);
	}
}

/* The device got no order, so nothing is held against it. */
static void test_no_order(void)
{
	struct world *world = begin(3);
	uint64_t op;

	world_fence_fails(world, "fence_test cannot be run: not run");
	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", "bmc-n3"), "");
	op = world_verdict(world)->op;
	world_settle(world, 90000);
	CU_ASSERT(ended(world, op, FAILED, "cannot be run: not run: try again"));
	CU_ASSERT_EQUAL(target_of(world, "bmc-n3")->unswitched_ms, 0);
	CU_ASSERT(fence_is_tested(
		state_fence_named(core_state(world_core(world, 1)), "bmc-n3"), 3));
	world_free(world);
}

/* It answers, and does not switch: no test that only asks makes a proof of it any more. */
static void test_no_proof(void)
{
	struct world *world = begin(3);
	const struct state *state = core_state(world_core(world, 1));
	uint64_t op;

	world_fence_fails(world, "permission denied");
	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", "bmc-n3"), "");
	op = world_verdict(world)->op;
	world_settle(world, 90000);
	CU_ASSERT(ended(world, op, FAILED, "was not switched off by bmc-n3: permission denied"));
	CU_ASSERT_EQUAL(node_of(world, 3)->state, WIRE__NODE__STATE__UP);
	CU_ASSERT_NOT_EQUAL(target_of(world, "bmc-n3")->unswitched_ms, 0);
	world_fence_fails(world, NULL);
	test_device(world, "bmc-n3");
	CU_ASSERT_FALSE(fence_is_tested(state_fence_named(state, "bmc-n3"), 3));
	CU_ASSERT_PTR_NOT_NULL(strstr(state_fence_named(state, "bmc-n3")->test_result,
				      "validate fencing --switch n3"));
	TRACE_EXPECT(world, "power of n3 on, by n1\n");
	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", "bmc-n3"), "");
	world_settle(world, 90000);
	CU_ASSERT(fence_is_tested(state_fence_named(state, "bmc-n3"), 3));
	CU_ASSERT_EQUAL(target_of(world, "bmc-n3")->unswitched_ms, 0);
	world_free(world);
}

/* An earlier success no longer counts once it has failed in a real fence. */
static void test_fails_in_earnest(void)
{
	struct world *world = begin(3);

	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", "bmc-n3"), "");
	world_settle(world, 60000);
	CU_ASSERT_NOT_EQUAL(target_of(world, "bmc-n3")->switched_ms, 0);
	CU_ASSERT_STRING_EQUAL(set_node(world, "n3", "placement", "yes"), "");
	world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	CU_ASSERT(world_has(world, "a", 3));
	world_fence_fails(world, "timeout");
	world_kill_node(world, 3);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(target_of(world, "bmc-n3")->switched_ms, 0);
	world_free(world);
}

/* Its plug is another machine's, which is switched on again, and n3 has never been away. */
static void test_another_machine(void)
{
	struct world *world = begin(3);
	uint64_t op;

	world_miswire(world, 3, true);
	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", "bmc-n3"), "");
	op = world_verdict(world)->op;
	world_settle(world, 120000);
	TRACE_EXPECT(world, "power of n3 on, by n1\n");
	CU_ASSERT(ended(world, op, FAILED, "switches another machine, which is on again"));
	/* The device now reports that machine as on, but is another machine's all the same. */
	world_miswire(world, 3, false);
	test_device(world, "bmc-n3");
	CU_ASSERT_NOT_EQUAL(target_of(world, "bmc-n3")->wrong_ms, 0);
	CU_ASSERT_EQUAL(target_of(world, "bmc-n3")->tested_ms, 0);
	CU_ASSERT_EQUAL(target_of(world, "bmc-n3")->switched_ms, 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(rehearse(world, 1, "n3", "bmc-n3"), "fence remove bmc-n3"));
	world_free(world);
}

/* It hits another node, and does not say so in time. */
static void test_late_answer(void)
{
	struct world *world = begin(3);

	world_plug(world, 3, 2);
	world_fence_fails(world, "no answer in time");
	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", "bmc-n3"), "");
	world_settle(world, 1000);
	world_kill_node(world, 2);
	world_fence_fails(world, NULL);
	CU_ASSERT(world_until(world, "power of n2 on"));
	world_settle(world, 120000);
	CU_ASSERT_PTR_NULL(node_of(world, 3)->rehearsal);
	CU_ASSERT_NOT_EQUAL(target_of(world, "bmc-n3")->wrong_ms, 0);
	world_free(world);
}

/*
 * The last two nodes have each other's device, as cables are swapped. The one that goes off has a
 * VM, and is on again while no node is fenced: its device would hit the one that is tested.
 */
static void test_swapped(void)
{
	for (unsigned nodes = 3; nodes <= 5; nodes += 2) {
		struct world *world = begin(nodes);
		char name[8], device[16], line[40];
		uint64_t op;

		world_move(world, "a", nodes - 1, WIRE__VM_MOVE__HOW__LIVE);
		world_settle(world, 10000);
		CU_ASSERT(world_has(world, "a", nodes - 1));
		world_plug(world, nodes, nodes - 1);
		world_plug(world, nodes - 1, nodes);
		snprintf(name, sizeof(name), "n%u", nodes);
		snprintf(device, sizeof(device), "bmc-n%u", nodes);
		CU_ASSERT_STRING_EQUAL(rehearse(world, 1, name, device), "");
		op = world_verdict(world)->op;
		world_settle(world, 180000);
		snprintf(line, sizeof(line), "power of n%u off", nodes);
		CU_ASSERT_PTR_NULL(strstr(world_story(world), line));
		CU_ASSERT(world_has_power(world, nodes) && world_has_power(world, nodes - 1));
		CU_ASSERT(ended(world, op, FAILED, "switches another machine, which is on again"));
		CU_ASSERT_NOT_EQUAL(target_of(world, device)->wrong_ms, 0);
		CU_ASSERT_EQUAL(target_of(world, device)->switched_ms, 0);
		CU_ASSERT_NOT_EQUAL(world_runs(world, "a"), 0);
		world_free(world);
	}
}

/* With two nodes it hits the executor: the other does not fence, and waits for a person. */
static void test_swapped_of_two(void)
{
	struct world *world = begin(2);

	world_plug(world, 2, 1);
	world_plug(world, 1, 2);
	rehearse(world, 1, "n2", "bmc-n2");
	world_settle(world, 2 * REHEARSAL_MS);
	CU_ASSERT_FALSE(world_has_power(world, 1));
	CU_ASSERT(world_has_power(world, 2));
	world_start_node(world, 1);
	world_settle(world, 120000);
	CU_ASSERT(world_has_power(world, 1) && world_has_power(world, 2));
	CU_ASSERT_PTR_NULL(node_of(world, 2)->rehearsal);
	CU_ASSERT_NOT_EQUAL(target_of(world, "bmc-n2")->unswitched_ms, 0);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 1);
	world_free(world);
}

/*
 * The device is that of the executor, which is not heard from again. When the other node is cut off
 * with a VM, the device is neither used nor trusted.
 */
static void test_own_device(void)
{
	struct world *world = begin(4);

	CU_ASSERT(world_has(world, "a", 1));
	world_plug(world, 4, 1);
	rehearse(world, 1, "n4", "bmc-n4");
	world_settle(world, 180000);
	CU_ASSERT(world_has_power(world, 1) && world_has_power(world, 4));
	CU_ASSERT(world_events(world, 2, MSG_POWER_TEST_OTHER_WENT, "device=bmc-n4") > 0);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "a"), 0);
	test_device(world, "bmc-n4");
	CU_ASSERT_STRING_EQUAL(set_node(world, "n4", "placement", "yes"), "");
	world_move(world, "a", 4, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	CU_ASSERT(world_has(world, "a", 4));
	world_story(world);
	world_split(world, 1 << 3);
	world_settle(world, 300000);
	TRACE_EXPECT(world, "");
	CU_ASSERT_PTR_NOT_NULL(strstr(node_of(world, 4)->held_back, "bmc-n4 switches another"));
	world_free(world);
}

/*
 * Two vote, and the third node is tested: the device hits one of the two, whose own device would
 * hit the third. The other one asks, and fences no node.
 */
static void test_swapped_with_third(void)
{
	struct world *world = begin(3);

	test_device(world, "bmc-n1");
	test_device(world, "bmc-n2");
	CU_ASSERT_STRING_EQUAL(set_node(world, "n3", "vote", "no"), "");
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(state_cluster(core_state(world_core(world, 1)))->n_voters, 2);
	world_plug(world, 3, 2);
	world_plug(world, 2, 3);
	rehearse(world, 1, "n3", "bmc-n3");
	world_settle(world, 10 * 60000);
	CU_ASSERT_FALSE(world_has_power(world, 2));
	CU_ASSERT(world_has_power(world, 1) && world_has_power(world, 3));
	/* A person switches it on: it stays on. */
	world_story(world);
	world_start_node(world, 2);
	world_settle(world, 180000);
	CU_ASSERT_PTR_NULL(strstr(world_story(world), "off"));
	CU_ASSERT_PTR_NULL(node_of(world, 3)->rehearsal);
	CU_ASSERT_NOT_EQUAL(target_of(world, "bmc-n3")->wrong_ms, 0);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 1);
	world_free(world);
}

/* The device only switches off: that is tried for as long as a boot may take, then said plainly. */
static void test_stays_off(void)
{
	struct world *world = world_new(3);
	uint64_t op;

	set_node(world, "n3", "placement", "no");
	test_device(world, "bmc-n3");
	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", "bmc-n3"), "");
	op = world_verdict(world)->op;
	world_settle(world, REHEARSAL_MS - 60000);
	CU_ASSERT(ended(world, op, WIRE__OPERATION__OUTCOME__RUNNING, ""));
	CU_ASSERT(world_events(world, 1, MSG_POWER_TEST_ON_REPEATED) > 1);
	world_settle(world, 120000);
	CU_ASSERT(ended(world, op, FAILED, "switch it on at the machine"));
	CU_ASSERT_EQUAL(node_of(world, 3)->state, WIRE__NODE__STATE__OFF);
	/* It did cut the power. */
	CU_ASSERT_NOT_EQUAL(target_of(world, "bmc-n3")->switched_ms, 0);
	CU_ASSERT_EQUAL(incidents(world), 1);
	world_free(world);
}

/* A device may say "on" of another machine, or the node trips again: then that is repeated. */
static void test_on_in_vain(void)
{
	struct world *world = begin(3);
	uint64_t op;

	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", "bmc-n3"), "");
	op = world_verdict(world)->op;
	CU_ASSERT(world_until(world, "power of n3 off"));
	world_plug(world, 3, 2);
	world_settle(world, 60000);
	CU_ASSERT(world_until(world, "power of n2 on"));
	CU_ASSERT_FALSE(world_has_power(world, 3));
	world_plug(world, 3, 0);
	world_settle(world, 15 * 60000);
	CU_ASSERT(ended(world, op, DONE, "was switched off by bmc-n3, and is up again"));
	world_free(world);
}

/* It has gone, and is not up yet: that does not prevent fencing another node. */
static void test_others_are_fenced(void)
{
	for (unsigned in_order = 0; in_order <= 1; in_order++) {
		struct world *world = world_new(4);

		set_node(world, "n4", "placement", "no");
		world_add_vm(world, "a", 512);
		world_settle(world, 5000);
		world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE);
		world_settle(world, 5000);
		CU_ASSERT(world_has(world, "a", 3));
		test_device(world, "bmc-n4");
		if (!in_order)
			world_fence_fails(world, "no answer in time");
		CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n4", "bmc-n4"), "");
		if (in_order)
			takes_leave(world, 4);
		world_settle(world, 5000);
		if (!in_order) {
			world_kill_node(world, 4);
			world_settle(world, 5000);
			/* It boots, and its clusterd does not begin. */
			world_start_node(world, 4);
			world_kill_daemon(world, 4);
			world_settle(world, 5000);
		}
		world_fence_fails(world, NULL);
		world_story(world);
		world_split(world, 1 << 2);
		CU_ASSERT(world_until(world, "power of n3 off"));
		CU_ASSERT_PTR_NOT_NULL(node_of(world, 4)->rehearsal);
		world_free(world);
	}
}

/*
 * Its device presses the power button, and it shuts down in order: it is switched on as well, but
 * one that hangs would not do that.
 */
static void test_button(void)
{
	struct world *world = begin(3);
	uint64_t op;

	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", "bmc-n3"), "");
	op = world_verdict(world)->op;
	takes_leave(world, 3);
	world_settle(world, 60000);
	CU_ASSERT(ended(world, op, FAILED, "was shut down in order"));
	CU_ASSERT_EQUAL(node_of(world, 3)->state, WIRE__NODE__STATE__UP);
	CU_ASSERT_EQUAL(target_of(world, "bmc-n3")->switched_ms, 0);
	CU_ASSERT_NOT_EQUAL(target_of(world, "bmc-n3")->unswitched_ms, 0);
	world_free(world);
}

/* It says off, and later the node is cut off from the others: that proves nothing. */
static void test_old_answer(void)
{
	struct world *world = begin(3);

	world_miswire(world, 3, true);
	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", "bmc-n3"), "");
	world_settle(world, 30000);
	CU_ASSERT(node_of(world, 3)->rehearsal->off);
	world_split(world, 4);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(node_of(world, 3)->state, WIRE__NODE__STATE__LOST);
	world_split(world, 0);
	world_settle(world, 120000);
	CU_ASSERT_EQUAL(node_of(world, 3)->state, WIRE__NODE__STATE__UP);
	CU_ASSERT_PTR_NULL(node_of(world, 3)->rehearsal);
	CU_ASSERT_FALSE(fence_is_tested(
		state_fence_named(core_state(world_core(world, 1)), "bmc-n3"), 3));
	world_free(world);
}

static void pass(struct world *world, uint64_t ms)
{
	for (uint64_t end_ms = world->now_ms + ms; world->now_ms < end_ms;)
		world_tick(world);
}

static bool fence_answer_is_kept(struct world *world)
{
	const struct idmap *tasks = &world_core(world, 1)->executor->fences;
	const struct fence_task *task = idmap_count(tasks) ? idmap_at(tasks, 0, NULL) : NULL;

	return task && task->reply;
}

/* Corosync needs 25 s to miss the node, and delivers nothing until then. */
static void test_slow_ring(void)
{
	for (int stays_off = 0; stays_off <= 1; stays_off++) {
		struct world *world = begin(3);

		/* The world misses a node at once, so the device only says that it is off. */
		world_miswire(world, 3, true);
		CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", "bmc-n3"), "");
		for (unsigned node = 1; node <= 3; node++)
			world_lag(world, node, 60000);
		pass(world, 5000);
		world_miswire(world, 3, stays_off);
		pass(world, 4000);
		CU_ASSERT_EQUAL(fence_answer_is_kept(world), stays_off);
		pass(world, 16000);
		CU_ASSERT_EQUAL(fence_answer_is_kept(world), stays_off);
		world_free(world);
	}
}

/* It is resumed too soon: no VM comes before it is up. */
static void test_no_vm_there(void)
{
	struct world *world = begin(3);

	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", "bmc-n3"), "");
	CU_ASSERT_STRING_EQUAL(set_node(world, "n3", "placement", "yes"), "");
	CU_ASSERT_PTR_NOT_NULL(
		strstr(world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE), "n3"));
	world_settle(world, 60000);
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT_STRING_EQUAL(world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE), "");
	world_settle(world, 10000);
	CU_ASSERT(world_has(world, "a", 3));
	world_free(world);
}

static struct world *begin_armed(void)
{
	struct world *world = begin(3);

	world_set_cluster(world, "fence.self", "yes");
	world_settle(world, 10000);
	CU_ASSERT(self_fence_is_armed(node_of(world, 3)));
	world_story(world);
	return world;
}

static void test_reset(void)
{
	struct world *world = begin_armed();
	uint64_t op;

	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", ""), "");
	op = world_verdict(world)->op;
	CU_ASSERT(world_until(world, "n3: its watchdog is not fed"));
	world_kill_node(world, 3);
	world_settle(world, 20000);
	world_start_node(world, 3);
	world_settle(world, 20000);
	CU_ASSERT(ended(world, op, DONE, "was reset by its watchdog, and is up again"));
	CU_ASSERT_NOT_EQUAL(node_of(world, 3)->reset_ms, 0);
	CU_ASSERT_EQUAL(node_of(world, 3)->self_fences, 0);
	CU_ASSERT(self_fence_is_armed(node_of(world, 3)));
	CU_ASSERT_EQUAL(incidents(world), 0);
	world_free(world);
}

/* It is booted by hand at that moment: that was not its watchdog. */
static void test_booted(void)
{
	struct world *world = begin_armed();
	uint64_t op;

	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", ""), "");
	op = world_verdict(world)->op;
	takes_leave(world, 3);
	world_kill_node(world, 3);
	world_settle(world, 20000);
	world_start_node(world, 3);
	world_settle(world, 20000);
	CU_ASSERT(ended(world, op, FAILED, "was shut down in order"));
	CU_ASSERT_EQUAL(node_of(world, 3)->reset_ms, 0);
	world_free(world);
}

/* It was reset, and only its clusterd does not start: there is no advice to switch it on. */
static void test_reset_alone(void)
{
	struct world *world = begin_armed();
	uint64_t op;

	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", ""), "");
	op = world_verdict(world)->op;
	CU_ASSERT(world_until(world, "n3: its watchdog is not fed"));
	world_kill_node(world, 3);
	world_settle(world, 20000);
	world_start_node(world, 3);
	world_kill_daemon(world, 3);
	world_settle(world, REHEARSAL_MS);
	CU_ASSERT(ended(world, op, FAILED, "its clusterd does not run"));
	CU_ASSERT_EQUAL(node_of(world, 3)->state, WIRE__NODE__STATE__DAEMON_DOWN);
	CU_ASSERT_PTR_NULL(incident_open(core_state(world_core(world, 1)), 3,
					 WIRE__INCIDENT__KIND__LOST, 0));
	world_free(world);
}

/* A boot mends no watchdog: it is not trusted before it has reset its node. */
static void test_not_reset(void)
{
	struct world *world = begin_armed();
	uint64_t op;

	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", ""), "");
	op = world_verdict(world)->op;
	world_settle(world, 120000);
	CU_ASSERT(ended(world, op, FAILED, "was not reset by its watchdog"));
	world_kill_node(world, 3);
	world_settle(world, 10000);
	world_start_node(world, 3);
	world_settle(world, 20000);
	CU_ASSERT_FALSE(self_fence_is_armed(node_of(world, 3)));
	CU_ASSERT_NOT_EQUAL(node_of(world, 3)->unreset_ms, 0);
	world_story(world);
	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", ""), "");
	CU_ASSERT(world_until(world, "n3: its watchdog is not fed"));
	world_kill_node(world, 3);
	world_settle(world, 10000);
	world_start_node(world, 3);
	world_settle(world, 20000);
	CU_ASSERT(self_fence_is_armed(node_of(world, 3)));
	CU_ASSERT_EQUAL(node_of(world, 3)->unreset_ms, 0);
	world_free(world);
}

static char *soak_uuid(struct world *world)
{
	return state_vm_named(core_state(world_core(world, 1)), "soak-guest")->uuid;
}

/* It has named n3, which takes VMs and runs its guest. */
static void begin_soak(struct world *world)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__SoakStep step = WIRE__SOAK_STEP__INIT;
	Wire__Soak soak = WIRE__SOAK__INIT;

	world_raise_level(world, 2);
	world_add_vm(world, "soak-guest", 16);
	world_settle(world, 5000);
	set_node(world, "n3", "placement", "yes");
	world_move(world, "soak-guest", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	CU_ASSERT(world_has(world, "soak-guest", 3));
	soak.uuid = soak_uuid(world);
	soak.cut = &(uint32_t){ 3 };
	soak.n_cut = 1;
	step.soak = &soak;
	command.body_case = WIRE__COMMAND__BODY_SOAK_STEP;
	command.soak_step = &step;
	CU_ASSERT_STRING_EQUAL(world_ask(world, 1, &command), "");
}

static const char *soak_cuts(struct world *world, const char *name, const char *device)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeRehearse asked = WIRE__NODE_REHEARSE__INIT;

	asked.name = (char *)name;
	asked.device = (char *)device;
	asked.soak = soak_uuid(world);
	command.body_case = WIRE__COMMAND__BODY_NODE_REHEARSE;
	command.node_rehearse = &asked;
	return world_ask(world, 1, &command);
}

static void test_soak(void)
{
	struct world *world = begin(3);
	uint64_t op;

	CU_ASSERT_STRING_EQUAL(rehearse(world, 1, "n3", "bmc-n3"), "");
	world_settle(world, 60000);
	begin_soak(world);
	CU_ASSERT_STRING_EQUAL(soak_cuts(world, "n3", "bmc-n3"), "");
	op = world_verdict(world)->op;
	CU_ASSERT_STRING_NOT_EQUAL(world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE), "");
	world_settle(world, 60000);
	CU_ASSERT(ended(world, op, DONE, "bmc-n3"));
	CU_ASSERT(world_runs(world, "soak-guest") && !world_has(world, "soak-guest", 3));
	CU_ASSERT_EQUAL(incidents(world), 0);
	CU_ASSERT_STRING_EQUAL(world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE), "");
	world_settle(world, 10000);
	CU_ASSERT(said_has(soak_cuts(world, "n3", "bmc-n3"), SAID(MSG_NODE_VM_THERE)));
	world_free(world);
}

static void test_soak_refused(void)
{
	struct world *world = begin_armed();

	begin_soak(world);
	CU_ASSERT(said_has(soak_cuts(world, "n2", "bmc-n2"), SAID(MSG_SOAK_NOT_NAMED)));
	CU_ASSERT(said_has(soak_cuts(world, "n3", ""), SAID(MSG_POWER_TEST_NO_DEVICE)));
	/* The device has never switched, and its plug is that of the node of VM a. */
	world_plug(world, 3, 1);
	CU_ASSERT(said_has(soak_cuts(world, "n3", "bmc-n3"), SAID(MSG_SOAK_UNSWITCHED)));
	world_free(world);
}

/* Without other VMs, a device that has only answered will do. */
static void test_soak_alone(void)
{
	struct world *world = world_new(3);

	test_device(world, "bmc-n3");
	begin_soak(world);
	CU_ASSERT_STRING_EQUAL(soak_cuts(world, "n3", "bmc-n3"), "");
	world_free(world);
}

UNIT_MAIN("clusterd/core/fencing/power_test", { "switched off and on", test_switched },
	  { "refused", test_refused }, { "unbound", test_unbound },
	  { "the executor dies", test_executor_dies }, { "no order", test_no_order },
	  { "no proof", test_no_proof }, { "fails in earnest", test_fails_in_earnest },
	  { "another machine", test_another_machine }, { "late answer", test_late_answer },
	  { "swapped", test_swapped }, { "swapped of two", test_swapped_of_two },
	  { "own device", test_own_device }, { "swapped with a third", test_swapped_with_third },
	  { "others are fenced", test_others_are_fenced }, { "stays off", test_stays_off },
	  { "on in vain", test_on_in_vain }, { "button", test_button },
	  { "slow ring", test_slow_ring },
	  { "old answer", test_old_answer }, { "no VM there", test_no_vm_there },
	  { "reset", test_reset }, { "reset alone", test_reset_alone }, { "booted", test_booted },
	  { "not reset", test_not_reset }, { "soak", test_soak },
	  { "soak refused", test_soak_refused }, { "soak alone", test_soak_alone })
