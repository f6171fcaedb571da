/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An encrypted disk is one qcow2 image with LUKS, the inner image. The images of the store hold the
 * bytes of that file, as they hold those of a disk otherwise (README.md).
 */
#ifndef BACKUP_ENCRYPTED_H
#define BACKUP_ENCRYPTED_H

#include "backup/image.h"
#include "backup/point.h"

/* The size of the store's image for a disk of that size. */
uint64_t backup_encrypted_outer_size(uint64_t disk_size);

/*
 * QEMU's name for the inner image, from that for the outer one; for the caller to free. It needs
 * the object of backup_keys_object(). -EBADMSG: the inner image is not encrypted, or names a file.
 */
int backup_encrypted_name(const char *outer_name, const char *label, char **ret, struct buf *why);

/* These are backup_image_create() and backup_image_reopen(), and open the inner image. */
int backup_encrypted_create(const char *path, const char *backing, uint64_t size,
			    const struct backup_encryption *encryption, struct backup_image **ret,
			    struct buf *why);
int backup_encrypted_reopen(const char *path, const struct backup_encryption *encryption,
			    struct backup_image **ret, struct buf *why);

#endif
