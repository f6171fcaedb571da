/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the placement of VMs from the cluster's records and loads. */
#include "clusterd/core/placement/place.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/placement/admission.h"
#include "clusterd/core/placement/usage.h"
#include "clusterd/core/state/record.h"
#include "clusterd/core/volume/volume.h"
#include "tests/unit/said.h"
#include "tests/unit/unit.h"
#include "wire/limits.h"
#include "wire/message.h"

enum { ROOM_MIB = 4096, CPUS = 10 };

static void put(struct state *state, uint32_t table, uint64_t id, const ProtobufCMessage *record)
{
	struct update update;

	update_init(&update);
	state_put(state, table, id, record, &update);
	update_reset(&update);
}

static void set(struct state *state, enum setting_id id, const char *value)
{
	Wire__Setting setting = WIRE__SETTING__INIT;

	setting.id = id + 1;
	setting.name = (char *)settings[id].name;
	setting.value = (char *)value;
	put(state, WIRE__TABLE__TABLE_SETTING, setting.id, &setting.base);
}

/* Guests take what they have, and nothing for QEMU. */
static struct state *state_without_overhead(void)
{
	struct state *state = state_new();

	set(state, SET_PLACEMENT_OVERHEAD_MIB, "0");
	set(state, SET_PLACEMENT_OVERHEAD_PERCENT, "0");
	return state;
}

static void put_node(struct state *state, uint32_t id)
{
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node = WIRE__NODE__INIT;
	char name[8];

	snprintf(name, sizeof(name), "n%u", id);
	facts.agent_ok = true;
	facts.memory_mib = ROOM_MIB;
	facts.cpus = CPUS;
	node.id = id;
	node.name = name;
	node.state = WIRE__NODE__STATE__UP;
	node.facts = &facts;
	put(state, WIRE__TABLE__TABLE_NODE, id, &node.base);
}

/* live_mib: what it was started with, 0: it does not run. */
static const Wire__Vm *put_vm(struct state *state, uint64_t id, uint32_t owner, uint64_t mib,
			      uint64_t live_mib)
{
	Wire__Essence essence = WIRE__ESSENCE__INIT, live = WIRE__ESSENCE__INIT;
	Wire__Holder holder = WIRE__HOLDER__INIT, *holders = &holder;
	Wire__Vm vm = WIRE__VM__INIT;
	char name[24];

	snprintf(name, sizeof(name), "vm%llu", (unsigned long long)id);
	essence.memory_mib = mib;
	essence.vcpus = 3;
	essence.virt_type = (char *)"qemu";
	live.memory_mib = live_mib;
	live.vcpus = essence.vcpus;
	vm.id = id;
	vm.name = name;
	vm.owner = owner;
	vm.wanted = WIRE__VM__WANTED__RUNNING;
	vm.essence = &essence;
	vm.live = live_mib ? &live : NULL;
	vm.phase = live_mib ? WIRE__VM__PHASE__RUN : WIRE__VM__PHASE__OFF;
	holder.node = owner;
	vm.maybe = &holders;
	vm.n_maybe = live_mib ? 1 : 0;
	put(state, WIRE__TABLE__TABLE_VM, id, &vm.base);
	return state_get(state, WIRE__TABLE__TABLE_VM, id);
}

/* Until its process ends an edit frees nothing, and takes nothing either. */
static void test_edited(void)
{
	static const struct {
		uint64_t edited, live, new;
		bool fits;
	} cases[] = {
		{ 1024, 3072, 1024, true },
		{ 1024, 3072, 1025, false },
		{ 9999, 3072, 1024, true },
		{ 9999, 3072, 1025, false },
		{ 1024, 0, 4096, true },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct state *state = state_without_overhead();
		const Wire__Vm *vm;
		char why[1024] = "";

		put_node(state, 1);
		put_vm(state, 10, 1, cases[i].edited, cases[i].live);
		vm = put_vm(state, 11, 0, cases[i].new, 0);
		CU_ASSERT_EQUAL(place_fits(state, NULL, 1, vm, 1, why, sizeof(why)), cases[i].fits);
		CU_ASSERT_EQUAL(place_one(state, NULL, 1, vm, 0, why, sizeof(why)),
				cases[i].fits ? 1 : 0);
		if (!cases[i].fits)
			CU_ASSERT_PTR_NOT_NULL(
				strstr(said_words(why), "1024 MiB free of the 1025 MiB"));
		state_free(state);
	}
}

