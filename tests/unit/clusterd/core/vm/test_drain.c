/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests draining and resuming nodes in a whole cluster. */
#include <stdio.h>
#include <string.h>

#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/migration_network.h"
#include "messages/judge.h"
#include "messages/surroundings.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "tests/trace/world.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"
#include "wire/limits.h"
#include "wire/message.h"

static const char *ask(struct world *world, Wire__Command *command)
{
	const char *answer = world_ask(world, 2, command);

	/* The world has put its own there. */
	command->who = (char *)protobuf_c_empty_string;
	wire_free(command);
	return answer;
}

static const char *drain_so(struct world *world, unsigned node, uint32_t for_s, bool shutdown)
{
	Wire__Command *command = wire_new(&wire__command__descriptor);
	char name[8];

	snprintf(name, sizeof(name), "n%u", node);
	command->body_case = WIRE__COMMAND__BODY_NODE_DRAIN;
	command->node_drain = wire_new(&wire__node_drain__descriptor);
	wire_set(&command->node_drain->name, name);
	command->node_drain->for_s = for_s;
	command->node_drain->shutdown = shutdown;
	return ask(world, command);
}

static const char *drain(struct world *world, unsigned node, uint32_t for_s)
{
	return drain_so(world, node, for_s, false);
}

static const char *resume(struct world *world, unsigned node, bool failback)
{
	Wire__Command *command = wire_new(&wire__command__descriptor);
	char name[8];

	snprintf(name, sizeof(name), "n%u", node);
	command->body_case = WIRE__COMMAND__BODY_NODE_RESUME;
	command->node_resume = wire_new(&wire__node_resume__descriptor);
	wire_set(&command->node_resume->name, name);
	command->node_resume->failback = failback;
	return ask(world, command);
}

static const struct state *state_of(struct world *world)
{
	return core_state(world_core(world, 2));
}

static const Wire__Node *node(struct world *world, unsigned n)
{
	return state_node(state_of(world), n);
}

/* The last drain, and how it went. */
static const Wire__Operation *drain_op(struct world *world)
{
	const Wire__Operation *last = NULL;

	for (size_t i = 0; i < state_count(state_of(world), WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(state_of(world), WIRE__TABLE__TABLE_OPERATION,
						     i);

		if (op->kind == WIRE__OPERATION__KIND__DRAIN)
			last = op;
	}
	return last;
}

/* Two VMs on each of three nodes: a and d on n1, b and e on n2, c and f on n3. */
static struct world *world_with_six(void)
{
	static const char *const names[] = { "a", "b", "c", "d", "e", "f" };
	struct world *world = world_new(3);

	for (size_t i = 0; i < 6; i++) {
		world_add_vm(world, names[i], 512);
		world_settle(world, 3000);
		CU_ASSERT_EQUAL(world_runs(world, names[i]), i % 3 + 1);
	}
	return world;
}

static void test_empty(void)
{
	struct world *world = world_with_six();

	CU_ASSERT_STRING_EQUAL(drain(world, 1, 0), "");
	CU_ASSERT_PTR_NOT_NULL(node(world, 1)->drain);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(world_runs(world, "a") + world_runs(world, "d"), 5);
	CU_ASSERT_EQUAL(drain_op(world)->outcome, WIRE__OPERATION__OUTCOME__DONE);
	CU_ASSERT_STRING_EQUAL(drain_op(world)->text, "n1 is empty");
	CU_ASSERT_PTR_NULL(node(world, 1)->drain);
	CU_ASSERT(node(world, 1)->drained);
	/* The others were left alone. */
	CU_ASSERT(world_has(world, "b", 2) && world_has(world, "f", 3));
	CU_ASSERT_PTR_NOT_NULL(strstr(resume(world, 1, true), "2 of them come back"));
	world_settle(world, 30000);
	CU_ASSERT(world_has(world, "a", 1) && world_has(world, "d", 1));
	CU_ASSERT_FALSE(node(world, 1)->drained);
	world_free(world);
}

/* Six VMs run on n1, and a firewall keeps migrations from n2. */
static struct world *world_with_firewall(uint32_t level)
{
	struct world *world = world_new(3);

	if (level > FEATURE_FIRST)
		world_raise_level(world, level);
	world_set_cluster(world, "migration.parallel", "1");
	for (char name[] = "a"; *name <= 'f'; ++*name) {
		world_add_vm(world, name, 512);
		world_settle(world, 3000);
		if (!world_has(world, name, 1))
			world_move(world, name, 1, WIRE__VM_MOVE__HOW__LIVE);
		world_settle(world, 3000);
	}
	world_wall_off(world, 2, true);
	return world;
}

static void test_firewall(void)
{
	for (unsigned i = 0; i < 4; i++) {
		struct world *world = world_with_firewall(i % 2 ? FEATURE_FOURTH : FEATURE_FIRST);

		/* The drain learns of the firewall by itself, or from an earlier failure. */
		if (i / 2)
			world_move(world, "a", 2, WIRE__VM_MOVE__HOW__LIVE);
		world_settle(world, 10000);
		drain(world, 1, 0);
		world_settle(world, 120000);
		CU_ASSERT_EQUAL(drain_op(world)->outcome, WIRE__OPERATION__OUTCOME__DONE);
		CU_ASSERT_EQUAL(
			world_events(world, 1, MSG_VM_MIGRATION_FAILED, MSG_STUCK_UNREACHED), 1);
		world_free(world);
	}
}

static uint64_t avoided_by_plan(struct world *world)
{
	const struct evicted_vm evacuee = { world_vm(world, "a"), WIRE__VM__DRAIN__LIVE };

	return place_avoided_by_drain(state_of(world), 7, &evacuee);
}

/* An earlier failure bars no node. */
static void test_firewall_opened(void)
{
	struct world *world = world_with_firewall(FEATURE_FOURTH);

	world_move(world, "a", 2, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(network_unreached_nodes(state_of(world), 0), 1 << 1);
	CU_ASSERT_EQUAL(avoided_by_plan(world), 1 << 1);
	world_wall_off(world, 2, false);
	world_set(world, "a", "owners", "n1,n2");
	CU_ASSERT_EQUAL(avoided_by_plan(world), 0);
	drain(world, 1, 0);
	world_settle(world, 120000);
	CU_ASSERT(world_has(world, "a", 2));
	CU_ASSERT_EQUAL(network_unreached_nodes(state_of(world), 0), 0);
	world_free(world);
}

static void test_stays(void)
{
	struct world *world = world_with_six();

	world_set(world, "a", "ha", "no");
	drain(world, 1, 0);
	world_settle(world, 60000);
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT_NOT_EQUAL(world_runs(world, "d"), 1);
	CU_ASSERT_EQUAL(drain_op(world)->outcome, WIRE__OPERATION__OUTCOME__FAILED);
	CU_ASSERT_PTR_NOT_NULL(strstr(drain_op(world)->text, "1 VM on n1 cannot leave it: "));
	CU_ASSERT(node(world, 1)->drained);
	world_free(world);
}

/* How a VM's last move, or its last start, came to be. */
static Wire__Operation__Kind last_kind(struct world *world, const char *vm)
{
	Wire__Operation__Kind kind = WIRE__OPERATION__KIND__NONE;

	for (size_t i = 0; i < state_count(state_of(world), WIRE__TABLE__TABLE_OPERATION); i++) {
		const Wire__Operation *op = state_at(state_of(world), WIRE__TABLE__TABLE_OPERATION,
						     i);

		if (op->vm == world_vm(world, vm)->id)
			kind = op->kind;
	}
	return kind;
}

static void test_own_ways(void)
{
	struct world *world = world_with_six();

	CU_ASSERT_PTR_NOT_NULL(strstr(world_set(world, "a", "drain", "stpo"),
				      "did you mean 'stop'?"));
	world_set(world, "a", "drain", "quick");
	world_set(world, "d", "drain", "stop");
	drain(world, 1, 0);
	world_settle(world, 30000);
	CU_ASSERT(world_runs(world, "a") > 1 && world_runs(world, "d") > 1);
	CU_ASSERT_EQUAL(last_kind(world, "a"), WIRE__OPERATION__KIND__QUICK);
	CU_ASSERT_EQUAL(last_kind(world, "d"), WIRE__OPERATION__KIND__RESTART);
	CU_ASSERT_STRING_EQUAL(drain_op(world)->text, "n1 is empty");
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_SHUT_DOWN_FOR_DRAIN, "node=n1"), 1);
	/* A VM that may not migrate live does not come back live either. */
	CU_ASSERT_PTR_NOT_NULL(strstr(resume(world, 1, true), "1 of them come back"));
	world_settle(world, 30000);
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT_EQUAL(last_kind(world, "a"), WIRE__OPERATION__KIND__QUICK);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "d"), 1);
	world_free(world);
}

