/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Why a VM is where it is, and where it would go: the planner's own judgement, node by node. */
#include <stdio.h>
#include <string.h>

#include "api/json_field.h"
#include "base/mem.h"
#include "base/text.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/plan/cluster_model_live.h"
#include "clusterctl/plan/explain.h"
#include "clusterctl/plan/query.h"
#include "clusterctl/report/show.h"
#include "clusterctl/report/vm_holds.h"

/* A VM of a snapshot, judged. */
struct judged {
	struct cluster_model *snapshot;
	uint32_t vm, chosen;
	uint64_t on;
	struct explain_node nodes[PLAN_NODES];
};

static bool why_judge_nodes(struct ctl *ctl, const char *name, struct judged *ret,
			    struct ctl_error *ret_error)
{
	struct assignment *assignment;
	int64_t vm;

	ret->snapshot =
		cluster_model_live_or_file(ctl, cli_value(ctl->call, "snapshot"), name, ret_error);
	if (!ret->snapshot)
		return false;
	vm = cluster_model_vm(ret->snapshot, name);
	if (vm < 0) {
		*ret_error = ctl_error_no_such(name, "there is no VM '%s'", name);
		return false;
	}
	assignment = assignment_new(&ret->snapshot->cluster);
	ret->vm = (uint32_t)vm;
	ret->on = ret->snapshot->cluster.vms[vm].on;
	ret->chosen = ret->on ? placement_explain_move(assignment, ret->vm, ret->nodes)
			      : placement_explain_vm(assignment, ret->vm, false, ret->nodes);
	assignment_free(assignment);
	return true;
}

static char *words_for(const struct judged *judged, const struct explain_node *node)
{
	struct buf text = { 0 };

	plan_explain_write(judged->snapshot, judged->vm, judged->on != 0, node, &text);
	return buf_steal_str(&text);
}

static bool is_unknown(const struct judged *judged, const struct explain_node *node)
{
	return node->verdict == JUDGE_RULED_OUT &&
	       cluster_model_is_unknown(judged->snapshot, judged->vm, node->node);
}

static json_t *json_of(const struct judged *judged)
{
	json_t *nodes = json_array();

	for (size_t i = 0; i < judged->snapshot->cluster.nodes_n; i++) {
		const struct explain_node *node = &judged->nodes[i];
		_cleanup_(freep) char *why = words_for(judged, node);
		const char *name = judged->snapshot->node_names[node->node];
		bool ok = node->verdict >= JUDGE_BREAKS_RULE;

		json_array_append_new(
			nodes, json_pack("{s:s, s:b, s:b, s:s, s:s}", "name", name, "here",
					 (judged->on & plan_bit(node->node)) != 0, "ok", ok,
					 "answer",
					 ok ? "yes" : is_unknown(judged, node) ? "unknown" : "no",
					 "why", why));
	}
	return json_pack("{s:s, s:o}", "name", judged->snapshot->vm_names[judged->vm], "nodes",
			 nodes);
}

static void why_print_summary(const struct judged *judged, const json_t *record)
{
	const char *const *names = judged->snapshot->node_names;
	const char *vm = judged->snapshot->vm_names[judged->vm];
	const char *owner = field_text(record, "owner_name"), *to = field_text(record, "to_name");

	/* A VM that moves takes room on two nodes, and only its record tells its own. */
	if (__builtin_popcountll(judged->on) > 1 && *owner)
		printf("%s is on %s, and is to move%s%s.\n", vm, owner, *to ? " to " : "", to);
	else if (!judged->on && field_true(record, "is_template"))
		printf("%s is a template, so it never runs.\n", vm);
	else if (!judged->on && judged->chosen)
		printf("%s is not running; it would start on %s.\n", vm, names[judged->chosen]);
	else if (!judged->on)
		printf("%s is not running, and no node can run it.\n", vm);
	else if (!judged->chosen || (judged->on & plan_bit(judged->chosen)))
		printf("%s is on %s, and there is currently no better node.\n", vm,
		       names[plan_lowest(judged->on)]);
	else
		printf("%s is on %s. If it were placed now, it would go to %s.\n", vm,
		       names[plan_lowest(judged->on)], names[judged->chosen]);
}

