/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which waits of VMs, nodes and volumes are problems, and which are not yet. */
#include "clusterd/control/stuck.h"

#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "clusterd/core/core.h"
#include "clusterd/core/state/record.h"
#include "messages/stuck.h"
#include "messages/surroundings.h"
#include "messages/vm.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

#define PHASE(name) .phase = WIRE__VM__PHASE__##name
#define RUNS PHASE(RUN), .wanted = WIRE__VM__WANTED__RUNNING

/* words: of the only problem; NULL: there is none. Frees the core. */
static void expect(struct core *core, uint64_t wall_ms, const char *words)
{
	struct view_source source = control_fixture_source(core);
	json_t *list;
	const char *text;

	source.wall_ms = wall_ms;
	list = stuck_list(&source);
	text = json_string_value(json_object_get(json_array_get(list, 0), "reason"));
	CU_ASSERT_EQUAL(json_array_size(list), words != NULL);
	if (words && !strstr(said_words(text ?: ""), words))
		CU_FAIL(words);
	json_decref(list);
	core_free(core);
}

/* VM a is on n1, or nowhere if ran_on is set, with the differences that are given. */
static struct core *core_with(const Wire__Vm *given)
{
	struct core *core = control_fixture_core(0, 0);
	Wire__Vm vm = WIRE__VM__INIT;

	vm.id = 50;
	vm.name = (char *)"a";
	vm.uuid = (char *)"u";
	vm.owner = given->ran_on ? 0 : 1;
	vm.ran_on = given->ran_on;
	vm.phase = given->phase;
	vm.wanted = given->wanted;
	vm.overdue = given->overdue;
	vm.by_postcopy = given->by_postcopy;
	vm.from = given->from;
	vm.to = given->to;
	vm.drop = given->drop;
	vm.stop_timeout_s = given->stop_timeout_s;
	vm.essence = given->essence;
	vm.drain = given->drain;
	vm.carries = given->carries;
	vm.n_carries = given->n_carries;
	control_fixture_load(core, WIRE__TABLE__TABLE_VM, vm.id, &vm.base);
	return core;
}

static void test_vms(void)
{
	static Wire__Essence huge = WIRE__ESSENCE__INIT;
	const struct {
		Wire__Vm vm;
		uint64_t wall_s;
		const char *words;
	} cases[] = {
		{ { RUNS }, 9999, NULL },
		{ { PHASE(COPYING) }, 9999, NULL },
		{ { PHASE(COPYING), .drop = WIRE__VM__DROP__DROP_WANTED }, 30, "or rejects its" },
		{ { PHASE(GO) }, 29, NULL },
		{ { PHASE(GO), .from = 1, .to = 2 }, 30, "libvirtd on n1" },
		{ { PHASE(GO), .by_postcopy = true }, 9999, NULL },
		{ { PHASE(ABORTING), .from = 1, .to = 2 }, 30, "libvirtd on n2" },
		{ { PHASE(ABORTING), .ran_on = 1, .to = 2 }, 30, "cannot start until n2" },
		{ { PHASE(CONSUMED), .to = 1 }, 30, "libvirtd on n1" },
		{ { PHASE(RESUMING) }, 30, "libvirt does not resume it" },
		{ { PHASE(STOPPING) }, 299, NULL },
		{ { PHASE(STOPPING) }, 300, "has not stopped on n1" },
		{ { PHASE(STOPPING), .stop_timeout_s = 600 }, 300, NULL },
		{ { PHASE(STOPPING), .essence = &huge }, 300 + 2047, NULL },
		{ { PHASE(STOPPING), .essence = &huge }, 300 + 2048, "has not stopped on n1" },
		{ { PHASE(STOPPING), .overdue = true }, 1, "clusterctl vm start a" },
	};

	huge.memory_mib = 4 << 20;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		expect(core_with(&cases[i].vm), cases[i].wall_s * 1000, cases[i].words);
}