/* The start comes before or after the feature level is raised. */
static void test_stop_after_needless_force(void)
{
	for (int is_old = 0; is_old <= 1; is_old++) {
		struct world *world = world_new(2);

		if (!is_old)
			world_raise_level(world, FEATURE_FORCE_ENDS);
		world_add_vm(world, "a", 512);
		world_set(world, "a", "drain", "stop");
		world_settle(world, 2000);
		for (int i = 0; i < 2; i++) {
			world_stop_by_force(world, "a");
			world_settle(world, 2000);
		}
		world_want(world, "a", WIRE__VM__WANTED__RUNNING);
		world_settle(world, 2000);
		CU_ASSERT_EQUAL(world_vm(world, "a")->force, is_old);
		if (is_old)
			world_raise_level(world, FEATURE_FORCE_ENDS);
		CU_ASSERT_FATAL(world_has(world, "a", 1));
		world_story(world);
		drain(world, 1, 0);
		world_settle(world, 30000);
		TRACE_EXPECT(world, "n1: a shut down\nn2: a starts\n");
		world_free(world);
	}
}

/* It is not stopped for nothing. */
static void test_stop_without_place(void)
{
	struct world *world = world_with_six();

	world_set(world, "a", "drain", "stop");
	world_set(world, "a", "owners", "n1");
	drain(world, 1, 0);
	world_settle(world, 60000);
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT_EQUAL(last_kind(world, "a"), WIRE__OPERATION__KIND__START);
	CU_ASSERT_PTR_NOT_NULL(strstr(drain_op(world)->text, "1 VM on n1 cannot leave it: "));
	world_free(world);
}

/* Nor is one whose device another VM has wherever there is one. */
static void test_stop_without_device(void)
{
	struct world *world = world_new(2);

	world_add_vm_with(world, "a", NULL, "pci 0000:81:00.0");
	world_add_vm_with(world, "b", NULL, "pci 0000:81:00.0");
	world_settle(world, 5000);
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT(world_has(world, "b", 2));
	world_set(world, "a", "drain", "stop");
	drain(world, 1, 0);
	world_settle(world, 60000);
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT_EQUAL(last_kind(world, "a"), WIRE__OPERATION__KIND__START);
	CU_ASSERT_PTR_NOT_NULL(strstr(drain_op(world)->text, "n2 has b (device=pci 0000:81:00.0)"));
	world_free(world);
}

static void test_left(void)
{
	struct world *world = world_with_six();

	world_set(world, "a", "drain", "leave");
	drain(world, 1, 0);
	world_settle(world, 30000);
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT_NOT_EQUAL(world_runs(world, "d"), 1);
	CU_ASSERT_EQUAL(drain_op(world)->outcome, WIRE__OPERATION__OUTCOME__DONE);
	CU_ASSERT_STRING_EQUAL(drain_op(world)->text,
			       "n1 is empty, but for a, which is set drain=leave");
	/* Switched off is switched off. */
	drain_so(world, 1, 0, true);
	world_settle(world, 30000);
	CU_ASSERT(world_runs(world, "a") > 1);
	CU_ASSERT_EQUAL(last_kind(world, "a"), WIRE__OPERATION__KIND__RESTART);
	CU_ASSERT_STRING_EQUAL(drain_op(world)->text, "n1 is empty");
	world_free(world);
}

