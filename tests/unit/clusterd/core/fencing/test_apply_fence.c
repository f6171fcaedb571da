/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests apply's rules for fencing: proofs of death, the budget, and the events. */
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/log/voters.h"
#include "clusterd/core/state/cluster_clock.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/control/words.h"
#include "messages/fence.h"
#include "tests/unit/apply_fixture.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"
#include "wire/json.h"

enum { WINDOW_MS = 600 * 1000, LATE_MS = 10 * 1000 };

static void test_fence(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op;

	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__OFF),
			STALE); /* not by decree */
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT(vm_holds(fixture_vm(fixture), 2)); /* lost is not dead */
	op = fixture_begin_fence(fixture, 2);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, op, false), 0);
	CU_ASSERT(vm_holds(fixture_vm(fixture), 2)); /* tried is not off */
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, op, true), STALE);
	op = fixture_begin_fence(fixture, 2);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, op, true), 0);
	CU_ASSERT_FALSE(vm_holds(fixture_vm(fixture), 2));
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->state, WIRE__NODE__STATE__OFF);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), STALE);
	/* Commands in flight from the dead daemon no longer count. */
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, WIRE__VM_REPORT__WHAT__PRESENT),
			STALE);
	fixture_free(fixture);
}

/* The proof is about an incarnation: the node was back, as another one, before it came. */
static void test_fence_late(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op;

	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	op = fixture_begin_fence(fixture, 2);
	fixture_report_node(fixture, 2, 202, "second boot");
	CU_ASSERT_FALSE(vm_holds(fixture_vm(fixture), 2)); /* a new kernel has no old guests */
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 2), 0);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, op, true), STALE);
	CU_ASSERT(vm_holds(fixture_vm(fixture), 2));
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->state, WIRE__NODE__STATE__LOST);
	CU_ASSERT_STRING_EQUAL(state_operation(fixture->state, op)->text,
			       "the node came back before it was fenced");
	fixture_free(fixture);
}

static int set_budget(struct fixture *fixture, const char *value)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__SettingSet set = WIRE__SETTING_SET__INIT;

	set.name = (char *)"fence.budget";
	set.value = (char *)value;
	command.body_case = WIRE__COMMAND__BODY_SETTING_SET;
	command.setting_set = &set;
	return fixture_apply(fixture, 1, 101, &command);
}

/* Asked for at once by a leader for which none of them had begun yet. */
static void test_fence_budget(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(set_budget(fixture, "0"), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->text, "no lost node is powered off"));
	CU_ASSERT_EQUAL(set_budget(fixture, "1"), 0);
	CU_ASSERT_STRING_EQUAL(fixture->text, "");
	fixture_add_fence(fixture, "bmc3", 3);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	fixture_verdict(fixture, 3, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 2, false), 0);
	CU_ASSERT_EQUAL(fixture_try_device(fixture, "bmc3", 3, false), STALE);
	CU_ASSERT_EQUAL(fixture_try_device(fixture, "bmc3", 3, true), 0);
	fixture_free(fixture);
}

/* The node is another one by now: the fence order was for the one before. */
static void test_order_for_another(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceBegin begin = WIRE__FENCE_BEGIN__INIT;

	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	begin.node = 2;
	begin.incarnation = state_node(fixture->state, 2)->incarnation;
	begin.device = state_fence_named(fixture->state, "bmc")->id;
	begin.executor = 1;
	command.body_case = WIRE__COMMAND__BODY_FENCE_BEGIN;
	command.fence_begin = &begin;
	fixture_report_node(fixture, 2, 202, "second boot");
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), STALE);
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 2, false), 0);
	fixture_free(fixture);
}

/* A device has nothing to say about a node that it does not fence, nor a node about itself. */
static void test_other_device(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceBegin begin = WIRE__FENCE_BEGIN__INIT;

	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	fixture_verdict(fixture, 3, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 3, false), STALE);
	begin.node = 2;
	begin.incarnation = state_node(fixture->state, 2)->incarnation;
	begin.device = state_fence_named(fixture->state, "bmc")->id;
	command.body_case = WIRE__COMMAND__BODY_FENCE_BEGIN;
	command.fence_begin = &begin;
	begin.executor = 2;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), STALE);
	begin.executor = 9;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), STALE);
	begin.executor = 3;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	fixture_free(fixture);
}

/* One attempt that fails; how many events that makes. */
static size_t fail_fence(struct fixture *fixture, bool status_only, const char *text)
{
	size_t before = state_count(fixture->state, WIRE__TABLE__TABLE_EVENT), n;
	const Wire__Operation *op;

	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 2, status_only), 0);
	n = state_count(fixture->state, WIRE__TABLE__TABLE_OPERATION);
	op = state_at(fixture->state, WIRE__TABLE__TABLE_OPERATION, n - 1);
	CU_ASSERT_EQUAL(fixture_end_fence_saying(fixture, op->id, false, text), 0);
	return state_count(fixture->state, WIRE__TABLE__TABLE_EVENT) - before;
}

