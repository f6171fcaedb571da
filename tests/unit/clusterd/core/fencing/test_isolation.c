/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests isolated nodes: cut off from the others, they still write to the shared volume. */
#include <string.h>

#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/fencing/isolation.h"
#include "clusterd/core/volume/volume.h"
#include "messages/cluster.h"
#include "messages/fence.h"
#include "tests/trace/world_private.h"
#include "tests/unit/volume_fixture.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"

/* On storage from which no node can be cut off: its node must be proven off. */
#define OTHER "/clusterstorage/shared/a.raw"

enum { ALL = 0x7f, GRACE_MS = 10000, MOMENT_MS = 2000 };

static const struct state *state_of(struct world *world)
{
	return core_state(world_core(world, 1));
}

static const Wire__Node *node_of(struct world *world, unsigned node)
{
	return state_node(state_of(world), node);
}

static bool is_isolated(struct world *world, unsigned node)
{
	return node_is_isolated(state_of(world), node_of(world, node));
}

static void pass(struct world *world, uint64_t ms)
{
	uint64_t until_ms = world_now(world) + ms;

	while (world_now(world) < until_ms) {
		uint64_t next_ms = world_next_deadline(world);

		if (!world_step(world))
			world_pass_time(world, next_ms < until_ms ? next_ms : until_ms);
	}
}

/* VM a runs on n3 with a disk on the volume, where all heartbeats move. */
static struct world *begin(void)
{
	struct world *world = volume_fixture_new("lvm");

	world_pulse(world, ALL);
	world_add_vm_on(world, "a", OTHER, NULL);
	world_settle(world, 10000);
	if (world_runs(world, "a") != 3)
		world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	CU_ASSERT(world_has(world, "a", 3));
	world_story(world);
	return world;
}

static bool may_write(struct world *world, unsigned node)
{
	return volume_member(volume_fixture_volume(world, 1), node)->right ==
	       WIRE__VOLUME_MEMBER__RIGHT__ADMITTED;
}

/* The network is back in time, and nothing has happened to its guest. */
static void test_returns(void)
{
	struct world *world = begin();
	const Wire__Incident *incident;

	world_split(world, 1 << 2);
	pass(world, GRACE_MS - MOMENT_MS);
	CU_ASSERT(is_isolated(world, 3));
	CU_ASSERT(world_has_power(world, 3) && may_write(world, 3));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_ISOLATED, "volume=data1"), 1);
	CU_ASSERT_EQUAL(world_events_any(world, 1, MSG_FENCE_NO_PROOF, MSG_TWO_NODES_PAUSE), 0);
	incident = incident_of(state_of(world), 3);
	CU_ASSERT_STRING_EQUAL(incident->pulse, "data1");
	CU_ASSERT_EQUAL(incident->pulse_ms, 0);
	world_split(world, 0);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(node_of(world, 3)->state, WIRE__NODE__STATE__UP);
	CU_ASSERT_EQUAL(node_of(world, 3)->pulse, 0);
	CU_ASSERT_EQUAL(incident_of(state_of(world), 3)->end, WIRE__INCIDENT__END__RETURNED);
	CU_ASSERT(world_has(world, "a", 3));
	TRACE_EXPECT(world, "");
	world_free(world);
}

/* It is not back in time. */
static void test_grace_ends(void)
{
	struct world *world = begin();

	world_split(world, 1 << 2);
	pass(world, GRACE_MS - MOMENT_MS);
	CU_ASSERT(world_has_power(world, 3));
	pass(world, 2 * MOMENT_MS);
	CU_ASSERT_FALSE(world_has_power(world, 3));
	world_settle(world, 30000);
	CU_ASSERT(world_runs(world, "a") == 1 || world_runs(world, "a") == 2);
	world_free(world);
}

