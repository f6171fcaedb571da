/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests fence.self on nodes that are cut off: which guests end, and where they start. */
#include <stdio.h>
#include <string.h>

#include "clusterd/control/derived_state.h"
#include "clusterd/core/fencing/incident.h"
#include "clusterd/core/fencing/network_disks.h"
#include "clusterd/core/fencing/self_fence.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/volume/volume.h"
#include "messages/cluster.h"
#include "messages/fence.h"
#include "messages/quorum.h"
#include "tests/trace/world_private.h"
#include "tests/unit/volume_fixture.h"
#include "tests/unit/trace_expect.h"
#include "tests/unit/unit.h"

static void set(struct world *world, const char *value)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__SettingSet body = WIRE__SETTING_SET__INIT;

	body.name = (char *)"fence.self";
	body.value = (char *)value;
	command.body_case = WIRE__COMMAND__BODY_SETTING_SET;
	command.setting_set = &body;
	world_ask(world, 1, &command);
}

static const Wire__SelfFence *fence_of(struct world *world, unsigned by, unsigned node)
{
	return state_node(core_state(world_core(world, by)), node)->self_fence;
}

static bool is_armed(struct world *world, unsigned node)
{
	const Wire__SelfFence *fence = fence_of(world, 1, node);

	return fence && fence->lease_ms;
}

static bool is_braked(struct world *world, unsigned node)
{
	return state_node(core_state(world_core(world, 1)), node)->self_fences >= SELF_FENCES_MAX;
}

/* All hold leases, and no power device answers; VM a runs on the last node. */
static struct world *begin(unsigned nodes)
{
	struct world *world = world_new(nodes);

	for (unsigned i = 0; i < nodes; i++)
		world_add_vm(world, (const char *[]){ "a", "b", "c", "d", "e" }[i], 512);
	set(world, "yes");
	world_settle(world, 5000);
	for (unsigned n = 1; n <= nodes; n++)
		CU_ASSERT_TRUE(is_armed(world, n));
	world_fence_fails(world, "the device is silent");
	return world;
}

/* A VM that runs on that node. */
static const char *vm_on(struct world *world, unsigned node)
{
	static const char *const names[] = { "a", "b", "c", "d", "e" };

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (world_runs(world, names[i]) == node)
			return names[i];
	CU_FAIL_FATAL("no VM runs there");
	return NULL;
}

static void test_cut_off(void)
{
	struct world *world = begin(3);
	const char *vm = vm_on(world, 3);
	struct core_standing standing;

	world_split(world, 1 << 2);
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(world_runs(world, vm), 3);
	core_standing(world_core(world, 3), &standing);
	CU_ASSERT_PTR_NULL(standing.lease);
	world_settle(world, 4000);
	/* Ended there, and not yet believed to be. */
	CU_ASSERT_EQUAL(world_runs(world, vm), 0);
	core_standing(world_core(world, 3), &standing);
	CU_ASSERT_PTR_NOT_NULL_FATAL(standing.lease);
	CU_ASSERT_PTR_NOT_NULL(strstr(standing.lease, "have been ended"));
	world_settle(world, 15000);
	CU_ASSERT_EQUAL(world_runs(world, vm), 0);
	world_settle(world, 6000);
	CU_ASSERT_TRUE(world_runs(world, vm) == 1 || world_runs(world, vm) == 2);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_SELF_FENCE_PROVEN), 1);
	world_split(world, 0);
	world_settle(world, 10000);
	CU_ASSERT_TRUE(is_armed(world, 3));
	world_free(world);
}

/* Their writes may still be on its way: the VMs start elsewhere once the machine was reset. */
static void test_late_writes(void)
{
	struct world *world = begin(3);
	const char *vm = vm_on(world, 3);

	world_write_late(world, 3);
	world_split(world, 1 << 2);
	world_settle(world, 8000);
	CU_ASSERT_EQUAL(world_runs(world, vm), 0);
	/* It is heard again before the watchdog fires, which has time here. */
	world_split(world, 0);
	world_settle(world, 20000);
	CU_ASSERT_EQUAL(world_runs(world, vm), 0);
	world_kill_node(world, 3);
	world_settle(world, 40000);
	CU_ASSERT_TRUE(world_runs(world, vm) == 1 || world_runs(world, vm) == 2);
	world_free(world);
}

