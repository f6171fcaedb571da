/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "validate/clocks.h"

#include <stdlib.h>

static int clocks_compare(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

int64_t clocks_ahead_ms(uint64_t *all_ms, size_t n, uint64_t one_ms)
{
	uint64_t low_ms, high_ms;

	qsort(all_ms, n, sizeof(*all_ms), clocks_compare);
	low_ms = all_ms[(n - 1) / 2];
	high_ms = all_ms[n / 2];
	return (int64_t)(one_ms - (one_ms > low_ms ? low_ms : high_ms));
}
