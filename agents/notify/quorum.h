/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Quorum: the one problem that no leader can tell, and no log can hold. The first of the nodes that
 * still see each other tells of it once, and of its end. Pure.
 */
#ifndef AGENTS_NOTIFY_QUORUM_H
#define AGENTS_NOTIFY_QUORUM_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

struct quorum_memory {
	uint64_t closed_ms; /* since when; 0: the node takes part */
	json_int_t since_ms; /* the same by the wall clock */
	bool was_open, told;
};

/* The message that is due now (message.h), or NULL. */
json_t *quorum_message(struct quorum_memory *memory, const json_t *outbox, uint64_t now_ms,
		       json_int_t wall_ms);

#endif
