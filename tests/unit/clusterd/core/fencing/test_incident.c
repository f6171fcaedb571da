/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests an administrator's decisions in an incident: confirm a node off, deny or allow a fence. */
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/fencing/disarm.h"
#include "clusterd/core/fencing/incident.h"
#include "messages/fence.h"
#include "messages/vm.h"
#include "tests/trace/world_private.h"
#include "tests/unit/apply_fixture.h"
#include "tests/unit/said.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static const char *ask(struct world *world, unsigned node, Wire__Command *command)
{
	const char *answer = world_ask(world, node, command);

	/* The world has put its own there. */
	command->who = (char *)protobuf_c_empty_string;
	wire_free(command);
	return answer;
}

static const char *confirm_life(struct world *world, unsigned by, const char *name,
				uint64_t incarnation)
{
	Wire__Command *command = wire_new(&wire__command__descriptor);

	command->body_case = WIRE__COMMAND__BODY_NODE_DEAD;
	command->node_dead = wire_new(&wire__node_dead__descriptor);
	wire_set(&command->node_dead->name, name);
	command->node_dead->incarnation = incarnation;
	return ask(world, by, command);
}

static const char *confirm(struct world *world, unsigned by, const char *name)
{
	return confirm_life(world, by, name, 0);
}

static const char *disarm(struct world *world, uint32_t for_s)
{
	Wire__Command *command = wire_new(&wire__command__descriptor);

	command->body_case = WIRE__COMMAND__BODY_CLUSTER_DISARM;
	command->cluster_disarm = wire_new(&wire__cluster_disarm__descriptor);
	command->cluster_disarm->for_s = for_s;
	wire_set(&command->cluster_disarm->reason, "a new switch");
	return ask(world, 1, command);
}

static const char *arm(struct world *world)
{
	Wire__Command *command = wire_new(&wire__command__descriptor);

	command->body_case = WIRE__COMMAND__BODY_CLUSTER_ARM;
	command->cluster_arm = wire_new(&wire__cluster_arm__descriptor);
	return ask(world, 1, command);
}

static const char *answer(struct world *world, uint64_t incident, bool approve)
{
	Wire__Command *command = wire_new(&wire__command__descriptor);

	command->body_case = WIRE__COMMAND__BODY_INCIDENT_ANSWER;
	command->incident_answer = wire_new(&wire__incident_answer__descriptor);
	command->incident_answer->incident = incident;
	command->incident_answer->approve = approve;
	return ask(world, 1, command);
}

static const struct state *state_of(struct world *world)
{
	return core_state(world_core(world, 1));
}

static bool is_in_state(struct world *world, uint32_t node, Wire__Node__State state)
{
	return state_node(state_of(world), node)->state == state;
}

/* VM a runs on the last of the nodes. */
static struct world *begin(unsigned nodes)
{
	struct world *world = world_new(nodes);

	world_add_vm(world, "a", 512);
	world_settle(world, 5000);
	if (world_runs(world, "a") != nodes)
		world_move(world, "a", nodes, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 5000);
	CU_ASSERT(world_has(world, "a", nodes));
	world_story(world);
	return world;
}

/* ------------------------------------------------------------------ confirmation as a proof */

