/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence/lease.h"

#include <assert.h>

void lease_init(struct lease_state *beats, uint32_t node, uint64_t now_ms)
{
	assert(node >= 1 && node <= BEATS_NODES);
	*beats = (struct lease_state){ .node = node, .begun_ms = now_ms };
}

void lease_begin(struct lease_state *beats, uint64_t session, uint64_t voters, uint64_t lease_ms)
{
	assert(beats->phase == BEATS_NONE && session && voters && lease_ms > BEATS_END_MS);
	beats->phase = BEATS_SEEKING;
	beats->session = session;
	beats->voters = voters;
	beats->lease_ms = lease_ms;
	beats->deadline_ms = 0;
	for (size_t i = 0; i < BEATS_NODES; i++)
		beats->echoed_ms[i] = 0;
}

void lease_resume(struct lease_state *beats, uint64_t deadline_ms, bool over)
{
	assert(beats->phase == BEATS_SEEKING && (deadline_ms || !over));
	if (!deadline_ms)
		return;
	beats->deadline_ms = deadline_ms;
	beats->phase = over ? BEATS_OVER : BEATS_HELD;
	/* They were there, and have had no time to be heard. */
	for (size_t i = 0; i < BEATS_NODES; i++)
		if (beats->voters >> i & 1)
			beats->spoke_ms[i] = beats->begun_ms;
}

void lease_drop(struct lease_state *beats)
{
	beats->phase = BEATS_NONE;
	beats->session = beats->deadline_ms = 0;
}

void lease_give_up(struct lease_state *beats)
{
	assert(beats->phase == BEATS_HELD || beats->phase == BEATS_OVER);
	beats->phase = BEATS_OVER;
}

void lease_pass(struct lease_state *beats, uint64_t now_ms)
{
	if (beats->phase == BEATS_HELD && now_ms + BEATS_END_MS >= beats->deadline_ms)
		beats->phase = BEATS_OVER;
}

void lease_say(const struct lease_state *beats, uint64_t now_ms, struct heartbeat *ret)
{
	*ret = (struct heartbeat){ .node = beats->node, .sent_ms = now_ms };
	/* A lease that is over cannot be prolonged, so its times need no echo. */
	if (beats->phase != BEATS_OVER)
		ret->session = beats->session;
	for (size_t i = 0; i < BEATS_NODES; i++)
		ret->echoes[i] = beats->heard[i];
}

/* The newest time that a majority of the voters has repeated; 0: none. */
static uint64_t echoed_by_majority(const struct lease_state *beats)
{
	size_t majority = (size_t)__builtin_popcountll(beats->voters) / 2 + 1;
	uint64_t newest = 0;

	for (size_t i = 0; i < BEATS_NODES; i++) {
		uint64_t at = beats->echoed_ms[i];
		size_t n = 0;

		if (!(beats->voters >> i & 1) || at <= newest)
			continue;
		for (size_t k = 0; k < BEATS_NODES; k++)
			n += (beats->voters >> k & 1) && beats->echoed_ms[k] >= at;
		if (n >= majority)
			newest = at;
	}
	return newest;
}

static void lease_prolong(struct lease_state *beats, uint64_t now_ms)
{
	uint64_t at = echoed_by_majority(beats);

	if (!at || at + beats->lease_ms <= beats->deadline_ms)
		return;
	/* An echo that comes too late begins no lease, which would be over at once. */
	if (beats->phase == BEATS_SEEKING && at + beats->lease_ms <= now_ms + BEATS_END_MS)
		return;
	beats->deadline_ms = at + beats->lease_ms;
	beats->phase = BEATS_HELD;
}

static void hear_echo(struct lease_state *beats, const struct heartbeat *beat, uint64_t now_ms)
{
	const struct heartbeat_echo *echo = &beat->echoes[beats->node - 1];
	uint64_t *at = &beats->echoed_ms[beat->node - 1];

	if ((beats->phase != BEATS_SEEKING && beats->phase != BEATS_HELD) ||
	    echo->session != beats->session || echo->sent_ms <= *at)
		return;
	/* Never sent: it would hold the lease for ever. */
	if (echo->sent_ms > now_ms)
		return;
	*at = echo->sent_ms;
	lease_prolong(beats, now_ms);
}

/* By whichever way. is_voter: what it repeats counts, if it votes. */
static void lease_take_heartbeat(struct lease_state *beats, const struct heartbeat *beat,
				 bool is_voter, uint64_t now_ms)
{
	struct heartbeat_echo *heard;
	size_t i = beat->node - 1;

	lease_pass(beats, now_ms);
	if (is_voter)
		hear_echo(beats, beat, now_ms);
	heard = &beats->heard[i];
	if (!beat->session || beat->session <= beats->silent[i] ||
	    beat->session < heard->session ||
	    (beat->session == heard->session && beat->sent_ms <= heard->sent_ms))
		return;
	*heard = (struct heartbeat_echo){ beat->session, beat->sent_ms };
	beats->heard_ms[i] = now_ms;
}

