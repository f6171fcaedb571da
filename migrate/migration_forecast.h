/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MIGRATE_MIGRATION_FORECAST_H
#define MIGRATE_MIGRATION_FORECAST_H

/*
 * How a live migration will go. Memory is copied while the guest runs, pass after pass: each copies
 * what was dirtied during the one before. It ends when what is left can be copied in a pause that
 * is short enough; with a guest that dirties its memory faster than the link carries it away, that
 * never comes by itself, and only a longer pause ends it.
 *
 * Source: Clark et al., Live Migration of Virtual Machines, NSDI 2005, for the writable working
 * set; the rest is arithmetic.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { FORECAST_POINTS = 4 };

/* So many bytes are dirtied at least once within so many ms. */
struct forecast_point {
	uint64_t ms, bytes;
};

struct forecast_input {
	uint64_t memory;		/* bytes that the guest uses */
	uint64_t bandwidth;		/* of the link, bytes a second */
	struct forecast_point dirtied[FORECAST_POINTS];	/* ascending by ms */
	size_t dirtied_n;		/* 0: not known, taken for nothing */
	uint64_t pause_ms;		/* wanted at the end */
	uint64_t blackout_ms;		/* the longest that is allowed */
	uint64_t total_ms;		/* for all of it; 0: any */
	uint64_t switch_ms;		/* that a hand-over takes here; 0: not known */
};

enum forecast_verdict {
	FORECAST_GOOD,			/* ends with the pause that is wanted */
	FORECAST_LONGER_PAUSE,		/* with a longer one that is allowed */
	FORECAST_PAUSE_TOO_LONG,	/* only with one that is not */
	FORECAST_TAKES_TOO_LONG,
};
struct forecast {
	enum forecast_verdict verdict;
	uint64_t copy_ms;		/* until the pause */
	uint64_t pause_ms;		/* that it ends with */
	uint64_t switch_ms;		/* that the hand-over adds to it */
	uint64_t working_set;		/* bytes that were seen to change; not extrapolated */
};
/* The link has some bandwidth. */
void forecast(const struct forecast_input *input, struct forecast *ret);
/* How long the guest stands still: for the last copy, and then for the hand-over. */
uint64_t forecast_standstill_ms(const struct forecast *forecast);

/*
 * While it is under way. Told at the beginning of each pass how much is left, it says when that
 * does not fall any more, and with which pause it ends then. A guest may write more for a while, so
 * it takes a second of that, and a twentieth of the time that all has taken.
 */
struct migration_progress {
	unsigned passes;
	bool has_cache;			/* XBZRLE, whose gain shows two passes later */
	uint64_t begun_ms;
	uint64_t least, least_ms;	/* that was left, and when */
};
enum progress_verdict { PROGRESS_GOES_ON, PROGRESS_NEEDS_PAUSE, PROGRESS_HOPELESS };
enum progress_verdict migration_progress_pass(struct migration_progress *progress, uint64_t now_ms,
					      uint64_t left, uint64_t bandwidth,
					      uint64_t blackout_ms, uint64_t *ret_pause_ms);

/*
 * How fast it is copied, in bytes a second; 0: not known. QEMU tells what it has reckoned lately:
 * for a while after it was slowed down on purpose its figures are still those of that time.
 */
struct migration_progress_speed {
	uint64_t let_go_ms;		/* it was slowed down until then; 0: it never was */
	uint64_t now;
	uint64_t link;			/* that the network can do: of the first pass … */
	unsigned looks;			/* … after so many looks */
};
/* At each look at what QEMU tells; gives now. */
uint64_t migration_progress_speed(struct migration_progress_speed *speed, uint64_t now_ms,
				  uint64_t told);
/* After each look in the first pass. Empty pages lower the rate, so the highest one counts. */
void migration_progress_speed_link(struct migration_progress_speed *speed);

/*
 * The pause that QEMU may make. It stops the guest as soon as the rest fits into that, be it at the
 * end of the first pass: a guest that does nothing would stand still for all of it. So it is short
 * at first. Where a longer one would have ended the move, it doubles until one has, or until it is
 * as long as it may be.
 */
struct progress_pause {
	uint64_t most_ms;		/* that any guest may be paused for */
	uint64_t ms, since_ms;		/* what QEMU may do now; 0: not told yet */
	bool near;			/* most_ms would have ended it */
};
/* At the beginning of each pass but the first: what is left then is all that there is. */
void migration_progress_pause_pass(struct progress_pause *pause, uint64_t now_ms, uint64_t left,
				   uint64_t bandwidth);
/* The right limit; ms if it is right as it is. */
uint64_t migration_progress_pause_next(const struct progress_pause *pause, uint64_t now_ms);

#endif
