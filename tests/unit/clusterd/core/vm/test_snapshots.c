/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests snapshots from the request to the images, with a death after each step of the cluster. */
#include "clusterd/core/vm/snapshot/snapshots.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/control/command/command.h"
#include "clusterd/control/view/disk_work.h"
#include "clusterd/core/state/feature.h"
#include "messages/cluster.h"
#include "messages/retention.h"
#include "messages/snapshot.h"
#include "messages/snapshot_use.h"
#include "messages/vm.h"
#include "messages/way_on.h"
#include "tests/unit/clusterd/core/vm/images_world.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static const char *take(struct world *world, const char *name)
{
	return request(world, "vm-snapshot-add",
		       json_pack("{s:s,s:s}", "name", VM, "snapshot", name));
}

static const char *merge(struct world *world, const char *name)
{
	return request(world, "vm-snapshot-remove",
		       json_pack("{s:s,s:s}", "name", VM, "snapshot", name));
}

static const char *revert(struct world *world, const char *name, bool start)
{
	return request(world, "vm-snapshot-revert",
		       json_pack("{s:s,s:s,s:s,s:b}", "name", VM, "snapshot", name, "xml",
				 BOTH_DISKS, "start", start));
}

/* It runs on n2, with the snapshots a and b of its writes 1 and 2, and has written 3. */
static struct world *world_with_snapshots(void)
{
	struct world *world = world_with_images();

	for (const char *const *name = (const char *const[]){ "a", "b", NULL }; *name; name++) {
		images_write();
		CU_ASSERT_STRING_EQUAL(take(world, *name), "");
		world_settle(world, 1000);
	}
	images_write();
	return world;
}

/* Nothing is left to do, and no file is there but those of the record. */
static void check_rest(struct world *world, uint64_t write)
{
	const Wire__Vm *vm = world_vm(world, VM);

	CU_ASSERT(world_runs(world, VM));
	CU_ASSERT_EQUAL(images_read(), write);
	CU_ASSERT(!snapshots_unfinished(vm) && !snapshots_are_busy(vm) && !vm->op && !vm->n_unused);
	CU_ASSERT_EQUAL(images_count(), 2 + 2 * vm->n_snapshots);
	CU_ASSERT_EQUAL(vm->essence->disks[0]->n_chain, vm->n_snapshots);
}

enum task { TAKE, MERGE_NEWEST, MERGE_OLDER, REVERT, TASKS };

/* False: the task was over before that many steps. */
static bool die_after(unsigned steps, enum task task, bool is_off, enum death death,
		      bool checks)
{
	struct world *world = world_with_snapshots();
	uint64_t write = task == REVERT ? 1 : 3;
	bool is_busy = true;

	if (checks)
		world_raise_level(world, FEATURE_MERGE_CHECK);
	if (is_off || task == REVERT)
		want(world, WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_STRING_EQUAL(task == TAKE     ? take(world, "c")
			       : task == REVERT ? revert(world, "a", !is_off)
						: merge(world, task == MERGE_NEWEST ? "b" : "a"),
			       "");
	for (unsigned i = 0; is_busy && i < steps; i++) {
		world_tick(world);
		CU_ASSERT(!is_off || !world_runs(world, VM));
		if (world_runs(world, VM) && task != REVERT)
			write = images_write();
		is_busy = world_vm(world, VM)->op;
	}
	strike(world, death);
	world_settle(world, 30000);
	CU_ASSERT_EQUAL(world_runs(world, VM) != 0, !is_off && death != STOP);
	CU_ASSERT(!world_vm(world, VM)->parked && !world_vm(world, VM)->op);
	want(world, WIRE__VM__WANTED__STOPPED);
	want(world, WIRE__VM__WANTED__RUNNING);
	check_rest(world, write);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_SNAPSHOT_LOST), 0);
	/* A stop before the check leaves the snapshot as it was. */
	if (checks && death == STOP && world_vm(world, VM)->n_snapshots == 2) {
		CU_ASSERT(!snapshots_named(world_vm(world, VM), "a")->partly_merged &&
			  !snapshots_named(world_vm(world, VM), "b")->partly_merged);
		task = TAKE;
	}
	if (task != TAKE)
		CU_ASSERT_EQUAL(world_vm(world, VM)->n_snapshots, 1);
	/* The oldest snapshot that is left still shows its moment. */
	want(world, WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_STRING_EQUAL(revert(world, task == MERGE_OLDER ? "b" : "a", true), "");
	world_settle(world, 1000);
	check_rest(world, task == MERGE_OLDER ? 2 : 1);
	world_free(world);
	return is_busy;
}

