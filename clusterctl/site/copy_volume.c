/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/site/copy_volume.h"

#include <sys/statvfs.h>

#include "api/json_field.h"
#include "backup/file.h"
#include "clusterctl/backup/store_watch.h"
#include "clusterctl/site/standby.h"
#include "clusterctl/vm/lvm_disk.h"
#include "clusterctl/vm/new_disk.h"
#include "domain/volume_path.h"

json_t *copy_volumes(const struct site *site)
{
	json_t *volumes = json_array(), *volume;
	size_t i;

	json_array_foreach(site->volumes, i, volume) {
		_cleanup_(ctl_error_free) struct ctl_error error = { 0 };

		if (!volume_disk_is_for(volume) && !field_true(volume, "for_backups") &&
		    store_answers(field_text(volume, "target"), &error) &&
		    new_disk_volume_is_mounted(volume))
			json_array_append(volumes, volume);
	}
	return volumes;
}

uint64_t copy_volume_room(const char *path)
{
	struct statvfs st;

	return statvfs(path, &st) < 0 ? 0 : (uint64_t)st.f_bavail * st.f_frsize;
}

static bool has_disk_of(const char *volume, const json_t *vm)
{
	const json_t *disk;
	size_t i;

	json_array_foreach(json_object_get(json_object_get(vm, "essence"), "disks"), i, disk)
		if (!field_true(disk, "cdrom"))
			return domain_path_on_volume(field_text(disk, "source"), &volume, 1, NULL);
	return false;
}

static void refuse_volume(const struct site *site, const json_t *volumes, const char *name,
			  struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf others = { 0 };
	const json_t *volume;
	size_t i;

	json_array_foreach(volumes, i, volume)
		buf_printf(&others, "%s%s", i ? ", " : ": choose one of ",
			   field_text(volume, "name"));
	site_refuse(ret_error, "not-ready",
		    site_find(site->volumes, "name", name)
			    ? "volume %s cannot hold VM files, or is not mounted%s"
			    : "there is no volume %s%s", name, buf_str(&others));
}

const json_t *copy_volume_choose(const struct site *site, const json_t *volumes, const char *name,
				 const char *uuid, struct ctl_error *ret_error)
{
	const json_t *volume, *chosen = NULL;
	_cleanup_(json_decrefp) json_t *vm = NULL;
	uint64_t best = 0;
	size_t i;

	if (*name) {
		chosen = site_find(volumes, "name", name);
		if (!chosen)
			refuse_volume(site, volumes, name, ret_error);
		return chosen;
	}
	if (site_find(site->vms, "uuid", uuid) && !site_ask_vm(site->ctl, uuid, &vm, ret_error))
		return NULL;
	json_array_foreach(volumes, i, volume) {
		const char *path = field_text(volume, "target");
		_cleanup_(freep) char *standby = standby_directory(path, uuid);
		uint64_t rank = backup_is_directory(standby) ? UINT64_MAX
				: has_disk_of(path, vm)	     ? UINT64_MAX - 1
							     : copy_volume_room(path);

		if (!chosen || rank > best) {
			chosen = volume;
			best = rank;
		}
	}
	if (!chosen)
		site_refuse(ret_error, "not-ready",
			    "there is no volume that can hold the disks as files: add one with "
			    "clusterctl volume add");
	return chosen;
}

bool copy_volumes_clear(const json_t *volumes, const json_t *kept, const char *uuid,
			struct ctl_error *ret_error)
{
	const json_t *volume;
	size_t i;

	json_array_foreach(volumes, i, volume)
		if (volume != kept &&
		    !standby_remove(field_text(volume, "target"), uuid, ret_error))
			return false;
	return true;
}
