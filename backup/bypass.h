/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A bypass is an intact block in this process's memory that is read in place of a damaged block of
 * an image. It serves where the store cannot be repaired (headers.h), and lasts until the process
 * ends. A process that writes to images must have none.
 */
#ifndef BACKUP_BYPASS_H
#define BACKUP_BYPASS_H

#include <stdbool.h>
#include <stdint.h>

/* fd is the open image, here and below. The data have BACKUP_CLUSTER bytes. */
int backup_bypass_add(int fd, uint64_t block, const void *data);
/* False: that block has no bypass. */
bool backup_bypass_read(int fd, uint64_t block, void *to);

/* Whether any block of the image has one. */
bool backup_bypass_exists(const char *path);
/*
 * The path of a qcow2 image in memory that has only these blocks, so that QEMU can read the file
 * through it; for the caller to free. NULL: it cannot be made.
 *
 * The header that it shows names no backing file, because QEMU would try to open an overlay below
 * by that name. So each image above one with a bypass needs an overlay, too.
 */
char *backup_bypass_overlay(const char *path);

#endif
