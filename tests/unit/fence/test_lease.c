/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the self-fencing lease, in scripted and in random runs. */
#include "fence/lease.h"

#include <string.h>

#include "tests/sim/rng.h"
#include "tests/unit/unit.h"

enum { LEASE = 9000, WATCHDOG = 5000, SESSION = 70 };

static void say(struct lease_state *from, struct lease_state *to, uint64_t now_ms)
{
	struct heartbeat beat;

	lease_say(from, now_ms, &beat);
	lease_hear(to, &beat, now_ms);
}

/* A node with voters 1 to 3, and two that answer it; all clocks are the same here. */
static void begin(struct lease_state *a, struct lease_state *b, struct lease_state *c)
{
	lease_init(a, 1, 0);
	lease_init(b, 2, 0);
	lease_init(c, 3, 0);
	lease_begin(a, SESSION, 7, LEASE);
}

static void test_held(void)
{
	struct lease_state a, b, c;

	begin(&a, &b, &c);
	say(&a, &a, 1000);
	say(&a, &a, 1001);
	/* One of three: itself. */
	CU_ASSERT_EQUAL(a.phase, BEATS_SEEKING);
	say(&a, &b, 1001);
	say(&b, &a, 1900);
	CU_ASSERT_EQUAL(a.phase, BEATS_HELD);
	/* From the time that both repeat, not from when that was heard. */
	CU_ASSERT_EQUAL(a.deadline_ms, 1000 + LEASE);
	say(&a, &c, 2000);
	say(&c, &a, 2001);
	CU_ASSERT_EQUAL(a.deadline_ms, 1001 + LEASE);
}

static void test_over(void)
{
	struct lease_state a, b, c;
	struct heartbeat beat;

	begin(&a, &b, &c);
	say(&a, &b, 1000);
	say(&a, &c, 1000);
	say(&b, &a, 1000);
	say(&c, &a, 1000);
	CU_ASSERT_EQUAL(a.deadline_ms, 1000 + LEASE);
	say(&a, &b, 7000);
	say(&a, &c, 7000);
	lease_pass(&a, 1000 + LEASE - BEATS_END_MS - 1);
	CU_ASSERT_EQUAL(a.phase, BEATS_HELD);
	/* The answers that would have saved it come while its guests are being ended. */
	say(&b, &a, 1000 + LEASE - BEATS_END_MS);
	say(&c, &a, 1000 + LEASE - BEATS_END_MS);
	CU_ASSERT_EQUAL(a.phase, BEATS_OVER);
	CU_ASSERT_EQUAL(a.deadline_ms, 1000 + LEASE);
	lease_say(&a, 9000, &beat);
	CU_ASSERT_EQUAL(beat.session, 0);
	lease_drop(&a);
	CU_ASSERT_EQUAL(a.phase, BEATS_NONE);
}

/* A new session: the answers to its first heartbeats come too late to count. */
static void test_late(void)
{
	struct lease_state a, b, c;
	struct heartbeat beat;

	begin(&a, &b, &c);
	say(&a, &a, 1000);
	say(&a, &b, 1000);
	say(&a, &a, 8000);
	say(&b, &a, 1000 + LEASE - BEATS_END_MS);
	CU_ASSERT_EQUAL(a.phase, BEATS_SEEKING);
	say(&a, &b, 8001);
	say(&b, &a, 8002);
	say(&a, &a, 8002);
	CU_ASSERT_EQUAL(a.phase, BEATS_HELD);
	/* A time that it never sent holds nothing. */
	lease_say(&b, 8003, &beat);
	beat.echoes[0].sent_ms = 1ULL << 63;
	lease_hear(&a, &beat, 8003);
	lease_say(&a, 8100, &beat);
	beat.echoes[0].sent_ms = 8100;
	lease_hear(&a, &beat, 8100);
	CU_ASSERT_TRUE(a.deadline_ms <= 8001 + LEASE);
}