/* A device that cannot be reached is reported once, and again when that changes. */
static void test_fence_silence(void)
{
	struct fixture *fixture = fixture_new();
	size_t operations;
	uint64_t op;

	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(fail_fence(fixture, false, "no route to host"), 2);
	operations = state_count(fixture->state, WIRE__TABLE__TABLE_OPERATION);
	for (unsigned i = 0; i < 20; i++)
		CU_ASSERT_EQUAL(fail_fence(fixture, false, "no route to host"), 0);
	CU_ASSERT_EQUAL(state_count(fixture->state, WIRE__TABLE__TABLE_OPERATION), operations);
	CU_ASSERT_EQUAL(fail_fence(fixture, false, "wrong password"), 1);
	/* Two nodes ask by turns, with two stories. */
	for (unsigned i = 0; i < 20; i++)
		CU_ASSERT_EQUAL(
			fail_fence(fixture, false, i % 2 ? "no route to host" : "wrong password"),
			0);
	/* Only asked now; and then ordered to act again. */
	CU_ASSERT_EQUAL(fail_fence(fixture, true, "no route to host"), 1);
	CU_ASSERT_EQUAL(fail_fence(fixture, true, "no route to host"), 0);
	CU_ASSERT_EQUAL(fail_fence(fixture, false, "no route to host"), 1);
	/* It is back and lost again: all of that is reported again. */
	fixture_report_node(fixture, 2, 202, "first boot");
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(fail_fence(fixture, false, "no route to host"), 2);
	op = fixture_begin_fence(fixture, 2);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, op, true), 0);
	CU_ASSERT_EQUAL(state_fence_named(fixture->state, "bmc")->targets[0]->n_told, 0);
	fixture_free(fixture);
}

/* The leader of the moment has node 2 powered off; it comes back. Returns the leader's verdict. */
static int fence_by(struct fixture *fixture, uint32_t leader)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceBegin begin = WIRE__FENCE_BEGIN__INIT;
	uint64_t boot_id = state_node(fixture->state, leader)->boot_id;
	char kernel[20];
	int code;

	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	begin.node = 2;
	begin.incarnation = state_node(fixture->state, 2)->incarnation;
	begin.device = state_fence_named(fixture->state, "bmc")->id;
	begin.executor = 1;
	command.body_case = WIRE__COMMAND__BODY_FENCE_BEGIN;
	command.fence_begin = &begin;
	code = fixture_apply(fixture, leader, boot_id, &command);
	if (code == 0)
		fixture_end_fence(fixture,
				  state_count(fixture->state, WIRE__TABLE__TABLE_OPERATION), true);
	snprintf(kernel, sizeof(kernel), "boot %u", (unsigned)fixture->index);
	fixture_report_node(fixture, 2, 1000 + fixture->index, kernel);
	return code;
}

/* The window of the budget passes for all alike, whatever the leader takes the day to be. */
static void test_wrong_clock(void)
{
	static const int64_t wrongs[] = { 0, 3LL * DAY_MS, -3LL * DAY_MS };

	for (size_t i = 0; i < ARRAY_SIZE(wrongs); i++)
		for (size_t k = 0; k < ARRAY_SIZE(wrongs); k++) {
			struct fixture *fixture = fixture_new();

			CU_ASSERT_EQUAL(set_budget(fixture, "1"), 0);
			fixture->passed_ms = 7200 * 1000;
			fixture->wrong_ms[1] = wrongs[i];
			fixture->wrong_ms[3] = wrongs[k];
			CU_ASSERT_EQUAL(fence_by(fixture, 1), 0);
			fixture->passed_ms += WINDOW_MS / 2;
			CU_ASSERT_EQUAL(fence_by(fixture, 1), STALE);
			CU_ASSERT_EQUAL(fence_by(fixture, 3), STALE);
			fixture->wrong_ms[1] = wrongs[k]; /* set by hand */
			CU_ASSERT_EQUAL(fence_by(fixture, 1), STALE);
			fixture->passed_ms += WINDOW_MS / 2;
			CU_ASSERT_EQUAL(fence_by(fixture, 3), 0);
			CU_ASSERT_EQUAL(fence_by(fixture, 1), STALE);
			/* Nothing is said for a day; it has passed all the same. */
			fixture->passed_ms += DAY_MS;
			CU_ASSERT_EQUAL(fence_by(fixture, 1), 0);
			fixture_free(fixture);
		}
}

static uint64_t last_fencing(const struct fixture *fixture)
{
	size_t n = state_count(fixture->state, WIRE__TABLE__TABLE_OPERATION);
	const Wire__Operation *op;

	do
		op = state_at(fixture->state, WIRE__TABLE__TABLE_OPERATION, --n);
	while (op->kind != WIRE__OPERATION__KIND__FENCE);
	return op->id;
}

