/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node shutdown: says what it costs, orders a maintenance that powers one node off, and waits. */
#include "api/json_field.h"
#include "base/mem.h"
#include "clusterctl/client/confirm.h"
#include "clusterctl/client/job.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/plan/cluster_model_live.h"
#include "clusterctl/plan/query.h"
#include "clusterctl/report/change.h"
#include "process/clock.h"

enum { LOOK_MS = 250 };

static json_t *shutdown_order(const json_t *node, bool is_plan)
{
	return json_pack("{s:s,s:b,s:{s:{s:{s:b,s:[{s:I}]}}}}", "do", "command", "plan", is_plan,
			 "command", "maintain_ask", "order", "power_off", true, "turns", "node",
			 field_number(node, "id"));
}

/* ---------------------------------------------------------------- the plan */

static void say_move(const json_t *move)
{
	const char *vm = field_text(move, "vm"), *to = field_text(move, "to");

	if (field_is(move, "how", "live"))
		ctl_say("%s would migrate to %s.", vm, to);
	else if (field_is(move, "how", "save"))
		ctl_say_as(SEVERITY_OUTAGE, "%s would be saved until there is room for it.", vm);
	else if (field_is(move, "how", "quick"))
		ctl_say_as(SEVERITY_OUTAGE, "%s would be saved, and restored on %s.", vm, to);
	else
		ctl_say_as(SEVERITY_OUTAGE, "%s would be shut down, and started on %s.", vm, to);
}

/* The drain leaves an unmanaged VM alone, and would end without a power-off. */
static bool say_fates(struct ctl *ctl, const char *name, struct ctl_error *ret_error)
{
	_cleanup_(cluster_model_freep) struct cluster_model *model = NULL;
	json_auto_t *vms = NULL, *plan = NULL;
	const json_t *item;
	size_t i;

	if (!ctl_ask_list(ctl, json_pack("{s:s,s:s}", "do", "vms", "node", name), &vms, ret_error))
		return false;
	json_array_foreach(vms, i, item)
		if (field_true(item, "unmanaged") && field_is(item, "owner_name", name) &&
		    !field_is(item, "phase", "off") && !field_is(item, "phase", "failed"))
			return CTL_REFUSE(ret_error, "wrong-state",
					  "%s cannot be shut down, because VM %s runs there with "
					  "managed=no: stop that VM, or set managed=yes",
					  name, field_text(item, "name"));
	if (!json_array_size(vms))
		return true;
	model = cluster_model_live_or_file(ctl, NULL, NULL, ret_error);
	if (!model)
		return false;
	plan = plan_query_stayers(model, name, true);
	json_array_foreach(json_object_get(plan, "moves"), i, item)
		say_move(item);
	json_array_foreach(json_object_get(plan, "unplaced"), i, item)
		ctl_say_as(SEVERITY_OUTAGE, "%s cannot leave %s, and would be shut down: %s",
			   field_text(item, "vm"), name, field_text(item, "why"));
	json_array_foreach(json_object_get(plan, "split"), i, item)
		ctl_warn("%s", json_string_value(item));
	if (json_array_size(json_object_get(plan, "moves")))
		ctl_say("A VM whose migration fails would be shut down.");
	return true;
}

/* The cluster's own forecast for the time without the node, as clusterctl survives shows it. */
static void say_quorum(struct ctl *ctl, const json_t *node)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	const char *name = field_text(node, "name");
	json_auto_t *rows = NULL;
	size_t i, stops = 0, costs = 0;
	const json_t *row;

	if (!ctl_ask_list(ctl, json_pack("{s:s,s:s,s:b}", "do", "survives", "node", name, "off",
					 true), &rows, &error)) {
		if (strcmp(error.code, "wrong-state") == 0)
			ctl_say_as(SEVERITY_OUTAGE, "Until %s is back, no VM can be started, moved "
				   "or restarted: %s", name, error.text);
		else
			ctl_warn("it is not known whether the cluster keeps its quorum: %s",
				 error.text);
		return;
	}
	json_array_foreach(rows, i, row) {
		stops += field_is(row, "kind", "node") && !field_true(row, "goes_on");
		costs += field_is(row, "kind", "node") && field_number(row, "lost");
	}
	if (stops || costs)
		ctl_warn("while %s is off, the failure of another node can %s: see clusterctl "
			 "survives --while off %s", name,
			 stops ? "cost the quorum" : "leave VMs down", name);
	else
		ctl_say("The cluster keeps its quorum, also if another node fails.");
}

