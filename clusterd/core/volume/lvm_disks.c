/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/volume/lvm_disks.h"

#include <stdio.h>
#include <string.h>

#include "clusterd/core/vm/disk_move/disk_move.h"
#include "clusterd/core/volume/resize.h"
#include "csv/volume.h"
#include "messages/volume.h"

bool lvm_disks_are_all(const Wire__Volume *volume)
{
	const struct volume_kind *kind = volume_kind(volume->driver);

	return kind && kind->has_disks;
}

const Wire__Volume *lvm_disks_volume_at(const struct state *state, const char *path)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);

		if (lvm_disks_are_all(volume) && volume_holds(volume->target, path))
			return volume;
	}
	return NULL;
}

const Wire__VolumeDisk *lvm_disks_at(const Wire__Volume *volume, const char *path)
{
	if (!volume_holds(volume->target, path))
		return NULL;
	for (size_t i = 0; i < volume->n_disks; i++)
		if (strcmp(volume->disks[i]->name, path + strlen(volume->target) + 1) == 0)
			return volume->disks[i];
	return NULL;
}

/* ---------------------------------------------------------------- VMs */

static bool disk_needs_path(const Wire__Disk *disk, const char *path)
{
	for (size_t i = 0; i < disk->n_chain; i++)
		if (strcmp(disk->chain[i], path) == 0)
			return true;
	return strcmp(disk->source, path) == 0;
}

static bool definition_needs_path(const Wire__Essence *essence, const char *path)
{
	for (size_t i = 0; essence && i < essence->n_disks; i++)
		if (disk_needs_path(essence->disks[i], path))
			return true;
	return false;
}

const Wire__Vm *lvm_disks_user(const struct state *state, const char *path)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VM); i++) {
		const Wire__Vm *vm = state_at(state, WIRE__TABLE__TABLE_VM, i);

		if (definition_needs_path(vm->essence, path) ||
		    definition_needs_path(vm->live, path) || disk_move_holds(vm, path) ||
		    (vm->change && definition_needs_path(vm->change->essence, path)))
			return vm;
	}
	return NULL;
}

static bool disk_fits(const Wire__Volume *volume, const Wire__Disk *disk, char *ret_why,
		      size_t size)
{
	const Wire__VolumeDisk *is = lvm_disks_at(volume, disk->source);

	if (!is || is->state == WIRE__VOLUME_DISK__STATE__GOING)
		snprintf(ret_why, size, MSG_VOLUME_LVM_NO_DISK, disk->source, volume->name,
			 volume->name);
	else if (strcmp(disk->kind, "block") != 0)
		snprintf(ret_why, size, MSG_VOLUME_LVM_NOT_BLOCK, disk->target, volume->name,
			 disk->source);
	else if (strcmp(disk->format, "raw") != 0)
		snprintf(ret_why, size, MSG_VOLUME_LVM_NOT_RAW, disk->target, volume->name,
			 disk->format);
	else
		return true;
	return false;
}

/* /dev/mapper/clusterd_17-disk12, /dev/disk/by-id/dm-name-clusterd_17-disk12, … */
static bool is_other_name(const char *path)
{
	static const char group[] = "clusterd_";
	const char *at = strncmp(path, "/dev/", 5) == 0 ? strstr(path, group) : NULL;

	return at && at[strlen(group)] >= '0' && at[strlen(group)] <= '9';
}

bool lvm_disks_fit(const struct state *state, const Wire__Essence *essence, char *ret_why,
		   size_t size)
{
	for (size_t i = 0; i < essence->n_disks; i++) {
		const Wire__Volume *volume = lvm_disks_volume_at(state, essence->disks[i]->source);

		if (is_other_name(essence->disks[i]->source)) {
			snprintf(ret_why, size, MSG_VOLUME_LVM_OTHER_NAME,
				 essence->disks[i]->source);
			return false;
		}
		if (volume && !disk_fits(volume, essence->disks[i], ret_why, size))
			return false;
	}
	for (size_t i = 0; i < essence->n_state; i++) {
		const Wire__Volume *volume = lvm_disks_volume_at(state, essence->state[i]);

		if (!volume)
			continue;
		snprintf(ret_why, size, MSG_VOLUME_LVM_NO_FILES, essence->state[i], volume->name);
		return false;
	}
	return true;
}

/* ---------------------------------------------------------------- owners */

static bool lvm_disk_is_wanted(const Wire__Volume *volume, uint64_t disk)
{
	for (size_t i = 0; i < volume->n_disks; i++)
		if (volume->disks[i]->state == WIRE__VOLUME_DISK__STATE__WANTED &&
		    (!disk || volume->disks[i]->id == disk))
			return true;
	return false;
}

bool lvm_disks_are_news(const Wire__Volume *volume, const Wire__VolumeNews *news)
{
	for (size_t i = 0; i < news->n_made && !resize_is_wanted(volume); i++)
		if (lvm_disk_is_wanted(volume, news->made[i]))
			return true;
	for (size_t i = 0; i < volume->n_members && lvm_disk_is_wanted(volume, 0); i++)
		if (volume->members[i]->node == volume->owner)
			return resize_is_other_reason(volume->members[i]->reason, news->reason);
	return false;
}

bool lvm_disks_are_kept(const Wire__Volume *volume)
{
	for (size_t i = 0; i < volume->n_members; i++)
		if (volume->members[i]->keeps && resize_is_using(volume->members[i]))
			return true;
	return false;
}

bool lvm_disks_have_other_hand(const Wire__Volume *volume)
{
	for (size_t i = 0; i < volume->n_members; i++) {
		const Wire__VolumeMember *member = volume->members[i];

		if (member->works && member->node != volume->owner && !member->let_go &&
		    member->right != WIRE__VOLUME_MEMBER__RIGHT__NONE &&
		    member->right != WIRE__VOLUME_MEMBER__RIGHT__CUT)
			return true;
	}
	return false;
}
