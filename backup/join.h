/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a disk of a point one image with the data of the first n > 1 images of its chain. Errors:
 * -EBADMSG, one of them is damaged; -ENOSPC; -EINPROGRESS, an interrupted join needs them.
 */
#ifndef BACKUP_JOIN_H
#define BACKUP_JOIN_H

#include "backup/file.h"
#include "backup/store.h"

/* A file in a point that the next removal is to finish. */
#define BACKUP_REMOVING ".removing"
/* A file in a point whose disks may be wrong. It has no dot, so copies of the store have it. */
#define BACKUP_WARNING "removing.txt"

/* Writes a new image, and changes no other point. For a draft, the shared lock will do. */
int backup_join(const struct backup_point *child, const char *target, size_t n,
		const struct backup_progress *progress, struct buf *why);


struct backup_join_order {
	const struct backup_point *child;
	const char *target;
	size_t n;
};

/*
 * The same where the other n - 1 points are being removed, under the exclusive lock. Their lowest
 * image is reused if possible (absorb.h), and these points cannot be restored from then on. So all
 * their disks come in one call, which checks each before it changes any.
 */
int backup_join_going(const struct backup_catalogue *catalogue,
		      const struct backup_join_order *orders, size_t n,
		      const struct backup_progress *progress, struct buf *why);
/* Finishes the interrupted joins that reuse images of this point. */
int backup_join_finish(const struct backup_point *point, const struct backup_progress *progress,
		       struct buf *why);

void backup_mark_going(const struct backup_point *point);
/* Takes the marks back, after a removal that has failed before it changed an image. */
void backup_unmark_going(const struct backup_point *point);
/* Whether its removal has begun. */
bool backup_is_going(const struct backup_point *point);

#endif
