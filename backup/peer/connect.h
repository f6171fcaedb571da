/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Connects to the first address of a peer that answers with the right key. */
#ifndef BACKUP_PEER_CONNECT_H
#define BACKUP_PEER_CONNECT_H

#include "backup/peer/line.h"

enum { PEER_ADDRESSES_MAX = 64, PEER_CONNECT_MS = 20000 };

/* A peer, as its record has it. */
struct peer_place {
	const char *const *addresses; /* hosts or IP addresses */
	size_t n_addresses;
	uint16_t port;
	const char *key;
	const char *new_key; /* that it shows instead since a rekey; NULL or "" = none */
};

/*
 * Addresses are tried in their order, but a silent one delays the next only for a moment. This
 * takes PEER_CONNECT_MS at most, besides the time to resolve host names. *used, unless NULL, has
 * a bit for each address that is left out, and gets that of the one that has answered.
 * -EHOSTUNREACH: none answers; -EKEYREJECTED: one has another key, or does not know ours.
 */
int peer_connect(const struct peer_identity *identity, const struct peer_place *place,
		 uint64_t *used, struct peer_line **ret, struct buf *why);

#endif
