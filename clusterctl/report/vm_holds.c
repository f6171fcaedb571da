/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/report/vm_holds.h"

#include "api/json_field.h"
#include "base/buf.h"
#include "base/cleanup.h"

#define NOTE(...) json_array_append_new(notes, json_sprintf(__VA_ARGS__))

enum { CLONES_NAMED = 10 };

static bool hardware_is_built_on(const json_t *essence, const json_t *vm)
{
	const json_t *own, *disk;
	size_t o, d;

	json_array_foreach(json_object_get(json_object_get(vm, "essence"), "disks"), o, own)
		json_array_foreach(json_object_get(essence, "disks"), d, disk)
			if (!field_true(own, "readonly") && !field_true(own, "cdrom") &&
			    field_lists(json_object_get(disk, "chain"), field_text(own, "source")))
				return true;
	return false;
}

static void note_clones(json_t *notes, const json_t *vm, const json_t *vms)
{
	_cleanup_(buf_free) struct buf names = { 0 };
	const json_t *other;
	size_t i, n = 0;

	json_array_foreach(vms, i, other)
		if ((hardware_is_built_on(json_object_get(other, "essence"), vm) ||
		     hardware_is_built_on(json_object_get(other, "live"), vm)) &&
		    n++ < CLONES_NAMED)
			buf_printf(&names, "%s%s", names.len ? ", " : "",
				   field_text(other, "name"));
	if (n > CLONES_NAMED)
		buf_printf(&names, " and %zu more", n - CLONES_NAMED);
	if (n)
		NOTE("The VM must remain a template and keep its disks while linked clones depend "
		     "on them: %s", buf_str(&names));
	else if (vms)
		NOTE("No linked clone depends on this template; to allow it to start, run "
		     "clusterctl vm set %s template=no", field_text(vm, "name"));
}

static void note_unfinished(json_t *notes, const json_t *vm, const json_t *snapshot)
{
	const char *name = field_text(snapshot, "name"), *own = field_text(vm, "name");
	bool merges = field_is(snapshot, "state", "merging");

	if (field_true(snapshot, "stalled"))
		NOTE("The %s of snapshot %s has stalled: %s", merges ? "removal" : "creation",
		     name, field_text(snapshot, "text"));
	if (!merges && field_true(snapshot, "stalled"))
		NOTE("The VM cannot be changed, paused or moved until it is stopped and started "
		     "again");
	else if (!merges)
		NOTE("Snapshot %s is being taken; until that finishes, the VM cannot be changed, "
		     "paused or moved", name);
	else if (field_is(vm, "action", "snapshot"))
		NOTE("Snapshot %s is being merged; until that finishes, the VM cannot be changed, "
		     "paused or moved. To cancel the merge, run clusterctl vm cancel %s",
		     name, own);
	else
		NOTE("No new snapshot or clone is possible until %s is completely removed, either "
		     "at the VM's next start or with clusterctl vm snapshot remove %s %s",
		     name, own, name);
}

static void note_disk_move(json_t *notes, const json_t *vm, const json_t *move)
{
	if (field_true(move, "stalled"))
		NOTE("libvirt has lost track of disk %s; the VM cannot be changed, paused or moved "
		     "until it is stopped and started again", field_text(move, "target"));
	else
		NOTE("Disk %s is being moved to %s; until that finishes, the VM cannot be started, "
		     "changed, paused or migrated. To cancel the move, run clusterctl vm cancel %s",
		     field_text(move, "target"), field_text(move, "to"), field_text(vm, "name"));
}

void vm_holds_explain(json_t *notes, const json_t *vm, const json_t *vms)
{
	const json_t *snapshot, *node;
	size_t i;

	if (field_true(vm, "is_template")) {
		NOTE("This VM is a template and never starts: see clusterctl vm clone");
		note_clones(notes, vm, vms);
	}
	json_array_foreach(json_object_get(vm, "cannot_look"), i, node)
		NOTE("A start waits until %s has checked that the VM is not running there, and it "
		     "cannot do that at present: see clusterctl node show %s",
		     json_string_value(node) ?: "", json_string_value(node) ?: "");
	if (json_is_object(json_object_get(vm, "disk_move")))
		note_disk_move(notes, vm, json_object_get(vm, "disk_move"));
	else if (field_true(vm, "parked"))
		NOTE("The VM needs a node only for a snapshot operation, during which its vCPUs "
		     "are paused; it cannot be started until that finishes");
	json_array_foreach(json_object_get(vm, "snapshots"), i, snapshot)
		if (!field_is(snapshot, "state", "ready"))
			note_unfinished(notes, vm, snapshot);
}
