/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/backup/forecast.h"

#include <string.h>

#include "api/json_field.h"
#include "backup/candidate.h"
#include "backup/store.h"
#include "base/mem.h"
#include "clusterctl/backup/store_watch.h"
#include "process/clock.h"

static void keep_earlier(const struct backup_catalogue *catalogue, const json_t *vm,
			 const json_t *cluster, struct backup_candidate *candidates)
{
	const json_t *backup = json_object_get(vm, "backup");
	/* A daemon that lacks this field lacks the rule, too. */
	bool applies = json_object_get(backup, "own_keep") && !*field_text(backup, "own_keep");
	const struct backup_vm_record record = { applies ? (uint64_t)field_number(vm, "id") : 0,
						 (uint64_t)field_number(cluster, "born_ms"),
						 field_text(backup, "keep") };
	const char *longer = backup_candidates_keep_earlier(catalogue, &record, candidates);

	if (longer)
		ctl_say("Restore points from before %s was restored or added do not expire, "
			"because its retention was %s then and is %s now. If you set backup_keep "
			"for it, that applies to them, too.",
			field_text(vm, "name"), longer, record.keep);
}

static void list_unkept(const struct backup_catalogue *catalogue, const json_t *vm,
			const json_t *cluster, struct argv *names)
{
	const char *uuid = field_text(cluster, "uuid");
	const json_t *backup = json_object_get(vm, "backup");
	_cleanup_(freep) struct backup_candidate *candidates =
		mem_new_array(struct backup_candidate, catalogue->n + 1);
	uint64_t job = (uint64_t)field_number(json_object_get(backup, "job"), "id");
	struct retention retention;
	size_t first = 0, n = catalogue->n;

	if (retention_parse(field_text(backup, "keep"), &retention) < 0)
		return;
	while (first < n && catalogue->points[first]->flaw)
		first++;
	for (size_t i = first; i < n; i++) {
		/* The backup was quicker, and its answer names what it has removed. */
		if (job && catalogue->points[i]->job == job &&
		    !backup_point_is_foreign(catalogue->points[i], uuid))
			return;
		candidates[i] = backup_candidate_of(catalogue->points[i], uuid);
	}
	candidates[n] = (struct backup_candidate){ backup_local_seconds(clock_wall_ms()), true };
	backup_keep_choose(&retention, candidates + first, n + 1 - first);
	keep_earlier(catalogue, vm, cluster, candidates);
	for (size_t i = first; i < n; i++)
		if (!candidates[i].is_kept)
			argv_add(names, catalogue->points[i]->name);
}

static void read_unkept(struct ctl *ctl, const json_t *vm, const char *store, const json_t *cluster,
			struct argv *names)
{
	_cleanup_(store_watch_endp) struct store_watch *watch __attribute__((unused)) =
		store_watch_begin(ctl, store);
	_cleanup_(backup_catalogue_free) struct backup_catalogue catalogue = { 0 };
	_cleanup_(backup_vms_free) struct backup_vms vms = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	const struct backup_vm *found;

	if (backup_store_list(store, &vms, &why) == 0 &&
	    (found = backup_vms_find(&vms, field_text(vm, "uuid"))) &&
	    backup_catalogue_read(found->path, &catalogue, &why) == 0)
		list_unkept(&catalogue, vm, cluster, names);
}

static void say_unkept(const json_t *vm, const struct argv *names, bool is_plan)
{
	_cleanup_(freep) char *text = backup_names_text(names);
	bool has_peers = json_array_size(json_object_get(json_object_get(vm, "site"), "replicas"));

	ctl_say("After this backup of %s, the retention rule backup_keep=%s %s remove these "
		"restore points%s%s: %s. To keep more, run clusterctl vm set %s backup_keep=...",
		field_text(vm, "name"), field_text(json_object_get(vm, "backup"), "keep"),
		is_plan ? "would" : "will", has_peers ? ", unless a peer still needs them" : "",
		field_true(vm, "pending_restart")
			? " (complete restore points are kept if the pending edit excludes a disk "
			  "from the backup)"
			: "",
		text, field_text(vm, "name"));
}

/* A VM that was added again has no record of backups yet, but it may have points. */
static const json_t *assume_defaults(json_t *vm, const json_t *volumes, const json_t *cluster)
{
	const char *keep = field_number(cluster, "feature_level") >= 3 ? RETENTION_DEFAULT_LEVEL_3
								       : RETENTION_DEFAULT;
	const json_t *volume, *first = NULL;
	size_t i;

	json_array_foreach(volumes, i, volume)
		if (field_true(volume, "for_backups") &&
		    (!first || field_number(volume, "id") < field_number(first, "id")))
			first = volume;
	json_object_set_new(vm, "backup",
			    json_pack("{s:s,s:s,s:s}", "store", field_text(first, "name"), "keep",
				      keep, "own_keep", ""));
	return json_object_get(vm, "backup");
}

void forecast_removals(struct ctl *ctl, const char *name)
{
	_cleanup_(json_decrefp) json_t *vm = NULL, *volumes = NULL, *status = NULL;
	_cleanup_(ctl_error_free) struct ctl_error ignored = { 0 };
	_cleanup_(argv_free) struct argv names = { 0 };
	bool is_plan = cli_has(ctl->call, "plan");
	const json_t *backup, *volume;
	size_t i;

	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", name), &vm, &ignored))
		return;
	backup = json_object_get(vm, "backup");
	if ((!is_plan && !json_is_object(json_object_get(backup, "job"))) ||
	    !ctl_ask_list(ctl, ctl_request("volumes"), &volumes, &ignored) ||
	    !ctl_ask_object(ctl, ctl_request("status"), &status, &ignored))
		return;
	if (!json_is_object(backup))
		backup = assume_defaults(vm, volumes, json_object_get(status, "cluster"));
	json_array_foreach(volumes, i, volume)
		if (field_is(volume, "name", field_text(backup, "store")) &&
		    store_answers(field_text(volume, "target"), &ignored))
			read_unkept(ctl, vm, field_text(volume, "target"),
				    json_object_get(status, "cluster"), &names);
	if (names.count)
		say_unkept(vm, &names, is_plan);
}
