/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the states and reasons shown for a node or a VM that no record holds by itself. */
#include "messages/judge.h"
#include "messages/quorum.h"
#include "messages/stuck.h"
#include "messages/vm.h"
#include "tests/unit/said.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

#include "base/buf.h"
#include "base/mem.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/settings.h"
#include "clusterd/core/vm/disk_pause.h"
#include "wire/message.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define WANTED .wanted = WIRE__VM__WANTED__RUNNING

static void test_vm_state(void)
{
	static const struct {
		Wire__Vm__Phase phase;
		Wire__Vm__Seen seen;
		uint32_t owner;
		const char *state;
	} cases[] = {
		{ WIRE__VM__PHASE__OFF, 0, 0, "stopped" },
		{ WIRE__VM__PHASE__RUN, WIRE__VM__SEEN__ACTIVE, 1, "running" },
		{ WIRE__VM__PHASE__RUN, WIRE__VM__SEEN__SUSPENDED, 1, "paused" },
		{ WIRE__VM__PHASE__GO, WIRE__VM__SEEN__ACTIVE, 1, "migrating" },
		{ WIRE__VM__PHASE__RUN, WIRE__VM__SEEN__ACTIVE, 4, "unknown" },
		{ WIRE__VM__PHASE__FAILED, 0, 4, "failed" },
		{ (Wire__Vm__Phase)77, 0, 1, "unknown" },
	};
	struct core *core = control_fixture_core(0, 0);
	struct view_source source = control_fixture_source(core);

	control_fixture_silent(core, 4, WIRE__NODE__STATE__LOST);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		Wire__Vm vm = WIRE__VM__INIT;

		vm.phase = cases[i].phase;
		vm.seen = cases[i].seen;
		vm.owner = cases[i].owner;
		CU_ASSERT_STRING_EQUAL(derived_vm_state(&source, &vm), cases[i].state);
	}
	core_free(core);
}

static void load_fencing(struct core *core, Wire__Operation__Outcome outcome, const char *text)
{
	Wire__Operation op = WIRE__OPERATION__INIT;

	op.id = 200;
	op.kind = WIRE__OPERATION__KIND__FENCE;
	op.node = 4;
	op.device = 91;
	op.outcome = outcome;
	op.text = (char *)text;
	control_fixture_load(core, WIRE__TABLE__TABLE_OPERATION, op.id, &op.base);
}

enum device { NO_DEVICE, UNUSED, ACTS, FAILED };