/* More used than allowed: it is not the oldest by whose age the next is allowed. */
static void test_budget_lowered(void)
{
	static const char *const budgets[] = { "4", "3", "2", "1", "0" };
	static const uint64_t frees[] = { 0, 1, 2, 3, 0 }; /* which power-off */
	struct fixture *fixture = fixture_new();
	uint64_t ids[4] = { 0 };

	for (size_t i = 1; i <= 3; i++) {
		CU_ASSERT_EQUAL(fence_by(fixture, 1), 0);
		ids[i] = last_fencing(fixture);
		fixture->passed_ms += 1000;
	}
	for (size_t i = 0; i < ARRAY_SIZE(budgets); i++) {
		struct fence_budget budget;

		CU_ASSERT_EQUAL(set_budget(fixture, budgets[i]), 0);
		budget = fence_budget(fixture->state, fixture->passed_ms);
		CU_ASSERT_EQUAL(budget.used, 3);
		CU_ASSERT_EQUAL(fence_budget_left(&budget), i == 0);
		CU_ASSERT_EQUAL(budget.frees ? budget.frees->id : 0, ids[frees[i]]);
	}
	fixture_free(fixture);
}

/* Uptimes restart with each boot, and a leader that has just booted counts on with the rest. */
static void test_booted_leader(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(set_budget(fixture, "1"), 0);
	fixture->passed_ms = DAY_MS;
	CU_ASSERT_EQUAL(fence_by(fixture, 1), 0);
	fixture->booted_ms[3] = fixture->passed_ms;
	fixture_report_node(fixture, 3, 303, "second boot");
	CU_ASSERT_EQUAL(fence_by(fixture, 3), STALE);
	fixture->passed_ms += WINDOW_MS;
	/* By its own clock alone. */
	CU_ASSERT(cluster_clock_now(&fixture->elapsed[3], fixture_up_ms(fixture, 3)) >=
		  DAY_MS + WINDOW_MS);
	CU_ASSERT_EQUAL(fence_by(fixture, 3), 0);
	fixture_free(fixture);
}

/*
 * Time before a power-off does not count as time since, even if a node reports it that was away
 * then and kept counting while the others had to start over.
 */
static void test_reported_later(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(set_budget(fixture, "1"), 0);
	fixture->passed_ms = DAY_MS;
	/* All were down for a day but node 3, which no node could reach. */
	fixture->away[3] = true;
	fixture->booted_ms[1] = fixture->booted_ms[2] = fixture->passed_ms;
	fixture_report_node(fixture, 1, 301, "second boot of 1");
	fixture_report_node(fixture, 2, 302, "second boot of 2");
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 3, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(fence_by(fixture, 1), 0);
	fixture_report_node(fixture, 3, 103, "boot 3");
	fixture->away[3] = false;
	CU_ASSERT_EQUAL(fence_by(fixture, 1), STALE);
	CU_ASSERT_EQUAL(fence_by(fixture, 3), STALE);
	fixture->passed_ms += WINDOW_MS;
	CU_ASSERT_EQUAL(fence_by(fixture, 3), 0);
	fixture_free(fixture);
}

/*
 * Nor if a node reports it that was there all the time but silent, while the leader has just booted
 * and counts on from the record.
 */
static void test_reported_by_quiet_node(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(set_budget(fixture, "1"), 0);
	fixture->passed_ms = DAY_MS;
	fixture->booted_ms[1] = fixture->passed_ms;
	fixture_report_node(fixture, 1, 301, "second boot of 1");
	CU_ASSERT_EQUAL(fence_by(fixture, 1), 0);
	CU_ASSERT_EQUAL(fence_by(fixture, 3), STALE);
	fixture->passed_ms += WINDOW_MS / 2;
	CU_ASSERT_EQUAL(fence_by(fixture, 3), STALE);
	CU_ASSERT_EQUAL(fence_by(fixture, 1), STALE);
	fixture->passed_ms += WINDOW_MS / 2;
	CU_ASSERT_EQUAL(fence_by(fixture, 1), 0);
	fixture_report_node(fixture, 3, 103, "first boot");
	fixture->passed_ms += WINDOW_MS;
	CU_ASSERT_EQUAL(fence_by(fixture, 3), 0);
	fixture_free(fixture);
}

/* Nor does the time until it was committed: the power was on for so long. */
static void test_committed_late(void)
{
	static const uint32_t tellers[] = { 1, 3 };

	for (size_t i = 0; i < ARRAY_SIZE(tellers); i++) {
		struct fixture *fixture = fixture_new();

		CU_ASSERT_EQUAL(set_budget(fixture, "1"), 0);
		fixture->passed_ms = DAY_MS;
		fixture->late_ms = LATE_MS;
		/*
		 * The reports that come with it are late as well, last of all that node 2 is back.
		 */
		CU_ASSERT_EQUAL(fence_by(fixture, 1), 0);
		fixture->late_ms = 0;
		fixture->passed_ms += WINDOW_MS - 3 * LATE_MS;
		CU_ASSERT_EQUAL(fence_by(fixture, tellers[i]), STALE);
		fixture->passed_ms += LATE_MS;
		CU_ASSERT_EQUAL(fence_by(fixture, tellers[i]), 0);
		fixture_free(fixture);
	}
}

