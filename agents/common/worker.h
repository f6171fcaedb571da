/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A process that does an agent's work, and may hang in it. The agent only watches counters in
 * shared memory, so it can always report progress, kill the worker, and answer.
 */
#ifndef AGENTS_COMMON_WORKER_H
#define AGENTS_COMMON_WORKER_H

#include <stdatomic.h>
#include <sys/types.h>

#include "agents/common/channel.h"

enum { WORKER_DEATH_MS = 500 }; /* for a worker that was killed; it may hang in the kernel */

struct worker {
	pid_t pid; /* it is never reaped, so that no other process gets the number */
	int pidfd;
	bool has_group; /* set by the caller: signals also reach the programs that it runs */
};

/*
 * Forks: 0 in the worker, which must end with _exit(); 1 or -errno in the agent. The worker dies
 * with the agent, has only the standard descriptors, and makes private files.
 */
int worker_fork(struct worker *worker);
/* Signals it, if it was started, and waits at most so long for its end. */
void worker_signal(const struct worker *worker, int number, int wait_ms);

struct worker_watch {
	struct channel *channel;
	uint64_t job;
	bool to_peer;
	const atomic_uint_fast64_t *steps, *done, *total; /* the worker's counters */
	int stop_fds[2]; /* end the watch when they are readable; -1: none */
	/* Asked every second. It may advance moved_ms, if it knows of other progress. */
	bool (*is_overdue)(struct worker_watch *watch);
	void *context;

	/* Set by worker_await(). */
	uint64_t begun_ms, moved_ms, told_done, told_total;
};

enum worker_outcome { WORKER_ENDED, WORKER_OVERDUE, WORKER_FIRST_STOP, WORKER_SECOND_STOP };
/* Reports progress until there is an outcome, and returns that. -EPIPE: the daemon is gone. */
int worker_await(const struct worker *worker, struct worker_watch *watch);
/* Reports the counters, unless the daemon knows them or is behind. */
int worker_tell_progress(struct worker_watch *watch);

#endif
