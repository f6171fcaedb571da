/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests making and removing disks on a volume without files, in a whole cluster. */
#include "clusterd/core/volume/lvm_disks.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/state/apply_context.h"
#include "clusterd/core/volume/resize.h"
#include "clusterd/core/volume/stale_image.h"
#include "clusterd/core/volume/volume.h"
#include "messages/volume.h"
#include "tests/trace/host.h"
#include "tests/trace/world.h"
#include "tests/unit/said.h"
#include "tests/unit/volume_fixture.h"
#include "tests/unit/unit.h"

#define STATE(x) WIRE__VOLUME_DISK__STATE__##x
#define PATH	 "/clusterstorage/data1/web1/vda.raw"
#define LARGE	 "/clusterstorage/data1/web2/vda.raw"

static const struct state *state(struct world *world, unsigned node)
{
	return core_state(world_core(world, node));
}

static void check_there(struct world *world, unsigned node, const char *path)
{
	const Wire__VolumeDisk *disk = lvm_disks_at(volume_fixture_volume(world, node), path);

	CU_ASSERT_PTR_NOT_NULL_FATAL(disk);
	CU_ASSERT_EQUAL(disk->state, STATE(THERE));
	CU_ASSERT_FALSE(resize_is_wanted(volume_fixture_volume(world, node)));
}

/* ---------------------------------------------------------------- stories */

static void test_come_and_go(void)
{
	struct world *world = volume_fixture_new("lvm");
	uint64_t id;

	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 2, "disk", "web1/vda.raw:20480"), "");
	CU_ASSERT_EQUAL(lvm_disks_at(volume_fixture_volume(world, 2), PATH)->state, STATE(WANTED));
	world_settle(world, 5000);
	check_there(world, 3, PATH);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VOLUME_DISK_READY, "disk=web1/vda.raw",
				     "size=20 GiB"),
			1);
	CU_ASSERT_EQUAL(world_events(world, 1, MSG_VOLUME_FILLS_LUN), 0);
	id = lvm_disks_at(volume_fixture_volume(world, 1), PATH)->id;
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 2, "disk", "web1/vdb.raw:1"), "");
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 3, "drop", "web1/vda.raw"), "");
	CU_ASSERT_PTR_NOT_NULL(strstr(volume_fixture_set(world, 1, "disk", "web1/vda.raw:1"),
				      "is still being removed"));
	world_settle(world, 5000);
	CU_ASSERT_PTR_NULL(lvm_disks_at(volume_fixture_volume(world, 1), PATH));
	check_there(world, 1, "/clusterstorage/data1/web1/vdb.raw");
	/* Another one of that name is another one. */
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "disk", "web1/vda.raw:20480"), "");
	world_settle(world, 5000);
	check_there(world, 2, PATH);
	CU_ASSERT_NOT_EQUAL(lvm_disks_at(volume_fixture_volume(world, 1), PATH)->id, id);
	world_free(world);
}

/* The array needs hours to empty one: others come and go meanwhile, and a VM starts on one. */
static void test_large(void)
{
	struct world *world = volume_fixture_new("lvm");

	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "disk", "web3/vda.raw:5"), "");
	world_settle(world, 5000);
	world_make_slowly(world, 10000);
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "disk", "web2/vda.raw:20480"), "");
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 2, "disk", "web1/vda.raw:20"), "");
	world_settle(world, 5000);
	check_there(world, 3, PATH);
	CU_ASSERT_EQUAL(lvm_disks_at(volume_fixture_volume(world, 1), LARGE)->state, STATE(WANTED));
	CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web1", PATH, NULL), "");
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 2, "drop", "web3/vda.raw"), "");
	world_settle(world, 10000);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "web1"), 0);
	CU_ASSERT_EQUAL(volume_fixture_volume(world, 1)->n_disks, 2);
	/* Its next owner goes on with it, when this one has stopped. */
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 2, "owner", "n3"), "");
	world_settle(world, 10000);
	CU_ASSERT_EQUAL(volume_fixture_volume(world, 2)->owner, 3);
	CU_ASSERT_EQUAL(lvm_disks_at(volume_fixture_volume(world, 1), LARGE)->state, STATE(WANTED));
	world_make_slowly(world, 0);
	world_settle(world, 5000);
	check_there(world, 1, LARGE);
	world_free(world);
}