static void two_vote(struct fixture *fixture)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VotersSet set = WIRE__VOTERS_SET__INIT;
	uint32_t voters[] = { 1, 2 };
	uint64_t disks[] = { 11, 12 };
	struct voters now;

	state_voters(fixture->state, &now);
	set.after = now.index;
	set.voters = voters;
	set.disks = disks;
	set.n_voters = set.n_disks = ARRAY_SIZE(voters);
	command.body_case = WIRE__COMMAND__BODY_VOTERS_SET;
	command.voters_set = &set;
	CU_ASSERT_EQUAL_FATAL(fixture_apply(fixture, 1, 101, &command), 0);
}

static int go_alone(struct fixture *fixture, uint64_t boot_id)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__WentAlone went = WIRE__WENT_ALONE__INIT;

	went.node = 2;
	went.incarnation = state_node(fixture->state, 2)->incarnation;
	went.device = state_fence_named(fixture->state, "bmc")->id;
	went.text = (char *)"off";
	command.body_case = WIRE__COMMAND__BODY_WENT_ALONE;
	command.went_alone = &went;
	return fixture_apply(fixture, 1, boot_id, &command);
}

/*
 * One of two voters goes on alone, with a new daemon, which says so before it has reported: for a
 * while no epoch was open. This time lies before the power-off, whichever node reports it later.
 */
static void test_reported_after_going_alone(void)
{
	static const uint32_t tellers[] = { 1, 3 };

	for (size_t i = 0; i < ARRAY_SIZE(tellers); i++) {
		struct fixture *fixture = fixture_new();
		uint32_t teller = tellers[i];

		CU_ASSERT_EQUAL(set_budget(fixture, "1"), 0);
		two_vote(fixture);
		fixture->passed_ms += WINDOW_MS;
		fixture->elapsed[1] = (struct cluster_clock){ 0 };
		CU_ASSERT_EQUAL(go_alone(fixture, 401), 0);
		fixture_report_node(fixture, 1, 401, "first boot");
		fixture_report_node(fixture, 3, 103, "first boot");
		CU_ASSERT_EQUAL(fence_by(fixture, teller), STALE);
		fixture->passed_ms += WINDOW_MS / 2;
		CU_ASSERT_EQUAL(fence_by(fixture, teller), STALE);
		fixture->passed_ms += WINDOW_MS / 2;
		CU_ASSERT_EQUAL(fence_by(fixture, teller), 0);
		fixture_free(fixture);
	}
}

/* A kernel whose time jumps takes the clock along, but it does not stand still for the others. */
static void test_jump(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(set_budget(fixture, "1"), 0);
	fixture->passed_ms = DAY_MS;
	fixture->booted_ms[3] -= 3ULL * DAY_MS;
	CU_ASSERT_EQUAL(fence_by(fixture, 3), 0);
	CU_ASSERT_EQUAL(fence_by(fixture, 1), STALE);
	fixture->passed_ms += WINDOW_MS;
	CU_ASSERT_EQUAL(fence_by(fixture, 1), 0);
	fixture_free(fixture);
}

/* A node that left, or never came, is asked for at most. */
static void test_fence_left(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeFreeze freeze = WIRE__NODE_FREEZE__INIT;

	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 2, true), STALE); /* it is up */
	freeze.freeze_ms = 1000;
	command.body_case = WIRE__COMMAND__BODY_NODE_FREEZE;
	command.node_freeze = &freeze;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 2, 102, &command), 0);
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 2, false), STALE);
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 2, true), 0);
	CU_ASSERT(vm_holds(fixture_vm(fixture), 2));
	CU_ASSERT_EQUAL(fixture_end_fence(fixture,
					  state_count(fixture->state, WIRE__TABLE__TABLE_OPERATION),
					  true),
			0);
	CU_ASSERT_FALSE(vm_holds(fixture_vm(fixture), 2));
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->state, WIRE__NODE__STATE__OFF);
	fixture_free(fixture);
}

static void test_texts_of_fencing(void)
{
	static const struct {
		bool off;
		const char *said, *event;
	} cases[] = {
		{ false, "on",
		  "no proof that it is off, asked from n1: its device says that it is on; it is "
		  "asked again and again" },
		{ false, "no route",
		  "no proof that it is off, asked from n1: no route; it is asked again and again" },
		{ true, "off", "is off, proven: as its device says" },
		{ true, "power cut, verified by status",
		  "is off, proven: power cut, verified by status" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct fixture *fixture = fixture_new();

		fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
		CU_ASSERT_EQUAL(fixture_end_fence_saying(fixture, fixture_begin_fence(fixture, 2),
							 cases[i].off, cases[i].said),
				0);
		CU_ASSERT(fixture_has_event(fixture, cases[i].event));
		CU_ASSERT_PTR_NULL(strstr(state_node(fixture->state, 2)->reason, "off"));
		fixture_free(fixture);
	}
}

/* Tests "bmc"; 0: its first node. Returns the operation. */
static uint64_t begin_test(struct fixture *fixture, uint32_t node)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceTest test = WIRE__FENCE_TEST__INIT;
	size_t n;

	test.name = (char *)"bmc";
	test.node = node;
	command.body_case = WIRE__COMMAND__BODY_FENCE_TEST;
	command.fence_test = &test;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	n = state_count(fixture->state, WIRE__TABLE__TABLE_OPERATION);
	return ((const Wire__Operation *)state_at(fixture->state, WIRE__TABLE__TABLE_OPERATION,
						  n - 1))
		->id;
}