/* A VM in an unknown state is shown with the cause and the remedy. */
static void test_vm_unknown(void)
{
	static const struct {
		Wire__Node__State state;
		enum device device;
		bool closed, alone;
		const char *why;
	} cases[] = {
		{ WIRE__NODE__STATE__UP, NO_DEVICE, false, false, "" },
		{ WIRE__NODE__STATE__UP, NO_DEVICE, false, true,
		  "n4 is not seen by this node now; the cluster waits for it" },
		{ WIRE__NODE__STATE__UP, NO_DEVICE, true, false,
		  "last known: running on n4; no quorum, and n4 is not seen by this node now; "
		  "bring voters back, until a majority is there" },
		{ WIRE__NODE__STATE__DAEMON_DOWN, NO_DEVICE, false, false,
		  "clusterd does not run on n4 (because), and the VM probably runs on there: start "
		  "clusterd on n4" },
		{ WIRE__NODE__STATE__LEFT, NO_DEVICE, false, false,
		  "clusterd does not run on n4 (because), and the VM probably runs on there: start "
		  "clusterd on n4" },
		{ WIRE__NODE__STATE__LOST, NO_DEVICE, false, false,
		  "n4 is lost and not fenced yet: no fence device; bring it back, or add a "
		  "fence device (clusterctl fence add); if it is off, confirm that (clusterctl "
		  "node confirm-dead)" },
		{ WIRE__NODE__STATE__LOST, UNUSED, false, false,
		  "n4 is lost and about to be fenced through bmc4" },
		{ WIRE__NODE__STATE__LOST, ACTS, false, false,
		  "n4 is lost and being fenced through bmc4" },
		{ WIRE__NODE__STATE__LOST, FAILED, false, false,
		  "n4 is lost and not fenced yet, it is tried again: bmc4: no route; bring it "
		  "back, or solve that; clusterctl fence test asks the device; if it is off, "
		  "confirm that (clusterctl node confirm-dead)" },
		{ WIRE__NODE__STATE__LOST, UNUSED, true, false,
		  "last known: running on n4; n4 is lost and not fenced yet: no quorum; bring "
		  "voters back, until a majority is there" },
		{ WIRE__NODE__STATE__LOST, UNUSED, false, true,
		  "n4 is lost and not powered off: half of the cluster or more is lost at once; "
		  "bring nodes back, or switch off those that are dead; clusterctl incident "
		  "approve powers it off all the same" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct core *core = control_fixture_core(0, 0);
		struct view_source source = control_fixture_source(core);
		char why[JUDGE_WHY_SIZE], node_why[JUDGE_WHY_SIZE];
		Wire__Vm vm = WIRE__VM__INIT;

		control_fixture_silent(core, 4, cases[i].state);
		if (cases[i].device != NO_DEVICE)
			control_fixture_fence(core, 91, "bmc4", 4);
		if (cases[i].device == ACTS)
			load_fencing(core, WIRE__OPERATION__OUTCOME__RUNNING, "");
		if (cases[i].device == FAILED)
			load_fencing(core, WIRE__OPERATION__OUTCOME__FAILED, "no route");
		source.standing.open = !cases[i].closed;
		source.standing.members |= cases[i].closed || cases[i].alone ? 0 : 1 << 3;
		if (cases[i].alone)
			source.standing.ring = 1;
		vm.phase = WIRE__VM__PHASE__RUN;
		vm.owner = 4;
		derived_vm_why(&source, &vm, why, sizeof(why));
		CU_ASSERT_STRING_EQUAL(said_words(why), cases[i].why);
		CU_ASSERT_EQUAL(strcmp(derived_vm_state(&source, &vm), "unknown") == 0, *why != 0);
		vm.phase = WIRE__VM__PHASE__FAILED;
		derived_vm_why(&source, &vm, why, sizeof(why));
		CU_ASSERT_STRING_EQUAL(said_words(why),
				       cases[i].closed ? "last known: failed; no quorum" : "");
		/* The other of two voters is all that is missing. */
		source.standing.unproven = cases[i].closed ? 4 : 0;
		vm.phase = WIRE__VM__PHASE__RUN;
		derived_vm_why(&source, &vm, why, sizeof(why));
		CU_ASSERT_EQUAL(said_has(why, SAID(MSG_TWO_NODES_VM_WAITS, "node=n4")),
				cases[i].closed);
		/* No VM can run there: it is not fenced, whatever devices exist. */
		derived_node_why(&source, state_node(core_state(core), 4), node_why,
				 sizeof(node_why));
		if (cases[i].state == WIRE__NODE__STATE__LOST)
			CU_ASSERT_STRING_EQUAL(said_words(node_why),
					       "because; not fenced, because it holds no "
					       "managed VM");
		core_free(core);
	}
}

/*
 * A node without quorum knows nothing but what was: least of all one that has just booted, whose
 * own record says that a VM runs here. An epoch that gives way to the next one is no such thing.
 */
static void test_vm_last_known(void)
{
	static const struct {
		bool open;
		uint64_t closed_ms, members;
		bool knows;
	} cases[] = {
		{ true, 0, 7, true },
		{ false, 0, 7, false },		/* since this daemon began */
		{ false, 999000, 7, true },
		{ false, 999000, 1, false },
		{ false, 900000, 7, false },
	};
	static const struct {
		Wire__Vm__Phase phase;
		const char *state, *why;
	} vms[] = {
		{ WIRE__VM__PHASE__RUN, "running", "last known: running on n1; no quorum" },
		{ WIRE__VM__PHASE__OFF, "stopped", "last known: stopped; no quorum" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases) * ARRAY_SIZE(vms); i++) {
		size_t c = i / ARRAY_SIZE(vms), v = i % ARRAY_SIZE(vms);
		struct core *core = control_fixture_core(0, 0);
		struct view_source source = control_fixture_source(core);
		Wire__Vm vm = WIRE__VM__INIT;
		json_t *view;

		control_fixture_voters(core, 3);
		source.standing.open = cases[c].open;
		source.standing.members = cases[c].members;
		source.closed_ms = cases[c].closed_ms;
		vm.phase = vms[v].phase;
		vm.owner = vm.phase == WIRE__VM__PHASE__RUN;
		view = view_make(&view_vm, &source, &vm);
		CU_ASSERT_EQUAL(derived_knows(&source), cases[c].knows);
		CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(view, "state")),
				       cases[c].knows ? vms[v].state : "unknown");
		CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(view, "last_known")),
				       cases[c].knows ? "" : vms[v].state);
		CU_ASSERT_STRING_EQUAL(said_words(json_string_value(json_object_get(view, "why"))),
				       cases[c].knows ? "" : vms[v].why);
		json_decref(view);
		core_free(core);
	}
}

