/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CSV_WITNESS_RACE_H
#define CSV_WITNESS_RACE_H

/*
 * The race of one of two voters for the disk witness, as a sequence of steps on the LUN. Pure: the
 * caller looks at the LUN before each step, and does the step. tests/models/disk_witness.pml checks
 * the rule.
 *
 *	BEGIN ---> REGISTER ---> TAKE ---> CLAIM ---> END
 *
 * The reservation breaks a tie: only one node can remove the other's key. The claims allow at most
 * one winner, also if the array forgets its keys: each node writes its own claim before it last
 * reads the other's.
 */

#include <stdbool.h>
#include <stdint.h>

enum { WITNESS_RACE_MS = 45000 };	/* for one attempt, including a login */

enum witness_mode {
	WITNESS_MODE_LOOK,	/* nothing is written */
	WITNESS_MODE_CLAIM,	/* the rival keeps its key, because it is here with a new store */
	WITNESS_MODE_TAKE,
	WITNESS_MODE_FORCE,	/* like TAKE, also if this node's key was removed */
};

enum witness_result {
	WITNESS_FAILED,		/* the outcome is unknown */
	WITNESS_WON,
	WITNESS_FREE,		/* a look has found no obstacle */
	WITNESS_BEATEN,		/* the rival has a claim that counts */
	WITNESS_CUT_OFF,	/* the log has taken this node's right to write */
	WITNESS_KEYLESS,	/* this node's key is gone, so the rival may be about to claim */
};

enum witness_step {
	WITNESS_BEGIN,
	WITNESS_REGISTER,	/* register this node's key on all paths */
	WITNESS_TAKE,		/* reserve the LUN, and remove the rival's keys without a mark */
	WITNESS_CLAIM,		/* write this node's claim */
	WITNESS_END,
};

struct witness_race {
	enum witness_mode mode;
	uint32_t rival;
	uint64_t claim;		/* the last epoch that this node has promised */
	uint64_t since;		/* a claim of the rival counts from this epoch on */
	enum witness_step step;
	enum witness_result result;
};

/* The state of the LUN. may_write must be probed before is_listed. */
struct witness_sight {
	uint64_t rival_claim;	/* 0: none; UINT64_MAX: it is damaged */
	bool is_marked;		/* this node's key is named as cut off */
	bool may_write;		/* a write of this node has passed on every path */
	bool is_listed;		/* a key of this node is registered, perhaps by an earlier login */
	bool is_reserved;
};

/* Chooses the step that follows race->step, which has succeeded. END comes with race->result. */
enum witness_step witness_race_next(struct witness_race *race, const struct witness_sight *sight);

#endif