/* One that goes is in use on n2: it stays until that ends, or n2 is cut off, and others come. */
static void test_kept(void)
{
	for (int dies = 0; dies < 2; dies++) {
		struct world *world = volume_fixture_new("lvm");

		CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "disk", "web2/vda.raw:5"), "");
		world_settle(world, 5000);
		world_keep_disks(world, 2, true);
		CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "drop", "web2/vda.raw"), "");
		world_settle(world, 5000);
		CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "disk", "web1/vda.raw:20"), "");
		world_settle(world, 5000);
		check_there(world, 1, PATH);
		CU_ASSERT_PTR_NOT_NULL_FATAL(lvm_disks_at(volume_fixture_volume(world, 1), LARGE));
		CU_ASSERT_EQUAL(lvm_disks_at(volume_fixture_volume(world, 1), LARGE)->state,
				STATE(GOING));
		if (dies)
			world_kill_node(world, 2);
		else
			world_keep_disks(world, 2, false);
		world_settle(world, dies ? 60000 : 5000);
		CU_ASSERT_PTR_NULL(lvm_disks_at(volume_fixture_volume(world, 1), LARGE));
		check_there(world, 1, PATH);
		world_free(world);
	}
}

/* None of the many that are asked for at once holds up the others for good. */
static void test_many(void)
{
	struct world *world = volume_fixture_new("lvm");
	char one[60];

	for (int i = 0; i < 40; i++) {
		snprintf(one, sizeof(one), "web%d/vda.raw:%d", i, 40 - i);
		CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "disk", one), "");
	}
	world_settle(world, 30000);
	for (int i = 0; i < 40; i++) {
		snprintf(one, sizeof(one), "/clusterstorage/data1/web%d/vda.raw", i);
		check_there(world, 1, one);
	}
	world_free(world);
}

/* A log that was lost knew it: it is not made again, and no other disk gets its number. */
static void test_adopt(void)
{
	struct world *world = volume_fixture_new("lvm");

	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "disk", "web2/vda.raw:20"), "");
	world_settle(world, 5000);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(volume_fixture_set(world, 1, "adopt", "web1/vda.raw:20"), "MIB:NUMBER"));
	CU_ASSERT_PTR_NOT_NULL(strstr(volume_fixture_set(world, 1, "adopt", "web1/vda.raw:20:1"),
				      "known already, as web2/vda"));
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "adopt", "web1/vda.raw:20:70"), "");
	CU_ASSERT_EQUAL(lvm_disks_at(volume_fixture_volume(world, 1), PATH)->state, STATE(MADE));
	world_settle(world, 5000);
	check_there(world, 2, PATH);
	CU_ASSERT_EQUAL(lvm_disks_at(volume_fixture_volume(world, 1), PATH)->id, 70);
	CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web1", PATH, NULL), "");
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "disk", "web3/vda.raw:20"), "");
	CU_ASSERT_EQUAL(volume_fixture_volume(world, 1)->disks[2]->id, 71);
	world_free(world);
}

