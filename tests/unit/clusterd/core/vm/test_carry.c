/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests migrations with local disks, with a death after each step of the cluster. */
#include "clusterd/core/vm/carry/carry.h"

#include <stdio.h>

#include "clusterd/control/command/command.h"
#include "clusterd/core/state/feature.h"
#include "messages/carry.h"
#include "messages/cluster.h"
#include "messages/stuck.h"
#include "messages/vm.h"
#include "tests/trace/copies.h"
#include "tests/trace/world.h"
#include "tests/trace/world_private.h"
#include "tests/unit/unit.h"
#include "wire/deadline.h"
#include "wire/message.h"

#define VM COPIES_VM
#define DEFINITION                                                                                 \
	"<domain type='qemu'><name>" VM "</name><uuid>%s</uuid>"                                   \
	"<memory unit='MiB'>64</memory><os><type arch='x86_64' machine='pc'>hvm</type></os>"       \
	"<devices><disk type='file' device='disk'><driver name='qemu' type='raw'/>"                \
	"<source file='" COPIES_FILE "'/><target dev='vda' bus='virtio'/></disk></devices></domain>"
#define REFUSED(answer, message) CU_ASSERT(said_has(answer, SAID(message)))

/* Longer than a node takes to be fenced, and a failed start to be tried again. */
enum { REST_MS = 40000 };

/* The VM runs on n2, which alone has its disk. */
static struct world *world_with_local_disk(uint32_t level)
{
	struct world *world = world_new(3);
	struct command_source source = { .node = 1, .random = 1, .who = "admin" };
	char uuid[40], xml[600];
	json_t *json;
	_cleanup_(wire_freep) Wire__Command *command = NULL;
	struct api_error refusal;

	world_uuid(VM, uuid);
	snprintf(xml, sizeof(xml), DEFINITION, uuid);
	json = json_pack("{s:s,s:s,s:[s]}", "do", "vm-add", "xml", xml, "preferred_owners", "n2");
	copies_reset(2);
	if (level > FEATURE_FIRST)
		world_raise_level(world, level);
	source.state = core_state(world_core(world, 1));
	CU_ASSERT_FATAL(command_make("vm-add", json, &source, &command, &refusal) == 0);
	json_decref(json);
	free(command->who);
	world_ask(world, 1, command);
	command->who = (char *)protobuf_c_empty_string;
	world_settle(world, 1000);
	CU_ASSERT_FATAL(world_has(world, VM, 2));
	return world;
}

static const char *ask(struct world *world, unsigned to, Wire__VmMove__How how, bool plan)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmMove move = WIRE__VM_MOVE__INIT;

	move.name = (char *)VM;
	move.to = to;
	move.how = how;
	move.plan = plan;
	move.with_disks = true;
	command.body_case = WIRE__COMMAND__BODY_VM_MOVE;
	command.vm_move = &move;
	return world_ask(world, 1, &command);
}

static void carry_to(struct world *world, unsigned to)
{
	ask(world, to, WIRE__VM_MOVE__HOW__LIVE, false);
	CU_ASSERT_FATAL(world_verdict(world)->code == WIRE__VERDICT__CODE__OK);
}

static void check_one_copy(struct world *world)
{
	unsigned node = world_runs(world, VM);

	CU_ASSERT_FATAL(node != 0);
	CU_ASSERT_EQUAL(copies_nodes(), 1u << (node - 1));
	CU_ASSERT_EQUAL(world_vm(world, VM)->ran_on, node);
	CU_ASSERT_EQUAL(world_vm(world, VM)->n_carries, 0);
}

static void test_no_deadline(void)
{
	struct world *world = world_with_local_disk(FEATURE_CARRY);

	carry_to(world, 3);
	world_settle(world, REST_MS);
	CU_ASSERT_EQUAL(world_runs(world, VM), 3);
	CU_ASSERT_EQUAL(host_last_ask(world->machines[2].host, HOST_MOVE)->deadline_ms,
			DEADLINE_NONE);
	CU_ASSERT(deadline_span_ms(DEADLINE_NONE) > UINT64_C(100) * 365 * 86400000);
	world_free(world);
}

enum death { NODE, DAEMON, AGENT, GUEST, CANCEL, DEATHS };

static void strike(struct world *world, enum death death, unsigned node)
{
	if (death == NODE) {
		world_kill_node(world, node);
		world_settle(world, REST_MS);
		world_start_node(world, node);
	} else if (death == DAEMON) {
		world_kill_daemon(world, node);
		world_start_daemon(world, node);
	} else if (death == AGENT) {
		world_kill_agent(world, node);
	} else if (death == GUEST) {
		if (world_runs(world, VM) == node ||
		    (node == 3 && world_vm(world, VM)->owner == 3))
			world_copy_ends(world, VM, node, WIRE__VM_REPORT__CAUSE__CRASHED);
	} else {
		world_cancel(world, VM);
	}
}

