/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests adding, removing and replacing nodes, making witnesses, and the resulting voters. */
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/state/state.h"
#include "clusterd/core/vm/host_resources.h"
#include "clusterd/core/vm/location_check.h"
#include "messages/cluster.h"
#include "tests/trace/world_private.h"
#include "tests/unit/apply_fixture.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"

#define EXISTS WIRE__VERDICT__CODE__EXISTS
#define INVALID WIRE__VERDICT__CODE__INVALID
#define NO_SUCH WIRE__VERDICT__CODE__NO_SUCH
#define LIMIT WIRE__VERDICT__CODE__LIMIT
#define DENIED WIRE__VERDICT__CODE__DENIED

/* ---------------------------------------------------------------- apply, on a bare state */

static Wire__Command *adding(const char *name, const char *address, uint32_t id)
{
	static Wire__NodeAdd add;
	static Wire__Command command;

	wire__node_add__init(&add);
	wire__command__init(&command);
	add.name = (char *)name;
	add.address = (char *)address;
	add.id = id;
	command.body_case = WIRE__COMMAND__BODY_NODE_ADD;
	command.node_add = &add;
	return &command;
}

static Wire__Command *removing(const char *name)
{
	static Wire__NodeRemove remove;
	static Wire__Command command;

	wire__node_remove__init(&remove);
	wire__command__init(&command);
	remove.name = (char *)name;
	command.body_case = WIRE__COMMAND__BODY_NODE_REMOVE;
	command.node_remove = &remove;
	return &command;
}

static Wire__Command *setting(const char *name, const char *key, const char *value)
{
	static Wire__Param change, *changes[] = { &change };
	static Wire__NodeSet set;
	static Wire__Command command;

	wire__param__init(&change);
	wire__node_set__init(&set);
	wire__command__init(&command);
	change.key = (char *)key;
	change.value = (char *)value;
	set.name = (char *)name;
	set.changes = changes;
	set.n_changes = 1;
	command.body_case = WIRE__COMMAND__BODY_NODE_SET;
	command.node_set = &set;
	return &command;
}

static int bench_voters_after(struct fixture *fixture, uint64_t after, const uint32_t *nodes,
			      size_t n)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VotersSet set = WIRE__VOTERS_SET__INIT;
	uint64_t disks[VOTERS_MAX] = { 11, 12, 13, 14 };

	set.after = after;
	set.voters = (uint32_t *)nodes;
	set.disks = disks;
	set.n_voters = set.n_disks = n;
	set.reason = (char *)"so it is";
	command.body_case = WIRE__COMMAND__BODY_VOTERS_SET;
	command.voters_set = &set;
	return fixture_apply(fixture, 1, 101, &command);
}

static int bench_voters(struct fixture *fixture, const uint32_t *nodes, size_t n)
{
	struct voters present;

	state_voters(fixture->state, &present);
	return bench_voters_after(fixture, present.index, nodes, n);
}

static int try(struct fixture *fixture, Wire__Command *command, const char *text)
{
	int code = fixture_apply(fixture, 1, 101, command);

	const char *said = said_words(fixture->text);

	if (!strstr(said, text))
		fprintf(stderr, "verdict: '%s', not '%s'\n", said, text);
	CU_ASSERT_PTR_NOT_NULL(strstr(said, text));
	return code;
}

/* One without a vote: an administrator says so, then the leader. */
static int remove_at_last(struct fixture *fixture, const char *name)
{
	CU_ASSERT_EQUAL(try(fixture, removing(name), "is removed in a moment"), 0);
	CU_ASSERT_PTR_NOT_NULL(state_node_named(fixture->state, name));
	return try(fixture, removing(name), "");
}

/* By another machine, which is called name. */
static Wire__Command *replacing(const char *old, const char *name, const char *address)
{
	Wire__Command *command = adding(name, address, 0);

	command->node_add->replaces = (char *)old;
	return command;
}

static void test_add(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(try(fixture, adding("n 4", "10.0.0.4", 0), "no name for a node"), INVALID);
	CU_ASSERT_EQUAL(try(fixture, adding("n4", "10.0.0.4/24", 0), "no address"), INVALID);
	CU_ASSERT_EQUAL(try(fixture, adding("n4", "300.1.2.3", 0), "no address"), INVALID);
	CU_ASSERT_EQUAL(try(fixture, adding("n3", "10.0.0.4", 0), "a node n3 already"), EXISTS);
	CU_ASSERT_EQUAL(try(fixture, adding("n4", "10.0.0.4", 2), "n2 has the id 2"), EXISTS);
	CU_ASSERT_EQUAL(try(fixture, adding("n4", "10.0.0.4", 65), "from 1 to 64"), LIMIT);
	CU_ASSERT_EQUAL(state_count(fixture->state, WIRE__TABLE__TABLE_NODE), 3);
	CU_ASSERT_EQUAL(try(fixture, adding("n4", "10.0.0.4", 0), "n4 is added with id 4"), 0);
	CU_ASSERT_EQUAL(try(fixture, adding("n5", "10.0.0.4", 0), "n4 has the address"), EXISTS);
	CU_ASSERT_EQUAL(try(fixture, adding("n9", "10.0.0.9", 9), "n9 is added with id 9"), 0);
	CU_ASSERT_EQUAL(try(fixture, adding("n5", "10.0.0.5", 0), "n5 is added with id 5"), 0);
	CU_ASSERT_EQUAL(state_node(fixture->state, 9)->state, WIRE__NODE__STATE__NEW);
	CU_ASSERT_STRING_EQUAL(state_node(fixture->state, 5)->address, "10.0.0.5");
	CU_ASSERT_EQUAL(try(fixture, setting("n5", "address", "10.0.0.400"), "no address"),
			INVALID);
	CU_ASSERT_EQUAL(try(fixture, setting("n5", "address", "127.0.0.1"), "is a loopback"),
			INVALID);
	CU_ASSERT_EQUAL(try(fixture, setting("n5", "address", "::"), "of no machine"), INVALID);
	CU_ASSERT_EQUAL(try(fixture, adding("n6", "255.255.255.255", 0), "broadcast"), INVALID);
	CU_ASSERT_EQUAL(try(fixture, setting("n5", "address", "::ffff:10.0.0.4"),
			    "n4 has the address 10.0.0.4"),
			EXISTS);
	CU_ASSERT_EQUAL(try(fixture, setting("n5", "address", "10.0.0.4"), "n4 has the address"),
			EXISTS);
	CU_ASSERT_EQUAL(try(fixture, setting("n5", "address", "10.0.0.5"), ""), 0);
	CU_ASSERT_EQUAL(try(fixture, setting("n5", "address", "n5.example"), ""), 0);
	CU_ASSERT_STRING_EQUAL(state_node(fixture->state, 5)->address, "n5.example");
	CU_ASSERT_FALSE(state_voter(fixture->state, 5));
	fixture_free(fixture);
}