static void test_refused(void)
{
	static const struct {
		const char *key, *value, *why;
	} cases[] = {
		{ "disk", "web1:20", "no name for a disk" },
		{ "disk", "web1/../vda.raw:20", "no name for a disk" },
		{ "disk", "/vda.raw:20", "no name for a disk" },
		{ "disk", "web1/-x:20", "no name for a disk" },
		{ "disk", "web1/vda.raw", "VM/FILE:MIB" },
		{ "disk", "web1/vda.raw:0", "VM/FILE:MIB" },
		{ "disk", "web1/vda.raw:20G", "VM/FILE:MIB" },
		{ "disk", "web1/vda.raw:100001", "has 97.6 GiB left, and 97.6 GiB is wanted" },
		{ "drop", "web1/vda.raw", "there is no disk web1/vda.raw" },
	};
	struct world *world = volume_fixture_new("lvm");

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		CU_ASSERT_PTR_NOT_NULL(strstr(
			volume_fixture_set(world, 1, cases[i].key, cases[i].value), cases[i].why));
	CU_ASSERT_EQUAL(volume_fixture_volume(world, 1)->n_disks, 0);
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "disk", "web1/vda.raw:20"), "");
	CU_ASSERT_PTR_NOT_NULL(
		strstr(volume_fixture_set(world, 1, "disk", "web1/vda.raw:20"), "there already"));
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "want", "offline"), "");
	CU_ASSERT_PTR_NOT_NULL(
		strstr(volume_fixture_set(world, 1, "disk", "a/b:20"), "it is not online"));
	world_free(world);
	world = volume_fixture_new("gfs2");
	CU_ASSERT_PTR_NOT_NULL(
		strstr(volume_fixture_set(world, 1, "disk", "a/b:20"), "holds files"));
	world_free(world);
}

/* Its disk stays as long as it may need it, and it cannot have one that is not there. */
static void test_vm(void)
{
	struct world *world = volume_fixture_new("lvm");

	CU_ASSERT_PTR_NOT_NULL(
		strstr(world_add_vm_on(world, "web1", PATH, NULL), "there is no disk"));
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "disk", "web1/vda.raw:20"), "");
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web1", PATH, NULL), "");
	world_settle(world, 10000);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "web1"), 0);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(volume_fixture_set(world, 1, "drop", "web1/vda.raw"), "a disk of web1"));
	CU_ASSERT_STRING_EQUAL(world_want(world, "web1", WIRE__VM__WANTED__STOPPED), "");
	world_settle(world, 10000);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(volume_fixture_set(world, 1, "drop", "web1/vda.raw"), "a disk of web1"));
	CU_ASSERT_STRING_EQUAL(world_remove_vm(world, "web1"), "");
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "drop", "web1/vda.raw"), "");
	world_settle(world, 5000);
	CU_ASSERT_EQUAL(volume_fixture_volume(world, 1)->n_disks, 0);
	world_free(world);
}

/* By paths alone: a node cut off from the LUN is proven to write to none of the guest's disks. */
static void test_node_dies(void)
{
	struct world *world = volume_fixture_new("lvm");
	unsigned runs;

	world_fence_fails(world, "no device answers");
	CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 1, "disk", "web1/vda.raw:20"), "");
	world_settle(world, 5000);
	CU_ASSERT_STRING_EQUAL(world_add_vm_on(world, "web1", PATH, NULL), "");
	world_settle(world, 10000);
	runs = world_runs(world, "web1");
	CU_ASSERT_NOT_EQUAL_FATAL(runs, 0);
	world_kill_node(world, runs);
	world_settle(world, 60000);
	CU_ASSERT_TRUE(volume_cuts_off(state(world, runs % 3 + 1), world_vm(world, "web1"), runs));
	CU_ASSERT_NOT_EQUAL(world_runs(world, "web1"), 0);
	CU_ASSERT_NOT_EQUAL(world_runs(world, "web1"), runs);
	world_free(world);
}

/*
 * The owner is at work, and another one becomes the owner at any time, asked for or not: the world
 * ends if the two are ever at work together (tests/trace/host.c).
 */
