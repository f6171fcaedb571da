/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which screens lose their port at a start, and which are warned of. */
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "domain/metadata.h"
#include "domain/screen.h"
#include "tests/unit/unit.h"

static void test_ports(void)
{
	static const struct {
		const char *graphics;
		bool is_closed, stays_open;
	} cases[] = {
		{ "type='vnc' autoport='yes'>", true },
		{ "type='vnc' port='-1' listen='127.0.0.1'>", true },
		{ "type='vnc' port='5900' autoport='yes'><listen type='address' address='::1'/>",
		  true },
		{ "type='vnc' autoport='yes' passwd='x'>" },
		{ "type='vnc'><listen type='socket'/>" },
		{ "type='spice' autoport='yes'>" },
		{ "type='vnc' port='5910'>", false, true },
		{ "type='vnc' autoport='yes' listen='0.0.0.0'>", false, true },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf out = { 0 };
		_cleanup_(freep) char *xml =
			mem_printf("<domain><name>a</name><devices><graphics %s</graphics>"
				   "</devices></domain>", cases[i].graphics);

		CU_ASSERT_EQUAL(domain_for_start(xml, strlen(xml), 1, 1, NULL, NULL, &out), 0);
		CU_ASSERT_EQUAL(strstr(buf_str(&out), "none") != NULL, cases[i].is_closed);
		CU_ASSERT(!cases[i].is_closed || !strstr(buf_str(&out), "port"));
		CU_ASSERT_EQUAL(domain_has_open_screen(xml), cases[i].stays_open);
	}
}

static void test_find(void)
{
	CU_ASSERT_EQUAL(domain_find_vnc("<domain><devices><graphics type='spice'/>"
					"<graphics type='vnc'/></devices></domain>"), 1);
	CU_ASSERT_EQUAL(domain_find_vnc("<domain/>"), -1);
}

UNIT_MAIN("domain/screen", { "ports", test_ports }, { "find", test_find })
