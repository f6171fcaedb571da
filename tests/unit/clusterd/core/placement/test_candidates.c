/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which nodes are candidates for a VM. */
#include "clusterd/core/placement/candidates.h"

#include <stdio.h>

#include "clusterd/core/placement/place.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/cpu_compat.h"
#include "tests/sim/rng.h"
#include "tests/unit/unit.h"

enum { NODES = 12, VMS = 40, VOLUMES = 3, CLUSTERS = 100 };

static void put(struct state *state, uint32_t table, uint64_t id, const ProtobufCMessage *record)
{
	struct update update;

	update_init(&update);
	state_put(state, table, id, record, &update);
	update_reset(&update);
}

static bool once_in(struct rng *rng, uint32_t n)
{
	return rng_below(rng, n) == 0;
}

/* One of these, mostly the first one. */
static char *some(struct rng *rng, const char *first, const char *second)
{
	return (char *)(once_in(rng, 4) ? second : first);
}

static void put_node(struct state *state, struct rng *rng, uint32_t id)
{
	char *volumes[] = { (char *)"v1", (char *)"v2", (char *)"v3" };
	char *bridges[] = { some(rng, "br0", "br1") }, *networks[] = { some(rng, "lan", "dmz") };
	char *lacks[] = { (char *)"/iso/a", (char *)"pci 0000:81:00.0" };
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;
	char name[8];

	snprintf(name, sizeof(name), "n%u", id);
	facts.agent_ok = !once_in(rng, 8);
	facts.kvm = !once_in(rng, 6);
	facts.cpu_vendor = some(rng, "Intel", "Other");
	facts.cpu_features = some(rng, "aes avx", "");
	facts.cpu_models = some(rng, "Haswell Nehalem", "Nehalem");
	facts.machines = some(rng, "pc-q35-7.2 pc-q35-8.0", "pc-q35-7.2");
	facts.emulator = some(rng, "/usr/bin/qemu", "/opt/qemu");
	facts.bridges = bridges;
	facts.n_bridges = 1;
	facts.networks = networks;
	facts.n_networks = 1;
	facts.volumes = volumes;
	facts.n_volumes = VOLUMES - once_in(rng, 3);
	facts.lacks = lacks + once_in(rng, 2);
	facts.n_lacks = once_in(rng, 2);
	node.id = id;
	node.name = name;
	node.state = once_in(rng, 8) ? WIRE__NODE__STATE__LOST : WIRE__NODE__STATE__UP;
	node.witness = once_in(rng, 12);
	node.drained = once_in(rng, 12);
	node.facts = once_in(rng, 20) ? NULL : &facts;
	put(state, WIRE__TABLE__TABLE_NODE, id, &node.base);
}

static void put_volume(struct state *state, uint64_t id)
{
	Wire__Volume volume = WIRE__VOLUME__INIT;
	char name[8], target[16];

	snprintf(name, sizeof(name), "v%u", (unsigned)id);
	snprintf(target, sizeof(target), "/srv/v%u", (unsigned)id);
	volume.id = id;
	volume.name = name;
	volume.target = target;
	put(state, WIRE__TABLE__TABLE_VOLUME, id, &volume.base);
}

static void put_vm(struct state *state, struct rng *rng, uint64_t id)
{
	Wire__Nic nic = WIRE__NIC__INIT, *nics = &nic;
	Wire__Disk disk = WIRE__DISK__INIT, iso = WIRE__DISK__INIT, *disks[] = { &disk, &iso };
	char *devices[] = { (char *)"hostdev pci 0000:81:00.0" };
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	uint32_t owners[] = { 1 + rng_below(rng, NODES), 1 + rng_below(rng, NODES) };
	char name[16], source[40];

	snprintf(name, sizeof(name), "vm%u", (unsigned)id);
	snprintf(source, sizeof(source), "/srv/v%u/%s", 1 + rng_below(rng, VOLUMES + 1), name);
	disk.source = source;
	nic.kind = some(rng, "bridge", "network");
	nic.source = some(rng, "br0", "lan");
	essence.virt_type = some(rng, "kvm", "qemu");
	essence.machine = some(rng, "pc-q35-7.2", "pc-q35-8.0");
	essence.emulator = some(rng, "", "/opt/qemu");
	essence.cpu = some(rng, "", "host-model");
	iso.source = some(rng, "", "/iso/a");
	essence.disks = disks;
	essence.n_disks = ARRAY_SIZE(disks);
	essence.devices = devices;
	essence.n_devices = once_in(rng, 8);
	essence.nics = &nics;
	essence.n_nics = 1;
	vm.id = id;
	vm.name = name;
	vm.cpu = some(rng, some(rng, "", "2008r2"), "Haswell");
	vm.essence = once_in(rng, 20) ? NULL : &essence;
	vm.no_ha = once_in(rng, 10);
	vm.last_node = rng_below(rng, NODES + 1);
	vm.possible_owners = owners;
	vm.n_possible_owners = once_in(rng, 4) ? ARRAY_SIZE(owners) : 0;
	put(state, WIRE__TABLE__TABLE_VM, id, &vm.base);
}

