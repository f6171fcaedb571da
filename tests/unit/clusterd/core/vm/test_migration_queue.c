/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that migrations take turns: core/vm/migration_queue.h. */
#include <string.h>

#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/record.h"
#include "messages/vm.h"
#include "tests/trace/world.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"

#define LIVE WIRE__VM_MOVE__HOW__LIVE

static void put(struct world *world, const char *vm, unsigned memory_mib, unsigned node)
{
	world_add_vm(world, vm, memory_mib);
	world_settle(world, 3000);
	if (world_runs(world, vm) != node)
		world_move(world, vm, node, LIVE);
	world_settle(world, 3000);
	CU_ASSERT(world_has(world, vm, node));
}

/* Its last operation. */
static const Wire__Operation *last_op(struct world *world, const char *vm)
{
	const struct state *state = core_state(world_core(world, 1));

	for (size_t i = state_count(state, WIRE__TABLE__TABLE_OPERATION); i-- > 0;) {
		const Wire__Operation *op = state_at(state, WIRE__TABLE__TABLE_OPERATION, i);

		if (strcmp(op->vm_name, vm) == 0)
			return op;
	}
	return NULL;
}

static void expect_end(struct world *world, const char *vm, Wire__Operation__Outcome outcome,
		       const char *text)
{
	const Wire__Operation *op = last_op(world, vm);

	CU_ASSERT_PTR_NOT_NULL_FATAL(op);
	CU_ASSERT_EQUAL(op->outcome, outcome);
	CU_ASSERT_PTR_NOT_NULL(strstr(op->text, text));
	CU_ASSERT_PTR_NULL(world_vm(world, vm)->queued);
}

/* Three on n1, of which the largest was asked for before the smallest; and one between others. */
static struct world *begin(void)
{
	struct world *world = world_new(4);

	put(world, "mid", 500, 1);
	put(world, "big", 900, 1);
	put(world, "small", 100, 1);
	put(world, "far", 900, 3);
	world_story(world);
	return world;
}

static void test_turns(void)
{
	struct world *world = begin();

	CU_ASSERT_STRING_EQUAL(world_move(world, "mid", 2, LIVE), "");
	CU_ASSERT_PTR_NOT_NULL(strstr(world_move(world, "big", 3, LIVE), "waits for its turn"));
	CU_ASSERT_PTR_NOT_NULL(strstr(world_move(world, "small", 2, LIVE), "from n1 to n2"));
	CU_ASSERT_STRING_EQUAL(world_move(world, "far", 4, LIVE), "");
	CU_ASSERT_EQUAL(world_vm(world, "big")->phase, WIRE__VM__PHASE__RUN);
	world_settle(world, 5000);
	TRACE_EXPECT(world, "n1: mid copies to n2\nn1: mid handed over\n"
			    "n1: small copies to n2\nn1: small handed over\n"
			    "n1: big copies to n3\nn1: big handed over\n"
			    "n2: mid runs\nn2: small runs\nn3: far copies to n4\nn3: big runs\n"
			    "n3: far handed over\nn4: far runs\n");
	expect_end(world, "big", WIRE__OPERATION__OUTCOME__DONE, "");
	world_free(world);
}

static bool is_copied(struct world *world, const char *vm)
{
	return world_vm(world, vm)->phase == WIRE__VM__PHASE__COPYING;
}

/* The next one begins when a copy is about to end; but only one, and from the same node. */
static void test_next_follows(void)
{
	struct world *world = begin();

	world_copy_slowly(world, true);
	world_move(world, "mid", 2, LIVE);
	world_move(world, "big", 3, LIVE);
	world_move(world, "small", 2, LIVE);
	world_move(world, "far", 2, LIVE);
	world_foretell(world, "mid", 60000);
	world_settle(world, 3000);
	CU_ASSERT(is_copied(world, "mid"));
	CU_ASSERT_FALSE(is_copied(world, "small"));
	world_foretell(world, "mid", 3000);
	world_settle(world, 3000);
	CU_ASSERT(is_copied(world, "mid"));
	CU_ASSERT(is_copied(world, "small"));
	CU_ASSERT_FALSE(is_copied(world, "big"));
	CU_ASSERT_FALSE(is_copied(world, "far"));
	world_copy_slowly(world, false);
	world_settle(world, 5000);
	CU_ASSERT(world_has(world, "small", 2));
	CU_ASSERT(world_has(world, "mid", 2));
	CU_ASSERT(world_has(world, "big", 3));
	CU_ASSERT(world_has(world, "far", 2));
	world_free(world);
}

