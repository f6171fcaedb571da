/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The steps of a PeerOrder. Each runs in a worker process, which may hang and be killed at any
 * moment. It leaves its progress and its reply in memory that it shares with the main process.
 */
#ifndef AGENTS_PEER_STEPS_H
#define AGENTS_PEER_STEPS_H

#include <stdatomic.h>

#include "wire/schema.pb-c.h"

enum { PEER_STALL_DEFAULT_S = 600, PEER_REPLY_MAX = 128 * 1024 };

struct peer_board {
	atomic_uint_fast64_t steps; /* any change is progress */
	atomic_uint_fast64_t done, total;
	atomic_bool has_reply;
	size_t reply_len;
	uint8_t reply[PEER_REPLY_MAX]; /* an AgentReply, packed */
};

void peer_step_run(const Wire__AgentRequest *request, const char *key_file,
		   struct peer_board *board);
/* Leaves a reply with that code and text, as one line that fits. */
void peer_board_fail(struct peer_board *board, Wire__AgentReply__Code code, const char *text);

#endif
