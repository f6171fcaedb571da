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
 */

#include "clusterd/core/event.h"
#include "clusterd/core/update.h"

enum { SIGN_OF_LIFE_MS = 5000, SIGNS_MISSED_MAX = 6 };

struct core;

struct signs_of_life {
	uint64_t boot_id[65];		/* by node: the daemon that has sent its last sign */
	unsigned missed[65];		/* by node: this node's own signs since then */
};

void signs_of_life_send(struct core *core, struct update *update);
/* False: the frame is no sign of life. */
bool signs_of_life_hear(struct core *core, const struct event_frame *frame, struct update *update);

#endif
