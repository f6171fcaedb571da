/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests two voters: when one of them goes on alone, and when it waits. */
#include <stdio.h>
#include <string.h>

#include "clusterd/core/core_private.h"
#include "clusterd/core/log/view_change.h"
#include "messages/cluster.h"
#include "messages/fence.h"
#include "messages/quorum.h"
#include "tests/trace/world_private.h"
#include "tests/unit/volume_fixture.h"
#include "tests/unit/said.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"

static struct core_standing standing_of(struct world *world, unsigned node)
{
	struct core_standing standing = { 0 };

	if (world_core(world, node))
		core_standing(world_core(world, node), &standing);
	return standing;
}

static bool is_open(struct world *world, unsigned node)
{
	return standing_of(world, node).open;
}

static bool waits_because(struct world *world, unsigned node, const char *const *said)
{
	const char *why_not = standing_of(world, node).why_not;
	const char *why = said_words(why_not ? why_not : "");

	if (!is_open(world, node) && said_has(why, said))
		return true;
	fprintf(stderr, "n%u: open %d: %s\n", node, is_open(world, node), why);
	return false;
}

static size_t count_voters(struct world *world, unsigned node)
{
	return state_cluster(core_state(world_core(world, node)))->n_voters;
}

/* Two nodes of which both vote, and a VM on each of these. */
static struct world *begin(unsigned first, unsigned second)
{
	struct world *world = world_new(2);

	CU_ASSERT_EQUAL(count_voters(world, 1), 2);
	for (unsigned i = 0; i < 2; i++) {
		const char *name = i ? "b" : "a";
		unsigned node = i ? second : first;

		if (!node)
			continue;
		world_add_vm(world, name, 512);
		world_settle(world, 5000);
		if (world_runs(world, name) != node)
			world_move(world, name, node, WIRE__VM_MOVE__HOW__LIVE);
		world_settle(world, 5000);
		CU_ASSERT(world_has(world, name, node));
	}
	world_story(world);
	return world;
}

/* The power of either fails: the other goes on, runs its VM, and takes it back in. */
static void test_power_fails(void)
{
	for (unsigned dead = 1; dead <= 2; dead++) {
		struct world *world = begin(dead, 0);
		unsigned other = 3 - dead;
		char expected[100];

		world_kill_node(world, dead);
		world_settle(world, 30000);
		snprintf(expected, sizeof(expected), "power of n%u off, by n%u\nn%u: a starts\n",
			 dead, other, other);
		TRACE_EXPECT(world, expected);
		CU_ASSERT(is_open(world, other));
		CU_ASSERT_EQUAL(world_events_any(world, other, MSG_FENCE_ALONE_FENCED,
						 MSG_FENCE_ALONE_OFF),
				1);
		CU_ASSERT_EQUAL(world_events(world, other, MSG_FENCE_PROVEN_OFF), 1);
		CU_ASSERT_EQUAL(count_voters(world, other), 2);
		world_start_node(world, dead);
		world_settle(world, 20000);
		CU_ASSERT(is_open(world, 1) && is_open(world, 2));
		TRACE_EXPECT(world, "");
		/* And once more, the other way round: the proof of then says nothing now. */
		world_kill_node(world, other);
		world_settle(world, 30000);
		snprintf(expected, sizeof(expected), "power of n%u off, by n%u\nn%u: a starts\n",
			 other, dead, dead);
		TRACE_EXPECT(world, expected);
		world_free(world);
	}
}

/* The link is cut: the node with more VMs goes on; of equals the lower one. */
static void test_cut(void)
{
	static const struct {
		unsigned a, b, survivor;
	} cases[] = { { 0, 0, 1 }, { 1, 2, 1 }, { 2, 0, 2 }, { 2, 2, 2 }, { 1, 0, 1 } };

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct world *world = begin(cases[i].a, cases[i].b);
		unsigned other = 3 - cases[i].survivor;
		char line[60];

		world_split(world, 1);
		world_settle(world, 30000);
		CU_ASSERT(is_open(world, cases[i].survivor));
		CU_ASSERT(!world_has_power(world, other));
		snprintf(line, sizeof(line), "power of n%u off", cases[i].survivor);
		CU_ASSERT_PTR_NULL(strstr(world_story(world), line));
		/* It boots before the link is mended: it has been fenced, and waits. */
		world_start_node(world, other);
		world_settle(world, 100000);
		CU_ASSERT(is_open(world, cases[i].survivor));
		CU_ASSERT(world_has_power(world, cases[i].survivor));
		CU_ASSERT(waits_because(world, other, SAID(MSG_TWO_NODES_NOT_ENTITLED)));
		world_split(world, 0);
		world_settle(world, 20000);
		CU_ASSERT(is_open(world, 1) && is_open(world, 2));
		world_free(world);
	}
}

