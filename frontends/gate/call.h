/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A call: one HTTP request and its answer, without the HTTP library. */
#ifndef FRONTENDS_GATE_CALL_H
#define FRONTENDS_GATE_CALL_H

#include <netinet/in.h>

#include "api/connection.h"
#include "base/buf.h"
#include "frontends/gate/limits.h"

struct call {
	const char *socket, *method, *path;
	char from[INET6_ADDRSTRLEN];
	json_t *headers, *query; /* objects; the names of headers are in lower case */
	struct buf input;
	bool is_body_unread; /* it was refused by its headers */
	struct upload *upload; /* takes the body in place of input */
	int hangup; /* readable once the client is gone */

	const struct route *route;
	json_t *params;   /* the variables of the path, by name */
	const char *name; /* the first of them */
	json_t *body;
	bool plan;
	uint64_t wait_s;

	enum gate_place place;
	struct client *daemon;
	json_t *login;
	bool is_reader;

	unsigned status;
	const char *type;
	json_t *answer_headers;
	struct buf output;
	json_t *error; /* the answer, in place of the output */
	/* For a stream: adds a record to the output, or for NULL a sign of life. */
	void (*write_record)(struct call *call, const struct client_record *record);
	json_int_t id, seq;
};

struct call *call_new(void);
void call_free(struct call *call);

/* NULL if the request has none. */
const char *call_header(const struct call *call, const char *name);
bool call_is_abandoned(const struct call *call, int wait_ms);

/* These two take the reference. NULL writes nothing: a failure has set the error. */
void call_write(struct call *call, json_t *json);
void call_set_header(struct call *call, const char *name, json_t *text);
/* Appends text with percent-encoding, for the path or the query of a URL in a header. */
void call_append_encoded(struct buf *url, const char *text);

/* All return -EINVAL. The code decides the status, unless the caller sets one. */
int call_fail(struct call *call, const char *code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
int call_fail_with(struct call *call, json_t *error);
int call_fail_too_large(struct call *call);
unsigned call_status_of(const char *code);

/* Settles status, type and output. */
void call_finish(struct call *call);
/* Closes the connection to the daemon and leaves the place. */
void call_release(struct call *call);

#endif
