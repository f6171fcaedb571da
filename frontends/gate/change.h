/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Changes: commands of the log, and the operations that they begin. */
#ifndef FRONTENDS_GATE_CHANGE_H
#define FRONTENDS_GATE_CHANGE_H

#include "frontends/gate/call.h"

/* The request for a command about what the path names. Takes the members. */
json_t *gate_change_request(const struct call *call, const char *command, json_t *members);

/* The operation at its end or after that time. NULL has set the error: it failed, for one. */
json_t *gate_change_await(struct call *call, json_int_t op, uint64_t wait_s);

/* Waits for the answer's operation as the client has asked, and sets 202 if it still runs. */
void gate_change_follow(struct call *call, json_t *answer);
/* Takes the daemon's answer and writes it, after the wait that the client has asked for. */
void gate_change_answer(struct call *call, json_t *answer);

#endif
