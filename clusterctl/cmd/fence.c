/* SPDX-License-Identifier: GPL-2.0-or-later */
/* clusterctl fence list, test and remove. */
#include "api/json_field.h"
#include "base/buf.h"
#include "base/mem.h"
#include "clusterctl/client/arguments.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/fence_device_name.h"
#include "clusterctl/report/show.h"

/* ---- fence list ---- */

static char *targets_text(const json_t *fence, const json_t *nodes)
{
	struct buf out = { 0 };
	const json_t *target;
	size_t i;

	json_array_foreach(json_object_get(fence, "targets"), i, target) {
		const char *plug = field_text(target, "plug");

		buf_printf(&out, "%s%s%s%s", out.len ? ", " : "",
			   show_node(field_number(target, "node"), nodes), *plug ? "=" : "", plug);
	}
	return buf_steal_str(&out);
}

static char *params_text(const json_t *fence)
{
	struct buf out = { 0 };
	const json_t *param;
	size_t i;

	json_array_foreach(json_object_get(fence, "params"), i, param)
		buf_printf(&out, "%s%s=%s", out.len ? " " : "", field_text(param, "key"),
			   field_text(param, "value"));
	if (field_true(fence, "has_secret"))
		buf_printf(&out, "%s(and a secret)", out.len ? " " : "");
	return buf_steal_str(&out);
}

/* The result of the last test; it names the node only if the device has several. */
static char *result_text(const json_t *fence, const json_t *nodes)
{
	json_int_t node = field_number(fence, "test_node");
	bool has_others = json_array_size(json_object_get(fence, "targets")) > 1;

	return mem_printf("%s%s%s", has_others && node ? show_node(node, nodes) : "",
			  has_others && node ? ": " : "", field_text(fence, "test_result"));
}

/* Shows the worst of several nodes: a failed test, no test, or the oldest good test. */
static void cell_tested(struct table *table, const json_t *fence)
{
	json_int_t tested_ms = 0, failed_ms = 0;
	char text[SHOW_TIME_SIZE];
	bool is_missing = false;
	const json_t *target;
	size_t i;

	json_array_foreach(json_object_get(fence, "targets"), i, target) {
		json_int_t good_ms = field_number(target, "tested_ms");
		json_int_t bad_ms = field_number(target, "failed_ms");

		failed_ms = bad_ms > failed_ms ? bad_ms : failed_ms;
		is_missing |= !good_ms && !bad_ms;
		tested_ms = good_ms && (!tested_ms || good_ms < tested_ms) ? good_ms : tested_ms;
	}
	if (failed_ms) {
		_cleanup_(freep) char *failed =
			mem_printf("failed %s", show_time(text, failed_ms));

		table_cell_toned(table, TABLE_WARN, failed);
	} else if (field_number(fence, "silent_to"))
		table_cell_toned(table, TABLE_WARN, "does not answer");
	else if (is_missing || !tested_ms)
		table_cell_toned(table, TABLE_WARN, tested_ms ? "not for all nodes" : "never");
	else
		table_cell_toned(table, TABLE_GOOD, show_time(text, tested_ms));
}

static void row_of_fence(struct table *table, const json_t *fence, void *context)
{
	_cleanup_(freep) char *targets = targets_text(fence, context);
	_cleanup_(freep) char *params = params_text(fence);
	_cleanup_(freep) char *result = result_text(fence, context);

	table_cell(table, field_text(fence, "name"));
	table_cell(table, field_text(fence, "agent"));
	table_cell(table, targets);
	cell_tested(table, fence);
	table_cell(table, result);
	table_cell(table, params);
}

int cmd_fence_list(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "NAME",   "AGENT",  "NODES", "TESTED",
					       "RESULT", "PARAMS", NULL };
	struct ctl_error error = { 0 };
	json_t *nodes = NULL;
	int exit;

	if (!ctl->json && !ctl_ask_list(ctl, ctl_request("nodes"), &nodes, &error))
		return ctl_fail(ctl, &error);
	exit = show_list(
		ctl, &(struct show_list){
			     .verb = "fences",
			     .columns = columns,
			     .row = row_of_fence,
			     .context = nodes,
			     .empty = "There are no fence devices, so the cluster cannot confirm "
				      "that a failed node is powered off, and no VM fails over. "
				      "Add a device with clusterctl fence add.",
		     });
	json_decref(nodes);
	return exit;
}

/* ---- one device ---- */

/* "fence test n2" is about that node, also where its device has others. */
static const char *node_to_test(const struct cli_call *call, const json_t *device)
{
	const char *name = cli_word(call, 0), *node = cli_word(call, 1);

	return node || field_is(device, "name", name) ? node : name;
}

int cmd_fence_test(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = { .done = "%s answers" };
	struct ctl_error error = { 0 };
	json_t *device = NULL, *test;
	const char *node;
	json_int_t id = 0;
	int exit;

	if (!fence_named(ctl, cli_word(call, 0), &device, &error))
		return ctl_fail(ctl, &error);
	change.name = field_text(device, "name");
	node = node_to_test(call, device);
	if (node && !arguments_node_id(ctl, node, &id, &error)) {
		json_decref(device);
		return ctl_fail(ctl, &error);
	}
	test = json_pack("{s:s,s:I}", "name", change.name, "node", id);
	if (cli_has(call, "seen"))
		json_object_set_new(test, "seen", json_true());
	exit = change_command(ctl, "fence_test", test, &change);
	json_decref(device);
	return exit;
}

int cmd_fence_remove(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = { .name = cli_word(call, 0), .done = "%s is removed" };

	return change_command(ctl, "fence_remove", json_pack("{s:s}", "name", change.name),
			      &change);
}

int cmd_node_power_on(struct ctl *ctl, const struct cli_call *call)
{
	const struct change change = { .name = cli_word(call, 0), .done = "%s is powered on" };
	struct ctl_error error = { 0 };
	json_int_t id = 0;

	if (!arguments_node_id(ctl, change.name, &id, &error))
		return ctl_fail(ctl, &error);
	return change_command(ctl, "fence_test", json_pack("{s:I,s:b}", "node", id, "on", true),
			      &change);
}