/* ------------------------------------------------------------------ cut off, and seen to write */

enum { BOTH = 3, GRACE_MS = 10000, DELAY_MS = 5000, MOMENT_MS = 2000 };

static void pass(struct world *world, uint64_t ms)
{
	uint64_t until_ms = world_now(world) + ms;

	while (world_now(world) < until_ms) {
		uint64_t next_ms = world_next_deadline(world);

		if (!world_step(world))
			world_pass_time(world, next_ms < until_ms ? next_ms : until_ms);
	}
}

/* VM a runs on n1, and both write their heartbeats to a volume. */
static struct world *begin_beating(const char *driver)
{
	struct world *world = volume_fixture_fill(begin(1, 0), driver);

	world_pulse(world, BOTH);
	world_settle(world, 10000);
	world_story(world);
	return world;
}

static bool have_power(struct world *world)
{
	return world_has_power(world, 1) && world_has_power(world, 2);
}

/* The network is back in time, or is not: then one of them goes on, as ever. */
static void test_isolated(void)
{
	struct world *world = begin_beating("lvm");

	world_split(world, 1);
	pass(world, GRACE_MS - MOMENT_MS);
	CU_ASSERT(have_power(world));
	CU_ASSERT(waits_because(world, 1, SAID(MSG_TWO_NODES_ISOLATED, "node=n2")));
	CU_ASSERT(waits_because(world, 2, SAID(MSG_TWO_NODES_ISOLATED, "node=n1")));
	world_split(world, 0);
	world_settle(world, 30000);
	CU_ASSERT(is_open(world, 1) && is_open(world, 2));
	CU_ASSERT(world_has(world, "a", 1));
	TRACE_EXPECT(world, "");

	world_split(world, 1);
	pass(world, GRACE_MS - MOMENT_MS);
	CU_ASSERT(have_power(world));
	pass(world, 2 * MOMENT_MS);
	TRACE_EXPECT(world, "power of n2 off, by n1\n");
	CU_ASSERT(is_open(world, 1));
	world_settle(world, 30000);
	CU_ASSERT(world_has_power(world, 1));
	CU_ASSERT(world_has(world, "a", 1));
	world_free(world);
}

/* The node that fences second waits as long after the grace as without one, whichever is dead. */
static void test_isolated_second(void)
{
	struct world *world = begin_beating("lvm");

	/* It cannot fence, and is alive. */
	world_fence_fails(world, "no answer");
	world_split(world, 1);
	pass(world, GRACE_MS + DELAY_MS - MOMENT_MS);
	CU_ASSERT(waits_because(world, 2, SAID(MSG_TWO_NODES_DELAY)));
	world_free(world);

	world = begin_beating("lvm");
	world_kill_node(world, 1);
	pass(world, MOMENT_MS);
	world_pulse(world, 2);
	pass(world, GRACE_MS + DELAY_MS - 2 * MOMENT_MS);
	CU_ASSERT_FALSE(is_open(world, 2));
	pass(world, 2 * MOMENT_MS);
	CU_ASSERT(is_open(world, 2));
	world_settle(world, 30000);
	CU_ASSERT(world_has(world, "a", 2));
	world_free(world);
}

/* Network and storage fail together, and the first sees that seconds after the second. */
static void test_isolated_unequally(void)
{
	struct world *world = begin_beating("lvm");

	world_split(world, 1);
	pass(world, MOMENT_MS);
	host_pulse(world->machines[2].host, 0);
	pass(world, DELAY_MS + MOMENT_MS);
	CU_ASSERT(have_power(world));
	host_pulse(world->machines[1].host, 0);
	pass(world, MOMENT_MS);
	TRACE_EXPECT(world, "power of n2 off, by n1\n");
	CU_ASSERT(is_open(world, 1));
	world_free(world);
}

