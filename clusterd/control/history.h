/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_HISTORY_H
#define CLUSTERD_CONTROL_HISTORY_H

/*
 * The load of each node and VM in the last day, from the reports that every node hears anyway. It
 * is kept in memory only: 2.3 KB for a VM, 12 KB for a node.
 */

#include <jansson.h>

#include "clusterd/control/derived_state.h"

/* { 0 } is empty. */
struct history {
	struct idmap nodes, vms;
};

/* To be called several times a minute; now_ms is of a clock that never goes back. */
void history_sample(struct history *history, const struct view_source *source, uint64_t now_ms);
/* The answer to "history", for a node or else a VM. */
json_t *history_show(const struct history *history, bool of_node, uint64_t id, uint64_t now_ms,
		     uint64_t wall_ms);
void history_free(struct history *history);

#endif