/* VM a runs on n2, the device "bmc" is for it, and all three are voters. */
static void test_remove_refused(void)
{
	struct fixture *fixture = fixture_new();
	uint32_t n3[] = { 3 };
	Wire__Vm *vm;
	struct update update;

	CU_ASSERT_EQUAL(try(fixture, removing("n7"), "there is no node 'n7'"), NO_SUCH);
	CU_ASSERT_EQUAL(try(fixture, removing("n2"), "up and takes VMs"), WRONG_STATE);
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, setting("n2", "placement", "no")), 0);
	CU_ASSERT_EQUAL(try(fixture, removing("n2"), "VM a is there or may be: move it"),
			WRONG_STATE);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(try(fixture, removing("n2"), "VM a may run there: the node must come back"),
			WRONG_STATE);
	fixture_report_node(fixture, 2, 202, "second boot");
	CU_ASSERT_EQUAL(try(fixture, removing("n2"), "fence device bmc is for it"), WRONG_STATE);

	/* A VM names its nodes. */
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, setting("n3", "placement", "no")), 0);
	vm = record_copy(&fixture_vm(fixture)->base);
	record_nodes(&vm->n_possible_owners, &vm->possible_owners, n3, 1);
	update_init(&update);
	state_put(fixture->state, WIRE__TABLE__TABLE_VM, vm->id, &vm->base, &update);
	CU_ASSERT_EQUAL(try(fixture, removing("n3"), "VM a names it among its owners"),
			WRONG_STATE);
	record_nodes(&vm->n_possible_owners, &vm->possible_owners, NULL, 0);
	record_nodes(&vm->n_preferred_owners, &vm->preferred_owners, n3, 1);
	state_put(fixture->state, WIRE__TABLE__TABLE_VM, vm->id, &vm->base, &update);
	CU_ASSERT_EQUAL(try(fixture, removing("n3"), "VM a prefers it"), WRONG_STATE);
	record_nodes(&vm->n_preferred_owners, &vm->preferred_owners, NULL, 0);
	vm->look = fixture->index;
	vm->looked = 0;
	state_put(fixture->state, WIRE__TABLE__TABLE_VM, vm->id, &vm->base, &update);
	CU_ASSERT_EQUAL(try(fixture, removing("n3"), "was not looked for yet"), WRONG_STATE);
	CU_ASSERT_EQUAL(try(fixture, setting("n3", "witness", "yes"), "cannot become a witness"),
			WRONG_STATE);
	CU_ASSERT_FALSE(state_node(fixture->state, 3)->witness);

	/* An unmanaged VM may run there, and no later check would find it. */
	vm->look = 0;
	vm->unmanaged = true;
	state_put(fixture->state, WIRE__TABLE__TABLE_VM, vm->id, &vm->base, &update);
	CU_ASSERT_EQUAL(try(fixture, removing("n3"), "VM a is managed=no and may run there"),
			WRONG_STATE);
	CU_ASSERT_EQUAL(try(fixture, setting("n3", "witness", "yes"), "VM a is managed=no"),
			WRONG_STATE);
	CU_ASSERT_EQUAL(try(fixture, adding("n4", "10.0.0.4", 0), "with id 4"), 0);
	/* The leader may not have heard yet that another one is leaving, too. */
	CU_ASSERT_EQUAL(try(fixture, adding("n5", "10.0.0.5", 0), "with id 5"), 0);
	CU_ASSERT_EQUAL(try(fixture, removing("n5"), "is removed in a moment"), 0);
	CU_ASSERT_EQUAL(remove_at_last(fixture, "n4"), 0);
	CU_ASSERT_PTR_NOT_NULL(state_node(fixture->state, 5));
	CU_ASSERT_EQUAL(try(fixture, removing("n5"), ""), 0);
	update_reset(&update);
	record_free(vm);
	CU_ASSERT_EQUAL(state_count(fixture->state, WIRE__TABLE__TABLE_NODE), 3);
	CU_ASSERT_STRING_EQUAL(state_node(fixture->state, 3)->leaving, "");
	fixture_free(fixture);
}

/* A voter is removed by the change that takes its vote; unless it is needed again by then. */
static void test_remove_voter(void)
{
	static const uint32_t others[] = { 1, 2 };

	for (unsigned called_off = 0; called_off < 3; called_off++) {
		struct fixture *fixture = fixture_new();

		fixture_apply(fixture, 1, 101, setting("n3", "placement", "no"));
		CU_ASSERT_EQUAL(try(fixture, removing("n3"), "n3 is a voter"), 0);
		CU_ASSERT_EQUAL(try(fixture, removing("n3"), "n3 is a voter"), 0);
		CU_ASSERT_STRING_NOT_EQUAL(state_node(fixture->state, 3)->leaving, "");
		if (called_off == 1)
			fixture_apply(fixture, 1, 101, setting("n3", "placement", "yes"));
		if (called_off == 2)
			fixture_add_fence(fixture, "bmc3", 3);
		CU_ASSERT_EQUAL(bench_voters(fixture, others, 2), 0);
		CU_ASSERT_FALSE(state_voter(fixture->state, 3));
		CU_ASSERT_EQUAL(state_node(fixture->state, 3) == NULL, called_off == 0);
		CU_ASSERT_EQUAL(said_events(fixture->state, SAID(MSG_NODE_REMOVED)) > 0,
				called_off == 0);
		CU_ASSERT_EQUAL(said_events(fixture->state, SAID(MSG_NODE_REMOVAL_CANCELLED)) > 0,
				called_off == 1);
		CU_ASSERT_EQUAL(said_events(fixture->state,
					    SAID(MSG_NODE_NOT_REMOVED, "why", MSG_NODE_HAS_DEVICE,
						 "node=n3", "device=bmc3")) > 0,
				called_off == 2);
		fixture_free(fixture);
	}
}

