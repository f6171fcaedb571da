/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fill_fields: writes the fields of all records into doc/operator.md, from the tables by which
 * clusterd makes its answers (clusterd/control/view/view.h), and the tables of what may run beside
 * what into doc/overlaps.md (clusterd/core/overlap/work.h). The web page's records.ts gets the
 * schemas of clusterd-gate (frontends/gate/schemas.h) as types.
 *
 *     fill_fields FILE           writes them behind the line MARK, instead of what follows it
 *     fill_fields --check FILE   exit status 1: they are others there
 */
#include "api/json_field.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "clusterd/control/view/network.h"
#include "clusterd/control/view/switch.h"
#include "clusterd/control/view/view.h"
#include "clusterd/core/overlap/work.h"
#include "frontends/gate/schemas.h"
#include "wire/json.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define MARK "<!-- tools/fill_fields writes what follows -->\n"

enum { TABLES_MAX = 160, WORD_SIZE = 40, TYPES_WIDTH = 130 };

static const struct view_table *const records[] = {
	&view_status_table, &view_node,  &view_vm,       &view_volume,   &view_fence,
	&view_operation,    &view_event, &view_incident, &view_setting,  &view_validation,
	&view_answer,       &view_cpu,   &view_reach,    &view_progress, &view_peer,
	&view_site_vm,      &view_key,   &view_channel,  &view_status_watched, &view_node_watched,
	&view_vm_watched,   &view_volume_watched, &view_balance, &view_survival, &view_network,
	&view_switch,       &view_grant,
};

/* Records, and the parts of them that are written already. */
static const struct view_table *written[TABLES_MAX];
static size_t written_n;

/* As GitHub makes it of a heading. */
static void add_link(const struct view_table *table, struct buf *out)
{
	buf_printf(out, "[%s](#", table->title);
	for (const char *at = table->title; *at; at++)
		if (isalnum((unsigned char)*at))
			buf_append_byte(out, (uint8_t)tolower((unsigned char)*at));
		else if (*at == ' ' || *at == '-')
			buf_append_byte(out, '-');
	buf_append_byte(out, ')');
}

/* All that a text can be. */
static void add_words(const struct view_table *table, const char *field, struct buf *out)
{
	const ProtobufCEnumDescriptor *words =
		protobuf_c_message_descriptor_get_field_by_name(table->record, field)->descriptor;
	char word[WORD_SIZE];

	for (unsigned i = 0; i < words->n_values; i++)
		buf_printf(out, "%s`%s`", i ? ", " : "",
			   wire_enum_word(words, words->values[i].value, word, sizeof(word)));
}

static void add_type(const struct view_table *table, const struct view_field *field,
		     struct buf *out)
{
	static const char *const types[] = {
		[TEXT] = "text",       [ID] = "text",
		[NODE_NAME] = "text",  [TEXTS] = "array of texts",
		[NUMBER] = "number",   [NUMBERS] = "array of numbers",
		[BOOLEAN] = "boolean", [OBJECT] = "object",
	};

	if (field->type == WORD)
		return add_words(table, field->name, out);
	if (!field->of)
		return buf_append_str(out, types[field->type]);
	if (field->type == OBJECTS)
		buf_append_str(out, "array of ");
	add_link(field->of, out);
}

static void add_rows(const struct view_table *table, const struct view_field *fields,
		     struct buf *out)
{
	const struct view_field *field;

	buf_append_str(out, "| field | type | meaning |\n|---|---|---|\n");
	if (!fields->meaning) {
		for (field = fields; field->name && !field->meaning; field++)
			buf_printf(out, "%s`%s`", field == fields ? "| " : ", ", field->name);
		buf_append_str(out, " | | as in ");
		add_link(table->like, out);
		buf_append_str(out, " |\n");
		fields = field;
	}
	for (field = fields; field->name; field++) {
		buf_printf(out, "| `%s` | ", field->name);
		add_type(table, field, out);
		buf_printf(out, " | %s |\n", field->meaning);
	}
}

static void add_table(const struct view_table *table, const char *level, struct buf *out);

static void add_parts(const struct view_field *fields, struct buf *out)
{
	for (; fields && fields->name; fields++) {
		bool is_written = !fields->of;

		for (size_t i = 0; !is_written && i < written_n; i++)
			is_written = written[i] == fields->of;
		if (is_written || written_n == TABLES_MAX)
			continue;
		written[written_n++] = fields->of;
		add_table(fields->of, "####", out);
	}
}

static void add_table(const struct view_table *table, const char *level, struct buf *out)
{
	buf_printf(out, "\n%s %s\n\n", level, table->title);
	add_rows(table, table->fields, out);
	if (table->internal) {
		buf_append_str(out, "\nclusterd's own notes, of little use to others:\n\n");
		add_rows(table, table->internal, out);
	}
	add_parts(table->fields, out);
	add_parts(table->internal, out);
}

static void add_records(struct buf *out)
{
	for (; written_n < ARRAY_SIZE(records); written_n++)
		written[written_n] = records[written_n];
	for (size_t i = 0; i < ARRAY_SIZE(records); i++)
		add_table(records[i], "###", out);
}

static void add_cells(const struct work_table *table, unsigned ask, enum work_verdict verdict,
		      struct buf *out)
{
	const char *comma = "";

	for (unsigned kind = 0; kind < table->kinds_n; kind++)
		if (table->cell(ask, kind) == verdict) {
			buf_printf(out, "%s %s", comma, table->kinds[kind].word);
			comma = ",";
		}
	buf_append_str(out, " |");
}

