/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the list of a node's PCI and USB devices, on the sysfs of a made-up server. */
#include "agents/probe/host_devices.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"
#include "wire/frame.h"
#include "wire/message.h"

static char root[FAKE_ROOT_SIZE];

static void put_file(const char *directory, const char *name, const char *text)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", directory, name);

	fake_root_put(root, path, text);
}

static void put_link(const char *directory, const char *name, const char *to)
{
	_cleanup_(freep) char *path = mem_printf("%s/%s", directory, name);
	_cleanup_(freep) char *target = mem_printf("%s/%s", root, to);

	fake_root_link(root, path, target);
}

static void put_pci(const char *address, const char *class, const char *driver, const char *group)
{
	_cleanup_(freep) char *directory = mem_printf("sys/devices/%s", address);

	put_file(directory, "class", class);
	put_file(directory, "vendor", "0x8086\n");
	put_file(directory, "device", "0x1528\n");
	put_link(directory, "driver", driver);
	put_link(directory, "iommu_group", group);
	put_link("sys/bus/pci/devices", address, directory);
}

static void put_disk(const char *directory, const char *number)
{
	put_file(directory, "dev", number);
	put_link("sys/class/block", strrchr(directory, '/') + 1, directory);
}

static void put_usb(const char *directory, const char *class, const char *product)
{
	put_file(directory, "idVendor", "046d\n");
	put_file(directory, "idProduct", strcmp(class, "09") == 0 ? "0001\n" : "c52b\n");
	put_file(directory, "bDeviceClass", class);
	put_file(directory, "product", product);
	put_link("sys/bus/usb/devices", strrchr(directory, '/') + 1, directory);
}

static void put_server(void)
{
	put_file("usr/share/misc", "pci.ids",
		 "#\n8085  Other\n\t1528  Wrong\n8086  Intel\n# note\n\t\t1528  Part\n"
		 "\t1528  X540\nC 02  Network controller\n\t00  Ethernet controller\n");
	put_file("proc/self", "mountinfo",
		 "1 0 8:1 / /boot rw - vfat /dev/sda1 rw\n"
		 "2 0 253:0 / / rw - ext4 /dev/mapper/root rw\n"
		 "3 0 0:33 / /srv rw - btrfs /dev/nvme0n1 rw\n");
	put_pci("0000:00:00.0", "0x060000\n", "pcieport", "0");
	put_pci("0000:01:00.0", "0x010601\n", "ahci", "1");
	put_disk("sys/devices/0000:01:00.0/block/sda", "8:0\n");
	put_disk("sys/devices/0000:01:00.0/block/sda/sda1", "8:1\n");
	put_disk("sys/devices/0000:01:00.0/block/sda/sda2", "8:2\n");
	put_file("sys/class/block/sda1", "partition", "1\n");
	put_file("sys/class/block/sda2", "partition", "2\n");
	put_file("sys/class/block/sda2", "holders/dm-0", "");
	put_disk("sys/devices/virtual/dm-0", "253:0\n");
	put_pci("0000:02:00.0", "0x010802\n", "nvme", "2");
	put_disk("sys/devices/0000:02:00.0/nvme0/nvme0c0n1", "");
	put_disk("sys/devices/virtual/nvme0n1", "259:0\n");
	put_pci("0000:03:00.0", "0x020000\n", "ixgbe", "3");
	put_file("sys/devices/0000:03:00.0/net/eth0", "device/vendor", "0x8086\n");
	put_link("sys/class/net", "eth0", "sys/devices/0000:03:00.0/net/eth0");
	put_file("sys/class/net/bond0", "bonding/mode", "active-backup 1\n");
	put_link("sys/class/net/bond0", "lower_eth0", "sys/class/net/eth0");
	put_pci("0000:03:00.1", "0x020000\n", "vfio-pci", "4");
	put_usb("sys/devices/usb1", "09", "Hub\n");
	put_usb("sys/devices/usb1/1-1", "00", "Dongle\x1b\n");
}

static Wire__Seen *list_devices(void)
{
	_cleanup_(argv_free) struct argv addressed = { 0 };
	Wire__Seen *seen;

	argv_add(&addressed, "bond0");
	seen = host_devices_list(root, &addressed);
	fake_root_remove(root);
	return seen;
}

static void test_server(void)
{
	static const char *const expected[][2] = {
		{ "usb 046d:c52b", "" },
		{ "pci 0000:01:00.0", "its disk sda holds the file system /" },
		{ "pci 0000:02:00.0", "its disk nvme0n1 holds the file system /srv" },
		{ "pci 0000:03:00.0", "its card eth0 carries an address of the node" },
		{ "pci 0000:03:00.1", "" },
	};
	_cleanup_(wire_freep) Wire__Seen *seen = NULL;

	fake_root_make(root);
	put_server();
	seen = list_devices();
	CU_ASSERT_EQUAL_FATAL(seen->n_host_devices, ARRAY_SIZE(expected));
	for (size_t i = 0; i < ARRAY_SIZE(expected); i++) {
		CU_ASSERT_STRING_EQUAL(seen->host_devices[i]->id, expected[i][0]);
		CU_ASSERT_STRING_EQUAL(seen->host_devices[i]->use, expected[i][1]);
		CU_ASSERT_EQUAL(seen->host_devices[i]->ready, !*expected[i][1]);
	}
	CU_ASSERT_STRING_EQUAL(seen->host_devices[0]->name, "Dongle ");
	CU_ASSERT_STRING_EQUAL(seen->host_devices[4]->name, "Intel X540");
	CU_ASSERT_STRING_EQUAL(seen->host_devices[4]->kind, "Ethernet controller");
	CU_ASSERT_STRING_EQUAL(seen->host_devices[4]->iommu_group, "4");
}

static void test_many(void)
{
	_cleanup_(wire_freep) Wire__Seen *seen = NULL;
	char address[16];

	fake_root_make(root);
	for (unsigned i = 0; i < 300; i++) {
		snprintf(address, sizeof(address), "0000:%02x:00.%u", i / 8, i % 8);
		put_pci(address, "0x020000\n", "iavf", "7");
	}
	seen = list_devices();
	CU_ASSERT(seen->left_out > 0 && seen->n_host_devices + seen->left_out == 300);
	CU_ASSERT(protobuf_c_message_get_packed_size(&seen->base) < FRAME_BODY_MAX);
	CU_ASSERT_STRING_EQUAL(seen->host_devices[0]->name, "8086:1528");
}

UNIT_MAIN("agents/probe/host_devices", { "server", test_server }, { "many", test_many })
