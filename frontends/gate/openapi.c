/* SPDX-License-Identifier: GPL-2.0-or-later */
/* OpenAPI 3.1, made of the table of routes and of the commands of clusterctl. */
#include <ctype.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "frontends/gate/commands.h"
#include "frontends/gate/routes.h"

#define JSON "application/json"

static json_t *schema(const char *type, const char *help)
{
	return json_pack("{ss ss*}", "type", type, "description", help);
}

static json_t *closed_object(json_t *properties)
{
	return json_pack("{ss so sb}", "type", "object", "properties", properties,
			 "additionalProperties", false);
}

static json_t *content(const char *help, const char *type, json_t *shape)
{
	return json_pack("{ss s{s{so}}}", "description", help, "content", type, "schema", shape);
}

static json_t *reference(const char *name)
{
	return json_pack("{ss+}", "$ref", "#/components/responses/", name);
}

/* Small letters and digits, with one '_' for all between them. */
static char *identifier(const char *text)
{
	struct buf id = { 0 };

	for (; *text; text++)
		if (isalnum((unsigned char)*text))
			buf_append_byte(&id, (uint8_t)tolower((unsigned char)*text));
		else if (isalnum((unsigned char)text[1]))
			buf_append_byte(&id, '_');
	return buf_steal_str(&id);
}

/* Returns the operation, borrowed. */
static json_t *add_operation(json_t *paths, const char *method, const char *path,
			     const char *summary, json_t *body, json_t *answer)
{
	_cleanup_(freep) char *key = identifier(method), *id = identifier(path);
	json_t *operation = json_pack("{ss+ ss so* s[] s{so so}}", "operationId", key, id,
				      "summary", summary, "requestBody",
				      body ? content("the request", JSON, body) : NULL,
				      "parameters", "responses", "200", answer, "default",
				      reference("Error"));

	if (!json_object_get(paths, path))
		json_object_set_new(paths, path, json_object());
	json_object_set_new(json_object_get(paths, path), key, operation);
	return operation;
}

static void add_parameter(json_t *operation, const char *in, const char *name, json_t *shape)
{
	json_array_append_new(json_object_get(operation, "parameters"),
			      json_pack("{ss ss sb so}", "name", name, "in", in, "required",
					strcmp(in, "path") == 0, "schema", shape));
}

static json_t *body_of_route(const struct route *route)
{
	json_t *properties;

	if (!route->body)
		return route->takes_any_body ? schema("object", "see operator.md") : NULL;
	properties = json_object();
	for (const struct route_field *field = route->body; field->name; field++)
		json_object_set_new(properties, field->name, schema(field->type, field->help));
	return closed_object(properties);
}

static void add_route(json_t *paths, const struct route *route)
{
	json_t *answer = content("operator.md describes the fields",
				 route->type ?: JSON, json_object());
	json_t *operation = add_operation(paths, route->method, route->path, route->summary,
					  body_of_route(route), answer);
	json_t *responses = json_object_get(operation, "responses");

	if (strchr(route->path, '{'))
		add_parameter(operation, "path", "name", schema("string", NULL));
	for (const struct route_field *field = route->query; field && field->name; field++)
		add_parameter(operation, "query", field->name, schema(field->type, field->help));
	if (route->needs_no_key)
		json_object_set_new(operation, "security", json_array());
	if (route->serve == gate_serve_feed)
		json_object_set_new(json_object_get(answer, "content"), "text/event-stream",
				    json_object());
	if (route->serve == gate_serve_change) {
		add_parameter(operation, "header", "Idempotency-Key", schema("string", NULL));
		json_object_set_new(responses, "202", reference("Begun"));
	}
	if (route->serve == gate_serve_put_vm) {
		add_parameter(operation, "header", "If-Match", schema("string", NULL));
		json_object_set_new(responses, "201", content("the VM was added",
							      JSON, json_object()));
		json_object_set_new(responses, "202", reference("Begun"));
	}
}