/* The next leader goes on. */
static void test_leader_dies(void)
{
	struct world *world = world_with_six();

	drain(world, 3, 0);
	CU_ASSERT_PTR_NOT_NULL(node(world, 3)->drain);
	world_kill_daemon(world, 1);
	world_settle(world, 60000);
	world_start_daemon(world, 1);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(drain_op(world)->outcome, WIRE__OPERATION__OUTCOME__DONE);
	CU_ASSERT(world_runs(world, "c") && world_runs(world, "c") != 3);
	CU_ASSERT(world_runs(world, "f") && world_runs(world, "f") != 3);
	world_free(world);
}

/* Live it goes in vain; by way of a file it goes, but not before the time is up. */
static void test_deadline(void)
{
	struct world *world = world_with_six();
	uint64_t begun_ms = world_now(world);

	world_fail_moves(world, "the link is slow");
	drain(world, 1, 300);
	while (!world_runs(world, "a") || world_runs(world, "a") == 1)
		world_tick(world);
	CU_ASSERT(world_now(world) >= begun_ms + 300000);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(drain_op(world)->outcome, WIRE__OPERATION__OUTCOME__DONE);
	world_free(world);
}

/* Until it runs elsewhere; how long that took. */
static uint64_t left_after(struct world *world, const char *vm)
{
	uint64_t begun_ms = world_now(world);

	while (world_runs(world, vm) <= 1)
		world_tick(world);
	return world_now(world) - begun_ms;
}

/* Before it comes to that it may pause for longer than its limits allow. */
static void test_long_pause(void)
{
	struct world *world = world_with_six();
	uint64_t ms;

	world_fail_moves(world, "hopeless below 20000 ms");
	drain(world, 1, 300);
	ms = left_after(world, "a");
	CU_ASSERT(ms >= 200000 && ms < 300000);
	CU_ASSERT_EQUAL(last_kind(world, "a"), WIRE__OPERATION__KIND__LIVE);
	world_settle(world, 60000);
	CU_ASSERT_STRING_EQUAL(drain_op(world)->text, "n1 is empty");
	world_free(world);
}

/* Without a deadline no guest has to put up with that. */
static void test_only_live(void)
{
	struct world *world = world_with_six();

	world_fail_moves(world, "hopeless below 20000 ms");
	drain(world, 1, 0);
	world_settle(world, 600000);
	CU_ASSERT(world_has(world, "a", 1) && world_has(world, "d", 1));
	CU_ASSERT_EQUAL(drain_op(world)->outcome, WIRE__OPERATION__OUTCOME__FAILED);
	world_free(world);
}

/* The time is on record: the next leader keeps to it. */
static void test_deadline_of_others(void)
{
	struct world *world = world_with_six();
	uint64_t begun_ms = world_now(world), ms;

	world_fail_moves(world, "hopeless");
	drain(world, 3, 300);
	while (world_now(world) < begun_ms + 250000)
		world_tick(world);
	CU_ASSERT(world_has(world, "c", 3));
	world_kill_daemon(world, 1);
	while (world_runs(world, "c") == 3 || !world_runs(world, "c"))
		world_tick(world);
	ms = world_now(world) - begun_ms;
	CU_ASSERT(ms >= 300000 && ms < 330000);
	CU_ASSERT_EQUAL(last_kind(world, "c"), WIRE__OPERATION__KIND__QUICK);
	world_free(world);
}

/* As long as there is time, it may be that there will be a place. */
static void test_place_comes(void)
{
	struct world *world = world_with_six();
	uint64_t begun_ms = world_now(world);

	world_set(world, "a", "owners", "n1");
	drain(world, 1, 300);
	while (world_now(world) < begun_ms + 100000)
		world_tick(world);
	CU_ASSERT_PTR_NOT_NULL(node(world, 1)->drain);
	world_set(world, "a", "owners", "");
	CU_ASSERT(left_after(world, "a") < 10000);
	CU_ASSERT_EQUAL(last_kind(world, "a"), WIRE__OPERATION__KIND__LIVE);
	world_free(world);
}

static void test_in_vain(void)
{
	struct world *world = world_with_six();

	world_fail_moves(world, "the link is slow");
	drain(world, 1, 0);
	world_settle(world, 120000);
	CU_ASSERT_EQUAL(drain_op(world)->outcome, WIRE__OPERATION__OUTCOME__FAILED);
	CU_ASSERT_STRING_EQUAL(drain_op(world)->text, "2 VMs on n1 cannot leave it: a could not be "
						      "moved in 3 tries: the link is slow; …");
	CU_ASSERT(world_has(world, "a", 1) && world_has(world, "d", 1));
	world_free(world);
}

/* Each node that can take it is tried, be they more than the usual tries. */
static void test_each_destination(void)
{
	struct world *world = world_new(7);

	world_add_vm(world, "a", 512);
	world_settle(world, 5000);
	world_fail_moves(world, "unsupported configuration");
	drain(world, 1, 0);
	world_settle(world, 300000);
	CU_ASSERT_STRING_EQUAL(drain_op(world)->text,
			       "1 VM on n1 cannot leave it: a could not be moved in 6 tries: "
			       "unsupported configuration");
	world_free(world);
}

/* The report on its last try is about this drain, and names what has to be done. */
static void test_nowhere_to_save(void)
{
	struct world *world = world_with_six();
	Wire__Command *command = wire_new(&wire__command__descriptor);

	world_fail_moves(world, "the link is slow");
	world_move(world, "a", 2, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 30000);
	world_fail_moves(world, NULL);
	command->body_case = WIRE__COMMAND__BODY_VOLUME_REMOVE;
	command->volume_remove = wire_new(&wire__volume_remove__descriptor);
	wire_set(&command->volume_remove->name, "shared");
	CU_ASSERT_STRING_EQUAL(ask(world, command), "");
	world_set(world, "a", "drain", "quick");
	drain(world, 1, 0);
	world_settle(world, 120000);
	CU_ASSERT_PTR_NOT_NULL(strstr(drain_op(world)->text,
				      "a could not be moved in 3 tries: there is no volume to save "
				      "a on: clusterctl volume add"));
	CU_ASSERT(world_has(world, "a", 1));
	world_free(world);
}