/* Its power device has died with it. */
static void test_confirm(void)
{
	struct world *world = begin(3);
	const Wire__Incident *incident;

	CU_ASSERT_PTR_NOT_NULL(strstr(confirm(world, 1, "n3"), "so it is alive"));
	CU_ASSERT_PTR_NOT_NULL(strstr(confirm(world, 1, "n9"), "there is no node 'n9'"));
	world_fence_fails(world, "no route to host");
	world_kill_node(world, 3);
	world_settle(world, 300000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 0);
	incident = incident_of(state_of(world), 3);
	CU_ASSERT_PTR_NOT_NULL_FATAL(incident);
	CU_ASSERT_EQUAL(incident->end, WIRE__INCIDENT__END__OPEN);
	CU_ASSERT_EQUAL_FATAL(incident->n_tries, 1);
	CU_ASSERT(incident->tries[0]->times > 3);
	CU_ASSERT_STRING_EQUAL(incident->tries[0]->text, "no route to host");

	CU_ASSERT_PTR_NOT_NULL(strstr(confirm(world, 2, "n3"), "these VMs start elsewhere: a"));
	world_settle(world, 30000);
	CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__OFF));
	CU_ASSERT_NOT_EQUAL(world_runs(world, "a"), 0);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_CONFIRMED_BY), 1);
	incident = incident_of(state_of(world), 3);
	CU_ASSERT_EQUAL(incident->end, WIRE__INCIDENT__END__OFF);
	CU_ASSERT_EQUAL(incident->n_tries, 2);
	CU_ASSERT_EQUAL_FATAL(incident->n_vms, 1);
	CU_ASSERT(incident->vms[0]->up_ms >= 300000 && incident->vms[0]->up_ms < 400000);
	CU_ASSERT_EQUAL(incident->vms[0]->node, world_runs(world, "a"));
	CU_ASSERT(incident_is_over(state_of(world), incident));

	/* It was for that incarnation alone. */
	world_start_node(world, 3);
	world_settle(world, 30000);
	CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__UP));
	world_kill_node(world, 3);
	world_settle(world, 30000);
	CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__LOST));
	world_free(world);
}

/* A VM that is new waits for a node that cannot look, and has no device that could tell. */
static void test_confirm_for_look(void)
{
	struct world *world = begin(3);

	world_fence_fails(world, "no route to host");
	world_kill_node(world, 3);
	world_settle(world, 30000);
	world_add_vm(world, "new", 512);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, "new"), 0);
	confirm(world, 1, "n3");
	world_settle(world, 30000);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "new"), 0);
	/* It may be on again since: the next VM needs a new confirmation. */
	world_add_vm(world, "newer", 512);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, "newer"), 0);
	confirm(world, 1, "n3");
	world_settle(world, 30000);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "newer"), 0);
	world_free(world);
}

/* The last of two voters has no quorum in which that could be committed. */
static void test_confirm_of_two(void)
{
	struct world *world = begin(2);
	const Wire__Incident *incident;

	world_fence_fails(world, "no route to host");
	world_kill_node(world, 2);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 0);
	/* As clusterctl does, for the incarnation that it has seen. */
	CU_ASSERT_PTR_NOT_NULL(strstr(confirm_life(world, 1, "n2",
						   state_node(state_of(world), 2)->incarnation),
				      "n2 is taken for off"));
	world_settle(world, 30000);
	incident = incident_of(state_of(world), 2);
	CU_ASSERT_PTR_NOT_NULL_FATAL(incident);
	CU_ASSERT_EQUAL_FATAL(incident->n_vms, 1);
	CU_ASSERT(incident->vms[0]->up_ms >= 60000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 1);
	CU_ASSERT(is_in_state(world, 2, WIRE__NODE__STATE__OFF));
	world_free(world);
}

/* From then on an entry stays in the log when the members change. */
enum { TICKS_TO_ACK = 3 };

/*
 * An administrator wrongly confirms that n3 is off. After so many more ticks all nodes are cut off
 * from each other, and n3, with VM a, is about to be back.
 */
static struct world *begin_wrong(unsigned ticks)
{
	struct world *world = begin(3);
	Wire__NodeDead dead = WIRE__NODE_DEAD__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;
	struct event event;

	world_fence_fails(world, "no route to host");
	world_split(world, 1 << 2);
	world_settle(world, 30000);
	CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__LOST));
	dead.name = (char *)"n3";
	command.request = ++world->request;
	command.body_case = WIRE__COMMAND__BODY_NODE_DEAD;
	command.node_dead = &dead;
	wire_free(steal_ptr(world->verdict));
	world->verdict_tag = ++world->tag;
	event = world_event(world, EVENT_CLIENT);
	event.client = (struct event_client){ world->verdict_tag, &command, false };
	world_take(world, 1, &event);
	while (ticks--)
		world_tick(world);
	world_scatter(world);
	return world;
}

