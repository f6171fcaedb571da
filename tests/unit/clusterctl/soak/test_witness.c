/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the judgement of a writing guest's reports. */
#include "clusterctl/soak/witness.h"
#include "tests/unit/unit.h"

#define HEAR(ms, boot, found, step, wrong)                                                         \
	witness_hear(&witness, &(struct soak_report){ 1, boot, found, step, wrong }, ms)

static void test_torn_report(void)
{
	struct soak_report report = { 0x1234567, 2, 3, 4, 5, 0x1234567 + 14 }, window = { 0 };

	for (size_t i = 7; i < 2 * sizeof(report); i++)
		CU_ASSERT_EQUAL(witness_frame(&window, ((uint8_t *)&report)[i % sizeof(report)]),
				i == 2 * sizeof(report) - 1);
	CU_ASSERT_EQUAL(window.step, 4);
}

static void test_power_cut(void)
{
	for (uint32_t found = 97; found <= 101; found++) {
		struct witness witness = { 0 };

		HEAR(1000, 7, 0, 100, 0);
		/* The first reports of the next boot are missed. */
		HEAR(9000, 8, found, 120, 0);
		CU_ASSERT_EQUAL(witness.lost, found < 100 ? 100 - found : 0);
		CU_ASSERT_EQUAL(witness.silence_ms, 8000);
		CU_ASSERT(witness.boots == 2 && !witness.ran_twice);
		HEAR(9001, 7, 0, 102, 0);
		CU_ASSERT(witness.ran_twice);
	}
}

static void test_wrong_blocks(void)
{
	struct witness witness = { 0 };

	HEAR(1, 7, 0, 1, 2);
	HEAR(2, 7, 0, 2, 2);
	HEAR(3, 8, 2, 2, 1);
	CU_ASSERT(witness.lost == 3 && witness.writes == 2 && !witness.ran_twice);
}

static void test_late_or_twice(void)
{
	for (uint32_t step = 10; step <= 12; step++) {
		struct witness witness = { 0 };

		HEAR(1, 7, 0, 10, 0);
		HEAR(2, 7, 0, 12, 0);
		HEAR(3, 7, 0, step, 0);
		CU_ASSERT_EQUAL(witness.ran_twice, step != 11);
		CU_ASSERT(witness.writes == 12 && !witness.lost);
	}
}

UNIT_MAIN("clusterctl/soak/witness", { "torn report", test_torn_report },
	  { "power cut", test_power_cut }, { "wrong blocks", test_wrong_blocks },
	  { "late or twice", test_late_or_twice })