/* Each try was cancelled: a failure long before is not the reason. */
static void test_old_failure(void)
{
	struct world *world = world_with_six();

	world_fail_moves(world, "the link is slow");
	world_move(world, "a", 2, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 30000);
	world_fail_moves(world, NULL);
	world_copy_slowly(world, true);
	drain(world, 1, 0);
	while (node(world, 1)->drain) {
		for (unsigned i = 0; i < 2; i++) {
			const char *name = i ? "d" : "a";
			Wire__Command *command;

			if (world_vm(world, name)->phase != WIRE__VM__PHASE__COPYING)
				continue;
			command = wire_new(&wire__command__descriptor);
			command->body_case = WIRE__COMMAND__BODY_VM_CANCEL;
			command->vm_cancel = wire_new(&wire__vm_cancel__descriptor);
			wire_set(&command->vm_cancel->name, name);
			ask(world, command);
		}
		world_settle(world, 1000);
	}
	CU_ASSERT_STRING_EQUAL(drain_op(world)->text,
			       "2 VMs on n1 cannot leave it: a could not be moved in 3 tries; …");
	world_free(world);
}

static void test_cancelled(void)
{
	struct world *world = world_with_six();

	drain(world, 1, 0);
	CU_ASSERT_STRING_EQUAL(drain(world, 1, 0), "");	/* the same one */
	CU_ASSERT_STRING_EQUAL(resume(world, 1, false), "");
	CU_ASSERT_EQUAL(drain_op(world)->outcome, WIRE__OPERATION__OUTCOME__CANCELLED);
	world_settle(world, 60000);
	CU_ASSERT(world_runs(world, "a") && world_runs(world, "d"));
	CU_ASSERT_EQUAL(world_vm(world, "a")->away_from, 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(drain(world, 9, 0), "there is no node 'n9'"));
	world_kill_node(world, 3);
	world_settle(world, 60000);
	CU_ASSERT_PTR_NOT_NULL(strstr(drain(world, 3, 0), "n3 is not up"));
	world_free(world);
}

static void raise_level(struct world *world)
{
	Wire__Command *command = wire_new(&wire__command__descriptor);

	command->body_case = WIRE__COMMAND__BODY_FEATURE_RAISE;
	command->feature_raise = wire_new(&wire__feature_raise__descriptor);
	command->feature_raise->level = FEATURE_SECOND;
	ask(world, command);
	CU_ASSERT_EQUAL(world_verdict(world)->code, WIRE__VERDICT__CODE__OK);
}

static void move(struct world *world, const char *vm, unsigned to)
{
	CU_ASSERT_STRING_EQUAL(world_move(world, vm, to, WIRE__VM_MOVE__HOW__LIVE), "");
	world_settle(world, 30000);
}

/* A forgotten --failback can be asked for a moment later; VMs moved since stay where they are. */
static void test_second_thought(void)
{
	struct world *world = world_with_six();
	unsigned there;

	raise_level(world);
	drain(world, 1, 0);
	world_settle(world, 30000);
	there = world_runs(world, "d");
	CU_ASSERT_STRING_EQUAL(resume(world, 1, false), "");
	CU_ASSERT_STRING_EQUAL(world_verdict(world)->warning,
			       "what a drain has moved away from n1 stays where it is: clusterctl "
			       "node resume n1 --failback brings it back (a, d)");
	move(world, "d", 5 - there);
	CU_ASSERT_PTR_NOT_NULL(strstr(resume(world, 1, true), "1 of them come back"));
	CU_ASSERT_STRING_EQUAL(world_verdict(world)->warning, "");
	world_settle(world, 30000);
	CU_ASSERT(world_has(world, "a", 1) && world_has(world, "d", 5 - there));
	world_free(world);
}

/* With two nodes drained one after the other, it is the first one's; not so once that takes VMs. */
static void test_through_two(void)
{
	for (int resumed = 0; resumed <= 1; resumed++) {
		struct world *world = world_with_six();
		unsigned there;

		raise_level(world);
		drain(world, 1, 0);
		world_settle(world, 30000);
		there = world_runs(world, "a");
		if (resumed)
			resume(world, 1, false);
		drain(world, there, 0);
		world_settle(world, 60000);
		CU_ASSERT_NOT_EQUAL(world_runs(world, "a"), there);
		CU_ASSERT_EQUAL(world_vm(world, "a")->away_from, resumed ? there : 1);
		world_free(world);
	}
}

/* The drain of n1 is under way, and has got no further than copying or saving a. */
static struct world *world_in_flight(bool quick, bool raised)
{
	struct world *world = world_with_six();

	if (raised)
		raise_level(world);
	if (quick)
		world_set(world, "a", "drain", "quick");
	world_copy_slowly(world, !quick);
	drain(world, 1, 0);
	while (world_vm(world, "a")->phase == WIRE__VM__PHASE__RUN && world_step(world))
		;
	CU_ASSERT_EQUAL(world_vm(world, "a")->phase,
			quick ? WIRE__VM__PHASE__SAVING : WIRE__VM__PHASE__COPYING);
	return world;
}

/* Returns where a runs in the end. */
static unsigned land(struct world *world)
{
	world_copy_slowly(world, false);
	world_settle(world, 60000);
	CU_ASSERT_FALSE(world_vm(world, "a")->called_back);
	return world_runs(world, "a");
}

static void test_failback_in_flight(void)
{
	for (int quick = 0; quick <= 1; quick++) {
		struct world *world = world_in_flight(quick, true);

		CU_ASSERT_PTR_NULL(strstr(resume(world, 1, true), "0 of them come back"));
		CU_ASSERT(world_vm(world, "a")->called_back);
		CU_ASSERT_EQUAL(land(world), 1);
		CU_ASSERT_EQUAL(world_runs(world, "d"), 1);
		CU_ASSERT_EQUAL(world_vm(world, "a")->away_from, 0);
		world_free(world);
	}
}