/* Either the saved memory or the pending edit has the device that another VM uses. */
static void test_saved_with_device(void)
{
	char *devices[] = { (char *)"hostdev usb 1234:5678" }, why[1024];

	for (int is_in_edit = 0; is_in_edit < 2; is_in_edit++) {
		struct state *state = state_without_overhead(), *drafts = state_new();
		Wire__Vm holder = *put_vm(drafts, 10, 1, 64, 64);
		Wire__Vm vm = *put_vm(drafts, 11, 0, 64, 0);
		Wire__Essence without = *vm.essence, with = without;
		const Wire__Vm *saved;

		put_node(state, 1);
		with.devices = devices;
		with.n_devices = 1;
		holder.live = &with;
		put(state, WIRE__TABLE__TABLE_VM, holder.id, &holder.base);
		vm.phase = WIRE__VM__PHASE__SAVED;
		vm.image = (char *)"/srv/saved";
		vm.last_node = 1;
		vm.essence = is_in_edit ? &with : &without;
		vm.live = is_in_edit ? &without : &with;
		put(state, WIRE__TABLE__TABLE_VM, vm.id, &vm.base);
		saved = state_vm(state, vm.id);
		CU_ASSERT_EQUAL(place_fits(state, NULL, 1, saved, 1, why, sizeof(why)), is_in_edit);
		CU_ASSERT_EQUAL(place_one(state, NULL, 1, saved, 0, why, sizeof(why)),
				is_in_edit ? 1 : 0);
		state_free(drafts);
		state_free(state);
	}
}

/* Where it may go is for the guest that runs to say, whatever an edit gives it from then on. */
static void test_edited_disk(void)
{
	static char iso[] = "/iso/a", *lacks[] = { iso };

	for (int runs_with = 0; runs_with <= 1; runs_with++) {
		struct state *state = state_without_overhead();
		Wire__Disk disk = WIRE__DISK__INIT, *disks = &disk;
		Wire__Essence *essence;
		char why[1024] = "";
		Wire__Node *node;
		Wire__Vm *vm;

		put_node(state, 1);
		put_node(state, 2);
		node = record_copy(&state_node(state, 2)->base);
		node->facts->lacks = lacks;
		node->facts->n_lacks = 1;
		put(state, WIRE__TABLE__TABLE_NODE, 2, &node->base);
		node->facts->lacks = NULL;
		node->facts->n_lacks = 0;
		record_free(node);
		vm = record_copy(&put_vm(state, 10, 1, 512, 512)->base);
		essence = runs_with ? vm->live : vm->essence;
		disk.source = iso;
		essence->disks = &disks;
		essence->n_disks = 1;
		CU_ASSERT_EQUAL(place_fits(state, NULL, 3, vm, 2, why, sizeof(why)), !runs_with);
		if (runs_with)
			CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), "it has no /iso/a"));
		essence->disks = NULL;
		essence->n_disks = 0;
		record_free(vm);
		state_free(state);
	}
}

/* Where its firmware variables are not, a guest would boot with new ones. */
static void test_firmware(void)
{
	static char file[] = "/clusterstorage/data1/vm10.nvram.raw", *files[] = { file };
	static char data1[] = "data1";

	for (int reaches = 0; reaches <= 1; reaches++) {
		struct state *state = state_without_overhead();
		Wire__Volume volume = WIRE__VOLUME__INIT;
		char why[1024] = "", *volumes[] = { data1 };
		Wire__Node *node;
		Wire__Vm *vm;

		volume.id = 5;
		volume.name = data1;
		volume.driver = (char *)"gfs2";
		volume.target = (char *)"/clusterstorage/data1";
		put(state, WIRE__TABLE__TABLE_VOLUME, volume.id, &volume.base);
		put_node(state, 1);
		node = record_copy(&state_node(state, 1)->base);
		node->facts->volumes = volumes;
		node->facts->n_volumes = (size_t)reaches;
		put(state, WIRE__TABLE__TABLE_NODE, 1, &node->base);
		node->facts->volumes = NULL;
		node->facts->n_volumes = 0;
		record_free(node);
		vm = record_copy(&put_vm(state, 10, 0, 512, 0)->base);
		vm->essence->state = files;
		vm->essence->n_state = 1;
		CU_ASSERT_EQUAL(place_fits(state, NULL, 1, vm, 1, why, sizeof(why)), reaches);
		if (!reaches)
			CU_ASSERT_PTR_NOT_NULL(
				strstr(said_words(why), "does not reach volume data1"));
		/* Nor is that volume taken away from it. */
		put(state, WIRE__TABLE__TABLE_VM, 10, &vm->base);
		CU_ASSERT_PTR_NOT_NULL(volume_user(state, &volume, true));
		vm->essence->state = NULL;
		vm->essence->n_state = 0;
		record_free(vm);
		state_free(state);
	}
}

