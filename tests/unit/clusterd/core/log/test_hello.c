/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how a round begins for one replica: the HELLOs, and what CLOSE decides from them. */
#include "clusterd/core/log/view_change.h"

#include <stdio.h>
#include <string.h>

#include "tests/sim/one_replica.h"
#include "tests/unit/unit.h"

/* ---------------------------------------------------------------- HELLO */

static void test_hello_is_checked(void)
{
	static uint32_t voters[] = { 1, 2, 3 }, unsorted[] = { 1, 3, 2 }, far[] = { 1, 65 };
	static uint64_t disks[] = { 11, 12, 13 };
	struct {
		const char *what;
		bool taken;
		Wire__Hello body;
	} cases[] = {
		{ "as it should be", true, one_replica_hello(4, 3, 9, 11) },
		{ "empty", true, one_replica_hello(0, 0, 0, 11) },
		{ "with voters", true, one_replica_hello(4, 3, 9, 11) },
		{ "voters and disks differ in number", false, one_replica_hello(4, 3, 9, 11) },
		{ "voters without order", false, one_replica_hello(4, 3, 9, 11) },
		{ "a voter out of range", false, one_replica_hello(4, 3, 9, 11) },
		{ "no disk id", false, one_replica_hello(4, 3, 9, 0) },
		{ "an index without an epoch", false, one_replica_hello(4, 0, 9, 11) },
		{ "an epoch without an index", false, one_replica_hello(4, 3, 0, 11) },
		{ "a promise without end", false, one_replica_hello(UINT64_MAX, 3, 9, 11) },
		{ "an epoch without end", false, one_replica_hello(4, UINT64_MAX, 9, 11) },
		{ "an index without end", false, one_replica_hello(4, 3, UINT64_MAX, 11) },
		{ "applied beyond the log", false, one_replica_hello(4, 3, 9, 11) },
		{ "a hole between state and log", false, one_replica_hello(4, 3, 9, 11) },
		{ "no first entry", false, one_replica_hello(4, 3, 9, 11) },
		{ "a newer protocol only", true, one_replica_hello(4, 3, 9, 11) },
		{ "no protocol", false, one_replica_hello(4, 3, 9, 11) },
		{ "against all others", true, one_replica_hello(4, 3, 9, 11) },
		{ "against itself", false, one_replica_hello(4, 3, 9, 11) },
		{ "against itself and all others", false, one_replica_hello(4, 3, 9, 11) },
	};

	for (size_t i = 2; i < 6; i++) {
		cases[i].body.voters = i == 4 ? unsorted : i == 5 ? far : voters;
		cases[i].body.n_voters = i == 5 ? 2 : 3;
		cases[i].body.voter_disks = disks;
		cases[i].body.n_voter_disks = i == 3 ? 2 : cases[i].body.n_voters;
	}
	cases[12].body.applied = 10;
	cases[13].body.first_index = 5;
	cases[13].body.applied = 3;
	cases[14].body.first_index = 0;
	cases[15].body.proto_min = cases[15].body.proto_max = frame_protocols.max + 1;
	cases[16].body.proto_min = cases[16].body.proto_max = 0;
	cases[17].body.against = ~node_bit(1);
	cases[18].body.against = node_bit(1);
	cases[19].body.against = UINT64_MAX;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct one_replica self;

		one_replica_init(&self, false);
		one_replica_meet(&self);
		one_replica_frame(&self, 1, FRAME_HELLO, 0, &cases[i].body.base);
		if ((self.replica->refused == 0) != cases[i].taken)
			fprintf(stderr, "hello: %s\n", cases[i].what);
		CU_ASSERT_EQUAL(self.replica->refused, cases[i].taken ? 0 : 1);
		CU_ASSERT_EQUAL(self.replica->round.heard & 1, cases[i].taken);
		one_replica_free(&self);
	}
}

static void test_hello_waits_for_the_disk(void)
{
	struct one_replica self;

	one_replica_init(&self, false);
	one_replica_open_epoch(&self);
	one_replica_simple(&self, 1, FRAME_ACK, 2);
	/* Committed by one more ACK: applied, and that on its way to disk. */
	{
		Wire__Ack ack = WIRE__ACK__INIT;

		ack.index = 2;
		one_replica_frame(&self, 1, FRAME_ACK, 2, &ack.base);
	}
	CU_ASSERT_EQUAL(self.toy->index, 2);
	CU_ASSERT_TRUE(self.update.persists_n > 0);
	self.round.sequence++;
	one_replica_simple(&self, 1, FRAME_SYNC_START, 0);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "");
	CU_ASSERT_STRING_EQUAL(one_replica_why_not(&self), "waiting for the disk of this node");
	one_replica_persisted(&self);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "hello");
	one_replica_free(&self);
}

