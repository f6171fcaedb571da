/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which of libvirt's two definitions stands for a guest that runs. */
#include "domain/running.h"

#include <string.h>

#include "base/cleanup.h"
#include "domain/metadata.h"
#include "tests/unit/unit.h"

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

UNIT_MAIN("domain/running", { "started by the cluster", test_started_by_the_cluster },
	  { "taken over", test_taken_over })
