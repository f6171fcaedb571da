/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A disk on a volume without files grows by a part (lvm_disks.h). */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterd/core/state/apply_context.h"
#include "messages/volume.h"
#include "wire/message.h"

enum { EXTENT_MIB = 4, DISK_MIB_MAX = 1 << 30 };

static uint64_t in_extents(uint64_t mib)
{
	return (mib + EXTENT_MIB - 1) / EXTENT_MIB * EXTENT_MIB;
}

static bool may_extend(struct apply *apply, const Wire__Volume *volume,
		       const Wire__VolumeDisk *disk, uint64_t mib)
{
	bool is_busy = disk->state != WIRE__VOLUME_DISK__STATE__THERE;
	char size[TEXT_QUANTITY_SIZE];

	for (size_t i = 0; i < volume->n_disks; i++)
		is_busy |= volume->disks[i]->extends == disk->id;
	if (is_busy)
		apply_refuse(apply, WIRE__VERDICT__CODE__BUSY, MSG_VOLUME_DISK_BUSY, disk->name,
			     volume->name);
	else if (mib <= in_extents(disk->size_mib))
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VOLUME_DISK_NOT_LARGER,
			     disk->name, text_format_mib(size, in_extents(disk->size_mib)));
	else
		return true;
	return false;
}

bool apply_disks_extend(struct apply *apply, Wire__Volume *volume, const char *value)
{
	const char *colon = strrchr(value, ':');
	_cleanup_(freep) char *name = mem_strndup(value, colon ? (size_t)(colon - value) : 0);
	Wire__VolumeDisk *disk = NULL, *part;
	char part_name[40];
	uint64_t mib = 0;

	if (!colon || text_parse_uint(colon + 1, 1, DISK_MIB_MAX, &mib) < 0) {
		apply_refuse(apply, WIRE__VERDICT__CODE__INVALID, MSG_VOLUME_DISK_SYNTAX, value);
		return false;
	}
	for (size_t i = 0; i < volume->n_disks; i++)
		if (strcmp(volume->disks[i]->name, name) == 0)
			disk = volume->disks[i];
	if (!disk) {
		apply_refuse(apply, WIRE__VERDICT__CODE__NO_SUCH, MSG_VOLUME_DISK_NO_SUCH, name,
			     volume->name, volume->name);
		return false;
	}
	mib = in_extents(mib);
	if (!may_extend(apply, volume, disk, mib))
		return false;
	snprintf(part_name, sizeof(part_name), "growing/disk%" PRIu64, disk->id);
	part = apply_disks_want(apply, volume, part_name, mib - in_extents(disk->size_mib));
	if (!part)
		return false;
	part->extends = disk->id;
	part->total_mib = mib;
	disk->stretched = true;
	return true;
}

static void join_part(struct apply *apply, Wire__Volume *volume, const Wire__VolumeDisk *part)
{
	char size[TEXT_QUANTITY_SIZE];

	for (size_t i = 0; i < volume->n_disks; i++) {
		Wire__VolumeDisk *disk = volume->disks[i];

		if (disk->id != part->extends)
			continue;
		disk->size_mib = part->total_mib;
		disk->state = WIRE__VOLUME_DISK__STATE__MADE;
		apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage",
			    MSG_VOLUME_DISK_EXTENDED, volume->name, disk->name,
			    text_format_mib(size, disk->size_mib));
	}
}

void apply_disks_join(struct apply *apply, Wire__Volume *volume)
{
	for (size_t i = volume->n_disks; i-- > 0;) {
		Wire__VolumeDisk *part = volume->disks[i];

		if (!part->extends || part->state != WIRE__VOLUME_DISK__STATE__MADE)
			continue;
		join_part(apply, volume, part);
		wire_free(part);
		volume->n_disks--;
		memmove(volume->disks + i, volume->disks + i + 1,
			(volume->n_disks - i) * sizeof(*volume->disks));
	}
}