/* A test of the device "bmc" for a node; "on" and "off" are good answers. How many events. */
static size_t test_device(struct fixture *fixture, uint32_t node, const char *text)
{
	size_t before = state_count(fixture->state, WIRE__TABLE__TABLE_EVENT);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceResult result = WIRE__FENCE_RESULT__INIT;

	result.op = begin_test(fixture, node);
	result.off = strcmp(text, "off") == 0;
	result.ok = result.off || strcmp(text, "on") == 0;
	result.text = (char *)text;
	command.body_case = WIRE__COMMAND__BODY_FENCE_RESULT;
	command.fence_result = &result;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	return state_count(fixture->state, WIRE__TABLE__TABLE_EVENT) - before;
}

/* However much else is on record since: a power-off is counted for as long as the window is. */
static void test_budget_among_many(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op;

	CU_ASSERT_EQUAL(set_budget(fixture, "1"), 0);
	fixture_add_fence(fixture, "bmc3", 3);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	op = fixture_begin_fence(fixture, 2);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, op, true), 0);
	for (unsigned i = 0; i < 1100; i++)
		test_device(fixture, 0, "no route");
	CU_ASSERT(state_count(fixture->state, WIRE__TABLE__TABLE_OPERATION) < 1100);
	CU_ASSERT_PTR_NOT_NULL(state_operation(fixture->state, op));
	fixture_verdict(fixture, 3, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(fixture_try_device(fixture, "bmc3", 3, false), STALE);
	fixture_free(fixture);
}

/* "bmc" in place of the one that is there, for two nodes. */
static void replace_device(struct fixture *fixture)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceAdd add = WIRE__FENCE_ADD__INIT;
	Wire__Fence *fence = record_copy(&state_fence_named(fixture->state, "bmc")->base);
	Wire__FenceTarget second = WIRE__FENCE_TARGET__INIT;
	Wire__FenceTarget *targets[] = { fence->targets[0], &second }, **own = fence->targets;

	fixture_remove_fence(fixture, "bmc");
	/* It says of itself that it was tested, as a copy of the old record would. */
	second.node = 3;
	second.plug = (char *)"2";
	second.tested_ms = second.failed_ms = 4000;
	fence->targets = targets;
	fence->n_targets = 2;
	add.fence = fence;
	command.body_case = WIRE__COMMAND__BODY_FENCE_ADD;
	command.fence_add = &add;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	fence->targets = own;
	fence->n_targets = 1;
	record_free(fence);
}

static const Wire__FenceTarget *tested(struct fixture *fixture, size_t i)
{
	return state_fence_named(fixture->state, "bmc")->targets[i];
}

/* A test result applies to one plug, and is removed with the device. */
static void test_tested(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT(!tested(fixture, 0)->tested_ms && !tested(fixture, 0)->failed_ms);
	test_device(fixture, 0, "on");
	CU_ASSERT(tested(fixture, 0)->tested_ms && !tested(fixture, 0)->failed_ms);
	test_device(fixture, 2, "no route");
	CU_ASSERT(!tested(fixture, 0)->tested_ms && tested(fixture, 0)->failed_ms);
	test_device(fixture, 0, "on");
	replace_device(fixture);
	CU_ASSERT(!tested(fixture, 0)->tested_ms && !tested(fixture, 0)->failed_ms);
	CU_ASSERT(!tested(fixture, 1)->tested_ms && !tested(fixture, 1)->failed_ms);
	CU_ASSERT_EQUAL(state_fence_named(fixture->state, "bmc")->tested_ms, 0);
	CU_ASSERT_EQUAL(state_fence_named(fixture->state, "bmc")->test_node, 0);
	CU_ASSERT_STRING_EQUAL(state_fence_named(fixture->state, "bmc")->test_result, "");
	test_device(fixture, 3, "on");
	CU_ASSERT(!tested(fixture, 0)->tested_ms && tested(fixture, 1)->tested_ms);
	test_device(fixture, 2, "no route");
	CU_ASSERT(tested(fixture, 0)->failed_ms && tested(fixture, 1)->tested_ms);
	CU_ASSERT_EQUAL(state_fence_named(fixture->state, "bmc")->test_node, 2);
	fixture_free(fixture);
}

static void raise_level(struct fixture *fixture)
{
	Wire__Cluster *cluster = record_copy(&state_cluster(fixture->state)->base);
	struct update update;

	update_init(&update);
	cluster->feature_level = FEATURE_SECOND;
	state_put(fixture->state, WIRE__TABLE__TABLE_CLUSTER, cluster->id, &cluster->base, &update);
	update_reset(&update);
	record_free(cluster);
}