static json_t *texts(const char *help)
{
	return json_pack("{ss ss so}", "type", "array", "description", help, "items",
			 schema("string", NULL));
}

static json_t *args_of_command(const json_t *command)
{
	_cleanup_(buf_free) struct buf help = { 0 };
	const json_t *item;
	size_t i;

	json_array_foreach(json_object_get(command, "args"), i, item) {
		bool some = field_is(item, "count", "some");
		bool needed = some || field_is(item, "count", "one");

		buf_printf(&help, needed ? "%s%s%s" : "%s[%s%s]", i ? " " : "",
			   field_text(item, "name"),
			   some || field_is(item, "count", "many") ? "..." : "");
	}
	json_array_foreach(json_object_get(command, "keys"), i, item)
		buf_printf(&help, "\n- `%s=%s`: %s", field_text(item, "name"),
			   field_text(item, "value"), field_text(item, "help"));
	return texts(buf_str(&help));
}

static json_t *options_of_command(const json_t *command)
{
	json_auto_t *options = gate_command_options(command);
	json_t *properties = json_object(), *option;
	size_t i;

	json_array_foreach(options, i, option) {
		const char *value = field_text(option, "value");
		_cleanup_(freep) char *help =
			mem_printf("%s%s%s", value, *value ? ": " : "", field_text(option, "help"));

		json_object_set_new(properties, field_text(option, "name"),
				    *value && field_true(option, "repeats")
					    ? texts(help)
					    : schema(*value ? "string" : "boolean", help));
	}
	return closed_object(properties);
}

static void add_command(json_t *paths, const json_t *command)
{
	_cleanup_(freep) char *words = gate_command_path(command);
	_cleanup_(freep) char *path = mem_printf("/v1/commands/%s", words);
	json_t *body = json_pack("{so so so}", "args", args_of_command(command), "options",
				 options_of_command(command), "input",
				 schema("string", "the command's standard input"));
	json_t *operation = add_operation(paths, "POST", path, field_text(command, "brief"),
					  closed_object(body), reference("Command"));

	json_object_set_new(operation, "description", json_string(field_text(command, "help")));
	json_object_set_new(operation, "x-role", json_string(field_text(command, "role")));
}

static json_t *response(const char *help, json_t *properties)
{
	return content(help, JSON,
		       json_pack("{ss so}", "type", "object", "properties", properties));
}

static json_t *components(void)
{
	json_t *error = json_pack("{so so so so}", "code", schema("string", "the kind of failure"),
				  "text", schema("string", "human-readable text"), "message",
				  schema("string", "the key that identifies the message"), "args",
				  schema("object", "the values in the text"));
	json_t *begun = json_pack("{so}", "op", schema("integer", "the id of the operation"));
	json_t *command = json_pack("{so s{ss} so}", "exit", schema("integer",
								    "the command's exit status"),
				    "result", "description", "what --json prints", "said",
				    schema("string", "human-readable text"));

	return json_pack("{s{s{ss ss}} s{so so so}}", "securitySchemes", "key", "type", "http",
			 "scheme", "bearer", "responses", "Error", response("the request failed",
									    error),
			 "Begun", response("the operation is still running; the Location header "
					   "points to it", begun),
			 "Command", response("the command has finished", command));
}

void gate_serve_openapi(struct call *call)
{
	const json_t *described = gate_commands_describe(call), *command;
	json_t *paths = json_object();
	size_t i;

	for (const struct route *route = gate_routes; route->method; route++)
		if (route->serve != gate_serve_command)
			add_route(paths, route);
	json_array_foreach(json_object_get(described, "commands"), i, command)
		if (field_true(command, "remote"))
			add_command(paths, command);
	call_write(call, json_pack("{ss s{ss ss} s[{s[]}] so so}", "openapi", "3.1.0", "info",
				   "title", "clusterd", "version", field_text(described, "version"),
				   "security", "key", "paths", paths, "components", components()));
}