/* Its source's libvirtd ended in the midst of a hand-over, and only the next one has the answer. */
static void test_vm_between(void)
{
	struct core *core = control_fixture_core(0, 0);
	struct view_source source = control_fixture_source(core);
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;
	char detail[JUDGE_WHY_SIZE];
	Wire__Vm vm = WIRE__VM__INIT;

	source.standing.open = true;
	control_fixture_host(core, 2, WIRE__NODE__STATE__UP, false);
	vm.phase = WIRE__VM__PHASE__GO;
	vm.from = node.id = 1;
	vm.to = 2;
	node.name = (char *)"n1";
	node.state = WIRE__NODE__STATE__UP;
	node.facts = &facts;
	for (int ok = 0; ok <= 1; ok++) {
		facts.agent_ok = ok;
		control_fixture_load(core, WIRE__TABLE__TABLE_NODE, 1, &node.base);
		derived_vm_detail(&source, &vm, detail, sizeof(detail));
		CU_ASSERT_STRING_EQUAL(said_words(detail),
				       ok ? ""
					  : "it stands still between n1 and n2, until libvirt on "
					    "n1 answers: start libvirtd there");
		vm.phase = WIRE__VM__PHASE__ABORTING;
		derived_vm_detail(&source, &vm, detail, sizeof(detail));
		CU_ASSERT_STRING_EQUAL(said_words(detail),
				       ok ? ""
					  : "its migration to n2 has failed, and it may "
					    "stand still until libvirt on n1 answers: start "
					    "libvirtd there");
		vm.phase = WIRE__VM__PHASE__GO;
	}
	core_free(core);
}

/* QEMU refuses to go on where it has arrived, as when it may not open a file. */
static void test_vm_not_resumed(void)
{
	struct core *core = control_fixture_core(0, 0);
	struct view_source source = control_fixture_source(core);
	char detail[JUDGE_WHY_SIZE];
	Wire__Vm vm = WIRE__VM__INIT;

	source.standing.open = true;
	source.standing.members = source.standing.ring = source.standing.ready = 3;
	control_fixture_host(core, 2, WIRE__NODE__STATE__UP, false);
	vm.phase = WIRE__VM__PHASE__RESUMING;
	vm.owner = vm.to = 2;
	vm.since_ms = source.wall_ms;
	derived_vm_detail(&source, &vm, detail, sizeof(detail));
	CU_ASSERT_STRING_EQUAL(detail, "");
	source.wall_ms += 10000;
	derived_vm_detail(&source, &vm, detail, sizeof(detail));
	CU_ASSERT_TRUE(message_is(detail, MSG_VM_NOT_RESUMED));
	core_free(core);
}

static void test_vm_arrived_without_mount(void)
{
	struct core *core = control_fixture_core(0, 0);
	struct view_source source = control_fixture_source(core);
	Wire__Node node = *state_node(source.state, 1);
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Disk disk = WIRE__DISK__INIT, *disks = &disk;
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Volume volume = WIRE__VOLUME__INIT;
	char detail[JUDGE_WHY_SIZE];
	Wire__Vm vm = WIRE__VM__INIT;

	source.standing.open = true;
	source.standing.members = source.standing.ring = source.standing.ready = 3;
	volume.id = 9;
	volume.name = (char *)"second";
	volume.target = (char *)"/second";
	control_fixture_load(core, WIRE__TABLE__TABLE_VOLUME, volume.id, &volume.base);
	facts.agent_ok = true;
	facts.unmarked_volumes = &volume.name;
	facts.n_unmarked_volumes = 1;
	node.facts = &facts;
	control_fixture_load(core, WIRE__TABLE__TABLE_NODE, 1, &node.base);
	disk.source = (char *)"/second/a.raw";
	essence.disks = &disks;
	essence.n_disks = 1;
	vm.essence = &essence;
	vm.phase = WIRE__VM__PHASE__RESUMING;
	vm.owner = vm.to = 1;
	vm.since_ms = source.wall_ms;
	source.wall_ms += 10000;
	derived_vm_detail(&source, &vm, detail, sizeof(detail));
	CU_ASSERT_TRUE(message_is(detail, MSG_STUCK_ARRIVED_UNMARKED));
	disk.source = (char *)"/elsewhere/a.raw";
	derived_vm_detail(&source, &vm, detail, sizeof(detail));
	CU_ASSERT_TRUE(message_is(detail, MSG_VM_NOT_RESUMED));
	core_free(core);
}

static void test_vm_source_is_mute(void)
{
	struct core *core = control_fixture_core(0, 0);
	struct view_source source = control_fixture_source(core);
	Wire__Node from = *state_node(source.state, 1);
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	char detail[JUDGE_WHY_SIZE];
	Wire__Vm vm = WIRE__VM__INIT;

	from.facts = &facts;
	control_fixture_load(core, WIRE__TABLE__TABLE_NODE, 1, &from.base);
	vm.phase = WIRE__VM__PHASE__COPYING;
	vm.owner = vm.from = 1;
	vm.to = 2;
	derived_vm_detail(&source, &vm, detail, sizeof(detail));
	CU_ASSERT_TRUE(message_is(detail, MSG_STUCK_SOURCE));
	vm.owner = 0;
	derived_vm_detail(&source, &vm, detail, sizeof(detail));
	CU_ASSERT_TRUE(message_is(detail, MSG_STUCK_ARRIVAL));
	core_free(core);
}

