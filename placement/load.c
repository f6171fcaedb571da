/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/load.h"

#include <assert.h>
#include <string.h>

bool load_is_known(const struct load *load, uint32_t window_ms, uint64_t now_ms)
{
	return load->last_ms && now_ms >= load->last_ms && now_ms - load->last_ms <= window_ms / 2;
}

static struct load_report load_current_average(const struct load *load)
{
	return (struct load_report){ (uint32_t)(load->cpu / load->reports), load->peak,
				     (uint32_t)(load->wait / load->reports) };
}

enum { USUAL_WINDOWS = 20, SEED_WINDOWS = 12, CPU_MOST = 1 << 22 };

static void learn_usual(struct load *load, int64_t cpu)
{
	int64_t off = (cpu < CPU_MOST ? cpu : CPU_MOST) - load->usual.mean;

	load->usual_n += load->usual_n < USUAL_WINDOWS;
	load->usual.mean += off / load->usual_n;
	if (load->usual_n > 1)
		load->usual.variance += (off * off - load->usual.variance) / load->usual_n;
}

struct load_forecast load_forecast(const struct load *load)
{
	return load->usual_n ? load->usual : (struct load_forecast){ load_lately(load).cpu, 0 };
}

void load_seed(struct load *load, uint32_t mean, uint64_t variance)
{
	if (load->usual_n >= SEED_WINDOWS || mean > CPU_MOST || variance / CPU_MOST > CPU_MOST)
		return;
	load->usual = (struct load_forecast){ mean, (int64_t)variance };
	load->usual_n = SEED_WINDOWS;
}

static void begin_next(struct load *load, uint64_t now_ms)
{
	memmove(load->full + 1, load->full, sizeof(load->full) - sizeof(*load->full));
	load->full[0] = load_current_average(load);
	learn_usual(load, load->full[0].cpu);
	load->full_n += load->full_n < LOAD_WINDOWS;
	load->begun_ms = now_ms;
	load->cpu = load->wait = load->reports = load->peak = 0;
}

void load_add(struct load *load, const struct load_report *report, uint32_t window_ms,
	      uint64_t now_ms)
{
	if (!load_is_known(load, window_ms, now_ms))
		*load = (struct load){ .begun_ms = now_ms, .usual = load->usual,
				       .usual_n = load->usual_n };
	load->last_ms = now_ms;
	load->cpu += report->cpu;
	load->wait += report->wait;
	load->peak = report->peak > load->peak ? report->peak : load->peak;
	load->reports++;
	if (now_ms - load->begun_ms >= window_ms)
		begin_next(load, now_ms);
}

static uint32_t lower_of(uint32_t a, uint32_t b)
{
	return a < b ? a : b;
}

struct load_report load_least(const struct load *load, unsigned n)
{
	struct load_report least = load->full[0];

	assert(n >= 1 && n <= LOAD_WINDOWS);
	if (load->full_n < n)
		return (struct load_report){ 0 };
	for (unsigned i = 1; i < n; i++) {
		least.cpu = lower_of(least.cpu, load->full[i].cpu);
		least.peak = lower_of(least.peak, load->full[i].peak);
		least.wait = lower_of(least.wait, load->full[i].wait);
	}
	return least;
}

struct load_report load_lately(const struct load *load)
{
	uint64_t cpu = 0, wait = 0;
	uint32_t n = load->full_n, peak = load->peak;

	for (uint32_t i = 0; i < load->full_n; i++) {
		cpu += load->full[i].cpu;
		wait += load->full[i].wait;
		peak = load->full[i].peak > peak ? load->full[i].peak : peak;
	}
	/* One that has just begun says little beside full ones. */
	if (!n)
		return load->reports ? load_current_average(load) : (struct load_report){ 0 };
	return (struct load_report){ (uint32_t)(cpu / n), peak, (uint32_t)(wait / n) };
}
