/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An open disk image. A qemu-nbd of its own serves it, which ends with this process. */
#ifndef BACKUP_IMAGE_H
#define BACKUP_IMAGE_H

#include "backup/file.h"
#include "base/cleanup.h"

enum { BACKUP_CLUSTER = 64 * 1024 }; /* bytes; of the images in a store */
#define BACKUP_DISK_MAX (UINT64_C(256) << 40)

struct backup_layer {
	const char *path, *format;
};

/*
 * The name by which QEMU reads these images, the top one first, without locks and past the page
 * cache where that is possible; for the caller to free. Below the last one is nothing if the chain
 * is complete, else what its header says. NULL: a path is not UTF-8.
 */
char *backup_image_name(const struct backup_layer *layers, size_t n, bool is_complete);

struct backup_image {
	struct nbd_handle *nbd;
	int pid, errors_fd;
	char *label; /* for people */
	uint64_t size;
	bool is_written;
};

/* Opens for reading. bitmap: a persistent one of the top image, or NULL. */
int backup_image_open(const char *name, const char *label, const char *bitmap,
		      struct backup_image **ret, struct buf *why);
/* The same with the --object that defines its key; NULL: it needs none. */
int backup_image_open_with(const char *name, const char *label, const char *object,
			   struct backup_image **ret, struct buf *why);
/* Makes a qcow2 image on a backing file ("" = none), and opens it for writing. */
int backup_image_create(const char *path, const char *backing, uint64_t size,
			struct backup_image **ret, struct buf *why);
/* Opens such an image again, for more writing. The caller has checked its header and chain. */
int backup_image_reopen(const char *path, struct backup_image **ret, struct buf *why);
/* The same for an image of any format that is not in a store. */
int backup_image_reopen_as(const char *path, const char *format, struct backup_image **ret,
			   struct buf *why);
/* The same for qcow2 through the page cache, which suits one request at a time; zeros free room. */
int backup_image_reopen_cached(const char *path, struct backup_image **ret, struct buf *why);
/* The same for qcow2 by any name of QEMU, within the file at that path; zeros free room. */
int backup_image_edit(const char *name, const char *path, const char *object,
		      struct backup_image **ret, struct buf *why);
/* Ends the writing: the file is complete and durable then. */
int backup_image_finish(struct backup_image *image, struct buf *why);
void backup_image_free(struct backup_image *image);
DEFINE_CLEANUP(struct backup_image *, backup_image_free);

/* The end of an error of QEMU, behind the image's name, which is long. */
const char *backup_image_reason(const char *said);
/* Says why the last call of libnbd has failed, and returns its error. */
int backup_image_fail(const struct backup_image *image, struct buf *why);

/* Runs qemu-img on an image that is not open. `done` is for the error: "created". */
struct argv;
int backup_image_run(const struct argv *words, const char *path, const char *done, struct buf *why);
/* The first half of backup_image_create(). */
int backup_image_make(const char *path, const char *backing, uint64_t size, struct buf *why);
/* The first three are as for backup_image_edit(). */
int backup_image_grow(const char *name, const char *path, const char *object, uint64_t size,
		      struct buf *why);

/* The last one may be a part of a cluster. */
uint64_t backup_clusters_in(uint64_t bytes);
/* A set of an image's clusters, with a bit for each; for the caller to free. */
uint8_t *backup_clusters_new(uint64_t size);
void backup_clusters_add(uint8_t *clusters, uint64_t offset, uint64_t bytes);
void backup_clusters_put(uint8_t *clusters, uint64_t index);
bool backup_clusters_has(const uint8_t *clusters, uint64_t index);
/* The first one in the set from that index on, or end. A huge thin disk is mostly gaps. */
uint64_t backup_clusters_next(const uint8_t *clusters, uint64_t from, uint64_t end);

enum backup_extents {
	BACKUP_EXTENTS_DATA,	/* not known to be zero */
	BACKUP_EXTENTS_DIRTY,	/* in the bitmap */
	BACKUP_EXTENTS_TOP,	/* given by the top image */
};
/* Adds each cluster of which a part is so. The set is for the image's size, or a larger one. */
int backup_image_mark(struct backup_image *image, enum backup_extents which, uint8_t *clusters,
		      const struct backup_progress *progress, struct buf *why);
/* The same for those that one of the first n images gives. */
int backup_image_mark_top(struct backup_image *image, size_t n, uint8_t *clusters,
			  const struct backup_progress *progress, struct buf *why);

#endif
