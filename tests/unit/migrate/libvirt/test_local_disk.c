/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests distinguishing a node's local disks from shared ones. */
#include "migrate/libvirt/local_disk.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

/* A device with that number, at a directory of /sys/devices. */
static void put_device(const char *root, const char *device, const char *directory)
{
	_cleanup_(freep) char *link = mem_printf("sys/dev/block/%s", device);
	_cleanup_(freep) char *to = mem_printf("../../devices/%s", directory);
	_cleanup_(freep) char *file = mem_printf("sys/devices/%s/dev", directory);
	_cleanup_(freep) char *text = mem_printf("%s\n", device);

	fake_root_put(root, file, text);
	fake_root_link(root, link, to);
}

static void put_part(const char *root, const char *whole, const char *part, const char *device)
{
	_cleanup_(freep) char *file =
		mem_printf("sys/devices/virtual/block/%s/slaves/%s/dev", whole, part);
	_cleanup_(freep) char *text = mem_printf("%s\n", device);

	fake_root_put(root, file, text);
}

#define PCI "pci0000:00/0000:00:1f.2"
#define PARTITION PCI "/ata1/host0/target0:0:0/0:0:0:0/block/sda/sda3"

static void put_disks(const char *root)
{
	/* In the machine: by SATA, behind a RAID adapter, NVMe with one way and with several. */
	put_device(root, "8:0", PCI "/ata1/host0/target0:0:0/0:0:0:0/block/sda");
	put_device(root, "8:3", PARTITION);
	fake_root_put(root, "sys/devices/" PARTITION "/partition", "3\n");
	put_device(root, "8:16", PCI "/host1/target1:2:0/1:2:0:0/block/sdb");
	fake_root_put(root, "sys/class/scsi_host/host1/proc_name", "megaraid_sas\n");
	put_device(root, "259:0", PCI "/nvme/nvme0/nvme0n1");
	fake_root_put(root, "sys/devices/" PCI "/nvme/nvme0/transport", "pcie\n");
	put_device(root, "259:1", "virtual/nvme-subsystem/nvme-subsys1/nvme1n1");
	fake_root_put(root, "sys/devices/virtual/nvme-subsystem/nvme-subsys1/nvme1/transport",
		      "pcie\n");
	/* By a network. */
	put_device(root, "259:2", "virtual/nvme-fabrics/ctl/nvme2/nvme2n1");
	fake_root_put(root, "sys/devices/virtual/nvme-fabrics/ctl/nvme2/transport", "tcp\n");
	put_device(root, "8:32", "platform/host3/session1/target3:0:0/3:0:0:1/block/sdc");
	put_device(root, "8:48", PCI "/host4/rport-4:0-1/target4:0:0/4:0:0:1/block/sdd");
	put_device(root, "147:0", "virtual/block/drbd0");
	put_part(root, "drbd0", "sda3", "8:3");
	/* Unknown: other machines may be connected to the same box of disks. */
	put_device(root, "8:64", PCI "/host5/port-5:0/end_device-5:0/block/sde");
	fake_root_put(root, "sys/class/scsi_host/host5/proc_name", "mpt3sas\n");
	/* The adapter's own volume; a single disk, and arrays outside, as two drivers show them. */
	fake_root_put(root, "sys/class/scsi_host/host6/proc_name", "hpsa\n");
	put_device(root, "8:80", PCI "/host6/target6:1:0/6:1:0:0/block/sdf");
	put_device(root, "8:96", PCI "/host6/port-6:0/target6:0:0/6:0:0:0/block/sdg");
	put_device(root, "8:112", PCI "/host6/target6:2:0/6:2:0:1/block/sdh");
	fake_root_put(root, "sys/class/scsi_host/host7/proc_name", "smartpqi\n");
	put_device(root, "8:128", PCI "/host7/target7:1:0/7:1:0:0/block/sdi");
	put_device(root, "8:144", PCI "/host7/target7:3:1/7:3:1:0/block/sdj");
	put_device(root, "254:0", PCI "/virtio3/block/vda");
	put_device(root, "254:2", PCI "/virtio3/block/vda/vda2");
	fake_root_put(root, "sys/devices/" PCI "/virtio3/block/vda/vda2/partition", "2\n");
	/* Emulated, so unknown as well. */
	put_device(root, "65:0", PCI "/ata2/host8/block/sdq");
	fake_root_put(root, "sys/devices/" PCI "/ata2/host8/block/sdq/device/model",
		      "VBOX HARDDISK   \n");
	put_device(root, "259:3", PCI "/nvme/nvme3/nvme3n1");
	fake_root_put(root, "sys/devices/" PCI "/nvme/nvme3/transport", "pcie\n");
	fake_root_put(root, "sys/devices/" PCI "/nvme/nvme3/nvme3n1/device/model",
		      "Amazon Elastic Block Store              \n");
	/* Made of others: LVM on a partition, multipath, and LVM on that; on the system's disk. */
	put_device(root, "253:0", "virtual/block/dm-0");
	put_part(root, "dm-0", "sda3", "8:3");
	put_device(root, "253:1", "virtual/block/dm-1");
	put_part(root, "dm-1", "sdc", "8:32");
	put_part(root, "dm-1", "sdd", "8:48");
	put_device(root, "253:2", "virtual/block/dm-2");
	put_part(root, "dm-2", "dm-1", "253:1");
	put_device(root, "253:3", "virtual/block/dm-3");
	put_part(root, "dm-3", "vda2", "254:2");
	/* A device that consists of itself, as no real one does. */
	put_device(root, "253:9", "virtual/block/dm-9");
	put_part(root, "dm-9", "dm-9", "253:9");
}

