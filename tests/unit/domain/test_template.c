/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the definitions of new VMs. */
#include "domain/template.h"

#include <string.h>

#include "domain/definition.h"
#include "domain/edit.h"
#include "domain/import.h"
#include "tests/unit/unit.h"

#define UUID "24a2fa07-4b94-5348-8da7-519dd38d7895"

static const struct template_disk disks[] = {
	{ "/v/web1/sda.raw", "raw" },
	{ "/v/it's <a> & b/sdb.qcow2", "qcow2" },
};

static struct domain *read_back(const struct vm_template *fresh, struct buf *xml)
{
	static const char *const volumes[] = { "/v" };
	static const struct domain_rules rules = { .uuid = UUID, .volumes = volumes,
						   .volumes_n = 1, .refuse_local_state = true };
	struct domain *domain = NULL;
	char why[DOMAIN_WHY_SIZE] = "";

	template_write(fresh, xml);
	CU_ASSERT_EQUAL_FATAL(
		domain_read(buf_str(xml), xml->len, &rules, &domain, why, sizeof(why)), 0);
	CU_ASSERT_STRING_EQUAL(why, "");
	return domain;
}

/* Devices that every system knows; firmware's state lies where all nodes have it. */
static void test_plain(void)
{
	struct vm_template fresh = { .name = "web1",
				     .memory_mib = 4096,
				     .vcpus = 2,
				     .kvm = true,
				     .bridge = "br0",
				     .nvram = "/v/web1/nvram.raw",
				     .disks = disks,
				     .disks_n = 2 };
	_cleanup_(buf_free) struct buf xml = { 0 };
	_cleanup_(domain_freep) struct domain *domain = read_back(&fresh, &xml);
	const Wire__Essence *essence = domain_essence(domain);

	CU_ASSERT_STRING_EQUAL(domain_name(domain), "web1");
	CU_ASSERT_STRING_EQUAL(essence->virt_type, "kvm");
	CU_ASSERT_STRING_EQUAL(essence->machine, "q35");
	CU_ASSERT_STRING_EQUAL(essence->cpu, "");
	CU_ASSERT_EQUAL(essence->memory_mib, 4096);
	CU_ASSERT_EQUAL(essence->vcpus, 2);
	CU_ASSERT_EQUAL_FATAL(essence->n_disks, 2);
	CU_ASSERT_STRING_EQUAL(essence->disks[0]->target, "sda");
	CU_ASSERT_STRING_EQUAL(essence->disks[0]->cache, "none");
	CU_ASSERT_STRING_EQUAL(essence->disks[1]->source, disks[1].path);
	CU_ASSERT_STRING_EQUAL(essence->disks[1]->format, "qcow2");
	CU_ASSERT_EQUAL_FATAL(essence->n_nics, 1);
	CU_ASSERT_STRING_EQUAL(essence->nics[0]->model, "e1000e");
	CU_ASSERT_EQUAL(essence->n_local_state, 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&xml), "<suspend-to-mem enabled='no'/>"));
	CU_ASSERT_EQUAL_FATAL(essence->n_state, 1);
	CU_ASSERT_STRING_EQUAL(essence->state[0], "/v/web1/nvram.raw");
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&xml), "firmware='efi'"));
	/* The unit that virt-v2v takes every number for. */
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&xml), "<memory unit='KiB'>4194304</memory>"));
}

static void test_virtio(void)
{
	struct vm_template fresh = { .name = "web1",
				     .memory_mib = 512,
				     .vcpus = 1,
				     .virtio = true,
				     .bridge = "br0",
				     .disks = disks,
				     .disks_n = 1 };
	_cleanup_(buf_free) struct buf xml = { 0 };
	_cleanup_(domain_freep) struct domain *domain = read_back(&fresh, &xml);
	const Wire__Essence *essence = domain_essence(domain);

	CU_ASSERT_STRING_EQUAL(essence->virt_type, "qemu");
	CU_ASSERT_STRING_EQUAL(essence->disks[0]->target, "vda");
	CU_ASSERT_STRING_EQUAL(essence->nics[0]->model, "virtio");
	CU_ASSERT_PTR_NULL(strstr(buf_str(&xml), "nvram"));
}

/* Features that only KVM has are asked of no other hypervisor. */
static void test_windows(void)
{
	struct vm_template fresh = { .name = "web1",
				     .memory_mib = 512,
				     .vcpus = 1,
				     .windows = true,
				     .disks = disks,
				     .disks_n = 1 };
	_cleanup_(buf_free) struct buf emulated = { 0 }, xml = { 0 };

	domain_free(read_back(&fresh, &emulated));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&emulated), "<clock offset='localtime'/>"));
	CU_ASSERT_PTR_NULL(strstr(buf_str(&emulated), "hyperv"));
	fresh.kvm = true;
	domain_free(read_back(&fresh, &xml));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&xml), "<clock offset='localtime'>"));
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&xml), "<hyperv>"));
}

