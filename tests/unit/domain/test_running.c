/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which of libvirt's two definitions stands for a guest that runs, and its adoption. */
#include "domain/running.h"

#include <string.h>

#include "base/cleanup.h"
#include "domain/adoption.h"
#include "domain/hardware.h"
#include "domain/metadata.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

#define MARK "<metadata><c:vm xmlns:c='" DOMAIN_METADATA_NAMESPACE "' id='1' generation='2'/>" \
	     "</metadata>"
#define DISK(name) "<disk type='file'><source file='/v/" name "'/><target dev='" name "'/></disk>"
#define GUEST(more, disks) \
	"<domain type='kvm'><name>w</name><memory>65536</memory><vcpu>1</vcpu>" more \
	"<os><type>hvm</type></os><devices>" disks "</devices></domain>"

static void test_started_by_the_cluster(void)
{
	static const char live[] = GUEST(MARK "<title>live</title>", DISK("vda"));
	static const char *const others[] = { GUEST("", DISK("vda")), GUEST(MARK, DISK("vdb")) };
	_cleanup_(freep) char *own = domain_running_definition(live, GUEST(MARK, DISK("vda")));

	CU_ASSERT_STRING_EQUAL(own, GUEST(MARK, DISK("vda")));
	for (size_t i = 0; i < 2; i++) {
		_cleanup_(freep) char *xml = domain_running_definition(live, others[i]);

		CU_ASSERT_STRING_EQUAL(xml, live);
	}
}

static void test_taken_over(void)
{
	_cleanup_(freep) char *xml = domain_running_definition(
		GUEST("<cpu mode='custom'><model>EPYC</model></cpu>", DISK("vda") DISK("vdb")),
		GUEST("<cpu mode='host-model'/>", DISK("vda")));

	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "/v/vdb"));
	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "host-model"));
	CU_ASSERT_PTR_NULL(strstr(xml, "EPYC"));
}

static Wire__Essence *essence_of(const char *xml)
{
	Wire__Essence *essence = NULL;
	char why[DOMAIN_WHY_SIZE];

	domain_essence_read(xml, strlen(xml), NULL, &essence, why, sizeof(why));
	CU_ASSERT_PTR_NOT_NULL_FATAL(essence);
	return essence;
}

/* Also checks that the essence becomes that of the result. */
static char *adopted(const char *before, const char *running, const char *stored)
{
	_cleanup_(wire_freep) Wire__Essence *essence = essence_of(running);
	_cleanup_(wire_freep) Wire__Essence *edited = essence_of(stored), *read = NULL;
	char *xml = domain_adopt(&(struct adoption){ before, running, stored, edited }, essence);

	read = essence_of(xml ?: running);
	CU_ASSERT_EQUAL(essence->digest, read->digest);
	CU_ASSERT_STRING_EQUAL(essence->cpu, read->cpu);
	CU_ASSERT_EQUAL(essence->memory_now_mib, read->memory_now_mib);
	CU_ASSERT_EQUAL_FATAL(essence->n_local_state, read->n_local_state);
	return xml;
}

#define IMAGE(name, file, more) \
	"<disk type='file'><source file='/v/" file "'/><target dev='" name "'/>" more "</disk>"
#define SLOT "<address type='pci' slot='0x07'/>"
#define OLD "<title>old</title><clock offset='utc'/>"
#define EDITED "<title>new</title><cpu mode='host-passthrough'/>"
#define SERIAL "<serial>x</serial>"

static void test_edit_outlasts_a_hot_plug(void)
{
	_cleanup_(freep) char *xml = adopted(
		GUEST(OLD, DISK("vda") DISK("vdb")),
		GUEST(OLD, DISK("vda") IMAGE("vdc", "c", SLOT)),
		GUEST(EDITED, IMAGE("vda", "vda", SERIAL) IMAGE("vdc", "c", "")));

	CU_ASSERT_PTR_NOT_NULL_FATAL(xml);
	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "<title>new"));
	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "host-passthrough"));
	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "<serial>"));
	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "0x07"));
	CU_ASSERT_PTR_NULL(strstr(xml, "clock"));
}

static void test_change_by_another_tool(void)
{
	_cleanup_(freep) char *xml = adopted(
		GUEST("<currentMemory>32768</currentMemory>", DISK("vda") DISK("vdb")),
		GUEST("<currentMemory>49152</currentMemory>", IMAGE("vda", "top", SLOT)),
		GUEST("<currentMemory unit='MiB'>40</currentMemory>",
		      IMAGE("vda", "vda", SERIAL) DISK("vdb") "<controller type='scsi'>" SLOT
							     "</controller>"));

	CU_ASSERT_PTR_NOT_NULL_FATAL(xml);
	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "<currentMemory>49152<"));
	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "/v/top"));
	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "<serial>"));
	CU_ASSERT_PTR_NULL(strstr(xml, "vdb"));
	CU_ASSERT_PTR_NOT_NULL_FATAL(strstr(xml, "0x07"));
	CU_ASSERT_PTR_NULL(strstr(strstr(xml, "0x07") + 1, "0x07"));
}

#define PORT(more) "<controller type='pci' model='pcie-root-port'" more "/>"
#define PORTS PORT(" index='1'") PORT(" index='2'")

static void test_addresses_are_pinned(void)
{
	_cleanup_(freep) char *xml =
		adopted(GUEST("", PORTS DISK("vda") IMAGE("vdb", "b", SLOT)),
			GUEST("", PORTS IMAGE("vdb", "b", SLOT)),
			GUEST("", PORT("") IMAGE("vdb", "b", "")));
	size_t ports = 0;

	CU_ASSERT_PTR_NOT_NULL_FATAL(xml);
	CU_ASSERT_PTR_NOT_NULL(strstr(xml, "0x07"));
	for (const char *at = xml; (at = strstr(at, "<controller ")); at++)
		ports++;
	CU_ASSERT_EQUAL(ports, 2);
}

static void test_other_hardware_is_not_joined(void)
{
	CU_ASSERT_PTR_NULL(adopted(GUEST("", DISK("vda")), GUEST("", DISK("vda")),
				   GUEST("", DISK("vda") DISK("vdb"))));
}

UNIT_MAIN("domain/running", { "started by the cluster", test_started_by_the_cluster },
	  { "taken over", test_taken_over },
	  { "an edit outlasts a hot-plug", test_edit_outlasts_a_hot_plug },
	  { "a change by another tool", test_change_by_another_tool },
	  { "addresses are pinned", test_addresses_are_pinned },
	  { "other hardware is not joined", test_other_hardware_is_not_joined })
