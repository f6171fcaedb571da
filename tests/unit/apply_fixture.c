/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/apply_fixture.h"

#include <CUnit/CUnit.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/apply.h"
#include "tests/unit/said.h"
#include "wire/command.h"
#include "wire/message.h"

#define WALL_MS UINT64_C(1700000000000)

uint64_t fixture_up_ms(const struct fixture *fixture, uint32_t node)
{
	return 1 + fixture->passed_ms - fixture->booted_ms[node];
}

/* All nodes that are present have applied it. */
static void learn(struct fixture *fixture)
{
	for (uint32_t node = 1; node <= 3; node++)
		if (!fixture->away[node])
			cluster_clock_learn(&fixture->elapsed[node], fixture->state,
					    fixture_up_ms(fixture, node));
}

int fixture_apply(struct fixture *fixture, uint32_t node, uint64_t boot_id, Wire__Command *command)
{
	Wire__Entry entry = WIRE__ENTRY__INIT;
	struct buf packed = { 0 };
	struct update update;
	Wire__Verdict *verdict;
	uint64_t request;
	int code;

	command->node = node;
	command->boot_id = boot_id;
	command->time_ms = WALL_MS + fixture->passed_ms + (uint64_t)fixture->wrong_ms[node];
	command->clock_ms =
		cluster_clock_now(&fixture->elapsed[node], fixture_up_ms(fixture, node));
	command->clock_entry = fixture->elapsed[node].entry;
	CU_ASSERT_EQUAL(wire_command_pack(command, &packed, NULL), 0);
	fixture->passed_ms += fixture->late_ms;
	entry.index = ++fixture->index;
	entry.epoch = 1;
	entry.command.data = packed.data;
	entry.command.len = packed.len;
	update_init(&update);
	apply_entry(fixture->state, &entry, &update, &verdict, &request);
	learn(fixture);
	code = (int)verdict->code;
	snprintf(fixture->text, sizeof(fixture->text), "%s", verdict->text);
	wire_free(verdict);
	update_reset(&update);
	buf_free(&packed);
	return code;
}

void fixture_report_node(struct fixture *fixture, uint32_t node, uint64_t boot_id,
			 const char *kernel)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeReport report = WIRE__NODE_REPORT__INIT;

	if (state_node(fixture->state, node)->boot_id != boot_id)
		fixture->elapsed[node] = (struct cluster_clock){ 0 };
	report.kernel_boot_id = (char *)kernel;
	report.disk_id = node;
	command.body_case = WIRE__COMMAND__BODY_NODE_REPORT;
	command.node_report = &report;
	CU_ASSERT_EQUAL(fixture_apply(fixture, node, boot_id, &command), 0);
}

int fixture_report_vm(struct fixture *fixture, uint32_t node, uint64_t boot_id, uint64_t generation,
		      Wire__VmReport__What what)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmReport report = WIRE__VM_REPORT__INIT;

	report.vm = state_vm_named(fixture->state, "a")->id;
	report.generation = generation;
	report.what = what;
	report.look = state_vm_named(fixture->state, "a")->look;
	command.body_case = WIRE__COMMAND__BODY_VM_REPORT;
	command.vm_report = &report;
	return fixture_apply(fixture, node, boot_id, &command);
}

int fixture_look(struct fixture *fixture, uint32_t node)
{
	return fixture_report_vm(fixture, node, state_node(fixture->state, node)->boot_id,
				 state_vm_named(fixture->state, "a")->generation,
				 WIRE__VM_REPORT__WHAT__ABSENT);
}

int fixture_step_vm(struct fixture *fixture, Wire__Vm__Phase next, uint32_t node)
{
	const Wire__Vm *vm = state_vm_named(fixture->state, "a");
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmStep step = WIRE__VM_STEP__INIT;

	step.vm = vm->id;
	step.generation = vm->generation;
	step.phase = vm->phase;
	step.next = next;
	step.node = node;
	command.body_case = WIRE__COMMAND__BODY_VM_STEP;
	command.vm_step = &step;
	return fixture_apply(fixture, 1, 101, &command);
}

int fixture_verdict(struct fixture *fixture, uint32_t node, Wire__Node__State state)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeVerdict body = WIRE__NODE_VERDICT__INIT;

	body.node = node;
	body.incarnation = state_node(fixture->state, node)->incarnation;
	body.state = state;
	body.reason = (char *)"it left the totem ring";
	command.body_case = WIRE__COMMAND__BODY_NODE_VERDICT;
	command.node_verdict = &body;
	return fixture_apply(fixture, 1, 101, &command);
}

