/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests corosync.conf through the log: its distribution, its reload, and the order of steps. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/cluster/corosync_conf.h"
#include "clusterd/core/state/feature.h"
#include "messages/cluster.h"
#include "tests/trace/world_private.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"

/* ---------------------------------------------------------------- what administrators do */

static const char *add_node(struct world *world, unsigned node, const char *link)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeAdd add = WIRE__NODE_ADD__INIT;
	char name[8], own[16], *links[] = { link ? (char *)link : own };

	snprintf(name, sizeof(name), "n%u", node);
	snprintf(own, sizeof(own), "10.0.0.%u", node);
	add.name = add.address = name;
	add.id = node;
	add.ring_links = links;
	add.n_ring_links = 1;
	command.body_case = WIRE__COMMAND__BODY_NODE_ADD;
	command.node_add = &add;
	return world_ask(world, 1, &command);
}

static const char *set_node(struct world *world, const char *node, const char *key,
			    const char *value)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeSet set = WIRE__NODE_SET__INIT;
	Wire__Param change = WIRE__PARAM__INIT, *changes = &change;

	change.key = (char *)key;
	change.value = (char *)value;
	set.name = (char *)node;
	set.changes = &changes;
	set.n_changes = 1;
	command.body_case = WIRE__COMMAND__BODY_NODE_SET;
	command.node_set = &set;
	return world_ask(world, 1, &command);
}

/* Its device first; what it ran, nothing does. */
static const char *remove_node(struct world *world, const char *node)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceRemove fence = WIRE__FENCE_REMOVE__INIT;
	Wire__NodeRemove remove = WIRE__NODE_REMOVE__INIT;
	const char *verdict;
	char device[16];

	snprintf(device, sizeof(device), "bmc-%s", node);
	fence.name = device;
	command.body_case = WIRE__COMMAND__BODY_FENCE_REMOVE;
	command.fence_remove = &fence;
	world_ask(world, 1, &command);
	set_node(world, node, "placement", "no");
	remove.name = (char *)node;
	command.body_case = WIRE__COMMAND__BODY_NODE_REMOVE;
	command.node_remove = &remove;
	verdict = world_ask(world, 1, &command);
	world_settle(world, 3000);
	return verdict;
}

static void raise_level(struct world *world)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FeatureRaise raise = WIRE__FEATURE_RAISE__INIT;

	raise.level = FEATURE_SECOND;
	command.body_case = WIRE__COMMAND__BODY_FEATURE_RAISE;
	command.feature_raise = &raise;
	world_ask(world, 1, &command);
}

/* ---------------------------------------------------------------- how far it is */

static const Wire__Ring *ring_of(struct world *world)
{
	return state_cluster(core_state(world_core(world, 1)))->ring;
}

/* The nodes that work with the last version: bit n-1 = node n. */
static uint64_t up_to_date_nodes(struct world *world)
{
	uint64_t nodes = 0;

	for (unsigned n = 1; n <= world->nodes; n++)
		if (world_has_power(world, n) &&
		    world_ring_runs(world, n) == ring_of(world)->version)
			nodes |= 1ull << (n - 1);
	return nodes;
}

static bool is_in_force(struct world *world)
{
	return ring_of(world)->in_force == ring_of(world)->version;
}

static bool waits_for(struct world *world, const char *const *said)
{
	_cleanup_(freep) char *why = ring_why_not(core_state(world_core(world, 1)));
	bool is_so = why && said_has(why, said);

	if (!is_so)
		fprintf(stderr, "it waits for: %s\n", why ? why : "nothing");
	return is_so;
}

/* Four nodes were there, and n4 is gone, with its machine. */
static struct world *begin_without_n4(void)
{
	struct world *world = world_new_with_ring(4);

	world_kill_node(world, 4);
	world_settle(world, 60000);
	remove_node(world, "n4");
	world_settle(world, 30000);
	CU_ASSERT_TRUE(is_in_force(world));
	CU_ASSERT_EQUAL(up_to_date_nodes(world), 7);
	world_story(world);
	return world;
}

/* ---------------------------------------------------------------- stories */

static void test_begins(void)
{
	struct world *world = world_new_with_ring(3);
	uint64_t index;

	CU_ASSERT_TRUE(is_in_force(world));
	CU_ASSERT_EQUAL(ring_of(world)->version, 1);
	CU_ASSERT_EQUAL(up_to_date_nodes(world), 7);
	/* Copies are compared once; nothing more is to be done, nor said. */
	world_settle(world, 600000);
	index = state_index(core_state(world_core(world, 1)));
	world_settle(world, 3600000);
	CU_ASSERT_EQUAL(state_index(core_state(world_core(world, 1))), index);
	TRACE_EXPECT(world, "");
	world_free(world);
}

