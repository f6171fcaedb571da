/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef CLUSTERD_CORE_JOB_APPLY_JOB_H
#define CLUSTERD_CORE_JOB_APPLY_JOB_H

/* The commands of the log that record jobs (job.h). */

#include "clusterd/core/state/apply_context.h"

apply_fn apply_job_state, apply_job_cancel, apply_job_lost;

#endif
