/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how a guest is found that was unmanaged and may run somewhere already. */
#include <stdio.h>
#include <string.h>

#include "clusterd/core/vm/location_check.h"
#include "messages/cluster.h"
#include "messages/half_dead.h"
#include "messages/vm.h"
#include "migrate/phase.h"
#include "tests/trace/world.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"

#define WAITING WIRE__VM_ACCEPT__WHAT__WAITING
#define CHANGED WIRE__VM_ACCEPT__WHAT__CHANGED
#define NOT_RUNNING WIRE__VM_ACCEPT__WHAT__NOT_RUNNING

/* Longer than any patience. */
enum { LONG_MS = 3600 * 1000, STEPS_MAX = 400 };

static const Wire__Operation *last_op(struct world *world)
{
	const struct state *state = core_state(world_core(world, 1));

	return state_at(state, WIRE__TABLE__TABLE_OPERATION,
			state_count(state, WIRE__TABLE__TABLE_OPERATION) - 1);
}

/* Wherever it is looked for and is not, nothing is waited for. */
static void test_nowhere(void)
{
	struct world *world = world_new(3);

	world_add_vm(world, "a", 512);
	world_settle(world, 500);
	TRACE_EXPECT(world, "n1: a starts\n");
	CU_ASSERT_EQUAL(world_vm(world, "a")->look, 0);
	world_free(world);
}

static void test_runs_there(void)
{
	struct world *world = world_new(3);

	world_run_by_hand(world, 3, "a", false);
	world_add_vm(world, "a", 512);
	world_settle(world, 5000);
	TRACE_EXPECT(world, "n3: a started by hand\n");
	CU_ASSERT(world_has(world, "a", 3));
	CU_ASSERT_EQUAL(last_op(world)->outcome, WIRE__OPERATION__OUTCOME__DONE);
	world_free(world);
}

/*
 * It stands still when it is found. The remnant of a migration is removed; the guest itself never
 * is, whatever stopped it, and goes on where libvirt only failed to let it.
 */
static void test_paused_there(void)
{
	static const struct {
		const char *reason, *story;
		bool runs;
	} cases[] = {
		{ "user", "", false },
		{ "unknown", "", false },
		{ "api-error", "n3: a runs\n", true },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct world *world = world_new(3);

		world_run_by_hand(world, 3, "a", false);
		world_pause_strangers(world, 3, cases[i].reason);
		world_story(world);
		world_add_vm(world, "a", 512);
		world_settle(world, 60000);
		TRACE_EXPECT(world, cases[i].story);
		CU_ASSERT_EQUAL(world_vm(world, "a")->owner, 3);
		CU_ASSERT_EQUAL(world_vm(world, "a")->phase, WIRE__VM__PHASE__RUN);
		CU_ASSERT_EQUAL(world_runs(world, "a"), cases[i].runs ? 3 : 0);
		if (!cases[i].runs)
			CU_ASSERT_STRING_EQUAL(world_vm(world, "a")->seen_reason, cases[i].reason);
		world_free(world);
	}
}

static void make_witness(struct world *world, const char *name)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeSet set = WIRE__NODE_SET__INIT;
	Wire__Param change = WIRE__PARAM__INIT, *changes[] = { &change };

	change.key = (char *)"witness";
	change.value = (char *)"yes";
	set.name = (char *)name;
	set.changes = changes;
	set.n_changes = 1;
	command.body_case = WIRE__COMMAND__BODY_NODE_SET;
	command.node_set = &set;
	CU_ASSERT_STRING_EQUAL(world_ask(world, 1, &command), "");
}

/* It had VMs before it became a witness, and one of them was forgotten there. */
static void test_on_witness(void)
{
	struct world *world = world_new(3);

	world_run_by_hand(world, 3, "a", false);
	make_witness(world, "n3");
	world_add_vm(world, "a", 512);
	world_settle(world, 5000);
	TRACE_EXPECT(world, "n3: a started by hand\n");
	CU_ASSERT(world_has(world, "a", 3));
	world_free(world);
}

