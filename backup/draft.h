/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A draft is a point in the making. It lies beside the points, so that its images find their
 * parents, under a hidden name that no other writer has: .draft-POINT.RANDOM.
 */
#ifndef BACKUP_DRAFT_H
#define BACKUP_DRAFT_H

#include "backup/file.h"

/* The directory of a VM, which is made if there is none; *ret is for the caller to free. */
int backup_vm_directory(const char *store, const char *name, const char *uuid, char **ret,
			struct buf *why);

/* Makes the empty directory of a draft; *ret is for the caller to free. */
int backup_draft_make(const char *vm_path, uint64_t job, uint64_t at_ms, char **ret,
		      struct buf *why);
/* The name that a draft of that name gets as a point, for the caller to free; NULL: it is none. */
char *backup_draft_point_name(const char *name);
/*
 * Makes it a point, if all that it is built on is still there. 0 also if its job has that point
 * already. The caller has the shared lock.
 */
int backup_draft_keep(const char *vm_path, const char *name, struct buf *why);
/* Deletes the drafts of the jobs up to that one, and all that were last written a month ago. */
void backup_drafts_delete(const char *vm_path, uint64_t last_job,
			  const struct backup_progress *progress);

#endif
