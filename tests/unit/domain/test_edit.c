/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests editing a definition's memory, processors and devices. */
#include "domain/edit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "domain/definition.h"
#include "tests/unit/unit.h"

#define DISK WIRE__DOM_CHANGE__KIND__DISK
#define NIC  WIRE__DOM_CHANGE__KIND__NIC

#define GUEST(more, devices)                                                                       \
	"<domain type='kvm'><name>web1</name>"                                                     \
	"<uuid>24a2fa07-4b94-5348-8da7-519dd38d7895</uuid>"                                        \
	"<memory unit='GiB'>2</memory>" more                                                       \
	"<os><type machine='q35'>hvm</type></os><devices>" devices "</devices></domain>"
#define ONE_DISK                                                                                   \
	"<disk type='file' device='disk'><driver name='qemu' type='raw' cache='none'/>"            \
	"<source file='/v/a.raw'/><target dev='vda' bus='virtio'/></disk>"
#define ONE_NIC                                                                                    \
	"<interface type='bridge'><mac address='52:54:00:AA:00:01'/><source bridge='br0'/>"        \
	"</interface>"

static struct hardware *read_hardware(const char *xml)
{
	struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_EQUAL_FATAL(domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)), 0);
	return hardware;
}

/* As the cluster would keep it. */
static struct domain *result(const struct hardware *hardware)
{
	_cleanup_(buf_free) struct buf xml = { 0 };
	struct domain *domain = NULL;
	char why[DOMAIN_WHY_SIZE] = "";

	domain_edit_write(hardware, &xml);
	CU_ASSERT_EQUAL_FATAL(
		domain_read(buf_str(&xml), xml.len, NULL, &domain, why, sizeof(why)), 0);
	return domain;
}

static bool has(const struct hardware *hardware, const char *text)
{
	_cleanup_(buf_free) struct buf xml = { 0 };

	domain_edit_write(hardware, &xml);
	return strstr(buf_str(&xml), text);
}

static void test_memory(void)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = read_hardware(GUEST("", ONE_DISK));
	_cleanup_(domain_freep) struct domain *less = NULL, *more = NULL;
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_EQUAL(domain_edit_set_memory(hardware, 2048, 1024, why, sizeof(why)), 0);
	/* A value that need not change is left as it was written. */
	CU_ASSERT(has(hardware, "<memory unit=\"GiB\">2</memory>"));
	less = result(hardware);
	CU_ASSERT_EQUAL(domain_essence(less)->memory_mib, 2048);
	CU_ASSERT_EQUAL(domain_essence(less)->memory_now_mib, 1024);
	CU_ASSERT_EQUAL(domain_edit_set_memory(hardware, 4096, 4096, why, sizeof(why)), 0);
	more = result(hardware);
	CU_ASSERT_EQUAL(domain_essence(more)->memory_mib, 4096);
	CU_ASSERT_EQUAL(domain_essence(more)->memory_now_mib, 0);
	CU_ASSERT_FALSE(has(hardware, "currentMemory"));
	CU_ASSERT_FALSE(domain_edit_has_slot(hardware, 1024));
}

#define SLOTS                                                                                      \
	"<maxMemory slots='2' unit='GiB'>8</maxMemory>"                                            \
	"<cpu><numa><cell id='0' cpus='0' memory='2' unit='GiB'/></numa></cpu>"

