/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the window of a volume's write latencies. */
#include "csv/latency.h"

#include "tests/unit/unit.h"

static void check(const struct latency_window *latency, uint32_t typical_us, uint32_t slow_us)
{
	uint32_t typical = 0, slow = 0;

	CU_ASSERT_TRUE(latency_tell(latency, &typical, &slow));
	CU_ASSERT_EQUAL(typical, typical_us);
	CU_ASSERT_EQUAL(slow, slow_us);
}

static void test_report(void)
{
	struct latency_window latency = { .n = 0 };
	uint32_t typical, slow;

	latency_add(&latency, 500000);
	for (uint32_t i = 2; i < LATENCY_WRITES_MIN; i++)
		latency_add(&latency, i);
	CU_ASSERT_FALSE(latency_tell(&latency, &typical, &slow));
	/* One of a hundred may be slow, and a second one not. */
	latency_add(&latency, LATENCY_WRITES_MIN);
	check(&latency, 51, 100);
	latency_add(&latency, 500000);
	check(&latency, 52, 500000);
}

/* Old writes no longer count. */
static void test_forgets(void)
{
	struct latency_window latency = { .n = 0 };

	for (uint32_t i = 0; i < LATENCY_WRITES; i++)
		latency_add(&latency, 9000);
	for (uint32_t i = 0; i < LATENCY_WRITES - 1; i++)
		latency_add(&latency, 7);
	check(&latency, 7, 7);
	CU_ASSERT_EQUAL(latency.n, LATENCY_WRITES);
}

/* But how many there were, and how many were late, is counted on. */
static void test_counts(void)
{
	struct latency_window latency = { .n = 0 };

	latency_add(&latency, LATENCY_LATE_US);
	for (uint32_t i = 0; i < LATENCY_WRITES; i++)
		latency_add(&latency, LATENCY_LATE_US - 1);
	CU_ASSERT_EQUAL(latency.all, LATENCY_WRITES + 1);
	CU_ASSERT_EQUAL(latency.late, 1);
}

UNIT_MAIN("csv/latency", { "report", test_report }, { "forgets", test_forgets },
	  { "counts", test_counts })
