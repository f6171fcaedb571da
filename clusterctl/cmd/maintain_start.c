/* SPDX-License-Identifier: GPL-2.0-or-later */
/* maintain start: the plan of a maintenance, the question, and the order. */
#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/confirm.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/maintain/flaws.h"
#include "clusterctl/plan/cluster_model_live.h"
#include "clusterctl/plan/query.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"
#include "clusterctl/soak/record.h"

#define SOAK_MAX_MS (30 * UINT64_C(86400000))

static bool refuse_usage(struct ctl_error *ret, const char *wrong, const char *text)
{
	*ret = ctl_error_input(EXIT_USAGE, wrong, "%s", text);
	return false;
}

static bool read_order(const struct cli_call *call, json_t **ret, struct ctl_error *ret_error)
{
	const char *reboot = cli_value(call, "reboot") ?: "auto";
	uint64_t soak_ms = 0, parallel = 1;

	if (cli_has(call, "packages") && *(cli_value(call, "run") ?: ""))
		return refuse_usage(ret_error, "--run",
				    "--packages and --run cannot be used together; to run an "
				    "additional command, use --before or --after");
	if (strcmp(reboot, "auto") && strcmp(reboot, "yes") && strcmp(reboot, "no"))
		return refuse_usage(ret_error, "--reboot", "--reboot must be auto, yes or no");
	if (cli_has(call, "soak") &&
	    (text_parse_duration(cli_value(call, "soak"), &soak_ms) < 0 || soak_ms > SOAK_MAX_MS))
		return refuse_usage(ret_error, "--soak",
				    "--soak must be a duration like 24h, at most 30d");
	if (cli_has(call, "parallel") &&
	    text_parse_uint(cli_value(call, "parallel"), 1, 64, &parallel) < 0)
		return refuse_usage(ret_error, "--parallel",
				    "--parallel must be a number of nodes");
	if (cli_has(call, "at") && !*cli_value(call, "at"))
		return refuse_usage(ret_error, "--at",
				    "--at is empty: specify a time like 02:00 or 'sun 02:00'");
	*ret = json_pack("{s:b,s:s,s:s,s:s,s:s,s:i,s:i,s:[]}", "packages",
			 cli_has(call, "packages"), "run", cli_value(call, "run") ?: "", "before",
			 cli_value(call, "before") ?: "", "after", cli_value(call, "after") ?: "",
			 "reboot", reboot, "soak_s", (int)(soak_ms / 1000), "parallel",
			 (int)parallel, "turns");
	return *ret || refuse_usage(ret_error, NULL, "commands must be valid UTF-8 text");
}

static bool takes_vms(const json_t *node)
{
	return !field_true(node, "witness") && !field_true(node, "drained");
}

/* The first node must try the patches under guests. The leader waits, so that it changes once. */
static void add_all_turns(const json_t *status, json_t *turns)
{
	json_int_t leader = field_number(json_object_get(status, "standing"), "leader");
	const json_t *node;
	size_t i;

	for (int rank = 0; rank < 3; rank++)
		json_array_foreach(json_object_get(status, "nodes"), i, node) {
			json_int_t id = field_number(node, "id");

			if (rank == (takes_vms(node) ? id == leader : 2))
				json_array_append_new(turns, json_pack("{s:I}", "node", id));
		}
}

static bool add_turns(const char *given, const json_t *status, json_t *turns,
		      struct ctl_error *ret_error)
{
	_cleanup_(freep) char *names = mem_strdup(given);
	char *rest = names, *name;

	if (!given)
		add_all_turns(status, turns);
	while ((name = strsep(&rest, ","))) {
		json_int_t id = ctl_node_id(json_object_get(status, "nodes"), name);

		if (!id) {
			*ret_error = ctl_error_no_such(name, "there is no node '%s'", name);
			return false;
		}
		json_array_append_new(turns, json_pack("{s:I}", "node", id));
	}
	return true;
}

