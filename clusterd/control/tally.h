/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_TALLY_H
#define CLUSTERD_CONTROL_TALLY_H

/*
 * Counts the operations and failovers of the whole cluster since this daemon began. Each node
 * counts by itself: a counter of the leader alone would vanish with the failover that it is for.
 */

#include <jansson.h>

#include "clusterd/control/derived_state.h"

enum { TALLY_LIMITS = 8 };

struct tally_times {
	uint64_t counts[TALLY_LIMITS], count, sum_ms;
};

/* { since_ms } is empty. */
struct tally {
	uint64_t since_ms;		/* wall clock; what has ended before does not count */
	uint64_t last_operation;	/* the highest id that it has seen */
	struct idmap running;		/* the ids of those that had not ended */
	struct idmap kinds, incidents;
	struct tally_times failover, pause;
};

/* To be called more often than the records forget operations. */
void tally_count(struct tally *tally, const struct view_source *source);
json_t *tally_show(const struct tally *tally, const struct state *state);
void tally_free(struct tally *tally);

#endif
