/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the choice between plain pre-copy, multifd and XBZRLE. */
#include "migrate/copy_method.h"

#include "migrate/migration_forecast.h"
#include "tests/unit/unit.h"

#define MIB (UINT64_C(1) << 20)

static void test_choice(void)
{
	static const struct {
		struct copy_means means;
		uint64_t memory_mib, stuck_mib;
		const char *name;
	} cases[] = {
		{ { 0, 0, 0, 0 }, 8192, 0, "pre-copy" },
		{ { 0, 1000, 0, 2048 * MIB }, 8192, 0, "pre-copy" },
		{ { 0, 10000, 0, 0 }, 8192, 0, "multifd over 2 channels" },
		{ { 0, 100000, 0, 0 }, 8192, 0, "multifd over 8 channels" },
		{ { 0, 100000, 0, 0 }, 512, 0, "pre-copy" },
		{ { 0, 100000, 500, 0 }, 8192, 0, "pre-copy" },
		{ { 0, 10000, 0, 0, 2000 }, 8192, 0, "multifd over 5 channels" },
		{ { 0, 10000, 0, 0, 3100 }, 8192, 0, "multifd over 4 channels" },
		{ { 0, 10000, 500, 0, 3100 }, 8192, 0, "multifd over 2 channels" },
		{ { 0, 10000, 0, 0, 11000 }, 8192, 0, "pre-copy" },
		{ { 0, 1000, 0, 0, 3100 }, 8192, 0, "pre-copy" },
		{ { 1, 100000, 0, 0 }, 8192, 0, "pre-copy" },
		{ { 3, 0, 0, 0 }, 4, 0, "multifd over 3 channels" },
		{ { 0, 1000, 0, 3000 * MIB }, 8192, 2048, "XBZRLE with a cache of 2048 MiB" },
		{ { 0, 1000, 0, 3000 * MIB }, 8192, 2049, "pre-copy" },
		{ { 0, 1000, 0, 0 }, 8192, 1, "pre-copy" },
		{ { 0, 25000, 0, 2048 * MIB }, 8192, 900, "multifd over 5 channels" },
		{ { 4, 25000, 100, 1024 * MIB }, 8192, 900, "XBZRLE with a cache of 1024 MiB" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct forecast ahead = {
			.verdict = cases[i].stuck_mib ? FORECAST_PAUSE_TOO_LONG : FORECAST_GOOD,
			.working_set = cases[i].stuck_mib ? cases[i].stuck_mib * MIB : MIB,
		};
		struct copy_method method =
			copy_method_choose(&cases[i].means, cases[i].memory_mib * MIB, &ahead);
		char name[COPY_METHOD_NAME_SIZE];

		CU_ASSERT_STRING_EQUAL(copy_method_name(name, method), cases[i].name);
		CU_ASSERT_FALSE(method.cache && method.channels);
	}
}

/* Over a pass of half a minute these samples would extrapolate to all of the memory. */
static void test_long_pass(void)
{
	struct forecast_input input = { 160 * MIB, 5 * MIB,
					{ { 1000, 12 * MIB }, { 4000, 28 * MIB } }, 2, 300, 1000 };
	struct copy_means means = { .cache_max = 40 * MIB };
	struct forecast ahead;

	forecast(&input, &ahead);
	CU_ASSERT_EQUAL(copy_method_choose(&means, input.memory, &ahead).cache, 32 * MIB);
}

static unsigned passes_until_hopeless(bool has_cache)
{
	struct migration_progress progress = { .has_cache = has_cache };
	uint64_t pause_ms;

	while (migration_progress_pass(&progress, progress.passes * UINT64_C(5000), 500 * MIB,
				       100 * MIB, 1000, &pause_ms) != PROGRESS_HOPELESS)
		;
	return progress.passes;
}

static void test_cache_gets_time(void)
{
	CU_ASSERT_EQUAL(passes_until_hopeless(false), 3);
	CU_ASSERT_EQUAL(passes_until_hopeless(true), 5);
}

UNIT_MAIN("migrate/copy_method", { "choice", test_choice }, { "long pass", test_long_pass },
	  { "cache gets time", test_cache_gets_time })
