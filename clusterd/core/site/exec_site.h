/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_SITE_EXEC_SITE_H
#define CLUSTERD_CORE_SITE_EXEC_SITE_H

/*
 * This node's talk with peers (site.h), by a peer agent for each task. No leader hands tasks out:
 * each node finds its own in the records, and two nodes at one task do no harm.
 */

#include <stdbool.h>
#include <stdint.h>

#include "base/idmap.h"
#include "clusterd/core/site/site.h"
#include "clusterd/core/update.h"

struct core;

enum { SITE_SENDS_MAX = 4 };	/* of one node at a time */

struct peer_call {
	uint64_t ask;			/* 0: none is under way */
	bool is_over;			/* its outcome is yet to be recorded */
	Wire__AgentReply *reply;	/* NULL: it has given none */
	uint64_t said_ms, said_epoch;
};

struct peer_greeting {
	struct peer_call call;
	uint64_t peer, digest;		/* 0: unused; of its addresses */
	uint64_t next_ms;
	uint64_t unsettled_ms; /* since when a node's boot is not accounted for; 0: it is */
	uint32_t failures;
};

struct point_send {
	struct peer_call call;
	uint64_t vm, peer;		/* 0: unused */
	uint64_t mark, served;		/* the point; Replica.served when it began */
	uint32_t failures;
	uint64_t done, total, noted_epoch;
};

struct site_tasks {
	struct peer_call listener;
	uint64_t listener_digest, listener_next_ms;
	struct peer_greeting greetings[SITE_PEERS_MAX];
	struct point_send sends[SITE_SENDS_MAX];
	struct idmap pending; /* by VM id: struct pending_vm, of those with a point to send */
};

/* exec_peers.c */
void exec_run_peers(struct core *core, struct update *update);
/* False: the ask is none of these. */
bool exec_peers_reply(struct core *core, uint64_t ask, const Wire__AgentReply *reply);
void exec_peers_progress(struct core *core, const Wire__Progress *progress);
void exec_peers_free(struct site_tasks *tasks);

/* The caller completes the order, and the request that has it. */
Wire__AgentRequest *peer_call_begin(struct core *core, struct peer_call *call,
				    Wire__PeerOrder__Step step, uint32_t deadline_ms,
				    struct update *update);
void peer_call_end(struct peer_call *call, struct update *update);
/* Why the call has failed, for free(). */
char *peer_call_failure(const struct peer_call *call);
void peer_order_add(Wire__PeerOrder *order, const Wire__Peer *peer, const char *store);

/* exec_send.c */
void exec_run_sends(struct core *core, struct update *update);

#endif
