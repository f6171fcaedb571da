/* SPDX-License-Identifier: GPL-2.0-or-later */
/* replica list. */
#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cli/table.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/site/copies.h"
#include "clusterctl/site/copy_volume.h"
#include "clusterctl/site/replica.h"
#include "clusterctl/site/standby.h"
#include "process/clock.h"

static json_t *replicas_json(const json_t *vms, const char *name)
{
	json_t *rows = json_array(), *vm, *replica;
	size_t i, k;

	json_array_foreach(vms, i, vm) {
		const json_t *site = json_object_get(vm, "site");

		if (name && !field_is(vm, "name", name) && !field_is(vm, "uuid", name))
			continue;
		json_array_foreach(replicas_of(vm), k, replica) {
			json_t *row = json_pack(
				"{s:s,s:s,s:s,s:I,s:s}", "vm", field_text(vm, "name"), "uuid",
				field_text(vm, "uuid"), "state", field_text(site, "state"), "term",
				field_number(site, "term"), "site_problem",
				field_text(site, "problem"));

			json_object_update(row, replica);
			json_array_append_new(rows, row);
		}
	}
	return rows;
}

static json_t *standby_json(const json_t *volumes, const char *uuid)
{
	const json_t *volume;
	size_t i;

	json_array_foreach(volumes, i, volume) {
		_cleanup_(freep) char *point = standby_point(field_text(volume, "target"), uuid);

		if (point)
			return json_pack("{s:s,s:s}", "volume", field_text(volume, "name"), "point",
					 point);
	}
	return json_null();
}

static json_t *copy_json(const struct copy *copy, const json_t *volumes)
{
	json_t *points = json_array();

	for (size_t i = 0; i < copy->catalogue.n; i++) {
		const struct backup_point *point = copy->catalogue.points[i];

		if (copy_has_sent(copy, point))
			json_array_append_new(points,
					      json_pack("{s:s,s:I,s:b,s:I}", "point", point->name,
							"at_ms", (json_int_t)point->at_ms, "frozen",
							point->frozen, "stored_bytes",
							(json_int_t)backup_point_bytes(point)));
	}
	return json_pack("{s:s,s:s,s:s,s:s,s:I,s:I,s:o,s:o}", "vm", copy->name, "uuid", copy->uuid,
			 "peer", copy_sender(copy), "store", copy->store, "every_s",
			 (json_int_t)copy->replica.every_s, "term", (json_int_t)copy->replica.term,
			 "standby", standby_json(volumes, copy->uuid), "points", points);
}

/* A VM that this site has taken keeps the points that it was made of, as backups. */
static json_t *copies_json(const struct site *site, const struct copies *copies)
{
	_cleanup_(json_decrefp) json_t *volumes = copies->n ? copy_volumes(site) : NULL;
	json_t *rows = json_array();

	for (size_t i = 0; i < copies->n; i++) {
		const json_t *word = site_find(site->vms, "uuid", copies->items[i].uuid);

		if (!word || field_is(word, "there", "away"))
			json_array_append_new(rows, copy_json(&copies->items[i], volumes));
	}
	return rows;
}

/* ---- tables ---- */

static void cell_of_age(struct table *table, const json_t *point, bool is_late)
{
	uint64_t at_ms = (uint64_t)field_number(point, "at_ms"), now_ms = clock_wall_ms();
	uint64_t ms = at_ms < now_ms ? now_ms - at_ms : 0;
	char age[TEXT_QUANTITY_SIZE];

	table_cell_toned(table, is_late ? TABLE_WARN : TABLE_PLAIN,
			 at_ms ? text_format_ms(age, ms - ms % 1000 ?: 1000) : "");
}

static void cell_of_interval(struct table *table, const json_t *row)
{
	uint64_t every_s = (uint64_t)field_number(row, "every_s");
	char every[TEXT_QUANTITY_SIZE];

	table_cell(table, every_s ? text_format_ms(every, every_s * 1000) : "backup");
}

static void row_of_replica(struct table *table, const json_t *row)
{
	const json_t *sent = json_object_get(row, "sent");
	const char *problem = field_text(row, *field_text(row, "problem") ? "problem"
									  : "site_problem");
	json_int_t total = field_number(row, "total");

	table_cell(table, field_text(row, "vm"));
	table_cell(table, field_text(row, "peer"));
	cell_of_interval(table, row);
	if (!field_is(row, "state", "here"))
		table_cell(table, field_text(row, "state"));
	else if (field_true(row, "paused"))
		table_cell_toned(table, TABLE_WARN, "paused");
	else if (total >= 100)
		table_cellf(table, "sending %d %%",
			    (int)(field_number(row, "done") / (total / 100)));
	else
		table_cell(table, field_true(row, "pending") ? "sending"
				  : json_is_object(sent)     ? "sent"
							     : "waiting");
	table_cell(table, replica_point_name(field_text(sent, "point")));
	cell_of_age(table, sent, field_true(row, "late"));
	table_cell_toned(table, *problem ? TABLE_BAD : TABLE_PLAIN, problem);
}

