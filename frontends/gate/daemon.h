/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The daemon, as a call asks it. A result below 0, or NULL, has set the error of the call. */
#ifndef FRONTENDS_GATE_DAEMON_H
#define FRONTENDS_GATE_DAEMON_H

#include "frontends/gate/call.h"
#include "process/run.h"

/* The daemon itself gives up on a change after 30 s. */
enum { GATE_DAEMON_MS = 60000 };

/* Connects, and takes the role of the bearer key. */
int gate_login(struct call *call);
/* Takes a place of that kind instead of the present one, with a new connection. */
int gate_move_to(struct call *call, enum gate_place place);
/* The kind of place in which the call runs clusterctl, and waits for its operation. */
enum gate_place gate_slow_place(const struct call *call);

int gate_send(struct call *call, json_t *request);
/* Sets the error for a result of client_next(). */
int gate_fail_unanswered(struct call *call, int error);
/* Takes the request. Returns the data of all records of the answer, joined. */
json_t *gate_ask(struct call *call, json_t *request);

/* Starts clusterctl with these arguments and the key of the call, in a place of that kind. */
int gate_start(struct call *call, enum gate_place place, const json_t *args, struct running **ret);
/*
 * Runs clusterctl WORD with the key of the call, until it ends or the client is gone. The call has
 * no connection afterwards.
 */
int gate_run(struct call *call, const char *word, const char *input, struct buf *ret_output);
/* Like gate_ask(), for the verbs of clusterctl relay. */
json_t *gate_ask_relay(struct call *call, json_t *request);

#endif
