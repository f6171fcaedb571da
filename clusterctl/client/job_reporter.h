/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The reporter is the process that tells the daemon about a job (job.h), once a second. It is no
 * thread, because it must report how the command died, and wait for a daemon that is restarting
 * when the command ends.
 */
#ifndef CLUSTERCTL_CLIENT_JOB_REPORTER_H
#define CLUSTERCTL_CLIENT_JOB_REPORTER_H

#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#define JOB_CANCEL_SIGNAL SIGUSR1
enum { JOB_LINE_SIZE = 200, JOB_TEXT_SIZE = 700 };

/* The memory that a command shares with its reporter. The last byte of each text stays 0. */
struct job_board {
	const char *kind;
	const char *key;		/* NULL: the reporter draws one */
	char subject[JOB_LINE_SIZE], step[JOB_LINE_SIZE], advice[JOB_LINE_SIZE];
	char said[JOB_TEXT_SIZE];	/* since the step began */
	char summary[JOB_TEXT_SIZE];
	bool has_many;
	_Atomic uint64_t done, total;
	atomic_bool is_past_return, was_interrupted, has_ended;
	atomic_int exit;
	/* The reporter writes these. */
	_Atomic int64_t operation;	/* 0: the job is not recorded */
	atomic_bool is_cancelled;
};

/*
 * Starts the reporter, and returns a socket to it, or -errno. A byte arrives there after its first
 * report. When the command closes its side, the reporter tells the result and closes its own.
 */
int job_reporter_start(struct job_board *board, const char *daemon_socket);

#endif
