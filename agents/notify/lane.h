/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lane: this node's work for one channel. It sends one message at a time, in order, and a test
 * beside it; it tries again after failures, and reports to the log how it has fared.
 */
#ifndef AGENTS_NOTIFY_LANE_H
#define AGENTS_NOTIFY_LANE_H

#include <stdint.h>

#include "agents/notify/job.h"
#include "api/daemon_link.h"

struct lane {
	json_t *channel; /* as last seen; NULL: the lane is free */
	struct job job, test_job;
	json_int_t sending, delivered; /* numbers of notices; 0: something else, none */
	json_t *own;		       /* a message about the quorum that waits */
	bool sends_own;
	json_int_t test; /* the last one that was seen */
	bool owes_test;	 /* its result is not in the log yet */
	unsigned failures;
	uint64_t retry_ms, repeat_ms, report_ms; /* not before */
};

struct lane_look {
	struct daemon_link *link;
	const json_t *outbox;
	const json_t *no_quorum; /* this node's message, while it holds */
	uint64_t now_ms;
	json_int_t wall_ms;
};

void lane_step(struct lane *lane, json_t *channel, const struct lane_look *look);
/* A message that is not in the log. It replaces one that still waits. */
void lane_post(struct lane *lane, json_t *message);
void lane_close(struct lane *lane);

#endif
