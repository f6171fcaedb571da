/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a guest from writing to an image that has an overlay (image/overlay.h). */
#ifndef AGENTS_VM_SNAPSHOT_OVERLAY_H
#define AGENTS_VM_SNAPSHOT_OVERLAY_H

#include <stddef.h>

#include "image/overlay.h"
#include "wire/schema.pb-c.h"

/*
 * -ESTALE with a sentence if overlay_find() finds one for path.
 * name: the guest that is to start; NULL for a disk that is added to a running one. path: where the
 * disk is on this node, however the definition names it.
 */
int overlay_check(const char *name, const Wire__Disk *disk, const char *path, char *ret_why,
		  size_t why_size);

#endif
