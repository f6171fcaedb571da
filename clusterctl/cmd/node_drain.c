/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Nodes that are emptied for maintenance, and take VMs again. */
#include <string.h>

#include "api/json_field.h"
#include "api/json_message.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/client/job.h"
#include "clusterctl/client/wait_operation.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/plan/cluster_model_live.h"
#include "clusterctl/plan/query.h"
#include "clusterctl/report/change.h"

/* Names the VMs that will not leave, before any moves. Without a plan the drain still begins. */
static void say_blockers(struct ctl *ctl, const char *name, bool shutdown)
{
	_cleanup_(cluster_model_freep) struct cluster_model *snapshot = NULL;
	struct ctl_error error = { 0 };
	const json_t *item;
	json_t *json;
	size_t i;

	snapshot = cluster_model_live_or_file(ctl, NULL, NULL, &error);
	if (!snapshot) {
		ctl_error_free(&error);
		return;
	}
	json = plan_query_stayers(snapshot, name, shutdown);
	json_array_foreach(json_object_get(json, "unplaced"), i, item)
		ctl_say(shutdown ? "%s cannot leave %s, so it will be stopped (unless it has "
				   "managed=no): %s"
				 : "%s has to stay on %s: %s",
			field_text(item, "vm"), name, field_text(item, "why"));
	json_array_foreach(json_object_get(json, "moves"), i, item)
		if (field_is(item, "how", "save"))
			ctl_say("%s has yield=yes, and will be saved until there is room for it",
				field_text(item, "vm"));
	json_array_foreach(json_object_get(json, "left"), i, item)
		ctl_say("%s stays on %s because it has drain=leave", json_string_value(item), name);
	json_array_foreach(json_object_get(json, "split"), i, item)
		ctl_warn("%s", json_string_value(item));
	json_decref(json);
}

/* A VM that has a place may still be unable to migrate there live, or only at a risk. */
static void say_not_live(struct ctl *ctl, const char *node)
{
	struct ctl_error error = { 0 };
	json_t *vms = NULL;
	const json_t *vm;
	size_t i;

	if (!ctl_ask_list(ctl, ctl_request("vms"), &vms, &error))
		ctl_error_free(&error);
	json_array_foreach(vms, i, vm) {
		if (!field_is(vm, "owner_name", node))
			continue;
		if (*field_text(vm, "not_live"))
			ctl_say("live migration of %s may not be possible: %s",
				field_text(vm, "name"),
				field_text(vm, "not_live"));
		else if (field_true(vm, "postcopy_if_needed") && field_is(vm, "drain", "live") &&
			 field_is(vm, "wanted", "running") && !field_true(vm, "no_ha"))
			ctl_say("%s may migrate with post-copy; if either node fails during "
				"post-copy, the VM is restarted", field_text(vm, "name"));
	}
	json_decref(vms);
}

static const json_t *node_named(const json_t *nodes, const char *name)
{
	const json_t *node;
	size_t i;

	json_array_foreach(nodes, i, node)
		if (field_is(node, "name", name))
			return node;
	return NULL;
}

static const char *libvirt_of(const json_t *node)
{
	return field_text(json_object_get(node, "facts"), "libvirt_version");
}

/* False: further questions would get no answer either. */
static bool say_if_refused(struct ctl *ctl, const char *vm, const json_t *to)
{
	struct ctl_error error = { 0 };
	bool is_answer;

	if (wait_change(ctl,
			json_pack("{s:s,s:{s:{s:s,s:I,s:s,s:b}}}", "do", "command", "command",
				  "vm_move", "name", vm, "to", field_number(to, "id"), "how",
				  "live", "plan", true),
			&error))
		return true;
	is_answer = error.exit == EXIT_FAILED;
	if (is_answer)
		ctl_say("live migration of %s to %s may not be possible: %s", vm,
			field_text(to, "name"), error.text);
	else
		ctl_say("It was not checked whether all VMs fit the other version of libvirt: %s",
			error.text);
	ctl_error_free(&error);
	return is_answer;
}