static void test_places(void)
{
	static const struct {
		const char *device, *system;
		enum local_disk_place place;
	} cases[] = {
		{ "8:0", "", OWN_HERE },	{ "8:3", "", OWN_HERE },
		{ "8:16", "", OWN_HERE },	{ "259:0", "", OWN_HERE },
		{ "259:1", "", OWN_HERE },	{ "259:2", "", OWN_NETWORK },
		{ "8:32", "", OWN_NETWORK },	{ "8:48", "", OWN_NETWORK },
		{ "147:0", "", OWN_NETWORK },	{ "8:64", "", OWN_UNKNOWN },
		{ "254:0", "", OWN_UNKNOWN },	{ "253:0", "", OWN_HERE },
		{ "253:1", "", OWN_NETWORK },	{ "253:2", "", OWN_NETWORK },
		{ "253:3", "", OWN_UNKNOWN },	{ "253:9", "", OWN_UNKNOWN },
		{ "65:0", "", OWN_UNKNOWN },	{ "259:3", "", OWN_UNKNOWN },
		{ "1:1", "", OWN_UNKNOWN },	{ "", "", OWN_UNKNOWN },
		{ "8:80", "", OWN_HERE },	{ "8:96", "", OWN_UNKNOWN },
		{ "8:112", "", OWN_UNKNOWN },	{ "8:128", "", OWN_HERE },
		{ "8:144", "", OWN_UNKNOWN },
		/* The node runs from the same disk. */
		{ "253:3", "254:0", OWN_HERE }, { "254:0", "254:2", OWN_HERE },
		{ "8:64", "254:0", OWN_UNKNOWN }, { "8:32", "253:2", OWN_HERE },
	};
	char root[FAKE_ROOT_SIZE];

	fake_root_make(root);
	put_disks(root);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		enum local_disk_place place =
			local_disk_place(root, cases[i].device, cases[i].system);

		CU_ASSERT_EQUAL(place, cases[i].place);
		if (place != cases[i].place)
			printf("%s: %d\n", cases[i].device, (int)place);
	}
	fake_root_remove(root);
}

