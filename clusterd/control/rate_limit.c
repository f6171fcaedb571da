/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/rate_limit.h"

static uint64_t used_at(const struct rate_limit *limit, uint64_t parts, uint64_t now_us)
{
	uint64_t made_up = (now_us - limit->at_us) / parts;

	return limit->used_us > made_up ? limit->used_us - made_up : 0;
}

void rate_limit_add(struct rate_limit *limit, uint64_t parts, uint64_t now_us, uint64_t took_us)
{
	limit->used_us = used_at(limit, parts, now_us) + took_us;
	limit->at_us = now_us;
}

uint64_t rate_limit_delay_us(const struct rate_limit *limit, uint64_t parts, uint64_t burst_us,
			     uint64_t now_us)
{
	uint64_t used_us = used_at(limit, parts, now_us);

	return used_us > burst_us ? (used_us - burst_us) * parts : 0;
}

void rate_limit_took(struct rate_limit *turns, uint64_t now_us, uint64_t took_us)
{
	rate_limit_add(turns, TURNS_SHARE, now_us, took_us);
}

uint64_t rate_limit_wait_us(const struct rate_limit *turns, uint64_t now_us)
{
	return rate_limit_delay_us(turns, TURNS_SHARE, TURNS_BURST_US, now_us);
}
