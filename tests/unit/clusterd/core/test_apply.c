/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests apply's rules that keep a VM from running twice, one by one, on a bare state. */
#include <string.h>

#include "clusterd/core/state/feature.h"
#include "messages/cluster.h"
#include "messages/vm.h"
#include "tests/unit/apply_fixture.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"

#define WAITING WIRE__VM_ACCEPT__WHAT__WAITING
#define CHANGED WIRE__VM_ACCEPT__WHAT__CHANGED
#define NOT_RUNNING WIRE__VM_ACCEPT__WHAT__NOT_RUNNING

static void set_level(struct fixture *fixture, uint32_t level)
{
	Wire__Cluster cluster = *state_cluster(fixture->state);
	struct update update;

	update_init(&update);
	cluster.feature_level = level;
	state_put(fixture->state, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster.base, &update);
	update_reset(&update);
}

static void test_old_daemon(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 99, 1, WIRE__VM_REPORT__WHAT__ABSENT), STALE);
	CU_ASSERT(vm_holds(fixture_vm(fixture), 2));
	fixture_report_node(fixture, 2, 202,
			    "first boot"); /* the daemon was restarted, the kernel not */
	CU_ASSERT(vm_holds(fixture_vm(fixture), 2));
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, WIRE__VM_REPORT__WHAT__ABSENT),
			STALE);
	CU_ASSERT(vm_holds(fixture_vm(fixture), 2));
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 202, 1, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT_FALSE(vm_holds(fixture_vm(fixture), 2));
	fixture_free(fixture);
}

/* Until when a node was up stays known, through all that is found out about it later. */
static void test_last_up(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t up_ms, op;

	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->last_up_ms, 0);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__DAEMON_DOWN), 0);
	up_ms = state_node(fixture->state, 2)->last_up_ms;
	CU_ASSERT_EQUAL(up_ms, state_node(fixture->state, 2)->since_ms);
	CU_ASSERT_NOT_EQUAL(up_ms, 0);
	fixture->passed_ms += 60000;
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->last_up_ms, up_ms);
	op = fixture_begin_fence(fixture, 2);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, op, true), 0);
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->state, WIRE__NODE__STATE__OFF);
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->last_up_ms, up_ms);
	CU_ASSERT_NOT_EQUAL(state_node(fixture->state, 2)->since_ms, up_ms);
	fixture_report_node(fixture, 2, 202, "second boot");
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->last_up_ms, 0);
	fixture_free(fixture);
}

static size_t unclean_ends(const struct fixture *fixture)
{
	size_t n = 0;

	for (size_t i = 0; i < state_count(fixture->state, WIRE__TABLE__TABLE_EVENT); i++) {
		const Wire__Event *event = state_at(fixture->state, WIRE__TABLE__TABLE_EVENT, i);

		if (!message_is(event->text, MSG_NODE_UNCLEAN_RESTART))
			continue;
		CU_ASSERT_STRING_EQUAL(event->subject, "node n2");
		CU_ASSERT_EQUAL(event->severity, WIRE__EVENT__SEVERITY__WARNING);
		n++;
	}
	return n;
}

static void leave(struct fixture *fixture, uint64_t boot_id)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeFreeze freeze = WIRE__NODE_FREEZE__INIT;

	freeze.freeze_ms = 1000;
	command.body_case = WIRE__COMMAND__BODY_NODE_FREEZE;
	command.node_freeze = &freeze;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 2, boot_id, &command), 0);
}

/* A daemon that comes back after an unclean exit is reported, once for each. */
static void test_unclean_end(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(unclean_ends(fixture), 0); /* all are new */
	fixture_report_node(fixture, 2, 202, "first boot");
	CU_ASSERT_EQUAL(unclean_ends(fixture), 1); /* back before it was noticed */
	fixture_report_node(fixture, 2, 202, "first boot");
	CU_ASSERT_EQUAL(unclean_ends(fixture), 1); /* new facts */
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__DAEMON_DOWN);
	fixture_report_node(fixture, 2, 302, "first boot");
	CU_ASSERT_EQUAL(unclean_ends(fixture), 2);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST);
	fixture_report_node(fixture, 2, 302, "first boot");
	CU_ASSERT_EQUAL(unclean_ends(fixture), 2); /* it was cut off, and ran on */
	leave(fixture, 302);
	fixture_report_node(fixture, 2, 402, "first boot");
	CU_ASSERT_EQUAL(unclean_ends(fixture), 2);
	leave(fixture, 402);
	fixture_verdict(fixture, 2, WIRE__NODE__STATE__DAEMON_DOWN);
	fixture_report_node(fixture, 2, 502, "first boot");
	CU_ASSERT_EQUAL(unclean_ends(fixture), 2); /* long ago, but it did */
	fixture_report_node(fixture, 2, 602, "second boot");
	CU_ASSERT_EQUAL(unclean_ends(fixture), 2); /* power came back */
	fixture_report_node(fixture, 2, 702, "second boot");
	CU_ASSERT_EQUAL(unclean_ends(fixture), 3); /* the leaves before were others' */
	fixture_free(fixture);
}

