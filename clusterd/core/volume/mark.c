/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/volume/mark.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/digest.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/volume/volume.h"

bool mark_is_for(const Wire__Volume *volume)
{
	return !volume_is_mounted(volume) && !volume->for_backups;
}

bool mark_is_awaited(const Wire__Volume *volume)
{
	return mark_is_for(volume) && !volume->mark[0];
}

/* Another cluster, or this one before it was forced, may have left its own files there. */
char *mark_proof_name(const struct state *state, const Wire__Volume *volume,
		      char ret_name[MARK_SIZE])
{
	const char *uuid = state_cluster(state)->uuid;
	uint64_t digest = digest_add_u64(digest_start(), digest_bytes(uuid, strlen(uuid)));

	snprintf(ret_name, MARK_SIZE, "%016" PRIx64,
		 digest_finish(digest_add_u64(digest, volume->id)));
	return ret_name;
}

/* Nodes that are off count, too: they may be the majority that has the real directory. */
uint32_t mark_provers(const struct state *state, const Wire__Volume *volume, uint32_t node)
{
	const Wire__Node *self = state_node(state, node);
	uint32_t all = 0;

	if (!mark_is_awaited(volume) || feature_level(state) < FEATURE_VOLUME_MARKS || !self ||
	    !volume_is_for(volume, self))
		return 0;
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_NODE); i++)
		all += volume_is_for(volume, state_at(state, WIRE__TABLE__TABLE_NODE, i));
	return all / 2 + 1;
}
