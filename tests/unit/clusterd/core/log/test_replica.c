/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests one replica among members played by the test: what it loads, which frames it accepts, what
 * it commits. Its rounds: test_hello.c, test_catch_up.c. Stories of whole clusters:
 * test_view_change.c.
 */
#include "clusterd/core/log/replica.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tests/sim/one_replica.h"
#include "tests/unit/unit.h"

/* ---------------------------------------------------------------- loading */

static void test_load(void)
{
	static const struct {
		const char *what;
		uint64_t entries[4][2];		/* index, epoch; 0 ends */
		uint64_t applied, applied_epoch;
		int r;
	} cases[] = {
		{ "nothing", { { 0 } }, 0, 0, 0 },
		{ "a state alone", { { 0 } }, 7, 3, 0 },
		{ "a log alone", { { 1, 1 }, { 2, 1 } }, 0, 0, 0 },
		{ "both", { { 5, 1 }, { 6, 2 }, { 7, 2 } }, 6, 2, 0 },
		{ "all applied", { { 5, 1 }, { 6, 2 } }, 6, 2, 0 },
		{ "trimmed up to the state", { { 7, 2 } }, 6, 2, 0 },
		{ "a gap between", { { 8, 2 } }, 6, 2, -EBADMSG },
		{ "a gap in the log", { { 1, 1 }, { 3, 1 } }, 0, 0, -EBADMSG },
		{ "an epoch that falls", { { 1, 2 }, { 2, 1 } }, 0, 0, -EBADMSG },
		{ "no epoch", { { 1, 0 } }, 0, 0, -EBADMSG },
		{ "state ahead of the log", { { 5, 1 } }, 6, 1, -EBADMSG },
		{ "another epoch at the state", { { 5, 1 }, { 6, 1 } }, 5, 2, -EBADMSG },
		{ "a state of no epoch", { { 0 } }, 7, 0, -EBADMSG },
		{ "a state beyond all numbers", { { 0 } }, UINT64_MAX, 3, -EBADMSG },
		{ "a log beyond all numbers",
		  { { ROUND_NUMBER_MAX, 1 }, { ROUND_NUMBER_MAX + 1, 1 } },
		  ROUND_NUMBER_MAX, 1, -EBADMSG },
		{ "an epoch beyond all numbers", { { 0 } }, 7, ROUND_NUMBER_MAX + 1, -EBADMSG },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct one_replica self = { .toy = toy_new() };
		int r = 0;

		self.toy->index = cases[i].applied;
		self.toy->epoch = cases[i].applied_epoch;
		self.replica = one_replica_make(&self);
		for (size_t k = 0; r == 0 && k < 4 && cases[i].entries[k][0]; k++)
			r = replica_load_entry(self.replica, cases[i].entries[k][0],
					       cases[i].entries[k][1], "x", 1);
		if (r == 0)
			r = replica_load_done(self.replica);
		if (r != cases[i].r)
			fprintf(stderr, "load: %s: %d\n", cases[i].what, r);
		CU_ASSERT_EQUAL(r, cases[i].r);
		replica_free(self.replica);
		toy_free(self.toy);
	}
}

/* ---------------------------------------------------------------- senders and timing */

static void test_strangers(void)
{
	static const uint32_t far[] = { 2, 70 };
	struct one_replica self;
	Wire__Hello body = one_replica_hello(1, 1, 1, 11);
	struct frame_header header = { .type = FRAME_SYNC_START, .boot_id = 9, .cluster = { 1 } };
	struct event event = { .kind = EVENT_FRAME };

	one_replica_init(&self, false);
	one_replica_view(&self, far, 2);
	CU_ASSERT_EQUAL(self.replica->members, 2);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(one_replica_why_not(&self), "(node 70 is ignored: ids go from 1 to 64)"));
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "sync-start");
	one_replica_frame(&self, 1, FRAME_HELLO, 0, &body.base); /* no member */
	one_replica_frame(&self, 70, FRAME_HELLO, 0, &body.base);
	CU_ASSERT_EQUAL(self.replica->refused, 2);
	/* A member of another cluster starts a round in vain. */
	one_replica_view(&self, one_replica_everybody, 3);
	header.round = (struct frame_round){ 1, 1, 9 };
	event.frame = (struct event_frame){ 1, &header, &body.base };
	one_replica_happen(&self, &event);
	CU_ASSERT_EQUAL(self.replica->round.phase, PHASE_IDLE);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(one_replica_why_not(&self), "(n1 belongs to another cluster; where"));
	/* And this one, next in line, does not wait for it: the other learns whose this node is. */
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "sync-start");
	one_replica_happen(&self, &event);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "");
	one_replica_free(&self);
}

