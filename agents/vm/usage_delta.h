/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The usage since the last report, from readings of proc_usage.h in between. */
#ifndef AGENTS_VM_USAGE_DELTA_H
#define AGENTS_VM_USAGE_DELTA_H

#include <stdbool.h>

#include "agents/vm/proc_usage.h"

/* All 0: it is empty. The first reading and the one before a report must be whole. */
struct usage_delta {
	struct usage first, last;
	uint64_t first_ms, last_ms;
	uint32_t peak; /* thousandths of a processor, between two readings */
	/* A node's readings in a row with strain (wire/strain.h): now, and one reading ago. */
	uint32_t strained, strained_before;
};

/* If less was counted than before, it is another life: the tally is empty, and begins anew. */
void usage_delta_add(struct usage_delta *delta, const struct usage *usage, uint64_t now_ms);
/* There are two readings at least. */
bool usage_delta_is_known(const struct usage_delta *delta);
/* Has a node's strain just begun or ended, so that the report should not wait for its time? */
bool usage_delta_is_urgent(const struct usage_delta *delta);
/* From now on counts what comes. */
void usage_delta_begin(struct usage_delta *delta);

/*
 * A counter's increase per millisecond; for microseconds that is thousandths. The peak is never
 * below what usage_delta_rate() gives for the whole time.
 */
uint32_t usage_delta_rate(const struct usage_delta *delta, uint64_t first, uint64_t last);

#endif
