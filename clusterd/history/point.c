/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/history/point.h"

#include <endian.h>

enum { DIGIT_BITS = 11, SHIFT_MAX = 31, MINUTE_MS = 60000 };

/* Another step or length is another file layout, and needs another file name. */
const struct history_tier history_tiers[HISTORY_TIERS] = {
	[HISTORY_DAY] = { "history.day", MINUTE_MS, 24 * 60 },
	[HISTORY_WEEK] = { "history.week", UINT64_C(5) * MINUTE_MS, HISTORY_STEPS_MAX },
	[HISTORY_YEAR] = { "history.year", UINT64_C(360) * MINUTE_MS, 366 * 4 },
};

static uint16_t pack(uint64_t value)
{
	unsigned shift = 0;

	while (value >> shift >> DIGIT_BITS)
		shift++;
	return shift > SHIFT_MAX ? UINT16_MAX : (uint16_t)(shift << DIGIT_BITS | value >> shift);
}

struct history_point history_point_make(const uint64_t sums[HISTORY_KINDS], uint16_t samples)
{
	struct history_point point = { htole16(samples) };

	for (int kind = 0; samples && kind < HISTORY_KINDS; kind++)
		point.averages[kind] = htole16(pack(sums[kind] / samples));
	return point;
}

uint16_t history_point_samples(const struct history_point *point)
{
	return le16toh(point->samples);
}

uint64_t history_point_value(const struct history_point *point, enum history_kind kind)
{
	uint64_t packed = le16toh(point->averages[kind]);

	return packed % (1 << DIGIT_BITS) << (packed >> DIGIT_BITS);
}
