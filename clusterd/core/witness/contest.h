/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_WITNESS_CONTEST_H
#define CLUSTERD_CORE_WITNESS_CONTEST_H

/*
 * The contest for the disk witness (disk_witness.h): one of two voters has lost the other, and has
 * its volume agent race for the LUN (csv/witness_race.h). No epoch is open meanwhile.
 * two_node_fence.c says when the contest may begin.
 *
 * A node needs the proof that its records name, and that of each change in its log which it has not
 * applied, because the other node may have applied it. While the witness is needed, neither a
 * power-off nor an administrator's word is enough: the other node may have won, and committed
 * entries, before it died.
 */

#include "base/buf.h"
#include "clusterd/core/update.h"
#include "csv/witness_race.h"

struct core;

struct witness_needs {
	bool power;		/* the other node must be proven off */
	bool has_disk;		/* no witness is needed, or this node has won it */
	uint64_t volume;	/* the witness; 0: none, or the log names several */
};
struct witness_needs contest_needs(const struct core *core);

/* The attempts since the other voter went missing. */
struct contest_tries {
	uint64_t number, volume, claim;	/* of the attempt that runs; number 0: none does */
	uint32_t rival;
	uint64_t asked_ms, next_ms;
	uint64_t calm_ms;		/* the storage has faltered, and is trusted from then on */
	uint64_t keyless_ms;		/* since when this node's key is gone; 0: it is not */
	bool has_faltered, has_result;
	enum witness_result result;
	char why[800];			/* of a failure */
};

struct contest {
	struct contest_tries tries;
	uint64_t won_volume, won_claim;	/* a win lasts until this node's next promise */
	uint64_t missed_ms;		/* since when the loser is missing; 0: there is none */
	uint64_t told_ms, told_epoch;
};

struct contest_start {
	uint32_t rival;
	uint64_t since_ms;		/* since when it is missing */
	uint64_t begin_ms;		/* the preferred node races then */
	uint64_t delay_ms;		/* and this node so much later */
};
/* Begins the next attempt when it is due. */
void contest_run(struct core *core, uint64_t volume, const struct contest_start *start,
		 struct update *update);
/* Ends the attempts, and puts a win on record once it has opened an epoch. */
void contest_rest(struct core *core, struct update *update);
/* Takes the end of a race from the volume agent. */
void contest_news(struct core *core, const Wire__VolumeNews *news);
/* Appends why this node has not won. False: it has not failed so far. */
bool contest_say_failure(const struct core *core, uint64_t volume, uint32_t rival,
			 struct buf *text);

#endif
