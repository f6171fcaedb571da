/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests one replica among members that send arbitrary frames. */
#include "clusterd/core/log/replica.h"

#include <stdlib.h>
#include <string.h>

#include "tests/sim/one_replica.h"
#include "tests/sim/rng.h"
#include "tests/unit/unit.h"
#include "wire/message.h"

static uint64_t some(struct rng *rng)
{
	static const uint64_t edges[] = { 0, 1, 2, 3, 4, 5, 11, 12, 13, 101, 102, 103, 4096,
					  UINT32_MAX, UINT64_MAX - 1, UINT64_MAX,
					  UINT64_C(1) << 62 };

	return edges[rng_below(rng, ARRAY_SIZE(edges))];
}

/* Half of them make sense, or nothing would ever come of it. */
static void fill(struct rng *rng, ProtobufCMessage *body, uint16_t type, uint32_t sender)
{
	if (type == FRAME_HELLO && rng_below(rng, 2)) {
		*(Wire__Hello *)body = one_replica_hello(rng_below(rng, 9), 1 + rng_below(rng, 9),
							 1 + rng_below(rng, 3), 10 + sender);
		((Wire__Hello *)body)->applied = rng_below(rng, 2);
	} else if (type == FRAME_HELLO) {
		Wire__Hello *it = (Wire__Hello *)body;

		*it = one_replica_hello(some(rng), some(rng), some(rng), some(rng));
		it->applied = some(rng);
		it->first_index = some(rng);
	} else if (type == FRAME_LOG_CHUNK) {
		Wire__LogChunk *it = (Wire__LogChunk *)body;

		it->seq = rng_below(rng, 3);
		it->last = rng_below(rng, 2);
		it->entries = calloc(2, sizeof(*it->entries));
		it->entries[it->n_entries++] = one_replica_entry(some(rng), some(rng), "x");
		it->entries[it->n_entries++] = one_replica_entry(some(rng), some(rng), "y");
	} else if (type == FRAME_SNAP_CHUNK) {
		Wire__SnapChunk *it = (Wire__SnapChunk *)body;

		it->seq = rng_below(rng, 3);
		it->last = rng_below(rng, 2);
		it->index = some(rng);
		it->epoch = some(rng);
		it->digest = some(rng);
	} else if (type == FRAME_ACK) {
		((Wire__Ack *)body)->index = some(rng);
	} else if (type == FRAME_APPEND) {
		((Wire__Append *)body)->command.data = (uint8_t *)strdup("z");
		((Wire__Append *)body)->command.len = rng_below(rng, 2);
	}
}

static void hostile_frame(struct one_replica *self, struct rng *rng)
{
	/* Not often a new round, so that things come about in one. */
	uint16_t type = (uint16_t)(rng_below(rng, 30) ?
				   FRAME_HELLO + rng_below(rng, FRAME_REJOIN - FRAME_SYNC_START) :
				   FRAME_SYNC_START);
	ProtobufCMessage *body = wire_new(frame_body_descriptor(type));
	struct frame_header header = {
		.type = type,
		.round = self->replica->round.id,
		.epoch = self->replica->round.epoch,
	};
	struct event event = { .kind = EVENT_FRAME };
	uint32_t sender = rng_below(rng, 8) ? 1 + rng_below(rng, 3) : (uint32_t)some(rng);

	header.boot_id = rng_below(rng, 8) ? ONE_REPLICA_BOOT + sender : some(rng);
	if (type == FRAME_SYNC_START && rng_below(rng, 4))
		header.round = (struct frame_round){ sender, 1 + rng_below(rng, 9),
						     ONE_REPLICA_BOOT + sender };
	if (rng_below(rng, 10) == 0)
		header.epoch = some(rng);
	fill(rng, body, type, sender);
	event.frame = (struct event_frame){ sender, &header, body };
	one_replica_happen(self, &event);
	wire_free(body);
}

/* No frame from the others crashes this replica. */
static void test_hostile(void)
{
	size_t opened = 0, left = 0;

	for (uint64_t seed = 1; seed <= 1000; seed++) {
		struct rng rng = { seed };
		struct one_replica self;

		one_replica_init(&self, seed % 5 == 0);
		one_replica_view(&self, one_replica_everybody, 3);
		if (seed % 5 && seed % 2)
			one_replica_open_epoch(&self);
		for (size_t i = 0; i < 300 && self.update.leave == LEAVE_NO; i++) {
			if (self.update.frames_n == 1 && rng_below(&rng, 4))
				one_replica_echo(&self);
			else if (rng_below(&rng, 10) == 0)
				one_replica_persisted(&self);
			else if (rng_below(&rng, 50) == 0)
				one_replica_tick(&self, rng_below(&rng, 20000));
			else
				hostile_frame(&self, &rng);
			opened += self.update.opened;
			CU_ASSERT_TRUE(strlen(one_replica_why_not(&self)) < 256);
		}
		left += self.update.leave != LEAVE_NO;
		one_replica_free(&self);
	}
	/* The dice reach what they are for. */
	CU_ASSERT_TRUE(opened > 100);
	CU_ASSERT_TRUE(left > 10 && left < 900);
}

UNIT_MAIN("clusterd/core/log/hostile", { "hostile", test_hostile })
