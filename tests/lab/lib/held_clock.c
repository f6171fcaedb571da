/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into the lab's NFS server, which measures leases with time(). That clock stops when the
 * file $HELD_CLOCK.stop is created, and runs on from there when $HELD_CLOCK.go is created.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

static time_t time_of(const char *suffix, time_t otherwise)
{
	const char *base = getenv("HELD_CLOCK");
	char path[PATH_MAX];
	struct stat file;

	snprintf(path, sizeof(path), "%s.%s", base ? base : "", suffix);
	return base && stat(path, &file) == 0 ? file.st_mtime : otherwise;
}

time_t time(time_t *ret)
{
	struct timespec now;
	time_t held;

	clock_gettime(CLOCK_REALTIME, &now);
	held = now.tv_sec - (time_of("go", now.tv_sec) - time_of("stop", now.tv_sec));
	if (ret)
		*ret = held;
	return held;
}