static void test_one_hand(void)
{
	for (int ticks = 0; ticks < 60; ticks++) {
		struct world *world = volume_fixture_new("lvm");
		unsigned owner = 1;
		bool is_lost = ticks % 2;

		CU_ASSERT_EQUAL(volume_fixture_volume(world, 1)->owner, owner);
		world_work_slowly(world, owner, true);
		CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 2, "disk", "web1/vda.raw:20"), "");
		for (int i = 0; i < ticks; i++)
			world_tick(world);
		if (is_lost)
			world_split(world, 1u << (owner - 1));
		else
			CU_ASSERT_STRING_EQUAL(volume_fixture_set(world, 2, "owner", "n3"), "");
		world_settle(world, 30000);
		if (!is_lost && ticks > 40) {
			/* It has not ended: the next one waits. */
			CU_ASSERT_EQUAL(volume_fixture_volume(world, 2)->owner, 3);
			CU_ASSERT_EQUAL(lvm_disks_at(volume_fixture_volume(world, 2), PATH)->state,
					STATE(WANTED));
		}
		world_work_slowly(world, owner, false);
		if (is_lost)
			world_split(world, 0);
		world_settle(world, 60000);
		CU_ASSERT_NOT_EQUAL(volume_fixture_volume(world, 2)->owner, owner);
		check_there(world, 2, PATH);
		world_free(world);
	}
}

/* ---------------------------------------------------------------- questions */

static struct state *state_with(const char *driver, const char *disk)
{
	struct state *state = state_new();
	struct update update;
	Wire__Volume given = WIRE__VOLUME__INIT;
	Wire__VolumeDisk one = WIRE__VOLUME_DISK__INIT, *disks[] = { &one };

	update_init(&update);
	given.id = 5;
	given.name = (char *)"data1";
	given.driver = (char *)driver;
	given.target = (char *)"/clusterstorage/data1";
	one.name = (char *)disk;
	given.disks = disks;
	given.n_disks = disk != NULL;
	state_put(state, WIRE__TABLE__TABLE_VOLUME, 5, &given.base, &update);
	update_reset(&update);
	return state;
}

static void test_fit(void)
{
	static const struct {
		const char *kind, *format, *source, *state, *why;
	} cases[] = {
		{ "block", "raw", PATH, NULL, "" },
		{ "file", "raw", PATH, NULL, "type='block'" },
		{ "block", "qcow2", PATH, NULL, "are raw, not qcow2" },
		{ "block", "raw", PATH "2", NULL, "there is no disk" },
		{ "file", "qcow2", "/clusterstorage/data12/x", NULL, "" },
		{ "block", "raw", PATH, "/clusterstorage/data1/web1/nvram.raw", "(NVRAM)" },
		{ "block", "raw", PATH, "/clusterstorage/other/nvram.raw", "" },
		{ "block", "raw", "/dev/mapper/clusterd_17-disk12", NULL, "give its path there" },
		{ "block", "raw", "/dev/clusterd_17/disk12", NULL, "give its path there" },
		{ "block", "raw", "/dev/disk/by-id/dm-name-clusterd_17-disk12", NULL,
		  "give its path there" },
		{ "block", "raw", "/dev/mapper/mpatha", NULL, "" },
		{ "file", "raw", "/srv/clusterd_17/vda.raw", NULL, "" },
	};
	struct state *with = state_with("lvm", "web1/vda.raw");

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		Wire__Essence essence = WIRE__ESSENCE__INIT;
		Wire__Disk disk = WIRE__DISK__INIT, *disks[] = { &disk };
		char *file = (char *)cases[i].state, why[600] = "";

		disk.target = (char *)"vda";
		disk.kind = (char *)cases[i].kind;
		disk.format = (char *)cases[i].format;
		disk.source = (char *)cases[i].source;
		essence.disks = disks;
		essence.n_disks = 1;
		essence.state = &file;
		essence.n_state = file != NULL;
		CU_ASSERT_EQUAL(lvm_disks_fit(with, &essence, why, sizeof(why)), !*cases[i].why);
		CU_ASSERT_PTR_NOT_NULL(strstr(said_words(why), cases[i].why));
	}
	state_free(with);
}