/* On this machine's own file system; a path declared as shared is shared all the same. */
static void test_files(void)
{
	char root[FAKE_ROOT_SIZE], file[100], link[100], shared[100], odd[100];
	const char *paths[] = { shared };

	fake_root_make(root);
	fake_root_put(root, "shared/a", "");
	fake_root_put(root, "images/a", "");
	fake_root_link(root, "images/b", "../shared/a");
	fake_root_link(root, "shared/c", "../images/a");
	snprintf(shared, sizeof(shared), "%s/shared", root);
	snprintf(file, sizeof(file), "%s/images/a", root);
	snprintf(odd, sizeof(odd), "%s//images/../images/./a", root);
	CU_ASSERT(local_disk_is(file, paths, 1));
	CU_ASSERT(local_disk_is(odd, paths, 1));
	snprintf(file, sizeof(file), "%s/shared/a", root);
	CU_ASSERT(!local_disk_is(file, paths, 1));
	CU_ASSERT(local_disk_is(file, NULL, 0));
	snprintf(link, sizeof(link), "%s/images/b", root);
	CU_ASSERT(!local_disk_is(link, paths, 1));
	snprintf(link, sizeof(link), "%s/shared/c", root);
	CU_ASSERT(local_disk_is(link, paths, 1));
	snprintf(file, sizeof(file), "%s/images/none", root);
	CU_ASSERT(!local_disk_is(file, paths, 1));
	/* A file system that is on no disk of this machine, nor for one machine alone. */
	CU_ASSERT(!local_disk_is("/proc/version", NULL, 0));
	/* Nor the socket of a disk by vhost-user. */
	snprintf(file, sizeof(file), "%s/socket", root);
	CU_ASSERT_EQUAL_FATAL(mknod(file, S_IFSOCK | 0600, 0), 0);
	CU_ASSERT(!local_disk_is(file, NULL, 0));
	unlink(file);
	fake_root_remove(root);
}

static unsigned asked;

/* In the place of libc's: counts what is asked of volumes. */
char *realpath(const char *path, char *resolved)
{
	(void)resolved;
	asked += strstr(path, "/volume") != NULL;
	return canonicalize_file_name(path);
}

/* One that hangs would hold up the start of guests that have nothing there. */
static void test_volumes_last(void)
{
	char root[FAKE_ROOT_SIZE], file[100], volume[100];
	const char *paths[] = { volume };

	fake_root_make(root);
	fake_root_put(root, "a", "");
	fake_root_put(root, "volume/a", "");
	snprintf(file, sizeof(file), "%s/a", root);
	snprintf(volume, sizeof(volume), "%s/volume", root);
	asked = 0;
	CU_ASSERT(!local_disk_is("/proc/version", paths, 1));
	CU_ASSERT_EQUAL(asked, 0);
	CU_ASSERT(local_disk_is(file, paths, 1));
	CU_ASSERT_EQUAL(asked, 1);
	fake_root_remove(root);
}

static bool is_xfs;

/* In the place of libc's: a file system of memory stands for one on an unknown disk. */
int statfs(const char *path, struct statfs *fs)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC), r = fd < 0 ? -1 : fstatfs(fd, fs);

	if (fd >= 0)
		close(fd);
	if (is_xfs)
		fs->f_type = 0x58465342;
	return r;
}

/* Mounting it on several nodes at once destroys it, so the advice must not be to share it. */
static void test_advice(void)
{
	static const char *const advices[] = {
		"if all nodes do share that storage",
		"if you mount that XFS on only one node at a time",
	};
	char file[] = "/dev/shm/clusterd-own-XXXXXX", advice[OWN_ADVICE_SIZE];
	int fd = mkstemp(file);

	CU_ASSERT_FATAL(fd >= 0);
	close(fd);
	for (int i = 0; i < 2; i++) {
		is_xfs = i;
		CU_ASSERT(local_disk_is(file, NULL, 0));
		local_disk_advise(file, advice, sizeof(advice));
		CU_ASSERT_PTR_NOT_NULL(strstr(advice, advices[i]));
		CU_ASSERT_PTR_NULL(strstr(advice, advices[!i]));
	}
	is_xfs = false;
	unlink(file);
	local_disk_advise(file, advice, sizeof(advice));
	CU_ASSERT_PTR_NOT_NULL(strstr(advice, advices[0]));
}

