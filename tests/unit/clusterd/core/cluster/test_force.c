/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests forcing one node to go on alone: what is left of each kind of record, and what follows. */
#include "clusterd/core/cluster/force.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "clusterd/core/state/record.h"
#include "messages/cluster.h"
#include "messages/fence.h"
#include "messages/vm.h"
#include "tests/trace/world.h"
#include "tests/unit/apply_fixture.h"
#include "tests/unit/said.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"

#define SAYS(x) WIRE__VM_REPORT__WHAT__##x
#define PHASE(x) WIRE__VM__PHASE__##x
#define NODE(x) WIRE__NODE__STATE__##x
#define WANTED(x) WIRE__VM__WANTED__##x
#define NONE WIRE__VM__ACTION__NO_ACTION

enum { LONG_MS = 3600 * 1000 };

static const char uuid[] = "10000000-0000-4000-8000-000000000000";

/* ---------------------------------------------------------------- apply, on a bare state */

static int force_as(struct fixture *fixture, uint64_t leap, const char *before, uint32_t node)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__Force force = WIRE__FORCE__INIT;

	force.cluster = (char *)uuid;
	force.before = (char *)before;
	force.node = node;
	force.disk_id = 77;
	force.last_ms = 5;
	command.body_case = WIRE__COMMAND__BODY_FORCE;
	command.force = &force;
	command.who = (char *)"root";
	fixture->index += leap - 1;
	return fixture_apply(fixture, 1, 999, &command);
}

/* n1 goes on. */
static void force(struct fixture *fixture)
{
	CU_ASSERT_EQUAL(force_as(fixture, FORCE_JUMP, "", 1), 0);
}

static const Wire__Node *node_of(const struct fixture *fixture, uint32_t node)
{
	return state_node(fixture->state, node);
}

static const Wire__Operation *last_op(const struct fixture *fixture)
{
	return state_at(fixture->state, WIRE__TABLE__TABLE_OPERATION,
			state_count(fixture->state, WIRE__TABLE__TABLE_OPERATION) - 1);
}

static void test_cluster(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t last = fixture->index, clock_ms = state_cluster(fixture->state)->clock_ms;
	const Wire__Cluster *cluster;

	force(fixture);
	cluster = state_cluster(fixture->state);
	CU_ASSERT_STRING_EQUAL(cluster->uuid, uuid);
	CU_ASSERT_EQUAL(cluster->n_voters, 1);
	CU_ASSERT_EQUAL(cluster->voters[0], 1);
	CU_ASSERT_EQUAL(cluster->n_voter_disks, 1);
	CU_ASSERT_EQUAL(cluster->voter_disks[0], 77);
	CU_ASSERT_EQUAL(cluster->voters_index, fixture->index);
	CU_ASSERT(cluster->clock_ms > clock_ms + DAY_MS);
	CU_ASSERT_PTR_NOT_NULL_FATAL(cluster->forced);
	CU_ASSERT_EQUAL(cluster->forced->index, fixture->index);
	CU_ASSERT_EQUAL(cluster->forced->last, last);
	CU_ASSERT_EQUAL(cluster->forced->last_ms, 5);
	CU_ASSERT_EQUAL(cluster->forced->unheard, 6);
	CU_ASSERT_EQUAL(cluster->forced->node, 1);
	CU_ASSERT_STRING_EQUAL(cluster->forced->who, "root");
	CU_ASSERT(said_events(fixture->state,
			      SAID(MSG_CLUSTER_FORCED, "node=n1", "who=root", "backup=")));
	fixture_free(fixture);
}

/* In the log of a running cluster, or about another one, it changes nothing. */
static void test_refused(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t digest = state_digest(fixture->state);

	CU_ASSERT_EQUAL(force_as(fixture, 1, "", 1), WIRE__VERDICT__CODE__INVALID);
	CU_ASSERT_EQUAL(force_as(fixture, FORCE_JUMP, "other", 1), WIRE__VERDICT__CODE__INVALID);
	CU_ASSERT_EQUAL(force_as(fixture, FORCE_JUMP, "", 9), WIRE__VERDICT__CODE__INVALID);
	CU_ASSERT_EQUAL(state_digest(fixture->state), digest);
	fixture_free(fixture);
}

