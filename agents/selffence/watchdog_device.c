/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/selffence/watchdog_device.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define DEVICE "/dev/watchdog"

static bool says_yes(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	char answer = '0';
	bool yes = fd >= 0 && read(fd, &answer, 1) == 1 && (answer == '1' || answer == 'Y');

	if (fd >= 0)
		close(fd);
	return yes;
}

/*
 * Known before it is opened, which would start it for ever. Older kernels do not tell, nor does
 * ipmi_watchdog there.
 */
static bool runs_for_ever(void)
{
	return says_yes("/sys/class/watchdog/watchdog0/nowayout") ||
	       says_yes("/sys/module/ipmi_watchdog/parameters/nowayout");
}

/*
 * ipmi_watchdog names no options at all, and takes the letter that switches it off all the same
 * (drivers/char/ipmi/ipmi_watchdog.c).
 */
bool watchdog_goes_on(uint32_t options, const char *identity)
{
	return (options & WDIOF_MAGICCLOSE) || strncmp(identity, "IPMI", sizeof("IPMI")) == 0;
}

static int watchdog_open_fail(int fd, int error, struct watchdog_facts *facts)
{
	if (fd >= 0)
		watchdog_device_close(fd);
	facts->timeout_ms = 0;
	return error;
}

int watchdog_device_open(uint32_t timeout_s, struct watchdog_facts *ret)
{
	struct watchdog_info info = { 0 };
	int wanted = (int)timeout_s, got = 0, fd;

	*ret = (struct watchdog_facts){ 0 };
	if (runs_for_ever()) {
		snprintf(ret->why, sizeof(ret->why), DEVICE " could never be disabled again: load "
							    "its module with nowayout=0");
		return -EPERM;
	}
	fd = open(DEVICE, O_WRONLY | O_CLOEXEC);
	if (fd < 0) {
		int error = errno;

		snprintf(ret->why, sizeof(ret->why), DEVICE ": %s; %s", strerror(error),
			 error == EBUSY ? "it is in use by systemd (RuntimeWatchdogSec=) or a "
					  "watchdog daemon, but clusterd needs exclusive use"
					: "load the kernel module for the machine's watchdog, or "
					  "softdog");
		return -error;
	}
	if (ioctl(fd, WDIOC_GETSUPPORT, &info) < 0 ||
	    !watchdog_goes_on(info.options, (const char *)info.identity)) {
		snprintf(ret->why, sizeof(ret->why), DEVICE " is disabled when the process that "
							    "feeds it dies, so it gives no "
							    "protection: use another watchdog, or "
							    "softdog");
		return watchdog_open_fail(fd, -EOPNOTSUPP, ret);
	}
	snprintf(ret->device, sizeof(ret->device), "%.32s", (const char *)info.identity);
	if (ioctl(fd, WDIOC_SETTIMEOUT, &wanted) < 0 || ioctl(fd, WDIOC_GETTIMEOUT, &got) < 0 ||
	    got != (int)timeout_s) {
		snprintf(ret->why, sizeof(ret->why),
			 "%s in " DEVICE " does not accept a timeout of %u s: use another "
			 "watchdog, or softdog", ret->device, (unsigned)timeout_s);
		return watchdog_open_fail(fd, -ERANGE, ret);
	}
	ret->timeout_ms = timeout_s * 1000;
	ret->weak = strcmp(ret->device, "Software Watchdog") == 0;
	watchdog_device_feed(fd);
	return fd;
}

void watchdog_device_feed(int fd)
{
	/* Any byte but 'V'. A failed write is repeated soon. */
	if (write(fd, "", 1) < 0)
		return;
}

void watchdog_device_close(int fd)
{
	if (write(fd, "V", 1) < 0)
		fprintf(stderr, "watchdog cannot-be-switched-off errno=%d\n", errno);
	close(fd);
}
