/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_TOKEN_WATCHER_H
#define CLUSTERD_TOKEN_WATCHER_H

/*
 * The token watcher is the agent that reports silent nodes before Corosync gives them up
 * (agents/corosync/token_watch.h). Without it, fencing only takes a little longer.
 */

#include "clusterd/runtime.h"

struct token_watcher;

/* Starts it from that directory, and again after its death. */
struct token_watcher *token_watcher_new(const struct runtime *runtime, const char *dir);
/* NULL is fine. */
void token_watcher_free(struct token_watcher *watcher);

#endif
