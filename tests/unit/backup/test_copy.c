/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the rests and the gaps of a copy. tests/unit/agents/backup has the copies themselves. */
#include "backup/copy.h"

#include "tests/unit/unit.h"

static void test_rest(void)
{
	CU_ASSERT_EQUAL(backup_copy_rest_us(50, 3000), 3000);
	CU_ASSERT_EQUAL(backup_copy_rest_us(10, 3000), 27000);
	CU_ASSERT_EQUAL(backup_copy_rest_us(75, 3000), 1000);
	CU_ASSERT_EQUAL(backup_copy_rest_us(100, 3000), 0);
	CU_ASSERT_EQUAL(backup_copy_rest_us(0, 3000), 0);
	/* It must stay below the shortest backup.stall_s. */
	CU_ASSERT_EQUAL(backup_copy_rest_us(10, UINT64_C(500000000)), 200000);
}

static void test_gaps(void)
{
	const uint64_t size = (UINT64_C(64) << 40) + BACKUP_CLUSTER, end = size / BACKUP_CLUSTER;
	const uint64_t marked[] = { 0, 4095, 4096, 12289, end / 2, end - 1 };
	_cleanup_(freep) uint8_t *clusters = backup_clusters_new(size);
	uint64_t from = 0;

	CU_ASSERT_EQUAL(backup_clusters_next(clusters, 1, end), end);
	for (size_t i = 0; i < ARRAY_SIZE(marked); i++)
		backup_clusters_add(clusters, marked[i] * BACKUP_CLUSTER, 1);
	for (size_t i = 0; i < ARRAY_SIZE(marked); from = marked[i++] + 1)
		CU_ASSERT_EQUAL(backup_clusters_next(clusters, from, end), marked[i]);
	CU_ASSERT_EQUAL(backup_clusters_next(clusters, 4097, 12000), 12000);
}

UNIT_MAIN("backup/copy", { "rest", test_rest }, { "gaps", test_gaps })
