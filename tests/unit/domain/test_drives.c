/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests media in drives, the boot order, prerequisites, and labels of images that enter later. */
#include <errno.h>
#include <string.h>

#include "base/mem.h"
#include "domain/device/boot_order.h"
#include "domain/device/disk_image.h"
#include "domain/device/medium.h"
#include "domain/hardware.h"
#include "domain/prerequisites.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

#define DOMAIN(head, devices)                                                                      \
	"<domain type='qemu'><name>web</name><uuid>00000000-0000-4000-8000-000000000049</uuid>"    \
	"<memory unit='MiB'>64</memory>" head "<devices>" devices "</devices></domain>"
#define OS(more) "<os><type arch='x86_64' machine='q35'>hvm</type>" more "</os>"
#define DISK(target, more)                                                                         \
	"<disk type='file' device='disk'><source file='/v/" target "'/>"                           \
	"<target dev='" target "' bus='virtio'/>" more "</disk>"
#define DRIVE                                                                                      \
	"<disk type='file' device='cdrom'><driver name='qemu' type='qcow2'/>"                      \
	"<source file='/v/a&amp;b.iso' startupPolicy='optional'/><target dev='sda' bus='sata'/>"   \
	"</disk>"
#define NIC "<interface type='bridge'><mac address='52:54:00:00:00:01'/><source bridge='br0'/>"    \
	    "</interface>"

static char why[DOMAIN_WHY_SIZE];

static struct hardware *parse(const char *xml)
{
	struct hardware *hardware = NULL;

	CU_ASSERT_FATAL(domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) == 0);
	return hardware;
}

static char *text_of(const struct hardware *hardware)
{
	struct buf out = { 0 };

	domain_edit_write(hardware, &out);
	return buf_steal_str(&out);
}

static uint64_t digest_of(const char *xml)
{
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;

	domain_essence_read(xml, strlen(xml), NULL, &essence, why, sizeof(why));
	return essence ? essence->digest : 0;
}

static bool canonical_has(const char *xml, const char *part)
{
	_cleanup_(domain_freep) struct domain *domain = NULL;
	_cleanup_(buf_free) struct buf out = { 0 };
	const struct domain_rules rules = { 0 };

	CU_ASSERT_FATAL(domain_read(xml, strlen(xml), &rules, &domain, why, sizeof(why)) == 0);
	domain_canonical(domain, &out);
	return strstr(buf_str(&out), part);
}

static void test_set_aside(void)
{
	static const char xml[] = DOMAIN(OS(""), DISK("vda", "") DRIVE);
	_cleanup_(domain_edit_freep) struct hardware *hardware = parse(xml);
	_cleanup_(freep) char *emptied = NULL, *back = NULL, *notes = NULL;

	CU_ASSERT_PTR_NULL(domain_medium_put_back(xml));
	CU_ASSERT_FALSE(domain_medium_set(hardware, "vda", ""));
	domain_medium_set_aside(hardware, "sda");
	emptied = text_of(hardware);
	back = domain_medium_put_back(emptied);
	CU_ASSERT_NOT_EQUAL(digest_of(emptied), digest_of(xml));
	CU_ASSERT_EQUAL(digest_of(back), digest_of(xml));
	CU_ASSERT_PTR_NULL(strstr(back, "metadata"));
	/* A note in a definition from elsewhere gives it no file. */
	CU_ASSERT_FALSE(canonical_has(emptied, "b.iso"));
	notes = domain_medium_notes(hardware);
	CU_ASSERT(strstr(notes, "/v/a&amp;b.iso") && !strstr(notes, "xmlns"));
	CU_ASSERT_FALSE(domain_medium_forget_stale(hardware));
	CU_ASSERT(domain_medium_set(hardware, "sda", "/v/other.iso"));
	CU_ASSERT(domain_medium_forget_stale(hardware));
	CU_ASSERT_PTR_NULL(domain_medium_notes(hardware));
}

static bool order_is(const struct hardware *hardware, const char *order)
{
	_cleanup_(buf_free) struct buf out = { 0 };

	domain_boot_order_read(hardware, &out);
	return strcmp(buf_str(&out), order) == 0;
}