static const Wire__Vm *vm_a(struct world *world)
{
	return state_vm_named(state_of(world), "a");
}

/* The confirmation is in flight when the node is back: it is not repeated in the next epoch. */
static void test_overtaken(void)
{
	struct world *world = begin_wrong(0);

	world_split(world, 0);
	while (!world->verdict)
		world_tick(world);
	CU_ASSERT_EQUAL(world->verdict->code, WIRE__VERDICT__CODE__UNKNOWN_OUTCOME);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_CONFIRMED_BY), 0);
	CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__UP));
	CU_ASSERT(world_has(world, "a", 3));
	world_free(world);
}

/*
 * But it may be in the log that the next epoch goes on with, and so may the start of the VM that
 * follows from it. Only when that start has begun it is too late.
 */
static void test_overtaken_late(void)
{
	unsigned ticks = TICKS_TO_ACK;

	for (;; ticks++) {
		struct world *world = begin_wrong(ticks);

		if (vm_a(world)->phase == WIRE__VM__PHASE__STARTING) {
			world_free(world);
			break;
		}
		world_split(world, 0);
		world_settle(world, 30000);
		CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_CONFIRMED_BY), 1);
		CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_FOUND_ON, "node=n3"), 1);
		CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__UP));
		CU_ASSERT(world_has(world, "a", 3));
		CU_ASSERT_EQUAL(vm_a(world)->vouched, 0);
		world_free(world);
	}
	CU_ASSERT(ticks > 5);
}

/* Its clusterd does not run: it is unknown what runs there, and the VM waits for that. */
static void test_overtaken_silent(void)
{
	struct world *world = begin_wrong(TICKS_TO_ACK);

	world_kill_daemon(world, 3);
	world_split(world, 0);
	world_settle(world, 60000);
	CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__DAEMON_DOWN));
	CU_ASSERT_EQUAL(world_runs(world, "a"), 3);
	CU_ASSERT_EQUAL(vm_a(world)->phase, WIRE__VM__PHASE__OFF);
	CU_ASSERT_EQUAL(vm_a(world)->tries, 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(vm_a(world)->detail, "n3 was taken for off by somebody's "
							   "word, and was seen since"));
	world_start_daemon(world, 3);
	world_settle(world, 30000);
	CU_ASSERT(world_has(world, "a", 3));
	CU_ASSERT_EQUAL(vm_a(world)->phase, WIRE__VM__PHASE__RUN);
	CU_ASSERT_STRING_EQUAL(vm_a(world)->detail, "");
	world_free(world);
}

/* It is lost once more before it has reported: the earlier confirmation does not cover that. */
static void test_overtaken_lost(void)
{
	for (int device = 0; device <= 1; device++) {
		struct world *world = begin_wrong(TICKS_TO_ACK);

		world_kill_daemon(world, 3);
		world_split(world, 0);
		world_settle(world, 60000);
		world_split(world, 1 << 2);
		world_settle(world, 60000);
		CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__LOST));
		CU_ASSERT_EQUAL(world_runs(world, "a"), 3);
		if (device) {
			world_fence_fails(world, NULL);
		} else {
			world_kill_node(world, 3);
			confirm(world, 1, "n3");
		}
		world_settle(world, 300000);
		CU_ASSERT_FALSE(world_has_power(world, 3));
		CU_ASSERT(world_runs(world, "a") == 1 || world_runs(world, "a") == 2);
		CU_ASSERT_EQUAL(vm_a(world)->vouched, 0);
		world_free(world);
	}
}

/* A wrong confirmation cannot be prevented, but it is detected and reported. */
static void test_wrong_confirmation(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeDead dead = WIRE__NODE_DEAD__INIT;

	dead.name = (char *)"n2";
	command.body_case = WIRE__COMMAND__BODY_NODE_DEAD;
	command.node_dead = &dead;
	command.who = (char *)"root";
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), WRONG_STATE);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	dead.incarnation = state_node(fixture->state, 2)->incarnation + 1;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), STALE);
	dead.incarnation--;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	CU_ASSERT_FALSE(vm_holds(fixture_vm(fixture), 2));
	fixture_report_node(fixture, 2, 202, "first boot");
	CU_ASSERT(fixture_has_event(fixture,
				    "was taken for off by the word of root, but ran on: VMs "
				    "may have run twice"));
	fixture_free(fixture);
}