/*
 * The node is back just before its reset, and does not come up again. No device answers, so only
 * its lease can free its VM. That proves nothing while the machine is seen to be on.
 */
static void test_back_before_reset(void)
{
	for (int is_late = 0; is_late <= 1; is_late++) {
		struct world *world = begin(3);
		const char *vm = vm_on(world, 3);
		uint64_t session = fence_of(world, 1, 3)->session;

		world_write_late(world, 3);
		world_split(world, 1 << 2);
		world_settle(world, 8000);
		/* It is ready as soon as the others, so it is still lost when it could report. */
		world_sync_together(world);
		world_split(world, 0);
		world_settle(world, is_late ? 120000 : 1000);
		CU_ASSERT(fence_of(world, 1, 3) && fence_of(world, 1, 3)->session == session);
		CU_ASSERT_EQUAL(world_events(world, 1, MSG_SELF_FENCE_PROVEN), 0);
		CU_ASSERT_EQUAL(world_runs(world, vm), 0);
		world->machines[3].writes_late = false;
		world_kill_node(world, 3);
		world_settle(world, 40000);
		CU_ASSERT_EQUAL(world_events(world, 1, MSG_SELF_FENCE_PROVEN), 1);
		CU_ASSERT(world_runs(world, vm));
		world_start_node(world, 3);
		world_settle(world, 20000);
		CU_ASSERT(is_armed(world, 3));
		world_free(world);
	}
}

/* An upgrade leaves the old clusterd-beat running, which resets no node for a network disk. */
static void test_old_beat(void)
{
	struct world *world = begin(3);
	const Wire__Vm *vm;
	Wire__Node old;
	unsigned node;

	for (node = 1; node <= 3; node++)
		world->machines[node].has_old_beat = true;
	world_add_vm_on(world, "rbd", "pool/rbd", NULL);
	world_settle(world, 10000);
	node = world_runs(world, "rbd");
	CU_ASSERT_NOT_EQUAL_FATAL(node, 0);
	for (unsigned n = 1; n <= 3; n++)
		CU_ASSERT_EQUAL(is_armed(world, n), n != node);
	CU_ASSERT_STRING_EQUAL(fence_of(world, 1, node)->why, NETWORK_DISKS_OLD_WATCHDOG);
	CU_ASSERT_EQUAL(world->machines[node].ordered->session, 0);

	world->machines[node].has_old_beat = false;
	world_settle(world, 10000);
	CU_ASSERT_TRUE(is_armed(world, node));
	/* An old daemon stays armed, and the VM is not protected there. */
	vm = state_vm_named(core_state(world_core(world, 1)), "rbd");
	old = *state_node(core_state(world_core(world, 1)), node);
	CU_ASSERT_FALSE(network_disks_outlive_lease(vm, &old));
	old.feature_max = 2;
	CU_ASSERT_TRUE(network_disks_outlive_lease(vm, &old));
	world_free(world);
}

/* The machines go off as soon as their daemons have left, and the quorum with them. */
static void test_clean_shutdowns(void)
{
	for (uint32_t level = FEATURE_THIRD; level <= FEATURE_LEAVE_ENDS_LEASES; level++) {
		struct world *world = begin(3);
		const char *vm = vm_on(world, 1);

		world_raise_level(world, level);
		for (unsigned n = 2; n <= 3; n++) {
			world_stop_daemon(world, n);
			world_settle(world, 100);
			CU_ASSERT_EQUAL(world_left(world, n), LEAVE_CLEAN);
			CU_ASSERT_FALSE(is_armed(world, 1));
			world_kill_node(world, n);
		}
		world_settle(world, 60000);
		CU_ASSERT_EQUAL(world_runs(world, vm), 1);
		world_start_node(world, 2);
		world_start_node(world, 3);
		world_settle(world, 30000);
		CU_ASSERT_TRUE(is_armed(world, 1));
		world_free(world);
	}
}