/*
 * Only the source's agent knows whether a guest fits another libvirt, as during an upgrade of
 * Debian. Each answer is an operation of a second or two. So the agent is not asked about other
 * moves, nor for programs such as the web page, which repeat their plans.
 */
static void say_unfit_for_other_libvirt(struct ctl *ctl, const char *name)
{
	_cleanup_(cluster_model_freep) struct cluster_model *model = NULL;
	json_auto_t *nodes = NULL, *plan = NULL;
	struct ctl_error error = { 0 };
	const json_t *move;
	size_t i;

	if (!ctl_ask_list(ctl, ctl_request("nodes"), &nodes, &error) ||
	    !(model = cluster_model_live_or_file(ctl, NULL, NULL, &error))) {
		ctl_error_free(&error);
		return;
	}
	plan = plan_query_stayers(model, name, false);
	json_array_foreach(json_object_get(plan, "moves"), i, move) {
		const json_t *from = node_named(nodes, field_text(move, "from"));
		const json_t *to = node_named(nodes, field_text(move, "to"));

		if (field_is(move, "how", "live") &&
		    strcmp(libvirt_of(from), libvirt_of(to)) != 0 &&
		    !say_if_refused(ctl, field_text(move, "vm"), to))
			break;
	}
}

/* Gives the VMs that it has named, as keys in the form of an event's subject. */
static json_t *say_missing_cds(struct ctl *ctl, const char *node)
{
	struct ctl_error error = { 0 };
	json_auto_t *vms = NULL;
	json_t *named = json_object();
	const json_t *vm;
	size_t i;

	if (!ctl_ask_list(ctl, ctl_request("vms"), &vms, &error))
		ctl_error_free(&error);
	json_array_foreach(vms, i, vm) {
		_cleanup_(freep) char *subject = mem_printf("vm %s", field_text(vm, "name"));

		if (!field_is(vm, "owner_name", node) || !*field_text(vm, "move_empties") ||
		    field_is(vm, "drain", "leave"))
			continue;
		ctl_warn("%s", field_text(vm, "move_empties"));
		json_object_set_new(named, subject, json_true());
	}
	return named;
}

/* A real drain gets this warning with its answer. */
static void say_quorum_at_risk(struct ctl *ctl, const char *name)
{
	struct ctl_error error = { 0 };
	json_auto_t *node = NULL;

	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "node", "name", name), &node, &error))
		ctl_error_free(&error);
	if (*field_text(node, "drain_warning"))
		ctl_warn("%s", field_text(node, "drain_warning"));
}

/* The id of the newest event; 0: it is not known. */
static json_int_t newest_event(struct ctl *ctl)
{
	json_auto_t *events = NULL;
	struct ctl_error error = { 0 };

	if (!ctl_ask_list(ctl, json_pack("{s:s,s:i}", "do", "events", "limit", 1), &events, &error))
		ctl_error_free(&error);
	return field_number(json_array_get(events, 0), "id");
}

/*
 * An image that was deleted a moment before the drain is missed only by the move. The event comes
 * from the guest's new node, so that of the last guest may be too late for this answer. Nor
 * does the plan of a shutdown know which moves will fail, whose guests are then shut down.
 */
static void say_unforeseen(struct ctl *ctl, const char *message, json_int_t after,
			   const json_t *named)
{
	enum { AT_ONCE = 500 };
	struct ctl_error error = { 0 };
	size_t n = 1, i;

	while (after && n) {
		json_auto_t *events = NULL;
		const json_t *event;

		if (!ctl_ask_list(ctl, json_pack("{s:s,s:I,s:i}", "do", "events", "after", after,
						 "limit", AT_ONCE), &events, &error))
			ctl_error_free(&error);
		n = json_array_size(events);
		json_array_foreach(events, i, event) {
			after = field_number(event, "id");
			if (strcmp(field_message(event, "text"), message) == 0 &&
			    !json_object_get(named, field_text(event, "subject")))
				ctl_warn("%s %s", field_text(event, "subject"),
					 field_text(event, "text"));
		}
	}
}

