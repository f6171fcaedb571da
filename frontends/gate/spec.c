/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The typed VM: GET and PUT of its spec, and its DELETE, with the conditions of HTTP. */
#include "api/json_field.h"
#include "frontends/gate/read.h"
#include "frontends/gate/resource.h"
#include "frontends/gate/routes.h"

static void set_etag(struct call *call, const json_t *vm)
{
	if (json_is_object(vm))
		call_set_header(call, "ETag", json_sprintf("\"%s\"", field_text(vm, "etag")));
}

void gate_serve_spec(struct call *call)
{
	json_t *vm = gate_resource_run(call);

	set_etag(call, vm);
	call_write(call, vm);
}

static bool vm_exists(struct call *call)
{
	json_auto_t *vm = gate_read_named(call, "vm", call->name);

	if (field_is(call->error, "code", "no-such"))
		json_decref(steal_ptr(call->error));
	return vm;
}

/* The tag may lack its quotes, so that the field "etag" can be sent as it is. */
static int add_if_match(struct call *call, struct resource_line *line, const char *tag)
{
	size_t len = strlen(tag);
	bool is_any = strcmp(tag, "*") == 0;

	if (len >= 2 && tag[0] == '"' && tag[len - 1] == '"') {
		tag++;
		len -= 2;
	}
	if (len == 0 || strcspn(tag, "\",") < len)
		return call_fail(call, "bad-request", "If-Match must be one strong ETag, or *");
	if (!vm_exists(call))
		return call_fail(call, "stale", "there is no VM %s%s", call->name,
				 strcmp(call->method, "PUT") == 0 ? ": omit If-Match to create it"
								  : "");
	if (!is_any)
		json_array_append_new(line->options,
				      json_sprintf("--if-match=%.*s", (int)len, tag));
	return 0;
}

static int add_conditions(struct call *call, struct resource_line *line)
{
	const char *match = call_header(call, "if-match");
	const char *none = call_header(call, "if-none-match");

	if (none && (match || strcmp(none, "*") != 0))
		return call_fail(call, "bad-request",
				 "If-None-Match must be *, and cannot be combined with If-Match");
	if (none)
		json_array_append_new(line->options, json_string("--create-only"));
	return match ? add_if_match(call, line, match) : 0;
}

void gate_serve_put_spec(struct call *call)
{
	json_auto_t *document = json_pack("{sO sO*}", "spec", json_object_get(call->body, "spec"),
					  "etag", json_object_get(call->body, "etag"));
	_cleanup_(freep) char *text = json_dumps(document, JSON_COMPACT);
	_cleanup_(gate_line_free) struct resource_line line = { 0 };
	json_t *result;

	if (gate_line_make(call, &line) < 0 || add_conditions(call, &line) < 0)
		return;
	/* Only If-Match refuses; an outdated etag in the body gets a warning. */
	if (json_object_get(document, "etag"))
		json_array_append_new(line.options, json_string("--overwrite"));
	json_array_append_new(line.words, json_string("-"));
	buf_append_str(&line.input, text);
	result = gate_line_run(call, &line);
	if (call_header(call, "if-none-match") && field_is(call->error, "code", "exists"))
		call->status = 412;
	if (field_true(result, "created") && !call->plan)
		call->status = 201;
	set_etag(call, json_object_get(result, "vm"));
	call_write(call, result);
}

/* The daemon removes the record, but only clusterctl deletes files and knows the ETags. */
void gate_serve_delete_vm(struct call *call)
{
	const char *match = call_header(call, "if-match");
	_cleanup_(gate_line_free) struct resource_line line = { 0 };

	if (!match && field_true(call->query, "disks"))
		gate_serve_run(call);
	else if (!match)
		gate_serve_change(call);
	else if (gate_line_make(call, &line) == 0 && add_if_match(call, &line, match) == 0)
		gate_resource_answer(call, gate_line_run(call, &line));
}
