/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/runtime.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "base/cleanup.h"

/* Up to 256 bytes come whole or not at all: getrandom(2). Each request takes one. */
uint64_t runtime_random(void)
{
	static uint64_t ready[32];
	static size_t left;
	uint64_t number = 0;

	while (number == 0) {
		if (left == 0 && getrandom(ready, sizeof(ready), 0) == sizeof(ready))
			left = ARRAY_SIZE(ready);
		if (left > 0)
			number = ready[--left];
	}
	return number;
}

int32_t runtime_utc_offset_s(uint64_t wall_ms)
{
	time_t seconds = (time_t)(wall_ms / 1000);
	struct tm local;

	return localtime_r(&seconds, &local) ? (int32_t)local.tm_gmtoff : 0;
}

void runtime_uuid(char uuid[SHELL_UUID_SIZE])
{
	uint64_t a = runtime_random(), b = runtime_random();

	snprintf(uuid, SHELL_UUID_SIZE, "%08x-%04x-4%03x-%04x-%012" PRIx64, (unsigned)(a >> 32),
		 (unsigned)(a >> 16 & 0xffff), (unsigned)(a & 0xfff),
		 (unsigned)(0x8000 | (b >> 48 & 0x3fff)), b & UINT64_C(0xffffffffffff));
}

bool runtime_is_host(const char *name, const char *host)
{
	size_t len = strcspn(host, ".");

	return strcmp(name, host) == 0 || (strlen(name) == len && memcmp(name, host, len) == 0);
}

void runtime_timer_arm(const struct runtime *runtime, struct runtime_timer *timer, uint64_t in_ms,
		       void (*fire)(void *context), void *context)
{
	int32_t error;

	runtime_timer_stop(runtime, timer);
	error = qb_loop_timer_add(runtime->loop, QB_LOOP_HIGH, in_ms * 1000000, context, fire,
				  &timer->handle);
	assert(error == 0);
}

void runtime_timer_stop(const struct runtime *runtime, struct runtime_timer *timer)
{
	if (timer->handle)
		qb_loop_timer_del(runtime->loop, timer->handle);
	timer->handle = 0;
}

void runtime_timer_fired(struct runtime_timer *timer)
{
	timer->handle = 0;
}

void runtime_close_fd(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

uint64_t runtime_cpu_us(void)
{
	struct rusage used = { 0 };

	getrusage(RUSAGE_SELF, &used);
	return (uint64_t)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1000000 +
	       (uint64_t)(used.ru_utime.tv_usec + used.ru_stime.tv_usec);
}

uint64_t runtime_resident_bytes(void)
{
	FILE *file = fopen("/proc/self/statm", "re");
	unsigned long pages = 0;

	if (!file)
		return 0;
	if (fscanf(file, "%*u %lu", &pages) != 1)
		pages = 0;
	fclose(file);
	return (uint64_t)pages * (uint64_t)getpagesize();
}
