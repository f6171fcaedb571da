/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PLACEMENT_LOAD_H
#define PLACEMENT_LOAD_H

/*
 * The recent load of a node or a VM: windows of some minutes, the one that is being filled and the
 * last full ones. A node that was busy in each of them has been so for a while; a spike is in one.
 *
 * Reports may come at any rate, but at least three in a window; each counts for the time since the
 * one before. If none has come for half a window, or its length changes, the windows are void, and
 * only the forecast remains. The initial state is all 0.
 */

#include <stdbool.h>
#include <stdint.h>

#include "placement/forecast.h"

enum { LOAD_WINDOWS = 3, LOAD_WINDOW_MS = 5 * 60 * 1000 };	/* the usual length */
enum { LOAD_REPORTS = 5 };		/* in a window, usually */

enum load_figure {
	LOAD_CPU,			/* thousandths of a processor */
	LOAD_CPU_WAIT,			/* thousandths of the time, as are the next ones */
	LOAD_MEMORY_WAIT,
	LOAD_IO_WAIT,
	LOAD_FIGURES
};

/* Averages since the report before. */
struct load_report {
	uint32_t of[LOAD_FIGURES];
};

struct load {
	uint64_t last_ms;
	struct load_report last;
	uint64_t sums[LOAD_FIGURES];	/* of the window that is being filled, times milliseconds */
	uint32_t filled_ms, window_ms;
	uint32_t full_n;
	struct load_report full[LOAD_WINDOWS];	/* the latest first */
	bool is_booting;		/* set by the caller: the forecast skips this window */
	struct forecast_model model;
};

/* now_ms: by any clock that is never set, always the same one. True: a window has become full. */
bool load_add(struct load *load, const struct load_report *report, uint32_t window_ms,
	      uint64_t now_ms);
/* For a VM that has changed its node: what it waited for there says nothing about the new one. */
void load_forget_waits(struct load *load);

/* Is what it says still true: has a report come in the last half of a window? */
bool load_is_known(const struct load *load, uint32_t window_ms, uint64_t now_ms);

/*
 * The lowest value in the last LOAD_WINDOWS full windows and in the last report; 0 while there are
 * fewer. "Above x for a while, and still" is `load_least(load, figure) > x`.
 */
uint32_t load_least(const struct load *load, enum load_figure figure);
/* The average over up to n full windows, or over the reports while no window is full. */
uint32_t load_average(const struct load *load, enum load_figure figure, unsigned n);
/* The average over some reports, none of which is much older than a window. */
uint32_t load_present(const struct load *load, enum load_figure figure, uint32_t window_ms);

struct forecast load_forecast(const struct load *load);

/* The CPU load that a VM would have if it never had to wait. wait: the average of its vCPUs. */
uint32_t load_unhindered(uint32_t cpu, uint32_t wait, uint32_t vcpus);

#endif
