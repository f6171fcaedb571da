/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/import/source_snapshot.h"

#include <stdio.h>
#include <string.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/job.h"
#include "clusterctl/client/wait_operation.h"
#include "clusterctl/vm/revert_files.h"
#include "domain/definition.h"
#include "domain/device/disk_image.h"
#include "domain/hardware.h"
#include "process/clock.h"
#include "wire/message.h"

/* A backup or a migration of the source delays the removal. */
enum { BUSY_MS = 10 * 60 * 1000, AGAIN_MS = 1000 };

static json_t *snapshot_request(const struct source_snapshot *snapshot, const char *verb, bool plan)
{
	return json_pack("{s:s,s:s,s:s,s:b}", "do", verb, "name", snapshot->vm, "snapshot",
			 snapshot->name, "plan", plan);
}

/* The end of a backup merges its own snapshot, which would be among the images that are copied. */
static bool is_below_backups(const struct source_snapshot *snapshot, const json_t *vm,
			     struct ctl_error *ret_error)
{
	const json_t *record;
	size_t i;

	json_array_foreach(json_object_get(vm, "snapshots"), i, record) {
		if (field_is(record, "name", snapshot->name))
			break;
		if (field_number(record, "backup"))
			return CTL_REFUSE(ret_error, "busy",
					  "%s is being backed up or replicated: clone it when that "
					  "has finished",
					  snapshot->vm_name);
	}
	return true;
}

bool source_snapshot_plan(struct source_snapshot *snapshot, struct ctl *ctl, const json_t *source,
			  struct ctl_error *ret_error)
{
	*snapshot = (struct source_snapshot){ ctl, field_text(source, "uuid"),
					      field_text(source, "name") };
	snprintf(snapshot->name, sizeof(snapshot->name), "clone-%08x",
		 (uint32_t)ctl_random_number());
	ctl_say("- %s is running, so the clone is a copy of a temporary snapshot, without its "
		"memory",
		snapshot->vm_name);
	return is_below_backups(snapshot, source, ret_error) &&
	       wait_change(ctl, snapshot_request(snapshot, "vm-snapshot-add", true), ret_error);
}

bool source_snapshot_take(struct source_snapshot *snapshot, struct ctl_error *ret_error)
{
	_cleanup_(freep) char *advice =
		mem_printf("remove its temporary snapshot with clusterctl vm snapshot remove %s %s",
			   snapshot->vm_name, snapshot->name);

	job_advise(advice);
	job_step(0, "taking a snapshot of %s", snapshot->vm_name);
	snapshot->may_exist = true;
	return wait_change(snapshot->ctl, snapshot_request(snapshot, "vm-snapshot-add", false),
			   ret_error);
}

static bool is_intact(const json_t *record)
{
	return field_is(record, "state", "ready") && !field_true(record, "partly_merged");
}

/* The paths in the saved definition are out of date once an older snapshot has been merged. */
static bool put_on_layers(const json_t *record, const char *xml, struct buf *ret_xml,
			  Wire__Essence **ret_essence, struct ctl_error *ret_error)
{
	_cleanup_(domain_edit_freep) struct hardware *hardware = NULL;
	char why[DOMAIN_WHY_SIZE] = "it lacks a disk of the snapshot";
	bool ok = domain_edit_read(xml, strlen(xml), &hardware, why, sizeof(why)) == 0;
	const json_t *layer;
	size_t i;

	json_array_foreach(json_object_get(record, "layers"), i, layer)
		ok = ok && domain_disk_image_set(hardware, field_text(layer, "target"),
						 field_text(layer, "below"),
						 field_text(layer, "format"));
	if (ok)
		domain_edit_write(hardware, ret_xml);
	if (ok && domain_essence_read(buf_str(ret_xml), ret_xml->len, NULL, ret_essence, why,
				      sizeof(why)) == 0)
		return true;
	*ret_error = ctl_error_make(EXIT_FAILED, "failed", "the definition %s cannot be used: %s",
				    field_text(record, "definition"), why);
	return false;
}