/* ---------------------------------------------------------------- CLOSE */

struct answer_of {
	uint64_t promised, epoch, index, disk;	/* disk 0: it did not answer */
	uint64_t applied;
};

/* Node 2 has promised nothing and holds entry 1 of epoch 1, applied. */
static void test_close_decides(void)
{
	static const struct {
		const char *what;
		struct answer_of one, three;
		enum phase phase;
		uint32_t source;
		uint64_t epoch;
		const char *why;
	} cases[] = {
		{ "all equal", { 2, 1, 1, 11, 1 }, { 2, 1, 1, 13, 1 }, PHASE_STORE, 1, 3,
		  "waiting for the disk of this node" },
		{ "two of three", { 0 }, { 1, 1, 1, 13, 1 }, PHASE_STORE, 2, 2,
		  "waiting for the disk of this node" },
		{ "alone", { 0 }, { 0 }, PHASE_WAIT, 0, 0,
		  "no quorum: of the voters n1, n2 and n3, only n2 is here" },
		{ "a disk was lost", { 0 }, { 0, 0, 0, 99, 0 }, PHASE_WAIT, 0, 0,
		  "no quorum: of the voters n1, n2 and n3, only n2 is here; not with the "
		  "disk it joined with: n3" },
		{ "the higher epoch, not the longer log", { 2, 2, 5, 11, 1 },
		  { 3, 3, 2, 13, 1 }, PHASE_SYNC, 3, 4, "joining: copying the log from n3" },
		{ "the longer log of one epoch", { 3, 3, 5, 11, 1 }, { 3, 3, 6, 13, 1 },
		  PHASE_SYNC, 3, 4, "joining: copying the log from n3" },
		{ "above every promise", { 9, 1, 1, 11, 1 }, { 1, 1, 1, 13, 1 }, PHASE_STORE, 1,
		  10, "waiting for the disk of this node" },
		{ "this node is the source", { 0, 0, 0, 11, 0 }, { 0 }, PHASE_STORE, 2, 2,
		  "waiting for the disk of this node" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		const struct answer_of *answers[] = { &cases[i].one, NULL, &cases[i].three };
		const struct view_change *round;
		struct one_replica self;

		one_replica_init(&self, false);
		one_replica_meet(&self);
		for (uint32_t node = 1; node <= 3; node += 2) {
			const struct answer_of *answer = answers[node - 1];
			Wire__Hello body = one_replica_hello(answer->promised, answer->epoch,
							     answer->index, answer->disk);

			body.applied = answer->applied;
			if (answer->disk)
				one_replica_frame(&self, node, FRAME_HELLO, 0, &body.base);
		}
		one_replica_simple(&self, 1, FRAME_CLOSE, 0);
		round = &self.replica->round;
		if (round->phase != cases[i].phase ||
		    strcmp(one_replica_why_not(&self), cases[i].why) != 0)
			fprintf(stderr, "close: %s: %s\n", cases[i].what,
				one_replica_why_not(&self));
		CU_ASSERT_EQUAL(round->phase, cases[i].phase);
		CU_ASSERT_EQUAL(round->source, cases[i].source);
		CU_ASSERT_EQUAL(round->epoch, cases[i].epoch);
		CU_ASSERT_STRING_EQUAL(one_replica_why_not(&self), cases[i].why);
		one_replica_free(&self);
	}
}

/*
 * The newest log is that of node 1, then that of node 3; against: the contradicted nodes, bit n-1 =
 * node n.
 */
static void test_contradicted_sources(void)
{
	static const struct {
		const char *what;
		uint64_t against[3];
		uint32_t source;
	} cases[] = {
		{ "nobody against nobody", { 0, 0, 0 }, 1 },
		{ "one node against another", { 0, 1, 0 }, 1 },
		{ "a majority against the newest", { 0, 1, 1 }, 3 },
		{ "a majority against both of the newest", { 4, 5, 1 }, 2 },
		{ "each against all others", { 6, 5, 3 }, 1 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct one_replica self;
		Wire__Hello one = one_replica_hello(5, 5, 9, 11),
			    three = one_replica_hello(4, 4, 9, 13);

		one.against = cases[i].against[0];
		three.against = cases[i].against[2];
		one_replica_init(&self, false);
		self.replica->against = cases[i].against[1];
		one_replica_meet(&self);
		one_replica_frame(&self, 1, FRAME_HELLO, 0, &one.base);
		one_replica_frame(&self, 3, FRAME_HELLO, 0, &three.base);
		one_replica_simple(&self, 1, FRAME_CLOSE, 0);
		if (self.replica->round.source != cases[i].source)
			fprintf(stderr, "contradicted: %s\n", cases[i].what);
		CU_ASSERT_EQUAL(self.replica->round.source, cases[i].source);
		one_replica_free(&self);
	}
}

/*
 * A node that needs an older entry than the source has must copy its state, and reports nothing of
 * its own.
 */
static void test_farthest_back_of_equals(void)
{
	static const struct {
		const char *what;
		uint64_t last[2], first[2];
		uint32_t source;
	} cases[] = {
		{ "all the same", { 9, 9 }, { 6, 6 }, 1 },
		{ "the second goes back farther", { 9, 9 }, { 6, 5 }, 3 },
		{ "the first does", { 9, 9 }, { 5, 6 }, 1 },
		{ "the shorter one is newer", { 9, 8 }, { 6, 1 }, 1 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct one_replica self;

		one_replica_init(&self, false);
		one_replica_meet(&self);
		for (unsigned k = 0; k < 2; k++) {
			Wire__Hello body = one_replica_hello(5, 5, cases[i].last[k], 11 + 2 * k);

			body.first_index = cases[i].first[k];
			body.applied = cases[i].last[k];
			one_replica_frame(&self, 1 + 2 * k, FRAME_HELLO, 0, &body.base);
		}
		one_replica_simple(&self, 1, FRAME_CLOSE, 0);
		if (self.replica->round.source != cases[i].source)
			fprintf(stderr, "of equals: %s\n", cases[i].what);
		CU_ASSERT_EQUAL(self.replica->round.source, cases[i].source);
		one_replica_free(&self);
	}
}

/* The voters come from the member that has applied most, whichever is the source. */
static void test_voters_of_the_most_applied(void)
{
	static uint32_t old[] = { 1, 2, 3 }, new[] = { 2, 3 };
	static uint64_t disks[] = { 0, 0, 0 };
	struct one_replica self;
	Wire__Hello body = one_replica_hello(1, 1, 5, 13);

	one_replica_init(&self, true);
	one_replica_meet(&self);
	body.voters = new;
	body.voter_disks = disks;
	body.n_voters = body.n_voter_disks = 2;
	body.applied = 5;
	one_replica_frame(&self, 3, FRAME_HELLO, 0, &body.base);
	body = one_replica_hello(2, 2, 6, 11);
	body.voters = old;
	body.voter_disks = disks;
	body.n_voters = body.n_voter_disks = 3;
	body.applied = 1;
	one_replica_frame(&self, 1, FRAME_HELLO, 0, &body.base);
	one_replica_simple(&self, 1, FRAME_CLOSE, 0);
	CU_ASSERT_EQUAL(self.replica->round.source, 1);
	CU_ASSERT_EQUAL(self.replica->round.electorate.n, 1);
	CU_ASSERT_EQUAL(self.replica->round.electorate.counted[0], 6);
	CU_ASSERT_EQUAL(self.replica->round.electorate.voters[0].n, 2);
	one_replica_free(&self);
}

/*
 * Node 1 knows its own disk only. Node 2, with an empty one, may have lost another, on which was
 * what it acknowledged to node 3: without node 3 that cannot be ruled out.
 */
static void test_young_cluster(void)
{
	static uint32_t voters[] = { 1, 2, 3 };
	static uint64_t disks[] = { 11, 0, 0 };

	for (unsigned all = 0; all < 2; all++) {
		struct one_replica self;
		Wire__Hello body = one_replica_hello(2, 2, 3, 11);

		one_replica_init(&self, true);
		one_replica_meet(&self);
		body.voters = voters;
		body.voter_disks = disks;
		body.n_voters = body.n_voter_disks = 3;
		body.applied = 1;
		one_replica_frame(&self, 1, FRAME_HELLO, 0, &body.base);
		body = one_replica_hello(2, 2, 4, 13);
		if (all)
			one_replica_frame(&self, 3, FRAME_HELLO, 0, &body.base);
		one_replica_simple(&self, 1, FRAME_CLOSE, 0);
		CU_ASSERT_EQUAL(self.replica->round.phase, all ? PHASE_SYNC : PHASE_WAIT);
		CU_ASSERT_EQUAL(self.replica->round.source, all ? 3 : 0);
		CU_ASSERT_EQUAL(strstr(one_replica_why_not(&self),
				       "all must be, until n2 and n3 took "
				       "part once") == NULL,
				all);
		one_replica_free(&self);
	}
}

static void test_no_cluster(void)
{
	struct one_replica self;
	Wire__Hello body = one_replica_hello(0, 0, 0, 11);

	one_replica_init(&self, true);
	CU_ASSERT_STRING_EQUAL(one_replica_why_not(&self), "not in the group yet");
	one_replica_meet(&self);
	one_replica_frame(&self, 1, FRAME_HELLO, 0, &body.base);
	one_replica_simple(&self, 1, FRAME_CLOSE, 0);
	CU_ASSERT_STRING_EQUAL(one_replica_why_not(&self),
			       "no cluster yet: this node waits to learn of one");
	one_replica_free(&self);
}

/* Node 2 has applied entry 2; the others have a newer epoch without it, or with another one. */
static void old_copy(uint64_t last)
{
	struct one_replica self;
	Wire__Hello body = one_replica_hello(1, 1, 1, 11);

	one_replica_init(&self, false);
	one_replica_open_epoch(&self);
	self.replica->round.acked[0] = 2;
	commit_advance(self.replica, &self.update);
	CU_ASSERT_EQUAL(self.toy->index, 2);
	self.round.sequence++;
	one_replica_persisted(&self);
	one_replica_simple(&self, 1, FRAME_SYNC_START, 0);
	one_replica_echo(&self);
	body = one_replica_hello(5, 5, last, 11);
	one_replica_frame(&self, 1, FRAME_HELLO, 0, &body.base);
	body = one_replica_hello(5, 5, last, 13);
	one_replica_frame(&self, 3, FRAME_HELLO, 0, &body.base);
	/* So it was in an earlier round with another source. */
	self.replica->against = node_bit(3);
	one_replica_simple(&self, 1, FRAME_CLOSE, 0);
	/* As long as no majority goes on without this node, it may be the others that are wrong. */
	CU_ASSERT_EQUAL(self.update.leave, LEAVE_NO);
	CU_ASSERT_STRING_EQUAL(one_replica_why_not(&self),
			       "the logs of this node and of n1 and n3 exclude each other "
			       "(this node has applied entries that are missing there): an old "
			       "copy of a disk is in use, and no majority tells where yet; if "
			       "that lasts, stop clusterd there");
	one_replica_tick(&self, 5000);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "rejoin");
	one_replica_simple(&self, 1, FRAME_READY, 6);
	CU_ASSERT_EQUAL(self.update.leave, LEAVE_NO);
	one_replica_simple(&self, 3, FRAME_READY, 6);
	CU_ASSERT_EQUAL(self.update.leave, LEAVE_DAMAGED);
	CU_ASSERT_PTR_NOT_NULL(strstr(self.update.leave_why, "an old copy"));
	CU_ASSERT_STRING_EQUAL(one_replica_why_not(&self), "this node is about to leave");
	one_replica_free(&self);
}

static void test_old_copy(void)
{
	old_copy(1);
	old_copy(2);
}

/* Between the last answer and the CLOSE no member is missing. */
static void test_all_answered(void)
{
	Wire__Hello body = one_replica_hello(1, 1, 1, 11);
	struct one_replica self;

	one_replica_init(&self, false);
	one_replica_meet(&self);
	one_replica_frame(&self, 1, FRAME_HELLO, 0, &body.base);
	CU_ASSERT_STRING_EQUAL(one_replica_why_not(&self), "joining: waiting for an answer of n3");
	body.disk_id = 13;
	one_replica_frame(&self, 3, FRAME_HELLO, 0, &body.base);
	CU_ASSERT_STRING_EQUAL(one_replica_why_not(&self),
			       "joining: all have answered, n1 goes on");
	one_replica_free(&self);
}

UNIT_MAIN("clusterd/core/log/hello", { "all answered", test_all_answered },
	  { "hello is checked", test_hello_is_checked },
	  { "hello waits for the disk", test_hello_waits_for_the_disk },
	  { "close decides", test_close_decides },
	  { "contradicted sources", test_contradicted_sources },
	  { "of equals the farthest back", test_farthest_back_of_equals },
	  { "voters of the most applied", test_voters_of_the_most_applied },
	  { "young cluster", test_young_cluster },
	  { "no cluster", test_no_cluster }, { "old copy", test_old_copy })
