/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the limit on the daemon's time that clients may use. */
#include "clusterd/control/rate_limit.h"

#include "tests/unit/unit.h"

/* They ask all the time for pages of 40 ms: after the burst they get a quarter of it. */
static void test_share(void)
{
	enum { SECONDS = 20, PAGE_US = 40000 };
	struct rate_limit turns = { 0 };
	uint64_t now_us = 12345678, begun_us = now_us, used_us = 0;

	while (now_us < begun_us + SECONDS * UINT64_C(1000000)) {
		uint64_t wait_us = rate_limit_wait_us(&turns, now_us);

		if (wait_us) {
			now_us += wait_us;
			CU_ASSERT_EQUAL(rate_limit_wait_us(&turns, now_us), 0);
		}
		now_us += PAGE_US;
		used_us += PAGE_US;
		rate_limit_took(&turns, now_us, PAGE_US);
	}
	CU_ASSERT(used_us < SECONDS * 1000000 / TURNS_SHARE + 4 * PAGE_US);
	CU_ASSERT(used_us > SECONDS * 1000000 / TURNS_SHARE - 4 * PAGE_US);
}

/* A client that asks only now and then never waits. */
static void test_burst(void)
{
	struct rate_limit turns = { 0 };
	uint64_t now_us = 1;

	for (int i = 0; i < 100; i++) {
		CU_ASSERT_EQUAL(rate_limit_wait_us(&turns, now_us), 0);
		rate_limit_took(&turns, now_us, TURNS_BURST_US);
		now_us += TURNS_SHARE * TURNS_BURST_US;
	}
}

UNIT_MAIN("clusterd/control/rate_limit", { "share", test_share }, { "burst", test_burst })