static void test_present(void)
{
	struct lease_state a, b, c;

	begin(&a, &b, &c);
	say(&a, &a, 1000);
	CU_ASSERT_EQUAL(lease_present(&a, 1000), 0);
	say(&b, &a, 1000);
	say(&c, &a, 1000);
	CU_ASSERT_EQUAL(lease_present(&a, 1000), 6);
	/* While no node is heard a ring forms, but not for ever. */
	CU_ASSERT_EQUAL(lease_present(&a, 1000 + LEASE / 2), 6);
	CU_ASSERT_EQUAL(lease_present(&a, 1001 + LEASE / 2), 0);
	say(&b, &a, 1000 + BEATS_LAG_MS);
	CU_ASSERT_EQUAL(lease_present(&a, 1000 + BEATS_LAG_MS), 6);
	say(&b, &a, 1001 + BEATS_LAG_MS);
	CU_ASSERT_EQUAL(lease_present(&a, 1001 + BEATS_LAG_MS), 2);
	/* Its process restarts, and has heard no node yet. */
	lease_init(&a, 1, 20000);
	lease_begin(&a, SESSION, 7, LEASE);
	lease_resume(&a, 25000, false);
	CU_ASSERT_EQUAL(lease_present(&a, 20000), 6);
}

static void test_resume(void)
{
	struct lease_state a, b, c;

	begin(&a, &b, &c);
	lease_resume(&a, 0, false);
	CU_ASSERT_EQUAL(a.phase, BEATS_SEEKING);
	lease_resume(&a, 20000, false);
	CU_ASSERT_EQUAL(a.phase, BEATS_HELD);
	lease_pass(&a, 18000);
	CU_ASSERT_EQUAL(a.phase, BEATS_OVER);
	begin(&a, &b, &c);
	lease_resume(&a, 20000, true);
	say(&a, &b, 5000);
	say(&a, &c, 5000);
	say(&b, &a, 5000);
	say(&c, &a, 5000);
	CU_ASSERT_EQUAL(a.phase, BEATS_OVER);
}

static void test_silent(void)
{
	struct lease_state a, b, c;

	begin(&a, &b, &c);
	say(&a, &b, 1000);
	CU_ASSERT_FALSE(lease_is_silent(&b, 1, SESSION, 5000, 5999));
	/* Another one was heard since. */
	CU_ASSERT_FALSE(lease_is_silent(&b, 1, SESSION - 1, 5000, 9000));
	CU_ASSERT_TRUE(lease_is_silent(&b, 1, SESSION, 5000, 6000));
	say(&a, &b, 6001);
	CU_ASSERT_EQUAL(b.heard[0].sent_ms, 1000);
	CU_ASSERT_TRUE(lease_is_silent(&b, 1, SESSION, 5000, 6002));
	/* A node counts silence only from the time that it started. */
	CU_ASSERT_FALSE(lease_is_silent(&c, 1, SESSION, 5000, 4999));
	CU_ASSERT_TRUE(lease_is_silent(&c, 1, SESSION, 5000, 5000));
	lease_init(&c, 3, 7000);
	lease_silenced(&c, 1, SESSION);
	say(&a, &c, 7001);
	CU_ASSERT_EQUAL(c.heard[0].session, 0);
	lease_drop(&a);
	lease_begin(&a, SESSION + 1, 7, LEASE);
	say(&a, &c, 7002);
	CU_ASSERT_EQUAL(c.heard[0].session, SESSION + 1);
	CU_ASSERT_FALSE(lease_is_silent(&c, 3, SESSION, 0, 9000));
	CU_ASSERT_FALSE(lease_is_silent(&c, 0, SESSION, 0, 9000));
	CU_ASSERT_FALSE(lease_is_silent(&c, 65, SESSION, 0, 9000));
}

/* ------------------------------------------------------------------ by a volume */

enum { TURN_MS = 500, OUTAGE_MS = 300000 };

/* Each node's ring, from that time on. */
struct rings {
	uint64_t from_ms, of[3];
};

