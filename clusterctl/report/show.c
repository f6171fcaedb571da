/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/report/show.h"

#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "base/text.h"

#include <stdarg.h>

bool show_is_old(const json_t *record)
{
	return json_is_false(json_object_get(record, "current"));
}

void show_as_of(struct table *table, const json_t *record)
{
	char time[SHOW_TIME_SIZE];

	if (show_is_old(record))
		show_linef(table, "as of", "%s; this node has no newer information",
			   show_time(time, field_number(record, "as_of_ms")));
}

char *show_operation_place(const json_t *operation)
{
	if (field_is(operation, "kind", "live") || field_is(operation, "kind", "quick"))
		return mem_printf("%s -> %s", field_text(operation, "node_name"),
				  field_text(operation, "to_name"));
	return mem_strdup(field_text(operation, "on_name"));
}

char *show_acknowledgement(const json_t *problem)
{
	const json_t *known = json_object_get(problem, "acknowledged");
	const char *reason = field_text(known, "reason");
	char time[SHOW_TIME_SIZE];

	if (!known)
		return mem_strdup("");
	return mem_printf("by %s at %s%s%s", field_text(known, "who"),
			  show_time(time, field_number(known, "time_ms")), *reason ? ": " : "",
			  reason);
}

void show_node_state(struct table *table, const json_t *node)
{
	const char *state = field_text(node, "state"), *text = field_text(node, "state_text");
	enum table_tone tone = TABLE_WARN;

	if (strcmp(state, "lost") == 0 && !field_true(node, "shut_down"))
		tone = TABLE_BAD;
	else if (strcmp(state, "up") == 0 && !show_node_is_unseen(node))
		tone = TABLE_GOOD;
	table_cell_toned(table, tone, *text ? text : state);
}

/* NULL: the query failed. */
static json_t *status_of(struct ctl *ctl)
{
	struct ctl_error error = { 0 };
	json_t *status = NULL;

	if (!ctl_ask_object(ctl, ctl_request("status"), &status, &error))
		ctl_error_free(&error);
	return status;
}

/* The object that shows whether a list is old: one of its records, or else the status. */
static json_t *age_of(struct ctl *ctl, const struct show_list *list, const json_t *records)
{
	if (json_array_size(records) && !list->undated)
		return json_incref(json_array_get(records, 0));
	return status_of(ctl);
}

/* Tables are not marked cell by cell. */
static void say_as_of(const json_t *age)
{
	char time[SHOW_TIME_SIZE];

	if (show_is_old(age))
		ctl_say("This node has no quorum: showing the state as of %s, which may be out of "
			"date.",
			show_time(time, field_number(age, "as_of_ms")));
}

void show_say_as_of(struct ctl *ctl)
{
	json_t *status = status_of(ctl);

	say_as_of(status);
	json_decref(status);
}

/* If this node is outside the cluster, an empty list says nothing about the cluster. */
static void say_empty(const struct show_list *list, const json_t *status)
{
	const char *outside = field_text(json_object_get(status, "standing"), "outside");

	if (*outside)
		ctl_say("This node has no information: %s.", outside);
	else
		ctl_say("%s", list->empty);
}

static void write_records(struct ctl *ctl, const struct show_list *list, const json_t *records)
{
	_cleanup_(table_freep) struct table *table = table_new(list->columns);
	const json_t *record;
	size_t i;

	for (size_t column = 0; list->columns[column]; column++)
		if (list->right & 1u << column)
			table_align_right(table, column);
	json_array_foreach(records, i, record)
		list->row(table, record, list->context);
	table_fit(table, ctl->width);
	table_write(table, stdout, ctl->colour);
	/* Remarks on stderr follow the table, also where both streams go to one place. */
	fflush(stdout);
}

int show_records(struct ctl *ctl, const struct show_list *list, json_t *records)
{
	json_t *age;

	if (ctl->json)
		return ctl_print_json(json_incref(records));
	age = age_of(ctl, list, records);
	say_as_of(age);
	if (json_array_size(records))
		write_records(ctl, list, records);
	else
		say_empty(list, age);
	json_decref(age);
	return EXIT_OK;
}

int show_list(struct ctl *ctl, const struct show_list *list)
{
	struct ctl_error error = { 0 };
	json_t *records = NULL;
	int exit;

	if (!ctl_ask_list(ctl, ctl_request(list->verb), &records, &error))
		return ctl_fail(ctl, &error);
	exit = show_records(ctl, list, records);
	json_decref(records);
	return exit;
}

void show_line(struct table *table, const char *label, const char *value)
{
	if (!value || !*value)
		return;
	table_cell(table, label);
	table_cell(table, value);
}

void show_linef(struct table *table, const char *label, const char *format, ...)
{
	_cleanup_(freep) char *text = NULL;
	va_list args;

	va_start(args, format);
	text = mem_vprintf(format, args);
	va_end(args);
	show_line(table, label, text);
}

char *show_texts(const json_t *array)
{
	struct buf out = { 0 };
	const json_t *item;
	size_t i;

	json_array_foreach(array, i, item) {
		const char *text = json_string_value(item);

		buf_printf(&out, "%s%s", out.len ? ", " : "", text ? text : "?");
	}
	return buf_steal_str(&out);
}

const char *show_node(json_int_t id, const json_t *nodes)
{
	const json_t *node = field_with_id(nodes, id);

	return node ? field_text(node, "name") : "?";
}

char *show_nodes(const json_t *ids, const json_t *nodes)
{
	struct buf out = { 0 };
	const json_t *id;
	size_t i;

	json_array_foreach(ids, i, id)
		buf_printf(&out, "%s%s", out.len ? ", " : "",
			   show_node(json_integer_value(id), nodes));
	return buf_steal_str(&out);
}
