/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the commands clusterctl maintain. */
#include "clusterctl/cmdtable/pages.h"

static const struct cli_command commands[] = {
	{
		.words = "maintain start",
		.options = {
			{ "packages", NULL, "upgrade the packages with apt" },
			{ "run", "COMMAND", "run this command as root instead of apt" },
			{ "reboot", "auto|yes|no", "whether nodes reboot (default auto)" },
			{ "nodes", "NODE,...", "patch only these nodes, in this order", CLI_NODE },
			{ "at", "WHEN", "start at this time, like 02:00 or 'sun 02:00'" },
			{ "soak", "TIME", "wait this long after the first node", CLI_TIME },
			{ "parallel", "N",
			  "number of nodes to patch at a time, after the first (default 1)" },
			{ "before", "COMMAND",
			  "run this command on each node before it is drained" },
			{ "after", "COMMAND",
			  "run this command on each node once its VMs are back" },
			ONLY_PLAN,
			NO_QUESTION,
		},
		.run = cmd_maintain_start,
		.brief = "patch the nodes, one after the other",
		.help = "Each node in turn is drained, patched, rebooted and checked, and then "
			"gets its VMs back. The cluster does this automatically, and stops at the "
			"first problem. The command shows the plan, asks for confirmation, and "
			"returns without waiting.",
		.example = "  clusterctl maintain start --packages --at 02:00 --soak 24h\n"
			   "  clusterctl maintain start --nodes n2,n3 --reboot yes",
	},
	{
		.words = "maintain status",
		.role = ROLE_READER,
		.options = { { "follow", NULL,
			       "wait until patching has finished or stopped, then show the "
			       "status" } },
		.run = cmd_maintain_status,
		.brief = "show the progress of patching",
		.help = "Shows the current step of each node. The exit status is 1 if a step has "
			"failed.",
		.example = "  clusterctl maintain status",
	},
	{
		.words = "maintain log",
		.args = { { "NODE", CLI_NODE, CLI_ONE } },
		.run = cmd_maintain_log,
		.brief = "show the output of patching on a node",
		.help = "Prints what apt or your own commands have written on a node since the "
			"last patching began. It comes from that node's journal.",
		.example = "  clusterctl maintain log n2",
	},
	{
		.words = "maintain pause",
		.run = cmd_maintain_pause,
		.brief = "pause patching before the next node",
		.help = "Nodes that are already being patched finish their turn. The others wait "
			"for maintain resume.",
		.example = "  clusterctl maintain pause",
	},
	{
		.words = "maintain resume",
		.options = {
			{ "skip", NULL, "skip the failed node and leave it as it is" },
			{ "now", NULL, "stop waiting for --at or --soak" },
		},
		.run = cmd_maintain_resume,
		.brief = "continue patching after a pause or a failure",
		.help = "Continues the maintenance, and retries any step that has failed.",
		.example = "  clusterctl maintain resume",
	},
	{
		.words = "maintain cancel",
		.run = cmd_maintain_cancel,
		.brief = "cancel patching",
		.help = "No further steps are started. A running command is not stopped, and a "
			"drained node stays drained.",
		.example = "  clusterctl maintain cancel",
	},
	{
		.words = "__maintain",
		.flags = CLI_HIDDEN,
		.run = cmd_maintain_turn,
		.brief = "run this node's maintenance steps",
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