/* When its removal was asked for, a change that makes it a voter was on its way. */
static void test_remove_chosen(void)
{
	static const uint32_t others[] = { 1, 2 }, chosen[] = { 3 };
	struct fixture *fixture = fixture_new();

	bench_voters(fixture, others, 2);
	fixture_apply(fixture, 1, 101, setting("n3", "placement", "no"));
	CU_ASSERT_EQUAL(try(fixture, removing("n3"), "is removed in a moment"), 0);
	CU_ASSERT_EQUAL(bench_voters(fixture, chosen, 1), 0);
	CU_ASSERT_EQUAL(try(fixture, removing("n3"), "n3 is a voter"), 0);
	CU_ASSERT_PTR_NOT_NULL(state_node(fixture->state, 3));
	bench_voters(fixture, others, 2);
	CU_ASSERT_PTR_NULL(state_node(fixture->state, 3));
	fixture_free(fixture);
}

static void report_with_disk(struct fixture *fixture, uint32_t node, uint64_t disk)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeReport report = WIRE__NODE_REPORT__INIT;

	report.kernel_boot_id = (char *)"another";
	report.disk_id = disk;
	command.body_case = WIRE__COMMAND__BODY_NODE_REPORT;
	command.node_report = &report;
	fixture_apply(fixture, node, 900 + node, &command);
}

/* Its name was known when that was asked for: by now its id may be another node's. */
static void test_vm_of_removed_node(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmAdd add = WIRE__VM_ADD__INIT;
	Wire__Vm vm = *fixture_vm(fixture);
	uint32_t nodes[] = { 1, 9 };

	add.vm = &vm;
	command.body_case = WIRE__COMMAND__BODY_VM_ADD;
	command.vm_add = &add;
	vm.name = (char *)"b";
	vm.uuid = (char *)"00000000-0000-4000-8000-00000000000b";
	for (unsigned preferred = 0; preferred < 2; preferred++) {
		vm.possible_owners = vm.preferred_owners = nodes;
		vm.n_possible_owners = preferred ? 0 : 2;
		vm.n_preferred_owners = preferred ? 2 : 0;
		CU_ASSERT_EQUAL(try(fixture, &command, "there is no node 9 any more"), NO_SUCH);
		CU_ASSERT_PTR_NULL(state_vm_named(fixture->state, "b"));
	}
	vm.n_preferred_owners = 1;
	CU_ASSERT_EQUAL(try(fixture, &command, ""), 0);
	CU_ASSERT_PTR_NOT_NULL(state_vm_named(fixture->state, "b"));
	fixture_free(fixture);
}

/* By a change that others have overtaken no replica counts: it must not be on record either. */
static void test_change_too_late(void)
{
	static const uint32_t others[] = { 1, 2 }, late[] = { 3 };
	struct fixture *fixture = fixture_new();
	struct voters before, voters;

	state_voters(fixture->state, &before);
	CU_ASSERT_EQUAL(bench_voters(fixture, others, 2), 0);
	CU_ASSERT_EQUAL(bench_voters_after(fixture, before.index, late, 1), STALE);
	state_voters(fixture->state, &voters);
	CU_ASSERT_EQUAL(voters.n, 2);
	CU_ASSERT_FALSE(state_voter(fixture->state, 3));
	fixture_free(fixture);
}

/* A VM's absence from a node says nothing about another node that gets the id. */
static void test_looks_of_removed_node(void)
{
	static const uint32_t others[] = { 1, 2 };
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "no"), 0);
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "yes"), 0);
	CU_ASSERT_EQUAL(fixture_look(fixture, 3), 0);
	CU_ASSERT_FALSE(location_check_missing(fixture->state, fixture_vm(fixture)) &
			vm_phase_bit(3));
	bench_voters(fixture, others, 2);
	fixture_apply(fixture, 1, 101, setting("n3", "placement", "no"));
	CU_ASSERT_EQUAL(remove_at_last(fixture, "n3"), 0);
	CU_ASSERT_EQUAL(try(fixture, adding("n5", "10.0.0.5", 3), "with id 3"), 0);
	CU_ASSERT(location_check_missing(fixture->state, fixture_vm(fixture)) & vm_phase_bit(3));
	fixture_free(fixture);
}

/* From feature level 2 on, records have the number of what is said, and no words. */
static void test_messages(void)
{
	struct fixture *fixture = fixture_new();
	Wire__Cluster *cluster = record_copy(&state_cluster(fixture->state)->base);
	const Wire__Event *event;
	struct update update;

	cluster->feature_level = FEATURE_MESSAGES;
	update_init(&update);
	state_put(fixture->state, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster->base, &update);
	update_reset(&update);
	record_free(cluster);
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, adding("n3", "10.0.0.4", 0)), EXISTS);
	CU_ASSERT_TRUE(said_is(fixture->text, MSG_NODE_EXISTS, "node=n3"));
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, adding("n4", "10.0.0.4", 0)), 0);
	event = state_at(fixture->state, WIRE__TABLE__TABLE_EVENT,
			 state_count(fixture->state, WIRE__TABLE__TABLE_EVENT) - 1);
	CU_ASSERT_TRUE(said_is(event->text, MSG_NODE_ADDED, "id=4 address=10.0.0.4"));
	CU_ASSERT_PTR_NULL(strstr(event->text, "added"));
	fixture_free(fixture);
}

/* Nor did the other one write the disks of a VM that ran there. */
static void test_disks_of_removed_node(void)
{
	static const uint32_t others[] = { 1, 2 };
	struct fixture *fixture = fixture_new();
	Wire__Cluster *cluster = record_copy(&state_cluster(fixture->state)->base);
	Wire__Vm *vm = record_copy(&fixture_vm(fixture)->base);
	struct update update;

	cluster->feature_level = FEATURE_RAN_ON;
	vm->ran_on = 3;
	record_text(&vm->chain_last, "0123456789abcdef");
	update_init(&update);
	state_put(fixture->state, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster->base, &update);
	state_put(fixture->state, WIRE__TABLE__TABLE_VM, vm->id, &vm->base, &update);
	update_reset(&update);
	record_free(cluster);
	record_free(vm);
	CU_ASSERT_EQUAL(host_resource_ran_on(fixture->state, fixture_vm(fixture)), 3);
	bench_voters(fixture, others, 2);
	fixture_apply(fixture, 1, 101, setting("n3", "placement", "no"));
	CU_ASSERT_EQUAL(remove_at_last(fixture, "n3"), 0);
	CU_ASSERT_EQUAL(try(fixture, adding("n5", "10.0.0.5", 3), "with id 3"), 0);
	/* Nor is it the node of the last start, n2. */
	CU_ASSERT_EQUAL(fixture_vm(fixture)->last_node, 2);
	CU_ASSERT_EQUAL(host_resource_ran_on(fixture->state, fixture_vm(fixture)), 0);
	fixture_free(fixture);
}

