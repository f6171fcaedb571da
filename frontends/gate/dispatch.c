/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks a request against the table of routes, and hands it to its function. */
#include <errno.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "frontends/gate/daemon.h"
#include "frontends/gate/routes.h"

/* The variables of the pattern as a new object; NULL if the path does not match. */
static json_t *match_path(const char *pattern, const char *path)
{
	static const char *const with_slashes[] = { "{words}", "{id}", "{label}", NULL };
	json_auto_t *params = json_object();

	for (;;) {
		size_t before = strcspn(pattern, "{"), len, name_len;

		if (strncmp(pattern, path, before) != 0)
			return NULL;
		pattern += before;
		path += before;
		if (!*pattern)
			return *path ? NULL : steal_ptr(params);
		len = strcspn(path, text_begins_with_any(pattern, with_slashes) ? "" : "/");
		if (len == 0)
			return NULL;
		name_len = strcspn(++pattern, "}");
		json_object_setn_new(params, pattern, name_len, json_stringn(path, len));
		pattern += name_len + 1;
		path += len;
	}
}

bool gate_route_is_upload(const struct call *call)
{
	const struct route *route = gate_routes;
	json_auto_t *params = NULL;

	while (route->serve != gate_serve_upload)
		route++;
	params = match_path(route->path, call->path);
	return params && strcmp(route->method, call->method) == 0;
}

bool gate_route_says(const struct route *route)
{
	return route->command && strcmp(route->method, "GET") != 0;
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
		json_auto_t *params = match_path(route->path, call->path);

		if (!params)
			continue;
		if (strcmp(route->method, method) == 0) {
			call->route = route;
			call->type = route->type;
			call->name =
				json_string_value(json_object_iter_value(json_object_iter(params)));
			call->params = steal_ptr(params);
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
		json_object_set_new(call->query, name, typed(gate_field_type(route->query, name),
							     json_string_value(value)));
	if (gate_fields_check(call, "query", call->query, route->query) < 0)
		return -EINVAL;
	call->plan = field_true(call->query, "plan");
	call->wait_s = (uint64_t)field_number(call->query, "wait");
	if (call->wait_s > GATE_WAIT_MAX_S)
		return call_fail(call, "bad-request", "'wait' must be at most %d", GATE_WAIT_MAX_S);
	/* A condition that is ignored would let through the change that it is to prevent. */
	if (call_header(call, "if-match") && route->serve != gate_serve_put_vm &&
	    route->serve != gate_serve_put_spec && route->serve != gate_serve_delete_vm)
		return call_fail(call, "bad-request",
				 "If-Match is supported only for a PUT or a DELETE of a VM");
	call->body = call->input.len ? json_loadb(buf_str(&call->input), call->input.len,
						  JSON_REJECT_DUPLICATES, NULL)
				     : json_object();
	if (route->takes_any_body)
		return 0;
	if (!json_is_object(call->body))
		return call_fail(call, "bad-request", "the body must be a single JSON object");
	return gate_fields_check(call, "body", call->body, route->body);
}

void gate_serve(struct call *call)
{
	if (!call->error && gate_route_find(call) == 0) {
		/* A stranger's body never reaches the parser. */
		if (call->route->needs_no_key ||
		    (gate_login(call) == 0 && gate_route_read(call) == 0))
			call->route->serve(call);
	}
	if (!call->upload)
		call_finish(call);
}