static const char *take_over_with(struct world *world, size_t nodes, const char *last,
				  uint32_t idle_rounds)
{
	char *links[][1] = { { (char *)"10.0.0.1" }, { (char *)"10.0.0.2" }, { (char *)last } };
	Wire__RingNode nodes_of[ARRAY_SIZE(links)], *all[ARRAY_SIZE(links)];
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__RingBegin begin = WIRE__RING_BEGIN__INIT;

	for (size_t i = 0; i < nodes; i++) {
		wire__ring_node__init(&nodes_of[i]);
		nodes_of[i].id = (uint32_t)i + 1;
		nodes_of[i].links = links[i];
		nodes_of[i].n_links = 1;
		all[i] = &nodes_of[i];
	}
	begin.token_ms = 3000;
	begin.idle_rounds = idle_rounds;
	begin.nodes = all;
	begin.n_nodes = nodes;
	command.body_case = WIRE__COMMAND__BODY_RING_BEGIN;
	command.ring_begin = &begin;
	return world_ask(world, 1, &command);
}

static const char *take_over(struct world *world, size_t nodes, const char *last)
{
	return take_over_with(world, nodes, last, 12);
}

static void test_idle_rounds_taken_over(void)
{
	static const struct {
		uint32_t running, kept;
	} cases[] = { { 0, 0 }, { 5, 0 }, { 6, 6 }, { 1000, 1000 }, { 1001, 0 } };

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct world *world = world_new(3);

		raise_level(world);
		CU_ASSERT_STRING_EQUAL(take_over_with(world, 3, "10.0.0.3", cases[i].running), "");
		world_settle(world, 30000);
		CU_ASSERT_EQUAL(ring_of(world)->idle_rounds, cases[i].kept);
		world_free(world);
	}
}

/* Administrators wrote it until now, and know it better than the cluster. */
static void test_taken_over(void)
{
	struct world *world = world_new(3);
	struct ring ring;

	CU_ASSERT_PTR_NOT_NULL(strstr(take_over(world, 3, "10.0.0.3"), "cluster upgrade"));
	raise_level(world);
	CU_ASSERT_PTR_NOT_NULL(strstr(take_over(world, 2, ""), "Corosync does not know n3"));
	CU_ASSERT_PTR_NOT_NULL(strstr(take_over(world, 3, "host3"), "is no address"));
	CU_ASSERT_FALSE(ring_on_record(core_state(world_core(world, 1)), &ring));
	world_story(world);
	CU_ASSERT_STRING_EQUAL(take_over(world, 3, "10.0.0.3"), "");
	world_settle(world, 30000);
	CU_ASSERT_PTR_NOT_NULL(strstr(world_story(world), "n3: corosync.conf of 3 nodes\n"));
	CU_ASSERT_TRUE(is_in_force(world));
	CU_ASSERT_TRUE(ring_on_record(core_state(world_core(world, 1)), &ring));
	CU_ASSERT_STRING_EQUAL(ring.nodes[2].links[0], "10.0.0.3");
	CU_ASSERT_EQUAL(ring.idle_rounds, 12);
	CU_ASSERT_PTR_NOT_NULL(strstr(take_over(world, 3, "10.0.0.3"), "already"));
	world_free(world);
}

/* All have it, then it is reloaded, then the new one may begin. */
static void test_added(void)
{
	struct world *world = begin_without_n4();

	CU_ASSERT_PTR_NOT_NULL(strstr(add_node(world, 4, NULL), "copy corosync.conf there"));
	world_settle(world, 5000);
	TRACE_EXPECT(world, "n1: corosync.conf of 4 nodes\n"
			    "n2: corosync.conf of 4 nodes\n"
			    "n3: corosync.conf of 4 nodes\n"
			    "n1 has corosync.conf reloaded\n");
	CU_ASSERT_TRUE(is_in_force(world));
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_NODE_IN_COROSYNC), 1);
	world_new_disk(world, 4);
	world_copy_ring(world, 2, 4);
	world_start_node(world, 4);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(up_to_date_nodes(world), 15);
	CU_ASSERT_EQUAL(state_node(core_state(world_core(world, 2)), 4)->state,
			WIRE__NODE__STATE__UP);
	TRACE_EXPECT(world, "");
	world_free(world);
}

/* Four nodes: n4 was removed and is added again, and n3 went off before it got the file. */
static struct world *begin_with_one_off(void)
{
	struct world *world = begin_without_n4();

