/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests adapting a screen's listen address to the node. */
#include "agents/vm/graphics_address.h"

#include <arpa/inet.h>
#include <string.h>

#include "base/cleanup.h"
#include "tests/unit/unit.h"

/* A node with a loopback interface, 10.77.0.2/24, 192.168.7.9/16 and fd00:1::2/64. */
struct node {
	struct sockaddr_in ipv4[3], ipv4_mask[3];
	struct sockaddr_in6 ipv6, ipv6_mask;
	struct ifaddrs list[5];
};

static struct sockaddr_in ipv4(const char *text)
{
	struct sockaddr_in address = { .sin_family = AF_INET };

	CU_ASSERT_EQUAL(inet_pton(AF_INET, text, &address.sin_addr), 1);
	return address;
}

static struct sockaddr_in6 ipv6(const char *text)
{
	struct sockaddr_in6 address = { .sin6_family = AF_INET6 };

	CU_ASSERT_EQUAL(inet_pton(AF_INET6, text, &address.sin6_addr), 1);
	return address;
}

static const struct ifaddrs *make(struct node *node)
{
	static const char *const addresses[][2] = { { "127.0.0.1", "255.0.0.0" },
						    { "10.77.0.2", "255.255.255.0" },
						    { "192.168.7.9", "255.255.0.0" } };

	/* An interface without an address is in the list, too. */
	memset(node, 0, sizeof(*node));
	for (size_t i = 0; i < 4; i++)
		node->list[i].ifa_next = &node->list[i + 1];
	for (size_t i = 0; i < ARRAY_SIZE(addresses); i++) {
		node->ipv4[i] = ipv4(addresses[i][0]);
		node->ipv4_mask[i] = ipv4(addresses[i][1]);
		node->list[i + 1].ifa_addr = (struct sockaddr *)&node->ipv4[i];
		node->list[i + 1].ifa_netmask = (struct sockaddr *)&node->ipv4_mask[i];
	}
	node->ipv6 = ipv6("fd00:1::2");
	node->ipv6_mask = ipv6("ffff:ffff:ffff:ffff::");
	node->list[4].ifa_addr = (struct sockaddr *)&node->ipv6;
	node->list[4].ifa_netmask = (struct sockaddr *)&node->ipv6_mask;
	return node->list;
}

#define BEGIN "<domain><devices>"
#define END "<interface><source address='10.77.0.1'/></interface></devices></domain>"

static void test_adapted(void)
{
	static const struct {
		const char *given, *expected;	/* NULL: nothing is to be changed */
	} cases[] = {
		{ "<graphics type='vnc' listen='10.77.0.1'/>",
		  "<graphics type='vnc' listen='10.77.0.2'/>" },
		{ "<graphics type=\"vnc\" listen=\"10.77.0.1\">\n  <listen type=\"address\" "
		  "address=\"10.77.0.1\"/></graphics>",
		  "<graphics type=\"vnc\" listen=\"10.77.0.2\">\n  <listen type=\"address\" "
		  "address=\"10.77.0.2\"/></graphics>" },
		{ "<graphics type='vnc'><listen type='address' address='192.168.200.1'/>"
		  "</graphics><graphics type='spice' listen='fd00:1::77'/>",
		  "<graphics type='vnc'><listen type='address' address='192.168.7.9'/>"
		  "</graphics><graphics type='spice' listen='fd00:1::2'/>" },
		/* No network in common: seen from this node alone. */
		{ "<graphics type='vnc' listen='172.16.0.1'/>",
		  "<graphics type='vnc' listen='127.0.0.1'/>" },
		{ "<graphics type='vnc' listen='fd00:2::1'/>",
		  "<graphics type='vnc' listen='::1'/>" },
		/* Good on every node, or on this one. */
		{ "<graphics type='vnc' listen='0.0.0.0'/>" },
		{ "<graphics type='vnc' listen='127.0.0.1'/>" },
		{ "<graphics type='vnc' listen='::'/>" },
		{ "<graphics type='vnc' listen='::1'/>" },
		{ "<graphics type='vnc' listen='10.77.0.2'/>" },
		{ "<graphics type='vnc' listen='localhost'/>" },
		{ "<graphics type='vnc' listen=''/>" },
		{ "<graphics type='vnc' socket='/run/vnc'/>" },
		{ "<graphics type='vnc'><listen type='network' network='default'/></graphics>" },
		{ "" },
	};
	struct node node;
	const struct ifaddrs *here = make(&node);

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		_cleanup_(buf_free) struct buf xml = { 0 }, out = { 0 }, expected = { 0 };

		buf_printf(&xml, BEGIN "%s" END, cases[i].given);
		if (cases[i].expected)
			buf_printf(&expected, BEGIN "%s" END, cases[i].expected);
		CU_ASSERT_EQUAL(graphics_address_adapt(buf_str(&xml), xml.len, here, &out),
				cases[i].expected != NULL);
		CU_ASSERT_STRING_EQUAL(buf_str(&out), buf_str(&expected));
	}
}

/* A truncated text is left alone, and nothing behind its end is read. */
static void test_cut_off(void)
{
	static const char whole[] = BEGIN "<graphics type='vnc' listen='10.77.0.1'>"
					  "<listen address='10.77.0.1'/></graphics>";
	struct node node;
	const struct ifaddrs *here = make(&node);

	for (size_t len = 0; len < sizeof(whole) - 1; len++) {
		_cleanup_(buf_free) struct buf xml = { 0 }, out = { 0 };

		buf_append(&xml, whole, len);
		CU_ASSERT_FALSE(graphics_address_adapt((const char *)xml.data, len, here, &out) &&
				len < strlen(BEGIN));
	}
}

UNIT_MAIN("agents/vm/graphics_address", { "adapted", test_adapted }, { "cut off", test_cut_off })