/* It cannot be asked, but it cannot have any either, not even when it is gone. */
static void test_without_libvirt(void)
{
	struct world *world = world_new_led_by_witness(4);

	world_add_vm(world, "a", 512);
	world_settle(world, 1000);
	TRACE_EXPECT(world, "n2: a starts\n");
	world_kill_node(world, 1);
	world_settle(world, 10000);
	world_story(world);
	world_add_vm(world, "b", 512);
	world_settle(world, 1000);
	TRACE_EXPECT(world, "n3: b starts\n");
	world_free(world);
}

/*
 * A node that takes VMs had no libvirt when it was heard of last, and got one without reporting it:
 * with its daemon stopped, killed, or there again without a word of its agent.
 */
static void test_got_libvirt(void)
{
	for (unsigned how = 0; how < 4; how++) {
		struct world *world = world_new(3);

		world_lack_libvirt(world, 3, true);
		world_kill_agent(world, 3);
		world_settle(world, 5000);
		if (how == 0)
			world_stop_daemon(world, 3);
		else if (how < 3)
			world_kill_daemon(world, 3);
		else
			world_kill_node(world, 3);
		world_settle(world, how == 1 ? 0 : 10000);
		world_lack_libvirt(world, 3, false);
		world_silence_agent(world, 3, true);
		if (how == 3)
			world_start_node(world, 3);
		else if (how == 2)
			world_start_daemon(world, 3);
		world_run_by_hand(world, 3, "a", false);
		world_settle(world, how == 1 ? 0 : 5000);
		world_story(world);
		world_add_vm(world, "a", 512);
		world_settle(world, 10000);
		TRACE_EXPECT(world, "");
		CU_ASSERT_EQUAL(location_check_missing(core_state(world_core(world, 1)),
						       world_vm(world, "a")),
				4);
		world_free(world);
	}
}

/* The one node that has it cannot say so. However long that takes, it is started nowhere. */
static void test_agent_down(void)
{
	struct world *world = world_new(3);

	world_run_by_hand(world, 3, "a", false);
	world_stop_agent(world, 3);
	world_add_vm(world, "a", 512);
	world_settle(world, LONG_MS);
	TRACE_EXPECT(world, "n3: a started by hand\n");
	CU_ASSERT(world_waits_for(world, "a", MSG_VM_WAITS_FOR_CHECK, "node=n3", "more="));
	CU_ASSERT(world_waits_for(world, "a", MSG_HALF_NO_AGENT));
	CU_ASSERT_EQUAL(last_op(world)->outcome, WIRE__OPERATION__OUTCOME__FAILED);
	CU_ASSERT_PTR_NOT_NULL(strstr(last_op(world)->text, "waits until n3"));
	/* Asked for again: it is reported again, and nothing starts. */
	world_want(world, "a", WIRE__VM__WANTED__RUNNING);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(last_op(world)->kind, WIRE__OPERATION__KIND__START);
	CU_ASSERT_EQUAL(last_op(world)->outcome, WIRE__OPERATION__OUTCOME__FAILED);
	world_start_agent(world, 3);
	world_settle(world, 5000);
	TRACE_EXPECT(world, "");
	CU_ASSERT(world_has(world, "a", 3));
	CU_ASSERT_STRING_EQUAL(world_vm(world, "a")->detail, "");
	world_free(world);
}

static void test_agent_back(void)
{
	struct world *world = world_new(3);

	world_stop_agent(world, 3);
	world_add_vm(world, "a", 512);
	world_settle(world, LONG_MS);
	TRACE_EXPECT(world, "");
	world_start_agent(world, 3);
	world_settle(world, 2000);
	TRACE_EXPECT(world, "n1: a starts\n");
	world_free(world);
}

static void test_daemon_down(void)
{
	struct world *world = world_new(3);

	world_kill_daemon(world, 3);
	world_settle(world, 10000);
	world_add_vm(world, "a", 512);
	world_settle(world, LONG_MS);
	TRACE_EXPECT(world, "");
	CU_ASSERT(world_waits_for(world, "a", MSG_VM_WAITS_FOR_CHECK, "node=n3", "more="));
	CU_ASSERT(world_waits_for(world, "a", MSG_VM_CHECK_DOWN));
	world_start_daemon(world, 3);
	world_settle(world, 2000);
	TRACE_EXPECT(world, "n1: a starts\n");
	world_free(world);
}