/* Its heartbeat stops; or others would wait for its locks; or the grace is set to 0. */
static void test_not_isolated(void)
{
	for (int why = 0; why < 3; why++) {
		struct world *world = begin_beating(why == 1 ? "gfs2" : "lvm");

		if (why == 2)
			world_set_cluster(world, "fence.isolation_s", "0");
		world_split(world, 1);
		if (!why) {
			pass(world, MOMENT_MS);
			CU_ASSERT(have_power(world));
			world_pulse(world, 1);
		}
		pass(world, MOMENT_MS);
		TRACE_EXPECT(world, "power of n2 off, by n1\n");
		world_free(world);
	}
}

/* The grace ends even if the network flaps and no node can send. */
static void test_isolated_again(void)
{
	struct world *world = begin_beating("lvm");

	world_split(world, 1);
	world_kill_daemon(world, 2);
	for (int i = 0; i < 3; i++) {
		pass(world, GRACE_MS - MOMENT_MS);
		CU_ASSERT(have_power(world));
		world_split(world, 0);
		pass(world, 100);
		world_split(world, 1);
	}
	CU_ASSERT_FALSE(is_open(world, 1));
	pass(world, GRACE_MS - MOMENT_MS);
	CU_ASSERT(is_open(world, 1));
	CU_ASSERT_FALSE(world_has_power(world, 2));
	world_free(world);
}

/* A node that is seen to write cannot be confirmed off. */
static void test_isolated_vouched(void)
{
	struct world *world = begin_beating("gfs2");
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeDead dead = WIRE__NODE_DEAD__INIT;

	world_fence_fails(world, "no answer");
	world_split(world, 1);
	pass(world, MOMENT_MS);
	dead.name = (char *)"n2";
	command.body_case = WIRE__COMMAND__BODY_NODE_DEAD;
	command.node_dead = &dead;
	world_ask(world, 1, &command);
	CU_ASSERT_FALSE(is_open(world, 1));
	world_kill_node(world, 2);
	world_pulse(world, 1);
	pass(world, MOMENT_MS);
	world_ask(world, 1, &command);
	CU_ASSERT(is_open(world, 1));
	world_free(world);
}

/* Its device switches another machine, and says "off": it is seen to write, so it is on. */
static void test_isolated_miswired(void)
{
	struct world *world = begin_beating("lvm");

	world_miswire(world, 2, true);
	world_miswire(world, 1, true);
	world_split(world, 1);
	for (int i = 0; i < 30; i++) {
		pass(world, MOMENT_MS);
		CU_ASSERT_FALSE(is_open(world, 1) || is_open(world, 2));
	}
	CU_ASSERT(have_power(world));
	/* Its answer gets old, and it is asked again. */
	pass(world, MOMENT_MS);
	CU_ASSERT(waits_because(world, 1,
				SAID(MSG_TWO_NODES_BEATS_ON, "device=bmc-n2", "node=n2")));
	world_kill_node(world, 2);
	world_pulse(world, 1);
	pass(world, MOMENT_MS);
	CU_ASSERT(is_open(world, 1));
	world_free(world);
}

/* The node that was alone last goes on alone after a boot, too; the other waits. */
static void test_boots(void)
{
	struct world *world = begin(1, 0);

	world_kill_node(world, 2);
	world_settle(world, 30000);
	world_kill_node(world, 1);
	world_story(world);
	world_start_node(world, 2);
	world_settle(world, 200000);
	TRACE_EXPECT(world, "");
	CU_ASSERT(waits_because(world, 2,
				SAID(MSG_TWO_NODES_NO_QUORUM, "self=n2", "other=n1",
				     "missing=n1")));
	CU_ASSERT(waits_because(world, 2, SAID(MSG_TWO_NODES_START, "node=n1")));
	world_kill_node(world, 2);
	world_start_node(world, 1);
	/* It is off: nothing needs to be cut. */
	world_settle(world, 5000);
	TRACE_EXPECT(world, "n1: a starts\n");
	CU_ASSERT(is_open(world, 1));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_ALONE_OFF, "node=n2", "by=bmc-n2"), 2);
	world_start_node(world, 2);
	world_settle(world, 20000);
	CU_ASSERT(is_open(world, 1) && is_open(world, 2));
	/* Both have been in one epoch since: it is no longer the holder. */
	world_kill_node(world, 1);
	world_kill_node(world, 2);
	world_start_node(world, 1);
	world_settle(world, 200000);
	CU_ASSERT(waits_because(world, 1, SAID(MSG_TWO_NODES_NOT_ENTITLED, "node=n2")));
	world_free(world);
}

