/* SPDX-License-Identifier: GPL-2.0-or-later */
/* QEMU's job on a disk, as merges and copies both watch and end it. */
#include <errno.h>
#include <unistd.h>

#include "agents/vm/snapshot/mirror_fault.h"
#include "agents/vm/snapshot/work.h"
#include "process/clock.h"

enum { TELL_MS = 1000 };

struct vm_disk_job *snapshot_work_job(const struct snapshot_work *work)
{
	struct vm_disk_job *kept = &work->request->guest->disk_job;

	if (kept->op != work->order->op)
		*kept = (struct vm_disk_job){ .op = work->order->op };
	return kept;
}

bool snapshot_work_is_stopped_by_disk(const struct snapshot_work *work)
{
	return work->state == VIR_DOMAIN_PAUSED && work->reason == VIR_DOMAIN_PAUSED_IOERROR;
}

bool snapshot_work_may_mirror(const struct snapshot_work *work, struct outcome *ret_end)
{
	char why[VM_WHY_SIZE];

	if ((work->state == VIR_DOMAIN_PAUSED && !work->order->runs) ||
	    !mirror_fault_threatens(work->domain, work->request->guest->uuid, why, sizeof(why)))
		return true;
	outcome_set(ret_end, OUTCOME_REFUSED,
		    "%s; or try again while the VM is paused or stopped", why);
	return false;
}

void snapshot_work_pivot(struct snapshot_work *work, const char *target, const char *from,
			 const char *to, struct outcome *ret_end)
{
	const char *const paths[] = { from, to };

	/* The guest stays paused until both files are settled, which a missing mount prevents. */
	for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
		if (access(paths[i], F_OK) < 0 && errno == ENOENT) {
			outcome_set(ret_end, OUTCOME_REFUSED,
				    "%.400s is missing on this node: check that its volume is "
				    "mounted", paths[i]);
			return;
		}
	if ((work->state != VIR_DOMAIN_PAUSED && virDomainSuspend(work->domain) < 0) ||
	    virDomainBlockJobAbort(work->domain, target, VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT) < 0)
		outcome_set(ret_end, OUTCOME_REFUSED, "%s", connection_error());
}

uint64_t disk_job_left(const virDomainBlockJobInfo *job)
{
	return job->end > job->cur ? job->end - job->cur : 0;
}

bool disk_job_is_behind(struct vm_disk_job *kept, const virDomainBlockJobInfo *job, uint64_t ms)
{
	uint64_t now_ms = clock_ms();

	if (!kept->done_ms || job->cur != kept->done) {
		kept->done = job->cur;
		kept->done_ms = now_ms;
	}
	/* QEMU does not know at once how much there is to do. */
	if (!kept->least_done || disk_job_left(job) < kept->least_left) {
		kept->least_left = disk_job_left(job);
		kept->least_done = job->cur;
		kept->least_ms = now_ms;
	}
	return now_ms >= (kept->least_done ? kept->least_ms : kept->done_ms) + ms;
}

bool snapshot_work_tell_progress(const struct snapshot_work *work, uint64_t id,
				 const virDomainBlockJobInfo *job)
{
	struct vm_disk_job *kept = snapshot_work_job(work);
	Wire__AgentNews news = WIRE__AGENT_NEWS__INIT;
	Wire__Progress progress = WIRE__PROGRESS__INIT;
	uint64_t now_ms = clock_ms();

	if (kept->told_ms && now_ms < kept->told_ms + TELL_MS)
		return false;
	progress.domain = work->request->body->domain;
	progress.job = id;
	progress.total = job->end;
	progress.done = job->cur;
	/* QEMU keeps to a limit by bursts and long pauses, so the rate is that of the whole job. */
	if (!kept->told_ms) {
		kept->first_ms = now_ms;
		kept->first_done = job->cur;
	} else if (job->cur > kept->first_done) {
		progress.rate = (job->cur - kept->first_done) * 1000 / (now_ms - kept->first_ms);
	}
	progress.eta_ms = progress.rate ? disk_job_left(job) * 1000 / progress.rate : 0;
	kept->told_ms = now_ms;
	news.body_case = WIRE__AGENT_NEWS__BODY_PROGRESS;
	news.progress = &progress;
	if (!channel_is_backlogged(work->request->agent->channel))
		agent_send_news(work->request->agent, &news);
	return true;
}
