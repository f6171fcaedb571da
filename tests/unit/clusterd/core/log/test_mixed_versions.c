/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests rounds with mixed versions: which members take part, which stay out, and the reasons. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/log/view_change.h"
#include "tests/sim/one_replica.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

struct version {
	uint32_t proto_min, proto_max, feature_max, feature_level;
};

static void answer(struct one_replica *self, uint32_t node, const struct version *version)
{
	Wire__Hello body = one_replica_hello(1, 1, 1, 10 + node);

	body.applied = 1;
	body.proto_min = version->proto_min;
	body.proto_max = version->proto_max;
	body.feature_max = version->feature_max;
	body.feature_level = version->feature_level;
	body.version = (char *)(node == 1 ? "1.4" : "1.6");
	one_replica_frame(self, node, FRAME_HELLO, 0, &body.base);
}

/* This node is node 2. It speaks protocol 1 alone, and knows feature level 1. */
static void test_participants(void)
{
	static const struct {
		const char *what;
		struct version one, three;
		enum phase phase;
		uint64_t nodes;
		unsigned protocol;
		const char *why;
	} cases[] = {
		{ "all the same", { 1, 1, 1, 1 }, { 1, 1, 1, 1 }, PHASE_STORE, 7, 1,
		  "waiting for the disk of this node" },
		{ "newer ones that speak it, too", { 1, 2, 2, 1 }, { 1, 3, 4, 1 }, PHASE_STORE, 7,
		  1, "waiting for the disk of this node" },
		{ "one that does not", { 1, 1, 1, 1 }, { 2, 3, 1, 1 }, PHASE_STORE, 3, 1,
		  "waiting for the disk of this node" },
		{ "a majority that does not", { 2, 3, 1, 1 }, { 2, 2, 1, 1 }, PHASE_OUT, 5, 2,
		  "left out: the clusterd here (9.9) speaks protocols 1 to 1, but the others speak "
		  "2: install a version here that speaks it; until then its guests run on, and "
		  "nothing is changed here" },
		{ "three that cannot meet", { 2, 2, 1, 1 }, { 3, 3, 1, 1 }, PHASE_WAIT, 4, 3,
		  "no quorum: of the voters n1, n2 and n3, only n3 is here; n1 cannot "
		  "take part: the clusterd there (1.4) speaks protocols 2 to 2, but the others "
		  "speak 3: install a version there that speaks it; n2 cannot take part: the "
		  "clusterd there (9.9) speaks protocols 1 to 1, but the others speak 3: install a "
		  "version there that speaks it" },
		{ "a level that this one does not know", { 1, 1, 2, 2 }, { 1, 1, 2, 1 }, PHASE_OUT,
		  5, 1,
		  "left out: the clusterd here (9.9) knows feature levels up to 1, but the cluster "
		  "is at 2: install a newer version here; until then its guests run on, and "
		  "nothing is changed here" },
		{ "a level that too many do not know", { 1, 1, 2, 2 }, { 1, 1, 1, 1 }, PHASE_WAIT,
		  1, 1,
		  "no quorum: of the voters n1, n2 and n3, only n1 is here; n2 cannot "
		  "take part: the clusterd there (9.9) knows feature levels up to 1, but the "
		  "cluster is at 2: install a newer version there; n3 cannot take part: the "
		  "clusterd there (1.6) knows feature levels up to 1, but the cluster is at 2: "
		  "install a newer version there" },
		{ "a daemon that tells of no level knows the first", { 1, 1, 0, 1 },
		  { 1, 1, 0, 0 }, PHASE_STORE, 7, 1, "waiting for the disk of this node" },
		{ "who does not know the level is not asked what it speaks", { 1, 1, 3, 1 },
		  { 2, 2, 1, 1 }, PHASE_STORE, 3, 1, "waiting for the disk of this node" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		const struct view_change *round;
		struct one_replica self;

		one_replica_init(&self, false);
		one_replica_meet(&self);
		snprintf(self.replica->round.hello[1].version,
			 sizeof(self.replica->round.hello[1].version), "9.9");
		answer(&self, 1, &cases[i].one);
		answer(&self, 3, &cases[i].three);
		one_replica_simple(&self, 1, FRAME_CLOSE, 0);
		round = &self.replica->round;
		if (round->phase != cases[i].phase ||
		    strcmp(one_replica_why_not(&self), cases[i].why) != 0)
			fprintf(stderr, "versions: %s: %s\n", cases[i].what,
				one_replica_why_not(&self));
		CU_ASSERT_EQUAL(round->phase, cases[i].phase);
		CU_ASSERT_EQUAL(round->able.nodes, cases[i].nodes);
		CU_ASSERT_EQUAL(round->able.protocol, cases[i].protocol);
		CU_ASSERT_STRING_EQUAL(one_replica_why_not(&self), cases[i].why);
		one_replica_free(&self);
	}
}

/* Its rounds would only close the epoch of the others, again and again. */
static void test_left_out_is_quiet(void)
{
	static const struct version newer = { 1, 1, 2, 2 };
	struct one_replica self;

	one_replica_init(&self, false);
	one_replica_meet(&self);
	answer(&self, 1, &newer);
	answer(&self, 3, &newer);
	one_replica_simple(&self, 1, FRAME_CLOSE, 0);
	CU_ASSERT_EQUAL(self.replica->round.phase, PHASE_OUT);
	CU_ASSERT_EQUAL(self.update.persists_n, 0);
	CU_ASSERT_EQUAL(self.update.deadline_ms, 0);
	for (unsigned i = 0; i < 20; i++) {
		one_replica_tick(&self, 60000);
		CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "");
	}
	/* The others go on without it, and what they say is nothing to it. */
	one_replica_simple(&self, 1, FRAME_READY, 2);
	one_replica_simple(&self, 3, FRAME_READY, 2);
	CU_ASSERT_FALSE(self.replica->round.open);
	CU_ASSERT_EQUAL(self.toy->index, 1);
	/* Another view is another chance. */
	self.round.sequence++;
	one_replica_view(&self, one_replica_everybody, 3);
	one_replica_simple(&self, 1, FRAME_SYNC_START, 0);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "hello");
	one_replica_free(&self);
}

