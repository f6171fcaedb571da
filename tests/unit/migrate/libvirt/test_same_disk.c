/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests whether two paths lead to the same disk. */
#include "migrate/libvirt/same_disk.h"

#include <stdio.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

DEFINE_CLEANUP(struct same *, same_disk_free);

#define LUN "naa.60014051234567890abcdef012345678"

/* Both are paths below root, unless they begin with /dev. */
static bool is_same(const char *root, const char *a, const char *b)
{
	_cleanup_(freep) char *path_a = mem_printf("%s%s", a[1] == 'd' ? "" : root, a);
	_cleanup_(freep) char *path_b = mem_printf("%s%s", b[1] == 'd' ? "" : root, b);
	_cleanup_(same_disk_freep) struct same *same_a = same_disk_look(root, NULL, path_a);
	_cleanup_(same_disk_freep) struct same *same_b = same_disk_look(root, NULL, path_b);

	CU_ASSERT_EQUAL(same_disk_is(same_a, same_b), same_disk_is(same_b, same_a));
	return same_disk_is(same_a, same_b);
}

struct expected {
	const char *a, *b;
	bool same;
};

static void check(const char *root, const struct expected *cases, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		bool same = is_same(root, cases[i].a, cases[i].b);

		CU_ASSERT_EQUAL(same, cases[i].same);
		if (same != cases[i].same)
			printf("%s %s\n", cases[i].a, cases[i].b);
	}
}

static void test_files(void)
{
	static const struct expected cases[] = {
		{ "/i/a", "/i/a", true },	{ "/i/a", "/i/b", false },
		{ "/i/a", "/i//./a", true },	{ "/i/a", "/i/link", true },
		{ "/i/a", "/i/twin", true },	{ "/i/a", "/i/../i/a", true },
		{ "/i/link", "/i/twin", true }, { "/i/b", "/i/link", false },
		/* Not here: by name alone. */
		{ "/i/gone", "/i/gone", true }, { "/i/gone", "//i///gone", true },
		{ "/i/gone", "/i/a", false },	{ "/i/gone", "/i/gone2", false },
		{ "/dev/disk/by-id/wwn-0x60014051234567890abcdef012345678",
		  "/dev/disk/by-id/scsi-360014051234567890abcdef012345678", true },
		{ "/dev/disk/by-id/wwn-0x60014051234567890abcdef012345678",
		  "/dev/disk/by-id/scsi-360014051234567890abcdef012345679", false },
	};
	char root[FAKE_ROOT_SIZE], a[60], twin[60];

	fake_root_make(root);
	fake_root_put(root, "i/a", "");
	fake_root_put(root, "i/b", "");
	fake_root_link(root, "i/link", "../i/a");
	snprintf(a, sizeof(a), "%s/i/a", root);
	snprintf(twin, sizeof(twin), "%s/i/twin", root);
	CU_ASSERT_EQUAL_FATAL(link(a, twin), 0);
	check(root, cases, ARRAY_SIZE(cases));
	unlink(twin);
	fake_root_remove(root);
}

/* With its node /b/NAME; false: only root may make that. It is never opened. */
static bool put_device(const char *root, unsigned major, unsigned minor, const char *directory)
{
	const char *name = strrchr(directory, '/') + 1;
	_cleanup_(freep) char *link = mem_printf("sys/dev/block/%u:%u", major, minor);
	_cleanup_(freep) char *to = mem_printf("../../devices/%s", directory);
	_cleanup_(freep) char *file = mem_printf("sys/devices/%s/dev", directory);
	_cleanup_(freep) char *text = mem_printf("%u:%u\n", major, minor);
	_cleanup_(freep) char *node = mem_printf("%s/b/%s", root, name);

	fake_root_put(root, file, text);
	fake_root_link(root, link, to);
	return mknod(node, S_IFBLK | 0600, makedev(major, minor)) == 0;
}

static void put_part(const char *root, const char *whole, const char *part, const char *device)
{
	_cleanup_(freep) char *file = mem_printf("sys/devices/v/%s/slaves/%s/dev", whole, part);

	fake_root_put(root, file, device);
}

