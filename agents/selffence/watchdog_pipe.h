/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The orders of clusterd-beat to clusterd-watchdog, which keeps it running and feeds the machine's
 * watchdog for as long as ordered. Both are of one build, also when another one was installed since
 * they began, so these are plain structs, a packet each, on a socket that is the child's descriptor
 * 3.
 */
#ifndef AGENTS_SELFFENCE_WATCHDOG_PIPE_H
#define AGENTS_SELFFENCE_WATCHDOG_PIPE_H

#include <stdint.h>

#include "agents/selffence/watchdog_device.h"

enum {
	WATCHDOG_FD = 3,
	WATCHDOG_TIMEOUT_S = 5,
	WATCHDOG_FEED_MS = 500,
	WATCHDOG_EXIT_DONE = 0,		/* of the child: it was told to end, and may be missing */
};

/* The wanted state. Each order is answered by struct watchdog_facts. */
struct watchdog_order {
	uint64_t until_ms;		/* CLOCK_BOOTTIME: fed before then */
	uint32_t timeout_s;		/* 0: switched off */
	uint32_t is_trial;		/* the facts are told, and the device stays as it was */
};

#endif