static void test_nodes(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t incarnation = node_of(fixture, 2)->incarnation;

	fixture_report_node(fixture, 3, 103, "first boot");
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, NODE(LOST)), 0);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 2), true), 0);
	CU_ASSERT_EQUAL(node_of(fixture, 2)->state, NODE(OFF));
	force(fixture);
	/* It is no longer proven off: others may have switched it on. */
	CU_ASSERT_EQUAL(node_of(fixture, 2)->state, NODE(LOST));
	CU_ASSERT_EQUAL(node_of(fixture, 2)->proven, 0);
	CU_ASSERT_EQUAL(node_of(fixture, 3)->state, NODE(LOST));
	CU_ASSERT_EQUAL(node_of(fixture, 3)->last_up_ms, 5);
	CU_ASSERT_EQUAL(node_of(fixture, 1)->state, NODE(DAEMON_DOWN));
	CU_ASSERT_EQUAL(node_of(fixture, 1)->disk_id, 77);
	for (uint32_t node = 1; node <= 3; node++) {
		CU_ASSERT(node_of(fixture, node)->incarnation >= incarnation + FORCE_JUMP);
		CU_ASSERT_EQUAL(node_of(fixture, node)->boot_id, 0);
		CU_ASSERT_STRING_EQUAL(node_of(fixture, node)->kernel_boot_id, "");
	}
	CU_ASSERT_EQUAL(node_of(fixture, 3)->disk_id, 0);
	CU_ASSERT(node_is_unheard(fixture->state, 3) && !node_is_unheard(fixture->state, 1));
	/* The same kernel is no lie of a fence device, and a new one frees nothing. */
	fixture_report_node(fixture, 2, 202, "first boot");
	CU_ASSERT_FALSE(said_events_any(fixture->state,
					SAID(MSG_FENCE_CONFIRMED_WRONG, MSG_FENCE_LIED)));
	CU_ASSERT(!node_is_unheard(fixture->state, 2) && node_is_unheard(fixture->state, 3));
	fixture_report_node(fixture, 3, 203, "other boot");
	CU_ASSERT(fixture_has_event(fixture,
				    "all nodes have joined the cluster that was forced, or "
				    "were removed"));
	fixture_free(fixture);
}

/* Reports from before the force no longer count. */
static void test_old_reports(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t generation = fixture_vm(fixture)->generation;

	force(fixture);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, generation, SAYS(RUNNING)), STALE);
	CU_ASSERT_EQUAL(
		fixture_report_vm(fixture, 2, 102, fixture_vm(fixture)->generation, SAYS(ABSENT)),
		STALE);
	fixture_report_node(fixture, 2, 202, "first boot");
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 202, generation, SAYS(ABSENT)), STALE);
	CU_ASSERT_EQUAL(
		fixture_report_vm(fixture, 2, 102, fixture_vm(fixture)->generation, SAYS(PRESENT)),
		STALE);
	fixture_free(fixture);
}

static void test_vm_runs(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t generation = fixture_vm(fixture)->generation;

	force(fixture);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, PHASE(OFF));
	CU_ASSERT_EQUAL(fixture_vm(fixture)->owner, 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->n_maybe, 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->last_node, 2);
	CU_ASSERT(fixture_vm(fixture)->generation >= generation + FORCE_JUMP);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->look, fixture->index);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->looked, 0);
	/* All must look, by whatever way they come. */
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(STARTING), 1), STALE);
	fixture_report_node(fixture, 1, 201, "first boot");
	CU_ASSERT_EQUAL(fixture_look(fixture, 1), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(STARTING), 1), STALE);
	fixture_report_node(fixture, 2, 202, "second boot");
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(STARTING), 1), STALE);
	CU_ASSERT_EQUAL(fixture_look(fixture, 2), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(STARTING), 1), STALE);
	fixture_report_node(fixture, 3, 203, "first boot");
	CU_ASSERT_EQUAL(fixture_look(fixture, 3), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, PHASE(STARTING), 1), 0);
	fixture_free(fixture);
}

