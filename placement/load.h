/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_LOAD_H
#define PLACEMENT_LOAD_H

/*
 * The recent load of a node or a VM: windows of some minutes, the one that is being filled and the
 * last full ones. A node that was busy in each of them has been so for a while; a spike is in one.
 *
 * Reports may come at any rate, but at least three in a window. If none has come for half a window,
 * the old ones are void, and the next one begins again. So does `*load = (struct load){ 0 }`, the
 * initial state.
 */

#include <stdbool.h>
#include <stdint.h>

enum { LOAD_WINDOWS = 3, LOAD_WINDOW_MS = 5 * 60 * 1000 };	/* the usual length */

/* Since the report before. */
struct load_report {
	uint32_t cpu, peak;		/* thousandths of a processor: on average, and the most */
	uint32_t wait;			/* thousandths of the time for which virtual CPUs that … */
					/* … wanted to run had to wait; of a node: its pressure */
};

/* The CPU load to expect in a window: in thousandths of a processor, and in their square. */
struct load_forecast {
	int64_t mean, variance;
};

struct load {
	uint64_t begun_ms, last_ms;	/* of the window that is being filled; of the last report */
	uint64_t cpu, wait;		/* sums over its … */
	uint32_t reports, peak;
	uint32_t full_n;
	struct load_report full[LOAD_WINDOWS];	/* the latest first */
	struct load_forecast usual;
	uint32_t usual_n;		/* the windows that it is based on */
};

/* now_ms: by any clock that is never set, always the same one. */
void load_add(struct load *load, const struct load_report *report, uint32_t window_ms,
	      uint64_t now_ms);

/* Is what it says still true: has a report come in the last half of a window? */
bool load_is_known(const struct load *load, uint32_t window_ms, uint64_t now_ms);

/*
 * The least that it used in each of the last n full windows, n <= LOAD_WINDOWS: the lowest of their
 * averages and of their peaks. All 0 while there are not so many. "Above x for a while" is
 * `load_least(load, LOAD_WINDOWS).cpu > x`.
 */
struct load_report load_least(const struct load *load, unsigned n);

/* Over all that it holds: the averages, and the highest peak. All 0: nothing yet. */
struct load_report load_lately(const struct load *load);

struct load_forecast load_forecast(const struct load *load);
/* Starts the forecast from stored history. Does nothing once the reports know better. */
void load_seed(struct load *load, uint32_t mean, uint64_t variance);

#endif
