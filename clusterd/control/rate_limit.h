/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_RATE_LIMIT_H
#define CLUSTERD_CONTROL_RATE_LIMIT_H

/*
 * Turns are how much of the daemon's loop all strangers together may take for their questions: a
 * burst at once, then a quarter of the time, however many they are and whatever they ask. Times
 * are in microseconds, of a clock that never goes back.
 */

#include <stdint.h>

enum { TURNS_BURST_US = 50 * 1000, TURNS_SHARE = 4 };

struct rate_limit {
	uint64_t used_us;	/* what has not been made up for yet */
	uint64_t at_us;		/* as of then */
};

/* The same for any work that may take a burst, and then one of so many parts of the time. */
void rate_limit_add(struct rate_limit *limit, uint64_t parts, uint64_t now_us, uint64_t took_us);
uint64_t rate_limit_delay_us(const struct rate_limit *limit, uint64_t parts, uint64_t burst_us,
			     uint64_t now_us);

/* A page for a stranger was made, and took so long. */
void rate_limit_took(struct rate_limit *turns, uint64_t now_us, uint64_t took_us);
/* How long they wait until the next one may be begun; 0: it may. */
uint64_t rate_limit_wait_us(const struct rate_limit *turns, uint64_t now_us);

#endif