/* A daemon that stays stopped cannot announce the shutdown of its machine. */
static void test_stopped_daemon_backs_no_lease(void)
{
	struct world *world = begin(3);

	world_stop_daemon(world, 3);
	for (int minute = 0; minute < 11; minute++)
		world_settle(world, 60000);
	CU_ASSERT_EQUAL(state_node(core_state(world_core(world, 1)), 3)->state,
			WIRE__NODE__STATE__DAEMON_DOWN);
	CU_ASSERT_FALSE(is_armed(world, 1));
	world_free(world);
}

/* With five voters, the others can spare one; and the lease of a lost node stays its proof. */
static void test_leave_keeps_other_leases(void)
{
	struct world *world = begin(5);
	const char *vm = vm_on(world, 5);

	world_raise_level(world, FEATURE_LEAVE_ENDS_LEASES);
	world_stop_daemon(world, 2);
	world_settle(world, 1000);
	CU_ASSERT_TRUE(is_armed(world, 1) && is_armed(world, 5));
	world_start_daemon(world, 2);
	world_settle(world, 5000);
	world_split(world, 1 << 4);
	world_settle(world, 5000);
	world_stop_daemon(world, 2);
	world_settle(world, 1000);
	CU_ASSERT_FALSE(is_armed(world, 1));
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_SELF_FENCE_PROVEN), 1);
	CU_ASSERT(world_runs(world, vm) && world_runs(world, vm) != 5);
	world_free(world);
}

/* A node that is cut off does not hear that the others leave, and they may start its VMs. */
static void test_lost_majority_still_kills(void)
{
	struct world *world = begin(3);
	const char *vm = vm_on(world, 1);

	world_raise_level(world, FEATURE_LEAVE_ENDS_LEASES);
	world_split(world, 1 << 0);
	world_stop_daemon(world, 2);
	world_stop_daemon(world, 3);
	world_settle(world, 20000);
	CU_ASSERT_EQUAL(world_runs(world, vm), 0);
	world_split(world, 0);
	world_start_daemon(world, 2);
	world_start_daemon(world, 3);
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_SELF_FENCE_KILLED_VM), 1);
	world_free(world);
}

/* A rack of two nodes fails with its BMCs. The proof is on record from level 4 on. */
static void test_incident_of_a_rack(void)
{
	for (uint32_t level = FEATURE_THIRD; level <= FEATURE_INCIDENT_PROOF; level++) {
		struct world *world = begin(5);
		struct view_source source = { .node = 1 };
		char why[JUDGE_WHY_SIZE];

		world_raise_level(world, level);
		world_kill_node(world, 4);
		world_kill_node(world, 5);
		world_settle(world, 60000);
		source.state = core_state(world_core(world, 1));
		core_standing(world_core(world, 1), &source.standing);
		for (unsigned n = 4; n <= 5; n++) {
			const Wire__Incident *incident = incident_of(source.state, n);

			CU_ASSERT_FATAL(incident && incident->n_vms == 1);
			CU_ASSERT_PTR_NOT_NULL_FATAL(incident->vms[0]->forecast);
			CU_ASSERT(incident->vms[0]->forecast->dark_ms > 20000);
			derived_node_why(&source, state_node(source.state, n), why, sizeof(why));
			CU_ASSERT(said_has(why, SAID(MSG_NODE_ENDED_VMS)));
		}
		world_start_node(world, 5);
		world_settle(world, 10000);
		CU_ASSERT_EQUAL(said_has(incident_of(core_state(world_core(world, 1)), 5)->proof,
					 SAID(MSG_INCIDENT_PROOF_LEASE)),
				level == FEATURE_INCIDENT_PROOF);
		world_free(world);
	}
}

