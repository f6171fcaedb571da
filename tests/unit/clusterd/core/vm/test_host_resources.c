/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests VMs that need files or devices of their node. */
#include "clusterd/core/vm/host_resources.h"

#include <stdlib.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/state/feature.h"
#include "tests/trace/world.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

/* The resources of a VM with all kinds of devices. */
struct planner_random {
	Wire__Disk disks[5], *disk[5];
	Wire__Nic nics[2], *nic[2];
	char *devices[5];
	Wire__Essence essence;
};

static void make(struct planner_random *made)
{
	static const char *const sources[] = { "/srv/vms/a.qcow2", "", "iscsi:iqn/1", "/iso/a.iso",
					       "/iso/may.iso" };
	static const char *const devices[] = {
		"hostdev optional usb 1234:5678", "hostdev pci 0000:81:00.0",
		"kernel /boot/vmlinuz", "kernel /xxx ~0123456789abcdef",
		"serial file /var/log/a",
	};

	*made = (struct planner_random){ .essence = WIRE__ESSENCE__INIT };
	for (size_t i = 0; i < ARRAY_SIZE(sources); i++) {
		made->disks[i] = (Wire__Disk)WIRE__DISK__INIT;
		made->disks[i].source = (char *)sources[i];
		made->disk[i] = &made->disks[i];
		made->devices[i] = (char *)devices[i];
	}
	made->disks[4].optional = made->disks[4].cdrom = true;
	for (size_t i = 0; i < ARRAY_SIZE(made->nics); i++) {
		made->nics[i] = (Wire__Nic)WIRE__NIC__INIT;
		made->nics[i].kind = (char *)(i ? "hostdev" : "bridge");
		made->nics[i].source = (char *)(i ? "pci 0000:03:10.1" : "br0");
		made->nic[i] = &made->nics[i];
	}
	made->essence.disks = made->disk;
	made->essence.n_disks = ARRAY_SIZE(made->disk);
	made->essence.nics = made->nic;
	made->essence.n_nics = ARRAY_SIZE(made->nic);
	made->essence.devices = made->devices;
	made->essence.n_devices = ARRAY_SIZE(made->devices);
}

static void test_each(void)
{
	static const char *const names[] = { "/srv/vms/a.qcow2", "/iso/a.iso", "pci 0000:03:10.1",
					     "pci 0000:81:00.0", "/boot/vmlinuz",
					     "file /var/log/a" };
	struct planner_random made;
	size_t at = 0;

	make(&made);
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		CU_ASSERT_STRING_EQUAL(host_resource_next(&made.essence, &at), names[i]);
	CU_ASSERT_PTR_NULL(host_resource_next(&made.essence, &at));
	CU_ASSERT_STRING_EQUAL(host_resource_tie(&made.essence), "pci 0000:03:10.1");
	made.essence.n_nics = 1;
	made.essence.n_devices = 1;
	CU_ASSERT_PTR_NULL(host_resource_tie(&made.essence));
	/* An empty <kernel> is no device. */
	made.devices[0] = (char *)"kernel ";
	CU_ASSERT_PTR_NULL(host_resource_tie(&made.essence));
	made.essence.n_disks = 0;
	made.devices[0] = (char *)"serial pty";
	at = 0;
	CU_ASSERT_PTR_NULL(host_resource_next(&made.essence, &at));
}

/* The template only as long as there are no variables: no node is left out for it later. */
static void test_firmware(void)
{
	Wire__Essence essence = WIRE__ESSENCE__INIT, live = WIRE__ESSENCE__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	size_t at = 0;

	CU_ASSERT_PTR_NULL(host_resource_template(&vm));
	CU_ASSERT_PTR_NULL(host_resource_running_loader(&vm));
	vm.essence = &essence;
	CU_ASSERT_PTR_NULL(host_resource_next(&essence, &at));
	CU_ASSERT_PTR_NULL(host_resource_template(&vm));
	at = 0;
	essence.loader = (char *)"/fw/CODE.fd";
	essence.nvram_template = (char *)"/fw/VARS.fd";
	CU_ASSERT_STRING_EQUAL(host_resource_next(&essence, &at), "/fw/CODE.fd");
	CU_ASSERT_PTR_NULL(host_resource_next(&essence, &at));
	CU_ASSERT_STRING_EQUAL(host_resource_template(&vm), "/fw/VARS.fd");
	vm.chain_last = (char *)"1";
	CU_ASSERT_PTR_NULL(host_resource_template(&vm));
	vm.live = &live;
	CU_ASSERT_PTR_NULL(host_resource_running_loader(&vm));
	live.loader = (char *)"/fw/OTHER.fd";
	CU_ASSERT_STRING_EQUAL(host_resource_running_loader(&vm), "/fw/OTHER.fd");
}

