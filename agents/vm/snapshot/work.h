/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One request about a snapshot or a moving disk of a guest that is here; for the files of this
 * folder. The daemon takes OK, REFUSED, OTHER_BACKUP, CANCELLED and HOPELESS for evidence, and asks
 * again after any other outcome.
 */
#ifndef AGENTS_VM_SNAPSHOT_WORK_H
#define AGENTS_VM_SNAPSHOT_WORK_H

#include "agents/vm/vm.h"
#include "domain/edit.h"

struct snapshot_work {
	struct request *request;
	struct libvirt_connection *link;
	const Wire__DomSnapshot *order;
	virDomainPtr domain;
	/* By the last look: */
	struct hardware *live;
	Wire__Essence *essence;
	int state, reason;
	bool has_guest_agent;

	struct outcome outcome;
	bool frozen, memory;
};

/*
 * Reads the live definition and the state; false with the outcome TIMEOUT. A guest that sleeps is
 * woken, and one that has crashed counts as paused.
 */
bool snapshot_work_look(struct snapshot_work *work);
/* NULL: the guest has no such disk. */
const Wire__Disk *snapshot_work_disk(const struct snapshot_work *work, const char *target);
/* Resumes a guest that is to run, unless a disk, watchdog or crash stopped it; false: TIMEOUT. */
bool snapshot_work_resume(struct snapshot_work *work);

/* disk_job.c */
enum {
	DISK_JOB_SLICE_MS = 3000,	/* of one request */
	DISK_JOB_LOOK_MIN_MS = 5, DISK_JOB_LOOK_MAX_MS = 100,
	DISK_JOB_OUTRUN_MS = 20000,	/* so long without coming nearer, and the guest is faster */
};
/* The notes on the job of this order; empty at its first request. */
struct vm_disk_job *snapshot_work_job(const struct snapshot_work *work);
bool snapshot_work_is_stopped_by_disk(const struct snapshot_work *work);
/* False with a refusal in ret_end: its disks are inactive, and a write would end its QEMU. */
bool snapshot_work_may_write(const struct snapshot_work *work, struct outcome *ret_end);
/* False with a refusal in ret_end: its QEMU could miss writes of the guest. */
bool snapshot_work_may_mirror(const struct snapshot_work *work, struct outcome *ret_end);
/* Pauses the guest, and has it change to the job's image; ret_end gets a failure. */
void snapshot_work_pivot(struct snapshot_work *work, const char *target, const char *from,
			 const char *to, struct outcome *ret_end);
/* Once a second; false: it is not yet time. id: of the move or the snapshot. */
bool snapshot_work_tell_progress(const struct snapshot_work *work, uint64_t id,
				 const virDomainBlockJobInfo *job);
uint64_t disk_job_left(const virDomainBlockJobInfo *job);
/* Notes how far the job is. True: it has not come nearer to its end for so long. */
bool disk_job_is_behind(struct vm_disk_job *kept, const virDomainBlockJobInfo *job, uint64_t ms);

/* copy.c */
void snapshot_copy(struct snapshot_work *work);
void snapshot_resume_on_copy(struct snapshot_work *work);
/* take.c */
void snapshot_make(struct snapshot_work *work);
void snapshot_switch(struct snapshot_work *work);
/* merge.c */
void snapshot_check_merge(struct snapshot_work *work);
void snapshot_merge(struct snapshot_work *work);

#endif
