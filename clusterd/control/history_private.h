/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_HISTORY_PRIVATE_H
#define CLUSTERD_CONTROL_HISTORY_PRIVATE_H

/* Shared by history.c, which records, and history_query.c, which reads. */

#include "clusterd/control/history.h"
#include "clusterd/control/rate_limit.h"
#include "clusterd/history/worker.h"

struct history {
	const struct runtime *runtime;
	const struct history_ops *ops;
	void *context;
	struct history_worker *worker;
	struct idmap queries;		/* by ticket */
	struct rate_limit traffic;	/* of all nodes' questions and answers */
	bool has_seeded;
	int error;			/* why the last samples were not all recorded */
};

/* The key of the series of a node, or else of a VM; the same on all nodes. */
uint64_t history_key(const struct state *state, const Wire__Node *node, const Wire__Vm *vm);
const char *history_error_text(int error);

#endif