/*
 * Three nodes with a volume, where a word is read a turn after it was written. Node 1 has a
 * session.
 * rings: of after 10 s, and of later. ret_silent: both others have said that of it.
 */
static void play_outage(struct lease_state nodes[3], const struct rings rings[2], bool *ret_silent)
{
	static const struct rings whole = { 0, { 7, 7, 7 } };
	struct heartbeat written[3] = { { 0 } }, said;
	unsigned silent = 0;

	begin(&nodes[0], &nodes[1], &nodes[2]);
	for (size_t i = 0; i < 3; i++)
		lease_set_electorate(&nodes[i], 7);
	for (uint64_t now_ms = 500; now_ms < OUTAGE_MS; now_ms += TURN_MS) {
		const struct rings *now = now_ms >= rings[1].from_ms   ? &rings[1]
					  : now_ms >= rings[0].from_ms ? &rings[0]
								       : &whole;

		for (size_t i = 0; i < 3; i++) {
			lease_set_ring(&nodes[i], now->of[i]);
			lease_pass(&nodes[i], now_ms);
			lease_say(&nodes[i], now_ms, &said);
			for (size_t k = 0; k < 3; k++)
				if (nodes[i].ring >> k & 1)
					lease_hear(&nodes[k], &said, now_ms);
			for (size_t k = 0; k < 3; k++)
				lease_read(&nodes[i], &written[k], now_ms);
			if (lease_write(&nodes[i], now_ms, &said))
				written[i] = said;
		}
		for (size_t i = 1; i < 3; i++)
			if (!(now->of[i] & 1) &&
			    lease_is_silent(&nodes[i], 1, SESSION, lease_silent_ms(LEASE, WATCHDOG),
					    now_ms))
				silent |= 1U << i;
	}
	*ret_silent = silent == 6;
}

/* The switch is off that all need: no majority could start its guests, and it keeps them. */
static void test_all_apart(void)
{
	struct lease_state nodes[3];
	bool silent;

	play_outage(nodes, (const struct rings[]){ { 10000, { 1, 2, 4 } }, { OUTAGE_MS } },
		    &silent);
	CU_ASSERT_EQUAL(nodes[0].phase, BEATS_HELD);
	CU_ASSERT_FALSE(silent);
	/* Corosync is gone everywhere. */
	play_outage(nodes, (const struct rings[]){ { 10000, { 0 } }, { OUTAGE_MS } }, &silent);
	CU_ASSERT_EQUAL(nodes[0].phase, BEATS_HELD);
	CU_ASSERT_FALSE(silent);
}

/* It alone is cut off: the others have a majority, and do not repeat what it writes. */
static void test_one_apart(void)
{
	struct lease_state nodes[3];
	bool silent;

	play_outage(nodes, (const struct rings[]){ { 10000, { 1, 6, 6 } }, { OUTAGE_MS } },
		    &silent);
	CU_ASSERT_EQUAL(nodes[0].phase, BEATS_OVER);
	CU_ASSERT_TRUE(silent);
	CU_ASSERT_TRUE(nodes[0].deadline_ms <= 10000 + LEASE);
}

/* The switch comes back, and its port is the last one to be up; or never is. */
static void test_last_port(void)
{
	static const struct rings off = { 10000, { 1, 2, 4 } };
	uint64_t back_ms = OUTAGE_MS - BEATS_BACK_MS + LEASE;
	struct lease_state nodes[3];
	bool silent;

	play_outage(nodes, (const struct rings[]){ off, { back_ms, { 1, 6, 6 } } }, &silent);
	CU_ASSERT_EQUAL(nodes[0].phase, BEATS_HELD);
	CU_ASSERT_FALSE(silent);
	play_outage(nodes, (const struct rings[]){ off, { 100000, { 1, 6, 6 } } }, &silent);
	CU_ASSERT_EQUAL(nodes[0].phase, BEATS_OVER);
	CU_ASSERT_TRUE(silent);
	CU_ASSERT_TRUE(nodes[0].deadline_ms <= 100000 + BEATS_BACK_MS + LEASE);
}

