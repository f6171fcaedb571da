/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the forecast of a live migration's duration and downtime. */
#include "migrate/migration_forecast.h"

#include "tests/unit/unit.h"

#define MIB (UINT64_C(1) << 20)

/*
 * As it went for a guest with 196 MiB in use over 95 MiB/s, of which 122 MiB are written to at
 * different speeds; the same figures as in real migrations, within a tenth.
 */
static void test_rates(void)
{
	static const struct {
		uint64_t mib_s, copy_ms, pause_ms;
		enum forecast_verdict verdict;
	} cases[] = {
		{ 0, 2063, 0, FORECAST_GOOD },
		{ 19, 2475, 82, FORECAST_GOOD },
		{ 57, 4500, 300, FORECAST_GOOD },
		{ 143, 3400, 1540, FORECAST_PAUSE_TOO_LONG },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		uint64_t most = 122 * MIB, rate = cases[i].mib_s * MIB;
		struct forecast_input input = {
			.memory = 196 * MIB, .bandwidth = 95 * MIB,
			.dirtied = { { 1000, rate < most ? rate : most },
				     { 4000, 4 * rate < most ? 4 * rate : most } },
			.dirtied_n = 2,
			.pause_ms = 300, .blackout_ms = 1000,
		};
		struct forecast said;

		forecast(&input, &said);
		if (said.verdict != cases[i].verdict ||
		    said.copy_ms > cases[i].copy_ms * 11 / 10 ||
		    said.copy_ms < cases[i].copy_ms * 9 / 10 ||
		    said.pause_ms > cases[i].pause_ms * 11 / 10 + 20) {
			printf("%llu MiB/s: %d, %llu ms, pause %llu ms\n",
			       (unsigned long long)cases[i].mib_s, said.verdict,
			       (unsigned long long)said.copy_ms,
			       (unsigned long long)said.pause_ms);
			CU_FAIL("forecast");
		}
		/* A longer allowed downtime ends it. */
		input.blackout_ms = 2000;
		forecast(&input, &said);
		CU_ASSERT_EQUAL(said.verdict, cases[i].verdict == FORECAST_GOOD
						      ? FORECAST_GOOD : FORECAST_LONGER_PAUSE);
		input.total_ms = 1000;
		forecast(&input, &said);
		CU_ASSERT_EQUAL(said.verdict, FORECAST_TAKES_TOO_LONG);
	}
}

/* Nothing known, and more than there can be. */
static void test_extremes(void)
{
	struct forecast_input input = { .memory = UINT64_MAX, .bandwidth = 1,
					.dirtied = { { 1, UINT64_MAX } }, .dirtied_n = 1 };
	struct forecast said;

	forecast(&input, &said);
	CU_ASSERT_EQUAL(said.verdict, FORECAST_PAUSE_TOO_LONG);
	input = (struct forecast_input){ .bandwidth = 1 };
	forecast(&input, &said);
	CU_ASSERT_EQUAL(said.verdict, FORECAST_GOOD);
	CU_ASSERT_EQUAL(said.copy_ms, 0);
}

/* So much is left at the beginning of each pass, over 100 MiB/s; the verdict at the last one. */
static enum progress_verdict course(const uint64_t *mib, size_t n, uint64_t blackout_ms,
				    uint64_t *ret_pause_ms)
{
	struct migration_progress so_far = { 0 };
	uint64_t now_ms = 5000;

	for (size_t i = 0; i < n; i++) {
		enum progress_verdict verdict = migration_progress_pass(
			&so_far, now_ms, mib[i] * MIB, 100 * MIB, blackout_ms, ret_pause_ms);

		if (i + 1 == n)
			return verdict;
		CU_ASSERT_EQUAL(verdict, PROGRESS_GOES_ON);
		now_ms += mib[i] * 10;
	}
	return PROGRESS_GOES_ON;
}