/* ------------------------------------------------------------------ disarmed */

static void test_disarm(void)
{
	struct world *world = begin(3);
	const Wire__Incident *incident;

	CU_ASSERT_PTR_NOT_NULL(strstr(disarm(world, 0), "for 1 s to 24 h"));
	CU_ASSERT_PTR_NOT_NULL(strstr(disarm(world, DISARM_MAX_S + 1), "for 1 s to 24 h"));
	CU_ASSERT_PTR_NOT_NULL(strstr(disarm(world, 1800), "nobody is fenced for 30 min"));
	world_split(world, 1 << 2);
	world_settle(world, 600000);
	TRACE_EXPECT(world, "");
	CU_ASSERT(world_has_power(world, 3));
	CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__LOST));
	CU_ASSERT_PTR_NOT_NULL(strstr(state_node(state_of(world), 3)->held_back, "is disarmed by"));
	world_split(world, 0);
	world_settle(world, 60000);
	CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__UP));
	CU_ASSERT(world_has(world, "a", 3));
	incident = incident_of(state_of(world), 3);
	CU_ASSERT_EQUAL(incident->end, WIRE__INCIDENT__END__RETURNED);
	CU_ASSERT(incident_is_over(state_of(world), incident));
	TRACE_EXPECT(world, "");

	/* A node that is still lost when the time is over is fenced then. */
	world_split(world, 1 << 2);
	world_settle(world, 300000);
	CU_ASSERT(world_has_power(world, 3));
	world_settle(world, 1200000);
	CU_ASSERT_FALSE(world_has_power(world, 3));
	CU_ASSERT_NOT_EQUAL(world_runs(world, "a"), 0);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_FENCE_ARMED_IN_TIME), 1);
	CU_ASSERT_PTR_NULL(state_cluster(state_of(world))->disarm);
	world_free(world);
}

static void test_arm(void)
{
	struct world *world = begin(3);

	CU_ASSERT_STRING_EQUAL(arm(world), "the cluster is armed");
	disarm(world, 86400);
	world_split(world, 1 << 2);
	world_settle(world, 60000);
	CU_ASSERT(world_has_power(world, 3));
	CU_ASSERT_STRING_EQUAL(arm(world), "");
	world_settle(world, 30000);
	CU_ASSERT_FALSE(world_has_power(world, 3));
	CU_ASSERT_NOT_EQUAL(world_runs(world, "a"), 0);
	world_free(world);
}

static const char *why_not(struct world *world, unsigned node)
{
	static struct core_standing standing;

	core_standing(world_core(world, node), &standing);
	return said_words(standing.why_not ? standing.why_not : "");
}

/*
 * Neither of two voters fences the other while disarmed and no epoch is open; afterwards one does,
 * even if its daemon has not seen an epoch.
 */
static void test_disarm_two(void)
{
	struct world *world = begin(2);

	disarm(world, 600);
	world_split(world, 1);
	world_settle(world, 1000);
	for (unsigned node = 1; node <= 2; node++) {
		world_kill_daemon(world, node);
		world_settle(world, 1000);
		world_start_daemon(world, node);
	}
	world_settle(world, 300000);
	CU_ASSERT(world_has_power(world, 1) && world_has_power(world, 2));
	world_settle(world, 400000);
	CU_ASSERT_EQUAL(world_has_power(world, 1) + world_has_power(world, 2), 1);
	world_free(world);
}