static void test_modules(void)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = read_hardware(GUEST(SLOTS, ""));
	_cleanup_(domain_freep) struct domain *after = NULL;
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT(domain_edit_has_slot(hardware, 1024));
	CU_ASSERT_FALSE(domain_edit_has_slot(hardware, 1000));
	CU_ASSERT_FALSE(domain_edit_has_slot(hardware, 8192));
	domain_edit_add_memory(hardware, 1024);
	CU_ASSERT(domain_edit_has_slot(hardware, 1024));
	domain_edit_add_memory(hardware, 1024);
	CU_ASSERT_FALSE(domain_edit_has_slot(hardware, 1024));
	after = result(hardware);
	CU_ASSERT_EQUAL(domain_essence(after)->memory_mib, 4096);
	CU_ASSERT_EQUAL(domain_essence(after)->n_devices, 2);

	/* Memory that is not in modules is in the cell. */
	CU_ASSERT_EQUAL(domain_edit_set_memory(hardware, 5120, 5120, why, sizeof(why)), 0);
	CU_ASSERT(has(hardware, "memory=\"3145728\""));
	CU_ASSERT_EQUAL(domain_edit_set_memory(hardware, 2048, 2048, why, sizeof(why)), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "in added memory modules"));
	CU_ASSERT_EQUAL(domain_edit_set_memory(hardware, 9216, 9216, why, sizeof(why)), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "at most 8192 MiB"));
}

static void test_vcpus(void)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = read_hardware(
		GUEST("<vcpu current='2'>4</vcpu><vcpus><vcpu id='0' enabled='yes'/></vcpus>"
		      "<cpu><topology sockets='2' cores='2' threads='1'/></cpu>",
		      ""));
	_cleanup_(domain_freep) struct domain *before = result(hardware), *after = NULL;
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_EQUAL(domain_essence(before)->vcpus_now, 2);
	CU_ASSERT_EQUAL(domain_edit_set_vcpus(hardware, 4, 3, why, sizeof(why)), 0);
	CU_ASSERT(has(hardware, "current=\"3\""));
	CU_ASSERT_FALSE(has(hardware, "<vcpus>"));
	CU_ASSERT_EQUAL(domain_edit_set_vcpus(hardware, 8, 8, why, sizeof(why)), 0);
	CU_ASSERT(has(hardware, "cores=\"4\""));
	after = result(hardware);
	CU_ASSERT_EQUAL(domain_essence(after)->vcpus, 8);
	CU_ASSERT_EQUAL(domain_essence(after)->vcpus_now, 0);
	CU_ASSERT_EQUAL(domain_edit_set_vcpus(hardware, 7, 7, why, sizeof(why)), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "a multiple of 2 vCPUs"));
}

static void test_many_vcpus(void)
{
	_cleanup_(domain_edit_freep) struct hardware *q35 = read_hardware(GUEST("", ""));
	_cleanup_(domain_edit_freep) struct hardware *pc = read_hardware(
		"<domain><memory>1</memory><os><type machine='pc'>hvm</type></os></domain>");
	_cleanup_(domain_freep) struct domain *domain = NULL;
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_EQUAL(domain_edit_set_vcpus(q35, 255, 255, why, sizeof(why)), 0);
	CU_ASSERT_FALSE(has(q35, "iommu"));
	CU_ASSERT_EQUAL(domain_edit_set_vcpus(q35, 256, 2, why, sizeof(why)), 0);
	CU_ASSERT(has(q35, "<iommu model=\"intel\">") && has(q35, "intremap=\"on\"") &&
		  has(q35, "eim=\"on\"") && has(q35, "<ioapic driver=\"qemu\"/>"));
	domain = result(q35);
	CU_ASSERT_EQUAL(domain_essence(domain)->vcpus, 256);
	CU_ASSERT_EQUAL(domain_edit_set_vcpus(pc, 256, 256, why, sizeof(why)), -EINVAL);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "at most 255"));
}

static void test_targets(void)
{
	static const char *const cases[][2] = { { "vda", "vdb" },   { "vdz", "vdaa" },
						{ "sdaz", "sdba" }, { "sdzz", "sdzz" },
						{ "hdc", "hdd" },   { "hdd", "hdd" } };

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		char target[HARDWARE_TARGET_SIZE];

		snprintf(target, sizeof(target), "%s", cases[i][0]);
		CU_ASSERT_EQUAL(domain_edit_next_target(target),
				strcmp(cases[i][0], cases[i][1]) != 0);
		CU_ASSERT_STRING_EQUAL(target, cases[i][1]);
	}
}