static void test_failback_never_left(void)
{
	struct world *world = world_in_flight(false, true);
	Wire__Command *command = wire_new(&wire__command__descriptor);

	resume(world, 1, true);
	command->body_case = WIRE__COMMAND__BODY_VM_CANCEL;
	command->vm_cancel = wire_new(&wire__vm_cancel__descriptor);
	wire_set(&command->vm_cancel->name, "a");
	ask(world, command);
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(land(world), 1);
	CU_ASSERT_EQUAL(world_vm(world, "a")->away_from, 0);
	world_free(world);
}

static void test_stopped_at_home_has_not_left(void)
{
	struct world *world = world_with_six();

	raise_level(world);
	world_fail_moves(world, "no way");
	drain(world, 1, 0);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_vm(world, "a")->away_from, 1);
	world_want(world, "a", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_vm(world, "a")->owner, 0);
	CU_ASSERT_STRING_EQUAL(resume(world, 1, false), "");
	CU_ASSERT_STRING_EQUAL(world_verdict(world)->warning, "");
	world_free(world);
}

static void test_saved_at_home_has_not_left(void)
{
	struct world *world = world_with_six();
	Wire__Command *command = wire_new(&wire__command__descriptor);

	raise_level(world);
	world_fail_moves(world, "no way");
	drain(world, 1, 0);
	world_settle(world, 60000);
	command->body_case = WIRE__COMMAND__BODY_CLUSTER_STOP;
	command->cluster_stop = wire_new(&wire__cluster_stop__descriptor);
	command->cluster_stop->save = true;
	ask(world, command);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_vm(world, "a")->phase, WIRE__VM__PHASE__SAVED);
	CU_ASSERT_EQUAL(world_vm(world, "a")->away_from, 1);
	CU_ASSERT_STRING_EQUAL(resume(world, 1, false), "");
	CU_ASSERT_STRING_EQUAL(world_verdict(world)->warning, "");
	world_free(world);
}

static void test_failback_drained_again(void)
{
	struct world *world = world_in_flight(false, true);

	resume(world, 1, true);
	drain(world, 1, 0);
	CU_ASSERT(land(world) > 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(resume(world, 1, true), "2 of them come back"));
	CU_ASSERT_EQUAL(land(world), 1);
	world_free(world);
}

/* n1 was drained, and both of its VMs are on their way back or wait for their turn. */
static struct world *world_returning(uint32_t level)
{
	struct world *world = world_with_six();

	world_raise_level(world, level);
	drain(world, 1, 0);
	world_settle(world, 30000);
	world_copy_slowly(world, true);
	CU_ASSERT_PTR_NOT_NULL(strstr(resume(world, 1, true), "2 of them come back"));
	world_settle(world, 2000);
	return world;
}

static void test_drained_during_failback(void)
{
	for (uint32_t level = FEATURE_THIRD; level <= FEATURE_FOURTH; level++) {
		struct world *world = world_returning(level);
		bool remembers = level == FEATURE_FOURTH;

		drain(world, 1, 0);
		world_settle(world, 10000);
		CU_ASSERT(land(world) > 1);
		resume(world, 1, true);
		land(world);
		CU_ASSERT_EQUAL(world_has(world, "a", 1) + world_has(world, "d", 1), 1 + remembers);
		CU_ASSERT_EQUAL(world_vm(world, "a")->away_from, 0);
		CU_ASSERT_EQUAL(world_vm(world, "d")->away_from, 0);
		world_free(world);
	}
}

static void test_resumed_during_failback(void)
{
	for (int failback = 0; failback <= 1; failback++) {
		struct world *world = world_returning(FEATURE_FOURTH);

		resume(world, 1, failback);
		CU_ASSERT_STRING_EQUAL(world_verdict(world)->warning, "");
		CU_ASSERT(land(world) == 1 && world_has(world, "d", 1));
		world_free(world);
	}
}

static void test_failback_refused_is_told(void)
{
	struct world *world = world_with_six();

	world_raise_level(world, FEATURE_FOURTH);
	drain(world, 1, 0);
	world_settle(world, 30000);
	world_set(world, "a", "owners", "n2,n3");
	CU_ASSERT_PTR_NOT_NULL(strstr(resume(world, 1, true), "1 of them come back"));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_NOT_SENT_BACK, "vm=a"), 1);
	world_set(world, "a", "owners", "");
	resume(world, 1, true);
	CU_ASSERT_EQUAL(land(world), 1);
	world_free(world);
}

static void test_failback_withdrawn(void)
{
	struct world *world = world_in_flight(false, true);

	resume(world, 1, true);
	drain(world, 1, 0);
	resume(world, 1, false);
	CU_ASSERT(land(world) > 1);
	world_free(world);
}

static void test_failback_refused_on_arrival(void)
{
	struct world *world = world_in_flight(false, true);

	resume(world, 1, true);
	world_set(world, "a", "owners", "n2,n3");
	CU_ASSERT(land(world) > 1);
	CU_ASSERT_EQUAL(world_vm(world, "a")->away_from, 1);
	world_free(world);
}

static void test_failback_spares_second_try(void)
{
	struct world *world = world_with_six();

	raise_level(world);
	world_set(world, "a", "quick_if_needed", "yes");
	world_fail_moves(world, "hopeless");
	drain(world, 1, 0);
	while (world_vm(world, "a")->phase == WIRE__VM__PHASE__RUN && world_step(world))
		;
	resume(world, 1, true);
	while (world_vm(world, "a")->called_back && world_step(world))
		CU_ASSERT_NOT_EQUAL_FATAL(world_vm(world, "a")->phase, WIRE__VM__PHASE__SAVING);
	CU_ASSERT_EQUAL(land(world), 1);
	CU_ASSERT_EQUAL(world_vm(world, "a")->away_from, 0);
	world_free(world);
}

static void test_failback_in_flight_at_first_level(void)
{
	struct world *world = world_in_flight(false, false);

	CU_ASSERT_PTR_NOT_NULL(strstr(resume(world, 1, true), "0 of them come back"));
	CU_ASSERT(land(world) > 1);
	world_free(world);
}

