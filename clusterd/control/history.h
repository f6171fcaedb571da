/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_HISTORY_H
#define CLUSTERD_CONTROL_HISTORY_H

/*
 * The load history of all nodes and VMs. Every node hears all load reports, so it records all of it
 * in its own files (clusterd/history/ring_file.h). A query that finds gaps there asks a few other
 * nodes for those steps, and stores what they send. Nothing here waits for the disk.
 */

#include <jansson.h>

#include "clusterd/control/derived_state.h"
#include "clusterd/history/point.h"
#include "clusterd/runtime.h"

enum { HISTORY_RANGE_DEFAULT_S = 86400, HISTORY_RANGE_MAX_S = 366 * 86400 };

struct history_ops {
	/* Sends a frame to all members, this one included. False: it cannot be sent now. */
	bool (*send)(void *context, uint16_t type, const ProtobufCMessage *body);
	/* A query has its answer. */
	void (*news)(void *context);
};

struct history;
struct history_query;

/* The files in dir are opened when they are first needed. runtime and ops are borrowed. */
int history_new(const struct runtime *runtime, const char *dir, const struct history_ops *ops,
		void *context, struct history **ret);
/* All queries must have been freed. NULL is fine. */
void history_free(struct history *history);

/*
 * Records the current load; to be called every HISTORY_SAMPLE_MS. The first call with quorum also
 * leads to an EVENT_LOAD_SEEDS, if the files have enough for a forecast.
 */
void history_sample(struct history *history, const struct view_source *source);
/* Takes a member's FRAME_SURVEY or FRAME_SEEN. False: it has another subject. */
bool history_hear(struct history *history, const struct event_frame *frame, uint32_t own_node,
		  uint64_t wall_ms);

/* Starts to read the last range_s of a node, or else of a VM. */
struct history_query *history_query_new(struct history *history, const struct view_source *source,
					const Wire__Node *node, const Wire__Vm *vm,
					uint64_t range_s);
/* The answer to "history". -EAGAIN: wait for news; -ETIMEDOUT: the disk is too slow. */
int history_query_answer(const struct history_query *query, json_t **ret);
/* NULL is fine. */
void history_query_free(struct history_query *query);

#endif
