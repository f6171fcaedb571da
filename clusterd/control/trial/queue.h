/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CONTROL_TRIAL_QUEUE_H
#define CLUSTERD_CONTROL_TRIAL_QUEUE_H

/*
 * The trials of definitions on this node (agents/vm/definition_trial.h). libvirt may hang, so each
 * trial has a process of its own and a deadline.
 */

#include <stdbool.h>

#include "clusterd/runtime.h"
#include "wire/schema.pb-c.h"

struct trial_queue;

enum {
	TRIAL_MS = 8000,	/* from the question to the answer, with the wait for its turn */
	TRIALS_AT_ONCE = 4,
};

enum trial_outcome {
	TRIAL_PASSED,
	TRIAL_OBJECTED,		/* by libvirt or QEMU */
	TRIAL_HOST_LACKS,	/* a CPU or NUMA node to which it is pinned */
	TRIAL_UNKNOWN,
};
/* why is one line that fits into a record, and is borrowed for the call. */
typedef void trial_fn(void *context, enum trial_outcome outcome, const char *why);

/* dir: where agents are. All borrowed. */
struct trial_queue *trial_queue_new(const struct runtime *runtime, const char *dir,
				    const char *libvirt_uri);
/* No callback runs any more. NULL is fine, here and for trial_queue_forget(). */
void trial_queue_free(struct trial_queue *queue);

/* Calls done once, never from within. */
void trial_queue_ask(struct trial_queue *queue, const char *xml, trial_fn *done, void *context);
/* Callbacks with that context do not run any more. */
void trial_queue_forget(struct trial_queue *queue, const void *context);

/* A node's facts already say that it has no KVM for a definition, so no trial has to. */
bool trial_is_pointless(const Wire__NodeFacts *facts, const Wire__Essence *essence);

#endif