/* Another agent, or just another password; returns the verdict. */
static int change_device(struct fixture *fixture, const char *agent, uint64_t replaces)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceAdd add = WIRE__FENCE_ADD__INIT;
	int code;

	add.fence = record_copy(&state_fence_named(fixture->state, "bmc")->base);
	add.replaces = replaces;
	record_text(&add.fence->agent, agent);
	command.body_case = WIRE__COMMAND__BODY_FENCE_ADD;
	command.fence_add = &add;
	code = fixture_apply(fixture, 1, 101, &command);
	record_free(add.fence);
	return code;
}

/* There is always one, the old or the new; and what was proven of the old one is asked again. */
static void test_changed(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t id = state_fence_named(fixture->state, "bmc")->id, op;

	test_device(fixture, 0, "on");
	CU_ASSERT_EQUAL(change_device(fixture, "fence_x", id), WIRE__VERDICT__CODE__INVALID);
	CU_ASSERT(tested(fixture, 0)->tested_ms);
	raise_level(fixture);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	op = fixture_begin_fence(fixture, 2);
	CU_ASSERT_EQUAL(change_device(fixture, "fence_x", id), 0);
	CU_ASSERT(fixture_has_event(fixture, "device bmc (fence_x) changed by "));
	CU_ASSERT_EQUAL(state_count(fixture->state, WIRE__TABLE__TABLE_FENCE), 1);
	CU_ASSERT_STRING_EQUAL(state_fence_named(fixture->state, "bmc")->agent, "fence_x");
	CU_ASSERT(!tested(fixture, 0)->tested_ms);
	CU_ASSERT_EQUAL(state_operation(fixture->state, op)->outcome,
			WIRE__OPERATION__OUTCOME__CANCELLED);
	/* A second administrator, who saw the old one, is refused. */
	CU_ASSERT_EQUAL(change_device(fixture, "fence_y", id), STALE);
	CU_ASSERT_STRING_EQUAL(state_fence_named(fixture->state, "bmc")->agent, "fence_x");
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 2), true), 0);
	fixture_free(fixture);
}

/* After the password of a failed device is corrected, the result shows whether it works now. */
static void test_mended(void)
{
	for (int mended = 0; mended <= 1; mended++) {
		struct fixture *fixture = fixture_new();

		raise_level(fixture);
		test_device(fixture, 0, "wrong password");
		CU_ASSERT_EQUAL(change_device(fixture, "fence_x",
					      state_fence_named(fixture->state, "bmc")->id),
				0);
		CU_ASSERT_EQUAL(test_device(fixture, 0, mended ? "on" : "wrong password"), 1);
		CU_ASSERT_EQUAL(fixture_has_event(fixture, "device bmc can prove again that n2 is "
							   "dead; it answered: on"),
				mended);
		CU_ASSERT_EQUAL(!tested(fixture, 0)->failed_ms, mended);
		fixture_free(fixture);
	}
}

/* A test that fails, and the first good one after it, are events; the same again is none. */
static void check_told_tests(bool with_messages)
{
	struct fixture *fixture = fixture_new();
	static const char *const told[] = {
		"device bmc cannot prove that n2 is dead, its test from n1 failed: no route",
		"device bmc can prove again that n2 is dead; it answered: on",
		("device bmc cannot prove that n2 is dead, its test from n1 failed: it called n2 "
		 "off while that was up: it switches another machine"),
	};

	if (with_messages)
		raise_level(fixture);
	CU_ASSERT_EQUAL(test_device(fixture, 0, "on"), 0);
	CU_ASSERT_EQUAL(test_device(fixture, 0, "on"), 0);
	CU_ASSERT_EQUAL(test_device(fixture, 0, "no route"), 1);
	CU_ASSERT(fixture_has_event(fixture, told[0]));
	CU_ASSERT_EQUAL(test_device(fixture, 0, "no route"), 0);
	CU_ASSERT_EQUAL(test_device(fixture, 0, "wrong password"), 1);
	CU_ASSERT_FALSE(fixture_has_event(fixture, told[1]));
	CU_ASSERT_EQUAL(test_device(fixture, 0, "on"), 1);
	CU_ASSERT(fixture_has_event(fixture, told[1]));
	CU_ASSERT_EQUAL(test_device(fixture, 0, "off"), 1);
	CU_ASSERT(fixture_has_event(fixture, told[2]));
	/* Each of two nodes has its own history. */
	replace_device(fixture);
	CU_ASSERT_EQUAL(test_device(fixture, 2, "no route"), 1);
	CU_ASSERT_EQUAL(test_device(fixture, 3, "no route"), 1);
	CU_ASSERT_EQUAL(test_device(fixture, 3, "no route"), 0);
	fixture_free(fixture);
}

static void test_device_events(void)
{
	check_told_tests(false);
	check_told_tests(true);
}