/* A node reports as many bridges as there is room for, and may have others all the same. */
static void test_bridges(void)
{
	char names[WIRE_LIST_MAX][16], *bridges[WIRE_LIST_MAX];

	for (int i = 0; i < WIRE_LIST_MAX; i++) {
		snprintf(names[i], sizeof(names[i]), "br%d", i);
		bridges[i] = names[i];
	}
	for (int full = 0; full <= 1; full++) {
		struct state *state = state_without_overhead();
		Wire__Nic nic = WIRE__NIC__INIT, *nics = &nic;
		char why[1024] = "";
		Wire__Node *node;
		Wire__Vm *vm;

		put_node(state, 1);
		node = record_copy(&state_node(state, 1)->base);
		node->facts->bridges = bridges;
		node->facts->n_bridges = (size_t)(full ? WIRE_LIST_MAX : WIRE_LIST_MAX - 1);
		put(state, WIRE__TABLE__TABLE_NODE, 1, &node->base);
		node->facts->bridges = NULL;
		node->facts->n_bridges = 0;
		record_free(node);
		vm = record_copy(&put_vm(state, 10, 0, 512, 0)->base);
		nic.kind = (char *)"bridge";
		nic.source = (char *)"br-office";
		vm->essence->nics = &nics;
		vm->essence->n_nics = 1;
		CU_ASSERT_EQUAL(place_fits(state, NULL, 1, vm, 1, why, sizeof(why)), full);
		if (!full)
			CU_ASSERT_PTR_NOT_NULL(
				strstr(said_words(why), "has no bridge 'br-office'"));
		vm->essence->nics = NULL;
		vm->essence->n_nics = 0;
		record_free(vm);
		state_free(state);
	}
}

/* More than any machine has: such a guest takes all there is, and does not make room. */
static void test_nonsense(void)
{
	static const uint64_t mib[] = { UINT64_MAX, UINT64_C(1) << 63, (UINT64_C(1) << 63) - 1 };

	for (size_t i = 0; i < ARRAY_SIZE(mib); i++) {
		struct state *state = state_without_overhead();
		const Wire__Vm *vm;
		char why[1024] = "";

		put_node(state, 1);
		put_vm(state, 10, 1, 512, mib[i]);
		put_vm(state, 11, 1, 512, mib[i]);
		vm = put_vm(state, 12, 0, 512, 0);
		CU_ASSERT_EQUAL(place_one(state, NULL, 1, vm, 0, why, sizeof(why)), 0);
		CU_ASSERT_FALSE(place_fits(state, NULL, 1, vm, 1, why, sizeof(why)));
		state_free(state);
	}
}

/* QEMU needs 256 MiB and a hundredth beside the guest's memory, by default. */
static void test_overhead(void)
{
	struct state *state = state_new();
	char why[1024] = "";

	put_node(state, 1);
	CU_ASSERT(place_fits(state, NULL, 1, put_vm(state, 10, 0, 3802, 0), 1, why, sizeof(why)));
	CU_ASSERT_FALSE(place_fits(state, NULL, 1, put_vm(state, 11, 0, 3803, 0), 1, why,
				   sizeof(why)));
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), "4096 MiB free of the 4097 MiB"));
	state_free(state);
}

