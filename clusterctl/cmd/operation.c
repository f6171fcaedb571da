/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterctl operation list, show, wait and cancel. */
#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/job.h"
#include "clusterctl/client/wait_operation.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"
#include "wire/limits.h"

#include <inttypes.h>

enum { REASON_MAX = 32 };

static enum table_tone tone_of_outcome(const char *outcome)
{
	if (strcmp(outcome, "failed") == 0 || strcmp(outcome, "unknown") == 0)
		return TABLE_BAD;
	return strcmp(outcome, "done") == 0 ? TABLE_GOOD : TABLE_WARN;
}

static void cell_duration(struct table *table, const json_t *operation)
{
	json_int_t begun = field_number(operation, "begun_ms");
	json_int_t ended = field_number(operation, "ended_ms");
	char text[TEXT_QUANTITY_SIZE];

	/*
	 * The wall clocks of two nodes may disagree. An operation that ended at once has no time.
	 */
	table_cell(table,
		   ended > begun && ended ? text_format_ms(text, (uint64_t)(ended - begun)) : "");
}

/* The result as its executor worded it; for fencing, as the device did. The caller frees it. */
static char *how_it_ended(const json_t *operation)
{
	const char *device = field_text(operation, "device_name");
	_cleanup_(freep) char *brief = show_brief(field_text(operation, "text"));

	return mem_printf("%s%s%s", device, *device && *brief ? ": " : "", brief);
}

/* An agent's long sentence would push the other columns out of sight; operation show has it all. */
static void cell_reason(struct table *table, const char *reason)
{
	size_t fits = wire_text_fit(reason, REASON_MAX);

	table_cellf(table, "%.*s%s", (int)fits, reason, reason[fits] ? "…" : "");
}

static void row_of_operation(struct table *table, const json_t *operation, void *context)
{
	const char *outcome = field_text(operation, "outcome");
	_cleanup_(freep) char *place = show_operation_place(operation);
	_cleanup_(freep) char *ended = how_it_ended(operation);
	_cleanup_(freep) char *progress = job_describe_progress(operation);
	char text[SHOW_TIME_SIZE];

	table_cellf(table, "%" JSON_INTEGER_FORMAT, field_number(operation, "id"));
	table_cell(table, show_time(text, field_number(operation, "begun_ms")));
	table_cell(table, field_text(operation, "kind"));
	table_cell(table, field_text(operation, "subject"));
	table_cell(table, place);
	table_cell_toned(table, tone_of_outcome(outcome), outcome);
	cell_duration(table, operation);
	cell_reason(table, field_text(operation, "reason"));
	table_cell(table, *ended ? ended : progress);
}

int cmd_operation_list(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "ID",      "BEGUN", "KIND", "SUBJECT", "NODE",
					       "OUTCOME", "TOOK",  "ASKED BY", "TEXT", NULL };

	return show_list(ctl, &(struct show_list){
				      .verb = "operations",
				      .columns = columns,
				      .right = 1u << 0,
				      .row = row_of_operation,
				      .empty = "There are no operations yet.",
				      .undated = true,
			      });
}

/* ---- one of them ---- */

static bool parse_id(const struct cli_call *call, json_int_t *ret_id, struct ctl_error *ret_error)
{
	uint64_t id;

	if (text_parse_uint(cli_word(call, 0), 1, UINT64_C(1) << 53, &id) == 0) {
		*ret_id = (json_int_t)id;
		return true;
	}
	*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
				    "'%s' is not an operation number; clusterctl operation list "
				    "shows all operations",
				    cli_word(call, 0));
	return false;
}

static bool ask_operation(struct ctl *ctl, const struct cli_call *call, json_t **ret,
			  struct ctl_error *ret_error)
{
	json_int_t id;

	return parse_id(call, &id, ret_error) &&
	       ctl_ask_object(ctl, json_pack("{s:s,s:I}", "do", "operation", "operation", id), ret,
			      ret_error);
}

/* The timeline, each mark with its distance from the beginning. */
static void lines_of_marks(struct table *table, const json_t *operation, const json_t *nodes)
{
	json_int_t begun_ms = field_number(operation, "begun_ms");
	const json_t *mark;
	size_t i;

	json_array_foreach(json_object_get(operation, "marks"), i, mark) {
		json_int_t node = field_number(mark, "node");

		show_linef(table, "mark", "%+" JSON_INTEGER_FORMAT " ms  %s%s%s",
			   field_number(mark, "at_ms") - begun_ms, field_text(mark, "what"),
			   node ? " on " : "", node ? show_node(node, nodes) : "");
	}
}

