/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Restores each VM that waits for its disks, and each that only the store has, from its newest good
 * point. One that fails does not hold up the others, and the command can be repeated.
 */
#include <stdio.h>
#include <string.h>

#include "api/json_field.h"
#include "backup/cluster/folder.h"
#include "backup/file.h"
#include "backup/peer/identity.h"
#include "backup/replica_file.h"
#include "base/mem.h"
#include "clusterctl/backup/restore.h"
#include "clusterctl/backup/store_watch.h"
#include "clusterctl/cli/subprocess.h"
#include "clusterctl/client/job.h"
#include "clusterctl/report/show.h"
#include "conf/conf.h"
#include "file/file.h"
#include "file/secret_key.h"

struct campaign {
	struct ctl *ctl;
	json_t *vms, *peers, *rows;
	struct stored_vms stored;
	uint64_t records_ms;	/* the date of the cluster's restored records; 0: it has none */
	uint64_t restored_ms;	/* when they were restored */
	const char *cluster;	/* its name */
	int exit;
};

static void campaign_free(struct campaign *campaign)
{
	stored_vms_free(&campaign->stored);
	json_decref(campaign->vms);
	json_decref(campaign->peers);
	json_decref(campaign->rows);
}

/* point NULL: it has none. */
static void add_row(struct campaign *campaign, const char *name, const char *result,
		    const struct backup_point *point, const char *text)
{
	json_array_append_new(campaign->rows,
			      json_pack("{s:s,s:s,s:s?,s:I,s:s}", "vm", name, "result", result,
					"point", point ? point->name : NULL, "at_ms",
					(json_int_t)(point ? point->at_ms : 0), "text", text));
}

/* ---- one VM ---- */

/* The VM's newest point that was not tried yet. left: how many of each catalogue were not. */
static const struct backup_point *take_newest(struct stored_vms *stored, size_t *left,
					      const char *uuid)
{
	const struct backup_point *newest = NULL;
	size_t from = 0;

	for (size_t i = 0; i < stored->n; i++) {
		const struct backup_point *point =
			left[i] ? stored->items[i].catalogue.points[left[i] - 1] : NULL;

		if (point && !point->flaw && strcmp(stored->items[i].uuid, uuid) == 0 &&
		    (!newest || point->at_ms > newest->at_ms)) {
			newest = point;
			from = i;
		}
	}
	left[from] -= newest != NULL;
	return newest;
}

/* Runs vm backup restore --from POINT. *ret_answer is its document. */
static int restore_point(struct ctl *ctl, const struct backup_point *point, bool *ret_is_damaged,
			 json_t **ret_answer)
{
	_cleanup_(restore_close) struct restore restore = { .kept_answer = ret_answer };
	const struct cli_call *whole = ctl->call;
	struct cli_call call = *whole;
	struct ctl_error error = { 0 };
	const bool json = ctl->json;
	int exit;

	cli_give(&call, "from", point->path);
	ctl->json = true;
	ctl->silent = false;
	ctl_keep_json(ret_answer);
	if (!restore_open(&restore, ctl, &call, &error))
		exit = ctl_fail(ctl, &error);
	else
		exit = restore_is_awaited(&restore) ? restore_waiting_vm(&restore)
						    : restore_as_vm(&restore);
	ctl_keep_json(NULL);
	ctl->json = json;
	ctl->silent = false;
	*ret_is_damaged = restore.is_damaged;
	return exit;
}

static bool has_unreadable_point(const struct stored_vms *stored, const char *uuid)
{
	for (const struct stored_vm *vm = stored->items; vm < stored->items + stored->n; vm++)
		if (strcmp(vm->uuid, uuid) == 0 && vm->catalogue.points[0]->flaw)
			return true;
	return false;
}

/* The point whose files an interrupted restore has given to the VM; NULL: there is none. */
static const struct backup_point *point_begun(const struct campaign *campaign, const char *uuid)
{
	const struct stored_vms *stored = &campaign->stored;
	const json_t *record, *waiting = NULL;
	size_t i;

	json_array_foreach(campaign->vms, i, record)
		if (field_is(record, "uuid", uuid))
			waiting = record;
	for (const struct stored_vm *vm = stored->items; vm < stored->items + stored->n; vm++)
		for (i = 0; waiting && strcmp(vm->uuid, uuid) == 0 && i < vm->catalogue.n; i++)
			if (restore_vm_has_point(waiting, vm->catalogue.points[i]))
				return vm->catalogue.points[i];
	return NULL;
}