void lease_hear(struct lease_state *beats, const struct heartbeat *beat, uint64_t now_ms)
{
	if (beat->node < 1 || beat->node > BEATS_NODES)
		return;
	beats->spoke_ms[beat->node - 1] = now_ms;
	lease_take_heartbeat(beats, beat, true, now_ms);
}

void lease_set_ring(struct lease_state *beats, uint64_t members)
{
	beats->ring = members;
}

void lease_set_electorate(struct lease_state *beats, uint64_t voters)
{
	beats->electorate = voters;
}

void lease_set_disks(struct lease_state *beats, uint64_t own, const uint64_t disks[BEATS_NODES])
{
	beats->disk = own;
	for (size_t i = 0; i < BEATS_NODES; i++)
		beats->disks[i] = disks[i];
}

bool lease_is_apart(const struct lease_state *beats)
{
	uint64_t here = beats->ring | 1ULL << (beats->node - 1);

	return beats->electorate && __builtin_popcountll(here & beats->electorate) <=
					    __builtin_popcountll(beats->electorate) / 2;
}

static bool uses_volumes(struct lease_state *beats, uint64_t now_ms)
{
	if (!lease_is_apart(beats)) {
		beats->apart_ms = 0;
		return now_ms < beats->back_ms;
	}
	if (!beats->apart_ms)
		beats->apart_ms = now_ms;
	if (now_ms >= beats->apart_ms + BEATS_OUTAGE_MS)
		beats->back_ms = now_ms + BEATS_BACK_MS;
	return true;
}

bool lease_write(struct lease_state *beats, uint64_t now_ms, struct heartbeat *ret)
{
	if (!uses_volumes(beats, now_ms))
		return false;
	lease_say(beats, now_ms, ret);
	ret->disk = beats->disk;
	/* It is one of its voters, also without a Corosync that would bring it its own beat. */
	lease_take_heartbeat(beats, ret, true, now_ms);
	return true;
}

void lease_read(struct lease_state *beats, const struct heartbeat *beat, uint64_t now_ms)
{
	if (beat->node < 1 || beat->node > BEATS_NODES || !uses_volumes(beats, now_ms))
		return;
	lease_take_heartbeat(beats, beat, beat->disk == beats->disks[beat->node - 1], now_ms);
}

uint64_t lease_present(const struct lease_state *beats, uint64_t now_ms)
{
	uint64_t patience_ms = beats->phase == BEATS_NONE ? BEATS_LAG_MS : beats->lease_ms / 2;
	uint64_t newest_ms = 0, present = 0;

	for (size_t i = 0; i < BEATS_NODES; i++)
		if (i + 1 != beats->node && beats->spoke_ms[i] > newest_ms)
			newest_ms = beats->spoke_ms[i];
	for (size_t i = 0; i < BEATS_NODES; i++) {
		uint64_t at = beats->spoke_ms[i];

		if (i + 1 != beats->node && at && at + BEATS_LAG_MS >= newest_ms &&
		    at + patience_ms >= now_ms)
			present |= 1ULL << i;
	}
	return present;
}

bool lease_is_silent(struct lease_state *beats, uint32_t node, uint64_t session, uint64_t silent_ms,
		     uint64_t now_ms)
{
	const struct heartbeat_echo *heard;
	uint64_t since_ms = beats->begun_ms;
	size_t i = node - 1;

	if (node < 1 || node > BEATS_NODES || node == beats->node || !session)
		return false;
	if (session <= beats->silent[i])
		return true;
	heard = &beats->heard[i];
	/* The question is out of date: that node has begun another session. */
	if (heard->session > session)
		return false;
	if (heard->session == session && beats->heard_ms[i] > since_ms)
		since_ms = beats->heard_ms[i];
	if (now_ms < since_ms || now_ms - since_ms < silent_ms)
		return false;
	beats->silent[i] = session;
	return true;
}

void lease_silenced(struct lease_state *beats, uint32_t node, uint64_t session)
{
	if (node >= 1 && node <= BEATS_NODES && session > beats->silent[node - 1])
		beats->silent[node - 1] = session;
}

uint64_t lease_length_ms(uint64_t ring_ms)
{
	return 2 * ring_ms + 2000 + BEATS_END_MS;
}

uint64_t lease_silent_ms(uint64_t lease_ms, uint64_t watchdog_ms)
{
	return (lease_ms + 2 * watchdog_ms) * 6 / 5 + BEATS_MARGIN_MS;
}