static void find(struct fixture *fixture, const char *pause_reason)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmReport report = WIRE__VM_REPORT__INIT;

	fixture_report_node(fixture, 3, 203, "first boot");
	report.vm = fixture_vm(fixture)->id;
	report.what = SAYS(PRESENT);
	report.pause_reason = (char *)pause_reason;
	command.body_case = WIRE__COMMAND__BODY_VM_REPORT;
	command.vm_report = &report;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 3, 203, &command), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, PHASE(RUN));
	CU_ASSERT_EQUAL(fixture_vm(fixture)->owner, 3);
}

/* Old records do not shut down what runs, nor pause it. */
static void test_vm_unwanted(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(fixture_want(fixture, WANTED(STOPPED), NONE), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, PHASE(STOPPING));
	force(fixture);
	CU_ASSERT_EQUAL(last_op(fixture)->outcome, WIRE__OPERATION__OUTCOME__FAILED);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->op, 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->wanted, WANTED(STOPPED));
	find(fixture, "");
	CU_ASSERT_EQUAL(fixture_vm(fixture)->wanted, WANTED(RUNNING));
	CU_ASSERT(said_events(fixture->state, SAID(MSG_CLUSTER_FORCED_VM_FOUND, "state=running")));
	fixture_free(fixture);

	fixture = fixture_new();
	CU_ASSERT_EQUAL(fixture_want(fixture, WANTED(PAUSED), NONE), 0);
	force(fixture);
	find(fixture, "");
	CU_ASSERT_EQUAL(fixture_vm(fixture)->wanted, WANTED(RUNNING));
	fixture_free(fixture);

	fixture = fixture_new();
	CU_ASSERT_EQUAL(fixture_want(fixture, WANTED(STOPPED), NONE), 0);
	force(fixture);
	find(fixture, "user");
	CU_ASSERT_EQUAL(fixture_vm(fixture)->wanted, WANTED(PAUSED));
	fixture_free(fixture);
}

/* But what was asked for since then holds. */
static void test_vm_stopped_since(void)
{
	struct fixture *fixture = fixture_new();

	force(fixture);
	CU_ASSERT_EQUAL(fixture_want(fixture, WANTED(STOPPED), NONE), 0);
	find(fixture, "");
	CU_ASSERT_EQUAL(fixture_vm(fixture)->wanted, WANTED(STOPPED));
	fixture_free(fixture);
}

static struct fixture *begin_saved(bool saved)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(fixture_add_volume(fixture, "one", "/v/one"), 0);
	for (uint32_t node = 1; node <= 3; node++)
		fixture_tell_volume(fixture, node, "one");
	CU_ASSERT_EQUAL(
		fixture_move(fixture, 3, WIRE__VM_MOVE__HOW__QUICK, "/v/one/.clusterd/state/a"), 0);
	if (saved)
		CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, fixture_vm(fixture)->generation,
						  SAYS(SAVED)),
				0);
	return fixture;
}

