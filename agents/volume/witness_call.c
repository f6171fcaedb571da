/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/volume/witness_call.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "csv/driver/block.h"
#include "csv/driver/block_witness.h"
#include "messages/volume.h"
#include "messages/witness.h"
#include "process/clock.h"

/* A step's process returns only an error number, so each defeat has its own. */
static const int defeats[] = {
	[WITNESS_BEATEN] = -EKEYREJECTED,
	[WITNESS_CUT_OFF] = -EKEYREVOKED,
	[WITNESS_KEYLESS] = -EKEYEXPIRED,
};

static int run_race(const struct volume_spec *spec, char *why)
{
	struct witness_race race = *spec->race;
	int r = block_witness_race(spec, &race, why);

	return r < 0 ? r : defeats[race.result];
}

/* The login gets no key, because multipathd would register it without looking at the claims. */
static int attach_and_race(const struct volume_spec *spec, char *why)
{
	struct volume_spec keyless = *spec;
	int r;

	keyless.key = 0;
	r = block_attach(&keyless, why);
	return r < 0 ? r : run_race(spec, why);
}

static void send_race_result(const struct witness_call *witness, struct channel *channel, int error,
			     const char *why)
{
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__VolumeNews volume = WIRE__VOLUME_NEWS__INIT;
	Wire__WitnessRace race = WIRE__WITNESS_RACE__INIT;

	race.number = witness->number;
	if (!error)
		race.result = witness->only_looks ? WIRE__WITNESS_RACE__RESULT__FREE
						  : WIRE__WITNESS_RACE__RESULT__WON;
	for (size_t i = 0; error && i < ARRAY_SIZE(defeats); i++)
		if (defeats[i] == error)
			race.result = (Wire__WitnessRace__Result)i;
	volume.volume = witness->volume;
	volume.reason = (char *)why;
	volume.race = &race;
	news.body_case = WIRE__AGENT_NEWS__BODY_VOLUME;
	news.volume = &volume;
	channel_send(channel, FRAME_AGENT_NEWS, 0, &news.base);
}

void witness_call_begin(struct witness_call *witness, struct channel *channel,
			const Wire__WitnessRace *wanted, struct volume_spec spec, bool must_attach)
{
	static const struct reconcile_step step = { .what = RECONCILE_ATTACH };
	const struct volume_driver racer = { .attach = must_attach ? attach_and_race : run_race };
	const struct witness_race race = { .mode = (enum witness_mode)wanted->mode,
					   .rival = wanted->rival,
					   .claim = wanted->claim,
					   .since = wanted->since };
	struct witness_call next = { NULL, spec.id, wanted->number,
				     race.mode == WITNESS_MODE_LOOK };
	char why[VOLUME_WHY_SIZE];
	int r = -EINVAL;

	if (witness->call)
		volume_call_kill(witness->call, clock_ms());
	if (!wanted->number)
		return;
	/* Attempts never overlap: a write of the earlier one could undo the new claim. */
	if (witness->call) {
		send_race_result(&next, channel, -EBUSY, MSG_WITNESS_HANGS);
		return;
	}
	spec.race = &race;
	if (race.rival >= 1 && race.rival <= HEARTBEAT_NODES && race.rival != spec.node)
		r = volume_call_start(&racer, &spec, &step, WITNESS_RACE_MS, clock_ms(),
				      &next.call);
	*witness = next;
	if (r == 0)
		return;
	snprintf(why, sizeof(why), MSG_VOLUME_NO_PROCESS, strerror(-r));
	send_race_result(witness, channel, r, why);
}

void witness_call_check(struct witness_call *witness, struct channel *channel, uint64_t now_ms)
{
	struct reconcile_end end;
	uint64_t when_ms;

	if (!witness->call ||
	    volume_call_check(witness->call, now_ms, &when_ms, &end) != VOLUME_CALL_ENDED)
		return;
	volume_call_free(steal_ptr(witness->call));
	send_race_result(witness, channel, end.error, end.why);
}
