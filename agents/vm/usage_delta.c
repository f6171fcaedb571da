/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/usage_delta.h"

static uint32_t counter_rate(uint64_t first, uint64_t last, uint64_t first_ms, uint64_t last_ms)
{
	uint64_t rate = last > first && last_ms > first_ms ? (last - first) / (last_ms - first_ms)
							   : 0;

	return rate < UINT32_MAX ? (uint32_t)rate : UINT32_MAX;
}

void usage_delta_add(struct usage_delta *tally, const struct usage *usage, uint64_t now_ms)
{
	uint32_t now = counter_rate(tally->last.cpu_us, usage->cpu_us, tally->last_ms, now_ms);

	if (usage->cpu_us < tally->last.cpu_us) {
		*tally = (struct usage_delta){ 0 };
		return;
	}
	if (!tally->first_ms)
		*tally = (struct usage_delta){ .first = *usage, .first_ms = now_ms };
	else if (now > tally->peak)
		tally->peak = now;
	tally->last = *usage;
	tally->last_ms = now_ms;
}

bool usage_delta_is_known(const struct usage_delta *tally)
{
	return tally->last_ms > tally->first_ms;
}

void usage_delta_begin(struct usage_delta *tally)
{
	tally->first = tally->last;
	tally->first_ms = tally->last_ms;
	tally->peak = 0;
}

uint32_t usage_delta_rate(const struct usage_delta *tally, uint64_t first, uint64_t last)
{
	return counter_rate(first, last, tally->first_ms, tally->last_ms);
}
