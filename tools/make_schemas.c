/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Make_schemas: prints a C file with the JSON Schemas of the records that clusterd-gate returns,
 * made of the tables by which clusterd makes them (clusterd/control/view/view.h).
 */
#include <ctype.h>
#include <err.h>
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "clusterd/control/view/network.h"
#include "clusterd/control/view/switch.h"
#include "clusterd/control/view/view.h"
#include "wire/json.h"

enum { TABLES_MAX = 256, WORD_SIZE = 40, BYTES_PER_LINE = 20 };

/* The records that routes name, or that the web page reads. Their parts are added when met. */
static const struct view_table *tables[TABLES_MAX + 1] = {
	&view_status_table, &view_node, &view_vm, &view_volume, &view_fence, &view_operation,
	&view_event, &view_incident, &view_setting, &view_progress, &view_key, &view_channel,
	&view_grant,
	&view_survival, &view_status_watched, &view_node_watched, &view_vm_watched,
	&view_volume_watched, &view_balance, &view_peer, &view_reach, &view_network,
	&view_switch,
};

/* "Brief VM" becomes BriefVm. The caller frees the name. */
static char *name_of(const struct view_table *table)
{
	struct buf name = { 0 };
	bool begins = true;

	for (const unsigned char *at = (const unsigned char *)table->title; *at; at++) {
		if (isalnum(*at))
			buf_append_byte(&name, (uint8_t)(begins ? toupper(*at) : tolower(*at)));
		begins = !isalnum(*at);
	}
	return buf_steal_str(&name);
}

static json_t *plain(const char *type)
{
	return json_pack("{ss ss*}", "type", type, "format",
			 strcmp(type, "integer") == 0 ? "int64" : NULL);
}

static json_t *array_of(json_t *items)
{
	return json_pack("{ss so}", "type", "array", "items", items);
}

static json_t *either(json_t *one, json_t *other)
{
	return json_pack("{s[oo]}", "anyOf", one, other);
}

static json_t *part(const struct view_table *table)
{
	_cleanup_(freep) char *name = NULL;
	size_t i = 0;

	if (!table)
		return json_pack("{ss sb}", "type", "object", "additionalProperties", true);
	while (tables[i] && tables[i] != table)
		i++;
	if (i == TABLES_MAX)
		errx(1, "there are more than %d tables: raise TABLES_MAX", TABLES_MAX);
	tables[i] = table;
	name = name_of(table);
	return json_pack("{ss+}", "$ref", "#/components/schemas/", name);
}

static json_t *words_of(const struct view_table *table, const struct view_field *field)
{
	const ProtobufCEnumDescriptor *words = protobuf_c_message_descriptor_get_field_by_name(
		table->record, field->from ?: field->name)->descriptor;
	json_t *list = json_array();
	char word[WORD_SIZE];

	for (unsigned i = 0; i < words->n_values; i++)
		json_array_append_new(list, json_string(wire_enum_word(
			words, words->values[i].value, word, sizeof(word))));
	return json_pack("{ss so}", "type", "string", "enum", list);
}

static json_t *type_of(const struct view_table *table, const struct view_field *field)
{
	switch (field->type) {
	case TEXT:
	case ID:
	case NODE_NAME:
		return plain("string");
	case TEXTS:
		return array_of(plain("string"));
	case WORD:
		return words_of(table, field);
	case NUMBER:
		/* A mask with the bit of node 64 is sent as "0x…". */
		return strstr(field->meaning, "bitmask") ? either(plain("integer"), plain("string"))
							 : plain("integer");
	case NUMBERS:
		return array_of(plain("integer"));
	case BOOLEAN:
		return plain("boolean");
	case OBJECT:
		return either(part(field->of), plain("null"));
	case OBJECTS:
		return array_of(part(field->of));
	}
	errx(1, "the field %s has an unknown type", field->name);
}

/* doc/operator.md promises each field "unless its description says otherwise". */
static bool is_always_there(const struct view_field *field)
{
	return field->make != view_added && !strstr(field->meaning, "; missing ");
}

static void add_fields(json_t *schema, const struct view_table *table,
		       const struct view_field *rows)
{
	for (const struct view_field *row = rows; row && row->name; row++) {
		const struct view_field *field =
			row->meaning ? row : view_find(table->like, row->name);
		json_t *type = type_of(table, field);

		json_object_set_new(type, "description", json_string(field->meaning));
		if (rows == table->internal)
			json_object_set_new(type, "x-internal", json_true());
		else if (is_always_there(field))
			json_array_append_new(json_object_get(schema, "required"),
					      json_string(field->name));
		json_object_set_new(json_object_get(schema, "properties"), field->name, type);
	}
}

int main(void)
{
	json_auto_t *schemas = json_object();
	_cleanup_(freep) char *text = NULL;

	for (size_t i = 0; tables[i]; i++) {
		_cleanup_(freep) char *name = name_of(tables[i]);
		json_t *schema = json_pack("{ss ss s{} s[]}", "type", "object", "description",
					   tables[i]->title, "properties", "required");

		if (json_object_get(schemas, name))
			errx(1, "two tables have the title '%s': rename one", tables[i]->title);
		add_fields(schema, tables[i], tables[i]->fields);
		add_fields(schema, tables[i], tables[i]->internal);
		json_object_set_new(schemas, name, schema);
	}
	text = json_dumps(schemas, JSON_COMPACT | JSON_ENSURE_ASCII);
	puts("/* Made by tools/make_schemas. */\n#include \"frontends/gate/schemas.h\"\n\n"
	     "const char gate_record_schemas[] = {");
	for (size_t i = 0; text[i]; i++)
		printf("%d,%s", text[i], (i + 1) % BYTES_PER_LINE ? "" : "\n");
	puts("0 };");
	return fflush(stdout) != 0 || ferror(stdout);
}
