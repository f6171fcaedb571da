/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_READ_H
#define CLUSTERD_CONTROL_READ_H

/*
 * A reading is a request of an operator that changes nothing, on its way: it hands out the
 * core's state as JSON, a page at a time, so that neither a long list nor a slow client
 * holds anything up. Between two pages it remembers only where it was.
 */

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "api/role.h"
#include "clusterd/control/derived_state.h"
#include "clusterd/core/core.h"

enum { PAGE_MAX = 58 * 1024, REFUSAL_SIZE = 1200 };

/* Why a request is not carried out: a code of doc/operator.md and a sentence. */
struct api_error {
	const char *code;
	char text[REFUSAL_SIZE];
};
void refuse(struct api_error *refusal, const char *code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* There is no such VM, in the words of the core. Returns -ENOENT. */
int refuse_vm(struct api_error *refusal, const char *name);

struct cluster_query;

/* The source of the answers. */
struct read_source {
	const struct core *core;
	uint32_t node;		/* own id */
	uint64_t wall_ms;	/* now */
	uint64_t closed_ms;	/* as in derived_state.h */
	const uint64_t *unseen_ms;
	struct cluster_query *survey;	/* NULL: no queries for LUNs */
	bool behind;		/* Corosync has delivered more than the core has read */
	bool untrusted;		/* the client may change nothing, and learns no secret */
	uint64_t page_ms;	/* after so long a page of a list ends; 0: when it is full */
	/* Each is needed only by the verbs that show it. */
	struct overview *overview;
	struct history *history;
	struct tally *tally;
	const struct usage_counters *usage;
	size_t clients_n;
	struct outlook *outlook;	/* as in derived_state.h */
	const struct node_clocks *clocks;
};

/* turns: an empty one, for start_queue_forget() afterwards. */
struct view_source read_view_source(const struct read_source *source, struct start_queue *turns);

struct read_request;

bool read_request_knows(const char *verb);
/* False: the verb needs the right to change the cluster, though it changes no record. */
bool read_request_is_for_all(const char *verb);
/* The least that may ask a known verb. */
enum role read_request_role(const char *verb);

/* -EINVAL with a refusal: keys that are missing, unknown or of a wrong type. */
int read_request_new(const char *verb, const json_t *request, struct read_request **ret,
		     struct api_error *ret_refusal);
void read_request_free(struct read_request *reading);
/* The client joins parts, so its pages may be larger than a record. reading may be NULL. */
bool read_request_takes_parts(const struct read_request *reading);

/*
 * The next page. 0: ret_data (owned by the caller) and whether it is the last one; -EAGAIN:
 * nothing new yet (of events that are followed, of nodes that are asked); -ENOENT: a refusal.
 */
int read_request_page(struct read_request *reading, const struct read_source *source,
		      json_t **ret_data, bool *ret_last, struct api_error *ret_refusal);

/* A watch has its pages from here instead: JSON as text, which all watchers share. */
bool read_request_is_watch(const struct read_request *reading);
int read_watch_page(struct read_request *reading, const struct read_source *source, struct buf *out,
		    bool *ret_last, struct api_error *ret_refusal);

#endif
