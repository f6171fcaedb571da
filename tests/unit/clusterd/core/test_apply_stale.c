/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that a command changes nothing if its premise is outdated or its proposer has lost its
 * authority, whatever the proposer knew: two commands may be in flight at once.
 */
#include "clusterd/core/state/record.h"
#include "tests/unit/apply_fixture.h"
#include "tests/unit/unit.h"

#define PHASE(x) WIRE__VM__PHASE__##x
#define SAYS(x) WIRE__VM_REPORT__WHAT__##x

/* A stray copy is on that node as well. */
static void stray(struct fixture *fixture, uint32_t node)
{
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, node, 100 + node,
					  fixture_vm(fixture)->generation, SAYS(PRESENT)),
			0);
	CU_ASSERT_TRUE(vm_holds(fixture_vm(fixture), node));
}

static int report(struct fixture *fixture, uint32_t node, Wire__VmReport__What what)
{
	return fixture_report_vm(fixture, node, 100 + node, fixture_vm(fixture)->generation, what);
}

static void test_node_not_up(void)
{
	static const Wire__Node__State states[] = { WIRE__NODE__STATE__LOST,
						    WIRE__NODE__STATE__DAEMON_DOWN };

	for (size_t i = 0; i < ARRAY_SIZE(states); i++) {
		struct fixture *fixture = fixture_new();

		CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, states[i]), 0);
		CU_ASSERT_EQUAL(report(fixture, 2, SAYS(ABSENT)), STALE);
		CU_ASSERT_TRUE(vm_holds(fixture_vm(fixture), 2));
		fixture_free(fixture);
	}
}

/* Decided about the stop before the last one. */
static void test_old_step(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmStep step = WIRE__VM_STEP__INIT;

	CU_ASSERT_EQUAL(report(fixture, 2, SAYS(ABSENT)), 0);
	step.vm = fixture_vm(fixture)->id;
	step.generation = fixture_vm(fixture)->generation;
	step.phase = PHASE(OFF);
	step.next = PHASE(STARTING);
	step.node = 3;
	command.body_case = WIRE__COMMAND__BODY_VM_STEP;
	command.vm_step = &step;
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(STARTING), 1), 0);
	CU_ASSERT_EQUAL(report(fixture, 1, SAYS(ABSENT)), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, PHASE(OFF));
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), STALE);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, PHASE(OFF));
	fixture_free(fixture);
}

static void test_start_held(void)
{
	struct fixture *fixture = fixture_new();

	stray(fixture, 3);
	CU_ASSERT_EQUAL(report(fixture, 2, SAYS(ABSENT)), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(STARTING), 1), STALE);
	CU_ASSERT_EQUAL(report(fixture, 3, SAYS(ABSENT)), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(STARTING), 1), 0);
	fixture_free(fixture);
}

static void test_restore_held(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(fixture_add_volume(fixture, "one", "/v/one"), 0);
	CU_ASSERT_EQUAL(fixture_move(fixture, 3, WIRE__VM_MOVE__HOW__QUICK,
				     "/v/one/.clusterd/state/a.1.sav"),
			0);
	CU_ASSERT_EQUAL(report(fixture, 2, SAYS(SAVED)), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, PHASE(SAVED));
	stray(fixture, 1);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(RESTORING), 3), STALE);
	CU_ASSERT_EQUAL(report(fixture, 1, SAYS(ABSENT)), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(RESTORING), 3), 0);
	fixture_free(fixture);
}

/* It runs where it must not, and perhaps on another node, too. */
static void test_found_held(void)
{
	struct fixture *fixture = fixture_new();

	stray(fixture, 3);
	CU_ASSERT_EQUAL(report(fixture, 2, SAYS(ABSENT)), 0);
	stray(fixture, 1);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, PHASE(OFF));
	CU_ASSERT_EQUAL(fixture_vm(fixture)->owner, 0);
	fixture_free(fixture);
}

static void test_move_held(void)
{
	struct fixture *fixture = fixture_new();

	stray(fixture, 3);
	CU_ASSERT_NOT_EQUAL(fixture_move(fixture, 1, WIRE__VM_MOVE__HOW__LIVE, NULL), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, PHASE(RUN));
	CU_ASSERT_EQUAL(report(fixture, 3, SAYS(ABSENT)), 0);
	CU_ASSERT_EQUAL(fixture_move(fixture, 1, WIRE__VM_MOVE__HOW__LIVE, NULL), 0);
	fixture_free(fixture);
}

/* A decision about a node from before its reboot no longer applies. */
static void test_old_incarnation(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t before = state_node(fixture->state, 3)->incarnation;
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeVerdict verdict = WIRE__NODE_VERDICT__INIT;

	verdict.node = 3;
	verdict.incarnation = before;
	verdict.state = WIRE__NODE__STATE__LOST;
	command.body_case = WIRE__COMMAND__BODY_NODE_VERDICT;
	command.node_verdict = &verdict;
	fixture_report_node(fixture, 3, 203, "second boot");
	CU_ASSERT_EQUAL(state_node(fixture->state, 3)->incarnation, before + 1);
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), STALE);
	CU_ASSERT_EQUAL(state_node(fixture->state, 3)->state, WIRE__NODE__STATE__UP);
	fixture_free(fixture);
}

/* A device's answer about a node that was heard of since it was asked. */
static void test_old_proof(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op;

	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	op = fixture_begin_fence(fixture, 2);
	fixture_report_node(fixture, 2, 202, "second boot");
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, op, true), STALE);
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->state, WIRE__NODE__STATE__UP);
	fixture_free(fixture);
}

UNIT_MAIN("clusterd/core/apply_stale", { "node_not_up", test_node_not_up },
	  { "old_step", test_old_step }, { "start_held", test_start_held },
	  { "restore_held", test_restore_held }, { "found_held", test_found_held },
	  { "move_held", test_move_held }, { "old_incarnation", test_old_incarnation },
	  { "old_proof", test_old_proof })
