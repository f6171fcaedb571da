/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes corosync.conf(5): the nodes in the ring, their addresses, and how long a token may be
 * away. Also reads which cluster such a file belongs to.
 */
#ifndef JOIN_COROSYNC_CONF_H
#define JOIN_COROSYNC_CONF_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
	RING_NODES_MAX = 64,
	RING_LINKS_MAX = 2,
	RING_TOKEN_LAN_MS = 3000,
	RING_TOKEN_FAST_MS = 1000,
	RING_TOKEN_MIN_MS = 500,
	RING_TOKEN_MAX_MS = 60000,
	RING_COEFFICIENT_MS = 125,
	/*
	 * After a message the token goes round so often before it rests, at real-time priority.
	 * Corosync's 30 cost more than the message. A lost one is asked for in the fifth round
	 * (miss_count_const), and should not have to wait for a resting token.
	 */
	RING_IDLE_ROUNDS = 10,
	RING_IDLE_ROUNDS_MIN = 6,
	RING_IDLE_ROUNDS_MAX = 1000,
};

/* In each file. */
#define RING_TRANSPORT "knet"
#define RING_CIPHER "aes256"
#define RING_HASH "sha256"

/* Strings are borrowed. */
struct ring_node {
	uint32_t id;
	const char *name;
	const char *links[RING_LINKS_MAX]; /* addresses; the first one there is always */
	size_t links_n;
};

struct ring {
	uint64_t version; /* of the file: the log entry that changed what is in it */
	const char *name; /* of the cluster */
	uint32_t token_ms, coefficient_ms;
	/* 0: Corosync's default. A node with more than the others has to wait for the token. */
	uint32_t idle_rounds;
	bool foreign; /* of one that runs: by another transport, or encrypted otherwise */
	struct ring_node nodes[RING_NODES_MAX]; /* by id, ascending */
	size_t nodes_n;
};

/* How long a profile has Corosync wait for its token: "lan", "fast" or a time within the limits. */
int ring_token(const char *profile, uint32_t *ret_ms);

/*
 * The file, for the caller to free. It contains only links that all nodes have: Corosync accepts no
 * others.
 */
char *ring_render(const struct ring *ring);

enum ring_origin {
	RING_FOREIGN, /* not written by ring_render() */
	RING_CHANGED, /* written by it, and changed since */
	RING_OURS,
};

/* The origin of a file; and its version, 0 for a foreign one. */
enum ring_origin ring_origin(const char *text, uint64_t *ret_version);

/* 4 or 6 for a valid address; 0 for a host name, which each node would have to look up. */
int ring_family(const char *address);

/* How many links all nodes have. */
size_t ring_links(const struct ring *ring);

/*
 * Whether Corosync would work the same with both, whatever their versions are; names of hosts are
 * not looked up.
 */
bool ring_same(const struct ring *a, const struct ring *b);

#endif
