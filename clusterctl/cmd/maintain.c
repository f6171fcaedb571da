/* SPDX-License-Identifier: GPL-2.0-or-later */
/* maintain status, pause, resume and cancel; and the turn of this node. */
#include "api/json_field.h"
#include "clusterctl/cmdtable/commands.h"
#include "clusterctl/maintain/flaws.h"
#include "clusterctl/maintain/turn.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"
#include "process/clock.h"

enum { LOOK_MS = 1000 };

static bool is_midway(const json_t *turn)
{
	return !field_is(turn, "step", "waiting") && !field_is(turn, "step", "done") &&
	       !field_is(turn, "step", "skipped");
}

/* The cluster does not record why a node waits, so this asks what that node asks. */
static void show_hindrances(struct ctl *ctl, struct table *head, const json_t *run)
{
	json_auto_t *flaws = json_object();
	bool may_wait = false, waits_for_vms = false;
	json_t *turn, *text;
	const char *key;
	size_t i;

	json_array_foreach(json_object_get(run, "turns"), i, turn) {
		if (field_number(turn, "waits_for"))
			show_linef(head, "waits for", "operation %" JSON_INTEGER_FORMAT " on %s, "
				   "which patching would interrupt: see clusterctl operation list",
				   field_number(turn, "waits_for"), field_text(turn, "node_name"));
		if (!is_midway(turn) || field_is(turn, "step", "patching") ||
		    field_is(turn, "step", "rebooting"))
			continue;
		may_wait = true;
		waits_for_vms |= !field_is(turn, "step", "checking");
	}
	if (may_wait && !field_true(run, "power_off"))
		flaws_of_cluster(ctl, flaws);
	json_object_del(flaws, FLAW_UNKNOWN);
	if (!waits_for_vms)
		json_object_del(flaws, "problem vms-down");
	json_object_foreach(flaws, key, text)
		show_line(head, "held up by", json_string_value(text));
	if (json_object_size(flaws))
		show_line(head, "stops", "if that lasts longer than the setting maintain.settle_s");
}

static void add_step_cell(struct table *table, const json_t *run, const json_t *turn)
{
	bool is_cancelled = field_is(run, "state", "cancelled");
	bool powers_off = field_true(run, "power_off") && field_is(turn, "step", "rebooting");

	if (is_cancelled && field_is(turn, "step", "waiting"))
		table_cell(table, "not started");
	else
		table_cellf(table, "%s%s%s",
			    is_cancelled && is_midway(turn) ? "cancelled while " : "",
			    powers_off ? "powering off" : field_text(turn, "step"),
			    *field_text(turn, "reason") ? " (failed)" : "");
}

static void show_maintenance(struct ctl *ctl, const json_t *run)
{
	static const char *const columns[] = { "NODE", "STEP", "SINCE", NULL };
	_cleanup_(table_freep) struct table *head = table_new_plain(2);
	_cleanup_(table_freep) struct table *table = table_new(columns);
	char time[SHOW_TIME_SIZE];
	const json_t *turn;
	size_t i;

	show_line(head, "maintenance", field_text(run, "state"));
	show_line(head, "problem", field_text(run, "problem"));
	show_linef(head, "ordered", "%s by %s", show_time(time, field_number(run, "begun_ms")),
		   field_text(run, "who"));
	if (field_is(run, "state", "running") && field_number(run, "not_before_ms"))
		show_linef(head, "waits until", "%s (or clusterctl maintain resume --now)",
			   show_time(time, field_number(run, "not_before_ms")));
	if (field_is(run, "state", "running") || field_is(run, "state", "paused"))
		show_hindrances(ctl, head, run);
	json_array_foreach(json_object_get(run, "turns"), i, turn) {
		json_int_t since_ms = field_number(turn, "since_ms");

		table_cell(table, field_text(turn, "node_name"));
		add_step_cell(table, run, turn);
		table_cell(table, since_ms ? show_time(time, since_ms) : "-");
	}
	table_write(head, stdout, ctl->colour);
	putchar('\n');
	table_write(table, stdout, ctl->colour);
}

int cmd_maintain_status(struct ctl *ctl, const struct cli_call *call)
{
	json_auto_t *answer = NULL;
	struct ctl_error error;
	json_t *run;

	for (;; clock_sleep(LOOK_MS)) {
		json_decref(steal_ptr(answer));
		if (!ctl_ask_object(ctl, ctl_request("maintenance"), &answer, &error))
			return ctl_fail(ctl, &error);
		run = json_object_get(answer, "maintenance");
		if (!cli_has(call, "follow") || !field_is(run, "state", "running"))
			break;
	}
	if (show_is_old(answer))
		show_say_as_of(ctl);
	if (ctl->json)
		ctl_print_json(json_incref(answer));
	else if (json_is_object(run))
		show_maintenance(ctl, run);
	else
		ctl_say("No maintenance has been run yet: start one with clusterctl maintain "
			"start.");
	return field_is(run, "state", "stopped") ? EXIT_FAILED : EXIT_OK;
}

static int ask_maintenance(struct ctl *ctl, const char *what, const char *done)
{
	return change_command(ctl, "maintain_ask",
			      json_pack("{s:s,s:b,s:b}", "what", what, "skip",
					cli_has(ctl->call, "skip"), "now",
					cli_has(ctl->call, "now")),
			      &(struct change){ .name = "", .done = done });
}

int cmd_maintain_pause(struct ctl *ctl, const struct cli_call *call)
{
	return ask_maintenance(ctl, "pause",
			       "maintenance will not start on any more nodes until you run "
			       "maintain resume");
}

static bool is_skipped(const json_t *status, const json_t *node)
{
	const json_t *run = json_object_get(status, "maintenance"), *turn;
	size_t i;

	json_array_foreach(json_object_get(run, "turns"), i, turn)
		if (field_number(turn, "node") == field_number(node, "id"))
			return field_is(turn, "step", "skipped");
	return false;
}

static void say_drained_nodes(struct ctl *ctl, bool only_skipped)
{
	_cleanup_(ctl_error_free) struct ctl_error error = { 0 };
	json_auto_t *status = NULL;
	const json_t *node;
	size_t i;

	if (!ctl_ask_object(ctl, ctl_request("status"), &status, &error))
		return;
	json_array_foreach(json_object_get(status, "nodes"), i, node)
		if (field_true(node, "drained") && (!only_skipped || is_skipped(status, node)))
			ctl_say("%s stays drained until you run clusterctl node resume %s",
				field_text(node, "name"), field_text(node, "name"));
}

int cmd_maintain_resume(struct ctl *ctl, const struct cli_call *call)
{
	int exit = ask_maintenance(ctl, "resume", "the maintenance continues");

	/* The next node may be drained by now, and the maintenance resumes that one itself. */
	if (exit == EXIT_OK && cli_has(call, "skip"))
		say_drained_nodes(ctl, true);
	return exit;
}

int cmd_maintain_cancel(struct ctl *ctl, const struct cli_call *call)
{
	int exit = ask_maintenance(ctl, "cancel", "the maintenance is cancelled");

	if (exit == EXIT_OK)
		say_drained_nodes(ctl, false);
	return exit;
}

int cmd_maintain_turn(struct ctl *ctl, const struct cli_call *call)
{
	turn_work(ctl);
	return EXIT_OK;
}
