/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A rekey replaces the cluster's keys in steps. A step begins when all members have reported the
 * one before, so no two nodes are more than one step apart, and neighbouring steps work together.
 * clusterd-agent-keys does each node's part (agents/keys/README.md).
 */
#ifndef CLUSTERD_CORE_KEYS_REKEY_H
#define CLUSTERD_CORE_KEYS_REKEY_H

#include "clusterd/core/state/state.h"

#define REKEY_STEP(x) WIRE__REKEY__STEP__##x

enum { REKEY_RECORD = 15000 }; /* in the table of settings, as the records of outside.h */

/* NULL: there never was one. */
const Wire__Rekey *rekey_of(const struct state *state);
bool rekey_is_running(const struct state *state);

/* Whether nodes may have different key files for Corosync, which a reload would put in force. */
bool rekey_holds_corosync(const struct state *state);

/* Whether that node may be well, and be missing only because it has Corosync's other key. */
bool rekey_may_hide(const struct state *state, uint64_t node);

/* NULL: that node takes no part. */
Wire__Rekey__Member *rekey_member(const Wire__Rekey *rekey, uint64_t node);
/* A node that is up, and has no part in the running rekey; NULL: there is none. */
const Wire__Node *rekey_outsider(const struct state *state, const Wire__Rekey *rekey);

struct apply;

/* apply_rekey.c: runs after each command, because a node may have been declared gone. */
void apply_rekey_follow(struct apply *apply);

/* Whether a rekey goes on without that node, which may be NULL. */
bool rekey_gives_up(const Wire__Node *node);

#endif
