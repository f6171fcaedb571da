/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Job: one delivery in a process of its own, which alone gets the channel's secret. */
#ifndef AGENTS_NOTIFY_JOB_H
#define AGENTS_NOTIFY_JOB_H

#include <jansson.h>
#include <stdbool.h>
#include <sys/types.h>

struct job {
	bool busy;
	pid_t pid; /* 0: none could be made */
	int result_fd;
	char problem[256]; /* once it has ended; "": it has delivered */
};

void job_start(struct job *job, const char *socket, const json_t *channel, const json_t *message);
/* True once for each start. */
bool job_has_ended(struct job *job);
void job_cancel(struct job *job);

#endif
