/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_HISTORY_POINT_H
#define CLUSTERD_HISTORY_POINT_H

/*
 * A point is the average load of a node or a VM in one step of time. It has the same bytes in files
 * and in frames. Steps count from 1970, so they mean the same on all nodes and after a reboot.
 */

#include <stdint.h>

enum { HISTORY_SAMPLE_MS = 10000 };

enum history_kind {
	HISTORY_CPU,
	HISTORY_WAIT,
	HISTORY_DISK,
	HISTORY_NETWORK,
	HISTORY_MEMORY,
	HISTORY_MEMORY_WAIT,
	HISTORY_KINDS
};

/* The members are little endian; read them with the functions below. { 0 } is unknown. */
struct history_point {
	uint16_t samples;
	uint16_t averages[HISTORY_KINDS];
};

struct history_point history_point_make(const uint64_t sums[HISTORY_KINDS], uint16_t samples);
uint16_t history_point_samples(const struct history_point *point);
/* The average is exact up to 2047, and has three digits beyond that. */
uint64_t history_point_value(const struct history_point *point, enum history_kind kind);

/* A tier is one resolution. VMs are not in HISTORY_DAY. */
enum history_tier_id { HISTORY_DAY, HISTORY_WEEK, HISTORY_YEAR, HISTORY_TIERS };
enum { HISTORY_STEPS_MAX = 7 * 288 };

struct history_tier {
	const char *file;
	uint64_t step_ms;
	uint32_t steps;
};
extern const struct history_tier history_tiers[HISTORY_TIERS];

#endif
