/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests reading the byte counters of network cards from the kernel's list. */
#include "agents/vm/net_counters.h"

#include "tests/unit/unit.h"

static const char list[] =
	"Inter-|   Receive                                                |  Transmit\n"
	" face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs\n"
	" vnet2: 1000 9 0 0 0 0 0 0 5000 9 0 0 0 0 0 0\n"
	"    lo: 77 9 0 0 0 0 0 0 77 9 0 0 0 0 0 0\n"
	"macvtap0:18446744073709551615 9 0 0 0 0 0 0 3 9 0 0 0 0 0 0\n"
	"vnet10: 20 9 0 0 0 0 0 0 30 9 0 0 0 0 0 0\n"
	"broken: 20 9\n";

static void test_guest(void)
{
	static const struct domain_nic cards[] = { { "vnet2", false },
						   { "vnet10", false },
						   { "gone", false } };
	static const struct domain_nic direct = { "macvtap0", true };
	struct net_counters traffic;
	uint64_t received, sent;

	net_counters_parse(list, &traffic);
	CU_ASSERT_EQUAL(traffic.n, 4);
	/* The node has received what the guest sent. */
	net_counters_of_guest(&traffic, cards, ARRAY_SIZE(cards), &received, &sent);
	CU_ASSERT_EQUAL(received, 5030);
	CU_ASSERT_EQUAL(sent, 1020);
	net_counters_of_guest(&traffic, &direct, 1, &received, &sent);
	CU_ASSERT_EQUAL(received, UINT64_MAX);
	CU_ASSERT_EQUAL(sent, 3);
	net_counters_free(&traffic);
	net_counters_of_guest(&traffic, cards, ARRAY_SIZE(cards), &received, &sent);
	CU_ASSERT_EQUAL(received + sent, 0);
}

static void test_node(void)
{
	struct net_counters traffic;
	uint64_t received = 1, sent = 1;

	/* There is one interface at least, and it is no device. */
	net_counters_read(&traffic);
	CU_ASSERT(traffic.n >= 1);
	net_counters_free(&traffic);
	net_counters_parse(" lo: 77 9 0 0 0 0 0 0 77 9 0 0 0 0 0 0\n", &traffic);
	net_counters_of_node(&traffic, &received, &sent);
	CU_ASSERT_EQUAL(received + sent, 0);
	net_counters_free(&traffic);
}

UNIT_MAIN("agents/vm/net_counters", { "guest", test_guest }, { "node", test_node })
