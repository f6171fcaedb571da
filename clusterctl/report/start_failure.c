/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/report/start_failure.h"

#include "api/json_field.h"
#include "api/json_message.h"
#include "base/mem.h"
#include "clusterctl/report/fence_hints.h"
#include "clusterctl/report/show.h"
#include "messages/released.h"

#include <string.h>

/* The newest events that are read; a start that has just failed is among them. */
enum { EVENTS_LOOKED_AT = 500 };

bool start_failure_is_failed(const json_t *operation)
{
	return field_is(operation, "kind", "start") && field_is(operation, "outcome", "failed") &&
	       *field_text(operation, "vm_name");
}

/* A text that begins with a listed one replaces it: the operation's own words may say more. */
static void add_once(json_t *causes, const char *node, const char *text)
{
	json_t *cause = json_pack("{s:s,s:s}", "node", node, "text", text);

	for (size_t i = 0; i < json_array_size(causes); i++) {
		const char *listed = field_text(json_array_get(causes, i), "text");

		if (strncmp(listed, text, strlen(listed)) != 0)
			continue;
		json_array_set_new(causes, i, cause);
		return;
	}
	json_array_append_new(causes, cause);
}

static void add_event(json_t *causes, const json_t *event)
{
	_cleanup_(freep) char *node = field_message_arg(event, "text", "node");
	_cleanup_(freep) char *why = field_message_arg(event, "text", "why");
	_cleanup_(freep) char *text = mem_printf("%s: %s", node, why);

	add_once(causes, node, text);
}

static void add_operation(json_t *causes, const json_t *operation)
{
	const char *key = field_message(operation, "text"), *text = field_text(operation, "text");
	_cleanup_(freep) char *node = NULL;

	if (strcmp(key, "vm.at-node") == 0 || strcmp(key, "vm.disks-changed") == 0)
		node = field_message_arg(operation, "text", "node");
	else if (!*key)
		node = mem_printf("%.*s", (int)released_node_length(text), text);
	if (*text)
		add_once(causes, node ? node : "", text);
}

json_t *start_failure_causes(struct ctl *ctl, const json_t *operation)
{
	json_t *causes = json_array(), *events = NULL;
	struct ctl_error error = { 0 };
	const json_t *event;
	size_t i;

	if (!ctl_ask_list(ctl, json_pack("{s:s,s:i}", "do", "events", "limit", EVENTS_LOOKED_AT),
			  &events, &error))
		ctl_error_free(&error);
	json_array_foreach(events, i, event)
		if (field_number(event, "op") == field_number(operation, "id") &&
		    strcmp(field_message(event, "text"), "vm.not-started") == 0)
			add_event(causes, event);
	json_decref(events);
	add_operation(causes, operation);
	return causes;
}

json_t *start_failure_texts(const json_t *causes)
{
	json_t *texts = json_array();
	const json_t *cause;
	size_t i;

	json_array_foreach(causes, i, cause)
		json_array_append(texts, json_object_get(cause, "text"));
	return texts;
}

/* The VM as it is now; NULL if the query fails. */
static json_t *failure_fetch_vm(struct ctl *ctl, const char *name)
{
	struct ctl_error error = { 0 };
	json_t *vm = NULL;

	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "vm", "name", name), &vm, &error))
		ctl_error_free(&error);
	return vm;
}

static void report_next_step(const char *name, const json_t *vm, bool is_new)
{
	_cleanup_(freep) char *retry = show_vm_retry(vm, name);

	if (retry)
		ctl_say("The cluster keeps trying: %s.", retry);
	else if (field_is(vm, "state", "failed"))
		ctl_say("The start is not retried automatically: fix the cause, then run "
			"clusterctl vm start %s", name);
	else
		ctl_say("The VM will be started as soon as possible.");
	if (field_is(vm, "state", "failed") && *field_text(vm, "image"))
		ctl_say("To discard the VM's saved memory and boot it from its disks: clusterctl "
			"vm start %s --cold", name);
	if (is_new)
		ctl_say("To check the VM: clusterctl vm show %s. To remove it: clusterctl vm stop "
			"%s, then clusterctl vm remove %s", name, name, name);
	else
		ctl_say("To check the VM: clusterctl vm show %s", name);
}

/* "n1, n2: no disk": what several nodes say alike is one line. */
static json_t *join_alike(const json_t *causes)
{
	json_t *nodes_of = json_object(), *nodes;
	const json_t *cause;
	json_t *lines = json_array();
	const char *said;
	size_t i;

	json_array_foreach(causes, i, cause) {
		_cleanup_(freep) char *brief = show_brief(field_text(cause, "text"));
		const char *node = field_text(cause, "node");
		size_t prefix = strlen(node) + strlen(": ");
		bool has_node = *node && prefix <= strlen(brief);
		const char *why = has_node ? brief + prefix : brief;

		nodes = json_object_get(nodes_of, why);
		if (!nodes) {
			nodes = json_array();
			json_object_set_new(nodes_of, why, nodes);
		}
		if (has_node)
			json_array_append_new(nodes, json_string(node));
	}
	json_object_foreach(nodes_of, said, nodes) {
		_cleanup_(freep) char *names = show_texts(nodes);

		json_array_append_new(lines, json_sprintf("%s%s%s", names, *names ? ": " : "",
							  said));
	}
	json_decref(nodes_of);
	return lines;
}

void start_failure_say(struct ctl *ctl, const json_t *operation, const json_t *causes, bool is_new)
{
	const char *name = field_text(operation, "vm_name");
	json_t *vm = failure_fetch_vm(ctl, name);
	json_t *lines = join_alike(causes);
	const json_t *line;
	size_t i;

	ctl_say("%s: %s %s (operation %" JSON_INTEGER_FORMAT ")%s", ctl_cli.program, name,
		is_new ? "was added to the cluster, but its first start failed" : "was not started",
		field_number(operation, "id"), json_array_size(causes) ? ":" : "");
	json_array_foreach(lines, i, line) {
		const char *advice = fence_hints_on_starting(json_string_value(line));

		ctl_say("  %s", json_string_value(line));
		if (advice)
			ctl_say("  %s", advice);
	}
	if (vm)
		report_next_step(name, vm, is_new);
	json_decref(lines);
	json_decref(vm);
}