/* A node of a cluster that was forced from this one holds it up, until it is of this one again. */
static void test_superseded(void)
{
	struct one_replica self;

	one_replica_init(&self, false);
	one_replica_open_epoch(&self);
	one_replica_simple(&self, 2, FRAME_SUPERSEDED, 0); /* by its own word, nothing */
	CU_ASSERT_EQUAL(self.replica->superseders, 0);
	CU_ASSERT_STRING_EQUAL(one_replica_why_not(&self), "");
	one_replica_simple(&self, 3, FRAME_SUPERSEDED, 0);
	CU_ASSERT_EQUAL(self.replica->superseders, 4);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "rejoin");
	CU_ASSERT_PTR_NOT_NULL(strstr(one_replica_why_not(&self), "n3 goes on with a new cluster"));
	one_replica_simple(&self, 1, FRAME_SYNC_START, 0);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "");
	self.round = (struct frame_round){ 3, 1, ONE_REPLICA_BOOT + 3 };
	one_replica_simple(&self, 3, FRAME_SYNC_START, 0);
	CU_ASSERT_EQUAL(self.replica->superseders, 0);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "hello");
	one_replica_free(&self);
}

static void test_left_out(void)
{
	struct one_replica self;
	Wire__Hello body = one_replica_hello(1, 1, 1, 11);

	one_replica_init(&self, false);
	one_replica_view(&self, one_replica_everybody, 3);
	one_replica_simple(&self, 1, FRAME_SYNC_START, 0);
	one_replica_frame(&self, 1, FRAME_HELLO, 0, &body.base);
	body.disk_id = 13;
	one_replica_frame(&self, 3, FRAME_HELLO, 0, &body.base);
	one_replica_simple(&self, 1, FRAME_CLOSE, 0);
	CU_ASSERT_EQUAL(self.replica->round.phase, PHASE_OUT);
	one_replica_simple(&self, 1, FRAME_READY, 2);
	one_replica_simple(&self, 3, FRAME_READY, 2);
	CU_ASSERT_FALSE(self.replica->round.open);
	one_replica_tick(&self, 4999);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "");
	one_replica_tick(&self, 1);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "rejoin");
	one_replica_tick(&self, 9999);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "");
	one_replica_tick(&self, 1);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "rejoin");
	one_replica_tick(&self, 20000);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "rejoin");
	one_replica_tick(&self, 40000);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "sync-start");
	one_replica_free(&self);
}

static void test_propose(void)
{
	struct buf command = { 0 }, large = { 0 };
	struct one_replica self;

	one_replica_init(&self, false);
	buf_append_str(&command, "x");
	memset(buf_reserve(&large, 57 * 1024), 'x', 57 * 1024);
	large.len = 57 * 1024;
	CU_ASSERT_EQUAL(replica_propose(self.replica, &command, 1, &self.update), -EAGAIN);
	one_replica_open_epoch(&self);
	CU_ASSERT_EQUAL(replica_propose(self.replica, &large, 1, &self.update), -EMSGSIZE);
	CU_ASSERT_EQUAL(replica_propose(self.replica, &command, 1, &self.update), 0);
	one_replica_view(&self, one_replica_everybody, 2);
	CU_ASSERT_EQUAL(replica_propose(self.replica, &command, 1, &self.update), -EAGAIN);
	buf_free(&command);
	buf_free(&large);
	one_replica_free(&self);
}

/* ---------------------------------------------------------------- commit */

static void test_commit(void)
{
	struct one_replica self;
	Wire__Ack ack = WIRE__ACK__INIT;
	struct replica_standing standing;

	one_replica_init(&self, false);
	one_replica_open_epoch(&self);
	replica_standing(self.replica, &standing);
	CU_ASSERT_TRUE(standing.open && standing.ready);
	CU_ASSERT_EQUAL(standing.leader, 1);
	CU_ASSERT_EQUAL(standing.ready_nodes, 3);
	CU_ASSERT_EQUAL(standing.epoch_nodes, 7);
	CU_ASSERT_PTR_NULL(standing.why_not);
	CU_ASSERT_EQUAL(standing.committed, 1);
	/* No node can have an undelivered entry; node 3 is not READY; an index of 0. */
	ack.index = 3;
	one_replica_frame(&self, 1, FRAME_ACK, 2, &ack.base);
	ack.index = 2;
	one_replica_frame(&self, 3, FRAME_ACK, 2, &ack.base);
	ack.index = 0;
	one_replica_frame(&self, 1, FRAME_ACK, 2, &ack.base);
	CU_ASSERT_EQUAL(self.replica->refused, 3);
	/* Another epoch. */
	ack.index = 2;
	one_replica_frame(&self, 1, FRAME_ACK, 3, &ack.base);
	CU_ASSERT_EQUAL(self.toy->index, 1);
	one_replica_frame(&self, 1, FRAME_ACK, 2, &ack.base);
	CU_ASSERT_EQUAL(self.toy->index, 2);
	one_replica_free(&self);
}