/* It was in the ring again, and had no time to speak. */
static void test_flaps(void)
{
	struct world *world = begin();

	world_split(world, 1 << 2);
	pass(world, 3 * MOMENT_MS);
	world_kill_daemon(world, 3);
	world_split(world, 0);
	pass(world, MOMENT_MS);
	world_split(world, 1 << 2);
	pass(world, GRACE_MS - MOMENT_MS);
	CU_ASSERT(world_has_power(world, 3));
	pass(world, 2 * MOMENT_MS);
	CU_ASSERT_FALSE(world_has_power(world, 3));
	world_free(world);
}

/* Its heartbeat was seen a moment before it died: that is found out, and the grace is over. */
static void test_heartbeat_stops(void)
{
	struct world *world = begin();

	world_split(world, 1 << 2);
	pass(world, 3000);
	CU_ASSERT(world_has_power(world, 3));
	world_pulse(world, ALL & ~(1u << 2));
	pass(world, MOMENT_MS);
	CU_ASSERT_FALSE(world_has_power(world, 3));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_HEARTBEAT_STOPPED), 1);
	CU_ASSERT(incident_of(state_of(world), 3)->pulse_ms >= 3000);
	world_free(world);
}

static void test_no_grace(void)
{
	/* No node sees its heartbeat; or the grace is set to 0. */
	for (int seen = 0; seen <= 1; seen++) {
		struct world *world = begin();

		if (seen)
			world_set_cluster(world, "fence.isolation_s", "0");
		else
			world_pulse(world, 0);
		world_split(world, 1 << 2);
		pass(world, MOMENT_MS);
		CU_ASSERT_FALSE(world_has_power(world, 3));
		world_free(world);
	}
}

/* Nothing is asked of its device before its heartbeat stops. */
static void test_found_off(void)
{
	struct world *world = begin();

	world_kill_node(world, 3);
	pass(world, MOMENT_MS);
	CU_ASSERT_EQUAL(node_of(world, 3)->state, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(world_events_any(world, 1, MSG_FENCE_BEGUN, MSG_FENCE_SPARED,
					 MSG_NODE_BEING_FENCED),
			0);
	world_pulse(world, ALL & ~(1u << 2));
	pass(world, MOMENT_MS);
	CU_ASSERT_EQUAL(node_of(world, 3)->state, WIRE__NODE__STATE__OFF);
	CU_ASSERT_EQUAL(node_of(world, 3)->pulse, 0);
	world_free(world);
}

static void answer_incident(struct world *world, unsigned node, bool approve)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__IncidentAnswer answer = WIRE__INCIDENT_ANSWER__INIT;

	answer.incident = incident_of(state_of(world), node)->id;
	answer.approve = approve;
	command.body_case = WIRE__COMMAND__BODY_INCIDENT_ANSWER;
	command.incident_answer = &answer;
	world_ask(world, 1, &command);
}

/* The latest result about the power of a lost node. */
static const Wire__IncidentTry *last_try(struct world *world, unsigned node)
{
	const Wire__Incident *incident = incident_of(state_of(world), node);
	const Wire__IncidentTry *last = NULL;

	for (size_t i = 0; i < incident->n_tries; i++)
		if (!last || incident->tries[i]->last_ms > last->last_ms)
			last = incident->tries[i];
	CU_ASSERT_PTR_NOT_NULL_FATAL(last);
	return last;
}

/* Its plug is that of another machine: it runs on, and so does its guest, there alone. */
static void test_wrong_plug(void)
{
	struct world *world = begin();

	world_split(world, 1 << 2);
	world_miswire(world, 3, true);
	pass(world, 6 * GRACE_MS);
	CU_ASSERT_EQUAL(node_of(world, 3)->state, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_BEATS_ON), 1);
	CU_ASSERT(world_has(world, "a", 3));
	/* Once that is known it is said, however often the device is only asked. */
	answer_incident(world, 3, false);
	pass(world, GRACE_MS);
	for (int i = 0; i < 60; i++) {
		pass(world, GRACE_MS);
		CU_ASSERT_PTR_NOT_NULL(strstr(last_try(world, 3)->text,
					      "that device switches another machine"));
	}
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_IN_DOUBT), 1);
	world_free(world);
}

