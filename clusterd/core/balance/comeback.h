/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_BALANCE_COMEBACK_H
#define CLUSTERD_CORE_BALANCE_COMEBACK_H

/*
 * A node that has joined or come back wants its share of the VMs. After a crash it is on probation,
 * and gets no optional migrations until it has been well for balance.probation_s. After a second
 * crash it gets none until an administrator resumes it. A first crash is forgotten after 30 days.
 * Starts, failovers and drains use such a node as ever.
 */

#include "clusterd/core/balance/arbiter.h"

struct apply;

/* Returns NULL, or a sentence that says why the node gets no optional migrations. */
const char *comeback_distrust(const struct state *state, uint64_t clock_ms, const Wire__Node *node,
			      char room[ARBITER_WHY_SIZE]);

/* The node reports; its record and its incident are still as they were before. */
void apply_comeback_report(struct apply *apply, Wire__Node *node, bool same_kernel);
/* An administrator, or patching, lets the node take VMs. */
void apply_comeback_resume(struct apply *apply, Wire__Node *node);
/* The node has its share, or is meant to be emptier. */
void apply_comeback_end(struct apply *apply, uint32_t node);

#endif