/* Whenever its power fails again: the promise of an epoch is on disk before its first entry. */
static void test_holder_boots_again(void)
{
	for (unsigned steps = 0; steps < 20; steps++) {
		struct world *world = begin(1, 0);

		world_kill_node(world, 2);
		world_settle(world, 30000);
		for (unsigned boot = 0; boot < 2; boot++) {
			world_kill_node(world, 1);
			world_start_node(world, 1);
			for (unsigned i = 0; i < steps; i++)
				world_tick(world);
		}
		world_settle(world, 60000);
		if (!is_open(world, 1))
			fprintf(stderr, "after %u steps\n", steps);
		CU_ASSERT(is_open(world, 1));
		world_free(world);
	}
}

/* One that boots may be slow: it is not cut off in the middle of that. */
static void test_holder_waits_for_a_boot(void)
{
	struct world *world = begin(1, 0);

	world_kill_node(world, 2);
	world_settle(world, 30000);
	world_kill_node(world, 1);
	world_story(world);
	world_split(world, 1);
	world_start_node(world, 2);
	world_start_node(world, 1);
	world_settle(world, 50000);
	TRACE_EXPECT(world, "");
	CU_ASSERT(waits_because(world, 1,
				SAID(MSG_TWO_NODES_FAILED, "device=bmc-n2", "why",
				     MSG_TWO_NODES_IS_ON)));
	world_settle(world, 30000);
	TRACE_EXPECT(world, "power of n2 off, by n1\nn1: a starts\n");
	world_free(world);
}

/* A restarted daemon knows as much about the machine's boot as the one before. */
static void test_daemon_restarts(void)
{
	struct world *world = begin(2, 0);

	world_kill_daemon(world, 1);
	world_settle(world, 30000);
	/* In the ring, it may only be restarted: its power is not cut. */
	TRACE_EXPECT(world, "");
	CU_ASSERT(waits_because(world, 2, SAID(MSG_TWO_NODES_ONLY_DAEMON)));
	world_kill_node(world, 2);
	world_start_daemon(world, 1);
	world_settle(world, 5000);
	TRACE_EXPECT(world, "n1: a starts\n");
	CU_ASSERT(is_open(world, 1));
	world_free(world);
}

/* It is back before the round without it is closed: that round is void. */
static void test_back_too_early(void)
{
	for (unsigned steps = 0; steps < 12; steps++) {
		struct world *world = begin(0, 0);

		world_split(world, 2);
		CU_ASSERT(world_until(world, "power of n2 off, by n1"));
		for (unsigned i = 0; i < steps; i++)
			world_step(world);
		world_split(world, 0);
		world_start_node(world, 2);
		world_settle(world, 30000);
		CU_ASSERT(is_open(world, 1) && is_open(world, 2));
		world_free(world);
	}
}

/* READY is not OPEN: the other need not have promised that epoch, and may know more some day. */
static void test_ready_is_not_open(void)
{
	unsigned waited = 0, went_on = 0;

	for (unsigned steps = 0; steps < 60; steps++) {
		struct world *world = begin(0, 0);
		bool seen = false;

		world_kill_node(world, 1);
		world_settle(world, 30000);
		world_start_node(world, 1);
		for (unsigned i = 0; i < steps && !seen; i++) {
			world_step(world);
			seen = is_open(world, 1);
		}
		world_kill_node(world, 2);
		world_settle(world, 100000);
		CU_ASSERT_EQUAL(is_open(world, 1), seen);
		waited += !seen;
		went_on += seen;
		world_free(world);
	}
	CU_ASSERT(waited > 5 && went_on > 5);
}

