/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/snapshot_overlay.h"

#include <errno.h>
#include <stdio.h>

#include "base/cleanup.h"
#include "base/mem.h"

int overlay_check(const char *name, const Wire__Disk *disk, const char *path, char *ret_why,
		  size_t why_size)
{
	_cleanup_(freep) char *newer = overlay_find(path);

	if (!newer)
		return 0;
	if (!name) {
		snprintf(ret_why, why_size,
			 "%.200s has a newer overlay, %.200s, and writing to the base image would "
			 "damage that overlay: add the overlay instead, or remove it if it is not "
			 "needed",
			 disk->source, newer);
		return -ESTALE;
	}
	snprintf(ret_why, why_size,
		 "disk %s (%.200s) has a newer overlay, %.200s, such as one left by a snapshot, "
		 "with the guest's latest data; to start from the overlay, use that file in the "
		 "VM's definition (clusterctl vm edit %s)",
		 disk->target, disk->source, newer, name);
	return -ESTALE;
}
