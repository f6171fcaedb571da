/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_STATE_CLUSTER_CLOCK_H
#define CLUSTERD_CORE_STATE_CLUSTER_CLOCK_H

/*
 * The cluster's clock counts the milliseconds that have passed, for what no wall clock may decide:
 * the window of the fence budget. Wall clocks may be days ahead or behind and jump; they are for
 * display.
 *
 * Each daemon counts on from the clock on record, by how long its kernel has been up
 * (CLOCK_BOOTTIME, which cannot be set) since it learned that. The clock had come to that by then;
 * so what a daemon counts is never more than what has passed, but for a kernel that is too fast.
 * Each command says what its proposer counts, and the clock on record is the highest of these.
 *
 * A power-off puts the clock on record as its command has it, with its entry, and from there on all
 * count anew, each from when it has applied that. A command's clock counts only if its proposer had
 * done so. Thus neither what passed before the power-off, whichever node reports it and when, nor
 * the time until it was committed counts as if it had passed since.
 *
 * The clock may be slow, by what passed while none of the present nodes was up, or before a
 * power-off by a node that did not know of it. That is the safe side: an older power-off counts for
 * longer, for one window more at the most. In a new epoch voters say something at once
 * (clusterd/core/digest_vote.h), so what passed in a quiet one is not forgotten when a daemon is
 * restarted.
 */

#include <stdint.h>

#include "clusterd/core/state/state.h"

enum { ELAPSED_STEP_MS = 10000 };	/* the record is touched only when it is so far behind */

/* The clock as one daemon counts it. All 0: nothing yet. */
struct cluster_clock {
	uint64_t entry;			/* Cluster.clock_entry that it counts from */
	uint64_t clock_ms;		/* the clock was that … */
	uint64_t up_ms;			/* … when the kernel had been up for so long */
};

/*
 * Call this whenever the state may have changed, and only with a state that is known to be right:
 * all nodes would count by a clock from a wrong record.
 */
void cluster_clock_learn(struct cluster_clock *elapsed, const struct state *state, uint64_t up_ms);
/* The present time; 0: nothing is counted yet. */
uint64_t cluster_clock_now(const struct cluster_clock *elapsed, uint64_t up_ms);
/* How long the kernel will have been up when it counts clock_ms, which it does not yet. */
uint64_t cluster_clock_until(const struct cluster_clock *elapsed, uint64_t clock_ms);

/* The clock by a state and by a daemon that counts from that entry. */
uint64_t cluster_clock_at(const struct state *state, uint64_t clock_ms, uint64_t entry);

/* For apply: the command has come to that. */
void cluster_clock_keep(struct state *state, uint64_t clock_ms, struct update *update);
/* For apply: all count anew from there, because of that entry. */
void cluster_clock_begin(struct state *state, uint64_t clock_ms, uint64_t entry,
			 struct update *update);

#endif