/* False: all was over before. */
static bool die_after(unsigned steps, enum death death, unsigned node)
{
	struct world *world = world_with_local_disk(FEATURE_CARRY);
	bool is_in_time;

	carry_to(world, 3);
	for (unsigned i = 0; i < steps && world_vm(world, VM)->n_carries; i++)
		world_tick(world);
	is_in_time = world_vm(world, VM)->n_carries > 0;
	strike(world, death, node);
	world_settle(world, REST_MS);
	/* These nodes do not report that they lack the file, so its tries may be used up. */
	if (!world_runs(world, VM)) {
		world_want(world, VM, WIRE__VM__WANTED__RUNNING);
		world_settle(world, REST_MS);
	}
	check_one_copy(world);
	world_free(world);
	return is_in_time;
}

static void test_deaths(void)
{
	unsigned stride = unit_stride(), runs = 0;

	for (unsigned i = 0; i < 2 * DEATHS - 1; i++)
		for (unsigned steps = i % stride; runs++, die_after(steps, i / 2, 2 + i % 2);)
			steps += stride;
	printf("%u deaths\n", runs);
	CU_ASSERT(runs > 200 / stride);
}

static void test_destination_leaves(void)
{
	struct world *world = world_with_local_disk(FEATURE_CARRY);

	world_copy_slowly(world, true);
	carry_to(world, 3);
	world_settle(world, REST_MS);
	CU_ASSERT_EQUAL(world_vm(world, VM)->phase, WIRE__VM__PHASE__COPYING);
	world_stop_daemon(world, 3);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_STUCK_DESTINATION_LEFT, "node=n3"), 1);
	world_copy_slowly(world, false);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(world_runs(world, VM), 2);
	world_start_daemon(world, 3);
	world_settle(world, REST_MS);
	CU_ASSERT(world_has(world, VM, 2));
	check_one_copy(world);
	world_free(world);
}

/* The way back waits until the stale copy there is deleted. */
static void test_at_once_back(void)
{
	struct world *world = world_with_local_disk(FEATURE_CARRY);

	carry_to(world, 3);
	while (world_vm(world, VM)->phase != WIRE__VM__PHASE__RESUMING)
		world_tick(world);
	world_lag(world, 2, 500);
	while (world_vm(world, VM)->phase != WIRE__VM__PHASE__RUN)
		world_tick(world);
	carry_to(world, 2);
	CU_ASSERT_EQUAL(world_vm(world, VM)->n_carries, 2);
	world_settle(world, 1000);
	CU_ASSERT(world_has(world, VM, 2));
	check_one_copy(world);
	world_free(world);
}

static void test_plan(void)
{
	struct world *world = world_with_local_disk(FEATURE_CARRY);

	ask(world, 3, WIRE__VM_MOVE__HOW__LIVE, true);
	CU_ASSERT_EQUAL(world_vm(world, VM)->n_carries, 1);
	world_settle(world, 1000);
	CU_ASSERT(world_has(world, VM, 2));
	check_one_copy(world);

	ask(world, 3, WIRE__VM_MOVE__HOW__LIVE, true);
	carry_to(world, 1);
	world_settle(world, 1000);
	CU_ASSERT(world_has(world, VM, 1));
	check_one_copy(world);
	world_free(world);
}

/* A destination that does nothing holds the VM only so long. */
static void test_silent_destination(void)
{
	struct world *world = world_with_local_disk(FEATURE_CARRY);

	carry_to(world, 3);
	host_stall_agent(world->machines[3].host, true);
	world_settle(world, 200000);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_CARRY_NO_ANSWER), 1);
	host_stall_agent(world->machines[3].host, false);
	world_settle(world, REST_MS);
	check_one_copy(world);

	/* One that is known to lack libvirt is not waited for. */
	carry_to(world, 3);
	world_stop_agent(world, 3);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VM_MIGRATION_FAILED, MSG_PLACE_NO_LIBVIRT), 1);
	world_start_agent(world, 3);
	world_settle(world, REST_MS);
	CU_ASSERT(world_has(world, VM, 2));
	check_one_copy(world);
	world_free(world);
}

/* Another migration has the link. */
static void test_waits_for_turn(void)
{
	struct world *world = world_with_local_disk(FEATURE_CARRY);

	world_add_vm(world, "other", 64);
	world_settle(world, 1000);
	world_move(world, "other", 2, WIRE__VM_MOVE__HOW__LIVE);
	world_lack(world, 3, COPIES_FILE);
	world_settle(world, 70000);
	world_copy_slowly(world, true);
	world_move(world, "other", 1, WIRE__VM_MOVE__HOW__LIVE);
	carry_to(world, 3);
	CU_ASSERT(world_vm(world, VM)->queued && world_vm(world, VM)->queued->with_disks);
	world_copy_slowly(world, false);
	world_settle(world, 5000);
	CU_ASSERT(world_has(world, VM, 3));
	check_one_copy(world);
	world_free(world);
}

