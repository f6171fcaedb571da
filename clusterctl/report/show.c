/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/report/show.h"

#include "base/buf.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/json_field.h"
#include "clusterctl/client/json_message.h"
#include "messages/released.h"
#include "wire/limits.h"

#include <stdarg.h>
#include <time.h>

enum { BRIEF_MAX = 200 }; /* bytes */

bool show_is_old(const json_t *record)
{
	return json_is_false(json_object_get(record, "current"));
}

void show_as_of(struct table *table, const json_t *record)
{
	char time[SHOW_TIME_SIZE];

	if (show_is_old(record))
		show_linef(table, "as of", "%s; what happened since is not known on this node",
			   show_time(time, field_number(record, "as_of_ms")));
}

char *show_vm_retry(const json_t *vm)
{
	const json_t *retry = json_object_get(vm, "retry");
	json_int_t try = field_number(retry, "try"), of = field_number(retry, "of");
	json_int_t in_ms = field_number(retry, "in_ms");
	char text[TEXT_QUANTITY_SIZE];

	if (!json_is_object(retry))
		return NULL;
	if (in_ms <= 0)
		return mem_printf("try %" JSON_INTEGER_FORMAT " of %" JSON_INTEGER_FORMAT
				  " is next",
				  try, of);
	/* Whole seconds, since it is an estimate. */
	return mem_printf("tries again in %s (try %" JSON_INTEGER_FORMAT
			  " of %" JSON_INTEGER_FORMAT ")",
			  text_format_ms(text, (uint64_t)(in_ms + 999) / 1000 * 1000), try, of);
}

char *show_brief(const char *text)
{
	size_t len = released_length_without_quote(text);
	_cleanup_(freep) char *said = mem_printf("%.*s", (int)len, text);
	/* Our own sentences are not long and end with the advice, so they are not cut. */
	bool is_long = len > BRIEF_MAX && !released_has_command(said);
	size_t fits = is_long ? wire_text_fit(said, BRIEF_MAX) : len;

	while (fits < len && fits > BRIEF_MAX / 2 && said[fits] != ' ')
		fits--;
	return mem_printf("%.*s%s", (int)fits, said, fits < len ? " …" : "");
}

static const char *known_detail(const json_t *vm)
{
	static const char *const fields[] = { "why", "detail", "changed_outside" };

	for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
		if (*field_text(vm, fields[i]))
			return field_text(vm, fields[i]);
	return "";
}

/* A VM that is to run resumes by itself, and its detail names the disk. */
static char *stopped_by_disk(const json_t *vm, const char *reason, const char *name)
{
	const char *what = strcmp(reason, "nospace") == 0 ? "there is no room left for a disk"
							  : "an I/O error of a disk";

	if (field_is(vm, "wanted", "running"))
		return mem_strdup(*field_text(vm, "detail") ? field_text(vm, "detail") : what);
	return mem_printf("%s; when that is mended: clusterctl vm resume %s", what, name);
}

char *show_vm_paused(const json_t *vm, const char *name)
{
	const char *reason = field_text(vm, "seen_reason");

	if (!field_is(vm, "state", "paused"))
		return mem_strdup("");
	/* The reason is the same if the cluster paused the VM on request. */
	if (strcmp(reason, "user") == 0 && !field_is(vm, "wanted", "running"))
		return mem_strdup("");
	if (strcmp(reason, "user") == 0)
		return mem_printf("from outside, by virsh or another tool; clusterctl vm "
				  "resume %s", name);
	if (strcmp(reason, "ioerror") == 0 || strcmp(reason, "nospace") == 0)
		return stopped_by_disk(vm, reason, name);
	if (strcmp(reason, "api-error") == 0)
		return mem_strdup("libvirt paused it for a migration or a snapshot, and could not "
				  "let it go on; the cluster tries again");
	if (strcmp(reason, "unknown") == 0)
		return mem_printf("libvirt does not say why; clusterctl vm resume %s", name);
	return mem_strdup(reason);
}

/* The caller frees it. */
static char *pending_detail(const json_t *vm)
{
	const char *what = field_text(vm, "pending");

	if (!field_true(vm, "pending_restart"))
		return mem_strdup("");
	return mem_printf("an edit waits for the next start%s%s", *what ? ": " : "", what);
}