/* When two of three are left, neither could be helped by the other: the next death ends nothing. */
static void test_just_enough(void)
{
	struct world *world = begin(3);
	const char *vm = vm_on(world, 3);

	world_kill_node(world, 1);
	world_settle(world, 10000);
	CU_ASSERT_PTR_NULL(fence_of(world, 3, 3));
	/* The last knowledge of the dead node's lease still counts. */
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(world_events(world, 3, MSG_SELF_FENCE_PROVEN), 1);
	world_kill_node(world, 2);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, vm), 3);
	world_start_node(world, 1);
	world_start_node(world, 2);
	world_settle(world, 30000);
	for (unsigned n = 1; n <= 3; n++)
		CU_ASSERT_TRUE(is_armed(world, n));
	CU_ASSERT_EQUAL(world_runs(world, vm), 3);
	world_free(world);
}

/* Without a daemon, the lease is held on: nothing ends, and nothing is believed. */
static void test_no_daemon(void)
{
	struct world *world = begin(3);
	const char *vm = vm_on(world, 3);

	world_kill_daemon(world, 3);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, vm), 3);
	world_start_daemon(world, 3);
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(world_runs(world, vm), 3);
	/*
	 * A node that leaves cleanly gives up its lease, so that Corosync may be stopped as well.
	 */
	world_stop_daemon(world, 3);
	world_settle(world, 1000);
	CU_ASSERT_FALSE(is_armed(world, 3));
	world_split(world, 1 << 2);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(world_runs(world, vm), 3);
	world_free(world);
}

/* The setting is off by default, and then the loss of all others ends nothing. */
static void test_off(void)
{
	struct world *world = begin(3);
	const char *vm = vm_on(world, 3);

	set(world, "no");
	world_settle(world, 5000);
	for (unsigned n = 1; n <= 3; n++)
		CU_ASSERT_PTR_NULL(fence_of(world, 1, n));
	world_split(world, 1 << 2);
	world_settle(world, 100000);
	CU_ASSERT_EQUAL(world_runs(world, vm), 3);
	world_free(world);
}

static void disarm(struct world *world, uint32_t for_s)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__ClusterDisarm body = WIRE__CLUSTER_DISARM__INIT;

	body.for_s = for_s;
	command.body_case = WIRE__COMMAND__BODY_CLUSTER_DISARM;
	command.cluster_disarm = &body;
	world_ask(world, 1, &command);
}

static const char *arm(struct world *world)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__ClusterArm body = WIRE__CLUSTER_ARM__INIT;

	command.body_case = WIRE__COMMAND__BODY_CLUSTER_ARM;
	command.cluster_arm = &body;
	world_ask(world, 1, &command);
	return world_verdict(world)->warning;
}

/* n3 is lost while the cluster is disarmed: first with a fence device, and then without one. */
static void test_disarm_warns(void)
{
	struct world *world = begin(3);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceRemove body = WIRE__FENCE_REMOVE__INIT;
	const char *vm = vm_on(world, 3);

	disarm(world, 600);
	CU_ASSERT(said_has(world_verdict(world)->warning,
			   SAID(MSG_FENCE_DISARM_NEEDS_DEVICE, "nodes=n1, n2, n3")));
	world_settle(world, 5000);
	world_split(world, 1 << 2);
	world_settle(world, 10000);
	CU_ASSERT(said_has(arm(world), SAID(MSG_FENCE_ARM_NEEDS_DEVICE, "nodes=n3", "name=n3")));
	world_split(world, 0);
	world_settle(world, 10000);
	body.name = (char *)"bmc-n3";
	command.body_case = WIRE__COMMAND__BODY_FENCE_REMOVE;
	command.fence_remove = &body;
	world_ask(world, 1, &command);
	CU_ASSERT_STRING_EQUAL(arm(world), "");
	world_settle(world, 5000);
	for (int is_again = 0; is_again <= 1; is_again++) {
		disarm(world, 600);
		CU_ASSERT(said_has(world_verdict(world)->warning,
				   SAID(MSG_FENCE_DISARM_ENDS_LEASES, "nodes=n3")));
		world_settle(world, 5000);
	}
	world_kill_node(world, 3);
	world_settle(world, 10000);
	CU_ASSERT(said_has(arm(world), SAID(MSG_FENCE_ARM_FREES_NONE, "nodes=n3", "name=n3")));
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, vm), 0);
	world_free(world);
}

