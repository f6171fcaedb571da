/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "domain/differences.h"

#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "tests/unit/unit.h"

#define DEVICES(xml) "<devices>" xml "</devices>"
#define DISK(dev, more) "<disk><target dev='" dev "'/>" more "</disk>"

static void append_difference(void *out, const char *key, const char *before, const char *after)
{
	buf_printf(out, "[%s|%s|%s]", key, before, after);
}

static void test_cases(void)
{
	static const struct {
		const char *before, *after, *expected;
		bool hides;
	} cases[] = {
		{ "<name>a</name><vcpu>1</vcpu>", "<name>b</name><vcpu>1</vcpu>", "" },
		{ "<memory unit='KiB'>1024</memory>", "<memory unit='KiB'>2048</memory>",
		  "[memory|1024 KiB|2048 KiB]" },
		{ DEVICES(DISK("vda", "<driver name='qemu' cache='none'/>")),
		  DEVICES(DISK("vda", "<driver name='qemu' io='native'/>")),
		  "[disk vda/driver cache|none|][disk vda/driver io||native]" },
		{ DEVICES(DISK("vda", "") DISK("vdb", "")), DEVICES(DISK("vdb", "")),
		  "[disk vda|<disk><target dev=\"vda\"/></disk>|]" },
		{ DEVICES("<input type='a'/><input type='b'/>"), DEVICES("<input type='b'/>"),
		  "[input|<input type=\"a\"/>|]" },
		{ "<os><boot dev='hd'/><boot dev='cdrom'/></os>",
		  "<os><boot dev='cdrom'/><boot dev='hd'/></os>",
		  "[os/boot dev|hd|cdrom][os/boot dev|cdrom|hd]" },
		{ DEVICES("<graphics type='vnc' passwd='hush'/>"),
		  DEVICES("<graphics type='vnc' passwd='hush2'/>"), "", true },
		{ DEVICES("<input/>"), DEVICES("<input/><graphics passwd='hush'/>"),
		  "[graphics||<graphics/>]" },
		{ "<vcpu>1</vcpu><os><type>hvm</type></os>",
		  "<vcpu>2</vcpu><os><type>hvm</type><cmdline>pw=hush</cmdline></os>", "[vcpu|1|2]",
		  true },
		{ "<vcpu>1</vcpu>", "<vcpu>1</vcpu><description>hush</description>", "", true },
		{ "<vcpu>1</vcpu>", "<vcpu>", "", true },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(freep) char *before = mem_printf("<domain>%s</domain>", cases[i].before);
		_cleanup_(freep) char *after = mem_printf("<domain>%s</domain>", cases[i].after);
		_cleanup_(buf_free) struct buf seen = { 0 };

		CU_ASSERT_EQUAL(domain_differences(before, after, append_difference, &seen),
				cases[i].hides);
		if (strcmp(buf_str(&seen), cases[i].expected) != 0)
			fprintf(stderr, "case %zu: %s\n", i, buf_str(&seen));
		CU_ASSERT_STRING_EQUAL(buf_str(&seen), cases[i].expected);
	}
}

UNIT_MAIN("domain/differences", { "cases", test_cases })