/* A node's facts from before its boot say nothing about what it has now. */
static void test_old_facts(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeReport report = WIRE__NODE_REPORT__INIT;
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;

	facts.agent_ok = true;
	report.facts = &facts;
	report.kernel_boot_id = (char *)"first boot";
	command.body_case = WIRE__COMMAND__BODY_NODE_REPORT;
	command.node_report = &report;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 3, 103, &command), 0);
	fixture_report_node(fixture, 3, 203, "first boot");
	CU_ASSERT(state_node(fixture->state, 3)->facts->agent_ok);
	fixture_report_node(fixture, 3, 303, "second boot");
	CU_ASSERT_FALSE(state_node(fixture->state, 3)->facts->agent_ok);
	fixture_free(fixture);
}

/* A second, late "absent" about the run before must not take away the right to this one. */
static void test_old_generation(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 2), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->generation, 2);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, WIRE__VM_REPORT__WHAT__ABSENT),
			STALE);
	CU_ASSERT(vm_holds(fixture_vm(fixture), 2));
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, WIRE__VM__PHASE__STARTING);
	fixture_free(fixture);
}

static void test_held(void)
{
	struct fixture *fixture = fixture_new();

	/* A stray copy on node 3 while the VM goes down on node 2. */
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 3, 103, 1, WIRE__VM_REPORT__WHAT__PRESENT), 0);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, WIRE__VM__PHASE__OFF);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 1), STALE);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 3, 103, 1, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 1), 0);
	fixture_free(fixture);
}

/* A copy that is to be removed keeps it from its start: since when is known to those after it. */
static void test_stray(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmReport stray = WIRE__VM_REPORT__INIT;

	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->begun_ms, 0);
	stray.vm = fixture_vm(fixture)->id;
	stray.what = WIRE__VM_REPORT__WHAT__PRESENT;
	stray.pause_reason = (char *)"migration";
	command.body_case = WIRE__COMMAND__BODY_VM_REPORT;
	command.vm_report = &stray;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 3, 103, &command), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->n_maybe, 1);
	CU_ASSERT_NOT_EQUAL(fixture_vm(fixture)->begun_ms, 0);
	fixture_free(fixture);
}

/* The released versions refuse only an action that also wants the VM to run on. */
static void test_reset_in_a_halt(void)
{
	struct fixture *fixture = fixture_new();
	Wire__ClusterStop stop = WIRE__CLUSTER_STOP__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;

	command.body_case = WIRE__COMMAND__BODY_CLUSTER_STOP;
	command.cluster_stop = &stop;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__RUNNING, WIRE__VM__ACTION__RESET),
			WRONG_STATE);
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__STOPPED, WIRE__VM__ACTION__RESET),
			0);
	fixture_free(fixture);
}

static void test_requests(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmWant want = WIRE__VM_WANT__INIT;
	uint64_t op;

	want.name = (char *)"a";
	want.action = WIRE__VM__ACTION__RESET;
	command.request = 77;
	command.body_case = WIRE__COMMAND__BODY_VM_WANT;
	command.vm_want = &want;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	op = fixture_vm(fixture)->op;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 3, 103, &command), 0); /* asked again, done once */
	CU_ASSERT_EQUAL(fixture_vm(fixture)->op, op);
	/* Another one with its number is not done, nor reported as done; the first one still is. */
	want.action = WIRE__VM__ACTION__REBOOT;
	command.asked = 5;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), WIRE__VERDICT__CODE__INVALID);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->text, "asked for something else"));
	CU_ASSERT_EQUAL(fixture_vm(fixture)->action, WIRE__VM__ACTION__RESET);
	command.asked = 0;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	fixture_free(fixture);
}

/* A reset is for the run it was asked for; it is never made up for later. */
static void test_old_action(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__RUNNING, WIRE__VM__ACTION__RESET),
			0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->action, WIRE__VM__ACTION__RESET);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 3), 0);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 3, 103, 2, WIRE__VM_REPORT__WHAT__RUNNING), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->action, WIRE__VM__ACTION__NO_ACTION);
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__RUNNING, WIRE__VM__ACTION__RESET),
			0);
	CU_ASSERT_EQUAL(fixture_move(fixture, 2, WIRE__VM_MOVE__HOW__LIVE, ""), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->action, WIRE__VM__ACTION__NO_ACTION);
	fixture_free(fixture);
}

