/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests by how much a busy guest is slowed down, and when that is given up. */
#include "migrate/slowdown.h"

#include "tests/unit/unit.h"

#define MIB (UINT64_C(1) << 20)

static const struct slowdown_limit usual = { 90, 300000 };

/* A guest with 8 GiB that changes 2 GiB of them, over a link of 100 MiB/s. */
static struct forecast_input guest_of(uint64_t mib_s)
{
	return (struct forecast_input){
		.memory = 8192 * MIB, .bandwidth = 100 * MIB, .pause_ms = 300, .blackout_ms = 1000,
		.dirtied = { { 1000, mib_s * MIB }, { 60000, 2048 * MIB } }, .dirtied_n = 2,
	};
}

static void test_first_step(void)
{
	static const uint32_t cases[][2] = { { 30, 20 }, { 150, 67 }, { 300, 84 }, { 600, 90 } };
	struct forecast_input input;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		input = guest_of(cases[i][0]);
		CU_ASSERT_EQUAL(slowdown_needed(&input, usual), cases[i][1]);
	}
	input.dirtied_n = 0;
	CU_ASSERT_EQUAL(slowdown_needed(&input, usual), 50);
	CU_ASSERT_EQUAL(slowdown_needed(&input, (struct slowdown_limit){ 10, 1000 }), 10);
	CU_ASSERT_EQUAL(slowdown_stall_ms(50), 10);
	CU_ASSERT_EQUAL(slowdown_stall_ms(90), 90);
	CU_ASSERT_EQUAL(slowdown_stall_ms(100), 990);
}

static bool is_enough(uint64_t mib_s, struct slowdown_limit limit, struct slowdown_forecast *ret)
{
	struct forecast_input input = guest_of(mib_s);
	struct forecast plain;

	forecast(&input, &plain);
	CU_ASSERT_EQUAL(plain.verdict, FORECAST_PAUSE_TOO_LONG);
	return slowdown_foresee(&input, &plain, limit, ret);
}

static void test_forecast(void)
{
	struct slowdown_forecast slowed;

	CU_ASSERT(is_enough(300, usual, &slowed));
	/* Each pass halves the rest, so the slow ones together copy it twice. */
	CU_ASSERT(slowed.ms > 40000 && slowed.ms < 55000);
	CU_ASSERT(slowed.course.copy_ms > slowed.ms + 100000);
	CU_ASSERT(slowed.course.pause_ms <= 300);
	CU_ASSERT_FALSE(is_enough(1200, usual, &slowed));
	CU_ASSERT_FALSE(is_enough(300, (struct slowdown_limit){ 50, 300000 }, &slowed));
	CU_ASSERT_FALSE(is_enough(300, (struct slowdown_limit){ 90, 10000 }, &slowed));
	CU_ASSERT_FALSE(is_enough(300, (struct slowdown_limit){ 0 }, &slowed));
}

static void test_under_way(void)
{
	struct slowdown slowdown = { 0 };

	for (uint64_t second = 1; second <= 5; second++)
		slowdown_note(&slowdown, second * 1000, 0, true);
	CU_ASSERT_EQUAL(slowdown_lasted_ms(&slowdown, 6000), 0);
	for (uint64_t second = 6; second <= 10; second++)
		slowdown_note(&slowdown, second * 1000, 80, true);
	CU_ASSERT_FALSE(slowdown_is_exhausted(&slowdown, usual));
	slowdown_note(&slowdown, 11000, 90, true);
	slowdown_note(&slowdown, 11500, 90, false);
	slowdown_note(&slowdown, 12000, 90, true);
	CU_ASSERT_FALSE(slowdown_is_exhausted(&slowdown, usual));
	slowdown_note(&slowdown, 13000, 90, true);
	CU_ASSERT(slowdown_is_exhausted(&slowdown, usual));
	/* QEMU names no throttle during the last copy. */
	slowdown_note(&slowdown, 14000, 0, false);
	CU_ASSERT_EQUAL(slowdown.percent, 90);
	CU_ASSERT_EQUAL(slowdown_lasted_ms(&slowdown, 14000), 8000);
}

UNIT_MAIN("migrate/slowdown", { "first step", test_first_step }, { "forecast", test_forecast },
	  { "under way", test_under_way })
