/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/fields.h"

#include <ctype.h>
#include <errno.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"

static char *text_of_scalar(const json_t *value)
{
	if (json_is_string(value))
		return mem_strdup(json_string_value(value));
	if (json_is_boolean(value))
		return mem_strdup(json_is_true(value) ? "yes" : "no");
	if (json_is_integer(value))
		return mem_printf("%lld", json_integer_value(value));
	return json_is_real(value) ? mem_printf("%.15g", json_real_value(value)) : NULL;
}

char *gate_text_of(const json_t *value)
{
	_cleanup_(buf_free) struct buf list = { 0 };
	const json_t *item;
	size_t i;

	if (!json_is_array(value))
		return text_of_scalar(value);
	json_array_foreach(value, i, item) {
		_cleanup_(freep) char *text = text_of_scalar(item);

		if (!text || strchr(text, ','))
			return NULL;
		buf_printf(&list, "%s%s", i ? "," : "", text);
	}
	return mem_strdup(buf_str(&list));
}

char *gate_text_with_unit(const json_t *value, const char *form)
{
	static const struct {
		const char *form, *unit;
	} units[] = { { "TIME", "s" }, { "SIZE", "M" }, { "PERCENT", "%" } };

	for (size_t i = 0; json_is_integer(value) && i < ARRAY_SIZE(units); i++)
		if (strncmp(form, units[i].form, strlen(units[i].form)) == 0)
			return mem_printf("%lld%s", json_integer_value(value), units[i].unit);
	return gate_text_of(value);
}

const char *gate_field_type(const struct route_field *fields, const char *name)
{
	for (; fields && fields->name; fields++)
		if (strcmp(fields->name, name) == 0)
			return fields->type;
	return "";
}

/* Requests have no alternatives. The command checks the content of a named schema. */
static int check_value(struct call *call, const char *name, const char *type, json_t *value)
{
	static const char *const types[] = {
		[JSON_OBJECT] = "object",   [JSON_ARRAY] = "array", [JSON_STRING] = "string",
		[JSON_INTEGER] = "integer", [JSON_REAL] = "number", [JSON_TRUE] = "boolean",
		[JSON_FALSE] = "boolean",   [JSON_NULL] = "null",
	};
	size_t len = strcspn(type, "[{"), i;
	_cleanup_(freep) char *inner = mem_strndup(type, len);
	const char *outer = type, *key;
	json_t *item;

	if (strcmp(type, "Value") == 0) {
		_cleanup_(freep) char *text = gate_text_of(value);

		return text ? 0 : call_fail(call, "bad-request",
					    "'%s' must be a string, a number, a boolean, or an "
					    "array of these without commas", name);
	}
	if (type[len] || isupper((unsigned char)*type))
		outer = type[len] == '[' ? "array" : "object";
	if (strcmp(outer, types[json_typeof(value)]) != 0)
		return call_fail(call, "bad-request", "'%s' must be of type %s", name, outer);
	if (!type[len])
		return 0;
	json_array_foreach(value, i, item) {
		_cleanup_(freep) char *place = mem_printf("%s[%zu]", name, i);

		check_value(call, place, inner, item);
	}
	json_object_foreach(value, key, item) {
		_cleanup_(freep) char *place = mem_printf("%s.%s", name, key);

		check_value(call, place, inner, item);
	}
	return call->error ? -EINVAL : 0;
}

int gate_fields_check(struct call *call, const char *where, json_t *object,
		      const struct route_field *fields)
{
	const char *name;
	json_t *value;

	json_object_foreach(object, name, value) {
		const char *type = gate_field_type(fields, name);

		if (!*type)
			return call_fail(call, "bad-request", "the %s must not contain '%s'%s",
					 where, name,
					 strcmp(name, "spec") ? "" : ": use /v1/vms/NAME/spec");
		if (check_value(call, name, type, value) < 0)
			return -EINVAL;
	}
	for (; fields && fields->name; fields++) {
		const char *word = json_string_value(json_object_get(object, fields->name));

		if (fields->required && !json_object_get(object, fields->name))
			return call_fail(call, "bad-request", "the %s must contain '%s'", where,
					 fields->name);
		if (word && fields->words && !text_list_has(fields->words, word))
			return call_fail(call, "bad-request", "'%s' must be one of %s",
					 fields->name, fields->words);
	}
	return 0;
}

static json_t *schema_of_alternative(const char *type)
{
	size_t len = strcspn(type, "[{");
	_cleanup_(freep) char *inner = mem_strndup(type, len);

	if (type[len] == '[')
		return json_pack("{ss so}", "type", "array", "items", schema_of_alternative(inner));
	if (type[len] == '{')
		return json_pack("{ss so}", "type", "object", "additionalProperties",
				 schema_of_alternative(inner));
	if (isupper((unsigned char)*type))
		return json_pack("{ss+}", "$ref", "#/components/schemas/", type);
	if (strcmp(type, "any") == 0)
		return json_object();
	return json_pack("{ss ss*}", "type", type, "format",
			 strcmp(type, "integer") == 0 ? "int64" : NULL);
}

json_t *gate_type_schema(const char *type, const char *help)
{
	_cleanup_(freep) char *copy = mem_strdup(type);
	json_auto_t *all = json_array();
	json_t *schema;

	for (char *rest = copy; rest;)
		json_array_append_new(all, schema_of_alternative(strsep(&rest, "|")));
	schema = json_array_size(all) > 1 ? json_pack("{sO}", "anyOf", all)
					  : json_incref(json_array_get(all, 0));
	if (help)
		json_object_set_new(schema, "description", json_string(help));
	return schema;
}

json_t *gate_fields_schema(const struct route_field *fields)
{
	json_t *properties = json_object(), *required = json_array();

	for (; fields->name; fields++) {
		json_object_set_new(properties, fields->name,
				    gate_type_schema(fields->type, fields->help));
		if (fields->required)
			json_array_append_new(required, json_string(fields->name));
	}
	return json_pack("{ss so so}", "type", "object", "properties", properties, "required",
			 required);
}
