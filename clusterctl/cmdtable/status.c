/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl status, problem, events, report and operation. */
#include "clusterctl/cmdtable/pages.h"

static const struct cli_command commands[] = {
	{
		.words = "status",
		.role = ROLE_READER,
		.options = {
			{ "nagios", NULL, "print only the first line, with performance data" },
			{ "ignore-acknowledged", NULL,
			  "report OK if all problems are acknowledged warnings" },
		},
		.run = cmd_status,
		.brief = "show whether the cluster is healthy",
		.help = "Summarizes the cluster's health in one line, then lists the problems and "
			"the nodes. Unlike other commands, it uses the exit codes of a monitoring "
			"plugin: 0 OK, 1 warning, 2 critical (no quorum, or a VM that should be "
			"running is not), 3 unknown (clusterd does not answer).",
		.example = "  clusterctl status",
	},
	{
		.words = "problem list",
		.role = ROLE_READER,
		.run = cmd_problem_list,
		.brief = "list the current problems with their ids",
		.help = "Lists the problems that status reports, with the id of each. Acknowledged "
			"warnings come last, with who acknowledged them, when and why.",
		.example = "  clusterctl problem list",
	},
	{
		.words = "problem acknowledge",
		.args = { { "ID", CLI_TEXT, CLI_ONE } },
		.options = { { "reason", "TEXT", "a note for other administrators" } },
		.flags = CLI_CHANGES,
		.run = cmd_problem_acknowledge,
		.brief = "set a known warning apart",
		.help = "Marks a warning as known. It stays visible below the other problems, with "
			"your name and the time. It is shown as new again if it changes, or if it "
			"ends and comes back. A critical problem cannot be acknowledged.",
		.example = "  clusterctl problem acknowledge 3fa9c210 --reason 'disk is on order'",
	},
	{
		.words = "problem reopen",
		.args = { { "ID", CLI_TEXT, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_problem_reopen,
		.brief = "withdraw the acknowledgement of a warning",
		.help = "Shows an acknowledged warning among the other problems again.",
		.example = "  clusterctl problem reopen 3fa9c210",
	},
	{
		.words = "events",
		.role = ROLE_READER,
		.options = {
			{ "follow", NULL, "show each new event, until Ctrl-C" },
			{ "limit", "N", "number of events to show (default 50)" },
			{ "csv", NULL, "print CSV for a spreadsheet" },
		},
		.run = cmd_events,
		.brief = "show what happened, and why",
		.help = "Shows the most recent events in chronological order, with the user and "
			"the old and new values of each change. For all events of one VM, use vm "
			"history.",
		.example = "  clusterctl events --follow",
	},
	{
		.words = "report",
		.args = { { "INCIDENT", CLI_INCIDENT, CLI_OPTIONAL } },
		.options = {
			{ "since", "TIME",
			  "start of the period, like 30m, 14:00 or a date", CLI_TIME },
			{ "until", "TIME", "end of the period (default now)", CLI_TIME },
			{ "output", "FILE", "archive to write, or a directory for it", CLI_FILE },
		},
		.run = cmd_report,
		.brief = "gather state and logs for a bug report",
		.help = "Writes the state of the cluster, and the versions and logs of all nodes, "
			"into one archive, by default clusterd-report-DATE.tar.gz. The archive "
			"contains no secrets. It covers the last hour, or the time around an "
			"incident. Parts that cannot be collected are listed, and the rest is "
			"still written.",
		.example = "  clusterctl report\n"
			   "  clusterctl report 7\n"
			   "  clusterctl report --since 10m --output /tmp/report.tar.gz",
	},
	{
		.words = "operation list",
		.role = ROLE_READER,
		.run = cmd_operation_list,
		.brief = "list running and finished operations",
		.help = "Lists running and recently finished operations, oldest first: starts, "
			"stops, migrations, fencing, backups, imports, restores and others.",
		.example = "  clusterctl operation list",
	},
	{
		.words = "operation show",
		.role = ROLE_READER,
		.args = { { "ID", CLI_OPERATION, CLI_ONE } },
		.run = cmd_operation_show,
		.brief = "show an operation with its timeline",
		.help = "Shows who asked for an operation, what happened when, and how it ended.",
		.example = "  clusterctl operation show 42",
	},
	{
		.words = "operation wait",
		.role = ROLE_READER,
		.args = { { "ID", CLI_OPERATION, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_operation_wait,
		.brief = "wait until an operation has finished",
		.help = "Waits for an operation that was started with --no-wait or by someone "
			"else, and returns the exit status that the original command would have "
			"returned.",
		.example = "  clusterctl operation wait 42 --timeout 10m",
	},
	{
		.words = "operation cancel",
		.role = ROLE_OPERATOR,
		.args = { { "ID", CLI_OPERATION, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_operation_cancel,
		.brief = "cancel an operation by its number",
		.help = "Cancels a migration, a snapshot merge, a disk move or a backup. It can "
			"also cancel a long-running command on any node, such as an import or a "
			"restore; this has the same effect as Ctrl-C. Only an administrator may "
			"cancel a backup or a long-running command.",
		.example = "  clusterctl operation cancel 42",
	},
};

const struct cli_page page_status = {
	.name = "status",
	.title = "State and history",
	.brief = "show a cluster's health and history",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};