/* A node that is cut off while the cluster is disarmed keeps its guests, also when that is over. */
static void test_disarmed(void)
{
	struct world *world = begin(3);
	const char *vm = vm_on(world, 3);

	disarm(world, 60);
	world_settle(world, 5000);
	for (unsigned n = 1; n <= 3; n++)
		CU_ASSERT_PTR_NULL(fence_of(world, 1, n));
	world_split(world, 1 << 2);
	world_settle(world, 200000);
	CU_ASSERT_PTR_NULL(state_cluster(core_state(world_core(world, 1)))->disarm);
	CU_ASSERT_EQUAL(world_runs(world, vm), 3);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_SELF_FENCE_PROVEN), 0);
	world_split(world, 0);
	world_settle(world, 10000);
	for (unsigned n = 1; n <= 3; n++)
		CU_ASSERT_TRUE(is_armed(world, n));
	CU_ASSERT_EQUAL(world_runs(world, vm), 3);
	world_free(world);
}

/* The state at the last contact with the others, or of a backup, proves nothing about them now. */
static void test_force(void)
{
	struct world *world = begin(3);

	for (unsigned n = 1; n <= 3; n++)
		world_kill_node(world, n);
	CU_ASSERT_STRING_EQUAL(world_force(world, 1, false), "");
	world_start_node(world, 1);
	world_settle(world, 60000);
	CU_ASSERT_PTR_NULL(fence_of(world, 1, 2));
	CU_ASSERT_PTR_NULL(fence_of(world, 1, 3));
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_SELF_FENCE_PROVEN), 0);
	world_free(world);
}

/* Wherever it is cut off and comes back, no VM runs twice: that the world itself holds. */
static void test_flapping(void)
{
	for (unsigned away_ms = 1000; away_ms <= 34000; away_ms += 1100) {
		struct world *world = begin(5);

		for (unsigned i = 0; i < 4; i++) {
			world_split(world, i % 2 ? 1 << 4 : 3 << 3);
			world_settle(world, away_ms);
			world_split(world, 0);
			world_settle(world, i * 700);
		}
		world_settle(world, 60000);
		for (unsigned i = 0; i < 5; i++)
			CU_ASSERT_NOT_EQUAL(world_runs(world, (const char *[]){ "a", "b", "c", "d",
									       "e" }[i]), 0);
		for (unsigned n = 1; n <= 5; n++)
			CU_ASSERT_TRUE(is_armed(world, n) || is_braked(world, n));
		world_free(world);
	}
}

/* The third time in a row it keeps its guests; the others know that they do not know. */
static void test_brake(void)
{
	struct world *world = begin(3);
	const char *vm;

	for (int i = 0; i < 2; i++) {
		world_split(world, 1 << 2);
		world_settle(world, i ? 10000 : 40000);
		world_split(world, 0);
		world_settle(world, 20000);
		CU_ASSERT_EQUAL(is_armed(world, 3), i == 0);
	}
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_SELF_FENCE_PAUSED, "times=2"), 1);
	world_add_vm(world, "e", 512);
	world_settle(world, 5000);
	if (world_runs(world, "e") != 3)
		world_move(world, "e", 3, WIRE__VM_MOVE__HOW__LIVE);
	world_settle(world, 5000);
	vm = vm_on(world, 3);
	world_split(world, 1 << 2);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_runs(world, vm), 3);
	world_free(world);
}

static uint64_t key_on(struct world *world, unsigned node)
{
	const struct state *state = core_state(world_core(world, node));

	return volume_member_key(state, volume_member(volume_fixture_volume(world, node), node));
}

