/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/retention.h"

#include <errno.h>
#include <string.h>

#include "tests/unit/unit.h"

static void test_units(void)
{
	const struct retention all = { { 3, 24, 7, 4, 6, 2 } }, usual = { { 0, 0, 7, 4 } };
	struct retention got;

	CU_ASSERT_EQUAL(retention_parse("2y,24h,3,7d,4w,6m", &got), 0);
	CU_ASSERT_EQUAL(memcmp(&got, &all, sizeof(got)), 0);
	CU_ASSERT_EQUAL(retention_parse(RETENTION_DEFAULT, &got), 0);
	CU_ASSERT_EQUAL(memcmp(&got, &usual, sizeof(got)), 0);
}

static void test_refused(void)
{
	static const char *const wrong[] = { "",   "0",	 "07d",	  "d",	 "7d,",	 ",7d", "7x",
					     "7dd", "-1", "7d,3d", "1,2", "7 d", "7d, 4w" };
	struct retention got = { { 9 } };

	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
		CU_ASSERT_EQUAL(retention_parse(wrong[i], &got), -EINVAL);
	CU_ASSERT_EQUAL(retention_parse("100d,101w", &got), -ERANGE);
	CU_ASSERT_EQUAL(retention_parse("99999999999999999999999", &got), -ERANGE);
	CU_ASSERT_EQUAL(got.counts[RETENTION_LAST], 9);
	CU_ASSERT_EQUAL(retention_parse("100d,100w", &got), 0);
}

UNIT_MAIN("base/retention", { "units", test_units }, { "refused", test_refused })
