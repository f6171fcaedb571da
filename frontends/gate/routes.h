/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Routes: the table of paths, which checks requests and describes them in OpenAPI. */
#ifndef FRONTENDS_GATE_ROUTES_H
#define FRONTENDS_GATE_ROUTES_H

#include "frontends/gate/fields.h"

struct route {
	const char *method; /* NULL ends the table */
	const char *path;   /* {words}, {id} and {label} are all the rest; others one segment */
	const char *id;     /* of the operation in OpenAPI */
	void (*serve)(struct call *call);
	const char *summary;
	const char *answer;  /* its type, as for a field */
	const char *verb;    /* or command of the log */
	const char *command; /* of clusterctl, with the options that it always gets */
	const struct route_field *params, *query, *body; /* params: the variables of the path */
	const char *fixed;  /* JSON: members of the command that the path implies */
	const char *type;   /* of the answer, if that is not JSON */
	const char *member; /* of the answer, which holds the list; NULL: the answer is the list */
	const char *created_by; /* the field of the body or answer that names what it creates */
	const char *created_in; /* the collection that has it afterwards; NULL: this path */
	bool is_job;            /* it may copy disks for hours */
	bool needs_no_key, takes_any_body;
};

extern const struct route gate_routes[];

/*
 * Finds the route; reads query and body by it. On failure the call has its answer: an error, or for
 * OPTIONS the methods of the path.
 */
int gate_route_find(struct call *call);
int gate_route_read(struct call *call);
/* Whether the body is a file, so that the call must be served before its body arrives. */
bool gate_route_is_upload(const struct call *call);
/* Whether the answer has the messages of the route's command, in the field "said". */
bool gate_route_says(const struct route *route);
/* All from the request to the answer, or to the beginning of a stream or an upload. */
void gate_serve(struct call *call);

/* read.c */
void gate_serve_read(struct call *call);
void gate_serve_vm(struct call *call);
void gate_serve_csv(struct call *call);
void gate_serve_setting(struct call *call);
void gate_serve_metrics(struct call *call);
void gate_serve_health(struct call *call);
/* change.c, put_vm.c */
void gate_serve_change(struct call *call);
void gate_serve_put_setting(struct call *call);
void gate_serve_put_vm(struct call *call);
/* list.c */
void gate_serve_list(struct call *call);
void gate_serve_item(struct call *call);
/* points.c */
void gate_serve_points(struct call *call);
void gate_serve_point(struct call *call);
void gate_serve_use_point(struct call *call);
/* resource.c */
void gate_serve_run(struct call *call);
void gate_serve_backup(struct call *call);
/* spec.c, upload.c */
void gate_serve_spec(struct call *call);
void gate_serve_put_spec(struct call *call);
void gate_serve_delete_vm(struct call *call);
void gate_serve_upload(struct call *call);
/* stream.c */
void gate_serve_feed(struct call *call);
void gate_serve_request(struct call *call);
/* commands.c, openapi.c */
void gate_serve_command(struct call *call);
void gate_serve_openapi(struct call *call);

#endif