/* No node carries it out any more, so it would never end. */
static void test_unmanaged(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op;

	CU_ASSERT_EQUAL(
		fixture_want(fixture, WIRE__VM__WANTED__STOPPED, WIRE__VM__ACTION__NO_ACTION), 0);
	op = fixture_vm(fixture)->op;
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "no"), 0);
	CU_ASSERT_EQUAL(state_operation(fixture->state, op)->outcome,
			WIRE__OPERATION__OUTCOME__CANCELLED);
	fixture_free(fixture);
}

/* Only asks its device for the status. */
static int ask_off(struct fixture *fixture, uint32_t node, bool off)
{
	const Wire__Operation *op;
	int r = fixture_try_fence(fixture, node, true);

	op = state_at(fixture->state, WIRE__TABLE__TABLE_OPERATION,
		      state_count(fixture->state, WIRE__TABLE__TABLE_OPERATION) - 1);
	return r ? r : fixture_end_fence(fixture, op->id, off);
}

/* Without a report from each node that could have it, no leader starts it, whatever it believes. */
static void test_look(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op, old, incarnation;

	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->look, 0);
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "yes"), 0); /* it is already */
	CU_ASSERT_EQUAL(fixture_vm(fixture)->look, 0);
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "no"), 0);
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "yes"), 0);
	old = fixture_vm(fixture)->look;
	CU_ASSERT_NOT_EQUAL(old, 0);
	CU_ASSERT_EQUAL(fixture_look(fixture, 1), 0);
	CU_ASSERT_EQUAL(fixture_look(fixture, 1), STALE); /* said once */
	CU_ASSERT_EQUAL(fixture_look(fixture, 3), 0);
	/* Not the node's daemon any more; and about an earlier time. */
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 99, 1, WIRE__VM_REPORT__WHAT__ABSENT), STALE);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 1), STALE);
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "no"), 0);
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "yes"), 0);
	CU_ASSERT_NOT_EQUAL(fixture_vm(fixture)->look, old);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->looked, 0);
	CU_ASSERT_EQUAL(fixture_look(fixture, 1), 0);
	CU_ASSERT_EQUAL(fixture_look(fixture, 3), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 1), STALE);
	/* Lost is not looked; off is as good. */
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 1), STALE);
	op = fixture_begin_fence(fixture, 2);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, op, true), 0);
	/* But what the other one saw before it rebooted is of no use. */
	fixture_report_node(fixture, 3, 203, "second boot");
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 1), STALE);
	CU_ASSERT_EQUAL(fixture_look(fixture, 3), 0);
	/* Nor what a daemon saw that is no longer there to forbid a start. */
	fixture_report_node(fixture, 3, 303, "second boot");
	CU_ASSERT_EQUAL(fixture_vm(fixture)->looked, 1);
	CU_ASSERT_EQUAL(fixture_look(fixture, 3), 0);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 3, WIRE__NODE__STATE__DAEMON_DOWN), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->looked, 1);
	fixture_report_node(fixture, 3, 303, "second boot");
	CU_ASSERT_EQUAL(fixture_look(fixture, 3), 0);
	/* It was off before these looked: by now it may be on. */
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 1), STALE);
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 2, false), STALE);
	CU_ASSERT_EQUAL(ask_off(fixture, 2, false), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 1), STALE);
	CU_ASSERT_EQUAL(ask_off(fixture, 2, true), 0);
	incarnation = state_node(fixture->state, 2)->incarnation;
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), STALE);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__DAEMON_DOWN), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 1), STALE);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(ask_off(fixture, 2, true), 0);
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->incarnation, incarnation + 1);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 1), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->look, 0);
	fixture_free(fixture);
}

static int accept(struct fixture *fixture, Wire__VmAccept__What what)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmAccept accept = WIRE__VM_ACCEPT__INIT;

	accept.name = (char *)"a";
	accept.what = what;
	command.body_case = WIRE__COMMAND__BODY_VM_ACCEPT;
	command.vm_accept = &accept;
	return fixture_apply(fixture, 1, 101, &command);
}