/* Records have the data, and clients get the words of today with them. */
static void test_messages(void)
{
	struct fixture *fixture = fixture_new();
	const char *result;
	json_t *json;

	raise_level(fixture);
	test_device(fixture, 0, "off");
	result = state_fence_named(fixture->state, "bmc")->test_result;
	CU_ASSERT(said_is(result, MSG_FENCE_WRONG_MACHINE, "node=n2"));
	CU_ASSERT_PTR_NULL(strstr(result, "machine"));
	json = wire_to_json(&state_fence_named(fixture->state, "bmc")->base, true);
	words_show(json);
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(json, "test_result")),
			       "it reported n2 off while the node was up, so it controls another "
			       "machine");
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(json, "test_result_message")),
			       "fence.wrong-machine");
	json_decref(json);
	fixture_free(fixture);
}

/* It failed its test, and then it did its work: so it works. */
static void test_device_works(void)
{
	struct fixture *fixture = fixture_new();

	test_device(fixture, 0, "no route");
	CU_ASSERT_EQUAL(state_fence_named(fixture->state, "bmc")->tested_ms, 0);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 2), false), 0);
	CU_ASSERT_EQUAL(state_fence_named(fixture->state, "bmc")->tested_ms, 0);
	CU_ASSERT_STRING_EQUAL(state_fence_named(fixture->state, "bmc")->test_result, "no route");
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 2), true), 0);
	CU_ASSERT_NOT_EQUAL(state_fence_named(fixture->state, "bmc")->tested_ms, 0);
	CU_ASSERT(tested(fixture, 0)->tested_ms && !tested(fixture, 0)->failed_ms);
	CU_ASSERT(fixture_has_event(fixture, "device bmc can prove again that n2 is dead; it "
					     "answered: said the device"));
	CU_ASSERT_STRING_EQUAL(state_fence_named(fixture->state, "bmc")->test_result,
			       "said the device");
	fixture_free(fixture);
}

/* It called the node off while that was up: what it says soon after is no better. */
static void test_off_before_lost(void)
{
	struct fixture *fixture = fixture_new();

	test_device(fixture, 0, "off");
	CU_ASSERT_EQUAL(state_fence_named(fixture->state, "bmc")->tested_ms, 0);
	fixture->passed_ms += 1000;
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 2, false), STALE);
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 2, true), STALE);
	fixture_free(fixture);
}

/* It is in the ring again: a pending power-off is cancelled. */
static void test_back_without_clusterd(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op;

	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	op = fixture_begin_fence(fixture, 2);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__DAEMON_DOWN), 0);
	CU_ASSERT_EQUAL(state_operation(fixture->state, op)->outcome,
			WIRE__OPERATION__OUTCOME__CANCELLED);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, op, true), STALE);
	fixture_free(fixture);
}

/* Its clusterd is heard again only to say that it goes. */
static void test_back_to_leave(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeFreeze freeze = WIRE__NODE_FREEZE__INIT;
	uint64_t op;

	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	op = fixture_begin_fence(fixture, 2);
	freeze.freeze_ms = 1000;
	command.body_case = WIRE__COMMAND__BODY_NODE_FREEZE;
	command.node_freeze = &freeze;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 2, 102, &command), 0);
	CU_ASSERT_EQUAL(state_operation(fixture->state, op)->outcome,
			WIRE__OPERATION__OUTCOME__CANCELLED);
	fixture_free(fixture);
}

/* A device that was taken away because it switches another machine proves nothing any more. */
static void test_removed_device(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op;

	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	op = fixture_begin_fence(fixture, 2);
	fixture_remove_fence(fixture, "bmc");
	CU_ASSERT_EQUAL(state_operation(fixture->state, op)->outcome,
			WIRE__OPERATION__OUTCOME__CANCELLED);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, op, true), STALE);
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->state, WIRE__NODE__STATE__LOST);
	CU_ASSERT(vm_holds(fixture_vm(fixture), 2));
	fixture_free(fixture);
}

/* Asked while the node was off, answered when it was up again: the device was right. */
static void test_off_before_up(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op;

	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 2), true), 0);
	op = begin_test(fixture, 0);
	fixture_report_node(fixture, 2, 202, "second boot");
	CU_ASSERT_EQUAL(fixture_end_fence_saying(fixture, op, true, "off"), 0);
	CU_ASSERT_NOT_EQUAL(state_fence_named(fixture->state, "bmc")->tested_ms, 0);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 2, false), 0);
	fixture_free(fixture);
}

static int add_device(struct fixture *fixture, const char *name, const char *port, uint32_t node,
		      uint32_t other)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceAdd add = WIRE__FENCE_ADD__INIT;
	Wire__Fence fence = WIRE__FENCE__INIT;
	Wire__FenceTarget one = WIRE__FENCE_TARGET__INIT, two = WIRE__FENCE_TARGET__INIT;
	Wire__FenceTarget *targets[] = { &one, &two };
	Wire__Param ip = { .base = PROTOBUF_C_MESSAGE_INIT(&wire__param__descriptor),
			   .key = (char *)"ip", .value = (char *)"10.0.0.9" };
	Wire__Param ipport = { .base = PROTOBUF_C_MESSAGE_INIT(&wire__param__descriptor),
			       .key = (char *)"ipport", .value = (char *)port };
	Wire__Param login = { .base = PROTOBUF_C_MESSAGE_INIT(&wire__param__descriptor),
			      .key = (char *)"login", .value = (char *)name };
	Wire__Param *params[] = { &ip, &login, &ipport };

	fence.name = (char *)name;
	fence.agent = (char *)"fence_ipmilan";
	fence.params = params;
	fence.n_params = port ? 3 : 2;
	one.node = node;
	two.node = other;
	fence.targets = targets;
	fence.n_targets = other ? 2 : 1;
	add.fence = &fence;
	command.body_case = WIRE__COMMAND__BODY_FENCE_ADD;
	command.fence_add = &add;
	return fixture_apply(fixture, 1, 101, &command);
}