/* A request for a waiting VM replaces its migration; a request to look at it does not. */
static void test_something_else_is_asked(void)
{
	struct world *world = begin();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmCancel cancel = WIRE__VM_CANCEL__INIT;

	world_move(world, "mid", 2, LIVE);
	world_move(world, "big", 3, LIVE);
	world_move(world, "small", 2, LIVE);
	world_want(world, "big", WIRE__VM__WANTED__STOPPED);
	cancel.name = (char *)"small";
	command.body_case = WIRE__COMMAND__BODY_VM_CANCEL;
	command.vm_cancel = &cancel;
	CU_ASSERT_STRING_EQUAL(world_ask(world, 1, &command), "");
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(world_vm(world, "big")->phase, WIRE__VM__PHASE__OFF);
	CU_ASSERT(world_has(world, "small", 1));
	CU_ASSERT(world_has(world, "mid", 2));
	expect_end(world, "small", WIRE__OPERATION__OUTCOME__CANCELLED, "it was not moved");
	expect_end(world, "big", WIRE__OPERATION__OUTCOME__DONE, "");
	world_free(world);
}

/* The guest dies, and is restarted: where it was to go does not matter any more. */
static void test_guest_dies(void)
{
	struct world *world = begin();

	world_move(world, "mid", 2, LIVE);
	world_move(world, "big", 3, LIVE);
	CU_ASSERT_PTR_NOT_NULL(world_vm(world, "big")->queued);
	world_guest_dies(world, "big", WIRE__VM_REPORT__CAUSE__CRASHED);
	world_settle(world, 30000);
	CU_ASSERT_PTR_NULL(world_vm(world, "big")->queued);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "big"), 0);
	expect_end(world, "big", WIRE__OPERATION__OUTCOME__DONE, "");
	CU_ASSERT_EQUAL(last_op(world, "big")->kind, WIRE__OPERATION__KIND__RESTART);
	world_free(world);
}

/*
 * No migration waits for a node that is gone. Its VMs are started first, and then the others moved.
 */
static void test_node_dies(void)
{
	struct world *world = begin();

	world_move(world, "mid", 2, LIVE);
	world_move(world, "big", 3, LIVE);
	world_move(world, "small", 4, LIVE);
	world_kill_node(world, 3);
	world_settle(world, 30000);
	expect_end(world, "big", WIRE__OPERATION__OUTCOME__FAILED, "n3 is not up");
	CU_ASSERT(world_has(world, "big", 1));
	CU_ASSERT(world_has(world, "small", 4));
	CU_ASSERT_NOT_EQUAL(world_runs(world, "far"), 0);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_TURN_FAILED, "why=n3*"), 1);
	world_free(world);
}

/* One that cannot go any more when its turn comes says why, and the next one goes. */
static void test_turn_is_missed(void)
{
	struct world *world = begin();

	world_move(world, "mid", 2, LIVE);
	world_move(world, "big", 3, LIVE);
	world_move(world, "small", 4, LIVE);
	world_set(world, "small", "owners", "n1,n2");
	world_settle(world, 5000);
	expect_end(world, "small", WIRE__OPERATION__OUTCOME__FAILED, "owners");
	CU_ASSERT(world_has(world, "small", 1));
	CU_ASSERT(world_has(world, "big", 3));
	world_free(world);
}

