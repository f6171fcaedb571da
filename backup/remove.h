/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Removes points. An image that is built on one first gets its data (join.h). All other points are
 * true at every moment, wherever this is interrupted. The caller has the exclusive lock (store.h).
 */
#ifndef BACKUP_REMOVE_H
#define BACKUP_REMOVE_H

#include "backup/file.h"
#include "backup/point.h"

/*
 * Finishes interrupted removals, too. -ENOENT: there is no such point; -EBADMSG: an image that
 * would have to be joined is damaged; -ENOSPC; -EBUSY: it is pinned. Its directory stays then.
 */
int backup_remove(const char *vm_path, const char *name, const struct backup_progress *progress,
		  struct buf *why);
/* Only finishes interrupted removals. */
int backup_remove_finish(const char *vm_path, const struct backup_progress *progress,
			 struct buf *why);
/* Only deletes the half-written files of interrupted removals, which needs no room. */
void backup_remove_leftovers(const char *vm_path, const struct backup_progress *progress);
/* Whether the directory has drafts, points that have arrived in part, or half-deleted ones. */
bool backup_has_unfinished(const char *vm_path);
int backup_remove_unfinished(const char *vm_path, struct buf *why);

/* -EBADMSG: the header of an image of the other point names that point. */
int backup_refuse_if_needed(const struct backup_point *other, const char *name, struct buf *why);

/* Deletes a point or a draft that nothing is built on. Its name goes first, at one stroke. */
int backup_discard(const char *path, const struct backup_progress *progress);

#endif