	world_fail_ring(world, 3, "its disk is slow");
	add_node(world, 4, NULL);
	world_settle(world, 5000);
	world_kill_node(world, 3);
	world_fail_ring(world, 3, NULL);
	world_settle(world, 60000);
	TRACE_EXPECT(world, "n1: corosync.conf of 4 nodes\n"
			    "n2: corosync.conf of 4 nodes\n");
	CU_ASSERT_FALSE(is_in_force(world));
	CU_ASSERT_TRUE(waits_for(world, SAID(MSG_NODE_AWAY_UNKNOWING, "node=n3")));
	return world;
}

/* If nothing waits for a node, its device is asked only after some minutes. */
static void confirm_dead(struct world *world, const char *node)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeDead dead = WIRE__NODE_DEAD__INIT;

	dead.name = (char *)node;
	command.body_case = WIRE__COMMAND__BODY_NODE_DEAD;
	command.node_dead = &dead;
	world_ask(world, 1, &command);
}

/* A dry run gets the same answer, and changes nothing. */
static void foretell(struct world *world, Wire__Command *command, Wire__Verdict__Code code)
{
	const struct state *state = core_state(world_core(world, 1));
	uint64_t digest = state_digest(state);

	world_only_plan(world, true);
	world_ask(world, 1, command);
	world_only_plan(world, false);
	CU_ASSERT_EQUAL(world_verdict(world)->code, code);
	CU_ASSERT_EQUAL(state_digest(state), digest);
}

/*
 * Another machine takes the place of one that died, with its address: the others forget the one and
 * learn of the other at once.
 */
static void test_replaced(void)
{
	struct world *world = begin_without_n4();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeAdd add = WIRE__NODE_ADD__INIT;
	char *links[] = { (char *)"10.0.0.3" };
	const struct state *state;
	const char *said;
	struct ring ring;

	world_kill_node(world, 3);
	world_settle(world, 60000);
	add.name = add.replaces = (char *)"n3";
	add.address = links[0];
	add.id = 4;
	add.ring_links = links;
	add.n_ring_links = 1;
	command.body_case = WIRE__COMMAND__BODY_NODE_ADD;
	command.node_add = &add;
	foretell(world, &command, WIRE__VERDICT__CODE__WRONG_STATE);
	confirm_dead(world, "n3");
	foretell(world, &command, WIRE__VERDICT__CODE__OK);
	said = world_ask(world, 1, &command);
	if (!strstr(said, "copy corosync.conf there"))
		fprintf(stderr, "verdict: %s\n", said);
	CU_ASSERT_PTR_NOT_NULL_FATAL(strstr(said, "copy corosync.conf there"));
	world_settle(world, 10000);
	TRACE_EXPECT(world, "n1: corosync.conf of 3 nodes\n"
			    "n2: corosync.conf of 3 nodes\n"
			    "n1 has corosync.conf reloaded\n");
	CU_ASSERT_TRUE(is_in_force(world));
	world_new_disk(world, 4);
	world_copy_ring(world, 2, 4);
	world_start_node(world, 4);
	world_settle(world, 60000);
	state = core_state(world_core(world, 1));
	CU_ASSERT_TRUE(is_in_force(world));
	CU_ASSERT_EQUAL(state_node(state, 4)->state, WIRE__NODE__STATE__UP);
	CU_ASSERT_STRING_EQUAL(state_node(state, 4)->name, "n3");
	CU_ASSERT_TRUE(state_voter(state, 4));
	CU_ASSERT_PTR_NULL(state_node(state, 3));
	CU_ASSERT_TRUE(ring_on_record(state, &ring));
	CU_ASSERT_EQUAL(ring.nodes_n, 3);
	CU_ASSERT_STRING_EQUAL(ring.nodes[2].links[0], "10.0.0.3");
	world_free(world);
}

static const char *replace_node(struct world *world, const char *node, unsigned id)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeAdd add = WIRE__NODE_ADD__INIT;
	char address[16], *links[] = { address };

	snprintf(address, sizeof(address), "10.0.1.%u", id);
	add.name = add.replaces = (char *)node;
	add.address = links[0];
	add.id = id;
	add.ring_links = links;
	add.n_ring_links = 1;
	command.body_case = WIRE__COMMAND__BODY_NODE_ADD;
	command.node_add = &add;
	return world_ask(world, 1, &command);
}