/* ---------------------------------------------------------------- the plan */

static bool is_bound(const json_t *vm)
{
	return field_true(vm, "unmanaged") || field_true(vm, "no_ha") ||
	       json_array_size(json_object_get(vm, "possible_owners")) == 1;
}

/* Returns NULL for a VM that just migrates. */
static const char *fate_of(const json_t *vm, const json_t *order)
{
	if (field_is(vm, "drain", "leave"))
		return field_is(order, "reboot", "no") ? "will stay on its node while the node is "
							 "patched"
						       : "will be shut down if its node reboots";
	if (is_bound(vm))
		return "cannot leave its node, so the maintenance will stop there: stop the VM, or "
		       "set drain=leave";
	if (field_is(vm, "drain", "stop"))
		return "will be shut down and started on another node";
	return field_is(vm, "drain", "quick") ? "will be saved and restored twice" : NULL;
}

/* The plan of the node's drain, as things are now. fate_of() has said what settings cause. */
static void warn_of_stayers(struct cluster_model *model, const char *node, const json_t *vms,
			    json_t *warnings)
{
	json_auto_t *stayers = model ? plan_query_stayers(model, node, false) : NULL;
	const json_t *item, *vm;
	size_t i, j;

	json_array_foreach(json_object_get(stayers, "unplaced"), i, item)
		json_array_foreach(vms, j, vm)
			if (field_is(vm, "name", field_text(item, "vm")) && !is_bound(vm))
				json_array_append_new(warnings, json_sprintf("VM %s cannot leave "
					"%s, so the maintenance will stop there: %s",
					field_text(vm, "name"), node, field_text(item, "why")));
	json_array_foreach(json_object_get(stayers, "moves"), i, item)
		if (field_is(item, "how", "save"))
			json_array_append_new(warnings, json_sprintf("VM %s gives way to the "
				"drain of %s, and stays saved until the maintenance is over",
				field_text(item, "vm"), node));
	json_array_extend(warnings, json_object_get(stayers, "split"));
}

static json_t *make_plan(struct ctl *ctl, const json_t *order, const json_t *status,
			 const json_t *vms)
{
	const json_t *nodes = json_object_get(status, "nodes");
	const json_t *soak = json_object_get(status, "soak");
	json_t *names = json_array(), *warnings = json_array(), *turn, *vm, *text;
	json_auto_t *flaws = json_object();
	struct ctl_error unheard = { 0 };
	_cleanup_(cluster_model_freep) struct cluster_model *model =
		json_array_size(vms) ? cluster_model_live_or_file(ctl, NULL, NULL, &unheard) : NULL;
	const char *key;
	size_t i, j;

	if (!model)
		ctl_error_free(&unheard);
	json_array_foreach(json_object_get(order, "turns"), i, turn) {
		const json_t *node = field_with_id(nodes, field_number(turn, "node"));
		const char *name = field_text(node, "name");

		if (field_true(node, "drained"))
			json_array_append_new(warnings, json_sprintf("%s is drained, and stays "
				"drained until you run clusterctl node resume", name));
		if (i == 0 && !takes_vms(node) &&
		    json_array_size(json_object_get(order, "turns")) > 1)
			json_array_append_new(warnings, json_sprintf("%s will be patched first, "
				"but has no VMs that would test the patches", name));
		json_array_append_new(names, json_string(name));
		json_array_foreach(vms, j, vm)
			if (field_is(vm, "owner_name", name) && fate_of(vm, order))
				json_array_append_new(warnings, json_sprintf("VM %s %s",
					field_text(vm, "name"), fate_of(vm, order)));
			else if (field_is(vm, "owner_name", name) && *field_text(vm, "not_live"))
				json_array_append_new(warnings, json_sprintf("live migration of VM "
					"%s may not be possible: %s", field_text(vm, "name"),
					field_text(vm, "not_live")));
		warn_of_stayers(model, name, vms, warnings);
	}
	if (field_is(soak, "state", "running") && !soak_record_is_silent(soak))
		json_array_append_new(warnings, json_string("validate guests is running a soak "
							    "test, which would report a drain or "
							    "reboot as a fault: run clusterctl "
							    "validate guests stop first"));
	flaws_of_cluster(ctl, flaws);
	json_object_foreach(flaws, key, text)
		json_array_append_new(warnings, json_sprintf("the maintenance will stop unless "
							     "this is fixed: %s",
							     json_string_value(text)));
	return json_pack("{s:b,s:o,s:o}", "plan", true, "nodes", names, "warnings", warnings);
}