/* Confirming that its disks are right does not confirm that it runs nowhere, nor vice versa. */
static void test_accept(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmLive live = WIRE__VM_LIVE__INIT;

	live.vm = fixture_vm(fixture)->id;
	live.generation = fixture_vm(fixture)->generation;
	live.difference = (char *)"disk vda";
	command.body_case = WIRE__COMMAND__BODY_VM_LIVE;
	command.vm_live = &live;
	CU_ASSERT_EQUAL(fixture_apply(fixture, fixture_vm(fixture)->owner,
				      100 + fixture_vm(fixture)->owner, &command),
			0);
	CU_ASSERT_EQUAL(accept(fixture, NOT_RUNNING), WRONG_STATE);
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "no"), 0);
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "yes"), 0);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, fixture_vm(fixture)->owner,
					  100 + fixture_vm(fixture)->owner,
					  fixture_vm(fixture)->generation,
					  WIRE__VM_REPORT__WHAT__ABSENT),
			0);
	CU_ASSERT_STRING_EQUAL(fixture_vm(fixture)->changed_outside, "disk vda");
	/* Two things wait, and neither is meant until it is said. */
	CU_ASSERT_EQUAL(accept(fixture, WAITING), WRONG_STATE);
	CU_ASSERT_STRING_EQUAL(fixture_vm(fixture)->changed_outside, "disk vda");
	CU_ASSERT_NOT_EQUAL(fixture_vm(fixture)->look, 0);
	CU_ASSERT_EQUAL(accept(fixture, CHANGED), 0);
	CU_ASSERT_STRING_EQUAL(fixture_vm(fixture)->changed_outside, "");
	CU_ASSERT_NOT_EQUAL(fixture_vm(fixture)->look, 0);
	CU_ASSERT_EQUAL(accept(fixture, CHANGED), WRONG_STATE);
	CU_ASSERT_EQUAL(accept(fixture, WAITING), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->look, 0);
	CU_ASSERT_EQUAL(accept(fixture, WAITING), WRONG_STATE);
	fixture_free(fixture);
}

static int cancel(struct fixture *fixture)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmCancel body = WIRE__VM_CANCEL__INIT;

	body.name = (char *)"a";
	command.body_case = WIRE__COMMAND__BODY_VM_CANCEL;
	command.vm_cancel = &body;
	return fixture_apply(fixture, 1, 101, &command);
}

/* A source that cannot learn of it holds nothing up. */
static void test_source_is_away(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(fixture_move(fixture, 3, WIRE__VM_MOVE__HOW__LIVE, ""), 0);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__DAEMON_DOWN), 0);
	CU_ASSERT_EQUAL(cancel(fixture), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->text, "as soon as n2, where it is, is back"));
	CU_ASSERT_TRUE(fixture_vm(fixture)->cancel);
	fixture_free(fixture);

	fixture = fixture_new();
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__DAEMON_DOWN), 0);
	CU_ASSERT_EQUAL(fixture_move(fixture, 3, WIRE__VM_MOVE__HOW__LIVE, ""),
			WIRE__VERDICT__CODE__NOT_READY);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->text, "n2, where it is, is not up"));
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, WIRE__VM__PHASE__RUN);
	fixture_free(fixture);
}

#define SAYS(part) CU_ASSERT_PTR_NOT_NULL(strstr(fixture->text, part))

/* A request for a VM whose node is away is noted, and may be taken back; or it is refused. */
static void test_owner_is_away(void)
{
	static const Wire__Vm__Wanted running = WIRE__VM__WANTED__RUNNING;
	static const Wire__Vm__Action none = WIRE__VM__ACTION__NO_ACTION;
	struct fixture *fixture = fixture_new();
	uint64_t op;

	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(fixture_want(fixture, running, none), WIRE__VERDICT__CODE__NOT_READY);
	SAYS("whether a runs is not known, for n2");
	CU_ASSERT_EQUAL(fixture_want(fixture, running, WIRE__VM__ACTION__RESET),
			WIRE__VERDICT__CODE__NOT_READY);
	SAYS("n2, where it is, is not up");
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__STOPPED, none), 0);
	SAYS("noted: it takes effect as soon as n2");
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, WIRE__VM__PHASE__RUN);
	op = fixture_vm(fixture)->op;
	CU_ASSERT_EQUAL(fixture_want(fixture, running, none), 0);
	SAYS("noted: it is not stopped when n2");
	CU_ASSERT_EQUAL(state_operation(fixture->state, op)->outcome,
			WIRE__OPERATION__OUTCOME__CANCELLED);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->wanted, running);
	/* A stop that is still wanted when the node is dead has been done. */
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__STOPPED, none), 0);
	op = fixture_vm(fixture)->op;
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 2), true), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, WIRE__VM__PHASE__OFF);
	CU_ASSERT_EQUAL(state_operation(fixture->state, op)->outcome,
			WIRE__OPERATION__OUTCOME__DONE);
	fixture_free(fixture);
}