/* Both are armed at the same moment, and one still waits for the other to fence first. */
static void test_armed_two(void)
{
	struct world *world = begin(2);

	disarm(world, 600);
	world_fence_fails(world, "no route to host");
	world_split(world, 1);
	while (!strstr(why_not(world, 2), "no route to host"))
		world_tick(world);
	CU_ASSERT_PTR_NOT_NULL(strstr(why_not(world, 1), "once fence.delay_s is over"));
	world_settle(world, 10000);
	CU_ASSERT_PTR_NOT_NULL(strstr(why_not(world, 1), "no route to host"));
	world_free(world);
}

/* The VM is stopped before it runs again: a later start is not part of the incident. */
static void test_stopped(void)
{
	struct world *world = begin(3);
	const Wire__Incident *incident;

	for (unsigned node = 1; node <= 2; node++)
		world_fail_starts(world, node, "no memory");
	world_kill_node(world, 3);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 0);
	incident = incident_of(state_of(world), 3);
	CU_ASSERT_FALSE(incident_is_over(state_of(world), incident));
	world_want(world, "a", WIRE__VM__WANTED__STOPPED);
	CU_ASSERT(incident_is_over(state_of(world), incident_of(state_of(world), 3)));
	for (unsigned node = 1; node <= 2; node++)
		world_fail_starts(world, node, NULL);
	world_want(world, "a", WIRE__VM__WANTED__RUNNING);
	CU_ASSERT(incident_is_over(state_of(world), incident_of(state_of(world), 3)));
	world_settle(world, 30000);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "a"), 0);
	incident = incident_of(state_of(world), 3);
	CU_ASSERT_EQUAL_FATAL(incident->n_vms, 1);
	CU_ASSERT_EQUAL(incident->vms[0]->up_ms, 0);
	world_free(world);
}

/* ------------------------------------------------------------------ answers */

static void test_answers(void)
{
	struct world *world = begin(3);
	const Wire__Incident *incident;

	CU_ASSERT_PTR_NOT_NULL(strstr(answer(world, 1, true), "there is no incident 1"));
	world_set_cluster(world, "fence.budget", "0");
	world_split(world, 1 << 2);
	world_settle(world, 60000);
	CU_ASSERT(world_has_power(world, 3));
	CU_ASSERT_PTR_NOT_NULL(strstr(state_node(state_of(world), 3)->held_back,
				      "clusterctl incident approve 1"));
	CU_ASSERT_PTR_NOT_NULL(strstr(answer(world, 1, false), "is not powered off"));
	world_set_cluster(world, "fence.budget", "3");
	world_settle(world, 60000);
	CU_ASSERT(world_has_power(world, 3));
	world_set_cluster(world, "fence.budget", "0");
	CU_ASSERT_PTR_NOT_NULL(strstr(answer(world, 1, true), "is powered off"));
	world_settle(world, 60000);
	CU_ASSERT_FALSE(world_has_power(world, 3));
	CU_ASSERT_NOT_EQUAL(world_runs(world, "a"), 0);
	incident = incident_of(state_of(world), 3);
	CU_ASSERT_EQUAL(incident->end, WIRE__INCIDENT__END__OFF);
	CU_ASSERT_PTR_NOT_NULL(strstr(answer(world, 1, true), "is not lost any more"));
	world_free(world);
}

/* No power-off is announced where none is done. */
static void test_nothing_to_cut(void)
{
	struct world *world = begin(3);

	world_move(world, "a", 1, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 5000);
	world_split(world, 1 << 2);
	world_settle(world, 5000);
	CU_ASSERT_PTR_NOT_NULL_FATAL(incident_of(state_of(world), 3));
	CU_ASSERT_PTR_NOT_NULL(strstr(answer(world, incident_of(state_of(world), 3)->id, true),
				      "nothing needs its power cut"));
	world_free(world);
}

/* Half of the cluster is lost at once, and one of these is known to be the cause. */
static void test_half(void)
{
	struct world *world = begin(4);

	world_split(world, 1 << 1 | 1 << 3);
	world_settle(world, 60000);
	if (!state_node(state_of(world), 4)->held_back[0]) {
		world_free(world);
		CU_FAIL("it was not held back");
		return;
	}
	CU_ASSERT(world_has_power(world, 4));
	answer(world, incident_of(state_of(world), 4)->id, true);
	world_settle(world, 60000);
	CU_ASSERT_FALSE(world_has_power(world, 4));
	world_free(world);
}

