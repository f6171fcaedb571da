/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The key pair by which a site is known to its peers. It is derived from a file of 32 secret bytes:
 * the cluster's secret_key, which all nodes have, or a vault's own.
 *
 * Functions of this folder with `why` append a sentence for people when they fail. It does not name
 * the peer.
 */
#ifndef BACKUP_PEER_IDENTITY_H
#define BACKUP_PEER_IDENTITY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"

enum {
	PEER_SECRET_SIZE = 32,
	PEER_KEY_SIZE = 65, /* the SHA-256 of a public key in hex, with the zero byte: Peer.key */
};

struct peer_identity {
	char key[PEER_KEY_SIZE];
	uint8_t private_der[48], public_der[44]; /* Ed25519, as PKCS #8 and X.509 write it */
};

int peer_identity_load(const char *key_file, struct peer_identity *ret, struct buf *why);
/* For _cleanup_. */
void peer_identity_wipe(struct peer_identity *identity);

/* A peer stays known by its first key, but must show the new one if it has one. */
bool peer_key_matches(const char *shown, const char *key, const char *new_key);

#endif
