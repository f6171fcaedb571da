/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Resources: routes that a command of clusterctl serves. The route's fields say how path, query
 * and body become its command line. A result below 0, or NULL, has set the error of the call.
 */
#ifndef FRONTENDS_GATE_RESOURCE_H
#define FRONTENDS_GATE_RESOURCE_H

#include "frontends/gate/call.h"

struct resource_line {
	json_t *options; /* the words of the command, and its options */
	json_t *words;   /* its arguments, which follow "--" */
	struct buf input;
};

/* The line must be freed even after a failure. */
int gate_line_make(struct call *call, struct resource_line *line);
void gate_line_free(struct resource_line *line);
/* A new array with the whole line. */
json_t *gate_line_args(const struct resource_line *line);

/* Runs the line. The new object has "exit", "result" and "said", also if the command has failed. */
json_t *gate_line_ask(struct call *call, const struct resource_line *line);

/* These return a new reference to what the command prints with --json. */
json_t *gate_line_result(struct call *call, const json_t *answer);
json_t *gate_line_run(struct call *call, const struct resource_line *line);
json_t *gate_resource_run(struct call *call);
json_t *gate_resource_result(struct call *call, json_int_t exit, json_t *printed, const char *said);

/* Takes the result and writes it, with 201 and Location if the route has created something. */
void gate_resource_answer(struct call *call, json_t *result);

#endif
