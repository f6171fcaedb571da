/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl status, events, report and operation. */
#include "clusterctl/cmdtable/pages.h"

static const struct cli_command commands[] = {
	{
		.words = "status",
		.role = ROLE_READER,
		.options = { { "nagios", NULL, "only the first line, with performance data" } },
		.run = cmd_status,
		.brief = "show whether all is well",
		.help = "Says in one line whether all is well, then lists the problems and the "
			"nodes. Unlike every other command it exits as a monitoring plugin does: 0 "
			"all is well, 1 warning, 2 critical (no quorum, or a VM that should run "
			"does not), 3 unknown (clusterd does not answer).",
		.example = "  clusterctl status",
	},
	{
		.words = "events",
		.role = ROLE_READER,
		.options = {
			{ "follow", NULL, "show each new event, until Ctrl-C" },
			{ "limit", "N", "how many events (default 50)" },
		},
		.run = cmd_events,
		.brief = "show what happened, and why",
		.help = "Shows the newest events, oldest first.",
		.example = "  clusterctl events --follow",
	},
	{
		.words = "report",
		.args = { { "INCIDENT", CLI_INCIDENT, CLI_OPTIONAL } },
		.options = {
			{ "since", "TIME", "begin then, like 30m, 14:00 or a date", CLI_TIME },
			{ "until", "TIME", "end then (default now)", CLI_TIME },
			{ "output", "FILE", "the archive, or a directory for it", CLI_FILE },
		},
		.run = cmd_report,
		.brief = "gather state and logs for a bug report",
		.help = "Writes the state of the cluster, and the versions and logs of all nodes, "
			"into one archive without secrets, by default clusterd-report-DATE.tar.gz. "
			"It covers the last hour, or the time around an incident. Parts that "
			"cannot be had are named, and the rest is still written.",
		.example = "  clusterctl report\n"
			   "  clusterctl report 7\n"
			   "  clusterctl report --since 10m --output /tmp/report.tar.gz",
	},
	{
		.words = "operation list",
		.role = ROLE_READER,
		.run = cmd_operation_list,
		.brief = "list running and finished operations",
		.help = "Lists the operations that are running, and those that ended a while ago, "
			"oldest first: starts, stops, migrations, fencing and others.",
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
		.brief = "wait until an operation has ended",
		.help = "Waits for an operation that was started with --no-wait or by someone "
			"else, and exits as the command that started it would have.",
		.example = "  clusterctl operation wait 42 --timeout 10m",
	},
	{
		.words = "operation cancel",
		.role = ROLE_OPERATOR,
		.args = { { "ID", CLI_OPERATION, CLI_ONE } },
		.flags = CLI_CHANGES,
		.run = cmd_operation_cancel,
		.brief = "cancel a migration, a merge or a move by its number",
		.help = "Cancels a migration, like vm cancel.",
		.example = "  clusterctl operation cancel 42",
	},
};

const struct cli_page page_status = {
	.name = "status",
	.title = "State and history",
	.brief = "see how a cluster is, and what happened",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};
