/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Routes: the table of paths, which checks requests and describes them in OpenAPI. */
#ifndef FRONTENDS_GATE_ROUTES_H
#define FRONTENDS_GATE_ROUTES_H

#include "frontends/gate/call.h"

struct route_field {
	const char *name; /* NULL ends the list */
	const char *type; /* of JSON Schema */
	const char *help;
};

struct route {
	const char *method; /* NULL ends the table */
	const char *path;   /* {name} is one segment, {words} all the rest */
	void (*serve)(struct call *call);
	const char *verb; /* or command of the log */
	const char *summary;
	const struct route_field *query, *body;
	const char *fixed; /* JSON: members of the command that the path implies */
	const char *type;  /* of the answer, if that is not JSON */
	bool needs_no_key, takes_any_body;
};

extern const struct route gate_routes[];

/*
 * Finds the route; reads query and body by it. On failure the call has its answer: an error, or for
 * OPTIONS the methods of the path.
 */
int gate_route_find(struct call *call);
int gate_route_read(struct call *call);
/* All from the request to the answer, or to the beginning of a stream. */
void gate_serve(struct call *call);

/* read.c */
void gate_serve_read(struct call *call);
void gate_serve_vm(struct call *call);
void gate_serve_setting(struct call *call);
void gate_serve_metrics(struct call *call);
void gate_serve_health(struct call *call);
/* change.c, put_vm.c */
void gate_serve_change(struct call *call);
void gate_serve_put_setting(struct call *call);
void gate_serve_put_vm(struct call *call);
/* stream.c */
void gate_serve_feed(struct call *call);
void gate_serve_request(struct call *call);
/* commands.c, openapi.c */
void gate_serve_command(struct call *call);
void gate_serve_openapi(struct call *call);

#endif