/* Once its power was cut; not after a fault that comes back within an hour. */
static void test_on_again(void)
{
	struct world *world = begin(3);

	world_let_switch_on(world);
	world_split(world, 1 << 2);
	CU_ASSERT(world_until(world, "power of n3 off"));
	world_split(world, 0);
	CU_ASSERT(world_until(world, "power of n3 on"));
	world_settle(world, 60000);
	CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__UP));
	if (world_runs(world, "a") != 3)
		world_move(world, "a", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 10000);
	world_story(world);
	world_split(world, 1 << 2);
	CU_ASSERT(world_until(world, "power of n3 off"));
	world_split(world, 0);
	world_settle(world, 7200000);
	CU_ASSERT_FALSE(world_has_power(world, 3));
	world_free(world);
}

/* It is still kept from the ring: the administrator is told what to do. */
static void test_on_in_vain(void)
{
	struct world *world = begin(3);

	world_let_switch_on(world);
	world_split(world, 1 << 2);
	CU_ASSERT(world_until(world, "power of n3 on"));
	world_settle(world, 30000);
	world_add_vm(world, "b", 512);
	world_settle(world, 30000);
	CU_ASSERT(world_waits_for(world, "b", MSG_VM_CHECK_NOT_JOINED));
	world_free(world);
}

/*
 * It has died for good, and is switched off again by hand: its device knows that, so another
 * machine can replace it without a confirmation. Nor is one needed for a node without VMs.
 */
static void test_dead_for_good(void)
{
	struct world *world = begin(3);

	world_let_switch_on(world);
	world_split(world, 1 << 2);
	CU_ASSERT(world_until(world, "power of n3 on"));
	world_kill_node(world, 3);
	world_settle(world, 60000);
	CU_ASSERT(incident_may_be_on(state_of(world), state_node(state_of(world), 3)));
	world_settle(world, 3600000);
	CU_ASSERT_FALSE(incident_may_be_on(state_of(world), state_node(state_of(world), 3)));
	CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__OFF));
	world_free(world);

	world = world_new(3);
	world_kill_node(world, 3);
	world_settle(world, 60000);
	CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__LOST));
	world_settle(world, 600000);
	CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__OFF));
	world_free(world);
}

/* An administrator has switched it off, or is about to work on it. */
static void test_off_by_hand(void)
{
	for (int drained = 0; drained <= 1; drained++) {
		struct world *world = begin(3);
		Wire__Command command = WIRE__COMMAND__INIT;
		Wire__NodeSet set = WIRE__NODE_SET__INIT;
		Wire__Param change = WIRE__PARAM__INIT, *changes[] = { &change };

		world_let_switch_on(world);
		change.key = (char *)"placement";
		change.value = (char *)"no";
		set.name = (char *)"n3";
		set.n_changes = 1;
		set.changes = changes;
		command.body_case = WIRE__COMMAND__BODY_NODE_SET;
		command.node_set = &set;
		if (drained) {
			world_ask(world, 1, &command);
			CU_ASSERT(state_node(state_of(world), 3)->drained);
			world_split(world, 1 << 2);
		} else {
			world_kill_node(world, 3);
		}
		CU_ASSERT(world_until(world, "power of n3 off"));
		world_split(world, 0);
		world_settle(world, 60000);
		CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__OFF));
		CU_ASSERT_FALSE(world_has_power(world, 3));
		world_free(world);
	}
}

/* An answer is about one outage, also if the node did not speak before the next. */
static void test_answer_ends(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__IncidentAnswer given = WIRE__INCIDENT_ANSWER__INIT;

	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	given.incident = incident_of(fixture->state, 2)->id;
	command.body_case = WIRE__COMMAND__BODY_INCIDENT_ANSWER;
	command.incident_answer = &given;
	command.who = (char *)"root";
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	CU_ASSERT_EQUAL(incident_answer(fixture->state, 2), WIRE__INCIDENT__ANSWER__DENIED);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__DAEMON_DOWN);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(incident_answer(fixture->state, 2), WIRE__INCIDENT__ANSWER__NO_ANSWER);
	CU_ASSERT_STRING_EQUAL(incident_of(fixture->state, 2)->who, "");
	fixture_free(fixture);
}

