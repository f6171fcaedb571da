/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/snapshot/running_disks.h"

#include <string.h>

#include "clusterd/core/state/record.h"
#include "clusterd/core/vm/snapshot/snapshots.h"
#include "domain/hardware.h"
#include "wire/message.h"

/* A VM that is off keeps Vm.live until its next start. */
static const Wire__Essence *other_hardware(const Wire__Vm *vm)
{
	return vm->phase == WIRE__VM__PHASE__OFF || vm->phase == WIRE__VM__PHASE__FAILED ? NULL
											 : vm->live;
}

static bool writes_same_image(const Wire__Essence *essence, const Wire__Disk *disk)
{
	for (size_t i = 0; i < essence->n_disks; i++) {
		const Wire__Disk *other = essence->disks[i];

		if (domain_disk_is_written(other) && strcmp(other->source, disk->source) == 0 &&
		    strcmp(other->format, disk->format) == 0 && other->shareable == disk->shareable)
			return true;
	}
	return false;
}

bool running_disks_cover(const Wire__Vm *vm, const Wire__Disk *disk)
{
	return domain_disk_is_written(disk) &&
	       (!other_hardware(vm) || writes_same_image(vm->live, disk));
}

const Wire__Disk *running_disks_next_left(const Wire__Vm *vm, size_t *at)
{
	while (other_hardware(vm) && *at < vm->live->n_disks) {
		const Wire__Disk *disk = vm->live->disks[(*at)++];

		if (domain_disk_is_written(disk) && !writes_same_image(vm->essence, disk))
			return disk;
	}
	return NULL;
}

/* NULL: the guest has no such disk. */
static Wire__Disk *disk_of_layer(const Wire__Essence *live, const Wire__SnapshotLayer *layer)
{
	if (snapshots_disk_has(snapshots_disk(live, layer->target), layer->below))
		return snapshots_disk(live, layer->target);
	for (size_t i = 0; live && i < live->n_disks; i++)
		if (domain_disk_is_written(live->disks[i]) &&
		    snapshots_disk_has(live->disks[i], layer->below))
			return live->disks[i];
	return NULL;
}

Wire__VmSnapshot *running_disks_translate(const Wire__VmSnapshot *snapshot,
					  const Wire__Essence *live)
{
	Wire__VmSnapshot *copy = wire_dup(&snapshot->base);

	for (size_t i = 0; i < copy->n_layers; i++) {
		const Wire__Disk *disk = disk_of_layer(live, copy->layers[i]);

		if (disk)
			wire_set(&copy->layers[i]->target, disk->target);
	}
	return copy;
}

bool running_disks_lack(const Wire__Essence *live, const Wire__SnapshotLayer *layer)
{
	return !snapshots_disk(live, layer->target) && !disk_of_layer(live, layer);
}

const char *running_disks_ejected(const Wire__Vm *vm, const Wire__Essence *live)
{
	for (size_t i = 0; live && i < vm->n_snapshots; i++)
		for (size_t l = 0; l < vm->snapshots[i]->n_layers; l++)
			if (running_disks_lack(live, vm->snapshots[i]->layers[l]))
				return vm->snapshots[i]->layers[l]->target;
	return NULL;
}

const char *running_disks_absent(const Wire__Vm *vm)
{
	return running_disks_ejected(vm, other_hardware(vm));
}

void running_disks_follow(Wire__Vm *vm, const Wire__VmSnapshot *snapshot)
{
	for (size_t i = 0; i < snapshot->n_layers; i++) {
		const Wire__SnapshotLayer *layer = snapshot->layers[i];
		const Wire__Disk *defined = snapshots_disk(vm->essence, layer->target);
		Wire__Disk *disk = disk_of_layer(vm->live, layer);

		if (!disk || !defined)
			continue;
		wire_set(&disk->source, defined->source);
		wire_set(&disk->kind, defined->kind);
		wire_set(&disk->format, defined->format);
		record_texts(&disk->n_chain, &disk->chain, defined->chain, defined->n_chain);
		/* Without a digest the owner reports it again (exec_running_definition.c). */
		vm->live->digest = 0;
	}
}
