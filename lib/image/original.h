/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An original is a disk file of another hypervisor that an imported VM reads through an overlay
 * (vm import --overlay). It is the way back to that hypervisor, so even its owner must stay.
 *
 * The name of the overlay marks the files below it as originals. That name stays in the chain of
 * the disk through snapshots, renames and linked clones, and leaves it when the disk is moved.
 */
#ifndef IMAGE_ORIGINAL_H
#define IMAGE_ORIGINAL_H

#include <stddef.h>

#define ORIGINAL_OVERLAY_END "import.qcow2"

/* Counts the backing files of an image, which are listed from the top, that are no originals. */
size_t original_count_above(const char *image, char *const *chain, size_t n);

/* The format that the header of an overlay names for the file below it, for free(); NULL: none. */
char *original_format(const char *overlay);

#endif
