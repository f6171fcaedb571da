/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the check for files and devices that a node lacks. */
#include "agents/vm/host_resources.h"

#include <stdio.h>

#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"

#define UUID "0a11b3a2-6a1c-4d0f-8e59-7a1a6d2d9a10"

static void test_lacking(void)
{
	static const struct {
		const char *name;
		bool lacks;
	} cases[] = {
		{ "/iso/a.iso", false },
		{ "/iso/b.iso", true },
		{ "/iso/a.iso/c", true },
		{ "/iso/gone.iso", true },
		/* Set aside for guests, in use by the node itself, without a driver, not there. */
		{ "pci 0000:81:00.0", false },
		{ "pci 0000:01:00.0", true },
		{ "pci 0000:82:00.0", true },
		{ "pci 0000:83:00.0", true },
		{ "usb 1234:5678", false },
		{ "usb 1234:5679", true },
		{ "usb 5678:1234", true },
		{ "mdev " UUID, false },
		{ "mdev 1" UUID, true },
		/* Only their directory must be there. */
		{ "file /iso/new.log", false },
		{ "file /new.log", false },
		{ "file /logs/new.log", true },
		/* A later version may know more. */
		{ "scsi 1:2:3", false },
	};
	char root[FAKE_ROOT_SIZE];

	fake_root_make(root);
	fake_root_put(root, "iso/a.iso", "");
	fake_root_link(root, "iso/gone.iso", "/nowhere/at/all");
	fake_root_link(root, "sys/bus/pci/devices/0000:81:00.0/driver", "../../drivers/vfio-pci");
	fake_root_link(root, "sys/bus/pci/devices/0000:01:00.0/driver", "../../drivers/nvme");
	fake_root_put(root, "sys/bus/pci/devices/0000:82:00.0/vendor", "0x8086\n");
	fake_root_put(root, "sys/bus/usb/devices/1-1/idVendor", "1234\n");
	fake_root_put(root, "sys/bus/usb/devices/1-1/idProduct", "5678\n");
	fake_root_put(root, "sys/bus/usb/devices/1-1:1.0/other", "1234\n");
	fake_root_put(root, "sys/bus/mdev/devices/" UUID "/mdev_type", "");
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		CU_ASSERT_EQUAL(host_resource_is_lacking(root, cases[i].name), cases[i].lacks);
		if (host_resource_is_lacking(root, cases[i].name) != cases[i].lacks)
			printf("%s\n", cases[i].name);
	}
	fake_root_remove(root);
}

/* Without libvirt the place of its pools is unknown: the last result for their disks holds. */
static void test_pool(void)
{
	CU_ASSERT(host_resource_is_disk("default/a") && !host_resource_is_disk("file /var/log/a"));
	CU_ASSERT(!host_resource_is_lacking_disk(NULL, "default/a", false, false, NULL, 0));
	CU_ASSERT(host_resource_is_lacking_disk(NULL, "default/a", true, false, NULL, 0));
	CU_ASSERT(!host_resource_is_lacking_disk(NULL, "/dev/null", true, false, NULL, 0));
	CU_ASSERT(host_resource_is_lacking_disk(NULL, "/nowhere/at/all", false, false, NULL, 0));
}

UNIT_MAIN("agents/vm/host_resources", { "pool", test_pool }, { "lacking", test_lacking })
