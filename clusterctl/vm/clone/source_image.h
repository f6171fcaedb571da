/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Source image: a disk of a VM that is cloned. Unlike an imported image (image_info.h), its backing
 * files may lie anywhere: the VM's own QEMU opens them, too.
 *
 * It is read without QEMU's locks, so that a copy of some hours never makes a start of its VM fail.
 * The clone is given up then: apply notices the start, and the stamp notices any other writer.
 */
#ifndef CLUSTERCTL_VM_CLONE_SOURCE_IMAGE_H
#define CLUSTERCTL_VM_CLONE_SOURCE_IMAGE_H

#include <jansson.h>

#include "clusterctl/vm/image_info.h"

/*
 * format: as the definition says. Appends the paths of the image and of its backing files to the
 * array chain, top first. -errno with a sentence.
 */
int source_image_read(const char *path, const char *format, struct image *ret, json_t *chain,
		      struct buf *why);

/* Appends what changes when one of these files is written or replaced. */
void source_image_stamp(const json_t *paths, struct buf *out);

/* Makes a qcow2 image that holds only changes to this one. -errno with a sentence. */
int source_image_overlay(const struct image *image, const char *path, struct buf *why);

#endif
