/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells whether a disk image is complete. If its copy was interrupted, qemu-img reads zeros for the
 * rest, and says nothing.
 */
#ifndef CLUSTERCTL_VM_IMAGE_COMPLETE_H
#define CLUSTERCTL_VM_IMAGE_COMPLETE_H

#include "clusterctl/vm/image_info.h"

/*
 * within: the bytes that it has in an archive; 0: it is a file of its own. -EINVAL, or -EINTR, with
 * a sentence. An image is complete in case of doubt: a raw image has no end of its own.
 */
int image_complete_check(const struct image *image, uint64_t within, struct buf *why);

#endif