/* VM a prefers n3. VM b has never been started, so no node looks for it. */
static void check_new_vm_at(uint32_t level)
{
	bool is_new = level >= FEATURE_STOPPED_BINDS;
	struct fixture *fixture = fixture_new();
	Wire__Cluster *cluster = record_copy(&state_cluster(fixture->state)->base);
	Wire__Vm *vm = record_copy(&fixture_vm(fixture)->base), b = WIRE__VM__INIT;
	Wire__VmAccept accept = WIRE__VM_ACCEPT__INIT;
	Wire__Command command = WIRE__COMMAND__INIT;
	uint32_t n3[] = { 3 };
	struct update update;

	cluster->feature_level = level;
	record_nodes(&vm->n_preferred_owners, &vm->preferred_owners, n3, 1);
	b.id = b.look = fixture->index;
	b.name = accept.name = (char *)"b";
	b.uuid = (char *)"00000000-0000-4000-8000-0000000000bb";
	b.essence = vm->essence;
	update_init(&update);
	state_put(fixture->state, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster->base, &update);
	state_put(fixture->state, WIRE__TABLE__TABLE_VM, vm->id, &vm->base, &update);
	state_put(fixture->state, WIRE__TABLE__TABLE_VM, b.id, &b.base, &update);
	update_reset(&update);
	record_free(cluster);
	record_free(vm);
	fixture_apply(fixture, 1, 101, setting("n3", "placement", "no"));
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, removing("n3")), WRONG_STATE);
	CU_ASSERT(said_has(fixture->text, SAID(MSG_NODE_VM_PREFERS)));
	CU_ASSERT_EQUAL(said_has(fixture->text, SAID(MSG_NODE_VMS_MORE)), !is_new);

	command.body_case = WIRE__COMMAND__BODY_VM_ACCEPT;
	command.vm_accept = &accept;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), WRONG_STATE);
	accept.what = WIRE__VM_ACCEPT__WHAT__NOT_RUNNING;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), is_new ? 0 : WRONG_STATE);
	CU_ASSERT_EQUAL(!location_check_missing(fixture->state, state_vm(fixture->state, b.id)),
			is_new);
	fixture_free(fixture);
}

static void test_remove_beside_new_vm(void)
{
	check_new_vm_at(FEATURE_SECOND);
	check_new_vm_at(FEATURE_STOPPED_BINDS);
}

/* A node that gets the id of a removed one does not inherit its disk. */
static void test_id_again(void)
{
	static const uint32_t others[] = { 1, 2 };
	struct fixture *fixture = fixture_new();

	report_with_disk(fixture, 3, 77);
	bench_voters(fixture, others, 2);
	fixture_apply(fixture, 1, 101, setting("n3", "placement", "no"));
	CU_ASSERT_EQUAL(remove_at_last(fixture, "n3"), 0);
	CU_ASSERT_PTR_NULL(state_node(fixture->state, 3));
	CU_ASSERT_PTR_NOT_NULL_FATAL(state_node_gone(fixture->state, 3, 77));
	CU_ASSERT_STRING_EQUAL(state_node_gone(fixture->state, 3, 77)->name, "n3");
	CU_ASSERT_PTR_NULL(state_node_gone(fixture->state, 3, 78));
	CU_ASSERT_EQUAL(try(fixture, adding("n4", "10.0.0.4", 0), "with id 4"), 0);
	CU_ASSERT_EQUAL(try(fixture, adding("n5", "10.0.0.5", 3), "with id 3"), 0);
	report_with_disk(fixture, 3, 77);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(fixture->text), "store of n3, which was removed"));
	CU_ASSERT_EQUAL(state_node(fixture->state, 3)->state, WIRE__NODE__STATE__NEW);
	report_with_disk(fixture, 3, 78);
	CU_ASSERT_EQUAL(state_node(fixture->state, 3)->state, WIRE__NODE__STATE__UP);
	fixture_free(fixture);
}

/* A voter that took part keeps the disk it did so with, whatever it comes with later. */
static void test_voter_disk(void)
{
	static const uint32_t all[] = { 1, 2, 3 };
	struct fixture *fixture = fixture_new();
	struct voters voters;

	report_with_disk(fixture, 3, 78);
	state_voters(fixture->state, &voters);
	CU_ASSERT_EQUAL(voters.disks[2], 3);
	CU_ASSERT_EQUAL(state_node(fixture->state, 3)->disk_id, 78);
	CU_ASSERT_EQUAL(bench_voters(fixture, all, 3), 0);
	state_voters(fixture->state, &voters);
	CU_ASSERT_EQUAL(voters.disks[2], 13);
	CU_ASSERT_EQUAL(voters.index, fixture->index);
	fixture_free(fixture);
}

/* A node was chosen to start a VM, and is a witness before the log says so. */
static void test_witness_chosen(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, WIRE__VM_REPORT__WHAT__ABSENT), 0);
	CU_ASSERT_EQUAL(try(fixture, setting("n3", "witness", "yes"), ""), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 3), STALE);
	CU_ASSERT_EQUAL(vm_holders(fixture_vm(fixture)), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 1), 0);
	fixture_free(fixture);
}

static void test_replace_refused(void)
{
	struct fixture *fixture = fixture_new();

	CU_ASSERT_EQUAL(try(fixture, setting("n3", "address", "10.0.0.3"), ""), 0);
	CU_ASSERT_EQUAL(try(fixture, replacing("n7", "n7", "10.0.0.9"), "no node 'n7' to take"),
			NO_SUCH);
	CU_ASSERT_EQUAL(try(fixture, replacing("n2", "n2", "10.0.0.9"), "n2 is still there"),
			WRONG_STATE);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(try(fixture, replacing("n2", "n2", "10.0.0.9"),
			    "n2 is lost, and not proven off: your word is enough once"),
			WRONG_STATE);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 2), true), 0);
	CU_ASSERT_EQUAL(try(fixture, replacing("n2", "n3", "10.0.0.9"), "a node n3 already"),
			EXISTS);
	CU_ASSERT_EQUAL(try(fixture, replacing("n2", "n2", "10.0.0.3"), "n3 has the address"),
			EXISTS);
	CU_ASSERT_EQUAL(state_count(fixture->state, WIRE__TABLE__TABLE_NODE), 3);
	CU_ASSERT_FALSE(state_node(fixture->state, 2)->replaced);
	CU_ASSERT_STRING_EQUAL(state_node(fixture->state, 2)->leaving, "");
	fixture_free(fixture);
}