static void test_arrival_unreported(void)
{
	for (unsigned is_ok = 0; is_ok < 2; is_ok++) {
		struct core *core = control_fixture_core(1, 10);
		Wire__Node *to = state_open(core_state(core), WIRE__TABLE__TABLE_NODE, 2);
		Wire__Vm *vm = state_open(core_state(core), WIRE__TABLE__TABLE_VM, 100);

		to->facts = to->facts ?: wire_new(&wire__node_facts__descriptor);
		to->facts->agent_ok = is_ok;
		vm->phase = WIRE__VM__PHASE__COPYING;
		vm->owner = 0;
		vm->from = 1;
		vm->to = 2;
		control_fixture_load(core, WIRE__TABLE__TABLE_NODE, to->id, &to->base);
		control_fixture_load(core, WIRE__TABLE__TABLE_VM, vm->id, &vm->base);
		wire_free(to);
		wire_free(vm);
		expect(core, 0, is_ok ? NULL : "has left n1, and is not resumed until n2");
	}
}

/* The VM moves from n1 to n2, and clusterd is stopped on the node away, unless that is 0. */
static void test_guest_stands_still(void)
{
	static const struct {
		Wire__Vm vm;
		unsigned away, wall_s;
		bool is_critical;
		const char *message;
	} cases[] = {
		{ { PHASE(COPYING), .owner = 1 }, 2, 99, false, NULL },
		{ { PHASE(COPYING) }, 2, 0, true, MSG_STUCK_ARRIVED_ALONE },
		{ { PHASE(COPYING) }, 0, 29, false, NULL },
		{ { PHASE(COPYING) }, 0, 30, true, MSG_STUCK_ARRIVAL },
		{ { PHASE(COPYING), .by_postcopy = true }, 2, 99, false, NULL },
		{ { PHASE(GO), .owner = 2 }, 1, 0, true, MSG_STUCK_NO_DAEMON },
		{ { PHASE(GO), .owner = 2 }, 2, 0, true, MSG_STUCK_NO_DAEMON },
		{ { PHASE(GO), .owner = 2 }, 0, 30, true, MSG_STUCK_MOVE },
		{ { PHASE(RESUMING), .owner = 2 }, 1, 0, false, NULL },
		{ { PHASE(RESUMING), .owner = 2 }, 2, 0, true, MSG_STUCK_NO_DAEMON },
		{ { PHASE(SAVING), .owner = 1 }, 1, 0, true, MSG_STUCK_NO_DAEMON },
		{ { PHASE(RESTORING), .owner = 2 }, 2, 0, true, MSG_STUCK_NO_DAEMON },
		{ { PHASE(CONSUMED), .owner = 2 }, 2, 0, true, MSG_STUCK_NO_DAEMON },
		{ { PHASE(ABORTING), .owner = 1 }, 2, 30, false, MSG_STUCK_UNCONFIRMED },
		{ { PHASE(ABORTING) }, 2, 0, true, MSG_STUCK_DOWN_UNCONFIRMED },
		{ { PHASE(COPYING), .wanted = WIRE__VM__WANTED__PAUSED }, 2, 0, false,
		  MSG_STUCK_ARRIVED_ALONE },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct core *core = control_fixture_core(1, 10);
		Wire__Vm *vm = state_open(core_state(core), WIRE__TABLE__TABLE_VM, 100);
		struct view_source source = control_fixture_source(core);
		json_auto_t *list = NULL;
		char why[JUDGE_WHY_SIZE];
		const json_t *first;

		for (unsigned id = 1; id <= 2; id++)
			control_fixture_host(core, id, id == cases[i].away ? WIRE__NODE__STATE__LEFT
									   : WIRE__NODE__STATE__UP,
					     false);
		vm->phase = cases[i].vm.phase;
		vm->owner = cases[i].vm.owner;
		vm->by_postcopy = cases[i].vm.by_postcopy;
		vm->wanted = cases[i].vm.wanted ?: WIRE__VM__WANTED__RUNNING;
		vm->from = 1;
		vm->to = 2;
		vm->since_ms = 0;
		control_fixture_load(core, WIRE__TABLE__TABLE_VM, vm->id, &vm->base);
		source.wall_ms = cases[i].wall_s * UINT64_C(1000);
		list = stuck_list(&source);
		first = json_array_get(list, 0);
		CU_ASSERT_EQUAL(json_array_size(list), cases[i].message != NULL);
		CU_ASSERT_EQUAL(field_true(first, "critical"), cases[i].is_critical);
		if (cases[i].message)
			CU_ASSERT(said_has(field_text(first, "reason"), SAID(cases[i].message)));
		derived_vm_why(&source, vm, why, sizeof(why));
		CU_ASSERT_FALSE(message_is(why, MSG_VM_NODE_WITHOUT_DAEMON));
		wire_free(vm);
		core_free(core);
	}
}

