/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the watch over a save. This process stands for QEMU. */
#include <fcntl.h>
#include <stdatomic.h>
#include <unistd.h>

#include "agents/vm/save_watch.h"
#include "process/clock.h"
#include "tests/unit/unit.h"

enum { STALL_MS = 500, LIMIT_MS = 30000 };

static void count_stall(void *context)
{
	atomic_fetch_add((atomic_int *)context, 1);
}

/* Writes that many bytes every 5 ms, for that time or until the watch has told. */
static void write_until(size_t bytes, uint64_t for_ms, atomic_int *stalls)
{
	static char zeros[1 << 20];
	int fd = open("/dev/null", O_WRONLY | O_CLOEXEC);

	for (uint64_t end_ms = clock_ms() + for_ms; clock_ms() < end_ms && !atomic_load(stalls);) {
		CU_ASSERT_EQUAL(write(fd, zeros, bytes), (ssize_t)bytes);
		clock_sleep(5);
	}
	close(fd);
}

static void test_stall(void)
{
	atomic_int stalls = 0;
	struct save_watch *watch = save_watch_begin(getpid(), STALL_MS, count_stall, &stalls);

	write_until(1 << 20, 3 * STALL_MS, &stalls);
	CU_ASSERT_EQUAL(atomic_load(&stalls), 0);
	write_until(8, LIMIT_MS, &stalls);
	save_watch_end(watch);
	CU_ASSERT_EQUAL(atomic_load(&stalls), 1);
}

static void test_end(void)
{
	atomic_int stalls = 0;
	uint64_t begun_ms = clock_ms();

	save_watch_end(save_watch_begin(getpid(), 100 * LIMIT_MS, count_stall, &stalls));
	CU_ASSERT(clock_ms() < begun_ms + LIMIT_MS);
	/* No process has this id. */
	save_watch_end(save_watch_begin(-1, 0, count_stall, &stalls));
	CU_ASSERT_EQUAL(atomic_load(&stalls), 0);
}

UNIT_MAIN("agents/vm/save_watch", { "stall", test_stall }, { "end", test_end })
