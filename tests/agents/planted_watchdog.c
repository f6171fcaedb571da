/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The watchdog of a node that has none: clusterd-watchdog-planted is clusterd-watchdog, with these
 * functions in place of the device. They keep the device's state in PLACE, a directory of the node:
 *
 *	watchdog	is there while the device is open; its time is that of the last feed
 *	watchdog.fired	once that was too long ago, which is found at the next feed
 *
 * A node of namespaces cannot reset itself, so tests read these files to learn whether it would
 * have been reset.
 */
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "agents/selffence/watchdog_device.h"

#define PLACE "/run/lab"

static uint32_t timeout_s;

int __wrap_watchdog_device_open(uint32_t wanted_s, struct watchdog_facts *ret);
void __wrap_watchdog_device_feed(int fd);
void __wrap_watchdog_device_close(int fd);

void __wrap_watchdog_device_feed(int fd)
{
	struct timespec now;
	struct stat file;

	clock_gettime(CLOCK_REALTIME_COARSE, &now);
	if (fstat(fd, &file) == 0 && now.tv_sec - file.st_mtim.tv_sec > (time_t)timeout_s)
		close(open(PLACE "/watchdog.fired", O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
	futimens(fd, NULL);
}

int __wrap_watchdog_device_open(uint32_t wanted_s, struct watchdog_facts *ret)
{
	int fd = open(PLACE "/watchdog", O_WRONLY | O_CREAT | O_CLOEXEC, 0644);

	timeout_s = wanted_s;
	*ret = (struct watchdog_facts){ .timeout_ms = wanted_s * 1000, .device = "planted" };
	if (fd >= 0)
		__wrap_watchdog_device_feed(fd);
	return fd;
}

void __wrap_watchdog_device_close(int fd)
{
	close(fd);
	unlink(PLACE "/watchdog");
}
