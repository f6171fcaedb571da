/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that clusterctl plan gets the same input that the cluster itself plans with. */
#include "clusterd/control/planner_export.h"

#include <stdio.h>
#include <string.h>

#include "api/json_field.h"
#include "clusterctl/plan/cluster_model.h"
#include "clusterd/core/placement/candidates.h"
#include "clusterd/core/placement/usage.h"
#include "tests/sim/rng.h"
#include "tests/unit/said.h"
#include "tests/unit/control_fixture.h"
#include "tests/unit/unit.h"

enum { CLUSTERS = 60, NODES = 3, VMS = 12 };

static void load_node(struct core *core, struct rng *rng, uint32_t id)
{
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;
	char name[8], *lacks[] = { (char *)"/iso/a", (char *)"pci 0000:81:00.0" };

	snprintf(name, sizeof(name), "n%u", id);
	facts.agent_ok = true;
	facts.memory_mib = 4096 + rng_below(rng, 4096);
	facts.cpus = 1 + rng_below(rng, 8);
	facts.pages_2m_mib = rng_below(rng, 2) * 2048;
	facts.pages_1g_mib = rng_below(rng, 2) * 4096;
	facts.lacks = lacks;
	facts.n_lacks = rng_below(rng, 3);
	node.id = id;
	node.name = name;
	node.state = WIRE__NODE__STATE__UP;
	node.facts = rng_below(rng, 8) ? &facts : NULL;
	control_fixture_load(core, WIRE__TABLE__TABLE_NODE, id, &node.base);
}

static void load_vm(struct core *core, struct rng *rng, uint64_t id)
{
	static const uint32_t pages[] = { 0, 0, 2, 1024 };
	Wire__Holder holder = WIRE__HOLDER__INIT, *holders = &holder;
	Wire__Disk disk = WIRE__DISK__INIT, *disks = &disk;
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	char name[16], *devices[] = { (char *)"hostdev pci 0000:81:00.0" };

	snprintf(name, sizeof(name), "vm%u", (unsigned)id);
	essence.memory_mib = 1 + rng_below(rng, 2048);
	essence.vcpus = 1 + rng_below(rng, 4);
	essence.page_mib = pages[rng_below(rng, ARRAY_SIZE(pages))];
	essence.virt_type = (char *)"qemu";
	disk.source = (char *)"/iso/a";
	essence.disks = &disks;
	essence.n_disks = rng_below(rng, 2);
	essence.devices = devices;
	essence.n_devices = rng_below(rng, 2);
	vm.id = id;
	vm.name = name;
	vm.essence = &essence;
	vm.wanted = WIRE__VM__WANTED__RUNNING;
	if (rng_below(rng, 2)) {
		vm.phase = WIRE__VM__PHASE__RUN;
		vm.owner = holder.node = 1 + rng_below(rng, NODES);
		vm.maybe = &holders;
		vm.n_maybe = 1;
	}
	control_fixture_load(core, WIRE__TABLE__TABLE_VM, id, &vm.base);
}

/* clusterctl makes rules from what VMs have in common (clusterctl/plan/cluster_model_live.c). */
static json_t *vm_without_rules(const struct view_source *source, const Wire__Vm *vm)
{
	json_t *json = planner_export_of_vm(source, vm);
	bool has_device = vm->essence->n_devices;

	CU_ASSERT_STRING_EQUAL(field_text(json, "device"), has_device ? "pci 0000:81:00.0" : "");
	json_object_del(json, "device");
	return json;
}

/* As clusterctl puts it together. */
static struct cluster_model *snapshot_of(const struct core *core)
{
	const struct view_source source = control_fixture_source(core);
	json_t *nodes = json_array(), *vms = json_array();
	char why[SNAPSHOT_WHY_SIZE] = "";
	struct cluster_model *snapshot;