static bool say_shutdown_plan(struct ctl *ctl, const json_t *node, struct ctl_error *ret_error)
{
	const char *name = field_text(node, "name");

	if (!field_true(node, "witness") && !say_fates(ctl, name, ret_error))
		return false;
	ctl_say_as(SEVERITY_OUTAGE, "%s would be %spowered off. Guests that the cluster does not "
		   "know end with it.", name, field_true(node, "witness") ? "" : "drained and ");
	say_quorum(ctl, node);
	job_warn_of_running(ctl, name);
	if (field_true(node, "drained") && !field_true(node, "until_boot"))
		ctl_say("%s is drained already, and stays so until you run clusterctl node resume.",
			name);
	return true;
}

/* ---------------------------------------------------------------- waiting */

/* The node of this command cannot see its own end, so its wait ends a step earlier. */
static bool await_shutdown(struct ctl *ctl, const json_t *node, bool is_local,
			   struct ctl_error *ret_error)
{
	const char *name = field_text(node, "name");

	for (;; clock_sleep(LOOK_MS)) {
		json_auto_t *answer = NULL;
		const json_t *run, *turn;

		if (!ctl_ask_object(ctl, ctl_request("maintenance"), &answer, ret_error))
			return false;
		run = json_object_get(answer, "maintenance");
		turn = json_array_get(json_object_get(run, "turns"), 0);
		if (field_is(run, "state", "stopped"))
			return CTL_REFUSE(ret_error, "failed", "%s", field_text(run, "problem"));
		if (!field_true(run, "power_off") || !field_is(turn, "node_name", name) ||
		    field_is(run, "state", "cancelled") || field_is(turn, "step", "skipped"))
			return CTL_REFUSE(ret_error, "failed", "the shutdown of %s was cancelled "
					  "or replaced: see clusterctl node list", name);
		if (field_is(run, "state", "done") ||
		    (is_local && field_is(turn, "step", "rebooting") &&
		     field_number(turn, "tries")))
			return true;
		if (ctl->end_ms && clock_ms() + 2 * LOOK_MS >= ctl->end_ms) {
			*ret_error = ctl_error_make(EXIT_UNKNOWN, "timeout",
						    "%s has not left yet, and its shutdown goes "
						    "on: see clusterctl maintain status", name);
			return false;
		}
	}
}

int cmd_node_shutdown(struct ctl *ctl, const struct cli_call *call)
{
	const char *name = cli_word(call, 0);
	struct change change = { .name = name, .done = "the shutdown of %s has begun: see "
						       "clusterctl maintain status" };
	_cleanup_(freep) char *question = mem_printf("Shut %s down?", name);
	json_auto_t *node = NULL, *status = NULL, *planned = NULL, *verdict = NULL;
	struct ctl_error error = { 0 };
	bool is_local;

	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "node", "name", name), &node,
			    &error) ||
	    !ctl_ask_object(ctl, ctl_request("status"), &status, &error) ||
	    !ctl_change(ctl, shutdown_order(node, true), &planned, &error) ||
	    !say_shutdown_plan(ctl, node, &error))
		return ctl_fail(ctl, &error);
	is_local = field_is(json_object_get(status, "node"), "name", name);
	if (is_local)
		ctl_warn("you are connected to %s, so this connection will end", name);
	if (cli_has(call, "plan"))
		return ctl->json ? ctl_print_json(json_pack("{s:b,s:s}", "plan", true, "node",
							    name))
				 : EXIT_OK;
	if (!cli_has(call, "yes") && (!confirm_can_ask("--yes") || !confirm_ask(question, NULL)))
		return EXIT_FAILED;
	if (!ctl_change(ctl, shutdown_order(node, false), &verdict, &error) ||
	    (ctl->wait && !await_shutdown(ctl, node, is_local, &error)))
		return ctl_fail(ctl, &error);
	if (ctl->wait)
		change.done = is_local ? "%s is empty, and powers off next"
				       : "%s has left the cluster to power off";
	return change_finish(ctl, steal_ptr(verdict), &change);
}