/* It is moved with what it has, not with what it will have. */
static void test_moved(void)
{
	struct state *state = state_without_overhead();
	const Wire__Vm *vm;
	char why[1024] = "";

	put_node(state, 1);
	put_node(state, 2);
	put_vm(state, 10, 2, 2048, 2048);
	vm = put_vm(state, 11, 1, 1024, 3072);
	CU_ASSERT_FALSE(place_fits(state, NULL, 3, vm, 2, why, sizeof(why)));
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), "2048 MiB free of the 3072 MiB"));
	vm = put_vm(state, 11, 1, 9999, 2048);
	CU_ASSERT(place_fits(state, NULL, 3, vm, 2, why, sizeof(why)));
	CU_ASSERT_EQUAL(place_one(state, NULL, 3, vm, 1, why, sizeof(why)), 2);
	state_free(state);
}

/* A drain moves a VM at its running size; one that it restarts gets its edited size. */
static void test_drained(void)
{
	struct state *state = state_without_overhead();
	struct evicted_vm leaver = { .method = WIRE__VM__DRAIN__QUICK };
	struct placement_request place;

	put_node(state, 1);
	put_node(state, 2);
	put_vm(state, 10, 2, 9999, 512);
	leaver.vm = put_vm(state, 11, 1, 5000, 1024);
	place_evacuees(state, NULL, 3, &leaver, 1, &place, NULL);
	CU_ASSERT_EQUAL(place.node, 2);
	leaver.method = WIRE__VM__DRAIN__STOP;
	place_evacuees(state, NULL, 3, &leaver, 1, &place, NULL);
	CU_ASSERT_EQUAL(place.node, 0);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(said_words(place.why), "n2 has 3584 MiB free of the 5000 MiB"));
	state_free(state);
}

/* If its node dies it restarts: then it needs its edited size. */
static void test_foreseen(void)
{
	struct state *state = state_without_overhead();
	char why[1024];

	put_node(state, 1);
	put_node(state, 2);
	put_vm(state, 10, 1, 512, 512);
	put_vm(state, 11, 2, 2000, 2000);
	admission_stands(state, NULL, 3, why, sizeof(why));
	CU_ASSERT_STRING_EQUAL(said_words(why), "");
	put_vm(state, 10, 1, 3000, 512);
	admission_stands(state, NULL, 3, why, sizeof(why));
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why),
				      "if n1 failed, vm10 would have nowhere to restart"));
	state_free(state);
}

/* Once it is off, what it ran with before an edit to less keeps it from no node. */
static void test_off(void)
{
	struct state *state = state_without_overhead();
	Wire__Essence live = WIRE__ESSENCE__INIT;
	Wire__Vm *vm;
	char why[1024] = "";

	put_node(state, 1);
	put_vm(state, 10, 1, 2048, 2048);
	vm = record_copy(&put_vm(state, 11, 0, 1024, 0)->base);
	live.memory_mib = 3072;
	record_message((ProtobufCMessage **)&vm->live, &live.base);
	vm->pending_restart = true;
	CU_ASSERT(place_fits(state, NULL, 1, vm, 1, why, sizeof(why)));
	CU_ASSERT_EQUAL(place_one(state, NULL, 1, vm, 0, why, sizeof(why)), 1);
	vm->phase = WIRE__VM__PHASE__SAVED;
	CU_ASSERT_FALSE(place_fits(state, NULL, 1, vm, 1, why, sizeof(why)));
	record_free(vm);
	state_free(state);
}

/* It runs no VMs, whatever libvirt it may have. */
static void test_witness(void)
{
	struct state *state = state_without_overhead();
	const Wire__Vm *vm;
	Wire__Node *node;
	char why[1024] = "";

	put_node(state, 1);
	node = record_copy(&state_node(state, 1)->base);
	node->witness = true;
	put(state, WIRE__TABLE__TABLE_NODE, 1, &node->base);
	record_free(node);
	vm = put_vm(state, 10, 0, 512, 0);
	CU_ASSERT_FALSE(place_fits(state, NULL, 1, vm, 1, why, sizeof(why)));
	CU_ASSERT_EQUAL(place_one(state, NULL, 1, vm, 0, why, sizeof(why)), 0);
	state_free(state);
}

