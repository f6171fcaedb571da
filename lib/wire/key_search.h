/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef WIRE_KEY_SEARCH_H
#define WIRE_KEY_SEARCH_H

/*
 * During a rekey, a node without a quorum tries Corosync's old and new key in turns
 * (agents/keys/README.md). The nodes that wait for it must know for how long.
 */

#include <stdint.h>

enum {
	KEY_SEARCH_TURNS = 3,		/* in a round; the first is the old key's */
	KEY_SEARCH_TURN_MS = 15000,
	KEY_SEARCH_LONG_TURN_MS = 120000,
};

/* The turns get longer after a while, for nodes whose clocks differ by more than a short one. */
static inline uint64_t key_search_turn_ms(uint64_t lost_ms)
{
	return lost_ms < 2 * (uint64_t)KEY_SEARCH_LONG_TURN_MS ? KEY_SEARCH_TURN_MS
							       : KEY_SEARCH_LONG_TURN_MS;
}

/* A node that has had no quorum for so long finds the others within a round and a short turn. */
static inline uint64_t key_search_within_ms(uint64_t lost_ms)
{
	uint64_t short_ms = (KEY_SEARCH_TURNS + 1) * (uint64_t)KEY_SEARCH_TURN_MS;

	return KEY_SEARCH_TURNS * key_search_turn_ms(lost_ms + short_ms) + KEY_SEARCH_TURN_MS;
}

#endif