/* Memory from before is never restored, no node may remove its file, and nothing starts. */
static void test_vm_saved(void)
{
	for (unsigned saved = 0; saved < 2; saved++) {
		struct fixture *fixture = begin_saved(saved);

		CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, saved ? PHASE(SAVED) : PHASE(SAVING));
		force(fixture);
		CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, PHASE(FAILED));
		CU_ASSERT_STRING_EQUAL(fixture_vm(fixture)->image, "");
		CU_ASSERT_PTR_NOT_NULL(
			strstr(fixture_vm(fixture)->detail, "clusterctl vm start a"));
		CU_ASSERT_EQUAL(state_volume_named(fixture->state, "one")->n_leftovers, 0);
		CU_ASSERT(said_events(fixture->state,
				      SAID(MSG_CLUSTER_FORCED_MEMORY_FILE,
					   "file=/v/one/.clusterd/state/*")));
		CU_ASSERT_EQUAL(last_op(fixture)->outcome, WIRE__OPERATION__OUTCOME__FAILED);
		CU_ASSERT_EQUAL(node_of(fixture, 2)->facts->agent_ok, false);
		/* If it was restored by hand, it is found there. */
		if (saved)
			find(fixture, "");
		fixture_free(fixture);
	}
}

static void test_vm_moves(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(fixture_move(fixture, 3, WIRE__VM_MOVE__HOW__LIVE, ""), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, PHASE(COPYING));
	force(fixture);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, PHASE(OFF));
	CU_ASSERT_EQUAL(fixture_vm(fixture)->n_maybe, 0);
	CU_ASSERT(fixture_vm(fixture)->from == 0 && fixture_vm(fixture)->to == 0);
	CU_ASSERT_EQUAL(last_op(fixture)->outcome, WIRE__OPERATION__OUTCOME__FAILED);
	CU_ASSERT_PTR_NOT_NULL(strstr(last_op(fixture)->text, "a new cluster was forced"));
	fixture_free(fixture);
}

/* Fencing that is under way has no result any more, and nothing of before counts. */
static void test_fencing(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op;

	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, NODE(LOST)), 0);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 2), true), 0);
	fixture_report_node(fixture, 2, 112, "second boot");
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, NODE(LOST)), 0);
	op = fixture_begin_fence(fixture, 2);
	CU_ASSERT_EQUAL(fence_budget(fixture->state, 0).used, 2);
	force(fixture);
	CU_ASSERT_EQUAL(fence_budget(fixture->state, state_cluster(fixture->state)->clock_ms).used,
			0);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, op, true), STALE);
	CU_ASSERT_EQUAL(node_of(fixture, 2)->state, NODE(LOST));
	CU_ASSERT_EQUAL(state_fence_named(fixture->state, "bmc")->tested_ms, 0);
	CU_ASSERT_EQUAL(state_fence_named(fixture->state, "bmc")->targets[0]->tested_ms, 0);
	/* For a VM that may be there no power is cut, but a device that says off is a proof. */
	CU_ASSERT_FALSE(node_may_hold_managed(fixture->state, 2));
	fixture_report_node(fixture, 1, 201, "first boot");
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 2, true), 0);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, last_op(fixture)->id, true), 0);
	CU_ASSERT_EQUAL(node_of(fixture, 2)->state, NODE(OFF));
	CU_ASSERT(node_of(fixture, 2)->proven > fixture_vm(fixture)->look);
	fixture_free(fixture);
}

/* Another machine has its place: it is none of the nodes that are to come back. */
static void test_replaced(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Node *node = record_copy(&node_of(fixture, 3)->base);
	struct update update;

	node->replaced = true;
	record_text(&node->leaving, "root");
	update_init(&update);
	state_put(fixture->state, WIRE__TABLE__TABLE_NODE, node->id, &node->base, &update);
	update_reset(&update);
	record_free(node);
	force(fixture);
	CU_ASSERT_STRING_EQUAL(node_of(fixture, 3)->leaving, "root");
	CU_ASSERT_STRING_EQUAL(node_of(fixture, 2)->leaving, "");
	fixture_free(fixture);
}

static void test_unmanaged(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "no"), 0);
	force(fixture);
	CU_ASSERT(fixture_vm(fixture)->unmanaged);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->n_maybe, 0);
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "yes"), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->look, fixture->index);
	fixture_free(fixture);
}

/* ---------------------------------------------------------------- stories */

/* a runs on n1, b on n2, c on n3. */
static struct world *begin(void)
{
	struct world *world = world_new(3);