/* NULL: the question is about a file, or the daemon does not answer it. */
static json_t *why_ask_record(struct ctl *ctl, const struct judged *judged)
{
	struct ctl_error error = { 0 };
	json_t *vm = NULL;

	if (!cli_value(ctl->call, "snapshot") &&
	    !ctl_ask_object(ctl, json_pack("{s:s, s:s}", "do", "vm", "name",
					   judged->snapshot->vm_names[judged->vm]), &vm, &error))
		ctl_error_free(&error);
	return vm;
}

/*
 * The planner knows places; the daemon knows whether QEMU and libvirt allow a live migration, and
 * whether the VM is a template, is busy with a snapshot, or hangs.
 */
static json_t *why_notes(struct ctl *ctl, const struct judged *judged, const json_t *vm)
{
	json_t *notes = json_array(), *vms = NULL;
	struct ctl_error error = { 0 };

	if (field_true(vm, "is_template") && !ctl_ask_list(ctl, ctl_request("vms"), &vms, &error))
		ctl_error_free(&error);
	vm_holds_explain(notes, vm, vms);
	json_decref(vms);
	if (judged->on && *field_text(vm, "not_live"))
		json_array_append_new(notes, json_sprintf("Live migration may not be possible: %s",
							  field_text(vm, "not_live")));
	if (field_is(json_object_get(vm, "trouble"), "state", "hung") && *field_text(vm, "detail"))
		json_array_append_new(notes, json_sprintf("%s: %s", field_text(vm, "name"),
							  field_text(vm, "detail")));
	return notes;
}

static void say_obstacle(struct ctl *ctl, const struct judged *judged, const json_t *vm)
{
	json_t *notes = why_notes(ctl, judged, vm), *note;
	size_t i;

	json_array_foreach(notes, i, note) {
		_cleanup_(freep) char *line = table_clean(json_string_value(note));

		printf("%s\n", line);
	}
	json_decref(notes);
}

int cmd_why_vm(struct ctl *ctl, const struct cli_call *call)
{
	static const char *const columns[] = { "NODE", "HERE", "WHY", NULL };
	_cleanup_(table_freep) struct table *table = table_new(columns);
	struct ctl_error error = { 0 };
	struct judged judged = { 0 };
	bool is_judged = why_judge_nodes(ctl, cli_word(call, 0), &judged, &error);
	_cleanup_(json_decrefp) json_t *vm = is_judged ? why_ask_record(ctl, &judged) : NULL;
	int exit = EXIT_OK;

	if (!is_judged) {
		exit = ctl_fail(ctl, &error);
	} else if (ctl->json) {
		json_t *json = json_of(&judged);

		json_object_set_new(json, "notes", why_notes(ctl, &judged, vm));
		exit = ctl_print_json(json);
	} else {
		why_print_summary(&judged, vm);
		for (size_t i = 0; i < judged.snapshot->cluster.nodes_n; i++) {
			_cleanup_(freep) char *why = words_for(&judged, &judged.nodes[i]);
			uint32_t node = judged.nodes[i].node;

			table_cell(table, judged.snapshot->node_names[node]);
			table_cell(table, judged.on & plan_bit(node) ? "yes" : "");
			table_cell(table, why);
		}
		table_fit(table, ctl->width);
		table_write(table, stdout, ctl->colour);
		if (judged.chosen)
			printf("A node is as full as its most used resource: memory, CPU or "
			       "network.\nThe choice gives more weight to memory.\n");
		say_obstacle(ctl, &judged, vm);
	}
	if (judged.snapshot)
		cluster_model_free(judged.snapshot);
	return exit;
}

/*
 * Returns the words that turn a reason into a sentence. Most reasons are written to follow a node's
 * name in a table. Some have their own subject, and those in a snapshot file can be any text.
 */
static const char *subject_for(const struct explain_node *node, const char *why)
{
	static const char *const verbs[] = { "accepts ", "cannot ", "could ", "does ", "has ",
					     "hosts ", "is ", "lacks ", "may ", "supports ",
					     "would ", NULL };

	if (node->verdict == JUDGE_APART)
		return "";
	if (node->verdict >= JUDGE_BREAKS_RULE)
		return "that is ";
	if (node->verdict == JUDGE_FULL || strncmp(why, "no ", 3) == 0)
		return "the node has ";
	if (strncmp(why, "not ", 4) == 0)
		return "the node is ";
	return text_begins_with_any(why, verbs) ? "the node " : "";
}