/* The node has two processors, VMs three virtual ones. */
static void test_vcpus(void)
{
	struct state *state = state_without_overhead();
	Wire__Node *node;
	const Wire__Vm *vm;
	char why[1024] = "";

	put_node(state, 1);
	node = record_copy(&state_node(state, 1)->base);
	node->facts->cpus = 2;
	put(state, WIRE__TABLE__TABLE_NODE, 1, &node->base);
	record_free(node);
	put_vm(state, 10, 1, 512, 512);
	vm = put_vm(state, 11, 0, 512, 0);
	CU_ASSERT(place_fits(state, NULL, 1, vm, 1, why, sizeof(why)));
	set(state, SET_PLACEMENT_VCPU_RATIO, "2");
	CU_ASSERT_FALSE(place_fits(state, NULL, 1, vm, 1, why, sizeof(why)));
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why),
				      "it has 1 virtual CPUs free by placement.vcpu_ratio of "
				      "the 3 virtual CPUs it needs"));
	CU_ASSERT_EQUAL(place_one(state, NULL, 1, vm, 0, why, sizeof(why)), 0);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(said_words(why), "n1 has 1 virtual CPUs free by placement.vcpu_ratio"));
	set(state, SET_PLACEMENT_VCPU_RATIO, "3");
	CU_ASSERT_EQUAL(place_one(state, NULL, 1, vm, 0, why, sizeof(why)), 1);
	state_free(state);
}

/* 300 MiB of ordinary memory, and 1024 in pages of 2 MiB. */
static void put_node_with_pages(struct state *state)
{
	Wire__Node *node;

	put_node(state, 1);
	node = record_copy(&state_node(state, 1)->base);
	node->facts->memory_mib = 300;
	node->facts->pages_2m_mib = 1024;
	put(state, WIRE__TABLE__TABLE_NODE, 1, &node->base);
	record_free(node);
}

static const Wire__Vm *in_pages(struct state *state, const Wire__Vm *of, uint32_t page_mib)
{
	Wire__Vm *vm = record_copy(&of->base);
	uint64_t id = vm->id;

	vm->essence->page_mib = page_mib;
	if (vm->live)
		vm->live->page_mib = page_mib;
	put(state, WIRE__TABLE__TABLE_VM, id, &vm->base);
	record_free(vm);
	return state_vm(state, id);
}

/* Its memory is taken from the pool of its pages, and only what QEMU needs from the rest. */
static void test_huge_pages(void)
{
	struct state *state = state_new();
	const Wire__Vm *vm;
	char why[1024] = "";

	put_node_with_pages(state);
	vm = put_vm(state, 10, 0, 1024, 0);
	CU_ASSERT_FALSE(place_fits(state, NULL, 1, vm, 1, why, sizeof(why)));
	vm = in_pages(state, vm, 2);
	CU_ASSERT(place_fits(state, NULL, 1, vm, 1, why, sizeof(why)));
	vm = in_pages(state, vm, 1024);
	CU_ASSERT_FALSE(place_fits(state, NULL, 1, vm, 1, why, sizeof(why)));
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why),
				      "it has 0 MiB free in huge pages of 1 GiB of the 1024 "
				      "MiB it needs"));
	vm = in_pages(state, vm, 2);
	/* Huge pages that another VM has are not free. */
	set(state, SET_PLACEMENT_OVERHEAD_MIB, "0");
	in_pages(state, put_vm(state, 11, 1, 512, 512), 2);
	CU_ASSERT_EQUAL(place_one(state, NULL, 1, vm, 0, why, sizeof(why)), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why),
				      "n1 has 512 MiB free in huge pages of 2 MiB of the 1024 "
				      "MiB it needs"));
	state_free(state);
}

/* ---- what is measured ---- */

/* A node is so busy, in thousandths of a processor, of which a VM of its has used so many. */
static void hear(struct loads *loads, const struct state *state, uint32_t node, uint32_t busy,
		 uint64_t vm, uint32_t cpu, uint64_t resident_mib)
{
	Wire__Load load = WIRE__LOAD__INIT;
	Wire__GuestLoad guest = WIRE__GUEST_LOAD__INIT, *guests = &guest;

	guest.vm = vm;
	guest.cpu = cpu;
	guest.resident_mib = resident_mib;
	load.cpus = CPUS;
	load.cpu = busy;
	load.guests = &guests;
	load.n_guests = vm != 0;
	loads_hear(loads, state, node, &load, 1000);
}

static int64_t needs(const struct state *state, const struct loads *loads, const Wire__Vm *vm)
{
	int64_t takes[PLAN_RESOURCES];

	node_usage_takes(state, loads, vm, takes);
	return takes[PLAN_MEMORY];
}