static void test_boot_order(void)
{
	static const char by_kind[] = DOMAIN(OS("<boot dev='hd'/>"), DISK("vda", "") DRIVE NIC);
	_cleanup_(domain_edit_freep) struct hardware *kept = NULL, *hardware =
		parse(DOMAIN(OS(""), DISK("vda", "") DISK("vdb", "<boot order='1'/>") DRIVE NIC));
	_cleanup_(freep) char *stored = NULL, *running = NULL;

	CU_ASSERT_EQUAL(domain_boot_order_set(hardware, "cdrom,disk", why, sizeof(why)), 0);
	CU_ASSERT(order_is(hardware, "sda,vdb,vda"));
	CU_ASSERT_EQUAL(domain_boot_order_set(hardware, "vda,vdx", why, sizeof(why)), -EINVAL);
	CU_ASSERT_EQUAL(domain_boot_order_set(hardware, "", why, sizeof(why)), -EINVAL);
	CU_ASSERT(order_is(hardware, "sda,vdb,vda"));
	CU_ASSERT_EQUAL(domain_boot_order_set(hardware, "network,vda,vda", why, sizeof(why)), 0);
	stored = text_of(hardware);
	CU_ASSERT_PTR_NULL(domain_boot_order_kept(stored, stored));
	running = domain_boot_order_kept(by_kind, stored);
	kept = parse(running);
	CU_ASSERT(order_is(kept, "52:54:00:00:00:01,vda"));
}

static void test_prerequisites(void)
{
	_cleanup_(domain_edit_freep) struct hardware *live_cd = parse(DOMAIN(OS(""), DRIVE));
	_cleanup_(domain_edit_freep) struct hardware *hardware = parse(DOMAIN(
		OS("<kernel>/v/linux</kernel><loader>bios.bin</loader>"),
		DISK("vda", "<backingStore type='file'><source file='/v/base'/></backingStore>")
			DRIVE NIC));
	_cleanup_(domain_prerequisites_free) struct prerequisites list = { 0 }, other = { 0 };
	_cleanup_(buf_free) struct buf names = { 0 };

	domain_prerequisites(hardware, &list);
	for (size_t i = 0; i < list.n; i++)
		buf_printf(&names, "%s %s; ", list.items[i].role, list.items[i].name);
	CU_ASSERT_STRING_EQUAL(buf_str(&names), "disk /v/vda; backing file /v/base; CD image "
						"/v/a&b.iso; bridge br0; kernel /v/linux; ");
	domain_prerequisites(live_cd, &other);
	CU_ASSERT(other.has_only_media && !list.has_only_media);
}

static void test_later_owner(void)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware =
		parse(DOMAIN("<metadata><o:images xmlns:o='" DISK_OWNER_NAMESPACE "' owner='vdb'/>"
			     "</metadata>" OS(""), DISK("vda", "") DISK("vdb", "")));
	_cleanup_(freep) char *list = domain_disk_owner_list(hardware, "vda"), *xml = NULL;

	CU_ASSERT_STRING_EQUAL(list, "<images owner='vdb vda'/>");
	domain_disk_keep_owner(hardware, "vdb");
	xml = text_of(hardware);
	CU_ASSERT(domain_names_owner(xml, strlen(xml), "vdb"));
	CU_ASSERT_FALSE(canonical_has(xml, "seclabel") || canonical_has(xml, "metadata"));
}

static void test_pending_words(void)
{
	Wire__Essence runs = WIRE__ESSENCE__INIT, next = WIRE__ESSENCE__INIT;
	char text[100];

	runs.vcpus = 4;
	runs.vcpus_now = 2;
	next.vcpus = 1;
	domain_essence_diff(&runs, &next, text, sizeof(text));
	CU_ASSERT_STRING_EQUAL(text, "vcpus 2 of 4 -> 1");
}

UNIT_MAIN("domain/drives", { "set aside", test_set_aside }, { "boot order", test_boot_order },
	  { "prerequisites", test_prerequisites }, { "later owner", test_later_owner },
	  { "pending words", test_pending_words })