static void test_progress(void)
{
	static const uint64_t falls[] = { 1000, 500, 400, 320, 250, 200, 160, 120, 90, 70, 50 };
	static const uint64_t stays[] = { 200, 130, 125 };
	static const uint64_t short_passes[] = { 200, 40, 40, 40, 38 };
	static const uint64_t burst[] = { 200000, 4, 200, 150, 60, 20, 3 };
	uint64_t pause_ms = 0;

	CU_ASSERT_EQUAL(course(falls, ARRAY_SIZE(falls), 1000, &pause_ms), PROGRESS_GOES_ON);
	CU_ASSERT_EQUAL(course(stays, ARRAY_SIZE(stays), 1000, &pause_ms), PROGRESS_HOPELESS);
	CU_ASSERT_EQUAL(pause_ms, 1500);
	CU_ASSERT_EQUAL(course(stays, ARRAY_SIZE(stays), 1500, &pause_ms), PROGRESS_NEEDS_PAUSE);
	CU_ASSERT_EQUAL(course(short_passes, ARRAY_SIZE(short_passes), 1000, &pause_ms),
			PROGRESS_NEEDS_PAUSE);
	CU_ASSERT_EQUAL(pause_ms, 456);
	CU_ASSERT_EQUAL(course(burst, ARRAY_SIZE(burst), 1000, &pause_ms), PROGRESS_GOES_ON);
}

/* The first report after throttling still shows the throttled speed. */
static void test_speed(void)
{
	struct migration_progress_speed speed = { 0 }, held = { .let_go_ms = 1000 };

	CU_ASSERT_EQUAL(migration_progress_speed(&speed, 0, 400 * MIB), 400 * MIB);
	migration_progress_speed_link(&speed);
	CU_ASSERT_EQUAL(migration_progress_speed(&speed, 50, 80 * MIB), 320 * MIB);
	migration_progress_speed_link(&speed);
	CU_ASSERT_EQUAL(speed.link, 320 * MIB);
	CU_ASSERT_EQUAL(migration_progress_speed(&speed, 100, 0), 320 * MIB);
	for (uint64_t now_ms = 1000; now_ms < 1250; now_ms += 50) {
		CU_ASSERT_EQUAL(migration_progress_speed(&held, now_ms, MIB), 0);
		migration_progress_speed_link(&held);
	}
	CU_ASSERT_EQUAL(held.link, 0);
	CU_ASSERT_EQUAL(migration_progress_speed(&held, 1250, 100 * MIB), 100 * MIB);
	migration_progress_speed_link(&held);
	CU_ASSERT_EQUAL(held.link, 100 * MIB);
	/* Later on the most counts. */
	for (unsigned look = 0; look < 10; look++)
		migration_progress_speed_link(&held);
	migration_progress_speed(&held, 2000, 20 * MIB);
	migration_progress_speed_link(&held);
	CU_ASSERT_EQUAL(held.link, 100 * MIB);
}

/* It begins short, and grows only after a longer one would have ended the move. */
static void test_pause(void)
{
	static const uint64_t grows[] = { 60, 120, 240, 300, 300 };
	struct progress_pause pause = { .most_ms = 300 }, small = { .most_ms = 10 }, none = { 0 };
	uint64_t now_ms = 1000;

	CU_ASSERT_EQUAL(migration_progress_pause_next(&small, now_ms), 10);
	CU_ASSERT_EQUAL(migration_progress_pause_next(&none, now_ms), 0);
	pause.ms = migration_progress_pause_next(&pause, now_ms);
	CU_ASSERT_EQUAL(pause.ms, 30);
	migration_progress_pause_pass(&pause, now_ms, 31 * MIB, 100 * MIB);
	migration_progress_pause_pass(&pause, now_ms, 1, 0);
	CU_ASSERT_EQUAL(migration_progress_pause_next(&pause, now_ms + 100000), 30);
	migration_progress_pause_pass(&pause, now_ms, 30 * MIB, 100 * MIB);
	CU_ASSERT_EQUAL(migration_progress_pause_next(&pause, now_ms + 199), 30);
	for (size_t i = 0; i < ARRAY_SIZE(grows); i++) {
		now_ms += 200;
		pause.ms = migration_progress_pause_next(&pause, now_ms);
		pause.since_ms = now_ms;
		CU_ASSERT_EQUAL(pause.ms, grows[i]);
	}
	/* A longer one that was found to be needed stays. */
	pause.ms = 5000;
	CU_ASSERT_EQUAL(migration_progress_pause_next(&pause, now_ms + 1000), 5000);
}

UNIT_MAIN("migrate/migration_forecast", { "rates", test_rates }, { "extremes", test_extremes },
	  { "progress", test_progress }, { "speed", test_speed }, { "pause", test_pause })