/* It was to be stopped as soon as it runs: then it is not moved first. */
static void test_stop_is_noted(void)
{
	struct world *world = begin();

	world_move(world, "mid", 2, LIVE);
	world_kill_daemon(world, 1);
	world_settle(world, 3000);
	world_want(world, "big", WIRE__VM__WANTED__STOPPED);
	world_start_daemon(world, 1);
	while (world_vm(world, "big")->phase == WIRE__VM__PHASE__RUN) {
		world_move(world, "big", 3, LIVE);
		CU_ASSERT_PTR_NULL(world_vm(world, "big")->queued);
		world_tick(world);
	}
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(world_vm(world, "big")->phase, WIRE__VM__PHASE__OFF);
	world_free(world);
}

/* Its guest shuts itself down: it was not moved. */
static void test_guest_ends(void)
{
	struct world *world = begin();

	world_move(world, "mid", 2, LIVE);
	world_move(world, "big", 3, LIVE);
	world_guest_dies(world, "big", WIRE__VM_REPORT__CAUSE__GUEST_SHUTDOWN);
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(world_vm(world, "big")->phase, WIRE__VM__PHASE__OFF);
	expect_end(world, "big", WIRE__OPERATION__OUTCOME__FAILED, "");
	world_free(world);
}

/* No VM moves to a node whose daemon stays away, and the others do not wait for that. */
static void test_daemon_is_away(void)
{
	struct world *world = begin();

	world_move(world, "mid", 2, LIVE);
	world_move(world, "big", 3, LIVE);
	world_move(world, "small", 4, LIVE);
	world_kill_daemon(world, 3);
	world_settle(world, 3000);
	CU_ASSERT(world_has(world, "small", 4));
	CU_ASSERT_PTR_NOT_NULL(world_vm(world, "big")->queued);
	world_settle(world, 60000);
	expect_end(world, "big", WIRE__OPERATION__OUTCOME__FAILED, "n3 is not up");
	world_free(world);
}

/* The leader dies before the turn comes: the next one knows of it from the records. */
static void test_leader_dies(void)
{
	struct world *world = world_new(4);

	put(world, "mid", 500, 2);
	put(world, "big", 900, 2);
	world_move(world, "mid", 3, LIVE);
	world_move(world, "big", 4, LIVE);
	CU_ASSERT_PTR_NOT_NULL(world_vm(world, "big")->queued);
	world_kill_daemon(world, 1);
	world_settle(world, 10000);
	CU_ASSERT(world_has(world, "mid", 3));
	CU_ASSERT(world_has(world, "big", 4));
	world_free(world);
}

/* Its limits do not allow a live migration: it goes by a file, if it may. */
static void test_hopeless(void)
{
	struct world *world = world_new(4);

	put(world, "mid", 500, 1);
	world_fail_moves(world, "hopeless: it changes its memory too fast");
	world_move(world, "mid", 2, LIVE);
	world_settle(world, 10000);
	CU_ASSERT(world_has(world, "mid", 1));
	expect_end(world, "mid", WIRE__OPERATION__OUTCOME__FAILED, "too fast");
	world_story(world);
	CU_ASSERT_STRING_EQUAL(world_set(world, "mid", "quick_if_needed", "yes"), "");
	CU_ASSERT_STRING_EQUAL(world_move(world, "mid", 2, LIVE), "");
	world_settle(world, 10000);
	TRACE_EXPECT(world,
		     "n1: mid copies to n2\nn1: mid saved\nn2: mid restored\nn2: mid runs\n");
	CU_ASSERT(world_has(world, "mid", 2));
	CU_ASSERT_EQUAL(last_op(world, "mid")->kind, WIRE__OPERATION__KIND__QUICK);
	expect_end(world, "mid", WIRE__OPERATION__OUTCOME__DONE, "");
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_LIVE_GIVEN_UP), 1);
	CU_ASSERT_EQUAL(world_images(world), 0);
	/* Any other failure is none of that. */
	world_fail_moves(world, "no route");
	world_move(world, "mid", 3, LIVE);
	world_settle(world, 30000);
	CU_ASSERT(world_has(world, "mid", 2));
	world_free(world);
}

