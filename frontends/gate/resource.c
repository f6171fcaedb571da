/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/resource.h"

#include <errno.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "frontends/gate/change.h"
#include "frontends/gate/daemon.h"
#include "frontends/gate/routes.h"

static void add_members(struct call *call, struct resource_line *line,
			const struct route_field *field, json_t *object)
{
	const char *key;
	json_t *value;

	json_object_foreach(object, key, value) {
		_cleanup_(freep) char *text = gate_text_of(value);

		if (!*key || strpbrk(key, "=\r\n") || strpbrk(text, "\r\n"))
			call_fail(call, "bad-request", "'%s' must not contain a line break, an "
				  "empty key, or a key with '='", field->name);
		else if (field->use == AS_SECRETS)
			buf_printf(&line->input, "%s=%s\n", key, text);
		else if (field->use == AS_PAIRS)
			json_array_append_new(line->words, json_sprintf("%s=%s", key, text));
		else
			json_array_append_new(line->options,
					      json_sprintf("--%s=%s%s%s", field->target, key,
							   *text ? "=" : "", text));
	}
}

static void add_option(struct call *call, struct resource_line *line,
		       const struct route_field *field, const json_t *value)
{
	const char *option = field->target ?: field->name;
	const char *form = field->use == AS_SECONDS ? "TIME" : "";
	_cleanup_(freep) char *text = gate_text_with_unit(value, form);

	if (!text)
		call_fail(call, "bad-request", "an item of '%s' must not contain a comma",
			  field->name);
	else if (json_is_true(value))
		json_array_append_new(line->options, json_sprintf("--%s", option));
	else if (!json_is_false(value))
		json_array_append_new(line->options, json_sprintf("--%s=%s", option, text));
}

static void add_field(struct call *call, struct resource_line *line,
		      const struct route_field *field, json_t *value)
{
	const json_t *item;
	size_t i;

	switch (field->use) {
	case AS_WORD:
		if (json_is_array(value))
			json_array_extend(line->words, value);
		else
			json_array_append(line->words, value);
		break;
	case AS_OPTION:
	case AS_SECONDS:
	case AS_PAIRS:
	case AS_SECRETS:
		if (json_is_object(value))
			add_members(call, line, field, value);
		else
			add_option(call, line, field, value);
		break;
	case AS_REPEATED:
		json_array_foreach(value, i, item)
			add_option(call, line, field, item);
		break;
	case AS_NEGATION:
		add_option(call, line, field, json_boolean(json_is_false(value)));
		break;
	case AS_PRESENCE:
		add_option(call, line, field, json_true());
		break;
	case AS_OWN:
	case AS_KEY:
	case AS_FILTER:
		break;
	}
}

static void add_fields(struct call *call, struct resource_line *line,
		       const struct route_field *field, const json_t *given)
{
	for (; field && field->name; field++)
		if (json_object_get(given, field->name))
			add_field(call, line, field, json_object_get(given, field->name));
}

/* A client that sends one of these headers relies on it, so it must not be ignored. */
static void check_promises(struct call *call)
{
	if (call_header(call, "idempotency-key"))
		call_fail(call, "bad-request", "this request does not accept an Idempotency-Key, "
			  "because it may have several steps");
	if (call_header(call, "if-none-match") && call->route->serve != gate_serve_put_spec)
		call_fail(call, "bad-request",
			  "If-None-Match is supported only for a PUT of a VM's spec");
}

/* clusterctl takes a name with one of these characters for a selection of VMs, even after "--". */
static void check_vm_name(struct call *call)
{
	if (strstr(call->route->path, "/vms/{name}") && strpbrk(call->name, "=,*?["))
		call_fail(call, "no-such", "there is no VM '%s', and a path cannot select several "
			  "VMs: use the exact name of one", call->name);
}

