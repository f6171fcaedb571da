/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A disk as a snapshot has frozen it: the images below the snapshot's top. */
#ifndef AGENTS_BACKUP_FROZEN_DISK_H
#define AGENTS_BACKUP_FROZEN_DISK_H

#include <sys/stat.h>

#include "backup/image.h"
#include "backup/point.h"
#include "wire/schema.pb-c.h"

struct frozen_disk {
	struct backup_layer *layers; /* the top one first; the paths are the order's */
	struct stat *seen;
	size_t n;
	char last_format[16];
	uint64_t size;
	char *changes; /* the file with the bitmap of a running VM's device; else NULL */
};

/* It must stay at its address until it is freed. */
int frozen_disk_find(const Wire__BackupOrder *order, const Wire__SnapshotLayer *layer,
		     struct frozen_disk *disk, struct buf *why);
void frozen_disk_free(struct frozen_disk *disk);
int frozen_disk_open(const struct frozen_disk *disk, struct backup_image **ret, struct buf *why);

/*
 * The clusters that were written since that job has backed the disk up as `before`; for the caller
 * to free. NULL: the bitmaps do not tell that beyond doubt.
 */
uint8_t *frozen_disk_changes(const struct frozen_disk *disk, uint64_t job,
			     const struct backup_disk *before,
			     const struct backup_progress *progress);

/*
 * A number that any write to its images changes, and any start: a guest's direct writes leave no
 * time on OCFS2, nor on an image with a data file. 0: an image is a device, which does not tell.
 */
uint64_t frozen_disk_stamp(const struct frozen_disk *disk, uint64_t generation);

/* -ESTALE: an image was written or replaced since frozen_disk_find(). */
int frozen_disk_check(const struct frozen_disk *disk, struct buf *why);

#endif
