/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the new keys through the log, which anybody with the old keys may be reading. Each node
 * offers a fresh X25519 key. The dealer seals the new keys with a random key, and that one for each
 * offer. All keys are in hex, for the caller to free.
 */
#ifndef AGENTS_KEYS_DEAL_H
#define AGENTS_KEYS_DEAL_H

#include <jansson.h>

char *deal_random(size_t bytes);

/* NULL: the private key is not valid. */
char *deal_offer_of(const char *private_key);

enum { DEAL_PRIVATE_BYTES = 32 };

/* A RekeyDeal for an array of offers; NULL: one is not valid. */
json_t *deal_make(const json_t *keys, const json_t *offers);
/* NULL: it has no share for that key, or was changed. */
json_t *deal_open(const json_t *deal, const char *private_key);

#endif
