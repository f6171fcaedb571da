/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef TESTS_SIM_MODEL_CPG_MODEL_H
#define TESTS_SIM_MODEL_CPG_MODEL_H

/*
 * A model of the guarantees of Corosync's closed process group (extended virtual synchrony, Moser
 * et al. 1994), and of nothing else:
 *
 * - A view has members and one order of messages, the same for all of them; each member
 *   delivers at its own pace, its own messages too.
 * - Members that go from one view to the next together deliver the same messages of the old one.
 *   Others may have delivered fewer or more: a node cut off may have delivered messages of its own
 *   that no other node ever gets.
 * - They get all messages of one another; with cpg_model_allow_gaps() also behind one that none of
 *   them got, and they are not told of that gap.
 * - A message not yet in the order when the view changes gets its place in the next one.
 * - A node that crashes stays a member until the view changes. A member may be a ghost, that never
 *   sends anything.
 *
 * Nodes are 1 … n, sets of them bits (node n is bit n - 1).
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "tests/sim/rng.h"
#include "wire/frame.h"

enum { CPG_MODEL_NODES_MAX = 64 };

struct cpg_model;

/*
 * A message is shared by all receivers and decoded once. Take a reference to keep it after a call.
 */
struct cpg_model_message {
	uint32_t refs, sender;
	struct buf frame;
	struct frame_header header;
	ProtobufCMessage *body; /* NULL: of a protocol that this version does not speak */
	struct frame_header other_header;
	ProtobufCMessage *other; /* as another version reads it, once one has */
};

struct cpg_model_message *cpg_model_message_ref(struct cpg_model_message *message);
void cpg_model_message_unref(struct cpg_model_message *message);

struct cpg_model_ops {
	void (*deliver)(void *context, uint32_t node, struct cpg_model_message *message);
	void (*view)(void *context, uint32_t node, uint64_t members, uint64_t ring);
};

struct cpg_model *cpg_model_new(uint32_t nodes, struct rng *rng, const struct cpg_model_ops *ops,
				void *context);
void cpg_model_free(struct cpg_model *cpg);
void cpg_model_allow_gaps(struct cpg_model *cpg);
/* Whether the node got messages behind a gap when it left its last view. */
bool cpg_model_had_gap(const struct cpg_model *cpg, uint32_t node);

/* A node joins, alone until the next change of views. It is told of no view yet. */
void cpg_model_start(struct cpg_model *cpg, uint32_t node);
/* A node is gone, with some of what it had queued sent all the same. */
void cpg_model_crash(struct cpg_model *cpg, uint32_t node);
bool cpg_model_up(const struct cpg_model *cpg, uint32_t node);

/* Queues a frame, which it takes over; asserts that some version can decode it. */
void cpg_model_send(struct cpg_model *cpg, uint32_t node, struct buf *frame);
size_t cpg_model_queued(const struct cpg_model *cpg, uint32_t node);
/* The oldest queued message of a node gets its place in the order; or is lost. False: none. */
bool cpg_model_place(struct cpg_model *cpg, uint32_t node, bool lost);
/* Delivers the next message to a node. False: there is none. */
bool cpg_model_deliver(struct cpg_model *cpg, uint32_t node);

/*
 * New views: of[node - 1] is the component a node finds itself in. A component that is as it
 * was may be spared. ghosts are added to the members of every view. The ring has the members
 * that are there, and those of the nodes in ring_too that are in the same component.
 */
void cpg_model_regroup(struct cpg_model *cpg, const uint32_t *of, bool spare, uint64_t ghosts,
		       uint64_t ring_too);
/* The members of the node's view. */
uint64_t cpg_model_members(const struct cpg_model *cpg, uint32_t node);

#endif