/* n2 is off, and VM a and volume v are for it. */
static struct fixture *begin_with_n2_off(void)
{
	struct fixture *fixture = fixture_new();
	const uint32_t owners[] = { 2, 3 }, nodes[] = { 2, 3 };
	Wire__Volume *volume;
	struct update update;
	Wire__Vm *vm;

	CU_ASSERT_EQUAL(fixture_add_volume(fixture, "v", "/v"), 0);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 2, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 2), true), 0);
	CU_ASSERT_EQUAL(try(fixture, setting("n2", "domain", "rack2"), ""), 0);
	CU_ASSERT_EQUAL(try(fixture, setting("n2", "address", "10.0.0.2"), ""), 0);
	update_init(&update);
	vm = record_copy(&fixture_vm(fixture)->base);
	record_nodes(&vm->n_possible_owners, &vm->possible_owners, owners, 2);
	record_nodes(&vm->n_preferred_owners, &vm->preferred_owners, owners, 1);
	vm->no_ha = true;
	vm->last_node = 2;
	state_put(fixture->state, WIRE__TABLE__TABLE_VM, vm->id, &vm->base, &update);
	record_free(vm);
	volume = record_copy(state_at(fixture->state, WIRE__TABLE__TABLE_VOLUME, 0));
	record_nodes(&volume->n_nodes, &volume->nodes, nodes, 2);
	state_put(fixture->state, WIRE__TABLE__TABLE_VOLUME, volume->id, &volume->base, &update);
	record_free(volume);
	update_reset(&update);
	return fixture;
}

/* The old machine's configuration passes to the new one; the old one's reports no longer count. */
static void test_replace(void)
{
	static const uint32_t others[] = { 1, 3 };
	struct fixture *fixture = begin_with_n2_off();
	const Wire__FenceTarget *target;
	const Wire__Volume *volume;
	const Wire__Fence *fence;
	const Wire__Node *node;

	CU_ASSERT_EQUAL(try(fixture, replacing("n2", "n2", "10.0.0.2"), "n2 is added with id 4"),
			0);
	node = state_node_named(fixture->state, "n2");
	CU_ASSERT_PTR_NOT_NULL_FATAL(node);
	CU_ASSERT_EQUAL(node->id, 4);
	CU_ASSERT_EQUAL(node->state, WIRE__NODE__STATE__NEW);
	CU_ASSERT_STRING_EQUAL(node->failure_domain, "rack2");
	CU_ASSERT_EQUAL(fixture_vm(fixture)->possible_owners[0], 4);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->possible_owners[1], 3);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->preferred_owners[0], 4);
	CU_ASSERT_EQUAL(fixture_vm(fixture)->last_node, 4);
	volume = state_at(fixture->state, WIRE__TABLE__TABLE_VOLUME, 0);
	CU_ASSERT_EQUAL(volume->n_nodes, 2);
	CU_ASSERT_EQUAL(volume->nodes[0], 3);
	CU_ASSERT_EQUAL(volume->nodes[1], 4);
	/* It has proven the old one off: of the new one it has yet to show what it switches. */
	fence = state_fence_named(fixture->state, "bmc");
	target = fence->targets[0];
	CU_ASSERT_EQUAL(target->node, 4);
	CU_ASSERT_FALSE(fence_is_tested(fence, 4));
	CU_ASSERT_PTR_NULL(node_device(fixture->state, 2));

	node = state_node(fixture->state, 2);
	CU_ASSERT_STRING_EQUAL(node->name, "n2-old");
	CU_ASSERT_TRUE(node->replaced);
	report_with_disk(fixture, 2, 12);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(said_words(fixture->text), "another machine has taken the place"));
	CU_ASSERT_EQUAL(state_node(fixture->state, 2)->state, WIRE__NODE__STATE__OFF);
	CU_ASSERT_EQUAL(try(fixture, replacing("n2-old", "n9", "10.0.0.9"), "has the place of"),
			WRONG_STATE);

	/* The new machine was broken, too: it never came. */
	CU_ASSERT_EQUAL(try(fixture, replacing("n2", "n2", "10.0.0.9"), "n2 is added with id 5"),
			0);
	CU_ASSERT_STRING_EQUAL(state_node(fixture->state, 4)->name, "n2-old2");
	CU_ASSERT_EQUAL(fixture_vm(fixture)->preferred_owners[0], 5);

	/* It goes with its vote, and nothing binds it. */
	CU_ASSERT_EQUAL(bench_voters(fixture, others, 2), 0);
	CU_ASSERT_PTR_NULL(state_node(fixture->state, 2));
	CU_ASSERT_PTR_NULL(state_node(fixture->state, 4));
	CU_ASSERT_PTR_NOT_NULL(state_node(fixture->state, 5));
	fixture_free(fixture);
}

/* With fence.after=on the old machine runs again, and so may guests that libvirt starts at boot. */
static void test_replaced_is_off(void)
{
	struct fixture *fixture = begin_with_n2_off();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceBegin begin = WIRE__FENCE_BEGIN__INIT;
	Wire__NodeDead dead = WIRE__NODE_DEAD__INIT;

	begin.node = 2;
	begin.incarnation = dead.incarnation = state_node(fixture->state, 2)->incarnation;
	begin.device = state_fence_named(fixture->state, "bmc")->id;
	begin.executor = 1;
	begin.on = true;
	command.body_case = WIRE__COMMAND__BODY_FENCE_BEGIN;
	command.fence_begin = &begin;
	fixture->passed_ms += 15000;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	fixture->passed_ms += 60000;
	CU_ASSERT_EQUAL(try(fixture, replacing("n2", "n2", "10.0.0.2"), "n2 was switched on again"),
			WRONG_STATE);

	dead.name = (char *)"n2";
	command.body_case = WIRE__COMMAND__BODY_NODE_DEAD;
	command.node_dead = &dead;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	CU_ASSERT_EQUAL(try(fixture, replacing("n2", "n2", "10.0.0.2"), "with id 4"), 0);
	fixture_free(fixture);
}

/*
 * "on" and "off" are what the device "bmc" answers when it is asked for the node. seen: an
 * administrator has checked which machine it switches.
 */
static void test_device(struct fixture *fixture, uint32_t node, const char *answer, bool seen)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceTest test = WIRE__FENCE_TEST__INIT;
	Wire__FenceResult result = WIRE__FENCE_RESULT__INIT;
	const Wire__Operation *op;

	test.name = (char *)"bmc";
	test.node = node;
	test.seen = seen;
	command.body_case = WIRE__COMMAND__BODY_FENCE_TEST;
	command.fence_test = &test;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	op = state_at(fixture->state, WIRE__TABLE__TABLE_OPERATION,
		      state_count(fixture->state, WIRE__TABLE__TABLE_OPERATION) - 1);
	result.op = op->id;
	result.ok = true;
	result.off = strcmp(answer, "off") == 0;
	result.text = (char *)answer;
	command.body_case = WIRE__COMMAND__BODY_FENCE_RESULT;
	command.fence_result = &result;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
}