/* It says what to do first: removing the node that is gone would lose its configuration. */
static void test_replaced_one_at_a_time(void)
{
	struct world *world = begin_with_one_off();

	confirm_dead(world, "n3");
	CU_ASSERT_PTR_NOT_NULL(strstr(replace_node(world, "n3", 5),
				      "first remove n4 (clusterctl node remove n4), then replace "
				      "n3, then add n4 again"));
	remove_node(world, "n4");
	world_settle(world, 10000);
	CU_ASSERT_PTR_NOT_NULL(strstr(replace_node(world, "n3", 5), "copy corosync.conf there"));
	world_free(world);

	world = world_new_with_ring(5);
	world_kill_node(world, 4);
	world_kill_node(world, 5);
	world_settle(world, 60000);
	confirm_dead(world, "n4");
	CU_ASSERT_PTR_NOT_NULL(strstr(replace_node(world, "n4", 6), "only the last one can be"));
	remove_node(world, "n5");
	CU_ASSERT_PTR_NOT_NULL(strstr(replace_node(world, "n4", 6), "copy corosync.conf there"));
	world_free(world);
}

/* Two died together, and are replaced one after the other: the second one keeps what is for it. */
static void test_replaced_both(void)
{
	struct world *world = world_new_with_ring(5);
	const struct state *state = core_state(world_core(world, 1));

	CU_ASSERT_PTR_NOT_NULL(strstr(set_node(world, "n4", "gone", "yes"), "a node has no gone"));
	raise_level(world);
	world_kill_node(world, 5);
	world_settle(world, 60000);
	remove_node(world, "n5");
	world_settle(world, 30000);
	world_kill_node(world, 3);
	world_kill_node(world, 4);
	world_settle(world, 60000);
	confirm_dead(world, "n3");
	confirm_dead(world, "n4");
	CU_ASSERT_PTR_NOT_NULL(strstr(replace_node(world, "n3", 5), "n4 is away"));
	CU_ASSERT_PTR_NOT_NULL(strstr(set_node(world, "n2", "gone", "yes"), "is still there"));
	set_node(world, "n4", "gone", "yes");
	/* As long as no replacement has joined it may be found again. */
	set_node(world, "n4", "gone", "no");
	CU_ASSERT_FALSE(state_node(state, 4)->gone);
	set_node(world, "n4", "gone", "yes");
	CU_ASSERT_PTR_NOT_NULL(strstr(replace_node(world, "n3", 5), "copy corosync.conf there"));
	world_settle(world, 10000);
	CU_ASSERT_TRUE(is_in_force(world));
	CU_ASSERT_PTR_NOT_NULL(strstr(set_node(world, "n4", "gone", "no"), "no part of Corosync"));
	world_new_disk(world, 5);
	world_copy_ring(world, 2, 5);
	world_start_node(world, 5);
	world_settle(world, 60000);
	CU_ASSERT_TRUE(is_in_force(world));
	CU_ASSERT_EQUAL(state_node(state, 5)->state, WIRE__NODE__STATE__UP);
	CU_ASSERT_PTR_NOT_NULL(strstr(replace_node(world, "n4", 6), "copy corosync.conf there"));
	CU_ASSERT_STRING_EQUAL(state_node(state, 6)->name, "n4");
	world_free(world);
}

/* It has the new file, but its Corosync works with the old one, and does not know the new node. */
static void test_cut_off_before_reload(void)
{
	struct world *world = begin_without_n4();

	world_fence_fails(world, "no route");
	world_fail_ring(world, 2, "its disk is full");
	add_node(world, 4, NULL);
	world_settle(world, 5000);
	world_split(world, 4);
	world_settle(world, 60000);
	world_fail_ring(world, 2, NULL);
	world_settle(world, 20000);
	CU_ASSERT_EQUAL(up_to_date_nodes(world), 3);
	CU_ASSERT_FALSE(is_in_force(world));
	CU_ASSERT_TRUE(waits_for(world, SAID(MSG_NODE_AWAY_UNKNOWING, "node=n3")));
	world_split(world, 0);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(up_to_date_nodes(world), 7);
	CU_ASSERT_TRUE(is_in_force(world));
	world_free(world);
}

/* It would come back without knowing the new one, and break the ring for all. */
static void test_added_while_one_is_off(void)
{
	struct world *world = begin_with_one_off();

	world_start_node(world, 3);
	world_settle(world, 20000);
	CU_ASSERT_TRUE(is_in_force(world));
	CU_ASSERT_EQUAL(up_to_date_nodes(world), 7);
	/* A node that is off already has to come back first; so has the new one. */
	CU_ASSERT_PTR_NOT_NULL(strstr(add_node(world, 5, NULL), "n4 was added, and has yet to be"));
	remove_node(world, "n4");
	world_kill_node(world, 3);
	world_settle(world, 60000);
	CU_ASSERT_TRUE(is_in_force(world));
	CU_ASSERT_PTR_NOT_NULL(strstr(add_node(world, 4, NULL), "n3 is away, and would come back"));
	CU_ASSERT_PTR_NULL(state_node(core_state(world_core(world, 1)), 4));
	world_free(world);
}