int gate_line_make(struct call *call, struct resource_line *line)
{
	const struct route *route = call->route;
	_cleanup_(freep) char *command = mem_strdup(route->command);

	*line = (struct resource_line){ json_array(), json_array() };
	check_vm_name(call);
	if (strcmp(route->method, "GET") != 0)
		check_promises(call);
	for (char *rest = command; rest;)
		json_array_append_new(line->options, json_string(strsep(&rest, " ")));
	add_fields(call, line, route->params, call->params);
	add_fields(call, line, route->query, call->query);
	add_fields(call, line, route->body, call->body);
	if (line->input.len)
		json_array_append_new(line->options, json_string("--secret-stdin"));
	return call->error ? -EINVAL : 0;
}

void gate_line_free(struct resource_line *line)
{
	json_decref(line->options);
	json_decref(line->words);
	buf_free(&line->input);
}

json_t *gate_line_args(const struct resource_line *line)
{
	json_t *args = json_copy(line->options);

	json_array_append_new(args, json_string("--"));
	json_array_extend(args, line->words);
	return args;
}

json_t *gate_resource_result(struct call *call, json_int_t exit, json_t *printed, const char *said)
{
	json_t *error = json_object_get(printed, "error");

	if (exit && json_is_object(error))
		call_fail_with(call, error);
	else if (exit)
		call_fail(call, "failed", "%s", said);
	else if (!json_is_object(printed) && !json_is_array(printed))
		call_fail(call, "unknown-outcome", "clusterctl returned no result: %s", said);
	/* Only this text names the files that a change keeps, or that a plan would delete. */
	if (*said && json_is_object(printed) && gate_route_says(call->route))
		json_object_set_new(printed, "said", json_string(said));
	return call->error ? NULL : json_incref(printed);
}

json_t *gate_line_ask(struct call *call, const struct resource_line *line)
{
	return gate_ask_relay(call, json_pack("{ss so ss}", "do", "run", "args",
					      gate_line_args(line), "input",
					      buf_str(&line->input)));
}

json_t *gate_line_result(struct call *call, const json_t *answer)
{
	return gate_resource_result(call, field_number(answer, "exit"),
				    json_object_get(answer, "result"), field_text(answer, "said"));
}

json_t *gate_line_run(struct call *call, const struct resource_line *line)
{
	json_auto_t *answer = gate_line_ask(call, line);

	return gate_line_result(call, answer);
}

json_t *gate_resource_run(struct call *call)
{
	_cleanup_(gate_line_free) struct resource_line line = { 0 };

	return gate_line_make(call, &line) < 0 ? NULL : gate_line_run(call, &line);
}

void gate_resource_answer(struct call *call, json_t *result)
{
	const char *field = call->route->created_by;
	_cleanup_(buf_free) struct buf url = { 0 };

	if (field && !call->error && !call->plan && !call->status) {
		const json_t *source = json_object_get(call->body, field) ? call->body : result;

		call->status = 201;
		call_append_encoded(&url, call->route->created_in ?: call->path);
		buf_append_byte(&url, '/');
		call_append_encoded(&url, field_text(source, field));
		if (*field_text(source, field))
			call_set_header(call, "Location", json_string(buf_str(&url)));
	}
	call_write(call, result);
}

/* With ?wait the command only starts its operation, and the gate waits. */
static json_t *run_and_wait(struct call *call)
{
	json_t *result = gate_resource_run(call);

	if (!field_number(result, "op") || !json_object_get(call->query, "wait"))
		return result;
	/* The change is made, so a failure to watch it must not look like a refusal. */
	if (call->wait_s && gate_move_to(call, gate_slow_place(call)) < 0) {
		json_decref(steal_ptr(call->error));
		call->wait_s = 0;
	}
	gate_change_follow(call, result);
	return result;
}

void gate_serve_run(struct call *call)
{
	gate_resource_answer(call, run_and_wait(call));
}

void gate_serve_backup(struct call *call)
{
	json_t *result = run_and_wait(call), *operation = json_object_get(result, "operation");
	const char *slash = strrchr(field_text(json_object_get(operation, "args"), "point"), '/');

	if (slash)
		json_object_set_new(result, "point", json_string(slash + 1));
	gate_resource_answer(call, result);
}