/* Only a migration, a merge and the move of a disk have any, and only while they copy. */
static void add_progress(struct ctl *ctl, json_t *operation)
{
	const char *vm = field_text(operation, "vm_name");
	struct ctl_error error = { 0 };
	json_t *progress = NULL;

	if (*vm && field_is(operation, "outcome", "running") &&
	    !ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "progress", "name", vm), &progress,
			    &error))
		ctl_error_free(&error);
	if (progress)
		json_object_set_new(operation, "progress", progress);
}

static void line_of_progress(struct table *table, const json_t *progress)
{
	char done[TEXT_QUANTITY_SIZE], total[TEXT_QUANTITY_SIZE], rate[TEXT_QUANTITY_SIZE];

	if (field_number(progress, "total") > 0)
		show_linef(table, "copied", "%s of %s, %s/s",
			   text_format_bytes(done, (uint64_t)field_number(progress, "done")),
			   text_format_bytes(total, (uint64_t)field_number(progress, "total")),
			   text_format_bytes(rate, (uint64_t)field_number(progress, "rate")));
}

static void print_operation(struct ctl *ctl, const json_t *operation, const json_t *nodes)
{
	_cleanup_(table_freep) struct table *table = table_new_plain(2);
	_cleanup_(freep) char *place = show_operation_place(operation);
	_cleanup_(freep) char *progress = job_describe_progress(operation);
	char text[SHOW_TIME_SIZE];

	show_linef(table, "id", "%" JSON_INTEGER_FORMAT, field_number(operation, "id"));
	show_line(table, "kind", field_text(operation, "kind"));
	show_line(table, "subject", field_text(operation, "subject"));
	show_line(table, "device", field_text(operation, "device_name"));
	show_line(table, "node", place);
	show_line(table, "outcome", field_text(operation, "outcome"));
	show_line(table, "text", field_text(operation, "text"));
	show_line(table, "requested by", field_text(operation, "reason"));
	if (!field_is(operation, "cause", "unstated"))
		show_line(table, "cause", field_text(operation, "cause"));
	show_line(table, "relief", field_text(json_object_get(operation, "relief"), "text"));
	show_line(table, "begun", show_time(text, field_number(operation, "begun_ms")));
	if (field_number(operation, "ended_ms"))
		show_line(table, "ended", show_time(text, field_number(operation, "ended_ms")));
	show_line(table, "progress", progress);
	line_of_progress(table, json_object_get(operation, "progress"));
	lines_of_marks(table, operation, nodes);
	table_write(table, stdout, ctl->colour);
}

int cmd_operation_show(struct ctl *ctl, const struct cli_call *call)
{
	json_t *operation = NULL, *nodes = NULL;
	struct ctl_error error = { 0 };
	int exit = EXIT_OK;

	if (!ask_operation(ctl, call, &operation, &error))
		return ctl_fail(ctl, &error);
	add_progress(ctl, operation);
	if (ctl->json)
		return ctl_print_json(operation);
	if (ctl_ask_list(ctl, ctl_request("nodes"), &nodes, &error))
		print_operation(ctl, operation, nodes);
	else
		exit = ctl_fail(ctl, &error);
	json_decref(operation);
	json_decref(nodes);
	return exit;
}

int cmd_operation_wait(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = { .name = cli_word(call, 0), .done = "operation %s is done",
				 .looks_back = true };
	struct ctl_error error = { 0 };
	json_int_t id;

	if (!parse_id(call, &id, &error))
		return ctl_fail(ctl, &error);
	ctl->wait = true;
	return change_finish(ctl, json_pack("{s:I}", "op", id), &change);
}

int cmd_operation_cancel(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = { .done = "%s: cancelled", .cancels = true };
	struct ctl_error error = { 0 };
	json_auto_t *operation = NULL;
	bool running, is_job;

	if (!ask_operation(ctl, call, &operation, &error))
		return ctl_fail(ctl, &error);
	is_job = json_is_object(json_object_get(operation, "job"));
	change.name = field_text(operation, is_job ? "subject" : "vm_name");
	running = field_is(operation, "outcome", "running");
	if (!running || !*change.name) {
		error = ctl_error_make(EXIT_FAILED, "wrong-state", "operation %s %s",
				       cli_word(call, 0),
				       running ? "is not a VM operation and cannot be cancelled"
					       : "has already ended");
		return ctl_fail(ctl, &error);
	}
	if (is_job)
		return change_command(ctl, "job_cancel", json_pack("{s:I}", "operation",
				      field_number(operation, "id")), &change);
	if (field_is(operation, "kind", "backup"))
		return change_run(ctl, json_pack("{s:s,s:s,s:b}", "do", "vm-backup", "name",
						 change.name, "cancel", true), &change);
	return change_command(ctl, "vm_cancel", json_pack("{s:s}", "name", change.name), &change);
}