static void test_deaths(void)
{
	unsigned stride = unit_stride(), runs = 0;

	for (unsigned i = 0; i < TASKS * 2 * DEATHS; i++) {
		bool merges = i % TASKS == MERGE_NEWEST || i % TASKS == MERGE_OLDER;

		for (int checks = 0; checks <= merges; checks++)
			for (unsigned steps = i % stride; runs++,
			     die_after(steps, i % TASKS, i / TASKS % 2, i / TASKS / 2, checks);)
				steps += stride;
	}
	printf("%u deaths\n", runs);
	CU_ASSERT(runs > 500 / stride);
}

static void test_not_taken(void)
{
	struct world *world = world_with_snapshots();

	for (Wire__DomSnapshot__Step step = STEP(MAKE); step <= STEP(SWITCH); step++) {
		images_answer(step, CODE(REFUSED));
		take(world, "c");
		world_settle(world, 1000);
		CU_ASSERT_EQUAL(last_operation(world)->outcome, WIRE__OPERATION__OUTCOME__FAILED);
		CU_ASSERT_EQUAL(world_vm(world, VM)->n_snapshots, 2);
		check_rest(world, images_write());
		images_answer(step, CODE(OK));
	}
	world_free(world);
}

/* Neither a failure nor a timeout says which images the guest is on. */
static void test_unknown_stays(void)
{
	static const Wire__AgentReply__Code codes[] = { CODE(FAILED), CODE(TIMEOUT),
							CODE(HOPELESS) };
	struct world *world = world_with_snapshots();

	for (size_t i = 0; i < ARRAY_SIZE(codes); i++) {
		uint64_t until_ms = world_now(world) + 5000;

		images_answer(STEP(SWITCH), codes[i]);
		if (i == 0)
			take(world, "c");
		while (world_now(world) < until_ms)
			world_tick(world);
		CU_ASSERT(snapshots_are_switching(world_vm(world, VM)));
		REFUSED(world_move(world, VM, 3, WIRE__VM_MOVE__HOW__LIVE), MSG_SNAPSHOT_BUSY);
		REFUSED(world_set(world, VM, "managed", "no"), MSG_SNAPSHOT_BUSY);
		REFUSED(world_want(world, VM, WIRE__VM__WANTED__PAUSED), MSG_SNAPSHOT_BUSY);
	}
	CU_ASSERT(snapshots_unfinished(world_vm(world, VM))->stalled);
	want(world, WIRE__VM__WANTED__STOPPED);
	want(world, WIRE__VM__WANTED__RUNNING);
	CU_ASSERT_EQUAL(world_vm(world, VM)->n_snapshots, 3);
	check_rest(world, 3);
	world_free(world);
}

static void ask_bare(struct world *world, const char *body, json_t *fields)
{
	CU_ASSERT_STRING_EQUAL(
		request(world, "command", json_pack("{s:{s:o}}", "command", body, fields)), "");
}