/* A guest that a full volume has paused is not said to wait for a path that it has left. */
static void test_vm_disk_has_moved(void)
{
	struct core *core = control_fixture_core(0, 0);
	struct view_source source = control_fixture_source(core);
	Wire__Disk disk = WIRE__DISK__INIT, *disks = &disk;
	_cleanup_(buf_free) struct buf recorded = { 0 };
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	char detail[JUDGE_WHY_SIZE];
	Wire__Vm vm = WIRE__VM__INIT;

	disk.target = (char *)"vda";
	disk.source = (char *)"/full/a.raw";
	essence.disks = &disks;
	essence.n_disks = 1;
	vm.essence = &essence;
	vm.phase = WIRE__VM__PHASE__RUN;
	vm.owner = 1;
	vm.seen_reason = (char *)"nospace";
	disk_pause_explain(source.state, &vm, vm.seen_reason, "vda", &recorded);
	vm.detail = (char *)buf_str(&recorded);
	derived_vm_detail(&source, &vm, detail, sizeof(detail));
	CU_ASSERT_TRUE(message_is(detail, MSG_VM_DISK_FULL));
	disk.source = (char *)"/roomy/a.raw";
	derived_vm_detail(&source, &vm, detail, sizeof(detail));
	CU_ASSERT_TRUE(message_is(detail, MSG_JUDGE_DISK_HAS_MOVED));
	core_free(core);
}

/* The node that a VM waits for is shown as it is now, not as it was recorded. */
static void test_vm_waits(void)
{
	static const char old[] = "waits until n9 has looked whether it runs there already: it is "
				  "lost; or vouch that it runs nowhere: clusterctl vm accept "
				  "--not-running web";
	static const char now[] = "waits until n4 has looked whether it runs there already: it is "
				  "lost and not proven off, bring it back; or vouch that it runs "
				  "nowhere: clusterctl vm accept --not-running web";
	static const struct {
		const char *detail;
		bool closed;
		uint64_t looked;
		Wire__Vm__Wanted wanted;
		const char *told;
	} cases[] = {
		{ "", false, 7, WIRE__VM__WANTED__RUNNING, now },
		{ old, false, 7, WIRE__VM__WANTED__RUNNING, now },
		{ old, true, 7, WIRE__VM__WANTED__RUNNING, old },
		/* They only have yet to answer: that takes no time, unless it is said to. */
		{ "", false, 8 | 1, WIRE__VM__WANTED__RUNNING, "" },
		{ old, false, 8 | 4 | 1, WIRE__VM__WANTED__RUNNING,
		  "waits until n2 has looked whether it runs there already: it has not answered "
		  "yet" },
		{ old, false, 15, WIRE__VM__WANTED__RUNNING, "" },
		{ old, false, 7, WIRE__VM__WANTED__STOPPED, "" },
		{ "n1: no disk", false, 15, WIRE__VM__WANTED__RUNNING, "n1: no disk" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct core *core = control_fixture_core(0, 0);
		struct view_source source = control_fixture_source(core);
		char detail[JUDGE_WHY_SIZE];
		Wire__Vm vm = WIRE__VM__INIT;

		control_fixture_host(core, 1, WIRE__NODE__STATE__UP, false);
		control_fixture_host(core, 2, WIRE__NODE__STATE__UP, false);
		control_fixture_silent(core, 4, WIRE__NODE__STATE__LOST);
		source.standing.open = !cases[i].closed;
		source.membership = (struct membership_view){ .ready = 7, .said = 15, .ring = 7 };
		vm.name = (char *)"web";
		vm.wanted = cases[i].wanted;
		vm.look = 1;
		vm.looked = cases[i].looked;
		vm.detail = (char *)cases[i].detail;
		derived_vm_detail(&source, &vm, detail, sizeof(detail));
		if (*cases[i].told ? !strstr(said_words(detail), cases[i].told) : *detail) {
			printf("%zu: %s\n", i, detail);
			CU_FAIL("detail");
		}
		core_free(core);
	}
}

/* A VM is stopped only if no node runs it; with a node unchecked, that is unknown. */
static void test_vm_sought(void)
{
	static const struct {
		uint64_t looked;
		Wire__Vm__Wanted wanted;
		bool hangs;
		const char *state, *why;
	} cases[] = {
		{ 1, WIRE__VM__WANTED__RUNNING, false, "unknown", "nodes are being asked" },
		{ 1, WIRE__VM__WANTED__RUNNING, true, "unknown", "" },
		{ 3, WIRE__VM__WANTED__RUNNING, false, "stopped", "" },
		{ 1, WIRE__VM__WANTED__STOPPED, false, "stopped", "" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct core *core = control_fixture_core(0, 0);
		struct view_source source = control_fixture_source(core);
		char why[JUDGE_WHY_SIZE];
		Wire__Vm vm = WIRE__VM__INIT;

		control_fixture_host(core, 1, WIRE__NODE__STATE__UP, false);
		control_fixture_host(core, 2, WIRE__NODE__STATE__UP, false);
		source.membership = (struct membership_view){ .ready = cases[i].hangs ? 1 : 7,
							      .said = 15,
							      .ring = 7 };
		vm.name = (char *)"web";
		vm.phase = WIRE__VM__PHASE__OFF;
		vm.wanted = cases[i].wanted;
		vm.look = 1;
		vm.looked = cases[i].looked | 4;
		derived_vm_why(&source, &vm, why, sizeof(why));
		CU_ASSERT_STRING_EQUAL(derived_vm_state(&source, &vm), cases[i].state);
		CU_ASSERT_EQUAL(derived_vm_not_looked(&source, &vm),
				strcmp(cases[i].state, "unknown") == 0 ? 2 : 0);
		CU_ASSERT(*cases[i].why ? strstr(said_words(why), cases[i].why) != NULL : !*why);
		core_free(core);
	}
}

/* A witness, too, does not come back by itself after another node was forced. */
static void test_node_unheard(void)
{
	struct core *core = control_fixture_core(0, 0);
	struct view_source source = control_fixture_source(core);
	Wire__Cluster cluster = WIRE__CLUSTER__INIT;
	Wire__Forced forced = WIRE__FORCED__INIT;
	Wire__Node node = WIRE__NODE__INIT;
	char why[JUDGE_WHY_SIZE];

	forced.unheard = 4;
	cluster.id = 1;
	cluster.forced = &forced;
	control_fixture_load(core, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster.base);
	node.id = 3;
	node.name = (char *)"n3";
	node.reason = (char *)"not heard of";
	node.witness = true;
	node.state = WIRE__NODE__STATE__LOST;
	derived_node_why(&source, &node, why, sizeof(why));
	CU_ASSERT_STRING_EQUAL(said_words(why),
			       "not heard of; not fenced, because it is a witness; to have it "
			       "back, stop clusterd there, move its cluster.db away and start it; "
			       "if it is gone for good, clusterctl node remove n3");
	node.state = WIRE__NODE__STATE__DAEMON_DOWN;
	derived_node_why(&source, &node, why, sizeof(why));
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), "not heard of; to have it back"));
	node.state = WIRE__NODE__STATE__UP;
	derived_node_why(&source, &node, why, sizeof(why));
	CU_ASSERT_PTR_NULL(strstr(said_words(why), "to have it back"));
	core_free(core);
}