static bool put_devices(const char *root)
{
	bool made = put_device(root, 8, 16, "s/sdb");

	/* A LUN by two ways, with a partition; what multipath makes of one; volumes on that. */
	made = made && put_device(root, 8, 32, "s/sdc") && put_device(root, 8, 17, "s/sdb/sdb1") &&
	       put_device(root, 8, 33, "s/sdc/sdc1") && put_device(root, 8, 34, "s/sdc/sdc2") &&
	       put_device(root, 253, 1, "v/dm-1") && put_device(root, 253, 2, "v/dm-2") &&
	       put_device(root, 253, 3, "v/dm-3") &&
	       /* Two cheap disks that both call themselves the same; one by NVMe; a loop. */
	       put_device(root, 8, 48, "s/sdd") && put_device(root, 8, 64, "s/sde") &&
	       put_device(root, 259, 0, "s/nvme0n1") && put_device(root, 259, 1, "s/nvme1n1") &&
	       put_device(root, 7, 0, "v/loop0");
	fake_root_put(root, "sys/devices/s/sdb/device/wwid", LUN "\n");
	fake_root_put(root, "sys/devices/s/sdc/device/wwid", LUN "\n");
	fake_root_put(root, "sys/devices/s/sdb/sdb1/partition", "1\n");
	fake_root_put(root, "sys/devices/s/sdc/sdc1/partition", "1\n");
	fake_root_put(root, "sys/devices/s/sdc/sdc2/partition", "2\n");
	put_part(root, "dm-1", "sdb", "8:16\n");
	put_part(root, "dm-2", "dm-1", "253:1\n");
	put_part(root, "dm-3", "dm-1", "253:1\n");
	fake_root_put(root, "sys/devices/s/sdd/device/wwid", "t10.ATA     STICK   1\n");
	fake_root_put(root, "sys/devices/s/sde/device/wwid", "t10.ATA     STICK   1\n");
	fake_root_put(root, "sys/devices/s/nvme0n1/wwid", "eui.0025385971b04a2c\n");
	fake_root_put(root, "sys/devices/s/nvme1n1/wwid", "eui.0025385971b04a2d\n");
	return made;
}

static void test_devices(void)
{
	static const struct expected cases[] = {
		{ "/b/sdb", "/b/sdb", true },	    { "/b/sdb", "/b/name", true },
		{ "/b/sdb", "/b/sdc", true },	    { "/b/sdb", "/b/sdd", false },
		{ "/b/sdb", "/b/dm-1", true },	    { "/b/sdc", "/b/dm-1", true },
		/* A part of it, or what is made of it; but two parts are two disks. */
		{ "/b/sdb", "/b/sdb1", true },	    { "/b/sdb", "/b/sdc2", true },
		{ "/b/sdb1", "/b/sdc1", true },	    { "/b/sdb1", "/b/sdc2", false },
		{ "/b/sdb", "/b/dm-2", true },	    { "/b/dm-2", "/b/dm-3", false },
		{ "/b/dm-1", "/b/dm-3", true },	    { "/b/sdd", "/b/sde", false },
		{ "/b/nvme0n1", "/b/nvme1n1", false }, { "/b/loop0", "/i/a", true },
		{ "/b/loop0", "/i/b", false },
		{ "/b/dm-1", "/dev/disk/by-id/wwn-0x60014051234567890abcdef012345678", true },
	};
	_cleanup_(freep) char *backing = NULL;
	char root[FAKE_ROOT_SIZE];

	fake_root_make(root);
	fake_root_put(root, "i/a", "");
	fake_root_put(root, "i/b", "");
	fake_root_link(root, "b/name", "sdb");
	backing = mem_printf("%s/i/a\n", root);
	fake_root_put(root, "sys/devices/v/loop0/loop/backing_file", backing);
	if (put_devices(root))
		check(root, cases, ARRAY_SIZE(cases));
	else
		CU_ASSERT_NOT_EQUAL(geteuid(), 0);
	fake_root_remove(root);
}

UNIT_MAIN("migrate/libvirt/same_disk", { "files", test_files }, { "devices", test_devices })