/* A member that has the newest log but cannot take part is not the source. */
static void test_source_is_able(void)
{
	struct one_replica self;
	Wire__Hello one = one_replica_hello(5, 5, 9, 11), three = one_replica_hello(1, 1, 1, 13);

	one.proto_min = one.proto_max = 2;
	one_replica_init(&self, false);
	one_replica_meet(&self);
	one_replica_frame(&self, 1, FRAME_HELLO, 0, &one.base);
	one_replica_frame(&self, 3, FRAME_HELLO, 0, &three.base);
	one_replica_simple(&self, 1, FRAME_CLOSE, 0);
	CU_ASSERT_EQUAL(self.replica->round.source, 2);
	CU_ASSERT_EQUAL(self.replica->round.nodes, 6);
	/* Its promise counts all the same. */
	CU_ASSERT_EQUAL(self.replica->round.epoch, 6);
	one_replica_free(&self);
}

/*
 * The frames by which members meet are the same in all versions; the rest use the round's protocol.
 */
static void test_frames_carry_the_protocol(void)
{
	struct one_replica self;
	struct frame_header header;
	ProtobufCMessage *body;
	static const uint16_t meeting[] = { FRAME_SYNC_START, FRAME_HELLO, FRAME_CLOSE,
					    FRAME_REJOIN };

	for (size_t i = 0; i < ARRAY_SIZE(meeting); i++)
		CU_ASSERT_TRUE(frame_type_is_always(meeting[i]));
	CU_ASSERT_FALSE(frame_type_is_always(FRAME_APPEND));
	one_replica_init(&self, false);
	one_replica_open_epoch(&self);
	self.replica->round.able.protocol = frame_protocols.max + 1;
	{
		Wire__Ack ack = WIRE__ACK__INIT;
		_cleanup_(buf_free) struct buf frame = { 0 };

		CU_ASSERT_EQUAL(replica_encode(self.replica, FRAME_ACK, 0, &ack.base, &frame), 0);
		CU_ASSERT_EQUAL(frame.data[4], frame_protocols.max + 1);
		CU_ASSERT_EQUAL(frame_decode(frame.data, frame.len, &header, &body),
				-EPROTONOSUPPORT);
	}
	one_replica_free(&self);
}

UNIT_MAIN("clusterd/core/log/mixed_versions", { "participants", test_participants },
	  { "left out is quiet", test_left_out_is_quiet },
	  { "source is able", test_source_is_able },
	  { "frames carry the protocol", test_frames_carry_the_protocol })
