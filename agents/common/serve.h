/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_COMMON_SERVE_H
#define AGENTS_COMMON_SERVE_H

/* The common code of agents at their end of the socket to the daemon. */

#include <stdint.h>

#include "agents/common/channel.h"
#include "wire/schema.pb-c.h"

/* Each agent's first frame: its kind, version and pid. Errors as channel_send() has them. */
int serve_hello(struct channel *channel, const char *kind);

/* Waits until all that was sent is written, before the process ends. -ETIMEDOUT, -EPIPE */
int serve_flush(struct channel *channel);

/*
 * For agents that do one thing after the other: hello, then each request goes to answer(), whose 0
 * means the next one, SERVE_DONE that it was the last, and an error the end. Returns 0 when the
 * last answer has been written; -EPIPE: the daemon is gone; else what went wrong.
 */
enum { SERVE_DONE = 1 };
typedef int serve_answer(struct channel *channel, uint64_t id, const Wire__AgentRequest *request,
			 void *context);
int serve_requests(struct channel *channel, const char *kind, serve_answer *answer, void *context);

#endif
