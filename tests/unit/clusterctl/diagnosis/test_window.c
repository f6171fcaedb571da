/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the window of time of a report. */
#include "clusterctl/diagnosis/window.h"

#include <stdlib.h>
#include <time.h>

#include "tests/unit/unit.h"

#define NOON_MS UINT64_C(1798542000000) /* 2026-12-29 12:00, one hour east of UTC */
#define MINUTE_MS UINT64_C(60000)

static uint64_t parsed(const char *text)
{
	uint64_t ms = 1;

	return window_parse_time(text, NOON_MS, &ms) ? ms : 1;
}

static void test_times(void)
{
	setenv("TZ", "CET-1", 1);
	tzset();
	CU_ASSERT_EQUAL(parsed("30m"), NOON_MS - 30 * MINUTE_MS);
	CU_ASSERT_EQUAL(parsed("11:15"), NOON_MS - 45 * MINUTE_MS);
	CU_ASSERT_EQUAL(parsed("2026-12-29 11:59:30"), NOON_MS - 30000);
	CU_ASSERT_EQUAL(parsed("2026-12-29"), NOON_MS - 720 * MINUTE_MS);
	CU_ASSERT_EQUAL(parsed("36500d"), 0);
	CU_ASSERT_EQUAL(parsed("2026-02-30"), 1);
	CU_ASSERT_EQUAL(parsed("30"), 1);
	CU_ASSERT_EQUAL(parsed("11:15 sharp"), 1);
	CU_ASSERT_EQUAL(parsed(""), 1);
}

static void test_incident(void)
{
	const uint64_t lost_ms = NOON_MS - 60 * MINUTE_MS;
	json_t *incident = json_pack("{s:I,s:b,s:i,s:[{s:i}]}", "lost_ms", (json_int_t)lost_ms,
				     "over", true, "end_ms", 5000, "vms", "up_ms", 9000);
	struct window window = window_of_incident(incident, NOON_MS);

	CU_ASSERT_EQUAL(window.since_ms, lost_ms - 10 * MINUTE_MS);
	CU_ASSERT_EQUAL(window.until_ms, lost_ms + 9000 + 10 * MINUTE_MS);
	CU_ASSERT_EQUAL(window_of_incident(incident, lost_ms + 20000).until_ms, lost_ms + 20000);
	json_object_set_new(incident, "over", json_false());
	CU_ASSERT_EQUAL(window_of_incident(incident, NOON_MS).until_ms, NOON_MS);
	json_decref(incident);
}

UNIT_MAIN("clusterctl/diagnosis/window", { "times", test_times }, { "incident", test_incident })