/* The old machine's BMC lives on, and says off for ever: no proof that the new one is dead. */
static void test_inherited_device(void)
{
	struct fixture *fixture = begin_with_n2_off();
	const Wire__Fence *fence;

	CU_ASSERT_EQUAL(try(fixture, replacing("n2", "n2", "10.0.0.2"), "with id 4"), 0);
	report_with_disk(fixture, 4, 14);
	CU_ASSERT_EQUAL(state_node(fixture->state, 4)->state, WIRE__NODE__STATE__UP);
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 4, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 4, false), STALE);
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 4, true), STALE);

	/* While it is away no test can tell which machine that is. */
	test_device(fixture, 4, "off", true);
	fence = state_fence_named(fixture->state, "bmc");
	CU_ASSERT_PTR_NOT_NULL(strstr(fence->test_result, "it was for the machine before n2"));
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 4, true), STALE);
	CU_ASSERT_EQUAL(state_node(fixture->state, 4)->state, WIRE__NODE__STATE__LOST);

	/* The old machine was switched on again: the answer may be of that one. */
	report_with_disk(fixture, 4, 14);
	test_device(fixture, 4, "on", false);
	fence = state_fence_named(fixture->state, "bmc");
	CU_ASSERT_PTR_NOT_NULL(strstr(fence->test_result, "it was for the machine before n2"));
	CU_ASSERT_FALSE(fence_is_tested(fence, 4));
	test_device(fixture, 4, "off", true);
	fence = state_fence_named(fixture->state, "bmc");
	CU_ASSERT_PTR_NOT_NULL(strstr(fence->test_result, "it called n2 off while that was up"));
	test_device(fixture, 4, "on", false);
	CU_ASSERT_FALSE(fence_is_tested(state_fence_named(fixture->state, "bmc"), 4));
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 4, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 4, false), STALE);
	CU_ASSERT_EQUAL(fixture_try_fence(fixture, 4, true), STALE);

	report_with_disk(fixture, 4, 14);
	test_device(fixture, 4, "on", true);
	CU_ASSERT_TRUE(fence_is_tested(state_fence_named(fixture->state, "bmc"), 4));
	CU_ASSERT_EQUAL(fixture_verdict(fixture, 4, WIRE__NODE__STATE__LOST), 0);
	CU_ASSERT_EQUAL(fixture_end_fence(fixture, fixture_begin_fence(fixture, 4), true), 0);
	CU_ASSERT_EQUAL(state_node(fixture->state, 4)->state, WIRE__NODE__STATE__OFF);
	fixture_free(fixture);
}

/* Nothing waits for the old machine: it is no node any more, and nothing makes it one again. */
static void test_replaced_is_gone(void)
{
	static const uint32_t others[] = { 1, 3 };
	struct fixture *fixture = begin_with_n2_off();
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeResume resume = WIRE__NODE_RESUME__INIT;
	Wire__VmSet set = WIRE__VM_SET__INIT;
	Wire__Param prefer = WIRE__PARAM__INIT, *changes = &prefer;

	CU_ASSERT_EQUAL(try(fixture, replacing("n2", "n2", "10.0.0.2"), "with id 4"), 0);
	/* A VM that may run anywhere is to be looked for. */
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "no"), 0);
	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "yes"), 0);
	CU_ASSERT_EQUAL(location_check_missing(fixture->state, fixture_vm(fixture)), 1 | 4 | 8);

	resume.name = set.name = (char *)"n2-old";
	command.body_case = WIRE__COMMAND__BODY_NODE_RESUME;
	command.node_resume = &resume;
	CU_ASSERT_EQUAL(try(fixture, &command, "another machine has the place of n2-old"),
			WRONG_STATE);
	CU_ASSERT_EQUAL(try(fixture, setting("n2-old", "placement", "yes"), "has the place of"),
			WRONG_STATE);
	set.name = (char *)"a";
	set.changes = &changes;
	set.n_changes = 1;
	prefer.key = (char *)"prefer";
	prefer.value = (char *)"n2-old";
	command.body_case = WIRE__COMMAND__BODY_VM_SET;
	command.vm_set = &set;
	CU_ASSERT_EQUAL(try(fixture, &command, "there is no node 'n2-old'"), NO_SUCH);

	CU_ASSERT_EQUAL(fixture_set_managed(fixture, "no"), 0);
	CU_ASSERT_EQUAL(bench_voters(fixture, others, 2), 0);
	CU_ASSERT_PTR_NULL(state_node(fixture->state, 2));
	fixture_free(fixture);
}

/* ---------------------------------------------------------------- whole cores */

enum { DEAD_MS = 600000 };

static uint64_t voters_on(struct world *world, unsigned node)
{
	struct voters voters;

	state_voters(core_state(world_core(world, node)), &voters);
	return voters_nodes(&voters);
}

static uint64_t voter_disk(struct world *world, unsigned node, unsigned voter)
{
	struct voters voters;

	state_voters(core_state(world_core(world, node)), &voters);
	for (size_t i = 0; i < voters.n; i++)
		if (voters.nodes[i] == voter)
			return voters.disks[i];
	return 0;
}

static const char *outside(struct world *world, unsigned node)
{
	struct core_standing standing;

	core_standing(world_core(world, node), &standing);
	return said_words(standing.outside ? standing.outside : "");
}

static void free_of_fence(struct world *world, const char *name)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceRemove remove = WIRE__FENCE_REMOVE__INIT;

	remove.name = (char *)name;
	command.body_case = WIRE__COMMAND__BODY_FENCE_REMOVE;
	command.fence_remove = &remove;
	CU_ASSERT_STRING_EQUAL(world_ask(world, 2, &command), "");
}

