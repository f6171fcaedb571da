/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "frontends/gate/list.h"

#include "api/json_field.h"
#include "frontends/gate/daemon.h"
#include "frontends/gate/resource.h"
#include "frontends/gate/routes.h"

/* Values are compared as text, because a number in a path is text. */
static bool value_matches(const json_t *value, const json_t *wanted)
{
	_cleanup_(freep) char *text = gate_text_of(value), *wanted_text = gate_text_of(wanted);

	if (json_is_array(value))
		return field_lists(value, wanted_text);
	return text && strcmp(text, wanted_text) == 0;
}

static bool passes(const json_t *record, const struct route_field *field, const json_t *given)
{
	for (; field && field->name; field++) {
		const json_t *wanted = json_object_get(given, field->name);

		if (wanted && field->use == AS_FILTER &&
		    !value_matches(json_object_get(record, field->target ?: field->name), wanted))
			return false;
	}
	return true;
}

static void link_next_page(struct call *call, json_int_t offset)
{
	_cleanup_(buf_free) struct buf url = { 0 };
	const char *name;
	json_t *value;

	call_append_encoded(&url, call->path);
	buf_printf(&url, "?offset=%lld", offset);
	json_object_foreach(call->query, name, value) {
		_cleanup_(freep) char *json = json_dumps(value, JSON_ENCODE_ANY);

		if (strcmp(name, "offset") == 0)
			continue;
		buf_printf(&url, "&%s=", name);
		call_append_encoded(&url, json_string_value(value) ?: json);
	}
	call_set_header(call, "Link", json_sprintf("<%s>; rel=\"next\"", buf_str(&url)));
}

json_t *gate_list_page(struct call *call, const json_t *records)
{
	json_int_t offset = field_number(call->query, "offset"), total = 0;
	json_int_t limit = field_number(call->query, "limit");
	json_t *page, *record;
	size_t i;

	if (!limit && json_object_get(call->query, "limit")) {
		call_fail(call, "bad-request", "'limit' must be at least 1");
		return NULL;
	}
	page = json_array();
	json_array_foreach(records, i, record) {
		if (!passes(record, call->route->query, call->query))
			continue;
		if (total >= offset && (!limit || total - offset < limit))
			json_array_append(page, record);
		total++;
	}
	call_set_header(call, "X-Total-Count", json_sprintf("%lld", total));
	if (limit && total - offset > limit)
		link_next_page(call, offset + limit);
	return page;
}

static json_t *read_all(struct call *call)
{
	const struct route *route = call->route;
	json_t *request;

	if (route->command)
		return gate_resource_run(call);
	request = json_pack("{ss}", "do", route->verb);
	for (const struct route_field *field = route->query; field && field->name; field++) {
		json_t *value = json_object_get(call->query, field->name);

		if (value && field->use == AS_KEY)
			json_object_set(request, field->name, value);
	}
	return gate_ask(call, request);
}

static void write_item(struct call *call, const json_t *records)
{
	json_t *record;
	size_t i;

	json_array_foreach(records, i, record)
		if (passes(record, call->route->params, call->params)) {
			call_write(call, json_incref(record));
			return;
		}
	call_fail(call, "no-such", "%s is not %s of this cluster", call->path,
		  call->route->summary);
}

void gate_serve_list(struct call *call)
{
	const char *member = call->route->member;
	json_auto_t *all = read_all(call);

	if (all && member) {
		json_t *page = gate_list_page(call, json_object_get(all, member));

		json_object_set_new(all, member, page);
		call_write(call, steal_ptr(all));
	} else if (all) {
		call_write(call, gate_list_page(call, all));
	}
}

void gate_serve_item(struct call *call)
{
	json_auto_t *all = read_all(call);

	write_item(call, all);
}
