/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A VM that waits for its disks after cluster restore gets the disks and the hardware of a point.
 * Its record stays, with all its settings. The VM is unmanaged until the last step, so it cannot
 * start with a part of that.
 */
#include <errno.h>
#include <unistd.h>

#include "base/mem.h"
#include "clusterctl/backup/restore.h"
#include "clusterctl/backup/restore_device.h"
#include "clusterctl/client/json_field.h"
#include "clusterctl/client/json_message.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"

bool restore_vm_waits(const json_t *vm)
{
	return field_true(vm, "unmanaged") &&
	       strcmp(field_message(vm, "detail"), "cluster-backup.vm-waits") == 0;
}

/* The position of the point's VM among those of the cluster, if it waits; else -1. */
static ssize_t waiting_position(const struct restore *restore)
{
	const json_t *vm;
	size_t i;

	json_array_foreach(restore->import.vms, i, vm)
		if (field_is(vm, "uuid", restore->found.point->uuid) && restore_vm_waits(vm))
			return (ssize_t)i;
	return -1;
}

bool restore_is_awaited(const struct restore *restore)
{
	return waiting_position(restore) >= 0;
}

/* ---- whether it is lost ---- */

/* The top image may have been that of a snapshot, which was merged after the records were saved. */
static bool disk_is_there(const json_t *disk)
{
	const json_t *chain = json_object_get(disk, "chain");
	const char *below = json_string_value(json_array_get(chain, 0));

	return access(field_text(disk, "source"), F_OK) == 0 || (below && access(below, F_OK) == 0);
}

static bool disks_are_lost(const json_t *vm, struct ctl_error *ret_error)
{
	const char *name = field_text(vm, "name");
	const json_t *disk;
	bool has_any = false;
	size_t i;

	json_array_foreach(json_object_get(json_object_get(vm, "essence"), "disks"), i, disk) {
		if (field_true(disk, "cdrom") || field_true(disk, "readonly"))
			continue;
		if (!disk_is_there(disk))
			return true;
		has_any = true;
	}
	if (has_any)
		*ret_error = ctl_error_make(EXIT_FAILED, "exists",
					    "the disks of %s are there, and may be newer than its "
					    "backups: if it runs nowhere, clusterctl vm set %s "
					    "managed=yes goes on with them, and vm backup restore "
					    "%s --in-place replaces them", name, name, name);
	return !has_any;
}

/* The VM has been in its phase since the cluster was restored. */
static bool old_cluster_has_ended(const struct restore *restore, const json_t *vm,
				  struct ctl_error *ret_error)
{
	const struct backup_point *point = restore->found.point;
	char time[SHOW_TIME_SIZE];

	if (cli_word(restore->import.call, 1) ||
	    point->at_ms <= (uint64_t)field_number(vm, "since_ms"))
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "wrong-state",
				    "%s was backed up after this cluster was restored at %s, so "
				    "another cluster runs it: switch that off. Then, or if a clock "
				    "was wrong, name the point: clusterctl vm backup restore %s %s",
				    field_text(vm, "name"),
				    show_time(time, field_number(vm, "since_ms")),
				    field_text(vm, "name"), point->name);
	return false;
}

/* ---- giving it the point ---- */

static bool send_definition(const struct restore *restore, const json_t *vm, bool is_plan,
			    struct ctl_error *ret_error)
{
	_cleanup_(freep) char *trial = is_plan ? restore_devices_leave_out(restore) : NULL;
	const struct import *import = &restore->import;
	json_t *digest = json_object_get(json_object_get(vm, "essence"), "digest");
	_cleanup_(json_decrefp) json_t *verdict = NULL;

	return ctl_change(import->ctl,
			  json_pack("{s:s,s:s,s:s,s:O*,s:o*}", "do", "vm-edit", "name",
				    import->name, "xml", trial ? trial : import->xml, "digest",
				    digest, "plan", is_plan ? json_true() : NULL),
			  &verdict, ret_error);
}

static bool manage_again(const struct import *import, struct ctl_error *ret_error)
{
	_cleanup_(json_decrefp) json_t *verdict = NULL;

	return ctl_change(import->ctl,
			  json_pack("{s:s,s:{s:{s:s,s:[{s:s,s:s}]}}}", "do", "command", "command",
				    "vm_set", "name", import->name, "changes", "key", "managed",
				    "value", "yes"),
			  &verdict, ret_error);
}

static int give_point(struct restore *restore, const json_t *vm)
{
	const struct import *import = &restore->import;
	struct ctl_error error = { 0 };
	_cleanup_(freep) char *tpm = NULL;
	int exit;

	if (!restore_make_files(restore, &error) || !restore_put_tpm(restore, &tpm, &error)) {
		restore_give_up(restore, EXIT_FAILED);
		return ctl_fail(import->ctl, &error);
	}
	if (!send_definition(restore, vm, false, &error)) {
		exit = ctl_fail(import->ctl, &error);
		restore_give_up(restore, exit);
		return exit;
	}
	if (!manage_again(import, &error)) {
		ctl_say("%s has its disks: clusterctl vm set %s managed=yes ends its restore",
			import->name, import->name);
		return ctl_fail(import->ctl, &error);
	}
	ctl_say("%s is restored from %s, and is off. %s", import->name, restore->found.point->name,
		restore_old_guest);
	return EXIT_OK;
}

int restore_waiting_vm(struct restore *restore)
{
	struct import *import = &restore->import;
	const size_t position = (size_t)waiting_position(restore);
	_cleanup_(json_decrefp) json_t *vm = json_incref(json_array_get(import->vms, position));
	struct ctl_error error = { 0 };
	int exit = EXIT_OK;

	/* Its own record must not count as another VM with its uuid and MAC addresses. */
	json_array_remove(import->vms, position);
	import->name = restore->found.name;
	if (!disks_are_lost(vm, &error) || !old_cluster_has_ended(restore, vm, &error) ||
	    !restore_make_definition(restore, &error) ||
	    !send_definition(restore, vm, true, &error))
		return ctl_fail(import->ctl, &error);
	restore_say_lost_tpm(restore);
	if (!cli_has(import->call, "plan"))
		exit = give_point(restore, vm);
	if (exit == EXIT_OK && import->ctl->json)
		return ctl_print_json(restore_answer(restore));
	return exit;
}