static int why_print_node(const struct judged *judged, const struct explain_node *node)
{
	_cleanup_(freep) char *why = words_for(judged, node);
	const char *vm = judged->snapshot->vm_names[judged->vm];
	const char *name = judged->snapshot->node_names[node->node];
	const char *subject = subject_for(node, why);

	if (judged->on & plan_bit(node->node))
		printf("%s is on %s\n", vm, name);
	else if (is_unknown(judged, node))
		printf("It is not known whether %s can move to %s, which %s\n", vm, name, why);
	else if (node->verdict < JUDGE_BREAKS_RULE)
		printf("%s is not on %s: %s%s\n", vm, name, subject, why);
	else if (!judged->on)
		printf("%s is off; nothing else prevents it from running on %s: %s%s\n",
		       vm, name, subject, why);
	else
		printf("Nothing prevents %s from running on %s: %s%s\n"
		       "To move it there, run clusterctl vm migrate %s %s\n",
		       vm, name, subject, why, vm, name);
	return EXIT_OK;
}

static bool concerns_balancer(const struct ctl *ctl, const struct judged *judged, uint32_t node)
{
	return !cli_value(ctl->call, "snapshot") && judged->on && !(judged->on & plan_bit(node));
}

/* NULL: the obstacles are not known. */
static json_t *why_ask_balancer(struct ctl *ctl, const struct judged *judged, uint32_t node,
				struct ctl_error *ret_error)
{
	json_auto_t *balance = NULL;

	if (!concerns_balancer(ctl, judged, node))
		return json_array();
	if (!ctl_ask_object(ctl, json_pack("{s:s, s:s, s:s}", "do", "balance", "name",
					   judged->snapshot->vm_names[judged->vm], "node",
					   judged->snapshot->node_names[node]),
			    &balance, ret_error))
		return NULL;
	return json_incref(json_object_get(balance, "obstacles"));
}

static void why_print_balancer(struct ctl *ctl, const struct judged *judged, uint32_t node)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	json_auto_t *obstacles = why_ask_balancer(ctl, judged, node, &error);
	_cleanup_(freep) char *why = table_clean(error.text ?: "the daemon does not tell");
	const json_t *obstacle;
	size_t i;

	if (!obstacles)
		printf("It is not known whether the balancer is held back: %s\n", why);
	else if (json_array_size(obstacles))
		printf("The balancer is held back from migrating %s to %s:\n",
		       judged->snapshot->vm_names[judged->vm], judged->snapshot->node_names[node]);
	else if (concerns_balancer(ctl, judged, node))
		printf("No pause, hold or probation applies. To see what the balancer plans, run "
		       "clusterctl balance status\n");
	json_array_foreach(obstacles, i, obstacle) {
		_cleanup_(freep) char *line = table_clean(json_string_value(obstacle) ?: "");

		printf("  %s\n", line);
	}
}

int cmd_why_not(struct ctl *ctl, const struct cli_call *call)
{
	const char *name = cli_word(call, 1);
	struct ctl_error error = { 0 };
	struct judged judged = { 0 };
	uint32_t node = 0;
	int exit = EXIT_OK;
	size_t i = 0;

	if (why_judge_nodes(ctl, cli_word(call, 0), &judged, &error)) {
		node = cluster_model_node(judged.snapshot, name);
		if (!node)
			error = ctl_error_no_such(name, "there is no node '%s'", name);
	}
	while (node && judged.nodes[i].node != node)
		i++;
	if (!node) {
		exit = ctl_fail(ctl, &error);
	} else if (ctl->json) {
		json_t *json = json_of(&judged);
		json_t *answer = json_array_get(json_object_get(json, "nodes"), i);

		json_object_set_new(answer, "balancer",
				    why_ask_balancer(ctl, &judged, node, &error) ?: json_null());
		ctl_error_free(&error);
		exit = ctl_print_json(json_incref(answer));
		json_decref(json);
	} else {
		exit = why_print_node(&judged, &judged.nodes[i]);
		if (judged.nodes[i].verdict >= JUDGE_BREAKS_RULE &&
		    !(judged.on & plan_bit(node))) {
			_cleanup_(json_decrefp) json_t *vm = why_ask_record(ctl, &judged);

			say_obstacle(ctl, &judged, vm);
			why_print_balancer(ctl, &judged, node);
		}
	}
	if (judged.snapshot)
		cluster_model_free(judged.snapshot);
	return exit;
}