/* Other tools may start an unmanaged VM from either copy. */
static void test_unmanaged_keeps_both(void)
{
	struct world *world = world_with_local_disk(FEATURE_CARRY);

	carry_to(world, 3);
	while (world_vm(world, VM)->phase != WIRE__VM__PHASE__RESUMING)
		world_tick(world);
	world_stop_agent(world, 2);
	world_settle(world, 1000);
	world_set(world, VM, "managed", "no");
	world_start_agent(world, 2);
	world_settle(world, REST_MS);
	CU_ASSERT_EQUAL(world_vm(world, VM)->n_carries, 0);
	CU_ASSERT_EQUAL(copies_nodes(), 6);
	world_free(world);
}

/* n1 has the file, too, as by a mount of the destination's directory, where half a copy lies. */
static void test_third_node(void)
{
	struct world *world = world_with_local_disk(FEATURE_CARRY);

	world_copy_slowly(world, true);
	carry_to(world, 3);
	world_settle(world, 1000);
	world_kill_node(world, 2);
	world_settle(world, REST_MS);
	CU_ASSERT_EQUAL(world_vm(world, VM)->phase, WIRE__VM__PHASE__OFF);
	CU_ASSERT_EQUAL(world_vm(world, VM)->last_node, 2);
	world_start_node(world, 2);
	world_settle(world, REST_MS);
	CU_ASSERT(world_has(world, VM, 2));
	check_one_copy(world);
	world_free(world);
}

static void remove_n3(struct world *world)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceRemove fence = WIRE__FENCE_REMOVE__INIT;
	Wire__NodeRemove remove = WIRE__NODE_REMOVE__INIT;

	fence.name = (char *)"bmc-n3";
	command.body_case = WIRE__COMMAND__BODY_FENCE_REMOVE;
	command.fence_remove = &fence;
	world_ask(world, 1, &command);
	remove.name = (char *)"n3";
	command.body_case = WIRE__COMMAND__BODY_NODE_REMOVE;
	command.node_remove = &remove;
	world_ask(world, 1, &command);
	world_settle(world, 100000);
	CU_ASSERT_PTR_NULL_FATAL(state_node(core_state(world_core(world, 1)), 3));
}

/* The stale copy is the last one then: it is neither deleted nor started from. */
static void test_good_node_removed(void)
{
	struct world *world = world_with_local_disk(FEATURE_CARRY);

	carry_to(world, 3);
	while (world_vm(world, VM)->phase != WIRE__VM__PHASE__RESUMING)
		world_tick(world);
	world_stop_agent(world, 2);
	world_settle(world, 1000);
	CU_ASSERT_FATAL(world_vm(world, VM)->carries[0]->confirmed);
	world_kill_node(world, 3);
	world_settle(world, REST_MS);
	remove_n3(world);
	world_start_agent(world, 2);
	world_settle(world, REST_MS);
	CU_ASSERT(copies_nodes() & 2);
	CU_ASSERT_EQUAL(world_vm(world, VM)->n_carries, 1);
	CU_ASSERT_EQUAL(world_runs(world, VM), 0);
	world_free(world);
}

/* Other tools start it at the source, which has just handed it over. */
static void test_started_from_old_copy(void)
{
	struct world *world = world_with_local_disk(FEATURE_CARRY);

	carry_to(world, 3);
	while (world_vm(world, VM)->phase != WIRE__VM__PHASE__RESUMING)
		world_tick(world);
	world_stop_agent(world, 3);
	world_settle(world, 1000);
	world_run_by_hand(world, 2, VM, true);
	world_settle(world, 1000);
	CU_ASSERT(world_vm(world, VM)->carries[0]->keeps_both);
	world_free(world);
}

static void test_refusals(void)
{
	struct world *world = world_with_local_disk(FEATURE_FIRST);

	REFUSED(ask(world, 3, WIRE__VM_MOVE__HOW__LIVE, false), MSG_REQUEST_NEEDS_LEVEL);
	world_raise_level(world, FEATURE_CARRY);
	REFUSED(ask(world, 3, WIRE__VM_MOVE__HOW__QUICK, false), MSG_CARRY_NOT_LIVE);
	world_want(world, VM, WIRE__VM__WANTED__STOPPED);
	world_settle(world, 1000);
	REFUSED(ask(world, 3, WIRE__VM_MOVE__HOW__LIVE, false), MSG_CARRY_NOT_RUNNING);
	CU_ASSERT_EQUAL(copies_nodes(), 2);
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/carry", { "deaths", test_deaths },
	  { "at once back", test_at_once_back }, { "plan", test_plan },
	  { "silent destination", test_silent_destination },
	  { "destination leaves", test_destination_leaves },
	  { "waits for its turn", test_waits_for_turn },
	  { "unmanaged keeps both", test_unmanaged_keeps_both },
	  { "a third node", test_third_node }, { "good node removed", test_good_node_removed },
	  { "started from the old copy", test_started_from_old_copy },
	  { "refusals", test_refusals }, { "no deadline", test_no_deadline })
