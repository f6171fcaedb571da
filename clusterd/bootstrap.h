/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_BOOTSTRAP_H
#define CLUSTERD_BOOTSTRAP_H

/*
 * Genesis is the birth of a cluster: the first entry of its log, written once on one node
 * by `clusterd --init`. All other nodes begin empty and learn.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "clusterd/store/store.h"
#include "join/corosync_conf.h"
#include "wire/schema.pb-c.h"

enum { GENESIS_NODES_MAX = 64, GENESIS_VOTERS_MAX = 5 };

struct bootstrap_node {
	uint32_t id;
	char name[64], address[256], domain[64];
	char links[RING_LINKS_MAX][256]; /* for Corosync; none: address */
	size_t links_n;
	bool learner, witness;
};

struct bootstrap {
	const char *name;
	uint32_t token_ms; /* of the ring (core/cluster/corosync_conf.h); 0: clusterd keeps none */
	const char *migration_network; /* the setting of that name; NULL: it has its default */
	bool balances; /* balance.mode is preset to automatic */
	struct bootstrap_node nodes[GENESIS_NODES_MAX];
	size_t nodes_n;
};

/* "ID=NAME,ADDRESS[,domain=X][,link=ADDRESS]…[,learner][,witness]". -EINVAL with a sentence. */
int bootstrap_add_node(struct bootstrap *genesis, const char *text, char *ret_why, size_t size);

/* "lan", "fast" or a time: clusterd keeps corosync.conf, with such a token. -EINVAL the same. */
int bootstrap_set_ring(struct bootstrap *genesis, const char *text, char *ret_why, size_t size);

/* A network as the setting wants it. -EINVAL the same. */
int bootstrap_set_network(struct bootstrap *genesis, const char *text, char *ret_why, size_t size);

/*
 * Whether this machine is one of the nodes, and under its own name. node: Corosync's id of it, 0 =
 * Corosync does not run, which tells nothing; host: its host name. -EXDEV with a sentence.
 */
int bootstrap_check_place(const struct bootstrap *genesis, uint32_t node, const char *host,
			  char *ret_why, size_t size);

/*
 * The voters: 1, 3 or 5 of the nodes that are no learners, lowest ids first; ascending. -EINVAL
 * with a sentence if all are learners.
 */
int bootstrap_voters(const struct bootstrap *genesis, uint32_t voters[GENESIS_VOTERS_MAX],
		     size_t *ret_n, char *ret_why, size_t size);

/*
 * Two may vote. One of them does alone until each has a fence device that was tested: then both do
 * (core/cluster/choose_voters.h).
 */
bool bootstrap_is_of_two(const struct bootstrap *genesis);

/* The command of entry 1; free with wire_free(). uuid: of the new cluster. */
int bootstrap_command(const struct bootstrap *genesis, const char *uuid, uint64_t wall_ms,
		      Wire__Command **ret, char *ret_why, size_t size);

/* Whether a cluster can begin in it; as bootstrap_write(), which asks for itself. */
int bootstrap_check_store(struct store *store, char *ret_why, size_t size);
/* Writes it, or nothing. -EEXIST: the store has entries or records. A sentence for each failure. */
int bootstrap_write(const struct bootstrap *genesis, struct store *store, char *ret_why,
		    size_t size);

#endif