char *show_vm_given_up(const json_t *vm, const char *name)
{
	json_int_t tries = field_number(vm, "tries");
	struct buf out = { 0 };

	if (!field_is(vm, "state", "failed"))
		return NULL;
	buf_append_str(&out, "given up");
	if (tries)
		buf_printf(&out, " after %" JSON_INTEGER_FORMAT " failed tr%s", tries,
			   tries == 1 ? "y" : "ies");
	buf_printf(&out, "; clusterctl vm start %s to try again", name);
	if (*field_text(vm, "image"))
		buf_append_str(&out, ", with --cold to do without its saved memory");
	return buf_steal_str(&out);
}

/* A detail that ends with a command for this VM, with another name there. The caller frees it. */
static char *rename_vm(const json_t *vm, const char *text, const char *name)
{
	_cleanup_(freep) char *arg = field_message_arg(vm, "detail", "vm");
	const char *own = field_text(vm, "name");
	size_t len = strlen(text), own_len = strlen(own);
	bool names_vm = *field_message(vm, "detail") ? strcmp(arg, own) == 0
						     : released_has_command(text);

	if (!names_vm || len <= own_len || strcmp(text + len - own_len, own) != 0 ||
	    text[len - own_len - 1] != ' ')
		return mem_strdup(text);
	return mem_printf("%.*s%s", (int)(len - own_len), text, name);
}

static bool id_is_listed(const json_t *ids, json_int_t id)
{
	const json_t *item;
	size_t i;

	json_array_foreach(ids, i, item)
		if (json_integer_value(item) == id)
			return true;
	return false;
}

const char *show_vm_misplaced(const json_t *vm)
{
	const json_t *possible = json_object_get(vm, "possible_owners");
	const json_t *preferred = json_object_get(vm, "preferred_owners");
	json_int_t owner = field_number(vm, "owner");

	if (!owner || !field_is(vm, "state", "running"))
		return NULL;
	if (json_array_size(possible) && !id_is_listed(possible, owner))
		return "none of its owners";
	if (json_array_size(preferred) && !id_is_listed(preferred, owner))
		return "none of the nodes it prefers";
	return NULL;
}

char *show_vm_detail(const json_t *vm, const char *name)
{
	_cleanup_(freep) char *retry = show_vm_retry(vm), *given_up = show_vm_given_up(vm, name);
	_cleanup_(freep) char *paused = show_vm_paused(vm, name);
	_cleanup_(freep) char *brief = show_brief(field_text(vm, "detail"));
	_cleanup_(freep) char *renamed = rename_vm(vm, brief, name);
	const char *known = known_detail(vm), *detail = known;

	if (!*known)
		detail = paused;
	else if (strcmp(known, field_text(vm, "detail")) == 0)
		detail = renamed;
	if (given_up && !*detail)
		return mem_strdup(given_up);
	if (given_up)
		return mem_printf("%s (%s)", detail, given_up);
	if (!retry)
		return *detail ? mem_strdup(detail) : pending_detail(vm);
	return mem_printf("%s%s%s", retry, *detail ? ": " : "", detail);
}

char *show_operation_place(const json_t *operation)
{
	if (field_is(operation, "kind", "live") || field_is(operation, "kind", "quick"))
		return mem_printf("%s -> %s", field_text(operation, "node_name"),
				  field_text(operation, "to_name"));
	return mem_strdup(field_text(operation, "on_name"));
}

bool show_node_is_unseen(const json_t *node)
{
	return field_is(node, "state_text_message", "node.unseen");
}

void show_node_state(struct table *table, const json_t *node)
{
	const char *state = field_text(node, "state"), *text = field_text(node, "state_text");
	enum table_tone tone = TABLE_WARN;

	if (strcmp(state, "lost") == 0)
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
		ctl_say("No quorum here: this is as of %s; what happened since is not known on "
			"this node.",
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
		ctl_say("Nothing is known here: %s.", outside);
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

const char *show_time(char out[SHOW_TIME_SIZE], json_int_t wall_ms)
{
	time_t seconds = (time_t)(wall_ms / 1000);
	struct tm tm;

	if (wall_ms <= 0 || !localtime_r(&seconds, &tm) ||
	    strftime(out, SHOW_TIME_SIZE, "%F %T", &tm) == 0)
		snprintf(out, SHOW_TIME_SIZE, "-");
	return out;
}
