/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl maintain. */
#include "clusterctl/cmdtable/pages.h"

static const struct cli_command commands[] = {
	{
		.words = "maintain start",
		.options = {
			{ "packages", NULL, "upgrade the packages with apt" },
			{ "run", "COMMAND", "run this as root instead" },
			{ "reboot", "auto|yes|no", "whether nodes reboot (default auto)" },
			{ "nodes", "NODE,...", "only these, in this order", CLI_NODE },
			{ "at", "WHEN", "begin at a time like 02:00 or 'sun 02:00'" },
			{ "soak", "TIME", "wait so long after the first node", CLI_TIME },
			{ "parallel", "N", "so many at a time, after the first (default 1)" },
			{ "before", "COMMAND", "run this on each node before its drain" },
			{ "after", "COMMAND", "and this when it has its VMs back" },
			ONLY_PLAN,
			NO_QUESTION,
		},
		.run = cmd_maintain_start,
		.brief = "patch the nodes, one after the other",
		.help = "Each node in turn is drained, patched, rebooted and checked, and takes "
			"its VMs back. The cluster does that by itself, and stops at the first "
			"thing that is not well. The command shows the plan, asks, and returns.",
		.example = "  clusterctl maintain start --packages --at 02:00 --soak 24h\n"
			   "  clusterctl maintain start --nodes n2,n3 --reboot yes",
	},
	{
		.words = "maintain status",
		.role = ROLE_READER,
		.options = { { "follow", NULL, "first wait until it runs no more" } },
		.run = cmd_maintain_status,
		.brief = "show how far the patching is",
		.help = "Shows the step of each node. The exit is 1 if a step has failed.",
		.example = "  clusterctl maintain status",
	},
	{
		.words = "maintain pause",
		.run = cmd_maintain_pause,
		.brief = "let no further node begin",
		.help = "A node whose turn it is finishes it. The others wait for maintain resume.",
		.example = "  clusterctl maintain pause",
	},
	{
		.words = "maintain resume",
		.options = {
			{ "skip", NULL, "leave the node that has failed as it is" },
			{ "now", NULL, "wait no more for --at or --soak" },
		},
		.run = cmd_maintain_resume,
		.brief = "go on after a pause or a failure",
		.help = "Goes on with the maintenance, and repeats a step that has failed.",
		.example = "  clusterctl maintain resume",
	},
	{
		.words = "maintain cancel",
		.run = cmd_maintain_cancel,
		.brief = "give up the patching",
		.help = "No further step begins. A command that runs is not ended, and a drained "
			"node stays so.",
		.example = "  clusterctl maintain cancel",
	},
	{
		.words = "__maintain",
		.flags = CLI_HIDDEN,
		.run = cmd_maintain_turn,
		.brief = "do this node's turn",
		.help = "clusterd-maintain.service runs it.",
	},
};

const struct cli_page page_maintain = {
	.name = "maintain",
	.title = "Patching",
	.brief = "patch and reboot all nodes while their VMs run",
	.commands = commands,
	.commands_n = ARRAY_SIZE(commands),
};
