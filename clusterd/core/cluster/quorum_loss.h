/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_CLUSTER_QUORUM_LOSS_H
#define CLUSTERD_CORE_CLUSTER_QUORUM_LOSS_H

/*
 * A quorum loss is a time in which no node could commit anything, because voters were missing. It
 * can only be recorded afterwards: each daemon remembers what it saw, and one of them proposes an
 * event when the quorum is back. They take turns, and the first such event ends the others' turns.
 *
 * A node that was cut off from a working majority sees the same as one whose cluster has stopped.
 * The log tells them apart, because every epoch leaves an entry in it.
 *
 * No event is recorded if all daemons that saw the loss have ended before the quorum is back.
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/core/update.h"

struct core;

/* Why a voter was missing. */
enum absence { ABSENCE_STOPPED, ABSENCE_NO_DAEMON, ABSENCE_CUT_OFF, ABSENCE_GONE, ABSENCE_KINDS };

/* Sets of nodes are bits: node n is bit n - 1. */
struct quorum_loss {
	uint64_t epoch, nodes;		/* the last open epoch here, and who took part in it */
	struct quorum_gap {		/* what this node has seen since */
		uint64_t since_ms;	/* no majority is here; 0: there is no gap */
		uint64_t lasted_ms;	/* 0: the gap goes on */
		uint64_t epoch, nodes;	/* as above, when it began */
		uint64_t end_epoch;	/* that has ended it */
		uint64_t missing;	/* voters; of these, … */
		uint64_t stopped;	/* … the ones that had left cleanly, … */
		uint64_t out_of_ring;	/* … and the ones that Corosync missed, too */
		uint64_t boot_ids[65];	/* by node: its daemon when the gap began */
		uint64_t next_epoch;	/* of the first later entry in the log; 0: none yet */
	} gap;
	struct quorum_report {		/* losses that are not on record yet */
		uint64_t lasted_ms;	/* their sum; 0: there is none */
		uint64_t absent[ABSENCE_KINDS];
		uint64_t due_ms;	/* when it is this node's turn */
		uint64_t said_ms, said_epoch;
	} report;
};

/* An entry of that epoch was applied. command is NULL if it could not be read. */
void quorum_loss_hear(struct core *core, const Wire__Command *command, uint64_t epoch);
/* A snapshot has replaced the records, so other nodes have gone on without this one. */
void quorum_loss_forget(struct core *core);
/* Runs once in every step. */
void quorum_loss_run(struct core *core, struct update *update);

#endif