/* No answer is no proof, however often it is asked. */
static void test_no_answer(void)
{
	struct world *world = begin(1, 0);

	world_fence_fails(world, "cannot be reached");
	world_kill_node(world, 2);
	world_settle(world, 300000);
	TRACE_EXPECT(world, "");
	CU_ASSERT(waits_because(world, 1,
				SAID(MSG_TWO_NODES_PAUSE, "why", MSG_TWO_NODES_FAILED,
				     "device=bmc-n2", "why=cannot be reached")));
	CU_ASSERT(waits_because(world, 1, SAID(MSG_TWO_NODES_WORD, "node=n2")));
	CU_ASSERT_EQUAL(standing_of(world, 1).unproven, 2);
	/* The way out is also named during a call. */
	while (!world_core(world, 1)->two_node.ask)
		world_tick(world);
	CU_ASSERT(waits_because(world, 1, SAID(MSG_TWO_NODES_OR_WORD, "node=n2")));
	world_fence_fails(world, NULL);
	world_settle(world, 130000);
	CU_ASSERT_EQUAL(standing_of(world, 1).unproven, 0);
	TRACE_EXPECT(world, "power of n2 off, by n1\n");
	CU_ASSERT(is_open(world, 1));
	world_free(world);
}

/* Each has fenced the other: both wait for each other, and go on together. */
static void test_both_fenced(void)
{
	struct world *world = begin(1, 2);

	world_fence_fails(world, "cannot be reached");
	world_split(world, 1);
	world_settle(world, 10000);
	world_fence_fails(world, NULL);
	world_kill_node(world, 1);
	world_kill_node(world, 2);
	world_story(world);
	world_start_node(world, 1);
	world_start_node(world, 2);
	world_settle(world, 300000);
	TRACE_EXPECT(world, "");
	CU_ASSERT(waits_because(world, 1, SAID(MSG_TWO_NODES_NOT_ENTITLED, "node=n2")));
	CU_ASSERT(waits_because(world, 2, SAID(MSG_TWO_NODES_NOT_ENTITLED, "node=n1")));
	world_split(world, 0);
	world_settle(world, 30000);
	CU_ASSERT(is_open(world, 1) && is_open(world, 2));
	world_free(world);
}

/* A clean stop is no death: its guests run on, so its device is only asked. */
static void test_clean_leave(void)
{
	struct world *world = begin(2, 0);

	world_stop_daemon(world, 2);
	world_settle(world, 5000);
	world_story(world);
	world_split(world, 1);
	world_settle(world, 60000);
	TRACE_EXPECT(world, "");
	CU_ASSERT(waits_because(world, 1,
				SAID(MSG_TWO_NODES_FAILED, "device=bmc-n2", "why",
				     MSG_TWO_NODES_IS_ON)));
	world_kill_node(world, 2);
	world_settle(world, 130000);
	TRACE_EXPECT(world, "n1: a starts\n");
	CU_ASSERT(is_open(world, 1));
	world_free(world);
}

/* Two voters need a device each: without one, only a single node votes. */
static void test_devices_make_voters(void)
{
	struct world *world = begin(1, 0);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceRemove remove = WIRE__FENCE_REMOVE__INIT;

	remove.name = (char *)"bmc-n1";
	command.body_case = WIRE__COMMAND__BODY_FENCE_REMOVE;
	command.fence_remove = &remove;
	world_ask(world, 1, &command);
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(count_voters(world, 1), 1);
	CU_ASSERT_EQUAL(state_cluster(core_state(world_core(world, 1)))->voters[0], 1);
	/* As it was of old: the one that votes goes on, the other one waits. */
	world_kill_node(world, 1);
	world_settle(world, 60000);
	CU_ASSERT(waits_because(world, 2, SAID(MSG_QUORUM_NONE)));
	world_free(world);
}

static void set_vote(struct world *world, const char *node, const char *vote)
{
	Wire__Param change = WIRE__PARAM__INIT, *changes[] = { &change };
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeSet set = WIRE__NODE_SET__INIT;

	change.key = (char *)"vote";
	change.value = (char *)vote;
	set.name = (char *)node;
	set.changes = changes;
	set.n_changes = 1;
	command.body_case = WIRE__COMMAND__BODY_NODE_SET;
	command.node_set = &set;
	world_ask(world, 1, &command);
}

static void test_device(struct world *world, unsigned from, const char *device)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceTest test = WIRE__FENCE_TEST__INIT;

	test.name = (char *)device;
	command.body_case = WIRE__COMMAND__BODY_FENCE_TEST;
	command.fence_test = &test;
	world_ask(world, from, &command);
}

