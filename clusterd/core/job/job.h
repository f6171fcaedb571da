/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_JOB_JOB_H
#define CLUSTERD_CORE_JOB_JOB_H

/*
 * A job is an operation that a clusterctl carries out on its own node: an import, a clone, a
 * restore, a verification, or a change of sites (clusterctl/client/job.h).
 *
 *	running --the command reports its end--> done, failed, cancelled or unknown
 *	running --silence, or its node is off--> unknown, and Job.lost
 *	lost	--the command reports again----> running, or its end
 *
 * The record informs and never locks: nothing but patching waits for it. Staging directories and
 * file locks keep the commands safe, also where no quorum can record them.
 */

#include "base/idmap.h"
#include "clusterd/core/state/state.h"

enum {
	JOBS_MAX = 256,		/* running ones; further commands run unlisted */
	JOB_SILENCE_S = 60,	/* longer than a restart of the daemon takes */
	JOB_STEP_SIZE = 256,
};

/* The last report of a job. Reports go to all members, but into no record. */
struct job_report {
	uint64_t heard_ms, epoch;
	uint64_t proposed_ms;	/* when the leader last proposed that the job is lost */
	char step[JOB_STEP_SIZE];
	uint64_t done, total;
};

/* The job with the key that its command has chosen; NULL if the cluster has none. */
const Wire__Operation *job_with_key(const struct state *state, const char *key);
/* The oldest job that runs on the node; NULL if none does. */
const Wire__Operation *job_on_node(const struct state *state, uint32_t node);
bool job_is_running(const Wire__Operation *op);

/* The report of a job. If it has to be added, those of jobs that have ended are dropped. */
struct job_report *job_report_of(struct idmap *reports, const struct state *state, uint64_t op);

#endif