/* Memory that its QEMU uses beyond its need is taken, too; untouched memory is not free. */
static void test_resident(void)
{
	static const struct {
		uint64_t resident;
		int64_t needs;
	} cases[] = { { 0, 1024 }, { 300, 1024 }, { 1024, 1024 }, { 1025, 1152 }, { 1152, 1152 },
		      { 1153, 1280 }, { 1025, 1280 }, { 1024, 1024 },
		      { UINT64_MAX, PLAN_ANY - 1 } };
	struct state *state = state_without_overhead();
	struct loads loads = { 0 };
	const Wire__Vm *vm, *new;
	char why[1024] = "";

	put_node(state, 1);
	vm = put_vm(state, 10, 1, 1024, 1024);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		hear(&loads, state, 1, 100, 10, 100, cases[i].resident);
		CU_ASSERT_EQUAL(needs(state, &loads, vm), cases[i].needs);
	}
	CU_ASSERT_EQUAL(needs(state, NULL, vm), 1024);
	hear(&loads, state, 1, 100, 10, 100, 1500);
	new = put_vm(state, 11, 0, 3000, 0);
	CU_ASSERT(place_fits(state, NULL, 1, new, 1, why, sizeof(why)));
	CU_ASSERT_FALSE(place_fits(state, &loads, 1, new, 1, why, sizeof(why)));
	CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), "2560 MiB free of the 3000 MiB"));
	/* Its next QEMU starts afresh, and may be given less. */
	vm = put_vm(state, 10, 0, 1024, 0);
	CU_ASSERT_EQUAL(needs(state, &loads, vm), 1024);
	vm = put_vm(state, 10, 1, 256, 256);
	CU_ASSERT_EQUAL(needs(state, &loads, vm), 256);
	hear(&loads, state, 1, 100, 10, 100, 300);
	CU_ASSERT_EQUAL(needs(state, &loads, vm), 384);
	loads_free(&loads);
	state_free(state);
}

/* Checks its place by measured load, when it is started and when it is moved away from n3. */
static void check_place(const struct state *state, const struct loads *loads, uint32_t starts,
			uint32_t moves)
{
	const struct evicted_vm leaver = { state_vm(state, 21), WIRE__VM__DRAIN__QUICK, 0 };
	const Wire__Vm *new = state_vm(state, 20);
	struct placement_request place;

	place_vms(state, loads, 7, &new, 1, NULL, NULL, NULL, &place, NULL);
	CU_ASSERT_EQUAL(place.node, starts);
	place_evacuees(state, loads, 7, &leaver, 1, &place, NULL);
	CU_ASSERT_EQUAL(place.node, moves);
}

/* n1 has the most memory, n2 little, and n3 next to none. */
static void test_busy(void)
{
	struct state *state = state_without_overhead();
	struct loads loads = { 0 };

	for (uint32_t id = 1; id <= 3; id++)
		put_node(state, id);
	put_vm(state, 10, 1, 512, 512);
	put_vm(state, 11, 2, 3000, 3000);
	put_vm(state, 21, 3, 1000, 1000);
	put_vm(state, 12, 3, 2500, 2500);
	put_vm(state, 20, 0, 1000, 0);
	check_place(state, NULL, 1, 1);
	check_place(state, &loads, 1, 1);
	/* It is busy, and not too busy: memory is scarcer. */
	hear(&loads, state, 1, 7000, 10, 6900, 512);
	check_place(state, &loads, 1, 1);
	hear(&loads, state, 1, 9900, 10, 9800, 512);
	check_place(state, &loads, 2, 2);
	/* Load that does not come from VMs counts the same. */
	loads_free(&loads);
	hear(&loads, state, 1, 9900, 0, 0, 0);
	check_place(state, &loads, 2, 2);
	set(state, SET_BALANCE_MODE, "off");
	check_place(state, &loads, 1, 1);
	set(state, SET_BALANCE_MODE, "recommend");
	/* Load alone leaves no VM without a place. */
	put_vm(state, 11, 2, 3200, 3200);
	check_place(state, &loads, 1, 1);
	loads_free(&loads);
	state_free(state);
}

