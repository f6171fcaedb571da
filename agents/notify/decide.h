/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decide: what the leader tells next, by the rules in doc/monitoring.md. Pure.
 *
 * Only the outbox says what was told, so a notice that is not committed is decided again. The
 * memory holds only since when things are as they are: a leader without it tells the same, later.
 */
#ifndef AGENTS_NOTIFY_DECIDE_H
#define AGENTS_NOTIFY_DECIDE_H

#include <jansson.h>
#include <stdint.h>

struct decide_memory {
	struct track *tracks;
	size_t tracks_n;
	json_int_t epoch;
	uint64_t looked_ms, steady_ms; /* the last look; since when looks can be trusted */
	uint64_t recovered_ms;	       /* when a failover was last seen to end */
};

struct decide_input {
	const json_t *outbox, *problems, *incidents; /* the answers to these verbs */
	uint64_t now_ms, wall_ms;		     /* now_ms is not 0, and never goes back */
};

/* The next Notice, {number, items}; NULL: nothing is due. Call it about every second. */
json_t *decide_notice(struct decide_memory *memory, const struct decide_input *input);
void decide_forget(struct decide_memory *memory);

#endif