/* A node that is off runs nothing, and its device can say so; no node is powered off for it. */
static void test_off(void)
{
	struct world *world = world_new(3);

	world_kill_node(world, 3);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(state_node(core_state(world_core(world, 1)), 3)->state,
			WIRE__NODE__STATE__LOST);
	world_add_vm(world, "a", 512);
	world_settle(world, 10000);
	TRACE_EXPECT(world, "n1: a starts\n");
	CU_ASSERT_EQUAL(state_node(core_state(world_core(world, 1)), 3)->state,
			WIRE__NODE__STATE__OFF);
	world_free(world);
}

/* Plans and `why vm` name the node beforehand, unless a device will prove that it is off. */
static void test_off_without_device(void)
{
	struct world *world = world_new(3);
	const struct state *state = core_state(world_core(world, 1));
	Wire__Vm planned = WIRE__VM__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceRemove fence = WIRE__FENCE_REMOVE__INIT;

	world_kill_node(world, 3);
	world_add_vm(world, "a", 512);
	world_settle(world, 20000);
	TRACE_EXPECT(world, "n1: a starts\n");
	location_check_begin(&planned, UINT64_MAX);
	CU_ASSERT_EQUAL(location_check_held_by(state, &planned), 0);

	fence.name = (char *)"bmc-n3";
	command.body_case = WIRE__COMMAND__BODY_FENCE_REMOVE;
	command.fence_remove = &fence;
	world_ask(world, 1, &command);
	CU_ASSERT_EQUAL(location_check_held_by(state, &planned), vm_phase_bit(3));
	world_add_vm(world, "b", 512);
	world_settle(world, 60000);
	CU_ASSERT(world_waits_for(world, "b", MSG_VM_CHECK_OFF_UNPROVEN));
	world_free(world);
}

static void test_left_and_off(void)
{
	struct world *world = world_new(3);

	world_stop_daemon(world, 3);
	world_settle(world, 5000);
	world_kill_node(world, 3);
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(state_node(core_state(world_core(world, 1)), 3)->state,
			WIRE__NODE__STATE__LEFT);
	world_story(world);
	world_add_vm(world, "a", 512);
	world_settle(world, 10000);
	TRACE_EXPECT(world, "n1: a starts\n");
	world_free(world);
}

/* Cut off and alive: its device says that it is on, so it is waited for, and left on. */
static void test_cut_off(void)
{
	struct world *world = world_new(3);

	world_run_by_hand(world, 3, "a", false);
	world_split(world, 4);
	world_settle(world, 10000);
	world_add_vm(world, "a", 512);
	world_settle(world, LONG_MS);
	TRACE_EXPECT(world, "n3: a started by hand\n");
	CU_ASSERT(world_waits_for(world, "a", MSG_VM_CHECK_LOST));
	world_split(world, 0);
	world_settle(world, 20000);
	TRACE_EXPECT(world, "");
	CU_ASSERT(world_has(world, "a", 3));
	world_free(world);
}

/* Nothing can be found out: an administrator's confirmation is accepted as such. */
static void test_vouched(void)
{
	struct world *world = world_new(3);

	CU_ASSERT_PTR_NOT_NULL(strstr(world_accept(world, "a", WAITING), "there is no VM"));
	world_kill_node(world, 3);
	world_fence_fails(world, "no route to host");
	world_settle(world, 10000);
	world_add_vm(world, "a", 512);
	world_settle(world, LONG_MS);
	TRACE_EXPECT(world, "");
	CU_ASSERT(world_waits_for(world, "a", MSG_VM_WAITS_FOR_CHECK, "vm=a"));
	CU_ASSERT_STRING_EQUAL(world_accept(world, "a", CHANGED),
			       "nothing that was changed about a waits to be accepted");
	CU_ASSERT_EQUAL(
		location_check_held_by(core_state(world_core(world, 1)), world_vm(world, "a")),
		vm_phase_bit(3));
	CU_ASSERT_STRING_EQUAL(world_accept(world, "a", WAITING),
			       "a: taken not to run on n3, where nobody has looked");
	world_settle(world, 2000);
	TRACE_EXPECT(world, "n1: a starts\n");
	CU_ASSERT_PTR_NOT_NULL(strstr(world_accept(world, "a", WAITING), "nothing about a waits"));
	CU_ASSERT_PTR_NOT_NULL(
		strstr(world_accept(world, "a", NOT_RUNNING), "waits for no node"));
	world_free(world);
}