/* Since when a node is not seen is no matter of its record, which says since when it was up. */
static void test_node_unseen(void)
{
	uint64_t unseen_ms[JUDGE_NODES] = { 0, 777 };
	struct core *core = control_fixture_core(0, 0);
	struct view_source source = control_fixture_source(core);
	const Wire__Node *node = state_node(core_state(core), 2);

	CU_ASSERT_EQUAL(derived_node_unseen(&source, node), 0);
	source.unseen_ms = unseen_ms;
	CU_ASSERT_EQUAL(derived_node_unseen(&source, node), 0);
	source.standing.members = 1;
	CU_ASSERT_EQUAL(derived_node_unseen(&source, node), 777);
	core_free(core);
}

/* The next try and its time; none for a VM that is not to be tried, or is given up. */
static void test_vm_retry(void)
{
	static const struct {
		Wire__Vm vm;
		bool closed, retry;
		uint64_t try, in_ms;
	} cases[] = {
		{ { WANTED }, false, false, 0, 0 },
		{ { WANTED, .tries = 1, .since_ms = 999999 }, false, true,
		  2, 0 },
		{ { WANTED, .tries = 2, .since_ms = 998000 }, false, true,
		  3, 8000 },
		{ { WANTED, .tries = 3, .since_ms = 990000 }, false, true,
		  4, 50000 },
		{ { WANTED, .tries = 3, .since_ms = 900000 }, false, true,
		  4, 0 },
		/* The clock of the node that recorded it is ahead of ours. */
		{ { WANTED, .tries = 2, .since_ms = 1005000 }, false, true,
		  3, 10000 },
		{ { WANTED, .tries = 4, .since_ms = 1000000 }, false,
		  false, 0, 0 },
		{ { WANTED, .tries = 2, .since_ms = 998000 }, true, false,
		  0, 0 },
		{ { WANTED, .tries = 2, .unmanaged = 1 }, false, false, 0,
		  0 },
		{ { .wanted = WIRE__VM__WANTED__STOPPED, .tries = 2 }, false, false,
		  0, 0 },
		{ { WANTED, .phase = WIRE__VM__PHASE__STARTING, .tries = 2 }, false,
		  false, 0, 0 },
	};
	struct core *core = control_fixture_core(0, 0);

	control_fixture_setting(core, "restart.tries_total", "4");
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct view_source source = control_fixture_source(core);
		struct derived_retry retry = { 0 };

		source.standing.open = !cases[i].closed;
		CU_ASSERT_EQUAL(derived_vm_retry(&source, &cases[i].vm, &retry), cases[i].retry);
		CU_ASSERT_EQUAL(retry.try, cases[i].try);
		CU_ASSERT_EQUAL(retry.in_ms, cases[i].in_ms);
		CU_ASSERT_EQUAL(retry.of, cases[i].retry ? 4 : 0);
	}
	core_free(core);
}