/*
 * So it goes on when that node is removed, though its vote waits for the new one; or when the new
 * one is removed.
 */
static void test_gives_up_off_node(void)
{
	for (unsigned way = 0; way < 2; way++) {
		struct world *world = begin_with_one_off();

		remove_node(world, way ? "n3" : "n4");
		world_settle(world, 10000);
		CU_ASSERT_TRUE(is_in_force(world));
		CU_ASSERT_EQUAL(up_to_date_nodes(world), 3);
		if (way) {
			/* n4 may begin, and n3 would not know it. */
			CU_ASSERT_PTR_NOT_NULL(strstr(set_node(world, "n3", "placement", "yes"),
						      "let it be removed, then add it again"));
			world_new_disk(world, 4);
			world_copy_ring(world, 2, 4);
			world_start_node(world, 4);
			world_settle(world, 20000);
		}
		CU_ASSERT_PTR_NULL(state_node(core_state(world_core(world, 1)), way ? 3 : 4));
		world_free(world);
	}
}

/* It is in the ring again before the others have forgotten it: then it has to know the new one. */
static void test_leaving_and_back(void)
{
	struct world *world = begin_with_one_off();

	world_fail_ring(world, 2, "its disk is full");
	remove_node(world, "n3");
	CU_ASSERT_FALSE(is_in_force(world));
	world_fail_ring(world, 3, "its disk is full");
	world_start_node(world, 3);
	world_settle(world, 20000);
	world_fail_ring(world, 2, NULL);
	world_settle(world, 20000);
	CU_ASSERT_FALSE(is_in_force(world));
	CU_ASSERT_TRUE(waits_for(world,
				 SAID(MSG_NODE_CONF_NOT_TAKEN, "node=n3", "why=its disk is full")));
	world_free(world);
}

/* An id is not reused before all nodes have forgotten its last owner; nor is a node removed. */
static void test_one_at_a_time(void)
{
	struct world *world = world_new_with_ring(4);

	world_fail_ring(world, 2, "its disk is full");
	world_kill_node(world, 4);
	world_settle(world, 60000);
	remove_node(world, "n4");
	world_settle(world, 10000);
	CU_ASSERT_PTR_NOT_NULL(strstr(add_node(world, 4, "10.0.0.9"), "is not in force yet"));
	CU_ASSERT_PTR_NOT_NULL(strstr(remove_node(world, "n3"), "is not in force yet"));
	/* The node that it waits for is the exception: it may be beyond repair. */
	CU_ASSERT_PTR_NULL(strstr(remove_node(world, "n2"), "is not in force yet"));
	world_free(world);
}

/* Only its daemon can report that Corosync has read the file: more reloads do not help. */
static void test_daemon_down(void)
{
	struct world *world = begin_without_n4();

	world_fail_ring(world, 3, "its disk is full");
	add_node(world, 4, NULL);
	world_settle(world, 5000);
	world_kill_daemon(world, 2);
	world_settle(world, 10000);
	world_story(world);
	world_fail_ring(world, 3, NULL);
	world_settle(world, 1800000);
	TRACE_EXPECT(world, "n3: corosync.conf of 4 nodes\n"
			    "n1 has corosync.conf reloaded\n");
	CU_ASSERT_FALSE(is_in_force(world));
	CU_ASSERT_TRUE(waits_for(world, SAID(MSG_NODE_START_CLUSTERD, "node=n2")));
	world_start_daemon(world, 2);
	world_settle(world, 10000);
	CU_ASSERT_TRUE(is_in_force(world));
	world_free(world);
}

/* Corosync does not take it: it is asked again, but less and less often. */
static void test_refused(void)
{
	struct world *world = begin_without_n4();
	const char *story;
	unsigned reloads = 0;

	world_refuse_reload(world, true);
	add_node(world, 4, NULL);
	world_settle(world, 3600000);
	for (story = world_story(world); (story = strstr(story, "reloaded\n")); story++)
		reloads++;
	CU_ASSERT_TRUE(reloads >= 5 && reloads <= 9);
	CU_ASSERT_TRUE(waits_for(world,
				 SAID(MSG_NODE_CONF_NOT_TAKEN, "node=n1",
				      "why=Corosync does not read it")));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_NODE_CONF_REFUSED), 1);
	world_refuse_reload(world, false);
	world_settle(world, 700000);
	CU_ASSERT_TRUE(is_in_force(world));
	world_free(world);
}

