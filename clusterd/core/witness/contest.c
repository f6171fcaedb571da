/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/witness/contest.h"

#include <stdio.h>

#include "base/cleanup.h"
#include "clusterd/core/executor_private.h"
#include "clusterd/core/survive/forecast.h"
#include "clusterd/core/volume/volume.h"
#include "clusterd/core/witness/disk_witness.h"
#include "messages/fence.h"
#include "messages/witness.h"
#include "wire/command.h"
#include "wire/message.h"
#include "wire/utf8.h"

enum {
	ANSWER_MS = WITNESS_RACE_MS + 5000,
	RETRY_MS = 2000,
	DEFEAT_RETRY_MS = 60000,
	/*
	 * A switch that returns may bring the storage back before Corosync has merged the ring. So
	 * a node whose look has failed, or was slow, gives the network some time.
	 */
	SLOW_LOOK_MS = 3000,
	CALM_MS = 10000,
	/* A rival that has removed this node's key has claimed by then, or has given up. */
	KEYLESS_MS = 60000,
	REPEAT_MS = 1000,
};

/* ------------------------------------------------------------------ the proofs that are needed */

static bool read_change(const struct core *core, uint64_t index, uint64_t *ret_volume)
{
	_cleanup_(wire_room_free) struct wire_room room = { 0 };
	uint64_t epoch;
	const struct buf *packed = replica_command(core->replica, index, &epoch);
	const Wire__Command *command;

	if (!packed || wire_command_read(&room, packed->data, packed->len, &command) < 0 ||
	    command->body_case != WIRE__COMMAND__BODY_WITNESS_SET)
		return false;
	*ret_volume = command->witness_set->volume;
	return true;
}

struct witness_needs contest_needs(const struct core *core)
{
	const Wire__Volume *in_force = witness_in_force(core->state);
	struct witness_needs needs = { .power = !in_force, .volume = in_force ? in_force->id : 0 };
	uint64_t epoch, last = replica_last(core->replica, &epoch), volume;

	for (uint64_t index = state_index(core->state) + 1; index <= last; index++) {
		if (!read_change(core, index, &volume))
			continue;
		if (volume && needs.volume && volume != needs.volume)
			return (struct witness_needs){ .power = true };
		needs.power |= !volume;
		needs.volume = volume ? volume : needs.volume;
	}
	/* A holder has made its promise under this witness, so its claim still stands. */
	needs.has_disk = !needs.volume || (!needs.power && replica_is_holder(core->replica)) ||
			 (core->contest.won_volume == needs.volume &&
			  core->contest.won_claim == replica_promised(core->replica));
	return needs;
}

/* ------------------------------------------------------------------ attempts */

static void take_result(struct core *core, enum witness_result result, const char *why)
{
	struct contest_tries *tries = &core->contest.tries;

	tries->number = 0;
	tries->has_result = true;
	tries->result = result;
	tries->next_ms = core->now_ms + RETRY_MS;
	snprintf(tries->why, sizeof(tries->why), "%.*s",
		 (int)wire_text_fit(why, sizeof(tries->why) - 1), why);
	switch (result) {
	case WITNESS_WON:
		core->contest.won_volume = tries->volume;
		core->contest.won_claim = tries->claim;
		break;
	case WITNESS_FREE:
		if (tries->has_faltered || core->now_ms > tries->asked_ms + SLOW_LOOK_MS)
			tries->calm_ms = core->now_ms + CALM_MS;
		tries->has_faltered = false;
		tries->next_ms = 0;
		break;
	case WITNESS_KEYLESS:
		if (!tries->keyless_ms)
			tries->keyless_ms = core->now_ms;
		break;
	case WITNESS_BEATEN:
	case WITNESS_CUT_OFF:
		tries->next_ms = core->now_ms + DEFEAT_RETRY_MS;
		break;
	default:
		tries->has_faltered = true;
		tries->keyless_ms = 0;
	}
}

void contest_news(struct core *core, const Wire__VolumeNews *news)
{
	if (news->race->number && news->race->number == core->contest.tries.number)
		take_result(core, (enum witness_result)news->race->result, news->reason);
}

static enum witness_mode next_mode(const struct core *core)
{
	const struct contest_tries *tries = &core->contest.tries;

	if (core->standing.emptied)
		return WITNESS_MODE_CLAIM;
	if (tries->result == WITNESS_KEYLESS && core->now_ms >= tries->keyless_ms + KEYLESS_MS)
		return WITNESS_MODE_FORCE;
	return tries->result == WITNESS_FREE || tries->result == WITNESS_KEYLESS
		       ? WITNESS_MODE_TAKE
		       : WITNESS_MODE_LOOK;
}