static void test_apart(void)
{
	struct lease_state a, b, c;
	struct heartbeat said;

	begin(&a, &b, &c);
	/* The voters are not known yet. */
	CU_ASSERT_FALSE(lease_is_apart(&a));
	lease_set_electorate(&a, 0xf);
	CU_ASSERT_TRUE(lease_is_apart(&a));
	lease_set_ring(&a, 3);
	CU_ASSERT_TRUE(lease_is_apart(&a));
	/* Node 5 has no vote. */
	lease_set_ring(&a, 0x13);
	CU_ASSERT_TRUE(lease_is_apart(&a));
	lease_set_ring(&a, 7);
	CU_ASSERT_FALSE(lease_is_apart(&a));
	/* A heartbeat that is read counts as heard, from the time of reading. */
	lease_set_electorate(&b, 7);
	lease_say(&a, 1000, &said);
	lease_read(&b, &said, 4000);
	CU_ASSERT_EQUAL(b.heard[0].sent_ms, 1000);
	CU_ASSERT_FALSE(lease_is_silent(&b, 1, SESSION, 5000, 8999));
	CU_ASSERT_TRUE(lease_is_silent(&b, 1, SESSION, 5000, 9000));
	/* It would no longer repeat its times: that is what the daemon asks. */
	CU_ASSERT_EQUAL(lease_present(&b, 4000), 0);
	lease_say(&a, 9001, &said);
	lease_read(&b, &said, 9001);
	CU_ASSERT_EQUAL(b.heard[0].sent_ms, 1000);
	said.node = 65;
	lease_read(&b, &said, 9001);
}

/* Node 3 was removed, and is on still; another machine has its number and its vote. */
static void test_removed(void)
{
	static const uint64_t disks[BEATS_NODES] = { 11, 12, 14 };
	struct lease_state a, b, c;
	struct heartbeat said;

	begin(&a, &b, &c);
	lease_set_electorate(&a, 7);
	lease_set_electorate(&c, 7);
	lease_set_disks(&a, 11, disks);
	lease_set_disks(&c, 13, disks);
	CU_ASSERT_TRUE(lease_write(&a, 1000, &said));
	CU_ASSERT_EQUAL(said.disk, 11);
	lease_read(&c, &said, 1100);
	CU_ASSERT_TRUE(lease_write(&a, 1100, &said));
	CU_ASSERT_TRUE(lease_write(&c, 1200, &said));
	CU_ASSERT_EQUAL(said.echoes[0].sent_ms, 1000);
	lease_read(&a, &said, 1300);
	CU_ASSERT_EQUAL(a.phase, BEATS_SEEKING);
	lease_set_disks(&c, 14, disks);
	CU_ASSERT_TRUE(lease_write(&c, 1400, &said));
	lease_read(&a, &said, 1500);
	CU_ASSERT_EQUAL(a.phase, BEATS_HELD);
}

static void test_times(void)
{
	/* Three nodes, token 1000, which is 1125 then, and 1.2 times that. */
	CU_ASSERT_EQUAL(lease_length_ms(1125 + 1350), 8950);
	CU_ASSERT_EQUAL(lease_silent_ms(8950, 5000), 25740);
}

/* ------------------------------------------------------------------ chance */

enum { NODES = 5, MAIL = 4000, RUNS = 300, RUN_MS = 200000, STEP_MS = 100 };

struct mail {
	uint64_t at_ms;			/* 0: none */
	uint32_t to;
	struct heartbeat beat;
};

struct player {
	struct lease_state beats;
	int64_t rate;			/* of its clock, in parts of 1000 too fast */
	uint64_t offset_ms;
	uint64_t asleep_ms;		/* until then its process stands still */
	uint64_t said[NODES];		/* what outlasts its process: silent sessions */
};