/* An older version does not read it, and takes no command that has it. */
static void test_firmware_at_each_level(void)
{
	struct world *world = world_new(3);

	world_add_vm(world, "a", 512);
	for (uint32_t level = FEATURE_FIRST; level <= FEATURE_SECOND; level++) {
		Wire__Command command = WIRE__COMMAND__INIT;
		Wire__FeatureRaise raise = WIRE__FEATURE_RAISE__INIT;
		Wire__VmEdit edit = WIRE__VM_EDIT__INIT;
		_cleanup_(wire_freep) Wire__Vm *vm = NULL;

		raise.level = level;
		command.body_case = WIRE__COMMAND__BODY_FEATURE_RAISE;
		command.feature_raise = &raise;
		world_ask(world, 1, &command);
		vm = wire_dup(&world_vm(world, "a")->base);
		wire_set(&vm->essence->loader, "/fw/CODE.fd");
		edit.name = vm->name;
		edit.xml = vm->xml;
		edit.essence = vm->essence;
		command.body_case = WIRE__COMMAND__BODY_VM_EDIT;
		command.vm_edit = &edit;
		world_ask(world, 1, &command);
		CU_ASSERT_EQUAL(world_verdict(world)->code, WIRE__VERDICT__CODE__OK);
		CU_ASSERT_STRING_EQUAL(world_vm(world, "a")->essence->loader,
				       level < FEATURE_SECOND ? "" : "/fw/CODE.fd");
	}
	world_free(world);
}

static void put(struct state *state, uint32_t table, uint64_t id, const ProtobufCMessage *record)
{
	struct update update;

	update_init(&update);
	state_put(state, table, id, record, &update);
	update_reset(&update);
}

static void test_missing(void)
{
	static char *lacks[] = { (char *)"/dev/sdb", (char *)"/iso/a.iso",
				 (char *)"pci 0000:81:00.0" };
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node other = WIRE__NODE__INIT;
	struct state *state = state_new();
	struct planner_random made;
	char room[256];

	make(&made);
	CU_ASSERT_PTR_NULL(host_resource_missing(state, &made.essence, &facts, room, sizeof(room)));
	facts.lacks = lacks;
	facts.n_lacks = 1;
	CU_ASSERT_PTR_NULL(host_resource_missing(state, &made.essence, &facts, room, sizeof(room)));
	facts.n_lacks = 3;
	CU_ASSERT_STRING_EQUAL(
		said_words(host_resource_missing(state, &made.essence, &facts, room, sizeof(room))),
		"has no /iso/a.iso");
	made.essence.n_disks = 0;
	CU_ASSERT_STRING_EQUAL(
		said_words(host_resource_missing(state, &made.essence, &facts, room, sizeof(room))),
		"has no pci 0000:81:00.0 that is set aside for guests (bound to "
		"vfio-pci)");
	/* A hook of libvirt's may make it, unless some node has it without that. */
	lacks[0] = (char *)"file /var/log/a";
	facts.n_lacks = 1;
	CU_ASSERT_PTR_NULL(host_resource_missing(state, &made.essence, &facts, room, sizeof(room)));
	other.id = 1;
	other.facts = &(Wire__NodeFacts)WIRE__NODE_FACTS__INIT;
	put(state, WIRE__TABLE__TABLE_NODE, other.id, &other.base);
	CU_ASSERT_STRING_EQUAL(
		said_words(host_resource_missing(state, &made.essence, &facts, room, sizeof(room))),
		"has no directory for /var/log/a");
	state_free(state);
}

static void free_names(char **names, size_t n)
{
	while (n)
		free(names[--n]);
	free(names);
}

