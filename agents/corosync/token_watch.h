/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_COROSYNC_TOKEN_WATCH_H
#define AGENTS_COROSYNC_TOKEN_WATCH_H

/*
 * The token watch tells the daemon which nodes Corosync is about to give up. Corosync's links know
 * that after half a token's time, and it tells trackers every 1.5 s; its ring changes after 2.2
 * tokens.
 *
 * The watch only listens. While a new ring synchronises, Corosync leaves a request unread and polls
 * it without a pause, at real-time priority: a client that asks all the time costs it a processor.
 */

#include "agents/common/channel.h"

/* Outlasts restarts of Corosync. Returns when the daemon is gone: -EPIPE, or another error. */
int token_watch_run(struct channel *channel);

#endif
