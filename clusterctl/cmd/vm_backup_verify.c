/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm backup verify: of one point, of the newest one of each VM that is due, or on an order. */
#include <stdio.h>

#include "api/json_field.h"
#include "backup/file.h"
#include "backup/headers.h"
#include "base/mem.h"
#include "clusterctl/backup/find_point.h"
#include "clusterctl/backup/rehearsal.h"
#include "clusterctl/backup/unlock.h"
#include "clusterctl/backup/verify.h"
#include "clusterctl/backup/verify_due.h"
#include "clusterctl/cli/table.h"
#include "clusterctl/client/job.h"
#include "clusterctl/cmdtable/commands.h"
#include "conf/conf.h"
#include "file/file.h"
#include "process/clock.h"
#include "process/priority.h"

struct subject {
	struct found_point found;
	struct backup_catalogue all; /* of its VM in that store */
};

static void subject_free(struct subject *subject)
{
	backup_catalogue_free(&subject->all);
	found_point_free(&subject->found);
}

static bool subject_find(struct ctl *ctl, const struct find_query *query, struct subject *ret,
			 struct ctl_error *ret_error)
{
	_cleanup_(buf_free) struct buf why = { 0 };
	_cleanup_(freep) char *vm_path = NULL;
	int r;

	if (!find_point(ctl, query, ctl->has_many ? READER_WAITS_BRIEFLY : READER_WAITS,
			&ret->found, ret_error))
		return false;
	vm_path = file_path_above(ret->found.point->path);
	/* A header that cannot be repaired is damage that a verification must not pass over. */
	store_mend_headers(ctl, vm_path, BACKUP_MEND_REPAIR);
	r = backup_catalogue_read(vm_path, &ret->all, &why);
	if (r < 0)
		*ret_error = store_error(r, &why);
	return r == 0;
}

/* *ret is the row for --json. Without that option, it is printed at once. */
static bool subject_verify(struct ctl *ctl, const struct subject *subject, json_t **ret,
			   struct ctl_error *ret_error)
{
	const struct backup_point *point = subject->found.point;
	_cleanup_(freep) char *text = NULL, *line = NULL;
	const enum verify_scope scope = cli_has(ctl->call, "sums")  ? VERIFY_SUMS
					: cli_has(ctl->call, "job") ? VERIFY_BOOT
								    : VERIFY_ALL;

	if (!cli_has(ctl->call, "plan") && !cli_has(ctl->call, "sums") &&
	    !unlock_point(ctl, point, ret_error))
		return false;
	job_begin(ctl, subject->found.name);
	if (cli_has(ctl->call, "plan"))
		*ret = json_pack("{s:s,s:s,s:n}", "result", "planned", "text",
				 "the restore point would be verified", "screenshot");
	else if (!verify_point(ctl, subject->found.name, point, &subject->all, scope, ret,
			       ret_error))
		return false;
	json_object_set_new(*ret, "vm", json_string(subject->found.name));
	json_object_set_new(*ret, "point", json_string(point->name));
	text = table_clean(field_text(*ret, "text"));
	line = mem_printf("%s %s: %s: %s", field_text(*ret, "vm"), field_text(*ret, "point"),
			  field_text(*ret, "result"), text);
	job_hear(line);
	if (!ctl->json)
		puts(line);
	fflush(stdout);
	return true;
}

static int verify_one(struct ctl *ctl)
{
	const struct find_query query = find_query_of(ctl->call);
	_cleanup_(subject_free) struct subject subject = { 0 };
	struct ctl_error error = { 0 };
	json_t *row = NULL;
	int exit;

	if (!subject_find(ctl, &query, &subject, &error) ||
	    !subject_verify(ctl, &subject, &row, &error))
		return ctl_fail(ctl, &error);
	exit = field_is(row, "result", "failed")    ? EXIT_FAILED
	       : field_is(row, "result", "unknown") ? EXIT_UNKNOWN
						    : EXIT_OK;
	if (ctl->json)
		return ctl_print_json(row) ?: exit;
	json_decref(row);
	return exit;
}

/* ---------------------------------------------------------------- those that are due */

static bool subject_is_due(const struct subject *subject, bool is_chosen)
{
	uint64_t oldest_ms = subject->found.point->at_ms;

	for (size_t i = 0; i < subject->all.n; i++)
		if (!subject->all.points[i]->flaw && subject->all.points[i]->at_ms < oldest_ms)
			oldest_ms = subject->all.points[i]->at_ms;
	return verify_is_due(verify_last_boot_ms(&subject->all), oldest_ms, clock_wall_ms(),
			     is_chosen);
}

/* The failover node verifies a VM if it can, and else the leader. */
static bool is_chosen_for(struct ctl *ctl, const json_t *vm, bool is_leader)
{
	/* An older daemon has neither that field nor the question. */
	bool has_plan = json_object_get(vm, "rehearsal") && !cli_has(ctl->call, "from");
	json_auto_t *plan = has_plan ? rehearsal_ask(ctl, field_text(vm, "name")) : NULL;

	if (!field_true(plan, "can_record") || *field_text(plan, "why"))
		return is_leader;
	return rehearsal_is_on_failover_node(plan);
}

/* After a change of backup_to, its points are in another store than its present one. */
static bool has_no_point(struct ctl *ctl, const char *uuid)
{
	_cleanup_(found_point_free) struct found_point found = { 0 };
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };

	return !find_point(ctl, &(struct find_query){ .name = uuid }, READER_WAITS_BRIEFLY, &found,
			   &error) && error.exit == EXIT_NO_SUCH;
}

