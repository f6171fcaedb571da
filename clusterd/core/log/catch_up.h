/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_LOG_CATCH_UP_H
#define CLUSTERD_CORE_LOG_CATCH_UP_H

/*
 * A sync brings the logs of those behind to the source's, by one stream of chunks for all of them:
 * a snapshot of the source's state if a member lags behind its oldest log entry, and then log
 * entries up to the base of the round. Entries that a member already has are compared; those that
 * contradict the source are cut, from there on and not before: an entry that is the source's may
 * have been acknowledged by this member, and must at no moment be missing from its disk.
 *
 * Neither side does more than a chunk at a time: the source packs the next one when one of those it
 * has sent comes back, though its state goes on changing as soon as the epoch is open; a receiver
 * puts each aside, ready to become the state and the batch for the disk.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/frame.h"

enum {
	SNAP_ROOM = FRAME_BODY_MAX - 512,	/* bytes of records in a chunk */
	SNAP_CHUNKS_MAX = 8192,
	/* In any two chunks in a row, the first record of the second did not fit into the first. */
	SNAP_BYTES_MAX = (SNAP_CHUNKS_MAX / 2 - 1) * SNAP_ROOM,
};

struct replica;
struct update;
struct delivery;

struct catch_up {
	/* the source's side */
	bool sending;
	bool snapping;				/* chunks of the state at CLOSE are left */
	uint32_t next_snap;
	uint64_t next;				/* entry to send; above the base: all sent */
	uint32_t next_seq;
	size_t in_flight;			/* own chunks not yet delivered back */

	/* the side of those behind */
	bool want_snap;				/* log chunks make sense only after it */
	bool lost;				/* a chunk did not fit: only a new round helps */
	uint32_t log_seq, snap_seq;
	uint64_t snap_index, snap_epoch, snap_digest;
};

/* The round was closed, with this node in it. */
void catch_up_begin(struct replica *replica, struct update *update);
/* For a HELLO: Hello.last_digest. */
uint64_t catch_up_last_digest(const struct replica *replica);
/* Whether this node's log ends as the source's does. */
bool catch_up_is_done(const struct replica *replica);
/* Forgets everything about the sync of the last round. */
void catch_up_end(struct replica *replica);
/* Entries from this one on may still have to be sent. */
uint64_t catch_up_needs(const struct replica *replica);

void catch_up_take_log(struct replica *replica, const struct delivery *delivery);
void catch_up_take_snap(struct replica *replica, const struct delivery *delivery);

#endif
