/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests finding VM leases and their holders in a LUN's tables. */
#include "csv/vm_lease.h"

#include <errno.h>
#include <string.h>

#include "tests/unit/unit.h"

#define VM "0badcafe-1111-4222-8333-00000000f00d"
#define OTHER "0badcafe-1111-4222-8333-00000000f00e"

static uint8_t table[AREA_TABLE_SIZE];

/* Into that place of the table. */
static void put(size_t place, const char *vm, uint32_t node, uint64_t key)
{
	struct lun_vm_lease lease = { .node = node, .key = key, .generation = 1 };

	memcpy(lease.vm, vm, strlen(vm));
	CU_ASSERT_EQUAL(lun_area_encode_lease(&lease, table + place * AREA_LEASE_SIZE), 0);
}

static int find(uint32_t node, const uint64_t *keys, size_t n)
{
	struct lun_vm_lease found = { 0 };
	int r = vm_lease_find(table, node, VM, (struct vm_lease_keys){ keys, n }, &found);

	CU_ASSERT_STRING_EQUAL(found.vm, r == 0 ? VM : "");
	return r;
}

static void test_find(void)
{
	static const uint64_t keys[] = { 30, 31 };

	memset(table, 0, sizeof(table));
	CU_ASSERT_EQUAL(find(3, keys, 2), -ENOENT);
	put(AREA_LEASES - 1, VM, 3, 31);
	put(7, OTHER, 3, 31);
	CU_ASSERT_EQUAL(find(3, keys, 2), 0);
	/* It holds as long as its key is registered. */
	CU_ASSERT_EQUAL(find(3, keys, 1), -ENOENT);
	CU_ASSERT_EQUAL(find(3, NULL, 0), -ENOENT);
	/* An old one of the same VM does not hide the one that holds. */
	put(0, VM, 3, 29);
	CU_ASSERT_EQUAL(find(3, keys, 2), 0);
}

static void test_damaged(void)
{
	static const uint64_t keys[] = { 30 };

	memset(table, 0, sizeof(table));
	put(5, OTHER, 3, 30);
	table[5 * AREA_LEASE_SIZE + AREA_LEASE_SIZE - 1] ^= 1;
	CU_ASSERT_EQUAL(find(3, keys, 1), -ENOENT);
	put(5, VM, 3, 30);
	table[5 * AREA_LEASE_SIZE + AREA_LEASE_SIZE - 1] ^= 1;
	CU_ASSERT_EQUAL(find(3, keys, 1), -EBADMSG);
	/* Written by mistake into the table of another node. */
	put(5, VM, 4, 30);
	CU_ASSERT_EQUAL(find(3, keys, 1), -EBADMSG);
	put(6, VM, 3, 30);
	CU_ASSERT_EQUAL(find(3, keys, 1), 0);
}

static void test_rival(void)
{
	static const uint64_t keys[] = { 30, 40 };
	const struct vm_lease_keys registered = { keys, 2 };
	const struct lun_vm_lease mine = { VM, 4, 40, 2 };
	struct lun_vm_lease other;

	memset(table, 0, sizeof(table));
	put(0, VM, 3, 30);
	CU_ASSERT_EQUAL(vm_lease_find_rival(table, 3, &mine, 0, registered, &other), 0);
	CU_ASSERT_EQUAL(other.node, 3);
	/* It comes from there alive. */
	CU_ASSERT_EQUAL(vm_lease_find_rival(table, 3, &mine, 3, registered, &other), -ENOENT);
	CU_ASSERT_EQUAL(vm_lease_find_rival(table, 3, &mine, 2, registered, &other), 0);
	put(0, VM, 4, 40);
	CU_ASSERT_EQUAL(vm_lease_find_rival(table, 4, &mine, 0, registered, &other), -ENOENT);
}

static void test_places(void)
{
	size_t place = 99;

	memset(table, 0, sizeof(table));
	CU_ASSERT_EQUAL(vm_lease_place(table, VM, &place), -ENOENT);
	CU_ASSERT_EQUAL(vm_lease_free_place(table, 30, &place), 0);
	CU_ASSERT_EQUAL(place, 0);
	for (size_t i = 0; i < AREA_LEASES; i++)
		put(i, OTHER, 3, 30);
	CU_ASSERT_EQUAL(vm_lease_free_place(table, 30, &place), -ENOSPC);
	CU_ASSERT_EQUAL(place, 0);
	put(17, OTHER, 3, 29);
	CU_ASSERT_EQUAL(vm_lease_free_place(table, 30, &place), 0);
	CU_ASSERT_EQUAL(place, 17);
	put(900, VM, 3, 30);
	table[900 * AREA_LEASE_SIZE + AREA_LEASE_SIZE - 1] ^= 1;
	CU_ASSERT_EQUAL(vm_lease_place(table, VM, &place), 0);
	CU_ASSERT_EQUAL(place, 900);
}

UNIT_MAIN("csv/vm_lease", { "find", test_find }, { "damaged", test_damaged },
	  { "rival", test_rival }, { "places", test_places })