/* The word and the reason for each state that a node can be in. */
static void test_node_state(void)
{
	static Wire__Quarantine quarantine = { .until_ms = 7200000 };
	static const struct {
		Wire__Node node;
		bool agent, closed, ring;
		const char *word, *why;
	} cases[] = {
		{ { .state = WIRE__NODE__STATE__UP }, true, false, true, "up", "" },
		{ { .state = WIRE__NODE__STATE__UP, .drained = 1 },
		  true,
		  false,
		  true,
		  "up, drained",
		  "takes no VMs (placement=no)" },
		{ { .state = WIRE__NODE__STATE__UP, .drained = 1, .leaving = (char *)"root" },
		  true,
		  false,
		  true,
		  "up, drained",
		  "is removed as soon as it votes no more" },
		{ { .state = WIRE__NODE__STATE__UP,
		    .name = (char *)"n5",
		    .quarantine = &quarantine },
		  true,
		  false,
		  true,
		  "up, in quarantine",
		  "takes no VMs that have another place for 2 h more, as it was cut off again and "
		  "again: see to its network, then clusterctl node resume n5" },
		{ { .state = WIRE__NODE__STATE__UP, .drained = 1, .quarantine = &quarantine },
		  true,
		  false,
		  true,
		  "up, drained",
		  "takes no VMs (placement=no)" },
		{ { .state = WIRE__NODE__STATE__UP, .witness = 1 },
		  false,
		  false,
		  true,
		  "up, witness",
		  "" },
		{ { .state = WIRE__NODE__STATE__UP },
		  false,
		  false,
		  true,
		  "up, libvirt not ready",
		  "no socket" },
		{ { .state = WIRE__NODE__STATE__UP },
		  true,
		  true,
		  false,
		  "not seen",
		  "not seen by this node now; it was up" },
		{ { .state = WIRE__NODE__STATE__UP },
		  true,
		  true,
		  true,
		  "not seen",
		  "not seen by this node now, though its Corosync is; it was up" },
		{ { .state = WIRE__NODE__STATE__UP },
		  true,
		  false,
		  false,
		  "not seen",
		  "not seen by this node now; the cluster waits for it" },
		{ { .state = WIRE__NODE__STATE__NEW, .reason = (char *)"" },
		  false,
		  false,
		  false,
		  "new",
		  "its clusterd has never reported" },
		{ { .state = WIRE__NODE__STATE__NEW }, false, false, false, "new", "because" },
		{ { .state = WIRE__NODE__STATE__DAEMON_DOWN },
		  true,
		  false,
		  true,
		  "daemon-down",
		  "because" },
		{ { .state = WIRE__NODE__STATE__DAEMON_DOWN, .left_out = (char *)"too old" },
		  true,
		  false,
		  true,
		  "daemon-down",
		  "takes no part: too old" },
		{ { .state = WIRE__NODE__STATE__LEFT }, true, false, true, "left", "because" },
		{ { .state = WIRE__NODE__STATE__OFF }, true, false, false, "off", "because" },
		{ { .state = WIRE__NODE__STATE__OFF, .replaced = 1 },
		  true,
		  false,
		  false,
		  "off",
		  "another machine has its place: it is removed as soon as it votes no more" },
	};
	struct core *core = control_fixture_core(0, 0);

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct view_source source = control_fixture_source(core);
		Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
		Wire__Node node = cases[i].node;
		char why[JUDGE_WHY_SIZE];

		facts.agent_ok = cases[i].agent;
		facts.agent_reason = (char *)"no socket";
		node.id = 5;
		node.leaving = node.leaving ? node.leaving : (char *)"";
		node.facts = &facts;
		node.reason = node.reason ? node.reason : (char *)"because";
		node.left_out = node.left_out ? node.left_out : (char *)"";
		node.disk_failure = (char *)"";
		source.standing.open = !cases[i].closed;
		source.standing.ring |= cases[i].ring ? 1 << 4 : 0;
		source.standing.members |= cases[i].ring && !cases[i].closed ? 1 << 4 : 0;
		derived_node_why(&source, &node, why, sizeof(why));
		CU_ASSERT_STRING_EQUAL(said_words(derived_node_state(&source, &node)),
				       cases[i].word);
		CU_ASSERT_STRING_EQUAL(said_words(why), cases[i].why);
		/* One sees oneself. */
		source.node = 5;
		if (cases[i].closed)
			CU_ASSERT_STRING_EQUAL(derived_node_state(&source, &node), "up");
	}
	core_free(core);
}

