/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One request about a snapshot of a guest that is here; for the files of this folder. The daemon
 * takes OK, REFUSED, CANCELLED and HOPELESS for evidence, and asks again after any other outcome.
 */
#ifndef AGENTS_VM_SNAPSHOT_WORK_H
#define AGENTS_VM_SNAPSHOT_WORK_H

#include "agents/vm/vm.h"
#include "domain/edit.h"

struct snapshot_work {
	struct request *request;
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

/* Reads the live definition and the state; false with the outcome TIMEOUT. */
bool snapshot_work_look(struct snapshot_work *work);
/* NULL: the guest has no such disk. */
const Wire__Disk *snapshot_work_disk(const struct snapshot_work *work, const char *target);
/* Lets a guest go on that is to run, unless a disk has stopped it; false with TIMEOUT. */
bool snapshot_work_resume(struct snapshot_work *work);

/* take.c */
void snapshot_make(struct snapshot_work *work);
void snapshot_switch(struct snapshot_work *work);
/* merge.c */
void snapshot_merge(struct snapshot_work *work);

#endif