/* A file on a volume is looked for there, and one that two VMs name only once. */
static void test_names(void)
{
	struct state *state = state_new();
	Wire__Volume volume = WIRE__VOLUME__INIT;
	struct planner_random made;
	char **names;
	size_t n;

	make(&made);
	volume.id = 1;
	volume.name = (char *)"vms";
	volume.target = (char *)"/srv/vms";
	put(state, WIRE__TABLE__TABLE_VOLUME, 1, &volume.base);
	for (uint64_t id = 10; id < 13; id++) {
		Wire__Vm vm = WIRE__VM__INIT;

		vm.id = id;
		vm.name = (char *)(id == 10 ? "a" : id == 11 ? "b" : "c");
		vm.essence = &made.essence;
		made.disks[0].source = (char *)(id == 12 ? "/other" : "/srv/vms/a.qcow2");
		vm.unmanaged = id == 12;
		put(state, WIRE__TABLE__TABLE_VM, id, &vm.base);
	}
	host_resource_names(state, 1000, &names, &n);
	CU_ASSERT_EQUAL_FATAL(n, 5);
	CU_ASSERT_STRING_EQUAL(names[0], "pci 0000:81:00.0");
	CU_ASSERT_STRING_EQUAL(names[1], "pci 0000:03:10.1");
	CU_ASSERT_STRING_EQUAL(names[2], "file /var/log/a");
	CU_ASSERT_STRING_EQUAL(names[3], "/iso/a.iso");
	CU_ASSERT_STRING_EQUAL(names[4], "/boot/vmlinuz");
	free_names(names, n);
	/* Devices first, and logs last, if there is no room for all. */
	host_resource_names(state, 71, &names, &n);
	CU_ASSERT_EQUAL_FATAL(n, 4);
	CU_ASSERT_STRING_EQUAL(names[2], "/iso/a.iso");
	CU_ASSERT_STRING_EQUAL(names[3], "/boot/vmlinuz");
	free_names(names, n);
	host_resource_names(state, 45, &names, &n);
	CU_ASSERT_EQUAL_FATAL(n, 2);
	CU_ASSERT_STRING_EQUAL(names[1], "pci 0000:03:10.1");
	free_names(names, n);
	state_free(state);
}

/* /dev/sdb is the same LUN on n2 and another one on n3; n4 has reported nothing. */
static void test_disk_names(void)
{
	static const struct {
		const char *of[4];	/* what n1 to n4 call so */
		uint64_t others;	/* nodes on which it is another one */
		uint32_t level;
	} cases[] = {
		{ { "/dev/sdb=/id/a", "/dev/sdb=/id/a", "/dev/sdb=/id/b", NULL }, 1 << 2, 2 },
		/* It has changed on n1 since. */
		{ { "/dev/sdb=", "/dev/sdb=/id/a", "/dev/sdb=", NULL }, 1 << 1 | 1 << 2, 2 },
		{ { "/dev/sdbc=/id/a", "/dev/sdb=/id/a", "/dev/sdb=/id/b", NULL }, 0, 2 },
		{ { NULL, "/dev/sdb=/id/a", "/dev/sdb=/id/b", NULL }, 0, 2 },
		/* n1 has booted, and has not found that disk yet. */
		{ { NULL, "/dev/sdb=/id/a", "/dev/sdb=/id/b", NULL }, 1 << 1 | 1 << 2 | 1 << 3,
		  FEATURE_DISK_UNSEEN },
		/* The disk of n3 has no other name, and n4 has none. */
		{ { "/dev/sdb=/id/a", "/dev/sdb=/id/a", NULL, NULL }, 1 << 2 | 1 << 3,
		  FEATURE_DISK_UNSEEN },
		/* Each has the best name that its udev gives. */
		{ { "/dev/sdb=/dev/disk/by-id/wwn-0x60014051234567890abcdef012345678",
		    "/dev/sdb=/dev/disk/by-id/scsi-360014051234567890abcdef012345678",
		    "/dev/sdb=/dev/disk/by-id/scsi-360014051234567890abcdef012345679", NULL },
		  1 << 2, 2 },
	};
	Wire__Disk disk = WIRE__DISK__INIT, *disks[] = { &disk };
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Vm vm = WIRE__VM__INIT;

	disk.target = (char *)"vda";
	disk.source = (char *)"/dev/sdb";
	essence.disks = disks;
	essence.n_disks = 1;
	vm.phase = WIRE__VM__PHASE__RUN;
	vm.owner = 1;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct state *state = state_new();
		Wire__Cluster cluster = WIRE__CLUSTER__INIT;
		uint64_t others = 0;

		cluster.feature_level = cases[i].level;
		put(state, WIRE__TABLE__TABLE_CLUSTER, 1, &cluster.base);
		for (uint64_t id = 1; id <= 4; id++) {
			char *names[] = { (char *)cases[i].of[id - 1] };
			Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
			Wire__Node node = WIRE__NODE__INIT;

			facts.disk_names = names;
			facts.n_disk_names = names[0] != NULL;
			node.id = id;
			node.name = (char *)(&"n1\0n2\0n3\0n4"[3 * (id - 1)]);
			node.facts = &facts;
			put(state, WIRE__TABLE__TABLE_NODE, id, &node.base);
		}
		for (uint32_t id = 1; id <= 4; id++)
			if (host_resource_other_disk(state, &vm, &essence,
						     state_node(state, id)->facts))
				others |= 1u << (id - 1);
		CU_ASSERT_EQUAL(others, cases[i].others);
		disk.readonly = true;
		CU_ASSERT_PTR_NULL(host_resource_other_disk(state, &vm, &essence,
							    state_node(state, 3)->facts));
		disk.readonly = false;
		state_free(state);
	}
}

