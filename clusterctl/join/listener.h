/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Accepts connections while a node waits for one machine to join. Strangers are served in parallel,
 * each in its own thread and for seconds only, so that none keeps another out. Those that have
 * shown the token's secret are handed on, one after the other.
 */
#ifndef CLUSTERCTL_JOIN_LISTENER_H
#define CLUSTERCTL_JOIN_LISTENER_H

#include "base/buf.h"
#include "join/driver/tls.h"
#include "join/token.h"
#include "wire/schema.pb-c.h"

struct listener;

enum {
	LISTENER_PENDING_MAX = 64, /* strangers at a time … */
	LISTENER_PENDING_PER_HOST = 4, /* … and of one address: the next one is turned away */
};

/* A caller that has the secret, and its request; for listener_caller_free(). */
struct listener_caller {
	struct tls *tls;
	Wire__JoinAsk *ask;
};
void listener_caller_free(struct listener_caller *caller);

/* The arguments must outlive the listener. -errno. */
int listener_open(const struct buf *certificate, const struct buf *key, const struct token *token,
		  struct listener **ret);
/* Disconnects the remaining strangers, and returns when the last one is gone. NULL is fine. */
void listener_close(struct listener *listener);

/* Accepts one from a listening socket, without waiting for it. */
void listener_accept(struct listener *listener, int listening);
/* Readable when there is a caller. */
int listener_fd(const struct listener *listener);
/* The caller that has waited longest; NULL: none. */
struct listener_caller *listener_next(struct listener *listener);

#endif
