/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/core/vm/snapshot/running_hardware.h"

#include <string.h>

#include "base/mem.h"
#include "clusterd/core/state/feature.h"
#include "clusterd/core/vm/snapshot/apply_private.h"
#include "clusterd/core/vm/snapshot/running_disks.h"
#include "domain/definition.h"
#include "domain/edit.h"
#include "domain/hardware.h"
#include "messages/snapshot.h"
#include "messages/way_on.h"
#include "wire/message.h"

static bool hardware_is_pending(const Wire__Vm *vm, const Wire__VmSnapshot *snapshot)
{
	return !snapshot->backup && vm->pending_restart && vm->live &&
	       vm->phase == WIRE__VM__PHASE__RUN;
}

/* Whether the snapshot has that disk under that name. */
static bool hardware_has_layer(const Wire__VmSnapshot *snapshot, const Wire__Disk *disk)
{
	const Wire__SnapshotLayer *layer = snapshots_layer(snapshot, disk->target);

	return layer && snapshots_disk_has(disk, layer->below);
}

static const Wire__Disk *hardware_disk_without_layer(const Wire__Essence *essence,
						     const Wire__VmSnapshot *snapshot, size_t *at)
{
	while (*at < essence->n_disks) {
		const Wire__Disk *disk = essence->disks[(*at)++];

		if (domain_disk_is_written(disk) && !hardware_has_layer(snapshot, disk))
			return disk;
	}
	return NULL;
}

static bool has_same_hardware(struct apply *apply, const Wire__Vm *vm)
{
	if (!(vm_work_of(apply->state, vm) & WORK_PENDING_EDIT))
		return true;
	apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_SNAPSHOT_OTHER_HARDWARE, vm->name,
		     vm->name, vm->name);
	return false;
}

bool running_hardware_allows(struct apply *apply, const Wire__Vm *vm,
			     const Wire__VmSnapshot *given)
{
	const Wire__Disk *disk;
	size_t at = 0;

	if (!apply_has(apply, FEATURE_PENDING_EDITS) || !hardware_is_pending(vm, given))
		return has_same_hardware(apply, vm);
	/* The memory would meet a disk that is newer than it, or not meet it at all. */
	disk = *given->image ? hardware_disk_without_layer(vm->live, given, &at) : NULL;
	if (disk)
		apply_refuse(apply, WIRE__VERDICT__CODE__WRONG_STATE, MSG_SNAPSHOT_MEMORY_DISK_GOES,
			     disk->target, vm->name);
	return !disk;
}

/* Without the disks that have no layer. NULL: it lacks a disk that has one. */
static char *hardware_of_layers(const char *xml, const Wire__VmSnapshot *snapshot)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	char why[DOMAIN_WHY_SIZE];
	struct buf out = { 0 };
	const Wire__Disk *disk;

	if (!xml || domain_essence_read(xml, strlen(xml), NULL, &essence, why, sizeof(why)) < 0 ||
	    domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) < 0)
		return NULL;
	for (size_t i = 0; i < snapshot->n_layers; i++) {
		disk = snapshots_disk(essence, snapshot->layers[i]->target);
		if (!disk || !hardware_has_layer(snapshot, disk))
			return NULL;
	}
	for (size_t at = 0; (disk = hardware_disk_without_layer(essence, snapshot, &at));)
		domain_edit_remove(hardware, WIRE__DOM_CHANGE__KIND__DISK, disk->target);
	domain_edit_write(hardware, &out);
	return buf_steal_str(&out);
}

/* If the edit gives a disk another target, the layer has that, and only the edited one fits. */
char *running_hardware_definition(const Wire__Vm *vm, const Wire__VmSnapshot *snapshot,
				  const char *live_xml)
{
	char *xml = NULL;

	if (hardware_is_pending(vm, snapshot))
		xml = hardware_of_layers(live_xml, snapshot)
			      ?: hardware_of_layers(vm->xml, snapshot);
	return xml ? xml : mem_strdup(vm->xml);
}

char *running_hardware_remarks(const Wire__Vm *vm, const Wire__VmSnapshot *snapshot,
			       const char *remarks)
{
	struct buf out = { 0 };
	const Wire__Disk *disk;

	if (!hardware_is_pending(vm, snapshot))
		return NULL;
	buf_printf(&out, "%s%s", remarks, *remarks ? "; " : "");
	buf_append_str(&out, MSG_SNAPSHOT_EDIT_PENDING);
	for (size_t at = 0; (disk = running_disks_next_left(vm, &at));) {
		buf_append_str(&out, "; ");
		buf_printf(&out, MSG_SNAPSHOT_LACKS_DISK, disk->target);
	}
	return buf_steal_str(&out);
}
