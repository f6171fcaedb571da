/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_SIGNS_OF_LIFE_H
#define CLUSTERD_CORE_SIGNS_OF_LIFE_H

/*
 * A daemon that hangs stays a member of the process group, and even SIGKILL does not end one that
 * waits for a disk. So each daemon sends a sign of life at intervals, and a member that stops doing
 * so causes a new round. That round closes without it, and it is daemon-down until it answers.
 *
 * A sign is an empty report of progress, which older versions ignore. They send none, so a daemon
 * is missed only after its first sign. Silence is measured in a node's own signs that have come
 * back, and not in time: a node that was stopped itself, or gets no messages, suspects nobody.
 *
 * If a node's own signs do not come back, its Corosync hangs or finishes no ring. It reports no
 * new view then, so the epoch looks open although nothing can be committed.
 */

#include "clusterd/core/event.h"
#include "clusterd/core/update.h"

enum { SIGN_OF_LIFE_MS = 5000, SIGNS_MISSED_MAX = 6, SIGNS_UNDELIVERED_MAX = 5 };

struct core;

struct signs_of_life {
	uint64_t boot_id[65];		/* by node: the daemon that has sent its last sign */
	unsigned missed[65];		/* by node: this node's own signs since then */
	unsigned undelivered;		/* own signs that were sent since any own frame came back */
};

void signs_of_life_send(struct core *core, struct update *update);
/* Whether the open epoch is only the last one that Corosync has reported. */
bool signs_of_life_are_stalled(const struct core *core);
/* False: the frame is no sign of life. */
bool signs_of_life_hear(struct core *core, const struct event_frame *frame, struct update *update);

#endif
