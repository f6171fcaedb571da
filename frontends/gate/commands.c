/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/commands.h"

#include <stdatomic.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "frontends/gate/daemon.h"
#include "frontends/gate/routes.h"

/* It is the same for every key, and an upgrade restarts the gate. */
const json_t *gate_commands_describe(struct call *call)
{
	static _Atomic(json_t *) kept;
	json_t *fresh, *none = NULL;

	if (kept)
		return kept;
	fresh = gate_ask_relay(call, json_pack("{ss}", "do", "describe"));
	if (!fresh)
		return NULL;
	if (!atomic_compare_exchange_strong(&kept, &none, fresh))
		json_decref(fresh);
	return kept;
}

static const json_t *find_with(const json_t *list, const char *field, const char *text)
{
	const json_t *item;
	size_t i;

	json_array_foreach(list, i, item)
		if (field_is(item, field, text))
			return item;
	return NULL;
}

const json_t *gate_command_key(const json_t *described, const char *words, const char *key)
{
	const json_t *command = find_with(json_object_get(described, "commands"), "words", words);

	return find_with(json_object_get(command, "keys"), "name", key);
}

char *gate_command_path(const json_t *command)
{
	char *path = mem_strdup(field_text(command, "words"));

	for (char *at = path; (at = strchr(at, ' '));)
		*at = '/';
	return path;
}

json_t *gate_command_options(const json_t *command)
{
	json_t *options = json_array(), *option;
	size_t i;

	/* An answer is one document, and no terminal can be asked. */
	json_array_foreach(json_object_get(command, "options"), i, option)
		if (!field_is(option, "name", "follow") && !field_is(option, "name", "ask-secret"))
			json_array_append_new(options, json_deep_copy(option));
	if (field_true(command, "changes")) {
		json_array_append_new(options, json_pack("{ss ss}", "name", "no-wait", "help",
							 "do not wait for the operation"));
		json_array_append_new(options, json_pack("{ss ss ss}", "name", "timeout", "value",
							 "TIME", "help",
							 "the maximum time to wait"));
	}
	return options;
}

static bool add_value(json_t *line, const json_t *option, const json_t *value)
{
	_cleanup_(freep) char *text = gate_text_with_unit(value, field_text(option, "value"));

	/* A client that sends a boolean takes the option for a flag. */
	if (!text || json_is_boolean(value))
		return false;
	json_array_append_new(line, json_sprintf("--%s=%s", field_text(option, "name"), text));
	return true;
}

static bool add_option(json_t *line, const json_t *option, const json_t *value)
{
	const char *name = field_text(option, "name");
	const json_t *item;
	size_t i;

	if (!*field_text(option, "value")) {
		if (json_is_true(value))
			json_array_append_new(line, json_sprintf("--%s", name));
		return json_is_boolean(value);
	}
	if (!field_true(option, "repeats") || !json_is_array(value))
		return add_value(line, option, value);
	json_array_foreach(value, i, item)
		if (!add_value(line, option, item))
			return false;
	return true;
}

static void add_options(struct call *call, const json_t *command, json_t *line)
{
	json_auto_t *known = gate_command_options(command), *given = json_object();
	json_t *option;
	size_t i;

	json_object_update(given, json_object_get(call->body, "options"));
	if (call->plan)
		json_object_set_new(given, "plan", json_true());
	json_array_foreach(known, i, option) {
		const char *name = field_text(option, "name");
		const json_t *value = json_object_get(given, name);

		if (value && !add_option(line, option, value))
			call_fail(call, "bad-request", "the option '%s' requires %s", name,
				  *field_text(option, "value") ? "a string, a number or a list"
							       : "true or false");
		json_object_del(given, name);
	}
	if (json_object_size(given))
		call_fail(call, "bad-request", "this command has no option '%s'",
			  json_object_iter_key(json_object_iter(given)));
}

json_t *gate_command_line(struct call *call, const json_t *command)
{
	_cleanup_(freep) char *words = mem_strdup(field_text(command, "words"));
	json_auto_t *line = json_array();
	json_t *arg;
	size_t i;

	for (char *rest = words; rest;)
		json_array_append_new(line, json_string(strsep(&rest, " ")));
	add_options(call, command, line);
	json_array_append_new(line, json_string("--"));
	json_array_foreach(json_object_get(call->body, "args"), i, arg) {
		_cleanup_(freep) char *text = gate_text_of(arg);

		if (!text)
			call_fail(call, "bad-request",
				  "'args' must be an array of strings, numbers, booleans or lists");
		json_array_append_new(line, json_string(text));
	}
	return call->error ? NULL : steal_ptr(line);
}

static void run_command(struct call *call, const json_t *command)
{
	json_t *line = gate_command_line(call, command), *answer, *result, *error;

	if (!line)
		return;
	answer = gate_ask_relay(call, json_pack("{ss so sO*}", "do", "run", "args", line, "input",
						json_object_get(call->body, "input")));
	result = json_object_get(answer, "result");
	error = json_object_get(result, "error");
	/* A report such as status has a result also when its exit status warns. */
	if (field_number(answer, "exit") && json_is_object(error))
		call_fail_with(call, error);
	else if (field_number(answer, "exit") &&
		 (field_true(command, "changes") || json_is_null(result)))
		call_fail(call, "failed", "%s", field_text(answer, "said"));
	call_write(call, answer);
}

void gate_serve_command(struct call *call)
{
	const json_t *commands = json_object_get(gate_commands_describe(call), "commands");
	const json_t *command;
	size_t i;

	if (call_header(call, "idempotency-key"))
		call_fail(call, "bad-request",
			  "commands do not accept an Idempotency-Key, because they may have "
			  "several steps");
	json_array_foreach(commands, i, command) {
		_cleanup_(freep) char *path = gate_command_path(command);

		if (field_true(command, "remote") && strcmp(path, call->name) == 0) {
			run_command(call, command);
			return;
		}
	}
	call_fail(call, "no-such", "there is no such command here: see /v1/openapi.json");
}
