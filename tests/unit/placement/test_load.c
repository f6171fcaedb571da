/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the averages and peaks of measured load. */
#include "placement/load.h"
#include "tests/unit/unit.h"

enum { MINUTE = 60 * 1000 };

/* One report a minute, from then on. Returns when the next one would come. */
static uint64_t does(struct load *load, uint32_t cpu, uint32_t minutes, uint64_t from_ms)
{
	for (uint32_t i = 0; i < minutes; i++, from_ms += MINUTE)
		load_add(load, &(struct load_report){ cpu, 2 * cpu, cpu / 10 }, LOAD_WINDOW_MS,
			 from_ms);
	return from_ms;
}

static void test_while(void)
{
	struct load load = { 0 };
	uint64_t now;

	CU_ASSERT(load_lately(&load).cpu == 0 && load_least(&load, 1).cpu == 0);
	now = does(&load, 900, 1, MINUTE);
	CU_ASSERT(load_lately(&load).cpu == 900 && load_least(&load, 1).cpu == 0);
	now = does(&load, 900, 10, now);
	CU_ASSERT(load_least(&load, 2).cpu == 900 && load_least(&load, LOAD_WINDOWS).cpu == 0);
	does(&load, 900, 5, now);
	CU_ASSERT_EQUAL(load_least(&load, LOAD_WINDOWS).cpu, 900);
	CU_ASSERT_EQUAL(load_least(&load, LOAD_WINDOWS).peak, 1800);
	CU_ASSERT_EQUAL(load_least(&load, LOAD_WINDOWS).wait, 90);
}

/* It is in one window, whatever comes before and after. */
static void test_spike(void)
{
	struct load load = { 0 };
	uint64_t now = does(&load, 100, 16, MINUTE);

	now = does(&load, 5000, 5, now);
	CU_ASSERT_EQUAL(load_least(&load, 1).cpu, 5000);
	CU_ASSERT_EQUAL(load_least(&load, 2).cpu, 100);
	CU_ASSERT_EQUAL(load_lately(&load).cpu, (5000 + 100 + 100) / 3);
	CU_ASSERT_EQUAL(load_lately(&load).peak, 10000);
	/* A forgotten sample is no peak any more; one that is not yet in a full window is. */
	now = does(&load, 100, 15, now);
	CU_ASSERT_EQUAL(load_lately(&load).peak, 200);
	does(&load, 300, 1, now);
	CU_ASSERT_EQUAL(load_lately(&load).cpu, 100);
	CU_ASSERT_EQUAL(load_lately(&load).peak, 600);
}

static void test_gap(void)
{
	struct load load = { 0 };
	uint64_t now = does(&load, 900, 16, MINUTE);

	/* One report that is late is no gap. */
	now = does(&load, 900, 1, now + MINUTE);
	CU_ASSERT_EQUAL(load_least(&load, LOAD_WINDOWS).cpu, 900);
	CU_ASSERT(load_is_known(&load, LOAD_WINDOW_MS, now));
	now += LOAD_WINDOW_MS / 2;
	CU_ASSERT(!load_is_known(&load, LOAD_WINDOW_MS, now));
	does(&load, 800, 1, now);
	CU_ASSERT(load_least(&load, 1).cpu == 0 && load_lately(&load).cpu == 800);
	/* Nor is anything known by a clock that was another one. */
	CU_ASSERT(!load_is_known(&load, LOAD_WINDOW_MS, MINUTE));
}

UNIT_MAIN("placement/load", { "while", test_while }, { "spike", test_spike }, { "gap", test_gap })