/* A node that boots has to look as well: libvirt may have started guests before clusterd. */
static void test_boots_meanwhile(void)
{
	struct world *world = world_new(3);

	world_stop_agent(world, 2);
	world_add_vm(world, "a", 512);
	world_settle(world, 10000);
	CU_ASSERT(world_waits_for(world, "a", MSG_VM_WAITS_FOR_CHECK, "node=n2", "more="));
	world_kill_node(world, 3);
	world_settle(world, 10000);
	world_run_by_hand(world, 3, "a", false);
	world_start_node(world, 3);
	world_stop_agent(world, 3);
	world_settle(world, 10000);
	world_start_agent(world, 2);
	world_settle(world, 10000);
	CU_ASSERT(world_waits_for(world, "a", MSG_VM_WAITS_FOR_CHECK, "node=n3", "more="));
	world_start_agent(world, 3);
	world_settle(world, 10000);
	TRACE_EXPECT(world, "n3: a started by hand\n");
	CU_ASSERT(world_has(world, "a", 3));
	world_free(world);
}

/* Moved by hand while it was managed=no: taken over where it is, whichever node reports first. */
static void test_moved_by_hand(void)
{
	for (unsigned turn = 0; turn < 6; turn++) {
		struct world *world = world_new(3);
		unsigned late = turn / 2;

		world_add_vm(world, "a", 512);
		world_settle(world, 5000);
		CU_ASSERT_EQUAL(world_runs(world, "a"), 1);
		world_set(world, "a", "managed", "no");
		world_settle(world, 5000);
		if (late)
			world_stop_agent(world, late);
		world_guest_dies(world, "a", WIRE__VM_REPORT__CAUSE__OUTSIDE);
		world_run_by_hand(world, 2, "a", turn % 2);
		world_story(world);
		world_settle(world, 5000);
		world_set(world, "a", "managed", "yes");
		world_settle(world, LONG_MS);
		if (late)
			world_start_agent(world, late);
		world_settle(world, 20000);
		TRACE_EXPECT(world, "");
		CU_ASSERT(world_has(world, "a", 2));
		world_free(world);
	}
}

/* Given up by the cluster, repaired and started by hand, given back: it runs on. */
static void test_repaired_by_hand(void)
{
	struct world *world = world_new(3);

	for (unsigned n = 1; n <= 3; n++)
		world_fail_starts(world, n, "no such file");
	world_add_vm(world, "a", 512);
	world_settle(world, LONG_MS);
	CU_ASSERT_EQUAL(world_vm(world, "a")->phase, WIRE__VM__PHASE__FAILED);
	world_set(world, "a", "managed", "no");
	world_settle(world, 5000);
	world_run_by_hand(world, 3, "a", false);
	world_settle(world, 5000);
	world_set(world, "a", "managed", "yes");
	world_settle(world, LONG_MS);
	TRACE_EXPECT(world, "n3: a started by hand\n");
	CU_ASSERT(world_has(world, "a", 3));
	world_free(world);
}

/* A managed VM is restarted at once, even if some nodes cannot look for it now. */
static void test_failover(void)
{
	struct world *world = world_new(5);

	world_add_vm(world, "a", 512);
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(world_runs(world, "a"), 1);
	/* Managed again and found where it was: it is the cluster's own once more. */
	world_set(world, "a", "managed", "no");
	world_settle(world, 5000);
	world_set(world, "a", "managed", "yes");
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(world_vm(world, "a")->look, 0);
	world_stop_agent(world, 3);
	world_kill_daemon(world, 4);
	world_settle(world, 10000);
	world_story(world);
	world_kill_node(world, 1);
	world_settle(world, 10000);
	TRACE_EXPECT(world, "power of n1 off, by n2\nn2: a starts\n");
	world_free(world);
}