/* n1 votes and leads; n4 takes its place. Then n1 is another machine. */
static void test_replace_voter(void)
{
	struct world *world = world_new(4);
	struct core_standing standing;

	CU_ASSERT_EQUAL(voters_on(world, 2), 7);
	/* n1 would hand its vote to an undrained n4 before its removal. */
	CU_ASSERT_STRING_EQUAL(world_ask(world, 2, setting("n4", "placement", "no")), "");
	CU_ASSERT_STRING_EQUAL(world_ask(world, 2, setting("n1", "placement", "no")), "");
	CU_ASSERT_STRING_EQUAL(world_add_vm(world, "web1", 64), "");
	free_of_fence(world, "bmc-n1");
	CU_ASSERT_PTR_NOT_NULL(strstr(world_ask(world, 2, removing("n1")),
				      "VM web1 may run there already and was not looked for yet"));
	world_settle(world, 5000);
	CU_ASSERT_PTR_NOT_NULL(strstr(world_ask(world, 2, removing("n1")), "n1 is a voter"));
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(voters_on(world, 2), 14);
	CU_ASSERT_PTR_NULL(state_node(core_state(world_core(world, 2)), 1));
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VOTERS_REPLACED, "node=n4", "old=n1", "why",
				     MSG_VOTERS_OLD_LEAVES),
			1);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_NODE_REMOVED, "who=admin"), 1);
	CU_ASSERT_STRING_EQUAL(world_ask(world, 2, setting("n4", "placement", "yes")), "");

	/* It does nothing any more, whether it stays or comes back, and says so. */
	for (unsigned back = 0; back < 2; back++) {
		CU_ASSERT_PTR_NOT_NULL(strstr(outside(world, 1), "was removed from the cluster by "
								 "admin, as n1"));
		core_standing(world_core(world, 1), &standing);
		CU_ASSERT_STRING_EQUAL(standing.name, "n1");
		CU_ASSERT_STRING_EQUAL(outside(world, 2), "");
		CU_ASSERT_PTR_NOT_NULL(
			strstr(world_ask(world, 1, setting("n2", "placement", "no")),
			       "nothing was changed: this node was removed"));
		world_kill_daemon(world, 1);
		world_settle(world, 5000);
		world_start_daemon(world, 1);
		world_settle(world, 5000);
	}
	world_settle(world, 5000);
	CU_ASSERT_TRUE(world_runs(world, "web1") >= 2);

	/* With one of three voters it is no majority, as it would have been before. */
	world_fence_fails(world, "no power switch");
	world_split(world, 1 | 2);
	world_settle(world, 5000);
	core_standing(world_core(world, 1), &standing);
	CU_ASSERT_FALSE(standing.open);
	core_standing(world_core(world, 2), &standing);
	CU_ASSERT_FALSE(standing.open);
	CU_ASSERT_PTR_NOT_NULL_FATAL(standing.why_not);
	CU_ASSERT_STRING_EQUAL(said_words(standing.why_not),
			       "no quorum: of the voters n2, n3 and n4, only "
			       "n2 is here");
	core_standing(world_core(world, 3), &standing);
	CU_ASSERT_TRUE(standing.open);
	world_split(world, 0);
	world_settle(world, 5000);

	world_kill_daemon(world, 1);
	world_new_disk(world, 1);
	world_start_daemon(world, 1);
	world_settle(world, 5000);
	CU_ASSERT_PTR_NOT_NULL(strstr(outside(world, 1), "clusterctl node add NAME --id 1 "
							 "--address IP"));
	world_kill_daemon(world, 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(world_ask(world, 3, adding("new", "10.0.0.9", 1)),
				      "new is added with id 1"));
	world_start_daemon(world, 1);
	world_settle(world, 20000);
	CU_ASSERT_STRING_EQUAL(outside(world, 1), "");
	CU_ASSERT_EQUAL(state_node(core_state(world_core(world, 3)), 1)->state,
			WIRE__NODE__STATE__UP);
	CU_ASSERT_EQUAL(voters_on(world, 3), 14);
	world_free(world);
}

/* The machine of a removed node is there still when its id is another one's. */
static void test_store_of_a_removed_node(void)
{
	struct world *world = world_new(4);
	const struct state *state = core_state(world_core(world, 2));
	uint64_t index;

	free_of_fence(world, "bmc-n4");
	CU_ASSERT_STRING_EQUAL(world_ask(world, 2, setting("n4", "placement", "no")), "");
	CU_ASSERT_STRING_EQUAL(world_ask(world, 2, removing("n4")), "n4 is removed in a moment");
	world_settle(world, 1000);
	CU_ASSERT_PTR_NULL(state_node(state, 4));
	CU_ASSERT_PTR_NOT_NULL(strstr(world_ask(world, 2, adding("new", "10.0.0.9", 4)), "id 4"));
	world_settle(world, DEAD_MS);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_NODE_OLD_STORE, "node=n4"), 1);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(said_words(state_node(state, 4)->reason), "move the store away"));
	CU_ASSERT_PTR_NOT_NULL(strstr(outside(world, 4), "is to be new and came with the store of "
							 "n4"));
	/* It was reported once: nothing more is written. */
	index = state_index(state);
	world_settle(world, DEAD_MS);
	CU_ASSERT_EQUAL(state_index(state), index);

	world_kill_daemon(world, 4);
	world_new_disk(world, 4);
	world_start_daemon(world, 4);
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(outside(world, 4), "");
	CU_ASSERT_EQUAL(state_node(state, 4)->state, WIRE__NODE__STATE__UP);
	CU_ASSERT_STRING_EQUAL(state_node(state, 4)->reason, "");
	world_free(world);
}

/* A voter whose disk is lost votes with the new one, as soon as it has the log on it. */
static void test_lost_disk(void)
{
	struct world *world = world_new(3);
	uint64_t before = voter_disk(world, 1, 2), after;

	CU_ASSERT_NOT_EQUAL(before, 0);
	world_kill_daemon(world, 2);
	world_settle(world, 1000);
	world_new_disk(world, 2);
	world_start_daemon(world, 2);
	world_settle(world, 10000);
	after = voter_disk(world, 1, 2);
	CU_ASSERT_NOT_EQUAL(after, before);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VOTERS_NOW_WHY, "voters=n1, n2 and n3", "why",
				     MSG_VOTERS_NEW_DISK, "node=n2"),
			1);

	/* So one of the others may fail. */
	world_kill_node(world, 1);
	world_settle(world, 10000);
	CU_ASSERT_STRING_EQUAL(world_add_vm(world, "web1", 64), "");
	world_free(world);
}