static void row_of_copy(struct table *table, const json_t *row)
{
	const json_t *points = json_object_get(row, "points");
	const json_t *newest = json_array_get(points, json_array_size(points) - 1);
	const json_t *standby = json_object_get(row, "standby");

	table_cell(table, field_text(row, "vm"));
	table_cell(table, field_text(row, "peer"));
	cell_of_interval(table, row);
	table_cellf(table, "%zu", json_array_size(points));
	table_cell(table, field_text(newest, "point"));
	cell_of_age(table, newest, false);
	if (!json_is_object(standby))
		table_cell_toned(table, TABLE_WARN, "not ready");
	else
		table_cellf(table, "%s%s", field_text(standby, "volume"),
			    field_is(standby, "point", field_text(newest, "point")) ? ""
										    : ", behind");
}

static void row_of_point(struct table *table, const json_t *point)
{
	char size[TEXT_QUANTITY_SIZE];

	table_cell(table, field_text(point, "point"));
	cell_of_age(table, point, false);
	table_cell(table, text_format_bytes(size, (uint64_t)field_number(point, "stored_bytes")));
	table_cell(table, field_true(point, "frozen") ? "yes" : "no");
}

static void write_rows(const struct ctl *ctl, const char *const *columns, const json_t *rows,
		       void (*put)(struct table *table, const json_t *row), bool *any)
{
	_cleanup_(table_freep) struct table *table = table_new(columns);
	const json_t *row;
	size_t i;

	if (!json_array_size(rows))
		return;
	json_array_foreach(rows, i, row)
		put(table, row);
	if (*any)
		putchar('\n');
	*any = true;
	table_fit(table, ctl->width);
	table_write(table, stdout, ctl->colour);
}

/* The table has no room for uuids, which only copies of one name need. */
static void say_namesake_copies(const json_t *arrived)
{
	const json_t *row, *other;
	size_t i, k;

	json_array_foreach(arrived, i, row) {
		const json_t *points = json_object_get(row, "points");
		const json_t *newest = json_array_get(points, json_array_size(points) - 1);
		bool has_namesake = false;

		json_array_foreach(arrived, k, other)
			has_namesake |= field_is(other, "vm", field_text(row, "vm")) &&
					!field_is(other, "uuid", field_text(row, "uuid"));
		if (has_namesake)
			ctl_say("The VM %s %s%s has UUID %s.", field_text(row, "vm"),
				newest ? "whose newest restore point is "
				       : "without a restore point",
				field_text(newest, "point"), field_text(row, "uuid"));
	}
}

static void write_tables(const struct ctl *ctl, const json_t *sent, const json_t *arrived,
			 bool with_points)
{
	static const char *const of_replicas[] = { "VM", "TO", "EVERY", "STATE", "NEWEST", "AGE",
						   "DETAIL", NULL };
	static const char *const of_copies[] = { "VM", "FROM", "EVERY", "POINTS", "NEWEST", "AGE",
						 "STANDBY", NULL };
	static const char *const of_points[] = { "POINT", "AGE", "SIZE", "FROZEN", NULL };
	bool any = false;

	write_rows(ctl, of_replicas, sent, row_of_replica, &any);
	write_rows(ctl, of_copies, arrived, row_of_copy, &any);
	for (size_t i = 0; with_points && i < json_array_size(arrived); i++)
		write_rows(ctl, of_points, json_object_get(json_array_get(arrived, i), "points"),
			   row_of_point, &any);
	say_namesake_copies(arrived);
	if (!any)
		ctl_say("There are no replicas: add one with clusterctl replica add VM --to PEER");
}

int cmd_replica_list(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(json_decrefp) json_t *vms = NULL, *sent = NULL, *arrived = NULL;
	_cleanup_(site_close) struct site site = { 0 };
	_cleanup_(copies_free) struct copies copies = { 0 };
	const char *name = cli_word(call, 0);
	struct ctl_error error = { 0 };
	int exit = EXIT_OK;

	if (!site_open(&site, ctl, &error) || !ctl_ask_list(ctl, ctl_request("vms"), &vms, &error))
		return ctl_fail(ctl, &error);
	copies_read(&site, name, &copies);
	if (name && !copies.n && !copies.trouble.text && !site_find(vms, "name", name) &&
	    !site_find(vms, "uuid", name)) {
		error = ctl_error_no_such(name,
					  "there is no VM or replicated copy named '%s'", name);
		return ctl_fail(ctl, &error);
	}
	sent = replicas_json(vms, name);
	arrived = copies_json(&site, &copies);
	if (ctl->json)
		exit = ctl_print_json(json_pack("{s:O,s:O}", "replicas", sent, "copies", arrived));
	else
		write_tables(ctl, sent, arrived, name);
	ctl->silent = true;
	return copies.trouble.text ? ctl_fail(ctl, &copies.trouble) : exit;
}
