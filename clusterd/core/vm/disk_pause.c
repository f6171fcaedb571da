/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/disk_pause.h"

#include <string.h>

#include "base/cleanup.h"
#include "clusterd/core/volume/volume.h"
#include "messages/vm.h"

bool disk_pause_for_room(const char *reason)
{
	return strcmp(reason, "nospace") == 0;
}

bool disk_pause_by_disk(const char *reason)
{
	return disk_pause_for_room(reason) || strcmp(reason, "ioerror") == 0;
}

/* The first disk that is named. A running guest may have other disks than its definition. */
static const Wire__Disk *first_named_disk(const Wire__Essence *essence, const char *disks)
{
	size_t len = strcspn(disks, " ");

	for (size_t i = 0; essence && len && i < essence->n_disks; i++)
		if (strlen(essence->disks[i]->target) == len &&
		    strncmp(essence->disks[i]->target, disks, len) == 0)
			return essence->disks[i];
	return NULL;
}

void disk_pause_explain(const struct state *state, const Wire__Vm *vm, const char *reason,
			const char *disks, struct buf *out)
{
	const Wire__Disk *disk = first_named_disk(vm->live, disks);
	_cleanup_(buf_free) struct buf where = { 0 };
	const Wire__Volume *volume;

	if (!disk)
		disk = first_named_disk(vm->essence, disks);
	volume = disk ? volume_of_path(state, disk->source) : NULL;
	if (disk)
		buf_printf(&where, MSG_VM_WHICH_DISK, disk->target, disk->source);
	if (volume)
		buf_printf(&where, MSG_VM_ON_VOLUME, volume->name);
	buf_printf(out, disk_pause_for_room(reason) ? MSG_VM_DISK_FULL : MSG_VM_DISK_ERROR,
		   buf_str(&where));
}
