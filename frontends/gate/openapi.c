/* SPDX-License-Identifier: GPL-2.0-or-later */
/* OpenAPI 3.1, made of the table of routes and of the commands of clusterctl. */
#include <ctype.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "frontends/gate/commands.h"
#include "frontends/gate/routes.h"
#include "frontends/gate/schemas.h"

#define JSON "application/json"
#define OPTION_VALUE "string|number|Scalar[]"

static json_t *closed_object(json_t *properties)
{
	return json_pack("{ss so sb}", "type", "object", "properties", properties,
			 "additionalProperties", false);
}

static json_t *content(const char *help, const char *type, json_t *shape)
{
	return json_pack("{ss s{s{so}}}", "description", help, "content", type, "schema", shape);
}

/* "run vm disk add" becomes runVmDiskAdd. The caller frees it. */
static char *identifier(const char *text)
{
	struct buf id = { 0 };

	for (const uint8_t *at = (const uint8_t *)text; *at; at++) {
		bool begins = id.len && !isalnum(at[-1]);

		if (isalnum(*at))
			buf_append_byte(&id, (uint8_t)(begins ? toupper(*at) : tolower(*at)));
	}
	return buf_steal_str(&id);
}

/* Takes the body, which may be NULL. Returns the operation, borrowed. */
static json_t *add_operation(json_t *paths, const struct route *route, json_t *body)
{
	_cleanup_(freep) char *key = identifier(route->method);
	json_t *operation = json_pack("{ss ss so* s[] s{s{ss}}}", "operationId", route->id,
				      "summary", route->summary, "requestBody", body, "parameters",
				      "responses", "default", "$ref",
				      "#/components/responses/Error");

	if (!json_object_get(paths, route->path))
		json_object_set_new(paths, route->path, json_object());
	json_object_set_new(json_object_get(paths, route->path), key, operation);
	return operation;
}

static void add_parameters(json_t *operation, const char *in, const struct route_field *field)
{
	for (; field && field->name; field++)
		json_array_append_new(json_object_get(operation, "parameters"),
			json_pack("{ss ss ss sb so}", "name", field->name, "in", in, "description",
				  field->help, "required",
				  field->required || strcmp(in, "path") == 0, "schema",
				  gate_type_schema(field->type, NULL)));
}

static void add_condition(json_t *operation, const char *name, const char *help)
{
	add_parameters(operation, "header", FIELDS({ name, "string", help }));
}

static void add_header(json_t *response, const char *name, const char *type, const char *help)
{
	if (!json_object_get(response, "headers"))
		json_object_set_new(response, "headers", json_object());
	json_object_set_new(json_object_get(response, "headers"), name,
			    json_pack("{ss so}", "description", help, "schema",
				      gate_type_schema(type, NULL)));
}

/* Returns the response, borrowed. */
static json_t *add_response(json_t *operation, const struct route *route, const char *status,
			    const char *help)
{
	json_t *response =
		content(help, route->type ?: JSON, gate_type_schema(route->answer, NULL));

	if (*gate_field_type(route->query, "offset")) {
		add_header(response, "X-Total-Count", "integer", "how many records match");
		add_header(response, "Link", "string", "the next page, if there is one");
	}
	if (route->serve == gate_serve_vm || route->serve == gate_serve_spec ||
	    route->serve == gate_serve_put_spec)
		add_header(response, "ETag", "string", "the value for If-Match");
	if (route->serve == gate_serve_points)
		add_header(response, "X-Incomplete", "boolean", "a backup store cannot be read");
	if (route->serve == gate_serve_feed)
		json_object_set_new(json_object_get(response, "content"), "text/event-stream",
				    json_object());
	json_object_set_new(json_object_get(operation, "responses"), status, response);
	return response;
}

