/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the stable names of block devices. */
#include "migrate/libvirt/stable_name.h"

#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

static void put(const char *root, const char *name, const char *to)
{
	_cleanup_(freep) char *link = mem_printf("dev/disk/by-id/%s", name);
	_cleanup_(freep) char *device = mem_printf("../../%s", to);

	fake_root_link(root, link, device);
}

static void test_names(void)
{
	static const struct {
		const char *path, *name;
	} cases[] = {
		{ "/dev/sdb", "wwn-0x6001405aaaa" },	 { "/dev/sdb1", "wwn-0x6001405aaaa-part1" },
		{ "//dev/./sdb", "wwn-0x6001405aaaa" },	 { "/dev/sdc", "ata-DISK_1" },
		{ "/dev/dm-1", "dm-name-vg0-web1" },	 { "/dev/dm-2", "dm-uuid-mpath-36001" },
		{ "/dev/mapper/mpatha", "dm-uuid-mpath-36001" },
		{ "/dev/nvme0n1", "nvme-eui.0025" },
		/* No other name, no such device, and what lasts already. */
		{ "/dev/sdd", NULL },			 { "/dev/sde", NULL },
		{ "/dev/disk/by-id/ata-DISK_1", NULL },	 { "/dev/vg0/web1", NULL },
		{ "/dev/mapper/vg0-web1", NULL },	 { "/srv/sdb", NULL },
	};
	char root[FAKE_ROOT_SIZE];

	fake_root_make(root);
	fake_root_put(root, "dev/sdb", "");
	fake_root_put(root, "dev/sdb1", "");
	fake_root_put(root, "dev/sdc", "");
	fake_root_put(root, "dev/sdd", "");
	fake_root_put(root, "dev/dm-1", "");
	fake_root_put(root, "dev/dm-2", "");
	fake_root_put(root, "dev/nvme0n1", "");
	fake_root_link(root, "dev/mapper/mpatha", "../dm-2");
	fake_root_link(root, "dev/mapper/vg0-web1", "../dm-1");
	fake_root_link(root, "dev/vg0/web1", "../dm-1");
	put(root, "scsi-36001405aaaa", "sdb");
	put(root, "wwn-0x6001405aaaa", "sdb");
	put(root, "scsi-SLIO-ORG_disk", "sdb");
	put(root, "lvm-pv-uuid-abc", "sdd");
	put(root, "wwn-0x6001405aaaa-part1", "sdb1");
	put(root, "ata-DISK_2", "sdc");
	put(root, "ata-DISK_1", "sdc");
	put(root, "dm-uuid-LVM-x", "dm-1");
	put(root, "dm-name-vg0-web1", "dm-1");
	put(root, "dm-name-mpatha", "dm-2");
	put(root, "dm-uuid-mpath-36001", "dm-2");
	put(root, "nvme-eui.0025", "nvme0n1");
	put(root, "nvme-MODEL_1", "nvme0n1");
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *name = stable_name_name(root, cases[i].path);
		const char *last = name ? strrchr(name, '/') + 1 : "nothing";

		CU_ASSERT_STRING_EQUAL(last, cases[i].name ? cases[i].name : "nothing");
		if (strcmp(last, cases[i].name ? cases[i].name : "nothing") != 0)
			printf("%s: %s\n", cases[i].path, last);
	}
	fake_root_remove(root);
}

UNIT_MAIN("migrate/libvirt/stable_name", { "names", test_names })
