/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterd/control/view/view.h"

#include <string.h>

#include "wire/json.h"

json_t *view_text(const char *text)
{
	return json_string(text ? text : "");
}

json_t *view_number(uint64_t number)
{
	return json_integer((json_int_t)number);
}

void view_set_text(json_t *object, const char *name, const char *text)
{
	json_object_set_new(object, name, view_text(text));
}

void view_set_number(json_t *object, const char *name, uint64_t number)
{
	json_object_set_new(object, name, view_number(number));
}

void view_set_bool(json_t *object, const char *name, bool yes)
{
	json_object_set_new(object, name, json_boolean(yes));
}

json_t *view_added(const struct view *view)
{
	return NULL;
}

json_t *view_current(const struct view *view)
{
	return json_boolean(view->source->standing.open);
}

json_t *view_as_of(const struct view *view)
{
	return view_number(derived_as_of(view->source));
}

static json_t *view_parts(const struct view_table *table, const struct view *whole,
			  void *const *parts, size_t n)
{
	json_t *list = json_array();

	for (size_t i = 0; i < n; i++)
		json_array_append_new(list, view_part(table, whole, parts[i]));
	return list;
}

/* The value is that of the record's field. */
static json_t *view_value(const struct view *view, const struct view_field *field)
{
	const ProtobufCMessage *record = view->record;
	const ProtobufCFieldDescriptor *from = protobuf_c_message_descriptor_get_field_by_name(
		record->descriptor, field->from ? field->from : field->name);
	const uint8_t *base = view->record;
	const void *value = base + from->offset, *n = base + from->quantifier_offset;

	switch (field->type) {
	case OBJECT:
		return view_part(field->of, view, *(void *const *)value);
	case OBJECTS:
		return view_parts(field->of, view, *(void *const *const *)value,
				  *(const size_t *)n);
	case NODE_NAME:
		return view_text(derived_name(view->source->state, *(const uint32_t *)value));
	default:
		return wire_field_to_json(record, from);
	}
}

const struct view_field *view_find(const struct view_table *table, const char *name)
{
	const struct view_field *field = table->fields;

	while (field->name && strcmp(field->name, name) != 0)
		field++;
	return field->meaning || !table->like ? field : view_find(table->like, name);
}

static void view_add(const struct view_table *table, const struct view_field *fields,
		     const struct view *view, json_t *json)
{
	for (size_t i = 0; fields && fields[i].name; i++) {
		const struct view_field *field =
			fields[i].meaning ? &fields[i] : view_find(table->like, fields[i].name);
		json_t *value = field->make ? field->make(view) : view_value(view, field);

		if (value)
			json_object_set_new_nocheck(json, field->name, value);
	}
}

json_t *view_part(const struct view_table *table, const struct view *whole, const void *part)
{
	const struct view view = { whole->source, part, whole };
	json_t *json;

	if (!part)
		return json_null();
	json = json_object();
	view_add(table, table->fields, &view, json);
	view_add(table, table->internal, &view, json);
	return json;
}

json_t *view_make(const struct view_table *table, const struct view_source *source,
		  const void *record)
{
	const struct view view = { .source = source };

	return view_part(table, &view, record);
}
