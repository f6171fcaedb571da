/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which definitions have a disk whose writes can outlive their QEMU in a socket. */
#include "migrate/libvirt/network_disk.h"

#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define RBD "<source protocol='rbd' name='vms/a'/>"

static void test_is_in(void)
{
	static const struct {
		const char *device;
		bool yes;
	} cases[] = {
		{ "", false },
		{ "<disk type='file'><source file='/a protocol=rbd'/></disk>", false },
		{ "<disk type='block'><source dev='/dev/rbd0'/></disk>", false },
		{ "<interface type='network'><source network='default'/></interface>", false },
		{ "<disk type='network'>" RBD "<readonly/></disk>", false },
		{ "<disk type='file'><backingStore type='network'>" RBD "</backingStore></disk>",
		  false },
		{ "<disk type='network'>" RBD "</disk>", true },
		{ "<disk type='file'><mirror type='network'>" RBD "</mirror></disk>", true },
		{ "<disk type='volume'><source pool='ceph' volume='a'/></disk>", true },
		{ "<disk type='vhostuser'><source type='unix' path='/run/a'/></disk>", true },
		{ "<hostdev type='scsi'><source protocol='iscsi' name='a/1'/></hostdev>", true },
		{ "<disk", true },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *live =
			mem_printf("<domain><devices>%s</devices></domain>", cases[i].device);
		_cleanup_(freep) char *status = mem_printf("<domstatus>%s</domstatus>", live);

		CU_ASSERT_EQUAL(network_disk_is_in(live), cases[i].yes);
		CU_ASSERT_EQUAL(network_disk_is_in(status), cases[i].yes);
	}
}

static void test_pools(void)
{
	static const struct {
		const char *type, *mode;
		bool yes;
	} cases[] = {
		{ "dir", "", false },	     { "logical", "", false },
		{ "iscsi", "", false },	     { "iscsi", "mode='direct'", true },
		{ "iscsi-direct", "", true }, { "rbd", "", true },
		{ "", "", true },
	};
	static char root[FAKE_ROOT_SIZE];

	fake_root_make(root);
	network_disk_pools = root;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *pool =
			mem_printf("<poolstate>\n<pool type='%s'/></poolstate>", cases[i].type);
		_cleanup_(freep) char *live =
			mem_printf("<domain><devices><disk type='volume'><source pool='p' "
				   "volume='a' %s/></disk></devices></domain>", cases[i].mode);

		fake_root_put(root, "p.xml", pool);
		CU_ASSERT_EQUAL(network_disk_is_in(live), cases[i].yes);
	}
	fake_root_remove(root);
}

static void test_nvram(void)
{
	CU_ASSERT_FALSE(network_disk_is_in("<domain><os><nvram>/a</nvram></os></domain>"));
	CU_ASSERT_TRUE(network_disk_is_in("<domain><os><nvram>" RBD "</nvram></os></domain>"));
}

UNIT_MAIN("migrate/libvirt/network_disk", { "is in", test_is_in }, { "pools", test_pools },
	  { "nvram", test_nvram })
