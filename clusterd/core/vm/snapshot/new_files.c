/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/snapshot/new_files.h"

#include <string.h>

#include "base/mem.h"
#include "clusterd/core/volume/lvm_disks.h"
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
	const char *file = strrchr(layer->below, '/') + 1;
	_cleanup_(freep) char *stem = mem_strndup(file, strcspn(file, ".")), *path = NULL;
	bool says_target = !*stem || strcmp(stem, layer->target) == 0;

	stem[says_target ? 0 : wire_text_fit(stem, STEM_MAX)] = '\0';
	path = mem_printf("%.*s%s%s%s.%08x.%s", (int)(file - layer->below), layer->below, stem,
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

/* NULL: nothing is against it. */
static const char *why_disk_is_unfit(const struct state *state, const struct hardware *hardware,
				     const Wire__Disk *disk)
{
	if (strcmp(disk->kind, "file") != 0 || disk->source[0] != '/' ||
	    strchr(disk->target, '/') || lvm_disks_volume_at(state, disk->source))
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

char *new_files_plan(const struct state *state, const Wire__Vm *vm, uint64_t random,
		     Wire__VmSnapshot *snapshot)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(freep) char *variables = domain_variables_path(vm->xml, strlen(vm->xml));
	char why[DOMAIN_WHY_SIZE];

	if (domain_edit_read(vm->xml, strlen(vm->xml), &hardware, why, sizeof(why)) < 0)
		return mem_strdup(why);
	snapshot->layers = mem_new_array(Wire__SnapshotLayer *, vm->essence->n_disks);
	for (size_t i = 0; i < vm->essence->n_disks; i++) {
		const Wire__Disk *disk = vm->essence->disks[i];
		const char *unfit = why_disk_is_unfit(state, hardware, disk);
		Wire__SnapshotLayer *layer;

		if (!domain_disk_is_written(disk))
			continue;
		if (unfit)
			return mem_printf(MSG_SNAPSHOT_DISK_UNFIT, disk->target, disk->source,
					  unfit);
		layer = wire_new(&wire__snapshot_layer__descriptor);
		snapshot->layers[snapshot->n_layers++] = layer;
		wire_set(&layer->target, disk->target);
		wire_set(&layer->below, disk->source);
		wire_set(&layer->format, *disk->format ? disk->format : "raw");
		new_files_name(layer, random, "qcow2", &layer->top);
	}
	if (!snapshot->n_layers)
		return mem_printf(MSG_SNAPSHOT_NO_DISKS, vm->name);
	new_files_name(snapshot->layers[0], random, "xml", &snapshot->definition);
	if (variables)
		new_files_name(snapshot->layers[0], random, "nvram", &snapshot->variables);
	return NULL;
}
