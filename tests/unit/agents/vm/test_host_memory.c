/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests reading the host memory that is available to guests. */
#include "agents/vm/host_memory.h"

#include "tests/unit/fake_root.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

#define POOLS "sys/kernel/mm/hugepages/"

/* 64 GiB, of which 8 are in pages of 2 MiB, with 2 more for a while, and 16 in pages of 1 GiB. */
static void test_pools(void)
{
	_cleanup_(wire_freep) Wire__NodeFacts *facts = wire_new(&wire__node_facts__descriptor);
	char root[FAKE_ROOT_SIZE];

	fake_root_make(root);
	fake_root_put(root, "proc/meminfo", "MemTotal:       67108864 kB\nMemFree: 5 kB\n");
	fake_root_put(root, POOLS "hugepages-2048kB/nr_hugepages", "5120\n");
	fake_root_put(root, POOLS "hugepages-2048kB/surplus_hugepages", "1024\n");
	fake_root_put(root, POOLS "hugepages-2048kB/free_hugepages", "17\n");
	fake_root_put(root, POOLS "hugepages-1048576kB/nr_hugepages", "16\n");
	host_memory_gather(root, facts);
	CU_ASSERT_EQUAL(facts->pages_2m_mib, 8 * 1024);
	CU_ASSERT_EQUAL(facts->pages_1g_mib, 16 * 1024);
	CU_ASSERT_EQUAL(facts->memory_mib, (64 - 8 - 16) * 1024 - 65536 / 20);
	fake_root_remove(root);
}

static void test_here(void)
{
	_cleanup_(wire_freep) Wire__NodeFacts *facts = wire_new(&wire__node_facts__descriptor);

	host_memory_gather("", facts);
	CU_ASSERT(facts->memory_mib > 0);
}

UNIT_MAIN("agents/vm/host_memory", { "pools", test_pools }, { "here", test_here })