static bool turn_back(json_t *source, const json_t *record, struct ctl_error *ret_error)
{
	_cleanup_(wire_freep) Wire__Essence *essence = NULL;
	_cleanup_(buf_free) struct buf xml = { 0 };
	_cleanup_(freep) char *saved = NULL;
	json_auto_t *disks = json_array();

	if (!revert_read_definition(record, &saved, ret_error) ||
	    !put_on_layers(record, saved, &xml, &essence, ret_error))
		return false;
	for (size_t i = 0; i < essence->n_disks; i++) {
		const Wire__Disk *disk = essence->disks[i];

		if (domain_disk_is_written(disk) && !disk->shareable &&
		    !field_find(json_object_get(record, "layers"), "target", disk->target))
			return CTL_REFUSE(ret_error, "wrong-state",
					  "the snapshot %s does not cover the disk %s of its "
					  "definition: clone another snapshot, or the VM itself",
					  field_text(record, "name"), disk->target);
		json_array_append_new(disks, json_pack("{s:s,s:s,s:s,s:s,s:b,s:b}", "target",
						       disk->target, "source", disk->source,
						       "format", disk->format, "cache", disk->cache,
						       "readonly", disk->readonly, "shareable",
						       disk->shareable));
	}
	json_object_set(json_object_get(source, "essence"), "disks", disks);
	json_object_set_new(source, "xml", json_string(buf_str(&xml)));
	return true;
}

const json_t *source_snapshot_choose(struct source_snapshot *snapshot, struct ctl *ctl,
				     json_t *source, const char *name, struct ctl_error *ret_error)
{
	const json_t *record = field_find(json_object_get(source, "snapshots"), "name", name);
	const char *vm = field_text(source, "name");

	*snapshot = (struct source_snapshot){ ctl, field_text(source, "uuid"), vm,
					      .id = field_number(record, "id") };
	text_copy(snapshot->name, sizeof(snapshot->name), name);
	if (!record)
		*ret_error = ctl_error_make(EXIT_NO_SUCH, "no-such",
					    "%s has no snapshot '%s': clusterctl vm snapshot list "
					    "%s shows its snapshots", vm, name, vm);
	else if (!is_intact(record) || field_number(record, "backup"))
		*ret_error = ctl_error_make(EXIT_FAILED, "wrong-state",
					    "the snapshot %s is being taken or removed, is partly "
					    "merged, or belongs to a backup: choose another one "
					    "from clusterctl vm snapshot list %s", name, vm);
	else if (is_below_backups(snapshot, source, ret_error) &&
		 turn_back(source, record, ret_error))
		return record;
	return NULL;
}

json_t *source_snapshot_read(const struct source_snapshot *snapshot, struct ctl_error *ret_error)
{
	json_auto_t *vm = NULL;
	json_t *record;
	size_t i;

	if (!ctl_ask_object(snapshot->ctl, json_pack("{s:s,s:s}", "do", "vm", "name", snapshot->vm),
			    &vm, ret_error) ||
	    !is_below_backups(snapshot, vm, ret_error))
		return NULL;
	json_array_foreach(json_object_get(vm, "snapshots"), i, record)
		if (field_is(record, "name", snapshot->name) && is_intact(record) &&
		    (!snapshot->id || field_number(record, "id") == snapshot->id) &&
		    field_true(vm, "current"))
			return json_incref(record);
	*ret_error = ctl_error_make(EXIT_FAILED, "stale",
				    "the snapshot %s of %s was removed during cloning, or this "
				    "node has lost quorum, so the copy may be damaged: clone the "
				    "VM again",
				    snapshot->name, snapshot->vm_name);
	return NULL;
}

void source_snapshot_remove(struct source_snapshot *snapshot)
{
	uint64_t end_ms = clock_ms() + BUSY_MS;

	while (snapshot->may_exist) {
		_cleanup_(ctl_error_free) struct ctl_error error = { 0 };

		job_step(0, "removing the snapshot of %s", snapshot->vm_name);
		if (wait_change(snapshot->ctl,
				snapshot_request(snapshot, "vm-snapshot-remove", false), &error) ||
		    error.exit == EXIT_NO_SUCH) {
			job_advise("");
			break;
		}
		if (!text_list_has("busy,stale,not-ready,no-quorum", error.code) ||
		    clock_ms() > end_ms) {
			ctl_warn("%s may still have a temporary snapshot (%s): remove it "
				 "with clusterctl vm snapshot remove %s %s",
				 snapshot->vm_name, error.text, snapshot->vm_name, snapshot->name);
			break;
		}
		clock_sleep(AGAIN_MS);
	}
	snapshot->may_exist = false;
}