/* The second of two cards has its cable out, also after virt-v2v, which forgets that. */
static void test_cable(void)
{
	static const struct template_nic nics[] = { { .bridge = "br0" },
						    { .bridge = "br1", .unplugged = true } };
	struct vm_template fresh = { .name = "web1",
				     .memory_mib = 512,
				     .vcpus = 1,
				     .nics = nics,
				     .nics_n = 2,
				     .disks = disks,
				     .disks_n = 1 };
	static const char out[] = "<link state='down'/>", written[] = "<link state=\"down\"/>";
	_cleanup_(domain_import_freep) struct foreign *foreign = NULL;
	_cleanup_(buf_free) struct buf xml = { 0 }, again = { 0 };
	_cleanup_(domain_freep) struct domain *domain = read_back(&fresh, &xml);
	const char *second = strstr(buf_str(&xml), "br1");
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_EQUAL(domain_essence(domain)->n_nics, 2);
	CU_ASSERT(second && strstr(buf_str(&xml), out) > second);
	CU_ASSERT_EQUAL_FATAL(
		domain_import_read(buf_str(&xml), xml.len, &foreign, why, sizeof(why)), 0);
	domain_import_unplug_nic(foreign, 0);
	domain_import_unplug_nic(foreign, 1);
	domain_import_unplug_nic(foreign, 2);
	domain_import_write(foreign, &again);
	second = strstr(buf_str(&again), written);
	CU_ASSERT_PTR_NOT_NULL_FATAL(second);
	second = strstr(second + 1, written);
	CU_ASSERT_PTR_NOT_NULL_FATAL(second);
	CU_ASSERT_PTR_NULL(strstr(second + 1, written));
}

static void test_many_vcpus(void)
{
	for (uint32_t vcpus = 255; vcpus <= 256; vcpus++) {
		const struct vm_template fresh = { .name = "big", .kvm = true,
						   .memory_mib = 4 << 20, .vcpus = vcpus };
		_cleanup_(buf_free) struct buf xml = { 0 };
		_cleanup_(domain_freep) struct domain *domain = read_back(&fresh, &xml);

		CU_ASSERT_EQUAL(domain_essence(domain)->memory_mib, 4 << 20);
		CU_ASSERT_EQUAL(!!strstr(buf_str(&xml), "eim='on'"), vcpus == 256);
		CU_ASSERT_EQUAL(!!strstr(buf_str(&xml), "<ioapic driver='qemu'/>"), vcpus == 256);
	}
}

static size_t count_in(const struct buf *xml, const char *part)
{
	size_t n = 0;

	for (const char *at = buf_str(xml); (at = strstr(at, part)); at++)
		n++;
	return n;
}

static void test_speed_defaults(void)
{
	struct vm_template fresh = { .name = "web1", .memory_mib = 64, .vcpus = 2, .kvm = true,
				     .virtio = true, .disks = disks, .disks_n = 2,
				     .buses = { "virtio", "sata" } };
	_cleanup_(buf_free) struct buf kvm = { 0 }, emulated = { 0 }, windows = { 0 };

	domain_free(read_back(&fresh, &kvm));
	CU_ASSERT_EQUAL(count_in(&kvm, "<pvspinlock state='on'/>"), 1);
	CU_ASSERT_EQUAL(count_in(&kvm, "<iothreads>1<"), 1);
	CU_ASSERT_EQUAL(count_in(&kvm, "iothread='1'"), 1);
	CU_ASSERT_EQUAL(count_in(&kvm, "freePageReporting='on'"), 1);
	fresh.windows = true;
	fresh.buses[1] = "scsi";
	domain_free(read_back(&fresh, &windows));
	CU_ASSERT_EQUAL(count_in(&windows, "<ipi state='on'/>"), 1);
	CU_ASSERT_EQUAL(count_in(&windows, "pvspinlock"), 0);
	CU_ASSERT_EQUAL(count_in(&windows, "iothread='1'"), 2);
	fresh.kvm = fresh.windows = false;
	domain_free(read_back(&fresh, &emulated));
	CU_ASSERT_EQUAL(count_in(&emulated, "pvspinlock"), 0);
}

static size_t iothreads_with_disk(const char *xml, const char *target)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(buf_free) struct buf edited = { 0 };
	char why[DOMAIN_WHY_SIZE];

	CU_ASSERT_EQUAL_FATAL(domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)), 0);
	domain_edit_add_disk(hardware, &(struct edit_disk){ .path = "/v/new", .format = "raw",
							    .target = target });
	domain_edit_write(hardware, &edited);
	return count_in(&edited, "iothread=");
}

static void test_later_disks(void)
{
	struct vm_template fresh = { .name = "web1", .memory_mib = 64, .vcpus = 1, .virtio = true };
	_cleanup_(buf_free) struct buf xml = { 0 };

	template_write(&fresh, &xml);
	CU_ASSERT_EQUAL(iothreads_with_disk(buf_str(&xml), "vda"), 1);
	CU_ASSERT_EQUAL(iothreads_with_disk(buf_str(&xml), "sda"), 0);
	CU_ASSERT_EQUAL(iothreads_with_disk("<domain><devices/></domain>", "vda"), 0);
	CU_ASSERT_EQUAL(iothreads_with_disk("<domain><iothreads>1</iothreads><devices><disk>"
					    "<target dev='vda' bus='virtio'/></disk></devices>"
					    "</domain>", "vdb"), 0);
}

UNIT_MAIN("domain/template", { "plain", test_plain }, { "virtio", test_virtio },
	  { "windows", test_windows }, { "cable", test_cable },
	  { "many vcpus", test_many_vcpus },
	  { "speed_defaults", test_speed_defaults }, { "later_disks", test_later_disks })