/* A plug's answer is about one node. */
static void test_one_plug(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(add_device(fixture, "first", "9001", 1, 0), 0);
	CU_ASSERT_EQUAL(add_device(fixture, "second", "9001", 3, 0), WIRE__VERDICT__CODE__INVALID);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->text, "by which first fences n1"));
	CU_ASSERT_PTR_NULL(state_fence_named(fixture->state, "second"));
	CU_ASSERT_EQUAL(add_device(fixture, "second", "9003", 3, 0), 0);
	/* Another one of the same node is no harm, and no port is another than a port. */
	CU_ASSERT_EQUAL(add_device(fixture, "again", "9003", 3, 0), 0);
	CU_ASSERT_EQUAL(add_device(fixture, "third", NULL, 2, 0), 0);
	CU_ASSERT_EQUAL(add_device(fixture, "both", "9009", 2, 3), WIRE__VERDICT__CODE__INVALID);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->text, "one plug for n2 and n3"));
	fixture_free(fixture);
}

/* It was reported off and is back with the same kernel: the device no longer proves anything. */
static void test_wrongly_off(void)
{
	struct fixture *fixture = fixture_new();

	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 2), true), 0);
	/* In the ring again, its clusterd takes its time. */
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__DAEMON_DOWN);
	fixture_report_node(fixture, 2, 103, "first boot");
	CU_ASSERT(fixture_has_event(fixture,
				    "was called off by bmc, but ran on: that device switches "
				    "another machine, and VMs may have run twice (clusterctl "
				    "fence remove, fence add)"));
	CU_ASSERT_EQUAL(tested(fixture, 0)->tested_ms, 0);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 2, false), STALE);
	fixture_free(fixture);
}

static void end_unasked(struct fixture *fixture, uint64_t op)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceResult result = WIRE__FENCE_RESULT__INIT;

	result.op = op;
	result.unasked = true;
	result.text = (char *)"the node that was to fence it is gone";
	command.body_case = WIRE__COMMAND__BODY_FENCE_RESULT;
	command.fence_result = &result;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
}

/* Where it could not cut the power when it had to, it is to be tested before it counts again. */
static void test_fails_in_earnest(void)
{
	struct fixture *fixture = fixture_new();

	test_device(fixture, 0, "on");
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	end_unasked(fixture, fixture_begin_fence(fixture, 2));
	CU_ASSERT(tested(fixture, 0)->tested_ms && !tested(fixture, 0)->failed_ms);
	fixture_end_fence_saying(fixture, fixture_begin_fence(fixture, 2), false, "no route");
	CU_ASSERT(!tested(fixture, 0)->tested_ms && tested(fixture, 0)->failed_ms);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 2), true), 0);
	CU_ASSERT(tested(fixture, 0)->tested_ms && !tested(fixture, 0)->failed_ms);
	fixture_free(fixture);
}

UNIT_MAIN("clusterd/core/fencing/apply_fence", { "fence", test_fence },
	  { "fence_late", test_fence_late }, { "fence_budget", test_fence_budget },
	  { "other_device", test_other_device }, { "order_for_another", test_order_for_another },
	  { "budget_among_many", test_budget_among_many }, { "fence_silence", test_fence_silence },
	  { "wrong_clock", test_wrong_clock }, { "budget_lowered", test_budget_lowered },
	  { "booted_leader", test_booted_leader }, { "reported_later", test_reported_later },
	  { "reported_by_quiet_node", test_reported_by_quiet_node },
	  { "committed_late", test_committed_late },
	  { "reported_after_going_alone", test_reported_after_going_alone }, { "jump", test_jump },
	  { "fence_left", test_fence_left }, { "texts_of_fencing", test_texts_of_fencing },
	  { "tested", test_tested }, { "changed", test_changed },
	  { "device_events", test_device_events }, { "messages", test_messages },
	  { "mended", test_mended }, { "device_works", test_device_works },
	  { "off_before_lost", test_off_before_lost },
	  { "back_without_clusterd", test_back_without_clusterd },
	  { "back_to_leave", test_back_to_leave }, { "removed_device", test_removed_device },
	  { "off_before_up", test_off_before_up }, { "one_plug", test_one_plug },
	  { "wrongly_off", test_wrongly_off }, { "fails_in_earnest", test_fails_in_earnest })