/*
 * n2 is cut off with a VM, and its device switches off the third node, which does not vote. This is
 * no proof for n1, and is done once, however often the third is switched on again.
 */
static void test_third_is_hit(void)
{
	struct world *world = world_new(3);

	test_device(world, 2, "bmc-n1");
	test_device(world, 1, "bmc-n2");
	set_vote(world, "n3", "no");
	world_add_vm(world, "a", 512);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(count_voters(world, 1), 2);
	if (world_runs(world, "a") != 2)
		world_move(world, "a", 2, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	CU_ASSERT(world_has(world, "a", 2));
	world_plug(world, 2, 3);
	/* Else it would do the same to n1. */
	world_kill_daemon(world, 2);
	world_split(world, 1 << 1);
	CU_ASSERT(world_until(world, "power of n3 off"));
	world_story(world);
	world_settle(world, 600000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 2);
	CU_ASSERT(waits_because(world, 1, SAID(MSG_TWO_NODES_HIT, "hit=n3")));
	world_start_node(world, 3);
	world_settle(world, 600000);
	CU_ASSERT(world_has_power(world, 3));
	CU_ASSERT_EQUAL(world_runs(world, "a"), 2);
	world_free(world);
}

/*
 * One of two voters is alone, and a third node is made a voter. Whenever that one's daemon is
 * restarted, both go on: a change that is under way needs the new voters, and not the dead one.
 */
static void test_third_becomes_voter(void)
{
	unsigned pending = 0;

	for (unsigned steps = 0; steps < 60; steps++) {
		struct world *world = world_new(3);
		struct voters voters[2];

		test_device(world, 2, "bmc-n1");
		test_device(world, 1, "bmc-n2");
		set_vote(world, "n3", "no");
		world_settle(world, 10000);
		CU_ASSERT_EQUAL(count_voters(world, 1), 2);
		world_kill_node(world, 2);
		world_settle(world, 30000);
		CU_ASSERT(standing_of(world, 1).alone);
		set_vote(world, "n3", "yes");
		for (unsigned i = 0; i < steps; i++)
			world_step(world);
		pending += reconfigure_pending(world_core(world, 1)->replica, voters) > 0;
		world_kill_daemon(world, 3);
		world_start_daemon(world, 3);
		world_settle(world, 60000);
		CU_ASSERT(is_open(world, 1) && is_open(world, 3));
		CU_ASSERT_EQUAL(count_voters(world, 1), 3);
		world_free(world);
	}
	CU_ASSERT(pending > 3);
}

/* One of two nodes loses its disk: the other has everything, and takes the node back. */
static void test_new_disk(void)
{
	for (unsigned gone = 1; gone <= 2; gone++) {
		struct world *world = begin(gone, 0);
		unsigned other = 3 - gone;

		world_kill_node(world, gone);
		world_settle(world, 30000);
		world_new_disk(world, gone);
		world_start_node(world, gone);
		world_settle(world, 20000);
		CU_ASSERT(is_open(world, 1) && is_open(world, 2));
		/* And it is a voter like the other: it may go on alone itself. */
		world_kill_node(world, other);
		world_settle(world, 30000);
		CU_ASSERT(is_open(world, gone));
		world_free(world);
	}
}

/* A node that booted since the two were together cannot know whether the lost disk knew more. */
static void test_new_disk_after_boot(void)
{
	struct world *world = begin(1, 0);

	world_kill_node(world, 2);
	world_settle(world, 30000);
	world_kill_node(world, 1);
	world_new_disk(world, 1);
	world_start_node(world, 1);
	world_start_node(world, 2);
	world_settle(world, 60000);
	CU_ASSERT(waits_because(world, 2, SAID(MSG_QUORUM_OTHER_DISK, "nodes=n1")));
	CU_ASSERT(waits_because(world, 2, SAID(MSG_QUORUM_OLD_DISK)));
	world_free(world);
}

/*
 * One of two loses its disk, the other one goes on without that; then the old one is put back, with
 * the machine on all the time. It does not know what was done meanwhile, and does not go on alone.
 */
static void test_old_disk_is_back(void)
{
	for (unsigned gone = 1; gone <= 2; gone++) {
		struct world *world = begin(0, 0);
		unsigned other = 3 - gone;

		world_kill_daemon(world, gone);
		world_copy_disk(world, gone);
		world_new_disk(world, gone);
		world_start_daemon(world, gone);
		world_settle(world, 20000);
		CU_ASSERT_STRING_EQUAL(world_add_vm(world, "new", 512), "");
		world_settle(world, 5000);
		world_kill_node(world, other);
		world_kill_daemon(world, gone);
		world_turn_back_disk(world, gone);
		world_start_daemon(world, gone);
		world_settle(world, 60000);
		CU_ASSERT(waits_because(world, gone, SAID(MSG_TWO_NODES_NOT_ENTITLED)));
		/* The one that it had last may know more than any other. */
		world_start_node(world, other);
		world_settle(world, 60000);
		CU_ASSERT(waits_because(world, gone, SAID(MSG_QUORUM_OLD_DISK)));
		world_free(world);
	}
}

/*
 * The one that went on alone has a wrong copy, and the other one makes the right one of its log, on
 * a new disk. It does not start over for ever, and a restart ends the dispute.
 */
static void test_wrong_copy_alone(void)
{
	struct world *world = begin(2, 0);
	struct core_standing standing;

	world_kill_node(world, 1);
	world_settle(world, 30000);
	CU_ASSERT(is_open(world, 2));
	world_spoil(world, 2);
	world_want(world, "a", WIRE__VM__WANTED__RUNNING);
	world_new_disk(world, 1);
	world_start_node(world, 1);
	world_settle(world, 60000);
	TRACE_EXPECT(world, "power of n1 off, by n2\n");
	core_standing(world_core(world, 2), &standing);
	CU_ASSERT_PTR_NOT_NULL_FATAL(standing.disputed);
	CU_ASSERT_PTR_NOT_NULL(strstr(standing.disputed, "restart clusterd"));
	world_kill_daemon(world, 2);
	world_start_daemon(world, 2);
	world_settle(world, 60000);
	TRACE_EXPECT(world, "");
	core_standing(world_core(world, 2), &standing);
	CU_ASSERT_PTR_NULL(standing.disputed);
	CU_ASSERT(is_open(world, 1) && is_open(world, 2));
	world_free(world);
}

/* The second voter comes with a wrong copy: it votes once it has another one, with its new disk. */
static void test_wrong_second_voter(void)
{
	struct world *world = begin(0, 0);

	set_vote(world, "n2", "no");
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(count_voters(world, 1), 1);
	world_split(world, 2);
	set_vote(world, "n2", "yes");
	world_settle(world, 100);
	world_spoil(world, 2);
	world_split(world, 0);
	CU_ASSERT_TRUE(world_until(world, "n2: daemon ends"));
	world_settle(world, 20000);
	CU_ASSERT_EQUAL(count_voters(world, 1), 1);
	world_start_daemon(world, 2);
	world_settle(world, 20000);
	CU_ASSERT(is_open(world, 1) && is_open(world, 2));
	CU_ASSERT_EQUAL(count_voters(world, 1), 2);
	world_free(world);
}

UNIT_MAIN("clusterd/core/fencing/two_node_fence", { "power fails", test_power_fails },
	  { "cut", test_cut }, { "boots", test_boots },
	  { "holder boots again", test_holder_boots_again },
	  { "holder waits for a boot", test_holder_waits_for_a_boot },
	  { "daemon restarts", test_daemon_restarts }, { "back too early", test_back_too_early },
	  { "ready is not open", test_ready_is_not_open }, { "no answer", test_no_answer },
	  { "both fenced", test_both_fenced }, { "clean leave", test_clean_leave },
	  { "devices make voters", test_devices_make_voters },
	  { "wrong second voter", test_wrong_second_voter },
	  { "wrong copy alone", test_wrong_copy_alone }, { "new disk", test_new_disk },
	  { "old disk is back", test_old_disk_is_back },
	  { "new disk after boot", test_new_disk_after_boot },
	  { "third becomes voter", test_third_becomes_voter },
	  { "third is hit", test_third_is_hit }, { "isolated", test_isolated },
	  { "isolated, second", test_isolated_second },
	  { "isolated, unequally", test_isolated_unequally }, { "not isolated", test_not_isolated },
	  { "isolated again", test_isolated_again },
	  { "isolated, and vouched for", test_isolated_vouched },
	  { "isolated, and the device is another's", test_isolated_miswired })
