/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_HISTORY_WORKER_H
#define CLUSTERD_HISTORY_WORKER_H

/*
 * The worker is the thread that owns the ring files, and runs jobs on them in order. It is not the
 * store's thread, because no commit may wait for the history.
 */

#include "clusterd/history/ring_file.h"
#include "clusterd/runtime.h"

/* This is the first member of a job: one allocation, with no pointer to the loop's memory. */
struct history_job {
	/* Is called in the thread. */
	void (*run)(void *job, struct ring_file *const files[HISTORY_TIERS]);
	/* Is called in the loop afterwards, unless it is NULL. */
	void (*done)(void *job, void *context);
	size_t size;			/* of the whole job */
	struct history_job *next;
};

struct history_worker;

int history_worker_new(const struct runtime *runtime, const char *dir, void *context,
		       struct history_worker **ret);
/* Waits a second for the jobs and the files, and then abandons the thread. No done() is called. */
void history_worker_free(struct history_worker *worker);

/* Takes the job. False: it was dropped, because too many wait for the disk. */
bool history_worker_submit(struct history_worker *worker, struct history_job *job);

#endif