static void test_merge_yields(void)
{
	struct world *world = world_with_snapshots();

	images_answer(STEP(MERGE), CODE(TIMEOUT));
	merge(world, "b");
	ask_bare(world, "vm_cancel", json_pack("{s:s}", "name", VM));
	world_settle(world, 2000);
	CU_ASSERT_EQUAL(last_operation(world)->outcome, WIRE__OPERATION__OUTCOME__CANCELLED);
	REFUSED(take(world, "c"), MSG_SNAPSHOT_UNFINISHED);
	REFUSED(merge(world, "a"), MSG_SNAPSHOT_UNFINISHED);

	CU_ASSERT_STRING_EQUAL(merge(world, "b"), "");
	ask_bare(world, "node_drain", json_pack("{s:s}", "name", "n2"));
	while (world_vm(world, VM)->owner == 2)
		world_tick(world);
	images_answer(STEP(MERGE), CODE(OK));
	world_settle(world, 2000);
	CU_ASSERT_EQUAL(world_vm(world, VM)->n_snapshots, 1);
	check_rest(world, 3);
	world_free(world);
}

static bool status_says(struct world *world, const char *message)
{
	const struct view_source source = { .state = core_state(world_core(world, 1)) };
	json_t *list = json_array();
	const char *reason;
	bool says;

	view_disk_work_list_stalled(&source, world_vm(world, VM), list);
	reason = json_string_value(json_object_get(json_array_get(list, 0), "reason"));
	says = message ? reason && message_is(reason, message) : !reason;
	json_decref(list);
	return says;
}

static void test_merge_refused(void)
{
	struct world *world = world_with_snapshots();

	world_raise_level(world, FEATURE_MERGE_CHECK);
	images_answer(STEP(CHECK), CODE(REFUSED));
	merge(world, "b");
	world_settle(world, 1000);
	CU_ASSERT_EQUAL(last_operation(world)->outcome, WIRE__OPERATION__OUTCOME__FAILED);
	REFUSED(last_operation(world)->text, MSG_SNAPSHOT_MERGE_REFUSED);
	check_rest(world, 3);

	images_answer(STEP(CHECK), CODE(TIMEOUT));
	merge(world, "b");
	ask_bare(world, "vm_cancel", json_pack("{s:s}", "name", VM));
	world_settle(world, 2000);
	CU_ASSERT_EQUAL(last_operation(world)->outcome, WIRE__OPERATION__OUTCOME__CANCELLED);
	check_rest(world, 3);

	want(world, WIRE__VM__WANTED__STOPPED);
	for (unsigned node = 1; node <= 3; node++)
		world_fail_starts(world, node, "no QEMU");
	merge(world, "b");
	world_settle(world, 1000);
	CU_ASSERT_EQUAL(last_operation(world)->outcome, WIRE__OPERATION__OUTCOME__FAILED);
	for (unsigned node = 1; node <= 3; node++)
		world_fail_starts(world, node, NULL);
	CU_ASSERT(status_says(world, NULL));
	CU_ASSERT_STRING_EQUAL(revert(world, "b", true), "");
	world_settle(world, 1000);
	check_rest(world, 2);
	world_free(world);
}

/* It has stalled before the feature level was raised, so nothing tells how far it got. */
static void test_stalled_before(void)
{
	for (int by_start = 0; by_start <= 1; by_start++) {
		struct world *world = world_with_snapshots();

		images_answer(STEP(MERGE), CODE(REFUSED));
		images_answer(STEP(CHECK), CODE(REFUSED));
		merge(world, "b");
		world_settle(world, 1000);
		CU_ASSERT(status_says(world, MSG_SNAPSHOT_MERGE_BLOCKS));
		world_raise_level(world, FEATURE_MERGE_CHECK);
		CU_ASSERT(status_says(world, MSG_SNAPSHOT_MERGE_STUCK));
		if (by_start) {
			want(world, WIRE__VM__WANTED__STOPPED);
			want(world, WIRE__VM__WANTED__RUNNING);
		} else {
			merge(world, "b");
			world_settle(world, 1000);
			REFUSED(last_operation(world)->text, MSG_SNAPSHOT_MERGE_LEFT);
		}
		CU_ASSERT(status_says(world, NULL));
		check_rest(world, 3);
		want(world, WIRE__VM__WANTED__STOPPED);
		REFUSED(revert(world, "b", true), MSG_SNAPSHOT_PARTLY_MERGED);
		CU_ASSERT_STRING_EQUAL(revert(world, "a", true), "");
		world_settle(world, 1000);
		check_rest(world, 1);
		world_free(world);
	}
}

