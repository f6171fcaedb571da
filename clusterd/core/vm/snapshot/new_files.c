/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/snapshot/new_files.h"

#include <string.h>

#include "base/mem.h"
#include "clusterd/core/backup/backup.h"
#include "clusterd/core/vm/snapshot/running_disks.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "clusterd/core/volume/lvm_disks.h"
#include "clusterd/core/volume/volume.h"
#include "csv/volume.h"
#include "domain/clone.h"
#include "domain/device/disk_image.h"
#include "domain/hardware.h"
#include "messages/snapshot.h"
#include "wire/limits.h"
#include "wire/message.h"

enum { STEM_MAX = 100 };

void new_files_name(const Wire__SnapshotLayer *layer, uint64_t random, const char *ending,
		    char **field)
{
	const char *beside = layer->device ? layer->top : layer->below;
	const char *file = strrchr(beside, '/') + 1;
	_cleanup_(freep) char *stem = mem_strndup(file, strcspn(file, ".")), *path = NULL;
	bool says_target = !*stem || strcmp(stem, layer->target) == 0;

	stem[says_target ? 0 : wire_text_fit(stem, STEM_MAX)] = '\0';
	path = mem_printf("%.*s%s%s%s.%08x.%s", (int)(file - beside), beside, stem,
			  says_target ? "" : ".", layer->target, (unsigned)random, ending);
	wire_set(field, path);
}

/* Elsewhere placement looks for each file, and would miss one that the next start is to make. */
static bool is_on_volume(const struct state *state, const char *path)
{
	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);
		const char *target = volume->target;

		if (domain_path_on_volume(path, &target, 1, NULL))
			return true;
	}
	return false;
}

static bool is_plain_device(const struct hardware *hardware, const Wire__Disk *disk)
{
	return strcmp(disk->kind, "block") == 0 && strcmp(disk->format, "raw") == 0 &&
	       !domain_disk_image_is_lun(hardware, disk->target);
}

/* NULL: nothing is against it. */
static const char *why_disk_is_unfit(const struct state *state, const struct hardware *hardware,
				     const Wire__Vm *vm, const Wire__Disk *disk, bool for_backup)
{
	bool is_file = strcmp(disk->kind, "file") == 0 && !lvm_disks_volume_at(state, disk->source);

	if (disk->source[0] != '/' || strchr(disk->target, '/') ||
	    (for_backup ? !is_file && !is_plain_device(hardware, disk)
			: !is_file || snapshots_cover_device(vm, disk->target)))
		return MSG_SNAPSHOT_DISK_NO_FILE;
	if (!is_on_volume(state, disk->source))
		return MSG_SNAPSHOT_DISK_NO_VOLUME;
	if (disk->shareable)
		return MSG_SNAPSHOT_DISK_SHARED;
	if (*disk->format && strcmp(disk->format, "raw") != 0 && strcmp(disk->format, "qcow2") != 0)
		return MSG_SNAPSHOT_DISK_FORMAT;
	return domain_disk_image_is_plain(hardware, disk->target) ? NULL
								  : MSG_SNAPSHOT_DISK_WRAPPED;
}

/* A disk that gets another image at the next start; NULL: there is none. */
static const Wire__Disk *find_replaced_disk(const Wire__Vm *vm)
{
	const Wire__Disk *disk;

	for (size_t at = 0; (disk = running_disks_next_left(vm, &at));) {
		const Wire__Disk *next = snapshots_disk(vm->essence, disk->target);

		if (next && domain_disk_is_written(next) && !running_disks_cover(vm, next))
			break;
	}
	return disk;
}