uint64_t fixture_begin_fence(struct fixture *fixture, uint32_t node)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceBegin begin = WIRE__FENCE_BEGIN__INIT;
	size_t n;

	begin.node = node;
	begin.incarnation = state_node(fixture->state, node)->incarnation;
	begin.device =
		((const Wire__Fence *)state_at(fixture->state, WIRE__TABLE__TABLE_FENCE, 0))->id;
	begin.executor = 1;
	command.body_case = WIRE__COMMAND__BODY_FENCE_BEGIN;
	command.fence_begin = &begin;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	n = state_count(fixture->state, WIRE__TABLE__TABLE_OPERATION);
	return ((const Wire__Operation *)state_at(fixture->state, WIRE__TABLE__TABLE_OPERATION,
						  n - 1))
		->id;
}

int fixture_end_fence_saying(struct fixture *fixture, uint64_t op, bool off, const char *text)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceResult result = WIRE__FENCE_RESULT__INIT;

	result.op = op;
	result.off = result.ok = off;
	result.text = (char *)text;
	command.body_case = WIRE__COMMAND__BODY_FENCE_RESULT;
	command.fence_result = &result;
	return fixture_apply(fixture, 1, 101, &command);
}

int fixture_end_fence(struct fixture *fixture, uint64_t op, bool off)
{
	return fixture_end_fence_saying(fixture, op, off, "said the device");
}

void fixture_add_fence(struct fixture *fixture, const char *name, uint32_t node)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceAdd add = WIRE__FENCE_ADD__INIT;
	Wire__Fence fence = WIRE__FENCE__INIT;
	Wire__FenceTarget target = WIRE__FENCE_TARGET__INIT, *targets = &target;

	fence.name = (char *)name;
	fence.agent = (char *)"fence_ipmilan";
	fence.targets = &targets;
	fence.n_targets = 1;
	target.node = node;
	add.fence = &fence;
	command.body_case = WIRE__COMMAND__BODY_FENCE_ADD;
	command.fence_add = &add;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
}

void fixture_remove_fence(struct fixture *fixture, const char *name)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceRemove remove = WIRE__FENCE_REMOVE__INIT;

	remove.name = (char *)name;
	command.body_case = WIRE__COMMAND__BODY_FENCE_REMOVE;
	command.fence_remove = &remove;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
}

static void add_vm(struct fixture *fixture)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmAdd add = WIRE__VM_ADD__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	Wire__Essence essence = WIRE__ESSENCE__INIT;

	essence.memory_mib = 512;
	essence.virt_type = (char *)"qemu";
	vm.name = (char *)"a";
	vm.uuid = (char *)"00000000-0000-4000-8000-000000000001";
	vm.xml = (char *)"<domain/>";
	vm.essence = &essence;
	vm.wanted = WIRE__VM__WANTED__RUNNING;
	add.vm = &vm;
	command.body_case = WIRE__COMMAND__BODY_VM_ADD;
	command.vm_add = &add;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
}

struct fixture *fixture_new(void)
{
	struct fixture *fixture = mem_new(struct fixture);
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__Genesis genesis = WIRE__GENESIS__INIT;
	Wire__Cluster cluster = WIRE__CLUSTER__INIT;
	Wire__Node nodes[3], *list[3];
	uint32_t voters[] = { 1, 2, 3 };
	char names[3][4] = { "n1", "n2", "n3" };

	fixture->state = state_new();
	fixture->booted_ms[3] = 0 - 5ULL * DAY_MS; /* before it had a daemon */
	cluster.id = 1;
	cluster.voters = voters;
	cluster.n_voters = 3;
	for (unsigned i = 0; i < 3; i++) {
		wire__node__init(&nodes[i]);
		nodes[i].id = i + 1;
		nodes[i].name = names[i];
		list[i] = &nodes[i];
	}
	genesis.cluster = &cluster;
	genesis.nodes = list;
	genesis.n_nodes = 3;
	command.body_case = WIRE__COMMAND__BODY_GENESIS;
	command.genesis = &genesis;
	CU_ASSERT_EQUAL(fixture_apply(fixture, 1, 101, &command), 0);
	for (uint32_t node = 1; node <= 3; node++)
		fixture_report_node(fixture, node, 100 + node, "first boot");
	fixture_add_fence(fixture, "bmc", 2);
	add_vm(fixture);
	for (uint32_t node = 1; node <= 3; node++)
		CU_ASSERT_EQUAL(fixture_look(fixture, node), 0);
	CU_ASSERT_EQUAL(fixture_step_vm(fixture, WIRE__VM__PHASE__STARTING, 2), 0);
	CU_ASSERT_EQUAL(fixture_report_vm(fixture, 2, 102, 1, WIRE__VM_REPORT__WHAT__RUNNING), 0);
	CU_ASSERT_EQUAL(state_vm_named(fixture->state, "a")->phase, WIRE__VM__PHASE__RUN);
	return fixture;
}

