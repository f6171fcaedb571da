/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "process/clock.h"

#include <limits.h>

#define REPLACEABLE __attribute__((weak))

static struct timespec read_clock(clockid_t clock)
{
	struct timespec now;

	clock_gettime(clock, &now);
	return now;
}

REPLACEABLE uint64_t clock_ms(void)
{
	return clock_us() / 1000;
}

REPLACEABLE uint64_t clock_us(void)
{
	struct timespec now = read_clock(CLOCK_BOOTTIME);

	return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

REPLACEABLE uint64_t clock_wall_ms(void)
{
	struct timespec now = read_clock(CLOCK_REALTIME);

	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

int clock_until(uint64_t moment_ms)
{
	uint64_t now_ms = clock_ms();

	if (moment_ms <= now_ms)
		return 0;
	return moment_ms - now_ms > INT_MAX ? INT_MAX : (int)(moment_ms - now_ms);
}

uint64_t clock_thread_ns(void)
{
	struct timespec used = read_clock(CLOCK_THREAD_CPUTIME_ID);

	return (uint64_t)used.tv_sec * 1000000000 + (uint64_t)used.tv_nsec;
}

struct timespec clock_deadline(uint64_t wait_ms)
{
	struct timespec end = read_clock(CLOCK_MONOTONIC);

	end.tv_nsec += (long)(wait_ms % 1000) * 1000000;
	end.tv_sec += (time_t)(wait_ms / 1000) + end.tv_nsec / 1000000000;
	end.tv_nsec %= 1000000000;
	return end;
}

REPLACEABLE void clock_sleep(uint64_t ms)
{
	clock_sleep_us(ms * 1000);
}

REPLACEABLE void clock_sleep_us(uint64_t us)
{
	nanosleep(&(struct timespec){ (time_t)(us / 1000000), (long)(us % 1000000 * 1000) }, NULL);
}
