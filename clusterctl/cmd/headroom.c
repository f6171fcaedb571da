/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether nodes may die, and where their VMs would go. */
#include <stdio.h>

#include "api/json_field.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/plan/cluster_model_live.h"
#include "clusterctl/plan/query.h"
#include "clusterctl/report/show.h"

/* The unplaced VMs that no other node is meant to run: room is not their problem. */
static json_t *tied_in(const struct cluster_model *snapshot, const struct plan_query *planning)
{
	json_t *tied = json_array();

	for (size_t i = 0; i < planning->plan.unplaced_n; i++) {
		uint32_t vm = planning->plan.unplaced[i];
		uint64_t own = snapshot->cluster.fails_by_domain ? snapshot->cluster.vms[vm].on
								 : planning->nodes;

		if (!(snapshot->cluster.vms[vm].starts & ~own) &&
		    !cluster_model_is_stranded(snapshot, vm))
			json_array_append_new(tied, json_string(snapshot->vm_names[vm]));
	}
	return tied;
}

/* The plan for the death of each node or domain: [{node, moves, unplaced, tied, …}]. */
static json_t *plans_of(const struct cluster_model *snapshot)
{
	json_t *plans = json_array();

	for (uint64_t up = snapshot->up; up; up &= ~cluster_model_unit(snapshot, plan_lowest(up))) {
		uint32_t node = plan_lowest(up);
		struct plan_query planning = { .kind = PLANNING_RESTART,
					       .nodes = cluster_model_unit(snapshot, node) };
		const char *domain =
			snapshot->cluster.fails_by_domain ? snapshot->domain_names[node] : NULL;
		json_t *json, *plan;

		plan_query_run(snapshot, &planning);
		json = plan_query_json(snapshot, &planning);
		plan = json_pack("{s:s, s:O, s:O, s:o}", "node",
				 domain ? domain : snapshot->node_names[node], "moves",
				 json_object_get(json, "moves"), "unplaced",
				 json_object_get(json, "unplaced"), "tied",
				 tied_in(snapshot, &planning));
		json_object_set_new(plan, "no_failover",
				    json_string(field_text(json, "no_failover")));
		json_object_set_new(plan, "failover_waits",
				    json_string(field_text(json, "failover_waits")));
		if (domain)
			json_object_set_new(plan, "is_domain", json_true());
		json_array_append_new(plans, plan);
		json_decref(json);
		plan_query_done(&planning);
	}
	return plans;
}

/* VMs that should have a place, and have none. */
static size_t count_without_room(const json_t *plan)
{
	const json_t *item;
	size_t i, n = 0;

	json_array_foreach(json_object_get(plan, "unplaced"), i, item)
		n += !field_true(item, "yields") &&
		     !field_lists(json_object_get(plan, "tied"), field_text(item, "vm"));
	return n;
}

static void show_plans(struct ctl *ctl, const json_t *plans)
{
	static const char *const columns[] = { "IF IT DIES", "VM", "GOES TO", NULL };
	_cleanup_(table_freep) struct table *table = table_new(columns);
	const json_t *plan, *item;
	size_t i, k;

	json_array_foreach(plans, i, plan) {
		json_array_foreach(json_object_get(plan, "moves"), k, item) {
			table_cell(table, field_text(plan, "node"));
			table_cell(table, field_text(item, "vm"));
			if (field_is(item, "reason", "gives-way"))
				table_cellf(table, "none: it gives way to %s on %s",
					    field_text(item, "for"), field_text(item, "from"));
			else
				table_cell(table, field_text(item, "to"));
		}
		json_array_foreach(json_object_get(plan, "unplaced"), k, item) {
			table_cell(table, field_text(plan, "node"));
			table_cell(table, field_text(item, "vm"));
			if (field_lists(json_object_get(plan, "tied"), field_text(item, "vm")))
				table_cell(table, "none: not allowed on any other node");
			else if (field_true(item, "yields"))
				table_cell(table, "none: it waits for room (yield=yes)");
			else
				table_cell_toned(table, TABLE_BAD, "cannot be placed");
		}
	}
	table_fit(table, ctl->width);
	table_write(table, stdout, ctl->colour);
}

static void print_unplaced(const json_t *plans)
{
	const json_t *plan;
	size_t i;

	json_array_foreach(plans, i, plan) {
		size_t n = count_without_room(plan);

		if (*field_text(plan, "failover_waits"))
			printf("If %s fails, its VMs will not restart automatically: %s\n",
			       field_text(plan, "node"), field_text(plan, "failover_waits"));
		if (*field_text(plan, "no_failover"))
			printf("If %s fails, no VM will restart: %s\n", field_text(plan, "node"),
			       field_text(plan, "no_failover"));
		else if (n)
			printf("If %s fails, %zu VM%s nowhere to restart; to see why, run "
			       "clusterctl plan restart %s\n",
			       field_text(plan, "node"), n, n == 1 ? " has" : "s have",
			       field_text(plan, "node"));
	}
}

static bool has_yielder(const struct cluster_model *snapshot)
{
	for (size_t v = 0; v < snapshot->cluster.vms_n; v++)
		if (snapshot->cluster.vms[v].yields)
			return true;
	return false;
}

int cmd_headroom(struct ctl *ctl, const struct cli_call *call)
{
	_cleanup_(cluster_model_freep) struct cluster_model *snapshot = NULL;
	struct ctl_error error = { 0 };
	bool covered = true;
	json_t *plans, *plan;
	size_t i;

	snapshot = cluster_model_live_or_file(ctl, cli_value(call, "snapshot"), NULL, &error);
	if (!snapshot)
		return ctl_fail(ctl, &error);
	if (cluster_model_no_failover(snapshot, 0)) {
		error = ctl_error_make(EXIT_NO_QUORUM, "no-quorum", "the headroom is not known: %s",
				       cluster_model_no_failover(snapshot, 0));
		return ctl_fail(ctl, &error);
	}
	plans = plans_of(snapshot);
	json_array_foreach(plans, i, plan)
		covered &= count_without_room(plan) == 0 && !*field_text(plan, "no_failover") &&
			   !*field_text(plan, "failover_waits");
	if (ctl->json) {
		ctl_print_json(plans);
		return covered ? EXIT_OK : EXIT_FAILED;
	}
	show_plans(ctl, plans);
	if (covered)
		printf("Any one %s can fail: every VM that is allowed on other nodes can restart "
		       "on one of them%s.\n",
		       snapshot->cluster.fails_by_domain ? "failure domain" : "node",
		       has_yielder(snapshot) ? ", unless it has yield=yes" : "");
	print_unplaced(plans);
	json_decref(plans);
	return covered ? EXIT_OK : EXIT_FAILED;
}