/* A voter that is proven dead, and stays so, gives its vote to a node that only learnt. */
static void test_dead_voter(void)
{
	struct world *world = world_new(4);

	world_add_vm(world, "web1", 64);
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(world_runs(world, "web1"), 1);
	world_kill_node(world, 1);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(state_node(core_state(world_core(world, 2)), 1)->state,
			WIRE__NODE__STATE__OFF);
	CU_ASSERT_EQUAL(voters_on(world, 2), 7);
	world_settle(world, DEAD_MS);
	CU_ASSERT_EQUAL(voters_on(world, 2), 14);
	CU_ASSERT_EQUAL(world_events(world, 2, MSG_VOTERS_REPLACED, "node=n4", "old=n1", "why",
				     MSG_VOTERS_OLD_DEAD),
			1);
	/* Now another one may fail, and n1 learns when it comes back. */
	world_kill_node(world, 2);
	world_settle(world, 60000);
	CU_ASSERT_TRUE(world_runs(world, "web1") >= 3);
	world_start_node(world, 1);
	world_start_node(world, 2);
	world_settle(world, 20000);
	CU_ASSERT_EQUAL(voters_on(world, 1), 14);
	world_free(world);
}

/* Nothing runs on it, so its power is not cut: but whether it is off is asked, for its vote. */
static void test_dead_voter_without_guests(void)
{
	struct world *world = world_new(4);

	world_kill_node(world, 3);
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(state_node(core_state(world_core(world, 1)), 3)->state,
			WIRE__NODE__STATE__OFF);
	world_settle(world, DEAD_MS);
	CU_ASSERT_EQUAL(voters_on(world, 1), 11);
	world_free(world);
}

/*
 * Four of seven members, with two of the five voters: they decide nothing and do nothing. Their VMs
 * run on, the VMs of the others stay down, and no node is powered off.
 */
static void test_members_without_voters(void)
{
	static const char *const vms[] = { "a", "b", "c", "d", "e", "f", "g" };
	struct world *world = world_new(7);
	struct core_standing standing;
	unsigned was[ARRAY_SIZE(vms)];

	for (size_t i = 0; i < ARRAY_SIZE(vms); i++)
		world_add_vm(world, vms[i], 64);
	world_settle(world, 10000);
	for (size_t i = 0; i < ARRAY_SIZE(vms); i++)
		was[i] = world_runs(world, vms[i]);
	for (unsigned node = 3; node <= 5; node++)
		world_kill_node(world, node);
	world_story(world);
	world_settle(world, 3600000);
	CU_ASSERT_STRING_EQUAL(world_story(world), "");
	for (unsigned node = 1; node <= 7; node += node == 2 ? 4 : 1) {
		core_standing(world_core(world, node), &standing);
		CU_ASSERT_FALSE(standing.open);
		CU_ASSERT_STRING_EQUAL(said_words(standing.why_not),
				       "no quorum: of the voters n1, n2, n3, n4 and n5, only "
				       "n1 and n2 are here");
	}
	for (size_t i = 0; i < ARRAY_SIZE(vms); i++)
		CU_ASSERT_EQUAL(world_runs(world, vms[i]), was[i] < 3 || was[i] > 5 ? was[i] : 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(world_ask(world, 6, setting("n6", "placement", "no")),
				      "nothing was changed: no quorum"));

	/* With one more voter they are a majority, and what was down starts. */
	world_start_node(world, 3);
	world_settle(world, 120000);
	for (size_t i = 0; i < ARRAY_SIZE(vms); i++) {
		CU_ASSERT_NOT_EQUAL(world_runs(world, vms[i]), 0);
		if (was[i] < 3 || was[i] > 5)
			CU_ASSERT_EQUAL(world_runs(world, vms[i]), was[i]);
	}
	world_free(world);
}

/* Steps until node n4 is asked to cut power; its device does not answer, ever. */
static bool wait_for_n4(struct world *world)
{
	for (unsigned i = 0; i < 100000; i++) {
		world_tick(world);
		if (world->fences_n && world->fences[0].node == 4) {
			world->fences_n = 0;
			return true;
		}
	}
	return false;
}

/*
 * The executor of a fence is removed, or was never in the cluster: another node takes over, though
 * its daemon is here.
 */
static void test_executor_removed(void)
{
	static const char *const vms[] = { "a", "b", "c" };
	struct world *world = world_new(4);
	const char *lost = NULL;

	CU_ASSERT_STRING_EQUAL(world_ask(world, 1, setting("n4", "placement", "no")), "");
	free_of_fence(world, "bmc-n4");
	for (size_t i = 0; i < ARRAY_SIZE(vms); i++)
		world_add_vm(world, vms[i], 64);
	world_settle(world, 10000);
	for (size_t i = 0; i < ARRAY_SIZE(vms); i++)
		if (world_runs(world, vms[i]) == 3)
			lost = vms[i];
	CU_ASSERT_PTR_NOT_NULL_FATAL(lost);
	world_fence_fails(world, "no answer");
	world_kill_node(world, 3);
	CU_ASSERT_TRUE_FATAL(wait_for_n4(world));
	world_fence_fails(world, NULL);
	CU_ASSERT_STRING_EQUAL(world_ask(world, 1, removing("n4")), "n4 is removed in a moment");
	world_settle(world, 1000);
	CU_ASSERT_PTR_NULL(state_node(core_state(world_core(world, 1)), 4));
	world_settle(world, 300000);
	CU_ASSERT_NOT_EQUAL(world_runs(world, lost), 0);
	CU_ASSERT_NOT_EQUAL(world_runs(world, lost), 3);
	world_free(world);
}

UNIT_MAIN("clusterd/core/cluster/membership",
	  { "disks of a removed node", test_disks_of_removed_node },
	  { "a node is added", test_add }, { "messages", test_messages },
	  { "a node that has something stays", test_remove_refused },
	  { "a VM that was never started", test_remove_beside_new_vm },
	  { "a voter is removed", test_remove_voter },
	  { "one is removed that is chosen", test_remove_chosen },
	  { "a change that comes too late", test_change_too_late },
	  { "looks of a removed node", test_looks_of_removed_node },
	  { "an id again", test_id_again }, { "a VM of a removed node", test_vm_of_removed_node },
	  { "the disk of a voter", test_voter_disk },
	  { "a witness was chosen", test_witness_chosen },
	  { "who cannot be replaced", test_replace_refused },
	  { "a machine takes the place of another", test_replace },
	  { "the device of the machine before", test_inherited_device },
	  { "a replaced node is gone", test_replaced_is_gone },
	  { "a replaced node is off", test_replaced_is_off },
	  { "a voter is replaced", test_replace_voter },
	  { "the store of a removed node", test_store_of_a_removed_node },
	  { "a voter loses its disk", test_lost_disk }, { "a voter is dead", test_dead_voter },
	  { "a voter without guests is dead", test_dead_voter_without_guests },
	  { "members without voters", test_members_without_voters },
	  { "who is to fence is removed", test_executor_removed })
