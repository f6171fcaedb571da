/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps an owner from using up what other VMs need, and from upsetting scheduled backups. */
#include "clusterd/control/private.h"

#include <string.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "clusterd/control/view/view.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/volume/stale_image.h"
#include "clusterd/core/volume/volume.h"
#include "messages/access.h"
#include "process/clock.h"

/* A vault keeps each backup for weeks, and takes none of any VM once its room is used up. */
enum { BACKUP_GAP_MINUTES = 60 };

/* what: the target of a disk, or "memory". */
static bool has_room(struct client *client, const Wire__Vm *vm, const char *what, const char *path)
{
	const struct read_source read = control_read_source(client->operator);
	const struct view_source view = read_view_source(&read, NULL);
	const Wire__Volume *volume = volume_of_path(view.state, path);
	json_auto_t *shown = volume ? view_make(&view_volume, &view, volume) : NULL;
	json_int_t size = field_number(shown, "size_mib");
	json_int_t used = size - field_number(shown, "free_mib");

	if (!volume || size <= 0 || !json_is_integer(json_object_get(shown, "free_mib")))
		control_client_refuse(client, "not-ready", MSG_ACCESS_ROOM_UNKNOWN, what, vm->name);
	else if (used * 100 >= size * OWNERS_FULL_PERCENT)
		control_client_refuse(client, "no-capacity", MSG_ACCESS_VOLUME_FULL, volume->name,
				      (unsigned)(used * 100 / size), OWNERS_FULL_PERCENT);
	else
		return true;
	return false;
}

static bool has_room_for_all(struct client *client, const struct access_need *need,
			     const Wire__Vm *vm)
{
	char why[WIRE_STRING_MAX + 1];
	const struct state *state = core_state(client->operator->core);
	_cleanup_(freep) char *image =
		need->saves_memory ? stale_image_place(state, vm, why, sizeof(why)) : NULL;

	for (size_t i = 0; need->takes_room && vm->essence && i < vm->essence->n_disks; i++) {
		const Wire__Disk *disk = vm->essence->disks[i];

		if (!disk->cdrom && !disk->readonly &&
		    !has_room(client, vm, disk->target, disk->source))
			return false;
	}
	return !image || has_room(client, vm, "memory", image);
}

/* A good backup by hand would end the retries of a scheduled one that has failed. */
static bool may_back_up(struct client *client, const Wire__Vm *vm)
{
	const Wire__VmBackup *backup = vm->backup;
	uint64_t now_ms = clock_wall_ms();

	if (backup && *backup_schedule(vm) && backup->failures && backup->failures < BACKUP_TRIES)
		control_client_refuse(client, "busy", MSG_ACCESS_BACKUP_RETRIED, vm->name);
	else if (backup && backup->good_ms && backup->good_ms <= now_ms &&
		 now_ms - backup->good_ms < BACKUP_GAP_MINUTES * UINT64_C(60000))
		control_client_refuse(client, "limit", MSG_ACCESS_BACKUP_TOO_SOON, vm->name,
				      BACKUP_GAP_MINUTES);
	else
		return true;
	return false;
}

bool control_owner_is_modest(struct client *client, const struct access_need *need,
			     const Wire__Vm *vm)
{
	if (need->begins_backup)
		return may_back_up(client, vm);
	/* A revert drops the snapshot from which a backup reads. */
	if (strcmp(need->verb, "vm-snapshot-revert") == 0 && backup_reads(vm)) {
		control_client_refuse(client, "busy", MSG_ACCESS_BACKUP_RUNS, vm->name);
		return false;
	}
	return has_room_for_all(client, need, vm);
}