void fixture_free(struct fixture *fixture)
{
	state_free(fixture->state);
	free(fixture);
}

const Wire__Vm *fixture_vm(const struct fixture *fixture)
{
	return state_vm_named(fixture->state, "a");
}

int fixture_try_device(struct fixture *fixture, const char *device, uint32_t node, bool status_only)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__FenceBegin begin = WIRE__FENCE_BEGIN__INIT;

	begin.node = node;
	begin.incarnation = state_node(fixture->state, node)->incarnation;
	begin.device = state_fence_named(fixture->state, device)->id;
	begin.executor = 1;
	begin.status_only = status_only;
	command.body_case = WIRE__COMMAND__BODY_FENCE_BEGIN;
	command.fence_begin = &begin;
	return fixture_apply(fixture, 1, 101, &command);
}

int fixture_try_fence(struct fixture *fixture, uint32_t node, bool status_only)
{
	return fixture_try_device(fixture, "bmc", node, status_only);
}

int fixture_want(struct fixture *fixture, Wire__Vm__Wanted wanted, Wire__Vm__Action action)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmWant body = WIRE__VM_WANT__INIT;

	body.name = (char *)"a";
	body.wanted = wanted;
	body.action = action;
	command.body_case = WIRE__COMMAND__BODY_VM_WANT;
	command.vm_want = &body;
	return fixture_apply(fixture, 1, 101, &command);
}

int fixture_move(struct fixture *fixture, uint32_t to, Wire__VmMove__How how, const char *image)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmMove move = WIRE__VM_MOVE__INIT;

	move.name = (char *)"a";
	move.to = to;
	move.how = how;
	move.image = (char *)image;
	command.body_case = WIRE__COMMAND__BODY_VM_MOVE;
	command.vm_move = &move;
	return fixture_apply(fixture, 1, 101, &command);
}

int fixture_set_managed(struct fixture *fixture, const char *value)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VmSet set = WIRE__VM_SET__INIT;
	Wire__Param managed = WIRE__PARAM__INIT, *changes = &managed;

	managed.key = (char *)"managed";
	managed.value = (char *)value;
	set.name = (char *)"a";
	set.changes = &changes;
	set.n_changes = 1;
	command.body_case = WIRE__COMMAND__BODY_VM_SET;
	command.vm_set = &set;
	return fixture_apply(fixture, 1, 101, &command);
}

bool fixture_has_event(const struct fixture *fixture, const char *text)
{
	for (size_t i = 0; i < state_count(fixture->state, WIRE__TABLE__TABLE_EVENT); i++) {
		const Wire__Event *event = state_at(fixture->state, WIRE__TABLE__TABLE_EVENT, i);

		if (strcmp(said_words(event->text), text) == 0)
			return true;
	}
	return false;
}

int fixture_add_volume(struct fixture *fixture, const char *name, const char *target)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__VolumeAdd add = WIRE__VOLUME_ADD__INIT;
	Wire__Volume volume = WIRE__VOLUME__INIT;

	volume.name = (char *)name;
	volume.driver = (char *)"dir";
	volume.target = (char *)target;
	volume.declared_shared = true;
	add.volume = &volume;
	command.body_case = WIRE__COMMAND__BODY_VOLUME_ADD;
	command.volume_add = &add;
	return fixture_apply(fixture, 1, 101, &command);
}

void fixture_tell_volume(struct fixture *fixture, uint32_t node, const char *volume)
{
	Wire__Command command = WIRE__COMMAND__INIT;
	Wire__NodeReport report = WIRE__NODE_REPORT__INIT;
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	char *volumes[] = { (char *)volume };

	facts.agent_ok = true;
	facts.volumes = volumes;
	facts.n_volumes = 1;
	report.facts = &facts;
	report.kernel_boot_id = (char *)"first boot";
	command.body_case = WIRE__COMMAND__BODY_NODE_REPORT;
	command.node_report = &report;
	CU_ASSERT_EQUAL(fixture_apply(fixture, node, 100 + node, &command), 0);
}
