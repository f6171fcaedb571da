/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/load.h"

#include <string.h>

bool load_is_known(const struct load *load, uint32_t window_ms, uint64_t now_ms)
{
	return load->last_ms && now_ms >= load->last_ms && now_ms - load->last_ms <= window_ms / 2;
}

static uint32_t lower_of(uint32_t a, uint32_t b)
{
	return a < b ? a : b;
}

static void begin_next(struct load *load)
{
	memmove(load->full + 1, load->full, sizeof(load->full) - sizeof(*load->full));
	for (int f = 0; f < LOAD_FIGURES; f++) {
		load->full[0].of[f] = (uint32_t)(load->sums[f] / load->filled_ms);
		load->sums[f] = 0;
	}
	if (!load->is_booting)
		forecast_learn(&load->model, load->full[0].of[LOAD_CPU]);
	load->is_booting = false;
	load->full_n += load->full_n < LOAD_WINDOWS;
	load->filled_ms = 0;
}

bool load_add(struct load *load, const struct load_report *report, uint32_t window_ms,
	      uint64_t now_ms)
{
	uint32_t lasted_ms = window_ms / LOAD_REPORTS;

	if (!load_is_known(load, window_ms, now_ms) || load->window_ms != window_ms)
		*load = (struct load){ .window_ms = window_ms, .model = load->model };
	else if (now_ms > load->last_ms)
		lasted_ms = (uint32_t)(now_ms - load->last_ms);
	load->last_ms = now_ms;
	load->filled_ms += lasted_ms;
	for (int f = 0; f < LOAD_FIGURES; f++) {
		load->last.of[f] =
			lower_of(report->of[f], f == LOAD_CPU ? FORECAST_CPU_MOST : 1000);
		load->sums[f] += (uint64_t)load->last.of[f] * lasted_ms;
	}
	/* Nodes hear a report at slightly different times, and should end the same window. */
	if (load->filled_ms < window_ms - window_ms / 60)
		return false;
	begin_next(load);
	return true;
}

void load_forget_waits(struct load *load)
{
	for (int f = LOAD_CPU_WAIT; f < LOAD_FIGURES; f++) {
		load->sums[f] = (uint64_t)load->last.of[f] * load->filled_ms;
		for (int i = 0; i < LOAD_WINDOWS; i++)
			load->full[i].of[f] = 0;
	}
}

uint32_t load_least(const struct load *load, enum load_figure figure)
{
	uint32_t least = load->last.of[figure];

	for (unsigned i = 0; i < LOAD_WINDOWS; i++)
		least = lower_of(least, load->full[i].of[figure]);
	return least;
}

uint32_t load_average(const struct load *load, enum load_figure figure, unsigned n)
{
	uint32_t sum = 0;

	n = lower_of(n, load->full_n);
	if (!n)
		return load->filled_ms ? (uint32_t)(load->sums[figure] / load->filled_ms) : 0;
	for (unsigned i = 0; i < n; i++)
		sum += load->full[i].of[figure];
	return sum / n;
}

uint32_t load_present(const struct load *load, enum load_figure figure, uint32_t window_ms)
{
	return load_average(load, figure, load->filled_ms > window_ms / 4 ? 0 : 1);
}

struct forecast load_forecast(const struct load *load)
{
	enum { SHIFT_PERCENT = 25 };
	struct forecast forecast = forecast_of(&load->model);
	int64_t least = INT64_MAX, most = 0;

	if (load->full_n < LOAD_WINDOWS)
		return forecast;
	for (unsigned i = 0; i < LOAD_WINDOWS; i++) {
		int64_t cpu = load->full[i].of[LOAD_CPU];

		least = cpu < least ? cpu : least;
		most = cpu > most ? cpu : most;
	}
	/* If all windows are on one side of the mean, the load has probably shifted. */
	if (forecast.mean < least)
		forecast.mean += (least - forecast.mean) * SHIFT_PERCENT / 100;
	else if (forecast.mean > most)
		forecast.mean -= (forecast.mean - most) * SHIFT_PERCENT / 100;
	return forecast;
}

uint32_t load_unhindered(uint32_t cpu, uint32_t wait, uint32_t vcpus)
{
	/* A vCPU that wakes up often waits for much longer than it would run. */
	enum { TIMES_MOST = 4 };
	uint32_t most = lower_of(cpu, FORECAST_CPU_MOST) * TIMES_MOST;
	uint64_t runnable = cpu + (uint64_t)wait * vcpus;

	return runnable < most ? (uint32_t)runnable : most;
}