struct scenario {
	struct rng rng;
	uint64_t now_ms;
	uint32_t wild;			/* of 1000 steps, those in which something may go wrong */
	struct player players[NODES];
	bool cut[NODES][NODES];		/* from, to */
	struct heartbeat volume[NODES];	/* what each has written there, however long ago */
	struct mail mail[MAIL];
	uint32_t silent;		/* on record: the nodes that said it of node 1 */
	bool was_held, is_proven;
};

static uint64_t clock_of(const struct scenario *scenario, size_t i)
{
	const struct player *player = &scenario->players[i];

	return player->offset_ms + scenario->now_ms +
	       (uint64_t)((int64_t)scenario->now_ms * player->rate / 1000);
}

static void post(struct scenario *scenario, size_t from, size_t to, const struct heartbeat *beat)
{
	if (scenario->cut[from][to])
		return;
	for (size_t i = 0; i < MAIL; i++)
		if (!scenario->mail[i].at_ms) {
			scenario->mail[i].beat = *beat;
			scenario->mail[i].to = (uint32_t)to;
			scenario->mail[i].at_ms =
				scenario->now_ms + 1 +
				rng_below(&scenario->rng,
					  rng_permille(&scenario->rng, 50) ? 8000 : 50);
			return;
		}
}

static void deliver(struct scenario *scenario)
{
	for (size_t i = 0; i < MAIL; i++) {
		struct mail *mail = &scenario->mail[i];

		if (!mail->at_ms || mail->at_ms > scenario->now_ms ||
		    scenario->players[mail->to].asleep_ms > scenario->now_ms)
			continue;
		lease_hear(&scenario->players[mail->to].beats, &mail->beat,
			   clock_of(scenario, mail->to));
		mail->at_ms = 0;
	}
}

/* The process dies and goes on from what it had written down. */
static void begin_anew(struct scenario *scenario, size_t i)
{
	struct player *player = &scenario->players[i];
	struct lease_state before = player->beats;

	lease_init(&player->beats, (uint32_t)i + 1, clock_of(scenario, i));
	lease_set_electorate(&player->beats, 31);
	for (uint32_t n = 0; n < NODES; n++)
		lease_silenced(&player->beats, n + 1, player->said[n]);
	if (!before.session)
		return;
	lease_begin(&player->beats, before.session, before.voters, before.lease_ms);
	lease_resume(&player->beats, before.deadline_ms, before.phase == BEATS_OVER);
}

static void strike(struct scenario *scenario)
{
	struct rng *rng = &scenario->rng;
	size_t i = rng_below(rng, NODES), k = rng_below(rng, NODES);

	if (rng_permille(rng, 20))
		scenario->cut[i][k] = !scenario->cut[i][k];
	if (rng_permille(rng, 5))
		for (size_t n = 0; n < NODES; n++)
			scenario->cut[i][n] = scenario->cut[n][i] = rng_permille(rng, 500);
	if (rng_permille(rng, 5))
		scenario->players[i].asleep_ms = scenario->now_ms + rng_below(rng, 20000);
	if (rng_permille(rng, 5))
		begin_anew(scenario, i);
	if (rng_permille(rng, 5))
		memset(scenario->cut, 0, sizeof(scenario->cut));
}

/* The nodes learn the members of each ring late, and differently. */
static void use_volume(struct scenario *scenario, size_t i)
{
	struct lease_state *beats = &scenario->players[i].beats;
	uint64_t now_ms = clock_of(scenario, i), ring = 0;
	struct heartbeat said;

	for (size_t k = 0; k < NODES; k++)
		ring |= (uint64_t)(!scenario->cut[i][k] && !scenario->cut[k][i]) << k;
	if (rng_permille(&scenario->rng, 200))
		lease_set_ring(beats, ring);
	for (size_t k = 0; k < NODES; k++)
		if (rng_permille(&scenario->rng, 700))
			lease_read(beats, &scenario->volume[k], now_ms);
	if (lease_write(beats, now_ms, &said) && rng_permille(&scenario->rng, 700))
		scenario->volume[i] = said;
}