static json_t *body_of_route(const struct route *route)
{
	bool is_required = true;
	json_t *body, *shape;

	if (route->serve == gate_serve_upload) {
		body = content("the file", "application/octet-stream",
			       json_pack("{ss ss}", "type", "string", "format", "binary"));
	} else if (route->takes_any_body) {
		body = content("the request", JSON, gate_type_schema("any{}", "see operator.md"));
	} else if (route->body) {
		shape = gate_fields_schema(route->body);
		json_object_set_new(shape, "additionalProperties", json_false());
		is_required = json_array_size(json_object_get(shape, "required")) > 0;
		body = content("the request", JSON, shape);
	} else {
		return NULL;
	}
	json_object_set_new(body, "required", json_boolean(is_required));
	return body;
}

/* Returns the operation, borrowed. */
static json_t *add_route(json_t *paths, const struct route *route, json_t *body)
{
	json_t *operation = add_operation(paths, route, body);

	add_parameters(operation, "path", route->params);
	add_parameters(operation, "query", route->query);
	if (route->needs_no_key)
		json_object_set_new(operation, "security", json_array());
	if (!route->created_by || *gate_field_type(route->query, "plan"))
		add_response(operation, route, "200", route->created_by ? "the plan" : "success");
	if (route->created_by)
		add_header(add_response(operation, route, "201", "it was created"), "Location",
			   "string", "the path of what was created");
	if (*gate_field_type(route->query, "wait"))
		add_header(add_response(operation, route, "202", "the operation is still running"),
			   "Location", "string", "the path of the operation");
	if (route->serve == gate_serve_change || route->serve == gate_serve_delete_vm ||
	    route->serve == gate_serve_put_setting)
		add_condition(operation, "Idempotency-Key", "carry the request out only once");
	if (route->serve == gate_serve_put_vm || route->serve == gate_serve_put_spec) {
		add_condition(operation, "If-Match", "change the VM only if it has this ETag");
		add_response(operation, route, "201", "the VM was added");
	}
	if (route->serve == gate_serve_delete_vm)
		add_condition(operation, "If-Match", "remove the VM only if it has this ETag");
	if (route->serve == gate_serve_put_spec)
		add_condition(operation, "If-None-Match", "*: fail if the VM exists");
	if (*gate_field_type(route->query, "after"))
		add_condition(operation, "Last-Event-ID", "the id of the last known event");
	return operation;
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
	return gate_type_schema("Value[]", buf_str(&help));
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
				    gate_type_schema(*value ? OPTION_VALUE : "boolean", help));
	}
	return closed_object(properties);
}

static void add_command(json_t *paths, const json_t *command)
{
	_cleanup_(freep) char *words = gate_command_path(command);
	_cleanup_(freep) char *path = mem_printf("/v1/commands/%s", words);
	_cleanup_(freep) char *phrase = mem_printf("run %s", words), *id = identifier(phrase);
	const struct route route = { "POST", path, id, gate_serve_command,
				     field_text(command, "brief"), "CommandResult" };
	json_t *body = json_pack("{so so so}", "args", args_of_command(command), "options",
				 options_of_command(command), "input",
				 gate_type_schema("string", "the command's standard input"));
	json_t *operation =
		add_route(paths, &route, content("the request", JSON, closed_object(body)));

	json_object_set_new(operation, "description", json_string(field_text(command, "help")));
	json_object_set_new(operation, "x-role", json_string(field_text(command, "role")));
}

static json_t *components(void)
{
	json_t *error = content("the request failed", JSON, gate_type_schema("Failure", NULL));

	return json_pack("{s{s{ss ss}} s{so} so}", "securitySchemes", "key", "type", "http",
			 "scheme", "bearer", "responses", "Error", error, "schemas",
			 gate_schemas());
}

void gate_serve_openapi(struct call *call)
{
	const json_t *described = gate_commands_describe(call), *command;
	json_t *paths = json_object();
	size_t i;

	for (const struct route *route = gate_routes; route->method; route++)
		if (route->serve != gate_serve_command)
			add_route(paths, route, body_of_route(route));
	json_array_foreach(json_object_get(described, "commands"), i, command)
		if (field_true(command, "remote"))
			add_command(paths, command);
	call_write(call, json_pack("{ss s{ss ss} s[{s[]}] so so}", "openapi", "3.1.0", "info",
				   "title", "clusterd", "version", field_text(described, "version"),
				   "security", "key", "paths", paths, "components", components()));
}