/* One whose clusterd is of another cluster, or too old, is there and takes no part. */
static void test_member(void)
{
	struct core *core = control_fixture_core(0, 0);
	struct view_source source = control_fixture_source(core);
	const Wire__Node *node = state_node(source.state, 2);

	source.standing.members |= 1 << 1;
	for (int out = 0; out <= 1; out++) {
		json_t *json;

		source.standing.left_out = out ? 1 << 1 : 0;
		json = view_make(&view_node, &source, node);
		CU_ASSERT_EQUAL(json_is_true(json_object_get(json, "member")), !out);
		json_decref(json);
	}
	core_free(core);
}

/* A node's facts are as old as the last contact with it. */
static void test_facts(void)
{
	static const struct {
		Wire__Node__State state;
		bool told, closed, current;
		json_int_t as_of_ms;
	} cases[] = {
		{ WIRE__NODE__STATE__UP, true, false, true, 0 },
		{ WIRE__NODE__STATE__UP, true, true, false, 900 },
		{ WIRE__NODE__STATE__UP, false, false, false, 0 },
		{ WIRE__NODE__STATE__LEFT, true, false, false, 700 },
		{ WIRE__NODE__STATE__DAEMON_DOWN, true, true, false, 700 },
		{ WIRE__NODE__STATE__LOST, true, false, false, 700 },
		{ WIRE__NODE__STATE__OFF, true, false, false, 700 },
		{ WIRE__NODE__STATE__NEW, false, false, false, 0 },
	};
	struct core *core = control_fixture_core(0, 0);

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct view_source source = control_fixture_source(core);
		Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
		Wire__Node node = WIRE__NODE__INIT;
		json_t *view;

		node.id = 2;
		node.state = cases[i].state;
		node.facts = cases[i].told ? &facts : NULL;
		node.last_up_ms = node.state != WIRE__NODE__STATE__UP && node.facts ? 700 : 0;
		source.standing.open = !cases[i].closed;
		source.closed_ms = 900;
		view = view_make(&view_node, &source, &node);
		CU_ASSERT_EQUAL(json_is_true(json_object_get(view, "facts_current")),
				cases[i].current);
		CU_ASSERT_EQUAL(json_integer_value(json_object_get(view, "facts_as_of_ms")),
				cases[i].as_of_ms);
		json_decref(view);
	}
	core_free(core);
}

static void load_node(struct core *core, uint32_t id, uint32_t max_vcpus, bool witness)
{
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;

	facts.memory_mib = 1024 * id;
	facts.pages_2m_mib = 200 * id;
	facts.cpus = 4 * id;
	facts.max_vcpus = max_vcpus;
	node.id = id;
	node.name = (char *)"n";
	node.witness = witness;
	node.state = WIRE__NODE__STATE__OFF;
	node.facts = witness ? NULL : &facts;
	control_fixture_load(core, WIRE__TABLE__TABLE_NODE, id, &node.base);
}

/*
 * Only a VM that no node could run is refused; a size that none has is reported; an unknown one is
 * neither.
 */