static void begin_attempt(struct core *core, const Wire__Volume *volume, struct update *update)
{
	const Wire__DiskWitness *witness = state_cluster(core->state)->disk_witness;
	const Wire__VolumeMember *member = volume_member(volume, core->node);
	struct contest_tries *tries = &core->contest.tries;
	Wire__WitnessRace race = WIRE__WITNESS_RACE__INIT;

	if (!member || member->right != WIRE__VOLUME_MEMBER__RIGHT__ADMITTED || member->let_go) {
		take_result(core, WITNESS_CUT_OFF, "");
		return;
	}
	race.mode = (Wire__WitnessRace__Mode)next_mode(core);
	race.number = tries->number = core->next_ask;
	race.claim = tries->claim = replica_promised(core->replica);
	race.rival = tries->rival;
	race.since = witness ? witness->epoch : 0;
	tries->volume = volume->id;
	tries->asked_ms = core->now_ms;
	exec_order_race(core, volume, volume_member_key(core->state, member), &race, update);
}

static void end_attempts(struct core *core, struct update *update)
{
	struct contest_tries *tries = &core->contest.tries;
	const Wire__Volume *volume;
	Wire__WitnessRace none = WIRE__WITNESS_RACE__INIT;

	if (!tries->rival)
		return;
	volume = state_get(core->state, WIRE__TABLE__TABLE_VOLUME, tries->volume);
	if (tries->number && volume)
		exec_order_race(core, volume, 0, &none, update);
	*tries = (struct contest_tries){ 0 };
}

void contest_run(struct core *core, uint64_t id, const struct contest_start *start,
		 struct update *update)
{
	const Wire__Volume *volume = state_get(core->state, WIRE__TABLE__TABLE_VOLUME, id);
	struct contest_tries *tries = &core->contest.tries;
	uint64_t due_ms;

	if (!volume)
		return;
	tries->rival = start->rival;
	core->contest.missed_ms = start->since_ms;
	if (tries->number && core->now_ms >= tries->asked_ms + ANSWER_MS)
		take_result(core, WITNESS_FAILED, MSG_WITNESS_SILENT);
	due_ms = (tries->calm_ms > start->begin_ms ? tries->calm_ms : start->begin_ms) +
		 start->delay_ms;
	if (!tries->number && core->now_ms >= due_ms && core->now_ms >= tries->next_ms)
		begin_attempt(core, volume, update);
	if (tries->number)
		update_wake(update, tries->asked_ms + ANSWER_MS);
	else
		update_wake(update, tries->next_ms > due_ms ? tries->next_ms : due_ms);
}

/* ------------------------------------------------------------------ on record, and in words */

static void record_win(struct core *core, struct update *update)
{
	const Wire__Volume *volume = witness_in_force(core->state);
	Wire__WentAlone went = WIRE__WENT_ALONE__INIT;
	struct contest *contest = &core->contest;
	const Wire__Node *loser;
	struct voters voters;

	state_voters(core->state, &voters);
	went.node = voters_other(&voters, core->node);
	loser = state_node(core->state, went.node);
	if (!core->standing.alone || !volume || !loser) {
		contest->missed_ms = 0;
		return;
	}
	/* The loser has had its time before the race: the leader need not wait for it again. */
	if (!(core->seen_ring & vm_phase_bit(went.node)))
		reconcile_queue_hear(&core->queue, TOPIC_STANDING);
	core->seen_ring |= vm_phase_bit(went.node);
	if (state_cluster(core->state)->disk_witness->holder == core->node ||
	    core_said_lately(core, &contest->told_ms, &contest->told_epoch, REPEAT_MS, update))
		return;
	went.incarnation = loser->incarnation;
	went.witness = volume->id;
	went.missing_ms = core->now_ms - contest->missed_ms;
	went.forecast = forecast_incident(core, loser, NULL);
	core_propose_body(core, &went.base, update);
	wire_free(went.forecast);
}

void contest_rest(struct core *core, struct update *update)
{
	end_attempts(core, update);
	if (core->contest.missed_ms && core->standing.open && core->standing.ready)
		record_win(core, update);
}

bool contest_say_failure(const struct core *core, uint64_t id, uint32_t rival, struct buf *text)
{
	const Wire__Volume *volume = state_get(core->state, WIRE__TABLE__TABLE_VOLUME, id);
	const struct contest_tries *tries = &core->contest.tries;
	const char *other = node_name(core->state, rival);
	_cleanup_(buf_free) struct buf start = { 0 };

	buf_printf(&start, MSG_TWO_NODES_START, other);
	if (!volume)
		buf_printf(text, MSG_WITNESS_CHANGING, buf_str(&start));
	else if (tries->result == WITNESS_BEATEN)
		buf_printf(text, MSG_WITNESS_BEATEN, other, volume->name, buf_str(&start));
	else if (tries->result == WITNESS_CUT_OFF)
		buf_printf(text, MSG_WITNESS_CUT_OFF, volume->name, buf_str(&start));
	else if (tries->result == WITNESS_KEYLESS)
		buf_printf(text, MSG_WITNESS_KEYLESS, volume->name, other);
	else if (tries->has_result && tries->result == WITNESS_FAILED)
		buf_printf(text, MSG_WITNESS_UNREACHED, volume->name, tries->why, other,
			   buf_str(&start));
	else
		return false;
	return true;
}
