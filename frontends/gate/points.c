/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Restore points: they are read from the backup stores, of which some may be unreadable. */
#include "api/json_field.h"
#include "frontends/gate/daemon.h"
#include "frontends/gate/list.h"
#include "frontends/gate/read.h"
#include "frontends/gate/resource.h"
#include "frontends/gate/routes.h"

static bool has_store(struct call *call)
{
	json_auto_t *volumes = gate_ask(call, json_pack("{ss}", "do", "volumes"));
	const json_t *volume;
	size_t i;

	json_array_foreach(volumes, i, volume)
		if (field_true(volume, "for_backups"))
			return true;
	return false;
}

/* The line of the route is only checked, because it may be that of a change. */
static json_t *ask_for_points(struct call *call)
{
	_cleanup_(gate_line_free) struct resource_line checked = { 0 };
	_cleanup_(gate_line_free) struct resource_line list = {
		.options = json_pack("[sss]", "vm", "backup", "list"),
		.words = json_pack("[s*]", call->name),
	};

	if (gate_line_make(call, &checked) < 0 || !has_store(call))
		return NULL;
	return gate_line_ask(call, &list);
}

/*
 * clusterctl fails without a store, and for a VM without backups. Here these lists are empty.
 * It also fails after it has printed only the readable points. ret_trouble then gets the reason.
 */
static json_t *read_points(struct call *call, json_t **ret_trouble)
{
	json_auto_t *answer = ask_for_points(call);
	json_t *points = json_object_get(answer, "result");

	if (json_is_array(points)) {
		if (field_number(answer, "exit"))
			*ret_trouble = json_string(field_text(answer, "said"));
		return json_incref(points);
	}
	if (answer && !field_is(json_object_get(points, "error"), "code", "no-such"))
		return gate_line_result(call, answer);
	if (!call->error && call->name && gate_move_to(call, GATE_QUICK) == 0)
		json_decref(gate_read_named(call, "vm", call->name));
	return call->error ? NULL : json_array();
}

static json_t *read_point(struct call *call)
{
	const char *name = field_text(call->params, "point");
	json_auto_t *trouble = NULL, *points = read_points(call, &trouble);
	json_t *point;
	size_t i;

	json_array_foreach(points, i, point)
		if (field_is(point, "point", name))
			return json_incref(point);
	if (trouble)
		call_fail(call, "not-ready", "restore point '%s' was not found, but may be in a "
			  "backup store that cannot be read: %s", name, json_string_value(trouble));
	else
		call_fail(call, "no-such", "%s has no restore point '%s': use a whole name from "
			  "/v1/restore-points", call->name, name);
	return NULL;
}

void gate_serve_points(struct call *call)
{
	json_auto_t *trouble = NULL, *points = read_points(call, &trouble);

	if (trouble)
		call_set_header(call, "X-Incomplete", json_string("true"));
	if (points)
		call_write(call, gate_list_page(call, points));
}

void gate_serve_point(struct call *call)
{
	call_write(call, read_point(call));
}

/* clusterctl also accepts the beginning of a name, but a path must name its point exactly. */
void gate_serve_use_point(struct call *call)
{
	json_auto_t *point = read_point(call);

	if (point)
		gate_serve_run(call);
}
