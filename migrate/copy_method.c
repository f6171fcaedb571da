/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "migrate/copy_method.h"

#include <inttypes.h>
#include <stdio.h>

#include "migrate/migration_forecast.h"

enum {
	CHANNEL_MBIT = 5000, /* for nodes that have not measured it */
	CHANNELS_MAX = 8,
	LARGE_MIB = 1024, /* less is there in a few seconds over one channel */
};

uint32_t copy_method_channels(const struct copy_means *means)
{
	uint64_t mbit = means->link_mbit, limit_mbit = (uint64_t)means->limit_mib_s * 8;
	uint64_t each = means->channel_mbit ?: CHANNEL_MBIT, needed;

	if (means->channels)
		return means->channels;
	if (limit_mbit && limit_mbit < mbit)
		mbit = limit_mbit;
	needed = (mbit + each - 1) / each;
	return needed < CHANNELS_MAX ? (uint32_t)(needed ?: 1) : CHANNELS_MAX;
}

static uint32_t channels_for(const struct copy_means *means, uint64_t memory)
{
	return means->channels || memory >> 20 >= LARGE_MIB ? copy_method_channels(means) : 1;
}

/*
 * A page has one place in the cache, given by its address. So the largest cache has the fewest
 * collisions, and QEMU allocates only the places that it uses.
 */
uint64_t copy_method_cache(const struct copy_means *means, uint64_t working_set)
{
	uint64_t cache = UINT64_C(1) << 20;

	while (cache <= means->cache_max / 2)
		cache *= 2;
	return working_set && working_set <= cache && cache <= means->cache_max ? cache : 0;
}

struct copy_method copy_method_choose(const struct copy_means *means, uint64_t memory,
				      const struct forecast *ahead)
{
	uint32_t channels = channels_for(means, memory);
	uint64_t cache = copy_method_cache(means, ahead->working_set);
	/* The forecast may have the speed of one channel, which several can beat. */
	bool may_be_faster = channels > 1 && !means->limit_mib_s;

	if (ahead->verdict == FORECAST_PAUSE_TOO_LONG && cache && !may_be_faster)
		return (struct copy_method){ .cache = cache };
	return (struct copy_method){ .channels = channels > 1 ? channels : 0 };
}

const char *copy_method_name(char room[COPY_METHOD_NAME_SIZE], struct copy_method method)
{
	if (method.cache)
		snprintf(room, COPY_METHOD_NAME_SIZE, "XBZRLE with a cache of %" PRIu64 " MiB",
			 method.cache >> 20);
	else if (method.channels)
		snprintf(room, COPY_METHOD_NAME_SIZE, "multifd over %u channels", method.channels);
	else
		snprintf(room, COPY_METHOD_NAME_SIZE, "pre-copy");
	return room;
}
