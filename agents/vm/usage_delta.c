/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/usage_delta.h"

#include "wire/strain.h"

/* A node that stays strained for longer has made its point. */
enum { URGENT_READINGS = 12 };

static uint32_t counter_rate(uint64_t first, uint64_t last, uint64_t first_ms, uint64_t last_ms)
{
	uint64_t rate = last > first && last_ms > first_ms ? (last - first) / (last_ms - first_ms)
							   : 0;

	return rate < UINT32_MAX ? (uint32_t)rate : UINT32_MAX;
}

static void count_strain(struct usage_delta *delta, const struct usage *usage, uint32_t cpu,
			 uint64_t now_ms)
{
	bool is_strained = strain_of_cpu(cpu, usage->cpus) ||
			   counter_rate(delta->last.memory_wait_us, usage->memory_wait_us,
					delta->last_ms, now_ms) >= STRAIN_MEMORY_WAIT;

	delta->strained_before = delta->strained;
	delta->strained = is_strained ? delta->strained + 1 : 0;
}

bool usage_delta_is_urgent(const struct usage_delta *delta)
{
	return delta->strained ? delta->strained <= URGENT_READINGS : delta->strained_before != 0;
}

void usage_delta_add(struct usage_delta *delta, const struct usage *usage, uint64_t now_ms)
{
	uint32_t now = counter_rate(delta->last.cpu_us, usage->cpu_us, delta->last_ms, now_ms);

	if (usage->cpu_us < delta->last.cpu_us) {
		*delta = (struct usage_delta){ 0 };
		return;
	}
	count_strain(delta, usage, now, now_ms);
	if (!delta->first_ms)
		*delta = (struct usage_delta){ .first = *usage, .first_ms = now_ms };
	else if (now > delta->peak)
		delta->peak = now;
	delta->last = *usage;
	delta->last_ms = now_ms;
}

bool usage_delta_is_known(const struct usage_delta *delta)
{
	return delta->last_ms > delta->first_ms;
}

void usage_delta_begin(struct usage_delta *delta)
{
	delta->first = delta->last;
	delta->first_ms = delta->last_ms;
	delta->peak = 0;
}

uint32_t usage_delta_rate(const struct usage_delta *delta, uint64_t first, uint64_t last)
{
	return counter_rate(first, last, delta->first_ms, delta->last_ms);
}
