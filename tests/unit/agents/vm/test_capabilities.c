/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests reading a node's facts from libvirt's capabilities. */
#include "agents/vm/capabilities.h"

#include <stdlib.h>
#include <string.h>

#include "agents/vm/cpu_xml.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

#include <libxml/parser.h>

/* As libvirt 9.0 writes both, with less around it. */
#define DOMAIN_XML                                                                                 \
	"<domainCapabilities><path>/usr/bin/qemu-system-x86_64</path><os supported='yes'>"         \
	"<enum name='firmware'><value>bios</value><value>efi</value></enum></os><cpu>"             \
	"<mode name='maximum' supported='yes'/><mode name='host-model' supported='yes'>"           \
	"<model fallback='forbid'>EPYC</model><vendor>AMD</vendor>"                                \
	"<feature policy='require' name='hypervisor'/><feature policy='disable' name='svm'/>"      \
	"<feature policy='require' name='erms'/></mode><mode name='custom' supported='yes'>"       \
	"<model usable='yes' vendor='unknown'>qemu64</model>"                                      \
	"<model usable='no' vendor='AMD'>EPYC-Milan</model>"                                       \
	"<model usable='yes' vendor='Intel'>Penryn</model>"                                        \
	"<model usable='yes' vendor='AMD'>EPYC</model></mode></cpu></domainCapabilities>"
#define HOST_XML                                                                                   \
	"<capabilities><host><uuid>0300-02</uuid><cpu><maxphysaddr mode='emulate' bits='48'/>"     \
	"</cpu></host>"                                                                            \
	"<guest><os_type>hvm</os_type><arch name='x86_64'>"                                        \
	"<machine maxCpus='255'>pc-i440fx-7.2</machine>"                                           \
	"<machine canonical='pc-q35-7.2' maxCpus='288'>q35</machine>"                              \
	"<domain type='kvm'><machine maxCpus='1'>isapc</machine></domain></arch></guest>"          \
	"</capabilities>"

static void test_reported(void)
{
	struct capabilities *capabilities = capabilities_parse(DOMAIN_XML, HOST_XML, true);
	_cleanup_(wire_freep) Wire__NodeFacts *facts = wire_new(&wire__node_facts__descriptor);

	CU_ASSERT_PTR_NOT_NULL_FATAL(capabilities);
	capabilities_tell(capabilities, facts);
	CU_ASSERT_STRING_EQUAL(facts->cpu_vendor, "AMD");
	CU_ASSERT_STRING_EQUAL(facts->cpu_model, "EPYC");
	CU_ASSERT_STRING_EQUAL(facts->emulator, "/usr/bin/qemu-system-x86_64");
	CU_ASSERT_STRING_EQUAL(facts->cpu_models, "EPYC qemu64");
	CU_ASSERT_STRING_EQUAL(facts->machines, "isapc pc-i440fx-7.2 pc-q35-7.2 q35");
	CU_ASSERT_EQUAL(facts->max_vcpus, 288);
	CU_ASSERT_EQUAL(facts->address_bits, 48);
	CU_ASSERT_STRING_EQUAL(facts->host_uuid, "0300-02");
	CU_ASSERT(facts->kvm);
	CU_ASSERT(facts->uefi);
	capabilities_free(capabilities);
}

/* Facts that libvirt omits stay unknown. */
static void test_unknown(void)
{
	static const char *const hosts[] = {
		"", "<capabilities", "<capabilities/>",
		"<capabilities><guest><arch><machine>pc</machine></arch></guest></capabilities>",
		"<capabilities><guest><arch><machine maxCpus='-1'>pc</machine>"
		"<machine maxCpus=''>pc</machine><machine maxCpus='4294967296'>pc</machine></arch>"
		"</guest></capabilities>",
	};

	CU_ASSERT_PTR_NULL(capabilities_parse("<domainCap", HOST_XML, true));
	for (size_t i = 0; i < ARRAY_SIZE(hosts); i++) {
		struct capabilities *capabilities =
			capabilities_parse("<domainCapabilities/>", hosts[i], false);
		_cleanup_(wire_freep) Wire__NodeFacts *facts =
			wire_new(&wire__node_facts__descriptor);

		capabilities_tell(capabilities, facts);
		CU_ASSERT_EQUAL(facts->max_vcpus, 0);
		CU_ASSERT_STRING_EQUAL(facts->cpu_vendor, "");
		CU_ASSERT_STRING_EQUAL(facts->cpu_features, "");
		capabilities_free(capabilities);
	}
}

/* A processor has what its name implies and what is added to that, but not what is taken away. */
static void test_processor(void)
{
	static const char xml[] = "<cpu mode='custom'><model>EPYC</model><vendor>AMD</vendor>"
				  "<feature policy='require' name='vmx-ept'/>"
				  "<feature policy='force' name='umip'/>"
				  "<feature policy='forbid' name='svm'/>"
				  "<feature policy='optional' name='pku'/>"
				  "<feature policy='require' name='abm'/></cpu>";
	xmlDocPtr doc = xmlReadMemory(xml, sizeof(xml) - 1, NULL, NULL, 0);
	struct cpu_model cpu;
	char *all;

	cpu_xml_read(xmlDocGetRootElement(doc), &cpu);
	xmlFreeDoc(doc);
	CU_ASSERT_STRING_EQUAL(cpu.model, "EPYC");
	CU_ASSERT_STRING_EQUAL(cpu.vendor, "AMD");
	CU_ASSERT_STRING_EQUAL(cpu.require, "abm umip");
	CU_ASSERT_STRING_EQUAL(cpu.disable, "svm");
	all = cpu_xml_features(&cpu, "aes svm");
	CU_ASSERT_STRING_EQUAL(all, "abm aes umip");
	free(all);
	cpu_xml_free(&cpu);
}

UNIT_MAIN("agents/vm/capabilities", { "reported", test_reported }, { "unknown", test_unknown },
	  { "processor", test_processor })
