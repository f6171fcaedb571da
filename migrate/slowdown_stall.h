/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MIGRATE_SLOWDOWN_STALL_H
#define MIGRATE_SLOWDOWN_STALL_H

/* The upper limit and the stalls of a slowdown (slowdown.h), which the daemon needs, too. */

#include <stdint.h>

enum { SLOWDOWN_PERCENT_MAX = 99, SLOWDOWN_SLICE_MS = 10 };

/* How long each vCPU stands still at a time, rounded up. */
static inline uint64_t slowdown_stall_ms(uint32_t percent)
{
	uint32_t runs = percent < SLOWDOWN_PERCENT_MAX ? 100 - percent : 1;

	return (SLOWDOWN_SLICE_MS * (100 - runs) + runs - 1) / runs;
}

#endif
