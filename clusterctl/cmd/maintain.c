/* SPDX-License-Identifier: GPL-2.0-or-later */
/* maintain status, pause, resume and cancel; and the turn of this node. */
#include "api/json_field.h"
#include "clusterctl/commands/commands.h"
#include "clusterctl/maintain/turn.h"
#include "clusterctl/report/change.h"
#include "clusterctl/report/show.h"
#include "process/clock.h"

enum { LOOK_MS = 1000 };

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
	json_array_foreach(json_object_get(run, "turns"), i, turn) {
		json_int_t since_ms = field_number(turn, "since_ms");

		table_cell(table, field_text(turn, "node_name"));
		table_cellf(table, "%s%s", field_text(turn, "step"),
			    *field_text(turn, "reason") ? " (failed)" : "");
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
		ctl_say("There has been no maintenance: clusterctl maintain start begins one.");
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
	return ask_maintenance(ctl, "pause", "no further node begins until maintain resume");
}

int cmd_maintain_resume(struct ctl *ctl, const struct cli_call *call)
{
	return ask_maintenance(ctl, "resume", "the maintenance goes on");
}

int cmd_maintain_cancel(struct ctl *ctl, const struct cli_call *call)
{
	return ask_maintenance(ctl, "cancel", "the maintenance is cancelled; a node whose turn it "
			       "was stays drained until clusterctl node resume");
}

int cmd_maintain_turn(struct ctl *ctl, const struct cli_call *call)
{
	turn_work(ctl);
	return EXIT_OK;
}
