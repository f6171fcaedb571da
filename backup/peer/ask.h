/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Puts one question to a peer (README.md), on a line of its own. */
#ifndef BACKUP_PEER_ASK_H
#define BACKUP_PEER_ASK_H

#include "backup/peer/connect.h"

enum { PEER_QUESTION_MAX = 60 * 1024 }; /* bytes of compact JSON */

/*
 * 0: *ret is the answer, an object with "ok": true, or with "ok": false and a harmless "text".
 * The timeout begins when the line is there. After -EHOSTUNREACH and -EKEYREJECTED (connect.h) the
 * question was not put; after any other error it is unknown whether the peer has acted on it.
 */
int peer_ask(const struct peer_identity *identity, const struct peer_place *place,
	     const json_t *question, uint64_t timeout_ms, json_t **ret, struct buf *why);

/*
 * The same for a question that changes nothing. A node may be cut off from its cluster, so all
 * addresses are asked until one says "ok". -EREMOTE: none does, and why has the first refusal.
 */
int peer_ask_any(const struct peer_identity *identity, const struct peer_place *place,
		 const json_t *question, uint64_t timeout_ms, json_t **ret, struct buf *why);

#endif