/* Its old file is still there, and that is reported once. */
static void test_no_answer(void)
{
	struct world *world = begin_without_n4();
	uint64_t version = ring_of(world)->version;

	world_fail_ring(world, 2, "");
	add_node(world, 4, NULL);
	world_settle(world, 600000);
	CU_ASSERT_EQUAL(state_node(core_state(world_core(world, 1)), 2)->ring_file->disk, version);
	CU_ASSERT_TRUE(waits_for(world,
				 SAID(MSG_NODE_CONF_NOT_TAKEN, "node=n2", "why",
				      MSG_NODE_CONF_AGENT_SLOW)));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_NODE_CONF_REFUSED), 1);
	world_free(world);
}

/* It is on record, so no version of clusterd may come to another one. */
static void test_sum(void)
{
	struct ring ring = {
		.version = 7,
		.name = "hall1",
		.token_ms = 3000,
		.coefficient_ms = 125,
		.nodes = { { .id = 1,
			     .name = "n1",
			     .links = { "10.0.0.1", "10.1.0.1" },
			     .links_n = 2 },
			   { .id = 2, .name = "n2", .links = { "10.0.0.2" }, .links_n = 1 } },
		.nodes_n = 2,
	};

	CU_ASSERT_EQUAL(ring_sum(&ring), 0x1f5d618e);
	ring.version++;
	ring.nodes[0].links_n = 1;
	CU_ASSERT_EQUAL(ring_sum(&ring), 0x1f5d618e);
	ring.idle_rounds = 10;
	CU_ASSERT_NOT_EQUAL(ring_sum(&ring), 0x1f5d618e);
	ring.idle_rounds = 0;
	ring.nodes[0].links[0] = "10.0.0.3";
	CU_ASSERT_NOT_EQUAL(ring_sum(&ring), 0x1f5d618e);
}

/* Apply checks for itself, whichever node reports it. */
static void test_forced_too_early(void)
{
	struct world *world = begin_without_n4();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__RingForce force = WIRE__RING_FORCE__INIT;
	Wire__RingReport report = WIRE__RING_REPORT__INIT;
	Wire__NodeRing ring = WIRE__NODE_RING__INIT;

	world_fail_ring(world, 2, "its disk is full");
	add_node(world, 4, NULL);
	world_settle(world, 5000);
	command.body_case = WIRE__COMMAND__BODY_RING_FORCE;
	command.ring_force = &force;
	force.version = ring_of(world)->version;
	CU_ASSERT_PTR_NOT_NULL(strstr(world_ask(world, 1, &command), "not all nodes work with"));
	CU_ASSERT_FALSE(is_in_force(world));
	command.body_case = WIRE__COMMAND__BODY_RING_REPORT;
	command.ring_report = &report;
	report.ring = &ring;
	report.version = 1;
	ring.disk = ring.running = ring_of(world)->version;
	CU_ASSERT_PTR_NOT_NULL(strstr(world_ask(world, 2, &command), "an older corosync.conf"));
	world_free(world);
}

/* A node that lists too many nodes does no harm: all goes on, and it gets the file on return. */
static void test_removed_while_one_is_off(void)
{
	struct world *world = world_new_with_ring(4);

	world_kill_node(world, 3);
	world_settle(world, 60000);
	world_kill_node(world, 4);
	world_settle(world, 60000);
	remove_node(world, "n4");
	world_settle(world, 30000);
	CU_ASSERT_TRUE(is_in_force(world));
	CU_ASSERT_EQUAL(up_to_date_nodes(world), 3);
	world_story(world);
	world_start_node(world, 3);
	world_settle(world, 30000);
	TRACE_EXPECT(world, "n3: corosync.conf of 3 nodes\n"
			    "n1 has corosync.conf reloaded\n");
	CU_ASSERT_EQUAL(up_to_date_nodes(world), 7);
	world_free(world);
}

static bool has_node(struct world *world, uint32_t id)
{
	return state_node(core_state(world_core(world, 1)), id) != NULL;
}

static struct world *remove_one_of_two_that_are_off(void)
{
	struct world *world = world_new_with_ring(4);

	raise_level(world);
	for (unsigned node = 3; node <= 4; node++) {
		world_kill_node(world, node);
		world_settle(world, 60000);
	}
	remove_node(world, "n4");
	world_settle(world, 60000);
	CU_ASSERT_TRUE(has_node(world, 4));
	CU_ASSERT_EQUAL(ring_of(world)->nodes, 15);
	world_story(world);
	return world;
}

/* At level 2 no two nodes that are away keep a file that the others have left behind. */
static void test_removal_waits_for_other(void)
{
	struct world *world = remove_one_of_two_that_are_off();

	world_start_node(world, 3);
	world_settle(world, 60000);
	CU_ASSERT_FALSE(has_node(world, 4));
	CU_ASSERT_TRUE(is_in_force(world));
	CU_ASSERT_EQUAL(up_to_date_nodes(world), 7);
	world_free(world);
}

