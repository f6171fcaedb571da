/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_AGENT_PROCESS_H
#define CLUSTERD_AGENT_PROCESS_H

/*
 * A child is one agent process and the socket to it: frames of wire/frame.h, one each
 * record, on descriptor 3 of the agent. It has a process group of its own, a small
 * environment and none of our descriptors, and ends when the daemon does.
 */

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/argv.h"
#include "clusterd/runtime.h"
#include "wire/frame.h"

struct agent_process;

enum { CHILD_OUTBOX_MAX = 16 * 1024 * 1024 };

struct agent_process_ops {
	/* A frame came. Borrowed. The child must not be freed in here. */
	void (*frame)(void *context, const struct frame_header *header,
		      const ProtobufCMessage *body);
	/* The agent is dead and reaped; how is a sentence. The callback may free it. */
	void (*dead)(void *context, const char *how);
};

/* -errno when no process could be made. A program that is not there dies with status 127. */
int agent_process_spawn(const struct runtime *runtime, const struct argv *argv,
			const struct agent_process_ops *ops, void *context,
			struct agent_process **ret);
/* The same with that descriptor, which stays the caller's, as its stdin and stdout. */
int agent_process_spawn_on(const struct runtime *runtime, const struct argv *argv, int stdio,
			   const struct agent_process_ops *ops, void *context,
			   struct agent_process **ret);
/* Kills it unless it is dead, without telling. NULL is fine. */
void agent_process_free(struct agent_process *child);
/*
 * The same, but one that hangs in the kernel is not waited for: it ends when it can. For when
 * clusterd ends, as nothing reaps it before.
 */
void agent_process_leave(struct agent_process *child);

pid_t agent_process_pid(const struct agent_process *child);

/* -EPIPE: it takes nothing any more; -EMSGSIZE; -ENOBUFS: too much waits already. */
int agent_process_send(struct agent_process *child, uint16_t type, uint64_t request,
		       const ProtobufCMessage *body);

/* To its whole process group. */
void agent_process_signal(struct agent_process *child, int number);

#endif