static char *list_images(const struct state *state, const Wire__Vm *vm, bool for_backup,
			 Wire__VmSnapshot *snapshot)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	const Wire__Disk *replaced = find_replaced_disk(vm);
	char why[DOMAIN_WHY_SIZE];
	bool skips = false;

	if (domain_edit_read(vm->xml, strlen(vm->xml), &hardware, why, sizeof(why)) < 0)
		return mem_strdup(why);
	snapshot->layers = mem_new_array(Wire__SnapshotLayer *, vm->essence->n_disks);
	for (size_t i = 0; i < vm->essence->n_disks; i++) {
		const Wire__Disk *disk = vm->essence->disks[i];
		const char *unfit = why_disk_is_unfit(state, hardware, vm, disk, for_backup);
		Wire__SnapshotLayer *layer;

		if (!running_disks_cover(vm, disk))
			continue;
		if (for_backup && backup_skips(vm, disk)) {
			skips = true;
			continue;
		}
		if (unfit)
			return mem_printf(MSG_SNAPSHOT_DISK_UNFIT, disk->target, disk->source,
					  unfit);
		layer = wire_new(&wire__snapshot_layer__descriptor);
		snapshot->layers[snapshot->n_layers++] = layer;
		wire_set(&layer->target, disk->target);
		wire_set(&layer->below, disk->source);
		layer->device = strcmp(disk->kind, "block") == 0;
		wire_set(&layer->format, *disk->format ? disk->format : "raw");
	}
	if (!snapshot->n_layers && replaced)
		return mem_printf(MSG_SNAPSHOT_DISK_REPLACED, replaced->target, vm->name, vm->name,
				  vm->name);
	if (!snapshot->n_layers && skips)
		return mem_printf(MSG_SNAPSHOT_ALL_SKIPPED, vm->name, vm->name);
	return snapshot->n_layers ? NULL : mem_printf(MSG_SNAPSHOT_NO_DISKS, vm->name);
}

char *new_files_list_images(const struct state *state, const Wire__Vm *vm,
			    Wire__VmSnapshot *snapshot)
{
	return list_images(state, vm, true, snapshot);
}

/*
 * After a failure the VM should start wherever it could without the overlay, and as soon: so the
 * volume is on all nodes of the device, and cuts a node off as an lvm volume does. 0: it is unfit,
 * also if only one of several nodes has it, with which the guest's writes would go.
 */
static int rank_for_overlay(const struct state *state, const Wire__Vm *vm,
			    const Wire__Volume *volume, const Wire__Volume *of_device)
{
	const struct volume_kind *kind = volume_kind(volume->driver);
	size_t with_device = 0, with_both = 0;
	bool is_everywhere = true;

	if (!kind || !snapshots_may_lie_on(volume) ||
	    (vm->owner && !volume_is_reached(state, volume, vm->owner)))
		return 0;
	for (size_t i = 0; of_device && i < state_count(state, WIRE__TABLE__TABLE_NODE); i++) {
		const Wire__Node *node = state_at(state, WIRE__TABLE__TABLE_NODE, i);
		bool has_both = volume_is_reached(state, volume, (uint32_t)node->id);

		if (!volume_is_reached(state, of_device, (uint32_t)node->id))
			continue;
		with_device++;
		with_both += has_both;
		is_everywhere &= has_both || node->state != WIRE__NODE__STATE__UP;
	}
	return with_both < 2 && with_both < with_device ? 0 : 1 + 2 * is_everywhere + kind->cuts;
}

/* False: no volume can take it. new_files_name() completes the path. */
static bool place_overlay(const struct state *state, const Wire__Vm *vm, Wire__SnapshotLayer *layer)
{
	const Wire__Volume *of_device = volume_of_path(state, layer->below);
	int best = 0;

	for (size_t i = 0; i < state_count(state, WIRE__TABLE__TABLE_VOLUME); i++) {
		const Wire__Volume *volume = state_at(state, WIRE__TABLE__TABLE_VOLUME, i);
		_cleanup_(freep) char *path = mem_printf("%s/%s", volume->target, vm->name);
		int rank = rank_for_overlay(state, vm, volume, of_device);

		if (rank > best) {
			best = rank;
			wire_set(&layer->top, path);
		}
	}
	return best;
}

char *new_files_plan(const struct state *state, const Wire__Vm *vm, bool for_backup,
		     uint64_t random, Wire__VmSnapshot *snapshot)
{
	_cleanup_(freep) char *variables = domain_variables_path(vm->xml, strlen(vm->xml));
	char *why = list_images(state, vm, for_backup, snapshot);

	if (why)
		return why;
	for (size_t i = 0; i < snapshot->n_layers; i++) {
		Wire__SnapshotLayer *layer = snapshot->layers[i];

		if (layer->device && !place_overlay(state, vm, layer))
			return mem_printf(MSG_SNAPSHOT_NO_OVERLAY, layer->target, vm->name);
		new_files_name(layer, random, "qcow2", &layer->top);
	}
	new_files_name(snapshot->layers[0], random, "xml", &snapshot->definition);
	if (variables)
		new_files_name(snapshot->layers[0], random, "nvram", &snapshot->variables);
	return NULL;
}
