/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests who takes part in a rekey, and what holds its steps back. */
#include "clusterd/core/keys/rekey.h"
#include "messages/keys.h"
#include "tests/trace/world_private.h"
#include "tests/unit/unit.h"

#define CODE(x) WIRE__VERDICT__CODE__##x

static const Wire__Rekey *record(struct world *world)
{
	return rekey_of(core_state(world_core(world, 1)));
}

static Wire__Verdict__Code begin(struct world *world)
{
	Wire__RekeyBegin body = WIRE__REKEY_BEGIN__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;

	command.body_case = WIRE__COMMAND__BODY_REKEY_BEGIN;
	command.rekey_begin = &body;
	world_ask(world, 1, &command);
	return world_verdict(world)->code;
}

/* The node reports the present step. */
static Wire__Verdict__Code report(struct world *world, unsigned node, const char *failure)
{
	Wire__RekeyReport body = WIRE__REKEY_REPORT__INIT;
	Wire__RekeyDeal deal = WIRE__REKEY_DEAL__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;

	body.id = record(world)->id;
	body.step = record(world)->step;
	body.text = (char *)failure;
	body.deal = &deal;
	command.body_case = WIRE__COMMAND__BODY_REKEY_REPORT;
	command.rekey_report = &body;
	world_ask(world, node, &command);
	world_settle(world, 1000);
	return world_verdict(world)->code;
}

static struct world *three_nodes(void)
{
	struct world *world = world_new(3);

	world_test_fences(world);
	world_raise_level(world, 3);
	return world;
}

static void test_only_the_first_step_can_fail(void)
{
	struct world *world = three_nodes();

	CU_ASSERT_FATAL(!begin(world));
	CU_ASSERT_EQUAL(begin(world), CODE(BUSY));
	report(world, 2, "a wrong clock");
	CU_ASSERT_EQUAL(record(world)->step, REKEY_STEP(REFUSED));
	CU_ASSERT(!begin(world));
	for (unsigned node = 1; node <= 3; node++)
		CU_ASSERT(!report(world, node, ""));
	report(world, 3, "");
	report(world, 2, "a full disk");
	CU_ASSERT_EQUAL(record(world)->step, REKEY_STEP(TRUST));
	for (unsigned node = 1; node <= 3; node++)
		CU_ASSERT(!report(world, node, ""));
	CU_ASSERT(record(world)->step == REKEY_STEP(USE) && !record(world)->deal);
	world_free(world);
}

static void test_a_node_that_returns_is_not_locked_out(void)
{
	struct world *world = three_nodes();

	world_stop_daemon(world, 3);
	world_settle(world, 1000);
	world_kill_node(world, 3);
	world_settle(world, 700000);
	CU_ASSERT_EQUAL(begin(world), CODE(NOT_READY));
	world_set_node(world, "n3", "gone", "yes");
	CU_ASSERT_FATAL(!begin(world));
	world_start_node(world, 3);
	world_settle(world, 20000);
	CU_ASSERT_EQUAL(report(world, 3, ""), CODE(STALE));
	CU_ASSERT(!report(world, 1, "") && !report(world, 2, ""));
	world_stop_daemon(world, 3);
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(record(world)->step, REKEY_STEP(OFFER));
	world_kill_node(world, 3);
	world_settle(world, 700000);
	world_set_node(world, "n3", "gone", "yes");
	CU_ASSERT_EQUAL(record(world)->step, REKEY_STEP(DEAL));
	world_free(world);
}

/* Each node runs a VM, and the rekey is in that step. */
static struct world *rekey_in(unsigned nodes, Wire__Rekey__Step step)
{
	struct world *world = world_new(nodes);

	world_test_fences(world);
	world_raise_level(world, 3);
	for (unsigned i = 0; i < nodes; i++) {
		world_add_vm(world, (const char *[]){ "a", "b", "c" }[i], 512);
		world_settle(world, 3000);
	}
	CU_ASSERT_FATAL(!begin(world));
	for (unsigned i = 0; record(world)->step < step && i < 100; i++)
		report(world, i % nodes + 1, "");
	CU_ASSERT_FATAL(record(world)->step == step);
	return world;
}

static void let_time_pass(struct world *world, uint64_t ms)
{
	uint64_t until_ms = world_now(world) + ms;

	while (world_now(world) < until_ms)
		if (!world_step(world))
			world_pass_time(world, world_next_deadline(world) < until_ms
						       ? world_next_deadline(world)
						       : until_ms);
}

/* The switch is off for so long, and n3 then stays away: it has the other key. */
static void check_outage(Wire__Rekey__Step step, uint64_t outage_ms, uint64_t spared_ms)
{
	struct world *world = rekey_in(3, step);

	world_scatter(world);
	let_time_pass(world, outage_ms);
	world_split(world, 1 << 2);
	let_time_pass(world, spared_ms);
	CU_ASSERT(world_has_power(world, 3) && world_runs(world, "c") == 3);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_KEYS_FENCE_HELD), step >= REKEY_STEP(RESEAL));
	let_time_pass(world, 30000);
	CU_ASSERT(!world_has_power(world, 3) && world_runs(world, "c"));
	world_free(world);
}

static void test_a_missing_node_gets_a_round_of_keys(void)
{
	check_outage(REKEY_STEP(USE), 50000, 10000);
	check_outage(REKEY_STEP(RESEAL), 50000, 60000);
	check_outage(REKEY_STEP(DROP), 50000, 60000);
	check_outage(REKEY_STEP(RESEAL), 300000, 375000);
}

static void test_a_dead_node_holds_up_no_vm(void)
{
	for (unsigned nodes = 2; nodes <= 3; nodes++) {
		struct world *world = rekey_in(nodes, REKEY_STEP(RESEAL));

		CU_ASSERT_EQUAL(world_runs(world, "b"), 2);
		world_kill_node(world, 2);
		let_time_pass(world, 20000);
		CU_ASSERT(world_runs(world, "b"));
		world_free(world);
	}
}

static void test_two_nodes_wait_for_the_key(void)
{
	struct world *world = rekey_in(2, REKEY_STEP(RESEAL));

	world_split(world, 1 << 1);
	let_time_pass(world, 55000);
	CU_ASSERT(world_has_power(world, 1) && world_has_power(world, 2));
	let_time_pass(world, 30000);
	CU_ASSERT(world_has_power(world, 1) && !world_has_power(world, 2));
	world_free(world);
}

UNIT_MAIN("clusterd/core/keys/rekey",
	  { "only-the-first-step-can-fail", test_only_the_first_step_can_fail },
	  { "a-node-that-returns-is-not-locked-out", test_a_node_that_returns_is_not_locked_out },
	  { "a-missing-node-gets-a-round-of-keys", test_a_missing_node_gets_a_round_of_keys },
	  { "a-dead-node-holds-up-no-vm", test_a_dead_node_holds_up_no_vm },
	  { "two-nodes-wait-for-the-key", test_two_nodes_wait_for_the_key })