static void step(struct scenario *scenario, size_t i)
{
	struct player *player = &scenario->players[i];
	uint64_t now_ms = clock_of(scenario, i);
	struct heartbeat beat;

	if (player->asleep_ms > scenario->now_ms)
		return;
	lease_pass(&player->beats, now_ms);
	lease_say(&player->beats, now_ms, &beat);
	for (size_t to = 0; to < NODES; to++)
		post(scenario, i, to, &beat);
	use_volume(scenario, i);
	if (i && scenario->was_held &&
	    lease_is_silent(&player->beats, 1, SESSION, lease_silent_ms(LEASE, WATCHDOG), now_ms)) {
		player->said[0] = SESSION;
		scenario->silent |= 1U << i;
	}
}

/*
 * Its process gave up its guests, or stood still until the machine was reset, which is fed once
 * more at the last moment.
 */
static bool is_dead(const struct scenario *scenario)
{
	const struct lease_state *beats = &scenario->players[0].beats;

	return beats->phase == BEATS_OVER ||
	       clock_of(scenario, 0) >= beats->deadline_ms + 2 * WATCHDOG;
}

static bool play_once(struct scenario *scenario, uint64_t seed)
{
	*scenario = (struct scenario){ .rng = { seed } };
	scenario->wild = 1U << rng_below(&scenario->rng, 11);
	for (size_t i = 0; i < NODES; i++) {
		scenario->players[i].rate = (int64_t)rng_below(&scenario->rng, 167) - 83;
		scenario->players[i].offset_ms = rng_below(&scenario->rng, 1000000);
		lease_init(&scenario->players[i].beats, (uint32_t)i + 1, clock_of(scenario, i));
		lease_set_electorate(&scenario->players[i].beats, 31);
		lease_set_ring(&scenario->players[i].beats, 31);
	}
	lease_begin(&scenario->players[0].beats, SESSION, 31, LEASE);
	for (; scenario->now_ms < RUN_MS; scenario->now_ms += STEP_MS) {
		if (scenario->was_held && rng_permille(&scenario->rng, scenario->wild))
			strike(scenario);
		deliver(scenario);
		for (size_t i = 0; i < NODES; i++)
			if ((scenario->now_ms / STEP_MS + i) % 5 == 0)
				step(scenario, i);
		scenario->was_held |= scenario->players[0].beats.phase == BEATS_HELD;
		scenario->is_proven |= __builtin_popcount(scenario->silent) > NODES / 2;
		if (scenario->is_proven && !is_dead(scenario))
			return false;
	}
	return true;
}

static void test_chance(void)
{
	static struct scenario scenario;
	unsigned proven = 0, held = 0;

	for (uint64_t seed = 1; seed <= RUNS; seed++) {
		if (!play_once(&scenario, seed)) {
			printf("seed %llu: called dead at %llu ms, and lives\n",
			       (unsigned long long)seed, (unsigned long long)scenario.now_ms);
			CU_FAIL("a node that is proven dead lives");
			return;
		}
		proven += scenario.is_proven;
		held += scenario.players[0].beats.phase == BEATS_HELD;
	}
	/* Both ends are common, or nothing was tried. */
	CU_ASSERT_TRUE(proven >= RUNS / 10);
	CU_ASSERT_TRUE(held >= RUNS / 10);
	if (proven < RUNS / 10 || held < RUNS / 10)
		printf("proven %u, held %u of %d\n", proven, held, RUNS);
}

UNIT_MAIN("fence/lease", { "held", test_held }, { "over", test_over }, { "late", test_late },
	  { "present", test_present }, { "resume", test_resume }, { "silent", test_silent },
	  { "all-apart", test_all_apart }, { "one-apart", test_one_apart },
	  { "last-port", test_last_port }, { "apart", test_apart },
	  { "removed", test_removed }, { "times", test_times }, { "chance", test_chance })