	world_add_vm(world, "a", 512);
	world_settle(world, 1000);
	world_add_vm(world, "b", 512);
	world_settle(world, 1000);
	world_add_vm(world, "c", 512);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 1);
	CU_ASSERT_EQUAL(world_runs(world, "b"), 2);
	CU_ASSERT_EQUAL(world_runs(world, "c"), 3);
	world_story(world);
	return world;
}

static const Wire__Node *node_at(struct world *world, unsigned at, uint32_t node)
{
	return state_node(core_state(world_core(world, at)), node);
}

static size_t voters_at(struct world *world, unsigned at)
{
	return state_cluster(core_state(world_core(world, at)))->n_voters;
}

/* n2 and n3 are gone for good; what ran on n1 runs on, the rest when their devices say off. */
static void test_survivor(void)
{
	struct world *world = begin();

	world_kill_node(world, 2);
	world_kill_node(world, 3);
	world_settle(world, 60000);
	TRACE_EXPECT(world, "");
	world_kill_daemon(world, 1);
	CU_ASSERT_STRING_EQUAL(world_force(world, 1, false), "");
	world_start_daemon(world, 1);
	world_settle(world, 60000);
	TRACE_EXPECT(world, "n1: b starts\nn1: c starts\n");
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_FORCED, "node=n1"), 1);
	CU_ASSERT_EQUAL(voters_at(world, 1), 1);
	/* They come back with other disks. */
	world_new_disk(world, 2);
	world_new_disk(world, 3);
	world_start_node(world, 2);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(node_at(world, 1, 2)->state, NODE(UP));
	world_start_node(world, 3);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(node_at(world, 1, 3)->state, NODE(UP));
	CU_ASSERT_EQUAL(voters_at(world, 1), 3);
	CU_ASSERT_EQUAL(voters_at(world, 3), 3);
	CU_ASSERT_EQUAL(state_cluster(core_state(world_core(world, 2)))->forced->unheard, 0);
	TRACE_EXPECT(world, "");
	/* It is a cluster as any other. */
	world_kill_node(world, 1);
	world_settle(world, 60000);
	CU_ASSERT(world_runs(world, "a") > 1 && world_runs(world, "b") > 1);
	world_free(world);
}

/* Without a proof nothing is started, for ever; an administrator may vouch for it. */
static void test_no_proof(void)
{
	struct world *world = begin();

	world_kill_node(world, 2);
	world_kill_node(world, 3);
	world_fence_fails(world, "no answer");
	world_kill_daemon(world, 1);
	CU_ASSERT_STRING_EQUAL(world_force(world, 1, false), "");
	world_start_daemon(world, 1);
	world_settle(world, LONG_MS);
	TRACE_EXPECT(world, "");
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT(world_waits_for(world, "b", MSG_VM_WAITS_FOR_CHECK));
	/* A new one waits as long: the others may run that, too. */
	world_add_vm(world, "d", 512);
	world_settle(world, 30000);
	TRACE_EXPECT(world, "");
	world_accept(world, "b", WIRE__VM_ACCEPT__WHAT__NOT_RUNNING);
	world_accept(world, "d", WIRE__VM_ACCEPT__WHAT__NOT_RUNNING);
	world_settle(world, 30000);
	TRACE_EXPECT(world, "n1: b starts\nn1: d starts\n");
	CU_ASSERT(world_waits_for(world, "c", MSG_VM_WAITS_FOR_CHECK));
	world_free(world);
}

/*
 * n2 and n3 were only not seen: they go on as the cluster that they are, until they see n1 again.
 * Neither side takes the other for its own, and what runs there is started nowhere else, until the
 * nodes change over.
 */
