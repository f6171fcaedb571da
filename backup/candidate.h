/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes a restore point for the choice of those that backup_keep keeps (keep.h). */
#ifndef BACKUP_CANDIDATE_H
#define BACKUP_CANDIDATE_H

#include "backup/keep.h"
#include "backup/point.h"
#include "backup/store.h"

/* The moment in this machine's time zone. */
uint64_t backup_local_seconds(uint64_t at_ms);
/* For the cluster with that uuid. The point has no flaw. This reads the records of its chains. */
struct backup_candidate backup_candidate_of(const struct backup_point *point, const char *cluster);

/*
 * Keeps the newest good point that needs no image whose check is unfinished: it may prove to be the
 * last good one. unchecked is from backup_sums_check_due().
 */
void backup_candidates_keep_checked(const struct backup_catalogue *catalogue, uint64_t unchecked,
				    struct backup_candidate *candidates);

/* Returns the retention that the VM had when the point was made. */
const char *backup_point_retention(const struct backup_point *point);

/* A need is the retention on which some points depend. It begins as all zero. */
struct backup_need {
	char *keep;	 /* for free(); NULL: nothing was added */
	bool overflows;	 /* a retention was left out, because of RETENTION_POINTS_MAX */
	bool has_backup; /* not all points are for a replica */
};

void backup_need_add(struct backup_need *need, const char *keep);
/*
 * Adds the retentions of the points that were not received, from the newest back to one that the VM
 * set itself: that one has applied to all older points of its cluster.
 */
void backup_need_add_points(struct backup_need *need, const struct backup_catalogue *catalogue);

struct backup_vm_record {
	uint64_t id;	  /* 0: the VM sets backup_keep itself, which applies to all points */
	uint64_t born_ms; /* of its cluster */
	const char *keep; /* its retention */
};

/*
 * A VM that was removed may return under a policy or a default that keeps less, although nobody
 * chose that for its points. This keeps the newest point that is older than the record and was made
 * with a longer retention, and all older points. It returns that retention if it has saved a point,
 * or else NULL.
 */
const char *backup_candidates_keep_earlier(const struct backup_catalogue *catalogue,
					   const struct backup_vm_record *vm,
					   struct backup_candidate *candidates);

#endif
