/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Changes Corosync's key. A reload makes all nodes of a ring read their key files at once, and a
 * node with another key is then cut off. So each node writes its file, and joins a process group
 * that is named after that key. The ring is reloaded when the group has all its nodes. This needs
 * no quorum, which a crash in between may have cost (README.md).
 */
#ifndef AGENTS_KEYS_RING_KEY_H
#define AGENTS_KEYS_RING_KEY_H

#include <corosync/cpg.h>
#include <stdbool.h>

#include "agents/keys/stage.h"

#define RING_KEY_FILE "/etc/corosync/authkey"
#define RING_KEY_NAME "authkey" /* in the stage */

/* Sets are bits: node n is bit n - 1. Zero is right at the beginning. */
struct ring_key {
	cpg_handle_t group;
	bool has_joined;
	const char *age;	/* "new" or "old": the key that is wanted */
	uint64_t next_ms;	/* nothing is tried before */
	uint64_t in_ring, in_group;
	bool is_in_force;	/* Corosync works with the wanted key */
	struct buf why;		/* the last failure */
};

/* Whether Corosync has a key that can be replaced, and would take its configuration. */
int ring_key_check(struct buf *why);

/*
 * Takes the next step towards that key, without waiting. Nodes that are not members of the rekey
 * are cut off.
 */
void ring_key_want(struct ring_key *ring, const char *age, json_t *stage, uint32_t self,
		   uint64_t members);
void ring_key_end(struct ring_key *ring);
/* Whether Corosync's file has the new key of that stage, which may be NULL. */
bool ring_key_file_is_new(const json_t *stage);

#endif
