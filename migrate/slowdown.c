/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/slowdown.h"

enum { LEAST_PERCENT = 20, UNMEASURED_PERCENT = 50 };
/* A pass copies what the one before has left, so a new slowdown shows only in the next but one. */
enum { PASSES_TO_SHOW = 3 };

/* Each pass is to leave half as much as the one before, which is also where QEMU stops adding. */
uint32_t slowdown_needed(const struct forecast_input *input, struct slowdown_limit limit)
{
	uint64_t percent = UNMEASURED_PERCENT;

	if (input->dirtied_n && input->dirtied[0].bytes && input->bandwidth) {
		uint64_t rate = input->dirtied[0].bytes * 1000 / input->dirtied[0].ms;
		uint64_t kept = input->bandwidth * 50 / (rate ?: 1);

		percent = kept < 100 - LEAST_PERCENT ? 100 - kept : LEAST_PERCENT;
	}
	return percent < limit.percent ? (uint32_t)percent : limit.percent;
}

bool slowdown_foresee(const struct forecast_input *input, const struct forecast *plain,
		      struct slowdown_limit limit, struct slowdown_forecast *ret)
{
	struct forecast_input slow = *input;
	uint64_t per_ms = input->bandwidth / 1000 + 1;

	if (!limit.percent)
		return false;
	ret->percent = slowdown_needed(input, limit);
	for (size_t i = 0; i < slow.dirtied_n; i++)
		slow.dirtied[i].ms = slow.dirtied[i].ms * 100 / (100 - ret->percent);
	if (plain->pause_ms * per_ms < slow.memory)
		slow.memory = plain->pause_ms * per_ms;
	slow.total_ms = limit.ms;
	forecast(&slow, &ret->course);
	ret->ms = ret->course.copy_ms;
	/* Two passes come before QEMU begins. */
	ret->course.copy_ms += (input->memory + slow.memory) / per_ms;
	if (input->total_ms && ret->course.copy_ms > input->total_ms)
		return false;
	return ret->course.verdict == FORECAST_GOOD || ret->course.verdict == FORECAST_LONGER_PAUSE;
}

void slowdown_note(struct slowdown *slowdown, uint64_t now_ms, uint32_t percent, bool is_new_pass)
{
	if (percent && !slowdown->percent)
		slowdown->since_ms = now_ms;
	if (percent > slowdown->percent) {
		slowdown->percent = percent;
		slowdown->passes = 0;
	}
	slowdown->passes += is_new_pass;
}

uint64_t slowdown_lasted_ms(const struct slowdown *slowdown, uint64_t now_ms)
{
	return slowdown->percent ? now_ms - slowdown->since_ms : 0;
}

bool slowdown_is_exhausted(const struct slowdown *slowdown, struct slowdown_limit limit)
{
	return slowdown->percent >= limit.percent && slowdown->passes >= PASSES_TO_SHOW;
}