static void test_removal_waits_for_itself(void)
{
	struct world *world = remove_one_of_two_that_are_off();

	world_start_node(world, 4);
	world_settle(world, 60000);
	CU_ASSERT_FALSE(has_node(world, 4));
	CU_ASSERT_PTR_NOT_NULL(strstr(world_story(world), "n4: corosync.conf is put away"));
	world_free(world);
}

/* The usual order: the node is shut down, and then removed. */
static void test_removal_waits_after_clean_stop(void)
{
	for (unsigned stopped = 3; stopped <= 4; stopped++) {
		struct world *world = world_new_with_ring(4);

		raise_level(world);
		world_kill_node(world, stopped == 3 ? 4 : 3);
		world_settle(world, 60000);
		world_stop_daemon(world, stopped);
		world_settle(world, 10000);
		remove_node(world, "n4");
		world_settle(world, 60000);
		CU_ASSERT_TRUE(has_node(world, 4) &&
			       state_node(core_state(world_core(world, 1)), 4)->leaving[0]);
		world_free(world);
	}
}

static void test_removal_of_gone_node(void)
{
	struct world *world = remove_one_of_two_that_are_off();

	CU_ASSERT_STRING_EQUAL(set_node(world, "n4", "gone", "yes"), "");
	world_settle(world, 30000);
	CU_ASSERT_FALSE(has_node(world, 4));
	CU_ASSERT_TRUE(is_in_force(world));
	world_free(world);
}

/* Nodes that the others have forgotten cannot disturb them. */
static void test_removal_of_both(void)
{
	struct world *world = remove_one_of_two_that_are_off();

	remove_node(world, "n3");
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(ring_of(world)->nodes, 3);
	CU_ASSERT_TRUE(is_in_force(world));
	world_free(world);
}

/* The others must not forget it while it is in the ring with them. */
static void test_removed_one_stays(void)
{
	struct world *world = world_new_with_ring(4);

	remove_node(world, "n4");
	world_settle(world, 30000);
	/* It ends by itself, and cannot begin again; unless Corosync does not obey, as here. */
	TRACE_EXPECT(world, "n4: corosync.conf is put away\n");
	CU_ASSERT_TRUE(waits_for(world, SAID(MSG_NODE_REMOVED_IN_RING, "id=4")));
	world_kill_node(world, 4);
	world_settle(world, 30000);
	CU_ASSERT_TRUE(is_in_force(world));
	CU_ASSERT_EQUAL(up_to_date_nodes(world), 7);
	world_free(world);
}

/* It is on record again, under its id, and comes with its old store: it needs its Corosync. */
static void test_removed_one_is_added(void)
{
	struct world *world = begin_without_n4();

	add_node(world, 4, NULL);
	world_settle(world, 30000);
	world_story(world);
	world_start_node(world, 4);
	world_settle(world, 60000);
	CU_ASSERT_PTR_NOT_NULL(state_node_gone(core_state(world_core(world, 4)), 4,
					       world->machines[4].disk.id));
	CU_ASSERT_PTR_NULL(strstr(world_story(world), "put away"));
	world_free(world);
}

/* One that cannot write it holds up the reload, and nothing else. */
static void test_full_disk(void)
{
	struct world *world = begin_without_n4();

	CU_ASSERT_STRING_EQUAL(world_add_vm(world, "web1", 64), "");
	world_settle(world, 5000);
	world_story(world);
	world_fail_ring(world, 2, "its disk is full");
	add_node(world, 4, NULL);
	world_settle(world, 60000);
	TRACE_EXPECT(world, "n1: corosync.conf of 4 nodes\n"
			    "n3: corosync.conf of 4 nodes\n");
	CU_ASSERT_TRUE(waits_for(world,
				 SAID(MSG_NODE_CONF_NOT_TAKEN, "node=n2", "why=its disk is full")));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_NODE_CONF_REFUSED), 1);
	CU_ASSERT_STRING_EQUAL(world_move(world, "web1", 2, WIRE__VM_MOVE__HOW__LIVE), "");
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(world_runs(world, "web1"), 2);
	world_fail_ring(world, 2, NULL);
	world_settle(world, 10000);
	CU_ASSERT_TRUE(is_in_force(world));
	CU_ASSERT_EQUAL(up_to_date_nodes(world), 7);
	world_free(world);
}