/* The node that wrote a disk last, at both levels; and how a node learns that it was another. */
static void test_elsewhere(void)
{
	struct state *state = state_new();
	Wire__Node node = WIRE__NODE__INIT;
	Wire__Operation op = WIRE__OPERATION__INIT;
	Wire__Vm vm = WIRE__VM__INIT;
	char *names[] = { (char *)"pci 0000:81:00.0", (char *)"default/a",
			  (char *)"/srv/vms/a.qcow2", (char *)"/srv/answer.img",
			  (char *)"/iso/a.iso" };
	struct planner_random made;
	uint32_t *places;
	size_t n;

	for (uint64_t id = 1; id <= 2; id++) {
		node.id = id;
		node.name = (char *)(id == 1 ? "n1" : "n2");
		put(state, WIRE__TABLE__TABLE_NODE, id, &node.base);
	}
	make(&made);
	made.disks[1].kind = (char *)"volume";
	made.disks[1].source = (char *)"default/a";
	made.disks[3].cdrom = true;
	made.disks[4].source = (char *)"/srv/answer.img";
	made.disks[4].target = (char *)"fda";
	vm.id = 10;
	vm.name = (char *)"a";
	vm.essence = &made.essence;
	vm.last_node = 1;
	/* It has not run yet: any of them may be meant. */
	CU_ASSERT_EQUAL(host_resource_ran_on(state, &vm), 0);
	vm.chain_last = (char *)"0123456789abcdef";
	CU_ASSERT_EQUAL(host_resource_ran_on(state, &vm), 1);
	put(state, WIRE__TABLE__TABLE_VM, 10, &vm.base);
	host_resource_elsewhere(state, 2, names, ARRAY_SIZE(names), &places, &n);
	CU_ASSERT_EQUAL_FATAL(n, 2);
	CU_ASSERT(places[0] == 1 && places[1] == 2);
	free(places);
	host_resource_elsewhere(state, 1, names, ARRAY_SIZE(names), &places, &n);
	CU_ASSERT_EQUAL(n, 0);
	free(places);
	/* Since its node died, a start was tried on n2 and failed. */
	op.id = vm.op = 5;
	op.kind = WIRE__OPERATION__KIND__RESTART;
	op.node = 1;
	put(state, WIRE__TABLE__TABLE_OPERATION, 5, &op.base);
	vm.last_node = 2;
	CU_ASSERT(host_resource_ran_elsewhere(state, &vm, 2));
	vm.op = 0;
	CU_ASSERT(!host_resource_ran_elsewhere(state, &vm, 2));
	vm.ran_on = 1;
	CU_ASSERT(host_resource_ran_elsewhere(state, &vm, 2));
	/* The node was removed. */
	vm.ran_on = 3;
	CU_ASSERT(!host_resource_ran_elsewhere(state, &vm, 2));
	state_free(state);
}

#define ISO "/iso/debian.iso"

/* Only n3 has it, though n1 and n2 are as empty. */
static void test_placed(void)
{
	struct world *world = world_new(3);

	world_lack(world, 1, ISO);
	world_lack(world, 2, ISO);
	CU_ASSERT_STRING_EQUAL(world_add_vm_with(world, "a", ISO, NULL), "");
	world_settle(world, 5000);
	CU_ASSERT(world_has(world, "a", 3));
	CU_ASSERT_STRING_EQUAL(world_move(world, "a", 1, WIRE__VM_MOVE__HOW__LIVE),
			       "n1 cannot take a: it has no " ISO);
	/* An empty one asks for nothing. */
	CU_ASSERT_STRING_EQUAL(world_add_vm_with(world, "b", NULL, NULL), "");
	world_settle(world, 5000);
	CU_ASSERT(world_has(world, "b", 1));
	/* Once it is there, that is all right. */
	world_lack(world, 1, NULL);
	CU_ASSERT_STRING_EQUAL(world_add_vm(world, "c", 512), "");
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(world_move(world, "a", 1, WIRE__VM_MOVE__HOW__LIVE), "");
	world_free(world);
}

