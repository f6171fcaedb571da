/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_SIM_ONE_REPLICA_H
#define TESTS_SIM_ONE_REPLICA_H

/*
 * This fixture holds one replica, node 2 of three, with a disk and a toy above it. The test plays
 * the other members: it hands in frames as the group would and looks at what the replica answers.
 * It may also look into the replica, which is why view_change.h comes along. An impossible state
 * fails a CUnit assertion.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "clusterd/core/log/view_change.h"
#include "tests/sim/toy.h"

enum {
	ONE_REPLICA_SELF = 2,
	ONE_REPLICA_BOOT = 100
}; /* boot ids: 100 + node; disk ids: 10 + node */

extern const uint32_t one_replica_everybody[3];

struct one_replica {
	struct disk *disk;
	struct toy *toy;
	struct replica *replica;
	struct update update;     /* of the last step */
	struct frame_round round; /* of the frames that are handed in */
	uint64_t now_ms;
};

/* With entry 1 applied; or with an empty disk. */
void one_replica_init(struct one_replica *self, bool empty);
void one_replica_free(struct one_replica *self);
/* The replica alone, above the fixture's toy, with nothing loaded; the caller frees it. */
struct replica *one_replica_make(struct one_replica *self);

/* One step. Its result is in self->update until the next. */
void one_replica_happen(struct one_replica *self, struct event *event);
void one_replica_view(struct one_replica *self, const uint32_t *members, size_t n);
void one_replica_tick(struct one_replica *self, uint64_t after_ms);
/* Everything handed out so far is on disk. */
void one_replica_persisted(struct one_replica *self);
void one_replica_frame(struct one_replica *self, uint32_t sender, uint16_t type, uint64_t epoch,
		       const ProtobufCMessage *body);
/* A frame with an empty body. */
void one_replica_simple(struct one_replica *self, uint32_t sender, uint16_t type, uint64_t epoch);
/* Hands the only frame of the last update back to the replica, as the group does. */
void one_replica_echo(struct one_replica *self);

/* Up to the point where all but CLOSE is there; the others are like this node. */
void one_replica_meet(struct one_replica *self);
/* The same, and on until epoch 2 is open and this node's part of it on disk. */
void one_replica_open_epoch(struct one_replica *self);

/* The types of the frames in the last update, "hello ready". Good until the next call. */
const char *one_replica_sent(const struct one_replica *self);
/* Why the replica is not ready, "" if it is. */
const char *one_replica_why_not(const struct one_replica *self);

/* Bodies: a HELLO of this protocol, and an entry, which the caller or its chunk frees. */
Wire__Hello one_replica_hello(uint64_t promised, uint64_t epoch, uint64_t index, uint64_t disk);
Wire__Entry *one_replica_entry(uint64_t index, uint64_t epoch, const char *text);

#endif
