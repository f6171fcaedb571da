/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the estimate of how long a plan's migrations take. */
#include "placement/move_time.h"
#include "tests/unit/unit.h"

#define MIB (UINT64_C(1) << 20)

static void test_one(void)
{
	CU_ASSERT_EQUAL(move_time_of(4096, 0), 0);
	CU_ASSERT_EQUAL(move_time_of(4096, 100), 0);
	/* The copy, and what goes with any. */
	CU_ASSERT_EQUAL(move_time_of(4096, 512 * MIB) - move_time_of(0, 512 * MIB), 8000);
	CU_ASSERT(move_time_of(0, 512 * MIB) > 0);
	CU_ASSERT_EQUAL(move_time_of(UINT64_C(1) << 30, UINT64_C(1) << 40) / 1000, 1025);
}

static void test_all(void)
{
	struct move_time pace = { 0 };

	CU_ASSERT_EQUAL(move_time_all(&pace), 0);
	/* One after the other out of a node, wherever they go. */
	move_time_add(&pace, 1, 2, 10000, 1);
	move_time_add(&pace, 1, 3, 5200, 1);
	CU_ASSERT_EQUAL(move_time_all(&pace), 16000);
	/* A migration with no node in common with them costs no time, until it is the longest. */
	move_time_add(&pace, 4, 5, 12000, 1);
	CU_ASSERT_EQUAL(move_time_all(&pace), 16000);
	move_time_add(&pace, 6, 5, 12000, 1);
	CU_ASSERT_EQUAL(move_time_all(&pace), 24000);
	move_time_add(&pace, 7, 8, 100000, 2);
	CU_ASSERT_EQUAL(move_time_all(&pace), 50000);
	CU_ASSERT_FALSE(pace.partly);
	move_time_add(&pace, 7, 8, 0, 1);
	CU_ASSERT(pace.partly);
	CU_ASSERT_EQUAL(move_time_all(&pace), 50000);
}

/* A long estimate is rounded: its seconds would mean nothing. */
static void test_round(void)
{
	static const struct {
		uint64_t ms, said;
	} cases[] = {
		{ 1, 1000 }, { 59001, 60000 }, { 61000, 70000 }, { 599000, 600000 },
		{ 601000, 660000 }, { 3600000, 3600000 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct move_time pace = { 0 };

		move_time_add(&pace, 1, 2, cases[i].ms, 1);
		CU_ASSERT_EQUAL(move_time_all(&pace), cases[i].said);
	}
}

UNIT_MAIN("placement/move_time", { "one", test_one }, { "all", test_all }, { "round", test_round })
