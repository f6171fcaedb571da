/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef AGENTS_VOLUME_WITNESS_CALL_H
#define AGENTS_VOLUME_WITNESS_CALL_H

/*
 * An attempt to win the disk witness (WitnessRace). It runs beside the volume's steps, in a process
 * of its own, and also in an agent that has no order yet, as after a boot.
 */

#include "agents/common/channel.h"
#include "agents/volume/step_process.h"
#include "wire/schema.pb-c.h"

struct witness_call {
	struct volume_call *call;	/* NULL: none runs */
	uint64_t volume, number;
	bool only_looks;
};

/*
 * Begins the wanted attempt, or ends the one that runs if its number is 0. must_attach: no order
 * has this agent log in to the LUN.
 */
void witness_call_begin(struct witness_call *witness, struct channel *channel,
			const Wire__WitnessRace *wanted, struct volume_spec spec, bool must_attach);

/* Sends the result if the attempt has ended. To be called often. */
void witness_call_check(struct witness_call *witness, struct channel *channel, uint64_t now_ms);

#endif