static void test_disks(void)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = read_hardware(GUEST("", ONE_DISK));
	_cleanup_(domain_freep) struct domain *with = NULL, *without = NULL;
	_cleanup_(buf_free) struct buf device = { 0 };
	_cleanup_(domain_edit_freep) struct hardware *other = read_hardware(
		GUEST("", "<disk type='file'><source file='/v/a'/><target dev='vdb'/></disk>"));
	struct edit_disk disk = { .path = "/v/it's <b> & c.qcow2",
				  .format = "qcow2",
				  .target = "vdb",
				  .readonly = true };

	domain_edit_add_disk(hardware, &disk);
	with = result(hardware);
	CU_ASSERT_EQUAL_FATAL(domain_essence(with)->n_disks, 2);
	CU_ASSERT_STRING_EQUAL(domain_essence(with)->disks[1]->source, disk.path);
	CU_ASSERT_STRING_EQUAL(domain_essence(with)->disks[1]->format, "qcow2");
	CU_ASSERT(domain_essence(with)->disks[1]->readonly);

	CU_ASSERT(domain_edit_same(hardware, hardware, DISK, "vdb"));
	CU_ASSERT_FALSE(domain_edit_same(hardware, other, DISK, "vdb"));
	CU_ASSERT(domain_edit_find(hardware, DISK, "vdb", &device));
	CU_ASSERT_EQUAL(strncmp(buf_str(&device), "<disk ", 6), 0);
	CU_ASSERT_FALSE(domain_edit_find(hardware, DISK, "vdc", NULL));
	domain_edit_remove(hardware, DISK, "vdb");
	domain_edit_remove(hardware, DISK, "vdb");
	without = result(hardware);
	CU_ASSERT_EQUAL(domain_essence(without)->n_disks, 1);

	disk = (struct edit_disk){ .path = "/dev/mapper/x", .format = "raw", .target = "sdb" };
	domain_edit_add_disk(hardware, &disk);
	CU_ASSERT(has(hardware, "<source dev=\"/dev/mapper/x\"/>"));
	CU_ASSERT(has(hardware, "bus=\"scsi\""));
}

static void test_nics(void)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = read_hardware(GUEST("", ONE_NIC));
	_cleanup_(domain_freep) struct domain *with = NULL;
	const struct edit_nic nic = { "network", "default", "virtio", NULL };

	domain_edit_add_nic(hardware, &nic);
	with = result(hardware);
	CU_ASSERT_EQUAL_FATAL(domain_essence(with)->n_nics, 2);
	CU_ASSERT(domain_edit_find(hardware, NIC, "52:54:00:aa:00:01", NULL));
	domain_edit_remove(hardware, NIC, "52:54:00:aa:00:01");
	CU_ASSERT_FALSE(domain_edit_find(hardware, NIC, "52:54:00:aa:00:01", NULL));
}

static void test_ports(void)
{
	_cleanup_(domain_edit_freep) struct hardware *q35 = read_hardware(GUEST("", ONE_DISK));
	_cleanup_(domain_edit_freep) struct hardware *own =
		read_hardware(GUEST("", "<controller type='pci' model='pcie-root-port'/>"));
	_cleanup_(buf_free) struct buf before = { 0 }, after = { 0 };
	_cleanup_(domain_freep) struct domain *domain = NULL;

	domain_edit_spare_ports(q35);
	CU_ASSERT(has(q35, "<controller type=\"pci\" index=\"14\" model=\"pcie-root-port\"/>"));
	domain = result(q35);
	CU_ASSERT_EQUAL(domain_essence(domain)->n_devices, 0);
	domain_edit_write(own, &before);
	domain_edit_spare_ports(own);
	domain_edit_write(own, &after);
	CU_ASSERT_STRING_EQUAL(buf_str(&before), buf_str(&after));
}

UNIT_MAIN("domain/edit", { "memory", test_memory }, { "modules", test_modules },
	  { "vcpus", test_vcpus }, { "disks", test_disks }, { "nics", test_nics },
	  { "ports", test_ports }, { "many vcpus", test_many_vcpus }, { "targets", test_targets })
