/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests changes of a disk's bus and of the machine type. */
#include "domain/device/bus.h"

#include <errno.h>
#include <string.h>

#include "domain/definition.h"
#include "domain/device/boot_order.h"
#include "domain/device/platform.h"
#include "tests/unit/unit.h"

#define DISK WIRE__DOM_CHANGE__KIND__DISK

#define GUEST(machine, os, devices)                                                                \
	"<domain><os><type machine='" machine "'>hvm</type>" os "</os><devices>" devices           \
	"</devices></domain>"
#define DRIVE(device, target, bus, parts)                                                          \
	"<disk device='" device "'><target dev='" target "' bus='" bus "'/>" parts "</disk>"
#define HARD_DISK(target, bus) DRIVE("disk", target, bus, "")
#define BY_KINDS "<boot dev='cdrom'/><boot dev='network'/><boot dev='hd'/>"

static struct hardware *read_hardware(const char *xml)
{
	struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_EQUAL_FATAL(domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)), 0);
	return hardware;
}

/* target NULL: the whole definition is searched. */
static bool has(const struct hardware *hardware, const char *target, const char *text)
{
	_cleanup_(buf_free) struct buf xml = { 0 };

	if (target)
		domain_edit_find(hardware, DISK, target, &xml);
	else
		domain_edit_write(hardware, &xml);
	return strstr(buf_str(&xml), text);
}

static void test_same_letters(void)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = read_hardware(GUEST("q35", "",
		DRIVE("disk", "sda", "sata", "<address type='drive' unit='0'/><wwn>5</wwn>")
		HARD_DISK("vda", "virtio") HARD_DISK("vdb", "virtio")
		DRIVE("cdrom", "sdb", "sata", "")));

	domain_bus_set(hardware, "sda", "virtio");
	domain_bus_set(hardware, "vdb", "sata");
	domain_bus_settle(hardware);
	CU_ASSERT_FALSE(has(hardware, "sda", "address") || has(hardware, "sda", "wwn"));
	CU_ASSERT_FALSE(has(hardware, "sda", "alias"));
	CU_ASSERT(has(hardware, "vda", "<alias name=\"ua-vda\"/>"));
	CU_ASSERT(has(hardware, "vdb", "unit=\"0\""));
	CU_ASSERT_FALSE(has(hardware, "sdb", "address"));
}

static void test_scsi(void)
{
	_cleanup_(domain_edit_freep) struct hardware *first =
		read_hardware(GUEST("q35", "", HARD_DISK("sdh", "scsi")));
	_cleanup_(domain_edit_freep) struct hardware *second =
		read_hardware(GUEST("q35", "", HARD_DISK("sda", "scsi") HARD_DISK("sdb", "scsi")));

	domain_bus_connect(first, "sdh");
	CU_ASSERT(has(first, NULL, "model=\"virtio-scsi\""));
	CU_ASSERT(has(first, "sdh", "controller=\"0\" bus=\"0\" target=\"0\" unit=\"7\""));
	/* The guest knows the controller that libvirt has chosen for sda. */
	domain_bus_connect(second, "sdb");
	CU_ASSERT_FALSE(has(second, NULL, "controller"));
}

static void test_boot_disk_stays(void)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = read_hardware(
		GUEST("q35", BY_KINDS, DRIVE("cdrom", "sda", "sata", "") HARD_DISK("sdb", "sata")
		      HARD_DISK("vda", "virtio")));
	_cleanup_(buf_free) struct buf same = { 0 }, pinned = { 0 };

	domain_bus_set(hardware, "vda", "scsi");
	domain_boot_order_read(hardware, &same);
	CU_ASSERT_STRING_EQUAL(buf_str(&same), "cdrom,network,disk");
	domain_bus_set(hardware, "sdb", "scsi");
	domain_boot_order_read(hardware, &pinned);
	CU_ASSERT_STRING_EQUAL(buf_str(&pinned), "sda,sdb");
}

static void test_machine(void)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = read_hardware(
		GUEST("pc-i440fx-7.2", "", "<controller type='pci' model='pci-root'/>"
		      "<controller type='ide'/>" HARD_DISK("hda", "ide")
		      DRIVE("disk", "vda", "virtio", "<address type='pci' slot='5'/>")));
	_cleanup_(domain_edit_freep) struct hardware *secure =
		read_hardware(GUEST("q35", "<loader secure='yes'/>", ""));
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_EQUAL(domain_platform_set_machine(hardware, "q35", why, sizeof(why)), 0);
	CU_ASSERT_STRING_EQUAL(domain_platform_bus(hardware, "hda"), "sata");
	CU_ASSERT_FALSE(has(hardware, NULL, "\"ide\"") || has(hardware, NULL, "\"pci-root\""));
	CU_ASSERT_FALSE(has(hardware, "vda", "address"));
	CU_ASSERT_EQUAL(domain_bus_check(hardware, "ide", why, sizeof(why)), -EINVAL);
	CU_ASSERT_EQUAL(domain_platform_set_machine(secure, "pc", why, sizeof(why)), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "Secure Boot"));
}

static bool boots_after_adding(const char *xml, const char *target, const char *bus,
			       const char *expected)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = read_hardware(xml);
	_cleanup_(buf_free) struct buf order = { 0 };

	domain_edit_add_disk(hardware, &(struct edit_disk){ .path = "/new", .format = "raw",
							    .target = target, .bus = bus });
	domain_bus_connect(hardware, target);
	domain_boot_order_read(hardware, &order);
	return strcmp(buf_str(&order), expected) == 0;
}

static void test_new_disk_does_not_boot(void)
{
#define WITH_CD(disk) GUEST("q35", "<boot dev='hd'/>", DRIVE("cdrom", "sda", "sata", "") disk)
	CU_ASSERT(boots_after_adding(WITH_CD(HARD_DISK("sdb", "virtio")), "vda", "virtio", "sdb"));
	CU_ASSERT(boots_after_adding(WITH_CD(HARD_DISK("vda", "virtio")), "sdb", "sata", "vda"));
	CU_ASSERT(boots_after_adding(WITH_CD(HARD_DISK("vda", "virtio")), "vdb", "virtio", "disk"));
	CU_ASSERT(boots_after_adding(WITH_CD(HARD_DISK("vdb", "virtio")), "vda", "virtio", "disk"));
}

UNIT_MAIN("domain/bus", { "same_letters", test_same_letters }, { "scsi", test_scsi },
	  { "new_disk_does_not_boot", test_new_disk_does_not_boot },
	  { "boot_disk_stays", test_boot_disk_stays }, { "machine", test_machine })
