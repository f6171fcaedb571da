/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disks that an existing volume comes with go on record (lvm_disks.h). */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "clusterd/core/state/apply_context.h"
#include "csv/volume.h"
#include "messages/volume.h"
#include "wire/message.h"

static bool has_disk_named(const Wire__Volume *volume, const char *name)
{
	for (size_t i = 0; i < volume->n_disks; i++)
		if (strcmp(volume->disks[i]->name, name) == 0)
			return true;
	return false;
}

/* A disk that was never finished has no name. It takes room, so it is listed all the same. */
static void take_found_disk(Wire__Volume *volume, const Wire__VolumeDisk *found)
{
	char why[600], unnamed[40];
	const char *name = found->name;
	Wire__VolumeDisk *disk;

	snprintf(unnamed, sizeof(unnamed), "unnamed/disk%" PRIu64, found->id);
	if (volume_check_disk(name, why, sizeof(why)) < 0 || has_disk_named(volume, name))
		name = unnamed;
	if (!found->id || found->id > INT32_MAX)
		return;
	if (volume->last_disk < found->id)
		volume->last_disk = found->id;
	if (has_disk_named(volume, name) || volume->n_disks >= VOLUME_DISKS_MAX)
		return;
	disk = wire_new(&wire__volume_disk__descriptor);
	disk->id = found->id;
	disk->size_mib = found->size_mib;
	disk->state = WIRE__VOLUME_DISK__STATE__MADE;
	record_text(&disk->name, name);
	volume->disks = mem_resize(volume->disks, volume->n_disks + 1, sizeof(*volume->disks));
	volume->disks[volume->n_disks++] = disk;
}

void apply_disks_take_found(struct apply *apply, Wire__Volume *volume,
			    const Wire__VolumeReport *report)
{
	volume->unlisted = false;
	for (size_t i = 0; i < report->n_found; i++)
		take_found_disk(volume, report->found[i]);
	apply_event(apply, WIRE__EVENT__SEVERITY__INFO, 0, "storage", MSG_VOLUME_DISKS_FOUND,
		    volume->name, (unsigned)volume->n_disks);
	if (volume->n_disks)
		apply_resize_ask(volume);
}
