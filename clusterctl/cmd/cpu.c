/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The processors of nodes and VMs, and where that lets a VM go. */
#include <string.h>

#include "api/json_field.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/report/show.h"

/* ---- cpu list ---- */

static char *names_of_reach(const json_t *vm)
{
	const json_t *nodes = json_object_get(vm, "nodes"), *node;
	struct buf names = { 0 };
	size_t i;

	json_array_foreach(nodes, i, node)
		if (field_true(node, "ok"))
			buf_printf(&names, "%s%s", names.len ? "," : "", field_text(node, "name"));
	return buf_steal_str(&names);
}

/* Why a VM cannot go elsewhere; if it can go everywhere, what a restart would bring. */
static char *detail_of_reach(const json_t *vm)
{
	const json_t *nodes = json_object_get(vm, "nodes"), *node;
	struct buf text = { 0 };
	size_t i;

	json_array_foreach(nodes, i, node)
		if (!field_true(node, "ok"))
			buf_printf(&text, "%s%s %s", text.len ? "; " : "", field_text(node, "name"),
				   field_text(node, *field_text(node, "cpu_why") ? "cpu_why"
										 : "why"));
	if (!text.len && *field_text(vm, "gain"))
		buf_printf(&text, "restart to gain %s", field_text(vm, "gain"));
	return buf_steal_str(&text);
}

static void row_of_reach(struct table *table, const json_t *vm, void *context)
{
	_cleanup_(freep) char *names = names_of_reach(vm);
	_cleanup_(freep) char *detail = detail_of_reach(vm);

	table_cell(table, field_text(vm, "name"));
	table_cell(table, field_text(vm, "state"));
	table_cell(table, field_text(vm, "owner_name"));
	table_cell(table, field_text(vm, "cpu"));
	table_cell(table, field_text(vm, "model"));
	table_cell_toned(table, *names ? TABLE_PLAIN : TABLE_WARN, names);
	table_cell(table, detail);
}

int cmd_cpu_list(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "NAME",	"STATE",     "NODE",   "CPU",
					       "MODEL", "CAN GO TO", "DETAIL", NULL };

	static const struct show_list list = {
		.verb = "reach",
		.columns = columns,
		.row = row_of_reach,
		.empty = "There are no VMs yet; add one with clusterctl vm add FILE.",
		.undated = true,
	};

	return show_list(ctl, &list);
}

/* ---- cpu baseline ---- */

static void row_of_baseline(struct table *table, const json_t *node, void *context)
{
	table_cell(table, field_text(node, "name"));
	table_cell(table, field_text(node, "vendor"));
	table_cell(table, field_text(node, "model"));
	table_cell(table, field_text(node, "gives"));
	table_cell(table, field_text(node, "beyond"));
}

int cmd_cpu_baseline(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "NODE",	"VENDOR",   "HAS",
					       "GIVES", "LEFT OUT", NULL };
	static const struct show_list list = {
		.verb = "cpu",
		.columns = columns,
		.row = row_of_baseline,
		.empty = "This node has no information about a cluster yet.",
		.undated = true,
	};

	return show_list(ctl, &list);
}

/* ---- cpu show ---- */

int cmd_cpu_show(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(table_freep) struct table *table = table_new_plain(2);
	json_t *request = ctl_request("node"), *node = NULL, *facts;
	struct ctl_error error = { 0 };

	json_object_set_new(request, "name", json_string(cli_word(call, 0)));
	if (!ctl_ask_object(ctl, request, &node, &error))
		return ctl_fail(ctl, &error);
	facts = json_object_get(node, "facts");
	if (ctl->json) {
		facts = json_is_object(facts) ? json_incref(facts) : json_object();
		json_decref(node);
		return ctl_print_json(facts);
	}
	show_line(table, "node", field_text(node, "name"));
	show_line(table, "vendor", field_text(facts, "cpu_vendor"));
	show_line(table, "model", field_text(facts, "cpu_model"));
	show_line(table, "features", field_text(facts, "cpu_features"));
	show_line(table, "vCPU models", field_text(facts, "cpu_models"));
	show_line(table, "machines", field_text(facts, "machines"));
	table_write(table, stdout, ctl->colour);
	json_decref(node);
	return EXIT_OK;
}

/* ---- cpu check ---- */

static const json_t *cpu_find_node(const json_t *vm, const char *name)
{
	const json_t *nodes = json_object_get(vm, "nodes"), *node;
	size_t i;

	json_array_foreach(nodes, i, node)
		if (field_is(node, "name", name))
			return node;
	return NULL;
}

static int say_check(const json_t *vm, const char *name, const json_t *node)
{
	bool is_there = field_is(vm, "owner_name", name);

	if (is_there || field_true(node, "ok")) {
		printf("%s %s %s\n", field_text(vm, "name"), is_there ? "is on" : "can move to",
		       name);
		return EXIT_OK;
	}
	printf("%s cannot move to %s: %s\n", field_text(vm, "name"), name,
	       node ? field_text(node, "why") : "that node does not exist, or does not run VMs");
	return EXIT_FAILED;
}

int cmd_cpu_check(struct ctl *ctl, const struct cli_call *call)
{
	const char *name = cli_word(call, 1);
	json_t *request = ctl_request("reach"), *list = NULL;
	struct ctl_error error = { 0 };
	const json_t *node;
	int exit;

	json_object_set_new(request, "name", json_string(cli_word(call, 0)));
	if (!ctl_ask_list(ctl, request, &list, &error))
		return ctl_fail(ctl, &error);
	node = cpu_find_node(json_array_get(list, 0), name);
	if (ctl->json) {
		exit = field_true(node, "ok") ? EXIT_OK : EXIT_FAILED;
		ctl_print_json(node ? json_incref((json_t *)node) : json_null());
	} else {
		exit = say_check(json_array_get(list, 0), name, node);
	}
	json_decref(list);
	return exit;
}