	for (uint32_t i = 0; i < NODES; i++)
		json_array_append_new(
			nodes,
			planner_export_of_node(&source,
					       state_at(source.state, WIRE__TABLE__TABLE_NODE, i)));
	for (uint32_t i = 0; i < VMS; i++)
		json_array_append_new(vms, vm_without_rules(&source,
			state_at(source.state, WIRE__TABLE__TABLE_VM, i)));
	snapshot = cluster_model_read(json_pack("{s:{s:i, s:i, s:i, s:i}, s:o, s:o}", "settings",
						"overhead_mib", 0, "overhead_percent", 0,
						"reserve_mib", 0, "reserve_percent", 0, "nodes",
						nodes, "vms", vms),
				      why);
	if (!snapshot)
		printf("%s\n", why);
	CU_ASSERT_PTR_NOT_NULL_FATAL(snapshot);
	return snapshot;
}

static bool same(const int64_t *a, const int64_t *b)
{
	return memcmp(a, b, PLAN_HARD * sizeof(*a)) == 0;
}

static void compare(const struct core *core)
{
	const struct view_source source = control_fixture_source(core);
	struct cluster_model *snapshot = snapshot_of(core);
	uint64_t candidates[VMS];
	struct node_usage layout;

	node_usage_make(source.state, source.busy.loads, NULL, &layout);
	candidates_find(source.state, source.standing.ready, candidates);
	for (size_t i = 0; i < NODES; i++)
		CU_ASSERT(same(snapshot->cluster.nodes[i].has, layout.nodes[i].has));
	for (size_t i = 0; i < VMS; i++) {
		const struct plan_vm *vm = &snapshot->cluster.vms[i];

		CU_ASSERT(same(vm->takes, layout.vms[i].takes));
		CU_ASSERT_EQUAL(vm->on, layout.vms[i].on);
		CU_ASSERT_EQUAL(vm->starts, candidates[i]);
	}
	node_usage_done(&layout);
	cluster_model_free(snapshot);
}

static void test_same(void)
{
	for (uint64_t seed = 1; seed <= CLUSTERS; seed++) {
		struct core *core = control_fixture_core(0, 0);
		struct rng rng = { seed };

		if (seed % 2)
			control_fixture_setting(core, "placement.vcpu_ratio", "3");
		for (uint32_t id = 1; id <= NODES; id++)
			load_node(core, &rng, id);
		for (uint64_t id = 1; id <= VMS; id++)
			load_vm(core, &rng, 100 + id);
		compare(core);
		core_free(core);
	}
}

/* ---- what was measured ---- */

static void load_large_node(struct core *core, uint32_t id, const char *name)
{
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;

	facts.agent_ok = true;
	facts.memory_mib = 65536;
	facts.cpus = 8;
	node.id = id;
	node.name = (char *)name;
	node.state = WIRE__NODE__STATE__UP;
	node.facts = &facts;
	control_fixture_load(core, WIRE__TABLE__TABLE_NODE, id, &node.base);
}

/* With two VMs on each of two nodes, and one that is nowhere yet. */
static struct core *core_with_five(void)
{
	static const char *const names[] = { "a", "b", "c", "d", "e" };
	struct core *core = control_fixture_core(0, 0);

	load_large_node(core, 1, "n1");
	load_large_node(core, 2, "n2");
	for (uint32_t i = 0; i < ARRAY_SIZE(names); i++) {
		Wire__Holder holder = WIRE__HOLDER__INIT, *maybe = &holder;
		Wire__Essence essence = WIRE__ESSENCE__INIT;
		Wire__Vm vm = WIRE__VM__INIT;

		essence.memory_mib = 512;
		vm.id = 20 + i;
		vm.name = (char *)names[i];
		vm.essence = &essence;
		vm.wanted = WIRE__VM__WANTED__RUNNING;
		if (i < 4) {
			vm.phase = WIRE__VM__PHASE__RUN;
			vm.owner = holder.node = 1 + i % 2;
			vm.maybe = &maybe;
			vm.n_maybe = 1;
		}
		control_fixture_load(core, WIRE__TABLE__TABLE_VM, vm.id, &vm.base);
	}
	return core;
}