static void say_plan(const struct cli_call *call, const json_t *order, const json_t *plan)
{
	_cleanup_(freep) char *nodes = show_texts(json_object_get(plan, "nodes"));

	ctl_say("%s%s, maintenance starts on these nodes in turn: %s. Each node",
		cli_has(call, "at") ? "At " : "Now",
		cli_value(call, "at") ?: "", nodes);
	if (cli_has(call, "before"))
		ctl_say("  runs: %s", cli_value(call, "before"));
	ctl_say("  moves its VMs to other nodes");
	if (cli_has(call, "packages"))
		ctl_say("  upgrades its packages to the same versions as the first node");
	/* A maintenance that only reboots has this command, which does nothing. */
	if (cli_has(call, "run") && strcmp(cli_value(call, "run"), "true") != 0)
		ctl_say("  runs: %s", cli_value(call, "run"));
	if (field_is(order, "reboot", "yes"))
		ctl_say("  reboots");
	if (field_is(order, "reboot", "auto"))
		ctl_say("  reboots if /run/reboot-required exists, or a kernel or initrd is newer "
			"than its last boot (--reboot auto)");
	ctl_say("  is checked, and takes its VMs back");
	if (cli_has(call, "after"))
		ctl_say("  runs: %s", cli_value(call, "after"));
	if (field_number(order, "soak_s"))
		ctl_say("After the first node, the maintenance waits for %s.",
			cli_value(call, "soak"));
	if (field_number(order, "parallel") > 1)
		ctl_say("After the first node, up to %s nodes are handled at a time.",
			cli_value(call, "parallel"));
	change_warn(plan);
}

static json_t *request_of(const struct cli_call *call, json_t *order, bool is_plan)
{
	return json_pack("{s:s,s:b,s:{s:{s:O,s:s}}}", "do", "command", "plan", is_plan, "command",
			 "maintain_ask", "order", order, "at", cli_value(call, "at") ?: "");
}

int cmd_maintain_start(struct ctl *ctl, const struct cli_call *call)
{
	static const struct change change = {
		.name = "", .done = "the cluster runs the maintenance automatically: see "
				    "clusterctl maintain status",
	};
	json_auto_t *order = NULL, *status = NULL, *vms = NULL, *verdict = NULL, *plan = NULL;
	struct ctl_error error;

	if (!read_order(call, &order, &error) ||
	    !ctl_ask_object(ctl, ctl_request("status"), &status, &error) ||
	    !add_turns(cli_value(call, "nodes"), status, json_object_get(order, "turns"), &error) ||
	    !ctl_change(ctl, request_of(call, order, true), &verdict, &error) ||
	    !ctl_ask_list(ctl, ctl_request("vms"), &vms, &error))
		return ctl_fail(ctl, &error);
	plan = make_plan(ctl, order, status, vms);
	say_plan(call, order, plan);
	if (cli_has(call, "plan"))
		return ctl->json ? ctl_print_json(json_incref(plan)) : EXIT_OK;
	if (!cli_has(call, "yes") && (!confirm_can_ask("--yes") || !confirm_ask("Start?", NULL)))
		return EXIT_FAILED;
	return change_run(ctl, request_of(call, order, false), &change);
}
