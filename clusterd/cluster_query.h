/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CLUSTER_QUERY_H
#define CLUSTERD_CLUSTER_QUERY_H

/*
 * A survey asks all nodes about one subject, for an operator: which LUNs they see
 * (agents/volume/scan_luns.h), or what they are and how they are set up (validate/probe). Or it has
 * some of them do a step of a drill (csv/driver/reservation_test.h). Each answers to all; its last
 * answer is kept in memory, and goes into no record. On each node one process looks into a subject
 * at a time, however many ask, and is ended when its time is over; one that hangs in the kernel is
 * left to that.
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/runtime.h"
#include "wire/schema.pb-c.h"

struct cluster_query;

enum {
	SURVEY_LOOK_MS = 7000,		/* for the process of a node */
	SURVEY_MS = 8000,		/* from the question to the last answer that counts */
	SURVEY_SHARED_MS = 15000,	/* so long strangers get the same answers */
	SURVEY_RUN_MS = 10000,		/* from the last step of a drill to another one's first */
};

struct cluster_query_ops {
	/* To all members, this one included. False: it cannot be sent now. */
	bool (*send)(void *context, uint16_t type, const ProtobufCMessage *body);
	/* The cluster's uuid; "" = none. */
	const char *(*cluster)(void *context);
	/* The id of this node. */
	uint32_t (*node)(void *context);
	/* The other members, as this node has to reach them (peers.h). */
	void (*add_peers)(void *context, Wire__Survey *survey);
	/* There is an answer, or the time is over. */
	void (*news)(void *context);
};

/* dir: where agents are; state_dir: of this node's store, whose disk is looked at. All borrowed. */
struct cluster_query *cluster_query_new(const struct runtime *runtime, const char *dir,
					const char *state_dir, const struct cluster_query_ops *ops,
					void *context);
/* NULL is fine. */
void cluster_query_free(struct cluster_query *survey);

/* Asks. 0: it cannot now; else when that was, for the two below. */
uint64_t cluster_query_begin(struct cluster_query *survey, Wire__Survey__Subject subject);
/*
 * The same for strangers, who all together have the nodes look at a subject once in
 * SURVEY_SHARED_MS, and not at all if another client has just asked.
 */
uint64_t cluster_query_join(struct cluster_query *survey, Wire__Survey__Subject subject);
/* False: the nodes are busy with another drill. */
bool cluster_query_may_drill(const struct cluster_query *survey, const Wire__Drill *drill);
/* The same for the nodes that are to do a step of a drill; drill is borrowed for the call. */
uint64_t cluster_query_begin_drill(struct cluster_query *survey, Wire__Drill *drill);
/* The same for the node that is to send a part of a log. */
uint64_t cluster_query_begin_log(struct cluster_query *survey, Wire__LogAsk *log);
/* The same for the nodes that are to read the headers of images, and whether a node is one. */
uint64_t cluster_query_begin_images(struct cluster_query *survey, Wire__ImagesAsk *images);
bool cluster_query_images_ask(const Wire__ImagesAsk *images, uint32_t node);
/* Have all these nodes answered since then (bit n-1), or is it too late for that? */
bool cluster_query_is_over(const struct cluster_query *survey, Wire__Survey__Subject subject,
			   uint64_t since_ms, uint64_t nodes);
/* A node's answer since then; NULL: none. */
const Wire__Seen *cluster_query_answer(const struct cluster_query *survey,
				       Wire__Survey__Subject subject, uint64_t since_ms,
				       uint32_t node);

/* A frame of a member. False: it is no affair of surveys. */
bool cluster_query_hear(struct cluster_query *survey, const struct event_frame *frame);

#endif