/*
 * A guest is stopped before the image of its last quick migration was dropped. It must never be
 * restored from that: its disks have changed since.
 */
static void test_old_image(void)
{
	static const Wire__Vm__Action none = WIRE__VM__ACTION__NO_ACTION;
	struct fixture *fixture = fixture_new();
	uint64_t generation;

	CU_ASSERT_EQUAL(fixture_add_volume(fixture, "one", "/v/one"), 0);
	CU_ASSERT_EQUAL(fixture_move(fixture, 3, WIRE__VM_MOVE__HOW__QUICK,
				     "/v/one/.clusterd/state/a.1.sav"),
			0);
	generation = fixture_vm(fixture)->generation;
	CU_ASSERT_EQUAL(
		fixture_report_vm(fixture, 2, 102, generation, WIRE__VM_REPORT__WHAT__SAVED), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__RESTORING, 3), 0);
	generation = fixture_vm(fixture)->generation;
	CU_ASSERT_EQUAL(
		fixture_report_vm(fixture, 3, 103, generation, WIRE__VM_REPORT__WHAT__RESTORED), 0);
	CU_ASSERT_EQUAL(
		fixture_report_vm(fixture, 3, 103, generation, WIRE__VM_REPORT__WHAT__RUNNING), 0);
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__STOPPED, none), 0);
	CU_ASSERT_EQUAL(
		fixture_report_vm(fixture, 3, 103, generation, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__RUNNING, none), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 3), 0);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 3, 103, fixture_vm(fixture)->generation,
					  WIRE__VM_REPORT__WHAT__ABSENT),
			0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__FAILED, 0), 0);
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__RUNNING, none), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, WIRE__VM__PHASE__OFF);
	fixture_free(fixture);
}

/* It could not be carried out before the VM is resumed. */
static void test_paused_reset(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(
		fixture_want(fixture, WIRE__VM__WANTED__PAUSED, WIRE__VM__ACTION__NO_ACTION), 0);
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__RUNNING, WIRE__VM__ACTION__REBOOT),
			WRONG_STATE);
	CU_ASSERT_STRING_EQUAL(fixture->text, "a is paused: clusterctl vm resume a first");
	fixture_free(fixture);
}

/* It ran when its node died: the failures before that are not held against it. */
static void test_death_after_failures(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 3), 0);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 3, 103, 2, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->tries, 2);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 2), 0);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 3, WIRE__VM_REPORT__WHAT__RUNNING), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->tries, 2);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 2), true), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, WIRE__VM__PHASE__OFF);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->tries, 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->tried_nodes, 0);
	fixture_free(fixture);
}

/* Sentences are put together of two: none says a thing twice, or ends in a colon. */
static void test_texts(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op;

	CU_ASSERT_EQUAL(fixture_move(fixture, 3, WIRE__VM_MOVE__HOW__LIVE, ""), 0);
	op = fixture_vm(fixture)->op;
	CU_ASSERT_EQUAL(cancel(fixture), 0);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 2, WIRE__VM_REPORT__WHAT__MOVE_FAILED),
			0);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 3, 103, 2, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT(fixture_has_event(fixture,
				    "live migration n2 -> n3 was cancelled; it stays on n2"));
	CU_ASSERT_EQUAL(state_operation(fixture->state, op)->outcome,
			WIRE__OPERATION__OUTCOME__CANCELLED);
	CU_ASSERT_STRING_EQUAL(state_operation(fixture->state, op)->text, "it was not moved");
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 3, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT(fixture_has_event(fixture, "ended on n2: the cause is not known"));
	CU_ASSERT_STRING_EQUAL(fixture_vm(fixture)->detail, "ended on n2: the cause is not known");
	fixture_free(fixture);
}

/* While it was unmanaged it may have run, and written to its disks. */
static void test_image_from_before(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Vm__Action none = WIRE__VM__ACTION__NO_ACTION;

	fixture_add_volume(fixture, "shared", "/shared");
	CU_ASSERT_EQUAL(
		fixture_move(fixture, 3, WIRE__VM_MOVE__HOW__QUICK, "/shared/.clusterd/state/a"),
		0);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, fixture_vm(fixture)->generation,
					  WIRE__VM_REPORT__WHAT__SAVED),
			0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__FAILED, 0), 0);
	CU_ASSERT_NOT_EQUAL(fixture_vm(fixture)->image[0], '\0');
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "no"), 0);
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "yes"), 0);
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__RUNNING, none), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, WIRE__VM__PHASE__OFF);
	CU_ASSERT_STRING_EQUAL(fixture_vm(fixture)->image, "");
	fixture_free(fixture);
}

