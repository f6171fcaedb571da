/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_NODE_CLOCKS_H
#define CLUSTERD_CONTROL_NODE_CLOCKS_H

/*
 * The wall clocks of the nodes, for the status. Each daemon tells its time to all members every ten
 * seconds, and each compares what it hears. Nothing goes into the log, however a clock drifts.
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/control/view/view.h"

enum { NODE_CLOCKS_SAMPLES = 3 };

/* All zeros: nothing was heard. */
struct node_clocks {
	struct node_clock {
		/* Its wall clock less our boot clock, the latest first. */
		int64_t leads_ms[NODE_CLOCKS_SAMPLES];
		unsigned n;
		uint64_t heard_ms;
		int64_t ahead_ms;	/* of most nodes; 0: it is right, or that is unknown */
	} nodes[JUDGE_NODES];		/* node n at n-1 */
};

/* Takes the time that a node has told. now_ms is this node's boot clock. */
void node_clocks_hear(struct node_clocks *clocks, uint32_t node, uint64_t wall_ms, uint64_t now_ms);
/* The members whose clocks are off: a list of { name, reason }. */
json_t *node_clocks_problems(const struct view *view);

#endif