/* The named node or, for a shutdown, the local one. The caller frees it. */
static char *node_to_drain(struct ctl *ctl, const struct cli_call *call,
			   struct ctl_error *ret_error)
{
	json_t *status = NULL;
	char *name = NULL;

	if (cli_word(call, 0))
		return mem_strdup(cli_word(call, 0));
	if (!cli_has(call, "shutdown"))
		*ret_error = ctl_error_make(EXIT_USAGE, "invalid",
					    "specify a node: clusterctl node list shows all nodes");
	else if (ctl_ask_object(ctl, ctl_request("status"), &status, ret_error))
		name = mem_strdup(field_text(json_object_get(status, "node"), "name"));
	json_decref(status);
	return name;
}

int cmd_node_drain(struct ctl *ctl, const struct cli_call *call)
{
	struct ctl_error error = { 0 };
	_cleanup_(freep) char *name = node_to_drain(ctl, call, &error);
	struct change change = { .name = name, .done = "%s is empty" };
	const char *deadline = cli_value(call, "deadline");
	struct plan_query question = { .kind = PLANNING_DRAIN,
				       .shutdown = cli_has(call, "shutdown") };
	json_auto_t *named = NULL;
	json_int_t before;
	uint64_t ms = 0;
	int exit;

	if (!name)
		return ctl_fail(ctl, &error);
	if (cli_has(call, "plan")) {
		if (!cli_value(call, "snapshot")) {
			job_warn_of_running(ctl, name);
			say_not_live(ctl, change.name);
			if (!ctl->json)
				say_unfit_for_other_libvirt(ctl, change.name);
			named = say_missing_cds(ctl, change.name);
			say_quorum_at_risk(ctl, change.name);
		}
		return plan_query_answer(ctl, &question, change.name);
	}
	if (deadline && (text_parse_duration(deadline, &ms) < 0 || !ms || ms % 1000 ||
			 ms > UINT64_C(7) * 86400 * 1000)) {
		error = ctl_error_input(EXIT_USAGE, "--deadline",
					"--deadline must be a duration like 30m, at most 7d, not "
					"'%s'",
					deadline);
		return ctl_fail(ctl, &error);
	}
	if (!question.shutdown)
		job_warn_of_running(ctl, name);
	say_blockers(ctl, change.name, question.shutdown);
	if (!question.shutdown)
		named = say_missing_cds(ctl, change.name);
	before = ctl->wait ? newest_event(ctl) : 0;
	exit = change_command(ctl, "node_drain",
			      json_pack("{s:s, s:I, s:b}", "name", change.name, "for_s",
					(json_int_t)(ms / 1000), "shutdown",
					question.shutdown),
			      &change);
	if (exit == EXIT_OK || exit == EXIT_FAILED)
		say_unforeseen(ctl,
			       question.shutdown ? "vm.shut-down-for-drain" : "vm.drive-emptied",
			       before, named);
	return exit;
}

/* A resumed node that is not up cannot take VMs yet. */
static void say_not_up(struct ctl *ctl, const char *name)
{
	struct ctl_error error = { 0 };
	json_t *node = NULL;
	const char *text;

	if (!ctl_ask_object(ctl, json_pack("{s:s,s:s}", "do", "node", "name", name), &node, &error))
		ctl_error_free(&error);
	text = field_text(node, "state_text");
	if (node && !field_is(node, "state", "up"))
		ctl_say("However, the node is not up (%s): it will accept VMs once it is up.",
			*text ? text : field_text(node, "state"));
	json_decref(node);
}

int cmd_node_resume(struct ctl *ctl, const struct cli_call *call)
{
	struct change change = { .name = cli_word(call, 0), .done = "%s accepts VMs again" };
	int exit = change_command(ctl, "node_resume",
				  json_pack("{s:s, s:b}", "name", change.name, "failback",
					    cli_has(call, "failback")),
				  &change);

	if (exit == EXIT_OK)
		say_not_up(ctl, change.name);
	return exit;
}