/* All that is given or none, whatever comes first. */
static void test_unmanaged_refused(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmSet set = WIRE__VM_SET__INIT;
	Wire__Param managed = WIRE__PARAM__INIT, owners = WIRE__PARAM__INIT;
	Wire__Param *changes[] = { &managed, &owners };
	uint64_t op;

	CU_ASSERT_EQUAL(
		fixture_want(fixture, WIRE__VM__WANTED__STOPPED, WIRE__VM__ACTION__NO_ACTION), 0);
	op = fixture_vm(fixture)->op;
	managed.key = (char *)"managed";
	managed.value = (char *)"no";
	owners.key = (char *)"owners";
	owners.value = (char *)"n99";
	set.name = (char *)"a";
	set.changes = changes;
	set.n_changes = 2;
	command.body_case = WIRE__COMMAND__BODY_VM_SET;
	command.vm_set = &set;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), WIRE__VERDICT__CODE__NO_SUCH);
	CU_ASSERT_FALSE(fixture_vm(fixture)->unmanaged);
	CU_ASSERT_EQUAL(state_operation(fixture->state, op)->outcome,
			WIRE__OPERATION__OUTCOME__RUNNING);
	fixture_free(fixture);
}

/* An action requested before managed=no is not carried out when the VM is managed again. */
static void test_action_from_before(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op;

	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__RUNNING, WIRE__VM__ACTION__RESET),
			0);
	op = fixture_vm(fixture)->op;
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "no"), 0);
	CU_ASSERT_EQUAL(state_operation(fixture->state, op)->outcome,
			WIRE__OPERATION__OUTCOME__CANCELLED);
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "yes"), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->action, WIRE__VM__ACTION__NO_ACTION);
	CU_ASSERT_EQUAL(
		fixture_want(fixture, WIRE__VM__WANTED__PAUSED, WIRE__VM__ACTION__NO_ACTION), 0);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, WIRE__VM_REPORT__WHAT__PAUSED), 0);
	CU_ASSERT_EQUAL(
		fixture_want(fixture, WIRE__VM__WANTED__RUNNING, WIRE__VM__ACTION__NO_ACTION), 0);
	CU_ASSERT(fixture_vm(fixture)->unpause);
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "no"), 0);
	CU_ASSERT_FALSE(fixture_vm(fixture)->unpause);
	fixture_free(fixture);
}

/* The end of the previous run does not complete a request to start. */
static void test_start_while_stopping(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Vm__Action none = WIRE__VM__ACTION__NO_ACTION;
	uint64_t op;

	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__STOPPED, none), 0);
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__RUNNING, none), 0);
	op = fixture_vm(fixture)->op;
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, WIRE__VM__PHASE__OFF);
	CU_ASSERT_EQUAL(state_operation(fixture->state, op)->kind, WIRE__OPERATION__KIND__START);
	CU_ASSERT_EQUAL(state_operation(fixture->state, op)->outcome,
			WIRE__OPERATION__OUTCOME__RUNNING);
	fixture_free(fixture);
}

/* A stop that was waited for is done when its node is dead, whatever the VM was about to do. */
static void test_stop_of_a_start(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Vm__Action none = WIRE__VM__ACTION__NO_ACTION;
	uint64_t op;

	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 2), 0);
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__STOPPED, none), 0);
	op = fixture_vm(fixture)->op;
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 2), true), 0);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, WIRE__VM__PHASE__OFF);
	CU_ASSERT_EQUAL(state_operation(fixture->state, op)->outcome,
			WIRE__OPERATION__OUTCOME__DONE);
	fixture_free(fixture);
}

/* An image that is no longer in use keeps no volume. */
static void test_image_of_a_stopped(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Vm__Action none = WIRE__VM__ACTION__NO_ACTION;
	uint64_t generation;

	fixture_add_volume(fixture, "shared", "/shared");
	CU_ASSERT_EQUAL(
		fixture_move(fixture, 3, WIRE__VM_MOVE__HOW__QUICK, "/shared/.clusterd/state/a"),
		0);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, fixture_vm(fixture)->generation,
					  WIRE__VM_REPORT__WHAT__SAVED),
			0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__RESTORING, 3), 0);
	generation = fixture_vm(fixture)->generation;
	fixture_report_vm(fixture, 3, 103, generation, WIRE__VM_REPORT__WHAT__RESTORED);
	fixture_report_vm(fixture, 3, 103, generation, WIRE__VM_REPORT__WHAT__RUNNING);
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__STOPPED, none), 0);
	CU_ASSERT_EQUAL(
		fixture_report_vm(fixture, 3, 103, generation, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT_STRING_EQUAL(fixture_vm(fixture)->image, "");
	fixture_free(fixture);
}

/* The advice in the refusal works. */
static void test_remove_unmanaged(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmRemove remove = WIRE__VM_REMOVE__INIT;

	remove.name = (char *)"a";
	command.body_case = WIRE__COMMAND__BODY_VM_REMOVE;
	command.vm_remove = &remove;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), WRONG_STATE);
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->text, "clusterctl vm stop a first"));
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "no"), 0);
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), WRONG_STATE);
	CU_ASSERT_PTR_NULL(strstr(fixture->text, "vm stop"));
	CU_ASSERT_PTR_NOT_NULL(strstr(fixture->text, "clusterctl vm remove a --force"));
	remove.force = true;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	fixture_free(fixture);
}