/*
 * An entry of an older epoch that a majority has is not committed by that: another log with a newer
 * epoch could still take its place (Raft, figure 8).
 */
static void test_commit_of_older_epoch(void)
{
	struct one_replica self;
	Wire__Ack ack = WIRE__ACK__INIT;
	Wire__Hello body = one_replica_hello(2, 2, 2, 11);

	one_replica_init(&self, false);
	one_replica_open_epoch(&self);
	self.round.sequence++;
	one_replica_simple(&self, 1, FRAME_SYNC_START, 0);
	one_replica_echo(&self);
	one_replica_frame(&self, 1, FRAME_HELLO, 0, &body.base);
	body.disk_id = 13;
	one_replica_frame(&self, 3, FRAME_HELLO, 0, &body.base);
	one_replica_simple(&self, 1, FRAME_CLOSE, 0);
	one_replica_persisted(&self);
	one_replica_echo(&self);
	one_replica_simple(&self, 1, FRAME_READY, 3);
	CU_ASSERT_TRUE(self.update.opened);
	CU_ASSERT_EQUAL(self.replica->round.base, 2);
	CU_ASSERT_EQUAL(self.toy->index, 1);
	one_replica_persisted(&self);
	one_replica_echo(&self);
	CU_ASSERT_EQUAL(self.toy->index, 1);
	ack.index = 3;
	one_replica_frame(&self, 1, FRAME_ACK, 3, &ack.base);
	CU_ASSERT_EQUAL(self.toy->index, 3);
	one_replica_free(&self);
}

/* A member may have left and come back in between, and lost all that it knew. */
static void test_same_members_again(void)
{
	struct one_replica self;
	struct replica_standing standing;

	one_replica_init(&self, false);
	one_replica_open_epoch(&self);
	one_replica_view(&self, one_replica_everybody, 3);
	replica_standing(self.replica, &standing);
	CU_ASSERT_FALSE(standing.open);
	one_replica_free(&self);
}

static void test_ack_once_per_sync(void)
{
	Wire__Append append = WIRE__APPEND__INIT;
	struct one_replica self;

	one_replica_init(&self, false);
	one_replica_open_epoch(&self);
	append.command.data = (uint8_t *)"x";
	append.command.len = 1;
	for (uint32_t i = 0; i < 5; i++) {
		one_replica_frame(&self, 1, FRAME_APPEND, 2, &append.base);
		CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "");
		CU_ASSERT_EQUAL(self.update.persists_n, 1);
	}
	append.command.len = 0;
	one_replica_frame(&self, 1, FRAME_APPEND, 2, &append.base);
	CU_ASSERT_EQUAL(self.replica->refused, 1);
	one_replica_persisted(&self);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "ack");
	CU_ASSERT_EQUAL(self.replica->round.ack_sent, 7);
	/* It comes back, or is said again. */
	one_replica_tick(&self, 2000);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "ack");
	one_replica_echo(&self);
	one_replica_tick(&self, 2000);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "");
	one_replica_free(&self);
}

/* Else the others go on without this node, while it takes itself for one of them. */
static void test_ready_until_heard(void)
{
	Wire__Hello body = one_replica_hello(1, 1, 1, 11);
	struct one_replica self;

	one_replica_init(&self, false);
	one_replica_meet(&self);
	one_replica_frame(&self, 1, FRAME_HELLO, 0, &body.base);
	body.disk_id = 13;
	one_replica_frame(&self, 3, FRAME_HELLO, 0, &body.base);
	one_replica_simple(&self, 1, FRAME_CLOSE, 0);
	one_replica_persisted(&self);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "ready");
	/* This frame is lost. */
	one_replica_simple(&self, 1, FRAME_READY, 2);
	CU_ASSERT_FALSE(self.update.opened);
	one_replica_simple(&self, 3, FRAME_READY, 2);
	CU_ASSERT_TRUE(self.update.opened);
	CU_ASSERT_PTR_NOT_NULL(
		strstr(one_replica_why_not(&self), "have yet to hear that this node"));
	one_replica_persisted(&self);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "ack");
	/* No member takes an acknowledgement of a node that is not ready. */
	one_replica_tick(&self, 2000);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "ready");
	one_replica_echo(&self);
	CU_ASSERT_STRING_EQUAL(one_replica_why_not(&self), "");
	one_replica_tick(&self, 2000);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "ack");
	one_replica_echo(&self);
	one_replica_tick(&self, 2000);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "");
	one_replica_free(&self);
}

UNIT_MAIN("clusterd/core/log/replica", { "load", test_load }, { "strangers", test_strangers },
	  { "superseded", test_superseded }, { "left out", test_left_out },
	  { "propose", test_propose }, { "commit", test_commit },
	  { "commit of an older epoch", test_commit_of_older_epoch },
	  { "same members again", test_same_members_again },
	  { "ack once per sync", test_ack_once_per_sync },
	  { "ready until heard", test_ready_until_heard })