/* ------------------------------------------------------------------ no node is lost */

static size_t incidents(struct world *world)
{
	return state_count(state_of(world), WIRE__TABLE__TABLE_INCIDENT);
}

static const Wire__Incident *newest(struct world *world)
{
	CU_ASSERT_NOT_EQUAL_FATAL(incidents(world), 0);
	return state_at(state_of(world), WIRE__TABLE__TABLE_INCIDENT, incidents(world) - 1);
}

/* Its clusterd is gone for a while; guests run on, unless they end by themselves. */
static void test_down(void)
{
	struct world *world = begin(3);
	const Wire__Incident *incident;

	/* systemd restarts it. */
	world_kill_daemon(world, 3);
	world_settle(world, 20000);
	CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__DAEMON_DOWN));
	world_start_daemon(world, 3);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(incidents(world), 0);

	world_kill_daemon(world, 3);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(incidents(world), 1);
	incident = newest(world);
	CU_ASSERT_EQUAL(incident->kind, WIRE__INCIDENT__KIND__DAEMON_DOWN);
	CU_ASSERT_EQUAL(incident->end, WIRE__INCIDENT__END__OPEN);
	CU_ASSERT_STRING_EQUAL(incident->reason, "corosync answers, clusterd does not");
	CU_ASSERT_EQUAL_FATAL(incident->n_vms, 1);
	CU_ASSERT_PTR_NULL(incident_of(state_of(world), 3));
	CU_ASSERT_PTR_NOT_NULL(strstr(answer(world, incident->id, true), "n3 was not lost"));
	CU_ASSERT(world_has(world, "a", 3));

	/* It is not restarted before its node has reported. */
	world_guest_dies(world, "a", WIRE__VM_REPORT__CAUSE__CRASHED);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 0);
	world_start_daemon(world, 3);
	world_settle(world, 30000);
	incident = newest(world);
	CU_ASSERT_EQUAL(incidents(world), 1);
	CU_ASSERT_EQUAL(incident->end, WIRE__INCIDENT__END__RETURNED);
	CU_ASSERT(incident->end_ms >= 80000 && incident->end_ms < 100000);
	CU_ASSERT_EQUAL(incident->vms[0]->node, world_runs(world, "a"));
	CU_ASSERT(incident->vms[0]->up_ms >= incident->end_ms);
	CU_ASSERT(incident_is_over(state_of(world), incident));
	world_free(world);
}

/* Then the node dies, too, which is another story. */
static void test_down_and_lost(void)
{
	struct world *world = begin(3);
	const Wire__Incident *incident;

	world_kill_daemon(world, 3);
	world_settle(world, 60000);
	world_kill_node(world, 3);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(incidents(world), 2);
	incident = state_at(state_of(world), WIRE__TABLE__TABLE_INCIDENT, 0);
	CU_ASSERT_EQUAL(incident->end, WIRE__INCIDENT__END__WENT_ON);
	CU_ASSERT(incident_is_over(state_of(world), incident));
	incident = incident_of(state_of(world), 3);
	CU_ASSERT_PTR_EQUAL(incident, newest(world));
	CU_ASSERT_EQUAL(incident->end, WIRE__INCIDENT__END__OFF);
	CU_ASSERT_NOT_EQUAL(incident->vms[0]->up_ms, 0);
	/* It is switched on, and clusterd is not started there. */
	world_start_node(world, 3);
	world_kill_daemon(world, 3);
	world_settle(world, 120000);
	CU_ASSERT(is_in_state(world, 3, WIRE__NODE__STATE__DAEMON_DOWN));
	CU_ASSERT_EQUAL(newest(world)->kind, WIRE__INCIDENT__KIND__DAEMON_DOWN);
	CU_ASSERT_EQUAL(newest(world)->n_vms, 0);
	world_free(world);
}

