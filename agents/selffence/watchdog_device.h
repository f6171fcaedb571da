/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kernel's watchdog timer, which resets the machine when it is not fed
 * (Documentation/watchdog/watchdog-api.rst of Linux).
 */
#ifndef AGENTS_SELFFENCE_WATCHDOG_DEVICE_H
#define AGENTS_SELFFENCE_WATCHDOG_DEVICE_H

#include <stdbool.h>
#include <stdint.h>

struct watchdog_facts {
	uint32_t timeout_ms;		/* as the device has it; 0: it is not open */
	bool weak;			/* a timer of the kernel, which dies with that */
	char device[48];		/* its name for itself */
	char why[200];			/* why it is not open, for people; "": not wanted */
};

/*
 * Opens the watchdog, which must be fed from now on. Returns its descriptor; or -errno and why,
 * with the watchdog off. A device is refused if it has another timeout, cannot be switched off
 * again, or stops when its feeder dies.
 */
int watchdog_device_open(uint32_t timeout_s, struct watchdog_facts *ret);
void watchdog_device_feed(int fd);
/* Switches it off. */
void watchdog_device_close(int fd);

/* ---------------------------------------------------------------- parts, for tests */

/* Does it, by WDIOC_GETSUPPORT, run on when its feeder dies? */
bool watchdog_goes_on(uint32_t options, const char *identity);

#endif
