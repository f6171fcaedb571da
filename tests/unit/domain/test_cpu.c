/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the processor and machine type in the XML that a guest starts with. */
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "domain/definition.h"
#include "domain/metadata.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

#define HEAD "<domain type='kvm'><name>a</name>" \
	     "<uuid>00000000-0000-4000-8000-000000000001</uuid><memory>1048576</memory>"
#define TAIL "<os><type>hvm</type></os></domain>"

static void read_into(const char *xml, struct buf *out, char model[64])
{
	_cleanup_(domain_freep) struct domain *domain = NULL;
	char why[DOMAIN_WHY_SIZE] = "";

	CU_ASSERT_EQUAL_FATAL(domain_read(xml, strlen(xml), &(struct domain_rules){ 0 }, &domain,
					  why, sizeof(why)), 0);
	domain_canonical(domain, out);
	snprintf(model, 64, "%s", domain_essence(domain)->cpu);
}

/* The started XML has the given processor; read back, it has the defined one. */
static void gives(const char *defined, const char *model, const Wire__CpuGiven *given,
		  const char *expected)
{
	_cleanup_(freep) char *xml = NULL;
	_cleanup_(buf_free) struct buf before = { 0 }, start = { 0 }, after = { 0 };
	char found[64];

	buf_printf(&before, HEAD "%s" TAIL, defined);
	xml = buf_steal_str(&before);
	read_into(xml, &before, found);
	CU_ASSERT_STRING_EQUAL(found, model);
	CU_ASSERT_EQUAL_FATAL(domain_for_start(buf_str(&before), before.len, 12, 3, NULL, given,
					       &start), 0);
	if (!strstr(buf_str(&start), expected))
		CU_FAIL("it is not given");
	read_into(buf_str(&start), &after, found);
	CU_ASSERT_STRING_EQUAL(buf_str(&after), buf_str(&before));
	CU_ASSERT_STRING_EQUAL(found, model);
}

static void test_given(void)
{
	Wire__CpuGiven given = WIRE__CPU_GIVEN__INIT, host = WIRE__CPU_GIVEN__INIT;

	given.vendor = (char *)"Intel";
	given.model = (char *)"Haswell";
	given.require = (char *)"abm hypervisor";
	given.disable = (char *)"hle";
	host.host = true;
	gives("", "", &given,
	      "<cpu check=\"partial\" mode=\"custom\" match=\"exact\">\n"
	      "    <model fallback=\"forbid\">Haswell</model>\n"
	      "    <vendor>Intel</vendor>\n"
	      "    <feature policy=\"require\" name=\"hypervisor\"/>\n"
	      "    <feature policy=\"require\" name=\"abm\"/>\n"
	      "    <feature policy=\"disable\" name=\"hle\"/>\n"
	      "  </cpu>");
	gives("<cpu mode='host-passthrough'><topology sockets='1' cores='2' threads='1'/></cpu>",
	      "", &given, "<topology sockets=\"1\" cores=\"2\" threads=\"1\"/>\n  </cpu>\n");
	gives("<cpu mode='custom'><model>Opteron_G2</model></cpu>", "Opteron_G2", &host,
	      "<cpu check=\"partial\" mode=\"host-model\"/>");
	given.address_bits = host.address_bits = 46;
	gives("", "", &given, "<maxphysaddr mode=\"emulate\" bits=\"46\"/>");
	gives("", "", &host, "<maxphysaddr mode=\"emulate\" bits=\"46\"/>");
	gives("<cpu><maxphysaddr mode='passthrough'/></cpu>", "", &given,
	      "<maxphysaddr mode=\"emulate\" bits=\"46\"/>");
	gives("<cpu><maxphysaddr mode='emulate' bits='42'/></cpu>", "", &given,
	      "<maxphysaddr mode=\"emulate\" bits=\"42\"/>");
	given.address_bits = host.address_bits = 0;
	gives("<cpu mode='custom'><model>Opteron_G2</model></cpu>", "Opteron_G2", NULL,
	      "<model>Opteron_G2</model>");
	gives("<cpu mode='host-model'><model>old</model></cpu>", "", NULL, "host-model");
	gives("<cpu mode='host-passthrough'><cache mode='passthrough'/>"
	      "<feature policy='disable' name='hypervisor'/></cpu>", "host-passthrough", &host,
	      "<cpu check=\"partial\" mode=\"host-model\"/>");
}

/* A version in the place of the name that stands for the newest one; read back it is no change. */
static void test_machine(void)
{
	static const char xml[] = "<domain type='kvm'><name>a</name>"
				  "<uuid>c7a5fdbd-edaf-9455-926a-d65c16db1809</uuid>"
				  "<memory>1024</memory><os><type machine='q35'>hvm</type></os>"
				  "</domain>";
	Wire__CpuGiven given = WIRE__CPU_GIVEN__INIT;
	_cleanup_(buf_free) struct buf out = { 0 };

	given.machine = (char *)"pc-q35-7.2";
	CU_ASSERT_EQUAL(domain_for_start(xml, sizeof(xml) - 1, 12, 3, NULL, &given, &out), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(buf_str(&out), "machine=\"pc-q35-7.2\""));
	CU_ASSERT_PTR_NULL(strstr(buf_str(&out), "<cpu"));
}

static void test_i686(void)
{
	static const struct {
		const char *type, *arch;
		bool narrowed;
	} cases[] = { { "qemu", "i686", true }, { "qemu", "x86_64" }, { "kvm", "i686" } };
	Wire__CpuGiven given = WIRE__CPU_GIVEN__INIT;

	given.model = (char *)"qemu64";
	given.require = (char *)"lm";
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf xml = { 0 }, start = { 0 };
		const char *text;

		buf_printf(&xml, "<domain type='%s'><os><type arch='%s'>hvm</type></os></domain>",
			   cases[i].type, cases[i].arch);
		CU_ASSERT_EQUAL(domain_for_start(buf_str(&xml), xml.len, 1, 1, NULL, &given,
						 &start), 0);
		text = buf_str(&start);
		CU_ASSERT_EQUAL(!!strstr(text, "\"disable\" name=\"lm\""), cases[i].narrowed);
		CU_ASSERT_EQUAL(!!strstr(text, "\"disable\" name=\"syscall\""), cases[i].narrowed);
		CU_ASSERT_EQUAL(!strstr(text, "\"require\" name=\"lm\""), cases[i].narrowed);
	}
}

UNIT_MAIN("domain/cpu", { "i686", test_i686 },
	  { "given", test_given }, { "machine", test_machine })
