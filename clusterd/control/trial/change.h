/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_TRIAL_CHANGE_H
#define CLUSTERD_CONTROL_TRIAL_CHANGE_H

/*
 * Each command that gives a VM a definition is tried on this node before it goes into the log. One
 * that newly breaks the definition is refused. A VM that is broken already can still be changed.
 */

#include <stdbool.h>

#include <jansson.h>

#include "clusterd/control/trial/queue.h"
#include "clusterd/core/state/state.h"

struct change_trial;

/* Each is a sentence or NULL, borrowed for the call. The callback may free the trial. */
typedef void change_trial_fn(void *context, const char *refusal, const char *warning);

/* NULL: there is nothing to try. Otherwise done is called once, never from within. */
struct change_trial *change_trial_begin(struct trial_queue *queue, const struct state *state,
					const Wire__Command *command, const json_t *request,
					change_trial_fn *done, void *context);
/* The callback does not run any more. NULL is fine. */
void change_trial_free(struct change_trial *trial);

#endif