static void add_overlaps(const struct work_table *table, const char *subject, struct buf *out)
{
	buf_printf(out, "\n## Work on %s\n\n| work | meaning |\n|---|---|\n", subject);
	for (unsigned kind = 0; kind < table->kinds_n; kind++)
		buf_printf(out, "| %s | %s |\n", table->kinds[kind].word, table->kinds[kind].text);
	buf_printf(out, "\n## Requests for %s\n\n", subject);
	buf_append_str(out, "| name | request | is refused beside | waits for | takes over from |\n"
			    "|---|---|---|---|---|\n");
	for (unsigned ask = 0; ask < table->asks_n; ask++) {
		buf_printf(out, "| %s | %s |", table->asks[ask].word, table->asks[ask].text);
		add_cells(table, ask, WORK_REFUSED, out);
		add_cells(table, ask, WORK_WAITS, out);
		add_cells(table, ask, WORK_TAKES_OVER, out);
		buf_append_byte(out, '\n');
	}
}

/* The page reads these schemas. Their parts are added when met. */
static const char *const page_schemas[] = {
	"BriefStatus", "BriefNode", "BriefVm", "BriefVolume", "Progress", "Problem", "Node", "Vm",
	"Volume", "Operation", "Event", "Incident", "Balancer", "FenceDevice", "Setting", "Channel",
	"Survival", "Rule", "Peer", "MigrationTargetsOfAVm", "VolumeContent", "StoredRestorePoint",
	"TypedVm", "Switch", "Network",
};

static void add_typescript(const json_t *schema, json_t *names, struct buf *out)
{
	const char *name = strrchr(field_text(schema, "$ref"), '/');
	json_t *type = json_object_get(schema, "type"), *words = json_object_get(schema, "enum");
	json_t *all = words ?: json_object_get(schema, "anyOf") ?: type, *one;
	size_t i;

	if (name) {
		buf_append_str(out, name + 1);
		if (!field_lists(names, name + 1))
			json_array_append_new(names, json_string(name + 1));
	} else if (json_is_array(all)) {
		json_array_foreach(all, i, one) {
			json_auto_t *single = json_pack("{sO}", "type", one);

			buf_append_str(out, !i ? "" : words ? "\t| " : " | ");
			if (words)
				buf_printf(out, "\"%s\"", json_string_value(one));
			else
				add_typescript(all == type ? single : one, names, out);
		}
	} else if (field_is(schema, "type", "array")) {
		add_typescript(json_object_get(schema, "items"), names, out);
		buf_append_str(out, "[]");
	} else if (field_is(schema, "type", "object")) {
		buf_append_str(out, "Record<string, unknown>");
	} else {
		buf_append_str(out, field_is(schema, "type", "integer") ? "number"
				    : type ? json_string_value(type) : "unknown");
	}
}

static void add_interface(const json_t *schema, json_t *names, struct buf *out)
{
	_cleanup_(buf_free) struct buf text = { 0 };
	size_t column = TYPES_WIDTH, length;
	const char *key;
	json_t *field;

	json_object_foreach(json_object_get(schema, "properties"), key, field) {
		buf_printf(&text, "\t%s%s: ", key,
			   field_lists(json_object_get(schema, "required"), key) ? "" : "?");
		add_typescript(field, names, &text);
		buf_append_byte(&text, ';');
	}
	/* A tab marks a place where the line may be broken. */
	for (const char *at = buf_str(&text); *at++; at += length) {
		length = strcspn(at, "\t");
		if (column + length >= TYPES_WIDTH) {
			buf_append_str(out, "\n ");
			column = 1;
		}
		buf_printf(out, " %.*s", (int)length, at);
		column += length + 1;
	}
}

static void add_types(struct buf *out)
{
	json_auto_t *schemas = gate_schemas(), *names = json_array();
	json_t *name;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(page_schemas); i++)
		json_array_append_new(names, json_string(page_schemas[i]));
	json_array_foreach(names, i, name) {
		buf_printf(out, "export interface %s {", json_string_value(name));
		add_interface(json_object_get(schemas, json_string_value(name)), names, out);
		buf_append_str(out, " }\n");
	}
}

static bool read_page(const char *path, struct buf *out)
{
	FILE *file = fopen(path, "re");
	size_t n;

	while (file && (n = fread(buf_reserve(out, 4096), 1, 4096, file)) > 0)
		out->len += n;
	if (file)
		fclose(file);
	return file && strstr(buf_str(out), MARK);
}

int main(int argc, char **argv)
{
	bool check = argc == 3 && strcmp(argv[1], "--check") == 0;
	const char *path = argc > 1 ? argv[argc - 1] : "";
	_cleanup_(buf_free) struct buf old = { 0 };
	_cleanup_(buf_free) struct buf new = { 0 };
	FILE *file;

	if (!read_page(path, &old)) {
		fprintf(stderr, "fill_fields: '%s' is no page with a line %s", path, MARK);
		return 2;
	}
	buf_append(&new, old.data, (size_t)(strstr(buf_str(&old), MARK) - buf_str(&old)));
	buf_append_str(&new, MARK);
	if (strstr(path, "overlaps.md")) {
		add_overlaps(&vm_work_table, "a VM", &new);
		add_overlaps(&cluster_work_table, "the cluster", &new);
	} else if (strstr(path, "records.ts")) {
		add_types(&new);
	} else {
		add_records(&new);
	}
	if (strcmp(buf_str(&old), buf_str(&new)) == 0)
		return 0;
	if (check) {
		fprintf(stderr,
			"%s differs from clusterd's tables: run tools/fill_fields on it\n",
			path);
		return 1;
	}
	file = fopen(path, "we");
	if (!file || fwrite(new.data, 1, new.len, file) != new.len || fclose(file) != 0) {
		perror(path);
		return 2;
	}
	return 0;
}