static void restore_newest_good(struct campaign *campaign, const char *name, const char *uuid)
{
	_cleanup_(freep) size_t *left = mem_new_array(size_t, campaign->stored.n + 1);
	const char *remark = has_unreadable_point(&campaign->stored, uuid)
				     ? "an unreadable restore point may be newer" : "";
	const bool is_plan = cli_has(campaign->ctl->call, "plan");
	const struct backup_point *point, *begun = point_begun(campaign, uuid);

	for (size_t i = 0; i < campaign->stored.n; i++)
		left[i] = campaign->stored.items[i].catalogue.n;
	while ((point = take_newest(&campaign->stored, left, uuid))) {
		_cleanup_(json_decrefp) json_t *answer = NULL;
		bool is_damaged;
		int exit;

		if (begun && strcmp(point->name, begun->name) != 0) {
			remark = "an interrupted restore chose this restore point, so a newer one "
				 "is not used";
			continue;
		}
		exit = restore_point(campaign->ctl, point, &is_damaged, &answer);
		if (exit == EXIT_OK) {
			add_row(campaign, name, is_plan ? "planned" : "restored", point, remark);
			return;
		}
		if (!is_damaged) {
			add_row(campaign, name, exit == EXIT_UNKNOWN ? "unknown" : "failed", point,
				field_text(json_object_get(answer, "error"), "text"));
			campaign->exit = exit == EXIT_UNKNOWN ? exit : EXIT_FAILED;
			return;
		}
		remark = "a newer restore point is damaged";
	}
	add_row(campaign, name, "no-point", NULL,
		*remark ? "all its restore points are damaged"
			: "the backup store has no backup of this "
							 "VM");
	campaign->exit = EXIT_FAILED;
}

/* ---- which ---- */

static bool is_first_directory(const struct stored_vms *stored, const struct stored_vm *vm)
{
	for (const struct stored_vm *other = stored->items; other < vm; other++)
		if (strcmp(other->uuid, vm->uuid) == 0)
			return false;
	return true;
}

static uint64_t newest_ms(const struct stored_vms *stored, const char *uuid)
{
	uint64_t ms = 0;

	for (const struct stored_vm *vm = stored->items; vm < stored->items + stored->n; vm++) {
		const struct backup_point *point = backup_catalogue_newest(&vm->catalogue);

		if (point && strcmp(vm->uuid, uuid) == 0 && point->at_ms > ms)
			ms = point->at_ms;
	}
	return ms;
}

enum sender { SENDER_UNKNOWN, SENDER_SELF, SENDER_OTHER };

static bool gives_identity(const char *key_file, void *key)
{
	_cleanup_(peer_identity_wipe) struct peer_identity identity = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };

	return peer_identity_load(key_file, &identity, &why) == 0 && strcmp(identity.key, key) == 0;
}

/* A vault names the sender of every VM. A new cluster has not the key that has sent its own. */
static enum sender sender_of(const struct campaign *campaign, const struct stored_vm *vm)
{
	_cleanup_(peer_identity_wipe) struct peer_identity own = { 0 };
	_cleanup_(conf_free) struct conf conf = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	struct backup_replica sender;
	char ignored[CONF_WHY_SIZE];
	const json_t *peer;
	size_t i;

	if (backup_replica_read(vm->path, &sender, &why) < 0)
		return SENDER_UNKNOWN;
	json_array_foreach(campaign->peers, i, peer)
		if (field_is(peer, "key", sender.key))
			return SENDER_OTHER;
	conf_of_node(&conf, ignored);
	if (!campaign->records_ms || peer_identity_load(conf.secret_key, &own, &why) < 0)
		return SENDER_UNKNOWN;
	if (secret_key_try_others(conf.secret_key, gives_identity, sender.key))
		return SENDER_SELF;
	return strcmp(own.key, sender.key) == 0 ? SENDER_SELF : SENDER_OTHER;
}

/* A point does not name its cluster. A restored cluster has its old name; a new one may not. */
static bool store_is_shared(const struct campaign *campaign, const struct stored_vm *vm)
{
	_cleanup_(freep) char *own = campaign->records_ms ? mem_strdup(campaign->cluster) : NULL;
	_cleanup_(freep) char *store = file_path_above(vm->path);
	_cleanup_(argv_free) struct argv folders = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };

	cluster_folders_list(store, &folders, &why);
	for (size_t i = 0; i < folders.count; i++) {
		_cleanup_(freep) char *name = cluster_folder_name(folders.items[i]);

		if (!own)
			own = steal_ptr(name);
		else if (strcmp(own, name) != 0)
			return true;
	}
	return false;
}

/* A VM that was removed and made anew has left two directories. */
static bool has_later_namesake(const struct stored_vms *stored, const struct stored_vm *vm)
{
	for (const struct stored_vm *other = stored->items; other < stored->items + stored->n;
	     other++)
		if (strcmp(other->name, vm->name) == 0 &&
		    newest_ms(stored, other->uuid) > newest_ms(stored, vm->uuid))
			return true;
	return false;
}

/* Why a VM that only the store has stays there; NULL: it comes back. */
static const char *why_left_out(const struct campaign *campaign, const struct stored_vm *vm)
{
	_cleanup_(store_watch_endp) struct store_watch *watch __attribute__((unused)) =
		store_watch_begin(campaign->ctl, vm->path);
	const uint64_t ms = newest_ms(&campaign->stored, vm->uuid);
	const enum sender sender = sender_of(campaign, vm);

	if (sender == SENDER_OTHER)
		return "it is not in the cluster's records, and its restore points came from "
		       "another cluster";
	if (sender == SENDER_UNKNOWN && store_is_shared(campaign, vm))
		return "it may belong to another cluster that uses this backup store; to restore "
		       "it, run vm backup restore NAME";
	if (campaign->restored_ms && ms > campaign->restored_ms)
		return "it was backed up after this cluster was restored: either the VM has since "
		       "been removed, or another cluster is running it";
	if (ms && ms < campaign->records_ms)
		return "it was removed from the cluster; to restore it, run vm backup restore NAME";
	if (has_later_namesake(&campaign->stored, vm))
		return "a newer VM has the same name";
	return NULL;
}

