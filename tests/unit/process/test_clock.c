/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the clock and its deadlines. */
#include "process/clock.h"

#include <limits.h>

#include "tests/unit/unit.h"

static void test_goes_on(void)
{
	uint64_t before_ms = clock_ms(), before_us = clock_us();

	clock_sleep(20);
	CU_ASSERT(clock_us() >= before_us + 20000);
	CU_ASSERT(clock_ms() >= before_ms + 20);
	CU_ASSERT(clock_wall_ms() / 1000 >= (uint64_t)time(NULL) - 10);
}

static void test_until(void)
{
	int left_ms = clock_until(clock_ms() + 60000);

	CU_ASSERT(left_ms > 0 && left_ms <= 60000);
	CU_ASSERT_EQUAL(clock_until(0), 0);
	CU_ASSERT_EQUAL(clock_until(UINT64_MAX), INT_MAX);
}

static void test_deadline(void)
{
	struct timespec now, end;

	clock_gettime(CLOCK_MONOTONIC, &now);
	for (uint64_t ms = 0; ms < 3000; ms += 333) {
		end = clock_deadline(ms);
		CU_ASSERT(end.tv_nsec >= 0 && end.tv_nsec < 1000000000);
		CU_ASSERT((end.tv_sec - now.tv_sec) * 1000 +
				  (end.tv_nsec - now.tv_nsec) / 1000000 >=
			  (long)ms);
	}
}

UNIT_MAIN("process/clock", { "goes on", test_goes_on }, { "until", test_until },
	  { "deadline", test_deadline })
