/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef BASE_WWID_H
#define BASE_WWID_H

/* WWIDs: the name of a LUN, which several programs write in different ways. */

#include <stdbool.h>

/*
 * Whether both mean one LUN. Besides the kernel's form (naa.6…) that of multipath (36…) and those
 * of /dev/disk/by-id (wwn-0x6…, scsi-36…, dm-uuid-mpath-36…) are understood. An empty one means
 * none.
 */
bool wwid_same(const char *a, const char *b);

/*
 * The same for two paths. udev may have another name for a LUN on each node, by its version or for
 * want of multipath.
 */
bool wwid_same_path(const char *a, const char *b);

#endif