/* Where the way back is lost, the answer has the other one. */
static void test_first_level(void)
{
	struct world *world = world_with_six();

	drain(world, 1, 0);
	world_settle(world, 30000);
	resume(world, 1, false);
	CU_ASSERT_STRING_EQUAL(world_verdict(world)->warning,
			       "what a drain has moved away from n1 stays where it is, and a later "
			       "--failback does not bring it back; clusterctl vm migrate VM n1 "
			       "does, for each of: a, d");
	CU_ASSERT_EQUAL(world_vm(world, "a")->away_from, 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(resume(world, 1, true), "0 of them come back"));
	world_free(world);
}

/* ---- no step without a way on ---- */

static bool drain_failed_with(struct world *world, const char *text)
{
	return drain_op(world)->outcome == WIRE__OPERATION__OUTCOME__FAILED &&
	       strstr(drain_op(world)->text, text);
}

static void test_stop_without_way_on(void)
{
	struct world *world = world_with_six();

	world_set(world, "a", "drain", "stop");
	world_fail_checks(world, 1, "unfit: its kernel is missing");
	drain(world, 1, 0);
	world_settle(world, 60000);
	CU_ASSERT(drain_failed_with(world,
				    "a was left running, because it would not be able to start "
				    "again: unfit: its kernel is missing"));
	world_fail_checks(world, 1, "libvirt hangs");
	drain(world, 1, 0);
	world_settle(world, 60000);
	CU_ASSERT(drain_failed_with(world, "n1 could not check"));
	CU_ASSERT_EQUAL(last_kind(world, "a"), WIRE__OPERATION__KIND__START);
	/* A node that goes off asks no more. */
	drain_so(world, 1, 0, true);
	world_settle(world, 60000);
	CU_ASSERT(world_runs(world, "a") > 1);
	world_free(world);
}

/* A frame with a text above its field's limit is not sent, and the leader would wait in vain. */
static void test_long_obstacle(void)
{
	static const int lengths[] = { WIRE_STRING_MAX + 1, WIRE_TEXT_MAX };

	for (size_t i = 0; i < ARRAY_SIZE(lengths); i++) {
		struct world *world = world_with_six();
		char why[WIRE_TEXT_MAX + 1], beginning[WIRE_STRING_MAX + 2];

		snprintf(why, sizeof(why), "unfit: %0*d", lengths[i] - (int)strlen("unfit: "), 1);
		snprintf(beginning, sizeof(beginning), "%.*s", WIRE_STRING_MAX + 1, why);
		world_set(world, "a", "drain", "stop");
		world_fail_checks(world, 1, why);
		drain(world, 1, 0);
		world_settle(world, 60000);
		CU_ASSERT(drain_failed_with(world, beginning));
		CU_ASSERT_EQUAL(world_runs(world, "a"), 1);
		world_free(world);
	}
}

/* The plan gives n2 to the larger VM, however long its check and its shutdown take. */
static void check_target_is_kept(const char *method, bool shutdown)
{
	struct world *world = world_new(3);

	world_add_vm(world, "large", 2048);
	world_settle(world, 3000);
	world_add_vm(world, "small", 512);
	world_settle(world, 3000);
	world_move(world, "small", 1, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 30000);
	CU_ASSERT(world_runs(world, "large") == 1 && world_runs(world, "small") == 1);
	world_set(world, "large", "drain", method);
	drain_so(world, 1, 0, shutdown);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, "large"), 2);
	CU_ASSERT_EQUAL(world_runs(world, "small"), 3);
	world_free(world);
}

static void test_stop_keeps_its_target(void)
{
	check_target_is_kept("stop", false);
	check_target_is_kept("leave", true);
}

/* The only other node for them takes one of the two. */
static void test_shutdown_prefers_live(void)
{
	struct world *world = world_new(3);

	world_add_vm(world, "leaves", 512);
	world_add_vm(world, "moves", 512);
	world_settle(world, 3000);
	world_move(world, "moves", 1, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 30000);
	CU_ASSERT(world_runs(world, "leaves") == 1 && world_runs(world, "moves") == 1);
	world_set(world, "leaves", "drain", "leave");
	world_set(world, "leaves", "priority", "high");
	world_set(world, "leaves", "apart", "x");
	world_set(world, "moves", "apart", "x");
	drain(world, 3, 0);
	world_settle(world, 3000);
	drain_so(world, 1, 0, true);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, "moves"), 2);
	CU_ASSERT_EQUAL(world_runs(world, "leaves"), 0);
	world_free(world);
}

/* A VM that can go nowhere is no reason to place the partners one after the other. */
static void test_shutdown_keeps_partners(void)
{
	static const char *const names[] = { "leaves", "moves", "bound" };
	struct world *world = world_new(3);
	struct evicted_vm leaving[3];
	struct placement_request places[3];
	unsigned placed = 0;

	for (size_t i = 0; i < 3; i++) {
		world_add_vm(world, names[i], 512);
		world_settle(world, 3000);
		if (world_runs(world, names[i]) != 1)
			world_move(world, names[i], 1, WIRE__VM_MOVE__HOW__LIVE);
		world_settle(world, 30000);
	}
	world_set(world, "leaves", "drain", "leave");
	world_set(world, "leaves", "together", "x");
	world_set(world, "moves", "together", "x");
	world_set(world, "bound", "owners", "n1");
	for (size_t i = 0; i < 3; i++)
		leaving[i] = (struct evicted_vm){
			world_vm(world, names[i]), i ? WIRE__VM__DRAIN__LIVE : WIRE__VM__DRAIN__STOP
		};
	place_evacuees(state_of(world), NULL, 7, leaving, 3, places, NULL);
	for (size_t i = 0; i < 3; i++)
		placed += places[i].node != 0;
	CU_ASSERT_EQUAL(placed, 2);
	world_free(world);
}

static void test_no_turn_to_quick(void)
{
	struct world *world = world_with_six();

	world_raise_level(world, FEATURE_MESSAGES);
	world_fail_moves(world, "unfit: no such bridge");
	drain(world, 1, 300);
	world_settle(world, 400000);
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT_PTR_NULL(world_last_save(world, 1));
	CU_ASSERT(drain_failed_with(world, "no such bridge"));
	world_free(world);
}