/* The heartbeats' path without a majority: the LUN itself, not its mounted file system. */
static void test_volumes(void)
{
	static const char *const places[][2] = {
		{ "gfs2", "naa.60014051234567890abcdef012345678" },
		{ "nfs", "/clusterstorage/data1" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(places); i++) {
		struct world *world = begin(3);
		const Wire__BeatsOrder *order = world->machines[2].ordered;

		CU_ASSERT_EQUAL(order->electorate, 7);
		/* The directory that every world has. */
		CU_ASSERT_EQUAL_FATAL(order->n_volumes, 1);
		CU_ASSERT_EQUAL(order->volumes[0]->place[0], '/');
		volume_fixture_fill(world, places[i][0]);
		order = world->machines[2].ordered;
		CU_ASSERT_EQUAL_FATAL(order->n_volumes, 2);
		CU_ASSERT_EQUAL(order->volumes[1]->id, volume_fixture_volume(world, 1)->id);
		CU_ASSERT_STRING_EQUAL(order->volumes[1]->place, places[i][1]);
		CU_ASSERT_EQUAL(order->volumes[1]->last, 3);
		CU_ASSERT_EQUAL(order->volumes[1]->key, i ? 0 : key_on(world, 2));
		/* It does not touch a volume that it must release: its agent waits for that. */
		CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "want", "offline"), "");
		while (world->machines[2].ordered->n_volumes == 2)
			world_tick(world);
		CU_ASSERT_FALSE(volume_member(volume_fixture_volume(world, 2), 2)->let_go);
		world_settle(world, 10000);
		CU_ASSERT_EQUAL(world->machines[2].ordered->n_volumes, 1);
		world_free(world);
	}
}

static void remove_node(struct world *world, char *name, char *device)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeDrain drain = WIRE__NODE_DRAIN__INIT;
	Wire__FenceRemove fence = WIRE__FENCE_REMOVE__INIT;
	Wire__NodeRemove body = WIRE__NODE_REMOVE__INIT;

	drain.name = body.name = name;
	fence.name = device;
	command.body_case = WIRE__COMMAND__BODY_NODE_DRAIN;
	command.node_drain = &drain;
	world_ask(world, 1, &command);
	world_settle(world, 5000);
	command.body_case = WIRE__COMMAND__BODY_FENCE_REMOVE;
	command.fence_remove = &fence;
	CU_ASSERT_STRING_EQUAL(world_ask(world, 1, &command), "");
	command.body_case = WIRE__COMMAND__BODY_NODE_REMOVE;
	command.node_remove = &body;
	world_ask(world, 1, &command);
}

/* It may stay on, and another machine get its number: it says nothing on volumes any more. */
static void test_removed(void)
{
	struct world *world = world_new(4);
	const Wire__BeatsOrder *order;

	set(world, "yes");
	world_settle(world, 5000);
	order = world->machines[4].ordered;
	CU_ASSERT_TRUE(order->on);
	CU_ASSERT_EQUAL(order->n_volumes, 1);
	CU_ASSERT_EQUAL(order->n_disks, 3);
	order = world->machines[3].ordered;
	CU_ASSERT_NOT_EQUAL(order->disk, 0);
	CU_ASSERT_EQUAL(order->disk, order->disks[2]);
	remove_node(world, (char *)"n4", (char *)"bmc-n4");
	world_settle(world, 5000);
	CU_ASSERT_PTR_NULL(state_node(core_state(world_core(world, 1)), 4));
	order = world->machines[4].ordered;
	CU_ASSERT_FALSE(order->on);
	CU_ASSERT_EQUAL(order->session, 0);
	CU_ASSERT_EQUAL(order->electorate, 0);
	CU_ASSERT_EQUAL(order->n_volumes, 0);
	world_free(world);
}

UNIT_MAIN("clusterd/core/fencing/exec_self_fence", { "cut off", test_cut_off },
	  { "late writes", test_late_writes }, { "old beat", test_old_beat },
	  { "volumes", test_volumes },
	  { "clean shutdowns", test_clean_shutdowns },
	  { "a stopped daemon backs no lease", test_stopped_daemon_backs_no_lease },
	  { "a leave keeps other leases", test_leave_keeps_other_leases },
	  { "a lost majority still kills", test_lost_majority_still_kills },
	  { "the incident of a rack", test_incident_of_a_rack },
	  { "removed", test_removed }, { "just enough", test_just_enough },
	  { "no daemon", test_no_daemon }, { "off", test_off }, { "disarmed", test_disarmed },
	  { "disarm warns", test_disarm_warns },
	  { "back before its reset", test_back_before_reset },
	  { "force", test_force }, { "flapping", test_flapping }, { "brake", test_brake })