/* Several that start at once are spread by what they did before. */
static void test_spread(void)
{
	static const uint64_t mib[] = { 400, 500, 300 };
	static const uint32_t cpu[] = { 4000, 100, 4000 };
	struct state *state = state_without_overhead();
	struct loads loads = { 0 };
	const Wire__Vm *vms[3];
	struct placement_request places[3];

	put_node(state, 1);
	put_node(state, 2);
	for (size_t i = 0; i < ARRAY_SIZE(mib); i++) {
		put_vm(state, 10 + i, 1, mib[i], mib[i]);
		hear(&loads, state, 1, cpu[i], 10 + i, cpu[i], mib[i]);
		put_vm(state, 10 + i, 0, mib[i], 0);
	}
	for (size_t i = 0; i < ARRAY_SIZE(mib); i++)
		vms[i] = state_vm(state, 10 + i);
	/* The largest is first, and the smallest would be with the other busy one. */
	place_vms(state, NULL, 3, vms, 3, NULL, NULL, NULL, places, NULL);
	CU_ASSERT_EQUAL(places[1].node, 2);
	CU_ASSERT_EQUAL(places[2].node, 2);
	place_vms(state, &loads, 3, vms, 3, NULL, NULL, NULL, places, NULL);
	CU_ASSERT_EQUAL(places[1].vm, 10);
	CU_ASSERT_EQUAL(places[1].node, 2);
	CU_ASSERT_EQUAL(places[2].vm, 12);
	CU_ASSERT_EQUAL(places[2].node, 1);
	loads_free(&loads);
	state_free(state);
}

/* Nor do all go to the node that was a little less busy in the last minute. */
static void test_not_all_to_one(void)
{
	struct state *state = state_without_overhead();
	struct loads loads = { 0 };
	const Wire__Vm *vms[6];
	struct placement_request places[6];
	size_t there = 0;

	put_node(state, 1);
	put_node(state, 2);
	hear(&loads, state, 1, 5200, 0, 0, 0);
	hear(&loads, state, 2, 5000, 0, 0, 0);
	for (size_t i = 0; i < ARRAY_SIZE(vms); i++)
		put_vm(state, 10 + i, 0, 100, 0);
	for (size_t i = 0; i < ARRAY_SIZE(vms); i++)
		vms[i] = state_vm(state, 10 + i);
	place_vms(state, &loads, 3, vms, ARRAY_SIZE(vms), NULL, NULL, NULL, places, NULL);
	for (size_t i = 0; i < ARRAY_SIZE(vms); i++)
		there += places[i].node == 2;
	CU_ASSERT_EQUAL(places[0].node, 2);
	CU_ASSERT_EQUAL(there, 3);
	loads_free(&loads);
	state_free(state);
}

/* No report says how much of its huge pages a guest has touched. */
static void test_touched(void)
{
	struct state *state = state_without_overhead();
	struct loads loads = { 0 };
	Wire__Essence essence;
	Wire__Vm vm;

	put_node(state, 1);
	vm = *put_vm(state, 10, 1, 2048, 2048);
	CU_ASSERT_EQUAL(loads_touched_mib(NULL, &vm), 2048);
	hear(&loads, state, 1, 100, 10, 100, 300);
	CU_ASSERT_EQUAL(loads_touched_mib(loads_last_of_vm(&loads, 10), &vm), 300);
	essence = *vm.live;
	essence.page_mib = 2;
	vm.live = &essence;
	CU_ASSERT_EQUAL(loads_touched_mib(loads_last_of_vm(&loads, 10), &vm), 2048);
	loads_free(&loads);
	state_free(state);
}

static bool can_change(struct state *state, const char *now, const char *then, char *ret_why,
		       size_t size)
{
	Wire__Disk disk = WIRE__DISK__INIT, *disks = &disk, next = WIRE__DISK__INIT, *nexts = &next;
	Wire__Essence essence = *put_vm(state, 10, 1, 512, 512)->essence, changed = essence;
	Wire__VmChange change = WIRE__VM_CHANGE__INIT;
	Wire__DomChange how = WIRE__DOM_CHANGE__INIT;
	Wire__Vm vm = *state_vm(state, 10);

	disk.source = (char *)now;
	next.source = (char *)then;
	essence.n_disks = changed.n_disks = 1;
	essence.disks = &disks;
	changed.disks = &nexts;
	changed.memory_mib = 1024;
	vm.essence = &essence;
	change.essence = &changed;
	change.how = &how;
	return place_changes(state, NULL, 1, &vm, &change, ret_why, size);
}