/* One by one, it is the same. */
static void compare(const struct state *state, uint64_t ready)
{
	uint64_t nodes[VMS], all = candidates_find(state, ready, nodes);
	char room[CPU_WHY_SIZE];

	for (uint32_t id = 1; id <= NODES; id++) {
		const Wire__Node *node = state_node(state, id);

		CU_ASSERT_EQUAL(!place_unfit(ready, node, room, sizeof(room)),
				all >> (id - 1) & 1);
		for (size_t i = 0; i < VMS; i++) {
			const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

			CU_ASSERT_EQUAL(!place_start_blocked(state, ready, vm, node, room,
							     sizeof(room)),
					nodes[i] >> (id - 1) & 1);
		}
	}
}

static void test_one_by_one(void)
{
	for (uint64_t seed = 1; seed <= CLUSTERS; seed++) {
		struct state *state = state_new();
		struct rng rng = { seed };

		for (uint32_t id = 1; id <= NODES; id++)
			put_node(state, &rng, id);
		for (uint64_t id = 1; id <= VOLUMES; id++)
			put_volume(state, id);
		for (uint64_t id = 1; id <= VMS; id++)
			put_vm(state, &rng, 100 + id);
		compare(state, UINT64_MAX);
		compare(state, 0x5ff);
		state_free(state);
	}
}

static void put_twin_node(struct state *state, uint32_t id, const char *disk_name)
{
	char *volumes[] = { (char *)"v1" }, *disk_names[] = { (char *)disk_name };
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;

	facts.agent_ok = true;
	facts.volumes = volumes;
	facts.n_volumes = id % 2;
	facts.disk_names = disk_names;
	facts.n_disk_names = 1;
	node.id = id;
	node.state = WIRE__NODE__STATE__UP;
	node.facts = &facts;
	put(state, WIRE__TABLE__TABLE_NODE, id, &node.base);
}

static void put_twin_vm(struct state *state, struct rng *rng, uint64_t id)
{
	char *files[] = { (char *)"/srv/v1/nvram" };
	Wire__Disk disk = WIRE__DISK__INIT, *disks = &disk;
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Vm vm = WIRE__VM__INIT;

	disk.source = some(rng, "/dev/sdb", "/srv/disk");
	disk.readonly = once_in(rng, 2);
	essence.disks = &disks;
	essence.n_disks = 1;
	essence.state = files;
	essence.n_state = once_in(rng, 2);
	vm.id = id;
	vm.essence = &essence;
	vm.last_node = vm.ran_on = 1 + rng_below(rng, 4);
	put(state, WIRE__TABLE__TABLE_VM, id, &vm.base);
}

/* Only VMs and nodes that differ in little share their answers. */
static void test_nearly_alike(void)
{
	for (uint64_t seed = 1; seed <= 10; seed++) {
		struct state *state = state_new();
		Wire__Cluster cluster = WIRE__CLUSTER__INIT;
		const char *unknown = seed % 3 ? "/dev/sdb=" : "/dev/sdc=/dev/mapper/b";
		struct rng rng = { seed };

		cluster.feature_level = 2 + seed % 2;
		put(state, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster.base);
		for (uint32_t id = 1; id <= NODES; id++)
			put_twin_node(state, id, some(&rng, unknown, "/dev/sdb=/dev/mapper/a"));
		put_volume(state, 1);
		for (uint64_t id = 1; id <= VMS; id++)
			put_twin_vm(state, &rng, id);
		compare(state, UINT64_MAX);
		state_free(state);
	}
}

UNIT_MAIN("clusterd/core/placement/candidates", { "one_by_one", test_one_by_one },
	  { "nearly alike", test_nearly_alike })
