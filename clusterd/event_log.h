/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_EVENT_LOG_H
#define CLUSTERD_EVENT_LOG_H

/*
 * Tell says in the log and to systemd what has come of a step: each event record that was
 * committed, and each change of where this node stands.
 */

#include <stdbool.h>
#include <stdint.h>

#include "clusterd/core/core.h"

struct event_log;

/* The core's present events count as logged already. */
struct event_log *event_log_new(const struct core *core);
void event_log_free(struct event_log *event_log);

/* Call after each step. Returns whether there are new events. */
bool event_log_step(struct event_log *event_log, const struct core *core);

/*
 * Joining an epoch takes many short steps that are not worth logging. So the reason why this node
 * waits is logged only if it still waits after TELL_SETTLE_MS: whether to check then.
 */
enum { TELL_SETTLE_MS = 1000 };
bool event_log_is_waiting(const struct event_log *event_log);
void event_log_waiting(struct event_log *event_log);

#endif