static void test_no_node_starts(void)
{
	struct world *world = world_with_snapshots();

	want(world, WIRE__VM__WANTED__STOPPED);
	for (unsigned node = 1; node <= 3; node++)
		world_fail_starts(world, node, "no QEMU");
	take(world, "c");
	REFUSED(world_want(world, VM, WIRE__VM__WANTED__RUNNING), MSG_SNAPSHOT_BUSY);
	world_settle(world, 1000);
	CU_ASSERT_EQUAL(last_operation(world)->outcome, WIRE__OPERATION__OUTCOME__FAILED);
	CU_ASSERT_EQUAL(world_vm(world, VM)->wanted, WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_EQUAL(world_vm(world, VM)->n_snapshots, 2);
	revert(world, "a", false);
	world_settle(world, 1000);
	REFUSED(last_operation(world)->text, MSG_SNAPSHOT_REVERTED_LATER);
	REFUSED(world_set(world, VM, "template", "yes"), MSG_SNAPSHOT_IMAGES_DUE);
	for (unsigned node = 1; node <= 3; node++)
		world_fail_starts(world, node, NULL);
	want(world, WIRE__VM__WANTED__RUNNING);
	check_rest(world, 1);
	world_free(world);
}

static void eject_vdb(struct world *world)
{
	images_eject(DEFINITION(DISK("vda")));
	world_tell_live(world, 2, VM);
	world_settle(world, 60000);
}

static void test_ejected_disk(void)
{
	struct world *world = world_with_snapshots();

	world_raise_level(world, FEATURE_EJECTED_DISKS);
	eject_vdb(world);
	CU_ASSERT_EQUAL(world_vm(world, VM)->n_snapshots, 2);
	CU_ASSERT_EQUAL(world_vm(world, VM)->essence->n_disks, 2);
	CU_ASSERT(world_vm(world, VM)->pending_restart);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_SNAPSHOT_DISK_EJECTED), 1);
	CU_ASSERT_EQUAL(world_events_any(world, 1, MSG_SNAPSHOT_LOST, MSG_VM_CHANGE_ADOPTED,
					 MSG_VM_CHANGED_OUTSIDE), 0);
	REFUSED(take(world, "c"), MSG_SNAPSHOT_DISK_ABSENT);
	REFUSED(merge(world, "b"), MSG_SNAPSHOT_DISK_ABSENT);

	/* A failover brings the disk back, with its last write. */
	strike(world, NODE);
	world_settle(world, 30000);
	check_rest(world, 3);
	CU_ASSERT_STRING_EQUAL(merge(world, "b"), "");
	world_settle(world, 1000);
	want(world, WIRE__VM__WANTED__STOPPED);
	CU_ASSERT_STRING_EQUAL(revert(world, "a", true), "");
	world_settle(world, 1000);
	check_rest(world, 1);
	world_free(world);

	/* The definition follows the guest if the disk has no snapshots. */
	world = world_with_images();
	world_raise_level(world, FEATURE_EJECTED_DISKS);
	eject_vdb(world);
	CU_ASSERT_EQUAL(world_vm(world, VM)->essence->n_disks, 1);
	world_free(world);

	/* The last release drops the snapshots, and its level must do the same. */
	world = world_with_snapshots();
	eject_vdb(world);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_SNAPSHOT_LOST), 2);
	world_free(world);
}