static void test_size(void)
{
	static const struct {
		uint32_t max_vcpus[2], vcpus;
		uint64_t memory_mib;
		int r;
		const char *text;
		uint32_t page_mib;
	} cases[] = {
		{ { 288, 288 }, 8, 2048, 0, "" },
		{ { 288, 288 },
		  288,
		  2048,
		  -EDOM,
		  "it has 288 vCPUs, and no node has more than 8 "
		  "CPUs: it is slower than with fewer (clusterctl vm set)" },
		{ { 288, 288 },
		  289,
		  4096,
		  -ENOSPC,
		  "db cannot have 289 vCPUs: libvirt and QEMU "
		  "give a guest at most 288 on any node of this cluster; write fewer in <vcpu>" },
		{ { 288, 4096 },
		  700,
		  512,
		  -EDOM,
		  "it has 700 vCPUs, and no node has more than 8 "
		  "CPUs: it is slower than with fewer (clusterctl vm set)" },
		{ { 288, 0 },
		  700,
		  2049,
		  -EDOM,
		  "it has 2049 MiB of memory, and no node has more "
		  "than 2048 MiB: it cannot start; give it less (clusterctl vm set)" },
		{ { 288, 0 },
		  8,
		  512,
		  -EDOM,
		  "it has 512 MiB of memory in huge pages of 2 MiB, and "
		  "no node has more than 400 MiB in huge pages of 2 MiB: it cannot start; give "
		  "it less (clusterctl vm set)",
		  .page_mib = 2 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct core *core = control_fixture_core(0, 0);
		_cleanup_(buf_free) struct buf text = { 0 };
		Wire__Essence essence = WIRE__ESSENCE__INIT;

		load_node(core, 1, cases[i].max_vcpus[0], false);
		load_node(core, 2, cases[i].max_vcpus[1], false);
		load_node(core, 3, 0, true);
		essence.vcpus = cases[i].vcpus;
		essence.memory_mib = cases[i].memory_mib;
		essence.page_mib = cases[i].page_mib;
		CU_ASSERT_EQUAL(derived_size(core_state(core), "db", &essence, &text), cases[i].r);
		CU_ASSERT_STRING_EQUAL(said_words(buf_str(&text)), cases[i].text);
		core_free(core);
	}
}

/* web1 starts after web0, which runs on n1. */
static void test_vm_turn(void)
{
	static const struct {
		const char *ready;
		Wire__Vm__Phase phase;
		uint64_t heard;
		const char *told;
	} cases[] = {
		{ "", WIRE__VM__PHASE__RUN, 1, "" },
		{ "", WIRE__VM__PHASE__RUN, 0,
		  "waits for web0: nothing is heard of n1, where it is" },
		{ "tcp:10.0.0.5:5432", WIRE__VM__PHASE__RUN, 1,
		  "waits for web0 to be ready: no answer on tcp:10.0.0.5:5432 for 20 s" },
		{ "agent", WIRE__VM__PHASE__RUN, 1,
		  "waits for web0 to be ready: no answer of its guest agent for 20 s" },
		{ "delay:30s", WIRE__VM__PHASE__RUN, 1,
		  "waits for web0 to be ready, 30 s after its start" },
		{ "", WIRE__VM__PHASE__STARTING, 1, "waits for web0, which is being started" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct core *core = control_fixture_core(2, 10);
		struct view_source source = control_fixture_source(core);
		Wire__Vm *vm = record_copy(&state_vm(source.state, 100)->base);
		Wire__Cluster cluster = WIRE__CLUSTER__INIT;
		Wire__Halt halt = WIRE__HALT__INIT;
		char detail[JUDGE_WHY_SIZE];
		uint64_t after = 100;

		source.standing.clock_ms = 20999;
		source.membership.said = cases[i].heard;
		vm->phase = cases[i].phase;
		vm->begun_ms = 1000;
		wire_set(&vm->ready, cases[i].ready);
		control_fixture_load(core, WIRE__TABLE__TABLE_VM, 100, &vm->base);
		record_free(vm);
		vm = record_copy(&state_vm(source.state, 103)->base);
		vm->phase = WIRE__VM__PHASE__OFF;
		vm->owner = 0;
		vm->after = mem_dup(&after, sizeof(after));
		vm->n_after = 1;
		derived_vm_detail(&source, vm, detail, sizeof(detail));
		CU_ASSERT_STRING_EQUAL(said_words(detail), cases[i].told);
		/* The cluster is stopped: it waits for that, and for nothing else. */
		cluster.id = 1;
		cluster.halt = &halt;
		control_fixture_load(core, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster.base);
		derived_vm_detail(&source, vm, detail, sizeof(detail));
		CU_ASSERT_STRING_EQUAL(said_words(detail), "");
		record_free(vm);
		core_free(core);
	}
}

UNIT_MAIN("clusterd/control/derived_state", { "vm last known", test_vm_last_known },
	  { "vm between", test_vm_between }, { "vm disk has moved", test_vm_disk_has_moved },
	  { "vm not resumed", test_vm_not_resumed },
	  { "vm arrived without mount", test_vm_arrived_without_mount },
	  { "vm waits", test_vm_waits },
	  { "vm turn", test_vm_turn }, { "vm sought", test_vm_sought },
	  { "node unseen", test_node_unseen },
	  { "node unheard", test_node_unheard }, { "vm state", test_vm_state },
	  { "vm unknown", test_vm_unknown }, { "vm retry", test_vm_retry },
	  { "node state", test_node_state }, { "member", test_member },
	  { "facts", test_facts }, { "size", test_size },
	  { "the source of a migration is mute", test_vm_source_is_mute })