static void test_others_live(void)
{
	struct world *world = begin();
	struct core_standing standing;

	world_split(world, 1);
	world_fence_fails(world, "no answer");
	world_settle(world, 30000);
	world_story(world);
	world_kill_daemon(world, 1);
	CU_ASSERT_STRING_EQUAL(world_force(world, 1, false), "");
	world_start_daemon(world, 1);
	world_settle(world, LONG_MS);
	TRACE_EXPECT(world, "");
	world_split(world, 0);
	world_settle(world, 60000);
	TRACE_EXPECT(world, "");
	CU_ASSERT(world_has(world, "a", 1));
	core_standing(world_core(world, 1), &standing);
	CU_ASSERT(standing.open);
	CU_ASSERT_EQUAL(standing.ready, 1);
	core_standing(world_core(world, 2), &standing);
	CU_ASSERT(!standing.open);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(standing.why_not),
				      "n1 goes on with a new cluster that "
				      "was forced from this one"));
	CU_ASSERT_PTR_NOT_NULL(strstr(node_at(world, 1, 2)->left_out, "belongs to another"));
	CU_ASSERT_EQUAL(world_runs(world, "b"), 2);
	/* One changes over, and then the other: each keeps what it runs. */
	world_kill_daemon(world, 2);
	world_kill_daemon(world, 3);
	world_new_disk(world, 2);
	world_start_daemon(world, 2);
	world_settle(world, 60000);
	TRACE_EXPECT(world, "");
	CU_ASSERT(world_has(world, "b", 2));
	world_new_disk(world, 3);
	world_start_daemon(world, 3);
	world_settle(world, 60000);
	TRACE_EXPECT(world, "");
	CU_ASSERT(world_has(world, "a", 1) && world_has(world, "b", 2) && world_has(world, "c", 3));
	CU_ASSERT_EQUAL(voters_at(world, 2), 3);
	world_free(world);
}

/*
 * n2 and n3 were off, and what was to run there was started on n1. As a majority of the cluster
 * before they would start it as well; they wait while n1 is there, and go on when it is not.
 */
static void test_others_boot(void)
{
	struct world *world = begin();
	struct core_standing standing;

	world_kill_node(world, 2);
	world_kill_node(world, 3);
	world_kill_daemon(world, 1);
	CU_ASSERT_STRING_EQUAL(world_force(world, 1, false), "");
	world_start_daemon(world, 1);
	world_settle(world, 60000);
	TRACE_EXPECT(world, "n1: b starts\nn1: c starts\n");
	/* Their answer is not waited for, so n1 is not without quorum meanwhile. */
	world_start_node(world, 2);
	world_start_node(world, 3);
	world_settle(world, 500);
	core_standing(world_core(world, 1), &standing);
	CU_ASSERT(standing.open);
	CU_ASSERT_EQUAL(standing.left_out, 6);
	world_settle(world, LONG_MS);
	TRACE_EXPECT(world, "");
	core_standing(world_core(world, 3), &standing);
	CU_ASSERT(!standing.open);
	/* The administrator goes back to the cluster before, and nothing is in the way. */
	world_kill_node(world, 1);
	world_settle(world, 60000);
	core_standing(world_core(world, 3), &standing);
	CU_ASSERT(standing.open);
	world_free(world);
}

/* clusterd --init was typed on both nodes: the one that goes on says so of the other. */
static void test_two_begun(void)
{
	static const char *const uuids[] = { "30000000-0000-4000-8000-000000000000",
					     "40000000-0000-4000-8000-000000000000" };
	struct world *world = world_new(2);

	for (unsigned n = 1; n <= 2; n++) {
		world_kill_daemon(world, n);
		world_new_disk(world, n);
		world_genesis(world, n, uuids[n - 1], 0);
	}
	world_expect_other_state(world, 2);
	world_start_daemon(world, 1);
	world_settle(world, 30000);
	CU_ASSERT_STRING_EQUAL(node_at(world, 1, 2)->left_out, "");
	world_start_daemon(world, 2);
	/* At once: the administrator who just started the other one looks now. */
	world_settle(world, 1000);
	CU_ASSERT_PTR_NOT_NULL(strstr(node_at(world, 1, 2)->left_out, "belongs to another"));
	world_free(world);
}

