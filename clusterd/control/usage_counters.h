/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_USAGE_COUNTERS_H
#define CLUSTERD_CONTROL_USAGE_COUNTERS_H

/* The last report of the vm agent on this node: its counters, its guests', and free room. */

#include <jansson.h>

#include "clusterd/core/state/state.h"

/* { 0 } is empty. */
struct usage_counters {
	struct idmap counters;	/* by the id of the VM; 0: the node */
	struct idmap rooms;	/* by a digest of the volume's name */
};

void usage_counters_hear(struct usage_counters *usage, const Wire__Usage *told, uint64_t now_ms);
/* Drops what the agent has stopped telling. */
void usage_counters_expire(struct usage_counters *usage, uint64_t now_ms);
void usage_counters_free(struct usage_counters *usage);

/* NULL: it is unknown, or usage is NULL. */
const Wire__Room *usage_counters_room(const struct usage_counters *usage, const char *volume);
/* The answer to "usage": the node, and the VMs that it owns. */
json_t *usage_counters_show(const struct usage_counters *usage, const struct state *state,
			    uint32_t node);

#endif
