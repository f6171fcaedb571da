/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A job is a run of a long command that the cluster lists as an operation: each node shows its
 * progress and can cancel it, and patching waits for it (clusterd/core/job/job.h).
 *
 * A command has jobs if its row in the table has `.job`. For other commands and for --plan these
 * functions do nothing, so shared code calls them freely. None of them fails: a restore must work
 * without a quorum or a daemon.
 */
#ifndef CLUSTERCTL_CLIENT_JOB_H
#define CLUSTERCTL_CLIENT_JOB_H

#include "clusterctl/client/session.h"

/*
 * Starts the long work on a VM, after the checks and the confirmation. From here on the command
 * survives the loss of its terminal. A run has one job, also if it works on several VMs in turn.
 * The connection to the daemon is closed.
 */
void job_begin(struct ctl *ctl, const char *vm);

/* The same for a job that the cluster has on record already, and has started this command for. */
void job_adopt(struct ctl *ctl, const char *vm, const char *key);

/* Names the present step, such as "copying vda", and the bytes that it has; 0 if unknown. */
void job_step(uint64_t total, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Sets how many bytes of the step are done. */
void job_progress(uint64_t done);
/* Adds to them, in the form of a backup_progress. */
void job_advance(void *context, uint64_t bytes);

/*
 * Until this call a cancel acts as Ctrl-C does. After it the work on this VM runs to its end, so
 * that a cancelled job never leaves files that the cluster may or may not use.
 */
void job_no_return(void);
/* Sets the advice for a job that is not done; "" removes it. It must need no quoting in JSON. */
void job_advise(const char *advice);

/* Keeps a line that the user is shown for the result, because the terminal may be gone. */
void job_hear(const char *line);
/* The result of a job for several VMs consists of these lines instead. */
void job_summarize(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* For code that catches Ctrl-C itself. */
void job_note_interrupt(void);
/* Defers a cancel, or lets it in again. */
void job_defer_cancel(bool defers);
bool job_has_begun(void);
bool job_is_listed(void);
/* The id of this job's operation; 0: it has none. */
int64_t job_operation(void);
/* Reports the exit status of the command. Only the first call counts. */
void job_end(int exit);

/* Warns of the jobs that run on a node, or on any node if it is NULL. */
void job_warn_of_running(struct ctl *ctl, const char *node);
/* "copying vda, 40 % of 2 GiB" for a running job, and else "". The caller frees it. */
char *job_describe_progress(const json_t *operation);

#endif