#define LOG "file /var/log/vms/a.log"

/* A port that writes to a file wants its directory. */
static void test_port(void)
{
	struct world *world = world_new(3);

	world_lack(world, 1, LOG);
	world_lack(world, 3, LOG);
	CU_ASSERT_STRING_EQUAL(world_add_vm_with(world, "a", NULL, LOG), "");
	world_settle(world, 5000);
	CU_ASSERT(world_has(world, "a", 2));
	CU_ASSERT_STRING_EQUAL(world_move(world, "a", 1, WIRE__VM_MOVE__HOW__LIVE),
			       "n1 cannot take a: it has no directory for /var/log/vms/a.log");
	world_free(world);
}

/* A device that no node has may be made when the VM starts; if one has it, that one is it. */
static void test_made_for_start(void)
{
	static const char device[] = "/dev/vg/web";

	for (unsigned nodes = 2; nodes <= 3; nodes++) {
		struct world *world = world_new(3);

		for (unsigned node = 1; node <= nodes; node++)
			world_lack(world, node, device);
		CU_ASSERT_STRING_EQUAL(world_add_vm_with(world, "a", device, NULL), "");
		world_settle(world, 5000);
		CU_ASSERT(world_has(world, "a", nodes == 3 ? 1 : 3));
		world_free(world);
	}
}

#define GPU "pci 0000:81:00.0"

/* It runs where such a device is, stays there while it runs, and is restarted on another one. */
static void test_tied(void)
{
	struct world *world = world_new(3);

	world_lack(world, 1, GPU);
	CU_ASSERT_STRING_EQUAL(world_add_vm_with(world, "a", NULL, GPU), "");
	world_settle(world, 5000);
	CU_ASSERT(world_has(world, "a", 2));
	for (int how = WIRE__VM_MOVE__HOW__LIVE; how <= WIRE__VM_MOVE__HOW__QUICK; how++)
		CU_ASSERT_STRING_EQUAL(world_move(world, "a", 3, (Wire__VmMove__How)how),
				       "n3 cannot take a: it could only start it anew: " GPU
				       ", which it has from its node, does not go along while it "
				       "runs");
	world_kill_node(world, 2);
	world_settle(world, 60000);
	CU_ASSERT(world_has(world, "a", 3));
	world_free(world);
}

/* A device is for one guest: the next one goes to another node, or waits for it. */
static void test_one_each(void)
{
	struct world *world = world_new(3);

	world_lack(world, 3, GPU);
	CU_ASSERT_STRING_EQUAL(world_add_vm_with(world, "a", NULL, GPU), "");
	world_settle(world, 5000);
	/* It is less full than n2 without that. */
	CU_ASSERT(world_has(world, "a", 1));
	CU_ASSERT_STRING_EQUAL(world_add_vm(world, "big", 1024), "");
	world_settle(world, 5000);
	CU_ASSERT(world_has(world, "big", 2));
	CU_ASSERT_STRING_EQUAL(world_add_vm_with(world, "b", NULL, GPU), "");
	CU_ASSERT_STRING_EQUAL(world_add_vm_with(world, "c", NULL, GPU), "");
	world_settle(world, 60000);
	CU_ASSERT(world_has(world, "b", 2));
	CU_ASSERT_EQUAL(world_vm(world, "c")->phase, WIRE__VM__PHASE__OFF);
	CU_ASSERT_PTR_NOT_NULL(strstr(world_vm(world, "c")->detail,
				      "n1 has a (device=" GPU "); n2 has b (device=" GPU ")"));
	world_want(world, "a", WIRE__VM__WANTED__STOPPED);
	world_settle(world, 5000);
	CU_ASSERT(world_has(world, "c", 1));
	world_free(world);
}

UNIT_MAIN("clusterd/core/vm/host_resources", { "placed", test_placed }, { "port", test_port },
	  { "made_for_start", test_made_for_start }, { "tied", test_tied },
	  { "one_each", test_one_each }, { "each", test_each },
	  { "firmware", test_firmware },
	  { "firmware_at_each_level", test_firmware_at_each_level },
	  { "disk_names", test_disk_names },
	  { "missing", test_missing }, { "names", test_names },
	  { "elsewhere", test_elsewhere })