static json_t *document_of(const struct view_source *source)
{
	json_t *nodes = json_array(), *vms = json_array();

	for (size_t i = 0; i < state_count(source->state, WIRE__TABLE__TABLE_NODE); i++)
		json_array_append_new(nodes, planner_export_of_node(
						     source, state_at(source->state,
								      WIRE__TABLE__TABLE_NODE, i)));
	for (size_t i = 0; i < state_count(source->state, WIRE__TABLE__TABLE_VM); i++)
		json_array_append_new(
			vms, planner_export_of_vm(
				     source, state_at(source->state, WIRE__TABLE__TABLE_VM, i)));
	return json_pack("{s:{s:i, s:i, s:i, s:i}, s:o, s:o}", "settings", "overhead_mib", 0,
			 "overhead_percent", 0, "reserve_mib", 0, "reserve_percent", 0, "nodes",
			 nodes, "vms", vms);
}

static void hear(struct loads *loads, const struct state *state, uint32_t node, uint32_t busy)
{
	Wire__Load load = WIRE__LOAD__INIT;
	Wire__GuestLoad guests[2], *list[] = { &guests[0], &guests[1] };

	for (size_t i = 0; i < ARRAY_SIZE(guests); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, node - 1 + 2 * i);

		guests[i] = (Wire__GuestLoad)WIRE__GUEST_LOAD__INIT;
		guests[i].vm = vm->id;
		guests[i].cpu = 333 * (uint32_t)(i + 1);
		guests[i].resident_mib = i ? 5000 : 10;
	}
	load.cpus = 8;
	load.cpu = busy;
	load.guests = list;
	load.n_guests = ARRAY_SIZE(guests);
	loads_hear(loads, state, node, &load, 1000);
}

static void test_loads(void)
{
	struct core *core = core_with_five();
	struct view_source source = control_fixture_source(core);
	struct loads loads = { 0 };
	struct cluster_model *snapshot;
	struct node_usage layout;
	char why[SNAPSHOT_WHY_SIZE];

	for (int i = 0; i < LOAD_REPORTS; i++)
		hear(&loads, source.state, 1, 7777);
	hear(&loads, source.state, 2, 2001);
	source.busy.loads = &loads;
	node_usage_make(source.state, &loads, NULL, &layout);
	snapshot = cluster_model_read(document_of(&source), why);
	CU_ASSERT_STRING_EQUAL(said_words(why), "");
	CU_ASSERT_PTR_NOT_NULL_FATAL(snapshot);
	CU_ASSERT_EQUAL(layout.nodes[0].uses[PLAN_CPU], 7777 - 999);
	CU_ASSERT_EQUAL(layout.nodes[0].has[PLAN_CPU], 6400);
	CU_ASSERT(layout.vms[2].takes[PLAN_MEMORY] >= 5000);
	CU_ASSERT(layout.vms[2].takes[PLAN_CPU_VARIANCE] > 0);
	CU_ASSERT_EQUAL(snapshot->cluster.nodes_n, layout.cluster.nodes_n);
	for (size_t i = 0; i < layout.cluster.nodes_n; i++) {
		const struct plan_node *node = &snapshot->cluster.nodes[i];

		CU_ASSERT_EQUAL(node->has[PLAN_MEMORY], layout.nodes[i].has[PLAN_MEMORY]);
		CU_ASSERT_EQUAL(node->has[PLAN_CPU], layout.nodes[i].has[PLAN_CPU]);
		CU_ASSERT_EQUAL(node->uses[PLAN_CPU], layout.nodes[i].uses[PLAN_CPU]);
	}
	CU_ASSERT_EQUAL(snapshot->cluster.vms_n, 5);
	for (size_t i = 0; i < layout.cluster.vms_n; i++) {
		const struct plan_vm *vm = &snapshot->cluster.vms[i];

		CU_ASSERT_EQUAL(vm->takes[PLAN_MEMORY], layout.vms[i].takes[PLAN_MEMORY]);
		CU_ASSERT_EQUAL(vm->takes[PLAN_CPU], layout.vms[i].takes[PLAN_CPU]);
		CU_ASSERT_EQUAL(vm->takes[PLAN_CPU_VARIANCE],
				layout.vms[i].takes[PLAN_CPU_VARIANCE]);
		CU_ASSERT_EQUAL(vm->on, layout.vms[i].on);
	}
	cluster_model_free(snapshot);
	node_usage_done(&layout);
	loads_free(&loads);
	core_free(core);
}

UNIT_MAIN("clusterd/control/planner_export", { "same", test_same }, { "loads", test_loads })