/* One VM that the old cluster still backs up shows that it may run all others, too. */
static bool old_cluster_has_ended(const struct campaign *campaign, struct ctl_error *ret_error)
{
	const struct stored_vms *stored = &campaign->stored;
	const json_t *record;
	size_t i;

	for (const struct stored_vm *vm = stored->items; vm < stored->items + stored->n; vm++) {
		const struct backup_point *point = backup_catalogue_newest(&vm->catalogue);

		json_array_foreach(campaign->vms, i, record)
			if (point && field_is(record, "uuid", vm->uuid) &&
			    restore_vm_waits(record) &&
			    !restore_old_cluster_has_ended(record, point, ret_error))
				return false;
	}
	return true;
}

/* An interrupt or a cluster that does not answer would end the next restore in the same way. */
static void restore_or_skip(struct campaign *campaign, const char *name, const char *uuid)
{
	if (campaign->exit != EXIT_UNKNOWN && !subprocess_was_interrupted()) {
		restore_newest_good(campaign, name, uuid);
		return;
	}
	add_row(campaign, name, "skipped", NULL, "repeat the command");
	campaign->exit = campaign->exit ?: EXIT_FAILED;
}

static void restore_each(struct campaign *campaign)
{
	const struct stored_vms *stored = &campaign->stored;
	const json_t *record;
	size_t i;

	json_array_foreach(campaign->vms, i, record)
		if (restore_vm_waits(record))
			restore_or_skip(campaign, field_text(record, "name"),
					field_text(record, "uuid"));
	for (const struct stored_vm *vm = stored->items; vm < stored->items + stored->n; vm++) {
		const char *why;

		if (vm->is_in_cluster || !is_first_directory(stored, vm))
			continue;
		why = why_left_out(campaign, vm);
		if (why)
			add_row(campaign, vm->name, "left-out", NULL, why);
		else
			restore_or_skip(campaign, vm->name, vm->uuid);
	}
}

/* A VM that was simply restored has no text. */
static void summarize_rows(const json_t *rows)
{
	const json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
		if (*field_text(row, "text"))
			job_summarize("%s: %s (%s)", field_text(row, "vm"),
				      field_text(row, "result"), field_text(row, "text"));
}

static void row_of_result(struct table *table, const json_t *row, void *context)
{
	char time[SHOW_TIME_SIZE];

	table_cell(table, field_text(row, "vm"));
	table_cell(table, field_text(row, "result"));
	table_cell(table, show_time(time, field_number(row, "at_ms")));
	table_cell(table, field_text(row, "text"));
}

int restore_all(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "VM", "RESULT", "AS OF", "DETAIL", NULL };
	static const struct show_list list = {
		.columns = columns, .row = row_of_result, .undated = true,
		.empty = "No VM is waiting for its disks, and all VMs in the backup store already "
			 "exist in the cluster.",
	};
	_cleanup_(campaign_free) struct campaign campaign = { ctl, .rows = json_array() };
	struct find_query query = find_query_of(call);
	_cleanup_(json_decrefp) json_t *status = NULL;
	struct ctl_error error = { 0 };
	const json_t *backup;

	if (!ctl_ask_object(ctl, ctl_request("status"), &status, &error) ||
	    !ctl_ask_list(ctl, ctl_request("peers"), &campaign.peers, &error) ||
	    !ctl_ask_list(ctl, ctl_request("vms"), &campaign.vms, &error))
		return ctl_fail(ctl, &error);
	query.vms = campaign.vms;
	/* The newest point is not known while a store cannot be read. */
	if (!find_vms(ctl, &query, &campaign.stored, &error) ||
	    stored_vms_take_trouble(&campaign.stored, &error))
		return ctl_fail(ctl, &error);
	if (!campaign.stored.n || campaign.stored.only) {
		error = ctl_error_make(EXIT_NO_SUCH, "no-such",
				       "no backup store with VM backups was found: specify one "
				       "with --from DIR");
		return ctl_fail(ctl, &error);
	}
	if (!old_cluster_has_ended(&campaign, &error))
		return ctl_fail(ctl, &error);
	backup = json_object_get(status, "cluster_backup");
	campaign.records_ms = (uint64_t)field_number(backup, "restored_ms");
	campaign.restored_ms = (uint64_t)field_number(backup, "restored_at_ms");
	campaign.cluster = field_text(json_object_get(status, "cluster"), "name");
	ctl->has_many = true;
	restore_each(&campaign);
	summarize_rows(campaign.rows);
	return show_records(ctl, &list, campaign.rows) ?: campaign.exit;
}
