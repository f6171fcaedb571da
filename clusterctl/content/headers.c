/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "clusterctl/content/headers.h"

#include <string.h>
#include <unistd.h>

#include "api/json_field.h"
#include "base/cleanup.h"
#include "base/mem.h"
#include "clusterctl/vm/found/present_disk.h"
#include "image/parts.h"
#include "process/clock.h"
#include "wire/limits.h"

enum { TRIES = 20, PAUSE_MS = 20 };

void content_headers_free(struct content_headers *headers)
{
	json_decref(headers->found);
	json_decref(headers->nodes);
	json_decref(headers->silent);
	free(headers->failure);
}

static json_t *finding_make(json_int_t node, const char *name, const char *value)
{
	/* A path need not be UTF-8, and is only compared. */
	return json_pack("{s:I,s:o,s:o}", "node", node, "name", json_string_nocheck(name), "value",
			 json_string_nocheck(value));
}

struct own_findings {
	json_t *list;
	json_int_t node;
};

static void take_own(void *context, const char *name, const char *value)
{
	const struct own_findings *own = context;
	bool is_shown = strcmp(name, IMAGE_UNCLEAR) == 0;

	if (is_shown && !present_name_is_printable(value))
		value = "a name in its header is not text";
	json_array_append_new(own->list, finding_make(own->node, name, value));
}

json_t *content_header_read(const char *path, json_int_t node)
{
	struct own_findings own = { json_array(), node };

	image_parts_find(path, take_own, &own);
	return own.list;
}

const json_t *content_finding(const json_t *findings, json_int_t node, const char *name,
			      const char *value)
{
	const json_t *finding;
	size_t i;

	json_array_foreach(findings, i, finding)
		if ((!node || field_number(finding, "node") == node) &&
		    (!name || field_is(finding, "name", name)) &&
		    (!value || field_is(finding, "value", value)))
			return finding;
	return NULL;
}

const char *content_headers_lack(const struct content_headers *headers, const char *path,
				 bool only_members)
{
	const json_t *findings = json_object_get(headers->found, path), *node;
	size_t i;

	json_array_foreach(headers->nodes, i, node)
		if (!field_true(node, "witness") &&
		    (!only_members || json_object_get(headers->silent, field_text(node, "name"))) &&
		    !content_finding(findings, field_number(node, "id"), NULL, NULL))
			return field_text(node, "name");
	return NULL;
}

/* ---- asking ---- */

/* Takes what the node has found of the paths that it still owes, and strikes these out. */
static bool take_answer(struct content_headers *headers, json_int_t node, const json_t *answer,
			json_t *owed)
{
	const json_t *findings = json_object_get(answer, "findings"), *finding;
	size_t i, before = json_object_size(owed);

	json_array_foreach(findings, i, finding)
		if (json_object_get(owed, field_text(finding, "of")))
			json_array_append_new(
				json_object_get(headers->found, field_text(finding, "of")),
				finding_make(node, field_text(finding, "name"),
					     field_text(finding, "value")));
	json_array_foreach(findings, i, finding)
		json_object_del(owed, field_text(finding, "of"));
	return json_object_size(owed) < before;
}

/* owed: for the name of each node, its paths. NULL: nothing is left to ask. */
static json_t *next_request(const struct content_headers *headers, json_t *owed)
{
	json_auto_t *paths = json_array(), *ids = json_array();
	const json_t *node;
	const char *path;
	json_t *value;
	size_t i;

	json_array_foreach(headers->nodes, i, node) {
		json_t *own = json_object_get(owed, field_text(node, "name"));

		if (json_object_size(own))
			json_array_append(ids, json_object_get(node, "id"));
		json_object_foreach(own, path, value)
			if (json_array_size(paths) < WIRE_LIST_MAX && !field_lists(paths, path))
				json_array_append_new(paths, json_string(path));
	}
	if (!json_array_size(paths))
		return NULL;
	return json_pack("{s:s,s:{s:O,s:O}}", "do", "headers", "images", "paths", paths, "nodes",
			 ids);
}

/* Returns whether anything new was heard. Each silence costs seconds, so it is waited for once. */
static bool take_answers(struct content_headers *headers, const json_t *answers, json_t *owed)
{
	const json_t *node, *each;
	bool has_news = false;
	size_t n, i;

	json_array_foreach(headers->nodes, n, node) {
		const char *name = field_text(node, "name");
		const json_t *answer = NULL;

		json_array_foreach(answers, i, each)
			answer = field_is(each, "node_name", name) ? each : answer;
		if (field_true(answer, "answered") && !*field_text(answer, "why")) {
			has_news |= take_answer(headers, field_number(node, "id"), answer,
						json_object_get(owed, name));
			continue;
		}
		if (answer)
			json_object_set_new(headers->silent, name, json_true());
		json_object_del(owed, name);
	}
	return has_news;
}

static json_t *owed_at_first(const struct content_headers *headers, json_t *paths)
{
	json_auto_t *askable = json_object();
	json_t *owed = json_object(), *value;
	const char *path;
	size_t i;

	json_object_foreach(paths, path, value)
		if (strlen(path) <= WIRE_STRING_MAX && present_name_is_printable(path))
			json_object_set(askable, path, value);
	json_array_foreach(headers->nodes, i, value)
		if (!field_true(value, "witness") &&
		    !json_object_get(headers->silent, field_text(value, "name")))
			json_object_set_new(owed, field_text(value, "name"), json_copy(askable));
	return owed;
}

void content_headers_ask(struct content_headers *headers, struct ctl *ctl, json_t *paths)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	json_auto_t *owed = NULL;
	json_t *request;

	if (!json_object_size(paths) || headers->failure)
		return;
	if (!headers->nodes && !ctl_ask_list(ctl, ctl_request("nodes"), &headers->nodes, &error)) {
		headers->failure = mem_strdup(error.text);
		return;
	}
	headers->silent = headers->silent ?: json_object();
	owed = owed_at_first(headers, paths);
	for (int vain = 0; !headers->failure && (request = next_request(headers, owed));) {
		json_auto_t *answers = NULL;

		if (!ctl_ask_list(ctl, request, &answers, &error))
			headers->failure = mem_strdup(error.text);
		else if (take_answers(headers, answers, owed))
			vain = 0;
		else if (++vain == TRIES)
			headers->failure = mem_strdup("they are busy with other such questions");
		else
			/* A node reads for one client at a time, and the others get that answer. */
			clock_sleep(PAUSE_MS * (1 + (clock_us() + (uint64_t)getpid()) % 8));
	}
}
