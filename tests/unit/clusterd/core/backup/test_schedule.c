/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when backups are due, also across summer time and a clock that is set back. */
#include "clusterd/core/backup/schedule.h"

#include <errno.h>

#include "clusterd/core/backup/backup.h"
#include "tests/unit/unit.h"

#define HOUR (60 * (uint64_t)MINUTE_MS)
#define DAY (24 * HOUR)
#define MONDAY UINT64_C(1797811200000)	/* 2026-12-21, 00:00 UTC */

static struct schedule parsed(const char *text)
{
	struct schedule schedule = { 0 };

	CU_ASSERT_EQUAL(schedule_parse(text, &schedule), 0);
	return schedule;
}

static void test_parse(void)
{
	static const char *const bad[] = {
		"",           "2",          "25:00",        "24:00",        "02:60",
		"02:0",       "002:00",     "02:00 ",       " 02:00",       "02:00:00",
		"sun",        "sun ",       "sun  03:00",   "sunday 03:00", "mon- 03:00",
		"mon, 03:00", "-fri 03:00", "feb 30 02:00", "0 2 * * *",    "every",
		"every ",     "every 0m",   "every 90s",    "every 745h",
	};
	struct schedule schedule;

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		CU_ASSERT_EQUAL(schedule_parse(bad[i], &schedule), -EINVAL);
	CU_ASSERT_EQUAL(parsed("2:05").minute, 125);
	CU_ASSERT_EQUAL(parsed("23:59").days, 0x7F);
	CU_ASSERT_EQUAL(parsed("Mon-wed,sat 00:00").days, 0x27);
	CU_ASSERT_EQUAL(parsed("sat-mon 00:00").days, 0x61);
	CU_ASSERT_EQUAL(parsed("every 4h").every_minutes, 240);
}

static void test_moments(void)
{
	struct schedule night = parsed("02:00"), sunday = parsed("sun 23:30");
	struct schedule often = parsed("every 4h"), weekdays = parsed("mon-fri 01:00");

	CU_ASSERT_EQUAL(schedule_last_ms(&night, MONDAY + 2 * HOUR, 0), MONDAY + 2 * HOUR);
	CU_ASSERT_EQUAL(schedule_last_ms(&night, MONDAY + 2 * HOUR - 1, 0), MONDAY - 22 * HOUR);
	CU_ASSERT_EQUAL(schedule_last_ms(&night, MONDAY + 2 * HOUR, 3600), MONDAY + HOUR);
	CU_ASSERT_EQUAL(schedule_last_ms(&sunday, MONDAY + DAY, -5 * 3600), MONDAY + 9 * HOUR / 2);
	CU_ASSERT_EQUAL(schedule_last_ms(&often, MONDAY + 7 * HOUR, 3600), MONDAY + 4 * HOUR);
	CU_ASSERT_EQUAL(schedule_last_ms(&sunday, 0, -5 * 3600), 0);
	CU_ASSERT_EQUAL(schedule_gap_ms(&night), DAY);
	CU_ASSERT_EQUAL(schedule_gap_ms(&sunday), 7 * DAY);
	CU_ASSERT_EQUAL(schedule_gap_ms(&weekdays), 3 * DAY);
}

/* Goes through the minutes as a leader does, and counts the jobs. */
static unsigned jobs_between(Wire__Vm *vm, uint64_t from_ms, uint64_t to_ms, int32_t offset_s)
{
	unsigned jobs = 0;

	for (uint64_t now_ms = from_ms; now_ms < to_ms; now_ms += MINUTE_MS) {
		uint64_t due_ms = backup_due_ms(vm, now_ms, offset_s);

		jobs += due_ms != 0;
		vm->backup->served_ms = due_ms ? due_ms : vm->backup->served_ms;
	}
	return jobs;
}

static void test_clocks(void)
{
	Wire__VmBackup backup = WIRE__VM_BACKUP__INIT;
	Wire__Vm vm = WIRE__VM__INIT;

	vm.backup = &backup;
	backup.schedule = (char *)"02:30";
	backup.since_ms = MONDAY - 12 * HOUR;
	CU_ASSERT_EQUAL(jobs_between(&vm, backup.since_ms, MONDAY, 7200), 0);
	/* Summer time ends at 01:00 UTC, and 02:30 comes twice; a day later it is skipped. */
	CU_ASSERT_EQUAL(jobs_between(&vm, MONDAY, MONDAY + HOUR, 7200), 1);
	CU_ASSERT_EQUAL(jobs_between(&vm, MONDAY + HOUR, MONDAY + DAY + HOUR, 3600), 0);
	CU_ASSERT_EQUAL(jobs_between(&vm, MONDAY + DAY + HOUR, MONDAY + 2 * DAY, 7200), 1);
	/* Nights that were missed are made up for once. */
	CU_ASSERT_EQUAL(jobs_between(&vm, MONDAY + 9 * DAY + 9 * HOUR, MONDAY + 10 * DAY, 7200), 1);
	/* Back by some minutes, and by a year. */
	CU_ASSERT_EQUAL(jobs_between(&vm, MONDAY + 9 * DAY, MONDAY + 10 * DAY, 7200), 0);
	CU_ASSERT_EQUAL(jobs_between(&vm, MONDAY - 365 * DAY, MONDAY - 363 * DAY, 7200), 3);
}

UNIT_MAIN("clusterd/core/backup/schedule", { "parse", test_parse }, { "moments", test_moments },
	  { "clocks", test_clocks })
