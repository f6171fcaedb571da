/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The images that a disk of a point needs. QEMU opens whatever an image's header names, so no image
 * of a store is given to it before its chain has passed here.
 */
#ifndef BACKUP_CHAIN_H
#define BACKUP_CHAIN_H

#include "backup/image.h"
#include "backup/point.h"

/* QEMU strings the relative names of a chain together, and the result must fit into PATH_MAX. */
enum { BACKUP_CHAIN_MAX = 100 };

struct backup_chain {
	struct backup_point **points; /* the point itself first, then its parent, … */
	char **images;		      /* their absolute paths; all are qcow2 */
	size_t n;
};

/*
 * Reads headers only. Each image is a regular file of the recorded length and size, and names
 * exactly its recorded parent, in the same VM's directory, and no data file. Else -EBADMSG.
 */
int backup_chain_read(const struct backup_point *point, const char *target,
		      struct backup_chain *ret, struct buf *why);
/*
 * The same for a salvage: a file may have any length, and the chain lacks the images that QEMU must
 * not open. It is empty if the point's own image is one of them.
 */
void backup_chain_read_rest(const struct backup_point *point, const char *target,
			    struct backup_chain *ret);
void backup_chain_free(struct backup_chain *chain);

/* How a program of QEMU reads the disk as the guest saw it. */
struct backup_source {
	char *name;
	char *object; /* the argument of --object (keys.h); NULL: it needs none */
};

int backup_chain_source(const struct backup_chain *chain, struct backup_source *ret,
			struct buf *why);
void backup_source_free(struct backup_source *source);
/* Whether QEMU needs a source, because the path of the first image would not give the disk. */
bool backup_chain_needs_source(const struct backup_chain *chain);

/* Opens the images for reading. Those of an encrypted disk show its inner image (encrypted.h). */
int backup_chain_open_stored(const struct backup_chain *chain, struct backup_image **ret,
			     struct buf *why);
/* Opens the disk as the guest saw it. */
int backup_chain_open(const struct backup_chain *chain, struct backup_image **ret, struct buf *why);

/* Reads the chains of all of its disks. */
int backup_chain_check(const struct backup_point *point, struct buf *why);
/* Whether its chain passes, and no check of sums has found one of these images damaged. */
bool backup_disk_seems_good(const struct backup_point *point, const char *target);
/* The same for all of its disks and other files. */
bool backup_point_seems_good(const struct backup_point *point);

#endif