/* The leader has placed a on n1 before it saw that b, which must be apart, was placed there. */
static void test_starting_rival(void)
{
	for (uint32_t level = FEATURE_THIRD; level <= FEATURE_STARTING_RIVALS; level++) {
		struct fixture *fixture = fixture_new();
		bool is_kept = level == FEATURE_STARTING_RIVALS;
		struct update update;
		Wire__Vm *vm;

		set_level(fixture, level);
		fixture_report_node(fixture, 2, 202, "second boot");
		update_init(&update);
		vm = record_copy(&fixture_vm(fixture)->base);
		record_text(&vm->apart, "x");
		state_put(fixture->state, WIRE__TABLE__TABLE_VM, vm->id, &vm->base, &update);
		vm->id += 1000;
		record_text(&vm->name, "b");
		record_text(&vm->uuid, "00000000-0000-4000-8000-000000000002");
		vm->phase = WIRE__VM__PHASE__STARTING;
		vm->owner = vm->to = 1;
		vm_hold(vm, 1, 1);
		state_put(fixture->state, WIRE__TABLE__TABLE_VM, vm->id, &vm->base, &update);
		update_reset(&update);
		record_free(vm);
		CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 1),
				is_kept ? STALE : 0);
		if (is_kept)
			CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 3), 0);
		fixture_free(fixture);
	}
}

/* The leader has given a VM up, and the administrator's stop is applied first. */
static void test_stop_before_giving_up(void)
{
	for (uint32_t level = FEATURE_STOP_WINS - 1; level <= FEATURE_STOP_WINS; level++) {
		struct fixture *fixture = fixture_new();
		bool wins = level == FEATURE_STOP_WINS;

		set_level(fixture, level);
		fixture_report_node(fixture, 2, 202, "second boot");
		CU_ASSERT_EQUAL(fixture_vm(fixture)->phase, WIRE__VM__PHASE__OFF);
		CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__STOPPED, 0), 0);
		CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__FAILED, 0),
				wins ? STALE : 0);
		CU_ASSERT_EQUAL(fixture_vm(fixture)->phase,
				wins ? WIRE__VM__PHASE__OFF : WIRE__VM__PHASE__FAILED);
		fixture_free(fixture);
	}
}

static void add_many_starts(struct fixture *fixture, uint32_t level, uint64_t done)
{
	Wire__Operation op = WIRE__OPERATION__INIT;
	struct update update;

	set_level(fixture, level);
	update_init(&update);
	op.kind = WIRE__OPERATION__KIND__START;
	for (op.id = 100; op.id <= 1100; op.id++) {
		op.outcome = op.id < 100 + done ? WIRE__OPERATION__OUTCOME__DONE
						: WIRE__OPERATION__OUTCOME__RUNNING;
		state_put(fixture->state, WIRE__TABLE__TABLE_OPERATION, op.id, &op.base, &update);
	}
	update_reset(&update);
}

static void test_kept_proof(void)
{
	struct fixture *fixture = fixture_new();
	uint64_t op;

	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	op = fixture_begin_fence(fixture, 2);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, op, true), 0);
	add_many_starts(fixture, FEATURE_KEPT_OUTCOMES, 1000);
	/* Beyond any window of fence.budget. */
	fixture->passed_ms += 2 * 86400000;
	for (unsigned i = 0; i < 20; i++) {
		fixture_want(fixture, WIRE__VM__WANTED__STOPPED, 0);
		fixture_want(fixture, WIRE__VM__WANTED__RUNNING, 0);
	}
	CU_ASSERT_PTR_NULL(state_operation(fixture->state, 100));
	CU_ASSERT_PTR_NOT_NULL(state_operation(fixture->state, op));
	fixture_free(fixture);
}