enum disk_work { NO_WORK, COPIES, HAS_MOVED, MAKES, FREEZES, SAVES, MERGES };

static void give_disk_work(Wire__Vm *vm, enum disk_work work)
{
	Wire__VmSnapshot *snapshot;

	vm->action = work == NO_WORK ? WIRE__VM__ACTION__NO_ACTION : WIRE__VM__ACTION__SNAPSHOT;
	if (work == COPIES || work == HAS_MOVED) {
		vm->disk_move = wire_new(&wire__disk_move__descriptor);
		vm->disk_move->state = work == COPIES ? WIRE__DISK_MOVE__STATE__COPYING
						      : WIRE__DISK_MOVE__STATE__MOVED;
		vm->disk_move->begun = true;
	}
	if (work < MAKES)
		return;
	vm->snapshots = mem_new_array(Wire__VmSnapshot *, 1);
	snapshot = vm->snapshots[vm->n_snapshots++] = wire_new(&wire__vm_snapshot__descriptor);
	snapshot->frozen = work != SAVES;
	wire_set(&snapshot->image, work == SAVES ? "/v/memory" : "");
	snapshot->state = work == MAKES	   ? WIRE__VM_SNAPSHOT__STATE__MAKING
			  : work == MERGES ? WIRE__VM_SNAPSHOT__STATE__MERGING
					   : WIRE__VM_SNAPSHOT__STATE__SWITCHING;
}

static void test_disk_work(void)
{
	static const struct {
		enum disk_work work;
		bool has_left;
		unsigned wall_s;
		const char *message;
	} cases[] = {
		{ NO_WORK, true, 999, NULL },
		{ COPIES, false, 999, NULL },
		{ COPIES, true, 0, MSG_STUCK_DISK_SWITCH },
		{ HAS_MOVED, true, 0, MSG_STUCK_DISK_SWITCH },
		{ MERGES, false, 999, NULL },
		{ MERGES, true, 0, MSG_STUCK_DISK_SWITCH },
		{ MAKES, true, 999, NULL },
		{ FREEZES, false, 299, NULL },
		{ FREEZES, false, 300, MSG_STUCK_FROZEN_LONG },
		{ FREEZES, true, 0, MSG_STUCK_FROZEN },
		{ SAVES, false, 999, NULL },
		{ SAVES, true, 0, MSG_STUCK_FROZEN },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct core *core = control_fixture_core(1, 10);
		Wire__Vm *vm = state_open(core_state(core), WIRE__TABLE__TABLE_VM, 100);
		struct view_source source = control_fixture_source(core);
		json_auto_t *list = NULL;
		const json_t *first;

		control_fixture_host(core, 1,
				     cases[i].has_left ? WIRE__NODE__STATE__LEFT
						       : WIRE__NODE__STATE__UP, false);
		vm->phase = WIRE__VM__PHASE__RUN;
		vm->wanted = WIRE__VM__WANTED__RUNNING;
		vm->owner = 1;
		vm_hold(vm, 1, 1);
		give_disk_work(vm, cases[i].work);
		control_fixture_load(core, WIRE__TABLE__TABLE_VM, vm->id, &vm->base);
		source.wall_ms = cases[i].wall_s * UINT64_C(1000);
		list = stuck_list(&source);
		first = json_array_get(list, 0);
		CU_ASSERT_EQUAL(json_array_size(list), cases[i].message != NULL);
		if (cases[i].message)
			CU_ASSERT(field_true(first, "critical") &&
				  said_has(field_text(first, "reason"), SAID(cases[i].message)));
		wire_free(vm);
		core_free(core);
	}
}

