/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests detecting that a disk's name leads to another device after a boot. */
#include "agents/vm/disk_identity.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define UUID "0a11b3a2-6a1c-4d0f-8e59-7a1a6d2d9a10"

/* udev's links after a boot: the LUN "one" now has this device name. */
static void boot(const char *root, const char *one)
{
	_cleanup_(freep) char *link = mem_printf("%s/dev/disk/by-id/wwn-one", root);
	_cleanup_(freep) char *other = mem_printf("%s/dev/disk/by-id/wwn-two", root);

	unlink(link);
	unlink(other);
	fake_root_link(root, "dev/disk/by-id/wwn-one", one);
	fake_root_link(root, "dev/disk/by-id/wwn-two",
		       strstr(one, "sda") ? "../../sdb" : "../../sda");
}

static char why[1000];

/* there: the disk's name on the node that wrote it last; NULL: that is this one. */
static int check(const char *dir, const char *root, const char *uuid, Wire__Disk **disks,
		 const char *there)
{
	Wire__AgentRequest request = WIRE__AGENT_REQUEST__INIT;
	Wire__DomainRef ref = WIRE__DOMAIN_REF__INIT;

	ref.uuid = (char *)uuid;
	request.domain = &ref;
	request.disk_names = (char **)&there;
	request.n_disk_names = there != NULL;
	return disk_identity_check(dir, root, &request, disks, 1, why, sizeof(why));
}

static void test_boot(void)
{
	Wire__Disk disk = WIRE__DISK__INIT, *disks[] = { &disk };
	_cleanup_(freep) char *dir = NULL;
	char root[FAKE_ROOT_SIZE];

	fake_root_make(root);
	dir = mem_printf("%s/disks", root);
	fake_root_put(root, "dev/sda", "");
	fake_root_put(root, "dev/sdb", "");
	disk.target = (char *)"vda";
	disk.source = (char *)"/dev/sda";
	boot(root, "../../sda");
	for (int i = 0; i < 2; i++)
		CU_ASSERT_EQUAL(check(dir, root, UUID, disks, NULL), 0);
	boot(root, "../../sdb");
	CU_ASSERT_EQUAL(check(dir, root, UUID, disks, NULL), -ESTALE);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "specify /dev/disk/by-id/wwn-one for the old device"));
	CU_ASSERT(disk_identity_doubts(dir, root, "/dev/sda"));
	CU_ASSERT(!disk_identity_doubts(dir, root, "/dev/sdb"));
	CU_ASSERT(disk_identity_doubts(dir, "/nowhere", "/dev/sda"));
	/* A read-only disk, and a disk that has another name by now. */
	disk.readonly = true;
	CU_ASSERT_EQUAL(check(dir, root, UUID, disks, NULL), 0);
	disk.readonly = false;
	disk.source = (char *)"/dev/disk/by-id/wwn-one";
	CU_ASSERT_EQUAL(check(dir, root, UUID, disks, NULL), 0);
	disk.source = (char *)"/dev/sdb";
	CU_ASSERT_EQUAL(check(dir, root, UUID, disks, NULL), 0);
	boot(root, "../../sda");
	CU_ASSERT_EQUAL(check(dir, root, UUID, disks, NULL), -ESTALE);
	fake_root_remove(root);
}

/* It has another name besides, which is better than the one that is known. */
static void test_other_name(void)
{
	Wire__Disk disk = WIRE__DISK__INIT, *disks[] = { &disk };
	_cleanup_(freep) char *dir = NULL;
	char root[FAKE_ROOT_SIZE];

	fake_root_make(root);
	dir = mem_printf("%s/disks", root);
	fake_root_put(root, "dev/sda", "");
	fake_root_link(root, "dev/disk/by-id/ata-DISK_1", "../../sda");
	disk.target = (char *)"vda";
	disk.source = (char *)"/dev/sda";
	CU_ASSERT_EQUAL(check(dir, root, UUID, disks, NULL), 0);
	fake_root_link(root, "dev/disk/by-id/wwn-0x6001", "../../sda");
	CU_ASSERT(!disk_identity_doubts(dir, root, "/dev/sda"));
	CU_ASSERT_EQUAL(check(dir, root, UUID, disks, NULL), 0);
	fake_root_remove(root);
}

/* The guest was taken over or has arrived, so no start has checked its disk. */
static void test_found_running(void)
{
	Wire__Disk disk = WIRE__DISK__INIT, *disks[] = { &disk };
	_cleanup_(freep) char *dir = NULL;
	char root[FAKE_ROOT_SIZE];

	fake_root_make(root);
	dir = mem_printf("%s/disks", root);
	fake_root_put(root, "dev/sda", "");
	fake_root_put(root, "dev/sdb", "");
	disk.target = (char *)"vda";
	disk.source = (char *)"/dev/sda";
	boot(root, "../../sdb");
	disk_identity_note(dir, root, UUID, disks, 1);
	/* The disk that it has now replaces that of an earlier stay. */
	boot(root, "../../sda");
	disk_identity_note(dir, root, UUID, disks, 1);
	CU_ASSERT(!disk_identity_doubts(dir, root, "/dev/sda"));
	/* udev has not examined the disks yet. */
	CU_ASSERT(!disk_identity_note(dir, "/nowhere", UUID, disks, 1));
	CU_ASSERT_EQUAL(check(dir, "/nowhere", UUID, disks, NULL), -ESTALE);
	CU_ASSERT_PTR_NOT_NULL(strstr(why,
				      "was /dev/disk/by-id/wwn-one when the VM last ran here"));
	/* An edit has put the disk on another bus. */
	boot(root, "../../sdb");
	disk.target = (char *)"sda";
	CU_ASSERT_EQUAL(check(dir, root, UUID, disks, NULL), -ESTALE);
	/* Another guest has never been here, so only the word of its last node counts. */
	CU_ASSERT_EQUAL(check(dir, root, "new", disks, "/dev/sda="), -ESTALE);
	CU_ASSERT_EQUAL(check(dir, root, "new", disks, "/dev/sda=/dev/disk/by-id/wwn-one"),
			-ESTALE);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "use /dev/disk/by-id/wwn-one in the definition"));
	CU_ASSERT_EQUAL(check(dir, root, "new", disks, "/dev/sda=/dev/disk/by-id/wwn-two"), 0);
	disk_identity_forget(dir, "new");
	CU_ASSERT(disk_identity_doubts(dir, root, "/dev/sda"));
	disk_identity_forget(dir, UUID);
	CU_ASSERT(!disk_identity_doubts(dir, root, "/dev/sda"));
	fake_root_remove(root);
}

UNIT_MAIN("agents/vm/disk_identity", { "boot", test_boot }, { "other_name", test_other_name },
	  { "found_running", test_found_running })