/* ------------------------------------------------------------------ a fault at every step */

typedef void fault_fn(struct world *world, unsigned node);

static void node_dies(struct world *world, unsigned node)
{
	world_kill_node(world, node);
	world_settle(world, 60000);
}

static void daemon_dies(struct world *world, unsigned node)
{
	world_kill_daemon(world, node);
	world_start_daemon(world, node);
}

static void agent_dies(struct world *world, unsigned node)
{
	world_kill_agent(world, node);
}

static void network_splits(struct world *world, unsigned node)
{
	world_split(world, 1u << (node - 1));
	world_settle(world, 60000);
	world_split(world, 0);
}

static bool ends_well(struct world *world, fault_fn *fault, unsigned node)
{
	/*
	 * A node that has it may be fenced once it is managed; one that only has to look may not.
	 */
	if (node == 3 && (fault == node_dies || fault == network_splits))
		return world_runs(world, "a") && world_vm(world, "a")->n_maybe == 1;
	return world_has(world, "a", 3) && !strstr(world_story(world), "power of n3");
}

/*
 * It runs on n3, whose agent is down when it is added and then comes back. Something dies, one step
 * later each time, after the first or after the second of these. The world sees to it that it never
 * runs twice. False after the last step.
 */
static bool run(fault_fn *fault, unsigned node, unsigned steps, bool agent_is_back)
{
	struct world *world = world_new(3);
	bool more = true;

	world_run_by_hand(world, 3, "a", false);
	world_stop_agent(world, 3);
	world_add_vm(world, "a", 512);
	if (agent_is_back) {
		world_settle(world, 20000);
		world_start_agent(world, 3);
	}
	for (unsigned i = 0; i < steps && more; i++)
		more = world_step(world);
	fault(world, node);
	for (unsigned n = 1; n <= 3; n++)
		if (!world_core(world, n))
			world_start_node(world, n);
	world_settle(world, 60000);
	if (!agent_is_back)
		world_kill_agent(world, 3);
	world_settle(world, 150000);
	if (!ends_well(world, fault, node)) {
		fprintf(stderr, "node %u, step %u: phase %d runs %u %s\n%s\n", node, steps,
			world_vm(world, "a")->phase, world_runs(world, "a"),
			world_vm(world, "a")->detail, world_story(world));
		CU_FAIL("the guest is not where it should be");
		more = false;
	}
	world_free(world);
	return more;
}

static void test_faults(void)
{
	static fault_fn *const faults[] = { node_dies, daemon_dies, agent_dies, network_splits };

	for (size_t f = 0; f < 2 * ARRAY_SIZE(faults); f++)
		for (unsigned node = 1; node <= 3; node++)
			for (unsigned steps = 0; steps < STEPS_MAX; steps++)
				if (!run(faults[f / 2], node, steps, f % 2))
					break;
	CU_PASS("every step");
}

UNIT_MAIN("clusterd/core/vm/location_check", { "nowhere", test_nowhere },
	  { "runs_there", test_runs_there }, { "paused_there", test_paused_there },
	  { "on_witness", test_on_witness }, { "without_libvirt", test_without_libvirt },
	  { "got_libvirt", test_got_libvirt }, { "agent_down", test_agent_down },
	  { "agent_back", test_agent_back }, { "daemon_down", test_daemon_down },
	  { "off", test_off }, { "off_without_device", test_off_without_device },
	  { "left_and_off", test_left_and_off }, { "cut_off", test_cut_off },
	  { "vouched", test_vouched }, { "boots_meanwhile", test_boots_meanwhile },
	  { "moved_by_hand", test_moved_by_hand }, { "repaired_by_hand", test_repaired_by_hand },
	  { "failover", test_failover }, { "faults", test_faults })
