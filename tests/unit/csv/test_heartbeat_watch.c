/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests detecting which heartbeats on a volume move. */
#include "csv/heartbeat_watch.h"

#include "tests/unit/unit.h"

enum { FOR_MS = 5000 };

static void look(struct heartbeat_watch *watch, uint64_t first, uint64_t last, uint64_t now_ms)
{
	uint64_t heartbeats[HEARTBEAT_NODES] = { [0] = first, [HEARTBEAT_NODES - 1] = last };

	heartbeat_watch_look(watch, heartbeats, now_ms);
}

static uint64_t moving(const struct heartbeat_watch *watch, uint64_t now_ms)
{
	uint64_t until_ms;

	return heartbeat_watch_moving(watch, FOR_MS, now_ms, &until_ms);
}

static void test_moves(void)
{
	const uint64_t last = UINT64_C(1) << (HEARTBEAT_NODES - 1);
	struct heartbeat_watch watch = { { 0 } };
	uint64_t until_ms;

	CU_ASSERT_EQUAL(heartbeat_watch_moving(&watch, FOR_MS, 0, &until_ms), 0);
	CU_ASSERT_EQUAL(until_ms, UINT64_MAX);
	/* It may have stood there for years. */
	look(&watch, 7, 9, 0);
	CU_ASSERT_EQUAL(moving(&watch, 0), 0);
	look(&watch, 8, 9, 2000);
	CU_ASSERT_EQUAL(moving(&watch, 2000), 1);
	look(&watch, 9, 5, 4000);
	CU_ASSERT_EQUAL(moving(&watch, 4000), 1 | last);
	/* One that could not be read says nothing. */
	look(&watch, 0, 6, 6000);
	look(&watch, 9, 0, 8000);
	CU_ASSERT_EQUAL(heartbeat_watch_moving(&watch, FOR_MS, 8999, &until_ms), 1 | last);
	CU_ASSERT_EQUAL(until_ms, 9000);
	CU_ASSERT_EQUAL(heartbeat_watch_moving(&watch, FOR_MS, 9000, &until_ms), last);
	CU_ASSERT_EQUAL(until_ms, 11000);
	CU_ASSERT_EQUAL(moving(&watch, 11000), 0);
	look(&watch, 10, 0, 12000);
	CU_ASSERT_EQUAL(moving(&watch, 12000), 1);
}

UNIT_MAIN("csv/heartbeat_watch", { "moves", test_moves })