/* Without the image below it an overlay is nothing. */
static void test_chain(void)
{
	struct state *with = state_with("lvm", "web1/vda.raw");
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Disk disk = WIRE__DISK__INIT, *disks[] = { &disk };
	char *chain[] = { (char *)"/srv/middle.qcow2", (char *)PATH };
	Wire__Vm vm = WIRE__VM__INIT;
	struct update update;

	update_init(&update);
	disk.source = (char *)"/srv/top.qcow2";
	disk.chain = chain;
	disk.n_chain = ARRAY_SIZE(chain);
	essence.disks = disks;
	essence.n_disks = 1;
	vm.id = 7;
	vm.name = (char *)"web2";
	vm.essence = &essence;
	state_put(with, WIRE__TABLE__TABLE_VM, 7, &vm.base, &update);
	update_reset(&update);
	CU_ASSERT_PTR_NOT_NULL(lvm_disks_user(with, PATH));
	CU_ASSERT_PTR_NOT_NULL(lvm_disks_user(with, "/srv/top.qcow2"));
	CU_ASSERT_PTR_NULL(lvm_disks_user(with, PATH "2"));
	state_free(with);
}

/* An edited definition does not say what its images are built on. */
static void test_chain_stays(void)
{
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Disk disk = WIRE__DISK__INIT, *disks[] = { &disk };
	char *chain[] = { (char *)PATH };
	Wire__Vm given = WIRE__VM__INIT, *vm;

	disk.source = (char *)"/srv/top.qcow2";
	disk.chain = chain;
	disk.n_chain = 1;
	essence.disks = disks;
	essence.n_disks = 1;
	given.essence = &essence;
	vm = record_copy(&given.base);
	disk.n_chain = 0;
	apply_vm_take_definition(vm, "<domain/>", &essence);
	CU_ASSERT_EQUAL_FATAL(vm->essence->disks[0]->n_chain, 1);
	CU_ASSERT_STRING_EQUAL(vm->essence->disks[0]->chain[0], PATH);
	disk.source = (char *)"/srv/other.qcow2";
	apply_vm_take_definition(vm, "<domain/>", &essence);
	CU_ASSERT_EQUAL(vm->essence->disks[0]->n_chain, 0);
	record_free(vm);
}

/* It boots, and its definition is not taken into the record yet. */
static void test_chain_reported(void)
{
	struct apply apply = { .state = state_with("lvm", "web1/vda.raw") };
	Wire__Essence essence = WIRE__ESSENCE__INIT;
	Wire__Disk disk = WIRE__DISK__INIT, *disks[] = { &disk };
	char *chain[] = { (char *)PATH };
	Wire__VmLive live = WIRE__VM_LIVE__INIT;
	Wire__Vm given = WIRE__VM__INIT, *vm;

	disk.source = (char *)"/srv/top.qcow2";
	essence.disks = disks;
	essence.n_disks = 1;
	given.essence = &essence;
	vm = record_copy(&given.base);
	disk.chain = chain;
	disk.n_chain = 1;
	live.live = &essence;
	apply_vm_runs_as(&apply, vm, &live);
	CU_ASSERT_EQUAL_FATAL(vm->essence->disks[0]->n_chain, 1);
	CU_ASSERT_STRING_EQUAL(vm->essence->disks[0]->chain[0], PATH);
	record_free(vm);
	state_free(apply.state);
}

/* The memory of a guest is saved to a file. */
static void test_no_files(void)
{
	struct state *with = state_with("lvm", "web1/vda.raw");
	Wire__Vm vm = WIRE__VM__INIT;
	char why[300] = "";

	vm.name = (char *)"web1";
	vm.uuid = (char *)"5c0ffee5-0000-4000-8000-00000000beef";
	CU_ASSERT_PTR_NULL(stale_image_place(with, &vm, why, sizeof(why)));
	CU_ASSERT_TRUE(said_is(why, MSG_VOLUME_IMAGE_NO_PLACE, "vm=web1"));
	state_free(with);
}

UNIT_MAIN("clusterd/core/volume/lvm_disks", { "come-and-go", test_come_and_go },
	  { "adopt", test_adopt }, { "large", test_large }, { "many", test_many },
	  { "kept", test_kept }, { "refused", test_refused }, { "vm", test_vm },
	  { "node-dies", test_node_dies }, { "one-hand", test_one_hand }, { "fit", test_fit },
	  { "chain", test_chain }, { "chain-stays", test_chain_stays },
	  { "chain-reported", test_chain_reported }, { "no-files", test_no_files })
