/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the windows of recent load, and the forecast that is made from them. */
#include "placement/load.h"
#include "tests/unit/unit.h"

#include <stdlib.h>

enum { MINUTE = 60 * 1000 };

static uint64_t now;

static void report(struct load *load, unsigned n, uint32_t ms, uint32_t cpu)
{
	while (n--)
		load_add(load, &(struct load_report){ { cpu, cpu / 10 } }, LOAD_WINDOW_MS,
			 now += ms);
}

static void test_windows(void)
{
	struct load load = { 0 };

	CU_ASSERT_EQUAL(load_average(&load, LOAD_CPU, 1), 0);
	report(&load, 14, MINUTE, 900);
	CU_ASSERT(load_average(&load, LOAD_CPU, 3) == 900 && load_least(&load, LOAD_CPU) == 0);
	report(&load, 1, MINUTE, 900);
	CU_ASSERT(load_least(&load, LOAD_CPU) == 900 && load_least(&load, LOAD_CPU_WAIT) == 90);
	/* Six quick reports weigh as much as one of a minute. */
	report(&load, 6, MINUTE / 6, 5000);
	report(&load, 4, MINUTE, 1000);
	CU_ASSERT(load_average(&load, LOAD_CPU, 1) == 1800 && load_least(&load, LOAD_CPU) == 900);
	load_forget_waits(&load);
	CU_ASSERT(load_least(&load, LOAD_CPU) == 900 && load_least(&load, LOAD_CPU_WAIT) == 0);
}

static void test_gap(void)
{
	struct load load = { 0 };

	report(&load, 15, MINUTE, 900);
	CU_ASSERT(load_is_known(&load, LOAD_WINDOW_MS, now + LOAD_WINDOW_MS / 2));
	CU_ASSERT(!load_is_known(&load, LOAD_WINDOW_MS, now - 1));
	report(&load, 1, LOAD_WINDOW_MS / 2 + 1, 800);
	CU_ASSERT(load_least(&load, LOAD_CPU) == 0 && load_average(&load, LOAD_CPU, 3) == 800);
	CU_ASSERT_EQUAL(load_forecast(&load).mean, 900);
	report(&load, 15, MINUTE, 900);
	load_add(&load, &(struct load_report){ { 900 } }, 2 * LOAD_WINDOW_MS, now + 1);
	CU_ASSERT_EQUAL(load_least(&load, LOAD_CPU), 0);
}

static void test_forecast(void)
{
	struct load noisy = { 0 }, shifted = { 0 };

	for (unsigned i = 0; i < 200; i++)
		report(&noisy, 5, MINUTE, i % 2 ? 1500 : 500);
	forecast_seed(&noisy.model, 7, 7);
	CU_ASSERT(llabs(load_forecast(&noisy).mean - 1000) < 30);
	CU_ASSERT(llabs(forecast_deviation(load_forecast(&noisy).variance) - 500) < 30);
	forecast_seed(&shifted.model, 500, 49);
	forecast_seed(&shifted.model, UINT32_MAX, UINT64_MAX);
	CU_ASSERT(load_forecast(&shifted).mean == 500 && load_forecast(&shifted).variance == 49);
	report(&shifted, 30, MINUTE, 1500);
	CU_ASSERT(load_forecast(&shifted).mean > 1250);
}

static void test_chance(void)
{
	int64_t before = 0;

	CU_ASSERT(forecast_deviation(99) == 9 && forecast_deviation(100) == 10);
	CU_ASSERT_EQUAL(forecast_deviation(INT64_MAX), 3037000499);
	for (int64_t mean = 0; mean <= 20000; mean += 50) {
		int64_t chance = forecast_chance((struct forecast){ mean, 1000000 }, 8000);

		CU_ASSERT(chance >= before);
		CU_ASSERT(mean != 7000 || chance * 100 / FORECAST_CERTAIN == 15);
		before = chance;
	}
	CU_ASSERT_EQUAL(before, FORECAST_CERTAIN);
}

UNIT_MAIN("placement/load", { "windows", test_windows }, { "gap", test_gap },
	  { "forecast", test_forecast }, { "chance", test_chance })
