/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which node verifies a VM's backup, and when. */
#include "clusterctl/backup/verify_due.h"

#include "tests/unit/unit.h"

#define HOUR UINT64_C(3600000)
#define DAY (24 * HOUR)
#define NOW (20000 * DAY)

static void test_who_and_when(void)
{
	static const struct {
		uint64_t verified_ms, oldest_ms;
		bool leader, other;
	} cases[] = {
		{ 0, NOW - HOUR, true, false },
		{ 0, NOW - 2 * DAY, true, true },
		{ NOW - HOUR, NOW - 30 * DAY, false, false },
		{ NOW - 6 * DAY, NOW - 30 * DAY, false, false },
		{ NOW - 7 * DAY + HOUR, NOW - 30 * DAY, true, false },
		{ NOW - 7 * DAY - 6 * HOUR, NOW - 30 * DAY, true, false },
		{ NOW - 9 * DAY, NOW - 30 * DAY, true, true },
		/* By the clocks of other nodes. */
		{ NOW + HOUR, NOW - 30 * DAY, false, false },
		{ NOW + 400 * DAY, NOW - 30 * DAY, true, true },
		{ 0, NOW + DAY, true, false },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		CU_ASSERT_EQUAL(verify_is_due(cases[i].verified_ms, cases[i].oldest_ms, NOW, true),
				cases[i].leader);
		CU_ASSERT_EQUAL(verify_is_due(cases[i].verified_ms, cases[i].oldest_ms, NOW, false),
				cases[i].other);
	}
}

UNIT_MAIN("clusterctl/backup/verify_due", { "who and when", test_who_and_when })