static void test_approved(void)
{
	struct world *world = begin();

	world_split(world, 1 << 2);
	pass(world, MOMENT_MS);
	CU_ASSERT(world_has_power(world, 3));
	answer_incident(world, 3, true);
	pass(world, MOMENT_MS);
	CU_ASSERT_FALSE(world_has_power(world, 3));
	world_free(world);
}

/* All others would wait for its locks, and their DLM does not let it back in. */
static void test_has_locks(void)
{
	struct world *world = volume_fixture_new("gfs2");

	world_pulse(world, ALL);
	world_add_vm_on(world, "a", OTHER, NULL);
	world_settle(world, 10000);
	if (world_runs(world, "a") != 3)
		world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	world_split(world, 1 << 2);
	pass(world, MOMENT_MS);
	CU_ASSERT_FALSE(world_has_power(world, 3));
	world_free(world);
}

static const char *confirm_dead(struct world *world, const char *name)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeDead dead = WIRE__NODE_DEAD__INIT;

	dead.name = (char *)name;
	command.body_case = WIRE__COMMAND__BODY_NODE_DEAD;
	command.node_dead = &dead;
	return world_ask(world, 1, &command);
}

/* It cannot be confirmed off while others see it write. */
static void test_not_dead(void)
{
	struct world *world = begin();

	world_fence_fails(world, "no route to host");
	world_kill_node(world, 3);
	pass(world, MOMENT_MS);
	CU_ASSERT_PTR_NOT_NULL(strstr(confirm_dead(world, "n3"), "n3 is on: its heartbeat"));
	CU_ASSERT_EQUAL(node_of(world, 3)->state, WIRE__NODE__STATE__LOST);
	world_pulse(world, ALL & ~(1u << 2));
	pass(world, MOMENT_MS);
	CU_ASSERT_PTR_NOT_NULL(strstr(confirm_dead(world, "n3"), "n3 is taken for off"));
	CU_ASSERT_EQUAL(node_of(world, 3)->state, WIRE__NODE__STATE__OFF);
	world_free(world);
}

/* The node that saw it last is dead, too, and cannot report that it has stopped. */
static void test_observer_dies(void)
{
	struct world *world = volume_fixture_fill(world_new(5), "lvm");

	world_pulse(world, ALL);
	world_set_cluster(world, "fence.isolation_s", "60");
	world_add_vm_on(world, "a", OTHER, NULL);
	world_settle(world, 10000);
	if (world_runs(world, "a") != 3)
		world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	world_split(world, 1 << 2);
	pass(world, MOMENT_MS);
	CU_ASSERT(is_isolated(world, 3));
	world_kill_node(world, 5);
	world_pulse(world, 0);
	pass(world, 3 * GRACE_MS);
	CU_ASSERT_FALSE(is_isolated(world, 3));
	CU_ASSERT_FALSE(world_has_power(world, 3));
	world_free(world);
}

/* The leader sees no volume: the others report to it in time. */
static void test_led_by_witness(void)
{
	struct world *world = volume_fixture_fill(world_new_led_by_witness(4), "lvm");

	world_pulse(world, ALL);
	world_add_vm_on(world, "a", OTHER, NULL);
	world_settle(world, 10000);
	if (world_runs(world, "a") != 4)
		world_move(world, "a", 4, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	world_split(world, 1 << 3);
	pass(world, GRACE_MS - MOMENT_MS);
	CU_ASSERT(is_isolated(world, 4));
	CU_ASSERT(world_has_power(world, 4));
	world_split(world, 0);
	world_settle(world, 30000);
	CU_ASSERT(world_has(world, "a", 4));
	world_free(world);
}

UNIT_MAIN("clusterd/core/fencing/isolation", { "returns", test_returns },
	  { "grace ends", test_grace_ends }, { "flaps", test_flaps },
	  { "heartbeat stops", test_heartbeat_stops }, { "no grace", test_no_grace },
	  { "found off", test_found_off },
	  { "approved", test_approved },
	  { "wrong plug", test_wrong_plug }, { "not dead", test_not_dead },
	  { "observer dies", test_observer_dies }, { "has locks", test_has_locks },
	  { "led by a witness", test_led_by_witness })