static bool outcome_outlives_many_starts(uint32_t level)
{
	struct fixture *fixture = fixture_new();
	size_t before;
	bool kept;

	add_many_starts(fixture, level, 1);
	before = state_count(fixture->state, WIRE__TABLE__TABLE_OPERATION);
	CU_ASSERT_EQUAL(fixture_want(fixture, WIRE__VM__WANTED__STOPPED, 0), 0);
	kept = state_count(fixture->state, WIRE__TABLE__TABLE_OPERATION) == before + 1;
	fixture_free(fixture);
	return kept;
}

static void test_kept_outcomes(void)
{
	CU_ASSERT(outcome_outlives_many_starts(FEATURE_KEPT_OUTCOMES));
	CU_ASSERT_FALSE(outcome_outlives_many_starts(1));
}

/* The guest is paused so long after the request, by its node's clock, and runs again after 5 s. */
static bool quick_tells_pause(uint32_t level, int64_t after_ms, const char *const *said)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmReport report = WIRE__VM_REPORT__INIT;
	Wire__Progress course = WIRE__PROGRESS__INIT;
	uint64_t op, generation;
	bool is_told;

	set_level(fixture, level);
	fixture_add_volume(fixture, "one", "/v/one");
	fixture_move(fixture, 3, WIRE__VM_MOVE__HOW__QUICK, "/v/one/.clusterd/state/a.1.sav");
	op = fixture_vm(fixture)->op;
	course.paused_ms = state_operation(fixture->state, op)->begun_ms + (uint64_t)after_ms;
	report.vm = fixture_vm(fixture)->id;
	report.generation = fixture_vm(fixture)->generation;
	report.what = WIRE__VM_REPORT__WHAT__SAVED;
	report.course = &course;
	command.body_case = WIRE__COMMAND__BODY_VM_REPORT;
	command.vm_report = &report;
	fixture->passed_ms += 5000;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 2, 102, &command), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__RESTORING, 3), 0);
	generation = fixture_vm(fixture)->generation;
	fixture_report_vm(fixture, 3, 103, generation, WIRE__VM_REPORT__WHAT__RESTORED);
	fixture_report_vm(fixture, 3, 103, generation, WIRE__VM_REPORT__WHAT__RUNNING);
	CU_ASSERT_EQUAL(state_operation(fixture->state, op)->outcome,
			WIRE__OPERATION__OUTCOME__DONE);
	is_told = said_has(state_operation(fixture->state, op)->text, said);
	fixture_free(fixture);
	return is_told;
}

static void test_quick_pause(void)
{
	CU_ASSERT(quick_tells_pause(FEATURE_QUICK_PAUSE, 4200,
				    SAID(MSG_VM_WAS_HALTED, "pause=800 ms")));
	CU_ASSERT_FALSE(quick_tells_pause(2, 4200, SAID(MSG_VM_WAS_HALTED)));
	CU_ASSERT_FALSE(quick_tells_pause(FEATURE_QUICK_PAUSE, -1, SAID(MSG_VM_WAS_HALTED)));
	CU_ASSERT_FALSE(quick_tells_pause(FEATURE_QUICK_PAUSE, 6000, SAID(MSG_VM_WAS_HALTED)));
}

UNIT_MAIN("clusterd/core/apply", { "old_daemon", test_old_daemon },
	  { "unclean_end", test_unclean_end }, { "last_up", test_last_up },
	  { "old_facts", test_old_facts },
	  { "old_generation", test_old_generation }, { "held", test_held },
	  { "stray", test_stray },
	  { "requests", test_requests },
	  { "reset in a halt", test_reset_in_a_halt },
	  { "old_action", test_old_action },
	  { "unmanaged", test_unmanaged }, { "look", test_look }, { "accept", test_accept },
	  { "source_is_away", test_source_is_away }, { "owner_is_away", test_owner_is_away },
	  { "old_image", test_old_image }, { "paused_reset", test_paused_reset },
	  { "death_after_failures", test_death_after_failures }, { "texts", test_texts },
	  { "image_from_before", test_image_from_before },
	  { "unmanaged_refused", test_unmanaged_refused },
	  { "action_from_before", test_action_from_before },
	  { "start_while_stopping", test_start_while_stopping },
	  { "stop_of_a_start", test_stop_of_a_start },
	  { "starting_rival", test_starting_rival },
	  { "stop_before_giving_up", test_stop_before_giving_up },
	  { "image_of_a_stopped", test_image_of_a_stopped },
	  { "kept_outcomes", test_kept_outcomes }, { "kept_proof", test_kept_proof },
	  { "remove_unmanaged", test_remove_unmanaged }, { "quick_pause", test_quick_pause })