/* All stores are lost, the guests run on; one is restored from a copy that is older than c. */
static void test_restored(void)
{
	struct world *world = world_new(3);

	world_add_vm(world, "a", 512);
	world_settle(world, 1000);
	world_add_vm(world, "b", 512);
	world_settle(world, 10000);
	world_copy_disk(world, 1);
	world_want(world, "b", WANTED(STOPPED));
	world_settle(world, 10000);
	world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 3);
	world_story(world);
	for (unsigned node = 1; node <= 3; node++)
		world_kill_daemon(world, node);
	CU_ASSERT_STRING_EQUAL(world_force(world, 1, true), "");
	world_new_disk(world, 2);
	world_new_disk(world, 3);
	world_start_daemon(world, 1);
	world_settle(world, 60000);
	world_start_daemon(world, 2);
	world_settle(world, 60000);
	TRACE_EXPECT(world, "");
	world_start_daemon(world, 3);
	world_settle(world, 60000);
	/* By the records it is wanted: it is started once all have looked. */
	TRACE_EXPECT(world, "n1: b starts\n");
	CU_ASSERT(world_has(world, "a", 3));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CLUSTER_FORCED, "backup",
				     MSG_CLUSTER_FORCED_FROM_BACKUP),
			1);
	CU_ASSERT_EQUAL(voters_at(world, 1), 3);
	world_free(world);
}

/* It can be done again, also before any node came back. */
static void test_twice(void)
{
	struct world *world = begin();
	uint64_t index;

	world_kill_node(world, 2);
	world_kill_node(world, 3);
	world_kill_daemon(world, 1);
	CU_ASSERT_STRING_EQUAL(world_force(world, 1, false), "");
	CU_ASSERT_STRING_EQUAL(world_force(world, 1, false),
			       "The cluster cannot be forced: a cluster cannot be forced by a "
			       "command in its log");
	world_copy_disk(world, 1);
	CU_ASSERT_STRING_EQUAL(world_force(world, 1, true), "");
	world_start_daemon(world, 1);
	world_settle(world, 60000);
	index = state_index(core_state(world_core(world, 1)));
	/* By its last digits people still see how far it has counted. */
	CU_ASSERT(index % 10000000000 < 1000);
	CU_ASSERT(index > 2 * FORCE_JUMP && index < 3 * FORCE_JUMP);
	CU_ASSERT(world_has(world, "a", 1));
	world_free(world);
}

/* A node that has learnt of no cluster has nothing to go on with. */
static void test_nothing(void)
{
	const struct core_config config = { .node = 1, .boot_id = 1, .disk_id = 1,
					    .kernel_boot_id = "" };
	struct core *core = core_new(&config);
	struct force_end end;
	char why[300];

	CU_ASSERT_EQUAL(core_load_done(core), 0);
	CU_ASSERT_EQUAL(core_force_load(core, &end, why, sizeof(why)), -ENOENT);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "There is nothing to recover"));
	core_free(core);
}

UNIT_MAIN("clusterd/core/cluster/force", { "cluster", test_cluster }, { "refused", test_refused },
	  { "nodes", test_nodes }, { "old_reports", test_old_reports }, { "vm_runs", test_vm_runs },
	  { "vm_unwanted", test_vm_unwanted }, { "vm_stopped_since", test_vm_stopped_since },
	  { "vm_saved", test_vm_saved }, { "vm_moves", test_vm_moves }, { "fencing", test_fencing },
	  { "replaced", test_replaced }, { "unmanaged", test_unmanaged },
	  { "survivor", test_survivor },
	  { "no_proof", test_no_proof }, { "others_live", test_others_live },
	  { "others_boot", test_others_boot }, { "two_begun", test_two_begun },
	  { "restored", test_restored }, { "twice", test_twice }, { "nothing", test_nothing })
