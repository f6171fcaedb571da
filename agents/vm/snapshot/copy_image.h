/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The image that a disk moves to, and the room for it. Both functions block. */
#ifndef AGENTS_VM_SNAPSHOT_COPY_IMAGE_H
#define AGENTS_VM_SNAPSHOT_COPY_IMAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "wire/schema.pb-c.h"

/*
 * Makes an empty file of so many bytes, unless it is there, or checks the size of a device.
 * discards: QEMU leaves holes for the disk's zeros. -errno with a sentence.
 */
int copy_image_prepare(const Wire__DiskMove *move, const Wire__Disk *disk, uint64_t bytes,
		       bool discards, char *ret_why, size_t size);

/* True with a sentence: the volume is about to be full, which would stop other guests. */
bool copy_image_fills_volume(const Wire__DiskMove *move, char *ret_why, size_t size);

#endif
