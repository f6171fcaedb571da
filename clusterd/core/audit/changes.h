/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Events say who changed what.
 *
 * No handler of a command records old and new values itself: after a user's command, apply
 * compares the facts (facts.h) of each record that was written, and adds the differences to the
 * command's events. A change that no event is about gets one. Only the differences in a VM's
 * definition come with the command, because apply parses no XML.
 */
#ifndef CLUSTERD_CORE_AUDIT_CHANGES_H
#define CLUSTERD_CORE_AUDIT_CHANGES_H

#include "clusterd/core/state/apply_context.h"

/* The changes of one event take at most so many bytes; further ones go into the next event. */
enum { AUDIT_EVENT_BYTES = 2048 };

/* Returns the user who has asked for the command, or "" if a daemon or its agent has. */
const char *audit_user(const Wire__Command *command);

/* The command has been carried out, and its events are those from first_event on. */
void apply_audit(struct apply *apply, uint64_t first_event);

/* Returns a new change, with its texts cut to their limits. */
Wire__ValueChange *audit_change_new(const char *object, const char *key, const char *before,
				    const char *after, bool is_hidden);

#endif
