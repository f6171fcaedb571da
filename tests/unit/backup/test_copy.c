/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the rests of a copy. tests/unit/agents/backup has the copies themselves. */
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

UNIT_MAIN("backup/copy", { "rest", test_rest })
