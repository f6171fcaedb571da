/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests a replica that is behind: what it takes from the log of the source, and when. */
#include "clusterd/core/log/catch_up.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/digest.h"
#include "tests/sim/one_replica.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

/* Behind node 1, whose log ends with entry 4 of epoch 3; own: 1:1 applied, then 2:2 and 2:3. */
static void fall_behind(struct one_replica *self)
{
	Wire__Hello body = one_replica_hello(3, 3, 4, 11);

	one_replica_init(self, false);
	rlog_append(&self->replica->log, 2, "b", 1, 1, &self->update);
	rlog_append(&self->replica->log, 2, "c", 1, 1, &self->update);
	replica_finish(self->replica, &self->update);
	one_replica_persisted(self);
	one_replica_meet(self);
	body.applied = 1;
	one_replica_frame(self, 1, FRAME_HELLO, 0, &body.base);
	body.disk_id = 13;
	one_replica_frame(self, 3, FRAME_HELLO, 0, &body.base);
	one_replica_simple(self, 1, FRAME_CLOSE, 0);
	CU_ASSERT_EQUAL(self->replica->round.phase, PHASE_SYNC);
}

static void send_log(struct one_replica *self, uint32_t seq, bool last, Wire__Entry *const *entries,
		     size_t n)
{
	Wire__LogChunk *chunk = wire_new(&wire__log_chunk__descriptor);

	chunk->seq = seq;
	chunk->last = last;
	chunk->entries = calloc(n + 1, sizeof(*chunk->entries));
	for (size_t i = 0; i < n; i++)
		chunk->entries[chunk->n_entries++] = entries[i];
	one_replica_frame(self, 1, FRAME_LOG_CHUNK, self->replica->round.epoch, &chunk->base);
	wire_free(chunk);
}

static const char *persists(const struct one_replica *self)
{
	static const char *const names[] = { "promise", "cut", "append", "trim",
					     "put", "del", "applied", "wipe" };
	static struct buf text;

	buf_reset(&text);
	for (size_t i = 0; i < self->update.persists_n; i++) {
		const struct persist *persist = &self->update.persists[i];
		uint64_t number = persist->kind == PERSIST_APPEND ? persist->index :
				  persist->value;

		buf_printf(&text, "%s%s %d", i ? ", " : "", names[persist->kind], (int)number);
	}
	return buf_str(&text);
}

/* Entries that the source has stay; the others go, and only then. */
static void test_cut_at_the_difference(void)
{
	struct one_replica self;

	fall_behind(&self);
	send_log(&self, 0, false, (Wire__Entry *[]){ one_replica_entry(2, 2, "b") }, 1);
	CU_ASSERT_STRING_EQUAL(persists(&self), "");
	send_log(&self, 1, true,
		 (Wire__Entry *[]){ one_replica_entry(3, 3, "C"), one_replica_entry(4, 3, "D") },
		 2);
	CU_ASSERT_STRING_EQUAL(persists(&self), "cut 2, append 3, append 4, promise 4");
	one_replica_persisted(&self);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "ready");
	one_replica_free(&self);
}

/* Behind a gap, an entry of the same epoch is another one. The source's later epoch settles it. */
static void test_cut_behind_a_gap(void)
{
	struct one_replica self;

	fall_behind(&self);
	send_log(&self, 0, true,
		 (Wire__Entry *[]){ one_replica_entry(2, 2, "a"), one_replica_entry(3, 2, "b"),
				    one_replica_entry(4, 3, "D") },
		 3);
	CU_ASSERT_STRING_EQUAL(persists(&self), "cut 1, append 2, append 3, append 4, promise 4");
	CU_ASSERT_PTR_NULL(self.replica->round.contradicted);
	one_replica_free(&self);
}

/* Entries 3 and 4 are on disk, and this node's ACK has come back for the first only. */
static void acknowledge_in_part(struct one_replica *self)
{
	Wire__Append append = WIRE__APPEND__INIT;

	one_replica_init(self, false);
	one_replica_open_epoch(self);
	append.command = (ProtobufCBinaryData){ 1, (uint8_t *)"a" };
	one_replica_frame(self, 1, FRAME_APPEND, 2, &append.base);
	one_replica_persisted(self);
	one_replica_echo(self);
	one_replica_frame(self, ONE_REPLICA_SELF, FRAME_APPEND, 2, &append.base);
	one_replica_persisted(self);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(self), "ack");
}

static void test_unconfirmed_entries(void)
{
	static const struct {
		uint32_t members[3];
		size_t n;
		bool released;		/* the others run that version */
		const char *persists, *sent;
	} views[] = {
		{ { ONE_REPLICA_SELF }, 1, true, "cut 3", "sync-start" },
		{ { 1, 2, 3 }, 3, false, "cut 3", "" },
		/* The others may go on with the round, and count the ACK. */
		{ { 1, 2, 3 }, 3, true, "", "rejoin" },
		{ { 0 }, 0, false, "", "" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(views); i++) {
		struct one_replica self;

		acknowledge_in_part(&self);
		for (size_t k = 0; k < 3 && !views[i].released; k++)
			self.replica->round.hello[k].last_digest = HELLO_NO_ENTRY;
		one_replica_view(&self, views[i].members, views[i].n);
		CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), views[i].sent);
		CU_ASSERT_STRING_EQUAL(persists(&self), views[i].persists);
		one_replica_free(&self);
	}
}

