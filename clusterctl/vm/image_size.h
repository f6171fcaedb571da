/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The size of a raw or qcow2 image file, which a guest may be using, and more room for it. */
#ifndef CLUSTERCTL_VM_IMAGE_SIZE_H
#define CLUSTERCTL_VM_IMAGE_SIZE_H

#include <stdbool.h>
#include <stdint.h>

struct image_size {
	uint64_t bytes;		/* as the guest sees it */
	uint64_t used;		/* on the volume */
	uint64_t free;		/* of the volume */
};

/* format: by the definition, never by the content. -ENOTSUP: another format, or no file. */
int image_size_read(const char *path, const char *format, struct image_size *ret);

/*
 * Keeps other commands, on any node, from changing its size until the descriptor is closed.
 * -EBUSY: one has that lock. Another -errno: this user or file system cannot lock the image.
 */
int image_size_lock(const char *path, int *ret_fd);

/* Whether it has all its room on the volume already. */
bool image_size_is_reserved(const struct image_size *size);

/*
 * Sets room aside for the new part of an image, and changes none of its data. It shows its progress
 * if it is slow. 0 or -errno; -EINTR: subprocess_interrupted().
 */
int image_size_reserve(const char *path, const char *format, uint64_t from, uint64_t to);
/* The same for the whole length of a file. */
int image_size_reserve_file(const char *path);

/*
 * Enlarges an image that no guest has open; qemu-img checks that by QEMU's locks. As
 * subprocess_run(), with a sentence for the caller to free.
 */
int image_size_grow(const char *path, const char *format, uint64_t bytes, char **ret_why);

#endif
