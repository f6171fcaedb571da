/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/migration_forecast.h"

#include <assert.h>

/* More passes than that come to the same. */
enum { PASSES_MAX = 50 };
/* Per cent of the computed pause, so that the pause that is set is never slightly too short. */
enum { MARGIN = 120 };
/* The remaining memory must fail to shrink for so long before it counts as stuck. */
enum { STUCK_MS = 1000 };
/* The first pause, and how long it is tried before it may be twice as long. */
enum { FIRST_PAUSE_MS = 30, LINGER_MS = 200 };
/* QEMU reckons its speed every 100 ms, and learns of another limit only between two of these. */
enum { SPEED_UPDATE_MS = 250 };
/* The very first figures are those of the buffers before the link. */
enum { FIRST_LOOKS = 10 };
/* The state of the devices, two commits, the end of the source, and the resume: a guess. */
enum { HAND_OVER_MS = 300 };

/* a * b / c without overflow, as far as the result has room. */
static uint64_t multiply_divide(uint64_t a, uint64_t b, uint64_t c)
{
	unsigned __int128 product = (unsigned __int128)a * b / c;

	return product > UINT64_MAX ? UINT64_MAX : (uint64_t)product;
}

static uint64_t copy_ms(uint64_t bytes, uint64_t bandwidth)
{
	return multiply_divide(bytes, 1000, bandwidth);
}

/* On the line through both, ms being behind them. */
static uint64_t line_extrapolate(struct forecast_point from, struct forecast_point to, uint64_t ms)
{
	uint64_t more = to.bytes > from.bytes ? to.bytes - from.bytes : 0;

	return to.bytes + multiply_divide(more, ms - to.ms, to.ms - from.ms);
}

static uint64_t smaller_of(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/*
 * The most memory that is dirtied in that time: it grows ever more slowly, for more and more of it
 * is dirtied twice. So behind each point it is below the line that leads there, and below the next.
 */
static uint64_t dirtied_in(const struct forecast_input *input, uint64_t ms)
{
	struct forecast_point from = { 0, 0 }, to = { 0, 0 };

	for (size_t i = 0; i < input->dirtied_n; i++) {
		struct forecast_point next = input->dirtied[i];

		assert(next.ms > to.ms);
		if (ms <= next.ms && i == 0)
			return smaller_of(multiply_divide(next.bytes, ms, next.ms), input->memory);
		if (ms <= next.ms)
			return smaller_of(smaller_of(line_extrapolate(from, to, ms), next.bytes),
					  input->memory);
		from = to;
		to = next;
	}
	return to.ms ? smaller_of(line_extrapolate(from, to, ms), input->memory) : 0;
}

void forecast(const struct forecast_input *input, struct forecast *ret)
{
	uint64_t left = input->memory, pause_ms = 0;

	*ret = (struct forecast){ .verdict = FORECAST_GOOD,
				  .switch_ms = input->switch_ms ?: HAND_OVER_MS };
	for (unsigned pass = 0; pass < PASSES_MAX; pass++) {
		uint64_t took_ms = copy_ms(left, input->bandwidth), before = left;

		ret->copy_ms += took_ms;
		left = dirtied_in(input, took_ms);
		pause_ms = copy_ms(left, input->bandwidth);
		/* It has come down as far as it does. */
		if (pause_ms <= input->pause_ms || left >= before - before / 20)
			break;
	}
	ret->pause_ms = pause_ms;
	if (input->dirtied_n)
		ret->working_set = smaller_of(left, input->dirtied[input->dirtied_n - 1].bytes);
	if (pause_ms > input->pause_ms) {
		ret->pause_ms = multiply_divide(pause_ms, MARGIN, 100);
		ret->verdict = ret->pause_ms <= input->blackout_ms ? FORECAST_LONGER_PAUSE
								   : FORECAST_PAUSE_TOO_LONG;
	}
	if (input->total_ms && ret->copy_ms > input->total_ms)
		ret->verdict = FORECAST_TAKES_TOO_LONG;
}

uint64_t forecast_standstill_ms(const struct forecast *forecast)
{
	return forecast->pause_ms + forecast->switch_ms;
}

enum progress_verdict migration_progress_pass(struct migration_progress *progress, uint64_t now_ms,
					      uint64_t left, uint64_t bandwidth,
					      uint64_t blackout_ms, uint64_t *ret_pause_ms)
{
	unsigned pass = progress->passes++;
	uint64_t patience_ms;

	if (pass == 0)
		progress->begun_ms = now_ms;
	/* The first one copies all; how much is left after it is the first that counts. */
	if (pass < (progress->has_cache ? 4 : 2) || left < progress->least - progress->least / 10) {
		progress->least = left;
		progress->least_ms = now_ms;
		return PROGRESS_GOES_ON;
	}
	patience_ms = (now_ms - progress->begun_ms) / 20;
	if (patience_ms < STUCK_MS)
		patience_ms = STUCK_MS;
	if (!bandwidth || now_ms - progress->least_ms < patience_ms)
		return PROGRESS_GOES_ON;
	*ret_pause_ms = multiply_divide(copy_ms(left, bandwidth), MARGIN, 100);
	return *ret_pause_ms <= blackout_ms ? PROGRESS_NEEDS_PAUSE : PROGRESS_HOPELESS;
}

uint64_t migration_progress_speed(struct migration_progress_speed *speed, uint64_t now_ms,
				  uint64_t told)
{
	if (told && (!speed->let_go_ms || now_ms >= speed->let_go_ms + SPEED_UPDATE_MS))
		speed->now = speed->now ? speed->now / 4 * 3 + told / 4 : told;
	return speed->now;
}

void migration_progress_speed_link(struct migration_progress_speed *speed)
{
	if (speed->now && (speed->looks++ < FIRST_LOOKS || speed->now > speed->link))
		speed->link = speed->now;
}

void migration_progress_pause_pass(struct progress_pause *pause, uint64_t now_ms, uint64_t left,
				   uint64_t bandwidth)
{
	if (pause->near || !bandwidth || copy_ms(left, bandwidth) > pause->most_ms)
		return;
	pause->near = true;
	pause->since_ms = now_ms;
}

uint64_t migration_progress_pause_next(const struct progress_pause *pause, uint64_t now_ms)
{
	if (pause->ms == 0)
		return smaller_of(pause->most_ms, FIRST_PAUSE_MS);
	if (!pause->near || pause->ms >= pause->most_ms || now_ms < pause->since_ms + LINGER_MS)
		return pause->ms;
	return smaller_of(pause->most_ms, pause->ms * 2);
}
