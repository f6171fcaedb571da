/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of ports against what uses them and where people read of them. */
#include "validate/ports.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "join/token.h"
#include "tests/unit/unit.h"

static void test_uri(void)
{
	static const struct { const char *pattern; uint16_t port; } cases[] = {
		{ "qemu+tls://%s/system", 16514 },  { "qemu://%s/system", 16514 },
		{ "qemu+tcp://%s/system", 16509 },  { "qemu+ssh://root@%s/system", 22 },
		{ "qemu+tls://%s:700/system", 700 }, { "qemu+tls://[%s]:700/system", 700 },
		{ "qemu+tls://%s:99999/system", 0 }, { "test:///default", 0 },
		{ "tcp://%s", 0 },		     { "tcp://%s:49200", 49200 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		CU_ASSERT_EQUAL(port_of_uri(cases[i].pattern), cases[i].port);
}

static void test_join(void)
{
	CU_ASSERT_EQUAL(ports[PORT_JOIN].first, TOKEN_PORT_FIRST);
	CU_ASSERT_EQUAL(ports[PORT_JOIN].last, TOKEN_PORT_FIRST + TOKEN_PORTS - 1);
}

static void test_say(void)
{
	_cleanup_(buf_free) struct buf text = { 0 };

	ports_say(&text);
	CU_ASSERT_STRING_EQUAL(buf_str(&text),
			       "UDP 5405-5406 for Corosync, TCP 16514 for libvirtd, "
			       "TCP 49152-49215 for memory and disks of VMs that move, "
			       "TCP 21064 for GFS2 locks (DLM), "
			       "TCP 16515-16522 for clusterctl join, "
			       "TCP 16523 for clusterctl validate --speed, "
			       "TCP 16525 for guest screens, "
			       "TCP 16527 for clusterctl validate guests");
}

/* Administrators read it there to set up a firewall: "| TCP 16514 | libvirtd | …". */
static void test_page(void)
{
	_cleanup_(freep) char *path = mem_printf("%s/doc/validate.md",
						 getenv("srcdir") ? getenv("srcdir") : ".");
	static char page[32 * 1024];
	FILE *file = fopen(path, "r");

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	CU_ASSERT_TRUE(fread(page, 1, sizeof(page) - 1, file) > 0);
	fclose(file);
	for (size_t i = 0; i < PORTS_N; i++) {
		const struct port *port = &ports[i];
		_cleanup_(freep) char *range =
			port->last > port->first ? mem_printf("%u to %u", port->first, port->last)
						 : mem_printf("%u", port->first);
		_cleanup_(freep) char *row = mem_printf("| %s %s | %s | %s |", port->protocol,
							range, port->use, port->when);

		if (!strstr(page, row)) {
			printf("doc/validate.md lacks: %s\n", row);
			CU_FAIL("row");
		}
	}
}

UNIT_MAIN("validate/ports", { "uri", test_uri }, { "join", test_join }, { "page", test_page },
	  { "say", test_say })