static void test_saved_returns(void)
{
	struct world *world = world_with_six();

	world_set(world, "a", "drain", "quick");
	world_fail_restores(world, 2, "no such file");
	world_fail_restores(world, 3, "no such file");
	drain(world, 1, 0);
	world_settle(world, 120000);
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT(drain_failed_with(world, "1 VM on n1 cannot leave it: a "));
	world_free(world);
}

static void test_lost_is_no_success(void)
{
	for (int cold = 0; cold < 2; cold++) {
		struct world *world = world_with_six();

		world_raise_level(world, FEATURE_COLD_TRIES);
		world_set(world, "a", "drain", "quick");
		world_set(world, "a", "cold_start_on_lost_save", cold ? "yes" : "no");
		for (unsigned n = 1; n <= 3; n++)
			world_fail_restores(world, n, "the image is damaged");
		drain(world, 1, 0);
		world_settle(world, 120000);
		CU_ASSERT_EQUAL(drain_op(world)->outcome, WIRE__OPERATION__OUTCOME__FAILED);
		CU_ASSERT(message_is(drain_op(world)->text,
				     cold ? MSG_VM_DRAIN_RESTARTED : MSG_VM_DRAIN_LEFT_DOWN));
		CU_ASSERT_EQUAL(world_runs(world, "a") != 0, cold);
		world_free(world);
	}
}

static void test_ended_on_the_way(void)
{
	struct world *world = world_with_six();

	world_copy_slowly(world, true);
	drain(world, 1, 0);
	while (world_vm(world, "a")->phase != WIRE__VM__PHASE__COPYING)
		world_tick(world);
	world_settle(world, 1000);
	world_copy_ends(world, "a", 1, WIRE__VM_REPORT__CAUSE__CRASHED);
	world_copy_slowly(world, false);
	world_settle(world, 120000);
	CU_ASSERT(world_runs(world, "a") > 1);
	CU_ASSERT(drain_failed_with(world, "a lost its memory during the migration"));
	world_free(world);
}

static void test_paused_goes_quick(void)
{
	struct world *world = world_with_six();

	world_raise_level(world, FEATURE_PAUSED_QUICK);
	world_want(world, "a", WIRE__VM__WANTED__PAUSED);
	world_settle(world, 3000);
	for (unsigned turn = 0; turn < 2; turn++) {
		if (turn == 0)
			drain(world, 1, 0);
		else
			resume(world, 1, true);
		world_settle(world, 30000);
		CU_ASSERT_EQUAL(world_vm(world, "a")->owner == 1, turn == 1);
		CU_ASSERT_EQUAL(last_kind(world, "a"), WIRE__OPERATION__KIND__QUICK);
		CU_ASSERT_EQUAL(last_kind(world, "d"), WIRE__OPERATION__KIND__LIVE);
	}
	world_fail_saves(world, "no space left");
	drain(world, 1, 0);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(last_kind(world, "a"), WIRE__OPERATION__KIND__LIVE);
	CU_ASSERT_EQUAL(drain_op(world)->outcome, WIRE__OPERATION__OUTCOME__DONE);
	world_free(world);
}

/* a and b are a group on n1, and a drain would take them to n2. */
static struct world *world_with_pair(void)
{
	static const char *const names[] = { "a", "b" };
	struct world *world = world_new(3);

	world_add_vm(world, "a", 256);
	world_add_vm(world, "b", 1024);
	world_settle(world, 3000);
	move(world, "b", 1);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
		world_set(world, names[i], "together", "x");
		world_set(world, names[i], "prefer", "n2");
		CU_ASSERT(world_has(world, names[i], 1));
	}
	world_story(world);
	return world;
}

static bool pair_is_on(struct world *world, unsigned n)
{
	return world_has(world, "a", n) && world_has(world, "b", n);
}

static void tick_until_copied(struct world *world, const char *vm)
{
	uint64_t until_ms = world_now(world) + 60000;

	while (world_vm(world, vm)->phase != WIRE__VM__PHASE__COPYING &&
	       world_now(world) < until_ms)
		world_tick(world);
	CU_ASSERT_EQUAL(world_vm(world, vm)->phase, WIRE__VM__PHASE__COPYING);
}

static void let_time_pass(struct world *world, uint64_t ms)
{
	for (uint64_t until_ms = world_now(world) + ms; world_now(world) < until_ms;)
		world_tick(world);
}

/* n2 refuses both, or only the first; also if they go side by side, and in a reboot. */
static void test_group_tries_next_node(void)
{
	for (unsigned variant = 0; variant < 8; variant++) {
		struct world *world = world_with_pair();

		world_fail_arrivals(world, 2, true);
		if (variant & 1)
			world_fail_only(world, "a");
		if (variant & 2)
			world_set_cluster(world, "migration.parallel", "2");
		world_copy_slowly(world, true);
		drain_so(world, 1, 0, variant & 4);
		let_time_pass(world, 40000);
		world_copy_slowly(world, false);
		world_settle(world, 60000);
		CU_ASSERT(pair_is_on(world, 3));
		CU_ASSERT_EQUAL(last_kind(world, "a"), WIRE__OPERATION__KIND__LIVE);
		CU_ASSERT_EQUAL(last_kind(world, "b"), WIRE__OPERATION__KIND__LIVE);
		CU_ASSERT_EQUAL(drain_op(world)->outcome, WIRE__OPERATION__OUTCOME__DONE);
		world_free(world);
	}
}

/* n1 is to reboot, and n2 does not drop what it has got of a. */
static struct world *world_with_busy_member(uint32_t for_s)
{
	struct world *world = world_with_pair();

	world_copy_slowly(world, true);
	drain_so(world, 1, for_s, true);
	tick_until_copied(world, "a");
	world_hang_libvirt(world, 2, true);
	world_fail_arrivals(world, 2, true);
	world_copy_slowly(world, false);
	let_time_pass(world, 40000);
	CU_ASSERT_EQUAL(world_vm(world, "a")->phase, WIRE__VM__PHASE__ABORTING);
	CU_ASSERT(world_has(world, "b", 1));
	return world;
}

/* When the time is up, b must not be left to the power switch. */
static void test_group_waits_until_deadline(void)
{
	struct world *world = world_with_busy_member(60);

	let_time_pass(world, 40000);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "b"), 1);
	world_free(world);
}