/* The change goes on after any failure at any time. */
static void test_deaths(void)
{
	for (unsigned steps = 0; steps < 120; steps += 3) {
		struct world *world = begin_without_n4();
		unsigned victim = 1 + steps % 2;

		add_node(world, 4, NULL);
		for (unsigned i = 0; i < steps; i++)
			world_tick(world);
		if (steps % 4 < 2) {
			world_kill_daemon(world, victim);
			world_start_daemon(world, victim);
		} else {
			world_kill_node(world, victim);
			world_settle(world, 20000);
			world_start_node(world, victim);
		}
		world_settle(world, 60000);
		CU_ASSERT_TRUE(is_in_force(world));
		CU_ASSERT_EQUAL(up_to_date_nodes(world), 7);
		world_free(world);
	}
}

/* ---------------------------------------------------------------- addresses */

static void test_links(void)
{
	struct world *world = begin_without_n4();

	CU_ASSERT_PTR_NOT_NULL(
		strstr(add_node(world, 4, "10.0.0.1"), "n1 has the address 10.0.0.1"));
	CU_ASSERT_PTR_NOT_NULL(
		strstr(set_node(world, "n2", "link", "10.0.0.9"), "cannot change address"));
	CU_ASSERT_PTR_NOT_NULL(
		strstr(set_node(world, "n2", "link", "10.0.0.2,10.0.0.2"), "one or two"));
	CU_ASSERT_PTR_NOT_NULL(
		strstr(set_node(world, "n2", "link", "10.0.0.2,10.1.0.2,10.2.0.2"), "no address"));
	CU_ASSERT_PTR_NOT_NULL(
		strstr(set_node(world, "n2", "link", "10.0.0.2,10.0.0.3"), "n3 has the address"));
	/* Corosync would refuse the file. */
	CU_ASSERT_PTR_NOT_NULL(
		strstr(add_node(world, 4, "fd00::4"), "all are IPv4, or all are IPv6"));
	CU_ASSERT_PTR_NOT_NULL(strstr(add_node(world, 4, "n4.example"), "is no IP address"));
	TRACE_EXPECT(world, "");
	/* Not all nodes have it, so it is in no node's file. */
	CU_ASSERT_STRING_EQUAL(set_node(world, "n2", "link", "10.0.0.2,10.1.0.2"), "");
	CU_ASSERT_STRING_EQUAL(set_node(world, "n1", "link", "10.0.0.1,10.1.0.1"), "");
	world_settle(world, 5000);
	TRACE_EXPECT(world, "");
	CU_ASSERT_STRING_EQUAL(set_node(world, "n3", "link", "10.0.0.3,10.1.0.3"), "");
	CU_ASSERT_PTR_NOT_NULL(
		strstr(set_node(world, "n3", "link", "10.0.0.3"), "is not in force yet"));
	world_settle(world, 5000);
	CU_ASSERT_TRUE(is_in_force(world));
	CU_ASSERT_EQUAL(up_to_date_nodes(world), 7);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(set_node(world, "n3", "link", "10.0.0.3,10.2.0.3"), "take that link away"));
	world_free(world);
	/* Where administrators write the file, nothing of it is on record. */
	world = world_new(2);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(set_node(world, "n2", "link", "10.0.0.2"), "by its administrators"));
	world_free(world);
}

UNIT_MAIN("clusterd/core/cluster/corosync_conf",
	  { "removed one is added", test_removed_one_is_added }, { "begins", test_begins },
	  { "taken over", test_taken_over }, { "added", test_added }, { "replaced", test_replaced },
	  { "replaced one at a time", test_replaced_one_at_a_time },
	  { "replaced both", test_replaced_both },
	  { "cut off before Corosync has read it", test_cut_off_before_reload },
	  { "added while one is off", test_added_while_one_is_off },
	  { "gives up off node", test_gives_up_off_node },
	  { "leaving and back", test_leaving_and_back }, { "one at a time", test_one_at_a_time },
	  { "daemon down", test_daemon_down }, { "refused", test_refused },
	  { "no answer", test_no_answer }, { "sum", test_sum },
	  { "forced too early", test_forced_too_early },
	  { "removed while one is off", test_removed_while_one_is_off },
	  { "removal waits for the other node", test_removal_waits_for_other },
	  { "removal waits for the node itself", test_removal_waits_for_itself },
	  { "removal waits after a clean stop", test_removal_waits_after_clean_stop },
	  { "removal of a node that is gone", test_removal_of_gone_node },
	  { "removal of both nodes that are off", test_removal_of_both },
	  { "a removed one stays", test_removed_one_stays }, { "a full disk", test_full_disk },
	  { "deaths", test_deaths }, { "links", test_links },
	  { "idle rounds taken over", test_idle_rounds_taken_over })