/* Room is not kept twice, and what was allowed can be taken back while it waits. */
static void test_hopeless_waits(void)
{
	struct world *world = world_new(4);
	const struct state *state;
	char room[300];

	/* The node has 4096 MiB. */
	put(world, "mid", 1500, 1);
	put(world, "big", 2000, 1);
	world_fail_moves(world, "hopeless");
	world_set(world, "mid", "quick_if_needed", "yes");
	world_move(world, "mid", 2, LIVE);
	while (world_vm(world, "mid")->phase != WIRE__VM__PHASE__ABORTING)
		world_tick(world);
	state = core_state(world_core(world, 1));
	CU_ASSERT(place_has_room(state, NULL, state_vm_named(state, "big"), state_node(state, 2),
				 room, sizeof(room)));
	world_set(world, "mid", "quick_if_needed", "no");
	expect_end(world, "mid", WIRE__OPERATION__OUTCOME__FAILED, "was taken back");
	world_settle(world, 10000);
	CU_ASSERT(world_has(world, "mid", 1));
	world_free(world);
}

/* The first try has yet to be cleaned up: it can be cancelled, and its source can die. */
static void test_hopeless_ends(void)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmCancel cancel = WIRE__VM_CANCEL__INIT;
	struct world *world;

	cancel.name = (char *)"mid";
	command.body_case = WIRE__COMMAND__BODY_VM_CANCEL;
	command.vm_cancel = &cancel;
	for (int dies = 0; dies < 2; dies++) {
		world = world_new(4);
		put(world, "mid", 500, 1);
		world_fail_moves(world, "hopeless");
		world_set(world, "mid", "quick_if_needed", "yes");
		world_move(world, "mid", 2, LIVE);
		while (world_vm(world, "mid")->phase != WIRE__VM__PHASE__ABORTING)
			world_tick(world);
		CU_ASSERT_PTR_NOT_NULL(world_vm(world, "mid")->queued);
		if (dies)
			world_guest_dies(world, "mid", WIRE__VM_REPORT__CAUSE__CRASHED);
		else
			CU_ASSERT_STRING_EQUAL(world_ask(world, 1, &command), "");
		world_settle(world, 30000);
		CU_ASSERT(dies ? world_runs(world, "mid") != 0 : world_has(world, "mid", 1));
		CU_ASSERT_PTR_NULL(world_vm(world, "mid")->queued);
		CU_ASSERT_EQUAL(world_images(world), 0);
		world_free(world);
	}
}

/* The leader dies before it is saved, or its source's daemon: the successor goes on with it. */
static void test_hopeless_daemons(void)
{
	for (unsigned node = 1; node <= 2; node++) {
		struct world *world = world_new(4);

		put(world, "mid", 500, 2);
		world_fail_moves(world, "hopeless");
		world_set(world, "mid", "quick_if_needed", "yes");
		world_move(world, "mid", 3, LIVE);
		while (world_vm(world, "mid")->phase != WIRE__VM__PHASE__ABORTING)
			world_tick(world);
		world_kill_daemon(world, node);
		world_settle(world, 5000);
		world_start_daemon(world, node);
		world_settle(world, 30000);
		CU_ASSERT(world_has(world, "mid", 3));
		CU_ASSERT_PTR_NULL(world_vm(world, "mid")->queued);
		CU_ASSERT_EQUAL(world_images(world), 0);
		world_free(world);
	}
}

UNIT_MAIN("clusterd/core/vm/migration_queue", { "turns", test_turns },
	  { "next follows", test_next_follows },
	  { "something else is asked", test_something_else_is_asked },
	  { "guest dies", test_guest_dies }, { "node dies", test_node_dies },
	  { "turn is missed", test_turn_is_missed },
	  { "stop is noted", test_stop_is_noted }, { "guest ends", test_guest_ends },
	  { "daemon is away", test_daemon_is_away }, { "leader dies", test_leader_dies },
	  { "hopeless", test_hopeless }, { "hopeless ends", test_hopeless_ends },
	  { "hopeless waits", test_hopeless_waits },
	  { "hopeless daemons", test_hopeless_daemons })
