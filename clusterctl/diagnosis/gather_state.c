/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/diagnosis/gather.h"

#include "api/json_field.h"
#include "base/mem.h"
#include "base/secret_name.h"
#include "base/secret_text.h"
#include "clusterctl/cli/subprocess.h"
#include "domain/redact.h"

enum { EVENTS_MAX = 10000, STATE_BYTES_MAX = 64 << 20 };

/* An object of the daemon's answers, or else a list. */
static const struct part {
	const char *verb;
	bool is_object;
	bool asks_nodes;	/* it needs a quorum, and has a gap for each silent node */
} parts[] = {
	{ "status", true }, { "nodes" }, { "events" }, { "incidents" }, { "problems" },
	{ "operations" }, { "vms" }, { "volumes" }, { "fences" }, { "settings" }, { "cpu" },
	{ "peers" }, { "channels" }, { "maintenance", true }, { "validation", true },
	{ "hosts", .asks_nodes = true }, { "links", .asks_nodes = true },
	{ "devices", .asks_nodes = true },
};

struct state_run {
	struct gathering *gathering;
	size_t bytes;
	bool is_daemon_gone;
};

/* Notes and the commands of a maintenance are free text. "key" names problems and parameters. */
static bool is_withheld(const char *name)
{
	static const char *const names[] = { "notes", "run", "before", "after", "xml" };

	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (strcmp(name, names[i]) == 0)
			return true;
	return strcmp(name, "key") != 0 && secret_name(name, strlen(name));
}

static void remove_secrets(json_t *json)
{
	_cleanup_(buf_free) struct buf clean = { 0 };
	const char *name;
	json_t *value;
	size_t i;

	if (json_is_string(json)) {
		secret_text_remove_value(json_string_value(json), &clean);
		if (json_string_set(json, buf_str(&clean)) < 0)
			json_string_set(json, SECRET_TEXT_MARK);
	}
	json_array_foreach(json, i, value)
		remove_secrets(value);
	json_object_foreach(json, name, value) {
		/* An event about a setting has its name and its value side by side. */
		bool is_note = strcmp(name, "value") == 0 && field_is(json, "key", "notes");

		if (json_string_length(value) && (is_note || is_withheld(name)))
			json_string_set(value, SECRET_TEXT_MARK);
		remove_secrets(value);
	}
}

static bool add_file(struct state_run *run, const char *name, const char *text)
{
	size_t len = strlen(text);

	if (run->bytes + len > STATE_BYTES_MAX) {
		gather_note_missing(run->gathering, name,
				    "the collected cluster state has reached its size limit");
		return false;
	}
	run->bytes += len;
	archive_add(run->gathering->archive, name, text, len);
	return true;
}

/* Frees the error. A daemon that hangs would take its time for each further question. */
static void note_error(struct state_run *run, const char *name, struct ctl_error *error)
{
	run->is_daemon_gone = !error->json;
	gather_note_missing(run->gathering, name, error->text);
	ctl_error_free(error);
}

static json_t *events_in_window(struct gathering *gathering, json_t *events, const char *name)
{
	const struct window *window = &gathering->window;
	json_t *kept = json_array(), *event;
	size_t i;

	json_array_foreach(events, i, event) {
		uint64_t at_ms = (uint64_t)field_number(event, "time_ms");

		if (i == 0 && at_ms > window->since_ms && json_array_size(events) == EVENTS_MAX)
			json_array_append_new(gathering->truncated, json_string(name));
		if (at_ms >= window->since_ms && at_ms <= window->until_ms)
			json_array_append(kept, event);
	}
	json_decref(events);
	return kept;
}

static void note_silent_nodes(struct gathering *gathering, const json_t *answers, const char *name)
{
	const json_t *answer;
	size_t i;

	json_array_foreach(answers, i, answer) {
		_cleanup_(freep) char *why = NULL;

		if (field_true(answer, "answered"))
			continue;
		why = mem_printf("%s did not answer", field_text(answer, "node_name"));
		gather_note_missing(gathering, name, why);
	}
}

/* NULL: it is missing. */
static json_t *gather_part(struct state_run *run, const struct part *part)
{
	_cleanup_(freep) char *name = mem_printf("state/%s.json", part->verb), *text = NULL;
	struct gathering *gathering = run->gathering;
	bool is_events = strcmp(part->verb, "events") == 0;
	json_t *request = ctl_request(part->verb), *data = NULL;
	json_auto_t *records = NULL;
	struct ctl_error error = { 0 };

	if (is_events)
		json_object_set_new(request, "limit", json_integer(EVENTS_MAX));
	if (part->is_object ? !ctl_ask(gathering->ctl, request, &records, &error)
			    : !ctl_ask_list(gathering->ctl, request, &data, &error)) {
		note_error(run, name, &error);
		return NULL;
	}
	if (part->is_object)
		data = json_incref(json_array_get(records, 0));
	if (is_events)
		data = events_in_window(gathering, data, name);
	if (part->asks_nodes)
		note_silent_nodes(gathering, data, name);
	/* Names are needed as they are, even if one looks like a secret. */
	json_decref(records);
	records = json_deep_copy(data);
	remove_secrets(records);
	text = json_dumps(records, JSON_INDENT(1) | JSON_ENCODE_ANY);
	add_file(run, name, text ? text : "null");
	return data;
}

/* False: no more of them fit. */
static bool gather_definition(struct state_run *run, const char *vm)
{
	_cleanup_(freep) char *name = mem_printf("definitions/%s.xml", vm);
	_cleanup_(buf_free) struct buf xml = { 0 }, clean = { 0 };
	struct ctl_error error = { 0 };
	json_auto_t *records = NULL;
	const json_t *record;
	size_t i;

	if (!ctl_ask(run->gathering->ctl, json_pack("{s:s,s:s}", "do", "dumpxml", "name", vm),
		     &records, &error)) {
		note_error(run, name, &error);
		return true;
	}
	json_array_foreach(records, i, record)
		buf_append_str(&xml, field_text(record, "xml"));
	if (domain_blank_for_report(buf_str(&xml), xml.len, &clean) == 0)
		return add_file(run, name, buf_str(&clean));
	gather_note_missing(run->gathering, name, "the definition cannot be parsed");
	return true;
}

static bool goes_on(const struct state_run *run)
{
	return !run->is_daemon_gone && !subprocess_interrupted();
}

static void gather_as_reader(struct state_run *run)
{
	struct gathering *gathering = run->gathering;
	json_auto_t *vms = NULL;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(parts) && goes_on(run); i++) {
		json_t *data = gather_part(run, &parts[i]);

		if (strcmp(parts[i].verb, "status") == 0)
			gathering->status = data;
		else if (strcmp(parts[i].verb, "nodes") == 0)
			gathering->nodes = data;
		else if (strcmp(parts[i].verb, "vms") == 0)
			vms = data;
		else
			json_decref(data);
	}
	for (i = 0; i < json_array_size(vms) && goes_on(run); i++)
		if (!gather_definition(run, field_text(json_array_get(vms, i), "name")))
			break;
	if (run->is_daemon_gone || i < json_array_size(vms))
		gather_note_missing(gathering,
				    "the rest of the cluster state", "for the same reason");
}

/* The daemon keeps secrets from readers. The variable also covers a connection after a restart. */
void gather_state(struct gathering *gathering)
{
	struct state_run run = { .gathering = gathering };

	ctl_disconnect(gathering->ctl);
	setenv(CLIENT_LOGIN, "{\"role\": \"reader\"}", 1);
	gather_as_reader(&run);
	unsetenv(CLIENT_LOGIN);
	ctl_disconnect(gathering->ctl);
}
