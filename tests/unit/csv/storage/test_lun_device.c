/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests finding the devices and paths of a LUN. */
#include "csv/storage/lun_device.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

static const char lun1[] = "naa.60000000000000000e00000000010001";

static void put(const char *root, const char *name, const char *attribute, const char *text)
{
	_cleanup_(freep) char *path = mem_printf("sys/block/%s/%s", name, attribute);

	fake_root_put(root, path, text);
}

static void put_disk(const char *root, const char *name, const char *wwid, const char *state,
		     const char *sectors, const char *number)
{
	put(root, name, "device/wwid", wwid);
	put(root, name, "device/state", state);
	put(root, name, "device/rescan", "");
	put(root, name, "size", sectors);
	put(root, name, "ro", "0\n");
	put(root, name, "dev", number);
}

/*
 * A local disk that is mounted, a LUN with two paths, of which one is lost, and a part of an LVM.
 */
static void make(char root[FAKE_ROOT_SIZE])
{
	fake_root_make(root);
	put_disk(root, "sda", "t10.ATA     QEMU HARDDISK      QM00001 \n", "running\n", "2048\n",
		 "8:0\n");
	put(root, "sda", "sda1/dev", "8:1\n");
	put_disk(root, "sdb", "naa.60000000000000000e00000000010001\n", "running\n", "4096\n",
		 "8:16\n");
	put_disk(root, "sdc", "naa.60000000000000000e00000000010001\n", "transport-offline\n",
		 "4096\n", "8:32\n");
	put_disk(root, "sdd", "naa.5000000000000001\n", "running\n", "4096\n", "8:48\n");
	put(root, "sdd", "holders/dm-1", "");
	put(root, "dm-1", "dm/uuid", "LVM-abc\n");
	put(root, "dm-1", "dm/name", "vg-root\n");
	put(root, "loop0", "size", "0\n");
	fake_root_put(
		root, "proc/self/mountinfo",
		"22 1 0:20 / /proc rw - proc proc rw\n30 1 8:1 / /srv rw shared:1 - ext4 x rw\n");
}

static void test_found(void)
{
	char root[FAKE_ROOT_SIZE];
	struct lun_device device;

	make(root);
	CU_ASSERT_EQUAL_FATAL(lun_device_find(root, lun1, &device), 0);
	CU_ASSERT_STRING_EQUAL(device.wwid, lun1);
	CU_ASSERT_EQUAL_FATAL(device.paths_n, 2);
	CU_ASSERT_EQUAL(device.paths_up, 1);
	CU_ASSERT_STRING_EQUAL(device.paths[1].state, "transport-offline");
	CU_ASSERT_EQUAL(device.size, 4096 * 512);
	CU_ASSERT_STRING_EQUAL(device.map, "");
	CU_ASSERT_STRING_EQUAL(device.use, "");
	CU_ASSERT_STRING_EQUAL(lun_device_top(&device), "sdb");
	put(root, "sdb", "device/state", "blocked\n");
	put(root, "sdc", "device/state", "running\n");
	CU_ASSERT_EQUAL_FATAL(lun_device_find(root, "360000000000000000E00000000010001", &device),
			      0);
	CU_ASSERT_STRING_EQUAL(lun_device_top(&device), "sdc");
	CU_ASSERT_EQUAL(lun_device_find(root, "naa.60000000000000000e00000000010002", &device),
			-ENOENT);
	CU_ASSERT_EQUAL(lun_device_find(root, "", &device), -ENOENT);
	fake_root_remove(root);
}

/* A node may have no disk at all until it has logged in. */
static void test_none(void)
{
	char root[FAKE_ROOT_SIZE];
	struct lun_device device;

	fake_root_make(root);
	CU_ASSERT_EQUAL(lun_device_find(root, lun1, &device), -ENOENT);
	fake_root_put(root, "sys/block/.hidden", "");
	errno = EAGAIN;
	CU_ASSERT_EQUAL(lun_device_find(root, lun1, &device), -ENOENT);
	fake_root_remove(root);
}