/* ------------------------------------------------------------------ what is kept */

static int be_down(struct fixture *fixture, uint32_t node)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeDown down = WIRE__NODE_DOWN__INIT;

	fixture_verdict(fixture, node, WIRE__NODE__STATE__DAEMON_DOWN);
	down.node = node;
	down.incarnation = state_node(fixture->state, node)->incarnation;
	command.body_case = WIRE__COMMAND__BODY_NODE_DOWN;
	command.node_down = &down;
	return fixture_apply(fixture, 1, 101, &command);
}

/* They are many, and push no lost node out of the list. */
static void test_lesser_kept(void)
{
	struct fixture *fixture = fixture_new();

	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	CU_ASSERT_EQUAL(be_down(fixture, 2), STALE);
	fixture_report_node(fixture, 2, 1000, "first boot");
	for (unsigned i = 1; i <= 2 * INCIDENTS_MAX; i++) {
		CU_ASSERT_EQUAL(be_down(fixture, 2), 0);
		CU_ASSERT_EQUAL(be_down(fixture, 2), STALE);
		fixture_report_node(fixture, 2, 1000 + i, "first boot");
	}
	CU_ASSERT_EQUAL(state_count(fixture->state, WIRE__TABLE__TABLE_INCIDENT),
			INCIDENTS_MAX + 1);
	CU_ASSERT_PTR_NOT_NULL(incident_of(fixture->state, 2));
	/* Nor is it put into quarantine for them. */
	CU_ASSERT_PTR_NULL(state_node(fixture->state, 2)->quarantine);
	fixture_free(fixture);
}

static void test_kept(void)
{
	struct fixture *fixture = fixture_new();
	size_t n;

	fixture_verdict(fixture, 3, WIRE__NODE__STATE__LOST);
	for (unsigned i = 0; i < 2 * INCIDENTS_MAX; i++) {
		fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
		/* For a moment it was in the ring, and did not speak: the same incident. */
		fixture_verdict(fixture, 2, WIRE__NODE__STATE__DAEMON_DOWN);
		fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
		fixture_report_node(fixture, 2, 1000 + i, "first boot");
	}
	n = state_count(fixture->state, WIRE__TABLE__TABLE_INCIDENT);
	CU_ASSERT_EQUAL(n, INCIDENTS_MAX);
	CU_ASSERT_EQUAL(incident_of(fixture->state, 2)->id, 2 * INCIDENTS_MAX + 1);
	/* The one that is open stays, however old. */
	CU_ASSERT_PTR_NOT_NULL_FATAL(incident_of(fixture->state, 3));
	CU_ASSERT_EQUAL(incident_of(fixture->state, 3)->id, 1);
	fixture_free(fixture);
}

UNIT_MAIN("clusterd/core/fencing/incident", { "a word is a proof", test_confirm },
	  { "a word for who cannot look", test_confirm_for_look },
	  { "a word about one of two", test_confirm_of_two },
	  { "a word overtaken", test_overtaken }, { "wrong confirmation", test_wrong_confirmation },
	  { "a word overtaken late", test_overtaken_late },
	  { "a word overtaken, and nobody speaks", test_overtaken_silent },
	  { "a word overtaken, and lost again", test_overtaken_lost },
	  { "disarmed", test_disarm }, { "armed", test_arm },
	  { "two are disarmed", test_disarm_two }, { "two are armed", test_armed_two },
	  { "stopped meanwhile", test_stopped }, { "answers", test_answers },
	  { "an answer ends", test_answer_ends }, { "nothing to cut", test_nothing_to_cut },
	  { "half is lost", test_half }, { "on again", test_on_again },
	  { "off by hand", test_off_by_hand },
	  { "on in vain", test_on_in_vain },
	  { "dead for good", test_dead_for_good },
	  { "no daemon", test_down }, { "no daemon, and lost", test_down_and_lost },
	  { "what is kept", test_kept }, { "what is kept of lesser ones", test_lesser_kept })