static void test_refusals(void)
{
	struct world *world = world_with_snapshots();
	char name[8];

	REFUSED(take(world, "a"), MSG_SNAPSHOT_EXISTS);
	REFUSED(take(world, "../a"), MSG_SNAPSHOT_NAME_INVALID);
	REFUSED(merge(world, "c"), MSG_SNAPSHOT_NO_SUCH);
	REFUSED(revert(world, "a", true), MSG_SNAPSHOT_REVERT_RUNS);
	REFUSED(request(world, "vm-edit", json_pack("{s:s,s:s}", "name", VM, "xml", BOTH_DISKS)),
		MSG_SNAPSHOT_DISK_KEPT);
	for (unsigned n = 2; n < SNAPSHOTS_MAX; n++) {
		snprintf(name, sizeof(name), "s%u", n);
		CU_ASSERT_STRING_EQUAL(take(world, name), "");
		world_settle(world, 100);
	}
	REFUSED(take(world, "more"), MSG_SNAPSHOT_LIMIT);
	want(world, WIRE__VM__WANTED__STOPPED);
	world_set(world, VM, "template", "yes");
	REFUSED(merge(world, "a"), MSG_SNAPSHOT_TEMPLATE);
	world_free(world);

	world = world_new(3);
	world_add_vm(world, VM "1", 64);
	REFUSED(request(world, "vm-snapshot-add",
			json_pack("{s:s,s:s}", "name", VM "1", "snapshot", "a")),
		MSG_REQUEST_NEEDS_LEVEL);
	world_free(world);
}

static void test_forget_reverted(void)
{
	struct world *world = world_with_images();

	world_raise_level(world, FEATURE_SAVED_DISKS);
	request(world, "vm-snapshot-add",
		json_pack("{s:s,s:s,s:b}", "name", VM, "snapshot", "a", "memory", true));
	world_settle(world, 1000);
	want(world, WIRE__VM__WANTED__STOPPED);
	for (unsigned node = 1; node <= 3; node++)
		world_fail_restores(world, node, "no memory");
	CU_ASSERT_STRING_EQUAL(revert(world, "a", true), "");
	world_settle(world, 60000);
	CU_ASSERT_EQUAL(world_vm(world, VM)->phase, WIRE__VM__PHASE__FAILED);
	REFUSED(request(world, "vm-snapshot-remove",
			json_pack("{s:s,s:s,s:b}", "name", VM, "snapshot", "a", "forget", true)),
		MSG_SNAPSHOT_HAS_MEMORY);
	world_free(world);
}

static const char *check_revert(struct world *world, const char *xml)
{
	return request(world, "vm-snapshot-revert",
		       json_pack("{s:s,s:s,s:s,s:b,s:b}", "name", VM, "snapshot", "a", "xml",
				 xml, "start", true, "check", true));
}

/* The VM runs on n2 against its settings, and a rule keeps it from its only allowed node. */
static void test_revert_against_rule(void)
{
	for (int is_apart = 0; is_apart < 2; is_apart++) {
		const char *rule = is_apart ? "apart" : "together";
		struct world *world = world_with_snapshots();

		world_add_vm(world, "other", 64);
		world_settle(world, 1000);
		CU_ASSERT_FATAL(world_has(world, "other", 1));
		world_set(world, "other", rule, "x");
		world_set(world, VM, "owners", is_apart ? "n1" : "n3");
		CU_ASSERT_STRING_EQUAL(check_revert(world, BOTH_DISKS), "");
		world_set(world, VM, rule, "x");
		REFUSED(check_revert(world, BOTH_DISKS), MSG_SNAPSHOT_REVERT_NO_PLACE);
		world_free(world);
	}
}

#define SCREEN "<graphics type='vnc' port='5950' autoport='no'/>"
#define DONGLE                                                                 \
	"<hostdev mode='subsystem' type='usb'><source><vendor id='0x1234'/>"   \
	"<product id='0x5678'/></source></hostdev>"

