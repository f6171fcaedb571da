/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/bench/fleet.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"
#include "clusterd/core/balance/arbiter.h"
#include "clusterd/core/state/feature.h"
#include "wire/message.h"

enum { GUESTS_MAX = 1024, LINK_BYTES_S = 1000 << 20 };

static void put(struct fleet *fleet, uint32_t table, uint64_t id, const ProtobufCMessage *record)
{
	struct update update;

	update_init(&update);
	state_put(fleet->state, table, id, record, &update);
	update_reset(&update);
}

void fleet_set(struct fleet *fleet, enum setting_id id, const char *value)
{
	Wire__Setting setting = WIRE__SETTING__INIT;

	setting.id = id + 1;
	setting.name = (char *)settings[id].name;
	setting.value = (char *)value;
	put(fleet, WIRE__TABLE__TABLE_SETTING, setting.id, &setting.base);
}

static void add_node(struct fleet *fleet, uint32_t id, uint32_t cpus, uint64_t memory_mib)
{
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__LinkSpeed link = WIRE__LINK_SPEED__INIT, *links = &link;
	Wire__Node node = WIRE__NODE__INIT;
	char name[16];

	snprintf(name, sizeof(name), "n%u", id);
	wire__load__init(&fleet->nodes[id]);
	facts.agent_ok = true;
	facts.memory_mib = fleet->nodes[id].free_mib = memory_mib;
	facts.cpus = fleet->nodes[id].cpus = cpus;
	link.node = id % fleet->nodes_n + 1;
	link.bytes_s = LINK_BYTES_S;
	node.id = id;
	node.name = name;
	node.state = WIRE__NODE__STATE__UP;
	node.facts = &facts;
	node.links = &links;
	node.n_links = 1;
	put(fleet, WIRE__TABLE__TABLE_NODE, id, &node.base);
	fleet->view.ready |= plan_bit(id);
}

struct fleet *fleet_new(uint32_t nodes_n, uint32_t cpus, uint64_t memory_mib)
{
	Wire__Cluster cluster = WIRE__CLUSTER__INIT;
	struct fleet *fleet = mem_new(struct fleet);

	fleet->state = state_new();
	fleet->view = (struct balance_view){ .state = fleet->state, .loads = &fleet->loads };
	fleet->nodes_n = nodes_n;
	fleet->on = mem_new_array(uint32_t, STATE_VMS_MAX);
	fleet->vms = mem_new_array(Wire__GuestLoad, STATE_VMS_MAX);
	cluster.id = 1;
	cluster.feature_level = FEATURE_ARBITER;
	put(fleet, WIRE__TABLE__TABLE_CLUSTER, cluster.id, &cluster.base);
	fleet_set(fleet, SET_BALANCE_MODE, "automatic");
	fleet_set(fleet, SET_PLACEMENT_OVERHEAD_MIB, "0");
	fleet_set(fleet, SET_PLACEMENT_OVERHEAD_PERCENT, "0");
	for (uint32_t id = 1; id <= nodes_n; id++)
		add_node(fleet, id, cpus, memory_mib);
	return fleet;
}

void fleet_free(struct fleet *fleet)
{
	loads_free(&fleet->loads);
	state_free(fleet->state);
	free(fleet->on);
	free(fleet->vms);
	free(fleet);
}

void fleet_add(struct fleet *fleet, uint32_t node, uint64_t memory_mib, uint32_t cpu)
{
	Wire__Holder holder = WIRE__HOLDER__INIT, *holders = &holder;
	Wire__GuestLoad *load = &fleet->vms[fleet->vms_n];
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	char name[16];

	snprintf(name, sizeof(name), "vm%u", fleet->vms_n);
	wire__guest_load__init(load);
	load->cpu = cpu;
	essence.memory_mib = load->resident_mib = memory_mib;
	essence.vcpus = 1;
	essence.virt_type = (char *)"qemu";
	vm.owner = holder.node = fleet->on[fleet->vms_n] = node;
	vm.id = load->vm = ++fleet->vms_n;
	vm.name = name;
	vm.wanted = WIRE__VM__WANTED__RUNNING;
	vm.phase = WIRE__VM__PHASE__RUN;
	vm.essence = &essence;
	vm.maybe = &holders;
	vm.n_maybe = 1;
	put(fleet, WIRE__TABLE__TABLE_VM, vm.id, &vm.base);
}

Wire__Vm *fleet_open(const struct fleet *fleet, uint32_t vm)
{
	return state_open(fleet->state, WIRE__TABLE__TABLE_VM, vm + 1);
}

void fleet_put(struct fleet *fleet, Wire__Vm *vm)
{
	put(fleet, WIRE__TABLE__TABLE_VM, vm->id, &vm->base);
	wire_free(vm);
}

void fleet_set_vcpus(struct fleet *fleet, uint32_t vm, uint32_t vcpus)
{
	Wire__Vm *record = fleet_open(fleet, vm);
	uint32_t most = fleet->nodes[record->owner].cpus;

	record->essence->vcpus = vcpus < most ? vcpus : most;
	fleet_put(fleet, record);
}

static void report_node(struct fleet *fleet, uint32_t node)
{
	static Wire__GuestLoad guests[GUESTS_MAX], *list[GUESTS_MAX];
	Wire__Load load = fleet->nodes[node];
	uint64_t has = load.cpus * UINT64_C(1000), demand = load.cpu;
	size_t n = 0;

	for (uint32_t v = 0; v < fleet->vms_n; v++)
		if (fleet->on[v] == node && fleet->vms[v].vm && n < GUESTS_MAX) {
			guests[n] = fleet->vms[v];
			list[n] = &guests[n];
			demand += guests[n++].cpu;
		}
	for (size_t i = 0; i < n && demand > has; i++) {
		uint32_t vcpus = state_vm(fleet->state, guests[i].vm)->essence->vcpus;
		uint32_t gets = (uint32_t)(guests[i].cpu * has / demand);

		guests[i].wait = (guests[i].cpu - gets) / vcpus;
		guests[i].cpu = gets;
		load.cpu_wait = (uint32_t)((demand - has) * 1000 / demand);
	}
	load.cpu = load.peak = (uint32_t)(demand < has ? demand : has);
	load.guests = list;
	load.n_guests = n;
	loads_hear(&fleet->loads, fleet->state, node, &load, fleet->view.now_ms);
}

void fleet_report(struct fleet *fleet, uint32_t ms)
{
	fleet->view.clock_ms = fleet->view.now_ms += ms;
	for (uint32_t node = 1; node <= fleet->nodes_n; node++)
		report_node(fleet, node);
}

void fleet_move(struct fleet *fleet, const struct balance_move *move)
{
	Wire__Vm *vm = fleet_open(fleet, (uint32_t)move->vm - 1);

	arbiter_note_move(vm, fleet->view.clock_ms);
	vm->owner = vm->maybe[0]->node = fleet->on[move->vm - 1] = move->to;
	fleet_put(fleet, vm);
}