/* An image that was removed under a guest does not keep it from getting more memory. */
static void test_change_without_image(void)
{
	struct state *state = state_without_overhead();
	char *lacks[] = { (char *)"/iso/a", (char *)"/iso/b" }, why[1000] = "";
	Wire__NodeFacts facts = WIRE__NODE_FACTS__INIT;
	Wire__Node node;

	put_node(state, 1);
	node = *state_node(state, 1);
	facts = *node.facts;
	facts.lacks = lacks;
	facts.n_lacks = 2;
	node.facts = &facts;
	put(state, WIRE__TABLE__TABLE_NODE, 1, &node.base);
	CU_ASSERT(can_change(state, "/iso/a", "/iso/a", why, sizeof(why)));
	CU_ASSERT_FALSE(can_change(state, "/iso/a", "/iso/b", why, sizeof(why)));
	CU_ASSERT_STRING_EQUAL(said_words(why), "n1, where vm10 runs, has no /iso/b");
	state_free(state);
}

/* A guest runs on when its node loses a volume, but it can get no other image from there. */
static void test_change_without_volume(void)
{
	struct state *state = state_without_overhead();
	Wire__Volume volume = WIRE__VOLUME__INIT;
	char why[1000] = "";

	volume.id = 5;
	volume.name = (char *)"vms";
	volume.driver = (char *)"dir";
	volume.target = (char *)"/vms";
	put(state, WIRE__TABLE__TABLE_VOLUME, volume.id, &volume.base);
	put_node(state, 1);
	CU_ASSERT(can_change(state, "/vms/a", "/vms/a", why, sizeof(why)));
	CU_ASSERT_FALSE(can_change(state, "/vms/a", "/vms/b", why, sizeof(why)));
	CU_ASSERT_STRING_EQUAL(said_words(why),
			       "n1, where vm10 runs, does not reach volume vms (/vms)");
	state_free(state);
}

/* Why there is no place names what is so, whether it starts or leaves its node. */
static void test_why(void)
{
	static const uint64_t shuns[] = { 1 };
	struct state *state = state_without_overhead();
	const Wire__Vm *new;
	struct evicted_vm leaver = { .method = WIRE__VM__DRAIN__QUICK };
	struct placement_request place;

	put_node(state, 1);
	put_node(state, 2);
	put_vm(state, 10, 2, 3000, 3000);
	leaver.vm = put_vm(state, 11, 1, 2000, 2000);
	place_evacuees(state, NULL, 3, &leaver, 1, &place, NULL);
	CU_ASSERT_STRING_EQUAL(said_words(place.why),
			       "no node can take vm11: n1 is where it comes from; "
			       "n2 has 1096 MiB free of the 2000 MiB it needs");
	/* A start that has failed there is tried again, but for the last time. */
	new = put_vm(state, 12, 0, 1500, 0);
	place_vms(state, NULL, 3, &new, 1, shuns, NULL, NULL, &place, NULL);
	CU_ASSERT_EQUAL(place.node, 1);
	set(state, SET_RESTART_TRIES_TOTAL, "1");
	place_vms(state, NULL, 3, &new, 1, shuns, NULL, NULL, &place, NULL);
	CU_ASSERT_STRING_EQUAL(said_words(place.why),
			       "no node can take vm12: n1 was tried already; "
			       "n2 has 1096 MiB free of the 1500 MiB it needs");
	state_free(state);
}

UNIT_MAIN("clusterd/core/placement/place", { "why", test_why }, { "touched", test_touched },
	  { "change_without_image", test_change_without_image }, { "huge_pages", test_huge_pages },
	  { "vcpus", test_vcpus }, { "change_without_volume", test_change_without_volume },
	  { "resident", test_resident }, { "busy", test_busy },
	  { "spread", test_spread },
	  { "not_all_to_one", test_not_all_to_one }, { "edited", test_edited },
	  { "edited_disk", test_edited_disk }, { "firmware", test_firmware },
	  { "bridges", test_bridges }, { "overhead", test_overhead },
	  { "nonsense", test_nonsense }, { "moved", test_moved },
	  { "drained", test_drained }, { "foreseen", test_foreseen },
	  { "off", test_off }, { "witness", test_witness },
	  { "saved_with_device", test_saved_with_device })
