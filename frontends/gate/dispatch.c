/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks a request against the table of routes, and hands it to its function. */
#include <errno.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "frontends/gate/daemon.h"
#include "frontends/gate/routes.h"

static bool path_matches(const char *pattern, const char *path, char **ret_name)
{
	size_t before = strcspn(pattern, "{"), len;

	if (!pattern[before])
		return strcmp(pattern, path) == 0;
	if (strncmp(pattern, path, before) != 0)
		return false;
	path += before;
	len = strstr(pattern, "{words}") ? strlen(path) : strcspn(path, "/");
	if (len == 0 || strcmp(path + len, strchr(pattern, '}') + 1) != 0)
		return false;
	*ret_name = mem_strndup(path, len);
	return true;
}

int gate_route_find(struct call *call)
{
	_cleanup_(buf_free) struct buf allowed = { 0 };
	json_auto_t *as_text = json_string(call->path);
	/* The library leaves the body out. */
	const char *method = strcmp(call->method, "HEAD") == 0 ? "GET" : call->method;

	if (!as_text)
		return call_fail(call, "bad-request", "the path is not valid UTF-8");
	for (const struct route *route = gate_routes; route->method; route++) {
		_cleanup_(freep) char *name = NULL;

		if (!path_matches(route->path, call->path, &name))
			continue;
		if (strcmp(route->method, method) == 0) {
			call->route = route;
			call->type = route->type;
			call->name = steal_ptr(name);
			return 0;
		}
		buf_printf(&allowed, "%s%s, ", route->method,
			   strcmp(route->method, "GET") == 0 ? ", HEAD" : "");
	}
	if (!allowed.len)
		return call_fail(call, "no-such", "there is no such path: see /v1/openapi.json");
	buf_append_str(&allowed, "OPTIONS");
	call_set_header(call, "Allow", json_string(buf_str(&allowed)));
	if (strcmp(method, "OPTIONS") == 0) {
		call->status = 204;
		return -EALREADY;
	}
	call->status = 405;
	return call_fail(call, "bad-request", "this path accepts only %s", buf_str(&allowed));
}

static const char *type_of_field(const struct route_field *fields, const char *name)
{
	for (; fields && fields->name; fields++)
		if (strcmp(fields->name, name) == 0)
			return fields->type;
	return "";
}

static int check_fields(struct call *call, const char *where, json_t *object,
			const struct route_field *fields)
{
	static const char *const types[] = {
		[JSON_OBJECT] = "object",   [JSON_ARRAY] = "array", [JSON_STRING] = "string",
		[JSON_INTEGER] = "integer", [JSON_REAL] = "number", [JSON_TRUE] = "boolean",
		[JSON_FALSE] = "boolean",   [JSON_NULL] = "null",
	};
	const char *name;
	json_t *value;

	json_object_foreach(object, name, value) {
		const char *type = type_of_field(fields, name);

		if (!*type)
			return call_fail(call, "bad-request",
					 "the %s must not contain '%s'", where, name);
		if (strcmp(type, types[json_typeof(value)]) != 0)
			return call_fail(call, "bad-request", "'%s' must be of type %s", name,
					 type);
	}
	return 0;
}

static json_t *typed(const char *type, const char *text)
{
	bool yes = strcmp(text, "1") == 0 || strcmp(text, "true") == 0;
	bool no = strcmp(text, "0") == 0 || strcmp(text, "false") == 0;
	uint64_t number;

	if (strcmp(type, "boolean") == 0 && (yes || no))
		return json_boolean(yes);
	if (strcmp(type, "integer") == 0 && text_parse_uint(text, 0, INT64_MAX, &number) == 0)
		return json_integer((json_int_t)number);
	return json_string(text);
}

int gate_route_read(struct call *call)
{
	const struct route *route = call->route;
	const char *name;
	json_t *value;

	json_object_foreach(call->query, name, value)
		json_object_set_new(call->query, name, typed(type_of_field(route->query, name),
							     json_string_value(value)));
	if (check_fields(call, "query", call->query, route->query) < 0)
		return -EINVAL;
	call->plan = field_true(call->query, "plan");
	call->wait_s = (uint64_t)field_number(call->query, "wait");
	if (call->wait_s > GATE_WAIT_MAX_S)
		return call_fail(call, "bad-request", "'wait' must be at most %d", GATE_WAIT_MAX_S);
	/* A condition that is ignored would let through the change that it is to prevent. */
	if (call_header(call, "if-match") && route->serve != gate_serve_put_vm)
		return call_fail(call, "bad-request",
				 "If-Match is supported only for a PUT of a VM");
	call->body = call->input.len ? json_loadb(buf_str(&call->input), call->input.len,
						  JSON_REJECT_DUPLICATES, NULL)
				     : json_object();
	if (route->takes_any_body)
		return 0;
	if (!json_is_object(call->body))
		return call_fail(call, "bad-request", "the body must be a single JSON object");
	return check_fields(call, "body", call->body, route->body);
}

void gate_serve(struct call *call)
{
	if (!call->error && gate_route_find(call) == 0) {
		/* A stranger's body never reaches the parser. */
		if (call->route->needs_no_key ||
		    (gate_login(call) == 0 && gate_route_read(call) == 0))
			call->route->serve(call);
	}
	call_finish(call);
}