static void test_multipath(void)
{
	char root[FAKE_ROOT_SIZE];
	struct lun_device device;

	make(root);
	put(root, "sdb", "holders/dm-0", "");
	put(root, "sdc", "holders/dm-0", "");
	put(root, "dm-0", "dm/uuid", "mpath-360000000000000000e00000000010001\n");
	put(root, "dm-0", "dm/name", "mpatha\n");
	put(root, "dm-0", "size", "4000\n");
	put(root, "dm-0", "dev", "254:0\n");
	CU_ASSERT_EQUAL_FATAL(lun_device_find(root, lun1, &device), 0);
	CU_ASSERT_STRING_EQUAL(device.map, "dm-0");
	CU_ASSERT_STRING_EQUAL(lun_device_top(&device), "dm-0");
	CU_ASSERT_EQUAL(device.size, 4000 * 512);
	CU_ASSERT_STRING_EQUAL(device.use, "");
	put(root, "dm-0", "holders/dm-2", "");
	put(root, "dm-2", "dm/name", "data1\n");
	CU_ASSERT_EQUAL_FATAL(lun_device_find(root, lun1, &device), 0);
	CU_ASSERT_STRING_EQUAL(device.use, "part of data1");
	/* A partition by kpartx is no use of it by itself, but what is done with it is. */
	put(root, "dm-2", "dm/uuid", "part1-mpath-36001405\n");
	CU_ASSERT_EQUAL_FATAL(lun_device_find(root, lun1, &device), 0);
	CU_ASSERT_STRING_EQUAL(device.use, "");
	fake_root_put(root, "proc/swaps",
		      "Filename Type Size Used Priority\n"
		      "/dev/dm-2 partition 1024 0 -2\n");
	CU_ASSERT_EQUAL_FATAL(lun_device_find(root, lun1, &device), 0);
	CU_ASSERT_STRING_EQUAL(device.use, "swap");
	fake_root_remove(root);
}

static void test_list(void)
{
	_cleanup_(freep) struct lun_device *devices = NULL;
	char root[FAKE_ROOT_SIZE];
	size_t n = 0;

	make(root);
	CU_ASSERT_EQUAL_FATAL(lun_device_list(root, &devices, &n), 0);
	CU_ASSERT_EQUAL_FATAL(n, 3);
	CU_ASSERT_STRING_EQUAL(devices[0].wwid, "t10.ATA QEMU HARDDISK QM00001");
	CU_ASSERT_STRING_EQUAL(devices[0].use, "mounted at /srv");
	CU_ASSERT_STRING_EQUAL(devices[2].use, "part of vg-root");
	fake_root_remove(root);
	CU_ASSERT_EQUAL(lun_device_list(root, &devices, &n), -ENOENT);
}

static void test_too_many(void)
{
	char root[FAKE_ROOT_SIZE], name[16];
	struct lun_device device;

	fake_root_make(root);
	for (int i = 0; i <= DEVICE_PATHS_MAX; i++) {
		snprintf(name, sizeof(name), "sd%d", i);
		put_disk(root, name, lun1, "running\n", "4096\n", "8:0\n");
	}
	CU_ASSERT_EQUAL(lun_device_find(root, lun1, &device), 0);
	CU_ASSERT_EQUAL(device.paths_n, DEVICE_PATHS_MAX);
	CU_ASSERT_EQUAL(device.more, 1);
	/* Others are found all the same. */
	put_disk(root, "sdx", "naa.5000000000000001\n", "running\n", "4096\n", "8:48\n");
	CU_ASSERT_EQUAL(lun_device_find(root, "naa.5000000000000001", &device), 0);
	fake_root_remove(root);
}

static void test_rescan(void)
{
	char root[FAKE_ROOT_SIZE], text[8];
	struct lun_device device;

	make(root);
	CU_ASSERT_EQUAL_FATAL(lun_device_find(root, lun1, &device), 0);
	CU_ASSERT_EQUAL(lun_device_rescan(root, &device), 0);
	CU_ASSERT_EQUAL(lun_device_read(root, "sdb", "device/rescan", text, sizeof(text)), 0);
	CU_ASSERT_STRING_EQUAL(text, "1");
	CU_ASSERT_EQUAL(lun_device_read(root, "sdc", "device/rescan", text, sizeof(text)), 0);
	CU_ASSERT_STRING_EQUAL(text, "1");
	fake_root_remove(root);
}

UNIT_MAIN("storage/lun_device", { "found", test_found }, { "none", test_none },
	  { "multipath", test_multipath },
	  { "list", test_list }, { "too many paths", test_too_many }, { "rescan", test_rescan })