static void tell_not_verified(struct ctl *ctl, const char *uuid, const struct ctl_error *error)
{
	bool is_lost = error->exit == EXIT_NO_SUCH && has_no_point(ctl, uuid);

	store_tell_cluster(ctl, json_pack("{s:s,s:s,s:s,s:b}", "do", "vm-backup-failed", "name",
					  uuid, "text", error->text, "newest", is_lost));
}

/* NULL: it is not due. The store is read only now, since another node may have been at work. */
static json_t *verify_if_due(struct ctl *ctl, const json_t *vm, bool is_leader)
{
	const json_t *backup = json_object_get(vm, "backup");
	const struct find_query query = { .name = field_text(vm, "uuid"),
					  .from = cli_value(ctl->call, "from"),
					  .store = field_text(backup, "store") };
	_cleanup_(subject_free) struct subject subject = { 0 };
	struct ctl_error error = { 0 };
	bool is_found, is_chosen;
	json_t *row = NULL;

	/* A cluster without backups has no store to be asked. */
	if (!query.from && !json_is_object(json_object_get(backup, "last")))
		return NULL;
	is_found = subject_find(ctl, &query, &subject, &error);
	/* The choice costs the daemon a plan, so it is made only for a VM that needs one. */
	if (is_found && !subject_is_due(&subject, true) && !subject_is_due(&subject, false))
		return NULL;
	is_chosen = is_chosen_for(ctl, vm, is_leader);
	if (is_found &&
	    (!subject_is_due(&subject, is_chosen) || subject_verify(ctl, &subject, &row, &error)))
		return row;
	/* A test boot that has given way is no fault, and is still due tomorrow. */
	if (is_found && error.exit == EXIT_UNKNOWN && strcmp(error.code, "not-ready") == 0) {
		ctl_say("%s", error.text);
	} else if (error.exit != EXIT_NO_SUCH || !(query.from || *field_text(backup, "spoilt"))) {
		if (is_chosen && !cli_has(ctl->call, "plan"))
			tell_not_verified(ctl, query.name, &error);
		ctl_say("the backup of %s was not verified: %s",
			field_text(vm, "name"), error.text);
		row = json_pack("{s:s,s:o?,s:n,s:s,s:n}", "result", "not-tried", "text",
				json_string(error.text), "screenshot", "vm", field_text(vm, "name"),
				"point");
	}
	ctl_error_free(&error);
	return row;
}

/* A guest without an agent is unknown each week, which must not hide failures. */
static bool has_failed(const json_t *row)
{
	return field_is(row, "result", "failed") || field_is(row, "result", "not-tried");
}

static int verify_due(struct ctl *ctl)
{
	_cleanup_(json_decrefp) json_t *status = NULL, *vms = NULL, *rows = json_array();
	struct ctl_error error = { 0 };
	int exit = EXIT_OK;
	const json_t *vm;
	bool is_leader;
	size_t i;

	if (!ctl_ask_object(ctl, ctl_request("status"), &status, &error) ||
	    !ctl_ask_list(ctl, ctl_request("vms"), &vms, &error))
		return ctl_fail(ctl, &error);
	is_leader = field_number(json_object_get(status, "standing"), "leader") ==
		    field_number(json_object_get(status, "node"), "id");
	ctl->has_many = true;
	json_array_foreach(vms, i, vm) {
		json_t *row = verify_if_due(ctl, vm, is_leader);

		if (has_failed(row))
			exit = EXIT_FAILED;
		if (row)
			json_array_append_new(rows, row);
	}
	json_array_foreach(rows, i, vm)
		if (has_failed(vm))
			job_summarize("%s: %s", field_text(vm, "vm"), field_text(vm, "text"));
	if (ctl->json)
		return ctl_print_json(json_incref(rows)) ?: exit;
	if (json_array_size(rows) == 0)
		ctl_say("nothing to do: no backup is due for verification on this node");
	return exit;
}

int cmd_vm_backup_verify(struct ctl *ctl, const struct cli_call *call)
{
	struct ctl_error error;

	/* --timeout is the guest's time, and not that of the whole command. */
	ctl->end_ms = 0;
	if (!cli_has(call, "due"))
		return verify_one(ctl);
	if (!cli_word(call, 0) && !cli_has(call, "sums"))
		return verify_due(ctl);
	error = ctl_error_make(EXIT_USAGE, "invalid",
			       "--due test-boots a restore point of each VM that is due: omit %s",
			       cli_word(call, 0) ?: "--sums");
	return ctl_fail(ctl, &error);
}

/* ---------------------------------------------------------------- for the daemon */

static int sweep(struct ctl *ctl)
{
	_cleanup_(conf_free) struct conf conf = { 0 };
	_cleanup_(buf_free) struct buf why = { 0 };
	char conf_why[CONF_WHY_SIZE];
	struct ctl_error error;

	conf_of_node(&conf, conf_why);
	if (trial_sweep(conf.libvirt_uri, &why) == 0)
		return EXIT_OK;
	error = ctl_error_make(EXIT_FAILED, "failed", "%s", buf_str(&why));
	return ctl_fail(ctl, &error);
}

int cmd_rehearse_here(struct ctl *ctl, const struct cli_call *call)
{
	/* It has inherited the daemon's protection from the memory killer. */
	priority_give_way();
	ctl->end_ms = 0;
	if (!cli_has(call, "job") || !cli_word(call, 0))
		return sweep(ctl);
	job_adopt(ctl, cli_word(call, 0), cli_value(call, "job"));
	return verify_one(ctl);
}