static void test_group_waits_for_member(void)
{
	struct world *world = world_with_busy_member(0);

	world_hang_libvirt(world, 2, false);
	world_settle(world, 60000);
	CU_ASSERT(pair_is_on(world, 3));
	CU_ASSERT_EQUAL(last_kind(world, "b"), WIRE__OPERATION__KIND__LIVE);
	world_free(world);
}

/* Once one member has arrived, the other has only that node, and all its tries for it. */
static void test_group_second_fails(void)
{
	struct world *world = world_with_pair();

	world_fail_arrivals(world, 2, true);
	world_fail_only(world, "b");
	drain(world, 1, 0);
	let_time_pass(world, 5000);
	CU_ASSERT(world_has(world, "a", 2) && world_has(world, "b", 1));
	world_fail_arrivals(world, 2, false);
	world_settle(world, 60000);
	CU_ASSERT(pair_is_on(world, 2));
	world_free(world);
}

static void test_group_in_vain(void)
{
	struct world *world = world_with_pair();

	world_fail_moves(world, "the link is slow");
	drain(world, 1, 0);
	world_settle(world, 120000);
	CU_ASSERT(pair_is_on(world, 1));
	CU_ASSERT(drain_failed_with(world, "a could not be moved in 3 tries: the link is slow"));
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VM_TURN_FAILED, "why", MSG_JUDGE_STAYS_WITH,
				     "vm=a", "why=the link is slow"),
			3);
	world_free(world);
}

/* The node is resumed while the first member is copied, or when it has just arrived. */
static void test_group_resumed(void)
{
	for (int is_late = 0; is_late <= 1; is_late++) {
		struct world *world = world_with_pair();

		world_copy_slowly(world, true);
		drain(world, 1, 0);
		tick_until_copied(world, "a");
		let_time_pass(world, 2000);
		world_copy_slowly(world, !is_late);
		while (is_late && world_vm(world, "a")->owner == 1)
			world_tick(world);
		resume(world, 1, false);
		let_time_pass(world, 5000);
		world_copy_slowly(world, false);
		world_settle(world, 60000);
		CU_ASSERT(pair_is_on(world, is_late ? 2 : 1));
		world_free(world);
	}
}

/* To cancel the failback of either member cancels that of the group. */
static void test_group_cancelled(void)
{
	for (int second = 0; second <= 1; second++) {
		struct world *world = world_with_pair();

		drain(world, 1, 0);
		world_settle(world, 30000);
		world_copy_slowly(world, true);
		resume(world, 1, true);
		tick_until_copied(world, "a");
		let_time_pass(world, 2000);
		world_cancel(world, second ? "b" : "a");
		let_time_pass(world, 5000);
		world_copy_slowly(world, false);
		world_settle(world, 60000);
		CU_ASSERT(pair_is_on(world, 2));
		world_free(world);
	}
}

/* By size alone, c would go between the two. */
static void test_group_is_one_turn(void)
{
	struct world *world = world_with_pair();

	world_add_vm(world, "c", 512);
	world_settle(world, 3000);
	move(world, "c", 1);
	drain(world, 1, 0);
	tick_until_copied(world, "b");
	CU_ASSERT(world_has(world, "c", 1));
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/drain", { "empty", test_empty }, { "stays", test_stays },
	  { "own_ways", test_own_ways }, { "stop_without_place", test_stop_without_place },
	  { "stop after a needless force", test_stop_after_needless_force },
	  { "stop_without_device", test_stop_without_device },
	  { "left", test_left },
	  { "leader_dies", test_leader_dies }, { "deadline", test_deadline },
	  { "long_pause", test_long_pause }, { "only_live", test_only_live },
	  { "deadline_of_others", test_deadline_of_others }, { "place_comes", test_place_comes },
	  { "in_vain", test_in_vain },
	  { "each_destination", test_each_destination },
	  { "nowhere_to_save", test_nowhere_to_save },
	  { "old_failure", test_old_failure }, { "cancelled", test_cancelled },
	  { "second_thought", test_second_thought }, { "through_two", test_through_two },
	  { "failback_in_flight", test_failback_in_flight },
	  { "failback_never_left", test_failback_never_left },
	  { "stopped_at_home_has_not_left", test_stopped_at_home_has_not_left },
	  { "saved_at_home_has_not_left", test_saved_at_home_has_not_left },
	  { "failback_drained_again", test_failback_drained_again },
	  { "failback_withdrawn", test_failback_withdrawn },
	  { "drained_during_failback", test_drained_during_failback },
	  { "resumed_during_failback", test_resumed_during_failback },
	  { "failback_refused_is_told", test_failback_refused_is_told },
	  { "failback_refused_on_arrival", test_failback_refused_on_arrival },
	  { "failback_spares_second_try", test_failback_spares_second_try },
	  { "failback_in_flight_at_first_level", test_failback_in_flight_at_first_level },
	  { "first_level", test_first_level },
	  { "stop_without_way_on", test_stop_without_way_on },
	  { "long_obstacle", test_long_obstacle },
	  { "stop_keeps_its_target", test_stop_keeps_its_target },
	  { "shutdown_prefers_live", test_shutdown_prefers_live },
	  { "shutdown_keeps_partners", test_shutdown_keeps_partners },
	  { "no_turn_to_quick", test_no_turn_to_quick }, { "saved_returns", test_saved_returns },
	  { "lost_is_no_success", test_lost_is_no_success },
	  { "ended_on_the_way", test_ended_on_the_way },
	  { "paused_goes_quick", test_paused_goes_quick },
	  { "group_tries_next_node", test_group_tries_next_node },
	  { "group_waits_for_member", test_group_waits_for_member },
	  { "group_waits_until_deadline", test_group_waits_until_deadline },
	  { "group_second_fails", test_group_second_fails },
	  { "group_in_vain", test_group_in_vain }, { "group_resumed", test_group_resumed },
	  { "firewall", test_firewall }, { "firewall_opened", test_firewall_opened },
	  { "group_cancelled", test_group_cancelled },
	  { "group_is_one_turn", test_group_is_one_turn })