/* Only the snapshot's definition has the port, or the device. */
static void test_revert_to_taken_port(void)
{
	static const char other[] =
		"<domain type='qemu'><name>other</name><memory unit='MiB'>64</memory><os>"
		"<type arch='x86_64' machine='pc'>hvm</type></os><devices>" SCREEN DONGLE
		"</devices></domain>";
	struct world *world = world_with_snapshots();

	request(world, "vm-add", json_pack("{s:s,s:[s]}", "xml", other, "preferred_owners", "n2"));
	world_set(world, VM, "owners", "n2");
	world_settle(world, 1000);
	CU_ASSERT_STRING_EQUAL(check_revert(world, BOTH_DISKS), "");
	REFUSED(check_revert(world, DEFINITION(DISK("vda") DISK("vdb") SCREEN)),
		MSG_SNAPSHOT_REVERT_NO_PLACE);
	REFUSED(check_revert(world, DEFINITION(DISK("vda") DISK("vdb") DONGLE)),
		MSG_SNAPSHOT_REVERT_NO_PLACE);
	world_free(world);
}

static const char *take_described(struct world *world, const char *description)
{
	return request(world, "vm-snapshot-add",
		       json_pack("{s:s,s:s,s:s}", "name", VM, "snapshot", "c", "description",
				 description));
}

static void test_description(void)
{
	struct world *world = world_with_snapshots();

	REFUSED(take_described(world, "before the update"), MSG_REQUEST_NEEDS_LEVEL);
	world_raise_level(world, FEATURE_SNAPSHOT_USES);
	REFUSED(take_described(world, "two\nlines"), MSG_SNAPSHOT_DESCRIPTION_INVALID);
	CU_ASSERT_STRING_EQUAL(take_described(world, "before the update"), "");
	world_settle(world, 1000);
	CU_ASSERT_STRING_EQUAL(snapshots_named(world_vm(world, VM), "c")->description,
			       "before the update");
	world_free(world);
}

static const char *add_clone(struct world *world, uint64_t snapshot)
{
	static const char xml[] =
		"<domain type='qemu'><name>copy</name><memory unit='MiB'>64</memory><os>"
		"<type arch='x86_64' machine='pc'>hvm</type></os></domain>";

	return request(world, "vm-add",
		       json_pack("{s:s,s:{s:I,s:i,s:b,s:I}}", "xml", xml, "clone_of", "vm",
				 (json_int_t)world_vm(world, VM)->id, "generation", 0,
				 "from_snapshot", true, "snapshot", (json_int_t)snapshot));
}

/* The node that copies may not have heard of a merge yet, but the log has. */
static void test_clone_beside_merge(void)
{
	struct world *world = world_with_snapshots();
	uint64_t a = snapshots_named(world_vm(world, VM), "a")->id;
	uint64_t b = snapshots_named(world_vm(world, VM), "b")->id;

	world_raise_level(world, FEATURE_SNAPSHOT_USES);
	CU_ASSERT_STRING_EQUAL(merge(world, "b"), "");
	REFUSED(add_clone(world, b), MSG_SNAPSHOT_CLONE_STALE);
	world_settle(world, 1000);
	CU_ASSERT_STRING_EQUAL(take(world, "b"), "");
	world_settle(world, 1000);
	REFUSED(add_clone(world, b), MSG_SNAPSHOT_CLONE_STALE);
	CU_ASSERT_STRING_EQUAL(add_clone(world, a), "");
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/snapshots", { "deaths", test_deaths }, { "not taken", test_not_taken },
	  { "unknown stays", test_unknown_stays }, { "merge yields", test_merge_yields },
	  { "merge refused", test_merge_refused }, { "stalled before", test_stalled_before },
	  { "no node starts", test_no_node_starts }, { "ejected disk", test_ejected_disk },
	  { "refusals", test_refusals }, { "forget reverted", test_forget_reverted },
	  { "revert against a rule", test_revert_against_rule },
	  { "revert to a taken port", test_revert_to_taken_port },
	  { "description", test_description }, { "clone beside a merge", test_clone_beside_merge })