/* A log of the source's length, whose last entry a crash has left there from behind a gap. */
static void test_same_length(void)
{
	static const struct {
		const char *last;	/* of the source */
		uint64_t applied;
		enum phase phase;
		const char *persists;
	} cases[] = {
		{ "b", 1, PHASE_STORE, "" },
		{ "x", 2, PHASE_STORE, "cut 1, append 2, promise 3" },
		/* Either may have been committed. */
		{ "x", 1, PHASE_SYNC, "" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		Wire__Hello body = one_replica_hello(2, 2, 2, 11);
		struct one_replica self;

		one_replica_init(&self, false);
		rlog_append(&self.replica->log, 2, "b", 1, 1, &self.update);
		replica_finish(self.replica, &self.update);
		one_replica_persisted(&self);
		one_replica_meet(&self);
		body.applied = cases[i].applied;
		body.last_digest = digest_bytes(cases[i].last, 1);
		one_replica_frame(&self, 1, FRAME_HELLO, 0, &body.base);
		one_replica_simple(&self, 1, FRAME_CLOSE, 0);
		send_log(&self, 0, true,
			 (Wire__Entry *[]){ one_replica_entry(2, 2, cases[i].last) }, 1);
		CU_ASSERT_STRING_EQUAL(persists(&self), cases[i].persists);
		CU_ASSERT_EQUAL(self.replica->round.phase, cases[i].phase);
		CU_ASSERT_EQUAL(self.replica->against, cases[i].phase == PHASE_SYNC ? 1 : 0);
		one_replica_free(&self);
	}
}

static void test_bad_chunks(void)
{
	static const struct {
		const char *what;
		uint32_t seq;
		uint64_t index, epoch;
		const char *text;
		bool contradicts;
	} cases[] = {
		{ "out of order", 1, 2, 2, "b", false },
		{ "a gap", 0, 5, 3, "e", false },
		{ "index 0", 0, 0, 3, "e", false },
		{ "epoch 0", 0, 3, 0, "e", false },
		{ "beyond the base", 0, UINT64_MAX, 3, "e", false },
		{ "an epoch beyond the source's", 0, 3, 4, "e", false },
		{ "an epoch that falls", 0, 3, 1, "e", false },
		{ "empty", 0, 3, 3, "", false },
		{ "other content than was applied", 0, 1, 1, "x", true },
		{ "contradicts what was applied", 0, 1, 3, "x", true },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct one_replica self;

		fall_behind(&self);
		send_log(&self, cases[i].seq, true,
			 (Wire__Entry *[]){
				 one_replica_entry(cases[i].index, cases[i].epoch, cases[i].text) },
			 1);
		if (!self.replica->sync.lost ||
		    (self.replica->round.contradicted != NULL) != cases[i].contradicts)
			fprintf(stderr, "chunk: %s\n", cases[i].what);
		CU_ASSERT_TRUE(self.replica->sync.lost);
		CU_ASSERT_EQUAL(self.replica->round.contradicted != NULL, cases[i].contradicts);
		CU_ASSERT_EQUAL(self.replica->round.phase, PHASE_SYNC);
		CU_ASSERT_EQUAL(self.update.leave, LEAVE_NO);
		one_replica_tick(&self, 5000);
		CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "rejoin");
		one_replica_simple(&self, 1, FRAME_READY, 4);
		one_replica_simple(&self, 3, FRAME_READY, 4);
		CU_ASSERT_TRUE(self.replica->round.open);
		CU_ASSERT_EQUAL(self.update.leave, cases[i].contradicts ? LEAVE_DAMAGED : LEAVE_NO);
		one_replica_free(&self);
	}
}

/* APPENDs from OPEN on wait until the log is the source's. */
static void test_late_member(void)
{
	Wire__Append append = WIRE__APPEND__INIT;
	Wire__Ack ack = WIRE__ACK__INIT;
	struct one_replica self;

	fall_behind(&self);
	self.replica->round.nodes |= 4; /* node 3 takes part too */
	self.replica->round.electorate.counted[0] |= 4;
	self.replica->round.hello[2].boot_id = ONE_REPLICA_BOOT + 3;
	one_replica_simple(&self, 1, FRAME_READY, 4);
	one_replica_simple(&self, 3, FRAME_READY, 4);
	CU_ASSERT_TRUE(self.replica->round.open);
	append.command.data = (uint8_t *)"x";
	append.command.len = 1;
	one_replica_frame(&self, 3, FRAME_APPEND, 4, &append.base);
	ack.index = 6;
	one_replica_frame(&self, 1, FRAME_ACK, 4, &ack.base);
	one_replica_frame(&self, 3, FRAME_ACK, 4, &ack.base);
	CU_ASSERT_EQUAL(self.replica->refused, 0);
	CU_ASSERT_EQUAL(self.replica->committed, 1);
	send_log(&self, 0, true,
		 (Wire__Entry *[]){ one_replica_entry(2, 2, "b"), one_replica_entry(3, 3, "C"),
				    one_replica_entry(4, 3, "D") },
		 3);
	CU_ASSERT_STRING_EQUAL(persists(&self),
			       "cut 2, append 3, append 4, promise 4, append 5, append 6");
	CU_ASSERT_EQUAL(self.replica->committed, 1);
	one_replica_persisted(&self);
	CU_ASSERT_STRING_EQUAL(one_replica_sent(&self), "ready ack");
	CU_ASSERT_EQUAL(self.replica->committed, 6);
	CU_ASSERT_EQUAL(self.toy->index, 6);
	one_replica_free(&self);
}

UNIT_MAIN("clusterd/core/log/catch_up", { "cut at the difference", test_cut_at_the_difference },
	  { "cut behind a gap", test_cut_behind_a_gap },
	  { "unconfirmed entries", test_unconfirmed_entries }, { "same length", test_same_length },
	  { "bad chunks", test_bad_chunks }, { "late member", test_late_member })