static void test_disks(void)
{
	Wire__Disk disks[4], *list[4];
	char root[FAKE_ROOT_SIZE], file[100];
	bool unknown;

	fake_root_make(root);
	fake_root_put(root, "a", "");
	snprintf(file, sizeof(file), "%s/a", root);
	for (size_t i = 0; i < ARRAY_SIZE(disks); i++) {
		disks[i] = (Wire__Disk)WIRE__DISK__INIT;
		disks[i].kind = (char *)(i == 2 ? "network" : "file");
		disks[i].source = i == 2 ? (char *)"iscsi:iqn/1" : file;
		list[i] = &disks[i];
	}
	disks[0].readonly = disks[1].cdrom = true;
	CU_ASSERT_PTR_EQUAL(local_disk_first(NULL, list, 4, NULL, 0), list[3]);
	disks[3].target = (char *)"fda";
	CU_ASSERT_PTR_NULL(local_disk_first(NULL, list, 4, NULL, 0));
	CU_ASSERT_PTR_NULL(local_disk_first(NULL, list, 3, NULL, 0));
	/* Without libvirt the place of its pools is unknown. */
	disks[3].kind = (char *)"volume";
	disks[3].source = (char *)"default/a";
	CU_ASSERT_PTR_NULL(local_disk_first(NULL, list, 4, NULL, 0));
	CU_ASSERT_PTR_NULL(local_disk_path(NULL, "default/a", &unknown));
	CU_ASSERT(!unknown);
	fake_root_remove(root);
}

static unsigned refreshed;

/* In the place of libvirt's: finds what another node has made. */
int virStoragePoolRefresh(virStoragePoolPtr pool, unsigned flags)
{
	static const char xml[] = "<volume><name>a</name><capacity>1</capacity></volume>";
	virStorageVolPtr volume = virStorageVolCreateXML(pool, xml, flags);

	refreshed++;
	if (volume)
		virStorageVolFree(volume);
	return volume ? 0 : -1;
}

/* A look that fails would stop the pool, so that there is none without a reason. */
static void test_pools(void)
{
	virConnectPtr conn = virConnectOpen("test:///default");
	_cleanup_(freep) char *xml = NULL, *path = NULL;
	virStoragePoolPtr pool;
	char root[FAKE_ROOT_SIZE];
	bool unknown;

	CU_ASSERT_PTR_NOT_NULL_FATAL(conn);
	fake_root_make(root);
	fake_root_put(root, "b/c", "");
	xml = mem_printf("<pool type='dir'><name>vms</name><target><path>%s</path></target></pool>",
			 root);
	pool = virStoragePoolCreateXML(conn, xml, 0);
	CU_ASSERT_PTR_NOT_NULL_FATAL(pool);
	CU_ASSERT_PTR_NULL(local_disk_path(conn, "vms/a", &unknown));
	CU_ASSERT(unknown);
	CU_ASSERT_PTR_NULL(local_disk_path(conn, "vms/b/c", &unknown));
	CU_ASSERT(unknown);
	CU_ASSERT_PTR_NULL(local_disk_path(conn, "none/a", &unknown));
	CU_ASSERT(unknown);
	CU_ASSERT_EQUAL(refreshed, 0);
	fake_root_put(root, "a", "");
	path = local_disk_path(conn, "vms/a", &unknown);
	CU_ASSERT_EQUAL(refreshed, 1);
	CU_ASSERT(!unknown);
	CU_ASSERT_PTR_NOT_NULL_FATAL(path);
	CU_ASSERT_EQUAL(strncmp(path, root, strlen(root)), 0);
	virStoragePoolFree(pool);
	virConnectClose(conn);
	fake_root_remove(root);
}

UNIT_MAIN("migrate/libvirt/local_disk", { "places", test_places }, { "files", test_files },
	  { "volumes_last", test_volumes_last }, { "advice", test_advice },
	  { "disks", test_disks },
	  { "pools", test_pools })
