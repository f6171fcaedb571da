/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests numbering the periods for which a disk is this machine's. */
#include "clusterd/disk_history.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/unit/unit.h"

static void test_history(void)
{
	char dir[] = "/tmp/clusterd-test-tenure-XXXXXX", path[100];
	uint64_t first, second, third;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(dir));
	first = disk_history_of(dir, 11);
	CU_ASSERT_EQUAL(disk_history_of(dir, 11), first);
	second = disk_history_of(dir, 12);
	CU_ASSERT_NOT_EQUAL(second, first);
	CU_ASSERT_EQUAL(disk_history_of(dir, 12), second);
	/* The old one is back: it was not there all the time. */
	third = disk_history_of(dir, 11);
	CU_ASSERT_NOT_EQUAL(third, first);
	CU_ASSERT_EQUAL(disk_history_of(dir, 11), third);
	/* A torn file counts as none. */
	snprintf(path, sizeof(path), "%s/tenure", dir);
	CU_ASSERT_EQUAL(truncate(path, 9), 0);
	CU_ASSERT_NOT_EQUAL(disk_history_of(dir, 11), third);
	CU_ASSERT_EQUAL(unlink(path), 0);
	CU_ASSERT_EQUAL(rmdir(dir), 0);
	/* Nor does what cannot be noted. */
	CU_ASSERT_NOT_EQUAL(disk_history_of(dir, 11), disk_history_of(dir, 11));
}

UNIT_MAIN("clusterd/disk_history", { "history", test_history })
