/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERCTL_DIAGNOSIS_GATHER_H
#define CLUSTERCTL_DIAGNOSIS_GATHER_H

/*
 * Gathers the content of clusterctl report. Nothing here fails: a part that cannot be had becomes a
 * gap, with its reason.
 */

#include "clusterctl/client/session.h"
#include "clusterctl/diagnosis/archive.h"
#include "clusterctl/diagnosis/window.h"

struct gathering {
	struct ctl *ctl;
	struct archive *archive;
	struct window window;
	uint64_t end_ms;	/* clock_ms() after which no other node is asked */
	json_t *status, *nodes;	/* from gather_state(); NULL: clusterd did not give them */
	json_t *missing;	/* an array of {"part", "why"} */
	json_t *truncated;	/* an array of the names of files */
};

/* The cluster's records, as a reader sees them, into state/ and definitions/. */
void gather_state(struct gathering *gathering);
/* Then the logs of each node, into nodes/. */
void gather_logs(struct gathering *gathering);

static inline void gather_note_missing(struct gathering *gathering, const char *part,
				       const char *why)
{
	json_array_append_new(gathering->missing,
			      json_pack("{s:s,s:s}", "part", part, "why", why));
}

/* Fetches one log of a node, from since_ms until now. False with a sentence in the log's `why`. */
struct node_log;
bool gather_one_log(struct ctl *ctl, const json_t *node, const char *source, uint64_t since_ms,
		    struct node_log *log);

#endif