static void expect_of_carry(Wire__Carry carry, const char *words)
{
	Wire__Carry *carries[] = { &carry };

	expect(core_with(&(Wire__Vm){ RUNS, .carries = carries, .n_carries = 1 }), 0, words);
}

/* The VM has come from n2 with its disks, or has failed to go there. */
static void test_stale_copy(void)
{
	Wire__Carry carry = WIRE__CARRY__INIT;

	carry.from = 2;
	carry.to = 1;
	carry.step = WIRE__CARRY__STEP__MOVED;
	expect_of_carry(carry, NULL);
	carry.text = (char *)"it fails";
	expect_of_carry(carry, "stale copy of its disks from a migration: on n1, it fails");
	carry.confirmed = true;
	expect_of_carry(carry, "stale copy of its disks from a migration: on n2, it fails");

	carry.from = 1;
	carry.to = 2;
	carry.step = WIRE__CARRY__STEP__STAYED;
	expect_of_carry(carry, "on n2, it fails");
	carry.plan = 70;
	expect_of_carry(carry, NULL);
	carry.plan = 0;
	carry.step = WIRE__CARRY__STEP__MAKE;
	expect_of_carry(carry, NULL);
}

static void add_drain(struct core *core, uint64_t id, uint32_t node,
		      Wire__Operation__Outcome outcome)
{
	Wire__Operation op = WIRE__OPERATION__INIT;

	op.id = id;
	op.kind = WIRE__OPERATION__KIND__DRAIN;
	op.node = node;
	op.outcome = outcome;
	control_fixture_load(core, WIRE__TABLE__TABLE_OPERATION, id, &op.base);
}

/* n1 takes no VMs, and the drain of that node has failed. */
static struct core *core_after_drain(const Wire__Vm *vm, uint32_t node)
{
	struct core *core = core_with(vm);

	control_fixture_host(core, 1, WIRE__NODE__STATE__UP, true);
	add_drain(core, 70, node, WIRE__OPERATION__OUTCOME__FAILED);
	return core;
}

static void test_drain(void)
{
	struct core *core;

	expect(core_after_drain(&(Wire__Vm){ RUNS }, 1), 0, "clusterctl node resume n1");
	expect(core_after_drain(&(Wire__Vm){ RUNS, .drain = WIRE__VM__DRAIN__LEAVE }, 1), 0, NULL);

	/* With placement=no, n1 keeps its VMs on purpose. */
	expect(core_after_drain(&(Wire__Vm){ RUNS }, 2), 0, NULL);
	core = core_after_drain(&(Wire__Vm){ RUNS }, 1);
	add_drain(core, 71, 1, WIRE__OPERATION__OUTCOME__DONE);
	expect(core, 0, NULL);
}

static void expect_of_volume(bool keeps, uint64_t lun_mib, const char *words)
{
	struct core *core = control_fixture_core(0, 0);
	Wire__VolumeMember one = WIRE__VOLUME_MEMBER__INIT, two, *members[] = { &one, &two };
	Wire__Volume volume = WIRE__VOLUME__INIT;

	one.node = 1;
	one.right = WIRE__VOLUME_MEMBER__RIGHT__ADMITTED;
	one.lun_mib = 200;
	two = one;
	two.node = 2;
	two.keeps = keeps;
	two.lun_mib = lun_mib;
	volume.id = 60;
	volume.name = (char *)"v";
	volume.grow = 1;
	volume.members = members;
	volume.n_members = 2;
	control_fixture_load(core, WIRE__TABLE__TABLE_VOLUME, volume.id, &volume.base);
	expect(core, 0, words);
}

static void test_volumes(void)
{
	expect_of_volume(false, 0, NULL);
	expect_of_volume(false, 200, NULL);
	expect_of_volume(false, 100, "n2 sees a smaller LUN");
	expect_of_volume(true, 200, "a program on n2 has it open");
}

UNIT_MAIN("clusterd/control/stuck", { "vms", test_vms }, { "drain", test_drain },
	  { "stale copy", test_stale_copy }, { "volumes", test_volumes },
	  { "work on disks", test_disk_work },
	  { "a guest that stands still", test_guest_stands_still },
	  { "an arrival that is not reported", test_arrival_unreported })
